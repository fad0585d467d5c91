//! Drivers: they choose the next event of a world.
//!
//! A world does not run on its own. Each driver chooses events in its own way, and observers see the same kinds of
//! step with all of them.
//!
//! | driver | next event |
//! |---|---|
//! | [`timed`] | the earliest one: this is the simulation |
//! | [`scripted`] | the one that a golden script names |
//! | `order` | the next one of a list that `explore` has found with `handlers` |
//!
//! [`replay`] compares a run with a recorded one and finds the first difference.

#[doc(hidden)]
pub mod handlers;
#[doc(hidden)]
pub mod order;
pub mod replay;
pub mod scripted;
pub(crate) mod stable;
pub mod timed;

//! Scenarios: the files that describe them, and the faults and settings that a seed draws from them.
//!
//! | module | content |
//! |---|---|
//! | [`mod@format`] | reads and writes scenario files |
//! | [`edit`] | makes a scenario smaller or simpler |
//! | [`plan`] | the faults of one seed, with all their times |
//! | [`nemesis`] | random faults |
//! | [`library`] | the scenarios that ship with splitbrain |
//! | [`default_swarm`] | the search for a protocol without such a scenario |

pub mod default_swarm;
pub mod edit;
pub mod format;
pub mod library;
#[doc(hidden)]
pub mod near;
pub mod nemesis;
pub mod plan;
pub mod services;

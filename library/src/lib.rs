//! splitbrain without its command line, for tests. Depend on it under the name `splitbrain`, and start with the
//! [`prelude`].

#[cfg(feature = "recorded")]
#[doc(inline)]
pub use ::recorded::{self, Recorder, check};
pub use testing::{Explore, Fuzz, explore, fuzz};

pub use protocols;
pub use protocols::catalogue;
#[cfg(feature = "coordination")]
pub use protocols::coordination;
#[cfg(feature = "gossip")]
pub use protocols::gossip;
#[cfg(feature = "leaderless")]
pub use protocols::leaderless;
#[cfg(feature = "membership")]
pub use protocols::membership;

#[cfg(feature = "sans-io")]
#[doc(inline)]
pub use sans_io;
#[cfg(feature = "tokio")]
#[doc(inline)]
pub use tokio_adapter as tokio;

#[doc(hidden)]
pub use {checkers, reports, scenarios, sim_core};

pub mod checks;
pub mod faults;
pub mod node;
pub mod outcomes;
pub mod prelude;
pub mod service;
pub mod simulation;
pub mod testing;

// For the command line.
#[doc(hidden)]
pub mod failures;
#[doc(hidden)]
pub mod storage;
#[doc(hidden)]
pub mod strict;

use protocols::Catalogue;

/// All protocols of this build.
pub fn all() -> Catalogue {
    protocols::all()
}

//! splitbrain is a deterministic simulator of distributed systems. It injects faults, checks every run, and replays any
//! failure from its seed. This package has the part that `cargo test` needs, without the command line. Depend on it
//! under the name `splitbrain`:
//!
//! ```toml
//! [dev-dependencies]
//! serde = { version = "1", features = ["derive"] }
//! splitbrain = { package = "splitbrain-lib", path = "../splitbrain/library" }
//! ```
//!
//! # Choose a trait
//!
//! | your code | implement | it needs |
//! |---|---|---|
//! | a model of a protocol, written for the simulator | [`Process`](node::Process) | nothing else |
//! | a library without I/O, which also runs in production | `sans_io::Library` | the feature `sans-io` |
//! | async code that uses tokio | `tokio::App` | the feature `tokio` |
//!
//! A `Process` does all its I/O through splitbrain's `Context`, so it runs only in the simulator. In return, the
//! simulator can copy and print its state, which gives the best counterexamples and allows model checking. A `Library`
//! is a small adapter in your tests, so the code under test does not depend on splitbrain. An `App` runs unchanged
//! tasks, timers and sockets in virtual time. The guides `own-protocol.md`, `libraries.md` and `tokio.md` in
//! `docs/guides` build one of each.
//!
//! # A whole test
//!
//! This store has one node, which responds after its disk has the write. Without `ctx.sync()`, the test fails with a
//! counterexample, a shrunk scenario and an HTML report.
//!
//! ```
//! # use splitbrain_lib as splitbrain;
//! use splitbrain::prelude::*;
//!
//! #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize)]
//! struct Store(Kv);
//!
//! impl Process for Store {
//!     type Message = ();
//!     type Timer = ();
//!     type Record = KvOp;
//!     type Service = Kv;
//!     type Config = NoOptions;
//!
//!     fn boot(_: &NoOptions, disk: &[KvOp], _: &mut Context<Self>) -> Store {
//!         let mut store = Store::default();
//!         for op in disk {
//!             store.0.apply(op);
//!         }
//!         store
//!     }
//!
//!     fn on_request(&mut self, request: &Request<Kv>, ctx: &mut Context<Self>) {
//!         ctx.append(request.op);
//!         ctx.sync();
//!         ctx.reply(request.id, self.0.apply(&request.op));
//!     }
//!
//!     fn on_message(&mut self, _: NodeId, _: &(), _: &mut Context<Self>) {}
//! }
//!
//! impl Protocol for Store {
//!     type Safety = ();
//!
//!     fn about() -> &'static str {
//!         "a store on one node"
//!     }
//!
//!     fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
//!         Description::new()
//!             .promise(CRASH_RECOVERY, &[LINEARIZABLE, LIVE_AGAIN])
//!             .nodes(1..=1)
//!             .writes_sent_once()
//!     }
//! }
//!
//! // The body of a `#[test]` function:
//! fuzz::<Store>().nemesis(Nemesis::swarm()).seeds(0..20).check();
//! ```
//!
//! # Modules
//!
//! The [`prelude`] has all that a protocol and its tests need. The rest has one module for each task:
//!
//! | module | what you do with it |
//! |---|---|
//! | [`node`] | write the code of a node, and say what the protocol promises |
//! | [`service`] | choose or write the service that the clients use |
//! | [`faults`] | name the faults that a protocol tolerates, or plan them yourself |
//! | [`checks`] | check properties of your own |
//! | [`testing`] | search for failures, and run scenarios from your own code |
//! | [`simulation`] | control a simulated cluster step by step |
//! | [`outcomes`] | read the results of runs |
//! | `recorded` | record the history of a real system, and check it; needs the feature `recorded` |

#[cfg(feature = "recorded")]
#[doc(inline)]
pub use ::recorded::{self, Recorder, check};
pub use sim_core::marks::{always, point, rarely, sometimes};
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

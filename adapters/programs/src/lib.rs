//! Runs programs that were written for Jepsen's Maelstrom as the nodes of a simulation. Such a program reads and
//! writes one JSON message in each line. `docs/guides/programs.md` is the guide.
//!
//! | module | its job |
//! |---|---|
//! | `options` `protocol` | the protocol `program`: its section in a scenario, and its promises |
//! | `program` | finds out what a program is, builds it, and decides whether it may start |
//! | `guest` | a running program: as WebAssembly, in lock step, or in real time |
//! | `node` `message` `json` `output` | a guest as a node: its messages, and what is wrong with its output |
//! | `services` | `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso` |
//! | `local` | the delays of messages that bypass the network |
//! | `journal` | what a trace cannot show by itself: services, old answers, and where a value was lost |
//! | `workload` | the clients, and the check of their history |
//! | `run` | what the nodes and clients of one run share |

mod guest;
mod journal;
mod json;
mod local;
mod message;
mod node;
mod options;
mod output;
mod program;
mod protocol;
mod run;
mod services;
mod workload;

pub use guest::is_stuck;
pub use options::Options;
pub use program::permission::{allow, is_allowed, seal};
pub use program::{is_building, needs_permission, note};
pub use workload::{Consistency, Topology, WELL_FORMED, Workload};

/// The name of the protocol in scenario files.
pub const NAME: &str = "program";

/// The protocol that runs a program.
pub fn catalogue() -> common::Catalogue {
    common::catalogue! { "program" => node::Node }
}

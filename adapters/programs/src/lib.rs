//! Runs programs that were written for Jepsen's Maelstrom as the nodes of a simulation. Such a program reads and
//! writes one JSON message in each line. `docs/guides/programs.md` is the guide.
//!
//! | module | its job |
//! |---|---|
//! | `options` `protocol` | the protocol `program`: its section in a scenario, and its promises |
//! | `program` | finds out what a program is, builds it, and decides whether it may start |
//! | `guest` `stage` | a running program: natively, as WebAssembly, in lock step, or in real time; where it starts |
//! | `node` `message` `address` `json` `output` | a guest as a node: its messages, and what is wrong with its output |
//! | `services` | `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso` |
//! | `local` | the delays of messages that bypass the network |
//! | `journal` | what a trace cannot show by itself: services, old answers, and where a value was lost |
//! | `operations` | the workloads, their options and their operations |
//! | `workload` | the clients, and the check of their history |
//! | `server` | the protocol `server`, whose nodes have sockets, and whose clients are programs too |
//! | `dump` | copies the simulated disks into a folder |
//! | `run` | what the nodes and clients of one run share |

mod address;
mod dump;
mod guest;
mod journal;
mod json;
mod local;
mod message;
mod node;
mod operations;
mod options;
mod output;
mod program;
mod protocol;
mod run;
mod server;
mod services;
mod stage;
mod workload;

#[doc(hidden)]
pub use dump::dump_files;
pub use guest::is_stuck;
#[doc(hidden)]
pub use operations::Load;
pub use operations::{Consistency, Topology, Workload};
pub use options::Options;
#[doc(hidden)]
pub use options::{Engine, Machine, own_options};
pub use program::permission::{allow, is_allowed, seal};
#[doc(hidden)]
pub use program::{as_recorded, engine_for_disk_faults, runs_natively};
pub use program::{is_building, needs_permission, note};
pub use workload::WELL_FORMED;

/// The name of the protocol in scenario files.
pub const NAME: &str = "program";

/// The protocol that runs a program.
pub fn catalogue() -> common::Catalogue {
    common::catalogue! { "program" => node::Node; adds options::ADDITIONS }
}

/// The protocol that runs real servers.
#[doc(hidden)]
pub fn servers() -> common::Catalogue {
    common::catalogue! { "server" => server::Server }
}

/// If these are options of `server`: whether the command line allows their programs.
#[doc(hidden)]
pub fn allows_servers(options: &common::Options) -> Option<bool> {
    common::catalogue::options_as(options).map(server::is_allowed)
}

//! Runs programs as the nodes of a simulation: those for Jepsen's Maelstrom, and real servers.
//!
//! | module | its job | uses |
//! |---|---|---|
//! | `maelstrom` | the protocol `program`: one JSON message in each line | `launch`, `workload` |
//! | `server` | the protocol `server`: nodes have sockets, and clients are programs too | `launch`, `workload` |
//! | `launch` | prepares a program, and runs it | |
//! | `workload` | the clients, and the check of their history | |
//! | `session` | owns the permissions, tapes and caches of all of them | |
//! | `json` | JSON as text, for all of them | |
//!
//! `server` and `maelstrom` both use `launch`, which prepares and executes a program, and `workload`, which has the
//! clients and their checks. A test forbids any other dependency among these four. State that outlives a run, such as
//! permissions and caches, belongs to one `Session`.
//!
//! A mistake in the set-up must look like neither a pass nor a bug. So a run that cannot follow its scenario, for
//! example because a server never starts, is UNDECIDED.

mod json;
mod launch;
mod maelstrom;
mod server;
mod session;
mod workload;

pub use launch::capture::capture_packets;
pub use launch::dump::{dump_calls, dump_files, dump_files_at};
pub use launch::guest::is_stuck;
pub use launch::options::Options;
pub use launch::options::{Engine, own_options};
pub use launch::program::permission::{allow, is_allowed, seal};
pub use launch::program::{as_recorded, runs_natively};
pub use launch::program::{is_building, needs_permission, note};
pub use workload::operations::{Consistency, Topology, Workload};
pub use workload::operations::{Delivery, Load};
pub use {
    launch::program::{permission::allow_real_files, surroundings::name_variable},
    launch::secrets::redact,
    launch::spins::watch_spins,
    launch::tape::free_copies,
    launch::watch::{Scene, Watcher, watch},
    server::{
        scenario_for, scenario_for_algorithm, scenario_for_terminals, take_costs, take_seen_lines,
        violated_rule, watch_first_exits, watch_unpacking,
    },
    session::set_replays_violation,
};

/// The name of the protocol in scenario files.
pub const NAME: &str = "program";

/// The property that the servers, the commands and the clients ran. A run lists it only if they did not.
const STARTED: &str = "started";

/// The protocol that runs a program.
#[inline]
pub fn catalogue() -> harness::Catalogue {
    harness::family! { "program" => maelstrom::Node }
}

/// The protocol that runs real servers.
#[inline]
pub fn servers() -> harness::Catalogue {
    harness::family! { "server" => server::Server }
}

/// If these are options of `server`: whether the command line allows their programs.
pub fn allows_servers(options: &harness::Options) -> Option<bool> {
    options.downcast().map(server::is_allowed)
}

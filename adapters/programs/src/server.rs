//! The protocol `server`: real servers as nodes, and programs with their client library as clients.
//! `docs/guides/servers.md` is the guide.
//!
//! | module | its job |
//! |---|---|
//! | this file | what splitbrain demands of a server |
//! | `adapter` | how the rest of splitbrain runs it |
//! | `spec` | what a scenario describes |
//! | `runtime` | what runs it |

mod adapter;
mod runtime;
mod spec;

pub use runtime::first_exits::watch_first_exits;
pub use runtime::listing::take_seen_lines;
pub(crate) use runtime::process::Server;
pub use runtime::real_time_cost::take_costs;
pub(crate) use runtime::repetition::Repetition;
pub use runtime::rules::violated_rule;
pub use spec::first_scenario::scenario_for;
pub use spec::images::watch_unpacking;
pub(crate) use spec::installed::is_allowed;
pub use spec::terminals::{scenario_for_algorithm, scenario_for_terminals};

use crate::launch::dump::Dump;
use crate::workload::{self, NODES_RECOVER, READS_AT_THE_END, WRITES_AGAIN, facts, run};
use adapter::ServerAdapter;
use harness::{Configured, Description, DynProtocol, Protocol};
use runtime::repetition::Proofs;
use runtime::{coverage, fault_free_run};
use sim_core::fault::{Disturbs, FaultKind};
use sim_core::sorted::VecMap;
use spec::{installed, options};
use std::sync::{Arc, Mutex, OnceLock};

/// What a session has read and learnt about its servers.
#[derive(Default)]
pub(crate) struct Cache {
    /// By all that their reading depends on. A file that changes during a search must not change its runs.
    projects: Mutex<Vec<(String, Arc<containers::compose::Project>)>>,
    images: Mutex<Vec<(String, Arc<spec::images::Unpacked>)>>,
    unpacking: OnceLock<spec::images::Watcher>,
    installed: Mutex<Vec<(options::Options, Arc<installed::Installed>)>>,
    /// By the options and the settings of their runs.
    answers: Mutex<VecMap<String, fault_free_run::Answers>>,
    proofs: Mutex<Vec<(options::Options, Arc<Proofs>)>>,
    first_exits: runtime::first_exits::FirstExits,
    seen_lines: Mutex<runtime::listing::Seen>,
    spent: Mutex<runtime::real_time_cost::Spent>,
}

/// Lists the kinds of faults that servers must tolerate. With a model of their algorithm, these are only its faults.
fn list_tolerated_faults(model: Option<&dyn DynProtocol>) -> Vec<FaultKind> {
    // Leave out the faults of synced data: no server can keep what its disk has lost after a sync.
    let counts = |kind: &FaultKind| {
        !kind.is_own_behaviour() && !kind.is_lie() && kind.disturbs() != Disturbs::SyncedData
    };
    let mut kinds = Vec::from_iter(FaultKind::ALL.into_iter().filter(counts));

    // Keep the faults that only servers have, such as an upgrade, because a model cannot exclude them.
    if let Some(model) = model {
        let covered = model.contract(&model.format().default_options()).tolerated_faults();
        kinds.retain(|kind| {
            covered.contains(&kind.counts_as()) || kind.counts_as().is_for_servers()
        });
    }
    kinds
}

impl Protocol for Server {
    type Safety = (Dump, facts::Stated, facts::OfServers);

    fn about() -> &'static str {
        "your own unmodified program, such as a database server, on simulated Linux machines; see \
         docs/guides/servers.md"
    }

    /// States what splitbrain demands of servers under which faults, and how it runs them.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let kinds = list_tolerated_faults(options.model.0);

        facts::promised_by_servers(workload::with_workloads::<Self>(&kinds), &kinds)
            // The promises of progress and of recovery have a deadline after the faults.
            .deadlines(&facts::OF_PROGRESS, |_, nodes, _| Server::lack_of_progress(nodes))
            .roles(&harness::protocol::election_roles())
            .promise(&kinds, &[WRITES_AGAIN, NODES_RECOVER])
            .only_when(|_| run::with(|run| run.recovery.writes > 0), &[WRITES_AGAIN])
            .deadlines(&[NODES_RECOVER, WRITES_AGAIN, READS_AT_THE_END], |_, nodes, _| {
                Server::unfinished(nodes)
            })
            // Without an algorithm, we assume a majority of those that clients ask.
            .can_make_progress(Server::are_enough)
            .measures([harness::lock_measures(), coverage::measures()].concat())
            .validate(|options| options.check().err())
            .program(|| installed::load(options.config).map(|installed| installed.external()))
            .adapter(&ServerAdapter)
    }
}

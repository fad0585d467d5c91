//! The protocol `server`: real servers as nodes, and programs with their client library as clients.
//! `docs/guides/servers.md` is the guide.
//!
//! | module | its job |
//! |---|---|
//! | this file | what splitbrain demands of a server |
//! | `options` `groups` `placeholders` | the section `[server]`; the nodes of its services; the names in its texts |
//! | `installed` `roles` `steps` | its programs on the host; what each machine runs; the commands of its tests |
//! | `compose` `images` `containers` | the services of a compose file; their images; what runs in them |
//! | `process` `computer` `log` | the events of the world; the machine that gets them; the output of a program |
//! | `supervisor` `client` `tester` | what runs on the machine of a node; of a client; of the tests |
//! | `choices` `lives` | which of Linux's legal answers a run gets; what a machine keeps after a kill |
//! | `operator` | the faults that need signals or commands |
//! | `start` `proof` `cost` | the start that seeds share; which runs are repeated; where the time goes |
//! | `rules` | the rules that programs state |
//! | `progress` | how far the cluster has started, and what a run reports if it cannot |

mod choices;
mod client;
mod compose;
mod computer;
mod containers;
mod cost;
mod groups;
mod images;
mod installed;
mod lives;
mod log;
mod operator;
mod options;
mod placeholders;
mod process;
mod progress;
mod proof;
mod roles;
mod rules;
mod start;
mod steps;
mod supervisor;
mod tester;

pub use compose::scenario_for;
pub use cost::take_costs;
pub use images::watch_unpacking;
pub use installed::is_allowed;
pub use process::Server;

use crate::launch::dump::Dump;
use crate::workload::{self, NODES_RECOVER, READS_AT_THE_END, WRITES_AGAIN, run};
use common::catalogue::base_options;
use common::{Configured, Description, Protocol};
use sim_core::fault::{Disturbs, FaultKind};
use sim_core::sorted::VecSet;
use sim_core::{NodeId, Nodes};

const USUAL_CAUSES: &str =
    "The usual causes are the instruction `rdrand`, and files of the host that change";

impl Protocol for Server {
    type Safety = (Dump, workload::facts::Stated);

    fn about() -> &'static str {
        "a real server, unchanged, with a client that uses its library; see docs/guides/servers.md"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        // No server can keep what its disk has lost after a sync.
        let counts = |kind: &FaultKind| !kind.is_lie() && kind.disturbs() != Disturbs::SyncedData;
        let kinds = Vec::from_iter(
            FaultKind::every().filter(|kind| *kind != FaultKind::Timeout).filter(counts),
        );
        workload::with_workloads::<Self>(&kinds)
            .roles(&common::protocol::election_roles())
            .promise(&kinds, &[WRITES_AGAIN, NODES_RECOVER])
            .only_when(|_| run::with(|run| run.recovery.writes > 0), &[WRITES_AGAIN])
            .deadlines(&[NODES_RECOVER, WRITES_AGAIN, READS_AT_THE_END], |_, nodes, _| {
                unfinished(nodes)
            })
            // We cannot know which nodes a server needs, and assume a majority of those that clients ask.
            .can_make_progress(|nodes| {
                let up = |node: &&NodeId| nodes.process(node.0).is_some();
                let asked = progress::with(|it| it.asked().to_vec());
                run::with(|run| run.facts.are_enough(asked.iter().filter(up).count(), asked.len()))
            })
            .validate(|options| options.check().err())
            .program(|| installed::load(options.config).map(|installed| installed.external()))
            .adapter(|adapter| {
                adapter.usual_causes = USUAL_CAUSES;
                adapter.starts_slowly = true;
                adapter.under_swarm = |options| {
                    std::sync::Arc::new(base_options::<options::Options>(options).under_swarm())
                };
                adapter.services = Some(|options| groups::services(base_options(options)));
                adapter.has_roles =
                    |options| base_options::<options::Options>(options).has_leaders();
                adapter.first_files = &[
                    ("server.toml", include_str!("../templates/server.toml")),
                    ("store.py", include_str!("../templates/store.py")),
                    ("client.py", include_str!("../templates/client.py")),
                ];
                adapter.must_repeat = |job, outcome| {
                    let installed = installed::load(base_options(job.options));
                    !job.record && installed.is_ok_and(|it| it.proofs.must_repeat(outcome))
                };
                adapter.around_run = |job, trace, go_on, simulate| {
                    progress::around(job, |job| simulate(job, trace.clone(), go_on))
                };
            })
    }
}

/// What keeps a run going after the faults. An entry with a property violates it at the end of the recovery time.
fn unfinished(nodes: &Nodes<Server>) -> Vec<(&'static str, String)> {
    let is_down = |node: &NodeId| !nodes.process(node.0).is_some_and(Server::is_up);
    let down = VecSet::from_iter((0..nodes.len() as u32).map(NodeId).filter(is_down));
    let unready = nodes.live().filter_map(|(_, node)| node.unready());
    let mut all = Vec::from_iter(unready.map(|why| (NODES_RECOVER.name, why)));
    run::with(|run| {
        all.extend(run.clients.unfinished(&|node| !down.contains(&node)));
        all.extend(run.recovery.unfinished(down));
    });
    let owed = nodes.live().find_map(|(_, node)| node.owed());
    progress::with(|it| {
        all.extend((owed.is_some() || it.runs_to_the_end).then(|| ("", String::new())));
        it.owed = owed;
    });
    all
}

//! The protocol `server`: real servers as nodes, and programs with their client library as clients.
//! `docs/guides/servers.md` is the guide.
//!
//! | module | its job |
//! |---|---|
//! | this file | what splitbrain demands of a server |
//! | `options` `placeholders` | the section `[server]`; the names and addresses in its texts |
//! | `installed` `roles` | its programs on the host; what each machine runs |
//! | `process` `computer` | the events of the world; the machine that gets them |
//! | `supervisor` `client` | what runs on the machine of a node; on that of a client |
//! | `progress` | how far the cluster has started, and what a run reports if it cannot |

mod client;
mod computer;
mod installed;
mod options;
mod placeholders;
mod process;
mod progress;
mod roles;
mod supervisor;

pub use installed::is_allowed;
pub use process::Server;

use crate::launch::dump::Dump;
use crate::workload::{self, run};
use common::catalogue::base_options;
use common::{Configured, Description, Protocol};
use sim_core::NodeId;
use sim_core::fault::{Disturbs, FaultKind};

const USUAL_CAUSES: &str =
    "The usual causes are the instruction `rdrand`, and files of the host that change";

impl Protocol for Server {
    type Safety = (Dump,);

    fn about() -> &'static str {
        "a real server, unchanged, with a client that uses its library; see docs/guides/servers.md"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        // No server can keep what its disk has lost after a sync.
        let counts = |kind: &FaultKind| !kind.is_lie() && kind.disturbs() != Disturbs::SyncedData;
        let kinds = Vec::from_iter(FaultKind::ALL.into_iter().filter(counts));
        workload::with_workloads::<Self>(&kinds)
            .roles(&common::protocol::election_roles())
            .deadlines(&[workload::READS_AT_THE_END], |_, nodes, _| {
                let owed = nodes.live().find_map(|(_, node)| node.owed());
                let up = Vec::from_iter(
                    nodes.live().filter(|(_, node)| node.is_up()).map(|(id, _)| NodeId(id)),
                );
                let mut unfinished =
                    run::with(|run| run.clients.unfinished(&|node| up.contains(&node)));
                unfinished.extend(owed.iter().map(|_| ("", String::new())));
                progress::with(|progress| progress.owed = owed);
                unfinished
            })
            // We cannot know which nodes a server needs, and assume a majority of those that clients ask.
            .can_make_progress(|nodes| {
                let up = |node: &&NodeId| nodes.process(node.0).is_some();
                progress::with(|it| 2 * it.asked().iter().filter(up).count() > it.asked().len())
            })
            .validate(|options| options.check().err())
            .program(|| installed::load(options.config).map(|installed| installed.external()))
            .adapter(|adapter| {
                adapter.usual_causes = USUAL_CAUSES;
                adapter.starts_slowly = true;
                adapter.has_roles =
                    |options| base_options::<options::Options>(options).has_leaders();
                adapter.first_files = &[
                    ("server.toml", include_str!("../templates/server.toml")),
                    ("store.py", include_str!("../templates/store.py")),
                    ("client.py", include_str!("../templates/client.py")),
                ];
                adapter.runs_twice = |job| {
                    !job.brief
                        && installed::load(base_options(job.options))
                            .is_ok_and(|it| it.needs_proof())
                };
                adapter.around_run = |job, trace, go_on, simulate| {
                    progress::around(job, || simulate(job, trace, go_on))
                };
            })
    }
}

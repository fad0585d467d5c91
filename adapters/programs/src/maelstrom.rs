//! The protocol `program`: a node reads and writes one JSON message in each line.
//! `docs/guides/programs.md` is the guide.
//!
//! | module | its job |
//! |---|---|
//! | this file | what splitbrain demands of a program, and which faults it can take |
//! | `node` `message` `address` `allowance` | a guest as a node: its messages, and what is wrong with them |
//! | `services` | `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso` |
//! | `local` | the delays of messages that bypass the network |
//! | `journal` | what a trace cannot show by itself: services, old answers, and where a value was lost |
//! | `shared` | what the nodes of one run share |

mod address;
mod allowance;
mod journal;
mod local;
mod message;
mod node;
mod services;
mod shared;

pub(crate) use node::Node;

use crate::launch::dump::Dump;
use crate::launch::options::Options;
use crate::launch::{host_limit, loops, program, secrets};
use crate::workload;
use crate::workload::facts::Stated;
use crate::workload::{Debt, READS_AT_THE_END, run, with_workloads};
use harness::{Adapter, Configured, Description, Job, Monitor, Protocol, RunOutput, Simulate};
use sim_core::fault::FaultKind;
use sim_core::outcome::{Outcome, Verdict};

const USUAL_CAUSES: &str = "The usual causes are the instruction `rdrand`, and files of the host that change. With the \
                            engine `lock-step`, they are also addresses in memory, such as in the order of a set of \
                            objects, and native libraries with their own threads or clocks. With `--real-time`, you \
                            can test a program whose runs are not reproducible";

/// Lists the requests and the final reads that the clients still wait for.
fn list_unfinished(nodes: &sim_core::Nodes<Node>) -> Vec<(&'static str, String)> {
    run::with(|run| {
        let mut debts = run.clients.unfinished(&|node| nodes.process(node.0).is_some());
        debts.append(&mut run.recovery.unfinished(Default::default()));
        Debt::for_engine(debts)
    })
}

/// Whether enough nodes are up for the cluster to make progress.
fn are_enough_up(nodes: &sim_core::Nodes<Node>) -> bool {
    let mut down = Vec::from_iter((0..nodes.len() as u32).map(sim_core::NodeId));
    down.retain(|node| nodes.process(node.0).is_none());
    run::with(|run| run.facts.are_enough(&down, nodes.len()))
}

impl Protocol for Node {
    type Safety = (Dump, Stated);

    fn about() -> &'static str {
        "your own Maelstrom node, in any language; see `splitbrain test --help`"
    }

    /// States what splitbrain demands of a program under which faults, and how it runs one.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        // A program gets only the faults that its user names, so each of them counts.
        let kinds = Vec::from_iter(FaultKind::BASIC.into_iter().filter(|kind| !kind.is_lie()));

        with_workloads::<Self>(&kinds)
            .without(&[checkers::properties::CATCH_UP])
            // The run goes on until the clients have ended their requests and their final reads.
            .deadlines(&[READS_AT_THE_END], |_, nodes, _| list_unfinished(nodes))
            .can_make_progress(are_enough_up)
            .roles(&harness::protocol::election_roles())
            .validate(|options| complaint(&options))
            .program(|| program::load(options.config).map(|program| program.external()))
            .adapter(&MaelstromAdapter)
    }
}

struct MaelstromAdapter;

impl Adapter for MaelstromAdapter {
    /// Each run gets the state that its nodes share, and is repeated if it finds a loop that never waits.
    fn run(&self, job: &Job<'_>, monitor: &dyn Monitor, simulate: Simulate<'_>) -> RunOutput {
        let once = || shared::around(job, || simulate(job, monitor));
        secrets::redact_run(host_limit::around(&|| loops::around(once)))
    }

    /// Beside each failure, one run of each program must show that the program depends only on the seed.
    fn must_repeat(&self, job: &Job<'_>, outcome: &Outcome) -> bool {
        let needs_proof = program::load(job.options.get()).is_ok_and(|it| it.needs_proof());
        needs_proof || outcome.findings.iter().any(|finding| finding.verdict == Verdict::Broken)
    }

    fn usual_causes(&self) -> &'static str {
        USUAL_CAUSES
    }

    /// Maelstrom numbers its nodes from n0.
    fn first_node(&self) -> u32 {
        0
    }

    fn first_files(&self) -> &'static [(&'static str, &'static str)] {
        &[
            ("program.toml", include_str!("../templates/program.toml")),
            ("node.py", include_str!("../templates/node.py")),
        ]
    }

    fn takes_only_named_faults(&self) -> bool {
        true
    }

    fn has_unknown_messages(&self) -> bool {
        true
    }

    fn refuses(&self, kind: FaultKind) -> Option<&'static str> {
        workload::refuses(kind)
    }

    fn doubts(&self, property: &str) -> Option<String> {
        workload::doubts(property)
    }

    fn has_blocking_clients(&self) -> bool {
        true
    }

    /// Only some programs state who leads.
    fn has_roles(&self, _: &harness::Options) -> bool {
        false
    }
}

fn complaint(options: &Options) -> Option<String> {
    let why = match options {
        _ if options.bin.is_empty() => {
            "`bin` is missing; write the path of the program, such as bin = \"node.py\""
        }
        Options { max_messages: 0, .. } => "`max-messages` must be at least 1",
        _ => return None,
    };
    Some(why.to_owned())
}

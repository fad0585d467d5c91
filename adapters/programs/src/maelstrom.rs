//! What splitbrain demands of a program, and which faults it can take.

use crate::dump::Dump;
use crate::node::Node;
use crate::options::Options;
use crate::workload::{self, FINAL_READS};
use crate::{program, run};
use checkers::properties::{CATCH_UP, LIVE_AGAIN};
use common::{Configured, Description, Job, Promise, Protocol, Setup};
use sim_core::Property;
use sim_core::fault::FaultKind;

pub const MOST_NODES: u32 = 100;

pub const READS_AT_THE_END: Property = Property::liveness(
    FINAL_READS,
    "each node answers the final reads, after all faults have healed",
);

const USUAL_CAUSES: &str = "In an executable, the usual causes are the instruction `rdrand`, and files of the host \
    that change. In Python and Node.js, they are files outside of the current directory, the name of that directory, \
    addresses in memory, such as in the order of a set of objects, and native libraries with their own threads or \
    clocks; `--engine native` removes most of them. `--real-time` tests a program without repeating its runs";

impl Protocol for Node {
    type Safety = (Dump,);

    fn about() -> &'static str {
        "your own program, which speaks the protocol of Maelstrom; see `splitbrain test --help`"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        // A program gets only the faults that its user names, so each of them counts.
        let kinds = Vec::from_iter(FaultKind::ALL.into_iter().filter(|kind| !kind.is_lie()));
        with_workloads::<Self>(&kinds)
            .deadlines(&[READS_AT_THE_END], |_, nodes, _| {
                run::with(|run| run.clients.unfinished(&|node| nodes.process(node.0).is_some()))
            })
            .roles(&[])
            .validate(|options| complaint(&options))
            .program(|| {
                program::load(options.config, options.added.get()).map(|program| program.external())
            })
            .adapter(|adapter| {
                (adapter.first_node, adapter.usual_causes) = (0, USUAL_CAUSES);
                adapter.runs_twice = runs_twice;
                adapter.around_run = |job, trace, go_on, simulate| {
                    let is_traced = trace.as_ref().is_some_and(|trace| !trace.is_outline());
                    run::around(run::Run::of_program(job, is_traced), || {
                        simulate(job, trace, go_on)
                    })
                };
            })
    }
}

/// What the workloads demand under these kinds of fault.
pub fn with_workloads<'a, P: Protocol>(kinds: &[FaultKind]) -> Description<'a, P> {
    let live_again = LIVE_AGAIN.means("clients get answers again after all faults have healed");
    Description::<P>::new()
        .promises(Promise::all_under(kinds, workload::promises()))
        .promise(kinds, &[READS_AT_THE_END, live_again])
        .only_when(ends_with_reads, &[READS_AT_THE_END])
        .only_when(|setup| !ends_with_reads(setup), &[LIVE_AGAIN])
        .without(&[CATCH_UP])
        .nodes(1..=MOST_NODES)
        .recovery_time(|_| run::RECOVERY)
        .measures(common::lock_measures())
        .adapter(|adapter| {
            adapter.refuses =
                |kind| kind.is_lie().then_some("splitbrain cannot make a program Byzantine");
        })
}

fn ends_with_reads<P: Protocol>(setup: &Setup<'_, P>) -> bool {
    setup.clients.is_some() && run::with(|run| run.workload.has_final_reads())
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

fn runs_twice(job: &Job<'_>) -> bool {
    let (options, machine) = run::options(job);
    !job.brief && program::load(options, machine).is_ok_and(|program| program.needs_proof())
}

//! What splitbrain demands of a program, and which faults it can take.

use crate::node::Node;
use crate::options::Options;
use crate::workload::{self, FINAL_READS};
use crate::{program, run};
use common::run::Simulate;
use common::{External, Job, Promise, Protocol, RunOutput, Setup};
use sim_core::fault::{FaultKind, Target};
use sim_core::trace::Trace;
use sim_core::{Nodes, Settings, Span, Time};
use std::ops::RangeInclusive;

/// The recovery time, unless the scenario sets another one.
pub const RECOVERY: Span = Span::secs(30);

impl Protocol for Node {
    type Safety = ();

    const FIRST_NODE: u32 = 0;
    const ENDINGS: &'static [&'static str] = &[FINAL_READS];
    const USUAL_CAUSES: &'static str = "The usual causes are files outside of the current directory, the name of \
        that directory, addresses in memory, such as in the order of a set of objects, and native libraries with \
        their own threads or clocks. `--real-time` tests such a program without repeating its runs";

    fn about() -> &'static str {
        "your own program, which speaks the protocol of Maelstrom; see `splitbrain test --help`"
    }
    /// A program gets only the faults that its user names, so each of them counts.
    fn promises(_: &Options) -> Vec<Promise> {
        let kinds = Vec::from_iter(FaultKind::ALL.into_iter().filter(|kind| !kind.is_lie()));
        Promise::all_under(&kinds, workload::promises())
    }
    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        let ends_with_reads =
            setup.clients.is_some() && run::with(|run| run.workload.has_final_reads());
        match property {
            "catch-up" => false,
            "live-again" => !ends_with_reads,
            FINAL_READS => ends_with_reads,
            _ => true,
        }
    }
    fn unfinished(_: &(), nodes: &Nodes<Self>, _: Time) -> Vec<(&'static str, String)> {
        run::with(|run| run.clients.unfinished(&|node| nodes.process(node.0).is_some()))
    }
    fn roles() -> Vec<(&'static str, Target)> {
        Vec::new()
    }
    fn sizes() -> RangeInclusive<u32> {
        1..=100
    }
    fn settle(_: &Options, _: &Settings) -> Span {
        RECOVERY
    }
    fn complaint(options: &Options) -> Option<String> {
        match options {
            _ if options.bin.is_empty() => Some(
                "`bin` is missing; write the path of the program, such as bin = \"node.py\"".into(),
            ),
            Options { max_messages: 0, .. } => Some("`max-messages` must be at least 1".into()),
            _ => None,
        }
    }
    fn refuses(kind: FaultKind) -> Option<&'static str> {
        kind.is_lie().then_some("splitbrain cannot make a program Byzantine")
    }
    fn external(options: &Options) -> Option<Result<External, String>> {
        Some(program::load(options).map(|program| program.external()))
    }
    fn runs_twice(job: &Job<'_>) -> bool {
        let program = program::load(run::options(job));
        !job.brief && program.is_ok_and(|program| program.needs_proof())
    }
    fn around_run(
        job: &Job<'_>,
        trace: Option<Trace>,
        go_on: &dyn Fn(Time) -> bool,
        simulate: Simulate,
    ) -> RunOutput {
        let is_traced = trace.as_ref().is_some_and(|trace| !trace.is_outline());
        run::around(job, is_traced, || simulate(job, trace, go_on))
    }
}

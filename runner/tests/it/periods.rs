//! A trace with a period has the same details in it as a whole one, and its run is the same.

use runner::run::{Extras, Runner, TraceDetail};
use sim_core::trace::{Period, Trace, TraceStep};
use sim_core::{NodeId, Span, Time};

const PROTOCOLS: [&str; 7] = ["raft", "paxos", "pbft", "bully", "ring", "two-phase-commit", "saga"];

/// The digest and the trace of a run with a crash, for each period.
fn traces<const N: usize>(protocol: &str, periods: [Period; N]) -> [(u64, Trace); N] {
    let text = format!(
        "title = 'A'\nprotocol = '{protocol}'\nnodes = 5\nduration = '2s'\n\
         faults = [{{ at = '700ms', crash = 'n2', for = '600ms' }}]"
    );
    let scenario = scenarios::format::read(text.as_bytes(), "", &crate::all()).expect(protocol);
    let runner = Runner::new(crate::all(), "", &scenario, &scenario.subjects[0], &[]).unwrap();
    periods.map(|period| {
        let run = runner.run(0, Extras { period, ..Extras::traced(TraceDetail::States) });
        (run.outcome.digest, run.trace.expect("a trace"))
    })
}

fn state_before(trace: &Trace, node: NodeId, index: usize) -> Option<&str> {
    let mut own = trace.steps[..index].iter().rev().filter(|step| step.node == Some(node));
    own.find_map(|step| step.state.as_deref())
}

#[test]
fn the_steps_and_states_of_a_period_are_those_of_the_whole_trace() {
    let (from, until) = (Time::ZERO + Span::millis(1_000), Time::ZERO + Span::millis(1_500));
    for protocol in PROTOCOLS {
        let [(digest, whole), (same_digest, part)] =
            traces(protocol, [Period::ALL, Period::between(from, until)]);
        assert_eq!((same_digest, part.steps.len()), (digest, whole.steps.len()), "{protocol}");
        assert!(whole.is_whole() && !part.is_whole());

        let detailed = part.detailed();
        let within = whole.steps.iter().filter(|step| (from..=until).contains(&step.at));
        assert!(detailed.len() > 10 && detailed.len() == within.count(), "{protocol}");
        let without_state = |step: &TraceStep| TraceStep { state: None, ..step.clone() };
        for index in detailed.clone() {
            assert_eq!(without_state(&part.steps[index]), without_state(&whole.steps[index]));
        }

        // From the first step of a node on, each node that is up has its state, whether it has acted or not.
        let is_of_node = |step: &TraceStep| step.node.is_some_and(|node| !node.is_client());
        let first = detailed.clone().find(|index| is_of_node(&part.steps[*index])).unwrap();
        for index in [first + 1, detailed.end] {
            for node in [0, 2, 3, 4].map(NodeId) {
                let state = state_before(&part, node, index);
                assert!(state.is_some(), "{protocol}: {node}");
                assert_eq!(state, state_before(&whole, node, index), "{protocol}: {node}");
            }
        }
        assert!(part.steps[detailed.end..].iter().all(|step| step.state.is_none()));
    }
}

#[test]
fn a_period_ends_after_its_number_of_steps() {
    let period = Period { first_step: 100, max_steps: 50, ..Period::ALL };
    let [(_, trace)] = traces("raft", [period]);
    assert_eq!(trace.detailed().len(), 50);
    assert_eq!(trace.steps[trace.detailed().start].number, 100);
}

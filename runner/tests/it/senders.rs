//! A traced message knows its send, under all faults of a swarm.

use runner::run::{Extras, Runner, TraceDetail};
use sim_core::trace::{TraceCause, TraceEffect};

#[test]
fn the_sender_of_a_message_has_sent_it() {
    for protocol in ["raft", "paxos", "bully", "ring", "two-phase-commit", "saga"] {
        let text = format!(
            "title = 'A'\nprotocol = '{protocol}'\nnodes = 5\nduration = '3s'\nnemesis.swarm = true"
        );
        let scenario =
            scenarios::format::read(text.as_bytes(), protocol, &crate::all()).expect(protocol);
        let runner = Runner::new(crate::all(), protocol, &scenario, &scenario.subjects[0], &[])
            .expect(protocol);
        let mut messages = 0;
        for seed in 0..10 {
            let run = runner.run_case(&runner.case(seed), Extras::traced(TraceDetail::Steps), &());
            let trace = run.trace.expect("a trace");
            for (index, step) in trace.steps.iter().enumerate() {
                let TraceCause::Message { text: got, .. } = &step.cause else { continue };
                let is_send = |effect: &TraceEffect| match effect {
                    TraceEffect::Send { to, text, .. } => {
                        text == got && (to.is_none() || *to == step.node)
                    }
                    _ => false,
                };
                let sender = trace.sender(index).map(|sender| &trace.steps[sender]);
                assert!(
                    sender.is_some_and(|it| it.effects.iter().any(is_send)),
                    "{protocol} {seed}: {step:?} {sender:?}"
                );
                messages += 1;
            }
        }
        assert!(messages > 100, "{protocol}");
    }
}

//! Finds a few operations of a workload, which errors and lists show as examples.

use sim_core::{
    Client, ClientContext, ClientEffect, ClientSettings, CompactSort, NodeId, Rng, Service, Span,
    SpanRange, Time,
};

/// Returns a few different operations as examples: those that a client calls if it gets no answer.
pub(super) fn examples<S: Service>(load: <S::Client as Client>::Load) -> Vec<String> {
    // Start a single client that calls an operation every millisecond, without waiting for an answer.
    let settings = ClientSettings {
        think: SpanRange::millis(1, 1),
        interval: Some(Span::millis(1)),
        timeout: Span::secs(1),
        patience: Span::secs(1),
        persists_from: Time::NEVER,
        operations: 0,
        until: Time::NEVER,
        matching: Default::default(),
        policy: Default::default(),
        load,
        written: None,
    };
    let mut client = S::Client::new(&settings, 0, 1);
    let mut ctx = ClientContext::new(NodeId::client(0), 3, Time::ZERO, Rng::named(1, 1));
    client.start(&mut ctx);

    // Collect the client's calls for up to 40 rounds. Each round fires the timer that causes the next call.
    let mut shown = Vec::new();
    for _ in 0..40 {
        let mut next_timer = None;
        for effect in ctx.take() {
            match effect {
                ClientEffect::Invoke { op, .. } => shown.push(S::show_op(&op)),
                // Take only the short timer, which starts the next operation. The longer ones are timeouts.
                ClientEffect::SetTimer { timer, after } if after <= Span::millis(1) => {
                    next_timer = Some(timer);
                }
                _ => {}
            }
        }
        let Some(timer) = next_timer else { break };
        client.on_timer(timer, &mut ctx);
    }

    shortest(shown)
}

fn shortest(mut shown: Vec<String>) -> Vec<String> {
    shown.compact_sort_by_key(String::len);
    shown.dedup_by_key(|op| op.split(' ').next().map(str::to_owned));
    shown.compact_sort_by(Ord::cmp);
    shown.dedup();
    shown.truncate(4);
    shown
}

//! Sends messages around the ring and skips dead nodes.
//!
//! The receiver acknowledges every message. A node that does not acknowledge in time counts as dead, and the
//! message goes to the next one. Nodes do not remember dead neighbours. A node that restarts is therefore
//! found at once, but each round waits once for each dead node.

use super::{Bug, Message, Ring, Timer, Token, words};
use serde::Serialize;
use sim_core::{Context, NodeId, narrate};

/// A sent message that is not acknowledged yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Passed {
    pub number: u64,
    token: Token,
    /// Number of successors that were tried.
    tried: usize,
}

/// The unacknowledged messages. Their positions name the timers that wait for the acknowledgements.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Outbox {
    last: u64,
    pub open: Vec<Option<Passed>>,
}

impl Outbox {
    /// Numbers start at the current time, so that they differ from those before a restart.
    pub(crate) fn new(ctx: &Context<Ring>) -> Outbox {
        Outbox { last: ctx.now().0, open: Vec::new() }
    }

    /// Stores a message and returns its position.
    fn put(&mut self, token: Token) -> u32 {
        self.last += 1;
        let passed = Passed { number: self.last, token, tried: 0 };
        let free = self.open.iter().position(Option::is_none).unwrap_or_else(|| {
            self.open.push(None);
            self.open.len() - 1
        });
        self.open[free] = Some(passed);
        free as u32
    }

    fn acknowledged(&mut self, number: u64) -> Option<u32> {
        let has_number =
            |passed: &Option<Passed>| passed.as_ref().is_some_and(|p| p.number == number);
        let index = self.open.iter().position(has_number)?;
        self.open[index] = None;
        Some(index as u32)
    }
}

impl Ring {
    /// Sends a message to the next live node and counts one more hop.
    pub(super) fn pass(&mut self, mut token: Token, ctx: &mut Context<Self>) {
        token.hops += 1;
        let index = self.outbox.put(token);
        self.try_next(index, ctx);
    }

    /// Tries the next successor. If none of the others has acknowledged, the node is its own successor. It
    /// then waits as long as for any other node; otherwise, a message that no node stops would circulate
    /// without taking any time.
    pub(super) fn try_next(&mut self, index: u32, ctx: &mut Context<Self>) {
        let slot = &mut self.outbox.open[index as usize];
        let Some(passed) = slot else { return };
        if passed.tried > 0 && self.bugs.on(Bug::RingDeadSuccessorNotSkipped) {
            *slot = None;
            return;
        }

        // When all successors have been tried, the node receives its own message.
        let token = passed.token.clone();
        let number = passed.number;
        let Some(&to) = self.successors.get(passed.tried) else {
            narrate!(ctx, Routine, "handles its own message");
            *slot = None;
            return self.on_token(&token, ctx);
        };

        passed.tried += 1;
        if to != self.id {
            match passed.tried {
                1 => narrate!(ctx, Routine, "passes {} to {to}", words::passed(&token.says)),
                _ => narrate!(ctx, Routine, "skips to {to} with {}", words::passed(&token.says)),
            }
            ctx.send(to, Message::Pass { token, number });
        } else {
            narrate!(ctx, Routine, "is now its own successor");
        }
        ctx.set_timer(Timer::Ack(index), self.config.answer);
    }

    pub(super) fn on_ack(&mut self, number: u64, ctx: &mut Context<Self>) {
        if let Some(index) = self.outbox.acknowledged(number) {
            ctx.cancel_timer(Timer::Ack(index));
        }
    }

    /// Whether this message has already arrived. The network may duplicate messages.
    pub(super) fn is_known(&mut self, from: NodeId, number: u64) -> bool {
        let last = self.received.entry(from).or_default();
        let is_new = last.insert(number);
        if last.len() > REMEMBERED {
            last.pop_first();
        }
        !is_new
    }
}

/// Maximum number of message numbers that a node remembers for each sender.
const REMEMBERED: usize = 64;

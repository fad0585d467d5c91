//! The limit on the messages of a node.

use crate::maelstrom::message::Message;
use sim_core::sorted::VecMap;
use sim_core::{Span, Time};

/// How many messages a node may still send. Only the speed of a real processor limits nodes that answer each answer,
/// so their run would never end in virtual time.
pub(crate) struct Allowance {
    per_second: u64,
    /// In billionths of a message, so that each nanosecond adds a whole number.
    left: u64,
    updated: Time,
    sent: VecMap<String, u64>,
}

impl Allowance {
    const MESSAGE: u64 = 1_000_000_000;
    /// A client's request allows this many more messages.
    const PER_REQUEST: u64 = 100;
    /// A long message counts once more for each this many bytes.
    const BYTES: usize = 4_096;
    /// A node saves up for at most this many seconds.
    const SAVED: u64 = 10;
    const KINDS: usize = 100;

    pub(crate) fn new(per_second: u32, now: Time) -> Allowance {
        let per_second = u64::from(per_second);
        Allowance {
            per_second,
            left: per_second * Self::MESSAGE,
            updated: now,
            sent: VecMap::new(),
        }
    }

    pub(crate) fn add_request(&mut self) {
        self.left = self.left.saturating_add(Self::PER_REQUEST * Self::MESSAGE);
    }

    /// Counts a message. The error continues a sentence about the node.
    pub(crate) fn spend(&mut self, message: &Message, now: Time) -> Result<(), String> {
        let passed = now.since(std::mem::replace(&mut self.updated, now));
        let earned = |span: Span| span.0.saturating_mul(self.per_second);
        self.left = self.left.saturating_add(earned(passed)).min(earned(Span::secs(Self::SAVED)));
        let has_room = self.sent.len() < Self::KINDS;
        match self.sent.get_mut(&message.kind) {
            Some(count) => *count += 1,
            None => self.sent.extend(has_room.then(|| (message.kind.clone(), 1))),
        }
        let cost = (1 + message.body.len() / Self::BYTES) as u64 * Self::MESSAGE;
        self.left = self.left.checked_sub(cost).ok_or_else(|| self.flood())?;
        Ok(())
    }

    fn flood(&self) -> String {
        let max = self.sent.iter().max_by_key(|(_, count)| **count);
        let (kind, count) = max.map_or(("", 0), |(kind, count)| (kind, *count));
        format!(
            "floods the network with more than {} messages a second. It has sent {count} of the type `{kind}`. Check \
             whether nodes pass on what they already know, or answer each answer. `--latency` slows such an exchange \
             down, and `--max-messages` raises the limit",
            self.per_second
        )
    }
}

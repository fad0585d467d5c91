//! The values that nodes have decided.

use super::Numbers;
use crate::json::{self, quoted};
use checkers::properties::AGREEMENT;
use checkers::safety::Agreement;
use serde_json::Value;
use sim_core::drive::replay::text_hash;
use sim_core::{NodeId, Violation};

#[derive(Default)]
pub struct Decisions {
    checker: Agreement,
    slots: Numbers,
    /// For each slot, the first node that has decided it, and the value.
    pub first: Vec<(NodeId, String)>,
    pub count: u64,
}

impl Decisions {
    pub fn decides(
        &mut self,
        node: NodeId,
        shard: &str,
        slot: &str,
        value: &Value,
    ) -> Option<Violation> {
        self.count += 1;

        let (number, value) = (self.slots.of(&format!("{shard}\n{slot}")), json::text(value));
        if number as usize > self.first.len() {
            self.first.push((node, quoted(&value)));
        }
        self.checker.decide(node, number, 0, text_hash(&value)).err()?;
        let ((other, earlier), value, slot) =
            (&self.first[number as usize - 1], quoted(&value), quoted(slot));
        let shard = super::leaders::of_shard(shard);
        Some(AGREEMENT.violation(format!(
            "{node} decided {value} for slot {slot}{shard}, but {other} had decided {earlier}"
        )))
    }
}

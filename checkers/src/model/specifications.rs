//! What the key-value store and the decisions must answer, without any of their code.

use super::Specification;
use super::decisions::{DecisionOp, DecisionReply, Decisions};
use super::kv::{Kv, KvOp, KvReply, LEADER};
use sim_core::Service;

fn require<S: Service>(right: &S::Reply, reply: &S::Reply) -> Result<(), String> {
    if right == reply { Ok(()) } else { Err(S::show_reply(right)) }
}

/// One key: the numbers that were written since it was last replaced.
#[derive(Default)]
pub(super) struct OneKey(Vec<u64>);

impl Specification<Kv> for OneKey {
    fn check(&mut self, op: &KvOp, reply: &KvReply) -> Result<(), String> {
        let mut right = KvReply::Done;
        match *op {
            KvOp::Get { .. } => right = KvReply::Value(self.0.as_slice().into()),
            KvOp::Put { key: LEADER, .. } => {}
            KvOp::Put { value, .. } => self.0 = vec![value],
            KvOp::Append { value, .. } => self.0.push(value),
            KvOp::Cas { expect, new, .. } if self.0.iter().copied().eq(expect) => {
                (self.0, right) = (vec![new], KvReply::Swapped(true));
            }
            KvOp::Cas { .. } => right = KvReply::Swapped(false),
            KvOp::Members { nodes } => {
                self.0 = nodes.iter().map(|node| u64::from(node.0) + 1).collect()
            }
        }
        require::<Kv>(&right, reply)
    }
}

/// One decision: the first proposal stays.
#[derive(Default)]
pub(super) struct OneDecision(Option<u64>);

impl Specification<Decisions> for OneDecision {
    fn check(&mut self, op: &DecisionOp, reply: &DecisionReply) -> Result<(), String> {
        if let (None, DecisionOp::Propose { value, .. }) = (self.0, op) {
            self.0 = Some(*value);
        }
        require::<Decisions>(
            &self.0.map_or(DecisionReply::Undecided, DecisionReply::Decided),
            reply,
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_swap_must_not_match_a_part_of_the_value() {
        let mut key = OneKey::default();
        for value in [1, 2] {
            assert_eq!(key.check(&KvOp::Append { key: 0, value }, &KvReply::Done), Ok(()));
        }
        let swap = KvOp::Cas { key: 0, expect: Some(2), new: 3 };
        assert!(key.check(&swap, &KvReply::Swapped(true)).is_err());
    }

    #[test]
    fn a_second_proposal_must_not_win() {
        let mut decision = OneDecision::default();
        let mut wins = |value| {
            decision.check(&DecisionOp::Propose { key: 1, value }, &DecisionReply::Decided(value))
        };
        assert!(wins(5).is_ok() && wins(6).is_err());
    }
}

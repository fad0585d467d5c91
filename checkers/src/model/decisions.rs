//! Decisions: registers that can be written only once. This is the service that consensus provides.
//!
//! Each key is a separate decision. Every client that proposes a value receives the decided value, which is the one
//! that was proposed first.

use super::{ClientsOf, Specification};
use crate::client::{Paced, Sends, Workload};
use crate::final_check::{self, FinalCheck};
use crate::model::{Act, Model};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{ClientContext, Rng, Service};
use sim_core::{SettingWarning, Settings};
use std::collections::BTreeMap;

/// The decided values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Decisions(BTreeMap<u32, u64>);

/// The operations on a decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum DecisionOp {
    /// Decides this value, if no value is decided yet.
    Propose {
        /// The number of the decision, from 1.
        key: u32,
        /// The value.
        value: u64,
    },
    /// Returns the decided value.
    Read {
        /// The number of the decision, from 1.
        key: u32,
    },
}

/// The replies of a decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum DecisionReply {
    /// This value is decided.
    Decided(u64),
    /// No value is decided yet.
    Undecided,
}

impl DecisionOp {
    /// The number of the decision.
    pub fn key(&self) -> u32 {
        match *self {
            DecisionOp::Propose { key, .. } | DecisionOp::Read { key } => key,
        }
    }

    /// The proposed value.
    pub fn value(&self) -> Option<u64> {
        match *self {
            DecisionOp::Propose { value, .. } => Some(value),
            DecisionOp::Read { .. } => None,
        }
    }
}

impl Service for Decisions {
    type Op = DecisionOp;
    type Reply = DecisionReply;
    type Client = DecisionClient;

    fn apply(&mut self, op: &DecisionOp) -> DecisionReply {
        match *op {
            DecisionOp::Propose { key, value } => {
                DecisionReply::Decided(*self.0.entry(key).or_insert(value))
            }
            DecisionOp::Read { key } => {
                self.0.get(&key).map_or(DecisionReply::Undecided, |v| DecisionReply::Decided(*v))
            }
        }
    }

    fn key(op: &DecisionOp) -> u64 {
        op.key().into()
    }

    fn is_read(op: &DecisionOp) -> bool {
        matches!(op, DecisionOp::Read { .. })
    }

    fn falsify(reply: &DecisionReply, rng: &mut Rng) -> DecisionReply {
        match reply {
            DecisionReply::Decided(value) => DecisionReply::Decided(value ^ (1 + rng.below(255))),
            DecisionReply::Undecided => DecisionReply::Decided(rng.bits() >> 1),
        }
    }

    fn show_op(op: &DecisionOp) -> String {
        match op {
            DecisionOp::Propose { key, value } => format!("propose {key} {value}"),
            DecisionOp::Read { key } => format!("read {key}"),
        }
    }

    fn describe_op(op: &DecisionOp) -> Option<String> {
        Some(match op {
            DecisionOp::Propose { key, value } => {
                format!("propose value {value} for decision {key}")
            }
            DecisionOp::Read { key } => format!("read decision {key}"),
        })
    }

    fn describe_reply(reply: &DecisionReply) -> Option<String> {
        let DecisionReply::Decided(value) = reply else { return None };
        Some(format!("value {value}"))
    }

    fn show_reply(reply: &DecisionReply) -> String {
        match reply {
            DecisionReply::Decided(value) => value.to_string(),
            DecisionReply::Undecided => "undecided".into(),
        }
    }

    fn read_op(text: &str) -> Option<DecisionOp> {
        match text.split_whitespace().collect::<Vec<_>>().as_slice() {
            ["propose", key, value] => {
                Some(DecisionOp::Propose { key: key.parse().ok()?, value: value.parse().ok()? })
            }
            ["read", key] => Some(DecisionOp::Read { key: key.parse().ok()? }),
            _ => None,
        }
    }
}

impl Model for Decisions {
    const FINAL_CHECK: Option<FinalCheck<Self>> = FinalCheck::new(&[], |cluster, exam| {
        final_check::keys::check(cluster, exam, |key| Some(DecisionOp::Read { key }))
    });

    fn specification() -> Option<Box<dyn Specification<Self>>> {
        Some(Box::new(super::specifications::OneDecision::default()))
    }

    fn warnings(clients: &ClientsOf<Self>, settings: &Settings) -> Vec<SettingWarning> {
        let lowered = || {
            SettingWarning::changed(
                "clients.rivals",
                settings.clients,
                "the scenario has only that many clients",
            )
        };
        (clients.load.rivals > settings.clients).then(lowered).into_iter().collect()
    }

    /// If a proposal returned a different value, that value was already decided, so the proposal changed nothing.
    fn inert(act: Act<'_, Self>) -> bool {
        match (act.op, act.reply) {
            (DecisionOp::Read { .. }, _) => true,
            (DecisionOp::Propose { value, .. }, Some(DecisionReply::Decided(decided))) => {
                value != decided
            }
            _ => false,
        }
    }
}

/// The options of clients that make decisions.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct DecisionLoad {
    /// How many clients compete for each decision, each proposing a different value. 0 means all clients.
    pub rivals: u32,
    /// The weight of proposals, relative to reads.
    pub proposals: u32,
    /// The weight of reads, relative to proposals.
    pub reads: u32,
    /// Whether clients with a fixed `interval` start together, so that they keep sending their requests at the same
    /// moments.
    pub in_step: bool,
}

impl Default for DecisionLoad {
    fn default() -> Self {
        DecisionLoad { rivals: 0, proposals: 2, reads: 1, in_step: false }
    }
}

/// A client that proposes values for one decision after another, through any node, and reads what was decided.
pub type DecisionClient = Paced<DecisionWorkload>;

/// The operations of such a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct DecisionWorkload {
    load: DecisionLoad,
    index: u32,
    count: u32,
    proposed: u32,
}

impl Workload for DecisionWorkload {
    type Service = Decisions;
    type Load = DecisionLoad;

    fn loads() -> Vec<(&'static str, DecisionLoad)> {
        let only = |rivals| DecisionLoad { rivals, reads: 0, ..DecisionLoad::default() };
        vec![("decisions", DecisionLoad::default()), ("rivals", only(0)), ("alone", only(1))]
    }

    fn new(load: &DecisionLoad, index: u32, count: u32) -> DecisionWorkload {
        DecisionWorkload { load: load.clone(), index, count, proposed: 0 }
    }

    fn in_step(load: &DecisionLoad) -> bool {
        load.in_step
    }

    fn next(&mut self, ctx: &mut ClientContext<Decisions>) -> DecisionOp {
        self.draw(ctx)
    }

    fn sends(&self, _: &DecisionOp) -> Sends {
        Sends::Anywhere
    }
}

impl DecisionWorkload {
    /// The next decision of this client's group, or a read of that decision or of the one before. The groups take
    /// turns in the sequence of decisions.
    fn draw(&mut self, ctx: &mut ClientContext<Decisions>) -> DecisionOp {
        let DecisionLoad { rivals, proposals, reads, .. } = self.load;
        let clients = self.count.max(1);
        let rivals = if rivals == 0 { clients } else { rivals.min(clients) };
        let group = self.index / rivals;
        let groups = clients.div_ceil(rivals);
        let shares = u64::from(proposals) + u64::from(reads);
        if ctx.rng().below(shares.max(1)) < u64::from(reads) {
            let back = (ctx.rng().below(2) as u32).min(self.proposed);
            return DecisionOp::Read { key: (self.proposed - back) * groups + group + 1 };
        }
        let key = self.proposed * groups + group + 1;
        self.proposed += 1;
        DecisionOp::Propose {
            key,
            value: u64::from((self.proposed - 1) * clients + self.index + 1),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operations_read_what_they_show() {
        for op in [DecisionOp::Propose { key: 3, value: 7 }, DecisionOp::Read { key: 1 }] {
            assert_eq!(Decisions::read_op(&Decisions::show_op(&op)), Some(op));
        }
        for text in ["", "read", "propose 1", "propose 1 x", "read 1 2", "write 1 2"] {
            assert_eq!(Decisions::read_op(text), None, "{text}");
        }
    }

    #[test]
    fn the_first_proposal_is_decided() {
        let mut decisions = Decisions::default();
        let mut apply = |text: &str| {
            Decisions::show_reply(&decisions.apply(&Decisions::read_op(text).unwrap()))
        };
        assert_eq!(apply("read 1"), "undecided");
        assert_eq!(apply("propose 1 5"), "5");
        assert_eq!(apply("propose 1 6"), "5");
        assert_eq!(apply("propose 2 6"), "6");
        assert_eq!(apply("read 1"), "5");
    }

    #[test]
    fn a_proposal_that_lost_changes_nothing() {
        let op = DecisionOp::Propose { key: 1, value: 6 };
        let inert = |reply: Option<&DecisionReply>| Decisions::inert(Act { op: &op, reply });
        assert!(inert(Some(&DecisionReply::Decided(5))));
        assert!(!inert(Some(&DecisionReply::Decided(6))) && !inert(None));
    }
}

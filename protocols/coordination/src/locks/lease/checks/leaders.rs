//! `mutual-exclusion`, `fenced` and `writes-again` for a lock whose holders are nodes.

use crate::locks::lease::{Fencing, Message, Node};
use crate::properties::{FENCED, GRANTOR_RULES, MUTUAL_EXCLUSION, VALID_GRANT, WRITES_AGAIN};
use crate::resources::LOCK;
use checkers::safety::locks::Holders;
use sim_core::context::Target;
use sim_core::fault::FaultKind;
use sim_core::{
    Cause, Claim, Effect, Evidence, Fact, FaultStep, Highlight, Invariant, NodeId, Nodes, Step,
    Time, VecMap, VecSet, Violation,
};
use std::collections::{BTreeMap, VecDeque};

/// The leaders and their writes.
#[derive(Default)]
pub struct Leaders {
    holders: Holders,
    reported: Vec<&'static str>,
    /// By node and epoch: the step of the first grant.
    grants: BTreeMap<(NodeId, u64), u64>,
    /// The writes that the storage has received and not yet decided, and whether it may refuse them.
    received: VecDeque<(NodeId, u64, bool)>,
    highest: u64,
    sent: VecMap<NodeId, Time>,
    slowed: VecSet<NodeId>,
    /// Whether a pause, and whether a slow node can explain the first overlap.
    excused: (bool, bool),
    /// When a node had last sent a write, at the time when the storage last accepted one from it.
    pub last_write: Time,
}

impl Leaders {
    fn decide(&mut self, accepted: bool) -> Option<Violation> {
        let (writer, token, may_refuse) = self.received.pop_front()?;
        self.holders.write(writer, token, accepted);
        if accepted {
            self.last_write = self.last_write.max(*self.sent.get(&writer)?);
        }
        let why = || format!("a write of {writer} with token {token} was refused without a reason");
        (!accepted && !may_refuse).then(|| GRANTOR_RULES.violation(why()))
    }

    /// Follows a claim of a leader or of the storage. Returns the violation if the storage refused a write without a
    /// reason.
    fn on_claim(&mut self, node: NodeId, fact: &Fact) -> Option<Violation> {
        match *fact {
            Fact::Enters { token, .. } => {
                let granted = self.grants.get(&(node, token)).copied();
                self.holders.enter(node, token, granted);
            }
            Fact::Leaves { .. } => self.holders.leave(node),
            Fact::Writes { .. } => return self.decide(true),
            Fact::Rejects { .. } => return self.decide(false),
            _ => {}
        }
        None
    }

    fn new_violation(&mut self, node: NodeId) -> Option<Violation> {
        let mut found = self.holders.found().into_iter().map(|found| found.violation);
        let new = found.find(|violation| !self.reported.contains(&violation.property))?;
        self.reported.push(new.property);
        if new.property == MUTUAL_EXCLUSION.name {
            let is_slow = self.slowed.iter().any(|slow| *slow != node && self.holders.holds(*slow));
            self.excused = (self.holders.excuses(new.property, FaultKind::Pause), is_slow);
        }
        Some(new)
    }
}

impl Invariant<Node> for Leaders {
    const PROPERTIES: &'static [&'static str] = &[MUTUAL_EXCLUSION.name, FENCED.name];

    /// Follows who leads and whose writes the storage accepts. Returns the first new violation.
    fn check(&mut self, nodes: &Nodes<Node>, step: &Step<'_, Node>) -> Result<(), Violation> {
        self.holders.lock = LOCK;
        self.holders.advance(step.at, step.number);

        // The storage is on the grantor's node. A restart loses its undecided writes, or ends the term of a leader.
        match (&step.cause, nodes.process(step.machine)) {
            (Cause::Boot, Some(Node::Grantor(_))) => self.received.clear(),
            (Cause::Boot, _) => self.holders.leave(step.node),
            (
                &Cause::Message { from, message: &Message::Write(token) },
                Some(Node::Grantor(grantor)),
            ) => {
                // Only fencing allows a refusal, and only after a higher token.
                let may_refuse = grantor.config.fencing == Fencing::Token && token < self.highest;
                self.received.push_back((from, token, may_refuse));
                self.highest = self.highest.max(token);
            }
            _ => {}
        }

        // Record the grants and writes that the node sends, and judge what it claims.
        let mut wrong = None;
        for effect in step.effects {
            match *effect {
                Effect::Send { to: Target::One(to), message: Message::Granted { epoch, .. } } => {
                    self.grants.entry((to, epoch)).or_insert(step.number);
                }
                Effect::Send { message: Message::Write(_), .. } => {
                    _ = self.sent.insert(step.node, step.at)
                }
                Effect::Claim(Claim { ref fact, .. }) => {
                    wrong = wrong.or(self.on_claim(step.node, fact));
                    if wrong.is_none() {
                        wrong = self.new_violation(step.node);
                    }
                }
                _ => {}
            }
        }

        match wrong {
            Some(violation) => Err(violation),
            None => Ok(()),
        }
    }

    fn fault(&mut self, _: &Nodes<Node>, step: &FaultStep<'_>) {
        self.holders.fault(step);
        if step.kind == FaultKind::SlowNode {
            self.slowed.extend(step.hit.iter().copied());
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        self.holders.evidence(match property {
            _ if property == WRITES_AGAIN.name => FENCED.name,
            _ if property == VALID_GRANT.name => MUTUAL_EXCLUSION.name,
            other => other,
        })
    }

    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        match kind {
            _ if property != MUTUAL_EXCLUSION.name => true,
            FaultKind::Pause => self.excused.0,
            FaultKind::SlowNode => self.excused.1,
            _ => true,
        }
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.holders.highlights()
    }
}

//! Leases: two servers never hold one at the same time, and acceptors wait until a lease has ended.

use super::super::MultiPaxos;
use super::super::message::{Message, Record};
use super::{LeaseDisjointness, Nodes, Step};
use crate::multi_paxos::promises::LEASE_DISJOINTNESS;
use common::lease::let_down;
use sim_core::context::Kinds;
use sim_core::{Cause, Effect, Invariant, Service, Violation};

/// Two servers never hold a lease at the same time. Acceptors guarantee this: while a lease that they granted is valid,
/// they answer no other proposer ("Paxos Made Live", section 5.2). An early promise often does no visible harm, because
/// a majority must give one.
#[derive(Clone, Debug, Default)]
pub struct Leases(LeaseDisjointness);

impl<S: Service> Invariant<MultiPaxos<S>> for Leases {
    const PROPERTIES: &'static [&'static str] = &[LEASE_DISJOINTNESS.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::WRITES.and(Kinds::CLAIMS));

    #[inline]
    fn check(&mut self, nodes: &Nodes<S>, step: &Step<'_, S>) -> Result<(), Violation> {
        if matches!(step.cause, Cause::Message { message: Message::Prepare { .. }, .. }) {
            for effect in step.effects {
                let Effect::Append { record: Record::Promised(ballot), .. } = effect else {
                    continue;
                };
                if let Some(why) = let_down(nodes, step, ballot.proposer) {
                    return Err(LEASE_DISJOINTNESS.violation(why));
                }
            }
        }
        self.0.check(nodes, step)
    }
}

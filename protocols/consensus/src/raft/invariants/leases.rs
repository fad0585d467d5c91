//! Leases: two servers never hold one at the same time, and voters wait until a lease has ended.

use super::super::config::Reads;
use super::super::log::Term;
use super::super::message::Message;
use super::super::{Raft, Role};
use super::PerMachine;
use crate::raft::promises::LEASE_DISJOINTNESS;
use common::lease::{LeaseDisjointness, let_down};
use sim_core::{Cause, Invariant, NodeId, Nodes, Service, Step, Time, Violation};

/// Two servers never hold a lease at the same time. Voters guarantee this: "servers would not vote" within the shortest
/// election timeout after they heard from a leader (thesis, sections 4.2.3 and 6.4.1) or restarted, unless the leader
/// itself asked for the election. The voters are checked too, because an early vote often does no visible harm: the old
/// leader may no longer use or renew its lease. Finally, no voter supports another server while a lease that it granted
/// is valid by the leader's clock.
#[derive(Clone, Debug, Default)]
pub struct Leases {
    disjoint: LeaseDisjointness,
    voters: PerMachine<Voter>,
}

/// A server after its last step.
#[derive(Clone, Copy, Debug, Default)]
struct Voter {
    vote: (Term, Option<NodeId>),
    leads: bool,
    /// When it heard from a leader or restarted, by its own clock.
    heard: Time,
}

impl Leases {
    /// Records the state of a voter after its step. Returns why its vote came too early, if it did.
    fn too_early<S: Service>(
        &mut self,
        raft: &Raft<S>,
        nodes: &Nodes<Raft<S>>,
        step: &Step<'_, Raft<S>>,
    ) -> Option<String> {
        let now = nodes.clock(step.machine, step.at);
        let known = self.voters.of(nodes, step.machine);
        let vote = (raft.term(), raft.voted_for());
        let before = std::mem::replace(&mut known.vote, vote);
        let led = std::mem::replace(&mut known.leads, raft.role() == Role::Leader);
        let heard = known.heard;

        match &step.cause {
            // A restarted server may have heard from a leader just before its crash.
            Cause::Boot => known.heard = now,
            Cause::Message { from, message } => match message {
                Message::AppendEntries(_) | Message::InstallSnapshot { .. }
                    if message.term() == raft.term() =>
                {
                    known.heard = now;
                }

                // The server has just voted for the sender. Only a transfer allows that while a lease may be valid.
                Message::RequestVote(ask)
                    if !ask.transfer && vote != before && vote == (ask.term, Some(*from)) =>
                {
                    let waited = now - heard;
                    let least = raft.config().election_timeout.from;
                    return (led || waited < least).then(|| {
                        format!(
                            "voted for {from} in term {}, only {} after it heard from a leader that may hold a lease",
                            ask.term,
                            waited.short()
                        )
                    });
                }
                _ => {}
            },
            _ => {}
        }
        None
    }
}

impl<S: Service> Invariant<Raft<S>> for Leases {
    const PROPERTIES: &'static [&'static str] = &[LEASE_DISJOINTNESS.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
        if raft.config().reads != Reads::Lease {
            return Ok(());
        }

        // Check the voter by its own clock, then by the clock of the leader that relies on it.
        let voted = self.voters.of(nodes, step.machine).vote;
        let why = self.too_early(raft, nodes, step).map(|why| format!("{} {why}", step.node));
        let supported = raft.voted_for().filter(|_| voted != (raft.term(), raft.voted_for()));
        let is_boot = matches!(step.cause, Cause::Boot);
        let let_down = || let_down(nodes, step, supported.filter(|_| !is_boot)?);
        if let Some(why) = why.or_else(let_down) {
            return Err(LEASE_DISJOINTNESS.violation(why));
        }

        self.disjoint.check(nodes, step)
    }
}

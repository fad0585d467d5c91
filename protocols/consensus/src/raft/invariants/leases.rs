//! Leases: two servers never hold one at the same time, and voters wait until a lease has ended.

use super::super::config::Reads;
use super::super::log::Term;
use super::super::message::Message;
use super::super::{Raft, Role};
use super::PerMachine;
use crate::raft::promises::LEASE_DISJOINTNESS;
use common::lease::{LeaseDisjointness, let_down};
use sim_core::{Cause, Invariant, NodeId, Nodes, Service, Step, Time, Violation, because};

/// Two servers never hold a lease at the same time. Voters guarantee this: they give no vote within the shortest
/// election timeout after they heard from a leader (thesis, sections 4.2.3 and 6.4.1) or restarted, unless the leader
/// itself asked for the election. The voters are checked too, because an early vote often does no visible harm: the
/// old leader may no longer use or renew its lease. Finally, no voter supports another server while a lease that it
/// granted is valid by the leader's clock.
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
    /// The number of that step.
    step: u64,
}

impl Leases {
    /// Records the state of a voter after its step. Returns why its vote came too early, if it did.
    fn too_early<S: Service>(
        &mut self,
        raft: &Raft<S>,
        nodes: &Nodes<Raft<S>>,
        step: &Step<'_, Raft<S>>,
    ) -> Option<String> {
        // Remember the server's vote and role, and keep those from before the step.
        let now = nodes.clock(step.machine, step.at);
        let known = self.voters.of(nodes, step.machine);
        let vote = (raft.term(), raft.voted_for());
        let vote_before = std::mem::replace(&mut known.vote, vote);
        let was_leader = std::mem::replace(&mut known.leads, raft.role() == Role::Leader);

        // Count a restart as contact with a leader, because the server may have heard from one just before its crash.
        if matches!(step.cause, Cause::Boot) {
            (known.heard, known.step) = (now, step.number);
        }
        let Cause::Message { from, message } = step.cause else { return None };
        let is_from_leader =
            matches!(message, Message::AppendEntries(_) | Message::InstallSnapshot { .. });
        if is_from_leader && message.term() == raft.term() {
            (known.heard, known.step) = (now, step.number);
        }

        // Check only a new vote for the sender. A transfer of leadership allows it while a lease may be valid.
        let Message::RequestVote(ask) = message else { return None };
        let has_just_voted = vote != vote_before && vote == (ask.term, Some(from));
        if !has_just_voted || ask.transfer {
            return None;
        }

        let waited = now - known.heard;
        if !was_leader && waited >= raft.config().election_timeout.from {
            return None;
        }
        let contact = known.step;
        because(move |past| {
            past.step(contact, "must assume from here on that a leader has a lease");
            past.now(format!("votes for {from}, only {} later", waited.short()));
        });
        Some(format!(
            "voted for {from} in term {}, only {} after it heard from a leader that may hold a lease",
            ask.term,
            waited.short()
        ))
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

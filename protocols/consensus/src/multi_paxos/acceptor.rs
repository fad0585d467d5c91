//! The acceptor: promises and votes ("Paxos Made Simple", sections 2.2 and 2.5).
//!
//! The state of an acceptor must survive a crash. It consists of the last vote in each slot, and of one promised
//! ballot for all slots together. Both are on disk before the response is sent.

use super::bugs::Bug;
use super::config::Reads;
use super::log::{Slot, Value, Vote};
use super::message::{Message, Record};
use super::{MultiPaxos, Role, words};
use common::ballot::Ballot;
use sim_core::{Context, NodeId, Service, narrate};

impl<S: Service> MultiPaxos<S> {
    /// Phase 1b: unless it has promised a higher ballot, the acceptor promises this one, and so rules out votes in
    /// lower ballots. Its reply reports its last vote in each of the slots that were asked for.
    pub(super) fn on_prepare(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        first: Slot,
        ctx: &mut Context<Self>,
    ) {
        // A refusal names the higher ballot, so that the proposer can choose a number above it.
        if ballot < self.promised {
            return self.refuse(from, ballot, ctx);
        }
        if self.stands_by_another(from, ctx) {
            narrate!(
                ctx,
                Refusal,
                "ignores ballot {ballot}, because another leader may still hold a lease"
            );
            return;
        }

        // A new promise ends this server's own ballot, and gives the proposer an election timeout to finish.
        if ballot > self.promised {
            self.promise(ballot, ctx);
            if from != self.id {
                narrate!(ctx, Routine, "promises ballot {ballot}");
                self.yield_to(None, ctx);
                self.await_leader(ctx);
            }
        }

        // Report the votes, so that the proposer can keep every value that may have been chosen.
        let votes = self.log.votes(first).map(|(slot, vote)| (slot, vote.clone())).collect();
        let base = self.log.base();
        let executed = self.executed;
        ctx.send(from, Message::Promise { ballot, first, votes, base, executed });
    }

    /// Promises a ballot. Messages that are sent after this call wait for the disk.
    fn promise(&mut self, ballot: Ballot, ctx: &mut Context<Self>) {
        self.promised = ballot;
        self.seen = self.seen.max(ballot);
        if self.bugs.on(Bug::AcceptorForgetsPromise) {
            return;
        }
        ctx.append(Record::Promised(ballot));
        ctx.sync();
    }

    /// Adopts the ballot of a leader that other acceptors have elected. They may be those of earlier slots, and then
    /// the lease that this acceptor has granted can still be valid.
    fn follow_ballot(&mut self, ballot: Ballot, ctx: &mut Context<Self>) {
        if self.config.reads == Reads::Lease && ballot.proposer != self.promised.proposer {
            self.heard_earlier_leader = self.heard_leader.or(Some(self.booted));
        }
        self.promise(ballot, ctx);
    }

    /// Phase 2b: the acceptor votes for the proposals in the slots from `first` on, if their ballot is at least the
    /// promised one. Vote and promise have separate numbers, because the promise may be higher.
    pub(super) fn on_accept(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        first: Slot,
        values: &[Value<S>],
        ctx: &mut Context<Self>,
    ) {
        if ballot < self.bound_at(first) || self.bugs.demands_more(ballot, self.promised) {
            return self.refuse(from, ballot, ctx);
        }

        // A vote is a promise as well, even if the Prepare message never arrived.
        if ballot > self.promised {
            self.follow_ballot(ballot, ctx);
        }
        if from != self.id {
            narrate!(ctx, Routine, "accepts {} in ballot {ballot}", words::slots(first, values));
            self.hear(from, ctx);
        }

        // The votes must be on disk before the answer leaves. A repeated proposal needs no second record.
        for (slot, value) in (first..).zip(values) {
            let is_news = self.log.vote(slot).is_none_or(|vote| vote.ballot != ballot);
            if is_news && slot > self.log.base() {
                let vote = Vote { ballot, value: value.clone() };
                if slot == first || !self.bugs.on(Bug::BatchStoresFirstVote) {
                    ctx.append(Record::Voted { slot, vote: vote.clone() });
                }
                self.log.cast(slot, vote);
            }
        }
        if !self.bugs.on(Bug::AcceptorForgetsVote) {
            ctx.sync();
        }

        // A compacted slot is chosen, and no other value can be proposed for it. The acceptor may therefore
        // acknowledge it once the snapshot is on disk.
        let last = first + values.len() as u64 - 1;
        ctx.send(from, Message::accepted(ballot, first, last));
    }

    /// The ballot below which the acceptor accepts nothing at a slot.
    fn bound_at(&self, slot: Slot) -> Ballot {
        if self.bugs.on(Bug::AcceptWithoutPromiseCheck) {
            return self.log.vote(slot).map_or(Ballot::default(), |vote| vote.ballot);
        }
        self.promised
    }

    /// Refuses a ballot, and names the one that this acceptor has promised.
    pub(super) fn refuse(&self, from: NodeId, ballot: Ballot, ctx: &mut Context<Self>) {
        let promised = self.promised;
        narrate!(
            ctx,
            Refusal,
            "refuses ballot {ballot}, because it has promised ballot {promised}"
        );
        ctx.send(from, Message::Nack { ballot, promised });
    }

    /// Whether this acceptor may be part of a valid lease. It then gives no promise to other proposers ("Paxos Made
    /// Live", section 5.2). A restarted acceptor does not know whether it is part of one, and waits.
    fn stands_by_another(&self, from: NodeId, ctx: &Context<Self>) -> bool {
        if self.config.reads != Reads::Lease || self.bugs.on(Bug::MasterLeaseNoWait) {
            return false;
        }

        // The proposer of the promise waits only for the leases of earlier leaders.
        let recent = |at| ctx.now() - at < self.config.election_timeout.from;
        if from == self.promised.proposer && !self.promised.is_none() {
            return self.heard_earlier_leader.is_some_and(recent);
        }

        // Any other proposer waits for the lease of the current leader.
        self.role == Role::Leader
            || self.heard_leader.is_some_and(recent)
            || from != self.id && recent(self.booted)
    }

    /// Handles a leader's heartbeat. An acceptor that answers it has promised no higher ballot.
    pub(super) fn on_heartbeat(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        round: u64,
        chosen: Slot,
        ctx: &mut Context<Self>,
    ) {
        if ballot < self.promised {
            return self.refuse(from, ballot, ctx);
        }
        if ballot > self.promised {
            self.follow_ballot(ballot, ctx);
        }

        self.hear(from, ctx);
        let voted = self.log.last_voted();
        ctx.send(from, Message::Alive { ballot, round, voted });

        // The heartbeat also tells the learner which slots are chosen.
        self.learn_from_votes(ballot, chosen, ctx);
        self.look_for_gaps(from, chosen, ctx);
    }
}

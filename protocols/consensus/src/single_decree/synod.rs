//! The steps that both protocols take: phase 1 ("Paxos Made Simple", section 2.2), retries (2.4), and catching up.

use super::duel::Duel;
use super::learner::{another_node, look_again};
use super::node::{Acceptor, Node, Phase};
use super::{Key, Record, Timer, Value, Vote};
use checkers::model::decisions::Decisions;
use common::ballot::Ballot;
use sim_core::{Context, Fact, NodeId, Process, narrate};
use std::fmt::Debug;
use std::sync::Arc;

/// A form of the single-decree protocol, which Lamport calls the Synod. It supplies its messages and its phase 2.
pub(crate) trait Synod<R: Copy + Ord + Default + Debug>:
    Process<Service = Decisions, Timer = Timer, Record = Record<R>>
{
    const PREPARE: fn(Key, Ballot) -> Self::Message;
    const PROMISE: fn(Key, Ballot, Option<Vote<R>>) -> Self::Message;
    const NACK: fn(Key, Ballot, R) -> Self::Message;
    const LACKS: fn(Key, Arc<[Key]>) -> Self::Message;

    fn node(&mut self) -> &mut Node<R>;

    /// The lowest round of a ballot.
    fn first_round(ballot: Ballot) -> R;

    /// A number above all that this node has promised or seen.
    fn next_ballot(&self, promised: R, duel: Duel) -> Ballot;

    /// Number of acceptors whose promises complete phase 1.
    fn election_quorum(&self) -> usize;

    /// Picks the value for phase 2, after a majority has promised.
    fn begin_phase_two(&mut self, key: Key, ctx: &mut Context<Self>);

    /// Phase 2a.
    fn propose(&mut self, key: Key, ballot: Ballot, value: Value, ctx: &mut Context<Self>);

    /// Where options or planted bugs change the steps below.
    fn deviations(&self) -> Deviations {
        Deviations::default()
    }

    /// Works towards a decision. Without an own value, it only finds out whether a value may have been chosen.
    fn pursue(&mut self, key: Key, own: Option<Value>, ctx: &mut Context<Self>) {
        if self.node().start_proposal(key, own) {
            self.run_ballot(key, ctx);
        }
    }

    /// Starts a new ballot.
    fn run_ballot(&mut self, key: Key, ctx: &mut Context<Self>) {
        let promised = self.node().acceptor(key).promised;
        let Some(duel) = self.node().proposals.get(&key).map(|proposal| proposal.duel) else {
            return;
        };
        let ballot = self.next_ballot(promised, duel);
        let proposal = self.node().proposals.entry(key).or_default();
        proposal.duel.ballot = ballot;
        proposal.phase = Phase::Preparing;
        proposal.promises.clear();
        proposal.highest = None;
        proposal.ballots += 1;
        self.node().learner.cover(key);
        self.prepare(key, ballot, ctx);
    }

    /// Phase 1a. The node's own acceptor promises first. The number is therefore on disk before another node sees it,
    /// and is not used again after a crash.
    fn prepare(&mut self, key: Key, ballot: Ballot, ctx: &mut Context<Self>) {
        ctx.set_timer(Timer::Retry(key), self.node().pace.retry);
        self.on_prepare(ctx.id(), key, ballot, ctx);
        ctx.claim(Fact::Campaigns { epoch: ballot.epoch() });
        ctx.broadcast(Self::PREPARE(key, ballot));
    }

    /// Phase 1b: unless it has promised a higher ballot, the acceptor promises this one, and so rules out votes in
    /// lower ballots. Its reply reports its last vote, if it has one.
    fn on_prepare(&mut self, from: NodeId, key: Key, ballot: Ballot, ctx: &mut Context<Self>) {
        let round = Self::first_round(ballot);
        let Acceptor { promised, vote } = *self.node().acceptor(key);
        if round < promised {
            narrate!(
                ctx,
                Refusal,
                "refuses ballot {ballot}, because it has promised ballot {promised:?}"
            );
            return ctx.send(from, Self::NACK(key, ballot, promised));
        }

        // A new promise must be on disk before the answer leaves. A repeated Prepare gets the same promise again.
        if round > promised {
            self.node().acceptor(key).promised = round;
            ctx.append(Record::Promised(key, round));
            if !self.deviations().forgets_promises {
                ctx.sync();
            }
        }
        ctx.send(from, Self::PROMISE(key, ballot, vote));

        // If this node runs a lower ballot itself, that ballot is overtaken.
        if from != ctx.id() {
            narrate!(ctx, Routine, "promises ballot {ballot}");
            self.overtaken(key, ballot, ctx);
        }
    }

    /// Collects promises until a majority has answered.
    fn on_promise(
        &mut self,
        from: NodeId,
        key: Key,
        ballot: Ballot,
        vote: Option<Vote<R>>,
        ctx: &mut Context<Self>,
    ) {
        let keeps_first = self.deviations().keeps_first_vote;
        let Some(proposal) = self.node().proposals.get_mut(&key) else { return };
        if proposal.duel.ballot != ballot || proposal.phase != Phase::Preparing {
            return;
        }

        // Keep the highest reported vote, because phase 2 must propose its value (P2c).
        proposal.promises.insert(from, vote);
        proposal.highest = match (proposal.highest, vote) {
            (Some(known), Some(vote)) if vote.ballot > known.ballot && !keeps_first => Some(vote),
            (known, vote) => known.or(vote),
        };

        if proposal.promises.len() >= self.election_quorum() {
            self.begin_phase_two(key, ctx);
        }
    }

    /// Ends a ballot in which a majority has reported no votes.
    fn find_nothing(&mut self, key: Key, ctx: &mut Context<Self>) {
        match self.node().learner.report_nothing(key, ctx) {
            true => self.run_ballot(key, ctx),
            false => self.node().give_up(key, ctx),
        }
    }

    /// Ends a ballot when a higher one has started, because acceptors that have promised the higher one will refuse
    /// it (section 2.3).
    fn overtaken(&mut self, key: Key, by: Ballot, ctx: &mut Context<Self>) {
        let deviations = self.deviations();
        let node = self.node();
        let Some(proposal) = node.proposals.get_mut(&key) else { return };
        if !proposal.duel.sees_higher(by) || proposal.phase == Phase::Waiting {
            return;
        }
        narrate!(
            ctx,
            Refusal,
            "gives up ballot {}, because ballot {by} is higher",
            proposal.duel.ballot
        );

        // If no client waits here, the other proposer can finish the work.
        if !node.learner.is_awaited(key) {
            return node.give_up(key, ctx);
        }

        // Otherwise try again. A random wait keeps two proposers from overtaking each other forever (section 2.4).
        if deviations.retries_at_once {
            return self.run_ballot(key, ctx);
        }
        proposal.phase = Phase::Waiting;
        let wait = proposal.duel.back_off(node.pace.pause, node.nodes, ctx.rng());
        ctx.set_timer(Timer::Retry(key), wait);
    }

    /// Continues after a wait. A ballot that was not overtaken is repeated unchanged, because messages may have been
    /// lost.
    fn on_retry(&mut self, key: Key, ctx: &mut Context<Self>) {
        let Some(proposal) = self.node().proposals.get(&key) else { return };
        let ballot = proposal.duel.ballot;
        match proposal.phase {
            Phase::Waiting | Phase::Open => self.run_ballot(key, ctx),
            Phase::Preparing => self.prepare(key, ballot, ctx),
            Phase::Proposing(value) => self.propose(key, ballot, value, ctx),
        }
    }

    /// Asks another node for missing decisions, and starts ballots to learn the outcome of old votes.
    fn on_catch_up_due(&mut self, ctx: &mut Context<Self>) {
        let deviations = self.deviations();
        let node = self.node();
        look_again(node.pace.catch_up, ctx);
        if let Some(peer) = another_node(ctx) {
            let max = if deviations.ignores_gaps { 0 } else { node.pace.batch };
            ctx.send(peer, Self::LACKS(node.learner.highest(), node.learner.missing(max)));
        }
        for key in node.learner.overdue(|key| node.proposals.contains_key(key)) {
            self.pursue(key, None, ctx);
        }
    }
}

/// Changes to the shared steps. The first is an option, and the others are planted bugs.
#[derive(Default)]
pub(crate) struct Deviations {
    pub retries_at_once: bool,
    pub forgets_promises: bool,
    pub keeps_first_vote: bool,
    pub ignores_gaps: bool,
}

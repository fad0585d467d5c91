//! Leader election: sections 5.2 and 5.4.1; Pre-Vote (thesis, 9.6); voters that ignore candidates while they hear
//! from a leader (4.2.3).

use super::bugs::Bug;
use super::log::{Index, Term};
use super::message::{Candidacy, Message, Timer};
use super::{Raft, Role, words};
use sim_core::{Context, Fact, NodeId, NodeSet, Service, Span, narrate};

/// Why a server starts an election.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Trigger {
    /// It has not heard from a leader.
    Timeout,
    /// The leader has asked it to take over, so voters need not stay with that leader.
    Transfer,
}

impl<S: Service> Raft<S> {
    /// The timer that starts an election, and how long to wait for its result. There is none with leases, which rely on
    /// followers that do not time out early. The wait allows for two attempts, because voters can ignore the first one.
    pub(super) fn election_timer(&self) -> Option<(Timer, Span)> {
        let may_start =
            self.role != Role::Leader && self.config.reads != super::config::Reads::Lease;
        may_start.then(|| (Timer::Election, self.config.election_timeout.to * 2))
    }

    /// Restarts the election timer. The time is drawn at random, so that votes rarely split.
    pub(super) fn await_leader(&mut self, ctx: &mut Context<Self>) {
        let patience = self.config.election_timeout.draw(ctx.rng());
        ctx.set_timer(Timer::Election, patience);
    }

    /// The server has neither heard from a leader nor given a vote for a whole election timeout, so it tries to
    /// become the leader (Fig. 2).
    pub(super) fn on_election_timeout(&mut self, ctx: &mut Context<Self>) {
        // A server that the cluster no longer needs as a voter keeps waiting.
        if !self.may_campaign() {
            narrate!(ctx, Refusal, "starts no election, because it is no voter");
            self.follow(None, ctx);
            return self.await_leader(ctx);
        }

        // Without Pre-Vote, the election starts at once.
        let skips_pre_vote = !self.config.pre_vote
            || self.role == Role::PreCandidate && self.bugs.on(Bug::PrevoteGivenUp);
        if skips_pre_vote {
            return self.campaign(Trigger::Timeout, ctx);
        }

        // With Pre-Vote, the server first asks whether it could win. It keeps its term, so a server that is cut off
        // cannot depose the leader when it returns (thesis, section 9.6).
        self.follow(None, ctx);
        self.role = Role::PreCandidate;
        self.votes = NodeSet::of(self.id);
        self.await_leader(ctx);

        // A single voter has no other server to ask.
        if self.can_elect(self.votes) {
            return self.campaign(Trigger::Timeout, ctx);
        }

        narrate!(ctx, Routine, "asks whether it could win term {}", self.term + 1);
        let candidacy = self.candidacy(self.term + 1, false);
        self.ask_voters(Message::PreVote(candidacy), ctx);
    }

    /// Sends a message to all voters of the newest configuration that this server knows. They may not know that
    /// configuration yet, and answer anyway: a server does not look the candidate up in its own configuration
    /// (thesis, section 4.2.2).
    fn ask_voters(&self, candidacy: Message<S>, ctx: &mut Context<Self>) {
        let message = self.misstate(candidacy);
        let voters = self.membership().everybody();
        if voters.len() == self.progress.len() {
            return ctx.broadcast(message);
        }
        for voter in voters.iter().filter(|voter| *voter != self.id) {
            ctx.send(voter, message.clone());
        }
    }

    /// Starts an election in the next term. The server gives itself its vote, restarts its timer and asks the other
    /// voters for theirs (Fig. 2).
    pub(super) fn campaign(&mut self, trigger: Trigger, ctx: &mut Context<Self>) {
        self.term += 1;
        self.voted_for = Some(self.id);
        self.role = Role::Candidate;
        self.set_leader(None, ctx);
        self.votes = NodeSet::of(self.id);
        self.await_leader(ctx);

        // The vote must survive a crash, or the server could vote twice in this term.
        self.save_term(ctx);
        ctx.claim(Fact::Campaigns { epoch: self.term });

        if self.can_elect(self.votes) {
            // A single voter leads as soon as its own vote is on disk. The message to itself waits for that.
            let term = self.term;
            let granted = true;
            return ctx.send(self.id, Message::Vote { term, granted });
        }

        let candidacy = self.candidacy(self.term, trigger == Trigger::Transfer);
        self.ask_voters(Message::RequestVote(candidacy), ctx);
    }

    /// The servers that voted for this leader of a term. One planted bug invents voters.
    pub(super) fn electors(&self, term: Term) -> Option<NodeSet> {
        let leads = self.role == Role::Leader && self.term == term;
        (leads && !self.bugs.on(Bug::DuplicateVoteCounted)).then_some(self.votes)
    }

    fn candidacy(&self, term: Term, transfer: bool) -> Candidacy {
        let (last_term, last_index) = self.position();
        Candidacy { term, last_term, last_index, transfer }
    }

    /// The position by which logs are compared. The term of the last entry decides, and the length of the log breaks
    /// a tie (5.4.1).
    pub(super) fn position(&self) -> (Term, Index) {
        (self.log.last_term(), self.log.last_index())
    }

    /// Whether the candidate's log is at least as up to date as this server's (section 5.4.1).
    fn is_up_to_date(&self, ask: &Candidacy) -> bool {
        (ask.last_term, ask.last_index) >= self.position()
    }

    /// Whether this server ignores a candidate because it hears from a leader. The candidate is then more likely cut
    /// off from the leader than right, unless the leader itself asked for the election. A restarted server does not
    /// know when it last heard from a leader. If leases depend on this rule, it assumes that it heard from one just
    /// before the restart.
    pub(super) fn stands_by_a_leader(&self, ask: &Candidacy, ctx: &Context<Self>) -> bool {
        if ask.transfer || !self.config.voters_stand_by_leader() {
            return false;
        }
        let recent = |at| ctx.now() - at < self.config.election_timeout.from;
        self.role == Role::Leader
            || self.heard_leader.is_some_and(recent)
            || self.config.reads == super::config::Reads::Lease && recent(self.booted)
    }

    /// Answers whether this server would vote for the candidate, and changes nothing (thesis, section 9.6). A refusal
    /// contains the own term. Without it, a server with an old term could never be elected.
    pub(super) fn on_pre_vote(&mut self, from: NodeId, ask: &Candidacy, ctx: &mut Context<Self>) {
        let is_free = ask.term > self.term
            || ask.term == self.term && self.voted_for.is_none_or(|voted| voted == from);
        let granted = is_free && self.is_up_to_date(ask) && !self.stands_by_a_leader(ask, ctx);
        let term = if granted { ask.term } else { self.term };
        if granted {
            narrate!(ctx, Routine, "would vote for {from} in term {term}");
        } else {
            narrate!(ctx, Refusal, "refuses {from}, because {}", self.why_refused(from, ask));
        }
        ctx.send(from, Message::PreVoteReply { term, granted });
    }

    fn why_refused(&self, from: NodeId, ask: &Candidacy) -> String {
        words::why_refused(from, ask, self.term, self.voted_for, self.position())
    }

    /// Counts a pre-vote for the next term. A majority of them starts the election.
    pub(super) fn on_pre_vote_reply(
        &mut self,
        from: NodeId,
        term: Term,
        granted: bool,
        ctx: &mut Context<Self>,
    ) {
        if self.role != Role::PreCandidate || !granted || term != self.term + 1 {
            return;
        }

        self.votes.insert(from);
        if self.can_elect(self.votes) {
            self.campaign(Trigger::Timeout, ctx);
        }
    }

    /// Handles a request for a vote. A candidate gets the vote unless its term is old, the vote of this term went to
    /// another server, or its log is behind this server's (Fig. 2).
    pub(super) fn on_request_vote(
        &mut self,
        from: NodeId,
        ask: &Candidacy,
        ctx: &mut Context<Self>,
    ) {
        if self.stands_by_a_leader(ask, ctx) {
            narrate!(ctx, Refusal, "ignores {from}, because it still expects a leader to be alive");
            return;
        }

        // A higher term frees the vote. The term is not saved yet, because one write holds the term and the vote.
        let is_new_term = ask.term > self.term;
        if is_new_term {
            self.enter_term(ask.term, ctx);
        }

        // Grant one vote per term, and only to a candidate that cannot lack a committed entry (section 5.4.1).
        let granted = ask.term == self.term
            && self.voted_for.is_none_or(|voted| voted == from)
            && self.is_up_to_date(ask);

        // The vote must be on disk before the answer leaves. The planted bug leaves the vote out of this write.
        let is_saved = granted && !self.bugs.on(Bug::VoteNotPersisted);
        if is_saved {
            self.voted_for = Some(from);
        }
        if is_new_term || is_saved {
            self.save_term(ctx);
        }

        // A voter gives its candidate a whole election timeout to win.
        if granted {
            narrate!(
                ctx,
                Choice,
                "votes for {from} in term {} (its own {})",
                self.term,
                words::log_end(self.position())
            );
            self.voted_for = Some(from);
            self.await_leader(ctx);
        } else {
            narrate!(ctx, Refusal, "refuses {from}, because {}", self.why_refused(from, ask));
        }
        ctx.send(from, Message::Vote { term: self.term, granted });
    }

    /// Counts a vote. The candidate wins as soon as its voters form a quorum (Fig. 2).
    pub(super) fn on_vote(
        &mut self,
        from: NodeId,
        term: Term,
        granted: bool,
        ctx: &mut Context<Self>,
    ) {
        if self.role != Role::Candidate || !granted || term != self.term {
            return;
        }

        self.votes.insert(from);
        narrate!(
            ctx,
            Routine,
            "counts {} of {} votes",
            self.votes.len(),
            self.membership().everybody().len()
        );
        if self.can_elect(self.votes) {
            self.lead(ctx);
        }
    }

    /// Enters a higher term as a follower, clears the vote and writes both to disk.
    pub(super) fn step_down(&mut self, term: Term, ctx: &mut Context<Self>) {
        narrate!(ctx, Routine, "enters term {term}");
        self.enter_term(term, ctx);
        self.save_term(ctx);
    }

    /// Enters a higher term as a follower, in memory only.
    fn enter_term(&mut self, term: Term, ctx: &mut Context<Self>) {
        self.term = term;
        self.voted_for = None;
        self.follow(None, ctx);
    }

    /// Becomes a follower in the current term. `leader` is its leader, if known.
    pub(super) fn follow(&mut self, leader: Option<NodeId>, ctx: &mut Context<Self>) {
        let old_role = std::mem::replace(&mut self.role, Role::Follower);

        // A former leader drops its unfinished work, and needs an election timer again.
        if old_role == Role::Leader {
            ctx.cancel_timer(Timer::Heartbeat);
            self.give_up_reads(ctx);
            self.end_transfer(ctx);
            self.give_up_change(ctx);
            self.await_leader(ctx);
        }

        if matches!(old_role, Role::Candidate | Role::Leader) {
            ctx.claim(Fact::Follows { epoch: self.term });
        }
        self.forget_when_following(old_role);
        self.set_leader(leader, ctx);
    }

    /// Handles the arrival of a valid message from the current leader.
    #[inline]
    pub(super) fn hear(&mut self, leader: NodeId, ctx: &mut Context<Self>) {
        if self.role != Role::Follower || self.leader != Some(leader) {
            self.follow(Some(leader), ctx);
        }
        self.stand_by_leader(ctx);
    }

    /// Records the contact with the leader, and postpones the next election.
    #[inline]
    pub(super) fn stand_by_leader(&mut self, ctx: &mut Context<Self>) {
        self.heard_leader = Some(ctx.now());
        self.await_leader(ctx);
    }
}

//! Planted bugs that misread messages, or send wrong ones. They change a message where it enters or leaves the server.
//! The rules of the protocol therefore need no code for them.

use super::bugs::Bug;
use super::log::{Index, Term};
use super::message::{Candidacy, Message};
use super::{Raft, Role};
use sim_core::{Context, NodeId, Service};

impl<S: Service> Raft<S> {
    /// Handles a message as a server with planted bugs understands it.
    pub(super) fn misread(&mut self, from: NodeId, message: &Message<S>, ctx: &mut Context<Self>) {
        let bugs = self.bugs;

        // Some bugs react to the message before the rules do, or instead of them.
        match message {
            Message::PreVote(ask) if bugs.on(Bug::PrevoteBumpsTerm) && ask.term > self.term => {
                self.step_down(ask.term, ctx);
            }
            Message::PreVote(ask)
                if bugs.on(Bug::PrevoteStaleTermReply) && ask.term < self.term =>
            {
                return;
            }
            Message::PreVote(_) | Message::RequestVote(_) if self.knows_no_vote() => {
                return self.refuse_vote(from, message, ctx);
            }
            Message::AppendEntries(append) if bugs.on(Bug::StaleLeaderHeartbeatResetsTimer) => {
                if append.term > self.term {
                    self.step_down(append.term, ctx);
                }
                if self.role == Role::Follower {
                    self.stand_by_leader(ctx);
                }
            }
            _ => {}
        }

        // Other bugs change the message or its sender, and the correct rules then go wrong.
        let mut message = message.clone();
        let from = self.distort(from, &mut message);
        self.handle(from, &message, ctx);
    }

    /// Changes a received message as the planted bugs do. Returns the server to which it is credited.
    fn distort(&self, from: NodeId, message: &mut Message<S>) -> NodeId {
        let bugs = self.bugs;
        match message {
            // The voter misjudges the candidate.
            Message::PreVote(ask) => {
                ask.transfer |= bugs.on(Bug::PrevoteIgnoresLeader);
                self.misread_candidacy(ask);
            }
            Message::RequestVote(ask) => {
                // Make the candidate's log look as up to date as the voter's, so that the vote is granted.
                let is_noted = ask.term > self.term || self.voted_for == Some(from);
                if bugs.on(Bug::SeenVoteCountsAsGranted) && is_noted {
                    (ask.last_term, ask.last_index) = self.position();
                }
                self.misread_candidacy(ask);
            }

            // The candidate may count a vote twice.
            Message::PreVoteReply { .. } | Message::Vote { .. } => return self.voter(from),

            // A message of an old term passes as a current one.
            Message::Appended { term, .. } if bugs.on(Bug::AckFromOldTermCounted) => {
                *term = self.term.max(*term);
            }
            Message::TimeoutNow { term } if bugs.on(Bug::TimeoutnowStaleTerm) => {
                *term = self.term.max(*term);
            }
            _ => {}
        }
        from
    }

    /// Changes what a candidate says about itself, so that the voter judges it wrongly.
    fn misread_candidacy(&self, ask: &mut Candidacy) {
        let own = self.position();
        let claimed = (ask.last_term, ask.last_index);
        (ask.last_term, ask.last_index) = match self.bugs {
            bugs if bugs.on(Bug::VoteIgnoresLog) => own,
            bugs if bugs.on(Bug::VoteTermOnly) => (ask.last_term, Index::MAX),
            bugs if bugs.on(Bug::VoteUsesCommitIndex) && claimed >= self.committed() => own,
            bugs if bugs.on(Bug::VoteUsesCommitIndex) => (0, 0),
            _ => claimed,
        };
        ask.transfer |= self.bugs.on(Bug::LeaseVotersDoNotWait);
        ask.transfer |= self.bugs.on(Bug::LeaderObeysCandidates) && self.role == Role::Leader;
    }

    /// The message that a candidate sends instead of this one.
    pub(super) fn misstate(&self, mut message: Message<S>) -> Message<S> {
        if let Message::PreVote(ask) | Message::RequestVote(ask) = &mut message
            && self.bugs.on(Bug::VoteUsesCommitIndex)
        {
            (ask.last_term, ask.last_index) = self.committed();
        }
        message
    }

    /// The term and the index of the last committed entry.
    fn committed(&self) -> (Term, Index) {
        (self.log.term_at(self.commit_index).unwrap_or(0), self.commit_index)
    }

    /// The server to which a vote is credited. The bug credits a duplicated vote to another voter.
    fn voter(&self, from: NodeId) -> NodeId {
        if !self.bugs.on(Bug::DuplicateVoteCounted) || !self.votes.contains(from) {
            return from;
        }
        let others = self.membership().everybody().without(self.votes);
        others.iter().next().unwrap_or(from)
    }

    /// Whether this server believes that it has no vote, because it does not know its configuration yet.
    fn knows_no_vote(&self) -> bool {
        let voters = self.membership().everybody();
        self.bugs.on(Bug::LearnerRefusesVote) && !voters.contains(self.id)
    }

    /// Refuses a candidate without a look at its log.
    fn refuse_vote(&mut self, from: NodeId, message: &Message<S>, ctx: &mut Context<Self>) {
        let granted = false;
        let Message::RequestVote(ask) = message else {
            return ctx.send(from, Message::PreVoteReply { term: self.term, granted });
        };
        if self.stands_by_a_leader(ask, ctx) {
            return;
        }
        if ask.term > self.term {
            self.step_down(ask.term, ctx);
        }
        ctx.send(from, Message::Vote { term: self.term, granted });
    }
}

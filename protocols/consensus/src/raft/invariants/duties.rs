//! What a server must do when a message or a timer arrives: the "Rules for Servers" of Fig. 2, and those of the thesis.

mod leading;

use super::super::config::Reads;
use super::super::log::{Index, Term};
use super::super::message::{AppendEntries, AppendResult, Candidacy, Message, Record, Timer};
use super::super::{Raft, Role};
use harness::conduct::{self, Due, must};
use leading::Leading;
use sim_core::{Cause, NodeId, NodeSet, Service, Time};

type Turn<'a, S> = conduct::Turn<'a, Raft<S>>;

/// A server before its step.
#[derive(Default)]
pub(crate) struct Duties {
    role: Option<Role>,
    term: Term,
    voted_for: Option<NodeId>,
    started: Time,
    heard_leader: Option<Time>,
    votes: NodeSet,
    leading: Leading,
}

impl<S: Service> conduct::Duties<Raft<S>> for Duties {
    fn check(&mut self, turn: &Turn<'_, S>) -> Due {
        let due = self.follow_rules(turn);
        self.role = Some(turn.node.role);
        self.term = turn.node.term;
        self.voted_for = turn.node.voted_for;
        due
    }
}

impl Duties {
    /// Checks one step of a server, in any role.
    fn follow_rules<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let raft = turn.node;
        let was_leader = self.role == Some(Role::Leader);
        let leads = raft.role == Role::Leader;

        // Check the reaction to the cause of the step, and note whether it must restart the election timer.
        let mut restarts_timer = was_leader && !leads;
        match *turn.cause {
            Cause::Boot => {
                self.started = turn.now();
                restarts_timer = true;
            }
            Cause::Message { from, message } => {
                restarts_timer |= self.receive(from, message, turn)?
            }
            Cause::Timer(Timer::Election) => restarts_timer = true,
            Cause::Timer(Timer::Heartbeat) if was_leader => self.leading.check_quorum(turn)?,
            Cause::Timer(Timer::TransferLate) => must("end the transfer", raft.transfer.is_none())?,
            Cause::Request(request) if !was_leader => {
                let is_write = !S::is_read(&request.op) && !S::is_watch(&request.op);
                if is_write && !turn.replies(request.id) {
                    // Only a write that renews a session may go without an answer here.
                    must("refuse a write", S::session(&request.op).is_some())?;
                }
            }
            _ => {}
        }

        // A server that starts an election or a Pre-Vote counts its own vote and asks for the others.
        let is_new_election =
            matches!(turn.cause, Cause::Timer(Timer::Election)) || raft.term > self.term;
        if is_new_election && matches!(raft.role, Role::PreCandidate | Role::Candidate) {
            self.votes = NodeSet::of(turn.me);
            restarts_timer = true;
            ask_for_votes(turn)?;
        }

        // Check the timers, the committed entries, and the duties of the server's role.
        if restarts_timer || was_leader != leads || turn.touches_timers() {
            timers(turn, restarts_timer)?;
        }
        apply_committed(turn)?;
        if leads {
            let is_new_leader = !was_leader;
            self.leading.check(turn, is_new_leader)
        } else {
            act_as_non_leader(turn, was_leader)
        }
    }

    /// Checks the reaction to a message. Returns whether the message must restart the election timer.
    fn receive<S: Service>(
        &mut self,
        from: NodeId,
        message: &Message<S>,
        turn: &Turn<'_, S>,
    ) -> Result<bool, &'static str> {
        let raft = turn.node;
        let term = message.term();
        match *message {
            // A voter answers by its term, its vote and its log, unless it has a leader.
            Message::PreVote(ref ask) => {
                let granted = !self.has_leader(ask, turn) && self.supports(from, ask, raft);
                let answer_term = if granted { term } else { raft.term };
                let answer = Message::PreVoteReply { term: answer_term, granted };
                turn.must_send("answer as it would vote", from, &answer)?;
                return Ok(false);
            }
            Message::RequestVote(ref ask) if self.has_leader(ask, turn) => {
                must("ignore a candidate while it has a leader", raft.term == self.term)?;
                return Ok(false);
            }
            Message::RequestVote(ref ask) => {
                let granted = self.supports(from, ask, raft);
                let duty = if granted { "grant its vote" } else { "refuse its vote" };
                turn.must_send(duty, from, &Message::Vote { term: term.max(self.term), granted })?;
                return Ok(granted);
            }

            // A candidate moves on with the answer that completes a majority, neither earlier nor later.
            Message::PreVoteReply { granted, .. } if granted || term <= self.term => {
                self.count_pre_vote(from, term, granted, raft)?;
                return Ok(false);
            }
            Message::Vote { granted, .. } if self.role == Some(Role::Candidate) => {
                self.count_vote(from, term, granted, turn)?;
            }

            // A server obeys a leader whose term is at least its own.
            Message::AppendEntries(_) | Message::InstallSnapshot { .. } if term >= self.term => {
                self.heard_leader = Some(turn.now());
                follow_leader(from, message, turn)?;
                return Ok(true);
            }
            Message::TimeoutNow { .. } if term >= self.term && raft.role != Role::Leader => {
                let (_, members) = raft.members.newest();
                let is_voter = members.everybody().contains(turn.me);
                must("start an election", !is_voter || raft.term > term)?;
                return Ok(false);
            }
            _ => {}
        }

        // In all other cases, a higher term makes the server a follower without a vote.
        let has_adopted = (raft.term, raft.role, raft.voted_for) == (term, Role::Follower, None);
        must("become a follower in the higher term", term <= self.term || has_adopted)?;
        Ok(false)
    }

    #[inline]
    fn count_pre_vote<S: Service>(
        &mut self,
        voter: NodeId,
        term: Term,
        granted: bool,
        raft: &Raft<S>,
    ) -> Due {
        let counts = granted && self.role == Some(Role::PreCandidate) && term == self.term + 1;
        let is_due = counts && self.count(voter, raft);
        must(
            "start its election exactly at a majority of pre-votes",
            is_due == (raft.term > self.term),
        )
    }

    #[inline]
    fn count_vote<S: Service>(
        &mut self,
        voter: NodeId,
        term: Term,
        granted: bool,
        turn: &Turn<'_, S>,
    ) -> Due {
        let raft = turn.node;
        let is_due = granted && term == self.term && self.count(voter, raft);
        turn.expects(
            "become leader exactly at a majority of votes",
            is_due == (raft.role == Role::Leader),
            format_args!(
                "with {} votes, it is {} leader",
                self.votes.len(),
                if is_due { "the" } else { "no" }
            ),
        )
    }

    /// Adds a vote. Returns whether the votes are a quorum.
    fn count<S: Service>(&mut self, voter: NodeId, raft: &Raft<S>) -> bool {
        self.votes.insert(voter);
        raft.members.newest().1.has_quorum(raft.config.quorums().election(), self.votes)
    }

    /// Whether the term, the earlier vote and the log allow a vote for this candidate (sections 5.2 and 5.4.1).
    fn supports<S: Service>(&self, candidate: NodeId, ask: &Candidacy, raft: &Raft<S>) -> bool {
        let is_bound =
            ask.term == self.term && self.voted_for.is_some_and(|voted| voted != candidate);
        let is_behind =
            (ask.last_term, ask.last_index) < (raft.log.last_term(), raft.log.last_index());
        ask.term >= self.term && !is_bound && !is_behind
    }

    /// Whether the server must ignore a candidate because it has a leader (thesis, sections 4.2.3 and 6.4.1).
    fn has_leader<S: Service>(&self, ask: &Candidacy, turn: &Turn<'_, S>) -> bool {
        let config = &turn.node.config;
        let last = self.heard_leader.or((config.reads == Reads::Lease).then_some(self.started));
        let is_recent = last.is_some_and(|at| turn.now() < at + config.election_timeout.from);
        config.voters_stand_by_leader()
            && !ask.transfer
            && (is_recent || self.role == Some(Role::Leader))
    }
}

fn can_commit<S: Service>(raft: &Raft<S>, servers: NodeSet) -> bool {
    raft.members.newest().1.has_quorum(raft.config.quorums().commit(), servers)
}

/// In any role, a server applies what is committed at once, and does the work that has waited for it.
#[inline]
fn apply_committed<S: Service>(turn: &Turn<'_, S>) -> Due {
    let raft = turn.node;
    must("apply all committed entries", raft.last_applied == raft.commit_index)?;

    let every = raft.config.snapshot_after;
    must("take a snapshot", every == 0 || raft.last_applied < raft.snapshot_index() + every)?;

    let is_due = |read: &super::super::reads::Asked<S>| {
        read.index.is_some_and(|index| index <= raft.last_applied)
    };
    must("serve a read whose index it has applied", !raft.reads.asked.iter().any(is_due))
}

/// A server that does not lead keeps no work of a leader, and sends nothing ahead of its disk. If it `led` before this
/// step, only its term and its vote must be synced first.
#[inline]
fn act_as_non_leader<S: Service>(turn: &Turn<'_, S>, led: bool) -> Due {
    let raft = turn.node;
    let is_idle = raft.reads.early.is_empty()
        && raft.reads.waiting.is_empty()
        && raft.reads.lease_until.is_none();
    must(
        "give up the work of a leader",
        is_idle && raft.transfer.is_none() && raft.change.is_none(),
    )?;

    must(
        "sync before it answered",
        turn.forces(&|record| !led || matches!(record, Record::Hard { .. })),
    )
}

/// A leader runs the heartbeat timer, and every other server the election timer, which it `restarts` only for a reason.
fn timers<S: Service>(turn: &Turn<'_, S>, restarts: bool) -> Due {
    let config = &turn.node.config;
    let leads = turn.node.role == Role::Leader;
    must("time its heartbeats", turn.keeps(Timer::Heartbeat, leads, config.heartbeat))?;
    must(
        "run its election timer exactly while it does not lead",
        turn.awaits(Timer::Election) != leads,
    )?;

    let Some(after) = turn.sets(Timer::Election) else {
        return must("restart its election timer", !restarts);
    };
    must("let its election timer run on", restarts)?;
    must(
        "wait for `election-timeout`",
        config.election_timeout.from <= after && after <= config.election_timeout.to,
    )
}

/// A candidate sends every voter the true end of its log.
#[cold]
fn ask_for_votes<S: Service>(turn: &Turn<'_, S>) -> Due {
    let raft = turn.node;
    let is_transfer =
        matches!(turn.cause, Cause::Message { message: Message::TimeoutNow { .. }, .. });
    let own = (raft.log.last_term(), raft.log.last_index(), is_transfer);
    let is_request = |message: &_| match *message {
        Message::PreVote(ask) | Message::RequestVote(ask) => {
            (ask.last_term, ask.last_index, ask.transfer) == own
        }
        _ => false,
    };
    let mut voters = raft.members.newest().1.everybody().iter();
    must(
        "ask every voter, with the end of its log",
        voters.all(|voter| voter == turn.me || turn.sends(voter, &is_request)),
    )
}

/// A server follows the sender of a current AppendEntries or InstallSnapshot, and answers it.
#[inline]
fn follow_leader<S: Service>(leader: NodeId, message: &Message<S>, turn: &Turn<'_, S>) -> Due {
    let raft = turn.node;
    must(
        "follow the leader",
        (raft.role, raft.leader, raft.term) == (Role::Follower, Some(leader), message.term()),
    )?;
    match message {
        Message::AppendEntries(append) => append_entries(leader, append, turn),
        _ => must("answer", turn.sends(leader, &|sent| matches!(sent, Message::Installed { .. }))),
    }
}

/// Checks the log, the commit index and the answer of a follower after AppendEntries (Fig. 2).
fn append_entries<S: Service>(
    leader: NodeId,
    append: &AppendEntries<S>,
    turn: &Turn<'_, S>,
) -> Due {
    let log = &turn.node.log;
    let commit = turn.node.commit_index;
    let prev = append.prev_index;
    let answers = |is_right: &dyn Fn(AppendResult) -> bool| {
        turn.sends(leader, &|sent| match *sent {
            Message::Appended { round, outcome, .. } => round == append.round && is_right(outcome),
            _ => false,
        })
    };

    // Without the previous entry, the follower refuses. It reports the end of its log, or the start of its term there.
    if prev > commit && log.term_at(prev) != Some(append.prev_term) {
        let reports_conflict = |outcome| match outcome {
            AppendResult::Conflict { first, .. } => starts_conflict(turn.node, prev, first),
            _ => false,
        };
        return must("report where the conflicting term starts", answers(&reports_conflict));
    }

    // Otherwise it stores the entries, and commits as far as both the leader and these entries reach.
    let last = prev + append.entries.len() as u64;
    let acknowledges = |outcome| outcome == AppendResult::Matched(last);
    turn.expects(
        "store and acknowledge the entries",
        last <= log.last_index() && answers(&acknowledges),
        format_args!("a log and an answer that match up to entry {last}"),
    )?;
    let due = append.commit.min(last);
    turn.expects("adopt the commit index", commit >= due, format_args!("commit {due}"))
}

/// Returns whether `first` is the first known entry of the term at `prev`, or follows a log that ends before `prev`.
fn starts_conflict<S: Service>(raft: &Raft<S>, prev: Index, first: Index) -> bool {
    let log = &raft.log;
    let Some(term) = log.term_at(prev) else { return first == log.last_index() + 1 };
    if log.term_at(first) != Some(term) {
        return false;
    }
    first <= log.base() + 1 || log.term_at(first - 1) != Some(term)
}

//! What a leader must do: send, send again, commit, answer, and step down.

use super::{Turn, can_commit};
use crate::raft::Role;
use crate::raft::config::{Learners, Reads};
use crate::raft::log::Index;
use crate::raft::message::{AppendResult, Message, Timer};
use crate::raft::replication::OWN_SYNCS;
use harness::conduct::{Due, must};
use sim_core::{Cause, NodeId, NodeSet, Service, Time};

/// A leader before its step.
#[derive(Default)]
pub(crate) struct Leading {
    /// The first entry of its term.
    first: Index,
    last: Index,
    /// The last entry for which it has started a sync.
    syncs: Index,
    commit: Index,
    peers: NodeSet,
    voters: NodeSet,
    /// Each later round of heartbeats gives a lease. None without leases, and after a transfer has started.
    leases_after: Option<u64>,
    followers: Vec<Follower>,
}

#[derive(Clone, Copy, Default)]
struct Follower {
    answered: Time,
    round: u64,
    matched: Index,
    /// Heartbeats in a row at which it lacked entries and was sent none.
    neglected: u32,
}

impl Leading {
    /// Checks one step of a leader. `is_new` says whether it was elected in this step.
    pub(crate) fn check<S: Service>(&mut self, turn: &Turn<'_, S>, is_new: bool) -> Due {
        let raft = turn.node;

        // A new leader starts its term with an entry, and knows nothing about its followers.
        if is_new {
            let followers = vec![Follower::default(); turn.nodes.len()];
            *self = Leading { first: raft.log.last_index(), followers, ..Leading::default() };
            let (_, members) = raft.members.newest();
            self.voters = members.everybody();
            self.leases_after = (raft.config.reads == Reads::Lease).then_some(raft.reads.round);
            must("append an entry of its term", raft.log.last_term() == raft.term)?;
        }
        if self.peers != raft.peers {
            self.add_followers(turn)?;
        }

        // Check the reaction to the cause of the step.
        match *turn.cause {
            Cause::Message { from, message } if message.term() == raft.term => {
                self.receive(from, message, turn)?
            }
            Cause::Timer(Timer::Heartbeat) => self.heartbeat(turn)?,
            _ => {}
        }

        // New entries and new commits bring duties, whatever caused them.
        let last_before = std::mem::replace(&mut self.last, raft.log.last_index());
        if self.last != last_before {
            self.after_append(turn)?;
        }
        let commit_before = std::mem::replace(&mut self.commit, raft.commit_index);
        if self.commit != commit_before && !is_new {
            self.after_commit(turn)?;
        }

        self.serve_reads(turn)
    }

    /// A server that joins the peers starts without a match index.
    #[inline]
    fn add_followers<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let raft = turn.node;
        for new in raft.peers.without(self.peers).iter().filter(|new| *new != turn.me) {
            self.followers[new.index()] = Follower { answered: turn.now(), ..Follower::default() };
            must("start with no match index for a follower", raft.match_index(new) == 0)?;
        }
        self.peers = raft.peers;
        Ok(())
    }

    /// A leader stores and sends the entries that it has appended.
    #[inline]
    fn after_append<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let raft = turn.node;
        self.sync(turn)?;

        // The entry may be a configuration that adds voters (thesis, section 4.2.1).
        let before = std::mem::replace(&mut self.voters, raft.members.newest().1.everybody());
        let has_caught_up =
            |new| raft.config.learners == Learners::No || raft.match_index(new) >= self.first;
        must("let a new voter catch up", self.voters.without(before).iter().all(has_caught_up))?;

        for follower in self.voters.iter().filter(|voter| *voter != turn.me) {
            self.replicate(follower, turn)?;
        }
        Ok(())
    }

    /// A leader syncs its whole log, unless it already waits for enough syncs.
    fn sync<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let last = turn.node.log.last_index();
        let is_sync = |sent: &_| matches!(sent, Message::OwnSync { index, .. } if *index == last);
        if turn.sends(turn.me, &is_sync) {
            self.syncs = last;
        }

        let is_busy = turn.node.progress[turn.me.index()].in_flight.len() == OWN_SYNCS;
        must("wait for its own disk", self.syncs == last || is_busy)
    }

    /// A leader continues everything that has waited for a commit.
    #[inline]
    fn after_commit<S: Service>(&self, turn: &Turn<'_, S>) -> Due {
        let raft = turn.node;
        must("answer the clients", turn.replies_to_executed())?;
        must("start the reads that waited for a commit", raft.reads.early.is_empty())?;

        let (index, members) = raft.members.newest();
        let is_final = !members.is_joint() && members.voters.contains(turn.me);
        must("continue the change of the members", index > self.commit || is_final)
    }

    /// A confirmed round of heartbeats gives the leader a lease, and ends the wait of its reads.
    #[inline]
    fn serve_reads<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let raft = turn.node;
        self.leases_after.take_if(|_| raft.transfer.is_some());
        if self.leases_after.is_some_and(|first| first < raft.reads.round)
            && raft.reads.confirmed == raft.reads.round
        {
            must("take a lease", raft.reads.lease_until.is_some())?;
        }

        let Some(read) = raft.reads.waiting.front() else { return Ok(()) };
        must("start a round of heartbeats for a read", read.round <= raft.reads.round)?;
        must("serve a confirmed read", read.round > raft.reads.confirmed)
    }

    /// Checks the reaction to an answer of a follower, or of the leader's own disk.
    fn receive<S: Service>(
        &mut self,
        from: NodeId,
        message: &Message<S>,
        turn: &Turn<'_, S>,
    ) -> Due {
        let raft = turn.node;

        // Find the round that the message answers, and the index up to which its sender has stored the log. 0 means
        // that the message does not say.
        let (round, stored) = match *message {
            Message::OwnSync { index, .. } => (0, index),
            _ if !self.peers.contains(from) => return Ok(()),
            Message::Appended { round, outcome: AppendResult::Matched(index), .. } => {
                (round, index)
            }
            Message::Appended { round, outcome: AppendResult::Conflict { .. }, .. }
            | Message::Installed { round, .. } => (round, 0),
            _ => return Ok(()),
        };

        // During a snapshot, the follower says which piece comes next.
        if let Message::Installed { last_index, wanted: Some(offset), .. } = *message
            && let Some(shipment) = &raft.progress[from.index()].shipment
        {
            must(
                "continue with the piece that the follower needs",
                shipment.snapshot.index != last_index || shipment.offset == offset,
            )?;
        }

        // Record the answer. Keep the count of neglect if the follower only repeats itself and is sent nothing.
        let follower = &mut self.followers[from.index()];
        let before = *follower;
        let matched = raft.match_index(from);
        let is_repeated = stored <= before.matched
            && matches!(message, Message::Appended { outcome: AppendResult::Matched(_), .. });
        let neglected = if is_repeated && !sends_data(from, turn) { before.neglected } else { 0 };
        *follower =
            Follower { answered: turn.now(), round: round.max(before.round), matched, neglected };

        // The leader must count the stored entries, and act if they complete a majority.
        turn.expects(
            "raise the match index",
            matched >= stored,
            format_args!("matched {stored} for {from}"),
        )?;
        self.act_on_majority(before, matched, round, turn)?;

        // A transfer goes on as soon as its target has the whole log (thesis, section 3.10).
        let has_caught_up = before.matched < stored && stored == raft.log.last_index();
        if has_caught_up && raft.successor() == Some(from) {
            let has_asked = raft.transfer.is_some_and(|transfer| transfer.told);
            must("ask its successor to start an election", has_asked)?;
        }

        if from == turn.me { self.sync(turn) } else { self.replicate(from, turn) }
    }

    /// Checks that the leader acts when an answer completes a majority for an entry or for a round of heartbeats.
    /// `before` is the state of the sender before the answer, which has raised its match index to `matched`.
    #[inline]
    fn act_on_majority<S: Service>(
        &self,
        before: Follower,
        matched: Index,
        round: u64,
        turn: &Turn<'_, S>,
    ) -> Due {
        // Skip a step that has appended a configuration, because it counts only from the next answer on.
        let raft = turn.node;
        let (newest_config, _) = raft.members.newest();
        if newest_config > self.last {
            return Ok(());
        }

        // No entry of the leader's term may be left uncommitted once a majority has it.
        let next = self.first.max(raft.commit_index + 1);
        if matched > before.matched && matched >= next {
            let holders = self.those(&|server| server.matched >= next);
            turn.expects(
                "commit an entry that a majority has stored",
                !can_commit(raft, holders),
                format_args!("commit {next}"),
            )?;
        }

        // No round of heartbeats may be left unconfirmed once a majority has answered it.
        if round > before.round.max(raft.reads.confirmed) {
            let answered = self.those(&|server| server.round >= round).or(NodeSet::of(turn.me));
            must("confirm a round that a majority has answered", !can_commit(raft, answered))?;
        }
        Ok(())
    }

    /// A leader holds back no entry for which the follower's window has room.
    fn replicate<S: Service>(&mut self, to: NodeId, turn: &Turn<'_, S>) -> Due {
        let raft = turn.node;
        let progress = &turn.node.progress[to.index()];
        let window = if progress.probing { 1 } else { raft.config.window as usize };
        let must_wait = progress.shipment.is_some() || progress.in_flight.len() == window;
        must(
            "send entries until the window is full",
            must_wait || progress.next_index > raft.log.last_index(),
        )
    }

    /// A heartbeat reaches every follower, and lost entries are sent again within a few heartbeats.
    fn heartbeat<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        for peer in self.peers.iter().filter(|peer| *peer != turn.me) {
            let has_commit_index = |sent: &Message<S>| match sent {
                Message::AppendEntries(append) => append.commit == turn.node.commit_index,
                _ => false,
            };
            must("send its commit index to every follower", turn.sends(peer, &has_commit_index))?;

            let follower = &mut self.followers[peer.index()];
            let is_served = follower.matched >= self.last || sends_data(peer, turn);
            follower.neglected = if is_served { 0 } else { follower.neglected + 1 };
            must("send lost entries again", follower.neglected <= 3)?;
        }
        Ok(())
    }

    /// With `check-quorum`, a leader steps down if no majority answers (thesis, section 6.2).
    pub(crate) fn check_quorum<S: Service>(&self, turn: &Turn<'_, S>) -> Due {
        let raft = turn.node;
        let now = turn.now();
        let heard =
            self.those(&|follower| now <= follower.answered + raft.config.election_timeout.to);
        let stays = !raft.config.check_quorum || can_commit(raft, heard.or(NodeSet::of(turn.me)));
        must(
            "step down exactly when no majority has answered in time",
            stays == (raft.role == Role::Leader),
        )
    }

    /// The servers that meet a condition.
    fn those(&self, condition: &dyn Fn(&Follower) -> bool) -> NodeSet {
        (0..)
            .zip(&self.followers)
            .filter(|(_, follower)| condition(follower))
            .map(|(index, _)| NodeId(index))
            .collect()
    }
}

fn sends_data<S: Service>(to: NodeId, turn: &Turn<'_, S>) -> bool {
    turn.sends(to, &|message| match message {
        Message::AppendEntries(append) => !append.entries.is_empty(),
        other => matches!(other, Message::InstallSnapshot { .. }),
    })
}

//! What a leader must do: send, send again, commit, answer, and step down.

use super::{Turn, is_quorum};
use crate::raft::Role;
use crate::raft::config::{Learners, Reads};
use crate::raft::log::Index;
use crate::raft::message::{AppendResult, Message, Timer};
use common::conduct::{Due, must};
use sim_core::{Cause, NodeId, NodeSet, Service, Time};

/// A leader before its step.
#[derive(Default)]
pub struct Leading {
    /// The first entry of its term.
    first: Index,
    last: Index,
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
    pub fn check<S: Service>(&mut self, turn: &Turn<'_, S>, is_new: bool) -> Due {
        let raft = turn.node;
        if is_new {
            let followers = vec![Follower::default(); turn.nodes.len()];
            *self = Leading { first: raft.log.last_index(), followers, ..Leading::default() };
            self.voters = raft.members.newest().1.everybody();
            self.leases_after = (raft.config.reads == Reads::Lease).then_some(raft.reads.round);
            must("append an entry of its term", raft.log.last_term() == raft.term)?;
        }
        if self.peers != raft.peers {
            for new in raft.peers.without(self.peers).iter().filter(|new| *new != turn.me) {
                self.followers[new.index()] =
                    Follower { answered: turn.now(), ..Follower::default() };
                must("start with no match index for a follower", raft.match_index(new) == 0)?;
            }
            self.peers = raft.peers;
        }
        match *turn.cause {
            Cause::Message { from, message } if message.term() == raft.term => {
                self.receive(from, message, turn)?
            }
            Cause::Timer(Timer::Heartbeat) => self.heartbeat(turn)?,
            _ => {}
        }
        if std::mem::replace(&mut self.last, raft.log.last_index()) != self.last {
            let is_sync =
                |it: &_| matches!(it, Message::OwnSync { index, .. } if *index == self.last);
            must("wait for its own disk", turn.sends(turn.me, &is_sync))?;
            let before = std::mem::replace(&mut self.voters, raft.members.newest().1.everybody());
            let has_caught_up =
                |new| raft.config.learners == Learners::No || raft.match_index(new) >= self.first;
            must(
                "let a new voter catch up",
                self.voters.without(before).iter().all(has_caught_up),
            )?;
            for follower in self.voters.iter().filter(|it| *it != turn.me) {
                self.replicate(follower, turn)?;
            }
        }
        if std::mem::replace(&mut self.commit, raft.commit_index) != self.commit && !is_new {
            must("answer the clients", turn.replies_to_executed())?;
            must("start the reads that waited for a commit", raft.reads.early.is_empty())?;
            let (index, members) = raft.members.newest();
            let is_final = !members.is_joint() && members.voters.contains(turn.me);
            must("continue the change of the members", index > self.commit || is_final)?;
        }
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

    fn receive<S: Service>(
        &mut self,
        from: NodeId,
        message: &Message<S>,
        turn: &Turn<'_, S>,
    ) -> Due {
        let raft = turn.node;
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
        if let Message::Installed { last_index, wanted: Some(offset), .. } = *message
            && let Some(shipment) = &raft.progress[from.index()].shipment
        {
            must(
                "continue with the piece that the follower needs",
                shipment.snapshot.index != last_index || shipment.offset == offset,
            )?;
        }
        let follower = &mut self.followers[from.index()];
        let matched = raft.match_index(from);
        let is_repeated = stored <= follower.matched
            && matches!(message, Message::Appended { outcome: AppendResult::Matched(_), .. });
        let neglected = if is_repeated && !sends_data(from, turn) { follower.neglected } else { 0 };
        let before = std::mem::replace(
            follower,
            Follower { answered: turn.now(), round: round.max(follower.round), matched, neglected },
        );
        turn.expects(
            "raise the match index",
            matched >= stored,
            format_args!("matched {stored} for {from}"),
        )?;
        // A new configuration counts from the next answer on.
        let has_same_members = raft.members.newest().0 <= self.last;
        let next = self.first.max(raft.commit_index + 1);
        if has_same_members && matched > before.matched && matched >= next {
            turn.expects(
                "commit an entry that a majority has stored",
                !is_quorum(raft, self.those(&|it| it.matched >= next)),
                format_args!("commit {next}"),
            )?;
        }
        if has_same_members && round > before.round.max(raft.reads.confirmed) {
            let answered = self.those(&|it| it.round >= round).or(NodeSet::of(turn.me));
            must("confirm a round that a majority has answered", !is_quorum(raft, answered))?;
        }
        if raft.successor() == Some(from)
            && before.matched < stored
            && stored == raft.log.last_index()
        {
            must(
                "ask its successor to start an election",
                raft.transfer.is_some_and(|it| it.told),
            )?;
        }
        if from == turn.me { Ok(()) } else { self.replicate(from, turn) }
    }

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

    fn heartbeat<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        for peer in self.peers.iter().filter(|peer| *peer != turn.me) {
            let is_it = |it: &Message<S>| match it {
                Message::AppendEntries(append) => append.commit == turn.node.commit_index,
                _ => false,
            };
            must("send its commit index to every follower", turn.sends(peer, &is_it))?;
            let follower = &mut self.followers[peer.index()];
            let is_served = follower.matched >= self.last || sends_data(peer, turn);
            follower.neglected = if is_served { 0 } else { follower.neglected + 1 };
            must("send lost entries again", follower.neglected <= 3)?;
        }
        Ok(())
    }

    /// Thesis, section 6.2.
    pub fn check_quorum<S: Service>(&self, turn: &Turn<'_, S>) -> Due {
        let raft = turn.node;
        let now = turn.now();
        let heard = self.those(&|it| now <= it.answered + raft.config.election_timeout.to);
        let stays = !raft.config.check_quorum || is_quorum(raft, heard.or(NodeSet::of(turn.me)));
        must(
            "step down exactly when no majority has answered in time",
            stays == (raft.role == Role::Leader),
        )
    }

    fn those(&self, is_so: &dyn Fn(&Follower) -> bool) -> NodeSet {
        (0..)
            .zip(&self.followers)
            .filter(|(_, it)| is_so(it))
            .map(|(place, _)| NodeId(place))
            .collect()
    }
}

fn sends_data<S: Service>(to: NodeId, turn: &Turn<'_, S>) -> bool {
    turn.sends(to, &|message| match message {
        Message::AppendEntries(append) => !append.entries.is_empty(),
        other => matches!(other, Message::InstallSnapshot { .. }),
    })
}

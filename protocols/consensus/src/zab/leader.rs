//! The leader: it proposes an epoch, gives its history to a quorum, and then broadcasts ("Zab", section IV, phases 1 to
//! 3; in ZooKeeper `Leader` and `LearnerHandler`).

use super::bugs::Bug;
use super::channel::{Channel, Connection};
use super::log::{Epoch, Index, Txn, Zxid};
use super::message::{Message, Packet, Record, Timer};
use super::{Phase, Role, Zab};
use common::session;
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, NodeSet, Request, Service, Time};

/// What a leader knows of a learner.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Learner<S: Service> {
    pub(super) channel: Channel<S>,
    /// When it last sent anything.
    pub(super) heard: Time,
    /// The last epoch that it had accepted when it connected.
    accepted_epoch: Epoch,
    /// The last transaction in its history when it accepted the leader's epoch.
    last_zxid: Option<Zxid>,
    /// Whether its answer counts towards the quorum that accepts the epoch.
    has_accepted: bool,
    /// The leader's last position when it sent NEWLEADER. From then on, the learner receives every proposal.
    sent_up_to: Option<Index>,
    /// The position up to which it has the leader's history on disk. None until it has answered NEWLEADER.
    acked: Option<Index>,
}

impl<S: Service> Learner<S> {
    pub(super) fn new(connection: Connection, now: Time) -> Self {
        Learner {
            channel: Channel::new(connection),
            heard: now,
            accepted_epoch: 0,
            last_zxid: None,
            has_accepted: false,
            sent_up_to: None,
            acked: None,
        }
    }

    /// Whether it has been sent the leader's history, so that it receives what follows.
    fn is_synchronised(&self) -> bool {
        self.sent_up_to.is_some()
    }
}

impl<S: Service> Zab<S> {
    /// The elected server waits for followers. It is not established yet.
    pub(super) fn lead(&mut self, ctx: &mut Context<Self>) {
        self.role = Role::Leading;
        self.phase = Phase::Discovery;
        self.leader = Some(self.id);
        self.epoch = 0;
        self.own_acked = None;
        self.since = ctx.now();
        ctx.set_timer(Timer::Tick, self.config.ping());
        self.propose_epoch(ctx);
    }

    /// The learners that fit, as voters: an observer counts for nothing.
    fn voting(&self, fits: impl Fn(&Learner<S>) -> bool) -> NodeSet {
        let learners = (0..).map(NodeId).zip(&self.learners);
        let fitting = learners.filter(|(_, learner)| learner.as_deref().is_some_and(&fits));
        fitting.map(|(learner, _)| learner).collect::<NodeSet>().or(NodeSet::of(self.id))
    }

    /// FOLLOWERINFO: a learner has connected.
    pub(super) fn on_follower_info(
        &mut self,
        from: NodeId,
        accepted_epoch: Epoch,
        ctx: &mut Context<Self>,
    ) {
        if let Some(learner) = &mut self.learners[from.index()] {
            learner.accepted_epoch = accepted_epoch;
        }
        self.highest_epoch = self.highest_epoch.max(accepted_epoch);
        if self.epoch == 0 {
            return self.propose_epoch(ctx);
        }
        if accepted_epoch > self.epoch && !self.bugs.on(Bug::HigherEpochLockedOut) {
            // The learner can never accept this epoch. The next one will be higher.
            return self.look_for_leader(ctx);
        }
        self.send(from, Packet::LeaderInfo { epoch: self.epoch }, ctx);
    }

    /// Phase 1: when a quorum has connected, the leader proposes an epoch above all that these servers have accepted
    /// (`getEpochToPropose`).
    fn propose_epoch(&mut self, ctx: &mut Context<Self>) {
        if !self.is_quorum(self.voting(|learner| learner.channel.received > 0)) {
            return;
        }
        self.epoch = self.highest_epoch.max(self.accepted_epoch) + 1;
        self.accept_epoch(self.epoch, ctx);
        ctx.claim(Fact::Campaigns { epoch: self.epoch });
        self.send_all(|_, _| true, &Packet::LeaderInfo { epoch: self.epoch }, ctx);
        self.synchronise_quorum(ctx);
    }

    /// ACKEPOCH: a learner has accepted the epoch (`waitForEpochAck`).
    pub(super) fn on_ack_epoch(
        &mut self,
        from: NodeId,
        current_epoch: Option<Epoch>,
        last_zxid: Zxid,
        ctx: &mut Context<Self>,
    ) {
        let own = (self.current_epoch, self.log.last_zxid());
        let is_ahead = current_epoch.is_some_and(|epoch| (epoch, last_zxid) > own);
        if self.phase == Phase::Discovery && is_ahead && !self.bugs.on(Bug::AheadFollowerCounted) {
            // Its history may have committed transactions that this server lacks.
            return self.close(from, ctx);
        }

        let Some(learner) = &mut self.learners[from.index()] else { return };
        learner.last_zxid = Some(last_zxid);
        learner.has_accepted = current_epoch.is_some();
        match self.phase {
            Phase::Discovery => self.synchronise_quorum(ctx),
            _ => self.synchronise(from, ctx),
        }
    }

    /// Phase 2: when a quorum has accepted the epoch, it starts with the leader's history.
    fn synchronise_quorum(&mut self, ctx: &mut Context<Self>) {
        if !self.is_quorum(self.voting(|learner| learner.has_accepted)) {
            return;
        }
        self.phase = Phase::Synchronisation;
        self.initial = self.log.last_index();
        self.enter_epoch(self.epoch, ctx);
        ctx.send(self.id, Message::Logged { zxid: Zxid::new(self.epoch, 0) });
        for learner in (0..self.learners.len() as u32).map(NodeId) {
            self.synchronise(learner, ctx);
        }
    }

    /// Makes a learner's history equal to the leader's (`syncFollower`), and adds the learner to those that receive all
    /// later proposals (`startForwarding`).
    fn synchronise(&mut self, to: NodeId, ctx: &mut Context<Self>) {
        let learner = self.learners[to.index()].as_deref();
        let Some(last_zxid) = learner.and_then(|learner| learner.last_zxid) else { return };

        // Find the last transaction that both have. The learner keeps its history (DIFF), cuts it back to there
        // (TRUNC), or needs the whole state (SNAP).
        let common = self.log.position(last_zxid);
        let start = match common {
            Some(common) if self.log.zxid_at(common) == Some(last_zxid) => {
                self.send(to, Packet::Diff, ctx);
                common
            }
            Some(common) => {
                let zxid = self.log.zxid_at(common).unwrap_or_default();
                self.send(to, Packet::Trunc { zxid }, ctx);
                common
            }
            None => {
                let Some(state) = self.current_state() else { return };
                let index = state.index;
                self.send(to, Packet::Snap(state), ctx);
                index
            }
        };

        // Send the transactions that it lacks. An observer receives open proposals only when they are committed, with
        // INFORM.
        let only_committed = self.phase == Phase::Broadcast && self.observers().contains(to);
        let end = if only_committed { self.committed } else { self.log.last_index() };
        let lacked: Vec<Txn<S>> = self
            .log
            .after(start)
            .take_while(|(index, _)| *index <= end)
            .filter(|(_, txn)| !self.left_out.contains(&txn.zxid)) // Only a planted bug leaves some out.
            .map(|(_, txn)| txn.clone())
            .collect();
        for txn in lacked {
            self.send(to, Packet::Proposal(txn), ctx);
        }

        // Send the commit point, and end with NEWLEADER. The learner's answer to it acknowledges all that was sent.
        if self.committed > 0
            && let Some(zxid) = self.log.zxid_at(self.committed)
        {
            self.send(to, Packet::Commit { zxid }, ctx);
        }
        self.send(to, Packet::NewLeader { epoch: self.epoch }, ctx);
        if let Some(learner) = &mut self.learners[to.index()] {
            learner.sent_up_to = Some(self.log.last_index());
        }
    }

    /// ACK: a server has the history up to this transaction on disk. The leader's own disk answers in the same way.
    pub(super) fn on_ack(&mut self, from: NodeId, zxid: Zxid, ctx: &mut Context<Self>) {
        // The answer to NEWLEADER names no transaction. It covers the whole history that the server was sent.
        let is_new_leader = zxid == Zxid::new(self.epoch, 0);
        let position = self.log.position(zxid);
        let initial = self.initial;
        let is_own = from == self.id;
        let learner = self.learners[from.index()].as_deref_mut();
        let (acked, sent_up_to) = match learner {
            _ if is_own => (&mut self.own_acked, Some(initial)),
            Some(learner) => (&mut learner.acked, learner.sent_up_to),
            None => return,
        };
        *acked = (*acked).max(if is_new_leader { sent_up_to } else { position });

        // A quorum establishes the leader. A learner that joins later may start at once.
        match self.phase {
            Phase::Synchronisation => self.establish(ctx),
            _ if is_new_leader && !is_own => self.send(from, Packet::UpToDate, ctx),
            _ => {}
        }
        if self.phase == Phase::Broadcast {
            self.commit(ctx);
        }
    }

    /// Phase 3 starts when a quorum has answered NEWLEADER. Its history is then committed.
    fn establish(&mut self, ctx: &mut Context<Self>) {
        let synced = self.voting(|learner| learner.acked.is_some());
        if self.own_acked.is_none() || !self.is_quorum(synced) {
            return;
        }
        self.phase = Phase::Broadcast;
        self.front.leads();
        ctx.claim(Fact::Leads { epoch: self.epoch });
        if self.initial > self.committed {
            self.committed = self.initial;
            let zxid = self.log.zxid_at(self.initial).unwrap_or_default();
            self.send_all(|_, learner| learner.is_synchronised(), &Packet::Commit { zxid }, ctx);
        }
        self.send_all(|_, learner| learner.acked.is_some(), &Packet::UpToDate, ctx);
        self.deliver(ctx);
    }

    /// Handles a client's write, or one that a learner has passed on. Returns whether it was proposed: only an
    /// established leader does this.
    pub(super) fn on_write(&mut self, request: &Request<S>, ctx: &mut Context<Self>) -> bool {
        let serves = self.phase == Phase::Broadcast
            || self.phase == Phase::Synchronisation && self.bugs.on(Bug::LeaderServesEarly);
        let open = self.log.last_index().saturating_sub(self.committed);
        let accepts = serves && open < u64::from(self.config.outstanding);
        if accepts {
            self.propose(Some(request.clone()), ctx);
        }
        accepts && self.role == Role::Leading
    }

    /// Phase 3: broadcasts a transaction. The leader writes it to its own disk while the followers write it to theirs.
    pub(super) fn propose(&mut self, request: Option<Request<S>>, ctx: &mut Context<Self>) {
        let counter = self.log.last_index() - self.initial + 1;
        let mut zxid = Zxid::new(self.epoch, counter);
        if counter > u64::from(self.config.epoch_length) {
            if !self.bugs.on(Bug::CounterOverflow) {
                return self.look_for_leader(ctx);
            }
            zxid = Zxid::new(self.epoch + 1, counter - u64::from(self.config.epoch_length));
        }
        let txn = Txn::new(zxid, request);
        let observers = self.observers();
        let follows =
            |to, learner: &Learner<S>| learner.is_synchronised() && !observers.contains(to);
        self.send_all(follows, &Packet::Proposal(txn.clone()), ctx);
        self.append(txn, ctx);
        self.reads.follow(self.log.last_index());
        ctx.sync();
        ctx.send(self.id, Message::Logged { zxid });
    }

    /// Commits what a quorum has on disk, in order (`tryToCommit`).
    fn commit(&mut self, ctx: &mut Context<Self>) {
        let before = self.committed;
        loop {
            let next = self.committed + 1;
            let holders = self.holders_of(next);
            let Some(txn) = self.log.get(next) else { break };
            if !self.is_quorum(holders) {
                break;
            }

            // Commit it, and send the followers only its zxid, because they have the transaction.
            let observers = self.observers();
            let zxid = txn.zxid;
            let for_observers = if observers.is_empty() { None } else { Some(txn.clone()) };
            self.committed = next;
            let is_follower =
                |to, learner: &Learner<S>| learner.is_synchronised() && !observers.contains(to);
            self.send_all(is_follower, &Packet::Commit { zxid }, ctx);

            // Send the observers the whole transaction.
            if let Some(txn) = for_observers {
                let is_observer =
                    |to, learner: &Learner<S>| learner.is_synchronised() && observers.contains(to);
                self.send_all(is_observer, &Packet::Inform(txn), ctx);
            }
        }

        if self.committed > before {
            self.deliver(ctx);
            self.serve_synced_reads(ctx);
        }
    }

    /// Returns the servers that have a transaction on disk. The leader too counts only after its own sync.
    fn holders_of(&self, index: Index) -> NodeSet {
        let covers = |acked: Option<Index>| acked.is_some_and(|acked| acked >= index);
        let holders = self.voting(|learner| covers(learner.acked));
        if covers(self.own_acked) { holders } else { holders.without(NodeSet::of(self.id)) }
    }

    /// REQUEST: a learner passes on a client's write. The learner answers the client when it has executed it.
    pub(super) fn on_forwarded(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        if matches!(self.sessions.find(request.id), session::Known::New) {
            self.on_write(request, ctx);
        }
    }

    /// Sends pings, repeats packets that seem lost, ends silent sessions, and gives up without a quorum.
    pub(super) fn on_leader_tick(&mut self, ctx: &mut Context<Self>) {
        // Close the connections of learners that have been silent for too long.
        let now = ctx.now();
        let patience = match self.phase {
            Phase::Broadcast => self.config.patience(),
            _ => self.config.start_up(),
        };
        for learner in (0..self.learners.len() as u32).map(NodeId) {
            let known = self.learners[learner.index()].as_deref();
            if known.is_some_and(|known| now - known.heard > patience) {
                self.close(learner, ctx);
            }
        }

        // Give up without a quorum of followers. A new leader has a limited time to get one. With socket timeouts, an
        // established leader counts only at every second round of pings, as ZooKeeper does.
        self.skips_tick = self.config.socket_timeouts && !self.skips_tick;
        let has_quorum = match self.phase {
            Phase::Broadcast if self.skips_tick => true,
            Phase::Broadcast => self.is_quorum(self.voting(|learner| learner.acked.is_some())),
            _ => now - self.since <= self.config.start_up(),
        };
        if !has_quorum {
            return self.look_for_leader(ctx);
        }

        // Repeat packets that seem lost, and ping each learner.
        for (to, learner) in (0..).map(NodeId).zip(&mut self.learners) {
            let Some(learner) = learner else { continue };
            for packet in learner.channel.overdue() {
                ctx.send(to, packet);
            }
            ctx.send(to, learner.channel.ping());
        }
        ctx.set_timer(Timer::Tick, self.config.ping());

        // Timeouts of the service, such as the end of a session, become transactions.
        if self.phase == Phase::Broadcast {
            for request in self.front.due(&self.service, self.epoch, ctx) {
                self.on_write(&request, ctx);
            }
        }
    }

    /// Sends a packet to a learner.
    pub(super) fn send(&mut self, to: NodeId, packet: Packet<S>, ctx: &mut Context<Self>) {
        if let Some(learner) = &mut self.learners[to.index()] {
            ctx.send(to, learner.channel.send(packet));
        }
    }

    /// Sends a packet to all learners that fit.
    fn send_all(
        &mut self,
        fits: impl Fn(NodeId, &Learner<S>) -> bool,
        packet: &Packet<S>,
        ctx: &mut Context<Self>,
    ) {
        for (to, learner) in (0..).map(NodeId).zip(&mut self.learners) {
            if let Some(learner) = learner.as_deref_mut().filter(|learner| fits(to, learner)) {
                ctx.send(to, learner.channel.send(packet.clone()));
            }
        }
    }

    /// Closes the connection to a learner.
    pub(super) fn close(&mut self, learner: NodeId, ctx: &mut Context<Self>) {
        if let Some(known) = self.learners[learner.index()].take() {
            ctx.send(learner, Message::Closed { connection: known.channel.id });
        }
    }

    /// Records the acceptance of an epoch. Messages that are sent after this call wait for the disk.
    pub(super) fn accept_epoch(&mut self, epoch: Epoch, ctx: &mut Context<Self>) {
        self.accepted_epoch = epoch;
        ctx.append(Record::AcceptedEpoch(epoch));
        if !self.bugs.on(Bug::AcceptedEpochNotSynced) {
            ctx.sync();
        }
    }

    /// Records that this server has the history with which an epoch starts. The history was written before, so it is on
    /// disk before the epoch is.
    pub(super) fn enter_epoch(&mut self, epoch: Epoch, ctx: &mut Context<Self>) {
        (self.current_epoch, self.election.vote.peer_epoch) = (epoch, epoch);
        ctx.append(Record::CurrentEpoch(epoch));
        if !self.bugs.on(Bug::NewleaderAckBeforeLog) {
            ctx.sync();
        }
    }
}

//! Followers and observers: they accept the leader's epoch, take over its history, and then log what it proposes
//! ("Zab", section IV; in ZooKeeper `Learner`).

use super::bugs::Bug;
use super::channel::{Channel, Connection};
use super::log::{Epoch, Txn, Zxid};
use super::message::{Message, Packet, Record, Timer};
use super::{Phase, Role, Zab};
use sim_core::service::CONNECTION;
use sim_core::{Context, Fact, NodeId, RequestId, Service, Span};

impl<S: Service> Zab<S> {
    /// Connects to the elected leader.
    pub(super) fn follow(&mut self, leader: NodeId, ctx: &mut Context<Self>) {
        self.role = if self.is_observer() { Role::Observing } else { Role::Following };
        self.phase = Phase::Discovery;
        self.leader = Some(leader);
        self.since = ctx.now();
        self.connections = ctx.now().0.max(self.connections + 1);
        self.channel = Some(Channel::new(Connection { learner: self.connections, leader: 0 }));
        self.send_to_leader(Packet::FollowerInfo { accepted_epoch: self.accepted_epoch }, ctx);
        ctx.set_timer(Timer::Tick, self.config.finalize_wait);
    }

    /// Sends a packet to the leader.
    pub(super) fn send_to_leader(&mut self, packet: Packet<S>, ctx: &mut Context<Self>) {
        if let (Some(leader), Some(channel)) = (self.leader, &mut self.channel) {
            ctx.send(leader, channel.send(packet));
        }
    }

    /// LEADERINFO: the leader proposes an epoch (`registerWithLeader`).
    pub(super) fn on_leader_info(&mut self, epoch: Epoch, ctx: &mut Context<Self>) {
        if epoch < self.accepted_epoch {
            return self.look_for_leader(ctx);
        }
        let is_new = epoch > self.accepted_epoch;
        if is_new {
            self.accept_epoch(epoch, ctx);
        }
        let current_epoch = is_new.then_some(self.current_epoch);
        let last_zxid = self.log.last_zxid();
        self.send_to_leader(Packet::AckEpoch { epoch, current_epoch, last_zxid }, ctx);
        self.phase = Phase::Synchronisation;
    }

    /// TRUNC: drops transactions that the leader does not have. They were never committed.
    pub(super) fn on_trunc(&mut self, zxid: Zxid, ctx: &mut Context<Self>) {
        let after = self.log.position(zxid).unwrap_or(self.log.base());
        if after < self.log.last_index() {
            self.log.truncate_after(after);
            ctx.append(Record::Truncated { after });
            ctx.claim(Fact::Truncates { slot: after + 1 });
        }
    }

    /// PROPOSAL: appends a transaction. Before NEWLEADER, one sync at the end is enough.
    pub(super) fn on_proposal(&mut self, txn: &Txn<S>, ctx: &mut Context<Self>) {
        self.append(txn.clone(), ctx);
        if self.has_history() {
            if !self.bugs.on(Bug::AckBeforeLog) {
                ctx.sync();
            }
            self.send_to_leader(Packet::Ack { zxid: txn.zxid }, ctx);
        }
    }

    /// Whether this server has answered NEWLEADER.
    pub(super) fn has_history(&self) -> bool {
        self.phase == Phase::Broadcast || self.phase == Phase::AwaitingUpToDate
    }

    /// NEWLEADER: this server now has the history with which the epoch starts.
    pub(super) fn on_new_leader(&mut self, epoch: Epoch, ctx: &mut Context<Self>) {
        self.enter_epoch(epoch, ctx);
        self.phase = Phase::AwaitingUpToDate;
        self.send_to_leader(Packet::Ack { zxid: Zxid::new(epoch, 0) }, ctx);
    }

    /// UPTODATE: from now on, this server delivers transactions and serves clients.
    pub(super) fn on_up_to_date(&mut self, ctx: &mut Context<Self>) {
        self.phase = Phase::Broadcast;
        if self.bugs.on(Bug::UptodateCommitsAll) {
            self.committed = self.log.last_index();
        }
        self.deliver(ctx);
    }

    /// COMMIT: a quorum has all transactions up to this one.
    pub(super) fn on_commit(&mut self, zxid: Zxid, ctx: &mut Context<Self>) {
        self.committed = self.committed.max(self.log.position(zxid).unwrap_or(0));
        if self.phase == Phase::Broadcast {
            self.deliver(ctx);
        }
    }

    /// INFORM: an observer receives a transaction when it is committed.
    pub(super) fn on_inform(&mut self, txn: &Txn<S>, ctx: &mut Context<Self>) {
        self.append(txn.clone(), ctx);
        self.on_commit(txn.zxid, ctx);
    }

    /// Gives up a silent leader, and repeats packets that seem lost.
    pub(super) fn on_learner_tick(&mut self, ctx: &mut Context<Self>) {
        let patience = match self.phase {
            Phase::Broadcast => self.config.patience(),
            _ => self.config.start_up(),
        };
        let (Some(leader), Some(channel)) = (self.leader, &mut self.channel) else { return };
        if ctx.now() - self.since > patience {
            return self.look_for_leader(ctx);
        }
        channel.overdue().into_iter().for_each(|again| ctx.send(leader, again));
        let is_answered = channel.received > 0;
        let mut next = if is_answered { self.config.ping() } else { self.config.finalize_wait };
        if self.config.socket_timeouts {
            next = next.min((self.since + patience).since(ctx.now()) + Span::micros(1));
        }
        ctx.set_timer(Timer::Tick, next);
    }

    /// The own connection to a leader, or those to all learners.
    pub(super) fn open_connections(&self) -> Vec<(NodeId, Connection)> {
        let own = self.leader.zip(self.channel.as_ref().map(|channel| channel.id));
        let learners = (0..).map(NodeId).zip(&self.learners);
        learners
            .filter_map(|(to, learner)| Some((to, learner.as_ref()?.channel.id)))
            .chain(own)
            .collect()
    }

    /// Closes the own connection to a leader, or those to all learners.
    pub(super) fn close_all(&mut self, ctx: &mut Context<Self>) {
        if let (Some(leader), Some(channel)) = (self.leader, self.channel.take()) {
            ctx.send(leader, Message::Closed { connection: channel.id });
        }
        for learner in (0..self.learners.len() as u32).map(NodeId) {
            self.close(learner, ctx);
        }
        // A server that stops serving closes the connections of its clients. Their writes may still take effect.
        let waiting = std::mem::take(&mut self.unanswered);
        if self.config.resets {
            for id in waiting {
                ctx.refuse(RequestId { number: CONNECTION, ..id }, None);
            }
        }
        self.touched.clear();
        self.refuse_reads(ctx);
    }
}

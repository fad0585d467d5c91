//! How updates spread: on the messages of probes, in rounds of gossip, and by the exchange of whole lists.

use super::Swim;
use super::bugs::Bug;
use super::message::{Belief, Body, Message, Status, Timer, Update};
use sim_core::{Context, NodeId};

impl Swim {
    /// Queues an update. It replaces older news about the same member.
    pub(super) fn spread(&mut self, update: Update, ctx: &mut Context<Self>) {
        if self.news.is_empty() && self.config.fanout > 0 && !self.has(Bug::NoGossipRounds) {
            ctx.set_timer(Timer::Gossip, self.mechanisms.gossip_every(&self.config));
        }
        self.news.retain(|(_, older)| older.member != update.member);
        self.news.push((0, update));
    }

    /// Sends a message with the updates that were sent least often.
    pub(super) fn send(&mut self, to: NodeId, body: Body, ctx: &mut Context<Self>) {
        let mut updates = Vec::new();
        // The buddy system: a ping always informs a suspect, so that it can refute at once.
        if self.config.lifeguard
            && let (Body::Ping(_), Some(suspicion)) = (&body, self.suspicions.get(&to))
        {
            updates.push(Update {
                member: to,
                belief: self.list[&to],
                source: suspicion.accusers[0],
            });
        }

        self.news.sort_by_key(|(sent, _)| *sent);
        let room = self.config.piggyback as usize - updates.len();
        for (sent, update) in self.news.iter_mut().take(room) {
            *sent += 1;
            updates.push(*update);
        }

        let limit = self.config.transmissions(self.group_size());
        self.news.retain(|(sent, _)| *sent < limit);
        ctx.send(to, Message { body, updates });
    }

    pub(super) fn gossip(&mut self, ctx: &mut Context<Self>) {
        let mut receivers = self.peers();
        let now = ctx.now();
        self.mourned.retain(|_, until| now < *until);
        receivers.extend(self.mourned.keys());
        for member in ctx.rng().choose(&receivers, self.config.fanout as usize) {
            if !self.news.is_empty() {
                self.send(member, Body::Gossip, ctx);
            }
        }
        if !self.news.is_empty() {
            ctx.set_timer(Timer::Gossip, self.mechanisms.gossip_every(&self.config));
        }
    }

    /// Exchanges lists with a live member, which repairs lost updates, and with the next dead one, which may only have
    /// been cut off.
    pub(super) fn push_pull(&mut self, ctx: &mut Context<Self>) {
        for member in ctx.rng().choose(&self.peers(), 1) {
            self.send_list(member, Body::PushPull, ctx);
        }
        let dead = self.list.keys().copied().filter(|member| self.is_dead(*member));
        let next = dead.min_by_key(|member| (*member <= self.reconnected, *member));
        let reconnects = self.mechanisms.reconnect && !self.has(Bug::DeadNeverContacted);
        if let Some(member) = next.filter(|_| reconnects) {
            self.reconnected = member;
            self.send_list(member, Body::PushPull, ctx);
        }
    }

    pub(super) fn send_list(
        &self,
        to: NodeId,
        body: fn(Vec<(NodeId, Belief)>) -> Body,
        ctx: &mut Context<Self>,
    ) {
        let list = self.list.iter().map(|(member, belief)| (*member, *belief)).collect();
        ctx.send(to, Message { body: body(list), updates: Vec::new() });
    }

    /// After a partition, the other side lists all of this side as dead. Its dead therefore only become suspects.
    pub(super) fn merge(
        &mut self,
        source: NodeId,
        list: &[(NodeId, Belief)],
        ctx: &mut Context<Self>,
    ) {
        for &(member, Belief { incarnation, status }) in list {
            let has_left =
                status == Status::Left && (incarnation == 0 || !self.has(Bug::LeftCopiedAsSuspect));
            let status = if has_left { status } else { status.min(Status::Suspect) };
            let belief = Belief { incarnation, status };
            // A copied list is no independent confirmation.
            if belief != self.list[&member] {
                self.learn(Update { member, belief, source }, ctx);
            }
        }
    }
}

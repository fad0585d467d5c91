//! The steps of a client's request (section 4.5). A get is a round of reads, a put is a round of writes, and an add is
//! one after the other.

use super::bugs::Bug;
use super::config::{Conflicts, Coordinator, ReadRepair, Tombstones};
use super::message::Message;
use super::quorum::{Phase, Round};
use super::version::{Siblings, Stamp, Version};
use super::{Ctx, Dynamo};
use crate::store::{Action, CausalContext, Key, Reply, Store, Value};
use common::vector_clock::VectorClock;
use sim_core::{NodeId, Request, Span};

impl Dynamo {
    /// Whether a node without a copy can coordinate. A new dot needs the earlier dots of its node.
    fn needs_no_copy(&self, request: &Request<Store>) -> bool {
        self.config.coordinator == Coordinator::Any
            && (self.config.conflicts == Conflicts::LastWriteWins
                || request.op.action == Action::Get)
    }

    /// Whether this node only passes the messages of a round on. If not, its own copy counts towards the quorum.
    pub(super) fn is_outside(&self, request: &Request<Store>, is_read: bool, ctx: &Ctx) -> bool {
        if !self.needs_no_copy(request) {
            return false;
        }
        let key = request.op.key;
        let is_replica =
            self.replicas(key).contains(&self.me) || !is_read && self.pending(key) == Some(self.me);
        let healthy = ctx.peers().filter(|node| !self.suspects(*node, ctx.now())).count();
        let quorum = if is_read { self.config.r } else { self.config.w };
        let substitutes = self.config.sloppy && healthy < quorum as usize;
        !is_replica && !substitutes
    }

    /// A request that needs a copy goes to a replica. Another node coordinates it only if it suspects all replicas and
    /// quorums are sloppy.
    pub(super) fn route(&mut self, request: &Request<Store>, ctx: &mut Ctx) {
        let replicas = self.replicas(request.op.key);
        if replicas.contains(&self.me) || self.needs_no_copy(request) {
            return self.coordinate(request, ctx);
        }
        match replicas.into_iter().find(|node| !self.suspects(*node, ctx.now())) {
            Some(replica) => self.ask(replica, Message::Forward(request.clone()), ctx),
            None if self.config.sloppy => self.coordinate(request, ctx),
            None => ctx.refuse(request.id, None),
        }
    }

    /// While the ring changes, the sender can be a stage ahead or behind.
    pub(super) fn on_forward(&mut self, request: &Request<Store>, ctx: &mut Ctx) {
        match self.replicas(request.op.key).contains(&self.me) {
            true => self.coordinate(request, ctx),
            false => ctx.refuse(request.id, None),
        }
    }

    /// The copy that this node contributes to a round.
    fn own_copy(&self, request: &Request<Store>, is_read: bool, ctx: &Ctx) -> Siblings {
        match self.is_outside(request, is_read, ctx) {
            true => Siblings::default(),
            false => self.siblings(request.op.key),
        }
    }

    fn coordinate(&mut self, request: &Request<Store>, ctx: &mut Ctx) {
        if self.rounds.values().any(|round| round.request.id == request.id && !round.is_decided) {
            return;
        }
        match request.op.action {
            Action::Put(item) => self.write(request, Value::of(item), &request.op.context, ctx),
            Action::Get | Action::Add { .. } => {
                self.start_round(request, Phase::Read, self.own_copy(request, true, ctx), ctx);
            }
        }
    }

    /// Whether a read has found everything that its client knows.
    pub(super) fn satisfies_session(&self, round: &Round) -> bool {
        !self.config.sessions
            || self.bugs.on(Bug::SessionIgnored)
            || round.siblings.context().clock.includes(&round.request.op.context.clock)
    }

    pub(super) fn on_quorum(&mut self, round: &Round, ctx: &mut Ctx) {
        let Round { request, siblings, .. } = round;
        match (&round.phase, request.op.action) {
            (Phase::Write(reply), _) => ctx.reply(request.id, reply.clone()),
            (Phase::Read, Action::Add { item, limit }) => {
                let mut value = siblings.union();
                match value.add(item, limit) {
                    true => self.write(request, value, &siblings.context(), ctx),
                    false => ctx.reply(request.id, Reply::OverLimit),
                }
            }
            (Phase::Read, _) if self.must_write_back(round) => {
                self.start_round(request, Phase::Write(siblings.reply()), siblings.clone(), ctx);
            }
            (Phase::Read, _) => ctx.reply(request.id, siblings.reply()),
        }
    }

    fn must_write_back(&self, round: &Round) -> bool {
        let current = round.answers.len() - round.outdated().count();
        // A replica that gives the key up may have got the result after it had streamed the key.
        let moves = self.pending(round.request.op.key).is_some();
        self.config.read_repair == ReadRepair::Blocking
            && (current < self.config.w as usize || moves)
            && !self.bugs.on(Bug::RepairNotAwaited)
    }

    /// Hints, reaping and read repair, after the last answer or a timeout.
    pub(super) fn on_round_end(&mut self, round: &Round, ctx: &mut Ctx) {
        if round.phase != Phase::Read && round.request.op.action != Action::Get {
            self.keep_hints(round, ctx);
        }
        self.start_reaping(round, ctx);
        if round.phase != Phase::Read || self.config.read_repair == ReadRepair::Off {
            return;
        }
        let key = round.request.op.key;
        for node in round.outdated().filter(|node| round.has_replica(*node)) {
            if node == self.me {
                self.store(key, &round.siblings, None, ctx);
            } else {
                ctx.send(node, Message::Repair([(key, round.siblings.clone())].into()));
            }
        }
    }

    /// Writes a new version, which replaces those that its writer has seen.
    fn write(
        &mut self,
        request: &Request<Store>,
        value: Value,
        seen: &CausalContext,
        ctx: &mut Ctx,
    ) {
        let key = request.op.key;
        let stamp = match self.config.conflicts {
            Conflicts::Siblings => self.causal_stamp(key, &seen.clock, ctx.nodes()),
            Conflicts::LastWriteWins => Stamp::Wall { millis: ctx.wall().0 / Span::millis(1).0 },
        };

        let id = ctx.rng().bits();
        let parents = seen.versions.clone();
        let expires = self.config.tombstones == Tombstones::Expire && value.items().is_empty();
        let deleted = expires.then(|| ctx.wall());
        let mut siblings =
            Siblings::of(Version { id, value, stamp, request: request.id, parents, deleted });

        let reply = Reply::Written(siblings.context());
        siblings.merge(&self.own_copy(request, false, ctx));
        self.start_round(request, Phase::Write(reply), siblings, ctx);
    }

    fn causal_stamp(&self, key: Key, seen: &VectorClock, nodes: u32) -> Stamp {
        let local = self.siblings(key).context().clock;
        let counter = local.get(self.me).max(seen.get(self.me)).max(self.counter) + 1;
        let mut past = VectorClock::zero(nodes);
        let overwrites = self.bugs.on(Bug::ClientContextDropped)
            || self.bugs.on(Bug::BlindPutOverwrites) && past.includes(seen);
        past.merge(if overwrites { &local } else { seen });
        if self.bugs.on(Bug::ClockWithoutDot) {
            past.set(self.me, counter - 1);
        }
        if self.bugs.on(Bug::ClockPruned) {
            let writers = (0..nodes).map(NodeId).filter(|node| seen.get(*node) > 0);
            writers.skip(2).for_each(|node| past.set(node, 0));
        }
        Stamp::Causal { dot: (self.me, counter), past }
    }
}

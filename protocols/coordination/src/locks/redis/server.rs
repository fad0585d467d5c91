//! A Redis server: asynchronous replication, `WAIT` and `min-replicas-to-write`.
//!
//! **Source.** `replication.c` of Redis. The whole key stands for the stream of commands, and a primary sends it again
//! when an acknowledgement shows that a replica lacks it.

use super::bugs::{Bug, Bugs};
use super::config::{Config, Layout};
use super::config_file::{ConfigFile, Record};
use super::packet::Packet;
use super::{Message, Redis, View};
use crate::locks::key::{Command, Reply, TimedKey};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, RequestId, Span, Time, VecMap, VecSet};

/// The period of `replicationCron`.
const CRON: Span = Span::secs(1);

/// What a primary knows about a replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct Link {
    /// False while the replica waits for a full synchronisation.
    is_online: bool,
    acked: u64,
    heard: Time,
}

/// A reply that waits in `WAIT`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Waiting {
    id: RequestId,
    reply: Reply,
    offset: u64,
    until: Time,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Server {
    options: Config,
    layout: Layout,
    bugs: Bugs,
    me: NodeId,
    run_id: u64,
    pub key: TimedKey,
    /// The result of the last command. None if it was refused.
    pub result: Option<Reply>,
    /// The server that it replicates. A primary names itself.
    pub follows: NodeId,
    /// Clients ask a sentinel before they connect. So new clients come only if the newest hello names this server.
    announced: View,
    clients: VecSet<NodeId>,
    /// The epoch in which clients were last sent to it, while it is a primary.
    leads: Option<u64>,
    pub history: u64,
    /// The history and the offset at its promotion. A replica that is not ahead of them needs no full synchronisation.
    inherited: Option<(u64, u64)>,
    /// When its primary started the replication, by the primary's clock.
    started: Option<Time>,
    links: VecMap<NodeId, Link>,
    full_sync: Option<Time>,
    waiting: Vec<Waiting>,
    next_cron: Time,
}

impl Server {
    /// Starts a server from its configuration file, which alone survives a restart. At the start of a run, the
    /// replicas are already in sync.
    pub(crate) fn boot(options: &Config, disk: &[Record], ctx: &mut Context<Redis>) -> Server {
        let layout = options.layout(ctx.nodes());
        let is_first = ctx.now() == Time::ZERO;
        let (announced, follows) = ConfigFile::Server.read(disk);
        let run_id = ctx.rng().bits();

        let mut server = Server {
            options: options.clone(),
            layout,
            bugs: Bugs::of(&options.bugs),
            me: ctx.id(),
            run_id,
            key: TimedKey::default(),
            result: None,
            follows: NodeId(follows as u32),
            announced,
            clients: VecSet::new(),
            leads: None,
            // A restarted server starts a history of its own, because it has lost its key.
            history: if is_first { 0 } else { run_id },
            inherited: None,
            started: None,
            links: VecMap::new(),
            full_sync: None,
            waiting: Vec::new(),
            next_cron: ctx.now() + ctx.rng().within(Span::ZERO, CRON),
        };

        // The first primary starts with all of its replicas online.
        if is_first && server.is_primary() {
            for replica in ctx.peers().filter(|node| layout.has_server(*node)) {
                server.links.insert(replica, Link { is_online: true, ..Link::default() });
            }
        }

        server.claim_lead(ctx);
        server.acknowledge(ctx);
        server
    }

    pub(crate) fn is_primary(&self) -> bool {
        self.follows == self.me
    }

    /// All other nodes have a connection to it, as sentinels or for replication.
    pub(crate) fn resets(&self) -> Vec<(NodeId, Message)> {
        let others = (0..self.layout.nodes).map(NodeId).filter(|node| *node != self.me);
        others.map(|node| (node, Message::Packet(Packet::Reset))).collect()
    }

    /// Executes a command of a client. Returns false if the server refuses it.
    pub(crate) fn execute(
        &mut self,
        id: RequestId,
        command: &Command,
        ctx: &mut Context<Redis>,
    ) -> bool {
        // Refuse the command unless this is a primary with enough replicas, which the client can find: the sentinels
        // announce it, or the client is connected already.
        self.result = None;
        let is_found = self.announced.primary == self.me || self.clients.contains(&id.client);
        if !self.is_primary() || !is_found || !self.has_good_replicas(ctx.now()) {
            return false;
        }

        self.clients.insert(id.client);
        let before = self.key.version();
        let reply = self.key.execute(command, ctx.wall(), self.options.owner_retakes);
        let offset = self.key.version();
        self.result = Some(reply.clone());

        // With `WAIT`, the answer to a grant waits for the replicas.
        let grants =
            reply != Reply::No && matches!(command, Command::Take(..) | Command::Extend(_));
        if grants && self.layout.wait_replicas > 0 {
            let until = ctx.now() + self.options.wait_timeout;
            self.waiting.push(Waiting { id, reply, offset, until });
            self.end_waits(ctx);
        } else {
            ctx.reply(id, reply);
        }

        // Send a change to the replicas.
        if offset > before {
            for (replica, _) in self.links.iter().filter(|(_, link)| link.is_online) {
                self.data(None).send(*replica, ctx);
            }
        }
        true
    }

    fn has_good_replicas(&self, now: Time) -> bool {
        // Redis counts the lag in whole seconds.
        let limit = self.options.min_replicas_max_lag + Span::secs(1);
        let is_recent = |link: &Link| now - link.heard < limit || self.bugs.on(Bug::IgnoresLag);
        let good = self.links.values().filter(|link| link.is_online && is_recent(link));
        good.count() >= self.layout.min_replicas as usize
    }

    /// A `WAIT` that fails leaves the key as it is. The client does not know whether the replicas will get it.
    fn end_waits(&mut self, ctx: &mut Context<Redis>) {
        while let Some(first) = self.waiting.first() {
            let has_it =
                |link: &Link| link.acked >= first.offset || self.bugs.on(Bug::WaitCountsLinks);
            let copies = self.links.values().filter(|link| link.is_online && has_it(link)).count();
            if copies >= self.layout.wait_replicas as usize {
                ctx.reply(first.id, first.reply.clone());
            } else if ctx.now() >= first.until || !self.is_primary() {
                ctx.expire(first.id);
            } else {
                return;
            }
            self.waiting.remove(0);
        }
    }

    pub(crate) fn next_timer(&self) -> Time {
        self.waiting.first().map_or(self.next_cron, |first| first.until.min(self.next_cron))
    }

    pub(crate) fn on_timer(&mut self, ctx: &mut Context<Redis>) {
        let now = ctx.now();
        self.end_waits(ctx);
        if now < self.next_cron {
            return;
        }
        self.next_cron = now + CRON;
        self.acknowledge(ctx);
        if self.full_sync.take_if(|due| now >= *due).is_some() {
            let data = self.data(Some(now));
            for (replica, link) in self.links.iter_mut().filter(|(_, link)| !link.is_online) {
                link.is_online = true;
                data.clone().send(*replica, ctx);
            }
        }
    }

    /// Handles a packet from a sentinel or from another server.
    pub(crate) fn on_packet(&mut self, from: NodeId, packet: &Packet, ctx: &mut Context<Redis>) {
        match *packet {
            Packet::Ping => Packet::Pong.send(from, ctx),
            Packet::Reset => _ = self.links.remove(&from),
            Packet::Info => {
                let Server { follows, run_id, .. } = *self;
                Packet::Status { follows, offset: self.key.version(), run_id }.send(from, ctx);
            }

            // Sentinels announce the primary, and change the role of this server.
            Packet::Hello(_, view) if view.epoch > self.announced.epoch => {
                self.announced = view;
                self.store(ctx);
                self.claim_lead(ctx);
            }
            Packet::ReplicaOf(primary) if primary != self.follows => self.follow(primary, ctx),

            // Replication. A replica takes newer data of its history, or the data of a history that started later.
            Packet::Ack { history, offset } if self.is_primary() => {
                self.on_ack(from, history, offset, ctx)
            }
            Packet::Data { history, starts, ref key } if from == self.follows => {
                let continues = history == self.history && key.version() > self.key.version();
                let starts_anew = history != self.history && starts > self.started;
                if continues || starts_anew {
                    self.key = key.clone();
                    self.history = history;
                    self.started = self.started.max(starts);
                }
                if self.layout.wait_replicas > 0 && history == self.history {
                    self.acknowledge(ctx);
                }
            }
            _ => {}
        }
    }

    fn on_ack(&mut self, replica: NodeId, history: u64, offset: u64, ctx: &mut Context<Redis>) {
        let now = ctx.now();
        let is_inherited = self.inherited.is_some_and(|(old, end)| history == old && offset <= end);
        let link = self.links.entry(replica).or_default();
        (link.heard, link.is_online) = (now, history == self.history || is_inherited);
        if !link.is_online {
            link.acked = 0;
            self.full_sync.get_or_insert(now + self.options.repl_diskless_sync_delay);
            return;
        }
        link.acked = link.acked.max(offset);
        if is_inherited || offset < self.key.version() {
            self.data(is_inherited.then_some(now)).send(replica, ctx);
        }
        self.end_waits(ctx);
    }

    /// A sentinel also disconnects the clients. An old primary keeps its key until the full synchronisation.
    fn follow(&mut self, primary: NodeId, ctx: &mut Context<Redis>) {
        (self.follows, self.started, self.full_sync) = (primary, None, None);
        self.store(ctx);
        self.links.clear();
        self.clients.clear();
        self.end_waits(ctx);
        if self.is_primary() {
            self.inherited = Some((self.history, self.key.version()));
            self.history = ctx.rng().bits();
        } else if let Some(epoch) = self.leads.take() {
            ctx.claim(Fact::Follows { epoch: epoch.max(self.announced.epoch) });
        }
        self.claim_lead(ctx);
        self.acknowledge(ctx);
    }

    fn store(&self, ctx: &mut Context<Redis>) {
        ConfigFile::Server.write(self.announced, self.follows.0.into(), ctx);
    }

    fn claim_lead(&mut self, ctx: &mut Context<Redis>) {
        let View { epoch, primary } = self.announced;
        if self.is_primary() && primary == self.me && self.leads.replace(epoch) != Some(epoch) {
            ctx.claim(Fact::Leads { epoch });
        }
    }

    fn acknowledge(&self, ctx: &mut Context<Redis>) {
        if !self.is_primary() {
            Packet::Ack { history: self.history, offset: self.key.version() }
                .send(self.follows, ctx);
        }
    }

    fn data(&self, starts: Option<Time>) -> Packet {
        Packet::Data { history: self.history, starts, key: self.key.clone() }
    }
}

//! One primary in the style of Redis, with replicas and failover as by Sentinel.
//!
//! **Source.** Redis documentation, "Distributed Locks with Redis": why failover is not enough.
//!
//! The primary answers at once, and sends its key to the replicas afterwards. The key is only in memory; the epochs
//! are on disk. This file has the simple failover: when a majority of the nodes misses the primary, they elect one
//! node, which promotes the replica with the most changes. The old primary serves until it hears of this.
//!
//! With `failover = "sentinel"`, a node is a `host` instead, with a `server` and a `sentinel` as in Redis.

mod bugs;
mod config;
mod config_file;
mod failover;
mod host;
mod packet;
mod replica_rules;
mod sentinel;
mod sentinel_rules;
mod server;
mod view;

use crate::session::application::stops_in_time;
pub use config::Config;
#[doc(hidden)]
pub use packet::Packet;

use super::checks::answers::{Answers, KeyServer};
use super::key::{Owner, Reply, TimedKey};
use super::promises::exclusive_under;
use super::service::{Kind, Lock, Op};
use crate::properties::{FAILOVER_RULES, MIN_REPLICAS, ONE_PRIMARY, SENTINEL_RULES, WAIT_RULES};
use config::Mode;
use failover::Failover;
use harness::promise::CRASH_RECOVERY;
use harness::protocol::election_roles;
use harness::{Configured, Description, Protocol, Setup};
use host::Host;
use replica_rules::ReplicaRules;
use sentinel_rules::SentinelRules;
use serde::Serialize;
use sim_core::fault::{FaultKind, Role, Target};
use sim_core::{
    Abilities, Answer, Context, Fact, NodeId, Nodes, Process, Reporting, Request, SettingWarning,
    Span, Time, VecMap, Wording,
};

/// One server is the primary.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Primary;

impl Kind for Primary {}

/// Who the primary is. A higher epoch replaces a lower one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct View {
    epoch: u64,
    primary: NodeId,
}

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Message {
    /// The key of the primary at this time of its clock. Also serves as its heartbeat.
    Replicate(View, Time, TimedKey),
    /// A sentinel misses the primary, and asks for votes in this epoch.
    IsDown(u64),
    /// A vote in this epoch, with the number of changes that the voter's replica has.
    Vote(u64, u64),
    /// The result of a failover.
    Promote(View),
    /// A message with `failover = "sentinel"`.
    Packet(Packet),
}

/// A server with its sentinel.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Redis {
    down_after: Span,
    key: TimedKey,
    /// When the primary sent this state of the key, by its own clock.
    sent: Time,
    view: View,
    /// The last epoch in which it has voted.
    voted: u64,
    heard: Time,
    /// It starts no failover before this time.
    waits_until: Time,
    votes: VecMap<NodeId, u64>,
    owner_retakes: bool,
    /// With `failover = "sentinel"`, it replaces all fields above.
    host: Option<Box<Host>>,
}

impl Process for Redis {
    type Message = Message;
    type Timer = ();
    type Record = (View, u64);
    type Service = Lock<Primary>;
    type Config = Config;

    const KINDS: &'static [&'static str] = &["replicate", "is-down", "vote", "promote"];
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT
        .wording(Wording::DEFAULT.roles("primary", "replica"))
        .status(|redis| Some(redis.status()));
    const ABILITIES: Abilities<Self> = Abilities::<Self>::DEFAULT
        .has_connections(|config| config.resets)
        .resets(|redis| redis.server().map(server::Server::resets).unwrap_or_default());

    fn boot(config: &Config, disk: &[(View, u64)], ctx: &mut Context<Self>) -> Self {
        let (view, voted) = disk.last().copied().unwrap_or_default();
        let mut redis = Redis {
            down_after: config.down_after,
            key: Default::default(),
            sent: Default::default(),
            view,
            voted,
            heard: ctx.now(),
            waits_until: Default::default(),
            votes: Default::default(),
            owner_retakes: config.owner_retakes,
            host: None,
        };

        if with_sentinels(config).is_some() {
            redis.host = Some(Box::new(Host::boot(config, disk, ctx)));
            return redis;
        }

        redis.claim_role(ctx);
        redis.on_timer((), ctx);
        redis
    }

    fn on_request(&mut self, request: &Request<Self::Service>, ctx: &mut Context<Self>) {
        let Op::Lock(command) = &request.op else { return };
        if let Some(host) = &mut self.host {
            return host.on_command(request.id, command, ctx);
        }
        if self.view.primary != ctx.id() {
            return ctx.refuse(request.id, Some(self.view.primary));
        }
        let reply = self.key.execute(command, ctx.wall(), self.owner_retakes);
        let changed = reply != Reply::No;
        ctx.reply(request.id, reply);
        if changed {
            self.replicate(ctx);
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if let Some(host) = &mut self.host {
            return host.on_timer(ctx);
        }
        if self.view.primary == ctx.id() {
            self.replicate(ctx);
        } else if self.misses_primary(ctx) && ctx.now() >= self.waits_until {
            self.vote(self.voted + 1, ctx.id(), ctx);
            ctx.broadcast(Message::IsDown(self.voted));
        }
        // Sentinels that tick in step would split their votes.
        let tick = ctx.rng().within(Span(self.down_after.0 / 10), Span(self.down_after.0 / 5));
        ctx.set_timer((), tick);
    }

    /// Handles a message of the simple failover, or passes a packet to the host.
    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        match *message {
            // A replica copies the key, unless it has a newer copy. An outdated primary learns the current view
            // instead.
            Message::Replicate(view, ..) if view.epoch < self.view.epoch => {
                ctx.send(from, Message::Promote(self.view))
            }
            Message::Replicate(view, sent, ref key) => {
                self.adopt(view, ctx);
                if sent >= self.sent {
                    self.key = key.clone();
                    self.sent = sent;
                    self.heard = ctx.now();
                }
            }

            // A node votes at most once in an epoch, and only if it misses the primary, too.
            Message::IsDown(epoch) if epoch > self.voted && self.misses_primary(ctx) => {
                self.vote(epoch, from, ctx)
            }
            Message::IsDown(_) => ctx.send(from, Message::Promote(self.view)),

            // With the votes of a majority, the candidate promotes the voter with the most changes.
            Message::Vote(epoch, changes) if epoch == self.voted && epoch > self.view.epoch => {
                self.votes.insert(from, changes);
                let has_majority = self.votes.len() > ctx.nodes() as usize / 2;
                let best = self.votes.iter().max_by_key(|(_, changes)| **changes);
                if has_majority && let Some((&primary, _)) = best {
                    self.adopt(View { epoch, primary }, ctx);
                    ctx.broadcast(Message::Promote(self.view));
                }
            }
            Message::Vote(..) => {}
            Message::Promote(view) => self.adopt(view, ctx),

            Message::Packet(ref packet) => {
                if let Some(host) = &mut self.host {
                    host.on_packet(from, packet, ctx);
                }
            }
        }
    }

    /// Random faults draw from the kinds, so a new kind would change stored runs. Heartbeats count as `replicate`.
    fn kind(message: &Message) -> usize {
        match message {
            Message::IsDown(_) | Message::Packet(Packet::IsDown { .. }) => 1,
            Message::Vote(..) | Message::Packet(Packet::Opinion { .. }) => 2,
            Message::Promote(_) | Message::Packet(Packet::ReplicaOf(_)) => 3,
            Message::Replicate(..) | Message::Packet(_) => 0,
        }
    }

    fn state_summary(&self) -> String {
        if let Some(host) = &self.host {
            return host.to_string();
        }
        format!("primary {} in epoch {}, {}", self.view.primary, self.view.epoch, self.key)
    }
}

/// The options, if they select sentinels.
fn with_sentinels(config: &Config) -> Option<&Config> {
    (config.failover == Mode::Sentinel).then_some(config)
}

impl Redis {
    fn server(&self) -> Option<&server::Server> {
        self.host.as_ref()?.server.as_ref()
    }

    fn sentinel(&self) -> Option<&sentinel::Sentinel> {
        self.host.as_ref()?.sentinel.as_ref()
    }

    fn replicate(&self, ctx: &mut Context<Self>) {
        ctx.broadcast(Message::Replicate(self.view, ctx.now(), self.key.clone()));
    }

    fn misses_primary(&self, ctx: &Context<Self>) -> bool {
        self.view.primary != ctx.id() && ctx.now() - self.heard >= self.down_after
    }

    fn vote(&mut self, epoch: u64, sentinel: NodeId, ctx: &mut Context<Self>) {
        (self.voted, self.waits_until) = (epoch, ctx.now() + Span(self.down_after.0 / 2));
        self.votes.clear();
        self.store(ctx);
        ctx.send(sentinel, Message::Vote(epoch, self.key.version()));
    }

    fn adopt(&mut self, view: View, ctx: &mut Context<Self>) {
        if view.epoch > self.view.epoch {
            (self.view, self.voted) = (view, self.voted.max(view.epoch));
            (self.sent, self.heard) = (Time::ZERO, ctx.now());
            self.store(ctx);
            self.claim_role(ctx);
        }
    }

    fn store(&self, ctx: &mut Context<Self>) {
        ctx.append((self.view, self.voted));
        ctx.sync();
    }

    fn claim_role(&self, ctx: &mut Context<Self>) {
        let View { epoch, primary } = self.view;
        ctx.claim(if primary == ctx.id() {
            Fact::Leads { epoch }
        } else {
            Fact::Follows { epoch }
        });
    }
}

impl KeyServer for Redis {
    type Kind = Primary;

    fn holder(&self) -> Option<(Owner, Span)> {
        self.server().map_or(&self.key, |server| &server.key).holder()
    }
    fn owner_retakes(config: &Config) -> bool {
        config.owner_retakes
    }
    fn is_durable(&self) -> bool {
        false
    }
    fn has_copied(&self, message: &Message) -> bool {
        match message {
            Message::Replicate(view, _, key) => *view == self.view && *key == self.key,
            Message::Packet(Packet::Data { history, key, .. }) => {
                self.server().is_some_and(|server| server.history == *history && server.key == *key)
            }
            _ => false,
        }
    }
    fn withheld(&self) -> Option<Answer<Reply>> {
        Some(self.server()?.result.clone().map_or(Answer::Refused(None), Answer::Done))
    }
}

impl Protocol for Redis {
    type Safety = (Answers, Failover, SentinelRules, ReplicaRules);

    fn about() -> &'static str {
        "a lock on one Redis primary, with asynchronous replicas and failover"
    }

    /// Declares the promises and limits of Redis, with the simple failover or with sentinels.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let sentinels = with_sentinels(config);
        let waits = sentinels.is_some_and(|deployment| deployment.wait_replicas > 0);
        let needs_replicas =
            sentinels.is_some_and(|deployment| deployment.min_replicas_to_write > 0);

        // TILT mode and the correction of roles take up to a minute. Several elections in a row can fail.
        let sentinel_recovery = sentinels.map_or(Span::ZERO, |options| {
            let election = options.failover_timeout * 2 + Span::secs(10);
            Span::secs(60) + election * 4 + options.repl_diskless_sync_delay * 2
        });

        // The lock is exclusive only under faults that can neither restart the primary nor start a failover.
        let harmless_faults =
            [FaultKind::Duplicate, FaultKind::SlowDisk, FaultKind::FullDisk, FaultKind::ClockDrift];
        exclusive_under::<Self>(&harmless_faults)
            .promise_if(sentinels.is_none(), CRASH_RECOVERY, &[FAILOVER_RULES])
            .promise(CRASH_RECOVERY, &[ONE_PRIMARY])
            .promise_if(sentinels.is_some(), CRASH_RECOVERY, &[SENTINEL_RULES])
            .promise_if(waits, CRASH_RECOVERY, &[WAIT_RULES])
            .promise_if(needs_replicas, CRASH_RECOVERY, &[MIN_REPLICAS])
            .max_delay(Span(config.down_after.0 / 2), "down-after")
            .deadline(ONE_PRIMARY, |(_, failover, ..), _, healed| {
                let missing = || "the nodes did not agree on a live primary".to_owned();
                (failover.agreed < Some(healed)).then(missing)
            })
            // Each of these properties applies only to the deployments that have its mechanism.
            .only_if(sentinels.is_none(), &[FAILOVER_RULES])
            .only_when(|setup| setup.settings.nodes > 1, &[FAILOVER_RULES, ONE_PRIMARY])
            .only_when(
                |setup| layout(setup).is_some_and(|used| used.servers > 1),
                &[SENTINEL_RULES],
            )
            .only_when(
                |setup| layout(setup).is_some_and(|used| used.wait_replicas > 0),
                &[WAIT_RULES],
            )
            .only_when(
                |setup| layout(setup).is_some_and(|used| used.min_replicas > 0),
                &[MIN_REPLICAS],
            )
            // The targets of faults, the times of a run, and the checks of the options.
            .roles(&[election_roles(), vec![("primary", Target::The(Role::Leader))]].concat())
            .can_make_progress(can_make_progress)
            .recovery_time(move |_| config.down_after * 5 + Span::secs(10) + sentinel_recovery)
            .timeouts(&[("down-after", config.down_after)])
            .shortest_timer(Span(config.down_after.0 / 10))
            .validate(|options| options.complaint())
            .warnings(warnings)
            .connect(|config, clients| config.holders_continue = !stops_in_time(&clients.policy))
            .bugs(|config| &mut config.bugs)
    }
}

fn layout(setup: &Setup<'_, Redis>) -> Option<config::Layout> {
    with_sentinels(setup.config).map(|options| options.layout(setup.settings.nodes))
}

/// With sentinels: enough of them for a failover, and a server with the replicas that it needs.
fn can_make_progress(nodes: &Nodes<Redis>) -> bool {
    let Some(options) = with_sentinels(nodes.config()) else {
        return nodes.live().count() > nodes.len() / 2;
    };
    let layout = options.layout(nodes.len() as u32);
    let servers = nodes.live().filter_map(|(_, redis)| redis.server()).count() as u32;
    let sentinels = nodes.live().filter_map(|(_, redis)| redis.sentinel()).count() as u32;
    servers > layout.wait_replicas.max(layout.min_replicas)
        && sentinels >= layout.quorum.max(layout.sentinels / 2 + 1)
}

fn warnings(setup: &Setup<'_, Redis>) -> Vec<SettingWarning> {
    if let Some(options) = with_sentinels(setup.config) {
        let mut all = options.warnings(setup.settings.nodes);
        if options.wait_replicas > 0
            && setup.clients.is_some_and(|clients| clients.timeout <= options.wait_timeout)
        {
            let why = "a worker retries its request for the lock after clients.timeout, and is then \
                       blocked by its own key; write a shorter wait-timeout or a longer clients.timeout";
            all.push(SettingWarning::changed("wait-timeout", "clients.timeout", why));
        }
        return all;
    }
    let ignored = || SettingWarning::ignored("down-after", "a single server has no failover");
    Vec::from_iter((setup.settings.nodes == 1).then(ignored))
}

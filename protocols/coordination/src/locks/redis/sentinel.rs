//! A sentinel: it watches the servers, and agrees with the other sentinels on a failover.
//!
//! **Source.** `sentinel.c` of Redis, which also has the constants. The length of a failover depends on the order of
//! the steps in [`Sentinel::tick`]: each phase takes a tick, and the leader learns of the promotion only from `INFO`.

use super::bugs::{Bug, Bugs};
use super::config::{Config, Layout};
use super::config_file::{ConfigFile, Record};
use super::packet::Packet;
use super::{Message, Redis, View};
use serde::Serialize;
use sim_core::{Context, NodeId, Span, Time, VecMap, VecSet};
use std::cmp::Reverse;

const PING_PERIOD: Span = Span::secs(1);
const INFO_PERIOD: Span = Span::secs(10);
/// For replicas, while the primary is down.
const FAST_INFO_PERIOD: Span = Span::secs(1);
const HELLO_PERIOD: Span = Span::secs(2);
const ASK_PERIOD: Span = Span::secs(1);
/// How long an opinion counts, and how old the replies of a replica may be when it is selected.
const VALIDITY: Span = Span::secs(5);
const ELECTION_TIMEOUT: Span = Span::secs(10);
const MAX_DESYNC: Span = Span::secs(1);
const TILT_TRIGGER: Span = Span::secs(2);
const TILT_PERIOD: Span = Span::secs(30);

/// What a sentinel knows about a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct Watched {
    next_ping: Time,
    /// The oldest ping without a reply.
    unanswered: Option<Time>,
    last_pong: Time,
    /// Subjectively down.
    is_down: bool,
    went_down: Option<Time>,
    info_asked: Option<Time>,
    last_info: Option<Time>,
    follows: NodeId,
    follows_since: Time,
    offset: u64,
    run_id: u64,
}

/// The last reply of another sentinel.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Opinion {
    at: Time,
    is_down: bool,
    vote: Option<(u64, NodeId)>,
}

/// The step of its own failover.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum Phase {
    Idle,
    Electing,
    Elected,
    Selected(NodeId),
    Promoting(NodeId),
    /// These replicas do not follow the new primary yet.
    Reconfiguring(VecSet<NodeId>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Sentinel {
    down_after: Span,
    failover_timeout: Span,
    layout: Layout,
    bugs: Bugs,
    pub view: View,
    /// The highest epoch that it has heard of.
    epoch: u64,
    /// The last epoch in which it has voted.
    voted: u64,
    vote: Option<NodeId>,
    servers: Vec<Watched>,
    opinions: VecMap<NodeId, Opinion>,
    pub phase: Phase,
    pub failover_epoch: u64,
    phase_ends: Time,
    next_failover: Time,
    next_hello: Time,
    pub next_tick: Time,
    /// The wall clock at the last tick.
    last_tick: Time,
    /// In TILT mode, after a pause or a jump of its clock, it only collects information.
    tilt_ends: Time,
}

fn is_older(time: Option<Time>, age: Span, now: Time) -> bool {
    time.is_none_or(|time| now - time > age)
}

impl Sentinel {
    /// Starts a sentinel with the view and the vote from its configuration file.
    pub(crate) fn boot(options: &Config, disk: &[Record], ctx: &mut Context<Redis>) -> Sentinel {
        let down_after = options.down_after;
        let now = ctx.now();
        let (view, voted) = ConfigFile::Sentinel.read(disk);

        let mut sentinel = Sentinel {
            down_after,
            failover_timeout: options.failover_timeout,
            layout: options.layout(ctx.nodes()),
            bugs: Bugs::of(&options.bugs),
            // The configuration file keeps these across a restart.
            view,
            epoch: voted.max(view.epoch),
            voted,
            vote: None,
            // The sentinel has no contacts and no failover yet, and all periodic tasks are due.
            servers: Vec::new(),
            opinions: VecMap::new(),
            phase: Phase::Idle,
            failover_epoch: 0,
            phase_ends: now,
            next_failover: now,
            next_hello: now,
            next_tick: now,
            last_tick: ctx.wall(),
            tilt_ends: now,
        };
        sentinel.switch(view, now);

        if now == Time::ZERO {
            // The sentinels have run for a while, so their periods are out of step.
            let next_ping = now + ctx.rng().within(Span::ZERO, PING_PERIOD.min(down_after));
            sentinel.servers.iter_mut().for_each(|server| server.next_ping = next_ping);
            sentinel.next_hello = now + ctx.rng().within(Span::ZERO, HELLO_PERIOD);
        }
        sentinel
    }

    /// Adopts a configuration, and forgets all that it knew about the servers.
    fn switch(&mut self, view: View, now: Time) {
        let unknown = Watched {
            last_pong: now,
            follows: view.primary,
            follows_since: now,
            ..Watched::default()
        };
        self.servers = vec![unknown; self.layout.servers as usize];
        self.opinions.clear();
        (self.view, self.phase, self.next_failover) = (view, Phase::Idle, now);
    }

    fn store(&self, ctx: &mut Context<Redis>) {
        ConfigFile::Sentinel.write(self.view, self.voted, ctx);
    }

    fn primary(&self) -> &Watched {
        &self.servers[self.view.primary.index()]
    }

    /// Whether the primary is subjectively down.
    pub(crate) fn misses_primary(&self) -> bool {
        self.primary().is_down
    }

    fn is_objectively_down(&self) -> bool {
        let others = self.opinions.values().filter(|opinion| opinion.is_down).count();
        self.misses_primary() && others + 1 >= self.layout.quorum as usize
    }

    /// Runs the periodic tasks: detects failures, advances a failover, pings the servers and sends hellos.
    pub(crate) fn tick(&mut self, ctx: &mut Context<Redis>) {
        let now = ctx.now();
        let wall = ctx.wall();

        // The random frequency of 10 to 19 Hz keeps the sentinels from splitting their votes.
        self.next_tick = now + Span::millis(1_000 / (10 + ctx.rng().below(10)));

        // After a jump of the clock or a long pause, the sentinel cannot trust its timeouts. It enters TILT mode.
        if wall < self.last_tick || wall - self.last_tick > TILT_TRIGGER {
            self.tilt_ends = now + TILT_PERIOD;
        }
        self.last_tick = wall;

        // In TILT mode, it only watches and takes no action.
        if now >= self.tilt_ends {
            self.find_silent_servers(now);
            self.opinions.retain(|_, opinion| now - opinion.at <= VALIDITY);
            let starts = self.phase == Phase::Idle
                && now >= self.next_failover
                && self.is_objectively_down();
            if starts {
                self.start_failover(ctx);
            }
            self.advance_failover(ctx);
            self.ask_sentinels(starts, ctx);
        }

        self.probe_servers(ctx);

        // Hellos spread the newest configuration.
        if now >= self.next_hello {
            self.next_hello = now + HELLO_PERIOD;
            let hello = Packet::Hello(self.epoch, self.view);
            if self.layout.has_server(ctx.id()) {
                hello.clone().send(ctx.id(), ctx);
            }
            ctx.broadcast(Message::Packet(hello));
        }
    }

    fn probe_servers(&mut self, ctx: &mut Context<Redis>) {
        let now = ctx.now();
        let is_urgent = self.phase != Phase::Idle || self.is_objectively_down();
        for (node, server) in (0..).map(NodeId).zip(&mut self.servers) {
            let is_fast = is_urgent && node != self.view.primary;
            let period = if is_fast { FAST_INFO_PERIOD } else { INFO_PERIOD };
            if is_older(server.last_info, period, now)
                && is_older(server.info_asked, FAST_INFO_PERIOD, now)
            {
                server.info_asked = Some(now);
                Packet::Info.send(node, ctx);
            }
            if now >= server.next_ping {
                server.next_ping = now + Span(PING_PERIOD.min(self.down_after).0 / 2);
                server.unanswered.get_or_insert(now);
                Packet::Ping.send(node, ctx);
            }
        }
    }

    fn find_silent_servers(&mut self, now: Time) {
        let limit = Span(self.down_after.0 / if self.bugs.on(Bug::DownTooEarly) { 2 } else { 1 });
        for (node, server) in (0..).map(NodeId).zip(&mut self.servers) {
            let is_demoted = node == self.view.primary
                && server.follows != node
                && now - server.follows_since > self.down_after + INFO_PERIOD * 2;
            let is_down = is_demoted || server.unanswered.is_some_and(|ping| now - ping > limit);
            if is_down && !server.is_down {
                server.went_down = Some(now);
            }
            server.is_down = is_down;
        }
    }

    fn ask_sentinels(&self, at_once: bool, ctx: &mut Context<Redis>) {
        if !self.misses_primary() {
            return;
        }
        let me = ctx.id();
        let now = ctx.now();
        let epoch = (self.phase == Phase::Electing).then_some(self.failover_epoch);
        for other in self.layout.sentinel_nodes().filter(|node| *node != me) {
            if at_once || is_older(self.opinions.get(&other).map(|last| last.at), ASK_PERIOD, now) {
                Packet::IsDown { primary: self.view.primary, epoch }.send(other, ctx);
            }
        }
    }

    fn start_failover(&mut self, ctx: &mut Context<Redis>) {
        self.failover_epoch = self.epoch + 1;
        let start = self.give_vote(self.failover_epoch, ctx.id(), ctx);
        self.phase = Phase::Electing;
        self.phase_ends = start + ELECTION_TIMEOUT.min(self.failover_timeout);
    }

    /// Returns the time that counts as the start of this failover.
    fn give_vote(&mut self, epoch: u64, sentinel: NodeId, ctx: &mut Context<Redis>) -> Time {
        (self.epoch, self.voted, self.vote) = (epoch, epoch, Some(sentinel));
        self.store(ctx);
        let start = ctx.now() + ctx.rng().within(Span::ZERO, MAX_DESYNC);
        self.next_failover = start + self.failover_timeout * 2;
        start
    }

    fn advance_failover(&mut self, ctx: &mut Context<Redis>) {
        let now = ctx.now();
        self.phase = match self.phase {
            Phase::Electing if self.has_won(ctx.id()) => Phase::Elected,
            Phase::Elected => self.best_replica(now).map_or(Phase::Idle, Phase::Selected),
            Phase::Selected(replica) => {
                Packet::ReplicaOf(replica).send(replica, ctx);
                self.phase_ends = now + self.failover_timeout;
                Phase::Promoting(replica)
            }
            Phase::Reconfiguring(ref left)
                if left.iter().all(|node| self.servers[node.index()].is_down) =>
            {
                Phase::Idle
            }
            _ if now > self.phase_ends => Phase::Idle,
            _ => return,
        };
    }

    fn has_won(&self, me: NodeId) -> bool {
        let Layout { sentinels, quorum, .. } = self.layout;
        let needed =
            if self.bugs.on(Bug::QuorumElects) { quorum } else { quorum.max(sentinels / 2 + 1) };
        let votes = self.opinions.values().filter(|opinion| opinion.vote == Some((self.epoch, me)));
        self.epoch == self.failover_epoch && votes.count() + 1 >= needed as usize
    }

    fn best_replica(&self, now: Time) -> Option<NodeId> {
        let validity = if self.misses_primary() { VALIDITY } else { INFO_PERIOD * 3 };
        let fit = (0..).map(NodeId).zip(&self.servers).filter(|(node, server)| {
            let is_up = !server.is_down && now - server.last_pong <= VALIDITY;
            *node != self.view.primary && is_up && !is_older(server.last_info, validity, now)
        });
        let offset =
            |server: &Watched| if self.bugs.on(Bug::IgnoresOffsets) { 0 } else { server.offset };
        fit.min_by_key(|(_, server)| (Reverse(offset(server)), server.run_id)).map(|(node, _)| node)
    }

    /// Handles a packet from a server or from another sentinel.
    pub(crate) fn on_packet(&mut self, from: NodeId, packet: &Packet, ctx: &mut Context<Redis>) {
        let now = ctx.now();
        match *packet {
            Packet::Pong => {
                let server = &mut self.servers[from.index()];
                server.unanswered = None;
                server.last_pong = now;
                server.next_ping = now + PING_PERIOD.min(self.down_after);
            }
            // The sentinel tries to connect again at once, and this attempt counts as a ping.
            Packet::Reset => {
                let server = &mut self.servers[from.index()];
                server.next_ping = now;
                server.last_info = None;
            }

            // A server answers `INFO` with its role and its offset.
            Packet::Status { follows, offset, run_id } => {
                let server = &mut self.servers[from.index()];
                if server.follows != follows {
                    server.follows = follows;
                    server.follows_since = now;
                }
                server.last_info = Some(now);
                server.offset = offset;
                server.run_id = run_id;

                if now >= self.tilt_ends && from != self.view.primary {
                    self.on_status(from, follows, ctx);
                }
            }

            // The configuration with the highest epoch wins.
            Packet::Hello(epoch, view) => {
                self.epoch = self.epoch.max(epoch);
                if view.epoch > self.view.epoch {
                    self.switch(view, now);
                    self.store(ctx);
                }
            }

            Packet::IsDown { primary, epoch } => self.on_is_down(from, primary, epoch, ctx),

            // An opinion without a vote does not erase an earlier vote.
            Packet::Opinion { primary, is_down, vote } if primary == self.view.primary => {
                let vote = vote.max(self.opinions.get(&from).and_then(|last| last.vote));
                self.opinions.insert(from, Opinion { at: now, is_down, vote });
            }
            _ => {}
        }
    }

    /// Answers a sentinel that asks whether `primary` is down. With an epoch, it also asks for a vote.
    fn on_is_down(
        &mut self,
        from: NodeId,
        primary: NodeId,
        epoch: Option<u64>,
        ctx: &mut Context<Redis>,
    ) {
        let is_same = primary == self.view.primary;

        // Vote once in each epoch, even if this sentinel does not miss the primary itself.
        let mut vote = None;
        if is_same && let Some(epoch) = epoch {
            let may_vote =
                epoch >= self.epoch && (epoch > self.voted || self.bugs.on(Bug::VotesTwice));
            if may_vote {
                self.give_vote(epoch, from, ctx);
            }
            vote = self.vote.map(|sentinel| (self.voted, sentinel));
        }

        let is_down = is_same && self.misses_primary() && ctx.now() >= self.tilt_ends;
        Packet::Opinion { primary, is_down, vote }.send(from, ctx);
    }

    /// Handles the role that a server reports which should be a replica. A primary reports that it follows itself.
    /// A command that was lost is sent again, as TCP would.
    fn on_status(&mut self, node: NodeId, follows: NodeId, ctx: &mut Context<Redis>) {
        let primary = self.view.primary;
        match &mut self.phase {
            // A failover waits until the selected replica reports that it is a primary.
            Phase::Promoting(replica) if *replica == node && follows == node => {
                self.announce(node, ctx)
            }
            Phase::Promoting(replica) if *replica == node => {
                Packet::ReplicaOf(node).send(node, ctx)
            }

            // Then the other replicas must follow the new primary.
            Phase::Reconfiguring(left) if follows == primary => _ = left.remove(&node),
            Phase::Reconfiguring(left) if left.contains(&node) => {
                Packet::ReplicaOf(primary).send(node, ctx)
            }

            // In all other cases, correct a server with a wrong role.
            _ if follows == primary => {}
            _ if follows == node && self.bugs.on(Bug::OldPrimaryStays) => {}
            _ => self.correct_role(node, follows, ctx),
        }
    }

    /// Orders a server with a wrong role to follow the primary, if the primary looks healthy.
    fn correct_role(&self, node: NodeId, follows: NodeId, ctx: &mut Context<Redis>) {
        let now = ctx.now();
        let primary = self.view.primary;
        let contact = self.primary();
        let is_healthy = !contact.is_down
            && contact.follows == primary
            && !is_older(contact.last_info, INFO_PERIOD * 2, now);

        // Wait first, because the server may follow a newer configuration, which a hello would bring in this time.
        let wait = if follows == node { HELLO_PERIOD * 4 } else { self.failover_timeout };
        let server = &self.servers[node.index()];
        if is_healthy && is_older(server.went_down, wait, now) && now - server.follows_since > wait
        {
            Packet::ReplicaOf(primary).send(node, ctx);
        }
    }

    /// The promotion has worked. The old primary gets no command now: it seems to be down.
    fn announce(&mut self, primary: NodeId, ctx: &mut Context<Redis>) {
        let now = ctx.now();
        let old = self.view.primary;
        self.switch(View { epoch: self.failover_epoch, primary }, now);
        self.store(ctx);
        let mut left = VecSet::new();
        for replica in
            (0..self.layout.servers).map(NodeId).filter(|node| ![old, primary].contains(node))
        {
            Packet::ReplicaOf(primary).send(replica, ctx);
            left.insert(replica);
        }
        (self.phase, self.phase_ends) = (Phase::Reconfiguring(left), now + self.failover_timeout);
        self.next_hello = now;
    }
}

//! A server: Raft among the servers of one data center, and what its leader writes to the catalog.

use super::election::Election;
use super::message::{Message, Rpc, Timer};
use super::waiting::{Held, Waiting};
use super::{Agent, RETRY};
use crate::consul::Config;
use crate::consul::api::{Call, Op, Registry, Reply, SessionId, Update};
use crate::consul::bugs::Bug;
use crate::consul::catalog::Catalog;
use crate::consul::clients::load::Watch;
use crate::consul::layout::{Dc, Layout, host, service};
use crate::consul::rules::Rules;
use crate::swim::message::Status;
use consensus::raft::message::{Message as RaftMessage, Record, Timer as RaftTimer};
use consensus::raft::{Raft, Role};
use serde::Serialize;
use sim_core::context::Target;
use sim_core::{
    Answer, Claim, Context, Effect, Fact, NodeId, Process, Request, RequestId, Span, Time, VecMap,
};
use std::cell::Cell;

type Log = Raft<Catalog>;

/// The history needs a unique number for each update of a term. Raft numbers timeouts from 1, a leader numbers its
/// other updates from here, and the next data center starts after both ranges.
const NUMBERS: u32 = 100_000_000;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Server {
    pub raft: Log,
    group: Group,
    updates: u32,
    /// Only with the timers of HashiCorp's Raft.
    election: Option<Election>,
    pub hold_timeout: Span,
    pub leaderless: Waiting,
    pub blocked: Waiting,
    misses_changes: bool,
    /// The number of services, if the catalog needs their names.
    services: Option<u32>,
    /// Only if a new leader does not restart lock-delays: when each one ends, and the last term in which this server
    /// led and took care of its end.
    delays: Option<VecMap<SessionId, (Time, u64)>>,
}

/// The servers of a data center. Raft knows each of them by its place in the list.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Group {
    dc: Dc,
    servers: Vec<NodeId>,
    own_place: NodeId,
    /// By client: its blocking query that was not held, because the access rules at this server forbade it.
    forbidden: VecMap<NodeId, RequestId>,
}

fn place(servers: &[NodeId], node: NodeId) -> Option<NodeId> {
    servers.iter().position(|server| *server == node).map(|place| NodeId(place as u32))
}

impl Group {
    /// Runs code of Raft. With `contact`, it does not restart the election timer, but notes that it wanted to.
    fn run<R>(
        &self,
        ctx: &mut Context<Agent>,
        contact: Option<&Cell<bool>>,
        code: impl FnOnce(&mut Context<Log>) -> R,
    ) -> R {
        let size = self.servers.len() as u32;
        let nodes = ctx.nodes();
        ctx.lend_as(self.own_place, size, code, |effect| match (effect, contact) {
            (Effect::SetTimer { timer: RaftTimer::Election, .. }, Some(contact)) => {
                contact.set(true);
                Vec::new()
            }
            (effect, _) => self.translate(effect, nodes),
        })
    }

    /// Translates an effect of Raft, which knows only the places of its group, into the effects of the agent.
    fn translate(&self, effect: Effect<Log>, nodes: u32) -> Vec<Effect<Agent>> {
        let send = |to, message| Effect::Send { to: Target::One(to), message };
        let translated = match effect {
            // Messages go to the servers at these places.
            Effect::Send { to: Target::One(to), message } => {
                send(self.servers[to.index()], Message::Raft(message))
            }
            Effect::Send { to: Target::Peers, message } => {
                let own = self.servers[self.own_place.index()];
                let peers = self.servers.iter().filter(|server| **server != own);
                return peers.map(|to| send(*to, Message::Raft(message.clone()))).collect();
            }

            // An answer goes to the agent of its client. The leader's own proposals need none.
            Effect::Reply { id, .. } if id.client.names_a_leader() => return Vec::new(),
            // Newer rules allow the query, so it may have to wait. The client asks again.
            Effect::Reply { id, answer: Answer::Done(Reply::Entry(..) | Reply::Service(..)) }
                if self.forbidden.get(&id.client) == Some(&id) =>
            {
                send(host(id.client, nodes), Message::Answer(id, Answer::Refused(None)))
            }
            Effect::Reply { id, answer } => {
                send(host(id.client, nodes), Message::Answer(id, answer))
            }

            // Claims and proposals get numbers that are unique among all data centers.
            Effect::Claim(claim) => {
                return Vec::from_iter(self.claim(claim.fact).map(Effect::Claim));
            }
            Effect::Propose { id, op } => {
                Effect::Propose { id: RequestId { number: self.unique(id.number), ..id }, op }
            }

            // Timers and the disk are those of the agent.
            Effect::SetTimer { timer, after } => {
                Effect::SetTimer { timer: Timer::Raft(timer), after }
            }
            Effect::CancelTimer { timer } => Effect::CancelTimer { timer: Timer::Raft(timer) },
            Effect::Append { file, record } => Effect::Append { file, record },
            Effect::Rewrite { file, records } => Effect::Rewrite { file, records },
            Effect::Sync => Effect::Sync,
            Effect::Foreign(effect) => Effect::Foreign(effect),
        };
        vec![translated]
    }

    /// Roles and common measures describe one log, that of the primary data center. Another one only reports its order
    /// of requests, for the check of linearizability.
    fn claim(&self, mut fact: Fact) -> Option<Claim> {
        match &mut fact {
            Fact::Executes { client, number, .. } if NodeId::client(*client).names_a_leader() => {
                *number = self.unique(*number);
            }
            Fact::Executes { .. } => {}
            _ if self.dc == Dc::PRIMARY => {}
            _ => return None,
        }
        Some(Claim { group: self.dc.0 as u16, fact })
    }

    fn unique(&self, number: u32) -> u32 {
        number + self.dc.0 * 2 * NUMBERS
    }
}

impl Server {
    /// Starts the server of this node, if the layout has one here.
    pub(crate) fn start(
        config: &Config,
        layout: Layout,
        disk: &[Record<Catalog>],
        ctx: &mut Context<Agent>,
    ) -> Option<Server> {
        // Raft knows the servers of a data center only by their places in its group.
        let dc = layout.dc(ctx.id());
        let servers = layout.servers(dc);
        let own_place = place(&servers, ctx.id())?;
        let group = Group { dc, own_place, servers, forbidden: VecMap::new() };

        let options = &config.tuning;

        // With `raft-multiplier`, elections follow the timers of HashiCorp's Raft.
        let timeout = options.raft_timeout();
        let raft_config = match timeout {
            Some(timeout) => Election::raft(timeout, config.raft()),
            None => config.raft(),
        };
        let raft = group.run(ctx, None, |ctx| Raft::boot(&raft_config, disk, ctx));

        ctx.set_timer(Timer::Reconcile, RETRY);
        let names_services = options.services > 1 || config.load.watch == Watch::Service;
        let mut server = Server {
            raft,
            group,
            updates: 0,
            election: timeout.map(|timeout| Election::start(timeout, ctx)),
            hold_timeout: options.rpc_hold_timeout,
            leaderless: Waiting::default(),
            blocked: Waiting::default(),
            misses_changes: config.has(Bug::QueryMissesChange),
            services: names_services.then_some(options.services),
            delays: (!options.lock_delay_restarts).then(VecMap::new),
        };

        server.note_delays(ctx.now());
        Some(server)
    }

    fn run(&mut self, ctx: &mut Context<Agent>, code: impl FnOnce(&mut Log, &mut Context<Log>)) {
        let old = (self.raft.role(), self.raft.term());
        let applied = self.raft.last_applied();
        let contact = Cell::new(false);
        self.group
            .run(ctx, self.election.as_ref().map(|_| &contact), |ctx| code(&mut self.raft, ctx));
        if let Some(election) = &mut self.election {
            election.follow(old, (self.raft.role(), self.raft.term()), contact.get(), ctx);
        }
        if self.raft.last_applied() > applied {
            self.note_delays(ctx.now());
            let catalog = self.raft.service();
            let ready = self
                .blocked
                .take(&|held| !catalog.blocks(&held.request.op) && !self.misses_changes);
            self.answer_queries(ready, ctx);
        }
    }

    fn request(&mut self, request: &Request<Catalog>, ctx: &mut Context<Agent>) {
        if let Op::Call(_, token, call @ Call::Watch(..)) = &request.op {
            match self.raft.service().allows(*token, call) {
                true => self.group.forbidden.retain(|_, id| *id != request.id),
                false => _ = self.group.forbidden.insert(request.id.client, request.id),
            }
        }
        self.run(ctx, |raft, ctx| raft.on_request(request, ctx));
    }

    fn answer_queries(&mut self, ready: Vec<Held>, ctx: &mut Context<Agent>) {
        ready.iter().for_each(|held| self.request(&held.request, ctx));
    }

    /// Raft ends the lock-delays that start while this server leads.
    fn note_delays(&mut self, now: Time) {
        let led = if self.leads() { self.raft.term() } else { 0 };
        let Some(known) = &mut self.delays else { return };
        let running = self.raft.service().delays();
        known.retain(|id, _| running.contains_key(id));
        for (id, session) in &running {
            known.entry(*id).or_insert((now + session.terms.lock_delay, led));
        }
    }

    /// Ends the lock-delays that started before this server became the leader.
    fn end_delays(&mut self, ctx: &mut Context<Agent>) {
        let term = self.raft.term();
        let now = ctx.now();
        while let Some(known) = &mut self.delays
            && let Some((&id, (_, led))) =
                known.iter_mut().find(|(_, (end, led))| *end <= now && *led != term)
        {
            *led = term;
            self.propose(Update::EndDelay(id), ctx);
        }
    }

    pub(crate) fn on_timer(&mut self, timer: RaftTimer, ctx: &mut Context<Agent>) {
        if timer == RaftTimer::Election
            && self.election.as_ref().is_some_and(|election| !election.is_due(ctx))
        {
            return;
        }
        self.run(ctx, |raft, ctx| raft.on_timer(timer, ctx));
        if timer == RaftTimer::Heartbeat && self.leads() {
            self.end_delays(ctx);
        }
    }

    pub(crate) fn on_message(
        &mut self,
        from: NodeId,
        message: &RaftMessage<Catalog>,
        ctx: &mut Context<Agent>,
    ) {
        let stands_by_leader =
            self.election.is_some() && self.leader().is_some_and(|leader| leader != from);
        if stands_by_leader && matches!(message, RaftMessage::RequestVote(_)) {
            return;
        }
        if let Some(from) = place(&self.group.servers, from) {
            self.run(ctx, |raft, ctx| raft.on_message(from, message, ctx));
        }
    }

    pub(crate) fn leads(&self) -> bool {
        self.raft.role() == Role::Leader
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.raft.leader().map(|place| self.group.servers[place.index()])
    }

    pub(crate) fn handle(&mut self, rpc: Rpc, ctx: &mut Context<Agent>) {
        match rpc {
            Rpc::Call(request) => match request.op {
                Op::Call(.., Call::Watch(.., wait))
                    if wait > Span::ZERO && self.raft.service().blocks(&request.op) =>
                {
                    self.blocked.hold(Held { request, hops: 0, until: ctx.now() + wait });
                }
                _ => self.request(&request, ctx),
            },
            Rpc::Report(node, registry) if *self.raft.service().registry(node) == registry => {
                ctx.send(node, Message::Listed(registry));
            }
            Rpc::Report(node, registry) => self.propose(self.registration(node, registry), ctx),
        }
    }

    fn registration(&self, node: NodeId, registry: Registry) -> Update {
        let Some(services) = self.services else { return Update::Instances(node, registry) };
        let named = |(instance, passes)| (instance, (service(instance, services), passes));
        Update::Services(node, registry.into_iter().map(named).collect())
    }

    pub(crate) fn send_rules(&self, to: NodeId, known: u64, ctx: &mut Context<Agent>) {
        let rules = &self.raft.service().rules;
        if rules.version > known {
            ctx.send(to, Message::Rules(rules.clone()));
        }
    }

    pub(crate) fn copy_rules(&mut self, rules: &Rules, ctx: &mut Context<Agent>) {
        if self.leads() {
            self.propose(Update::CopyRules(rules.clone()), ctx);
        }
    }

    fn propose(&mut self, update: Update, ctx: &mut Context<Agent>) {
        self.updates += 1;
        let id = RequestId {
            client: NodeId::leader_of(self.raft.term()),
            number: NUMBERS + self.updates,
        };
        let op = Op::Update(self.group.dc, update);
        self.run(ctx, |raft, ctx| {
            ctx.propose(id, op.clone());
            raft.on_request(&Request { id, oldest: 0, op }, ctx);
        });
    }
}

impl Agent {
    /// The leader copies SWIM's verdicts into the catalog; a suspect stays as it is. Outside the primary data center,
    /// it also asks for new access rules. Each server answers the blocking queries whose time is over.
    pub(super) fn reconcile(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(Timer::Reconcile, RETRY);

        let Some(server) = &mut self.server else { return };
        let now = ctx.now();
        let over = server.blocked.take(&|held| now >= held.until);
        server.answer_queries(over, ctx);
        if !server.leads() {
            return;
        }

        for (node, belief) in self.lan.list() {
            match (belief.status, server.raft.service().failed.contains(node)) {
                (Status::Dead, false) => server.propose(Update::NodeFailed(*node), ctx),
                (Status::Alive, true) if !self.config.has(Bug::NodeStaysFailed) => {
                    server.propose(Update::NodeAlive(*node), ctx);
                }
                _ => {}
            }
        }

        let version = server.raft.service().rules.version;
        if self.dc != Dc::PRIMARY
            && !(version > 0 && self.config.has(Bug::RulesCopiedOnce))
            && let Some(primary) = self.live_server(Dc::PRIMARY, ctx)
        {
            ctx.send(primary, Message::FetchRules(version));
        }
    }
}

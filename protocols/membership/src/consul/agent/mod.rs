//! The process on each node.
//!
//! | module | contents |
//! |---|---|
//! | `health` | the checks of instances, and their reports to the catalog (anti-entropy) |
//! | `routing` | the way of a request to the leader of its data center |
//! | `server` | Raft inside an agent, and what its leader writes to the catalog |
//! | `election` | the timers of HashiCorp's Raft |
//! | `waiting` | the calls that a server holds |
//! | `pools` | SWIM inside an agent |

mod election;
mod health;
pub(crate) mod message;
mod pools;
mod routing;
mod server;
mod waiting;

use super::Config;
use super::api::{Op, Registry};
use super::bugs::Bug;
use super::catalog::{Catalog, Lock};
use super::layout::{Dc, Layout};
use crate::swim::Swim;
use consensus::raft::Raft;
use consensus::raft::message::Record;
use message::{Message, Pool, Rpc, Timer};
use serde::Serialize;
use server::Server;
use sim_core::{Abilities, Reporting, Wording};
use sim_core::{Context, NodeId, Process, Request, Span, Time, VecSet};
use waiting::Held;

/// The time between two attempts to bring the catalog up to date.
const RETRY: Span = Span::millis(200);

/// An agent.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Agent {
    pub(super) config: Config,
    pub(super) layout: Layout,
    pub(super) dc: Dc,
    pub(super) lan: Swim,
    /// Only on servers, and only with several data centers.
    pub(super) wan: Option<Swim>,
    server: Option<Server>,
    /// The agent is the authority on this; the catalog has a copy.
    pub(super) registry: Registry,
    /// Whether it waits for the confirmation of a report.
    is_reporting: bool,
    /// When the current interval of the checks started.
    checked: Time,
    /// The instances whose check has succeeded in this interval.
    passed: VecSet<NodeId>,
}

impl Agent {
    /// Its Raft server, if it is a server.
    pub fn raft(&self) -> Option<&Raft<Catalog>> {
        self.server.as_ref().map(|server| &server.raft)
    }

    /// The blocking queries that it holds.
    pub(super) fn blocked(&self) -> &[Held] {
        self.server.as_ref().map_or(&[], |server| &server.blocked.0)
    }

    /// The calls that it holds because it knows no leader.
    pub(super) fn leaderless(&self) -> &[Held] {
        self.server.as_ref().map_or(&[], |server| &server.leaderless.0)
    }
}

impl Process for Agent {
    type Message = Message;
    type Timer = Timer;
    type Record = Record<Catalog>;
    type Service = Catalog;
    type Config = Config;

    const KINDS: &'static [&'static str] = Message::KINDS;
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT
        .wording(Wording::DEFAULT.epoch("term").slot("entry"))
        .status(|agent| Some(agent.view()))
        .election_messages(
            |message| matches!(message, Message::Raft(inner) if Raft::REPORTING.is_election(inner)),
        );
    const ABILITIES: Abilities<Self> = Abilities::<Self>::DEFAULT
        // Roles describe the servers of the first data center.
        .can_lead(|agent| agent.server.is_some() && agent.dc == Dc::PRIMARY)
        // SWIM stores nothing, so a server with a hanging disk still answers probes.
        .goes_ahead_of_disk(|agent, message| {
            matches!(message, Message::Swim(..)) && !agent.config.has(Bug::GossipWaitsForDisk)
        });

    /// Starts an agent: it joins its groups of SWIM, and starts a server if the layout has one on this node.
    fn boot(config: &Config, disk: &[Record<Catalog>], ctx: &mut Context<Self>) -> Self {
        let layout = Layout::new(config, ctx.nodes());
        let dc = layout.dc(ctx.id());
        let options = &config.tuning;
        let mechanisms = config.swim.mechanisms;

        // Each agent is a member of the group of its data center.
        let lan = Pool::Lan
            .run(ctx, |ctx| Swim::join_with(&config.swim, mechanisms, &layout.agents(dc), ctx));

        // With several data centers, the servers also form one group across all of them.
        let server = Server::start(config, layout, disk, ctx);
        let mut wan = None;
        if server.is_some() && config.datacenters > 1 {
            let servers: Vec<_> = layout.datacenters().flat_map(|dc| layout.servers(dc)).collect();
            let mechanisms = options.wan_mechanisms(mechanisms);
            let wan_config = options.wan.clone().unwrap_or_else(|| config.wan());
            wan = Some(
                Pool::Wan.run(ctx, |ctx| Swim::join_with(&wan_config, mechanisms, &servers, ctx)),
            );
        }

        ctx.set_timer(Timer::Check, config.check_interval);
        ctx.set_timer(Timer::Report, RETRY);

        Agent {
            config: config.clone(),
            layout,
            dc,
            lan,
            wan,
            server,
            registry: Default::default(),
            is_reporting: false,
            checked: ctx.now(),
            passed: Default::default(),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        match (message, &mut self.server) {
            (Message::Swim(pool, message), _) => {
                self.in_pool(*pool, ctx, |swim, ctx| swim.on_message(from, message, ctx));
            }
            (Message::Rpc(rpc, hops), _) => self.route(rpc.clone(), *hops, ctx),
            (Message::Answer(id, answer), _) => routing::answer(*id, answer.clone(), ctx),
            (Message::Listed(registry), _) => self.on_listed(registry, ctx),
            (Message::Raft(message), Some(server)) => server.on_message(from, message, ctx),
            (Message::FetchRules(version), Some(server)) => server.send_rules(from, *version, ctx),
            (Message::Rules(rules), Some(server)) => server.copy_rules(rules, ctx),
            (_, None) => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match (timer, &mut self.server) {
            (Timer::Swim(pool, timer), _) => {
                self.in_pool(pool, ctx, |swim, ctx| swim.on_timer(timer, ctx))
            }
            (Timer::Check, _) => self.next_checks(ctx),
            (Timer::Report, _) => self.report(ctx),
            (Timer::Reconcile, _) => self.reconcile(ctx),
            (Timer::Raft(timer), Some(server)) => server.on_timer(timer, ctx),
            (Timer::Hold, _) => self.route_held(ctx),
            (Timer::Raft(_), None) => {}
        }
    }

    fn on_request(&mut self, request: &Request<Catalog>, ctx: &mut Context<Self>) {
        match request.op {
            Op::Call(..) => self.route(Rpc::Call(request.clone()), 0, ctx),
            Op::Direct(direct) => self.on_instance(request.id, direct, ctx),
            Op::Update(..) => ctx.refuse(request.id, None),
        }
    }

    fn kind(message: &Message) -> usize {
        message.kind()
    }

    fn size(message: &Message) -> u32 {
        message.size()
    }

    fn state_summary(&self) -> String {
        let own =
            format!("{:?}, {}, checks {:?}", self.dc, self.lan.state_summary(), self.registry);
        let Some(raft) = self.raft() else { return own };
        let lock = match raft.service().lock {
            Lock::Free => "free".to_owned(),
            Lock::Held(session) => format!("held by session {session}"),
            Lock::Delayed(..) => "delayed".to_owned(),
        };
        let role = raft.role();
        let term = raft.term();
        let healthy = raft.service().healthy();
        format!("{own}; {role:?} in term {term}, healthy {healthy:?}, lock {lock}")
    }
}

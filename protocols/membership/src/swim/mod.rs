//! SWIM: every member learns which others have failed, without a leader and at a constant cost per member.
//!
//! **Papers.** Das, Gupta and Motivala, "SWIM", DSN 2002. Dadgar, Phillips and Currey, "Lifeguard", DSN-W 2018. Rounds
//! of gossip and the exchange of whole lists follow HashiCorp's memberlist.
//!
//! **Limits.** A member stores nothing: after a restart, it learns its last incarnation number from the others.
//!
//! | in the papers | here |
//! |---|---|
//! | 3.1, direct and indirect probes; 4.3, round-robin; Lifeguard's local health | `probing` |
//! | 4.2, suspicion and incarnation numbers; Lifeguard's confirmations | `suspicion` |
//! | 4.1, piggybacked updates; Lifeguard's buddy system | `dissemination` |
//! | only in memberlist: the second ping over TCP | `fallback` |
//! | joins and leaves, as in memberlist | `joining` |

pub mod bugs;
pub mod churn;
pub mod config;
mod dissemination;
mod fallback;
pub(crate) mod invariants;
mod joining;
pub mod mechanisms;
pub(crate) mod message;
mod probing;
pub(crate) mod products;
mod protocol;
mod suspicion;
mod view;

use bugs::Bug;
use checkers::model::parley::NoService;
pub use churn::Churn;
pub use config::Config;
use joining::{Agenda, Phase};
pub use mechanisms::Mechanisms;
use message::{Belief, Body, Message, Probe, Status, Timer, Update};
use probing::Pending;
pub(crate) use protocol::{LIST_PROMISES, recovery_time, shortest_timer};
use serde::Serialize;
use sim_core::Reporting;
use sim_core::{Context, NodeId, Process, Span, Time, VecMap};
use std::collections::BTreeMap;
use suspicion::Suspicion;

/// A member of a group.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Swim {
    id: NodeId,
    config: Config,
    mechanisms: Mechanisms,
    phase: Phase,
    /// None in a group without joins and leaves.
    agenda: Option<Agenda>,
    /// How often it has joined since its start. Each join starts a new list.
    joins: u32,
    /// All nodes that are or can become members, including this one.
    list: BTreeMap<NodeId, Belief>,
    /// How often the list has changed.
    changes: u64,
    suspicions: VecMap<NodeId, Suspicion>,
    /// The dead members that still get gossip, and until when.
    mourned: VecMap<NodeId, Time>,

    period: u64,
    /// The targets that are left in this round.
    round: Vec<NodeId>,
    pending: Option<Pending>,
    /// By origin: the probe for which this member waits as a relay.
    relayed: VecMap<NodeId, Probe>,
    /// Lifeguard's local health multiplier: the factor on the period and the timeout. 1 is healthy.
    slowness: u64,

    /// The updates to spread, each with the number of times that it was sent.
    news: Vec<(u32, Update)>,
    /// The dead member that was contacted last.
    reconnected: NodeId,
}

impl Swim {
    /// Starts a member of a group. The group includes this member, and may be a part of the cluster.
    pub fn join(config: &Config, group: &[NodeId], ctx: &mut Context<Self>) -> Swim {
        Swim::join_with(config, Mechanisms::default(), group, ctx)
    }

    /// Like [`join`](Self::join), with the mechanisms of memberlist, such as [`Mechanisms::SERF`].
    pub fn join_with(
        config: &Config,
        mechanisms: Mechanisms,
        group: &[NodeId],
        ctx: &mut Context<Self>,
    ) -> Swim {
        let list = group.iter().map(|member| (*member, Belief::default())).collect();
        let mut swim = Swim::new(ctx.id(), config, mechanisms, list);
        swim.start(ctx);
        swim
    }

    fn new(
        id: NodeId,
        config: &Config,
        mechanisms: Mechanisms,
        list: BTreeMap<NodeId, Belief>,
    ) -> Swim {
        Swim {
            id,
            config: config.clone(),
            mechanisms,
            phase: Phase::Member,
            agenda: None,
            joins: 0,
            list,
            changes: 0,
            suspicions: VecMap::new(),
            mourned: VecMap::new(),
            period: 0,
            round: Vec::new(),
            pending: None,
            relayed: VecMap::new(),
            slowness: 1,
            news: Vec::new(),
            reconnected: id,
        }
    }

    fn start(&mut self, ctx: &mut Context<Self>) {
        let earliest = if self.config.in_step { self.config.period } else { Span::ZERO };
        let offset = ctx.rng().within(earliest, self.config.period);
        ctx.set_timer(Timer::Period, offset);
        self.push_pull(ctx);
        let offset = ctx.rng().within(Span::ZERO, self.config.push_pull);
        ctx.set_timer(Timer::PushPull, offset);
    }

    /// What this member believes about each member, including itself.
    pub fn list(&self) -> &BTreeMap<NodeId, Belief> {
        &self.list
    }

    /// Whether this member lists another one as dead.
    pub fn is_dead(&self, member: NodeId) -> bool {
        self.list[&member].status == Status::Dead
    }

    /// The other members that are alive or suspect.
    fn peers(&self) -> Vec<NodeId> {
        let living = self.list.iter().filter(|(_, belief)| belief.status < Status::Dead);
        living.map(|(member, _)| *member).filter(|member| *member != self.id).collect()
    }

    /// The number of members that have not left, including the dead ones.
    fn group_size(&self) -> usize {
        match self.agenda {
            None => self.list.len(),
            Some(_) => {
                self.list.values().filter(|belief| belief.status != Status::Left).count().max(1)
            }
        }
    }

    fn has(&self, bug: Bug) -> bool {
        self.config.bugs.contains(&bug)
    }
}

impl Process for Swim {
    type Message = Message;
    type Timer = Timer;
    type Record = ();
    type Service = NoService;
    type Config = Config;

    const KINDS: &'static [&'static str] =
        &["ping", "ping-req", "ack", "nack", "gossip", "push-pull", "push-pull-reply", "tcp-ping"];
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT.status(|swim| Some(swim.view()));

    fn boot(config: &Config, _: &[()], ctx: &mut Context<Self>) -> Self {
        if !config.churn.changes.is_empty() {
            return Swim::boot_with(config, &config.churn, ctx);
        }
        let group: Vec<NodeId> = (0..ctx.nodes()).map(NodeId).collect();
        Swim::join_with(config, config.mechanisms, &group, ctx)
    }

    /// Learns the updates on a message, and then handles its body.
    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        if self.phase == Phase::Outside {
            return;
        }

        for update in &message.updates {
            self.learn(*update, ctx);
        }
        if self.has(Bug::OthersRaiseIncarnation) && self.list[&from].status == Status::Suspect {
            self.revive(from, self.list[&from].incarnation + 1, ctx);
        }

        match &message.body {
            // Probes, and rounds of gossip, which carry only updates.
            Body::Ping(probe) => self.send(from, Body::Ack(*probe), ctx),
            Body::PingReq(probe) => self.on_ping_req(*probe, ctx),
            Body::Ack(probe) => self.on_ack(*probe, ctx),
            Body::Nack(probe) => self.on_nack(from, *probe),
            Body::Gossip => {}

            // An exchange of whole lists. The reply of the seed completes a join.
            Body::PushPull(list) => {
                self.merge(from, list, ctx);
                self.send_list(from, Body::PushPullReply, ctx);
            }
            Body::PushPullReply(list) => {
                self.merge(from, list, ctx);
                if self.phase == Phase::Joining(Some(from)) {
                    self.phase = Phase::Member;
                }
            }

            Body::Tcp(segment, probe) => self.on_segment(*segment, *probe, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Change => self.change(ctx),
            _ if self.phase == Phase::Outside => {}
            Timer::Join => self.ask_seed(ctx),
            Timer::Stop if self.phase == Phase::Leaving => self.phase = Phase::Outside,
            Timer::Stop => {}
            Timer::Period => self.next_period(ctx),
            Timer::Ping => self.ask_relays(ctx),
            Timer::Relay(origin) => self.on_relay_timeout(origin, ctx),
            Timer::Suspicion(member) => self.on_suspicion_timeout(member, ctx),
            Timer::Gossip => self.gossip(ctx),
            Timer::PushPull => {
                self.push_pull(ctx);
                let every = self.mechanisms.push_pull_every(&self.config, self.group_size());
                ctx.set_timer(Timer::PushPull, every);
            }
            Timer::Resend => self.resend(ctx),
        }
    }

    fn kind(message: &Message) -> usize {
        match message.body {
            Body::Ping(_) => 0,
            Body::PingReq(_) => 1,
            Body::Ack(_) => 2,
            Body::Nack(_) => 3,
            Body::Gossip => 4,
            Body::PushPull(_) => 5,
            Body::PushPullReply(_) => 6,
            Body::Tcp(..) => 7,
        }
    }

    fn size(message: &Message) -> u32 {
        let listed = match &message.body {
            Body::PushPull(list) | Body::PushPullReply(list) => {
                list.iter().filter(|(_, belief)| *belief != Belief::UNKNOWN).count()
            }
            _ => 0,
        };
        32 + 16 * (listed + message.updates.len()) as u32
    }

    fn state_summary(&self) -> String {
        if self.phase == Phase::Outside {
            return "outside the group".to_owned();
        }
        let mut parts = vec![format!("incarnation {}", self.list[&self.id].incarnation)];
        parts.extend((self.slowness > 1).then(|| format!("{} times slower", self.slowness)));
        let accused = self.list.iter().filter(|(_, belief)| belief.status != Status::Alive);
        parts.extend(accused.map(|(member, belief)| format!("{member} {belief:?}")));
        parts.join(", ")
    }
}

//! Compares what a member does in each step with what it has received.
//!
//! The mechanisms of SWIM replace each other: the lists become right even without gossip, only later. So each one has
//! a rule of its own. The rules judge messages and the times of timers, and no fault excuses a violation.

mod answers;
mod changes;
mod draws;
mod exchanges;
mod gossip;
mod pace;
mod segments;
mod verdicts;

use super::is_in;
use crate::checking::evidence_of;
use crate::properties::*;
use crate::swim::message::{Body, Message, Status, Timer};
use crate::swim::{Config, Mechanisms, Swim};
use sim_core::context::Target;
use sim_core::{
    Cause, Effect, Evidence, Invariant, Machine, NodeId, Nodes, Span, Step, Time, VecMap, Violation,
};

/// The cause of a member's step.
#[derive(Clone, Copy)]
pub(crate) enum Event<'a> {
    Start,
    Message(NodeId, &'a Message),
    Timer(Timer),
}

/// One step of a member.
pub(crate) struct Act<'a> {
    node: NodeId,
    /// Its state after the step. The rules read only the list and the phase.
    swim: &'a Swim,
    config: &'a Config,
    /// Those with which the member started, unless the caller knows which ones it must have.
    pub mechanisms: Mechanisms,
    /// On its own clock.
    now: Time,
    event: Event<'a>,
    /// What it must announce about itself, if it joins or leaves in this step.
    announces: Option<Status>,
    pub sent: Vec<(NodeId, &'a Message)>,
    /// The timers that it sets or cancels.
    pub timers: Vec<(Timer, Option<Span>)>,
}

impl<'a> Act<'a> {
    pub(crate) fn new(swim: &'a Swim, config: &'a Config, now: Time, event: Event<'a>) -> Self {
        let node = swim.id;
        let mechanisms = swim.mechanisms;
        Act {
            node,
            swim,
            config,
            mechanisms,
            now,
            event,
            announces: None,
            sent: Vec::new(),
            timers: Vec::new(),
        }
    }

    fn timer(&self, timer: Timer) -> Option<Span> {
        self.timers.iter().rfind(|(name, _)| *name == timer)?.1
    }

    /// Whether this is another member that is listed as alive or suspect.
    fn is_peer(&self, member: NodeId) -> bool {
        member != self.node && is_in(self.swim.list[&member])
    }

    fn peers(&self) -> impl Iterator<Item = &NodeId> {
        let living = self.swim.list.iter().filter(|(_, belief)| is_in(**belief));
        living.map(|(member, _)| member).filter(|member| **member != self.node)
    }

    /// What it sends, without the segments of pings over TCP.
    fn bodies(&self) -> impl Iterator<Item = (NodeId, &'a Body)> {
        let all = self.sent.iter().map(|(to, message)| (*to, &message.body));
        all.filter(|(_, body)| !matches!(body, Body::Tcp(..)))
    }
}

/// What the rules remember about one member since its start.
#[derive(Default)]
struct Record {
    verdicts: verdicts::Verdicts,
    pace: pace::Pace,
    answers: answers::Answers,
    gossip: gossip::Gossip,
    exchanges: exchanges::Exchanges,
    segments: segments::Segments,
}

/// Checks the rule of each mechanism.
#[derive(Default)]
pub struct Conduct {
    records: VecMap<Machine, Record>,
    draws: draws::Draws,
    changes: VecMap<Machine, changes::Changes>,
    announcements: u64,
    /// After a violation, the records no longer describe the member, and further explanations would be wrong.
    has_failed: bool,
    updates: u64,
    periods: u64,
    pings: u64,
    exchanges: u64,
    segments: u64,
}

impl Conduct {
    pub(crate) fn observe(&mut self, machine: Machine, act: &Act<'_>) -> Result<(), Violation> {
        if self.has_failed {
            return Ok(());
        }
        self.judge(machine, act).inspect_err(|_| self.has_failed = true)
    }

    fn judge(&mut self, machine: Machine, act: &Act<'_>) -> Result<(), Violation> {
        let record = self.records.entry(machine).or_default();
        match act.event {
            Event::Start => *record = Record::default(),
            Event::Timer(Timer::Period) => self.periods += 1,
            Event::Message(_, Message { body: Body::Ping(_), .. }) => self.pings += 1,
            Event::Message(_, Message { body: Body::PushPull(_), .. }) => self.exchanges += 1,
            Event::Message(_, Message { body: Body::Tcp(..), .. }) => self.segments += 1,
            _ => {}
        }
        let news = record.verdicts.check(act, record.pace.accusation(act))?;
        self.updates += news.len() as u64;
        record.segments.check(act, record.pace.open_probe())?;
        record.pace.check(act, &news)?;
        self.draws.check(act)?;
        record.answers.check(act)?;
        record.gossip.check(act, &news)?;
        record.exchanges.check(act)
    }
}

impl Invariant<Swim> for Conduct {
    const PROPERTIES: &'static [&'static str] = &[
        TIMELY_VERDICTS.name,
        PROBE_PACE.name,
        PROBES_ANSWERED.name,
        UPDATES_SPREAD.name,
        LISTS_EXCHANGED.name,
        TCP_FALLBACK.name,
        PLANNED_CHANGES.name,
    ];

    /// Translates a step into an [`Act`], and shows it to the rules.
    fn check(&mut self, nodes: &Nodes<Swim>, step: &Step<'_, Swim>) -> Result<(), Violation> {
        let Some(swim) = nodes.process(step.machine) else { return Ok(()) };
        let event = match step.cause {
            Cause::Boot => Event::Start,
            Cause::Message { from, message } => Event::Message(from, message),
            Cause::Timer(timer) => Event::Timer(timer),
            _ => return Ok(()),
        };

        // Collect what the member sends, and the timers that it sets or cancels.
        let mut act = Act::new(swim, &swim.config, nodes.clock(step.machine, step.at), event);
        act.mechanisms = nodes.config().mechanisms;
        for effect in step.effects {
            match effect {
                Effect::Send { to: Target::One(to), message } => act.sent.push((*to, message)),
                Effect::SetTimer { timer, after } => act.timers.push((*timer, Some(*after))),
                Effect::CancelTimer { timer } => act.timers.push((*timer, None)),
                _ => {}
            }
        }

        // Judge joins and leaves, if the scenario has any. The other rules apply only while the node is in the group.
        let churn = &nodes.config().churn;
        if !churn.changes.is_empty() {
            let judged = self.changes.entry(step.machine).or_default().check(&mut act, churn);
            self.announcements += u64::from(act.announces.is_some());
            self.has_failed |= judged.is_err();
            let is_member = judged?;
            if !is_member {
                return Ok(());
            }
        }
        self.observe(step.machine, &act)
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let rows = [
            (TIMELY_VERDICTS, self.updates, "updates of member lists"),
            (UPDATES_SPREAD, self.updates, "updates of member lists"),
            (PROBE_PACE, self.periods, "protocol periods"),
            (PROBES_ANSWERED, self.pings, "received pings"),
            (LISTS_EXCHANGED, self.exchanges, "exchanges of member lists"),
            (TCP_FALLBACK, self.segments, "received TCP segments of pings"),
            (PLANNED_CHANGES, self.announcements, "joins and leaves"),
        ];
        evidence_of(property, &rows)
    }
}

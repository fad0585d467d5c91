//! The cluster of a golden script, as commands see it: without the protocol's type.

use crate::context::{Effect, Target};
use crate::drive::timed;
use crate::fault::{DiskLoss, Lie};
use crate::nodes::Nodes;
use crate::observe::{Cause, ClientStep, FaultPhase, FaultStep, Observer, Step};
use crate::process::{NodeId, Process};
use crate::service::{Answer, Request, RequestId, Service};
use crate::settings::{Costs, Delay, NetworkSettings, Settings};
use crate::time::{Span, SpanRange, Time};
use crate::world::{Event, World};
use std::fmt::Write as _;

/// A message on its way.
pub(super) struct Message {
    /// The number of its arrival among the pending events.
    pub number: u64,
    pub from: NodeId,
    pub to: NodeId,
    pub kind: &'static str,
}

/// What commands can do with a cluster. Events are named by their numbers.
pub(super) trait Cluster {
    fn nodes(&self) -> u32;
    fn is_up(&self, node: NodeId) -> bool;
    fn leader(&self) -> Option<NodeId>;
    fn kinds(&self) -> &'static [&'static str];
    fn lies(&self) -> &'static [(&'static str, &'static str)];

    fn messages(&self) -> Vec<Message>;
    /// The oldest arrival of a message or end of a sync among these nodes, or among all if there are none.
    fn next_delivery(&self, among: &[NodeId]) -> Option<u64>;
    /// The earliest end of a sync, at one node or at any.
    fn next_sync(&self, node: Option<NodeId>) -> Option<u64>;
    /// The timers of a node that are set: time, event and name in lower case.
    fn timers(&self, node: NodeId) -> Vec<(Time, u64, String)>;

    fn fire(&mut self, number: u64) -> bool;
    fn ring(&mut self, number: u64);
    fn double(&mut self, number: u64);
    fn discard(&mut self, number: u64);
    fn wait(&mut self, span: Span);
    fn run(&mut self, span: Span);

    fn boot(&mut self, node: NodeId);
    fn crash(&mut self, node: NodeId, disk: DiskLoss);
    fn clock_jump(&mut self, node: NodeId, by: Span, back: bool);
    fn cut(&mut self, sides: Vec<Vec<NodeId>>, one_way: bool);
    fn heal(&mut self);
    fn lie(&mut self, node: NodeId, lie: Lie, to: &[NodeId]);
    fn honest(&mut self);
    fn request(&mut self, node: NodeId, op: &str, client: NodeId) -> Result<(), String>;
    fn request_again(&mut self, node: NodeId, name: &str) -> Result<(), String>;

    fn show_timers(&mut self);
    fn print_state(&mut self, node: NodeId);
    fn print_disk(&mut self, node: NodeId);
    /// What was printed since the last call.
    fn take_output(&mut self) -> String;
}

/// A cluster of one protocol, with the requests that clients have sent.
pub(super) struct Live<P: Process> {
    world: World<P>,
    notes: Notes,
    asked: Vec<Request<P::Service>>,
}

impl<P: Process> Live<P> {
    pub(super) fn new(nodes: u32, config: P::Config) -> Self {
        let settings = Settings {
            nodes,
            network: NetworkSettings {
                delay: Delay::Uniform(SpanRange::exactly(Span::millis(1))),
                ..NetworkSettings::default()
            },
            costs: Costs { message: Span::ZERO, sync: SpanRange::exactly(Span::micros(100)) },
            ..Settings::default()
        };
        let world = World::new(settings, config, Vec::new(), Default::default(), 0);
        let mut live = Live { world, notes: Notes::default(), asked: Vec::new() };
        live.world.start(&mut live.notes);
        live
    }
}

impl<P: Process> Cluster for Live<P> {
    fn nodes(&self) -> u32 {
        self.world.nodes().len() as u32
    }
    fn is_up(&self, node: NodeId) -> bool {
        self.world.nodes().process(node.0).is_some()
    }
    fn leader(&self) -> Option<NodeId> {
        self.world.nodes().leader()
    }
    fn kinds(&self) -> &'static [&'static str] {
        P::KINDS
    }
    fn lies(&self) -> &'static [(&'static str, &'static str)] {
        P::BYZANTINE.lies
    }

    fn messages(&self) -> Vec<Message> {
        let messages = self.world.pending().filter_map(|(_, number, event)| match event {
            Event::Message { from, to, message } => {
                let kind = P::KINDS[P::kind(message)];
                Some(Message { number, from: *from, to: NodeId(*to), kind })
            }
            _ => None,
        });
        messages.collect()
    }
    fn next_delivery(&self, among: &[NodeId]) -> Option<u64> {
        let is_in = |node: NodeId| among.is_empty() || among.contains(&node);
        let events = self.world.pending().filter(|(_, _, event)| match event {
            Event::Message { from, to, .. } => is_in(*from) && is_in(NodeId(*to)),
            Event::Synced { node, .. } => is_in(NodeId(*node)),
            _ => false,
        });
        events.map(|(_, number, _)| number).min()
    }
    fn next_sync(&self, node: Option<NodeId>) -> Option<u64> {
        let syncs = self.world.pending().filter(|(_, _, event)| {
            matches!(event, Event::Synced { node: other, .. }
                if node.is_none_or(|node| node.0 == *other))
        });
        syncs.map(|(at, number, _)| (at, number)).min().map(|(_, number)| number)
    }
    fn timers(&self, node: NodeId) -> Vec<(Time, u64, String)> {
        let timers = self.world.pending().filter_map(|(at, number, event)| match event {
            Event::Timer { node: other, timer }
                if *other == node.0 && self.world.is_live_timer(number) =>
            {
                Some((at, number, format!("{timer:?}").to_lowercase()))
            }
            _ => None,
        });
        timers.collect()
    }

    fn fire(&mut self, number: u64) -> bool {
        self.world.fire(number, &mut self.notes)
    }
    fn ring(&mut self, number: u64) {
        self.world.ring_now(number, &mut self.notes);
    }
    fn double(&mut self, number: u64) {
        self.world.double(number);
    }
    fn discard(&mut self, number: u64) {
        self.world.discard(number);
    }
    fn wait(&mut self, span: Span) {
        self.world.wait_until(self.world.now() + span);
    }
    fn run(&mut self, span: Span) {
        let until = self.world.now() + span;
        timed::run(&mut self.world, until, 1_000_000, &mut self.notes);
    }

    fn boot(&mut self, node: NodeId) {
        self.world.boot_now(node, &mut self.notes);
    }
    fn crash(&mut self, node: NodeId, disk: DiskLoss) {
        self.world.crash_now(node, disk, &mut self.notes);
    }
    fn clock_jump(&mut self, node: NodeId, by: Span, back: bool) {
        self.world.clock_jump_now(node, by, back, &mut self.notes);
    }
    fn cut(&mut self, sides: Vec<Vec<NodeId>>, one_way: bool) {
        self.world.cut_now(sides, one_way, &mut self.notes);
    }
    fn heal(&mut self) {
        self.world.heal_every_cut(&mut self.notes);
    }
    fn lie(&mut self, node: NodeId, lie: Lie, to: &[NodeId]) {
        self.world.lie_now(node, lie, to, &mut self.notes);
    }
    fn honest(&mut self) {
        self.world.honest_now();
    }
    fn request(&mut self, node: NodeId, op: &str, client: NodeId) -> Result<(), String> {
        let Some(op) = P::Service::read_op(op) else {
            return Err(format!("the service has no operation `{op}`"));
        };
        if P::Service::members(&op).is_some() && !P::ABILITIES.changes_members {
            return Err("this protocol does not support changes of membership".into());
        }
        if P::Service::successor(&op).is_some() && !P::ABILITIES.hands_over {
            return Err("this protocol does not support transfers of leadership".into());
        }
        let before = self.asked.iter().filter(|request| request.id.client == client).count();
        let id = RequestId { client, number: before as u32 + 1 };
        let request = Request { id, oldest: 1, op };
        self.asked.push(request.clone());
        self.world.request_now(node, request, &mut self.notes);
        Ok(())
    }
    fn request_again(&mut self, node: NodeId, name: &str) -> Result<(), String> {
        let request = self.asked.iter().find(|request| request.id.to_string() == name).cloned();
        let request = request
            .ok_or("there is no such request; name one that `ask` has sent, for example `c1#1`")?;
        self.world.request_now(node, request, &mut self.notes);
        Ok(())
    }

    fn show_timers(&mut self) {
        self.notes.show_timers = true;
    }
    fn print_state(&mut self, node: NodeId) {
        let process = self.world.nodes().process(node.0);
        let state = process.map_or_else(|| "is down".into(), P::state_summary);
        self.notes.line(format_args!("{node} {state}"));
    }
    fn print_disk(&mut self, node: NodeId) {
        let disk: Vec<&P::Record> = self.world.nodes().durable(node.0).collect();
        self.notes.line(format_args!("{node} has on disk {disk:?}"));
    }
    fn take_output(&mut self) -> String {
        std::mem::take(&mut self.notes.text)
    }
}

/// Writes the output of a script.
#[derive(Default)]
struct Notes {
    text: String,
    show_timers: bool,
}

impl Notes {
    fn line(&mut self, words: std::fmt::Arguments<'_>) {
        let _ = writeln!(self.text, "  {words}");
    }
}

impl<P: Process> Observer<P> for Notes {
    /// Writes a step as lines of the output of a script.
    fn observe(&mut self, _: &Nodes<P>, step: &Step<'_, P>) {
        let me = step.node;

        // The first line says what caused the step.
        match &step.cause {
            Cause::Boot => self.line(format_args!("{me} starts")),
            Cause::Message { from, message } => {
                self.line(format_args!("{from} -> {me}  {message:?}"));
            }
            Cause::Request(request) => {
                let op = P::Service::show_op(&request.op);
                self.line(format_args!("{} => {me}  {} {op}", request.id.client, request.id));
            }
            Cause::Timer(timer) => self.line(format_args!("{me} times out: {timer:?}")),
            Cause::Synced => self.line(format_args!("{me} has synced")),
            Cause::Killed => {}
        }

        // Each effect follows on an indented line.
        for effect in step.effects {
            match effect {
                Effect::Send { to: Target::One(to), message } => {
                    self.line(format_args!("    {me} -> {to}  {message:?}"));
                }
                Effect::Send { to: Target::Peers, message } => {
                    self.line(format_args!("    {me} -> all  {message:?}"));
                }
                Effect::Reply { id, answer } => {
                    let client = id.client;
                    let answer = show_answer::<P>(answer);
                    self.line(format_args!("    {me} => {client}  {id} {answer}"));
                }

                Effect::Append { record, .. } => {
                    self.line(format_args!("    {me} writes {record:?}"));
                }
                Effect::Rewrite { records, .. } => {
                    self.line(format_args!("    {me} rewrites its disk: {records:?}"));
                }
                Effect::Sync => self.line(format_args!("    {me} syncs")),

                Effect::Claim(claim) => self.line(format_args!("    {me} {}", claim.fact)),
                Effect::Propose { id, op } => {
                    let op = P::Service::show_op(op);
                    self.line(format_args!("    {me} proposes {id} {op}"));
                }

                // Timers would fill the output, so a script must ask for them.
                Effect::SetTimer { timer, after } if self.show_timers => {
                    self.line(format_args!("    {me} sets {timer:?} for {after}"));
                }
                Effect::SetTimer { .. } | Effect::CancelTimer { .. } | Effect::Foreign(_) => {}
            }
        }
    }
    fn client(&mut self, _: &ClientStep<'_, P>) {}
    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        if step.phase == FaultPhase::Starts {
            self.line(format_args!("* {}", step.words));
        }
    }
}

fn show_answer<P: Process>(answer: &Answer<crate::process::Reply<P>>) -> String {
    match answer {
        Answer::Done(reply) => format!("done: {}", P::Service::show_reply(reply)),
        Answer::Refused(Some(hint)) => format!("refused, ask {hint}"),
        Answer::Refused(None) => "refused".into(),
        Answer::Expired => "expired".into(),
    }
}

//! A machine as a process of the world: each event is followed by a turn.

use super::client::Client;
use super::computer::{Computer, EPOCH};
use super::options::Options;
use super::progress;
use super::supervisor::Supervisor;
use super::tester::Tester;
use crate::launch::{capture, tape};
use crate::workload::run;
use crate::workload::{Op, Requests};
use serde::Serialize;
use sim_core::fault::PlannedFault;
use sim_core::foreign::{Foreign, Hooks, Shared};
use sim_core::{Context, FaultStep, NodeId, Process, Reporting, Request, Time};
use sockets::Packet;
use std::borrow::Cow;

/// None if it could not start.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Server(Option<Shared<(Computer, Software)>>);

enum Software {
    Node(Box<Supervisor>),
    Client(Client),
    Tests(Box<Tester>),
}

/// The only timer of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Wake;

pub type Ctx = Context<Server>;
pub type Step = Result<(), Stop>;

/// Why a run ends early.
pub enum Stop {
    /// It cannot follow its scenario. This is no violation.
    GivenUp(String),
    /// What has happened to a server, and its last output.
    Crashed(String, String),
}

impl From<String> for Stop {
    fn from(why: String) -> Stop {
        Stop::GivenUp(why)
    }
}

impl Stop {
    fn end_run(self, ctx: &mut Ctx) {
        let (why, output) = match self {
            Stop::GivenUp(why) => {
                (progress::with(|it| it.given_up.insert(why).clone()), String::new())
            }
            Stop::Crashed(why, output) => (why, output),
        };
        run::with(|run| run.last_output = Some(output));
        ctx.abort(why);
    }
}

impl Server {
    fn start(options: &Options, ctx: &mut Ctx) -> Result<(Computer, Software), Stop> {
        progress::with(|it| it.given_up.clone()).map_or(Ok(()), Err)?;
        let computer = Computer::new(options.processors, ctx)?;
        let is_tester = Server::tester() == Some(ctx.id());
        let software = match progress::with(|it| it.roles.test.clone().filter(|_| is_tester)) {
            Some(steps) => Software::Tests(Tester::new(steps, ctx).into()),
            None if ctx.id().is_client() => Software::Client(Client::default()),
            None => Software::Node(Supervisor::new(options, ctx).into()),
        };
        Ok((computer, software))
    }

    fn step(&self, ctx: &mut Ctx, event: &dyn Fn(&mut Computer, &Ctx)) {
        let Some(running) = &self.0 else { return };
        let (computer, software) = &mut *running.get();
        event(computer, ctx);
        let step = match software {
            Software::Node(supervisor) => supervisor.step(computer, ctx),
            Software::Client(client) => client.step(computer, ctx),
            Software::Tests(tester) => tester.step(computer, ctx),
        };
        step.unwrap_or_else(|stop| stop.end_run(ctx));
        progress::with(|it| it.see_step(ctx.true_now()));
        if tape::has_missed() {
            ctx.abort(String::new());
        }
    }

    fn as_node<T>(&self, look: impl FnOnce(&Computer, &Supervisor) -> T) -> Option<T> {
        let (computer, Software::Node(supervisor)) = &*self.0.as_ref()?.get() else { return None };
        Some(look(computer, supervisor))
    }

    pub(super) fn owed(&self) -> Option<String> {
        match &self.0.as_ref()?.get().1 {
            Software::Node(supervisor) => supervisor.owed(),
            Software::Tests(tester) => tester.owed(),
            Software::Client(_) => None,
        }
    }

    pub(super) fn unready(&self) -> Option<String> {
        self.as_node(|_, supervisor| supervisor.unready())?
    }

    pub(super) fn is_up(&self) -> bool {
        self.as_node(|_, supervisor| supervisor.is_up()) == Some(true)
    }
}

impl Process for Server {
    type Message = Packet;
    type Timer = Wake;
    type Record = ();
    type Service = Requests;
    type Config = Options;

    const KINDS: &'static [&'static str] = Packet::KINDS;
    const REPORTING: Reporting<Self> = Reporting::DEFAULT.revision(|_| Some(0));
    const FOREIGN: Option<Hooks<Self>> = Hooks::ALL;

    fn boot(options: &Options, _: &[()], ctx: &mut Ctx) -> Self {
        let server = Server(
            Server::start(options, ctx).map_err(|stop| stop.end_run(ctx)).ok().map(Shared::new),
        );
        server.step(ctx, &|_, _| ());
        server
    }
    fn on_message(&mut self, from: NodeId, packet: &Packet, ctx: &mut Ctx) {
        capture::see_arrived(EPOCH + ctx.true_now().0, [from, ctx.id()], packet);
        if ctx.id().is_client() && packet.can_be_answer() {
            run::with(|run| {
                _ = run
                    .clients
                    .exchanges
                    .entry(ctx.id())
                    .or_default()
                    .received
                    .insert(from, ctx.now())
            });
        }
        self.step(ctx, &|computer, _| computer.machine.receive(from, packet));
    }
    fn on_timer(&mut self, _: Wake, ctx: &mut Ctx) {
        self.step(ctx, &|computer, _| computer.alarm = Time::NEVER);
    }
    fn kind(packet: &Packet) -> usize {
        packet.kind()
    }
    fn size(packet: &Packet) -> u32 {
        packet.size()
    }
    fn state_summary(&self) -> String {
        String::new()
    }
}

impl Foreign for Server {
    const LIBRARIES_CRASH: bool = true;

    fn tester() -> Option<NodeId> {
        progress::with(|it| it.tester)
    }
    fn take_seed() -> Option<u64> {
        progress::with(|it| it.start.new_seed.take())
    }
    fn on_fault(step: &FaultStep<'_>) -> Option<Wake> {
        capture::see_fault(EPOCH + step.at.0);
        progress::with(|it| it.see_fault(step));
        step.kind.is_for_servers().then_some(Wake)
    }
    fn is_awaited(fault: u32, line: &str) -> bool {
        progress::with(|it| it.is_awaited(fault, line))
    }
    fn is_at_crash_point(fault: u32) -> bool {
        progress::with(|it| it.crash_points.is_due(fault))
    }
    fn kind_name(_: &Packet) -> Option<Cow<'static, str>> {
        None
    }
    fn show(packet: &Packet) -> String {
        let Some(message) = packet.message() else { return packet.to_string() };
        format!(
            "{packet}: {}{message}",
            message.http_kind().map_or(String::new(), |kind| format!("{kind} "))
        )
    }
    fn is_too_early(fault: &PlannedFault) -> bool {
        progress::with(|it| it.is_too_early(fault))
    }
    fn on_synced(&mut self, sync: u64, ctx: &mut Ctx) {
        self.step(ctx, &|computer, _| computer.machine.synced(sync));
    }
    fn on_kill(&mut self) -> Vec<(NodeId, Packet)> {
        self.as_node(|it, supervisor| {
            supervisor.past(|past| past.unwritten = Some(it.machine.unwritten()))
        });
        self.0.as_ref().map_or(Vec::new(), |running| running.get().0.kill())
    }
    fn reject(packet: &Packet) -> Option<Packet> {
        progress::with(|it| it.choices.lives.answer(packet))
    }
    fn boot_library(options: &Options, ctx: &mut Ctx) -> Option<Self> {
        Some(Server::boot(options, &[], ctx))
    }
    fn on_call(&mut self, to: NodeId, request: &Request<Requests>, ctx: &mut Ctx) {
        let Op::Wire(body) = &request.op else { return };
        self.step(ctx, &|computer, ctx| Client::call(to, body.clone(), computer, ctx));
    }
}

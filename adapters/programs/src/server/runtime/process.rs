//! A machine as a process of the world: each event is followed by a turn.

use super::client::Client;
use super::computer::{self, Computer};
use super::fault_free_run::Break;
use super::run_state::{self, Complaint, RunState, Suspect};
use super::supervisor::Supervisor;
use super::tester::Tester;
use crate::launch::watch::HasMachine;
use crate::launch::{dump, tape};
use crate::server::spec::options::Options;
use crate::workload::facts::{Standing, Survivors};
use crate::workload::run::{self, Run};
use crate::workload::{Debt, NODES_RECOVER, Op, Requests};
use native::{Host, Job, Machine, Volumes};
use serde::Serialize;
use sim_core::fault::PlannedFault;
use sim_core::files::FileSystem;
use sim_core::foreign::{Foreign, Hooks, Shared};
use sim_core::reason::Reason;
use sim_core::sorted::VecSet;
use sim_core::{Context, FaultStep, NodeId, Nodes, Process, Reporting, Request, Time};
use sockets::Packet;
use std::borrow::Cow;
use std::ops::{Deref, DerefMut};

/// None if it could not start.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Server(Option<Shared<(Computer, Software)>>);

enum Software {
    Node(Box<Supervisor>),
    Client(Client),
    Tests(Box<Tester>),
}

/// The only timer of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) struct Wake;

type World = Context<Server>;
pub(crate) type Step = Result<(), Stop>;

/// The engine's context for one step, with all that the machines share.
pub(crate) struct Ctx<'a> {
    pub world: &'a mut World,
    pub shared: &'a mut RunState,
    pub run: &'a mut Run,
}

impl Deref for Ctx<'_> {
    type Target = World;
    fn deref(&self) -> &World {
        self.world
    }
}

impl DerefMut for Ctx<'_> {
    fn deref_mut(&mut self) -> &mut World {
        self.world
    }
}

fn enter<T>(work: impl FnOnce(&mut RunState, &mut Run) -> T) -> T {
    run_state::with(|shared| run::with(|run| work(shared, run)))
}

/// Why a run ends early.
pub(crate) enum Stop {
    /// It cannot follow its scenario. This is no violation.
    GivenUp(Complaint),
    /// What has happened to a server.
    Crashed(Box<Reason>),
}

impl From<String> for Stop {
    fn from(why: String) -> Stop {
        Stop::GivenUp(why.into())
    }
}

impl Stop {
    fn end_run(self, ctx: &mut Ctx<'_>) {
        let refusal = ctx.shared.last_refusal(ctx.id());
        let mut reason = match self {
            Stop::Crashed(mut reason) if refusal.is_some() => {
                reason.what += " before any fault";
                reason.remarks.extend(refusal);
                return Stop::from(reason.to_string()).end_run(ctx);
            }
            Stop::GivenUp(complaint) => {
                ctx.shared.evidence.given_up.insert(complaint).why.clone().into()
            }
            Stop::Crashed(reason) => *reason,
        };
        ctx.abort(std::mem::take(&mut reason.what));
        ctx.run.crash = Some(reason);
    }
}

/// What the machines still wait for after the faults.
struct Pending {
    debts: Vec<Debt>,
    suspects: Vec<Suspect>,
    /// The first demand of the scenario that is not met yet.
    owed: Option<Complaint>,
}

impl Pending {
    /// Adds what one running machine waits for.
    fn add_machine(&mut self, software: &Software, shared: &RunState, run: &Run) {
        match software {
            // Wait until a node that has left its cluster is down.
            Software::Node(supervisor) if !shared.nodes[supervisor.id.index()].is_member() => {
                if supervisor.is_up(shared) {
                    self.debts.push(Debt::default());
                }
            }

            // Wait until each member is ready, and has shown that it stays up.
            Software::Node(supervisor) => {
                if let Some((why, suspect)) = supervisor.unready(shared, run) {
                    self.debts.push(Debt::new(NODES_RECOVER.name, why));
                    self.suspects.push(suspect);
                }
                if supervisor.may_fail_again(shared) {
                    self.debts.push(Debt::default());
                }
                if self.owed.is_none() {
                    self.owed = supervisor.owed(shared);
                }
            }

            Software::Tests(tester) if self.owed.is_none() => {
                self.owed = tester.owed().map(Complaint::from)
            }
            Software::Tests(_) | Software::Client(_) => {}
        }
    }
}

impl Server {
    fn start(ctx: &mut Ctx<'_>) -> Result<(Computer, Software), Stop> {
        if let Some(complaint) = &ctx.shared.evidence.given_up {
            return Err(Stop::GivenUp(complaint.clone()));
        }
        let computer = Computer::new(ctx)?;
        let software = match &ctx.shared.settings.roles.test {
            Some(steps) if ctx.shared.settings.tester == Some(ctx.id()) => {
                Software::Tests(Tester::new(steps.clone(), ctx).into())
            }
            _ if ctx.id().is_client() => Software::Client(Client::default()),
            _ => Software::Node(Supervisor::new(ctx).into()),
        };
        Ok((computer, software))
    }

    fn step(&self, world: &mut World, event: &dyn Fn(&mut Computer, &mut Ctx<'_>)) {
        let Some(running) = &self.0 else { return };
        let (computer, software) = &mut *running.get();
        enter(|shared, run| {
            let ctx = &mut Ctx { world, shared, run };
            ctx.run.facts.on_time(ctx.world.true_now());
            ctx.shared.watch_set_up(ctx.run);
            ctx.shared.crash_points.leave();

            computer.release_held(ctx);
            event(computer, ctx);
            let step = match software {
                Software::Node(supervisor) => supervisor.step(computer, ctx),
                Software::Client(client) => client.step(computer, ctx),
                Software::Tests(tester) => tester.step(computer, ctx),
            };
            let step = computer.obstacle.take().map_or(step, |why| Err(why.into()));
            step.unwrap_or_else(|stop| stop.end_run(ctx));

            ctx.shared.on_step(ctx.true_now());
            if let Some(Break::Asks(_)) = ctx.shared.fault_free_run.end {
                ctx.shared.on_question();
            }
            if tape::has_missed() || ctx.shared.fault_free_run.end.is_some() {
                ctx.abort(String::new());
            }
        });
    }

    /// Whether enough nodes are up to serve.
    pub(crate) fn are_enough(nodes: &Nodes<Server>) -> bool {
        let survivors = Server::find_survivors(nodes);
        enter(|shared, run| {
            // The quorums of a model are those of all its nodes.
            let mut members = shared.settings.roles.asked.clone();
            if shared.settings.model.is_none() {
                members.retain(|node| !survivors.retired.contains(node));
            }

            let mut down = members.clone();
            down.retain(|node| survivors.has_lost(node));
            run.facts.are_enough(&down, members.len())
        })
    }

    /// Lists the promises of progress that are not met yet, each with the reason.
    pub(crate) fn lack_of_progress(nodes: &Nodes<Server>) -> Vec<(&'static str, String)> {
        let survivors = Server::find_survivors(nodes);
        enter(|shared, run| {
            if !shared.set_up.has_terms || shared.fault_free_run.subject.is_some() {
                return Vec::new();
            }

            run.facts.look_at_progress(&survivors);
            shared.evidence.has_overdue_facts = run.facts.is_long_overdue();

            // An entry without a name keeps the run going, but is no violation.
            let mut all = Vec::new();
            for (property, standing) in &run.facts.progress.standings {
                match standing {
                    Standing::Met => {}
                    Standing::Late(why) => all.push((*property, why.clone())),
                    _ => all.push(("", String::new())),
                }
            }
            all
        })
    }

    fn find_survivors(nodes: &Nodes<Server>) -> Survivors {
        Survivors::of(nodes, &run_state::Servers)
    }

    /// Lists what keeps a run going after the faults. The details stay in the evidence, for the verdict.
    ///
    /// Each entry is a *debt*: something that must still happen. If the recovery time ends first, the debt violates its
    /// property. The default debt has no property, and only keeps the run going.
    pub(crate) fn unfinished(nodes: &Nodes<Server>) -> Vec<(&'static str, String)> {
        let up = Server::find_survivors(nodes).up;
        let all = (0..nodes.len() as u32).map(NodeId);
        let down = VecSet::from_iter(all.filter(|node| !up.contains(node)));

        enter(|shared, run| {
            let mut pending = Pending { debts: Vec::new(), suspects: Vec::new(), owed: None };
            for running in nodes.live().filter_map(|(_, node)| node.0.as_ref()) {
                let (_, software) = &*running.get();
                pending.add_machine(software, shared, run);
            }
            let Pending { mut debts, mut suspects, owed } = pending;
            debts.extend(shared.early_exit().map(|why| Debt::new(NODES_RECOVER.name, why)));

            // Add what the clients and the checks of recovery still wait for.
            let of_clients = run.clients.unfinished(&|node| !down.contains(&node));
            for debt in of_clients.into_iter().chain(run.recovery.unfinished(down)) {
                suspects.push(Suspect {
                    property: debt.property,
                    hung: debt.node,
                    ..Suspect::default()
                });
                debts.push(debt);
            }

            // Keep the run going if the scenario itself needs more time.
            let needs_time = owed.is_some()
                || shared.settings.runs_to_the_end
                || shared.missing_work(&run.facts).is_some();
            if needs_time {
                debts.push(Debt::default());
            }

            shared.evidence.owed = owed;
            shared.evidence.suspects = suspects;
            Debt::for_engine(debts)
        })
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

    fn boot(_: &Options, _: &[()], ctx: &mut World) -> Self {
        let server = enter(|shared, run| {
            let ctx = &mut Ctx { world: ctx, shared, run };
            Server(Server::start(ctx).map_err(|stop| stop.end_run(ctx)).ok().map(Shared::new))
        });
        server.step(ctx, &|_, _| ());
        server
    }
    fn on_message(&mut self, from: NodeId, packet: &Packet, ctx: &mut World) {
        self.step(ctx, &|computer, ctx| computer.arrive(from, packet, ctx));
    }

    fn on_timer(&mut self, _: Wake, ctx: &mut World) {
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

impl HasMachine for Server {
    fn with_machine(&self, work: &mut dyn FnMut(&mut Machine)) {
        self.0.iter().for_each(|running| running.get().0.machine.with_machine(work));
    }

    fn spare_machine(id: NodeId, nodes: u32, disk: &mut FileSystem) -> Result<Machine, String> {
        run_state::with(|shared| {
            if let Some(pages) =
                shared.nodes.get(id.index()).and_then(|past| past.unwritten.as_ref())
            {
                pages.write_to(disk);
            }
            computer::empty_machine(Host { id, nodes, clients: 0, processors: None }, 0, shared)
        })
    }

    fn surroundings() -> (u64, Volumes) {
        run_state::with(|shared| (shared.settings.date, shared.volumes.clone()))
    }

    fn spawn(id: NodeId, copy: &mut Machine, words: &[String]) -> Result<Job, String> {
        run_state::with(|shared| computer::spawn_on_copy(id, copy, words, shared))
    }
}

impl Foreign for Server {
    const LIBRARIES_CRASH: bool = true;

    fn before_time(nodes: &Nodes<Server>, next: Time) {
        dump::before_time(next, nodes);
    }
    fn tester() -> Option<NodeId> {
        run_state::with(|shared| shared.settings.tester)
    }
    fn take_quiet_period() -> Option<Time> {
        run_state::with(|shared| shared.quiet_period.take())
    }
    fn take_seed() -> Option<u64> {
        run_state::with(|shared| shared.start.new_seed.take())
    }
    fn take_woken() -> Option<(NodeId, Wake)> {
        run_state::with(|shared| shared.volumes.take_woken()).map(|node| (node, Wake))
    }

    fn on_fault(step: &FaultStep<'_>) -> Option<Wake> {
        run_state::with(|shared| shared.on_fault(step));
        step.kind.is_for_servers().then_some(Wake)
    }
    fn is_awaited(fault: u32, line: &str) -> bool {
        run_state::with(|shared| shared.is_awaited(fault, line))
    }
    fn is_at_crash_point(fault: u32) -> bool {
        run_state::with(|shared| shared.crash_points.is_due(fault))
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
        run_state::with(|shared| shared.is_too_early(fault))
    }
    fn on_synced(&mut self, sync: u64, ctx: &mut World) {
        self.step(ctx, &|computer, _| computer.machine.synced(sync));
    }
    fn on_kill(&mut self) -> Vec<(NodeId, Packet)> {
        let Some(running) = &self.0 else { return Vec::new() };
        let (computer, software) = &*running.get();
        run_state::with(|shared| {
            if let Software::Node(supervisor) = software {
                shared.nodes[supervisor.id.index()].unwritten = Some(computer.machine.unwritten());
            }
            computer.kill(shared)
        })
    }
    fn reject(packet: &Packet) -> Option<Packet> {
        run_state::with(|shared| shared.choices.answer_after_kill(packet))
    }
    fn boot_library(options: &Options, ctx: &mut World) -> Option<Self> {
        Some(Server::boot(options, &[], ctx))
    }
    fn on_call(&mut self, to: NodeId, request: &Request<Requests>, ctx: &mut World) {
        let Op::Wire(body) = &request.op else { return };
        self.step(ctx, &|computer, ctx| Client::call(to, body.clone(), computer, ctx));
    }
}

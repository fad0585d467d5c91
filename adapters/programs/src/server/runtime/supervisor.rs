//! Runs the programs of a node, as systemd and an operator would: the setup, the server, and commands beside it.
//! It turns what its machine does into events of the [life cycle](super::life_cycle).

mod actions;
mod copies;
mod exits;
mod health;
mod log_facts;
mod log_transactions;
mod orders;
mod overdue;
mod task;
mod typing;

use super::computer::{Computer, describe, highlight};
use super::fault_free_run::Question;
use super::life_cycle::{Action, Event, State, Status};
use super::process::{Ctx, Step, Stop};
use super::run_state::{Past, RunState};
use super::shared_start::Phase;
use crate::json::{printable, quoted};
use crate::launch::threads;
use crate::server::spec::patterns::Statement;
use crate::server::spec::policy::{PORT_TIME, Readiness};
use crate::server::spec::roles::Role;
use native::{Choice, End, HOME, Point, SHARED_MEMORY, Turn};
use sim_core::{Highlight, NodeId, Span, Time, logs};
use std::rc::Rc;
use task::Task;

/// How often a node looks at the others while the cluster starts.
const POLL: Span = Span::millis(10);
/// A server can open its port before it has checked all its settings. This time still belongs to its start.
const START: Span = Span::secs(1);

pub(crate) struct Supervisor {
    pub id: NodeId,
    role: Rc<Role>,
    orders: orders::Orders,
    actions: actions::Actions,
    health: health::Health,
    sees_crash_points: bool,
    has_one_processor: bool,
    /// The setup, and after it the server.
    service: Task,
    command: Task,
    /// Whether it has been ready since the faults. A service that may exit is not always ready.
    has_recovered: bool,
    /// How often it has restarted by itself since its machine or an operator started it, and the last pause.
    restarts: (u32, Span),
    /// Until when a fault of the disk excuses an exit.
    excused_until: Option<Time>,
    /// The epoch in which it leads.
    epoch: Option<u64>,
    logged: log_transactions::Logged,
    copies: copies::Copies,
    /// The indices of the lines that are about to be typed.
    to_type: Vec<usize>,
}

impl Supervisor {
    /// Takes over a node whose machine has just started, for the first time or after a crash.
    pub(crate) fn new(ctx: &mut Ctx<'_>) -> Supervisor {
        let id = ctx.id();
        let role = ctx.shared.settings.roles.nodes[id.index()].clone();
        log_facts::on_start(&role, ctx);
        ctx.shared.apply(id, Event::MachineLost);
        let past = &ctx.shared.nodes[id.index()];
        if role.policy.lacks_restart && past.starts > 0 && !past.has_ended() {
            let note = "had no `restart` policy, so Docker would have left it down after a crash or a kill. \
                        splitbrain started it again";
            ctx.run.notes.add(note, [id.to_string()]);
        }

        // Look at what the last life has left on the disk. If its files are gone, the setup must run again.
        let past = &mut ctx.shared.nodes[id.index()];
        let files = ctx.world.files();
        ctx.shared.evidence.has_lost_changes |= !files.lost().is_empty();
        if role.repair.is_some() {
            ctx.shared.evidence.coverage.repairs.get_or_insert(0);
        }
        if let Some(pages) = past.unwritten.take() {
            pages.write_to(files);
        }
        past.is_set_up &= [HOME, SHARED_MEMORY].iter().any(|path| files.find(path).is_ok());

        Supervisor {
            id,
            orders: Default::default(),
            health: Default::default(),
            actions: Default::default(),
            sees_crash_points: false,
            has_one_processor: ctx.shared.settings.processors == Some(1),
            service: Task { start: role.at, ..Task::default() },
            command: Task::default(),
            role,
            has_recovered: false,
            restarts: Default::default(),
            excused_until: None,
            epoch: None,
            logged: Default::default(),
            copies: Default::default(),
            to_type: Vec::new(),
        }
    }

    fn past<'a>(&self, shared: &'a RunState) -> &'a Past {
        &shared.nodes[self.id.index()]
    }

    fn past_mut<'a>(&self, shared: &'a mut RunState) -> &'a mut Past {
        &mut shared.nodes[self.id.index()]
    }

    /// Whether its server should run.
    pub(crate) fn is_up(&self, shared: &RunState) -> bool {
        !self.past(shared).has_ended() && shared.operator.stop(self.id).is_none()
    }

    /// Gives the machine a turn, reacts to what its programs have done, and starts what is due.
    pub(crate) fn step(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        // Carry out the orders of the operator first.
        self.obey(computer, ctx)?;
        self.start_actions(computer, ctx)?;
        if !self.sees_crash_points && ctx.shared.wants_crash_points() {
            self.sees_crash_points = true;
            computer.machine.end_turns_at_crash_points();
        }

        // Count the disk as new until the whole cluster has started: a server can open its port before it has joined.
        if self.past(ctx.shared).is_ready() && ctx.shared.has_started() {
            self.past_mut(ctx.shared).has_new_disk = false;
        }

        // Run the programs, and read their output.
        let turn = computer.turn(ctx);
        let runs = self.past(ctx.shared).state().runs();
        self.watch_disk(&turn, ctx);
        self.read_logs(&turn, ctx);
        if let Some(programs) = &turn.programs {
            let own = programs.iter().filter(|(job, _)| Some(*job) == self.service.job);
            self.past_mut(ctx.shared).programs = own.map(|(_, name)| name.clone()).collect();
        }
        if let Some(end) = &turn.end {
            return Err(self.stop(end, self.is_at_start(ctx)));
        }

        self.watch_readiness(runs && (turn.has_listened || computer.has_reported_setup), ctx);

        // Without the pattern `follows`, only the epoch of a newer leader shows that this node no longer leads.
        if self.role.pattern(Statement::Follows).is_none() && ctx.shared.epoch > self.epoch {
            self.step_down(ctx);
        }

        // Handle each program that has exited. An action may take the node out of its cluster.
        let mut then = None;
        for (job, end) in &turn.exits {
            let is_service = Some(*job) == self.service.job;
            if is_service && runs {
                let status =
                    if turn.segfaults.contains(job) { Status::Segfault } else { Status::of(end) };
                self.server_ended(end, status, ctx)?;
            } else if is_service {
                self.setup_ended(end, computer, ctx)?;
            } else if Some(*job) == self.command.job {
                self.command_ended(end, ctx);
            } else if Some(*job) == self.health.check.job {
                self.check_ended(end, ctx)?;
            } else {
                let after_action = self.action_ended(*job, end, computer, ctx)?;
                then = then.or(after_action);
            }
        }
        if let Some(then) = then {
            return self.leave(then, computer, ctx);
        }

        // Check the health of the server, and report the crash point at which its turn has ended.
        let next_check = self.watch_health(computer, ctx)?;
        self.note_readiness(ctx);
        self.reach(if runs { turn.point } else { None }, ctx);

        let next_start = self.start_what_is_due(computer, ctx)?;
        computer.wake_at(next_start.min(next_check), ctx);
        Ok(())
    }

    /// Starts the programs and types the lines that are due. Returns when any of this needs the next step.
    fn start_what_is_due(
        &mut self,
        computer: &mut Computer,
        ctx: &mut Ctx<'_>,
    ) -> Result<Time, Stop> {
        Ok(self
            .start_service(computer, ctx)?
            .min(self.start_command(computer, ctx)?)
            .min(self.watch_start(ctx)?)
            .min(ctx.shared.start.end_of_warm_up(ctx.now()))
            .min(log_facts::next_look(ctx))
            .min(self.type_lines(computer, ctx)))
    }

    /// Passes the signs of readiness on to the life cycle. `has_opened_port` is about the last turn of the server.
    fn watch_readiness(&mut self, has_opened_port: bool, ctx: &mut Ctx<'_>) {
        if has_opened_port {
            let past = self.past_mut(ctx.shared);
            if !past.listens() {
                self.health.port_opened = ctx.world.true_now();
            }
            past.listened_in = Some(past.starts);
            past.first_port.get_or_insert(ctx.world.true_now());
            ctx.shared.fault_free_run.answer(&Question::OpensPort(self.id), true);
            ctx.shared.apply(self.id, Event::Sign(Readiness::Port));
        }
        ctx.shared.apply(self.id, Event::Sign(Readiness::AtOnce));

        self.note_readiness(ctx);
        self.has_recovered |= self.past(ctx.shared).is_ready()
            && ctx.true_now() >= ctx.shared.settings.deadlines.healed
            && ctx.now() >= self.service.start + START;
    }

    fn note_readiness(&self, ctx: &mut Ctx<'_>) {
        let RunState { settings, .. } = &*ctx.shared;
        let past = self.past(ctx.shared);
        if !past.is_ready() {
            return;
        }

        // The first start of an image is its setup. Entry scripts sync little, and rely on a minute without a crash.
        let ends_setup =
            !past.was_ready && self.role.policy.is_container && !settings.has_faults_at_start;
        let is_safe =
            past.has_new_disk && !self.role.policy.is_container && settings.has_safe_start;
        if ends_setup || is_safe {
            ctx.world.files().store_all();
        }

        if !past.was_ready {
            ctx.shared.fault_free_run.on_ready(self.id, ctx.world.true_now());
        }
        let past = self.past_mut(ctx.shared);
        past.was_ready = true;
        past.owes_first_start = false;
        past.last_ready = ctx.world.true_now();
    }

    fn reach(&self, point: Option<Point>, Ctx { world, shared, .. }: &mut Ctx<'_>) {
        // A job does its work before it is ready.
        let state = match self.past(shared).state() {
            state if state != State::Stopping && self.role.policy.is_job() => State::Ready,
            state => state,
        };
        shared.reach(self.id, state, point, world.true_now());
    }

    fn read_logs(&mut self, turn: &Turn, ctx: &mut Ctx<'_>) {
        for (_, crash) in turn.crashes.iter().filter(|(job, _)| Some(*job) == self.service.job) {
            self.service.crash = Some(threads::line(crash));
        }
        for (job, bytes) in &turn.logs {
            let is_service = Some(*job) == self.service.job;
            let log = match self.actions.running.get_mut(job) {
                Some((_, log)) => log,
                None if Some(*job) == self.health.check.job => &mut self.health.check.log,
                None if is_service => &mut self.service.log,
                None => &mut self.command.log,
            };
            let lines = log.add(bytes, ctx);
            if is_service && self.past(ctx.shared).state().runs() && turn.end.is_none() {
                lines.iter().for_each(|line| self.read(line, ctx));
                self.answer_prompt(ctx);
            }
        }
    }

    fn read(&mut self, line: &str, ctx: &mut Ctx<'_>) {
        let Role { ready, highlight, .. } = &*self.role;
        if let Some(signs) = ctx.shared.signs() {
            signs.on_line(self.id, line);
        }
        if highlight.as_ref().is_some_and(|pattern| pattern.is_match(line)) {
            let text = format!("{} | {}", self.id, printable(&logs::message(line), 300));
            ctx.shared.evidence.highlights.push(Highlight {
                at: ctx.true_now(),
                text,
                kind: "log lines",
            });
        }

        if !self.past(ctx.shared).is_ready()
            && ready.as_ref().is_some_and(|pattern| pattern.is_match(line))
        {
            ctx.shared.apply(self.id, Event::Sign(Readiness::LogLine));
        }
        self.read_facts(line, ctx);
        self.answer_line(line);
    }

    /// A node that must be ready before this one starts.
    fn awaited(&self, RunState { nodes, .. }: &RunState) -> Option<NodeId> {
        let unstarted = self.role.after_start.iter().filter(|node| nodes[node.index()].starts == 0);
        self.role.after.iter().chain(unstarted).copied().find(|node| !nodes[node.index()].was_ready)
    }

    /// Docker would not wait here, but real programs take longer to start. The other service may need this one.
    fn gives_head_start(&self, ctx: &Ctx<'_>) -> bool {
        let is_starting = |node: &NodeId| {
            let other = &ctx.shared.nodes[node.index()];
            !other.was_ready && other.first_start.is_some_and(|at| ctx.true_now() < at + PORT_TIME)
        };
        !ctx.shared.settings.has_faults_at_start && self.role.after_start.iter().any(is_starting)
    }

    /// Starts the setup or the server if it is due. Returns when it needs the next step.
    fn start_service(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Result<Time, Stop> {
        if self.past(ctx.shared).state() != State::Waiting || !self.is_up(ctx.shared) {
            return Ok(Time::NEVER);
        } else if self.service.start > ctx.now() {
            return Ok(self.service.start);
        } else if self.awaited(ctx.shared).is_some() || self.gives_head_start(ctx) {
            return Ok(ctx.now() + POLL);
        }

        let Role { server, setup, .. } = &*self.role;
        let is_new = !self.past(ctx.shared).is_set_up;

        // Start from an empty disk if no setup has completed, as an operator would after an interrupted one.
        if is_new {
            let files = ctx.world.files();
            files.wipe();
            files.follow(ctx.shared.settings.disk_rules);
            server.provide(files)?;
            files.spare_files();
            self.past_mut(ctx.shared).has_new_disk = true;
        }

        // Ask the life cycle whether the setup or the server comes next.
        let due = Event::Due { needs_setup: is_new && setup.is_some() };
        match (ctx.shared.apply(self.id, due), setup) {
            (Action::RunSetup, Some(setup)) => {
                let job = computer.spawn(&server.shell(setup), false, ctx)?;
                self.service.begin(job, ctx.now());
            }
            _ => self.run_server(computer, ctx)?,
        }
        Ok(ctx.now())
    }

    fn run_server(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        ctx.files().show_damage();
        if let Some(signs) = ctx.shared.signs() {
            signs.on_start(self.id);
        }
        ctx.shared.start.on_first_server();
        self.type_at_start();
        self.take_address(ctx);
        self.judge_first_start(ctx);
        ctx.shared.last_start = ctx.true_now();
        let past = self.past_mut(ctx.shared);
        (past.is_set_up, past.starts) = (true, past.starts + 1);
        past.first_start.get_or_insert(ctx.world.true_now());
        let version = past.version.as_ref().and_then(|name| self.role.versions.get(name));
        let server = version.unwrap_or(&self.role.server);
        let repair = self.role.repair.as_ref().filter(|_| past.starts > 1);
        let repaired = repair.map(|command| ctx.shared.settings.installed.after(command, server));
        self.service
            .begin(computer.spawn(repaired.as_ref().unwrap_or(server), true, ctx)?, ctx.now());
        Ok(())
    }

    fn take_address(&self, ctx: &mut Ctx<'_>) {
        let RunState { addresses, choices, start, .. } = &mut *ctx.shared;
        let may_move = choices.has(Choice::MovingAddresses) && start.phase == Phase::Own;
        if let Some([old, new]) = addresses.start(self.id, may_move) {
            choices.taken.insert(Choice::MovingAddresses);
            let text = format!("{} starts at the address {new}, instead of {old}", self.id);
            highlight("moved addresses", text, ctx);
        }
    }

    /// A container that never becomes ready may have a wrong setting. But if it starts well without faults, then a
    /// fault during its first start has broken it.
    fn judge_first_start(&self, ctx: &mut Ctx<'_>) {
        let past = self.past(ctx.shared);
        let is_server = self.role.policy.is_container && !self.role.policy.is_job();
        if is_server && past.starts > 0 && !past.was_ready && ctx.shared.has_faults {
            let half = Span(ctx.shared.settings.deadlines.settle.0 / 2);
            let can_start = ctx.shared.fault_free_run.ask(Question::BecomesReady(self.id, half));
            self.past_mut(ctx.shared).owes_first_start = can_start;
        }
    }

    fn start_command(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Result<Time, Stop> {
        let past = self.past(ctx.shared);
        let next = self.role.commands.get(past.commands);
        let Some((at, command)) = next.filter(|_| past.is_ready() && self.command.job.is_none())
        else {
            return Ok(Time::NEVER);
        };
        let due = self.command.start.max(Time::ZERO + at.unwrap_or_default());
        if due <= ctx.now() {
            highlight("commands", format!("{} runs {}", self.id, quoted(command.trim())), ctx);
            self.command
                .begin(computer.spawn(&self.role.server.shell(command), false, ctx)?, ctx.now());
        }
        Ok(due.max(ctx.now()))
    }

    /// Gives up if the clients have waited for this node through the whole scenario, although no fault occurred.
    fn watch_start(&self, Ctx { world, shared, .. }: &Ctx<'_>) -> Result<Time, Stop> {
        if shared.has_faults || shared.is_open() {
            Ok(Time::NEVER)
        } else if world.now() < shared.settings.deadlines.healed {
            Ok(shared.settings.deadlines.healed)
        } else if self.awaited(shared).is_some() || self.role.policy.is_job() {
            Ok(Time::NEVER)
        } else {
            self.owed(shared).map_or(Ok(Time::NEVER), |why| Err(Stop::GivenUp(why)))
        }
    }

    fn setup_ended(&mut self, end: &End, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        ctx.shared.apply(self.id, Event::SetupEnded);
        if self.service.finish(end, ctx) {
            computer.machine.unwritten().write_to(ctx.files());
            ctx.files().store_all();
            self.past_mut(ctx.shared).is_set_up = true;
        } else if !ctx.shared.has_faults {
            return Err(format!("the setup of {} {}", self.id, self.service.state()).into());
        }
        Ok(())
    }

    fn command_ended(&mut self, end: &End, ctx: &mut Ctx<'_>) {
        if self.command.finish(end, ctx) {
            self.past_mut(ctx.shared).commands += 1;
        } else {
            let text = format!("the command of {} has {}", self.id, describe(end));
            highlight("failed commands", text, ctx);
        }
    }
}

//! Runs the programs of a node, as systemd and an operator would: the setup, the server, and commands beside it.

mod health;
mod leads;
mod orders;

use super::computer::{Computer, describe, highlight};
use super::log::Log;
use super::options::{OnExit, Options};
use super::process::{Ctx, Step, Stop};
use super::progress::{self, Past};
use super::roles::Role;
use crate::json::{printable, quoted};
use crate::workload::run;
use containers::compose::Restart;
use native::{End, HOME, Job, SHARED_MEMORY};
use sim_core::{Highlight, NodeId, Span, Time, logs};
use std::rc::Rc;

/// The pause before a program runs again.
const RETRY: Span = Span::secs(1);
/// How often a node looks at the others while the cluster starts.
const POLL: Span = Span::millis(10);
/// A server can open its port before it has checked all its settings. This time still belongs to its start.
const START: Span = Span::secs(1);

/// A full, failing or damaged disk excuses an exit for this time.
const EXCUSE: Span = Span::secs(3);

pub struct Supervisor {
    pub id: NodeId,
    role: Rc<Role>,
    orders: orders::Orders,
    health: health::Health,
    /// Whether its first start is under test.
    has_faults_at_start: bool,
    sees_crash_points: bool,
    has_one_processor: bool,
    /// The setup, and after it the server.
    service: Task,
    command: Task,
    is_ready: bool,
    has_recovered: bool,
    /// Until when a fault of the disk excuses an exit.
    excused_until: Option<Time>,
    /// The epoch in which it leads.
    epoch: Option<u64>,
}

#[derive(Default)]
struct Task {
    job: Option<Job>,
    /// When it started, or may start again.
    start: Time,
    log: Log,
    /// How its last attempt failed.
    failure: Option<String>,
}

impl Task {
    fn begin(&mut self, job: Job, start: Time) {
        (self.job, self.start, self.log) = (Some(job), start, Log::default());
    }

    /// Returns whether it has succeeded.
    fn finish(&mut self, end: &End, ctx: &mut Ctx) -> bool {
        self.log.add(b"\n", ctx);
        self.failure = (*end != End::Exited(0)).then(|| describe(end) + &self.log.last_output());
        (self.job, self.start) =
            (None, if self.failure.is_some() { ctx.now() + RETRY } else { ctx.now() });
        self.failure.is_none()
    }

    fn state(&self) -> String {
        self.failure.clone().unwrap_or_else(|| format!("has not ended{}", self.log.last_output()))
    }
}

impl Supervisor {
    pub fn new(options: &Options, ctx: &mut Ctx) -> Supervisor {
        let role = progress::with(|it| it.roles.nodes[ctx.id().index()].clone());
        leads::see_start(&role, ctx.id());
        let supervisor = Supervisor {
            id: ctx.id(),
            orders: Default::default(),
            health: Default::default(),
            has_faults_at_start: options.faults_at_start,
            sees_crash_points: false,
            has_one_processor: options.processors == Some(1),
            service: Task { start: role.at, ..Task::default() },
            command: Task::default(),
            role,
            is_ready: false,
            has_recovered: false,
            excused_until: None,
            epoch: None,
        };
        supervisor.past(|past| {
            past.unwritten.take().iter().for_each(|pages| pages.write_to(ctx.files()));
            past.is_set_up &= [HOME, SHARED_MEMORY].iter().any(|it| ctx.files().find(it).is_ok());
        });
        supervisor
    }

    pub fn past<T>(&self, work: impl FnOnce(&mut Past) -> T) -> T {
        progress::with(|it| work(&mut it.nodes[self.id.index()]))
    }

    pub fn step(&mut self, computer: &mut Computer, ctx: &mut Ctx) -> Step {
        self.obey(computer, ctx)?;
        if !self.sees_crash_points && progress::with(|it| it.wants_crash_points()) {
            self.sees_crash_points = true;
            computer.machine.end_turns_at_crash_points();
        }
        let turn = computer.turn(ctx);
        // A server reads its files while it starts.
        let finds_damage = self.past(|past| {
            std::mem::take(&mut past.is_disturbed) || past.damage.is_some() && !self.is_ready
        });
        if turn.found_disk_full && progress::with(|it| it.see_disk_error(self.id)) {
            highlight(
                "errors of disks",
                format!(
                    "{} {}",
                    self.id,
                    turn.disk_trouble.as_deref().unwrap_or("meets the fault of its disk")
                ),
                ctx,
            );
        }
        if turn.found_disk_full || finds_damage {
            self.excused_until = Some(ctx.now() + EXCUSE);
        }
        let serves = self.service.job.is_some() && self.past(|past| past.is_set_up);
        for (job, bytes) in &turn.logs {
            let is_service = Some(*job) == self.service.job;
            let lines = match self.orders.actions.get_mut(job) {
                Some((_, log)) => log.add(bytes, ctx),
                None if Some(*job) == self.health.check.job => {
                    self.health.check.log.add(bytes, ctx)
                }
                None => if is_service { &mut self.service } else { &mut self.command }
                    .log
                    .add(bytes, ctx),
            };
            lines
                .iter()
                .filter(|_| is_service && serves && turn.end.is_none())
                .for_each(|line| self.read(line, ctx));
        }
        if let Some(end) = &turn.end {
            return Err(self.stop(end, self.is_starting(ctx)));
        }
        let has_begun =
            (turn.has_listened || computer.has_reported_setup) && self.role.on_exit != OnExit::Done;
        self.health.has_listened |= serves && has_begun;
        self.past(|past| past.has_listened |= serves && has_begun && !past.was_ready);
        self.is_ready |= serves
            && self.role.health.is_none()
            && (has_begun && self.role.ready.is_none() || self.role.is_ready_at_once());
        self.is_ready &= self.orders.kill_at.is_none();
        self.note_readiness(ctx);
        // A service that may exit is not always ready.
        self.has_recovered |= self.is_ready
            && ctx.true_now() >= progress::with(|it| it.healed)
            && ctx.now() >= self.service.start + START;
        if self.role.follows.is_none() && progress::with(|it| it.epoch > self.epoch) {
            self.step_down(ctx);
        }
        for (job, end) in &turn.exits {
            match Some(*job) == self.service.job {
                true if serves => self.server_ended(end, ctx)?,
                true => self.setup_ended(end, computer, ctx)?,
                false if Some(*job) == self.command.job => self.command_ended(end, ctx),
                false if Some(*job) == self.health.check.job => self.check_ended(end, ctx)?,
                false => self.action_ended(*job, end, ctx)?,
            }
        }
        let next_check = self.watch_health(computer, ctx)?;
        self.note_readiness(ctx);
        let point = turn.crash_point.filter(|_| serves).map(|point| self.name_crash_point(point));
        progress::with(|it| {
            it.crash_points.reach((self.id, it.group_of(self.id)), ctx.true_now(), point)
        });
        let next = self
            .start_service(computer, ctx)?
            .min(self.start_command(computer, ctx)?)
            .min(self.watch_start(ctx)?);
        computer.wake_at(next.min(next_check), ctx);
        Ok(())
    }

    fn note_readiness(&self, ctx: &mut Ctx) {
        // The first start of an image is its setup. Entry scripts sync little, and rely on a minute without a crash.
        let is_set_up =
            self.is_ready && self.role.docker.is_some() && !self.past(|past| past.was_ready);
        if self.is_ready {
            self.past(|past| past.last_ready = ctx.true_now());
        }
        if is_set_up && !self.has_faults_at_start {
            ctx.files().store_all();
        }
        self.past(|past| {
            (past.is_ready, past.was_ready) = (self.is_ready, past.was_ready || self.is_ready)
        });
    }

    /// The same call is another point in another service, and in the code that recovers or shuts down.
    fn name_crash_point(&self, point: String) -> String {
        let when = match () {
            () if self.orders.kill_at.is_some() => " while it stops",
            () if !self.is_ready && self.role.on_exit != OnExit::Done => progress::STARTS,
            () => "",
        };
        let service = progress::with(|it| {
            it.group_of(self.id).map(|group| format!(" in {}", it.group_names[group]))
        });
        point + &service.unwrap_or_default() + when
    }

    fn read(&mut self, line: &str, ctx: &mut Ctx) {
        let Role { ready, highlight, .. } = &*self.role;
        if highlight.as_ref().is_some_and(|pattern| pattern.is_match(line)) {
            let text = format!("{} | {}", self.id, printable(&logs::message(line), 300));
            progress::with(|it| {
                it.highlights.push(Highlight { at: ctx.true_now(), text, kind: "log lines" })
            });
        }
        self.is_ready = self.is_ready
            || self.role.health.is_none()
                && ready.as_ref().is_some_and(|pattern| pattern.is_match(line));
        self.read_role(line, ctx);
    }

    /// A node that must be ready before this one starts.
    fn awaited(&self) -> Option<NodeId> {
        progress::with(|it| {
            let is_new = |node: &&NodeId| it.nodes[node.index()].starts == 0;
            let unstarted = self.role.docker.iter().flat_map(|it| &it.after_start).filter(is_new);
            self.role
                .after
                .iter()
                .chain(unstarted)
                .copied()
                .find(|node| !it.nodes[node.index()].was_ready)
        })
    }

    /// Docker would not wait here, but real programs take longer to start. The other service may need this one.
    fn gives_head_start(&self, now: Time) -> bool {
        let is_starting = |it: &Past| {
            !it.was_ready && it.first_start.is_some_and(|at| now < at + health::PORT_TIME)
        };
        let mut others = self.role.docker.iter().flat_map(|it| &it.after_start);
        !self.has_faults_at_start
            && progress::with(|it| others.any(|node| is_starting(&it.nodes[node.index()])))
    }

    /// Starts the setup or the server if it is due. Returns when it needs the next step.
    fn start_service(&mut self, computer: &mut Computer, ctx: &mut Ctx) -> Result<Time, Stop> {
        match () {
            () if self.service.job.is_some() || !self.is_up() => {
                return Ok(Time::NEVER);
            }
            () if self.service.start > ctx.now() => return Ok(self.service.start),
            () if self.awaited().is_some() || self.gives_head_start(ctx.true_now()) => {
                return Ok(ctx.now() + POLL);
            }
            () => {}
        }
        let Role { server, setup, .. } = &*self.role;
        // A setup that was interrupted starts again from nothing, as an operator would do it.
        if !self.past(|past| past.is_set_up) {
            ctx.files().wipe();
            ctx.files().follow(progress::with(|it| it.disk_rules));
            server.provide(ctx.files())?;
            ctx.files().spare_files();
            if let Some(setup) = setup {
                self.service.begin(computer.spawn(&server.shell(setup), false)?, ctx.now());
                return Ok(ctx.now());
            }
        }
        ctx.files().show_damage();
        progress::with(|it| it.start.see_first_server());
        self.past(|past| (past.is_set_up, past.starts) = (true, past.starts + 1));
        self.past(|past| _ = past.first_start.get_or_insert(ctx.true_now()));
        let server =
            self.past(|past| self.role.versions.get(past.version.as_ref()?)).unwrap_or(server);
        let repair = self.role.repair.as_ref().filter(|_| self.past(|past| past.starts > 1));
        let repaired =
            repair.map(|command| progress::with(|it| it.installed.after(command, server)));
        self.service.begin(computer.spawn(repaired.as_ref().unwrap_or(server), true)?, ctx.now());
        self.health.has_listened = false;
        progress::with(|it| it.last_start = ctx.true_now());
        Ok(ctx.now())
    }

    fn start_command(&mut self, computer: &mut Computer, ctx: &mut Ctx) -> Result<Time, Stop> {
        let next = self.role.commands.get(self.past(|past| past.commands));
        let Some((at, command)) = next.filter(|_| self.is_ready && self.command.job.is_none())
        else {
            return Ok(Time::NEVER);
        };
        let due = self.command.start.max(Time::ZERO + at.unwrap_or_default());
        if due <= ctx.now() {
            highlight("commands", format!("{} runs {}", self.id, quoted(command.trim())), ctx);
            self.command.begin(computer.spawn(&self.role.server.shell(command), false)?, ctx.now());
        }
        Ok(due.max(ctx.now()))
    }

    /// Gives up if the clients have waited for this node through the whole scenario, although no fault occurred.
    fn watch_start(&self, ctx: &Ctx) -> Result<Time, Stop> {
        match progress::with(|it| (!it.has_faults && !it.is_open()).then_some(it.healed)) {
            Some(end) if ctx.now() < end => Ok(end),
            Some(_) if self.awaited().is_none() && self.role.on_exit != OnExit::Done => {
                self.owed().map_or(Ok(Time::NEVER), |why| Err(why.into()))
            }
            _ => Ok(Time::NEVER),
        }
    }

    fn setup_ended(&mut self, end: &End, computer: &mut Computer, ctx: &mut Ctx) -> Step {
        if self.service.finish(end, ctx) {
            computer.machine.unwritten().write_to(ctx.files());
            ctx.files().store_all();
            self.past(|past| past.is_set_up = true);
        } else if !progress::with(|it| it.has_faults) {
            return Err(format!("the setup of {} {}", self.id, self.service.state()).into());
        }
        Ok(())
    }

    fn command_ended(&mut self, end: &End, ctx: &mut Ctx) {
        match self.command.finish(end, ctx) {
            true => self.past(|past| past.commands += 1),
            false => highlight(
                "failed commands",
                format!("the command of {} has {}", self.id, describe(end)),
                ctx,
            ),
        }
    }

    fn is_starting(&self, ctx: &Ctx) -> bool {
        let is_new = ctx.now() < self.service.start + START
            && !progress::with(|it| it.has_served || it.choices.has_cut_a_message());
        self.past(|past| past.starts <= 1) && (!self.is_ready || is_new)
    }

    fn stop(&self, end: &End, is_starting: bool) -> Stop {
        let (what, output) =
            (format!("{} {}", self.id, describe(end)), self.service.log.last_output());
        if *end == End::NeverWaits {
            // It may only wait for another of its threads, which runs at the same time on a real machine.
            let hint = match self.has_one_processor {
                true => {
                    "Try processors = 2, and look for an endless loop: `replay --dump DIR --calls` shows the last calls"
                }
                false => "If a thread spins until another one runs, try processors = 1",
            };
            Stop::GivenUp(format!("{what}. {hint}{output}"))
        } else if *end == End::Exited(0) && self.role.docker.is_some() && !is_starting {
            let hint =
                "it has given up, or it is a job. For a job, write on-exit = \"done\" in its group";
            Stop::Crashed(what, format!("{output}{}{hint}", sim_core::outcome::LIKELY_CAUSE))
        } else if is_starting {
            Stop::GivenUp(format!("{what} at its start{output}"))
        } else {
            Stop::Crashed(what, output)
        }
    }

    fn server_ended(&mut self, end: &End, ctx: &mut Ctx) -> Step {
        let is_starting = self.is_starting(ctx);
        let life = ctx.now().since(self.service.start);
        let has_succeeded = self.service.finish(end, ctx);
        if self.orders.kill_at.take().is_some() {
            let how = if let End::Exited(code) = end {
                format!(" with exit code {code}")
            } else {
                String::new()
            };
            (self.service.start, self.service.failure) = (ctx.now(), None);
            highlight("exits of servers", format!("{} has stopped{how}", self.id), ctx);
            self.lose_role(ctx);
            return Ok(());
        }
        let is_job = self.role.on_exit == OnExit::Done;
        // Docker does not start it again. A compose file does not say whether that is the end of a job.
        let restart = self.role.docker.as_ref().and_then(|it| it.restart);
        let is_over = has_succeeded && restart.is_some_and(|it| it != Restart::Always);
        let was_job = is_over
            && !progress::with(|it| it.has_faults)
            && !self.past(|past| past.has_listened)
            && self.role.health.is_none();
        if was_job && !is_job {
            run::with(|run| {
                run.notes.add(
                    "exited with code 0 before the faults, and counted as a job",
                    [self.id.to_string()],
                )
            });
        }
        if is_job && has_succeeded || was_job {
            self.past(|past| (past.stays_down, past.was_ready) = (true, true));
            return Ok(());
        }
        let is_starting = if is_job { matches!(end, End::Exited(126 | 127)) } else { is_starting };
        // To stop is a correct answer to a full or damaged disk. A wild pointer after an error is not.
        let is_excused = self.excused_until.take().is_some_and(|until| ctx.now() <= until)
            && (!describe(end).contains("SIGSEGV") || self.past(|past| past.damage.is_some()));
        if !is_excused
            && (is_job && restart.is_none_or(|it| it == Restart::No)
                || is_over && restart == Some(Restart::OnFailure)
                || self.role.on_exit == OnExit::Fail
                || is_starting && self.role.on_exit != OnExit::Restart)
        {
            let damage = self.past(|past| past.damage);
            progress::with(|it| it.fatal_damage = damage);
            return Err(self.stop(end, is_starting));
        }
        let stays_down = self.role.on_exit == OnExit::StayDown && !is_excused;
        self.past(|past| past.stays_down = stays_down);
        let then = if stays_down { "stayed down" } else { "started again" };
        let cause = if is_excused { " after a fault of the disk" } else { "" };
        run::with(|run| {
            run.notes.add(&format!("{}{cause}, and {then}", describe(end)), [self.id.to_string()])
        });
        highlight(
            "exits of servers",
            format!("the server of {} has {}", self.id, describe(end)),
            ctx,
        );
        (self.service.start, self.is_ready) = (ctx.now() + RETRY, false);
        self.see_exit(life, has_succeeded, ctx.true_now());
        self.lose_role(ctx);
        Ok(())
    }

    /// Whether its server should run.
    pub fn is_up(&self) -> bool {
        !self.past(|past| past.stays_down)
            && progress::with(|it| it.operator.stop(self.id).is_none())
    }

    /// That it was ready once, and is not now. A server in a new role may serve without the line of `ready`.
    pub fn unready(&self) -> Option<String> {
        if self.role.on_exit == OnExit::Done && self.is_up() && self.past(|past| past.starts > 1) {
            return Some(format!("the job of {} started again, but did not end", self.id));
        }
        if self.is_watched() && self.past(|past| past.was_ready) && self.is_up() {
            return self.unhealthy();
        }
        let has_served = self.role.ready.is_some()
            && self.orders.kill_at.is_none()
            && run::with(|run| run.recovery.recovered.contains(&self.id));
        let is_due = self.past(|past| past.was_ready) && self.is_up() && !self.has_recovered;
        (is_due && !self.is_ready && !has_served)
            .then(|| format!("{} did not become ready again", self.id))
    }

    /// What the scenario demands of this node that has not happened yet.
    pub fn owed(&self) -> Option<String> {
        let (is_set_up, was_ready, done) =
            self.past(|past| (past.is_set_up, past.was_ready, past.commands));
        let (id, has_run) = (self.id, |task: &Task| task.job.is_some() || task.failure.is_some());
        if self.role.on_exit == OnExit::Done && is_set_up && self.is_up() {
            return Some(format!("the job of {id} {}", self.service.state()));
        } else if was_ready && progress::with(|it| it.operator.upgrade(id).is_some()) {
            return Some(format!("the upgrade of {id} has not ended"));
        } else if was_ready {
            let command = quoted(self.role.commands.get(done)?.1.trim());
            let state = if has_run(&self.command) {
                self.command.state()
            } else {
                "has not started".into()
            };
            return Some(format!("the command {command} of {id} {state}"));
        }
        let output = self.service.log.last_output();
        Some(match (self.awaited(), &self.role.ready) {
            (Some(other), _) => format!("{id} waited for {other}, which never became ready"),
            _ if !is_set_up && !has_run(&self.service) => {
                format!("the run ended before the time of {id}")
            }
            _ if !is_set_up => format!("the setup of {id} {}", self.service.state()),
            _ if self.service.failure.is_some() => {
                format!("{id} never became ready, and {}", self.service.state())
            }
            _ if self.role.health.is_some() => {
                format!(
                    "{id} never passed its health check before `duration` was over. {}",
                    self.last_check()
                )
            }
            (_, Some(_)) => format!("{id} wrote no line that matches `ready`{output}"),
            (_, None) => format!(
                "{id} opened no port for other machines. It must listen on {{ip}} or 0.0.0.0. For a worker, write \
                 ready = \"at-once\"{output}"
            ),
        })
    }
}

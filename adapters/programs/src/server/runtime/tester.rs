//! Runs the tests of an application on a machine of their own, and judges them by their exit codes.

mod long_drivers;

use super::computer::{Computer, describe, highlight};
use super::deadlines::Deadlines;
use super::life_cycle::Status;
use super::log::Log;
use super::process::{Ctx, Step, Stop};
use super::progress::STARTED;
use super::rehearsal::{ATTEMPTS, Question};
use super::rules::Values;
use super::start::Phase;
use crate::json::{printable, quoted};
use crate::server::spec::installed::Installed;
use crate::server::spec::steps::{Company, Stage, Steps};
use native::{End, Job};
use sim_core::outcome::{LIKELY_CAUSE, Rule, RuleKind};
use sim_core::sorted::{VecMap, VecSet};
use sim_core::{NodeId, Span, Time};

/// How often it looks whether the next command is due.
const POLL: Span = Span::millis(50);
/// A service can open its port before it works. The last tests wait for this time, too.
const CALM: Span = Span::secs(1);
/// The shortest and the longest pause before a command is repeated.
const RETRY: (Span, Span) = (Span::millis(250), Span::secs(4));

pub struct Tester {
    steps: Steps,
    /// None after the last one.
    stage: Option<Stage>,
    /// The commands of this stage that have yet to pass, by their places.
    pending: VecSet<usize>,
    running: VecMap<Job, Running>,
    /// When each free place for a command can be used.
    free: Vec<Time>,
    /// The shortest time in which each driver has passed.
    lengths: VecMap<usize, Span>,
    /// How often each driver has failed before it first passed.
    failures: VecMap<usize, u32>,
    /// For each command of this stage that has passed: whether it ever executed a case.
    has_cases: VecMap<usize, bool>,
    /// The rounds of all drivers that are left after the faults: one for each node of the largest service.
    rounds: usize,
    /// Whether the time was too short for one of them.
    is_hurried: bool,
    /// Whether a long driver of the template was killed.
    has_killed: bool,
    /// A driver that waits for others to end.
    drawn: Option<usize>,
    /// Since when the command that is repeated has been tried, and how it failed last.
    attempts: Option<(Time, String, Values)>,
    /// Since when all services are ready after the faults.
    ready_since: Option<Time>,
    /// The output of processes that outlive their command.
    background: Log,
    deadlines: Deadlines,
}

struct Running {
    command: usize,
    start: Time,
    log: Log,
    /// Whether a line has matched `allowed-output`.
    is_allowed: bool,
}

impl Running {
    /// Whether its output names no other cause than a missing answer.
    fn seems_unanswered(&self) -> bool {
        self.is_allowed || self.log.sign_of_outage().is_some() || self.log.is_empty()
    }
}

/// Lets the first failure of the tests show the threads of the services.
fn suspect_hang(property: &'static str, ctx: &mut Ctx<'_>) {
    if !ctx.progress.rules.has_violation() {
        ctx.progress.unanswered = Some((property, VecMap::new()));
    }
}

impl Tester {
    pub fn new(mut steps: Steps, ctx: &mut Ctx<'_>) -> Tester {
        let Ctx { world, progress, run } = ctx;
        let Installed { template, unused, .. } = &*progress.installed;
        steps.draw_from(template, progress.start.seed(Phase::Start), world.rng());
        if let Some(Question::NeverPasses(text)) = &progress.rehearsal.subject
            && steps.commands.iter().all(|it| it.text != *text)
        {
            // The seed of the rehearsal has drawn other drivers.
            steps.commands.retain(|it| it.company != Company::Singleton);
            steps.commands.extend(template.iter().find(|it| it.text == *text).cloned());
        }
        if let Some(Question::Outlasts(text, _)) = &progress.rehearsal.subject {
            steps.commands.retain(|it| it.stage != Stage::Drivers);
            steps.commands.extend(template.iter().find(|it| it.text == *text).cloned());
        }
        if steps.commands.iter().any(|it| it.stage == Stage::Drivers) {
            progress.coverage.drivers_passed = Some(0);
        }
        for command in template.iter().filter(|it| it.is_drawn()) {
            progress
                .rules
                .declare(&command.rule(), Rule::new(RuleKind::Reachable, String::new(), None));
        }
        for note in steps.commands.iter().filter_map(|it| it.hidden_failure()).chain(unused.clone())
        {
            run.notes.add(&note, None);
        }
        for stage in [Stage::Drivers, Stage::Eventually, Stage::Finally] {
            let texts = Vec::from_iter(
                steps.commands.iter().filter(|it| it.stage == stage).map(|it| &*it.text),
            );
            if !texts.is_empty() {
                let source = printable(steps.template.as_ref().unwrap_or(&texts.join("; ")), 120);
                let rule = Rule::new(RuleKind::Test, source, None);
                ctx.progress.rules.declare(stage.name(), rule);
            }
        }
        let mut tester = Tester {
            steps,
            stage: None,
            has_cases: VecMap::new(),
            pending: VecSet::new(),
            running: VecMap::new(),
            free: Vec::new(),
            drawn: None,
            lengths: VecMap::new(),
            failures: VecMap::new(),
            rounds: ctx.progress.groups.iter().map(Vec::len).fold(1, usize::max),
            is_hurried: false,
            has_killed: false,
            attempts: None,
            ready_since: None,
            background: Log::default(),
            deadlines: ctx.progress.deadlines,
        };
        tester.enter(Some(Stage::First));
        tester
    }

    fn commands(&self) -> impl Iterator<Item = usize> {
        (0..self.steps.commands.len()).filter(|place| {
            Some(self.steps.commands[*place].stage) == self.stage
                && self.may_run(&self.steps.commands[*place])
        })
    }

    fn enter(&mut self, stage: Option<Stage>) {
        (self.stage, self.attempts) = (stage, None);
        self.pending = self.commands().collect();
        self.free =
            vec![Time::ZERO; if stage == Some(Stage::Drivers) { self.steps.count } else { 1 }];
    }

    pub fn step(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        let (turn, now) = (computer.turn(ctx), ctx.true_now());
        turn.logs.iter().for_each(|(job, bytes)| self.read(*job, bytes, ctx));
        if let Some(end) = &turn.end {
            return Err(format!("the machine of the tests {}", describe(end)).into());
        }
        self.measure_driver(&turn, ctx);
        for (job, end) in &turn.exits {
            self.read(*job, b"\n", ctx);
            self.running.remove(job).map_or(Ok(()), |running| self.ended(&running, end, ctx))?;
        }
        let is_ready = now >= self.deadlines.healed && ctx.progress.are_all_ready(Time::NEVER);
        self.ready_since = self.ready_since.or(Some(now)).filter(|_| is_ready);
        self.kill_long_drivers(computer, ctx)?;
        while self.advance(computer, ctx)? {}
        if now + POLL * 2 >= self.deadlines.end {
            self.judge_open(computer, ctx)?;
        }
        if self.stage.is_some() {
            let pause =
                self.free.iter().filter(|at| **at > now).map(|at| *at - now).fold(POLL, Span::min);
            computer.wake_at(ctx.now() + pause, ctx);
        }
        Ok(())
    }

    fn read(&mut self, job: Job, bytes: &[u8], ctx: &mut Ctx<'_>) {
        let Some(running) = self.running.get_mut(&job) else {
            return drop(self.background.add(bytes, ctx));
        };
        for line in running.log.add(bytes, ctx) {
            running.is_allowed |=
                self.steps.allowed_output.as_ref().is_some_and(|pattern| pattern.is_match(&line));
        }
    }

    /// Starts a command or the next stage, if one is due.
    fn advance(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Result<bool, Stop> {
        let (Some(stage), now) = (self.stage, ctx.true_now()) else { return Ok(false) };
        let Some(place) = self.free.iter().position(|at| *at <= now) else { return Ok(false) };
        let next = match stage {
            // The services may only seem to be ready.
            _ if matches!(ctx.progress.rehearsal.subject, Some(Question::OpensPort(_))) => None,
            Stage::Drivers
                if matches!(ctx.progress.rehearsal.subject, Some(Question::Completes(_))) =>
            {
                None
            }
            Stage::Drivers if !ctx.progress.is_open() => None,
            Stage::Drivers if now < self.deadlines.healed => self.next_driver(ctx),
            _ if !self.running.is_empty() || !self.may_go_on(stage, ctx) => None,
            Stage::Drivers if self.rounds > 0 && self.pending.is_empty() => {
                self.plan_round(computer, ctx);
                return Ok(true);
            }
            _ if self.pending.is_empty() => {
                computer.machine.prefer_hosts(&[]);
                self.leave(stage, ctx);
                return Ok(true);
            }
            _ => self.pending.first().copied(),
        };
        let Some(command) = next else { return Ok(false) };
        self.free.swap_remove(place);
        ctx.progress.rules.meet(&self.steps.commands[command].rule());
        ctx.log(format!("({} starts)", self.name(command)));
        let job = computer
            .spawn_test(&self.steps.surroundings.shell(&self.steps.commands[command].text), ctx)?;
        self.running
            .insert(job, Running { command, start: now, log: Log::default(), is_allowed: false });
        computer.wake_at(ctx.now(), ctx);
        Ok(true)
    }

    /// A driver may have passed only before the last fault, or only at one node of a service. So it runs again, if that
    /// leaves time for the later steps.
    fn plan_round(&mut self, computer: &Computer, ctx: &mut Ctx<'_>) {
        let now = ctx.true_now();
        self.rounds -= 1;
        let next = |nodes: &Vec<NodeId>| nodes.get(self.rounds).copied();
        let mut first = Vec::from_iter(ctx.progress.groups.iter().filter_map(next));
        first.retain(|node| ctx.progress.nodes[node.index()].is_ready());
        computer.machine.prefer_hosts(&first);
        let (mut needed, left) = (Span::ZERO, self.deadlines.end.since(now));
        for (command, length) in &self.lengths {
            if self.steps.commands[*command].company == Company::Singleton {
                continue;
            } else if (needed + *length) * 3 <= left {
                needed += *length;
                self.pending.insert(*command);
            } else {
                self.is_hurried = true;
            }
        }
    }

    fn may_go_on(&self, stage: Stage, ctx: &mut Ctx<'_>) -> bool {
        let now = ctx.true_now();
        if stage != Stage::First {
            // A service that stays down must not keep the tests from running.
            let is_late = now >= self.deadlines.half_time && !ctx.progress.operator.is_upgrading();
            return is_late || self.ready_since.is_some_and(|since| now >= since + CALM);
        }
        let awaits_setup = self.steps.template.is_some() && !ctx.progress.rules.is_set_up;
        if awaits_setup && now >= self.deadlines.setup_complete {
            let note = "no service reported `setup_complete`, so the template waited for a quarter of `duration`";
            ctx.run.notes.add(note, None);
        } else if awaits_setup {
            return false;
        }
        ctx.progress.are_all_ready(Time::ZERO) && ctx.progress.have_commands_run()
    }

    fn leave(&mut self, stage: Stage, ctx: &mut Ctx<'_>) {
        let now = ctx.true_now();
        let hurried = "`settle` is too short to run each driver again. It must be at least three times as long as \
                       the drivers took under faults";
        let mut is_skipped = false;
        for (command, _) in std::mem::take(&mut self.has_cases).iter().filter(|one| !one.1) {
            let name = self.name(*command);
            ctx.run.notes.add(
                &format!("{name} passed, but seems to have skipped all its cases, or found none"),
                None,
            );
            is_skipped = true;
        }
        match stage {
            Stage::First => ctx.progress.see_preparation(now),
            _ if is_skipped => {
                ctx.progress.rules.doubt(stage.name(), "a test seems to have executed no case")
            }
            Stage::Drivers if self.is_hurried => ctx.progress.rules.doubt(stage.name(), hurried),
            Stage::Drivers | Stage::Finally if self.has_killed && !self.has_last_check() => {
                ctx.progress.rules.doubt(stage.name(), long_drivers::UNCHECKED);
            }
            _ => ctx.progress.rules.meet(stage.name()),
        };
        self.enter(match stage {
            Stage::First => Some(Stage::Drivers),
            Stage::Drivers => Some(Stage::Eventually),
            Stage::Eventually => Some(Stage::Finally),
            Stage::Finally => None,
        });
    }

    fn next_driver(&mut self, ctx: &mut Ctx<'_>) -> Option<usize> {
        let company = |place: usize| self.steps.commands[place].company;
        let has = |wanted| self.running.values().any(|it| company(it.command) == wanted);
        let is_left = |place: &usize| {
            company(*place) != Company::Singleton
                || self.pending.contains(place) && !has(Company::Singleton)
        };
        let next = self.drawn.or_else(|| {
            ctx.rng().choose(&Vec::from_iter(self.commands().filter(is_left)), 1).pop()
        })?;
        let waits = match company(next) {
            Company::Anytime => false,
            own => {
                has(Company::Serial)
                    || has(Company::Singleton)
                    || own != Company::Parallel && has(Company::Parallel)
            }
        };
        self.drawn = waits.then_some(next);
        (!waits).then_some(next)
    }

    /// Not in backticks, so that each command has its own fingerprint.
    fn name(&self, command: usize) -> String {
        format!(
            "the test \"{}\"",
            printable(&self.steps.commands[command].text, 80).replace('`', "'")
        )
    }

    fn ended(&mut self, running: &Running, end: &End, ctx: &mut Ctx<'_>) -> Step {
        let Running { command, start, .. } = *running;
        let (stage, now) = (self.steps.commands[command].stage, ctx.true_now());
        let is_drawn = stage == Stage::Drivers && now < self.deadlines.healed;
        self.free.push(if is_drawn { now + self.steps.pause.draw(ctx.rng()) } else { now });
        self.pending.remove(&command);
        let attempts = self.attempts.take();
        let (what, output) =
            (format!("{} {}", self.name(command), describe(end)), running.log.output_of_test());
        let code = self.steps.allowed_codes.iter().any(|code| *end == End::Exited((*code).into()));
        let is_allowed = stage == Stage::Drivers && (running.is_allowed || code);
        // A service that is not ready refuses at once, and has let no driver pass.
        let may_hang = (code || running.seems_unanswered())
            && (!self.lengths.is_empty() || now - start >= CALM);
        if *end == End::Exited(0) && stage != Stage::First {
            *self.has_cases.entry(command).or_default() |= !running.log.has_passed_no_test();
        }
        if stage == Stage::Drivers && Status::of(end) == Status::Failure {
            let failures = self.failures.entry(command).or_default();
            *failures += 1;
            let (is_hopeless, is_rehearsal) =
                (*failures >= ATTEMPTS, ctx.progress.rehearsal.subject.is_some());
            if is_hopeless || !(is_rehearsal || is_allowed && ctx.progress.has_faults) {
                self.check_fitness(
                    command,
                    &format!("It {}{output}", describe(end)),
                    may_hang,
                    ctx,
                )?;
            }
            if is_rehearsal {
                self.pending.insert(command);
                return Ok(());
            }
        }
        match (end, stage) {
            (End::Exited(0), Stage::Drivers) => {
                let shortest = self.lengths.entry(command).or_insert(now - start);
                *shortest = (now - start).min(*shortest);
                ctx.progress.rehearsal.answer(&self.question(command), false);
                *ctx.progress.coverage.drivers_passed.get_or_insert(0) +=
                    u64::from(is_drawn && ctx.progress.has_faults);
            }
            (End::Exited(0), _) => {}
            (End::Exited(126 | 127), _) => {
                return Err(format!(
                    "{what}, so a program in it is missing or not executable{output}"
                )
                .into());
            }
            (_, Stage::First) => return Err(format!("in `first`, {what}{output}").into()),
            _ if stage == Stage::Eventually || is_allowed && ctx.progress.has_faults => {
                if is_allowed {
                    let note = format!(
                        "{} sometimes failed in a way that the scenario allows",
                        self.name(command)
                    );
                    ctx.run.notes.add(&note, None);
                }
                self.pending.insert(command);
                if !is_drawn {
                    let since = attempts.map_or(start, |(since, ..)| since);
                    let left = self.deadlines.end.since(now);
                    let mut pause = Span((now - since).min(left).0 / 2);
                    if stage == Stage::Drivers {
                        // A service may recover only through requests, such as one for each dead connection.
                        pause = pause.min(self.steps.pause.draw(ctx.rng()));
                    }
                    self.free.fill(now + pause.clamp(RETRY.0, RETRY.1));
                    let last = format!("Its last attempt {}{output}", describe(end));
                    self.attempts = Some((since, last, running.log.values()));
                }
            }
            _ => {
                if stage == Stage::Drivers
                    && may_hang
                    && ctx.progress.disturbance_since(start).is_none()
                {
                    suspect_hang(stage.name(), ctx);
                }
                let advice = match is_allowed {
                    true if may_hang => format!(
                        "{LIKELY_CAUSE}a service hangs, or is slow. This failure is allowed only after a fault"
                    ),
                    true => format!(
                        "{LIKELY_CAUSE}a service was not ready. This failure is allowed only after a fault"
                    ),
                    false => self.advice(running, end, ctx),
                };
                let why = format!("{what}{output}{advice}");
                ctx.progress.rules.fail(stage.name(), why, running.log.values(), now);
                highlight("failed tests", what, ctx);
            }
        }
        Ok(())
    }

    fn question(&self, command: usize) -> Question {
        Question::NeverPasses(self.steps.commands[command].text.clone())
    }

    /// A driver that never passes without faults shows nothing about them. A violated rule still counts.
    fn check_fitness(&self, command: usize, how: &str, may_hang: bool, ctx: &mut Ctx<'_>) -> Step {
        if self.stage != Some(Stage::Drivers)
            || self.lengths.contains_key(&command)
            || ctx.progress.rules.has_violation()
        {
            return Ok(());
        }
        ctx.progress.rehearsal.answer(&self.question(command), true);
        if !ctx.progress.rehearsal.ask(self.question(command)) {
            return Ok(());
        }
        ctx.progress.has_unfit_test = true;
        if may_hang {
            suspect_hang(STARTED, ctx);
        }
        Err(format!("{} never passes, even in a run without faults. {how}", self.name(command))
            .into())
    }

    /// What to do if a driver has failed only because it could not reach a service.
    fn advice(&self, running: &Running, end: &End, ctx: &Ctx<'_>) -> String {
        let is_driver = self.steps.commands[running.command].stage == Stage::Drivers;
        let fault = ctx.progress.disturbance_since(running.start).filter(|_| is_driver);
        let how = match (running.log.sign_of_outage(), end) {
            (Some(text), _) => format!("allowed-output = \"{text}\""),
            (None, End::Exited(code @ 2..)) => format!("allowed-codes = [{code}]"),
            _ if running.log.output_of_test().contains("AssertionError")
                || !self.steps.allowed_codes.is_empty() =>
            {
                return String::new();
            }
            _ => "a part of that error as `allowed-output`".into(),
        };
        fault.map_or(String::new(), |fault| {
            format!(
                "{LIKELY_CAUSE}it ran during or soon after {fault}. If it only could not reach a service, and you \
                 accept that, let it catch that error, or write {how} in [server.test]"
            )
        })
    }

    /// The recovery time is over. A command that has had less than a third of it stays undecided.
    fn judge_open(&mut self, computer: &Computer, ctx: &mut Ctx<'_>) -> Step {
        let now = ctx.true_now();
        let Some(stage) = self.stage.filter(|stage| *stage != Stage::First) else { return Ok(()) };
        for Running { command, start, log, .. } in self.running.values() {
            if now - *start >= self.deadlines.share {
                self.check_fitness(
                    *command,
                    &format!("It did not end{}", log.output_of_test()),
                    true,
                    ctx,
                )?;
            }
        }
        if let Some(((_, last, _), command)) = self.attempts.as_ref().zip(self.pending.first()) {
            self.check_fitness(*command, last, true, ctx)?;
        }
        let within = format!("within {} after all faults had healed", self.deadlines.settle);
        let oldest = self.running.values().next();
        let repeated = self.attempts.as_ref().zip(self.pending.first());
        let hung = oldest.map(|it| {
            let (output, threads) = (it.log.output_of_test(), computer.threads(ctx.progress));
            let cause = "a service hangs, the test waits for a lost connection without a timeout, or `settle` is short";
            let name = self.name(it.command);
            (it.start, format!("{name} did not end {within}{output}{threads}{LIKELY_CAUSE}{cause}"), Vec::new())
        });
        let failed = repeated.map(|((since, last, values), command)| {
            (
                *since,
                format!("{} did not succeed {within}. {last}", self.name(*command)),
                values.clone(),
            )
        });
        if let Some((_, why, values)) =
            hung.into_iter().chain(failed).find(|(since, ..)| now - *since >= self.deadlines.share)
        {
            if stage == Stage::Drivers
                || oldest.is_some_and(|it| now - it.start >= self.deadlines.share)
            {
                suspect_hang(stage.name(), ctx);
            }
            ctx.progress.rules.fail(stage.name(), why, values, self.deadlines.end);
            self.running.clear();
            self.enter(None);
        }
        Ok(())
    }

    /// What has not happened yet.
    pub fn owed(&self) -> Option<String> {
        let stage = self.stage?.name();
        Some(match self.running.values().next() {
            Some(Running { command, log, .. }) => format!(
                "{} of `{stage}` had not ended when the run did. It may need a longer `settle`{}",
                quoted(&self.steps.commands[*command].text),
                log.output_of_test()
            ),
            None => format!(
                "the run ended before the tests had passed `{stage}`. They may need a longer `settle`"
            ),
        })
    }
}

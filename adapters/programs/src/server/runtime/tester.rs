//! Runs the tests of an application on a machine of their own, and judges them by their exit codes.

mod exits;
mod long_drivers;
mod pipes;
mod transitions;

use super::computer::{Computer, describe};
use super::deadlines::Deadlines;
use super::fault_free_run::Question;
use super::log::Log;
use super::process::{Ctx, Step, Stop};
use super::rules;
use super::shared_start::Phase;
use crate::json::{printable, quoted};
use crate::server::spec::installed::Installed;
use crate::server::spec::steps::{Concurrency, Stage, Steps};
use native::{Job, PipePart, TestEvent, Turn};
use sim_core::outcome::{Rule, RuleKind};
use sim_core::reason::Reason;
use sim_core::sorted::{VecMap, VecSet};
use sim_core::{NodeId, Span, Time};
use transitions::{Action, Period, Situation};

/// How often it looks whether the next command is due.
const POLL: Span = Span::millis(50);
/// A service can open its port before it works. The last tests wait for this time, too.
const CALM: Span = Span::secs(1);

pub(crate) struct Tester {
    steps: Steps,
    /// None after the last one.
    stage: Option<Stage>,
    /// The commands of this stage that have yet to pass, by their indices.
    pending: VecSet<usize>,
    running: VecMap<Job, Running>,
    /// When each free place for a command can be used.
    free: Vec<Time>,
    /// The shortest time in which each driver has passed.
    lengths: VecMap<usize, Span>,
    /// The longest time that any driver has taken after the faults.
    longest: Span,
    /// How often each driver has failed before it first passed.
    failures: VecMap<usize, u32>,
    /// For each command of this stage that has passed: whether it ever executed a case.
    has_cases: VecMap<usize, bool>,
    /// The commands that have ever reached the system under test.
    reached: VecSet<usize>,
    /// The command of each job so far. A process that outlives its command can still reach the system.
    jobs: VecMap<Job, usize>,
    /// The rounds of all drivers that are left after the faults: one for each node of the largest service.
    rounds: usize,
    /// Whether the time was too short for one of them.
    is_hurried: bool,
    /// Whether a long driver of the template was killed.
    has_killed: bool,
    /// A driver that waits for others to end.
    drawn: Option<usize>,
    /// Since when the command that is repeated has been tried, and how it failed last.
    attempts: Option<(Time, Reason)>,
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
    /// The parts of its pipes that have ended.
    parts: Vec<PipePart>,
}

impl Running {
    /// Whether its output names no other cause than a missing answer.
    fn seems_unanswered(&self) -> bool {
        self.is_allowed || self.log.sign_of_outage().is_some() || self.log.is_empty()
    }
}

impl Tester {
    /// Draws the commands of this run, declares a rule for each stage, and enters the first stage.
    pub(crate) fn new(mut steps: Steps, ctx: &mut Ctx<'_>) -> Tester {
        let Ctx { world, shared, run } = ctx;
        let Installed { template, unused, .. } = &*shared.settings.installed;
        steps.draw_from(template, shared.start.seed(Phase::Start), world.rng());
        if steps.commands.iter().any(|command| command.stage == Stage::Drivers) {
            shared.evidence.coverage.drivers_passed = Some(0);
        }

        // Each command that is drawn from a template must test the system in some run. A first one tests nothing.
        for command in template.iter().filter(|command| command.is_drawn()) {
            let rules = &mut shared.evidence.rules;
            if command.stage == Stage::First {
                rules.declare(&command.rule(), Rule::new(RuleKind::Reachable, String::new(), None));
            } else {
                rules.declare(
                    &command.rule(),
                    Rule::new(RuleKind::Test, command.text.clone(), None),
                );
                rules.doubt(&command.rule(), "it was not drawn, or never reached a service");
            }
        }
        if let Some(note) = unused {
            run.notes.add(note, None);
        }

        Tester::declare_stages(&steps, ctx);

        let mut tester = Tester {
            steps,
            stage: None,
            has_cases: VecMap::new(),
            reached: VecSet::new(),
            jobs: VecMap::new(),
            pending: VecSet::new(),
            running: VecMap::new(),
            free: Vec::new(),
            drawn: None,
            lengths: VecMap::new(),
            longest: Span::ZERO,
            failures: VecMap::new(),
            rounds: ctx.shared.settings.groups.iter().map(Vec::len).fold(1, usize::max),
            is_hurried: false,
            has_killed: false,
            attempts: None,
            ready_since: None,
            background: Log::default(),
            deadlines: ctx.shared.settings.deadlines,
        };
        tester.enter(Some(Stage::First));
        tester
    }

    /// Declares a rule for each stage that has commands, so that it becomes a finding of its own.
    fn declare_stages(steps: &Steps, ctx: &mut Ctx<'_>) {
        for stage in [Stage::Drivers, Stage::Eventually, Stage::Finally] {
            let commands = steps.commands.iter().filter(|command| command.stage == stage);
            let texts = Vec::from_iter(commands.map(|command| &*command.text));
            if !texts.is_empty() {
                let source = printable(steps.template.as_ref().unwrap_or(&texts.join("; ")), 120);
                let rule = Rule::new(RuleKind::Test, source, None);
                ctx.shared.evidence.rules.declare(stage.name(), rule);
            }
        }
    }

    fn commands(&self) -> impl Iterator<Item = usize> {
        (0..self.steps.commands.len()).filter(|index| {
            Some(self.steps.commands[*index].stage) == self.stage
                && self.may_run(&self.steps.commands[*index])
        })
    }

    fn enter(&mut self, stage: Option<Stage>) {
        (self.stage, self.attempts) = (stage, None);
        self.pending = self.commands().collect();
        self.free =
            vec![Time::ZERO; if stage == Some(Stage::Drivers) { self.steps.count } else { 1 }];
    }

    pub(crate) fn step(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        let turn = computer.turn(ctx);
        let now = ctx.true_now();
        turn.logs.iter().for_each(|(job, bytes)| self.read(*job, bytes, ctx));
        if let Some(end) = &turn.end {
            return Err(format!("the machine of the tests {}", describe(end)).into());
        }

        self.observe(&turn, ctx);
        self.time_drivers(&turn, ctx);
        for (job, end) in &turn.exits {
            self.read(*job, b"\n", ctx);
            self.running.remove(job).map_or(Ok(()), |running| self.ended(&running, end, ctx))?;
        }

        let is_ready = now >= self.deadlines.healed && ctx.shared.are_all_ready(Time::NEVER);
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

    /// Records which commands have reached the system in this turn, and which parts of their pipes have ended.
    fn observe(&mut self, turn: &Turn, ctx: &mut Ctx<'_>) {
        for (job, event) in &turn.test_events {
            match event {
                TestEvent::PartEnded(part) => {
                    if let Some(running) = self.running.get_mut(job) {
                        running.parts.push(part.clone());
                    }
                }
                TestEvent::Rule(line) if !rules::is_evaluated(&turn.rules[*line]) => {}
                TestEvent::Rule(_) | TestEvent::Reached => {
                    let Some(&command) = self.jobs.get(job) else { continue };
                    self.reached.insert(command);
                    ctx.shared.evidence.rules.meet(&self.steps.commands[command].rule());
                }
            }
        }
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

    /// Starts a command or the next stage, if one is due. Returns whether it has done so.
    fn advance(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Result<bool, Stop> {
        let Some(stage) = self.stage else { return Ok(false) };

        // Find a free slot. Each slot runs one command at a time, and may pause between two.
        let now = ctx.true_now();
        let Some(slot) = self.free.iter().position(|at| *at <= now) else { return Ok(false) };

        // Ask the state machine of the tests what comes next.
        let period = if !ctx.shared.is_open() {
            Period::Start
        } else if now < self.deadlines.healed {
            Period::Faults
        } else {
            Period::Recovery
        };
        let may_proceed = self.running.is_empty() && self.may_proceed(stage, ctx);
        let pending = self.pending.first().copied();
        let situation = Situation { stage, period, may_proceed, pending, rounds: self.rounds };
        let next = match transitions::next(situation) {
            Action::Wait => None,
            Action::DrawDriver => self.next_driver(ctx),
            Action::Run(command) => Some(command),
            Action::PlanRound => {
                self.plan_round(computer, ctx);
                return Ok(true);
            }
            Action::Enter(next) => {
                // Stay with the drivers if the run needs more of their work.
                if stage == Stage::Drivers && self.prolongs_work(ctx) {
                    return Ok(false);
                }
                computer.machine.prefer_hosts(&[]);
                self.judge_stage(stage, ctx);
                self.enter(next);
                self.choose_last_command(ctx);
                return Ok(true);
            }
        };

        let Some(command) = next else { return Ok(false) };
        self.free.swap_remove(slot);
        self.start_command(command, computer, ctx)?;
        Ok(true)
    }

    /// Starts the command with this index.
    fn start_command(
        &mut self,
        command: usize,
        computer: &mut Computer,
        ctx: &mut Ctx<'_>,
    ) -> Step {
        let start = ctx.true_now();
        if self.stage == Some(Stage::First) {
            ctx.shared.evidence.rules.meet(&self.steps.commands[command].rule());
        }
        ctx.log(format!("({} starts)", self.name(command)));
        let shell = self.steps.surroundings.shell(&self.steps.commands[command].text);
        let job = computer.spawn_test(&shell, ctx)?;
        let log = Log::of_test();
        self.running.insert(job, Running { command, start, log, is_allowed: false, parts: vec![] });
        self.jobs.insert(job, command);
        computer.wake_at(ctx.now(), ctx);
        Ok(())
    }

    /// The work goes on until the nodes have shown their progress. It must end before the last tests read their state.
    fn prolongs_work(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let now = ctx.true_now();
        let mut stages = self.steps.commands.iter().map(|command| command.stage);
        let has_last_tests =
            stages.any(|stage| matches!(stage, Stage::Eventually | Stage::Finally));
        let Deadlines { half_time, last_look, .. } = self.deadlines;
        let limit = if has_last_tests { half_time } else { last_look };

        let next = now + self.steps.pause.to.clamp(POLL, CALM);
        if ctx.run.facts.progress.needs_work() && next + self.longest < limit {
            for (command, _) in &self.lengths {
                if self.steps.commands[*command].concurrency != Concurrency::Singleton {
                    self.pending.insert(*command);
                }
            }
            self.free.fill(next);
            return true;
        }

        if has_last_tests && ctx.shared.typed > 0 && !ctx.shared.has_typing_ended {
            ctx.shared.has_typing_ended = true;
            self.free.fill(now + CALM.min(Span(self.deadlines.settle.0 / 9)));
            return true;
        }
        false
    }

    /// A last command of a template may destroy the data. So the seeds take turns at them.
    fn choose_last_command(&mut self, ctx: &Ctx<'_>) {
        let is_last = |index: &usize| {
            let command = &self.steps.commands[*index];
            command.stage == Stage::Finally && command.concurrency == Concurrency::Serial
        };
        let all = Vec::from_iter(self.pending.iter().copied().filter(is_last));
        for (turn, command) in (0..).zip(&all) {
            if turn != ctx.shared.start.seed(Phase::Own) % all.len() as u64 {
                self.pending.remove(command);
            }
        }
    }

    /// A driver may have passed only before the last fault, or only at one node of a service. So it runs again, if that
    /// leaves time for the later steps.
    fn plan_round(&mut self, computer: &Computer, ctx: &mut Ctx<'_>) {
        let now = ctx.true_now();
        self.rounds -= 1;
        // In each round, the name of a service resolves to another of its nodes first.
        let next = |nodes: &Vec<NodeId>| nodes.get(self.rounds).copied();
        let mut first = Vec::from_iter(ctx.shared.settings.groups.iter().filter_map(next));
        first.retain(|node| ctx.shared.nodes[node.index()].is_ready());
        computer.machine.prefer_hosts(&first);

        let mut needed = Span::ZERO;
        let left = self.deadlines.end.since(now);
        for (command, length) in &self.lengths {
            if self.steps.commands[*command].concurrency == Concurrency::Singleton {
                continue;
            } else if (needed + *length) * 3 <= left {
                needed += *length;
                self.pending.insert(*command);
            } else {
                self.is_hurried = true;
            }
        }
    }

    fn may_proceed(&self, stage: Stage, ctx: &mut Ctx<'_>) -> bool {
        let now = ctx.true_now();
        if stage != Stage::First {
            // A service that stays down must not keep the tests from running.
            let is_late = now >= self.deadlines.half_time && !ctx.shared.operator.is_upgrading();
            return is_late || self.ready_since.is_some_and(|since| now >= since + CALM);
        }
        let awaits_setup = self.steps.template.is_some() && !ctx.shared.evidence.rules.is_set_up;
        if awaits_setup && now >= self.deadlines.setup_complete {
            let note = "no service reported `setup_complete`, so the tests in `test.template` started only after a \
                        quarter of `duration`";
            ctx.run.notes.add(note, None);
        } else if awaits_setup {
            return false;
        }
        ctx.shared.are_all_ready(Time::ZERO) && ctx.shared.have_commands_run()
    }

    fn judge_stage(&mut self, stage: Stage, ctx: &mut Ctx<'_>) {
        let now = ctx.true_now();
        let hurried = "`settle` is too short to run each load generator (`drivers`) again after the faults. Make it \
                       at least three times as long as they took under faults";

        // A pass is evidence only if the command has reached the system. Its output can only add a doubt.
        let mut is_skipped = false;
        let mut idle = None;
        for (command, has_cases) in std::mem::take(&mut self.has_cases).iter() {
            let name = self.name(*command);
            if !has_cases {
                let note = format!(
                    "{name} passed, but seems to have skipped all its cases, or found none"
                );
                ctx.run.notes.add(&note, None);
                is_skipped = true;
            } else if !self.reached.contains(command) {
                idle.get_or_insert(format!(
                    "{name} passed without reaching a service, a shared volume or an assertion"
                ));
            }
        }

        match stage {
            Stage::First => ctx.shared.on_preparation(now),
            _ if is_skipped => ctx.shared.evidence.rules.skip(stage.name()),
            _ if idle.is_some() => {
                ctx.shared.evidence.rules.doubt(stage.name(), &idle.unwrap_or_default())
            }
            Stage::Drivers if self.is_hurried => {
                ctx.shared.evidence.rules.doubt(stage.name(), hurried)
            }
            Stage::Drivers | Stage::Finally if self.has_killed && !self.has_last_check() => {
                ctx.shared.evidence.rules.doubt(stage.name(), long_drivers::UNCHECKED);
            }
            _ => ctx.shared.evidence.rules.meet(stage.name()),
        };
    }

    fn next_driver(&mut self, ctx: &mut Ctx<'_>) -> Option<usize> {
        let concurrency = |index: usize| self.steps.commands[index].concurrency;
        let has =
            |wanted| self.running.values().any(|running| concurrency(running.command) == wanted);
        let is_left = |index: &usize| {
            concurrency(*index) != Concurrency::Singleton
                || self.pending.contains(index) && !has(Concurrency::Singleton)
        };

        let next = self.drawn.or_else(|| {
            ctx.rng().choose(&Vec::from_iter(self.commands().filter(is_left)), 1).pop()
        })?;

        let waits = match concurrency(next) {
            Concurrency::Anytime => false,
            own => {
                has(Concurrency::Serial)
                    || has(Concurrency::Singleton)
                    || own != Concurrency::Parallel && has(Concurrency::Parallel)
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

    /// What has not happened yet.
    pub(crate) fn owed(&self) -> Option<String> {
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

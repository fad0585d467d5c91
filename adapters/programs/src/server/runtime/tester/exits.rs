//! Judges a command that has ended, or that has not ended in time.

use super::transitions::{self, Ending, Tolerance};
use super::{CALM, Running, Tester, pipes};
use crate::STARTED;
use crate::server::runtime::computer::{Computer, describe, highlight};
use crate::server::runtime::fault_free_run::{ATTEMPTS, Question};
use crate::server::runtime::life_cycle::Status;
use crate::server::runtime::process::{Ctx, Step};
use crate::server::spec::steps::Stage;
use native::End;
use sim_core::Span;
use sim_core::reason::Reason;
use sim_core::sorted::VecMap;
use std::fmt::Display;

/// The shortest and the longest pause before a command is repeated.
const RETRY: (Span, Span) = (Span::millis(250), Span::secs(4));

/// Lets the first failure of the tests show the threads of the services.
fn suspect_hang(property: &'static str, ctx: &mut Ctx<'_>) {
    if !ctx.shared.evidence.rules.has_violation() {
        ctx.shared.evidence.unanswered = Some((property, VecMap::new()));
    }
}

impl Tester {
    /// Adds the command and its output to a sentence about it.
    fn reason(&self, running: &Running, what: String) -> Reason {
        let mut reason = Reason::with_output(what, running.log.output_of_test());
        reason.command = Some(self.steps.commands[running.command].written.clone());
        reason
    }

    /// Judges a command that has exited: it has passed, must run again, or fails its stage.
    pub(super) fn ended(&mut self, running: &Running, end: &End, ctx: &mut Ctx<'_>) -> Step {
        let Running { command, start, .. } = *running;
        let stage = self.steps.commands[command].stage;
        let now = ctx.true_now();

        // Free its slot. During the faults, drivers are drawn at random, and pause between their runs.
        let is_drawn = stage == Stage::Drivers && now < self.deadlines.healed;
        let free_at = if is_drawn { now + self.steps.pause.draw(ctx.rng()) } else { now };
        self.free.push(free_at);
        self.pending.remove(&command);
        let first_attempt = self.attempts.take().map_or(start, |(since, _)| since);

        // If the shell has passed, a part of a pipe that has failed gives the command its result.
        let text = &self.steps.commands[command].text;
        let hidden = pipes::failed_part(&running.parts, text).filter(|_| *end == End::Exited(0));
        let end = hidden.map_or(end, |part| &part.end);

        // Classify the exit, and describe it in case it is a failure.
        let name = self.name(command);
        let tolerance = self.tolerance(running, end);
        let ending = transitions::ending(stage, end, tolerance, ctx.shared.has_faults);
        let mut reason = self.reason(running, format!(" {}", describe(end)));
        reason.values = running.log.values();
        if let Some(part) = hidden {
            let what = match &part.words[..] {
                [] => "a subshell".to_owned(),
                words => format!("`{}`", words[..words.len().min(2)].join(" ")),
            };
            reason.remarks.push(format!(
                "That is the result of {what} before a `|`. If this part of the pipe may fail, \
                 write it as {{ … || true; }}"
            ));
        }

        // Decide whether a hung service may be the cause. One that was never ready is not: it refuses at once, and has
        // let no driver pass.
        let lacks_answer = tolerance == Tolerance::AfterFault || running.seems_unanswered();
        let seems_ready = !self.lengths.is_empty() || now - start >= CALM;
        let may_hang = lacks_answer && seems_ready;

        // If a driver keeps failing, check whether it passes at least without faults.
        if stage == Stage::Drivers && Status::of(end) == Status::Failure {
            let failures = self.failures.entry(command).or_default();
            *failures += 1;
            if *failures >= ATTEMPTS || ending != Ending::Repeat {
                self.check_fitness(command, &format!("It{reason}"), may_hang, ctx)?;
            }
        }

        match ending {
            Ending::Passed => self.passed(running, is_drawn, ctx),

            // These two are mistakes of the scenario, and end the run.
            Ending::MissingProgram => {
                reason.what += ", so a program in it is missing or not executable";
                return Err(format!("{name}{reason}").into());
            }
            Ending::FailedPreparation => return Err(format!("in `first`, {name}{reason}").into()),

            // The failure is allowed, but the command must still pass later.
            Ending::Repeat => {
                if tolerance == Tolerance::AfterFault {
                    let note = format!(
                        "{name} sometimes failed, but only as `allowed-codes` or `allowed-output` permit"
                    );
                    ctx.run.notes.add(&note, None);
                }
                self.pending.insert(command);
                if !is_drawn {
                    self.pause_before_repetition(now - first_attempt, ctx);
                    self.attempts = Some((first_attempt, reason.after("Its last attempt")));
                }
            }

            // The failure is a violation, so fail the stage. Without a fault that explains it, suspect a hang.
            Ending::Violation => {
                let is_undisturbed = || ctx.shared.disturbance_since(start).is_none();
                if stage == Stage::Drivers && may_hang && is_undisturbed() {
                    suspect_hang(stage.name(), ctx);
                }
                reason.remarks.extend(self.advice(running, end, ctx));
                highlight("failed tests", format!("{name}{}", reason.what), ctx);
                ctx.shared.evidence.rules.fail(stage.name(), reason.after(&name), now);
            }
        }
        Ok(())
    }

    fn tolerance(&self, running: &Running, end: &End) -> Tolerance {
        let has_code =
            self.steps.allowed_codes.iter().any(|code| *end == End::Exited((*code).into()));
        match self.steps.commands[running.command].stage {
            Stage::Drivers if self.steps.allows_any_failure => Tolerance::Always,
            Stage::Drivers if has_code || running.is_allowed => Tolerance::AfterFault,
            _ => Tolerance::Never,
        }
    }

    fn passed(
        &mut self,
        Running { command, start, log, .. }: &Running,
        is_drawn: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let stage = self.steps.commands[*command].stage;
        let length = ctx.true_now() - *start;
        if stage != Stage::First {
            *self.has_cases.entry(*command).or_default() |= !log.has_passed_no_test();
        }
        if stage == Stage::Drivers {
            let shortest = self.lengths.entry(*command).or_insert(length);
            *shortest = length.min(*shortest);
            if !is_drawn {
                self.longest = self.longest.max(length);
            }
            ctx.shared.fault_free_run.answer(&self.question(*command), false);
            *ctx.shared.evidence.coverage.drivers_passed.get_or_insert(0) +=
                u64::from(is_drawn && ctx.shared.has_faults);
        }
    }

    fn pause_before_repetition(&mut self, tried_for: Span, ctx: &mut Ctx<'_>) {
        let now = ctx.true_now();
        let mut pause = Span(tried_for.min(self.deadlines.end.since(now)).0 / 2);
        if self.stage == Some(Stage::Drivers) {
            // A service may recover only through requests, such as one for each dead connection.
            pause = pause.min(self.steps.pause.draw(ctx.rng()));
        }
        self.free.fill(now + pause.clamp(RETRY.0, RETRY.1));
    }

    fn question(&self, command: usize) -> Question {
        Question::NeverPasses(self.steps.commands[command].text.clone())
    }

    /// A driver that never passes without faults shows nothing about them. A violated rule still counts.
    fn check_fitness(
        &self,
        command: usize,
        how: &dyn Display,
        may_hang: bool,
        ctx: &mut Ctx<'_>,
    ) -> Step {
        if self.stage != Some(Stage::Drivers)
            || self.lengths.contains_key(&command)
            || ctx.shared.evidence.rules.has_violation()
        {
            return Ok(());
        }

        ctx.shared.fault_free_run.answer(&self.question(command), true);
        if !ctx.shared.fault_free_run.ask(self.question(command)) {
            return Ok(());
        }

        ctx.shared.evidence.has_unfit_test = true;
        if may_hang {
            suspect_hang(STARTED, ctx);
        }
        Err(format!("{} never passes, even in a run without faults. {how}", self.name(command))
            .into())
    }

    /// What to do if a driver has failed only because it could not reach a service.
    fn advice(&self, running: &Running, end: &End, ctx: &Ctx<'_>) -> Option<String> {
        if self.tolerance(running, end) == Tolerance::AfterFault {
            return Some("This failure is allowed only after a fault".into());
        }
        let is_driver = self.steps.commands[running.command].stage == Stage::Drivers;
        let fault = ctx.shared.disturbance_since(running.start).filter(|_| is_driver)?;
        let is_assertion =
            running.log.output_of_test().0.iter().any(|(_, line)| line.contains("AssertionError"));
        let how = match (running.log.sign_of_outage(), end) {
            (Some(text), _) => format!("allowed-output = \"{text}\""),
            (None, End::Exited(code @ 2..)) => format!("allowed-codes = [{code}]"),
            _ if is_assertion || !self.steps.allowed_codes.is_empty() => return None,
            _ => "a part of that error as `allowed-output`".into(),
        };
        Some(format!(
            "It ran during or soon after {fault}. If it only could not reach a service, and you accept that, let it \
             catch that error, or write {how} in [server.test]"
        ))
    }

    /// Judges the commands that have not passed when the recovery time is over. One that has had less than half of
    /// that time stays undecided.
    pub(super) fn judge_open(&mut self, computer: &Computer, ctx: &mut Ctx<'_>) -> Step {
        let Some(stage) = self.stage.filter(|stage| *stage != Stage::First) else { return Ok(()) };
        let now = ctx.true_now();
        let is_late = |since| now.since(since) >= self.deadlines.half();

        // Check whether a driver hangs or fails even without faults, which is a mistake of the scenario.
        for Running { command, start, log, .. } in self.running.values() {
            if is_late(*start) {
                let failure = format!("It did not end{}", log.output_of_test());
                self.check_fitness(*command, &failure, true, ctx)?;
            }
        }
        let repeated = self.attempts.as_ref().zip(self.pending.first());
        if let Some(((_, last_failure), command)) = repeated {
            self.check_fitness(*command, last_failure, true, ctx)?;
        }

        // Otherwise a command that still runs, or still fails, is a violation.
        let within = format!("within {} after all faults had healed", self.deadlines.settle);
        let hung = self.running.values().next().filter(|running| is_late(running.start));
        let reason = match (hung, repeated) {
            (Some(running), _) => {
                let what = format!("{} did not end {within}", self.name(running.command));
                let mut reason = self.reason(running, what);
                reason.threads = computer.threads(ctx.shared).lines;
                reason
            }
            (None, Some(((since, last_failure), command))) if is_late(*since) => last_failure
                .clone()
                .after(&format!("{} did not succeed {within}. ", self.name(*command))),
            _ => return Ok(()),
        };

        // Fail the stage, and end the tests.
        if stage == Stage::Drivers || hung.is_some() {
            suspect_hang(stage.name(), ctx);
        }
        ctx.shared.evidence.rules.fail(stage.name(), reason, self.deadlines.end);
        self.running.clear();
        self.enter(None);
        Ok(())
    }
}

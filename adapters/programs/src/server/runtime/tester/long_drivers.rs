//! A driver of a template may run for minutes, or for ever. Antithesis kills it before the `eventually_` commands.

use super::{Computer, Ctx, Question, Stage, Step, Tester};
use crate::server::spec::steps::TestCommand;
use native::{Signal, Turn};

pub(crate) const UNCHECKED: &str = "a long-running load generator was killed, and no `eventually_` command checked the \
                             services. Add one, or raise `settle`";

impl Tester {
    pub(super) fn time_drivers(&self, turn: &Turn, ctx: &mut Ctx<'_>) {
        for (job, running) in self.running.iter().filter(|_| self.stage == Some(Stage::Drivers)) {
            let has_ended = turn.exits.iter().any(|exit| exit.0 == *job);
            ctx.shared.fault_free_run.on_driver(ctx.world.true_now() - running.start, has_ended);
        }
    }

    /// Kills the drivers of a template that take too long even without faults. One that is short without faults is left
    /// alone, because it hangs.
    pub(super) fn kill_long_drivers(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        let share = self.deadlines.half();
        if self.stage != Some(Stage::Drivers) || ctx.true_now() < self.deadlines.half_time {
            return Ok(());
        }

        // Look at the pending drivers too, because one that has never been drawn would only start now.
        let running = self.running.values().map(|running| running.command);
        for command in Vec::from_iter(running.chain(self.pending.iter().copied())) {
            if !self.is_long_driver(command, ctx) {
                continue;
            }
            self.kill_driver(command, computer, ctx);

            // Report it. If nothing else checks the application, the run is no evidence.
            let mut note = format!(
                "{} takes more than {share}, so it was stopped after the faults",
                self.name(command)
            );
            if self.steps.commands.iter().any(|other| !self.may_run(other)) {
                note += ". The `finally_` commands then did not run";
            }
            ctx.run.notes.add(&note, None);
            if !self.has_last_check() && !ctx.shared.evidence.rules.has_passed_one() {
                return Err(UNCHECKED.to_owned().into());
            }
        }
        Ok(())
    }

    /// Whether this command belongs to a template, and outlasts its share of the recovery time even without faults.
    fn is_long_driver(&self, command: usize, ctx: &mut Ctx<'_>) -> bool {
        let share = self.deadlines.half();
        let text = &self.steps.commands[command].text;
        let was_short = self.lengths.get(&command).is_some_and(|length| *length <= share);
        let is_of_template =
            ctx.shared.settings.installed.template.iter().any(|own| own.text == *text);
        if was_short || !is_of_template {
            return false;
        }
        ctx.shared.fault_free_run.ask(Question::Outlasts(text.clone(), share))
    }

    /// Kills each job of a driver, and does not run it again.
    fn kill_driver(&mut self, command: usize, computer: &mut Computer, ctx: &mut Ctx<'_>) {
        let jobs = self.running.iter().filter(|(_, running)| running.command == command);
        for job in Vec::from_iter(jobs.map(|(job, _)| *job)) {
            computer.machine.signal(job, Signal::Kill);
            self.running.remove(&job);
            self.free.push(ctx.true_now());
        }
        computer.wake_at(ctx.now(), ctx);
        self.pending.remove(&command);
        self.has_killed = true;
    }

    /// A `finally_` command may assume that each driver has ended by itself.
    pub(super) fn may_run(&self, command: &TestCommand) -> bool {
        !(self.has_killed && command.has_prefix("finally_"))
    }

    pub(super) fn has_last_check(&self) -> bool {
        let mut all = self.steps.commands.iter();
        all.any(|command| {
            matches!(command.stage, Stage::Eventually | Stage::Finally) && self.may_run(command)
        })
    }
}

//! Types the lines of `typing` into a terminal.

use super::{POLL, Supervisor};
use crate::server::runtime::computer::Computer;
use crate::server::runtime::process::Ctx;
use crate::server::spec::terminals::When;
use sim_core::{Span, Time};

impl Supervisor {
    pub(super) fn type_at_start(&mut self) {
        let typed = &self.role.typed;
        self.to_type = (0..typed.len())
            .filter(|index| matches!(typed[*index].when, When::AtEachStart))
            .collect();
    }

    pub(super) fn answer_line(&mut self, line: &str) {
        for (index, typed) in self.role.typed.iter().enumerate() {
            if typed.answers(line) {
                self.to_type.push(index);
            }
        }
    }

    /// Answers a line that has no line break yet. The answer ends this line, as it does in a terminal.
    pub(super) fn answer_prompt(&mut self, ctx: &mut Ctx<'_>) {
        let prompt = self.service.log.unfinished();
        let prompts = &mut ctx.shared.evidence.statements.prompts;
        prompts.remove(&self.id);
        if prompt.trim().is_empty() || !self.role.policy.is_terminal {
            return;
        }
        let Some(index) = self.role.typed.iter().position(|typed| typed.answers(&prompt)) else {
            prompts.insert(self.id, prompt);
            return;
        };

        // A finished line has lost its last spaces, which the pattern may need.
        for line in self.service.log.add(b"\n", ctx) {
            self.read(&line, ctx);
        }
        if !self.to_type.contains(&index) {
            self.to_type.push(index);
        }
    }

    /// Types the lines that are due. Returns when it needs the next step.
    pub(super) fn type_lines(&mut self, computer: &Computer, ctx: &mut Ctx<'_>) -> Time {
        let now = ctx.true_now();
        let mut next = Time::NEVER;
        if !self.past(ctx.shared).state().runs() {
            return next;
        }

        // Queue the lines whose time has come. Periodic ones wait until the cluster is open.
        for (index, typed) in self.role.typed.iter().enumerate() {
            let last_typed = self.past(ctx.shared).typed.get(&index);
            let due = match (&typed.when, last_typed) {
                (When::Every(..), _) if ctx.shared.has_typing_ended => continue,
                (When::Every(..), _) if !ctx.shared.is_open() => now + POLL,
                (When::Once(at) | When::Every(_, at), None) => *at,
                (When::Every(period, _), Some(last)) => *last + *period,
                _ => continue,
            };
            if due <= now {
                self.to_type.push(index);
            }
            // Wake up when it is due. `now` is the true time, but timers use the clock of the node.
            next = next.min(ctx.now() + due.since(now).max(Span::micros(1)));
        }

        // A user would start the other terminals before answering a node that has opened its port.
        let is_answer = |index: &usize| matches!(self.role.typed[*index].when, When::After(_));
        let is_early = self.past(ctx.shared).listens() && !ctx.shared.is_open();
        if is_early && self.to_type.first().is_some_and(is_answer) {
            return next.min(ctx.now() + POLL);
        }

        // Type the queued lines. The checks learn each as a value that the nodes may decide.
        for index in std::mem::take(&mut self.to_type) {
            ctx.shared.typed += 1;
            let line = self.role.typed[index].line.replace("{n}", &ctx.shared.typed.to_string());
            self.past_mut(ctx.shared).typed.insert(index, now);
            ctx.run.facts.decisions.proposals.add(&self.role.typed[index].line, &line);
            match self.role.typed[index].when {
                When::AtEachStart => ctx.run.facts.incarnations.on_input(self.id),
                _ => ctx.run.facts.on_work(self.id),
            }
            computer.machine.feed(format!("{line}\n").as_bytes());
            if let Some(transcript) = &mut ctx.shared.evidence.transcript {
                transcript.programs.typed.push((now, self.id, line.clone()));
            }
            ctx.log(format!("(typed: {line:?})"));
            next = ctx.now();
        }
        next
    }
}

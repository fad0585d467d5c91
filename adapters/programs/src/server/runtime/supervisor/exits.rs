//! Finds the circumstances of a server's exit, and carries out what the life cycle makes of them.

use super::{START, Supervisor};
use crate::server::runtime::computer::{describe, highlight};
use crate::server::runtime::life_cycle::{Action, Disk, Event, Exit, RETRY, Status};
use crate::server::runtime::process::{Ctx, Step, Stop};
use crate::server::runtime::progress::Complaint;
use native::{End, Turn};
use sim_core::Span;
use sim_core::outcome::LIKELY_CAUSE;

/// A full, failing or damaged disk excuses an exit for this time.
const EXCUSE: Span = Span::secs(3);

impl Supervisor {
    pub(super) fn watch_disk(&mut self, turn: &Turn, ctx: &mut Ctx<'_>) {
        let past = self.past_mut(ctx.progress);
        // A server reads its files while it starts.
        let finds_damage =
            std::mem::take(&mut past.is_disturbed) || past.damage.is_some() && !past.is_ready();
        if turn.found_disk_full && ctx.progress.see_disk_error(self.id) {
            let what = turn.disk_trouble.as_deref().unwrap_or("meets the fault of its disk");
            highlight("errors of disks", format!("{} {what}", self.id), ctx);
        }
        if turn.found_disk_full || finds_damage {
            self.excused_until = Some(ctx.now() + EXCUSE);
        }
    }

    pub(super) fn is_at_start(&self, ctx: &Ctx<'_>) -> bool {
        let was_asked = ctx.progress.has_served || ctx.progress.choices.has_cut_a_message();
        let past = self.past(ctx.progress);
        past.starts <= 1
            && (!past.is_ready() || ctx.now() < self.service.start + START && !was_asked)
    }

    fn exit(&self, status: Status, ctx: &Ctx<'_>) -> Exit {
        let past = self.past(ctx.progress);
        let disk = match past.damage {
            _ if self.excused_until < Some(ctx.now()) => Disk::Sound,
            Some(_) => Disk::Damaged,
            None => Disk::Failing,
        };
        let ends_by_itself = past.listened_in.is_none() && !ctx.progress.has_faults;
        Exit { status, disk, is_at_start: self.is_at_start(ctx), ends_by_itself }
    }

    pub(super) fn server_ended(&mut self, end: &End, status: Status, ctx: &mut Ctx<'_>) -> Step {
        let (id, life) = (self.id, ctx.now().since(self.service.start));
        let action = ctx.progress.apply(id, Event::Exited(self.exit(status, ctx)));
        self.service.finish(end, ctx);
        let (then, pause) = match action {
            Action::Restart(pause) => (", and started again", pause),
            Action::Excuse => (" after a fault of the disk, and started again", RETRY),
            Action::StayDown => (", and stayed down", RETRY),
            Action::Rest => {
                self.rest(end, ctx);
                return Ok(());
            }
            Action::Complete => {
                self.complete(ctx);
                return Ok(());
            }
            _ => {
                ctx.progress.fatal_damage = self.past(ctx.progress).damage;
                return Err(self.stop(end, action == Action::GiveUp));
            }
        };
        ctx.run.notes.add(&(describe(end) + then), [id.to_string()]);
        highlight("exits of servers", format!("the server of {id} has {}", describe(end)), ctx);
        (self.service.start, self.excused_until) = (ctx.now() + pause, None);
        self.see_exit(life, status, ctx);
        self.lose_role(ctx);
        Ok(())
    }

    fn rest(&mut self, end: &End, ctx: &mut Ctx<'_>) {
        let mut text = format!("{} has stopped", self.id);
        if let End::Exited(code) = end {
            text += &format!(" with exit code {code}");
        }
        (self.service.start, self.service.failure) = (ctx.now(), None);
        highlight("exits of servers", text, ctx);
        self.lose_role(ctx);
    }

    fn complete(&self, ctx: &mut Ctx<'_>) {
        self.past_mut(ctx.progress).was_ready = true;
        if !self.role.policy.is_job() {
            let note = "exited with code 0 before the faults, and counted as a job";
            ctx.run.notes.add(note, [self.id.to_string()]);
        }
    }

    pub(super) fn stop(&self, end: &End, is_at_start: bool) -> Stop {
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
            Stop::GivenUp(Complaint { why: format!("{what}. {hint}{output}"), hung: Some(self.id) })
        } else if is_at_start {
            format!("{what} at its start{output}").into()
        } else if *end == End::Exited(0) && self.role.policy.is_container {
            let hint =
                "it has given up, or it is a job. For a job, write on-exit = \"done\" in its group";
            Stop::Crashed(what, format!("{output}{LIKELY_CAUSE}{hint}"))
        } else {
            Stop::Crashed(what, output)
        }
    }
}

//! Finds the circumstances of a server's exit, and carries out what the life cycle makes of them.

use super::health::LOOP;
use super::{START, Supervisor};
use crate::server::runtime::computer::{container_of, describe, highlight};
use crate::server::runtime::fault_free_run::Question;
use crate::server::runtime::first_exits;
use crate::server::runtime::life_cycle::{Action, Disk, Event, Exit, RETRY, State, Status};
use crate::server::runtime::process::{Ctx, Step, Stop};
use crate::server::runtime::run_state::Complaint;
use crate::server::spec::policy::{Kind, Then};
use native::{End, Turn};
use sim_core::{Span, Time};

/// A full, failing or damaged disk excuses an exit for this time.
const EXCUSE: Span = Span::secs(3);

/// A service in a crash loop that has contacted others gives them this much time to become ready for it.
const PATIENCE: Span = Span::secs(60);

/// What programs write if they miss a file or their input.
const NEEDS_TERMINAL: [&str; 4] = ["FileNotFound", "o such file", "EOFError", "NoSuchElement"];

impl Supervisor {
    pub(super) fn watch_disk(&mut self, turn: &Turn, ctx: &mut Ctx<'_>) {
        let past = self.past_mut(ctx.shared);
        // A server reads its files while it starts.
        let finds_damage =
            std::mem::take(&mut past.is_disturbed) || past.damage.is_some() && !past.is_ready();
        if turn.found_disk_full && ctx.shared.on_disk_error(self.id) {
            let what = turn.disk_trouble.as_deref().unwrap_or("meets the fault of its disk");
            highlight("errors of disks", format!("{} {what}", self.id), ctx);
        }
        if turn.found_disk_full || finds_damage {
            self.excused_until = Some(ctx.now() + EXCUSE);
        }
    }

    pub(super) fn is_at_start(&self, ctx: &Ctx<'_>) -> bool {
        let was_asked = ctx.shared.has_served || ctx.shared.choices.has_cut_a_message();
        let past = self.past(ctx.shared);
        past.starts <= 1
            && (!past.is_ready() || ctx.now() < self.service.start + START && !was_asked)
    }

    /// Collects the circumstances of an exit of the server, from which the life cycle decides what follows.
    fn exit(&self, status: Status, ctx: &mut Ctx<'_>) -> Exit {
        let past = self.past(ctx.shared);

        // Blame the disk only while one of its faults excuses an exit.
        let is_excused = self.excused_until >= Some(ctx.now());
        let disk = match past.damage {
            Some(_) if is_excused => Disk::Damaged,
            None if is_excused => Disk::Failing,
            _ => Disk::Sound,
        };

        // A service that succeeds may be a job. After a fault, only a rehearsal shows whether it ends by itself.
        let may_be_job = self.role.policy.kind == Kind::ServerOrJob
            && status == Status::Success
            && (past.listened_in.is_none() || self.role.policy.is_terminal)
            && past.is_member()
            && past.state() != State::Stopping;
        let ends_by_itself = may_be_job
            && (!ctx.shared.has_faults
                || ctx.shared.fault_free_run.ask(Question::Completes(self.id)));

        // Accept the exit of a terminal anyway: a buggy election may end only in some runs, and not in the rehearsal.
        // Remember it only for a node with a port, because a client may give up when it loses its connection.
        let is_unexpected = may_be_job && !ends_by_itself && self.role.policy.is_terminal;
        if is_unexpected && self.past(ctx.shared).first_port.is_some() {
            ctx.shared.evidence.statements.unexpected_end = Some(self.id);
        }

        // Docker waits for up to a minute, which could take all of the recovery time from a correct service. So the
        // pauses end when the faults heal, and then grow anew.
        let (restarts, mut last_pause) = self.restarts;
        let incarnation = ctx.now().since(self.service.start);
        let recovery = ctx.true_now().since(ctx.shared.settings.deadlines.healed);
        if recovery > Span::ZERO && recovery < last_pause + incarnation {
            last_pause = Span::ZERO;
        }
        Exit {
            status,
            disk,
            is_at_start: self.is_at_start(ctx),
            is_leaving: !self.past(ctx.shared).is_member(),
            ends_by_itself: ends_by_itself || is_unexpected,
            restarts,
            last_pause,
            incarnation,
        }
    }

    /// Handles the exit of the server: it starts again, stays down, or ends the run.
    pub(super) fn server_ended(&mut self, end: &End, status: Status, ctx: &mut Ctx<'_>) -> Step {
        // Ask the life cycle what follows from this exit.
        let id = self.id;
        let exit = self.exit(status, ctx);
        let action = ctx.shared.apply(id, Event::Exited(exit));
        self.service.finish(end, ctx);

        // Carry out the action. It yields the end of the note about this exit, and the pause before the next start.
        let (sequel, pause) = match action {
            Action::Restart(_) if status != Status::Success && self.cannot_start(ctx) => {
                return Err(self.stop(end, true));
            }
            Action::Restart(pause) => {
                if status != Status::Success && !self.past(ctx.shared).was_ready {
                    self.show_first_exit(end, ctx);
                }
                self.restarts = (exit.restarts + 1, pause);
                let until_healed = ctx.shared.settings.deadlines.healed.since(ctx.true_now());
                (
                    ", and started again",
                    if until_healed > Span::ZERO {
                        pause.min(until_healed.max(RETRY))
                    } else {
                        pause
                    },
                )
            }

            Action::Skip => {
                self.past_mut(ctx.shared).was_ready = true;
                (", and the others went on, because of `required: false`", RETRY)
            }
            Action::Exhaust => return Err(self.exhausted(end, ctx)),
            Action::Excuse if exit.is_leaving => (" while leaving", RETRY),
            Action::Excuse => (" after a fault of the disk, and started again", RETRY),
            Action::StayDown => (", and stayed down", RETRY),

            // These exits are expected, so they need no note.
            Action::Rest => {
                self.rest(end, ctx);
                return Ok(());
            }
            Action::Complete => {
                self.complete(ctx);
                return Ok(());
            }

            // Any other exit ends the run.
            _ => {
                ctx.shared.evidence.fatal_damage = self.past(ctx.shared).damage;
                return Err(self.stop(end, action == Action::GiveUp));
            }
        };

        // Report the exit, and plan the next start.
        let mut note = describe(end) + sequel;
        if action == Action::Excuse {
            note += &self.service.last_words();
        }
        ctx.run.notes.add(&note, [id.to_string()]);
        highlight("exits of servers", format!("the server of {id} has {}", describe(end)), ctx);

        self.service.start = ctx.now() + pause;
        self.excused_until = None;
        self.on_exit(exit.incarnation, status, ctx);
        self.lose_role(ctx);
        Ok(())
    }

    fn show_first_exit(&self, end: &End, ctx: &Ctx<'_>) {
        if !ctx.shared.has_faults {
            first_exits::show(ctx.shared.settings.service_of(self.id), &|| {
                let what = format!("{} {} at its start, and starts again", self.id, describe(end));
                self.service.reason(what).to_string()
            });
        }
    }

    /// Whether this exit makes a crash loop, although no fault has occurred and no other service can still help.
    fn cannot_start(&self, ctx: &Ctx<'_>) -> bool {
        let past = self.past(ctx.shared);
        let now = ctx.true_now();
        let is_alone = !ctx.shared.ports.senders.contains(&self.id)
            && container_of(self.id, ctx.shared)
                .is_none_or(|own| own.mounts.iter().all(|mount| mount.shared.is_none()));

        let mut others = ctx.shared.settings.roles.nodes.iter().zip(&ctx.shared.nodes);
        let has_waited = others.all(|(role, other)| {
            let last_command =
                role.commands.iter().filter_map(|command| command.0).max().unwrap_or_default();
            let start = other.first_start.unwrap_or(role.at).max(Time::ZERO + last_command);
            now >= start + PATIENCE
        });

        self.health.streak + 1 >= LOOP
            && !past.was_ready
            && !ctx.shared.has_faults
            && self.role.commands.is_empty()
            && !self.role.policy.is_optional
            && !self.role.policy.is_terminal
            && (is_alone || has_waited)
    }

    fn exhausted(&self, end: &End, ctx: &mut Ctx<'_>) -> Stop {
        ctx.shared.evidence.fatal_damage = self.past(ctx.shared).damage;
        let id = self.id;
        let max = self.restarts.0;
        let what = format!(
            "{id} stays down, because `restart` is `on-failure:{max}`. It {}",
            describe(end)
        );
        match ctx.shared.has_faults || self.past(ctx.shared).was_ready {
            true => Stop::Crashed(self.service.reason(what).into()),
            false => self.service.reason(what).to_string().into(),
        }
    }

    fn rest(&mut self, end: &End, ctx: &mut Ctx<'_>) {
        let mut text = format!("{} has stopped", self.id);
        if let End::Exited(code) = end {
            text += &format!(" with exit code {code}");
        }
        (self.service.start, self.service.failure) = (ctx.now(), None);
        self.restarts = Default::default();
        highlight("exits of servers", text, ctx);
        self.lose_role(ctx);
    }

    fn complete(&mut self, ctx: &mut Ctx<'_>) {
        self.step_down(ctx);
        ctx.run.facts.leaders.on_finish(self.id);
        self.past_mut(ctx.shared).was_ready = true;
        ctx.shared.fault_free_run.answer(&Question::Completes(self.id), true);
        if !self.role.policy.is_job() && !self.role.policy.is_terminal {
            let note = "exited with code 0 without any fault, so it was treated as a one-off job that has finished";
            ctx.run.notes.add(note, [self.id.to_string()]);
        }
    }

    /// Says why the run ends after this exit. A failure at the start is a mistake of the scenario, and no violation.
    pub(super) fn stop(&self, end: &End, is_at_start: bool) -> Stop {
        let mut reason = self.service.reason(format!("{} {}", self.id, describe(end)));

        // Give up on a program that never waits, without a violation. It may only spin for another of its threads,
        // which runs at the same time on a real machine.
        if *end == End::NeverWaits {
            let hint = if self.has_one_processor {
                "Let that loop sleep or block. `replay --dump DIR --calls` shows its last calls"
            } else {
                "If a thread spins until another one runs, let it sleep. A runtime may need processors = 1"
            };
            reason.what += &format!(". {hint}");
            return Stop::GivenUp(Complaint { why: reason.to_string(), hung: Some(self.id) });
        }

        if is_at_start {
            reason.what += " at its start";
            // Add a hint if the program complains that it has no terminal.
            let mut lines = reason.output.iter().flat_map(|output| &output.0);
            let wants_terminal =
                lines.any(|(_, line)| NEEDS_TERMINAL.iter().any(|sign| line.contains(sign)));
            let is_plain = self.role.server.container.is_none() && !self.role.policy.is_terminal;
            if is_plain && wants_terminal {
                let hint = "To give it your folder or an input, start it with `terminals`";
                reason.remarks.push(hint.into());
            }
            return reason.to_string().into();
        }

        if *end == End::Exited(0) && self.role.policy.is_container {
            let hint = if self.role.policy.after_failure == Then::Restart {
                "With `restart: on-failure`, Docker does not start it again after the code 0. Write `restart: always`, \
                 or, if it is a job, on-exit = \"done\" in its group"
            } else {
                "If it is a job, write on-exit = \"done\" in its group"
            };
            reason.remarks.push(hint.into());
        }
        Stop::Crashed(reason.into())
    }
}

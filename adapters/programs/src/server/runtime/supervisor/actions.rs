//! Runs the actions of the fault `command`, and takes the node out of its cluster after those that say so.

use super::Supervisor;
use crate::json::printable;
use crate::server::runtime::computer::{Computer, describe, highlight};
use crate::server::runtime::life_cycle::{Event, RETRY, Status};
use crate::server::runtime::log::Log;
use crate::server::runtime::operator::Membership;
use crate::server::runtime::process::{Ctx, Step, Stop};
use crate::server::spec::actions::Then;
use native::{End, Job};
use sim_core::Time;
use sim_core::outcome::{Rule, RuleKind};
use sim_core::sorted::VecMap;

/// The most actions that run on a node at once. Further ones wait.
const MAX_ACTIONS: usize = 4;

#[derive(Default)]
pub(crate) struct Actions {
    /// With their names.
    pub running: VecMap<Job, (String, Log)>,
    /// When a node that leaves tries its action again. Never while that runs.
    next_attempt: Time,
}

fn property(action: &str) -> String {
    format!("the action {action} succeeds")
}

impl Supervisor {
    pub(super) fn start_actions(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        while self.actions.running.len() < MAX_ACTIONS
            && let Some(name) = ctx.shared.operator.next_action(self.id)
        {
            let past = self.past_mut(ctx.shared);
            match self.role.actions.get(&name) {
                None => return Err(format!("`actions` has no {name:?}").into()),
                Some(_) if !past.is_member() => {}
                Some(action) if action.then.is_some() => {
                    past.membership = Membership::Leaving(name)
                }
                Some(_) => self.spawn_action(name, computer, ctx)?,
            }
        }

        // An operator would not leave a change half done, even after a crash.
        if let Membership::Leaving(name) = &self.past(ctx.shared).membership {
            if self.actions.next_attempt <= ctx.now() {
                self.actions.next_attempt = Time::NEVER;
                self.spawn_action(name.clone(), computer, ctx)?;
            }
            computer.wake_at(self.actions.next_attempt, ctx);
        }
        Ok(())
    }

    fn spawn_action(&mut self, name: String, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        // An action that always fails has tested nothing.
        let rule = Rule::new(RuleKind::Test, printable(&self.role.actions[&name].run, 120), None);
        ctx.shared.evidence.rules.declare(&property(&name), rule);
        ctx.shared.evidence.rules.doubt(&property(&name), "it never succeeded");

        let job =
            computer.spawn(&self.role.server.shell(&self.role.actions[&name].run), false, ctx)?;
        self.actions.running.insert(job, (name, Log::default()));
        Ok(())
    }

    /// Handles the exit of an action. Returns how the node leaves its cluster, if it does.
    pub(super) fn action_ended(
        &mut self,
        job: Job,
        end: &End,
        computer: &mut Computer,
        ctx: &mut Ctx<'_>,
    ) -> Result<Option<Then>, Stop> {
        let Some((name, mut log)) = self.actions.running.remove(&job) else { return Ok(None) };
        log.add(b"\n", ctx);

        // Let the node leave only in time, because after a late change the cluster could not recover.
        let is_in_time = ctx.true_now() <= ctx.shared.settings.deadlines.half_time;
        let then = if is_in_time { self.role.actions[&name].then } else { None };

        let message = format!("the action {name} {}", describe(end));
        match Status::of(end) {
            Status::Success => {
                ctx.shared.evidence.rules.meet(&property(&name));
                return Ok(then);
            }
            Status::NotExecuted => return Err(format!("{message}{}", log.last_output()).into()),
            _ => ctx.run.notes.add(&message, None),
        }

        // Report the failure. Try the action again if it takes the node out of its cluster.
        highlight("failed commands", format!("on {}, {message}", self.id), ctx);
        if then.is_some() {
            self.actions.next_attempt = ctx.now() + RETRY;
            computer.wake_at(self.actions.next_attempt, ctx);
        }
        Ok(None)
    }

    /// Kills all programs of the node. Its new machine stays empty, or runs the setup again.
    pub(super) fn leave(&mut self, then: Then, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        let past = self.past_mut(ctx.shared);
        past.keeps_failing = false;
        match then {
            Then::Retire => {
                past.membership = Membership::Retired;
                ctx.shared.apply(self.id, Event::Retired);
                highlight("changes of members", format!("{} is retired", self.id), ctx);
            }
            Then::ReplaceDisk => {
                past.membership = Membership::Member;
                past.is_set_up = false;
                highlight("changes of members", format!("{} gets an empty disk", self.id), ctx);
            }
        }

        self.lose_role(ctx);
        computer.replace(ctx)?;
        *self = Supervisor::new(ctx);
        self.step(computer, ctx)
    }
}

//! How a supervisor carries out the orders of the [operator](crate::server::operator).

use super::{POLL, START, Supervisor};
use crate::server::computer::{Computer, describe, highlight};
use crate::server::log::Log;
use crate::server::operator::{GRACE, Grace};
use crate::server::process::{Ctx, Step};
use crate::server::progress;
use crate::workload::run;
use native::{End, Job, Signal};
use sim_core::outcome::{Rule, RuleKind};
use sim_core::sorted::VecMap;
use sim_core::{Span, Time};

/// The most actions that run on a node at once. Further ones wait.
const MOST_ACTIONS: usize = 4;

#[derive(Default)]
pub struct Orders {
    /// If the server has got SIGTERM: when it is killed.
    pub kill_at: Option<Time>,
    frozen: Option<Job>,
    /// The actions that run, with their names.
    pub actions: VecMap<Job, (String, Log)>,
}

fn property(action: &str) -> String {
    format!("the action {action} succeeds")
}

impl Supervisor {
    /// Sends the signals that are due, and starts actions.
    pub(super) fn obey(&mut self, computer: &mut Computer, ctx: &mut Ctx) -> Step {
        let id = self.id;
        let frozen = self.service.job.filter(|_| progress::with(|it| it.operator.is_frozen(id)));
        match (std::mem::replace(&mut self.orders.frozen, frozen), frozen) {
            (before, Some(job)) if before != frozen => computer.machine.signal(job, Signal::Stop),
            (Some(job), None) if self.service.job == Some(job) => {
                computer.machine.signal(job, Signal::Continue)
            }
            _ => {}
        }
        let grace = self.upgrade(computer, ctx)?.or(progress::with(|it| it.operator.stop(id)));
        if let Some(job) = self.service.job.filter(|_| self.past(|past| past.is_set_up)) {
            self.terminate(job, grace, computer, ctx);
        }
        while self.orders.actions.len() < MOST_ACTIONS
            && let Some(name) = progress::with(|it| it.operator.next_action(id))
        {
            let command =
                self.role.actions.get(&name).ok_or_else(|| format!("`actions` has no {name:?}"))?;
            // An action that always fails has tested nothing.
            progress::with(|it| {
                it.rules
                    .declare(&property(&name), Rule::new(RuleKind::Sometimes, String::new(), None))
            });
            self.orders.actions.insert(
                computer.spawn(&self.role.server.shell(command), false)?,
                (name, Log::default()),
            );
        }
        Ok(())
    }

    fn terminate(
        &mut self,
        job: Job,
        grace: Option<Grace>,
        computer: &mut Computer,
        ctx: &mut Ctx,
    ) {
        match (self.orders.kill_at, grace) {
            (None, Some(grace)) => {
                // A slow exit must leave time for the recovery.
                let left =
                    progress::with(|it| it.healed.since(ctx.true_now()) + Span(it.settle.0 / 3));
                let own =
                    self.role.docker.as_ref().and_then(|it| it.grace).filter(|_| grace.is_none());
                let grace = own.unwrap_or_else(|| grace.unwrap_or(GRACE).draw(ctx.rng()));
                self.orders.kill_at = Some(ctx.now() + grace.min(left));
                self.has_recovered = false;
                computer.machine.signal(job, Signal::Terminate);
            }
            (Some(at), _) if at <= ctx.now() => {
                self.orders.kill_at = Some(Time::NEVER);
                highlight(
                    "exits of servers",
                    format!("{} has not exited in time, and is killed", self.id),
                    ctx,
                );
                computer.machine.signal(job, Signal::Kill);
            }
            _ => {}
        }
        computer.wake_at(self.orders.kill_at.unwrap_or(Time::NEVER), ctx);
    }

    /// Follows a rolling upgrade. When the turn of this node begins, it returns the time that its server gets to exit.
    fn upgrade(&mut self, computer: &mut Computer, ctx: &mut Ctx) -> Result<Option<Grace>, String> {
        let (id, is_back) = (self.id, self.is_ready && ctx.now() >= self.service.start + START);
        let begun = progress::with(|it| {
            let (upgrade, past) = (it.operator.upgrade(id)?, &mut it.nodes[id.index()]);
            computer.wake_at(ctx.now() + POLL, ctx);
            match upgrade.starts {
                _ if upgrade.nodes[0] != id => {}
                None => {
                    (upgrade.starts, past.stays_down) = (Some(past.starts), false);
                    past.version = upgrade.to.clone().or(past.version.take());
                    return Some(upgrade.grace);
                }
                Some(before) if before < past.starts && (is_back || past.stays_down) => {
                    (upgrade.starts, _) = (None, upgrade.nodes.pop_front());
                }
                Some(_) => {}
            }
            None
        });
        if begun.is_some() {
            // The final reads of a load would come before the restart, and miss what it loses.
            if progress::with(|it| ctx.true_now() > it.healed && !it.roles.clients.is_empty()) {
                return Err(format!(
                    "the upgrade reached {id} only after `duration`; start it earlier"
                ));
            }
            highlight("upgrades", format!("the upgrade of {id} begins"), ctx);
        }
        Ok(begun)
    }

    pub(super) fn action_ended(&mut self, job: Job, end: &End, ctx: &mut Ctx) -> Step {
        let Some((name, mut log)) = self.orders.actions.remove(&job) else { return Ok(()) };
        log.add(b"\n", ctx);
        let what = format!("the action {name} {}", describe(end));
        match end {
            End::Exited(0) => progress::with(|it| it.rules.meet(&property(&name))),
            End::Exited(126 | 127) => return Err((what + &log.last_output()).into()),
            _ => {
                run::with(|run| run.notes.add(&what, None));
                highlight("failed commands", format!("on {}, {what}", self.id), ctx);
            }
        }
        Ok(())
    }
}

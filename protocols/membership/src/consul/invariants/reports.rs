//! An agent checks each instance in each interval, and reports each change at once and until the catalog has it.

use super::{SOON, replies, timer};
use crate::checking::{evidence_of, when};
use crate::consul::Agent;
use crate::consul::agent::message::{Message, Timer};
use crate::consul::api::{Direct, Op, Registry, Reply};
use crate::consul::config::Check;
use crate::properties::CHECKS_REPORTED;
use sim_core::{
    Answer, Cause, Evidence, Invariant, Machine, NodeId, Nodes, Request, Step, Time, VecMap,
    VecSet, Violation,
};

/// Checks `checks-reported`.
#[derive(Default)]
pub struct Reports {
    agents: VecMap<Machine, Record>,
    changes: u64,
}

/// What follows from the requests that an agent has received since its start.
#[derive(Default)]
struct Record {
    health: Registry,
    /// The start of the current interval, and the instances that have passed in it.
    since: Time,
    passed: VecSet<NodeId>,
    is_unconfirmed: bool,
}

impl Record {
    /// Returns the instances whose check starts in this step. None if the step is not about checks.
    fn observe(
        &mut self,
        step: &Step<'_, Agent>,
        is_passive: bool,
        now: Time,
    ) -> Option<Vec<NodeId>> {
        match step.cause {
            Cause::Boot => *self = Record { since: now, ..Record::default() },
            Cause::Timer(Timer::Check) => {
                self.since = now;
                self.health
                    .iter_mut()
                    .for_each(|(instance, passes)| *passes = self.passed.remove(instance));
                return Some(self.health.keys().copied().filter(|_| !is_passive).collect());
            }
            Cause::Request(Request { id, op: Op::Direct(direct), .. }) => {
                if *direct == Direct::Pass(self.since) || *direct == Direct::Register && is_passive
                {
                    self.health.insert(id.client, true);
                    self.passed.insert(id.client);
                } else if *direct == Direct::Register && !self.health.contains_key(&id.client) {
                    self.health.insert(id.client, false);
                    return Some(vec![id.client]);
                }
            }
            Cause::Timer(Timer::Report) | Cause::Message { message: Message::Listed(_), .. } => {}
            _ => return None,
        }
        Some(Vec::new())
    }

    /// One step cannot change instances in both directions, so each change shows in these numbers.
    fn counts(&self) -> (usize, usize) {
        (self.health.len(), self.health.values().filter(|passes| **passes).count())
    }

    /// Judges the timers that an agent sets in this step. `has_changed` is whether the result of a check has changed.
    fn check_timers(
        &mut self,
        agent: &Agent,
        step: &Step<'_, Agent>,
        has_changed: bool,
    ) -> Result<(), Violation> {
        // A change starts a report, unless an earlier one is still unconfirmed. The timer always starts one.
        let reports_change = has_changed && !self.is_unconfirmed;
        let is_report = reports_change || matches!(step.cause, Cause::Timer(Timer::Report));
        self.is_unconfirmed |= is_report;

        // Predict the timers. The agent repeats a report soon. After a confirmation, the next one is due only for
        // anti-entropy.
        let next_report = match step.cause {
            Cause::Message { message: Message::Listed(listed), .. } if *listed == self.health => {
                self.is_unconfirmed = false;
                Some(agent.config.anti_entropy)
            }
            Cause::Boot => Some(SOON),
            _ if is_report => Some(SOON),
            _ => None,
        };
        let next_check = match step.cause {
            Cause::Boot | Cause::Timer(Timer::Check) => Some(agent.config.check_interval),
            _ => None,
        };

        // The agent must set exactly these timers, and leave them alone otherwise.
        for (name, due) in [(Timer::Report, next_report), (Timer::Check, next_check)] {
            let node = step.node;
            let set = timer(step, name);
            CHECKS_REPORTED.require(set == due, || match due {
                Some(_) => format!("{node} did not set its timer {name:?} to expire {}", when(due)),
                None => format!("{node} moved its timer {name:?} without a reason"),
            })?;
        }
        Ok(())
    }
}

impl Invariant<Agent> for Reports {
    const PROPERTIES: &'static [&'static str] = &[CHECKS_REPORTED.name];

    /// Compares the checks of an agent with the requests that it has received, and judges what it does next.
    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        let Some(agent) = nodes.process(step.machine) else { return Ok(()) };
        let node = step.node;
        let record = self.agents.entry(step.machine).or_default();

        // Update the true results, and find the instances whose check is due.
        let before = record.counts();
        let now = nodes.clock(step.machine, step.at);
        let is_passive = agent.config.check == Check::Passive;
        let Some(checked) = record.observe(step, is_passive, now) else {
            return Ok(());
        };

        // The agent must have the true results.
        let has_changed = record.counts() != before && !matches!(step.cause, Cause::Boot);
        self.changes += u64::from(has_changed);
        CHECKS_REPORTED.require(agent.registry == record.health, || {
            format!(
                "{node} has the checks {:?}, but their true results are {:?}",
                agent.registry, record.health
            )
        })?;

        // It must start each check that is due, unless the message waits for the disk.
        let check = Answer::Done(Reply::Check(record.since));
        for instance in checked {
            let is_sent =
                replies(step).any(|(id, answer)| id.client == instance && *answer == check);
            CHECKS_REPORTED.require(is_sent || nodes.waits_for_disk(step.machine), || {
                format!("{node} did not start the check of {instance}")
            })?;
        }

        record.check_timers(agent, step, has_changed)
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        evidence_of(property, &[(CHECKS_REPORTED, self.changes, "changes of health checks")])
    }
}

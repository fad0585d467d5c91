//! The rules and the costs of probes.

use super::{Change, Lists, is_in};
use crate::checking::evidence_of;
use crate::properties::{BOUNDED_PROBE_GAP, INDIRECT_PROBES, JUSTIFIED_SUSPICION};
use crate::swim::Swim;
use crate::swim::joining::Phase;
use crate::swim::message::{Body, Probe, Segment, Timer};
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    Cause, Effect, Evidence, Invariant, NodeId, Nodes, Step, Time, VecMap, VecSet, Violation,
};

/// Checks `indirect-probes`, `justified-suspicion` and `bounded-probe-gap`, and measures the probes.
#[derive(Default)]
pub struct Probes {
    lists: Lists,
    /// By origin: the probe of its current period.
    open: VecMap<NodeId, Open>,
    /// By origin and target: the period of the last probe, unless the target was dead since then.
    last: VecMap<NodeId, VecMap<NodeId, u64>>,
    /// By origin: the live members that it must still probe in these two rounds.
    unprobed: VecMap<NodeId, VecSet<NodeId>>,
    gaps: Vec<u64>,
    ended: u64,
    messages: u64,
    of_running: u64,
    failed: u64,
    timeouts: u64,
    accusations: u64,
    /// By member: its periods so far.
    periods: VecMap<NodeId, u64>,
}

struct Open {
    probe: Probe,
    messages: u64,
    is_answered: bool,
}

impl Probes {
    fn find(&mut self, probe: &Probe) -> Option<&mut Open> {
        self.open.get_mut(&probe.origin).filter(|open| open.probe == *probe)
    }

    fn end_period(&mut self, origin: NodeId, nodes: &Nodes<Swim>) {
        let Some(open) = self.open.remove(&origin) else { return };
        self.ended += 1;
        self.messages += open.messages;
        if nodes.process(open.probe.target.0).is_some_and(|target| target.phase != Phase::Outside) {
            self.of_running += 1;
            self.failed += u64::from(!open.is_answered);
        }
    }

    fn start(&mut self, swim: &Swim, probe: Probe) -> Result<(), Violation> {
        let Probe { origin, target, .. } = probe;
        let period = self.periods.get(&origin).copied().unwrap_or(0);
        self.open.insert(origin, Open { probe, messages: 1, is_answered: false });
        self.unprobed.entry(origin).or_default().remove(&target);
        let Some(last) = self.last.entry(origin).or_default().insert(target, period) else {
            return Ok(());
        };
        let gap = period - last;
        let max = 2 * (swim.list.len() as u64 - 1) - 1;
        self.gaps.push(gap);
        BOUNDED_PROBE_GAP.require(gap <= max, || {
            format!(
                "{origin} did not probe {target} for {gap} periods, but round-robin needs at most {max}"
            )
        })
    }

    /// A member that is never probed again ends no gap. So all gaps are examined once in every two rounds.
    fn check_forgotten(&mut self, swim: &Swim) -> Result<(), Violation> {
        let origin = swim.id;
        let rounds = 2 * swim.list.len() as u64;
        let period = self.periods[&origin];
        if !period.is_multiple_of(rounds) {
            return Ok(());
        }
        let living =
            swim.list.iter().filter(|(member, belief)| **member != origin && is_in(**belief));
        let forgotten = self.unprobed.insert(origin, living.map(|(member, _)| *member).collect());
        let Some(target) = forgotten.as_ref().and_then(VecSet::first) else { return Ok(()) };
        let why = format!("{origin} did not probe {target} in the last {rounds} periods");
        Err(BOUNDED_PROBE_GAP.violation(why))
    }

    fn check_accusation(&self, node: NodeId, change: &Change) -> Result<(), Violation> {
        let Change { member, new, .. } = change;
        let has_failed = |open: &Open| open.probe.target == *member && !open.is_answered;
        JUSTIFIED_SUSPICION.require(self.open.get(&node).is_some_and(has_failed), || {
            format!("{node} changed {member} to {new:?}, although no probe of it had failed")
        })
    }

    /// Judges the end of a member's period and the start of its next one. `changes` are those of its list in this step.
    fn next_period(
        &mut self,
        swim: &Swim,
        changes: &[Change],
        nodes: &Nodes<Swim>,
        step: &Step<'_, Swim>,
    ) -> Result<(), Violation> {
        self.accusations += changes.len() as u64;
        *self.periods.entry(step.node).or_default() += 1;
        let accused =
            changes.iter().try_for_each(|change| self.check_accusation(step.node, change));
        self.end_period(step.node, nodes);

        let started = match sent(step).next() {
            Some(Body::Ping(probe)) => self.start(swim, *probe),
            _ => Ok(()),
        };
        accused.and(started).and(self.check_forgotten(swim))
    }

    fn check_relays(&mut self, swim: &Swim, step: &Step<'_, Swim>) -> Result<(), Violation> {
        let Some(open) = self.open.get(&step.node).filter(|open| !open.is_answered) else {
            return Ok(());
        };
        let Probe { origin, target, .. } = open.probe;
        let asked = sent(step).filter(|body| **body == Body::PingReq(open.probe)).count();
        let others = swim.list.iter().filter(|(member, _)| ![origin, target].contains(member));
        let available = others.filter(|(_, belief)| is_in(**belief)).count();
        let due = available.min(swim.config.relays as usize);
        self.timeouts += u64::from(due > 0);
        INDIRECT_PROBES.require(asked == due, || {
            format!(
                "{origin} got no answer from {target}, and asked {asked} relays instead of {due}"
            )
        })
    }
}

fn sent<'a>(step: &Step<'a, Swim>) -> impl Iterator<Item = &'a Body> {
    step.effects.iter().filter_map(|effect| match effect {
        Effect::Send { message, .. } => Some(&message.body),
        _ => None,
    })
}

impl Invariant<Swim> for Probes {
    const PROPERTIES: &'static [&'static str] =
        &[INDIRECT_PROBES.name, JUSTIFIED_SUSPICION.name, BOUNDED_PROBE_GAP.name];

    /// Follows each probe from its ping to the end of its period.
    fn check(&mut self, nodes: &Nodes<Swim>, step: &Step<'_, Swim>) -> Result<(), Violation> {
        let Some(swim) = nodes.process(step.machine) else { return Ok(()) };

        // A member that is dead or has left needs no probes, so its gap does not count.
        let changes = self.lists.changes(swim, step);
        for change in &changes {
            if !is_in(change.new) {
                self.last.entry(step.node).or_default().remove(&change.member);
                self.unprobed.entry(step.node).or_default().remove(&change.member);
            }
        }

        // Each message counts for the probe that it belongs to.
        for body in sent(step) {
            if let Body::Ping(probe)
            | Body::PingReq(probe)
            | Body::Ack(probe)
            | Body::Nack(probe)
            | Body::Tcp(_, probe) = body
                && let Some(open) = self.find(probe)
            {
                open.messages += 1;
            }
        }

        match step.cause {
            // A member that leaves goes on probing for a while. One that starts or joins has no earlier probes.
            Cause::Timer(Timer::Change) if swim.phase == Phase::Leaving => {}
            Cause::Boot | Cause::Timer(Timer::Change) => {
                self.open.remove(&step.node);
                self.last.remove(&step.node);
                self.unprobed.remove(&step.node);
            }
            _ if swim.phase == Phase::Outside => {}

            // A probe has succeeded when an ack reaches its origin.
            Cause::Message { message, .. } => {
                if let Body::Ack(probe) | Body::Tcp(Segment::Ack, probe) = &message.body
                    && let Some(open) = self.find(probe)
                {
                    open.is_answered |= probe.origin == step.node;
                }
            }

            Cause::Timer(Timer::Ping) => self.check_relays(swim, step)?,
            Cause::Timer(Timer::Period) => self.next_period(swim, &changes, nodes, step)?,
            _ => {}
        }
        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let rows = [
            (INDIRECT_PROBES, self.timeouts, "probes that needed a relay"),
            (JUSTIFIED_SUSPICION, self.accusations, "accusations"),
            (BOUNDED_PROBE_GAP, self.gaps.len() as u64, "repeated probes of a member"),
        ];
        evidence_of(property, &rows)
    }

    fn add_measures(&self, _: &Nodes<Swim>, _: Time, outcome: &mut Outcome) {
        outcome.ratio("messages-per-probe", self.messages, self.ended);
        outcome.ratio("failed-probes", self.failed, self.of_running);
        outcome.distribution("probe-gap", &self.gaps);
    }
}

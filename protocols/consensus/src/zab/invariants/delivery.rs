//! Delivery: all servers execute the same transactions in the same order, and reach the same states.

use super::super::log::{Epoch, Index};
use super::super::message::Record;
use super::super::{Role, Zab};
use crate::zab::promises::{PRIMARY_INTEGRITY, REPLAY_DETERMINISM, TOTAL_ORDER};
use checkers::safety::{Agreement, named};
use sim_core::context::Kinds;
use sim_core::{Effect, Fact, Invariant, Nodes, Service, Step, VecMap, Violation};

/// Total order and agreement ("Zab", section III): all servers deliver the same transaction at the same position. So
/// no server skips or reorders transactions that another one has delivered.
#[derive(Clone, Debug, Default)]
pub struct TotalOrder(Agreement);

impl<S: Service> Invariant<Zab<S>> for TotalOrder {
    const PROPERTIES: &'static [&'static str] = &[TOTAL_ORDER.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    #[inline]
    fn check(&mut self, nodes: &Nodes<Zab<S>>, step: &Step<'_, Zab<S>>) -> Result<(), Violation> {
        for fact in step.facts() {
            let Fact::Decides { slot, epoch, value, .. } = *fact else { continue };
            self.0.decide(step.node, slot, epoch, value).map_err(|why| {
                let why = named(&why, |checksum| {
                    let mut logs = nodes.live().map(|(_, zab)| zab.log());
                    logs.find_map(|log| {
                        let mut txns = log.after(0).map(|(_, txn)| txn);
                        txns.find(|txn| txn.checksum == checksum).map(|txn| format!("{txn:?}"))
                    })
                });
                TOTAL_ORDER.violation(why)
            })?;
        }
        Ok(())
    }
}

/// Servers that have executed the same transactions have the same state, including sessions. This also holds for the
/// state in a snapshot that a server restores or receives.
#[derive(Clone, Debug, Default)]
pub struct ReplayDeterminism(Agreement);

impl<S: Service> Invariant<Zab<S>> for ReplayDeterminism {
    const PROPERTIES: &'static [&'static str] = &[REPLAY_DETERMINISM.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    #[inline]
    fn check(&mut self, _: &Nodes<Zab<S>>, step: &Step<'_, Zab<S>>) -> Result<(), Violation> {
        for fact in step.facts() {
            if let Fact::Decides { slot, state, .. } | Fact::Installs { slot, state } = *fact
                && state != 0
            {
                let reached = self.0.reach(step.node, slot, state);
                reached.map_err(|why| REPLAY_DETERMINISM.violation(why))?;
            }
        }
        Ok(())
    }
}

/// Primary integrity: before a leader broadcasts in its epoch, it has executed everything that any server executed in
/// earlier epochs.
#[derive(Clone, Debug, Default)]
pub struct PrimaryIntegrity {
    /// For each epoch, the last position with one of its transactions that a server has executed.
    executed: VecMap<Epoch, Index>,
}

/// Number of epochs that are remembered.
const EPOCHS: usize = 256;

impl<S: Service> Invariant<Zab<S>> for PrimaryIntegrity {
    const PROPERTIES: &'static [&'static str] = &[PRIMARY_INTEGRITY.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::WRITES.and(Kinds::CLAIMS));

    /// Checks that a leader broadcasts only after it has executed the transactions of all earlier epochs.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Zab<S>>, step: &Step<'_, Zab<S>>) -> Result<(), Violation> {
        // Remember how far any server has executed each epoch.
        for fact in step.facts() {
            if let Fact::Decides { slot, epoch, .. } = *fact {
                let last = self.executed.entry(epoch).or_default();
                *last = slot.max(*last);
            }
        }
        if self.executed.len() > EPOCHS {
            self.executed.pop_first();
        }

        // Check only the step in which a leader logs the first transaction of its epoch.
        let Some(zab) = nodes.process(step.machine) else { return Ok(()) };
        let is_first = |effect: &Effect<Zab<S>>| match effect {
            Effect::Append { record: Record::Txn { txn, .. }, .. } => txn.zxid.counter() == 1,
            _ => false,
        };
        if zab.role() != Role::Leading || !step.effects.iter().any(is_first) {
            return Ok(());
        }

        // The leader must have executed as far as any server has in an earlier epoch.
        let epoch = zab.current_epoch();
        let earlier = self.executed.range(..epoch).map(|(_, last)| *last).max().unwrap_or(0);
        if zab.applied() >= earlier {
            return Ok(());
        }
        let why = format!(
            "{} broadcast in epoch {epoch} when it had executed only {} of {earlier} transactions of earlier epochs",
            step.node,
            zab.applied()
        );
        Err(PRIMARY_INTEGRITY.violation(why))
    }
}

//! Execution: servers execute slots in order and reach the same states.

use super::super::MultiPaxos;
use super::super::log::Slot;
use super::{Nodes, Step};
use crate::multi_paxos::promises::{PREFIX_EXECUTION, STATE_EQUALITY};
use checkers::safety::{Agreement, cite_gap};
use sim_core::context::Kinds;
use sim_core::{Cause, Fact, Invariant, Service, Violation};

/// Servers execute one slot after another. Only a snapshot may replace slots.
#[derive(Clone, Debug, Default)]
pub struct PrefixExecution(Vec<Slot>);

impl<S: Service> Invariant<MultiPaxos<S>> for PrefixExecution {
    const PROPERTIES: &'static [&'static str] = &[PREFIX_EXECUTION.name];

    /// Checks that a server executes its slots in order, without gaps.
    #[inline]
    fn check(&mut self, nodes: &Nodes<S>, step: &Step<'_, S>) -> Result<(), Violation> {
        if self.0.len() < nodes.len() {
            self.0.resize(nodes.len(), 0);
        }

        // Find the last slot that the server has executed. After a restart, start one slot before the end of its
        // snapshot, because the server reports that slot again at once.
        let last = &mut self.0[step.machine as usize];
        if let (Cause::Boot, Some(server)) = (&step.cause, nodes.process(step.machine)) {
            *last = server.executed().saturating_sub(1);
        }

        // Each executed slot follows the previous one, or the end of an installed snapshot.
        let mut verdict = Ok(());
        for fact in step.facts() {
            match fact {
                Fact::Decides { slot, .. } => {
                    if *last + 1 != *slot {
                        cite_gap(*last, *slot);
                        let why = format!(
                            "{} executed slot {slot} directly after slot {last}",
                            step.node
                        );
                        verdict = Err(PREFIX_EXECUTION.violation(why));
                    }
                    *last = *slot;
                }
                Fact::Installs { slot, .. } => *last = *slot,
                _ => {}
            }
        }
        verdict
    }
}

/// Servers that have executed the same slots have the same state, including sessions and acceptors.
#[derive(Clone, Debug, Default)]
pub struct StateEquality(Agreement);

impl<S: Service> Invariant<MultiPaxos<S>> for StateEquality {
    const PROPERTIES: &'static [&'static str] = &[STATE_EQUALITY.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    #[inline]
    fn check(&mut self, _: &Nodes<S>, step: &Step<'_, S>) -> Result<(), Violation> {
        for fact in step.facts() {
            if let Fact::Decides { slot, state, .. } | Fact::Installs { slot, state } = *fact
                && state != 0
            {
                let reached = self.0.reach(step.node, slot, state);
                reached.map_err(|why| STATE_EQUALITY.violation(why))?;
            }
        }
        Ok(())
    }
}

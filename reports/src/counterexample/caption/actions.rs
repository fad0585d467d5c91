//! What a node does in a step: the actions in its protocol's words, and its facts, in their true order.

use super::Captions;
use crate::counterexample::causal_past::{Row, facts};
use crate::steps::sentences::{Length, lost_files};
use results::Fact;
use results::trace::TraceCause;

/// A caption has at most this many actions. The first and the last ones say most.
const MAX: usize = 5;

impl Captions<'_> {
    /// Returns a clause for each action of a row.
    pub(super) fn actions(&self, row: &Row) -> Vec<String> {
        let trace = self.acts.trace;
        let mut clauses = Vec::from_iter(lost_files(&row.whole));
        clauses.extend(crate::small::rows::reason(trace, row.origin).cloned());

        // The facts of a step can wait for a sync that never ends, but its actions have happened.
        let all_facts = Vec::from_iter(facts(&row.whole));
        let mut actions = trace.details.narration.actions_of(row.origin).peekable();
        let has_actions = actions.peek().is_some();
        for (number, fact) in all_facts.iter().enumerate() {
            while let Some(action) = actions.next_if(|action| action.facts_before <= number) {
                clauses.push(action.words.clone());
            }
            if !is_routine(row, fact, &all_facts[number + 1..], has_actions)
                && !self.was_done(row, fact)
            {
                clauses.extend(self.explainer.claim(row, fact, Length::Short));
            }
        }
        clauses.extend(actions.map(|action| action.words.clone()));

        // Fall back on the routine facts, unless a change of the state says more.
        if clauses.is_empty() && row.whole.state.is_none() && row.whole.cause != TraceCause::Boot {
            clauses.extend(
                all_facts.iter().filter_map(|fact| self.explainer.claim(row, fact, Length::Short)),
            );
        }

        clauses.dedup();
        if clauses.len() > MAX {
            let middle = 2..clauses.len() - 2;
            clauses.splice(middle.clone(), [format!("does {} further things", middle.len())]);
        }
        clauses
    }

    /// Whether a node declines a step of a saga that it has done. It then declines only another request for that step.
    fn was_done(&self, row: &Row, fact: &Fact) -> bool {
        let (&Fact::Declines { transaction, step, .. }, Some(node)) = (fact, row.whole.node) else {
            return false;
        };
        let earlier = self.acts.senders.before(node, row.origin);
        earlier.flat_map(|index| facts(&self.acts.trace.steps[index])).any(|fact| {
            matches!(*fact, Fact::Does { transaction: saga, step: done, .. } if (saga, done) == (transaction, step))
        })
    }
}

/// Whether a fact adds nothing to the others of its row. `later` are the facts that follow it.
fn is_routine(row: &Row, fact: &Fact, later: &[&Fact], has_actions: bool) -> bool {
    let has = |is_wanted: fn(&Fact) -> bool| facts(&row.whole).any(is_wanted);
    match *fact {
        Fact::Leads { .. } => false,
        Fact::Campaigns { .. } => has(|fact| matches!(fact, Fact::Leads { .. })),
        Fact::Recovers { .. } => false,

        // A node that restarts claims its old work again.
        _ if row.whole.cause == TraceCause::Boot && row.whole.at.0 > 0 => true,
        Fact::Begins { .. } | Fact::Ends { .. } | Fact::Acquires { .. } | Fact::Follows { .. } => {
            true
        }
        Fact::Leases { .. } => has_actions,

        // Of a series of decisions, the last one says how far the node is, unless it names its request.
        Fact::Decides { slot, .. } => {
            later.iter().any(|fact| matches!(fact, Fact::Decides { .. }))
                || facts(&row.whole)
                    .any(|fact| matches!(fact, Fact::Executes { slot: its, .. } if *its == slot))
        }
        _ => false,
    }
}

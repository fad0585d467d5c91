//! S8: the outcome that a client receives is final and correct.

use super::history::SagaHistories;
use crate::saga::Sagas;
use sim_core::{Fact, because};
use std::collections::BTreeMap;

/// Stores the outcomes that clients received.
#[derive(Clone, Debug, Default)]
pub(crate) struct TruthfulOutcomes {
    /// By saga: whether the client received the outcome "completed".
    reported: BTreeMap<u64, bool>,
}

fn words(completed: bool) -> &'static str {
    if completed { "completed" } else { "undone" }
}

impl TruthfulOutcomes {
    /// Checks the outcome that a client receives for its saga.
    pub(crate) fn report<S: Sagas>(
        &mut self,
        histories: &SagaHistories<S>,
        saga: u64,
        completed: bool,
    ) -> Result<(), String> {
        // Remember the first answer, and check that a repeated one is the same.
        let first_answer = *self.reported.entry(saga).or_insert(completed);
        if first_answer != completed {
            let [first, second] = [!completed, completed].map(words);
            return Err(format!(
                "a client received two outcomes for its saga: first {first}, then {second}"
            ));
        }

        let Some(history) = histories.get(saga) else {
            if histories.is_no_saga(saga) {
                return Ok(());
            }
            return Err("a client received an outcome for a saga that never started".to_owned());
        };

        // Compare the outcome with both the saga's end and the state of its steps.
        let end_agrees = history.ended.is_some_and(|(has_completed, _)| has_completed == completed);
        let steps_agree = history.each().all(|step| {
            if completed { history.is_effective(step) } else { !history.needs_undoing(step) }
        });
        if steps_agree && end_agrees {
            return Ok(());
        }
        let differs = |step: &u32| {
            if completed { !history.is_effective(*step) } else { history.needs_undoing(*step) }
        };
        let step = history.each().find(differs).unwrap_or_default();
        because(move |past| {
            super::premises::step(past, saga, step);
            past.now(format!("tells the client that the saga is {}", words(completed)));
        });
        Err(format!(
            "a client received the outcome \"{}\" for saga {}, which is wrong",
            words(completed),
            history.name()
        ))
    }

    /// A step changed after the client received the outcome of the saga.
    pub(crate) fn change(&self, fact: &Fact) -> Result<(), String> {
        match *fact {
            Fact::Does { transaction, step, .. } | Fact::Undoes { transaction, step, .. } => {
                let Some(reported) = self.reported.get(&transaction) else { return Ok(()) };
                let name = sim_core::fact::Number(transaction);
                let outcome = words(*reported);
                Err(format!(
                    "step {step} of saga {name} changed after the client had received the outcome \
                     \"{outcome}\""
                ))
            }
            _ => Ok(()),
        }
    }
}

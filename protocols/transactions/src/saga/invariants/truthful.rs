//! S8: the outcome that a client receives is final and correct.

use super::history::{SagaHistories, SagaHistory};
use crate::saga::promises::TRUTHFUL_OUTCOMES;
use crate::saga::{Saga, Sagas, number};
use sim_core::{Answer, Claim, Effect, Fact, Invariant, Nodes, Step, Violation};
use std::collections::BTreeMap;

/// Stores the outcomes that clients received.
#[derive(Clone, Debug, Default)]
pub struct TruthfulOutcomes<S: Sagas> {
    histories: SagaHistories<S>,
    /// By saga: whether the client received the outcome "completed".
    reported: BTreeMap<u64, bool>,
}

fn words(completed: bool) -> &'static str {
    if completed { "completed" } else { "undone" }
}

impl<S: Sagas> TruthfulOutcomes<S> {
    fn report(&mut self, saga: u64, completed: bool) -> Result<(), String> {
        if *self.reported.entry(saga).or_insert(completed) != completed {
            let [one, other] = [!completed, completed].map(words);
            return Err(format!(
                "a client received two outcomes for its saga: first {one}, then {other}"
            ));
        }
        let Some(history) = self.histories.get(saga) else {
            if self.histories.is_no_saga(saga) {
                return Ok(());
            }
            return Err("a client received an outcome for a saga that never started".to_owned());
        };
        let as_reported =
            |history: &SagaHistory| history.ended.is_some_and(|(how, _)| how == completed);
        let steps_agree = history.each().all(|step| history.is_effective(step) == completed);
        if steps_agree && as_reported(history) {
            return Ok(());
        }
        Err(format!(
            "a client received the outcome \"{}\" for saga {}, which is wrong",
            words(completed),
            history.name()
        ))
    }

    /// A step changed after the client received the outcome of the saga.
    fn change(&self, fact: &Fact, is_new: bool) -> Result<(), String> {
        match *fact {
            Fact::Does { transaction, step, .. } | Fact::Undoes { transaction, step, .. }
                if is_new =>
            {
                let Some(reported) = self.reported.get(&transaction) else { return Ok(()) };
                let (name, outcome) = (sim_core::fact::Number(transaction), words(*reported));
                Err(format!(
                    "step {step} of saga {name} changed after the client had received the outcome \
                     \"{outcome}\""
                ))
            }
            _ => Ok(()),
        }
    }
}

impl<S: Sagas> Invariant<Saga<S>> for TruthfulOutcomes<S> {
    const PROPERTIES: &'static [&'static str] = &[TRUTHFUL_OUTCOMES.name];

    fn check(&mut self, nodes: &Nodes<Saga<S>>, step: &Step<'_, Saga<S>>) -> Result<(), Violation> {
        self.histories.hear(step);
        let mut result = Ok(());
        for effect in step.effects {
            match effect {
                Effect::Claim(Claim { fact, .. }) => {
                    let seen = self.histories.see::<()>(nodes, step, fact, |_| Ok(()));
                    result = result.and(self.change(fact, seen.unwrap_or(false)));
                }
                Effect::Reply { id, answer: Answer::Done(reply) } => {
                    if let Some(completed) = S::tells(reply) {
                        result = result.and(self.report(number(*id), completed));
                    }
                }
                _ => {}
            }
        }
        result.map_err(|why| TRUTHFUL_OUTCOMES.violation(why))
    }
}

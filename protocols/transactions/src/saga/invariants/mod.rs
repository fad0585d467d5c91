//! The checks of sagas: rules that always hold, and things that must end.
//!
//! The checks use what services report after a transaction is on disk. This history is kept for the whole run
//! ([`history`]).

pub mod durable;
pub mod duties;
mod history;
mod marks;
mod messages;
mod per_key;
mod rows;
mod rules;
mod truthful;

use super::{Saga, Sagas, number};
use crate::saga::promises::*;
use history::SagaHistories;
use marks::MarksExclude;
use messages::MessageIffState;
use per_key::OrderPerKey;
use rows::{Conservation, NeverNegative};
use sim_core::context::Target;
use sim_core::fault::FaultKind;
use sim_core::outcome::Outcome;
use sim_core::{
    Answer, Claim, ClientStep, Effect, Evidence, FaultStep, Highlight, Invariant, Nodes, Property,
    Safety, Step, Time, Violation,
};
use truthful::TruthfulOutcomes;

/// A weak design is judged only by its effects. It can violate these rules without any harm.
pub const OF_SOUND_DESIGNS: [Property; 8] = [
    UNDO_WHAT_WAS_DONE,
    REVERSE_ORDER,
    NO_RETURN_PAST_PIVOT,
    MESSAGE_IFF_STATE,
    ORDER_PER_KEY,
    TRUTHFUL_OUTCOMES,
    CONSERVATION,
    OUTBOX_DRAINS,
];

/// All checks of sagas. They share one history, which is most of their time and memory.
#[derive(Clone, Debug, Default)]
pub struct Invariants<S: Sagas, V = <S as Sagas>::Views> {
    histories: SagaHistories<S>,
    messages: MessageIffState,
    outcomes: TruthfulOutcomes,
    conservation: Conservation,
    marks: MarksExclude,
    /// Those that need no history.
    others: (OrderPerKey, NeverNegative, V),
}

impl<S: Sagas> Invariants<S> {
    /// Adds one effect of a step to the histories, and checks it.
    fn see(
        &mut self,
        nodes: &Nodes<Saga<S>>,
        step: &Step<'_, Saga<S>>,
        effect: &Effect<Saga<S>>,
        report: &mut dyn FnMut(Violation),
    ) {
        let histories = &mut self.histories;
        let node = step.node;

        // The rules for a single saga judge a fact before it enters the history. A restart repeats old facts.
        let is_new = match effect {
            Effect::Claim(Claim { fact, .. }) => histories
                .see(nodes, step, fact, |history| rules::judge(history, node, fact, report)),
            _ => false,
        };

        let mut judge = |property: Property, result: Result<(), String>| {
            if let Err(why) = result {
                report(property.violation(why));
            }
        };

        match effect {
            Effect::Claim(Claim { fact, .. }) => {
                self.messages.claim(nodes, step, fact, is_new);
                if let Some(process) = nodes.process(step.machine).filter(|_| is_new) {
                    judge(TRUTHFUL_OUTCOMES, self.outcomes.change(fact));
                    judge(MARKS_EXCLUDE, self.marks.see(histories, process, node, fact));
                }
            }

            // What a client or another node is told must match the history.
            Effect::Reply { id, answer: Answer::Done(reply) } => {
                if let Some(completed) = S::tells(reply) {
                    judge(
                        TRUTHFUL_OUTCOMES,
                        self.outcomes.report(histories, number(*id), completed),
                    );
                }
            }
            Effect::Send { to: Target::One(to), message }
                if !self.messages.is_true(histories, *to, message) =>
            {
                let why = format!(
                    "{node} sent {to} the message \"{message:?}\", but the transaction that it \
                     reports is not on disk"
                );
                judge(MESSAGE_IFF_STATE, Err(why));
            }
            _ => {}
        }
    }
}

impl<S: Sagas> Safety<Saga<S>> for Invariants<S> {
    fn properties() -> Vec<&'static str> {
        let own = [
            SAGA_ATOMICITY,
            STEPS_ONCE,
            UNDO_WHAT_WAS_DONE,
            REVERSE_ORDER,
            NO_RETURN_PAST_PIVOT,
            MESSAGE_IFF_STATE,
            ORDER_PER_KEY,
            TRUTHFUL_OUTCOMES,
            CONSERVATION,
            NEVER_NEGATIVE,
            MARKS_EXCLUDE,
        ];
        [&own.map(|property| property.name), S::Views::PROPERTIES].concat()
    }

    fn check(
        &mut self,
        nodes: &Nodes<Saga<S>>,
        step: &Step<'_, Saga<S>>,
        report: &mut impl FnMut(Violation),
    ) {
        let report = &mut |violation: Violation| {
            if !is_weak(nodes)
                || OF_SOUND_DESIGNS.iter().all(|property| property.name != violation.property)
            {
                report(violation);
            }
        };

        self.histories.hear(step);
        self.messages.hear(step);
        for effect in step.effects {
            self.see(nodes, step, effect, report);
        }
        if let Err(violation) = self.conservation.check(&self.histories, nodes, step) {
            report(violation);
        }
        self.others.check(nodes, step, report);
    }

    fn fault(&mut self, nodes: &Nodes<Saga<S>>, step: &FaultStep<'_>) {
        self.others.fault(nodes, step);
    }
    fn check_client(&mut self, step: &ClientStep<'_, Saga<S>>, report: &mut impl FnMut(Violation)) {
        self.others.check_client(step, report);
    }
    fn add_measures(&self, nodes: &Nodes<Saga<S>>, end: Time, outcome: &mut Outcome) {
        self.others.add_measures(nodes, end, outcome);
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        Safety::<Saga<S>>::evidence(&self.others, property)
    }
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        Safety::<Saga<S>>::excuses(&self.others, property, kind)
    }
    fn highlights(&self) -> Vec<Highlight> {
        Safety::<Saga<S>>::highlights(&self.others)
    }
}

fn is_weak<S: Sagas>(nodes: &Nodes<Saga<S>>) -> bool {
    S::IS_LISTED && super::design::Design::of(nodes.added()).is_weak()
}

/// Everything that started before this time and should have ended: sagas (L1), events without acknowledgement
/// (L2), and semantic locks of sagas that have ended (L4).
pub fn unfinished<S: Sagas>(
    safety: &Invariants<S>,
    nodes: &Nodes<Saga<S>>,
    before: Time,
) -> Vec<(&'static str, String)> {
    let histories = &safety.histories;
    let saga = histories.unended(before).map(|history| {
        let still_done =
            history.each().rev().find(|step| S::IS_LISTED && history.is_effective(*step));
        let still_done = still_done
            .map(|step| format!(", and {} was still done", history.step(step)))
            .unwrap_or_default();
        format!("saga {} had not ended{still_done}", history.name())
    });

    // A weak design does not promise that all events arrive.
    let event = safety.messages.open(before).filter(|_| !is_weak(nodes));
    let mark = nodes.live().find_map(|(machine, process)| {
        let is_over = |saga: &super::SagaId| {
            let history = histories.get(number(*saga));
            history.and_then(|history| history.ended).is_some_and(|(_, at)| at < before)
        };
        let saga = process.marks().find(is_over)?;
        Some(format!(
            "{} had not released the semantic lock of {saga}, a saga that had ended",
            nodes.identity(machine)
        ))
    });

    let found = [(SAGAS_END, saga), (OUTBOX_DRAINS, event), (LOCKS_RELEASED, mark)];
    found.into_iter().filter_map(|(property, why)| Some((property.name, why?))).collect()
}

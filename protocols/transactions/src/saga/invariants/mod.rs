//! The checks of sagas: rules that always hold, and things that must end.
//!
//! The checks use what services report after a transaction is on disk. This history is kept for the whole run
//! ([`history`]).

pub(crate) mod durable;
pub(crate) mod duties;
mod history;
mod marks;
mod messages;
mod per_key;
mod premises;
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
use sim_core::words::join;
use sim_core::{
    Answer, Claim, ClientStep, Effect, Evidence, Fact, FaultStep, Highlight, Invariant, Nodes,
    Property, Safety, Step, Time, Violation,
};
use truthful::TruthfulOutcomes;

/// A weak design is judged only by its effects. It can violate these rules without any harm.
pub(crate) const OF_SOUND_DESIGNS: [Property; 8] = [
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
    fn observe(
        &mut self,
        nodes: &Nodes<Saga<S>>,
        step: &Step<'_, Saga<S>>,
        effect: &Effect<Saga<S>>,
        report: &mut dyn FnMut(Violation),
    ) {
        let node = step.node;
        match effect {
            Effect::Claim(Claim { fact, .. }) => self.on_fact(nodes, step, fact, report),

            // Compare the outcome that a client receives with the history.
            Effect::Reply { id, answer: Answer::Done(reply) } => {
                let Some(completed) = S::tells(reply) else { return };
                if let Err(why) = self.outcomes.report(&self.histories, number(*id), completed) {
                    report(TRUTHFUL_OUTCOMES.violation(why));
                }
            }

            // Do the same for a message to another node.
            Effect::Send { to: Target::One(to), message }
                if !self.messages.is_true(&self.histories, *to, message) =>
            {
                let why = format!(
                    "{node} sent {to} the message \"{message:?}\", but the transaction that it \
                     reports is not on disk"
                );
                report(MESSAGE_IFF_STATE.violation(why));
            }
            _ => {}
        }
    }

    /// Adds a fact that a node reports to the histories. Checks it if it is new, because a restart repeats old facts.
    fn on_fact(
        &mut self,
        nodes: &Nodes<Saga<S>>,
        step: &Step<'_, Saga<S>>,
        fact: &Fact,
        report: &mut dyn FnMut(Violation),
    ) {
        let node = step.node;
        let histories = &mut self.histories;
        let is_new = histories
            .observe(nodes, step, fact, |history| rules::judge::<S>(history, node, fact, report));
        self.messages.claim(nodes, step, fact, is_new);

        if is_new && let Some(process) = nodes.process(step.machine) {
            if let Err(why) = self.outcomes.change(fact) {
                report(TRUTHFUL_OUTCOMES.violation(why));
            }
            if let Err(why) = self.marks.observe(histories, process, node, fact) {
                report(MARKS_EXCLUDE.violation(why));
            }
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
            self.observe(nodes, step, effect, report);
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
    S::IS_LISTED && super::design::Design::of(nodes.config()).is_weak()
}

/// Describes what started before this time and should have ended: sagas (L1), events without acknowledgement
/// (L2), and semantic locks of sagas that have ended (L4).
pub(crate) fn unfinished<S: Sagas>(
    safety: &Invariants<S>,
    nodes: &Nodes<Saga<S>>,
    before: Time,
) -> Vec<(&'static str, String)> {
    let mut found = Vec::new();

    // Report an open saga. If the scenario lists the steps, also name the last one that is still in effect.
    if let Some(history) = safety.histories.unended(before) {
        let mut why = format!("saga {} had not ended", history.name());
        if S::IS_LISTED
            && let Some(step) = history.each().rev().find(|step| history.is_effective(*step))
        {
            why += &format!(", and {} was still done", history.step(step));
        }
        found.push((SAGAS_END.name, why));
    }

    // A saga that stays between its two ends has not kept atomicity, although it has not violated it yet.
    if let Some(history) = safety.histories.half_done(before) {
        let done = history.each().filter(|step| history.needs_undoing(*step));
        let done = Vec::from_iter(done.map(|step| history.step(step)));
        let why = format!("saga {} never ended, and left {} done", history.name(), join(&done));
        found.push((SAGA_ATOMICITY.name, why));
    }

    // Report an open event, unless the design is weak and so does not promise that all events arrive.
    if let Some(why) = safety.messages.open(before)
        && !is_weak(nodes)
    {
        found.push((OUTBOX_DRAINS.name, why));
    }

    if let Some(why) = leftover_lock(&safety.histories, nodes, before) {
        found.push((LOCKS_RELEASED.name, why));
    }
    found
}

/// Describes a semantic lock that a node still holds for a saga that ended before this time.
fn leftover_lock<S: Sagas>(
    histories: &SagaHistories<S>,
    nodes: &Nodes<Saga<S>>,
    before: Time,
) -> Option<String> {
    let is_over = |saga: &super::SagaId| {
        let history = histories.get(number(*saga));
        history.and_then(|history| history.ended).is_some_and(|(_, at)| at < before)
    };
    nodes.live().find_map(|(machine, process)| {
        let saga = process.marks().find(is_over)?;
        let node = nodes.identity(machine);
        Some(format!("{node} had not released the semantic lock of {saga}, a saga that had ended"))
    })
}

//! The rules for a single saga, checked against its history.

use super::history::SagaHistory;
use super::premises;
use crate::saga::Sagas;
use crate::saga::promises::{
    NO_RETURN_PAST_PIVOT, REVERSE_ORDER, SAGA_ATOMICITY, STEPS_ONCE, UNDO_WHAT_WAS_DONE,
};
use sim_core::{Fact, NodeId, Property, Violation, because};

/// A property of a single saga.
trait Rule {
    /// The property that the rule checks.
    const PROPERTY: Property;

    /// Whether a new fact is allowed after the saga's history so far.
    fn judge(history: &SagaHistory, node: NodeId, fact: &Fact) -> Result<(), Wrong>;
}

/// A violation of a rule, and the step of the saga whose history it rests on.
struct Wrong {
    step: u32,
    why: String,
}

fn wrong(step: u32, why: String) -> Result<(), Wrong> {
    Err(Wrong { step, why })
}

/// Checks a new fact by all rules.
pub(crate) fn judge<S: Sagas>(
    history: &SagaHistory,
    node: NodeId,
    fact: &Fact,
    report: &mut dyn FnMut(Violation),
) {
    fn by<R: Rule>(history: &SagaHistory, node: NodeId, fact: &Fact) -> Option<(Property, Wrong)> {
        R::judge(history, node, fact).err().map(|wrong| (R::PROPERTY, wrong))
    }
    let rules = [
        by::<Atomicity>,
        by::<StepsOnce>,
        by::<UndoWhatWasDone>,
        by::<ReverseOrder>,
        by::<NoReturn>,
    ];
    for (property, Wrong { step, why }) in rules.iter().filter_map(|rule| rule(history, node, fact))
    {
        let (saga, fact) = (history.saga, *fact);
        because(move |past| {
            premises::step(past, saga, step);
            premises::keys::<S>(past, saga, step);
            past.now(premises::words(&fact).unwrap_or_default());
        });
        report(property.violation(why));
    }
}

/// S1: a saga ends either with all steps done or with every completed step undone. Nothing changes after its
/// end.
struct Atomicity;

impl Rule for Atomicity {
    const PROPERTY: Property = SAGA_ATOMICITY;

    /// Checks that a saga ends with all steps done or all undone, and does not change afterwards.
    fn judge(history: &SagaHistory, node: NodeId, fact: &Fact) -> Result<(), Wrong> {
        let name = history.name();
        match (*fact, history.ended) {
            // At its end, a saga has done all its steps, or has undone all that need it.
            (Fact::Concludes { commits: true, .. }, _) => {
                match history.each().find(|step| !history.is_effective(*step)) {
                    Some(step) => wrong(
                        step,
                        format!("saga {name} completed, but {} is not done", history.step(step)),
                    ),
                    None => Ok(()),
                }
            }
            (Fact::Concludes { commits: false, .. }, _) => {
                match history.each().find(|step| history.needs_undoing(*step)) {
                    Some(step) => wrong(
                        step,
                        format!("saga {name} was undone, but {} is still done", history.step(step)),
                    ),
                    None => Ok(()),
                }
            }

            // After its end, nothing changes.
            (Fact::Does { step, .. }, Some(_)) => wrong(
                step,
                format!(
                    "{node} did {} of saga {name}, which had already ended",
                    history.step(step)
                ),
            ),
            (Fact::Undoes { step, .. }, Some(_)) => wrong(
                step,
                format!(
                    "{node} undid {} of saga {name}, which had already ended",
                    history.step(step)
                ),
            ),
            _ => Ok(()),
        }
    }
}

/// S2: each step and each compensation takes effect at most once.
struct StepsOnce;

impl Rule for StepsOnce {
    const PROPERTY: Property = STEPS_ONCE;

    fn judge(history: &SagaHistory, node: NodeId, fact: &Fact) -> Result<(), Wrong> {
        let name = history.name();
        match *fact {
            Fact::Does { step, .. } if history.was_done(step) => wrong(
                step,
                format!("{node} did {} of saga {name} a second time", history.step(step)),
            ),
            Fact::Undoes { step, .. } if history.was_undone(step) => wrong(
                step,
                format!("{node} undid {} of saga {name} a second time", history.step(step)),
            ),
            _ => Ok(()),
        }
    }
}

/// S3: only completed steps are undone, and a step that was undone or declined is not done again.
struct UndoWhatWasDone;

impl Rule for UndoWhatWasDone {
    const PROPERTY: Property = UNDO_WHAT_WAS_DONE;

    fn judge(history: &SagaHistory, node: NodeId, fact: &Fact) -> Result<(), Wrong> {
        let name = history.name();
        match *fact {
            Fact::Undoes { step, .. } if !history.was_done(step) => wrong(
                step,
                format!("{node} undid step {step} of saga {name}, which was never done"),
            ),
            Fact::Does { step, .. } if history.was_undone(step) => wrong(
                step,
                format!("{node} did step {step} of saga {name}, which had already been undone"),
            ),
            Fact::Does { step, .. } if history.was_declined(step) => wrong(
                step,
                format!("{node} did step {step} of saga {name}, which had already been declined"),
            ),
            _ => Ok(()),
        }
    }
}

/// S4: steps run one after another and are undone in reverse order.
struct ReverseOrder;

impl Rule for ReverseOrder {
    const PROPERTY: Property = REVERSE_ORDER;

    /// Checks that steps are done in their order, and undone in the reverse order.
    fn judge(history: &SagaHistory, node: NodeId, fact: &Fact) -> Result<(), Wrong> {
        let name = history.name();
        match *fact {
            // A step needs those before it to be in effect.
            Fact::Does { step, .. } => {
                let missing = history.needed_by(step).find(|before| !history.is_effective(*before));
                let Some(before) = missing else { return Ok(()) };
                let when = if history.was_undone(before) {
                    format!("after step {before} was undone")
                } else {
                    format!("before step {before} was done")
                };
                wrong(before, format!("{node} did step {step} of saga {name} {when}"))
            }

            // A compensation needs all later steps to be undone.
            Fact::Undoes { step, .. } => {
                let later = history
                    .each()
                    .rev()
                    .find(|later| *later > step && history.needs_undoing(*later));
                match later {
                    Some(later) => wrong(
                        later,
                        format!(
                            "{node} undid step {step} of saga {name} before the later step {later} was \
                         undone"
                        ),
                    ),
                    None => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }
}

/// S5: no step is undone after the pivot is done, and the pivot is not done after a step was undone.
struct NoReturn;

impl Rule for NoReturn {
    const PROPERTY: Property = NO_RETURN_PAST_PIVOT;

    fn judge(history: &SagaHistory, node: NodeId, fact: &Fact) -> Result<(), Wrong> {
        let name = history.name();
        let point = history.point;
        match *fact {
            _ if history.can_undo_all() => Ok(()),
            Fact::Undoes { step, .. } if history.was_done(point) => wrong(
                point,
                format!(
                    "{node} undid step {step} of saga {name} after its pivot, step {point}, was done"
                ),
            ),
            Fact::Does { step, .. } if step == point => {
                match history.each().find(|step| history.was_undone(*step)) {
                    Some(undone) => wrong(
                        undone,
                        format!(
                            "{node} did the pivot of saga {name} after step {undone} was undone"
                        ),
                    ),
                    None => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::saga::{Kind, Step, Steps};
    use sim_core::Time;

    const HERE: NodeId = NodeId(1);

    fn does(step: u32, local: u64) -> Fact {
        Fact::Does { transaction: 1, step, local }
    }
    fn undoes(step: u32, local: u64) -> Fact {
        Fact::Undoes { transaction: 1, step, local }
    }
    fn declines(step: u32, local: u64) -> Fact {
        Fact::Declines { transaction: 1, step, local }
    }
    fn concludes(commits: bool) -> Fact {
        Fact::Concludes { transaction: 1, commits }
    }

    /// The history of a saga with these facts. It has three steps, and the last one is the pivot.
    fn after(facts: &[Fact]) -> SagaHistory {
        let kinds = [Kind::Compensatable, Kind::Compensatable, Kind::Pivot];
        let steps: Steps = kinds.iter().map(|kind| Step { service: 0, kind: *kind }).collect();
        let mut history = SagaHistory::new(1, &steps, Time::ZERO);
        facts.iter().for_each(|fact| history.take(HERE, fact, Time(1)));
        history
    }

    fn allows<R: Rule>(facts: &[Fact], next: Fact) -> bool {
        R::judge(&after(facts), HERE, &next).is_ok()
    }

    #[test]
    fn a_saga_ends_with_all_steps_done_or_none() {
        let all = [does(1, 1), does(2, 2), does(3, 3)];
        assert!(allows::<Atomicity>(&all, concludes(true)));
        assert!(!allows::<Atomicity>(&all[..2], concludes(true)));
        assert!(!allows::<Atomicity>(&all[..1], concludes(false)));
        assert!(allows::<Atomicity>(&[does(1, 1), undoes(1, 2)], concludes(false)));
        assert!(
            !allows::<Atomicity>(&[concludes(false)], does(1, 1)),
            "the saga has already ended"
        );
    }

    #[test]
    fn a_step_is_done_once_and_not_after_it_was_undone() {
        assert!(allows::<StepsOnce>(&[], does(1, 1)));
        assert!(!allows::<StepsOnce>(&[does(1, 1)], does(1, 2)));
        assert!(!allows::<UndoWhatWasDone>(&[], undoes(1, 1)), "an empty compensation");
        assert!(!allows::<UndoWhatWasDone>(&[declines(1, 1)], does(1, 2)), "a dangling try");
        assert!(!allows::<UndoWhatWasDone>(&[does(1, 1), undoes(1, 2)], does(1, 3)));
    }

    #[test]
    fn steps_are_undone_in_reverse_order_and_never_after_the_pivot() {
        let two = [does(1, 1), does(2, 2)];
        assert!(allows::<ReverseOrder>(&two, undoes(2, 3)));
        assert!(!allows::<ReverseOrder>(&two, undoes(1, 3)));
        assert!(!allows::<ReverseOrder>(&[], does(2, 1)), "the first step is not done");
        let all = [does(1, 1), does(2, 2), does(3, 3)];
        assert!(!allows::<NoReturn>(&all, undoes(2, 4)));
        assert!(!allows::<NoReturn>(&[does(1, 1), undoes(1, 2)], does(3, 3)));
        assert!(allows::<NoReturn>(&two, undoes(2, 3)));
    }
}

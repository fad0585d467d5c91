//! Invariants: properties that must hold in every state of a run.

use crate::context::Kinds;
use crate::fault::FaultKind;
use crate::nodes::Nodes;
use crate::observe::{ClientStep, FaultStep, Step};
use crate::outcome::{Evidence, Outcome};
use crate::process::Process;
use crate::time::Time;
use results::trace::Highlight;

/// A violation of a property. Its text names the facts that contradict each other.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Violation {
    /// The name of the property.
    pub property: &'static str,
    /// What is wrong, as a sentence for people.
    pub why: String,
}

/// A property that must hold in every state of a run.
pub trait Invariant<P: Process>: Default {
    /// The names of the properties that it checks.
    const PROPERTIES: &'static [&'static str];

    /// The kinds of effect that matter for it. Steps without any of them are skipped, to save
    /// time. None: every step matters.
    const CONCERNS: Option<Kinds> = None;

    /// Checks what a step changed. The work for one step must not grow with the length of the run.
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation>;

    /// After a check has failed: a further violation in the same step, until there is none.
    #[doc(hidden)]
    fn next_violation(&mut self) -> Option<Violation> {
        None
    }

    /// Why a property without a violation is not judged, although there is evidence.
    #[doc(hidden)]
    fn doubt(&self, _property: &str) -> Option<&'static str> {
        None
    }

    /// Called when a fault starts or heals. A crashed process, for example, has lost its memory.
    fn fault(&mut self, _nodes: &Nodes<P>, _step: &FaultStep<'_>) {}

    /// Checks a step of a client, for properties that relate what clients see to what nodes do.
    #[inline]
    fn check_client(&mut self, _step: &ClientStep<'_, P>) -> Result<(), Violation> {
        Ok(())
    }

    /// Adds the measures that only this protocol has, when the run ends.
    fn add_measures(&self, _nodes: &Nodes<P>, _end: Time, _outcome: &mut Outcome) {}

    /// How often the run put a property to the test. With a count of 0, it is not judged. None: this is not counted.
    fn evidence(&self, _property: &str) -> Option<Evidence> {
        None
    }

    /// Whether the faults of this kind, which the promise does not cover, can have caused a violation of the property.
    /// If not, the property is still promised: the pause of a server does not excuse two holders of a lock.
    fn excuses(&self, _property: &str, _kind: FaultKind) -> bool {
        true
    }

    /// The events that the timeline of the run should show. It is called only for runs with a trace.
    fn highlights(&self) -> Vec<Highlight> {
        Vec::new()
    }
}

/// Several invariants that are checked together, as a tuple.
pub trait Safety<P: Process>: Default {
    /// The names of the properties that they check.
    fn properties() -> Vec<&'static str>;
    /// Passes a step to each invariant, and reports all violations.
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>, report: &mut impl FnMut(Violation));
    /// Passes a fault to each invariant.
    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>);
    /// Passes a step of a client to each invariant, and reports all violations.
    #[inline]
    fn check_client(&mut self, _step: &ClientStep<'_, P>, _report: &mut impl FnMut(Violation)) {}
    /// Adds the measures of each invariant.
    fn add_measures(&self, _nodes: &Nodes<P>, _end: Time, _outcome: &mut Outcome) {}
    /// The evidence of the first invariant that counts it for this property.
    fn evidence(&self, _property: &str) -> Option<Evidence> {
        None
    }
    /// The doubt of the first invariant that has one about this property.
    #[doc(hidden)]
    fn doubt(&self, _property: &str) -> Option<&'static str> {
        None
    }
    /// Whether each invariant accepts this kind of fault as the cause of a violation.
    fn excuses(&self, _property: &str, _kind: FaultKind) -> bool {
        true
    }
    /// The events of all invariants for the timeline of the run.
    fn highlights(&self) -> Vec<Highlight> {
        Vec::new()
    }
}

impl<P: Process> Safety<P> for () {
    fn properties() -> Vec<&'static str> {
        Vec::new()
    }
    #[inline]
    fn check(&mut self, _: &Nodes<P>, _: &Step<'_, P>, _: &mut impl FnMut(Violation)) {}
    fn fault(&mut self, _: &Nodes<P>, _: &FaultStep<'_>) {}
}

macro_rules! check_together {
    ($($name:ident $index:tt),+) => {
        impl<P: Process, $($name: Invariant<P>),+> Safety<P> for ($($name,)+) {
            fn properties() -> Vec<&'static str> {
                [$($name::PROPERTIES),+].concat()
            }
            #[inline]
            fn check(
                &mut self,
                nodes: &Nodes<P>,
                step: &Step<'_, P>,
                report: &mut impl FnMut(Violation),
            ) {
                $(if $name::CONCERNS.is_none_or(|kinds| step.kinds.any_of(kinds))
                    && let Err(violation) = self.$index.check(nodes, step)
                {
                    report(violation);
                    while let Some(violation) = self.$index.next_violation() {
                        report(violation);
                    }
                })+
            }
            fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
                $(self.$index.fault(nodes, step);)+
            }
            #[inline]
            fn check_client(&mut self, step: &ClientStep<'_, P>, report: &mut impl FnMut(Violation)) {
                $(if let Err(violation) = self.$index.check_client(step) {
                    report(violation);
                })+
            }
            fn add_measures(&self, nodes: &Nodes<P>, end: Time, outcome: &mut Outcome) {
                $(self.$index.add_measures(nodes, end, outcome);)+
            }
            fn evidence(&self, property: &str) -> Option<Evidence> {
                $(if let Some(evidence) = self.$index.evidence(property) {
                    return Some(evidence);
                })+
                None
            }
            fn doubt(&self, property: &str) -> Option<&'static str> {
                None$(.or(self.$index.doubt(property)))+
            }
            fn excuses(&self, property: &str, kind: FaultKind) -> bool {
                $(self.$index.excuses(property, kind))&&+
            }
            fn highlights(&self) -> Vec<Highlight> {
                let mut all = Vec::new();
                $(all.append(&mut self.$index.highlights());)+
                all
            }
        }
    };
}
check_together!(A 0);
check_together!(A 0, B 1);
check_together!(A 0, B 1, C 2);
check_together!(A 0, B 1, C 2, D 3);
check_together!(A 0, B 1, C 2, D 3, E 4);
check_together!(A 0, B 1, C 2, D 3, E 4, F 5);
check_together!(A 0, B 1, C 2, D 3, E 4, F 5, G 6);
check_together!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7);
check_together!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8);
check_together!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9);
check_together!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9, K 10);
check_together!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9, K 10, L 11);

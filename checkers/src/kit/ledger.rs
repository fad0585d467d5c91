//! What a check has found: evidence, violations and highlights.

use crate::model::TimedViolation;
use sim_core::{Evidence, Highlight, Property, Time, VecMap, Violation};

/// Counts how often each property was checked, and keeps its first violation.
///
/// An [`Invariant`](sim_core::Invariant) ends its `check` with [`result`](Self::result). A
/// [`ClientCheck`](crate::model::ClientCheck) calls [`advance`](Self::advance) in each step, and returns
/// [`found`](Self::found).
///
/// ```
/// # use checkers::kit::Ledger;
/// # use sim_core::Property;
/// const ONE_TOKEN: Property = Property::safety("one-token", "at most one node has the token");
///
/// let mut ledger = Ledger::default();
/// for holders in [1, 2, 3] {
///     ledger.require(ONE_TOKEN, holders <= 1, || format!("{holders} nodes have the token"));
/// }
/// assert_eq!(ledger.result().unwrap_err().why, "2 nodes have the token");
/// assert_eq!(ledger.evidence("one-token", &[(ONE_TOKEN, "handovers")]).unwrap().count, 3);
/// ```
#[derive(Clone, Debug, Default)]
pub struct Ledger {
    now: Time,
    step: u64,
    cases: VecMap<&'static str, u64>,
    /// Sorted by step, and then by name.
    found: Vec<TimedViolation>,
    /// The violations that `result` has not returned yet.
    new: Vec<Violation>,
}

impl Ledger {
    /// Sets the time and the number of the step for the violations that follow.
    pub fn advance(&mut self, at: Time, step: u64) {
        (self.now, self.step) = (at, step);
    }

    /// The time of the current step.
    pub fn now(&self) -> Time {
        self.now
    }

    /// The number of the current step.
    pub fn step(&self) -> u64 {
        self.step
    }

    /// Counts one case of a property, and records a violation unless it `holds`. Only the first one calls `why`.
    pub fn require(&mut self, property: Property, holds: bool, why: impl FnOnce() -> String) {
        self.count(property);
        if !holds && self.violation(property.name).is_none() {
            self.fail(property, why());
        }
    }

    /// Counts one case of a property, without checking it.
    pub fn count(&mut self, property: Property) {
        *self.cases.entry(property.name).or_default() += 1;
    }

    /// Records a violation, unless the property has one already. This counts no case.
    pub fn fail(&mut self, property: Property, why: String) {
        if self.violation(property.name).is_none() {
            let violation = property.violation(why);
            let at = self.now;
            let step = self.step;
            let is_earlier =
                |old: &TimedViolation| (old.step, old.violation.property) < (step, property.name);
            let index = self.found.partition_point(is_earlier);
            self.new.push(violation.clone());
            self.found.insert(index, TimedViolation { violation, at, step });
        }
    }

    /// The number of cases of a property so far.
    pub fn cases(&self, property: Property) -> u64 {
        self.cases.get(property.name).copied().unwrap_or(0)
    }

    /// The evidence for the property with this name. `cases` says what each property counts, in the plural, such as
    /// "grants of the lock". None if it does not list the property.
    pub fn evidence(&self, name: &str, cases: &[(Property, &'static str)]) -> Option<Evidence> {
        let (property, of) = cases.iter().find(|(property, _)| property.name == name)?;
        Some(Evidence::new(self.cases(*property), of))
    }

    /// The first violation of the property with this name.
    pub fn violation(&self, name: &str) -> Option<&TimedViolation> {
        self.found.iter().find(|found| found.violation.property == name)
    }

    /// The first violation of each property, the earliest first.
    pub fn found(&self) -> Vec<TimedViolation> {
        self.found.clone()
    }

    /// The result of a step, for an invariant.
    ///
    /// # Errors
    ///
    /// The oldest violation that this method has not returned yet.
    pub fn result(&mut self) -> Result<(), Violation> {
        if self.new.is_empty() { Ok(()) } else { Err(self.new.remove(0)) }
    }
}

/// The first `MAX` events for the timeline of a run. Most runs need no counterexample, so the text of an event is
/// written later.
///
/// ```
/// # use checkers::kit::Highlights;
/// # use sim_core::{NodeId, Time};
/// let mut handovers = Highlights::<NodeId>::default();
/// handovers.push(Time(5), NodeId(1));
/// let shown = handovers.show(|node| ("handovers", format!("{node} gets the token")));
/// assert_eq!((shown[0].at, shown[0].kind), (Time(5), "handovers"));
/// ```
#[derive(Clone, Debug)]
pub struct Highlights<T, const MAX: usize = 2_000>(Vec<(Time, T)>);

impl<T, const MAX: usize> Default for Highlights<T, MAX> {
    fn default() -> Self {
        Highlights(Vec::new())
    }
}

impl<T, const MAX: usize> Highlights<T, MAX> {
    /// Adds an event, unless the list is full.
    pub fn push(&mut self, at: Time, event: T) {
        if self.0.len() < MAX {
            self.0.push((at, event));
        }
    }

    /// All events. `describe` returns the [kind](Highlight::kind) and the [text](Highlight::text) of one.
    pub fn show(&self, describe: impl Fn(&T) -> (&'static str, String)) -> Vec<Highlight> {
        let show = |(at, event): &(Time, T)| {
            let (kind, text) = describe(event);
            Highlight { at: *at, text, kind }
        };
        self.0.iter().map(show).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: Property = Property::safety("a", "");
    const B: Property = Property::safety("b", "");

    #[test]
    fn the_first_violation_of_each_property_is_kept_and_returned_once() {
        let mut ledger = Ledger::default();
        ledger.require(B, true, || unreachable!());
        assert!(ledger.result().is_ok());
        ledger.advance(Time(7), 2);
        ledger.require(B, false, || "first".into());
        ledger.advance(Time(9), 3);
        ledger.require(B, false, || unreachable!());
        ledger.fail(A, "other".into());
        let found = ledger.found().into_iter().map(|one| (one.violation.property, one.at));
        assert_eq!(found.collect::<Vec<_>>(), [("b", Time(7)), ("a", Time(9))]);
        let results = [(); 3].map(|()| ledger.result().err().map(|one| one.why));
        assert_eq!(results, [Some("first".into()), Some("other".into()), None]);
    }

    #[test]
    fn only_listed_properties_have_evidence() {
        let mut ledger = Ledger::default();
        let cases = [(A, "reads")];
        assert_eq!(ledger.evidence("a", &cases), Some(Evidence::new(0, "reads")));
        ledger.count(A);
        ledger.count(B);
        assert_eq!(ledger.evidence("a", &cases), Some(Evidence::new(1, "reads")));
        assert_eq!(ledger.evidence("b", &cases), None);
    }

    #[test]
    fn a_full_list_keeps_its_first_highlights() {
        let mut list = Highlights::<u64, 2>::default();
        (1..=3).for_each(|number| list.push(Time(number), number));
        let shown = list.show(|number| ("numbers", number.to_string()));
        assert_eq!(shown.iter().map(|one| one.text.as_str()).collect::<Vec<_>>(), ["1", "2"]);
    }
}

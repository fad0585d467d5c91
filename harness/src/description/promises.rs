//! The methods of a description that say what is promised and what is checked.

use super::{Condition, Contract, Deadline, Description, ProtocolInfo, Unfinished};
use crate::promise::Promise;
use crate::protocol::{ClosedForm, Protocol, Setup};
use sim_core::fault::FaultKind;
use sim_core::measure::OwnMeasure;
use sim_core::{Fact, Nodes, Property, Span, Time};

fn names(properties: &[Property]) -> Vec<&'static str> {
    properties.iter().map(|property| property.name).collect()
}

impl Contract<'_> {
    fn promise(&mut self, under: &[FaultKind], properties: &[Property]) {
        let named = properties.iter().map(|property| (property.name, property.sentence));
        self.own_promises.extend(Promise::all_under(under, named));
    }
}

impl ProtocolInfo {
    fn add_conditional(&mut self, properties: &[Property]) {
        self.conditional.extend_from_slice(properties);
    }

    fn add_evidence(&mut self, fact: &'static str, properties: &[Property]) {
        assert!(Fact::EVENTS.contains(&fact), "`{fact}` is none of {:?}", Fact::EVENTS);
        self.evidence.extend(names(properties).into_iter().map(|name| (name, fact)));
    }
}

impl<P: Protocol> Description<'_, P> {
    /// Promises these properties as long as only these kinds of fault occur, such as
    /// [`CRASH_RECOVERY`](crate::promise::CRASH_RECOVERY). Random faults use the kinds that all promises allow.
    ///
    /// Other properties are checked too. If one of them fails, or a promised one under other faults, reports say "not
    /// promised". A promise that no invariant or deadline checks is reported as not judged.
    pub fn promise(mut self, under: &[FaultKind], properties: &[Property]) -> Self {
        self.contract.promise(under, properties);
        self
    }

    /// Like [`promise`](Self::promise), for properties that only some options guarantee.
    pub fn promise_if(mut self, is_promised: bool, under: &[FaultKind], all: &[Property]) -> Self {
        self.info.add_conditional(all);
        if is_promised { self.promise(under, all) } else { self }
    }

    /// Adds promises in their plain form.
    #[doc(hidden)]
    pub fn promises(mut self, promises: Vec<Promise>) -> Self {
        self.contract.own_promises.extend(promises);
        self
    }

    /// The promises so far, for tests and for a protocol that contains this one.
    pub fn promised(&self) -> &[Promise] {
        &self.contract.own_promises
    }

    /// Promises these properties only while clocks drift by at most this many parts per million. None: at any drift.
    pub fn max_drift(mut self, ppm: impl Into<Option<u32>>, properties: &[Property]) -> Self {
        if let Some(ppm) = ppm.into() {
            self.contract
                .drift_bounds
                .extend(names(properties).into_iter().map(|name| (name, ppm)));
        }
        self
    }

    /// All promises need messages that take at most this long. Reports name the `option` from which the bound follows
    /// if the network is slower.
    pub fn max_delay(mut self, delay: Span, option: &'static str) -> Self {
        self.contract.max_delay = Some((delay, option));
        self
    }

    /// Checks a [liveness](Property::liveness) property: after all faults have healed, `unmet` must return None within
    /// the [recovery time](Self::recovery_time).
    ///
    /// `unmet` gets the invariants, the nodes, and the time at which the faults healed. It says what has not happened
    /// yet, such as "n2 did not get the token". Reports append "within 5s after all faults had healed".
    ///
    /// # Panics
    ///
    /// If this is a safety property.
    pub fn deadline(mut self, property: Property, unmet: Deadline<P>) -> Self {
        self.info.add_liveness(&[property]);
        self.contract.with_deadline.push(property);
        self.deadlines.push((property.name, unmet));
        self
    }

    /// Like [`deadline`](Self::deadline), with one function for several properties. It returns the name of each unmet
    /// property with its description. An entry with another name violates nothing, and only keeps the run going.
    pub fn deadlines(mut self, properties: &[Property], unmet: Unfinished<P>) -> Self {
        self.info.add_liveness(properties);
        self.contract.with_deadline.extend(properties);
        self.unfinished.push(unmet);
        self
    }

    /// These properties have no meaning for the protocol, such as `catch-up` without a log. Reports list them only if
    /// they fail.
    pub fn without(mut self, properties: &[Property]) -> Self {
        self.contract.without.extend(names(properties));
        self
    }

    /// Withdraws the promises so far, unless the options are safe. The properties are still checked, apart
    /// from the rules for single steps, which assume that the others hold.
    #[doc(hidden)]
    pub fn promises_only_if(mut self, is_safe: bool) -> Self {
        if !is_safe {
            self.contract.own_promises.clear();
            self.contract.is_unsafe = true;
        }
        self
    }

    /// These properties have a meaning only if the options meet a condition; see [`without`](Self::without).
    pub fn only_if(mut self, applies: bool, properties: &[Property]) -> Self {
        self.info.add_conditional(properties);
        if applies { self } else { self.without(properties) }
    }

    /// These properties have a meaning only in runs that meet a condition; see [`without`](Self::without).
    pub fn only_when(mut self, applies: Condition<P>, properties: &[Property]) -> Self {
        self.info.add_conditional(properties);
        self.conditions.extend(names(properties).into_iter().map(|name| (name, applies)));
        self
    }

    /// These properties are judged only in runs in which a node has claimed a fact of this kind, such as `"leads"`.
    /// They count as rules inside the protocol, which reports sum up in one line. An invariant can also count its own
    /// [evidence](sim_core::Invariant::evidence).
    ///
    /// # Panics
    ///
    /// If `fact` is not one of [`Fact::EVENTS`].
    pub fn evidence_from(mut self, fact: &'static str, properties: &[Property]) -> Self {
        self.info.add_evidence(fact, properties);
        self
    }

    /// A violation of one of the `causes` can lead to one of `property`. If a planted bug should violate `property`,
    /// the violation of a cause also counts as finding it.
    pub fn implied_by(mut self, property: Property, causes: &[Property]) -> Self {
        self.info.causes.push((property.name, names(causes)));
        self
    }

    /// The measures that the invariants add to a run, and how reports show them.
    pub fn measures(mut self, measures: Vec<OwnMeasure>) -> Self {
        self.info.measures = measures;
        self
    }

    /// Formulas for the cost of operations without faults. Comparisons show them beside what was measured.
    pub fn closed_forms(mut self, forms: &'static [ClosedForm]) -> Self {
        self.info.closed_forms = forms;
        self
    }

    pub(crate) fn applies(&self, setup: &Setup<'_, P>, property: &str) -> bool {
        let mut conditions = self.conditions.iter().filter(|(name, _)| *name == property);
        !self.contract.without.contains(&property) && conditions.all(|(_, applies)| applies(setup))
    }

    /// The liveness properties that are not met yet.
    pub(crate) fn unmet(
        &self,
        safety: &P::Safety,
        nodes: &Nodes<P>,
        healed: Time,
    ) -> Vec<(&'static str, String)> {
        let mut all = Vec::new();
        for unmet in &self.unfinished {
            all.append(&mut unmet(safety, nodes, healed));
        }
        for (name, unmet) in &self.deadlines {
            all.extend(unmet(safety, nodes, healed).map(|why| (*name, why)));
        }
        all
    }
}

//! The methods of a description that add the checks of [`conduct`](crate::conduct).

use super::{Contract, Description};
use crate::conduct::{Check, DUTIES, Durable, Duties, Dutiful};
use crate::promise::{CRASH_RECOVERY, Promise};
use crate::protocol::Protocol;
use checkers::properties::{DURABLE_STATE, LEADER_AGAIN};
use sim_core::fault::FaultKind;
use sim_core::{Process, Property};

pub(super) type NewCheck<P> = fn(&Description<'_, P>, &<P as Process>::Config) -> Box<dyn Check<P>>;
pub(crate) type Checks<P> = Vec<(&'static str, Box<dyn Check<P>>)>;

impl<P: Protocol> Description<'_, P> {
    /// Promises that a part of a node's state survives a restart; the property is `durable-state`. `what` names the
    /// part, as in "its vote". Call this once for each part, with all options.
    ///
    /// After some steps, splitbrain starts a copy of the node from all records that it has written, synced or not.
    /// `is_same` gets the node and then the copy. The run does not change, so no crash has to occur at the right
    /// moment. While a bug is planted, this is checked only if a bug of the protocol or the scenario names it.
    pub fn durable(mut self, what: &'static str, is_same: fn(&P, &P) -> bool) -> Self {
        self.durable.push((what, is_same, P::state_summary));
        match self.durable.len() {
            1 => self.check(DURABLE_STATE, |description, _| {
                Box::new(Durable::new(&description.durable))
            }),
            _ => self,
        }
    }

    /// The checks for a run with these options.
    pub(crate) fn checks(&self, config: &P::Config, expected: &[String]) -> Checks<P> {
        let mut all = Vec::new();
        for (name, new) in self.info.conduct.iter().zip(&self.checks) {
            if !self.planting.is_planted(config) || self.info.is_named(name, expected) {
                all.push((*name, new(self, config)));
            }
        }
        all
    }
}

#[doc(hidden)]
impl<P: Protocol> Description<'_, P> {
    /// How a violation shows the last [durable](Self::durable) part. Default: the summary of the whole state.
    pub fn shown_as(mut self, show: fn(&P) -> String) -> Self {
        self.durable.last_mut().into_iter().for_each(|part| part.2 = show);
        self
    }

    /// Promises that nodes meet these duties.
    pub fn duties<D: Duties<P>>(self) -> Self {
        self.check(DUTIES, |_, _| Box::new(Dutiful::<D>::default()))
    }

    /// Promises a property that has a check of its own.
    pub fn check(mut self, property: Property, new: NewCheck<P>) -> Self {
        self.info.conduct.push(property.name);
        if !self.contract.is_unsafe {
            self.contract.conduct.push(property);
            self.checks.push(new);
        }
        self
    }
}

impl super::ProtocolInfo {
    fn is_named(&self, property: &str, expected: &[String]) -> bool {
        self.bugs.iter().any(|bug| bug.breaks.contains(&property))
            || expected.iter().any(|name| name == property)
    }
}

impl Contract<'_> {
    /// They hold under every fault that another promise covers, unless that one is only about the end. A protocol that
    /// contains this one does not get their checks, so [`Description::promised`] omits them.
    pub(crate) fn promises_of_conduct(&self) -> Vec<Promise> {
        let is_covered = |kind: &FaultKind| match self.own_promises.is_empty() {
            true => CRASH_RECOVERY.contains(kind),
            false => self.own_promises.iter().any(|promise| {
                promise.under.contains(kind) && promise.property != LEADER_AGAIN.name
            }),
        };
        let under = Vec::from_iter(FaultKind::BASIC.into_iter().filter(is_covered));
        Promise::all_under(
            &under,
            self.conduct.iter().map(|property| (property.name, property.sentence)),
        )
    }
}

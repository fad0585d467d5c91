//! A property as a constant, so that the compiler finds a misspelt name.

use crate::invariant::Violation;

/// Something that must be true of a run. Declare each one once, as a constant, and use it in its check, in the
/// promises of the protocol, and in the bugs that violate it.
///
/// ```
/// # use sim_core::Property;
/// const ONE_TOKEN: Property = Property::safety("one-token", "at most one node has the token");
///
/// let holders = 2;
/// let checked = ONE_TOKEN.require(holders <= 1, || format!("{holders} nodes have the token"));
/// assert_eq!(checked.unwrap_err().property, "one-token");
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Property {
    /// Its name in reports and scenario files. It never changes.
    pub name: &'static str,
    /// What it means, in one sentence.
    pub sentence: &'static str,
    /// Whether something must happen in time after all faults have healed. Otherwise something must never happen.
    pub is_liveness: bool,
}

impl Property {
    /// A property that an [`Invariant`](crate::Invariant) checks in every step.
    pub const fn safety(name: &'static str, sentence: &'static str) -> Property {
        Property { name, sentence, is_liveness: false }
    }

    /// A property that must become true within the recovery time, after all faults have healed.
    pub const fn liveness(name: &'static str, sentence: &'static str) -> Property {
        Property { name, sentence, is_liveness: true }
    }

    /// This property, in the words of one protocol.
    pub const fn means(self, sentence: &'static str) -> Property {
        Property { sentence, ..self }
    }

    /// A violation of this property. `why` names the facts that contradict each other. To show the steps that made
    /// them, call [`because`](crate::because) first.
    pub fn violation(self, why: impl Into<String>) -> Violation {
        crate::premises::assign(self.name);
        Violation { property: self.name, why: why.into() }
    }

    /// Checks this property. `why` is called only for a violation.
    ///
    /// # Errors
    ///
    /// The violation, unless the property `holds`.
    #[inline]
    pub fn require(self, holds: bool, why: impl FnOnce() -> String) -> Result<(), Violation> {
        if holds { Ok(()) } else { Err(self.violation(why())) }
    }
}

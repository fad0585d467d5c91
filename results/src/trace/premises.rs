//! The facts from which the checks of a run have concluded that a property is violated.

/// The facts behind the first violation of a property.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Argument {
    /// The name of the property.
    pub property: &'static str,
    /// The number of the step that violates it.
    pub step: u64,
    /// The facts, in the order in which the check has named them.
    pub premises: Vec<Premise>,
}

/// A fact that a check has used, and the step that made it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Premise {
    /// The number of the step.
    pub step: u64,
    /// The position of the effect in that step. An effect that has waited for a sync belongs to an earlier step.
    pub effect: Option<usize>,
    /// What the node of the step does: a clause in the present tense, without its subject.
    pub words: String,
}

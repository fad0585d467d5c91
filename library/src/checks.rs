//! Check properties of your own, and histories from other systems.
//!
//! Declare each [`Property`] as a constant. [`properties`] has those that splitbrain checks itself, and [`kit`] has
//! building blocks for your own checks.
//!
//! An [`Invariant`] must hold after every step. It either compares the events that nodes report ([`Fact`]), or inspects
//! their state ([`Nodes`]). [`linearizable`] and [`serializable`] check the history that clients observed, which can
//! also come from another tool (`recorded`).

#[doc(inline)]
pub use checkers::safety::{
    Agreement, AtomicCommitment, AuditsAddUp, ConservesMoney, Elects, ExactlyOnce, HighestLeads,
    LeadersAgree, NoLowerLeader, Ring, SingleLeader, Teller, TruthfulAnswers,
};
#[doc(inline)]
pub use checkers::{kit, linearizable, properties, serializable};
#[doc(inline)]
pub use protocols::{conduct::OneLeader, protocol::Setup};
#[doc(inline)]
pub use sim_core::context::Kinds;
#[doc(inline)]
pub use sim_core::drive::replay::hash_of;
#[doc(inline)]
pub use sim_core::history::{History, Operation};
#[doc(inline)]
pub use sim_core::measure::{Better, Headline, OwnMeasure, Stake};
#[doc(inline)]
pub use sim_core::observe::{ClientCause, FaultPhase};
#[doc(inline)]
pub use sim_core::own_measure;
#[doc(inline)]
pub use sim_core::premises::{Past, Steps, because};
#[doc(inline)]
pub use sim_core::{
    Cause, Effect, Evidence, Fact, Highlight, Invariant, Machine, NodeSet, Nodes, Property, Safety,
    SettingWarning, Step, Violation,
};

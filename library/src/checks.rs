//! Check properties of your own, and histories from other systems.
//!
//! A [`Property`] is a constant; [`properties`] has those that splitbrain checks itself. [`kit`] has parts for checks.
//!
//! An [`Invariant`] must hold after every step. It compares the [`Fact`]s that nodes claim, or looks into their state
//! ([`Nodes`]). [`linearizable`] and [`serializable`] check what clients have seen, also for histories that other
//! tools have recorded ([`recorded`](crate::recorded)).

#[doc(inline)]
pub use checkers::safety::{
    Agreement, AtomicCommitment, AuditsAddUp, ConservesMoney, Elects, ExactlyOnce, HighestLeads,
    LeadersAgree, NoLowerLeader, Ring, SingleLeader, Teller, TruthfulAnswers,
};
#[doc(inline)]
pub use checkers::{foreign, kit, linearizable, properties, serializable};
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
pub use sim_core::{
    Cause, Effect, Evidence, Fact, Highlight, Invariant, Machine, NodeSet, Nodes, Property, Safety,
    SettingWarning, Step, Violation,
};

//! Write the code of a node, and say what the protocol promises.
//!
//! A node is a state machine that implements [`Process`]. The simulator calls it for each message, timer and client
//! request. The node does no I/O itself, but sends, writes and sets timers through its [`Context`]. [`Protocol`] adds
//! the invariants and a [`Description`], which lists the promises, their limits, and the bugs that can be planted.

#[doc(no_inline)]
pub use crate::catalogue;

// Building blocks that many protocols need.
#[doc(inline)]
pub use protocols::{
    BugAbout, Catalogue, ClosedForm, Configured, Description, PlantedBug, Promise, Protocol,
    planted_bugs,
};
#[doc(inline)]
pub use protocols::{ballot, front, lease, quorum, session};
#[doc(inline)]
pub use sim_core::context::Target;
#[doc(inline)]
pub use sim_core::{
    Abilities, Authentication, Byzantine, ByzantineNode, Chance, Claim, Config, Context, Data,
    Fact, NoOptions, NodeId, NodeSet, Op, Process, Purpose, ReadPath, Reply, Reporting, Rng, Seal,
    Span, SpanRange, Status, Time, Wording,
};

//! Everything that a protocol and its tests need: `use splitbrain::prelude::*`.
//!
//! | you want to | use |
//! |---|---|
//! | write the code of a node | [`Process`], with its [`Context`]; [`NodeId`], [`Time`], [`Span`], [`NoOptions`] |
//! | say what the protocol promises | [`Protocol`], its [`Description`], and the faults: [`FaultKind`], [`CRASH_RECOVERY`] |
//! | plant bugs that the tests must find | [`planted_bugs!`] |
//! | respond to clients | [`Request`], [`RequestId`], and the key-value store [`Kv`] with [`KvOp`] and [`KvReply`] |
//! | let splitbrain check the events that nodes report | [`Fact`], [`SingleLeader`], [`Agreement`], [`ExactlyOnce`] |
//! | check a property of your own | a [`Property`], and an [`Invariant`] with [`Step`], [`Nodes`] and [`Violation`]; [`because`] explains it |
//! | run without clients | [`NoService`] |
//! | write another service | [`Service`], [`Client`], [`Answer`], [`Model`] |
//! | test | [`fuzz`](fn@fuzz), [`explore`](fn@explore), [`Nemesis`], [`SpanRange`], [`Chance`] |
//! | run it from the command line | `splitbrain::main`, with a [`Catalogue`] |

pub use crate::{explore, fuzz};
pub use checkers::Model;
pub use checkers::model::kv::{Kv, KvOp, KvReply};
pub use checkers::model::parley::NoService;
pub use checkers::properties::{
    AGREEMENT, CATCH_UP, DURABLE_STATE, EXACTLY_ONCE, LINEARIZABLE, LIVE_AGAIN, NO_PANIC,
    SINGLE_LEADER,
};
pub use checkers::safety::{Agreement, ExactlyOnce, SingleLeader};
pub use protocols::promise::{CRASH_RECOVERY, SYNCHRONOUS};
pub use protocols::{
    BugAbout, Catalogue, Configured, Description, Promise, Protocol, planted_bugs,
};
pub use scenarios::format::Nemesis;
pub use sim_core::fault::FaultKind;
pub use sim_core::{
    Answer, Chance, Client, Context, Effect, Fact, Invariant, NoOptions, NodeId, Nodes, Process,
    Property, Request, RequestId, Service, Span, SpanRange, Step, Time, Violation, because,
};

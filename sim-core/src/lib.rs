//! A deterministic simulator for distributed systems that injects faults.
//!
//! A [`World`] contains the nodes, the clients, the network and the faults, and knows which events can happen next.
//! A driver chooses the next event. [Observers](observe::Observer) see every step and cannot change the run.
//!
//! | modules | contents |
//! |---|---|
//! | [`process`] [`context`] [`service`] [`seal`] [`fact`] [`marks`] [`policy`] | the interface between a protocol and the simulator |
//! | [`world`] [`environment`] [`nodes`] [`settings`] | the simulated system |
//! | [`foreign`] [`files`] | what adapters need to run code that was not written for the simulator |
//! | [`fault`] | the faults that can occur |
//! | [`observe`] [`invariant`] [`history`] [`measure`] [`trace`] | observers and what they record |
//! | [`outcome`] [`measured`] [`summary`] [`compared`] [`matrix`] | results as plain data, from the crate [`results`] |
//! | [`drive`] | the drivers: a simulation, a script and a replay |
//! | [`time`] [`random`] | time in whole nanoseconds, and named streams of random numbers |
//! | [`sorted`] | small tables that compile quickly |
//!
//! The crate names no protocol and no service. It reads no files, no clock and no environment variables, and starts
//! no threads.

pub mod context;
pub mod drive;
pub mod environment;
pub mod files;
pub mod foreign;
pub mod history;
pub mod invariant;
pub mod marks;
pub mod measure;
pub mod node_set;
pub mod nodes;
pub mod observe;
pub mod policy;
pub mod premises;
pub mod process;
pub mod random;
pub mod reach;
pub mod seal;
pub mod service;
pub mod settings;
pub mod sorted;
pub mod topology;
pub use injection::{SENDS_UNSYNCED, STORES, never_acts};
pub use results::{latency, moments, outage, requests};
#[doc(hidden)]
pub mod sites;
pub mod trace;
pub mod world;

mod clock;
mod disk;
mod holdup;
mod injection;
mod network;
mod property;
mod queue;

/// The plain data that describes runs, under its earlier paths.
pub use results::{
    compared, fact, fault, id, matrix, measured, outcome, small, summary, time, words,
};

pub use context::{Context, Effect};
pub use fact::{Claim, Fact, ReadPath};
pub use invariant::{Invariant, Safety, Violation};
pub use node_set::NodeSet;
pub use nodes::Nodes;
pub use observe::{Cause, ClientCause, ClientStep, FaultStep, Machine, Observer, Step};
pub use policy::ClientPolicy;
pub use premises::{Past, because};
pub use process::Phrases;
pub use process::{
    Abilities, Byzantine, Config, Data, NoOptions, NodeId, Op, Process, Reply, Reporting,
};
pub use property::Property;
pub use random::Rng;
pub use results::outcome::{Evidence, SettingWarning};
pub use results::trace::{Highlight, Purpose, Status, Wording};
pub use results::{CompactSort, own_measure};
pub use results::{bug, cause, judge, known_failure, logs, reason, stored_text, text};
pub use seal::{Authentication, ByzantineNode, Seal};
pub use service::{
    Answer, Client, ClientContext, ClientEffect, ClientSettings, Ending, Matching, Request,
    RequestId, ScriptedOperation, Service,
};
pub use settings::Settings;
pub use sorted::{VecMap, VecSet};
pub use time::{Chance, Span, SpanRange, Time};
pub use world::World;

//! Control a simulated cluster step by step.
//!
//! A [`World`] contains the nodes, the clients, the network and the faults. [`timed`] runs it in virtual time, and an
//! [`Observer`] sees every step. Tests seldom need this: [`fuzz`](crate::fuzz) does it for you.

#[doc(inline)]
pub use sim_core::drive::{replay, scripted, timed};
#[doc(inline)]
pub use sim_core::settings::{Clocks, Costs, Delay, LogNormal, NetworkSettings, Transport};
#[doc(inline)]
pub use sim_core::{
    Cause, ClientSettings, ClientStep, Effect, FaultStep, Machine, Nodes, Observer, Settings, Step,
    World,
};

//! Consul: service discovery and locks that follow the health of nodes.
//!
//! Every node runs an *agent*, which is a member of [SWIM](crate::swim) and checks the service instances on its node.
//! Some agents of each data center are *servers*: they replicate its *catalog* with Raft. The leader copies into the
//! catalog what SWIM and the agents report. A *session* ends when its checks fail, and this frees its lock.
//!
//! | module | contents |
//! |---|---|
//! | [`agent`] | the process on each node |
//! | [`api`] | requests and replies |
//! | [`catalog`], `store`, [`rules`] | the replicated state of one data center |
//! | [`clients`] | applications, and the database behind them |
//! | `layout` | which node and client belongs where |
//! | `invariants`, [`bugs`] | the checks, and the planted bugs that test them |

pub mod agent;
pub mod api;
pub mod bugs;
pub mod catalog;
pub mod clients;
pub mod config;
pub(crate) mod invariants;
#[doc(hidden)]
pub mod layout;
mod protocol;
pub mod rules;
mod specification;
mod store;
pub(crate) mod tuning;
mod view;
mod warnings;

pub use agent::Agent;
pub use config::Config;

//! Runs ordinary tokio code as the nodes and clients of a simulation. `docs/guides/tokio.md` is the guide.
//!
//! Implement [`App`], and use [`Tokio<YourApp>`](Tokio) wherever splitbrain takes a protocol. tokio's own `spawn`,
//! `sleep`, `select!` and channels work. Replace `tokio::net` and `tokio::fs` by [`net`] and [`fs`].
//!
//! The build needs these lines in `.cargo/config.toml`:
//!
//! ```toml
//! [build]
//! rustflags = ["--cfg", "tokio_unstable"]
//! ```

pub mod fs;
pub mod net;

mod app;
mod blocking;
mod client;
mod finishes;
mod kernel;
mod log;
mod machine;
mod node;
mod process;
mod published;
mod run;
#[cfg_attr(not(tokio_unstable), path = "runtime_without_flag.rs")]
mod runtime;
mod served;

pub use app::{App, DEFAULT_FAULTS, Result};
pub use client::{Call, Client, Refused};
pub use node::{Node, Request, claim, claim_members, claim_quorums};
pub use process::Tokio;
pub use published::{difference, publish};
pub use sim_core::files::DiskRules;
#[doc(inline)]
pub use sockets::Message;

//! An HTTP key-value server with a write-ahead log, and its client. Only `simulation` is written for splitbrain.

pub mod client;
pub mod server;
#[cfg(feature = "simulation")]
pub mod simulation;
pub mod wal;

#[cfg(feature = "simulation")]
use splitbrain::tokio::{fs, net};
#[cfg(not(feature = "simulation"))]
use tokio::{fs, net};

pub type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

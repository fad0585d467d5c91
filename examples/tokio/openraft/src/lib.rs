//! A replicated key-value store on the released crate openraft, on the simulated TCP and files.

pub mod app;
pub mod options;

mod log_store;
mod message;
mod network;
mod on_majority;
mod requests;
mod state_machine;
mod types;
mod wal;

//! Coordination services: sequential state machines that a log replicates.

pub mod keeper;
mod show;
pub mod site;
pub mod store;
pub mod tree;

//! The checks and measures of the Dynamo-style store.

mod copies;
mod durability;
mod lineage;
mod reads;
mod repairs;

pub use durability::Durability;
pub use reads::{FRESH, MONOTONIC, OWN_WRITES, Reads};
pub use repairs::Repairs;

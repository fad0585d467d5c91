//! Checks of what the clients of the tree claim and are answered.

pub mod events;
pub mod queue;
pub mod session_order;

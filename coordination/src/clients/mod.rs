//! Recipes: what clients do with a coordination service.

pub mod copies;
pub mod editor;
pub mod keeper_clients;
pub mod lock;
pub mod queue_lock;
pub mod watcher;

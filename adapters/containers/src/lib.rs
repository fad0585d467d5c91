//! Reads compose files and archives of container images. It starts nothing and uses no network.

pub mod compose;
mod health;
pub mod image;
mod paths;
pub mod volumes;

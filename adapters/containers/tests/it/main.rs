//! Tests of the readers of compose files and images.

mod archives;
mod cache;
mod compose;
mod docker;
mod fixtures;
mod fuzz;
mod layers;
mod manifests;
mod refusals;

//! Tests of the readers of compose files and images.

mod archives;
mod compose;
mod docker;
mod fixtures;
mod fuzz;
mod layers;
mod refusals;

//! Tests of the readers of compose files and images.

mod archives;
mod compose;
mod fixtures;
mod layers;
mod refusals;

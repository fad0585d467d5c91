//! What the commands share that run many seeds.

pub(crate) mod campaign;
pub(crate) mod determinism_check;
pub(crate) mod replay_trace;
pub(crate) mod time_limit;
pub(crate) mod user_programs;

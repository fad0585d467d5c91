//! Reads stored failures, runs them again, and reduces them.

pub(crate) mod auto_shrink;
pub(crate) mod corpus;
pub(crate) mod divergence;
pub(crate) mod failure_file;
pub(crate) mod inputs;
pub(crate) mod last;
pub(crate) mod nearby_runs;
pub(crate) mod regressions;
pub(crate) mod shrunk_scenario;

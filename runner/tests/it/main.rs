//! Tests of runs: what they judge, measure and shrink.

mod conduct;
mod fingerprints;
mod growth;
mod periods;
mod promises;
mod restarts;
mod senders;
mod shrunk;
mod stopwatch;
mod summarize;
mod swarms;
mod written;

use protocols::all;

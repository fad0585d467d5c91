//! Tests of runs: what they judge, measure and shrink.

mod conduct;
mod fingerprints;
mod growth;
mod promises;
mod restarts;
mod senders;
mod shrunk;
mod stopwatch;
mod swarms;
mod tally;
mod written;

use protocols::all;

//! The measures of stores without a leader, of clocks and of snapshots.

measures! {}

//! A process that the host kills or refuses says nothing about its program. Any part of a run can meet such a limit,
//! so it is noted for the whole thread, and the caller looks for it when the run has ended.

use std::cell::RefCell;

pub const KILLED: &str = "the host has killed a simulated process, probably because it ran out of memory. Use fewer \
                          `--jobs`, or give splitbrain more memory (in Docker: `--memory`)";
pub const NO_PROCESS: &str = "the host allows no further process or thread. Use fewer `--jobs`, or raise the limit \
                              (`ulimit -u`, or in Docker `--pids-limit`)";
pub const NO_MEMORY: &str = "the host has no memory for a further process. Use fewer `--jobs`, or give splitbrain \
                             more memory (in Docker: `--memory`)";

thread_local!(static MET: RefCell<Option<String>> = const { RefCell::new(None) });

/// Notes a limit, with its cause and its cure. The first one counts, because the others may follow from it.
pub fn meet(why: &str) {
    MET.with_borrow_mut(|met| _ = met.get_or_insert_with(|| why.to_owned()));
}

pub fn is_met() -> bool {
    MET.with_borrow(Option::is_some)
}

/// Returns the limit that this thread has met since the last call.
pub fn take() -> Option<String> {
    MET.take()
}

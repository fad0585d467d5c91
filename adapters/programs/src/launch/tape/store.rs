//! The tapes of finished runs, for all threads.

use super::Tape;
use crate::session::{SESSION, lock, worker};
use std::sync::Arc;

/// The most bytes of one tape, and of all.
pub(crate) const LONGEST: usize = 256 << 20;
const MAX: usize = 512 << 20;
/// The most tapes that no report needs. The next attempt to shrink a failure may.
const RECENT: usize = 4;

fn with<T>(work: impl FnOnce(&mut Vec<(Arc<Tape>, bool)>) -> T) -> T {
    work(&mut lock(&SESSION.tapes.finished))
}

pub(super) fn add(tape: Arc<Tape>) {
    worker().tapes.last.replace(Arc::downgrade(&tape));
    with(|all| {
        let known = all.iter().position(|(other, _)| Arc::ptr_eq(other, &tape));
        let entry = known.map_or((tape, false), |index| all.remove(index));
        all.push(entry);
        while all.iter().filter(|(_, is_kept)| !is_kept).count() > RECENT
            || all.iter().map(|(tape, _)| tape.bytes).sum::<usize>() > MAX
        {
            all.remove(all[..all.len() - 1].iter().position(|(_, is_kept)| !is_kept).unwrap_or(0));
        }
    });
}

/// Keeps the tape of this thread's last run, for as long as there is room.
pub(crate) fn keep_last() {
    let last = worker().tapes.last.take();
    with(|all| {
        all.iter_mut().for_each(|(tape, is_kept)| *is_kept |= Arc::as_ptr(tape) == last.as_ptr())
    });
}

pub(super) fn find(fits: &dyn Fn(&Tape) -> bool) -> Option<Arc<Tape>> {
    with(|all| all.iter().rev().find(|(tape, _)| fits(tape)).map(|(tape, _)| tape.clone()))
}

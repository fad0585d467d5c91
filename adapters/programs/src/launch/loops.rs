//! A thread that counts while it spins reaches the limit of work. Its seed then runs again, with a breakpoint in that
//! loop. Each run finds its own loops, so that it does not depend on earlier runs.

use super::{dump, watch};
use native::{Loop, Turn};
use std::cell::RefCell;

/// Each costs 5 s.
const MOST_LOOPS: usize = 6;

/// A loop, and the time of the turn that found it. Up to that time, the next run is the same.
type Found = (Loop, u64);

thread_local! {
    static KNOWN: RefCell<Vec<Found>> = const { RefCell::new(Vec::new()) };
    /// Those of the last run, and those with which the next one starts.
    static LAST: RefCell<Vec<Found>> = const { RefCell::new(Vec::new()) };
    static KEPT: RefCell<Vec<Found>> = const { RefCell::new(Vec::new()) };
    static FOUND: RefCell<Option<Found>> = const { RefCell::new(None) };
}

/// The next run is the same as the last one, and need not find its loops again.
pub fn keep_for_next_run() {
    KEPT.set(LAST.take());
}

/// Calls `run` until it finds no new loop.
pub fn around<T>(run: impl Fn() -> T) -> T {
    let mut loops = KEPT.take();
    loop {
        KNOWN.set(loops);
        FOUND.take();
        if let Some(watcher) = watch::watcher() {
            watcher.see_start();
        }
        let result = run();
        loops = KNOWN.take();
        match FOUND.take() {
            Some(new) if loops.len() < MOST_LOOPS && !loops.contains(&new) => loops.push(new),
            _ => {
                LAST.set(loops);
                return result;
            }
        }
        dump::forget_calls();
    }
}

/// The loops that a machine must interrupt from now on, if they are more than the `count` that it has.
pub fn due(now: u64, count: &mut usize) -> Option<Vec<Loop>> {
    KNOWN.with_borrow(|all| {
        let due = || all.iter().filter(|(_, since)| *since <= now).map(|(it, _)| it);
        (std::mem::replace(count, due().count()) < *count).then(|| due().cloned().collect())
    })
}

pub fn see(turn: &Turn, now: u64) {
    if let Some(found) = &turn.endless_loop {
        FOUND.set(Some((found.clone(), now)));
    }
}

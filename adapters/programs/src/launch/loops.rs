//! A thread that counts while it spins reaches the limit of work. Its seed then runs again, with a breakpoint in that
//! loop. Each run finds its own loops, so that it does not depend on earlier runs.

use super::{dump, watch};
use crate::session::worker;
use native::{Loop, Turn};
use std::mem::take;

/// Each costs 5 s.
const MAX_LOOPS: usize = 6;

/// A loop, and the time of the turn that found it. Up to that time, the next run is the same.
type Found = (Loop, u64);

#[derive(Default)]
pub(crate) struct Loops {
    /// Those that the current run interrupts, and a new one that it has found.
    known: Vec<Found>,
    found: Option<Found>,
    /// Those of the last run, and those with which the next one starts.
    last: Vec<Found>,
    next: Vec<Found>,
}

fn with<T>(work: impl FnOnce(&mut Loops) -> T) -> T {
    work(&mut worker().loops.borrow_mut())
}

/// The next run is the same as the last one, and need not find its loops again.
pub(crate) fn keep_for_next_run() {
    with(|search| search.next = take(&mut search.last));
}

/// Calls `run` until it finds no new loop.
pub(crate) fn around<T>(run: impl Fn() -> T) -> T {
    let mut loops = with(|search| take(&mut search.next));
    loop {
        with(|search| (search.known, search.found) = (loops, None));
        if let Some(watcher) = watch::watcher() {
            watcher.on_start();
        }
        let result = run();

        loops = with(|search| take(&mut search.known));
        match with(|search| search.found.take()) {
            Some(new) if loops.len() < MAX_LOOPS && !loops.contains(&new) => loops.push(new),
            _ => {
                with(|search| search.last = loops);
                return result;
            }
        }
        dump::forget_calls();
    }
}

/// The loops that a machine must interrupt from now on, if they are more than the `count` that it has.
pub(crate) fn due(now: u64, count: &mut usize) -> Option<Vec<Loop>> {
    with(|loops| {
        let due = || loops.known.iter().filter(|(_, since)| *since <= now).map(|(known, _)| known);
        (std::mem::replace(count, due().count()) < *count).then(|| due().cloned().collect())
    })
}

pub(crate) fn observe(turn: &Turn, now: u64) {
    if let Some(found) = &turn.endless_loop {
        with(|search| search.found = Some((found.clone(), now)));
    }
}

//! Notices a machine that never rests, and names the thread that keeps it busy. This changes no run.
//!
//! A machine *rests* when all its threads wait for an event. A thread that polls is slowed down, but does not rest.

use super::Kernel;
use super::thread::{State, Thread, Wait};
use crate::{SPIN_WATCHER, ThreadReport};
use syscalls::Sysno;

/// Work is counted in slices, which take about 40 µs of real time each. A slice that reads the clock for this many
/// virtual nanoseconds takes as long again, and a tick as long as this many slices.
const POLLING_PER_SLICE: u64 = 25_000;
const SLICES_PER_TICK: u64 = 250;
/// The simulated work after which a turn reports a spinning thread: about a second.
const REPORTED: u64 = 25_000;
/// The real work after which the watcher hears of it. The starts of most runtimes take less.
const WATCHED: u64 = 40_000;

/// What a machine, or one of its threads, has done since the machine last rested.
#[derive(Clone, Copy, Default)]
pub struct Effort {
    work: u64,
    /// Only these depend on the host.
    ticks: u64,
    was_watched: bool,
}

impl Effort {
    /// Ticks do not count the time in which we handle calls, and the work does not count computations.
    fn real_work(self) -> u64 {
        self.work.max(self.ticks * SLICES_PER_TICK)
    }
}

/// What a thread repeats, judged by its last call. It continues a sentence about the thread.
fn activity(thread: &Thread) -> String {
    use Sysno::*;
    let descriptor = thread.registers.rdi;
    match Sysno::new(thread.registers.orig_rax as usize) {
        Some(clock_gettime | gettimeofday | time) => "polls the clock".into(),
        Some(write | writev) if matches!(descriptor, 1 | 2) => "prints line after line".into(),
        Some(call) => format!("makes system calls such as `{}` without a pause", call.name()),
        None => "runs without a pause".into(),
    }
}

impl Kernel {
    /// Counts a slice of the current thread that has taken this much virtual time.
    pub(super) fn count_slice(&mut self, span: u64) {
        let work = 1 + span / POLLING_PER_SLICE;
        if let Some(thread) = self.threads.get_mut(&self.current) {
            thread.effort.work += work;
        }
        let before = self.scheduler.effort.work;
        self.scheduler.effort.work += work;

        if before / REPORTED < (before + work) / REPORTED {
            let busiest = self.threads.iter().max_by_key(|(_, thread)| thread.effort.work);
            self.turn.spinning =
                busiest.map(|(id, thread)| thread.report(*id, activity(thread)).into());
        }
        self.call_watcher();
    }

    /// Counts a tick of real CPU time of the current thread.
    pub(super) fn count_tick(&mut self) {
        self.thread().effort.ticks += 1;
        self.scheduler.effort.ticks += 1;
        self.call_watcher();
    }

    /// Starts the count anew if the machine rests. No thread can run now.
    pub(super) fn note_rest(&mut self) {
        let is_held_back = |thread: &Thread| {
            matches!(thread.state, State::Waits(Wait::Rest | Wait::Processor | Wait::Spin(_)))
        };
        if self.scheduler.effort.work > 0 && !self.threads.values().any(is_held_back) {
            self.scheduler.effort = Effort::default();
            for thread in self.threads.values_mut() {
                thread.effort = Effort::default();
            }
        }
    }

    fn call_watcher(&mut self) {
        let effort = &mut self.scheduler.effort;
        if effort.real_work() < WATCHED || std::mem::replace(&mut effort.was_watched, true) {
            return;
        }
        if let (Some(watcher), Some(thread)) = (SPIN_WATCHER.get(), self.find_costliest_thread()) {
            let name = self.network.host.map_or(self.name.clone(), |host| host.id.to_string());
            watcher(&name, &thread);
        }
    }

    fn find_costliest_thread(&self) -> Option<ThreadReport> {
        let (id, thread) =
            self.threads.iter().max_by_key(|(_, thread)| thread.effort.real_work())?;
        let computes = 10 * thread.effort.work < thread.effort.real_work();
        let activity =
            if computes { "computes almost without system calls".into() } else { activity(thread) };
        Some(thread.report(*id, activity))
    }
}

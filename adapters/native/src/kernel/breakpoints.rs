//! Switches threads between two calls: around atomic instructions, and in loops that count while they wait.
//!
//! Each atomic instruction stops a thread once. From time to time, the seed sets one of the used breakpoints again.
//! So a hot lock costs no more than a rare one, and gets no more attention.

use super::scheduler::{Effect, STALL_MEMORY, STALL_SHARE};
use super::thread::{State, Wait};
use super::{Id, Kernel};
use crate::real::{Atomics, Mapping, Site, atomic_sites, head_of_loop, step_over};
use crate::{Choice, Loop};
use sim_core::sorted::VecMap;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;

/// A breakpoint is set again before one slice in this many. The number grows by one after each `RENEWALS_PER_STEP`, so
/// that a short run has enough switches, and a long one stays cheap.
const RENEWAL: Range<u64> = 4..48;
const RENEWALS_PER_STEP: u64 = 24;
/// It is set again only if this much time for stalls is left, in nanoseconds.
const MIN_CREDIT: u64 = 1_000_000;
const LONGEST_STALL: u64 = 10_000_000;
/// A loop with this many rounds and no call does not wait, but computes. A round takes up to 1 ms.
const MAX_ROUNDS: u32 = 5_000;
/// A breakpoint can lie in code that many threads use, such as the unwinding of an exception. So a thread with another
/// name than the one that has looped there passes it this often without a call before its rounds count.
const FREE_ROUNDS: u32 = 50_000;

const HIDDEN_LOCKS: &str = "has threads, and locks in code that splitbrain cannot read, such as that of a packed \
                            program. Threads never switch at those locks, so a race around them can stay hidden";

/// Those in the memory of one process.
#[derive(Clone, Default)]
pub struct Breakpoints {
    /// False if the process may have new code, or a first rival.
    pub is_current: bool,
    files: Vec<Code>,
    /// The sites that threads have reached, and that have no breakpoint now.
    used: Vec<Site>,
    /// How often threads pass an address before one is set aside there. All callers of `lock` share its sites.
    passes: VecMap<u64, u64>,
    renewals: u64,
    /// These stay for ever.
    loops: Vec<Site>,
}

/// The atomic instructions of a mapping.
#[derive(Clone)]
struct Code {
    addresses: Range<u64>,
    offset: u64,
    atomics: Arc<Atomics>,
}

impl Code {
    fn site_at(&self, at: u64) -> Option<Site> {
        let offset =
            self.addresses.contains(&at).then(|| at - self.addresses.start + self.offset)?;
        let sites = &self.atomics.sites;
        let index = sites.binary_search_by_key(&offset, |site| site.at).ok()?;
        Some(Site { at, ..sites[index] })
    }
}

impl Kernel {
    /// The process in whose memory the current thread runs.
    fn owner(&self) -> Id {
        let process = &self.processes[&self.pid()];
        process.parent.filter(|_| process.borrows_memory).unwrap_or(self.pid())
    }

    pub fn breakpoints(&mut self) -> &mut Breakpoints {
        let owner = self.owner();
        &mut self.processes.get_mut(&owner).expect("a parent exists").breakpoints
    }

    pub fn review_breakpoints(&mut self) {
        self.processes.values_mut().for_each(|process| process.breakpoints.is_current = false);
    }

    fn draw_switch(&mut self, limit: u64) -> u64 {
        self.draw(Choice::ThreadSwitches, limit).unwrap_or(0)
    }

    /// The time for which threads may be set aside now.
    fn credit(&self) -> u64 {
        self.clock.now.saturating_sub(self.stalls_paid_until).min(STALL_MEMORY) / STALL_SHARE
    }

    /// Before a slice: sets breakpoints in new code, and sometimes sets a used one again.
    pub(super) fn set_breakpoints(&mut self) {
        let switches = self.choices.contains_key(&Choice::ThreadSwitches);
        if self.threads.len() < 2 || !switches && self.loops.is_empty() {
            return;
        }

        if !std::mem::replace(&mut self.breakpoints().is_current, true) {
            self.cover_new_code(switches);
        }

        let used = self.breakpoints().used.len() as u64;
        let rarity =
            RENEWAL.end.min(RENEWAL.start + self.breakpoints().renewals / RENEWALS_PER_STEP);
        if used > 0 && self.credit() >= MIN_CREDIT && self.draw_switch(rarity) == 0 {
            let [index, bits] = [used, 4].map(|limit| self.draw_switch(limit));
            let passes = self.draw_switch(1 << bits);
            let memory = self.memory();
            let all = self.breakpoints();
            all.renewals += 1;
            let site = all.used.swap_remove(index as usize);
            if site.set(memory, true) {
                all.passes.insert(site.at, passes);
            }
        }
    }

    /// Sets the breakpoints in the mappings that have none yet. `switches` is whether atomic instructions get them.
    fn cover_new_code(&mut self, switches: bool) {
        let memory = self.memory();
        let mappings = memory.mappings();
        let has_several_threads = self.threads_of(self.owner()).nth(1).is_some();
        let has_rivals = has_several_threads || mappings.iter().any(Mapping::is_shared_data);

        for Mapping { addresses, code, .. } in mappings {
            // A site is a place for a breakpoint, at an offset in a file. `locate` turns the offset into an address, if
            // this mapping contains it.
            let Some((path, offset)) = code else { continue };
            let locate = |site: &Site| {
                let at = addresses.start + site.at.checked_sub(offset)?;
                if addresses.contains(&at) { Some(Site { at, ..*site }) } else { None }
            };

            // Set a breakpoint in each known loop.
            let mut loops = Vec::new();
            for known in self.loops.iter().filter(|known| known.path == path) {
                loops.extend(locate(&Site { at: known.offset, code: known.code }));
            }
            let breakpoints = self.breakpoints();
            for site in loops {
                site.set(memory, true);
                if !breakpoints.loops.contains(&site) {
                    breakpoints.loops.push(site);
                }
            }

            // Set one at each atomic instruction, but only if another thread can see the same memory.
            let is_covered = breakpoints.files.iter().any(|file| file.addresses == addresses);
            if switches && has_rivals && !is_covered {
                let atomics = atomic_sites(&path);
                for site in atomics.sites.iter().filter_map(locate) {
                    site.set(memory, true);
                }
                let is_incomplete = atomics.is_incomplete;
                breakpoints.files.push(Code { addresses, offset, atomics });
                if is_incomplete {
                    self.turn.notes.push(HIDDEN_LOCKS.into());
                }
            }
        }
    }

    /// Handles the `SIGTRAP` of the current thread, if it comes from one of our breakpoints.
    pub(super) fn stop_at_breakpoint(&mut self) -> bool {
        let at = self.thread().registers.rip.wrapping_sub(1);
        let memory = self.memory();

        let all = self.breakpoints();
        let in_loop = all.loops.iter().copied().find(|site| site.at == at);
        let mut sites =
            in_loop.into_iter().chain(all.files.iter().filter_map(|file| file.site_at(at)));
        let Some(site) = sites.find(|site| site.set(memory, false)) else { return false };
        let passes = all.passes.remove(&at).unwrap_or(0);

        // The thread must still execute the instruction that the breakpoint has replaced.
        let thread = self.thread();
        thread.registers.rip = at;
        thread.state = State::Ready;
        if in_loop.is_some() {
            self.pass(site);
            self.count_round();
        } else if passes > 0 && self.pass(site) {
            self.breakpoints().passes.insert(at, passes - 1);
        } else {
            self.breakpoints().used.push(site);
            self.set_aside();
        }
        true
    }

    /// Runs the instruction, and sets its breakpoint again. If it faults, it does so again in the next slice.
    fn pass(&mut self, site: Site) -> bool {
        let thread = self.thread();
        thread.real.set_registers(&thread.registers);
        let Some(registers) = step_over(thread.real) else { return false };
        thread.registers = registers;
        site.set(self.memory(), true)
    }

    fn set_aside(&mut self) {
        self.takes(Choice::ThreadSwitches);
        let credit = self.credit();
        let longest = credit.min(LONGEST_STALL) >> self.draw_switch(5);
        let span = self.draw_switch(longest);
        self.stalls_paid_until = self.clock.now - (credit - span) * STALL_SHARE;
        let deadline = self.clock.after(Some(span));
        let thread = self.thread();
        (thread.state, thread.deadline) = (State::Waits(Wait::Processor), Some(deadline));
    }

    fn count_round(&mut self) {
        let name = self.thread().name;
        let is_known = self.loops.iter().any(|known| known.thread == name);
        let thread = self.thread();
        thread.rounds += 1;
        if !is_known && !thread.has_looped {
            if thread.rounds < FREE_ROUNDS {
                return;
            }
            thread.has_looped = true;
            thread.rounds = 0;
        }

        if self.scheduler.slices.is_multiple_of(7) {
            self.move_in_loop(256);
        }
        match self.thread().rounds {
            ..MAX_ROUNDS => self.consider_rest(Effect::Looked),
            _ => self.end_busy(
                self.current,
                "ran in a loop that no other thread ended within 5 s".into(),
            ),
        }
    }

    /// The loop in which the current thread has reached the limit of work, if another thread could end it.
    pub(super) fn find_loop(&mut self) -> Option<Loop> {
        (self.threads.len() > 1).then_some(())?;
        let at = head_of_loop(self.thread().real)?;
        let mapping =
            self.memory().mappings().into_iter().find(|mapping| mapping.addresses.contains(&at))?;
        let (path, start) = mapping.code?;
        let offset = start + at - mapping.addresses.start;
        let mut code = [0; 8];
        std::fs::File::open(&path).ok()?.read_exact_at(&mut code, offset).ok()?;
        Some(Loop { path, offset, code, thread: self.thread().name })
    }
}

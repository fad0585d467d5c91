//! Chooses the thread that runs next. It can change before and after each call, and at breakpoints.

use super::clock::Deadline;
use super::spins::Effort;
use super::thread::{State, Thread, Wait};
use super::{Id, Kernel, Result};
use crate::abi::{EAGAIN, EINTR, ENOENT, Error};
use sim_core::Rng;
use syscalls::Sysno;

/// How far the clock of a machine may run ahead of the world, in nanoseconds.
pub(super) const LEAD: u64 = 200_000;
/// The most slices without a moment in which all threads wait.
const MAX_WORK: u64 = 500_000;
/// A thread that has looked for work this often in a row sleeps before each further look, twice as long each time.
/// Otherwise it would use up each turn.
const PATIENCE: u32 = 16;
const LONGEST_REST: u64 = 1_000_000;
/// A thread also looks for work if a call fails or reads nothing this often in a row. Any other call with the same
/// result can be a part of a computation, so it must repeat far more often.
const EMPTY_REPEATS: u32 = 1_000;
const OTHER_REPEATS: u32 = 50_000;
/// Threads are set aside for at most one part in this many of the time, so that a busy machine keeps its throughput.
pub(super) const STALL_SHARE: u64 = 5;
/// Unused stall time accumulates over at most this many nanoseconds.
pub(super) const STALL_MEMORY: u64 = 200_000_000;

/// How a machine treats its threads. The seed chooses one of these.
#[derive(Clone, Copy)]
struct SchedulingPolicy {
    /// With only one, runtimes would start too few threads to show their races.
    processors: u64,
    /// After a call, a thread is set aside with a chance of one in the first number, for at most the second one in
    /// nanoseconds, as on a busy computer. Only then can the handler of a later message overtake it.
    stall: Option<(u64, u64)>,
}

const POLICIES: [SchedulingPolicy; 3] = [
    SchedulingPolicy { processors: 2, stall: None },
    SchedulingPolicy { processors: 2, stall: Some((10, 2_000_000)) },
    SchedulingPolicy { processors: 4, stall: Some((5, 10_000_000)) },
];

/// The same for a call on a shared volume. Otherwise all calls of a turn would seem atomic.
const STALL_ON_VOLUME: (u64, u64) = (3, 20_000_000);

/// What a call has done for its thread.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Effect {
    /// It has found nothing to do, or has only read the clock.
    Looked,
    /// It has moved data, or has woken a thread.
    Worked,
    Other,
}

#[derive(Clone)]
pub struct Scheduler {
    rng: Rng,
    /// At each call, the thread is drawn again with a chance of one in this number.
    switch: u64,
    policy: SchedulingPolicy,
    /// No thread is set aside before this time. The second one is for calls on shared volumes.
    calm_until: [u64; 2],
    /// The slices that may have changed memory.
    pub(super) slices: u64,
    /// The slices since all threads have waited.
    pub(super) work: u64,
    /// A second of virtual time, and the ticks of real work in it.
    pub(super) ticks: (u64, u64),
    pub(super) effort: Effort,
    runnable: Vec<Id>,
}

impl Scheduler {
    /// The machine of a client `is_calm`: it is not under test, and its stalls would count as latency.
    pub fn new(mut rng: Rng, is_calm: bool) -> Scheduler {
        let switch = [2, 8, 64][rng.index(3)];
        let policy = POLICIES[if is_calm { 0 } else { rng.index(POLICIES.len()) }];
        Scheduler {
            rng,
            switch,
            policy,
            calm_until: [0; 2],
            slices: 0,
            work: 0,
            ticks: (0, 0),
            effort: Effort::default(),
            runnable: Vec::new(),
        }
    }

    /// A running program has already counted the processors, so a machine with one `keeps_processors`.
    pub fn reseed(&mut self, rng: Rng, is_calm: bool, keeps_processors: bool) {
        let Scheduler { rng, switch, mut policy, .. } = Scheduler::new(rng, is_calm);
        if keeps_processors {
            policy.processors = self.policy.processors;
        }
        (self.rng, self.switch, self.policy) = (rng, switch, policy);
    }
}

impl Kernel {
    /// The processors that a guest sees.
    pub fn processors(&self) -> u64 {
        self.network
            .host
            .and_then(|host| host.processors)
            .map_or(self.scheduler.policy.processors, u64::from)
    }

    /// Runs threads until the machine's clock is too far ahead of `world`, the time of the simulation. Returns when the
    /// next thread can run, or none if the machine has ended.
    pub(super) fn schedule(&mut self, world: u64) -> Option<u64> {
        let end_of_turn = world + LEAD;
        while self.turn.end.is_none() {
            // Handle all that is due now. Each of the three returns when it has its next event.
            let next_event = self.fire_timers().min(self.serve_network()).min(self.wake_threads());
            if self.has_news_for_caller() {
                return Some(self.clock.now);
            }

            // If all threads wait, skip to the next event, unless it lies beyond this turn. First send the delayed
            // events for watchers of files, because they can wake a thread.
            if self.scheduler.runnable.is_empty() {
                let has_notified = self.notify_unmapped();
                if has_notified {
                    continue;
                }
                self.note_pause();
                self.note_rest();
                if next_event > end_of_turn {
                    return Some(next_event);
                }
                self.clock.now = next_event.max(self.clock.now + 1_000);
                continue;
            }

            // Otherwise run a thread, unless the turn is over or the machine never pauses.
            if self.clock.now >= end_of_turn {
                return Some(self.clock.now);
            }
            if self.scheduler.work > MAX_WORK {
                self.end_with_busiest_thread();
            } else {
                self.choose_thread();
                self.step();
            }
        }
        None
    }

    /// Returns whether the caller must see a crash point, or a line that it waits for, before the machine goes on.
    fn has_news_for_caller(&self) -> bool {
        if self.turn.crash_point.is_some() {
            return true;
        }
        self.ends_turns_at_lines && self.turn.logs.values().any(|log| log.ends_with(b"\n"))
    }

    /// Starts the count of work without a pause anew, unless a thread waits only because it was set aside.
    fn note_pause(&mut self) {
        let is_set_aside = |thread: &Thread| thread.state == State::Waits(Wait::Processor);
        if self.scheduler.work == 0 || self.threads.values().any(is_set_aside) {
            return;
        }
        self.scheduler.work = 0;
        for thread in self.threads.values_mut() {
            thread.busy_slices = 0;
        }
    }

    /// Ends a machine that never pauses, and reports the thread that has done most of the work.
    fn end_with_busiest_thread(&mut self) {
        let busiest = self.threads.iter().max_by_key(|(_, thread)| thread.busy_slices);
        let activity =
            format!("kept its machine busy up to the limit of {MAX_WORK} system calls in a row");
        self.end_busy(busiest.map_or(self.current, |(id, _)| *id), activity);
    }

    /// Keeps the current thread, unless it cannot run or the seed draws a switch.
    fn choose_thread(&mut self) {
        let Scheduler { rng, runnable, switch, .. } = &mut self.scheduler;
        let must_switch = !runnable.contains(&self.current);
        let mut draws_switch = || runnable.len() > 1 && rng.below(*switch) == 0;
        if must_switch || draws_switch() {
            self.current = runnable[rng.index(runnable.len())];
        }
    }

    /// Wakes the threads whose wait is over, and lists those that can run. Returns the next deadline of the others.
    fn wake_threads(&mut self) -> u64 {
        // Signals are rare, so look for their targets only if one is pending.
        let mut signalled = Vec::new();
        if self.processes.values().any(|process| !process.pending.is_empty()) {
            signalled.extend(self.threads.keys().filter(|id| self.next_signal(**id).is_some()));
        }

        let has_changed = std::mem::take(&mut self.has_changed);
        let mut next = u64::MAX;
        let Scheduler { runnable, slices, .. } = &mut self.scheduler;
        runnable.clear();
        let mut spinning = Vec::new();
        let has_stopped = self.processes.values().any(|process| process.is_stopped);
        for (id, thread) in &mut self.threads {
            if has_stopped && self.processes[&thread.pid].is_stopped {
                continue;
            }

            // End the wait if its reason is over. A woken call is tried again, and finds out itself why it has woken.
            if let State::Waits(wait) = &thread.state {
                let due = self.clock.due(thread.deadline.unwrap_or(Deadline::Never));
                let is_due = due <= self.clock.now;
                let has_signal = signalled.contains(id);
                match wait {
                    Wait::Change if has_changed => thread.state = State::Calls,
                    Wait::Change | Wait::Time | Wait::Futex(_) if is_due || has_signal => {
                        thread.state = State::Calls;
                    }
                    Wait::Rest | Wait::Processor if is_due => thread.state = State::Ready,

                    // A spinning thread loops until memory changes, so wake it only after another thread has run.
                    Wait::Spin(slices_before) => {
                        let others_have_run = slices_before < slices;
                        if has_signal || (others_have_run && is_due) {
                            thread.state = State::Ready;
                        } else if others_have_run {
                            spinning.push(*id);
                        }
                    }
                    _ => next = next.min(due),
                }
            }
            if !matches!(thread.state, State::Waits(_) | State::Ended) {
                runnable.push(*id);
            }
        }

        // Wake the spinning threads early only if no other thread can run, because each look at one is costly.
        if runnable.is_empty() {
            for id in spinning {
                self.threads.entry(id).and_modify(|thread| thread.state = State::Ready);
                runnable.push(id);
            }
        }
        next
    }

    fn step(&mut self) {
        match self.thread().state {
            State::Calls | State::Returns(_) => match self.call() {
                Err(Error::Blocked | Error::NoReturn) => {}
                Err(Error::PassToLinux) => self.run_slice(),
                result => self.finish_call(result),
            },
            _ => {
                if self.deliver_signals() {
                    self.resume();
                }
            }
        }
    }

    /// Gives the current thread the result of its call, and delivers its signals.
    fn finish_call(&mut self, result: Result) {
        let restarts = result == Err(Error::Restart) && self.restarts();
        let thread = self.thread();
        let call = thread.registers.orig_rax;

        // A call that restarts goes back by the two bytes of its `syscall` instruction.
        match result {
            Ok(value) => thread.registers.rax = value as u64,
            Err(Error::Restart) if restarts => {
                thread.registers.rax = call;
                thread.registers.rip -= 2;
            }
            Err(error) => thread.registers.rax = -error.number().unwrap_or(libc::EINTR) as u64,
        }
        thread.state = State::Ready;
        thread.deadline = None;
        thread.progress = 0;
        thread.rounds = 0;

        // Renew the breakpoints after a new mapping: it can bring new code, or memory that another process sees.
        if matches!(Sysno::new(call as usize), Some(Sysno::mmap | Sysno::shmat)) {
            self.breakpoints().is_current = false;
        }

        // Deliver a signal that has interrupted the call under the call's own mask.
        if result == Err(EINTR) {
            let is_alive = self.deliver_signals();
            if !is_alive {
                return;
            }
        }

        // Restore the thread's mask, and deliver the signals that it lets through.
        let thread = self.thread();
        if let Some(mask) = thread.saved_mask.take() {
            thread.mask = mask;
        }
        let is_alive = self.deliver_signals();
        if is_alive && !self.process().is_stopped {
            let is_idle = repeats_in_vain(self.thread(), call, result);
            self.consider_rest(if is_idle { Effect::Looked } else { effect(call, result) });
        }
    }

    /// Decides whether the current thread goes on at once, or waits for a while.
    pub(super) fn consider_rest(&mut self, effect: Effect) {
        let clock = self.clock;
        let stall = self.draw_stall();

        // A thread that keeps looking for work in vain must rest, twice as long each time.
        let thread = self.thread();
        thread.polls = match effect {
            Effect::Looked => thread.polls.saturating_add(1),
            Effect::Worked => 0,
            Effect::Other => thread.polls,
        };
        let mut rest = None;
        if effect == Effect::Looked && thread.polls >= PATIENCE {
            let doublings = (thread.polls - PATIENCE).min(10);
            rest = Some(LONGEST_REST.min(2_000 << doublings));
        }

        if let Some(span) = stall.max(rest) {
            let wait = if rest.is_some() { Wait::Rest } else { Wait::Processor };
            thread.state = State::Waits(wait);
            thread.deadline = Some(clock.after(Some(span)));
        }
    }

    /// Draws whether the current thread is set aside, as on a busy computer, and for how many nanoseconds.
    fn draw_stall(&mut self) -> Option<u64> {
        let now = self.clock.now;
        let has_shared = std::mem::take(&mut self.files.has_shared);
        let has_rivals = self.threads.len() > 1 || has_shared;
        let Scheduler { rng, policy, calm_until, .. } = &mut self.scheduler;
        let calm_until = &mut calm_until[usize::from(has_shared)];

        let rule = if has_shared { Some(STALL_ON_VOLUME) } else { policy.stall };
        let mut stall = None;
        if let Some((chance, longest)) = rule
            && has_rivals
            && now >= *calm_until
            && rng.below(chance) == 0
        {
            stall = Some(rng.below(longest));
        }

        // Each stall delays the next one.
        *calm_until = (*calm_until).max(now - STALL_MEMORY) + stall.unwrap_or(0) * STALL_SHARE;
        stall
    }
}

/// Counts a call that has ended. Returns whether the thread only waits for it to give another result.
fn repeats_in_vain(thread: &mut Thread, call: u64, result: Result) -> bool {
    use Sysno::*;
    let patience = match (Sysno::new(call as usize), result, effect(call, result)) {
        // A runtime makes these calls around the one that repeats.
        (Some(poll | ppoll | select | pselect6 | epoll_wait | epoll_pwait | futex), ..)
        | (.., Effect::Looked) => return false,
        (Some(getrandom | sendfile | splice | sendmmsg | recvmmsg), Ok(1..), _)
        | (.., Effect::Worked) => {
            thread.repeats = 0;
            return false;
        }
        // A computation can miss a file very often: each `localtime` of glibc looks for `/etc/localtime`.
        (_, Err(ENOENT), _) => OTHER_REPEATS,
        (Some(read | readv | pread64 | recvfrom | recvmsg), ..) | (_, Err(_), _) => EMPTY_REPEATS,
        _ => OTHER_REPEATS,
    };

    let this_call = [call, thread.registers.rdi, thread.registers.rax];
    thread.repeats =
        if this_call == thread.last_call { thread.repeats.saturating_add(1) } else { 0 };
    thread.last_call = this_call;
    thread.repeats >= patience
}

fn effect(call: u64, result: Result) -> Effect {
    use Sysno::*;
    match (Sysno::new(call as usize), result) {
        (Some(sched_yield | clock_gettime | gettimeofday | time), _)
        | (Some(poll | ppoll | select | pselect6 | epoll_wait | epoll_pwait | wait4), Ok(0))
        | (_, Err(EAGAIN)) => Effect::Looked,
        (Some(read | readv | pread64 | recvfrom | recvmsg | futex), Ok(1..))
        | (Some(write | writev | pwrite64 | sendto | sendmsg), Ok(1..)) => Effect::Worked,
        _ => Effect::Other,
    }
}

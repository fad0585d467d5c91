//! A *slice*: the current thread really runs, up to its next call.

use super::Kernel;
use super::clock::SECOND;
use super::scheduler::{Effect, LEAD};
use super::signals::bit;
use super::thread::{State, Wait};
use crate::abi::*;
use crate::probe::Inside;
use crate::real::{Registers, Spin, Stop, TICK, find_spin, step_over};
use crate::{End, MAX_MEMORY};
use sim_core::Rng;

/// The virtual time of a slice, apart from its looks at the clock, in nanoseconds.
const SLICE: u64 = 1_000;
/// The time of a look at the clock. .NET lengthens some loops until one takes 10 µs, which they would never do here.
const LOOK: u64 = 100;
const LOOK_OF_DOTNET: u64 = 10_000;
/// A second of virtual time may take this many times the CPU time of a slice. A JVM needs some seconds to start.
const BUSY_FACTOR: u64 = 4;
/// The most lookups of the loader in one slice.
const MAX_LOOKUPS: usize = 200;
/// A step takes about 25 µs, so the search for a loop costs a long slice about a tenth of its time.
const STEPS_PER_TICK: usize = 20;
/// A loop without calls counts as this many slices, because it takes as long to find.
const SPIN_WORK: u64 = 1_000;
/// A spinning thread runs again after this time, even if the others are still running.
const SPIN_REST: u64 = 1_000_000;

enum SliceEnd {
    Call,
    Fault(c_int),
    Spin(Spin),
    Machine,
}

impl Kernel {
    /// Lets the current thread continue with its registers.
    pub(super) fn resume(&mut self) {
        self.set_breakpoints();
        let thread = self.thread();
        thread.real.set_registers(&thread.registers);
        self.run_slice();
    }

    /// Runs the current thread up to its next call, fault or waiting loop, without writing its registers first.
    pub(super) fn run_slice(&mut self) {
        // Give the guest its part of the virtual time, and let it run.
        let before = self.clock.now;
        let start = self.clock.now + SLICE;
        let cost_of_clock_read = if self.process().is_dotnet { LOOK_OF_DOTNET } else { LOOK };
        self.shared.set_clock(start..start + LEAD, self.clock.wall_offset, cost_of_clock_read);
        let known_loop = self.thread().spin.take();
        let (end, registers) = self.run_past_lookups(known_loop.as_ref());

        // Take over the time that the guest has used. It can write to the page, so limit the value.
        self.clock.now = self.shared.clock().clamp(start, start + LEAD);
        let clock = self.clock;
        let work = self.clock.now - before;
        self.process().work += work;

        // Count the slice as one that may have changed memory, unless the thread has only repeated its known loop.
        self.scheduler.work += 1;
        let repeats_loop =
            matches!(&end, SliceEnd::Spin(spin) if Some(spin) == known_loop.as_ref());
        if !repeats_loop {
            self.scheduler.slices += 1;
        }
        let slices = self.scheduler.slices;
        let is_alone = self.threads.len() == 1 && self.timers.is_empty();

        // Update the thread. Without registers, the real thread is gone.
        let thread = self.thread();
        thread.work += work;
        thread.deadline = None;
        let Some(registers) = registers else {
            self.lose();
            return;
        };
        thread.registers = registers;
        thread.ran_until = clock.now;
        thread.busy_slices += 1;

        // Act on how the slice has ended. A loop without calls (a spin) can only end if another thread or a timer
        // changes something. Until then, the thread waits.
        match end {
            SliceEnd::Call => thread.state = State::Calls,
            SliceEnd::Fault(signal) => self.fault(signal),
            SliceEnd::Spin(_) if is_alone => {
                self.end_busy(self.current, "ran in an endless loop without system calls".into());
            }
            SliceEnd::Spin(spin) => {
                let length = spin.length();
                thread.state = State::Waits(Wait::Spin(slices));
                thread.spin = Some(spin);
                thread.deadline = Some(clock.after(Some(SPIN_REST)));
                thread.busy_slices += SPIN_WORK;
                self.scheduler.work += SPIN_WORK;
                self.move_in_loop(length);
            }
            SliceEnd::Machine => return,
        }
        self.count_slice(work);
    }

    /// Takes fewer steps than this. If a loop always rested at the same place, it might always hold a lock there.
    pub(super) fn move_in_loop(&mut self, limit: usize) {
        let steps = Rng::named(self.seed, self.clock.now).index(limit);
        let thread = self.thread();
        let after = (0..steps).map_while(|_| step_over(thread.real)).last();
        thread.registers = after.unwrap_or(thread.registers);
        self.clock.now = self.shared.clock().clamp(self.clock.now, self.clock.now + LEAD);
    }

    /// The registers are missing if its process has disappeared.
    fn run_past_lookups(&mut self, mut known: Option<&Spin>) -> (SliceEnd, Option<Registers>) {
        let real = self.thread().real;
        let mut lookups = 0;
        loop {
            match (self.run_until_stop(known.take()), real.registers()) {
                (SliceEnd::Call, Some(call))
                    if lookups < MAX_LOOKUPS && self.is_vain_lookup(&call, lookups > 0) =>
                {
                    real.set_registers(&Registers { rax: -libc::ENOENT as u64, ..call });
                    lookups += 1;
                }
                other => return other,
            }
        }
    }

    /// Lets the current thread run until it makes a call, faults or spins. `known` is the loop in which it was before.
    fn run_until_stop(&mut self, known: Option<&Spin>) -> SliceEnd {
        let real = self.thread().real;
        let is_first = self.current == self.pid();

        // Check that a first thread is alive, because Linux would not report its death before that of all others.
        let has_other_threads = || self.threads_of(self.current).nth(1).is_some();
        if is_first && has_other_threads() && real.unexpected_stop().is_some() {
            self.lose();
            return SliceEnd::Machine;
        }

        // A tick of real time interrupts the thread regularly. The first one can come at once, so only the second one
        // shows that the slice is long, and starts a search for a loop.
        let mut ticks = 0;
        let mut next_search = 2;
        let mut search_steps = known.map(Spin::length);
        loop {
            // Search for a loop if that is due. Otherwise let the thread run.
            let found = match search_steps.take() {
                Some(steps) => find_spin(real, steps, known),
                None => Ok(None),
            };
            let stop = match (found, &self.probe) {
                (Ok(Some(spin)), _) => return SliceEnd::Spin(spin),
                (Ok(None), None) => real.run(),
                (Ok(None), Some(probe)) => probe.run(Inside(self), real),
                (Err(stop), _) => stop,
            };

            match stop {
                Stop::Call => return SliceEnd::Call,
                // This is a tick. Look for a loop less and less often, but with more steps.
                Stop::Signal(SIGSTOP) => {
                    ticks += 1;
                    if ticks >= next_search {
                        search_steps = Some(STEPS_PER_TICK * ticks as usize);
                        next_search = 2 * ticks;
                    }
                    self.count_tick();
                    self.check_limits(ticks);
                }
                Stop::Signal(signal) if real.has_faulted(signal) => return SliceEnd::Fault(signal),
                // Any other signal comes from outside of the simulation.
                Stop::Signal(_) | Stop::Event => {}
                Stop::Dying | Stop::Gone => _ = self.lose(),
            }
            if self.turn.end.is_some() {
                return SliceEnd::Machine;
            }
        }
    }

    /// Memory grows only with real work, so it is enough to look at it at each tick.
    fn check_limits(&mut self, ticks: u64) {
        let second = self.clock.now / SECOND;
        let (counted, before) = self.scheduler.ticks;
        let in_second = 1 + if counted == second { before } else { 0 };
        self.scheduler.ticks = (second, in_second);

        self.process().memory = self.memory().used();
        if self.processes.values().map(|process| process.memory).sum::<u64>() > MAX_MEMORY {
            self.end(End::OutOfMemory);
        } else if ticks * TICK > self.cpu_limit.0 {
            self.turn.endless_loop = self.find_loop();
            let limit = self.cpu_limit.0 / SECOND;
            self.end_busy(self.current, format!("ran for {limit} s of CPU time without blocking"));
        } else if in_second * TICK > BUSY_FACTOR * self.cpu_limit.0 {
            let limit = BUSY_FACTOR * self.cpu_limit.0 / SECOND;
            let activity = format!(
                "ran until its machine had used {limit} s of CPU time in 1 s of virtual time"
            );
            self.end_busy(self.current, activity);
        }
    }

    /// An instruction of the current thread has caused a signal.
    fn fault(&mut self, signal: c_int) {
        if signal == SIGTRAP && self.stop_at_breakpoint() {
            return;
        }
        if self.emulate(signal) {
            let polls = signal == SIGSEGV && self.polls_counter();
            return self.consider_rest(if polls { Effect::Looked } else { Effect::Other });
        }
        self.log_signal(signal);
        let is_open = self.thread().mask & bit(signal) == 0;
        if is_open && self.process().actions[signal as usize].has_handler() {
            self.enter_handler(signal);
        } else {
            self.end_process(self.pid(), signal);
        }
    }
}

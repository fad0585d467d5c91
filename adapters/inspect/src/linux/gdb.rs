//! Decides when gdb gets a stop. A stop takes no virtual time and draws no number.
//!
//! Addresses are fixed, so a program that starts again has its code in the same place. For gdb, it is the same process
//! with new threads.
//!
//! | module | its job |
//! |---|---|
//! | `connection` | starts gdb, and exchanges packets with it |
//! | `target` | answers its requests |
//! | `traps` | runs a thread with its breakpoints and watchpoints |

mod connection;
mod target;
mod traps;

pub use connection::check;

use super::history::{History, Kind};
use super::plan::{Route, Start};
use crate::Request;
use connection::Connection;
use gdbstub::common::Signal;
use gdbstub::stub::MultiThreadStopReason as Reason;
use native::probe::{Inside, Registers, Stop};
use programs::Scene;
use sim_core::Time;
use std::io::Write as _;
use target::{Stopped, tid};
use traps::{Hit, Traps};

pub(crate) struct Session {
    route: Route,
    request: Request,
    state: State,
    /// The life that gdb has seen last, and its thread that ran last.
    incarnation: usize,
    last_thread: i32,
    /// Whether gdb had a stop since the last tick. That tick then measures our own work.
    has_stopped: bool,
}

enum State {
    Waiting,
    Attached(Box<Connection>),
    Failed(String),
}

/// Where a thread stops.
#[derive(Clone, Copy)]
struct Place<'a> {
    machine: Inside<'a>,
    history: &'a History,
    incarnation: usize,
    thread: i32,
    /// Inside a slice, the machine has only the old ones.
    registers: Option<Registers>,
    /// An idle machine has an older clock than the time that the user means.
    earliest: Time,
}

impl Place<'_> {
    fn time(&self) -> Time {
        // The step that runs is not in the history yet.
        let last = self.history.time_after(self.history.now());
        let own = Time(self.machine.clocks().now);
        own.max(last).max(self.earliest)
    }

    fn say(&self, what: &str) {
        let incarnation = &self.history.incarnations[self.incarnation];
        note(&format!(
            "at {}, {} on {} {what}",
            self.time().short(),
            incarnation.name(),
            incarnation.node
        ));
    }

    fn signal(&self, signal: Signal) -> Reason<u64> {
        Reason::SignalWithThread { tid: tid(self.thread), signal }
    }
}

fn note(text: &str) {
    let _ = writeln!(std::io::stderr(), "[splitbrain: {text}]");
}

impl Session {
    pub(crate) fn new(route: Route, request: &Request) -> Session {
        let incarnation = route.incarnations[0];
        Session {
            route,
            request: request.clone(),
            state: State::Waiting,
            incarnation,
            last_thread: 0,
            has_stopped: false,
        }
    }

    /// None unless gdb waits for a stop.
    fn connection(&mut self) -> Option<&mut Connection> {
        match &mut self.state {
            State::Attached(connection) if connection.is_open() => Some(connection),
            _ => None,
        }
    }

    fn is_due(&self, history: &History) -> bool {
        matches!((&self.state, self.route.start), (State::Waiting, Start::At(moment)) if moment <= history.now())
    }

    /// Returns when gdb continues or has left. The first stop starts it.
    fn stop(&mut self, place: Place<'_>, reason: Reason<u64>) {
        let stopped = Stopped::at(place);
        (self.has_stopped, self.incarnation) = (true, place.incarnation);
        match &mut self.state {
            State::Waiting => {
                let opened = Connection::open(&self.request, stopped);
                self.state = opened
                    .map_or_else(State::Failed, |connection| State::Attached(connection.into()));
            }
            State::Attached(connection) => connection.report(stopped, reason),
            State::Failed(_) => {}
        }
    }

    /// Between two steps of the run: stops the followed process if gdb is due, the user interrupts, or the property
    /// fails.
    pub(crate) fn on_moment(&mut self, scene: &dyn Scene, history: &History) {
        // Find the first followed process that has started and not yet ended. A life is its number in the history.
        let mut started = self
            .route
            .incarnations
            .iter()
            .copied()
            .take_while(|incarnation| *incarnation < history.incarnations.len());
        let Some(incarnation) =
            started.find(|incarnation| history.incarnations[*incarnation].end > history.now())
        else {
            return;
        };
        let Some((message, signal, earliest)) = self.reason_to_stop(history) else { return };

        // Stop in the first thread of the process.
        scene.with_machine(history.incarnations[incarnation].node, &mut |machine| {
            let machine = machine.inside();
            let process = history.incarnations[incarnation].process;
            if let Some(thread) = machine.threads().iter().find(|thread| thread.process == process)
            {
                let place = Place {
                    machine,
                    history,
                    incarnation,
                    thread: thread.id,
                    registers: None,
                    earliest,
                };
                place.say(&message);
                self.stop(place, place.signal(signal));
            }
        });
    }

    /// Decides whether to stop between two steps. Returns the message, the signal, and the earliest time to show.
    fn reason_to_stop(&mut self, history: &History) -> Option<(String, Signal, Time)> {
        let is_due = self.is_due(history);
        let wants_stop = match self.connection() {
            Some(connection) => connection.is_interrupted(),
            None if is_due => true,
            None => return None,
        };

        if let Some((moment, property)) = &self.route.failure
            && *moment == history.now()
        {
            let message = format!("is stopped, because \"{property}\" fails now");
            return Some((message, Signal::SIGTRAP, self.request.end));
        }
        if !wants_stop {
            return None;
        }
        let earliest = *self.request.at.first().unwrap_or(&self.request.end);
        Some(("is stopped".into(), Signal::SIGINT, earliest))
    }

    pub(crate) fn on_incident(&mut self, machine: Inside<'_>, number: usize, history: &History) {
        let incident = &history.incidents[number];
        let is_followed =
            self.connection().is_some() && self.route.incarnations.contains(&incident.incarnation);
        if !is_followed && self.route.start != Start::Incident(number) {
            return;
        }
        let signal = match incident.kind {
            Kind::Crash(libc::SIGSEGV) => Signal::SIGSEGV,
            Kind::Crash(libc::SIGABRT) => Signal::SIGABRT,
            Kind::Crash(libc::SIGBUS) => Signal::SIGBUS,
            Kind::Crash(libc::SIGILL) => Signal::SIGILL,
            Kind::Crash(libc::SIGFPE) => Signal::SIGFPE,
            Kind::Crash(_) | Kind::Exit(_) | Kind::Rule(_) => Signal::SIGTRAP,
        };

        let place = Place {
            machine,
            history,
            incarnation: incident.incarnation,
            thread: machine.current(),
            registers: None,
            earliest: Time::ZERO,
        };
        place.say(&incident.kind.describe());
        self.stop(place, place.signal(signal));
    }

    /// Runs the current thread up to a stop that it would also have without gdb.
    pub(crate) fn run(
        &mut self,
        machine: Inside<'_>,
        incarnation: usize,
        history: &History,
    ) -> Stop {
        // Run a process that gdb does not follow without any traps.
        let thread = machine.current();
        let (_, real, _) = machine.thread(thread);
        if !self.route.incarnations.contains(&incarnation) {
            return real.run();
        }

        let place = || Place {
            machine,
            history,
            incarnation,
            thread,
            registers: real.registers(),
            earliest: Time::ZERO,
        };
        // Start gdb if its moment has come.
        if self.is_due(history) {
            place().say("is stopped");
            self.stop(place(), Reason::DoneStep);
        }

        loop {
            // Report what gdb must know first, and then run to the next trap.
            while let Some(reason) = self.pending_stop(place()) {
                self.stop(place(), reason);
            }
            self.last_thread = thread;
            let Some(connection) = self.connection() else { return real.run() };
            match connection.traps().run(thread, real) {
                Hit::Nothing => {}
                Hit::Breakpoint => self.stop(place(), Reason::SwBreak(tid(thread))),
                Hit::Watchpoint(addr, kind) => {
                    self.stop(place(), Reason::Watch { tid: tid(thread), kind, addr })
                }

                // The scheduler has its own breakpoint at this place, so pass the signal on after gdb has seen it.
                Hit::Shared(registers) => {
                    let place = Place { registers: Some(*registers), ..place() };
                    self.stop(place, Reason::SwBreak(tid(thread)));
                    return Stop::Signal(libc::SIGTRAP);
                }

                // Ignore the first timer tick after a stop in gdb, because it has measured the time of that stop.
                Hit::Other(Stop::Signal(libc::SIGSTOP)) if self.has_stopped => {
                    self.has_stopped = false;
                }

                // Forget the thread at a system call, which may be answered much later, just before it runs again.
                Hit::Other(stop) => {
                    self.last_thread = if stop == Stop::Call { 0 } else { thread };
                    return stop;
                }
            }
        }
    }

    /// Returns the stop that gdb must learn of before a thread runs, if there is one.
    fn pending_stop(&mut self, place: Place<'_>) -> Option<Reason<u64>> {
        let is_new_process = self.incarnation != place.incarnation;
        self.incarnation = place.incarnation;
        let last_thread = self.last_thread;
        let connection = self.connection()?;
        let (process, real, _) = place.machine.thread(place.thread);
        let exists = |id| {
            let threads = place.machine.threads();
            threads.iter().any(|thread| thread.process == process && thread.id == id)
        };

        // Stop if the user has pressed Ctrl-C.
        if connection.is_interrupted() {
            place.say("is stopped");
            return Some(place.signal(Signal::SIGINT));
        }

        // Stop if a watched value has changed, and blame the thread that ran last. A new process has new values anyway.
        let traps: &mut Traps = connection.traps();
        let changed = traps.changed_watchpoint(real);
        if is_new_process {
            place.say("takes the place of the one that has ended");
        } else if let Some((addr, kind)) = changed {
            let blamed = if exists(last_thread) { last_thread } else { place.thread };
            return Some(Reason::Watch { tid: tid(blamed), kind, addr });
        }

        // Stop after a single step: when its thread has moved on or has ended, or when the process is a new one.
        let (stepping, from) = traps.step?;
        let is_over =
            if stepping == place.thread { place.registers?.rip != from } else { !exists(stepping) };
        if is_over || is_new_process { Some(place.signal(Signal::SIGTRAP)) } else { None }
    }

    /// After the run: waits until gdb has ended.
    pub(crate) fn finish(self) -> Result<(), String> {
        match self.state {
            State::Waiting => {
                Err("--gdb: the process does not run again after this time; name an earlier one"
                    .into())
            }
            State::Failed(why) => Err(why),
            State::Attached(connection) => connection.close(),
        }
    }
}

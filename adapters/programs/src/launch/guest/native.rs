//! An executable in virtual time: the crate `native` answers its system calls.

use super::{DirtyPages, Guest};
use crate::launch::{dump, loops, opened, threads};
use crate::session::SESSION;
use native::{Choice, Project};
use sim_core::files::FileSystem;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use wasi_host::{Clocks, Input, Turn};

/// A trial start ends after this many turns, even if the program has not waited for input.
const TRIAL_TURNS: usize = 1_000;
/// A trial start also ends if the program sleeps for longer than this, in nanoseconds.
const TRIAL_SLEEP: u64 = 5_000_000;

/// One start in this many has thread switches.
const SWITCHING: u64 = 4;

pub(crate) use native::HOME;

/// Whether executables can run in virtual time here. The error is a sentence if the user can change that.
pub(crate) fn availability() -> Result<(), Option<&'static str>> {
    SESSION
        .native_check
        .get_or_init(native::check)
        .as_ref()
        .copied()
        .map_err(|why| native::IS_SUPPORTED.then_some(why.as_str()))
}

/// An executable with its arguments and its environment.
pub(crate) struct Executable(native::Command, Arc<Project>);

impl Executable {
    pub(crate) fn new(
        path: PathBuf,
        args: Vec<String>,
        env: Vec<OsString>,
        project: Project,
    ) -> Executable {
        Executable(native::Command { path, args, env }, project.into())
    }

    pub(crate) fn start(&self, name: &str, seed: u64) -> Result<Native, String> {
        // We hold the files of the host that the guests have opened.
        super::child::allow_many_pipes();
        let mut machine = native::Machine::start_in(self.1.clone(), &self.0, name, seed)?;
        machine.log_calls(dump::wants_calls());
        if Choice::ThreadSwitches.stream(!seed).below(SWITCHING) == 0 {
            machine.choose(&[Choice::ThreadSwitches]);
        }
        Ok(Native { name: name.into(), loops: 0, machine, refusals: Vec::new(), crash: None })
    }

    /// Starts it once, and returns the files of the host that it loads before it waits for input.
    pub(crate) fn files_at_start(&self) -> Result<Vec<PathBuf>, String> {
        Ok(files_at_start(self.start("n0", 0)?.machine, FileSystem::default()))
    }
}

/// The files of the host that a machine loads before it waits.
pub(crate) fn files_at_start(mut machine: native::Machine, mut files: FileSystem) -> Vec<PathBuf> {
    let mut now = 0;
    for _ in 0..TRIAL_TURNS {
        let turn = machine.turn(Clocks { now, wall: now }, &mut files);
        let Some(wake) = turn.wake.filter(|wake| *wake < now + TRIAL_SLEEP) else { break };
        now = wake;
    }
    machine.host_files().iter().map(PathBuf::from).collect()
}

pub(crate) struct Native {
    name: String,
    machine: native::Machine,
    refusals: Vec<String>,
    crash: Option<String>,
    /// The number of loops that it interrupts.
    loops: usize,
}

impl Guest for Native {
    fn turn(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) -> Turn {
        match input {
            Input::Line(line) => {
                [line, "\n"].iter().for_each(|text| self.machine.feed(text.as_bytes()))
            }
            Input::Synced(sync) => self.machine.synced(sync),
            Input::Time => {}
        }
        if let Some(loops) = loops::due(clocks.now, &mut self.loops) {
            self.machine.interrupt_loops(&loops);
        }
        let turn = self.machine.turn(clocks, files);
        loops::observe(&turn, clocks.now);
        opened::observe(&turn);
        if let Some((_, crash)) = turn.crashes.last() {
            self.crash = Some(threads::line(crash));
        }
        let native::Turn { stdout, stderr, refusals, notes, wake, end, .. } = turn;
        self.refusals.extend(refusals.into_iter().chain(notes));
        dump::write_calls(&self.name, &mut self.machine);
        Turn { stdout, stderr, wake, end }
    }

    fn take_refusals(&mut self) -> Vec<String> {
        std::mem::take(&mut self.refusals)
    }

    fn threads(&self) -> Vec<String> {
        threads::describe(&self.machine, None)
    }

    fn crash(&self) -> Option<String> {
        self.crash.clone()
    }

    fn machine(&mut self) -> Option<&mut native::Machine> {
        Some(&mut self.machine)
    }

    fn dirty_pages(&self) -> Option<DirtyPages> {
        let unwritten = self.machine.unwritten();
        Some(Box::new(move |files| unwritten.write_to(files)))
    }
}

// Reports state one limit for all programs.
const _: () = assert!(
    native::MAX_MEMORY == wasi_host::MAX_MEMORY && native::MAX_OUTPUT == wasi_host::MAX_OUTPUT
);

//! WASI preview 1 on simulated clocks, random numbers and files. It knows no engine, only numbers and memory.
//!
//! A call that must wait returns [`Stop::Wait`]. The engine then ends the turn, and repeats the call in the next one.

mod descriptors;
mod disk;
mod errno;
mod functions;
mod memory;
mod paths;
mod process;
mod streams;
mod time;
mod transfer;

pub(crate) use functions::{Arguments, Function};

use crate::{Clocks, End, Input, Turn};
use descriptors::Descriptors;
use disk::Disk;
use errno::Errno;
use memory::Memory;
use sim_core::Rng;
use sim_core::files::FileSystem;
use streams::Streams;
use time::Time;

/// The work of a call, in addition to one unit for each byte that it handles.
const CALL_WORK: u64 = 500;

/// Why a call does not return to the module.
#[derive(Debug)]
pub(crate) enum Stop {
    Wait,
    End(End),
}

/// Why a call does not succeed.
enum Failure {
    Error(Errno),
    Stop(Stop),
}

type Outcome<T = ()> = Result<T, Failure>;

const WAIT: Outcome = Err(Failure::Stop(Stop::Wait));

impl<E: Into<Errno>> From<E> for Failure {
    fn from(error: E) -> Failure {
        Failure::Error(error.into())
    }
}

impl From<End> for Failure {
    fn from(end: End) -> Failure {
        Failure::Stop(Stop::End(end))
    }
}

/// The work of the calls in one turn. The engine counts the work of the module's own code.
struct Work {
    done: u64,
    max: u64,
}

impl Work {
    fn add(&mut self, work: u64) -> Outcome {
        self.done = self.done.saturating_add(work);
        if self.done > self.max { Err(End::NeverWaits.into()) } else { Ok(()) }
    }
}

/// The operating system of one process.
pub(crate) struct Host {
    arguments: Vec<String>,
    random: Rng,
    time: Time,
    streams: Streams,
    descriptors: Descriptors,
    disk: Disk,
    work: Work,
    /// Whether the current call is complete except for its syncs.
    waits_for_disk: bool,
}

impl Host {
    pub(crate) fn new(arguments: &[String], seed: u64, max_work: u64) -> Host {
        Host {
            arguments: arguments.to_vec(),
            random: Rng::named(seed, 0),
            time: Time::default(),
            streams: Streams::default(),
            descriptors: Descriptors::new(),
            disk: Disk::default(),
            work: Work { done: 0, max: max_work },
            waits_for_disk: false,
        }
    }

    /// The maximum work of one turn.
    pub(crate) fn max_work(&self) -> u64 {
        self.work.max
    }

    /// Starts a turn. The host keeps the files until [`finish`](Host::finish), because an engine cannot borrow them.
    pub(crate) fn begin(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) {
        std::mem::swap(&mut self.disk.files, files);
        self.time.begin(clocks, matches!(input, Input::Line(_)));
        // The process did not ask for this wait, so it must not hide an endless loop.
        if !self.disk.is_writing_back() {
            self.work.done = 0;
        }
        match input {
            Input::Time => {}
            Input::Line(line) => self.streams.receive(line),
            Input::Synced(number) => self.disk.end_sync(number),
        }
    }

    /// Ends a turn, and gives the files back.
    pub(crate) fn finish(&mut self, stop: Stop, files: &mut FileSystem) -> Turn {
        std::mem::swap(&mut self.disk.files, files);
        let (stdout, stderr) = self.streams.take_output();
        match stop {
            Stop::Wait => Turn { stdout, stderr, wake: self.time.wake(), end: None },
            Stop::End(end) => Turn { stdout, stderr, wake: None, end: Some(end) },
        }
    }

    /// Carries out a call, and returns its error number.
    pub(crate) fn call(
        &mut self,
        function: &Function,
        arguments: Arguments,
        memory: &mut [u8],
    ) -> Result<i32, Stop> {
        if !self.waits_for_disk {
            let outcome = self.work.add(CALL_WORK);
            match outcome.and_then(|()| (function.run)(self, &mut Memory(memory), arguments)) {
                Ok(()) => self.disk.write_back_if_needed(),
                Err(Failure::Error(errno)) => return Ok(errno as i32),
                Err(Failure::Stop(stop)) => return Err(stop),
            }
        }
        self.waits_for_disk = self.disk.is_syncing();
        if self.waits_for_disk { Err(Stop::Wait) } else { Ok(0) }
    }
}

#[cfg(test)]
mod tests;

//! A running program. It has one operation, a *turn*: it gets its clocks and at most one line, and runs until it must
//! wait.
//!
//! | module | how a program takes its turns |
//! |---|---|
//! | `wasi_host` | as WebAssembly, with simulated files |
//! | `lock_step` | in its own interpreter, with a launcher that replaces clocks, timers and random numbers |
//! | `real_time` | as it is; the simulation waits for the real clock |
//! | `child` | the process under the last two |
//! | `stuck` | turns that reach a limit |

#[cfg_attr(not(unix), path = "guest/no_child.rs")]
mod child;
mod lock_step;
mod real_time;
mod stuck;

pub use child::output_of;
pub use lock_step::{Interpreter, Language};
pub use real_time::Tapes;
pub use stuck::is_stuck;

use crate::options::Options;
use crate::program::{self, Form, Program};
use child::Child;
use lock_step::LockStep;
use real_time::{Pace, RealTime};
use sim_core::NodeId;
use sim_core::files::FileSystem;
use std::path::PathBuf;
use std::process::Command;
use std::rc::Rc;
use std::sync::Arc;
use stuck::Watched;
use tempfile::TempDir;
use wasi_host::{Clocks, End, Input, Instance, MOST_MEMORY, MOST_OUTPUT, Turn};

pub trait Guest {
    fn turn(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) -> Turn;

    /// Stops it until its next turn.
    fn pause(&mut self) {}

    /// Whether it asks for turns to look for output, and not for a timer of the program.
    fn is_polled(&self) -> bool {
        false
    }
}

impl Guest for Instance {
    fn turn(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) -> Turn {
        Instance::turn(self, clocks, input, files)
    }
}

/// How a program ended, as the rest of a sentence about its node.
pub fn describe(end: &End, when: &str) -> String {
    match end {
        End::Exited(lock_step::UNSUPPORTED) => {
            format!(
                "used something that cannot run in virtual time{when}. Test it with `--real-time`"
            )
        }
        End::Exited(0) => format!("exited{when}. A node must read its input until it is killed"),
        End::Exited(code) => format!("exited with code {code}{when}"),
        End::Crashed(why) => format!("crashed{when}: {why}"),
        End::NeverWaits => format!(
            "never waits{when}. Time passes only while a program sleeps, or waits for input or for a timer. Look \
             for an endless loop, or for a loop that polls without a sleep"
        ),
        End::OutOfMemory => format!("needs more than {} MiB of memory{when}", MOST_MEMORY >> 20),
        End::TooMuchOutput => {
            format!("wrote more than {} MiB without waiting{when}", MOST_OUTPUT >> 20)
        }
    }
}

/// Where the programs of one run start.
pub struct Stage {
    program: Result<Arc<Program>, String>,
    /// The hash of everything that determines the run.
    name: u64,
    /// The real files of the run. Each node has its own directory, which survives its crashes.
    directory: Option<TempDir>,
    /// For a run in real time.
    pace: Option<Rc<Pace>>,
}

impl Default for Stage {
    fn default() -> Self {
        Stage {
            program: Err("a program runs only in a scenario".into()),
            name: 0,
            directory: None,
            pace: None,
        }
    }
}

impl Stage {
    pub fn new(options: &Options, name: u64) -> Stage {
        let program = program::load(options);
        let pace = match program.as_ref().map(|program| &program.form) {
            Ok(Form::RealTime { tapes, .. }) => Some(Rc::new(Pace::new(tapes.clone(), name))),
            _ => None,
        };
        Stage { program, name, directory: None, pace }
    }

    pub fn is_real_time(&self) -> bool {
        self.pace.is_some()
    }

    pub fn start(&mut self, node: NodeId, seed: u64) -> Result<Box<dyn Guest>, String> {
        let program = self.program.clone()?;
        let args = &program.options.args;
        Ok(match &program.form {
            Form::Wasi(module) => {
                let instance = module.start(&[&["node".into()], &args[..]].concat(), seed);
                Box::new(Watched::new(instance, (self.name, seed)))
            }
            Form::LockStep(interpreter) => {
                let (directory, home) = self.directories(node)?;
                let mut command = interpreter.command(&directory, seed)?;
                command.arg(&program.path).args(args).current_dir(home);
                let process = LockStep::new(Child::start(command, &directory)?, seed);
                Box::new(Watched::new(process, (self.name, seed)))
            }
            Form::RealTime { interpreter, .. } => {
                let (directory, home) = self.directories(node)?;
                let mut command = Command::new(interpreter.as_ref().unwrap_or(&program.path));
                command
                    .args(interpreter.as_ref().map(|_| &program.path))
                    .args(args)
                    .current_dir(home);
                let pace = self.pace.clone().expect("set for this form");
                Box::new(RealTime::start(|| Child::start(command, &directory), pace)?)
            }
        })
    }

    /// The directory of the run, and that of a node inside it.
    fn directories(&mut self, node: NodeId) -> Result<(PathBuf, PathBuf), String> {
        let wrong = |why| format!("cannot create a temporary directory: {why}");
        let directory = match self.directory.take() {
            Some(directory) => directory,
            None => TempDir::with_prefix("splitbrain-").map_err(wrong)?,
        };
        let directory = self.directory.insert(directory).path();
        let home = directory.join(node.to_string());
        std::fs::create_dir_all(&home).map_err(wrong)?;
        Ok((directory.to_owned(), home))
    }

    /// Ends the run.
    pub fn close(self, has_failed: bool) {
        self.pace.iter().for_each(|pace| pace.keep(has_failed));
    }
}

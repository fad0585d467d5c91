//! Starts the programs of one run, each in its own directory.

use crate::launch::guest::{Child, DirtyPages, Guest, LockStep, Pace, RealTime, Watched};
use crate::launch::options::Options;
use crate::launch::program::{self, Form, Program};
use sim_core::NodeId;
use sim_core::sorted::VecMap;
use std::path::PathBuf;
use std::process::Command;
use std::rc::Rc;
use std::sync::Arc;
use tempfile::TempDir;

/// Where the programs of one run start.
pub(crate) struct Stage {
    program: Result<Arc<Program>, String>,
    /// The hash of everything that determines the run.
    name: u64,
    /// The real files of the run. Each node has its own directory, which survives its crashes.
    directory: Option<TempDir>,
    /// For a run in real time.
    pace: Option<Rc<Pace>>,
    /// What each killed program has left for the next start of its node.
    pub dirty_pages: VecMap<NodeId, DirtyPages>,
}

impl Default for Stage {
    fn default() -> Self {
        Stage {
            program: Err("a program runs only in a scenario".into()),
            name: 0,
            directory: None,
            pace: None,
            dirty_pages: VecMap::new(),
        }
    }
}

impl Stage {
    pub(crate) fn new(options: &Options, name: u64) -> Stage {
        let program = program::load(options);
        let pace = match program.as_ref().map(|program| &program.form) {
            Ok(Form::RealTime { tapes, .. }) => Some(Rc::new(Pace::new(tapes.clone(), name))),
            _ => None,
        };
        Stage { program, name, pace, ..Stage::default() }
    }

    pub(crate) fn is_real_time(&self) -> bool {
        self.pace.is_some()
    }

    pub(crate) fn has_real_files(&self) -> bool {
        self.directory.is_some()
    }

    /// Why the program does not run in the way that was asked for.
    pub(crate) fn fallback(&self) -> Option<String> {
        self.program.as_ref().ok()?.fallback.clone()
    }

    /// Starts the program of one node with the engine for which it was prepared.
    pub(crate) fn start(&mut self, node: NodeId, seed: u64) -> Result<Box<dyn Guest>, String> {
        let program = self.program.clone()?;
        Ok(match &program.form {
            // These two engines have simulated files.
            Form::Native(executable) => Box::new(Watched::new(
                executable.start(&node.to_string(), seed)?,
                (self.name, seed),
            )),
            Form::Wasi(module) => {
                let instance =
                    module.start(&[&["node".into()], &program.options.args[..]].concat(), seed);
                Box::new(Watched::new(instance, (self.name, seed)))
            }

            // These two start a process of the host, in a real directory of the node.
            Form::LockStep(interpreter) => {
                let (directory, home) = self.directories(node)?;
                let mut command = interpreter.command(&directory, seed)?;
                program.place(command.arg(&program.path), &home);
                let process = LockStep::new(Child::start(command, &directory)?, seed);
                Box::new(Watched::new(process, (self.name, seed)))
            }

            Form::RealTime { interpreter, .. } => {
                let (directory, home) = self.directories(node)?;
                let mut command = Command::new(interpreter.as_ref().unwrap_or(&program.path));
                if interpreter.is_some() {
                    command.arg(&program.path);
                }
                program.place(command.env_clear(), &home);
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
    pub(crate) fn close(self, has_failed: bool) {
        self.pace.iter().for_each(|pace| pace.keep(has_failed));
    }
}

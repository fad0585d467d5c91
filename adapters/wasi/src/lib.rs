//! Runs a WASI module (preview 1) in virtual time. Its clocks, random numbers and files are simulated.
//!
//! `host` answers the calls of a module, and sees only numbers and memory. `engine` executes its code.
//!
//! There are two engines, the interpreter wasmi and the optional compiler wasmtime, which must give the same runs.

mod engine;
mod host;

use engine::{Process, Program};
use host::Host;
use sim_core::files::FileSystem;
pub use sim_core::foreign::guest::{Clocks, End};

/// The maximum memory of an instance, in bytes.
pub const MAX_MEMORY: u64 = 1 << 30;
/// The maximum number of bytes that one turn writes to standard output.
pub const MAX_OUTPUT: usize = 64 << 20;
/// The maximum work of one turn. One unit is roughly one instruction. Go needs about half of this to build 100,000
/// small maps and encode them as 6 MB of JSON.
pub const MAX_WORK: u64 = 8_000_000_000;

/// What executes the code of a module.
///
/// All engines give the same turns, with two exceptions: they stop an endless loop and a very deep recursion at
/// different points.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Engine {
    /// An interpreter. It loads a module quickly.
    #[cfg_attr(not(feature = "wasmtime"), default)]
    Wasmi,
    /// A compiler. It needs seconds to load a module, which then runs faster. It is the default if it is built.
    #[cfg(feature = "wasmtime")]
    #[default]
    Wasmtime,
}

/// A module that is ready to start. All nodes and threads share it.
pub struct Module {
    program: Box<dyn Program>,
    max_work: u64,
}

impl Module {
    /// Validates and translates a module.
    ///
    /// # Errors
    ///
    /// Why it cannot run, as the rest of a sentence that starts with the name of its file.
    pub fn load(bytes: &[u8]) -> Result<Module, String> {
        Module::load_with(bytes, Engine::default())
    }

    /// Validates and translates a module for this engine.
    ///
    /// # Errors
    ///
    /// The same as for [`load`](Module::load).
    pub fn load_with(bytes: &[u8], engine: Engine) -> Result<Module, String> {
        Ok(Module { program: engine::load(bytes, engine)?, max_work: MAX_WORK })
    }

    /// Replaces the limit [`MAX_WORK`]. With a low limit, a test of an endless loop ends quickly.
    #[must_use]
    pub fn with_max_work(self, max_work: u64) -> Module {
        Module { max_work, ..self }
    }

    /// Prepares a process with these arguments, of which the first is its name. The first turn starts it.
    pub fn start(&self, arguments: &[String], seed: u64) -> Instance {
        Instance(self.program.start(Host::new(arguments, seed, self.max_work)))
    }
}

/// A running module.
pub struct Instance(Result<Box<dyn Process>, End>);

impl Instance {
    /// Lets the module run until it must wait. After its end, each turn only repeats that end.
    pub fn turn(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) -> Turn {
        let turn = match &mut self.0 {
            Ok(process) => process.turn(clocks, input, files),
            Err(end) => Turn { end: Some(end.clone()), ..Turn::default() },
        };
        if let Some(end) = &turn.end {
            self.0 = Err(end.clone());
        }
        turn
    }
}

/// Why a turn starts.
#[derive(Clone, Copy, Debug)]
pub enum Input<'a> {
    /// The process starts, or time has passed.
    Time,
    /// A line arrives on standard input. It has no line break yet.
    Line(&'a str),
    /// The sync with this number has ended.
    Synced(u64),
}

/// What a process did until it had to wait.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Turn {
    /// The bytes that it wrote to standard output.
    pub stdout: Vec<u8>,
    /// The bytes that it wrote to standard error. Of more than 128 KiB, only the start and the end are kept.
    pub stderr: Vec<u8>,
    /// When it needs the next turn even without input, on its monotonic clock.
    pub wake: Option<u64>,
    /// Why it gets no further turn.
    pub end: Option<End>,
}

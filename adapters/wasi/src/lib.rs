//! Runs a WASI module (preview 1) in virtual time. Its clocks, random numbers and files are simulated.

use sim_core::files::FileSystem;

/// The maximum memory of an instance, in bytes.
pub const MOST_MEMORY: u64 = 1 << 30;
/// The maximum number of bytes that one turn writes to standard output.
pub const MOST_OUTPUT: usize = 64 << 20;

/// A module that is ready to start. All nodes and threads share it.
pub struct Module;

impl Module {
    /// Validates and translates a module.
    ///
    /// # Errors
    ///
    /// Why it cannot run, as the rest of a sentence that starts with the name of its file.
    pub fn load(_bytes: &[u8]) -> Result<Module, String> {
        Err("cannot run".into())
    }

    /// Prepares a process with these arguments, of which the first is its name. The first turn starts it.
    pub fn start(&self, _arguments: &[String], _seed: u64) -> Instance {
        Instance
    }
}

/// A running module.
pub struct Instance;

impl Instance {
    /// Lets the module run until it must wait.
    pub fn turn(&mut self, _clocks: Clocks, _input: Input<'_>, _files: &mut FileSystem) -> Turn {
        Turn::default()
    }
}

/// The clocks of a machine, in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub struct Clocks {
    /// The monotonic clock. It can be 0.
    pub now: u64,
    /// The time since 1970. It can jump.
    pub wall: u64,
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
    /// The bytes that it wrote to standard error.
    pub stderr: Vec<u8>,
    /// When it needs the next turn even without input, on its monotonic clock.
    pub wake: Option<u64>,
    /// Why it gets no further turn.
    pub end: Option<End>,
}

/// How a process ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// It exited with this code.
    Exited(i32),
    /// It was stopped, for a reason such as "integer divide by zero".
    Crashed(String),
    /// It did not wait within the limit of one turn.
    NeverWaits,
    /// It needed more than [`MOST_MEMORY`].
    OutOfMemory,
    /// It wrote more than [`MOST_OUTPUT`].
    TooMuchOutput,
}

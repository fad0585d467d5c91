//! Runs unchanged Linux executables in virtual time. Their threads, clocks, random numbers, files and sockets
//! are simulated.
//!
//! A *guest* is a real process under `ptrace`. A seccomp filter stops it at each system call, and this crate answers
//! the call in the place of the kernel. Only one thread runs at a time, from one call to the next, and the seed chooses
//! it. So a run depends only on the seed and on the input.
//!
//! | module | its job |
//! |---|---|
//! | `abi` | the types of arguments, errors and structs that guests exchange with the kernel |
//! | `real` | the real processes: their start, their registers and their memory. `real/sys.rs` has all unsafe code |
//! | `kernel` | the state of the simulated kernel, and its scheduler |
//! | `calls` | the system calls, with one file for each group |
//! | `host_limit` | notices that the host has killed or refused a process |
//! | `project` `probe` | the fixed path of the user's files; what a debugger sees |
//!
//! - Nothing of the host may leak into a run, or a seed would not replay elsewhere. A guest reaches the real kernel
//!   only to manage its own memory, and sees nothing of the host except its files. Its real process ids and signals
//!   never leave `real`.
//! - A machine may be harsh, but only in ways that Linux can be, or it would report bugs that cannot happen. Where
//!   Linux may behave in several ways, as with short reads, add a `Choice`. Users can then switch it off, and a
//!   counterexample can name it.
//! - Disk semantics only decide what survives a fault. So seeds with different semantics can share one snapshot after
//!   startup.
//! - After a change of the machine or of the random faults, run the tests of `tests/programs/collection/`. Its faulty
//!   servers must still be caught, and its correct ones must still pass.

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[doc(hidden)]
mod abi;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod calls;
mod choice;
mod container;
#[doc(hidden)]
pub mod host_limit;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod kernel;
#[cfg_attr(not(all(target_os = "linux", target_arch = "x86_64")), path = "no_machine.rs")]
mod machine;
mod point;
mod port;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub mod probe;
mod project;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[doc(hidden)]
mod real;

pub use choice::Choice;
pub use container::{Container, Content, Exec, Image, ImageFile, Lease, Mount, Runtime};
pub use point::{Call, Point, Side, Transfer};
pub use port::Port;
pub use project::{HERE, Project};
pub use sim_core::foreign::guest::{Clocks, End};

use sim_core::NodeId;
use sockets::Packet;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

pub use machine::{Edits, Snapshot, Volumes, names_in};
pub use machine::{Machine, Unwritten, check};

/// Whether machines can start on this platform.
pub const IS_SUPPORTED: bool = cfg!(all(target_os = "linux", target_arch = "x86_64"));

/// The directory in which a program starts. It is on the simulated disk.
pub const HOME: &str = "/data";

/// A directory that the simulated disk has from the first turn on. `/dev/shm` leads to it.
pub const SHARED_MEMORY: &str = "/shm";

/// The directory of the files that [`Machine::provide`] adds.
pub const PROVIDED: &str = "/run/splitbrain";

/// The monotonic clock of a new machine, in nanoseconds. Programs subtract timeouts from it.
pub const UPTIME: u64 = 1_000_000_000_000;
/// The default for the CPU time that a thread may use between two calls.
pub const CPU_LIMIT: sim_core::Span = sim_core::Span::secs(5);

/// The maximum memory of all processes of a machine, in bytes.
pub const MAX_MEMORY: u64 = 1 << 30;
/// The maximum number of bytes that one turn writes to standard output.
pub const MAX_OUTPUT: usize = 64 << 20;
/// The maximum memory of the [log of calls](Machine::log_calls) of a machine, in bytes.
pub const MAX_CALL_LOG: usize = 8 << 20;
/// The maximum length of a [line of rules](Turn::rules), in bytes. A longer line is cut to one byte more than this.
pub const LONGEST_RULE: usize = 1 << 20;

/// How the machines of a thread learn the status of the host's files.
#[derive(Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum HostFiles {
    /// They ask the host each time. This is the default.
    Ask,
    /// They ask only once for each path, and also use the answers of earlier machines.
    Remember,
    /// The same, but without the answers of earlier machines.
    RememberAnew,
}

/// An interpreter looks at the same thousands of files at each restart, and guests cannot change them. So a caller
/// that knows that the host does not change them either can save these calls.
pub fn remember_host_files(_how: HostFiles) {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    kernel::lower::remember(_how);
}

/// Gets the name of a machine, and its busiest thread.
type SpinWatcher = Box<dyn Fn(&str, &ThreadReport) + Send + Sync>;

static SPIN_WATCHER: std::sync::OnceLock<SpinWatcher> = std::sync::OnceLock::new();

/// Sets what is called when a machine has used much real CPU time without a moment of rest, even during a turn.
pub fn watch_spins(watcher: SpinWatcher) {
    let _ = SPIN_WATCHER.set(watcher);
}

/// What a machine runs.
#[derive(Clone, Debug, Hash)]
pub struct Command {
    /// The absolute path of an executable, or of a script with an interpreter in its first line.
    pub path: PathBuf,
    /// The arguments, without the name of the program.
    pub args: Vec<String>,
    /// All variables of the environment, as `NAME=VALUE`.
    pub env: Vec<OsString>,
}

/// A program of a machine, with the processes that it starts.
pub type Job = i32;

/// What an operator [sends](Machine::signal) to a job.
#[non_exhaustive]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Signal {
    /// `SIGTERM` for its first process. If that has ended: for its processes without a parent.
    Terminate,
    /// `SIGKILL` for all its processes.
    Kill,
    /// `SIGSTOP` for all its processes. The kernel still accepts their connections and buffers their data.
    Stop,
    /// `SIGCONT` for all its processes.
    Continue,
}

/// The place of a machine in the simulated network.
#[derive(Clone, Copy, Debug, Hash)]
pub struct Host {
    /// Its node or client.
    pub id: NodeId,
    /// The number of nodes.
    pub nodes: u32,
    /// The number of clients.
    pub clients: u32,
    /// The number of its processors. None: the seed chooses it.
    pub processors: Option<u32>,
}

/// What a machine did in one turn.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Turn {
    /// The bytes that it wrote to standard output.
    pub stdout: Vec<u8>,
    /// The bytes that it wrote to standard error. Of several MiB, only the last ones are kept.
    pub stderr: Vec<u8>,
    /// What it was refused for the first time, although Linux would allow it. Each continues a sentence about the
    /// machine, such as "called `bpf`, which is not simulated, and got ENOSYS".
    pub refusals: Vec<String>,
    /// What else its user should know. It has the same form, but explains no failure.
    pub notes: Vec<String>,
    /// What a program has tried that cannot work here, so that the rest of the run shows nothing. It has the same form.
    pub obstacle: Option<String>,
    /// What each job besides the main one wrote to its two streams.
    pub logs: BTreeMap<Job, Vec<u8>>,
    /// Those of these jobs that have ended.
    pub exits: Vec<(Job, End)>,
    /// The lines that its programs wrote to the files of `/dev/rules`, without their line ends.
    pub rules: Vec<Vec<u8>>,
    /// What its test commands have done, if it [observes them](Machine::observe_tests).
    pub test_events: Vec<(Job, TestEvent)>,
    /// The packets for other machines.
    pub packets: Vec<(NodeId, Packet)>,
    /// Whether it has opened a port for other machines.
    pub has_listened: bool,
    /// The ports that it has opened for the first time.
    pub opened_ports: Vec<Port>,
    /// The ports that it has sought at localhost.
    pub sought_ports: Vec<Port>,
    /// All its open ports on a shared localhost, if they have changed.
    pub held_ports: Option<Vec<Port>>,
    /// Whether a call has failed because of a fault of the disk.
    pub found_disk_full: bool,
    /// How, if it has only written a part or could not sync. It continues a sentence about the machine.
    pub disk_trouble: Option<String>,
    /// The [crash point](Machine::end_turns_at_crash_points) at which it ended, such as "after sync log-*".
    pub crash_point: Option<String>,
    /// The same point as a value.
    pub point: Option<Point>,
    /// The names for which `stop_processes` has found no process.
    pub missing_processes: Vec<String>,
    /// If processes have started a program or ended: the names of all programs that run now, each with its job.
    pub programs: Option<Vec<(Job, String)>>,
    /// The jobs of `exits` that have died of SIGSEGV.
    pub segfaults: Vec<Job>,
    /// The processes that have crashed, each with its job and a line about its stack.
    pub crashes: Vec<(Job, String)>,
    /// The files of the project and of mounts that it has used for the first time, by their real paths.
    pub opened: Vec<String>,
    /// The choices that have changed an answer for the first time.
    pub choices: Vec<Choice>,
    /// Its last short read: the bytes that the call has returned, and those that it could have returned.
    pub short_read: Option<(usize, usize)>,
    /// With [`End::NeverWaits`]: the loop that may only have waited. See [`Machine::interrupt_loops`].
    pub endless_loop: Option<Loop>,
    /// The busiest thread, each time that the machine has done much work without a moment of rest. This counts only
    /// simulated work, so it does not depend on the host.
    pub spinning: Option<Box<ThreadReport>>,
    /// When it needs the next turn even without input, on its monotonic clock.
    pub wake: Option<u64>,
    /// Why it gets no further turn.
    pub end: Option<End>,
}

/// Something that a test command has done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TestEvent {
    /// It has reached another machine or a shared volume, or has read what such a command has written.
    Reached,
    /// It has written the line with this index in [`Turn::rules`].
    Rule(usize),
    /// A part of a pipe has ended.
    PartEnded(PipePart),
}

/// A process that the shell of a test command has connected to a pipe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PipePart {
    /// The process that has started it. All parts of a pipe have the same one.
    pub shell: i32,
    /// The number of the pipe that is its standard input.
    pub reads: Option<u64>,
    /// The number of the pipe that is its standard output.
    pub writes: Option<u64>,
    /// Its arguments, starting with the name of its program. A subshell may have none.
    pub words: Vec<String>,
    /// How it has ended.
    pub end: End,
    /// Whether it has died of `SIGPIPE`.
    pub has_lost_reader: bool,
    /// Whether the output of its shell goes to a pipe too, as within `$(…)`.
    pub is_captured: bool,
}

/// An instruction of a loop in a file of the host.
#[non_exhaustive]
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Loop {
    path: String,
    offset: u64,
    code: [u8; 8],
    /// The name of the thread that was in the loop.
    thread: [u8; 16],
}

/// What a thread does. It prints as a sentence, such as `thread "main" (1042) waits in pause()`.
#[non_exhaustive]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ThreadReport {
    /// The name of the thread, with escapes for bytes that are not printable ASCII.
    pub name: String,
    /// The simulated id of its process.
    pub process: i32,
    /// Its own simulated id.
    pub id: i32,
    /// Continues a sentence about the thread, such as "waits in pause()".
    pub activity: String,
    /// If it waits in a call: since when, as [`Clocks::now`].
    pub waits_since: Option<u64>,
}

impl std::fmt::Display for ThreadReport {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(to, "thread \"{}\" ({}) {}", self.name, self.id, self.activity)
    }
}

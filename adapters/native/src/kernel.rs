//! The state of the simulated kernel of one machine.
//!
//! | module | its job |
//! |---|---|
//! | `scheduler` `slice` | which thread runs next; what happens while it runs |
//! | `spins` | names a thread that keeps its machine from resting |
//! | `instructions` | the instructions that read the real world without a call |
//! | `thread` `process` `signals` | threads and what they wait for; processes; the way of a signal |
//! | `jobs` `stops` | the start and the end of the programs of the machine; stopped processes |
//! | `test_commands` | whether a test has reached the system, and how the parts of its pipes have ended |
//! | `clock` `timers` | the clocks; timers that send signals or make a descriptor ready |
//! | `descriptor` `pipe` | what a descriptor refers to; pipes |
//! | `socket` `network` | a socket; the way of its packets |
//! | `paths` `pseudo_files` | what a path leads to; the files of `/dev`, `/etc`, `/proc` and `/sys` |
//! | `lower` `overlay` | the files of the host or of an image; how guests change them |
//! | `localhost` `leases` | the ports that several machines share; the addresses that move between containers |
//! | `loader` | the lookups of libraries that depend on the processor |
//! | `checkout` | the user's own files, which look the same on every computer |
//! | `container` `user` | the start of a command in a container; the ids of a process |
//! | `name_server` `aio` `rules` | host names; asynchronous requests; the device for the rules of programs |
//! | `disk` `mapped` | changes of the simulated disk; files that are mapped into memory |
//! | `status` `locks` | what `stat` shows of a file; locks on files |
//! | `inotify` `identity` | watches on files; what locks and watches refer to |
//! | `volumes` | the files that several machines share |
//! | `breakpoints` | switches threads between two calls |
//! | `choices` | which of Linux's legal answers the machine may give |
//! | `epoll` `segments` | instances of `epoll`; the shared memory of System V |
//! | `snapshot` `edits` | copies of the machine; the record of what a turn does to the disk |
//! | `log` `crash_points` | the log of system calls; the moments at which a crash is worth trying |

pub mod aio;
mod breakpoints;
mod checkout;
mod choices;
pub mod clock;
mod container;
pub mod crash_points;
pub mod descriptor;
mod disk;
mod edits;
pub mod epoll;
mod identity;
pub mod inotify;
mod instructions;
mod jobs;
mod leases;
mod loader;
mod localhost;
pub mod locks;
pub mod log;
pub mod lower;
pub mod mapped;
mod name_server;
pub mod network;
pub mod overlay;
pub mod paths;
pub mod pipe;
pub mod process;
pub mod pseudo_files;
pub mod rules;
mod scheduler;
pub mod segments;
pub mod signals;
mod slice;
mod snapshot;
pub mod socket;
mod spins;
pub mod status;
mod stops;
pub mod test_commands;
pub mod thread;
pub mod timers;
pub mod user;
mod volumes;

pub use edits::Edits;
pub use mapped::Unwritten;
pub use snapshot::Snapshot;
pub use volumes::Volumes;

use crate::abi::*;
use crate::real::{Core, Memory, Shared};
use crate::{Choice, Clocks, End, Host, Signal, ThreadReport, Turn, host_limit};
use clock::Clock;
use crash_points::CrashPoints;
use edits::Files;
use locks::Lock;
use log::Log;
use mapped::Mapped;
use network::Network;
use overlay::Overlay;
use pipe::Pipe;
use process::Process;
use rules::Rules;
use scheduler::Scheduler;
use segments::Segment;
use sim_core::Rng;
use sim_core::files::{FileId, FileSystem};
use sim_core::sorted::{VecMap, VecSet};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use thread::Thread;
use timers::{Timer, TimerKey};

/// The result of a call, or why it has none.
pub type Result<T = i64> = std::result::Result<T, Error>;

/// The id of a thread. A process has that of its first thread.
pub type Id = i32;

/// The most refusals that are reported for a machine.
const MAX_REFUSALS: usize = 20;

pub fn require(condition: bool, error: Error) -> Result<()> {
    if condition { Ok(()) } else { Err(error) }
}

pub struct Kernel {
    pub name: String,
    pub clock: Clock,
    /// The random numbers that guests get.
    pub entropy: Rng,
    scheduler: Scheduler,
    pub threads: VecMap<Id, Thread>,
    pub processes: VecMap<Id, Process>,
    /// The thread that runs, or whose call is being answered.
    pub current: Id,
    /// The process with which the machine ends.
    main: Option<Id>,
    /// The other running jobs, each with the first failure of a process that nothing waited for.
    jobs: VecMap<Id, Option<c_int>>,
    /// The running jobs that end with their first process. They are not in `jobs`.
    tests: VecSet<Id>,
    /// None unless it is the machine of the tests.
    pub test_commands: Option<test_commands::TestCommands>,
    /// The process with which a container ends, and the signal that asks it to stop.
    service: Option<(Id, c_int)>,
    /// The commands of the container that the next turn loads.
    unloaded: Vec<(Id, crate::Exec)>,
    /// The signals for the next turn.
    pub job_signals: Vec<(Id, Signal, Option<String>)>,
    last_id: Id,
    pub timers: VecMap<TimerKey, Timer>,
    pub locks: Vec<Lock>,
    awaits_shared_lock: bool,
    pub watchers: inotify::Watchers,
    /// The copies of lower files, each with the identity of its original.
    copies: VecMap<FileId, identity::Identity>,
    pub segments: Vec<Segment>,
    pub network: Network,
    /// Numbers events in their order.
    pub stamps: u64,
    /// Whether something has changed for which a thread may wait.
    has_changed: bool,
    stdin: Rc<RefCell<Pipe>>,
    /// The simulated disk during a turn.
    pub files: Files,
    /// The bytes that the disk has taken since its room was counted.
    uncounted: u64,
    /// The syncs that have ended since the last turn.
    pub synced: Vec<u64>,
    /// The open files whose next sync must report an error, by their ids.
    owed_errors: Vec<u64>,
    mapped: VecMap<FileId, Mapped>,
    /// If the program lies below `/data` on the host: the entry of `/data` that contains it.
    own_folder: Option<String>,
    pub overlay: Overlay,
    pub project: std::sync::Arc<crate::Project>,
    pub probe: Option<Rc<dyn crate::probe::Probe>>,
    /// The texts of further pseudo-files, by name.
    pub provided: VecMap<&'static str, &'static str>,
    pub ends_turns_at_lines: bool,
    /// The most real work of one slice.
    pub cpu_limit: sim_core::Span,
    /// Whether the input of the machine passes as a terminal.
    pub has_terminal_input: bool,
    /// What is written to a file whose path ends like this is also output.
    pub log_ending: Option<String>,
    /// The sink and the hash of the last line of that output.
    pub last_line: Option<(descriptor::Sink, u64)>,
    pub crash_points: CrashPoints,
    /// What it may do, and whether it has done it.
    pub choices: VecMap<Choice, choices::Chosen>,
    seed: u64,
    /// The loops that get a breakpoint.
    pub loops: Vec<crate::Loop>,
    /// Stalls at breakpoints have used their share of the time before this.
    stalls_paid_until: u64,
    rules: Rules,
    /// The simulated inode of each file of the host.
    pub inodes: VecMap<(u64, u64), u64>,
    pub host_files: BTreeSet<String>,
    refusals: BTreeSet<String>,
    pub turn: Turn,
    pub log: Log,
    /// The thread that has reached a limit of work.
    pub busy_thread: Option<ThreadReport>,
    shared: Shared,
    _core: Option<Rc<Core>>,
}

impl Kernel {
    /// The kernel of a machine without processes. All its random numbers come from `seed`.
    pub fn new(name: &str, host: Option<Host>, seed: u64) -> std::result::Result<Kernel, String> {
        let core = Core::take();
        let shared = Shared::new().map_err(|why| format!("cannot share memory with it: {why}"))?;

        Ok(Kernel {
            name: name.to_owned(),
            clock: Clock::default(),
            entropy: Rng::named(seed, 0),
            scheduler: Scheduler::new(
                Rng::named(seed, 1),
                host.is_some_and(|host| host.id.is_client()),
            ),

            // Threads, processes, and the jobs that they belong to.
            threads: VecMap::new(),
            processes: VecMap::new(),
            current: 0,
            main: None,
            jobs: VecMap::new(),
            tests: VecSet::new(),
            test_commands: None,
            service: None,
            unloaded: Vec::new(),
            job_signals: Vec::new(),
            last_id: 0,

            // What processes wait for, or share.
            timers: VecMap::new(),
            locks: Vec::new(),
            awaits_shared_lock: false,
            watchers: Default::default(),
            copies: VecMap::new(),
            segments: Vec::new(),
            network: Network::new(host, Rng::named(seed, 2)),
            stamps: 0,
            has_changed: false,
            stdin: Pipe::new(usize::MAX, false),

            // The disk, and the files below it.
            files: Files::default(),
            uncounted: 0,
            synced: Vec::new(),
            owed_errors: Vec::new(),
            mapped: VecMap::new(),
            own_folder: None,
            overlay: Overlay::default(),
            project: Default::default(),

            // The settings of the run, which the caller changes later.
            probe: None,
            provided: VecMap::new(),
            ends_turns_at_lines: false,
            has_terminal_input: false,
            cpu_limit: crate::CPU_LIMIT,
            log_ending: None,
            last_line: None,
            crash_points: CrashPoints::default(),
            choices: VecMap::new(),
            seed,

            // What the machine collects while it runs.
            loops: Vec::new(),
            stalls_paid_until: 0,
            rules: Rules::default(),
            inodes: VecMap::new(),
            host_files: BTreeSet::new(),
            refusals: BTreeSet::new(),
            turn: Turn::default(),
            log: Log::default(),
            busy_thread: None,

            shared,
            _core: core,
        })
    }

    pub fn feed(&mut self, bytes: &[u8]) {
        let stamp = self.wake_waiters();
        self.stdin.borrow_mut().push(bytes, stamp);
    }

    pub fn turn(&mut self, clocks: Clocks, files: &mut FileSystem) -> Turn {
        self.files.swap(files);
        self.prepare_disk();
        let world = self.clock.follow(clocks);
        self.rules.start_turn();
        self.read_news();
        self.load_commands();
        for (job, signal, name) in std::mem::take(&mut self.job_signals) {
            self.signal_job(job, signal, name);
        }

        let wake = self.schedule(world);
        self.write_back_in_time();
        self.publish();
        self.files.swap(files);

        let ended = Turn { end: self.turn.end.clone(), ..Turn::default() };
        Turn {
            wake: wake.and_then(|time| self.clock.in_world(time)),
            ..std::mem::replace(&mut self.turn, ended)
        }
    }

    // Most handlers call these helpers. Inlined copies would add tens of kilobytes, and save no time beside `ptrace`.
    #[inline(never)]
    pub fn thread(&mut self) -> &mut Thread {
        self.threads.get_mut(&self.current).expect("the current thread exists")
    }

    #[inline(never)]
    pub fn pid(&self) -> Id {
        self.threads[&self.current].pid
    }

    #[inline(never)]
    pub fn process(&mut self) -> &mut Process {
        let pid = self.pid();
        self.processes.get_mut(&pid).expect("each thread has a process")
    }

    #[inline(never)]
    pub fn memory(&self) -> Memory {
        Memory(self.threads[&self.current].real)
    }

    pub fn new_id(&mut self) -> Id {
        self.last_id += 1;
        while self.threads.contains_key(&self.last_id) || self.processes.contains_key(&self.last_id)
        {
            self.last_id += 1;
        }
        self.last_id
    }

    pub fn stamp(&mut self) -> u64 {
        self.stamps += 1;
        self.stamps
    }

    /// Lets the calls that wait for a change try again. Returns the stamp of this change.
    pub fn wake_waiters(&mut self) -> u64 {
        self.has_changed = true;
        self.stamp()
    }

    /// Lets the current thread make a real call.
    #[inline(never)]
    pub fn execute(&mut self, call: c_long, args: [u64; 6]) -> Result {
        let thread = self.thread();
        match thread.real.execute(&thread.registers, call, args) {
            Some(error @ -4095..0) => Err(Error::Number(-error as c_int)),
            Some(value) => Ok(value),
            None => Err(self.lose()),
        }
    }

    /// Ends the machine because a real process has disappeared.
    pub fn lose(&mut self) -> Error {
        host_limit::meet(host_limit::KILLED);
        self.end(End::Crashed("its process was killed from outside of the simulation".into()))
    }

    /// Ends the machine, and returns the error for the current call.
    #[inline(never)]
    pub fn end(&mut self, end: End) -> Error {
        self.turn.end.get_or_insert(end);
        Error::NoReturn
    }

    /// Ends the machine because a thread has reached a limit of work. `activity` continues a sentence about it.
    fn end_busy(&mut self, id: Id, activity: String) {
        self.busy_thread = self.threads.get(&id).map(|thread| thread.report(id, activity));
        self.end(End::NeverWaits);
    }

    /// Reports that we refuse what Linux would allow, and returns the error. `what` continues a sentence.
    #[inline(never)]
    pub fn refuse(&mut self, what: String, error: Error) -> Error {
        self.report(format!("{what}, and got {error}"));
        error
    }

    /// Refuses what Linux allows only to root. Other users get the same error there, so they need no report.
    pub fn refuse_root(&mut self, what: &str) -> Error {
        if !self.process().user.is_privileged() {
            return EPERM;
        }
        self.refuse(format!("{what}, which is not simulated"), EPERM)
    }

    /// Reports a difference from Linux, once.
    #[inline(never)]
    pub fn report(&mut self, text: String) {
        if self.refusals.len() < MAX_REFUSALS && self.refusals.insert(text.clone()) {
            self.turn.refusals.push(text);
        }
    }

    /// Refuses a call, or one form of it.
    #[inline(never)]
    pub fn not_simulated(&mut self, call: &str) -> Error {
        self.refuse(format!("called `{call}`, which is not simulated"), ENOSYS)
    }
}

impl Drop for Kernel {
    fn drop(&mut self) {
        Vec::from_iter(self.processes.keys().copied()).into_iter().for_each(|pid| self.kill(pid));
    }
}

//! A process, and its end.

use super::aio::Context;
use super::breakpoints::Breakpoints;
use super::descriptor::Descriptor;
use super::signals::{Action, Pending, Signal, signal_name};
use super::test_commands::Piping;
use super::thread::{State, Wait};
use super::user::User;
use super::{Id, Kernel};
use crate::HOME;
use crate::abi::*;
use crate::probe::Event;
use crate::real::{Tracee, USER};
use sim_core::sorted::VecMap;

/// The most descriptors of a process.
pub const MAX_DESCRIPTORS: u64 = 4_096;

#[derive(Clone)]
pub struct Process {
    /// Its first real thread.
    pub real: Tracee,
    /// None if nothing in the simulation waits for it.
    pub parent: Option<Id>,
    pub group: Id,
    pub job: Id,
    /// The signal that it gets at the end of its parent, or 0.
    pub orphan_signal: c_int,
    /// Whether it becomes the parent of the orphans among its descendants.
    pub is_reaper: bool,
    pub user: User,
    /// The time of its start.
    pub start: u64,
    /// The addresses at which its arguments start, its environment starts, and that ends.
    pub texts: [u64; 3],
    /// The address of its auxiliary vector.
    pub vector: u64,
    /// Those of Linux AIO, by their addresses.
    pub contexts: VecMap<u64, Context>,
    pub executable: String,
    /// The file name of its script or program. None for a shell that only starts others.
    pub program: Option<String>,
    /// Whether it has loaded the runtime of .NET.
    pub is_dotnet: bool,
    pub piping: Piping,
    pub directory: String,
    pub umask: u32,
    pub descriptors: VecMap<Fd, Descriptor>,
    /// By the number of the signal.
    pub actions: Vec<Action>,
    pub pending: Vec<Pending>,
    /// The stamp of its last signal.
    pub signalled: u64,
    /// The soft and the hard limit of each resource. Only that of descriptors has an effect.
    pub limits: [[u64; 2]; 16],
    /// Its real memory at its last tick, in bytes.
    pub memory: u64,
    /// Whether it runs in the memory of another process, as after `vfork`.
    pub borrows_memory: bool,
    /// The virtual time in which its threads have run.
    pub work: u64,
    pub breakpoints: Breakpoints,
    pub is_stopped: bool,
    /// The status of its last stop or continuation, until `wait4` has reported it.
    pub stop_status: Option<c_int>,
    /// After its end: the status for `wait4`.
    pub status: Option<c_int>,
}

impl Process {
    /// The first process of a job, before it has descriptors.
    pub fn first(real: Tracee, pid: Id, start: u64) -> Process {
        let mut limits = [[RLIM_INFINITY; 2]; 16];
        limits[RLIMIT_STACK as usize] = [8 << 20, RLIM_INFINITY];
        limits[RLIMIT_CORE as usize] = [0, RLIM_INFINITY];
        limits[RLIMIT_NOFILE as usize] = [MAX_DESCRIPTORS; 2];

        Process {
            real,
            parent: None,
            group: pid,
            job: pid,
            orphan_signal: 0,
            is_reaper: pid == 1,

            // Many servers refuse to run as root, but their start scripts change users and owners.
            user: User::new([USER; 2], Vec::new(), true),
            start,

            // The caller describes the program later.
            texts: [0; 3],
            vector: 0,
            contexts: VecMap::new(),
            executable: String::new(),
            program: None,
            is_dotnet: false,
            piping: Piping::default(),

            // The process starts with the usual settings, and without descriptors or signals.
            directory: HOME.to_owned(),
            umask: 0o022,
            descriptors: VecMap::new(),
            actions: vec![Action::default(); 65],
            pending: Vec::new(),
            signalled: 0,
            limits,

            memory: 0,
            borrows_memory: false,
            work: 0,
            breakpoints: Breakpoints::default(),
            is_stopped: false,
            stop_status: None,
            status: None,
        }
    }
}

impl Kernel {
    /// The threads of a process that have not ended.
    pub fn threads_of(&self, pid: Id) -> impl Iterator<Item = Id> {
        let own = self.threads.iter().filter(move |(_, thread)| thread.pid == pid);
        own.filter(|(_, thread)| thread.state != State::Ended).map(|(id, _)| *id)
    }

    /// As in a container, a parent outside has the id 0.
    pub fn parent_of(&self, pid: Id) -> Id {
        self.processes[&pid].parent.unwrap_or((pid != 1).into())
    }

    /// Takes over the program that the current process has just loaded by this name. Linux knows its `path`, unless
    /// we have loaded it.
    pub fn note_executable(&mut self, name: &str, path: Option<String>) {
        let path = path.or_else(|| self.memory().executable()).unwrap_or_default();
        let name = name.rsplit('/').next().unwrap_or_default().as_bytes();
        let stack = self.thread().registers.rsp;
        let stack = self.memory().first_stack(stack);
        (self.process().texts, self.process().vector) =
            stack.map(|stack| (stack.texts, stack.vector_at)).unwrap_or_default();
        self.thread().name =
            std::array::from_fn(|at| *name.get(at).filter(|_| at < 15).unwrap_or(&0));

        let real = self.project.real(&path);
        let is_of_user = real.is_some() && !path.starts_with(crate::project::BUILT);
        self.note_host_file(real.as_ref().unwrap_or(&path), is_of_user);
        self.process().executable = path;
        self.process().is_dotnet = false;
        self.process().program = self.process().name_of_program();
        self.list_programs();
        self.on_program();
    }

    /// Reports the programs that run now.
    fn list_programs(&mut self) {
        let running = self.processes.values().filter(|process| process.status.is_none());
        let named = running.filter_map(|process| Some((process.job, process.program.clone()?)));
        self.turn.programs = Some(named.collect());
    }

    /// Ends the real process, and removes its threads.
    pub(super) fn kill(&mut self, pid: Id) {
        if self.threads.contains_key(&pid) {
            self.tell_probe(pid, Event::Ends);
        }
        let Some(first) = self.threads.remove(&pid) else { return };
        let others = Vec::from_iter(
            self.threads.values().filter(|thread| thread.pid == pid).map(|thread| thread.real),
        );
        first.real.kill(&others);
        self.threads.retain(|_, thread| thread.pid != pid);
    }

    fn report_crash(&mut self, pid: Id, signal: c_int) {
        let id = self.current;
        let Some(thread) = self.threads.get(&id).filter(|thread| thread.pid == pid) else { return };
        let report = thread.report(id, format!("got {}{}", signal_name(signal), self.stack(id)));
        self.turn.crashes.push((self.processes[&pid].job, report.to_string()));
        self.tell_probe(pid, Event::Crashes(signal));
    }

    /// Ends a process. `status` is that of `wait4`: the exit code in the second byte, or the signal in the first one.
    pub fn end_process(&mut self, pid: Id, status: c_int) {
        // Report a crash or a failure while the real process can still be inspected.
        if [SIGSEGV, SIGABRT, libc::SIGBUS, SIGILL, libc::SIGFPE, SIGTRAP].contains(&status) {
            self.report_crash(pid, status);
        } else if WEXITSTATUS(status) != 0 && self.threads_of(pid).any(|id| id == self.current) {
            self.tell_probe(pid, Event::Fails(WEXITSTATUS(status)));
        }

        self.on_end_in_pipe(pid, status);

        // End its threads. Their robust mutexes lie in its memory, so release those first.
        for id in Vec::from_iter(self.threads_of(pid)) {
            self.release_robust_futexes(id);
        }
        self.kill(pid);

        // Keep the status for `wait4`, and free all else that the process holds.
        let Some(process) = self.processes.get_mut(&pid) else { return };
        process.status = Some(status);
        process.memory = 0;
        let parent = process.parent;
        let job = process.job;
        for descriptor in std::mem::take(&mut process.descriptors).into_values() {
            self.release(pid, descriptor);
        }
        self.list_programs();
        self.timers.retain(|key, _| key.process() != Some(pid));
        self.end_vfork(pid);
        self.wake_waiters();
        let orphan_signals = self.hand_over_children(pid, parent);

        // Keep the process as a zombie only if its parent may wait for it.
        let parent_may_wait = parent.is_some_and(|parent| {
            let action = self.processes[&parent].actions[SIGCHLD as usize];
            action.handler != SIG_IGN as u64 && !action.has(SA_NOCLDWAIT)
        });
        if !parent_may_wait {
            self.processes.remove(&pid);
        }

        // Notify the parent. Without one, the job may have ended.
        if let Some(parent) = parent {
            self.send_signal(parent, None, Signal::of_child(pid, status));
        } else {
            self.consider_end(job, pid, status);
        }

        // Signal the children that have asked for a signal at the death of their parent.
        for (child, signal) in orphan_signals {
            if signal.number != 0 {
                self.send_signal(child, None, signal);
            }
        }
    }

    /// Gives the children of an ended process to its nearest ancestor that reaps orphans. Returns the signals that
    /// follow, each with its target. The number 0 means no signal.
    fn hand_over_children(&mut self, pid: Id, parent: Option<Id>) -> Vec<(Id, Signal)> {
        let mut ancestors = std::iter::successors(parent, |id| self.processes[id].parent);
        let reaper = ancestors.find(|id| self.processes[id].is_reaper);

        // Without a reaper, nothing will wait for the children that have ended.
        self.processes.retain(|_, child| {
            child.parent != Some(pid) || child.status.is_none() || reaper.is_some()
        });

        // The reaper learns of each ended child. A running child gets the signal that it has asked for.
        let mut signals = Vec::new();
        for (id, child) in self.processes.iter_mut().filter(|(_, child)| child.parent == Some(pid))
        {
            child.parent = reaper;
            signals.push(match reaper.zip(child.status) {
                Some((reaper, status)) => (reaper, Signal::of_child(*id, status)),
                None => (
                    *id,
                    Signal { number: child.orphan_signal, code: SI_USER, source: pid, value: 0 },
                ),
            });
        }
        signals
    }

    /// Lets the parent continue that has lent its memory to this process.
    pub fn end_vfork(&mut self, child: Id) {
        let parents = self
            .threads
            .values_mut()
            .filter(|thread| thread.state == State::Waits(Wait::Vfork(child)));
        parents.for_each(|thread| thread.state = State::Returns(child.into()));
    }
}

//! The state of a machine between two turns, and copies that continue from it.
//!
//! A copy consists of the kernel's data and a `fork` of each process. Volumes that machines share belong to the run,
//! and a machine borrows them for its turn.

use super::descriptor::{Object, OpenFile};
use super::edits::Files;
use super::pipe::{Pipe, Stream};
use super::socket::Role;
use super::thread::{State, Thread};
use super::{Id, Kernel};
use crate::abi::*;
use crate::real::{Caller, Core, Image, Shared};
use sim_core::CompactSort;
use sim_core::Rng;
use sim_core::sorted::VecMap;
use std::cell::RefCell;
use std::rc::{Rc, Weak};

/// Linux executes these calls at the stop at which the thread has made them.
const PASSED_ON: [c_long; 2] = [SYS_rt_sigaction, SYS_rt_sigreturn];

pub struct Snapshot {
    /// It has no threads, so it owns no real process.
    kernel: Kernel,
    /// In the order of the image.
    threads: Vec<(Id, Thread)>,
    image: Image,
}

impl Snapshot {
    pub fn restore(&self) -> Option<Kernel> {
        let mut kernel = self.kernel.without_threads(Core::take())?;
        for ((id, thread), real) in self.threads.iter().zip(self.image.copy(&kernel.shared)?) {
            kernel.threads.insert(*id, Thread { real, ..thread.clone() });
            kernel.processes.entry(*id).and_modify(|process| process.real = real);
        }
        kernel.return_to_stops().map(|()| kernel)
    }

    pub fn bytes(&self) -> u64 {
        self.image.bytes
    }
}

impl Kernel {
    /// Saves the state of the machine. None if it has failed, or cannot be copied at this moment.
    pub fn snapshot(&mut self) -> Option<Snapshot> {
        // Refuse after a failure, and during a `vfork`: a copy could not share its memory in that way.
        let has_failed = self.turn.end.is_some() && !self.threads.is_empty();
        let is_in_vfork = self
            .processes
            .values()
            .any(|process| process.borrows_memory && process.status.is_none());
        if has_failed || is_in_vfork {
            return None;
        }

        // Check that no process has been killed from outside since its last slice.
        let was_killed = self
            .threads
            .iter()
            .any(|(id, thread)| *id == thread.pid && thread.real.unexpected_stop().is_some());
        if was_killed {
            self.lose();
            return None;
        }

        // Copy the kernel, and then the real processes. Each is a list of its threads.
        let kernel = self.without_threads(None)?;
        let mut threads = Vec::from_iter(self.threads.clone());
        threads.compact_sort_by_key(|(id, thread)| (thread.pid, *id));
        let mut processes = Vec::new();
        for own_threads in threads.chunk_by(|(_, thread), (_, next)| thread.pid == next.pid) {
            let callers =
                own_threads.iter().map(|(_, thread)| Caller(thread.real, thread.registers));
            processes.push(Vec::from_iter(callers));
        }
        let image = Image::of(&processes, &self.shared, &kernel.shared);

        // The copying has made calls in the real threads. Some must return to their stops, even if it has failed.
        if self.return_to_stops().is_none() {
            self.lose();
            return None;
        }
        Some(Snapshot { kernel, threads, image: image? })
    }

    pub fn reseed(&mut self, seed: u64) {
        self.seed = seed;
        // A new machine uses other streams, so its own seed repeats none of its random numbers.
        let [entropy, scheduler, network, ports] =
            [3, 4, 5, 6].map(|stream| Rng::named(seed, stream));
        let is_calm = self.network.host.is_some_and(|host| host.id.is_client());
        self.scheduler.reseed(scheduler, is_calm, !self.processes.is_empty());
        (self.entropy, self.network.rng, self.network.tcp.rng) = (entropy, network, ports);
        if self.processes.is_empty() {
            self.last_id = 0;
        }
    }

    /// Most threads can continue from any real stop. This leads the others back to theirs.
    fn return_to_stops(&self) -> Option<()> {
        for Thread { real, registers, state, spin, pid, .. } in self.threads.values() {
            if *state == State::Calls && PASSED_ON.contains(&(registers.orig_rax as c_long)) {
                real.repeat_call(registers)?;
            } else if spin.is_some() {
                // From the stop at a call, the first step through its loop would run no instruction.
                real.set_registers(registers);
                real.raise(self.processes[pid].real, SIGSTOP, &[0; 128])?;
            }
        }
        Some(())
    }

    /// A copy of the kernel without threads, and with empty shared memory.
    fn without_threads(&self, core: Option<Rc<Core>>) -> Option<Kernel> {
        let mut copy = Kernel {
            name: self.name.clone(),
            entropy: self.entropy.clone(),
            scheduler: self.scheduler.clone(),

            // The caller adds the threads, because each needs a real copy.
            threads: VecMap::new(),
            processes: self.processes.clone(),
            jobs: self.jobs.clone(),
            unloaded: self.unloaded.clone(),
            tests: self.tests.clone(),
            test_commands: self.test_commands.clone(),
            job_signals: self.job_signals.clone(),
            timers: self.timers.clone(),
            locks: self.locks.clone(),
            segments: self.segments.clone(),
            network: self.network.clone(),
            stdin: self.stdin.clone(),

            // The disk belongs to the caller between two turns, so only its mounts are copied.
            files: Files::with_mounts(self.files.mounts.clone()),
            copies: self.copies.clone(),
            watchers: self.watchers.clone(),
            mapped: self.mapped.clone(),
            own_folder: self.own_folder.clone(),
            overlay: self.overlay.clone(),
            project: self.project.clone(),

            // A probe looks only into the original.
            probe: None,
            log_ending: self.log_ending.clone(),
            provided: self.provided.clone(),
            crash_points: self.crash_points.clone(),
            loops: self.loops.clone(),
            choices: self.choices.clone(),

            synced: self.synced.clone(),
            owed_errors: self.owed_errors.clone(),
            rules: self.rules.clone(),
            inodes: self.inodes.clone(),
            host_files: self.host_files.clone(),
            refusals: self.refusals.clone(),
            turn: self.turn.clone(),
            log: self.log.clone(),
            busy_thread: self.busy_thread.clone(),

            // Each copy has shared memory of its own. All remaining fields are plain values.
            shared: Shared::new().ok()?,
            _core: core,
            ..*self
        };

        // So far, the copy shares its open files and pipes with the original.
        Copier::default().separate(&mut copy);
        Some(copy)
    }
}

/// Replaces open files and pipes by copies, and copies each of them once.
#[derive(Default)]
struct Copier {
    open_files: VecMap<*const OpenFile, Rc<OpenFile>>,
    pipes: VecMap<*const RefCell<Pipe>, Rc<RefCell<Pipe>>>,
    /// The new pipes that still carry the original descriptors. They come last, because a socket can carry itself.
    unfinished: Vec<Rc<RefCell<Pipe>>>,
}

impl Copier {
    fn separate(mut self, kernel: &mut Kernel) {
        let descriptors =
            kernel.processes.values_mut().flat_map(|process| process.descriptors.values_mut());
        descriptors
            .for_each(|descriptor| descriptor.open_file = self.open_file(&descriptor.open_file));
        self.pipe(&mut kernel.stdin);
        let network = &mut kernel.network;
        network
            .bound
            .iter_mut()
            .chain(network.names.values_mut())
            .for_each(|holder| self.weak(holder));
        while let Some(pipe) = self.unfinished.pop() {
            pipe.borrow_mut()
                .passed
                .iter_mut()
                .for_each(|(_, passed)| *passed = self.open_file(passed));
        }
    }

    fn pipe(&mut self, pipe: &mut Rc<RefCell<Pipe>>) {
        let copy = self.pipes.entry(Rc::as_ptr(pipe)).or_insert_with(|| {
            let copy = Rc::new(RefCell::clone(pipe));
            self.unfinished.push(copy.clone());
            copy
        });
        *pipe = copy.clone();
    }

    fn stream(&mut self, stream: &mut Stream) {
        stream.reads.iter_mut().chain(&mut stream.writes).for_each(|pipe| self.pipe(pipe));
    }

    fn weak(&mut self, weak: &mut Weak<OpenFile>) {
        *weak = weak.upgrade().map_or(Weak::new(), |file| Rc::downgrade(&self.open_file(&file)));
    }

    /// The copy of an open file. Descriptors that share an open file also share its copy.
    fn open_file(&mut self, original: &Rc<OpenFile>) -> Rc<OpenFile> {
        if let Some(copy) = self.open_files.get(&Rc::as_ptr(original)) {
            return copy.clone();
        }

        // A clone still points to the pipes, queues and open files of the original, so replace these too.
        let mut copy = OpenFile::clone(original);
        match &mut copy.object {
            Object::Stream(stream) => self.stream(stream),
            Object::Epoll(epoll) => {
                for interest in epoll.0.get_mut().values_mut() {
                    self.weak(&mut interest.open_file);
                }
            }
            Object::Socket(socket) => match socket.role.get_mut() {
                Role::Pair(stream) => self.stream(stream),
                Role::Mailbox(queue) => _ = Rc::make_mut(queue),
                Role::UnixListener(queue) => {
                    for (_, stream) in &mut Rc::make_mut(queue).get_mut().entries {
                        self.stream(stream);
                    }
                }
                Role::Fresh | Role::TcpListener(_) | Role::Tcp(_) | Role::Udp(_) => {}
            },
            Object::File(_) | Object::Output(_) | Object::Counter(_) => {}
            Object::Timer | Object::Inotify | Object::Signals(_) => {}
        }
        self.open_files.entry(Rc::as_ptr(original)).or_insert(Rc::new(copy)).clone()
    }
}

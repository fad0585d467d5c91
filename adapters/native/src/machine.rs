//! A machine, as its adapter sees it.

use crate::kernel::Kernel;
use crate::kernel::network::host_name;
use crate::probe::{Inside, Probe};
use crate::{
    Choice, Clocks, Command, Container, Exec, Host, Job, Loop, Project, Signal, ThreadReport, Turn,
};
use sim_core::NodeId;
use sim_core::files::FileSystem;
use sockets::Packet;
use sockets::tcp::Tcp;
use std::collections::BTreeSet;
use std::sync::Arc;

pub use crate::kernel::{Edits, Unwritten, Volumes};

/// A simulated computer. Its processes end when it is dropped.
pub struct Machine(Kernel);

/// A machine at one moment. It has real processes that never run, and that end when it is dropped.
pub struct Snapshot(crate::kernel::Snapshot);

impl Snapshot {
    /// A new machine that continues from this moment. None if the host allows no further process, file or memory.
    pub fn restore(&self) -> Option<Machine> {
        self.0.restore().map(Machine)
    }

    /// An estimate of its real memory. It includes the pages that it still shares with machines and other snapshots.
    pub fn bytes(&self) -> u64 {
        self.0.bytes()
    }
}

impl Machine {
    /// Loads the program on a machine with this host name. Its first instruction runs in the first turn.
    ///
    /// # Errors
    ///
    /// Why it cannot start, as a sentence.
    pub fn start(command: &Command, name: &str, seed: u64) -> Result<Machine, String> {
        Machine::start_in(Arc::default(), command, name, seed)
    }

    /// The same with a project. The command has its fixed paths.
    ///
    /// # Errors
    ///
    /// As for [`start`](Machine::start).
    pub fn start_in(
        project: Arc<Project>,
        command: &Command,
        name: &str,
        seed: u64,
    ) -> Result<Machine, String> {
        let mut kernel = Kernel::new(name, None, seed)?;
        kernel.project = project;
        kernel.spawn(command, true).map(|_| Machine(kernel))
    }

    /// A machine of the simulated network, on which nothing runs yet.
    ///
    /// # Errors
    ///
    /// As for [`start`](Machine::start).
    pub fn on_network(host: Host, seed: u64) -> Result<Machine, String> {
        Kernel::new(&host_name(host.id), Some(host), seed).map(Machine)
    }

    /// Loads a program. The main one has the standard streams of the machine, which ends with it. Others have no input,
    /// and turns report their [output](Turn::logs) and their [end](Turn::exits).
    ///
    /// # Errors
    ///
    /// As for [`start`](Machine::start).
    pub fn spawn(&mut self, command: &Command, is_main: bool) -> Result<Job, String> {
        self.0.spawn(command, is_main)
    }

    /// Loads a program whose job ends with its first process, and with the status of that process. Its other processes
    /// go on. It starts in `directory` of the host. From now on, all programs of the machine can change this directory:
    /// their changes go to the simulated disk.
    ///
    /// # Errors
    ///
    /// As for [`start`](Machine::start).
    pub fn spawn_test(&mut self, command: &Command, directory: &str) -> Result<Job, String> {
        self.0.spawn_test(command, directory)
    }

    /// Loads a program that starts in `directory`, like a test. It reads what is [fed](Machine::feed).
    ///
    /// # Errors
    ///
    /// As for [`start`](Machine::start).
    pub fn spawn_in_terminal(&mut self, command: &Command, directory: &str) -> Result<Job, String> {
        self.0.spawn_in_terminal(command, directory)
    }

    /// Loads a program whose standard output is a terminal.
    ///
    /// # Errors
    ///
    /// As for [`start`](Machine::start).
    pub fn spawn_server(&mut self, command: &Command) -> Result<Job, String> {
        self.0.spawn_server(command)
    }

    /// Lets it share localhost with other machines, and adds these to their ports.
    pub fn share_localhost(&mut self, ports: &[(NodeId, crate::Port)]) {
        // Programs also use their host name for each other.
        self.0.name = "localhost".into();
        self.0.network.localhost.is_shared = true;
        self.0.network.localhost.others.extend_from_slice(ports);
    }

    /// Replaces the list of the ports that other machines have open now.
    pub fn set_held_ports(&mut self, ports: &[(NodeId, crate::Port)]) {
        self.0.network.localhost.held_by_others = ports.to_vec();
    }

    /// Replaces [`CPU_LIMIT`](crate::CPU_LIMIT).
    pub fn limit_cpu(&mut self, limit: sim_core::Span) {
        self.0.cpu_limit = limit;
    }

    /// Adds what a job writes to files with this ending to its output.
    pub fn follow_log(&mut self, ending: &str) {
        self.0.log_ending = Some(ending.into());
    }

    /// Before its first program: replaces the files of the host by those of a container.
    pub fn contain(&mut self, container: &Container) {
        self.0.contain(container);
    }

    /// Starts a command in its container. If the program is missing, the job says so, and exits with 127.
    ///
    /// # Errors
    ///
    /// As for [`start`](Machine::start).
    pub fn exec(&mut self, command: &Exec) -> Result<Job, String> {
        self.0.spawn_in_container(command)
    }

    /// Before its first program, and outside of a container: gives the project its fixed paths.
    pub fn show(&mut self, project: Arc<Project>) {
        self.0.project = project;
    }

    /// Lets a debugger follow it. Copies have none.
    pub fn attach(&mut self, probe: std::rc::Rc<dyn Probe>) {
        self.0.probe = Some(probe);
    }

    /// What a debugger sees.
    pub fn inside(&self) -> Inside<'_> {
        Inside(&self.0)
    }

    /// The functions that a thread is in, as the rest of a sentence. Empty if they are unknown.
    pub fn stack(&self, thread: i32) -> String {
        self.0.stack(thread)
    }

    /// Hides a path of the host from its programs, even if the path is created later.
    pub fn hide(&mut self, path: &str) {
        self.0.overlay.hide(path);
    }

    /// Adds names to its `/etc/hosts`. A name with several nodes resolves to all their addresses.
    pub fn name_hosts(&mut self, names: &[(String, NodeId)]) {
        self.0.network.aliases.extend_from_slice(names);
    }

    /// Replaces the addresses of the services of its compose file, and whether each is up.
    pub fn set_leases(&mut self, leases: &[crate::Lease]) {
        self.0.network.set_leases(leases);
    }

    /// Puts the addresses of these nodes first, where a name has several.
    pub fn prefer_hosts(&mut self, nodes: &[NodeId]) {
        self.0.network.preferred = nodes.to_vec();
    }

    /// Sends a signal to a job at the start of the next turn.
    pub fn signal(&mut self, job: Job, signal: Signal) {
        self.0.job_signals.push((job, signal, None));
    }

    /// Like [`Signal::Stop`], but only for the processes that run the program or script with this file name.
    pub fn stop_processes(&mut self, job: Job, name: &str) {
        self.0.job_signals.push((job, Signal::Stop, Some(name.to_owned())));
    }

    /// Adds a read-only file to [`PROVIDED`](crate::PROVIDED).
    pub fn provide(&mut self, name: &'static str, text: &'static str) {
        self.0.provided.insert(name, text);
    }

    /// Ends a turn as soon as a job has written a line, so that a fault can occur before its next call.
    pub fn end_turns_at_lines(&mut self, is_on: bool) {
        self.0.ends_turns_at_lines = is_on;
    }

    /// From now on, each job is a test command, and turns report its [events](Turn::test_events).
    pub fn observe_tests(&mut self) {
        self.0.test_commands = Some(Default::default());
    }

    /// From now on, a turn ends before and after each call that changes a file or uses a connection.
    pub fn end_turns_at_crash_points(&mut self) {
        self.0.crash_points.is_on = true;
    }

    /// From now on, it may do these things.
    pub fn choose(&mut self, choices: &[Choice]) {
        self.0.choose(choices);
    }

    /// From now on, other threads can run in each round of these loops.
    pub fn interrupt_loops(&mut self, loops: &[Loop]) {
        self.0.loops = loops.to_vec();
        self.0.review_breakpoints();
    }

    /// Before its first turn: its monotonic clock showed `uptime`, at least a second, when [`Clocks::now`] was `at`.
    pub fn set_uptime(&mut self, at: u64, uptime: u64) {
        self.0.clock.origin = Some((at, uptime));
    }

    /// If all its programs were killed now: the connections that Linux would keep, and the packets that it would send.
    pub fn remains(&self) -> (Tcp, Vec<(NodeId, Packet)>) {
        self.0.remains()
    }

    /// Before its first turn: takes over the [remains](Machine::remains) of a machine with the same uptime.
    pub fn inherit(&mut self, connections: Tcp) {
        self.0.network.tcp.inherit(connections);
    }

    /// Gives it a packet for its next turn.
    pub fn receive(&mut self, from: NodeId, packet: Packet) {
        self.0.network.arrived.push((from, packet));
    }

    /// The packets that reset its connections to other machines.
    pub fn resets(&self) -> Vec<(NodeId, Packet)> {
        let network = &self.0.network;
        network.tcp.resets().into_iter().filter(|(to, _)| !network.is_own(*to)).collect()
    }

    /// Adds bytes to its standard input.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.0.feed(bytes);
    }

    /// Reports the end of a [sync](FileSystem::sync).
    pub fn synced(&mut self, sync: u64) {
        self.0.synced.push(sync);
    }

    /// Runs the machine until all threads wait, or until its own clock is a little ahead of `clocks`.
    pub fn turn(&mut self, clocks: Clocks, files: &mut FileSystem) -> Turn {
        self.0.turn(clocks, files)
    }

    /// Like [`turn`](Machine::turn), and records what it does to the files.
    pub fn turn_with_edits(&mut self, clocks: Clocks, files: &mut FileSystem) -> (Turn, Edits) {
        self.0.files.edits = Some(Edits::default());
        (self.0.turn(clocks, files), self.0.files.edits.take().unwrap_or_default())
    }

    /// Lends it the shared volumes before a turn, or takes them back after it.
    pub fn swap_volumes(&mut self, volumes: &mut Volumes) {
        self.0.files.swap_volumes(volumes);
    }

    /// Saves its state, apart from the file system. This does not change its run. None if it cannot be copied now:
    /// during a `vfork`, after its end, or if the host is short of resources.
    pub fn snapshot(&mut self) -> Option<Snapshot> {
        self.0.snapshot().map(Snapshot)
    }

    /// Draws all later random choices from this seed. The number of processors and the next process id change only if
    /// it has no process.
    pub fn reseed(&mut self, seed: u64) {
        self.0.reseed(seed);
    }

    /// What the program has written to mapped files, and the file system may not have yet. It survives if only the
    /// program is killed.
    pub fn unwritten(&self) -> Unwritten {
        self.0.unwritten()
    }

    /// The files of the host that the program has executed or opened so far.
    pub fn host_files(&self) -> &BTreeSet<String> {
        &self.0.host_files
    }

    /// Switches the log of system calls on or off. It is off at first, and does not change a run.
    pub fn log_calls(&mut self, is_on: bool) {
        self.0.log_calls(is_on);
    }

    /// Takes the lines that were logged so far. Each has [`Clocks::now`] in seconds, the process, the thread and its
    /// name, and the call:
    ///
    /// ```text
    /// 0.000071 [1042/1043 worker] read(0<pipe>, 0x7ffff7d01000, 512) waits
    /// 0.250000 [1042/1043 worker] read(0<pipe>, "ping", 512) resumes = 4
    /// ```
    ///
    /// Beyond [`MAX_CALL_LOG`](crate::MAX_CALL_LOG), the oldest lines are dropped, and the first line counts them.
    pub fn take_call_log(&mut self) -> Vec<String> {
        self.0.log.take()
    }

    /// Where each thread waits, or what else it does, in the order of their ids. This also works with the log off.
    pub fn threads(&self) -> Vec<ThreadReport> {
        self.0.thread_reports()
    }

    /// After [`End::NeverWaits`](crate::End::NeverWaits): the thread that ran, and the limit that it reached.
    pub fn busy_thread(&self) -> Option<ThreadReport> {
        self.0.busy_thread.clone()
    }
}

/// Checks that this process may run guests.
///
/// # Errors
///
/// What is forbidden and how to allow it, as a sentence.
pub fn check() -> Result<(), String> {
    let itself = Command { path: "/proc/self/exe".into(), args: Vec::new(), env: Vec::new() };
    Machine::start(&itself, "", 0).map(drop)
}

/// The names that a new container has in a directory.
pub fn names_in(container: &Container, directory: &str) -> Vec<String> {
    let root = crate::kernel::lower::Root::new(container);
    sim_core::files::path::resolve(&root, directory, true)
        .map_or(Vec::new(), |found| root.names(&found.path))
}

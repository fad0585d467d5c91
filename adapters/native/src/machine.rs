//! A machine, as its adapter sees it.

use crate::kernel::Kernel;
use crate::{Clocks, Command, Host, Job, Turn};
use sim_core::NodeId;
use sim_core::files::FileSystem;
use sockets::Packet;
use std::collections::BTreeSet;

pub use crate::kernel::Unwritten;

/// A simulated computer. Its processes end when it is dropped.
pub struct Machine(Kernel);

impl Machine {
    /// Loads the program on a machine with this host name. Its first instruction runs in the first turn.
    ///
    /// # Errors
    ///
    /// Why it cannot start, as a sentence.
    pub fn start(command: &Command, name: &str, seed: u64) -> Result<Machine, String> {
        let mut kernel = Kernel::new(name, None, seed)?;
        kernel.spawn(command, true).map(|_| Machine(kernel))
    }

    /// A machine of the simulated network, on which nothing runs yet.
    ///
    /// # Errors
    ///
    /// As for [`start`](Machine::start).
    pub fn on_network(host: Host, seed: u64) -> Result<Machine, String> {
        Kernel::new(&host.id.to_string(), Some(host), seed).map(Machine)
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
        self.0.synced(sync);
    }

    /// Runs the machine until all threads wait, or until its own clock is a little ahead of `clocks`.
    pub fn turn(&mut self, clocks: Clocks, files: &mut FileSystem) -> Turn {
        self.0.turn(clocks, files)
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

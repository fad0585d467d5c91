//! The smallest world for one machine: time passes, and each sync ends at once.

use native::{Clocks, Command, End, Host, Machine};
use sim_core::NodeId;
use sim_core::files::FileSystem;

pub const SECOND: u64 = 1_000_000_000;
/// The time at which a run is given up, in nanoseconds.
const LONGEST: u64 = 60 * SECOND;

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Run {
    pub stdout: String,
    pub stderr: String,
    pub refusals: Vec<String>,
    /// None if it waits for ever.
    pub end: Option<End>,
}

pub fn command(sequence: &str) -> Command {
    let path = std::env::current_exe().expect("a path");
    Command { path, args: vec!["--sequence".into(), sequence.into()], env: Vec::new() }
}

pub fn clocks(now: u64) -> Clocks {
    Clocks { now, wall: 1_700_000_000 * SECOND + now }
}

/// Starts one of two nodes.
pub fn start_node(id: u32, sequence: &str, seed: u64) -> Machine {
    let host = Host { id: NodeId(id), nodes: 2, clients: 0, processors: None };
    let mut machine = Machine::on_network(host, seed).expect("a machine");
    machine.spawn(&command(sequence), true).expect("it starts");
    machine
}

pub fn start(sequence: &str, seed: u64) -> Machine {
    start_node(0, sequence, seed)
}

pub fn run(sequence: &str, seed: u64) -> Run {
    finish(&mut start(sequence, seed), &mut FileSystem::default())
}

pub fn finish(machine: &mut Machine, files: &mut FileSystem) -> Run {
    let (mut run, mut now) = (Run::default(), 0);
    while run.end.is_none() && now < LONGEST {
        let turn = machine.turn(clocks(now), files);
        run.stdout += &String::from_utf8_lossy(&turn.stdout);
        run.stderr += &String::from_utf8_lossy(&turn.stderr);
        run.refusals.extend(turn.refusals);
        run.end = turn.end;
        let syncs = files.finish_syncs();
        syncs.iter().for_each(|sync| machine.synced(*sync));
        now = if syncs.is_empty() { turn.wake.unwrap_or(LONGEST) } else { now + 1_000 };
    }
    run
}

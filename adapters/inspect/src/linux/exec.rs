//! Runs a command on a copy of a machine and its disk. The programs of the copy go on, but reach no other machine.

use native::{Clocks, End, Job, Machine};
use programs::Scene;
use sim_core::files::FileSystem;
use sim_core::{NodeId, Span, Time};

/// The most virtual time of a command, and the most bytes of its output.
const LONGEST: Span = Span::secs(60);
const MOST_OUTPUT: usize = 16 << 20;

const SHELL: &str = "/bin/sh";

struct Copy {
    machine: Machine,
    disk: FileSystem,
    clocks: Clocks,
}

/// Runs a command on a copy of a node, and returns its output between a heading and its result.
pub fn run(scene: &dyn Scene, node: NodeId, at: Time, command: &str) -> Result<String, String> {
    let (mut copy, is_up) = Copy::of(scene, node, at)?;
    // Turn off the unusual behaviour that the kernel may choose, because the command is not under test.
    copy.machine.choose(&[]);

    // Run the command in a shell. If the image has none, split the command into words, and run it directly.
    let mut start =
        |words: &[String]| scene.spawn(node, &mut copy.machine, words).map(|job| copy.finish(job));
    let (mut output, mut result) = start(&[SHELL, "-c", command].map(String::from))?;
    if output.starts_with(&format!("error: the image has no program {SHELL:?}")) {
        (output, result) = start(&Vec::from_iter(command.split_whitespace().map(String::from)))?;
    }

    let state = if is_up { "" } else { " (it is down: the copy has only its disk)" };
    let end = if output.is_empty() || output.ends_with('\n') { "" } else { "\n" };
    Ok(format!("--- {node} at {}{state}\n{output}{end}--- the command {result}\n", at.short()))
}

/// Turns output into text. Replaces control characters, because bytes from a disk must not control the terminal.
fn printable(output: &[u8]) -> String {
    let is_hidden = |letter: char| letter.is_control() && !"\n\t".contains(letter);
    String::from_utf8_lossy(output).replace("\r\n", "\n").replace(is_hidden, "\u{fffd}")
}

impl Copy {
    /// Copies a node as it is at this time. Also returns whether it is up. If not, a spare machine gets its disk.
    fn of(scene: &dyn Scene, node: NodeId, at: Time) -> Result<(Copy, bool), String> {
        let mut disk = scene.disk(node).cloned().unwrap_or_default();
        let Time(now) = scene.clock(node, at);

        // Take a snapshot if the machine has threads, and none of them is busy.
        let mut live = None;
        scene.with_machine(node, &mut |machine| {
            if !machine.threads().is_empty() && machine.busy_thread().is_none() {
                let clocks = machine.inside().clocks();
                live = Some((clocks, machine.snapshot().and_then(|saved| saved.restore())));
            }
        });

        let is_up = live.is_some();
        let (clocks, machine) = match live {
            Some((clocks, Some(machine))) => (clocks, machine),
            Some((_, None)) => {
                return Err(format!(
                    "{node} cannot be copied while it starts or ends a process; try 1ms earlier"
                ));
            }
            None => {
                let (wall_at_start, _) = scene.surroundings();
                (Clocks { now, wall: wall_at_start + now }, scene.spare_machine(node, &mut disk)?)
            }
        };

        let mut copy = Copy { machine, disk, clocks };
        copy.wait_until(now);
        Ok((copy, is_up))
    }

    fn wait_until(&mut self, time: u64) {
        let waited = time.saturating_sub(self.clocks.now);
        self.clocks = Clocks { now: self.clocks.now + waited, wall: self.clocks.wall + waited };
    }

    /// Runs the copy until a job ends or reaches a limit. Returns its output, and the rest of a sentence about its end.
    fn finish(&mut self, job: Job) -> (String, String) {
        let mut output = Vec::new();
        let deadline = self.clocks.now + LONGEST.0;
        let result = loop {
            // Give the copy a turn, and stop if the job has ended.
            let mut turn = self.machine.turn(self.clocks, &mut self.disk);
            output.append(turn.logs.entry(job).or_default());
            let exit = turn.exits.iter().find(|(exited, _)| *exited == job);
            match exit.map(|(_, end)| end) {
                Some(End::Exited(code)) => break format!("exited with code {code}"),
                Some(End::Crashed(why)) => break format!("ended, because {why}"),
                _ if turn.end.is_some() => {
                    break "ended with the copy, which has exited or reached a limit".into();
                }
                _ if output.len() > MOST_OUTPUT => {
                    break format!("wrote more than {} MiB", MOST_OUTPUT >> 20);
                }
                _ => {}
            }

            // Finish its pending syncs at once, and give it another turn.
            let syncs = self.disk.finish_syncs();
            for &sync in &syncs {
                self.machine.synced(sync);
            }
            if !syncs.is_empty() {
                continue;
            }

            // Otherwise let the time pass until it wakes up.
            match turn.wake {
                Some(time) if time < deadline => self.wait_until(time),
                _ => break format!("did not end within {LONGEST}. The copy reaches no other node"),
            }
        };
        (printable(&output), result)
    }
}

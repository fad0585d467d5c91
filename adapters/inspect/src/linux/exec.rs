//! Runs a command on a copy of a machine and its disk. The programs of the copy go on, but reach no other machine.

use native::{Clocks, End, Job, Machine};
use programs::Scene;
use sim_core::files::FileSystem;
use sim_core::{NodeId, Span, Time};

/// The most virtual time of a command, and the most bytes of its output.
const LONGEST: Span = Span::secs(60);
const MAX_OUTPUT: usize = 16 << 20;

const SHELL: &str = "/bin/sh";

/// The exit code of a program that does not exist, as in a shell.
const NOT_FOUND: i32 = 127;

/// A copy of a node, in which a command can do no harm.
struct Sandbox {
    machine: Machine,
    disk: FileSystem,
    clocks: Clocks,
    /// Whether the node was up. If not, this is a spare machine with its disk.
    is_up: bool,
}

/// What a command has written, and how it has ended.
struct Finished {
    output: String,
    ending: Ending,
}

enum Ending {
    Exited(i32),
    Crashed(String),
    SandboxEnded,
    TooMuchOutput,
    TimedOut,
}

/// Runs a command on a copy of a node, and returns its output between a heading and its result.
pub(crate) fn run(
    scene: &dyn Scene,
    node: NodeId,
    at: Time,
    command: &str,
) -> Result<String, String> {
    let mut sandbox = Sandbox::of(scene, node, at)?;
    let state = if sandbox.is_up { "" } else { " (it is down: the copy has only its disk)" };
    // Turn off the unusual behaviour that the kernel may choose, because the command is not under test.
    sandbox.machine.choose(&[]);

    let mut execute = |words: &[&str]| {
        let words = Vec::from_iter(words.iter().map(|word| (*word).to_owned()));
        scene.spawn(node, &mut sandbox.machine, &words).map(|job| sandbox.finish(job))
    };

    // Run the command in a shell. If even an empty command is not found, the image has no shell. Then split the command
    // into words, and run it directly.
    let is_not_found = |finished: &Finished| matches!(finished.ending, Ending::Exited(NOT_FOUND));
    let mut finished = execute(&[SHELL, "-c", command])?;
    if is_not_found(&finished) && is_not_found(&execute(&[SHELL, "-c", ":"])?) {
        finished = execute(&Vec::from_iter(command.split_whitespace()))?;
    }

    let Finished { output, ending } = finished;
    let result = match ending {
        Ending::Exited(code) => format!("exited with code {code}"),
        Ending::Crashed(why) => format!("ended, because {why}"),
        Ending::SandboxEnded => "ended with the copy, which has exited or reached a limit".into(),
        Ending::TooMuchOutput => format!("wrote more than {} MiB", MAX_OUTPUT >> 20),
        Ending::TimedOut => format!("did not end within {LONGEST}. The copy reaches no other node"),
    };
    let end = if output.is_empty() || output.ends_with('\n') { "" } else { "\n" };
    Ok(format!("--- {node} at {}{state}\n{output}{end}--- the command {result}\n", at.short()))
}

/// Turns output into text. Replaces control characters, because bytes from a disk must not control the terminal.
fn printable(output: &[u8]) -> String {
    let is_hidden = |letter: char| letter.is_control() && !"\n\t".contains(letter);
    String::from_utf8_lossy(output).replace("\r\n", "\n").replace(is_hidden, "\u{fffd}")
}

impl Sandbox {
    /// Copies a node as it is at this time.
    fn of(scene: &dyn Scene, node: NodeId, at: Time) -> Result<Sandbox, String> {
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

        let mut sandbox = Sandbox { machine, disk, clocks, is_up };
        sandbox.wait_until(now);
        Ok(sandbox)
    }

    fn wait_until(&mut self, time: u64) {
        let waited = time.saturating_sub(self.clocks.now);
        self.clocks = Clocks { now: self.clocks.now + waited, wall: self.clocks.wall + waited };
    }

    /// Runs the copy until a job ends or reaches a limit.
    fn finish(&mut self, job: Job) -> Finished {
        let mut output = Vec::new();
        let deadline = self.clocks.now + LONGEST.0;
        let ending = loop {
            // Give the copy a turn, and stop if the job has ended.
            let mut turn = self.machine.turn(self.clocks, &mut self.disk);
            output.append(turn.logs.entry(job).or_default());
            let exit = turn.exits.iter().find(|(exited, _)| *exited == job);
            match exit.map(|(_, end)| end) {
                Some(End::Exited(code)) => break Ending::Exited(*code),
                Some(End::Crashed(why)) => break Ending::Crashed(why.to_string()),
                _ if turn.end.is_some() => break Ending::SandboxEnded,
                _ if output.len() > MAX_OUTPUT => break Ending::TooMuchOutput,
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
                _ => break Ending::TimedOut,
            }
        };
        Finished { output: printable(&output), ending }
    }
}

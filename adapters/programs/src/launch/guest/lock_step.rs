//! Python and Node.js in virtual time. The launchers in `launchers/` describe the lines that start and end a turn.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // only real time shows that a process is stuck

use super::Guest;
use super::child::Child;
use sim_core::files::FileSystem;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use wasi_host::{Clocks, End, Input, Turn};

/// The exit code of a launcher whose program would leave virtual time.
pub(crate) const UNSUPPORTED: i32 = 86;

/// The limits of one turn. The processor time does not depend on the load of the machine.
const MAX_WORK: Duration = Duration::from_secs(5);
const LONGEST_TURN: Duration = Duration::from_secs(30);
/// Memory and time are checked this often in a long turn, and otherwise after this many turns.
const CHECK_AFTER: Duration = Duration::from_millis(50);
const CHECK_EVERY: u64 = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Language {
    Python,
    JavaScript,
}

impl Language {
    /// The variable of the environment that names the interpreter, and its usual name.
    pub(crate) fn interpreter(self) -> (&'static str, &'static str) {
        match self {
            Language::Python => ("SPLITBRAIN_PYTHON", "python3"),
            Language::JavaScript => ("SPLITBRAIN_NODE", "node"),
        }
    }

    /// Writes the launcher into a directory, unless it is there.
    fn launcher(self, directory: &Path) -> Result<PathBuf, String> {
        let (name, text) = match self {
            Language::Python => ("lockstep.py", include_str!("../../../launchers/lockstep.py")),
            Language::JavaScript => {
                ("lockstep.cjs", include_str!("../../../launchers/lockstep.cjs"))
            }
        };
        let path = directory.join(name);
        if !path.exists() {
            std::fs::write(&path, text)
                .map_err(|why| format!("cannot write {}: {why}", path.display()))?;
        }
        Ok(path)
    }
}

/// An interpreter that the launcher supports.
pub(crate) struct Interpreter {
    pub language: Language,
    pub version: String,
    pub path: PathBuf,
    /// Whether `setarch` can turn off random addresses, on which the order of some sets depends.
    fixes_addresses: bool,
}

impl Interpreter {
    /// Asks the launcher whether it supports the interpreter with this name or path.
    pub(crate) fn check(language: Language, name: &Path) -> Result<Interpreter, String> {
        let (variable, _) = language.interpreter();
        let shown = name.display();
        let help = format!("Set {variable} to the path of another interpreter");

        // Write the launcher to a temporary directory, and let the interpreter run its check.
        let directory = tempfile::tempdir()
            .map_err(|why| format!("cannot create a temporary directory: {why}"))?;
        let launcher = language.launcher(directory.path())?;
        let output = Command::new(name).arg(launcher).arg("--check").stdin(Stdio::null()).output();
        let output = output.map_err(|why| format!("cannot start {shown}: {why}. {help}"))?;

        // Read the answer. On success, the launcher prints the version and then the real path of the interpreter.
        let text = String::from_utf8_lossy(&output.stdout);
        let answer = if output.status.success() { text.trim().split_once('\n') } else { None };
        let Some((version, path)) = answer else {
            let why = String::from_utf8_lossy(&output.stderr);
            let why =
                why.lines().last().unwrap_or("it did not print its version").trim_end_matches('.');
            return Err(format!(
                "{shown} cannot run in virtual time: {why}. {help}, or add `--real-time`"
            ));
        };

        // Test whether `setarch -R` works here. It gives each run the same memory addresses.
        let setarch = Command::new("setarch").args(["-R", "true"]).stdin(Stdio::null()).output();
        Ok(Interpreter {
            language,
            version: version.to_owned(),
            path: path.into(),
            fixes_addresses: setarch.is_ok_and(|output| output.status.success()),
        })
    }

    /// The command that needs only the program and its arguments. The launcher is written to `directory`.
    pub(crate) fn command(&self, directory: &Path, seed: u64) -> Result<Command, String> {
        let mut command =
            Command::new(if self.fixes_addresses { Path::new("setarch") } else { &self.path });
        if self.fixes_addresses {
            command.arg("-R").arg(&self.path);
        }
        let option = if self.language == Language::Python { "-B" } else { "--require" };
        command.arg(option).arg(self.language.launcher(directory)?);
        command.env_clear().env("PYTHONHASHSEED", (seed as u32).to_string());
        Ok(command)
    }
}

pub(crate) struct LockStep {
    child: Child,
    seed: u64,
    turns: u64,
}

impl LockStep {
    pub(crate) fn new(child: Child, seed: u64) -> LockStep {
        LockStep { child, seed, turns: 0 }
    }

    /// Collects output until the launcher ends the turn.
    fn wait(&mut self) -> Turn {
        let mut turn = Turn::default();
        let started = Instant::now();
        let mut checked = started;
        let mut first_work = None;
        while turn.end.is_none() {
            self.child.exchange(CHECK_AFTER, &mut turn);
            if let Some(wake) = take_mark(&mut turn.stdout) {
                turn.wake = (wake > 0).then_some(wake);
                if self.turns.is_multiple_of(CHECK_EVERY) {
                    self.child.check(&mut turn);
                }
                break;
            }

            if checked.elapsed() >= CHECK_AFTER && turn.end.is_none() {
                checked = Instant::now();
                let work = self.child.check(&mut turn);
                let worked = work.map(|work| work.saturating_sub(*first_work.get_or_insert(work)));
                if worked > Some(MAX_WORK) || started.elapsed() > LONGEST_TURN {
                    turn.end.get_or_insert(End::NeverWaits);
                }
            }
        }
        turn
    }
}

impl Guest for LockStep {
    fn turn(&mut self, Clocks { now, wall }: Clocks, input: Input<'_>, _: &mut FileSystem) -> Turn {
        let text = match input {
            _ if self.turns == 0 => format!("{} {now} {wall}\n", self.seed),
            Input::Line(line) => format!("{now} {wall} {line}\n"),
            Input::Time | Input::Synced(_) => format!("{now} {wall} \n"),
        };
        self.turns += 1;
        self.child.write(&text);
        self.wait()
    }
}

/// Removes the mark that ends a turn: a zero byte, the time of the next timer, and a line break.
fn take_mark(output: &mut Vec<u8>) -> Option<u64> {
    let text = output.strip_suffix(b"\n")?;
    let digits = text.iter().rev().take_while(|byte| byte.is_ascii_digit()).count();
    let (before, number) = text.split_at(text.len() - digits);
    let length = before.strip_suffix(b"\0").filter(|_| digits > 0)?.len();
    // A program may sleep for centuries.
    let wake = String::from_utf8_lossy(number).parse().unwrap_or(0);
    output.truncate(length);
    Some(wake)
}

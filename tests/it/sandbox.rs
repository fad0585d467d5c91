//! Runs the program in a temporary directory of its own, a `Room`.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // tests may look at the real clock

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use tempfile::TempDir;

/// The program under test.
pub const SPLITBRAIN: &str = env!("CARGO_BIN_EXE_splitbrain");

/// The output of a command, and how it ended.
#[derive(Debug)]
pub struct Said {
    /// Its exit code; none if a signal ended it.
    pub code: Option<i32>,
    /// Standard output.
    pub out: String,
    /// Standard error.
    pub err: String,
    /// The time that it took.
    pub took: Duration,
}

impl Said {
    /// The output of a program that has ended.
    pub fn of(output: std::process::Output) -> Said {
        Said {
            code: output.status.code(),
            out: String::from_utf8(output.stdout).expect("text"),
            err: String::from_utf8(output.stderr).expect("text"),
            took: Duration::ZERO,
        }
    }

    /// Checks the exit code.
    #[track_caller]
    pub fn ended(self, code: i32) -> Said {
        assert_eq!(self.code, Some(code), "\n{}\n{}", self.out, self.err);
        self
    }

    /// The output as JSON, with one value per line.
    #[track_caller]
    pub fn json_lines(&self) -> Vec<Value> {
        let lines = self.out.lines();
        lines.map(|line| serde_json::from_str(line).expect("a line of JSON")).collect()
    }

    /// The output as one JSON value.
    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.out).expect("JSON")
    }

    /// Checks that it refused, and returns the error, which may have colours.
    #[track_caller]
    pub fn refused_in_colour(self) -> String {
        self.ended(2).err
    }

    /// Checks that it refused quickly, with a short error and no output.
    #[track_caller]
    pub fn refused(self) -> Said {
        let said = self.ended(2);
        assert_eq!(said.out, "");
        assert!(said.err.starts_with("error"), "{}", said.err);
        assert!(said.err.len() < 16_000, "{} bytes of complaint", said.err.len());
        assert!(said.took < ENDLESS, "took {:?}: {}", said.took, said.err);
        said
    }
}

/// Checks that other programs can read each line as this type of the crate `results`, and lose no field.
#[track_caller]
pub fn reads<T: Serialize + DeserializeOwned>(lines: &str) {
    assert!(!lines.is_empty());
    lines.lines().for_each(|line| assert_eq!(read_back::<T>(line), line));
}

/// Reads a line as this type, and writes it again. Fields that the type does not have are lost.
#[track_caller]
pub fn read_back<T: Serialize + DeserializeOwned>(line: &str) -> String {
    let value: T = serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
    serde_json::to_string(&value).expect("JSON")
}

/// Collects the fields of older JSON that the new one lacks.
pub fn missing(old: &Value, new: &Value, at: &str, found: &mut Vec<String>) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (key, value) in old {
                match new.get(key) {
                    None => found.push(format!("{at}.{key}")),
                    Some(now) => missing(value, now, &format!("{at}.{key}"), found),
                }
            }
        }
        (Value::Array(old), Value::Array(new)) => {
            // Some fields are optional, and the order of a list can change.
            for value in old {
                let each = new.iter().map(|now| {
                    let mut lacking = Vec::new();
                    missing(value, now, &format!("{at}[]"), &mut lacking);
                    lacking
                });
                found.extend(each.min_by_key(Vec::len).unwrap_or_default());
            }
        }
        _ => {}
    }
}

/// Sends a signal, such as `INT`. Small systems have no program `kill`, but their shell has the command.
#[cfg(unix)]
pub fn signal(child: &std::process::Child, name: &str) {
    let status = Command::new("sh").args(["-c", &format!("kill -{name} {}", child.id())]).status();
    assert!(status.is_ok_and(|status| status.success()));
}

/// A command that takes this long counts as endless, even on a busy machine.
pub const ENDLESS: Duration = Duration::from_secs(60);

/// A temporary directory in which the program runs.
pub struct Room(TempDir);

impl Room {
    /// Creates an empty directory.
    pub fn new() -> Room {
        Room(TempDir::new().expect("a temporary folder"))
    }

    /// The path of a file in it.
    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Writes a file.
    pub fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
        fs::write(path, bytes).expect("written");
    }

    /// Reads a file.
    #[track_caller]
    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect("a file")
    }

    /// The sorted names of the files in one of its directories.
    pub fn files(&self, folder: &str) -> Vec<String> {
        let entries = fs::read_dir(self.path(folder)).into_iter().flatten().flatten();
        let mut names: Vec<String> =
            entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
        names.sort();
        names
    }

    /// Runs the program with these arguments, separated by spaces.
    #[track_caller]
    pub fn run(&self, words: &str) -> Said {
        self.run_words(&words.split_whitespace().collect::<Vec<_>>())
    }

    /// Runs the program with these arguments.
    #[track_caller]
    pub fn run_words(&self, words: &[&str]) -> Said {
        self.run_with(Path::new(SPLITBRAIN), words, &[])
    }

    /// Runs a printed command in the shell that each platform has.
    #[track_caller]
    pub fn paste(&self, line: &str) -> Said {
        let folder = Path::new(SPLITBRAIN).parent().expect("a folder").display();
        let separator = if cfg!(windows) { ';' } else { ':' };
        let path = format!("{folder}{separator}{}", std::env::var("PATH").unwrap_or_default());
        let mut shell = Command::new(if cfg!(windows) { "cmd" } else { "sh" });
        #[cfg(windows)]
        std::os::windows::process::CommandExt::raw_arg(&mut shell, format!("/d /c {line}"));
        #[cfg(not(windows))]
        shell.args(["-c", line]);
        self.finish(shell, &[("PATH", &path)])
    }

    /// Runs any program. Variables that would change its output are removed from the environment.
    #[track_caller]
    pub fn run_with(&self, program: &Path, words: &[&str], env: &[(&str, &str)]) -> Said {
        let mut command = Command::new(program);
        command.args(words);
        self.finish(command, env)
    }

    #[track_caller]
    fn finish(&self, mut command: Command, env: &[(&str, &str)]) -> Said {
        let words = Vec::from_iter(command.get_args().map(ToOwned::to_owned));
        for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("SPLITBRAIN_")) {
            command.env_remove(name);
        }
        for name in ["NO_COLOR", "CLICOLOR", "CLICOLOR_FORCE", "COLUMNS", "RUST_BACKTRACE"] {
            command.env_remove(name);
        }
        // On Windows, the program then prints its commands for cmd.
        if cfg!(windows) {
            command.env_remove("MSYSTEM").env("PROMPT", "$P$G");
        }
        command.current_dir(self.0.path()).stdin(Stdio::null());
        command.env("SPLITBRAIN_CACHE", self.path("cache"));
        command.envs(env.iter().copied());
        let begun = Instant::now();
        let output = command.output().expect("the program starts");
        let said = Said { took: begun.elapsed(), ..Said::of(output) };
        assert!(said.code.is_some_and(|code| code != 101), "{words:?} fell over: {}", said.err);
        assert!(!said.err.contains("panicked"), "{words:?} fell over: {}", said.err);
        said
    }
}

/// A small scenario that runs fast and passes.
pub const SMALL: &str = r#"title    = "A leader dies"
protocol = "raft"
nodes    = 3
duration = "3s"
seeds    = 2

[[faults]]
at    = "1s"
crash = "leader"
for   = "500ms"

[clients]
count = 2
think = "20ms..60ms"
"#;

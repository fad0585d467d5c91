//! Where a test keeps its files.

#![allow(clippy::disallowed_methods)] // Cargo sets the environment

use crate::failures::file::Shell;
use std::path::{Path, PathBuf};

/// The directories of a test.
pub(super) struct Places {
    /// The test's name, as `cargo test` takes it.
    pub test: String,
    pub failures: PathBuf,
    pub regressions: PathBuf,
    /// Whether new regression scenarios are stored.
    pub keeps: bool,
}

impl Places {
    /// The name of the thread is that of the test. Cargo sets the directory of the package, and the path of the program
    /// shows the target directory.
    pub fn new() -> Places {
        let thread = std::thread::current();
        let test = thread.name().filter(|name| *name != "main").unwrap_or("test").to_owned();
        let folder = test.replace("::", "-");
        let package = std::env::var("CARGO_MANIFEST_DIR").map(PathBuf::from).unwrap_or_default();
        let program = std::env::current_exe().unwrap_or_default();
        let target = program.ancestors().nth(3).map_or(package.join("target"), Path::to_path_buf);
        Places {
            test,
            keeps: std::env::var_os("CI").is_none(),
            failures: target.join("splitbrain").join(&folder),
            regressions: package.join("tests").join("regressions").join(&folder),
        }
    }

    /// The command with which this test replays a failure file.
    pub fn replay_command(&self, file: &Path) -> String {
        Shell::here().replay_in_test(file, &self.test)
    }
}

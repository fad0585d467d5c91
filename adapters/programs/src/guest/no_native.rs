//! In place of `native.rs` on other platforms than Linux on x86-64, where executables run in real time.

use super::RealTime;
use std::ffi::OsString;
use std::path::PathBuf;

const UNSUPPORTED: &str = "executables run in virtual time only on Linux with x86-64";

pub const HOME: &str = "/";

pub fn availability() -> Result<(), Option<&'static str>> {
    Err(None)
}

pub struct Executable;

impl Executable {
    pub fn new(_: PathBuf, _: Vec<String>, _: Vec<OsString>) -> Executable {
        Executable
    }

    pub fn start(&self, _: &str, _: u64) -> Result<RealTime, String> {
        Err(UNSUPPORTED.into())
    }

    pub fn files_at_start(&self) -> Result<Vec<PathBuf>, String> {
        Err(UNSUPPORTED.into())
    }
}

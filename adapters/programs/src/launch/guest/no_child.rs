//! Stands for `child` on systems without the process groups of Unix. Only WASI modules run there.

use std::path::Path;
use std::process::{Command, Output};
use std::time::Duration;
use wasi_host::Turn;

pub fn output_of(command: &mut Command, _: &Path) -> std::io::Result<Output> {
    command.output()
}

pub enum Child {}

impl Child {
    pub fn start(_: Command, _: &Path) -> Result<Child, String> {
        Err("on this operating system, only Go packages and WASI modules can run".into())
    }
    pub fn write(&mut self, _: &str) {}
    pub fn exchange(&mut self, _: Duration, _: &mut Turn) -> bool {
        match *self {}
    }
    pub fn check(&mut self, _: &mut Turn) -> Option<Duration> {
        match *self {}
    }
    pub fn set_paused(&mut self, _: bool) {}
}

pub fn allow_many_pipes() {}

//! Takes the place of `runtime.rs` in a build without `--cfg tokio_unstable`, so that `--all-features` compiles.

use shims::Virtual;
use std::time::Duration;

const MISSING: &str = "tokio nodes need a compiler flag. Add these two lines to .cargo/config.toml:\n\
                       [build]\n\
                       rustflags = [\"--cfg\", \"tokio_unstable\"]\n\
                       If you set RUSTFLAGS, add `--cfg tokio_unstable` there instead.";

pub(crate) const COMPLAINT: Option<&str> = Some(MISSING);

pub(crate) struct Runtime;

impl Runtime {
    pub fn new(_seed: u64) -> Runtime {
        Runtime
    }

    pub fn has_tasks(&self) -> bool {
        false
    }

    pub fn has_real_threads(&self) -> bool {
        false
    }

    pub fn stop(self, _clocks: Virtual) {}

    pub fn run(
        &mut self,
        _passed: Duration,
        _clocks: Virtual,
        _event: impl FnOnce(),
    ) -> Option<Duration> {
        crate::kernel::fail(format!("cannot start: {MISSING}"));
        None
    }
}

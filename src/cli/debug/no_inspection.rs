//! In place of `inspection.rs` without the feature `programs`.

use crate::cli::app::{App, Exit};
use crate::cli::args::Inside;
use crate::cli::output::single_run::One;
use protocols::RunOutput;
use runner::failure::Failure;
use runner::run::{Case, Extras, Runner};
use std::path::PathBuf;

pub fn show_stacks() {}

pub fn hints(_: &One<'_>) -> String {
    String::new()
}

pub enum Inspection {}

impl Inspection {
    pub fn new(
        args: &Inside,
        _: Option<PathBuf>,
        _: &Runner<'_>,
    ) -> Result<Option<Inspection>, String> {
        match args.dump.is_some() || args.on.is_some() {
            true => Err("--dump is for servers and programs, as are --exec and --gdb; \
                         for other runs, use --trace"
                .into()),
            false => Ok(None),
        }
    }

    pub fn survey(
        &mut self,
        _: &Runner<'_>,
        _: &Case<'_>,
        _: Extras,
        _: Option<&Failure>,
    ) -> RunOutput {
        match *self {}
    }

    pub fn take(self, _: &App, _: &One<'_>, _: Option<&str>) -> Result<Exit, String> {
        match self {}
    }
}

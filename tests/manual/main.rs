//! Tests of the manual. CONTRIBUTING.md says how to write its code blocks.
//!
//! | module | tests |
//! |---|---|
//! | [`links`] | each link leads to a file and a heading, and the book lists each page |
//! | [`commands`] | the commands of the guides run, and print what the page shows |
//! | [`recipes`] | the recipes for continuous integration pass, fail, and keep their failures |
//! | [`slurm`] | the script for Slurm follows its job, and passes options on |

#![allow(clippy::disallowed_methods)] // tests may look at their environment

mod commands;
mod links;
mod page;
mod recipes;
mod shell;
mod slurm;

use libtest_mimic::{Arguments, Trial};
use std::path::Path;
use std::process::ExitCode;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn trial(name: String, test: impl FnOnce() + Send + 'static) -> Trial {
    Trial::test(name, move || {
        test();
        Ok(())
    })
}

fn main() -> ExitCode {
    let all = [links::all(), commands::all(), recipes::all(), slurm::all()];
    libtest_mimic::run(&Arguments::from_args(), all.into_iter().flatten().collect()).exit_code()
}

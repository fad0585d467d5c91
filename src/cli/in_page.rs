//! The command line inside a web page. The crate `live/in-page` calls it, once for each instance of the engine.

mod checked;
mod choices;

use crate::cli::app::Exit;
use crate::cli::host::{self, Event};
use crate::cli::output::terminal;
use crate::cli::{args, commands};
use crate::storage;
pub use checked::check;
pub use host::Page;
use protocols::Catalogue;
use std::ffi::OsString;
use std::path::PathBuf;

/// Lets a page take the place of the terminal and the disk. The oldest file comes first.
pub fn start(page: Page, files: Vec<(PathBuf, Vec<u8>)>) {
    page.take_over();
    storage::use_memory(files, |path, content| {
        let (path, Some(page)) = (&*path.to_string_lossy(), host::page()) else { return };
        match content {
            Some(bytes) => page.report(&Event::File { path }, bytes),
            None => page.report(&Event::Removed { path }, &[]),
        }
    });
}

/// Runs a command, and returns its exit code. The first word is the name of the program.
pub fn command(catalogue: Catalogue, words: &[String]) -> u8 {
    // A build without the feature `programs` would only say that it does not know these words.
    let is_for_programs =
        |(index, word): &(usize, &String)| *word == "--allow" || *word == "test" && *index == 1;
    if let Some((_, word)) = words.iter().enumerate().find(is_for_programs) {
        terminal::note(&format!("error: {}", commands::needs_program(&format!("`{word}`"))));
        return Exit::Misused.code();
    }

    match args::parse::parse(catalogue, &Vec::from_iter(words.iter().map(OsString::from))) {
        Ok((cli, typed)) => commands::run_in_page(catalogue, cli, &typed),
        Err(error) if error.use_stderr() => {
            terminal::note(error.render().ansi().to_string().trim_end());
            Exit::Misused.code()
        }
        Err(help) => {
            let _ = terminal::print(help.render().ansi().to_string().as_bytes());
            Exit::Held.code()
        }
    }
}

//! The command line inside a web page. The crate `live/in-page` calls it, once for each instance of the engine.

use crate::cli::app::Exit;
use crate::cli::error::Error;
use crate::cli::host::{self, Event};
use crate::cli::output::{invocation, terminal};
use crate::cli::select::scenario_files;
use crate::cli::{args, commands, files};
use crate::storage;
pub use host::Page;
use protocols::Catalogue;
use scenarios::format::{self, Problem, Scenario, limits};
use serde::Serialize;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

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
        |(place, word): &(usize, &String)| *word == "--allow" || *word == "test" && *place == 1;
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

/// What an editor shows of a scenario file. `reports/web/src/playground/format.ts` describes each field.
#[derive(Default, Serialize)]
struct Checked {
    text: String,
    problems: Vec<Problem>,
    contenders: Vec<(String, String)>,
    seeds: String,
    first_seed: String,
    bugs: Vec<(&'static str, &'static str)>,
}

/// Reads a scenario as the commands do, and describes it in JSON.
pub fn check(catalogue: Catalogue, file: &str) -> String {
    let bytes = files::read_whole(Path::new(file), limits::FILE).unwrap_or_default();
    let found = match scenario_files::find(catalogue, file) {
        Ok(source) => describe(catalogue, file, &source.scenario),
        Err(Error::Scenario(found)) => Checked { problems: found.problems, ..Checked::default() },
        Err(Error::Message(message)) => {
            let whole = Problem { file: file.into(), at: None, message, also: None, help: None };
            Checked { problems: vec![whole], ..Checked::default() }
        }
    };
    let checked = Checked { text: format::text_of(&bytes).into_owned(), ..found };
    serde_json::to_string(&checked).unwrap_or_default()
}

fn describe(catalogue: Catalogue, file: &str, scenario: &Scenario) -> Checked {
    let mut bugs: Vec<(&str, &str)> = Vec::new();
    for entry in scenario.members().filter_map(|(_, subject)| catalogue.get(&subject.protocol)) {
        for bug in entry.bugs() {
            if bugs.iter().all(|(id, _)| *id != bug.id) {
                bugs.push((bug.id, bug.about));
            }
        }
    }
    let seeds = match scenario.own_seeds() {
        seeds if seeds.start == 0 => seeds.end.to_string(),
        seeds => format!("{}..{}", seeds.start, seeds.end),
    };
    let first_seed = scenario.own_seeds().start.to_string();
    let mut contenders = Vec::new();
    for (name, (one, subject)) in scenario.names().into_iter().zip(scenario.members()) {
        let variant = one.variant.as_ref().map(|it| format!("@{}", it.name)).unwrap_or_default();
        let mut arguments = invocation::quoted(&format!("{file}{variant}"));
        if one.subjects.len() > 1 {
            arguments += &format!(" --protocol {}", subject.protocol);
        }
        contenders.push((name, arguments));
    }
    Checked { contenders, seeds, first_seed, bugs, ..Checked::default() }
}

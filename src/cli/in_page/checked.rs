//! Describes a scenario for the editor of the playground.

use super::choices::Choices;
use crate::cli::error::Error;
use crate::cli::files;
use crate::cli::output::invocation;
use crate::cli::select::scenario_files::{self, Source};
use protocols::Catalogue;
use scenarios::format::{self, Problem, limits};
use serde::Serialize;
use std::path::Path;

/// What an editor shows of a scenario file. `reports/web/src/playground/format.ts` describes each field.
#[derive(Default, Serialize)]
struct Checked {
    text: String,
    problems: Vec<Problem>,
    contenders: Vec<(String, String)>,
    seeds: String,
    first_seed: String,
    bugs: Vec<(&'static str, &'static str)>,
    choices: Option<Choices>,
}

/// Reads a scenario as the commands do, and describes it in JSON.
pub fn check(catalogue: Catalogue, file: &str) -> String {
    let bytes = files::read_whole(Path::new(file), limits::FILE).unwrap_or_default();
    let found = match scenario_files::find(catalogue, file) {
        Ok(source) => describe(catalogue, file, &source),
        Err(Error::Scenario(found)) => Checked { problems: found.problems, ..Checked::default() },
        Err(Error::Message(message)) => {
            let whole = Problem { file: file.into(), at: None, message, also: None, help: None };
            Checked { problems: vec![whole], ..Checked::default() }
        }
    };
    let checked = Checked { text: format::text_of(&bytes).into_owned(), ..found };
    serde_json::to_string(&checked).unwrap_or_default()
}

/// What the editor offers for a valid scenario.
fn describe(catalogue: Catalogue, file: &str, source: &Source) -> Checked {
    let scenario = &source.scenario;

    // List each bug once, even if several protocols have it.
    let mut bugs: Vec<(&str, &str)> = Vec::new();
    for protocol in scenario.members().filter_map(|(_, subject)| catalogue.get(&subject.protocol)) {
        for bug in protocol.bugs() {
            if bugs.iter().all(|(id, _)| *id != bug.id) {
                bugs.push((bug.id, bug.about));
            }
        }
    }

    // Write the seeds as `--seeds` takes them.
    let seeds = match scenario.own_seeds() {
        seeds if seeds.start == 0 => seeds.end.to_string(),
        seeds => format!("{}..{}", seeds.start, seeds.end),
    };
    let first_seed = scenario.own_seeds().start.to_string();

    // Each contender has a name, and the arguments that select it.
    let mut contenders = Vec::new();
    for (name, (member, subject)) in scenario.names().into_iter().zip(scenario.members()) {
        let variant =
            member.variant.as_ref().map(|variant| format!("@{}", variant.name)).unwrap_or_default();
        let mut arguments = invocation::quoted(&format!("{file}{variant}"));
        if member.subjects.len() > 1 {
            arguments += &format!(" --protocol {}", subject.protocol);
        }
        contenders.push((name, arguments));
    }

    let choices = Some(Choices::of(catalogue, source));
    Checked { contenders, seeds, first_seed, bugs, choices, ..Checked::default() }
}

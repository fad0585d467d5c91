//! The commands that the buttons of the playground type for a scenario. They offer only what fits it.

use crate::cli::output::{invocation, page_events};
use crate::cli::select::model_of_file;
use crate::cli::select::scenario_files::{self, Source};
use live::editor::ALGORITHMS;
use live::offers::{OFFERS, algorithm_of};
use protocols::{Catalogue, DynProtocol};
use runner::nearby::property_of;
use runner::run::Runner;
use scenarios::library::{LIBRARY, fitting_forms};
use serde::Serialize;

/// The seeds for a scenario that has only one, and the most for a built-in one. A page should answer within seconds.
const RUNS: u64 = 20;
const COMPARED_RUNS: u64 = 10;
/// The seeds of a search in a built-in scenario. In a smaller scenario of the user, it takes more.
const SEARCHED_RUNS: u64 = 30;
const SEARCHED_OWN_RUNS: u64 = 100;

/// Adds the faults that the protocol tolerates to a scenario.
const RANDOM_FAULTS: &str = "--set nemesis.kinds=promised --set nemesis.swarm=true";

/// `reports/web/src/playground/format.ts` describes each field.
#[derive(Serialize)]
pub(crate) struct Choices {
    title: String,
    algorithm: Option<&'static str>,
    planted: Vec<String>,
    #[serde(rename = "sound")]
    without_bug: Option<String>,
    run: Command,
    search: Command,
    adds_faults: bool,
    rivals: Vec<Rival>,
}

/// A command line without its options for seeds, bugs and reports.
#[derive(Serialize)]
struct Command {
    line: String,
    seeds: String,
}

#[derive(Serialize)]
struct Rival {
    /// Empty for the protocols and variants of the scenario itself.
    name: &'static str,
    compare: Command,
    is_standard: bool,
    /// The argument that names the scenario with this rival. Empty for a standard scenario.
    file: String,
}

impl Choices {
    pub(crate) fn of(catalogue: Catalogue, source: &Source) -> Choices {
        let scenario = &source.scenario;
        let file = invocation::quoted(&source.name);
        let algorithm = scenario.members().find_map(|(_, subject)| algorithm_of(&subject.protocol));

        let run = Command { line: format!("run {file}"), seeds: seeds(source, RUNS) };

        let adds_faults = scenario.each().iter().all(|variant| variant.nemesis.is_none());
        let search = Command {
            line: match adds_faults {
                true => format!("fuzz {file} {RANDOM_FAULTS}"),
                false => format!("fuzz {file}"),
            },
            seeds: match is_built_in(source) {
                true => SEARCHED_RUNS.to_string(),
                false => scenario.seeds.max(SEARCHED_OWN_RUNS).to_string(),
            },
        };

        let rivals = rivals(catalogue, source, algorithm);
        let (planted, without_bug) = own_bugs(catalogue, source).unwrap_or_default();
        let title = scenario.title.clone();
        Choices { title, algorithm, planted, without_bug, run, search, adds_faults, rivals }
    }
}

/// The bugs that a scenario with one protocol plants itself, and its text without them.
fn own_bugs(catalogue: Catalogue, source: &Source) -> Option<(Vec<String>, Option<String>)> {
    let [(scenario, subject)] = Vec::from_iter(source.scenario.members())[..] else { return None };
    let runner = Runner::new(catalogue, &source.name, scenario, subject, &[]).ok()?;

    let planted = runner.protocol().planted(&subject.options);
    Some((planted, page_events::without_bugs(catalogue, &runner, scenario)))
}

fn is_built_in(source: &Source) -> bool {
    LIBRARY.iter().any(|built_in| built_in.text == source.text)
}

/// The seeds of a scenario, as `--seeds` takes them. `usual` replaces a single seed, and limits a built-in scenario.
fn seeds(source: &Source, usual: u64) -> String {
    let scenario = &source.scenario;

    match scenario.seed {
        // A reduced failure needs its own seed.
        Some(seed) if property_of(scenario).is_some() => {
            format!("{seed}..{}", seed.saturating_add(1))
        }
        Some(seed) => format!("{seed}..{}", seed.saturating_add(usual)),
        None if is_built_in(source) => scenario.seeds.min(usual).to_string(),
        None => scenario.seeds.to_string(),
    }
}

/// What the scenario can be compared with: first the rivals of its algorithm, then the others that can do its job.
fn rivals(catalogue: Catalogue, source: &Source, algorithm: Option<&str>) -> Vec<Rival> {
    if source.scenario.members().count() > 1 {
        let line = format!("compare {}", invocation::quoted(&source.name));
        let compare = Command { line, seeds: seeds(source, COMPARED_RUNS) };
        return vec![Rival { name: "", compare, is_standard: false, file: String::new() }];
    }

    let Some(offer) = OFFERS.iter().find(|offer| Some(offer.algorithm) == algorithm) else {
        return Vec::new();
    };
    let Some(own) = catalogue.get(offer.algorithm) else { return Vec::new() };
    let others =
        ALGORITHMS.iter().map(|(name, _)| name).filter(|name| !offer.rivals.contains(name));

    let mut rivals = Vec::new();
    for other in offer.rivals.iter().chain(others).filter_map(|name| catalogue.get(name)) {
        if other.name() != own.name() && fitting_forms(catalogue, &[own, other]).is_some() {
            rivals.push(rival(catalogue, source, own, other));
        }
    }
    rivals
}

/// If the rival cannot run the scenario, both algorithms get the standard scenario of their family.
fn rival(
    catalogue: Catalogue,
    source: &Source,
    own: &dyn DynProtocol,
    other: &'static dyn DynProtocol,
) -> Rival {
    let name = other.name();
    let files = model_of_file::fitting(catalogue, &source.name, &[other]);
    let fits = files.iter().all(|file| scenario_files::find(catalogue, file).is_ok());

    let compare = match fits {
        true => Command {
            line: format!("compare {} {name}", invocation::quoted(&source.name)),
            seeds: seeds(source, COMPARED_RUNS),
        },
        false => Command {
            line: format!("compare {} {name}", own.name()),
            seeds: COMPARED_RUNS.to_string(),
        },
    };
    let file = if fits { invocation::quoted(&files[1]) } else { String::new() };
    Rival { name, compare, is_standard: !fits, file }
}

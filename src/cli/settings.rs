//! `--set`: changes keys of the scenarios that the command line names.

use crate::cli::args::Command;
use crate::cli::error::Error;
use crate::cli::program;
use crate::cli::sources::Source;
use protocols::Catalogue;
use scenarios::format::{self, Setting};
use std::sync::OnceLock;

static ALL: OnceLock<Vec<Setting>> = OnceLock::new();

/// Keeps the settings of the command line.
pub fn start(command: &Command) {
    let settings = match command {
        Command::Run(args) => &args.settings,
        Command::Fuzz(args) => &args.settings,
        Command::Compare(args) => &args.settings,
        Command::Replay(args) => &args.settings,
        Command::Explore(args) => &args.settings,
        Command::Play(args) => &args.settings,
        _ => return,
    };
    let _ = ALL.set(settings.set.clone());
}

fn all() -> &'static [Setting] {
    ALL.get().map_or(&[], Vec::as_slice)
}

/// The options, for a command that repeats a run. Each starts with a blank.
pub fn typed() -> String {
    all().iter().map(|one| format!(" --set {}", program::quoted(&one.text))).collect()
}

/// The scenario with the settings.
pub fn apply(catalogue: Catalogue, source: Source) -> Result<Source, Error> {
    if all().is_empty() {
        return Ok(source);
    }
    let Source { name, mut text, scenario: before } = source;
    for one in all() {
        text = one.apply(&text).map_err(|why| format!("--set {}: {why}", one.text))?;
    }
    let mut scenario =
        format::read(text.as_bytes(), &format!("{name} with{}", typed()), &catalogue)
            .map_err(Error::Scenario)?;
    if let Some(variant) = before.variant {
        scenario = scenario.called(&format!("{name}@{}", variant.name)).1;
    }
    Ok(Source { name, text, scenario })
}

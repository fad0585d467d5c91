//! `--set` and `--nodes`: change keys of the scenarios that the command line names.

use crate::cli::app::App;
use crate::cli::args::Command;
use crate::cli::error::Error;
use crate::cli::output::invocation::{self, Shell};
use crate::cli::select::scenario_files::Source;
use protocols::Catalogue;
use scenarios::format::{self, Scenario, Setting};
use std::sync::OnceLock;

static ALL: OnceLock<Vec<Setting>> = OnceLock::new();

/// Keeps the settings of the command line.
pub(crate) fn start(app: &App, command: &Command) -> Result<(), String> {
    let Some(settings) = command.settings() else { return Ok(()) };
    let mut all = settings.set.clone();
    if let Some(nodes) = settings.nodes {
        all.push(format!("nodes={nodes}").parse()?);
    }

    for (index, setting) in all.iter().enumerate() {
        if let Some(later) = all[index + 1..].iter().find(|later| later.replaces(setting)) {
            app.warn(&format!("--set {} has no effect: {} replaces it", setting.text, later.text));
        }
    }

    match command {
        // `explore` sets the size itself, and ignores faults that name a node beyond it.
        Command::Explore(_) => all.truncate(settings.set.len()),
        // The scenario of `test` has this size already.
        #[cfg(feature = "programs")]
        Command::Test(_) if settings.set.is_empty() => all.clear(),
        _ => {}
    }
    let _ = ALL.set(all);
    Ok(())
}

fn all() -> &'static [Setting] {
    ALL.get().map_or(&[], Vec::as_slice)
}

/// The options, for a command that repeats a run. Each starts with a blank.
pub(crate) fn typed() -> String {
    all().iter().map(|setting| format!(" --set {}", Shell::here().setting(&setting.text))).collect()
}

/// The scenario with the settings.
pub(crate) fn apply(catalogue: Catalogue, source: Source) -> Result<Source, Error> {
    if all().is_empty() {
        return Ok(source);
    }

    let Source { name, mut text, scenario: before } = source;
    for setting in all() {
        text = setting.apply(&text).map_err(|why| format!("--set {}: {why}", setting.text))?;
    }

    let text = crate::cli::select::scenario_files::with_matrices(&text, &name)?;
    let mut scenario =
        format::read(text.as_bytes(), &format!("{name} with{}", typed()), &catalogue).map_err(
            |problems| with_advice(Error::Scenario(problems), &name, &before, catalogue),
        )?;
    if let Some(variant) = before.variant {
        scenario = scenario.called(&format!("{name}@{}", variant.name)).1;
    }
    Ok(Source { name, text, scenario })
}

/// A built-in scenario often names options, messages or properties that only its own protocol has.
fn with_advice(error: Error, name: &str, before: &Scenario, catalogue: Catalogue) -> Error {
    let other = all().iter().find_map(|setting| {
        catalogue.get(setting.text.strip_prefix("protocol=")?.trim_matches(['"', '\'']))
    });
    let own = before.subjects.first().and_then(|subject| catalogue.get(&subject.protocol));
    let Some((other, own)) = other.zip(own).filter(|(other, own)| other.name() != own.name())
    else {
        return error;
    };
    if scenarios::library::named(name).is_none() {
        return error;
    }

    let program = invocation::typed();
    let is_comparable = scenarios::library::fitting_forms(catalogue, &[other, own]).is_some();
    let other = other.name();
    let own = own.name();
    let mut text = format!(
        "{name} is written for {own}, and {other} cannot run it:\n{}\n",
        error.to_string().trim_end()
    );
    if is_comparable {
        text += &format!("\nCompare both under the same faults:  {program} compare {other} {own}");
    }
    text += &format!("\nTest it with random faults:  {program} fuzz --protocol {other}");
    format!("{text}\nWrite a scenario for it:  {program} new {other}").into()
}

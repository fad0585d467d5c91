//! Prints what a scenario expects between its protocols or variants.

use crate::cli::app::{App, Exit};
use crate::cli::output::single_run::layout;
use crate::cli::select::scenario_files::Source;
use reports::{json, text};
use runner::between::{self, Side};
use scenarios::format::Variant;
use sim_core::judge::{Judgement, State};
use sim_core::summary::{Expectation, Summary};

/// The results of these expectations.
pub(crate) fn results(source: &Source, sides: &[(Option<Variant>, Summary)]) -> Vec<Expectation> {
    let sides = sides.iter().map(|(variant, summary)| Side {
        variant: variant.as_ref().map(|variant| variant.name.as_str()),
        summary,
    });
    between::of_scenario(&source.scenario, &Vec::from_iter(sides))
}

/// Prints them, if there are any.
pub(crate) fn print(app: &App, source: &Source, expectations: &[Expectation]) -> Exit {
    if expectations.is_empty() {
        return Exit::Held;
    }
    let names = source.scenario.names();
    let judgement = Judgement::between(expectations);
    let is_notable =
        judgement.checks.iter().any(|check| matches!(check.state, State::Failed | State::Open));
    if app.is_json() {
        app.say(&json::between(&source.name, &names, expectations));
    } else if is_notable || !app.style.quiet {
        app.say(&text::between(&source.name, &names, expectations, layout(app)));
    }
    judgement.verdict.into()
}

//! The laws of verdicts. `SPLITBRAIN_LAWS=FIRST..END` chooses the numbers of the generated scenarios.
//!
//! | module | content |
//! |---|---|
//! | `generate` | random small scenarios |
//! | `laws` | what must be true of each of them, within this process |
//! | `oracles` | naive checks of a trace |
//! | `commands` | all commands and formats agree |
//! | `known_failures` | a scenario accepts exactly the failures that it lists |
//! | `percentiles` | a percentile that decides a verdict is exact |
//! | `untested` | the exit code if no run has tested something that the user wrote |
//! | `regressions` | no stored failure is skipped |
//! | `cases` | each excuse, and each way in which a claim stays open |

mod cases;
mod commands;
mod generate;
mod known_failures;
mod laws;
mod oracles;
mod percentiles;
mod regressions;
mod untested;

use rayon::prelude::*;
use runner::run::Runner;
use scenarios::format::{self, Scenario};
use serde_json::Value;
use sim_core::Rng;
use sim_core::summary::Summary;
use std::sync::atomic::AtomicBool;

/// Whether the law applied to a scenario, or how it was violated.
type Tried = Result<bool, String>;

/// The streams and the numbers of scenarios that have once violated a law.
const REGRESSIONS: [(u64, u64); 5] = [
    (3, 20_270_102_861),
    (3, 20_270_103_431),
    (3, 20_270_103_732),
    (5, 20_270_102_797),
    (8, 20_270_110_723),
];

/// Tries a law on generated scenarios. The full tests take ten times `quick`.
fn for_all(stream: u64, quick: u64, law: fn(&mut Rng) -> Tried) {
    let mut numbers = 0..support::sized(quick, 10 * quick);
    if let Some(chosen) = std::env::var_os("SPLITBRAIN_LAWS") {
        let (first, end) = chosen.to_str().and_then(|it| it.split_once("..")).expect("FIRST..END");
        numbers = first.parse().expect("a number")..end.parse().expect("a number");
    }
    let one = |number| {
        law(&mut Rng::named(stream, number)).map_err(|why| format!("number {number}: {why}"))
    };
    let kept = REGRESSIONS.iter().filter(|it| it.0 == stream).map(|it| it.1);
    let results: Vec<Tried> =
        Vec::from_iter(numbers.chain(kept)).into_par_iter().map(one).collect();
    let applied = results.iter().filter(|it| **it != Ok(false)).count();
    let violations = Vec::from_iter(results.iter().cloned().filter_map(Result::err));
    println!(
        "{} of {applied} scenarios violate the law; {} were generated",
        violations.len(),
        results.len()
    );
    assert!(violations.is_empty(), "{}", violations.join("\n"));
    assert!(applied > 0, "the law never applied");
}

fn demand(holds: bool, law: &str, made: &Value) -> Result<(), String> {
    if holds { Ok(()) } else { Err(format!("{law}\n{}", generate::toml(made))) }
}

/// None if the generated keys do not fit together.
fn read(made: &Value) -> Option<Scenario> {
    format::read(generate::toml(made).as_bytes(), "s.toml", &splitbrain::all()).ok()
}

fn runners(scenario: &Scenario) -> Vec<Runner<'_>> {
    let new = |(member, subject)| Runner::new(splitbrain::all(), "s.toml", member, subject, &[]);
    scenario.members().map(|member| new(member).expect("a runner")).collect()
}

fn run_all(runner: &Runner<'_>) -> Summary {
    runner.run_all(runner.scenario.own_seeds(), &AtomicBool::new(false), &|_, _| ())
}

/// The result of the first member.
fn run(made: &Value) -> Option<Summary> {
    Some(run_all(&runners(&read(made)?)[0]))
}

fn json(summary: &Summary) -> Value {
    serde_json::from_str(&reports::json::run(summary)).expect("JSON")
}

//! The survival matrix adds up outages from the bins of a run's rhythm. This adds up their exact lengths.

use super::clients;
use super::log::Log;
use runner::compare::matrix;
use runner::run::{Extras, Runner, TraceDetail};
use scenarios::format::read;
use scenarios::library::LIBRARY;
use sim_core::matrix::State;
use std::sync::atomic::AtomicBool;

const SECOND: u64 = 1_000_000_000;

/// The lowest and the highest share of outages in the time of the faults, if each moment can be off by one bin.
fn shares(log: &Log, bin: u64) -> (f64, f64) {
    let starts = log.faults.iter().map(|fault| log.at(fault.start));
    let ends = log.faults.iter().filter_map(|fault| Some(fault.healed?.0));
    let (first, last) = (starts.clone().min().unwrap(), starts.chain(ends).max().unwrap());
    let lengths = clients::gaps(log).into_iter().map(|gap| {
        let end = gap.to.map_or(log.end, |to| log.at(to));
        end.min(last).saturating_sub(log.at(gap.from).max(first))
    });
    let lengths = Vec::from_iter(lengths);
    let total = |length: &dyn Fn(u64) -> u64| {
        lengths.iter().map(|it| length(*it)).filter(|it| *it >= SECOND).sum::<u64>() as f64
    };
    let (min, max) = (total(&|it| it.saturating_sub(2 * bin)), total(&|it| it + bin));
    (min / (last - first + bin) as f64, max / (last - first - bin) as f64)
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn sized_a_seed_is_blocked_if_outages_take_most_of_the_time_of_its_faults() {
    let built_in = LIBRARY.iter().find(|one| one.name == "survival/matrix").unwrap();
    let all = read(built_in.text.as_bytes(), built_in.name, &crate::all()).unwrap();
    let (mut live, mut split) = (0, 0);
    for class in ["crash-of-few", "crash-of-most", "partition", "pauses"] {
        let is_it =
            |one: &&scenarios::format::Scenario| one.variant.as_ref().unwrap().name == class;
        let scenario = all.each().iter().find(is_it).unwrap();
        for subject in &scenario.subjects {
            let runners =
                [Runner::new(crate::all(), built_in.name, scenario, subject, &[]).unwrap()];
            let (runner, name) = (&runners[0], runners[0].protocol().name());
            if !["raft", "two-phase-commit", "saga-transfer"].contains(&name) {
                continue;
            }
            for seed in 0..4 {
                // Few seeds are blocked by several outages, so the quick tests go on until they have seen one.
                if seed > 0 && split > 0 && !support::is_full() {
                    break;
                }
                let found =
                    matrix(scenario, &runners, seed..seed + 1, &AtomicBool::new(false), &|_| ());
                let (cell, case) = (&found.rows[0].cells[0], runner.case(seed));
                let run = runner.run_case(&case, Extras::traced(TraceDetail::Steps), &());
                let log =
                    Log::of(&run.trace.unwrap(), &run.outcome, case.plan.heal, runner.protocol());
                let (min, max) = shares(&log, run.outcome.details.time_series.bin.0);
                let is_right = match cell.state {
                    State::Live => min <= 0.5,
                    State::Blocked => max > 0.5,
                    _ => false,
                };
                assert!(is_right, "{name}, {class}, seed {seed}: {min} to {max}, but {cell:?}");
                live += usize::from(cell.state == State::Live);
                split +=
                    usize::from(cell.shown.as_ref().is_some_and(|it| it.why.ends_with(" outages")));
            }
        }
    }
    assert!(
        live > 0 && split > 0,
        "{live} seeds were live, and {split} blocked by several outages"
    );
}

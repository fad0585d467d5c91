//! Rules for every report with any data: it fits its width, it does not panic, and it is always the same.

use crate::build::{
    TraceBuilder, claim, flaky_voter, forgotten_vote, minority_leader, ms, send, stale_read,
};
use reports::mutants::{MutantRow, table};
use reports::{Colour, Layout, columns, counterexample, json, steps, text, typical};
use results::fault::{FaultKind, FaultPhase};
use results::outcome::Outcome;
use results::summary::{PropertyCounts, SeedViolation, Summary};
use results::trace::{Trace, TraceCause, TraceEffect};
use results::{Fact, NodeId, Time};

fn narrow(text: &str, max: usize) {
    // A command stays on one line, so that it can be copied.
    for line in text
        .lines()
        .filter(|line| !line.contains("splitbrain replay") && !line.starts_with("Shrink it"))
    {
        let width = line.chars().count();
        assert!(width <= max, "{width} characters are more than {max}: {line}");
        assert_eq!(line, line.trim_end(), "blanks at the end");
    }
}

#[test]
fn nothing_makes_empty_data_panic() {
    let (summary, trace, violation) =
        (Summary::default(), Trace::default(), SeedViolation::default());
    for verbose in [false, true] {
        narrow(&text::run(&summary, &[], verbose, Colour::Never), 100);
        narrow(&table(&[], verbose, Colour::Never), 100);
    }
    narrow(&counterexample::counterexample(&violation, "", &trace, Colour::Never), 100);
    narrow(&steps::steps(&trace, Time::ZERO, Time::NEVER, Colour::Never), 100);
    assert_eq!(crate::build::trace_lines(&trace).lines().count(), 1);
    assert!(json::run(&summary).starts_with("{\"schema\":\"splitbrain.run/1\""));
}

#[test]
fn reports_keep_to_their_width() {
    for summary in [minority_leader(), flaky_voter(), swollen()] {
        for (verbose, width) in [(false, 60), (true, 60), (false, 80), (true, 100), (true, 120)] {
            let layout = Layout::new(Colour::Never, Some(width));
            narrow(&text::run(&summary, &[], verbose, layout), width);
            let contenders = vec!["a-contender".to_owned(); 30];
            narrow(&text::between("x", &contenders, &summary.expectations, layout), width);
        }
    }
    let long = "x".repeat(300);
    let row = MutantRow {
        protocol: long.clone(),
        id: long.clone(),
        summary: long.clone(),
        breaks: long.clone(),
        seeds: u64::MAX,
        ..MutantRow::default()
    };
    narrow(&table(&[row], true, Colour::Never), 100);
}

#[test]
fn lists_keep_to_their_width() {
    let rows = [("name", 3), ("a-longer-name", 90)]
        .map(|(name, words)| (name.to_owned(), "word ".repeat(words)));
    for width in [60, 80, 120] {
        narrow(&columns::names(&rows, Layout::new(Colour::Never, Some(width))), width);
    }
}

/// A summary in which everything is too long or too large.
fn swollen() -> Summary {
    let mut summary = flaky_voter();
    let long = "a-very-long-name-".repeat(20);
    summary.scenario.clone_from(&long);
    summary.title = "Words and words. ".repeat(30);
    summary.planted = vec![long.clone(); 3];
    summary.idle = (0..200u32).map(|id| id.to_string()).collect();
    summary.load.clone_from(&long);
    summary.digest = u64::MAX;
    for counts in &mut summary.properties {
        *counts = PropertyCounts {
            property: long.clone(),
            detail: long.clone(),
            unpromised: u64::MAX / 8,
            held: u64::MAX / 8,
            ..counts.clone()
        };
    }
    for expectation in &mut summary.expectations {
        expectation.text.clone_from(&long);
        expectation.measured.clone_from(&long);
        expectation.seeds = u64::MAX;
    }
    for violation in &mut summary.broken {
        violation.why = long.repeat(3);
        violation.property.clone_from(&long);
    }
    for measure in &mut summary.measures {
        measure.max = u64::MAX;
        measure.total = u64::MAX;
    }
    for kind in FaultKind::BASIC {
        let times = u64::MAX / 3;
        summary.fault_counts.push(results::summary::FaultSummary { kind, times, seeds: 9 });
    }
    summary
}

/// A run of some nodes with random elections, crashes, restarts and messages.
pub fn busy(nodes: u32, seed: u64) -> Trace {
    busy_for(nodes, seed, 300)
}

/// The same with this number of steps.
pub fn busy_for(nodes: u32, mut seed: u64, steps: u64) -> Trace {
    let mut draw = |below: u64| {
        // Any full-period generator will do: the constants are Knuth's (MMIX).
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (seed >> 33) % below
    };
    let mut run = TraceBuilder::default();
    let mut sent: Vec<(u64, NodeId, NodeId)> = Vec::new();
    for at in 0..steps {
        let at = ms(at * 7);
        let node = NodeId(draw(nodes.into()) as u32);
        let other = NodeId(draw(nodes.into()) as u32);
        let kind = "a-kind-with-a-long-name";
        match draw(9) {
            0 => run.boot(at, node),
            1 => drop(run.timer(at, node, vec![claim(Fact::Campaigns { epoch: draw(9) })])),
            2 => drop(run.timer(at, node, vec![claim(Fact::Leads { epoch: draw(9) })])),
            3 => run.fault(
                at,
                "7",
                FaultKind::Crash,
                FaultPhase::Starts,
                &[node, other],
                "crash some",
            ),
            4 => {
                run.fault(at, "8.2", FaultKind::Pause, FaultPhase::Heals, &[node], "pause is over")
            }
            5 => {
                let cause = TraceCause::Answer { from: node, text: "c9#1".into() };
                let text = "c9#1 put \u{1b}[2J x".to_owned();
                let effects = vec![TraceEffect::Return { text, ok: false }];
                run.step(at, NodeId::client(8), draw(400), cause, effects);
            }
            6 if !sent.is_empty() => {
                let (event, from, to) = sent[draw(sent.len() as u64) as usize];
                let value = draw(3);
                let fact = Fact::Decides { slot: draw(4), epoch: 1, value, state: value };
                run.gets(at, to, (event, from, kind, "M"), vec![claim(fact), TraceEffect::Sync]);
            }
            _ => {
                let event = run.timer(at, node, vec![send(other, kind, &"M".repeat(90))]);
                sent.push((event, node, other));
            }
        }
    }
    run.trace
}

#[test]
fn stories_of_any_run_fit_and_are_the_same_each_time() {
    for nodes in 1..=9 {
        for seed in 0..20 {
            let trace = busy(nodes, seed);
            let step = [Some(250), Some(seed), None, Some(u64::MAX)][seed as usize % 4];
            let why = "n1 n2 n99 and c9#1 disagree, ".repeat(seed as usize);
            let at = (seed % 3 == 0).then_some(ms(1_000));
            let violation = SeedViolation {
                seed,
                property: "p".repeat(70),
                why,
                at,
                step,
                ..SeedViolation::default()
            };
            let told = counterexample::counterexample(
                &violation,
                &"about ".repeat(30),
                &trace,
                Colour::Never,
            );
            narrow(&told, 100);
            let small = Layout::new(Colour::Never, Some(60));
            narrow(
                &counterexample::counterexample(&violation, &"about ".repeat(30), &trace, small),
                60,
            );
            let outcome = Outcome { seed, ..Outcome::default() };
            let typical = typical::text(&outcome, &trace, (1, ""), small);
            narrow(&typical, 60);
            assert!(typical.lines().count() < 60, "too long to read:\n{typical}");
            assert!(!told.contains('\u{1b}'), "a message must not move the cursor");
            assert!(told.lines().count() < 70, "too long to read:\n{told}");
            assert_eq!(
                told,
                counterexample::counterexample(
                    &violation,
                    &"about ".repeat(30),
                    &trace,
                    Colour::Never
                )
            );
            narrow(&steps::steps(&trace, Time::ZERO, Time::NEVER, Colour::Never), 100);
        }
    }
}

#[test]
fn hand_made_stories_fit_a_hundred_columns() {
    for (trace, violation) in [forgotten_vote(), stale_read()] {
        narrow(
            &counterexample::counterexample(&violation, "a property", &trace, Colour::Never),
            100,
        );
    }
}

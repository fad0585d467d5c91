//! Reports of many runs, of comparisons and of planted bugs.

use crate::build::{
    counts, expected, flaky_voter, forgotten_vote, minority_leader, number, stale_read,
};
use reports::mutants::{MutantRow, Race, table};
use reports::text::Details;
use reports::{Colour, Layout, counterexample, text, typical};
use results::fault::FaultKind;
use results::outcome::Outcome;
use results::summary::{PropertyCounts, RunCounts, SeedViolation, Summary};

fn plain(summary: &Summary) -> String {
    text::run(summary, &[], false, Colour::Never)
}

#[test]
fn a_run_that_holds() {
    insta::assert_snapshot!(plain(&minority_leader()));
}

#[test]
fn a_run_that_holds_in_full() {
    insta::assert_snapshot!(text::run(&minority_leader(), &[], true, Colour::Never));
}

#[test]
fn a_failed_run_has_its_story() {
    let (trace, violation) = forgotten_vote();
    let tale = counterexample::without_replay(
        &violation,
        "at most one leader in a term",
        &trace,
        Colour::Never,
    );
    insta::assert_snapshot!(text::run(&flaky_voter(), &[tale], false, Colour::Never));
}

#[test]
fn a_failed_run_without_a_story() {
    insta::assert_snapshot!(plain(&flaky_voter()));
}

#[test]
fn a_scenario_that_is_meant_to_fail_ends_as_expected() {
    let property = "single-leader".to_owned();
    let violation = SeedViolation {
        property: property.clone(),
        uncovered_faults: vec![FaultKind::Cut],
        why: "n1 and n3 both lead".into(),
        ..SeedViolation::default()
    };
    let mut lesson = expected("breaks", "single-leader", "100 of 100", Some(true));
    lesson.seeds = 100;
    let summary = Summary {
        scenario: "bully/split-brain".into(),
        title: "A cut gives each side a leader of its own".into(),
        protocol: "bully".into(),
        seeds: RunCounts { run: 100, held: 100, broken: 0, unknown: 0 },
        properties: vec![
            counts("live", 100, 0),
            PropertyCounts { property, unpromised: 100, ..Default::default() },
        ],
        broken: vec![violation; 100],
        expectations: vec![lesson],
        clients: vec![0],
        ..minority_leader()
    };
    insta::assert_snapshot!(plain(&summary));
}

#[test]
fn undecided_runs_and_missing_faults_are_reported() {
    let mut summary = minority_leader();
    summary.seeds = RunCounts { run: 100, held: 98, broken: 0, unknown: 2 };
    summary.nodes = vec![3, 5, 7];
    summary.properties[10] =
        PropertyCounts { held: 98, unknown: 2, ..counts("linearizable", 0, 0) };
    summary.expectations[2].met = None;
    summary.idle = vec!["2".into(), "5.3".into()];
    let text = plain(&summary);
    assert!(text.starts_with("UNDECIDED raft/minority-leader: in 2 of 100 runs"), "{text}");
    insta::assert_snapshot!(text);

    summary.expectations[0] = expected("each", "elections >= 2", "1 to 5", Some(false));
    let text = plain(&summary);
    let headline = "BROKEN raft/minority-leader: the expectation `elections >= 2` was not met";
    assert!(text.starts_with(headline), "{text}");
    let words = Vec::from_iter(text.split_whitespace()).join(" ");
    assert!(words.contains("(fails in seed 3)"), "{text}");
}

#[test]
fn a_run_without_requests_is_marked_in_its_headline() {
    let mut summary = minority_leader();
    summary.operations = 0;
    let text = plain(&summary);
    assert!(text.contains("promise; the clients sent no requests"), "{text}");
    summary.measures.push(number("operations", "count", 100));
    assert!(!plain(&summary).contains("no requests"), "operations were sent, but not checked");
    summary.measures.pop();
    summary.clients = vec![0];
    assert!(plain(&summary).contains("kept every promise; there were no clients"));
}

#[test]
fn two_checks_of_one_property_count_once_in_each_run() {
    let mut summary = minority_leader();
    summary.properties[0] = counts("election-safety", 200, 0);
    assert!(!plain(&summary).contains("200"), "{}", plain(&summary));
    summary.properties[0] = counts("election-safety", 197, 3);
    summary.seeds = RunCounts { run: 100, held: 98, broken: 2, unknown: 0 };
    for seed in [4, 4, 7] {
        let property = "election-safety".into();
        summary.broken.push(SeedViolation {
            seed,
            property,
            promised: true,
            ..SeedViolation::default()
        });
    }
    let text = plain(&summary);
    assert!(text.contains("failed in 2 of 100 runs") && !text.contains("200"), "{text}");
}

#[test]
fn a_typical_run_is_described() {
    let (trace, _) = stale_read();
    let mut outcome = Outcome { seed: 4, ..Outcome::default() };
    let counts = [("faults-struck", 1), ("elections", 2), ("operations", 2), ("ok", 2)];
    outcome.counts.extend(counts.map(|(name, n)| (name.to_owned(), n)));
    let typical =
        typical::text(&outcome, &trace, (100, "splitbrain replay raft/x --seed 4"), Colour::Never);
    let details = Details { typical: &typical, ..Details::default() };
    insta::assert_snapshot!(text::report(&minority_leader(), &details, Colour::Never));
}

#[test]
fn reports_fit_a_narrow_terminal() {
    insta::assert_snapshot!(text::run(
        &minority_leader(),
        &[],
        false,
        Layout::new(Colour::Never, Some(80))
    ));
}

#[test]
fn both_searches_side_by_side() {
    let race = |median, caught| Race { median, caught, of: 20 };
    let row = |id: &str, uniform: Race, guided: Race| MutantRow {
        protocol: "two-phase-commit".into(),
        id: id.into(),
        breaks: "a-property-with-a-very-long-name-indeed".into(),
        caught: uniform.caught + guided.caught > 0,
        by: Some("a-property-with-a-very-long-name-indeed".into()),
        races: Some((uniform, guided)),
        ..MutantRow::default()
    };
    let rows = [
        row("easy", race(3, 20), race(4, 20)),
        row("presumes-abort-for-the-prepared", race(1_200, 16), race(300, 20)),
        row("never-without-a-guide", race(5_000, 2), race(2_500, 11)),
        row("never", race(5_000, 0), race(5_000, 0)),
    ];
    insta::assert_snapshot!(table(&rows, false, Colour::Never));
}

#[test]
fn planted_bugs_and_what_caught_them() {
    let caught = MutantRow {
        protocol: "raft".into(),
        id: "vote-not-persisted".into(),
        summary: "A vote is answered before it is on disk".into(),
        origin: "Ongaro, section 3.8".into(),
        breaks: "election-safety".into(),
        caught: true,
        by: Some("election-safety".into()),
        seeds: 18,
        seed: Some(17),
        scenario: Some("raft/flaky-voter".into()),
        races: None,
    };
    let otherwise = MutantRow {
        id: "commit-old-term".into(),
        by: Some("linearizable".into()),
        breaks: "leader-completeness".into(),
        ..caught.clone()
    };
    let missed = MutantRow {
        id: "truncates-on-heartbeat".into(),
        breaks: "log-matching".into(),
        caught: false,
        by: None,
        seed: None,
        seeds: 2_000,
        scenario: None,
        ..caught.clone()
    };
    let rows = [missed, caught, otherwise];
    insta::assert_snapshot!(table(&rows, false, Colour::Never));
    let verbose = table(&rows, true, Colour::Never);
    assert!(
        verbose.contains("before it is on disk") && verbose.contains("section 3.8"),
        "{verbose}"
    );
}

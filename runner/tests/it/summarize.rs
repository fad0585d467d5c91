//! The violations that a tally keeps: frequent ones do not displace rare ones, and merged shares equal the whole.

use protocols::all;
use runner::fingerprint::fingerprint;
use runner::run::Runner;
use runner::summarize::SummaryBuilder;
use scenarios::format::Expect;
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::summary::Summary;

/// A run that violates agreement, which is not promised here, and another property.
fn outcome(seed: u64, property: &str, why: &str) -> Outcome {
    let finding = |property: &str, promised, why: &str| Finding {
        promised,
        ..Finding::new(property, Verdict::Broken, why)
    };
    let findings = vec![
        finding("agreement", false, &format!("slot {seed} has two values")),
        finding(property, true, why),
    ];
    Outcome { seed, findings, ..Outcome::default() }
}

/// More violations than a tally keeps: all are alike, except one late one.
fn outcomes() -> Vec<Outcome> {
    let rare = 2 * Summary::MAX_VIOLATIONS as u64;
    let one = |seed| match seed == rare {
        true => outcome(seed, "catch-up", "n3 waits for a snapshot"),
        false => outcome(seed, "linearizable", "c1 read nothing"),
    };
    (0..rare + 50).map(one).collect()
}

fn collected(outcomes: impl Iterator<Item = Outcome>) -> SummaryBuilder {
    let mut builder = SummaryBuilder::default();
    outcomes.for_each(|outcome| builder.add(outcome, &Expect::default()));
    builder
}

fn sum_up(builder: &SummaryBuilder) -> Summary {
    let soak = scenarios::library::named("raft/soak").expect("it ships").text;
    let scenario = scenarios::format::read(soak.as_bytes(), "soak", &all()).expect("valid");
    let runner = Runner::new(all(), "soak", &scenario, &scenario.subjects[0], &[]).expect("Raft");
    builder.sum_up(&runner, 0)
}

#[test]
fn a_rare_violation_is_kept_beside_a_thousand_others() {
    let summary = sum_up(&collected(outcomes().into_iter()));
    assert_eq!(summary.broken.len(), Summary::MAX_VIOLATIONS);
    let rare = fingerprint("catch-up", "n3 waits for a snapshot");
    assert!(summary.broken.iter().any(|violation| violation.fingerprint == rare));
    let promised = summary.broken.iter().filter(|violation| violation.promised).count();
    assert!(
        promised > Summary::MAX_VIOLATIONS / 2,
        "violations without a promise do not displace promised ones: {promised}"
    );
}

#[test]
fn what_is_kept_does_not_depend_on_who_collected_it() {
    let whole = sum_up(&collected(outcomes().into_iter())).broken;
    for shares in [2, 3, 7] {
        let share =
            |mine: u64| outcomes().into_iter().filter(move |o| o.seed / 500 % shares == mine);
        let merged = (0..shares).rev().map(|mine| collected(share(mine)));
        let merged = merged.reduce(SummaryBuilder::merge).expect("at least one");
        assert_eq!(sum_up(&merged).broken, whole, "{shares} shares");
    }
}

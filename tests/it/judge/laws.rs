//! What must be true of the verdict on any scenario.

use super::generate::{self, Code, Faults, is_election, with_fault, word};
use super::{demand, for_all, json, oracles, read, run, run_all, runners};
use reports::{Colour, junit, text};
use runner::between::{self, Side};
use runner::campaign::{self, Portion, Run, Search, Target, Watch};
use runner::run::{Extras, TraceDetail};
use runner::shrink::{Task, shrink};
use runner::summarize::SummaryBuilder;
use serde_json::{Value, json};
use sim_core::outcome::Verdict;
use sim_core::summary::Summary;
use std::sync::atomic::AtomicBool;

struct Unwatched;

impl Watch for Unwatched {
    fn seen(&self, _: &Run<'_>) {}
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_formats_searches_and_shares_agree() {
    for_all(1, 20, |rng| {
        let made = &generate::expecting(rng);
        let Some(scenario) = read(made) else { return Ok(false) };
        let runner = &runners(&scenario)[0];
        let summary = run_all(runner);
        let shown = json(&summary);
        demand(
            json!(summary.verdict()) == shown["verdict"],
            "the Rust API says what JSON says",
            made,
        )?;
        let word = ["HOLDS", "NOT JUDGED", "UNDECIDED", "BROKEN"][summary.verdict() as usize];
        let report = text::run(&summary, &[], false, Colour::Never);
        demand(report.starts_with(word), "the text does", made)?;
        demand(
            shown["headline"].as_str().is_some_and(|it| it.len() < 130),
            "the headline is short",
            made,
        )?;
        let xml = junit::report(&[], &[(&summary, Vec::new())]);
        demand(xml.contains("<failure ") == (word == "BROKEN"), "JUnit does", made)?;
        let is_red = xml.contains("<failure ") || xml.contains("<error ");
        demand(is_red == (word != "HOLDS"), "JUnit is green only for HOLDS", made)?;
        let mut merged = SummaryBuilder::default();
        for shard in [1, 0] {
            let portion = Portion { seeds: scenario.own_seeds(), shard, shards: 2 };
            let target =
                Target { course: runners(&scenario).remove(0), portion, known: Vec::new() };
            let division = Search::Uniform.division();
            let share = campaign::run_divided(
                &[target],
                Search::Uniform,
                division,
                &Unwatched,
                &mut |_, _| (),
            );
            let stored = serde_json::to_string(&share[0].collected).expect("JSON");
            merged = merged.merge(serde_json::from_str(&stored).expect("a share"));
        }
        let merged = json(&merged.sum_up(runner, summary.first_seed));
        for key in ["verdict", "claims", "digest", "expectations", "broken"] {
            demand(
                merged[key] == shown[key],
                &format!("merged shares have the same `{key}`"),
                made,
            )?;
        }
        Ok(true)
    });
}

#[test]
fn sized_a_failed_seed_shrinks_to_a_scenario_that_fails() {
    for_all(2, 20, |rng| {
        let made = &generate::expecting(rng);
        let Some(scenario) = read(made).filter(|it| it.expect.breaks.is_empty()) else {
            return Ok(false);
        };
        let runner = &runners(&scenario)[0];
        let summary = run_all(runner);
        let has_missed = summary.expectations.iter().any(|one| one.missed_by.is_some());
        if summary.seeds.broken == 0 && (!has_missed || summary.seeds.unknown > 0) {
            return Ok(false);
        }
        let first = summary
            .broken
            .iter()
            .find(|it| it.promised || scenario.expect.holds.contains(&it.property));
        let Some(first) = first else {
            return demand(false, "a failed seed is listed", made).map(|()| true);
        };
        let (case, property) = (&runner.case(first.seed), &first.property);
        let task = Task { catalogue: splitbrain::all(), course: runner, case, property, budget: 8 };
        let shrunk = shrink(&task, &AtomicBool::new(false), &|_, _| ());

        // The command names the property in the file. Otherwise, a limit without a value would only be untested.
        let mut smallest = shrunk?.scenario;
        smallest.regression.property = Some(property.clone());
        let after = run_all(&runners(&smallest)[0]);
        demand(
            after.verdict() == Verdict::Broken,
            &format!("the reduced scenario fails: {}", json(&after)["caveats"]),
            made,
        )?;
        Ok(true)
    });
}

/// The exact form of "a further fault never hides a failure". It may change the timing, so that the bug is not met. But
/// if a seed fails a promise without the fault, the fault must not excuse that promise.
fn stays_broken(before: &Summary, changed: &Value) -> Result<(), String> {
    let Some(scenario) = read(changed) else { return Ok(()) };
    let runner = &runners(&scenario)[0];
    for seed in scenario.own_seeds() {
        let failed =
            Vec::from_iter(before.broken.iter().filter(|it| it.promised && it.seed == seed));
        if failed.is_empty() {
            continue;
        }
        let outcome = runner.run(seed, Extras::default()).outcome;
        for one in failed.iter().filter(|_| outcome.verdict() < Verdict::Unknown) {
            let is_excused =
                outcome.finding(&one.property).is_some_and(|it| it.verdict == Verdict::Broken)
                    || outcome.excuses().iter().any(|(property, _)| *property == one.property);
            demand(
                !is_excused,
                &format!("the last fault hides {} in seed {seed}", one.property),
                changed,
            )?;
        }
    }
    Ok(())
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_an_irrelevant_change_never_hides_a_failure() {
    for_all(3, 25, |rng| {
        let mut made = generate::scenario(rng, Code::WithBug, Faults::Covered);
        // One more written fault would change the random ones.
        made["nemesis"] = Value::Null;
        let Some(before) = run(&made).filter(|it| it.seeds.broken > 0) else { return Ok(false) };
        let uncovered = if is_election(&made) { "pause" } else { "lying-sync" };
        let idle = json!({ "nodes": "all", "factor": 1 });
        let mut harmless = vec![
            json!({ "at": "10ms", "for": "1ns", uncovered: "n1 n2" }),
            json!({ "at": "1999ms", "for": "1ns", uncovered: "n1 n2" }),
            json!({ "at": "10ms", "for": "forever", "slow-disk": idle }),
            json!({ "at": "10ms", "every": "100ms", "for": "1ms", "slow-disk": idle }),
        ];
        // Its draws shift those that the network makes for each message.
        let loss = json!({ "at": "1999ms", "for": "forever", "loss": { "links": "all", "rate": "0.0001%" } });
        if ["loss", "corrupt", "duplicate"].iter().all(|key| made["network"][key].is_null()) {
            harmless.push(loss);
        } else {
            stays_broken(&before, &with_fault(&made, loss))?;
        }
        if is_election(&made) {
            harmless.push(json!({ "at": "5ms", "every": "300ms", "clock-jump": { "nodes": "n1", "by": "1ms" } }));
            harmless.push(json!({ "at": "5ms", "every": "300ms", "for": "1ns", "pause": "n1" }));
        }
        let mut all = Vec::from_iter(harmless.into_iter().map(|fault| with_fault(&made, fault)));
        for (key, value) in [("seeds", json!(3)), ("explore", json!({ "crashes": 2 }))] {
            all.push(made.clone());
            all.last_mut().expect("a scenario")[key] = value;
        }
        for changed in &all {
            let verdict = run(changed).map_or(Verdict::Broken, |it| it.verdict());
            demand(verdict == Verdict::Broken, "the last fault or key changes nothing", changed)?;
        }
        // These change the timing.
        for fault in [
            json!({ "at": "1999ms", "for": "1ns", "clock-drift": { "nodes": "n1", "ppm": 300000 } }),
            json!({ "at": "1999ms", "for": "forever", "duplicate": { "links": "all", "rate": "1%" } }),
        ] {
            stays_broken(&before, &with_fault(&made, fault))?;
        }
        Ok(true)
    });
}

#[test]
fn sized_an_excused_failure_needs_its_excuse() {
    for_all(4, 30, |rng| {
        let mut made = generate::scenario(rng, Code::WithBug, Faults::Covered);
        made["nemesis"] = Value::Null;
        let Some(before) = run(&made).filter(|it| it.seeds.broken > 0) else { return Ok(false) };
        let kind = word(rng, generate::uncovered(&made));
        stays_broken(&before, &with_fault(&made, generate::fault(rng, kind, &made)))?;
        Ok(true)
    });
}

#[test]
fn sized_an_expectation_and_its_negation_are_never_both_met() {
    for_all(5, 20, |rng| {
        let mut made = generate::scenario(rng, Code::Correct, Faults::Any);
        let both = generate::opposites(rng, &mut made);
        // With too few seeds, further runs may still reach a sum, a maximum or an expected failure.
        let is_estimate = both[0].to_string().contains(".p50") || both[0].get("between").is_some();
        let seeds = if is_estimate { 1 } else { 2 };
        let mut passed = 0;
        for expect in both {
            made["expect"] = expect;
            let Some(scenario) = read(&made) else { return Ok(false) };
            let runners = runners(&scenario);
            let stop = AtomicBool::new(false);
            let all =
                Vec::from_iter(runners.iter().map(|it| it.run_all(0..seeds, &stop, &|_, _| ())));
            let names = scenario.names();
            let sides =
                names.iter().zip(&all).map(|(name, summary)| Side { variant: Some(name), summary });
            let mut results = between::judge(&scenario.expect.between, &Vec::from_iter(sides), 2);
            results.extend_from_slice(&all[0].expectations);
            // They may also give the first value.
            let has_no_value = made["expect"].to_string().contains("latency")
                && all[0].measure("latency").is_none_or(|it| it.samples == 0);
            let is_waived = results[0].needs.is_some() && !has_no_value;
            passed += u8::from(results[0].met == Some(true) || is_waived);
        }
        demand(passed < 2, "its negation passes too", &made)?;
        Ok(true)
    });
}

#[test]
fn sized_a_correct_protocol_is_never_broken() {
    for_all(6, 60, |rng| {
        let faults = if generate::percent(rng, 30) { Faults::Any } else { Faults::Covered };
        let mut made = generate::scenario(rng, Code::Correct, faults);
        let Some(mut summary) = run(&made) else { return Ok(false) };
        // The outage of the next test is real, and `check-quorum` must end it.
        let mut failed = summary.broken.iter().filter(|one| one.promised);
        let mut lines = made["faults"].as_array().into_iter().flatten();
        let deafens = |line: &Value| line["cut"].as_str().is_some_and(|cut| cut.contains('>'));
        if made["raft"]["check-quorum"] == false
            && lines.any(|line| deafens(line) && line["for"] == "forever")
            && failed.all(|one| one.property == "live-again")
        {
            made["raft"]["check-quorum"] = json!(true);
            summary = run(&made).expect("a scenario");
        }
        // Beyond its model, a protocol may flood the network.
        let worst = if faults == Faults::Any { Verdict::Unknown } else { Verdict::NotJudged };
        let first = summary.broken.iter().find(|one| one.promised).or(summary.undecided.first());
        demand(summary.verdict() <= worst, &format!("a false alarm: {first:?}"), &made)?;
        Ok(true)
    });
}

/// A checker that reaches its limit has neither found a violation nor ruled one out. So the limit never fails a
/// scenario, and a scenario that requires the property never passes.
#[test]
fn sized_an_undecided_check_neither_raises_an_alarm_nor_hides_a_failure() {
    for_all(8, 20, |rng| {
        let property = "linearizable";
        let mut made = generate::any(rng);
        while !["raft", "multi-paxos", "pbft"].contains(&generate::protocol(&made)) {
            made = generate::any(rng);
        }
        made["expect"] = match word(rng, "holds breaks nothing") {
            "nothing" => Value::Null,
            key => json!({ key: [property] }),
        };
        let Some(scenario) = read(&made) else { return Ok(false) };
        let runner = &runners(&scenario)[0];

        // These small histories hardly ever need a search, so no limit is small enough. Replace the result instead.
        let mut builder = SummaryBuilder::default();
        for seed in scenario.own_seeds() {
            let mut outcome = runner.run(seed, Extras::default()).outcome;
            for finding in &mut outcome.findings {
                if finding.property == property && finding.verdict != Verdict::NotJudged {
                    finding.verdict = Verdict::Unknown;
                }
            }
            builder.add(outcome, &scenario.expect);
        }
        let (limited, whole) = (builder.sum_up(runner, 0), run_all(runner));
        let Some(undecided) = limited.properties.iter().find(|counts| counts.unknown > 0) else {
            return Ok(false);
        };

        if whole.verdict() != Verdict::Broken {
            demand(limited.verdict() != Verdict::Broken, "the limit raises an alarm", &made)?;
        }
        let is_required = undecided.promised || !scenario.expect.holds.is_empty();
        if is_required || whole.verdict() == Verdict::Broken {
            // An expected violation that no check could show is an untested expectation.
            let expects_violation = !scenario.expect.breaks.is_empty();
            let least = if expects_violation { Verdict::NotJudged } else { Verdict::Unknown };
            demand(limited.verdict() >= least, "it passes despite the limit", &made)?;
        }
        Ok(true)
    });
}

/// Ongaro's thesis, section 6.2.
#[test]
fn a_leader_that_hears_nothing_blocks_raft_without_check_quorum() {
    for (checks, verdict) in [(false, Verdict::Broken), (true, Verdict::Holds)] {
        let made = json!({
            "title": "t", "protocol": "raft", "nodes": 3, "duration": "2s", "seeds": 1,
            "raft": { "check-quorum": checks },
            "faults": [{ "at": "1s", "cut": "rest > leader", "for": "forever" }],
        });
        assert_eq!(run(&made).expect("a scenario").verdict(), verdict);
    }
}

#[test]
fn sized_what_a_naive_oracle_refutes_does_not_hold() {
    for_all(7, 20, |rng| {
        let mut all =
            std::iter::repeat_with(|| generate::scenario(rng, Code::WithBug, Faults::Any));
        let made = all.find(oracles::knows_bug).expect("a scenario");
        let Some(scenario) = read(&made) else { return Ok(false) };
        let ran = runners(&scenario)[0].run(0, Extras::traced(TraceDetail::Steps));
        let refuted = oracles::refuted(&made, &ran.trace.expect("a trace"));
        for property in &refuted {
            let holds =
                ran.outcome.finding(property).is_some_and(|it| it.verdict == Verdict::Holds);
            demand(!holds, &format!("{property} holds, but the oracle refutes it"), &made)?;
        }
        Ok(!refuted.is_empty())
    });
}

#[test]
fn each_common_key_has_an_effect_or_a_warning() {
    let made = json!({
        "title": "t", "protocol": "raft", "nodes": 3, "duration": "3s", "seeds": 1, "nemesis": { "every": "300ms" },
        "faults": [{ "at": "500ms", "crash": "all", "for": "1s" }],
    });
    let before = run(&made).expect("a scenario");
    let mut sections = generate::sections();
    sections["nemesis"] = json!({ "forever": [false], "spare": ["n1"] });
    for (section, keys) in sections.as_object().expect("a table") {
        for (key, values) in keys.as_object().expect("a table") {
            let mut changed = made.clone();
            changed[section][key] = values[0].clone();
            let after = run(&changed).expect(key);
            assert!(
                after.digest != before.digest || !text::warnings(&after, false).is_empty(),
                "{key}"
            );
        }
    }
}

//! Naive checks that read only a trace. They share no code with the checkers.

use super::generate::protocol;
use serde_json::Value;
use sim_core::trace::Trace;
use std::collections::{BTreeMap, BTreeSet};

const MS: u64 = 1_000_000;

type Refuted = BTreeSet<&'static str>;

/// Whether an oracle checks a property that the planted bug violates.
pub fn knows_bug(made: &Value) -> bool {
    let known =
        ["leaders-agree", "highest-leads", "outcomes-agree", "steps-once", "saga-atomicity"];
    let bugs = splitbrain::all().get(protocol(made)).expect("a protocol").bugs();
    let planted = bugs.iter().filter(|bug| made[protocol(made)]["bugs"][0] == bug.id);
    planted.flat_map(|bug| bug.breaks).any(|property| known.contains(property))
}

/// The properties that the trace violates.
pub fn refuted(made: &Value, trace: &Trace) -> Refuted {
    let oracle = match protocol(made) {
        "bully" | "ring" => elections,
        "two-phase-commit" => commits,
        "saga" => sagas,
        _ => return Refuted::new(),
    };
    let mut bytes = Vec::new();
    reports::trace::write(trace, &mut bytes).expect("a list takes all bytes");
    let lines = String::from_utf8(bytes).expect("UTF-8");
    let steps = lines.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    oracle(made, &Vec::from_iter(steps.filter(|line| line.get("step").is_some())))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn facts(step: &Value) -> impl Iterator<Item = &Value> {
    step["effects"].as_array().into_iter().flatten().filter(|effect| effect["is"] == "claim")
}

/// By the formulas of the manual.
fn settling(made: &Value) -> u64 {
    let options = &made[protocol(made)];
    let time =
        |key: &str, usual| text(&options[key]).trim_end_matches("ms").parse().unwrap_or(usual) * MS;
    let (silence, beat): (u64, u64) = (time("silence", 100), time("heartbeat", 50));
    let (answer, wait) = (25 * MS, 50 * MS);
    match protocol(made) {
        "ring" => 3 * silence + 2 * beat + 15 * made["nodes"].as_u64().expect("a number") * answer,
        _ if options["variant"] == "original" => 2 * silence + beat + 12 * answer + 6 * wait,
        _ => 2 * silence + beat + 3 * answer + 3 * wait,
    }
}

/// A bad state must not last. Faults of clocks and disks, and duplicates, give an election no more time.
fn elections(made: &Value, steps: &[Value]) -> Refuted {
    let harmless = [
        "clock-jump",
        "clock-drift",
        "duplicate",
        "slow-disk",
        "full-disk",
        "lying-sync",
        "bit-rot",
    ];
    let (mut live, mut leaders) = (BTreeSet::new(), BTreeSet::new());
    let (mut refuted, mut since) = (Refuted::new(), BTreeMap::new());
    for step in steps {
        let (now, cause, node) =
            (step["at-ns"].as_u64().expect("a time"), &step["cause"], text(&step["node"]));
        if cause["is"] == "boot" {
            live.insert(node);
        }
        if text(&cause["kind"]).ends_with("crash") && cause["phase"] == "strikes" {
            for hit in cause["hit"].as_array().expect("a list") {
                live.remove(text(hit));
                leaders.remove(text(hit));
            }
        }
        if cause["is"] == "boot"
            || cause["is"] == "fault" && !harmless.contains(&text(&cause["kind"]))
        {
            since.clear();
        }
        for fact in facts(step) {
            leaders.remove(node);
            leaders.extend((fact["fact"] == "leads").then_some(node));
        }
        let is_lower = leaders.iter().any(|leader| Some(leader) < live.last());
        for (property, is_bad) in
            [("leaders-agree", leaders.len() != 1), ("highest-leads", is_lower)]
        {
            if !is_bad {
                since.remove(property);
            } else if live.contains(node)
                && now - *since.entry(property).or_insert(now) > settling(made)
            {
                refuted.insert(property);
            }
        }
    }
    refuted
}

/// The facts of each transaction, with their nodes.
fn transactions(steps: &[Value]) -> BTreeMap<u64, Vec<(&str, &Value)>> {
    let mut all: BTreeMap<u64, Vec<_>> = BTreeMap::new();
    for step in steps {
        for fact in facts(step) {
            if let Some(number) = fact["transaction"].as_u64() {
                all.entry(number).or_default().push((text(&step["node"]), fact));
            }
        }
    }
    all
}

fn commits(_: &Value, steps: &[Value]) -> Refuted {
    let mut refuted = Refuted::new();
    for facts in transactions(steps).values() {
        let with = |commits: bool| {
            facts.iter().filter(move |it| it.1["fact"] == "concludes" && it.1["commits"] == commits)
        };
        for (committer, _) in with(true) {
            for (aborter, _) in with(false) {
                refuted.insert(if committer == aborter {
                    "outcome-stands"
                } else {
                    "outcomes-agree"
                });
            }
        }
    }
    refuted
}

fn sagas(_: &Value, steps: &[Value]) -> Refuted {
    let mut refuted = Refuted::new();
    for facts in transactions(steps).values() {
        let [done, undone] = ["does", "undoes"].map(|kind| {
            // After a restart, a node states a local transaction again.
            let acts = facts.iter().filter(|it| it.1["fact"] == kind);
            let acts =
                BTreeSet::from_iter(acts.map(|it| (it.1["step"].as_u64(), it.1["local"].as_u64())));
            Vec::from_iter(acts.into_iter().filter_map(|(step, _)| step))
        });
        let ends = |commits: bool| {
            facts.iter().any(|it| it.1["fact"] == "ends")
                && facts.iter().any(|it| it.1["fact"] == "concludes" && it.1["commits"] == commits)
        };
        let all = [
            ("steps-once", done.windows(2).chain(undone.windows(2)).any(|two| two[0] == two[1])),
            ("undo-what-was-done", undone.iter().any(|step| !done.contains(step))),
            ("no-return-past-pivot", done.contains(&4) && !undone.is_empty()),
            ("saga-atomicity", ends(true) && done.len() < 5),
            ("saga-atomicity", ends(false) && done.iter().any(|step| !undone.contains(step))),
        ];
        refuted.extend(all.into_iter().filter_map(|(property, fails)| fails.then_some(property)));
    }
    refuted
}

//! Exported histories are read by checkers that are not ours, and these come to the same verdict.

use crate::sandbox::Room;
use support::Peer;

/// A scenario with few operations, because the other checkers try all orders.
fn scenario(protocol: &str, load: &str, faults: &str) -> String {
    format!(
        "title = \"A short history\"\nprotocol = \"{protocol}\"\nnodes = 3\nduration = \"3s\"\nseeds = 1\n\
         [clients]\ncount = 3\noperations = 7\nthink = \"1ms..40ms\"\nload = \"{load}\"\n{faults}"
    )
}

/// Runs a scenario and returns whether it says that the property holds, and the exported history.
fn exported(text: &str, options: &str, property: &str) -> (bool, String) {
    let room = Room::new();
    room.write("small.toml", text);
    let said =
        room.run(&format!("run small.toml --format json --export jepsen-edn=ops.edn {options}"));
    let run = said.json();
    let broken = run["broken"].as_array().expect("a list");

    // The export ends with the run, so it lacks the final reads.
    let is_exported = |why: &str| !why.starts_with("after the run");
    let mut own = broken.iter().filter(|one| one["property"] == property);
    (!own.any(|one| one["why"].as_str().is_some_and(is_exported)), room.read("ops.edn"))
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_keys_and_values_are_judged_alike() {
    let stale = "[raft]\nreads = \"local\"\n[[faults]]\nat = \"0s\"\nfor = \"3s\"\n\
                 delay = { links = \"all\", by = \"5ms..40ms\" }\n";
    let mut verdicts = Vec::new();
    for (faults, seeds) in [("", 0..4), (stale, 0..12)] {
        for seed in seeds {
            let text =
                scenario("raft", "kv", faults).replace("load = \"kv\"", "load = \"kv\"\nkeys = 1");
            let (holds, history) = exported(&text, &format!("--seed {seed}"), "linearizable");
            Peer::named("key").agrees(&history.into(), holds);
            verdicts.push(holds);
        }
    }
    assert!(verdicts.contains(&true) && verdicts.contains(&false), "{verdicts:?}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_transactions_on_lists_are_judged_alike() {
    let mut verdicts = Vec::new();
    let crowded = scenario("two-phase-commit", "list-append", "")
        .replace("count = 3", "count = 4\nlists = 2")
        .replace("operations = 7", "operations = 40")
        .replace("1ms..40ms", "1ms..3ms");
    for (bug, seeds) in [("", 0..3), ("--bug readers-release-early", 18..24)] {
        for seed in seeds {
            let (holds, history) =
                exported(&crowded, &format!("--seed {seed} {bug}"), "serializable");
            Peer::named("list-append").agrees(&history.into(), holds);
            verdicts.push(holds);
        }
    }
    assert!(verdicts.contains(&true) && verdicts.contains(&false), "{verdicts:?}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_bank_is_judged_alike() {
    for seed in 0..4 {
        let text =
            scenario("two-phase-commit", "bank", "").replace("operations = 7", "operations = 20");
        let (holds, history) = exported(&text, &format!("--seed {seed}"), "audits-add-up");
        assert!(holds, "seed {seed}: {history}");
        Peer::named("bank").accepts(&history.as_str().into());
        // The other checker notices money that comes from nowhere.
        Peer::named("bank-off-by-one").refuses(&history.into());
    }
}

//! The first lines of a report have what a reader needs most: the table of a comparison, and the headline of a run.

use crate::compared::{compare, overview, row};
use crate::sandbox::Room;
use crate::verdicts::flat;
use serde_json::Value;

/// A room with the scenario `s.toml`.
fn room(lines: &str) -> Room {
    let room = Room::new();
    room.write("s.toml", format!("title = 'T'\n{lines}"));
    room
}

#[test]
fn an_outage_in_a_minority_of_the_runs_is_named() {
    // A fifth of the runs lose two of three nodes.
    let room = room(
        "protocol = 'raft'\nnodes = 3\nduration = '12s'\nseeds = 20\nclients.think = '200ms'
         faults = [{ at = '2s', crash = 'n1 n2', for = '8s' }]
         [variants.large]\nnodes = 5\n[variants.drawn]\nnodes = { any = [3, 5, 6, 7, 9] }",
    );
    let all = overview(&room.run("compare s.toml --format json").ended(0).json());
    let cell = &row(&all, "longest outage")[1];
    assert!(
        cell.notes[0] == "cause: no quorum" && cell.values.expect("values")[2] > 8_000_000_000,
        "{cell:?}"
    );
}

#[test]
fn shipped_comparisons_have_the_measures_of_their_titles() {
    for (scenario, measure) in [
        ("snapshots/deadlock", "deadlocked-nodes"),
        ("consul/dead-instance", "deregistration-time.max"),
        ("cap/choices", "lost-likes"),
        ("dynamo/wars", "stale-share"),
    ] {
        assert!(
            row(&compare(&format!("{scenario} --seeds 1")), measure)
                .iter()
                .any(|cell| cell.values.is_some())
        );
    }
}

#[test]
fn names_of_variants_are_never_cut() {
    let room = room(
        "protocol = 'raft'\nnodes = 3\nduration = '2s'\nseeds = 6\n[sweep]\nraft.check-quorum = [false]
         raft.election-timeout = ['150ms..300ms', '1500ms..3s']",
    );
    for command in ["run s.toml --seeds 1", "compare s.toml"] {
        let text = room.run(command).ended(0).out;
        for end in ["150ms..300ms", "1500ms..3s"] {
            let name = format!("check-quorum-false-election-timeout-{end}");
            let is_it = |line: &str| {
                line.starts_with("HOLDS") && line.contains(&name)
                    || line.contains(&format!("election-timeout = {end}"))
            };
            assert!(text.lines().any(is_it), "{name}: {text}");
        }
    }
}

#[test]
fn the_matrix_has_its_cells_below_the_names_of_their_protocols() {
    let room = room(
        "protocols = ['raft', 'multi-paxos', 'unreplicated']\nnodes = 3\nduration = '1s'\nseeds = 1
         [variants.calm]\n[variants.the-longest-name]\nfaults = [{ at = '0.5s', pause = 'n1', for = '1ms' }]",
    );
    let text = room.run("compare --matrix s.toml").ended(0).out;
    let lines: Vec<Vec<char>> = text.lines().skip(2).map(|line| line.chars().collect()).collect();
    let head: String = lines[0].iter().collect();
    for (protocol, sign) in [("raft", '✓'), ("multi-paxos", '✓'), ("unreplicated", '✗')] {
        let column = head.find(protocol).expect("a name") + 1;
        assert_eq!([lines[1][column], lines[2][column]], [sign; 2], "{text}");
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_protocols_are_compared_in_the_forms_that_fit() {
    for (typed, forms, note) in [
        ("raft paxos", ["raft", "multi-paxos"], "paxos runs as its variant multi-paxos"),
        ("bully raft", ["bully", "raft-election"], "raft runs as its variant raft-election"),
        (
            "2PC saga",
            ["two-phase-commit", "saga-transfer"],
            "saga runs as its variant saga-transfer",
        ),
        ("raft dynamo", ["raft-store", "dynamo"], "raft runs as its variant raft-store"),
    ] {
        let said = Room::new().run(&format!("compare {typed} --seeds 1 --format json")).ended(0);
        let json = said.json();
        assert_eq!(
            [0, 1].map(|index| &json["contenders"][index]["protocol"]),
            forms.map(Value::from).each_ref()
        );
        let title = json["scenarios"][0]["title"].as_str().expect("a title");
        assert!(said.err.contains(note) && title.contains(note), "{}{title}", said.err);
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_two_phase_commit_has_its_short_name_everywhere() {
    let room = room(
        "protocols = ['2pc', 'saga-transfer']\nnodes = 3\nduration = '1s'\nseeds = 1\n[2pc]
         [variants.a]\n2pc.bugs = []\n[expect.between]\ndirty-reads = '2pc <= saga-transfer'",
    );
    assert!(room.run("run s.toml").ended(0).out.contains("two-phase-commit <= saga-transfer"));
    for command in [
        "explain 2pc",
        "list scenarios --protocol 2pc",
        "new - --protocol 2pc",
        "run 2pc/wal --seeds 1",
    ] {
        assert!(room.run(command).ended(0).out.contains("two-phase-commit"), "{command}");
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_bug_is_planted_or_gets_a_warning() {
    let room = room("protocol = 'etcd'\nnodes = 3\nduration = '1s'\nseeds = 1");
    let of_its_log = room.run("run s.toml --bug snapshot-omits-sessions --format json").json();
    assert_eq!(of_its_log["planted"][0], "snapshot-omits-sessions");
    assert!(room.run("run s.toml --bug unlocks-early").ended(2).err.contains("unlocks-early"));
    room.run("run raft/minority-leader --seeds 2 --strict").ended(0);
    room.run("run raft/minority-leader --seeds 2 --bug unlocks-early").ended(2);
    let compared = room.run("compare etcd keeper --seeds 1 --bug vote-ignores-log --format json");
    assert!(compared.out.contains("vote-ignores-log"), "{}", compared.err);
}

#[test]
fn a_timeout_below_each_round_trip_is_named_before_the_runs() {
    for (timeout, warns) in [("39ms", true), ("41ms", false)] {
        let room = room(&format!(
            "protocol = 'raft'\nnodes = 3\nduration = '1s'\nnetwork.delay = '20ms'\nclients.timeout = '{timeout}'"
        ));
        assert_eq!(
            room.run("run s.toml --seeds 1").err.contains("shortest round trip (40ms)"),
            warns
        );
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_counts_from_a_full_list_of_events_are_lower_bounds() {
    let room = room("protocol = 'db-locks'\nnodes = 1\nduration = '20s'\nclients.count = 40");
    let text = flat(&room.run("run s.toml --seed 0").ended(0).out);
    assert!(text.contains("deadlocks, at least"), "{text}");
}

#[test]
fn junit_names_the_cause_of_a_flood() {
    let room = room("protocol = 'ring'\nnodes = 5\nduration = '10s'\nnetwork.delay = '30ms'");
    room.run("run s.toml --seeds 1 --junit all.xml").ended(3);
    assert!(room.read("all.xml").contains("`answer` is too short for a round trip"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_runs_without_a_promise_say_so_and_why() {
    for (protocol, option) in [("bully", "answer"), ("ring", "answer"), ("generals", "round")] {
        let room = room(&format!(
            "protocol = '{protocol}'\nnodes = 3\nduration = '1s'\nseeds = 2\nnetwork.delay = '{}'",
            if protocol == "generals" { "2s" } else { "30ms" }
        ));
        let text = flat(&room.run("run s.toml --junit all.xml").ended(3).out);
        let why = format!("(network.delay), but {protocol}.{option} allows only");
        assert!(
            text.starts_with("NOT JUDGED") && text.contains("- nothing is promised, because"),
            "{text}"
        );
        assert!(text.contains(&why) && !text.contains("kept every promise"), "{text}");
        assert!(room.read("all.xml").contains("<error message=\"not judged: "));
        assert!(
            room.run("replay s.toml --seed 0")
                .ended(3)
                .out
                .contains("nothing is promised under `delay`")
        );
        assert_eq!(room.run("run s.toml --format json").ended(3).json()["verdict"], "not-judged");
        assert!(flat(&room.run("run s.toml --strict").ended(3).out).contains(&why));
    }
    let room = room(
        "protocol = 'bully'\nnodes = 3\nduration = '1s'\nseeds = 1
         [variants.fast]\n[variants.slow]\nnetwork.delay = '1ms..13ms'",
    );
    let said = flat(&room.run("compare s.toml").ended(3).out);
    assert!(said.contains("slow: nothing is promised, because"), "{said}");
}

#[test]
fn what_clients_can_see_is_listed_also_when_it_held() {
    let lost = "protocol = 'raft'\nnodes = 3\nduration = '6s'\nseeds = 2
        faults = [{ at = '2s', lying-sync = 'all' }, { at = '4s', crash = 'a-follower', for = '1s' }]";
    let unpromised = room(lost);
    let text = unpromised.run("run s.toml").ended(3).out;
    let row = text.lines().find(|line| line.starts_with("  linearizable"));
    assert!(row.is_some_and(|row| row.ends_with("  held") && !row.contains("failed")), "{text}");
    assert!(flat(&text).contains("only no-panic is promised, because the fault model of raft"));
    room(&format!("expect.each.ok = '> 1'\n{lost}")).run("run s.toml").ended(3);
    let required = room(&format!("expect.holds = ['monotonicity']\n{lost}"));
    let text = flat(&required.run("run s.toml --verbose").ended(1).out);
    let held = "held in all 2 runs include catch-up, linearizable and live-again.";
    assert!(text.contains(held), "{text}");
}

#[test]
fn only_the_story_of_a_history_has_its_order() {
    let room = room(
        "protocol = 'pbft'\nnodes = 6\nduration = '5s'\nsettle = '1s'\nseed = 0\nclients.think = '50ms'
         faults = [{ at = '2s', cut = 'n1 n3 n5 | n2 n4 n6', for = '3s' }]
         pbft.bugs = ['prepare-one-short', 'commit-quorum-f-plus-one', 'vc-one-short']",
    );
    let said = room.run("run s.toml --verbose").ended(1).out;
    let has_order = |property: &str| {
        let (_, counterexample) =
            said.split_once(&format!("\n{property} failed")).expect("a story");
        let counterexample = counterexample.split("How it happened").take(2).collect::<String>();
        counterexample.contains("this order explains all results")
    };
    assert_eq!(["certificates", "linearizable"].map(has_order), [false, true]);
}

#[test]
fn long_times_have_days_and_hours() {
    let room = room(
        "protocol = 'unreplicated'\nnodes = 1\nduration = '12d'\nseeds = 1
         clients = { count = 1, think = '8h', patience = '1s' }
         faults = [{ at = '11d16h', crash = 'n1', for = '2h' }]",
    );
    let text = room.run("run s.toml").ended(0).out;
    assert!(
        text.contains("11d16h") && text.contains("11d18h") && !text.contains("1008000"),
        "{text}"
    );
    assert_eq!(room.run("run s.toml --format json").ended(0).json()["duration"], "1036800s");
}

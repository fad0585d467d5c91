//! The first lines of a report have what a reader needs most: the answer of a comparison, and the headline of a run.

use crate::room::Room;
use crate::verdicts::flat;
use serde_json::Value;

/// A room with the scenario `s.toml`.
fn room(lines: &str) -> Room {
    let room = Room::new();
    room.write("s.toml", format!("title = 'T'\n{lines}"));
    room
}

pub fn answer(compared: &Value) -> String {
    let phrases = compared["answer"].as_array().expect("a list");
    phrases.iter().filter_map(|phrase| phrase["text"].as_str()).collect()
}

/// Two layouts lose their majority for 8 s.
const SITES: &str =
    "protocol = 'raft'\nnodes = 5\nduration = '12s'\nseeds = 6\nclients.think = '200ms'
    [variants.three-in-two]
    nodes = 3
    network.topology = 'two-sites'
    faults = [{ at = '2s', crash = 'n1 n3', for = '8s' }]
    [variants.five-in-two]
    network.topology = 'two-sites'
    faults = [{ at = '2s', crash = 'n1 n3 n5', for = '8s' }]
    [variants.five-in-three]
    network.topology = 'three-zones'
    faults = [{ at = '2s', crash = 'n1 n4', for = '8s' }]";

#[test]
fn an_outage_comes_before_costs_in_every_format() {
    let room = room(SITES);
    let json = room.run("compare s.toml --format json -o all.md").ended(0).json();
    let answer = answer(&json);
    assert!(answer.starts_with("three-in-two and five-in-two have an outage of "), "{answer}");
    let text = room.run("compare s.toml").ended(0).out;
    assert!(flat(&text).starts_with(&answer), "{text}");
    let markdown = room.read("all.md");
    assert!(
        markdown.starts_with(&answer) && markdown.contains("| unavailable.p50 |"),
        "{markdown}"
    );
    let few = flat(&room.run("compare s.toml --seeds 2").ended(0).out);
    assert!(few.starts_with("three-in-two and five-in-two have an outage of "), "{few}");
}

#[test]
fn an_outage_in_a_minority_of_the_runs_is_named() {
    // A fifth of the runs lose two of three nodes.
    let room = room(
        "protocol = 'raft'\nnodes = 3\nduration = '12s'\nseeds = 20\nclients.think = '200ms'
         faults = [{ at = '2s', crash = 'n1 n2', for = '8s' }]
         [variants.large]\nnodes = 5\n[variants.drawn]\nnodes = { any = [3, 5, 6, 7, 9] }",
    );
    let said = flat(&room.run("compare s.toml").ended(0).out);
    assert!(said.starts_with("drawn has an outage of up to "), "{said}");
}

#[test]
fn the_table_has_the_measures_of_the_answer_and_names_those_that_it_leaves_out() {
    let room = room(&format!(
        "expect.each.bytes-per-op = '> 1'\nexpect.each.latency.max = '> 1ms'\n{SITES}"
    ));
    let json = room.run("compare s.toml --format json").ended(0).json();
    let bases = json["answer"].as_array().expect("a list").iter();
    let bases: Vec<&str> = bases.filter_map(|phrase| phrase["basis"].as_str()).collect();
    assert_eq!(bases, ["unavailable.p50", "bytes-per-op", "latency.max"]);
    let program = std::path::Path::new(env!("CARGO_BIN_EXE_splitbrain"));
    let heads = |words: &[&str]| {
        let text = room.run_with(program, words, &[("COLUMNS", "60")]).ended(0).out;
        let lines: Vec<&str> = text.lines().collect();
        let heads = lines.windows(2).filter(|two| two[1].starts_with("  three-in-two "));
        let heads = heads.flat_map(|two| two[0].split_whitespace());
        (heads.map(str::to_owned).collect::<Vec<_>>(), flat(&text))
    };
    let (short, text) = heads(&["compare", "s.toml"]);
    assert!(bases.iter().all(|basis| short.iter().any(|head| head == basis)), "{text}");
    let left_out = text.split_once("Left out: ").expect("a note").1;
    let (all, verbose) = heads(&["compare", "s.toml", "-v"]);
    assert!(all.len() > short.len() && !verbose.contains("Left out"), "{verbose}");
    assert!(all.iter().all(|head| short.contains(head) || left_out.contains(head)), "{text}");
}

#[test]
fn other_differences_come_by_their_size() {
    let room = room(
        "protocol = 'raft'\nnodes = 3\nduration = '2s'\nseeds = 6\nclients.think = '50ms'
         [variants.small]\nnetwork.delay = '4ms'\n[variants.large]\nnodes = 15\nnetwork.delay = '6ms'",
    );
    let said = flat(&room.run("compare s.toml").ended(0).out);
    assert!(said.starts_with("large sends "), "{said}");
}

#[test]
fn shipped_comparisons_answer_their_titles() {
    for (scenario, part) in [
        ("swim/broken-link", "is 0 for relays and "),
        ("snapshots/deadlock", "deadlocked-nodes (nodes in a reported deadlock) is 0 for ordered"),
        (
            "consul/dead-instance",
            "deregistration-time.max (until a failed instance is unlisted) is",
        ),
        ("recipes/barrier", "Both keep all-together in 6 runs."),
        (
            "redis/failover",
            "not-replicated fails mutual-exclusion in 6 of 6 runs; replicated-in-time",
        ),
        ("cap/choices", "last-write-wins loses confirmed likes"),
        ("dynamo/wars", "On average, stale-share"),
    ] {
        let said = Room::new().run(&format!("compare {scenario} --seeds 6 --format json")).ended(0);
        let answer = answer(&said.json_lines()[0]);
        assert!(answer.contains(part), "{scenario}: {answer}");
    }
}

#[test]
fn theory_is_compared_with_the_same_statistic_everywhere() {
    let said = Room::new().run("compare gossip/rounds --seeds 6 --format json").ended(0);
    let json = &said.json_lines()[0];
    let mut growth = json["growth"].as_array().expect("a list").iter();
    let line = &growth.find(|one| one["measure"] == "spread-rounds").expect("rounds")["lines"][0];
    let percent = |point: &Value| {
        let place = point["contender"].as_u64().expect("a place") as usize;
        let of =
            |key: &str| json["contenders"][place]["theory"][0][key].as_f64().expect("a number");
        100.0 * (of("mean") / of("predicted") - 1.0)
    };
    let all = line["points"].as_array().expect("a list").iter().map(percent);
    let most = format!("{:.1} % more.", all.reduce(f64::max).expect("points"));
    let words = line["words"].as_str().expect("a sentence");
    assert!(words.contains("the measured means are") && words.contains(&most), "{most}: {words}");
    assert!(answer(json).starts_with("With nodes from 10 to 1000, spread-rounds"));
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
                line.starts_with("HOLDS") && line.contains(&name) || line.trim() == name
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
fn protocols_are_compared_in_the_forms_that_fit() {
    for (typed, forms, note) in [
        ("raft paxos", ["raft", "multi-paxos"], "paxos runs in its form multi-paxos"),
        ("bully raft", ["bully", "raft-election"], "raft runs in its form raft-election"),
        ("2PC saga", ["two-phase-commit", "saga-transfer"], "saga runs in its form saga-transfer"),
        ("raft dynamo", ["raft-store", "dynamo"], "raft runs in its form raft-store"),
    ] {
        let said = Room::new().run(&format!("compare {typed} --seeds 1 --format json")).ended(0);
        let json = said.json();
        assert_eq!(
            [0, 1].map(|place| &json["contenders"][place]["protocol"]),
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
    assert!(room.run("run s.toml --bug unlocks-early").ended(0).err.contains("has no effect"));
    room.run("run raft/minority-leader --seeds 2 --strict").ended(0);
    room.run("run raft/minority-leader --seeds 2 --strict --bug unlocks-early").ended(1);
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
fn runs_without_a_promise_say_so_and_why() {
    for (protocol, option) in [("bully", "answer"), ("ring", "answer"), ("generals", "round")] {
        let room = room(&format!(
            "protocol = '{protocol}'\nnodes = 3\nduration = '1s'\nseeds = 2\nnetwork.delay = '{}'",
            if protocol == "generals" { "2s" } else { "30ms" }
        ));
        let text = flat(&room.run("run s.toml --junit all.xml").ended(0).out);
        let why = format!("(network.delay), but {protocol}.{option} allows only");
        assert!(
            text.starts_with("NOT JUDGED") && text.contains("- nothing is promised, because"),
            "{text}"
        );
        assert!(text.contains(&why) && !text.contains("kept every promise"), "{text}");
        assert!(room.read("all.xml").contains("<skipped>nothing is promised"));
        assert!(
            room.run("replay s.toml --seed 0")
                .ended(0)
                .out
                .contains("nothing is promised under `delay`")
        );
        assert_eq!(room.run("run s.toml --format json").ended(0).json()["verdict"], "not-judged");
        assert!(flat(&room.run("run s.toml --strict").ended(1).out).contains(&why));
    }
    let room = room(
        "protocol = 'bully'\nnodes = 3\nduration = '1s'\nseeds = 1
         [variants.fast]\n[variants.slow]\nnetwork.delay = '1ms..13ms'",
    );
    let said = flat(&room.run("compare s.toml").ended(0).out);
    assert!(said.contains("slow: nothing is promised, because"), "{said}");
}

#[test]
fn what_clients_can_see_is_listed_also_when_it_held() {
    let lost = "protocol = 'raft'\nnodes = 3\nduration = '6s'\nseeds = 2
        faults = [{ at = '2s', lying-sync = 'all' }, { at = '4s', crash = 'a-follower', for = '1s' }]";
    let unpromised = room(lost);
    let text = unpromised.run("run s.toml").ended(0).out;
    let row = text.lines().find(|line| line.starts_with("  linearizable"));
    assert!(
        row.is_some_and(|row| row.ends_with("2 of 2 runs") && !row.contains("failed")),
        "{text}"
    );
    assert!(flat(&text).contains("nothing but no-panic is promised, because the promises of raft"));
    unpromised.run("run s.toml --strict").ended(1);
    room(&format!("expect.each.ok = '> 1'\n{lost}")).run("run s.toml --strict").ended(0);
    let required = room(&format!("expect.holds = ['monotonicity']\n{lost}"));
    let text = flat(&required.run("run s.toml").ended(1).out);
    assert!(text.contains("Held in all 2 runs: catch-up, linearizable and live-again."), "{text}");
}

#[test]
fn only_the_story_of_a_history_has_its_order() {
    let room = room(
        "protocol = 'pbft'\nnodes = 6\nduration = '5s'\nsettle = '1s'\nseed = 0\nclients.think = '50ms'
         faults = [{ at = '2s', cut = 'n1 n3 n5 | n2 n4 n6', for = '3s' }]
         pbft.bugs = ['prepare-one-short', 'commit-quorum-f-plus-one', 'vc-one-short']",
    );
    room.run("run s.toml").ended(1);
    let has_order = |property: &str| {
        let is_it = |name: &&String| name.contains(property) && name.ends_with(".txt");
        let files = room.files("failures");
        let name = files.iter().find(is_it).expect("a story").rsplit('/').next().expect("a name");
        room.read(&format!("failures/{name}")).contains("this order explains all results")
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

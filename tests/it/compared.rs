//! Variants, sweeps and the survival matrix, from the command line.

use crate::cli::validator;
use crate::sandbox::{Room, reads};
use results::compared::table::{Cell, Overview};
use results::json::Output;
use serde_json::Value;

pub fn overview(json: &Value) -> Overview {
    serde_json::from_value(json["overview"].clone()).expect("an overview")
}

/// The cells of the first table that have this label or measure.
#[track_caller]
pub fn row<'a>(overview: &'a Overview, name: &str) -> &'a [Cell] {
    &overview.tables[0]
        .rows
        .iter()
        .find(|row| row.label == name || row.measure == name)
        .expect(name)
        .cells
}

#[track_caller]
pub fn texts<'a>(overview: &'a Overview, name: &str) -> Vec<&'a str> {
    row(overview, name).iter().map(|cell| &*cell.text).collect()
}

/// The length of a report. The rows of the fault model do not count, because the protocols decide their number.
pub fn lines_without_fault_model(report: &str) -> usize {
    let labels = ["  tolerates ", "  clock drift tolerated", "  message delay tolerated"];
    report.lines().filter(|line| !labels.iter().any(|label| line.starts_with(label))).count()
}

/// The result of `compare` with these arguments.
#[track_caller]
pub fn compare(arguments: &str) -> Overview {
    overview(
        &Room::new().run(&format!("compare {arguments} --format json")).ended(0).json_lines()[0],
    )
}

/// Writes of a client to Raft clusters of two sizes.
const SIZES: &str = "
title    = \"Sizes\"
protocol = \"raft\"
duration = \"2s\"
seeds    = 8

[clients]
count = 1
load  = \"register\"
gets  = 0

[sweep]
nodes = [3, 5]

[expect.each]
messages-per-op = \">= 4\"

[expect.between]
messages-per-op = \"nodes-5 > 1.5 x nodes-3\"
";

#[test]
fn variants_are_run_one_after_the_other_and_each_alone() {
    let room = Room::new();
    room.write("sizes.toml", SIZES);
    let said = room.run("run sizes.toml").ended(0).out;
    for part in [
        "sizes.toml@nodes-3: all 8 runs",
        "sizes.toml@nodes-5: all 8 runs",
        "nodes-3 and nodes-5 compare as",
    ] {
        assert!(said.contains(part), "{part}: {said}");
    }
    let alone = room.run("run sizes.toml@nodes-5 --seeds 2").ended(0).out;
    assert!(alone.contains("5 nodes") && !alone.contains("compare as"), "{alone}");
    let wrong = room.run("run sizes.toml@nodes-4").refused();
    assert!(wrong.err.contains("did you mean `nodes-3` or `nodes-5`?"), "{}", wrong.err);
    let said = room.run("run raft/soak@x").refused();
    assert!(said.err.contains("raft/soak has no variants"), "{}", said.err);
    let missed = SIZES.replace("> 1.5 x", "> 3 x");
    room.write("missed.toml", missed);
    assert!(room.run("run missed.toml").ended(1).out.contains("nodes-5 > 3 x nodes-3"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_failure_of_a_variant_is_replayed_shrunk_and_hunted_as_that() {
    let room = Room::new();
    let text = "title = \"T\"\nprotocol = \"raft\"\nnodes = 3\nduration = \"8s\"\nseeds = 40\n\
                [nemesis]\nkinds = [\"crash\"]\n\
                [variants.sound]\nraft.reads = \"log\"\n\
                [variants.sick]\nraft.bugs = [\"vote-not-persisted\"]\n";
    room.write("v.toml", text);
    let said = room.run("run v.toml").ended(1).out;
    assert!(said.contains("HOLDS  v.toml@sound") && said.contains("BROKEN v.toml@sick"), "{said}");
    let again = room.run("replay last").ended(1).out;
    assert!(again.contains("v.toml@sick"), "{again}");
    room.run("shrink last -o small.toml").ended(0);
    room.run("replay small.toml").ended(1);
    let hunted = room.run("fuzz v.toml@sick --seeds 40 --failures f").ended(1).out;
    assert!(hunted.contains("v.toml@sick"), "{hunted}");
}

#[test]
fn sized_what_was_swept_grows_as_it_should() {
    let room = Room::new();
    room.write("sizes.toml", SIZES);
    let run = "compare sizes.toml --seeds 8 --format json";
    let said = room.run(&format!("{run} -j 1 -o all.html")).ended(0);
    assert_eq!(said.out, room.run(&format!("{run} -j 2")).ended(0).out);
    let compared = said.json_lines().remove(0);
    validator(&room, "compared").accepts(&compared);
    reads::<Output>(&said.out);
    let growth = compared["growth"].as_array().expect("a list");
    let growth = growth.iter().find(|one| one["measure"] == "messages-per-op");
    let line = &growth.expect("messages")["lines"][0];
    assert_eq!(line["closed"]["formula"], "2(n - 1)");
    assert_eq!(line["closed"]["values"], serde_json::json!([4_000, 8_000]));
    assert!(line["power"].is_null(), "two points lie on any law");
    let text = room.run("compare sizes.toml --set sweep.nodes=[3,5,7]").ended(0).out;
    assert!(text.contains("linear in nodes"), "{text}");
    assert!(room.read("all.html").starts_with("<!doctype html>"));
}

#[test]
fn a_family_is_compared_by_its_name() {
    let text = Room::new().run("compare elections --seeds 6").ended(0).out;
    // On Windows, the two kinds of quotes change places in a command.
    let as_on_unix = |line: &str| match cfg!(windows) && line.starts_with("Replay it:") {
        true => Vec::from_iter(line.split('"').map(|part| part.replace('\'', "\""))).join("'"),
        false => line.to_owned(),
    };
    insta::assert_snapshot!(String::from_iter(text.split_inclusive('\n').map(as_on_unix)));
}

#[test]
fn protocols_that_cannot_run_the_scenario_of_their_family_get_a_note() {
    let room = Room::new();
    let notes = |names: &str| room.run(&format!("run {names} --dry-run")).ended(0).err;

    assert!(notes("raft,unreplicated").contains("cannot run consensus/compared: `leader`"));
    assert!(!notes("raft,pbft").contains("cannot run"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_protocols_with_the_same_service_are_compared_by_their_names() {
    let room = Room::new();
    // The locks meet five situations.
    for (names, lines) in
        [("raft PBFT multi-paxos", 40), ("raft bully zookeeper", 45), ("zookeeper etcd consul", 58)]
    {
        let text = room.run(&format!("compare {names} --seeds 6")).ended(0).out;
        assert!(lines_without_fault_model(&text) <= lines, "{text}");
    }
    for names in [
        "zab unreplicated",
        "paxos fast-paxos",
        "ring bully",
        "redlock keeper",
        "dynamo raft-store",
        "raft swim",
        "etcd consul",
    ] {
        let compared =
            room.run(&format!("compare {names} --seeds 1 --format json")).ended(0).json();
        let replay = compared["contenders"][1]["replay"].as_str().expect("a command");
        room.run(&format!("{} 0", replay.strip_prefix("splitbrain ").expect("a command"))).ended(0);
    }
    assert!(
        room.run("compare raft")
            .refused()
            .err
            .contains("raft can be compared with multi-paxos, pbft,")
    );
    assert!(room.run("compare raft pbtf").refused().err.contains("`pbft`"));
}

#[test]
fn all_formats_have_the_same_cells_and_few_seeds_hide_no_row() {
    let room = Room::new();
    room.write("s.toml", SIZES);
    let json = |more: &str| {
        overview(
            &room.run(&format!("compare s.toml --format json {more}")).ended(0).json_lines()[0],
        )
    };
    let all = json("-o a.md");
    let text = room.run("compare s.toml -o a.table.csv").ended(0).out;
    for format in [text, room.read("a.md"), room.read("a.table.csv")] {
        let mut rest = format.split_once("Guarantees").expect("a table").1;

        // Reports for people leave out empty rows, and those that repeat another one.
        let left_out = [
            "Byzantine nodes tolerated",
            "longest outage of writes",
            "longest failover",
            "read latency",
        ];
        for row in &all.tables[0].rows {
            if row.group == "All others" || left_out.contains(&&*row.label) {
                assert_eq!(
                    format.contains(&row.label),
                    format.starts_with("table,"),
                    "{}",
                    row.label
                );
                continue;
            }
            // People get another label for the throughput if it is only the pace of the clients.
            let label = row.label.replace("operations per second", "per second");
            for part in [&label, &row.cells[0].text, &row.cells[1].text] {
                rest = rest.split_once(part).expect(part).1;
            }
        }
    }
    let one = json("--seeds 1 --show retries");
    assert_eq!(one.tables[0].rows.len(), all.tables[0].rows.len() + 1);
    assert!(row(&one, "messages-per-op")[1].ratio.ends_with('?'));
    assert_eq!(
        [texts(&one, "read latency"), texts(&one, "longest outage")],
        [["-"; 2], ["none"; 2]]
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_writes_with_a_quorum_are_not_said_to_lack_one() {
    let all = compare("dynamo/read-write-quorums --seeds 4");
    let cells = row(&all, "write-outage.p50");
    assert_eq!(
        [&cells[1].notes[0], &cells[2].notes[0]],
        ["cause: no quorum", "cause: clients wait for reads"]
    );
}

#[test]
fn slow_requests_hide_no_outage() {
    let room = Room::new();
    room.write(
        "s.toml",
        "title = 'a'\nprotocol = 'raft'\nnodes = 3\nduration = '4s'\nseeds = 5\n\
        sweep.network.loss = ['50%', '60%', '70%']",
    );
    let all = overview(&room.run("compare s.toml --format json").ended(0).json_lines()[0]);
    for cell in row(&all, "unavailable.p50") {
        assert!(cell.values.unwrap()[0] > 1_000_000_000, "{cell:?}");
    }
}

#[test]
fn an_operation_without_an_answer_has_no_cost_to_compare() {
    let room = Room::new();
    room.write(
        "s.toml",
        "title = 'A'\nprotocol = 'pbft'\nduration = '2s'\nseeds = 8\nsweep.nodes = [5, 6, 7]
        faults = [{ at = '10ms', crash = 'n4 n5', for = 'forever' }]
        operations = [{ at = '100ms', do = 'put x 1' }]",
    );
    let json = room.run("compare s.toml --format json").ended(0).json_lines().remove(0);
    for measure in ["request-messages.p50", "request-syncs.p50"] {
        let cells = row(&overview(&json), measure).to_vec();
        assert_eq!(Vec::from_iter(cells.iter().map(|it| it.values.is_some())), [false, true, true]);
        assert!(json["growth"].as_array().unwrap().iter().all(|it| it["measure"] != measure));
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_sweep_gives_a_curve_for_each_contender() {
    let growth = compare("elections/growth").plots.remove(0);
    let values =
        |curve: usize| Vec::from_iter(growth.curves[curve].points.iter().map(|point| point.2[0]));
    assert_eq!(values(0), [4, 8, 16, 32].map(|n| (n - 1) * (n - 1) + n - 2));
    assert_eq!(values(1), [4, 8, 16, 32].map(|n| 2 * n));
    let load = compare("raft/slow-minority --seeds 1 --set sweep.clients.count=[4,6]");
    assert_eq!(
        [&load.plots[0].x.0, &load.plots[0].y.0],
        ["operations per second", "latency without faults"]
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_matrix_tells_what_survives_what() {
    let room = Room::new();
    let run = "compare --matrix --protocol raft,unreplicated --seeds 2";
    let said = room.run(&format!("{run} --format json -j 1 -o m.html")).ended(0);
    assert_eq!(said.out, room.run(&format!("{run} --format json -j 2")).ended(0).out);
    let matrix = said.json_lines().remove(0);
    validator(&room, "matrix").accepts(&matrix);
    reads::<Output>(&said.out);
    let state = |protocol: &str, class: &str| {
        let index = |list: &Value, key: &str, name: &str| {
            let list = list.as_array().expect("a list");
            list.iter().position(|one| one[key] == name).unwrap_or_else(|| panic!("{name}"))
        };
        let row = index(&matrix["rows"], "protocol", protocol);
        let column = index(&matrix["faults"], "name", class);
        matrix["rows"][row]["cells"][column].clone()
    };
    for (protocol, class, wanted, safe) in [
        ("raft", "nothing", "live", true),
        ("raft", "partition", "live", true),
        ("raft", "crash-of-most", "blocked", true),
        ("raft", "amnesia", "unsafe", false),
        ("unreplicated", "nothing", "unsafe", false),
    ] {
        let cell = state(protocol, class);
        assert_eq!(cell["state"], wanted, "{protocol} under {class}");
        assert_eq!(cell["promises"]["safe"], safe, "{protocol} under {class}");
        assert_eq!(cell["kept"], true);
    }
    let replay = state("raft", "amnesia")["shown"]["replay"].as_str().expect("a line").to_owned();
    let replay = replay.strip_prefix("splitbrain ").expect("a command");
    assert!(room.run(replay).ended(0).out.contains("survival/matrix@amnesia"));
    let text = room.run(run).ended(0).out;
    assert!(text.contains("crash-of-most") && text.contains("▮"), "{text}");
    room.run("compare --matrix raft/soak").refused();
    room.run("compare --matrix --protocol nobody").refused();
    room.run("compare --matrix -o m.pdf").refused();
}

/// The result of `compare` for a scenario with these lines.
#[track_caller]
fn compared(lines: &str, code: i32) -> Overview {
    let room = Room::new();
    room.write("s.toml", format!("title = 'T'\nduration = '3s'\nseeds = 8\n{lines}"));
    overview(&room.run("compare s.toml --format json").ended(code).json())
}

#[test]
fn a_comparison_holds_only_where_a_run_does() {
    let dead = "protocol = 'swim'\nnodes = 3\nsettle = '5s'\n[variants.up]\n[variants.dead]
                faults = [{ at = '0s', crash = 'all', for = 'forever' }]";
    let said = compared(dead, 3);
    assert_eq!(texts(&said, "promises in this scenario"), ["kept", "not judged"]);
    let said = compared(
        "protocol = 'raft'\nnodes = 3\n[variants.a]\n[variants.b]\nexpect.each.ok = '< 1'",
        1,
    );
    assert_eq!(texts(&said, "promises in this scenario"), ["kept", "BROKEN"]);
    assert_eq!(said.verdict, results::outcome::Verdict::Broken);
}

#[test]
fn a_common_failure_does_not_hide_lost_writes() {
    let scenario = "protocol = 'dynamo'\nnodes = 3\n[variants.siblings]
                    [variants.lww]\ndynamo.conflicts = 'last-write-wins'";
    let said = compared(scenario, 0);
    assert_eq!(row(&said, "lost-writes")[1].ratio, "more");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_marks_show_only_differences_that_are_known() {
    let said = compared(
        "protocols = ['saga', 'saga-choreographed']\nnodes = 5\nclients.load = 'good-orders'
         faults = [{ at = '1s', crash = 'n4', for = 'forever' }]",
        3,
    );
    let outages = row(&said, "longest outage");
    assert!(
        outages.iter().all(|cell| cell.text.starts_with('≥') && cell.times.is_none()),
        "{outages:?}"
    );
    let room = Room::new();
    room.write(
        "s.toml",
        "title = 'T'\nprotocols = ['redis', 'lock-service', 'etcd', 'zookeeper']\nnodes = 3
         duration = '12s'\nseeds = 8\nclients = { count = 3, expiry = '2s' }
         faults = [{ on = { event = 'enters', after = '10ms' }, pause = 'doer', for = '6s' }]",
    );
    let all = room.run("compare s.toml --format json").ended(0).json();
    let mut rankings = all["rankings"].as_array().expect("a list").iter();
    let holders = rankings.find(|one| one["measure"] == "double-holders").expect("a ranking");
    assert!(!holders["best"].as_array().expect("a list").contains(&0.into()), "{holders}");
}

#[test]
fn a_class_whose_faults_had_no_effect_is_not_survived() {
    let room = Room::new();
    let scenario = "
        title = 'Faults without an effect'
        protocols = ['bully', 'raft-election']
        nodes = 3
        duration = '2s'
        seeds = 1
        network.delay = '1ms'
        variants.calm = {}
        variants.disks.faults = [{ at = '1s', lying-sync = 'n1', for = '1s' }, { at = '1s', crash = 'n1', for = '1ms' }]
        variants.lies.faults = [
            { at = '1s', equivocate = 'n1', for = '1s' },
            { at = '1s', forge = 'n1', for = '1s' },
            { at = '1s', false-reply = 'n1', for = '1s' },
        ]";
    room.write("s.toml", scenario);

    let matrix = room.run("compare --matrix s.toml --format json").json();
    let state = |row: usize, column: usize| &matrix["rows"][row]["cells"][column]["state"];
    assert_eq!([0, 1, 2].map(|column| state(0, column)), ["live", "none", "none"]);
    assert_ne!(state(1, 2), "none", "one kind of lie is enough");
    assert!(room.run("compare --matrix s.toml").out.contains("n/a"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_matrix_has_a_cell_for_each_class_of_faults() {
    let said = Room::new().run("compare --matrix --protocol raft --seeds 1 --format json").ended(0);
    let matrix = said.json_lines().remove(0);
    let cells = matrix["rows"][0]["cells"].as_array().expect("a list");
    assert_eq!(Some(cells.len()), matrix["faults"].as_array().map(Vec::len));
    assert!(["live", "blocked"].iter().all(|state| cells.iter().any(|one| one["state"] == *state)));
}

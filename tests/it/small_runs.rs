//! Small runs under lasting and Byzantine faults.

use crate::sandbox::Room;
use std::collections::BTreeSet;

fn room(protocol: &str, nodes: u32, rest: &str) -> Room {
    let room = Room::new();
    let head = format!(
        "title = 'a'\nprotocol = '{protocol}'\nnodes = {nodes}\nduration = '3s'\nseeds = 1"
    );
    room.write("s.toml", format!("{head}\n{rest}"));
    room
}

/// The different batches for which backups have sent a prepare with the first sequence number.
fn prepared_first(report: &str) -> BTreeSet<&str> {
    let prepares = report.lines().filter_map(|line| line.split_once(" prepare: "));
    prepares.filter_map(|(_, rest)| Some(rest.split_once(" as number 1 in view 0")?.0)).collect()
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_primary_that_equivocates_gives_one_number_to_two_requests() {
    let rest = "network.delay = '5ms'\n\
        faults = [{ at = '0s', equivocate = { nodes = 'n1', kinds = ['pre-prepare'] } }]\noperations = [\n\
        { at = '100ms', client = 'c1', do = 'put x 1' }, { at = '100ms', client = 'c2', do = 'put x 2' }]";
    let room = room("pbft", 4, rest);
    for seed in 0..10 {
        let report = room.run(&format!("replay s.toml --seed {seed}")).ended(0).out;
        assert_eq!(prepared_first(&report), ["c1#1", "c2#1"].into(), "{report}");
        assert!(report.contains(" as number 1 in view 0, with prepares"), "{report}");
    }
}

#[test]
fn batches_with_the_same_first_request_have_different_texts() {
    let rest = "faults = [{ at = '0s', forge = { nodes = 'n1', lie = 'equivocate-preprepare' } }]\n\
        operations = [{ at = '100ms', do = 'put x 1' }]";
    let report = room("pbft", 4, rest).run("replay s.toml --seed 0").ended(0).out;
    assert_eq!(prepared_first(&report).len(), 2, "{report}");
}

#[test]
fn the_tables_of_many_elections_stay_short() {
    let room = room("ring", 4, "faults = [{ at = '1s', cut = 'n4 > rest', for = 'forever' }]");
    let report = room.run("run s.toml").ended(3).out;
    assert_eq!(report.matches("\n  election ").count(), 14, "{report}");
    assert_eq!(report.matches("\n  elections 6 to ").count(), 2, "{report}");
}

#[test]
fn a_replica_that_stays_cut_off_prolongs_no_election_and_is_named() {
    let rest = "operations = [{ at = '100ms', do = 'put x 1' }]\nfaults = [\n\
        { at = '50ms', cut = 'rest > n2', for = 'forever' }, { at = '50ms', crash = 'n1', for = 'forever' }]";
    let summary = &room("pbft", 7, rest).run("run s.toml --format json").ended(0).json_lines()[0];

    let elections = summary["small-run"]["elections"].as_array().expect("elections");
    assert_eq!(elections.len(), 1);
    assert!((72..300).contains(&elections[0]["messages"].as_u64().unwrap()), "{elections:?}");
    assert!(summary["notes"].to_string().contains("n2 did not catch up"), "{}", summary["notes"]);
}

#[test]
fn a_message_that_skips_a_dead_node_after_the_win_is_no_late_work() {
    let room = room("ring", 7, "faults = [{ at = '1s', crash = 'n7 n5 n4', for = 'forever' }]");
    for seed in 0..3 {
        let report = room.run(&format!("replay s.toml --seed {seed}")).ended(0).out;
        assert!(report.contains("election 2") && !report.contains("late work"), "{report}");
    }
}

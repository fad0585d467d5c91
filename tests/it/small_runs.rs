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
fn a_change_of_members_among_random_requests_has_its_own_messages() {
    let rest = "raft.voters = 3\nclients = { count = 2, others-random = true }\n\
        operations = [{ at = '1s', client = 'c1', do = 'members n1 n2 n3 n4 n5' }]";
    let summary = room("raft", 5, rest).run("run s.toml --format json").ended(0).json();

    // Four followers receive and acknowledge the joint configuration, and then the new one.
    let change = &summary["small-run"]["operations"][0];
    assert!(change["messages"].as_u64().unwrap() >= 16, "{change}");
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

#[test]
fn only_equal_messages_share_a_row() {
    let rest = "network.delay = '5ms'\nfaults = [{ at = '50ms', cut = 'n1 > n3', for = '800ms' }]
        operations = [{ at = '100ms', client = 'c1', do = 'transfer 1 2 50' },
                      { at = '130ms', client = 'c2', do = 'transfer 3 4 10' }]";
    let report = room("2pc", 3, rest).run("run s.toml").ended(0).out;
    for row in ["work: transaction 1.1 (7 times", "work: transaction 1.2 (7 times"] {
        assert!(report.contains(row), "{report}");
    }
}

#[test]
fn a_node_that_catches_up_has_one_short_sentence() {
    let writes =
        String::from_iter((1..9).map(|n| format!("{{ at = '1.{n}s', do = 'put x {n}' }},")));
    let faults = "[{ at = '10ms', timeout = 'n1' }, { at = '1s', cut = 'n3 | n1 n2', for = '1s' }]";
    let rest =
        format!("faults = {faults}\noperations = [{writes} {{ at = '2.5s', do = 'get x @ n3' }}]");
    let report = room("raft", 3, &rest).run("run s.toml --verbose").ended(0).out;
    assert!(report.contains("n3 commits each entry from 2 to 9"), "{report}");
}

#[test]
fn a_partition_that_heals_is_named_if_another_one_stays() {
    let rest = "operations = [{ at = '100ms', do = 'propose 1 7 @ n1' }]
        faults = [{ at = '10ms', cut = 'n2 | n1 n3', for = '790ms' },
                  { at = '600ms', cut = 'n1 | n2 n3', for = '1s' }]";
    let report = room("paxos", 3, rest).run("run s.toml").ended(0).out;
    for row in ["fault 1: the partition n2 | n1 n3 heals", "fault 2: the network partition heals"] {
        assert!(report.contains(row), "{report}");
    }
}

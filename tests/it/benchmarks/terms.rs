//! A comparison shows the terms on which its contenders run.

use super::{assert_near, table};
use crate::compared::{compare, overview, row, texts};
use crate::sandbox::Room;

const SITES: &str = "protocol = 'raft'\nnodes = 3\nduration = '8s'\ncosts.sync = '1us'
network.sites = ['a', 'b', 'c']
network.round-trips = { a = { a = '2ms', b = '20ms', c = '40ms' }, b = { b = '2ms', c = '30ms' }, c.c = '2ms' }\n";

#[test]
fn a_client_moves_to_the_next_nearest_node_and_returns() {
    let lines = "raft.reads = 'local'\nclients = { count = 3, load = 'reads', puts = 0, reads = 'nearest', rate = 20 }
        variants.returns.faults = [{ at = '1s', crash = 'n3', for = '1s' }]
        variants.stays-down.faults = [{ at = '1s', crash = 'n3', for = 'forever' }]";
    let table = table(&format!("{SITES}{lines}"), "");

    assert_near(&table, "latency at c", &[2.0, 30.0]);
    assert!(table.notes.concat().contains("clients ask the nearest node"), "{:?}", table.notes);
}

#[test]
fn a_fast_site_does_not_decide_the_median() {
    let lines = "clients = { count = 3, load = 'reads', reads = 'nearest', think = '1ms' }
        faults = [{ at = '10ms', timeout = 'n1' }]\nsweep.raft.reads = ['local', 'read-index']";
    assert_near(&table(&format!("{SITES}{lines}"), ""), "write latency", &[40.0, 40.0]);
}

#[test]
fn a_column_has_its_settings_and_its_warnings() {
    let lines = "protocol = 'raft'\nnodes = 3\nduration = '2s'\nfaults = [{ at = '10ms', timeout = 'n1' }]
        variants = { a = {}, b = { raft = { reads = 'lease', batch = 2 }, clients.timeout = '1s' } }";
    let table = super::table_ending_with(3, lines, "");

    assert_eq!(
        [texts(&table, "batch"), texts(&table, "clients.timeout")],
        [["256", "2"], ["500ms", "1s"]]
    );
    assert!(
        table.notes[0].starts_with("Note for b: not judged: fault 1 (timeout)"),
        "{:?}",
        table.notes
    );
}

#[test]
fn the_shipped_comparison_of_consensus_has_equal_terms_and_shows_the_failover() {
    let table = compare("raft multi-paxos pbft --seeds 3");

    assert!(table.tables[0].rows.iter().all(|row| row.group != "Settings"));
    assert_eq!(texts(&table, "timeout for a silent node"), ["150ms"; 3]);
    assert!(
        row(&table, "longest outage")
            .iter()
            .all(|cell| cell.notes == ["cause: election timeout", "fault: crash"])
    );
}

#[test]
fn a_variant_that_only_has_faults_is_probed_too() {
    let lines = "protocol = 'raft'\nnodes = 3\nduration = '1s'\n[variants]\na.faults = []
        b.faults = [{ at = '10ms', timeout = 'n1' }]";
    assert_eq!(texts(&table(lines, ""), "linearizable in a partition"), ["yes"; 2]);
}

#[test]
fn a_crash_that_wipes_a_disk_voids_the_guarantee_for_crashes() {
    let lines = "protocol = '2pc'\nnodes = 3\nduration = '1s'\noperations = [{ at = '100ms', do = 'transfer 1 2 5' }]
        variants.kept = {}
        variants.wiped.faults = [{ at = '10ms', crash = { nodes = 'n1', disk = 'wiped' }, for = '10ms' }]";
    assert_eq!(
        texts(&super::table_ending_with(3, lines, ""), "all or nothing in a crash"),
        ["promised", "no promise"]
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_file_and_a_model_run_in_forms_that_fit() {
    let room = Room::new();
    for (own, rival, heads, code) in [
        ("raft", "paxos", ["raft", "multi-paxos"], 0),
        // Bully promises nothing under the message loss of the template.
        ("raft", "bully", ["raft-election", "bully"], 3),
        ("saga", "2pc", ["saga-transfer", "two-phase-commit"], 0),
    ] {
        room.run(&format!("new with-{rival}.toml --protocol {own}")).ended(0);
        let json = room
            .run(&format!("compare with-{rival}.toml {rival} --seeds 1 --format json"))
            .ended(code)
            .json();
        assert_eq!(overview(&json).tables[0].heads, heads);
    }
}

#[test]
fn a_scenario_can_require_the_measures_of_a_benchmark() {
    let room = Room::new();
    let lost = "faults = [{ at = '2s', cut = 'c1 | all', for = 'forever' }]";
    for limit in
        ["success-rate = '>= 99%'", "client-outage.max = '< 5s'", "response-time.p99 = '< 5s'"]
    {
        for faults in ["", lost] {
            let text = format!(
                "title = 'T'\nprotocol = 'raft'\nnodes = 3\nduration = '3s'\n{faults}\nexpect.each.{limit}"
            );
            room.write("s.toml", text);
            let json = room.run("run s.toml --seeds 1 --format json").json();
            assert_eq!(json["verdict"] == "holds", faults.is_empty(), "{limit}, {faults}");
        }
    }

    let said = room.run("run raft/minority-leader --seeds 1 --show response-time.mean").out;
    assert!(said.contains("response-time.mean of all runs: "), "{said}");
}

#[test]
fn seven_contenders_stand_side_by_side() {
    let text = Room::new().run("compare locks/which-lock --seeds 1").ended(0).out;
    let lines = crate::compared::lines_without_fault_model(&text);
    assert!(text.matches("Guarantees").count() == 1 && lines <= 56, "{text}");
}

#[test]
fn a_set_up_that_does_not_fit_a_contender_gets_a_note() {
    for (protocols, note) in [
        (
            "['2pc', 'saga-transfer']",
            "Note for saga-transfer: it does not support transactions on lists",
        ),
        ("['raft', 'pbft']", "Note for pbft: it needs 4 nodes"),
    ] {
        let notes =
            table(&format!("protocols = {protocols}\nnodes = 3\nduration = '1s'"), "").notes;
        assert!(notes.iter().any(|shown| shown.starts_with(note)), "{notes:?}");
    }
}

//! Published comparisons, and the rows in which `compare` must give their answers.

use super::{assert_near, table};
use crate::compared::{row, texts};
use crate::sandbox::Room;

/// The default report on a scenario with these lines.
fn report(lines: &str) -> String {
    let room = Room::new();
    room.write("s.toml", format!("title = 'T'\nseeds = 3\n{lines}"));
    crate::verdicts::flat(&room.run("compare s.toml").ended(0).out)
}

/// Howard and Mortier ("Paxos vs Raft", PaPoC 2020) find that the two differ in their elections, and not in the way in
/// which a leader replicates its log.
#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_leader_of_multi_paxos_replicates_as_well_as_one_of_raft() {
    let both = "protocols = ['multi-paxos', 'raft']\nnodes = 5\nnetwork.delay = '1ms'
        faults = [{ at = '10ms', timeout = 'n1' }]\n";

    let one = "duration = '1s'\noperations = [{ at = '500ms', do = 'put x 1 @ n1' }]";
    let one = table(&format!("{both}{one}"), "");
    assert_near(&one, "request-messages.p50", &[8.0, 8.0]);
    assert_near(&one, "request-syncs.p50", &[5.0, 5.0]);
    assert_near(&one, "request-delays.p50", &[4.0, 4.0]);

    // The leader is limited by its CPU, by its disk, and by the network.
    for limit in [
        "costs = { message = '100us', sync = '0s' }",
        "costs = { message = '100us', sync = '2ms' }",
        "costs = { message = '10us', sync = '0s' }",
    ] {
        let busy = "duration = '300ms'\nclients = { count = 32, load = 'register', gets = 0, think = '0s' }";
        let busy = table(&format!("{both}{busy}\n{limit}"), "");
        let [paxos, raft] =
            [0, 1].map(|column| row(&busy, "operations per second")[column].values.unwrap()[0]);
        assert!(paxos.max(raft) * 100 <= paxos.min(raft) * 115, "{paxos} and {raft} with {limit}");
    }
}

/// To commit, each participant gets a prepare, votes, and gets the decision (Gray and Lamport, "Consensus on
/// Transaction Commit", 2006, section 3.2). Presumed abort adds its acknowledgement and a second sync, and presumed
/// commit a second sync of the coordinator (Mohan, Lindsay and Obermarck, 1986). Two more messages bring it its work.
#[test]
fn a_commit_of_two_participants_has_its_published_costs() {
    let text = "protocol = '2pc'\nnodes = 3\nduration = '2s'\nnetwork.delay = '10ms'
        operations = [{ at = '1s', do = 'transfer 1 2 50 @ n1' }]
        sweep.two-phase-commit.variant = ['presumed-abort', 'presumed-commit']";

    let report = report(text);
    for wanted in ["messages of one request 12 10", "fsyncs of one request 5 4"] {
        assert!(report.contains(wanted), "{wanted}: {report}");
    }
}

/// If the lowest node notices the crash, Bully needs quadratically many messages, and a ring linearly many, but in
/// sequence (Coulouris et al., "Distributed Systems", 5th edition, section 15.3).
#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_ring_needs_fewer_messages_than_bully_but_more_time() {
    let report = report(
        "protocols = ['bully', 'ring']\nnodes = 16\nduration = '3s'\nnetwork.delay = '5ms'
        faults = [{ at = '1s', crash = 'leader', for = 'forever' }, { at = '1s', timeout = 'n1' }]",
    );
    for wanted in [
        "messages of one election 239 32",
        "message delays of one election 3 30",
        "started by 1 node",
    ] {
        assert!(report.contains(wanted), "{wanted}: {report}");
    }
    assert!(!report.contains("messages in all"), "{report}");
}

/// Leases save the round trip of a read, and pay with an assumption about clocks (Ongaro's thesis, section 6.4.1).
#[test]
fn leases_are_not_free() {
    let text =
        "protocol = 'raft'\nnodes = 3\nduration = '1s'\nsweep.raft.reads = ['read-index', 'lease']";
    assert_eq!(texts(&table(text, ""), "clock drift tolerated"), ["any", "up to 1%"]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_limits_of_each_leader_are_settings() {
    let text = "protocols = ['raft', 'multi-paxos', 'zab', 'pbft']\nnodes = 4\nduration = '500ms'\nclients.count = 16";
    let table = table(text, "");
    assert_eq!(texts(&table, "requests per message"), ["256", "32", "1", "1"]);
    assert_eq!(texts(&table, "requests in flight"), ["1024", "32", "1000", "8"]);
}

#[test]
fn a_fault_that_hits_only_one_protocol_leaves_no_ratio() {
    let text = "protocols = ['raft', 'read-one-write-all']\nnodes = 3\nduration = '2s'\n";
    let ratios = |faults: &str| {
        let table = table(&format!("{text}faults = [{faults}]"), "");
        row(&table, "messages per operation")[1].ratio.clone()
    };
    assert_ne!(ratios("{ at = '1s', crash = 'n1', for = '100ms' }"), "");
    assert_eq!(ratios("{ on = 'leads', crash = 'n1', for = '100ms' }"), "");
}

#[test]
fn a_fault_that_occurs_in_all_columns_but_harms_only_one_leaves_no_ratio() {
    let text = "protocols = ['bully', 'ring', 'raft-election']\nnodes = 3\nduration = '3s'
        faults = [
            { at = '1s', slow-disk = { nodes = 'all', factor = 10 }, for = '2s' },
            { at = '1100ms', crash = 'leader' },
        ]";
    let table = table(text, "");
    let has_ratio = row(&table, "time without a leader").iter().map(|cell| !cell.ratio.is_empty());
    assert_eq!(Vec::from_iter(has_ratio), [false, true, false]);
}

#[test]
fn a_cluster_that_never_starts_is_not_free_of_outages() {
    let text =
        "protocols = ['raft', 'pbft']\nnodes = 5\nduration = '2s'\nnetwork.delay = '100ms..200ms'";
    let room = Room::new();
    room.write("s.toml", format!("title = 'T'\nseeds = 5\n{text}"));
    let report = crate::verdicts::flat(&room.run("compare s.toml").out);
    assert!(report.contains("longest outage no service"), "{report}");
}

//! The measures of time are what an operator would take with a stopwatch.

use crate::verdicts::{run, says};
use std::ops::Range;

/// Checks that all samples of a measure lie in a range of seconds, and that all have ended.
#[track_caller]
fn measures(scenario: &str, code: i32, wanted: &[(&str, Range<f64>)]) {
    let summary = run(scenario, "run s.toml --format json", code).json();
    for (name, range) in wanted {
        let measure = &summary["measures"][name];
        let [min, max] = ["min", "max"].map(|end| measure[end].as_f64().expect("a time") / 1e9);
        assert!(measure["samples"] != 0 && measure["never-ended"].is_null(), "{name}: {measure}");
        assert!(range.contains(&min) && range.contains(&max), "{name} is {min} to {max}");
    }
}

#[test]
fn an_outage_continues_while_clients_pause_between_requests() {
    measures("outage-counted-short", 1, &[("unavailable", 55.0..66.0)]);
    says("outage-counted-short", 1, &["clients get responses again, after"]);
}

#[test]
fn recovery_counts_from_the_end_of_the_last_fault() {
    measures("recovery-from-duration", 1, &[("recovery", 5.0..10.0)]);
}

#[test]
fn a_crash_ends_with_the_restart_of_its_nodes() {
    let faults = "[{ at = '500ms', crash = 'all' }, { at = '1s', restart = 'all' }]";
    measures(&format!("protocol = 'raft'\nfaults = {faults}"), 0, &[("recovery", 0.15..1.0)]);
}

#[test]
fn the_start_of_the_cluster_is_no_outage() {
    measures("start-counts-as-outage", 0, &[("start-up", 5.0..8.0), ("unavailable", 0.0..1.0)]);
}

#[test]
fn a_fault_before_the_first_answer_is_an_outage() {
    let scenario = "protocol = 'raft'\nfaults = [{ at = '50ms', crash = 'all', for = '2s' }]";
    measures(scenario, 0, &[("unavailable", 2.0..3.0)]);
}

#[test]
fn a_paused_client_is_no_outage() {
    let fault = "{ at = '1s', pause = 'c1', for = '1500ms' }";
    let scenario = format!("protocol = 'raft'\nclients.count = 1\nfaults = [{fault}]");
    measures(&scenario, 0, &[("unavailable", 0.0..0.2)]);
}

#[test]
fn renewals_show_that_the_cluster_serves_while_one_client_is_cut_off() {
    measures("one-client-cut-is-outage", 0, &[("unavailable", 0.0..3.0)]);
}

#[test]
fn renewals_do_not_hide_that_the_log_stands_still() {
    // The leader answers pings until it notices that its followers are gone.
    let scenario = "protocol = 'zookeeper'\nlike = 'zookeeper-3.8'\nclients.expiry = '4s'\n\
                    faults = [{ at = '1s', pause = 'followers', for = '2s' }]\n\
                    clients.work = '1ms'\nclients.think = '1ms'\nclients.count = 6\n\
                    expect.all.unavailable.max = '1900ms..2500ms'";
    says(scenario, 0, &["HOLDS"]);
}

#[test]
fn a_leader_that_gives_way_to_another_leaves_no_vacancy() {
    measures("bully-after-partition", 0, &[("election-time", 0.07..0.1)]);
}

#[test]
fn a_failover_ends_with_the_first_commit_also_if_the_log_was_lost() {
    measures("failover-after-lost-log", 3, &[("failover", 1.1..1.4)]);
}

#[test]
fn a_cut_of_a_follower_does_not_count_in_the_next_failover() {
    let scenario = "protocol = 'raft'\nraft.pre-vote = false\nraft.check-quorum = false\n\
                    faults = [{ at = '500ms', cut = 'a-follower | rest', for = '2s' }]";
    measures(scenario, 0, &[("failover", 0.0..0.9)]);
}

#[test]
fn a_failover_counts_from_any_fault_that_stops_the_leader() {
    for protocol in ["raft", "multi-paxos"] {
        for fault in [
            "loss = { links = 'leader', rate = '100%' }",
            "delay = { links = 'leader', by = '900ms' }",
            "full-disk = 'leader'",
        ] {
            let scenario = format!(
                "protocol = '{protocol}'\n{protocol}.election-timeout = '400ms..500ms'\n\
                 faults = [{{ at = '1200ms', {fault}, for = '1700ms' }}]\n\
                 [expect.each]\nfailover.max = '300ms..1900ms'\nelection-time.max = '300ms..1900ms'"
            );
            says(&scenario, 0, &["HOLDS"]);
        }
    }
}

#[test]
fn short_faults_of_the_client_do_not_divide_an_outage() {
    // The last client of etcd is a database.
    for (protocol, clients, fault) in [("etcd", 2, "crash"), ("raft", 1, "pause")] {
        let scenario = format!(
            "protocol = '{protocol}'\nclients = {{ count = {clients}, timeout = '5s', patience = '9s' }}\n\
             faults = [{{ at = '500ms', crash = 'all', for = '2s' }}, \
             {{ at = '1s', {fault} = 'c1', for = '10ms', every = '400ms' }}]"
        );
        measures(&scenario, 0, &[("unavailable", 1.8..9.0)]);
    }
}

#[test]
fn a_short_pause_does_not_erase_a_long_catch_up() {
    let scenario = "protocol = 'raft'\nfaults = [{ at = '500ms', crash = 'a-follower', as = 'it', for = '500ms' }, \
                    { at = '900ms', loss = { links = 'it', rate = '100%' }, for = '1600ms' }, \
                    { at = '2s', pause = 'it', for = '10ms' }]";
    measures(scenario, 0, &[("catch-up", 1.4..2.0)]);
}

#[test]
fn a_limit_on_outages_is_not_judged_without_clients() {
    let scenario = "protocol = 'lease-leader'\nexpect.each.unavailable.max = '< 1s'";
    says(scenario, 3, &["nothing measured"]);
}

#[test]
fn a_primary_that_joins_its_own_replacement_was_lost_before() {
    for fault in ["pause = 'n1'", "loss = { links = 'n1', rate = '100%' }"] {
        let scenario = format!(
            "protocol = 'pbft'\nnodes = 4\nduration = '6s'\nseeds = 3\ntitle = 'T'\n\
             faults = [{{ at = '500ms', crash = 'n4' }}, {{ at = '1s', {fault}, for = '3s' }}]\n\
             expect.each.failover.max = '2900ms..6s'"
        );
        let room = crate::sandbox::Room::new();
        room.write("s.toml", scenario);
        room.run("run s.toml").ended(0);
    }
}

#[test]
fn a_failover_leaves_out_the_time_in_which_no_client_asks() {
    let scenario = "protocol = 'multi-paxos'\nfaults = [{ at = '1s', crash = 'leader', for = '500ms' }]\n\
                    operations = [{ at = '600ms', client = 'c1', do = 'put x 1' }, \
                    { at = '2900ms', client = 'c1', do = 'put x 2' }]";
    measures(scenario, 0, &[("failover", 0.1..0.8)]);
}

#[test]
fn a_missed_limit_says_in_how_many_runs_nothing_was_measured() {
    let scenario = "protocol = 'raft'\nfaults = [{ at = '1s', crash = 'n1' }]\n\
                    expect.each.failover.max = '< 1s'";
    let said = run(scenario, "run s.toml --seeds 12", 1).out;
    assert!(crate::verdicts::flat(&said).contains("; nothing measured in "), "{said}");
}

#[test]
fn a_leader_is_not_silent_while_all_other_nodes_are_down() {
    let faults = "[{ at = '500ms', crash = 'n3', for = '2s' }, { at = '1s', crash = 'n1' }]";
    measures(&format!("protocol = 'bully'\nfaults = {faults}"), 0, &[("election-time", 0.0..0.3)]);
}

#[test]
fn a_working_leader_that_hands_over_to_a_higher_node_was_not_lost() {
    let scenario = "protocol = 'ring'\nfaults = [{ at = '1s', crash = 'n3', for = '1s' }]";
    measures(scenario, 0, &[("election-time", 0.03..0.3)]);
}

#[test]
fn rivals_for_the_first_election_are_no_failover() {
    let scenario = "protocol = 'multi-paxos'\nnetwork.topology = 'three-continents'";
    let summary = run(scenario, "run s.toml --seeds 4 --format json", 0).json();
    let measures = &summary["measures"];
    assert!(measures["elections"]["max"].as_f64() > Some(1.0), "{measures}");
    for name in ["failover", "election-time"] {
        assert_eq!(measures[name]["samples"].as_u64().unwrap_or(0), 0, "{}", measures[name]);
    }
}

#[test]
fn a_limit_on_latency_names_the_requests_that_were_given_up() {
    let scenario = "protocol = 'raft'\nfaults = [{ at = '1s', crash = 'all', for = '1s' }]\n\
                    clients.patience = '300ms'\nexpect.each.latency.max = '< 1s'";
    says(scenario, 3, &["NOT JUDGED", "requests without a response"]);
}

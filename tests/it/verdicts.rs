//! A report says what happened, also where no promise failed. The folder `verdicts` has the scenarios.

use crate::sandbox::{Room, Said};
use serde_json::Value;

/// Runs a command in a room with the scenario `s.toml`: a file of the folder, or these lines.
#[track_caller]
pub fn run(scenario: &str, command: &str, code: i32) -> Said {
    let path = format!("{}/tests/it/verdicts/{scenario}.toml", env!("CARGO_MANIFEST_DIR"));
    let lines = || format!("title = 'T'\nnodes = 3\nduration = '3s'\nseeds = 2\n{scenario}");
    let room = Room::new();
    room.write(
        "s.toml",
        if scenario.contains('=') {
            lines()
        } else {
            std::fs::read_to_string(path).expect("a file")
        },
    );
    room.run(command).ended(code)
}

/// A text without its line breaks and columns.
pub fn flat(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Checks that the report of `run` has these parts, and returns it.
#[track_caller]
pub fn says(scenario: &str, code: i32, parts: &[&str]) -> String {
    let text = flat(&run(scenario, "run s.toml", code).out);
    parts.iter().for_each(|part| assert!(text.contains(part), "`{part}` is missing: {text}"));
    text
}

/// Checks that no run judged these promises, and that `--strict` fails.
#[track_caller]
fn not_judged(scenario: &str, names: &[&str]) -> Value {
    let summary = run(scenario, "run s.toml --strict --format json", 3).json();
    for name in names {
        let all = summary["properties"].as_array().expect("a list");
        let found = all
            .iter()
            .find(|one| one["property"] == *name)
            .unwrap_or_else(|| panic!("{name} is not listed"));
        assert_eq!(found["not-judged"], summary["seeds"]["run"], "{found}");
    }
    summary
}

#[test]
fn a_dead_cluster_is_not_live_in_any_format() {
    const DEAD: &str = "the cluster never served clients again";
    let summary = not_judged("dead-cluster-is-live", &["live-again", "catch-up"]);
    assert!(summary["caveats"].to_string().contains(DEAD));
    for measure in ["unavailable", "recovery", "failover", "election-time"] {
        assert_eq!(summary["measures"][measure]["never-ended"]["count"], 3, "{measure}");
    }
    for command in ["run s.toml", "fuzz s.toml", "replay s.toml --seed 0"] {
        let said = run("dead-cluster-is-live", command, 0).out;
        assert!(said.lines().take(2).any(|line| line.contains(DEAD)), "{said}");
    }
    assert!(run("dead-cluster-is-live", "fuzz s.toml --junit -", 0).out.contains(DEAD));
    let compared = run("dead-cluster-is-live", "compare s.toml s.toml", 0).out;
    assert!(compared.contains("the cluster never resumed serving clients"), "{compared}");
}

#[test]
fn a_failure_without_a_promise_is_in_the_headline_and_in_junit() {
    let scenario = "protocol = 'unreplicated'";
    says(
        scenario,
        0,
        &["HOLDS s.toml: linearizable failed in 2 of 2 runs, but it is not promised"],
    );
    assert!(
        run(scenario, "fuzz s.toml --junit -", 0)
            .out
            .contains("failed in 2 of 2 runs, but is not promised")
    );
    run("protocol = 'unreplicated'\nexpect.holds = ['linearizable']", "replay s.toml --seed 0", 1);
}

#[test]
fn a_promise_without_evidence_is_not_judged() {
    not_judged("lock-never-held", &["mutual-exclusion", "live-again"]);
    not_judged("protocol = 'dynamo'\ndynamo = { sloppy = true, n = 2 }", &["hints-delivered"]);
    says(
        "lock-never-held",
        0,
        &["not judged: mutual-exclusion (there were no grants of the lock)"],
    );
    let apart = "faults = [{ at = '0s', cut = 'n1 | n2 | n3', for = 'forever' }]";
    not_judged(
        &format!("protocol = 'raft'\n{apart}"),
        &["election-safety", "state-machine-safety"],
    );
    not_judged(&format!("protocol = 'paxos'\n{apart}"), &["agreement", "linearizable"]);
    not_judged(&format!("protocol = 'etcd'\n{apart}"), &["mutual-exclusion", "fenced"]);
}

#[test]
fn a_promise_that_cannot_apply_is_not_listed() {
    for protocol in ["ring", "bully", "saga", "saga-choreographed"] {
        let said = run(&format!("protocol = '{protocol}'"), "run s.toml --strict -v", 0).out;
        assert!(!said.contains("catch-up"), "{said}");
    }
    let said = run("protocol = 'raft'", "run s.toml --strict -v", 0).out;
    assert!(!said.contains("change-over") && !said.contains("lease-disjointness"), "{said}");
}

#[test]
fn a_wait_that_never_ended_fails_its_limit() {
    let paused = "protocol = 'raft'\nfaults = [{ at = '1s', pause = 'all', for = 'forever' }]";
    for measure in ["latency", "unavailable", "recovery", "failover", "election-time"] {
        let scenario = format!("{paused}\nexpect.all.{measure}.max = '< 2s'");
        says(&scenario, 1, &["< 2s measured at least", "s, never ended"]);
    }
    let scenario = "protocol = 'etcd'\nsettle = '1s'\nclients.expiry = '10s'\nexpect.all.takeover-time.max = '< 1s'
                    faults = [{ at = '1s', on = { event = 'enters' }, pause = 'doer' }]";
    says(scenario, 1, &["s, never ended no"]);
    says("takeover-never-happens", 1, &["takeover-time.max < 11s measured"]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_setting_that_is_changed_or_ignored_is_named() {
    for (scenario, warning) in [
        ("quorum-lowered", "dynamo.r = 2 was changed to 1"),
        ("setting-ignored", "clients.rate = 1 has no effect"),
        ("setting-ignored", "clients.permits = 3 has no effect"),
        ("protocol = 'raft'\nraft.voters = 9", "raft.voters = 9 was changed to 3"),
        ("protocol = 'zab'\nzab.observers = 3", "zab.observers = 3 was changed to 2"),
        (
            "protocol = 'multi-paxos'\nmulti-paxos.acceptors = 4",
            "multi-paxos.acceptors = 4 was changed to 3",
        ),
        ("protocol = 'ring'\nring.order = [7, 2]", "ring.order = [7, 2] was changed to [2]"),
        ("protocol = 'raft'\nraft.lease-drift = 10000", "raft.lease-drift = 10000 has no effect"),
        (
            "protocol = 'raft'\nclients = { rate = 5, think = '1s' }",
            "clients.think = '1s' has no effect",
        ),
        ("protocol = 'raft'\nclients = { count = 0, keys = 2 }", "clients.keys = 2 has no effect"),
        ("protocol = 'raft'\nswarm.raft.voters = [8, 9]", "raft.voters was changed to 3"),
    ] {
        // A seed may have to adjust a value that it has drawn.
        let code = if scenario.contains("swarm.") { 0 } else { 3 };
        says(scenario, code, &[&format!("Warning: {warning}, because")]);
    }
    assert!(
        run("quorum-lowered", "run s.toml --quiet", 3)
            .out
            .contains("dynamo.n = 3 was changed to 1")
    );
    assert!(!says("protocol = 'raft'\nraft.voters = 3", 0, &[]).contains("Warning"));
}

#[test]
fn a_report_shows_its_subject() {
    let text = says("story-without-the-subject", 0, &["declares n1 dead", "false-deaths"]);
    assert!(!text.contains("unavailable"), "{text}");
    says(
        "protocol = 'redis'",
        0,
        &["takes the lock", "no longer holds the lock", "mutual-exclusion"],
    );
    says("protocol = 'saga'\nclients.load = 'unshippable-orders'", 0, &["compensates step"]);
    let added = "protocol = 'raft'\nraft.voters = 2
                 operations = [{ at = '1s', client = 'c1', do = 'members n1 n2 n3' }]";
    says(added, 0, &["n1 has 3 members from entry 3 on"]);
    let long = added.replace("}]", &format!("}}{}]", ", { at = '2s', do = 'get x' }".repeat(50)));
    says(&long, 0, &["the cluster adds n3; its members are now n1, n2 and n3"]);
    says("overload-not-named", 1, &["n1 is overloaded: its backlog of", "retries"]);
    let text = says("undone-is-not-done", 1, &["after step 2 was undone", "compensates step 2"]);
    assert!(!text.contains("catch-up"), "{text}");
}

#[test]
fn run_lists_the_faults_that_never_occurred() {
    let scenario =
        "protocol = 'raft'\nnemesis = { kinds = ['crash', 'pause', 'cut'], every = '2s' }";
    says(scenario, 3, &["Random faults that did not occur in any run:"]);
}

#[test]
fn the_wait_of_a_paused_client_is_no_failure_of_the_cluster() {
    let scenario = "protocol = 'raft'\nclients = { count = 1, think = '0s' }
                    faults = [{ at = '1s', pause = 'c1', for = 'forever' }]";
    let text = says(scenario, 0, &["not judged: live-again"]);

    // Only the meaning of `state-machine-safety` may have the word.
    assert!(!text.replace("two servers never apply", "").contains("never"), "{text}");
}

#[test]
fn siblings_are_not_called_a_value_that_no_client_wrote() {
    assert!(
        !says("quorum-lowered", 3, &["returned the siblings"]).contains("no client ever wrote")
    );
}

#[test]
fn transactions_without_an_answer_get_a_verdict() {
    let file = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/released/764ff8a/scenarios/db-locks/swarm.toml"
    );
    Room::new().run_words(&["run", file, "--seed", "91200597"]).ended(0);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_harmless_scenarios_hold() {
    for scenario in
        ["slow-clock-stands-still", "overwritten-is-lost", "written-operations-too-many"]
    {
        run(scenario, "run s.toml --quiet", 0);
    }
}

#[test]
fn operations_with_the_same_time_ask_different_nodes() {
    let scenario = "protocol = 'dynamo'\ndynamo = { r = 1, w = 1 }\nclients.count = 1
        faults = [{ at = '0s', delay = { links = 'all', by = '75ms', kinds = ['write'] } }]
        operations = [{ at = '1s', client = 'c1', do = 'put x 1' }, { at = '1s', client = 'c1', do = 'get x' }]";
    let summary = run(scenario, "run s.toml --seeds 300 --format json", 0).json();
    let failed = summary["broken"].as_array().expect("a list").iter();
    let failed = failed.filter(|one| one["property"] == "read-your-writes").count();
    assert!((170..230).contains(&failed), "{failed} of 300");
}

#[test]
fn a_store_that_only_reads_or_only_writes_is_not_live() {
    for quorum in ["w", "r"] {
        let scenario = format!(
            "protocol = 'dynamo'\ndynamo.{quorum} = 3
             faults = [{{ at = '1s', crash = 'n3', for = 'forever' }}]"
        );
        not_judged(&scenario, &["live-again"]);
        says(&scenario, 0, &["- the cluster never served clients again (only 2 of 3"]);
    }
    // The leader cannot write, but answers reads and keeps its followers from electing another one.
    let stuck = "protocol = 'raft'\nraft = { reads = 'local', heartbeats-wait-for-disk = false, blocking-fsync = true }
        operations = [{ at = '3.1s', client = 'c1', do = 'put x 1' }, { at = '3.1s', client = 'c2', do = 'get x' }]
        faults = [{ at = '1s', full-disk = 'leader', for = 'forever' }]";
    says(stuck, 1, &["no new write succeeded within"]);
}

#[test]
fn nothing_converges_across_a_partition_that_never_heals() {
    let cut = "settle = '3s'\nfaults = [{ at = '0s', cut = 'n3 | rest', for = 'forever' }]";
    for protocol in ["gossip", "crdt"] {
        let scenario = format!("protocol = '{protocol}'\n{cut}");
        not_judged(&scenario, &["convergence"]);
        let text = says(&scenario, 0, &[]);
        assert!(!text.contains("3 of 3 nodes") && !text.contains("reached all nodes"), "{text}");
    }
}

#[test]
fn a_run_shows_the_deaths_that_a_permanent_fault_causes() {
    for (fault, deaths) in [("cut = 'n1 | rest'", 3), ("pause = 'n1'", 1)] {
        let scenario = format!(
            "protocol = 'swim'\nsettle = '60s'\nfaults = [{{ at = '2.9s', {fault}, for = 'forever' }}]"
        );
        let summary = run(&scenario, "run s.toml --format json", 0).json();
        assert_eq!(summary["measures"]["false-deaths"]["min"], deaths, "{fault}");
    }
}

#[test]
fn a_report_names_the_lost_service_and_counts_the_unfinished_sagas() {
    let scenario = "protocol = 'saga'\nclients.load = 'good-orders'
                    faults = [{ at = '1s', crash = 'n3', for = 'forever' }]";
    says(scenario, 3, &["n3 hosts the payment and shipping services", "transactions unfinished"]);
}

#[test]
fn a_headline_names_every_failed_property() {
    let scenario = "protocol = 'dynamo'\ndynamo = { conflicts = 'last-write-wins', r = 1, w = 1 }
        network.delay = '1ms..40ms'";
    let summary = run(scenario, "run s.toml --format json", 0).json();
    let headline = format!("{} {}", summary["headline"], summary["caveats"]);
    for name in ["fresh-reads", "linearizable", "no-lost-write", "read-your-writes"] {
        assert!(headline.contains(name), "{name}: {headline}");
    }
}

#[test]
fn a_headline_names_its_protocol_if_there_are_several() {
    says("protocols = ['raft', 'zab']", 0, &["HOLDS raft in s.toml:", "HOLDS zab in s.toml:"]);
}

#[test]
fn too_many_byzantine_nodes_are_the_reason_and_a_missing_failure_stays_pending() {
    let command = "run pbft/beyond-f --nodes 6 --seeds 1 --set duration=2s";
    let text = flat(&Room::new().run(command).ended(0).out);
    assert!(text.contains("almost nothing is promised"), "{text}");
    for part in
        ["than pbft tolerates (at most 1 of 6)", "more runs are needed to see agreement fail"]
    {
        assert!(text.contains(part), "{text}");
    }
}

#[test]
fn a_requirement_that_needs_more_runs_is_named() {
    let scenario = "protocols = ['raft', 'multi-paxos']\nexpect.all.latency.p50 = '< 1s'";
    for command in ["run s.toml --seeds 1", "compare s.toml --seeds 1"] {
        let text = run(scenario, command, 0).out;
        assert!(
            flat(&text).contains("`latency.p50 < 1s` was not checked, because it needs 2 runs"),
            "{text}"
        );
    }
}

#[test]
fn a_limit_on_all_runs_fails_as_soon_as_more_runs_cannot_meet_it() {
    for (limit, code) in [
        ("latency.max = '< 1ms'", 1),
        ("latency.max = '> 1h'", 0),
        ("latency.max = '< 1h'", 0),
        ("latency.min = '> 1h'", 1),
        ("latency.min = '< 1ns'", 0),
        ("latency.count = '1..2'", 1),
        ("latency.mean = '< 1ms'", 3),
        ("ok = 1", 1),
        ("ok = 1000000", 0),
        ("messages-per-op = '< 1'", 3),
    ] {
        let scenario = format!("protocol = 'raft'\nexpect.all.{limit}");
        let text = flat(&run(&scenario, "run s.toml --seeds 1", code).out);
        let is_open = text.contains("not judged") || text.contains("was not checked");
        assert_eq!(is_open, code != 1, "{text}");
    }
}

#[test]
fn a_comparison_says_that_only_some_runs_had_a_failover() {
    let compared = |fault: &str| {
        let scenario =
            format!("protocols = ['raft', 'zab']\nfaults = [{{ at = '1s', {fault}, for = '1s' }}]");
        let json = run(&scenario, "compare s.toml --seeds 8 --show failover.p50 --format json", 0);
        let overview = crate::compared::overview(&json.json_lines()[0]);
        let row = overview.tables[0].rows.iter().find(|row| row.label == "failover.p50").unwrap();
        row.cells[0].notes.concat()
    };
    let note = "of 8 runs";
    assert!(compared("crash = 'n1'").contains(note));
    assert!(!compared("crash = 'leader'").contains(note));
}

#[test]
fn a_story_says_that_all_clients_waited_for_a_crashed_follower() {
    let crash = |node: &str| {
        format!("protocol = 'raft'\nfaults = [{{ at = '1s', crash = '{node}', for = '1s' }}]")
    };
    let text = flat(&run(&crash("a-follower"), "run s.toml --seed 1", 0).out);
    assert!(text.contains("which was down (see clients.timeout)"), "{text}");
    assert!(!says(&crash("leader"), 0, &["get responses again"]).contains("which was down"));
}

#[test]
fn a_replayed_seed_must_meet_the_limits_for_each_run() {
    let paused =
        "protocol = 'raft-election'\nfaults = [{ at = '1s', pause = 'leader', for = '1s' }]";
    for (limit, code) in [("0s", 1), ("0s..2s", 0)] {
        let scenario = format!("{paused}\nexpect.each.leaders-overlap = '{limit}'");
        let said = run(&scenario, "replay s.toml --seed 0", code).out;
        assert_eq!(said.contains("expectation not met: leaders-overlap"), code == 1, "{said}");
        let json = run(&scenario, "replay s.toml --seed 0 --format json", code).out;
        assert_eq!(json.contains(r#""verdict":"broken""#), code == 1, "{json}");
    }
}

#[test]
fn restarts_of_a_leader_do_not_hide_a_split() {
    let split = "protocol = 'ring'\nexpect.holds = ['highest-leads']
        faults = [{ at = '1s', cut = 'n3 | rest', for = '2s' },
                  { at = '1s', every = '300ms', crash = 'n3', for = '50ms' }]";
    says(split, 1, &["the higher node n3 leads too"]);
}

#[test]
fn restarts_of_a_follower_do_not_hide_two_leaders() {
    for protocol in ["bully", "ring"] {
        let split = format!(
            "protocol = '{protocol}'\nfaults = [{{ at = '1s', cut = 'n3 | rest', for = '2s' }},
             {{ at = '1s', every = '200ms', until = '3s', crash = 'n1', for = '100ms' }}]"
        );
        for property in ["one-leader", "leaders-agree", "highest-leads"] {
            says(
                &format!("{split}\nexpect.holds = ['{property}']"),
                1,
                &[&format!("{property} failed")],
            );
        }
    }
}

#[test]
fn two_leaders_during_a_cut_fail_one_leader_which_is_not_promised_then() {
    for protocol in ["bully", "ring"] {
        let cut = format!(
            "protocol = '{protocol}'\nfaults = [{{ at = '1s', cut = 'leader | rest', for = '1s' }}]"
        );
        says(&cut, 0, &["one-leader failed"]);
        says(&format!("{cut}\nexpect.holds = ['one-leader']"), 1, &["lead at the same time"]);
    }
}

#[test]
fn a_node_that_leads_twice_is_one_leader() {
    let scenario = "protocol = '2pc'\nfaults = [{ at = '1s', crash = 'n1', for = '1s' }]";
    says(scenario, 0, &["1 coordinator (2 elections won)"]);
}

#[test]
fn a_comparison_counts_the_open_requirements_of_all_contenders() {
    let scenario =
        "protocol = 'raft'\nvariants.a.expect.all.ok = '> 1'\nvariants.b.expect.all.ok = '> 2'";
    let text = flat(&run(scenario, "compare s.toml --seeds 1", 0).out);
    assert!(text.contains("2 expectations were not checked"), "{text}");
}

#[test]
fn a_report_names_the_required_failure_before_those_that_do_not_count() {
    let scenario = "protocol = 'bully'\nfaults = [{ at = '1s', cut = 'n3 | rest', for = '1s' }]\n\
                    expect.holds = ['leaders-agree']";
    says(
        scenario,
        1,
        &[
            "failed (violation of leaders-agree) Bully · T leaders-agree failed in seed 0",
            "Note: leaders-agree failed, which `expect.holds` requires. Note: ",
        ],
    );
}

//! The report of a mistake quotes the lines and messages about its subject, in the words of the program.

use super::{Cluster, mistakes_of};
use crate::{Test, has, room_with, tests};

pub fn all() -> Vec<Test> {
    tests![
        NativePython long_a_story_has_only_the_transaction_that_failed,
        NativePython long_a_story_has_both_decisions_and_the_election_between_them,
        NativePython long_a_story_has_each_value_of_two_orders,
        NativePython long_a_stall_shows_what_the_nodes_repeat,
        NativePython long_a_story_says_what_a_blocked_node_waits_for,
        NativePython long_a_stale_read_has_the_key_the_node_and_its_answer,
        NativePython long_a_crash_within_a_transaction_comes_before_nearer_faults,
        NativePython long_a_short_read_is_shown_with_its_error_and_all_leaders_are_named,
        NativePython long_no_step_down_is_stated_without_its_pattern,
        NativePython long_catch_up_is_not_judged_if_it_skips_a_node,
        NativePython long_a_leader_that_finishes_is_no_outage,
    ]
}

/// The number of lines in a terminal that has not been enlarged much.
const FIRST_SCREEN: usize = 45;

/// The report of a failing run up to the end of its counterexample, which must fit on the first screen.
fn first_screen(report: &str) -> String {
    let (counterexample, _) = report.split_once("All log lines are").expect(report);
    assert!(counterexample.lines().count() <= FIRST_SCREEN, "{counterexample}");
    counterexample.to_owned()
}

fn counterexample_of(program: &str, mistake: &str) -> String {
    let faults = mistakes_of(program)[mistake]["faults"].to_string();
    let cluster = Cluster::new(program, mistake).under(&faults);
    first_screen(&cluster.command("run cluster.toml").ended(1).out)
}

#[track_caller]
fn lacks(counterexample: &str, texts: &[&str]) {
    assert!(!texts.iter().any(|text| counterexample.contains(text)), "{counterexample}");
}

fn long_a_story_has_only_the_transaction_that_failed() {
    let counterexample = counterexample_of("commit", "first-vote");
    has(
        &counterexample,
        &["about transaction 3", "(1, 'prepare', 3) [never reaches n3]", "n1 | committed 3"],
    );
    lacks(&counterexample, &["committed 11", "(3, 'yes'"]);

    // The coordinator need not name the transaction in each line, and our own number for it is of no use.
    let cluster = Cluster::new("commit", "aborts-alone")
        .edited(
            "commit.py",
            "    votes.pop(tx, None)\n",
            "    votes.pop(tx, None)\n    say('GLOBAL-COMMIT')\n",
        )
        .under(
            "[{ at = '1500ms', on = { event = 'votes', by = 'n2' }, cut = 'n1 > n2', for = '2s' }]",
        );
    let counterexample = first_screen(&cluster.command("run cluster.toml").ended(1).out);
    has(&counterexample, &["n2 aborted transaction `3`,", "n1 | GLOBAL-COMMIT", "n2 | aborted 3"]);
    assert!(
        counterexample.find("n2 | yes to 3") < counterexample.find("fault 1:"),
        "{counterexample}"
    );
}

fn long_a_story_has_both_decisions_and_the_election_between_them() {
    let counterexample = counterexample_of("raft", "ignores-log");
    has(&counterexample, &["n1 | chosen: 3 v7", "n3 → n2: (3, 'vote', 2)", "n2 | chosen: 3 noop"]);
    lacks(&counterexample, &["chosen: 1 noop", "n3: v3"]);
}

fn long_a_story_has_each_value_of_two_orders() {
    has(
        &counterexample_of("pbft", "skips-gaps"),
        &["| executed v5", "| executed v9", "n4 | executed v25"],
    );
    lacks(&counterexample_of("pbft", "executes-twice"), &["never reaches"]);
}

fn long_a_stall_shows_what_the_nodes_repeat() {
    let counterexample = counterexample_of("ring", "never-skips");
    has(&counterexample, &["× n2 → n3: (2, 'election', 2, 1) [never reaches n3]"]);
    has(
        &counterexample_of("bully", "waits-for-ever"),
        &["n2 → n1: (2, 'ok')", "n1 has sent nothing since"],
    );
    assert!(counterexample_of("raft", "timer-runs-on").matches("| leader of term").count() > 3);
}

fn long_a_story_says_what_a_blocked_node_waits_for() {
    let terminals =
        "terminals = ['python3 blocked.py 1', 'python3 blocked.py 2', 'python3 blocked.py 3']";
    let cluster = Cluster::new("bully", "")
        .with(terminals)
        .under("[{ at = '2s', crash = 'n3', for = 'forever' }]");
    has(
        &first_screen(&cluster.command("run cluster.toml").ended(1).out),
        &[
            "n1 has had no response from n3",
            "n1 has a thread that waits in recvfrom(",
            "n2 has had no response to its `connect` to n3",
        ],
    );
}

fn long_a_stale_read_has_the_key_the_node_and_its_answer() {
    let room = room_with("tests/programs/algorithms");
    let scenario = "title = 'Two stores that share nothing'\nprotocol = 'server'\nduration = '2s'\nseeds = 1\n\
        [server]\nterminals = ['python3 alone.py 8001', 'python3 alone.py 8002']\n\
        put = 'GET http://localhost:{port}/{key}/{value}'\nget = 'GET http://localhost:{port}/{key}'";
    room.write("alone.toml", scenario);

    let counterexample = first_screen(&room.run("--allow python3 run alone.toml").ended(1).out);
    let (violation, rows) = counterexample.split_once("How it happened").unwrap();
    has(violation, &["70000000"]);
    has(rows, &["about key k", " asks n1: ", " asks n2: ", ": read k", " answered `200 OK "]);
}

fn long_a_crash_within_a_transaction_comes_before_nearer_faults() {
    let mut faults = mistakes_of("commit")["forgets-decision"]["faults"].to_string();
    faults.pop();
    for _ in 0..6 {
        faults += ", { at = '100ms', cut = 'n2 | n3', for = '9s' }";
    }
    let cluster = Cluster::new("commit", "forgets-decision").under(&(faults + "]"));
    has(&cluster.command("run cluster.toml").ended(1).out, &["n1 restarts"]);
}

fn long_a_short_read_is_shown_with_its_error_and_all_leaders_are_named() {
    let room = room_with("tests/programs/algorithms");
    let scenario =
        "title = 'One read'\nprotocol = 'server'\nduration = '12s'\nsettle = '5s'\nseed = 1
        [server]\nleads = 'I am the leader'\nfollows = 'my leader is {leader}'\nids = ['1', '2', '3']
        terminals = ['python3 one_read.py 1', 'python3 one_read.py 2', 'python3 one_read.py 3']";
    room.write("s.toml", scenario);

    let counterexample = first_screen(&room.run("--allow python3 run s.toml").ended(1).out);
    has(&counterexample, &["n1, n2 and n3 all lead", "n2 | error: truncated response from 3"]);
    has(&counterexample, &["n2 reads only ", " of 14 bytes in one call (`short-reads`)"]);
}

fn long_no_step_down_is_stated_without_its_pattern() {
    let cluster =
        Cluster::new("raft", "right").under("[{ at = '2s', cut = 'leader | rest', for = '4s' }]");
    let report = cluster.command("run cluster.toml --verbose").out;
    assert!(report.matches("becomes the leader").count() > 1, "{report}");
    lacks(&report, &["no longer the leader", "leaders-overlap"]);
}

fn long_catch_up_is_not_judged_if_it_skips_a_node() {
    let line = "        say(\"chosen:\", slot, value)\n        if value";
    let skipping = format!("        if (ME, slot) != (3, 2):\n    {line}");
    let cluster = Cluster::new("paxos", "right").edited("paxos.py", line, &skipping);
    let result = cluster.under("[{ at = '2s', crash = 'n1', for = '1s' }]").run("--strict");
    assert!(!super::has_claim(&result, "catch-up", "met"), "{}", result["claims"]);
    assert!(super::has_claim(&result, "every promise is judged", "open"), "{}", result["claims"]);
}

fn long_a_leader_that_finishes_is_no_outage() {
    let exits = "    leader = node\n    if node == 3:\n        raise SystemExit\n";
    let cluster = Cluster::new("bully", "right").edited("bully.py", "    leader = node\n", exits);
    let said = cluster.under("[]").command("run cluster.toml --verbose").ended(0).out;
    has(&said, &["leader-again"]);
    lacks(&said, &["election-time"]);
}

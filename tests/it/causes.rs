//! A report names the cause of a failure, and what had no effect.

use crate::verdicts::{flat, run, says};

#[test]
fn a_slow_disk_is_named() {
    says("cause-not-named", 1, &["likely cause: the disk of", "longer than `election-timeout`"]);
}

#[test]
fn a_thin_link_is_named() {
    let scenario = "protocol = 'raft'\nsettle = '2s'\nnetwork.bandwidth = 200";
    says(scenario, 1, &["likely cause: the link from", "has too little `bandwidth`"]);
}

#[test]
fn a_slow_network_is_named() {
    let scenario = "protocol = 'raft'\nsettle = '3s'\nnetwork.delay = '400ms'";
    says(scenario, 1, &["likely cause: the network is slow: a round trip takes about 800ms"]);
}

#[test]
fn a_transaction_in_doubt_is_named_with_its_votes() {
    let crash = "protocol = 'two-phase-commit'\n[[faults]]\nat = '1s'\ncrash = 'coordinator'\n\
                 on = { event = 'receives vote', before = true }\nfor = ";
    says(&format!("{crash}'1s'"), 0, &["in doubt;", "voted yes"]);
    says(&format!("{crash}'forever'"), 0, &["is in doubt about transaction", "voted yes"]);
}

#[test]
fn a_violation_during_a_cut_says_that_the_cut_lasts() {
    let text = run("bully-after-partition", "run s.toml", 0).out;
    // The columns of a diagram stand between the lines of a sentence.
    let text = flat(&text.replace('│', ""));

    assert!(text.contains("n5 leads, while fault 1 (cut) has lasted for"), "{text}");
    assert!(!text.contains("long after the last fault"), "{text}");
}

#[test]
fn a_planted_bug_is_named_wherever_it_was_planted() {
    says("planted-bug-not-named", 1, &["with the planted bug watches-holder"]);
    for (protocol, bug, code) in [
        ("etcd", "vote-not-persisted", 3),
        ("etcd", "token-not-checked", 3),
        ("saga-choreographed", "terminal-redelivery-reruns", 1),
    ] {
        let scenario = format!("protocol = '{protocol}'\n{protocol}.bugs = ['{bug}']");
        let summary = run(&scenario, "run s.toml --format json", code).json();
        assert_eq!(summary["planted"], serde_json::json!([bug]));
    }
    let listed = run("protocol = 'raft'", "list bugs --protocol saga-choreographed", 0).out;
    assert!(listed.contains("terminal-redelivery-reruns"), "{listed}");
}

#[test]
fn a_bug_that_never_acts_gets_a_warning_and_is_not_judged() {
    let text = says("bug-cannot-strike", 3, &["terminal-redelivery-reruns has no effect"]);
    assert!(text.contains("no run tested the planted bug terminal-redelivery-reruns"), "{text}");
    run("bug-cannot-strike", "fuzz s.toml", 3);
    // The digests of etcd depend on its bugs, also on those that do not act.
    for (protocol, bug) in [("raft", "commit-old-term-entries"), ("etcd", "token-not-checked")] {
        let said = run(&format!("protocol = '{protocol}'"), &format!("run s.toml --bug {bug}"), 3);
        assert!(flat(&said.out).contains(&format!("--bug {bug} has no effect")), "{}", said.out);
    }
}

#[test]
fn a_bug_that_acts_gets_a_warning_only_if_it_lacks_its_fault() {
    let said = run("protocol = 'raft'", "run s.toml --bug vote-not-persisted", 3);
    assert!(
        flat(&said.out).contains("it needs a fault that never occurred: `crash`"),
        "{}",
        said.out
    );
    let scenario = "protocol = 'raft'\nfaults = [{ at = '0s', crash = 'n3', for = '1s' }]";
    let said = run(scenario, "run s.toml --bug vote-not-persisted", 0);
    assert!(flat(&said.out).contains("in spite of the planted bug"), "{}", said.out);
    assert!(!said.out.contains("Warning"), "{}", said.out);
}

#[test]
fn a_delay_of_messages_that_are_never_sent_gets_a_warning() {
    says("delay-of-never-sent", 3, &["network.delay-of.pre-vote = \"1s\" has no effect"]);
    run("protocol = 'raft'\nnetwork.delay-of.pre-vote = '2ms'", "run s.toml --strict", 0);
}

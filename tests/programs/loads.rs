//! The loads `queue` and `bank`, with the server `loads/store.py` and its planted bugs.

use crate::{Test, has, room_with, tests};

pub fn all() -> Vec<Test> {
    tests![
        NativePython a_lost_job_is_found,
        NativePython long_a_right_queue_and_a_right_bank_hold_under_random_faults,
        NativePython long_invented_jobs_are_found_and_repeated_ones_if_they_are_forbidden,
        NativePython long_a_late_job_is_not_lost,
        NativePython long_the_quiet_time_after_a_late_timeout_is_no_outage,
        NativePython long_an_unknown_dequeue_excuses_one_job_and_with_acks_none,
        NativePython long_a_failed_ack_is_no_repeat,
        NativePython long_a_bank_needs_its_total_and_no_negative_balance,
    ]
}

const SCENARIO: &str = r#"
title    = "A test"
protocol = "server"
nodes    = 1
duration = "2s"
settle   = "9s"
clients  = { load = "queue", count = 2, interval = "50ms", timeout = "1s" }
server   = { bin = "store.py", client = "client.py" }

[variants.v]
"#;
const CRASH: &str = "faults = [{ at = '1s', crash = 'n1', for = '900ms' }]";
const SWARM: &str = "nemesis = { swarm = true, every = '200ms..1s' }\nsettle = '20s'";
const ACKS: &str = "clients.acks = true";
const ONCE: &str = "clients.delivery = 'exactly-once'";
const BANK: &str = "clients.load = 'bank'";

/// Returns the report, and the exit code of `check` on the exported history.
#[track_caller]
fn run(flags: &[&str], changes: &[&str], code: i32) -> (String, Option<i32>) {
    let room = room_with("tests/programs/loads");
    room.write("s.toml", format!("{SCENARIO}server.args = {flags:?}\n{}", changes.join("\n")));
    let seeds = if changes.contains(&SWARM) { 4 } else { 1 };
    let options = format!("--seeds {seeds} --export jepsen-edn=h.edn --export jepsen-json=h.json");
    let said =
        room.run(&format!("--allow store.py --allow client.py run s.toml {options}")).ended(code);
    let [edn, json] = ["check h-v.edn", "check h-v.json"].map(|words| room.run(words).code);
    assert_eq!(edn, json);
    (said.out, edn)
}

/// Both `run` and `check` must end with this code.
#[track_caller]
fn judge(flags: &[&str], changes: &[&str], code: i32, parts: &[&str]) {
    let (report, checked) = run(flags, changes, code);
    has(&report, parts);
    assert_eq!(checked, Some(code), "{report}");
}

fn a_lost_job_is_found() {
    judge(&["drops"], &[], 1, &["at-least-once failed", "lost-element", "enqueue 3"]);
}

fn long_a_right_queue_and_a_right_bank_hold_under_random_faults() {
    judge(&[], &[SWARM, ONCE], 0, &["HOLDS"]);
    judge(&["acks"], &[SWARM, ACKS], 0, &["HOLDS"]);
    judge(&[], &[SWARM, BANK], 0, &["HOLDS"]);
}

fn long_invented_jobs_are_found_and_repeated_ones_if_they_are_forbidden() {
    judge(&["invents"], &[], 1, &["unexpected-element", "-7"]);
    judge(&["repeats"], &[], 0, &["HOLDS"]);
    judge(&["repeats"], &[ONCE], 1, &["exactly-once failed", "duplicate-element"]);
}

fn long_the_quiet_time_after_a_late_timeout_is_no_outage() {
    let room = room_with("tests/programs/loads");
    let crash = "{ at = '1800ms', on = 'crash-point before answer', crash = 'n1', for = '1ms' }";
    let limit = "expect.each.unavailable.max = '< 2s'";
    room.write(
        "s.toml",
        format!("{SCENARIO}faults = [{crash}]\n{limit}\n{ACKS}\nserver.args = ['acks']"),
    );
    room.run("--allow store.py --allow client.py run s.toml --seeds 4").ended(0);
}

fn long_a_late_job_is_not_lost() {
    judge(&["late"], &["settle = '12s'", "nodes = 3"], 0, &["HOLDS"]);
    judge(&["late", "slow"], &[], 3, &["raise `settle`"]);
}

fn long_an_unknown_dequeue_excuses_one_job_and_with_acks_none() {
    judge(&["loses-reply"], &[], 0, &["jobs were never delivered"]);
    judge(&["loses-reply", "drops"], &[], 1, &["lost-element"]);
    judge(&["acks", "loses-reply"], &[ACKS], 0, &["HOLDS"]);
    judge(&["acks", "loses-reply", "never-redelivers"], &[ACKS], 1, &["lost-element", "enqueue 5"]);
    // The many refused connections are no excuse.
    let kill = CRASH.replace("'n1'", "{ nodes = 'n1', disk = 'kept' }");
    judge(&["no-sync"], &[&kill], 1, &["lost-element"]);
}

fn long_a_failed_ack_is_no_repeat() {
    judge(&["acks", "loses-ack"], &[ACKS, ONCE], 0, &["HOLDS"]);
    has(&run(&["acks", "refuses-acks"], &[ACKS], 1).0, &["no ack succeeded"]);
}

fn long_a_bank_needs_its_total_and_no_negative_balance() {
    judge(&["saves-half"], &[BANK, CRASH], 1, &["constant-total failed", "instead of 500"]);
    judge(&[], &[BANK, "clients.balance = 90"], 1, &["the total 500 instead of 450"]);
    judge(&["overdraws"], &[BANK], 1, &["negative-balance", "clients.allow-negative"]);
    judge(&["overdraws"], &[BANK, "clients.allow-negative = true"], 0, &["HOLDS"]);
    has(&run(&["declines"], &[BANK], 1).0, &["writes-again failed"]);
}

//! Services with names, and the tests and rules of an application. All programs are scripts for the shell.

use crate::sandbox::{Room, Said};
use crate::{CHECKED, Test, has, tests};

pub fn all() -> Vec<Test> {
    tests![
        Native tests_run_in_their_order_and_share_files_that_the_host_never_gets,
        Native long_a_test_that_fails_or_never_ends_is_no_pass,
        Native long_a_failure_of_a_driver_can_be_allowed_only_while_faults_explain_it,
        Native long_a_failed_driver_keeps_its_pace_in_the_recovery,
        Native long_a_template_runs_its_commands_by_their_names,
        Native long_rules_are_rows_and_cases_and_their_text_stays_text,
        Native long_only_the_named_rules_are_ignored,
        Native long_lines_that_are_no_rules_give_a_note,
        Native long_a_violated_rule_leads_to_its_fault_and_can_be_shrunk,
        Native long_each_service_has_its_own_policy_for_exits,
        Native long_neither_another_replica_nor_a_passed_test_hides_a_failure,
        Native mistakes_in_services_and_tests_are_named,
        Python long_a_service_can_use_the_module_for_python,
        Native long_a_story_follows_the_value_that_a_repeated_test_misses,
        Native long_a_story_prefers_the_faults_nearest_to_the_lines_of_its_value,
        Native long_the_headline_names_failed_promises_beside_failed_rules,
        Native long_a_short_story_adds_earlier_faults_and_the_lines_of_other_values,
        Native long_a_story_shows_the_lines_beside_its_value_and_a_late_fault,
        Native long_a_story_shows_the_first_and_the_last_of_many_lines,
        Native long_a_story_follows_an_id_and_not_a_longer_word,
        Native long_a_rule_says_why_some_runs_did_not_judge_it,
    ]
}

const SCENARIO: &str = r#"
title    = "A test"
protocol = "server"
duration = "4s"
settle   = "9s"
seeds    = 1

[server]
bin    = "sh"
args   = ["{here}/service.sh", "{name}"]
ready  = "^up"
groups = { db = {}, web = { count = 2 } }

[variants.v]
"#;

/// `rule TYPE CONDITION MESSAGE [DETAILS]` states a rule.
const RULE: &str = r#"rule() {
    printf '{"antithesis_assert":{"assert_type":"%s","condition":%s,"message":"%s","details":%s,%s}}\n' \
        "$1" "$2" "$3" "${4:-null}" '"location":{"file":"a<b.sh","begin_line":7}' >> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl
}"#;

pub fn write(room: &Room, service: &str, changes: &[&str]) {
    room.write("service.sh", format!("{RULE}\necho up\n{service}\nsleep 1000"));
    room.write("checked", CHECKED);
    room.write("s.toml", format!("{SCENARIO}{}", changes.join("\n")));
}

/// Runs the scenario with this script in each service, and with these changes.
pub fn run(room: &Room, service: &str, changes: &[&str]) -> Said {
    write(room, service, changes);
    room.run("--allow sh run s.toml")
}

fn tests_run_in_their_order_and_share_files_that_the_host_never_gets() {
    let room = Room::new();
    room.write("order", "host\n");
    let steps = [
        "server.test.first = ['getent hosts db web web-2 n3', 'echo first >> order']",
        "server.test.drivers = '. ./checked; echo driver >> order'",
        "server.test.eventually = '. ./checked; echo late >> order; test $(grep -c late order) = 3'",
        r#"server.test.finally = '. ./checked; test "$(uniq order | xargs)" = "host first driver late"'"#,
        "faults = [{ at = '1s', crash = 'all', for = '1s' }]",
    ];
    write(&room, "", &steps);
    has(
        &room.run("--allow sh run s.toml --strict").ended(0).out,
        &["Your tests and assertions", "3 nodes"],
    );
    assert_eq!(room.read("order"), "host\n");
}

fn long_a_test_that_fails_or_never_ends_is_no_pass() {
    let room = Room::new();
    for (step, code, text) in [
        ("finally = 'echo order 7 is lost; exit 1'", 1, "`order 7 is lost`"),
        ("finally = ['true', 'kill -9 $$']", 1, "SIGKILL"),
        ("drivers = 'test -e seen || ! touch seen'", 1, "\"drivers\" did not hold"),
        ("eventually = 'false'", 1, "did not succeed within 9s"),
        ("drivers = 'mkdir once || sleep 1000'", 1, "did not end within 9s"),
        ("drivers = 'sleep 1000'", 3, "never passes"),
        ("finally = ['sleep 7', 'sleep 2']", 3, "a longer `settle`"),
        ("first = 'sleep 1000'", 3, "had not ended"),
        ("drivers = 'test $(date +%S) -lt 5'", 1, "\"drivers\" did not hold"),
        ("finally = 'false | tee log'", 1, "before a `|`"),
        ("first = 'false'", 3, "in `first`"),
        ("eventually = 'no-such-program'", 3, "missing or not executable"),
    ] {
        has(&run(&room, "", &[&format!("server.test.{step}")]).ended(code).out, &[text]);
    }

    for (step, text) in [
        ("finally = '. ./checked; echo === 2 skipped in 0.1s ==='", "skipped all its cases"),
        ("drivers = '. ./checked; echo \"# pass 0\"'", "or found none"),
        ("drivers = '. ./checked; sleep 4'", "`settle` is too short"),
    ] {
        has(&run(&room, "", &[&format!("server.test.{step}")]).out, &["NOT JUDGED", text]);
    }
}

fn long_a_failure_of_a_driver_can_be_allowed_only_while_faults_explain_it() {
    let (room, kill) = (Room::new(), "faults = [{ at = '1s', kill = 'db', for = '2s' }]");
    let failing = |seconds| {
        format!(
            "server.test.drivers = '. ./checked; case $(date +%S) in {seconds}) echo Connection refused; exit 7; esac'"
        )
    };
    let advice = ["fault 1 (kill db)", "allowed-output = \"Connection refused\""];
    has(&run(&room, "", &[&failing("0[23]"), kill]).ended(1).out, &advice);
    run(&room, "", &[&failing("0[23]"), kill, "server.test.allowed-codes = [8]"]).ended(1);
    for allowed in ["server.test.allowed-codes = [7]", "server.test.allowed-output = 'refused'"] {
        has(
            &run(&room, "", &[&failing("0[2-6]"), kill, allowed]).ended(0).out,
            &["but only as `allowed-codes` or `allowed-output` permit"],
        );
        run(&room, "", &[&failing("0[23]"), allowed]).ended(1);
        has(
            &run(&room, "", &[&failing("0[2-9]|1?"), kill, allowed]).ended(1).out,
            &["did not succeed within"],
        );
    }
}

/// The driver stands for a service that drops one dead connection with each request.
fn long_a_failed_driver_keeps_its_pace_in_the_recovery() {
    let keys = [
        "server.test.drivers = '. ./checked; test $(date +%S) -lt 4 || { echo >> n; test $(wc -l < n) -gt 20; }'",
        "server.test.allowed-codes = [1]",
        "server.test.pause = '250ms'",
        "faults = [{ at = '1s', kill = 'db', for = '1s' }]",
    ];
    run(&Room::new(), "", &keys).ended(0);
}

fn long_a_template_runs_its_commands_by_their_names() {
    let room = Room::new();
    let add = |name: &str, text: &str| {
        room.write(&format!("suite/{name}"), format!("#!/bin/sh -e\n{CHECKED}{text}"));
        assert!(
            std::process::Command::new("chmod")
                .arg("+x")
                .arg(room.path("suite").join(name))
                .status()
                .unwrap()
                .success()
        );
    };
    add("first_a", "mkdir busy");
    add("first_b", "mkdir busy");
    add("parallel_driver_a", "touch busy/$$ driven; sleep 0.5; rm busy/$$");
    add("serial_driver_a", "rmdir busy; sleep 0.5; mkdir busy; touch driven");
    add("singleton_driver_a", "mkdir driven");
    add("helper_a", "false");
    // Each last command destroys what the other one needs.
    add("finally_a", "rm -r driven");
    add("finally_b", "rm -r driven");
    let service =
        r#"echo '{"antithesis_setup":{"status":"complete"}}' > $ANTITHESIS_SDK_LOCAL_OUTPUT"#;
    let run = |service| {
        write(&room, service, &["server.test = { template = 'suite', count = 3 }"]);
        room.run("--allow sh run s.toml --seeds 10")
    };
    assert!(!run(service).ended(0).out.contains("setup_complete"));
    let few = room.run("--allow sh run s.toml --format json").json();
    assert_eq!(few["verdict"], "not-judged");
    has(&few["claims"].to_string(), &["it was not drawn"]);

    add("final_check", "false");
    has(&room.run("--allow sh run s.toml").refused().err, &["final_check", "would never run"]);
    std::fs::remove_file(room.path("suite/final_check")).unwrap();
    add("eventually_a", "false");
    has(&run("").ended(1).out, &["suite/eventually_a", "of 10 runs failed", "setup_complete"]);
}

fn long_rules_are_rows_and_cases_and_their_text_stays_text() {
    let (room, rules) =
        (Room::new(), "rule always true 'it is kept'; rule sometimes false 'it is retried'");
    let rows = [
        "it is kept always, at a<b.sh:7 held",
        "not judged: \"it is retried\" (its condition was never true)",
    ];
    has(&run(&room, rules, &[]).ended(0).out, &rows);
    room.run("--allow sh run s.toml --strict").ended(3);
    let hostile = r#"rule always false '../</script><img src=x>\u001b[2J' '"]]><img src=y>"'
        rule always false started"#;
    write(&room, hostile, &[]);
    let out = room.run("--allow sh run s.toml --junit j.xml").ended(1).out;
    assert!(!out.contains('\x1b') && out.contains("the rule 'started'"), "{out}");
    has(
        &room.read("j.xml"),
        &["name=\"../&lt;/script&gt;&lt;img", "file=\"a&lt;b.sh\" line=\"7\""],
    );
    room.run("--allow sh replay last --report p.html").ended(1);
    assert!(!(room.read("p.html") + &room.read("j.xml")).contains("<img src="));
    let expected = ["expect.breaks = ['it is kept']"];
    run(&room, "rule always false 'it is kept'", &expected).ended(0);
    run(&room, "rule always false 'it is kept'; sleep 1; rule always false other", &expected)
        .ended(1);
}

fn long_lines_that_are_no_rules_give_a_note() {
    let (room, lines) = (
        Room::new(),
        "(echo '{'; head -c 3000000 /dev/zero) > /dev/rules/sdk.jsonl; rule always 1 a",
    );
    let notes =
        ["no JSON object", "more than 1 MiB", "without a valid", "NOT JUDGED", "readable-rules"];
    has(&run(&room, lines, &[]).out, &notes);
    run(&room, &format!("{lines}; rule always false next"), &[]).ended(1);
}

fn long_a_violated_rule_leads_to_its_fault_and_can_be_shrunk() {
    let room = Room::new();
    let service = r#"if [ $1 = db ]; then
        if [ -e begun ]; then rule always false 'no order is left' '{"order":7}'; fi
        sleep 2; : > begun; echo took order 7; rm begun
    fi"#;
    let faults = "faults = [{ at = '100ms', cut = 'test | web', for = '100ms' },
        { on = 'logs took', kill = 'doer', for = '1s' }]";
    let counterexample = [
        "`db` found a violation of this rule at `a<b.sh:7`",
        "lines with order 7",
        "fault 2: db gets SIGKILL",
    ];
    has(
        &run(&room, service, &[faults, "server.test.finally = 'true'"]).ended(1).out,
        &counterexample,
    );
    room.run("--allow sh shrink last --runs 20 --nearby 1 -o small.toml").ended(0);
    assert!(!room.read("small.toml").contains("cut ="));
    has(&room.run("--allow sh run small.toml").ended(1).out, &counterexample[..1]);
}

fn long_each_service_has_its_own_policy_for_exits() {
    let room = Room::new();
    let policies = ["server.groups.db.on-exit = 'done'", "server.groups.web.on-exit = 'restart'"];
    for (job, code, text) in [
        ("exit 0", 0, "started again"),
        ("exit 1", 1, "db exited"),
        ("sleep 99", 3, "has not ended"),
    ] {
        let service = format!(
            "sleep 2; if [ $1 = db ]; then {job}; fi; [ -e seen ] || {{ : > seen; exit 1; }}"
        );
        has(&run(&room, &service, &policies).ended(code).out, &[text]);
    }
}

fn long_neither_another_replica_nor_a_passed_test_hides_a_failure() {
    let (room, kill) = (Room::new(), "faults = [{ at = '1s', kill = 'db', for = '1s' }]");
    for dead in [2, 3] {
        let ask =
            format!("test $(date +%S) -lt 2 || getent ahosts web | head -1 | grep -v 0.0.{dead}");
        let test = format!("server.test = {{ drivers = '{ask}', allowed-codes = [1] }}");
        has(&run(&room, "", &[&test, kill]).ended(1).out, &["did not succeed within"]);
    }
    run(&room, "sleep 11; exit 1", &["server.test.finally = 'true'"]).ended(1);
    let locks = "if [ $1 = db ] && mkdir lock; then sleep 2; exit; fi";
    has(
        &run(&room, locks, &["server.groups.db.on-exit = 'done'", kill]).ended(1).out,
        &["started again, but did not end"],
    );
}

fn mistakes_in_services_and_tests_are_named() {
    let room = Room::new();
    for (change, text) in [
        ("faults = [{ at = '1s', kill = 'wep' }]", "did you mean `web`"),
        (
            "faults = [{ at = '1s', kill = 'test' }]\nserver.test.first = 'true'",
            "only network faults",
        ),
        (
            "faults = [{ at = '1s', command = { nodes = 'db', run = 'ls' } }]",
            "[server.actions] has no `ls`",
        ),
        (
            "faults = [{ at = '1s', upgrade = { nodes = 'db', to = 'v2' } }]",
            "[server.versions] has no `v2`",
        ),
        ("nemesis.kinds = ['upgrade']", "needs parameters"),
        ("nemesis.spare = 'db web'", "leaves no node"),
        ("nodes = 2", "at least 3"),
        (
            "server.groups.db.after = 'web'\nserver.groups.web.after = 'bd'",
            "| server.groups.web.after",
        ),
        (
            "server.groups.db.after = 'bd'\nserver.groups.web.after = 'bd'",
            "| server.groups.web.after",
        ),
        ("server.groups.db.count = 0", "from 1 to 100"),
        ("server.groups.leader = {}", "a reserved name"),
        ("server.test.count = 2", "has no command"),
        ("server.test.finaly = 'true'", "did you mean `finally`"),
        ("server.test.template = '.'", "parallel_driver_"),
    ] {
        has(&run(&room, "", &[change]).ended(2).err, &[text]);
    }
}

fn long_a_service_can_use_the_module_for_python() {
    let room = Room::new();
    room.write(
        "job.py",
        "from splitbrain import *\nalways(1 > 2, 'it adds up')\nif 0: reachable('a refund')",
    );
    if programs::runs_natively() {
        write(&room, "", &["server.groups.db = { bin = 'job.py', on-exit = 'done' }"]);
        let rows = ["always, at job.py:2", "reachable, at job.py:3; it was not reached"];
        has(&room.run("--allow sh --allow job.py run s.toml").ended(1).out, &rows);
    }
}

fn long_only_the_named_rules_are_ignored() {
    let (room, key) = (Room::new(), ["server.ignore-rules = ['no error']"]);
    let off = ["server.env.ANTITHESIS_SDK_LOCAL_OUTPUT = '/dev/null'"];
    run(&room, "test $ANTITHESIS_SDK_LOCAL_OUTPUT = /dev/null || exit 1", &off).ended(0);
    has(
        &run(&room, "rule always false 'no error'", &key).ended(0).out,
        &["violated a rule of `ignore-rules`"],
    );
    run(&room, "rule always false 'no error at all'", &key).ended(1);
}

fn long_a_story_follows_the_value_that_a_repeated_test_misses() {
    let test = "server.test.eventually = 'echo missing job12345; false'";
    // The fault has ended just before the line, or comes long after it.
    for (line, fault, text) in
        [("0.7", "500ms", "Faults around the log lines"), ("0.1", "3s", "db crashes")]
    {
        let service = format!("test $1 = web-1 && sleep {line} && echo took job12345");
        let fault = format!("faults = [{{ at = '{fault}', crash = 'db', for = '100ms' }}]");
        let report = run(&Room::new(), &service, &[test, &fault]).ended(1).out;
        has(&report, &["web-1 | took job12345", text]);
        assert!(!report.contains("test | missing"), "{report}");
    }
}

fn long_a_story_prefers_the_faults_nearest_to_the_lines_of_its_value() {
    let service = "test $1 = web-1 && echo took job12345 && sleep 3.5 && echo lost job12345";
    let test = "server.test.eventually = 'echo missing job12345; false'";
    let faults = [300, 1_700, 600, 3_000, 3_300]
        .map(|at| format!("{{ at = '{at}ms', kill = 'db', for = '100ms' }}"));
    let faults = format!("faults = [{}]", faults.join(", "));
    let report = run(&Room::new(), service, &[test, &faults]).ended(1).out;
    let (_, list) = report.split_once("job12345: 4 of 5\n").expect(&report);
    let list = String::from_iter(list.lines().take(4));
    has(&list, &["fault 1:", "fault 3:", "fault 4:", "fault 5:"]);
}

fn long_the_headline_names_failed_promises_beside_failed_rules() {
    let service = "rule always false 'it adds up'; sleep 1; exit 1";
    has(
        &run(&Room::new(), service, &[]).ended(1).out,
        &["\"it adds up\" and no-panic did not hold"],
    );
}

fn long_a_short_story_adds_earlier_faults_and_the_lines_of_other_values() {
    let service = r#"test $1 = web-1 && echo dropped new1234 && sleep 3 && echo sent old123456 &&
        rule always false 'it is fresh' '{"got":"old123456","wanted":"new1234"}'"#;
    let fault = "faults = [{ at = '500ms', kill = 'db', for = '100ms' }]";
    let report = run(&Room::new(), service, &[fault]).ended(1).out;
    has(&report, &["db gets SIGKILL", "web-1 | dropped new1234", "web-1 | sent old123456"]);
}

fn long_a_story_shows_the_lines_beside_its_value_and_a_late_fault() {
    let service = r#"test $1 = web-1 && echo write by other && sleep 0.4 && echo write by rival &&
        echo write by job12345 && sleep 4 && rule always false 'it is kept' '{"id":"job12345"}'"#;
    let faults =
        "faults = [{ at = '200ms', kill = 'db', for = '100ms' }, { at = '3s', freeze = 'db' }]";
    let report = run(&Room::new(), service, &[faults]).ended(1).out;
    has(&report, &["web-1 | write by rival", "db gets SIGSTOP"]);
    assert!(!report.contains("write by other"), "{report}");
}

fn long_a_story_shows_the_first_and_the_last_of_many_lines() {
    let service = r#"test $1 = web-1 && for n in $(seq 30); do echo key12345 is $n.; sleep 0.05; done &&
        rule always false 'it is fresh' '{"key":"key12345"}'"#;
    has(&run(&Room::new(), service, &[]).ended(1).out, &["is 1.", "is 30."]);
}

fn long_a_story_follows_an_id_and_not_a_longer_word() {
    let service = r#"test $1 = web-1 && sleep 1 && echo took ab123 && echo committed other &&
        rule always false 'it is atomic' '{"state":"committed","trip":"ab123"}'"#;
    let fault = "faults = [{ at = '900ms', kill = 'db', for = '200ms' }]";
    has(&run(&Room::new(), service, &[fault]).ended(1).out, &["the log lines with trip ab123"]);
}

fn long_a_rule_says_why_some_runs_did_not_judge_it() {
    let service =
        "test $1 = db && test $(od -An -N1 -tu1 /dev/urandom) -lt 128 && rule always true rare";
    let room = Room::new();
    write(&room, service, &[]);
    has(&room.run("--allow sh run s.toml --seeds 12").ended(0).out, &["; not judged in "]);
}

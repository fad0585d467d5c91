//! The laws of verdicts for real programs.

use crate::sandbox::{Room, SPLITBRAIN};
use crate::{CHECKED, Test, tests};
use serde_json::Value;
use sim_core::Rng;

pub fn all() -> Vec<Test> {
    tests![
        Native an_expected_exit_holds_although_it_ends_each_run,
        Native a_late_vote_is_no_evidence_without_participants,
        Native a_final_test_that_skips_in_some_runs_is_not_judged,
        Native long_only_the_server_and_its_test_decide_the_verdict,
        Native long_a_server_that_does_not_stay_up_does_not_hold,
        Native long_one_failure_during_the_faults_can_start_a_crash_loop,
        Collection long_a_weaker_engine_says_what_it_did_not_test,
    ]
}

const STAYS: &str = "sleep 999";

/// A server that exits after this many seconds, from its second start on.
fn exits_after(seconds: u64) -> String {
    format!("test -e started && sleep {seconds} && exit 1; touch started; sync; sleep 999")
}

fn verdict([server, on_exit]: [&str; 2], test: &str, keys: &str, command: &str) -> Value {
    let room = Room::new();
    let text = format!(
        "title = 't'\nprotocol = 'server'\nnodes = 1\nduration = '3s'\nsettle = '30s'\nseeds = 1\n{keys}\n[server]\n\
         bin = 'sh'\nargs = ['-c', '{server}']\nready = 'at-once'\non-exit = '{on_exit}'\n\
         test.finally = '. ./checked; {test}'"
    );
    room.write("checked", CHECKED);
    room.write("s.toml", text);
    let said = room.run(&format!("--allow sh {command} --format json"));
    let verdict = serde_json::from_str::<Value>(&said.out).expect(&said.err)["verdict"].clone();
    assert_eq!(said.code == Some(1), verdict == "broken", "{}", said.err);
    verdict
}

fn a_final_test_that_skips_in_some_runs_is_not_judged() {
    let room = Room::new();
    room.write("checked", CHECKED);
    let test = ". ./checked; [ $(od -An -N1 -tu1 /dev/urandom) -lt 128 ] \
                && echo 1 passed in 1s || echo 1 skipped in 1s";
    room.write("s.toml", format!(
        "title = 't'\nprotocol = 'server'\nnodes = 1\nduration = '1s'\nseeds = 8\n[server]\nbin = 'sh'\n\
         args = ['-c', '{STAYS}']\nready = 'at-once'\ntest.finally = '{test}'"
    ));

    let result = room.run("--allow sh run s.toml --format json").json();
    let counts =
        result["properties"].as_array().unwrap().iter().find(|it| it["property"] == "finally");
    assert!(counts.unwrap()["held"].as_u64() > Some(0));
    assert_eq!(result["verdict"], "not-judged");
}

fn long_only_the_server_and_its_test_decide_the_verdict() {
    let skips = r#"echo Ran 2 tests in 0s; echo "OK (skipped=2)""#;
    let faults = [
        "lying-sync = 'n1', for = '1ms'",
        "pause = 'n1', for = '100ms'",
        "clock-jump = { nodes = 'n1', by = '1ms' }, every = '200ms'",
        "slow-disk = { nodes = 'n1', factor = 2 }, for = 'forever'",
        "clock-drift = { nodes = 'n1', ppm = 20000 }, for = '10ms'",
    ];
    for number in 0..support::sized(5, 25) {
        let rng = &mut Rng::named(1, number as u64);
        let (server, test, expected) = match number % 5 {
            0 => (STAYS.into(), "false".into(), "broken"),
            1 => (STAYS.into(), "true".into(), "holds"),
            2 => (
                STAYS.into(),
                format!("{}; seq {number}", skips.replace("=2", ["=2", "=3"][number % 2])),
                "not-judged",
            ),
            3 => (STAYS.into(), skips.replace("=2", "=1"), "holds"),
            _ => (exits_after(1 + rng.below(4)), "true".into(), "broken"),
        };
        let (at, fault) = (1_600 + rng.below(1_000), faults[number / 5]);
        let keys = format!(
            "faults = [{{ at = '1s', kill = 'n1', for = '500ms' }}, {{ at = '{at}ms', {fault} }}]"
        );
        let command = ["run s.toml", "fuzz s.toml", "replay s.toml --seed 0"][rng.index(3)];
        assert_eq!(
            verdict([&server, "restart"], &test, &keys, command),
            expected,
            "{command}: {server}; {test}; {keys}"
        );
    }
}

fn long_a_server_that_does_not_stay_up_does_not_hold() {
    let kill = "faults = [{ at = '1s', kill = 'n1', for = '500ms' }]";
    for on_exit in ["restart", "stay-down"] {
        assert_eq!(
            verdict([&exits_after(12), on_exit], "true", kill, "run s.toml"),
            "not-judged",
            "{on_exit}"
        );
    }
}

fn long_one_failure_during_the_faults_can_start_a_crash_loop() {
    // Without `settle`, a run ends as soon as nothing is left to wait for.
    let room = Room::new();
    room.write("s.toml", format!(
        "title = 't'\nprotocol = 'server'\nnodes = 1\nduration = '10s'\nseeds = 1\nclients.count = 0\n\
         faults = [{{ at = '1s', kill = 'n1', for = '1s' }}]\n[server]\nbin = 'sh'\nargs = ['-c', '{}']\n\
         ready = 'at-once'\non-exit = 'restart'",
        exits_after(5)
    ));
    assert_eq!(room.run("--allow sh run s.toml --format json").json()["verdict"], "broken");
}

const WITHOUT_SYNC: &str = "import json, sys
log = open('set', 'a')
for line in sys.stdin:
    m = json.loads(line)
    if 'element' in m['body']: print(m['body']['element'], file=log, flush=True)
    body = dict(type=m['body']['type'] + '_ok', in_reply_to=m['body']['msg_id'], value=list(map(int, open('set'))))
    print(json.dumps(dict(src=m['dest'], dest=m['src'], body=body)), flush=True)
";

fn long_a_weaker_engine_says_what_it_did_not_test() {
    let room = Room::new();
    let container = crate::hosts::container(&room, "ptrace");
    room.write("node.py", WITHOUT_SYNC);
    let inside = |words: &str| {
        let words = Vec::from_iter([SPLITBRAIN].into_iter().chain(words.split(' ')));
        room.run_with(&container, &words, &[])
    };
    let test = "test -w g-set --bin node.py --nemesis kill --node-count 1 --time-limit 4 --seeds 1 --format json";
    room.run(test).ended(1);
    inside(test).ended(2);
    assert_eq!(
        inside(&format!("{test} --allow-real-files")).ended(3).json()["verdict"],
        "not-judged"
    );
    assert_eq!(inside(&format!("{test} --engine lock-step")).ended(0).json()["verdict"], "holds");
    inside("--allow node.py --allow-real-files replay last --nearby 0").ended(3);
}

fn a_late_vote_is_no_evidence_without_participants() {
    let room = Room::new();
    room.write(
        "node.sh",
        r#"sleep $1; echo '{"splitbrain":"votes","transaction":1,"yes":true}' >&2
        sleep 0.5; echo '{"splitbrain":"concludes","transaction":1,"commits":true}' >&2
        sleep 999"#,
    );
    for (delay, code) in [("0.6", 0), ("2", 3)] {
        let group = |name, delay| {
            format!(
                "server.groups.{name} = {{ bin = 'sh', args = ['{{here}}/node.sh', '{delay}'] }}\n"
            )
        };
        let head = "title = 'T'\nprotocol = 'server'\nduration = '4s'\nseeds = 1\nserver.ready = 'at-once'\n";
        room.write("s.toml", head.to_owned() + &group("a", "0.5") + &group("b", delay));
        room.run("--allow sh run s.toml").ended(code);
    }
}

fn an_expected_exit_holds_although_it_ends_each_run() {
    let room = Room::new();
    room.write("node.sh", "echo up; test ! -e started || exit 1; : > started; sync; sleep 999");
    room.write(
        "s.toml",
        "title = 'T'\nprotocol = 'server'\nnodes = 1\nduration = '4s'\nseeds = 1
        server = { bin = 'sh', args = ['{here}/node.sh'], ready = '^up' }
        faults = [{ at = '1s', kill = 'n1', for = '1s' }]
        clients.count = 0
        expect.breaks = ['no-panic']",
    );
    room.run("--allow sh run s.toml").ended(0);
}

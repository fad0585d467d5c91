//! The result of a test command follows from exit codes, and from what the simulator has seen it do.

use crate::sandbox::Room;
use crate::{CHECKED, Test, has, tests};
use serde_json::Value;

pub fn all() -> Vec<Test> {
    tests![
        Native a_failure_in_any_part_of_a_pipe_is_broken,
        Native a_pipe_whose_failure_is_handled_holds,
        Native a_command_that_reaches_nothing_is_not_judged,
        NativePython long_a_command_that_reaches_a_service_holds,
    ]
}

const SCENARIO: &str = r#"
title    = "A test"
protocol = "server"
nodes    = 1
duration = "1s"
settle   = "6s"
seeds    = 1
server   = { bin = "sh", args = ["{here}/node.sh"], ready = "at-once" }

[variants.v.server.test]
"#;

fn run(node: &str, keys: &str) -> Value {
    let room = Room::new();
    room.write("node.sh", node);
    room.write("checked", CHECKED);
    room.write("ask.py", ASK);
    room.write("s.toml", format!("{SCENARIO}{keys}"));
    room.run("--allow sh run s.toml --format json").json()
}

fn verdict_of(command: &str) -> Value {
    run("sleep 999", &format!("finally = '''. ./checked; {command}'''"))["verdict"].clone()
}

fn a_failure_in_any_part_of_a_pipe_is_broken() {
    for command in [
        "sh -c 'echo 1 test failed; exit 1' | head -n 20",
        "true | false | sort | uniq",
        "false > /dev/null | cat; true",
        "(sleep 1; exit 1) | true",
        "sh -c 'kill -9 $$' | cat",
        "false <<END | cat\ninput\nEND\n",
        "test $(cat missing | wc -l) = 0",
        "echo failed | grep passed | tee log",
        "false | tee log || exit 1",
        "if ! false | tee log; then exit 1; fi",
        "false | cat; false | cat || true",
        "false | tee log # not || true",
        "grep -c node node.sh | cat; echo a | grep b | tee log",
        "timeout 5 sh -c 'false | tee log'",
        // `pipefail` would let this one pass.
        "if sh -c 'echo lost; exit 1' | grep -q lost; then exit 1; fi",
    ] {
        assert_eq!(verdict_of(command), "broken", "{command}");
    }

    // The exit code of the part counts like that of a command.
    let result = run("sleep 999", "eventually = '. ./checked; (exit 7) | cat'");
    has(&result["broken"][0]["why"].to_string(), &["did not succeed", "code 7", "before a `|`"]);
}

fn a_pipe_whose_failure_is_handled_holds() {
    for command in [
        "yes | head -n 1",
        "(yes; true) | cat | head -n 1",
        "false | cat || true",
        "(false || true) | cat",
        "! false | grep -q lost",
        "if false | grep -q lost; then exit 1; fi",
        "until cat ready | grep -q yes; do echo yes > ready; done",
        "grep -c lost node.sh | grep -qx 0",
        "test $(grep lost node.sh | wc -l) = 0",
        "test -z $(false)",
        "sh -c 'false | cat || true'",
        "grep -ic lost node.sh | cat # none is fine",
        "echo a | while read line; do /bin/false || true; done | cat",
    ] {
        assert_eq!(verdict_of(command), "holds", "{command}");
    }
}

fn a_command_that_reaches_nothing_is_not_judged() {
    let declares = CHECKED.replace(r#""message""#, r#""hit":false,"message""#);
    for keys in [
        "finally = 'echo \"# pass 1\"'".to_owned(),
        "finally = 'echo \"Tests  no tests\"'".to_owned(),
        "finally = ['. ./checked', 'getent hosts n1']".to_owned(),
        "drivers = 'echo 1 >> history'\nfinally = '. ./checked'".to_owned(),
        "eventually = 'sleep 5 &'".to_owned(),
        format!("finally = '''{declares}'''"),
    ] {
        let result = run("sleep 999", &keys);
        assert_eq!(result["verdict"], "not-judged", "{keys}");
        has(&result["claims"].to_string(), &["passed without reaching a service"]);
    }
}

const ASK: &str = "import _socket, sys
peer = _socket.socket()
peer.connect(('n1', int(sys.argv[1])))
print('connected')
";

fn long_a_command_that_reaches_a_service_holds() {
    let node = "python3 -SBc 'import _socket, time
port = _socket.socket(); port.bind((\"\", 7000)); port.listen(99); time.sleep(999)'";

    for (keys, verdict) in [
        ("finally = 'python3 -SB ask.py 7000'", "holds"),
        ("finally = 'python3 -SB ask.py 7001 || true'", "not-judged"),
        // The final test checks only what the load generator has recorded.
        ("drivers = 'python3 -SB ask.py 7000 >> seen'\nfinally = 'grep connected seen'", "holds"),
        ("drivers = 'python3 -SB ask.py 7000 >> seen'\nfinally = 'cat node.sh'", "not-judged"),
    ] {
        assert_eq!(run(node, keys)["verdict"], verdict, "{keys}");
    }
}

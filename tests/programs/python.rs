//! The lines that the module `splitbrain.py` writes for rules.

use crate::{Test, room_with, tests};
use serde_json::Value;

pub fn all() -> Vec<Test> {
    tests![Python python_declares_rules_and_writes_their_first_pass_and_failure]
}

const SCRIPT: &str = r#"import splitbrain as sb, sys, threading
from splitbrain import unreachable as never
def unused(): never(message="unused")
for i in range(4): sb.always(i < 2, "sm" + "all", {"i": {i}})
closed = threading.Event()
class Client:
    def __init__(self, node): self.close = closed.set
    def read(self): assert i < 0, f"it is {i}"
sys.stdin = ['{"type": "read", "node": "n1", "msg_id": 1}']
sb.run(Client)
closed.wait(60)
"#;

fn python_declares_rules_and_writes_their_first_pass_and_failure() {
    let room = room_with("adapters/programs/client");
    room.write("script.py", SCRIPT);
    let mut python = std::process::Command::new("python3");
    python.arg(room.path("script.py")).env("ANTITHESIS_SDK_LOCAL_OUTPUT", room.path("rules"));
    python.output().expect("it starts");
    let summary = |line| {
        let rule = &serde_json::from_str::<Value>(line).unwrap()["antithesis_assert"];
        let fields = ["id", "hit", "condition", "details"].map(|key| rule[key].to_string());
        format!("{} {}", rule["location"]["begin_line"], fields.join(" "))
    };
    let expected = [
        r#"3 "unused" false false {}"#,
        r#"4 "small" true true {"i":"{0}"}"#,
        r#"4 "small" true false {"i":"{2}"}"#,
        r#"8 "assert i < 0" true false {"error":"it is 3"}"#,
    ];
    assert_eq!(Vec::from_iter(room.read("rules").lines().map(summary)), expected);
}

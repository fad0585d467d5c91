//! Files, folders, outputs, limits and exit codes.

use crate::sandbox::{Room, SPLITBRAIN, Said, reads};
use ruzstd::encoding::{CompressionLevel, compress_to_vec};
use std::io::Write as _;
use std::process::{Child, Command, Stdio};
use support::Peer;

const STALE: &str = r#"{"client":0,"op":"write","key":"x","value":1,"start":10,"end":20}
{"client":1,"op":"write","key":"x","value":2,"start":30,"end":40}
{"client":2,"op":"read","key":"x","value":1,"start":50,"end":60}
"#;

fn room() -> Room {
    let room = Room::new();
    room.write("stale.jsonl", STALE);
    room.write("good", STALE.replace("50", "35"));
    room.write("open", STALE.replace("60", "null"));
    room
}

/// Subset sum: concurrent additions of even numbers, and a read of an odd one.
fn hard() -> String {
    let line =
        |op, value: i64| format!("{{:client {value} :op :{op} :value {value} :start 1 :end 2}}\n");
    (1..50).map(|bit| line("add", 1 << bit)).chain([line("read", 12_345)]).collect()
}

/// Starts `check -`, and writes its input.
fn piped(input: &str) -> Child {
    let mut command = Command::new(SPLITBRAIN);
    command.args(["check", "-"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    child
}

#[test]
fn the_documentation_shows_the_real_output_and_the_tested_example() {
    let page = include_str!("../../docs/guides/checking.md");
    let out = room().run("check stale.jsonl").ended(1).out;
    assert!(page.contains(STALE) && page.contains(&out), "{out}");
    let example = page.split("```rust\n").nth(1).unwrap().split("```").next().unwrap();
    assert!(include_str!("recorder.rs").contains(example));
}

#[test]
fn verdicts_have_their_exit_codes() {
    let room = room();
    assert_eq!(room.run("check good --quiet").ended(0).out, "");
    assert!(room.run("check open").ended(3).out.starts_with("open: not judged"));
    room.run("check open --strict --junit out.xml").ended(3);
    assert!(room.read("out.xml").contains("<error "));
    room.run("check stale.jsonl --level sequential").ended(0);
    room.run("check stale.jsonl --ignore read").ended(3);
    room.run("check stale.jsonl --no-explain").ended(1);
    Said::of(piped(STALE).wait_with_output().unwrap()).ended(1);
    for words in [
        "none",
        ".",
        "good --model queue",
        "good --level serializable",
        "good --max-memory 5",
        "good --level nonsense",
        "good --allow-negative",
    ] {
        room.run(&format!("check {words}")).refused();
    }
}

#[test]
fn standard_input_can_be_named_twice() {
    let mut command = Command::new(SPLITBRAIN);
    let mut child = command
        .args(["check", "-", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(STALE.as_bytes()).unwrap();
    let out = Said::of(child.wait_with_output().unwrap()).ended(1).out;
    assert!(out.contains("2 histories (broken: 2)"), "{out}");
}

#[test]
fn limits_leave_a_history_undecided() {
    let room = Room::new();
    room.write("hard", hard());
    // Wine reads the whole program into memory, which takes 60 MB before the search starts.
    let memory = if cfg!(windows) { "120MB" } else { "60MB" };
    for level in ["linearizable", "sequential"] {
        for (option, limit) in [("--max-time", "20ms"), ("--max-memory", memory)] {
            let out =
                room.run(&format!("check hard --level {level} {option} {limit}")).ended(3).out;
            assert!(out.contains(option) && out.contains("an order was found for"), "{out}");
        }
    }
}

/// Transactions that need about 200 MB.
fn long() -> String {
    let line = |at: u32| {
        format!(
            r#"{{"client":0,"op":"txn","value":[["w",{at},1],["r",{at},1]],"start":{at}1,"end":{at}2}}"#
        ) + "\n"
    };
    (1..300_000).map(line).collect()
}

#[test]
fn limits_also_end_the_reading() {
    let room = Room::new();
    room.write("long", long());
    for option in ["--max-time 1ms", "--max-memory 20MB"] {
        let said =
            room.run(&format!("check long {option} --format json --report page.html")).ended(3);
        assert!(
            said.json()["why"].as_str().unwrap().ends_with("operations were read"),
            "{}",
            said.out
        );
    }
}

#[cfg(target_os = "linux")]
#[test]
fn the_memory_limit_of_the_process_causes_no_abort() {
    let room = Room::new();
    room.write("long", long());
    room.write("hard", hard());
    for file in ["long", "hard"] {
        let words = ["-c", "ulimit -v 300000 && exec \"$0\" check \"$1\"", SPLITBRAIN, file];
        let out = room.run_with("sh".as_ref(), &words, &[]).ended(3).out;
        assert!(out.contains("the memory limit of the process"), "{out}");
    }
}

#[cfg(unix)]
#[test]
fn an_interrupt_prints_what_is_known() {
    // The input is larger than a pipe, so the command is running when all of it is written.
    let child = piped(&(hard() + &"\n".repeat(1 << 21)));
    Command::new("sh").args(["-c", &format!("kill -INT {}", child.id())]).status().unwrap();
    let out = Said::of(child.wait_with_output().unwrap()).ended(130).out;
    assert!(out.contains("interrupted; up to that point"), "{out}");
}

#[test]
fn compressed_files_are_read_unless_they_are_damaged() {
    let room = Room::new();
    let gzip = |line: &str| {
        let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        packed.write_all(line.as_bytes()).unwrap();
        packed.finish().unwrap()
    };
    let zstd = |line: &str| compress_to_vec(line.as_bytes(), CompressionLevel::Fastest);
    for pack in [gzip, zstd] {
        let packed: Vec<u8> = STALE.split_inclusive('\n').flat_map(pack).collect();
        room.write("packed", &packed);
        room.run("check packed").ended(1);
        room.write("packed", &packed[..packed.len() - 12]);
        assert!(room.run("check packed").refused().err.contains("cannot decompress"));
    }
}

#[test]
fn a_store_is_compared_with_its_own_verdicts() {
    let room = Room::new();
    for (test, valid) in [("1", false), ("2", true)] {
        room.write(&format!("store/kv/{test}/history.txt"), "0 :invoke :read nil\n0 :ok :read 3\n");
        let results = format!("{{:workload {{:valid? {valid}}}\n :valid? false}}");
        room.write(&format!("store/kv/{test}/results.edn"), results);
    }
    let out = room.run("check store").ended(1).out;
    assert!(out.contains("agrees: broken") && out.contains("differs: holds"), "{out}");
}

#[test]
fn a_violation_that_only_the_stored_test_found_is_no_pass() {
    let room = Room::new();
    room.write("test/history.txt", "0 :invoke :read nil\n0 :ok :read nil\n");
    room.write("test/results.edn", "{:workload {:valid? false} :valid? false}");
    room.run("check test").ended(3);
    room.run("check test --model register").ended(0);
}

#[test]
fn a_level_can_have_the_name_that_adya_gave_it() {
    let room = Room::new();
    room.write("skew", include_str!("findings/write-skew.jsonl"));
    for (level, code) in [("PL-3", 1), ("pl-si", 0), ("PL-2+", 3)] {
        room.run(&format!("check skew --level {level}")).ended(code);
    }
}

#[test]
fn a_store_is_judged_at_the_level_of_its_test() {
    let stale = "0 :invoke :add 1\n0 :ok :add 1\n1 :invoke :read nil\n1 :ok :read []\n\
                 1 :invoke :read nil\n1 :ok :read [1]\n";
    let lost = "0 :invoke :txn [[:r 0 nil] [:w 0 1]]\n0 :ok :txn [[:r 0 nil] [:w 0 1]]\n";
    let lost = &format!("{lost}{}", lost.replace("0 1]", "0 2]"));
    let log = |models: &str| {
        format!(
            "INFO jepsen.core: Running test:\n{{:db #object[x 0x1]\n :consistency-models\n {models}}}"
        )
    };
    for (folder, history, file, text, level, code) in [
        ("g-set", stale, "jepsen.log", log("[:strict-serializable]"), "eventual", 0),
        (
            "own",
            stale,
            "results.edn",
            "{:workload {:stable-count 1 :valid? true}}".into(),
            "eventual",
            0,
        ),
        (
            "full",
            stale,
            "results.edn",
            "{:stable-count 1 :lost-count 0 :valid? false}".into(),
            "linearizable",
            1,
        ),
        ("other", stale, "jepsen.log", log("[:read-committed]"), "linearizable", 1),
        ("a", lost, "jepsen.log", log("(:read-uncommitted)"), "read-uncommitted", 0),
        ("b", lost, "jepsen.log", log("(:monotonic-atomic-view)"), "read-committed", 3),
        ("c", lost, "jepsen.log", log("(:read-committed :serializable)"), "serializable", 1),
        (
            "d",
            lost,
            "jepsen.log",
            "lein run test --consistency-models read-committed -w x".into(),
            "read-committed",
            0,
        ),
    ] {
        let room = Room::new();
        room.write(&format!("store/{folder}/1/history.txt"), history);
        room.write(&format!("store/{folder}/1/{file}"), text);
        assert_eq!(
            room.run("check store --format json").ended(code).json()["level"],
            level,
            "{folder}"
        );
        room.run(&format!("check store/{folder}/1/history.txt")).ended(code);
        room.run("check store --level linearizable").ended(1);
    }
}

#[test]
fn the_clients_of_an_etcd_test_are_judged_together() {
    let room = Room::new();
    for (client, revision) in [(1, 3), (2, 2)] {
        let input = r#"{"Type":"txn","Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Key":"k"}}]}}"#;
        let output = format!(r#"{{"Txn":{{"Results":[{{}}]}},"Revision":{revision}}}"#);
        let line = format!(
            r#"{{"ClientId":{client},"Input":{input},"Call":1,"Output":{output},"Return":2}}"#
        );
        room.write(&format!("client-{client}/operations.json"), line);
    }
    for files in [".", "client-1/operations.json client-2/operations.json"] {
        assert_eq!(
            room.run(&format!("check {files} --format json")).ended(0).json()["operations"],
            2
        );
    }
}

#[test]
fn sized_machines_get_json_with_a_schema_and_junit() {
    let room = room();
    let said =
        room.run("check good stale.jsonl open <none> --format json --junit out.xml").ended(1);
    reads::<results::json::Output>(&said.out);
    for (name, lines) in [("check", said.out.as_str()), ("history", STALE)] {
        let mut schema = Peer::schema(&room.run(&format!("schema {name}")).json());
        lines.lines().for_each(|line| schema.accepts(&line.parse().unwrap()));
        schema.refuses(&serde_json::json!({}));
    }
    let xml = room.read("out.xml");
    let xml = roxmltree::Document::parse(&xml).unwrap();
    let count = |tag| xml.descendants().filter(|node| node.has_tag_name(tag)).count();
    assert_eq!(["testcase", "failure", "skipped", "error"].map(count), [4, 1, 0, 2]);
}

//! The folders that Jepsen and Maelstrom store, and each of their files.

use crate::sandbox::Room;

const VALID: &str = "{:stats {:valid? true}\n :workload {:valid? true}\n :valid? true}";

/// Events such as `0 :invoke :add 1; 0 :ok :add 1`, as `history.txt` has them.
fn txt(events: &str) -> String {
    events.split("; ").map(|event| event.replacen(' ', "\t", 3) + "\n").collect()
}

fn edn(events: &str) -> String {
    let map = |event: &str| {
        let [process, kind, f, value] = event.splitn(4, ' ').collect::<Vec<_>>()[..] else {
            panic!("{event}")
        };
        let mark = if f == ":assign" { ", :seek-to-beginning? true" } else { "" };
        format!("{{:type {kind}, :process {process}, :f {f}, :value {value}{mark}}}\n")
    };
    events.split("; ").map(map).collect()
}

fn log(settings: &str, events: &str) -> String {
    let start = "2030-05-06 07:08:09,010{GMT}\tINFO\t[jepsen worker 0]";
    let lines: String =
        txt(events).lines().map(|line| format!("{start} jepsen.util: {line}\n")).collect();
    format!("{start} jepsen.core: Running test:\n{{:db #object[x 0x1]\n {settings}}}\n{lines}")
}

/// Two messages, and a final poll with this result.
fn polls(result: &str) -> String {
    format!(
        "0 :invoke :send [[:send \"k\" 5]]; 0 :ok :send [[:send \"k\" [0 5]]]; \
         0 :invoke :send [[:send \"k\" 6]]; 0 :ok :send [[:send \"k\" [1 6]]]; \
         1 :invoke :assign [\"k\"]; 1 :ok :assign [\"k\"]; \
         1 :invoke :poll [[:poll]]; 1 :ok :poll [[:poll{result}]]"
    )
}

#[test]
fn the_result_of_a_final_poll_comes_from_another_file() {
    let all = polls(r#" {"k" [[0 5] [1 6]]}"#);
    for (file, text, code, part) in [
        ("results.edn", VALID.into(), 3, "does not have their results"),
        ("history.txt", txt(&all), 0, "took the result of a poll from history.txt"),
        ("jepsen.log", log(":workload :kafka", &all), 0, "from jepsen.log"),
        ("history.txt", txt(&polls(r#" {"k" [[1 6]]}"#)), 1, "lost-write"),
        ("history.txt", txt(&polls(" {}")), 1, "unseen"),
        ("history.txt", txt(&polls("")), 3, "is not stored"),
        ("history.txt", txt(all.rsplit_once("; ").unwrap().0), 3, "is not stored"),
        // This file is from another test.
        ("history.txt", txt(&all.replace('6', "7")), 3, "is not stored"),
    ] {
        let room = Room::new();
        room.write("test/history.edn", edn(&polls("")));
        room.write(&format!("test/{file}"), &text);
        for named in ["test", "test/history.edn"] {
            let out = room.run(&format!("check {named}")).ended(code).out;
            assert!(out.contains(part), "{text}{out}");
        }
    }
}

const STALE: &str = "0 :invoke :add 2; 0 :ok :add 2; 1 :invoke :read nil; 1 :ok :read 0";
const CAUGHT_UP: &str = "1 :invoke :read nil; 1 :ok :read 2";

#[test]
fn a_log_is_judged_with_its_settings_under_any_name() {
    let room = Room::new();
    let text = log(":workload :pn-counter", &format!("{STALE}; {CAUGHT_UP}"));
    room.write("test/jepsen.log", &text);
    room.write("test/results.edn", VALID);
    room.write("console.txt", &text);
    for (named, recorded) in [("test", true), ("test/jepsen.log", true), ("console.txt", false)] {
        let checked = room.run(&format!("check {named} --format json")).ended(0).json();
        assert_eq!(checked["level"], "eventual");
        assert_eq!(checked["recorded-verdict"] == "holds", recorded);
    }
}

#[test]
fn an_interrupted_test_is_judged_by_its_log() {
    let room = Room::new();
    let twice =
        "0 :invoke :generate nil; 0 :ok :generate 4; 1 :invoke :generate nil; 1 :ok :generate 4";
    room.write("store/ids/1/jepsen.log", log(":workload :unique-ids", twice));
    room.write("store/ids/2/jepsen.log", log(":generator\n ({:type :invoke, :f :generate})", ""));
    for named in ["store", "store/ids/1"] {
        let out = room.run(&format!("check {named}")).ended(1).out;
        assert!(out.contains("duplicate-id") && out.contains("the log ends before"), "{out}");
    }
    assert!(room.run("check store/ids/2").refused().err.contains("has no recorded history"));
    assert!(room.run("check store/ids/2/jepsen.log").refused().err.contains("no operation"));
}

#[test]
fn the_last_reads_of_an_interrupted_test_may_be_stale() {
    let room = Room::new();
    let text = log(":workload :g-counter", STALE);
    let paused = format!("{text}INFO jepsen.generator.interpreter: Waiting for recovery...\n");
    room.write("early/jepsen.log", &text);
    room.write("paused/jepsen.log", &paused);
    room.write("late/jepsen.log", paused + &txt("1 :invoke :read nil; 1 :ok :read 0"));
    room.write("whole/jepsen.log", text + "INFO jepsen.core: Run complete, writing\n");
    for (early, late) in [("early", "late"), ("paused", "whole")] {
        assert!(room.run(&format!("check {early}")).ended(3).out.contains("before its final"));
        assert!(room.run(&format!("check {late}")).ended(1).out.contains("not-converged"));
    }
}

#[test]
fn a_file_without_operations_gives_way_to_another_one() {
    let room = Room::new();
    room.write("a/history.edn", "");
    room.write("a/jepsen.log", log(":workload :own", STALE));
    room.write("b/history.edn", edn(STALE));
    room.write("b/jepsen.log", log(":workload :own", ""));
    for (named, note) in [
        ("a", "history.edn has no operations, so jepsen.log is checked instead"),
        ("b/jepsen.log", "jepsen.log has no operations, so history.edn is checked instead"),
    ] {
        assert!(room.run(&format!("check {named}")).ended(1).out.contains(note));
    }
}

#[test]
fn a_test_that_failed_outside_of_its_workload_is_reported() {
    let room = Room::new();
    room.write("test/history.txt", txt(&format!("0 :invoke :add 2; 0 :ok :add 2; {CAUGHT_UP}")));
    let failed = "{:stats {:valid? false} :perf {:valid? true} :availability {:valid? false}\n \
                  :workload {:valid? true} :valid? false}";
    room.write("test/results.edn", failed);
    let out = room.run("check test").ended(0).out;
    assert!(out.contains("the recorded test failed, in `:stats`, `:availability`"), "{out}");
    room.write("test/results.edn", VALID);
    assert!(!room.run("check test").ended(0).out.contains("test failed"));
}

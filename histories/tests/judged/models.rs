//! Models are guessed, levels differ, and violations name their operations.

use crate::{judged, judged_with, lines};
use histories::Level;
use results::outcome::Verdict::{Broken, Holds, NotJudged};

/// A history of operations such as `write 1; read 1`, one after another, each by a client of its own.
fn serial(operations: &str) -> String {
    let line = |(at, operation): (usize, &str)| {
        let (op, value) = operation.split_once(' ').unwrap_or((operation, "nil"));
        format!("{{:client {at} :op :{op} :value {value} :start {at}0 :end {at}5}}\n")
    };
    operations.split("; ").enumerate().map(line).collect()
}

#[test]
fn each_model_is_guessed_and_names_the_conflict() {
    for (model, operations, conflict, why) in [
        ("register", "write 0; write 1; write 2; read 1", &[2, 3, 4][..], "the old value 1"),
        ("cas-register", "write :a; cas [:a :b]; cas [:a :c]", &[2, 3], "no order"),
        ("kv", "append 1; append 2; read [2 1]", &[1, 2, 3], "2"),
        ("counter", "add 2; add 3; read 4", &[2, 3], "at least 5"),
        ("counter", "add 1; read 2", &[1, 2], "at most 1"),
        ("set", "add 1; add 2; add 3; read #{3 1}", &[2, 4], "missing-element"),
        ("set", "add 1; read [1 1]", &[2], "duplicate-element"),
        ("queue", "enqueue 1; enqueue 2; dequeue 2; dequeue 1", &[1, 2, 3, 4], "reordered"),
        ("mutex", "acquire; release; acquire; acquire", &[3, 4], "acquired-twice"),
        ("bank", "read {0 4 1 5}; read {0 5 1 5}; read {0 3 1 7}", &[1, 2], "9 instead of 10"),
        ("bank", "transfer {:amount 6}; read {0 -1 1 11}", &[2], "negative-balance"),
        ("list-append", "txn [[:append 1 1]]; txn [[:r 1 []]]", &[1, 2], "G-single-realtime"),
        ("rw-register", "txn [[:w 1 1]]; txn [[:w 1 2]]; txn [[:r 1 1]]", &[1, 2, 3], "no order"),
    ] {
        let checked = judged(&serial(operations));
        assert_eq!((&*checked.model, &*lines(&checked)), (model, conflict), "{checked:?}");
        assert!(checked.why.contains(why), "{checked:?}");
    }
}

#[test]
fn weaker_levels_allow_more() {
    let skew = serial("txn [[:r :x nil] [:w :y 1]]; txn [[:r :y nil] [:w :x 1]]");
    let lost = serial("txn [[:r :x nil] [:w :x 1]]; txn [[:r :x nil] [:w :x 2]]");
    let dirty = serial("txn [[:w :x 1] [:w :x 2]]; txn [[:r :x 1]]");
    let levels = [Level::Serializable, Level::SnapshotIsolation, Level::ReadCommitted];
    let verdicts = |text| {
        levels.map(|level| judged_with(text, |set| set.level = Some(level)).unwrap().verdict)
    };
    assert_eq!(verdicts(&skew), [Broken, Holds, Holds]);
    assert_eq!(verdicts(&lost), [Broken, Broken, Holds]);
    assert_eq!(verdicts(&dirty), [Broken; 3]);
}

#[test]
fn options_set_the_start() {
    for operations in ["read 7", "add 1; read 8", "txn [[:r :x 7]]"] {
        assert_eq!(judged(&serial(operations)).verdict, Broken);
        assert_eq!(
            judged_with(&serial(operations), |set| set.initial = 7.into()).unwrap().verdict,
            Holds
        );
    }
    let bank = |total: i64| {
        judged_with(&serial("read {0 -1 1 8}"), |set| {
            (set.initial, set.allow_negative) = (total.into(), true)
        })
    };
    assert_eq!([7, 8].map(|total| bank(total).unwrap().verdict), [Holds, Broken]);
}

#[test]
fn a_history_without_results_is_not_judged() {
    let unknown = serial("write 1; read 2").replace(":end", ":status :unknown :end");
    for text in [unknown, serial("write 1; write 2"), serial("txn [[:append 1 1]]")] {
        assert_eq!(judged(&text).verdict, NotJudged, "{text}");
    }
}

#[test]
fn a_long_history_with_repeated_values_has_a_short_conflict() {
    let checked =
        judged(&serial(&("write 1; read 1; write 2; ".repeat(10_000) + "read 1; write 3")));
    assert_eq!(lines(&checked), [29_998, 30_000, 30_001]);
    assert_eq!(checked.order, Vec::from_iter(0..30_000));
    let swapped = judged(&serial(&("write 1; write 2; ".repeat(5_000) + "cas [1 3]")));
    assert_eq!(lines(&swapped), [10_000, 10_001]);
}

#[test]
fn etcd_is_judged_with_its_revisions() {
    let put = |value: u8, expected: u8| {
        format!(
            r#""Type":"txn","Txn":{{"Conditions":[{{"Key":"k","ExpectedRevision":{expected}}}],
            "OperationsOnSuccess":[{{"Type":"put-operation",
            "Put":{{"Key":"k","Value":{{"Value":"{value}"}},"LeaseID":7}}}}]}}"#
        )
    };
    let range = r#""Type":"range","Range":{"Start":"a","End":"z"}"#;
    let found = r#""Range":{"KVs":[{"Key":"k","Value":{"Value":"2"},"ModRevision":3,"Version":2}],"Count":1},
        "Revision":3"#;
    let operations = [
        (&*put(1, 0), r#""Txn":{"Failure":false,"Results":[{}]},"Revision":2"#),
        (&put(2, 2), r#""Error":"timed out""#),
        (range, found),
        (&put(3, 2), r#""Txn":{"Failure":true},"Revision":3"#),
        (r#""Type":"leaseRevoke","LeaseRevoke":{"LeaseID":7}"#, r#""Revision":4"#),
        (range, r#""Range":{"KVs":[],"Count":0},"Revision":4"#),
    ];
    let line = |(at, (input, output))| {
        format!(
            r#"{{"ClientId":1,"Input":{{{input}}},"Call":{at}0,"Output":{{{output}}},"Return":{at}5}}"#
        ) + "\n"
    };
    let text: String = (1..).zip(operations).map(line).collect();
    assert_eq!(judged(&text).verdict, Holds);
    for (right, wrong) in [
        ("ModRevision\":3", "ModRevision\":2"),
        ("Version\":2", "Version\":1"),
        ("\"2\"},\"Mod", "\"1\"},\"Mod"),
        ("Failure\":true", "Failure\":false"),
        ("Revision\":4", "Revision\":3"),
        ("Count\":0", "Count\":1"),
        ("\"Error", "\"ClientError"),
    ] {
        assert_eq!(judged(&text.replace(right, wrong)).verdict, Broken, "{wrong}");
    }
}

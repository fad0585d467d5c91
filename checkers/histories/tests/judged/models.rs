//! Models are guessed, levels differ, and violations name their operations.

use crate::{judged, judged_with, lines};
use histories::Level;
use results::outcome::Verdict::{Broken, Holds, NotJudged, Unknown};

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
        ("counter", "add 2; add 3; read 4", &[1, 2, 3], "at least 5"),
        ("counter", "add 2; add 3; read 5; add 1; read 5", &[3, 4, 5], "at least 6"),
        ("set", "add 1; add 2; read [2]; read [1 2]", &[1, 3], "write --level eventual"),
        ("broadcast", "broadcast 1; broadcast 2; read [2]", &[1, 3], "lost-element"),
        ("queue", "enqueue 1; enqueue 2; drain [2 1]", &[1, 2, 3], "reordered"),
        ("queue", "enqueue 1; enqueue 2; drain [1 2 1]", &[3], "duplicate-element"),
        (
            "queue",
            "enqueue 1; enqueue 2; dequeue nil :status :unknown; drain []",
            &[1, 2, 3, 4],
            "older values",
        ),
        ("unique-ids", "generate 1; generate 2; generate 1.0", &[1, 3], "duplicate-id"),
        ("echo", "echo [1 1]; echo [2 {:echo 2}]; echo [3 4]", &[3], "wrong-echo"),
        ("counter", "add 1; read 2", &[1, 2], "at most 1"),
        ("set", "add 1; add 2; add 3; read #{3 1}", &[2, 4], "missing-element"),
        ("set", "add 1; read [1 1]", &[2], "duplicate-element"),
        ("queue", "enqueue 1; enqueue 2; dequeue 2; dequeue 1", &[1, 2, 3, 4], "reordered"),
        ("mutex", "acquire; release; acquire; acquire", &[3, 4], "acquired-twice"),
        ("bank", "read {0 4 1 5}; read {0 5 1 5}; read {0 3 1 7}", &[1, 2], "10 instead of 9"),
        (
            "bank",
            "transfer {}; read {0 4}; read {0 5}; read {0 5}",
            &[2, 3],
            "one of them is wrong",
        ),
        ("bank", "transfer {:amount 6}; read {0 -1 1 11}", &[2], "negative-balance"),
        ("list-append", "txn [[:append 1 1]]; txn [[:r 1 []]]", &[1, 2], "G-single-realtime"),
        (
            "rw-register",
            "txn [[:w 1 1]]; txn [[:w 1 2]]; txn [[:r 1 1]]",
            &[1, 2, 3],
            "G-single-realtime",
        ),
        // The read is needed, because it shows the order of the appends.
        (
            "list-append",
            "txn [[:append 1 1]]; txn [[:append 1 2]]; txn [[:r 2 []]]; txn [[:r 1 [2 1]]]",
            &[1, 2, 4],
            "G0-realtime",
        ),
        // Whichever transaction wrote the 1, it is not to blame.
        (
            "rw-register",
            "txn [[:w 1 1]]; txn [[:r 1 1] [:w 1 2]]; txn [[:r 1 1] [:w 1 3]]",
            &[2, 3],
            "lost-update",
        ),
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
fn a_history_that_holds_with_another_initial_value_says_so() {
    for (operations, option) in [
        ("read 0; write 1; read 1; write 0", "0"),
        ("cas [5 1]; read 1", "5"),
        (r#"read "it's"; write 1"#, r#""\"it's\"""#),
        ("add 1; read 101; add 1; read 102", "100"),
        ("txn [[:r :x 10] [:w :x 1]]; txn [[:r :y 10] [:r :x 1]]", "10"),
    ] {
        let checked = judged(&serial(operations));
        assert!(
            checked.verdict == Broken && checked.why.ends_with(&format!("--initial {option}")),
            "{checked:?}"
        );
    }
    assert_eq!(lines(&judged(&serial("read 0; write 1; write 0"))), [1]);
    let late = serial("read 0; write 1; read 1; write 0; read 7")
        .replace(":start 30", ":status :fail :start 30");
    let why = judged(&late).why;
    assert!(!why.contains("--initial") && !why.contains("failed"), "{why}");
}

#[test]
fn equal_numbers_are_equal_and_others_are_not() {
    let verdict = |written, read| judged(&serial(&format!("write {written}; read {read}"))).verdict;
    for (one, other) in
        [("1.5", "15e-1"), ("100", "1E2"), ("0", "-0.00"), ("0.05", "5e-2M"), ("1e40", "10.0e39")]
    {
        assert_eq!(verdict(one, other), Holds, "{one}");
    }
    for (one, other) in [
        ("1.5", "15"),
        ("0.5", "0.05"),
        ("-2.5", "2.5"),
        ("9007199254740993.5", "9007199254740992.5"),
    ] {
        assert_eq!(verdict(one, other), Broken, "{one}");
    }
}

#[test]
fn each_key_has_its_own_kind_of_value() {
    let on =
        |key: &str, operations: &str| serial(operations).replace(":op", &format!(":key {key} :op"));
    let text = on("1", r#"put "a"; append "b"; get "ab"; put 4; get 4"#)
        + &on("2", r#"append "a"; append "b"; get ["a" "b"]"#)
        + &on("3", "append 1; append 2; get [1 2]");
    assert_eq!(judged(&text).verdict, Holds);
}

#[test]
fn eventual_sets_count_stale_and_lost_elements() {
    let figures = |operations: &str| {
        let checked = judged(&serial(operations).replace(":client ", ":client 0 :turn "));
        (checked.verdict, Vec::from_iter(checked.figures.iter().map(|one| one.value)))
    };
    // The read at 20 is the last without the element that was known at 5.
    assert_eq!(
        figures("broadcast 1; broadcast 2; read [2]; read [1 2]"),
        (Holds, vec![2, 0, 1, 0, 15, 15, 15, 15])
    );
    assert_eq!(
        figures("broadcast 1; broadcast 2; read [1 2]; read [2]"),
        (Broken, vec![2, 1, 0, 0, 0, 0, 0, 0])
    );
    assert_eq!(figures("broadcast 1; read []; broadcast 2").0, Unknown);
    for last in [":status :fail", ":status :unknown :final true"] {
        assert_eq!(figures(&format!("broadcast 1; read []; read nil {last}")).0, Unknown, "{last}");
    }
}

#[test]
fn a_history_without_results_is_not_judged() {
    let unknown = serial("write 1; read 2").replace(":end", ":status :unknown :end");
    let others = ["write 1; write 2", "txn [[:append 1 1]]", "generate 1", "acquire", "read {0 5}"];
    for text in others.map(serial).into_iter().chain([unknown]) {
        assert_eq!(judged(&text).verdict, NotJudged, "{text}");
    }
}

#[test]
fn an_operation_without_a_key_among_others_is_not_judged() {
    let text = serial("write 1; read nil").replacen(":op", ":key :x :op", 1);
    assert_eq!(judged(&text).verdict, NotJudged);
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

    let error = judged_with(&text.replace("put-operation", "putOperation"), |_| {}).unwrap_err();
    assert!(error.message.contains("`putOperation`"), "{error}");
    let historical = text.replace(r#""End":"z""#, r#""End":"z","Revision":3"#);
    assert_eq!(judged(&historical).verdict, NotJudged);
    let mut reading = histories::read::Reading::default();
    reading.ignore = vec!["historical-range".into()];
    let history = histories::read::history(&historical, &reading).unwrap();
    assert_eq!(histories::judge(&history, &Default::default(), &|_| None).unwrap().verdict, Holds);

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

#[test]
fn a_poll_without_a_stored_result_proves_nothing() {
    let sends = "send [[:send 0 [0 :a]]]; send [[:send 0 [1 :b]]]; send [[:send 0 [2 :c]]]";
    for (rest, verdict) in [
        ("assign [0]; poll [[:poll]]", Unknown),
        ("poll [[:poll {0 [[0 :a]]}]]; poll [[:poll]]; poll [[:poll {0 [[2 :c]]}]]", Unknown),
        ("assign [0]; poll [[:poll]]; poll [[:poll {}]]", Unknown),
        ("poll [[:poll {0 [[0 :a] [1 :b] [2 :c]]}]]; poll [[:poll]]", Unknown),
        ("poll [[:poll]]; poll [[:poll {0 [[0 :a] [2 :c]]}]]", Broken),
    ] {
        let text = serial(&format!("{sends}; {rest}")).replace(":client ", ":client 0 :turn ");
        let checked = judged(&text.replace(":op :assign", ":final true :op :assign"));
        assert_eq!(checked.verdict, verdict, "{rest}");
    }
}

#[test]
fn logs_name_their_anomalies() {
    let sends = "send [[:send 0 [0 :a]]]; send [[:send 0 [1 :b]]]; send [[:send 0 [2 :c]]]";
    let all = "poll [[:poll {0 [[0 :a] [1 :b] [2 :c]]}]]";
    let anomalies = |rest: &str| {
        let text = serial(&format!("{sends}; {rest}")).replace(":client ", ":client 0 :turn ");
        judged(&text.replace(":op :assign", ":final true :op :assign")).anomalies.join(" ")
    };
    for (rest, expected) in [
        (format!("{all}; assign [0]; {all}"), ""),
        (format!("subscribe [0]; {all}; {all}"), ""),
        (format!("{all}; {all}"), "nonmonotonic-poll"),
        ("poll [[:poll {0 [[0 :a] [2 :c]]}]]".into(), "lost-write int-poll-skip"),
        (format!("{all}; send [[:send 0 [2 :d]]]"), "inconsistent-offsets nonmonotonic-send"),
        (format!("{all}; poll [[:poll {{0 [[3 :a]]}}]]"), "duplicate"),
        (format!("{all}; poll [[:poll {{0 [[3 :z]]}}]]"), "unexpected-element"),
        ("assign [0]; poll [[:poll {0 [[0 :a]]}]]; poll [[:poll {}]]".into(), "unseen"),
    ] {
        assert_eq!(anomalies(&rest), expected, "{rest}");
    }
}

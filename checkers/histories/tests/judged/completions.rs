//! Histories that have only the ends of their operations.

use crate::{judged, judged_with, lines};
use results::outcome::Verdict::{Broken, Holds};

/// Ends such as `ok write 1; info read nil`, each by a process of its own, in EDN and as `history.txt`.
fn ends(events: &str) -> [String; 2] {
    ["{:process $P, :type :$T, :f :$F, :value $V}\n", "$P\t:$T\t:$F\t$V\n"].map(|template| {
        let line = |(process, event): (usize, &str)| {
            let parts = ["$T", "$F", "$V"].into_iter().zip(event.splitn(3, ' '));
            let start = template.replace("$P", &process.to_string());
            parts.fold(start, |line, (name, part)| line.replace(name, part))
        };
        events.split("; ").enumerate().map(line).collect()
    })
}

#[test]
fn they_run_one_after_another_and_the_report_says_so() {
    for (events, verdict) in [
        ("ok write 1; ok write 2; ok read 2", Holds),
        ("ok write 1; ok write 2; ok read 1", Broken),
        ("ok read 1; ok write 1", Broken),
        ("ok write 1; fail write 2; ok read 2", Broken),
        ("info write 2; ok write 1; ok read 2", Holds),
        ("ok write 1; info write 2; ok read 1; ok read 2", Holds),
        ("ok write [0 1]; ok write [1 2]; ok read [0 1]", Holds),
        ("ok write [0 1]; ok cas [0 [1 2]]; ok read [0 1]", Broken),
        ("ok add 1; ok add 2; ok read [1 2]", Holds),
        ("ok txn [[:append 0 1]]; ok txn [[:r 0 [1]] [:r 1 []]]", Holds),
        ("ok txn [[:append 0 1]]; ok txn [[:r 0 []]]", Broken),
    ] {
        for text in ends(events) {
            let checked = judged(&text);
            assert_eq!(checked.verdict, verdict, "{text}");
            assert!(checked.notes[0].what.contains("no invocations"), "{text}");
        }
    }
}

#[test]
fn indices_or_times_give_their_order() {
    for field in ["index", "time"] {
        let end = |at, f, value| {
            format!("{{:{field} {at} :process 0 :type :ok :f :{f} :value {value}}}\n")
        };
        let text = end(3, "read", 1) + &end(1, "write", 1) + &end(2, "write", 2);
        assert_eq!(lines(&judged(&text)), [2, 3, 1], "{text}");
    }
}

#[test]
fn only_transactions_need_no_name() {
    let text = "{:type :ok :value [[:append 0 1]]}\n{:type :ok :value [[:r 0 [1]]]}";
    assert_eq!(judged(text).verdict, Holds);
    let error = judged_with("{:process 0 :type :ok :value 1}", |_| {}).unwrap_err();
    assert!(error.message.contains("expected an `f`"), "{error}");
}

#[test]
fn a_missing_call_is_an_error_if_it_is_needed_or_others_have_one() {
    for events in ["ok echo 1", "ok write 1; invoke read nil", "invoke read nil; ok write 1"] {
        for text in ends(events) {
            let error = judged_with(&text, |_| {}).expect_err(&text);
            assert!(error.message.contains("without a call"), "{text}: {error}");
        }
    }
    for text in ends("info write 1; invoke read nil") {
        assert_eq!(judged(&text).operations, 1);
    }
}

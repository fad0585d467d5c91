//! The same history in all formats, and with the defects that real files have.

use crate::{judged, judged_with, lines};
use histories::read;
use results::outcome::Verdict;
use sim_core::Rng;

/// A stale read, with each event in the form of a template.
fn stale(template: &str) -> String {
    let operations = [("write", "1", "1"), ("write", "2", "2"), ("read", "nil", "1")];
    let events = operations.iter().flat_map(|(f, call, end)| [("invoke", f, call), ("ok", f, end)]);
    let line = |(at, (kind, f, value)): (usize, (&str, &&str, &&str))| {
        let line = template.replace("$T", kind).replace("$F", f).replace("$V", value);
        line.replace("$P", &(at / 2).to_string()).replace("$I", &at.to_string()) + "\n"
    };
    events.enumerate().map(line).collect()
}

const EDN: &str = "{:index $I, :type :$T, :process $P, :f :$F, :value $V}";

fn formats() -> Vec<String> {
    let json = |template| stale(template).replace("nil", "null");
    vec![
        stale(EDN),
        format!("({})", stale(EDN)),
        format!("\u{feff}{}", stale(EDN).replace('\n', "\r\n")),
        stale(&format!("#jepsen.history.Op{EDN}")),
        stale("{:type :$T :value $V}"),
        stale("{:type :$T :process $P :f :$F :value [:x $V]} ; comment"),
        stale("{:type :$T :process :p$P :f :$F :key \"k\" :value $V}"),
        stale("$P\t:$T\t:$F\t$V"),
        stale("INFO  jepsen.util - $P\t:$T\t:$F\t$V"),
        stale(
            "2025-01-31 12:00:00,136{GMT}\tINFO\t[jepsen worker 2] jepsen.util: $P\t:$T\t:$F\t[0 $V]",
        ),
        json(r#"{"type":"$T","process":$P,"f":"$F","value":$V,"time":"2025-01-31T12:00:0$IZ"}"#),
        format!(
            "[{}]",
            json(r#"{ "type" : "$T", "process": $P, "f": "$F", "value": $V, "time": $I.5 },"#)
        ),
    ]
}

#[test]
fn all_formats_give_the_same_conflict() {
    for text in formats() {
        let checked = judged(&text);
        assert_eq!((lines(&checked), checked.notes), (vec![1, 3, 5], vec![]), "{text}");
    }
}

#[test]
fn the_settings_at_the_start_of_a_log_are_no_events() {
    let log = "{:generator\n ({:type :info, :f :start})}\n".to_owned()
        + &stale("INFO jepsen.util: $P :$T :$F $V");
    assert_eq!(lines(&judged(&log)), [3, 5, 7]);
}

#[test]
fn indices_or_times_give_the_order() {
    let reversed = stale(EDN).lines().rev().collect::<Vec<_>>().join("\n");
    assert_eq!(lines(&judged(&reversed)), [6, 4, 2]);
    let timed = stale(&EDN.replace("index", "time"));
    let mut by_client: Vec<_> = timed.lines().collect();
    by_client.rotate_left(2);
    assert_eq!(lines(&judged(&by_client.join("\n"))), [5, 1, 3]);
}

#[test]
fn json_lines_may_have_any_order_and_escapes() {
    let line = |at: usize| {
        let (op, text) = [("write", r#"\"é😀"#), ("read", r"\u0022\u00e9\ud83d\ude00")][at % 2];
        format!(r#"{{"client":0,"op":"{op}","value":"{}{text}","start":{at},"end":{at}}}"#, at / 2)
    };
    let checked = judged(&(0..200).map(|at| line(at * 77 % 200) + "\n").collect::<String>());
    assert_eq!(checked.verdict, Verdict::Holds, "{checked:?}");
}

#[test]
fn times_have_many_forms() {
    for (early, late) in [
        ("1", "1.5"),
        ("\"2025-01-31T12:00:00+0100\"", "\"2025-01-31T10:00:01-01\""),
        ("5e-6", "1e-5"),
        ("1738324800.000000001", "1738324800.000000002"),
        ("1738324800000.25", "1738324800000.5"),
        ("\"999µs\"", "\"1 ms\""),
        ("\"2024-03-01T00:30:00+01:00\"", "\"2024-02-29 23:30:00.001\""),
        ("\"1738324799s\"", "\"2025-01-31T12:00:00Z\""),
        ("\"2025-01-31T12:00:00Z\"", "\"1738324801s\""),
    ] {
        let line =
            |op, at| format!(r#"{{"client":0,"op":"{op}","value":1,"start":{at},"end":{at}}}"#);
        let verdict = |write, read| judged(&(line("write", write) + &line("read", read))).verdict;
        assert_eq!([verdict(early, late), verdict(late, early)], [Verdict::Holds, Verdict::Broken]);
    }
}

#[test]
fn what_is_ignored_is_counted() {
    let noise =
        "[INFO] it's \"late\n{\"level\":\"warn\"}\n{:type :info :process :nemesis :f :kill}";
    let text = stale(&format!("{noise}\n{EDN}")) + "{:type :invoke, :proc";
    let checked = judged(&text);
    assert_eq!(lines(&checked), [4, 12, 20]);
    let notes: Vec<_> = checked.notes.iter().map(|note| (note.count, note.first_line)).collect();
    assert_eq!(notes, [(12, 1), (6, 3), (1, 0)], "{checked:?}");
}

#[test]
fn a_file_can_be_cut_anywhere_in_its_last_event() {
    let text = stale(EDN);
    for end in text.rfind('{').unwrap() + 1..text.len() - 1 {
        assert_eq!(judged(&text[..end]).unknown, 1);
        assert!(judged_with(&format!("{}\n", &text[..end]), |_| {}).is_err());
    }
}

#[test]
fn a_truncated_history_does_not_hold() {
    let right = stale(EDN).replace(":read, :value 1", ":read, :value 2");
    assert_eq!(judged(&right).verdict, Verdict::Holds);
    let checked = judged(&(right + "{:type :invoke, :proc"));
    assert!(checked.verdict == Verdict::NotJudged && checked.why.contains("line 7"), "{checked:?}");
}

#[test]
fn any_character_is_a_value() {
    for character in r#"( ) [ ] { } " ; , \ # : é newline"#.split(' ') {
        let verdict = |read: &str| {
            let text = stale(EDN).replace(":read, :value 1", &format!(":read, :value {read}"));
            judged(&text.replace(":value 2", &format!(":value [\\a\\{character}]"))).verdict
        };
        assert_eq!(verdict(&format!("[\\a \\{character}]")), Verdict::Holds, "{character}");
        assert_eq!(verdict(&format!("\\{character}")), Verdict::Broken, "{character}");
    }
}

#[test]
fn errors_name_the_line_and_what_is_expected() {
    let edn = |from, to| stale(EDN).replacen(from, to, 1);
    let own = |fields| format!("\n{{\"client\":0,\"op\":\"read\",{fields}}}");
    for (text, line, part) in [
        (String::new(), 1, "empty"),
        (edn("2}", "2"), 3, "no closing `}`"),
        (edn("2}", "\"2}"), 3, "no closing quote"),
        (edn("{:index 2", ":index 2"), 3, "expected `{`"),
        (edn(":ok", ":done"), 2, "expected invoke, ok"),
        (stale("$P :$T :$F $V").replace("2 :ok", "2 :okay"), 6, "expected invoke, ok"),
        (edn(":invoke", ":ok"), 1, "without a call"),
        (edn(":index 3", ":index 2"), 4, "occurs twice"),
        (stale(EDN).replace(":read", ":scan"), 5, "no operation `scan`"),
        (stale(EDN).replace(":write", ":cas"), 1, "[expected new]"),
        (own(r#""start":1,"end":2"#), 2, "`value` is missing"),
        (own(r#""start":3,"end":2"#), 2, "before `start`"),
        (own(r#""start":"noon""#), 2, "expected a number"),
        (own(r#""start":1,"end":"2ms""#), 2, "--time-unit"),
        (own(r#""start":1,"schema":"splitbrain.history/2""#), 2, "history/1"),
    ] {
        let error = judged_with(&text, |_| {}).expect_err(&text);
        assert!(error.line == line && error.message.contains(part), "{text}: {error}");
    }
}

#[test]
fn damaged_files_cause_no_panic() {
    let (formats, marks) = (formats(), b"{}[]()\"\\#_:;,\n 09-e.\xff\xc3");
    for seed in 0..30_000 {
        let mut rng = Rng::named(2, seed);
        let mut bytes = formats[rng.index(formats.len())].clone().into_bytes();
        for _ in 0..=rng.below(4) {
            let at = rng.index(bytes.len());
            let until = bytes.len().min(at + rng.index(4));
            bytes.splice(at..until, [marks[rng.index(marks.len())]]);
        }
        let Ok(text) = read::decode(bytes) else { continue };
        if let Err(error) = judged_with(&text, |_| {}) {
            assert!((1..=text.lines().count()).contains(&error.line), "{text}: {error}");
        }
    }
}

//! The JUnit report agrees with the exit code, however a command ends.

use crate::overwriting::project;
use crate::sandbox::SMALL;

const GREEN: &str = "<?xml version=\"1.0\"?>\n<testsuites><testsuite name=\"old\"/></testsuites>\n";

/// The names of the cases with this result. The counts of the suites must agree with them.
fn cases(report: &str, tag: &str, count: &str) -> Vec<String> {
    let report = roxmltree::Document::parse(report).expect(report);
    let results = report.descendants().filter(|node| node.has_tag_name(tag));
    let names = Vec::from_iter(
        results.map(|node| node.parent().unwrap().attribute("name").unwrap().to_owned()),
    );
    let counts = report.descendants().filter_map(|node| node.attribute(count));
    assert_eq!(counts.map(|count| count.parse::<usize>().unwrap()).sum::<usize>(), names.len());
    names
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_report_is_red_exactly_if_the_command_fails() {
    let room = project();
    room.write("bad.toml", "nodes = <&");
    room.write("upper/BAD.TOML", "nodes = <&");
    room.write("long.toml", SMALL.replace("3s", "100h"));
    room.write("open.edn", "{:process 0, :type :invoke, :f :read, :value nil}\n");
    for (line, code, skipped) in [
        ("run s.toml", 0, ""),
        ("run fails.toml", 1, ""),
        ("run s.toml bad.toml", 2, "s.toml"),
        ("run s.toml --no-such-option", 2, ""),
        ("run s.toml --junit other.xml", 2, ""),
        ("run s.toml --regressions upper", 2, ""),
        ("run s.toml --bug no-such-bug", 2, "s.toml"),
        ("run s.toml --report failures", 2, ""),
        ("run s.toml --bug backup-does-not-forward", 2, ""),
        ("run s.toml --regressions typo", 2, ""),
        ("run s.toml --strict --regressions ./regressions/", 0, ""),
        ("fuzz s.toml --regressions typo", 2, "raft s.toml"),
        ("run long.toml --max-time 1ms", 3, "raft long.toml"),
        ("fuzz long.toml --max-time 1ms", 3, ""),
        ("fuzz s.toml --seeds 1 --shard 2/2", 3, ""),
        ("merge share.json", 1, ""),
        ("merge share.json missing.json", 2, "share.json"),
        ("compare s.toml s.toml", 0, ""),
        ("compare s.toml fails.toml", 1, ""),
        ("compare --matrix --protocol bully --seeds 1", 0, ""),
        ("replay s.toml --seed 0", 0, ""),
        ("replay failure.json", 1, ""),
        ("replay missing.json", 2, ""),
        ("explore raft --max-time 1ms", 3, ""),
        ("explore bad.toml", 2, "bad.toml"),
        ("mutants s.toml --bug raft/vote-not-persisted --seeds 0", 1, ""),
        ("check history.jsonl", 0, ""),
        ("check open.edn", 3, ""),
        ("test --bin missing", 2, "missing"),
    ] {
        room.write("j.xml", GREEN);
        assert_eq!(room.run(&format!("{line} --junit j.xml")).code, Some(code), "{line}");
        let report = room.read("j.xml");
        assert!(report.contains("<testcase"), "{line}: {report}");
        assert_eq!(cases(&report, "failure", "failures").is_empty(), code != 1, "{line}: {report}");
        assert_eq!(cases(&report, "error", "errors").is_empty(), code <= 1, "{line}: {report}");
        let listed = cases(&report, "skipped", "skipped");
        assert!(skipped.is_empty() || listed.contains(&skipped.to_owned()), "{line}: {report}");
        assert!(code > 1 || !report.contains("did not run"), "{line}: {report}");
    }
}

#[test]
fn standard_output_has_only_the_report() {
    let said = project().run("run s.toml --junit -").ended(0);
    assert!(cases(&said.out, "error", "errors").is_empty() && said.err.contains("HOLDS"));
}

#[cfg(unix)]
#[test]
fn a_signal_leaves_a_red_report_with_what_did_not_run() {
    use std::process::{Command, Stdio};
    let room = project();
    for (signal, code) in [("TERM", Some(130)), ("KILL", None)] {
        room.write("j.xml", GREEN);
        let mut command = Command::new(crate::sandbox::SPLITBRAIN);
        command.args("run s.toml fails.toml --seeds 1000000 --junit j.xml".split(' '));
        command.current_dir(room.path("")).stdout(Stdio::null()).stderr(Stdio::null());
        let mut child = command.spawn().unwrap();
        while room.read("j.xml") == GREEN && child.try_wait().unwrap().is_none() {
            std::thread::yield_now();
        }
        crate::sandbox::signal(&child, signal);
        assert_eq!(child.wait().unwrap().code(), code);
        let report = room.read("j.xml");
        assert_eq!(cases(&report, "error", "errors"), ["exit code"]);
        assert!(
            cases(&report, "skipped", "skipped").iter().any(|name| name.ends_with("fails.toml")),
            "{report}"
        );
    }
}

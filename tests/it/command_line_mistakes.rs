//! Obvious slips: the command accepts them if only one meaning is possible, or shows the correct command line.

use crate::sandbox::{Room, SMALL, SPLITBRAIN, Said};
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

const BUG: &str = "follower-read-own-commit";

#[test]
fn names_are_found_in_any_spelling() {
    let room = Room::new();
    let plain = room.run("run raft/minority-leader --seeds 1").ended(0).out;
    for name in ["RAFT/minority-leader", "raft/minority_leader", "minority-leader"] {
        assert_eq!(room.run(&format!("run {name} --seeds 1")).ended(0).out, plain, "{name}");
    }
    assert_eq!(room.run("explain RAFT").ended(0).out, room.run("explain raft").out);
    assert_eq!(room.run("list bugs Raft").ended(0).out, room.run("list bugs --protocol raft").out);
    assert_eq!(room.run("list bug --protocol Raft").out, room.run("list bugs --protocol raft").out);
    room.write("own.toml", SMALL);
    room.run("run own --seeds 1").ended(0);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_bug_can_be_named_as_the_list_prints_it() {
    let room = Room::new();
    let run = "run raft/minority-leader --seed 0 --bug";
    let plain = room.run(&format!("{run} {BUG}")).ended(1).out;
    assert_eq!(room.run(&format!("{run} raft/{BUG}")).ended(1).out, plain);
    for words in [
        "replay raft/minority-leader --seed 0",
        "fuzz raft/minority-leader --seeds 1",
        "compare raft/minority-leader raft/soak --seeds 1",
        "run raft/minority-leader --seed 0",
        "shrink last --runs 20 -o small.toml",
        "mutants raft/minority-leader --seeds 20",
    ] {
        let said = room.run(&format!("{words} --bug raft/{BUG}"));
        assert!(matches!(said.code, Some(0 | 1)), "{words}: {}", said.err);
    }
    let said = room.run("run raft/soak --bug raft/vote-not-presisted").refused();
    assert!(said.err.contains("did you mean `vote-not-persisted`?"), "{}", said.err);
    let said = room.run("shrink last --bug vote-not-persisted").refused();
    assert!(said.err.contains("--bug vote-not-persisted\n"), "{}", said.err);
}

#[test]
fn words_of_other_tools_are_explained() {
    let room = Room::new();
    for (word, name) in [("partition", "cut"), ("Power_Loss", "crash"), ("workload", "load")] {
        let usual = room.run(&format!("explain {name}")).ended(0).out;
        let said = room.run(&format!("explain {word}")).ended(0).out;
        assert!(said.ends_with(&usual), "{word}: {said}");
    }
}

#[test]
fn misspelt_names_get_suggestions() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    for (words, suggestion) in [
        ("run raft/minority-laeder", "`raft/minority-leader`"),
        ("run smal.toml", "`small.toml`"),
        ("run last", "splitbrain replay last"),
        ("fuzz --protocol rafd", "`raft`"),
        ("compare elections --protocol buly", "`bully`"),
        ("explain vote-not-presisted", "`vote-not-persisted`"),
        ("explain linearisable", "`linearizable`"),
        ("list bgus", "bugs"),
        ("run small.toml --seed 1..3", "--seeds 1..3"),
        ("run small.toml --export shivis=a", "`shiviz`"),
        ("small.toml", "splitbrain run small.toml"),
        ("shrink small.toml", "splitbrain run small.toml"),
        ("fuzz small.toml --shard 0/4", "1/4"),
    ] {
        let said = room.run(words).refused();
        assert!(said.err.contains(suggestion), "{words}: {}", said.err);
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_failure_has_its_own_seed() {
    let room = Room::new();
    room.run(&format!("run raft/minority-leader --seed 0 --bug {BUG}")).ended(1);
    room.run("replay last --seed 0").ended(1);
    let said = room.run("replay last --seed 4").refused().err;
    let line = format!("splitbrain replay raft/minority-leader --seed 4 --bug {BUG}");
    assert!(said.contains("splitbrain replay failures/") && said.contains(&line), "{said}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_failure_that_was_moved_is_replayed_from_its_new_place() {
    let room = Room::new();
    room.run(&format!("run raft/minority-leader --seed 0 --bug {BUG}")).ended(1);
    let names = room.files("failures");
    let name = names.iter().find(|name| name.ends_with(".json")).expect("a failure");
    room.write("elsewhere/it.json", room.read(&format!("failures/{name}")));
    let said = room.run("replay elsewhere/it.json").ended(1).out;
    assert!(said.contains("splitbrain replay elsewhere/it.json"), "{said}");
    assert!(!said.contains("replay failures/"), "{said}");
    // The text beside a failure file is its counterexample, and its name without the ending is enough.
    let stem = name.trim_end_matches(".json");
    room.run(&format!("replay failures/{stem}.txt")).ended(1);
    room.run(&format!("replay {stem}")).ended(1);
}

/// Runs the command with this standard input.
fn with_input(room: &Room, words: &str, input: &str) -> Said {
    let mut child = Command::new(SPLITBRAIN)
        .args(words.split(' '))
        .current_dir(room.path("."))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("it reads");
    Said::of(child.wait_with_output().expect("the program ends"))
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_dash_is_standard_input_and_standard_output() {
    let room = Room::new();
    let said = with_input(&room, "run - --seeds 1", SMALL).ended(0);
    assert!(said.out.starts_with("HOLDS"), "{}", said.out);
    let said = with_input(&room, "run -", "titel = 1").ended(2);
    assert!(said.err.contains("standard input:1:1"), "{}", said.err);
    room.write("small.toml", SMALL);
    let page = room.run("replay small.toml --seed 1 --report -").ended(0);
    assert!(page.out.starts_with("<!doctype html>") && page.err.contains("seed 1"), "{}", page.err);
    let trace = room.run("run small.toml --seed 1 --trace -").ended(0);
    assert!(trace.out.lines().all(|line| line.starts_with('{')), "only the trace");
    assert!(trace.err.contains("HOLDS"), "{}", trace.err);
    room.run("run small.toml --seed 1 --trace - --report -").refused();
    room.run("new raft.toml").ended(0);
    assert_eq!(room.run("new -").ended(0).out, room.read("raft.toml"));
    room.run(&format!("run raft/minority-leader --seed 0 --bug {BUG}")).ended(1);
    let names = room.files("failures");
    let name = names.iter().find(|name| name.ends_with(".json")).expect("a failure");
    let failure = room.read(&format!("failures/{name}"));
    with_input(&room, "replay -", &failure).ended(1);
    let shrunk = with_input(&room, "shrink - --runs 20 -o -", &failure).ended(0);
    assert!(shrunk.out.starts_with("# linearizable"), "{}", shrunk.out);
}

#[cfg(unix)]
#[test]
fn links_and_devices_are_written_to_and_not_replaced() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    room.write("real.html", "");
    std::os::unix::fs::symlink(room.path("real.html"), room.path("link.html")).expect("a link");
    room.run("run small.toml --seeds 1 --report link.html").ended(0);
    assert!(room.path("link.html").is_symlink() && room.read("real.html").len() > 1_000);
    room.run("run small.toml --seeds 1 --report /dev/null").ended(0);
    assert!(!Path::new("/dev/null").is_file(), "a device stays a device");
}

#[test]
fn new_takes_a_protocol_and_never_replaces_a_file() {
    let room = Room::new();
    let said = room.run("new PBFT").ended(0);
    assert!(said.out.contains("Run it:  splitbrain run pbft.toml"), "{}", said.out);
    assert!(room.read("pbft.toml").contains("protocol = \"pbft\""));
    let said = room.run("new pbft").refused();
    assert!(said.err.contains("splitbrain new pbft-2.toml --protocol pbft"), "{}", said.err);
    let said = room.run("new paxos.toml").ended(0);
    assert!(said.err.contains("--protocol paxos"), "{}", said.err);
    room.run("new my-scenario").ended(0);
    assert_eq!(room.files("."), ["my-scenario", "paxos.toml", "pbft.toml"]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_regressions_are_a_directory_and_planted_bugs_in_them_are_no_failures() {
    let room = Room::new();
    let find = format!("run raft/minority-leader --seed 0 --bug {BUG}");
    room.run(&find).ended(1);
    room.run("shrink last --runs 200 -o regressions").ended(0);
    assert_eq!(room.files("regressions").len(), 1, "a directory with one scenario");
    let said = room.run("run raft/minority-leader --seeds 2").ended(0);
    assert!(said.out.contains("0 of 1 pass, and 1 fails as expected"), "{}", said.out);
    let said = room.run("run raft/minority-leader --seeds 2 -v").ended(0);
    assert!(said.out.contains("because it plants a bug"), "{}", said.out);
    let said = room.run(&format!("run raft/minority-leader --seeds 2 --bug {BUG}")).ended(1);
    assert!(said.out.starts_with("FAILS AGAIN"), "{}", said.out);
}

#[test]
fn what_a_command_does_is_not_a_surprise() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    let said = room.run("run small.toml --seeds 1 --report a.txt").ended(0);
    assert!(said.err.contains("HTML") && said.err.contains("a.html"), "{}", said.err);
    assert!(room.read("a.txt").starts_with("<!doctype html>"));
    let kinds = room.run("list").ended(0).out;
    assert!(kinds.contains("protocols") && kinds.contains("exports"), "{kinds}");
    assert_eq!(room.run("list --format json").ended(0).json()[0]["name"], "protocols");
    assert!(room.run("help run").ended(0).out.contains("--seeds"));
}

#[test]
fn a_program_of_another_name_calls_itself_so() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    let program = room.path(if cfg!(windows) { "own.exe" } else { "own" });
    // The child of another test could inherit our open file, and Linux does not start a file that is open for writing.
    let copied = std::process::Command::new("cp").arg(SPLITBRAIN).arg(&program).status();
    if !copied.is_ok_and(|status| status.success()) {
        std::fs::copy(SPLITBRAIN, &program).expect("a copy");
    }
    let said = room.run_with(&program, &["replay", "small.toml"], &[]).refused();
    assert!(said.err.contains("own replay small.toml --seed 0"), "{}", said.err);
    let help = room.run_with(&program, &["run", "--help"], &[]).ended(0).out;
    assert!(help.contains("`own list bugs`") && !help.contains("splitbrain "), "{help}");
}

#[test]
fn help_fits_the_width_that_is_wanted() {
    let room = Room::new();
    let width = |env: &[(&str, &str)]| {
        let help = room.run_with(Path::new(SPLITBRAIN), &["run", "--help"], env).ended(0).out;
        help.lines().map(|line| line.chars().count()).max().expect("lines")
    };
    assert!((80..=100).contains(&width(&[])), "{}", width(&[]));
    assert!(width(&[("COLUMNS", "70")]) <= 70);
}

#[test]
fn keys_that_cannot_have_this_value_say_what_to_write() {
    let room = Room::new();
    let head = "title = \"T\"\nduration = \"5s\"\n";
    for (rest, message, help) in [
        (
            "protocol = \"two-phase-commit\"\nnodes = { tolerate = 1 }\n",
            "two-phase-commit needs all its nodes",
            "such as nodes = 5",
        ),
        (
            "protocol = \"raft\"\nnodes = 3\n[[faults]]\non = [\"leads\"]\ncrash = \"n1\"\n",
            "this key takes one value, not a list",
            "remove the brackets",
        ),
    ] {
        room.write("slip.toml", format!("{head}{rest}"));
        let said = room.run("run slip.toml").refused();
        assert!(said.err.contains(message) && said.err.contains(help), "{}", said.err);
    }
}

//! What a report on servers shows of the cause of a failure.

use crate::phases::{SET, SHORT, first};
use crate::servers::{ALLOW, POWER_CUT, room, run};
use crate::{Test, has, tests};

pub fn all() -> Vec<Test> {
    tests![
        Native an_error_is_quoted_instead_of_the_banner,
        Native a_story_has_the_lines_with_the_value_and_none_of_the_setup,
        Native long_equal_events_are_folded,
        Native long_a_dump_has_all_calls_and_whole_packets,
        Native long_a_thread_that_never_waits_is_named,
    ]
}

fn an_error_is_quoted_instead_of_the_banner() {
    let (room, script) =
        (room(), first("echo Welcome; seq 20; echo [ERROR] no quorum; seq 20; exit 1"));
    let said = run(&room, "", &[&script]).ended(3).out;
    has(&said, &["[ERROR] no quorum"]);
    assert!(!said.contains("Welcome"), "{said}");
    let log =
        room.files("failures").into_iter().find(|file| file.ends_with(".log")).expect("a log");
    has(&room.read(&format!("failures/{log}")), &["Welcome"]);
}

fn a_story_has_the_lines_with_the_value_and_none_of_the_setup() {
    let script = first("echo Rolling back; echo Warning: cannot set maximum open files");
    let more = "server.setup = 'echo error in the setup; sleep 0.1'\nserver.highlight = 'Rolling'";
    let said = run(&room(), "no-sync", &[SHORT, SET, POWER_CUT, &script, more]).ended(1).out;
    let lost =
        said.split(" lacks ").nth(1).and_then(|rest| rest.split('.').next()).expect("an element");
    has(
        &said,
        &[
            "acknowledged writes were lost",
            &format!("stored {lost} "),
            "n1 | Rolling back (2 times",
        ],
    );
    for noise in ["\"ts\"", "in the setup", "open files"] {
        assert!(!said.contains(noise), "{said}");
    }
}

fn long_equal_events_are_folded() {
    let script = first("mkdir once || exit 1; sync");
    let said = run(&room(), "", &["server.on-exit = 'restart'", &script, POWER_CUT]).ended(1).out;
    has(&said, &["n1 crashes", "times, until"]);
    assert_eq!(said.matches("the server of n1 has exited").count(), 1, "{said}");
}

fn long_a_dump_has_all_calls_and_whole_packets() {
    let request = r#"printf "POST /7 HTTP/1.1\r\nHost: shop\r\n\r\n" | cat > /dev/tcp/n1/7000"#;
    let command = format!("server.commands = [{{ on = 'n2', run = '''bash -c '{request}' ''' }}]");
    let room = room();
    run(&room, "", &[SHORT, &command]).ended(0);
    room.run(&format!("{ALLOW} replay s.toml --seed 0 --dump d --calls --trace t.jsonl")).ended(0);
    has(&room.read("d/n1.calls"), &["fdatasync(", "/data/log", "accept4("]);
    has(&room.read("d/n2.packets"), &[r"Host: shop\r\n"]);
    has(&room.read("t.jsonl"), &["POST /7"]);
}

fn long_a_thread_that_never_waits_is_named() {
    let changes = [SHORT, "nodes = 1\nserver.processors = 1", &first("while :; do umask 22; done")];
    let said = run(&room(), "", &changes).ended(3).out;
    has(&said, &["limit of work", "thread \"", "look for an endless loop"]);
    assert!(!said.contains("processors = 1"), "{said}");
}

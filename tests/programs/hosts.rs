//! What a run must not take from its host, and what it must do like the host.

use crate::sandbox::Room;
use crate::{Test, has, tests};
use serde_json::Value;
use std::path::PathBuf;

pub fn all() -> Vec<Test> {
    tests![
        Native the_search_of_the_loader_changes_no_run,
        Native an_unused_runtime_changes_no_run,
        Collection long_a_plain_container_has_the_same_addresses,
        Native a_service_that_cannot_start_is_given_up,
        Collection long_the_first_exit_is_shown_at_once_and_other_services_get_a_minute,
        Native long_a_template_can_stop_the_faults,
        Native long_a_limit_of_cpu_time_is_a_setting,
        Collection long_shared_ports_and_mapped_files_are_those_of_linux,
    ]
}

const IDLE: &str = "args = ['-c', 'sleep 999']\nready = 'at-once'";

fn run(room: &Room, server: &str, env: &[(&str, &str)], code: i32) -> Value {
    let head = "title = 'A'\nprotocol = 'server'\nnodes = 1\nduration = '20s'\nclients.count = 0";
    room.write("checked", crate::CHECKED);
    room.write("s.toml", format!("{head}\n[server]\nbin = 'sh'\n{server}"));
    let words = ["--allow=sh", "run", "s.toml", "--seed=0", "--format=json"];
    room.run_with(env!("CARGO_BIN_EXE_splitbrain").as_ref(), &words, env).ended(code).json()
}

fn the_search_of_the_loader_changes_no_run() {
    // No processor has the first feature, so hiding it changes nothing.
    let [here, older] = ["AVX9", "AVX2"].map(|hidden| {
        let env = format!(
            "LD_LIBRARY_PATH = '/usr/local', GLIBC_TUNABLES = 'glibc.cpu.hwcaps=-{hidden}'"
        );
        run(
            &Room::new(),
            &format!("{IDLE}\ntest = {{ finally = '. ./checked; date +%N', env = {{ {env} }} }}"),
            &[],
            0,
        )
    });
    assert_eq!(here["digest"].as_str().unwrap(), older["digest"]);
}

fn an_unused_runtime_changes_no_run() {
    let (room, tools) = (Room::new(), Room::new());
    std::fs::copy("/bin/false", tools.path("node")).unwrap();
    let longer = format!("{}:/usr/bin:/bin", tools.path("").display());
    let with = |path, test, code| {
        run(
            &room,
            &format!("{IDLE}\ntest.finally = '. ./checked; {test}'"),
            &[("PATH", path)],
            code,
        )
    };
    let [one, other] = ["/usr/bin:/bin", &longer].map(|path| with(path, "env date +%N", 0));
    assert_eq!(one["digest"].as_str().unwrap(), other["digest"]);
    room.write("check.sh", "node --version");
    with(&longer, "sh check.sh", 1);
}

fn compile(room: &Room, name: &str, flags: &[&str]) -> PathBuf {
    let source = crate::root().join(format!("tests/programs/hosts/{name}.c"));
    let words = [source.to_str().unwrap(), "-Wall", "-Wextra", "-Werror", "-o", name];
    room.run_with("cc".as_ref(), &[&words, flags].concat(), &[]).ended(0);
    room.path(name)
}

/// A program that runs a command for which this system call fails.
pub fn container(room: &Room, refused: &str) -> PathBuf {
    compile(room, "container", &[&format!("-DREFUSED=SYS_{refused}")])
}

fn long_a_plain_container_has_the_same_addresses() {
    let room = Room::new();
    let container = container(&room, "personality");
    let head = "title = 'A'\nprotocol = 'server'\nnodes = 1\nduration = '1s'\nclients.count = 0";
    // The second run of the program comes from the simulated disk, where Linux loads only its loader.
    room.write("checked", crate::CHECKED);
    let test = ". ./checked; ./addresses > a; cp addresses copy; ./copy > b; sync a b";
    room.write("s.toml", format!("{head}\n[server]\nbin = 'sh'\n{IDLE}\ntest.finally = '{test}'"));
    let words =
        [crate::sandbox::SPLITBRAIN, "--allow=sh", "run", "s.toml", "--seed=0", "--format=json"];
    for flag in ["-pie", "-no-pie"] {
        compile(&room, "addresses", &["-fPIC", flag]);
        let outside = room.run_words(&words[1..]).ended(0).json();
        let inside = room.run_with(&container, &words, &[]).ended(0).json();
        assert_eq!(inside["digest"].as_str().unwrap(), outside["digest"], "{flag}");
    }
}

fn a_service_that_cannot_start_is_given_up() {
    let server = "args = ['-c', 'echo certificate is not yet valid; exit 1']\non-exit = 'restart'";
    has(
        &run(&Room::new(), server, &[], 3).to_string(),
        &["code 1 at its start", "2025-01-01; set `server.date`"],
    );
}

fn long_the_first_exit_is_shown_at_once_and_other_services_get_a_minute() {
    let room = Room::new();
    let asks = "/usr/bin/python3 -S -c 'import socket; socket.create_connection((\"db\", 80))'";
    let keys = ["duration = '200s'", "server.on-exit = 'restart'", "server.ready = 'go'"];
    let service = format!("test $1 != web-1 || {{ {asks}; exit 7; }}; echo go");
    let said = crate::applications::run(&room, &service, &keys).ended(3);
    assert_eq!(
        said.err.matches("web-1 exited with code 7 at its start, and starts again").count(),
        1
    );
    has(&said.err, &["ConnectionRefusedError"]);
    let lasted = room.run("--allow sh replay last --format json").ended(3).json()["lasted"].clone();
    let lasted: sim_core::Span = lasted.as_str().unwrap().parse().unwrap();
    assert!((60..62).contains(&(lasted.0 / 1_000_000_000)), "{lasted}");
}

fn long_a_limit_of_cpu_time_is_a_setting() {
    let server = "args = ['-c', 'while :; do n=$((n + 1)); done']\ncpu-limit = '1s'";
    has(
        &run(&Room::new(), server, &[], 3).to_string(),
        &["for 1 s of CPU time", "raise `cpu-limit`"],
    );
}

fn long_shared_ports_and_mapped_files_are_those_of_linux() {
    let room = crate::room_with("tests/programs/hosts");
    room.run_with("python3".as_ref(), &["linux.py"], &[]).ended(0);
    assert_eq!(
        run(&room, &format!("{IDLE}\ntest.finally = '. ./checked; python3 linux.py'"), &[], 0)["verdict"],
        "holds"
    );
}

fn long_a_template_can_stop_the_faults() {
    let room = Room::new();
    room.write(
        "suite/singleton_driver_a",
        "#!/bin/sh\n. ./checked; sleep 3; \"$ANTITHESIS_STOP_FAULTS\" 4",
    );
    room.run_with("chmod".as_ref(), &["+x", "suite/singleton_driver_a"], &[]).ended(0);
    let faults =
        [6, 10, 14].map(|at| format!("[[faults]]\nat = '{at}s'\nkill = 'n1'\nfor = '3s'\n"));
    run(&room, &format!("{IDLE}\ntest.template = 'suite'\n{}", faults.concat()), &[], 0);
    let replayed = room.run("--allow sh replay s.toml --seed 0 --format json").json();
    // The driver starts at 5 s. It shortens the first fault to 2 s, and prevents the second one.
    assert_eq!(
        replayed["counts"]["fault-time"].as_u64().map(|time| time / 1_000_000_000),
        Some(5),
        "{replayed}"
    );
}

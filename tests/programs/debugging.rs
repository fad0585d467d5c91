//! From a failure to a checked fix, with the example of the guide: other folders, commands, stacks, core files and gdb.

use crate::sandbox::{Room, SPLITBRAIN, Said};
use crate::{Test, compose, has, room_with, tests};
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

pub fn all() -> Vec<Test> {
    tests![
        Collection long_a_failure_replays_in_another_folder_and_names_an_edited_module,
        Collection long_a_command_changes_only_a_copy,
        Collection a_crash_and_a_deadlock_name_their_lines,
        Collection long_nearby_runs_catch_a_fix_that_only_moves_a_race,
        Native long_shrink_turns_a_lucky_time_into_a_crash_point,
        Native long_a_command_runs_in_the_image_and_an_edited_mount_is_named,
        Gdb long_gdb_finds_the_racing_line_and_opens_a_core_file,
        Gdb long_gdb_shows_the_address_of_a_crash,
        Gdb long_gdb_follows_a_restart_takes_an_interrupt_and_can_be_killed,
        Gdb long_a_debugger_stops_once_before_a_step_of_a_model,
    ]
}

const UNCHANGED: &str = "The inspection did not change the run";
const ALLOW: [&str; 6] = ["--allow", "./seats", "--allow", "sh", "--allow", "/usr/bin/python3"];

/// `more` are words with blanks.
fn sb(room: &Room, words: &str, more: &[&str]) -> Said {
    room.run_words(&Vec::from_iter(
        ALLOW.into_iter().chain(words.split(' ')).chain(more.iter().copied()),
    ))
}

fn shell(room: &Room, command: &str) -> Said {
    room.run_with("sh".as_ref(), &["-ec", command], &[("SB", SPLITBRAIN)])
}

fn build(room: &Room, fix: u32) {
    shell(room, &format!("cc -g -Wall -Wextra -Werror -DFIX={fix} seats.c -o seats -pthread"))
        .ended(0);
}

/// The example, with this code before the lock.
fn seats(code: &str) -> Room {
    let (room, lock) = (room_with("examples/servers/seats"), "pthread_mutex_lock(&counter);");
    room.write("seats.c", room.read("seats.c").replace(lock, &format!("{code} {lock}")));
    build(&room, 0);
    room
}

/// A scenario with one service, which runs this script of the shell.
fn with_script(room: &Room, script: &str, keys: &str) {
    room.write("s.toml", format!(
        "title = 'A test'\nprotocol = 'server'\nduration = '1s'\nsettle = '4s'\nseed = 0\n{keys}\n\
         [server.groups.db]\nbin = 'sh'\nready = 'at-once'\nargs = ['-c', '''{script}''']"
    ));
}

fn long_a_failure_replays_in_another_folder_and_names_an_edited_module() {
    let room = Room::new();
    // All that differs between two folders reaches the disk, and so the digest.
    let main = "#!/usr/bin/python3\nimport os, part\nfile = os.stat(__file__)\n\
                seen = [os.path.realpath(__file__), os.getcwd(), file.st_mtime, file.st_mode, os.listdir('.')]\n\
                open('/dev/shm/s', 'w').write(repr(seen) + open(os.path.abspath('../above')).read() + part.TEXT)\n\
                exit(9)";
    for (name, text) in [("a/p/main.py", main), ("a/p/part.py", "TEXT = 'a'"), ("a/above", "text")]
    {
        room.write(name, text);
    }
    with_script(&room, "echo {here} > here; sleep 100", "server.test.finally = './main.py'");
    let first =
        shell(&room, "cd a/p; mv ../../s.toml .; chmod 755 main.py; $SB --allow sh run s.toml");
    has(&first.ended(1).out, &["exited with code 9"]);
    let copy = "mkdir -p b/c/d; mv a/above b/c/d; mv a/p b/c/d/longer; cd b/c/d/longer; chmod 775 main.py; \
                touch -d yesterday main.py; /usr/bin/python3 -m compileall -q .";
    shell(&room, copy).ended(0);
    let replay = || shell(&room, "cd b/c/d/longer; $SB --allow sh replay last").ended(1).out;
    let same = replay();
    assert!(!same.contains("differs from the recorded"), "{same}");
    room.write("b/c/d/longer/part.py", "TEXT = 'a'\n");
    has(
        &shell(&room, "cd b/c/d/longer; $SB --allow sh replay last --dump d").err,
        &["`part.py` has changed since"],
    );
    assert!(room.path("b/c/d/longer/d/test.exit.core").exists());
    room.write("b/c/d/longer/part.py", "TEXT = 'other'");
    has(
        &replay(),
        &[
            "differs from the recorded one: `part.py` has changed.",
            "How it happened",
            "--on db --gdb",
        ],
    );
}

fn long_a_command_changes_only_a_copy() {
    let room = Room::new();
    let sql = "import sqlite3, sys\nprint(sqlite3.connect('d', isolation_level=None).execute(sys.argv[1]).fetchall())";
    room.write("sql.py", sql);
    let script = "cp {here}/sql.py .; /usr/bin/python3 sql.py 'CREATE TABLE IF NOT EXISTS t (x)'; sync; \
                  echo unsynced > new; sleep 100";
    with_script(&room, script, "faults = [{ at = '600ms', crash = 'db', for = '300ms' }]");
    let drop = ["/usr/bin/python3 sql.py 'DROP TABLE t' && cat new"];
    let out = sb(&room, "replay s.toml --on db --at 400ms,500ms,700ms --exec", &drop).ended(0).out;
    let digest = sb(&room, "replay s.toml --format json", &[]).ended(0).json()["digest"].clone();
    has(
        &out,
        &[
            "at 0.400s [] unsynced",
            "at 0.500s [] unsynced",
            "only its disk) [] cat: new: No such file",
        ],
    );
    has(&out, &[UNCHANGED, digest.as_str().expect("a digest")]);
    for (time, has_file) in [("500ms", true), ("700ms", false)] {
        sb(&room, &format!("replay s.toml --dump {time} --at {time}"), &[]).ended(0);
        assert_eq!(room.path(&format!("{time}/db/data/new")).exists(), has_file);
    }
    for (options, error) in [
        ("--on bd --exec ls", "no such node; write one of: db"),
        ("--on db --exec ls --at 1h", "this run ends at"),
        ("--on db --gdb=no-such-gdb", "apt install gdb"),
        ("--on db --set exec=ls --dump d", "exec"),
    ] {
        has(&sb(&room, &format!("replay s.toml {options}"), &[]).ended(2).err, &[error]);
    }
}

fn a_crash_and_a_deadlock_name_their_lines() {
    for (code, parts) in [
        (
            "*(volatile int *)0 = 1",
            ["got SIGSEGV, in sell (seats.c:33) < serve (seats.c:44)", "--dump DIR"],
        ),
        (
            "pthread_mutex_lock(&counter)",
            ["on office waits in futex(", "s, in pthread_mutex_lock < sell (seats.c:33)"],
        ),
    ] {
        let room = seats(&format!("if (seat == 9) {{ {code}; }}"));
        build(&room, 2);
        has(&sb(&room, "run seats.toml --seed 0", &[]).ended(1).out, &parts);
    }
}

fn long_nearby_runs_catch_a_fix_that_only_moves_a_race() {
    let room = seats("");
    sb(&room, "run seats.toml", &[]).ended(1);
    sb(&room, "shrink last --runs 3 --nearby 6 -o regressions/r.toml", &[]).ended(0);
    // The race is gone from the time of the recorded run, but not from later times.
    let later = "if (FIX == 2 || (FIX == 1 && time(NULL) % 60 < 2)) seat";
    room.write("seats.c", room.read("seats.c").replace("if (FIX == 2) seat", later));
    build(&room, 1);
    sb(&room, "run regressions/r.toml --nearby 0", &[]).ended(0);
    let out = sb(&room, "run seats.toml --seeds 1", &[]).ended(1).out;
    has(&out, &["FAILS AGAIN", "its own run passes, but", "of 6 failed before the fix"]);
    assert!(
        !sb(&room, "replay failures/nearby", &[])
            .ended(1)
            .out
            .contains("differs from the recorded")
    );
    build(&room, 2);
    has(
        &sb(&room, "run regressions/r.toml", &[]).ended(0).out,
        &["0 of 6 reruns with perturbed timing fail"],
    );
}

fn long_shrink_turns_a_lucky_time_into_a_crash_point() {
    let room = Room::new();
    let script = "if [ -e a -a ! -e b ]; then exit 3; fi; sleep 0.5; echo > a; sleep 0.008; echo > b; sleep 100";
    with_script(
        &room,
        script,
        "faults = [{ at = '505ms', kill = 'db', for = '100ms' }]\nserver.never = ['all']",
    );
    let fails = |seed: &u32| sb(&room, &format!("run s.toml --seed {seed}"), &[]).code == Some(1);
    (0..20).find(fails).expect("a seed without delays of threads");
    sb(&room, "shrink last --nearby 4 -o r.toml", &[]).ended(0);
    has(&room.read("r.toml"), &["crash-point after", "failed = 4"]);
    // With another name, the point is gone, but the mistake is not.
    room.write("r.toml", room.read("r.toml").replace("-e a", "-e c").replace("> a", "> c"));
    sb(&room, "run r.toml --nearby 0", &[]).ended(3);
    has(&sb(&room, "run r.toml", &[]).ended(1).out, &["BROKEN r.toml", "FAILS AGAIN"]);
}

fn long_a_command_runs_in_the_image_and_an_edited_mount_is_named() {
    let room = compose::room();
    room.write("own/app.yml", "a: 1");
    compose::run(
        &room,
        &["web: { APP, user: app }"],
        "cp /own/app.yml /dev/shm; sleep 8; exit 3",
        &[],
    )
    .ended(1);
    let exec = |at| {
        [
            "--allow",
            "compose.yaml",
            "replay",
            "last",
            "--on=web",
            "--exec",
            "id -un; cat a",
            "--at",
            at,
        ]
    };
    has(&room.run_words(&exec("1s")).ended(1).out, &["web at 1.000s app old", UNCHANGED]);
    room.write("own/app.yml", "a: 22");
    has(
        &room.run("--allow compose.yaml replay last").ended(1).out,
        &["recorded one: `own/app.yml` has changed."],
    );
}

fn long_gdb_finds_the_racing_line_and_opens_a_core_file() {
    let room = seats("");
    sb(&room, "run seats.toml", &[]).ended(1);
    let script = "dprintf seats.c:38, \"sold %d\\n\", seat\nbreak seats.c:33 if seat == 0\ncontinue\ndelete 2\n\
                  next\nwatch overbooked\ncontinue\nprint owners[seat]\ninfo threads\ncontinue\nset var overbooked = 0";
    room.write("script", script);
    let Said { out, err, .. } =
        sb(&room, "replay last --on office --gdb --at 0s --gdb-script script", &[]).ended(2);
    has(
        &out,
        &[
            "35 FILE *tickets",
            "New value = 1 sell () at seats.c:39",
            "$1 = 2",
            "Target Id",
            UNCHANGED,
        ],
    );
    has(&err, &["reports the violation of", "gdb can only read"]);
    has(
        &sb(&room, "replay last --dump d", &[]).ended(1).out,
        &["gdb seats d/office.rule.core", UNCHANGED],
    );
    let sold = Vec::from_iter(out.lines().filter_map(|line| line.strip_prefix("sold ")));
    assert_eq!(sold, Vec::from_iter(room.read("d/office/data/tickets").split_whitespace()));
    let core = shell(
        &room,
        "DEBUGINFOD_URLS= gdb -batch -ex bt -ex 'print overbooked' seats d/office.rule.core",
    );
    has(&core.ended(0).out, &["sell () at seats.c:39", "$1 = 1"]);
    // Each thread has reserved 8 MiB for its stack alone.
    assert!(room.path("d/office.rule.core").metadata().expect("a file").len() < 6 << 20);
}

fn long_gdb_follows_a_restart_takes_an_interrupt_and_can_be_killed() {
    let room = seats("");
    let faults = "faults = [{ at = '100ms', kill = 'office', for = '50ms' }]\nseed = 0\n";
    let scenario =
        room.read("seats.toml").replace("seeds    = 10", faults).replace("\"2s\"", "\"10s\"");
    room.write("seats.toml", scenario + "allowed-codes = [1]");
    build(&room, 2);
    let script =
        "break listen\ncontinue\ndprintf sell, \"sells\\n\"\ncontinue\ndelete\nshell kill -9 $PPID";
    room.write("script", script);
    let mut command = Command::new(SPLITBRAIN);
    command
        .args(ALLOW)
        .args("replay seats.toml --on office --gdb --at 50ms --gdb-script script".split(' '));
    let piped = command.current_dir(room.path("")).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = piped.spawn().expect("it starts");
    let mut lines =
        BufReader::new(child.stdout.take().expect("a pipe")).lines().map_while(Result::ok);
    assert!(lines.any(|line| line == "sells"));
    let children = std::fs::read_to_string(format!("/proc/{0}/task/{0}/children", child.id()))
        .expect("a list");
    let name = |id: &str| std::fs::read_to_string(format!("/proc/{id}/comm")).ok();
    let gdb = children
        .split(' ')
        .find(|id| name(id).is_some_and(|name| name == "gdb\n"))
        .expect("gdb runs");
    // A terminal sends it to both.
    shell(&room, &format!("kill -INT {gdb} {}", child.id())).ended(0);
    has(&Vec::from_iter(lines).join(" "), &["SIGINT", UNCHANGED]);
    let errors = child.wait_with_output().expect("it ends").stderr;
    has(&String::from_utf8_lossy(&errors), &["takes the place", "gdb has ended with signal: 9"]);
    assert_eq!(children.split_whitespace().find_map(name), None);
}

fn long_a_debugger_stops_once_before_a_step_of_a_model() {
    let gdb = "DEBUGINFOD_URLS= gdb -batch -ex 'rbreak splitbrain_breakpoint' -ex run -ex 'print $rdi' -ex continue \
               --args $SB replay raft/minority-leader --seed 1 --step 300";
    has(
        &shell(&Room::new(), gdb).ended(0).out,
        &["$1 = 300 The nodes before step 300 n1", "exited normally"],
    );
}

fn long_gdb_shows_the_address_of_a_crash() {
    let room = seats("*(volatile int *)(0x1230L + sizeof seat) = 1;");
    room.write("script", "monitor address");
    let live = sb(&room, "replay seats.toml --seed 0 --on office --gdb --gdb-script script", &[]);
    has(&(live.out + &live.err), &["0x1234"]);
    sb(&room, "replay seats.toml --seed 0 --dump d", &[]);
    let core =
        shell(&room, "DEBUGINFOD_URLS= gdb -batch -ex 'p $_siginfo' seats d/office.crash.core");
    has(&core.out, &["si_addr = 0x1234"]);
}

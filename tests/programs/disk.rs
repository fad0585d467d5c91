//! The rules and faults of the disk, and crash points.

use crate::applications::{run, write};
use crate::sandbox::Room;
use crate::{Test, has, tests};

pub fn all() -> Vec<Test> {
    tests![
        Native long_a_failure_says_what_was_lost_and_shrink_tries_ext4,
        Native long_a_sync_after_a_failed_one_stores_nothing,
        Native long_damage_hits_a_file_of_its_pattern_and_shows_after_a_kill,
        Native slow_all_crash_points_are_tried_and_a_shrunk_failure_names_its_own,
        Native a_repair_runs_before_each_later_start,
        Collection a_store_behind_a_mapped_file_and_unaligned_direct_writes_fail,
        Collection long_each_open_file_learns_of_a_failed_sync_once,
        Native a_fault_that_no_call_meets_and_untried_points_are_not_judged,
        Nothing models_refuse_what_is_for_files,
    ]
}

const POWER_CUT: &str = "faults = [{ at = '2s', crash = 'db', for = '1s' }]";

/// A service that does this work once, and demands at each later start that `a` has the line `new`.
fn once(work: &str) -> String {
    format!(
        "if [ -e seen ]; then rule always $(grep -qx new a && echo true || echo false) kept
        else : > seen; sync; {work}; fi"
    )
}

fn long_a_failure_says_what_was_lost_and_shrink_tries_ext4() {
    let (room, posix, service) =
        (Room::new(), "server.file-system = 'posix'", once("echo new > a; sync a"));
    let parts = [
        "has lost `data/a` (2s old; the directory `data` was not synced)",
        "POSIX, which are weaker than those of ext4",
    ];
    write(&room, &service, &[POWER_CUT, "nemesis = { swarm = true, kinds = ['delay'] }"]);
    // Seed 0 loses nothing, but these nodes send no message that could be delayed.
    room.run("--allow sh run s.toml --seed 0").ended(3);
    has(&room.run("--allow sh run s.toml --seed 1").ended(1).out, &parts);
    for rules in [posix, "server.journal = false"] {
        has(&run(&room, &service, &[POWER_CUT, rules]).ended(1).out, &parts);
    }
    for rules in ["", "server.journal = true"] {
        run(&Room::new(), &service, &[POWER_CUT, rules]).ended(0);
    }
    let said = run(&room, &once("echo new > a; sync ."), &[POWER_CUT, posix]).ended(1);
    has(&said.out, &["(4 bytes, up to 2s old; the file was not synced)"]);

    for (commands, needs_posix) in [("echo new > a; sync a", true), ("echo new > a; sync .", false)]
    {
        let room = Room::new();
        run(&room, &once(commands), &[POWER_CUT, posix]).ended(1);
        room.run("--allow sh shrink last --runs 14 -o small.toml").ended(0);

        let small = room.read("small.toml");
        assert_eq!(small.contains("posix"), needs_posix, "{small}");
        has(&small, &[r#"never = ["all"]"#]);
    }
}

fn long_a_sync_after_a_failed_one_stores_nothing() {
    let faults = "faults = [{ at = '0.5s', io-error = 'db', for = '1s' }, { at = '3s', crash = 'db', for = '1ms' }]";
    let wrong = once("sleep 1; echo new > a; until sync a .; do sleep 1; done");
    has(
        &run(&Room::new(), &wrong, &[faults]).ended(1).out,
        &["Input/output error", "its sync had failed"],
    );
    run(&Room::new(), &once("sleep 1; until echo new > a; sync a .; do sleep 1; done"), &[faults])
        .ended(0);
}

fn long_damage_hits_a_file_of_its_pattern_and_shows_after_a_kill() {
    let service = once("echo new > a; echo other > b; sync");
    for (pattern, code, part) in [
        ("a*", 1, "of `data/a`, in which a bit has flipped"),
        ("b", 0, "HOLDS"),
        ("c", 3, "no such file"),
    ] {
        let damage = format!("{{ at = '1s', damage = {{ nodes = 'db', files = '{pattern}' }} }}");
        let faults = format!("faults = [{damage}, {{ at = '2s', kill = 'db', for = '1s' }}]");
        has(
            &run(&Room::new(), &service, &[&faults, "expect.holds = ['kept']"]).ended(code).out,
            &[part],
        );
    }
}

fn slow_all_crash_points_are_tried_and_a_shrunk_failure_names_its_own() {
    let (room, changes) =
        (Room::new(), ["nemesis.crash-points = 'all'", "server.files.a = 'first'"]);
    let service = |mistake: &str| {
        format!(
            "[ -s a ] || rule always false kept
            while [ $1 = db ] && sleep 0.03; do echo new > a.$$; sync a.$$; {mistake} mv a.$$ a; sync .; done"
        )
    };
    write(&room, &service(""), &changes);
    has(
        &room.run("--allow sh run s.toml --seeds 2 --strict").ended(0).out,
        &["tried at all 10 crash points"],
    );
    has(&run(&room, &service("rm -f a;"), &changes).ended(1).out, &["at the crash point `"]);
    room.run("--allow sh shrink last --runs 40 --nearby 1 -o small.toml").ended(0);
    let small = room.read("small.toml");
    assert_eq!(small.matches("\"crash-point ").count(), 1, "{small}");
    // Until the folder is synced, a torn crash can keep the removal without the new name.
    let points = ["after remove a", "before rename a.*", "after rename a.*", "before sync ."];
    assert!(points.iter().any(|point| small.contains(&format!("{point} in db"))), "{small}");
    room.run("--allow sh run small.toml").ended(1);
}

fn a_repair_runs_before_each_later_start() {
    run(
        &Room::new(),
        &once("test -e a && exit"),
        &[POWER_CUT, "server.repair = 'echo new > a; false'"],
    )
    .ended(0);
}

fn a_store_behind_a_mapped_file_and_unaligned_direct_writes_fail() {
    let mapped = "m = mmap.mmap(f, 0); os.ftruncate(f, 1); m[5000] = 1; os.fsync(f)";
    for (action, part) in [(mapped, "SIGBUS"), ("os.write(f, b'1')", "Invalid argument")] {
        let open = "f = os.open('a', os.O_RDWR | os.O_CREAT | os.O_DIRECT); os.ftruncate(f, 8192)";
        let service =
            format!("sleep 2; /usr/bin/python3 -Sc \"import mmap, os; {open}; {action}\" || exit");
        has(&run(&Room::new(), &service, &[]).ended(1).out, &[part]);
    }
}

fn long_each_open_file_learns_of_a_failed_sync_once() {
    let room = Room::new();
    let program = [
        "import ctypes, os",
        "a, b = (os.open('a', os.O_RDWR | os.O_CREAT) for _ in 'ab'); os.write(a, b'1')",
        "sync = ctypes.CDLL(None).fsync",
        "assert [sync(a), sync(a), sync(os.open('a', 0)), sync(b), sync(b)] == [-1, 0, 0, -1, 0]",
    ];
    let service = format!(
        "sleep 2; /usr/bin/python3 -Sc \"{}\" || rule always false once",
        program.join("; ")
    );
    run(&room, &service, &["faults = [{ at = '1s', io-error = 'all' }]"]).ended(0);
    run(&room, &service, &[]).ended(1);
}

fn a_fault_that_no_call_meets_and_untried_points_are_not_judged() {
    for (line, part) in [
        (
            "faults = [{ at = '1ms', io-error = { nodes = 'db', files = 'b' } }]",
            "no such file was synced",
        ),
        ("nemesis.crash-points = 'all'", "no run tested all crash points"),
    ] {
        let room = Room::new();
        write(&room, "sleep 3; echo new > a; sync a", &[line]);
        has(&room.run("--allow sh run s.toml").ended(3).out, &[part]);
    }
}

fn models_refuse_what_is_for_files() {
    for (line, part) in [
        ("nemesis.crash-points = 'all'", "raft has no crash points"),
        ("faults = [{ at = '1s', damage = 'n1' }]", "no file to damage"),
        ("faults = [{ at = '1s', io-error = 'n1' }]", "cannot take the fault `io-error`"),
    ] {
        let room = Room::new();
        room.write(
            "s.toml",
            format!("title = 'A test'\nprotocol = 'raft'\nnodes = 3\nduration = '2s'\n{line}"),
        );
        has(&room.run("run s.toml").ended(2).err, &[part]);
    }
}

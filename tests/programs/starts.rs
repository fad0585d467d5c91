//! Tapes and copies save executions of servers, and change no run.

use crate::applications::write;
use crate::sandbox::{Room, SPLITBRAIN, Said};
use crate::servers::{ALLOW, POWER_CUT, room, run};
use crate::{Test, has, tests};
use std::collections::BTreeSet;

pub fn all() -> Vec<Test> {
    tests![
        Native long_a_failing_seed_is_executed_twice_whatever_is_shown_of_it,
        Native a_stored_failure_is_executed_once_whatever_is_shown_of_it,
        Native long_stored_answers_count_only_for_the_stored_run,
        Native long_an_application_starts_once_unless_its_start_has_faults,
        Native long_a_seed_gives_the_same_run_with_and_without_copies,
        Native long_starts_vary_and_so_does_all_after_them,
        Native long_no_result_on_metrics_rests_on_a_shared_start,
        Native variants_that_differ_only_in_a_file_share_nothing,
        Native long_shrinking_continues_from_copies_with_the_same_result,
        Native long_randomness_in_a_start_is_found,
    ]
}

/// Runs a command with this many MiB for copies.
fn with_copies(room: &Room, max: &str, words: &str) -> Said {
    let words = Vec::from_iter(ALLOW.split(' ').chain(words.split(' ')));
    room.run_with(SPLITBRAIN.as_ref(), &words, &[("SPLITBRAIN_COPIES", max)])
}

fn long_a_failing_seed_is_executed_twice_whatever_is_shown_of_it() {
    let room = room();
    run(&room, "no-sync", &["clients.load = 'g-set'", POWER_CUT]).ended(1);
    let all = "run s.toml --seed 0 --report p.html --export pcap=p.pcap --export jepsen-edn=h.edn --junit j.xml -v";
    has(
        &with_copies(&room, "0", all).ended(1).err,
        &["Executions: 2 from the beginning, 0 from a copy"],
    );
    let family =
        with_copies(&room, "500", "run s.toml --seeds 65..74 -j 1 --failures new -v").ended(1);
    has(&family.out, &["all 9 runs failed"]);
    has(&family.err, &["Executions: 2 from the beginning, 8 from a copy"]);
}

const ONCE: &str = "Executions: 1 from the beginning, 0 from a copy";

fn a_stored_failure_is_executed_once_whatever_is_shown_of_it() {
    let room = Room::new();
    let keys = ["faults = [{ at = '1s', kill = 'db', for = '1s' }]"];
    write(&room, "echo $1 > name; sleep 2; rule always false 'a rule'", &keys);
    room.run("--allow sh run s.toml").ended(1);
    let replayed = room.run("--allow sh replay last -v").ended(1);
    has(&replayed.err, &[ONCE]);
    let words = ["--allow=sh", "replay", "last", "--on=web-2", "--exec=cat name", "--at=1s", "-v"];
    let executed = room.run_words(&words).ended(1);
    has(&executed.err, &[ONCE]);
    has(&executed.out, &["--- web-2 at 1.000s web-2 ---", "The inspection did not change the run"]);
    has(&room.run("--allow sh replay last --dump out -v").ended(1).err, &[ONCE]);
    assert_eq!(room.read("out/web-2/data/name"), "web-2\n");

    // The first execution is another run now, so nothing of it may remain.
    write(&room, "echo new > name; sleep 3; rule always false 'a rule'", &keys);
    let changed = room.run("--allow sh replay last --dump new").ended(1);
    has(&changed.out, &["This run differs from the recorded one", "The logs and files at 3."]);
    assert_eq!(room.read("new/web-2/data/name"), "new\n");
}

fn long_stored_answers_count_only_for_the_stored_run() {
    let room = Room::new();
    let keys = [
        "faults = [{ at = '0.5s', cut = 'db | rest', for = '1s' }]",
        "server.test.drivers = 'sh driver.sh'",
    ];
    // It fails before it has ever passed, so a rehearsal must show whether it can pass.
    write(&room, "", &keys);
    room.write("driver.sh", "test -e tried || { touch tried; exit 1; }");
    room.run("--allow sh run s.toml").ended(1);
    has(&room.run("--allow sh replay last -v").ended(1).err, &[ONCE]);
    room.write("driver.sh", "echo never > tried; exit 1");
    room.run("--allow sh replay last").ended(3);
}

fn long_an_application_starts_once_unless_its_start_has_faults() {
    let room = Room::new();
    let swarm = "nemesis = { swarm = true, kinds = ['kill'] }";
    write(&room, "", &[swarm]);
    let shared = room.run("--allow sh run s.toml --seeds 128..148 -j 1 -v").ended(0).err;
    has(&shared, &["Executions: 3 from the beginning, 19 from a copy"]);

    let service = "test -e begun && ! test -e ended && rule always false 'no half start'
        touch begun; sleep 2; touch ended; echo go";
    let (safe, early) = ("server.first-start = 'safe'", "server.faults-at-start = true");
    for (key, code) in [(safe, 0), ("", 1), (early, 1)] {
        write(&room, service, &[swarm, "server.ready = 'go'", key]);
        room.run("--allow sh run s.toml --seeds 8").ended(code);
    }
}

fn long_a_seed_gives_the_same_run_with_and_without_copies() {
    let room = room();
    let changes = [
        "nemesis = { swarm = true, every = '200ms..1s' }",
        "server.setup = 'head -c 9 /dev/urandom > id'",
    ];
    run(&room, "", &changes).ended(0);
    let json = |max, jobs| {
        with_copies(&room, max, &format!("run s.toml --seeds 4..20 --format json -j {jobs}"))
            .ended(0)
    };
    let (cold, copied) = (json("0", 2), json("500", 1));
    assert_eq!([&cold.out; 3], [&copied.out, &json("500", 3).out, &json("1", 1).out]);
    has(
        &with_copies(&room, "500", "run s.toml --seeds 4..10 -j 1 --twice -v").ended(0).err,
        &["8 from the beginning, 6 from a copy"],
    );
}

fn long_starts_vary_and_so_does_all_after_them() {
    let (room, dice) = (Room::new(), "$(od -An -N4 -tx4 /dev/urandom)");
    let service = format!(
        "if [ $1 = db ]; then rule always true \"early{dice}\"; echo go; sleep 1; rule always true \"late{dice}\"; fi"
    );
    for (max, starts) in [(32, 1), (2, 4), (1, 8)] {
        write(
            &room,
            &service,
            &["server.groups.db.ready = 'go'", &format!("server.seeds-per-start = {max}")],
        );
        let out = room.run("--allow sh run s.toml --seeds 128..136").ended(0).out;
        assert_eq!(
            ["  early ", "  late "].map(|word| out.matches(word).count()),
            [starts, 8],
            "{out}"
        );
    }

    // A short search must not rest on one start.
    write(&room, &service, &["server.groups.db.ready = 'go'"]);
    let out = room.run("--allow sh run s.toml --seeds 8").ended(0).out;
    assert_eq!(out.matches("  early ").count(), 8, "{out}");
}

/// The server draws a number before it is ready, as a real one draws its election timeout.
fn long_no_result_on_metrics_rests_on_a_shared_start() {
    let room = Room::new();
    let server = |condition| {
        format!(
            "if [ $1 = db ]; then rule always {condition} \"drawn$(od -An -N4 -tx4 /dev/urandom)\"; echo go; fi"
        )
    };
    let late = "server.groups.db.ready = 'go'";

    // Each kind of limit gets a draw for each seed, unless the scenario says how many seeds share one.
    for (keys, draws) in [
        ("", 1),
        ("expect.each.faults-struck = 0", 8),
        ("expect.all.faults-struck = 0", 8),
        ("expect.each.faults-struck = 0\nserver.seeds-per-start = 4", 2),
    ] {
        write(&room, &server(true), &[late, keys]);
        let out = room.run("--allow sh run s.toml --seeds 128..136").ended(0).out;
        assert_eq!(out.matches("  drawn ").count(), draws, "{keys}: {out}");
    }

    // So does each column of a comparison, and its commands repeat its runs.
    write(&room, &server(false), &[late, "[variants.w]", late]);
    let compared = room.run("--allow sh compare s.toml --seeds 4 --format json").ended(1).json();
    for column in 0..2 {
        let broken = compared["contenders"][column]["breaches"].as_array().unwrap();
        let draws = BTreeSet::from_iter(broken.iter().map(|it| it["property"].as_str()));
        assert_eq!(draws.len(), 4, "{compared}");
        for violation in broken {
            let (_, command) = violation["replay"].as_str().unwrap().split_once(' ').unwrap();
            has(&room.run(command).ended(1).out, &[violation["property"].as_str().unwrap()]);
        }
    }
}

fn variants_that_differ_only_in_a_file_share_nothing() {
    let room = Room::new();
    let variants = [
        "server.files.f = 'true '",
        "[variants.w]",
        "server.files.f = 'false'",
        "expect.breaks = ['a rule']",
    ];
    write(&room, "rule always $(cat f) 'a rule'", &variants);
    has(
        &room.run("--allow sh run s.toml --seeds 4..8 -j 1").ended(0).out,
        &["failed in 4 of 4 runs"],
    );
}

fn long_shrinking_continues_from_copies_with_the_same_result() {
    let room = room();
    run(&room, "no-sync", &["clients.load = 'g-set'", POWER_CUT]).ended(1);
    let [cold, copied] = ["0", "500"].map(|max| {
        let shrink = format!("shrink last --nearby 1 -o {max}/small.toml -v");
        let err = with_copies(&room, max, &shrink).ended(0).err;
        assert_eq!(err.contains(" 0 from a copy"), max == "0", "{err}");
        room.read(&format!("{max}/small.toml")).replace(&format!("{max}/small"), "")
    });
    assert_eq!(cold, copied);
}

/// The host's file changes all the time, like the result of `rdrand`.
fn long_randomness_in_a_start_is_found() {
    let room = Room::new();
    write(&room, "cp ${0%/*}/changing copy; echo go", &["server.ready = 'go'"]);
    std::thread::scope(|scope| {
        let run = scope.spawn(|| room.run("--allow sh run s.toml --seeds 8..12"));
        for number in (0_u64..).take_while(|_| !run.is_finished()) {
            room.write("next", number.to_string());
            std::fs::rename(room.path("next"), room.path("changing")).unwrap();
            std::thread::sleep(std::time::Duration::from_millis(1));
        }
        has(&run.join().unwrap().ended(4).out, &["not deterministic"]);
    });
}

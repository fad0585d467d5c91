//! Thread switches between two calls: at atomic instructions, and in loops.

use crate::guests::listed;
use crate::probe::*;
use crate::world::{self, Run};
use native::{Choice, End};
use sim_core::files::FileSystem;
use std::hint::black_box;
use std::sync::Mutex;

/// Rivals wake up together, so that even a short stall lets one overtake the other.
fn await_beat() {
    must!(SYS_nanosleep, &span(10 * MS - library_now(CLOCK_MONOTONIC) % (10 * MS)), NULL);
}

/// Two threads take this step 150 times each.
fn in_two_threads(step: fn()) {
    let work = move || (0..150).for_each(|_| _ = (step(), await_beat()));
    [thread(work), thread(work)].into_iter().for_each(|it| it.join().unwrap());
}

fn run(guest: &str, seed: u64, choices: &[Choice]) -> Run {
    let mut machine = world::start(guest, seed);
    machine.choose(choices);
    world::finish(&mut machine, &mut FileSystem::default())
}

/// In how many of 8 seeds an update is lost.
fn losses(guest: &str, choices: &[Choice]) -> usize {
    let runs = (0..8).map(|seed| run(guest, seed, choices));
    runs.inspect(|it| assert_eq!(it.end, Some(End::Exited(0))))
        .filter(|it| !it.stdout.ends_with("300\n"))
        .count()
}

static TOTAL: Mutex<u32> = Mutex::new(0);
static WORD: AtomicU32 = AtomicU32::new(0);

#[inline(never)]
fn count_until_word_is(wanted: u32, max: u64) -> u64 {
    let mut rounds = 0;
    while WORD.load(SeqCst) != wanted && rounds < max {
        rounds = black_box(rounds + 1);
    }
    rounds
}

listed!(ALL:
    fn two_lock_sections() {
        in_two_threads(|| {
            let old = *TOTAL.lock().unwrap();
            *TOTAL.lock().unwrap() = old + 1;
        });
        observe!(TOTAL.lock().unwrap());
    }

    fn one_lock_section() {
        in_two_threads(|| *TOTAL.lock().unwrap() += 1);
        observe!(TOTAL.lock().unwrap());
    }

    fn load_and_store() {
        in_two_threads(|| WORD.store(WORD.load(SeqCst) + 1, SeqCst));
        observe!(WORD.load(SeqCst));
    }

    fn racing_processes() {
        let page = map(1, READ_WRITE, MAP_SHARED, -1);
        let work = || for _ in 0..150 {
            let old = load(page, 3).parse::<u32>().unwrap();
            WORD.fetch_add(1, SeqCst);
            store(page, &format!("{:03}", old + 1));
            await_beat();
        };
        store(page, "000");
        [fork(work), fork(work)].into_iter().for_each(reap);
        say(&load(page, 3));
    }

    fn counting_loop() {
        later(|| WORD.store(1, SeqCst));
        observe!(count_until_word_is(1, black_box(u64::MAX)));

        // Another thread first computes in the same code, and then waits in it.
        let other = std::thread::Builder::new().name("other".into()).spawn(|| {
            let start = library_now(CLOCK_MONOTONIC);
            count_until_word_is(black_box(2), black_box(8_000));
            assert!(library_now(CLOCK_MONOTONIC) - start < 100 * MS);
            count_until_word_is(black_box(2), black_box(u64::MAX));
        });
        must!(SYS_nanosleep, &span(200 * MS), NULL);
        WORD.store(2, SeqCst);
        other.unwrap().join().unwrap();
    }

    fn spinning_with_a_lock() {
        later(|| *TOTAL.lock().unwrap() = 1);
        while let Ok(total) = TOTAL.lock() && *total == 0 {
            (0..10).for_each(|it| _ = black_box(it));
        }
    }
);

listed!(TESTS:
    fn long_switches_find_races_between_two_calls() {
        for guest in ["two_lock_sections", "load_and_store", "racing_processes"] {
            assert_eq!(losses(guest, &[]), 0, "{guest}");
            assert!(losses(guest, &[Choice::ThreadSwitches]) >= 2, "{guest}");
        }
        assert_eq!(losses("one_lock_section", &[Choice::ThreadSwitches]), 0);
    }

    fn long_copies_keep_their_breakpoints() {
        crate::copies::compare("two_lock_sections");
        assert!(!crate::copies::compare("racing_processes").ends_with("300\n"));
    }

    fn a_spinning_thread_does_not_always_rest_inside_its_lock() {
        assert_eq!(run("spinning_with_a_lock", 0, &[]).end, Some(End::Exited(0)));
    }

    fn long_a_loop_that_counts_ends_in_the_next_run() {
        let find = || {
            let (mut machine, mut files) = (world::start("counting_loop", 0), FileSystem::default());
            (0..1_000).find_map(|it| machine.turn(world::clocks(it * 100_000), &mut files).endless_loop).unwrap()
        };
        let loops = [find(), find()];
        assert_eq!(loops[0], loops[1]);
        let [first, second] = loops.map(|it| {
            let mut machine = world::start("counting_loop", 0);
            machine.interrupt_loops(&[it]);
            world::finish(&mut machine, &mut FileSystem::default())
        });
        assert_eq!((&first, &first.end), (&second, &Some(End::Exited(0))));
    }
);

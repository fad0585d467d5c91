//! What only the simulation does: it repeats, it has limits, and it keeps guests from the host.

use crate::probe::*;
use crate::world::{self, run};
use native::{End, Machine};
use sim_core::files::FileSystem;
use std::collections::BTreeSet;
use std::hash::{BuildHasher as _, RandomState};
use std::hint::black_box;

/// Lists the guests in `ALL`, or the tests in `TESTS`.
macro_rules! listed {
    ($list:ident: $(fn $name:ident() $body:block)*) => {
        $(fn $name() $body)*
        pub const $list: &[(&str, fn())] = &[$((stringify!($name), $name)),*];
    };
}
pub(crate) use listed;

listed!(ALL:
    fn everything_that_varies() {
        let threads = [1, 2, 3].map(|number| thread(move || (0..5).for_each(|_| say(&format!("thread {number}")))));
        threads.into_iter().for_each(|thread| thread.join().unwrap());
        let (mut random, on_heap) = ([0_u64; 1], Box::new(1));
        must!(SYS_read, open(c"/dev/urandom", O_RDONLY), &mut random, 8);
        observe!(random, RandomState::new().hash_one(0), first_random_bytes(), pid());
        observe!(counter(), now(CLOCK_REALTIME), library_now(CLOCK_MONOTONIC), now(CLOCK_PROCESS_CPUTIME_ID));
        observe!(&raw const on_heap, &raw const *on_heap, status(open(&executable(), O_RDONLY)).st_ino);
    }

    fn spinning_threads() {
        static TURN: AtomicU32 = AtomicU32::new(0);
        let take_turns = |own: u32| {
            for turn in [own, own + 2] {
                while TURN.load(SeqCst) != turn {}
                nap(1);
                observe!(turn, now(CLOCK_MONOTONIC));
                TURN.store(turn + 1, SeqCst);
            }
        };
        let other = thread(move || take_turns(1));
        take_turns(0);
        other.join().unwrap();
    }

    fn long_computation() {
        thread(|| loop { nap(1) });
        // Only memory changes in this loop, so its registers repeat.
        static COUNT: AtomicI64 = AtomicI64::new(0);
        count_in_memory(&COUNT, 100_000_000);
        observe!(COUNT.load(SeqCst));
    }

    fn long_sleep() {
        let start = library_now(CLOCK_MONOTONIC);
        nap(50_000);
        observe!((library_now(CLOCK_MONOTONIC) - start) / (1_000 * MS));
    }

    fn reaching_out() {
        show!(SYS_socket, AF_INET, SOCK_STREAM, 0);
        show!(SYS_open, &*executable(), O_WRONLY);
        show!(SYS_unlink, &*executable());
        show!(SYS_open, c"/proc/self/sched", O_RDONLY);
        show!(SYS_open, c"/proc/self/../interrupts", O_RDONLY);
        show!(SYS_kill, 1, 0);
        show!(SYS_kill, pid(), SIGTSTP);
        let (_pair, _pipe) = (pair(SOCK_STREAM), pipe(0));
        let _file = (file(c"f", "text"), open(&executable(), O_RDONLY));
        await_byte(0);
    }

    fn wild_arguments() {
        let (mut random, buffer) = ([0_u64; 7], map(4, READ_WRITE, MAP_PRIVATE, -1));
        let fds = [file(c"f", "text"), directory(c"d"), pipe(O_NONBLOCK).1, raw!(SYS_epoll_create1, 0)];
        let numbers = [0, 1, 2, 8, -1, 4_096, i64::MAX, i64::MIN, i64::from(i32::MIN), AT_FDCWD.into(), UNMAPPED];
        let pointers = [buffer, buffer + 1, read_only(), edge(4), c"f".as_ptr() as i64, c"d/".as_ptr() as i64];
        let values = [&fds[..], &numbers, &pointers].concat();
        catch(SIGALRM, 0);
        for _ in 0..4_000 {
            raw!(SYS_getrandom, &mut random, 56, 0);
            raw!(SYS_getrandom, buffer + 8 * (random[0] >> 61) as i64, 1 + (random[0] >> 58) % 8, 0);
            // This ends each call that waits.
            raw!(SYS_setitimer, ITIMER_REAL, &[0_i64, 1_000, 0, 1_000], NULL);
            let number = (random[6] % 460) as i64;
            if !ENDS_THE_GUEST.contains(&number) {
                call(number, &random.map(|it| values[it as usize % values.len()])[..6]);
            }
        }
    }

    fn mapped_write() {
        let fd = file(c"f", "old");
        must!(SYS_ftruncate, fd, 1 << 20);
        let pages = map(256, READ_WRITE, MAP_SHARED, fd);
        store(pages, "one");
        store(pages + PAGE, "far");
        must!(SYS_msync, pages, 1, MS_SYNC);
        must!(SYS_fsync, open(c".", O_RDONLY));
        store(pages, "two");
        await_byte(0);
    }

    fn partial_syncs() {
        let fd = file(c"f", "unsynced");
        must!(SYS_fsync, open(c".", O_RDONLY));
        must!(SYS_pwrite64, open(c"f", O_WRONLY | O_DSYNC), c"a", 1, PAGE);
        must!(SYS_pwritev2, fd, &part(c"b", 1), 1, 2 * PAGE, 0, RWF_DSYNC);
        must!(SYS_msync, map(1, PROT_READ, MAP_SHARED, open(c"f", O_RDONLY)), PAGE, MS_SYNC);
        must!(SYS_pwrite64, fd, c"c", 1, 3 * PAGE);
        must!(SYS_msync, map(4, PROT_READ, MAP_SHARED, fd) + 3 * PAGE, PAGE, MS_SYNC);
    }

    fn mixed_polling() {
        let (start, (input, _output), mut rounds) = (library_now(CLOCK_MONOTONIC), pipe(O_NONBLOCK), 0);
        while library_now(CLOCK_MONOTONIC) < start + 1_000 * MS {
            raw!(SYS_access, c"stop", F_OK);
            raw!(SYS_read, input, &mut [0_u8], 1);
            rounds += 1;
        }
        observe!(rounds < 2_000);
    }

    fn two_readers() {
        thread(|| await_byte(0));
        await_byte(0);
    }

    fn endless_spin() {
        while black_box(true) {}
    }

    fn much_memory() {
        black_box(Vec::from_iter((0..40).map(|_| vec![1_u8; 32 << 20])));
    }

    fn many_threads() {
        let start = || std::thread::Builder::new().stack_size(1 << 16).spawn(|| nap(50_000)).is_ok();
        observe!((0..2_000).take_while(|_| start()).count());
    }

    fn many_descriptors() {
        observe!((0..5_000).take_while(|_| raw!(SYS_dup, 0) > 0).count());
    }

    fn bad_address() {
        store(UNMAPPED, "x");
    }
);

/// With wild arguments, these calls would end the guest, or take the memory or the signal that it needs.
const ENDS_THE_GUEST: [i64; 24] = [
    SYS_mmap,
    SYS_mprotect,
    SYS_munmap,
    SYS_brk,
    SYS_mremap,
    SYS_madvise,
    SYS_arch_prctl,
    SYS_sigaltstack,
    SYS_rt_sigaction,
    SYS_rt_sigprocmask,
    SYS_rt_sigreturn,
    SYS_rt_sigsuspend,
    SYS_kill,
    SYS_clone,
    SYS_fork,
    SYS_vfork,
    SYS_exit,
    SYS_exit_group,
    SYS_ppoll,
    SYS_pselect6,
    SYS_epoll_pwait,
    SYS_timer_create,
    // Since Linux 6.11, no filter sees these two. Outside of a probe, they only send a signal.
    335,
    336,
];

/// The real processes that this thread has started.
fn children() -> Vec<String> {
    let tracer = format!("TracerPid:\t{}\n", raw!(SYS_gettid));
    let processes =
        std::fs::read_dir("/proc").unwrap().flatten().map(|it| it.path().display().to_string());
    let is_traced = |path: &String| {
        std::fs::read_to_string(format!("{path}/status")).is_ok_and(|it| it.contains(&tracer))
    };
    processes.filter(is_traced).collect()
}

/// Checks that the only guest holds nothing but the shared memory of its machine.
pub fn assert_no_real_descriptor() {
    let [guest] = &children()[..] else { panic!("not one guest") };
    let real = std::fs::read_dir(format!("{guest}/fd"))
        .unwrap()
        .map(|fd| fd.unwrap().path().read_link().unwrap());
    assert_eq!(Vec::from_iter(real), [std::path::Path::new("/memfd:splitbrain (deleted)")]);
}

listed!(TESTS:
    fn a_seed_repeats_and_another_one_differs_in_all_that_is_random() {
        let runs = Vec::from_iter((0..8).map(|seed| run("everything_that_varies", seed)));
        assert_eq!(runs[0].end, Some(End::Exited(0)));
        (0..8).for_each(|seed| assert_eq!(run("everything_that_varies", seed), runs[seed as usize]));
        let lines = |run: &world::Run, start: &str| {
            String::from_iter(run.stdout.lines().filter(|it| it.starts_with(start)))
        };
        for start in ["thread", "random", "RandomState", "first_random_bytes", "pid"] {
            assert!(BTreeSet::from_iter(runs.iter().map(|run| lines(run, start))).len() > 3, "{start}");
        }
    }

    fn loops_without_calls_repeat() {
        let first = run("spinning_threads", 0);
        assert_eq!((&first.end, first.stdout.matches("turn").count()), (&Some(End::Exited(0)), 4));
        (0..3).for_each(|_| assert_eq!(run("spinning_threads", 0), first));
    }

    fn a_loop_that_changes_only_memory_is_not_taken_for_a_wait() {
        let run = run("long_computation", 0);
        assert_eq!((run.stdout.contains("100000000"), run.end), (true, Some(End::Exited(0))));
    }

    fn a_thread_that_polls_with_several_calls_is_put_to_sleep() {
        assert!(run("mixed_polling", 0).stdout.ends_with("= true\n"));
    }

    fn a_sleep_takes_virtual_time() {
        assert!(run("long_sleep", 0).stdout.ends_with("= 50\n"));
    }

    fn a_guest_gets_no_real_socket_and_changes_no_file_of_the_host() {
        let mut machine = Machine::start(&world::command("reaching_out"), "n0", 0).unwrap();
        let run = world::finish(&mut machine, &mut FileSystem::default());
        let results = Vec::from_iter(run.stdout.lines().filter_map(|line| Some(line.split_once(" -> ")?.1)));
        let errors = [ENOSYS, EROFS, EROFS, ENOENT, ENOENT, ESRCH, ENOSYS];
        assert_eq!(results, errors.map(|error| outcome((-error).into())));
        assert_eq!(run.refusals[0], "called `socket`, which is not simulated, and got ENOSYS");
        assert!(run.refusals[1].ends_with("which is not on the simulated disk, and got EROFS"));
        assert_no_real_descriptor();
        drop(machine);
        assert_eq!(children(), [""; 0]);
    }

    fn sized_wild_arguments_cause_no_panic() {
        for seed in 0..support::sized(1, 10) {
            let run = run("wild_arguments", seed);
            assert_eq!(run.end, Some(End::Exited(0)), "seed {seed}: {}", run.stderr);
        }
    }

    fn a_write_to_a_mapping_is_safe_only_after_its_sync_but_survives_a_kill() {
        let (mut machine, mut files) = (world::start("mapped_write", 0), FileSystem::default());
        world::finish(&mut machine, &mut files);
        machine.unwritten().write_to(&mut files);
        assert_eq!(&files.durable("data/f").unwrap()[..3], b"one");
        assert_eq!(files.durable("data/f").unwrap()[PAGE as usize], 0);
        assert_eq!(&files.read(files.find("data/f").unwrap()).unwrap()[..3], b"two");
    }

    fn a_write_with_a_sync_stores_only_its_own_pages() {
        let mut files = FileSystem::default();
        world::finish(&mut world::start("partial_syncs", 0), &mut files);
        let pages = files.durable("data/f").unwrap().chunks(PAGE as usize);
        assert_eq!(Vec::from_iter(pages.map(|page| page[0])), b"\0abc");
    }

    fn a_guest_that_is_killed_from_outside_ends_its_machine() {
        let (mut machine, mut files) = (world::start("two_readers", 0), FileSystem::default());
        world::finish(&mut machine, &mut files);
        let guest: i64 = children()[0].trim_start_matches("/proc/").parse().unwrap();
        must!(SYS_kill, guest, SIGKILL);
        nap(20);
        machine.feed(b"ab");
        let killed = End::Crashed("its process was killed from outside of the simulation".into());
        assert_eq!(world::finish(&mut machine, &mut files).end, Some(killed));
    }

    fn long_each_limit_is_reported() {
        assert_eq!(run("endless_spin", 0).end, Some(End::NeverWaits));
        assert_eq!(run("much_memory", 0).end, Some(End::OutOfMemory));
        assert_eq!(run("many_threads", 0).refusals, ["needed more than 1000 threads, and got EAGAIN"]);
        assert_eq!(run("many_descriptors", 0).refusals, ["needed more than 4096 descriptors, and got EMFILE"]);
    }

    fn a_crash_names_its_signal() {
        assert_eq!(run("bad_address", 0).end, Some(End::Crashed("it got the signal SIGSEGV".into())));
    }
);

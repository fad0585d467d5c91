//! The log of calls, and the reports on threads.

use crate::guests::listed;
use crate::probe::*;
use crate::world::{self, Run};
use native::{End, Machine};
use sim_core::files::FileSystem;
use std::hint::black_box;

fn worker(work: fn()) {
    std::thread::Builder::new().name("worker".into()).spawn(work).unwrap().join().unwrap();
}

listed!(ALL:
    fn calls_of_each_kind() {
        must!(SYS_fsync, file(c"f", "one\n"));
        raw!(SYS_open, c"missing", O_WRONLY | O_CLOEXEC, 0);
        raw!(SYS_unlink, 8);
        say(&"x".repeat(100));
        let (input, output) = pipe(0);
        let other = pipe(0).1;
        thread(move || {
            // The first write makes the reader try again in vain.
            for fd in [other, output] {
                nap(100);
                must!(SYS_write, fd, c"ab", 2);
            }
        });
        must!(SYS_read, input, &mut [0_u8; 8], 8);
        catch(SIGUSR1, 0);
        must!(SYS_kill, pid(), SIGUSR1);
    }

    fn probes() {
        // Docker's default profile lets these calls reach the tracer.
        for number in [SYS_landlock_create_ruleset, SYS_pkey_alloc, SYS_msgget] {
            assert_eq!(raw!(number, 0, 0), i64::from(-ENOSYS));
        }
    }

    fn waiting_worker() {
        worker(|| await_byte(0));
    }

    fn counting_worker() {
        worker(|| (0..u64::MAX).for_each(|count| _ = black_box(count)));
    }

    fn calling_worker() {
        // Time passes for a thread that repeats only one call.
        worker(|| loop { pid(); _ = std::os::unix::process::parent_id(); });
    }
);

fn finished(guest: &str, logs: bool) -> (Machine, Run) {
    let mut machine = world::start(guest, 0);
    if logs {
        machine.log_calls(true);
    }
    let run = world::finish(&mut machine, &mut FileSystem::default());
    (machine, run)
}

listed!(TESTS:
    fn the_log_shows_arguments_results_and_waits() {
        let (mut machine, _) = finished("calls_of_each_kind", true);
        let log = machine.take_call_log().join("\n");
        let mut rest = log.as_str();
        for part in [
            r#"(3</data/f>, "one\n", 4"#,
            "fsync(3</data/f>) waits",
            "fsync(3</data/f>) resumes = 0",
            r#"open("missing", O_WRONLY|O_CLOEXEC, 0000) = ENOENT"#,
            "unlink(0x8) = EFAULT",
            &format!("write(1<stdout>, \"{}\"..., 10", "x".repeat(64)),
            "\n0.2",
            r#"read(4<pipe>, "ab", 8) resumes = 2"#,
            "gets the signal SIGUSR1",
            "exit_group(0) does not return",
        ] {
            rest = rest.split_once(part).unwrap_or_else(|| panic!("no {part} in\n{log}")).1;
        }
        assert_eq!(log.matches("read(4<pipe>").count(), 2);
        assert!(machine.take_call_log().is_empty());
    }

    fn long_the_log_is_off_at_first_and_changes_no_run() {
        for guest in ["everything_that_varies", "spinning_threads", "wild_arguments"] {
            let (mut silent, run) = finished(guest, false);
            assert!(silent.take_call_log().is_empty());
            assert_eq!(finished(guest, true).1, run);
        }
    }

    fn harmless_probes_are_not_reported() {
        let run = world::run("probes", 0);
        assert_eq!(run.end, Some(End::Exited(0)));
        assert_eq!(run.refusals, ["called `msgget`, which is not simulated, and got ENOSYS"]);
    }

    fn a_hang_shows_where_each_thread_waits() {
        let (machine, _) = finished("waiting_worker", false);
        let [main, worker] = &machine.threads()[..] else { panic!("not two threads") };
        assert!(main.activity.contains("FUTEX_WAIT"), "{main}");
        let start = format!("thread \"worker\" ({}) waits in read(0<pipe>, 0x", main.id + 1);
        assert!(worker.to_string().starts_with(&start), "{worker}");
        assert_eq!(machine.busy_thread(), None);
    }

    fn an_endless_loop_is_reported() {
        let busy = finished("endless_spin", false).0.busy_thread().unwrap();
        assert_eq!(busy.activity, "ran in an endless loop without system calls");
    }

    fn long_each_limit_of_work_names_its_thread() {
        for (guest, limit) in [
            ("counting_worker", "ran for 5 s of CPU time without blocking"),
            ("calling_worker", "500000 system calls"),
        ] {
            let busy = finished(guest, false).0.busy_thread().unwrap();
            assert!(busy.name == "worker" && busy.activity.contains(limit), "{busy}");
        }
    }
);

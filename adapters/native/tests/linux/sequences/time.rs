//! Sequences that read clocks, sleep and set timers.

use crate::probe::*;

/// Creates a timer that sends SIGUSR1 with the value 42, and blocks that signal.
fn timer() -> i32 {
    block(&[SIGUSR1]);
    let (mut event, mut id) = ([0i32; 16], -1i32);
    event[..4].copy_from_slice(&[42, 0, SIGUSR1, SIGEV_SIGNAL]);
    show!(SYS_timer_create, CLOCK_MONOTONIC, &event, &mut id);
    id
}

sequences!(
    fn clocks_advance() {
        for clock in [CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_BOOTTIME] {
            let start = now(clock);
            nap(5);
            observe!(now(clock) - start >= 4 * MS);
        }
    }

    fn library_agrees() {
        for clock in [
            CLOCK_MONOTONIC,
            CLOCK_MONOTONIC_COARSE,
            CLOCK_PROCESS_CPUTIME_ID,
            CLOCK_THREAD_CPUTIME_ID,
        ] {
            observe!([now(clock), library_now(clock), now(clock)].is_sorted());
        }
    }

    fn busy_wait_ends() {
        let end = library_now(CLOCK_MONOTONIC) + MS;
        while library_now(CLOCK_MONOTONIC) < end {}
        observe!(now(CLOCK_MONOTONIC) >= end);
    }

    fn clock_errors() {
        show!(SYS_clock_gettime, 99, &mut span(0));
        show!(SYS_clock_gettime, CLOCK_MONOTONIC, NULL);
        show!(SYS_clock_gettime, CLOCK_REALTIME, read_only());
        show!(SYS_gettimeofday, UNMAPPED, NULL);
        check!(SYS_time, UNMAPPED);
    }

    fn resolution() {
        let mut step = [-1i64; 2];
        show!(SYS_clock_getres, CLOCK_MONOTONIC, &mut step);
        observe!(step[0], step[1] > 0);
        show!(SYS_clock_getres, CLOCK_MONOTONIC, NULL);
        show!(SYS_clock_getres, 99, &mut step);
        show!(SYS_clock_getres, CLOCK_MONOTONIC, UNMAPPED);
    }

    fn wall_clocks_agree() {
        let (mut day, mut stored) = ([0i64; 2], 0i64);
        show!(SYS_gettimeofday, &mut day, NULL);
        show!(SYS_gettimeofday, NULL, NULL);
        let seconds = raw!(SYS_time, &mut stored);
        observe!(seconds == stored, (seconds - day[0]).abs() < 30, day[1] < 1_000_000);
        observe!((span(now(CLOCK_REALTIME))[0] - seconds).abs() < 30);
    }

    fn sleep() {
        takes(20, || show!(SYS_nanosleep, &span(20 * MS), NULL));
        takes(10, || show!(SYS_clock_nanosleep, CLOCK_REALTIME, 0, &span(10 * MS), NULL));
        show!(SYS_nanosleep, &span(0), NULL);
    }

    fn sleep_until() {
        for clock in [CLOCK_MONOTONIC, CLOCK_REALTIME] {
            let end = now(clock) + 10 * MS;
            show!(SYS_clock_nanosleep, clock, TIMER_ABSTIME, &span(end), NULL);
            observe!(now(clock) >= end);
            show!(SYS_clock_nanosleep, clock, TIMER_ABSTIME, &span(0), NULL);
        }
    }

    fn sleep_errors() {
        for time in [[-1, 0], [0, -1], [0, 1000 * MS]] {
            show!(SYS_nanosleep, &time, NULL);
        }
        show!(SYS_nanosleep, NULL, NULL);
        show!(SYS_clock_nanosleep, 99, 0, &span(1), NULL);
    }

    fn sleep_interrupted() {
        let mut left = [0i64; 2];
        interrupted(SA_RESTART, || show!(SYS_nanosleep, &[100i64, 0], &mut left));
        observe!((50..=100).contains(&left[0]));
        let mut untouched = [7i64; 2];
        let end = [i64::MAX, 0];
        interrupted(0, || {
            show!(SYS_clock_nanosleep, CLOCK_MONOTONIC, TIMER_ABSTIME, &end, &mut untouched)
        });
        observe!(untouched);
        interrupted(0, || show!(SYS_nanosleep, &end, UNMAPPED));
    }

    fn alarm_is_replaced() {
        show!(SYS_alarm, 100);
        in_child(|| show!(SYS_alarm, 0));
        observe!((50..=100).contains(&raw!(SYS_alarm, 0)));
        show!(SYS_alarm, 0);
    }

    fn interval_timer() {
        let mut value = [0i64; 4];
        show!(SYS_setitimer, ITIMER_REAL, &[3i64, 4, 100, 0], NULL);
        show!(SYS_getitimer, ITIMER_REAL, &mut value);
        observe!(&value[..2], (50..=100).contains(&value[2]));
        block(&[SIGALRM]);
        takes(10, || {
            show!(SYS_setitimer, ITIMER_REAL, &[0i64, 0, 0, 10_000], NULL);
            show!(SYS_rt_sigtimedwait, &set(&[SIGALRM]), NULL, NULL, 8);
        });
        show!(SYS_getitimer, ITIMER_REAL, &mut value);
        observe!(value);
    }

    fn timers_on_cpu_time_count_only_work() {
        block(&[SIGALRM, SIGPROF, SIGVTALRM]);
        let mut id = 0i32;
        show!(SYS_timer_create, CLOCK_THREAD_CPUTIME_ID, NULL, &mut id);
        show!(SYS_timer_settime, id, 0, &once(30 * MS), NULL);
        for which in [ITIMER_PROF, ITIMER_VIRTUAL] {
            show!(SYS_setitimer, which, &[0i64, 0, 0, 30_000], NULL);
        }
        nap(60);
        observe!(pending());
        while pending() != set(&[SIGALRM, SIGPROF, SIGVTALRM]) {
            (0..500).for_each(|_| _ = library_now(CLOCK_MONOTONIC));
        }
        let mut value = [1i64; 4];
        show!(SYS_getitimer, ITIMER_PROF, &mut value);
        observe!(value);
    }

    fn interval_timer_errors() {
        show!(SYS_setitimer, 99, &[0i64; 4], NULL);
        show!(SYS_setitimer, ITIMER_REAL, &[0i64, 0, 0, 1_000_000], NULL);
        show!(SYS_setitimer, ITIMER_REAL, UNMAPPED, NULL);
        show!(SYS_getitimer, ITIMER_REAL, NULL);
    }

    fn timer_sends_its_value() {
        let (id, mut info) = (timer(), Info::default());
        takes(10, || {
            show!(SYS_timer_settime, id, 0, &once(10 * MS), NULL);
            show!(SYS_rt_sigtimedwait, &set(&[SIGUSR1]), &mut info, NULL, 8);
        });
        observe!(info[2], info[6]);
    }

    fn timer_is_read_and_deleted() {
        let (id, mut value) = (timer(), [0i64; 4]);
        show!(SYS_timer_settime, id, 0, &[5i64, 6, 100, 0], NULL);
        show!(SYS_timer_gettime, id, &mut value);
        observe!(&value[..2], (50..=100).contains(&value[2]));
        in_child(|| show!(SYS_timer_gettime, id, &mut value));
        show!(SYS_timer_delete, id);
        show!(SYS_timer_delete, id);
        show!(SYS_timer_settime, id, 0, &once(1), NULL);
    }

    fn timer_errors() {
        show!(SYS_timer_create, 99, NULL, &mut 0);
        show!(SYS_timer_create, CLOCK_MONOTONIC, UNMAPPED, &mut 0);
        show!(SYS_timer_create, CLOCK_MONOTONIC, NULL, UNMAPPED);
        let id = timer();
        show!(SYS_timer_settime, id, 0, &[0i64, 0, 0, -1], NULL);
        show!(SYS_timer_settime, id, 0, UNMAPPED, NULL);
        show!(SYS_timer_gettime, id, UNMAPPED);
    }
);

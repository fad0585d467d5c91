//! Sequences that use `eventfd`, `timerfd` and `signalfd`.

use crate::probe::*;

sequences!(
    fn counter() {
        let fd = must!(SYS_eventfd2, 2, EFD_NONBLOCK);
        show!(SYS_write, fd, &3u64, 8);
        ready(fd);
        get(fd, 16);
        get(fd, 8);
        ready(fd);
    }

    fn semaphore() {
        let fd = must!(SYS_eventfd2, 2, EFD_NONBLOCK | EFD_SEMAPHORE);
        for _ in 0..3 {
            get(fd, 8);
        }
    }

    fn counter_limits() {
        let fd = must!(SYS_eventfd2, 0, EFD_NONBLOCK);
        show!(SYS_write, fd, &u64::MAX, 8);
        show!(SYS_write, fd, &(u64::MAX - 1), 8);
        show!(SYS_write, fd, &1u64, 8);
        ready(fd);
        show!(SYS_write, fd, &1u64, 7);
        show!(SYS_write, fd, UNMAPPED, 8);
        get(fd, 7);
        check!(SYS_eventfd2, 0, BAD_FLAG);
    }

    fn counter_waits() {
        let fd = must!(SYS_eventfd, 0);
        later(move || must!(SYS_write, fd, &7u64, 8));
        get(fd, 8);
    }

    fn timer_expires() {
        let fd = must!(SYS_timerfd_create, CLOCK_MONOTONIC, 0);
        takes(20, || {
            show!(SYS_timerfd_settime, fd, 0, &once(20 * MS), NULL);
            get(fd, 8);
        });
        ready(fd);
    }

    fn timer_counts_periods() {
        let fd = must!(SYS_timerfd_create, CLOCK_MONOTONIC, 0);
        show!(SYS_timerfd_settime, fd, 0, &[0, 2 * MS, 0, 2 * MS], NULL);
        nap(21);
        let mut count = 0u64;
        show!(SYS_read, fd, &mut count, 8);
        observe!(count >= 10);
    }

    fn timer_in_the_past() {
        let fd = must!(SYS_timerfd_create, CLOCK_REALTIME, 0);
        show!(SYS_timerfd_settime, fd, TFD_TIMER_ABSTIME, &once(1), NULL);
        get(fd, 8);
    }

    fn timer_disarmed() {
        let fd = must!(SYS_timerfd_create, CLOCK_MONOTONIC, TFD_NONBLOCK);
        let mut old = [0i64; 4];
        show!(SYS_timerfd_settime, fd, 0, &[7i64, 0, 100, 0], NULL);
        get(fd, 8);
        show!(SYS_timerfd_settime, fd, 0, &once(0), &mut old);
        observe!(old[0], (50..=100).contains(&old[2]));
        show!(SYS_timerfd_gettime, fd, &mut old);
        observe!(old);
    }

    fn timer_errors() {
        check!(SYS_timerfd_create, 99, 0);
        check!(SYS_timerfd_create, CLOCK_MONOTONIC, BAD_FLAG);
        let fd = must!(SYS_timerfd_create, CLOCK_MONOTONIC, 0);
        show!(SYS_timerfd_settime, fd, 0, &[0, 0, 0, 1000 * MS], NULL);
        show!(SYS_timerfd_settime, fd, BAD_FLAG, &once(1), NULL);
        show!(SYS_timerfd_settime, fd, 0, NULL, NULL);
        show!(SYS_timerfd_settime, 0, 0, &once(1), NULL);
        show!(SYS_timerfd_gettime, fd, read_only());
        get(fd, 7);
        put(fd, "12345678");
    }

    fn signals_are_read() {
        block(&[SIGUSR1, SIGUSR2]);
        let fd = must!(SYS_signalfd4, -1, &set(&[SIGUSR1]), 8, SFD_NONBLOCK);
        raise(SIGUSR2);
        ready(fd);
        get(fd, 128);
        raise(SIGUSR1);
        ready(fd);
        observe!(raw!(SYS_signalfd4, fd, &set(&[SIGUSR1, SIGUSR2]), 8, 0) == fd);
        let mut found = [[0i32; 32]; 3];
        show!(SYS_read, fd, &mut found, 384);
        observe!(found[0][0], found[1][0], i64::from(found[0][3]) == pid(), pending());
    }

    fn signal_read_waits() {
        block(&[SIGUSR1]);
        let fd = must!(SYS_signalfd, -1, &set(&[SIGUSR1]), 8);
        later(|| raise(SIGUSR1));
        show!(SYS_read, fd, &mut [0u8; 128], 128);
    }

    fn signal_errors() {
        check!(SYS_signalfd4, -1, &0u64, 4, 0);
        check!(SYS_signalfd4, -1, &0u64, 8, BAD_FLAG);
        check!(SYS_signalfd4, 0, &0u64, 8, 0);
        check!(SYS_signalfd4, CLOSED, &0u64, 8, 0);
        get(must!(SYS_signalfd4, -1, &0u64, 8, 0), 127);
    }
);

//! Sequences that wait with `epoll`.

use crate::probe::*;

fn control(epoll: i64, operation: i32, fd: i64, events: i32, data: i32) {
    show!(SYS_epoll_ctl, epoll, operation, fd, &[events, data, 0]);
}

/// Returns a new instance that watches one descriptor, with the data 1.
fn watching(fd: i64, events: i32) -> i64 {
    let epoll = must!(SYS_epoll_create1, 0);
    control(epoll, EPOLL_CTL_ADD, fd, events, 1);
    epoll
}

/// Waits, and prints the events with their data in sorted order.
fn collect(epoll: i64, timeout: i32) {
    let mut events = [[0i32; 3]; 8];
    let count = must!(SYS_epoll_wait, epoll, &mut events, 8, timeout);
    let events = &mut events[..count.max(0) as usize];
    events.sort();
    observe!(events);
}

sequences!(
    fn creation() {
        check!(SYS_epoll_create, 1);
        check!(SYS_epoll_create, 0);
        check!(SYS_epoll_create1, BAD_FLAG);
        let epoll = must!(SYS_epoll_create1, EPOLL_CLOEXEC);
        show!(SYS_fcntl, epoll, F_GETFD);
        get(epoll, 8);
    }

    fn level_triggered() {
        let (reader, writer) = pipe(0);
        let epoll = watching(reader, EPOLLIN);
        collect(epoll, 0);
        poke(writer);
        collect(epoll, 0);
        collect(epoll, 0);
        get(reader, 1);
        collect(epoll, 0);
    }

    fn edge_triggered() {
        let (a, b) = pair(SOCK_STREAM);
        let epoll = watching(a, EPOLLIN | EPOLLET);
        for _ in 0..2 {
            poke(b);
            collect(epoll, 0);
            collect(epoll, 0);
        }
        get(a, 1);
        collect(epoll, 0);
        control(epoll, EPOLL_CTL_MOD, a, EPOLLIN | EPOLLET, 2);
        collect(epoll, 0);
    }

    fn edge_for_each_counter_write() {
        let fd = must!(SYS_eventfd2, 0, 0);
        let epoll = watching(fd, EPOLLIN | EPOLLET);
        for _ in 0..2 {
            must!(SYS_write, fd, &1u64, 8);
            collect(epoll, 0);
            collect(epoll, 0);
        }
    }

    fn edge_when_writable_again() {
        let (reader, writer) = pipe(0);
        let epoll = watching(writer, EPOLLOUT | EPOLLET);
        let mut bytes = vec![0u8; 65536];
        collect(epoll, 0);
        show!(SYS_write, writer, &bytes[..], 65536);
        collect(epoll, 0);
        show!(SYS_read, reader, &mut bytes[..], 65536);
        collect(epoll, 0);
    }

    fn one_shot() {
        let (reader, writer) = pipe(0);
        let epoll = watching(reader, EPOLLIN | EPOLLONESHOT);
        poke(writer);
        collect(epoll, 0);
        close(writer);
        collect(epoll, 0);
        control(epoll, EPOLL_CTL_MOD, reader, EPOLLIN, 2);
        collect(epoll, 0);
    }

    fn nested() {
        let (reader, writer) = pipe(0);
        let inner = watching(reader, EPOLLIN);
        let outer = watching(inner, EPOLLIN);
        collect(outer, 0);
        later(move || poke(writer));
        collect(outer, -1);
        ready(inner);
        control(inner, EPOLL_CTL_ADD, outer, EPOLLIN, 2);
        get(reader, 1);
        collect(outer, 0);
    }

    fn closed_and_duplicated() {
        let fd = must!(SYS_eventfd2, 1, 0);
        let (epoll, copy) = (watching(fd, EPOLLIN), must!(SYS_dup, fd));
        control(epoll, EPOLL_CTL_ADD, copy, EPOLLIN, 2);
        close(fd);
        collect(epoll, 0);
        show!(SYS_epoll_ctl, epoll, EPOLL_CTL_DEL, copy, NULL);
        collect(epoll, 0);
        close(copy);
        collect(epoll, 0);
    }

    fn takes_turns() {
        let epoll = watching(must!(SYS_eventfd2, 1, 0), EPOLLIN);
        control(epoll, EPOLL_CTL_ADD, must!(SYS_eventfd2, 1, 0), EPOLLIN, 2);
        let (mut first, mut second) = ([0i32; 3], [0i32; 3]);
        show!(SYS_epoll_wait, epoll, &mut first, 1, 0);
        show!(SYS_epoll_wait, epoll, &mut second, 1, 0);
        observe!(first != second);
    }

    fn control_errors() {
        let epoll = watching(0, EPOLLIN);
        for fd in [0, epoll, file(c"f", ""), CLOSED] {
            control(epoll, EPOLL_CTL_ADD, fd, EPOLLIN, 0);
        }
        for operation in [EPOLL_CTL_MOD, EPOLL_CTL_DEL, 99] {
            control(epoll, operation, 1, EPOLLIN, 0);
        }
        control(0, EPOLL_CTL_ADD, 1, EPOLLIN, 0);
        show!(SYS_epoll_ctl, epoll, EPOLL_CTL_ADD, 1, NULL);
    }

    fn wait_errors() {
        let epoll = watching(must!(SYS_eventfd2, 1, 0), EPOLLIN);
        show!(SYS_epoll_wait, epoll, &mut [0i32; 3], 0, 0);
        show!(SYS_epoll_wait, epoll, &mut [0i32; 3], i32::MAX, 0);
        show!(SYS_epoll_wait, epoll, read_only(), 1, 0);
        collect(0, 0);
        collect(CLOSED, 0);
        collect(epoll, 0);
    }

    fn timeout_and_interruption() {
        let epoll = watching(0, EPOLLIN);
        takes(20, || collect(epoll, 20));
        interrupted(SA_RESTART, || collect(epoll, -1));
    }

    fn added_during_a_wait() {
        let epoll = must!(SYS_epoll_create1, 0);
        later(move || {
            must!(SYS_epoll_ctl, epoll, EPOLL_CTL_ADD, must!(SYS_eventfd2, 1, 0), &[EPOLLIN, 5, 6])
        });
        collect(epoll, -1);
    }

    fn temporary_mask() {
        catch(SIGUSR1, 0);
        block(&[SIGUSR1]);
        raise(SIGUSR1);
        show!(SYS_epoll_pwait, watching(0, EPOLLIN), &mut [0i32; 3], 1, -1, &0u64, 8);
        observe!(caught(), blocked(SIGUSR1));
    }
);

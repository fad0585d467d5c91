//! Sequences that wait with `poll` and `select`.

use crate::probe::*;

/// Returns an `fd_set` for a descriptor below 64.
fn only(fd: i64) -> u64 {
    1 << fd
}

sequences!(
    fn several_descriptors() {
        let (reader, writer) = pipe(0);
        let fds = [reader, writer, file(c"f", ""), -1, CLOSED, writer];
        let mut entries = fds.map(|fd| watch(fd, POLLIN | POLLOUT));
        show!(SYS_poll, &mut entries, 6, -1);
        observe!(entries.map(|entry| entry.revents));
    }

    fn hangup_is_always_reported() {
        let (reader, writer) = pipe(0);
        let mut entry = watch(reader, 0);
        later(move || close(writer));
        show!(SYS_poll, &mut entry, 1, -1);
        observe!(entry.revents);
    }

    fn timeouts() {
        takes(20, || show!(SYS_poll, &mut watch(0, POLLIN), 1, 20));
        takes(10, || show!(SYS_poll, NULL, 0, 10));
        let mut left = span(10 * MS);
        takes(10, || show!(SYS_ppoll, NULL, 0, &mut left, NULL, 8));
        observe!(left);
    }

    fn woken_by_data() {
        let (reader, writer) = pipe(0);
        let mut left = [100i64, 0];
        later(move || poke(writer));
        show!(SYS_ppoll, &mut watch(reader, POLLIN), 1, &mut left, NULL, 8);
        observe!((50..=100).contains(&left[0]));
    }

    fn errors() {
        show!(SYS_poll, UNMAPPED, 1, 0);
        show!(SYS_poll, read_only(), 1, 0);
        show!(SYS_poll, &mut watch(0, POLLIN), u32::MAX, 0);
        show!(SYS_ppoll, NULL, 0, &mut [0i64, -1], NULL, 8);
        show!(SYS_ppoll, NULL, 0, UNMAPPED, NULL, 8);
        show!(SYS_ppoll, NULL, 0, &mut span(0), &0u64, 4);
    }

    fn never_restarted() {
        interrupted(SA_RESTART, || {
            show!(SYS_poll, NULL, 0, -1);
            show!(SYS_select, 0, NULL, NULL, NULL, NULL);
        });
    }

    fn temporary_masks() {
        catch(SIGUSR1, 0);
        block(&[SIGUSR1]);
        raise(SIGUSR1);
        show!(SYS_ppoll, NULL, 0, NULL, &0u64, 8);
        observe!(caught(), blocked(SIGUSR1));
        raise(SIGUSR1);
        let mask = &0u64;
        show!(SYS_pselect6, 0, NULL, NULL, NULL, NULL, &part(mask, 8));
        observe!(caught(), blocked(SIGUSR1));
    }

    fn select_sets() {
        let (a, b) = pair(SOCK_STREAM);
        poke(b);
        let [mut reads, mut writes, mut errors] = [only(a) | only(b); 3];
        show!(SYS_select, 64, &mut reads, &mut writes, &mut errors, NULL);
        observe!(reads == only(a), writes == only(a) | only(b), errors);
    }

    fn select_timeout() {
        let (mut reads, mut left) = (only(0), [0i64, 20_000]);
        takes(20, || show!(SYS_select, 1, &mut reads, NULL, NULL, &mut left));
        observe!(reads, left);
    }

    fn select_waits() {
        let (reader, writer) = pipe(0);
        later(move || close(writer));
        show!(SYS_pselect6, reader + 1, &mut only(reader), NULL, NULL, NULL, NULL);
    }

    fn select_errors() {
        show!(SYS_select, -1, NULL, NULL, NULL, &mut span(0));
        show!(SYS_select, 51, &mut only(50), NULL, NULL, &mut span(0));
        show!(SYS_select, 50, &mut only(50), NULL, NULL, &mut span(0));
        show!(SYS_select, 1, UNMAPPED, NULL, NULL, &mut span(0));
        show!(SYS_select, 0, NULL, NULL, NULL, &mut [-1i64, 0]);
        show!(SYS_pselect6, 0, NULL, NULL, NULL, &mut span(0), UNMAPPED);
    }
);

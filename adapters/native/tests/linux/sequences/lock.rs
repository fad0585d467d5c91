//! Sequences that lock files with `flock` and `fcntl`.

use crate::probe::*;

fn range(kind: i32, start: i64, length: i64) -> flock {
    flock { l_type: kind as i16, l_whence: 0, l_start: start, l_len: length, l_pid: 0 }
}

/// Prints the lock that prevents a write lock on one byte.
fn holder(fd: i64, offset: i64) {
    let mut lock = range(F_WRLCK, offset, 1);
    show!(SYS_fcntl, fd, F_OFD_GETLK, &mut lock);
    observe!((lock.l_type, lock.l_start, lock.l_len, lock.l_pid.signum()));
}

sequences!(
    fn whole_file() {
        let (a, b) = (file(c"f", ""), open(c"f", O_RDONLY));
        show!(SYS_flock, a, LOCK_SH);
        show!(SYS_flock, b, LOCK_SH | LOCK_NB);
        show!(SYS_flock, b, LOCK_EX | LOCK_NB);
        show!(SYS_flock, a, LOCK_UN);
        show!(SYS_flock, b, LOCK_EX | LOCK_NB);
        show!(SYS_flock, a, LOCK_SH | LOCK_NB);
        show!(SYS_flock, a, 0);
        show!(SYS_flock, CLOSED, LOCK_SH);
    }

    fn whole_file_until_last_close() {
        let (a, b) = (file(c"f", ""), open(c"f", O_RDONLY));
        show!(SYS_flock, a, LOCK_EX);
        let copy = must!(SYS_dup, a);
        close(a);
        in_child(|| show!(SYS_flock, copy, LOCK_EX | LOCK_NB));
        show!(SYS_flock, b, LOCK_EX | LOCK_NB);
        close(copy);
        show!(SYS_flock, b, LOCK_EX | LOCK_NB);
    }

    fn whole_file_waits() {
        let (a, b) = (file(c"f", ""), open(c"f", O_RDONLY));
        show!(SYS_flock, a, LOCK_EX);
        interrupted(0, || show!(SYS_flock, b, LOCK_EX));
        later(move || close(a));
        show!(SYS_flock, b, LOCK_EX);
    }

    fn ranges_across_fork() {
        let fd = file(c"f", "");
        show!(SYS_fcntl, fd, F_SETLK, &range(F_WRLCK, 10, 10));
        in_child(|| {
            let mut lock = range(F_RDLCK, 0, 0);
            show!(SYS_fcntl, fd, F_GETLK, &mut lock);
            observe!(lock.l_start, i64::from(lock.l_pid) == raw!(SYS_getppid));
            show!(SYS_fcntl, fd, F_SETLK, &range(F_RDLCK, 19, 5));
            show!(SYS_fcntl, fd, F_SETLK, &range(F_WRLCK, 20, 5));
        });
        holder(fd, 10);
        holder(fd, 20);
    }

    fn ranges_split_and_merge() {
        let fd = file(c"f", "");
        show!(SYS_fcntl, fd, F_SETLK, &range(F_WRLCK, 0, 10));
        show!(SYS_fcntl, fd, F_SETLK, &range(F_WRLCK, 10, 0));
        holder(fd, 5);
        show!(SYS_fcntl, fd, F_SETLK, &range(F_UNLCK, 4, 2));
        show!(SYS_fcntl, fd, F_SETLK, &range(F_RDLCK, 10, -2));
        for offset in [0, 4, 6, 8, 99] {
            holder(fd, offset);
        }
    }

    fn any_close_releases_ranges() {
        let fd = file(c"f", "");
        show!(SYS_fcntl, fd, F_SETLK, &range(F_WRLCK, 0, 0));
        holder(fd, 0);
        close(open(c"f", O_RDONLY));
        holder(fd, 0);
    }

    fn open_file_ranges() {
        let (a, b) = (file(c"f", ""), open(c"f", O_RDWR));
        let lock = range(F_WRLCK, 0, 5);
        show!(SYS_fcntl, a, F_OFD_SETLK, &lock);
        close(open(c"f", O_RDONLY));
        show!(SYS_fcntl, b, F_OFD_SETLK, &lock);
        show!(SYS_fcntl, a, F_SETLK, &lock);
        show!(SYS_flock, b, LOCK_EX | LOCK_NB);
        in_child(|| show!(SYS_fcntl, a, F_OFD_SETLK, &lock));
        holder(b, 0);
        later(move || close(a));
        show!(SYS_fcntl, b, F_OFD_SETLKW, &lock);
    }

    fn range_waits_for_exit() {
        let fd = file(c"f", "");
        let (reader, writer) = pipe(0);
        let child = fork(|| {
            must!(SYS_fcntl, fd, F_SETLK, &range(F_WRLCK, 0, 0));
            poke(writer);
            nap(10);
        });
        await_byte(reader);
        show!(SYS_fcntl, fd, F_SETLKW, &range(F_WRLCK, 0, 0));
        reap(child);
    }

    fn range_errors() {
        let fd = file(c"f", "");
        show!(SYS_fcntl, open(c"f", O_RDONLY), F_SETLK, &range(F_WRLCK, 0, 0));
        show!(SYS_fcntl, open(c"f", O_WRONLY), F_SETLK, &range(F_RDLCK, 0, 0));
        show!(SYS_fcntl, fd, F_SETLK, &range(9, 0, 0));
        show!(SYS_fcntl, fd, F_SETLK, &range(F_WRLCK, -1, 0));
        show!(SYS_fcntl, fd, F_SETLK, &range(F_WRLCK, i64::MAX, 2));
        show!(SYS_fcntl, fd, F_SETLK, UNMAPPED);
        show!(SYS_fcntl, fd, F_OFD_SETLK, &flock { l_pid: 1, ..range(F_WRLCK, 0, 0) });
    }
);

//! Sequences that close, duplicate and configure descriptors.

use crate::probe::*;

sequences!(
    fn close_twice() {
        let fd = file(c"f", "");
        show!(SYS_close, fd);
        show!(SYS_close, fd);
        show!(SYS_close, -1);
        get(fd, 1);
    }

    fn lowest_free_number() {
        let (a, b) = (file(c"a", ""), file(c"b", ""));
        close(a);
        observe!(raw!(SYS_dup, b) == a);
        close(0);
        show!(SYS_open, c"a", O_RDONLY);
    }

    fn duplicates_share_the_offset() {
        let fd = file(c"f", "abcdef");
        let copy = check!(SYS_dup, fd);
        get(fd, 2);
        get(copy, 2);
        close(fd);
        in_child(|| get(copy, 1));
        get(copy, 9);
        show!(SYS_dup, CLOSED);
    }

    fn duplicate_onto() {
        let fd = file(c"f", "abc");
        let (reader, writer) = pipe(0);
        show!(SYS_dup2, fd, 50);
        show!(SYS_dup2, 50, 50);
        show!(SYS_dup2, CLOSED, 50);
        get(50, 1);
        show!(SYS_dup2, CLOSED, CLOSED);
        show!(SYS_dup2, fd, -1);
        show!(SYS_dup2, fd, i32::MAX);
        check!(SYS_dup2, fd, writer);
        get(reader, 1);
    }

    fn duplicate_with_flags() {
        let fd = file(c"f", "");
        show!(SYS_dup3, fd, 50, O_CLOEXEC);
        show!(SYS_dup2, 50, 50);
        show!(SYS_fcntl, 50, F_GETFD);
        show!(SYS_dup2, 50, 51);
        show!(SYS_fcntl, 51, F_GETFD);
        show!(SYS_dup3, 50, 50, 0);
        show!(SYS_dup3, fd, 52, O_NONBLOCK);
    }

    fn duplicate_above() {
        let fd = file(c"f", "");
        show!(SYS_fcntl, fd, F_DUPFD, 50);
        show!(SYS_fcntl, fd, F_DUPFD_CLOEXEC, 50);
        show!(SYS_fcntl, 50, F_GETFD);
        show!(SYS_fcntl, 51, F_GETFD);
        show!(SYS_fcntl, fd, F_DUPFD, -1);
        show!(SYS_fcntl, fd, F_DUPFD, i32::MAX);
    }

    fn close_a_range() {
        for fd in 50..54 {
            must!(SYS_dup2, 0, fd);
        }
        show!(SYS_close_range, 51, 52, 0);
        for fd in 50..54 {
            show!(SYS_fcntl, fd, F_GETFD);
        }
        show!(SYS_close_range, 53, 50, 0);
        show!(SYS_close_range, 50, 53, BAD_FLAG);
        show!(SYS_close_range, 50, u32::MAX, 0);
        show!(SYS_fcntl, 53, F_GETFD);
    }

    fn descriptor_flags() {
        let fd = open(c"f", O_RDWR | O_CREAT | O_CLOEXEC);
        show!(SYS_fcntl, fd, F_GETFD);
        show!(SYS_fcntl, fd, F_SETFD, 0);
        show!(SYS_fcntl, fd, F_GETFD);
        show!(SYS_ioctl, fd, FIOCLEX);
        show!(SYS_fcntl, fd, F_GETFD);
        show!(SYS_fcntl, fd, 9999);
        show!(SYS_fcntl, CLOSED, F_SETFD, 0);
    }

    fn status_flags() {
        let fd = file(c"f", "abc");
        let copy = must!(SYS_dup, fd);
        show!(SYS_fcntl, fd, F_GETFL);
        show!(SYS_fcntl, fd, F_SETFL, O_APPEND | O_NONBLOCK | O_WRONLY | O_TRUNC | O_SYNC);
        show!(SYS_fcntl, copy, F_GETFL);
        put(copy, "d");
        content(c"f");
    }

    fn status_flags_of_other_kinds() {
        let (reader, writer) = pipe(O_NONBLOCK);
        for fd in [
            reader,
            writer,
            pair(SOCK_STREAM).0,
            must!(SYS_eventfd2, 0, 0),
            must!(SYS_epoll_create1, 0),
            directory(c"d"),
        ] {
            show!(SYS_fcntl, fd, F_GETFL);
        }
    }

    fn switch_blocking() {
        let (reader, _) = pipe(0);
        show!(SYS_ioctl, reader, FIONBIO, &1);
        get(reader, 1);
        show!(SYS_ioctl, reader, FIONBIO, &0);
        show!(SYS_fcntl, reader, F_GETFL);
        show!(SYS_ioctl, reader, FIONBIO, NULL);
    }

    fn bytes_available() {
        let ((reader, writer), (a, b)) = (pipe(0), pair(SOCK_STREAM));
        put(writer, "ab");
        put(b, "abcd");
        for fd in [reader, a, file(c"f", "abcdef")] {
            let mut count = -1i32;
            get(fd, 1);
            show!(SYS_ioctl, fd, FIONREAD, &mut count);
            observe!(count);
            show!(SYS_ioctl, fd, FIONREAD, UNMAPPED);
        }
    }

    fn no_terminal() {
        for fd in [0, 1, 2, file(c"f", ""), open(c"/dev/null", O_RDONLY), CLOSED] {
            show!(SYS_ioctl, fd, TCGETS, &mut [0u8; 64]);
        }
    }

    fn redirect_output() {
        let (saved, fd) = (must!(SYS_dup, 1), file(c"f", ""));
        must!(SYS_dup2, fd, 1);
        say("into the file");
        must!(SYS_dup2, saved, 1);
        content(c"f");
    }

    fn standard_streams() {
        ready(0);
        put(0, "x");
        get(1, 1);
        show!(SYS_lseek, 1, 0, SEEK_CUR);
        show!(SYS_fcntl, 0, F_SETFL, O_NONBLOCK);
        get(0, 1);
    }
);

//! Sequences that use pairs of Unix sockets.

use crate::net::message;
use crate::probe::*;

sequences!(
    fn stream_in_both_directions() {
        let (a, b) = pair(SOCK_STREAM);
        put(a, "ab");
        put(a, "cd");
        put(b, "back");
        get(b, 3);
        get(b, 9);
        get(a, 9);
        show!(SYS_lseek, a, 0, SEEK_SET);
    }

    fn creation() {
        let (a, _) = pair(SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC);
        get(a, 1);
        show!(SYS_fcntl, a, F_GETFD);
        show!(SYS_socketpair, AF_UNIX, SOCK_STREAM | BAD_FLAG, 0, &mut [0i32; 2]);
        show!(SYS_socketpair, AF_UNIX, SOCK_STREAM, 6, &mut [0i32; 2]);
        show!(SYS_socketpair, AF_UNIX, SOCK_STREAM, 0, UNMAPPED);
    }

    fn packets_keep_boundaries() {
        let (a, b) = pair(SOCK_SEQPACKET | SOCK_NONBLOCK);
        for packet in ["abc", "", "defg", "h"] {
            put(a, packet);
        }
        for length in [9, 9, 2, 9, 9] {
            get(b, length);
        }
    }

    fn peek() {
        for kind in [SOCK_STREAM, SOCK_SEQPACKET] {
            let (a, b) = pair(kind);
            let mut bytes = [0u8; 8];
            show!(SYS_recvfrom, b, &mut bytes, 8, MSG_DONTWAIT, NULL, NULL);
            show!(SYS_sendto, a, b"abc", 3, 0, NULL, 0);
            show!(SYS_recvfrom, b, &mut bytes, 2, MSG_PEEK, NULL, NULL);
            observe!(text(&bytes));
            get(b, 9);
        }
    }

    fn messages() {
        for kind in [SOCK_STREAM, SOCK_SEQPACKET] {
            let (a, b) = pair(kind);
            show!(SYS_sendmsg, a, &message(&[part(b"abc", 3), part(b"de", 2)]), 0);
            let mut bytes = [0u8; 4];
            let parts = [part(&mut bytes, 4)];
            let mut header = message(&parts);
            show!(SYS_recvmsg, b, &mut header, 0);
            observe!(text(&bytes), header[6]);
            ready(b);
        }
    }

    fn shut_down() {
        let (a, b) = pair(SOCK_STREAM);
        put(a, "ab");
        show!(SYS_shutdown, a, SHUT_WR);
        ready(a);
        ready(b);
        get(b, 9);
        get(b, 9);
        put(b, "back");
        get(a, 9);
        show!(SYS_sendto, a, b"x", 1, MSG_NOSIGNAL, NULL, 0);
        show!(SYS_shutdown, a, SHUT_RD);
        ready(a);
        show!(SYS_sendto, b, b"x", 1, MSG_NOSIGNAL, NULL, 0);
        show!(SYS_shutdown, a, 9);
    }

    fn closed_peer() {
        let (a, b) = pair(SOCK_STREAM);
        catch(SIGPIPE, 0);
        close(b);
        ready(a);
        get(a, 1);
        show!(SYS_sendto, a, b"x", 1, MSG_NOSIGNAL, NULL, 0);
        observe!(caught());
        put(a, "x");
        observe!(caught());
    }

    fn peer_closes_with_unread_data() {
        let (a, b) = pair(SOCK_STREAM);
        put(a, "x");
        close(b);
        ready(a);
        get(a, 1);
        get(a, 1);
    }

    fn full_buffer() {
        let (a, b) = pair(SOCK_STREAM | SOCK_NONBLOCK);
        let repeat = |number, fd| {
            let mut results = std::iter::repeat_with(|| raw!(number, fd, &mut [0u8; 16384], 16384));
            results.find(|result| *result <= 0).map(outcome)
        };
        observe!(repeat(SYS_write, a));
        ready(a);
        observe!(repeat(SYS_read, b));
        ready(a);
    }

    fn receive_waits() {
        let (a, b) = pair(SOCK_SEQPACKET);
        interrupted(0, || get(a, 9));
        later(move || poke(b));
        get(a, 9);
        later(move || must!(SYS_shutdown, b, SHUT_WR));
        get(a, 9);
    }

    fn errors() {
        let (a, _) = pair(SOCK_STREAM);
        for fd in [pipe(0).1, CLOSED] {
            show!(SYS_sendto, fd, b"x", 1, 0, NULL, 0);
            show!(SYS_shutdown, fd, SHUT_WR);
        }
        show!(SYS_sendto, a, UNMAPPED, 1, 0, NULL, 0);
        show!(SYS_sendmsg, a, UNMAPPED, 0);
        show!(SYS_recvmsg, a, NULL, MSG_DONTWAIT);
        show!(SYS_sendmsg, a, &message(&[part(b"x", 1); 1025]), 0);
    }
);

//! Sequences for udp(7). Each socket is bound first, because Linux would bind it to all interfaces.

use crate::net::*;
use crate::probe::*;

/// Returns a sender and the socket that it is connected to.
fn connected() -> (i64, i64) {
    let ((a, _), (b, to)) = (bound(SOCK_DGRAM), bound(SOCK_DGRAM));
    must!(SYS_connect, a, &to, 16);
    (a, b)
}

sequences!(
    fn datagrams_keep_boundaries() {
        let (a, b) = connected();
        let epoll = edges(b, EPOLLIN);
        for datagram in ["abc", "", "d"] {
            put(a, datagram);
            observe!(next_edge(epoll, -1), unread(b));
        }
        (0..3).for_each(|_| get(b, 2));
        ready(b);
    }

    fn sender_and_truncation() {
        let ((a, b), mut from, mut bytes) = (connected(), [0u8; 16], [0u8; 2]);
        put(a, "abcde");
        show!(SYS_recvfrom, b, &mut bytes, 1, MSG_PEEK | MSG_TRUNC, &mut from, &mut 16);
        let parts = [part(&mut bytes, 2)];
        let mut header = message(&parts);
        show!(SYS_recvmsg, b, &mut header, 0);
        observe!(from == local(a), text(&bytes), header[6]);
    }

    fn errors() {
        let ((fd, own), bytes) = (bound(SOCK_DGRAM), [0u8; 65_508]);
        put(fd, "a");
        show!(SYS_listen, fd, 1);
        show!(SYS_accept, fd, NULL, NULL);
        show!(SYS_bind, fresh(SOCK_DGRAM), &own, 16);
        show!(SYS_sendto, fd, &bytes, 1, 0, &own, 8);
        show!(SYS_sendto, fd, UNMAPPED, 1, 0, &own, 16);
        show!(SYS_sendto, fd, &bytes, 65_508, 0, &own, 16);
        show!(SYS_sendto, fd, &bytes, 65_507, 0, &own, 16);
        show!(SYS_read, fd, UNMAPPED, 1);
        ready(fd);
    }

    fn connected_socket_refuses_other_senders() {
        let (a, b) = connected();
        must!(SYS_connect, b, &local(b), 16);
        let epoll = edges(a, EPOLLIN);
        for _ in 0..2 {
            put(a, "a");
            observe!(next_edge(epoll, -1));
            get(a, 1);
        }
        ready(a);
        ready(b);
    }

    fn disconnect() {
        let (a, _) = connected();
        show!(SYS_getpeername, a, &mut [0u8; 16], &mut 16);
        show!(SYS_connect, a, &[0u8; 16], 16);
        show!(SYS_getpeername, a, &mut [0u8; 16], &mut 16);
    }

    fn shutdown_wakes_a_reader() {
        let (a, b) = connected();
        later(move || raw!(SYS_shutdown, b, SHUT_RD));
        get(b, 1);
        ready(b);
        show!(SYS_shutdown, b, SHUT_RD);
        show!(SYS_recvfrom, b, &mut [0u8], 1, MSG_DONTWAIT, NULL, NULL);
        show!(SYS_shutdown, a, SHUT_RDWR);
        put(a, "a");
        ready(a);
    }

    fn several_messages() {
        let ((a, b), mut bytes) = (connected(), *b"abc");
        let parts = [part(&mut bytes, 3)];
        // The length of each message follows its header.
        let mut headers = [&message(&parts)[..], &[0]].concat().repeat(3);
        show!(SYS_sendmmsg, a, &mut headers[..], 2, 0);
        observe!(headers[7], headers[15], headers[23]);
        headers[15] = 0;
        show!(SYS_recvmmsg, b, &mut headers[..], 2, 0, NULL);
        observe!(headers[15]);
        poke(a);
        show!(SYS_recvmmsg, b, &mut headers[..], 3, MSG_WAITFORONE, NULL);
        show!(SYS_recvmmsg, b, &mut headers[..], 3, MSG_DONTWAIT, NULL);
        headers[10] = UNMAPPED;
        show!(SYS_sendmmsg, a, &mut headers[..], 3, 0);
        show!(SYS_sendmmsg, a, UNMAPPED, 3, 0);
    }

    fn loopback_interface() {
        let (fd, mut request) = (fresh(SOCK_DGRAM), [0u8; 40]);
        request[..2].copy_from_slice(b"lo");
        for command in [SIOCGIFINDEX, SIOCGIFNAME, SIOCGIFFLAGS, SIOCGIFADDR, SIOCGIFNETMASK] {
            show!(SYS_ioctl, fd, command, &mut request);
            observe!(&request[16..24]);
        }
        show!(SYS_ioctl, fd, SIOCGIFINDEX, UNMAPPED);
        show!(SYS_ioctl, fd, SIOCGIFNAME, &mut [0u8; 40]);
    }
);

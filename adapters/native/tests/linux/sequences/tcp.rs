//! Sequences for tcp(7) and socket(7).

use crate::net::*;
use crate::probe::*;

sequences!(
    fn creation() {
        let fd = fresh(SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC);
        show!(SYS_fcntl, fd, F_GETFD);
        show!(SYS_fcntl, fd, F_GETFL);
        observe!(status(fd).st_mode, local(fd));
        show!(SYS_socket, AF_INET, SOCK_STREAM | BAD_FLAG, 0);
        show!(SYS_socket, AF_INET, SOCK_STREAM, IPPROTO_UDP);
        show!(SYS_socket, 999, SOCK_STREAM, 0);
        show!(SYS_listen, pipe(0).0, 1);
        show!(SYS_listen, CLOSED, 1);
    }

    fn without_a_connection() {
        for fd in [fresh(SOCK_STREAM), listening(SOCK_NONBLOCK).0] {
            ready(fd);
            get(fd, 1);
            put(fd, "a");
            observe!(unread(fd), option(fd, SOL_SOCKET, SO_ACCEPTCONN));
            show!(SYS_accept, fd, NULL, NULL);
            show!(SYS_getpeername, fd, &mut [0u8; 16], &mut 16);
            show!(SYS_shutdown, fd, SHUT_WR);
            show!(SYS_shutdown, fd, 3);
        }
    }

    fn bind_errors() {
        let ((first, address), fd) = (bound(SOCK_STREAM), fresh(SOCK_STREAM));
        show!(SYS_bind, fd, &address, 16);
        show!(SYS_bind, first, &free_port(), 16);
        show!(SYS_bind, fd, &address, 15);
        show!(SYS_bind, fd, &address, -1);
        show!(SYS_bind, fd, UNMAPPED, 16);
        let mut other_family = address;
        other_family[0] = AF_UNIX as u8;
        show!(SYS_bind, fd, &other_family, 16);
    }

    fn time_wait_holds_the_port_of_the_end_that_closes_first() {
        for (reuses, server_is_first) in [(0, true), (1, true), (0, false)] {
            let [listener, next] = [fresh(SOCK_STREAM), fresh(SOCK_STREAM)];
            set_option(listener, SOL_SOCKET, SO_REUSEADDR, reuses);
            set_option(next, SOL_SOCKET, SO_REUSEADDR, 1);
            must!(SYS_bind, listener, &free_port(), 16);
            must!(SYS_listen, listener, 1);
            let address = local(listener);
            let (client, server) = (dial(&address), must!(SYS_accept, listener, NULL, NULL));
            let (first, second) = if server_is_first { (server, client) } else { (client, server) };
            close(first);
            await_byte(second);
            close(second);
            nap(50);
            close(listener);
            show!(SYS_bind, next, &address, 16);
        }
    }

    fn a_full_backlog_delays_connections() {
        let (listener, address) = bound(SOCK_STREAM);
        must!(SYS_listen, listener, 1);
        let connects = |timeout: i32| {
            let fd = fresh(SOCK_STREAM | SOCK_NONBLOCK);
            raw!(SYS_connect, fd, &address, 16);
            nap(20);
            raw!(SYS_poll, &mut watch(fd, POLLOUT), 1, timeout)
        };
        observe!([9_000, 9_000, 50].map(connects));
        must!(SYS_listen, listener, 9);
        observe!(connects(9_000));
    }

    fn a_small_send_buffer_takes_a_part() {
        let (fd, bytes) = (connection().0, vec![0_u8; 200_000]);
        set_option(fd, SOL_SOCKET, SO_SNDBUF, 4_096);
        let count = raw!(SYS_sendto, fd, &bytes[..], bytes.len(), MSG_DONTWAIT, NULL, 0);
        observe!((4_096..200_000).contains(&count));
    }

    fn a_second_small_write_waits_for_a_delayed_ack() {
        for (no_delay, flags) in [(0, 0), (1, 0), (0, MSG_MORE)] {
            let (a, b) = connection();
            set_option(a, SOL_TCP, TCP_NODELAY, no_delay);
            let is_slow = |_: &i32| {
                let start = now(CLOCK_MONOTONIC);
                must!(SYS_sendto, a, c"a", 1, flags, NULL, 0);
                poke(a);
                receive_all(b, 2);
                poke(b);
                await_byte(a);
                now(CLOCK_MONOTONIC) - start > 30 * MS
            };
            observe!((0..12).filter(is_slow).count() > 5);
        }
    }

    fn a_killed_peer_ends_the_stream() {
        let (a, b) = connection();
        let child = fork(|| nap(20_000));
        close(b);
        must!(SYS_kill, child, SIGKILL);
        reap(child);
        await_event(a, POLLIN);
        put(a, "a");
        get(a, 1);
    }

    fn addresses() {
        let (listener, address) = listening(0);
        let (client, mut peer, mut length) = (dial(&address), [0u8; 16], 99);
        show!(SYS_accept4, listener, NULL, NULL, BAD_FLAG);
        let server = check!(SYS_accept4, listener, &mut peer, &mut length, SOCK_NONBLOCK);
        observe!(length, peer == local(client), local(server) == address);
        get(server, 1);
        (peer, length) = ([0; 16], 4);
        show!(SYS_getpeername, client, &mut peer, &mut length);
        observe!(length, peer[..4] == address[..4], peer[4]);
        show!(SYS_connect, client, &address, 16);
        show!(SYS_connect, listener, &address, 16);
        show!(SYS_listen, client, 1);
    }

    fn refused_then_accepted() {
        let ((server, address), (fd, _)) = (bound(SOCK_STREAM), bound(SOCK_STREAM));
        show!(SYS_connect, fd, &address, 16);
        observe!(option(fd, SOL_SOCKET, SO_ERROR));
        must!(SYS_listen, server, 1);
        show!(SYS_connect, fd, &address, 16);
    }

    fn connect_without_blocking() {
        let (address, fd) = (listening(0).1, fresh(SOCK_STREAM | SOCK_NONBLOCK));
        show!(SYS_connect, fd, &address, 16);
        observe!(next_edge(edges(fd, EPOLLIN | EPOLLOUT), -1), option(fd, SOL_SOCKET, SO_ERROR));
        show!(SYS_connect, fd, &address, 16);
        show!(SYS_connect, fd, &address, 16);
    }

    fn refused_without_blocking() {
        let (address, fd) = (bound(SOCK_STREAM).1, fresh(SOCK_STREAM | SOCK_NONBLOCK));
        show!(SYS_connect, fd, &address, 16);
        await_event(fd, POLLOUT);
        for _ in 0..2 {
            ready(fd);
            observe!(option(fd, SOL_SOCKET, SO_ERROR));
        }
        get(fd, 1);
        put(fd, "a");
        show!(SYS_connect, fd, &address, 16);
    }

    fn flags_of_receive() {
        let ((a, b), mut bytes) = (connection(), [0u8; 8]);
        show!(SYS_recvfrom, b, &mut bytes, 8, MSG_DONTWAIT, NULL, NULL);
        put(a, "abcd");
        show!(SYS_recvfrom, b, &mut bytes, 1, MSG_PEEK, NULL, NULL);
        show!(SYS_recvfrom, b, &mut bytes, 2, MSG_TRUNC, NULL, NULL);
        observe!(text(&bytes), unread(b));
        later(move || poke(a));
        show!(SYS_recvfrom, b, &mut bytes, 3, MSG_PEEK | MSG_WAITALL, NULL, NULL);
        later(move || close(a));
        observe!(text(&receive_all(b, 8)));
    }

    fn half_close() {
        let (a, b) = connection();
        put(a, "ab");
        show!(SYS_shutdown, a, SHUT_WR);
        put(a, "c");
        await_event(b, POLLRDHUP);
        ready(a);
        ready(b);
        get(b, 9);
        get(b, 9);
        put(b, "back");
        get(a, 9);
        show!(SYS_shutdown, b, SHUT_WR);
        get(a, 9);
        ready(a);
        show!(SYS_shutdown, a, SHUT_RDWR);
        show!(SYS_getpeername, a, &mut [0u8; 16], &mut 16);
    }

    fn shutdown_wakes_a_waiting_thread() {
        let ((a, _), (listener, _)) = (connection(), listening(0));
        later(move || must!(SYS_shutdown, a, SHUT_RD));
        get(a, 1);
        ready(a);
        let epoll = edges(a, EPOLLIN);
        observe!(next_edge(epoll, -1));
        show!(SYS_shutdown, a, SHUT_WR);
        observe!(next_edge(epoll, -1));
        later(move || must!(SYS_shutdown, listener, SHUT_RD));
        show!(SYS_accept, listener, NULL, NULL);
    }

    fn write_to_a_closed_peer() {
        let (a, b) = connection();
        catch(SIGPIPE, 0);
        close(b);
        get(a, 1);
        put(a, "a");
        await_event(a, POLLHUP);
        put(a, "b");
        show!(SYS_sendto, a, b"c", 1, MSG_NOSIGNAL, NULL, 0);
        observe!(caught());
        ready(a);
    }

    fn close_with_unread_bytes_resets() {
        let (a, b) = connection();
        poke(a);
        await_event(b, POLLIN);
        close(b);
        get(a, 1);
        get(a, 1);
        put(a, "a");
        show!(SYS_shutdown, a, SHUT_WR);
    }

    fn linger_of_zero_resets() {
        let (a, b) = connection();
        put(b, "last");
        await_event(a, POLLIN);
        show!(SYS_setsockopt, b, SOL_SOCKET, SO_LINGER, &[1, 0], 8);
        close(b);
        await_event(a, POLLHUP);
        get(a, 9);
        ready(a);
        put(a, "a");
        put(a, "b");
    }

    fn closed_listener_resets_its_queue() {
        let (listener, address) = listening(0);
        let client = dial(&address);
        await_event(listener, POLLIN);
        close(listener);
        get(client, 1);
    }

    fn each_arrival_is_an_edge() {
        let ((a, b), (listener, address)) = (connection(), listening(0));
        set_option(a, SOL_TCP, TCP_NODELAY, 1);
        let (data, clients) = (edges(b, EPOLLIN | EPOLLRDHUP), edges(listener, EPOLLIN));
        for _ in 0..2 {
            poke(a);
            dial(&address);
            observe!(
                next_edge(data, -1),
                next_edge(data, 0),
                next_edge(clients, -1),
                next_edge(clients, 0)
            );
        }
        close(a);
        observe!(next_edge(data, -1));
    }

    fn back_pressure() {
        let (a, b) = connection();
        let epoll = edges(a, EPOLLOUT);
        for _ in 0..3 {
            observe!(next_edge(epoll, -1));
            let sent = fill(a) as usize;
            observe!(receive_all(b, sent).len() == sent);
        }
    }

    fn large_write() {
        large_transfer(connection());
    }

    fn timeouts() {
        let ((a, _), (listener, _), time) = (connection(), listening(0), [0i64, 40_000]);
        for (fd, name) in [(a, SO_RCVTIMEO), (a, SO_SNDTIMEO), (listener, SO_RCVTIMEO)] {
            show!(SYS_setsockopt, fd, SOL_SOCKET, name, &time, 16);
        }
        takes(10, || get(a, 1));
        takes(10, || show!(SYS_accept, listener, NULL, NULL));
        set_option(a, SOL_SOCKET, SO_SNDBUF, 65_536);
        let bytes = vec![0u8; 64 << 20];
        takes(10, || {
            observe!((1..64 << 20).contains(&raw!(SYS_write, a, &bytes[..], bytes.len())))
        });
        show!(SYS_setsockopt, a, SOL_SOCKET, SO_RCVTIMEO, &[0i64, 1_000_000], 16);
        show!(SYS_setsockopt, a, SOL_SOCKET, SO_RCVTIMEO, &time, 8);
    }

    fn signals() {
        let ((a, b), (listener, _)) = (connection(), listening(0));
        interrupted(0, || show!(SYS_accept, listener, NULL, NULL));
        poke(b);
        await_event(a, POLLIN);
        interrupted(SA_RESTART, || observe!(receive_all(a, 2)));
        must!(SYS_setsockopt, a, SOL_SOCKET, SO_RCVTIMEO, &[30i64, 0], 16);
        interrupted(SA_RESTART, || get(a, 1));
    }

    fn reuse_of_ports() {
        for name in [SO_REUSEADDR, SO_REUSEPORT] {
            // With the option set before `bind`, Linux could choose the port of another process.
            let ((first, address), second) = (bound(SOCK_STREAM), fresh(SOCK_STREAM));
            set_option(first, SOL_SOCKET, name, 1);
            show!(SYS_bind, second, &address, 16);
            set_option(second, SOL_SOCKET, name, 1);
            assert_eq!(show!(SYS_bind, second, &address, 16), 0);
            show!(SYS_listen, first, 1);
            show!(SYS_listen, second, 1);
            close(second);
            dial(&address);
            check!(SYS_accept, first, NULL, NULL);
        }
    }

    fn accepted_socket_holds_its_port() {
        let (listener, address) = listening(0);
        set_option(listener, SOL_SOCKET, SO_REUSEADDR, 1);
        dial(&address);
        must!(SYS_accept, listener, NULL, NULL);
        close(listener);
        let next = fresh(SOCK_STREAM);
        show!(SYS_bind, next, &address, 16);
        set_option(next, SOL_SOCKET, SO_REUSEADDR, 1);
        show!(SYS_bind, next, &address, 16);
    }

    fn options_are_inherited() {
        let (listener, address) = listening(0);
        let names = [
            (SOL_SOCKET, SO_KEEPALIVE),
            (SOL_SOCKET, SO_BROADCAST),
            (SOL_SOCKET, SO_RCVBUF),
            (SOL_TCP, TCP_NODELAY),
            (SOL_TCP, TCP_KEEPIDLE),
            (SOL_TCP, TCP_USER_TIMEOUT),
        ];
        names.iter().for_each(|(level, name)| set_option(listener, *level, *name, 20_000));
        dial(&address);
        let fd = must!(SYS_accept, listener, NULL, NULL);
        observe!(names.map(|(level, name)| option(fd, level, name)));
        observe!([SO_TYPE, SO_DOMAIN, SO_PROTOCOL].map(|name| option(fd, SOL_SOCKET, name)));
        observe!([fd, listener].map(|fd| option(fd, SOL_TCP, TCP_INFO) as u8));
    }

    fn option_errors() {
        let fd = fresh(SOCK_STREAM);
        show!(SYS_setsockopt, fd, SOL_SOCKET, SO_TYPE, &1, 4);
        show!(SYS_setsockopt, fd, SOL_SOCKET, 999, &1, 4);
        show!(SYS_setsockopt, fd, SOL_TCP, TCP_NODELAY, &1, 1);
        show!(SYS_setsockopt, fd, SOL_TCP, TCP_NODELAY, UNMAPPED, 4);
        show!(SYS_setsockopt, fd, SOL_TCP, TCP_KEEPIDLE, &0, 4);
        show!(SYS_setsockopt, fd, SOL_TCP, TCP_KEEPCNT, &128, 4);
        show!(SYS_setsockopt, fd, SOL_TCP, TCP_USER_TIMEOUT, &-1, 4);
        show!(SYS_getsockopt, fd, SOL_SOCKET, SO_TYPE, &mut 0, &mut -1);
        show!(SYS_getsockopt, fd, SOL_SOCKET, SO_TYPE, UNMAPPED, &mut 4);
    }

    fn bad_pointers() {
        let (a, b) = connection();
        show!(SYS_write, a, UNMAPPED, 1);
        show!(SYS_sendmsg, a, UNMAPPED, 0);
        put(a, "kept");
        show!(SYS_read, b, read_only(), 4);
        show!(SYS_recvmsg, b, UNMAPPED, 0);
        get(b, 9);
        show!(SYS_getsockname, a, UNMAPPED, &mut 16);
        show!(SYS_getsockname, a, &mut [0u8; 16], UNMAPPED);
        show!(SYS_connect, fresh(SOCK_STREAM), UNMAPPED, 16);
    }

    fn send_a_file() {
        let ((a, b), fd, mut offset) = (connection(), file(c"f", "abcdef"), 4i64);
        show!(SYS_sendfile, a, fd, &mut offset, 9);
        show!(SYS_sendfile, a, fd, &mut offset, 9);
        show!(SYS_sendfile, a, fd, NULL, 3);
        observe!(offset, text(&receive_all(b, 5)));
        get(fd, 1);
        show!(SYS_sendfile, a, fd, UNMAPPED, 1);
        show!(SYS_sendfile, a, fd, &mut -1i64, 1);
        show!(SYS_sendfile, a, open(c"f", O_WRONLY), NULL, 1);
        show!(SYS_sendfile, open(c"f", O_WRONLY | O_APPEND), fd, NULL, 1);
        show!(SYS_sendfile, a, directory(c"d"), NULL, 1);
    }
);

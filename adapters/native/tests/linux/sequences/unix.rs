//! Sequences for unix(7): sockets with names, and descriptors that travel over them.

use crate::net::*;
use crate::probe::*;

fn unnamed(kind: i32) -> i64 {
    must!(SYS_socket, AF_UNIX, kind, 0)
}

fn server(kind: i32, name: &str) -> i64 {
    let fd = named(kind, name);
    must!(SYS_listen, fd, 8);
    fd
}

fn client(kind: i32, name: &str) -> i64 {
    let fd = unnamed(kind);
    must!(SYS_connect, fd, &path(name), 110);
    fd
}

fn show_names(fd: i64) {
    for number in [SYS_getsockname, SYS_getpeername] {
        let (mut address, mut length) = ([0u8; 110], 110);
        show!(number, fd, &mut address, &mut length);
        observe!(length, text(&address[2..]));
    }
}

/// Sends two bytes with descriptors.
fn pass(socket: i64, fds: &[i64]) {
    let mut control = vec![16 + 4 * fds.len() as i32, 0, SOL_SOCKET, SCM_RIGHTS];
    control.extend(fds.iter().map(|fd| *fd as i32));
    let parts = [part(b"fd", 2)];
    let mut header = message(&parts);
    [header[4], header[5]] = part(&control[..], control[0].into());
    show!(SYS_sendmsg, socket, &header, 0);
}

/// Receives with this much room for control data, and returns the first descriptor.
fn take(socket: i64, room: i64, flags: i32) -> i64 {
    let (mut control, mut bytes) = ([-1i32; 16], [0u8; 9]);
    let parts = [part(&mut bytes, 9)];
    let mut header = message(&parts);
    [header[4], header[5]] = part(&mut control, room);
    show!(SYS_recvmsg, socket, &mut header, flags);
    observe!(text(&bytes), header[5], header[6], &control[..4]);
    control[4].into()
}

sequences!(
    fn a_full_backlog() {
        let listener = named(SOCK_STREAM, "s");
        must!(SYS_listen, listener, 1);
        let connect = |flags: i32| {
            show!(SYS_connect, must!(SYS_socket, AF_UNIX, SOCK_STREAM | flags, 0), &path("s"), 110)
        };
        (0..3).for_each(|_| _ = connect(SOCK_NONBLOCK));
        later(move || must!(SYS_accept, listener, NULL, NULL));
        connect(0);
    }

    fn connection_by_path() {
        for (kind, name) in [(SOCK_STREAM, "s"), (SOCK_SEQPACKET, "p")] {
            let (listener, a) = (server(kind, name), client(kind, &format!("./{name}")));
            put(a, "early");
            ready(listener);
            let b = must!(SYS_accept, listener, NULL, NULL);
            get(b, 9);
            [listener, a, b].into_iter().for_each(show_names);
            show!(SYS_connect, a, &path(name), 110);
        }
    }

    fn errors() {
        let (fd, other) = (unnamed(SOCK_STREAM), named(SOCK_STREAM, "s"));
        named(SOCK_DGRAM, "d");
        file(c"f", "");
        for name in ["s", "d", "f", "f/x", "missing/x"] {
            show!(SYS_connect, fd, &path(name), 110);
            show!(SYS_bind, fd, &path(name), 110);
        }
        show!(SYS_bind, other, &path("second"), 110);
        show!(SYS_listen, fd, 1);
        get(fd, 1);
        put(fd, "a");
        ready(fd);
    }

    fn name_is_a_file() {
        let (listener, mut data) = (server(SOCK_STREAM, "s"), blank_status());
        must!(SYS_stat, c"s", &mut data);
        observe!(data.st_mode & S_IFMT);
        check!(SYS_open, c"s", O_RDONLY);
        must!(SYS_rename, c"s", c"t");
        let waiting = client(SOCK_STREAM, "t");
        close(listener);
        get(waiting, 1);
        show!(SYS_connect, unnamed(SOCK_STREAM), &path("t"), 110);
        show!(SYS_unlink, c"t");
        named(SOCK_STREAM, "t");
    }

    fn abstract_name() {
        let (fd, mut name, mut length) = (unnamed(SOCK_STREAM), path(""), 110);
        show!(SYS_bind, fd, &name, 2);
        must!(SYS_getsockname, fd, &mut name, &mut length);
        observe!(length, name[2]);
        must!(SYS_listen, fd, 1);
        show!(SYS_bind, unnamed(SOCK_STREAM), &name, length);
        show!(SYS_connect, unnamed(SOCK_STREAM), &name, length);
    }

    fn datagrams() {
        let receiver = named(SOCK_DGRAM, "r");
        for sender in [named(SOCK_DGRAM, "s"), client(SOCK_DGRAM, "r")] {
            let (mut from, mut length) = ([0u8; 110], 110);
            show!(SYS_sendto, sender, b"abc", 3, 0, &path("r"), 110);
            show!(SYS_recvfrom, receiver, &mut [0u8; 2], 2, 0, &mut from, &mut length);
            observe!(length, text(&from[2..]));
            put(sender, "a");
        }
        let sender = client(SOCK_DGRAM, "r");
        close(receiver);
        put(sender, "a");
    }

    fn peer_credentials() {
        let listener = server(SOCK_STREAM, "s");
        let parent = pid() as i32;
        let child = fork(|| {
            let fd = client(SOCK_STREAM, "s");
            observe!(option(fd, SOL_SOCKET, SO_PEERCRED) == parent);
            await_byte(fd);
        });
        let fd = must!(SYS_accept, listener, NULL, NULL);
        let peer = option(fd, SOL_SOCKET, SO_PEERCRED);
        close(fd);
        reap(child);
        observe!(peer == child as i32);
    }

    fn credentials_name_the_sender() {
        let mailbox = named(SOCK_DGRAM, "s");
        for (a, b) in [pair(SOCK_STREAM), pair(SOCK_DGRAM), (client(SOCK_DGRAM, "s"), mailbox)] {
            set_option(b, SOL_SOCKET, SO_PASSCRED, 1);
            let child = fork(|| poke(a));
            reap(child);
            put(a, "own");
            observe!(take(b, 64, MSG_PEEK) == child);
            observe!(take(b, 64, 0) == child);
            observe!(take(b, 64, 0) == pid());
        }
    }

    fn credentials_come_before_descriptors() {
        for room in [0, 20, 28, 32, 64] {
            let (a, b) = pair(SOCK_STREAM);
            set_option(b, SOL_SOCKET, SO_PASSCRED, 1);
            pass(a, &[a]);
            observe!(take(b, room, 0) == pid());
        }
    }

    fn large_write() {
        large_transfer(pair(SOCK_STREAM));
    }

    fn passed_file_shares_its_offset() {
        for kind in [SOCK_STREAM, SOCK_SEQPACKET, SOCK_DGRAM] {
            let ((a, b), fd) = (pair(kind), file(c"f", "abcd"));
            pass(a, &[fd]);
            put(a, "later");
            let copy = take(b, 64, MSG_CMSG_CLOEXEC | MSG_WAITALL);
            show!(SYS_fcntl, copy, F_GETFD);
            get(copy, 2);
            get(fd, 2);
            pass(a, &[CLOSED]);
        }
    }

    fn descriptors_without_room_are_closed() {
        for room in [0, 20] {
            let ((a, b), (reader, writer)) = (pair(SOCK_STREAM), pipe(O_NONBLOCK));
            pass(a, &[reader, writer]);
            close(writer);
            get(reader, 1);
            take(b, room, 0);
            get(reader, 1);
        }
    }

    fn descriptors_in_flight_close_with_their_receiver() {
        let listener = server(SOCK_STREAM, "s");
        for (a, b) in [pair(SOCK_STREAM), (client(SOCK_STREAM, "s"), listener)] {
            let (reader, writer) = pipe(0);
            pass(a, &[writer]);
            close(writer);
            close(b);
            get(reader, 1);
        }
    }

    fn socket_travels_to_its_own_peer() {
        let (a, b) = pair(SOCK_STREAM);
        pass(a, &[a]);
        close(a);
        get(b, 9);
        get(b, 9);
    }
);

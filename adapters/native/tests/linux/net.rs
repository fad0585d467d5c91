//! Helpers for sockets. On Linux, a sequence uses only 127.0.0.1, and only ports that it holds.

use crate::probe::*;

/// A `sockaddr_in`.
pub type Inet = [u8; 16];

pub fn inet([a, b, c, d]: [u8; 4], port: u16) -> Inet {
    let [high, low] = port.to_be_bytes();
    [AF_INET as u8, 0, high, low, a, b, c, d, 0, 0, 0, 0, 0, 0, 0, 0]
}

pub fn free_port() -> Inet {
    inet([127, 0, 0, 1], 0)
}

/// Returns a `sockaddr_un` of 110 bytes.
pub fn path(name: &str) -> [u8; 110] {
    let mut address = [0; 110];
    address[0] = AF_UNIX as u8;
    address[2..][..name.len()].copy_from_slice(name.as_bytes());
    address
}

pub fn fresh(kind: i32) -> i64 {
    must!(SYS_socket, AF_INET, kind, 0)
}

/// Returns a Unix socket with this name.
pub fn named(kind: i32, name: &str) -> i64 {
    let fd = must!(SYS_socket, AF_UNIX, kind, 0);
    must!(SYS_bind, fd, &path(name), 110);
    fd
}

pub fn local(fd: i64) -> Inet {
    let mut address = [0; 16];
    must!(SYS_getsockname, fd, &mut address, &mut 16);
    address
}

/// Returns a socket on a free port, and its address.
pub fn bound(kind: i32) -> (i64, Inet) {
    let fd = fresh(kind);
    must!(SYS_bind, fd, &free_port(), 16);
    (fd, local(fd))
}

pub fn listening(flags: i32) -> (i64, Inet) {
    let (fd, address) = bound(SOCK_STREAM | flags);
    must!(SYS_listen, fd, 16);
    (fd, address)
}

pub fn dial(address: &Inet) -> i64 {
    let fd = fresh(SOCK_STREAM);
    must!(SYS_connect, fd, address, 16);
    fd
}

/// Returns the client's and the server's end of a TCP connection.
pub fn connection() -> (i64, i64) {
    let (listener, address) = listening(0);
    (dial(&address), must!(SYS_accept, listener, NULL, NULL))
}

/// Waits for an event. Under load, even a local packet can arrive after its call has returned.
pub fn await_event(fd: i64, events: i16) {
    assert_eq!(raw!(SYS_poll, &mut watch(fd, events), 1, 20_000), 1, "no event {events:#x}");
}

pub fn option(fd: i64, level: i32, name: i32) -> i32 {
    let mut value = -1;
    must!(SYS_getsockopt, fd, level, name, &mut value, &mut 4);
    value
}

pub fn set_option(fd: i64, level: i32, name: i32, value: i32) {
    must!(SYS_setsockopt, fd, level, name, &value, 4);
}

/// Returns the number of bytes that wait.
pub fn unread(fd: i64) -> i32 {
    let mut count = -1;
    must!(SYS_ioctl, fd, FIONREAD, &mut count);
    count
}

/// Returns a `msghdr` without an address or control data. The flags of the result are at index 6.
pub fn message(parts: &[[i64; 2]]) -> [i64; 7] {
    [0, 0, parts.register(), parts.len() as i64, 0, 0, 0]
}

/// Returns an edge-triggered epoll instance for one descriptor.
pub fn edges(fd: i64, events: i32) -> i64 {
    let epoll = must!(SYS_epoll_create1, 0);
    must!(SYS_epoll_ctl, epoll, EPOLL_CTL_ADD, fd, &[events | EPOLLET, 0, 0]);
    epoll
}

/// Returns the next events, or 0 after this many milliseconds.
pub fn next_edge(epoll: i64, timeout: i32) -> i32 {
    let mut event = [0; 3];
    must!(SYS_epoll_wait, epoll, &mut event, 1, timeout);
    event[0]
}

/// Sends until the socket would block, and returns the number of bytes.
pub fn fill(fd: i64) -> i64 {
    let bytes = [0u8; 30_000];
    let send = || raw!(SYS_sendto, fd, &bytes, bytes.len(), MSG_DONTWAIT, NULL, 0);
    std::iter::repeat_with(send).take_while(|count| *count > 0).sum()
}

/// Reads this many bytes with one call.
pub fn receive_all(fd: i64, length: usize) -> Vec<u8> {
    let mut bytes = vec![0u8; length];
    let count = must!(SYS_recvfrom, fd, &mut bytes[..], length, MSG_WAITALL, NULL, NULL);
    bytes.truncate(count.max(0) as usize);
    bytes
}

/// Moves more bytes than the buffers hold, and prints whether all arrive in order.
pub fn large_transfer((a, b): (i64, i64)) {
    let bytes = Vec::from_iter(0..251u8).repeat(24_000);
    let length = bytes.len();
    let reader = thread(move || (receive_all(b, length), close(b)).0);
    show!(SYS_write, a, &bytes[..], length);
    observe!(reader.join().unwrap() == bytes);
}

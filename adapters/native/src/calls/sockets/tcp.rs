//! tcp(7), on the connections of the crate `sockets`.

use crate::Port;
use crate::abi::*;
use crate::calls::transfer::Parts;
use crate::kernel::descriptor::OpenFile;
use crate::kernel::network::LOOPBACK;
use crate::kernel::socket::{Role, SocketAddress};
use crate::kernel::{Kernel, Result, require};
use sockets::Binding;
use sockets::tcp::SocketId;
use std::net::SocketAddr;
use std::rc::Rc;
use std::task::{Poll, Waker};

/// Copies bytes into the buffers of a read, or drops them for `MSG_TRUNC`. Returns how many it has taken.
fn copy_or_drop(bytes: &[u8], buffers: &Parts, flags: c_int) -> Result<usize> {
    if flags & MSG_TRUNC == 0 {
        buffers.scatter(bytes)
    } else {
        Ok(bytes.len().min(buffers.length()))
    }
}

impl Kernel {
    pub(super) fn listen_tcp(&mut self, open_file: &Rc<OpenFile>) -> Result<Role> {
        let socket = open_file.socket()?;
        self.take_port(open_file, socket.anywhere())?;
        let binding = socket.binding_at(socket.inet());
        require(!self.has_rival(socket, binding, true), EADDRINUSE)?;
        self.note_shared_port(socket, socket.inet());
        self.note_open_port(Port { is_udp: false, address: socket.inet() }, socket.is_public());
        if socket.has(SO_REUSEPORT) {
            return Ok(Role::TcpListener(self.network.tcp.share_port(binding, open_file.id)));
        }
        self.network.tcp.listen_beside_others(binding);
        Ok(Role::TcpListener(binding))
    }

    /// The next connection, with its own address and that of its peer.
    pub(super) fn accept_tcp(
        &mut self,
        binding: Binding,
    ) -> Option<(Role, SocketAddress, SocketAddress)> {
        let Poll::Ready(Ok(ends)) = self.network.tcp.poll_accept(binding, Waker::noop()) else {
            return None;
        };
        let [local, peer] = match ends.route {
            Some(route) => [(route.to, ends.port).into(), (route.from, ends.peer_port).into()],
            None => self.network.ends(ends.port, (ends.peer, ends.peer_port), false),
        };
        Some((Role::Tcp(ends.id), SocketAddress::Inet(local), SocketAddress::Inet(peer)))
    }

    /// Connects a socket, or continues an attempt that an earlier call has started.
    pub(super) fn connect_tcp(&mut self, open_file: &Rc<OpenFile>, to: SocketAddr) -> Result {
        let socket = open_file.socket()?;

        // Start the handshake in the first call.
        if let Role::Fresh = socket.role() {
            self.start_handshake(open_file, to)?;
            require(!open_file.has(O_NONBLOCK), EINPROGRESS)?;
        }

        // Wait for the end of the attempt, which gives the socket its first event.
        require(socket.is_connecting.get(), EISCONN)?;
        if self.events(open_file) == 0 {
            require(!open_file.has(O_NONBLOCK), EALREADY)?;
            return match self.wait_to_write(open_file, 0) {
                Err(EAGAIN) => Err(EINPROGRESS),
                result => result,
            };
        }

        // Report its result once. After a failure, the socket can connect again.
        socket.is_connecting.set(false);
        if self.is_connected(socket) {
            return Ok(0);
        }
        let error = self.take_error(socket).unwrap_or(ECONNABORTED);
        self.close_socket(socket);
        socket.peer.take();
        Err(error)
    }

    /// Chooses a local port for a socket, and opens its connection.
    fn start_handshake(&mut self, open_file: &Rc<OpenFile>, to: SocketAddr) -> Result<()> {
        let socket = open_file.socket()?;
        let destination = self.destination(socket.inet(), Port { is_udp: false, address: to });
        let (peer, route) = destination.ok_or_else(|| self.unreachable(to))?;
        self.take_port(open_file, socket.anywhere())?;

        // The program sees the address that it has asked for, even if another machine has this port of localhost.
        let visible_peer = self.network.route(to).unwrap_or(peer);
        let [local, remote] = self.network.ends(socket.inet().port(), visible_peer, to.is_ipv6());
        let remote = if visible_peer.0 == LOOPBACK { remote } else { to };
        let ends =
            self.on_wire(|network, wire| network.tcp.connect(local.port(), peer, route, wire));
        socket.role.replace(Role::Tcp(ends.id));
        socket.local.replace(SocketAddress::Inet(local));
        socket.peer.replace(Some(SocketAddress::Inet(remote)));
        socket.is_connecting.set(true);
        self.set_timeouts(socket);
        Ok(())
    }

    /// Reads from a connection. With `MSG_WAITALL`, it continues behind the bytes of the earlier attempts.
    pub(super) fn read_tcp(
        &mut self,
        open_file: &OpenFile,
        id: SocketId,
        parts: &Parts,
        flags: c_int,
    ) -> Result {
        let peeks = flags & MSG_PEEK != 0;
        let read_before = if peeks { 0 } else { self.thread().progress as usize };
        let socket = open_file.socket()?;
        if peeks {
            socket.was_measured.set(true);
        }

        // Take the bytes that have arrived. The seed may choose a short read, which takes only a part of them.
        let limit = self.short_read(socket, parts.length(), flags);
        let (count, has_ended, has_failed) = self.with_connection(id, |connection, wire| {
            let mut count = 0;
            if let Poll::Ready(Ok(bytes)) = connection.poll_peek(Waker::noop()) {
                let bytes = &bytes[..limit.unwrap_or(bytes.len())];
                count = copy_or_drop(bytes, &parts.behind(read_before), flags)?;
                connection.consume(if peeks { 0 } else { count }, wire);
            }
            if limit.is_some() {
                // Wake the readers, because edge-triggered `epoll` must report the rest.
                let [readers, _] = connection.waiters();
                readers.wake(wire);
            }
            let [peer_has_closed, _] = connection.closed();
            Result::Ok((count, peer_has_closed, connection.error().is_some()))
        })??;

        // Return the bytes if they are enough, or if no more can come.
        let total = read_before + count;
        let wanted = if flags & MSG_WAITALL != 0 { parts.length() } else { parts.length().min(1) };
        if total >= wanted || has_ended {
            return Ok(total as i64);
        }
        if !has_failed {
            return self.wait_for(open_file, flags).or_else(|error| self.stop_at(total, error));
        }

        // Report the error of a failed connection only if there are no bytes to return.
        if total == 0
            && let Some(error) = self.take_error(socket)
        {
            return Err(error);
        }
        Ok(total as i64)
    }

    /// Writes to a connection, behind the bytes that earlier attempts of the call have written.
    pub(super) fn write_tcp(
        &mut self,
        open_file: &OpenFile,
        id: SocketId,
        parts: &Parts,
        flags: c_int,
    ) -> Result {
        let mut written = self.thread().progress as usize;
        self.tune(open_file.socket()?, parts.length().saturating_sub(written), flags);

        // Stop once this attempt has filled the buffer. A local peer acknowledges at once, which must not make the
        // buffer look larger.
        let mut has_filled = false;
        loop {
            let connection = self.network.tcp.connection(id).ok_or(ENOTCONN)?;
            let [_, is_shut_for_writing] = connection.closed();
            let is_over = connection.error().is_some() || is_shut_for_writing;
            let room = connection.room();

            // A closed connection is an error only if the call has written nothing yet.
            if is_over && written == 0 {
                return match self.take_error(open_file.socket()?) {
                    None | Some(EPIPE) => Err(self.broken_pipe(flags)),
                    Some(error) => Err(error),
                };
            }
            if is_over || written >= parts.length() {
                return Ok(written as i64);
            }

            // Wait for room in the buffer, or for the end of the handshake.
            let is_connecting = connection.ends.peer_id == 0;
            if room == 0 || has_filled || is_connecting {
                return self
                    .wait_to_write(open_file, flags)
                    .or_else(|error| self.stop_at(written, error));
            }

            // Move as many bytes as fit from the guest's memory into the buffer.
            match parts.gather(written as u64, room) {
                Ok(bytes) => {
                    self.with_connection(id, |connection, wire| connection.push(&bytes, wire))?;
                    written += bytes.len();
                    has_filled = bytes.len() == room;
                }
                Err(error) => return self.stop_at(written, error),
            }
        }
    }
}

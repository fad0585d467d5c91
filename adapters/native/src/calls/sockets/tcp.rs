//! tcp(7), on the connections of the crate `sockets`.

use crate::Port;
use crate::abi::*;
use crate::calls::transfer::Parts;
use crate::kernel::descriptor::OpenFile;
use crate::kernel::socket::{Role, SocketAddress};
use crate::kernel::{Kernel, Result, require};
use sockets::Binding;
use sockets::tcp::SocketId;
use std::net::SocketAddr;
use std::rc::Rc;
use std::task::{Poll, Waker};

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

        // The first call chooses a local port and starts the handshake.
        if let Role::Fresh = socket.role() {
            let (peer, route) = self
                .destination(socket.inet(), Port { is_udp: false, address: to })
                .ok_or_else(|| self.unreachable(to))?;
            self.take_port(open_file, socket.anywhere())?;
            let seen = self.network.route(to).unwrap_or(peer);
            let [local, remote] = self.network.ends(socket.inet().port(), seen, to.is_ipv6());
            let ends =
                self.on_wire(|network, wire| network.tcp.connect(local.port(), peer, route, wire));
            socket.role.replace(Role::Tcp(ends.id));
            socket.local.replace(SocketAddress::Inet(local));
            socket.peer.replace(Some(SocketAddress::Inet(remote)));
            socket.is_connecting.set(true);
            self.set_timeouts(socket);
            require(!open_file.has(O_NONBLOCK), EINPROGRESS)?;
        }

        // The attempt has ended as soon as the socket has any event.
        require(socket.is_connecting.get(), EISCONN)?;
        if self.events(open_file) == 0 {
            require(!open_file.has(O_NONBLOCK), EALREADY)?;
            return self
                .wait_to_write(open_file, 0)
                .map_err(|error| if error == EAGAIN { EINPROGRESS } else { error });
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

    /// Reads from a connection. With `MSG_WAITALL`, it continues behind the bytes of the earlier attempts.
    pub(super) fn read_tcp(
        &mut self,
        open_file: &OpenFile,
        id: SocketId,
        parts: &Parts,
        flags: c_int,
    ) -> Result {
        let peeks = flags & MSG_PEEK != 0;
        let before = if peeks { 0 } else { self.thread().progress as usize };
        let socket = open_file.socket()?;
        socket.was_measured.update(|before| before || peeks);

        // Copy the bytes that have arrived, or only a part of them in a short read. `MSG_TRUNC` drops them instead.
        let short = self.short_read(socket, parts.length(), flags);
        let (count, has_ended, has_failed) = self.with_connection(id, |connection, wire| {
            let mut count = 0;
            if let Poll::Ready(Ok(bytes)) = connection.poll_peek(Waker::noop()) {
                let bytes = &bytes[..short.unwrap_or(bytes.len())];
                let rest = parts.behind(before);
                count = if flags & MSG_TRUNC == 0 {
                    rest.scatter(bytes)?
                } else {
                    bytes.len().min(rest.length())
                };
                connection.consume(if peeks { 0 } else { count }, wire);
            }
            if short.is_some() {
                // Edge-triggered `epoll` must report the rest.
                connection.waiters()[0].wake(wire);
            }
            Result::Ok((count, connection.closed()[0], connection.error().is_some()))
        })??;

        // Return the bytes if they are enough, or if no more can come. An error is reported only without bytes.
        let total = before + count;
        let wanted = if flags & MSG_WAITALL != 0 { parts.length() } else { parts.length().min(1) };
        if total >= wanted || has_ended || has_failed && total > 0 {
            Ok(total as i64)
        } else if has_failed {
            self.take_error(open_file.socket()?).map_or(Ok(0), Err)
        } else {
            self.wait_for(open_file, flags).or_else(|error| self.stop_at(total, error))
        }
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

        // A local peer acknowledges at once, which must not make the buffer look larger.
        let mut has_filled = false;
        loop {
            let connection = self.network.tcp.connection(id).ok_or(ENOTCONN)?;
            let is_over = connection.error().is_some() || connection.closed()[1];
            let room = connection.room();

            // A closed connection is an error only if the call has written nothing yet.
            if is_over && written == 0 {
                let error = self.take_error(open_file.socket()?).filter(|error| *error != EPIPE);
                return Err(error.unwrap_or_else(|| self.broken_pipe(flags)));
            }
            if is_over || written >= parts.length() {
                return Ok(written as i64);
            }

            // Wait for room in the buffer, or for the end of the handshake.
            if room == 0 || has_filled || connection.ends.peer_id == 0 {
                return self
                    .wait_to_write(open_file, flags)
                    .or_else(|error| self.stop_at(written, error));
            }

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

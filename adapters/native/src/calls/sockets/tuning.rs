//! How many bytes of a TCP stream move at once. The seed chooses this only for connections to other machines.

use crate::Choice;
use crate::abi::*;
use crate::kernel::Kernel;
use crate::kernel::socket::{Role, Socket};
use sockets::tcp::{Connection, MSS, Tuning};

/// The send buffer of a new connection: the default of `tcp_wmem`, and what Linux makes of it for ten packets.
const SMALL_BUFFERS: [usize; 2] = [16_384, 46_080];
/// One read in this many is short.
const SHORT_READS: u64 = 8;

impl Kernel {
    fn remote_connection(&self, socket: &Socket) -> Option<&Connection> {
        let Role::Tcp(id) = socket.role() else { return None };
        self.network
            .tcp
            .connection(id)
            .filter(|connection| !self.network.is_own(connection.ends.peer))
    }

    /// The size of its send buffer, if that is a small one. `length` is that of the next write.
    pub(super) fn small_buffer(&mut self, socket: &Socket, length: usize) -> Option<usize> {
        let connection = self.remote_connection(socket).filter(|_| !socket.has(SO_SNDBUF))?;
        let size = SMALL_BUFFERS[connection.ends.id as usize % SMALL_BUFFERS.len()];
        let matters =
            3 * (connection.queued() + length) > 2 * size || connection.unread() > 64 << 10;
        (self.has_taken(Choice::SmallBuffers) || matters && self.takes(Choice::SmallBuffers))
            .then_some(size)
    }

    /// Prepares a connection for a write of this length, with these flags.
    pub(super) fn tune(&mut self, socket: &Socket, length: usize, flags: c_int) {
        let Role::Tcp(id) = socket.role() else { return };
        let is_set = |name| socket.option(SOL_TCP, name)[0] != 0;
        let mut tuning = Tuning::default();
        // Linux would join a corked write with the next one. So it must not hold that one up.
        tuning.has_nagle = !is_set(TCP_NODELAY) && !is_set(TCP_CORK) && flags & MSG_MORE == 0;
        tuning.has_small_segments = self.remote_connection(socket).is_some()
            && length > MSS
            && self.takes(Choice::SmallSegments);
        tuning.grows = !socket.has(SO_SNDBUF);
        tuning.capacity = match self.small_buffer(socket, length) {
            Some(size) => size,
            None if !tuning.grows => socket.option(SOL_SOCKET, SO_SNDBUF)[0] as usize,
            None if is_set(TCP_MAXSEG) => SMALL_BUFFERS[1],
            None => tuning.capacity,
        };
        let _ = self.with_connection(id, |connection, wire| connection.tune(tuning, wire));
    }

    /// The length of a short read. Linux returns all that it has, so the other bytes count as arriving just after the
    /// call. That is possible only if the program cannot know of them yet.
    pub(super) fn short_read(
        &mut self,
        socket: &Socket,
        wanted: usize,
        flags: c_int,
    ) -> Option<usize> {
        let connection =
            self.remote_connection(socket).filter(|connection| !connection.has_ended())?;
        let whole = connection.available().min(wanted);
        let may_know = socket.was_measured.get() || socket.has(SO_RCVLOWAT);
        if whole < 2
            || may_know
            || flags & MSG_WAITALL != 0
            || self.draw(Choice::ShortReads, SHORT_READS)? != 0
        {
            return None;
        }
        self.takes(Choice::ShortReads);
        let length = 1 + self.draw(Choice::ShortReads, whole as u64 - 1)? as usize;
        self.turn.short_read = Some((length, whole));
        Some(length)
    }
}

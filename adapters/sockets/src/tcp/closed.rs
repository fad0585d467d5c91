//! What stays of connections after their program has closed them, or was killed.

use super::{SocketId, Tcp};
use crate::ports::Usage;
use crate::{Packet, Wire};
use sim_core::{NodeId, Span, Time};

const TIME_WAIT: Span = Span::secs(60);
/// Like `tcp_max_tw_buckets`.
const MAX_WAITING: usize = 256;

/// A connection that still holds its port.
#[derive(Clone)]
pub(super) struct Waiting {
    pub id: SocketId,
    usage: Usage,
    until: Time,
}

impl Tcp {
    /// Closes a connection. If it was accepted, and this end has closed first, its port stays in use.
    pub fn close(&mut self, id: SocketId, usage: Usage, resets: bool, wire: &mut Wire<'_>) {
        let waits = self.with(id, wire, |connection, wire| {
            if resets {
                connection.reset(wire);
            }
            connection.close(wire);
            connection.ends.is_server && connection.has_closed_first && connection.error().is_none()
        });
        if waits.unwrap_or(false) {
            self.waiting.truncate(MAX_WAITING - 1);
            self.waiting.push_front(Waiting { id, usage, until: wire.now + TIME_WAIT });
        }
    }

    /// Whether a connection in TIME_WAIT keeps a new socket from its port.
    pub fn is_in_time_wait(&self, new: &Usage, now: Time) -> bool {
        self.waiting.iter().any(|closed| now < closed.until && closed.usage.excludes(new, true))
    }

    /// Frees the ports of all closed connections.
    pub fn end_time_wait(&mut self) {
        self.waiting.clear();
    }

    /// Ends all that is still open after a kill. Nothing runs until the restart, so all buffers are sent at once.
    pub fn abandon(&mut self, is_own: &dyn Fn(NodeId) -> bool, wire: &mut Wire<'_>) {
        self.listeners.clear();
        self.members.clear();
        for id in Vec::from_iter(self.connections.keys().copied()) {
            let _ = self.with(id, wire, |connection, wire| {
                if connection.is_open || !connection.closed()[1] || is_own(connection.ends.peer) {
                    connection.is_open = false;
                    connection.reset(wire);
                }
                connection.flush(true, wire);
            });
        }
    }

    /// Takes a packet between a kill and the restart, and returns the answer. None if it is for no connection here.
    ///
    /// The ports stay in use, as if the peers had been silent. No program of this machine can see the difference, and
    /// busy clients would otherwise hide what a single idle one causes.
    pub fn receive_abandoned(&mut self, packet: &Packet) -> Option<Option<Packet>> {
        let Packet::Tcp(segment) = packet else { return None };
        self.connections.contains_key(&segment.to).then(|| {
            let waiting = std::mem::take(&mut self.waiting);
            let mut sent = Vec::<(NodeId, Packet)>::new();
            let mut woken = Vec::new();
            self.receive(
                NodeId(0),
                false,
                segment,
                &mut Wire::new(Time::ZERO, &mut sent, &mut woken),
            );
            self.waiting = waiting;
            sent.pop().map(|(_, answer)| answer)
        })
    }

    /// Takes over what a killed program has left, before any new socket exists.
    pub fn inherit(&mut self, old: Tcp) {
        *self = Tcp { last_id: self.last_id, rng: self.rng.clone(), ..old };
    }
}

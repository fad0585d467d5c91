//! The listeners and connections of a machine, and their timers.

pub(crate) use super::connection::{Connection, Ends};
pub(crate) use super::packet::SocketId;

use super::packet::{Body, Packet, Segment};
use super::{Output, Waiters, Wire, free_port};
use sim_core::{NodeId, Rng, Time};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};
use std::io::{self, ErrorKind};
use std::task::{Poll, Waker};

pub(crate) struct Tcp {
    last_id: SocketId,
    rng: Rng,
    connections: BTreeMap<SocketId, Connection>,
    /// The accepted connections by their other end, to recognise a repeated `Connect`.
    accepted: BTreeMap<(NodeId, SocketId), SocketId>,
    listeners: BTreeMap<u16, Listener>,
    /// When connections may have to send something. An entry can be too early, or outdated.
    timers: BinaryHeap<Reverse<(Time, SocketId)>>,
}

#[derive(Default)]
struct Listener {
    /// Whether it is bound to the loopback address.
    is_local: bool,
    backlog: VecDeque<Ends>,
    waiters: Waiters,
}

impl Tcp {
    pub fn new(rng: &mut Rng) -> Tcp {
        let (connections, accepted, listeners, timers) = Default::default();
        let (last_id, rng) = (rng.bits() >> 1, Rng::at(rng.bits()));
        Tcp { last_id, rng, connections, accepted, listeners, timers }
    }

    /// Listens on a port, or on a free one for 0. Returns the port.
    pub fn listen(&mut self, port: u16, is_local: bool) -> io::Result<u16> {
        let is_used = |port| self.listeners.contains_key(&port);
        let port = if port == 0 { free_port(&mut self.rng, is_used)? } else { port };
        if is_used(port) {
            return Err(ErrorKind::AddrInUse.into());
        }
        self.listeners.insert(port, Listener { is_local, ..Listener::default() });
        Ok(port)
    }

    pub fn stop_listening(&mut self, port: u16, wire: &mut Wire<'_>) {
        for ends in self.listeners.remove(&port).unwrap_or_default().backlog {
            let _ = self.with(ends.id, wire, |connection, wire| {
                connection.is_open = false;
                connection.reset(wire);
            });
        }
    }

    pub fn poll_accept(&mut self, port: u16, waker: &Waker) -> Poll<io::Result<Ends>> {
        let listener = self.listeners.get_mut(&port).ok_or(ErrorKind::NotConnected)?;
        match listener.backlog.pop_front() {
            Some(ends) => Poll::Ready(Ok(ends)),
            None => listener.waiters.wait(waker),
        }
    }

    pub fn connect(
        &mut self,
        peer: NodeId,
        peer_port: u16,
        wire: &mut Wire<'_>,
    ) -> io::Result<Ends> {
        let port = free_port(&mut self.rng, |port| self.listeners.contains_key(&port))?;
        Ok(self.add(Ends { id: 0, port, peer, peer_id: 0, peer_port, is_server: false }, wire))
    }

    fn add(&mut self, mut ends: Ends, wire: &mut Wire<'_>) -> Ends {
        self.last_id += 1;
        ends.id = self.last_id;
        self.connections.insert(ends.id, Connection::new(ends, wire));
        let _ = self.with(ends.id, wire, |_, _| ());
        ends
    }

    /// Changes a connection. Afterwards it is queued for its next timer, or forgotten.
    pub fn with<R>(
        &mut self,
        id: SocketId,
        wire: &mut Wire<'_>,
        change: impl FnOnce(&mut Connection, &mut Wire<'_>) -> R,
    ) -> io::Result<R> {
        let connection = self.connections.get_mut(&id).ok_or(ErrorKind::NotConnected)?;
        let result = change(connection, wire);
        if connection.is_over() {
            self.accepted.remove(&(connection.ends.peer, connection.ends.peer_id));
            self.connections.remove(&id);
        } else if connection.next_due() < connection.queued {
            connection.queued = connection.next_due();
            self.timers.push(Reverse((connection.queued, id)));
        }
        Ok(result)
    }

    pub fn receive(
        &mut self,
        from: NodeId,
        is_local: bool,
        segment: &Segment,
        wire: &mut Wire<'_>,
    ) {
        let is_known = match segment.body {
            Body::Connect { from_port } => self.answer((from, from_port), is_local, segment, wire),
            _ => self.pass_on(segment, wire),
        };
        if !is_known {
            wire.output.extend(segment.reset().map(|reset| Output::Send(from, reset)));
        }
    }

    fn answer(
        &mut self,
        (peer, peer_port): (NodeId, u16),
        is_local: bool,
        &Segment { from: peer_id, port, .. }: &Segment,
        wire: &mut Wire<'_>,
    ) -> bool {
        if self.accepted.contains_key(&(peer, peer_id)) {
            return true;
        }
        let listens = self.listeners.get(&port).is_some_and(|one| is_local || !one.is_local);
        if listens {
            let ends =
                self.add(Ends { id: 0, port, peer, peer_id, peer_port, is_server: true }, wire);
            self.accepted.insert((peer, peer_id), ends.id);
        }
        listens
    }

    /// A listener gets a connection only after the third segment: the first may have been an old copy.
    fn pass_on(&mut self, segment: &Segment, wire: &mut Wire<'_>) -> bool {
        let Some(connection) = self.connections.get_mut(&segment.to) else { return false };
        if !connection.expects(segment) {
            return false;
        }
        let was_established = connection.is_established();
        connection.receive(segment, wire);
        if connection.ends.is_server && !was_established && connection.is_established() {
            match self.listeners.get_mut(&connection.ends.port) {
                None => connection.reset(wire),
                Some(listener) => {
                    connection.is_open = true;
                    listener.backlog.push_back(connection.ends);
                    listener.waiters.wake(wire.woken);
                }
            }
        }
        self.with(segment.to, wire, |_, _| ()).is_ok()
    }

    #[inline]
    pub fn next_due(&self) -> Time {
        self.timers.peek().map_or(Time::NEVER, |Reverse((due, _))| *due)
    }

    #[inline]
    pub fn send_due(&mut self, wire: &mut Wire<'_>) {
        while self.next_due() <= wire.now
            && let Some(Reverse((due, id))) = self.timers.pop()
        {
            let _ = self.with(id, wire, |connection, wire| {
                if connection.queued == due {
                    connection.queued = Time::NEVER;
                    connection.send_due(wire);
                }
            });
        }
    }

    /// The packets that reset all connections.
    pub fn resets(&self) -> Vec<(NodeId, Packet)> {
        let all = self.connections.values();
        all.filter_map(|connection| Some((connection.ends.peer, connection.reset_packet()?)))
            .collect()
    }
}

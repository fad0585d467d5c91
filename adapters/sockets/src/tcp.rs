//! The listeners and connections of a machine, and their timers.

mod closed;

pub use crate::connection::{Connection, Ends, Keepalive, MSS, Timeouts, Tuning};
pub use crate::packet::SocketId;

use crate::address::{Members, receiver};
use crate::packet::{Body, Packet, Segment};
use crate::{Binding, Endpoint, Route, Scope, Waiters, Wire};
use sim_core::{NodeId, Rng, Time};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};
use std::io::{self, ErrorKind};
use std::task::{Poll, Waker};

#[derive(Clone)]
pub struct Tcp {
    last_id: SocketId,
    /// For the choice of ports.
    pub rng: Rng,
    connections: BTreeMap<SocketId, Connection>,
    /// The accepted connections by their other end, to recognise a repeated `Connect`.
    accepted: BTreeMap<(NodeId, SocketId), SocketId>,
    listeners: BTreeMap<Binding, Listener>,
    members: Members,
    /// When connections may have to send something. An entry can be too early, or outdated.
    timers: BinaryHeap<Reverse<(Time, SocketId)>>,
    /// The newest one is first.
    waiting: VecDeque<closed::Waiting>,
    /// Whether its connections have the buffers of Linux.
    is_buffered: bool,
}

#[derive(Clone, Default)]
pub struct Listener {
    pub backlog: VecDeque<Ends>,
    /// The listener ignores new connections while its backlog is longer than this. Their clients try again.
    limit: Option<usize>,
    pub waiters: Waiters,
}

impl Tcp {
    pub fn new(rng: &mut Rng) -> Tcp {
        let (connections, accepted, listeners, timers) = Default::default();
        let last_id = rng.bits() >> 1;
        let rng = Rng::at(rng.bits());
        Tcp {
            last_id,
            rng,
            connections,
            accepted,
            listeners,
            timers,
            waiting: VecDeque::new(),
            members: Members::new(),
            is_buffered: false,
        }
    }

    pub fn with_buffers(rng: &mut Rng) -> Tcp {
        Tcp { is_buffered: true, ..Tcp::new(rng) }
    }

    pub fn limit_backlog(&mut self, binding: Binding, limit: usize) {
        if let Some(listener) = self.listeners.get_mut(&binding) {
            listener.limit = Some(limit);
        }
    }

    /// Listens on a port. Sockets with the same binding share one backlog.
    pub fn listen(&mut self, binding: Binding, limit: Option<usize>) -> io::Result<()> {
        if !self.listeners.contains_key(&binding) {
            let binding = binding.among(&self.listeners, &mut self.rng)?;
            self.listeners.insert(binding, Listener { limit, ..Listener::default() });
        }
        Ok(())
    }

    /// Listens on a port whose other sockets the caller has checked. The most specific listener gets a connection.
    pub fn listen_beside_others(&mut self, binding: Binding) {
        self.listeners.entry(binding).or_default();
    }

    /// Listens with `SO_REUSEPORT`. Returns the binding of the queue of the socket with this id.
    pub fn share_port(&mut self, binding: Binding, id: u64) -> Binding {
        let own = Binding { scope: Scope::Member(id), ..binding };
        self.members.push((binding, own));
        self.listen_beside_others(own);
        own
    }

    pub fn listener(&self, binding: Binding) -> Option<&Listener> {
        self.listeners.get(&binding)
    }

    pub fn connection(&self, id: SocketId) -> Option<&Connection> {
        self.connections.get(&id)
    }

    /// Whether a connection already has these addresses.
    pub fn has_connection(&self, port: u16, peer: Endpoint, route: Option<Route>) -> bool {
        let alive = self.connections.values().filter(|connection| connection.error().is_none());
        alive
            .map(|connection| connection.ends)
            .any(|ends| (ends.port, (ends.peer, ends.peer_port), ends.route) == (port, peer, route))
    }

    pub fn stop_listening(&mut self, binding: Binding, wire: &mut Wire<'_>) {
        self.members.retain(|member| member.1 != binding);
        for ends in self.listeners.remove(&binding).unwrap_or_default().backlog {
            let _ = self.with(ends.id, wire, |connection, wire| {
                connection.is_open = false;
                connection.reset(wire);
            });
        }
    }

    pub fn poll_accept(&mut self, binding: Binding, waker: &Waker) -> Poll<io::Result<Ends>> {
        let listener = self.listeners.get_mut(&binding).ok_or(ErrorKind::NotConnected)?;
        match listener.backlog.pop_front() {
            Some(ends) => Poll::Ready(Ok(ends)),
            None => listener.waiters.wait(waker),
        }
    }

    pub fn connect(
        &mut self,
        port: u16,
        (peer, peer_port): Endpoint,
        route: Option<Route>,
        wire: &mut Wire<'_>,
    ) -> Ends {
        self.add(Ends { id: 0, port, peer, peer_id: 0, peer_port, is_server: false, route }, wire)
    }

    /// Sends the further attempts to connect to the machine that now has their address, if `holder` names one.
    pub fn redirect(&mut self, holder: &dyn Fn(Route) -> Option<NodeId>) {
        for Connection { ends, .. } in self.connections.values_mut() {
            let is_connecting = ends.peer_id == 0;
            if is_connecting && let Some(machine) = ends.route.and_then(holder) {
                ends.peer = machine;
            }
        }
    }

    fn add(&mut self, mut ends: Ends, wire: &mut Wire<'_>) -> Ends {
        self.last_id += 1;
        ends.id = self.last_id;
        self.connections.insert(ends.id, Connection::new(ends, self.is_buffered, wire));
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
            Body::Connect { from_port, ref route } => {
                self.answer(from, from_port, route.get(), is_local, segment, wire)
            }
            _ => self.pass_on(is_local, segment, wire),
        };

        // A reset in either direction ends TIME_WAIT.
        if !self.waiting.is_empty()
            && matches!(segment.body, Body::Data(_) | Body::Reset)
            && !self.connections.contains_key(&segment.to)
        {
            self.waiting.retain(|closed| closed.id != segment.to);
        }

        if !is_known && let Some(reset) = segment.reset() {
            wire.output.send(from, reset);
        }
    }

    fn answer(
        &mut self,
        peer: NodeId,
        peer_port: u16,
        route: Option<Route>,
        is_local: bool,
        &Segment { from: peer_id, port, .. }: &Segment,
        wire: &mut Wire<'_>,
    ) -> bool {
        // A repeated request to connect gets no second connection.
        if self.accepted.contains_key(&(peer, peer_id)) {
            return true;
        }

        let reached = Scope::reached(route, is_local);
        let Some(listener) =
            receiver(&mut self.listeners, &self.members, [peer_port, port], reached, |_| 0)
        else {
            return false;
        };

        // A full backlog ignores the request, so the client repeats it.
        if listener.limit.is_none_or(|limit| listener.backlog.len() <= limit) {
            let ends = self
                .add(Ends { id: 0, port, peer, peer_id, peer_port, is_server: true, route }, wire);
            self.accepted.insert((peer, peer_id), ends.id);
        }
        true
    }

    /// A listener gets a connection only after the third segment: the first may have been an old copy.
    fn pass_on(&mut self, is_local: bool, segment: &Segment, wire: &mut Wire<'_>) -> bool {
        let Some(connection) = self.connections.get_mut(&segment.to) else { return false };
        if !connection.expects(segment) {
            return false;
        }

        let was_established = connection.is_established();
        connection.receive(segment, wire);
        if connection.ends.is_server && !was_established && connection.is_established() {
            let reached = Scope::reached(connection.ends.route, is_local);
            let ports = [connection.ends.peer_port, connection.ends.port];
            match receiver(&mut self.listeners, &self.members, ports, reached, |_| 0) {
                None => connection.reset(wire),
                Some(listener) => {
                    connection.is_open = true;
                    listener.backlog.push_back(connection.ends);
                    listener.waiters.wake(wire);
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

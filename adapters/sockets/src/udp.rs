//! The UDP sockets of a machine.

pub use crate::packet::Header;

use crate::address::{Members, address_of, receiver};
use crate::packet::{Bytes, Datagram, Extra, Packet};
use crate::{Binding, Endpoint, Route, Scope, Waiters, Wire};
use sim_core::{NodeId, Rng};
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};

/// The maximum size of a datagram over IPv4.
pub const LARGEST: usize = 65_507;
const LARGEST_V6: usize = 65_527;
/// About the memory that Linux needs for a datagram, apart from its bytes.
const OVERHEAD: usize = 832;
/// A socket drops datagrams while this many wait.
const WAITING: usize = 1_024;

#[derive(Clone, Default)]
pub struct Udp(BTreeMap<Binding, Socket>, Members);

#[derive(Clone, Default)]
pub struct Socket {
    /// If it is connected: the only sender that it accepts.
    pub peer: Option<SocketAddr>,
    pub waiting: VecDeque<(NodeId, Datagram)>,
    /// The size of its receive buffer in bytes, if it has a limit.
    pub buffer: Option<usize>,
    /// The multicast groups that it has joined, each with its interface.
    pub groups: Vec<(IpAddr, Scope)>,
    /// Whether a refusal has arrived that no call has reported yet.
    pub is_refused: bool,
    pub readers: Waiters,
    pub writers: Waiters,
}

impl Socket {
    fn has_room_for(&self, new: &Datagram) -> bool {
        let all = self.waiting.iter().map(|(_, datagram)| datagram).chain([new]);
        let sizes = all.map(|datagram| datagram.bytes.0.len() + OVERHEAD);
        self.waiting.len() < WAITING
            && self.buffer.is_none_or(|buffer| sizes.sum::<usize>() <= buffer)
    }

    fn wake(&mut self, wire: &mut Wire<'_>) {
        self.readers.wake(wire);
        self.writers.wake(wire);
    }
}

impl Udp {
    /// Binds a port, or a free one for 0. Returns the port.
    pub fn bind(&mut self, wanted: Binding, rng: &mut Rng) -> io::Result<u16> {
        let binding = wanted.among(&self.0, rng)?;
        self.0.insert(binding, Socket::default());
        Ok(binding.port)
    }

    /// Binds a port whose other sockets the caller has checked.
    pub fn bind_beside_others(&mut self, binding: Binding) {
        self.0.entry(binding).or_default();
    }

    /// Binds a port with `SO_REUSEPORT`. Returns the binding of the queue of the socket with this id.
    pub fn share_port(&mut self, binding: Binding, id: u64) -> Binding {
        let own = Binding { scope: Scope::Member(id), ..binding };
        self.1.push((binding, own));
        self.bind_beside_others(own);
        own
    }

    pub fn get(&self, binding: Binding) -> Option<&Socket> {
        self.0.get(&binding)
    }

    pub fn socket(&mut self, binding: Binding) -> io::Result<&mut Socket> {
        self.0.get_mut(&binding).ok_or(ErrorKind::NotConnected.into())
    }

    pub fn close(&mut self, binding: Binding) {
        self.0.remove(&binding);
        self.1.retain(|member| member.1 != binding);
    }

    /// Whether a socket on this port takes datagrams from this sender.
    pub fn accepts(&mut self, from: Endpoint, is_local: bool, port: u16) -> bool {
        self.receiver(address_of(from).into(), port, Scope::reached(None, is_local)).is_some()
    }

    fn receiver(&mut self, from: SocketAddr, port: u16, reached: Scope) -> Option<&mut Socket> {
        // A connected socket comes first for its peer, and last for all others.
        let rank = |socket: &Socket| socket.peer.map_or(1, |peer| 2 * u8::from(peer == from));
        receiver(&mut self.0, &self.1, [from.port(), port], reached, rank)
            .filter(|socket| socket.peer.is_none_or(|peer| peer == from))
    }

    /// One socket joins for the whole machine; see `IP_MULTICAST_ALL` in ip(7).
    fn has_joined(&self, route: Route) -> bool {
        let interface = Scope::reached(None, route.from.is_loopback());
        self.0.values().any(|socket| socket.groups.contains(&(route.to, interface)))
    }

    pub fn receive(
        &mut self,
        from: NodeId,
        is_local: bool,
        datagram: &Datagram,
        wire: &mut Wire<'_>,
    ) {
        let route = datagram.header.get().map(|header| header.route);
        if route.is_some_and(|route| route.to.is_multicast() && !self.has_joined(route)) {
            return;
        }

        // A full socket drops the datagram. Without a socket, the sender may get a refusal.
        match self.receiver(
            datagram.sender(from),
            datagram.to_port,
            Scope::reached(route, is_local),
        ) {
            Some(socket) if socket.has_room_for(datagram) => {
                socket.waiting.push_back((from, datagram.clone()));
                socket.wake(wire);
            }
            Some(_) => {}
            None => {
                datagram.refusal().into_iter().for_each(|refusal| wire.output.send(from, refusal))
            }
        }
    }

    /// Handles the refusal of a datagram that this machine has sent.
    pub fn refuse(&mut self, sent: &Datagram, wire: &mut Wire<'_>) {
        if let Some(Header { route, .. }) = sent.header.get()
            && let Some(socket) = self.receiver(
                (route.to, sent.to_port).into(),
                sent.from_port,
                Scope::of(route.from),
            )
            && socket.peer == Some((route.to, sent.to_port).into())
        {
            socket.is_refused = true;
            // An error does not make a socket readable.
            let was_ready = socket.readers.is_ready;
            socket.wake(wire);
            socket.readers.is_ready = was_ready;
        }
    }
}

pub fn packet(
    from_port: u16,
    to_port: u16,
    header: Option<Header>,
    bytes: &[u8],
) -> io::Result<Packet> {
    let is_v6 = header.is_some_and(|header| header.route.to.is_ipv6());
    if bytes.len() > if is_v6 { LARGEST_V6 } else { LARGEST } {
        return Err(io::Error::new(ErrorKind::InvalidInput, "the datagram is too long"));
    }
    Ok(Packet::Udp(Datagram {
        from_port,
        to_port,
        bytes: Bytes(bytes.into()),
        header: Extra::new(header),
    }))
}

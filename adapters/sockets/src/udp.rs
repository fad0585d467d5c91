//! The UDP sockets of a machine.

use crate::address::receiver;
use crate::packet::{Bytes, Datagram, Packet};
use crate::{Binding, Endpoint, Waiters, Wire};
use sim_core::{NodeId, Rng};
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};

/// The maximum size of a datagram over IPv4.
pub const LARGEST: usize = 65_507;
/// A socket drops datagrams while this many wait.
const WAITING: usize = 1_024;

#[derive(Default)]
pub struct Udp(BTreeMap<Binding, Socket>);

#[derive(Default)]
pub struct Socket {
    /// If it is connected: the only sender that it accepts.
    pub peer: Option<Endpoint>,
    pub waiting: VecDeque<(Endpoint, Bytes)>,
    pub readers: Waiters,
}

impl Udp {
    /// Binds a port, or a free one for 0. Returns the port.
    pub fn bind(&mut self, wanted: Binding, rng: &mut Rng) -> io::Result<u16> {
        let binding = wanted.among(&self.0, rng)?;
        self.0.insert(binding, Socket::default());
        Ok(binding.port)
    }

    pub fn get(&self, binding: Binding) -> Option<&Socket> {
        self.0.get(&binding)
    }

    pub fn socket(&mut self, binding: Binding) -> io::Result<&mut Socket> {
        self.0.get_mut(&binding).ok_or(ErrorKind::NotConnected.into())
    }

    pub fn close(&mut self, binding: Binding) {
        self.0.remove(&binding);
    }

    /// Whether a socket on this port takes datagrams from this sender.
    pub fn accepts(&mut self, from: Endpoint, is_local: bool, port: u16) -> bool {
        receiver(&mut self.0, port, is_local)
            .is_some_and(|it| it.peer.is_none_or(|peer| peer == from))
    }

    pub fn receive(
        &mut self,
        from: NodeId,
        is_local: bool,
        datagram: &Datagram,
        wire: &mut Wire<'_>,
    ) {
        let from = (from, datagram.from_port);
        if let Some(socket) = receiver(&mut self.0, datagram.to_port, is_local)
            && socket.peer.is_none_or(|peer| peer == from)
            && socket.waiting.len() < WAITING
        {
            socket.waiting.push_back((from, datagram.bytes.clone()));
            socket.readers.wake(wire);
        }
    }
}

pub fn packet(from_port: u16, to_port: u16, bytes: &[u8]) -> io::Result<Packet> {
    if bytes.len() > LARGEST {
        return Err(io::Error::new(ErrorKind::InvalidInput, "the datagram is too long"));
    }
    Ok(Packet::Udp(Datagram { from_port, to_port, bytes: Bytes(bytes.into()) }))
}

//! The UDP sockets of a machine.

use super::packet::{Bytes, Datagram, Packet};
use super::{Kernel, Output, Waiters, free_port};
use sim_core::NodeId;
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::task::Waker;

/// The maximum size of a datagram over IPv4.
const LARGEST: usize = 65_507;
/// A socket drops datagrams while this many wait.
const WAITING: usize = 1_024;

/// A machine and a port.
pub(crate) type Endpoint = (NodeId, u16);

#[derive(Default)]
pub(crate) struct Udp(BTreeMap<u16, Socket>);

#[derive(Default)]
pub(crate) struct Socket {
    /// Whether it is bound to the loopback address.
    is_local: bool,
    /// If it is connected: the only sender that it accepts.
    pub peer: Option<Endpoint>,
    pub waiting: VecDeque<(Endpoint, Bytes)>,
    pub readers: Waiters,
}

impl Udp {
    pub fn socket(&mut self, port: u16) -> io::Result<&mut Socket> {
        self.0.get_mut(&port).ok_or(ErrorKind::NotConnected.into())
    }

    pub fn close(&mut self, port: u16) {
        self.0.remove(&port);
    }

    pub fn receive(
        &mut self,
        from: NodeId,
        is_local: bool,
        datagram: &Datagram,
        woken: &mut Vec<Waker>,
    ) {
        let from = (from, datagram.from_port);
        if let Some(socket) = self.0.get_mut(&datagram.to_port)
            && (is_local || !socket.is_local)
            && socket.peer.is_none_or(|peer| peer == from)
            && socket.waiting.len() < WAITING
        {
            socket.waiting.push_back((from, datagram.bytes.clone()));
            socket.readers.wake(woken);
        }
    }
}

impl Kernel {
    /// Binds a port, or a free one for 0. Returns the port.
    pub fn bind_udp(&mut self, port: u16, is_local: bool) -> io::Result<u16> {
        let is_used = |port| self.udp.0.contains_key(&port);
        let port = if port == 0 { free_port(&mut self.rng, is_used)? } else { port };
        if is_used(port) {
            return Err(ErrorKind::AddrInUse.into());
        }
        self.udp.0.insert(port, Socket { is_local, ..Socket::default() });
        Ok(port)
    }

    pub fn send_udp(
        &mut self,
        from_port: u16,
        (to, to_port): Endpoint,
        bytes: &[u8],
    ) -> io::Result<usize> {
        if bytes.len() > LARGEST {
            return Err(io::Error::new(ErrorKind::InvalidInput, "the datagram is too long"));
        }
        let datagram = Datagram { from_port, to_port, bytes: Bytes(bytes.into()) };
        self.output.push(Output::Send(to, Packet::Udp(datagram)));
        Ok(bytes.len())
    }
}

//! The network of a machine. Packets for other machines leave with the turn; its own ones arrive at once.

use super::descriptor::OpenFile;
use super::socket::Role;
use super::{Kernel, Result};
use crate::abi::*;
use crate::{Host, Lease};
use sim_core::files::FileId;
use sim_core::sorted::VecMap;
use sim_core::{NodeId, Rng, Time};
pub use sockets::address::LOOPBACK;
use sockets::address::{Route, machine_at};
use sockets::tcp::{Connection, SocketId, Tcp};
use sockets::udp::Udp;
use sockets::{Endpoint, Packet, Wire};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::rc::Weak;

/// That of each IPv6 packet.
pub const ROUTE_V6: Route =
    Route { from: IpAddr::V6(Ipv6Addr::LOCALHOST), to: IpAddr::V6(Ipv6Addr::LOCALHOST) };

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum UnixName {
    File(FileId),
    Abstract(Vec<u8>),
}

#[derive(Clone)]
pub struct Network {
    /// None if the machine has only Unix sockets.
    pub host: Option<Host>,
    /// Further host names.
    pub aliases: Vec<(String, NodeId)>,
    /// The nodes that come first among those of one name.
    pub preferred: Vec<NodeId>,
    /// Empty unless it is a service of a compose file, and the seed has one of the choices of Docker.
    pub leases: Vec<Lease>,
    pub localhost: super::localhost::Localhost,
    pub tcp: Tcp,
    pub udp: Udp,
    pub rng: Rng,
    /// The sockets that have taken a port, and those that have taken a name.
    pub bound: Vec<Weak<OpenFile>>,
    pub names: VecMap<UnixName, Weak<OpenFile>>,
    /// The packets for the next turn, with their senders.
    pub arrived: Vec<(NodeId, Packet)>,
}

/// Such as `n1` or `c1`, whatever name the machine has in reports.
pub fn host_name(id: NodeId) -> String {
    let (letter, first) = if id.is_client() { ('c', 1) } else { ('n', sim_core::id::first_node()) };
    format!("{letter}{}", id.index() + first as usize)
}

impl Network {
    pub fn new(host: Option<Host>, mut rng: Rng) -> Network {
        let (udp, bound, names, arrived) = Default::default();
        Network {
            host,
            aliases: Vec::new(),
            preferred: Vec::new(),
            leases: Vec::new(),
            localhost: Default::default(),
            tcp: Tcp::with_buffers(&mut rng),
            udp,
            rng,
            bound,
            names,
            arrived,
        }
    }

    pub fn ip(&self) -> Ipv4Addr {
        self.host.map_or(Ipv4Addr::LOCALHOST, |host| self.ip_of(host.id))
    }

    pub fn is_own(&self, machine: NodeId) -> bool {
        machine == LOOPBACK || self.host.is_some_and(|host| host.id == machine)
    }

    pub fn route(&self, to: SocketAddr) -> Option<Endpoint> {
        match to.ip() {
            ip if ip.is_loopback() || ip.is_unspecified() => Some((LOOPBACK, to.port())),
            IpAddr::V4(ip) => {
                let machine = self.service_at(ip).or(machine_at(ip, self.host?.nodes))?;
                Some((machine, to.port()))
            }
            IpAddr::V6(_) => None,
        }
    }

    /// Its own address with this port, and that of the peer.
    pub fn ends(&self, port: u16, peer: Endpoint, is_v6: bool) -> [SocketAddr; 2] {
        let [own, other] = match peer.0 {
            LOOPBACK => [Ipv4Addr::LOCALHOST; 2],
            machine => [self.ip(), self.ip_of(machine)],
        };
        match is_v6 {
            true => [port, peer.1].map(|port| (ROUTE_V6.to, port).into()),
            false => [(own, port).into(), (other, peer.1).into()],
        }
    }

    fn receive(&mut self, from: NodeId, packet: &Packet, wire: &mut Wire<'_>) {
        match packet {
            _ if self.is_misdirected(packet) => {}
            Packet::Tcp(segment) => self.tcp.receive(from, from == LOOPBACK, segment, wire),
            Packet::Udp(datagram) => self.udp.receive(from, from == LOOPBACK, datagram, wire),
            // The datagrams of guests do not ask for one.
            Packet::Refusal(_) => {}
        }
        self.tcp.send_due(wire);
    }
}

impl Kernel {
    /// Lets sockets work, and passes on what they send.
    pub fn on_wire<R>(&mut self, work: impl FnOnce(&mut Network, &mut Wire<'_>) -> R) -> R {
        let mut sent = Vec::new();
        let mut tasks = Vec::new();
        let mut wire =
            Wire { stamp: self.stamp(), ..Wire::new(Time(self.clock.now), &mut sent, &mut tasks) };
        let result = work(&mut self.network, &mut wire);
        self.has_changed |= wire.has_woken;
        sent.into_iter().for_each(|(to, packet)| self.send_packet(to, packet));
        result
    }

    pub fn send_packet(&mut self, to: NodeId, packet: Packet) {
        match self.network.is_own(to) {
            true => self.on_wire(|network, wire| network.receive(to, &packet, wire)),
            false => self.turn.packets.push((to, packet)),
        }
    }

    pub fn with_connection<R>(
        &mut self,
        id: SocketId,
        work: impl FnOnce(&mut Connection, &mut Wire<'_>) -> R,
    ) -> Result<R> {
        self.on_wire(|network, wire| network.tcp.with(id, wire, work)).or(Err(ENOTCONN))
    }

    pub fn remains(&self) -> (Tcp, Vec<(NodeId, Packet)>) {
        let mut tcp = self.network.tcp.clone();
        let mut sent = Vec::new();
        let mut tasks = Vec::new();
        let wire = &mut Wire::new(Time(self.clock.now), &mut sent, &mut tasks);
        for open_file in self.network.bound.iter().filter_map(Weak::upgrade) {
            if let Ok(socket) = open_file.socket()
                && let Role::Tcp(id) = socket.role()
            {
                tcp.close(id, socket.usage(), socket.resets_at_close(), wire);
            }
        }
        tcp.abandon(&|peer| self.network.is_own(peer), wire);
        sent.retain(|(to, _)| !self.network.is_own(*to));
        (tcp, sent)
    }

    /// Takes the packets that have arrived, and sends those that are due. Returns when the next one is due.
    pub(super) fn serve_network(&mut self) -> u64 {
        self.drop_packets_while_down();
        if !self.network.arrived.is_empty() || self.network.tcp.next_due().0 <= self.clock.now {
            self.on_wire(|network, wire| {
                for (from, packet) in std::mem::take(&mut network.arrived) {
                    network.receive(from, &packet, wire);
                }
                network.tcp.send_due(wire);
            });
        }
        self.network.tcp.next_due().0
    }
}

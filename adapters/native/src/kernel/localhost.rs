//! Machines can share localhost, like the terminals of one computer. A port then belongs to the machine that has opened
//! it, and packets for it cross the simulated network.

use super::Kernel;
use super::network::{LOOPBACK, Network, ROUTE_V6};
use super::socket::{Role, Socket};
use crate::abi::*;
use crate::{Host, Port};
use sim_core::NodeId;
use sockets::Endpoint;
use sockets::address::Route;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The first port that is chosen automatically.
const EPHEMERAL: u16 = 49_152;
/// The most ports of each list.
const MAX_PORTS: usize = 1_000;

#[derive(Clone, Default)]
pub struct Localhost {
    pub is_shared: bool,
    /// The ports that other machines have ever opened. Until another one takes it, a port keeps its owner, so that it
    /// is silent during a crash.
    pub others: Vec<(NodeId, Port)>,
    /// Those of them that are open now.
    pub held_by_others: Vec<(NodeId, Port)>,
    /// The same two lists for this machine.
    opened: Vec<Port>,
    held: Vec<Port>,
    sought: Vec<Port>,
}

/// Whether an open port gets what is sent to another.
fn receives(open: &Port, to: &Port) -> bool {
    let own = open.address.ip();
    let wanted = to.address.ip();
    open.has_number_of(to)
        && (own == wanted
            || own.is_unspecified()
            || wanted.is_unspecified()
            || !own.is_loopback() && !wanted.is_loopback())
}

fn last_receiver(ports: &[(NodeId, Port)], to: &Port) -> Option<NodeId> {
    ports.iter().rfind(|(_, open)| receives(open, to)).map(|(owner, _)| *owner)
}

impl Network {
    /// Each machine has its own automatic ports, so that the answer to a datagram finds it.
    fn owner_of_ephemeral(&self, port: u16) -> Option<NodeId> {
        let Host { nodes, clients, .. } =
            self.host.filter(|_| self.localhost.is_shared && port >= EPHEMERAL)?;
        let index = u32::from(port) % (nodes + clients);
        Some(if index < nodes { NodeId(index) } else { NodeId::client(index - nodes) })
    }

    pub fn may_choose(&self, port: u16) -> bool {
        self.owner_of_ephemeral(port).is_none_or(|owner| self.is_own(owner))
            && self.localhost.others.iter().all(|(_, other)| other.address.port() != port)
    }

    /// The other machine that has a port of this one.
    fn owner(&self, port: &Port) -> Option<NodeId> {
        let Localhost { others, held_by_others, opened, held, .. } = &self.localhost;
        let is_among = |ports: &[Port]| ports.iter().any(|own| receives(own, port));
        if is_among(held) {
            return None;
        }

        let holder = last_receiver(held_by_others, port);
        if holder.is_some() || is_among(opened) {
            return holder;
        }

        let known = last_receiver(others, port);
        known.or(self
            .owner_of_ephemeral(port.address.port())
            .filter(|owner| port.is_udp && !self.is_own(*owner)))
    }
}

impl Kernel {
    /// `is_public`: whether other machines can reach it without a shared localhost.
    pub fn note_open_port(&mut self, port: Port, is_public: bool) {
        let Localhost { is_shared, opened, held, .. } = &mut self.network.localhost;
        self.turn.has_listened |= is_public || *is_shared;
        if opened.len() < MAX_PORTS && !opened.contains(&port) {
            opened.push(port);
            self.turn.opened_ports.push(port);
        }
        if *is_shared && held.len() < MAX_PORTS && !held.contains(&port) {
            held.push(port);
            self.turn.held_ports = Some(held.clone());
        }
    }

    /// Gives up the ports whose last socket has closed.
    pub fn free_closed_ports(&mut self) {
        let mut held = std::mem::take(&mut self.network.localhost.held);
        let before = held.len();
        held.retain(|port| {
            self.has_bound(&|socket| match *socket.role.borrow() {
                Role::TcpListener(_) => !port.is_udp && socket.inet() == port.address,
                Role::Udp(at) => port.is_udp && at.port == port.address.port(),
                _ => false,
            })
        });

        if held.len() < before {
            self.turn.held_ports = Some(held.clone());
        }
        self.network.localhost.held = held;
    }

    /// Stored scenarios rely on each node reaching its own, so a second `bind` succeeds.
    pub fn note_shared_port(&mut self, socket: &Socket, address: SocketAddr) {
        let port = Port { is_udp: socket.kind == SOCK_DGRAM, address };
        let may_share = socket.has(SO_REUSEPORT) || port.is_udp && socket.has(SO_REUSEADDR);
        let is_local = address.ip().is_unspecified() || address.ip().is_loopback();
        let holder = last_receiver(&self.network.localhost.held_by_others, &port);

        if is_local && !may_share && holder.is_some() {
            self.report(format!(
                "opened {port} although another node has it; one computer would answer EADDRINUSE"
            ));
        }
    }

    /// Where the packets of a socket at `from` go, and the addresses in them unless they are those of the machines.
    pub fn destination(&mut self, from: SocketAddr, to: Port) -> Option<(Endpoint, Option<Route>)> {
        let (machine, number) = self.network.route(to.address)?;
        let route = match to.address {
            SocketAddr::V4(_) => self.network.route_to_service(machine, to.address.ip()),
            SocketAddr::V6(_) => Some(ROUTE_V6),
        };
        if !self.network.is_own(machine) {
            return Some(((machine, number), route));
        }
        let sought = &mut self.network.localhost.sought;
        if sought.len() < MAX_PORTS && !sought.contains(&to) {
            sought.push(to);
            self.turn.sought_ports.push(to);
        }
        let Some(owner) = self.network.owner(&to) else { return Some(((machine, number), route)) };
        let usual = IpAddr::V4(Ipv4Addr::LOCALHOST);
        let from = Some(from.ip()).filter(|ip| ip.is_ipv4() && ip.is_loopback()).unwrap_or(usual);
        Some((
            (owner, number),
            route.or((machine == LOOPBACK).then_some(Route { from, to: usual })),
        ))
    }
}

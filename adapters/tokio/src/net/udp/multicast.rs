//! Datagrams for several machines; see ip(7). All nodes are on one local network.

use super::UdpSocket;
use crate::kernel::{self, Kernel, Output, Packet};
use crate::net::options::{byte, option};
use sim_core::NodeId;
use sockets::address::ip_of;
use sockets::{Route, Scope};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

impl UdpSocket {
    option!(multicast_loop_v4, set_multicast_loop_v4, "Sends multicast also to the own machine.");
    option!(multicast_loop_v6, set_multicast_loop_v6, "Has no effect: the network has only IPv4.");
    option!(
        multicast_ttl_v4,
        set_multicast_ttl_v4,
        "With 0, multicast stays on the own machine.",
        |ttl: u32| byte(ttl, 0, 1)?
    );

    /// Receives the datagrams for a group. The interface is `0.0.0.0` or an address of this machine.
    pub fn join_multicast_v4(&self, multiaddr: Ipv4Addr, interface: Ipv4Addr) -> io::Result<()> {
        self.join((multiaddr.into(), interface_at(interface)?))
    }

    /// Undoes [`join_multicast_v4`](UdpSocket::join_multicast_v4).
    pub fn leave_multicast_v4(&self, multiaddr: Ipv4Addr, interface: Ipv4Addr) -> io::Result<()> {
        self.leave((multiaddr.into(), interface_at(interface)?))
    }

    /// Joins a group that gets no datagrams: the network has only IPv4.
    pub fn join_multicast_v6(&self, multiaddr: &Ipv6Addr, interface: u32) -> io::Result<()> {
        self.join(((*multiaddr).into(), interface_number(interface)?))
    }

    /// Undoes [`join_multicast_v6`](UdpSocket::join_multicast_v6).
    pub fn leave_multicast_v6(&self, multiaddr: &Ipv6Addr, interface: u32) -> io::Result<()> {
        self.leave(((*multiaddr).into(), interface_number(interface)?))
    }

    fn join(&self, group: (IpAddr, Scope)) -> io::Result<()> {
        if !group.0.is_multicast() {
            return Err(io::Error::new(
                ErrorKind::InvalidInput,
                format!("{} is no multicast address", group.0),
            ));
        }
        let joined = self
            .with(|socket| (!socket.groups.contains(&group)).then(|| socket.groups.push(group)))?;
        joined.ok_or(ErrorKind::AddrInUse.into())
    }

    fn leave(&self, group: (IpAddr, Scope)) -> io::Result<()> {
        let left = self.with(|socket| {
            let has_joined = socket.groups.contains(&group);
            has_joined.then(|| socket.groups.retain(|joined| *joined != group))
        })?;
        left.ok_or(ErrorKind::AddrNotAvailable.into())
    }

    /// Each node gets a copy with a fate of its own, and drops it unless it is in the group.
    pub(super) fn send_to_group(&self, kernel: &mut Kernel, route: Route, packet: &Packet) {
        // A machine knows the nodes, but not the other clients. So a client receives only its own such packets.
        let options = self.options.get();
        let own = kernel.id;
        let (returns, leaves) = match route {
            _ if route.from.is_loopback() => (true, false),
            _ if route.to.is_multicast() => {
                (options.multicast_loop_v4, options.multicast_ttl_v4 > 0)
            }
            _ => (true, true),
        };
        let others = (0..kernel.nodes).map(NodeId).filter(|node| leaves && *node != own);
        let receivers = others.chain(returns.then_some(own));
        kernel.output.extend(receivers.map(|to| Output::Send(to, packet.clone())));
    }
}

fn interface_at(ip: Ipv4Addr) -> io::Result<Scope> {
    match kernel::with(|kernel| kernel.id)? {
        _ if ip.is_loopback() => Ok(Scope::Loopback),
        own if ip.is_unspecified() || ip == ip_of(own) => Ok(Scope::External),
        own => Err(io::Error::other(format!("{own} has no interface at {ip}; use 0.0.0.0"))),
    }
}

fn interface_number(number: u32) -> io::Result<Scope> {
    match number {
        1 => Ok(Scope::Loopback),
        0 | 2 => Ok(Scope::External),
        _ => Err(io::Error::other(format!("no interface has the number {number}; use 0"))),
    }
}

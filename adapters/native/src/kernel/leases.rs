//! The addresses of the services of a compose file, which can change at a restart.
//!
//! Packets travel between machines, whatever their addresses are. So a service puts the address that its program has
//! asked for into the first packet, and the receiver drops that packet unless it has this address now.
//!
//! Clients and tests have no leases. For them each service keeps its first address, as it keeps a published port.

use super::Kernel;
use super::network::Network;
use crate::{Choice, Lease};
use sim_core::NodeId;
use sockets::Packet;
use sockets::address::{Route, ip_of};
use std::net::{IpAddr, Ipv4Addr};

/// The service that has an address, or else one that had it last.
fn holder(leases: &[Lease], address: IpAddr) -> Option<&Lease> {
    leases.iter().filter(|lease| lease.address == address).max_by_key(|lease| lease.is_up)
}

impl Network {
    pub fn set_leases(&mut self, leases: &[Lease]) {
        self.leases = leases.to_vec();
        self.tcp.redirect(&|route| Some(holder(leases, route.to)?.service));
    }

    fn lease_of(&self, machine: NodeId) -> Option<&Lease> {
        self.leases.iter().find(|lease| lease.service == machine)
    }

    pub fn ip_of(&self, machine: NodeId) -> Ipv4Addr {
        self.lease_of(machine).map_or(ip_of(machine), |lease| lease.address)
    }

    pub fn service_at(&self, address: Ipv4Addr) -> Option<NodeId> {
        Some(holder(&self.leases, address.into())?.service)
    }

    /// The addresses for a packet to this machine, if it is a service.
    pub fn route_to_service(&self, machine: NodeId, to: IpAddr) -> Option<Route> {
        self.lease_of(machine).map(|_| Route { from: self.ip().into(), to })
    }

    /// Whether a packet is for an address that this machine does not have.
    pub fn is_misdirected(&self, packet: &Packet) -> bool {
        !self.leases.is_empty()
            && packet.route().is_some_and(|route| !route.to.is_loopback() && route.to != self.ip())
    }
}

impl Kernel {
    /// The choice because of which the name of a machine does not resolve now.
    pub(super) fn cause_of_missing_name(&self, machine: NodeId) -> Option<Choice> {
        let lease = self.network.lease_of(machine).filter(|lease| !lease.is_up)?;
        if self.choices.contains_key(&Choice::VanishingNames) {
            return Some(Choice::VanishingNames);
        }

        // A name must never lead to another service.
        let is_taken = holder(&self.network.leases, lease.address.into())?.is_up;
        is_taken.then_some(Choice::MovingAddresses)
    }

    /// Drops the new connections and the datagrams of other services while the own one is down.
    pub(super) fn drop_packets_while_down(&mut self) {
        let own = self.network.host.and_then(|host| self.network.lease_of(host.id));
        let is_from_service = |(_, packet): &(NodeId, Packet)| packet.route().is_some();
        if own.is_some_and(|own| !own.is_up)
            && self.network.arrived.iter().any(is_from_service)
            && self.takes(Choice::VanishingNames)
        {
            self.network.arrived.retain(|arrived| !is_from_service(arrived));
        }
    }
}

//! IP addresses and ports. They exist only inside the simulation.

use serde::Serialize;
use sim_core::{NodeId, Rng};
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};

const FIRST_NODE: u32 = Ipv4Addr::new(10, 0, 0, 1).to_bits();
const FIRST_CLIENT: u32 = Ipv4Addr::new(10, 128, 0, 1).to_bits();
pub const MAX_CLIENTS: u32 = 1 << 22;
/// Stands for 127.0.0.1 where a machine is expected.
pub const LOOPBACK: NodeId = NodeId(u32::MAX);

/// A machine and a port.
pub type Endpoint = (NodeId, u16);

pub fn ip_of(machine: NodeId) -> Ipv4Addr {
    let first = if machine.is_client() { FIRST_CLIENT } else { FIRST_NODE };
    Ipv4Addr::from_bits(first + machine.index() as u32)
}

pub fn address_of((machine, port): Endpoint) -> SocketAddrV4 {
    SocketAddrV4::new(if machine == LOOPBACK { Ipv4Addr::LOCALHOST } else { ip_of(machine) }, port)
}

/// Whether it is the general broadcast address, or that of the network 10.0.0.0/8.
pub fn is_broadcast(ip: IpAddr) -> bool {
    ip == Ipv4Addr::BROADCAST || ip == Ipv4Addr::new(10, 255, 255, 255)
}

/// Whether it stands for several machines.
pub fn is_group(ip: IpAddr) -> bool {
    ip.is_multicast() || is_broadcast(ip)
}

pub fn machine_at(ip: Ipv4Addr, nodes: u32) -> Option<NodeId> {
    match [FIRST_NODE, FIRST_CLIENT].map(|first| ip.to_bits().wrapping_sub(first)) {
        [node, _] if node < nodes => Some(NodeId(node)),
        [_, client @ ..MAX_CLIENTS] => Some(NodeId::client(client)),
        _ => None,
    }
}

/// The IP addresses in a packet. A packet without a route has those of its two machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Route {
    pub from: IpAddr,
    pub to: IpAddr,
}

/// The hash of an `IpAddr` depends on the byte order of the host.
impl Hash for Route {
    fn hash<H: Hasher>(&self, state: &mut H) {
        for ip in [self.from, self.to] {
            match ip {
                IpAddr::V4(ip) => state.write(&ip.octets()),
                IpAddr::V6(ip) => state.write(&ip.octets()),
            }
        }
    }
}

/// The addresses of its machine at which a socket receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// All IPv4 addresses.
    Any,
    /// 127.0.0.1.
    Loopback,
    External,
    /// All IPv4 and IPv6 addresses.
    DualStack,
    /// Another loopback address, or that of a group.
    Only(IpAddr),
    /// One of the sockets that share a port. It gets a part of what arrives there.
    Member(u64),
}

impl Scope {
    pub fn of(ip: IpAddr) -> Scope {
        match ip.to_canonical() {
            IpAddr::V4(Ipv4Addr::UNSPECIFIED) => Scope::Any,
            IpAddr::V4(Ipv4Addr::LOCALHOST) => Scope::Loopback,
            ip if ip.is_unspecified() => Scope::DualStack,
            ip if ip.is_loopback() || is_group(ip) => Scope::Only(ip),
            _ => Scope::External,
        }
    }

    /// Where a packet arrives.
    pub(crate) fn reached(route: Option<Route>, is_loopback: bool) -> Scope {
        let usual = if is_loopback { Scope::Loopback } else { Scope::External };
        route.map_or(usual, |route| Scope::of(route.to))
    }

    fn contains(self, other: Scope) -> bool {
        match self {
            Scope::DualStack => true,
            Scope::Any => !matches!(other, Scope::DualStack | Scope::Only(IpAddr::V6(_))),
            _ => self == other,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Binding {
    pub port: u16,
    pub scope: Scope,
}

impl Binding {
    pub fn overlaps(self, other: Binding) -> bool {
        self.port == other.port
            && (self.scope.contains(other.scope) || other.scope.contains(self.scope))
    }

    /// This binding, unless it is in use. For the port 0, a free one from the range that systems keep for this.
    pub fn or_free(self, rng: &mut Rng, is_used: &dyn Fn(Binding) -> bool) -> io::Result<Binding> {
        const FIRST: u16 = 49_152;
        let found = if self.port == 0 {
            let start = FIRST + rng.below(u64::from(u16::MAX - FIRST)) as u16;
            let ports = (start..=u16::MAX).chain(FIRST..start);
            ports.map(|port| Binding { port, ..self }).find(|binding| !is_used(*binding))
        } else {
            Some(self).filter(|binding| !is_used(*binding))
        };
        found.ok_or(ErrorKind::AddrInUse.into())
    }

    pub(crate) fn among<T>(
        self,
        sockets: &BTreeMap<Binding, T>,
        rng: &mut Rng,
    ) -> io::Result<Binding> {
        self.or_free(rng, &|new| sockets.keys().any(|old| old.overlaps(new)))
    }
}

/// The sockets with `SO_REUSEPORT`: the binding that they share, and that of the own queue of each.
pub(crate) type Members = Vec<(Binding, Binding)>;

/// The socket that gets the packets for a port from the port `from`. Of several, only those with the highest `rank`
/// take part.
pub(crate) fn receiver<'a, T>(
    sockets: &'a mut BTreeMap<Binding, T>,
    members: &Members,
    [from, port]: [u16; 2],
    reached: Scope,
    rank: impl Fn(&T) -> u8,
) -> Option<&'a mut T> {
    let scopes =
        [reached, Scope::Any, Scope::DualStack].into_iter().filter(|scope| scope.contains(reached));
    let binding = scopes.map(|scope| Binding { port, scope }).find_map(|wanted| {
        if sockets.contains_key(&wanted) {
            return Some(wanted);
        }

        // Of several sockets that share the port, the port of the sender selects one.
        let mut rng = Rng::named(from.into(), 0);
        let all = members.iter().filter(|member| member.0 == wanted);
        all.map(|member| member.1).max_by_key(|own| (rank(&sockets[own]), rng.bits()))
    })?;
    sockets.get_mut(&binding)
}

//! IP addresses and ports. They exist only inside the simulation.

use sim_core::{NodeId, Rng};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::Ipv4Addr;

const FIRST_NODE: u32 = Ipv4Addr::new(10, 0, 0, 1).to_bits();
const FIRST_CLIENT: u32 = Ipv4Addr::new(10, 128, 0, 1).to_bits();
pub const MOST_CLIENTS: u32 = 1 << 22;

/// A machine and a port.
pub type Endpoint = (NodeId, u16);

pub fn ip_of(machine: NodeId) -> Ipv4Addr {
    let first = if machine.is_client() { FIRST_CLIENT } else { FIRST_NODE };
    Ipv4Addr::from_bits(first + machine.index() as u32)
}

pub fn machine_at(ip: Ipv4Addr, nodes: u32) -> Option<NodeId> {
    match [FIRST_NODE, FIRST_CLIENT].map(|first| ip.to_bits().wrapping_sub(first)) {
        [node, _] if node < nodes => Some(NodeId(node)),
        [_, client @ ..MOST_CLIENTS] => Some(NodeId::client(client)),
        _ => None,
    }
}

/// The addresses of its machine at which a socket receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    Any,
    Loopback,
    External,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Binding {
    pub port: u16,
    pub scope: Scope,
}

impl Binding {
    pub fn overlaps(self, other: Binding) -> bool {
        self.port == other.port
            && (self.scope == other.scope || [self.scope, other.scope].contains(&Scope::Any))
    }

    /// The same if it is not in use. For the port 0, a free one from the range that systems keep for this.
    pub fn or_free(self, rng: &mut Rng, is_used: &dyn Fn(Binding) -> bool) -> io::Result<Binding> {
        const FIRST: u16 = 49_152;
        let found = if self.port == 0 {
            let start = FIRST + rng.below(u64::from(u16::MAX - FIRST)) as u16;
            let ports = (start..=u16::MAX).chain(FIRST..start);
            ports.map(|port| Binding { port, ..self }).find(|it| !is_used(*it))
        } else {
            Some(self).filter(|it| !is_used(*it))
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

/// The socket that gets the packets for a port.
pub(crate) fn receiver<T>(
    sockets: &mut BTreeMap<Binding, T>,
    port: u16,
    is_loopback: bool,
) -> Option<&mut T> {
    let exact =
        Binding { port, scope: if is_loopback { Scope::Loopback } else { Scope::External } };
    sockets.get_mut(&if sockets.contains_key(&exact) {
        exact
    } else {
        Binding { port, scope: Scope::Any }
    })
}

//! The ports that machines have opened.

use std::net::SocketAddr;

/// A port with the address at which it is open, or at which it is sought.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Port {
    /// Otherwise it is one of TCP.
    pub is_udp: bool,
    /// It is unspecified for all addresses of a machine.
    pub address: SocketAddr,
}

impl Port {
    /// Whether they differ at most in their IP addresses.
    pub fn has_number_of(&self, other: &Port) -> bool {
        self.is_udp == other.is_udp && self.address.port() == other.address.port()
    }
}

impl std::fmt::Display for Port {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} port {}", if self.is_udp { "UDP" } else { "TCP" }, self.address.port())
    }
}

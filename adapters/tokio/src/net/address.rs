//! Host names and IP addresses.

use crate::kernel;
use crate::log;
use sim_core::NodeId;
use sockets::address::{MOST_CLIENTS, ip_of, machine_at};
use sockets::{Binding, Endpoint, Scope};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

/// An address with a port, such as `"n2:7000"` or `("n2", 7000)`.
pub trait ToSocketAddrs {
    #[doc(hidden)]
    fn resolve(&self) -> io::Result<SocketAddr>;
}

/// The address of a host.
pub async fn lookup_host<T: ToSocketAddrs>(
    host: T,
) -> io::Result<impl Iterator<Item = SocketAddr>> {
    host.resolve().map(std::iter::once)
}

macro_rules! already_resolved {
    ($($type:ty),*) => {$(
        impl ToSocketAddrs for $type {
            fn resolve(&self) -> io::Result<SocketAddr> {
                Ok((*self).into())
            }
        }
    )*};
}
already_resolved!(
    SocketAddr,
    SocketAddrV4,
    SocketAddrV6,
    (IpAddr, u16),
    (Ipv4Addr, u16),
    (Ipv6Addr, u16)
);

impl<T: ToSocketAddrs + ?Sized> ToSocketAddrs for &T {
    fn resolve(&self) -> io::Result<SocketAddr> {
        (**self).resolve()
    }
}

/// Each host has one address, so only the first counts.
impl ToSocketAddrs for [SocketAddr] {
    fn resolve(&self) -> io::Result<SocketAddr> {
        self.first().copied().ok_or(io::Error::new(ErrorKind::InvalidInput, "no address"))
    }
}

impl ToSocketAddrs for str {
    fn resolve(&self) -> io::Result<SocketAddr> {
        let parts = self.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
        let wrong =
            || format!("`{self}` is no address; write a host and a port, such as `n1:7000`");
        let parts: (&str, u16) =
            parts.ok_or_else(|| io::Error::new(ErrorKind::InvalidInput, wrong()))?;
        self.parse().or_else(|_| parts.resolve())
    }
}

impl ToSocketAddrs for String {
    fn resolve(&self) -> io::Result<SocketAddr> {
        self.as_str().resolve()
    }
}

impl ToSocketAddrs for (String, u16) {
    fn resolve(&self) -> io::Result<SocketAddr> {
        (self.0.as_str(), self.1).resolve()
    }
}

impl ToSocketAddrs for (&str, u16) {
    fn resolve(&self) -> io::Result<SocketAddr> {
        let (host, port) = (self.0.to_ascii_lowercase(), self.1);
        let nodes = kernel::with(|kernel| kernel.nodes)?;
        let index = |prefix| host.strip_prefix(prefix)?.parse::<u32>().ok()?.checked_sub(1);
        match (host.parse::<IpAddr>(), index('n'), index('c')) {
            (Ok(ip), ..) => Ok((ip, port).into()),
            (_, Some(node), _) if node < nodes => Ok(address((NodeId(node), port))),
            (_, _, Some(client @ ..MOST_CLIENTS)) => Ok(address((NodeId::client(client), port))),
            _ if host == "localhost" => Ok((Ipv4Addr::LOCALHOST, port).into()),
            _ => Err(io::Error::other(format!(
                "the host `{host}` is unknown; the nodes are n1 to n{nodes}"
            ))),
        }
    }
}

pub(super) fn address((machine, port): Endpoint) -> SocketAddr {
    (ip_of(machine), port).into()
}

/// What a socket with this address of its own is bound to.
pub(super) fn binding(own: SocketAddr) -> Binding {
    Binding {
        port: own.port(),
        scope: if own.ip().is_loopback() { Scope::Loopback } else { Scope::Any },
    }
}

/// The machine and the port that an address leads to from here.
pub(super) fn route(to: SocketAddr) -> io::Result<Endpoint> {
    let (own, nodes) = kernel::with(|kernel| (kernel.id, kernel.nodes))?;
    let machine = match to.ip().to_canonical() {
        ip if ip.is_loopback() || ip.is_unspecified() => Some(own),
        IpAddr::V4(ip) => machine_at(ip, nodes),
        IpAddr::V6(_) => None,
    };
    let unreachable = || format!("no simulated machine has the address {}", to.ip());
    let machine =
        machine.ok_or_else(|| io::Error::new(ErrorKind::HostUnreachable, unreachable()))?;
    Ok((machine, to.port()))
}

/// An address to which this machine can bind.
pub(super) fn own(address: impl ToSocketAddrs) -> io::Result<SocketAddr> {
    let (address, own) = (address.resolve()?, kernel::with(|kernel| kernel.id)?);
    if route(address).is_ok_and(|(machine, _)| machine == own) {
        if address.ip().is_loopback() {
            log::line(|| format!("binds to {address}, which other machines cannot reach"));
        }
        return Ok(address);
    }
    Err(io::Error::new(ErrorKind::AddrNotAvailable, format!("{own} cannot bind to {address}")))
}

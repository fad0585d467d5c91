//! Host names and IP addresses.

use crate::{kernel, log};
use sim_core::NodeId;
use sockets::address::{MAX_CLIENTS, ip_of, is_group, machine_at};
use sockets::{Binding, Route, Scope};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

/// An address with a port, such as `"n2:7000"` or `("n2", 7000)`.
pub trait ToSocketAddrs {
    #[doc(hidden)]
    fn resolve(&self) -> io::Result<SocketAddr>;

    #[doc(hidden)]
    fn resolve_all(&self) -> io::Result<Vec<SocketAddr>> {
        Ok(vec![self.resolve()?])
    }
}

/// The addresses of a host.
pub async fn lookup_host<T: ToSocketAddrs>(
    host: T,
) -> io::Result<impl Iterator<Item = SocketAddr>> {
    host.resolve_all().map(Vec::into_iter)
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
    fn resolve_all(&self) -> io::Result<Vec<SocketAddr>> {
        (**self).resolve_all()
    }
}

macro_rules! resolves {
    ($type:ty, |$this:ident| $all:expr) => {
        impl ToSocketAddrs for $type {
            fn resolve(&self) -> io::Result<SocketAddr> {
                self.resolve_all()?.first().copied().ok_or_else(no_address)
            }
            fn resolve_all(&self) -> io::Result<Vec<SocketAddr>> {
                let $this = self;
                $all
            }
        }
    };
}
resolves!([SocketAddr], |all| Ok(all.to_vec()));
resolves!(str, |text| parse(text));
resolves!(String, |text| parse(text));
resolves!((&str, u16), |pair| look_up(pair.0, pair.1));
resolves!((String, u16), |pair| look_up(&pair.0, pair.1));

fn parse(text: &str) -> io::Result<Vec<SocketAddr>> {
    let parts = text.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
    let wrong = || format!("`{text}` is no address; write a host and a port, such as `n1:7000`");
    let (host, port) = parts.ok_or_else(|| io::Error::new(ErrorKind::InvalidInput, wrong()))?;
    text.parse().map(|address| vec![address]).or_else(|_| look_up(host, port))
}

fn look_up(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    let bare = |name: &str| name.strip_suffix('.').unwrap_or(name).to_ascii_lowercase();
    let host = bare(host);
    let at = |machine| SocketAddr::from((ip_of(machine), port));
    let (nodes, names) = kernel::with(|kernel| (kernel.nodes, kernel.host_names))?;
    let index = |prefix| host.strip_prefix(prefix)?.parse::<u32>().ok()?.checked_sub(1);
    let has_name = |node: &NodeId| names(*node).iter().any(|name| bare(name) == host);
    let found = match (host.parse::<IpAddr>(), index('n'), index('c')) {
        (Ok(ip), ..) => vec![(ip, port).into()],
        (_, Some(node), _) if node < nodes => vec![at(NodeId(node))],
        (_, _, Some(client @ ..MAX_CLIENTS)) => vec![at(NodeId::client(client))],
        _ if host == "localhost" => vec![(Ipv4Addr::LOCALHOST, port).into()],
        _ => (0..nodes).map(NodeId).filter(has_name).map(at).collect(),
    };
    let unknown = || format!("the host `{host}` is unknown; the nodes are n1 to n{nodes}");
    if found.is_empty() { Err(io::Error::other(unknown())) } else { Ok(found) }
}

pub(super) fn no_address() -> io::Error {
    io::Error::new(ErrorKind::InvalidInput, "no address")
}

/// The first success with one of these addresses, or else the last error.
pub(super) fn try_each<R>(
    addresses: impl ToSocketAddrs,
    attempt: impl Fn(SocketAddr) -> io::Result<R>,
) -> io::Result<R> {
    let mut result = Err(no_address());
    for address in addresses.resolve_all()? {
        result = result.or_else(|_| attempt(address));
    }
    result
}

/// What a socket with this address of its own is bound to.
pub(super) fn binding(own: SocketAddr) -> Binding {
    Binding { port: own.port(), scope: Scope::of(own.ip()) }
}

/// An address as a socket reports it. A socket for IPv6 has `::ffff:` before an IPv4 address.
pub(super) fn seen_by(socket: SocketAddr, address: SocketAddr) -> SocketAddr {
    match address.ip() {
        IpAddr::V4(ip) if socket.is_ipv6() => (ip.to_ipv6_mapped(), address.port()).into(),
        _ => address,
    }
}

/// Returns the machine and the route from a socket that is bound to `local` to an address. The address of a group
/// leads to no single machine.
pub(super) fn route(local: IpAddr, to: IpAddr) -> io::Result<(Option<NodeId>, Route)> {
    let (own, nodes) = kernel::with(|kernel| (kernel.id, kernel.nodes))?;
    let bound = Some(local.to_canonical()).filter(|ip| !ip.is_unspecified() && !is_group(*ip));

    // An unspecified destination means this machine.
    let (to, loopback) = match to.to_canonical() {
        to @ IpAddr::V4(_) => (to, Ipv4Addr::LOCALHOST.into()),
        to => (to, Ipv6Addr::LOCALHOST.into()),
    };
    let to = if to.is_unspecified() { bound.unwrap_or(loopback) } else { to };

    // Find the machine that has the address.
    let unreachable = || {
        let why = format!("no simulated machine has the address {to}");
        io::Error::new(ErrorKind::HostUnreachable, why)
    };
    let machine = match to {
        _ if to.is_loopback() => Some(own),
        IpAddr::V4(_) if is_group(to) => None,
        IpAddr::V4(ip) => Some(machine_at(ip, nodes).ok_or_else(unreachable)?),
        IpAddr::V6(_) => return Err(unreachable()),
    };

    // Both addresses must be of one family, and a loopback address reaches no other machine.
    let from = bound.unwrap_or(if to.is_loopback() { loopback } else { ip_of(own).into() });
    let refuse = |kind| {
        Err(io::Error::new(
            kind,
            format!("a socket on {from} cannot reach {to}; bind it to 0.0.0.0"),
        ))
    };
    if from.is_ipv4() != to.is_ipv4() {
        return refuse(ErrorKind::NetworkUnreachable);
    }
    if from.is_loopback() && machine.is_some_and(|machine| machine != own) {
        return refuse(ErrorKind::InvalidInput);
    }
    Ok((machine, Route { from, to }))
}

/// The route, unless it follows from the two machines.
pub(super) fn unusual(route: Route, from: NodeId, to: NodeId) -> Option<Route> {
    (route.from != ip_of(from) || route.to != ip_of(to)).then_some(route)
}

pub(super) fn check_family(socket: SocketAddr, address: SocketAddr) -> io::Result<()> {
    if socket.is_ipv4() == address.is_ipv4() {
        return Ok(());
    }
    let why = format!("{address} has another IP version than the socket on {socket}");
    Err(io::Error::new(ErrorKind::InvalidInput, why))
}

/// Fails unless this machine can bind to the address.
pub(super) fn check_own(address: SocketAddr) -> io::Result<()> {
    let ip = address.ip().to_canonical();
    let own = kernel::with(|kernel| kernel.id)?;
    if ip.is_loopback() {
        log::line(|| format!("binds to {address}, which other machines cannot reach"));
    } else if !ip.is_unspecified() && ip != ip_of(own) {
        let why = format!("{own} cannot bind to {address}");
        return Err(io::Error::new(ErrorKind::AddrNotAvailable, why));
    }
    Ok(())
}

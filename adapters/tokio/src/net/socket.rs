//! A TCP socket before it connects or listens.

use super::options::{BUFFER, Locked, Options, option};
use super::{TcpListener, TcpStream, address};
use crate::kernel;
use sockets::ports::{Lease, Usage};
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

/// `somaxconn` of Linux.
const LONGEST_BACKLOG: u32 = 4_096;

/// A TCP socket whose options and address can still be set.
#[derive(Debug)]
pub struct TcpSocket {
    options: Locked<Options>,
    lease: Locked<Option<Lease>>,
}

impl TcpSocket {
    /// A socket for IPv4.
    pub fn new_v4() -> io::Result<TcpSocket> {
        Ok(TcpSocket::new((Ipv4Addr::UNSPECIFIED, 0).into()))
    }

    /// A socket for IPv6. It reaches other machines through addresses such as `::ffff:10.0.0.2`.
    pub fn new_v6() -> io::Result<TcpSocket> {
        Ok(TcpSocket::new((Ipv6Addr::UNSPECIFIED, 0).into()))
    }

    pub(super) fn for_address(address: SocketAddr) -> io::Result<TcpSocket> {
        if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }
    }

    fn new(local: SocketAddr) -> TcpSocket {
        TcpSocket { options: Locked::new(Options::new(local)), lease: Locked::new(None) }
    }

    option!(keepalive, set_keepalive, "Probes the peer after two hours of silence.");
    option!(reuseaddr, set_reuseaddr, "Shares the port with such sockets, unless one listens.");
    option!(reuseport, set_reuseport, "Shares the port with such sockets, also with listeners.");
    // Linux doubles the sizes.
    option!(send_buffer_size, set_send_buffer_size, "Has no effect.", |size: u32| {
        2 * size.clamp(2_304, BUFFER)
    });
    option!(recv_buffer_size, set_recv_buffer_size, "Has no effect.", |size: u32| {
        2 * size.clamp(1_152, BUFFER)
    });
    option!(nodelay);
    option!(linger);
    // TCP keeps the last two bits for itself.
    option!(traffic_class: 0xfc);
    option!(device);

    /// The address that it is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.options.get().local)
    }

    /// Always None: only connections have errors.
    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        Ok(None)
    }

    /// Binds to an address. The port 0 stands for a free one.
    pub fn bind(&self, addr: SocketAddr) -> io::Result<()> {
        address::check_family(self.local_addr()?, addr)?;
        address::check_own(addr)?;
        if self.lease.get().is_some() {
            return Err(io::Error::new(ErrorKind::InvalidInput, "the socket is already bound"));
        }
        let options = self.with_port(addr)?;
        *self.lease.lock() = Some(kernel::with(|kernel| kernel.ports.hold(options.usage(false)))?);
        *self.options.lock() = options;
        Ok(())
    }

    /// Opens a connection.
    pub async fn connect(self, addr: SocketAddr) -> io::Result<TcpStream> {
        let mut options = self.options.get();
        address::check_family(options.local, addr)?;
        let (peer, route) = address::route(options.local.ip(), addr.ip())?;
        let peer = (peer.ok_or(ErrorKind::NetworkUnreachable)?, addr.port());
        let is_bound = self.release();
        if !is_bound {
            options = self.with_port(options.local).or(Err(ErrorKind::AddrNotAvailable))?;
        }
        let ends = kernel::with(|kernel| {
            let port = options.local.port();
            let route = address::unusual(route, kernel.id, peer.0);
            let (tcp, mut wire) = kernel.tcp();
            let is_taken = is_bound && tcp.has_connection(port, peer, route);
            (!is_taken).then(|| tcp.connect(port, peer, route, &mut wire))
        })?;
        TcpStream::new(ends.ok_or(ErrorKind::AddrNotAvailable)?, options)?.connected().await
    }

    /// Starts to listen. New connections wait while more than `backlog` have not been accepted.
    pub fn listen(self, backlog: u32) -> io::Result<TcpListener> {
        // Another socket may have started to listen on a shared port.
        self.release();
        TcpListener::new(self.with_port(self.local_addr()?)?, backlog.min(LONGEST_BACKLOG) as usize)
    }

    /// Its options with this address, if the port is available.
    fn with_port(&self, wanted: SocketAddr) -> io::Result<Options> {
        let options = self.options.get();
        let usage = Usage { binding: address::binding(wanted), ..options.usage(false) };
        let port = kernel::with(|kernel| kernel.ports.choose(usage, &mut kernel.tcp.rng))??;
        Ok(Options { local: (wanted.ip(), port).into(), ..options })
    }

    /// Gives up its port. Returns whether it had one.
    fn release(&self) -> bool {
        let lease = self.lease.lock().take();
        lease.is_some_and(|lease| kernel::with(|kernel| kernel.ports.release(lease)).is_ok())
    }
}

impl Drop for TcpSocket {
    fn drop(&mut self) {
        self.release();
    }
}

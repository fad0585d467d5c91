//! A socket that accepts TCP connections.

use super::options::{Locked, Options, option};
use super::{TcpSocket, TcpStream, ToSocketAddrs, address};
use crate::kernel;
use sockets::ports::Lease;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll, ready};

/// The backlog that tokio asks for.
const BACKLOG: u32 = 128;

/// A TCP server socket.
#[derive(Debug)]
pub struct TcpListener {
    /// Its connections inherit them.
    options: Locked<Options>,
    lease: Lease,
}

impl TcpListener {
    pub(super) fn new(options: Options, backlog: usize) -> io::Result<TcpListener> {
        kernel::with(|kernel| {
            kernel.tcp.listen(address::binding(options.local), Some(backlog))?;
            Ok(TcpListener {
                lease: kernel.ports.hold(options.usage(true)),
                options: Locked::new(options),
            })
        })?
    }

    /// Listens on the first address that is available. With a loopback address, other machines cannot connect.
    pub async fn bind<A: ToSocketAddrs>(addr: A) -> io::Result<TcpListener> {
        address::try_each(addr, |address| {
            let socket = TcpSocket::for_address(address)?;
            socket.set_reuseaddr(true)?;
            socket.bind(address)?;
            socket.listen(BACKLOG)
        })
    }

    /// Waits for the next connection.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|cx| self.poll_accept(cx)).await
    }

    /// Polls for the next connection.
    pub fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let options = self.options.get();
        let binding = address::binding(options.local);
        let ends =
            ready!(kernel::poll(cx, |kernel, waker| kernel.tcp.poll_accept(binding, waker)))?;
        let stream = TcpStream::new(ends, options)?;
        let peer = stream.peer;
        Poll::Ready(Ok((stream, peer)))
    }

    /// The address that it listens on.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.options.get().local)
    }

    /// Always None: only connections have errors.
    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        Ok(None)
    }

    option!(ttl);
}

impl Drop for TcpListener {
    fn drop(&mut self) {
        let _ = kernel::with(|kernel| {
            let binding = address::binding(self.options.get().local);
            kernel.ports.release(self.lease);
            if !kernel.ports.has_listener(binding) {
                let (tcp, mut wire) = kernel.tcp();
                tcp.stop_listening(binding, &mut wire);
            }
        });
    }
}

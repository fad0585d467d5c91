//! A socket that accepts TCP connections.

use super::{TcpStream, ToSocketAddrs, address};
use crate::kernel;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll, ready};

/// A TCP server socket.
#[derive(Debug)]
pub struct TcpListener(SocketAddr);

impl TcpListener {
    /// Listens on an address. With a loopback address, other machines cannot connect.
    pub async fn bind<A: ToSocketAddrs>(addr: A) -> io::Result<TcpListener> {
        let own = address::own(addr)?;
        let port = kernel::with(|kernel| kernel.tcp.listen(address::binding(own)))??;
        Ok(TcpListener((own.ip(), port).into()))
    }

    /// Waits for the next connection.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|cx| self.poll_accept(cx)).await
    }

    /// Polls for the next connection.
    pub fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let ends = ready!(kernel::poll(cx, |kernel, waker| kernel
            .tcp
            .poll_accept(address::binding(self.0), waker)))?;
        let stream = TcpStream::new(ends)?;
        let peer = stream.peer_addr()?;
        Poll::Ready(Ok((stream, peer)))
    }

    /// The address that it listens on.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.0)
    }
}

impl Drop for TcpListener {
    fn drop(&mut self) {
        let _ = kernel::with(|kernel| {
            let (tcp, mut wire) = kernel.tcp();
            tcp.stop_listening(address::binding(self.0), &mut wire);
        });
    }
}

//! A UDP socket, as its application sees it.

use super::{ToSocketAddrs, address};
use crate::kernel::{self, Kernel};
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::task::{Context, Poll, Waker};
use tokio::io::ReadBuf;

/// A UDP socket. Its datagrams can be lost, duplicated and reordered.
#[derive(Debug)]
pub struct UdpSocket(SocketAddr);

impl UdpSocket {
    /// Binds to an address. With a loopback address, other machines cannot reach it.
    pub async fn bind<A: ToSocketAddrs>(addr: A) -> io::Result<UdpSocket> {
        let own = address::own(addr)?;
        let port = kernel::with(|kernel| kernel.udp.bind(address::binding(own), &mut kernel.rng))??;
        Ok(UdpSocket((own.ip(), port).into()))
    }

    /// The address that it is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.0)
    }

    /// Sets the receiver for [`send`](UdpSocket::send), and accepts only its datagrams.
    pub async fn connect<A: ToSocketAddrs>(&self, addr: A) -> io::Result<()> {
        let peer = Some(address::route(addr.resolve()?)?);
        kernel::with(|kernel| {
            kernel.udp.socket(address::binding(self.0)).map(|socket| socket.peer = peer)
        })?
    }

    /// The address that it is connected to.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        let peer = kernel::with(|kernel| {
            kernel.udp.socket(address::binding(self.0)).map(|socket| socket.peer)
        })??;
        peer.map(address::address).ok_or(ErrorKind::NotConnected.into())
    }

    /// Sends a datagram to the address that it is connected to.
    pub async fn send(&self, buf: &[u8]) -> io::Result<usize> {
        self.send_to(buf, self.peer_addr()?).await
    }

    /// Sends a datagram.
    pub async fn send_to<A: ToSocketAddrs>(&self, buf: &[u8], addr: A) -> io::Result<usize> {
        let target = addr.resolve()?;
        poll_fn(|cx| self.poll_send_to(cx, buf, target)).await
    }

    /// Polls for [`send_to`](UdpSocket::send_to).
    pub fn poll_send_to(
        &self,
        cx: &mut Context<'_>,
        buf: &[u8],
        target: SocketAddr,
    ) -> Poll<io::Result<usize>> {
        let to = address::route(target)?;
        kernel::poll(cx, |kernel, _| Poll::Ready(kernel.send_udp(self.0.port(), to, buf)))
    }

    /// Sends without waiting.
    pub fn try_send_to(&self, buf: &[u8], target: SocketAddr) -> io::Result<usize> {
        let to = address::route(target)?;
        kernel::with(|kernel| kernel.send_udp(self.0.port(), to, buf))?
    }

    /// Waits for a datagram.
    pub async fn recv(&self, buf: &mut [u8]) -> io::Result<usize> {
        Ok(self.recv_from(buf).await?.0)
    }

    /// Waits for a datagram, and returns also its sender. Bytes that do not fit are lost.
    pub async fn recv_from(&self, buf: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let mut buf = ReadBuf::new(buf);
        let from = poll_fn(|cx| self.poll_recv_from(cx, &mut buf)).await?;
        Ok((buf.filled().len(), from))
    }

    /// Polls for [`recv_from`](UdpSocket::recv_from).
    pub fn poll_recv_from(
        &self,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<SocketAddr>> {
        kernel::poll(cx, |kernel, waker| self.read(kernel, waker, buf))
    }

    /// Receives without waiting.
    pub fn try_recv_from(&self, buf: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let mut buf = ReadBuf::new(buf);
        let from = kernel::attempt(|kernel, waker| self.read(kernel, waker, &mut buf))?;
        Ok((buf.filled().len(), from))
    }

    /// Waits until a datagram has arrived.
    pub async fn readable(&self) -> io::Result<()> {
        let has_datagram = |kernel: &mut Kernel, waker: &Waker| {
            let socket = kernel.udp.socket(address::binding(self.0))?;
            if socket.waiting.is_empty() { socket.readers.wait(waker) } else { Poll::Ready(Ok(())) }
        };
        poll_fn(|cx| kernel::poll(cx, has_datagram)).await
    }

    /// Returns at once, because sending never waits.
    pub async fn writable(&self) -> io::Result<()> {
        Ok(())
    }

    fn read(
        &self,
        kernel: &mut Kernel,
        waker: &Waker,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<SocketAddr>> {
        let socket = kernel.udp.socket(address::binding(self.0))?;
        let Some((from, bytes)) = socket.waiting.pop_front() else {
            return socket.readers.wait(waker);
        };
        buf.put_slice(&bytes.0[..bytes.0.len().min(buf.remaining())]);
        Poll::Ready(Ok(address::address(from)))
    }
}

impl Drop for UdpSocket {
    fn drop(&mut self) {
        let _ = kernel::with(|kernel| kernel.udp.close(address::binding(self.0)));
    }
}

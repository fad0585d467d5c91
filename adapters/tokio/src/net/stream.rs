//! A TCP connection, as its application sees it.

use super::tcp::{self, OwnedReadHalf, OwnedWriteHalf, ReadHalf, WriteHalf};
use super::{ToSocketAddrs, address};
use crate::kernel::tcp::{Connection, Ends, SocketId};
use crate::kernel::{self, Kernel, Wire};
use crate::run;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Waker, ready};
use tokio::io::ReadBuf;

/// A TCP connection. Its bytes arrive complete and in order, or it fails.
#[derive(Debug)]
pub struct TcpStream {
    id: SocketId,
    local: SocketAddr,
    peer: SocketAddr,
    nodelay: AtomicBool,
    splits_reads: bool,
}

impl TcpStream {
    pub(super) fn new(ends: Ends) -> io::Result<TcpStream> {
        Ok(TcpStream {
            id: ends.id,
            local: address::address((kernel::with(|kernel| kernel.id)?, ends.port)),
            peer: address::address((ends.peer, ends.peer_port)),
            nodelay: AtomicBool::new(false),
            splits_reads: run::with(|run| run.splits_reads),
        })
    }

    /// Opens a connection. It is refused if the other machine is up and nothing listens on the port.
    pub async fn connect<A: ToSocketAddrs>(addr: A) -> io::Result<TcpStream> {
        let (peer, port) = address::route(addr.resolve()?)?;
        let stream = TcpStream::new(kernel::with(|kernel| {
            let (tcp, mut wire) = kernel.tcp();
            tcp.connect(None, (peer, port), &mut wire)
        })??)?;
        stream.wait(|connection, waker| connection.poll_connected(waker)).await?;
        Ok(stream)
    }

    /// The address of this end.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.local)
    }

    /// The address of the other end.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.peer)
    }

    /// The value of [`set_nodelay`](TcpStream::set_nodelay).
    pub fn nodelay(&self) -> io::Result<bool> {
        Ok(self.nodelay.load(Ordering::Relaxed))
    }

    /// Has no effect: each write leaves at once.
    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        self.nodelay.store(nodelay, Ordering::Relaxed);
        Ok(())
    }

    /// Borrows a half that reads and a half that writes.
    pub fn split(&mut self) -> (ReadHalf<'_>, WriteHalf<'_>) {
        (ReadHalf(self), WriteHalf(self))
    }

    /// Splits it into halves that different tasks can own.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        tcp::into_split(self)
    }

    /// Waits until a read would not wait.
    pub async fn readable(&self) -> io::Result<()> {
        self.wait(|connection, waker| connection.poll_peek(waker).map(|_| Ok(()))).await
    }

    /// Waits until a write would not wait.
    pub async fn writable(&self) -> io::Result<()> {
        self.wait(|connection, waker| connection.poll_room(waker).map(|_| Ok(()))).await
    }

    /// Reads without waiting.
    pub fn try_read(&self, buf: &mut [u8]) -> io::Result<usize> {
        kernel::attempt(|kernel, waker| self.read(kernel, waker, &mut ReadBuf::new(buf), true))
    }

    /// Writes without waiting.
    pub fn try_write(&self, buf: &[u8]) -> io::Result<usize> {
        kernel::attempt(|kernel, waker| self.write(kernel, waker, &[IoSlice::new(buf)]))
    }

    /// Reads without removing the bytes.
    pub async fn peek(&self, buf: &mut [u8]) -> io::Result<usize> {
        poll_fn(|cx| self.poll_peek(cx, &mut ReadBuf::new(buf))).await
    }

    /// Polls for [`peek`](TcpStream::peek).
    pub fn poll_peek(
        &self,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<usize>> {
        kernel::poll(cx, |kernel, waker| self.read(kernel, waker, buf, false))
    }

    pub(super) fn receive(
        &self,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        kernel::poll(cx, |kernel, waker| self.read(kernel, waker, buf, true)).map_ok(drop)
    }

    pub(super) fn send(
        &self,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        kernel::poll(cx, |kernel, waker| self.write(kernel, waker, parts))
    }

    pub(super) fn shut_down(&self) -> io::Result<()> {
        kernel::with(|kernel| self.with(kernel, Connection::shut_down))?
    }

    fn read(
        &self,
        kernel: &mut Kernel,
        waker: &Waker,
        buf: &mut ReadBuf<'_>,
        consumes: bool,
    ) -> Poll<io::Result<usize>> {
        // A stream has no boundaries between messages: a read can end anywhere.
        let split = (self.splits_reads && kernel.rng.below(8) == 0).then(|| kernel.rng.bits());
        self.with(kernel, |connection, wire| {
            let bytes = ready!(connection.poll_peek(waker))?;
            let most = bytes.len().min(buf.remaining());
            let count = split
                .and_then(|draw| draw.checked_rem(most as u64))
                .map_or(most, |n| n as usize + 1);
            buf.put_slice(&bytes[..count]);
            connection.consume(if consumes { count } else { 0 }, wire);
            Poll::Ready(Ok(count))
        })?
    }

    fn write(
        &self,
        kernel: &mut Kernel,
        waker: &Waker,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.with(kernel, |connection, wire| {
            connection.poll_room(waker).map_ok(|room| connection.write(parts, room, wire))
        })?
    }

    async fn wait(
        &self,
        until: fn(&mut Connection, &Waker) -> Poll<io::Result<()>>,
    ) -> io::Result<()> {
        poll_fn(|cx| {
            kernel::poll(cx, |kernel, waker| {
                self.with(kernel, |connection, _| until(connection, waker))?
            })
        })
        .await
    }

    fn with<R>(
        &self,
        kernel: &mut Kernel,
        change: impl FnOnce(&mut Connection, &mut Wire<'_>) -> R,
    ) -> io::Result<R> {
        let (tcp, mut wire) = kernel.tcp();
        tcp.with(self.id, &mut wire, change)
    }
}

impl Drop for TcpStream {
    fn drop(&mut self) {
        let _ = kernel::with(|kernel| self.with(kernel, Connection::close));
    }
}

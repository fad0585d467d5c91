//! A TCP connection, as its application sees it.

use super::options::{Locked, Options, option};
use super::readiness::{Source, State, readiness};
use super::tcp::{self, OwnedReadHalf, OwnedWriteHalf, ReadHalf, WriteHalf};
use super::{TcpSocket, ToSocketAddrs, address};
use crate::kernel::tcp::{Connection, Ends, Keepalive, SocketId};
use crate::kernel::{self, Kernel, Wire};
use crate::run;
use bytes::BufMut;
use sim_core::Span;
use sockets::address::ip_of;
use sockets::ports::Lease;
use std::future::poll_fn;
use std::io::{self, ErrorKind, IoSlice, IoSliceMut, Read};
use std::net::SocketAddr;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;
use tokio::io::{Interest, ReadBuf, Ready};

/// The defaults of Linux.
const KEEPALIVE: Keepalive = Keepalive { idle: Span::secs(7_200), patience: Span::secs(9 * 75) };

/// A TCP connection. Its bytes arrive complete and in order, or it fails.
#[derive(Debug)]
pub struct TcpStream {
    pub(super) id: SocketId,
    pub(super) peer: SocketAddr,
    options: Locked<Options>,
    lease: Lease,
    splits_reads: bool,
}

impl TcpStream {
    pub(super) fn new(ends: Ends, mut options: Options) -> io::Result<TcpStream> {
        kernel::with(|kernel| {
            let (own, peer) = match ends.route {
                Some(route) if ends.is_server => (route.to, route.from),
                Some(route) => (route.from, route.to),
                None => (ip_of(kernel.id).into(), ip_of(ends.peer).into()),
            };
            options.local = address::seen_by(options.local, (own, ends.port).into());

            let (tcp, mut wire) = kernel.tcp();
            tcp.with(ends.id, &mut wire, |connection, _| {
                connection.timeouts.keepalive = options.keepalive.then_some(KEEPALIVE);
                // tokio takes an accepted stream to be ready.
                connection
                    .waiters()
                    .into_iter()
                    .for_each(|waiters| waiters.is_ready = ends.is_server);
            })?;

            Ok(TcpStream {
                id: ends.id,
                peer: address::seen_by(options.local, (peer, ends.peer_port).into()),
                lease: kernel.ports.hold(options.usage(false)),
                options: Locked::new(options),
                splits_reads: run::with(|run| run.splits_reads),
            })
        })?
    }

    /// Connects to the first address that accepts. A machine refuses if it is up and nothing listens on the port.
    pub async fn connect<A: ToSocketAddrs>(addr: A) -> io::Result<TcpStream> {
        let addresses = addr.resolve_all()?;
        let mut last = None;
        for address in addresses {
            match TcpSocket::for_address(address)?.connect(address).await {
                Ok(stream) => return Ok(stream),
                Err(error) => last = Some(error),
            }
        }
        Err(last.unwrap_or_else(address::no_address))
    }

    pub(super) async fn connected(self) -> io::Result<TcpStream> {
        let poll = |kernel: &mut Kernel, waker: &Waker| {
            self.with(kernel, |connection, _| connection.poll_connected(waker))?
        };
        poll_fn(|cx| kernel::poll(cx, poll)).await?;
        Ok(self)
    }

    /// The address of this end.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.options.get().local)
    }

    /// The address of the other end. It fails after a reset, and after both ends have shut down.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        match kernel::with(|kernel| self.with(kernel, |connection, _| connection.is_hung_up()))?? {
            true => Err(ErrorKind::NotConnected.into()),
            false => Ok(self.peer),
        }
    }

    /// The error of the connection, unless a call has already reported it.
    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        kernel::with(|kernel| {
            self.with(kernel, |connection, _| connection.take_error().map(io::Error::from))
        })?
    }

    option!(nodelay);
    option!(quickack, set_quickack, "Has no effect.");
    option!(linger);
    option!(ttl);
    readiness!(poll_read_ready, poll_write_ready);

    /// Borrows a half that reads and a half that writes.
    pub fn split(&mut self) -> (ReadHalf<'_>, WriteHalf<'_>) {
        (ReadHalf(self), WriteHalf(self))
    }

    /// Splits it into halves that different tasks can own.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        tcp::into_split(self)
    }

    /// Reads without waiting.
    pub fn try_read(&self, buf: &mut [u8]) -> io::Result<usize> {
        kernel::attempt(|kernel, waker| {
            self.read(kernel, waker, &mut ReadBuf::new(buf), Reading::Try)
        })
    }

    /// Reads into several buffers without waiting.
    pub fn try_read_vectored(&self, bufs: &mut [IoSliceMut<'_>]) -> io::Result<usize> {
        self.try_take(bufs.iter().map(|buf| buf.len()).sum())?.as_slice().read_vectored(bufs)
    }

    /// Appends to a buffer without waiting.
    pub fn try_read_buf<B: BufMut>(&self, buf: &mut B) -> io::Result<usize> {
        let bytes = self.try_take(buf.chunk_mut().len())?;
        buf.put_slice(&bytes);
        Ok(bytes.len())
    }

    fn try_take(&self, max: usize) -> io::Result<Vec<u8>> {
        let available =
            kernel::with(|kernel| self.with(kernel, |connection, _| connection.available()))??;
        let mut bytes = vec![0; max.min(available)];
        let count = self.try_read(&mut bytes)?;
        bytes.truncate(count);
        Ok(bytes)
    }

    /// Writes without waiting.
    pub fn try_write(&self, buf: &[u8]) -> io::Result<usize> {
        self.try_write_vectored(&[IoSlice::new(buf)])
    }

    /// Writes several buffers without waiting.
    pub fn try_write_vectored(&self, bufs: &[IoSlice<'_>]) -> io::Result<usize> {
        kernel::attempt(|kernel, waker| self.write(kernel, waker, bufs))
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
        kernel::poll(cx, |kernel, waker| self.read(kernel, waker, buf, Reading::Peek))
    }

    pub(super) fn receive(
        &self,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        kernel::poll(cx, |kernel, waker| self.read(kernel, waker, buf, Reading::Poll)).map_ok(drop)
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

    /// Copies the bytes that have arrived into `buf`. After an error that was already reported, it reads 0 bytes.
    fn read(
        &self,
        kernel: &mut Kernel,
        waker: &Waker,
        buf: &mut ReadBuf<'_>,
        reading: Reading,
    ) -> Poll<io::Result<usize>> {
        // Cut one read in eight short at a random byte, because a stream has no boundaries between messages.
        let is_split = self.splits_reads && kernel.rng.below(8) == 0;
        let split = if is_split { Some(kernel.rng.bits()) } else { None };

        self.with(kernel, |connection, wire| {
            let Ok(bytes) = ready!(connection.poll_peek(waker)) else {
                return Poll::Ready(match connection.take_error() {
                    Some(error) => Err(error.into()),
                    None => Ok(0),
                });
            };

            let max = bytes.len().min(buf.remaining());
            let count = match split {
                Some(draw) if max > 0 => (draw % max as u64) as usize + 1,
                _ => max,
            };
            buf.put_slice(&bytes[..count]);

            // Mark the socket as not readable if the read took all bytes and left room in `buf`, as tokio does.
            if reading == Reading::Poll && count == bytes.len() && buf.remaining() > 0 {
                let [readers, ..] = connection.waiters();
                readers.is_ready = false;
            }
            connection.consume(if reading == Reading::Peek { 0 } else { count }, wire);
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

    fn with<R>(
        &self,
        kernel: &mut Kernel,
        change: impl FnOnce(&mut Connection, &mut Wire<'_>) -> R,
    ) -> io::Result<R> {
        let (tcp, mut wire) = kernel.tcp();
        tcp.with(self.id, &mut wire, change)
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Reading {
    Peek,
    Try,
    /// Through `AsyncRead`. If the buffer does not become full, tokio ends the readiness.
    Poll,
}

impl Source for TcpStream {
    fn state<R>(&self, kernel: &mut Kernel, look: impl FnOnce(State<'_>) -> R) -> io::Result<R> {
        self.with(kernel, |connection, _| {
            let is_closed = [connection.has_ended(), connection.is_hung_up()];
            let has_error = connection.has_new_error();
            look(State { waiters: connection.waiters(), is_closed, has_error })
        })
    }
}

impl Drop for TcpStream {
    fn drop(&mut self) {
        let _ = kernel::with(|kernel| {
            kernel.ports.release(self.lease);
            self.with(kernel, |connection, wire| {
                if self.options.get().linger == Some(Duration::ZERO) {
                    connection.reset(wire);
                }
                connection.close(wire);
            })
        });
    }
}

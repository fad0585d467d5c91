//! The ways to receive a datagram.

use super::{UdpSocket, report_refusal};
use crate::kernel::{self, Kernel};
use crate::net::address;
use bytes::BufMut;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll, Waker};
use tokio::io::ReadBuf;

/// What happens to a datagram after it was read.
#[derive(Clone, Copy, PartialEq)]
enum Then {
    Remove,
    Keep,
}

impl UdpSocket {
    /// Waits for a datagram. Bytes that do not fit are lost.
    pub async fn recv(&self, buf: &mut [u8]) -> io::Result<usize> {
        Ok(self.recv_from(buf).await?.0)
    }

    /// Like [`recv`](UdpSocket::recv), and also returns the sender.
    pub async fn recv_from(&self, mut buf: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        self.next(&mut buf, Then::Remove).await
    }

    /// [`recv`](UdpSocket::recv) without waiting.
    pub fn try_recv(&self, buf: &mut [u8]) -> io::Result<usize> {
        Ok(self.try_recv_from(buf)?.0)
    }

    /// [`recv_from`](UdpSocket::recv_from) without waiting.
    pub fn try_recv_from(&self, mut buf: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        kernel::attempt(|kernel, waker| self.read(kernel, waker, &mut buf, Then::Remove))
    }

    /// Polls for [`recv`](UdpSocket::recv).
    pub fn poll_recv(&self, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.poll_recv_from(cx, buf).map_ok(drop)
    }

    /// Polls for [`recv_from`](UdpSocket::recv_from).
    pub fn poll_recv_from(
        &self,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<SocketAddr>> {
        kernel::poll(cx, |kernel, waker| self.read(kernel, waker, buf, Then::Remove))
            .map_ok(|(_, from)| from)
    }

    /// Waits for a datagram, and leaves it in the queue.
    pub async fn peek(&self, buf: &mut [u8]) -> io::Result<usize> {
        Ok(self.peek_from(buf).await?.0)
    }

    /// Like [`peek`](UdpSocket::peek), and also returns the sender.
    pub async fn peek_from(&self, mut buf: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        self.next(&mut buf, Then::Keep).await
    }

    /// [`peek`](UdpSocket::peek) without waiting.
    pub fn try_peek(&self, buf: &mut [u8]) -> io::Result<usize> {
        Ok(self.try_peek_from(buf)?.0)
    }

    /// [`peek_from`](UdpSocket::peek_from) without waiting.
    pub fn try_peek_from(&self, mut buf: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        kernel::attempt(|kernel, waker| self.read(kernel, waker, &mut buf, Then::Keep))
    }

    /// Polls for [`peek`](UdpSocket::peek).
    pub fn poll_peek(&self, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.poll_peek_from(cx, buf).map_ok(drop)
    }

    /// Polls for [`peek_from`](UdpSocket::peek_from).
    pub fn poll_peek_from(
        &self,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<SocketAddr>> {
        kernel::poll(cx, |kernel, waker| self.read(kernel, waker, buf, Then::Keep))
            .map_ok(|(_, from)| from)
    }

    /// Waits for a datagram, and appends it to a buffer.
    pub async fn recv_buf<B: BufMut>(&self, buf: &mut B) -> io::Result<usize> {
        Ok(self.recv_buf_from(buf).await?.0)
    }

    /// Like [`recv_buf`](UdpSocket::recv_buf), and also returns the sender.
    pub async fn recv_buf_from<B: BufMut>(&self, buf: &mut B) -> io::Result<(usize, SocketAddr)> {
        self.next(buf, Then::Remove).await
    }

    /// [`recv_buf`](UdpSocket::recv_buf) without waiting.
    pub fn try_recv_buf<B: BufMut>(&self, buf: &mut B) -> io::Result<usize> {
        Ok(self.try_recv_buf_from(buf)?.0)
    }

    /// [`recv_buf_from`](UdpSocket::recv_buf_from) without waiting.
    pub fn try_recv_buf_from<B: BufMut>(&self, buf: &mut B) -> io::Result<(usize, SocketAddr)> {
        kernel::attempt(|kernel, waker| self.read(kernel, waker, buf, Then::Remove))
    }

    /// Waits for a datagram, leaves it in the queue, and returns its sender.
    pub async fn peek_sender(&self) -> io::Result<SocketAddr> {
        Ok(self.peek_from(&mut []).await?.1)
    }

    /// [`peek_sender`](UdpSocket::peek_sender) without waiting.
    pub fn try_peek_sender(&self) -> io::Result<SocketAddr> {
        Ok(self.try_peek_from(&mut [])?.1)
    }

    /// Polls for [`peek_sender`](UdpSocket::peek_sender).
    pub fn poll_peek_sender(&self, cx: &mut Context<'_>) -> Poll<io::Result<SocketAddr>> {
        self.poll_peek_from(cx, &mut ReadBuf::new(&mut []))
    }

    /// As in tokio, a refusal ends the wait of an `async` method, but not that of a `poll_` method.
    async fn next(&self, buf: &mut impl BufMut, then: Then) -> io::Result<(usize, SocketAddr)> {
        poll_fn(|cx| {
            kernel::poll(cx, |kernel, waker| {
                report_refusal(kernel.udp.socket(self.binding)?)?;
                self.read(kernel, waker, buf, then)
            })
        })
        .await
    }

    fn read(
        &self,
        kernel: &mut Kernel,
        waker: &Waker,
        buf: &mut dyn BufMut,
        then: Then,
    ) -> Poll<io::Result<(usize, SocketAddr)>> {
        let socket = kernel.udp.socket(self.binding)?;
        if socket.readers.is_ready {
            report_refusal(socket)?;
        }
        let Some((machine, datagram)) = socket.waiting.front() else {
            return socket.readers.wait(waker);
        };

        // What does not fit into the buffer is cut off.
        let from = address::seen_by(self.local_addr()?, datagram.sender(*machine));
        let count = datagram.bytes.0.len().min(buf.chunk_mut().len());
        buf.put_slice(&datagram.bytes.0[..count]);
        if then == Then::Remove {
            socket.waiting.pop_front();
        }
        Poll::Ready(Ok((count, from)))
    }
}

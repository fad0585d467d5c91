//! A UDP socket, as its application sees it: its addresses, its options and sending.

mod multicast;
mod receive;

use super::options::{BUFFER, Locked, Options, option};
use super::readiness::{Source, State, readiness};
use super::{ToSocketAddrs, address};
use crate::kernel::udp::{self, Header, Socket};
use crate::kernel::{self, Kernel, Output};
use sim_core::NodeId;
use sockets::address::{is_broadcast, is_group};
use sockets::{Binding, Route};
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::task::{Context, Poll, ready};
use tokio::io::{Interest, Ready};
use tokio::task::coop;

/// A UDP socket. Its datagrams can be lost, duplicated and reordered.
#[derive(Debug)]
pub struct UdpSocket {
    binding: Binding,
    options: Locked<Options>,
}

impl UdpSocket {
    /// Binds to the first address that is available. With a loopback address, other machines cannot reach it.
    pub async fn bind<A: ToSocketAddrs>(addr: A) -> io::Result<UdpSocket> {
        address::try_each(addr, |mut local| {
            if !is_group(local.ip()) {
                address::check_own(local)?;
            }
            kernel::with(|kernel| {
                local.set_port(kernel.udp.bind(address::binding(local), &mut kernel.rng)?);
                let binding = address::binding(local);
                let socket = kernel.udp.socket(binding)?;
                (socket.buffer, socket.writers.is_ready) = (Some(BUFFER as usize), true);
                Ok(UdpSocket { binding, options: Locked::new(Options::new(local)) })
            })?
        })
    }

    /// The address that it is bound to. `connect` replaces `0.0.0.0` by the address that the peer sees.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.options.get().local)
    }

    /// Sets the receiver for [`send`](UdpSocket::send), and accepts only its datagrams.
    pub async fn connect<A: ToSocketAddrs>(&self, addr: A) -> io::Result<()> {
        address::try_each(addr, |peer| {
            let (_, route) = self.route(peer)?;
            let local = &mut self.options.lock().local;
            if local.ip().is_unspecified() {
                *local = address::seen_by(*local, (route.from, local.port()).into());
            }
            self.with(|socket| socket.peer = Some((route.to, peer.port()).into()))
        })
    }

    /// The address that it is connected to.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        let peer = self.with(|socket| socket.peer)?.ok_or(ErrorKind::NotConnected)?;
        Ok(address::seen_by(self.local_addr()?, peer))
    }

    /// `ConnectionRefused`, once, if it is connected and has sent a datagram to a closed port.
    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        self.with(|socket| report_refusal(socket).err())
    }

    readiness!(poll_recv_ready, poll_send_ready);
    option!(broadcast, set_broadcast, "Allows sending to `255.255.255.255` and `10.255.255.255`.");
    option!(ttl);
    option!(traffic_class: 0xff);
    option!(device);

    /// Sends a datagram to the address that it is connected to.
    pub async fn send(&self, buf: &[u8]) -> io::Result<usize> {
        poll_fn(|cx| self.poll_send(cx, buf)).await
    }

    /// Polls for [`send`](UdpSocket::send).
    pub fn poll_send(&self, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_send_to(cx, buf, self.peer_addr()?)
    }

    /// [`send`](UdpSocket::send) without waiting.
    pub fn try_send(&self, buf: &[u8]) -> io::Result<usize> {
        self.try_send_to(buf, self.peer_addr()?)
    }

    /// Sends a datagram. Of several addresses, only the first counts.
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
        ready!(coop::poll_proceed(cx)).made_progress();
        Poll::Ready(self.try_send_to(buf, target))
    }

    /// [`send_to`](UdpSocket::send_to) without waiting.
    pub fn try_send_to(&self, buf: &[u8], target: SocketAddr) -> io::Result<usize> {
        if target.port() == 0 {
            return Err(io::Error::new(ErrorKind::InvalidInput, "cannot send to the port 0"));
        }

        let (machine, route) = self.route(target)?;
        kernel::with(|kernel| {
            let socket = kernel.udp.socket(self.binding)?;

            // A header is needed only for an unusual route, or if a connected socket wants to learn of a refusal.
            let wants_refusal =
                machine.is_some() && socket.peer == Some((route.to, target.port()).into());
            let is_usual =
                machine.is_some_and(|to| address::unusual(route, kernel.id, to).is_none());
            let header = (wants_refusal || !is_usual).then_some(Header { route, wants_refusal });
            let packet = udp::packet(self.binding.port, target.port(), header, buf)?;

            report_refusal(socket)?;
            match machine {
                Some(to) => kernel.output.push(Output::Send(to, packet)),
                None => self.send_to_group(kernel, route, &packet),
            }
            Ok(buf.len())
        })?
    }

    fn route(&self, to: SocketAddr) -> io::Result<(Option<NodeId>, Route)> {
        let Options { local, broadcast, .. } = self.options.get();
        // A UDP socket for IPv6 also takes IPv4 addresses.
        address::check_family(local, address::seen_by(local, to))?;
        if is_broadcast(to.ip().to_canonical()) && !broadcast {
            let advice = format!("{to} is a broadcast address; call `set_broadcast(true)` first");
            return Err(io::Error::new(ErrorKind::PermissionDenied, advice));
        }
        address::route(local.ip(), to.ip())
    }

    fn with<R>(&self, change: impl FnOnce(&mut Socket) -> R) -> io::Result<R> {
        kernel::with(|kernel| kernel.udp.socket(self.binding).map(change))?
    }
}

fn report_refusal(socket: &mut Socket) -> io::Result<()> {
    if std::mem::take(&mut socket.is_refused) {
        Err(ErrorKind::ConnectionRefused.into())
    } else {
        Ok(())
    }
}

impl Source for UdpSocket {
    fn state<R>(&self, kernel: &mut Kernel, look: impl FnOnce(State<'_>) -> R) -> io::Result<R> {
        let Socket { readers, writers, is_refused, .. } = kernel.udp.socket(self.binding)?;
        Ok(look(State {
            waiters: [readers, writers],
            is_closed: [false; 2],
            has_error: *is_refused,
        }))
    }
}

impl Drop for UdpSocket {
    fn drop(&mut self) {
        let _ = kernel::with(|kernel| kernel.udp.close(self.binding));
    }
}

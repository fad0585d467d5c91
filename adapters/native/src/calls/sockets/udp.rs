//! udp(7), without broadcast and multicast.

use crate::Port;
use crate::abi::*;
use crate::kernel::descriptor::OpenFile;
use crate::kernel::network::LOOPBACK;
use crate::kernel::socket::{Role, Socket, SocketAddress};
use crate::kernel::{Kernel, Result, require};
use sockets::Endpoint;
use sockets::udp::Header;
use std::net::SocketAddr;
use std::rc::Rc;

/// It answers at each loopback address, so also at Docker's 127.0.0.11.
const NAME_SERVER: Endpoint = (LOOPBACK, 53);

impl Kernel {
    /// Any IPv4 address is accepted: programs find their own one in this way, and send nothing.
    pub(super) fn connect_udp(&mut self, open_file: &Rc<OpenFile>, to: SocketAddr) -> Result {
        let socket = open_file.socket()?;
        let peer = self.network.route(to);
        require(peer.is_some() || to.is_ipv4(), ENETUNREACH)?;
        self.take_port(open_file, socket.anywhere())?;
        let port = socket.inet().port();
        let own = peer.map_or((self.network.ip(), port).into(), |peer| {
            self.network.ends(port, peer, to.is_ipv6())[0]
        });
        socket.local.replace(SocketAddress::Inet(own));
        self.set_peer(socket, Some(to))
    }

    pub(super) fn set_peer(&mut self, socket: &Socket, peer: Option<SocketAddr>) -> Result {
        let only = peer.map(|to| {
            self.network.ends(0, self.network.route(to).unwrap_or((LOOPBACK, 0)), to.is_ipv6())[1]
        });
        if let Role::Udp(binding) = socket.role()
            && let Ok(queue) = self.network.udp.socket(binding)
        {
            queue.peer = only;
        }
        socket.peer.replace(peer.map(SocketAddress::Inet));
        Ok(0)
    }

    /// Sends one datagram. A socket without a port gets one first.
    pub(super) fn send_udp(
        &mut self,
        open_file: &Rc<OpenFile>,
        to: SocketAddr,
        bytes: &[u8],
    ) -> Result<()> {
        let socket = open_file.socket()?;
        require(to.port() != 0, EINVAL)?;
        self.take_port(open_file, socket.anywhere())?;

        // Build the packet. One that is too large fails before an unreachable address does.
        let port = socket.inet().port();
        let destination = self.destination(socket.inet(), Port { is_udp: true, address: to });
        let header =
            destination.and_then(|(_, route)| Some(Header { route: route?, wants_refusal: false }));
        let packet = sockets::udp::packet(port, to.port(), header, bytes).or(Err(EMSGSIZE))?;
        let (peer, _) = destination.ok_or_else(|| self.unreachable(to))?;
        self.take_error(socket).map_or(Ok(()), Err)?;

        // A closed port of this machine refuses the datagram at once. At the name server's port, the kernel answers
        // itself.
        let is_closed = to.is_ipv4()
            && self.network.is_own(peer.0)
            && !self.network.udp.accepts((peer.0, port), peer.0 == LOOPBACK, peer.1);
        if is_closed && peer == NAME_SERVER {
            let answer = self
                .answer_query(bytes)
                .and_then(|answer| sockets::udp::packet(peer.1, port, None, &answer).ok());
            answer.into_iter().for_each(|answer| self.send_packet(LOOPBACK, answer));
        } else if is_closed && self.is_connected(socket) {
            socket.is_refused.set(true);
            socket.changed.set(self.wake_waiters());
        }
        self.send_packet(peer.0, packet);
        Ok(())
    }
}

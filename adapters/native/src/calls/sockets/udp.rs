//! udp(7), without broadcast and multicast.

use crate::Port;
use crate::abi::*;
use crate::kernel::descriptor::OpenFile;
use crate::kernel::network::LOOPBACK;
use crate::kernel::socket::{Role, Socket, SocketAddress};
use crate::kernel::{Kernel, Result, require};
use sockets::udp::Header;
use sockets::{Endpoint, Route};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::rc::Rc;

/// It answers at each loopback address, unless a program has this port.
const NAME_SERVER: Endpoint = (LOOPBACK, 53);
/// Here it always answers, so that a container can run a name server of its own.
const DOCKER_NAME_SERVER: SocketAddr =
    SocketAddr::new(IpAddr::V4(Ipv4Addr::new(127, 0, 0, 11)), 53);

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
        let only = peer.map(|to| match self.network.route(to).unwrap_or((LOOPBACK, 0)) {
            local @ (LOOPBACK, _) if to != DOCKER_NAME_SERVER => {
                self.network.ends(0, local, to.is_ipv6())[1]
            }
            _ => to,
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
        let header = match destination {
            Some((_, Some(route))) => Some(Header { route, wants_refusal: false }),
            _ => None,
        };
        let packet = sockets::udp::packet(port, to.port(), header, bytes).or(Err(EMSGSIZE))?;
        let (peer, _) = destination.ok_or_else(|| self.unreachable(to))?;

        // Report an error that an earlier datagram has caused.
        if let Some(error) = self.take_error(socket) {
            return Err(error);
        }

        if to == DOCKER_NAME_SERVER {
            let route = Route { from: to.ip(), to: Ipv4Addr::LOCALHOST.into() };
            self.send_answer(bytes, port, Some(Header { route, wants_refusal: false }));
            return Ok(());
        }
        if to.is_ipv4() {
            self.answer_at_closed_port(socket, peer, bytes);
        }
        let (peer_machine, _) = peer;
        if !self.network.is_own(peer_machine) {
            self.on_system_reached();
        }
        self.send_packet(peer_machine, packet);
        Ok(())
    }

    /// Reacts at once if a datagram goes to a closed port of this machine. The kernel answers a query to the name
    /// server itself, and refuses any other datagram of a connected socket.
    fn answer_at_closed_port(&mut self, sender: &Socket, peer: Endpoint, bytes: &[u8]) {
        let (machine, port) = peer;
        let sender_port = sender.inet().port();
        let is_closed = self.network.is_own(machine)
            && !self.network.udp.accepts((machine, sender_port), machine == LOOPBACK, port);
        if !is_closed {
            return;
        }

        if peer == NAME_SERVER {
            self.send_answer(bytes, sender_port, None);
        } else if self.is_connected(sender) {
            sender.is_refused.set(true);
            sender.changed.set(self.wake_waiters());
        }
    }

    /// Sends the name server's answer to a query from this port.
    fn send_answer(&mut self, query: &[u8], port: u16, header: Option<Header>) {
        if let Some(answer) = self.answer_query(query)
            && let Ok(packet) = sockets::udp::packet(NAME_SERVER.1, port, header, &answer)
        {
            self.send_packet(LOOPBACK, packet);
        }
    }
}

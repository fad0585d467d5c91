//! udp(7), without broadcast and multicast.

use crate::abi::*;
use crate::kernel::descriptor::OpenFile;
use crate::kernel::network::{LOOPBACK, address_of};
use crate::kernel::socket::{ANYWHERE, Role, Socket, SocketAddress};
use crate::kernel::{Kernel, Result, require};
use std::net::SocketAddrV4;
use std::rc::Rc;

impl Kernel {
    /// Any address is accepted: programs find their own one in this way, and send nothing.
    pub(super) fn connect_udp(&mut self, open_file: &Rc<OpenFile>, to: SocketAddrV4) -> Result {
        self.take_port(open_file, ANYWHERE)?;
        let socket = open_file.socket()?;
        let source =
            self.network.route(to).map_or(self.network.ip(), |(to, _)| self.network.source(to));
        socket.local.replace(SocketAddress::Inet(SocketAddrV4::new(source, socket.inet().port())));
        self.set_peer(socket, Some(to))
    }

    pub(super) fn set_peer(&mut self, socket: &Socket, peer: Option<SocketAddrV4>) -> Result {
        let only = peer.map(|peer| self.network.route(peer).unwrap_or((LOOPBACK, 0)));
        if let Role::Udp(binding) = socket.role()
            && let Ok(queue) = self.network.udp.socket(binding)
        {
            queue.peer = only.map(|it| address_of(it).into());
        }
        socket.peer.replace(peer.map(SocketAddress::Inet));
        Ok(0)
    }

    pub(super) fn send_udp(
        &mut self,
        open_file: &Rc<OpenFile>,
        to: SocketAddrV4,
        bytes: &[u8],
    ) -> Result<()> {
        let socket = open_file.socket()?;
        require(to.port() != 0, EINVAL)?;
        self.take_port(open_file, ANYWHERE)?;
        let packet =
            sockets::udp::packet(socket.inet().port(), to.port(), None, bytes).or(Err(EMSGSIZE))?;
        let peer = self.network.route(to).ok_or_else(|| self.unreachable(to))?;
        self.take_error(socket).map_or(Ok(()), Err)?;
        // Resolvers learn from this that the machine has no name server.
        let from = (peer.0, socket.inet().port());
        if self.is_connected(socket)
            && self.network.is_own(peer.0)
            && !self.network.udp.accepts(from, peer.0 == LOOPBACK, peer.1)
        {
            socket.is_refused.set(true);
            socket.changed.set(self.wake_waiters());
        }
        self.send_packet(peer.0, packet);
        Ok(())
    }
}

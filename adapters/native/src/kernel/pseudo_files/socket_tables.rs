//! The files of `/proc/net`; see proc_net(5).

use crate::abi::*;
use crate::kernel::Kernel;
use crate::kernel::socket::{Role, Socket, SocketAddress, as_v6};
use sim_core::sorted::VecMap;
use std::net::{IpAddr, SocketAddr};

const INET: &str = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode";
const UNIX: &str = "Num       RefCount Protocol Flags    Type St Inode Path";

fn hexadecimal(address: SocketAddr, is_v6: bool) -> String {
    let bytes = match address.ip() {
        IpAddr::V4(ip) if !is_v6 => ip.octets().to_vec(),
        ip => as_v6(ip).octets().to_vec(),
    };
    let words = bytes.as_chunks().0.iter().map(|word| format!("{:08X}", u32::from_le_bytes(*word)));
    format!("{}:{:04X}", String::from_iter(words), address.port())
}

/// The line of `/proc/net/unix` for a socket with this name. An abstract name starts with `@`.
fn unix_line(socket: &Socket, name: &[u8], inode: u64) -> String {
    let flags = u32::from(socket.listens()) << 16;
    let state = if socket.peer.borrow().is_some() { 3 } else { 1 };
    let kind = socket.kind;
    let path = String::from_utf8_lossy(name).replace('\0', "@");
    let line =
        format!("{:016}: 00000002 00000000 {flags:08X} {kind:04X} {state:02} {inode} {path}", 0);
    line.trim_end().into()
}

impl Kernel {
    /// The text of the file `/proc/net/NAME`, without the last line end.
    pub(super) fn socket_table(&self, name: &str) -> Option<String> {
        match name {
            "tcp" | "tcp6" => Some(self.list_sockets((AF_INET, SOCK_STREAM, name == "tcp6"))),
            "udp" | "udp6" => Some(self.list_sockets((AF_INET, SOCK_DGRAM, name == "udp6"))),
            "unix" => Some(self.list_sockets((AF_UNIX, 0, false))),

            // The interfaces and the routes never change.
            "if_inet6" => Some(format!("{:032} 01 80 10 80       lo", 1)),
            "dev" => Some(format!(
                "Inter-| Receive | Transmit\n face |\n    lo:{0}\n  eth0:{0}",
                " 0".repeat(16)
            )),
            "route" => {
                let head = "Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT";
                let table = format!("{head}\neth0 0000000A 00000000 0001 0 0 0 000000FF 0 0 0");
                Some(table.replace(' ', "\t"))
            }
            _ => None,
        }
    }

    /// Writes the table of the sockets with this family, kind and use of IPv6. That of `AF_UNIX` has all kinds.
    fn list_sockets(&self, wanted: (c_int, c_int, bool)) -> String {
        // Several descriptors can share a socket, so collect the sockets by their inodes.
        let mut sockets = VecMap::new();
        for process in self.processes.values() {
            let [user, _] = process.user.effective();
            for descriptor in process.descriptors.values() {
                if let Ok(socket) = descriptor.open_file.socket() {
                    sockets.insert(descriptor.open_file.inode(), (socket, user));
                }
            }
        }

        // Write the head, and a line for each socket of the wanted kind.
        let (family, ..) = wanted;
        let is_unix = family == AF_UNIX;
        let mut lines = vec![if is_unix { UNIX } else { INET }.to_owned()];
        for (inode, (socket, user)) in sockets {
            match &*socket.local.borrow() {
                SocketAddress::Unix(path) if is_unix => lines.push(unix_line(socket, path, inode)),
                SocketAddress::Inet(own)
                    if (socket.family, socket.kind, socket.is_v6) == wanted =>
                {
                    let Some((state, unsent, unread)) = self.state_of(socket) else { continue };
                    let peer = match *socket.peer.borrow() {
                        Some(SocketAddress::Inet(peer)) => peer,
                        _ => socket.anywhere(),
                    };

                    // Each line starts with its number. The columns for timers are always 0.
                    let [own, peer] =
                        [*own, peer].map(|address| hexadecimal(address, socket.is_v6));
                    lines.push(format!(
                        "{:4}: {own} {peer} {state:02X} {unsent:08X}:{unread:08X} 00:00000000 00000000 {user:5} 0 \
                         {inode} 1 0000000000000000",
                        lines.len() - 1
                    ));
                }
                _ => {}
            }
        }
        lines.join("\n")
    }

    /// Returns the number of a socket's state in Linux's tcp_states.h, and its unsent and unread bytes.
    fn state_of(&self, socket: &Socket) -> Option<(u8, usize, usize)> {
        const ESTABLISHED: u8 = 1;
        const SYN_SENT: u8 = 2;
        const FIN_WAIT: u8 = 5;
        const CLOSED: u8 = 7;
        const CLOSE_WAIT: u8 = 8;
        const LISTEN: u8 = 10;

        match socket.role() {
            Role::TcpListener(_) => Some((LISTEN, 0, 0)),
            Role::Udp(_) => {
                Some((if socket.peer.borrow().is_some() { ESTABLISHED } else { CLOSED }, 0, 0))
            }
            Role::Tcp(id) => {
                let connection = self.network.tcp.connection(id)?;
                if connection.error().is_some() {
                    return None;
                }

                // `closed` says whether the peer has closed its side, and whether this socket has.
                let state = match connection.closed() {
                    _ if connection.ends.peer_id == 0 => SYN_SENT,
                    [false, false] => ESTABLISHED,
                    [true, false] => CLOSE_WAIT,
                    [false, true] => FIN_WAIT,
                    [true, true] => return None,
                };
                Some((state, connection.queued(), connection.available()))
            }
            _ => None,
        }
    }
}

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

impl Kernel {
    pub(super) fn socket_table(&self, name: &str) -> Option<String> {
        let wanted = match name {
            "tcp" | "tcp6" => (AF_INET, SOCK_STREAM, name == "tcp6"),
            "udp" | "udp6" => (AF_INET, SOCK_DGRAM, name == "udp6"),
            "unix" => (AF_UNIX, 0, false),
            "if_inet6" => return Some(format!("{:032} 01 80 10 80       lo", 1)),
            "dev" => {
                return Some(format!(
                    "Inter-| Receive | Transmit\n face |\n    lo:{0}\n  eth0:{0}",
                    " 0".repeat(16)
                ));
            }
            "route" => {
                let head = "Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT";
                return Some(
                    format!("{head}\neth0 0000000A 00000000 0001 0 0 0 000000FF 0 0 0")
                        .replace(' ', "\t"),
                );
            }
            _ => return None,
        };
        let mut sockets = VecMap::new();
        for process in self.processes.values() {
            for open_file in process.descriptors.values().map(|it| &it.open_file) {
                sockets.extend(
                    open_file
                        .socket()
                        .map(|it| (open_file.inode(), (it, process.user.effective()[0]))),
                );
            }
        }
        let mut lines = vec![if name == "unix" { UNIX } else { INET }.to_owned()];
        for (inode, (socket, user)) in sockets {
            let peer = socket.peer.borrow().clone();
            match &*socket.local.borrow() {
                SocketAddress::Unix(path) if name == "unix" => {
                    let flags = u32::from(socket.listens()) << 16;
                    let state = if peer.is_some() { 3 } else { 1 };
                    let kind = socket.kind;
                    let path = String::from_utf8_lossy(path).replace('\0', "@");
                    let line = format!(
                        "{:016}: 00000002 00000000 {flags:08X} {kind:04X} {state:02} {inode} {path}",
                        0
                    );
                    lines.push(line.trim_end().into());
                }
                SocketAddress::Inet(own)
                    if (socket.family, socket.kind, socket.is_v6) == wanted =>
                {
                    let Some((state, unsent, unread)) = self.state_of(socket) else { continue };
                    let peer = if let Some(SocketAddress::Inet(peer)) = peer {
                        peer
                    } else {
                        socket.anywhere()
                    };
                    let [own, peer] = [*own, peer].map(|it| hexadecimal(it, socket.is_v6));
                    lines.push(format!(
                        "{:4}: {own} {peer} {state:02X} {unsent:08X}:{unread:08X} 00:00000000 00000000 {user:5} 0 \
                         {inode} 1 0000000000000000",
                        lines.len() - 1
                    ));
                }
                _ => {}
            }
        }
        Some(lines.join("\n"))
    }

    /// The number of its state in Linux's tcp_states.h, and the bytes in its two queues.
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
                let it = self.network.tcp.connection(id).filter(|it| it.error().is_none())?;
                let state = match it.closed() {
                    _ if it.ends.peer_id == 0 => SYN_SENT,
                    [false, false] => ESTABLISHED,
                    [true, false] => CLOSE_WAIT,
                    [false, true] => FIN_WAIT,
                    [true, true] => return None,
                };
                Some((state, it.queued(), it.available()))
            }
            _ => None,
        }
    }
}

//! The calls on sockets. A guest never gets a real one.
//!
//! | module | its job |
//! |---|---|
//! | this file | creates, binds and connects sockets of all kinds |
//! | `address` `options` `messages` | `sockaddr`; `setsockopt`; sending and receiving |
//! | `tcp` `udp` `unix` | what differs between the kinds |
//! | `tuning` | the sizes of segments, buffers and reads of TCP |
//! | `interfaces` | the list of network interfaces |

mod address;
mod interfaces;
mod messages;
mod options;
mod tcp;
mod tuning;
mod udp;
mod unix;

pub use messages::Header;

use crate::abi::*;
use crate::kernel::descriptor::{Object, OpenFile};
use crate::kernel::pipe::Stream;
use crate::kernel::socket::{Queue, Role, Socket, SocketAddress};
use crate::kernel::{Kernel, Result, require};
use crate::{Choice, Port};
use sim_core::{Rng, Time};
use sockets::Binding;
use sockets::ports::Usage;
use std::net::SocketAddr;
use std::rc::Rc;

const FLAGS: c_int = SOCK_CLOEXEC | SOCK_NONBLOCK;
/// The default of `somaxconn`.
const LONGEST_BACKLOG: u32 = 4_096;

impl Kernel {
    pub(super) fn socket(&mut self, family: c_int, kind: c_int, protocol: c_int) -> Result<Fd> {
        let flags = kind & FLAGS;
        let kind = kind & !FLAGS;
        require((0..=10).contains(&kind), EINVAL)?;

        let role = match (family, kind, protocol) {
            (AF_UNIX, SOCK_STREAM | SOCK_SEQPACKET, 0 | PF_UNIX) => Role::Fresh,
            (AF_UNIX, SOCK_DGRAM, 0 | PF_UNIX) => Role::Mailbox(Rc::default()),
            _ if self.network.host.is_none() => return Err(self.not_simulated("socket")),
            (AF_INET | AF_INET6, SOCK_STREAM, 0 | IPPROTO_TCP)
            | (AF_INET | AF_INET6, SOCK_DGRAM, 0 | IPPROTO_UDP) => Role::Fresh,
            (AF_NETLINK, SOCK_RAW | SOCK_DGRAM, NETLINK_ROUTE | NETLINK_SOCK_DIAG) => {
                Role::Mailbox(Rc::default())
            }
            // Linux gives such a socket only to root.
            (AF_INET | AF_INET6, SOCK_RAW, _) | (AF_PACKET, ..) => {
                return Err(self.refuse_root("asked for a raw socket"));
            }
            (AF_INET | AF_INET6 | AF_UNIX | AF_NETLINK, ..) => return Err(EPROTONOSUPPORT),
            _ => return Err(EAFNOSUPPORT),
        };

        let socket = Socket::new(family, kind, role);
        if family == AF_NETLINK {
            socket.options.borrow_mut().insert((SOL_SOCKET, SO_PROTOCOL), [protocol as u64, 0]);
        }
        self.open(Object::Socket(socket), O_RDWR | flags)
    }

    pub(super) fn bind(&mut self, fd: Fd, address: Buffer) -> Result {
        let open_file = self.open_file(fd)?;
        let socket = open_file.socket()?;
        match self.read_address(socket, address)? {
            SocketAddress::Inet(address) => self.bind_inet(&open_file, socket, address)?,
            SocketAddress::Unix(name) => self.bind_unix(&open_file, name)?,
            SocketAddress::Netlink(_) => {
                _ = socket.local.replace(SocketAddress::Netlink(self.pid() as u32))
            }
        }
        Ok(0)
    }

    fn bind_inet(
        &mut self,
        open_file: &Rc<OpenFile>,
        socket: &Socket,
        address: SocketAddr,
    ) -> Result<()> {
        // The address must belong to this machine, and the socket must have no port yet.
        let ip = address.ip();
        let is_own = ip.is_loopback() || ip.is_unspecified() || ip == self.network.ip();
        require(is_own, EADDRNOTAVAIL)?;
        require(socket.inet().port() == 0 && !(address.is_ipv4() && socket.is_only_v6()), EINVAL)?;

        // A closed connection can still hold the port.
        let usage = Usage { binding: socket.binding_at(address), ..socket.usage() };
        let is_held = socket.kind == SOCK_STREAM
            && self.network.tcp.is_in_time_wait(&usage, Time(self.clock.now));
        require(!(is_held && self.takes(Choice::TimeWait)), EADDRINUSE)?;

        self.note_shared_port(socket, address);
        self.take_port(open_file, address)?;
        if socket.kind == SOCK_DGRAM && address.port() != 0 {
            self.note_open_port(Port { is_udp: true, address }, socket.is_public());
        }
        Ok(())
    }

    /// Binds a socket unless it has a port. The port 0 stands for a free one.
    fn take_port(&mut self, open_file: &Rc<OpenFile>, address: SocketAddr) -> Result<()> {
        let socket = open_file.socket()?;
        if socket.inet().port() != 0 {
            return Ok(());
        }

        let rng = &mut Rng::at(self.network.rng.bits());
        let is_used = |binding: Binding| {
            address.port() == 0 && !self.network.may_choose(binding.port)
                || self.has_rival(socket, binding, address.port() != 0)
        };
        let binding = socket.binding_at(address).or_free(rng, &is_used).or(Err(EADDRINUSE))?;

        if socket.kind == SOCK_DGRAM && socket.has(SO_REUSEPORT) {
            socket.role.replace(Role::Udp(self.network.udp.share_port(binding, open_file.id)));
        } else if socket.kind == SOCK_DGRAM {
            self.network.udp.bind_beside_others(binding);
            socket.role.replace(Role::Udp(binding));
        }

        socket.local.replace(SocketAddress::Inet(SocketAddr::new(address.ip(), binding.port)));
        self.hold_port(open_file);
        Ok(())
    }

    fn hold_port(&mut self, open_file: &Rc<OpenFile>) {
        self.network.bound.retain(|bound| bound.strong_count() > 0);
        self.network.bound.push(Rc::downgrade(open_file));
    }

    /// Whether another socket keeps this one from a port.
    fn has_rival(&self, socket: &Socket, binding: Binding, may_share: bool) -> bool {
        let new = Usage { binding, ..socket.usage() };
        self.has_bound(&|other| {
            other.kind == socket.kind
                && !std::ptr::eq(other, socket)
                && other.usage().excludes(&new, may_share)
        })
    }

    pub(super) fn listen(&mut self, fd: Fd, backlog: c_int) -> Result {
        let open_file = self.open_file(fd)?;
        let socket = open_file.socket()?;
        require([SOCK_STREAM, SOCK_SEQPACKET].contains(&socket.kind), EOPNOTSUPP)?;
        let role = match socket.role() {
            role if socket.listens() => role,
            Role::Fresh if socket.family == AF_INET => self.listen_tcp(&open_file)?,
            Role::Fresh if *socket.local.borrow() != SocketAddress::Unix(Vec::new()) => {
                socket.set_peer_process(self.credentials());
                Role::UnixListener(Rc::default())
            }
            _ => return Err(EINVAL),
        };
        socket.backlog.set((backlog as u32).min(LONGEST_BACKLOG) as usize);
        if let Role::TcpListener(binding) = role {
            self.network.tcp.limit_backlog(binding, socket.backlog.get());
        }
        socket.role.replace(role);
        Ok(0)
    }

    /// Takes the next connection of a listening socket, or waits for one; see accept(2).
    pub(super) fn accept(&mut self, fd: Fd, address: ResultBuffer, flags: c_int) -> Result<Fd> {
        let open_file = self.open_file(fd)?;
        require(flags & !FLAGS == 0, EINVAL)?;
        let listener = open_file.socket()?;

        // Take the next connection. Without a free descriptor, it must stay in the queue.
        self.free_descriptor(0)?;
        let next = match listener.role() {
            Role::TcpListener(binding) => self.accept_tcp(binding),
            Role::UnixListener(queue) => self.accept_unix(listener, &queue),
            _ => return Err(if listener.kind == SOCK_DGRAM { EOPNOTSUPP } else { EINVAL }),
        };
        let Some((role, local, peer)) = next else { return self.wait_for(&open_file, 0) };

        // Give the caller the address of the peer.
        let mut written = Ok(0);
        if !address.at.is_null() {
            written = self.write_address(listener, address, Some(&peer));
        }

        // Build the new socket, which inherits the options of the listener.
        let socket = Socket {
            local: local.into(),
            peer: Some(peer).into(),
            options: listener.options.clone(),
            ..Socket::new(listener.domain(), listener.kind, role)
        };
        if let Err(error) = written {
            // The address could not be written, so the connection is lost.
            self.close_socket(&socket);
            return Err(error);
        }
        self.set_timeouts(&socket);
        if let Role::Pair(Stream { reads: Some(pipe), .. }) = socket.role() {
            socket.set_peer_process(pipe.borrow().connector);
        }

        let fd = self.open(Object::Socket(socket), O_RDWR | flags)?;
        if listener.family == AF_INET {
            // The port stays in use after the listener has closed.
            self.hold_port(&self.open_file(fd)?);
        }
        Ok(fd)
    }

    /// Takes the next connection of a Unix listener. Returns its role, its own address and that of its peer.
    fn accept_unix(
        &mut self,
        listener: &Socket,
        queue: &Queue<Stream>,
    ) -> Option<(Role, SocketAddress, SocketAddress)> {
        let (peer, stream) = queue.borrow_mut().entries.pop_front()?;
        self.wake_waiters();
        Some((Role::Pair(stream), listener.local.borrow().clone(), peer))
    }

    pub(super) fn connect(&mut self, fd: Fd, address: Buffer) -> Result {
        let open_file = self.open_file(fd)?;
        let socket = open_file.socket()?;
        if socket.kind == SOCK_DGRAM && self.memory().read(address.at, 2)? == [AF_UNSPEC as u8, 0] {
            return self.set_peer(socket, None);
        }
        match self.read_address(socket, address)? {
            SocketAddress::Inet(to) if to.is_ipv4() && socket.is_only_v6() => Err(ENETUNREACH),
            SocketAddress::Inet(to) if socket.kind == SOCK_DGRAM => {
                self.connect_udp(&open_file, to)
            }
            SocketAddress::Inet(to) => self.connect_tcp(&open_file, to),
            SocketAddress::Unix(name) => self.connect_unix(&open_file, name),
            SocketAddress::Netlink(_) => Ok(0),
        }
    }

    fn unreachable(&mut self, to: SocketAddr) -> Error {
        self.refuse(
            format!("tried to reach {}, which is outside of the simulation", to.ip()),
            ENETUNREACH,
        )
    }

    /// Ends the reading, the writing or both; see shutdown(2).
    pub(super) fn shutdown(&mut self, fd: Fd, how: c_int) -> Result {
        let open_file = self.open_file(fd)?;
        let socket = open_file.socket()?;
        require((SHUT_RD..=SHUT_RDWR).contains(&how), EINVAL)?;
        let reads = how != SHUT_WR;
        let writes = how != SHUT_RD;

        // Mark the socket as shut. A UDP socket without a peer reports an error, but Linux still wakes its readers.
        let stamp = self.wake_waiters();
        let is_connected = self.is_connected(socket);
        if is_connected || socket.kind == SOCK_DGRAM {
            let [had_shut_reads, had_shut_writes] = socket.is_shut.get();
            socket.is_shut.set([had_shut_reads || reads, had_shut_writes || writes]);
            socket.changed.set(stamp);
        }

        // Pass the end on to the peer.
        match socket.role() {
            Role::Pair(stream) => {
                if reads && let Some(pipe) = &stream.reads {
                    pipe.borrow_mut().close(stamp);
                }
                if writes && let Some(pipe) = &stream.writes {
                    pipe.borrow_mut().close(stamp);
                }
            }

            Role::Tcp(id) if is_connected => self.with_connection(id, |connection, wire| {
                if reads {
                    connection.stop_reading(wire);
                }
                if writes {
                    connection.shut_down(wire);
                }
            })?,

            // Close a listener. Programs wake a thread in `accept` in this way.
            _ if socket.listens() && reads => self.close_socket(socket),
            _ => require(socket.family == AF_UNIX || socket.listens() || is_connected, ENOTCONN)?,
        }
        Ok(0)
    }

    fn is_connected(&self, socket: &Socket) -> bool {
        let Role::Tcp(id) = socket.role() else { return socket.peer.borrow().is_some() };
        self.network.tcp.connection(id).is_some_and(|connection| {
            let both_have_closed = connection.closed() == [true; 2] && !socket.is_shut.get()[0];
            connection.ends.peer_id != 0 && connection.error().is_none() && !both_have_closed
        })
    }

    pub(super) fn getsockname(&mut self, fd: Fd, address: ResultBuffer) -> Result {
        let open_file = self.open_file(fd)?;
        self.write_address(open_file.socket()?, address, Some(&open_file.socket()?.local.borrow()))
    }

    pub(super) fn getpeername(&mut self, fd: Fd, address: ResultBuffer) -> Result {
        let open_file = self.open_file(fd)?;
        require(self.is_connected(open_file.socket()?), ENOTCONN)?;
        self.write_address(open_file.socket()?, address, open_file.socket()?.peer.borrow().as_ref())
    }

    pub(super) fn socket_ioctl(&mut self, socket: &Socket, request: Ioctl, at: Address) -> Result {
        socket.was_measured.update(|before| before || request == FIONREAD);
        let count = match (request, socket.role()) {
            (FIONREAD, Role::Tcp(id)) => {
                self.network.tcp.connection(id).map(|connection| connection.available())
            }
            (FIONREAD, Role::Pair(stream)) => stream.reads.map(|pipe| pipe.borrow().bytes.len()),
            (FIONREAD, _) if socket.listens() => return Err(EINVAL),
            (FIONREAD, _) => self.next_datagram(socket, true).map(|(_, bytes)| bytes.len()),
            (TIOCOUTQ, Role::Tcp(id)) => {
                self.network.tcp.connection(id).map(|connection| connection.queued())
            }
            (TIOCOUTQ, _) => None,
            _ => return self.interface_ioctl(request, at),
        };
        self.memory().write(at, &(count.unwrap_or(0) as u32).to_le_bytes()).map(|()| 0)
    }
}

//! A socket of a guest: its state, its events and its end.

use super::Kernel;
use super::descriptor::OpenFile;
use super::pipe::{Credentials, Stream};
use crate::abi::*;
use sim_core::sorted::VecMap;
use sockets::ports::Usage;
use sockets::tcp::{Connection, SocketId};
use sockets::{Binding, Scope};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::rc::Rc;

#[derive(Clone, PartialEq, Eq)]
pub enum SocketAddress {
    /// An IPv4 address has its own form, even for an IPv6 socket.
    Inet(SocketAddr),
    /// A path, or a zero byte and an abstract name. It is empty for a socket without a name.
    Unix(Vec<u8>),
    Netlink(u32),
}

/// What waits for a socket. Several references share it.
pub type Queue<T> = Rc<RefCell<Arrivals<T>>>;

/// The connections or datagrams that have arrived at a socket.
#[derive(Clone)]
pub struct Arrivals<T> {
    /// Each one with its sender.
    pub entries: VecDeque<(SocketAddress, T)>,
    /// The stamp of the last arrival.
    pub stamp: u64,
}

impl<T> Default for Arrivals<T> {
    fn default() -> Self {
        Arrivals { entries: VecDeque::new(), stamp: 0 }
    }
}

#[derive(Clone)]
pub enum Role {
    /// It neither listens nor has a peer.
    Fresh,
    TcpListener(Binding),
    Tcp(SocketId),
    Udp(Binding),
    UnixListener(Queue<Stream>),
    /// A Unix socket with a connection.
    Pair(Stream),
    /// A Unix socket for datagrams, or one of netlink(7).
    Mailbox(Queue<(Vec<u8>, Credentials)>),
}

#[derive(Clone)]
pub struct Socket {
    /// It is `AF_INET` for IPv6, too.
    pub family: c_int,
    pub is_v6: bool,
    pub kind: c_int,
    pub role: RefCell<Role>,
    pub local: RefCell<SocketAddress>,
    pub peer: RefCell<Option<SocketAddress>>,
    /// The values of `setsockopt`, by level and name.
    pub options: RefCell<VecMap<(c_int, c_int), [u64; 2]>>,
    /// Whether no `connect` has reported the result of its attempt yet.
    pub is_connecting: Cell<bool>,
    /// Whether its last datagram went to a closed port of this machine.
    pub is_refused: Cell<bool>,
    /// Whether `shutdown` has ended its reading, and its writing.
    pub is_shut: Cell<[bool; 2]>,
    /// The stamp of its last shutdown or refusal.
    pub changed: Cell<u64>,
    /// Whether the program has ever looked at bytes without reading them.
    pub was_measured: Cell<bool>,
    /// The argument of `listen`. One connection more than this can wait.
    pub backlog: Cell<usize>,
    /// The process that has sent what it last received, for `SO_PASSCRED`.
    pub last_sender: Cell<Credentials>,
}

pub fn as_v6(ip: IpAddr) -> Ipv6Addr {
    match ip {
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    }
}

const ANYWHERE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);
const ANYWHERE_V6: SocketAddr = SocketAddr::new(IpAddr::V6(Ipv6Addr::UNSPECIFIED), 0);

impl Socket {
    pub fn new(family: c_int, kind: c_int, role: Role) -> Socket {
        let local = RefCell::new(match family {
            AF_INET => SocketAddress::Inet(ANYWHERE),
            AF_INET6 => SocketAddress::Inet(ANYWHERE_V6),
            AF_UNIX => SocketAddress::Unix(Vec::new()),
            _ => SocketAddress::Netlink(0),
        });
        Socket {
            family: if family == AF_INET6 { AF_INET } else { family },
            is_v6: family == AF_INET6,
            kind,
            role: role.into(),
            local,
            peer: RefCell::default(),
            options: RefCell::default(),
            is_connecting: Cell::new(false),
            is_refused: Cell::new(false),
            is_shut: Cell::new([false; 2]),
            changed: Cell::new(0),
            was_measured: Cell::new(false),
            backlog: Cell::new(0),
            last_sender: Cell::default(),
        }
    }

    #[inline(never)]
    pub fn role(&self) -> Role {
        self.role.borrow().clone()
    }

    pub fn listens(&self) -> bool {
        matches!(*self.role.borrow(), Role::TcpListener(_) | Role::UnixListener(_))
    }

    /// The family that the program sees.
    pub fn domain(&self) -> c_int {
        if self.is_v6 { AF_INET6 } else { self.family }
    }

    pub fn anywhere(&self) -> SocketAddr {
        if self.is_v6 { ANYWHERE_V6 } else { ANYWHERE }
    }

    pub fn is_only_v6(&self) -> bool {
        self.option(SOL_IPV6, IPV6_V6ONLY)[0] != 0
    }

    /// `::1` is the only IPv6 address of a machine.
    pub fn binding_at(&self, address: SocketAddr) -> Binding {
        let scope = match address.ip() {
            IpAddr::V6(_) if self.is_only_v6() => Scope::of(Ipv6Addr::LOCALHOST.into()),
            IpAddr::V4(ip) if ip.is_loopback() => Scope::Loopback,
            ip => Scope::of(ip),
        };
        Binding { port: address.port(), scope }
    }

    /// Whether other machines can reach its address.
    pub fn is_public(&self) -> bool {
        !self.inet().ip().is_loopback() && !self.is_only_v6()
    }

    /// Its own IP address and port.
    pub fn inet(&self) -> SocketAddr {
        if let SocketAddress::Inet(address) = *self.local.borrow() { address } else { ANYWHERE }
    }

    /// The value that an option was set to, or else zeros.
    #[inline(never)]
    pub fn option(&self, level: c_int, name: c_int) -> [u64; 2] {
        self.options.borrow().get(&(level, name)).copied().unwrap_or_default()
    }

    pub fn usage(&self) -> Usage {
        Usage {
            binding: self.binding_at(self.inet()),
            reuses_address: self.has(SO_REUSEADDR),
            reuses_port: self.has(SO_REUSEPORT),
            listens: self.listens(),
        }
    }

    /// Whether it lingers, but for no time.
    pub fn resets_at_close(&self) -> bool {
        matches!(self.option(SOL_SOCKET, SO_LINGER)[0], 1..=0xffff_ffff)
    }

    pub fn has(&self, name: c_int) -> bool {
        self.option(SOL_SOCKET, name)[0] != 0
    }
}

fn when(is: bool, events: c_short) -> c_short {
    if is { events } else { 0 }
}

fn events_of(connection: &Connection) -> c_short {
    let cannot_write = connection.error().is_some() || connection.closed()[1];
    when(connection.available() > 0, POLLIN)
        | when(connection.has_ended(), POLLIN | POLLRDHUP)
        | when(connection.ends.peer_id != 0 && connection.is_writable() || cannot_write, POLLOUT)
        | when(connection.is_hung_up(), POLLHUP)
        | when(connection.has_new_error(), POLLERR)
}

impl Kernel {
    /// Returns the events of poll(2), and the stamps of the last change for a reader and for a writer.
    pub(super) fn readiness(&self, socket: &Socket) -> (c_short, [u64; 2]) {
        let tcp = &self.network.tcp;
        let udp = &self.network.udp;

        // A socket with a queue is readable while that has entries. Unless it listens, it is always writable.
        let always = when(!socket.listens(), POLLOUT) | when(socket.is_refused.get(), POLLERR);
        let of_queue = |length: usize, stamp| (always | when(length > 0, POLLIN), [stamp, 0]);

        let found = match &*socket.role.borrow() {
            Role::Fresh => None,
            Role::TcpListener(at) => tcp
                .listener(*at)
                .map(|listener| of_queue(listener.backlog.len(), listener.waiters.stamp)),
            Role::Tcp(id) => {
                tcp.connection(*id).map(|connection| (events_of(connection), connection.stamps()))
            }
            Role::Udp(at) => {
                udp.get(*at).map(|bound| of_queue(bound.waiting.len(), bound.readers.stamp))
            }
            Role::UnixListener(queue) => {
                let queue = queue.borrow();
                Some(of_queue(queue.entries.len(), queue.stamp))
            }
            Role::Mailbox(queue) => {
                let queue = queue.borrow();
                Some(of_queue(queue.entries.len(), queue.stamp))
            }
            Role::Pair(stream) => Some((stream.events(), stream.stamps())),
        };

        // A stream without a connection counts as hung up.
        let (events, stamps) =
            found.unwrap_or((POLLOUT | when(socket.kind != SOCK_DGRAM, POLLHUP), [0; 2]));

        // For datagrams, `shutdown` has no connection to end, so add its events here.
        let [shut_reads, shut_writes] =
            if socket.kind == SOCK_DGRAM { socket.is_shut.get() } else { [false; 2] };
        let ended = when(shut_reads, POLLIN | POLLRDHUP) | when(shut_reads && shut_writes, POLLHUP);
        (events | ended, stamps.map(|stamp| stamp.max(socket.changed.get())))
    }

    /// The error that no call has reported yet.
    pub fn take_error(&self, socket: &Socket) -> Option<Error> {
        let Role::Tcp(id) = socket.role() else {
            return socket.is_refused.take().then_some(ECONNREFUSED);
        };
        Some(match self.network.tcp.connection(id)?.take_error()? {
            ErrorKind::ConnectionRefused => ECONNREFUSED,
            ErrorKind::TimedOut => ETIMEDOUT,
            ErrorKind::BrokenPipe => EPIPE,
            _ => ECONNRESET,
        })
    }

    /// Whether one of the sockets that have taken a port fits.
    pub fn has_bound(&self, fits: &dyn Fn(&Socket) -> bool) -> bool {
        let fits = |file: Rc<OpenFile>| file.socket().is_ok_and(fits);
        self.network.bound.iter().filter_map(|holder| holder.upgrade()).any(fits)
    }

    /// Ends its connection, or its listening.
    pub fn close_socket(&mut self, socket: &Socket) {
        self.wake_waiters();
        match socket.role.replace(Role::Fresh) {
            // With `SO_REUSEADDR`, several sockets share one queue.
            Role::Udp(at)
                if self.has_bound(&|other| matches!(other.role(), Role::Udp(its) if its == at)) => {
            }

            Role::TcpListener(at) => {
                self.on_wire(|network, wire| network.tcp.stop_listening(at, wire));
                self.free_closed_ports();
            }
            Role::Udp(at) => {
                self.network.udp.close(at);
                self.free_closed_ports();
            }
            Role::Tcp(id) => self.on_wire(|network, wire| {
                network.tcp.close(id, socket.usage(), socket.resets_at_close(), wire)
            }),
            Role::UnixListener(queue) => {
                for (_, stream) in queue.take().entries {
                    self.close_pair(&stream);
                    stream.reads.iter().for_each(|pipe| pipe.borrow_mut().is_reset = true);
                }
            }
            Role::Pair(stream) => self.close_pair(&stream),
            Role::Fresh | Role::Mailbox(_) => {}
        }
    }

    /// Closes one end of a Unix connection, and the descriptors that it has not received.
    fn close_pair(&mut self, stream: &Stream) {
        stream.close(self.wake_waiters());
        let unread =
            stream.reads.iter().flat_map(|pipe| std::mem::take(&mut pipe.borrow_mut().passed));
        unread.for_each(|(_, open_file)| self.release_open_file(0, open_file));
    }
}

//! The options of socket(7), ip(7) and tcp(7). All are stored. Those for timeouts, lingering, sending, credentials
//! and the reuse of ports have an effect; the others tune what the simulation does not have.

use crate::abi::*;
use crate::calls::time::Unit;
use crate::kernel::pipe::{Credentials, SOCKET_CAPACITY};
use crate::kernel::socket::{Role, Socket};
use crate::kernel::{Kernel, Result, require};
use crate::real::words;
use sim_core::Span;
use sockets::tcp::{Keepalive, Timeouts};

type Name = (c_int, c_int);

/// How long Linux repeats a segment, with the default of `tcp_retries2`.
const PATIENCE: Span = Span::secs(924);
/// No level has an option with a higher number.
const LAST_NAME: c_int = 127;

/// The options that ask for control data which never comes. `IP_RECVERR` is left out, because each lookup of a name
/// sets it.
const UNANSWERED: &[(Name, &str)] = &[
    ((SOL_SOCKET, SO_TIMESTAMP), "SO_TIMESTAMP"),
    ((SOL_SOCKET, SO_TIMESTAMPNS), "SO_TIMESTAMPNS"),
    ((SOL_SOCKET, SO_TIMESTAMPING), "SO_TIMESTAMPING"),
    ((SOL_SOCKET, SO_PASSSEC), "SO_PASSSEC"),
    ((SOL_SOCKET, SO_RXQ_OVFL), "SO_RXQ_OVFL"),
    ((SOL_IP, IP_PKTINFO), "IP_PKTINFO"),
    ((SOL_IP, IP_RECVTTL), "IP_RECVTTL"),
    ((SOL_IP, IP_RECVTOS), "IP_RECVTOS"),
    ((SOL_IP, IP_RECVOPTS), "IP_RECVOPTS"),
    ((SOL_IP, IP_RECVORIGDSTADDR), "IP_RECVORIGDSTADDR"),
    ((SOL_IPV6, IPV6_RECVPKTINFO), "IPV6_RECVPKTINFO"),
    ((SOL_IPV6, IPV6_RECVHOPLIMIT), "IPV6_RECVHOPLIMIT"),
    ((SOL_IPV6, IPV6_RECVTCLASS), "IPV6_RECVTCLASS"),
    ((SOL_IPV6, IPV6_RECVORIGDSTADDR), "IPV6_RECVORIGDSTADDR"),
];

/// The size of an option, if the socket has it.
fn size(socket: &Socket, name: Name) -> Result<usize> {
    match name {
        (SOL_SOCKET, SO_RCVTIMEO | SO_SNDTIMEO) => Ok(size_of::<timeval>()),
        (SOL_SOCKET, SO_LINGER) => Ok(size_of::<linger>()),
        (SOL_SOCKET, SO_PEERCRED) => Ok(size_of::<ucred>()),
        // Programs would wait for the effects of these.
        (SOL_SOCKET, SO_ZEROCOPY) | (SOL_UDP, _) | (SOL_TCP, TCP_INQ | TCP_ULP) => Err(ENOPROTOOPT),
        (SOL_SOCKET, 1..=LAST_NAME) => Ok(4),
        (level, _) if level != SOL_SOCKET && socket.family == AF_UNIX => Err(EOPNOTSUPP),
        (SOL_IPV6, 1..=LAST_NAME) if socket.is_v6 => Ok(4),
        (SOL_IP, IP_OPTIONS) => Ok(0),
        (SOL_TCP, _) if socket.kind != SOCK_STREAM => Err(ENOPROTOOPT),
        (SOL_TCP, TCP_INFO) => Ok(104),
        (SOL_IP | SOL_TCP | SOL_NETLINK, 1..=LAST_NAME) => Ok(4),
        _ => Err(ENOPROTOOPT),
    }
}

/// The first 16 bytes of an option, as a socket stores them.
fn stored(bytes: &[u8]) -> [u64; 2] {
    let byte = |at: usize| bytes.get(at).copied().unwrap_or(0);
    [0, 8].map(|start| u64::from_le_bytes(std::array::from_fn(|at| byte(start + at))))
}

fn value(socket: &Socket, name: Name) -> [u64; 2] {
    let usual = match name {
        (SOL_SOCKET, SO_SNDBUF | SO_RCVBUF) => SOCKET_CAPACITY as u64,
        (SOL_SOCKET, SO_RCVLOWAT | SO_SNDLOWAT) => 1,
        // Without a peer there is no user. Zeros would mean root.
        (SOL_SOCKET, SO_PEERCRED) if !socket.has(SO_PEERCRED) => {
            return stored(&encode!(ucred { uid: u32::MAX, gid: u32::MAX }));
        }
        (SOL_IP, IP_TTL) => 64,
        (SOL_TCP, TCP_KEEPIDLE) => 7_200,
        (SOL_TCP, TCP_KEEPINTVL) => 75,
        (SOL_TCP, TCP_KEEPCNT) => 9,
        (SOL_TCP, TCP_MAXSEG) => 1_448,
        _ => 0,
    };
    socket.options.borrow().get(&name).copied().unwrap_or([usual, 0])
}

impl Socket {
    /// Sets what `SO_PEERCRED` reports. As on Linux, a listener stores its own process for its clients.
    pub(super) fn set_peer_process(&self, (pid, [user, group]): Credentials) {
        self.options.borrow_mut().insert(
            (SOL_SOCKET, SO_PEERCRED),
            stored(&encode!(ucred { pid: pid, uid: user, gid: group })),
        );
    }

    /// The time of `SO_RCVTIMEO` or `SO_SNDTIMEO`.
    pub fn timeout(&self, name: c_int) -> Option<u64> {
        let [seconds, micros] = self.option(SOL_SOCKET, name);
        Unit::Micro.nanoseconds(seconds as i64, micros as i64).ok().filter(|time| *time > 0)
    }
}

impl Kernel {
    /// The current process, with its user and its group.
    pub(super) fn credentials(&mut self) -> Credentials {
        (self.pid(), self.process().user.effective())
    }

    /// The same with its real ids, which messages carry.
    pub fn real_credentials(&mut self) -> Credentials {
        let [users, groups] = self.process().user.ids;
        (self.pid(), [users[0], groups[0]])
    }

    /// Checks the value of an option, stores it, and applies it to the socket's connection.
    pub fn setsockopt(&mut self, fd: Fd, name: Name, at: Address, length: c_int) -> Result {
        let open_file = self.open_file(fd)?;
        let socket = open_file.socket()?;

        // Read the value, which has at most two numbers. Only the options of IP may be shorter than their size.
        let (level, _) = name;
        let size = size(socket, name)?;
        let min_length = if level == SOL_IP { 0 } else { size as c_int };
        require(length >= min_length, EINVAL)?;
        let [first, second] = stored(&self.memory().read(at, size.min(length as usize))?);
        let first = self.check_option(socket, name, [first, second])?;

        // Report an option that asks for control data, because the program would wait for it in vain.
        if first != 0
            && let Some((_, option)) = UNANSWERED.iter().find(|(known, _)| *known == name)
        {
            self.report(format!("set `{option}`, whose control data is not simulated"));
        }

        // Store the value, and apply it to the connection.
        socket.options.borrow_mut().insert(name, [first, second]);
        self.set_timeouts(socket);
        self.tune(socket, 0, 0);
        let enables_quick_acks = name == (SOL_TCP, TCP_QUICKACK) && first != 0;
        if enables_quick_acks && let Role::Tcp(id) = socket.role() {
            self.with_connection(id, |connection, wire| connection.acknowledge_quickly(wire))?;
        }
        Ok(0)
    }

    /// Checks the value of an option. Returns its first number, rounded as Linux does.
    fn check_option(
        &mut self,
        socket: &Socket,
        name: Name,
        [first, second]: [u64; 2],
    ) -> Result<u64> {
        match name {
            // These options can only be read.
            (
                SOL_SOCKET,
                SO_TYPE | SO_DOMAIN | SO_PROTOCOL | SO_ERROR | SO_ACCEPTCONN | SO_PEERCRED,
            ) => Err(ENOPROTOOPT),

            // Limit and double the size of a buffer, and turn a switch into 0 or 1.
            (SOL_SOCKET, SO_SNDBUF | SO_RCVBUF) => {
                Ok(2 * first.clamp(2_304, SOCKET_CAPACITY as u64))
            }
            (SOL_SOCKET, SO_BROADCAST | SO_KEEPALIVE | SO_REUSEADDR | SO_REUSEPORT)
            | (SOL_TCP, TCP_NODELAY) => Ok(first.min(1)),

            // Refuse the values that Linux refuses. The second number of a timeout is its microseconds.
            (SOL_SOCKET, SO_RCVTIMEO | SO_SNDTIMEO) if second >= 1_000_000 => Err(EDOM),
            (SOL_TCP, TCP_KEEPIDLE | TCP_KEEPINTVL) if !(1..32_768).contains(&first) => Err(EINVAL),
            (SOL_TCP, TCP_KEEPCNT) if !(1..128).contains(&first) => Err(EINVAL),
            (SOL_TCP, TCP_USER_TIMEOUT) if (first as c_int) < 0 => Err(EINVAL),
            (SOL_IPV6, IPV6_V6ONLY) if socket.inet().port() != 0 => Err(EINVAL),
            (SOL_IP, IP_ADD_MEMBERSHIP) | (SOL_IPV6, IPV6_ADD_MEMBERSHIP) => {
                Err(self.not_simulated("setsockopt(IP_ADD_MEMBERSHIP)"))
            }
            _ => Ok(first),
        }
    }

    /// Writes the value of an option, as far as it fits into the buffer.
    pub fn getsockopt(&mut self, fd: Fd, name: Name, at: Address, length_at: Address) -> Result {
        /// The states of TCP.
        const ESTABLISHED: c_int = 1;
        const CLOSED: c_int = 7;
        const LISTENING: c_int = 10;

        let open_file = self.open_file(fd)?;
        let socket = open_file.socket()?;

        // Some options describe the state of the socket. The others have the value that was set, or their default.
        let number = |number: c_int| [number as u64, 0];
        let length = self.room_at(length_at)?.min(size(socket, name)?);
        let option = match name {
            (SOL_SOCKET, SO_TYPE) => number(socket.kind),
            (SOL_SOCKET, SO_DOMAIN) => number(socket.domain()),
            (SOL_SOCKET, SO_PROTOCOL) if socket.family == AF_INET => {
                number(if socket.kind == SOCK_STREAM { IPPROTO_TCP } else { IPPROTO_UDP })
            }
            (SOL_SOCKET, SO_ACCEPTCONN) => number(socket.listens().into()),
            (SOL_SOCKET, SO_ERROR) => {
                number(self.take_error(socket).and_then(Error::number).unwrap_or(0))
            }
            // Of `struct tcp_info`, only the first field is simulated: the state.
            (SOL_TCP, TCP_INFO) if socket.listens() => number(LISTENING),
            (SOL_TCP, TCP_INFO) => {
                number(if self.is_connected(socket) { ESTABLISHED } else { CLOSED })
            }
            (SOL_SOCKET, SO_SNDBUF) => match self.small_buffer(socket, SOCKET_CAPACITY) {
                Some(size) => [size as u64, 0],
                None => value(socket, name),
            },
            _ => value(socket, name),
        };

        // Write the value, and then its length.
        let mut bytes = words(&option);
        bytes.resize(length, 0);
        self.memory().write(at, &bytes)?;
        self.memory().write(length_at, &(length as u32).to_le_bytes()).map(|()| 0)
    }

    /// Gives a connection the timeouts of its socket.
    pub(super) fn set_timeouts(&mut self, socket: &Socket) {
        let Role::Tcp(id) = socket.role() else { return };
        let [own, idle, interval, count] =
            [TCP_USER_TIMEOUT, TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT]
                .map(|name| value(socket, (SOL_TCP, name))[0]);
        let own = (own > 0).then(|| Span::millis(own));
        let idle = Span::secs(idle);
        // `TCP_USER_TIMEOUT` replaces the number of probes.
        let patience = own.map_or(Span::secs(interval * count), |own| {
            Span(own.0.saturating_sub(idle.0)).max(Span::secs(interval))
        });
        let keepalive = socket.has(SO_KEEPALIVE).then_some(Keepalive { idle, patience });
        let _ = self.with_connection(id, |connection, _| {
            connection.timeouts = Timeouts { patience: own.unwrap_or(PATIENCE), keepalive }
        });
    }
}

//! Pairs of Unix sockets, with which runtimes wake their own threads. A guest never gets a real socket.

use super::transfer::Buffers;
use crate::kernel::descriptor::{Description, Object};
use crate::kernel::pipe::{Pipe, SOCKET_CAPACITY, Stream};
use crate::kernel::{Kernel, Result, require};
use libc::*;

const FLAGS: c_int = SOCK_CLOEXEC | SOCK_NONBLOCK;

/// The places of fields in a `msghdr`.
const NAME_LENGTH: u64 = 8;
const CONTROL_LENGTH: u64 = 40;

fn connected(description: &Description) -> Result<&Stream> {
    match &description.object {
        Object::Stream(stream) if stream.is_socket() => Ok(stream),
        Object::Unconnected => Err(ENOTCONN),
        _ => Err(ENOTSOCK),
    }
}

impl Kernel {
    pub(super) fn socket(&mut self, family: c_int, kind: c_int) -> Result {
        match family {
            // The C library first asks a daemon for users and hosts.
            AF_UNIX => self.open(Object::Unconnected, O_RDWR | kind & FLAGS),
            _ => Err(self.not_simulated("socket")),
        }
    }

    pub(super) fn connect(&mut self, fd: u64) -> Result {
        let description = self.description(fd)?;
        Err(connected(&description)
            .map_or_else(|error| if error == ENOTCONN { ENOENT } else { error }, |_| EISCONN))
    }

    pub(super) fn socketpair(&mut self, [family, kind, protocol]: [c_int; 3], at: u64) -> Result {
        require([SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET].contains(&(kind & !FLAGS)), EINVAL)?;
        require(family == AF_UNIX, EOPNOTSUPP)?;
        require([0, PF_UNIX].contains(&protocol), EPROTONOSUPPORT)?;
        let [there, back] =
            [(); 2].map(|()| Some(Pipe::new(SOCKET_CAPACITY, kind & !FLAGS != SOCK_STREAM)));
        let ends = [
            Stream { reads: back.clone(), writes: there.clone() },
            Stream { reads: there, writes: back },
        ];
        self.open_pair(at, ends.map(|end| (end, O_RDWR | kind & FLAGS)))
    }

    pub(super) fn shutdown(&mut self, fd: u64, how: c_int) -> Result {
        let description = self.description(fd)?;
        let Stream { reads, writes } = connected(&description)?;
        require((SHUT_RD..=SHUT_RDWR).contains(&how), EINVAL)?;
        let stamp = self.stir();
        let pipes =
            reads.iter().filter(|_| how != SHUT_WR).chain(writes.iter().filter(|_| how != SHUT_RD));
        pipes.for_each(|pipe| pipe.borrow_mut().close(stamp));
        Ok(0)
    }

    /// The ends of a pair have no name.
    pub(super) fn socket_name(&mut self, fd: u64, at: u64, length_at: u64) -> Result {
        connected(&*self.description(fd)?)?;
        self.write_with_length(at, length_at, &(AF_UNIX as u16).to_le_bytes())
    }

    pub(super) fn getsockopt(
        &mut self,
        fd: u64,
        option: (c_int, c_int),
        at: u64,
        length_at: u64,
    ) -> Result {
        let description = self.description(fd)?;
        let has_messages =
            connected(&description)?.reads.as_ref().is_some_and(|it| it.borrow().lengths.is_some());
        let value = match option {
            (SOL_SOCKET, SO_TYPE) if has_messages => SOCK_SEQPACKET,
            (SOL_SOCKET, SO_TYPE) => SOCK_STREAM,
            (SOL_SOCKET, SO_DOMAIN) => AF_UNIX,
            (SOL_SOCKET, SO_ERROR) => 0,
            (SOL_SOCKET, SO_SNDBUF | SO_RCVBUF) => SOCKET_CAPACITY as c_int,
            _ => return Err(self.not_simulated("getsockopt")),
        };
        self.write_with_length(at, length_at, &value.to_le_bytes())
    }

    fn write_with_length(&self, at: u64, length_at: u64, bytes: &[u8]) -> Result {
        let room = usize::try_from(self.memory().int(length_at)? as i32).or(Err(EINVAL))?;
        self.memory().write(at, &bytes[..room.min(bytes.len())])?;
        self.memory().write(length_at, &(bytes.len() as u32).to_le_bytes()).map(|()| 0)
    }

    pub(super) fn send(&mut self, fd: u64, buffers: Buffers, flags: c_int) -> Result {
        let description = self.description(fd)?;
        self.write_stream(
            &description,
            connected(&description)?,
            &buffers.parts(self.memory())?,
            flags,
        )
    }

    fn receive(&mut self, fd: u64, buffers: Buffers, flags: c_int) -> Result<(i64, bool)> {
        let description = self.description(fd)?;
        self.read_stream(
            &description,
            connected(&description)?,
            &buffers.parts(self.memory())?,
            flags,
        )
    }

    pub(super) fn recvfrom(
        &mut self,
        fd: u64,
        buffers: Buffers,
        flags: c_int,
        length_at: u64,
    ) -> Result {
        let (count, _) = self.receive(fd, buffers, flags)?;
        self.memory().write_if_asked(length_at, &[0; 4]).map(|()| count)
    }

    /// The buffers of a `msghdr`, and the length of its control data.
    fn header(&self, fd: u64, at: u64) -> Result<(Buffers, u64)> {
        connected(&*self.description(fd)?)?;
        let [_, _, list, count, _, control, _] = self.memory().words(at)?;
        require(count <= UIO_MAXIOV as u64, EMSGSIZE)
            .map(|()| (Buffers::List(list, count), control))
    }

    pub(super) fn sendmsg(&mut self, fd: u64, at: u64, flags: c_int) -> Result {
        match self.header(fd, at)? {
            (buffers, 0) => self.send(fd, buffers, flags),
            _ => Err(self.not_simulated("sendmsg(SCM_RIGHTS)")),
        }
    }

    pub(super) fn recvmsg(&mut self, fd: u64, at: u64, flags: c_int) -> Result {
        let (count, is_cut) = self.receive(fd, self.header(fd, at)?.0, flags)?;
        let flags = if is_cut { MSG_TRUNC } else { 0 };
        self.memory().write(at + NAME_LENGTH, &[0; 4])?;
        self.memory()
            .write(at + CONTROL_LENGTH, &[&[0; 8][..], &flags.to_le_bytes()].concat())
            .map(|()| count)
    }
}

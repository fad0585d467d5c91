//! `send`, `recv` and their variants.

use crate::abi::*;
use crate::calls::transfer::{Buffers, Parts};
use crate::kernel::descriptor::OpenFile;
use crate::kernel::pipe::{SOCKET_CAPACITY, Stream};
use crate::kernel::socket::{Role, Socket, SocketAddress};
use crate::kernel::{Kernel, Result, require};
use crate::real::Memory;
use std::mem::offset_of;
use std::rc::Rc;

/// The places of fields in a `msghdr`.
const NAME_LENGTH: u64 = offset_of!(msghdr, msg_namelen) as u64;
const CONTROL_LENGTH: u64 = offset_of!(msghdr, msg_controllen) as u64;

/// What a `msghdr` points to.
pub struct Header {
    name: Buffer,
    pub buffers: Buffers,
    control: Buffer,
}

impl Header {
    pub fn read(memory: Memory, at: Address) -> Result<Header> {
        let bytes = memory.read_struct::<msghdr>(at)?;
        let count = field!(bytes, msghdr.msg_iovlen) as u64;
        require(count <= UIO_MAXIOV as u64, EMSGSIZE)?;
        Ok(Header {
            name: Buffer {
                at: field!(bytes, msghdr.msg_name),
                length: field!(bytes, msghdr.msg_namelen).into(),
            },
            buffers: Buffers::List(field!(bytes, msghdr.msg_iov), count),
            control: Buffer {
                at: field!(bytes, msghdr.msg_control),
                length: field!(bytes, msghdr.msg_controllen) as u64,
            },
        })
    }
}

/// The number of bytes, whether the message had more, and its sender if it has a name.
type Received = (i64, bool, Option<SocketAddress>);

impl Kernel {
    /// `to` is the place and the length of an address.
    pub fn sendto(&mut self, fd: Fd, buffers: Buffers, flags: c_int, to: Buffer) -> Result {
        let open_file = self.open_file(fd)?;
        open_file.socket()?;
        self.send(&open_file, &buffers.parts(self.memory())?, flags, to)
    }

    /// Sends bytes over a connection, or one datagram. `to` is the address of the call, if it has one.
    pub fn send(
        &mut self,
        open_file: &Rc<OpenFile>,
        parts: &Parts,
        flags: c_int,
        to: Buffer,
    ) -> Result {
        let socket = open_file.socket()?;
        if flags & MSG_OOB != 0 {
            return Err(self.not_simulated("send(MSG_OOB)"));
        }
        require(flags & MSG_FASTOPEN == 0, EOPNOTSUPP)?;

        // A connection has its own way to write. A datagram goes to the address of the call, or else to the socket's
        // peer.
        let has_address = !to.at.is_null() && to.length as u32 != 0;
        let to = match (socket.role(), socket.family, socket.kind) {
            (Role::Tcp(id), ..) => return self.write_tcp(open_file, id, parts, flags),
            (Role::Pair(stream), ..) => {
                return self.write_stream(open_file, &stream, parts, flags);
            }
            (_, AF_NETLINK, _) => SocketAddress::Netlink(0),
            (_, AF_INET, SOCK_STREAM) => return Err(self.broken_pipe(flags)),
            (_, _, SOCK_DGRAM) if has_address => self.read_address(socket, to)?,
            (_, AF_INET, _) => socket.peer.borrow().clone().ok_or(EDESTADDRREQ)?,
            _ => socket.peer.borrow().clone().ok_or(ENOTCONN)?,
        };

        // A datagram is sent whole, or not at all.
        require(parts.length() < SOCKET_CAPACITY, EMSGSIZE)?;
        let [_, is_shut_for_writing] = socket.is_shut.get();
        require(!is_shut_for_writing, EPIPE)?;
        let bytes = parts.gather(0, parts.length())?;
        require(bytes.len() == parts.length(), EFAULT)?;

        match to {
            SocketAddress::Inet(to) => self.send_udp(open_file, to, &bytes)?,
            SocketAddress::Unix(to) => self.send_unix(open_file, &to, &bytes, flags)?,
            SocketAddress::Netlink(_) => self.answer_netlink(socket, &bytes),
        }
        Ok(bytes.len() as i64)
    }

    pub(super) fn next_datagram(
        &mut self,
        socket: &Socket,
        peeks: bool,
    ) -> Option<(SocketAddress, Vec<u8>)> {
        match socket.role() {
            Role::Udp(binding) => {
                let waiting = &mut self.network.udp.socket(binding).ok()?.waiting;
                let (from, datagram) =
                    if peeks { waiting.front().cloned() } else { waiting.pop_front() }?;
                Some((SocketAddress::Inet(datagram.sender(from)), datagram.bytes.0.to_vec()))
            }

            Role::Mailbox(queue) => {
                let waiting = &mut queue.borrow_mut().entries;
                let (from, (bytes, sender)) = match peeks {
                    true => waiting.front().cloned(),
                    false => waiting.pop_front().inspect(|_| _ = self.wake_waiters()),
                }?;
                socket.last_sender.set(sender);
                Some((from, bytes))
            }
            _ => None,
        }
    }

    /// Reads from a connection, or takes one datagram. Returns the length, whether bytes were cut off, and the sender.
    fn receive(
        &mut self,
        open_file: &OpenFile,
        buffers: Buffers,
        flags: c_int,
    ) -> Result<Received> {
        let socket = open_file.socket()?;
        let parts = &buffers.parts(self.memory())?;
        require(flags & MSG_ERRQUEUE == 0, EAGAIN)?;
        require(flags & MSG_OOB == 0, EINVAL)?;

        // Read from a connection in its own way. Only a datagram has a sender.
        let waits_for_all = flags & (MSG_WAITALL | MSG_PEEK) == MSG_WAITALL;
        let (count, is_cut) = match (socket.role(), socket.family, socket.kind) {
            (Role::Tcp(id), ..) => (self.read_tcp(open_file, id, parts, flags)?, false),
            (Role::Pair(stream), _, SOCK_STREAM) if waits_for_all => {
                (self.read_whole(open_file, &stream, parts, flags)?, false)
            }
            (Role::Pair(stream), ..) => self.read_stream(open_file, &stream, parts, flags)?,
            (_, AF_UNIX, SOCK_STREAM) => return Err(EINVAL),
            (.., SOCK_STREAM | SOCK_SEQPACKET) => return Err(ENOTCONN),
            _ => return self.receive_datagram(open_file, socket, parts, flags),
        };
        Ok((count, is_cut, None))
    }

    /// Takes one datagram, unless the socket has a pending error to report.
    fn receive_datagram(
        &mut self,
        open_file: &OpenFile,
        socket: &Socket,
        parts: &Parts,
        flags: c_int,
    ) -> Result<Received> {
        if let Some(error) = self.take_error(socket) {
            return Err(error);
        }

        // Without a datagram, wait for one. After `shutdown`, a blocking call returns 0 instead.
        let Some((from, bytes)) = self.next_datagram(socket, flags & MSG_PEEK != 0) else {
            let [is_shut_for_reading, _] = socket.is_shut.get();
            let blocks = !open_file.has(O_NONBLOCK) && flags & MSG_DONTWAIT == 0;
            if is_shut_for_reading && blocks {
                return Ok((0, false, None));
            }
            return self.wait_for(open_file, flags);
        };

        // Copy what fits, and drop the rest. With `MSG_TRUNC`, the call still returns the whole length.
        let count = parts.fill(&bytes[..bytes.len().min(parts.length())])?;
        let length = if flags & MSG_TRUNC != 0 { bytes.len() as i64 } else { count };
        let is_cut = bytes.len() > parts.length();
        let is_unnamed = from == SocketAddress::Unix(Vec::new());
        Ok((length, is_cut, if is_unnamed { None } else { Some(from) }))
    }

    pub fn recvfrom(
        &mut self,
        fd: Fd,
        buffers: Buffers,
        flags: c_int,
        address: ResultBuffer,
    ) -> Result {
        let open_file = self.open_file(fd)?;
        let (count, _, from) = self.receive(&open_file, buffers, flags)?;
        self.take_rights(open_file.socket()?, 0, flags);
        if address.at.is_null() {
            Ok(count)
        } else {
            self.write_address(open_file.socket()?, address, from.as_ref()).map(|_| count)
        }
    }

    fn header(&self, open_file: &OpenFile, at: Address) -> Result<Header> {
        open_file.socket()?;
        Header::read(self.memory(), at)
    }

    pub fn sendmsg(&mut self, fd: Fd, at: Address, flags: c_int) -> Result {
        let open_file = self.open_file(fd)?;
        let Header { name: to, buffers, control } = self.header(&open_file, at)?;
        let passed = self.read_rights(control)?;
        if passed.is_empty() || self.thread().progress > 0 {
            return self.sendto(fd, buffers, flags, to);
        }
        let Role::Pair(Stream { writes: Some(pipe), .. }) = open_file.socket()?.role() else {
            return Err(self.not_simulated("sendmsg(SCM_RIGHTS) without a connection"));
        };
        let start = pipe.borrow().written;
        let result = self.sendto(fd, buffers, flags, to);
        let bytes = start..pipe.borrow().written;
        if !bytes.is_empty() {
            pipe.borrow_mut().passed.extend(passed.into_iter().map(|file| (bytes.clone(), file)));
        }
        result
    }

    pub fn recvmsg(&mut self, fd: Fd, at: Address, flags: c_int) -> Result {
        let open_file = self.open_file(fd)?;
        let Header { name, buffers, control: room } = self.header(&open_file, at)?;
        let (count, is_cut, from) = self.receive(&open_file, buffers, flags)?;
        let (control, lacks) = self.take_control(open_file.socket()?, room.length, flags);
        if !name.at.is_null() {
            self.write_address(
                open_file.socket()?,
                ResultBuffer { at: name.at, length_at: at + NAME_LENGTH },
                from.as_ref(),
            )?;
        }
        self.memory().write(room.at, &control)?;
        let flags = flags & MSG_CMSG_CLOEXEC
            | if is_cut { MSG_TRUNC } else { 0 }
            | if lacks { MSG_CTRUNC } else { 0 };
        let rest = [&control.len().to_le_bytes()[..], &flags.to_le_bytes()].concat();
        self.memory().write(at + CONTROL_LENGTH, &rest).map(|()| count)
    }

    /// `sendmmsg` and `recvmmsg`. They wait only for the first message.
    pub fn each_message(
        &mut self,
        fd: Fd,
        at: Address,
        count: u32,
        flags: c_int,
        call: fn(&mut Kernel, Fd, Address, c_int) -> Result,
    ) -> Result {
        let count = u64::from(count.min(UIO_MAXIOV as u32));
        for finished in 0..count {
            let at = at + finished * size_of::<mmsghdr>() as u64;
            match call(self, fd, at, flags | if finished > 0 { MSG_DONTWAIT } else { 0 }) {
                Ok(length) => self.memory().write(
                    at + offset_of!(mmsghdr, msg_len) as u64,
                    &(length as u32).to_le_bytes(),
                )?,
                Err(error) => return if finished == 0 { Err(error) } else { Ok(finished as i64) },
            }
            self.thread().progress = 0;
        }
        Ok(count as i64)
    }
}

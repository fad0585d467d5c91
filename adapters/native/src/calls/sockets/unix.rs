//! unix(7). A connection is two pipes.

use super::FLAGS;
use crate::abi::*;
use crate::kernel::descriptor::{Object, OpenFile};
use crate::kernel::network::UnixName;
use crate::kernel::paths::{Entry, Found};
use crate::kernel::pipe::{Pipe, SOCKET_CAPACITY, Stream};
use crate::kernel::socket::{Role, Socket, SocketAddress};
use crate::kernel::{Kernel, Result, require};
use crate::real::text_of;
use std::rc::Rc;

/// The default of `max_dgram_qlen`.
const MAX_DATAGRAMS: usize = 512;
/// The size of a `cmsghdr`, and the most bytes of control data.
const HEADER: u64 = size_of::<cmsghdr>() as u64;
const MAX_CONTROL: u64 = 1_024;

fn ends(kind: c_int) -> [Stream; 2] {
    let [there, back] = [(); 2].map(|()| Some(Pipe::new(SOCKET_CAPACITY, kind != SOCK_STREAM)));
    [Stream { reads: back.clone(), writes: there.clone() }, Stream { reads: there, writes: back }]
}

impl Kernel {
    pub fn socketpair(
        &mut self,
        family: c_int,
        kind: c_int,
        protocol: c_int,
        at: Address,
    ) -> Result {
        let flags = kind & FLAGS;
        let kind = kind & !FLAGS;
        require([SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET].contains(&kind), EINVAL)?;
        require(family == AF_UNIX, EOPNOTSUPP)?;
        require([0, PF_UNIX].contains(&protocol), EPROTONOSUPPORT)?;

        let own = self.credentials();
        let socket = |end| {
            let socket = Socket::new(family, kind, Role::Pair(end));
            socket.peer.replace(Some(SocketAddress::Unix(Vec::new())));
            socket.set_peer_process(own);
            socket
        };
        self.open_pair(at, ends(kind).map(|end| (Object::Socket(socket(end)), O_RDWR | flags)))
    }

    pub(super) fn bind_unix(&mut self, open_file: &Rc<OpenFile>, name: Vec<u8>) -> Result<()> {
        let socket = open_file.socket()?;
        require(*socket.local.borrow() == SocketAddress::Unix(Vec::new()), EINVAL)?;
        let name = if name.is_empty() { format!("\0{:05x}", open_file.id).into() } else { name };
        let key = if name[0] == 0 {
            UnixName::Abstract(name.clone())
        } else {
            let found = self.find_text(Fd::CWD, &text_of(&name), false)?;
            require(found.entry.is_none(), EADDRINUSE)?;
            UnixName::File(self.create_special(&found, S_IFSOCK, "")?)
        };
        self.network.names.retain(|_, holder| holder.strong_count() > 0);
        require(!self.network.names.contains_key(&key), EADDRINUSE)?;
        self.network.names.insert(key, Rc::downgrade(open_file));
        socket.local.replace(SocketAddress::Unix(name));
        Ok(())
    }

    /// The socket that has this name.
    fn socket_at(&mut self, name: &[u8], kind: c_int) -> Result<Rc<OpenFile>> {
        let key = match name {
            [] => return Err(EINVAL),
            [0, ..] => UnixName::Abstract(name.to_vec()),
            path => match self.find_text(Fd::CWD, &text_of(path), true)? {
                Found { entry: None, path, .. } => return Err(self.missing_socket(&path)),
                Found { entry: Some(Entry::Disk(id)), .. } => {
                    self.check_channel(id).map(|()| UnixName::File(id))?
                }
                _ => return Err(ECONNREFUSED),
            },
        };
        let open_file =
            self.network.names.get(&key).and_then(|holder| holder.upgrade()).ok_or(ECONNREFUSED)?;
        require(open_file.socket()?.kind == kind, EPROTOTYPE).map(|()| open_file)
    }

    /// Connects a socket to the one with this name.
    pub(super) fn connect_unix(&mut self, open_file: &OpenFile, name: Vec<u8>) -> Result {
        let socket = open_file.socket()?;
        let target = self.socket_at(&name, socket.kind)?;
        let target = target.socket()?;

        let peer = match (socket.role(), target.role()) {
            // A socket for datagrams only notes its peer.
            (Role::Mailbox(_), _) => SocketAddress::Unix(name),

            // A stream is connected at once, and its other end waits in the listener's queue for `accept`.
            (Role::Fresh, Role::UnixListener(queue)) => {
                if queue.borrow().entries.len() > target.backlog.get() {
                    return self.wait_to_write(open_file, 0);
                }
                let [own, accepted] = ends(socket.kind);
                let mut queue = queue.borrow_mut();
                queue.entries.push_back((socket.local.borrow().clone(), accepted));
                queue.stamp = self.wake_waiters();

                // Let each side know which process the other one is.
                if let Some(pipe) = &own.writes {
                    let mut pipe = pipe.borrow_mut();
                    pipe.for_writer = queue.stamp;
                    pipe.connector = self.credentials();
                }
                let listening_process = target.option(SOL_SOCKET, SO_PEERCRED);
                socket.options.borrow_mut().insert((SOL_SOCKET, SO_PEERCRED), listening_process);
                socket.role.replace(Role::Pair(own));
                target.local.borrow().clone()
            }

            (Role::Fresh, _) => return Err(ECONNREFUSED),
            _ => return Err(if socket.listens() { EINVAL } else { EISCONN }),
        };
        socket.peer.replace(Some(peer));
        Ok(0)
    }

    pub(super) fn send_unix(
        &mut self,
        open_file: &OpenFile,
        to: &[u8],
        bytes: &[u8],
        flags: c_int,
    ) -> Result<()> {
        let Role::Mailbox(queue) = self.socket_at(to, SOCK_DGRAM)?.socket()?.role() else {
            return Err(EPERM);
        };
        let mut queue = queue.borrow_mut();
        if queue.entries.len() >= MAX_DATAGRAMS {
            return self.wait_to_write(open_file, flags);
        }
        let datagram = (bytes.to_vec(), self.real_credentials());
        queue.entries.push_back((open_file.socket()?.local.borrow().clone(), datagram));
        queue.stamp = self.wake_waiters();
        Ok(())
    }

    /// The descriptors in the control data of `sendmsg`. Other control data only tunes a packet.
    pub(super) fn read_rights(&self, Buffer { at, length }: Buffer) -> Result<Vec<Rc<OpenFile>>> {
        require(length <= MAX_CONTROL, ENOBUFS)?;
        let mut passed = Vec::new();
        let mut offset = 0;
        while offset + HEADER <= length {
            let head = self.memory().read_struct::<cmsghdr>(at + offset)?;
            let size = field!(head, cmsghdr.cmsg_len) as u64;
            let kind = (field!(head, cmsghdr.cmsg_level), field!(head, cmsghdr.cmsg_type));
            require((HEADER..=length - offset).contains(&size), EINVAL)?;
            for index in (HEADER..size - 3).step_by(4).filter(|_| kind == (SOL_SOCKET, SCM_RIGHTS))
            {
                let fd = Fd(self.memory().int(at + offset + index)? as c_int);
                passed.push(self.any_open_file(fd)?);
            }
            offset += size.next_multiple_of(8);
        }
        Ok(passed)
    }

    /// At most `room` bytes of control data for what was just received, and whether some of it did not fit.
    pub(super) fn take_control(
        &mut self,
        socket: &Socket,
        room: u64,
        flags: c_int,
    ) -> (Vec<u8>, bool) {
        const WHOLE: u64 = HEADER + size_of::<ucred>() as u64;
        let wants_sender = socket.has(SO_PASSCRED) && socket.family != AF_INET;
        let (pid, [user, group]) = socket.last_sender.take();

        let mut control = Vec::new();
        if wants_sender && room >= HEADER {
            control.extend_from_slice(&encode!(cmsghdr {
                cmsg_len: WHOLE.min(room),
                cmsg_level: SOL_SOCKET,
                cmsg_type: SCM_CREDENTIALS
            }));
            control.extend_from_slice(&encode!(ucred { pid: pid, uid: user, gid: group }));
            control.resize(WHOLE.next_multiple_of(8).min(room) as usize, 0);
        }

        let (rights, lacks_rights) = self.take_rights(socket, room - control.len() as u64, flags);
        control.extend_from_slice(&rights);
        (control, lacks_rights || wants_sender && room < WHOLE)
    }

    /// Opens the descriptors that came with the bytes that were read, as far as `room` bytes of control data can name
    /// them. Returns this data, and whether some descriptors are missing in it.
    pub(super) fn take_rights(
        &mut self,
        socket: &Socket,
        room: u64,
        flags: c_int,
    ) -> (Vec<u8>, bool) {
        let Role::Pair(Stream { reads: Some(pipe), .. }) = socket.role() else {
            return (Vec::new(), false);
        };

        // Each descriptor takes 4 bytes. One that has no room, or no free number, is closed.
        let passed = pipe.borrow_mut().take_passed();
        let mut data = Vec::new();
        let mut is_cut = false;
        for open_file in passed {
            if HEADER + data.len() as u64 + 4 <= room
                && let Ok(fd) = self.free_descriptor(0)
            {
                self.install(fd, open_file, flags & MSG_CMSG_CLOEXEC != 0);
                data.extend(fd.0.to_le_bytes());
            } else {
                self.release_open_file(0, open_file);
                is_cut = true;
            }
        }

        // Put the header before the numbers, and pad the message.
        if !data.is_empty() {
            let head = encode!(cmsghdr {
                cmsg_len: HEADER + data.len() as u64,
                cmsg_level: SOL_SOCKET,
                cmsg_type: SCM_RIGHTS
            });
            data.splice(..0, head);
            data.resize(data.len().next_multiple_of(8).min(room as usize), 0);
        }
        (data, is_cut)
    }
}

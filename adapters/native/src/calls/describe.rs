//! The arguments of a call as text. This only reads the kernel and the guest, so it cannot change a run.

use super::Request;
use super::arguments::Kind;
use super::sockets::Header;
use super::time::Unit;
use super::transfer::Buffers;
use crate::abi::*;
use crate::kernel::descriptor::{Object, Output};
use crate::kernel::log::seconds;
use crate::kernel::process::Process;
use crate::kernel::signals::signal_name;
use crate::kernel::socket::SocketAddress;
use crate::kernel::thread::Thread;
use crate::kernel::{Kernel, Result};
use crate::real::{Memory, bytes_of};
use syscalls::Sysno;

/// The maximum number of bytes that are shown of data.
const MAX_DATA: usize = 64;
/// The maximum number of descriptors that are shown of a list.
const MAX_LISTED: usize = 8;

type Names = &'static [(c_int, &'static str)];

macro_rules! names {
    ($($name:ident)*) => { &[$(($name, stringify!($name))),*] };
}

const ACCESS_MODES: Names = names! { O_RDONLY O_WRONLY O_RDWR };
/// A flag that includes another one comes first.
const OPEN_FLAGS: Names = names! {
    O_CREAT O_EXCL O_NOCTTY O_TRUNC O_APPEND O_NONBLOCK O_SYNC O_DSYNC O_DIRECT O_TMPFILE
    O_DIRECTORY O_NOFOLLOW O_NOATIME O_CLOEXEC O_PATH
};
const FILE_COMMANDS: Names = names! {
    F_DUPFD F_DUPFD_CLOEXEC F_GETFD F_SETFD F_GETFL F_SETFL F_GETLK F_SETLK F_SETLKW F_OFD_GETLK
    F_OFD_SETLK F_OFD_SETLKW F_SETOWN F_GETPIPE_SZ F_SETPIPE_SZ
};
const FUTEX_COMMANDS: Names = names! {
    FUTEX_WAIT FUTEX_WAKE FUTEX_REQUEUE FUTEX_CMP_REQUEUE FUTEX_WAKE_OP FUTEX_LOCK_PI
    FUTEX_UNLOCK_PI FUTEX_WAIT_BITSET FUTEX_WAKE_BITSET
};
const FUTEX_FLAGS: Names = names! { FUTEX_PRIVATE_FLAG FUTEX_CLOCK_REALTIME };

/// The bits in `mask` are one of `choices`, and the other bits are `flags`.
fn named(value: c_int, mask: c_int, choices: Names, flags: Names) -> String {
    let choice = choices.iter().find(|(choice, _)| *choice == value & mask);
    let mut text = choice.map_or((value & mask).to_string(), |(_, name)| (*name).into());
    let mut rest = value & !mask;
    for (flag, name) in flags {
        if rest & flag == *flag {
            text = text + "|" + name;
            rest &= !flag;
        }
    }
    if rest == 0 { text } else { format!("{text}|{rest:#x}") }
}

fn quoted(bytes: &[u8]) -> String {
    format!("\"{}\"", bytes.escape_ascii())
}

fn hexadecimal(word: u64) -> String {
    if word == 0 { "0".into() } else { format!("{word:#x}") }
}

fn socket_name(address: &SocketAddress) -> String {
    match address {
        SocketAddress::Inet(address) => address.to_string(),
        SocketAddress::Unix(name) => quoted(name),
        SocketAddress::Netlink(_) => "netlink".into(),
    }
}

/// A thread that is stopped at a call.
pub struct Caller<'a> {
    request: Request,
    memory: Memory,
    process: &'a Process,
}

impl<'a> Caller<'a> {
    pub fn new(kernel: &'a Kernel, thread: &Thread) -> Caller<'a> {
        Caller {
            request: Request::of(&thread.registers),
            memory: Memory(thread.real),
            process: &kernel.processes[&thread.pid],
        }
    }

    fn kinds(&self) -> &'static [Kind] {
        use Kind::*;
        let row = self.request.row();
        let all = row.map_or(&[Word; 6][..], |call| call.arguments);
        // The arguments of `futex` depend on its command.
        match (row.map(|call| call.number), self.request.arguments[1] as c_int & FUTEX_CMD_MASK) {
            (Some(Sysno::futex), FUTEX_WAIT | FUTEX_WAIT_BITSET) => {
                &[Address, FutexCommand, Uint, Time]
            }
            (Some(Sysno::futex), FUTEX_WAKE) => &all[..3],
            _ => all,
        }
    }

    /// The arguments before the call. A pointer shows as a number if its target is invalid or not filled yet.
    pub fn arguments(&self) -> Vec<String> {
        let mut texts = Vec::new();
        for (index, kind) in self.kinds().iter().enumerate() {
            let text =
                if kind.is_filled() { Err(EFAULT) } else { self.argument(index, usize::MAX) };
            texts.push(text.unwrap_or_else(|_| match self.request.arguments[index] {
                0 => "NULL".into(),
                word => hexadecimal(word),
            }));
        }
        texts
    }

    /// Adds the bytes that the call has returned to its arguments.
    pub fn add_filled(&self, texts: &mut [String], count: usize) {
        if let Some(index) = self.kinds().iter().position(|kind| kind.is_filled())
            && let Ok(text) = self.argument(index, count)
        {
            texts[index] = text;
        }
    }

    /// Formats the argument at this index. Only the first `valid` bytes of a buffer are data.
    fn argument(&self, index: usize, valid: usize) -> Result<String> {
        let word = self.request.arguments[index];
        let at = Address(word);
        let int = word as c_int;

        // The length of a buffer is the argument behind it.
        let length =
            self.request.arguments.get(index + 1).map_or(0, |next| u64::from(*next as u32));

        Ok(match self.kinds()[index] {
            Kind::Fd => self.descriptor(Fd(int)),
            Kind::Address => hexadecimal(at.non_null().ok_or(EFAULT)?.0),

            // Numbers and flags are in the register itself.
            Kind::Int => int.to_string(),
            Kind::Uint => (word as u32).to_string(),
            Kind::Long | Kind::Size => (word as i64).to_string(),
            Kind::Flags | Kind::Bits => hexadecimal((word as u32).into()),
            Kind::Word => hexadecimal(word),
            Kind::Mode => format!("{int:04o}"),
            Kind::OpenFlags => named(int, O_ACCMODE, ACCESS_MODES, OPEN_FLAGS),
            Kind::FileCommand => named(int, !0, FILE_COMMANDS, &[]),
            Kind::FutexCommand => named(int, FUTEX_CMD_MASK, FUTEX_COMMANDS, FUTEX_FLAGS),
            Kind::Signal => signal_name(int),

            // The other kinds point into the memory of the guest.
            Kind::Path => quoted(&bytes_of(&self.memory.path(at)?)),
            Kind::Time => self.time(at, Unit::Nano)?,
            Kind::MicroTime => self.time(at, Unit::Micro)?,
            Kind::SocketName => {
                let family =
                    field!(self.memory.read_struct::<sa_family_t>(at)?, sockaddr.sa_family);
                let address =
                    SocketAddress::read(self.memory, family.into(), Buffer { at, length })?;
                socket_name(&address)
            }
            Kind::PollList => self.poll_list(at, length as usize)?,
            Kind::Data | Kind::Filled => self.data(Buffers::One(at, length), valid)?,
            Kind::DataList | Kind::FilledList => self.data(Buffers::List(at, length), valid)?,
            Kind::Message | Kind::FilledMessage => {
                self.data(Header::read(self.memory, at)?.buffers, valid)?
            }
        })
    }

    fn time(&self, at: Address, unit: Unit) -> Result<String> {
        Ok(seconds(unit.decode(&self.memory.read_struct::<timespec>(at)?)?) + " s")
    }

    fn data(&self, buffers: Buffers, valid: usize) -> Result<String> {
        let parts = buffers.parts(self.memory)?;
        let bytes = parts.gather(0, valid.min(MAX_DATA))?;
        Ok(quoted(&bytes) + if bytes.len() < valid.min(parts.length()) { "..." } else { "" })
    }

    fn poll_list(&self, at: Address, count: usize) -> Result<String> {
        let bytes = self.memory.read(at, count.min(MAX_LISTED) * size_of::<pollfd>())?;
        let entries = bytes.chunks(size_of::<pollfd>());
        let texts =
            Vec::from_iter(entries.map(|entry| self.descriptor(Fd(field!(entry, pollfd.fd)))));
        Ok(format!("[{}{}]", texts.join(", "), if count > MAX_LISTED { ", ..." } else { "" }))
    }

    /// The number of a descriptor, and what it refers to.
    fn descriptor(&self, fd: Fd) -> String {
        let Some(descriptor) = self.process.descriptors.get(&fd) else {
            return if fd == Fd::CWD { "AT_FDCWD".into() } else { fd.0.to_string() };
        };

        let target = match &descriptor.open_file.object {
            Object::File(file) => &bytes_of(&file.path).escape_ascii().to_string(),
            Object::Socket(socket) => &match &*socket.peer.borrow() {
                Some(peer) => format!("socket to {}", socket_name(peer)),
                None => format!("socket at {}", socket_name(&socket.local.borrow())),
            },
            Object::Stream(_) => "pipe",
            Object::Output(Output::Standard) => "stdout",
            Object::Output(Output::Errors) => "stderr",
            Object::Output(Output::Log(_) | Output::Terminal(_)) => "output",
            Object::Counter(_) => "eventfd",
            Object::Timer => "timerfd",
            Object::Inotify => "inotify",
            Object::Signals(_) => "signalfd",
            Object::Epoll(_) => "epoll",
        };
        format!("{}<{target}>", fd.0)
    }
}

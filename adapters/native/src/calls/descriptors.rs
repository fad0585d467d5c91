//! Closing and duplicating descriptors, their flags, and new pipes.

use super::has;
use crate::abi::*;
use crate::kernel::descriptor::{Object, OpenFile};
use crate::kernel::pipe::{ATOMIC, PIPE_CAPACITY, Pipe, Stream};
use crate::kernel::{Kernel, Result, require};

/// The flags that `F_SETFL` can change.
const CHANGEABLE: c_int = O_APPEND | O_NONBLOCK | O_NOATIME | O_DIRECT;
const LARGEST_PIPE: usize = 1 << 20;
/// The size of a `struct termios` in the kernel, and the offset of its field `c_cflag`.
const TERMINAL_SETTINGS: usize = 36;
const CONTROL_FLAGS: usize = 8;

fn set_flags(open_file: &OpenFile, which: c_int, flags: c_int) -> Result {
    open_file.flags.set(open_file.flags.get() & !which | flags & which);
    Ok(0)
}

impl Kernel {
    pub(super) fn close(&mut self, fd: Fd) -> Result {
        let descriptor = self.process().descriptors.remove(&fd).ok_or(EBADF)?;
        self.release(self.pid(), descriptor);
        Ok(0)
    }

    pub(super) fn close_range(&mut self, first: u32, last: u32, flags: u32) -> Result {
        require(
            first <= last && flags & !(CLOSE_RANGE_CLOEXEC | CLOSE_RANGE_UNSHARE) == 0,
            EINVAL,
        )?;
        let all = self.process().descriptors.keys().copied();
        for fd in Vec::from_iter(all.filter(|fd| (first..=last).contains(&(fd.0 as u32)))) {
            if flags & CLOSE_RANGE_CLOEXEC == 0 {
                self.close(fd)?
            } else {
                self.close_on_exec(fd, true)?
            };
        }
        Ok(0)
    }

    fn close_on_exec(&mut self, fd: Fd, closes: bool) -> Result {
        self.process().descriptors.get_mut(&fd).ok_or(EBADF)?.closes_on_exec = closes;
        Ok(0)
    }

    pub(super) fn dup(&mut self, fd: Fd, min: u32, closes_on_exec: bool) -> Result<Fd> {
        let open_file = self.any_open_file(fd)?;
        require(min == 0 || u64::from(min) < self.descriptor_limit(), EINVAL)?;
        let new = self.free_descriptor(min as c_int)?;
        Ok(self.install(new, open_file, closes_on_exec))
    }

    /// For equal descriptors, it returns all 64 bits of `new`.
    pub(super) fn dup2(&mut self, old: Fd, new: i64) -> Result {
        match Fd(new as c_int) {
            fd if fd == old => self.any_open_file(old).map(|_| new),
            fd => self.dup3(old, fd, 0).map(i64::from),
        }
    }

    pub(super) fn dup3(&mut self, old: Fd, new: Fd, flags: c_int) -> Result<Fd> {
        require(!has(flags, !O_CLOEXEC) && old != new, EINVAL)?;
        require(u64::from(new.0 as u32) < self.descriptor_limit(), EBADF)?;
        let open_file = self.any_open_file(old)?;
        self.on_redirection(&open_file, new);
        Ok(self.install(new, open_file, has(flags, O_CLOEXEC)))
    }

    /// See fcntl(2).
    pub(super) fn fcntl(&mut self, fd: Fd, command: c_int, argument: u64) -> Result {
        let open_file = self.any_open_file(fd)?;
        match command {
            // A descriptor with `O_PATH` allows only these commands.
            F_DUPFD | F_DUPFD_CLOEXEC => {
                self.dup(fd, argument as u32, command == F_DUPFD_CLOEXEC).map(i64::from)
            }
            F_GETFD => Ok(self.process().descriptors[&fd].closes_on_exec.into()),
            F_SETFD => self.close_on_exec(fd, has(argument as c_int, FD_CLOEXEC)),
            F_GETFL => Ok(open_file.flags.get().into()),
            _ if open_file.has(O_PATH) => Err(EBADF),

            F_SETFL => set_flags(&open_file, CHANGEABLE, argument as c_int),
            F_GETLK | F_SETLK | F_SETLKW | F_OFD_GETLK | F_OFD_SETLK | F_OFD_SETLKW => {
                self.lock_range(&open_file, command, Address(argument))
            }

            // The owner would only get `SIGIO` and `SIGURG`, which are not simulated.
            F_SETOWN => Ok(0),

            F_GETPIPE_SZ | F_SETPIPE_SZ => self.pipe_capacity(&open_file, command, argument),
            _ => {
                let refusal = format!("called `fcntl({command})`, which is not simulated");
                Err(self.refuse(refusal, EINVAL))
            }
        }
    }

    /// Returns the capacity of a pipe. `F_SETPIPE_SZ` changes it first.
    fn pipe_capacity(&mut self, open_file: &OpenFile, command: c_int, argument: u64) -> Result {
        // A stream with both directions is not the end of a pipe.
        let (Object::Stream(Stream { reads: Some(pipe), writes: None })
        | Object::Stream(Stream { reads: None, writes: Some(pipe) })) = &open_file.object
        else {
            return Err(EBADF);
        };

        let mut pipe = pipe.borrow_mut();
        if command == F_SETPIPE_SZ {
            let capacity = (argument as u32 as usize).max(ATOMIC).next_power_of_two();
            require(capacity <= LARGEST_PIPE, EPERM)?;
            require(capacity >= pipe.bytes.len(), EBUSY)?;
            pipe.capacity = capacity;
            pipe.for_writer = self.wake_waiters();
        }
        Ok(pipe.capacity.min(LARGEST_PIPE) as i64)
    }

    /// Answers a request of ioctl(2). An unknown one fails with `ENOTTY`, as on a descriptor that is no terminal.
    pub(super) fn ioctl(&mut self, fd: Fd, request: Ioctl, argument: Address) -> Result {
        let open_file = self.open_file(fd)?;
        match request {
            FIOCLEX | FIONCLEX => self.close_on_exec(fd, request == FIOCLEX),

            // Accept the request for `SIGIO`, but never send it. nginx needs the call to succeed, but not the signal.
            FIOASYNC => {
                self.report("asked for SIGIO, which is not simulated and never arrives".into());
                self.memory().int(argument).map(|_| 0)
            }

            // Let the device for rules pass as a terminal: the C library then flushes each line, so a kill loses none.
            // Leave out the standard streams, where a program such as `jq` would add colours.
            TCGETS if open_file.is_for_rules() && fd.0 > STDERR_FILENO => {
                self.memory().write(argument, &[0; TERMINAL_SETTINGS]).map(|()| 0)
            }

            // A terminal has no size, and ignores its settings. The C library checks its control flags after a change.
            TCGETS if self.is_terminal(&open_file) => {
                let mut settings = [0; TERMINAL_SETTINGS];
                settings[CONTROL_FLAGS] = (libc::B38400 | libc::CS8 | libc::CREAD) as u8;
                self.memory().write(argument, &settings).map(|()| 0)
            }
            TIOCGWINSZ if self.is_terminal(&open_file) => {
                self.memory().write(argument, &[0; size_of::<winsize>()]).map(|()| 0)
            }
            TCSETS | TCSETSW | TCSETSF if self.is_terminal(&open_file) => Ok(0),

            FIONBIO => {
                let flags = if self.memory().int(argument)? == 0 { 0 } else { O_NONBLOCK };
                set_flags(&open_file, O_NONBLOCK, flags)
            }

            // Sockets have requests of their own.
            _ if open_file.socket().is_ok() => {
                self.socket_ioctl(open_file.socket()?, request, argument)
            }

            // Report how many bytes a read could get now.
            FIONREAD => {
                let count = self.readable_bytes(&open_file)?;
                self.memory().write(argument, &(count as u32).to_le_bytes()).map(|()| 0)
            }

            _ => Err(ENOTTY),
        }
    }

    /// Returns how many bytes a read could get now.
    fn readable_bytes(&mut self, open_file: &OpenFile) -> Result<u64> {
        match &open_file.object {
            Object::Stream(Stream { reads, writes }) => {
                let pipe = reads.as_ref().or(writes.as_ref());
                Ok(pipe.map_or(0, |pipe| pipe.borrow().bytes.len() as u64))
            }
            Object::File(file) if self.status_of(open_file).is(S_IFREG) => {
                Ok(self.status_of(open_file).size.wrapping_sub(file.position.get()))
            }
            Object::Inotify => {
                let events = self.instance(open_file)?.queue.iter();
                Ok(events.map(|event| event.len() as u64).sum())
            }
            _ => Err(ENOTTY),
        }
    }

    pub(super) fn pipe(&mut self, at: Address, flags: c_int) -> Result {
        require(flags & !(O_CLOEXEC | O_NONBLOCK) == 0, EINVAL)?;
        let pipe = Pipe::new(PIPE_CAPACITY, false);
        pipe.borrow_mut().id = self.stamps;
        let pipe = Some(pipe);
        let reader =
            (Object::Stream(Stream { reads: pipe.clone(), writes: None }), O_RDONLY | flags);
        self.open_pair(
            at,
            [reader, (Object::Stream(Stream { reads: None, writes: pipe }), O_WRONLY | flags)],
        )
    }

    /// Opens both or none, and writes their descriptors to the guest.
    pub(super) fn open_pair(&mut self, at: Address, ends: [(Object, c_int); 2]) -> Result {
        let first = self.free_descriptor(0)?;
        let second = self.free_descriptor(first.0 + 1)?;
        self.memory().write(at, [first.0, second.0].map(c_int::to_le_bytes).as_flattened())?;
        for (object, flags) in ends {
            self.open(object, flags)?;
        }
        Ok(0)
    }
}

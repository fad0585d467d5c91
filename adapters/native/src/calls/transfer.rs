//! `read`, `write` and their variants.

use crate::abi::*;
use crate::kernel::descriptor::{NamedFile, Object, OpenFile, Output, Sink, Source};
use crate::kernel::paths::host_error;
use crate::kernel::pipe::{ATOMIC, Stream};
use crate::kernel::pseudo_files::Device;
use crate::kernel::signals::Signal;
use crate::kernel::thread::Wait;
use crate::kernel::{Kernel, Result, require};
use crate::real::{Memory, SCRATCH};
use crate::{End, MAX_OUTPUT};
use sim_core::drive::replay::stable_hash;
use sim_core::files::LARGEST_FILE;
use std::os::unix::fs::FileExt as _;

/// One call moves at most this many bytes.
pub const LARGEST_TRANSFER: u64 = LARGEST_FILE;
/// The first address that no program can have.
const END_OF_MEMORY: u64 = 1 << 47;
/// A guest can name more memory than it has, so we read it in steps of this size.
const STEP: usize = 1 << 20;
const PAGE: usize = 4_096;
/// A turn keeps about this many bytes of standard error: the last ones.
const MAX_ERRORS: usize = 1 << 20;

/// The buffers of a call, as its arguments name them.
#[derive(Clone, Copy)]
pub enum Buffers {
    /// An address and a length.
    One(Address, u64),
    /// The address and the length of a list of `iovec`.
    List(Address, u64),
}

impl Buffers {
    pub fn parts(self, memory: Memory) -> Result<Parts> {
        let list = match self {
            Buffers::One(at, length) => vec![Buffer { at, length }],
            Buffers::List(at, count) => {
                require(count <= UIO_MAXIOV as u64, EINVAL)?;
                let bytes = memory.read(at, count as usize * size_of::<iovec>())?;
                let list = Vec::from_iter(bytes.chunks(size_of::<iovec>()).map(|entry| Buffer {
                    at: field!(entry, iovec.iov_base),
                    length: field!(entry, iovec.iov_len) as u64,
                }));
                require(list.iter().all(|buffer| buffer.length as i64 >= 0), EINVAL)?;
                list
            }
        };
        require(
            list.iter().all(|buffer| buffer.at.0.saturating_add(buffer.length) <= END_OF_MEMORY),
            EFAULT,
        )?;
        Ok(Parts { memory, list })
    }
}

/// Buffers whose addresses and lengths are known.
pub struct Parts {
    memory: Memory,
    list: Vec<Buffer>,
}

impl Parts {
    pub fn length(&self) -> usize {
        self.list.iter().map(|buffer| buffer.length).sum::<u64>().min(LARGEST_TRANSFER) as usize
    }

    /// `O_DIRECT` moves only whole sectors.
    fn check_alignment(&self, open_file: &OpenFile, offset: u64) -> Result<()> {
        let is_aligned = |buffer: &Buffer| {
            buffer.length == 0 || (buffer.at.0 | buffer.length | offset).is_multiple_of(512)
        };
        require(!open_file.has(O_DIRECT) || self.list.iter().all(is_aligned), EINVAL)
    }

    /// The same without the first bytes.
    pub fn behind(&self, skipped: usize) -> Parts {
        let mut left = skipped as u64;
        let rest = self.list.iter().map(|&Buffer { at, length }| {
            let skipped = left.min(length);
            left -= skipped;
            Buffer { at: at + skipped, length: length - skipped }
        });
        Parts { memory: self.memory, list: rest.collect() }
    }

    /// At most this many bytes behind the skipped ones. They end at the first bad address.
    pub fn gather(&self, mut skipped: u64, max: usize) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        for &Buffer { at: Address(start), length } in &self.list {
            let mut at = start + skipped.min(length);
            let end = start + length;
            skipped -= skipped.min(length);
            while let step @ 1.. = ((end - at) as usize).min(max - bytes.len()).min(STEP) {
                let before = bytes.len();
                bytes.resize(before + step, 0);
                let count = self.memory.read_some(Address(at), &mut bytes[before..]);
                bytes.truncate(before + count);
                if count < step {
                    return Some(bytes).filter(|bytes| !bytes.is_empty()).ok_or(EFAULT);
                }
                at += step as u64;
            }
        }
        Ok(bytes)
    }

    /// Writes up to the first bad address, and returns the number of bytes.
    pub fn scatter(&self, bytes: &[u8]) -> Result<usize> {
        let mut copied = 0;
        for &Buffer { at, length } in &self.list {
            let part = &bytes[copied..][..(length as usize).min(bytes.len() - copied)];
            let count = if part.is_empty() { 0 } else { self.memory.write_some(at, part) };
            copied += count;
            if count < part.len() {
                return Some(copied).filter(|copied| *copied > 0).ok_or(EFAULT);
            }
        }
        Ok(copied)
    }

    /// Writes all bytes, and returns their number.
    pub fn fill(&self, bytes: &[u8]) -> Result {
        require(self.scatter(bytes)? == bytes.len(), EFAULT).map(|()| bytes.len() as i64)
    }
}

impl Kernel {
    /// The open file for a transfer, which may have its own offset.
    fn transfer_with(&self, fd: Fd, offset: Option<u64>) -> Result<std::rc::Rc<OpenFile>> {
        require(offset.is_none_or(|offset| offset as i64 >= 0), EINVAL)?;
        let open_file = self.open_file(fd)?;
        require(offset.is_none() || open_file.file().is_some(), ESPIPE).map(|()| open_file)
    }

    /// Waits for a change, unless the open file or the flags of the call forbid it.
    pub(super) fn wait_for<T>(&mut self, open_file: &OpenFile, flags: c_int) -> Result<T> {
        self.wait_until(open_file, flags, SO_RCVTIMEO)
    }

    pub(super) fn wait_to_write<T>(&mut self, open_file: &OpenFile, flags: c_int) -> Result<T> {
        self.wait_until(open_file, flags, SO_SNDTIMEO)
    }

    /// A socket waits at most for the time of this option.
    fn wait_until<T>(&mut self, open_file: &OpenFile, flags: c_int, option: c_int) -> Result<T> {
        require(!open_file.has(O_NONBLOCK) && flags & MSG_DONTWAIT == 0, EAGAIN)?;
        let timeout = open_file.socket().ok().and_then(|socket| socket.timeout(option));
        self.wait(
            Wait::Change,
            self.clock.after(timeout),
            Err(EAGAIN),
            timeout.map_or(Error::Restart, |_| EINTR),
        )
    }

    /// The result of a transfer that must wait or fails after this many bytes.
    pub(super) fn stop_at(&mut self, moved: usize, error: Error) -> Result {
        self.thread().progress = moved as u64;
        if moved == 0 || error == Error::Blocked { Err(error) } else { Ok(moved as i64) }
    }

    /// Sends `SIGPIPE` unless the flags forbid it, and returns the error.
    pub(super) fn broken_pipe(&mut self, flags: c_int) -> Error {
        if flags & MSG_NOSIGNAL == 0 {
            let signal = Signal { number: SIGPIPE, code: SI_USER, source: self.pid(), value: 0 };
            self.send_signal(self.pid(), Some(self.current), signal);
        }
        EPIPE
    }

    /// It moves at most one page, through the scratch page of the guest.
    pub(super) fn sendfile(&mut self, to: Fd, from: Fd, offset_at: Address, count: u64) -> Result {
        let source = self.open_file(from)?;
        let file = source.file().ok_or(EINVAL)?;
        let [start] = if offset_at.is_null() {
            [file.position.get()]
        } else {
            self.memory().words(offset_at)?
        };

        // The call could not update the offset after a sync. Programs then copy by themselves.
        require(!self.open_file(to)?.has(O_APPEND | O_DSYNC), EINVAL)?;

        let count = self
            .read(from, Buffers::One(Address(SCRATCH), count.min(PAGE as u64)), Some(start))
            .map_err(|error| if error == EISDIR { EINVAL } else { error })?;
        let count = self.write(to, Buffers::One(Address(SCRATCH), count as u64), None, 0)?;
        match offset_at {
            Address::NULL => file.position.set(start + count as u64),
            _ => self.memory().write(offset_at, &(start + count as u64).to_le_bytes())?,
        }
        Ok(count)
    }

    /// Reads from a descriptor of any kind. With an `offset`, the position of a file stays as it is.
    pub(super) fn read(&mut self, fd: Fd, buffers: Buffers, offset: Option<u64>) -> Result {
        let open_file = self.transfer_with(fd, offset)?;
        require(open_file.can_read(), EBADF)?;
        let parts = buffers.parts(self.memory())?;

        match &open_file.object {
            Object::File(file) => {
                let start = offset.unwrap_or(file.position.get());
                if open_file.on_disk().is_some_and(|id| start < self.length_of(id)) {
                    parts.check_alignment(&open_file, start)?;
                }

                let count = self.read_file(file, start, &parts)?;
                if count > 0 {
                    self.notify_open_file(&open_file, IN_ACCESS);
                }
                if offset.is_none() {
                    file.position.set(start + count as u64);
                }
                Ok(count as i64)
            }

            // Each other kind of object has its own way to read.
            Object::Stream(_) | Object::Socket(_) if parts.length() == 0 => Ok(0),
            Object::Socket(_) => self.recvfrom(fd, buffers, 0, ResultBuffer::NULL),
            Object::Stream(stream) => {
                self.read_stream(&open_file, stream, &parts, 0).map(|(count, _)| count)
            }
            Object::Counter(counter) => self.read_eventfd(&open_file, counter, &parts),
            Object::Inotify => self.read_inotify(&open_file, &parts),
            Object::Timer => self.read_timer(&open_file, &parts),
            Object::Signals(set) => self.read_signals(&open_file, set.get(), &parts),
            Object::Output(_) | Object::Epoll(_) => Err(EINVAL),
        }
    }

    fn read_file(&mut self, file: &NamedFile, start: u64, parts: &Parts) -> Result<usize> {
        let max = parts.length();
        require(start.checked_add(max as u64).is_some_and(|end| end as i64 >= 0), EINVAL)?;
        let part_of = |all: &[u8]| {
            parts
                .scatter(all.get(start as usize..).map_or(&[], |rest| &rest[..max.min(rest.len())]))
        };

        match self.content_of(file).map(Source::Disk).as_ref().unwrap_or(&file.source) {
            Source::Disk(id) => {
                self.write_back_range(*id, start, max as u64);
                part_of(self.files.read(*id).or(Err(EISDIR))?)
            }
            Source::Lower(lower) => {
                let file = lower.content.as_ref().ok_or(EISDIR)?;
                let mut bytes =
                    vec![0; max.min(lower.file.data.size.saturating_sub(start) as usize)];
                file.read_exact_at(&mut bytes, start).map_err(host_error)?;
                parts.scatter(&bytes)
            }
            Source::Text(text) => part_of(text),
            Source::Device(Device::Null | Device::Rules) => Ok(0),
            Source::Device(Device::Zero | Device::Full) => parts.scatter(&vec![0; max]),
            Source::Device(Device::Random) => parts.scatter(&self.random_bytes(max)),
            Source::Directory => Err(EISDIR),
        }
    }

    /// Reads from a Unix stream with `MSG_WAITALL`. Descriptors end the read early.
    pub(super) fn read_whole(
        &mut self,
        open_file: &OpenFile,
        stream: &Stream,
        parts: &Parts,
        flags: c_int,
    ) -> Result {
        let mut received = self.thread().progress as usize;
        let has_descriptors =
            || stream.reads.as_ref().is_some_and(|pipe| pipe.borrow().arrived() > 0);
        while received < parts.length() && !has_descriptors() {
            match self.read_stream(open_file, stream, &parts.behind(received), flags) {
                Ok((0, _)) => break,
                Ok((count, _)) => received += count as usize,
                Err(error) => return self.stop_at(received, error),
            }
        }
        Ok(received as i64)
    }

    /// Reads from a pipe or a Unix socket. Returns the number of bytes, and whether a message had more.
    pub(super) fn read_stream(
        &mut self,
        open_file: &OpenFile,
        stream: &Stream,
        parts: &Parts,
        flags: c_int,
    ) -> Result<(i64, bool)> {
        let mut pipe = stream.reads.as_ref().ok_or(EBADF)?.borrow_mut();
        let Some(available) = pipe.available() else {
            // The pipe is empty. Report a reset once, then the end of the stream, or else wait.
            if stream.is_socket()
                && let Some(outgoing) = &stream.writes
            {
                let was_reset = std::mem::take(&mut outgoing.borrow_mut().is_reset);
                require(!was_reset, ECONNRESET)?;
            }
            return if pipe.is_closed { Ok((0, false)) } else { self.wait_for(open_file, flags) };
        };

        // With `SO_PASSCRED`, one read returns only the bytes of one sender.
        let mut count = available.min(parts.length());
        if let Ok(socket) = open_file.socket() {
            let (sender, length) = pipe.next_sender();
            socket.last_sender.set(sender);
            if socket.has(SO_PASSCRED) {
                count = count.min(length);
            }
        }

        // Copy the bytes, and drop the rest of a message. With `MSG_TRUNC`, the call still returns its whole length.
        parts.fill(&pipe.bytes.make_contiguous()[..count])?;
        let is_cut = pipe.lengths.is_some() && count < available;
        if flags & MSG_PEEK == 0 {
            pipe.pop(count, self.wake_waiters());
        }
        let length = if is_cut && flags & MSG_TRUNC != 0 { available } else { count };
        Ok((length as i64, is_cut))
    }

    /// `flags` are those of `pwritev2`.
    pub(super) fn write(
        &mut self,
        fd: Fd,
        buffers: Buffers,
        offset: Option<u64>,
        flags: c_int,
    ) -> Result {
        require(flags & !(RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_APPEND) == 0, EOPNOTSUPP)?;
        let open_file = self.transfer_with(fd, offset)?;
        require(open_file.can_write(), EBADF)?;
        self.thread().naps = 0;
        let parts = buffers.parts(self.memory())?;

        match &open_file.object {
            Object::File(file) => self.write_to_file(&open_file, file, offset, flags, &parts),
            Object::Stream(stream) => self.write_stream(&open_file, stream, &parts, 0),
            Object::Output(output) => {
                let bytes = parts.gather(0, MAX_OUTPUT + 1)?;
                if self.log_ending.is_some() && self.repeats_line(Sink::Stream, &bytes) {
                    return Ok(bytes.len() as i64);
                }
                self.write_output(*output, &bytes)
            }
            Object::Counter(counter) => self.write_eventfd(&open_file, counter, &parts),
            Object::Socket(_) => self.send(&open_file, &parts, 0, Buffer::NULL),
            Object::Timer | Object::Inotify | Object::Signals(_) | Object::Epoll(_) => Err(EINVAL),
        }
    }

    /// Writes to a file of the disk, or to a device. `offset` and `flags` are those of `pwritev2`.
    fn write_to_file(
        &mut self,
        open_file: &OpenFile,
        file: &NamedFile,
        offset: Option<u64>,
        flags: c_int,
        parts: &Parts,
    ) -> Result {
        // Most devices take all bytes, and drop them.
        let id = match file.source {
            Source::Disk(id) if parts.length() > 0 => id,
            Source::Device(Device::Full) => return Err(ENOSPC),
            Source::Device(Device::Rules) => {
                return self.write_rules(open_file, &parts.gather(0, MAX_OUTPUT)?);
            }
            _ => return Ok(parts.length() as i64),
        };

        // Find where the write starts. With `O_APPEND`, Linux appends even if the call has an offset.
        let start = if open_file.has(O_APPEND) || flags & RWF_APPEND != 0 {
            self.length_of(id)
        } else {
            offset.unwrap_or(file.position.get())
        };
        let end = start.checked_add(parts.length() as u64).ok_or(EINVAL)?;
        require(end <= i64::MAX as u64, EINVAL)?;
        parts.check_alignment(open_file, start)?;
        let bytes = parts.gather(0, parts.length())?;

        // Copy a write to a log file into the output first: a full disk must not hide what the program has done.
        let is_log = self.log_ending.as_ref().is_some_and(|ending| file.path.ends_with(ending));
        if is_log && !self.repeats_line(Sink::File, &bytes) {
            let job = self.process().job;
            self.write_output(Output::Log(job), &bytes)?;
        }

        // Write the bytes. A disk that is nearly full takes only a part.
        let count = self.write_file(id, start, &bytes)?;
        if count < bytes.len() {
            self.turn.disk_trouble =
                Some(format!("can write only {count} of {} bytes to {:?}", bytes.len(), file.path));
        }
        self.notify_open_file(open_file, IN_MODIFY);
        if offset.is_none() {
            file.position.set(start + count as u64);
        }

        // For a synchronous write, store only the pages that it has written to, as Linux does.
        let mut to_sync = Vec::new();
        if open_file.has(O_DSYNC) || flags & (RWF_DSYNC | RWF_SYNC) != 0 {
            let pages =
                start as usize / PAGE * PAGE..(start as usize + count).next_multiple_of(PAGE);
            to_sync.push((id, Some(pages)));
        }
        self.sync_parts(to_sync, count as i64)
    }

    /// Writes to a pipe or a Unix socket, behind the bytes that earlier attempts of the call have written.
    pub(super) fn write_stream(
        &mut self,
        open_file: &OpenFile,
        stream: &Stream,
        parts: &Parts,
        flags: c_int,
    ) -> Result {
        let mut pipe = stream.writes.as_ref().ok_or(EBADF)?.borrow_mut();
        let length = parts.length();
        let is_message = pipe.lengths.is_some();
        let mut written = self.thread().progress as usize;
        require(!is_message || length < pipe.capacity, EMSGSIZE)?;

        // A write to a closed pipe fails, unless an earlier attempt has written bytes.
        if pipe.is_closed && (length > 0 || stream.is_socket()) {
            self.broken_pipe(if is_message { MSG_NOSIGNAL } else { flags });
            return if written > 0 { Ok(written as i64) } else { Err(EPIPE) };
        }

        // A message and a short write are never split, so they need room for all their bytes.
        let needed_room = if is_message {
            length + 1
        } else if length <= ATOMIC {
            length
        } else {
            1
        };

        // Write as much as fits, or wait if nothing was written yet.
        let has_something_to_write = length > 0 || is_message;
        if has_something_to_write && pipe.room() >= needed_room {
            let count = pipe.room().min(length - written);
            let bytes = match parts.gather(written as u64, count) {
                Ok(bytes) if bytes.len() == count => bytes,
                _ if written > 0 => return Ok(written as i64),
                _ => return Err(EFAULT),
            };
            if stream.is_socket() {
                pipe.set_sender(self.real_credentials());
            }
            pipe.push(&bytes, self.wake_waiters());
            written += count;
        } else if written == 0 && needed_room > 0 {
            return self.wait_to_write(open_file, flags);
        }

        self.thread().progress = written as u64;
        if written >= length {
            return Ok(written as i64);
        }

        // Wait for room for the rest. If the call cannot wait any longer, it returns what it has written.
        match self.wait_to_write(open_file, flags) {
            Err(EAGAIN | EINTR | Error::Restart) => Ok(written as i64),
            result => result,
        }
    }

    /// Whether these lines have just gone to the other sink. A program that logs to both has said them only once.
    fn repeats_line(&mut self, sink: Sink, bytes: &[u8]) -> bool {
        let hash = stable_hash(&bytes);
        let is_repeated = self.last_line.is_some_and(|last| last.0 != sink && last.1 == hash);
        self.last_line = (!is_repeated && bytes.ends_with(b"\n")).then_some((sink, hash));
        is_repeated
    }

    pub fn write_output(&mut self, output: Output, bytes: &[u8]) -> Result {
        let turn = &mut self.turn;
        let written = match output {
            Output::Standard => &mut turn.stdout,
            Output::Errors => &mut turn.stderr,
            Output::Log(job) | Output::Terminal(job) => turn.logs.entry(job).or_default(),
        };
        written.extend(bytes);
        if output != Output::Standard && written.len() > 2 * MAX_ERRORS {
            written.drain(..written.len() - MAX_ERRORS);
        }
        if turn.stdout.len() > MAX_OUTPUT {
            Err(self.end(End::TooMuchOutput))
        } else {
            Ok(bytes.len() as i64)
        }
    }

    pub(super) fn lseek(&mut self, fd: Fd, offset: i64, whence: c_int) -> Result {
        let open_file = self.open_file(fd)?;
        require((SEEK_SET..=SEEK_HOLE).contains(&whence), EINVAL)?;
        let file = match &open_file.object {
            Object::File(NamedFile { source: Source::Device(_), .. }) => return Ok(0),
            Object::File(file) => file,
            Object::Stream(_) | Object::Output(_) | Object::Socket(_) => return Err(ESPIPE),
            _ => return Ok(0),
        };

        let size = if whence < SEEK_END { 0 } else { self.status_of(&open_file).size as i64 };
        let position = match whence {
            SEEK_CUR => offset.checked_add(file.position.get() as i64),
            SEEK_SET | SEEK_END => offset.checked_add(size),
            // A file system need not report holes.
            _ if !(0..size).contains(&offset) => return Err(ENXIO),
            _ => Some(if whence == SEEK_DATA { offset } else { size }),
        };

        let position = position.filter(|position| *position >= 0).ok_or(EINVAL)?;
        file.position.set(position as u64);
        Ok(position)
    }
}

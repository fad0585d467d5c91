//! Descriptors, and what they refer to. A guest has none of them for real.

use super::epoll::Epoll;
use super::lower::LowerFile;
use super::pipe::Stream;
use super::process::MAX_DESCRIPTORS;
use super::pseudo_files::Device;
use super::socket::Socket;
use super::timers::TimerKey;
use super::{Id, Kernel, Result};
use crate::abi::*;
use sim_core::files::FileId;
use std::cell::{Cell, RefCell};
use std::rc::Rc;

#[derive(Clone)]
pub struct Descriptor {
    pub open_file: Rc<OpenFile>,
    pub closes_on_exec: bool,
}

/// What all duplicates of a descriptor share.
#[derive(Clone)]
pub struct OpenFile {
    pub id: u64,
    pub object: Object,
    pub flags: Cell<c_int>,
}

#[derive(Clone)]
pub enum Object {
    File(NamedFile),
    Stream(Stream),
    Output(Output),
    Counter(Counter),
    /// It has the timer with the id of its open file.
    Timer,
    /// The same for an instance of inotify.
    Inotify,
    /// A `signalfd`, with its set.
    Signals(Cell<u64>),
    Epoll(Epoll),
    Socket(Socket),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Output {
    Standard,
    Errors,
    /// The output of a job, as a pipe or as a terminal.
    Log(Id),
    Terminal(Id),
}

/// Where a program has written a line of its log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Sink {
    Stream,
    File,
}

/// An `eventfd`.
#[derive(Clone, Default)]
pub struct Counter {
    pub value: Cell<u64>,
    pub is_semaphore: bool,
    /// The stamps of the last write, and of the last read.
    pub stamps: Cell<[u64; 2]>,
}

/// A file, directory or device that was opened by its path.
#[derive(Clone)]
pub struct NamedFile {
    pub source: Source,
    /// The path when it was opened, without links.
    pub path: String,
    pub position: Cell<u64>,
    /// For a directory: the name and the type of each entry, from the first read on.
    pub listing: RefCell<Vec<(String, u8)>>,
}

impl NamedFile {
    pub fn new(source: Source, path: String) -> NamedFile {
        NamedFile { source, path, position: 0.into(), listing: Vec::new().into() }
    }
}

/// An open file of the host or of an image.
pub struct OpenLower {
    pub file: LowerFile,
    /// The real file. Only a regular file has one.
    pub content: Option<std::fs::File>,
}

#[derive(Clone)]
pub enum Source {
    Disk(FileId),
    Lower(Rc<OpenLower>),
    Text(Vec<u8>),
    Device(Device),
    /// A directory of pseudo-files.
    Directory,
}

impl OpenFile {
    /// The inode of what is no file.
    pub fn inode(&self) -> u64 {
        16 + self.id
    }

    pub fn has(&self, flag: c_int) -> bool {
        self.flags.get() & flag != 0
    }

    pub fn can_read(&self) -> bool {
        [O_RDONLY, O_RDWR].contains(&(self.flags.get() & O_ACCMODE))
    }

    pub fn can_write(&self) -> bool {
        [O_WRONLY, O_RDWR].contains(&(self.flags.get() & O_ACCMODE))
    }

    pub fn file(&self) -> Option<&NamedFile> {
        if let Object::File(file) = &self.object { Some(file) } else { None }
    }

    pub fn socket(&self) -> Result<&Socket> {
        if let Object::Socket(socket) = &self.object { Ok(socket) } else { Err(ENOTSOCK) }
    }

    pub fn is_for_rules(&self) -> bool {
        self.file().is_some_and(|file| matches!(file.source, Source::Device(Device::Rules)))
    }

    pub fn on_disk(&self) -> Option<FileId> {
        if let Source::Disk(id) = self.file()?.source { Some(id) } else { None }
    }
}

impl Kernel {
    /// The open file of a descriptor, also of one with `O_PATH`.
    #[inline(never)]
    pub fn any_open_file(&self, fd: Fd) -> Result<Rc<OpenFile>> {
        let found = self.processes[&self.pid()].descriptors.get(&fd);
        found.map(|descriptor| descriptor.open_file.clone()).ok_or(EBADF)
    }

    #[inline(never)]
    pub fn open_file(&self, fd: Fd) -> Result<Rc<OpenFile>> {
        Some(self.any_open_file(fd)?).filter(|open_file| !open_file.has(O_PATH)).ok_or(EBADF)
    }

    pub fn descriptor_limit(&mut self) -> u64 {
        self.process().limits[RLIMIT_NOFILE as usize][0]
    }

    /// The lowest free descriptor from `min` on.
    pub fn free_descriptor(&mut self, min: c_int) -> Result<Fd> {
        let mut used = self.process().descriptors.range(Fd(min)..).map(|(fd, _)| fd.0);
        let free = (min..).find(|fd| used.next() != Some(*fd)).unwrap_or(c_int::MAX);
        match free as u64 {
            MAX_DESCRIPTORS.. => {
                Err(self.refuse(format!("needed more than {MAX_DESCRIPTORS} descriptors"), EMFILE))
            }
            number if number >= self.descriptor_limit() => Err(EMFILE),
            _ => Ok(Fd(free)),
        }
    }

    /// Gives the current process a descriptor for a new object.
    #[inline(never)]
    pub fn open(&mut self, object: Object, flags: c_int) -> Result<Fd> {
        let fd = self.free_descriptor(0)?;
        let open_file = OpenFile { id: self.stamp(), object, flags: Cell::new(flags & !O_CLOEXEC) };
        open_file.on_disk().into_iter().for_each(|id| self.files.open(id));
        Ok(self.install(fd, Rc::new(open_file), flags & O_CLOEXEC != 0))
    }

    /// Lets a descriptor refer to an open file, and closes what it referred to.
    #[inline(never)]
    pub fn install(&mut self, fd: Fd, open_file: Rc<OpenFile>, closes_on_exec: bool) -> Fd {
        let old = self.process().descriptors.insert(fd, Descriptor { open_file, closes_on_exec });
        old.into_iter().for_each(|old| self.release(self.pid(), old));
        fd
    }

    /// Closes a descriptor that was removed from its process.
    pub fn release(&mut self, pid: Id, descriptor: Descriptor) {
        self.release_open_file(pid, descriptor.open_file);
    }

    pub fn release_open_file(&mut self, pid: Id, open_file: Rc<OpenFile>) {
        self.release_locks(pid, &open_file);
        let Some(open_file) = Rc::into_inner(open_file) else { return };
        self.notify_close(&open_file);
        open_file.on_disk().into_iter().for_each(|id| self.files.close(id));
        match open_file.object {
            Object::File(_) => self.finish_rule(open_file.id),
            Object::Stream(stream) => stream.close(self.wake_waiters()),
            Object::Socket(socket) => self.close_socket(&socket),
            Object::Inotify => drop(self.watchers.instances.remove(&open_file.id)),
            Object::Timer => drop(self.timers.remove(&TimerKey::Descriptor(open_file.id))),
            _ => {}
        }
    }

    /// The events of poll(2) that an open file has now.
    pub fn events(&self, open_file: &OpenFile) -> c_short {
        let when = |is: bool, events: c_short| if is { events } else { 0 };
        let events = match &open_file.object {
            Object::File(_) => POLLIN | POLLOUT,
            Object::Stream(stream) => stream.events(),
            Object::Output(_) => POLLOUT,
            Object::Counter(Counter { value, .. }) => {
                when(value.get() > 0, POLLIN) | when(value.get() < u64::MAX - 1, POLLOUT)
            }
            Object::Timer => {
                when(self.timers[&TimerKey::Descriptor(open_file.id)].expirations > 0, POLLIN)
            }
            Object::Inotify => {
                when(!self.watchers.instances[&open_file.id].queue.is_empty(), POLLIN)
            }
            Object::Signals(set) => when(self.pending_set() & set.get() != 0, POLLIN),
            Object::Epoll(epoll) => when(!self.ready_in(epoll).is_empty(), POLLIN),
            Object::Socket(socket) => self.readiness(socket).0,
        };
        events | when(events & POLLIN != 0, POLLRDNORM) | when(events & POLLOUT != 0, POLLWRNORM)
    }

    /// The stamps of the last change for a reader, and for a writer. Edge-triggered `epoll` needs them.
    pub fn changes(&self, open_file: &OpenFile) -> [u64; 2] {
        match &open_file.object {
            Object::Stream(stream) => stream.stamps(),
            Object::Socket(socket) => self.readiness(socket).1,
            Object::Counter(counter) => counter.stamps.get(),
            Object::Timer => [self.timers[&TimerKey::Descriptor(open_file.id)].stamp, 0],
            Object::Inotify => [self.watchers.instances[&open_file.id].stamp, 0],
            Object::Signals(_) => [self.processes[&self.pid()].signalled, 0],
            Object::Epoll(epoll) => [self.ready_in(epoll).last().map_or(0, |ready| ready.since), 0],
            Object::File(_) | Object::Output(_) => [0; 2],
        }
    }
}

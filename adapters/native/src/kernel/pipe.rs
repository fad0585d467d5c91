//! Pipes. A connection of Unix sockets has two.

use super::descriptor::OpenFile;
use crate::abi::*;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::ops::Range;
use std::rc::Rc;

/// The capacities in Linux.
pub const PIPE_CAPACITY: usize = 65_536;
pub const SOCKET_CAPACITY: usize = 212_992;
/// A write of at most this many bytes is never split.
pub const ATOMIC: usize = 4_096;

/// A process, with its user and its group.
pub type Credentials = (super::Id, [u32; 2]);

#[derive(Clone)]
pub struct Pipe {
    /// For one of pipe(2): a number that no other one of its machine has.
    pub id: u64,
    pub bytes: VecDeque<u8>,
    pub capacity: usize,
    /// If it keeps the bounds of messages: their lengths.
    pub lengths: Option<VecDeque<usize>>,
    /// Whether one of its ends is closed or shut down.
    pub is_closed: bool,
    /// Whether its reader was closed with unread bytes. A socket reports that once.
    pub is_reset: bool,
    /// The stamps of the last change for its reader, and for its writer.
    pub for_reader: u64,
    pub for_writer: u64,
    /// The number of bytes that it ever got, and the descriptors that travel with some of them.
    pub written: u64,
    pub passed: VecDeque<(Range<u64>, Rc<OpenFile>)>,
    /// The process that has made the connection, with its user and group, for `SO_PEERCRED`.
    pub connector: Credentials,
    /// Each change of the process that writes to a socket, with the number of bytes before it.
    senders: Vec<(u64, Credentials)>,
    pub name: Option<Name>,
}

/// What only a named pipe has. Each pair is for readers, and for writers.
#[derive(Clone, Copy)]
pub struct Name {
    pub file: sim_core::files::FileId,
    /// The ends that are open, and those that were ever opened.
    pub open: [u32; 2],
    pub opened: [u32; 2],
}

impl Pipe {
    pub fn new(capacity: usize, has_messages: bool) -> Rc<RefCell<Pipe>> {
        Rc::new(RefCell::new(Pipe {
            id: 0,
            bytes: VecDeque::new(),
            capacity,
            lengths: has_messages.then(VecDeque::new),
            is_closed: false,
            is_reset: false,
            for_reader: 0,
            for_writer: 0,
            written: 0,
            connector: (0, [0; 2]),
            senders: Vec::new(),
            name: None,
            passed: VecDeque::new(),
        }))
    }

    pub fn room(&self) -> usize {
        let messages = self.lengths.as_ref().map_or(0, VecDeque::len);
        self.capacity.saturating_sub(self.bytes.len() + messages)
    }

    /// The bytes that one read can get. None if it is empty.
    pub fn available(&self) -> Option<usize> {
        match &self.lengths {
            Some(lengths) => lengths.front().copied(),
            None => {
                // A read ends with the bytes that bring descriptors.
                let later = self.passed.front().map_or(0, |(bytes, _)| self.written - bytes.end);
                Some(self.bytes.len().saturating_sub(later as usize)).filter(|count| *count > 0)
            }
        }
    }

    pub fn push(&mut self, bytes: &[u8], stamp: u64) {
        self.bytes.extend(bytes);
        self.written += bytes.len() as u64;
        self.lengths.iter_mut().for_each(|lengths| lengths.push_back(bytes.len()));
        self.for_reader = stamp;
    }

    /// Notes who writes the next bytes.
    pub fn set_sender(&mut self, sender: Credentials) {
        if self.senders.last().is_none_or(|(_, last)| *last != sender) {
            self.senders.push((self.written, sender));
        }
    }

    /// Who has written the next unread byte, and how many bytes come before those of another process.
    pub fn next_sender(&mut self) -> (Credentials, usize) {
        let read = self.written - self.bytes.len() as u64;
        while self.senders.get(1).is_some_and(|(start, _)| *start <= read) {
            self.senders.remove(0);
        }

        let sender = self.senders.first().map(|(_, sender)| *sender).unwrap_or_default();
        let end = self.senders.get(1).map_or(self.written, |(start, _)| *start);
        (sender, (end - read) as usize)
    }

    /// Removes bytes that were read, or the whole message.
    pub fn pop(&mut self, count: usize, stamp: u64) {
        if self.room() < ATOMIC {
            self.for_writer = stamp;
        }
        let count = self.lengths.as_mut().and_then(VecDeque::pop_front).unwrap_or(count);
        self.bytes.drain(..count);
    }

    /// The number of descriptors that came with the bytes that were read.
    pub fn arrived(&self) -> usize {
        self.passed
            .partition_point(|(bytes, _)| bytes.start < self.written - self.bytes.len() as u64)
    }

    /// Removes the descriptors that have arrived.
    pub fn take_passed(&mut self) -> Vec<Rc<OpenFile>> {
        self.passed.drain(..self.arrived()).map(|(_, open_file)| open_file).collect()
    }

    pub fn close(&mut self, stamp: u64) {
        (self.is_closed, self.for_reader, self.for_writer) = (true, stamp, stamp);
    }
}

/// An end of a pipe, or a socket with both directions.
#[derive(Clone)]
pub struct Stream {
    pub reads: Option<Rc<RefCell<Pipe>>>,
    pub writes: Option<Rc<RefCell<Pipe>>>,
}

impl Stream {
    pub fn is_socket(&self) -> bool {
        self.reads
            .as_ref()
            .zip(self.writes.as_ref())
            .is_some_and(|(reads, writes)| !Rc::ptr_eq(reads, writes))
    }

    /// Its pipe, unless it is a socket.
    pub fn pipe(&self) -> Option<&Rc<RefCell<Pipe>>> {
        self.reads.as_ref().or(self.writes.as_ref()).filter(|_| !self.is_socket())
    }

    /// Counts its ends when it is opened or closed. False if its pipe has no name.
    pub fn count_ends(&self, change: i32) -> bool {
        let Some(mut pipe) = self.pipe().map(|pipe| pipe.borrow_mut()) else { return false };
        let Some(name) = &mut pipe.name else { return false };
        for (side, _) in
            [&self.reads, &self.writes].iter().enumerate().filter(|(_, end)| end.is_some())
        {
            name.open[side] = name.open[side].saturating_add_signed(change);
            name.opened[side] += u32::from(change > 0);
        }
        pipe.is_closed = name.open.contains(&0);
        true
    }

    pub fn stamps(&self) -> [u64; 2] {
        [
            self.reads.as_ref().map_or(0, |pipe| pipe.borrow().for_reader),
            self.writes.as_ref().map_or(0, |pipe| pipe.borrow().for_writer),
        ]
    }

    /// The events of poll(2).
    pub fn events(&self) -> c_short {
        let when = |is: bool, events: c_short| if is { events } else { 0 };
        let [reads, writes] =
            [&self.reads, &self.writes].map(|end| end.as_ref().map(|pipe| pipe.borrow()));
        let usual = when(reads.as_ref().is_some_and(|pipe| pipe.available().is_some()), POLLIN)
            | when(writes.as_ref().is_some_and(|pipe| pipe.room() >= ATOMIC), POLLOUT);
        usual
            | match (reads, writes) {
                (Some(reads), Some(writes)) => {
                    when(reads.is_closed, POLLIN | POLLRDHUP)
                        | when(reads.is_closed && writes.is_closed, POLLHUP | POLLOUT)
                        | when(writes.is_reset, POLLERR)
                }
                (Some(reads), None) => when(
                    reads.is_closed && reads.name.is_none_or(|name| name.opened[1] > 0),
                    POLLHUP,
                ),
                (None, writes) => when(writes.is_some_and(|pipe| pipe.is_closed), POLLERR),
            }
    }

    pub fn close(&self, stamp: u64) {
        self.writes.iter().chain(&self.reads).for_each(|pipe| pipe.borrow_mut().close(stamp));
        if !self.count_ends(-1)
            && let Some(mut reads) = self.reads.as_ref().map(|pipe| pipe.borrow_mut())
        {
            reads.is_reset = self.is_socket() && reads.available().is_some();
            reads.bytes.clear();
        }
    }
}

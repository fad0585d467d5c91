//! One end of a TCP connection: numbered segments, acknowledgements, repetitions and a window (after RFC 9293).

use super::packet::{Body, Bytes, Packet, Segment, SocketId};
use super::{Output, Waiters, Wire};
use sim_core::{NodeId, Span, Time};
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind, IoSlice};
use std::task::{Poll, Waker};

/// The maximum number of bytes that were written, and that the other application has not read.
const WINDOW: usize = 256 << 10;
/// The maximum number of bytes in a segment.
const LARGEST: usize = 16 << 10;
/// The maximum number of segments without an acknowledgement.
const UNACKNOWLEDGED: usize = 256;
/// An acknowledgement waits for data to travel with: this long, and for at most this many segments.
const ACK_DELAY: Span = Span::millis(40);
const ACK_EVERY: u32 = 32;
/// The time until the first repetition, as on Linux. It doubles three times, so that a healed link works soon.
const RESEND: Span = Span::millis(200);
/// The number of repetitions after which the connection fails, as on Linux.
const TRIES: u32 = 15;

/// The two ends of a connection.
#[derive(Clone, Copy)]
pub(crate) struct Ends {
    pub id: SocketId,
    pub port: u16,
    pub peer: NodeId,
    /// 0 until the peer has accepted.
    pub peer_id: SocketId,
    pub peer_port: u16,
    pub is_server: bool,
}

pub(crate) struct Connection {
    pub ends: Ends,
    outgoing: Outgoing,
    incoming: Incoming,
    error: Option<ErrorKind>,
    /// Whether an application has it, or will get it from a listener.
    pub(super) is_open: bool,
    /// The time of its entry in the queue of timers.
    pub(super) queued: Time,
}

#[derive(Default)]
struct Outgoing {
    sent: u32,
    /// The last segments that were sent.
    unacknowledged: VecDeque<Body>,
    unread: usize,
    resend_at: Option<Time>,
    tries: u32,
    is_closed: bool,
    writers: Waiters,
}

#[derive(Default)]
struct Incoming {
    received: u32,
    acknowledged: u32,
    ack_at: Option<Time>,
    /// The segments after a gap.
    early: BTreeMap<u32, Body>,
    bytes: VecDeque<u8>,
    /// The bytes that were read since the last `Body::Window`.
    read: usize,
    is_closed: bool,
    readers: Waiters,
}

impl Connection {
    /// Sends the first segment of this end.
    pub(super) fn new(ends: Ends, wire: &mut Wire<'_>) -> Connection {
        let incoming = Incoming { received: u32::from(ends.is_server), ..Incoming::default() };
        let (outgoing, is_open, queued) = (Outgoing::default(), !ends.is_server, Time::NEVER);
        let mut connection = Connection { ends, outgoing, incoming, error: None, is_open, queued };
        let first =
            if ends.is_server { Body::Accept } else { Body::Connect { from_port: ends.port } };
        connection.send(first, wire);
        connection
    }

    /// Whether the peer has acknowledged the first segment.
    pub(super) fn is_established(&self) -> bool {
        self.error.is_none() && self.outgoing.sent as usize > self.outgoing.unacknowledged.len()
    }

    /// Whether the kernel can forget it.
    pub(super) fn is_over(&self) -> bool {
        !self.is_open && self.outgoing.unacknowledged.is_empty()
    }

    pub(super) fn next_due(&self) -> Time {
        let never = |time: Option<Time>| time.unwrap_or(Time::NEVER);
        never(self.outgoing.resend_at).min(never(self.incoming.ack_at))
    }

    /// Whether a segment from this socket belongs to the connection.
    pub(super) fn expects(&self, segment: &Segment) -> bool {
        self.error.is_none() && [0, segment.from].contains(&self.ends.peer_id)
    }

    pub(super) fn receive(&mut self, segment: &Segment, wire: &mut Wire<'_>) {
        if segment.body == Body::Reset {
            let is_refused = self.ends.peer_id == 0;
            let why =
                if is_refused { ErrorKind::ConnectionRefused } else { ErrorKind::ConnectionReset };
            return self.fail(why, wire);
        }
        self.ends.peer_id = segment.from;
        self.acknowledge(segment.ack, wire);
        if segment.body == Body::Ack {
            return;
        }
        if segment.number > self.incoming.received {
            self.incoming.early.insert(segment.number, segment.body.clone());
        } else if segment.number == self.incoming.received {
            self.deliver(&segment.body, wire);
            while let Some(next) = self.incoming.early.remove(&self.incoming.received) {
                self.deliver(&next, wire);
            }
        }
        let incoming = &mut self.incoming;
        let is_urgent =
            segment.body == Body::Accept || incoming.received - incoming.acknowledged >= ACK_EVERY;
        let due = if is_urgent { wire.now } else { wire.now + ACK_DELAY };
        incoming.ack_at = Some(incoming.ack_at.map_or(due, |earlier| earlier.min(due)));
        if self.outgoing.is_closed && !self.is_open && !self.incoming.bytes.is_empty() {
            self.reset(wire);
        }
    }

    fn acknowledge(&mut self, ack: u32, wire: &mut Wire<'_>) {
        let outgoing = &mut self.outgoing;
        let left = outgoing.sent.saturating_sub(ack) as usize;
        if left < outgoing.unacknowledged.len() {
            outgoing.unacknowledged.drain(..outgoing.unacknowledged.len() - left);
            (outgoing.tries, outgoing.resend_at) = (0, (left > 0).then_some(wire.now + RESEND));
            outgoing.writers.wake(wire.woken);
        }
    }

    fn deliver(&mut self, body: &Body, wire: &mut Wire<'_>) {
        self.incoming.received += 1;
        match body {
            Body::Data(bytes) => self.incoming.bytes.extend(&*bytes.0),
            Body::Close => self.incoming.is_closed = true,
            Body::Window(read) => {
                self.outgoing.unread -= *read as usize;
                return self.outgoing.writers.wake(wire.woken);
            }
            _ => return,
        }
        self.incoming.readers.wake(wire.woken);
    }

    pub(super) fn send_due(&mut self, wire: &mut Wire<'_>) {
        if self.outgoing.resend_at.is_some_and(|due| due <= wire.now) {
            self.outgoing.tries += 1;
            if self.outgoing.tries > TRIES {
                return self.fail(ErrorKind::TimedOut, wire);
            }
            self.outgoing.resend_at = Some(wire.now + RESEND * (1 << self.outgoing.tries.min(3)));
            let first = self.outgoing.sent - self.outgoing.unacknowledged.len() as u32;
            for (number, body) in (first..).zip(self.outgoing.unacknowledged.clone()) {
                self.transmit(number, body, wire);
            }
        }
        if self.incoming.ack_at.is_some_and(|due| due <= wire.now) {
            self.transmit(0, Body::Ack, wire);
        }
    }

    fn send(&mut self, body: Body, wire: &mut Wire<'_>) {
        if self.error.is_none() {
            self.outgoing.unacknowledged.push_back(body.clone());
            self.outgoing.resend_at.get_or_insert(wire.now + RESEND);
            self.transmit(self.outgoing.sent, body, wire);
            self.outgoing.sent += 1;
        }
    }

    fn transmit(&mut self, number: u32, body: Body, wire: &mut Wire<'_>) {
        (self.incoming.ack_at, self.incoming.acknowledged) = (None, self.incoming.received);
        wire.output.push(Output::Send(self.ends.peer, self.packet(number, body)));
    }

    fn packet(&self, number: u32, body: Body) -> Packet {
        let Ends { id: from, peer_id: to, is_server: is_reply, .. } = self.ends;
        let port = if is_reply { self.ends.port } else { self.ends.peer_port };
        Packet::Tcp(Segment { from, to, port, is_reply, number, ack: self.incoming.received, body })
    }

    /// The packet that resets the connection. None if the peer cannot know the connection any more, or not yet.
    pub(super) fn reset_packet(&self) -> Option<Packet> {
        (self.error.is_none() && self.ends.peer_id != 0).then(|| self.packet(0, Body::Reset))
    }

    pub(super) fn reset(&mut self, wire: &mut Wire<'_>) {
        wire.output.extend(self.reset_packet().map(|reset| Output::Send(self.ends.peer, reset)));
        self.fail(ErrorKind::ConnectionReset, wire);
    }

    fn fail(&mut self, why: ErrorKind, wire: &mut Wire<'_>) {
        (self.error, self.outgoing.resend_at, self.incoming.ack_at) = (Some(why), None, None);
        self.outgoing.unacknowledged.clear();
        self.outgoing.writers.wake(wire.woken);
        self.incoming.readers.wake(wire.woken);
    }

    pub fn poll_connected(&mut self, waker: &Waker) -> Poll<io::Result<()>> {
        match self.error {
            _ if self.ends.peer_id != 0 => Poll::Ready(Ok(())),
            Some(error) => Poll::Ready(Err(error.into())),
            None => self.outgoing.writers.wait(waker),
        }
    }

    /// The next bytes, without removing them. They are empty at the end of the stream.
    pub fn poll_peek(&mut self, waker: &Waker) -> Poll<io::Result<&[u8]>> {
        match self.error {
            _ if !self.incoming.bytes.is_empty() || self.incoming.is_closed => {
                Poll::Ready(Ok(self.incoming.bytes.make_contiguous()))
            }
            Some(error) => Poll::Ready(Err(error.into())),
            None => self.incoming.readers.wait(waker),
        }
    }

    pub fn consume(&mut self, count: usize, wire: &mut Wire<'_>) {
        match count == self.incoming.bytes.len() {
            true => self.incoming.bytes.clear(),
            false => drop(self.incoming.bytes.drain(..count)),
        }
        self.incoming.read += count;
        if self.incoming.read >= WINDOW / 4 {
            let read = std::mem::take(&mut self.incoming.read);
            self.send(Body::Window(read as u32), wire);
        }
    }

    /// The number of bytes that can be written.
    pub fn poll_room(&mut self, waker: &Waker) -> Poll<io::Result<usize>> {
        let outgoing = &mut self.outgoing;
        if let Some(error) = self.error.or(outgoing.is_closed.then_some(ErrorKind::BrokenPipe)) {
            return Poll::Ready(Err(error.into()));
        }
        if outgoing.unread == WINDOW || outgoing.unacknowledged.len() >= UNACKNOWLEDGED {
            return outgoing.writers.wait(waker);
        }
        Poll::Ready(Ok(LARGEST.min(WINDOW - outgoing.unread)))
    }

    /// Sends the first bytes of these parts in one segment, and returns their number.
    pub fn write(&mut self, parts: &[IoSlice<'_>], room: usize, wire: &mut Wire<'_>) -> usize {
        let bytes = Bytes(match parts {
            [one] => one[..one.len().min(room)].into(),
            _ => parts.iter().flat_map(|part| part.iter().copied()).take(room).collect(),
        });
        let count = bytes.0.len();
        if count > 0 {
            self.outgoing.unread += count;
            self.send(Body::Data(bytes), wire);
        }
        count
    }

    /// Ends the stream to the peer.
    pub fn shut_down(&mut self, wire: &mut Wire<'_>) {
        if !std::mem::replace(&mut self.outgoing.is_closed, true) {
            self.send(Body::Close, wire);
        }
    }

    /// The application drops it. As on Linux, unread bytes cause a reset.
    pub fn close(&mut self, wire: &mut Wire<'_>) {
        self.is_open = false;
        match self.ends.peer_id == 0 || !self.incoming.bytes.is_empty() {
            true => self.reset(wire),
            false => self.shut_down(wire),
        }
    }
}

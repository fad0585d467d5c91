//! One end of a TCP connection: numbered segments, acknowledgements, repetitions and a window (after RFC 9293).

mod buffer;

pub use buffer::{MSS, Tuning};

use crate::packet::{Body, Bytes, Extra, Packet, Segment, SocketId};
use crate::{Route, Waiters, Wire};
use buffer::Buffer;
use sim_core::{NodeId, Span, Time};
use std::cell::Cell;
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
/// The time of the 15 repetitions after which Linux gives up, with these short pauses.
const PATIENCE: Span = Span::millis(22_200);
/// Linux gives up a connection that was never accepted after six repetitions, which take this long (`tcp_syn_retries`).
const TO_CONNECT: Span = Span::secs(127);

/// When a connection gives up a peer that is silent.
#[derive(Clone, Copy)]
pub struct Timeouts {
    /// How long it waits for an acknowledgement.
    pub patience: Span,
    pub keepalive: Option<Keepalive>,
}

#[derive(Clone, Copy)]
pub struct Keepalive {
    /// The silence before a probe, and how long the probe is repeated.
    pub idle: Span,
    pub patience: Span,
}

/// A segment without an effect, which the peer must acknowledge.
const PROBE: Body = Body::Window(0);

/// The two ends of a connection.
#[derive(Clone, Copy)]
pub struct Ends {
    pub id: SocketId,
    pub port: u16,
    pub peer: NodeId,
    /// 0 until the peer has accepted.
    pub peer_id: SocketId,
    pub peer_port: u16,
    pub is_server: bool,
    /// From the end that has connected to the end that has accepted.
    pub route: Option<Route>,
}

#[derive(Clone)]
pub struct Connection {
    pub ends: Ends,
    outgoing: Outgoing,
    incoming: Incoming,
    buffer: Option<Box<Buffer>>,
    /// Whether this end has ended its stream before the other one.
    pub(crate) has_closed_first: bool,
    error: Option<ErrorKind>,
    /// Whether a call has reported the error. Linux does so once.
    has_reported: Cell<bool>,
    pub timeouts: Timeouts,
    /// Whether an application has it, or will get it from a listener.
    pub(crate) is_open: bool,
    /// The time of its entry in the queue of timers.
    pub(crate) queued: Time,
}

#[derive(Clone, Default)]
struct Outgoing {
    sent: u32,
    /// The last segments that were sent.
    unacknowledged: VecDeque<Body>,
    unread: usize,
    resend_at: Option<Time>,
    tries: u32,
    /// The sum of the waits between these tries. A pause of the machine does not count.
    waited: Span,
    is_closed: bool,
    writers: Waiters,
}

#[derive(Clone, Default)]
struct Incoming {
    received: u32,
    acknowledged: u32,
    ack_at: Option<Time>,
    /// When the last segment arrived.
    heard: Time,
    /// The segments after a gap.
    early: BTreeMap<u32, Body>,
    bytes: VecDeque<u8>,
    /// The bytes that were read since the last `Body::Window`.
    read: usize,
    is_closed: bool,
    readers: Waiters,
}

impl Connection {
    /// Creates one end of a connection, and sends its first segment.
    pub(crate) fn new(ends: Ends, is_buffered: bool, wire: &mut Wire<'_>) -> Connection {
        // A server has already received the first segment of its client.
        let incoming = Incoming {
            received: u32::from(ends.is_server),
            heard: wire.now,
            ..Incoming::default()
        };
        let mut connection = Connection {
            ends,
            outgoing: Outgoing::default(),
            incoming,
            buffer: is_buffered.then(Box::default),
            has_closed_first: false,
            error: None,
            has_reported: Cell::new(false),
            timeouts: Timeouts { patience: PATIENCE, keepalive: None },
            is_open: !ends.is_server,
            queued: Time::NEVER,
        };

        let first = if ends.is_server {
            Body::Accept
        } else {
            Body::Connect { from_port: ends.port, route: Extra::new(ends.route) }
        };
        connection.send(first, wire);
        connection
    }

    /// Whether the peer has acknowledged the first segment.
    #[inline]
    pub(crate) fn is_established(&self) -> bool {
        self.error.is_none() && self.outgoing.sent as usize > self.outgoing.unacknowledged.len()
    }

    /// Whether the kernel can forget it.
    #[inline]
    pub(crate) fn is_over(&self) -> bool {
        !self.is_open && self.outgoing.unacknowledged.is_empty() && !self.has_unsent()
    }

    #[inline]
    pub(crate) fn next_due(&self) -> Time {
        let never = |time: Option<Time>| time.unwrap_or(Time::NEVER);
        never(self.outgoing.resend_at.or(self.probe_at())).min(never(self.incoming.ack_at))
    }

    #[inline]
    fn probe_at(&self) -> Option<Time> {
        let is_idle = self.error.is_none() && self.outgoing.unacknowledged.is_empty();
        // Without a probe, a full window would hide that the peer has lost the connection.
        if is_idle && self.has_unsent() {
            return Some(self.incoming.heard + RESEND * 8);
        }
        Some(self.incoming.heard + self.timeouts.keepalive.filter(|_| is_idle)?.idle)
    }

    fn patience(&self) -> Span {
        if self.ends.peer_id == 0 {
            return self.timeouts.patience.min(TO_CONNECT);
        }
        let is_probing = self.outgoing.unacknowledged.iter().all(|body| *body == PROBE);
        self.timeouts
            .keepalive
            .filter(|_| is_probing && !self.has_unsent())
            .map_or(self.timeouts.patience, |keepalive| keepalive.patience)
    }

    pub fn error(&self) -> Option<ErrorKind> {
        self.error
    }

    pub fn has_new_error(&self) -> bool {
        self.error.is_some() && !self.has_reported.get()
    }

    /// The error that no call has reported yet.
    pub fn take_error(&self) -> Option<ErrorKind> {
        match self.error.filter(|_| !self.has_reported.replace(true))? {
            ErrorKind::ConnectionReset if self.incoming.is_closed => Some(ErrorKind::BrokenPipe),
            error => Some(error),
        }
    }

    /// Whether no further bytes will arrive.
    pub fn has_ended(&self) -> bool {
        self.error.is_some() || self.incoming.is_closed
    }

    /// Whether both directions have ended.
    pub fn is_hung_up(&self) -> bool {
        self.error.is_some() || self.closed() == [true; 2]
    }

    /// The tasks that wait to read, and those that wait to write.
    #[inline]
    pub fn waiters(&mut self) -> [&mut Waiters; 2] {
        [&mut self.incoming.readers, &mut self.outgoing.writers]
    }

    /// The number of bytes that can be read.
    pub fn available(&self) -> usize {
        self.incoming.bytes.len()
    }

    /// The number of bytes that the next write can have.
    #[inline]
    pub fn room(&self) -> usize {
        if let Some(buffer) = &self.buffer {
            return buffer.room();
        }
        let is_open = self.outgoing.unacknowledged.len() < UNACKNOWLEDGED;
        if is_open { LARGEST.min(WINDOW - self.outgoing.unread) } else { 0 }
    }

    /// Whether the stream from the peer has ended, and that to it.
    pub fn closed(&self) -> [bool; 2] {
        [self.incoming.is_closed, self.outgoing.is_closed]
    }

    /// The stamps of the last change for a reader, and for a writer.
    pub fn stamps(&self) -> [u64; 2] {
        [self.incoming.readers.stamp, self.outgoing.writers.stamp]
    }

    /// Whether a segment from this socket belongs to the connection.
    #[inline]
    pub(crate) fn expects(&self, segment: &Segment) -> bool {
        self.error.is_none() && [0, segment.from].contains(&self.ends.peer_id)
    }

    /// Processes a segment from the other end.
    pub(crate) fn receive(&mut self, segment: &Segment, wire: &mut Wire<'_>) {
        // A reset before any other segment of the peer refuses the connection.
        if segment.body == Body::Reset {
            let is_refused = self.ends.peer_id == 0;
            let why =
                if is_refused { ErrorKind::ConnectionRefused } else { ErrorKind::ConnectionReset };
            return self.fail(why, wire);
        }

        // Wake the writers. The first segment of the peer completes a connect, and an acknowledgement may make room.
        if self.ends.peer_id == 0 || !self.is_writable() {
            self.outgoing.writers.wake(wire);
        }
        self.ends.peer_id = segment.from;
        self.incoming.heard = wire.now;
        self.acknowledge(segment.ack, wire);
        if segment.body == Body::Ack {
            return self.flush(false, wire);
        }

        // Deliver the segments in order. An early one waits for those before it, and a duplicate is dropped.
        if segment.number > self.incoming.received {
            self.incoming.early.insert(segment.number, segment.body.clone());
        } else if segment.number == self.incoming.received {
            self.deliver(&segment.body, wire);
            while let Some(next) = self.incoming.early.remove(&self.incoming.received) {
                self.deliver(&next, wire);
            }
        }

        // Acknowledge the segment, at once or after a delay.
        let incoming = &mut self.incoming;
        let is_urgent = segment.body == Body::Accept
            || incoming.received - incoming.acknowledged >= ACK_EVERY
            || self.buffer.as_ref().is_some_and(|buffer| buffer.must_acknowledge());
        let due = if is_urgent { wire.now } else { wire.now + ACK_DELAY };
        incoming.ack_at = Some(incoming.ack_at.map_or(due, |earlier| earlier.min(due)));

        // Data that no application will read resets the connection.
        if self.outgoing.is_closed && !self.is_open && !self.incoming.bytes.is_empty() {
            self.reset(wire);
        }
        self.flush(false, wire);
    }

    fn acknowledge(&mut self, ack: u32, wire: &mut Wire<'_>) {
        let outgoing = &mut self.outgoing;
        let left = outgoing.sent.saturating_sub(ack) as usize;
        if left < outgoing.unacknowledged.len() {
            while outgoing.unacknowledged.len() > left {
                if let (Some(Body::Data(bytes)), Some(buffer)) =
                    (outgoing.unacknowledged.pop_front(), &mut self.buffer)
                {
                    buffer.on_acknowledged(bytes.0.len());
                }
            }
            (outgoing.tries, outgoing.resend_at) = (0, (left > 0).then_some(wire.now + RESEND));
            outgoing.waited = Span::ZERO;
        }
    }

    fn deliver(&mut self, body: &Body, wire: &mut Wire<'_>) {
        self.incoming.received += 1;
        match body {
            Body::Data(bytes) => {
                self.incoming.bytes.extend(&*bytes.0);
                if let Some(buffer) = &mut self.buffer {
                    buffer.on_received(bytes.0.len(), wire.now);
                }
            }
            Body::Close => self.incoming.is_closed = true,
            Body::Window(read) => return self.outgoing.unread -= *read as usize,
            _ => return,
        }
        self.incoming.readers.wake(wire);
    }

    /// Sends what is due: repetitions, a keepalive probe and a delayed acknowledgement.
    pub(crate) fn send_due(&mut self, wire: &mut Wire<'_>) {
        // Repeat all unacknowledged segments. The wait doubles up to three times, until the patience ends.
        if self.outgoing.resend_at.is_some_and(|due| due <= wire.now) {
            self.outgoing.waited += RESEND * (1 << self.outgoing.tries.min(3));
            self.outgoing.tries += 1;
            if self.outgoing.waited >= self.patience() {
                return self.fail(ErrorKind::TimedOut, wire);
            }

            let left = Span(self.patience().0 - self.outgoing.waited.0);
            self.outgoing.resend_at =
                Some(wire.now + left.min(RESEND * (1 << self.outgoing.tries.min(3))));
            let first = self.outgoing.sent - self.outgoing.unacknowledged.len() as u32;
            for (number, body) in (first..).zip(self.outgoing.unacknowledged.clone()) {
                self.transmit(number, body, wire);
            }
        }

        // Probe an idle connection.
        if self.probe_at().is_some_and(|due| due <= wire.now) {
            self.send(PROBE, wire);
        }

        // Send a delayed acknowledgement. It takes no number of its own.
        if self.incoming.ack_at.is_some_and(|due| due <= wire.now) {
            if let Some(buffer) = &mut self.buffer {
                // Stop expecting quick answers if the acknowledgement has waited in vain for data to travel with.
                buffer.is_interactive &= buffer.must_acknowledge();
            }
            self.transmit(0, Body::Ack, wire);
        }
    }

    #[inline]
    fn send(&mut self, body: Body, wire: &mut Wire<'_>) {
        if self.error.is_none() {
            self.outgoing.unacknowledged.push_back(body.clone());
            self.outgoing.resend_at.get_or_insert(wire.now + RESEND);
            self.transmit(self.outgoing.sent, body, wire);
            self.outgoing.sent += 1;
        }
    }

    #[inline]
    fn transmit(&mut self, number: u32, body: Body, wire: &mut Wire<'_>) {
        (self.incoming.ack_at, self.incoming.acknowledged) = (None, self.incoming.received);
        if let Some(buffer) = &mut self.buffer {
            buffer.owed = 0;
        }
        wire.output.send(self.ends.peer, self.packet(number, body));
    }

    #[inline]
    fn packet(&self, number: u32, body: Body) -> Packet {
        let Ends { id: from, peer_id: to, is_server: is_reply, .. } = self.ends;
        let port = if is_reply { self.ends.port } else { self.ends.peer_port };
        Packet::Tcp(Segment { from, to, port, is_reply, number, ack: self.incoming.received, body })
    }

    /// The packet that resets the connection. None if the peer cannot know the connection any more, or not yet.
    pub(crate) fn reset_packet(&self) -> Option<Packet> {
        (self.error.is_none() && self.ends.peer_id != 0).then(|| self.packet(0, Body::Reset))
    }

    pub fn reset(&mut self, wire: &mut Wire<'_>) {
        self.reset_packet().into_iter().for_each(|reset| wire.output.send(self.ends.peer, reset));
        self.fail(ErrorKind::ConnectionReset, wire);
    }

    fn fail(&mut self, why: ErrorKind, wire: &mut Wire<'_>) {
        (self.error, self.outgoing.resend_at, self.incoming.ack_at) = (Some(why), None, None);
        self.outgoing.unacknowledged.clear();
        self.outgoing.writers.wake(wire);
        self.incoming.readers.wake(wire);
    }

    pub fn poll_connected(&mut self, waker: &Waker) -> Poll<io::Result<()>> {
        match self.error {
            _ if self.ends.peer_id != 0 => Poll::Ready(Ok(())),
            Some(error) => Poll::Ready(Err(error.into())),
            None => self.outgoing.writers.wait(waker),
        }
    }

    /// The next bytes, without removing them. They are empty at the end of the stream.
    #[inline]
    pub fn poll_peek(&mut self, waker: &Waker) -> Poll<io::Result<&[u8]>> {
        match self.error {
            _ if !self.incoming.bytes.is_empty() || self.incoming.is_closed => {
                Poll::Ready(Ok(self.incoming.bytes.make_contiguous()))
            }
            Some(error) => Poll::Ready(Err(error.into())),
            None => self.incoming.readers.wait(waker),
        }
    }

    #[inline]
    pub fn consume(&mut self, count: usize, wire: &mut Wire<'_>) {
        match count == self.incoming.bytes.len() {
            true => self.incoming.bytes.clear(),
            false => drop(self.incoming.bytes.drain(..count)),
        }
        self.incoming.read += count;
        if self.incoming.read >= if self.buffer.is_some() { buffer::REPORTED } else { WINDOW / 4 } {
            let read = std::mem::take(&mut self.incoming.read);
            self.send(Body::Window(read as u32), wire);
        }
    }

    /// The number of bytes that can be written.
    #[inline]
    pub fn poll_room(&mut self, waker: &Waker) -> Poll<io::Result<usize>> {
        if self.error.is_some() || self.outgoing.is_closed {
            return Poll::Ready(Err(self.take_error().unwrap_or(ErrorKind::BrokenPipe).into()));
        }
        match self.room() {
            0 => self.outgoing.writers.wait(waker),
            room => Poll::Ready(Ok(room)),
        }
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

    /// Lets reads stop waiting for the peer.
    pub fn stop_reading(&mut self, wire: &mut Wire<'_>) {
        self.incoming.is_closed = true;
        self.incoming.readers.wake(wire);
    }

    /// Ends the stream to the peer.
    pub fn shut_down(&mut self, wire: &mut Wire<'_>) {
        if !std::mem::replace(&mut self.outgoing.is_closed, true) {
            self.has_closed_first = !self.incoming.is_closed;
            if self.has_unsent() { self.flush(false, wire) } else { self.send(Body::Close, wire) }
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

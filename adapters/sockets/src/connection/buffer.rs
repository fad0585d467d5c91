//! When Linux sends data and acknowledgements: its send buffer, Nagle's algorithm and delayed ACKs.
//!
//! Only executables have this. Each write of a tokio node is one segment, because faults and traces name it.

use super::{ACK_DELAY, Connection, LARGEST, UNACKNOWLEDGED, WINDOW};
use crate::Wire;
use crate::packet::{Body, Bytes};
use sim_core::Time;
use std::collections::VecDeque;

/// The data in one packet on Ethernet.
pub const MSS: usize = 1_448;
/// Only this many bytes of a burst arrive packet by packet. The receiver merges the others, as with GRO.
const UNMERGED: usize = 4 * MSS;
/// A reader reports its progress after this many bytes. No window is smaller than three times this.
pub(super) const REPORTED: usize = 32 << 10;

/// What the options of a socket and the seed decide.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Tuning {
    /// The most bytes that were written and not acknowledged, at first.
    pub capacity: usize,
    /// Whether a busy buffer grows, as it does without `SO_SNDBUF`.
    pub grows: bool,
    pub has_small_segments: bool,
    pub has_nagle: bool,
}

impl Default for Tuning {
    fn default() -> Tuning {
        Tuning { capacity: WINDOW, grows: true, has_small_segments: false, has_nagle: true }
    }
}

#[derive(Clone, Default)]
pub(super) struct Buffer {
    tuning: Tuning,
    growth: usize,
    unsent: VecDeque<u8>,
    /// The bytes that were sent and not acknowledged.
    in_flight: usize,
    /// The number of segments up to the last small one.
    up_to_small: u32,
    /// The bytes that were received and not acknowledged.
    pub owed: usize,
    /// Data that is sent before this time counts as an answer.
    answers_until: Time,
    /// Whether the application has answered quickly, so that an acknowledgement can wait for its next answer.
    pub is_interactive: bool,
}

impl Buffer {
    fn capacity(&self) -> usize {
        self.tuning.capacity + if self.tuning.grows { self.growth } else { 0 }
    }

    fn queued(&self) -> usize {
        self.unsent.len() + self.in_flight
    }

    pub(crate) fn room(&self) -> usize {
        self.capacity().saturating_sub(self.queued())
    }

    fn is_writable(&self) -> bool {
        2 * self.room() >= self.queued()
    }

    pub(crate) fn on_acknowledged(&mut self, count: usize) {
        if !self.is_writable() && self.capacity() < WINDOW {
            self.growth += count / 2;
        }
        self.in_flight -= count;
        // As under memory pressure. Otherwise only the first large write could be short.
        if self.queued() == 0 {
            self.growth = 0;
        }
    }

    pub(crate) fn on_received(&mut self, count: usize, now: Time) {
        (self.owed, self.answers_until) = (self.owed + count, now + ACK_DELAY);
    }

    pub(crate) fn must_acknowledge(&self) -> bool {
        self.owed > if self.is_interactive { MSS } else { 0 }
    }
}

impl Connection {
    /// Whether `poll` reports room. Linux waits until a third of the buffer is free.
    pub fn is_writable(&self) -> bool {
        self.buffer.as_ref().map_or(self.room() > 0, |buffer| buffer.is_writable())
    }

    /// The bytes that were written and not acknowledged.
    pub fn queued(&self) -> usize {
        self.buffer.as_ref().map_or(0, |buffer| buffer.queued())
    }

    /// The bytes that were written, and that the other application may not have read.
    pub fn unread(&self) -> usize {
        self.outgoing.unread + self.buffer.as_ref().map_or(0, |buffer| buffer.unsent.len())
    }

    pub(super) fn has_unsent(&self) -> bool {
        self.error.is_none() && self.buffer.as_ref().is_some_and(|buffer| !buffer.unsent.is_empty())
    }

    pub fn tune(&mut self, tuning: Tuning, wire: &mut Wire<'_>) {
        let was_writable = self.is_writable();
        self.buffer.iter_mut().for_each(|buffer| buffer.tuning = tuning);
        self.flush(false, wire);
        if !was_writable && self.is_writable() {
            self.outgoing.writers.wake(wire);
        }
    }

    /// Adds bytes to the buffer, which must have room for them.
    pub fn push(&mut self, bytes: &[u8], wire: &mut Wire<'_>) {
        self.buffer.iter_mut().for_each(|buffer| buffer.unsent.extend(bytes));
        self.flush(false, wire);
    }

    /// `TCP_QUICKACK`
    pub fn acknowledge_quickly(&mut self, wire: &mut Wire<'_>) {
        self.buffer.iter_mut().for_each(|buffer| buffer.is_interactive = false);
        if self.incoming.ack_at.is_some() {
            self.transmit(0, Body::Ack, wire);
        }
    }

    /// Sends what may leave the buffer, or else `everything`. The end of the stream follows the last byte.
    pub(crate) fn flush(&mut self, everything: bool, wire: &mut Wire<'_>) {
        while self.has_unsent()
            && let Some(buffer) = &mut self.buffer
        {
            let Tuning { has_small_segments, has_nagle, .. } = buffer.tuning;
            let outgoing = &mut self.outgoing;

            // Choose the size of the next segment.
            let largest = match has_small_segments {
                true if buffer.in_flight < UNMERGED => MSS,
                true => LARGEST / MSS * MSS,
                false => LARGEST,
            };
            let count = buffer.unsent.len().min(largest);

            // Nagle's algorithm holds back a small segment while an earlier small one is unacknowledged. Any segment
            // also waits if too many are unacknowledged, or if the window is full.
            let is_small = has_nagle && count < MSS && !outgoing.is_closed;
            let acknowledged = outgoing.sent - outgoing.unacknowledged.len() as u32;
            let is_held_by_nagle = is_small && acknowledged < buffer.up_to_small;
            let must_wait = is_held_by_nagle
                || outgoing.unacknowledged.len() >= UNACKNOWLEDGED
                || outgoing.unread + count > buffer.capacity().clamp(3 * REPORTED, WINDOW);
            if must_wait && !everything {
                return;
            }

            // Move the bytes from the buffer into a segment.
            if is_small {
                buffer.up_to_small = outgoing.sent + 1;
            }
            buffer.is_interactive |= wire.now < buffer.answers_until;
            buffer.in_flight += count;
            outgoing.unread += count;
            let bytes = Bytes(buffer.unsent.make_contiguous()[..count].into());
            buffer.unsent.drain(..count);
            self.send(Body::Data(bytes), wire);

            if self.outgoing.is_closed && !self.has_unsent() {
                self.send(Body::Close, wire);
            }
        }
    }
}

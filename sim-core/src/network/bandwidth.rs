//! The time that messages wait for the bandwidth of their link.

use super::Network;
use crate::holdup::Holdup;
use crate::time::{Span, Time};

impl Network {
    /// When a message has left its sender, given the bandwidth of the link.
    pub(super) fn put_on_line(&mut self, from: usize, to: usize, leaves: Time, size: u32) -> Time {
        let Some(bandwidth) = self.bandwidth else { return leaves };
        let takes = u128::from(size) * 1_000_000_000 / u128::from(bandwidth.max(1));
        let line = self.lines.entry((from as u32, to as u32)).or_default();
        line.free = line.free.max(leaves) + Span(takes.min(u128::from(Span::YEAR.0)) as u64);
        let free = line.free;
        let node = self.id(from);
        let to = Some(self.id(to));
        self.slowest.note(Holdup { node, to, at: leaves, takes: free - leaves }, self.heal);
        free
    }
}

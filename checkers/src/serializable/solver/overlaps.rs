//! Finds spans that overlap in the current order. It looks again only at those near an event that has moved.

use super::Span;
use super::order::{Lists, Order};
use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};

/// A span in its group: the group, the position of its start, and its index.
type Entry = (u32, u32, u32);

pub(crate) struct Overlaps<'s> {
    spans: &'s [Span],
    /// The spans that start or end with each event.
    touching: Lists,
    sorted: BTreeSet<Entry>,
    entries: Vec<Entry>,
    /// The spans that may overlap their successors, the earliest first.
    suspects: BinaryHeap<Reverse<(u32, u32)>>,
    is_suspect: Vec<bool>,
}

impl<'s> Overlaps<'s> {
    pub(crate) fn new(spans: &'s [Span], order: &Order) -> Self {
        let touching = Lists::new(order.indices.len(), &|add| {
            for (span, index) in spans.iter().zip(0..) {
                let events = BTreeSet::from_iter(span.starts.into_iter().chain(span.ends));
                events.into_iter().for_each(|event| add(event, index));
            }
        });
        let entries: Vec<Entry> = spans
            .iter()
            .zip(0..)
            .map(|(span, index)| (span.group, order.index(span.starts[1]), index))
            .collect();
        Overlaps {
            spans,
            touching,
            sorted: entries.iter().copied().collect(),
            suspects: entries
                .iter()
                .map(|(_, position, index)| Reverse((*position, *index)))
                .collect(),
            is_suspect: vec![true; spans.len()],
            entries,
        }
    }

    /// The spans of the same group that start after this one.
    pub(crate) fn successors(&self, span: u32) -> impl Iterator<Item = u32> {
        let entry = self.entries[span as usize];
        self.sorted
            .range(entry..)
            .skip(1)
            .take_while(move |other| other.0 == entry.0)
            .map(|other| other.2)
    }

    /// Two spans that overlap.
    pub(crate) fn next(&mut self, order: &Order) -> Option<[u32; 2]> {
        loop {
            let Reverse((_, span)) = *self.suspects.peek()?;
            if let Some(next) = self.successors(span).next() {
                let mut edges = self.spans[span as usize].edges_to(&self.spans[next as usize]);
                if edges.any(|(from, to)| order.index(from) > order.index(to)) {
                    return Some([span, next]);
                }
            }
            self.suspects.pop();
            self.is_suspect[span as usize] = false;
        }
    }

    /// These events have new positions.
    pub(crate) fn moved(&mut self, events: &[u32], order: &Order) {
        let spans: Vec<u32> =
            events.iter().flat_map(|event| self.touching.of(*event)).copied().collect();
        for span in spans {
            let old = self.entries[span as usize];
            let new = (old.0, order.index(self.spans[span as usize].starts[1]), span);
            self.suspect_predecessor(old);
            if new != old {
                self.sorted.remove(&old);
                self.sorted.insert(new);
                self.entries[span as usize] = new;
                self.suspect_predecessor(new);
            }
            self.suspect(new);
        }
    }

    fn suspect_predecessor(&mut self, entry: Entry) {
        if let Some(before) =
            self.sorted.range(..entry).next_back().filter(|other| other.0 == entry.0)
        {
            self.suspect(*before);
        }
    }

    fn suspect(&mut self, (_, index, span): Entry) {
        if !std::mem::replace(&mut self.is_suspect[span as usize], true) {
            self.suspects.push(Reverse((index, span)));
        }
    }
}

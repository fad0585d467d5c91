//! What failed syncs, power losses and damage do to the bytes of one file.

use super::{Content, Edit, PAGE, Stamp, split};
use crate::random::Rng;
use crate::time::Time;
use std::ops::Range;

/// A disk overwrites this many bytes atomically.
const SECTOR: usize = 512;

/// What a power loss has taken from a file.
pub struct Loss {
    pub bytes: usize,
    /// The time of the first change that was not safe.
    pub since: Time,
    pub has_sync_failed: bool,
    /// Whether the file is longer again.
    pub is_truncation: bool,
}

/// How far each part of a file has got, if a power loss finds the disk writing out of order.
struct Scatter {
    /// Names the random numbers of the parts.
    key: u64,
    /// The size of a part: a sector or a page.
    unit: usize,
    /// The number of unsynced edits.
    edits: usize,
    /// The number of edits that reach the hole.
    whole: usize,
    /// If there is a hole, all other parts get all edits.
    hole: Option<Range<usize>>,
}

impl Scatter {
    /// How many of the edits have reached the part with this offset.
    fn edits_at(&self, offset: usize) -> usize {
        let part = offset / self.unit;
        if let Some(hole) = &self.hole {
            let is_inside = (hole.start / self.unit..hole.end.div_ceil(self.unit)).contains(&part);
            return if is_inside { self.whole } else { self.edits };
        }

        let mut rng = Rng::named(self.key, part as u64);
        [0, self.edits, rng.index(self.edits + 1)][rng.index(3)]
    }
}

impl Content {
    /// A sync cannot write the pages of a range. Linux then marks them as clean (Rebello and others, "Can Applications
    /// Recover from fsync Failures?", USENIX ATC 2020). Returns false if there was nothing to write.
    pub fn fail(&mut self, until: u64, range: Range<usize>) -> bool {
        let mut has_failed = false;
        for (stamp, edit) in std::mem::take(&mut self.unsynced) {
            let range = if stamp.number < until { range.clone() } else { 0..0 };
            if let Some(Range { start, end }) =
                split((stamp, edit), &range, &mut self.unsynced).map(|part| part.range())
            {
                self.failed_since =
                    self.failed_since.filter(|_| !self.failed.is_empty()).or(Some(stamp.at));
                self.failed.extend(start / PAGE..end.min(self.visible.len()).div_ceil(PAGE));
                has_failed = true;
            }
        }

        // A page that was written again during the sync stays dirty.
        for place in 0..self.unsynced.len() {
            if let (stamp, Edit::Write(at, bytes)) = &self.unsynced[place]
                && stamp.number > until
            {
                let last = self.unsynced[self.unsynced.len() - 1].0;
                self.dirty_failed_pages(last, at / PAGE..(at + bytes.len()).div_ceil(PAGE));
            }
        }
        has_failed
    }

    /// A write to any byte of a page lets the next sync write all of it.
    pub(super) fn dirty_failed_pages(&mut self, stamp: Stamp, pages: Range<usize>) {
        for page in pages {
            if self.failed.remove(&page) && page * PAGE < self.visible.len() {
                let bytes = &self.visible[page * PAGE..self.visible.len().min((page + 1) * PAGE)];
                self.unsynced.push((stamp, Edit::Write(page * PAGE, bytes.to_vec())));
            }
        }
    }

    /// Stores a random part of the unsynced edits. On ext4, those from `uncommitted` on can only overwrite old blocks.
    pub fn tear(&mut self, uncommitted: Option<u64>, rng: &mut Rng) {
        let edits = Vec::from_iter(self.unsynced.iter().map(|(stamp, edit)| (stamp.number, edit)));

        // In order, the disk gets the first `whole` edits and the beginning of the next one. Otherwise each sector, or
        // each page, is written at a moment of its own.
        let is_in_order = rng.below(2) == 0;
        let key = rng.bits();
        let whole = rng.index(edits.len() + 1);
        let unit = [SECTOR, PAGE][rng.index(2)];

        // One hole among complete writes is hard to notice, and chance alone would rarely make it.
        let hole = edits.get(whole).map(|(_, edit)| edit.range()).filter(|_| key.is_multiple_of(2));
        let scatter = Scatter { key, unit, edits: edits.len(), whole, hole };

        let mut freed = usize::MAX;
        let reached = if is_in_order { whole + 1 } else { usize::MAX };
        for (place, (number, edit)) in edits.iter().enumerate().take(reached) {
            let is_last = is_in_order && place == whole;
            let can_grow = uncommitted.is_none_or(|first| *number < first);

            // Other edits than writes are atomic. If one is lost, so is all that later writes put behind its start.
            let Edit::Write(start, bytes) = edit else {
                if can_grow && !is_last {
                    edit.apply(&mut self.durable);
                } else {
                    freed = freed.min(edit.range().start);
                }
                continue;
            };

            // The last write breaks off. Inside the file it ends with a sector, and beyond it on ext4 with a page.
            let mut end = start + if is_last { rng.index(bytes.len()) } else { bytes.len() };
            if is_last && end < self.durable.len() {
                end -= end % SECTOR;
            } else if is_last && uncommitted.is_some() {
                end -= end % PAGE;
            }
            if can_grow && end > self.durable.len().max(*start) {
                self.durable.resize(end);
            }

            // Store the write sector by sector.
            let mut at = *start;
            let end = end.min(self.durable.len()).min(freed);
            while at < end {
                let next = end.min((at + 1).next_multiple_of(SECTOR));
                let has_arrived = is_in_order || place < scatter.edits_at(at);
                if has_arrived && (can_grow || self.durable.pages().contains(&(at / PAGE))) {
                    self.durable.write(at, &bytes[at - start..next - start]);
                }
                at = next;
            }
        }
    }

    /// Forgets what is not on the disk. None if that changes nothing.
    pub fn lose_unsynced(&mut self) -> Option<Loss> {
        self.show_damage();

        // The loss dates from the oldest write whose sync has failed, or else from the oldest unsynced edit.
        let failed_since =
            self.failed_since.take().filter(|_| !std::mem::take(&mut self.failed).is_empty());
        let since = failed_since
            .or(std::mem::take(&mut self.unsynced).first().map(|(stamp, _)| stamp.at))?;

        // Count the bytes that differ between the memory and the disk.
        let common = self.visible.len().min(self.durable.len());
        let mut bytes = self.visible.len().abs_diff(self.durable.len());
        for page in self.visible.pages_with(&self.durable) {
            let start = common.min(page * PAGE);
            let [new, old] = [&self.visible, &self.durable]
                .map(|content| &content[start..common.min(start + PAGE)]);
            if new != old {
                bytes += new.iter().zip(old).filter(|(new, old)| new != old).count();
            }
        }

        let is_truncation = self.visible.len() < self.durable.len();
        self.visible.clone_from(&self.durable);
        (bytes > 0).then_some(Loss {
            bytes,
            since,
            is_truncation,
            has_sync_failed: failed_since.is_some(),
        })
    }

    /// The offset of a random stored byte outside of the holes.
    pub fn stored_place(&self, rng: &mut Rng) -> usize {
        let pages = self.durable.pages();
        let start = pages.iter().nth(rng.index(pages.len())).map_or(0, |page| page * PAGE);
        start + rng.index(PAGE.min(self.durable.len() - start))
    }

    pub fn flip_stored(&mut self, place: usize, rng: &mut Rng) {
        self.durable.write(place, &[self.durable[place] ^ 1 << rng.below(8)]);
        self.is_damaged = true;
    }

    /// Returns the start of the sector.
    pub fn zero_stored(&mut self, place: usize) -> usize {
        let start = place - place % SECTOR;
        self.durable.punch(&(start..start + SECTOR));
        self.is_damaged = true;
        start
    }

    pub fn cut_stored(&mut self, length: usize) {
        self.durable.resize(length);
        self.is_damaged = true;
    }

    pub fn show_damage(&mut self) {
        if std::mem::take(&mut self.is_damaged) {
            self.visible.clone_from(&self.durable);
            self.unsynced.iter().for_each(|(_, edit)| edit.apply(&mut self.visible));
        }
    }
}

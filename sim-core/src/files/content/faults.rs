//! What failed syncs, power losses and damage do to the bytes of one file.

use super::{Content, Edit, PAGE, Stamp, split};
use crate::random::Rng;
use crate::time::Time;
use std::ops::Range;

/// A disk overwrites this many bytes atomically.
const SECTOR: usize = 512;

/// What a power loss has taken from a file.
pub(crate) struct Loss {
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
    /// Draws the progress of the disk for these unsynced edits.
    fn draw(edits: &[(u64, &Edit)], rng: &mut Rng) -> Scatter {
        let key = rng.bits();
        let whole = rng.index(edits.len() + 1);
        let unit = [SECTOR, PAGE][rng.index(2)];

        // Leave one hole among complete writes in half of all cases. It is hard to notice, and chance alone would
        // rarely make it.
        let has_hole = key.is_multiple_of(2);
        let hole = if has_hole { edits.get(whole).map(|(_, edit)| edit.range()) } else { None };
        Scatter { key, unit, edits: edits.len(), whole, hole }
    }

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
    pub(crate) fn fail(&mut self, until: u64, range: Range<usize>) -> bool {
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
        for index in 0..self.unsynced.len() {
            if let (stamp, Edit::Write(at, bytes)) = &self.unsynced[index]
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
    pub(crate) fn tear(&mut self, uncommitted: Option<u64>, rng: &mut Rng) {
        let edits = Vec::from_iter(self.unsynced.iter().map(|(stamp, edit)| (stamp.number, edit)));

        // Draw how the disk was writing. In order, it gets the first `whole` edits and the beginning of the next one.
        // Out of order, `scatter` says how many edits each sector or page gets.
        let is_in_order = rng.below(2) == 0;
        let scatter = Scatter::draw(&edits, rng);
        let reached = if is_in_order { scatter.whole + 1 } else { usize::MAX };

        // Store the edits one by one. No write reaches the disk at or behind the offset `lost_from`.
        let mut lost_from = usize::MAX;
        for (index, (number, edit)) in edits.iter().enumerate().take(reached) {
            let is_interrupted = is_in_order && index == scatter.whole;
            let can_grow = uncommitted.is_none_or(|first| *number < first);

            // Apply any other edit than a write completely or not at all. If it is lost, so is all that later writes
            // put behind its start.
            let Edit::Write(start, bytes) = edit else {
                if can_grow && !is_interrupted {
                    edit.apply(&mut self.durable);
                } else {
                    lost_from = lost_from.min(edit.range().start);
                }
                continue;
            };

            // Find the end of the write, and extend the file to it.
            let mut end = start + bytes.len();
            if is_interrupted {
                end = self.round_torn_end(start + rng.index(bytes.len()), uncommitted.is_some());
            }
            if can_grow && end > self.durable.len().max(*start) {
                self.durable.resize(end);
            }

            // Store the write sector by sector. If the file cannot grow, only its existing pages take bytes.
            let mut at = *start;
            let end = end.min(self.durable.len()).min(lost_from);
            while at < end {
                let next = end.min((at + 1).next_multiple_of(SECTOR));
                let has_arrived = is_in_order || index < scatter.edits_at(at);
                if has_arrived && (can_grow || self.durable.pages().contains(&(at / PAGE))) {
                    self.durable.write(at, &bytes[at - start..next - start]);
                }
                at = next;
            }
        }
    }

    /// Rounds down the end of an interrupted write: inside the file to a sector, and beyond it on ext4 to a page.
    fn round_torn_end(&self, end: usize, is_ext4: bool) -> usize {
        if end < self.durable.len() {
            end - end % SECTOR
        } else if is_ext4 {
            end - end % PAGE
        } else {
            end
        }
    }

    /// Forgets what is not on the disk, and returns what was lost. Returns none if that changes nothing.
    pub(crate) fn lose_unsynced(&mut self) -> Option<Loss> {
        self.show_damage();

        // Date the loss from the oldest write whose sync has failed, or else from the oldest unsynced edit.
        let failed_since = self.forget_failed_writes();
        let unsynced_since = std::mem::take(&mut self.unsynced).first().map(|(stamp, _)| stamp.at);
        let since = failed_since.or(unsynced_since)?;

        let bytes = self.count_unstored_bytes();
        let is_truncation = self.visible.len() < self.durable.len();
        self.visible.clone_from(&self.durable);
        if bytes == 0 {
            return None;
        }
        Some(Loss { bytes, since, is_truncation, has_sync_failed: failed_since.is_some() })
    }

    /// Forgets the writes whose sync has failed. Returns the time of the oldest one, if any was left.
    fn forget_failed_writes(&mut self) -> Option<Time> {
        let since = self.failed_since.take()?;
        let failed = std::mem::take(&mut self.failed);
        if failed.is_empty() { None } else { Some(since) }
    }

    /// Counts the bytes that differ between the memory and the disk.
    fn count_unstored_bytes(&self) -> usize {
        let common = self.visible.len().min(self.durable.len());
        let mut bytes = self.visible.len().abs_diff(self.durable.len());
        for page in self.visible.pages_with(&self.durable) {
            let start = common.min(page * PAGE);
            let end = common.min(start + PAGE);
            let new = &self.visible[start..end];
            let old = &self.durable[start..end];
            if new != old {
                bytes += new.iter().zip(old).filter(|(new, old)| new != old).count();
            }
        }
        bytes
    }

    /// The offset of a random stored byte outside of the holes.
    pub(crate) fn stored_index(&self, rng: &mut Rng) -> usize {
        let pages = self.durable.pages();
        let start = pages.iter().nth(rng.index(pages.len())).map_or(0, |page| page * PAGE);
        start + rng.index(PAGE.min(self.durable.len() - start))
    }

    pub(crate) fn flip_stored(&mut self, index: usize, rng: &mut Rng) {
        self.durable.write(index, &[self.durable[index] ^ 1 << rng.below(8)]);
        self.is_damaged = true;
    }

    /// Returns the start of the sector.
    pub(crate) fn zero_stored(&mut self, index: usize) -> usize {
        let start = index - index % SECTOR;
        self.durable.punch(&(start..start + SECTOR));
        self.is_damaged = true;
        start
    }

    pub(crate) fn cut_stored(&mut self, length: usize) {
        self.durable.resize(length);
        self.is_damaged = true;
    }

    pub(crate) fn show_damage(&mut self) {
        if std::mem::take(&mut self.is_damaged) {
            self.visible.clone_from(&self.durable);
            self.unsynced.iter().for_each(|(_, edit)| edit.apply(&mut self.visible));
        }
    }
}

//! Files that are mapped into memory. A guest maps a copy in the [shared memory](crate::real::Shared).
//!
//! Each write to the file is repeated in the copy. We do not see what a guest writes to the copy, so we compare the two
//! before the file is read or synced, and from time to time, as Linux writes pages back.

use super::Kernel;
use super::thread::{State, Wait};
use super::volumes::News;
use crate::End;
use sim_core::files::{FileId, FileSystem};

/// The room of one file in the shared memory. Databases map much more than their file has.
pub const SLOT: u64 = 1 << 40;
const PAGE: usize = 4_096;
/// The time between two comparisons for each byte that they compare, in nanoseconds.
const PAUSE_PER_BYTE: u64 = 100;

#[derive(Clone)]
pub struct Mapped {
    /// The place of the copy.
    start: u64,
    is_writable: bool,
    /// When it is compared again.
    due: u64,
}

/// The pages of mapped files at the end of a program.
#[derive(Clone, Default)]
pub struct Unwritten(Vec<(FileId, u64, Vec<u8>)>);

impl Unwritten {
    /// Writes what differs from the files.
    pub fn write_to(&self, files: &mut FileSystem) {
        for (id, offset, bytes) in self.differences(files) {
            files.write_anyway(id, offset, bytes);
        }
    }

    /// The memory that they take.
    pub fn bytes(&self) -> usize {
        self.0.iter().map(|(_, _, bytes)| bytes.len()).sum()
    }

    fn differences(&self, files: &FileSystem) -> Vec<(FileId, u64, &[u8])> {
        let mut differences = Vec::new();
        for (id, start, bytes) in &self.0 {
            for (offset, page) in (*start..).step_by(PAGE).zip(bytes.chunks(PAGE)) {
                let old = files
                    .read(*id)
                    .ok()
                    .and_then(|all| all.get(offset as usize..))
                    .unwrap_or_default();
                let length = page.len().min(old.len());
                if page[..length] != old[..length] {
                    let differs = |at: &usize| page[*at] != old[*at];
                    let first = (0..length).find(differs);
                    let last = (0..length).rfind(differs);
                    let first = first.unwrap_or(0);
                    let last = last.unwrap_or(0);
                    differences.push((*id, offset + first as u64, &page[first..=last]));
                }
            }
        }
        differences
    }
}

impl Kernel {
    /// The place of a file's copy in the shared memory. None if too many files are mapped.
    pub fn map_file(&mut self, id: FileId, is_writable: bool) -> Option<u64> {
        if !self.mapped.contains_key(&id) {
            let start =
                Some(SLOT * (self.mapped.len() as u64 + 1)).filter(|start| *start < 1 << 54)?;
            let bytes = self.files.read(id).unwrap_or_default();
            for (offset, page) in (start..).step_by(PAGE).zip(bytes.chunks(PAGE)) {
                if page != &[0; PAGE][..page.len()] {
                    self.shared.write(offset, page);
                }
            }
            // We do not see `munmap`, so the file stays open.
            self.files.open(id);
            self.mapped.insert(id, Mapped { start, is_writable, due: 0 });
        }
        let mapped = self.mapped.get_mut(&id)?;
        mapped.is_writable |= is_writable;
        Some(mapped.start)
    }

    /// The file whose copy contains this index of the shared memory.
    pub fn mapped_at(&self, index: u64) -> Option<FileId> {
        self.mapped.iter().find(|(_, copy)| copy.start == index / SLOT * SLOT).map(|(id, _)| *id)
    }

    pub(super) fn repeat_write(&mut self, id: FileId, offset: u64, bytes: &[u8]) {
        self.announce(News::Changed(id, offset..offset + bytes.len() as u64));
        self.mapped
            .get(&id)
            .into_iter()
            .for_each(|copy| self.shared.write(copy.start + offset, bytes));
    }

    pub(super) fn repeat_cut(&mut self, id: FileId, bytes: std::ops::Range<u64>) {
        self.announce(News::Changed(id, bytes.clone()));
        self.mapped.get(&id).into_iter().for_each(|copy| {
            self.shared.clear(copy.start + bytes.start..copy.start + bytes.end.min(SLOT))
        });
    }

    /// Another machine has changed these bytes of a shared file.
    pub(super) fn refresh_mapped(&mut self, id: FileId, bytes: std::ops::Range<u64>) {
        let Some(Mapped { start, .. }) = self.mapped.get(&id) else { return };
        let content = self.files.read(id).unwrap_or_default();
        let [from, to] = [bytes.start, bytes.end].map(|at| at.min(content.len() as u64));
        self.shared.write(start + from, &content[from as usize..to as usize]);
        if to < bytes.end {
            self.shared.clear(start + to..start + SLOT);
        }
        // It may have unlocked a mutex there. A futex may wake up without a cause.
        for thread in self.threads.values_mut() {
            let is_private = thread.registers.rsi & libc::FUTEX_PRIVATE_FLAG as u64 != 0;
            if matches!(thread.state, State::Waits(Wait::Futex(_))) && !is_private {
                thread.state = State::Calls;
            }
        }
    }

    /// Before another machine runs. Returns the shared files that are mapped.
    pub(super) fn write_back_shared(&mut self) -> Vec<FileId> {
        let shared =
            self.mapped.keys().copied().filter(|id| id.is_shared() && self.files.links(*id) > 0);
        let shared = Vec::from_iter(shared);
        shared.iter().for_each(|id| self.write_back_range(*id, 0, SLOT));
        shared
    }

    fn pages_of(&self, id: FileId, range: std::ops::Range<u64>) -> Unwritten {
        let Some(Mapped { start, is_writable: true, .. }) = self.mapped.get(&id) else {
            return Unwritten::default();
        };
        let used = self.shared.used(start + range.start..start + range.end).into_iter();
        Unwritten(used.map(|(index, bytes)| (id, index - start, bytes)).collect())
    }

    pub fn unwritten(&self) -> Unwritten {
        Unwritten(self.mapped.keys().flat_map(|id| self.pages_of(*id, 0..SLOT).0).collect())
    }

    /// Gives a part of a file what guests have written to its copy.
    pub fn write_back_range(&mut self, id: FileId, offset: u64, length: u64) {
        let end = offset.saturating_add(length).min(self.length_of(id));
        for (id, offset, bytes) in
            self.pages_of(id, offset.min(end)..end).differences(self.files.of(id))
        {
            self.files.write_anyway(id, offset, bytes);
            self.announce(News::Changed(id, offset..offset + bytes.len() as u64));
        }
    }

    /// After a failed sync. A store makes a page dirty again even if it changes no byte, and we cannot see that one.
    pub(super) fn keep_dirty(&mut self, id: FileId) {
        for (id, offset, bytes) in self.pages_of(id, 0..self.length_of(id)).0 {
            let length = (bytes.len() as u64).min(self.length_of(id).saturating_sub(offset));
            self.files.write_anyway(id, offset, &bytes[..length as usize]);
        }
    }

    /// Linux sends SIGBUS at once for a store behind the last page of a file. We notice it only later.
    pub(super) fn check_end(&mut self, id: FileId) {
        let behind = self.pages_of(id, self.length_of(id).next_multiple_of(PAGE as u64)..SLOT);
        if behind.0.iter().any(|(_, _, bytes)| bytes.iter().any(|byte| *byte != 0)) {
            self.end(End::Crashed("SIGBUS: it has written behind the end of a mapped file".into()));
        }
    }

    pub(super) fn write_back(&mut self, id: FileId) {
        self.check_end(id);
        let length = self.length_of(id);
        let now = self.clock.now;
        self.write_back_range(id, 0, length);
        self.mapped.entry(id).and_modify(|copy| copy.due = now + length * PAUSE_PER_BYTE);
    }

    /// Without this, a torn crash could never keep a part of the unsynced pages.
    pub(super) fn write_back_in_time(&mut self) {
        let due =
            self.mapped.iter().filter(|(_, copy)| copy.is_writable && copy.due <= self.clock.now);
        Vec::from_iter(due.map(|(id, _)| *id)).into_iter().for_each(|id| self.write_back(id));
    }
}

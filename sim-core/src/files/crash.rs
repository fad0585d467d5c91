//! What a crash leaves of a file system.

use super::{Change, DiskRules, FileId, FileSystem, ROOT, Relink};
use crate::fault::DiskLoss;
use crate::random::Rng;
use crate::sorted::VecSet;
use crate::time::{Span, Time};

impl FileSystem {
    /// The process ends. The next one finds what the disk has kept.
    pub(crate) fn crash(&mut self, loss: DiskLoss, rng: &mut Rng) {
        let syncing = Vec::from_iter(std::mem::take(&mut self.syncs).values().map(|sync| sync.id));
        self.failed.clear();
        self.files.retain(|_, file| !file.is_removed);
        self.files.values_mut().for_each(|file| file.handles = 0);
        self.write_back();
        match loss {
            DiskLoss::Kept => self.show_damage(),
            DiskLoss::Synced => self.lose_power(&syncing),
            DiskLoss::Torn => {
                self.tear(rng.bits());
                self.lose_power(&syncing);
            }
            DiskLoss::Wiped => self.wipe(),
        }
    }

    /// In the first step after a crash: all that it has undone, as in [`Change::Lost`].
    pub fn lost(&self) -> &[String] {
        for change in &self.changes {
            if let Change::Lost { what } = change {
                return what;
            }
        }
        &[]
    }

    /// Each file has its own random numbers, so that other rules tear it in a similar way.
    fn tear(&mut self, key: u64) {
        let rng = &mut Rng::named(key, 0);
        let waiting = self.uncommitted();
        let way = rng.below(3);
        let index = rng.index(waiting.len() + 1);
        let until = waiting.get(index).filter(|_| way > 0).map_or(u64::MAX, |stamp| stamp.number);
        if self.rules == DiskRules::Posix && rng.below(2) == 0 {
            self.store_any_names(rng);
        } else {
            self.commit(until);
        }
        for (id, file) in &mut self.files {
            file.tear((self.rules == DiskRules::Ext4).then_some(until), &mut Rng::named(key, id.0));
        }
    }

    /// Only the changes of one name keep their order.
    fn store_any_names(&mut self, rng: &mut Rng) {
        let mut stored = Vec::new();
        let mut missing = VecSet::new();
        let mut is_over = false;
        // Most mistakes show if the later changes overtake a single one.
        let single = (rng.below(4) > 0).then(|| rng.index(self.journal.len().max(2) - 1));
        for (index, relink) in std::mem::take(&mut self.journal).into_iter().enumerate() {
            let depends = relink.names().any(|name| missing.contains(name))
                || relink.moves_directory && !missing.is_empty();
            if is_over
                || depends
                || single.map_or_else(|| rng.below(3) == 0, |single| single == index)
            {
                missing.extend(relink.names().cloned());
                is_over |= relink.moves_directory;
                self.journal.push(relink);
            } else {
                stored.push(relink);
            }
        }
        self.store_relinks(stored);
    }

    /// Undoes all that is not on the disk, and describes the losses. `syncing` has the files whose sync was running.
    fn lose_power(&mut self, syncing: &[FileId]) {
        // Drop the changes of names that are still in the journal. Describe equal ones only once.
        let mut described = VecSet::new();
        let mut losses = Vec::new();
        for relink in without_temporary_files(std::mem::take(&mut self.journal)) {
            let is_on_disk = relink.directories().all(|id| !self.attributes(id).is_in_memory);
            if !is_on_disk {
                continue;
            }
            let is_new = described.insert(relink.change.to_string());
            if is_new {
                losses.push(self.describe(&relink, syncing));
            }
        }
        self.inodes = Vec::new();
        self.committed = self.clock + 1;
        let in_memory = self.lose_names();

        // Reset each remaining file to the content on the disk, and describe what it loses and why.
        for id in Vec::from_iter(self.files.keys().copied()) {
            let Some(loss) = self.files.get_mut(&id).and_then(|file| file.lose_unsynced()) else {
                continue;
            };
            let why = if loss.has_sync_failed {
                "its sync had failed, so these pages counted as clean"
            } else if syncing.contains(&id) {
                "its sync had not ended"
            } else {
                "the file was not synced"
            };
            let path = self.path(id);
            let age = self.age(loss.since);
            let s = if loss.bytes == 1 { "" } else { "s" };
            losses.push(if loss.is_truncation {
                format!("the truncation of `{path}` ({age}; {why})")
            } else {
                let bytes = loss.bytes;
                format!("unsynced writes to `{path}` ({bytes} byte{s}, up to {age}; {why})")
            });
        }

        losses.extend(in_memory);
        if !losses.is_empty() {
            self.changes.push(Change::Lost { what: losses });
        }
    }

    /// Keeps only what has a stored name. Describes one of the names that were only in memory.
    fn lose_names(&mut self) -> Option<String> {
        // Reset each directory to its stored names. One that is only in memory has none.
        let mut in_memory = None;
        for (id, directory) in &mut self.directories {
            if self.attributes.get(id).is_some_and(|attributes| attributes.is_in_memory) {
                let path = match self.paths.get(id).map(|path| &**path) {
                    None | Some("shm") => "dev/shm",
                    Some(path) => path,
                };
                // The directory `/dev/shm` itself is always there.
                let lost = directory.visible.keys().find(|name| path != "dev" || &***name != "shm");
                if let (None, Some(name)) = (&in_memory, lost) {
                    in_memory =
                        Some(format!("`{name}` and all else in `/{path}`, which is only memory"));
                }
                directory.durable.clear();
            }
            directory.visible.clone_from(&directory.durable);
        }

        self.forget_unnamed();
        in_memory
    }

    /// Forgets all that has lost its name, and counts the names of the other files again.
    fn forget_unnamed(&mut self) {
        let named = self.name_all();
        self.directories.retain(|id, _| named.contains(id));
        self.files.retain(|id, _| named.contains(id));
        self.paths.retain(|id, _| named.contains(id));
        self.attributes.retain(|id, _| named.contains(id));

        for file in self.files.values_mut() {
            file.links = 0;
        }
        for id in self.directories.values().flat_map(|directory| directory.visible.values()) {
            if let Some(file) = self.files.get_mut(id) {
                file.links += 1;
            }
        }
    }

    fn age(&self, since: Time) -> String {
        // A step takes no time here, but its calls do.
        format!("{} old", self.now.since(since).max(Span::micros(1)).short())
    }

    fn describe(&self, relink: &Relink, syncing: &[FileId]) -> String {
        let change = match &relink.change {
            Change::Create { path } => format!("`{path}`"),
            Change::Rename { from, to } => format!("the rename of `{from}` to `{to}`"),
            Change::Remove { path } => format!("the removal of `{path}`"),
            other => other.to_string(),
        };
        let id = relink.directories().last().unwrap_or(ROOT);
        let why = match self.rules {
            _ if syncing.contains(&id) => {
                format!("the sync of the directory `{}` had not ended", self.path(id))
            }
            DiskRules::Journal => "nothing was synced after it".into(),
            DiskRules::Posix | DiskRules::Ext4 => {
                format!("the directory `{}` was not synced", self.path(id))
            }
        };
        format!("{change} ({}; {why})", self.age(relink.stamp.at))
    }

    /// Sets the paths to the current names. Returns everything that has a name.
    pub(super) fn name_all(&mut self) -> VecSet<FileId> {
        let mut named = VecSet::from_iter([ROOT]);
        let mut open = vec![(ROOT, String::new())];
        while let Some((id, prefix)) = open.pop() {
            for (name, id) in
                self.directories.get(&id).into_iter().flat_map(|directory| &directory.visible)
            {
                if named.insert(*id) {
                    self.paths.insert(*id, format!("{prefix}{name}").into());
                    open.push((*id, format!("{prefix}{name}/")));
                }
            }
        }
        named
    }
}

/// To lose both the creation and the removal of a file changes nothing.
fn without_temporary_files(journal: Vec<Relink>) -> Vec<Relink> {
    let mut remaining = Vec::<Relink>::new();
    for relink in journal {
        match (remaining.last().map(|last| &last.change), &relink.change) {
            (Some(Change::Create { path }), Change::Remove { path: removed })
                if path == removed =>
            {
                remaining.pop();
            }
            _ => remaining.push(relink),
        }
    }
    remaining
}

//! What crashes and bit rot do to a file system.

use super::{Change, FileId, FileSystem, ROOT, Relink};
use crate::fault::DiskLoss;
use crate::random::Rng;
use crate::sorted::VecSet;

impl FileSystem {
    /// The process ends. The next one finds what the disk has kept.
    pub(crate) fn crash(&mut self, loss: DiskLoss, rng: &mut Rng) {
        self.syncs.clear();
        self.files.retain(|_, file| !file.is_removed);
        self.files.values_mut().for_each(|file| file.handles = 0);
        match loss {
            DiskLoss::Kept => {}
            DiskLoss::Synced => self.lose_power(),
            DiskLoss::Torn => {
                let kept: Vec<_> =
                    self.journal.drain(..rng.index(self.journal.len() + 1)).collect();
                for relink in &kept {
                    self.apply(relink, |it| &mut it.durable);
                }
                self.files.values_mut().for_each(|file| file.tear(rng));
                self.lose_power();
            }
            DiskLoss::Wiped => self.wipe(),
        }
    }

    fn lose_power(&mut self) {
        let journal = std::mem::take(&mut self.journal);
        let mut known = VecSet::new();
        let what = journal.iter().map(|relink| self.describe(relink));
        let mut what: Vec<String> = what.filter(|one| known.insert(one.clone())).collect();
        self.directories.values_mut().for_each(|it| it.visible.clone_from(&it.durable));
        let named = self.name_all();
        self.directories.retain(|id, _| named.contains(id));
        self.files.retain(|id, _| named.contains(id));
        self.paths.retain(|id, _| named.contains(id));
        self.attributes.retain(|id, _| named.contains(id));
        for (id, file) in &mut self.files {
            if file.lose_unsynced() {
                what.push(format!("unsynced writes to `{}`", self.paths[id]));
            }
        }
        if !what.is_empty() {
            self.changes.push(Change::Lost { what });
        }
    }

    fn describe(&self, relink: &Relink) -> String {
        let what = match &relink.change {
            Change::Create { path } => format!("`{path}`"),
            Change::Rename { from, to } => format!("the rename of `{from}` to `{to}`"),
            Change::Remove { path } => format!("the removal of `{path}`"),
            other => other.to_string(),
        };
        if self.has_journal {
            return format!("{what} (nothing was synced after it)");
        }
        let directory = self.path(relink.directories().last().unwrap_or(ROOT));
        format!("{what} (the directory `{directory}` was not synced)")
    }

    /// Sets the paths to the current names. Returns everything that has a name.
    fn name_all(&mut self) -> VecSet<FileId> {
        let (mut named, mut open) = (VecSet::from_iter([ROOT]), vec![(ROOT, String::new())]);
        while let Some((id, prefix)) = open.pop() {
            for (name, id) in self.directories.get(&id).into_iter().flat_map(|it| &it.visible) {
                if named.insert(*id) {
                    self.paths.insert(*id, format!("{prefix}{name}").into());
                    open.push((*id, format!("{prefix}{name}/")));
                }
            }
        }
        named
    }

    /// The files that have a name and bytes on the disk.
    pub(crate) fn stored(&self) -> Vec<FileId> {
        let named = self.directories.values().flat_map(|it| it.durable.values().copied());
        named.filter(|id| self.files.get(id).is_some_and(|it| !it.durable().is_empty())).collect()
    }

    /// Flips one stored bit, if there is one.
    pub(crate) fn rot(&mut self, rng: &mut Rng) {
        let chosen = rng.choose(&self.stored(), 1);
        if let Some(file) = chosen.first().and_then(|id| self.files.get_mut(id)) {
            file.rot(rng);
        }
    }
}

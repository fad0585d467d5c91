//! What locks and watches refer to. A [lower file](super::lower) stays the same file when the disk copies it, and
//! a shared file is the same on all machines.

use super::Kernel;
use super::descriptor::{NamedFile, OpenFile, Source};
use super::volumes::Update;
use sim_core::drive::replay::stable_hash;
use sim_core::files::FileId;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Identity {
    Disk(FileId),
    /// With the hash of its path.
    Lower(u64),
    SharedLower(u64),
    /// An open file without a path.
    Nameless(u64),
}

impl Identity {
    pub fn is_shared(self) -> bool {
        match self {
            Identity::Disk(id) => id.is_shared(),
            Identity::SharedLower(_) => true,
            Identity::Lower(_) | Identity::Nameless(_) => false,
        }
    }
}

impl Kernel {
    pub fn identity(&self, id: FileId) -> Identity {
        let copies = if id.is_shared() { &self.files.volumes().copies } else { &self.copies };
        copies.get(&id).copied().unwrap_or(Identity::Disk(id))
    }

    fn lower_identity(&self, path: &str) -> Identity {
        match self.files.shared_path(path) {
            Some(shared) => Identity::SharedLower(stable_hash(&shared.as_str())),
            None => Identity::Lower(stable_hash(&path)),
        }
    }

    /// For a resolved path.
    pub fn identity_at(&self, path: &str) -> Identity {
        match self.on_disk(path) {
            Some(id) if path != "/" => self.identity(id),
            _ => self.lower_identity(path),
        }
    }

    pub fn identity_of(&self, file: &NamedFile) -> Identity {
        match file.source {
            Source::Disk(id) => self.identity(id),
            _ => self.lower_identity(&file.path),
        }
    }

    pub fn identity_of_any(&self, open_file: &OpenFile) -> Identity {
        open_file.file().map_or(Identity::Nameless(open_file.id), |file| self.identity_of(file))
    }

    pub(super) fn note_copy(&mut self, path: &str, id: FileId) {
        let original = self.lower_identity(path);
        if id.is_shared() {
            self.files.update(self.node(), Update::Copies(id, original));
        } else {
            self.copies.insert(id, original);
        }
    }

    /// The file of the disk that has the content now, also if it was copied after `open`.
    pub fn content_of(&self, file: &NamedFile) -> Option<FileId> {
        match file.source {
            Source::Disk(id) => Some(id),
            Source::Lower(_) if self.files.shadows(&file.path) => {
                self.on_disk(&file.path).filter(|id| self.identity(*id) == self.identity_of(file))
            }
            _ => None,
        }
    }
}

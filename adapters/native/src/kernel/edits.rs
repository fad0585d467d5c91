//! The kernel's access to its own disk and to the [shared volumes](super::volumes), as one tree. It can record each
//! change, so that a turn can be repeated without processes.
//!
//! So all changes of files must go through this module.

use super::lower::Root;
use super::overlay::{MIRROR, parents};
use super::volumes::{Update, Volumes};
use sim_core::NodeId;
use sim_core::files::{Attributes, FileId, FileSystem, Result};
use std::ops::Range;
use std::rc::Rc;

/// What a turn has done to a file system, and to the shared volumes.
#[derive(Clone, Debug, Default)]
pub struct Edits {
    /// Each with whether it is one of the volumes.
    files: Vec<(Edit, bool)>,
    updates: Vec<(NodeId, Update)>,
}

impl Edits {
    /// Repeats them on a file system that equals the one before the turn.
    pub fn apply(&self, files: &mut FileSystem) {
        self.apply_with(files, &mut Volumes::default());
    }

    /// The same for a machine with shared volumes.
    pub fn apply_with(&self, files: &mut FileSystem, volumes: &mut Volumes) {
        for (edit, is_shared) in &self.files {
            if *is_shared {
                edit.apply(&mut volumes.system);
                files.take_changes(&mut volumes.system);
            } else {
                edit.apply(files);
            }
        }
        self.updates.iter().for_each(|(node, update)| volumes.apply(*node, update));
    }

    /// The memory that they take.
    pub fn bytes(&self) -> usize {
        let files = self.files.iter().map(|(edit, _)| size_of::<Edit>() + edit.bytes());
        files.sum::<usize>() + 2 * size_of_val(&self.updates[..])
    }
}

/// Other modules can change files only with the methods of this file.
#[derive(Default)]
pub struct Files {
    own: FileSystem,
    volumes: Volumes,
    /// The mounts of a container, if one of them is shared.
    pub(super) mounts: Option<Rc<Root>>,
    /// None if nothing is recorded.
    pub edits: Option<Edits>,
    /// Whether the current call has used a shared file.
    pub(super) has_shared: bool,
}

impl Files {
    pub(super) fn with_mounts(mounts: Option<Rc<Root>>) -> Files {
        Files { mounts, ..Files::default() }
    }

    /// Takes the file system at the start of a turn, or returns it at the end.
    pub(super) fn swap(&mut self, other: &mut FileSystem) {
        std::mem::swap(&mut self.own, other);
        self.has_shared = false;
    }

    pub fn swap_volumes(&mut self, other: &mut Volumes) {
        if self.mounts.is_some() {
            std::mem::swap(&mut self.volumes, other);
        }
    }

    pub fn own(&self) -> &FileSystem {
        &self.own
    }

    pub(super) fn volumes(&self) -> &Volumes {
        &self.volumes
    }

    pub(super) fn update(&mut self, node: NodeId, update: Update) {
        self.volumes.apply(node, &update);
        if let Some(edits) = &mut self.edits {
            edits.updates.push((node, update));
        }
    }

    /// Where the volumes have a path of this machine, if it is shared.
    pub(super) fn shared_path(&self, path: &str) -> Option<String> {
        let mount = self.mounts.as_ref()?.mount_of(path);
        Some(format!("/{}{}", mount.shared.as_ref()?, &path[mount.target.len()..]))
    }

    /// The file system that has a file.
    pub fn of(&self, id: FileId) -> &FileSystem {
        if id.is_shared() { &self.volumes.system } else { &self.own }
    }

    pub fn find(&self, path: &str) -> Result<FileId> {
        match self.shared_path(path) {
            Some(path) => self.volumes.system.find(&path),
            None => self.own.find(path),
        }
    }

    pub fn shadows(&self, path: &str) -> bool {
        match self.shared_path(path) {
            Some(path) => self.volumes.system.shadows(&path),
            None => self.own.shadows(path),
        }
    }

    pub fn is_directory(&self, id: FileId) -> bool {
        self.of(id).is_directory(id)
    }

    pub fn list(&self, id: FileId) -> Result<impl Iterator<Item = (&str, FileId)>> {
        self.of(id).list(id)
    }

    pub fn read(&self, id: FileId) -> Result<&[u8]> {
        self.of(id).read(id)
    }

    pub fn attributes(&self, id: FileId) -> Attributes {
        self.of(id).attributes(id)
    }

    pub fn links(&self, id: FileId) -> usize {
        self.of(id).links(id)
    }

    /// The files and the bytes of the fuller one of the two disks.
    pub fn usage(&self) -> (usize, u64) {
        let own = self.own.usage();
        let shared = self.volumes.system.usage();
        (own.0.max(shared.0), own.1.max(shared.1))
    }

    pub fn change_attributes(&mut self, id: FileId, change: impl FnOnce(&mut Attributes)) {
        let mut attributes = self.attributes(id);
        change(&mut attributes);
        self.set_attributes(id, attributes);
    }
}

/// Gives these changes the form of the others.
trait MoreEdits {
    fn set_attributes(&mut self, id: FileId, attributes: Attributes);
    fn provide_parents(&mut self, path: &str);
}

impl MoreEdits for FileSystem {
    fn set_attributes(&mut self, id: FileId, attributes: Attributes) {
        *self.attributes_mut(id) = attributes;
    }

    /// For a mount, whose parents may lie on the other disk.
    fn provide_parents(&mut self, path: &str) {
        for parent in parents(path) {
            if self.find(parent).is_err() {
                self.provide_directory(parent);
                if let Ok(id) = self.find(parent) {
                    self.attributes_mut(id).mode = Some(MIRROR | 0o755);
                }
            }
        }
    }
}

/// Makes a method, its record and its replay from one line. Semicolons separate its file, its values, its paths and its
/// bytes. A call that fails is recorded too, because it can advance the numbers of files and syncs.
macro_rules! edits {
    ($($edit:ident: $method:ident(
        $($id:ident)?; $($value:ident: $kind:ty)?; $($path:ident),*; $($data:ident)?
    ) $(-> $result:ty)?,)*) => {
        #[derive(Clone, Debug)]
        enum Edit {
            $($edit { $($id: FileId,)? $($value: $kind,)? $($path: Box<str>,)* $($data: Box<[u8]>,)? },)*
        }

        impl Edit {
            fn apply(&self, files: &mut FileSystem) {
                match self {
                    $(Edit::$edit { $($id,)? $($value,)? $($path,)* $($data,)? } => {
                        _ = files.$method($(*$id,)? $($value.clone(),)? $($path,)* $($data,)?)
                    })*
                }
            }

            fn bytes(&self) -> usize {
                match self {
                    $(Edit::$edit { $($path,)* $($data,)? .. } => 0 $(+ $path.len())* $(+ $data.len())?,)*
                }
            }
        }

        impl Files {
            $(pub fn $method(
                &mut self, $($id: FileId,)? $($value: $kind,)? $($path: &str,)* $($data: &[u8],)?
            ) $(-> $result)? {
                let mut is_shared = false;
                $(is_shared |= $id.is_shared();)?
                $(
                    let shared = self.shared_path($path);
                    is_shared |= shared.is_some();
                    let $path = shared.as_deref().unwrap_or($path);
                )*
                if let Some(edits) = &mut self.edits {
                    let edit = Edit::$edit {
                        $($id,)? $($value: $value.clone(),)? $($path: $path.into(),)* $($data: $data.into(),)?
                    };
                    edits.files.push((edit, is_shared));
                }
                let system = if is_shared { &mut self.volumes.system } else { &mut self.own };
                let result = system.$method($($id,)? $($value,)? $($path,)* $($data,)?);
                if is_shared {
                    self.has_shared = true;
                    self.own.take_changes(&mut self.volumes.system);
                }
                result
            })*
        }
    };
}

edits! {
    Create: create(;; path;) -> Result<FileId>,
    CreateDirectory: create_directory(;; path;) -> Result<FileId>,
    ProvideDirectory: provide_directory(;; path;),
    ProvideParents: provide_parents(;; path;),
    ProvideFile: provide_file(;; path; bytes) -> Result<FileId>,
    Shadow: shadow(;; path;),
    Link: link(id;; path;) -> Result<()>,
    Rename: rename(;; from, to;) -> Result<()>,
    Remove: remove(;; path;) -> Result<()>,
    Open: open(id;;;),
    Close: close(id;;;),
    Write: write_some(id; offset: u64;; bytes) -> Result<usize>,
    WriteBack: write_anyway(id; offset: u64;; bytes),
    Reserve: reserve(id; bytes: Range<u64>;;) -> Result<()>,
    PunchHole: punch_hole(id; bytes: Range<u64>;;),
    Resize: resize(id; length: u64;;) -> Result<()>,
    SetAttributes: set_attributes(id; attributes: Attributes;;),
    Sync: sync_part(id; range: Option<Range<usize>>;;) -> u64,
    Store: store(id;;;),
    StoreLength: store_length(id;;;),
}

//! The kernel's access to the file system. It can record each change, so that a turn can be repeated without processes.

use sim_core::files::{Attributes, FileId, FileSystem, Result};
use std::ops::{Deref, Range};

/// What a turn has done to a file system.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
pub struct Edits(Vec<Edit>);

impl Edits {
    /// Repeats them on a file system that equals the one before the turn.
    pub fn apply(&self, files: &mut FileSystem) {
        self.0.iter().for_each(|edit| edit.apply(files));
    }

    /// The memory that they take.
    pub fn bytes(&self) -> usize {
        self.0.iter().map(|edit| size_of::<Edit>() + edit.bytes()).sum()
    }
}

/// Other modules can read the file system through it, but can change it only with the methods of this file.
#[derive(Default)]
pub struct Files {
    system: FileSystem,
    /// None if nothing is recorded.
    pub edits: Option<Edits>,
}

impl Deref for Files {
    type Target = FileSystem;

    fn deref(&self) -> &FileSystem {
        &self.system
    }
}

impl Files {
    /// Takes the file system at the start of a turn, or returns it at the end.
    pub(super) fn swap(&mut self, other: &mut FileSystem) {
        std::mem::swap(&mut self.system, other);
    }

    pub fn change_attributes(&mut self, id: FileId, change: impl FnOnce(&mut Attributes)) {
        let mut attributes = self.attributes(id);
        change(&mut attributes);
        self.set_attributes(id, attributes);
    }
}

/// Gives this change the form of the others.
trait SetAttributes {
    fn set_attributes(&mut self, id: FileId, attributes: Attributes);
}

impl SetAttributes for FileSystem {
    fn set_attributes(&mut self, id: FileId, attributes: Attributes) {
        *self.attributes_mut(id) = attributes;
    }
}

/// Makes a method, its record and its replay from one line. The arguments after the semicolon are borrowed.
/// A call that fails is recorded too, because it can advance the numbers of files and syncs.
macro_rules! edits {
    ($($edit:ident: $method:ident($($value:ident: $kind:ty),*; $($data:ident: &$slice:ty),*) $(-> $result:ty)?,)*) => {
        #[derive(Clone, Debug)]
        enum Edit {
            $($edit { $($value: $kind,)* $($data: Box<$slice>,)* },)*
        }

        impl Edit {
            fn apply(&self, files: &mut FileSystem) {
                match self {
                    $(Edit::$edit { $($value,)* $($data,)* } => _ = files.$method($($value.clone(),)* $($data,)*),)*
                }
            }

            fn bytes(&self) -> usize {
                match self {
                    $(Edit::$edit { $($data,)* .. } => 0 $(+ $data.len())*,)*
                }
            }
        }

        impl Files {
            $(pub fn $method(&mut self, $($value: $kind,)* $($data: &$slice,)*) $(-> $result)? {
                if let Some(edits) = &mut self.edits {
                    edits.0.push(Edit::$edit { $($value: $value.clone(),)* $($data: $data.into(),)* });
                }
                self.system.$method($($value,)* $($data,)*)
            })*
        }
    };
}

edits! {
    Create: create(; path: &str) -> Result<FileId>,
    CreateDirectory: create_directory(; path: &str) -> Result<FileId>,
    ProvideDirectory: provide_directory(; name: &str),
    ProvideFile: provide_file(; path: &str, bytes: &[u8]) -> Result<FileId>,
    Shadow: shadow(; path: &str),
    Link: link(id: FileId; path: &str) -> Result<()>,
    Rename: rename(; from: &str, to: &str) -> Result<()>,
    Remove: remove(; path: &str) -> Result<()>,
    Open: open(id: FileId;),
    Close: close(id: FileId;),
    Write: write_some(id: FileId, offset: u64; bytes: &[u8]) -> Result<usize>,
    WriteBack: write_anyway(id: FileId, offset: u64; bytes: &[u8]),
    Reserve: reserve(id: FileId, bytes: Range<u64>;) -> Result<()>,
    PunchHole: punch_hole(id: FileId, bytes: Range<u64>;),
    Resize: resize(id: FileId, length: u64;) -> Result<()>,
    SetAttributes: set_attributes(id: FileId, attributes: Attributes;),
    Sync: sync_part(id: FileId, range: Option<Range<usize>>;) -> u64,
    Store: store(id: FileId;),
    StoreLength: store_length(id: FileId;),
}

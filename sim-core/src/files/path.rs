//! How Linux resolves a path; see path_resolution(7). The adapters for tokio and for executables both use it.

#![allow(missing_docs, clippy::missing_errors_doc)] // only the adapters use this module

use super::{FileId, FileSystem, ROOT};
use std::io::ErrorKind::{self, *};

const MAX_LINKS: usize = 40;
const LONGEST_NAME: usize = 255;

pub struct Found<Entry> {
    /// Absolute, and without links, `.` or `..`.
    pub path: String,
    /// None if only its directory exists.
    pub entry: Option<Entry>,
    /// Whether its directory is on the simulated disk.
    pub is_on_disk: bool,
    /// The last name as it was written. It can be `.` or `..`.
    pub name: String,
    pub has_slash: bool,
}

impl<Entry> Found<Entry> {
    fn is_dots(&self) -> bool {
        self.name == "." || self.name == ".."
    }
}

/// The directories that a process sees.
pub trait Tree {
    type Entry;
    type Error;

    /// `TooManyLinks` stands for a loop of symbolic links, which has no stable kind.
    fn error(kind: ErrorKind) -> Self::Error;
    fn root(&self) -> Result<Self::Entry, Self::Error>;
    /// The entry at a resolved path, whose directory is `parent`.
    fn child(&self, parent: &Self::Entry, path: &str) -> Result<Option<Self::Entry>, Self::Error>;
    fn can_enter(&self, entry: &Self::Entry) -> bool;
    fn is_on_disk(entry: &Self::Entry) -> bool;
    /// Where it leads, if it is a symbolic link.
    fn leads_to(&self, entry: &Self::Entry) -> Option<String>;
}

impl Tree for FileSystem {
    type Entry = FileId;
    type Error = ErrorKind;

    fn error(kind: ErrorKind) -> ErrorKind {
        kind
    }
    fn root(&self) -> Result<FileId, ErrorKind> {
        Ok(ROOT)
    }
    fn child(&self, parent: &FileId, path: &str) -> Result<Option<FileId>, ErrorKind> {
        let name = path.rsplit('/').next().unwrap_or_default();
        Ok(self.directories.get(parent).and_then(|directory| directory.visible.get(name)).copied())
    }
    fn can_enter(&self, entry: &FileId) -> bool {
        self.is_directory(*entry)
    }
    fn is_on_disk(_: &FileId) -> bool {
        true
    }
    fn leads_to(&self, _: &FileId) -> Option<String> {
        None
    }
}

fn require<T: Tree>(holds: bool, or_else: ErrorKind) -> Result<(), T::Error> {
    if holds { Ok(()) } else { Err(T::error(or_else)) }
}

/// Splits a path into a stack of its names, with the first one on top.
fn stack_of_names(path: &str) -> Vec<String> {
    Vec::from_iter(path.rsplit('/').filter(|name| !name.is_empty()).map(String::from))
}

/// Walks a path from the root. `follows` says whether a link at its end is followed too.
pub fn resolve<T: Tree>(tree: &T, text: &str, follows: bool) -> Result<Found<T::Entry>, T::Error> {
    require::<T>(!text.is_empty(), NotFound)?;
    let has_slash = text.ends_with('/');
    let mut rest = stack_of_names(text);
    let name = rest.first().cloned().unwrap_or_default();

    // Walk the names one by one. `walked` has each directory on the way, with the length of its path.
    let mut walked = vec![(0, tree.root()?)];
    let mut path = String::new();
    let mut links = 0;
    while let Some(next) = rest.pop() {
        let (parent_length, parent) = walked.last().expect("the root stays");
        require::<T>(tree.can_enter(parent), NotADirectory)?;
        let fits = next.len() <= LONGEST_NAME || bytes_of(&next).len() <= LONGEST_NAME;
        require::<T>(fits, InvalidFilename)?;

        // Stay for `.`, and go up for `..`, but not above the root.
        if next == "." {
            continue;
        }
        if next == ".." {
            walked.truncate(1.max(walked.len() - 1));
            path.truncate(walked.last().map_or(0, |(length, _)| *length));
            continue;
        }

        // Look up the name. Only the last one may be missing, because the caller may want to create it.
        let is_on_disk = T::is_on_disk(parent);
        let is_last = rest.is_empty();
        path = format!("{path}/{next}");
        let Some(entry) = tree.child(parent, &path)? else {
            require::<T>(is_last, NotFound)?;
            return Ok(Found { path, entry: None, is_on_disk, name, has_slash });
        };

        // Replace a link by the names of its target. An absolute target starts at the root again.
        let may_follow = follows || has_slash || !is_last;
        match tree.leads_to(&entry) {
            Some(target) if may_follow => {
                links += 1;
                require::<T>(links <= MAX_LINKS, TooManyLinks)?;
                path.truncate(*parent_length);
                if target.starts_with('/') {
                    walked.truncate(1);
                    path.clear();
                }
                rest.extend(stack_of_names(&target));
            }
            _ => walked.push((path.len(), entry)),
        }
    }

    // The path exists. With a slash at its end, it must be a directory.
    let (_, entry) = walked.pop().expect("the root stays");
    require::<T>(!has_slash || tree.can_enter(&entry), NotADirectory)?;
    let is_on_disk = walked.last().is_some_and(|(_, parent)| T::is_on_disk(parent));
    let path = if path.is_empty() { "/".to_owned() } else { path };
    Ok(Found { path, entry: Some(entry), is_on_disk, name, has_slash })
}

/// The errors of rmdir(2), or else of unlink(2), that [`FileSystem::remove`] does not report.
pub fn check_removal<T: Tree>(
    tree: &T,
    found: &Found<T::Entry>,
    wants_directory: bool,
) -> Result<(), T::Error> {
    match (wants_directory, tree.can_enter(found.entry.as_ref().ok_or(T::error(NotFound))?)) {
        (false, true) => Err(T::error(IsADirectory)),
        (true, false) => Err(T::error(NotADirectory)),
        _ if found.name == "." => Err(T::error(InvalidInput)),
        _ => require::<T>(found.name != "..", DirectoryNotEmpty),
    }
}

/// The errors of rename(2) that [`FileSystem::rename`] does not report.
pub fn check_rename<T: Tree>(
    tree: &T,
    [from, to]: [&Found<T::Entry>; 2],
    may_replace: bool,
) -> Result<(), T::Error> {
    require::<T>(!from.is_dots() && !to.is_dots(), ResourceBusy)?;
    let is_directory = tree.can_enter(from.entry.as_ref().ok_or(T::error(NotFound))?);
    require::<T>(may_replace || to.entry.is_none(), AlreadyExists)?;
    require::<T>(is_directory || !to.has_slash, NotADirectory)?;
    require::<T>(!from.path.starts_with(&format!("{}/", to.path)), DirectoryNotEmpty)
}

/// In a path, a byte that is not UTF-8 becomes a character of the last plane for private use.
const ESCAPED: u32 = 0x10_fe00;

pub fn text_of(bytes: &[u8]) -> String {
    let escape = |byte: &u8| char::from_u32(ESCAPED + u32::from(*byte));
    let chunks = bytes.utf8_chunks();
    chunks
        .flat_map(|chunk| chunk.valid().chars().chain(chunk.invalid().iter().filter_map(escape)))
        .collect()
}

/// A path as the program wrote it.
pub fn bytes_of(path: &str) -> Vec<u8> {
    let mut bytes = Vec::new();
    for character in path.chars() {
        match u8::try_from(u32::from(character).wrapping_sub(ESCAPED)) {
            Ok(byte) => bytes.push(byte),
            Err(_) => bytes.extend(character.encode_utf8(&mut [0; 4]).bytes()),
        }
    }
    bytes
}

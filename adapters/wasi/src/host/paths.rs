//! The calls that open, create, list, rename and remove by name.

use super::descriptors::{Descriptor, Directory, MAY_WRITE, Target};
use super::disk::{Usage, is_in_tmp};
use super::errno::Errno;
use super::memory::{Buffer, Memory};
use super::{Host, Outcome};
use sim_core::files::FileId;

/// The limits of Linux, in bytes.
const LONGEST_PATH: usize = 4096;
const LONGEST_NAME: usize = 255;

/// The work for each byte of a path, for each change of a name, and for each entry that a listing passes.
const PATH_WORK: u64 = 100;
const NAME_WORK: u64 = 100_000;
const ENTRY_WORK: u64 = 20;

/// The bytes before the name of an entry in a listing.
const ENTRY_HEADER: u64 = 24;

/// The flags of `path_open`.
const CREATE: u64 = 1;
const ONLY_DIRECTORY: u64 = 2;
const EXCLUSIVE: u64 = 4;
const TRUNCATE: u64 = 8;

pub(super) struct Path {
    /// Each name with a `/` before it, and without `.` and `..`. It is empty for the root.
    text: String,
    ends_with_slash: bool,
}

impl Host {
    /// Reads a path that is relative to an open directory. Above the root, `..` stays at the root.
    pub(super) fn path(&mut self, memory: &Memory<'_>, base: u64, path: Buffer) -> Outcome<Path> {
        let base = self.descriptors.directory(base)?;
        if path.length > LONGEST_PATH as u64 {
            return Err(Errno::NameTooLong.into());
        }
        self.work.add((path.length + base.path.len() as u64) * PATH_WORK)?;

        let given = str::from_utf8(memory.get(path.at, path.length)?).or(Err(Errno::NotUtf8))?;
        let is_base_removed = self.disk.files.find(&format!("{}/", base.path)) != Ok(base.id);
        if given.is_empty() || is_base_removed {
            return Err(Errno::NotFound.into());
        }

        // Resolve `.` and `..` in the text alone.
        let mut text = if given.starts_with('/') { String::new() } else { base.path.clone() };
        for name in given.split('/') {
            match name {
                "" | "." => {}
                ".." => text.truncate(text.rfind('/').unwrap_or(0)),
                _ if name.contains('\0') => return Err(Errno::Invalid.into()),
                _ if name.len() > LONGEST_NAME || text.len() + name.len() >= LONGEST_PATH => {
                    return Err(Errno::NameTooLong.into());
                }
                _ => text.extend(["/", name]),
            }
        }

        if is_in_tmp(&text) {
            self.disk.provide_tmp();
        }
        Ok(Path { text, ends_with_slash: given.ends_with('/') })
    }

    pub(super) fn find(&self, path: &Path) -> Result<FileId, Errno> {
        let id = self.disk.files.find(if path.text.is_empty() { "/" } else { &path.text })?;
        if path.ends_with_slash && !self.disk.files.is_directory(id) {
            return Err(Errno::NotDirectory);
        }
        Ok(id)
    }

    /// Returns the number of the new descriptor.
    pub(super) fn open(&mut self, path: Path, how: u64, rights: u64, flags: u64) -> Outcome<u64> {
        let number = self.descriptors.free_number()?;
        let wants_directory = how & ONLY_DIRECTORY != 0 || path.ends_with_slash;

        // Find the file, or create it.
        let id = match self.find(&path) {
            Ok(_) if how & CREATE != 0 && how & EXCLUSIVE != 0 => return Err(Errno::Exists.into()),
            Err(Errno::NotFound) if how & CREATE != 0 && !wants_directory => {
                self.reserve_name()?;
                let id = self.disk.files.create(&path.text)?;
                self.disk.note_name(&path.text, None);
                id
            }
            found => found?,
        };

        // A directory cannot be opened for writing, and a file not as a directory.
        let target = if self.disk.files.is_directory(id) {
            // Some libraries ask for all rights when they open a directory as such.
            let changes_file = how & (CREATE | TRUNCATE) != 0;
            let wants_to_write = rights & MAY_WRITE != 0 && !wants_directory;
            if changes_file || wants_to_write {
                return Err(Errno::IsDirectory.into());
            }
            Target::Directory(Directory { id, path: path.text, is_preopened: false, listed: None })
        } else {
            if wants_directory {
                return Err(Errno::NotDirectory.into());
            }
            if how & TRUNCATE != 0 {
                self.resize(id, 0)?;
            }
            self.disk.files.open(id);
            Target::File { id, position: 0 }
        };

        self.descriptors.replace(number, Some(Descriptor::new(target, rights, flags)));
        Ok(number)
    }

    pub(super) fn create_directory(&mut self, path: &Path) -> Outcome {
        if self.find(path).is_ok() {
            return Err(Errno::Exists.into());
        }
        self.reserve_name()?;
        self.disk.files.create_directory(&path.text)?;
        self.disk.note_name(&path.text, None);
        Ok(())
    }

    fn reserve_name(&mut self) -> Outcome {
        self.work.add(NAME_WORK)?;
        self.reserve(Usage { files: 1, bytes: 0 })
    }

    pub(super) fn remove(&mut self, path: &Path, wants_directory: bool) -> Outcome {
        let id = self.find(path)?;
        match (wants_directory, self.disk.files.is_directory(id)) {
            (true, false) => return Err(Errno::NotDirectory.into()),
            (false, true) => return Err(Errno::IsDirectory.into()),
            _ if path.text.is_empty() => return Err(Errno::Invalid.into()),
            _ => self.work.add(NAME_WORK)?,
        }
        self.disk.files.remove(&path.text)?;
        self.disk.note_name(&path.text, Some(id));
        Ok(())
    }

    pub(super) fn rename(&mut self, from: &Path, to: &Path) -> Outcome {
        let id = self.find(from)?;
        let replaced = self.find(to).ok();
        if replaced == Some(id) {
            return Ok(());
        }
        if from.text.is_empty() {
            return Err(Errno::Invalid.into());
        }

        self.work.add(NAME_WORK)?;
        self.disk.files.rename(&from.text, &to.text)?;
        self.disk.note_name(&to.text, replaced);

        // Open directories at or below the old name move with it.
        for directory in self.descriptors.directories() {
            let rest = directory.path.strip_prefix(&from.text);
            let Some(rest) = rest.filter(|rest| rest.is_empty() || rest.starts_with('/')) else {
                continue;
            };
            // With a longer path, it counts as removed.
            if to.text.len() + rest.len() <= LONGEST_PATH {
                directory.path = format!("{}{rest}", to.text);
            }
        }
        Ok(())
    }

    /// Lists entries from the one with the number `cookie`, until the buffer is full.
    pub(super) fn read_directory(
        &mut self,
        memory: &mut Memory<'_>,
        number: u64,
        buffer: Buffer,
        cookie: u64,
        count_at: u64,
    ) -> Outcome {
        // Check the buffer before the call has any effect. The root must list `/tmp`, so create that first.
        memory.get(buffer.at, buffer.length)?;
        let directory = self.descriptors.directory(number)?;
        if directory.path.is_empty() {
            self.disk.provide_tmp();
        }

        // Find the first entry. Continue a listing after its last name, because a number would skip entries if the
        // process has removed some.
        let entries: Vec<_> = self.disk.files.list(directory.id)?.collect();
        let first = match &directory.listed {
            Some((next, last)) if *next == cookie => {
                entries.partition_point(|(name, _)| *name <= last.as_str())
            }
            _ => cookie.min(entries.len() as u64) as usize,
        };
        self.work.add(entries.len() as u64 * ENTRY_WORK)?;

        // Write each entry as a header and its name. The last one may be cut off, so only a whole one counts as listed.
        let max = buffer.length.div_ceil(ENTRY_HEADER) as usize;
        let fitting = entries[first..].iter().take(max);
        let fitting: Vec<_> = fitting.map(|(name, id)| (name.to_string(), *id)).collect();
        let mut bytes = Vec::new();
        for (index, (name, id)) in (1..).zip(fitting) {
            let next = cookie.saturating_add(index);
            let inode = self.disk.inode(id);
            let type_and_length = self.file_type(id) << 32 | name.len() as u64;
            let header = [next, inode, type_and_length];
            bytes.extend(header.iter().flat_map(|field| field.to_le_bytes()).chain(name.bytes()));
            if bytes.len() as u64 <= buffer.length {
                self.descriptors.directory(number)?.listed = Some((next, name));
            }
        }

        self.work.add(bytes.len() as u64 * ENTRY_WORK)?;
        bytes.truncate(buffer.length as usize);
        memory.put(buffer.at, &bytes)?;
        Ok(memory.put_u32(count_at, bytes.len() as u64)?)
    }
}

//! Finds the members of a tar file or a folder by name. No name leads outside of it.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Take, Write};
use std::path::{Path, PathBuf};

use tar::EntryType;

use super::digest::Digest;
use super::inflate::{BUFFER, Format, Watched, unreadable};
use super::{Progress, SAVE, cache, damaged, limits};
use crate::paths;

#[derive(Debug)]
pub(super) enum Store {
    Folder(PathBuf),
    Tar(PathBuf, BTreeMap<String, Member>),
}

#[derive(Debug)]
pub(super) enum Member {
    Data { start: u64, size: u64 },
    Link(String),
}

fn cannot_open(error: io::Error) -> String {
    let cure = match error.kind() {
        io::ErrorKind::PermissionDenied => {
            "After `sudo docker save`, only root can read it, so change its owner with `sudo chown $USER FILE`"
        }
        _ => "Check the path, or write it with `docker save -o FILE IMAGE`",
    };
    format!("cannot read the archive: {error}. {cure}")
}

/// The first bytes of a stream.
pub(super) fn head(source: &mut dyn Read) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    source.take(4096).read_to_end(&mut bytes).map_err(cannot_open)?;
    Ok(bytes)
}

/// The entry of the cache for the plain copy of an archive. The cache keeps one copy for each path.
pub(super) fn copy_folder(path: &Path, cache: &Path) -> Result<PathBuf, String> {
    let path = fs::canonicalize(path).map_err(cannot_open)?;
    Ok(cache.join("archives").join(Digest::of(path.as_os_str().as_encoded_bytes()).hex()))
}

impl Store {
    pub(super) fn open(path: &Path, copy: &Path, progress: Progress<'_>) -> Result<Store, String> {
        let mut path = fs::canonicalize(path).map_err(cannot_open)?;
        if path.is_dir() {
            return Ok(Store::Folder(path));
        }
        if !path.is_file() {
            return Err(format!("this is neither a regular file nor a folder. {SAVE}"));
        }
        let format = Format::of(&head(&mut File::open(&path).map_err(cannot_open)?)?)?;
        if format != Format::Plain {
            path = decompressed(&path, format, copy, progress)?;
        }
        let members = members(&path)?;
        Ok(Store::Tar(path, members))
    }

    /// The file, the position and the size of a member.
    fn locate(&self, name: &str) -> Option<(PathBuf, u64, u64)> {
        let mut name = &paths::clean(name);
        match self {
            Store::Folder(root) => {
                // On Windows, these characters could name a drive or a server.
                let name = Some(&name[1..]).filter(|name| !name.contains(['\\', ':']))?;
                let path =
                    fs::canonicalize(root.join(name)).ok().filter(|path| path.starts_with(root))?;
                let size = path.metadata().ok().filter(fs::Metadata::is_file)?.len();
                Some((path, 0, size))
            }
            Store::Tar(path, members) => {
                for _ in 0..limits::LINKS {
                    match members.get(name)? {
                        Member::Data { start, size } => return Some((path.clone(), *start, *size)),
                        Member::Link(target) => name = target,
                    }
                }
                None
            }
        }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.locate(name).is_some()
    }

    pub(super) fn member(&self, name: &str) -> Result<Take<File>, String> {
        let missing = || damaged(&format!("`{name}` is not inside it"));
        let (path, start, size) = self.locate(name).ok_or_else(missing)?;
        limits::BYTES.check(size)?;
        let mut file = File::open(path).map_err(cannot_open)?;
        file.seek(SeekFrom::Start(start)).map_err(cannot_open)?;
        Ok(file.take(size))
    }

    /// Whether this looks like the files of one container.
    pub(super) fn is_file_system(&self) -> bool {
        ["/.dockerenv", "/etc/hosts", "/etc/passwd", "/bin/sh"].iter().any(|name| self.has(name))
    }
}

fn check_start(start: &[u8]) -> Result<(), String> {
    match start {
        [] => Err(format!("the archive is empty. {SAVE}")),
        [0xFF, 0xFE, ..] => Err(damaged(&"it is UTF-16 text, as `>` in PowerShell writes it")),
        _ if start.get(257..262) == Some(b"ustar") => Ok(()),
        _ => Err(format!("the file is not a tar archive. {SAVE}")),
    }
}

/// Lists the files and links of a tar file by their names, without reading their contents.
fn members(path: &Path) -> Result<BTreeMap<String, Member>, String> {
    let mut file = File::open(path).map_err(cannot_open)?;
    let length = file.metadata().map_err(cannot_open)?.len();
    check_start(&head(&mut file)?)?;
    file.rewind().map_err(cannot_open)?;

    // The tar reader keeps headers of any size in memory, so count the bytes that it reads for each entry.
    let header_size = Cell::new(0);
    let mut count = |bytes: &[u8]| {
        header_size.set(header_size.get() + bytes.len() as u64);
        limits::HEADER.check(header_size.get())
    };
    let mut archive = tar::Archive::new(Watched(file, &mut count));
    let mut members = BTreeMap::new();
    let mut name_bytes = 0;

    for entry in archive.entries_with_seek().map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        header_size.set(0);
        let name = paths::clean(&String::from_utf8_lossy(&entry.path_bytes()));
        let link =
            String::from_utf8_lossy(&entry.link_name_bytes().unwrap_or_default()).into_owned();
        name_bytes += name.len() + link.len();
        limits::NAMES.check(name_bytes as u64)?;

        // A link is stored with its target as a path from the top of the archive.
        let start = entry.raw_file_position();
        let size = entry.size();
        let member = match entry.header().entry_type() {
            EntryType::Regular if start.saturating_add(size) > length => {
                return Err(damaged(&format!("it ends in the middle of `{}`", &name[1..])));
            }
            EntryType::Regular => Member::Data { start, size },
            EntryType::Symlink if !link.starts_with('/') => {
                Member::Link(paths::clean(&format!("{name}/../{link}")))
            }
            EntryType::Symlink | EntryType::Link => Member::Link(paths::clean(&link)),
            _ => continue,
        };
        members.insert(name, member);
        limits::ENTRIES.check(members.len() as u64)?;
    }
    Ok(members)
}

/// Returns the path of a plain copy of a compressed archive, which it keeps in the cache folder `entry`.
fn decompressed(
    path: &Path,
    format: Format,
    entry: &Path,
    progress: Progress<'_>,
) -> Result<PathBuf, String> {
    let mut file = &File::open(path).map_err(cannot_open)?;
    let metadata = file.metadata().map_err(cannot_open)?;
    let total = metadata.len();

    // Stamp the copy, to see later whether it is complete and was made from this archive. Some build tools give all
    // files the same time, so include the end of the archive, where both formats usually have a checksum.
    file.seek(SeekFrom::Start(total.saturating_sub(4096))).map_err(cannot_open)?;
    let end = Digest::of(&head(&mut file)?);
    let stamp =
        |size: u64| format!("{total} {:?} {end} {size}", metadata.modified().ok()).into_bytes();

    // Use the copy in the cache if its stamp matches. Otherwise make a new one.
    let load = |folder: &Path| {
        let copy = folder.join("tar");
        let stored = cache::read_index(folder)?;
        let size = copy.metadata().ok()?.len();
        if stored == stamp(size) { Some(copy) } else { None }
    };
    let make = |folder: &Path| {
        let activity = format!("Decompressing {}", path.file_name().unwrap_or_default().display());
        let size = decompress(file, format, folder, &|done| progress(&activity, done, total))?;
        cache::write_index(folder, stamp(size))
    };
    cache::get(entry, &load, &make)
}

/// Decompresses an archive into the file `tar` of a folder, and returns its size. `progress` gets the bytes read.
fn decompress(
    file: &File,
    format: Format,
    folder: &Path,
    progress: &dyn Fn(u64),
) -> Result<u64, String> {
    let mut done = 0;
    let mut report = |bytes: &[u8]| {
        done += bytes.len() as u64;
        progress(done);
        Ok(())
    };
    let mut packed = Watched(file, &mut report);
    packed.rewind().map_err(cannot_open)?;
    let mut plain = format.decode(&mut packed);

    // Check that the content is a tar file before anything is written.
    let mut start = Vec::new();
    plain.by_ref().take(512).read_to_end(&mut start).map_err(unreadable)?;
    check_start(&start)?;
    let mut source = start.chain(plain);

    // Copy it, up to the limit on its size.
    let unwritable = |error| cache::unwritable(folder, &error);
    let mut copy = File::create(folder.join("tar")).map_err(unwritable)?;
    let mut buffer = vec![0; BUFFER];
    let mut size = 0;
    while let length @ 1.. = source.read(&mut buffer).map_err(unreadable)? {
        size += length as u64;
        limits::BYTES.check(size)?;
        copy.write_all(&buffer[..length]).map_err(unwritable)?;
    }
    Ok(size)
}

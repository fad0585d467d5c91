//! Unpacks one layer into numbered files and a list of changes.
//! Names and links are stored only in that list, so an archive cannot write outside the cache.

use std::cell::Cell;
use std::fs::File;
use std::io::{BufReader, Read, Seek, SeekFrom, Write};
use std::path::Path;

use sha2::{Digest as _, Sha256};
use tar::EntryType;

use super::digest::Digest;
use super::inflate::{BUFFER, Format, Watched, drain, unreadable};
use super::manifest::Layer;
use super::store::{self, Store};
use super::{DEVICE, DIRECTORY, FILE, KIND, LINK, PIPE, cache, damaged, limits};

/// The kind of a change that gives an existing entry another name.
pub(super) const HARD_LINK: u32 = 0;

/// An entry of a layer. The content of a file is stored under its position in the list.
#[derive(Clone, Default)]
pub(super) struct Change {
    pub(super) path: String,
    pub(super) link: String,
    pub(super) mode: u32,
    pub(super) owner: [u32; 2],
    pub(super) size: u64,
    pub(super) modified: u64,
}

/// The changes of a layer in the cache.
pub(super) fn load(folder: &Path) -> Option<Vec<Change>> {
    let text = String::from_utf8(cache::read_index(folder)?).ok()?;
    let mut fields = text.split_terminator('\0');
    let mut changes = Vec::new();
    while let Some(path) = fields.next() {
        changes.push(Change {
            path: path.to_owned(),
            link: fields.next()?.to_owned(),
            mode: fields.next()?.parse().ok()?,
            owner: [fields.next()?.parse().ok()?, fields.next()?.parse().ok()?],
            size: fields.next()?.parse().ok()?,
            modified: fields.next()?.parse().ok()?,
        });
    }
    Some(changes)
}

/// Fills `folder`, and checks the digests of the layer before and after decompression.
pub(super) fn unpack(
    store: &Store,
    layer: &Layer,
    folder: &Path,
    progress: &dyn Fn(u64),
) -> Result<(), String> {
    let format = Format::of(&store::head(&mut store.member(&layer.blob.name)?)?)?;

    // Hash and count the bytes while they stream through, so that the layer is read only once.
    let mut packed = Sha256::new();
    let mut plain = Sha256::new();
    let mut packed_size = 0;
    let mut plain_size = 0;
    let mut on_packed = |bytes: &[u8]| {
        packed.update(bytes);
        packed_size += bytes.len() as u64;
        progress(packed_size);
        Ok(())
    };
    let mut on_plain = |bytes: &[u8]| {
        if format != Format::Plain {
            plain.update(bytes);
        }
        plain_size += bytes.len() as u64;
        limits::BYTES.check(plain_size)
    };

    // Extract the files, and then read on to the end, because the digests also cover what follows the last entry.
    let mut source = Watched(store.member(&layer.blob.name)?, &mut on_packed);
    let mut stream =
        BufReader::with_capacity(BUFFER, Watched(format.decode(&mut source), &mut on_plain));
    let index = extract(&mut stream, folder)?;
    drain(&mut stream).map_err(unreadable)?;
    drop(stream);

    // Check the digests. Without compression, both cover the same bytes, which were hashed only once.
    let packed = Digest::finish(packed);
    let plain = Digest::finish(plain);
    if let Some(digest) = &layer.blob.digest {
        digest.check(&packed, "the layer")?;
    }
    let content = if format == Format::Plain { &packed } else { &plain };
    layer.content.check(content, "the content of the layer")?;

    // Write the index last, because it marks the folder as complete.
    cache::write_index(folder, index.into_bytes())
}

/// Writes the contents of all files, and returns the text of the index.
fn extract(stream: &mut dyn Read, folder: &Path) -> Result<String, String> {
    // Limit the bytes of each header, because the tar reader keeps headers of any size in memory. The count is `None`
    // while the content of a file is read.
    let header_size = Cell::new(Some(0));
    let mut count = |bytes: &[u8]| {
        header_size.set(header_size.get().map(|size| size + bytes.len() as u64));
        limits::HEADER.check(header_size.get().unwrap_or(0))
    };

    // Add the padding after the last file, which some tools omit. The digest still detects a cut-off layer.
    let mut stream = Watched(stream.chain(&[0; 1024][..]), &mut count);
    let mut archive = tar::Archive::new(&mut stream as &mut dyn Read);
    let mut index = String::new();
    let mut number = 0;
    let mut total_size = 0_u64;
    let mut buffer = vec![0; BUFFER];

    for entry in archive.entries().map_err(unreadable)? {
        let mut entry = entry.map_err(unreadable)?;
        if let Some((change, pieces)) = describe(&mut entry)? {
            add_to_index(&change, &mut index)?;
            total_size = total_size.saturating_add(change.size);
            limits::BYTES.check(total_size)?;
            limits::ENTRIES.check(number + 1)?;

            // Store the content of a file under the number of its change.
            if change.mode & KIND == FILE {
                header_size.set(None);
                let path = folder.join(number.to_string());
                write(&mut entry, &pieces, change.size, &path, &mut buffer)?;
            }
            number += 1;
        }
        header_size.set(Some(0));
    }
    Ok(index)
}

/// Appends a change to the text of the index, as seven fields that each end with a zero byte.
fn add_to_index(change: &Change, index: &mut String) -> Result<(), String> {
    let Change { path, link, mode, owner: [user, group], size, modified } = change;
    if path.contains('\0') || link.contains('\0') {
        return Err(damaged(&"a name contains a zero byte"));
    }
    *index += &format!("{path}\0{link}\0{mode}\0{user}\0{group}\0{size}\0{modified}\0");

    limits::PATH.check(path.len().max(link.len()) as u64)?;
    limits::NAMES.check(index.len() as u64)
}

/// Returns the change that an entry makes, with the position and the length of each piece of its content.
fn describe(
    entry: &mut tar::Entry<'_, &mut dyn Read>,
) -> Result<Option<(Change, Vec<u64>)>, String> {
    // In a name, bytes that are not UTF-8 become U+FFFD.
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let header = entry.header();
    let path = text(&entry.path_bytes());
    let kind = match header.entry_type() {
        EntryType::Directory => DIRECTORY,
        EntryType::Regular if path.ends_with('/') => DIRECTORY,
        EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => FILE,
        EntryType::Symlink => LINK | 0o777,
        EntryType::Link => HARD_LINK,
        EntryType::Fifo => PIPE,
        EntryType::Char | EntryType::Block => DEVICE,
        _ => return Ok(None),
    };

    let mut change = Change {
        path,
        link: text(&entry.link_name_bytes().unwrap_or_default()),
        mode: kind | (header.mode().unwrap_or(0) & 0o7777),
        owner: [header.uid().unwrap_or(0) as u32, header.gid().unwrap_or(0) as u32],
        size: entry.size(),
        modified: header.mtime().ok().filter(|time| i64::try_from(*time).is_ok()).unwrap_or(0),
    };

    let pieces = apply_extensions(entry, &mut change)?;

    change.path = crate::paths::clean(&change.path);
    change.size = match kind & KIND {
        FILE => change.size,
        LINK => change.link.len() as u64,
        _ => 0,
    };
    Ok(Some((change, pieces)))
}

/// Applies the extended headers of an entry, which can override the time and describe a sparse file. Returns the
/// position and the length of each piece of the content.
fn apply_extensions(
    entry: &mut tar::Entry<'_, &mut dyn Read>,
    change: &mut Change,
) -> Result<Vec<u64>, String> {
    let mut pieces = Vec::new();
    let mut has_map_in_content = false;
    let records = entry.pax_extensions().map_err(unreadable)?.into_iter().flatten();
    for record in records.filter_map(Result::ok) {
        let value = String::from_utf8_lossy(record.value_bytes()).into_owned();
        match record.key().unwrap_or_default() {
            "mtime" => {
                let whole_seconds = value.split('.').next().unwrap_or("");
                change.modified = number(whole_seconds).unwrap_or(0);
            }
            "GNU.sparse.name" => change.path = value,
            "GNU.sparse.size" | "GNU.sparse.realsize" => change.size = number(&value)?,
            "GNU.sparse.major" => has_map_in_content = value == "1",
            "GNU.sparse.map" | "GNU.sparse.offset" | "GNU.sparse.numbytes" => {
                for part in value.split_terminator(',') {
                    pieces.push(number(part)?);
                }
            }
            _ => {}
        }
    }

    // Version 1 of the sparse format lists the pieces at the start of the content. A plain file is one piece.
    if has_map_in_content {
        return sparse_map(entry);
    }
    if pieces.is_empty() {
        return Ok(vec![0, entry.size()]);
    }
    Ok(pieces)
}

fn bad_map() -> String {
    damaged(&"the map of a sparse file is not valid")
}

fn number(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| bad_map())
}

/// Reads the blocks before the data of a sparse file: a line with the number of pieces, and two lines for each.
fn sparse_map(source: &mut dyn Read) -> Result<Vec<u64>, String> {
    let mut numbers = Vec::new();
    let mut line = String::new();
    let mut block = [0; 512];
    loop {
        source.read_exact(&mut block).map_err(unreadable)?;
        for byte in block {
            if byte != b'\n' {
                line.push(byte.into());
                continue;
            }
            numbers.push(number(&std::mem::take(&mut line))?);
            if (numbers.len() as u64 - 1) / 2 == numbers[0] {
                return Ok(numbers.split_off(1));
            }
        }
    }
}

/// Writes the content of a file. `pieces` has the position and the length of each piece, and the rest is holes.
fn write(
    source: &mut dyn Read,
    pieces: &[u64],
    size: u64,
    path: &Path,
    buffer: &mut [u8],
) -> Result<(), String> {
    let unwritable = |error| cache::unwritable(path, &error);
    let mut file = File::create_new(path).map_err(unwritable)?;
    let mut written = 0;

    let (pairs, _) = pieces.as_chunks();
    for &[mut at, length] in pairs {
        let end = at.checked_add(length).filter(|end| *end <= size).ok_or_else(bad_map)?;
        while at < end {
            let part = &mut buffer[..(end - at).min(BUFFER as u64) as usize];
            source.read_exact(part).map_err(unreadable)?;

            // Leave a hole for a part of zeros: its first byte is 0, and each byte equals the next. Comparing two
            // slices is fast even without optimisation.
            let is_zeros = part[0] == 0 && part[1..] == part[..part.len() - 1];
            if !is_zeros {
                if at != written {
                    file.seek(SeekFrom::Start(at)).map_err(unwritable)?;
                }
                file.write_all(part).map_err(unwritable)?;
                written = at + part.len() as u64;
            }
            at += part.len() as u64;
        }
    }

    // Extend the file if it ends with a hole.
    if written != size {
        file.set_len(size).map_err(unwritable)?;
    }
    #[cfg(unix)]
    file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(0o555))
        .map_err(unwritable)?;
    Ok(())
}

//! The index of an image: a hash table that is used as it is stored, so opening it parses nothing.
//!
//! It consists of 64-bit words: the number of rows, the rows, and the slots of the table. The texts follow.
//! The rows of a directory's entries are adjacent and sorted.

use std::fmt;
use std::path::{MAIN_SEPARATOR, PathBuf};

use super::cache::checksum;
use super::merge::Tree;
use super::{DEVICE, Entry, FILE, KIND, LINK, limits};

// The words of a row. The first three are positions in the texts.
const PATH: usize = 0;
const TARGET: usize = 1;
const END: usize = 2;
const MODE: usize = 3;
const OWNER: usize = 4;
const SIZE: usize = 5;
const MODIFIED: usize = 6;
const INODE: usize = 7;
const LAYER: usize = 8;
const FIRST_CHILD: usize = 9;
const CHILDREN: usize = 10;
const ROW: usize = 11;

/// The first word of a row. It is never 0, which marks an empty slot.
fn start(row: usize) -> usize {
    1 + row * ROW
}

fn slots(rows: usize) -> usize {
    2 * rows + 1
}

/// Writes the index of a tree.
pub(super) fn encode(tree: &Tree) -> Result<Vec<u8>, String> {
    let mut rows = vec![("/".to_owned(), 0)]; // The path and the node of each row, starting with the root.
    let mut words = vec![0]; // The first word becomes the number of rows.
    let mut texts = String::new();
    let mut encoded = 0;
    let mut path_bytes = 0;

    // Go through the tree breadth-first, so that the entries of a directory get adjacent rows.
    while let Some((path, node)) = rows.get(encoded).cloned() {
        let mut row = row_of(tree, node, &path, &mut texts);
        limits::NAMES.check(row[END])?;

        // Queue the node's children, except for devices.
        row[FIRST_CHILD] = rows.len() as u64;
        let prefix = if encoded == 0 { "" } else { &path };
        for (name, &child) in &tree.nodes[node].children {
            if tree.kind(child) == DEVICE {
                continue;
            }
            let child_path = format!("{prefix}/{name}");
            path_bytes += child_path.len() as u64;
            limits::NAMES.check(path_bytes)?;
            rows.push((child_path, child));
            row[CHILDREN] += 1;
        }
        limits::ENTRIES.check(rows.len() as u64)?;

        words.extend_from_slice(&row);
        encoded += 1;
    }
    words[0] = rows.len() as u64;

    let mut bytes = Vec::new();
    for word in words.iter().chain(&hash_table(&rows)) {
        bytes.extend_from_slice(&word.to_le_bytes());
    }
    bytes.extend_from_slice(texts.as_bytes());
    Ok(bytes)
}

/// Builds the table that finds a row by its path. A row whose slot is taken gets the next free one.
fn hash_table(rows: &[(String, usize)]) -> Vec<u64> {
    let mut table = vec![0; slots(rows.len())];
    for (row, (path, _)) in rows.iter().enumerate() {
        let mut slot = checksum(path.as_bytes()) as usize % table.len();
        while table[slot] != 0 {
            slot = (slot + 1) % table.len();
        }
        table[slot] = start(row) as u64;
    }
    table
}

/// The row of a node, still without its children. Appends its path and its target to `texts`.
fn row_of(tree: &Tree, number: usize, path: &str, texts: &mut String) -> [u64; ROW] {
    let node = &tree.nodes[number];
    let mut row = [0; ROW];

    // The target of a file is the number of its content in its layer.
    row[PATH] = texts.len() as u64;
    *texts += path;
    row[TARGET] = texts.len() as u64;
    match tree.kind(number) {
        FILE => *texts += &node.content[1].to_string(),
        LINK => *texts += &node.change.link,
        _ => {}
    }
    row[END] = texts.len() as u64;

    row[MODE] = node.change.mode.into();
    row[OWNER] = u64::from(node.change.owner[0]) << 32 | u64::from(node.change.owner[1]);
    row[SIZE] = node.change.size;
    row[MODIFIED] = node.change.modified;
    row[INODE] = number as u64 + 1;
    row[LAYER] = node.content[0] as u64;
    row
}

pub(super) struct Index {
    rows: usize,
    words: Box<[[u8; 8]]>,
    texts: Box<str>,
    /// The folder of each layer, with a separator at its end.
    layers: Box<[Box<str>]>,
}

impl Index {
    pub(super) fn new(bytes: Vec<u8>, layers: &[PathBuf]) -> Option<Index> {
        let rows = u32::from_le_bytes(*bytes.first_chunk()?) as usize;
        let (words, texts) = bytes.split_at_checked(8 * (start(rows) + slots(rows)))?;
        let layers = layers
            .iter()
            .map(|layer| format!("{}{MAIN_SEPARATOR}", layer.display()).into())
            .collect();
        Some(Index {
            rows,
            words: words.as_chunks().0.into(),
            texts: str::from_utf8(texts).ok()?.into(),
            layers,
        })
    }

    fn word(&self, at: usize) -> u64 {
        u64::from_le_bytes(self.words[at])
    }

    /// The text between the positions in this word and in the next one.
    fn text(&self, at: usize) -> &str {
        &self.texts[self.word(at) as usize..self.word(at + 1) as usize]
    }

    fn find(&self, path: &str) -> Option<usize> {
        let table = start(self.rows);
        let slots = slots(self.rows);
        let mut slot = checksum(path.as_bytes()) as usize;
        loop {
            match self.word(table + slot % slots) as usize {
                0 => return None,
                row if self.text(row + PATH) == path => return Some(row),
                _ => slot += 1,
            }
        }
    }

    pub(super) fn entry(&self, path: &str) -> Option<Entry> {
        let row = self.find(path)?;
        let mode = self.word(row + MODE) as u32;
        let owner = self.word(row + OWNER);
        let target = match mode & KIND {
            FILE => {
                let folder = &self.layers[self.word(row + LAYER) as usize];
                let number = self.text(row + TARGET);
                String::with_capacity(folder.len() + number.len()) + &**folder + number
            }
            LINK => self.text(row + TARGET).to_owned(),
            _ => String::new(),
        };
        Some(Entry {
            mode,
            owner: [(owner >> 32) as u32, owner as u32],
            size: self.word(row + SIZE),
            modified: self.word(row + MODIFIED),
            inode: self.word(row + INODE),
            target,
        })
    }

    pub(super) fn names(&self, directory: &str) -> Vec<String> {
        let Some(row) = self.find(directory) else { return Vec::new() };
        let first = self.word(row + FIRST_CHILD) as usize;
        let count = self.word(row + CHILDREN) as usize;
        let prefix = if directory == "/" { 1 } else { directory.len() + 1 };
        (first..first + count)
            .map(|child| self.text(start(child) + PATH)[prefix..].to_owned())
            .collect()
    }
}

impl fmt::Debug for Index {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} entries", self.rows)
    }
}

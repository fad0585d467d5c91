//! Recognises terminals that run the same program. If one of them logs its role, all of them must.
//!
//! Some projects copy their program into a folder for each node, and others keep different programs as `main.py` in
//! several folders. The names of the folders look alike in both cases, so this compares the contents of the files.

use sim_core::drive::replay::text_hash;
use std::io::Read;
use std::path::{Path, PathBuf};

/// Only the start of a larger file is compared.
const MAX_BYTES: u64 = 1 << 20;

/// A command without its numbers.
pub(crate) struct Shape {
    /// Its words without their folders, and these folders.
    words: String,
    folders: String,
    /// The files that it names, each with the hash of its content.
    files: Vec<(PathBuf, u64)>,
}

fn without_digits(text: &str) -> String {
    text.replace(|letter: char| letter.is_ascii_digit(), "")
}

fn hash_of_file(path: &Path) -> Option<u64> {
    // To open a named pipe would block.
    path.is_file().then_some(())?;
    let mut bytes = Vec::new();
    std::fs::File::open(path).ok()?.take(MAX_BYTES).read_to_end(&mut bytes).ok()?;
    Some(text_hash(&without_digits(&String::from_utf8_lossy(&bytes))))
}

impl Shape {
    /// `here` is the folder in which the command starts.
    pub(crate) fn of(command: &str, here: &Path) -> Shape {
        let mut shape = Shape { words: String::new(), folders: String::new(), files: Vec::new() };
        let mut current = here.to_owned();
        let mut previous = "";
        for word in command.split([' ', ';']).filter(|word| !word.is_empty()) {
            let (folder, name) = if previous == "cd" {
                current.push(word);
                (word, "")
            } else {
                let path = current.join(word);
                let is_own = !word.starts_with('/') || path.starts_with(here);
                let hash = if is_own { hash_of_file(&path) } else { None };
                shape.files.extend(hash.map(|hash| (path, hash)));
                word.rsplit_once('/').unwrap_or(("", word))
            };

            shape.words += &(without_digits(name) + " ");
            shape.folders += &(folder.to_owned() + " ");
            previous = word;
        }
        shape
    }

    pub(crate) fn is_twin_of(&self, other: &Shape) -> bool {
        if self.words != other.words {
            return false;
        }
        if self.folders == other.folders {
            return true;
        }

        // An interpreter may come first, and a file of settings later. So the first file that differs is the program.
        let mut files = self.files.iter().zip(&other.files);
        match files.find(|(own, other)| own.0 != other.0) {
            Some((own, other)) => own.1 == other.1,
            None if !self.files.is_empty() => true,
            None => without_digits(&self.folders) == without_digits(&other.folders),
        }
    }
}

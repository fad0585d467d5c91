//! The files of the user that a run has opened. A failure stores their hashes, so that `replay` can name a change.

use super::program::hash;
use crate::session::{SESSION, lock, worker};
use native::Turn;
use sim_core::sorted::VecMap;
use std::path::Path;
use std::sync::Mutex;

const MAX_FILES: usize = 1_000;

/// Of a larger file, only the length counts.
const LARGEST: u64 = 256 << 20;

/// The name and the hash for each real path.
pub(crate) type Hashes = Mutex<VecMap<String, (String, String)>>;

pub(crate) fn observe(turn: &Turn) {
    for path in &turn.opened {
        // Libraries have thousands of files.
        if !["/node_modules/", "-packages/", "/lib/python"].iter().any(|part| path.contains(part)) {
            let opened = &worker().opened;
            if opened.borrow().len() < MAX_FILES {
                opened.borrow_mut().insert(path.clone());
            }
        }
    }
}

/// The files that were opened since the last call, by their paths from the current directory, with their hashes.
pub(crate) fn take() -> Vec<(String, String)> {
    let mut known = lock(&SESSION.hashes);
    let mut all = Vec::new();
    for path in worker().opened.take().iter() {
        all.push(known.entry(path.clone()).or_insert_with(|| describe(path.as_ref())).clone());
    }
    all
}

fn describe(path: &Path) -> (String, String) {
    let mut folder = std::env::current_dir().unwrap_or_default();
    let mut name = String::new();
    while !path.starts_with(&folder) && folder.pop() {
        name += "../";
    }
    name += &path.strip_prefix(&folder).unwrap_or(path).to_string_lossy();
    let length = path.metadata().map_or(0, |data| data.len());
    (name, if length > LARGEST { format!("{length} bytes") } else { hash::of_file(path) })
}

//! The server under the default faults: correct, and with each planted mistake.

use kv::simulation::{KvServer, Options};
use kv::wal::Bug;
use splitbrain::prelude::*;
use splitbrain::tokio::Tokio;

#[test]
fn acknowledged_writes_survive() {
    fuzz::<Tokio<KvServer>>().check();
}

fn story_of(bug: Bug) -> String {
    let story = fuzz::<Tokio<KvServer>>().config(Options { bug: Some(bug) }).find();
    let story = story.expect("one of 200 seeds fails");
    assert!(story.starts_with("linearizable failed"), "{story}");
    story.split_whitespace().filter(|word| word.is_ascii()).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_reply_before_the_end_of_the_sync_is_found() {
    let story = story_of(Bug::SyncNotAwaited);
    assert!(story.contains("has lost unsynced writes to `wal`"), "{story}");
}

#[test]
fn a_sync_of_the_wrong_file_is_found() {
    let story = story_of(Bug::WrongFileSynced);
    assert!(story.contains("has lost unsynced writes to `wal`"), "{story}");
}

#[test]
fn a_rename_without_a_sync_of_the_directory_is_found() {
    let story = story_of(Bug::DirectoryNotSynced);
    assert!(story.contains("the rename of `wal.new` to `wal`"), "{story}");
}

//! What each kind of crash leaves of files and names.

use super::*;
use crate::fault::DiskLoss;
use crate::random::Rng;
use std::collections::BTreeSet;

impl FileSystem {
    fn sync_now(&mut self, path: &str) {
        let number = self.sync(self.find(path).unwrap());
        assert!(self.end_sync(number, false));
    }
    fn put(&mut self, path: &str, bytes: &[u8]) -> FileId {
        let id = self.create(path).unwrap();
        self.write(id, 0, bytes).unwrap();
        id
    }
    fn after(&self, loss: DiskLoss, seed: u64) -> FileSystem {
        let mut copy = self.clone();
        copy.crash(loss, &mut Rng::named(1, seed));
        copy
    }
    fn get(&self, path: &str) -> Option<Vec<u8>> {
        self.find(path).and_then(|id| self.read(id)).ok().map(<[u8]>::to_vec)
    }
    fn survivor(&self, path: &str) -> Option<Vec<u8>> {
        let left = self.after(DiskLoss::Synced, 0).get(path);
        assert_eq!(left.as_deref(), self.durable(path));
        left
    }
}

/// A file system with the safe file `a`.
fn with_safe(bytes: &[u8]) -> (FileSystem, FileId) {
    let mut files = FileSystem::default();
    let id = files.put("a", bytes);
    files.sync_now("a");
    files.sync_now(".");
    (files, id)
}

#[test]
fn a_new_file_needs_its_own_sync_and_that_of_each_directory_above_it() {
    for forgotten in [None, Some("d/a"), Some("d"), Some("/")] {
        let mut files = FileSystem::default();
        files.create_directory("d").unwrap();
        files.put("/d/./a", b"1");
        let all = ["d/a", "d", "/"].into_iter();
        all.filter(|path| Some(*path) != forgotten).for_each(|path| files.sync_now(path));
        assert_eq!(files.survivor("d/a") == Some(b"1".to_vec()), forgotten.is_none());
    }
}

#[test]
fn a_sync_covers_only_earlier_writes_and_only_when_it_has_ended() {
    let (mut files, id) = with_safe(b"1");
    files.write(id, 1, b"2").unwrap();
    let number = files.sync(id);
    files.write(id, 2, b"3").unwrap();
    assert_eq!(files.survivor("a").unwrap(), b"1");
    assert!(files.end_sync(number, false) && !files.end_sync(number, false));
    assert_eq!(files.survivor("a").unwrap(), b"12");
}

#[test]
fn a_lying_sync_stores_nothing_until_a_correct_sync() {
    let (mut files, id) = with_safe(b"1");
    files.write(id, 1, b"2").unwrap();
    let number = files.sync(id);
    assert!(files.end_sync(number, true));
    assert_eq!(files.survivor("a").unwrap(), b"1");
    files.sync_now("a");
    assert_eq!(files.survivor("a").unwrap(), b"12");
}

#[test]
fn a_killed_process_leaves_its_writes_unsynced() {
    let (mut files, id) = with_safe(b"1");
    files.write(id, 1, b"2").unwrap();
    let number = files.sync(id);
    let mut files = files.after(DiskLoss::Kept, 0);
    assert!(!files.end_sync(number, false));
    assert_eq!(
        (files.get("a").unwrap(), files.survivor("a").unwrap()),
        (b"12".into(), b"1".into())
    );
}

#[test]
fn a_rename_is_atomic_but_can_overtake_the_content() {
    let (mut files, _) = with_safe(b"old");
    files.put("b", b"new");
    files.rename("b", "a").unwrap();
    let torn = |files: &FileSystem| -> BTreeSet<_> {
        (0..200).map(|seed| files.after(DiskLoss::Torn, seed).get("a").unwrap()).collect()
    };
    assert!(torn(&files).contains(&b""[..]));
    files.sync_now("a");
    assert_eq!(torn(&files), [b"new".to_vec(), b"old".to_vec()].into());
    let lost = files.after(DiskLoss::Synced, 0).changes.pop().unwrap().to_string();
    assert!(
        lost.ends_with("the rename of `b` to `a` (the directory `.` was not synced)"),
        "{lost}"
    );
    files.sync_now(".");
    assert_eq!(torn(&files), [b"new".to_vec()].into());
}

#[test]
fn a_rename_between_directories_never_leaves_two_names() {
    let mut files = FileSystem::default();
    for directory in ["d", "e"] {
        files.create_directory(directory).unwrap();
    }
    files.sync_now(".");
    files.put("d/a", b"");
    files.rename("d/a", "e/a").unwrap();
    files.sync_now("e");
    files.sync_now("d");
    assert_eq!((files.survivor("d/a"), files.survivor("e/a")), (None, Some(Vec::new())));
}

#[test]
fn a_torn_crash_cuts_appends_anywhere_and_leaves_holes_but_keeps_synced_bytes() {
    let (mut files, id) = with_safe(&[1; 100]);
    files.write(id, 100, &[2; 1_500]).unwrap();
    let left: Vec<_> = (0..300).map(|i| files.after(DiskLoss::Torn, i).get("a").unwrap()).collect();
    assert!(left.iter().all(|bytes| bytes.starts_with(&[1; 100])));
    assert!(left.iter().any(|bytes| bytes.len() % 512 != 0 && (101..1_600).contains(&bytes.len())));
    assert!(left.iter().any(|bytes| bytes.contains(&0) && bytes.ends_with(&[2])));
}

#[test]
fn a_sector_is_overwritten_as_a_whole() {
    let (mut files, id) = with_safe(&[1; 1_024]);
    files.write(id, 0, &[2; 1_024]).unwrap();
    let left: BTreeSet<_> = (0..300).map(|i| files.after(DiskLoss::Torn, i).get("a")).collect();
    assert_eq!(left.len(), 4);
}

#[test]
fn a_replaced_file_is_freed_when_it_is_closed_and_no_crash_can_bring_it_back() {
    let (mut files, old) = with_safe(b"old");
    let replace = |files: &mut FileSystem| {
        let id = files.put("b", b"new");
        files.rename("b", "a").unwrap();
        id
    };
    let open = replace(&mut files);
    files.open(open);
    replace(&mut files);
    assert_eq!(files.survivor("a").unwrap(), b"old");
    files.sync_now(".");
    assert!(files.read(old).is_err() && files.read(open) == Ok(b"new"));
    files.close(open);
    assert_eq!(files.files.len(), 1);
}

#[test]
fn a_full_disk_refuses_only_what_needs_space() {
    let (mut files, id) = with_safe(b"12");
    files.is_full = true;
    assert_eq!(files.write(id, 1, b"34"), Err(ErrorKind::StorageFull));
    assert_eq!(files.create("b"), Err(ErrorKind::StorageFull));
    assert_eq!((files.write(id, 0, b"3"), files.resize(id, 1)), (Ok(()), Ok(())));
    assert_eq!(files.write(id, u64::MAX, b"1"), Err(ErrorKind::FileTooLarge));
}

#[test]
fn bit_rot_shows_after_a_power_loss() {
    let (mut files, _) = with_safe(&[0; 8]);
    files.rot(&mut Rng::named(1, 1));
    assert_eq!(files.get("a").unwrap(), [0; 8]);
    assert_eq!(files.survivor("a").unwrap().iter().map(|byte| byte.count_ones()).sum::<u32>(), 1);
    assert_eq!(files.after(DiskLoss::Wiped, 0).get("a"), None);
}

#[test]
fn mistakes_give_the_errors_of_linux() {
    let (mut files, _) = with_safe(b"");
    files.create_directory("d").unwrap();
    files.put("d/a", b"");
    assert_eq!(files.create("a"), Err(ErrorKind::AlreadyExists));
    assert_eq!(files.create("x/a"), Err(ErrorKind::NotFound));
    assert_eq!(files.create("a/a"), Err(ErrorKind::NotADirectory));
    assert_eq!(files.remove("d"), Err(ErrorKind::DirectoryNotEmpty));
    assert_eq!(files.rename("a", "d"), Err(ErrorKind::IsADirectory));
    assert_eq!(files.rename("d", "d/e"), Err(ErrorKind::InvalidInput));
    assert_eq!(files.find(""), Err(ErrorKind::NotFound));
}

#[test]
fn with_a_journal_any_sync_stores_the_earlier_names_but_no_other_content() {
    let mut files = FileSystem::default();
    files.use_journal();
    files.create_directory("d").unwrap();
    files.put("d/a", b"1");
    files.put("b", b"2");
    let number = files.sync(files.find("d/a").unwrap());
    files.put("later", b"3");
    assert_eq!(files.survivor("d/a"), None);
    files.end_sync(number, false);
    let left = ["d/a", "b", "later"].map(|path| files.survivor(path));
    assert_eq!(left, [Some(b"1".to_vec()), Some(Vec::new()), None]);
}

#[test]
fn the_holes_of_a_file_take_no_room_also_after_a_torn_crash() {
    let (mut files, id) = with_safe(b"1");
    files.write(id, LARGEST_FILE - 1, b"2").unwrap();
    assert_eq!(files.usage(), (2, 2 * 4_096));
    assert!((0..20).all(|seed| files.after(DiskLoss::Torn, seed).usage().1 <= 2 * 4_096));
}

#[test]
fn a_sync_of_a_range_stores_only_that_range_and_a_torn_crash_keeps_it() {
    let (mut files, id) = with_safe(b"------");
    files.write(id, 0, b"abcdefgh").unwrap();
    files.resize(id, 7).unwrap();
    files.write(id, 3, b"D").unwrap();
    files.sync_part(id, Some(2..4));
    files.finish_syncs();
    assert_eq!(files.survivor("a").unwrap(), b"--cD--\0");
    assert!(
        (0..30).all(|seed| files.after(DiskLoss::Torn, seed).get("a").unwrap()[2..4] == *b"cD")
    );
    files.sync_now("a");
    assert_eq!(files.survivor("a").unwrap(), b"abcDefg");
}

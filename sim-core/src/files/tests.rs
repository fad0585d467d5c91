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
        lost.ends_with("the rename of `b` to `a` (1us old; the directory `.` was not synced)"),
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
fn bit_rot_shows_after_any_restart() {
    let (mut files, _) = with_safe(&[0; 8]);
    files.damage(None, None, &mut Rng::named(1, 1));
    assert_eq!(files.after(DiskLoss::Kept, 0).get("a"), files.survivor("a"));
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

/// What the torn crashes of many seeds leave of two files.
fn torn(files: &FileSystem, paths: [&str; 2]) -> BTreeSet<[Option<Vec<u8>>; 2]> {
    (0..400)
        .map(|seed| files.after(DiskLoss::Torn, seed))
        .map(|left| paths.map(|it| left.get(it)))
        .collect()
}

/// The safe file `a` under each set of rules, and whether they are those of ext4.
fn both(bytes: &[u8]) -> [(FileSystem, FileId, bool); 2] {
    [DiskRules::Ext4, DiskRules::Posix].map(|rules| {
        let (mut files, id) = with_safe(bytes);
        files.store_all();
        files.follow(rules);
        (files, id, rules == DiskRules::Ext4)
    })
}

#[test]
fn only_ext4_stores_the_content_before_a_rename_that_replaces_a_file() {
    for (mut files, _, is_ext4) in both(b"old") {
        for (from, to) in [("b", "a"), ("c", "new")] {
            files.put(from, b"new");
            files.rename(from, to).unwrap();
        }
        let left = torn(&files, ["a", "new"]);
        assert_eq!(
            left.iter().all(|[a, _]| matches!(a.as_deref(), Some(b"old" | b"new"))),
            is_ext4
        );
        assert!(left.iter().any(|[_, new]| *new == Some(Vec::new())));
    }
}

#[test]
fn only_ext4_keeps_names_and_lengths_in_order() {
    for removes in [false, true] {
        for (mut files, log, is_ext4) in both(b"log") {
            files.put("b", b"");
            if removes { files.remove("a") } else { files.resize(log, 0) }.unwrap();
            let left = torn(&files, ["a", "b"]);
            assert_eq!(
                left.iter().all(|[a, b]| a.as_deref() == Some(b"log") || b.is_some()),
                is_ext4
            );
        }
    }
}

#[test]
fn on_ext4_a_sync_stores_other_names_only_if_the_inode_has_changed() {
    for (offset, is_data, stores) in [
        (None, false, false),
        (Some(0), true, false),
        (Some(0), false, true),
        (Some(1), true, true),
    ] {
        let [(mut files, id, _), _] = both(b"1");
        files.put("b", b"");
        offset.into_iter().for_each(|at| files.write(id, at, b"2").unwrap());
        files.sync_part(id, is_data.then_some(0..usize::MAX));
        files.finish_syncs();
        assert_eq!(files.survivor("b").is_some(), stores, "{offset:?} {is_data}");
    }
}

#[test]
fn only_ext4_writes_old_changes_back() {
    for (mut files, _, is_ext4) in both(b"") {
        files.put("b", b"1");
        for (second, left) in [(4, None), (5, Some(&b""[..])), (34, Some(b"")), (35, Some(b"1"))] {
            files.advance(Time(second * 1_000_000_000));
            assert_eq!(files.survivor("b").as_deref(), left.filter(|_| is_ext4));
        }
    }
}

#[test]
fn after_a_failed_sync_only_a_page_that_is_written_again_is_stored() {
    let (mut files, id) = with_safe(&[1; 8_192]);
    files.write(id, 0, &[2; 8_192]).unwrap();
    let number = files.sync(id);
    files.fail_sync(number, Some("*.log"));
    assert!(!files.has_failed(number));
    files.fail_sync(number, Some("a*"));
    assert!(files.end_sync(number, false) && files.has_failed(number));
    files.write(id, 8_191, &[2]).unwrap();
    files.sync_now("a");
    files.advance(Time(2_000_000_000));
    assert_eq!(files.after(DiskLoss::Kept, 0).get("a").unwrap(), [2; 8_192]);
    assert_eq!(files.survivor("a").unwrap(), [[1; 4_096], [2; 4_096]].concat());
    let lost = files.after(DiskLoss::Synced, 0).changes.pop().unwrap().to_string();
    assert!(lost.contains("(4096 bytes, up to 2s old; its sync had failed"), "{lost}");
}

#[test]
fn a_full_disk_takes_what_has_a_block() {
    for (mut files, id, is_ext4) in both(b"1") {
        let sparse = files.put("b", b"");
        files.resize(sparse, 20_000).unwrap();
        files.reserve(sparse, 0..8_192).unwrap();
        files.set_full(true);
        assert_eq!(files.write_some(id, 1, &[2; 5_000]), Ok(if is_ext4 { 4_095 } else { 2_500 }));
        assert_eq!(files.write_some(sparse, 0, &[2; 9_000]), Ok(8_192));
        assert_eq!(files.write_some(sparse, 8_192, &[2]), Err(ErrorKind::StorageFull));
    }
}

#[test]
fn overwrites_and_removed_files_take_no_space_and_bounded_memory() {
    let block = vec![1; 1 << 20];
    for (mut files, id, _) in both(b"") {
        for _ in 0..80 {
            files.write(id, 0, &block).unwrap();
            files.put("b", &block);
            files.remove("b").unwrap();
        }
        assert_eq!(files.usage(), (2, 1 << 20));
        assert!(
            files.files.len() < 40
                && files.files[&id].excess(write_back::MAX_PAST * 5 / 4).is_none()
        );
    }
}

#[test]
fn damage_hits_the_files_of_its_pattern_and_otherwise_no_spared_file() {
    let (mut files, config) = with_safe(b"1");
    files.spare_files();
    files.create_directory("d").unwrap();
    let block = files.put("d/1.blk", b"12");
    files.store_all();
    for pattern in [None, Some("*.blk"), Some("/d/*"), Some("1*.*k")] {
        assert_eq!(files.stored(pattern), [block]);
    }
    assert_eq!(
        [Some("a"), Some("e/*.blk"), Some("*.b")].map(|it| files.stored(it)),
        [vec![config], vec![], vec![]]
    );
    files.damage(None, Some("truncate"), &mut Rng::named(1, 1));
    assert!(files.after(DiskLoss::Kept, 0).get("d/1.blk").unwrap().len() < 2);
}

/// The oracle keeps each state of the file since its last full sync.
#[test]
fn after_random_edits_each_byte_survives_with_a_value_that_it_had_since_its_sync() {
    for seed in 0..60 {
        for (mut files, id, _) in both(b"") {
            let (rng, mut states) = (&mut Rng::named(seed, 7), vec![Vec::new()]);
            for value in 1..25 {
                let (at, length) = (rng.index(12_000), 1 + rng.index(6_000));
                let mut plain = states.last().unwrap().clone();
                match rng.below(8) {
                    0 => {
                        files.sync_now("a");
                        states.clear();
                    }
                    1 => {
                        files.sync_part(id, Some(at..at + length));
                        files.finish_syncs();
                    }
                    2 => {
                        files.resize(id, at as u64).unwrap();
                        plain.resize(at, 0);
                    }
                    3 => {
                        files.punch_hole(id, at as u64..(at + length) as u64);
                        plain.iter_mut().skip(at).take(length).for_each(|byte| *byte = 0);
                    }
                    _ => {
                        files.write(id, at as u64, &vec![value; length]).unwrap();
                        plain.resize(plain.len().max(at + length), 0);
                        plain[at..at + length].fill(value);
                    }
                }
                assert_eq!(files.get("a").unwrap(), plain);
                states.push(plain);
                let left = files.after(DiskLoss::Torn, rng.bits()).get("a").unwrap();
                let had = |(at, byte)| states.iter().any(|it| it.get(at).unwrap_or(&0) == byte);
                assert!(left.iter().enumerate().step_by(7).all(had), "seed {seed}, step {value}");
                assert!(
                    states.iter().any(|it| it.len() <= left.len()),
                    "seed {seed}, step {value}"
                );
            }
        }
    }
}

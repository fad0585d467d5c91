//! Small histories that were once judged wrongly. Each stands for others of its kind.

use crate::sandbox::Room;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/check/findings");

/// The file and its options, the lines of the conflict, and a part of the reason. Without a conflict, the history
/// holds.
const CASES: &[(&str, &[u64], &str)] = &[
    ("unread-conflict.jsonl --level snapshot-isolation", &[1, 2], "G-single"),
    ("own-later-write.jsonl --level read-committed", &[2], "future-read"),
    ("own-write-missing.jsonl --level read-committed", &[2], "own-write-missing"),
    ("row-vanished.jsonl --initial 10", &[2], "x started as 10"),
    ("etcd-future-revision.json", &[2], "at revision 9"),
    ("etcd-revoked-lease.json", &[1, 2, 3], "with lease 7"),
    ("mismatch.txt", &[1, 3], "returned a mismatch"),
    ("versioned-register.edn", &[], ""),
    ("text-and-number.jsonl", &[], ""),
    ("same-number.jsonl", &[], ""),
    ("two-keys-one-name.jsonl", &[], ""),
    ("write-skew.jsonl --level snapshot-isolation", &[], ""),
    ("stale-read-among-writes.jsonl", &[53, 54, 55], "G-single-realtime"),
    ("skew-among-writes.jsonl --level serializable", &[27, 28, 29], "G2-item"),
    ("retried-append.jsonl", &[2, 3], "G-single-realtime"),
    ("bank-blames-first.jsonl", &[1, 3], "on line 3 has the total 15 instead of 20"),
    ("writers-not-named.jsonl --level serializable", &[1, 2, 3], "G-single"),
    ("broadcast.edn", &[], ""),
    ("converging-set.edn --level eventual", &[], ""),
    ("converging-set.edn", &[5, 7], "--level eventual"),
    ("drain.edn", &[3, 5, 9], "missing-element"),
    ("drain.edn --level eventual", &[3, 9], "lost-element"),
    ("unique-ids.edn", &[1, 3], "duplicate-id"),
];

#[test]
fn each_has_its_verdict_and_its_conflict() {
    let room = Room::new();
    for (words, conflict, why) in CASES {
        let file = words.split(' ').next().unwrap();
        room.write(file, std::fs::read(format!("{FOLDER}/{file}")).unwrap());
        let checked = room
            .run(&format!("check {words} --strict --format json"))
            .ended((!conflict.is_empty()).into())
            .json();
        let lines: Vec<u64> = checked["conflict"]
            .as_array()
            .unwrap()
            .iter()
            .filter_map(|one| one["line"].as_u64())
            .collect();
        assert!(
            lines == *conflict && checked["why"].as_str().unwrap().contains(why),
            "{words}: {checked}"
        );
    }
}

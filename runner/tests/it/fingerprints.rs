//! The circumstances of a violation do not change its fingerprint.

use runner::fingerprint::fingerprint;
use std::collections::BTreeSet;

/// Different failures, each with several sentences for it.
const FAILURES: &[(&str, &[&str])] = &[
    (
        "leaders-agree",
        &[
            "n1 knows no leader, long after the last fault or restart",
            "n1 knows no leader, long after the last change of nodes or links",
            "n1 knows no leader, while fault 2 (slow-disk) has lasted for 2s",
        ],
    ),
    (
        "leaders-agree",
        &[
            "n1 follows n4, but n2 knows no leader, long after the last fault or restart",
            "n1 knows no leader, but n2 follows n4, while fault 1 (cut) has lasted for 2s",
        ],
    ),
    ("leaders-agree", &["n1 leads, but n2 leads, long after the last fault or restart"]),
    (
        "highest-leads",
        &[
            "n1 leads, although the higher node n2 has been up for long",
            "n1 leads, although the higher node n2 leads too",
        ],
    ),
    (
        "live-again",
        &[
            "no new write succeeded within 6s after all faults had healed",
            "no new write succeeded within 6s after all faults had healed; n1 is overloaded: \
         its backlog of 900 messages and requests takes 2s to handle",
            "no new write succeeded within 6s after all other faults had healed, although \
         n1 and n2 were well and connected",
        ],
    ),
    ("live-again", &["no new read succeeded within 6s after all faults had healed"]),
    ("linearizable", &["c1's get x returned 1", "c1's get z returned 1"]),
];

#[test]
fn each_failure_has_one_fingerprint_of_its_own() {
    let mut seen = BTreeSet::new();
    for (property, sentences) in FAILURES {
        let first = fingerprint(property, sentences[0]);
        for sentence in *sentences {
            assert_eq!(fingerprint(property, sentence), first, "{sentence}");
        }
        assert!(seen.insert(first), "{}", sentences[0]);
    }
}

#[test]
fn circumstances_do_not_count() {
    let lonely = "n1 knows no leader, long after the last change of nodes or links";
    assert_eq!(fingerprint("leaders-agree", lonely), "2a1a2d");

    let property = "mutual-exclusion";
    let overlap = "c2 took lock 1 at 0.299s with token 2, but c4 still believed that it held the \
                   lock, with token 2 since 0.292s";
    let with_write =
        format!("{overlap}; c4 wrote at 0.489s with its old token, and the write was accepted");
    assert_eq!(fingerprint(property, &with_write), fingerprint(property, overlap));
}

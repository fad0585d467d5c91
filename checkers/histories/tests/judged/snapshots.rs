//! Histories that separate the forms of snapshot isolation from each other, and from serializability.

use crate::judged_with;
use histories::Level::{self, *};
use histories::read::Test;
use histories::{Checked, Model};
use results::outcome::Verdict::{Broken, Holds, NotJudged};

/// The client, the start, the end and the steps of each transaction. A key has at most one value.
type Transactions = &'static [(u32, u32, u32, &'static str)];

const STALE_FOR_ANOTHER: Transactions = &[(0, 1, 2, "w x 1"), (1, 3, 4, "r x")];
const STALE_FOR_ITSELF: Transactions = &[(0, 1, 2, "w x 1"), (0, 3, 4, "r x")];
const WRITE_SKEW: Transactions = &[(0, 1, 3, "r x, w y 1"), (1, 2, 4, "r y, w x 1")];

fn text(model: Model, all: Transactions) -> String {
    let step = |step: &str| match (step.split(' ').collect::<Vec<_>>().as_slice(), model) {
        (["w", key, value], Model::ListAppend) => format!("[:append :{key} {value}]"),
        (["r", key, value], Model::ListAppend) => format!("[:r :{key} [{value}]]"),
        ([name, key, value], _) => format!("[:{name} :{key} {value}]"),
        (words, _) => format!("[:r :{} nil]", words[1]),
    };
    let line = |(client, start, end, steps): &(u32, u32, u32, &str)| {
        let steps: String = steps.split(", ").map(step).collect();
        format!("{{:client {client} :op :txn :value [{steps}] :start {start} :end {end}}}\n")
    };
    all.iter().map(line).collect()
}

/// The history has the given levels and those that they imply, and no other. The weakest form of snapshot isolation
/// that it lacks reports this anomaly.
#[track_caller]
fn has_just(all: Transactions, strongest: &[Level], anomaly: &str) {
    for model in [Model::ListAppend, Model::RwRegister] {
        let at = |level: Level| {
            judged_with(&text(model, all), |set| {
                (set.model, set.level) = (Some(model), Some(level))
            })
            .unwrap()
        };
        for &level in model.levels() {
            let holds = strongest.iter().any(|strong| strong.implies(level));
            assert_eq!(
                at(level).verdict,
                if holds { Holds } else { Broken },
                "{model:?} {level:?}"
            );
        }
        let forms = [SnapshotIsolation, StrongSessionSnapshotIsolation, StrongSnapshotIsolation];
        let first = forms.into_iter().find_map(|level| at(level).anomalies.into_iter().next());
        assert_eq!(first.unwrap_or_default(), anomaly, "{model:?}");
    }
}

#[test]
fn an_old_snapshot_of_another_client_violates_only_real_time() {
    has_just(STALE_FOR_ANOTHER, &[Sequential], "G-single-realtime");
}

#[test]
fn a_client_must_see_its_own_transactions_also_with_a_coarse_clock() {
    has_just(STALE_FOR_ITSELF, &[Serializable], "G-single-process");
    let coarse = text(Model::RwRegister, &[(0, 1, 2, "w x 1"), (0, 2, 3, "r x")]);
    let checked = judged_with(&coarse, |set| set.level = Some(StrongSessionSnapshotIsolation));
    assert_eq!(checked.unwrap().verdict, Broken);
}

#[test]
fn concurrent_write_skew_is_allowed() {
    has_just(WRITE_SKEW, &[StrongSnapshotIsolation], "");
}

#[test]
fn write_skew_after_the_end_of_the_first_transaction_needs_an_old_snapshot() {
    let others = &[(0, 1, 2, "r x, w y 1"), (1, 3, 4, "r y, w x 1")];
    has_just(others, &[StrongSessionSnapshotIsolation], "G-single-realtime");
    let same = &[(0, 1, 2, "r x, w y 1"), (0, 3, 4, "r y, w x 1")];
    has_just(same, &[SnapshotIsolation], "G-single-process");
}

#[test]
fn snapshots_do_not_go_back_while_a_write_runs() {
    let others = &[(0, 1, 9, "w x 1"), (1, 2, 3, "r x 1"), (2, 4, 5, "r x")];
    has_just(others, &[Sequential], "G-single-realtime");
    let same = &[(0, 1, 9, "w x 1"), (1, 2, 3, "r x 1"), (1, 4, 5, "r x")];
    has_just(same, &[Serializable], "G-single-process");
}

#[test]
fn two_sessions_may_not_both_miss_the_write_of_the_other() {
    let all = &[(0, 1, 3, "w x 1"), (1, 2, 4, "w y 1"), (0, 5, 7, "r y"), (1, 6, 8, "r x")];
    has_just(all, &[Serializable], "G-nonadjacent-process");
}

fn stored(all: Transactions, models: &str) -> Checked {
    let test = Test::new("", &format!(":consistency-models [{models}]"), "");
    judged_with(&text(Model::ListAppend, all), |set| set.test = test).unwrap()
}

#[test]
fn a_stored_test_is_judged_at_each_level_that_it_demands() {
    let (strong, session) = ("strong-snapshot-isolation", "strong-session-snapshot-isolation");
    for (all, models, verdict, level) in [
        (STALE_FOR_ANOTHER, format!(":{strong}"), Broken, strong),
        (STALE_FOR_ANOTHER, format!(":{session}"), Holds, session),
        (STALE_FOR_ITSELF, format!(":read-committed :{session}"), Broken, session),
        (STALE_FOR_ANOTHER, format!(":serializable :{strong}"), Broken, strong),
        (WRITE_SKEW, format!(":{strong} :serializable"), Broken, "serializable"),
        (WRITE_SKEW, format!(":{session} :{strong}"), Holds, strong),
    ] {
        let checked = stored(all, &models);
        assert_eq!((checked.verdict, checked.level.as_str()), (verdict, level), "{models}");
    }
}

#[test]
fn a_level_without_a_checker_can_be_violated_but_does_not_hold() {
    let read_skew: Transactions = &[(0, 1, 3, "w x 1, w y 1"), (1, 2, 4, "r x, r y 1")];
    let unwritten: Transactions = &[(0, 1, 2, "r x 1")];
    for (all, models, verdict) in [
        (WRITE_SKEW, ":PL-3", Broken),
        (WRITE_SKEW, ":PL-2.99", Broken),
        (WRITE_SKEW, ":PL-SS", Broken),
        (WRITE_SKEW, ":PL-SI", Holds),
        (read_skew, ":PL-SI", Broken),
        (read_skew, ":PL-2", Holds),
        (read_skew, ":PL-2+", NotJudged),
        (read_skew, ":read-committed :consistent-view", NotJudged),
        (unwritten, ":PL-2+", Broken),
        (WRITE_SKEW, ":PL-2+ :snapshot-isolation", Holds),
        (WRITE_SKEW, ":PL-3U :snapshot-isolation", NotJudged),
        (STALE_FOR_ANOTHER, ":serializable :strong-read-committed", NotJudged),
    ] {
        assert_eq!(stored(all, models).verdict, verdict, "{models}");
    }
    assert_eq!(stored(WRITE_SKEW, ":strong-PL-1").level, "read-uncommitted");
}

#[test]
fn each_model_that_a_test_names_is_known_and_checked() {
    let with_log = |log: &str| {
        judged_with(&text(Model::ListAppend, WRITE_SKEW), |set| set.test = Test::new("", log, ""))
    };
    let error = with_log(":consistency-models [:PL-2 :nonsense]").unwrap_err();
    assert!(error.message.contains("`nonsense`"), "{error}");
    let listed = with_log("test --consistency-models read-committed,serializable -w x");
    assert_eq!(listed.unwrap().verdict, Broken);
}

//! Long histories get a verdict within a fixed amount of work. The systems here are correct by construction, unless a
//! test plants a bug.

use histories::read::{self, Reading};
use histories::{Checked, Level, Options};
use results::outcome::Verdict::{Broken, Holds, Unknown};
use sim_core::Rng;
use std::cell::Cell;

/// The verdict after at most this many questions to the watch.
fn judged(text: &str, level: Level, turns: u64) -> Checked {
    let (mut options, asked) = (Options::default(), Cell::new(0));
    options.level = Some(level);
    let watch = |_| (asked.replace(asked.get() + 1) >= turns).then(|| "too much work".into());
    histories::judge(&read::history(text, &Reading::default()).unwrap(), &options, &watch).unwrap()
}

fn line(client: u64, op: &str, value: &str, [start, end]: [u64; 2], status: &str) -> String {
    format!(
        r#"{{"client":{client},"op":"{op}","value":{value},"start":{start},"end":{end},"status":"{status}"}}"#
    ) + "\n"
}

struct Database {
    transactions: u64,
    keys: usize,
    /// A snapshot is up to this many transactions old. With 1, the database is serializable.
    age: usize,
    /// Calls and returns are up to this many transactions away from the commit.
    blur: u64,
}

impl Database {
    /// No transaction reads a key that it writes, so the reads show nothing of the order of the writes.
    fn history(&self, rng: &mut Rng) -> String {
        let (mut states, mut text) = (vec![vec![0; self.keys]], String::new());
        for turn in 1..=self.transactions {
            let (mut now, snapshot) = (
                states[states.len() - 1].clone(),
                &states[states.len() - 1 - rng.index(self.age.min(states.len()))],
            );
            let (first, mut steps, mut commits) = (rng.index(self.keys), Vec::new(), true);
            for key in (0..1 + rng.index(4)).map(|step| (first + step) % self.keys) {
                steps.push(match (rng.below(2), snapshot[key]) {
                    (0, old) => {
                        commits &= std::mem::replace(&mut now[key], turn) == old;
                        format!(r#"["w",{key},{turn}]"#)
                    }
                    (_, 0) => format!(r#"["r",{key},null]"#),
                    (_, value) => format!(r#"["r",{key},{value}]"#),
                });
            }
            let status = if !commits {
                "fail"
            } else if rng.below(30) == 0 {
                "unknown"
            } else {
                "ok"
            };
            let times = [
                turn + self.blur - rng.below(self.blur),
                turn + self.blur + 1 + rng.below(self.blur),
            ];
            text += &line(turn, "txn", &format!("[{}]", steps.join(",")), times, status);
            states.extend(commits.then_some(now));
        }
        text
    }
}

#[test]
fn blind_writes_are_ordered_at_every_level() {
    for keys in [5, 200] {
        let serial =
            Database { transactions: 5_000, keys, age: 1, blur: 8 }.history(&mut Rng::named(2, 0));
        for level in [Level::StrictSerializable, Level::Serializable, Level::SnapshotIsolation] {
            assert_eq!(judged(&serial, level, 5_000).verdict, Holds, "{keys} keys, {level:?}");
        }
        let snapshots =
            Database { transactions: 5_000, keys, age: 6, blur: 8 }.history(&mut Rng::named(2, 1));
        assert_eq!(
            judged(&snapshots, Level::SnapshotIsolation, 5_000).verdict,
            Holds,
            "{keys} keys"
        );
    }
}

#[test]
fn write_skew_is_found_among_blind_writes() {
    let snapshots =
        Database { transactions: 5_000, keys: 8, age: 6, blur: 8 }.history(&mut Rng::named(2, 2));
    for level in [Level::StrictSerializable, Level::Serializable] {
        let checked = judged(&snapshots, level, 20_000);
        assert!(checked.verdict == Broken && checked.conflict.len() < 30, "{checked:?}");
        assert!(level != Level::Serializable || checked.anomalies == ["G2-item"], "{checked:?}");
    }
}

/// The solver has to learn and to prune, and must not find a conflict.
#[test]
fn an_order_is_found_although_the_times_say_nothing() {
    for seed in 0..60 {
        let (age, level) =
            [(1, Level::Serializable), (4, Level::SnapshotIsolation)][seed as usize % 2];
        let text = Database { transactions: 40 + 2 * seed, keys: 6, age, blur: 10_000 }
            .history(&mut Rng::named(3, seed));
        assert_eq!(judged(&text, level, 200_000).verdict, Holds, "seed {seed}");
    }
}

#[test]
fn a_retry_after_a_timeout_may_write_its_value_again() {
    for write in ["w", "append"] {
        let (mut rng, mut text, mut list) = (Rng::named(4, 0), String::new(), Vec::new());
        for value in 0..300 {
            let (step, now) = (format!(r#"[["{write}",0,{value}]]"#), 10 * value);
            if value % 20 == 0 {
                text += &line(
                    0,
                    "txn",
                    &step,
                    [now, now + 1],
                    ["fail", "unknown"][(value % 40 / 20) as usize],
                );
                list.extend((value % 40 > 0 && rng.below(2) == 0).then_some(value));
            }
            list.push(value);
            let seen = if write == "w" { value.to_string() } else { format!("{list:?}") };
            text += &(line(0, "txn", &step, [now + 2, now + 3], "ok")
                + &line(1, "txn", &format!(r#"[["r",0,{seen}]]"#), [now + 4, now + 5], "ok"));
        }
        assert_eq!(judged(&text, Level::StrictSerializable, 50_000).verdict, Holds, "{write}");
    }
}

#[test]
fn weak_levels_are_decided_if_all_values_are_repeated() {
    let (mut rng, mut state, mut text) = (Rng::named(6, 0), [0; 3], String::new());
    text += &line(0, "txn", r#"[["w",0,0],["w",1,0],["w",2,0]]"#, [0, 1], "ok");
    for turn in 1..300 {
        let (read, written, value) = (rng.index(3), rng.index(3), rng.below(5));
        let steps = format!(r#"[["r",{read},{}],["w",{written},{value}]]"#, state[read]);
        state[written] = value;
        text += &line(
            turn,
            "txn",
            &steps,
            [10 * turn + 40 - rng.below(40), 10 * turn + 41 + rng.below(40)],
            "ok",
        );
    }
    for level in [Level::SnapshotIsolation, Level::ReadCommitted] {
        assert_eq!(judged(&text, level, 20_000).verdict, Holds, "{level:?}");
    }
}

/// Every tenth addition times out, and half of those take effect. One read is too small by `error`.
fn counter(amounts: &[i64], error: i64) -> String {
    let (mut rng, mut value, mut text) = (Rng::named(5, 0), 0, String::new());
    for turn in 10..3_000 {
        let times = [10 * turn - rng.below(30), 10 * turn + 1 + rng.below(30)];
        if turn % 2 == 0 {
            text += &line(
                turn,
                "read",
                &(value - if turn == 2_500 { error } else { 0 }).to_string(),
                times,
                "ok",
            );
            continue;
        }
        let (amount, status) =
            (amounts[rng.index(amounts.len())], if rng.below(10) == 0 { "unknown" } else { "ok" });
        value += if status == "ok" || rng.below(2) == 0 { amount } else { 0 };
        text += &line(turn, "add", &amount.to_string(), times, status);
    }
    text
}

#[test]
fn counters_with_timeouts_are_decided() {
    for amounts in [&[1][..], &[1, 2, 3, 4, 5], &[-5, -3, -1, 0, 2, 4], &[10, 25, 70]] {
        assert_eq!(
            judged(&counter(amounts, 0), Level::Linearizable, 20_000).verdict,
            Holds,
            "{amounts:?}"
        );
    }
    for amounts in [&[1][..], &[1, 2, 3, 4, 5]] {
        let checked = judged(&counter(amounts, 25), Level::Linearizable, 20_000);
        assert!(
            checked.verdict == Broken && checked.conflict.len() < 40,
            "{amounts:?}: {checked:?}"
        );
        assert!(checked.conflict.iter().any(|one| one.client == "2500"), "{checked:?}");
    }
}

#[test]
fn the_watch_ends_reading_and_judging_for_every_model() {
    let models = [
        ["write", "#", "read", "#"],
        ["add", "1", "read", "#"],
        ["enqueue", "#", "dequeue", "#"],
        ["acquire", "null", "release", "null"],
        ["generate", "#", "generate", "-#"],
        ["echo", "[#,#]", "echo", "[#,#]"],
        ["transfer", "[0,1,1]", "read", r#"{"a":1}"#],
        ["broadcast", "#", "read", "[]"],
        ["txn", r#"[["w",0,#]]"#, "txn", r#"[["r",0,#]]"#],
        ["txn", r#"[["append",#,1]]"#, "txn", r#"[["r",#,[1]]]"#],
        ["send", r#"[["send",0,[#,#]]]"#, "poll", r#"[["poll",{"0":[[#,#]]}]]"#],
    ];
    for [first, argument, second, result] in models {
        let pair = |turn: u64| {
            let [argument, result] =
                [argument, result].map(|value| value.replace('#', &turn.to_string()));
            line(0, first, &argument, [4 * turn, 4 * turn + 1], "ok")
                + &line(1, second, &result, [4 * turn + 2, 4 * turn + 3], "ok")
        };
        let (text, stop) =
            ((1..5_000).map(pair).collect::<String>(), |_| Some("enough".to_string()));
        let part = read::history_cancellable(&text, &Reading::default(), &stop).unwrap();
        let whole = read::history(&text, &Reading::default()).unwrap();
        assert!(part.operations() < 1_000);
        for history in [part, whole] {
            let checked = histories::judge(&history, &Options::default(), &stop).unwrap();
            assert!(
                checked.verdict == Unknown && checked.why.starts_with("enough; up to that point"),
                "{first}: {checked:?}"
            );
        }
    }
}

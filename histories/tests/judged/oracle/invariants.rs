//! The models that check an invariant: a bank, unique ids, and echoes.

use super::{Case, When, compare, status};
use histories::Model;

#[test]
fn bank() {
    for (total, allows_negative) in [(None, false), (Some(6), true)] {
        let set = |set: &mut histories::Options| {
            (set.initial, set.allow_negative) =
                (total.map(Into::into).unwrap_or_default(), allows_negative);
        };
        compare(&set, &mut |rng| {
            let (mut balances, mut text, mut reads) = ([3i64, 3], String::new(), Vec::new());
            for turn in 0..6 {
                let (when, status, amount) =
                    (When::around(rng, turn), status(rng), rng.below(5) as i64 - 2);
                if rng.below(2) == 0 {
                    balances = [
                        balances[0] - amount,
                        balances[1] + if rng.below(8) == 0 { 0 } else { amount },
                    ];
                    text += &when.line(
                        0,
                        "transfer",
                        &format!(r#"{{"from":0,"to":1,"amount":{amount}}}"#),
                        status,
                    );
                } else {
                    text += &when.line(
                        1,
                        "read",
                        &format!(r#"{{"0":{},"1":{}}}"#, balances[0], balances[1]),
                        status,
                    );
                    reads.extend((status == "ok").then_some(balances));
                }
            }
            let fits = |sum: i64| {
                reads
                    .iter()
                    .all(|[one, two]| one + two == sum && (allows_negative || *one.min(two) >= 0))
            };
            Case {
                text,
                holds: total.map_or_else(|| (-20..20).any(fits), fits),
                may_be_undecided: false,
            }
        });
    }
}

#[test]
fn unique_ids() {
    compare(&|_| {}, &mut |rng| {
        let ids: Vec<_> =
            (0..5).map(|turn| (When::around(rng, turn), rng.below(12), status(rng))).collect();
        // Equal numbers are equal, however they are written.
        let text = ids.iter().map(|(when, id, status)| {
            when.line(0, "generate", &format!("{id}{}", ["", ".0", "e0"][rng.index(3)]), status)
        });
        let differ = |at: usize| {
            ids[..at].iter().all(|other| (other.1, other.2, ids[at].2) != (ids[at].1, "ok", "ok"))
        };
        Case { text: text.collect(), holds: (0..ids.len()).all(differ), may_be_undecided: false }
    });
}

#[test]
fn echo() {
    compare(&|set| set.model = Some(Model::Echo), &mut |rng| {
        let echoes: Vec<_> = (0..3)
            .map(|turn| (When::around(rng, turn), [turn, turn + rng.below(6) / 5], status(rng)))
            .collect();
        let text = echoes
            .iter()
            .map(|(when, pair, status)| when.line(0, "echo", &format!("{pair:?}"), status))
            .collect();
        let holds =
            echoes.iter().all(|(_, [sent, received], status)| sent == received || *status != "ok");
        Case { text, holds, may_be_undecided: false }
    });
}

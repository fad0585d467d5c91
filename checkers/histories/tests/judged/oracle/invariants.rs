//! The models that check an invariant: a bank, unique ids, and echoes.

use super::{Case, When, compare, status};
use histories::Model;
use sim_core::Rng;

#[test]
fn bank_totals() {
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
                // The transfers are not recorded, so only the totals count.
                if turn > 0 && rng.below(2) == 0 {
                    balances = [
                        balances[0] - amount,
                        balances[1] + if rng.below(8) == 0 { 0 } else { amount },
                    ];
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

/// A transfer `[from, to, amount]`, or a read of three balances.
struct Banking {
    when: When,
    status: &'static str,
    numbers: [i64; 3],
    is_final: bool,
}

/// The changes of the balances that a read may show. A recent one shows all transfers that succeeded before it.
fn changes(transfers: &[Banking], read: &Banking, is_recent: bool) -> Vec<[i64; 3]> {
    let mut all = vec![[0; 3]];
    for Banking { when, status, numbers: [from, to, amount], .. } in transfers {
        if *status == "fail" || when.start > read.when.end {
            continue;
        }
        let mut applied = all.clone();
        for change in &mut applied {
            change[*from as usize] -= amount;
            change[*to as usize] += amount;
        }
        if is_recent && *status == "ok" && when.end < read.when.start {
            all.clear();
        }
        all.extend(applied);
    }
    all
}

/// Transfers and reads of a bank that opens with 20 in each account, and now and then loses or invents a transfer.
fn banking(rng: &mut Rng) -> (String, Vec<Banking>, Vec<Banking>) {
    let (mut balances, mut text) = ([20; 3], String::new());
    let (mut transfers, mut reads) = (Vec::new(), Vec::new());
    for turn in 0..11 {
        let (when, status) = (When::around(rng, turn), status(rng));
        if rng.below(3) > 0 && turn < 10 {
            let [from, to, amount] = [3, 3, 6].map(|limit| rng.below(limit) as i64);
            let amount = amount - 1;
            let is_applied = match status {
                "unknown" => rng.below(2) == 0,
                _ => (status == "ok") != (rng.below(10) == 0),
            };
            if is_applied {
                balances[from as usize] -= amount;
                balances[to as usize] += amount;
            }
            let value = format!(r#"{{"from":{from},"to":{to},"amount":{amount}}}"#);
            text += &when.line(0, "transfer", &value, status);
            let numbers = [from, to, amount];
            transfers.push(Banking { when, status, numbers, is_final: false });
        } else {
            let is_final = rng.below(12) < turn;
            let value = format!(r#"{balances:?},"final":{is_final}"#);
            text += &when.line(1, "read", &value, status);
            reads.push(Banking { when, status, numbers: balances, is_final });
        }
    }
    reads.retain(|read| read.status == "ok");
    (text, transfers, reads)
}

#[test]
fn bank_transfers() {
    for knows_opening in [true, false] {
        let set = |set: &mut histories::Options| {
            set.model = Some(Model::Bank);
            set.allow_negative = true;
            set.initial = if knows_opening { "[20 20 20]" } else { "60" }.parse().unwrap();
        };
        compare(&set, &mut |rng| {
            let (text, transfers, reads) = banking(rng);
            let without = |balances: [i64; 3], change: &[i64; 3]| {
                [0, 1, 2].map(|account| balances[account] - change[account])
            };
            let openings = |read: &Banking, is_recent| {
                let changes = changes(&transfers, read, is_recent);
                Vec::from_iter(changes.iter().map(|change| without(read.numbers, change)))
            };

            // Each read must fit the given balances, or else some that fit the first read.
            let first = reads.iter().min_by_key(|read| read.when.end);
            let possible = match first {
                Some(first) if !knows_opening => openings(first, first.is_final),
                _ => vec![[20; 3]],
            };
            let fits = |read, is_recent| {
                openings(read, is_recent).iter().any(|one| possible.contains(one))
            };
            let holds = reads.iter().all(|read| fits(read, read.is_final));

            // Without a final read, a last read that is not recent leaves the verdict open.
            let last = reads.iter().max_by_key(|read| read.when.start);
            let is_open = holds
                && !reads.iter().any(|read| read.is_final)
                && last.is_some_and(|last| !fits(last, true));
            Case { text, holds: holds && !is_open, may_be_undecided: is_open }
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

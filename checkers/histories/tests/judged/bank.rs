//! The balances of a bank follow from its transfers.

use crate::{judged, judged_with, lines};
use results::outcome::Verdict::{Broken, Holds, NotJudged, Unknown};
use sim_core::Rng;

fn line(op: &str, value: &str, [start, end]: [u64; 2]) -> String {
    format!("{{:client 0 :op :{op} :value {value} :start {start} :end {end}}}\n")
}

/// A read of 100 in two accounts, a transfer of 30 with these further fields, and another read.
fn one_transfer(fields: &str, read: &str) -> String {
    line("read", r#"{"0" 100 "1" 100}"#, [1, 2])
        + &line("transfer", &format!("{{:from 0 :to 1 :amount 30}} {fields}"), [3, 4])
        + &line("read", read, [5, 6])
}

#[test]
fn a_transfer_takes_effect_as_its_result_says() {
    for (fields, read, verdict, anomaly) in [
        ("", "{0 70 1 130}", Holds, ""),
        ("", "{0 100 1 100} :final true", Broken, "lost-transfer"),
        ("", "{0 100 1 100}", Unknown, ""),
        ("", "{0 40 1 160}", Broken, "unexplained-balance"),
        (":status :fail", "{0 70 1 130}", Broken, "unexplained-balance"),
        (":status :fail", "{0 100 1 100} :final true", Holds, ""),
        (":status :unknown", "{0 70 1 130} :final true", Holds, ""),
        (":status :unknown", "{0 100 1 100} :final true", Holds, ""),
    ] {
        let checked = judged(&one_transfer(fields, read));
        assert_eq!((checked.verdict, &*checked.anomalies.concat()), (verdict, anomaly), "{read}");
    }
    assert_eq!(lines(&judged(&one_transfer("", "[100 100] :final true"))), [1, 2, 3]);
}

#[test]
fn a_late_last_read_hides_no_impossible_read_that_ends_after_it() {
    let text = line("read", "[100 100]", [1, 2])
        + &line("transfer", "[0 1 30]", [3, 4])
        + &line("read", "[99 101]", [5, 8])
        + &line("read", "[100 100]", [6, 7]);
    assert_eq!(judged(&text).anomalies.concat(), "unexplained-balance");
}

#[test]
fn transfers_need_known_balances_before_them() {
    let text =
        line("transfer", "[0 1 30]", [1, 2]) + &line("read", "[100 100] :final true", [3, 4]);
    let verdict = |initial: &str| {
        judged_with(&text, |set| set.initial = initial.parse().unwrap()).unwrap().verdict
    };
    assert_eq!(["200", "[130 70]", "{0 100 1 100}"].map(verdict), [NotJudged, Holds, Broken]);
}

#[test]
fn a_transfer_names_its_accounts_and_its_amount() {
    let text = one_transfer("", "[70 130]").replace(":amount", ":amonut");
    assert_eq!(judged_with(&text, |_| {}).unwrap_err().line, 2);
}

/// A right bank with about ten concurrent operations, whose reads are `lag` operations behind. One transfer in 30 has
/// an unknown result. With `loses`, a successful one near the end has no effect.
fn busy(accounts: u64, amounts: u64, lag: usize, loses: bool) -> String {
    let turns = support::sized(400, 2_000);
    let mut rng = Rng::named(3, amounts);
    let mut states = vec![vec![1_000_000; accounts as usize]];
    let mut text = String::new();
    for turn in 1..turns {
        let times = [100 * turn + 1_000 - rng.below(1_000), 100 * turn + 1_001 + rng.below(1_000)];
        let mut balances = states[states.len() - 1].clone();
        if rng.below(2) == 0 {
            text += &line(
                "read",
                &format!("{:?}", states[states.len().saturating_sub(1 + lag)]),
                times,
            );
        } else {
            let [from, to, amount] = [accounts, accounts, amounts].map(|limit| rng.below(limit));
            let is_unknown = rng.below(30) == 0;
            if !is_unknown || rng.below(2) == 0 {
                balances[from as usize] -= amount + 1;
                balances[to as usize] += amount + 1;
            }
            let status = if is_unknown { "unknown" } else { "ok" };
            text += &line(
                "transfer",
                &format!("[{from} {to} {}] :status :{status}", amount + 1),
                times,
            );
        }
        states.push(balances);
    }

    let end = 100 * turns + 3_000;
    if loses {
        text += &line("transfer", "[0 1 99999]", [end - 2, end - 1]);
    }
    text + &line("read", &format!("{:?} :final true", states[states.len() - 1]), [end, end + 1])
}

#[test]
fn sized_busy_banks_are_decided() {
    for (accounts, amounts, lag) in
        [(8, 5, 0), (8, 5, 200), (5, 100, 0), (5, 100, 20), (12, 1_000, 0), (100, 50, 20)]
    {
        for (loses, verdict) in [(false, Holds), (true, Broken)] {
            let checked = judged(&busy(accounts, amounts, lag, loses));
            assert_eq!(checked.verdict, verdict, "{accounts} {amounts} {lag}: {}", checked.why);
        }
    }
}

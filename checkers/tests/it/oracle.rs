//! Compares every technique with an oracle that tries all orders, on small random histories.

use checkers::Model;
use checkers::linearizable::{Technique, judge_from, judge_told};
use checkers::model::cas_register::{CasOp, CasRegister};
use checkers::model::kv::{Kv, KvOp};
use checkers::model::register::{Register, RegisterOp};
use checkers::model::text_kv::{TextAction, TextKv, TextOp};
use sim_core::history::{History, Operation};
use sim_core::outcome::Verdict;
use sim_core::{Ending, NodeId, RequestId, Rng, Time};

/// How many random histories are checked for each model. `SPLITBRAIN_THOROUGH` asks for a million, which takes minutes.
pub fn histories() -> u64 {
    if std::env::var_os("SPLITBRAIN_THOROUGH").is_some() {
        1_000_000
    } else {
        support::sized(5_000, 30_000)
    }
}

/// Tries every order, and for operations with an unknown end both possibilities.
fn oracle<S: Model>(state: &S, left: &mut Vec<&Operation<S>>) -> bool {
    let known = |one: &Operation<S>| matches!(one.returned, Some((_, Ending::Ok(_))));
    let Some(front) = left.iter().filter(|one| known(one)).map(|one| one.ret).min() else {
        return true;
    };
    for i in 0..left.len() {
        if left[i].call > front {
            continue;
        }
        let one = left.remove(i);
        let mut after = state.clone();
        let answer = after.apply(&one.op);
        let possible = match &one.returned {
            Some((_, Ending::Ok(reply))) => *reply == answer,
            _ => true,
        };
        let found = possible && oracle(&after, left);
        left.insert(i, one);
        if found {
            return true;
        }
    }
    false
}

fn truth<S: Model>(history: &History<S>) -> Verdict {
    let failed = |one: &&Operation<S>| matches!(one.returned, Some((_, Ending::Fail)));
    let mut left: Vec<_> = history.operations.iter().filter(|one| !failed(one)).collect();
    if oracle(&S::default(), &mut left) { Verdict::Holds } else { Verdict::Broken }
}

/// A small random history of several clients. One copy of the service gives the replies, each at a random instant
/// between call and return. Now and then, another copy replies that missed some operations or executed some that were
/// not requested yet, or the reply is that of another operation. Operations can also fail or crash.
fn random<S: Model>(rng: &mut Rng, draw: impl Fn(&mut Rng, u64) -> S::Op) -> History<S> {
    let (clients, count) = (2 + rng.index(3), 4 + rng.below(5));
    let (crash, lag) = ([0, 10, 40][rng.index(3)], [0, 40, 60][rng.index(3)]);
    let mut copies = [S::default(), S::default()];
    let mut history = History::new();
    let mut busy = vec![None::<(RequestId, S::Op, Option<Ending<S::Reply>>)>; clients];
    let mut numbers = vec![0; clients];
    let mut invoked = 0;
    while invoked < count || busy.iter().any(Option::is_some) {
        let client = rng.index(clients);
        match busy[client].take() {
            None if invoked == count => {}
            None => {
                invoked += 1;
                numbers[client] += 1;
                let id =
                    RequestId { client: NodeId::client(client as u32), number: numbers[client] };
                let op = draw(rng, invoked);
                history.invoke(id, op.clone(), Time(invoked));
                busy[client] = Some((id, op, None));
            }
            Some((id, op, None)) => {
                let ending = if rng.below(40) == 0 {
                    let mut early = copies[0].clone();
                    early.apply(&draw(rng, invoked + 1));
                    Ending::Ok(early.apply(&op))
                } else if rng.below(100) == 0 {
                    take_effect(rng, &mut copies, &op, crash, lag);
                    Ending::Ok(copies[0].clone().apply(&draw(rng, invoked + 1)))
                } else {
                    take_effect(rng, &mut copies, &op, crash, lag)
                };
                busy[client] = Some((id, op, Some(ending)));
            }
            Some((id, _, Some(ending))) => {
                // Some crashed operations stay open instead of ending as unknown.
                if ending != Ending::Unknown || rng.below(2) == 0 {
                    history.ret(id, ending, Time(invoked));
                }
            }
        }
    }
    history
}

fn take_effect<S: Model>(
    rng: &mut Rng,
    copies: &mut [S; 2],
    op: &S::Op,
    crash: u64,
    lag: u64,
) -> Ending<S::Reply> {
    if rng.below(100) < crash {
        if rng.below(2) == 0 {
            copies.iter_mut().for_each(|copy| drop(copy.apply(op)));
        }
        return Ending::Unknown;
    }
    if rng.below(20) == 0 {
        return Ending::Fail;
    }
    let which = usize::from(rng.below(100) < lag);
    let reply = copies[which].apply(op);
    if rng.below(100) >= lag {
        copies[1 - which].apply(op);
    }
    Ending::Ok(reply)
}

/// Compares every technique with the oracle. Returns how many histories hold, how many do not, and how many the
/// claimed order explained.
fn compare<S: Model>(key: u64, draw: impl Fn(&mut Rng, u64) -> S::Op) -> [u64; 3] {
    let mut counts = [0, 0, 0];
    for index in 0..histories() {
        let history = random::<S>(&mut Rng::named(key, index), &draw);
        let truth = truth(&history);
        counts[usize::from(truth == Verdict::Broken)] += 1;
        let say = |who: &str| format!("{who} differs from {truth:?} on {index}: {history:#?}");
        let operations = &history.operations;
        for technique in [Technique::Dfs, Technique::Sweep] {
            let verdict = technique.judge(&S::default(), operations, u64::MAX);
            assert_eq!(verdict, truth, "{}", say(&format!("{technique:?}")));
        }
        let zones = Technique::Zones.judge(&S::default(), operations, 0);
        assert!(zones == truth || zones == Verdict::Unknown, "{}", say("Zones"));
        let necessary = Technique::Necessary.judge(&S::default(), operations, 0);
        assert!(necessary != Verdict::Broken || truth == necessary, "{}", say("Necessary"));
        let portfolio = judge_from(&S::default(), operations, u64::MAX).verdict;
        assert_eq!(portfolio, truth, "{}", say("the portfolio"));
        // The claimed order may be right, almost right, or random.
        let claimed = claimed_order(&mut Rng::named(key, !index), operations);
        let verdict = judge_told(operations, &claimed, u64::MAX).verdict;
        assert_eq!(verdict, truth, "{}", say(&format!("the witness {claimed:?}")));
        counts[2] += u64::from(judge_told(operations, &claimed, 0).verdict == Verdict::Holds);
    }
    counts
}

/// The operations sorted by call or by return, with some of them exchanged and most reads left out.
fn claimed_order<S: Model>(rng: &mut Rng, operations: &[Operation<S>]) -> Vec<RequestId> {
    let by_return = rng.below(2) == 0;
    let index = |one: &&Operation<S>| if by_return { one.ret } else { one.call };
    let is_write = |one: &&Operation<S>| !S::is_read(&one.op);
    let mut order: Vec<_> = operations.iter().filter(is_write).collect();
    order.extend(operations.iter().filter(|one| S::is_read(&one.op)).take(rng.index(2)));
    order.sort_by_key(index);
    for _ in 0..rng.index(3) {
        let (a, b) = (rng.index(order.len()), rng.index(order.len()));
        if a != b {
            order.swap(a, b);
        }
    }
    order.iter().map(|one| one.id).collect()
}

/// The comparison is only meaningful if both verdicts are common, and if claimed orders often explain the history.
fn assert_balanced(counts: [u64; 3]) {
    let [held, did_not, explained] = counts;
    println!(
        "{held} histories held, {did_not} did not; {explained} were explained by a claimed order"
    );
    assert!(counts.iter().all(|count| *count > histories() / 20), "{counts:?}");
}

#[test]
fn registers_with_unique_values() {
    assert_balanced(compare::<Register>(1, |rng, number| match rng.below(2) {
        0 => RegisterOp::Read,
        _ => RegisterOp::Write(number),
    }));
}

#[test]
fn registers_with_repeated_values() {
    assert_balanced(compare::<Register>(2, |rng, _| match rng.below(2) {
        0 => RegisterOp::Read,
        _ => RegisterOp::Write(rng.below(3)),
    }));
}

#[test]
fn registers_with_compare_and_swap() {
    assert_balanced(compare::<CasRegister>(3, |rng, _| {
        let mut value = || rng.below(3) as i64;
        let (a, b, kind) = (value(), value(), value());
        match kind {
            0 => CasOp::Read,
            1 => CasOp::Write(a),
            _ => CasOp::Cas(a, b),
        }
    }));
}

#[test]
fn key_values_of_every_kind() {
    assert_balanced(compare::<Kv>(4, |rng, number| {
        let key = rng.below(2) as u32;
        match rng.below(5) {
            0 | 1 => KvOp::Get { key },
            2 => KvOp::Append { key, value: number },
            3 => KvOp::Put { key, value: number },
            _ => KvOp::Cas { key, expect: [None, Some(1), Some(2)][rng.index(3)], new: number },
        }
    }));
}

#[test]
fn appends_of_equal_numbers() {
    assert_balanced(compare::<Kv>(5, |rng, _| match rng.below(5) {
        0 | 1 => KvOp::Get { key: 0 },
        2 => KvOp::Put { key: 0, value: rng.below(2) },
        _ => KvOp::Append { key: 0, value: rng.below(2) },
    }));
}

#[test]
fn texts() {
    assert_balanced(compare::<TextKv>(6, |rng, _| {
        let text = ["", "a", "b", "ab"][rng.index(4)].to_string();
        let action = match rng.below(4) {
            0 | 1 => TextAction::Get,
            2 => TextAction::Append(text),
            _ => TextAction::Put(text),
        };
        TextOp { key: ["k", "l"][rng.index(2)].into(), action }
    }));
}

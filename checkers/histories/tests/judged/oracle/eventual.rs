//! Eventual consistency. A read shows some of the updates that started before its end. A final read shows all that had
//! finished, or that a read had shown, before its start.

use super::{Case, When, compare, status};
use histories::{Level, Model};
use sim_core::Rng;

struct Op {
    when: When,
    status: &'static str,
    numbers: Vec<i64>,
}

/// Updates, reads among them, and two reads after a pause. Now and then, a read misses an update or invents one.
fn draw(rng: &mut Rng, amount: fn(&mut Rng, u64) -> i64) -> (Vec<Op>, Vec<Op>) {
    let (mut updates, mut reads, mut applied) = (Vec::new(), Vec::new(), Vec::new());
    let turns = 3 + rng.below(6);
    for turn in 0..turns + 2 {
        let (is_final, start) = (turn >= turns, 10_000 + 10 * turn);
        let when = if is_final {
            When { start, end: start + 5 + 10 * rng.below(2) }
        } else {
            When::around(rng, turn)
        };
        if !is_final && (turn == 0 || rng.below(3) > 0) {
            let (status, number) = (status(rng), amount(rng, turn));
            applied.extend(
                (status == "ok" || rng.below(if status == "fail" { 10 } else { 2 }) == 0)
                    .then_some(number),
            );
            updates.push(Op { when, status, numbers: vec![number] });
        } else {
            let mut numbers: Vec<i64> = applied
                .iter()
                .copied()
                .filter(|_| rng.below(if is_final { 20 } else { 2 }) > 0)
                .collect();
            numbers.extend((rng.below(20) == 0).then(|| rng.below(9) as i64));
            reads.push(Op { when, status: "ok", numbers });
        }
    }
    (updates, reads)
}

fn text(
    updates: &[Op],
    update: &str,
    reads: &[Op],
    read: &dyn Fn(&Op) -> (&'static str, String),
) -> String {
    let updates =
        updates.iter().map(|one| one.when.line(0, update, &one.numbers[0].to_string(), one.status));
    let reads = reads
        .iter()
        .enumerate()
        .map(|(at, one)| one.when.line(1 + at, read(one).0, &read(one).1, one.status));
    updates.chain(reads).collect()
}

fn is_final(read: &Op) -> bool {
    read.when.start >= 10_000
}

/// Whether any set of updates that the read may show passes a test.
fn any_subset(updates: &[Op], read: &Op, test: &dyn Fn(Vec<i64>) -> bool) -> bool {
    (0..1u32 << updates.len()).any(|subset| {
        let is_allowed = |(at, one): (usize, &Op)| match subset >> at & 1 {
            1 => one.status != "fail" && one.when.start < read.when.end,
            _ => one.status != "ok" || !is_final(read),
        };
        let shown = updates.iter().enumerate().filter(|(at, _)| subset >> at & 1 == 1);
        updates.iter().enumerate().all(is_allowed)
            && test(shown.map(|(_, one)| one.numbers[0]).collect())
    })
}

fn sorted(mut numbers: Vec<i64>) -> Vec<i64> {
    numbers.sort_unstable();
    numbers
}

#[test]
fn sets() {
    compare(&|set| set.model = Some(Model::GSet), &mut |rng| {
        let (adds, reads) = draw(rng, |_, turn| turn as i64);
        let is_right = |read: &Op| {
            let mut known = reads
                .iter()
                .filter(|other| other.when.end < read.when.start)
                .flat_map(|other| &other.numbers);
            any_subset(&adds, read, &|shown| sorted(shown) == sorted(read.numbers.clone()))
                && (!is_final(read) || known.all(|element| read.numbers.contains(element)))
        };
        let text = text(&adds, "add", &reads, &|read| ("read", format!("{:?}", read.numbers)));
        Case { text, holds: reads.iter().all(is_right), may_be_undecided: false }
    });
}

#[test]
fn counters() {
    compare(&|set| set.model = Some(Model::PnCounter), &mut |rng| {
        let (adds, reads) = draw(rng, |rng, _| rng.below(12) as i64 - 4);
        let sum = |numbers: &[i64]| numbers.iter().sum::<i64>();
        let holds = reads
            .iter()
            .all(|read| any_subset(&adds, read, &|shown| sum(&shown) == sum(&read.numbers)));
        Case {
            text: text(&adds, "add", &reads, &|read| ("read", sum(&read.numbers).to_string())),
            holds,
            may_be_undecided: false,
        }
    });
}

#[test]
fn queues() {
    compare(&|set| set.level = Some(Level::Eventual), &mut |rng| {
        let (enqueues, mut takers) = draw(rng, |_, turn| turn as i64);
        takers.pop();
        for one in takers.iter_mut().filter(|one| !is_final(one)) {
            one.numbers.truncate(1);
            one.status = status(rng);
        }
        let received = || takers.iter().filter(|one| one.status == "ok");
        let was_sent = |taker: &Op, value: &i64| {
            enqueues.iter().any(|one| {
                one.numbers[0] == *value && one.status != "fail" && one.when.start < taker.when.end
            })
        };
        let is_missing = |one: &&Op| {
            one.status == "ok" && !received().any(|taker| taker.numbers.contains(&one.numbers[0]))
        };
        let holds = received()
            .all(|taker| taker.numbers.iter().all(|value| was_sent(taker, value)))
            && enqueues.iter().filter(is_missing).count()
                <= takers.iter().filter(|one| one.status == "unknown").count();
        let text = text(&enqueues, "enqueue", &takers, &|one| match is_final(one) {
            true => ("drain", format!("{:?}", one.numbers)),
            false => ("dequeue", one.numbers.first().map_or("null".into(), i64::to_string)),
        });
        Case { text, holds, may_be_undecided: false }
    });
}

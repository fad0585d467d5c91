//! Two workloads of Jepsen: registers with versions, and queues that are drained.

use super::{Case, Timed, When, compare, linearizes, status};
use std::collections::VecDeque;

#[test]
fn versioned_registers() {
    compare(&|set| set.model = Some(histories::Model::VersionedRegister), &mut |rng| {
        let (mut states, mut text, mut all) = (vec![(0, None)], String::new(), Vec::new());
        for turn in 0..3 + rng.below(5) {
            let (version, value) =
                states[if rng.below(8) == 0 { rng.index(states.len()) } else { states.len() - 1 }];
            let (when, status, new, kind) =
                (When::around(rng, turn), status(rng), rng.below(3), rng.index(3));
            let json =
                |number: Option<u64>| number.map_or("null".into(), |number| number.to_string());
            let shown =
                (status == "ok" && rng.below(5) > 0).then_some(version + u64::from(kind > 0));
            let rest = [json(value), new.to_string(), format!("[{},{new}]", json(value))];
            text += &when.line(
                0,
                ["read", "write", "cas"][kind],
                &format!("[{},{}]", json(shown), rest[kind]),
                status,
            );
            states.extend(
                (kind > 0 && (status == "ok" || rng.below(3) == 0))
                    .then_some((version + 1, Some(new))),
            );
            let apply = move |(now, held): (u64, Option<u64>)| {
                let next = if kind == 0 { (now, held) } else { (now + 1, Some(new)) };
                (shown.is_none_or(|shown| shown == next.0) && (kind == 1 || held == value))
                    .then_some(next)
            };
            all.extend((status != "fail").then(|| Timed {
                when,
                is_required: status == "ok",
                apply: Box::new(apply),
            }));
        }
        Case { text, holds: linearizes(&(0, None), &Vec::from_iter(&all)), may_be_undecided: false }
    });
}

type Queue = VecDeque<u64>;

/// Takes this value from the front. None stands for an empty queue.
fn dequeue(when: When, value: Option<u64>) -> Timed<'static, Queue> {
    Timed {
        when,
        is_required: true,
        apply: Box::new(move |mut queue| (queue.pop_front() == value).then_some(queue)),
    }
}

#[test]
fn drained_queues() {
    compare(&|_| {}, &mut |rng| {
        let (mut queue, mut text, mut all, mut is_ordered) =
            (Queue::new(), String::new(), Vec::new(), true);
        let mut enqueues = Vec::new();
        for turn in 0..3 + rng.below(4) {
            let (when, status) = (When::around(rng, turn), status(rng));
            if turn == 0 || rng.below(5) < 3 {
                text += &when.line(0, "enqueue", &turn.to_string(), status);
                queue.extend((rng.below(10) < if status == "ok" { 9 } else { 3 }).then_some(turn));
                let apply =
                    Box::new(move |queue: Queue| Some(queue.into_iter().chain([turn]).collect()));
                all.extend((status != "fail").then_some(Timed {
                    when,
                    is_required: status == "ok",
                    apply,
                }));
                enqueues.push((turn, when, status));
                continue;
            }
            let values = Vec::from_iter(std::mem::take(&mut queue));
            text += &when.line(1, "drain", &format!("{values:?}"), status);
            if status == "ok" {
                all.extend(
                    values
                        .iter()
                        .copied()
                        .map(Some)
                        .chain([None])
                        .map(|value| dequeue(when, value)),
                );
                let listed = Vec::from_iter(enqueues.iter().filter(|one| values.contains(&one.0)));
                let is_older = |at: usize| {
                    listed[at].2 == "ok"
                        && listed[..at].iter().any(|other| listed[at].1.end < other.1.start)
                };
                is_ordered &= !(0..listed.len()).any(is_older);
            } else if status == "unknown" {
                let apply = || Box::new(|mut queue: Queue| queue.pop_front().map(|_| queue));
                all.extend((0..5).map(|_| Timed { when, is_required: false, apply: apply() }));
            }
        }
        Case {
            text,
            holds: is_ordered && linearizes(&Queue::new(), &Vec::from_iter(&all)),
            may_be_undecided: false,
        }
    });
}

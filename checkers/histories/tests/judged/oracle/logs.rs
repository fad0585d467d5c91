//! A log in the style of Kafka: some placement of the sent messages must explain all sends and polls.

use super::{Case, When, compare, status};
use sim_core::Rng;

const OFFSETS: usize = 5;

struct Op {
    client: usize,
    when: When,
    status: &'static str,
    is_send: bool,
    /// Offsets with their messages. A send has one.
    records: Vec<(usize, u64)>,
}

type Log = [Option<u64>; OFFSETS];

/// Tries each offset, and no offset, for each send.
fn has_log(all: &[Op], log: Log, sends: &[&Op]) -> bool {
    let Some((send, rest)) = sends.split_first() else { return explains(all, log) };
    let index = |offset: usize| {
        let mut log = log;
        log[offset].replace(send.records[0].1).is_none() && has_log(all, log, rest)
    };
    has_log(all, log, rest) || (send.status != "fail" && (0..OFFSETS).any(index))
}

fn explains(all: &[Op], log: Log) -> bool {
    let finished = || all.iter().filter(|one| one.status == "ok");
    let was_sent = |one: &Op, message: u64| {
        all.iter().any(|send| {
            send.is_send && send.records[0].1 == message && send.when.start < one.when.end
        })
    };
    let polled: Vec<usize> = finished()
        .filter(|one| !one.is_send)
        .flat_map(|one| &one.records)
        .map(|record| record.0)
        .collect();
    let follows = |client: usize| {
        let (mut sent, mut position) = (None, None);
        all.iter().filter(|one| one.client == client).all(|one| match (one.is_send, one.status) {
            (true, "ok") => sent.replace(one.records[0].0) < Some(one.records[0].0),
            (true, _) => true,
            (false, "ok") => one.records.iter().all(|(offset, _)| {
                position.replace(*offset).is_none_or(|last| {
                    (last + 1..OFFSETS).find(|next| log[*next].is_some()) == Some(*offset)
                })
            }),
            (false, _) => {
                position = None;
                true
            }
        })
    };
    finished().all(|one| {
        one.records
            .iter()
            .all(|(offset, message)| log[*offset] == Some(*message) && was_sent(one, *message))
    }) && (0..polled.iter().copied().max().unwrap_or(0))
        .all(|offset| log[offset].is_none() || polled.contains(&offset))
        && (0..2).all(follows)
}

fn draw(rng: &mut Rng) -> Case {
    let (mut log, mut all, mut positions) = (Vec::<(usize, u64)>::new(), Vec::new(), [0, 0]);
    for turn in 0..4 + rng.below(4) {
        let (client, when, status) = (rng.index(2), When::around(rng, turn), status(rng));
        let is_send = turn == 0 || (rng.below(2) == 0 && log.len() < 3);
        let is_wrong = rng.below(12) == 0;
        let mut records = match is_send {
            true => vec![(
                log.last().map_or(0, |last| last.0 + 1 + rng.index(2)).min(OFFSETS - 1),
                turn,
            )],
            false => log
                .iter()
                .copied()
                .filter(|record| record.0 >= positions[client])
                .take(1 + rng.index(3))
                .collect(),
        };
        if is_send && (status == "ok" || rng.below(4) == 0) {
            log.push(records[0]);
        } else if !is_send && is_wrong {
            records.retain(|_| rng.below(2) == 0);
        }
        if let Some(last) = records.last_mut() {
            positions[client] = if is_send { positions[client] } else { last.0 + 1 };
            last.0 = if is_wrong { rng.index(OFFSETS) } else { last.0 };
        }
        all.push(Op { client, when, status, is_send, records });
    }
    all.sort_by_key(|one| one.when.start);
    let line = |one: &Op| {
        let pairs =
            Vec::from_iter(one.records.iter().map(|(offset, message)| [*offset as u64, *message]));
        let (op, value) = match (one.is_send, one.status) {
            (true, "ok") => ("send", format!(r#"[["send",9,{:?}]]"#, pairs[0])),
            (true, _) => ("send", format!(r#"[["send",9,{}]]"#, pairs[0][1])),
            (false, _) => ("poll", format!(r#"[["poll",{{"9":{pairs:?}}}]]"#)),
        };
        one.when.line(one.client, op, &value, one.status)
    };
    let holds =
        has_log(&all, Log::default(), &Vec::from_iter(all.iter().filter(|one| one.is_send)));
    let is_polled = |send: &Op| {
        all.iter()
            .any(|one| !one.is_send && one.status == "ok" && one.records.contains(&send.records[0]))
    };
    let may_be_undecided =
        holds && all.iter().any(|one| one.is_send && one.status == "ok" && !is_polled(one));
    Case { text: all.iter().map(line).collect(), holds, may_be_undecided }
}

#[test]
fn kafka() {
    compare(&|_| {}, &mut draw);
}

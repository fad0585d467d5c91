//! `unavailable`, `start-up` and `recovery`.

use super::Times;
use super::log::{Event, EventIndex, Log};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::{Fact, NodeId};
use std::collections::BTreeMap;

/// The first words of the operations that change nothing.
const READS: [&str; 5] = ["get", "read", "leader", "status", "stock"];

struct Operation<'a> {
    text: &'a str,
    called: EventIndex,
    sent: Vec<EventIndex>,
    /// Where it ends, and whether it succeeds there. The crash of its client ends it without a result.
    ended: Option<(EventIndex, Option<bool>)>,
}

struct Clients<'a> {
    log: &'a Log,
    operations: BTreeMap<(NodeId, u32), Operation<'a>>,
    /// By client: where its operations start and end, in order.
    spans: BTreeMap<NodeId, [Vec<EventIndex>; 2]>,
}

/// A time without an answer.
pub struct Gap {
    pub from: EventIndex,
    /// The answer that ends it.
    pub to: Option<EventIndex>,
}

impl<'a> Clients<'a> {
    fn of(log: &'a Log) -> Clients<'a> {
        let mut operations = BTreeMap::new();
        for (index, (_, event)) in log.events.iter().enumerate() {
            match *event {
                Event::Calls { client, number, ref op } => {
                    let crash = log.crashes(client).find(|crash| *crash > index);
                    let ended = crash.map(|crash| (crash, None));
                    let new = Operation { text: op, called: index, sent: vec![index], ended };
                    operations.insert((client, number), new);
                }
                Event::Sends { client, number } | Event::Returns { client, number, .. } => {
                    let Some(it) = operations.get_mut(&(client, number)) else { continue };
                    match event {
                        _ if it.ended.is_some_and(|(end, _)| end < index) => {}
                        Event::Returns { is_ok, .. } => it.ended = Some((index, Some(*is_ok))),
                        _ => it.sent.push(index),
                    }
                }
                _ => {}
            }
        }
        let mut spans = BTreeMap::<NodeId, [Vec<EventIndex>; 2]>::new();
        for ((client, _), operation) in &operations {
            let [starts, ends] = spans.entry(*client).or_default();
            starts.push(operation.called);
            ends.extend(operation.ended.map(|(end, _)| end));
        }
        spans.values_mut().flatten().for_each(|indices| indices.sort_unstable());
        Clients { log, operations, spans }
    }

    /// The running clients that have an open operation after this event.
    fn waiting(&self, index: EventIndex) -> impl Iterator<Item = NodeId> {
        let count = move |indices: &[EventIndex]| indices.partition_point(|other| *other <= index);
        let open = self.spans.iter().filter(move |(_, [starts, ends])| count(starts) > count(ends));
        open.map(|(client, _)| *client).filter(move |client| self.log.runs(*client, index))
    }

    /// The operation that ends with this event, and whether it succeeds.
    fn result(&self, index: EventIndex) -> Option<(NodeId, &Operation<'a>, bool)> {
        let Event::Returns { client, number, is_ok } = self.log.events[index].1 else {
            return None;
        };
        let operation = self.operations.get(&(client, number))?;
        (operation.ended?.0 == index).then_some((client, operation, is_ok))
    }

    /// The renewal that a client sent last before this index.
    fn renewal_before(&self, client: NodeId, index: EventIndex) -> Option<u32> {
        self.log.events[..index].iter().rev().find_map(|(_, event)| match *event {
            Event::Renews { client: other, number } if other == client => Some(number),
            _ => None,
        })
    }

    /// Whether a client wants an answer at this event. True if it shows that an earlier attempt has failed.
    fn attempt(&self, index: EventIndex) -> Option<bool> {
        match self.log.events[index].1 {
            Event::Calls { .. } => Some(false),
            Event::Sends { client, number } => {
                let sent = &self.operations.get(&(client, number))?.sent;
                let before = sent[sent.iter().position(|other| *other == index)? - 1];
                Some(
                    self.log.at(before) < self.log.at(index)
                        && !self.log.redirected.contains(&index),
                )
            }
            Event::Renews { client, number } => {
                let is_again = self.renewal_before(client, index) == Some(number);
                Some(is_again && !self.log.redirected.contains(&index))
            }
            Event::Returns { .. } if matches!(self.result(index), Some((.., false))) => Some(true),
            _ => None,
        }
    }

    /// Whether this event is an answer, if clients have waited since `from`.
    fn is_answer(&self, from: Option<EventIndex>, index: EventIndex) -> bool {
        let Event::IsRenewed { client, number, by } = self.log.events[index].1 else {
            return matches!(self.result(index), Some((.., true)));
        };
        let results = (from.unwrap_or(index)..index).filter_map(|index| self.result(index));
        let gave_up = results.filter(|(.., is_ok)| !is_ok).map(|(client, ..)| client);
        let is_cut_off = |node| self.log.is_cut_off(node, &self.log.cuts(index), index);
        self.renewal_before(client, index) == Some(number)
            && self.waiting(index).chain(gave_up).all(|one| is_cut_off(one) && !is_cut_off(by))
    }

    /// Whether a client wants an answer after this event: it asks, or it waits while a fault starts or ends.
    fn asks(&self, index: EventIndex) -> bool {
        self.attempt(index).is_some()
            || self.log.events[index].1 == Event::Fault && self.waiting(index).next().is_some()
    }

    /// Where faults stop the last waiting client, each with the index at which a client asks again.
    fn interruptions(
        &self,
        from: EventIndex,
        to: EventIndex,
    ) -> Vec<(EventIndex, Option<EventIndex>)> {
        let log = self.log;
        let stops = |index: &EventIndex| {
            log.events[*index].1 == Event::Fault
                && !self.asks(*index)
                && log.clients.iter().any(|it| log.runs(*it, index - 1) && !log.runs(*it, *index))
        };
        let all = (from..to).filter(stops).map(|it| (it, (it..to).find(|later| self.asks(*later))));
        let mut all: Vec<_> = all.collect();
        all.dedup_by_key(|(_, end)| *end);
        all
    }

    fn has_failed(&self, from: EventIndex, to: EventIndex) -> bool {
        (from..to).any(|index| self.attempt(index) == Some(true))
            || self.interruptions(from, to).len() > 1
    }

    /// The length of a gap from the time `start` to the time `end`.
    fn length(&self, from: EventIndex, to: EventIndex, start: u64, end: u64) -> u64 {
        let interrupted = self.interruptions(from, to).pop().filter(|_| !self.has_failed(from, to));
        let excused = interrupted.map_or(0, |(stop, again)| {
            again.map_or(end, |again| self.log.at(again)) - self.log.at(stop)
        });
        end - start - excused
    }

    /// One for each answer, and one more if the run ends without the answer.
    fn gaps(&self) -> Vec<Gap> {
        let (mut gaps, mut from) = (Vec::new(), None);
        for index in 0..self.log.events.len() {
            if self.is_answer(from, index) {
                gaps.push(Gap { from: from.unwrap_or(index), to: Some(index) });
                from = self.waiting(index).next().map(|_| index);
            } else if self.asks(index) {
                from.get_or_insert(index);
            }
        }
        gaps.extend(from.map(|from| Gap { from, to: None }));
        gaps
    }

    /// Until when clients asked in vain at the end of the run.
    fn last_attempt(&self, from: EventIndex) -> Option<u64> {
        let (log, last) = (self.log, self.log.events.len() - 1);
        if self.waiting(last).next().is_some() {
            return Some(log.end);
        }
        let attempt = (from..=last).rfind(|index| self.asks(*index));
        attempt.filter(|_| self.has_failed(from, last + 1)).map(|it| log.at(it))
    }

    /// The index before which answers do not count, because they are reads before the first election.
    fn ready(&self) -> EventIndex {
        let mut claims = self.log.claims(0);
        let Some((elected, ..)) = claims.find(|one| matches!(one.2, Fact::Leads { .. })) else {
            return 0;
        };
        let is_write = |it: &Operation<'_>| !READS.iter().any(|word| it.text.starts_with(word));
        let has_written =
            (0..elected).filter_map(|index| self.result(index)).any(|it| it.2 && is_write(it.1));
        let has_fault = self.log.faults.iter().any(|fault| fault.start < elected);
        if has_written || has_fault { 0 } else { elected }
    }
}

/// The times without an answer.
pub fn gaps(log: &Log) -> Vec<Gap> {
    Clients::of(log).gaps()
}

/// `unavailable` and `start-up`.
pub fn outages(log: &Log) -> (Times, Times) {
    let clients = Clients::of(log);
    let (gaps, ready) = (clients.gaps(), clients.ready());
    let mut ended =
        gaps.iter().filter_map(|gap| Some((gap.from, gap.to.filter(|to| *to >= ready)?)));
    let first = ended.next();
    let under_fault = first.zip(log.faults.first()).filter(|((_, to), fault)| fault.start < *to);
    let under_fault = under_fault.map(|(gap, fault)| (gap, gap.0.max(fault.start)));
    let ended = ended.map(|gap| (gap, gap.0)).chain(under_fault);
    let longest =
        ended.map(|(gap, start)| clients.length(gap.0, gap.1, log.at(start), log.at(gap.1))).max();
    let open = gaps.last().filter(|gap| gap.to.is_none());
    let open = open.and_then(|gap| Some((gap.from, clients.last_attempt(gap.from)?)));
    let length = |(from, until)| clients.length(from, log.events.len(), log.at(from), until);
    let unavailable = match open.map(length) {
        _ if gaps.is_empty() => Times::default(),
        Some(open) if open > longest.unwrap_or(0) => Times { ended: vec![], open: vec![open] },
        _ => Times { ended: vec![longest.unwrap_or(0)], open: vec![] },
    };
    let asked = (0..log.events.len()).find(|index| clients.attempt(*index).is_some());
    let since_asked = |time: u64| time - asked.map_or(0, |index| log.at(index));
    let start_up = Times {
        ended: Vec::from_iter(first.map(|(_, to)| since_asked(log.at(to)))),
        open: Vec::from_iter(open.filter(|_| first.is_none()).map(|(_, to)| since_asked(to))),
    };
    (unavailable, start_up)
}

/// `write-outage`, for the services whose reads the oracle knows.
pub fn write_outage(log: Log) -> Times {
    let any = outages(&log).0;
    let writes = outages(&log.without_reads(|op| READS.iter().any(|word| op.starts_with(word)))).0;
    let longest = |times: &Times| times.ended.iter().chain(&times.open).max().copied();
    if longest(&writes).is_some() && longest(&any) > longest(&writes) { any } else { writes }
}

pub fn recovery(log: &Log, outcome: &Outcome) -> Times {
    let (clients, last_change) = (Clients::of(log), log.changes().pop());
    let from = last_change.map_or(log.heal, |index| log.at(index));
    let last_start = log.faults.last().map_or(log.heal, |fault| log.at(fault.start));
    // The check of `live-again` decides whether a cluster serves at the end, but only if some request has failed.
    let is_lost = |it: &Operation<'_>| !matches!(it.ended, Some((_, Some(true))));
    let is_late = |it: &Operation<'_>| it.ended.is_none_or(|(end, _)| log.at(end) > log.heal);
    let may_be_unserved = clients.operations.values().any(|it| is_lost(it) && is_late(it));
    let is_dead = outcome.finding("live-again").is_some_and(|it| it.verdict == Verdict::Broken);
    if is_dead || may_be_unserved && outcome.details.open_waits.contains_key("recovery") {
        return Times { ended: vec![], open: vec![log.end - from] };
    }
    // The answer to an older operation counts only if no request fails before a new operation succeeds.
    let (mut answer, mut has_failed) = (None, true);
    for index in last_change.unwrap_or(0)..log.events.len() {
        has_failed |= clients.attempt(index) == Some(true);
        let Some((_, operation, true)) = clients.result(index) else { continue };
        if has_failed && operation.sent.iter().any(|sent| log.at(*sent) > last_start) {
            (answer, has_failed) = (Some(index), false);
        }
        if log.at(operation.called) > last_start {
            break;
        }
    }
    Times { ended: Vec::from_iter(answer.map(|index| log.at(index) - from)), open: vec![] }
}

//! `unavailable`, `start-up` and `recovery`.

use super::Times;
use super::log::{Event, Log, Place};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::{Fact, NodeId};
use std::collections::BTreeMap;

/// The first words of the operations that change nothing.
const READS: [&str; 5] = ["get", "read", "who", "status", "stock"];

struct Operation<'a> {
    text: &'a str,
    called: Place,
    sent: Vec<Place>,
    /// Where it ends, and whether it succeeds there. The crash of its client ends it without a result.
    ended: Option<(Place, Option<bool>)>,
}

struct Clients<'a> {
    log: &'a Log,
    operations: BTreeMap<(NodeId, u32), Operation<'a>>,
    /// By client: where its operations start and end, in order.
    spans: BTreeMap<NodeId, [Vec<Place>; 2]>,
}

/// A time without an answer.
struct Gap {
    from: Place,
    /// The answer that ends it.
    to: Option<Place>,
}

impl<'a> Clients<'a> {
    fn of(log: &'a Log) -> Clients<'a> {
        let mut operations = BTreeMap::new();
        for (place, (_, event)) in log.events.iter().enumerate() {
            match *event {
                Event::Calls { client, number, ref op } => {
                    let crash = log.crashes(client).find(|crash| *crash > place);
                    let ended = crash.map(|crash| (crash, None));
                    let new = Operation { text: op, called: place, sent: vec![place], ended };
                    operations.insert((client, number), new);
                }
                Event::Sends { client, number } | Event::Returns { client, number, .. } => {
                    let Some(it) = operations.get_mut(&(client, number)) else { continue };
                    match event {
                        _ if it.ended.is_some_and(|(end, _)| end < place) => {}
                        Event::Returns { is_ok, .. } => it.ended = Some((place, Some(*is_ok))),
                        _ => it.sent.push(place),
                    }
                }
                _ => {}
            }
        }
        let mut spans = BTreeMap::<NodeId, [Vec<Place>; 2]>::new();
        for ((client, _), operation) in &operations {
            let [starts, ends] = spans.entry(*client).or_default();
            starts.push(operation.called);
            ends.extend(operation.ended.map(|(end, _)| end));
        }
        spans.values_mut().flatten().for_each(|places| places.sort_unstable());
        Clients { log, operations, spans }
    }

    /// The running clients that have an open operation after this event.
    fn waiting(&self, place: Place) -> impl Iterator<Item = NodeId> {
        let count = move |places: &[Place]| places.partition_point(|other| *other <= place);
        let open = self.spans.iter().filter(move |(_, [starts, ends])| count(starts) > count(ends));
        open.map(|(client, _)| *client).filter(move |client| self.log.runs(*client, place))
    }

    /// The operation that ends with this event, and whether it succeeds.
    fn result(&self, place: Place) -> Option<(NodeId, &Operation<'a>, bool)> {
        let Event::Returns { client, number, is_ok } = self.log.events[place].1 else {
            return None;
        };
        let operation = self.operations.get(&(client, number))?;
        (operation.ended?.0 == place).then_some((client, operation, is_ok))
    }

    /// The renewal that a client sent last before this place.
    fn renewal_before(&self, client: NodeId, place: Place) -> Option<u32> {
        self.log.events[..place].iter().rev().find_map(|(_, event)| match *event {
            Event::Renews { client: other, number } if other == client => Some(number),
            _ => None,
        })
    }

    /// Whether a client wants an answer at this event. True if it shows that an earlier attempt has failed.
    fn attempt(&self, place: Place) -> Option<bool> {
        match self.log.events[place].1 {
            Event::Calls { .. } => Some(false),
            Event::Sends { client, number } => {
                let sent = &self.operations.get(&(client, number))?.sent;
                let before = sent[sent.iter().position(|other| *other == place)? - 1];
                Some(self.log.at(before) < self.log.at(place))
            }
            Event::Renews { client, number } => {
                Some(self.renewal_before(client, place) == Some(number))
            }
            Event::Returns { .. } if matches!(self.result(place), Some((.., false))) => Some(true),
            _ => None,
        }
    }

    /// Whether this event is an answer, if clients have waited since `from`.
    fn is_answer(&self, from: Option<Place>, place: Place) -> bool {
        let Event::IsRenewed { client, number, by } = self.log.events[place].1 else {
            return matches!(self.result(place), Some((.., true)));
        };
        let results = (from.unwrap_or(place)..place).filter_map(|place| self.result(place));
        let gave_up = results.filter(|(.., is_ok)| !is_ok).map(|(client, ..)| client);
        let is_cut_off = |node| self.log.is_cut_off(node, &self.log.cuts(place), place);
        self.renewal_before(client, place) == Some(number)
            && self.waiting(place).chain(gave_up).all(|one| is_cut_off(one) && !is_cut_off(by))
    }

    fn has_failed(&self, from: Place, to: Place) -> bool {
        (from..to).any(|place| self.attempt(place) == Some(true))
    }

    /// One for each answer, and one more if the run ends without the answer.
    fn gaps(&self) -> Vec<Gap> {
        let (log, mut gaps, mut from) = (self.log, Vec::new(), None);
        for place in 0..log.events.len() {
            let is_waiting = || self.waiting(place).next().is_some();
            if self.is_answer(from, place) {
                gaps.push(Gap { from: from.unwrap_or(place), to: Some(place) });
                from = is_waiting().then_some(place);
            } else if self.attempt(place).is_some() {
                from.get_or_insert(place);
            } else if log.events[place].1 == Event::Fault {
                let stops =
                    |client: &NodeId| log.runs(*client, place - 1) && !log.runs(*client, place);
                if is_waiting() {
                    from.get_or_insert(place);
                } else if from.is_some() && log.clients.iter().any(stops) {
                    from = from.filter(|from| self.has_failed(*from, place));
                }
            }
        }
        gaps.extend(from.map(|from| Gap { from, to: None }));
        gaps
    }

    /// Until when clients asked in vain at the end of the run.
    fn last_attempt(&self, from: Place) -> Option<u64> {
        let (log, last) = (self.log, self.log.events.len() - 1);
        if self.waiting(last).next().is_some() {
            return Some(log.end);
        }
        let is_it = |place: &Place| {
            self.attempt(*place).is_some()
                || log.events[*place].1 == Event::Fault && self.waiting(*place).next().is_some()
        };
        (from..=last).rfind(is_it).filter(|_| self.has_failed(from, last + 1)).map(|it| log.at(it))
    }

    /// The place before which answers do not count, because they are reads before the first election.
    fn ready(&self) -> Place {
        let mut claims = self.log.claims(0);
        let Some((elected, ..)) = claims.find(|one| matches!(one.2, Fact::Leads { .. })) else {
            return 0;
        };
        let is_write = |it: &Operation<'_>| !READS.iter().any(|word| it.text.starts_with(word));
        let has_written =
            (0..elected).filter_map(|place| self.result(place)).any(|it| it.2 && is_write(it.1));
        let has_fault = self.log.faults.iter().any(|fault| fault.start < elected);
        if has_written || has_fault { 0 } else { elected }
    }
}

/// `unavailable` and `start-up`.
pub fn outages(log: &Log) -> (Times, Times) {
    let clients = Clients::of(log);
    let (gaps, ready) = (clients.gaps(), clients.ready());
    let mut ended =
        gaps.iter().filter_map(|gap| Some((gap.from, gap.to.filter(|to| *to >= ready)?)));
    let first = ended.next();
    let under_fault = first.zip(log.faults.first()).filter(|((_, to), fault)| fault.start < *to);
    let under_fault = under_fault.map(|((from, to), fault)| (from.max(fault.start), to));
    let longest = ended.chain(under_fault).map(|(from, to)| log.at(to) - log.at(from)).max();
    let open = gaps.last().filter(|gap| gap.to.is_none());
    let open = open.and_then(|gap| Some((log.at(gap.from), clients.last_attempt(gap.from)?)));
    let unavailable = match open.map(|(from, to)| to - from) {
        Some(open) if open > longest.unwrap_or(0) => Times { ended: vec![], open: vec![open] },
        _ => Times { ended: vec![longest.unwrap_or(0)], open: vec![] },
    };
    let asked = (0..log.events.len()).find(|place| clients.attempt(*place).is_some());
    let since_asked = |time: u64| time - asked.map_or(0, |place| log.at(place));
    let start_up = Times {
        ended: Vec::from_iter(first.map(|(_, to)| since_asked(log.at(to)))),
        open: Vec::from_iter(open.filter(|_| first.is_none()).map(|(_, to)| since_asked(to))),
    };
    (unavailable, start_up)
}

pub fn recovery(log: &Log, outcome: &Outcome) -> Times {
    let (clients, last_change) = (Clients::of(log), log.changes().pop());
    let from = last_change.map_or(log.heal, |place| log.at(place));
    let last_start = log.faults.last().map_or(log.heal, |fault| log.at(fault.start));
    // The check of `live-again` decides whether a cluster serves at the end, but only if some request has failed.
    let is_lost = |it: &Operation<'_>| !matches!(it.ended, Some((_, Some(true))));
    let is_late = |it: &Operation<'_>| it.ended.is_none_or(|(end, _)| log.at(end) > log.heal);
    let may_be_unserved = clients.operations.values().any(|it| is_lost(it) && is_late(it));
    let is_dead = outcome.finding("live-again").is_some_and(|it| it.verdict == Verdict::Broken);
    if is_dead || may_be_unserved && outcome.open_waits.contains_key("recovery") {
        return Times { ended: vec![], open: vec![log.end - from] };
    }
    let answer = (last_change.unwrap_or(0)..log.events.len()).find(|place| {
        let is_new = |it: &Operation<'_>| it.sent.iter().any(|sent| log.at(*sent) > last_start);
        clients.result(*place).is_some_and(|(_, operation, is_ok)| is_ok && is_new(operation))
    });
    Times { ended: Vec::from_iter(answer.map(|place| log.at(place) - from)), open: vec![] }
}

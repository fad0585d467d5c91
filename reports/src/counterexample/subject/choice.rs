//! Chooses the log lines and messages that say the most about a subject.

use super::items::{Item, Kind};
use super::naming::is_distinct;
use crate::counterexample::server_timeline::weight;
use results::logs::{self, Weight};
use results::sorted::{VecMap, VecSet};
use results::trace::programs::Subject;
use results::{CompactSort, NodeId, Span, Time};

/// A node reacts to a message within this time, which allows for a sync of its disk.
const REACTION: Span = Span::millis(50);
/// The number of messages that are followed back from a line, such as a request, a vote and its announcement.
const CHAIN: usize = 3;
/// The last lines of each node about an election. They show its role, and the role that it has left.
const ROLES: usize = 2;
/// Lines of a node that differ only in their numbers can be the steps of a saga. Further ones differ only in time.
const MAX_ALIKE: usize = 4;
/// The usual width of the text of a row. A longer one takes two lines.
const WIDTH: usize = 85;

/// How much an item says. Each earlier item of its node with the same shape adds one, up to [`MAX_PENALTY`].
type Rank = u8;
const KEY: Rank = 0;
/// The direct cause of a key line, or a log line that names the subject.
const CAUSE: Rank = 1;
const RELATED: Rank = 2;
const CONTEXT: Rank = 3;
const UNRELATED: Rank = 9;
const MAX_PENALTY: Rank = 2;

pub(super) struct Focus<'a> {
    pub subject: &'a Subject,
    /// The times of the key lines and the operations.
    pub anchors: Vec<Time>,
    /// The times of the faults that the counterexample shows.
    pub turns: Vec<Time>,
    /// Whether the whole cluster makes no progress.
    pub is_stall: bool,
    /// The shapes of the errors that the run has without faults.
    pub usual: VecSet<String>,
}

impl Focus<'_> {
    fn is_transaction(&self) -> bool {
        !self.subject.name.is_empty() && self.subject.values.is_empty()
    }

    /// Whether the key lines show the last thing that has worked, so that the way to them explains nothing.
    fn is_before_stall(&self) -> bool {
        let has_later_fault = self.turns.iter().max() > self.anchors.iter().max();
        self.is_stall
            && !self.is_transaction()
            && (has_later_fault || !self.subject.title.is_empty())
    }
}

/// Marks the items that a counterexample must show, and returns their times.
pub(super) fn mark_key_facts(items: &mut [Item], subject: &Subject, end: Time) -> Vec<Time> {
    // An election goes on for ever, so only its last lines count. Otherwise, all lines of a node do, except those that
    // it repeats. The last repetition can be the violation.
    let is_election = subject.title.is_empty();
    let mut stated = VecMap::<NodeId, Vec<usize>>::new();
    for (index, item) in items.iter().enumerate().filter(|(_, item)| item.is_fact) {
        stated.entry(item.node).or_default().push(index);
    }
    for indices in stated.values() {
        for (count, index) in indices.iter().enumerate() {
            let is_new = || {
                let own = &items[*index];
                let alike = indices[..count]
                    .iter()
                    .map(|other| &items[*other])
                    .filter(|other| other.shape == own.shape);
                let alike = Vec::from_iter(alike.take(MAX_ALIKE));
                alike.len() < MAX_ALIKE && alike.iter().all(|other| other.text != own.text)
            };
            let later = indices.len() - count - 1;
            items[*index].is_key = if is_election { later < ROLES } else { later == 0 || is_new() };
        }
    }

    let mut anchors = Vec::from_iter(items.iter().filter(|item| item.is_key).map(|item| item.at));
    anchors.extend(subject.operations.iter().map(|call| call.start));
    if anchors.is_empty() {
        anchors.push(end);
    }
    anchors
}

/// Returns the key items, and the best of the others that fit into this many lines, in the order of time.
pub(super) fn choose(mut items: Vec<Item>, focus: &Focus<'_>, mut room: usize) -> Vec<Item> {
    let mut ranks = rank_by_content(&items, focus);
    rank_causes(&items, &mut ranks, focus);
    rank_last_values(&items, &mut ranks, focus.subject);
    fold(&mut items, &mut ranks, focus);

    // In a stall, the reactions to the faults say as much as the last results. Of an election, the last round counts.
    let mut times = focus.anchors.clone();
    if focus.subject.title.is_empty() {
        times = Vec::from_iter(times.into_iter().max());
    }
    times.extend(focus.turns.iter().filter(|_| focus.is_stall));
    let distance = |index: usize| times.iter().map(|at| at.0.abs_diff(items[index].at.0)).min();
    let mut order = Vec::from_iter((0..items.len()).filter(|index| ranks[*index] <= CONTEXT));
    order.compact_sort_by_key(|index| (ranks[*index], distance(*index)));

    // Prefer variety, because a further item of the same code says less than the first. But each message about a
    // transaction is a step of it, so show all if there is room.
    let mut seen = VecMap::<(NodeId, &Kind, &str), Rank>::new();
    for &index in &order {
        let Item { node, kind, shape, is_named, .. } = &items[index];
        let earlier = seen.entry((*node, kind, shape)).or_default();
        if ranks[index] > CAUSE || ranks[index] == CAUSE && *kind == Kind::Line {
            let worst = if focus.is_transaction() && *is_named { CONTEXT } else { UNRELATED };
            ranks[index] = (ranks[index] + *earlier).min(worst);
        }
        *earlier = (*earlier + 1).min(MAX_PENALTY);
    }
    order.compact_sort_by_key(|index| (ranks[*index], distance(*index)));

    let lines = |index: usize| items[index].row("n1").len().div_ceil(WIDTH);
    let mut is_chosen = vec![false; items.len()];
    for &index in order.iter().take_while(|index| ranks[**index] <= CONTEXT) {
        is_chosen[index] = ranks[index] == KEY || lines(index) <= room;
        room = room.saturating_sub(lines(index));
    }

    // Without its cause, a reaction looks like the start of something. So fill the rest with the causes of messages.
    let reactions = order.iter().filter(|index| is_chosen[**index]);
    let reactions = reactions.filter(|index| items[**index].kind == Kind::Message);
    for cause in Vec::from_iter(reactions.filter_map(|index| cause_of(&items, *index, focus))) {
        if !is_chosen[cause] && lines(cause) <= room && order.contains(&cause) {
            is_chosen[cause] = true;
            room -= lines(cause);
        }
    }

    items
        .into_iter()
        .zip(is_chosen)
        .filter_map(|(item, is_chosen)| is_chosen.then_some(item))
        .collect()
}

/// For each node: when it has written or received any name, and whether that was the name of the subject.
struct Mentions(VecMap<NodeId, Vec<(Time, bool)>>);

impl Mentions {
    fn of(items: &[Item]) -> Mentions {
        let mut all = VecMap::<NodeId, Vec<(Time, bool)>>::new();
        for item in items.iter().filter(|item| item.is_named || item.names_other) {
            all.entry(item.node).or_default().push((item.at, item.is_named));
            for receiver in &item.receivers {
                let arrival = item.arrival(receiver.node).map(|at| (at, item.is_named));
                all.entry(receiver.node).or_default().extend(arrival);
            }
        }
        all.values_mut().for_each(|own| own.compact_sort_by_key(|(at, _)| *at));
        Mentions(all)
    }

    /// How far an item is from the mention of the subject that it belongs to. That is the last mention at its node,
    /// unless the next one follows at once and is nearer. None if it belongs to another subject.
    fn distance(&self, item: &Item) -> Option<Span> {
        let own = self.0.get(&item.node)?;
        let index = own.partition_point(|(at, _)| *at <= item.at);
        let last = own[..index].last().map(|(at, is_own)| (item.at.since(*at), *is_own));
        let next = own.get(index).map(|(at, is_own)| (at.since(item.at), *is_own));
        let next = next.filter(|(distance, _)| *distance <= REACTION);
        let (distance, is_own) = last.into_iter().chain(next).min()?;
        is_own.then_some(distance)
    }
}

/// Ranks each item by what it names, or else by what its node is working on.
fn rank_by_content(items: &[Item], focus: &Focus<'_>) -> Vec<Rank> {
    let subject = focus.subject;
    let is_election = subject.title.is_empty();
    let has_one_subject = subject.all_names.len() == 1 && subject.operations.is_empty();
    let first_key = focus.anchors.iter().copied().min().unwrap_or_default();
    let last_key = focus.anchors.iter().copied().max().unwrap_or_default();

    let mentions = Mentions::of(items);
    let mut ranks = Vec::new();
    for item in items {
        let since = mentions.distance(item).filter(|_| subject.operations.is_empty());
        let is_after_stall =
            focus.is_stall && !focus.is_transaction() && item.at > last_key + REACTION;
        let is_general = is_election || has_one_subject || is_after_stall;

        let is_error = || weight(&item.text, &focus.usual) == Weight::Error;
        ranks.push(match item.kind {
            _ if item.is_key => KEY,
            _ if item.is_last => CAUSE,
            _ if item.is_routine => UNRELATED,
            Kind::Line if item.is_fact && is_election => RELATED,
            Kind::Line | Kind::Typed if item.is_named => CAUSE,
            Kind::Typed if is_after_stall => CONTEXT,
            Kind::Typed => UNRELATED,

            // A coordinator may log its decision or a timeout without the name of the transaction.
            Kind::Line if item.is_of_leader && is_after_stall => RELATED,
            Kind::Line if item.names_other || item.is_of_leader => UNRELATED,
            Kind::Line if logs::weight(&item.text) == Weight::Expected => UNRELATED,
            Kind::Line if focus.is_before_stall() && !is_after_stall => UNRELATED,
            Kind::Line if is_election && is_error() => CAUSE,
            Kind::Line if is_general || since.is_some() => RELATED,
            Kind::Line if is_error() && item.at >= first_key => CONTEXT,
            Kind::Line => UNRELATED,

            _ if is_after_stall => RELATED,
            _ if focus.is_before_stall() => UNRELATED,
            _ if item.is_named => RELATED,
            _ if is_general => CONTEXT,
            _ if since.is_some_and(|since| since <= REACTION) && !item.names_other => CONTEXT,
            _ => UNRELATED,
        });
    }
    ranks
}

/// Raises the rank of the messages that have led to the key lines, and of the elections of the leaders at those times.
fn rank_causes(items: &[Item], ranks: &mut [Rank], focus: &Focus<'_>) {
    let keys = Vec::from_iter(
        (0..items.len()).filter(|index| items[*index].is_key && items[*index].is_fact),
    );
    for &key in &keys {
        // The last line is the violation, unless something has failed to happen after it.
        let is_last = Some(&key) == keys.last();
        let rank = if is_last && !focus.subject.is_overdue { CAUSE } else { RELATED };
        if !focus.is_before_stall() {
            follow_back(items, ranks, key, rank, focus);
        }

        if let Some(leader) = items[..key].iter().rposition(|item| item.is_of_leader) {
            ranks[leader] = ranks[leader].min(CAUSE);
            if is_last && !focus.subject.is_overdue {
                follow_back(items, ranks, leader, CAUSE, focus);
            }
        }
    }
}

/// Gives this rank to the message that a node received just before an item, to the one before that, and so on.
fn follow_back(
    items: &[Item],
    ranks: &mut [Rank],
    mut index: usize,
    rank: Rank,
    focus: &Focus<'_>,
) {
    for _ in 0..CHAIN {
        let Some(cause) = cause_of(items, index, focus) else { return };
        ranks[cause] = ranks[cause].min(rank);
        index = cause;
    }
}

/// The message that a node has received just before an item.
fn cause_of(items: &[Item], index: usize, focus: &Focus<'_>) -> Option<usize> {
    let Item { at, node, .. } = items[index];
    let is_possible = |(_, item): &(usize, &Item)| !(focus.is_transaction() && item.names_other);
    let arrivals = items[..index].iter().enumerate().filter(is_possible);
    let arrivals = arrivals.filter_map(|(index, item)| Some((item.arrival(node)?, index)));
    let recent = arrivals.filter(|(arrival, _)| *arrival <= at && at.since(*arrival) <= REACTION);
    Some(recent.max()?.1)
}

/// Raises the rank of each node's last message with a value of the violation. If the node loses the value, it does so
/// after that message.
fn rank_last_values(items: &[Item], ranks: &mut [Rank], subject: &Subject) {
    if subject.is_overdue || !subject.operations.is_empty() {
        return;
    }
    for value in subject.values.iter().filter(|value| is_distinct(value)) {
        let mut last = VecMap::new();
        for (index, item) in items.iter().enumerate() {
            if item.kind == Kind::Message && item.is_named && logs::has_value(&item.text, value) {
                last.insert(item.node, index);
            }
        }
        last.into_values().for_each(|index| ranks[index] = ranks[index].min(CAUSE));
    }
}

/// Makes one item of those that are equal, unless a fault or a key line is between them.
fn fold(items: &mut [Item], ranks: &mut [Rank], focus: &Focus<'_>) {
    let mut first = VecMap::<(usize, NodeId, String), usize>::new();
    for index in 0..items.len() {
        if ranks[index] > CONTEXT || items[index].is_key {
            continue;
        }
        let Item { at, node, .. } = items[index];
        let period = focus.anchors.iter().chain(&focus.turns).filter(|time| **time <= at).count();
        let known = *first.entry((period, node, items[index].row(""))).or_insert(index);
        if known != index {
            let times = items[known].repeats.map_or(1, |(times, _)| times);
            items[known].repeats = Some((times + 1, at));
            ranks[known] = ranks[known].min(ranks[index]);
            ranks[index] = UNRELATED;
        }
    }
}

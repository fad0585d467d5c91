//! `catch-up`, `takeover-time` and `in-doubt`.

use super::log::{EventIndex, Log};
use super::{Times, leaders};
use sim_core::{Fact, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// Only members must catch up, and a trace does not always show who is one. `open` are the waits that the simulator
/// counts as never ended.
pub fn catch_up(log: &Log, open: &[u64]) -> Times {
    let (mut times, changes, reigns) = (Times::default(), log.changes(), leaders::reigns(log));
    if log.decided(log.events.len()) == 0 {
        return times;
    }
    let changes_members = log.claims(0).any(|(.., fact)| matches!(fact, Fact::Reconfigures { .. }));
    for &node in &log.nodes {
        let slots = log.claims(0).filter_map(|(index, who, fact)| match fact {
            Fact::Decides { slot, .. }
            | Fact::Installs { slot, .. }
            | Fact::Recovers { slot, .. }
                if who == node =>
            {
                Some((index, slot))
            }
            _ => None,
        });
        let slots: Vec<(EventIndex, u64)> = slots.collect();
        let is_member =
            !slots.is_empty() && !changes_members && !log.byzantine_nodes.contains(&node);
        let is_present = |it| log.runs(node, it) && !log.is_cut_off(node, &log.cuts(it), it);
        let returns = |index: EventIndex| {
            let cuts = log.cuts(index - 1);
            let leader = reigns.iter().find(|reign| (reign.start..reign.end).contains(&index));
            let was_apart = cuts.iter().any(|cut| {
                let from_leader = leader.is_some_and(|leader| cut.separates(node, leader.node));
                cut.end == Some(index)
                    && cut.hit.contains(&node)
                    && (from_leader || log.is_cut_off(node, &cuts, index))
            });
            is_present(index) && (was_apart || !log.runs(node, index - 1))
        };
        let mut busy_until = 1;
        for &back in changes.iter().filter(|index| **index > 0) {
            let crash = log.crashes(node).filter(|it| *it < back).last();
            let is_known = |goal: u64| {
                let mut known = slots.iter().filter(|(it, _)| Some(*it) > crash && *it < back);
                goal == 0 || known.any(|(_, slot)| *slot >= goal)
            };
            if back < busy_until || !returns(back) || is_known(log.decided(back)) {
                continue;
            }
            // From one change of the faults to the next, until the node has what was decided at its latest return.
            let (mut spent, mut goal, mut was_present) = (0, 0, false);
            busy_until = EventIndex::MAX;
            let later: Vec<EventIndex> = changes.iter().copied().filter(|it| *it >= back).collect();
            for (number, &from) in later.iter().enumerate() {
                if is_present(from) && !was_present {
                    goal = log.decided(from);
                }
                was_present = is_present(from);
                let next = later.get(number + 1).copied().unwrap_or(EventIndex::MAX);
                let knows =
                    slots.iter().find(|(it, slot)| (from..next).contains(it) && *slot >= goal);
                let until = knows.map_or(next, |(index, _)| *index);
                let until_time = if until == EventIndex::MAX { log.end } else { log.at(until) };
                spent += if was_present { until_time - log.at(from) } else { 0 };
                if knows.is_some() {
                    times.ended.push(spent);
                    busy_until = until;
                    break;
                }
            }
            if busy_until == EventIndex::MAX && was_present && (is_member || open.contains(&spent))
            {
                times.open.push(spent);
            }
        }
    }
    times
}

pub fn takeovers(log: &Log) -> Times {
    let (mut times, mut missed, changes) = (Times::default(), Vec::new(), log.changes());
    let mut locks = BTreeMap::<u64, Vec<(EventIndex, NodeId, bool)>>::new();
    for (index, who, fact) in log.claims(0) {
        if let Fact::Enters { lock, .. } | Fact::Leaves { lock, .. } = fact {
            locks.entry(lock).or_default().push((index, who, matches!(fact, Fact::Enters { .. })));
        }
    }
    for claims in locks.values() {
        let everyone: BTreeSet<NodeId> = claims.iter().map(|(_, who, _)| *who).collect();
        let holds = |node: NodeId, before: EventIndex| {
            let last = claims.iter().rfind(|(index, who, _)| *index < before && *who == node);
            let has_crashed = |since| log.crashes(node).any(|it| (since..before).contains(&it));
            last.is_some_and(|(index, _, enters)| *enters && !has_crashed(*index))
        };
        let mut busy_until = 1;
        for &stop in &changes {
            let stops = |it: &&NodeId| log.runs(**it, stop - 1) && !log.runs(**it, stop);
            let mut holders = everyone.iter().filter(|it| stop >= busy_until && holds(**it, stop));
            let Some(&holder) = holders.find(stops) else { continue };
            let taken = claims.iter().find(|(index, _, enters)| *enters && *index > stop);
            let taken = taken.map_or(EventIndex::MAX, |(index, ..)| *index);
            let continues = changes
                .iter()
                .find(|it| **it > stop && log.runs(holder, **it) && holds(holder, **it));
            busy_until = taken.min(continues.copied().unwrap_or(EventIndex::MAX));
            match busy_until {
                EventIndex::MAX => times.open.push(log.end - log.at(stop)),
                end if end == taken => times.ended.push(log.at(end) - log.at(stop)),
                end if log.at(end) >= log.heal => missed.push(log.at(end) - log.at(stop)),
                _ => {}
            }
        }
    }
    times.open.extend(longer_than_all(missed, &times.ended));
    times
}

pub fn doubts(log: &Log) -> Times {
    let mut parts = BTreeMap::<(NodeId, u64), Vec<(u64, bool)>>::new();
    for (index, node, fact) in log.claims(0) {
        if let Fact::Votes { transaction, yes: true } | Fact::Concludes { transaction, .. } = fact {
            let is_vote = matches!(fact, Fact::Votes { .. });
            parts.entry((node, transaction)).or_default().push((log.at(index), is_vote));
        }
    }
    let (mut ended, mut open) = (Vec::new(), Vec::new());
    for round in parts.values().flat_map(|part| part.split_inclusive(|(_, is_vote)| !is_vote)) {
        match (round[0], round[round.len() - 1]) {
            ((voted, true), (known, false)) => ended.push(known - voted),
            ((voted, true), _) => open.push(log.end - voted),
            _ => {}
        }
    }
    Times { open: longer_than_all(open, &ended), ended }
}

/// Every run ends during some waits. Only those count that are longer than all that ended.
fn longer_than_all(mut open: Vec<u64>, ended: &[u64]) -> Vec<u64> {
    open.retain(|wait| *wait > ended.iter().copied().max().unwrap_or(0));
    open
}

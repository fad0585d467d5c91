//! `election-time` and `failover`.

use super::Times;
use super::clients::{self, Gap};
use super::log::{Event, EventIndex, Fault, Log};
use sim_core::fault::{Disturbs, FaultKind};
use sim_core::{Fact, NodeId};

/// The time in which the cluster relies on one leader.
#[derive(Clone, Copy)]
pub struct Reign {
    pub node: NodeId,
    epoch: u64,
    elected: EventIndex,
    pub start: EventIndex,
    pub end: EventIndex,
    /// If it ends with the loss of the leader: since when the leader is lost.
    lost: Option<u64>,
}

impl Reign {
    fn cuts<'a>(&self, log: &'a Log, index: EventIndex) -> Vec<&'a Fault> {
        let mut cuts = log.cuts(index);
        cuts.retain(|cut| log.at(cut.start) >= log.at(self.elected));
        cuts
    }

    fn commits(&self, log: &Log, from: EventIndex, to: EventIndex) -> Vec<EventIndex> {
        let inherited = log.decided(self.elected);
        let is_commit = |index: &EventIndex| match log.events[*index].1 {
            Event::Claims(node, Fact::Decides { slot, epoch, .. })
            | Event::Works(node, slot, epoch) => {
                node == self.node && (slot > inherited || epoch == self.epoch)
            }
            _ => false,
        };
        (from..to).filter(is_commit).collect()
    }

    /// The last time before this index in which the leader was away: its start, and its end if it is over.
    fn last_absence(
        &self,
        log: &Log,
        before: EventIndex,
    ) -> Option<(EventIndex, Option<EventIndex>)> {
        let mut claims = log.claims(self.start).take_while(|(index, ..)| *index < before);
        let campaign = claims
            .find(|(_, node, fact)| *node == self.node && matches!(fact, Fact::Campaigns { .. }));
        let campaign = campaign.map(|one| one.0);
        let mut moments = log.changes();
        moments.retain(|index| (self.start..before).contains(index));
        moments.extend(campaign);
        moments.sort_unstable();
        let is_away = |index: &EventIndex| {
            campaign.is_some_and(|campaign| campaign <= *index)
                || log.is_paused(self.node, *index)
                || log.is_cut_off(self.node, &self.cuts(log, *index), *index)
        };
        let last = moments.iter().rposition(is_away)?;
        let first =
            moments[..last].iter().rposition(|index| !is_away(index)).map_or(0, |it| it + 1);
        Some((moments[first], moments.get(last + 1).copied()))
    }

    /// Since when the leader is away, if this explains that it is replaced at this index.
    fn away_since(&self, log: &Log, gaps: &[Gap], index: EventIndex) -> Option<u64> {
        let (left, back) = self.last_absence(log, index)?;
        if log.events[left].1 != Event::Fault {
            // It left by joining an election. What has happened before can explain this.
            let earlier = self.away_since(log, gaps, left).or(self.stalled_since(log, gaps, left));
            let steps_down = matches!(log.events[index].1, Event::Claims(_, Fact::Follows { .. }));
            return earlier.or(steps_down.then(|| log.at(left)));
        }
        let Some(back) = back else { return Some(log.at(left)) };
        let is_contested = |until: EventIndex| {
            let mut claims = log.claims(left).take_while(|(index, ..)| *index < until);
            claims.any(|(.., fact)| matches!(fact, Fact::Campaigns { .. }))
        };
        let works_again =
            self.commits(log, back, index).first().is_some_and(|commit| !is_contested(*commit));
        let is_soon = log.at(index) - log.at(back) <= log.at(back) - log.at(left);
        (is_soon && !works_again).then(|| log.at(left))
    }

    /// Since when the leader has been silent or has left clients waiting, while a fault could explain it.
    fn stalled_since(&self, log: &Log, gaps: &[Gap], index: EventIndex) -> Option<u64> {
        let own =
            log.arrivals.iter().filter(|(from, _, next)| *from == self.node && *next <= index);
        let was_alone = |change: &EventIndex| {
            (self.start..index).contains(change)
                && log
                    .servers(*change)
                    .iter()
                    .all(|it| *it == self.node || !log.runs(*it, change - 1))
        };
        let alone = log.changes().into_iter().filter(was_alone).map(|change| log.at(change));
        let heard = own.map(|(_, at, _)| *at).chain(alone).max().unwrap_or(0);
        let gap = gaps.iter().find(|gap| gap.from < index && gap.to.is_none_or(|to| to > index));
        let resigned =
            log.events[self.start..index].iter().any(|it| it.1 == Event::Resigns(self.node));
        let gap = gap.filter(|_| resigned || log.decided(index) > 0);
        let worked = self.commits(log, self.start, index).pop().unwrap_or(self.start);
        let stalled = gap.map_or(heard, |gap| heard.min(log.at(gap.from))).max(log.at(worked));
        let explains = |fault: &&Fault| {
            let stops = fault.kind.is_crash() || fault.kind == FaultKind::Pause;
            let healed = fault.healed.filter(|(_, next)| *next <= index);
            fault.start < index
                && fault.kind.lasts()
                && fault.kind.disturbs() != Disturbs::Clock
                && !(stops && fault.hit.iter().all(|node| node.is_client()))
                && healed.is_none_or(|(at, _)| at > stalled && !fault.kind.is_crash())
        };
        log.faults.iter().filter(explains).map(|fault| log.at(fault.start).max(stalled)).min()
    }

    /// Since when the leader has been paused without a break, just before this index.
    fn paused_since(&self, log: &Log, before: EventIndex) -> Option<u64> {
        let changes = log.changes().into_iter().rev();
        let changes = changes.filter(|index| (self.start..before).contains(index));
        changes.take_while(|index| log.is_paused(self.node, *index)).last().map(|it| log.at(it))
    }

    /// Whether the reign ends with this event: since when the leader is lost, if it is, and its successor.
    fn ending(
        &self,
        log: &Log,
        gaps: &[Gap],
        index: EventIndex,
    ) -> Option<(Option<u64>, Option<Reign>)> {
        let (now, stalled) = (log.at(index), || self.stalled_since(log, gaps, index));
        match log.events[index].1 {
            Event::Fault if log.crashes(self.node).any(|crash| crash == index) => {
                Some((Some(self.paused_since(log, index).unwrap_or(now)), None))
            }
            Event::Claims(node, Fact::Follows { epoch }) if node == self.node => {
                let others = log.nodes.iter().filter(|other| **other != node);
                let mut leaders = others.filter_map(|other| belief(log, *other, index));
                Some(match leaders.find(|other| other.epoch == epoch) {
                    Some(other) => (None, Some(Reign { start: index, ..other })),
                    None => (
                        Some(self.away_since(log, gaps, index).or_else(stalled).unwrap_or(now)),
                        None,
                    ),
                })
            }
            Event::Claims(node, Fact::Leads { .. }) if node == self.node => {
                Some((None, elected(log, index)))
            }
            Event::Claims(node, Fact::Leads { epoch }) => {
                let is_away = matches!(self.last_absence(log, index), Some((_, None)));
                let wins = epoch > self.epoch && !log.is_cut_off(node, &log.cuts(index), index);
                let cuts = self.cuts(log, index);
                let cut = cuts.iter().find(|cut| cut.separates(self.node, node));
                let lost = self
                    .away_since(log, gaps, index)
                    .or(cut.map(|cut| log.at(cut.start)))
                    .or_else(stalled);
                (is_away || wins).then(|| (lost, elected(log, index)))
            }
            _ => None,
        }
    }
}

fn elected(log: &Log, index: EventIndex) -> Option<Reign> {
    let Event::Claims(node, Fact::Leads { epoch }) = log.events[index].1 else { return None };
    Some(Reign { node, epoch, elected: index, start: index, end: log.events.len(), lost: None })
}

/// The election after which a node still believes that it leads.
fn belief(log: &Log, node: NodeId, before: EventIndex) -> Option<Reign> {
    let last = (0..before).rfind(|index| match log.events[*index].1 {
        Event::Claims(who, Fact::Leads { .. } | Fact::Follows { .. } | Fact::Campaigns { .. }) => {
            who == node
        }
        Event::Resigns(who) => who == node,
        Event::Fault => log.crashes(node).any(|crash| crash == *index),
        _ => false,
    });
    elected(log, last?)
}

pub fn reigns(log: &Log) -> Vec<Reign> {
    let next_election = |from| (from..log.events.len()).find_map(|index| elected(log, index));
    let (mut all, mut next, gaps) = (Vec::new(), next_election(0), clients::gaps(log));
    while let Some(reign) = next {
        let mut indices = reign.start + 1..log.events.len();
        let Some((end, (lost, successor))) =
            indices.find_map(|it| Some((it, reign.ending(log, &gaps, it)?)))
        else {
            all.push(Reign { lost: reign.paused_since(log, reign.end), ..reign });
            break;
        };
        all.push(Reign { end, lost, ..reign });
        next = successor.or_else(|| next_election(end));
    }
    all
}

/// The first decision, unless a fault comes before it.
fn undisturbed_start(log: &Log) -> Option<EventIndex> {
    let (first, ..) =
        log.claims(0).find(|(.., fact)| matches!(fact, Fact::Decides { slot: 1.., .. }))?;
    log.faults.iter().all(|fault| fault.start > first).then_some(first)
}

/// `election-time` and `failover`.
pub fn replacements(log: &Log) -> (Times, Times) {
    let (reigns, mut elections, mut failovers) = (reigns(log), Times::default(), Times::default());
    // Losses before this index belong to a failover that was counted.
    let (mut counted, gaps) = (0, clients::gaps(log));
    let started = undisturbed_start(log).unwrap_or(0);
    for (index, reign) in reigns.iter().enumerate().filter(|(_, reign)| reign.end >= started) {
        let (Some(lost), later) = (reign.lost, &reigns[index + 1..]) else { continue };
        match later.first() {
            Some(next) => elections.ended.push(log.at(next.start) - lost),
            None => elections.open.push(log.end - lost),
        }
        if reign.end < counted {
            continue;
        }
        let commit =
            later.iter().find_map(|next| next.commits(log, next.start, next.end).first().copied());
        counted = commit.unwrap_or(EventIndex::MAX);
        // The time in which a leader has no request does not count.
        let idle = |until: EventIndex, end: u64| {
            let leader = later.iter().find(|it| it.start <= until && until <= it.end);
            let Some(start) = leader.filter(|it| it.end > until || it.lost.is_none()) else {
                return 0;
            };
            let start = log.at(start.start);
            let gaps =
                gaps.iter().map(|gap| (log.at(gap.from), gap.to.map_or(end, |to| log.at(to))));
            end - start
                - gaps.map(|(from, to)| to.min(end).saturating_sub(from.max(start))).sum::<u64>()
        };
        let waits = |at| gaps.iter().any(|gap| gap.from < at && gap.to.is_none_or(|to| to > at));
        let is_open = log.decided(log.events.len()) > 0;
        match commit {
            Some(at) if waits(at) => failovers.ended.push(log.at(at) - lost - idle(at, log.at(at))),
            Some(at) => failovers.ended.push(log.at(at) - lost),
            None if is_open && !gaps.is_empty() => {
                failovers.open.push(log.end - lost - idle(log.events.len(), log.end));
            }
            None if is_open => failovers.open.push(log.end - lost),
            None => {}
        }
    }
    (elections, failovers)
}

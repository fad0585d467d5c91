//! The faults of a counterexample, with their ends and the restarts after them.

use super::{Past, Weight};
use crate::steps::acts::Delivery;
use results::Time;
use results::fault::FaultPhase;
use results::trace::TraceCause;

/// How many crashes, cuts and similar faults are more important than messages.
const MAX_MAJOR: usize = 2;
/// How many faults are more important than elections.
const MAX_FAULTS: usize = 4;
/// How many restarts are more important than elections.
const MAX_BOOTS: usize = 2;
/// A run with at most this many faults shows all of them, like a reduced one.
const FEW: usize = 4;
/// How many of the messages that a fault has met are shown: the first one and the last ones.
const MAX_VICTIMS: usize = 2;
/// More retries would leave no room for the other steps.
const MAX_RETRIES: usize = 2;

impl Past<'_> {
    /// In a run with few faults, or with only those that shrinking has kept: each fault, its end, and each restart.
    /// In a reduced run also each message that the scenario disturbs, and its late or second arrival.
    pub(super) fn needed(&self) -> Vec<usize> {
        let mut all = Vec::new();
        let mut injected = 0;
        for (index, step) in self.trace.steps[..=self.end].iter().enumerate() {
            match &step.cause {
                // The end of a crash is left out, because the restart shows it.
                TraceCause::Fault { kind, phase: FaultPhase::Heals, .. } if !kind.is_crash() => {
                    all.push(index)
                }
                TraceCause::Fault { phase: FaultPhase::Starts, .. } => {
                    injected += 1;
                    all.push(index);
                }
                TraceCause::Boot if step.at > Time::ZERO => all.push(index),
                _ => {}
            }
        }

        // With many faults, none is needed as such. The weights decide which are shown.
        if !self.trace.details.is_shrunk {
            return if injected <= FEW { all } else { Vec::new() };
        }

        for sent in self.acts.listed() {
            all.push(sent.act);
            all.extend(sent.receipts.last().filter(|index| **index <= self.end));
        }
        all
    }

    /// Weighs what the faults have met: the last change of a node before its crash, and a few messages of each kind of
    /// harm.
    pub(super) fn weigh_victims(&mut self) {
        // The harmed messages, in groups that are sorted by the name of the harm.
        let mut harmed: Vec<(&str, Vec<Delivery<'_>>)> = Vec::new();
        for index in 0..=self.end {
            self.weigh_changes_before_crash(index);

            for sent in self.acts.sent_in_step(index) {
                let harm = match (sent.forged, sent.loss, sent.troubles.first()) {
                    // The messages that the scenario lists are shown anyway.
                    _ if sent.is_listed => continue,
                    (Some(receipt), ..) if receipt <= self.end => "forged",
                    (_, Some(lost), _) if self.is_change(sent.act) => lost.why,
                    (_, None, Some(trouble)) => trouble.kind().name(),
                    _ => continue,
                };
                match harmed.binary_search_by_key(&harm, |(known, _)| known) {
                    Ok(found) => harmed[found].1.push(sent),
                    Err(free) => harmed.insert(free, (harm, vec![sent])),
                }
            }
        }

        for (_, messages) in harmed {
            self.weigh_harmed_messages(messages);
        }
    }

    /// If the step at this index is a crash, weighs the last change of each node that it hits.
    fn weigh_changes_before_crash(&mut self, index: usize) {
        let TraceCause::Fault { kind, phase: FaultPhase::Starts, hit, .. } =
            &self.step(index).cause
        else {
            return;
        };
        if !kind.is_crash() {
            return;
        }
        for node in hit {
            let last_change = self.before(*node, index).find(|act| self.is_change(*act));
            if let Some(act) = last_change {
                self.weigh(act, Weight::Role);
            }
        }
    }

    /// Weighs a few of the messages that have met the same harm.
    fn weigh_harmed_messages(&mut self, mut all: Vec<Delivery<'_>>) {
        // Prefer the messages that have changed their receiver. They have done more harm than those that were ignored.
        let has_changed = |sent: &Delivery<'_>| {
            sent.receipts.iter().any(|act| *act <= self.end && self.is_change(*act))
        };
        if all.iter().any(has_changed) {
            all.retain(has_changed);
        }

        // Keep the first message of the group, and the last few.
        all.dedup_by_key(|sent| sent.act);
        all.drain(1..(all.len() + 1).saturating_sub(MAX_VICTIMS).max(1));

        for sent in all {
            let weight = if sent.forged.is_some() { Weight::Chain } else { Weight::Role };
            self.point(sent.act, sent.to, sent.kind);
            self.weigh(sent.act, weight);
            if let Some(receipt) = sent.forged {
                self.weigh(receipt, weight);
            }
        }
    }

    /// For the last disturbed messages: the first timeout after which one of its ends tries again.
    pub(super) fn weigh_retries(&mut self) {
        for sent in self.acts.listed().into_iter().rev().take(MAX_RETRIES) {
            let Some(from) = self.step(sent.act).node else { continue };
            let is_retry = |act: &usize| {
                let step = self.step(*act);
                let other = if step.node == Some(from) { sent.to } else { from };
                matches!(step.cause, TraceCause::Timer { .. } | TraceCause::Client)
                    && (step.node == Some(from) || step.node == Some(sent.to))
                    && self.acts.sent(*act).iter().any(|again| again.to == other)
            };

            let until = sent.receipts.first().map_or(self.end, |arrival| self.end.min(*arrival));
            if let Some(act) = (sent.act + 1..until).find(is_retry) {
                self.weigh(act, Weight::Loss);
            }
        }
    }

    /// Gives the nodes of these steps a column.
    pub(super) fn add_needed_columns(&mut self) {
        for index in self.needed() {
            self.step(index).node.into_iter().for_each(|node| self.concerns(node));
        }
    }

    /// Weighs the faults that hit the nodes of the counterexample, the restarts after them, and the ends of the faults.
    pub(super) fn weigh_faults(&mut self) {
        let mut injected = 0;
        let mut major = 0;
        let mut restarts = 0;

        // Walk backwards, so that the limits keep the latest faults and restarts.
        for index in (0..=self.end).rev() {
            let step = self.step(index);
            match &step.cause {
                TraceCause::Fault { kind, phase, hit, .. } => {
                    // Skip a fault at other nodes. One that names no node hits the whole cluster.
                    let everywhere = hit.is_empty() && *phase != FaultPhase::NoEffect;
                    if !everywhere && !hit.iter().any(|node| self.about.contains(node)) {
                        continue;
                    }
                    if *phase != FaultPhase::Starts {
                        self.weigh(index, Weight::Besides);
                        continue;
                    }

                    // The last major faults weigh most. Beyond its limit, a fault is only background.
                    if crate::steps::fault_sentences::is_major(*kind) && major < MAX_MAJOR {
                        major += 1;
                        self.weigh(index, Weight::Loss);
                    }
                    injected += 1;
                    let counts = injected <= MAX_FAULTS;
                    self.weigh(index, if counts { Weight::Struck } else { Weight::Besides });
                }

                TraceCause::Boot => {
                    let Some(node) = step.node else { continue };
                    // The first start of a node is no restart.
                    if self.about.contains(&node) && self.before(node, index).next().is_some() {
                        restarts += 1;
                        let counts = restarts <= MAX_BOOTS;
                        self.weigh(index, if counts { Weight::Struck } else { Weight::Besides });
                    }
                }
                _ => {}
            }
        }
    }

    /// Where the major fault at this index heals. The diagram itself shows the end of a crash.
    pub(super) fn end_of_fault(&self, index: usize) -> Option<usize> {
        let TraceCause::Fault { id, kind, phase: FaultPhase::Starts, .. } = &self.step(index).cause
        else {
            return None;
        };
        let heals = |later: &usize| match &self.step(*later).cause {
            TraceCause::Fault { id: other, phase: FaultPhase::Heals, .. } => other == id,
            _ => false,
        };
        let is_shown = crate::steps::fault_sentences::is_major(*kind) && !kind.is_crash();
        (index..=self.end).find(heals).filter(|_| is_shown)
    }
}

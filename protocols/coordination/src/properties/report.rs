//! What checks have found and measured.

use checkers::model::TimedViolation;
use sim_core::{CompactSort, Evidence, Highlight, NodeId, Time, VecMap, VecSet, Violation};

/// The most events that a report keeps for the story of a run.
const MOST_EVENTS: usize = 2_000;

/// Describes an event by its client and a number.
type Text = fn(NodeId, u64) -> String;

/// What the check of a property examines.
fn cases(property: &str) -> Option<&'static str> {
    Some(match property {
        "all-together" => "passages of the barrier",
        "each-once" => "completed tasks, orders or items",
        "first-come" => "turns in the queue",
        "gapless-watches" | "true-events" => "answers to watches",
        "health-checked" => "health checks",
        "no-dead-entries" => "uses of the registry",
        "no-herd" => "wake-ups",
        "no-needless-wait" => "requests for shared access",
        "no-orphans" => "lists of the queue",
        "safe-rollout" => "published versions",
        "same-messages" => "delivered messages",
        "session-order" | "true-reads" => "reads at a replica",
        "sessions-kept" | "timely-expiry" => "grants or renewals of sessions",
        "true-copies" => "uses of a copy",
        "true-views" => "published messages or views",
        "watches-fire" => "watches that were provably due",
        "whole-config" => "uses of a configuration",
        "within-limit" => "admissions",
        _ => return None,
    })
}

/// The evidence for `asked`, from a check that has examined this many cases of the property `own`.
pub fn evidence(own: &str, count: usize, asked: &str) -> Option<Evidence> {
    Some(Evidence::new(count as u64, cases(own).filter(|_| own == asked)?))
}

#[derive(Clone, Debug, Default)]
pub struct Report {
    pub now: Time,
    pub step: u64,
    /// The properties that were put to the test, each with its first violation.
    pub verdicts: VecMap<&'static str, Option<TimedViolation>>,
    pub counts: VecMap<&'static str, u64>,
    pub samples: VecMap<&'static str, Vec<u64>>,
    /// By property: how often it was put to the test.
    judged: VecMap<&'static str, u64>,
    events: Vec<(Time, &'static str, NodeId, u64, Text)>,
}

impl Report {
    pub fn judge(&mut self, property: &'static str, wrong: Option<String>) {
        *self.judged.entry(property).or_default() += 1;
        let verdict = self.verdicts.entry(property).or_default();
        if let Some(why) = wrong {
            let violation = Violation { property, why };
            verdict.get_or_insert(TimedViolation { violation, at: self.now, step: self.step });
        }
    }
    /// The first violation of each property, the earliest first.
    pub fn found(&self) -> Vec<TimedViolation> {
        let mut found: Vec<TimedViolation> = self.verdicts.values().flatten().cloned().collect();
        found.compact_sort_by_key(|one| one.step);
        found
    }
    pub fn evidence(&self, property: &str) -> Option<Evidence> {
        Some(Evidence::new(self.judged.get(property).copied().unwrap_or(0), cases(property)?))
    }
    pub fn highlight(&mut self, kind: &'static str, client: NodeId, number: u64, text: Text) {
        if self.events.len() < MOST_EVENTS {
            self.events.push((self.now, kind, client, number, text));
        }
    }
    /// A view or a registry has other members.
    pub fn highlight_members(&mut self, old: &VecSet<NodeId>, new: &VecSet<NodeId>) {
        for added in new.iter().filter(|one| !old.contains(*one)) {
            self.highlight("added members", *added, 0, |client, _| {
                format!("{client} is listed as a member")
            });
        }
        for removed in old.iter().filter(|one| !new.contains(*one)) {
            self.highlight("removed members", *removed, 0, |client, _| {
                format!("{client} is no longer listed as a member")
            });
        }
    }
    pub fn highlights(&self) -> Vec<Highlight> {
        let events = self.events.iter();
        events
            .map(|&(at, kind, client, number, text)| Highlight {
                at,
                kind,
                text: text(client, number),
            })
            .collect()
    }
    pub fn count(&mut self, measure: &'static str, occurred: bool) {
        *self.counts.entry(measure).or_default() += u64::from(occurred);
    }
    pub fn complete(&mut self, occurred: bool) {
        self.count("completed", occurred);
        if occurred {
            self.counts.insert("last-completion", self.now.0);
        }
    }
    pub fn peak(&mut self, measure: &'static str, value: usize) {
        let peak = self.counts.entry(measure).or_default();
        *peak = (value as u64).max(*peak);
    }
    pub fn samples(&mut self, measure: &'static str) -> &mut Vec<u64> {
        self.samples.entry(measure).or_default()
    }
    pub fn time_since(&mut self, measure: &'static str, start: Time) {
        let took = self.now - start;
        self.samples(measure).push(took.0);
    }
}

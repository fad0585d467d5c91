//! The order of the steps for real servers, whose runs take seconds.
//!
//! A brief run continues from a copy of the machines, at the last moment at which it equals an earlier run of its
//! thread. So candidates run one at a time, keep their seed, and change late events first. Those that need a new start
//! come last.

use super::bench::Bench;
use super::ddmin::from_the_end;
use super::{End, ROUNDS, Size};
use crate::format::{Scenario, with_section};
use serde_json::{Value, json};
use sim_core::Span;

/// The numbers of last operations that are tried alone. These runs are cheap, and often enough.
const LAST: [usize; 3] = [4, 16, 64];

impl Bench<'_> {
    /// Reduces a failure of real servers, with the steps that save the most time first.
    pub(super) fn rounds_for_servers(&mut self) -> End {
        self.tie_all_to_requests();

        // The faults that remain may hit other requests, so a short search keeps some runs for them.
        let reserved = (super::requests::MOST_ALONE as u64 + 1).min(self.budget / 4);
        self.budget -= reserved;
        self.fewer_faults_and_less_time();
        self.budget += reserved;

        // Make the faults independent of exact times, and the machines as ordinary as possible.
        self.tie_each_to_its_request();
        self.prefer_crash_points();
        self.kinder_machines();

        // Write out the lists, and reduce them round after round.
        self.write_operations();
        self.only_last_operations();
        self.write_messages();
        let mut simplified = None;
        for _ in 0..ROUNDS {
            let before = Size::of(&self.best);
            self.fewer_from_the_end();

            // Simpler values change the run, so a further round checks that all elements are still needed.
            let is_simple = simplified.replace(self.size()) == Some(self.size());
            if !is_simple {
                self.simpler();
                self.fewer_nodes_and_clients();
            }

            if self.is_spent() {
                return if self.is_stopped() { End::Stopped } else { End::Spent };
            }
            if is_simple && Size::of(&self.best) == before {
                return End::Minimal;
            }
        }
        End::Rounds
    }

    /// These steps explain the most, and make all later runs shorter.
    pub(super) fn fewer_faults_and_less_time(&mut self) {
        let finding = self.outcome.finding(&self.rig.wanted.property);
        if finding.and_then(|finding| finding.at).is_some_and(|at| at.0 < self.best.duration.0) {
            self.cut_time();
        }

        self.fewer_faults();
        let last = self.best.last_fault().unwrap_or_default();
        let heal = self.best.duration;
        for end in [last, Span(last.0.midpoint(heal.0))].map(Span::in_tenths) {
            if Span::ZERO < end && end < heal && self.keep_with(|s| s.end_at(end)) {
                return;
            }
        }
    }

    /// Leaves out the weak rules of the disk and the choices of Linux that the failure does not need.
    fn kinder_machines(&mut self) {
        let subject = &self.best.subjects[0];
        let Some(entry) = self.rig.catalogue.get(&subject.protocol) else { return };
        let drawn = (entry.adapter().choices)(&subject.options, self.best.own_seeds().start);
        let Some((disk, choices)) = drawn.split_first() else { return };

        let written = entry.write_options(&subject.options);
        let mut never = written.get("never").and_then(Value::as_array).cloned().unwrap_or_default();
        let mut keep_option = |key: &str, value: Value| {
            let mut keys = entry.write_options(&self.best.subjects[0].options);
            keys.insert(key.into(), value);
            let options = with_section(&keys, |section| entry.read_options(section).ok());
            options.is_some_and(|options| self.keep_with(|s| s.subjects[0].options = options))
        };

        // Prefer the rules of a common file system to the weakest ones that POSIX allows.
        if disk == "posix" {
            keep_option("file-system", json!("ext4"));
        }
        if choices.is_empty() || keep_option("never", json!(["all"])) {
            return;
        }

        // Some choice is needed, so switch them off one by one.
        for choice in choices {
            never.push(json!(choice));
            if !keep_option("never", json!(never)) {
                never.pop();
            }
        }
    }

    fn fewer_faults(&mut self) {
        from_the_end(self.best.faults.clone(), |some| self.keep_with(|s| s.faults = some.to_vec()));
    }

    /// Many failures need only the operations just before the last fault, or just before the violation.
    fn only_last_operations(&mut self) {
        for end in self.best.last_fault().into_iter().chain([self.best.duration]) {
            self.keep_with(|s| {
                s.operations
                    .iter_mut()
                    .for_each(|all| all.retain(|operation| operation.at.0 <= end.0));
            });
        }

        let all = self.best.operations.clone().unwrap_or_default();
        for count in LAST.into_iter().filter(|count| 2 * count < all.len()) {
            if self.keep_with(|s| s.operations = Some(all[all.len() - count..].to_vec())) {
                return;
            }
        }
    }

    fn fewer_from_the_end(&mut self) {
        let messages = self.best.messages.clone();
        from_the_end(messages, |some| self.keep_with(|s| s.messages = some.to_vec()));
        let operations = self.best.operations.clone().unwrap_or_default();
        from_the_end(operations, |some| self.keep_with(|s| s.operations = Some(some.to_vec())));
        self.ask_less();
        self.fewer_faults();
    }
}

impl Scenario {
    /// When the last fault starts.
    pub(super) fn last_fault(&self) -> Option<Span> {
        self.faults.iter().map(|line| line.at.to).max()
    }
}

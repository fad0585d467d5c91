//! The order of the steps for real servers, whose runs take seconds.
//!
//! A brief run continues from a copy of the machines, at the last moment at which it equals an earlier run of its
//! thread. So candidates run one at a time, keep their seed, and change late events first. Those that need a new start
//! come last.

use super::ddmin::from_the_end;
use super::shrinker::Shrinker;
use super::{End, ROUNDS, Size};
use scenarios::format::with_section;
use serde_json::{Value, json};
use sim_core::Span;

/// The numbers of last operations that are tried alone. These runs are cheap, and often enough.
const LAST: [usize; 3] = [4, 16, 64];

impl Shrinker<'_> {
    /// Reduces a failure of real servers, with the steps that save the most time first.
    pub(super) fn rounds_for_servers(&mut self) -> End {
        self.tie_all_to_requests();

        // Remove faults, but reserve some runs: the remaining faults may hit other requests, and must be tied to these.
        let reserved = (super::requests::MAX_ALONE as u64 + 1).min(self.budget / 4);
        self.budget -= reserved;
        self.remove_faults_and_time();
        self.budget += reserved;

        // Make the faults independent of exact times, and the machines as ordinary as possible.
        self.tie_each_to_its_request();
        self.prefer_crash_points();
        self.simplify_machines();

        // Write out the lists, and reduce them round after round.
        self.write_operations();
        self.keep_last_operations();
        self.write_messages();
        let mut previous_size = None;
        for _ in 0..ROUNDS {
            let before = Size::of(&self.best);
            self.remove_from_the_end();

            // Simplify once for each size. That changes the run, so a further round checks all elements again.
            let size = self.size();
            let is_simple = previous_size == Some(size);
            previous_size = Some(size);
            if !is_simple {
                self.simplify();
                self.remove_nodes_and_clients();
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
    pub(super) fn remove_faults_and_time(&mut self) {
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
    fn simplify_machines(&mut self) {
        let subject = &self.best.subjects[0];
        let Some(protocol) = self.rig.catalogue.get(&subject.protocol) else { return };
        let drawn = protocol.info().adapter.choices(&subject.options, self.best.own_seeds().start);
        let Some((disk, choices)) = drawn.split_first() else { return };

        let written = protocol.format().write_options(&subject.options);
        let mut never = written.get("never").and_then(Value::as_array).cloned().unwrap_or_default();

        // Prefer the rules of a common file system to the weakest ones that POSIX allows.
        if disk == "posix" {
            self.keep_with_option(protocol, "file-system", json!("ext4"));
        }

        // Try to switch off all choices at once, and otherwise one by one.
        if choices.is_empty() {
            return;
        }
        let needs_no_choice = self.keep_with_option(protocol, "never", json!(["all"]));
        if needs_no_choice {
            return;
        }
        for choice in choices {
            never.push(json!(choice));
            let still_fails = self.keep_with_option(protocol, "never", json!(never));
            if !still_fails {
                never.pop();
            }
        }
    }

    /// Sets one option of the servers, and keeps it if the failure stays. Returns whether it was kept.
    fn keep_with_option(
        &mut self,
        protocol: &dyn harness::DynProtocol,
        key: &str,
        value: Value,
    ) -> bool {
        let mut keys = protocol.format().write_options(&self.best.subjects[0].options);
        keys.insert(key.into(), value);
        let Some(options) =
            with_section(&keys, |section| protocol.format().read_options(section).ok())
        else {
            return false;
        };
        self.keep_with(|scenario| scenario.subjects[0].options = options)
    }

    fn fewer_faults(&mut self) {
        from_the_end(self.best.faults.clone(), |some| self.keep_with(|s| s.faults = some.to_vec()));
    }

    /// Many failures need only the operations just before the last fault, or just before the violation.
    fn keep_last_operations(&mut self) {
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

    fn remove_from_the_end(&mut self) {
        let messages = self.best.messages.clone();
        from_the_end(messages, |some| self.keep_with(|s| s.messages = some.to_vec()));
        let operations = self.best.operations.clone().unwrap_or_default();
        from_the_end(operations, |some| self.keep_with(|s| s.operations = Some(some.to_vec())));
        self.ask_less();
        self.fewer_faults();
    }
}

//! Fewer nodes and clients. Random delays depend on the names of links, and these depend on the number of nodes. So a
//! smaller cluster has a different run, and other seeds are tried as well.

use super::neighbours::{FEWEST_NODES, smallest_cluster};
use super::shrinker::{Code, Shrinker};
use super::{HUGE, HUNT, SEEDS};
use scenarios::edit::{chances, each_list};
use scenarios::format::{Count, Scenario};
use sim_core::fault::Target;
use sim_core::{Chance, ScriptedOperation};
use std::ops::Range;

/// Up to this number of elements, delta debugging with the same seed is enough.
const FEW: usize = 6;

impl Shrinker<'_> {
    /// Removes clients without requests, then nodes, starting with the smallest cluster.
    pub(super) fn remove_nodes_and_clients(&mut self) {
        if !self.runs_servers() || self.best.operations.as_ref().is_none_or(Vec::is_empty) {
            self.keep_with(|scenario| scenario.set_clients(0));
        }
        if let Some(fewer) = self.best.with_used_clients() {
            self.keep_on_some_seed(fewer, SEEDS);
        }

        let Count::N(nodes) = self.best.nodes else { return };
        let Some(entry) = self.rig.catalogue.get(&self.best.subjects[0].protocol) else { return };
        // Without one of its services, an application fails for another reason.
        if self.is_application() {
            return;
        }

        // Try the smallest cluster first, so that the first success is the best.
        let mut min = smallest_cluster(entry, &self.best.subjects[0].options);
        if self.searched_steps.is_some() {
            min = min.max(FEWEST_NODES);
        }
        for fewer in min..nodes {
            let smaller = self.best.with_nodes(fewer);
            if smaller.is_some_and(|smaller| self.keep_on_some_seed(smaller, SEEDS)) {
                return;
            }
        }
    }

    pub(super) fn is_application(&self) -> bool {
        let subject = &self.best.subjects[0];
        let entry = self.rig.catalogue.get(&subject.protocol);
        entry.is_some_and(|entry| harness::Services::of(entry, &subject.options).is_application())
    }

    /// If much is left, a large part of it may cause something that another seed causes by chance.
    pub(super) fn reduce_on_other_seeds(&mut self, seeds: u64) {
        if self.best.messages.len() > FEW {
            let messages = Vec::new();
            self.keep_on_some_seed(Scenario { messages, ..self.best.clone() }, seeds);
        }

        while let Some(operations) = self.best.operations.clone().filter(|all| all.len() > FEW) {
            let less = parts(&operations).into_iter().any(|some| {
                let operations = Some(some);
                self.keep_on_some_seed(Scenario { operations, ..self.best.clone() }, seeds)
            });
            if !less {
                break;
            }
        }

        while self.best.faults.len() > FEW {
            let less = parts(&self.best.faults).into_iter().any(|faults| {
                self.keep_on_some_seed(Scenario { faults, ..self.best.clone() }, seeds)
            });
            if !less {
                break;
            }
        }
    }

    /// A few further transactions often only change the timing.
    pub(super) fn try_one_transaction(&mut self) {
        let all = self.best.operations.clone().unwrap_or_default();
        if all.len() < 2
            || self.rig.code != Code::Model
            || self.outcome.counts.get("transactions") < Some(&2)
        {
            return;
        }

        // A fault that waits for the sixth event may have counted those of the other transactions, so lower counts are
        // tried too.
        let waits = self.best.faults.iter().filter_map(|line| line.on.as_ref());
        let highest = waits.map(|wait| wait.nth).max().unwrap_or(1);
        for count in std::iter::once(highest).chain((1..highest).take(FEW)) {
            for index in few(all.len()).rev() {
                let operations = Some(vec![all[index].clone()]);
                let mut alone = Scenario { operations, ..self.best.clone() };
                for wait in alone.faults.iter_mut().filter_map(|line| line.on.as_mut()) {
                    wait.nth = wait.nth.min(count);
                }
                if self.keep_on_some_seed(alone, SEEDS) {
                    return;
                }
            }
        }

        // One transaction may only cause the event of a fault that hits another one.
        let without_waits = self.without_waits();
        for index in few(all.len()).rev() {
            let operations = Some(vec![all[index].clone()]);
            if self.keep_on_some_seed(Scenario { operations, ..without_waits.clone() }, SEEDS) {
                return;
            }
        }
    }

    /// The best scenario, in which each fault starts without its event, and names the node that has caused the event.
    fn without_waits(&self) -> Scenario {
        let mut scenario = self.best.clone();
        for line in &mut scenario.faults {
            let waited = self.outcome.faults.waited.iter().find(|it| it.id.fault == line.id);
            let Some(doer) = waited.and_then(|waited| waited.doer) else { continue };
            line.on = None;
            each_list(line, &mut |targets| {
                for target in targets.iter_mut().filter(|target| **target == Target::Doer) {
                    *target = Target::Node(doer);
                }
            });
        }
        scenario
    }

    /// If the failure needs the constant behaviour of the network, the list of affected messages is long, and each
    /// entry matters a little. Then the random network behaviour stays, and other seeds may need less of the rest.
    pub(super) fn leave_to_chance(&mut self, random: &Scenario) {
        // Go back to the random network, if it has any random behaviour and still shows the failure.
        let listed = self.checkpoint();
        if !random.disturbs_messages() {
            return;
        }
        let still_fails = self.keep_on_some_seed(random.clone(), 0);
        if !still_fails {
            return;
        }

        // Reduce the lists and the kinds of random behaviour with other seeds. Give up if the list was no larger.
        self.reduce_on_other_seeds(HUNT);
        self.remove_chances();
        self.remove_single_elements(HUNT);
        if self.size() >= listed.size() {
            return self.restore(listed);
        }

        // Try the list of messages again, because a short one shows more than a probability.
        let with_chances = self.checkpoint();
        self.write_messages();
        self.remove_large_parts();
        if self.size() <= HUGE {
            self.reduce_lists();
        }
        if self.size() > with_chances.size().max(FEW) {
            self.restore(with_chances);
        }
    }

    /// Tries to switch off each kind of random network behaviour, with other seeds.
    fn remove_chances(&mut self) {
        for chance in 0..chances(&mut self.best.network).len() {
            let mut less = self.best.clone();
            *chances(&mut less.network)[chance] = Chance::NEVER;
            if less.network != self.best.network {
                self.keep_on_some_seed(less, HUNT);
            }
        }
    }

    /// If few faults or operations are left, tries to remove each of them with other seeds.
    fn remove_single_elements(&mut self, seeds: u64) {
        for index in few(self.best.faults.len()).rev() {
            let mut less = self.best.clone();
            less.faults.remove(index);
            self.keep_on_some_seed(less, seeds);
        }

        for index in few(self.best.operations.as_ref().map_or(0, Vec::len)).rev() {
            let mut less = self.best.clone();
            less.operations.iter_mut().for_each(|all| drop(all.remove(index)));
            self.keep_on_some_seed(less, seeds);
        }
    }

    /// If much is left because its parts depend on each other, searches for the failure again: with random network
    /// behaviour, other seeds, and either a shorter run or fewer operations. Keeps the result only if it is smaller.
    pub(super) fn search_again(&mut self, random: &Scenario) {
        let Some(operations) = &random.operations else { return };
        let violated_at =
            self.outcome.finding(&self.rig.wanted.property).and_then(|found| found.at);
        let fails_before_healing = violated_at.is_some_and(|at| at.0 < self.best.duration.0);

        // Try the first 16th and the first quarter of the run, if it fails early. A shorter run fails less often, but
        // more seeds fit into the same time.
        let mut candidates = Vec::new();
        if fails_before_healing {
            for share in [16, 4] {
                candidates.push((random.first_part(share), HUNT * share.min(8)));
            }
        }

        // Then try only every 32nd, 8th and 3rd operation.
        for step in [32, 8, 3] {
            let some: Vec<ScriptedOperation> = operations.iter().step_by(step).cloned().collect();
            candidates.push((Scenario { operations: Some(some), ..random.clone() }, HUNT));
        }

        // Take the first candidate that fails and is smaller after its reduction.
        for (candidate, seeds) in candidates {
            let before = self.checkpoint();
            let fails = self.keep_on_some_seed(candidate, seeds);
            if !fails {
                continue;
            }

            self.cut_time();
            self.write_messages();
            self.remove_large_parts();
            self.reduce_lists();

            if self.size() < before.size() {
                return;
            }
            self.restore(before);
        }
    }
}

/// The indexes of a list, if it is short.
fn few(count: usize) -> Range<usize> {
    0..if count > FEW { 0 } else { count }
}

/// Parts of a list, the smallest first: its end, its beginning, and samples from all of it.
fn parts<T: Clone>(list: &[T]) -> Vec<Vec<T>> {
    let mut parts = Vec::new();
    for share in [8, 2] {
        let size = list.len() / share;
        parts.push(list[list.len() - size..].to_vec());
        parts.push(list[..size].to_vec());
        parts.push(list.iter().skip(share - 1).step_by(share).cloned().collect());
    }
    parts.retain(|part| !part.is_empty());
    parts
}

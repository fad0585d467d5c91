//! Counts the faults that have occurred in the runs, and the states that these have reached.

use super::SummaryBuilder;
use sim_core::fault::FaultKind;
use sim_core::outcome::Outcome;
use sim_core::reach::event_name;
use sim_core::summary::{FaultSummary, Hunt};

impl SummaryBuilder {
    /// Counts the faults that have occurred in a run, and the states that it has reached.
    pub(super) fn add_coverage(&mut self, outcome: &Outcome) {
        for fault in &outcome.faults.no_effect {
            *self.no_effect_ids.entry(fault.id.to_string()).or_default() += 1;
        }
        for (kind, times) in outcome.faults.counts.iter() {
            let fault_counts = self.fault_counts.entry(kind).or_default();
            *fault_counts = (fault_counts.0 + times, fault_counts.1 + 1);
        }

        self.pairs.merge(&outcome.faults.pairs);

        let Some(reached) = &outcome.coverage else { return };
        for state in &reached.states {
            let first = self.states.entry(*state).or_insert(outcome.seed);
            *first = outcome.seed.min(*first);
        }
        for (from, to) in &reached.transitions {
            *self.transitions.entry(u16::from(*from) << 8 | u16::from(*to)).or_default() += 1;
        }
    }

    /// Whether a run that reached these coarse states reached one that no earlier run did.
    pub fn is_new(&self, states: &[u16]) -> bool {
        states.iter().any(|state| !self.states.contains_key(state))
    }

    /// Adds the faults that have occurred in the runs of another tally, and the states that these have reached.
    pub(super) fn merge_coverage(&mut self, other: &SummaryBuilder) {
        for (&kind, &(times, seeds)) in &other.fault_counts {
            let mine = self.fault_counts.entry(kind).or_default();
            *mine = (mine.0 + times, mine.1 + seeds);
        }
        for (id, seeds) in &other.no_effect_ids {
            *self.no_effect_ids.entry(id.clone()).or_default() += seeds;
        }
        self.pairs.merge(&other.pairs);

        for (&state, &theirs) in &other.states {
            let first = self.states.entry(state).or_insert(theirs);
            *first = theirs.min(*first);
        }
        for (&transition, seeds) in &other.transitions {
            *self.transitions.entry(transition).or_default() += seeds;
        }
    }

    pub(super) fn sum_up_faults(&self) -> Vec<FaultSummary> {
        self.fault_counts
            .iter()
            .map(|(&kind, &(times, seeds))| FaultSummary { kind, times, seeds })
            .collect()
    }

    /// What a search covered: the kinds of fault that were possible, and the states that were reached.
    pub fn hunted(&self, possible_faults: &[FaultKind]) -> Hunt {
        let never =
            possible_faults.iter().copied().filter(|kind| !self.fault_counts.contains_key(kind));
        let transitions = self.transitions.iter().map(|(transition, seeds)| {
            let [from, to] = transition.to_be_bytes().map(event_name);
            (from.to_owned(), to.to_owned(), *seeds)
        });
        Hunt {
            never: never.collect(),
            states: self.states.len() as u64,
            last_new: self.states.values().copied().max().unwrap_or(0),
            transitions: transitions.collect(),
            ..Hunt::default()
        }
    }
}

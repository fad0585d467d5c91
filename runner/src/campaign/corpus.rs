//! The inputs that a guided search keeps, and the states that their runs reached.

use super::mutate;
use crate::run::{Case, Runner};
use scenarios::format::Choices;
use serde::{Deserialize, Serialize};
use sim_core::fault::Plan;
use sim_core::outcome::Outcome;
use sim_core::random::{Rng, Stream, key};
use sim_core::reach::event_name;

/// Everything that a run depends on in addition to its scenario, as plain data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Input {
    /// The seed, which determines all random choices during the run.
    pub seed: u64,
    /// The number of nodes.
    pub nodes: u32,
    /// The values that were chosen for the keys of `[swarm]`.
    pub choices: Choices,
    /// The faults.
    pub plan: Plan,
}

impl Input {
    /// The input of a case.
    pub fn of(case: Case<'_>) -> Input {
        let Case { seed, nodes, choices, plan, .. } = case;
        Input { seed, nodes, choices, plan }
    }
}

/// An input whose run reached a new state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct CorpusEntry {
    /// The input.
    pub input: Input,
    /// The coarse states that its run reached.
    pub states: Vec<u16>,
}

/// The inputs that a range has kept so far, with the states that they reached.
pub(super) struct Corpus {
    kept: Vec<Parent>,
    /// The number of runs that reached each state.
    met: Vec<u32>,
    /// The number of runs that had an event of each kind.
    events: [u32; 256],
}

/// An input from which changed copies can be made.
struct Parent {
    input: Input,
    states: Vec<u16>,
    /// The kinds of event that its nodes had.
    events: Vec<u8>,
}

/// One of this many inputs is drawn from a seed instead of changed.
const FRESH: u64 = 4;
/// The number of candidates for a parent; the best one is taken.
const RIVALS: usize = 6;

impl Corpus {
    /// A corpus that starts with known inputs.
    pub(super) fn new(known: &[CorpusEntry]) -> Corpus {
        let kept = |CorpusEntry { input, states }: &CorpusEntry| Parent {
            input: input.clone(),
            states: states.clone(),
            events: Vec::new(),
        };
        Corpus { kept: known.iter().map(kept).collect(), met: vec![0; 1 << 16], events: [0; 256] }
    }

    /// The next input: usually a changed copy of a kept one, sometimes a new one from a seed.
    pub(super) fn next<'a>(&self, runner: &Runner<'a>, number: u64) -> Case<'a> {
        let mut rng = Rng::named(key(number, Stream::Search), 0);
        if self.kept.is_empty() || rng.below(FRESH) == 0 {
            return runner.case(number);
        }
        let parent = self.choose(&mut rng);
        let other = self.choose(&mut rng);
        let rare = self.rarest_event(parent);
        mutate::mutate(&parent.input, &other.input, rare, runner, number, &mut rng)
    }

    /// Draws some kept inputs and returns the one whose run reached most.
    fn choose(&self, rng: &mut Rng) -> &Parent {
        let mut best = &self.kept[rng.index(self.kept.len())];
        let mut max = self.worth(best);
        for _ in 1..RIVALS {
            let rival = &self.kept[rng.index(self.kept.len())];
            let worth = self.worth(rival);
            if worth > max {
                best = rival;
                max = worth;
            }
        }
        best
    }

    /// The value of a run: the number of states that it reached. States that few runs reach count more.
    fn worth(&self, parent: &Parent) -> u64 {
        let met = |state: &u16| u64::from(self.met[usize::from(*state)].max(1));
        parent.states.iter().map(|state| (1 << 16) / met(state)).sum()
    }

    /// The event of an input's nodes that the fewest runs had.
    fn rarest_event(&self, parent: &Parent) -> Option<&'static str> {
        let rarest = parent.events.iter().min_by_key(|event| self.events[usize::from(**event)]);
        rarest.map(|event| event_name(*event))
    }

    /// Records the states that a run reached. Returns its input if it reached one first.
    pub(super) fn take(&mut self, input: Input, outcome: &Outcome) -> Option<CorpusEntry> {
        let reached = outcome.coverage.as_ref()?;
        let mut is_first = false;
        for state in &reached.states {
            let met = &mut self.met[usize::from(*state)];
            is_first |= *met == 0;
            *met += 1;
        }

        let mut events: Vec<u8> = reached.transitions.iter().map(|(_, to)| *to).collect();
        events.sort_unstable();
        events.dedup();
        events.iter().for_each(|event| self.events[usize::from(*event)] += 1);

        let states = reached.states.clone();
        self.kept.push(Parent { input: input.clone(), states: states.clone(), events });
        is_first.then_some(CorpusEntry { input, states })
    }
}

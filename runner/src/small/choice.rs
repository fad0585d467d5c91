//! Chooses the small run that a report shows. The order in which runs end does not matter.

use crate::run::{Extras, Runner, TraceDetail};
use scenarios::format::Expect;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::small::{Ending, SmallRun};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The run is chosen among this many, with the lowest seeds.
const MAX: usize = 1_000;

/// The runs by seed.
#[derive(Default)]
pub(crate) struct Candidates(BTreeMap<u64, Candidate>);

struct Candidate {
    run: SmallRun,
    /// How many violations that the scenario expects did not occur, and how many faults had no effect.
    missing: (usize, usize),
}

impl Candidates {
    pub(crate) fn add(&mut self, outcome: &Outcome, expect: &Expect) {
        let Some(run) = outcome.details.small.clone() else { return };
        let holds = |name: &&String| {
            outcome.finding(name).is_none_or(|finding| finding.verdict != Verdict::Broken)
        };
        let missing = (expect.breaks.iter().filter(holds).count(), outcome.faults.no_effect.len());
        self.merge(Candidates([(run.seed, Candidate { run, missing })].into()));
    }

    pub(crate) fn merge(&mut self, other: Candidates) {
        self.0.extend(other.0);
        while self.0.len() > MAX {
            self.0.pop_last();
        }
    }

    /// The run that has failed. Otherwise, of the runs that do what the scenario describes, the first with the most
    /// frequent results and costs.
    pub(crate) fn choose(&self, runner: &Runner<'_>, failed: Option<u64>) -> Option<SmallRun> {
        let min = self.0.values().map(|candidate| candidate.missing).min()?;
        let fitting = self
            .0
            .values()
            .filter(|candidate| candidate.missing == min)
            .map(|candidate| &candidate.run);
        let usual = groups(groups(fitting, results).remove(0), costs)[0][0];
        let mut run = failed.map_or(Some(usual), |seed| Some(&self.0.get(&seed)?.run))?.clone();

        // The texts of states take time, so only this run gets them.
        let shown = runner.run(run.seed, Extras::traced(TraceDetail::States));
        run.states = shown.outcome.details.small.map(|again| again.states).unwrap_or_default();

        let is_given = runner.protocol().contract(runner.options()).given_nodes.is_some();
        run.endings =
            self.endings(if is_given && run.operations.is_empty() { winners } else { results });
        if !run.operations.is_empty() && run.elections.iter().any(|election| !election.is_start_up)
        {
            run.winners = self.endings(winner);
        }
        Some(run)
    }

    fn endings(&self, results: fn(&SmallRun) -> Vec<String>) -> Vec<Ending> {
        let mut all = Vec::new();
        for group in groups(self.0.values().map(|candidate| &candidate.run), results) {
            let mut ending = Ending::default();
            ending.results = results(group[0]);
            ending.runs = group.len() as u64;
            ending.seed = group[0].seed;
            all.push(ending);
        }
        all
    }
}

/// The runs with equal keys, the largest group first.
fn groups<'a, K: Ord>(
    runs: impl IntoIterator<Item = &'a SmallRun>,
    key: fn(&SmallRun) -> K,
) -> Vec<Vec<&'a SmallRun>> {
    let mut groups = BTreeMap::<K, Vec<&SmallRun>>::new();
    runs.into_iter().for_each(|run| groups.entry(key(run)).or_default().push(run));
    let mut groups = Vec::from_iter(groups.into_values());
    groups.sort_by_key(|group| Reverse(group.len()));
    groups
}

fn winner(run: &SmallRun) -> Vec<String> {
    let last = run.elections.last().and_then(|election| election.winners.last());
    vec![last.map_or("no new leader".into(), |node| format!("{node} wins"))]
}

/// Only the first of them has won with the state that the scenario gives.
fn winners(run: &SmallRun) -> Vec<String> {
    let all = Vec::from_iter(run.elections.iter().flat_map(|election| election.winners.clone()));
    if all.is_empty() { winner(run) } else { vec![all.join(" wins, and then ") + " wins"] }
}

fn results(run: &SmallRun) -> Vec<String> {
    if run.operations.is_empty() {
        return winner(run);
    }
    let mut answers = Vec::new();
    for operation in &run.operations {
        answers.push(match (&operation.answer, operation.steps.last()) {
            (Some(answer), _) => format!("{} {answer}", operation.id),
            (None, Some(last)) => format!("{} no answer ({last})", operation.id),
            (None, None) => format!("{} no answer", operation.id),
        });
    }
    answers.sort();
    answers
}

fn costs(run: &SmallRun) -> Vec<(u64, u64, u64)> {
    let operations = run
        .operations
        .iter()
        .map(|operation| (operation.messages, operation.syncs, operation.delays.unwrap_or(0)));
    operations
        .chain(run.elections.iter().rev().map(|election| (election.messages, election.syncs, 0)))
        .collect()
}

//! What real servers take from the shipped model of their algorithm.

use super::RunState;
use crate::server::spec::patterns::Statement;
use crate::workload::facts::{Algorithm, Facts, Work};
use common::run::are_quorums;
use common::{Job, Textbook};
use sim_core::outcome::Notes;
use sim_core::{CompactSort, NodeId, Settings};

pub struct Model {
    pub algorithm: Algorithm,
    pub promises: Vec<&'static str>,
    /// How many nodes may be down, by the number of members.
    pub tolerated: Vec<usize>,
}

impl Model {
    pub fn new(algorithm: Algorithm, job: &Job<'_>) -> Result<Model, String> {
        let Some(entry) = Textbook::of(job.options) else {
            return Err(format!(
                "this build of splitbrain has no built-in protocol `{}`; remove `algorithm`",
                algorithm.name()
            ));
        };
        let options = &entry.default_options();

        let mut tolerated = vec![0; job.settings.nodes as usize + 1];
        for nodes in (1..=job.settings.nodes).filter(|nodes| entry.sizes().contains(nodes)) {
            let settings = Settings { nodes, clients: 0, ..Settings::default() };
            let question = Job { options, settings, clients: None, ..job.clone() };
            let smaller = (1..nodes).map(|live| Vec::from_iter((0..live).map(NodeId))).collect();
            let answers = are_quorums(entry, &question, smaller).unwrap_or_default();
            tolerated[nodes as usize] = answers.iter().filter(|is_quorum| **is_quorum).count();
        }

        let promises = entry.promises(options).iter().map(|promise| promise.property).collect();
        Ok(Model { algorithm, promises, tolerated })
    }
}

fn numbers_in(text: &str) -> Vec<u64> {
    text.split(|letter: char| !letter.is_ascii_digit()).flat_map(str::parse).collect()
}

impl RunState {
    /// The members from the lowest to the highest. All numbers that tell them apart must give the same order.
    pub(super) fn ranking(&self, members: &[NodeId]) -> Vec<NodeId> {
        let numbers = |node: &NodeId| match self.settings.ids.get(node.index()) {
            Some(id) if numbers_in(id).is_empty() => vec![node.0.into()],
            Some(id) => numbers_in(id),
            None => numbers_in(&self.command_of(*node)),
        };

        let mut ranking = Vec::new();
        for column in 0..members.iter().map(|node| numbers(node).len()).min().unwrap_or(0) {
            let mut order = members.to_vec();
            order.compact_sort_by_key(|node| numbers(node)[column]);
            if order.windows(2).any(|pair| numbers(&pair[0])[column] == numbers(&pair[1])[column]) {
                continue;
            }
            if !ranking.is_empty() && ranking != order {
                return Vec::new();
            }
            ranking = order;
        }
        ranking
    }

    /// Notes which promises of the algorithm no run of this scenario checks. Only a verbose report names them.
    pub(super) fn note_unchecked_promises(&self, facts: &Facts, notes: &mut Notes) {
        let terms = &facts.terms;
        let Some(name) = terms.algorithm.map(Algorithm::name) else {
            if self.settings.has_terminals && self.set_up.has_terms {
                let note = "only general promises were checked; to check those of an algorithm too, name it in \
                            [server], such as algorithm = \"raft\"";
                notes.add(note, None);
            }
            return;
        };

        let mut count = 0;
        for promise in terms.promises.iter().filter(|promise| !self.can_show(promise, facts)) {
            notes.add_unchecked_promise(promise);
            count += 1;
        }
        if count == 0 {
            return;
        }

        let lacks_ids = terms.promises.contains(&"highest-leads") && terms.ranking.is_empty();
        let hint = if lacks_ids { ". To check `highest-leads`, set `ids` in [server]" } else { "" };
        let promises = if count == 1 { "promise" } else { "promises" };
        let note = format!(
            "the log lines do not show enough to check {count} further {promises} of {name}; --verbose names them{hint}"
        );
        notes.add(&note, None);
    }

    /// Whether the check of this promise has anything to judge, given the patterns and the run without faults.
    fn can_show(&self, promise: &str, facts: &Facts) -> bool {
        let terms = &facts.terms;
        let baseline = &terms.baseline;
        let has_facts = facts.leaders.has_facts;
        let has_roles = facts.leaders.is_promised() && self.has_any_pattern(&Statement::ROLES);
        let elects = has_roles || has_facts;
        let is_ranked = elects && !terms.ranking.is_empty();
        let concludes = baseline.commits + baseline.aborts > 0;
        let works = terms.work != Work::Nothing && !baseline.deciders.is_empty();
        let keeps_working = works && !terms.has_one_transaction;

        match promise {
            // These promises are about elections.
            "election-safety" => has_facts || self.captures(Statement::Leads, "epoch"),
            "leader-again" | "leaders-agree" => elects,
            "highest-leads" => is_ranked,
            "no-lower-leader" | "one-leader" => {
                is_ranked && (has_facts || self.captures(Statement::Follows, "leader"))
            }

            // These are about consensus and its log.
            "agreement" | "state-machine-safety" | "integrity" => baseline.slots > 0,
            "validity" => baseline.decides_typed_values,
            "exactly-once" => baseline.decides_typed_values && self.has_pattern(Statement::Applies),
            "prefix-execution" | "execution-order" => self.has_pattern(Statement::Applies),
            "catch-up" => !baseline.learners.is_empty(),
            "live-again" => terms.has_clients || keeps_working,
            "linearizable" => terms.has_clients,

            // These are about transactions and sagas.
            "outcomes-agree" | "outcome-stands" => concludes,
            "commit-needs-every-yes" | "all-end" => !baseline.voters.is_empty(),
            "sagas-end" => self.has_any_pattern(&[Statement::Begins, Statement::Does]),
            "saga-atomicity" | "steps-once" | "undo-what-was-done" | "reverse-order" => {
                self.has_pattern(Statement::Does)
            }
            _ => false,
        }
    }
}

//! What real servers take from the built-in model of their algorithm.
//!
//! The promises, the faults and the quorum come from there. A promise without a finding is reported as not observable.

use super::RunState;
use crate::server::spec::options::Options;
use crate::server::spec::patterns::Statement;
use crate::workload::facts::Algorithm;
use harness::Job;
use sim_core::outcome::Outcome;
use sim_core::{NodeId, Settings};

/// The most entries of a list of nodes in a sentence.
const LISTED: usize = 12;

pub(crate) struct Model {
    pub algorithm: Algorithm,
    pub promises: Vec<&'static str>,
    /// How many nodes may be down, by the number of members.
    pub tolerated: Vec<usize>,
}

impl Model {
    pub(crate) fn new(algorithm: Algorithm, job: &Job<'_>) -> Result<Model, String> {
        let Some(protocol) = job.options.get::<Options>().model.0 else {
            return Err(format!(
                "this build of splitbrain has no built-in protocol `{}`; remove `algorithm`",
                algorithm.name()
            ));
        };
        let options = &protocol.format().default_options();

        let mut tolerated = vec![0; job.settings.nodes as usize + 1];
        for nodes in (1..=job.settings.nodes).filter(|nodes| protocol.info().sizes.contains(nodes))
        {
            let settings = Settings { nodes, clients: 0, ..Settings::default() };
            let question = Job::new(options, settings, job.seed);
            let smaller: Vec<_> =
                (1..nodes).map(|live| Vec::from_iter((0..live).map(NodeId))).collect();
            let answers = protocol.quorums(&question, &smaller).unwrap_or_default();
            tolerated[nodes as usize] = answers.iter().filter(|is_quorum| **is_quorum).count();
        }

        let promises =
            protocol.contract(options).promises().iter().map(|promise| promise.property).collect();
        Ok(Model { algorithm, promises, tolerated })
    }
}

/// Lists nodes with this text between them. A long list keeps only its ends.
pub(super) fn list_nodes(nodes: &[NodeId], separator: &str) -> String {
    let mut names = Vec::from_iter(nodes.iter().map(NodeId::to_string));
    if names.len() > LISTED {
        names.splice(LISTED - 2..names.len() - 1, ["…".to_owned()]);
    }
    names.join(separator)
}

impl RunState {
    /// Records for each promise of the algorithm whether this run has a finding for it. Reports list the others as not
    /// observable, so no promise can vanish.
    pub(super) fn account_for_promises(&self, outcome: &mut Outcome) {
        let terms = &self.run.facts.terms;
        let Some(algorithm) = terms.algorithm else { return };
        for &promise in &terms.promises {
            let mut properties = self.properties_that_check(promise).into_iter();
            let has_finding = properties.any(|property| outcome.finding(property).is_some());
            outcome.notes.add_promise(algorithm.name(), promise, has_finding);
        }
    }

    /// The properties of programs that check a promise of a built-in protocol. Most have the same name.
    fn properties_that_check(&self, promise: &'static str) -> Vec<&'static str> {
        let has_clients = self.run.facts.terms.has_clients;
        match promise {
            "election-safety" => vec!["single-leader"],
            "leaders-agree" => vec!["leader-again"],
            "state-machine-safety" | "integrity" => vec!["agreement"],
            "prefix-execution" | "execution-order" if self.has_pattern(Statement::Applies) => {
                vec!["agreement"]
            }
            "exactly-once" => vec!["applied-once"],
            "live-again" if has_clients => vec!["live-again", "writes-again"],
            "live-again" => vec!["decides-again", "commits-again"],
            same => vec![same],
        }
    }
}

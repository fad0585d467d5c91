//! Log lines leave some things open, such as which node a name means. The checks then work with the likeliest answer.
//! If a violation may come from a wrong one, this module turns it into a question for the user.
//!
//! A guess never removes a promise, and never makes a violation. `tests/programs/algorithms/laws.rs` tests both for all
//! algorithms.

use super::RunState;
use crate::workload::facts::{Algorithm, Topic, Work};
use sim_core::NodeId;
use sim_core::judge::{Check, Source};
use sim_core::outcome::{Finding, Outcome, Verdict};

const OF_ELECTIONS: [&str; 4] = ["leader-again", "one-leader", "no-lower-leader", "highest-leads"];
const SEVERAL: &str = "the nodes seem to run several transactions, and no log pattern names them. Add \
                       {transaction} to the patterns, or let `begins` capture it";

/// Something that the checks of some properties have assumed.
pub(super) struct Guess<'a> {
    pub name: &'a str,
    pub properties: &'a [&'a str],
    /// Why it may be wrong, and what the user can write to settle it.
    pub doubt: &'a str,
}

impl Guess<'_> {
    /// Marks each violation of its properties as not judged. One of a promise also keeps the verdict from HOLDS.
    pub(crate) fn withdraw_violations(&self, outcome: &mut Outcome) {
        for finding in &mut outcome.findings {
            if finding.verdict != Verdict::Broken || !self.properties.contains(&&*finding.property)
            {
                continue;
            }
            if finding.promised && outcome.untested.iter().all(|check| check.name != self.name) {
                let (seed, property) = (outcome.seed, &finding.property);
                let why = format!("in seed {seed}, {property} seems violated, but {}", self.doubt);
                outcome.untested.push(Check::open(Source::Runs, self.name, &why));
            }

            finding
                .withdraw(format!("its violation may come from a wrong guess about {}", self.name));
        }
    }
}

impl RunState {
    pub(super) fn doubt_guesses(&self, outcome: &mut Outcome) {
        self.doubt_names(outcome);
        self.doubt_order(outcome);
        self.doubt_single_decision(outcome);
        self.doubt_transactions(outcome);
        self.doubt_set_up(outcome);
    }

    fn doubt_names(&self, outcome: &mut Outcome) {
        let terms = &self.run.facts.terms;
        let was_named =
            |node: &&NodeId| terms.baseline.names.iter().any(|(named, _)| named == *node);
        let nameless_highest = terms.ranking.last().filter(|node| !was_named(node)).copied();
        let Some((name, guessed, other)) = self.evidence.names.ambiguous(nameless_highest) else {
            return;
        };
        let doubt = &format!(
            "the leader `{name}` may be {other} instead of {guessed}. List the name of each node in `ids` in [server]"
        );
        Guess { name: "the names of the nodes", properties: &OF_ELECTIONS, doubt }
            .withdraw_violations(outcome);
    }

    /// A pattern without `{slot}` takes all lines for one decision.
    fn doubt_single_decision(&self, outcome: &mut Outcome) {
        let terms = &self.run.facts.terms;
        if terms.has_one_decision && terms.algorithm.is_some_and(Algorithm::has_log) {
            let doubt = "`decides` has no {slot}, so all its lines count as one decision. Add {slot}, or use `applies`";
            Guess { name: "the slots", properties: &["agreement"], doubt }
                .withdraw_violations(outcome);
        }
    }

    /// Withdraws each violation whose own transaction may have got the wrong lines.
    fn doubt_transactions(&self, outcome: &mut Outcome) {
        let name = "the transactions";
        let facts = &self.run.facts;
        for Finding { property, .. } in outcome.findings.clone() {
            // That nothing commits any more does not depend on any name.
            if property != "commits-again"
                && let Some(Topic::Transaction(transaction)) = facts.topic_of(&property)
                && let Some(doubt) = &self.doubt_about(&transaction, &property)
            {
                Guess { name, properties: &[&property], doubt }.withdraw_violations(outcome);
            }
        }

        // The outcome of one transaction can also hide that another one has none.
        let is_open = outcome.untested.iter().any(|check| check.name == name);
        if facts.terms.has_one_transaction && facts.terms.baseline.has_repeated_outcomes && !is_open
        {
            outcome.untested.push(Check::open(Source::Runs, name, SEVERAL));
        }
    }

    /// Says why the lines about a transaction may not show a true violation of this property, and what to write.
    fn doubt_about(&self, transaction: &str, property: &str) -> Option<String> {
        let terms = &self.run.facts.terms;
        let has_requests = terms.work != Work::Nothing || terms.has_clients;
        let has_repeated =
            terms.baseline.has_repeated_outcomes || self.evidence.statements.has_repeated_start;
        if terms.has_one_transaction && (has_requests || has_repeated) {
            return Some(SEVERAL.into());
        }
        if let Some((node, statement)) = self.evidence.statements.doubts.get(transaction) {
            let key = statement.key();
            return Some(format!(
                "a line of {node} that matches `{key}` may belong to another transaction. Add {{transaction}} to \
                 `{key}`, or send one request at a time"
            ));
        }

        let needs_equal_names = ["undo-what-was-done", "sagas-end"].contains(&property);
        let names = self.run.facts.unknown_step(transaction).filter(|_| needs_equal_names)?;
        Some(format!(
            "{names}. Let both patterns capture the same text for a step, if need be with (?P<step>…)"
        ))
    }
}

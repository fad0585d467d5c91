//! Log lines leave some things open, such as which node a name means. The checks then work with the likeliest answer.
//! If a violation may come from a wrong one, this module turns it into a question for the user.

use super::RunState;
use crate::workload::facts::{Algorithm, Work};
use sim_core::judge::{Claim, Source};
use sim_core::outcome::{Outcome, Verdict};

const OF_ELECTIONS: [&str; 4] = ["leader-again", "one-leader", "no-lower-leader", "highest-leads"];
const OF_TRANSACTIONS: [&str; 9] = [
    "outcomes-agree",
    "outcome-stands",
    "commit-needs-every-yes",
    "all-end",
    "saga-atomicity",
    "steps-once",
    "undo-what-was-done",
    "reverse-order",
    "sagas-end",
];

/// Something that the checks of some properties have assumed.
pub(super) struct Guess<'a> {
    pub name: &'a str,
    pub properties: &'a [&'a str],
    /// Why it may be wrong, and what the user can write to settle it.
    pub doubt: &'a str,
}

impl Guess<'_> {
    /// Marks each violation of its properties as not judged. One of a promise also keeps the verdict from HOLDS.
    pub fn withdraw_violations(&self, outcome: &mut Outcome) {
        for finding in &mut outcome.findings {
            if finding.verdict != Verdict::Broken || !self.properties.contains(&&*finding.property)
            {
                continue;
            }
            if finding.promised && outcome.open_claims.iter().all(|claim| claim.name != self.name) {
                let (seed, property) = (outcome.seed, &finding.property);
                let why = format!("in seed {seed}, {property} seems violated, but {}", self.doubt);
                outcome.open_claims.push(Claim::open(Source::Runs, self.name, &why));
            }

            finding.verdict = Verdict::NotJudged;
            finding.why = format!("its violation may come from a wrong guess about {}", self.name);
            (finding.at, finding.step) = (None, None);
        }
    }
}

impl RunState {
    pub(super) fn doubt_guesses(&self, outcome: &mut Outcome) {
        self.doubt_names(outcome);
        self.doubt_order(outcome);
        self.doubt_single_result(outcome);
        self.doubt_votes(outcome);
    }

    fn doubt_names(&self, outcome: &mut Outcome) {
        let Some((name, guessed, other)) = self.evidence.names.ambiguous() else { return };
        let doubt = &format!(
            "the leader `{name}` may be {other} instead of {guessed}. List the name of each node in `ids` in [server]"
        );
        Guess { name: "the names of the nodes", properties: &OF_ELECTIONS, doubt }
            .withdraw_violations(outcome);
    }

    /// Patterns without `{transaction}` or `{slot}` take all lines for one transaction or one decision.
    fn doubt_single_result(&self, outcome: &mut Outcome) {
        let terms = &self.run.facts.terms;
        if terms.has_one_decision && terms.algorithm.is_some_and(Algorithm::has_log) {
            let doubt = "`decides` has no {slot}, so all its lines count as one decision. Add {slot}, or use `applies`";
            Guess { name: "the slots", properties: &["agreement"], doubt }
                .withdraw_violations(outcome);
        }

        let has_requests = terms.work != Work::Nothing || terms.has_clients;
        if terms.has_one_transaction && (has_requests || terms.baseline.has_repeated_outcomes) {
            let name = "the transactions";
            let doubt = "the nodes seem to run several transactions, and no log pattern names them. Add \
                         {transaction} or `begins`, or send only one request";
            Guess { name, properties: &OF_TRANSACTIONS, doubt }.withdraw_violations(outcome);

            // The outcome of one transaction can also hide that another one has none.
            let is_open = outcome.open_claims.iter().any(|claim| claim.name == name);
            if has_requests && terms.baseline.has_repeated_outcomes && !is_open {
                outcome.open_claims.push(Claim::open(Source::Runs, name, doubt));
            }
        }
    }

    fn doubt_votes(&self, outcome: &mut Outcome) {
        let Some(node) = self.evidence.statements.unplaced_voter else { return };
        let doubt = &format!(
            "{node} logged a vote without naming a new transaction first. Add {{transaction}} to `votes`, or let \
             `begins` match each request"
        );
        Guess { name: "the votes", properties: &["commit-needs-every-yes"], doubt }
            .withdraw_violations(outcome);
    }
}

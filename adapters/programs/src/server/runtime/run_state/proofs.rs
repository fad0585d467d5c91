//! A missing log line is a violation only if its pattern is right. This module decides whether that is proved.
//!
//! The run itself or the run without faults usually proves a pattern. Otherwise the other seeds of the command are
//! asked (`other_seeds` of the job), because some lines appear only under faults. Without a proof, it is not judged.

use super::RunState;
use super::guesses::Guess;
use crate::server::runtime::fault_free_run::Question;
use crate::server::spec::options::Options;
use crate::server::spec::patterns::Statement;
use crate::workload::facts::Facts;
use sim_core::outcome::{Finding, Outcome, Verdict};

/// Adds to `proved-patterns` all that other seeds have proved for this outcome.
pub(crate) fn add_proofs(written: &mut Options, outcome: &Outcome) {
    for (question, _) in outcome.program.fault_free_runs.iter().filter(|(_, answer)| *answer) {
        for key in Question::patterns_in(question) {
            if !written.proved_patterns.iter().any(|known| known == key) {
                written.proved_patterns.push(key.to_owned());
            }
        }
    }
}

fn is_violation(finding: &Finding) -> bool {
    finding.promised && finding.verdict == Verdict::Broken
}

impl RunState {
    /// The patterns among these that have matched neither in this run nor without faults, unless the scenario vouches
    /// for them.
    fn unproved(&self, statements: &[Statement], facts: &Facts) -> Vec<&'static str> {
        let mut keys = Vec::new();
        for statement in statements {
            let key = statement.key();
            let is_listed = self.settings.proved_patterns.iter().any(|listed| listed == key);
            if self.lacks_lines(&[*statement], facts) && !is_listed {
                keys.push(key);
            }
        }
        keys
    }

    /// Whether these patterns are known to match in other seeds.
    fn are_proved(&self, keys: Vec<&'static str>) -> bool {
        keys.is_empty() || self.fault_free_run.knows(&Question::Match(keys)) == Some(true)
    }

    /// Whether the nodes are known to elect a leader in other seeds, although they have not logged one so far.
    pub(super) fn elects_in_other_seeds(&self, facts: &Facts) -> bool {
        self.missing_work(facts) == Some("leader")
            && self.are_proved(self.unproved(&Statement::ROLES, facts))
    }

    /// The patterns whose missing lines make up the violation of this property. None if it rests on lines that exist.
    fn patterns_behind(&self, property: &str) -> Option<&'static [Statement]> {
        let facts = &self.run.facts;
        Some(match (property, facts.transactions.first_doubt()) {
            ("leader-again" | "highest-leads", _) => &Statement::ROLES,
            ("commit-needs-every-yes", _) if !facts.terms.participants.is_empty() => {
                &[Statement::Votes]
            }
            ("saga-atomicity" | "undo-what-was-done", _) => &[Statement::Does],
            ("sagas-end", _) => &[Statement::Commits, Statement::Aborts, Statement::Undoes],
            ("all-end", Some((node, since, false)))
                if self.evidence.statements.has_other_line(Some(node), since) =>
            {
                &Statement::OUTCOMES
            }
            _ => return None,
        })
    }

    /// The patterns that need a proof before a violation of this property counts.
    fn doubtful_patterns(&self, property: &str) -> Vec<&'static str> {
        // If each line has matched a pattern, none is mistyped.
        let has_other_lines = self.evidence.statements.has_other_line(None, Default::default());
        match self.patterns_behind(property) {
            Some(statements) if has_other_lines => self.unproved(statements, &self.run.facts),
            _ => Vec::new(),
        }
    }

    /// Asks the other seeds for each proof that the verdict on this run needs. The run then starts again.
    pub(super) fn ask_for_proofs(&mut self, outcome: &Outcome) {
        let facts = &self.run.facts;
        if self.evidence.given_up.is_some() || self.isolation(&self.run).is_some() {
            return;
        }

        let violations = outcome.findings.iter().filter(|finding| is_violation(finding));
        let mut wanted =
            Vec::from_iter(violations.map(|finding| self.doubtful_patterns(&finding.property)));
        if self.missing_work(facts) == Some("leader") && self.set_up.has_terms {
            wanted.push(self.unproved(&Statement::ROLES, facts));
        }

        for keys in wanted.into_iter().filter(|keys| !keys.is_empty()) {
            let question = Question::Match(keys);
            if self.settings.has_other_seeds || self.fault_free_run.knows(&question).is_some() {
                self.fault_free_run.ask(question);
            }
        }
    }

    /// Withdraws each violation that a mistake in the set-up could explain.
    pub(super) fn doubt_set_up(&self, outcome: &mut Outcome) {
        for finding in outcome.findings.clone().into_iter().filter(is_violation) {
            let keys = self.doubtful_patterns(&finding.property);
            let doubt = &match self.isolation(&self.run) {
                _ if self.patterns_behind(&finding.property).is_none() => continue,
                Some(why) => why,
                None if self.are_proved(keys.clone()) => continue,
                None => format!(
                    "no line has matched `{}`. Correct the pattern, or if it is right, write proved-patterns = \
                     {keys:?} in [server]",
                    keys.join("` and `")
                ),
            };
            Guess { name: "the set-up", properties: &[&finding.property], doubt }
                .withdraw_violations(outcome);
        }
    }
}

//! The checks that stay open if the nodes have run, but a check of their algorithm could not have failed.
//!
//! Any seed can meet a check of `Source::Evidence`. One of `Source::Runs` means that a run has shown a sign of a bug,
//! which other runs cannot take back, so it needs an answer from the user.
//!
//! Missing evidence never takes back a violation.

use super::RunState;
use crate::json::quoted;
use crate::server::spec::patterns::Statement;
use crate::server::spec::terminals::When;
use crate::workload::facts::{self, Algorithm, Facts, Standing};
use checkers::properties::{CATCH_UP, HIGHEST_LEADS, LEADER_AGAIN};
use sim_core::VecMap;
use sim_core::judge::{Check, Source};
use sim_core::outcome::{Notes, Outcome, Verdict};

const THE_ALGORITHM: &str = "the algorithm";
const STALL: &str = "the work goes on";
const EACH_TAKES_PART: &str = "each participant takes part";

fn open(name: &str, why: &str, seen: Vec<String>) -> Check {
    let mut check = Check::open(Source::Evidence, name, why);
    check.seen = seen;
    check
}

fn open_in(seed: u64, name: &str, why: &str) -> Check {
    Check::open(Source::Runs, name, &format!("in seed {seed}, {why}"))
}

/// Whether a run only lists the lines of its nodes. It has no result that a second run should confirm.
pub(crate) fn is_first_look(outcome: &Outcome) -> bool {
    outcome.verdict() < Verdict::Unknown
        && outcome.untested.iter().any(|check| check.name == THE_ALGORITHM)
}

impl RunState {
    /// Adds the checks that this run leaves open, and notes on likely mistakes in the scenario.
    pub(super) fn add_untested(&self, outcome: &mut Outcome) {
        self.doubt_guesses(outcome);
        self.add_notes(outcome);

        let has_failed = outcome.verdict() >= Verdict::Unknown;
        let has_facts = outcome.findings.iter().any(|finding| facts::decide(&finding.property));
        let has_rules =
            outcome.findings.iter().any(|it| it.rule.is_some() && it.property != "drivers");
        let has_other_checks = has_rules || !self.settings.roles.clients.is_empty();

        // The set-up must be proved, and something must check the algorithm.
        let mut checks = self.unproved_set_up(has_other_checks, outcome.seed);
        let is_algorithm = self.settings.has_terminals || self.settings.model.is_some();
        let is_checked = has_other_checks || has_facts || self.patterns().next().is_some();
        if is_algorithm && !is_checked {
            let [one, other] = match self.settings.model.as_ref().map(|model| model.algorithm) {
                Some(Algorithm::TwoPhaseCommit) => ["votes", "commits"],
                Some(Algorithm::Saga) => ["does", "commits"],
                Some(Algorithm::Bully | Algorithm::Ring) => ["leads", "follows"],
                Some(Algorithm::Paxos | Algorithm::Pbft) => ["decides", "applies"],
                _ => ["leads", "decides"],
            };
            let why = &format!(
                "nothing checks it yet; add a log pattern such as `{one}` or `{other}` to [server], or a final test"
            );
            let seen = [self.open_ports(), self.evidence.statements.list()].concat();
            checks.push(open(THE_ALGORITHM, why, seen));
        }

        // A run that has not failed is evidence only if its checks could have failed.
        if !has_failed {
            checks.extend(self.questions(outcome));
            if !has_other_checks {
                checks.extend(self.weak_election());
                checks.extend(self.weak_agreement());
                checks.extend(self.weak_votes());
            }
            if !has_other_checks || self.run.facts.last_result.is_some() {
                checks.extend(self.untested_faults());
            }
        }

        // A commit without a participant's line may lack its vote.
        if checks.iter().any(|check| check.name == EACH_TAKES_PART) {
            for finding in &mut outcome.findings {
                if finding.property == "commit-needs-every-yes" && finding.verdict == Verdict::Holds
                {
                    finding.verdict = Verdict::NotJudged;
                    finding.reason =
                        "the log lines do not show whether each participant has voted".into();
                }
            }
        }
        outcome.untested.append(&mut checks);
    }

    /// Lists the open checks about the set-up: that the nodes meet, each pattern matches, and work gets done.
    fn unproved_set_up(&self, has_other_checks: bool, seed: u64) -> Vec<Check> {
        let mut checks = Vec::from_iter(self.single_machine());
        checks.extend(self.unanswered_prompts());
        if let Some(why) = self.isolation(&self.run) {
            checks.push(open("the nodes reach each other", &why, self.open_ports()));
        }

        // Report each pattern that never matches, with similar lines that help to correct it.
        for pattern in self.patterns() {
            // Beside clients or tests, `follows` checks nothing, and only keeps the target `leader` current.
            let is_optional = pattern.statement == Statement::Follows
                && has_other_checks
                && !self.settings.has_terminals;
            if is_optional || !self.lacks_lines(&[pattern.statement], &self.run.facts) {
                continue;
            }
            let name = format!("the pattern `{}`", pattern.statement.key());
            if checks.iter().any(|known| known.name == name) {
                continue;
            }

            let why = match pattern.statement {
                Statement::Refuses => "no log line matched it; remove it if no node ever votes no",
                _ => "no log line matched it",
            };
            checks.push(open(&name, why, self.evidence.statements.similar(pattern)));
        }

        if let Some(work) = self.missing_work(&self.run.facts) {
            checks.push(open_in(
                seed,
                "work gets done",
                &format!("the log lines showed no {work}"),
            ));
        }
        checks
    }

    /// Lists an open check for each `after` of `typing` that has matched at no node, so that its line was never typed.
    fn unanswered_prompts(&self) -> Vec<Check> {
        let mut is_typed = VecMap::new();
        for (role, past) in self.settings.roles.nodes.iter().zip(&self.nodes) {
            for (index, typed) in role.typed.iter().enumerate() {
                if let When::After(pattern) = &typed.when {
                    *is_typed.entry(pattern.as_str()).or_default() |=
                        past.typed.contains_key(&index);
                }
            }
        }
        is_typed.retain(|_, is_typed: &mut bool| !*is_typed);

        let why = "no output matched its `after`, so its line was never typed";
        let check = |after| {
            open(&format!("`typing` after {}", quoted(after)), why, self.evidence.statements.list())
        };
        is_typed.keys().map(|after| check(after)).collect()
    }

    /// Lists an open check for each thing in this run that is a bug in some programs, and right in others.
    fn questions(&self, outcome: &Outcome) -> Vec<Check> {
        let facts = &self.run.facts;
        let is_promised = |name| outcome.finding(name).is_some_and(|finding| finding.promised);
        let mut checks = Vec::new();

        // Ask about a promise of progress that is neither met nor clearly violated. A saga may wait for a node that is
        // down.
        for (property, standing) in &facts.progress.standings {
            let is_excused = *property == "sagas-end" && !self.run.is_whole;
            match standing {
                _ if !is_promised(property) || is_excused => {}
                Standing::Unclear(why) => checks.push(open(property, why, Vec::new())),
                Standing::Suspicious(why) => checks.push(open_in(outcome.seed, STALL, why)),
                Standing::Unasked => {
                    let why = "the requests ended before the faults did; keep sending them until the run ends";
                    checks.push(open("work after the faults", why, Vec::new()));
                }
                Standing::Met | Standing::Late(_) | Standing::Untested(_) => {}
            }
        }

        // Ask about a pattern that captures only the start of values which differ later.
        let lines = facts.decisions.cut_values();
        if !lines.is_empty() {
            let why = "two log lines differ only after the word that {value} captures, so different values may look \
                       equal. Capture more with (?P<value>.*), or add the text that follows the value to the \
                       pattern";
            let mut check = open_in(outcome.seed, "whole values agree", why);
            check.seen = lines.to_vec();
            checks.push(check);
        }

        checks.extend(self.find_absent_participant(outcome.seed));
        checks
    }

    /// Returns an open check if a transaction has ended without a line from one of its participants.
    fn find_absent_participant(&self, seed: u64) -> Option<Check> {
        let Facts { transactions, terms, incarnations, .. } = &self.run.facts;
        let nodes = terms.usual_participants();
        let unknown =
            if self.run.is_whole { transactions.unknown_commit(nodes, terms) } else { None };
        let has_patterns = self.has_any_pattern(&[Statement::Votes, Statement::Does]);
        let absence =
            transactions.absence(nodes, terms, incarnations).or(unknown).filter(|_| has_patterns);
        let mut why = absence.or(transactions.doubtful_vote(nodes, incarnations))?;
        if terms.participants.is_empty() {
            why += ". List the nodes that each transaction needs in `participants`";
        }
        Some(open_in(seed, EACH_TAKES_PART, &why))
    }

    /// Adds notes on what the checks have left out, and on mistakes in the scenario that may explain a violation.
    fn add_notes(&self, outcome: &mut Outcome) {
        let facts = &self.run.facts;
        if self.evidence.given_up.is_none() {
            self.account_for_promises(outcome);
            self.report_set_up(&mut outcome.notes);
        }
        if outcome.verdict() < Verdict::Unknown {
            self.note_unchecked_algorithm(&mut outcome.notes);
        }

        // Name the twins, which are nodes with the same command as others, that do not print the same lines.
        let baseline = &facts.terms.baseline;
        let electors = facts.leaders.unsharded_electors();
        for node in self.with_twins(&baseline.electors, baseline) {
            if facts.leaders.are_named() && !electors.contains(&node) {
                let note = "never logged who the leader is. That is a violation only if you set `algorithm` in \
                            [server]";
                outcome.notes.add(note, [node.to_string()]);
            }
        }
        for node in self.with_twins(&baseline.learners, baseline) {
            if !baseline.learners.contains(&node) {
                let note = "did not log every decision even in the fault-free run, so the check `catch-up` skips it";
                outcome.notes.add(note, [node.to_string()]);

                // The promise is about every live node, so the others cannot show that it has held.
                for finding in &mut outcome.findings {
                    if finding.property == CATCH_UP.name && finding.verdict == Verdict::Holds {
                        finding.verdict = Verdict::NotJudged;
                        finding.reason =
                            format!("{node} misses decisions even without faults").into();
                    }
                }
            }
        }
        if self.evidence.statements.slots.are_names {
            let note = "{slot} captured something that does not look like a log index. If it is the id of a \
                        request, use `applies` instead of `decides` to check the order";
            outcome.notes.add(note, None);
        }

        self.note_possible_mistakes(outcome);
    }

    /// Says what to write so that more of the algorithm is checked.
    fn note_unchecked_algorithm(&self, notes: &mut Notes) {
        let terms = &self.run.facts.terms;
        if terms.algorithm.is_none() && self.settings.has_terminals && self.set_up.has_terms {
            let note = "only general promises were checked; to check those of an algorithm too, name it in \
                        [server], such as algorithm = \"raft\"";
            notes.add(note, None);
        }

        if self.run.facts.progress.has_run_out {
            let note = "in at least one run, all requests were done before the last fault ended, so nothing showed \
                        whether the cluster still works; keep sending requests until the run ends";
            notes.add(note, None);
        }

        let has_electors = !terms.baseline.electors.is_empty();
        if terms.model_promises(HIGHEST_LEADS) && terms.ranking.is_empty() && has_electors {
            let note = "the order of the nodes is unknown. To check that the highest one leads, list them all from \
                        the lowest to the highest in [server], such as order = \"n1 n3 n2\"";
            notes.add(note, None);
        }
    }

    /// Some mistakes of a scenario look like violations. Adds a note for each violation that may be one.
    fn note_possible_mistakes(&self, outcome: &mut Outcome) {
        let facts = &self.run.facts;
        for finding in outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken)
        {
            let note = match &*finding.property {
                "each-kind-served" if self.settings.has_terminals => {
                    "if your timeouts assume the latency of localhost, set `network.delay` below 1ms"
                }
                "single-leader" if self.settings.has_terminals => {
                    "check that `leads` matches only lines that the leader prints about itself, because each node \
                     that prints a match counts as a leader"
                }
                "highest-leads" => {
                    "`highest-leads` expects the live node with the highest id to win. If your nodes have another \
                     order, list them in [server] with the winner last, such as order = \"n3 n2 n1\""
                }
                "agreement" if facts.terms.has_one_decision => {
                    "`decides` has no {slot}, so all its lines count as the same decision; for a sequence of \
                     decisions, add {slot} or use `applies`"
                }
                "outcomes-agree" | "outcome-stands" if facts.terms.has_one_transaction => {
                    "no log pattern has {transaction}, so all matching lines count as the same transaction"
                }
                _ => continue,
            };
            outcome.notes.add(note, None);
        }
    }

    fn open_ports(&self) -> Vec<String> {
        self.ports
            .opened
            .iter()
            .take(20)
            .map(|(node, port)| format!("{node} opened {port}"))
            .collect()
    }

    fn single_machine(&self) -> Option<Check> {
        let is_algorithm = self.settings.has_terminals
            || self.patterns().next().is_some() && self.settings.roles.clients.is_empty();
        let mut servers =
            self.ports.opened.iter().filter(|(owner, _)| (owner.0 as usize) < self.nodes.len());
        let (node, _) = *servers.next()?;

        // Find the ports that this node has both opened and sought at localhost.
        let sought = self.ports.sought.iter();
        let mut inner =
            Vec::from_iter(sought.filter(|(seeker, port)| {
                *seeker == node && self.ports.owners(port).contains(&node)
            }));
        inner.dedup_by_key(|(_, port)| port.address.port());

        let why = format!(
            "all nodes run on the machine {node}, so no fault can separate them; give each node its own command in \
             `terminals`"
        );
        (is_algorithm && inner.len() > 1 && servers.all(|(owner, _)| *owner == node))
            .then(|| open("faults between the nodes", &why, self.open_ports()))
    }

    fn weak_election(&self) -> Option<Check> {
        let has_epochs = self.patterns().any(|pattern| pattern.captures("epoch"));
        let why = match &self.evidence.statements.unknown_leader {
            Some(name) => format!(
                "the logs name the leader `{name}`, but splitbrain cannot tell which node that is; add {{leader}} \
                 to `leads`, or list the nodes' names in `ids`"
            ),
            None if self.has_pattern(Statement::Leads)
                && !has_epochs
                && !self.has_pattern(Statement::Follows) =>
            {
                "no log pattern shows when an old leader steps down; add a `follows` pattern, or capture the term \
                 with {epoch} in `leads`"
                    .into()
            }
            None => self.run.facts.doubt(LEADER_AGAIN.name)?.into(),
        };
        Some(open("one leader remains", &why, Vec::new()))
    }

    /// Returns an open check if the lines of this run could not have shown that the nodes disagree.
    fn weak_agreement(&self) -> Option<Check> {
        let facts = &self.run.facts;
        let baseline = &facts.terms.baseline;
        let slots = &self.evidence.statements.slots;

        // Find out what the patterns can show.
        let decides = self.has_any_pattern(&Statement::DECISIONS);
        let has_log = facts.terms.algorithm.is_some_and(Algorithm::has_log);
        let is_saga = facts.terms.algorithm == Some(Algorithm::Saga);
        let has_both_outcomes =
            Statement::OUTCOMES.iter().all(|statement| self.has_pattern(*statement));
        // Sagas do not count, because one node may end them all.
        let commits = has_both_outcomes && !is_saga;
        let begins_sagas = is_saga && self.has_pattern(Statement::Begins);
        let has_starts = begins_sagas || self.has_any_pattern(&[Statement::Votes, Statement::Does]);

        // Agreement can fail only if two nodes state results, and these could contradict each other.
        let has_results = decides || commits;
        let deciders = facts.deciders.len().max(baseline.deciders.len());
        let is_position = slots.has_number || (!has_log && slots.has_own_name);
        let why = if has_results && self.nodes.len() > 1 && deciders < 2 {
            "fewer than two nodes logged a result, so there was nothing to compare. If other nodes log theirs, make \
             the pattern match those lines too"
        } else if self.has_any_pattern(&Statement::OUTCOMES) && !commits && !has_starts {
            "the log patterns cannot show conflicting outcomes; set both `commits` and `aborts`, or add `votes` \
             (`does` for a saga)"
        } else if decides && !facts.decisions.has_rivals(baseline) {
            "only one value was ever decided, so the nodes could not disagree; check what {value} captures, propose \
             different values, or run more seeds"
        } else if self.captures(Statement::Decides, "slot") && !is_position {
            "{slot} does not capture a log index, so two values never compete for the same slot; use `applies` \
             instead of `decides`"
        } else {
            return None;
        };
        Some(open("the nodes agree", why, Vec::new()))
    }

    fn weak_votes(&self) -> Option<Check> {
        let terms = &self.run.facts.terms;
        let can_fail = self.has_pattern(Statement::Refuses)
            || !terms.participants.is_empty()
            || terms.baseline.do_all_vote
            || terms.baseline.coordinators.iter().all(|node| !terms.baseline.voters.contains(node));
        let why = "the log patterns cannot show a commit that lacks a yes vote; add `refuses` or `participants`";
        (self.has_pattern(Statement::Votes) && !can_fail)
            .then(|| open("each vote counts", why, Vec::new()))
    }

    fn untested_faults(&self) -> Option<Check> {
        let stated = &self.evidence.statements;
        let facts = &self.run.facts;
        let is_untested = match facts.last_result {
            Some(last) => self.first_fault.is_none_or(|first| last < first),
            None if !facts.terms.baseline.deciders.is_empty() => true,
            None => {
                !stated.matched.is_empty()
                    && !stated.has_met_fault
                    && self.nodes.iter().all(super::Past::has_ended)
            }
        };

        let why = match self.settings.first_random {
            Some(_) => {
                "nothing was decided after the first fault. If the nodes decide only once, write \
                 faults-at-start = true in [server]"
            }
            None => {
                "nothing was decided after the first fault; give the nodes more requests, or start the faults \
                 earlier"
            }
        };
        (is_untested && !self.settings.faults.is_empty())
            .then(|| open("decisions under faults", why, Vec::new()))
    }
}

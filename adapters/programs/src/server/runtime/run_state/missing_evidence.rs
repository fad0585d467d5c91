//! The claims that stay open if the nodes have run, but their algorithm was not tested.

use super::RunState;
use crate::server::spec::patterns::{Pattern, Statement};
use crate::server::spec::terminals::When;
use crate::workload::facts;
use sim_core::NodeId;
use sim_core::judge::{Claim, Source};
use sim_core::outcome::{Outcome, Verdict};

const NAME_SERVER: u16 = 53;

fn open(name: &str, why: &str, seen: Vec<String>) -> Claim {
    let mut claim = Claim::open(Source::Evidence, name, why);
    claim.seen = seen;
    claim
}

impl RunState {
    fn patterns(&self) -> impl Iterator<Item = &Pattern> {
        self.settings.roles.nodes.iter().flat_map(|role| &role.patterns)
    }

    fn has_pattern(&self, statement: Statement) -> bool {
        self.patterns().any(|one| one.statement == statement)
    }

    /// Whether its nodes should keep deciding, but have not decided since the faults.
    fn has_stopped_deciding(&self) -> bool {
        let stated = &self.evidence.statements;
        let has_slots =
            self.patterns().all(|one| one.statement != Statement::Decides || one.captures("slot"));
        let should_decide = stated.finished > 0
            || self.has_pattern(Statement::Decides)
            || self.has_pattern(Statement::Commits);
        has_slots && should_decide && stated.last_finished < self.settings.deadlines.healed
    }

    /// The same while lines are still typed. The run then goes on.
    pub fn awaits_decision(&self) -> bool {
        let mut nodes = self.settings.roles.nodes.iter();
        self.has_stopped_deciding()
            && nodes.any(|role| role.typed.iter().any(|one| matches!(one.when, When::Every(..))))
    }

    /// Whether only patterns show its election, and none has matched yet. The run then goes on.
    pub fn awaits_leader(&self) -> bool {
        let roles = [Statement::Leads, Statement::Follows];
        let is_watched = self.settings.has_terminals
            || self.settings.tester.is_none() && self.settings.roles.clients.is_empty();
        is_watched
            && roles.iter().any(|it| self.has_pattern(*it))
            && !roles.iter().any(|it| self.evidence.statements.matched.contains(it))
    }

    /// One such run is enough to doubt the algorithm.
    fn doubts_of_run(&self, seed: u64) -> Vec<Claim> {
        let (stated, mut all) = (&self.evidence.statements, Vec::new());
        if self.awaits_leader() {
            let why = format!(
                "in seed {seed}, no line named a leader. If other seeds have such lines, this is a bug"
            );
            let mut claim = Claim::open(Source::Runs, "a leader is elected", &why);
            claim.seen = stated.list();
            all.push(claim);
        }
        let have_all_finished =
            stated.has_met_fault && self.nodes.iter().all(super::Past::has_ended);
        if let Some(node) = stated.unexpected_end.filter(|_| !have_all_finished) {
            let why = format!(
                "in seed {seed}, {node} ended with the code 0, but not in a run without faults"
            );
            all.push(Claim::open(Source::Runs, "the nodes keep running", &why));
        }
        all
    }

    /// Why a missing line may be a mistake of the scenario.
    fn doubt_about(&self, property: &str) -> Option<String> {
        let needed: &[Statement] = match property {
            "leader-again" => &[Statement::Leads, Statement::Follows],
            "all-end" if self.evidence.statements.misses_commit => &[],
            "all-end" => &[Statement::Commits, Statement::Aborts],
            _ => return None,
        };
        if self.isolation().is_some() {
            return Some("the nodes never reached each other".into());
        }
        let unmatched = needed
            .iter()
            .find(|it| self.has_pattern(**it) && !self.evidence.statements.matched.contains(it))?;
        Some(format!("no line matched `{}`", unmatched.key()))
    }

    /// Such a run neither fails nor holds.
    fn doubt_violations(&self, outcome: &mut Outcome) {
        for finding in
            outcome.findings.iter_mut().filter(|one| one.verdict == Verdict::Broken && one.promised)
        {
            let Some(doubt) = self.doubt_about(&finding.property) else { continue };
            let why = format!("it seems to fail in seed {}, but {doubt}", outcome.seed);
            outcome.open_claims.push(Claim::open(Source::Runs, &finding.property, &why));
            (finding.verdict, finding.why, finding.at, finding.step) =
                (Verdict::NotJudged, doubt, None, None);
        }
    }

    pub(super) fn add_open_claims(&self, outcome: &mut Outcome) {
        self.doubt_violations(outcome);
        let has_failed = outcome.verdict() != Verdict::Holds;
        let has_facts = outcome.findings.iter().any(|one| facts::decide(&one.property));
        let has_rules = outcome.rules.iter().any(|(name, _)| name != "drivers");
        let has_other_checks = has_rules || !self.settings.roles.clients.is_empty();
        let claims = &mut outcome.open_claims;
        claims.extend(self.isolation());
        claims.extend(self.single_machine());
        for pattern in
            self.patterns().filter(|one| !self.evidence.statements.matched.contains(&one.statement))
        {
            let name = format!("the pattern `{}`", pattern.statement.key());
            // Beside clients or tests, it only keeps the target `leader` current.
            let is_optional = pattern.statement == Statement::Follows
                && has_other_checks
                && !self.settings.has_terminals;
            if !is_optional && claims.iter().all(|known| known.name != name) {
                claims.push(open(
                    &name,
                    "no log line matched it",
                    self.evidence.statements.similar(pattern),
                ));
            }
        }
        if self.settings.has_terminals
            && !has_other_checks
            && !has_facts
            && self.patterns().next().is_none()
        {
            let why =
                "nothing checks it; add a pattern such as `leads` or `decides`, or a final test";
            claims.push(open(
                "the algorithm",
                why,
                [self.open_ports(), self.evidence.statements.list()].concat(),
            ));
        }
        if has_failed {
            return self.note_usual_mistakes(outcome);
        }
        claims.extend(self.doubts_of_run(outcome.seed));
        let has_results =
            self.has_pattern(Statement::Decides) || self.has_pattern(Statement::Commits);
        if has_results
            && !has_other_checks
            && self.nodes.len() > 1
            && self.evidence.statements.deciders.len() < 2
        {
            let why = "fewer than two nodes stated a result; match the lines of all nodes";
            claims.push(open("the nodes agree", why, Vec::new()));
        }
        // Otherwise a run without any decision would meet the next claim.
        if self.has_pattern(Statement::Decides)
            && self.evidence.statements.values.is_empty()
            && !has_other_checks
        {
            let why = format!("in seed {}, no line matched `decides`", outcome.seed);
            claims.push(Claim::open(Source::Runs, "a value is decided", &why));
        }
        // The claim has the name of its value, so two runs with different values meet it.
        if let [value] = &self.evidence.statements.values[..]
            && !has_other_checks
        {
            let why = "no other value was decided; check {value}, propose different values, or run more seeds";
            claims.push(open(
                &format!("a rival of {}", crate::json::quoted(value)),
                why,
                Vec::new(),
            ));
        }
        claims.extend(self.weak_election().filter(|_| !has_other_checks));
        claims.extend(
            self.untested_faults()
                .filter(|_| !has_other_checks || self.evidence.statements.results > 0),
        );
        if self.has_stopped_deciding()
            && self.nodes.iter().all(|past| past.is_ready() || past.has_ended())
        {
            let last = self.evidence.statements.last_finished.short();
            if self.awaits_decision() {
                let why = format!(
                    "in seed {}, nothing was decided after {last}, although lines were typed",
                    outcome.seed
                );
                claims.push(Claim::open(Source::Runs, "the cluster decides again", &why));
            } else if self.evidence.coverage.drivers_passed.is_some() {
                let why = "nothing new was decided after the faults, although the drivers ran";
                claims.push(open("the cluster decides again", why, Vec::new()));
                outcome.notes.add(&format!("in a run, {why}"), None);
            }
        }
    }

    /// The mistakes of a scenario that look like its violations.
    fn note_usual_mistakes(&self, outcome: &mut Outcome) {
        let lacks_slot =
            self.patterns().any(|it| it.statement == Statement::Decides && !it.captures("slot"));
        for finding in outcome.findings.iter().filter(|one| one.verdict == Verdict::Broken) {
            let note = match &*finding.property {
                "each-kind-served" if self.settings.has_terminals => {
                    "if your timeouts assume the speed of localhost, `network.delay` must be below 1ms"
                }
                "single-leader" if self.settings.has_terminals => {
                    "`leads` must match only lines of the leader itself"
                }
                "agreement" if lacks_slot => {
                    "`decides` has no {slot}, so all its lines count as one decision"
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

    fn isolation(&self) -> Option<Claim> {
        let claim = |why: &str| Some(open("the nodes reach each other", why, self.open_ports()));
        let is_node = |machine: &NodeId| (machine.0 as usize) < self.nodes.len();
        let is_alone = |node: &NodeId| {
            !self.ports.links.iter().any(|link| link.contains(node) && link.iter().all(is_node))
        };
        for (node, port) in self
            .ports
            .sought
            .iter()
            .filter(|one| is_node(&one.0) && one.1.address.port() != NAME_SERVER)
        {
            match self.ports.owners(port)[..] {
                [] if self.settings.has_terminals
                    && !self.ports.links.iter().any(|link| link.iter().all(is_node))
                    && self.nodes.len() > 1 =>
                {
                    return claim(&format!(
                        "{node} sent to {port} of localhost, which no node has opened"
                    ));
                }
                [owner]
                    if !self.settings.has_terminals
                        && owner != *node
                        && !self.ports.are_linked(*node, owner) =>
                {
                    return claim(&format!(
                        "{node} sent to {port} of localhost, but only {owner} has this port; use the host name \
                         {owner}, or start the nodes with `terminals`"
                    ));
                }
                _ => {}
            }
        }
        // A client can do all the work of a consensus or a commit, but not that of an election.
        let is_silent = self.ports.links.is_empty()
            || self.has_pattern(Statement::Leads)
                && (0..self.nodes.len() as u32).map(NodeId).all(|node| is_alone(&node));
        if self.settings.has_terminals && self.nodes.len() > 1 && is_silent {
            claim("no message passed between them")
        } else {
            None
        }
    }

    fn single_machine(&self) -> Option<Claim> {
        let is_algorithm = self.settings.has_terminals
            || self.patterns().next().is_some() && self.settings.roles.clients.is_empty();
        let mut servers =
            self.ports.opened.iter().filter(|one| (one.0.0 as usize) < self.nodes.len());
        let (node, _) = *servers.next()?;
        let mut inner = Vec::from_iter(
            self.ports
                .sought
                .iter()
                .filter(|one| one.0 == node && self.ports.owners(&one.1).contains(&node)),
        );
        inner.dedup_by_key(|one| one.1.address.port());
        let why = format!(
            "they all run on {node}, so no fault can separate them; give each its own command in `terminals`"
        );
        (is_algorithm && inner.len() > 1 && servers.all(|one| one.0 == node))
            .then(|| open("faults between the nodes", &why, self.open_ports()))
    }

    fn weak_election(&self) -> Option<Claim> {
        let has_epochs = self.patterns().any(|one| one.captures("epoch"));
        let why = match &self.evidence.statements.unknown_leader {
            Some(name) => format!(
                "it is unknown which node `{name}` is; add {{leader}} to `leads`, or write `ids`"
            ),
            None if self.has_pattern(Statement::Leads)
                && !has_epochs
                && !self.has_pattern(Statement::Follows) =>
            {
                "nothing shows that an old leader steps down; add `follows`, or {epoch} to `leads`"
                    .into()
            }
            None => return None,
        };
        Some(open("one leader remains", &why, Vec::new()))
    }

    fn untested_faults(&self) -> Option<Claim> {
        let stated = &self.evidence.statements;
        let is_untested = match stated.results {
            0 => {
                !stated.matched.is_empty()
                    && !stated.has_met_fault
                    && self.nodes.iter().all(super::Past::has_ended)
            }
            _ => !stated.has_result_after_fault,
        };
        let why = match self.settings.first_random {
            Some(_) => {
                "nothing was decided after the first fault. If the nodes decide only once, write \
                 faults-at-start = true in [server]"
            }
            None => {
                "nothing was decided after the first fault; give them more work, or earlier faults"
            }
        };
        (is_untested && !self.settings.faults.is_empty())
            .then(|| open("decisions under faults", why, Vec::new()))
    }
}

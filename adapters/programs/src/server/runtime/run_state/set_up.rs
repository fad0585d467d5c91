//! One run without faults proves the set-up: the nodes meet, the patterns match, and work gets done.
//!
//! Its [`Baseline`] is the same for all seeds. So a seed has the same verdict alone, in a shard and in a failure file.

use super::RunState;
use super::model::{Model, list_nodes};
use super::order::{Order, numbers_in};
use crate::server::runtime::fault_free_run::{Break, Question};
use crate::server::spec::patterns::{Pattern, Statement};
use crate::server::spec::steps::Stage;
use crate::server::spec::terminals::When;
use crate::workload::facts::{Baseline, Endurance, Facts, Role, Source, Terms, Work, include};
use crate::workload::run::Run;
use checkers::properties::HIGHEST_LEADS;
use sim_core::outcome::{Notes, Outcome, Verdict};
use sim_core::{NodeId, Span, Time};

const NAME_SERVER: u16 = 53;
/// How often the run without faults looks whether it has proved the set-up, and how long it then collects facts.
const POLL: Span = Span::millis(250);
const SAMPLE: Span = Span::secs(10);

#[derive(Default)]
pub(crate) struct SetUp {
    /// Whether the checks of facts have their terms.
    pub has_terms: bool,
    /// For Bully and Ring.
    pub(super) order: Option<Order>,
    /// In the run without faults.
    next_look: Time,
    proved_at: Option<Time>,
}

impl RunState {
    pub(super) fn patterns(&self) -> impl Iterator<Item = &Pattern> {
        self.settings.roles.nodes.iter().flat_map(|role| &role.patterns)
    }

    pub(super) fn has_pattern(&self, statement: Statement) -> bool {
        self.has_any_pattern(&[statement])
    }

    pub(crate) fn has_any_pattern(&self, statements: &[Statement]) -> bool {
        self.patterns().any(|pattern| statements.contains(&pattern.statement))
    }

    pub(super) fn captures(&self, statement: Statement, name: &str) -> bool {
        self.patterns().any(|pattern| pattern.statement == statement && pattern.captures(name))
    }

    /// Whether there is such a pattern, but none has matched, neither here nor without faults.
    pub(super) fn lacks_lines(&self, statements: &[Statement], facts: &Facts) -> bool {
        let has_matched = |statement: &Statement| {
            self.evidence.statements.matched.contains(statement)
                || facts.terms.baseline.matched.iter().any(|key| key == statement.key())
        };
        self.has_any_pattern(statements) && !statements.iter().any(has_matched)
    }

    /// What the nodes have not stated at all, although only their lines can show it.
    pub(crate) fn missing_work(&self, facts: &Facts) -> Option<&'static str> {
        let settings = &self.settings;
        let has_clients = !settings.roles.clients.is_empty();
        let shows_election = settings.has_terminals || settings.tester.is_none() && !has_clients;
        if shows_election && self.lacks_lines(&Statement::ROLES, facts) {
            Some("leader")
        } else if !has_clients && self.lacks_lines(&Statement::DECISIONS, facts) {
            Some("decision")
        } else if !has_clients && self.lacks_lines(&Statement::OUTCOMES, facts) {
            Some("outcome")
        } else {
            None
        }
    }

    /// Asks for the rehearsals, which are runs without faults, that the checks need, or ends such a run. It is called
    /// before each step.
    pub(crate) fn watch_set_up(&mut self, run: &mut Run) {
        let facts = &mut run.facts;
        let deadlines = self.settings.deadlines;

        // Get the baseline as soon as a check needs it. Only a run shows that programs state their facts as JSON.
        let has_results = facts.last_result.is_some() && !facts.terms.has_clients;
        let has_algorithm = self.settings.model.is_some() && facts.leaders.has_facts;
        let needs_baseline = self.settings.needs_baseline || has_results || has_algorithm;
        if needs_baseline && !self.set_up.has_terms {
            let question = Question::baseline(deadlines.healed);
            let baseline = self.fault_free_run.baseline(question).unwrap_or_default();
            self.set_terms(baseline, facts);
            self.set_up.has_terms = true;
        }

        // A check of progress may need to know whether the work goes on without faults.
        if facts.progress.endurance == Endurance::Wanted {
            let question = Question::goes_on(deadlines.half_time);
            let progress = &mut facts.progress;
            progress.fault_free = self.fault_free_run.baseline(question).unwrap_or_default();
            progress.endurance =
                if progress.fault_free.goes_on { Endurance::GoesOn } else { Endurance::Stops };
        }

        if self.look_for_answer(run) {
            self.fault_free_run.end.get_or_insert(Break::Answers(true));
        }
    }

    /// Returns whether this run is a rehearsal that has its answer, and so can end.
    fn look_for_answer(&mut self, run: &Run) -> bool {
        let facts = &run.facts;
        let now = facts.incarnations.now;
        match self.fault_free_run.subject {
            Some(Question::GoesOn(after)) => {
                facts.decisions.last_progress.max(facts.transactions.last_commit) > after
            }
            Some(Question::Baseline(_)) if now >= self.set_up.next_look => {
                self.set_up.next_look = now + POLL;
                if !self.is_proved(run) {
                    return false;
                }
                // Go on for a while after the proof, to get a sample of the lines.
                let proved_at = *self.set_up.proved_at.get_or_insert(now);
                let sample = if self.set_up.has_terms { SAMPLE } else { Span::ZERO };
                now >= proved_at + sample
            }
            _ => false,
        }
    }

    fn is_proved(&self, run: &Run) -> bool {
        let has_worked = match run.facts.terms.has_clients {
            true => self.has_served && self.are_all_linked(),
            false => self.set_up.has_terms && self.missing_work(&run.facts).is_none(),
        };
        has_worked && self.is_open() && self.isolation(run).is_none()
    }

    /// After a run, and before its verdict.
    pub(crate) fn finish_set_up(&mut self, outcome: &Outcome) {
        let end = Time::ZERO + outcome.duration;
        let have_nodes_met = self.isolation(&self.run).is_none();
        if let Some(Break::Asks(_)) = self.fault_free_run.end {
            return;
        }

        if let Some(Question::Baseline(_) | Question::GoesOn(_)) = self.fault_free_run.subject {
            let baseline = Baseline { have_nodes_met, ..self.take_baseline(end) };
            self.fault_free_run.end = Some(Break::Shows(baseline.into()));
            return;
        }

        // Servers with clients need the run without faults only if a fault may have kept them apart.
        let healed = self.settings.deadlines.healed;
        let has_passed = end >= healed && outcome.verdict() < Verdict::Unknown;
        if !have_nodes_met && !self.set_up.has_terms && self.has_faults && has_passed {
            let baseline = self.fault_free_run.baseline(Question::baseline(healed));
            self.run.facts.terms.baseline = baseline.unwrap_or_default();
        }

        if self.fault_free_run.subject.is_none() {
            self.ask_for_proofs(outcome);
        }
    }

    /// What this run shows, if it is a run without faults that has ended at this time.
    fn take_baseline(&self, end: Time) -> Baseline {
        let mut baseline = self.run.facts.baseline(end);
        let matched = self.evidence.statements.matched.iter();
        baseline.matched = matched.map(|statement| statement.key().into()).collect();
        baseline.has_repeated_outcomes &= self.evidence.statements.has_repeated_start;
        baseline.goes_on = matches!(self.fault_free_run.end, Some(Break::Answers(true)));
        baseline.names = self.reliable_names();
        baseline.has_foreign_names = self.evidence.names.contradict_arguments();

        for node in self.all_nodes() {
            let listens = self.nodes[node.index()].first_port.is_some();
            if self.ports.senders.contains(&node) && !listens && !baseline.takes_part(&node) {
                baseline.clients.push(node);
            }

            for number in numbers_in(&self.command_of(node)) {
                let mut opened = self.ports.opened.iter();
                let is_port = opened.any(|(_, port)| u64::from(port.address.port()) == number);
                if is_port && !baseline.ports.contains(&number) {
                    baseline.ports.push(number);
                }
            }
        }
        baseline
    }

    /// Gives the checks of facts their terms: what the scenario, the baseline and the model of the algorithm demand.
    fn set_terms(&mut self, mut baseline: Baseline, facts: &mut Facts) {
        let settings = &self.settings;
        let terms = &mut facts.terms;
        terms.work = self.work();
        terms.participants = settings.participants.clone();
        terms.has_one_decision =
            self.has_pattern(Statement::Decides) && !self.captures(Statement::Decides, "slot");
        terms.has_one_transaction = self.has_any_pattern(&Statement::OUTCOMES)
            && !self.patterns().any(|pattern| pattern.captures("transaction"));

        // Count the words of each command line as proposed values. Those of drivers and clients are unknown.
        let has_typing = settings.roles.nodes.iter().any(|role| !role.typed.is_empty());
        baseline.decides_typed_values &= has_typing && !self.has_drivers() && !terms.has_clients;
        for node in self.all_nodes() {
            let command = self.command_of(node);
            facts.decisions.proposals.add(&command, &command);
        }

        // With an algorithm, take the promises from its model. Each node with the command of an elector is one too.
        let mut electors =
            Vec::from_iter(self.all_nodes().filter(|node| baseline.electors.contains(node)));
        if let Some(model) = &settings.model {
            electors = self.with_twins(&electors, &baseline);
            terms.algorithm = Some(model.algorithm);
            terms.promises = model.promises.clone();
            terms.roles = self.find_roles(model, &baseline);
            facts.leaders.has_terms = model.algorithm.has_log();
        }
        terms.outsiders = self.find_outsiders(&baseline);

        // A run without faults finds out what the order depends on, so it has none itself.
        if terms.model_promises(HIGHEST_LEADS) && self.fault_free_run.subject.is_none() {
            let members = if electors.len() > 1 { &electors } else { &terms.roles[0].nodes };
            self.set_up.order = self.find_order(members, &baseline);
            terms.ranking = self.set_up.order.as_ref().map(Order::nodes).unwrap_or_default();
        }
        terms.baseline = baseline;
        facts.terms.elects_in_other_seeds = self.elects_in_other_seeds(facts);

        // Register the electors, which must know the leader even if they say nothing in this run.
        let known = facts.leaders.unsharded_electors();
        for node in electors.into_iter().filter(|node| !known.contains(node)) {
            facts.leaders.campaigns(node, "", Source::Pattern);
        }
    }

    /// Sorts the nodes into roles, each with how many of its nodes may be down. The first role runs the algorithm.
    fn find_roles(&self, model: &Model, baseline: &Baseline) -> Vec<Role> {
        let speakers = [&baseline.electors[..], &baseline.deciders].concat();
        let mut members = self.with_twins(&speakers, baseline);
        let needs_all = model.tolerated.iter().all(|down| *down == 0);
        if needs_all || members.len() < 2 {
            members = self.settings.roles.asked.clone();
            members.retain(|node| needs_all || !baseline.clients.contains(node));
        }
        let mut roles = vec![Role { tolerated: model.tolerated[members.len()], nodes: members }];

        // Give a role to each further set of nodes with the same command. One or two nodes may be clients that listen.
        for node in self.all_nodes() {
            let nodes = self.with_twins(&[node], baseline);
            if nodes.len() > 2 && roles.iter().all(|role| !role.nodes.contains(&node)) {
                roles.push(Role { tolerated: model.tolerated[nodes.len()], nodes });
            }
        }
        roles
    }

    /// The nodes that state nothing, and whose commands are not those of nodes that do.
    fn find_outsiders(&self, baseline: &Baseline) -> Vec<NodeId> {
        let speakers = Vec::from_iter(self.all_nodes().filter(|node| baseline.takes_part(node)));
        let members = self.with_twins(&speakers, baseline);
        self.all_nodes().filter(|node| !members.contains(node)).collect()
    }

    /// Reports what the checks assume about the nodes, and which patterns have matched.
    pub(super) fn report_set_up(&self, notes: &mut Notes) {
        let facts = &self.run.facts;
        for pattern in self.patterns() {
            if !self.lacks_lines(&[pattern.statement], facts) {
                notes.add_matched_pattern(pattern.statement.key());
            }
        }

        // Sort the nodes by what they do without faults.
        let Terms { baseline, outsiders, .. } = &facts.terms;
        let members = Vec::from_iter(self.all_nodes().filter(|node| !outsiders.contains(node)));
        let (clients, silent): (Vec<_>, Vec<_>) =
            outsiders.iter().partition(|node| baseline.clients.contains(node));
        if !self.set_up.has_terms || members.is_empty() {
            return;
        }

        let mut sentences = Vec::new();
        for (nodes, label) in [
            (members, "Nodes of the algorithm"),
            (clients, "Clients, which open no port"),
            (silent, "Nodes whose lines match no pattern"),
        ] {
            if !nodes.is_empty() {
                sentences.push(format!("{label}: {}.", list_nodes(&nodes, ", ")));
            }
        }
        sentences.extend(self.set_up.order.as_ref().map(|order| order.describe() + "."));
        notes.add_set_up(&sentences.join(" "));
    }

    fn has_drivers(&self) -> bool {
        self.settings.roles.test.as_ref().is_some_and(|tests| {
            tests.template.is_some()
                || tests.commands.iter().any(|command| command.stage == Stage::Drivers)
        })
    }

    fn work(&self) -> Work {
        let mut work = if self.has_drivers() { Work::Repeated } else { Work::Nothing };
        for typed in self.settings.roles.nodes.iter().flat_map(|role| &role.typed) {
            match typed.when {
                When::Every(..) if typed.line.contains("{n}") => return Work::Fresh,
                When::Every(..) => work = Work::Repeated,
                _ => {}
            }
        }
        work
    }

    pub(super) fn all_nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.nodes.len() as u32).map(NodeId)
    }

    pub(super) fn command_of(&self, node: NodeId) -> String {
        let server = &self.settings.roles.nodes[node.index()].server;
        let image = server.container.as_deref().unwrap_or_default();
        format!("{image} {} {}", server.bin, server.args.join(" "))
    }

    /// These nodes, and their *twins*, which run the same program with other numbers. A client is no node's twin.
    pub(super) fn with_twins(&self, nodes: &[NodeId], baseline: &Baseline) -> Vec<NodeId> {
        let shapes = &self.settings.installed.shapes;
        let letters =
            |node| self.command_of(node).replace(|letter: char| letter.is_ascii_digit(), "");
        let are_twins = |one: NodeId, other: NodeId| {
            if [one, other].iter().any(|node| baseline.clients.contains(node)) {
                return one == other;
            }
            match (shapes.get(one.index()), shapes.get(other.index())) {
                (Some(one), Some(other)) => one.is_twin_of(other),
                _ => letters(one) == letters(other),
            }
        };

        let given = Vec::from_iter(self.all_nodes().filter(|node| nodes.contains(node)));
        let is_wanted = |node: &NodeId| {
            given.contains(node) || given.iter().any(|other| are_twins(*node, *other))
        };
        self.all_nodes().filter(is_wanted).collect()
    }

    /// These nodes, and all that have exchanged data with them, also through other nodes.
    fn with_linked(&self, mut nodes: Vec<NodeId>) -> Vec<NodeId> {
        let mut next = 0;
        while let Some(&node) = nodes.get(next) {
            for other in self.all_nodes().filter(|other| self.ports.are_linked(node, *other)) {
                include(&mut nodes, other);
            }
            next += 1;
        }
        nodes
    }

    fn are_all_linked(&self) -> bool {
        self.with_linked(vec![NodeId(0)]).len() == self.nodes.len()
    }

    /// Says why the nodes do not form one cluster. None if they do, here or without faults.
    pub(super) fn isolation(&self, run: &Run) -> Option<String> {
        if run.facts.terms.baseline.have_nodes_met {
            return None;
        }
        let has_terminals = self.settings.has_terminals && self.nodes.len() > 1;
        let is_node = |machine: &NodeId| (machine.0 as usize) < self.nodes.len();
        let have_any_met = self.ports.links.iter().any(|link| link.iter().all(is_node));

        // Look at the ports that nodes have tried at localhost, which show the most common mistakes in addresses.
        for (node, port) in &self.ports.sought {
            if !is_node(node) || port.address.port() == NAME_SERVER {
                continue;
            }
            let owners = self.ports.owners(port);
            if owners.is_empty() && has_terminals && !have_any_met {
                return Some(format!(
                    "{node} sent to {port} of localhost, which no node has opened"
                ));
            }
            if let [owner] = owners[..]
                && !self.settings.has_terminals
                && owner != *node
                && !self.ports.are_linked(*node, owner)
            {
                return Some(format!(
                    "{node} sent to {port} of localhost, but only {owner} has this port; use the host name \
                     {owner}, or start the nodes with `terminals`"
                ));
            }
        }

        // Require messages between the nodes only for an election: a client can do all the work of a consensus.
        let is_silent_election = self.has_pattern(Statement::Leads) && !have_any_met;
        let is_silent = self.ports.links.is_empty() || is_silent_election;
        if has_terminals && is_silent {
            return Some("no message passed between the nodes".into());
        }
        let node = self.outsider(run)?;
        Some(format!(
            "{node} never reached a leader or a node that serves clients; check the addresses of its peers"
        ))
    }

    /// A node that should elect or replicate, but has met no node that works.
    fn outsider(&self, run: &Run) -> Option<NodeId> {
        let mut working = run.facts.leaders.all.clone();
        working.retain(|node| node.index() < self.nodes.len());

        // Workers without a network may elect through a shared volume.
        let mut expected = self.with_twins(&working, &run.facts.terms.baseline);
        expected.retain(|node| {
            self.ports.of(*node).next().is_some() || self.ports.senders.contains(node)
        });
        for (node, has_served) in run.recovery.answered.iter() {
            include(if *has_served { &mut working } else { &mut expected }, *node);
        }

        let cluster = self.with_linked(working);
        expected.into_iter().find(|node| !cluster.is_empty() && !cluster.contains(node))
    }
}

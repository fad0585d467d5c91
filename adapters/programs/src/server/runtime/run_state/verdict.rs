//! Completes the result of a run with what only the machines know.

use super::RunState;
use crate::STARTED;
use crate::launch::threads::Threads;
use crate::server::runtime::operator::Membership;
use crate::server::runtime::{listing, requests};
use crate::server::spec::patterns::Statement;
use crate::server::spec::policy::{Readiness, Then};
use crate::server::spec::roles::Roles;
use crate::workload::{NODES_RECOVER, facts};
use harness::RunOutput;
use sim_core::fault::FaultKind;
use sim_core::judge::{Check, Excuse, Source};
use sim_core::outcome::{Finding, NoEffect, Outcome, Verdict};
use sim_core::reason::Reason;
use sim_core::trace::Trace;
use sim_core::{Highlight, NodeId, Span, Time};

/// The kind of the highlight about a long doubt.
const IN_DOUBT: &str = "transactions in doubt";
const LONG_DOUBT: Span = Span::millis(500);

/// The lines about the threads of all services together.
const MAX_THREADS: usize = 18;
/// Node.js and nginx ask for these at each start, and work without them.
const OPTIONAL: [&str; 2] = ["io_uring_setup", "SIGIO"];

/// Why a run does not follow its scenario.
#[derive(Clone)]
pub(crate) struct Complaint {
    pub why: String,
    /// The node that may hang. A report shows its threads.
    pub hung: Option<NodeId>,
}

impl From<String> for Complaint {
    fn from(why: String) -> Complaint {
        Complaint { why, hung: None }
    }
}

/// What is known about a deadline that is not met.
#[derive(Default)]
pub(crate) struct Suspect {
    pub property: &'static str,
    pub hung: Option<NodeId>,
    /// A sentence about the last health check or exit.
    pub details: Option<Reason>,
}

/// Ends a run that only lists the lines of its nodes. It has checked nothing, so its limit is no failure.
fn cut_short(why: &str, outcome: &mut Outcome) {
    for finding in &mut outcome.findings {
        finding.withdraw("the run ended early, because a program never waits");
    }
    outcome.notes.add(why, None);
}

impl RunState {
    /// Completes the outcome and the trace of a run that has ended.
    pub(crate) fn conclude(mut self, RunOutput { outcome, trace, .. }: &mut RunOutput) {
        outcome.nodes -= u32::from(self.settings.tester.is_some());
        outcome.program.started_at = self.started_at;
        for (node, past) in
            (0..).map(NodeId).zip(&self.nodes).filter(|(_, it)| it.programs.len() > 1)
        {
            outcome.program.programs.extend(past.programs.iter().map(|name| (node, name.clone())));
        }
        outcome.program.has_unfit_test = self.evidence.has_unfit_test;
        self.evidence.coverage.report(self.settings.deadlines.healed, outcome);

        // Drop the properties of a load, which say nothing about an application without clients.
        if self.settings.is_application && self.settings.roles.clients.is_empty() {
            outcome.findings.retain(|finding| {
                ["no-panic", NODES_RECOVER.name].contains(&&*finding.property)
                    || facts::decide(&finding.property)
            });
        }

        // Collect what each part of the run has to report.
        for note in &self.settings.installed.containers.notes {
            outcome.notes.add(note, None);
        }
        self.note_weak_readiness(outcome);
        self.report_requests(outcome);
        std::mem::take(&mut self.crash_points).report(outcome);
        outcome.program.fault_free_runs = std::mem::take(&mut self.fault_free_run.used);
        self.report_faults_without_effect(outcome);
        self.drop_wait_after_finish(outcome);
        if self.guesses_step_downs() {
            outcome.counts.remove("leaders-overlap");
        }
        std::mem::take(&mut self.evidence.rules).report(outcome, trace.as_mut());

        // Add the details that explain a violation.
        if let Some(trace) = trace {
            self.complete_trace(trace, outcome);
        }
        for finding in outcome.violations_mut() {
            self.add_details(&finding.property, &mut finding.reason);
        }
        self.report_observations(outcome, trace.as_mut());

        // Take back each verdict for which this run is no evidence.
        self.excuse_fatal_damage(outcome);
        self.doubt_early_faults(outcome);
        self.doubt_recovery(outcome);
        self.doubt_exits(outcome);
        self.add_untested(outcome);
        self.doubt_departures(outcome);
        listing::publish(&self.evidence.statements);
        match self.complaint(outcome) {
            Some(complaint) if self.listing.is_cut_short() => cut_short(&complaint.why, outcome),
            Some(complaint) => self.leave_undecided(complaint, outcome),
            None => {
                for note in self.notes() {
                    outcome.notes.add(note, None);
                }
            }
        }
    }

    /// Lists the faults of disks and connections that no call and no message has met.
    fn report_faults_without_effect(&self, outcome: &mut Outcome) {
        let of_disks = self.evidence.no_effect.iter().map(|(id, kind, _)| (*id, *kind));
        for (id, kind) in of_disks.chain(self.connections.no_effect.iter().copied()) {
            let why = match kind {
                FaultKind::IoError => "no such file was synced with new bytes",
                FaultKind::FullDisk => "no system call needed more disk space",
                FaultKind::Freeze => "no process ran a program or script with this file name",
                _ => "the node sent nothing on the connection",
            };
            outcome.faults.no_effect.push(NoEffect { id, kind, why: why.into() });
        }
        self.connections.count_only_effects(outcome);
    }

    /// A leader that has printed its result and exited is not lost, so no node waits for another one.
    fn drop_wait_after_finish(&self, outcome: &mut Outcome) {
        const MEASURE: &str = "election-time";
        if !self.run.facts.leaders.has_finished_leader() {
            return;
        }
        let Some(open) = outcome.details.open_waits.remove(MEASURE) else { return };
        if let Some(samples) = outcome.samples.get_mut(MEASURE) {
            samples.0.retain(|wait| !open.0.contains(wait));
        }
    }

    /// Without the pattern `follows`, an old leader counts as deposed when a newer one appears, which is a guess.
    fn guesses_step_downs(&self) -> bool {
        self.settings.roles.nodes.iter().any(|role| {
            role.pattern(Statement::Leads).is_some() && role.pattern(Statement::Follows).is_none()
        })
    }

    /// Adds the first start of each node and the highlights of the machines to the trace.
    fn complete_trace(&mut self, trace: &mut Trace, outcome: &Outcome) {
        trace.is_of_servers = true;
        trace.details.tester = self.settings.tester;
        self.add_subjects(trace, outcome);
        trace.details.programs.guesses_step_downs = self.guesses_step_downs();
        for (node, past) in (0..).map(NodeId).zip(&self.nodes) {
            if let Some(at) = past.first_start {
                trace.details.started.insert(node, at);
            }
        }

        // If the nodes have not recovered, show when each stuck one was last ready.
        let recovery = outcome.finding(NODES_RECOVER.name);
        let has_failed = recovery.is_some_and(|finding| finding.verdict == Verdict::Broken);
        for (node, past) in (0..).map(NodeId).zip(&self.nodes) {
            let is_stuck = past.was_ready && !past.is_ready() && !past.has_ended();
            if has_failed && is_stuck && past.last_ready <= self.settings.deadlines.healed {
                let text = format!("{node} is still ready here, but never again after this");
                self.evidence.highlights.push(Highlight {
                    at: past.last_ready,
                    text,
                    kind: "last readiness",
                });
            }
        }

        // The engine knows a transaction only by a number of ours, so describe a doubt with the name in the program.
        trace.highlights.retain(|highlight| highlight.kind != IN_DOUBT);
        let transactions = &self.run.facts.transactions;
        if let Some(((_, at, _), text)) = transactions.first_doubt().zip(transactions.in_doubt())
            && at + LONG_DOUBT <= Time::ZERO + outcome.duration
        {
            let text = format!("{text} until the end of the run");
            self.evidence.highlights.push(Highlight { at, text, kind: IN_DOUBT });
        }

        // Keep the highlights in the order of their times.
        for highlight in &self.evidence.highlights {
            let index = trace.highlights.partition_point(|earlier| earlier.at <= highlight.at);
            trace.highlights.insert(index, highlight.clone());
        }
    }

    /// No server promises to keep running on a disk that has lost synced data.
    fn excuse_fatal_damage(&self, outcome: &mut Outcome) {
        if let Some(kind) = self.evidence.fatal_damage {
            for finding in
                outcome.findings.iter_mut().filter(|finding| finding.property == "no-panic")
            {
                (finding.promised, finding.uncovered_faults) = (false, vec![kind]);
                finding.excuse(Excuse::UncoveredFault);
            }
        }
    }

    /// If all faults were over before an operation succeeded, the properties that hold were never tested.
    fn doubt_early_faults(&self, outcome: &mut Outcome) {
        if self.has_faults && !self.evidence.is_tested && self.has_served {
            let is_vacuous = |finding: &&mut Finding| {
                finding.verdict == Verdict::Holds && finding.property != "no-panic"
            };
            for finding in outcome.findings.iter_mut().filter(is_vacuous) {
                (finding.verdict, finding.reason) = (
                    Verdict::NotJudged,
                    "all faults had ended before the first operation succeeded".into(),
                );
            }
        }
    }

    /// Why the run did not follow its scenario. None if it did.
    fn complaint(&self, outcome: &Outcome) -> Option<Complaint> {
        // If the exit of a server has ended the run before the tests, the tests owe nothing.
        let has_failed =
            |name| outcome.finding(name).is_some_and(|finding| finding.verdict == Verdict::Broken);
        let has_crashed = has_failed("no-panic") && self.settings.is_application;

        // The same goes for all that waits for a service whose first start a fault has broken.
        let is_stuck =
            has_failed(NODES_RECOVER.name) && self.nodes.iter().any(|past| past.owes_first_start);
        let owed = self.evidence.owed.clone().filter(|_| !has_crashed && !is_stuck);
        self.evidence.given_up.clone().or(owed).or_else(|| self.unreached_store(outcome))
    }

    /// Complains if no request has arrived at any node, although the servers were up. The clients then have a wrong
    /// address, and their failures say nothing about the store.
    fn unreached_store(&self, outcome: &Outcome) -> Option<Complaint> {
        let has_failed =
            |name| outcome.finding(name).is_some_and(|finding| finding.verdict == Verdict::Broken);
        let are_up = self.nodes.iter().all(|past| past.is_ready() || past.has_ended())
            && !self.run.has_permanent_fault
            && !has_failed("no-panic")
            && !has_failed(NODES_RECOVER.name);
        let has_arrived = self.ports.links.iter().any(|[from, _]| from.is_client());
        if self.first_call.is_none() || self.has_served || has_arrived || !are_up {
            return None;
        }

        let place = if self.settings.has_http_client { "`put` and `get`" } else { "the client" };
        let mut why = format!(
            "no request of a client reached a node; check the host and the port in {place}"
        );
        if let Some((node, port)) = self.ports.opened.first() {
            why += &format!(". {node} has opened {port}");
        }
        let mut reason = Reason::from(why);
        reason
            .remarks
            .extend(self.run.clients.last_error.iter().map(|error| format!("Last error: {error}")));
        Some(reason.to_string().into())
    }

    /// Makes a run undecided that did not follow its scenario.
    fn leave_undecided(&self, Complaint { why, hung }: Complaint, outcome: &mut Outcome) {
        let have_all_tried = self.nodes.iter().all(|past| past.was_ready || past.starts > 1);
        let has_started =
            self.has_served || (self.settings.roles.clients.is_empty() && have_all_tried);

        // Keep a violation, unless it only follows from the complaint. Mark everything else as not judged.
        for finding in &mut outcome.findings {
            let is_consequence = if finding.property == "no-panic" {
                self.evidence.given_up.is_some()
            } else {
                !has_started && finding.rule.is_none()
            };
            if finding.verdict != Verdict::Broken || is_consequence {
                finding.withdraw("the scenario did not run as written");
            }
        }

        // The complaint itself becomes a finding.
        let mut reason = Reason::from(why);
        reason.threads = [self.threads_of(hung), self.threads_of_services(STARTED)].concat();
        outcome.findings.push(Finding::new(STARTED, Verdict::Unknown, reason));
    }

    /// The last thing that its machine has refused this node. Without any fault, it leaves a failure undecided.
    pub(crate) fn last_refusal(&self, node: NodeId) -> Option<String> {
        let (_, what) = self.evidence.refusals.iter().rfind(|(refused, what)| {
            *refused == node && !OPTIONAL.iter().any(|name| what.contains(name))
        })?;
        (!self.has_faults).then(|| format!("This is undecided, because {node} {what}"))
    }

    /// Nothing is demanded of a node that leaves. If it never has left, the run is no evidence, and other runs do not
    /// make up for that: a change that hangs in some runs is a likely bug.
    fn doubt_departures(&self, outcome: &mut Outcome) {
        for (node, past) in (0..).map(NodeId).zip(&self.nodes) {
            let Membership::Leaving(action) = &past.membership else { continue };
            if outcome.verdict() < Verdict::Unknown && !self.run.has_permanent_fault {
                let why = format!(
                    "in seed {}, the action {action} of {node} had not succeeded by the middle of `settle`, although \
                     all faults had healed. Replay that seed; if the action is only slow, raise `settle`",
                    outcome.seed
                );
                outcome.untested.push(Check::open(Source::Runs, "changes of members end", &why));
            }

            for finding in
                outcome.findings.iter_mut().filter(|finding| finding.verdict == Verdict::Holds)
            {
                finding.verdict = Verdict::NotJudged;
                finding.reason =
                    format!("the action {action} of {node} did not succeed in time").into();
            }
        }
    }

    /// A server that the scenario allows to exit has not shown that it stays up.
    fn doubt_exits(&self, outcome: &mut Outcome) {
        let holds = |finding: &&mut Finding| {
            finding.property == NODES_RECOVER.name && finding.verdict == Verdict::Holds
        };
        let Some(finding) = outcome.findings.iter_mut().find(holds) else { return };

        let servers = || (0..).map(NodeId).zip(self.settings.roles.nodes.iter().zip(&self.nodes));
        let failing = servers().find(|(_, (_, past))| past.keeps_failing);
        let down = servers().find(|(_, (role, past))| {
            past.has_ended() && past.is_member() && role.policy.after_failure == Then::StayDown
        });

        let why = match (failing, down) {
            (Some((node, _)), _) => {
                format!(
                    "{node} failed long after the faults; raise `settle` to see whether that is a crash loop"
                )
            }
            (None, Some((node, _))) => format!("{node} exited, and stayed down"),
            (None, None) => return,
        };
        finding.reason = why.as_str().into();
        finding.verdict = Verdict::NotJudged;
        if failing.is_some() || servers().all(|(_, (_, past))| past.has_ended()) {
            outcome.untested.push(Check::open(Source::Runs, NODES_RECOVER.name, &why));
        }
    }

    fn doubt_recovery(&self, outcome: &mut Outcome) {
        let nodes = (0..).map(NodeId).zip(&self.nodes);
        let mut unready = nodes.filter(|(_, past)| !past.is_ready() && !past.has_ended());
        let Some(refusal) = unready.find_map(|(node, _)| self.last_refusal(node)) else { return };

        for finding in &mut outcome.findings {
            if finding.property == NODES_RECOVER.name && finding.verdict == Verdict::Broken {
                finding.verdict = Verdict::Unknown;
                finding.reason = format!("{}\n{refusal}", finding.reason).into();
            }
        }
    }

    /// Notes each container without a health check, which may have counted as ready although it was still starting.
    fn note_weak_readiness(&self, outcome: &mut Outcome) {
        let roles = (0..).map(NodeId).zip(&self.settings.roles.nodes);
        for ((node, role), past) in roles.zip(&self.nodes) {
            let policy = &role.policy;
            if !policy.is_container || policy.readiness != Readiness::Port || past.has_ended() {
                continue;
            }

            let demand = if past.first_port.is_some() { "open a port" } else { "keep running" };
            let note = format!("had no health check, so the only sign of recovery was to {demand}");
            outcome.notes.add(&note, [node.to_string()]);

            // If its port came late or never, the run has not shown that it recovers.
            let doubt = match past.first_port {
                None if policy.publishes => "never opened a published port",
                Some(at) if at > self.settings.deadlines.healed && self.has_faults => {
                    "first opened a port only after the faults"
                }
                _ => continue,
            };
            Self::withdraw_recovery(node, doubt, outcome);
        }
    }

    /// Takes back the verdict that the nodes recover, because of this doubt about the port of one node.
    fn withdraw_recovery(node: NodeId, doubt: &str, outcome: &mut Outcome) {
        for finding in &mut outcome.findings {
            if finding.property == NODES_RECOVER.name && finding.verdict == Verdict::Holds {
                finding.verdict = Verdict::NotJudged;
                finding.reason = format!("{node} {doubt}").into();
                let note = format!(
                    "{doubt}. Add a health check, or write ready = \"at-once\" for a worker"
                );
                outcome.notes.add(&note, [node.to_string()]);
            }
        }
    }

    /// Whether the verdict can need the threads of this node. To read their stacks takes time.
    pub(crate) fn may_hang(&self, node: NodeId) -> bool {
        let evidence = &self.evidence;
        let complaints =
            evidence.given_up.iter().chain(&evidence.owed).map(|complaint| complaint.hung);
        let suspects = evidence.suspects.iter().map(|suspect| suspect.hung);
        if complaints.chain(suspects).any(|hung| hung == Some(node)) {
            return true;
        }

        // Any service may be the reason why a test has failed, or has got no answer.
        self.settings.tester != Some(node)
            && (evidence.rules.has_failed_test_after(self.settings.deadlines.healed)
                || evidence
                    .unanswered
                    .as_ref()
                    .is_some_and(|(_, threads)| !threads.contains_key(&node)))
    }

    pub(crate) fn on_threads(&mut self, node: NodeId, Threads { lines: threads, waits }: Threads) {
        if self.evidence.has_overdue_facts
            && let Some(transcript) = &mut self.evidence.transcript
        {
            transcript.waits.insert(node, waits);
        }
        if !self.may_hang(node) {
            return;
        }

        if let Some((_, all)) = &mut self.evidence.unanswered {
            all.entry(node).or_insert(threads.clone());
        }
        self.evidence.threads.insert(node, threads);
    }

    fn threads_of_services(&self, property: &str) -> Vec<String> {
        let Some((_, all)) =
            self.evidence.unanswered.as_ref().filter(|(name, _)| *name == property)
        else {
            return Vec::new();
        };
        // Few services get many lines each.
        all.values()
            .flat_map(|lines| lines.iter().take((MAX_THREADS / all.len()).max(3)))
            .cloned()
            .collect()
    }

    fn add_details(&self, property: &str, reason: &mut Reason) {
        let threads = self.threads_of_services(property);
        reason.are_threads_later = !threads.is_empty();
        reason.threads.extend(threads);
        let Some(suspect) =
            self.evidence.suspects.iter().find(|suspect| suspect.property == property)
        else {
            return;
        };
        if let Some(details) = &suspect.details {
            reason.append(details.clone().after(". "));
        }
        reason.threads.extend(self.threads_of(suspect.hung));

        if let Some(start) =
            self.started_at.filter(|at| 2 * at.0 > self.settings.deadlines.settle.0)
            && self.start.warm_up == Span::ZERO
            && property == NODES_RECOVER.name
        {
            let start = start.short();
            reason
                .remarks
                .push(format!("The first start took {start}, more than half of `settle`"));
        }
    }

    /// Crash points show only the requests in the time for faults, so the others come from the packets.
    fn report_requests(&self, outcome: &mut Outcome) {
        if self.started_at.is_none() {
            return;
        }
        for ((ends, port, name), seen) in self.evidence.connections.kinds() {
            let [sender, peer] = ends.map(|node| self.settings.end(node));
            let title = requests::title(&sender, &peer, *port, name);
            if sender.is_under_test {
                outcome.notes.add_periods(&title, seen.periods);
            }
            if !seen.periods[1] && self.crash_points.aim.has_faults() {
                let are_tested = [sender.is_under_test, peer.is_under_test];
                requests::add_possible(&title, are_tested, seen.has_answer, &mut outcome.notes);
            }
        }
    }

    fn threads_of(&self, node: Option<NodeId>) -> Vec<String> {
        node.and_then(|node| self.evidence.threads.get(&node)).cloned().unwrap_or_default()
    }

    /// What made the run gentler than its scenario looks.
    fn notes(&self) -> Vec<&'static str> {
        let Roles { nodes, clients, asked, .. } = &self.settings.roles;
        let all = [
            (
                self.has_faults && !self.evidence.is_tested && self.has_served,
                "a run was not judged, because its faults ended before the first operation succeeded; move them to \
                 a later time",
            ),
            (
                self.epoch.is_none()
                    && nodes.iter().any(|role| role.pattern(Statement::Leads).is_some()),
                "in at least one run, no log line matched `leads`",
            ),
            (
                self.first_call.is_some_and(|at| at.0 > self.settings.deadlines.healed.0 / 2),
                "in at least one run, the first operation started only after half of `duration`, so little was \
                 tested under faults",
            ),
            (
                (1..asked.len()).contains(&clients.len()),
                "some nodes got no requests, because each client uses only one node; raise `clients.count`",
            ),
        ];
        all.into_iter().filter_map(|(applies, note)| applies.then_some(note)).collect()
    }
}

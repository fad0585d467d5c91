//! What the clients of one run share. A run is one thread, so this is a variable of the thread.

use super::bank::Bank;
use super::facts::{Facts, UnreadLines};
use super::operations::{Clients, FINAL_READS, Load, Op, Topology, Workload};
use super::recovery::{Recovery, Scope};
use super::store_answers::StoreAnswers;
use super::survival::{Fate, Survival};
use super::{Cluster, WRITES_AGAIN};
use checkers::properties::{ALL_END, LEADER_AGAIN};
use harness::{Job, RunOutput};
use sim_core::fault::{Disturbs, Fault, Lasts};
use sim_core::judge::{Check, Source};
use sim_core::outcome::{Finding, Notes, Outcome, Verdict};
use sim_core::reason::Reason;
use sim_core::trace::{Recorded, Trace};
use sim_core::{NodeId, RequestId, Span, Time};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

/// The recovery time, unless the scenario sets another one.
pub(crate) const RECOVERY: Span = Span::secs(30);

thread_local!(static RUN: RefCell<Run> = RefCell::default());

#[derive(Default)]
pub(crate) struct Run {
    pub seed: u64,
    pub workload: Workload,
    pub topology: Topology,
    /// The time without updates before the final reads.
    pub quiet: Span,
    /// Shortly before the end of the recovery time.
    pub last_try: Time,
    pub clients: Clients,
    pub recovery: Recovery,
    pub bank: Bank,
    pub store_answers: StoreAnswers,
    pub facts: Facts,
    /// Whether all nodes are up after the faults.
    pub is_whole: bool,
    /// Whether the plan has a crash or another lasting fault that never heals. Wrong clocks do not count.
    pub has_permanent_fault: bool,
    /// Whether most operations are reads.
    pub reads_mostly: bool,
    /// The history for exports, if the run shows it.
    pub recorded: Option<BTreeMap<RequestId, Recorded>>,
    cluster: Option<&'static dyn Cluster>,
    /// The output and the stack of the node that ended the run. They may contain real paths, so the digest lacks them.
    pub crash: Option<Reason>,
    pub notes: Notes,
    pub unread_lines: UnreadLines,
}

/// Only for the places where the engine calls in. All other code gets the run as an argument.
pub(crate) fn with<T>(work: impl FnOnce(&mut Run) -> T) -> T {
    RUN.with_borrow_mut(work)
}

impl Run {
    pub(crate) fn cluster(&self) -> &'static dyn Cluster {
        self.cluster.unwrap_or(&())
    }
}

/// The engine's context for one step, with the run.
pub(crate) struct InRun<'a, C> {
    pub world: &'a mut C,
    pub run: &'a mut Run,
}

impl<C> Deref for InRun<'_, C> {
    type Target = C;
    fn deref(&self) -> &C {
        self.world
    }
}

impl<C> DerefMut for InRun<'_, C> {
    fn deref_mut(&mut self) -> &mut C {
        self.world
    }
}

pub(crate) fn load(job: &Job<'_>) -> Load {
    job.clients.as_ref().map(|clients| clients.load.get::<Load>()).cloned().unwrap_or_default()
}

/// Calls `simulate` with the clients of this job.
pub(crate) fn around(
    job: &Job<'_>,
    cluster: &'static dyn Cluster,
    simulate: impl FnOnce() -> RunOutput,
) -> RunOutput {
    RUN.set(start(job, cluster));
    let mut output = simulate();
    let mut run = RUN.take();

    // Complete the outcome with what the clients and the checks of facts have seen.
    note_refusals(&mut run, cluster);
    // A fixed number or list of operations must not count the reads that the recovery has added.
    if is_fixed(job) && run.recovery.scope == Scope::Keys {
        run.recovery.uncount(&mut output.outcome.counts);
    }
    judge_forgotten_votes(&mut output, &run);
    doubt_missing_writes(&mut output.outcome, &run);
    explain(&mut output.outcome, &run);

    // Drop the final reads and the other tasks from the written operations. Clients add them by themselves, wherever
    // a shorter run ends.
    if let Some(written) = &mut output.random_events {
        written.operations.retain(|call| {
            let is_task = run.recovery.calls.contains(&(NodeId::client(call.client), call.at));
            Op::read(&call.op).is_some() && !is_task
        });
    }

    if let (Some(trace), Some(recorded)) = (&mut output.trace, run.recorded.take()) {
        trace.details.recorded = recorded;
    }
    output.outcome.notes = std::mem::take(&mut run.notes);
    output.outcome.untested.extend(run.unread_lines.check(&run.facts));
    run.store_answers.report(&mut output.outcome);
    cluster.on_end(run);
    output
}

/// Whether the scenario gives the number of the operations, or lists them.
fn is_fixed(job: &Job<'_>) -> bool {
    job.clients.as_ref().is_some_and(|clients| clients.operations > 0 || clients.written.is_some())
}

/// Builds the state with which the clients of this job start.
fn start(job: &Job<'_>, cluster: &'static dyn Cluster) -> Run {
    let Load { workload, topology, accounts, balance, consistency, .. } = load(job);

    // The last attempt of a task must have time to end before the recovery time does.
    let settle = job.recovery_time.unwrap_or(RECOVERY);
    let margin =
        job.clients.as_ref().map_or(0, |clients| (clients.timeout * 2).0).min(settle.0 / 4);
    let last_try = job.plan.heal + Span(settle.0 - margin);

    // Let half of the runs that hold messages mostly read, which shows whether a node answers from an old state.
    let has_holds =
        job.plan.faults.iter().any(|planned| matches!(planned.fault, Fault::Hold { .. }));
    let reads_mostly = has_holds && job.seed % 2 == 1;

    // Flip the lowest bit in each second block of 32 seeds. The disks of servers differ between even and odd seeds, and
    // each form of the load must meet both.
    let flip = if cluster.has_libraries() { job.seed / 32 % 2 } else { 0 };

    let has_permanent_fault = job.plan.faults.iter().any(|planned| {
        let kind = planned.fault.kind();
        let stays = kind.lasts() && kind.disturbs() != Disturbs::Clock;
        planned.lasts == Lasts::Forever && stays
    });

    let mut run = Run {
        has_permanent_fault,
        last_try,
        recovery: Recovery::new(scope(job, workload, cluster), workload, accounts, last_try),
        bank: Bank::new(balance),
        reads_mostly,
        recorded: (job.extras.trace >= harness::TraceDetail::Operations).then(BTreeMap::new),
        seed: job.seed,
        workload,
        topology,
        // Servers get the first half of the recovery time. Maelstrom waits for 10 s, a third of the default.
        quiet: Span(settle.0 / if cluster.must_recover() { 2 } else { 3 }),
        clients: Clients::new(job.seed ^ flip),
        cluster: Some(cluster),
        ..Run::default()
    };
    run.recovery.must_all_serve = cluster.must_all_serve();
    run.recovery.excuses_silence =
        !cluster.must_recover() && (is_lossy(job) || has_permanent_fault);
    run.recovery.survival = Survival::new(workload, consistency);
    run.recovery.half_time = job.plan.heal + Span(settle.0 / 2);

    // Give the checks of facts what they must know about the scenario.
    run.facts.leaders.election = cluster.election();
    run.facts.transactions.has_clients = job.clients.is_some();
    run.facts.transactions.shows_numbers = !cluster.has_libraries();
    run.facts.subjects.keeps_lines = cluster.has_counterexample();
    run.facts.terms.has_clients = job.clients.is_some();
    run.facts.terms.healed = job.plan.heal;
    run.facts.terms.settle = settle;
    run.facts.terms.is_lossy = is_lossy(job);
    run.facts.terms.has_endless_fault = job.plan.faults.iter().any(|planned| {
        let kind = planned.fault.kind();
        planned.lasts == Lasts::Forever && !kind.is_crash() && kind.disturbs() != Disturbs::Clock
    });
    run
}

/// Adds notes on the nodes that have only refused after the faults, or may have.
fn note_refusals(run: &mut Run, cluster: &dyn Cluster) {
    for node in run.recovery.refusing.iter().filter(|_| !cluster.must_all_serve()) {
        let note = "served requests earlier, but refused all of them after the faults. That is allowed, because a \
                    former leader may do so; to forbid it, write all-serve = true in [server]";
        run.notes.add(note, [node.to_string()]);
    }
    for node in &run.recovery.doubtful {
        let note = "sent data, but the client raised its error more than 20 ms later, so the request counts as \
                    unanswered. If the server refused the request, let the client raise `splitbrain.Failed`";
        run.notes.add(note, [node.to_string()]);
    }
}

fn is_lossy(job: &Job<'_>) -> bool {
    job.settings.network.loss.0 > 0 || job.settings.network.corrupt.0 > 0
}

/// Chooses what the clients do after the faults.
fn scope(job: &Job<'_>, workload: Workload, cluster: &dyn Cluster) -> Scope {
    let faults = &job.plan.faults;
    let has_faults = !faults.is_empty() || !job.plan.messages.is_empty() || is_lossy(job);
    let reads_keys = match workload {
        // Without faults, a fixed list of operations has the reads that its author wants.
        Workload::LinKv => has_faults || !is_fixed(job),
        other => other == Workload::Bank || other.has_transactions(),
    };
    match cluster.must_recover() {
        true => Scope::All,
        false if reads_keys => Scope::Keys,
        false => Scope::Nothing,
    }
}

/// Leaves a check open if the final reads lack a write of a transaction, but could not show that it is lost. It
/// then does not count as lost. A fault that never heals excuses this.
fn doubt_missing_writes(outcome: &mut Outcome, run: &Run) {
    let survival = &run.recovery.survival;
    let has_failed =
        outcome.finding(FINAL_READS).is_some_and(|finding| finding.verdict == Verdict::Broken);
    if !has_failed && survival.count_lost() > Some(0) {
        outcome.counts.remove("lost-writes");
    }
    if outcome.verdict() == Verdict::Broken || run.facts.terms.has_endless_fault {
        return;
    }

    let first = |fate| survival.keys().find_map(|key| survival.describe(key, fate));

    // A correct store may order its writes in this way, so other runs can show that it keeps them.
    if let Some(write) = first(Fate::Doubtful) {
        let why = format!(
            "in seed {}, {write}, but the key ended with an earlier value. The isolation level \
             allows that order of the writes; the workload txn-list-append can show \
             whether writes are lost",
            run.seed
        );
        outcome.untested.push(Check::open(Source::Evidence, "acknowledged writes survive", &why));
    }

    // A write that no read has shown may be lost, whatever other runs show.
    let was_hurried = run.recovery.is_untried(FINAL_READS) && !run.recovery.excuses_silence;
    if let Some(write) = first(Fate::Lost).filter(|_| was_hurried) {
        let why = format!(
            "in seed {}, {write}, but the final reads had not shown it when the run ended; \
             raise `settle`",
            run.seed
        );
        outcome.untested.push(Check::open(Source::Runs, "the final reads end", &why));
    }
}

/// Corrects the outcome for votes that a restart has hidden. A program can crash after it has stored the outcome of a
/// transaction, and before it states it.
fn judge_forgotten_votes(RunOutput { outcome, trace, .. }: &mut RunOutput, run: &Run) {
    if !run.is_whole {
        return;
    }
    let Some(all_end) = outcome.finding(ALL_END.name) else { return };
    let have_all_ended = all_end.verdict == Verdict::Holds;
    let is_open = all_end.promised && all_end.verdict != Verdict::Broken;
    let transactions = &run.facts.transactions;

    // A lost vote is a likely bug, so other runs do not make up for it. A hidden line only leaves this run unjudged.
    if is_open && let Some(missed) = transactions.missed_commit(&run.facts.incarnations) {
        let why = format!(
            "in seed {}, {missed}. Store each vote; after a restart, print it or its outcome again",
            run.seed
        );
        outcome.untested.push(Check::open(Source::Runs, "votes survive a restart", &why));
    }

    // If all nodes may know each outcome, drop the waits in doubt that only lack their last line.
    let is_only_unstated = transactions.has_unstated_commit()
        && transactions.in_doubt().is_none()
        && !transactions.has_lost_vote();
    if have_all_ended || is_only_unstated {
        drop_open_waits(outcome, trace);
    }

    // Record such a wait as abandoned. It can have any length, so it is no sample, and no limit is known to hold.
    if transactions.has_unstated_commit() && !outcome.details.open_waits.contains_key("in-doubt") {
        outcome.details.abandoned.push(("in-doubt", vec![0]));
    }
}

/// Removes the waits in doubt that have not ended from the samples and from the trace.
fn drop_open_waits(outcome: &mut Outcome, trace: &mut Option<Trace>) {
    let Some(open) = outcome.details.open_waits.remove("in-doubt") else { return };
    let Some(samples) = outcome.samples.get_mut("in-doubt") else { return };
    samples.0.retain(|wait| !open.0.contains(wait));
    if let Some(trace) = trace {
        trace.highlights.retain(|highlight| highlight.kind != "transactions in doubt");
    }
}

/// Adds to the outcome what only the nodes and clients of a program know.
fn explain(outcome: &mut Outcome, run: &Run) {
    // Take back the promise of a leader if the lines cannot show it. A server may lead again after a restart without
    // the line that `leads` matches.
    for finding in &mut outcome.findings {
        if finding.verdict == Verdict::Broken && finding.property == LEADER_AGAIN.name {
            finding.promised &= run.facts.leaders.is_promised();
        }
    }

    // Add the details of a crash, or the last error of a client, to the violations that they explain.
    let as_remark = |error: &String| format!("Last error: {error}");
    for Finding { property, reason, .. } in outcome.violations_mut() {
        let property = property.as_str();
        let is_refused = property == super::NODES_RECOVER.name && !run.recovery.refusing.is_empty();
        if property == "no-panic" {
            reason.append(run.crash.clone().unwrap_or_default());
        } else if property == WRITES_AGAIN.name {
            reason.remarks.extend(run.clients.last_error_of_write.as_ref().map(as_remark));
        } else if is_refused || ["live-again", FINAL_READS].contains(&property) {
            reason.remarks.extend(run.clients.last_error.as_ref().map(as_remark));
        }
    }
}

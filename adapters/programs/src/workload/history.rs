//! Judges the history of a run with the checkers of `splitbrain check`.

use super::operations::Delivery;
use super::wire::FOUND_OTHER;
use super::{Load, Op, Requests, Workload, run::Run};
use checkers::model::HistoryVerdict;
use histories::read::{Builder, Call, Status};
use histories::{Checked, Error, Figure, History, Options, Value};
use sim_core::history::Operation;
use sim_core::outcome::Verdict;
use sim_core::stored_text;
use sim_core::trace::TraceBlame;
use sim_core::{Ending, Time};
use std::cell::Cell;

/// Judges the operations of a run. Returns the verdict, and figures such as the stable latencies.
pub(crate) fn judge(
    load: &Load,
    operations: &[Operation<Requests>],
    budget: u64,
    is_cancelled: &dyn Fn() -> bool,
    run: &mut Run,
) -> (HistoryVerdict, Vec<Figure>) {
    if run.recorded.is_some() {
        record(load, operations, run);
    }

    // A workload without a model, such as a lock, has its own checker.
    let mut verdict = HistoryVerdict { operations: operations.len() as u64, ..Default::default() };
    let Some((property, model, level)) = load.demand() else { return (verdict, Vec::new()) };
    verdict.property = Some(property);
    if operations.is_empty() {
        return (verdict, Vec::new());
    }

    // Limit the search by how often the checkers ask whether to stop. They ask after every few thousand steps, so the
    // limit does not depend on the machine.
    let asked = Cell::new(0);
    let max = budget / 100 + verdict.operations;
    let reason_to_stop = |_| {
        let earlier = asked.replace(asked.get() + 1);
        if is_cancelled() {
            Some("the run was stopped".to_owned())
        } else if earlier > max {
            Some("the search for a valid order of the operations reached its limit".to_owned())
        } else {
            None
        }
    };

    // Run the checkers. A history that they cannot read leaves the run undecided.
    let mut options = options_of(load);
    options.model = Some(model);
    options.level = level;
    let judged = history(operations, run)
        .and_then(|history| histories::judge(&history, &options, &reason_to_stop));
    let mut checked = match judged {
        Ok(checked) => checked,
        Err(error) => {
            // Name the operation that does not fit. Lines count from 1, and the line 0 is no operation.
            verdict.why = describe_mismatch(load, operations.get(error.line.wrapping_sub(1)));
            return (HistoryVerdict { verdict: Verdict::Unknown, ..verdict }, Vec::new());
        }
    };

    // Take over their verdict, with the ids of our requests in its text.
    let ids = Vec::from_iter(operations.iter().map(|operation| operation.id));
    verdict.verdict = checked.verdict;
    verdict.keys = checked.keys;
    verdict.why = stored_text::with_requests(&checked.why, load.workload.has_transactions(), &ids);

    // Refine the verdict with what only the clients know.
    if load.workload == Workload::Queue {
        let was_stopped = asked.get() > max + 1 || is_cancelled();
        if checked.verdict == Verdict::Unknown && !was_stopped {
            verdict.why = "jobs are missing, but the clients could not empty the queue within the recovery time; \
                raise `settle`".into();
        }
        explain_missing_jobs(load, &checked, run);
    }
    if let Some(why) = lack_of_final_reads(load, operations, &checked) {
        verdict.why = why.into();
        return (HistoryVerdict { verdict: Verdict::NotJudged, ..verdict }, Vec::new());
    }
    if checked.verdict == Verdict::Broken {
        explain_violation(load, operations, &mut checked, &mut verdict, run);
    }
    (verdict, checked.figures)
}

/// Keeps the operations in Maelstrom's form, for exports.
fn record(load: &Load, operations: &[Operation<Requests>], run: &mut Run) {
    let all = operations
        .iter()
        .map(|operation| {
            (operation.id, super::recorded::of(operation, is_final(operation, run), run))
        })
        .chain(super::recorded::demands(load))
        .collect();
    run.recorded = Some(all);
}

/// The options of the checkers for this load, without a model and a level.
fn options_of(load: &Load) -> Options {
    let mut options = Options::default();
    options.keeps_times = true;
    options.forbids_duplicates = load.delivery == Delivery::ExactlyOnce;
    if load.workload == Workload::Bank {
        (options.initial, options.allow_negative) = (load.total().into(), load.allow_negative);
    }
    options
}

/// Says that an operation, or else the whole history, does not fit the workload.
fn describe_mismatch(load: &Load, operation: Option<&Operation<Requests>>) -> String {
    let subject = match operation {
        Some(operation) => format!("`{}` ({})", operation.op, operation.id),
        None => "the history".to_owned(),
    };
    format!("{subject} does not fit the workload {}", load.workload.name())
}

/// Why the history cannot be judged, if it lacks its final reads. The checker takes the last reads for them, so a loss
/// that it finds may only be a delay.
fn lack_of_final_reads(
    load: &Load,
    operations: &[Operation<Requests>],
    checked: &Checked,
) -> Option<&'static str> {
    let has_ended = !load.workload.has_final_reads()
        || operations.iter().any(|operation| {
            matches!(
                (&operation.op, &operation.returned),
                (Op::FinalRead | Op::FinalPoll | Op::FinalDequeue, Some((_, Ending::Ok(_))))
            )
        });
    let is_certain = |name: &String| !name.starts_with("lost-") && name != "not-converged";
    if has_ended || checked.anomalies.iter().any(is_certain) {
        return None;
    }

    let has_tried = operations.iter().any(|operation| operation.op.is_final());
    Some(if has_tried { "no final read succeeded" } else { "the run ended before the final reads" })
}

/// Adds the operations that cause a violation to its verdict, and reports them to the cluster.
fn explain_violation(
    load: &Load,
    operations: &[Operation<Requests>],
    checked: &mut Checked,
    verdict: &mut HistoryVerdict,
    run: &Run,
) {
    // An element that only some nodes lack is not lost.
    if load.workload.is_set()
        && checked.anomalies == ["lost-element"]
        && let Some(why) = super::replicas::correct(checked, operations, &run.recovery.final_reads)
    {
        verdict.why = why;
    }

    verdict.blame = blame(checked, operations, &verdict.why);
    let cited = verdict.blame.iter().flat_map(|blame| &blame.operations);
    let cited = cited.filter(|id| stored_text::mentions(&verdict.why, &id.to_string()));
    let is_lost = checked.anomalies.iter().any(|name| name == "lost-element");
    run.cluster().on_blame(&Vec::from_iter(cited.copied()), is_lost, operations);
    verdict.at = verdict.blame.as_ref().map(|blame| blame.at);
}

/// Says why missing jobs do not count as lost.
fn explain_missing_jobs(load: &Load, checked: &Checked, run: &mut Run) {
    if checked.figures.iter().any(|figure| figure.name == "possibly-lost") {
        let advice = match load.acks {
            true => "clients.delivery = \"at-least-once\" checks each job",
            false => "if the queue has acknowledgements, clients.acks = true checks each job",
        };
        let note = format!(
            "jobs were never delivered, but do not count as lost, because dequeues with an unknown result may have \
             taken them; {advice}"
        );
        run.notes.add(&note, None);
    }
}

/// A final read that a later one has replaced was only late.
fn is_final(operation: &Operation<Requests>, run: &Run) -> bool {
    operation.op.is_final() && !run.recovery.repeated.contains(&operation.id)
}

/// Turns the operations into a history for the checkers. Its lines count from 1.
fn history(operations: &[Operation<Requests>], run: &Run) -> Result<History, Error> {
    let mut builder = Builder::default();
    let offset = run.cluster().value_offset();
    for (line, operation) in (1..).zip(operations) {
        let (status, end, result) = match &operation.returned {
            Some((at, Ending::Ok(result))) if result.0 == FOUND_OTHER => {
                (Status::Mismatch, Some(at), None)
            }
            Some((at, Ending::Ok(result))) => (Status::Ok, Some(at), Some(result.0.as_str())),
            Some((at, Ending::Fail)) => (Status::Fail, Some(at), None),
            Some((_, Ending::Unknown)) | None => (Status::Unknown, None, None),
        };

        // Describe the call. The history counts its clients from 1.
        let mut call = Call::default();
        call.client = Value::Int(operation.id.client.index() as i64 + 1);
        call.value = value(&operation.op, result)
            .ok_or_else(|| Error::new(line, "cannot read the result"))?;
        // A violation must name a value as the servers know it.
        if let (Op::Get { .. } | Op::Write { .. }, Value::Int(value)) =
            (&operation.op, &mut call.value)
        {
            *value = value.saturating_add(offset);
        }
        if let Op::Get { key }
        | Op::Write { key, .. }
        | Op::Cas { key, .. }
        | Op::Send { key, .. } = operation.op
        {
            call.key = key.into();
        }
        call.start = operation.invoked.0 as i64;
        call.is_final = is_final(operation, run);

        // A last dequeue that has found the queue empty counts as a drain.
        let mut name = operation.op.name();
        if run.clients.jobs.is_drain(operation.id) {
            name = "drain";
            call.value = Value::List([].into());
        }
        builder.push(name, call, (status, end.map(|at| at.0 as i64)));
    }
    Ok(builder.finish())
}

/// What an operation wrote or returned. `result` is the JSON with which the program answered.
fn value(op: &Op, result: Option<&str>) -> Option<Value> {
    let returned = || result.map_or(Some(Value::Nil), Value::from_json);
    let list = |items: Vec<Value>| Value::List(items.into());
    Some(match op {
        Op::Echo(text) => list(vec![text.as_str().into(), returned()?]),
        Op::Generate | Op::Read | Op::FinalRead | Op::Get { .. } | Op::Wire(_) => returned()?,
        Op::Broadcast(value) | Op::Add(value) | Op::Write { value, .. } => Value::Int(*value),
        Op::Cas { from, to, .. } => list(vec![Value::Int(*from), Value::Int(*to)]),
        Op::Enqueue(job) => Value::Int(*job),
        Op::Dequeue | Op::FinalDequeue => returned()?,
        Op::Transfer { from, to, amount } => list([*from, *to, *amount].map(Value::Int).into()),
        Op::Acquire | Op::Release => return None,
        Op::Txn(_) if result.is_some() => returned()?,
        Op::Txn(steps) => {
            let steps = steps.iter().map(|step| step.parts()).map(|(name, key, value)| {
                list(vec![name.into(), key.into(), value.map_or(Value::Nil, Value::Int)])
            });
            list(steps.collect())
        }
        Op::Send { message, .. } if result.is_some() => {
            list(vec![returned()?, Value::Int(*message)])
        }
        Op::Send { message, .. } => Value::Int(*message),
        Op::Poll | Op::FinalPoll => list(vec![list(vec!["poll".into(), returned()?])]),
        Op::Assign(keys) | Op::Resume(keys) | Op::FinalAssign(keys) => {
            list(keys.iter().copied().map(Value::Int).collect())
        }
    })
}

fn blame(checked: &Checked, operations: &[Operation<Requests>], why: &str) -> Option<TraceBlame> {
    let cited = checked.conflict.iter().filter_map(|entry| operations.get(entry.line as usize - 1));
    let end = |operation: &Operation<Requests>| {
        operation.returned.as_ref().map_or(operation.invoked, |(at, _)| *at)
    };
    let at: Time = cited.clone().map(end).max()?;
    Some(TraceBlame {
        key: 0,
        operations: cited.map(|operation| operation.id).collect(),
        at,
        sentence: why.to_owned(),
    })
}

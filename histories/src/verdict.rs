//! Judges a history with its model, and reports the result with the lines of the operations.

use crate::history::{History, NEVER, Status, Verb};
use crate::models::{self, Finding, Task};
use crate::{Checked, Cited, Error, Level, Model, Options};
use results::json::check::Bar;
use results::outcome::Verdict;
use results::words::{count, either};
use std::cell::{Cell, RefCell};

/// Is called often during a search, with the number of operations that are ordered so far. To end the search, it
/// returns the reason, such as "the time limit was reached".
pub type Watch<'a> = &'a dyn Fn(u64) -> Option<String>;

/// How many operations of the longest order are described.
const ORDER_END: usize = 5;
/// The maximum number of operations that a page draws, besides those of the conflict.
const DRAWN: usize = 20_000;

/// Judges a history.
///
/// # Errors
///
/// If an operation or an option does not fit the model. The line is 0 for an option.
pub fn judge(history: &History, options: &Options, watch: Watch<'_>) -> Result<Checked, Error> {
    let model = options.model.unwrap_or_else(|| Model::guess(history));
    check_verbs(history, model, options)?;
    let level = level(model, options)?;
    let (stop, ordered) = (Cell::new(None), Cell::new(0));
    let go_on = |now: u64| {
        ordered.set(ordered.get().max(now));
        watch(now).map(|reason| stop.set(Some(reason))).is_none()
    };
    let notes = RefCell::new(history.notes.clone());
    let task = Task { history, options, model, level, go_on: &go_on, notes };
    let all = &history.operations;
    let mut found = match all.iter().any(|one| one.observes()) {
        true => models::judge(&task)?,
        false => Finding::nothing_to_judge(),
    };
    if let (Verdict::Unknown, Some(reason)) = (found.verdict, stop.take()) {
        let ordered = count(ordered.get());
        found.why = format!("{reason}; until then, an order was found for {ordered} operations");
    }
    let with = |test: fn(Status) -> bool| all.iter().filter(|one| test(one.status)).count() as u64;
    let cite = |indices: &[usize]| indices.iter().map(|at| cited(history, *at)).collect();
    Ok(Checked {
        schema: "splitbrain.check/1".into(),
        file: "history".into(),
        format: history.format.into(),
        model: model.name().into(),
        level: if model == Model::Bank { "constant-total" } else { level.name() }.into(),
        verdict: found.verdict,
        why: found.why,
        recorded_verdict: None,
        operations: all.len() as u64,
        failed: with(|status| matches!(status, Status::Fail | Status::Mismatch)),
        unknown: with(|status| status == Status::Unknown),
        clients: history.clients.values.len() as u64,
        keys: history.keys.values.len() as u64,
        anomalies: found.anomalies,
        conflict: cite(&found.conflict),
        order_end: cite(&found.order[found.order.len().saturating_sub(ORDER_END)..]),
        order: found.order,
        notes: task.notes.take().0,
    })
}

fn check_verbs(history: &History, model: Model, options: &Options) -> Result<(), Error> {
    let verbs = model.verbs();
    let Some(one) = history.operations.iter().find(|one| !verbs.contains(&one.verb)) else {
        return Ok(());
    };
    let name = history.names.value(one.name).name();
    let verbs: Vec<_> = verbs.iter().map(|verb| format!("{verb:?}").to_lowercase()).collect();
    let message = format!(
        "the {}model {} has no operation `{name:.60}`; expected {}. Choose another --model, or \
         write --ignore {name:.60} if it changes no data",
        if options.model.is_none() { "guessed " } else { "" },
        model.name(),
        either(&verbs),
    );
    Err(Error::new(one.line as usize, message))
}

fn level(model: Model, options: &Options) -> Result<Level, Error> {
    let levels = model.levels();
    let refuse = |what: String| Err(Error::new(0, format!("the model {} {what}", model.name())));
    match (options.level, levels.first()) {
        (None, first) => Ok(first.copied().unwrap_or(Level::Linearizable)),
        (Some(_), None) => refuse("checks the total, and has no levels; leave out --level".into()),
        (Some(level), Some(first)) if level.is_real_time() => Ok(*first),
        (Some(level), _) if levels.contains(&level) => Ok(level),
        (Some(level), _) => {
            let names: Vec<_> = levels.iter().map(|level| level.name().to_owned()).collect();
            refuse(format!("has no level {}; use {}", level.name(), either(&names)))
        }
    }
}

fn cited(history: &History, index: usize) -> Cited {
    let one = &history.operations[index];
    let text = history.describe(one);
    let is_transaction = one.verb == Verb::Txn;
    Cited {
        index,
        file: history.files.get(one.file as usize).cloned(),
        line: one.line,
        end_line: (one.end_line != one.line).then_some(one.end_line),
        client: history.clients.value(one.client).name(),
        // Anomalies name transactions by their numbers.
        text: if is_transaction { format!("T{}: {text}", index + 1) } else { text },
    }
}

/// What a page draws: the conflict, at most 20 000 operations around its end, and the faults among these.
pub fn bars(history: &History, checked: &Checked) -> Vec<Bar> {
    let all = &history.operations;
    let conflict = checked.conflict.iter().map(|one| one.index);
    let until = (conflict.clone().max().unwrap_or(0) + DRAWN / 5).max(DRAWN).min(all.len());
    let from = until.saturating_sub(DRAWN);
    let drawn: Vec<usize> = conflict.filter(|at| *at < from).chain(from..until).collect();
    let Some(last) = all[..until].last() else { return Vec::new() };
    let first_time = all.iter().map(|one| one.times[0]).min().unwrap_or(0);
    let ends = drawn.iter().map(|at| all[*at].end).filter(|end| *end != NEVER);
    let last_place = ends.fold(last.call, u32::max) + 1;
    let last_time = drawn.iter().flat_map(|at| all[*at].times).max().unwrap_or(0);
    let since =
        |times: [i64; 2]| history.has_times.then(|| times.map(|at| at.abs_diff(first_time)));
    let operations = drawn.iter().map(|at| {
        let one = &all[*at];
        Bar {
            operation: cited(history, *at),
            key: history.keys.value(one.key).name(),
            status: match one.status {
                Status::Ok | Status::Mismatch => "ok",
                Status::Fail => "fail",
                Status::Unknown => "unknown",
            },
            places: [one.call, one.end.min(last_place)],
            times: since(if one.end == NEVER { [one.times[0], last_time] } else { one.times }),
        }
    });
    let faults = history.faults.iter().filter(|fault| from == 0 || fault.place >= all[from].call);
    let faults = faults.filter(|fault| fault.place <= last_place).map(|fault| {
        let (line, client, text) = (fault.line, "nemesis".into(), fault.text.clone());
        Bar {
            operation: Cited { index: all.len(), file: None, line, end_line: None, client, text },
            key: String::new(),
            status: "fault",
            places: [fault.place; 2],
            times: since([fault.time.max(first_time); 2]),
        }
    });
    operations.chain(faults).collect()
}

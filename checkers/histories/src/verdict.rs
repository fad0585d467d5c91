//! Judges a history with its model, and reports the result with the lines of the operations.

use crate::history::{History, NEVER, Notes, Status, Verb};
use crate::models::{self, Finding, Progress, Task};
use crate::{Checked, Cited, Error, Level, Model, NamedLevel, Note, Options, Value, initial};
use results::json::check::Bar;
use results::outcome::Verdict;
use results::words::{count, either};
use std::cell::RefCell;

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
    let options = &Options { test: options.test.with_log(&history.test), ..options.clone() };
    let model = options.model.unwrap_or_else(|| Model::guess(history));
    if history.stopped.is_some() {
        let level = options.level.or(model.default_level()).unwrap_or(Level::Linearizable);
        return judge_at(history, options, model, level, watch);
    }

    if options.allow_negative && model != Model::Bank {
        let message =
            format!("the data type {} has no balances; leave out --allow-negative", model.name());
        return Err(Error::new(0, message));
    }

    // A test can demand levels of which none implies the other, such as serializable and strong snapshot isolation.
    let demands = demands(model, options)?;
    let mut strictest: Vec<Level> = Vec::new();
    for demand in &demands {
        let level = supported(model, demand.implies)?;
        if !strictest.iter().any(|other| other.implies(level)) {
            strictest.retain(|other| !level.implies(*other));
            strictest.push(level);
        }
    }

    let first = strictest.first().copied().unwrap_or_else(|| default_level(model, options));
    let mut worst = judge_at(history, options, model, first, watch)?;
    for &level in strictest.iter().skip(1) {
        if worst.verdict != Verdict::Broken {
            let checked = judge_at(history, options, model, level, watch)?;
            worst = if checked.verdict > worst.verdict { checked } else { worst };
        }
    }

    // A history that satisfies only a weaker level may still violate the one that was asked for.
    let is_untested = |demand: &&NamedLevel| {
        demand.implies != demand.implied_by
            && !strictest.iter().any(|level| level.implies(demand.implied_by))
    };
    if let Some(demand) = demands.iter().find(is_untested)
        && worst.verdict == Verdict::Holds
    {
        worst.verdict = Verdict::NotJudged;
        worst.why = format!(
            "{} was not tested, because it has no checker; write --level {}, which is stricter, or --level {}, \
             which holds",
            demand.name,
            demand.implied_by.name(),
            worst.level
        );
    }
    Ok(worst)
}

/// The levels that the options ask for, or else those that the stored test of a history of transactions did.
fn demands(model: Model, options: &Options) -> Result<Vec<NamedLevel>, Error> {
    if let Some(level) = options.level {
        let own = NamedLevel { name: level.name(), implies: level, implied_by: level };
        return Ok(vec![options.named_level.unwrap_or(own)]);
    }

    let find = |name: &String| {
        NamedLevel::find(name).ok_or_else(|| {
            let message = format!(
                "the recorded test requires the unknown consistency model `{name:.60}`; choose a level, for \
                 example with --level serializable"
            );
            Error::new(0, message)
        })
    };
    options.test.isolation.iter().filter(|_| is_transactional(model)).map(find).collect()
}

/// Judges a history at one level, and builds the report.
fn judge_at(
    history: &History,
    options: &Options,
    model: Model,
    level: Level,
    watch: Watch<'_>,
) -> Result<Checked, Error> {
    let progress = Progress::default();
    let all = &history.operations;
    let is_cancelled = |ordered: u64| !progress.ask(watch, ordered);
    let notes = RefCell::new(history.notes.clone());
    let figures = RefCell::default();
    let task = Task {
        history,
        options,
        model,
        level,
        is_cancelled: &is_cancelled,
        progress: &progress,
        notes,
        figures,
    };

    // A history that was read only in part cannot be judged.
    let mut found = match &history.stopped {
        Some(reason) => Finding::undecided(&format!(
            "{reason}; up to that point, {} operations were read",
            count(all.len() as u64)
        )),
        None => {
            check_verbs(history, model, options)?;
            unless_interrupted(&task, models::judge(&task)?)
        }
    };

    // Explain the verdict further, and note what may make it misleading.
    match (found.verdict, progress.stopped()) {
        (Verdict::Unknown, Some(why)) => found.why = why,
        (Verdict::Broken, None) if !options.no_explain => advise(&task, &mut found),
        _ => {}
    }
    note_stored_level(&task);
    note_stored_end(&task);
    note_doubtful_keys(&task);

    let Notes { listed: mut notes, untested } = task.notes.take();
    match untested {
        Some(why) if found.verdict == Verdict::Holds => found = Finding::not_judged(&why),
        Some(what) => notes.push(Note { what, count: 1, first_line: 0 }),
        None => {}
    }

    let count_with = |test: fn(Status) -> bool| {
        all.iter().filter(|operation| test(operation.status)).count() as u64
    };
    let cite = |indices: &[usize]| indices.iter().map(|at| cited(history, *at)).collect();
    let is_model_unknown = all.is_empty() && history.stopped.is_some();
    let model_name = if is_model_unknown { "unknown" } else { model.name() };
    Ok(Checked {
        schema: "splitbrain.check/1".into(),
        file: "history".into(),
        format: history.format.into(),
        model: model_name.into(),
        level: model.invariant().unwrap_or(level.name()).into(),
        verdict: found.verdict,
        why: found.why,
        recorded_verdict: None,
        operations: all.len() as u64,
        failed: count_with(|status| matches!(status, Status::Fail | Status::Mismatch)),
        unknown: count_with(|status| status == Status::Unknown),
        clients: history.clients.values.len() as u64,
        keys: history.keys.values.len() as u64,
        anomalies: found.anomalies,
        conflict: cite(&found.conflict),
        order_end: cite(&found.order[found.order.len().saturating_sub(ORDER_END)..]),
        order: found.order,
        notes,
        figures: task.figures.take(),
    })
}

/// The last reads of a test that was interrupted early are no final reads, so what they lack may be only late.
fn unless_interrupted(task: &Task<'_>, found: Finding) -> Finding {
    let test = &task.options.test;
    let needs_final_reads =
        task.model == Model::Kafka || (task.level == Level::Eventual && task.model != Model::Queue);
    let is_missing = |name: &String| name.starts_with("lost-") || name == "not-converged";
    let may_be_late = found.verdict == Verdict::Broken && found.anomalies.iter().all(is_missing);
    match test.is_interrupted && !test.has_recovered && needs_final_reads && may_be_late {
        true => Finding::undecided(
            "the test ended before its final reads, so a missing update may be lost or only late",
        ),
        false => found,
    }
}

/// Adds advice to a violation if the history holds with an option that is often forgotten.
fn advise(task: &Task<'_>, found: &mut Finding) {
    // Try other initial values.
    for start in initial::candidates(task.history, task.model, task.options) {
        if holds_with(task, task.level, start.clone()) {
            blame_early_read(task, found);
            let argument = initial::argument(&start);
            found.why += &format!(
                "\nThe history holds if each key starts as {start}. If it does, write --initial {argument}"
            );
            return;
        }
    }

    // Try eventual consistency, unless the user has chosen a level.
    let may_be_stale = task.options.level.is_none()
        && task.level != Level::Eventual
        && task.model.levels().contains(&Level::Eventual);
    if may_be_stale && holds_with(task, Level::Eventual, task.options.initial.clone()) {
        found.why += "\nThe history holds at a weaker level. If your system promises no more, write --level eventual";
    }
}

/// Judges the history again with another level or initial value. Advice is worth only a short search.
fn holds_with(task: &Task<'_>, level: Level, initial: Value) -> bool {
    let options = Options { initial, no_explain: true, ..task.options.clone() };
    let max_turns = 200 + task.history.operations() / 20;
    let turns = std::cell::Cell::new(0);
    let is_cancelled = |ordered| {
        turns.set(turns.get() + 1);
        turns.get() > max_turns || (task.is_cancelled)(ordered)
    };

    let notes = RefCell::default();
    let figures = RefCell::default();
    let progress = &Progress::default();
    let task = Task {
        options: &options,
        level,
        is_cancelled: &is_cancelled,
        progress,
        notes,
        figures,
        ..*task
    };
    models::judge(&task).is_ok_and(|found| found.verdict == Verdict::Holds)
}

/// If a conflict is a read and a later write of its value, blames the read alone.
fn blame_early_read(task: &Task<'_>, found: &mut Finding) {
    let all = &task.history.operations;
    let [first, second] = found.conflict[..] else { return };
    let is_read_then_write =
        all[first].observes() && !all[second].observes() && all[first].end < all[second].call;
    if is_read_then_write && !is_transactional(task.model) {
        let why = format!("{} saw a value before any write of it", task.history.cite(first));
        *found = Finding::broken(vec![first], why);
    }
}

fn note_stored_level(task: &Task<'_>) {
    let test = &task.options.test;
    let note = match test.isolation.as_slice() {
        _ if task.options.level.is_some() => return,
        _ if task.model == Model::Queue && test.forbids_duplicates => {
            "the recorded test allows any order, but no duplicates".into()
        }
        _ if task.level == Level::Eventual && test.is_eventual => {
            "the recorded test allows stale reads".into()
        }
        all if all.is_empty() || !is_transactional(task.model) => return,
        all => format!("the recorded test requires {}", all.join(" and ")),
    };

    task.notes.borrow_mut().add(&format!("{note}; --level sets another level"), 0);
}

/// Notes the operations whose key may be mistyped. Each key is judged alone, so such a slip can hide a violation.
fn note_doubtful_keys(task: &Task<'_>) {
    use Verb::{Add, Append, Cas, Delete, Read, Remove, Write};

    let keys = &task.history.keys.values;
    let is_alike = alike_keys(keys);
    for operation in &task.history.operations {
        let uses_key =
            matches!(operation.verb, Add | Append | Cas | Delete | Read | Remove | Write);
        if !uses_key || operation.status == Status::Fail {
            continue;
        }

        let mut notes = task.notes.borrow_mut();
        let line = operation.line;
        if is_alike[operation.key as usize] {
            notes.add(
                "two keys differ only in spaces or quotes; they are checked as separate keys",
                line,
            );
        }
        let lacks_key = keys.len() > 1 && keys[operation.key as usize].is_nil();
        if lacks_key && (operation.is_ok() || !operation.value.is_nil()) {
            notes.add_untested(format!(
                "the operation on line {line} was not compared with those that have a key; give it a key too"
            ));
        }
    }
}

/// Says for each key whether it has the same plain text as an earlier one.
fn alike_keys(keys: &[Value]) -> Vec<bool> {
    let mut seen = rustc_hash::FxHashSet::default();
    let is_alike = |key: &Value| match key {
        Value::Text(text) | Value::Word(text) => !seen.insert(text.trim().to_owned()),
        Value::Int(number) => !seen.insert(number.to_string()),
        _ => false,
    };
    keys.iter().map(is_alike).collect()
}

fn note_stored_end(task: &Task<'_>) {
    let test = &task.options.test;
    let mut notes = task.notes.borrow_mut();
    if test.is_interrupted {
        notes.add("the log ends before its test did; only the logged operations are checked", 0);
    }
    if let Some(failure) = &test.failure {
        notes.add(&format!("the recorded test {failure}"), 0);
    }
}

fn is_transactional(model: Model) -> bool {
    model.levels().contains(&Level::Serializable)
}

fn check_verbs(history: &History, model: Model, options: &Options) -> Result<(), Error> {
    let verbs = model.verbs();
    let Some(operation) =
        history.operations.iter().find(|operation| !verbs.contains(&operation.verb))
    else {
        return Ok(());
    };
    let name = history.names.value(operation.name).name();
    let verbs: Vec<_> = verbs.iter().map(|verb| format!("{verb:?}").to_lowercase()).collect();
    let message = format!(
        "the {}data type {} has no operation `{name:.60}`; expected {}. Choose another --model, or write --ignore \
         {name:.60} if it changes no data",
        if options.model.is_none() { "guessed " } else { "" },
        model.name(),
        either(&verbs),
    );
    Err(Error::new(operation.line as usize, message))
}

/// The level of a history for which none is demanded.
fn default_level(model: Model, options: &Options) -> Level {
    if options.test.is_eventual && model.levels().contains(&Level::Eventual) {
        return Level::Eventual;
    }
    model.default_level().unwrap_or(Level::Linearizable)
}

/// The model's own form of a level.
fn supported(model: Model, level: Level) -> Result<Level, Error> {
    let levels = model.levels();
    let problem = match levels.first() {
        Some(first) if level.is_real_time() => return Ok(*first),
        Some(_) if levels.contains(&level) => return Ok(level),
        Some(_) => {
            let names: Vec<_> = levels.iter().map(|level| level.name().to_owned()).collect();
            format!("does not support the level {}; use {}", level.name(), either(&names))
        }
        None => "is checked against an invariant, and has no consistency levels; leave out --level"
            .into(),
    };
    Err(Error::new(0, format!("the data type {} {problem}", model.name())))
}

fn cited(history: &History, index: usize) -> Cited {
    let operation = &history.operations[index];
    let text = history.describe(operation);
    let is_transaction = operation.verb == Verb::Txn;
    Cited {
        index,
        file: history.files.get(operation.file as usize).cloned(),
        line: operation.line,
        end_line: (operation.end_line != operation.line).then_some(operation.end_line),
        client: history.clients.value(operation.client).name(),
        // Anomalies name transactions by their numbers.
        text: if is_transaction { format!("T{}: {text}", index + 1) } else { text },
    }
}

/// Returns the bars that a page draws: the conflict, at most 20 000 operations around its end, and their faults.
pub fn bars(history: &History, checked: &Checked) -> Vec<Bar> {
    // Choose the operations: a window around the end of the conflict, and the conflict's earlier ones.
    let all = &history.operations;
    let conflict = checked.conflict.iter().map(|cited| cited.index);
    let conflict_end = conflict.clone().max().unwrap_or(0);
    let until = (conflict_end + DRAWN / 5).max(DRAWN).min(all.len());
    let from = until.saturating_sub(DRAWN);
    let drawn: Vec<usize> = conflict.filter(|at| *at < from).chain(from..until).collect();
    let Some(last) = all[..until].last() else { return Vec::new() };

    // Find the edges of the drawing, both in time and in places (positions in the order of calls and ends).
    let first_time = all.iter().map(|operation| operation.times[0]).min().unwrap_or(0);
    let last_time = drawn.iter().flat_map(|at| all[*at].times).max().unwrap_or(0);
    let ends = drawn.iter().map(|at| all[*at].end).filter(|end| *end != NEVER);
    let last_index = ends.fold(last.call, u32::max) + 1;

    // Draw the operations. One without an end reaches to the right edge.
    let mut bars = Vec::new();
    for &index in &drawn {
        let operation = &all[index];
        let [start, end] = operation.times;
        let end = if operation.end == NEVER { last_time } else { end };
        bars.push(Bar {
            operation: cited(history, index),
            key: history.keys.value(operation.key).name(),
            status: match operation.status {
                Status::Ok | Status::Mismatch => "ok",
                Status::Fail => "fail",
                Status::Unknown => "unknown",
            },
            places: [operation.call, operation.end.min(last_index)],
            times: times_since(history, first_time, [start, end]),
        });
    }

    // Draw the faults inside the window, as bars without a length.
    for fault in &history.faults {
        let is_before = from > 0 && fault.index < all[from].call;
        if is_before || fault.index > last_index {
            continue;
        }
        let line = fault.line;
        let client = "nemesis".into();
        let text = fault.text.clone();
        bars.push(Bar {
            operation: Cited { index: all.len(), file: None, line, end_line: None, client, text },
            key: String::new(),
            status: "fault",
            places: [fault.index; 2],
            times: times_since(history, first_time, [fault.time.max(first_time); 2]),
        });
    }
    bars
}

/// Counts the start and the end of a bar from `first_time`, if the history has times.
fn times_since(history: &History, first_time: i64, times: [i64; 2]) -> Option<[u64; 2]> {
    history.has_times.then(|| times.map(|time| time.abs_diff(first_time)))
}

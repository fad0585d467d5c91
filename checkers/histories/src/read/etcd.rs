//! `operations.json` of etcd's robustness tests: objects with `ClientId`, `Input`, `Call`, `Output` and `Return`.

use super::{Reader, records};
use crate::Error;
use crate::history::{Operation, Status, Verb};
use crate::syntax::Node;
use crate::value::Value;

/// The name by which `--ignore` leaves out the reads of an earlier revision.
const HISTORICAL: &str = "historical-range";

pub(super) fn read<'t>(text: &'t str, file: u32, reader: &mut Reader<'t>) -> Result<(), Error> {
    let notes = records::each(text, &mut |map| operation(map, file, reader))?;
    reader.history.notes.merge(notes);
    Ok(())
}

/// Adds one request with its response to the history.
fn operation<'t>(map: Node<'_, 't>, file: u32, reader: &mut Reader<'t>) -> Result<(), Error> {
    let line = map.line() as u32;
    reader.check_cancelled()?;

    let field = |name: &str| {
        let expected = "expected ClientId, Input, Call, Output and Return";
        map.get(name)
            .ok_or_else(|| Error::new(map.line(), format!("`{name}` is missing; {expected}")))
    };
    let input = field("Input")?;
    let output = field("Output")?;

    // A read of an earlier revision has a name of its own, because the model cannot check its content.
    let wanted = input.get("Range").and_then(|range| range.get("Revision")?.int());
    let current = output.get("Revision").and_then(Node::int);
    let is_historical = wanted > Some(0) && wanted < current;
    let kind = input.get("Type").map_or("", Node::raw);
    let name = reader.name(kind);
    let historical = is_historical.then(|| reader.name(HISTORICAL));

    // Skip compactions and defragmentations, because they change no current data.
    if name.is_ignored || matches!(kind, "compact" | "defragment") {
        reader.note_ignored(name, line);
        return Ok(());
    }
    match historical {
        Some(name) if name.is_ignored => {
            reader.note_ignored(name, line);
            return Ok(());
        }
        Some(_) => reader.history.notes.add_untested(format!(
            "the content of reads at an earlier revision was not checked; write --ignore {HISTORICAL} to accept that"
        )),
        None => {}
    }
    check_steps(input)?;

    let start = reader.clock.read(field("Call")?)?;
    let end = reader.clock.read(field("Return")?)?;

    // Find the status. After `Error`, the request may or may not have taken effect. After `ClientError`, it has not.
    let output_has = |name| output.get(name).is_some_and(|text| !text.raw().is_empty());
    let status = if output_has("Error") {
        Status::Unknown
    } else if output_has("ClientError") {
        Status::Fail
    } else if end < start {
        return Err(Error::new(map.line(), "`Return` is before `Call`"));
    } else {
        Status::Ok
    };

    let is_known = matches!(kind, "range" | "txn" | "leaseGrant" | "leaseRevoke");
    let history = &mut reader.history;
    history.operations.push(Operation {
        verb: if is_known { Verb::Etcd } else { Verb::Other },
        status,
        name: name.number,
        client: history.clients.number(&Value::of(field("ClientId")?)),
        key: history.keys.number(&Value::Nil),
        value: Value::of(map),
        times: [start, end.max(start)],
        file,
        line,
        end_line: line,
        ..Operation::default()
    });
    Ok(())
}

/// Refuses a transaction with a step of an unknown type.
fn check_steps(input: Node<'_, '_>) -> Result<(), Error> {
    let branches = ["OperationsOnSuccess", "OperationsOnFailure"];
    let branches = branches.iter().filter_map(|branch| input.get("Txn")?.get(branch));
    for step in branches.flat_map(Node::items) {
        let kind = step.get("Type").map_or("", Node::raw);
        if !matches!(kind, "range-operation" | "put-operation" | "delete-operation") {
            let message = format!(
                "a step has the type `{kind:.40}`; expected range-operation, put-operation or delete-operation"
            );
            return Err(Error::new(step.line(), message));
        }
    }
    Ok(())
}

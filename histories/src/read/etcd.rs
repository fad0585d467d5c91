//! `operations.json` of etcd's robustness tests: objects with `ClientId`, `Input`, `Call`, `Output` and `Return`.

use super::{Reader, records};
use crate::Error;
use crate::history::{Operation, Status, Verb};
use crate::value::Value;
use checkers::foreign::syntax::Node;

pub(super) fn read<'t>(text: &'t str, file: u32, reader: &mut Reader<'t>) -> Result<(), Error> {
    let notes = records::each(text, &mut |map| operation(map, file, reader))?;
    reader.history.notes.merge(notes);
    Ok(())
}

/// Adds one request with its response to the history.
fn operation<'t>(map: Node<'_, 't>, file: u32, reader: &mut Reader<'t>) -> Result<(), Error> {
    let line = map.line() as u32;
    reader.go_on()?;

    let field = |name: &str| {
        let expected = "expected ClientId, Input, Call, Output and Return";
        map.get(name)
            .ok_or_else(|| Error::new(map.line(), format!("`{name}` is missing; {expected}")))
    };
    let input = field("Input")?;
    let output = field("Output")?;

    // Skip compactions and defragmentations, because they change no current data.
    let kind = input.get("Type").map_or("", Node::raw);
    let name = reader.name(kind);
    if name.is_ignored || matches!(kind, "compact" | "defragment") {
        reader.note_ignored(name, line);
        return Ok(());
    }

    // Note a read of an earlier revision, whose content the model cannot check.
    let wanted = input.get("Range").and_then(|range| range.get("Revision")?.int());
    let current = output.get("Revision").and_then(Node::int);
    if wanted > Some(0) && wanted < current {
        let note = "did not check what a read at an earlier revision returned";
        reader.history.notes.add(note, line);
    }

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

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

    // Compactions and defragmentations change no current data.
    let kind = input.get("Type").map_or("", Node::raw);
    let name = reader.name(kind);
    if name.is_ignored || matches!(kind, "compact" | "defragment") {
        reader.note_ignored(name, line);
        return Ok(());
    }

    let revision = input.get("Range").and_then(|range| range.get("Revision")?.int());
    let current = output.get("Revision").and_then(Node::int);
    if revision.is_some_and(|revision| revision > 0) && revision < current {
        reader
            .history
            .notes
            .add("did not check the content of a read of an earlier revision", line);
    }

    // After `Error`, the request may or may not have taken effect. After `ClientError`, it has not.
    let times = [reader.clock.read(field("Call")?)?, reader.clock.read(field("Return")?)?];
    let has = |name| output.get(name).is_some_and(|text| !text.raw().is_empty());
    let status = match (has("Error"), has("ClientError")) {
        (true, _) => Status::Unknown,
        (_, true) => Status::Fail,
        _ if times[1] < times[0] => {
            return Err(Error::new(map.line(), "`Return` is before `Call`"));
        }
        _ => Status::Ok,
    };

    let history = &mut reader.history;
    history.operations.push(Operation {
        verb: if matches!(kind, "range" | "txn" | "leaseGrant" | "leaseRevoke") {
            Verb::Etcd
        } else {
            Verb::Other
        },
        status,
        name: name.number,
        client: history.clients.number(&Value::of(field("ClientId")?)),
        key: history.keys.number(&Value::Nil),
        value: Value::of(map),
        times: [times[0], times[1].max(times[0])],
        file,
        line,
        end_line: line,
        ..Operation::default()
    });
    Ok(())
}

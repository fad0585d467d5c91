//! The JSON lines of splitbrain: one operation in each line, with its start and its end.

use super::Reader;
use super::builder::Call;
use super::fields::{self, Field, is_numeric, is_single};
use super::records::{self, NO_EVENT};
use crate::Error;
use crate::history::{Status, Verb};
use crate::syntax::Node;
use crate::value::{Value, is_nil};

/// The JSON Schema of one line in splitbrain's own format.
pub const SCHEMA: &str = include_str!("../../history.schema.json");

const VERSION: &str = "splitbrain.history/1";

const FIELDS: &[Field] = &[
    Field { name: "client", synonyms: &[], fits: is_single },
    Field { name: "op", synonyms: &[], fits: is_single },
    Field { name: "key", synonyms: &[], fits: is_single },
    Field { name: "value", synonyms: &["val"], fits: |_| true },
    Field { name: "start", synonyms: &[], fits: is_numeric },
    Field {
        name: "end",
        synonyms: &["endtime", "ended", "endedat", "endns", "endms", "finish", "finished", "stop"],
        fits: is_numeric,
    },
    Field { name: "status", synonyms: &[], fits: is_single },
    Field {
        name: "status",
        synonyms: &["state", "result", "outcome", "type"],
        fits: |value| {
            matches!(value.raw(), "fail" | "failed" | "error" | "unknown" | "timeout" | "mismatch")
        },
    },
    Field { name: "status", synonyms: &["ok", "success"], fits: |value| value.raw() == "false" },
    Field { name: "error", synonyms: &["err"], fits: super::is_mismatch },
    Field { name: "final", synonyms: &["isfinal"], fits: is_single },
];

#[derive(Default)]
struct Fields<'p, 't> {
    client: Option<Node<'p, 't>>,
    op: Option<Node<'p, 't>>,
    key: Option<Node<'p, 't>>,
    value: Option<Node<'p, 't>>,
    start: Option<Node<'p, 't>>,
    end: Option<Node<'p, 't>>,
    status: Option<Node<'p, 't>>,
    error: Option<Node<'p, 't>>,
    is_final: bool,
}

pub(super) fn read<'t>(text: &'t str, reader: &mut Reader<'t>) -> Result<(), Error> {
    let notes = records::each(text, &mut |map| record(map, reader))?;
    reader.history.notes.merge(notes);
    Ok(())
}

/// Reads the fields of one line, and adds its operation to the history.
fn record<'t>(map: Node<'_, 't>, reader: &mut Reader<'t>) -> Result<(), Error> {
    reader.check_cancelled()?;

    let mut fields = Fields::default();
    let mut unknown_fields = Vec::new();
    for (name, value) in map.pairs() {
        match name.raw() {
            "value" => fields.value = Some(value),
            _ if is_nil(value) => {}
            "client" => fields.client = Some(value),
            "op" => fields.op = Some(value),
            "key" => fields.key = Some(value),
            "start" => fields.start = Some(value),
            "end" => fields.end = Some(value),
            "status" => fields.status = Some(value),
            "error" if is_single(value) && matches!(value.raw(), "" | "false") => {}
            "error" => fields.error = Some(value),
            "final" => fields.is_final = fields::flag("final", value)?,
            "schema" if value.text() == VERSION => {}
            "schema" => {
                let message = format!("the schema is {}; expected \"{VERSION}\"", Value::of(value));
                return Err(Error::new(map.line(), message));
            }
            _ => unknown_fields.push((name, value)),
        }
    }

    // Other lines, such as those of a log, have few of an operation's fields in any letter case.
    let line = map.line() as u32;
    let is_typical = |name: &str| {
        ["client", "op", "value", "start", "end"].iter().any(|own| own.eq_ignore_ascii_case(name))
    };
    if fields.op.is_none()
        && fields.start.is_none()
        && map.pairs().filter(|(name, _)| is_typical(name.raw())).count() < 2
    {
        reader.history.notes.add(NO_EVENT, line);
        return Ok(());
    }

    for (name, value) in unknown_fields {
        reader.refuse_misspelt(map, name, value, FIELDS)?;
        reader.history.notes.add(&format!("ignored the field `{:.40}`", name.raw()), line);
    }
    operation(&fields, line, reader)
}

/// Checks the fields of an operation, and adds it to the history.
fn operation<'t>(fields: &Fields<'_, 't>, line: u32, reader: &mut Reader<'t>) -> Result<(), Error> {
    let error = |message: &str| Error::new(line as usize, message);
    let missing =
        |name: &str, expected: &str| error(&format!("`{name}` is missing; expected {expected}"));

    let op = fields.op.ok_or_else(|| missing("op", "a name such as \"read\""))?;
    let name = reader.name(op.raw());
    if name.is_ignored {
        reader.note_ignored(name, line);
        return Ok(());
    }

    let client = fields.client.ok_or_else(|| missing("client", "a number or a name"))?;
    let start = reader.clock.read(fields.start.ok_or_else(|| missing("start", "a time"))?)?;
    let end = fields.end.map(|end| reader.clock.read(end)).transpose()?;
    if end.is_some_and(|end| end < start) {
        return Err(error("`end` is before `start`; expected both from one monotonic clock"));
    }

    // Find the status. Without one, an operation has succeeded if it has an end. Only a cas can be a mismatch.
    let has_end = end.is_some();
    let is_cas = name.verb == Verb::Cas;
    let is_mismatch = fields.error.is_some_and(super::is_mismatch);
    let status = match fields.status.map(Node::raw) {
        None if has_end && fields.error.is_some() => {
            return Err(missing("status", "fail or unknown, because the operation has an `error`"));
        }
        None if has_end => Status::Ok,
        None | Some("unknown" | "info") => Status::Unknown,
        Some("ok" | "mismatch") if !has_end => {
            return Err(missing("end", "the time of the result"));
        }
        Some("ok") => Status::Ok,
        Some("mismatch") if is_cas => Status::Mismatch,
        Some("fail") if is_cas && has_end && is_mismatch => Status::Mismatch,
        Some("fail") => Status::Fail,
        _ => return Err(error("`status` must be ok, fail or unknown, or mismatch for a cas")),
    };

    let needs_value = name.verb == Verb::Write || (status == Status::Ok && name.verb.returns());
    if needs_value && fields.value.is_none() {
        return Err(missing("value", "what was written or returned, or null for nothing"));
    }

    let [key, value] =
        [fields.key, fields.value].map(|field| field.map(Value::of).unwrap_or_default());
    let call = Call { client: Value::of(client), key, value, start, is_final: fields.is_final };
    reader.push(name, call, (status, end), line);
    Ok(())
}

//! Porcupine's key-value histories: one map per line, with `:f` (`:get`, `:put` or `:append`), a `:key` and a
//! `:value`. Keys hold texts, which are empty at first.

use crate::foreign::Error;
use crate::foreign::edn::Value;
use crate::foreign::jepsen_edn::{Event, events, history};
use crate::model::text_kv::{TextAction, TextKv, TextOp, TextReply};
use sim_core::history::History;

/// Reads a history of texts by key.
#[deprecated(note = "use the crate `histories`, which reads this format for every model")]
#[inline] // Only programs that call it compile it.
pub fn text_kv(text: &str) -> Result<History<TextKv>, Error> {
    history(events(text)?, op, reply)
}

fn op(event: &Event) -> Result<TextOp, Error> {
    let Some(Value::Text(key)) = event.map.get("key").map(|key| &key.value) else {
        return Err(event.error("this map needs a `:key` that is a string"));
    };
    let action = match (event.f.as_str(), event.value()) {
        ("get", _) => TextAction::Get,
        ("put", Value::Text(text)) => TextAction::Put(text.clone()),
        ("append", Value::Text(text)) => TextAction::Append(text.clone()),
        ("put" | "append", _) => {
            return Err(event.error("the `:value` of a `:put` or `:append` must be a string"));
        }
        (other, _) => {
            let message =
                format!("this store has no operation `:{other}`; use :get, :put or :append");
            return Err(event.error(message));
        }
    };
    Ok(TextOp { key: key.clone(), action })
}

fn reply(event: &Event) -> Result<Option<TextReply>, Error> {
    match (event.f.as_str(), event.value()) {
        ("get", Value::Text(text)) => Ok(Some(TextReply::Text(text.clone()))),
        ("get", _) => Err(event.error("the `:value` of a finished `:get` must be a string")),
        _ => Ok(Some(TextReply::Done)),
    }
}

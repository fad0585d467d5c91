//! An operation as Maelstrom records it, for exports.

use super::wire::FOUND_OTHER;
use super::{Op, Requests};
use serde_json::{Value, json};
use sim_core::Ending;
use sim_core::history::Operation;
use sim_core::trace::Recorded;

pub fn of(one: &Operation<Requests>, is_final: bool) -> Recorded {
    let result = match &one.returned {
        Some((_, Ending::Ok(result))) => Some(result),
        _ => None,
    };
    let mut recorded = Recorded::default();
    recorded.name = one.op.name();
    recorded.values = values(&one.op, result.map(|result| result.value()).unwrap_or_default());
    recorded.is_final = is_final;
    recorded.is_mismatch = result.is_some_and(|result| result.0 == FOUND_OTHER);
    recorded
}

/// The values of the call and of a success.
fn values(op: &Op, result: Value) -> [Value; 2] {
    let both = |value: Value| [value.clone(), value];
    match op {
        Op::Echo(text) => [json!(text), result],
        Op::Generate | Op::Read | Op::FinalRead | Op::Acquire | Op::Release | Op::Wire(_) => {
            [Value::Null, result]
        }
        Op::Broadcast(value) | Op::Add(value) => both(json!(value)),
        Op::Get { key } => [json!([key, null]), json!([key, result])],
        Op::Write { key, value } => both(json!([key, value])),
        Op::Cas { key, from, to } => both(json!([key, [from, to]])),
        Op::Txn(steps) => [steps.iter().map(|step| json!(step.parts())).collect(), result],
        Op::Send { key, message } => {
            [json!([["send", key, message]]), json!([["send", key, [result, message]]])]
        }
        Op::Poll | Op::FinalPoll => [json!([["poll"]]), json!([["poll", result]])],
        Op::Assign(keys) | Op::Resume(keys) | Op::FinalAssign(keys) => both(json!(keys)),
    }
}

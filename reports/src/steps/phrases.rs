//! The texts of a trace in the words of their protocol. Where it has none, they are quoted.

use crate::steps::debug_text::{content_within, plain, plain_within};
use crate::steps::json_body;
use crate::steps::sentences::quote_with_id;
use results::NodeId;
use results::trace::{Topic, Trace};

/// The maximum length of a quoted record or timer, and of the content of a message.
const QUOTED: usize = 60;
const CONTENT: usize = 76;
/// The maximum length of the result of a request.
const RESULT: usize = 100;

/// Whether the protocol describes the steps of this node in its own words.
pub(crate) fn is_narrated(trace: &Trace, node: NodeId) -> bool {
    !trace.details.narration.changes(node).is_empty()
}

/// What a message says beside its kind. It can be empty.
pub(crate) fn content(trace: &Trace, kind: &str, text: &str) -> String {
    match trace.details.narration.phrase(Topic::Message, text) {
        Some(words) => words.to_owned(),
        None => json_body::fields(text).unwrap_or_else(|| content_within(kind, text, CONTENT)),
    }
}

/// What it means that this timer expires. None if the actions of the node say enough.
pub(crate) fn timeout(trace: &Trace, timer: &str) -> Option<String> {
    match trace.details.narration.phrase(Topic::Timer, timer) {
        Some("") => None,
        Some(words) => Some(words.to_owned()),
        None if timer == "()" => Some("times out".to_owned()),
        None => Some(format!("times out ({})", plain_within(timer, QUOTED))),
    }
}

/// The name of a record on disk.
pub(crate) fn record(trace: &Trace, text: &str) -> String {
    match trace.details.narration.phrase(Topic::Record, text) {
        Some(words) => words.to_owned(),
        None => format!("`{}`", plain_within(text, QUOTED)),
    }
}

/// What the request in a text such as `c1#2 put x 1` asks for, as an infinitive.
pub(crate) fn wish<'a>(trace: &'a Trace, text: &str) -> Option<&'a str> {
    trace.details.narration.phrase(Topic::Request, text)
}

/// `c1#2 to set x to 1`.
pub(crate) fn request(trace: &Trace, text: &str) -> String {
    wish(trace, text)
        .map_or_else(|| quote_with_id(text), |wish| format!("{} to {wish}", id_of(text)))
}

/// The result in a text such as `c1#2 done`.
pub(crate) fn result(trace: &Trace, text: &str) -> String {
    match trace.details.narration.phrase(Topic::Response, text) {
        Some(words) => words.to_owned(),
        None => json_body::result(&plain(text[id_of(text).len()..].trim_start()), RESULT),
    }
}

/// The name of the request with which the text of a request or a response starts.
pub(crate) fn id_of(text: &str) -> &str {
    text.split(' ').next().unwrap_or(text)
}

//! The bytes of a scenario file as text.

use super::limits;
use super::problem::{Diagnostics, Draft, Problems};
use results::text::{NotText, decode};
use std::borrow::Cow;

/// The text of a scenario file without its byte order mark. This is the text that [`read`](super::read) reads; store
/// it, not the bytes, so that it can be read again. Bytes that are not text become `�`.
pub fn text_of(bytes: &[u8]) -> Cow<'_, str> {
    decode(bytes).unwrap_or_else(|wrong| wrong.text.into())
}

/// Returns the text of a file, unless it is too long, empty, or no text.
pub(super) fn checked<'t>(bytes: &'t [u8], path: &str) -> Result<Cow<'t, str>, Problems> {
    let refuse = |draft: Draft, text: &str| {
        let mut found = Diagnostics::default();
        found.say(draft);
        Err(found.finish(path, text).expect("there is one error"))
    };

    if bytes.len() > limits::FILE {
        let size = limits::grouped(bytes.len() as u64);
        let max = limits::grouped(limits::FILE as u64);
        let wrong = format!("the file has {size} bytes; the maximum is {max}");
        return refuse(Draft::whole(wrong), "");
    }

    match decode(bytes) {
        Ok(text) if text.trim().is_empty() => {
            let help = "`splitbrain new` prints a commented scenario to start from";
            refuse(Draft::whole("the file is empty").help(help), "")
        }
        Ok(text) if text.contains('\0') => {
            let help = "scenario files are text in UTF-8; has the file been damaged?";
            refuse(Draft::whole("this is not a text file: it contains zero bytes").help(help), "")
        }
        Ok(text) => Ok(text),

        Err(NotText { text, at, .. }) => {
            let length = text[at..].chars().next().map_or(0, char::len_utf8);
            refuse(Draft::at(at..at + length, NotText::MESSAGE).help(NotText::HELP), &text)
        }
    }
}

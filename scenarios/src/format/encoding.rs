//! The bytes of a scenario file as text. Files are UTF-8; UTF-16, which some Windows programs write, is read as well.

use super::limits;
use super::problem::{Diagnostics, Draft, Problems};
use std::borrow::Cow;

/// The text of a scenario file without its byte order mark. This is the text that [`read`](super::read) reads; store
/// it, not the bytes, so that it can be read again. Bytes that are not text become `�`.
pub fn text_of(bytes: &[u8]) -> Cow<'_, str> {
    decode(bytes).unwrap_or_else(|_| String::from_utf8_lossy(bytes))
}

/// Spreadsheets also save in Windows-1252.
pub(super) fn spreadsheet(bytes: &[u8]) -> String {
    decode(bytes)
        .map_or_else(|_| bytes.iter().map(|byte| windows_1252(*byte)).collect(), Cow::into_owned)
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
        let most = limits::grouped(limits::FILE as u64);
        let wrong = format!("the file has {size} bytes; the maximum is {most}");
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

        Err(at) => {
            let (wrong, text) = describe_invalid_byte(bytes, at);
            refuse(wrong, &text)
        }
    }
}

/// Returns the error for the first byte that is not UTF-8, and the text in which to show it.
fn describe_invalid_byte(bytes: &[u8], at: usize) -> (Draft, String) {
    // Most files that are not UTF-8 come from an editor that uses Windows-1252. Read as that, the line looks as its
    // author knows it.
    let start = String::from_utf8_lossy(&bytes[..at]);
    let rest = bytes[at..].iter().map(|byte| windows_1252(*byte));
    let text: String = start.chars().chain(rest).collect();

    let byte = bytes[at];
    let message = format!("the file is not saved as UTF-8: byte {byte:#04x} is not valid");
    let length = text[start.len()..].chars().next().map_or(1, char::len_utf8);
    let wrong = Draft::at(start.len()..start.len() + length, message);
    (wrong.help("save the file again with the encoding UTF-8"), text)
}

/// The text, or the place of the first byte that is not text.
fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, usize> {
    if let Some(chars) = results::utf16::decode(bytes) {
        return chars.collect::<Result<_, _>>().map_err(|_| 0);
    }
    match bytes {
        [0xEF, 0xBB, 0xBF, rest @ ..] => utf8(rest).map_err(|at| at + 3),
        _ => utf8(bytes),
    }
}

fn utf8(bytes: &[u8]) -> Result<Cow<'_, str>, usize> {
    std::str::from_utf8(bytes).map(Cow::Borrowed).map_err(|error| error.valid_up_to())
}

/// The character of a byte in Windows-1252, which is Latin-1 except for 0x80 to 0x9F.
fn windows_1252(byte: u8) -> char {
    const OWN: [char; 32] = [
        '€', '\u{fffd}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{fffd}', 'Ž',
        '\u{fffd}', '\u{fffd}', '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ',
        '\u{fffd}', 'ž', 'Ÿ',
    ];
    match byte {
        0x80..=0x9F => OWN[usize::from(byte - 0x80)],
        other => char::from(other),
    }
}

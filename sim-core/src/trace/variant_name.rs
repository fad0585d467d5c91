//! Names a message after its variant, for protocols that declare no kinds of message.

use std::fmt::{self, Debug, Write};

/// Returns the name with which the `Debug` text of a value starts: `PrepareOk { view: 3 }` gives `prepare-ok`. None if
/// the text starts with something else, such as a number or a tuple.
pub(super) fn of(value: &dyn Debug) -> Option<String> {
    // The writer fails at the end of the name, so that the rest of a large message is never formatted.
    let mut name = FirstWord(String::new());
    let _ = write!(name, "{value:?}");
    if !name.0.starts_with(|first: char| first.is_ascii_uppercase()) {
        return None;
    }

    let mut kind = String::new();
    let mut is_after_small_letter = false;
    for letter in name.0.chars() {
        if letter.is_ascii_uppercase() && is_after_small_letter {
            kind.push('-');
        }
        kind.push(letter.to_ascii_lowercase());
        is_after_small_letter = letter.is_ascii_lowercase();
    }
    Some(kind)
}

struct FirstWord(String);

impl Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let end = text.find(|letter: char| !letter.is_ascii_alphanumeric());
        self.0 += &text[..end.unwrap_or(text.len())];
        if end.is_some() { Err(fmt::Error) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_has_the_name_of_its_variant() {
        for (text, kind) in [
            ("PrepareOk { view: 3 }", Some("prepare-ok")),
            ("Ping", Some("ping")),
            ("Phase1b(7)", Some("phase1b")),
            ("ACK", Some("ack")),
            ("()", None),
            ("7", None),
        ] {
            assert_eq!(of(&format_args!("{text}")).as_deref(), kind);
        }
    }
}

//! Names a message after its variant, for protocols that declare no kinds of message.

use std::fmt::{self, Debug, Write};

/// The name of a variant in small letters, with hyphens. It needs no allocation, because faults ask for it at each
/// message.
pub(crate) struct VariantName {
    letters: [u8; 128],
    length: usize,
    is_after_small_letter: bool,
}

impl VariantName {
    /// Returns the name with which the `Debug` text of a value starts: `PrepareOk { view: 3 }` gives `prepare-ok`. None
    /// if the text starts with something else, such as a number or a tuple.
    pub(crate) fn of(value: &dyn Debug) -> Option<VariantName> {
        // The writer fails at the end of the name, so that the rest of a large message is never formatted.
        let mut name = VariantName { letters: [0; _], length: 0, is_after_small_letter: false };
        let _ = write!(name, "{value:?}");
        (name.length > 0).then_some(name)
    }

    pub(crate) fn as_str(&self) -> &str {
        str::from_utf8(&self.letters[..self.length]).expect("it has only ASCII letters")
    }

    fn push(&mut self, letter: u8) -> fmt::Result {
        *self.letters.get_mut(self.length).ok_or(fmt::Error)? = letter;
        self.length += 1;
        Ok(())
    }
}

impl Write for VariantName {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for letter in text.bytes() {
            let is_capital = letter.is_ascii_uppercase();
            if !letter.is_ascii_alphanumeric() || self.length == 0 && !is_capital {
                return Err(fmt::Error);
            }
            if is_capital && self.is_after_small_letter {
                self.push(b'-')?;
            }
            self.push(letter.to_ascii_lowercase())?;
            self.is_after_small_letter = letter.is_ascii_lowercase();
        }
        Ok(())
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
            let name = VariantName::of(&format_args!("{text}"));
            assert_eq!(name.as_ref().map(VariantName::as_str), kind);
        }
    }
}

//! Recognises the typed lines in decided values.

use super::Numbers;

/// The most words of a value that are compared with the typed lines.
const MAX_WORDS: usize = 32;

#[derive(Default)]
pub(crate) struct Proposals {
    /// Each typed line from each of its words on. The first words are often a command, such as `propose`.
    endings: Numbers,
    /// The tokens that `{n}` has made unique.
    unique: Numbers,
    /// Those of other lines, and of the commands.
    constant: Numbers,
}

/// What a value has of the input, from the weakest sign to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    Unknown,
    Constant,
    /// A typed number, which may be a coincidence.
    Number,
    /// A typed token such as `v17`.
    Name,
}

fn tokens(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric()).filter(|token| !token.is_empty())
}

/// Without the quotes and marks around it.
fn bare(text: &str) -> &str {
    text.trim_matches(|letter: char| !letter.is_alphanumeric())
}

impl Proposals {
    /// `template` is the line with its `{n}`.
    pub(crate) fn add(&mut self, template: &str, line: &str) {
        for token in tokens(line) {
            if template == line {
                self.constant.of(token);
            } else if !tokens(template).any(|fixed| fixed == token) {
                self.unique.of(token);
            }
        }

        self.endings.of(bare(line));
        for (space, _) in line.match_indices(' ').take(MAX_WORDS) {
            self.endings.of(bare(&line[space..]));
        }
    }

    pub(crate) fn origin(&self, value: &str) -> Origin {
        let mut origin = Origin::Unknown;
        for token in tokens(value) {
            if self.unique.has(token) {
                let is_number = token.bytes().all(|byte| byte.is_ascii_digit());
                origin = origin.max(if is_number { Origin::Number } else { Origin::Name });
            } else if self.constant.has(token) {
                origin = origin.max(Origin::Constant);
            }
        }
        origin
    }

    /// The length of the typed text of several words with which this part of a line starts, or else 0.
    pub(crate) fn typed_length(&self, text: &str) -> usize {
        let mut length = 0;
        let mut end = 0;
        for word in text.split_inclusive(' ').take(MAX_WORDS) {
            end += word.len();
            let start = text[..end].trim_end_matches(|letter: char| !letter.is_alphanumeric());
            if start.contains(' ') && self.endings.has(bare(start)) {
                length = start.len();
            }
        }
        length
    }
}

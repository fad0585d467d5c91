//! Separates a misspelt field from one that the user has added. A reader ignores the second kind, but ignoring the
//! first would change what the operation means.

use super::Reader;
use crate::Error;
use crate::syntax::{Kind, Node};
use crate::value::{Value, is_nil};

/// A field of a format.
pub(super) struct Field {
    pub name: &'static str,
    /// Other words that people use for it, in lower case and without punctuation.
    pub synonyms: &'static [&'static str],
    /// Whether a value could be meant for it. `"env": "test"` is no misspelt `end`, because its value is no time.
    pub fits: fn(Node<'_, '_>) -> bool,
}

impl Field {
    fn resembles(&self, name: &str) -> bool {
        // Nearly every short word is one letter away from `f` or `op`.
        let slips = usize::from(self.name.len() > 2);
        let name = plain(name);
        strsim::osa_distance(&name, &plain(self.name)) <= slips || self.synonyms.contains(&&*name)
    }
}

fn plain(name: &str) -> String {
    name.to_lowercase().replace(|letter: char| !letter.is_alphanumeric(), "")
}

pub(super) fn is_single(value: Node<'_, '_>) -> bool {
    matches!(value.kind(), Kind::Word | Kind::Keyword | Kind::Text)
}

pub(super) fn is_numeric(value: Node<'_, '_>) -> bool {
    value.raw().starts_with(|first: char| first.is_ascii_digit() || first == '-')
}

/// Reads a field that is true or false.
pub(super) fn flag(name: &str, value: Node<'_, '_>) -> Result<bool, Error> {
    value.raw().parse().map_err(|_| {
        Error::new(value.line(), format!("`{name}` is {}; write true or false", Value::of(value)))
    })
}

impl<'t> Reader<'t> {
    /// Refuses an unknown field of a map if it looks like a known one that the map lacks.
    pub(super) fn refuse_misspelt(
        &mut self,
        map: Node<'_, 't>,
        name: Node<'_, 't>,
        value: Node<'_, 't>,
        known: &'static [Field],
    ) -> Result<(), Error> {
        let written = name.raw();
        let similar = self
            .similar_fields
            .entry(written)
            .or_insert_with(|| known.iter().filter(|field| field.resembles(written)).collect());

        for field in similar {
            let is_missing = map.get(field.name).is_none_or(is_nil);
            if is_missing && ((field.fits)(value) || plain(written) == field.name) {
                let message = format!(
                    "unknown field `{written:.40}`; write `{}`, or rename the field if it is your own",
                    field.name
                );
                return Err(Error::new(name.line(), message));
            }
        }
        Ok(())
    }
}

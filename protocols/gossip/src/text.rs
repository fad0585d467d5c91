//! The texts of replicas.

use std::fmt::{self, Display};

/// The items with a separator between them.
pub(crate) fn joined(items: impl IntoIterator<Item: Display>, separator: &str) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(separator)
}

/// Writes keys with their values as `x = 1; y = 2`.
pub(crate) fn write_keys(
    f: &mut fmt::Formatter<'_>,
    keys: impl Iterator<Item = (impl fmt::Debug, impl Display)>,
) -> fmt::Result {
    let text = joined(keys.map(|(key, value)| format!("{key:?} = {value}")), "; ");
    f.write_str(if text.is_empty() { "empty" } else { &text })
}

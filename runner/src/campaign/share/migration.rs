//! Rewrites what is outdated in the JSON of a shard, so that no other code knows it.
//!
//! Its failures keep their fingerprints, because the counts of the shard refer to them. The reader of failures migrates
//! them after `merge` has stored them. `tests/it/migrations.rs` has an old file for each rule.

use serde_json::Value;
use std::borrow::Cow;

/// Version 0.10 also stored weak signs of a failure, which must not divide failures into causes.
const IS_STRONG: &str = "is_strong";

/// A list among the notes, which would now be shown as a sentence.
const DOUBTED: &str = " doubted patterns";

/// Applies all rules. A shard that needs none keeps its text, so that errors have their true places.
pub(super) fn migrate(text: &str) -> serde_json::Result<Cow<'_, str>> {
    if !text.contains(IS_STRONG) && !text.contains(DOUBTED) {
        return Ok(text.into());
    }

    let mut share: Value = serde_json::from_str(text)?;
    for target in share.get_mut("targets").and_then(Value::as_array_mut).into_iter().flatten() {
        if let Some(Value::Object(notes)) = target.pointer_mut("/collected/notes") {
            notes.remove(DOUBTED);
        }
        if let Some(Value::Object(by_seed)) = target.pointer_mut("/collected/signs/failed") {
            for signs in by_seed.values_mut().filter_map(Value::as_array_mut) {
                signs.retain(|sign| sign[IS_STRONG] != false);
            }
        }
    }
    Ok(share.to_string().into())
}

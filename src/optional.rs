//! Protocols that the default build leaves out, and how to get them.

use crate::{near, program};
use scenarios::library::{TOPICS, Topic};

/// How to get a protocol that this build lacks. `name` is the protocol, or one of its scenarios or bugs.
pub fn help(name: &str) -> Option<String> {
    // Programs of users choose their protocols in their own code.
    if program::name() != "splitbrain" {
        return None;
    }
    let (name, arguments) = (name.trim(), program::arguments());
    let protocol = name.split('/').next().unwrap_or_default();
    let has_it = |topic: &&Topic| topic.folders.iter().any(|one| near::is_same(one, protocol));
    let feature = TOPICS.iter().find(has_it)?.missing_feature()?;
    Some(format!(
        "`{name}` is not in this build, because it needs the feature `{feature}`. In a checkout of splitbrain, run:\n  \
         cargo run --release --features {feature} -- {arguments}"
    ))
}

/// Adds this help to the errors of a scenario that runs such a protocol.
pub fn with_help(errors: String) -> String {
    let unknown =
        errors.split_once("unknown protocol `").and_then(|(_, rest)| rest.split_once('`'));
    match unknown.and_then(|(name, _)| help(name)) {
        Some(help) => format!("{}\n\n{help}", errors.trim_end()),
        None => errors,
    }
}

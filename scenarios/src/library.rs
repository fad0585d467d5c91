//! The built-in scenarios: the files under `library/`, which are part of the binary.

mod family;
mod forms;
mod topics;

pub use family::{Chosen, choose_scenario, survival_scenario};
pub use family::{family_scenario, have_same_service};
pub use forms::fitting_forms;
pub use forms::is_form;
pub use topics::{TOPICS, Topic, topic};

/// A built-in scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BuiltIn {
    /// Its name: the path under `library/` without the extension.
    pub name: &'static str,
    /// The text of the file.
    pub text: &'static str,
}

include!(concat!(env!("OUT_DIR"), "/library.rs"));

/// The built-in scenario with this name.
pub fn named(name: &str) -> Option<&'static BuiltIn> {
    LIBRARY.iter().find(|built_in| built_in.name == name)
}

/// The swarm tests of a protocol: `NAME/swarm` first, and then each `NAME/…-swarm`.
pub fn swarms(protocol: &str) -> impl Iterator<Item = &'static BuiltIn> {
    let folder = format!("{protocol}/");
    let first = named(&format!("{folder}swarm"));
    let is_further = move |built_in: &&BuiltIn| {
        built_in.name.starts_with(&folder) && built_in.name.ends_with("-swarm")
    };

    first.into_iter().chain(LIBRARY.iter().filter(is_further))
}

/// Advice for a protocol that is missing from a catalogue, if splitbrain ships it.
pub fn left_out(protocol: &str) -> Option<String> {
    let quoted = format!("\"{protocol}\"");
    let mut lines = LIBRARY.iter().flat_map(|built_in| built_in.text.lines());
    lines.any(|line| line.starts_with("protocol") && line.contains(&quoted)).then(|| {
        format!(
            "this build does not include `{protocol}`; it needs the installed splitbrain, with \
             its default features"
        )
    })
}

/// Whether a name, which may have a variant, is that of a built-in scenario.
pub fn is_built_in(name: &str) -> bool {
    name.split('@').next().and_then(named).is_some()
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_a_shipped_protocol_can_be_left_out() {
        assert!(["pbft", "saga", "ring"].iter().all(|name| super::left_out(name).is_some()));
        assert_eq!(super::left_out("pbtf"), None);
    }
}

//! Stored files that have another name for a user's protocol.
//!
//! A test names its protocol after the type, and a program after its entry in the catalogue. Each must read the
//! failures and the shrunk scenarios of the other, so these files also have the whole path of the type.

use super::migration::is_title_of_shrink;
use harness::{Catalogue, DynProtocol};
use sim_core::stored_text;
use toml_edit::{DocumentMut, Item, TableLike, Value};

/// The name that a test gives a protocol, from the path of its type: `two_phase::MyProtocol<Kv>` is `my-protocol`.
pub fn name_of_type(path: &str) -> String {
    let plain = path.split('<').next().unwrap_or(path);
    let last = plain.rsplit("::").next().unwrap_or(plain);
    let mut out = String::new();
    for c in last.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '_') {
        if (c.is_ascii_uppercase() || c == '_') && !out.is_empty() && !out.ends_with('-') {
            out.push('-');
        }
        if c != '_' {
            out.push(c.to_ascii_lowercase());
        }
    }
    out
}

/// Whether two paths name the same type. A test that includes a module of its package has another name for the crate.
pub fn is_same_type(one: &str, other: &str) -> bool {
    let in_crate = |path| str::split_once(path, "::").map(|(_, rest)| rest);
    one == other || in_crate(one).is_some() && in_crate(one) == in_crate(other)
}

/// The protocol that a stored file means, if the catalogue has it under another name.
pub fn own_protocol_for(
    name: &str,
    rust_type: Option<&str>,
    catalogue: &Catalogue,
) -> Option<&'static dyn DynProtocol> {
    let has_type = |protocol: &&dyn DynProtocol| {
        rust_type.is_some_and(|it| is_same_type(it, protocol.info().type_name))
    };
    let best = catalogue.iter().filter(has_type).min_by_key(|protocol| {
        (rust_type != Some(protocol.info().type_name), protocol.name() != name)
    });
    match best {
        Some(protocol) => (protocol.name() != name).then_some(protocol),
        None => only_candidate(name, catalogue),
    }
}

/// For a name that the catalogue lacks: the user's only protocol, or else the only one whose type has this name.
fn only_candidate(name: &str, catalogue: &Catalogue) -> Option<&'static dyn DynProtocol> {
    let is_built_in = |name: &str| {
        crate::library::left_out(name).is_some() || ["program", "server"].contains(&name)
    };
    if catalogue.get(name).is_some() {
        return None;
    }

    let mut own = Vec::from_iter(catalogue.iter());
    own.retain(|protocol| {
        !protocol.info().is_built_in && !["program", "server"].contains(&protocol.name())
    });
    if own.len() > 1 || is_built_in(name) {
        own.retain(|protocol| name_of_type(protocol.info().type_name) == name);
    }
    if own.len() == 1 { own.pop() } else { None }
}

/// The only protocol that the text of a scenario names.
pub fn protocol_in(text: &str) -> Option<String> {
    Some(text.parse::<DocumentMut>().ok()?.get("protocol")?.as_str()?.to_owned())
}

/// The Rust type that the text of a shrunk scenario names.
pub fn type_in(text: &str) -> Option<String> {
    let document: DocumentMut = text.parse().ok()?;
    Some(document.get("regression")?.get("rust-type")?.as_str()?.to_owned())
}

/// The text of a shrunk scenario with the name that this catalogue has for its protocol. None for any other scenario,
/// in which an unknown name is more likely a mistake.
pub fn shrunk_for(text: &str, catalogue: &Catalogue) -> Option<String> {
    let document: DocumentMut = text.parse().ok()?;
    let name = document.get("protocol")?.as_str()?;
    let entry = own_protocol_for(name, type_in(text).as_deref(), catalogue)?;

    let title = document.get("title")?.as_str()?;
    let is_stored = is_title_of_shrink(title) || stored_text::tested_property(title).is_some();
    (is_stored && document.contains_key("seed")).then(|| renamed(text, name, entry.name()))
}

/// The text of a scenario in which a protocol has another name. A text that is no TOML stays as it is.
pub fn renamed(text: &str, old: &str, new: &str) -> String {
    match text.parse::<DocumentMut>() {
        Ok(mut document) if old != new => {
            rename_in(document.as_table_mut(), old, new);
            document.to_string()
        }
        _ => text.to_owned(),
    }
}

/// Renames a protocol in a table with the keys of the top level.
fn rename_in(table: &mut dyn TableLike, old: &str, new: &str) {
    // Rename its section, and the keys such as "old.heartbeat" that `[swarm]` and `[sweep]` can have.
    let keys = Vec::from_iter(table.iter().map(|(key, _)| key.to_owned()));
    for key in keys {
        if let Some(rest) =
            key.strip_prefix(old).filter(|rest| rest.is_empty() || rest.starts_with('.'))
            && let Some(section) = table.remove(&key)
        {
            table.insert(&format!("{new}{rest}"), section);
        }
    }

    for (key, item) in table.iter_mut() {
        match (key.get(), item) {
            ("protocol" | "protocols", Item::Value(value)) => rename_value(value, old, new),
            ("swarm" | "rare" | "sweep" | "avoid", item) => {
                item.as_table_like_mut().into_iter().for_each(|inner| rename_in(inner, old, new));
            }
            ("variants" | "known-failures", item) => {
                let variants = item.as_table_like_mut().into_iter().flat_map(TableLike::iter_mut);
                for variant in variants.filter_map(|(_, variant)| variant.as_table_like_mut()) {
                    rename_in(variant, old, new);
                }
            }
            _ => {}
        }
    }
}

fn rename_value(value: &mut Value, old: &str, new: &str) {
    if let Some(list) = value.as_array_mut() {
        list.iter_mut().for_each(|name| rename_value(name, old, new));
    } else if value.as_str() == Some(old) {
        *value = new.into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn types_are_called_like_protocols() {
        assert_eq!(name_of_type("a::b::MyProtocol<c::Kv>"), "my-protocol");
        assert_eq!(name_of_type("Chain"), "chain");
        assert_eq!(name_of_type("x::two_phase"), "two-phase");
    }

    #[test]
    fn a_protocol_is_renamed_wherever_a_scenario_names_it() {
        let scenario = |name: &str| {
            format!(
                "title = 'node fails'\nprotocols = ['raft', '{name}']\nnodes = 3\n[{name}]\nbugs = ['node']\n\
                 [swarm]\n'{name}.batch' = [1, 2]\n[variants.node]\n{name}.batch = 3\n"
            )
        };
        let table = |text: String| text.parse::<toml::Table>().unwrap();
        assert_eq!(table(renamed(&scenario("node"), "node", "abd")), table(scenario("abd")));
    }
}

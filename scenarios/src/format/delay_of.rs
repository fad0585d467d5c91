//! The key `delay-of` of `[network]`: kinds of message that have their own delay.

use super::problem::{Diagnostics, Draft};
use super::target::known;
use super::value::{Value, read as value};
use harness::DynProtocol;
use sim_core::settings::Delay;
use toml::Spanned;
use toml::de::DeValue;

/// Removes the key from the section.
pub(super) fn take<'t>(network: &mut Value<'t>) -> Option<Value<'t>> {
    let DeValue::Table(table) = network.get_mut() else { return None };
    table.remove("delay-of")
}

/// Adds the delay of each kind to that of the network.
pub(super) fn read(
    written: Option<Value<'_>>,
    delay: &mut Delay,
    protocols: &[&dyn DynProtocol],
    found: &mut Diagnostics,
) {
    let Some(written) = written else { return };
    let Some(table) = written.get_ref().as_table() else {
        let wrong = Draft::at(written.span(), "`delay-of` needs a kind of message");
        return found.say(wrong.help("put the kind after a dot, as in delay-of.vote = \"5ms\""));
    };

    // Accept any name for a protocol that does not declare its kinds of message.
    let kinds = protocols.iter().flat_map(|protocol| protocol.info().kinds);
    let kinds: Vec<String> = kinds.map(ToString::to_string).collect();
    let are_declared = !protocols.is_empty()
        && !protocols.iter().any(|protocol| protocol.info().has_undeclared_kinds());

    for (kind, kind_delay) in table {
        if found.full() {
            return;
        }
        let kind = Spanned::new(kind.span(), kind.get_ref().to_string());
        let is_known = !are_declared || known("message kind", &kind, &kinds, found).is_some();
        if !is_known {
            continue;
        }

        // Stop at the first delay that cannot be added.
        let Some(kind_delay) = value::<Delay>(kind_delay.clone(), found) else { continue };
        match delay.with_kind(kind.get_ref(), &kind_delay) {
            Ok(more) => *delay = more,
            Err(error) => {
                let (wrong, help) =
                    sim_core::stored_text::error_and_help(&error).unwrap_or((&error, ""));
                return found.say(Draft::at(kind.span(), wrong).help(help));
            }
        }
    }
}

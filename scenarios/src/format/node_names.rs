//! Checks that the section of real servers names only nodes that exist. The number of nodes can depend on that section,
//! so this needs a second reading.

use super::file::Chosen;
use super::problem::Diagnostics;
use super::value::{Value, section};
use serde::de::Error as _;
use toml::de::Error;

/// Reports the first key in the `written` section that does not fit a cluster of this many nodes.
pub(super) fn check(
    (protocol, options): &Chosen,
    written: Value<'_>,
    nodes: u32,
    found: &mut Diagnostics,
) {
    let adapter = protocol.info().adapter;
    if adapter.validate_cluster(options, nodes).is_none() {
        return;
    }

    // `section` finds the place of the key by reading parts of the section.
    let read =
        |value| match adapter.validate_cluster(&protocol.format().read_options(value)?, nodes) {
            Some(why) => Err(Error::custom(why)),
            None => Ok(()),
        };
    section(protocol.name(), written, &[], read, found);
}

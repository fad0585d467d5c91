//! Epidemic protocols that spread updates, and the convergent data types that they merge.
//!
//! | module | contents |
//! |---|---|
//! | [`node`] | direct mail, anti-entropy and rumour mongering, for any data |
//! | [`epidemic`] | the protocol `epidemic`: one piece of news, and the formulas for it |
//! | [`database`] | the protocol `gossip`: keys with timestamps, and death certificates |
//! | [`crdt`] | the protocol `crdt`: counter, set, register and list |
//! | `properties`, `checks`, `protocol` | the properties, and the checks and time limits that all three share |

mod bits;
mod checks;
pub mod crdt;
pub mod database;
pub mod epidemic;
mod measures;
pub mod node;
mod properties;
mod protocol;
#[cfg(test)]
mod tests;
mod text;

use harness::{Catalogue, family};
use node::Gossip;

/// The protocols of this crate.
#[inline]
pub fn all() -> Catalogue {
    family! {
        "gossip" => Gossip<database::Entries>,
        "epidemic" => Gossip<epidemic::News>,
        "crdt" => Gossip<crdt::Objects>,
    }
}

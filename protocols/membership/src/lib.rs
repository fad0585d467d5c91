//! SWIM, the failure detector without a leader, and Consul, which builds on it.

mod checking;
pub mod consul;
mod measures;
mod properties;
pub mod swim;

use harness::{Catalogue, family};

/// The protocols of this crate.
#[inline]
pub fn all() -> Catalogue {
    family! {
        "swim" => swim::Swim; accepts swim::products::EXTENSION,
        "consul" => consul::Agent; accepts consul::tuning::EXTENSION,
    }
}

//! Leader elections without a quorum: the Bully algorithm, and elections on a ring.

pub mod bully;

mod properties;
pub mod ring;

use harness::{Catalogue, family};

/// The protocols of this crate.
#[inline]
pub fn all() -> Catalogue {
    family! {
        "bully" => bully::Bully; is explored,
        "ring" => ring::Ring; is explored,
    }
}

//! A store in the style of Dynamo, logical clocks and consistent snapshots.

use protocols::{Catalogue, catalogue};

/// The protocols of this crate.
pub fn all() -> Catalogue {
    catalogue! {}
}

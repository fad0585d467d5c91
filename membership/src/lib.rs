//! SWIM, the failure detector without a leader, and Consul, which builds on it.

use protocols::{Catalogue, catalogue};

/// The protocols of this crate.
pub fn all() -> Catalogue {
    catalogue! {}
}

//! Epidemic protocols that spread updates, and the convergent data types that they merge.

use protocols::{Catalogue, catalogue};

/// The protocols of this crate.
pub fn all() -> Catalogue {
    catalogue! {}
}

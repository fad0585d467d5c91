//! The earlier name of the catalogue, so that programs which use it still compile.

/// The names that scenarios may use.
#[deprecated(note = "renamed to `protocols::Catalogue`")]
pub type Words = common::Catalogue;

/// One protocol of the catalogue.
#[deprecated(note = "use `protocols::Entry`")]
pub type Spoken = &'static dyn common::Entry;

//! Names of earlier versions, so that programs which use them still compile.

#![allow(deprecated, missing_docs)]

use common::{Catalogue, Entry};
use sim_core::measure::MEASURES;
use sim_core::topology::TOPOLOGIES;

/// Now [`Entry`]. The compiler cannot warn about another name of a trait.
pub use common::Entry as ProtocolWords;

#[deprecated(note = "renamed to `protocols::Options`")]
pub type Options = common::Options;

#[deprecated(note = "renamed to `protocols::catalogue::Section`")]
pub type Section = common::catalogue::Section;

#[deprecated(note = "renamed to `sim_core::measure::Measure`")]
pub type Measure = sim_core::measure::Measure;

/// Now [`sim_core::measure::Unit`]. A type alias could warn, but programs could not import its variants.
pub use sim_core::measure::Unit;

#[deprecated(note = "use `protocols::Catalogue`, `sim_core::measure::MEASURES` and \
                     `sim_core::topology::TOPOLOGIES`")]
pub trait Vocabulary: AsRef<Catalogue> {
    fn protocols(&self) -> Vec<&'static dyn Entry>;
    fn protocol(&self, name: &str) -> Option<&'static dyn Entry>;
    fn measures(&self) -> Vec<Measure>;
    fn topologies(&self) -> Vec<&'static str>;
}

impl Vocabulary for Catalogue {
    fn protocols(&self) -> Vec<&'static dyn Entry> {
        self.iter().collect()
    }
    fn protocol(&self, name: &str) -> Option<&'static dyn Entry> {
        self.get(name)
    }
    fn measures(&self) -> Vec<Measure> {
        MEASURES.to_vec()
    }
    fn topologies(&self) -> Vec<&'static str> {
        TOPOLOGIES.iter().map(|topology| topology.name).collect()
    }
}

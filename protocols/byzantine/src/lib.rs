//! Agreement among nodes of which some send false messages: PBFT and the Byzantine generals.

#[cfg(feature = "generals")]
pub mod generals;
#[cfg(feature = "pbft")]
pub mod pbft;

use harness::{Catalogue, family};

/// The protocols of this crate.
#[inline]
pub fn all() -> Catalogue {
    family! {
        #[cfg(feature = "generals")]
        "generals" => generals::General,
        #[cfg(feature = "pbft")]
        "pbft" => pbft::Pbft<checkers::model::kv::Kv>; is explored,
    }
}

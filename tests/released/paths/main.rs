//! Imports every public path of the released versions, including hidden items and the variants of enums. The test is
//! that this compiles. The lists come from the JSON output of rustdoc; never remove a name from them.

#![allow(deprecated, unused_imports, clippy::unsafe_removed_from_name)]

macro_rules! exists {
    ($($parent:ident)::+ : $($name:ident)+) => {
        use $($parent)::+::{$($name as _),+};
    };
}

#[cfg(all(feature = "sans-io", feature = "tokio"))]
mod adapters;
mod eighth;
#[cfg(feature = "programs")]
mod fifth;
mod first;
#[cfg(feature = "programs")]
mod fourth;
mod second;
#[cfg(feature = "programs")]
mod seventh;
#[cfg(feature = "programs")]
mod sixth;
#[cfg(feature = "programs")]
mod third;
#[cfg(feature = "tokio")]
mod tokio;

/// The second version made each of these pairs one type, and programs may rely on it. The separate types of the first
/// version therefore cannot return.
#[test]
fn same_types() {
    use protocols::fast_paxos::{message, round::Round};
    use protocols::single_decree::Record;
    use scenarios::format;

    let _: fn(&message::Record) -> &Record<Round> = |same| same;
    let _: fn(&Record) -> &Record<protocols::ballot::Ballot> = |same| same;
    let _: fn(&format::Measure) -> &sim_core::measure::Measure = |same| same;
    let _: fn(&format::Unit) -> &sim_core::measure::Unit = |same| same;
    let _: fn(&dyn format::ProtocolWords) -> &dyn protocols::Entry = |same| same;
}

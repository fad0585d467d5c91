//! Where Linux has several legal answers.

/// Something that Linux may do, and that a machine does only if it was [chosen](crate::Machine::choose).
#[doc(hidden)]
#[non_exhaustive]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Choice {
    UnsortedListings,
}

impl Choice {
    pub const ALL: &[Choice] = &[Choice::UnsortedListings];

    /// Its name in scenario files.
    pub fn name(self) -> &'static str {
        match self {
            Choice::UnsortedListings => "unsorted-listings",
        }
    }

    /// What Linux does, as a sentence without its full stop.
    pub fn about(self) -> &'static str {
        match self {
            Choice::UnsortedListings => "a directory lists its names in any order",
        }
    }
}

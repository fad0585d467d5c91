//! The results of `splitbrain matrix`: which protocols stay safe and available under which faults, as plain data.

use crate::summary::SeedViolation;
use crate::time::Span;

/// The results of all protocols under all classes of faults.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Matrix {
    /// The command that produces the same results.
    pub reproduce: String,
    /// The seeds of each cell: the first, and the one after the last.
    pub seeds: (u64, u64),
    /// The classes of faults, in the order of the columns.
    pub faults: Vec<FaultClass>,
    /// One row for each protocol.
    pub rows: Vec<Row>,
}

/// Faults that occur together.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultClass {
    /// The name of the class.
    pub name: String,
    /// What the faults do, in one sentence.
    pub about: String,
}

/// The results of one protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Row {
    /// The name of the protocol.
    pub protocol: String,
    /// What the protocol is, in one sentence.
    pub about: String,
    /// The number of nodes and clients, as text.
    pub setting: String,
    /// One cell for each class of faults.
    pub cells: Vec<Cell>,
}

/// The result of one protocol under one class of faults.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cell {
    /// The overall result.
    pub state: State,
    /// Whether the protocol promises to stay safe, and to recover after all faults have healed.
    pub promises: (bool, bool),
    /// Whether it kept its promises.
    pub kept: bool,
    /// The number of seeds that were live, blocked, unsafe and undecided.
    pub seeds: [u64; 4],
    /// The longest time during which clients waited and none got an answer; the median of all seeds.
    pub unavailable: Option<Span>,
    /// How often faults occurred, in all seeds together.
    pub struck: u64,
    /// The first seed with the overall result, unless that is `Live`.
    pub shown: Option<SeedViolation>,
    /// A property that was not judged, and why, in the first seed in which this happened.
    pub not_judged: Option<(String, String)>,
}

/// The result of a seed or of a cell.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum State {
    /// Not applicable: the faults had no effect, or the protocol does not run under them.
    #[default]
    None,
    /// Safe. Clients got answers for most of the time, and again at the end.
    Live,
    /// Safe, but clients got no answers for more than half of the time with faults, or none at the end.
    Blocked,
    /// A checker reached its limit.
    Undecided,
    /// A property failed that must hold.
    Unsafe,
}

impl State {
    /// The name in machine-readable output.
    pub fn name(self) -> &'static str {
        match self {
            State::None => "none",
            State::Live => "live",
            State::Blocked => "blocked",
            State::Undecided => "unknown",
            State::Unsafe => "unsafe",
        }
    }
}

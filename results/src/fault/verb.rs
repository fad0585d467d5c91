//! The words with which scenario files start a fault.

use super::kind::{AppliesTo, Declaration, Disturbs, Duration, Random, Relation};
use super::{Fault, FaultKind, Links};

/// No kind of its own: each list of tolerated faults that users have written would lack it.
static HOLD: Declaration = Declaration {
    name: "hold",
    about: "messages, including those in flight, wait until the fault heals and then arrive in order; it counts as \
            a `delay`",
    text: "hold the messages {links}",
    starts: "the network starts to {text}",
    ends: "the network stops delaying these messages",
    applies_to: AppliesTo::All,
    relation: Relation::CountsAs(FaultKind::Delay),
    disturbs: Disturbs::Messages,
    duration: Duration::Lasting,
    random: Random::Never,
    example: "hold = \"n1 > n2\"",
    default: Fault::Hold { links: Links::All },
};

/// A form of bit rot.
static DAMAGE: Declaration = Declaration {
    name: "damage",
    about: "the stored bytes of one file of an unmodified program change; it counts as `bit-rot`",
    text: "damage a file{files} on {nodes}{how}",
    starts: "{text}",
    ends: "no longer {text}",
    applies_to: AppliesTo::Programs,
    relation: Relation::CountsAs(FaultKind::BitRot),
    disturbs: Disturbs::SyncedData,
    duration: Duration::None,
    random: Random::Never,
    example: "damage = { nodes = \"n1\", files = \"*.log\", how = \"truncate\" }",
    default: Fault::Damage { nodes: Vec::new(), files: None, how: None },
};

/// A word for a fault: the name of a kind, or `hold` or `damage`, which belong to `delay` and `bit-rot`.
#[derive(Clone, Copy)]
pub struct Verb(pub(super) &'static Declaration);

impl Verb {
    /// All words.
    pub fn all() -> impl Iterator<Item = Verb> {
        FaultKind::ALL.into_iter().map(FaultKind::declared).chain([&HOLD, &DAMAGE]).map(Verb)
    }

    /// The words that do not stand for another one with a certain argument.
    pub fn basic() -> impl Iterator<Item = Verb> {
        Verb::all().filter(|verb| verb.kind().verb() == verb.kind())
    }

    /// The word with this name.
    pub fn named(name: &str) -> Option<Verb> {
        Verb::all().find(|verb| verb.name() == name)
    }

    /// The basic word for a fault.
    pub fn of(fault: &Fault) -> Verb {
        match fault {
            Fault::Hold { .. } => Verb(&HOLD),
            Fault::Damage { .. } => Verb(&DAMAGE),
            other => Verb(other.kind().verb().declared()),
        }
    }

    /// The word itself.
    pub fn name(self) -> &'static str {
        self.0.name
    }

    /// What the fault does, in one sentence.
    pub fn about(self) -> &'static str {
        self.0.about
    }

    /// A line of a scenario file with this fault.
    pub fn example(self) -> &'static str {
        self.0.example
    }

    /// The fault with the default of each argument.
    pub fn fault(self) -> Fault {
        self.0.default.clone()
    }

    /// The kind under which promises and reports count it.
    pub fn kind(self) -> FaultKind {
        self.0.default.kind()
    }
}

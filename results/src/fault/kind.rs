//! What is known about each kind of fault, and how often each occurred.

use super::{Fault, FaultKind};
use crate::time::Time;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The properties of a kind of fault.
pub(super) struct Declaration {
    /// The name in scenario files and reports. It never changes.
    pub name: &'static str,
    /// What the fault does, in one sentence.
    pub about: &'static str,
    /// Describes a fault of a run. `{key}` stands for an argument, and `{disks}` for "disk" or "disks".
    pub text: &'static str,
    /// What happens when it starts and when it heals, for counterexamples. `{nodes}` stands for its targets, `{is|are}`
    /// for a word that depends on their number, `{text}` for its `text`, and `{behaviour}` for what a lie sends.
    pub starts: &'static str,
    pub ends: &'static str,
    pub applies_to: AppliesTo,
    pub relation: Relation,
    pub disturbs: Disturbs,
    pub duration: Duration,
    pub random: Random,
    /// How a scenario file writes it. Errors show this line.
    pub example: &'static str,
    /// A fault without targets, and with the default of each argument.
    pub default: Fault,
}

/// What can take a fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum AppliesTo {
    All,
    /// Only unmodified programs.
    Programs,
    /// Only a single TCP connection of an unmodified program.
    Connections,
    /// Only a protocol that declares the timer with which it starts an election.
    ElectionTimers,
    /// Only nodes whose Rust code is linked with the simulator.
    RustCode,
}

/// What happens between the start of a fault and its healing.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Duration {
    /// It ends as soon as it has occurred.
    None,
    Lasting,
    /// It lasts, and stops a node from working or cuts it off. Random faults do this to a few nodes at once.
    Outage,
}

/// How a kind of fault relates to a more general one.
#[derive(Clone, Copy)]
pub(super) enum Relation {
    Own,
    /// Scenario files write it as this kind, with a certain argument.
    WrittenAs(FaultKind),
    /// A program must tolerate it if the model of its algorithm tolerates this kind.
    CountsAs(FaultKind),
}

/// What a fault disturbs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disturbs {
    /// The process of a node.
    Process,
    /// Whole links.
    Links,
    /// Single messages.
    Messages,
    /// The speed or the space of a disk. It keeps all synced data.
    Disk,
    /// Synced data, which the disk can lose.
    SyncedData,
    /// The clock of a node.
    Clock,
    /// The messages that a node sends. The node is Byzantine.
    Honesty,
    /// The identity of a node, which several machines share. The node is Byzantine.
    Identity,
    /// The requests of clients. The clients are Byzantine.
    Requests,
}

/// What happens when a fault starts and ends.
#[doc(hidden)]
pub struct Sentences {
    pub starts: &'static str,
    pub ends: &'static str,
}

/// How random faults use a kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Random {
    /// Not at all, because another kind includes it, or because it needs settings.
    Never,
    /// Each fault occurs once.
    Once,
    /// A fault can also come and go.
    Repeated,
}

impl FaultKind {
    /// The kinds that need no help from a protocol or a program: all but `timeout`, `rare-choice` and those
    /// [for real servers](Self::is_for_servers).
    pub const BASIC: [FaultKind; 27] = {
        let mut basic = [FaultKind::Crash; _];
        let (mut index, mut count) = (0, 0);
        while index < FaultKind::ALL.len() {
            let kind = FaultKind::ALL[index];
            if matches!(kind.declared().applies_to, AppliesTo::All) {
                basic[count] = kind;
                count += 1;
            }
            index += 1;
        }
        assert!(count == basic.len(), "correct the length of `BASIC`");
        basic
    };

    /// Whether this fault is for real servers. Models cannot take it.
    pub fn is_for_servers(self) -> bool {
        matches!(self.declared().applies_to, AppliesTo::Programs | AppliesTo::Connections)
    }

    /// Whether every promise covers this kind, because it only makes a node do what its own code may do anyway.
    #[doc(hidden)]
    pub fn is_own_behaviour(self) -> bool {
        matches!(self.declared().applies_to, AppliesTo::ElectionTimers | AppliesTo::RustCode)
    }

    /// The kind in [`BASIC`](Self::BASIC) of which this one is a form, or else itself.
    #[doc(hidden)]
    pub fn counts_as(self) -> FaultKind {
        match self.declared().relation {
            Relation::CountsAs(kind) => kind,
            Relation::Own | Relation::WrittenAs(_) => self,
        }
    }

    /// The name in scenario files and reports.
    pub fn name(self) -> &'static str {
        self.declared().name
    }

    /// The kind with this name.
    pub fn named(name: &str) -> Option<FaultKind> {
        FaultKind::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// What the fault does, in one sentence.
    pub fn about(self) -> &'static str {
        self.declared().about
    }

    /// The patterns of the sentences with which it starts and ends; `reports` fills them in.
    #[doc(hidden)]
    pub fn sentences(self) -> Sentences {
        Sentences { starts: self.declared().starts, ends: self.declared().ends }
    }

    /// What the fault disturbs.
    pub fn disturbs(self) -> Disturbs {
        self.declared().disturbs
    }

    /// Whether this fault makes a node Byzantine. A protocol tolerates a limited number of Byzantine nodes.
    pub fn is_byzantine(self) -> bool {
        matches!(self.disturbs(), Disturbs::Honesty | Disturbs::Identity)
    }

    /// Whether this fault ends processes.
    pub fn is_crash(self) -> bool {
        self.verb() == FaultKind::Crash || self == FaultKind::Kill
    }

    /// Whether this fault affects one TCP connection.
    #[doc(hidden)]
    pub fn is_of_connection(self) -> bool {
        self.declared().applies_to == AppliesTo::Connections
    }

    /// Whether the disk can lose synced data.
    pub fn loses_synced_data(self) -> bool {
        self.disturbs() == Disturbs::SyncedData
    }

    /// Whether this is Byzantine behaviour of nodes or clients. Such a fault lasts forever by default.
    pub fn is_lie(self) -> bool {
        self.is_byzantine() || self.disturbs() == Disturbs::Requests
    }

    /// Whether this fault affects single messages. Cuts do not count, because they affect whole links.
    pub fn is_about_messages(self) -> bool {
        self.disturbs() == Disturbs::Messages
    }

    /// Whether this fault lasts until it heals. The others end as soon as they have occurred.
    pub fn lasts(self) -> bool {
        self.declared().duration != Duration::None
    }

    /// Whether this fault stops a node from working, or cuts it off.
    pub fn takes_down(self) -> bool {
        self.declared().duration == Duration::Outage
    }

    /// How random faults use this kind.
    pub fn random(self) -> Random {
        self.declared().random
    }

    /// A line of a scenario file with this fault.
    pub fn example(self) -> &'static str {
        self.declared().example
    }

    /// A fault of this kind with the default of each argument. It has no targets yet.
    pub fn fault(self) -> Fault {
        self.declared().default.clone()
    }

    /// The kind under which scenario files write this fault. Some kinds are another fault with a certain argument.
    pub fn verb(self) -> FaultKind {
        match self.declared().relation {
            Relation::WrittenAs(kind) => kind,
            Relation::Own | Relation::CountsAs(_) => self,
        }
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// How often each kind of fault occurred, and when for the first time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultCounts {
    #[serde(serialize_with = "<[_]>::serialize", deserialize_with = "by_kind")]
    counts: ByKind<u64>,
    #[serde(serialize_with = "<[_]>::serialize", deserialize_with = "by_kind")]
    first: ByKind<Time>,
}

type ByKind<T> = [T; FaultKind::ALL.len()];

impl Default for FaultCounts {
    fn default() -> FaultCounts {
        FaultCounts { counts: [0; _], first: [Time::ZERO; _] }
    }
}

/// `serde` reads no arrays of more than 32 elements.
fn by_kind<'de, D: serde::Deserializer<'de>, T: Deserialize<'de>>(
    from: D,
) -> Result<ByKind<T>, D::Error> {
    let wrong_length = |_| serde::de::Error::custom("expected one value for each kind of fault");
    Vec::<T>::deserialize(from)?.try_into().map_err(wrong_length)
}

impl FaultCounts {
    /// Counts one more fault.
    #[inline]
    pub fn count(&mut self, kind: FaultKind, at: Time) {
        let count = &mut self.counts[kind as usize];
        if *count == 0 {
            self.first[kind as usize] = at;
        }
        *count += 1;
    }
    /// Counts one fault less, because it has had no effect.
    #[doc(hidden)]
    pub fn take_back(&mut self, kind: FaultKind) {
        self.counts[kind as usize] = self.of(kind).saturating_sub(1);
    }

    /// How often this kind occurred.
    pub fn of(&self, kind: FaultKind) -> u64 {
        self.counts[kind as usize]
    }
    /// All kinds that occurred, with their counts.
    pub fn iter(&self) -> impl Iterator<Item = (FaultKind, u64)> + '_ {
        FaultKind::ALL.into_iter().map(|kind| (kind, self.of(kind))).filter(|(_, n)| *n > 0)
    }
    /// The kinds that had occurred by this time.
    pub fn by(&self, at: Time) -> impl Iterator<Item = FaultKind> + '_ {
        self.iter().map(|(kind, _)| kind).filter(move |kind| self.first[*kind as usize] <= at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::words;
    use crate::id::NodeId;

    #[test]
    fn declarations_fit_their_faults() {
        for kind in FaultKind::ALL {
            let mut fault = kind.fault();
            assert_eq!(fault.kind(), kind);
            assert_eq!(
                kind.is_for_servers(),
                kind.about().contains("unmodified program"),
                "{kind}"
            );
            assert_eq!(serde_json::to_value(kind).unwrap(), kind.name());
            assert_eq!(fault.messages().is_some(), kind.is_about_messages(), "{kind}");
            assert!(kind.example().starts_with(&format!("{} = ", kind.verb())), "{kind}");
            assert!(!fault.arguments().is_empty(), "{kind}");
            let text = words(&fault, &[vec![NodeId(0)], vec![NodeId(1)]]);
            assert!(!text.contains('{'), "unknown argument: {text}");
            assert!(kind.lasts() || kind.random() != Random::Repeated, "{kind}");
        }
    }
}

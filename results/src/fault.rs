//! Faults: what can go wrong. Scenario files, random fault plans and stored plans all use the same [`Fault`].
//!
//! **The fault model.** Processes crash and restart, lose data that they did not sync, pause and slow down. Links
//! lose, delay, duplicate, reorder and damage messages. Cuts separate any groups of nodes, in one or both
//! directions. Clocks run too fast or too slow, and jump. Disks are slow or full, lose records, or report a sync
//! that did not happen.
//!
//! Nodes can also be Byzantine. A Byzantine node runs the normal code of the protocol, and the world drops,
//! changes, repeats or delays the messages that it sends. It always sends in its own name, because no node can
//! forge another node's signature (`sim_core::seal`). Twins are another kind of Byzantine node: two correct copies
//! of a node, on two machines, under one identity (Bano et al., "Twins: BFT Systems Made Robust", OPODIS 2021). A
//! protocol defines the wrong messages that its Byzantine nodes can send (`sim_core::Byzantine::lies`).
//!
//! A [`Plan`] contains all faults of one run. Each has a fixed time and its own id. Its targets may be roles, such
//! as the leader: the world then finds the nodes when the fault occurs. Each fault draws random numbers from a
//! stream of its own, named by its id. If you remove one fault, the others therefore stay the same.

mod arguments;
mod declare;
mod disturbance;
mod kind;
mod table;
mod text;
mod verb;

pub use arguments::{Argument, ArgumentValue};
pub use disturbance::{Disturbance, Trouble};
pub use kind::{Disturbs, FaultCounts, Random};
pub use table::FaultKind;
pub use text::words;
#[doc(hidden)]
pub use verb::Verb;

use crate::id::NodeId;
use crate::time::{Chance, Span, SpanRange, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A fault.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    /// The process stops. It restarts when the fault heals, with the data that `disk` leaves.
    Crash {
        /// The nodes that crash.
        nodes: Targets,
        /// What the crash leaves on the disk.
        disk: DiskLoss,
    },
    /// A crashed process restarts earlier than planned.
    Restart {
        /// The nodes that restart.
        nodes: Targets,
    },
    /// The process stops for a while and then continues. Messages that arrive meanwhile wait.
    Pause {
        /// The nodes or clients that pause.
        nodes: Targets,
    },
    /// The process runs many times slower.
    SlowNode {
        /// The nodes that slow down.
        nodes: Targets,
        /// How many times slower; at least 1.
        factor: u32,
    },
    /// No message passes between groups of nodes.
    Cut {
        /// The groups.
        sides: Sides,
    },
    /// Messages are lost.
    Loss {
        /// The messages that can be lost.
        #[serde(flatten)]
        of: Messages,
        /// The probability for each message.
        rate: Chance,
    },
    /// Messages take longer.
    Delay {
        /// The messages that take longer.
        #[serde(flatten)]
        of: Messages,
        /// The additional time, chosen at random for each message.
        by: SpanRange,
    },
    /// Messages arrive twice. Has no effect on streams.
    Duplicate {
        /// The messages that can arrive twice.
        #[serde(flatten)]
        of: Messages,
        /// The probability for each message.
        rate: Chance,
        /// How much later the copy arrives, chosen at random for each message. The message also counts as delayed.
        /// Without this field, the copy gets a delay like any new message. Late copies find code that accepts
        /// outdated messages.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        by: Option<SpanRange>,
    },
    /// Messages arrive after later ones.
    Reorder {
        /// The messages that can be held back.
        #[serde(flatten)]
        of: Messages,
        /// The probability for each message.
        rate: Chance,
        /// How long such a message is held back, chosen at random for each message.
        by: SpanRange,
    },
    /// Messages are damaged. The receiver's checksum detects this and drops them.
    Corrupt {
        /// The messages that can be damaged.
        #[serde(flatten)]
        of: Messages,
        /// The probability for each message.
        rate: Chance,
    },
    /// Disk syncs take many times longer.
    SlowDisk {
        /// The nodes with a slow disk.
        nodes: Targets,
        /// How many times longer; at least 1.
        factor: u32,
    },
    /// The disk stores nothing, and no sync ends, until it has space again.
    FullDisk {
        /// The nodes with a full disk.
        nodes: Targets,
    },
    /// Syncs end at once and report success, but write nothing. A crash then loses the data.
    LyingSync {
        /// The nodes whose disk does this.
        nodes: Targets,
    },
    /// A synced record becomes unreadable. At the next restart, this record and all later ones in its file are
    /// lost.
    BitRot {
        /// The nodes that lose a record.
        nodes: Targets,
    },
    /// The wall clock jumps. The monotonic clock does not.
    ClockJump {
        /// The nodes whose clock jumps.
        nodes: Targets,
        /// How far the clock jumps.
        by: Span,
        /// Whether it jumps backwards.
        back: bool,
    },
    /// The clock runs too fast or too slow.
    ClockDrift {
        /// The nodes whose clock drifts.
        nodes: Targets,
        /// The drift in parts per million. A negative value makes the clock slow.
        ppm: i32,
    },
    /// Nodes become Byzantine.
    Lie {
        /// The Byzantine nodes.
        nodes: Targets,
        /// What they do to their messages.
        lie: Lie,
        /// The messages that this concerns.
        about: About,
    },
    /// Requests of clients have authentication codes that are valid for some nodes only.
    BigMac {
        /// The clients.
        clients: Targets,
        /// The nodes for which the codes are wrong. If the list is empty, they are chosen at random.
        at: Targets,
    },
    /// Two copies of a node run under its identity. Each exchanges messages with some of the other nodes.
    Twins {
        /// The nodes that get a copy.
        nodes: Targets,
    },
    /// Messages wait in the network until the fault heals, also those that are already on their way. Its kind is
    /// [`FaultKind::Delay`], so the same promises cover it.
    Hold {
        /// The links on which they wait.
        links: Links,
    },
    /// The processes of an unmodified program end at once, as with `kill -9`. Their unsynced writes survive.
    #[non_exhaustive]
    Kill {
        /// The nodes or clients.
        nodes: Targets,
    },
    /// An unmodified program gets SIGTERM, and starts again when the fault heals.
    #[non_exhaustive]
    Stop {
        /// The nodes.
        nodes: Targets,
        /// The time after which it is killed.
        grace: Option<SpanRange>,
    },
    /// An unmodified program gets SIGSTOP, and SIGCONT when the fault heals. Its kernel keeps working.
    #[non_exhaustive]
    Freeze {
        /// The nodes.
        nodes: Targets,
        /// If set, only the processes that run the program or script with this file name get the signal.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        process: Option<String>,
    },
    /// The nodes of an unmodified program stop and start again, one after the other.
    #[non_exhaustive]
    Upgrade {
        /// The nodes.
        nodes: Targets,
        /// The name of the version that they run from then on.
        to: Option<String>,
        /// The time after which a server is killed.
        grace: Option<SpanRange>,
    },
    /// A command runs on a node of an unmodified program.
    #[non_exhaustive]
    Command {
        /// The nodes.
        nodes: Targets,
        /// The name of the action.
        run: String,
    },
    /// The syncs of files fail. Their pages then count as clean, but are not on the disk.
    #[non_exhaustive]
    IoError {
        /// The nodes.
        nodes: Targets,
        /// A glob for the files, such as `*.wal`.
        files: Option<String>,
    },
    /// The stored bytes of one file change. It counts as bit rot.
    #[non_exhaustive]
    Damage {
        /// The nodes.
        nodes: Targets,
        /// A glob for the files, such as `*.wal`.
        files: Option<String>,
        /// `flip` for a bit, which is the default, `zero` for a sector, or `truncate`.
        how: Option<String>,
    },
    /// These nodes are the first to miss their leader: their election timers expire now, and the others later.
    #[non_exhaustive]
    Timeout {
        /// The nodes.
        nodes: Targets,
    },
    /// The next TCP message of an unmodified program is lost, and both ends of its connection get a reset.
    #[non_exhaustive]
    Reset {
        /// The nodes.
        nodes: Targets,
    },
    /// The next TCP message of an unmodified program waits, until the caller closes that connection or sends again.
    #[non_exhaustive]
    HoldConnection {
        /// The nodes.
        nodes: Targets,
        /// How long it still waits after that.
        longer: Option<SpanRange>,
    },
    /// `rarely` returns true in the code of these nodes.
    #[non_exhaustive]
    RareChoice {
        /// The nodes.
        nodes: Targets,
        /// The name of the choice. None: all choices.
        name: Option<String>,
        /// The share of the calls that return true.
        rate: Chance,
    },
}

/// What a Byzantine node does to its messages. Each behaviour is a kind of fault of its own, so that promises, random
/// faults and reports can name it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lie {
    /// It does not send them.
    Silence,
    /// It sends conflicting messages to different nodes, or a message to some nodes only.
    Equivocate,
    /// It sends other messages instead: the named Byzantine behaviour of the protocol, or any of them.
    Forge(Option<String>),
    /// It also sends an old message again.
    Replay,
    /// It sends them late.
    Dawdle(SpanRange),
    /// It sends wrong responses to clients.
    FalseReply,
}

/// The messages of a Byzantine node that it changes, drops, repeats or delays.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct About {
    /// Only messages to these nodes. If the list is empty: to all nodes.
    pub to: Targets,
    /// Only messages of these kinds. If the list is empty: all kinds, and responses to clients.
    pub kinds: Vec<String>,
    /// The probability for each of these messages.
    pub rate: Chance,
}

/// What a crash leaves on a disk.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum DiskLoss {
    /// All writes, synced or not.
    Kept,
    /// All writes that an fsync has made durable.
    #[default]
    Synced,
    /// All synced writes, and a part of the later ones.
    Torn,
    /// Nothing.
    Wiped,
}

/// Nodes or clients. The world finds them when the fault occurs.
pub type Targets = Vec<Target>;

/// A node or a client, or a rule that selects some.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Target {
    /// This node or client.
    Node(NodeId),
    /// The node with this role. If there are several, the one with the highest epoch.
    The(Role),
    /// A random live node with this role.
    A(Role),
    /// All live nodes with this role.
    Every(Role),
    /// A random live node.
    Random,
    /// All nodes that no other side of the partition names. If a side names a site, also all such clients.
    Rest,
    /// All nodes.
    All,
    /// All clients.
    Clients,
    /// A random majority of the nodes.
    Majority,
    /// Random nodes, as many as possible but fewer than half.
    Minority,
    /// The node that caused the event that the fault waited for.
    Doer,
    /// The nodes that an earlier fault with this name hit.
    Named(String),
    /// The nodes at the site with this name in the network's topology. In a fault of the network, also the clients
    /// there.
    Site(String),
}

/// The current role of a node, as the node last reported it.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// It neither leads nor is a candidate.
    #[default]
    Follower,
    /// It is a candidate in an election.
    Candidate,
    /// It leads.
    Leader,
}

/// Groups of nodes that a fault separates.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sides {
    /// The groups. A node in two groups is a bridge: it reaches both.
    pub groups: Vec<Targets>,
    /// Whether the fault affects only messages from the first group to the second.
    pub one_way: bool,
}

/// The messages that a fault affects.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Messages {
    /// Only messages on these links.
    pub links: Links,
    /// Only messages of these kinds. If the list is empty: all kinds, and messages between nodes and clients.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kinds: Vec<String>,
}

impl From<Links> for Messages {
    fn from(links: Links) -> Messages {
        Messages { links, kinds: Vec::new() }
    }
}

/// Links between nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Links {
    /// All links.
    All,
    /// All links from and to these nodes.
    Of(Targets),
    /// All links between these groups.
    Between(Sides),
}

impl Fault {
    /// Calls `act` for each list of targets in this fault.
    pub fn each_targets(&mut self, act: &mut dyn FnMut(&mut Targets)) {
        for argument in self.arguments() {
            match argument.value {
                ArgumentValue::One(targets)
                | ArgumentValue::Some(targets)
                | ArgumentValue::Others(targets) => act(targets),
                ArgumentValue::Sides(sides) | ArgumentValue::Links(Links::Between(sides)) => {
                    sides.groups.iter_mut().for_each(&mut *act);
                }
                ArgumentValue::Links(Links::Of(targets)) => act(targets),
                ArgumentValue::Links(Links::All)
                | ArgumentValue::Kinds(_)
                | ArgumentValue::Rate(..)
                | ArgumentValue::Share(..)
                | ArgumentValue::Time(..)
                | ArgumentValue::Later(_)
                | ArgumentValue::Factor(..)
                | ArgumentValue::Disk(_)
                | ArgumentValue::Jump(..)
                | ArgumentValue::Drift(_)
                | ArgumentValue::Version(_)
                | ArgumentValue::Action(_)
                | ArgumentValue::Text(..)
                | ArgumentValue::Lie(_) => {}
            }
        }
    }

    /// The nodes or clients that this fault hits. None if it affects links.
    pub fn nodes(&mut self) -> Option<&mut Targets> {
        self.arguments().into_iter().find_map(|argument| match argument.value {
            ArgumentValue::One(targets) | ArgumentValue::Some(targets) => Some(targets),
            _ => None,
        })
    }

    /// The messages that this fault affects. None if it does not affect single messages.
    pub fn messages(&mut self) -> Option<&mut Messages> {
        match self {
            Fault::Loss { of, .. }
            | Fault::Delay { of, .. }
            | Fault::Duplicate { of, .. }
            | Fault::Reorder { of, .. }
            | Fault::Corrupt { of, .. } => Some(of),
            _ => None,
        }
    }
}

/// Identifies a fault: its number in the scenario and its repetition. It also names the fault's random stream.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
pub struct FaultId {
    /// The number of the fault, from 1, in the order of the file. Random faults of `[nemesis]` get the next
    /// numbers.
    pub fault: u32,
    /// The number of the repetition, from 1.
    pub nth: u32,
}

impl fmt::Display for FaultId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.nth {
            0 | 1 => write!(f, "{}", self.fault),
            nth => write!(f, "{}.{nth}", self.fault),
        }
    }
}

/// The phase of a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultPhase {
    /// It starts.
    #[serde(rename = "strikes")]
    Starts,
    /// It heals.
    Heals,
    /// It has no effect, for example because it never found a target.
    #[serde(rename = "idle")]
    NoEffect,
}

impl FaultPhase {
    /// Its word in traces.
    pub fn name(self) -> &'static str {
        match self {
            FaultPhase::Starts => "strikes",
            FaultPhase::Heals => "heals",
            FaultPhase::NoEffect => "idle",
        }
    }
}

/// How long a fault lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lasts {
    /// For this time.
    For(Span),
    /// Until all faults heal.
    UntilHealed,
    /// It never heals.
    Forever,
}

/// One fault of a plan, with its time and duration.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PlannedFault {
    /// Identifies the fault in the plan.
    pub id: FaultId,
    /// When the fault occurs. With `on`: when it starts to wait for its event.
    pub at: Time,
    /// The event that the fault waits for.
    pub on: Option<Moment>,
    /// The fault.
    pub fault: Fault,
    /// How long it lasts.
    pub lasts: Lasts,
    /// A name for the nodes that this fault hits; later faults can use it as a target. For a partition, it means the
    /// first side.
    pub name: Option<String>,
}

/// An event in a run that a fault waits for.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Moment {
    /// The name of the event, such as `leads`, `commits`, `sends vote`, `receives vote`, `syncs` or `boots`.
    pub event: String,
    /// Only events at these nodes. If the list is empty: at any node.
    pub by: Targets,
    /// Which of these events, counted from 1 since the fault started to wait.
    pub nth: u32,
    /// How long after the event the fault occurs.
    pub after: Span,
    /// Whether the fault occurs before the effects of the event leave the node.
    pub before: bool,
}

/// All faults of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Plan {
    /// The faults, in any order.
    #[serde(rename = "strikes")]
    pub faults: Vec<PlannedFault>,
    /// What happens to single messages, in addition to the effects of `strikes` and of the network's probabilities.
    /// In any order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub messages: Vec<Disturbance>,
    /// When all faults heal, except those that last forever. No new fault occurs after this time.
    pub heal: Time,
}

//! The options that a scenario can set.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// The two variants of the algorithm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Variant {
    /// The textbook algorithm with ELECTION, OK and COORDINATOR messages.
    #[default]
    Textbook,
    /// Garcia-Molina's algorithm, which halts all nodes before it appoints a leader.
    Original,
}

common::with_defaults! {
/// The options of Bully.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// Which version of Bully runs. `textbook`: the usual one, with ELECTION, OK and COORDINATOR messages.
    /// `original`: Garcia-Molina's algorithm, which halts all nodes before it appoints a leader.
    pub variant: Variant = Variant::Textbook,
    /// How long a node waits for a reply before it considers the other node dead (the paper's T). At least two
    /// message delays plus the time to handle a message.
    pub answer: Span = Span::millis(25),
    /// Time that a node waits for the new leader after a higher node has replied (the paper's T'). At least 1.5 times
    /// `answer`: the higher node first waits for replies itself, and its announcement takes one message delay. The
    /// `original` variant waits twice as long, because it has more rounds.
    pub coordinator: Span = Span::millis(50),
    /// Time between two heartbeats of the leader.
    pub heartbeat: Span = Span::millis(50),
    /// The failure-detection timeout: a leader counts as dead after this time without a heartbeat. At least
    /// `heartbeat` plus one message delay.
    pub silence: Span = Span::millis(100),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

impl Config {
    /// Time that a node waits for the new leader after a higher node has answered or halted it.
    pub(super) fn patience(&self) -> Span {
        match self.variant {
            Variant::Textbook => self.coordinator,
            Variant::Original => self.coordinator * 2,
        }
    }

    /// Time after the last disturbance by which all nodes must agree on a leader.
    ///
    /// A dead leader is detected by its silence. A node may then get an answer from a node that crashes or
    /// that still follows the dead leader. In this case, it waits once in vain and starts another election.
    /// In the original variant, an election has four rounds (ask, halt, appoint, ready) and may have to start
    /// again.
    pub(super) fn settling(&self) -> Span {
        let election = match self.variant {
            Variant::Textbook => self.answer + self.patience(),
            Variant::Original => self.answer * 4 + self.patience(),
        };
        self.silence * 2 + self.heartbeat + election * 3
    }
}

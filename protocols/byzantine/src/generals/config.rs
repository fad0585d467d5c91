//! The options that a scenario can set.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{NodeId, Span};

/// The two algorithms of the paper.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// OM(m): a general cannot prove what another one said.
    #[default]
    Oral,
    /// SM(m): orders are signed, so every general can check who gave and forwarded them.
    Signed,
}

/// Who gives the order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Commander {
    /// Each general in turn.
    #[default]
    Rotates,
    /// Always the first general.
    First,
}

common::with_defaults! {
/// The options of the generals.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// Which algorithm of the paper runs. `oral`: OM(m), with unsigned messages, so a traitor can misreport what it
    /// heard. `signed`: SM(m), with signed messages that a traitor cannot alter.
    pub algorithm: Algorithm = Algorithm::Oral,
    /// Number of traitors that the algorithm tolerates (the paper's m), from 1 to 4.
    pub traitors: u32 = 1,
    /// Who gives the order. `rotates`: each general in turn. `first`: always the first one.
    pub commander: Commander = Commander::Rotates,
    /// Length of a round. It must exceed the longest message delay, because a late message counts as missing.
    pub round: Span = Span::millis(50),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

impl Config {
    /// Time between the starts of two battles: m + 1 rounds and one idle round.
    pub fn period(&self) -> Span {
        self.round * (u64::from(self.traitors) + 2)
    }

    /// The commander of a battle.
    pub fn commander_of(&self, battle: u64, generals: u32) -> NodeId {
        match self.commander {
            Commander::First => NodeId(0),
            Commander::Rotates => NodeId((battle % u64::from(generals.max(1))) as u32),
        }
    }
}

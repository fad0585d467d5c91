//! The added options of gossip: the rules for rumours that the simulation of Demers et al. follows.

use common::{AddedConfig, AddedOptions, Additions};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What the catalogue accepts in addition to the released options.
pub const ADDITIONS: Additions =
    Additions { section: &[AddedOptions::of::<RumourOptions>()], ..Additions::NONE };

/// More options for rumours with feedback.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct RumourOptions {
    /// With `feedback` and a counter: the counter of a rumour counts rounds. It restarts after a round in which any
    /// peer needed the rumour, and grows after a round in which all peers knew it.
    pub reset_counter: bool,
    /// With `feedback` in `lockstep`: a peer that first heard a rumour in this round still counts as needing it.
    pub known_at_round_start: bool,
}

impl AddedConfig for RumourOptions {}

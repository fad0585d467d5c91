//! `[swarm]`: keys of the scenario, each with a list of values. Every seed draws one value for each key.
//!
//! ```toml
//! [swarm]
//! network.loss = [0, "2%"]
//! raft.reads   = ["log", "read-index", "lease"]
//! clients      = [{ think = "20ms..100ms" }, { interval = "50ms" }]
//! ```
//!
//! Each seed then has its own configuration, which finds more bugs than one configuration with everything switched on
//! (Groce, Zhang, Eide, Chen and Regehr, "Swarm Testing", ISSTA 2012). A drawn value replaces the value of the file
//! before the file is read. So it gets the same checks. A value that
//! is a table changes only its own keys. If a value does not fit those drawn before it, the seed uses the value of the
//! file.
//!
//! One seed in 16 also draws the keys of `[swarm.rare]`, all of them together, and they replace the other values. This
//! suits large clusters, which are slow, and settings that matter only in combination.

use super::limits;
use super::overlay::{DRAWN, Key, OfLists, overlay, walk};
use super::problem::{Diagnostics, Draft};
use sim_core::random::{Rng, Stream, key};
use std::fmt;
use std::sync::Arc;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The section in `[swarm]` whose keys only one of [`RARE_SEEDS`] seeds draws.
pub(super) const RARE: &str = "rare";
const RARE_SEEDS: u64 = 16;

/// The settings that each seed draws.
#[derive(Clone, Default)]
pub struct Swarm {
    /// The keys with their values, in the order of the file.
    pub draws: Vec<Draw>,
    /// The text of the file, which is read again with the drawn values.
    pub(super) text: Arc<str>,
    /// The variant of the file.
    pub(super) variant: Option<usize>,
}

impl fmt::Debug for Swarm {
    /// Shows only the draws: two files with different text may mean the same.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(&self.draws).finish()
    }
}

/// A key, and the values from which a seed draws one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draw {
    /// The key with its sections: `raft.reads`.
    pub key: String,
    /// The values as the file has them; at least one.
    pub values: Vec<String>,
}

/// The values that a seed has drawn: for each key the index of its value, or none for the value of the file.
pub type Choices = Vec<Option<usize>>;

impl Swarm {
    /// Draws a value for each key. The key's name selects its random numbers, so adding a key does not change the
    /// others.
    pub fn draw(&self, seed: u64) -> Choices {
        let stream = key(seed, Stream::Scenario);
        let named = |draw: &Draw| Rng::named(stream, name(&draw.key));
        let is_rare = Rng::named(stream, name(RARE)).below(RARE_SEEDS) == 0;
        let is_drawn = |draw: &Draw| is_rare || draw.key.split('.').next() != Some(RARE);
        self.draws
            .iter()
            .map(|draw| is_drawn(draw).then(|| named(draw).index(draw.values.len())))
            .collect()
    }

    /// The drawn values for reports: `raft.reads = "lease"`.
    pub fn told<'a>(&'a self, choices: &'a Choices) -> impl Iterator<Item = String> + 'a {
        let drawn = self.draws.iter().zip(choices);
        drawn.filter_map(|(draw, choice)| {
            Some(format!("{} = {}", draw.key, draw.values.get((*choice)?)?))
        })
    }
}

/// The number that selects a key's random numbers: FNV-1a. It is never 0, which belongs to the number of nodes.
fn name(key: &str) -> u64 {
    let fold = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
    key.bytes().fold(0xcbf2_9ce4_8422_2325, fold) | 1
}

/// The lists of values in `[swarm]` of a file.
#[derive(Default)]
pub(super) struct Laid<'t> {
    draws: Vec<Key<'t, Vec<Spanned<DeValue<'t>>>>>,
}

impl<'t> Laid<'t> {
    /// Takes `[swarm]` out of a file.
    pub(super) fn take(
        table: &mut DeTable<'t>,
        protocols: &[&str],
        found: &mut Diagnostics,
    ) -> Self {
        let mut laid = Laid::default();
        let Some((key, section)) = table.remove_entry("swarm") else { return laid };
        let DeValue::Table(mut section) = section.into_inner() else {
            found.say(
                Draft::at(key.span(), "`swarm` is a section")
                    .help("write [swarm], and below it nodes = [3, 5]"),
            );
            return laid;
        };

        // Collect the usual keys. `rare` is among the known names only for the sake of suggestions.
        let known: Vec<&str> = DRAWN.into_iter().chain(protocols.iter().copied()).collect();
        let what = "the values to choose from";
        let of = OfLists { name: "[swarm]", what, known: &known };
        let rare = section.remove_entry(RARE);
        let known_with_rare = [known.as_slice(), &[RARE]].concat();
        walk(section, &OfLists { known: &known_with_rare, ..of }, &mut laid.draws, found);

        // Add the keys of `[swarm.rare]` last, and start their paths with `rare`.
        let first_rare = laid.draws.len();
        if let Some((rare_key, rare)) = rare {
            if let DeValue::Table(rare) = rare.into_inner() {
                walk(rare, &of, &mut laid.draws, found);
            } else {
                let wrong = Draft::at(rare_key.span(), "`rare` is a section");
                found.say(wrong.help("write [swarm.rare], and below it nodes = [15, 31]"));
            }
        }
        for draw in &mut laid.draws[first_rare..] {
            draw.path.insert(0, RARE.into());
        }

        if laid.draws.len() > limits::DRAWS {
            let wrong =
                format!("[swarm] has {} keys; the maximum is {}", laid.draws.len(), limits::DRAWS);
            found.say(Draft::at(key.span(), wrong));
        }
        laid
    }

    /// The part that a scenario keeps.
    pub(super) fn swarm(&self, text: &'t str, variant: Option<usize>) -> Swarm {
        let written = |value: &Spanned<DeValue<'t>>| text[value.span()].to_owned();
        let draws = self
            .draws
            .iter()
            .map(|key| Draw { key: key.name(), values: key.value.iter().map(written).collect() });
        let draws: Vec<Draw> = draws.collect();
        let text = if draws.is_empty() { "".into() } else { text.into() };
        Swarm { draws, text, variant }
    }

    /// Puts the chosen values into the table of a file.
    pub(super) fn overlay(mut self, choices: &[Option<usize>], table: &mut DeTable<'t>) {
        for (Key { path, at, value }, choice) in self.draws.iter_mut().zip(choices) {
            let Some(index) = choice.filter(|index| *index < value.len()) else { continue };
            overlay(&path[usize::from(path[0] == RARE)..], at, value.swap_remove(index), table);
        }
    }
}

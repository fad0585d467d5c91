//! The few words that stand beside a node in the drawing of a cluster.

use serde::Serialize;
use std::fmt::Arguments;

/// What a node does or has done, such as `in doubt`. Without words, the drawing shows the role of the node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Label {
    /// At most about 25 characters.
    pub words: String,
    /// How the drawing marks the node.
    pub tone: Tone,
}

/// The kind of a label.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Tone {
    /// Normal work.
    #[default]
    Plain,
    /// The node has finished its part.
    Done,
    /// The node cannot go on without others.
    Blocked,
    /// The node has refused or aborted something.
    Refused,
    /// The node has taken its part back.
    Undone,
}

impl Label {
    /// A label of this kind.
    #[inline(never)]
    pub fn new(tone: Tone, words: Arguments<'_>) -> Label {
        Label { words: words.to_string(), tone }
    }

    /// A label for normal work.
    #[inline(never)]
    pub fn plain(words: Arguments<'_>) -> Label {
        Label::new(Tone::Plain, words)
    }
}

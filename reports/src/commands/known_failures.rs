//! The results of known failures that ran again.

use crate::json::line;
use crate::layout::Layout;
use crate::words::wrap;
use results::json::known as output;
use results::judge::{Check, Source, State};
use schemars::JsonSchema;
use serde::Serialize;

pub use results::json::known::{Fate, Kind};

/// A known failure, and its result when it ran again.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(into = "output::Known")]
#[schemars(with = "output::Known")]
pub struct Known {
    /// The file that holds it: a failure, or a scenario to which a failure was shrunk.
    pub file: String,
    /// The kind of the file.
    pub kind: Kind,
    /// The result.
    pub fate: Fate,
    /// The protocol. None when the file cannot run.
    pub protocol: Option<String>,
    /// The property that failed when the failure was found, or that fails now.
    pub property: Option<String>,
    /// Why it fails, what is remarkable about a run that passes, or why the file cannot run.
    pub why: String,
    /// The command that replays it.
    pub replay: String,
}

impl From<Known> for output::Known {
    fn from(known: Known) -> Self {
        let Known { file, kind, fate, protocol, property, why, replay } = known;
        let schema = "splitbrain.known/1".into();
        output::Known { schema, file, kind, fate, protocol, property, why, replay }
    }
}

impl From<output::Known> for Known {
    fn from(known: output::Known) -> Self {
        let output::Known { file, kind, fate, protocol, property, why, replay, .. } = known;
        Known { file, kind, fate, protocol, property, why, replay }
    }
}

impl Known {
    /// The result of the failure in a file.
    pub fn new(kind: Kind, file: String, fate: Fate, why: String) -> Known {
        let replay = format!("splitbrain replay {file}");
        Known { file, kind, fate, protocol: None, property: None, why, replay }
    }

    /// Its part in the verdict of its protocol. None if it has passed, or has failed as it is meant to.
    pub fn check(&self) -> Option<Check> {
        let mut check = Check::open(Source::Regression, &self.file, &self.why);
        check.state = match self.fate {
            Fate::Holds | Fate::Expected => return None,
            Fate::NotJudged | Fate::Unplayable => State::Open,
            Fate::Unknown => State::Undecided,
            Fate::Broken => State::Failed,
        };
        Some(check)
    }

    /// The result for people, in lines of at most 100 characters.
    pub fn text(&self) -> String {
        self.wrapped(Layout::default())
    }

    /// The result for people, in lines that fit the layout.
    pub fn wrapped(&self, layout: impl Into<Layout>) -> String {
        const INDENT: usize = 17;
        let layout: Layout = layout.into();
        let word = match (self.fate, self.kind) {
            (Fate::NotJudged, _) => "NOT JUDGED",
            (Fate::Expected, _) => "AS EXPECTED",
            (Fate::Broken, Kind::Failure) => "STILL FAILS",
            (Fate::Broken, Kind::Regression) => "FAILS AGAIN",
            (Fate::Holds, _) => "NO LONGER FAILS",
            (Fate::Unknown, _) => "UNDECIDED",
            (Fate::Unplayable, _) => "CANNOT REPLAY",
        };
        let Known { file, why, .. } = self;
        let property = self.property.as_ref().map(|property| format!(": {property}"));
        let property = property.unwrap_or_default();
        let mut out = format!("{word:<16} {file}{property}");
        for line in wrap(why.trim_end(), layout.width - INDENT) {
            out.push_str(&format!("\n{}{line}", " ".repeat(INDENT)));
        }
        out
    }

    /// As one line of JSON, without the line's end.
    pub fn json(&self) -> String {
        line(self)
    }
}

//! A run in the formats of other tools: one module for each format, and the table of all formats.
//!
//! Formats for tools that can search and zoom contain the whole run. Sequence diagrams show a small run whole, and of
//! other runs the important steps, like the counterexample of a failure.

mod diagram_steps;
mod graphviz;
mod jepsen;
mod mermaid;
mod perfetto;
mod shiviz;
mod svg;

use results::outcome::Outcome;
use results::summary::SeedViolation;
use results::trace::Trace;
use std::io::{self, Write};

/// A format for a run.
pub struct Form {
    /// Its name on the command line.
    pub name: &'static str,
    /// What it contains, and which tools read it.
    pub about: &'static str,
    /// Whether it shows the states of the nodes, which take long to record.
    pub has_states: bool,
    /// Writes a run.
    pub write: fn(&Shown<'_>, &mut dyn Write) -> io::Result<()>,
}

/// A run to write. The trace contains the operations of the clients.
pub struct Shown<'a> {
    /// The title.
    pub title: &'a str,
    /// The result.
    pub outcome: &'a Outcome,
    /// The run.
    pub trace: &'a Trace,
    /// The violation. Its fields are empty when nothing failed.
    pub violation: &'a SeedViolation,
}

/// All formats.
pub const FORMS: [Form; 8] = [
    Form {
        name: "story",
        about: "the counterexample of the first violation, as text with a diagram",
        has_states: true,
        write: |shown, out| out.write_all(counterexample(shown).as_bytes()),
    },
    Form {
        name: "jepsen-edn",
        about: "the operations of the clients, one EDN map per line, for Jepsen, Knossos, Elle",
        has_states: false,
        write: |shown, out| out.write_all(jepsen::edn(shown).as_bytes()),
    },
    Form {
        name: "jepsen-json",
        about: "the operations of the clients as one JSON array",
        has_states: false,
        write: |shown, out| out.write_all(jepsen::json(shown).as_bytes()),
    },
    Form {
        name: "shiviz",
        about: "every step with its vector clock, for ShiViz; the first line is the regex that parses it",
        has_states: false,
        write: shiviz::write,
    },
    Form {
        name: "perfetto",
        about: "every step and message as a Chrome trace, for Perfetto and chrome://tracing",
        has_states: false,
        write: perfetto::write,
    },
    Form {
        name: "mermaid",
        about: "a small run, or the important steps, as a Mermaid sequence diagram, for Markdown",
        has_states: true,
        write: |shown, out| out.write_all(mermaid::write(shown).as_bytes()),
    },
    Form {
        name: "svg",
        about: "a small run, or the important steps, as a sequence diagram in an SVG picture",
        has_states: true,
        write: |shown, out| out.write_all(svg::write(shown).as_bytes()),
    },
    Form {
        name: "graphviz",
        about: "which important steps could influence which others, as a graph for Graphviz (DOT)",
        has_states: true,
        write: |shown, out| out.write_all(graphviz::write(shown).as_bytes()),
    },
];

/// The format for the packets of unmodified programs. It is no [`Form`], because a trace lacks most of their bytes.
pub const PCAP: &str = "pcap";

/// The name and the description of each format of the command line.
pub fn all() -> impl Iterator<Item = (&'static str, &'static str)> + Clone {
    let pcap = (PCAP, "the TCP and UDP packets of unmodified programs, for Wireshark and tcpdump");
    FORMS.iter().map(|form| (form.name, form.about)).chain([pcap])
}

fn counterexample(shown: &Shown<'_>) -> String {
    match shown.violation.property.is_empty() {
        true => format!("{}: no property failed\n", shown.title),
        false => crate::counterexample::without_replay(
            shown.violation,
            "",
            shown.trace,
            crate::Colour::Never,
        ),
    }
}

/// The format with this name.
pub fn form(name: &str) -> Option<&'static Form> {
    FORMS.iter().find(|form| form.name == name)
}

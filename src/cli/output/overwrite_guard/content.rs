//! Recognises what a file contains, from its start and its name.

use scenarios::format::{is_title_of_shrink, text_of};
use sim_core::stored_text;
use std::io::Read as _;
use std::path::Path;

/// The number of bytes that are examined.
const START: u64 = 1 << 16;

/// How pages, exports and tables of measures start.
const REPORTS: [&str; 10] = [
    "table,group,row,",
    "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<meta http-equiv",
    "<svg ",
    "%% ",
    "digraph run",
    "(?<host>",
    "{\"displayTimeUnit\"",
    "scenario,protocol,",
    "contender,scenario,",
    "| |",
];

/// The heads of tables in Markdown.
const TABLES: [&str; 3] =
    ["\n| **Guarantees** |", "\n| metric | samples | min |", "\n| | verdict | runs that"];

/// The endings of programs, and of what they are built from.
const PROGRAMS: [&str; 20] = [
    "py", "js", "mjs", "cjs", "ts", "go", "rs", "c", "h", "cc", "cpp", "java", "jar", "rb", "clj",
    "php", "cs", "sh", "sql", "wat",
];

/// What a file contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    /// A scenario that a user wrote, or another TOML file.
    Scenario,
    /// A scenario that `shrink` wrote.
    ShrunkFile,
    /// A scenario that `test --save` wrote.
    SavedTest,
    Compose,
    Program,
    Archive,
    History,
    /// A history that `--export` wrote.
    ExportedHistory,
    Failure,
    Corpus,
    /// The result of `fuzz --json`.
    Share,
    Junit,
    /// Another output that no command reads.
    Report,
    Empty,
    Unknown,
}

impl Content {
    /// The content of a regular file.
    pub(crate) fn of(path: &Path) -> Content {
        let mut bytes = Vec::new();
        let read =
            std::fs::File::open(path).and_then(|file| file.take(START).read_to_end(&mut bytes));
        if matches!(read, Ok(0)) {
            return Content::Empty;
        }
        let text = text_of(&bytes);
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        let found = of_output(&text).or_else(|| of_binary(&bytes)).or_else(|| of_name(&name));
        found.unwrap_or_else(|| of_text(&text))
    }

    /// What such a file is called, if only an output of the same kind may replace it.
    pub(crate) fn to_keep(self) -> Option<&'static str> {
        match self {
            Content::Scenario | Content::ShrunkFile | Content::SavedTest => Some("a scenario"),
            Content::Compose => Some("a compose file"),
            Content::Program => Some("a program"),
            Content::Archive => Some("an archive"),
            Content::History | Content::ExportedHistory => Some("a history"),
            Content::Failure => Some("a failure file"),
            Content::Corpus => Some("a corpus"),
            Content::Share => Some("a result of `fuzz --json`"),
            Content::Junit | Content::Report | Content::Empty | Content::Unknown => None,
        }
    }
}

/// Recognises what splitbrain writes.
fn of_output(text: &str) -> Option<Content> {
    let first = text.lines().next()?;

    // Our JSON files start with the name of their schema.
    let packed = String::from_iter(text.chars().filter(|c| !c.is_whitespace()).take(100));
    if let Some(schema) = packed.strip_prefix("{\"schema\":\"splitbrain.") {
        return Some(match schema.split('/').next() {
            Some("failure") => Content::Failure,
            Some("corpus" | "ledger") => Content::Corpus,
            Some("campaign") => Content::Share,
            Some("history") => Content::History,
            _ => Content::Report,
        });
    }

    // Recognise the other files by their title or their first lines.
    let title = text.lines().find(|line| line.starts_with("title")).unwrap_or_default();
    if is_title_of_shrink(title) {
        return Some(Content::ShrunkFile);
    }
    if stored_text::is_title_of_saved_test(title) {
        return Some(Content::SavedTest);
    }
    if packed.starts_with('<') && packed.contains("<testsuite") {
        return Some(Content::Junit);
    }
    if is_exported(text) {
        return Some(Content::ExportedHistory);
    }

    // Take a counterexample as a report too, but not a comment or a scenario that only starts like one.
    let is_report = REPORTS.iter().any(|start| text.starts_with(start))
        || TABLES.iter().any(|head| text.contains(head));
    let is_comment = first.starts_with(['#', '/']);
    let is_counterexample =
        stored_text::starts_counterexample(first) && !is_comment && title.is_empty();
    if is_report || is_counterexample { Some(Content::Report) } else { None }
}

/// Whether the first event has the keys of `--export`, in their order.
fn is_exported(text: &str) -> bool {
    let edn = ["{:type :invoke, :f :", ", :value ", ", :process ", ", :time ", ", :index 0"];
    let json = [
        "{\"f\":",
        ",\"index\":0,\"process\":",
        ",\"time\":",
        ",\"type\":\"invoke\"",
        ",\"value\":",
    ];
    let (keys, events) =
        text.strip_prefix('[').map_or((edn, text), |rest| (json, rest.trim_start()));
    let first = events.lines().next().unwrap_or_default();
    text == "[]\n"
        || first.starts_with(keys[0])
            && keys.iter().try_fold(first, |rest, key| Some(rest.split_once(key)?.1)).is_some()
}

fn of_binary(bytes: &[u8]) -> Option<Content> {
    match bytes {
        [0x7f, b'E', b'L', b'F', ..] | [0, b'a', b's', b'm', ..] | [b'#', b'!', ..] => {
            Some(Content::Program)
        }
        // Captured packets.
        [0xa1, 0xb2, 0x3c, 0x4d, ..] | [0x4d, 0x3c, 0xb2, 0xa1, ..] => Some(Content::Report),
        // gzip, Zstandard and tar.
        [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd, ..] => Some(Content::Archive),
        _ if bytes.get(257..262) == Some(b"ustar") => Some(Content::Archive),
        _ => None,
    }
}

fn of_name(name: &str) -> Option<Content> {
    match name.rsplit('.').next()? {
        "toml" => Some(Content::Scenario),
        "yaml" | "yml" => Some(Content::Compose),
        "edn" | "fressian" | "jepsen" => Some(Content::History),
        _ if name == "jepsen.log" => Some(Content::History),
        ending => (ending == "dockerfile" || name.contains('.') && PROGRAMS.contains(&ending))
            .then_some(Content::Program),
    }
}

fn of_text(text: &str) -> Content {
    let has_key = |key: &str, sign: char| {
        let mut rests = text
            .lines()
            .filter_map(|line| line.trim_start_matches([' ', '{', '"']).strip_prefix(key));
        rests.any(|rest| rest.trim_start_matches([' ', '\t', '"']).starts_with(sign))
    };
    if has_key("protocol", '=') || has_key("protocols", '=') {
        Content::Scenario
    } else if has_key("services", ':') {
        Content::Compose
    } else if histories::read::is_history(text) {
        Content::History
    } else {
        Content::Unknown
    }
}

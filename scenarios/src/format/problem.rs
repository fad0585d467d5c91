//! The errors in a scenario file: each says what is wrong, marks the place, and shows what to write instead.

use super::limits;
use annotate_snippets::renderer::DecorStyle;
use annotate_snippets::{AnnotationKind, Level, Origin, Renderer, Snippet};
use serde::Serialize;
use std::fmt;
use std::ops::Range;

/// All errors that were found in a file, in the order of the file; never empty.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub struct Problems {
    /// The errors, at most [`limits::PROBLEMS`].
    pub problems: Vec<Problem>,
    /// Whether reading stopped at this maximum, so that the file may have more errors.
    #[serde(skip)]
    pub stopped: bool,
    #[serde(skip)]
    text: String,
}

/// One error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// The path of the file, as the caller gave it.
    pub file: String,
    /// The place of the error. None if the error concerns the whole file, such as a missing title.
    #[serde(flatten)]
    pub at: Option<Mark>,
    /// What is wrong.
    pub message: String,
    /// A second place that matters, such as the line that this one contradicts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub also: Option<Mark>,
    /// What to write instead.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub help: Option<String>,
}

/// A place in a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Mark {
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
    /// A short note on this place; may be empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub label: String,
    #[serde(skip)]
    span: Range<usize>,
}

impl Problems {
    /// The errors as text for people. `colour` adds ANSI colours: only the caller knows whether the output is a
    /// terminal and what `NO_COLOR` and `--color` say.
    pub fn render(&self, colour: bool) -> String {
        let renderer = if colour { Renderer::styled() } else { Renderer::plain() };
        let renderer = renderer.decor_style(DecorStyle::Ascii);
        let shown = self.problems.iter().map(|problem| problem.render(&self.text, &renderer));
        let mut shown: Vec<String> = shown.collect();
        if self.stopped {
            let count = self.problems.len();
            shown.push(format!("stopped after {count} errors; the file may have more"));
        }
        shown.join("\n\n") + "\n"
    }
}

impl fmt::Display for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.render(false))
    }
}

impl std::error::Error for Problems {}

impl Problem {
    fn render(&self, text: &str, renderer: &Renderer) -> String {
        let title = Level::ERROR.primary_title(&self.message);
        let mut group = match &self.at {
            None => title.element(Origin::path(&self.file)),
            Some(mark) => {
                let window = Window::around(text, mark, self.also.as_ref());
                let primary = AnnotationKind::Primary.span(window.span(mark));
                let mut snippet = Snippet::source(window.text)
                    .line_start(window.line)
                    .path(&self.file)
                    .annotation(primary.label(said(mark)));
                if let Some(also) = &self.also {
                    let context = AnnotationKind::Context.span(window.span(also));
                    snippet = snippet.annotation(context.label(said(also)));
                }
                title.element(snippet)
            }
        };
        if let Some(help) = &self.help {
            group = group.element(Level::HELP.message(help));
        }
        renderer.render(&[group])
    }
}

fn said(mark: &Mark) -> Option<&str> {
    (!mark.label.is_empty()).then_some(&mark.label)
}

/// The lines of a file that an error refers to. Only they are rendered, which keeps long files fast.
struct Window<'t> {
    text: &'t str,
    line: usize,
    start: usize,
}

impl<'t> Window<'t> {
    fn around(text: &'t str, mark: &Mark, also: Option<&Mark>) -> Window<'t> {
        let first = also.filter(|also| also.span.start < mark.span.start).unwrap_or(mark);
        let end = also.map_or(mark.span.end, |also| also.span.end.max(mark.span.end));
        let start = text[..first.span.start].rfind('\n').map_or(0, |newline| newline + 1);
        let end = text[end..].find('\n').map_or(text.len(), |newline| end + newline);
        Window { text: &text[start..end], line: first.line, start }
    }

    fn span(&self, mark: &Mark) -> Range<usize> {
        mark.span.start - self.start..mark.span.end - self.start
    }
}

/// An error while the file is being read: its places are ranges of bytes.
#[derive(Debug)]
pub(super) struct Draft {
    message: String,
    at: Option<Range<usize>>,
    /// In a box, so that results with an error stay small.
    also: Option<Box<(Range<usize>, String)>>,
    help: Option<String>,
    fixes: Vec<Fix>,
}

/// A correction of the line with the error.
#[derive(Debug)]
struct Fix {
    /// What replaces the marked text.
    with: String,
    /// When this correction is the right one, if there are several: `for one of them`.
    when: &'static str,
}

impl Draft {
    /// An error at this index.
    pub(super) fn at(span: Range<usize>, message: impl Into<String>) -> Draft {
        Draft { at: Some(span), ..Draft::whole(message) }
    }
    /// An error that concerns the whole file.
    pub(super) fn whole(message: impl Into<String>) -> Draft {
        Draft { message: message.into(), at: None, also: None, help: None, fixes: Vec::new() }
    }
    /// The same error at another place.
    pub(super) fn relocate(mut self, span: Range<usize>) -> Draft {
        self.at = Some(span);
        self
    }
    /// What to do about it.
    pub(super) fn help(mut self, help: impl Into<String>) -> Draft {
        self.help = Some(help.into());
        self
    }
    /// What to do about it, unless the error already says so.
    pub(super) fn or_help(self, help: impl FnOnce() -> String) -> Draft {
        if self.help.is_some() || !self.fixes.is_empty() { self } else { self.help(help()) }
    }
    /// Shows the line with `with` in place of the marked text. `when` tells several such corrections apart.
    pub(super) fn fix(mut self, with: impl Into<String>, when: &'static str) -> Draft {
        self.fixes.push(Fix { with: with.into(), when });
        self
    }
    /// The help as text: corrected lines, or the text that was given.
    fn advice(&self, text: &str) -> Option<String> {
        let at = self.at.clone().filter(|_| !self.fixes.is_empty());
        let Some(at) = at else { return self.help.clone() };
        let longest = 120 / self.fixes.len();
        let line = |fix: &Fix| match (corrected(text, &at, &fix.with, longest), fix.when) {
            (line, "") => line,
            (line, when) => format!("{line} {when}"),
        };
        let lines: Vec<String> = self.fixes.iter().map(line).collect();
        Some(format!("write {}", lines.join(", or ")))
    }
    /// A second place that matters, with a note.
    pub(super) fn also(mut self, span: Option<Range<usize>>, label: impl Into<String>) -> Draft {
        self.also = span.map(|span| Box::new((span, label.into())));
        self
    }
}

/// The line around a place of the file, with other text at that index; only this text if the line is longer than
/// `longest`. A string keeps its quotes.
fn corrected(text: &str, at: &Range<usize>, with: &str, longest: usize) -> String {
    let Some(old) = text.get(at.clone()) else { return with.to_owned() };
    let is_value = with.starts_with(['"', '\'', '[', '{']) || with.parse::<f64>().is_ok();
    let quoted = old.starts_with(['"', '\'', '[']) && !is_value;
    let with = if quoted { format!("\"{with}\"") } else { with.to_owned() };
    let start = text[..at.start].rfind('\n').map_or(0, |newline| newline + 1);
    let end = text[at.end..].find('\n').map_or(text.len(), |newline| at.end + newline);
    // A character has at most 4 bytes, and files align their values with spaces.
    if old.contains('\n') || end - start > 8 * longest {
        return with;
    }
    let line = format!("{}{with}{}", &text[start..at.start], &text[at.end..end]);
    // Runs of spaces that align the file would only look odd in a sentence.
    let line = line.split_whitespace().collect::<Vec<_>>().join(" ");
    let line = line.trim_end_matches(',');
    if line.chars().count() > longest { with } else { line.to_owned() }
}

/// The errors found so far.
#[derive(Debug, Default)]
pub(super) struct Diagnostics {
    drafts: Vec<Draft>,
    stopped: bool,
}

impl Diagnostics {
    /// Adds an error, up to the maximum.
    pub(super) fn say(&mut self, draft: Draft) {
        if self.drafts.len() < limits::PROBLEMS {
            self.drafts.push(draft);
        } else {
            self.stopped = true;
        }
    }
    /// Whether the maximum is reached, so that reading can stop.
    pub(super) fn full(&mut self) -> bool {
        let full = self.drafts.len() >= limits::PROBLEMS;
        self.stopped |= full;
        full
    }
    /// Whether there is no error.
    pub(super) fn is_empty(&self) -> bool {
        self.drafts.is_empty()
    }
    /// Adds the errors of another reading of the same file, except those that are already here.
    pub(super) fn take(&mut self, other: Diagnostics) {
        for draft in other.drafts {
            if self
                .drafts
                .iter()
                .all(|known| (&known.at, &known.message) != (&draft.at, &draft.message))
            {
                self.say(draft);
            }
        }
    }
    /// The number of errors.
    pub(super) fn len(&self) -> usize {
        self.drafts.len()
    }
    /// The errors with their indices in this text, or nothing if there are none.
    pub(super) fn finish(self, path: &str, text: &str) -> Option<Problems> {
        if self.drafts.is_empty() {
            return None;
        }

        let newlines = text.bytes().enumerate().filter(|(_, byte)| *byte == b'\n');
        let lines: Vec<usize> = newlines.map(|(index, _)| index + 1).collect();
        let mark = |span, label: String| Mark::new(text, &lines, span, label);

        let mut problems: Vec<Problem> = self
            .drafts
            .into_iter()
            .map(|draft| Problem {
                file: path.to_string(),
                help: draft.advice(text).map(|help| clip(&help, 600)),
                at: draft.at.map(|span| mark(span, String::new())),
                message: clip(&draft.message, 300),
                also: draft.also.map(|also| mark(also.0, also.1)),
            })
            .collect();

        problems.sort_by_key(|problem| problem.at.as_ref().map(|mark| mark.span.start));
        Some(Problems { problems, stopped: self.stopped, text: text.to_string() })
    }
}

impl Mark {
    /// The index of a range of bytes, of which only the first line is marked. `lines` has the start of every line
    /// except the first.
    fn new(text: &str, lines: &[usize], span: Range<usize>, label: String) -> Mark {
        let boundary = |mut index: usize| {
            index = index.min(text.len());
            while !text.is_char_boundary(index) {
                index -= 1;
            }
            index
        };
        let start = boundary(span.start);
        let line = lines.partition_point(|&first| first <= start);
        let first = if line == 0 { 0 } else { lines[line - 1] };
        let end_of_line = lines.get(line).map_or(text.len(), |next| next - 1);
        let end_of_line = end_of_line - usize::from(text[..end_of_line].ends_with('\r'));
        let end = boundary(span.end).clamp(start, end_of_line.max(start));
        let column = text[first..start].chars().count() + 1;
        Mark { line: line + 1, column, label: clip(&label, 100), span: start..end }
    }
}

/// The first `max` characters of a text, on one line. Names come from the file and may have any length.
pub(super) fn clip(text: &str, max: usize) -> String {
    let mut clipped: String =
        text.chars().take(max).map(|c| if c.is_control() { ' ' } else { c }).collect();
    if clipped.len() < text.len() {
        clipped.push('…');
    }
    clipped
}

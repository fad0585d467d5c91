//! The survival matrix: every protocol under every class of faults, as text, Markdown, JSON and an HTML page.

use crate::colour::{BAD, Colour, DIM, GOOD, NAME, WARN};
use crate::columns::blocks;
use crate::compared::TEMPLATE;
use crate::json::line;
use crate::layout::Layout;
use crate::page::filled;
use crate::words::{self, count, pad, width};
use results::json::matrix as output;
use results::matrix::{Cell, FaultClass, Matrix, Row, State};
use results::summary::SeedViolation;
use std::fmt::Write;

/// The width of the widest cell, `(✗!)`, and the blanks between two columns.
const CELL: usize = 4;
const GAP: usize = 2;

/// The sign for a state, and its meaning.
fn sign(state: State) -> (&'static str, &'static str) {
    match state {
        State::None => ("n/a", "the faults do not apply: they had no effect on this protocol"),
        State::Live => ("✓", "safe, and clients were served"),
        State::Blocked => (
            "▮",
            "safe, but clients got no responses for over half of the time with faults, or at the end",
        ),
        State::Undecided => {
            ("?", "undecided: a checker reached its limit, or a run had a message storm")
        }
        State::Unsafe => ("✗", "unsafe: a safety property failed"),
    }
}

/// Whether the protocol promises both safety and service under these faults.
fn is_promised(cell: &Cell) -> bool {
    let (safe, live) = cell.promises;
    safe && live
}

/// Whether a cell has a result that the protocol does not promise.
fn has_brackets(cell: &Cell) -> bool {
    cell.state != State::None && !is_promised(cell)
}

/// Returns the matrix for people: one row for each class of faults, one column for each protocol. With `all`, it shows
/// an example run for each state.
pub fn text(matrix: &Matrix, all: bool, layout: impl Into<Layout>) -> String {
    let layout: Layout = layout.into();
    if let [row] = &matrix.rows[..]
        && row.protocol == "server"
    {
        return of_servers(matrix, row, layout);
    }

    let colour = layout.colour;
    let mut out = String::new();
    let (from, to) = matrix.seeds;
    let seeds = words::counted(to - from, "seed");
    let _ = writeln!(
        out,
        "{}, with {seeds} for each cell\n",
        colour.paint(NAME, "Which protocol tolerates which faults")
    );
    out += &grid(matrix, layout);

    // Below the grid, each protocol has a line with its setting and the number of its broken promises.
    for row in &matrix.rows {
        let broken =
            row.cells.iter().filter(|cell| !cell.kept && cell.state != State::None).count();
        let broken = match broken {
            0 => String::new(),
            n => colour
                .paint(BAD, &format!("  broke a promise in {}", words::counted(n as u64, "cell"))),
        };
        let _ = writeln!(out, "  {}: {}{broken}", row.protocol, row.setting);
    }

    out.push('\n');
    out += &legend(matrix);

    let examples = examples(matrix, all, layout);
    if !examples.is_empty() {
        let _ = write!(out, "\n{examples}");
    }
    out.push_str(&not_judged(matrix, layout));
    out
}

/// Explains the signs that occur in the grid.
fn legend(matrix: &Matrix) -> String {
    let mut out = String::new();
    for state in [State::Live, State::Blocked, State::Unsafe, State::Undecided, State::None] {
        let (sign, about) = sign(state);
        let is_there =
            matrix.rows.iter().flat_map(|row| &row.cells).any(|cell| cell.state == state);
        if is_there {
            let _ = writeln!(out, "  {sign:<3}  {about}");
        }
    }

    let cells = || matrix.rows.iter().flat_map(|row| &row.cells);
    let has_unpromised = cells().any(has_brackets);
    let has_broken = cells().any(|cell| !cell.kept && cell.state != State::None);
    let notes = [
        (
            has_unpromised,
            "( )",
            "the protocol does not promise both safety and liveness under these faults",
        ),
        (has_broken, "!", "a promise was broken"),
    ];
    for (is_there, sign, about) in notes {
        if is_there {
            let _ = writeln!(out, "  {sign:<3}  {about}");
        }
    }
    out
}

/// A failed run and its replay command for each broken promise. With `all`, every cell that has such a run is listed.
fn examples(matrix: &Matrix, all: bool, layout: Layout) -> String {
    let mut out = String::new();
    for row in &matrix.rows {
        for (class, cell) in matrix.faults.iter().zip(&row.cells) {
            let is_wanted = all || (!cell.kept && cell.state != State::None);
            if is_wanted && let Some(SeedViolation { property, why, replay, .. }) = &cell.shown {
                let (sign, _) = sign(cell.state);
                let place = format!("{sign} {} under {}", row.protocol, class.name);
                let lines = words::wrap(&format!("{place}: {property}: {why}"), layout.width - 6);
                let _ = writeln!(out, "  {}\n      {replay}", lines.join("\n      "));
            }
        }
    }
    out
}

/// The matrix of one cluster of real programs. It has a single column, so there is room for words instead of signs.
fn of_servers(matrix: &Matrix, row: &Row, layout: Layout) -> String {
    let title = layout.colour.paint(NAME, "Which faults your program tolerates");
    let seeds = words::counted(matrix.seeds.1 - matrix.seeds.0, "seed");
    let mut out = format!("{title}, with {seeds} for each row\n\n");
    let mut details = String::new();

    let left = matrix.faults.iter().map(|class| width(&class.name)).max().unwrap_or(0) + GAP;
    for (class, cell) in matrix.faults.iter().zip(&row.cells) {
        // Choose the word for the result under this class of faults.
        let (style, word) = match cell.state {
            State::None => (DIM, "n/a"),
            _ if !cell.kept => (BAD, "BROKEN"),
            State::Live => (GOOD, "survives"),
            State::Blocked => (WARN, "blocked"),
            State::Unsafe => (WARN, "unsafe"),
            State::Undecided if cell.shown.is_some() => (WARN, "undecided"),
            State::Undecided => (WARN, "not judged"),
        };
        let remark = explain_cell(cell, &class.name, &mut details, layout);

        // Pad the word by hand, because the codes of its colour have no width.
        let gap = pad("", 12 - word.len());
        let line =
            format!("{}{}{gap}{remark}", pad(&class.name, left), layout.colour.paint(style, word));
        let _ = writeln!(out, "  {}", line.trim_end());
    }
    out + &details
}

/// Returns the property that failed or was not judged in a cell, and adds the reason to the `details` below the table.
fn explain_cell(cell: &Cell, class: &str, details: &mut String, layout: Layout) -> String {
    let paragraph = |reason: &str| {
        let lines = words::wrap(&format!("{class}: {reason}"), layout.width - 4);
        format!("\n{}\n", lines.join("\n  "))
    };
    let is_undecided = cell.state == State::Undecided;

    if let Some(SeedViolation { property, why, replay, .. }) = &cell.shown {
        // A failure that is allowed under these faults needs no reason.
        if cell.kept && !is_undecided {
            return format!("{property}, which is not promised here");
        }
        *details += &paragraph(results::stored_text::headline(why));
        let _ = writeln!(details, "  {replay}");
        return property.clone();
    }
    if is_undecided && let Some((claim, why)) = &cell.not_judged {
        *details += &paragraph(why);
        return claim.clone();
    }
    match &cell.not_judged {
        Some((_, why)) if cell.state == State::None => why.clone(),
        _ => String::new(),
    }
}

/// The cells below the names of their protocols. Columns that do not fit continue in another block.
fn grid(matrix: &Matrix, layout: Layout) -> String {
    let left = matrix.faults.iter().map(|class| width(&class.name)).max().unwrap_or(0) + GAP;
    let widths: Vec<usize> =
        matrix.rows.iter().map(|row| width(&row.protocol).max(CELL) + GAP).collect();
    let mut out = String::new();
    for block in blocks(&widths, layout.width.saturating_sub(left)) {
        let columns = || matrix.rows[block.clone()].iter().zip(&widths[block.clone()]);
        let head: String = columns().map(|(row, wide)| pad(&row.protocol, *wide)).collect();
        let _ = writeln!(out, "  {}{}", pad("", left), layout.colour.paint(NAME, head.trim_end()));
        for (index, class) in matrix.faults.iter().enumerate() {
            let cells = columns()
                .filter_map(|(row, wide)| Some(drawn(row.cells.get(index)?, *wide, layout.colour)));
            let cells: String = cells.collect();
            let _ = writeln!(out, "  {}{}", pad(&class.name, left), cells.trim_end());
        }
        out.push('\n');
    }
    out
}

/// The properties that no verdict covers, with the reasons.
fn not_judged(matrix: &Matrix, layout: Layout) -> String {
    let cells = matrix.rows.iter().flat_map(|row| {
        let each =
            matrix.faults.iter().zip(&row.cells).filter(|(_, cell)| cell.state != State::None);
        each.filter_map(move |(class, cell)| Some((row, class, cell.not_judged.as_ref()?)))
    });
    let notes = cells.map(|(row, class, (property, why))| {
        let text =
            format!("{} under {}: {property} was not checked: {why}", row.protocol, class.name);
        let lines = words::wrap(&text, layout.width - 6);
        format!("  {}\n", lines.join("\n      "))
    });
    let notes: String = notes.collect();
    if notes.is_empty() { notes } else { format!("\n{notes}") }
}

fn drawn(cell: &Cell, wide: usize, colour: Colour) -> String {
    let (sign, _) = sign(cell.state);
    let style = match cell.state {
        State::Live => GOOD,
        State::Blocked | State::Undecided => WARN,
        State::Unsafe => BAD,
        State::None => DIM,
    };
    let sign =
        if cell.kept || cell.state == State::None { sign.to_owned() } else { format!("{sign}!") };
    let text = if has_brackets(cell) { format!("({sign})") } else { format!(" {sign}") };
    colour.paint(style, &text) + &" ".repeat(wide - width(&text))
}

/// Returns the matrix as Markdown.
pub fn markdown(matrix: &Matrix) -> String {
    // The head has a column for each class of faults.
    let mut out = String::from("| |");
    for class in &matrix.faults {
        let _ = write!(out, " {} |", class.name);
    }
    let _ = write!(out, "\n|---|{}\n", "---|".repeat(matrix.faults.len()));

    // Each protocol is a row. A cell is in brackets if the protocol does not promise to tolerate these faults.
    for row in &matrix.rows {
        let _ = write!(out, "| {} |", row.protocol);
        for cell in &row.cells {
            let word = match cell.state {
                State::None => "n/a",
                State::Live => "✓ live",
                State::Blocked => "▮ blocked",
                State::Undecided => "? undecided",
                State::Unsafe => "✗ unsafe",
            };
            let word = if has_brackets(cell) { format!("({word})") } else { word.to_owned() };
            let broke =
                if cell.kept || cell.state == State::None { "" } else { " **broke a promise**" };
            let _ = write!(out, " {word}{broke} |");
        }
        out.push('\n');
    }

    let (from, to) = matrix.seeds;
    let _ = writeln!(
        out,
        "\n{} runs for each cell. Live: safe in every run, and clients were served. Blocked: safe, \
         but clients got no responses for over half of the time with faults, or at the end. In \
         brackets: the protocol does not promise both safety and liveness under these faults.",
        count(to - from)
    );
    out
}

/// The matrix as one HTML page without other files.
pub fn page(matrix: &Matrix) -> String {
    let json = serde_json::to_vec(&whole(matrix)).unwrap_or_default();
    filled(TEMPLATE.0, TEMPLATE.1, &json)
}

/// The matrix as one line of JSON, without the end of the line.
pub fn json(matrix: &Matrix) -> String {
    line(&whole(matrix))
}

/// The matrix in the form of the output.
fn whole(matrix: &Matrix) -> output::Matrix {
    let (from, to) = matrix.seeds;
    let class = |class: &FaultClass| output::FaultClass {
        name: class.name.clone(),
        about: class.about.clone(),
    };
    let row = |row: &Row| output::Row {
        protocol: row.protocol.clone(),
        about: row.about.clone(),
        setting: row.setting.clone(),
        cells: row.cells.iter().map(field).collect(),
    };

    output::Matrix {
        schema: "splitbrain.matrix/1".into(),
        engine: env!("CARGO_PKG_VERSION").into(),
        reproduce: matrix.reproduce.clone(),
        first: from.to_string(),
        count: to - from,
        faults: matrix.faults.iter().map(class).collect(),
        rows: matrix.rows.iter().map(row).collect(),
    }
}

fn field(cell: &Cell) -> output::Cell {
    let (safe, live) = cell.promises;
    let [served, blocked, broken, unknown] = cell.seeds;
    let shown = |violation: &SeedViolation| output::Example {
        seed: violation.seed.to_string(),
        property: violation.property.clone(),
        why: violation.why.clone(),
        replay: violation.replay.clone(),
    };
    let not_judged = cell.not_judged.clone();
    output::Cell {
        state: cell.state.name().into(),
        promises: output::Promises { safe, live },
        kept: cell.kept,
        seeds: output::Seeds { live: served, blocked, r#unsafe: broken, unknown },
        unavailable: cell.unavailable.map(|span| span.0),
        struck: cell.struck,
        shown: cell.shown.as_ref().map(shown),
        not_judged: not_judged.map(|(property, why)| output::NotJudged { property, why }),
    }
}

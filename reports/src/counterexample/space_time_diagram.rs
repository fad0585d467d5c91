//! A space-time diagram in characters: one column for each node, time runs downwards, messages are arrows.
//!
//! Characters cannot draw a sloping line, so each message is a level arrow in one row. That is the row of its sender,
//! unless something overtakes the message. It is then drawn with dashes in the row in which it arrives.

use super::arrows::{Arrow, Fate, Level};
use super::outline::{Outline, Sign, Step};
use crate::colour::{BAD, DIM, GOOD, NAME, WARN};
use crate::layout::Layout;
use crate::steps::node_states::{Incarnation, Incarnations};
use crate::words::{cut, width, wrap};
use anstyle::{AnsiColor, Style};
use results::NodeId;
use results::fault::Role;
use results::trace::Wording;

/// The width of the time before the columns.
const TIME: usize = 9;
/// The blanks on both sides of the columns.
const GAP: usize = 2;
/// The smallest width for the words. Where there is less room, the words stand alone, without columns.
const FEWEST: usize = 36;

const CRASH: char = '╳';
const BOOT: char = '○';
const CANDIDATE: char = '●';
const LEADER: char = '★';
const PAUSE: char = '‖';
const LOST: char = '✗';
const OVERTAKEN: char = '╌';

/// Explains the one notation that captions cannot avoid.
pub(crate) const BALLOTS: &str = "ballot 2.n1: round 2 of proposer n1";

/// Which words a diagram has for a step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Words {
    Captions,
    Sentences,
}

/// Draws a counterexample in which this property fails.
pub(crate) fn draw(outline: &Outline<'_>, property: &str, words: Words, layout: Layout) -> String {
    let trace = outline.acts.trace;
    let mut diagram = Diagram::new(&outline.columns, layout);
    diagram.head(&roles(outline));

    let mut last = String::new();
    for (index, step) in outline.steps.iter().enumerate() {
        // A row shows its time or its number only if that differs from the row above.
        let when = match &step.row.event {
            Some(event) => event.label.clone(),
            None => trace.steps[step.row.step].at.short(),
        };
        let label = if when == last { "" } else { &when };
        let mut text = if words == Words::Captions { &step.caption } else { &step.detail }.clone();
        let below = diagram.lifelines(&step.incarnations);

        // What a row sends gets a second line if the first one shows what it receives.
        let (incoming, outgoing) = arrows_of_row(outline, index);
        let mut lines = vec![diagram.row(step)];
        if let Some(arrow) = incoming {
            let is_late = arrow.is_overtaken && step.row.event.is_none();
            diagram.arrow(&mut lines[0], arrow, if is_late { OVERTAKEN } else { '─' });
            if is_late {
                let sent = trace.steps[arrow.message.index].at.short();
                text = format!("(sent at {sent}) {text}");
            }
            lines.extend((!outgoing.is_empty()).then(|| below.clone()));
        }
        for arrow in outgoing {
            let last = lines.len() - 1;
            diagram.arrow(&mut lines[last], arrow, '─');
        }
        diagram.write(label, &lines, &below, &text, Style::new());
        last = when;

        // Mark the rows at which the difference and the violation occur.
        if let Some(difference) = &outline.difference
            && difference.index == Some(index)
        {
            diagram.write("", &[], &below, &format!("^ {}", difference.text), WARN);
        }
        if outline.violation == Some(index) {
            diagram.write("", &[], &below, &format!("^ this violates {property}"), BAD);
        }
    }

    diagram.legend(&trace.details.wording);
    diagram.out
}

/// Returns the arrows that the row with this index shows: one that it receives, and those that it sends.
fn arrows_of_row<'a>(
    outline: &'a Outline<'a>,
    index: usize,
) -> (Option<&'a Arrow<'a>>, Vec<&'a Arrow<'a>>) {
    let here = Level::At(index);
    let incoming = outline.arrows.iter().find(|arrow| arrow.end == here);

    // In an exact order, each event is the arrival of a message.
    if outline.steps[index].row.event.is_some() {
        return (incoming, Vec::new());
    }

    // A message without a sending row is named by the caption, so its arrow is not worth a second line.
    let outgoing = Vec::from_iter(
        outline.arrows.iter().filter(|arrow| arrow.start == here && !arrow.is_overtaken),
    );
    let is_drawn_here = |arrow: &&Arrow<'_>| {
        arrow.is_overtaken || matches!(arrow.start, Level::Before(_)) && outgoing.is_empty()
    };
    (incoming.filter(is_drawn_here), outgoing)
}

/// The roles of the columns: `n1 leader; n2, n3 follower`.
fn roles(outline: &Outline<'_>) -> String {
    let mut groups: Vec<(Vec<String>, &str)> = Vec::new();
    for node in &outline.columns {
        let role = outline.role(*node);
        match groups.iter_mut().find(|(_, known)| *known == role) {
            Some((nodes, _)) => nodes.push(node.to_string()),
            None if !role.is_empty() => groups.push((vec![node.to_string()], role)),
            None => {}
        }
    }
    Vec::from_iter(groups.iter().map(|(nodes, role)| format!("{}: {role}", nodes.join(", "))))
        .join("; ")
}

struct Diagram<'a> {
    /// Empty if there is no room for them.
    columns: &'a [NodeId],
    /// From one column to the next.
    apart: usize,
    layout: Layout,
    used: Vec<char>,
    out: String,
}

impl<'a> Diagram<'a> {
    fn new(columns: &'a [NodeId], layout: Layout) -> Self {
        let apart = columns.iter().map(|node| width(&node.to_string()) + 1).fold(4, usize::max);
        let has_room = TIME + GAP + columns.len() * apart + FEWEST <= layout.width;

        let columns = if has_room { columns } else { &[] };
        Diagram { columns, apart, layout, used: Vec::new(), out: String::new() }
    }

    /// The position of a node's column.
    fn x(&self, node: NodeId) -> Option<usize> {
        Some(GAP + self.apart * self.columns.iter().position(|column| *column == node)?)
    }

    /// The names of the columns, and their roles above the captions.
    fn head(&mut self, roles: &str) {
        if self.columns.is_empty() {
            return;
        }
        let mut names = String::new();
        for node in self.columns {
            names += &format!("{:<apart$}", node.to_string(), apart = self.apart);
        }

        let colour = self.layout.colour;
        let line = if roles.is_empty() {
            colour.paint(NAME, names.trim_end())
        } else {
            let roles = cut(roles, self.layout.width - TIME - GAP - width(&names) - 2);
            colour.paint(NAME, &names) + &colour.paint(DIM, &format!("({roles})"))
        };
        self.out += &format!("{:TIME$}{:GAP$}{line}\n", "", "");
    }

    /// The columns between two steps.
    fn lifelines(&self, incarnations: &Incarnations) -> Vec<char> {
        let mut canvas = Vec::new();
        for (index, node) in self.columns.iter().enumerate() {
            canvas.resize(GAP + index * self.apart, ' ');
            canvas.push(lifeline(incarnations.of(*node)));
        }
        canvas.extend([' '; GAP]);
        canvas
    }

    /// The columns at a step.
    fn row(&self, step: &Step) -> Vec<char> {
        let mut canvas = self.lifelines(&step.incarnations);
        let node = step.row.whole.node;

        for x in step.hit().iter().chain(&node).filter_map(|node| self.x(*node)) {
            match step.sign {
                Sign::Crash => canvas[x] = CRASH,
                Sign::Restart => canvas[x] = BOOT,
                Sign::Candidate => canvas[x] = CANDIDATE,
                _ => {}
            }
        }
        canvas
    }

    /// Draws an arrow with this line.
    fn arrow(&self, canvas: &mut [char], arrow: &Arrow<'_>, line: char) {
        let (Some(sender), Some(receiver)) = (self.x(arrow.from), self.x(arrow.message.to)) else {
            return;
        };

        for symbol in &mut canvas[sender.min(receiver) + 1..sender.max(receiver)] {
            if *symbol == ' ' {
                *symbol = line;
            }
        }

        // The sender of an overtaken message does not act in this row.
        let is_left = receiver < sender;
        canvas[sender] = match (canvas[sender], is_left) {
            (symbol, _) if line == OVERTAKEN => symbol,
            ('│', true) => '┤',
            ('│', false) => '├',
            ('├', true) | ('┤', false) => '┼',
            (symbol, _) => symbol,
        };

        let (x, head) = if is_left { (receiver + 1, '◄') } else { (receiver - 1, '►') };
        canvas[x] = if arrow.fate == Fate::Lost && arrow.received.is_none() { LOST } else { head };
    }

    /// Writes the time, the `drawn` lines of the columns, and the words. Further lines have the columns `below`.
    fn write(
        &mut self,
        when: &str,
        drawn: &[Vec<char>],
        below: &[char],
        words: &str,
        style: Style,
    ) {
        let colour = self.layout.colour;
        let words = wrap(words, self.layout.width - TIME - below.len());
        let lines =
            if self.columns.is_empty() { words.len() } else { words.len().max(drawn.len()) };

        for number in 0..lines {
            let when = if number == 0 { when } else { "" };
            let line = words.get(number).map_or("", String::as_str);
            let mut canvas = drawn.get(number).map_or(below, Vec::as_slice);
            while line.is_empty() && canvas.last() == Some(&' ') {
                canvas = &canvas[..canvas.len() - 1];
            }
            self.used.extend(canvas);

            self.out += &format!("{when:>TIME$}");
            for symbol in canvas {
                self.out += &colour.paint(style_of(*symbol), &symbol.to_string());
            }
            self.out += &format!("{}\n", colour.paint(style, line));
        }
    }

    fn legend(&mut self, wording: &Wording) {
        let all = [
            (CRASH, "crash"),
            (BOOT, "restart"),
            (CANDIDATE, wording.candidate),
            (LEADER, wording.leader),
            (PAUSE, "paused"),
            (LOST, "lost message"),
            (OVERTAKEN, "arrives after other events"),
        ];
        let used = all.iter().filter(|(symbol, _)| self.used.contains(symbol));
        let mut legend = Vec::from_iter(used.map(|(symbol, word)| format!("{symbol} {word}")));
        if wording.has_ballots && self.out.contains("ballot") {
            legend.push(BALLOTS.to_owned());
        }

        for line in wrap(&legend.join("   "), self.layout.width - TIME - GAP) {
            self.out +=
                &format!("{:TIME$}{:GAP$}{}\n", "", "", self.layout.colour.paint(DIM, &line));
        }
    }
}

fn lifeline(incarnation: Incarnation) -> char {
    match incarnation {
        Incarnation { is_down: true, .. } => ' ',
        Incarnation { pauses: 1.., .. } => PAUSE,
        Incarnation { role: Role::Leader, .. } => LEADER,
        _ => '│',
    }
}

fn style_of(symbol: char) -> Style {
    match symbol {
        CRASH | LOST => BAD,
        LEADER => GOOD,
        CANDIDATE | PAUSE => WARN,
        BOOT => AnsiColor::Cyan.on_default(),
        '│' => DIM,
        _ => Style::new(),
    }
}

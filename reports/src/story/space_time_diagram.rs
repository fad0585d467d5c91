//! A space-time diagram in characters: one column for each node, time runs downwards, messages are arrows.

use super::caption::Fate;
use super::outline::{Outline, Sign, Step};
use crate::colour::{BAD, DIM, GOOD, NAME, WARN};
use crate::layout::Layout;
use crate::steps::node_states::{Life, Lives};
use crate::words::{width, wrap};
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

/// Which words a diagram has for a step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Words {
    Captions,
    Sentences,
}

/// Draws a story in which this property fails.
pub(crate) fn draw(outline: &Outline<'_>, property: &str, words: Words, layout: Layout) -> String {
    let trace = outline.acts.trace;
    let mut diagram = Diagram::new(&outline.columns, layout);
    diagram.head();

    let mut last = String::new();
    for (index, step) in outline.steps.iter().enumerate() {
        // A row shows its time or its number only if that differs from the row above.
        let when = match &step.row.event {
            Some(event) => event.label.clone(),
            None => trace.steps[step.row.step].at.short(),
        };
        let label = if when == last { "" } else { &when };
        let text = if words == Words::Captions { &step.caption } else { &step.detail };
        let below = diagram.lifelines(&step.lives);
        diagram.write(label, &diagram.row(step), &below, text, Style::new());
        last = when;

        // Mark the rows at which the difference and the violation occur.
        if let Some(difference) = &outline.difference
            && difference.index == Some(index)
        {
            diagram.write("", &below, &below, &format!("^ {}", difference.text), WARN);
        }
        if outline.violation == Some(index) {
            diagram.write("", &below, &below, &format!("^ this violates {property}"), BAD);
        }
    }

    diagram.legend(&trace.details.wording);
    diagram.out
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

    fn head(&mut self) {
        let mut names = String::new();
        for node in self.columns {
            names += &format!("{:<apart$}", node.to_string(), apart = self.apart);
        }
        if !names.is_empty() {
            self.out += &format!(
                "{:TIME$}{:GAP$}{}\n",
                "",
                "",
                self.layout.colour.paint(NAME, names.trim_end())
            );
        }
    }

    /// The columns between two steps.
    fn lifelines(&self, lives: &Lives) -> Vec<char> {
        let mut canvas = Vec::new();
        for (place, node) in self.columns.iter().enumerate() {
            canvas.resize(GAP + place * self.apart, ' ');
            canvas.push(lifeline(lives.of(*node)));
        }
        canvas.extend([' '; GAP]);
        canvas
    }

    /// The columns at a step.
    fn row(&self, step: &Step) -> Vec<char> {
        let mut canvas = self.lifelines(&step.lives);
        let node = step.row.whole.node;

        for x in step.hit().iter().chain(&node).filter_map(|node| self.x(*node)) {
            match step.sign {
                Sign::Crash => canvas[x] = CRASH,
                Sign::Restart => canvas[x] = BOOT,
                Sign::Candidate => canvas[x] = CANDIDATE,
                _ => {}
            }
        }

        // In an exact order, each event is the arrival of a message.
        match (&step.row.event, node) {
            (Some(event), Some(to)) => {
                if let Some((from, _)) = event.received {
                    self.arrow(&mut canvas, from, to, Fate::Arrives);
                }
            }
            _ => {
                for arrow in &step.arrows {
                    self.arrow(&mut canvas, arrow.from, arrow.to, arrow.fate);
                }
            }
        }
        canvas
    }

    fn arrow(&self, canvas: &mut [char], from: NodeId, to: NodeId, fate: Fate) {
        let (Some(sender), Some(receiver)) = (self.x(from), self.x(to)) else { return };
        if sender == receiver {
            return;
        }

        for symbol in &mut canvas[sender.min(receiver) + 1..sender.max(receiver)] {
            if *symbol == ' ' {
                *symbol = '─';
            }
        }

        let is_left = receiver < sender;
        canvas[sender] = match (canvas[sender], is_left) {
            ('│', true) => '┤',
            ('│', false) => '├',
            ('├', true) | ('┤', false) => '┼',
            (symbol, _) => symbol,
        };

        let (x, head) = if is_left { (receiver + 1, '◄') } else { (receiver - 1, '►') };
        canvas[x] = if fate == Fate::Lost { LOST } else { head };
    }

    /// The time, the columns and the words. Further lines of the words have the columns `below`.
    fn write(&mut self, when: &str, first: &[char], below: &[char], words: &str, style: Style) {
        let colour = self.layout.colour;
        self.used.extend(first);

        for (number, line) in wrap(words, self.layout.width - TIME - first.len()).iter().enumerate()
        {
            let (when, canvas) = if number == 0 { (when, first) } else { ("", below) };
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
        ];
        let used = all.iter().filter(|(symbol, _)| self.used.contains(symbol));
        let legend = Vec::from_iter(used.map(|(symbol, word)| format!("{symbol} {word}")));

        for line in wrap(&legend.join("   "), self.layout.width - TIME - GAP) {
            self.out +=
                &format!("{:TIME$}{:GAP$}{}\n", "", "", self.layout.colour.paint(DIM, &line));
        }
    }
}

fn lifeline(life: Life) -> char {
    match life {
        Life { is_down: true, .. } => ' ',
        Life { pauses: 1.., .. } => PAUSE,
        Life { role: Role::Leader, .. } => LEADER,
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

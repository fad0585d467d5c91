//! A small run, whole: a sequence diagram of all that its operations and elections caused, and tables of their answers
//! and costs.

mod drawing;
pub(crate) mod rows;
pub(crate) mod tables;

use crate::colour::NAME;
use crate::layout::Layout;
use results::outcome::Outcome;
use results::trace::Trace;

/// The report of many runs has the diagram only up to this number of rows.
const BRIEF: usize = 100;

/// Of a longer one, it lists about this many events.
const EVENTS: usize = 60;

/// The diagram and the tables, for a replay. Empty if the run is not small.
pub fn whole(outcome: &Outcome, trace: &Trace, layout: Layout) -> String {
    let (Some(run), Some(diagram)) = (&outcome.details.small, rows::Diagram::of(outcome, trace))
    else {
        return String::new();
    };
    format!("\n{}{}", drawing::text(&diagram, layout), tables::text(&tables::of(run), layout))
}

/// What happened in the run that the report of many runs shows. `replay` is the command that repeats it.
pub fn counterexample(
    outcome: &Outcome,
    trace: &Trace,
    replay: &str,
    layout: Layout,
) -> Option<String> {
    let mut diagram = rows::Diagram::of(outcome, trace)?;
    let mut heading = format!("What happened (seed {})", outcome.seed);
    let mut more = format!(
        "HTML report of all steps:  {}",
        layout.colour.paint(NAME, &format!("{replay} --report run.html"))
    );
    if diagram.rows.len() > BRIEF {
        diagram.keep_events(EVENTS);
        heading += ", without the messages";
        more = format!("All messages:  {}", layout.colour.paint(NAME, replay));
    }
    Some(format!(
        "{}\n{}  {more}\n",
        layout.colour.paint(NAME, &heading),
        drawing::text(&diagram, layout)
    ))
}

//! Says what a shown run is: which algorithm it tests, which search it belongs to, and how large it is.

use live::editor::ALGORITHMS;
use reports::words::{count, counted};
use runner::run::{Case, Runner};
use sim_core::summary::Summary;
use sim_core::trace::Trace;

/// The title of what was tested, such as "Two-phase commit". A program must not be taken for the algorithm itself.
pub(crate) fn algorithm(runner: &Runner<'_>) -> String {
    let title = |name: &'static str| {
        ALGORITHMS.iter().find(|(known, _)| *known == name).map_or(name, |(_, title)| title)
    };
    if runner.external().is_none() {
        return title(runner.protocol().name()).to_owned();
    }

    match runner.declared_algorithm() {
        Some(name) => format!("{} in your program", title(name)),
        None => "Your program".to_owned(),
    }
}

/// What the page of one run says about all runs of its command. Empty if there are no others.
pub(crate) fn search(summary: &Summary) -> String {
    let seeds = summary.seeds;
    match seeds.broken {
        _ if seeds.run <= 1 => String::new(),
        0 => format!("one of {}", counted(seeds.run, "run")),
        all if all == seeds.run => format!("all {} failed", counted(all, "run")),
        some => format!("{} of {} failed", count(some), counted(seeds.run, "run")),
    }
}

/// The size of a failed run, with the options that may explain the failure.
pub(crate) fn size(
    runner: &Runner<'_>,
    case: &Case<'_>,
    trace: &Trace,
    is_verbose: bool,
) -> String {
    let size = runner.size(case, trace);

    // A planted bug explains the failure by itself, and the options of a program are its whole set-up.
    let is_explained = !runner.bugs().is_empty() && !is_verbose;
    if is_explained || runner.external().is_some() {
        return size;
    }

    let options = runner.changed_options(case);
    if options.is_empty() { size } else { format!("{size}; options: {}", options.join(", ")) }
}

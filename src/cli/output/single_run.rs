//! Reports of a single run: an HTML page, and the formats of other tools. Also the layout of all reports.

use crate::cli::app::App;
use crate::cli::args::{Compare, Export, Views};
use crate::cli::files::{stream_whole, write_whole};
use crate::cli::output::overwrite_guard::is_stream;
use crate::cli::output::{invocation, origin, page_events, terminal};
use crate::cli::runs::user_programs;
use crate::cli::select::overrides;
use crate::failures::counterexample::is_huge;
use reports::export::{self, Shown};
use reports::page::Context;
use reports::{Layout, counterexample};
use runner::run::{Case, Extras, Runner, TraceDetail};
use sim_core::summary::Summary;
use sim_core::trace::Trace;
use std::ops::Range;
use std::path::{Path, PathBuf};

pub(crate) use crate::failures::page::{One, what_broke};

/// The colours and the width of reports in the terminal.
pub(crate) fn layout(app: &App) -> Layout {
    Layout::new(app.colour(), Some(terminal::width()))
}

/// Warns before the steps of such a run are recorded.
pub(crate) fn warn_if_huge(app: &App, case: &Case<'_>) {
    if is_huge(case) {
        let nodes = reports::words::count(case.nodes.into());
        let seed = case.seed;
        app.warn(&format!(
            "recording every step of {nodes} nodes can need many gigabytes of memory; `run \
             --seed {seed}` prints the results without recording"
        ));
    }
}

/// A path with this text before its ending.
pub(crate) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    if suffix.is_empty() || is_stream(path) {
        return path.to_owned();
    }
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    match path.extension() {
        Some(ending) => path.with_file_name(format!("{stem}{suffix}.{}", ending.to_string_lossy())),
        None => path.with_file_name(format!("{stem}{suffix}")),
    }
}

/// Warns if several protocols or variants write the same files.
pub(crate) fn warn_of_last(app: &App, members: usize, files: &str) {
    if members > 1 {
        app.warn(&format!(
            "{files} can hold only the last of {members} runs; choose one with --protocol or SCENARIO@VARIANT"
        ));
    }
}

impl Views {
    /// The names of these options.
    pub(crate) const OPTIONS: [&str; 3] = ["report", "export", "trace"];

    /// Whether there is no file to write.
    pub(crate) fn is_empty(&self) -> bool {
        self.report.path.is_none() && self.export.is_empty() && self.trace.is_none()
    }

    /// What a run must record for these files.
    pub(crate) fn extras(&self) -> Extras {
        Extras::traced(TraceDetail::States)
    }

    /// Checks before a run that it has what these files need.
    pub(crate) fn check(&self, runner: &Runner<'_>) -> Result<(), String> {
        let wants_packets = self.export.iter().any(|export| export.form == export::PCAP);
        if wants_packets && !user_programs::has_packets(&runner.sample_case(0).options) {
            return Err(format!(
                "--export pcap works only for unmodified programs (the protocol `server`), but \
                 this run has the protocol `{}`; to see its messages, use --export \
                 perfetto=FILE or --trace",
                runner.protocol().name()
            ));
        }
        Ok(())
    }

    /// Runs a case again, and writes its files.
    pub(crate) fn run_and_write(
        &self,
        app: &App,
        runner: &Runner<'_>,
        case: &Case<'_>,
        origin: Origin<'_>,
        reproduce: &str,
        name: &dyn Fn(&Path) -> PathBuf,
    ) -> Result<(), String> {
        if self.is_empty() {
            return Ok(());
        }

        // The states of the nodes take much time and room, so record them only for a file that shows them.
        let mut forms = self.export.iter().filter_map(|export| export::form(export.form));
        let detail = if self.report.path.is_some() || forms.any(|form| form.has_states) {
            TraceDetail::States
        } else {
            TraceDetail::Operations
        };
        let extras = Extras::traced(detail);
        record(runner, case, extras, origin, reproduce, |run| self.write(app, run, origin, name))
    }

    /// Writes only the file of `--trace`.
    pub(crate) fn write_trace(
        &self,
        trace: &Trace,
        name: &dyn Fn(&Path) -> PathBuf,
    ) -> Result<(), String> {
        self.trace.iter().try_for_each(|path| {
            stream_whole(&name(path), &|out| reports::trace::write(trace, out))
        })
    }

    /// Writes the files for a run. `name` turns a path of the command line into the path for this run.
    ///
    /// # Errors
    ///
    /// When a file cannot be written.
    pub(crate) fn write(
        &self,
        app: &App,
        run: &One<'_>,
        origin: Origin<'_>,
        name: &dyn Fn(&Path) -> PathBuf,
    ) -> Result<(), String> {
        let One { runner, case, outcome, trace, reproduce, .. } = *run;
        self.write_trace(trace, name)?;

        let violation = what_broke(outcome, trace, reproduce);
        if let Some(path) = &self.report.path {
            write_whole(&name(path), html(app, run, origin).as_bytes())?;
            page_events::shown(app, run, &name(path));
            let which = match trace.details.is_shrunk {
                true => String::new(),
                false => format!(" of seed {}", case.seed),
            };
            terminal::note(&format!("wrote the HTML report{which} to {}", name(path).display()));
        }

        // Write the formats of other tools.
        let title = format!("{} · seed {}", runner.name, case.seed);
        let violation = violation.unwrap_or_default();
        let shown = Shown { title: &title, outcome, trace, violation: &violation };
        for Export { form, path } in &self.export {
            if let Some(form) = export::form(form) {
                stream_whole(&name(path), &|out| (form.write)(&shown, out))?;
                continue;
            }

            // Run the seed again to capture its packets, because a trace has only the first bytes of each.
            let run_again = || drop(runner.protocol().run(&case.job(Extras::default()), &()));
            let packets = user_programs::capture_packets(&run_again)
                .map_err(|why| format!("cannot export the packets: {why}"))?;
            write_whole(&name(path), &packets)?;
        }
        Ok(())
    }
}

/// Runs a case again, and returns its HTML page.
pub(crate) fn page(
    app: &App,
    runner: &Runner<'_>,
    case: &Case<'_>,
    origin: Origin<'_>,
    reproduce: &str,
) -> String {
    let extras = Extras::traced(TraceDetail::States);
    record(runner, case, extras, origin, reproduce, |run| html(app, run, origin))
}

/// Runs a case with its trace, and hands it to `show`.
fn record<T>(
    runner: &Runner<'_>,
    case: &Case<'_>,
    extras: Extras,
    origin: Origin<'_>,
    reproduce: &str,
    show: impl FnOnce(&One<'_>) -> T,
) -> T {
    let mut ran = runner.run_case(case, extras, &());
    let summary = origin.summary.cloned().unwrap_or_else(|| runner.sum_up_one(case, &ran.outcome));
    ran.outcome.notes.merge(&summary.notes);

    let outcome = &ran.outcome;
    let trace = &mut ran.trace.unwrap_or_default();
    counterexample::choose_lead(outcome, trace, &summary);
    if extras.trace == TraceDetail::States {
        runner.mark_bugs(case, outcome, trace);
    }

    let judgement = &summary.judgement();
    let properties = &summary.properties;
    show(&One { runner, case, outcome, trace, reproduce, judgement, properties })
}

/// How a command has found a run. A replay knows nothing about that.
#[derive(Clone, Copy, Default)]
pub(crate) struct Origin<'a> {
    /// That of all runs of the command.
    pub summary: Option<&'a Summary>,
    /// How far the command has shrunk the run, such as "shrunk to". None if it has not.
    pub shrunk: Option<&'static str>,
}

impl<'a> Origin<'a> {
    /// One of the runs of a summary, as it was found.
    pub(crate) fn among(summary: &'a Summary) -> Self {
        Origin { summary: Some(summary), shrunk: None }
    }
}

/// Renders the HTML page of a run. Its first line names the algorithm and the search, and sets this run apart from the
/// other ones.
fn html(app: &App, run: &One<'_>, from: Origin<'_>) -> String {
    let algorithm = origin::algorithm(run.runner);
    let search = from.summary.map(origin::search).unwrap_or_default();
    let size = origin::size(run.runner, run.case, run.trace, false);
    let has_others = from.summary.is_some_and(|all| all.seeds.run > 1 && all.seeds.broken > 0);
    let size = match (from.shrunk, has_others) {
        (Some(shrunk), true) => format!("this one is {shrunk} {size}"),
        (Some(shrunk), false) => format!("{shrunk} {size}"),
        (None, true) => format!("this one has {size}"),
        (None, false) => size,
    };

    let context = Context::new(&size, run.properties).with_origin(&algorithm, &search);
    run.page(&app.catalogue, &context)
}

/// The command that repeats the run of a seed.
pub(crate) fn by_seed(runner: &Runner<'_>, seed: u64) -> String {
    let bugs = match runner.planted.as_slice() {
        [] => String::new(),
        bugs => format!(" --bug {}", bugs.join(",")),
    };

    // A reduced scenario has its seed.
    let is_own = runner.regression().is_some() && runner.scenario.seed == Some(seed);
    invocation::seed_command(seed).unwrap_or_else(|| match is_own {
        true => without_seed(runner) + &bugs,
        false => format!("{}{seed}{bugs}", before_seed(runner)),
    })
}

/// The command that repeats a run, without the seed at its end and without planted bugs.
pub(crate) fn before_seed(runner: &Runner<'_>) -> String {
    without_seed(runner) + " --seed "
}

fn without_seed(runner: &Runner<'_>) -> String {
    let protocol = match runner.scenario.subjects.as_slice() {
        [_] => String::new(),
        _ => format!(" --protocol {}", runner.protocol().name()),
    };
    let program = invocation::typed();
    let name = invocation::quoted(&runner.name);
    let setting = runner.setting_of_comparison().map_or(String::new(), |it| format!(" --set {it}"));
    format!("{program} replay {name}{protocol}{}{setting}", overrides::typed())
}

/// The command that gives the same comparison.
pub(crate) fn same_comparison(args: &Compare, seeds: &Range<u64>) -> String {
    let mut words = vec![format!("{} compare", invocation::typed())];
    words.extend(args.matrix.then(|| "--matrix".to_owned()));
    words.extend(args.scenarios.iter().map(|name| invocation::quoted(name)));
    if !args.subjects.protocol.is_empty() {
        words.push(format!("--protocol {}", args.subjects.protocol.join(",")));
    }
    if !args.subjects.bug.is_empty() {
        words.push(format!("--bug {}", args.subjects.bug.join(",")));
    }
    if !args.show.measures.is_empty() {
        words.push(format!("--show {}", args.show.measures.join(",")));
    }
    words.push(format!("--seeds {}..{}", seeds.start, seeds.end));
    words.join(" ") + &overrides::typed()
}

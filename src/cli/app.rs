//! What all commands share: output, errors, exit codes and threads.

use crate::cli::args::{Format, OutputStyle};
use crate::cli::error::Error;
use crate::cli::files::write_whole;
use crate::cli::host;
use crate::cli::output::junit::Junit;
use crate::cli::output::overwrite_guard::Outputs;
use crate::cli::output::{invocation, terminal};
use anstyle::AnsiColor;
use protocols::{Catalogue, DynProtocol};
use reports::Colour;
use sim_core::outcome::Verdict;
use sim_core::summary::Summary;
use std::any::Any;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

/// How a command ended. If a command does several things, [`Exit::and`] merges their results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Exit {
    /// All that the user wrote was tested, and held.
    #[default]
    Held,
    /// The user interrupted it, and nothing had failed until then.
    Interrupted,
    /// Nothing failed, but something was not tested, or a check reached its limit.
    Undecided,
    /// A promise was violated, or an expectation was not met.
    Broken,
    /// One seed gave two different runs.
    Divergence,
    /// Wrong arguments, or an invalid file.
    Misused,
}

impl From<Verdict> for Exit {
    fn from(verdict: Verdict) -> Exit {
        match verdict {
            Verdict::Holds => Exit::Held,
            Verdict::NotJudged | Verdict::Unknown => Exit::Undecided,
            Verdict::Broken => Exit::Broken,
        }
    }
}

impl Exit {
    /// The result of many runs. A failure that did not repeat is worse than one that did.
    pub(crate) fn of(summary: &Summary) -> Exit {
        let differs = summary
            .broken
            .iter()
            .any(|violation| violation.property == protocols::run::DETERMINISTIC);
        if differs { Exit::Divergence } else { summary.verdict().into() }
    }

    /// The result of two things: the worse one.
    pub(crate) fn and(self, other: Exit) -> Exit {
        if other.severity() > self.severity() { other } else { self }
    }

    fn severity(self) -> u8 {
        match self {
            Exit::Held => 0,
            // An interruption is the reason why the rest is untested.
            Exit::Undecided => 1,
            Exit::Interrupted => 2,
            // An invalid file must not hide a violated promise.
            Exit::Misused => 3,
            Exit::Broken => 4,
            Exit::Divergence => 5,
        }
    }

    /// The exit code of the process.
    pub(crate) fn code(self) -> u8 {
        match self {
            Exit::Held => 0,
            Exit::Broken => 1,
            Exit::Misused => 2,
            Exit::Undecided => 3,
            Exit::Divergence => 4,
            Exit::Interrupted => 130,
        }
    }
}

/// What every command needs.
pub(crate) struct App {
    /// The protocols.
    pub catalogue: Catalogue,
    /// How results are printed.
    pub style: OutputStyle,
    /// Set when the user interrupts the command.
    pub stop: Arc<AtomicBool>,
    /// The files that options name.
    pub outputs: Outputs,
    /// The report of `--junit`.
    pub junit: Arc<Junit>,
    /// Whether this command has decided which failure `last` means.
    pub has_set_last: AtomicBool,
    /// Whether a file is written to standard output. Everything else goes to standard error then.
    out_is_file: bool,
    /// Why a result could not be printed.
    unwritten: OnceLock<String>,
}

impl App {
    pub(crate) fn new(catalogue: Catalogue, style: OutputStyle, outputs: Outputs) -> App {
        let junit = outputs.get("junit").filter(|file| outputs.check_one(file).is_ok());
        App {
            catalogue,
            style,
            stop: Arc::default(),
            junit: Arc::new(Junit::new(junit.map(|file| file.path.clone()))),
            has_set_last: AtomicBool::new(false),
            out_is_file: outputs.standard() > 0,
            unwritten: OnceLock::new(),
            outputs,
        }
    }

    /// Whether printed results get colours.
    pub(crate) fn colour(&self) -> Colour {
        let has_colours = match self.out_is_file {
            true => self.colours_errors(),
            false => terminal::has_colours(self.style.color, &std::io::stdout()),
        };
        if has_colours { Colour::Always } else { Colour::Never }
    }

    /// Whether errors get colours.
    fn colours_errors(&self) -> bool {
        terminal::has_colours(self.style.color, &std::io::stderr())
    }

    /// Whether the output is JSON.
    pub(crate) fn is_json(&self) -> bool {
        self.style.format == Format::Json
    }

    /// Whether the user has interrupted the command.
    pub(crate) fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Prints a result.
    pub(crate) fn say(&self, text: &str) {
        let line = text.strip_suffix('\n').unwrap_or(text);
        if self.out_is_file {
            terminal::note(line);
        } else if let Err(why) = terminal::print(format!("{line}\n").as_bytes()) {
            let _ = self.unwritten.set(why.to_string());
        }
    }

    /// The exit code after a result could not be printed, for example because the disk is full.
    pub(crate) fn after_printing(&self, exit: Exit) -> Exit {
        match self.unwritten.get() {
            Some(why) => exit.and(self.complain(format!("cannot write to standard output: {why}"))),
            None => exit,
        }
    }

    /// Reports a panic of the command itself, with the exit code of a Rust program that panicked.
    pub(crate) fn report_panic(&self, payload: &(dyn Any + Send)) -> u8 {
        let words = payload.downcast_ref::<String>().map(String::as_str);
        let words = words.or_else(|| payload.downcast_ref::<&str>().copied());
        let words = words.unwrap_or("no message");
        let name = invocation::name();
        let is_ours = |protocol: &dyn DynProtocol| {
            protocol.info().is_built_in || crate::cli::runs::user_programs::needs_path(protocol)
        };
        self.complain(match self.catalogue.iter().all(is_ours) {
            true => format!("{name} itself panicked; please report this: {words}"),
            false => format!("{name} panicked outside a simulated run: {words}"),
        });
        101
    }

    /// Writes a file with results. A failure is only a complaint, so that the verdict still counts.
    pub(crate) fn write(&self, path: &Path, text: &str) -> Exit {
        match write_whole(path, text.as_bytes()) {
            Ok(()) => Exit::Held,
            Err(why) => self.complain(why),
        }
    }

    /// Prints an error.
    pub(crate) fn complain(&self, error: impl Into<Error>) -> Exit {
        match error.into() {
            Error::Message(text) => self.note("error", AnsiColor::Red, text.trim_end()),
            Error::Scenario(problems) => {
                self.junit.note(invocation::in_hints(&problems.render(false)));
                terminal::note(
                    invocation::in_hints(&problems.render(self.colours_errors())).trim_end(),
                );
            }
        }
        Exit::Misused
    }

    /// Prints a warning. It does not change the exit code.
    pub(crate) fn warn(&self, text: &str) {
        self.note("warning", AnsiColor::Yellow, text);
    }

    fn note(&self, kind: &str, colour: AnsiColor, text: &str) {
        self.junit.note(format!("{kind}: {text}"));
        let style = match self.colours_errors() {
            true => colour.on_default().bold(),
            false => anstyle::Style::new(),
        };
        terminal::note(&format!("{style}{kind}:{style:#} {text}"));
    }
}

/// Calls `work` in a pool with this many threads; without a number, one for each core. `work` gets their number.
pub(crate) fn on_cores<T: Send>(
    jobs: Option<usize>,
    work: impl FnOnce(usize) -> T + Send,
) -> Result<T, String> {
    if host::page().is_some() {
        // Where no thread can start, rayon uses the current one.
        return Ok(work(1));
    }
    let pool = rayon::ThreadPoolBuilder::new()
        .num_threads(jobs.unwrap_or(0))
        .stack_size(16 << 20)
        .build()
        .map_err(|e| format!("cannot start threads: {e}"))?;
    let result = pool.install(|| work(pool.current_num_threads()));
    pool.broadcast(|_| crate::cli::runs::user_programs::free_copies());
    Ok(result)
}

//! One file for each command, and what all commands share: output, errors, exit codes and threads.

mod check;
mod compare;
mod explain;
mod fuzz;
mod list;
mod matrix;
mod merge;
mod mutants;
mod new;
mod play;
pub(crate) mod replay;
mod run;
mod schema;
mod shell;
mod shrink;
#[cfg(feature = "programs")]
mod test;

use crate::cli::args::{Cli, Command, Format, Manner};
use crate::cli::{external, files, names, program, terminal};
use anstyle::AnsiColor;
use protocols::Catalogue;
use reports::Colour;
use scenarios::run::Runner;
use sim_core::outcome::Verdict;
use sim_core::summary::Summary;
use std::any::Any;
use std::io::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

/// How a command ended, from the best to the worst. If a command does several things, the worst result counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Exit {
    /// All checks passed.
    #[default]
    Held,
    /// The user interrupted it, and nothing had failed until then.
    Interrupted,
    /// A check reached its limit before it had a result.
    Undecided,
    /// A promise was violated, or an expectation was not met.
    Broken,
    /// The same seed gave two different runs.
    Unsteady,
    /// Wrong arguments, or an invalid file.
    Misused,
}

impl From<Verdict> for Exit {
    fn from(verdict: Verdict) -> Exit {
        match verdict {
            Verdict::Holds | Verdict::NotJudged => Exit::Held,
            Verdict::Unknown => Exit::Undecided,
            Verdict::Broken => Exit::Broken,
        }
    }
}

impl Exit {
    /// The result of many runs. A failure that did not repeat is worse than one that did.
    pub fn of(summary: &Summary) -> Exit {
        let differs =
            summary.broken.iter().any(|one| one.property == protocols::run::DETERMINISTIC);
        if differs { Exit::Unsteady } else { summary.verdict().into() }
    }

    /// The result of two things. An invalid file does not hide a violated promise.
    pub fn and(self, other: Exit) -> Exit {
        match (self, other) {
            (Exit::Misused, worse @ (Exit::Broken | Exit::Unsteady))
            | (worse @ (Exit::Broken | Exit::Unsteady), Exit::Misused) => worse,
            _ => self.max(other),
        }
    }

    fn code(self) -> u8 {
        match self {
            Exit::Held => 0,
            Exit::Broken => 1,
            Exit::Misused => 2,
            Exit::Undecided => 3,
            Exit::Unsteady => 4,
            Exit::Interrupted => 130,
        }
    }
}

/// What every command needs.
pub struct App {
    /// The protocols.
    pub catalogue: Catalogue,
    /// How results are printed.
    pub manner: Manner,
    /// Set when the user interrupts the command.
    pub stop: Arc<AtomicBool>,
    /// Whether a file is written to standard output. Everything else goes to standard error then.
    out_is_file: bool,
    /// Why a result could not be printed.
    unwritten: OnceLock<String>,
}

impl App {
    /// Whether printed results get colours.
    pub fn colour(&self) -> Colour {
        let has_colours = match self.out_is_file {
            true => self.colours_errors(),
            false => terminal::has_colours(self.manner.color, &std::io::stdout()),
        };
        if has_colours { Colour::Always } else { Colour::Never }
    }

    /// Whether errors get colours.
    pub fn colours_errors(&self) -> bool {
        terminal::has_colours(self.manner.color, &std::io::stderr())
    }

    /// Whether the output is JSON.
    pub fn is_json(&self) -> bool {
        self.manner.format == Format::Json
    }

    /// Whether the user has interrupted the command.
    pub fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Prints a result. If the reader has closed the pipe, as `head` does, that is no error.
    pub fn say(&self, text: &str) {
        let end = if text.ends_with('\n') { "" } else { "\n" };
        let text = format!("{text}{end}");
        if self.out_is_file {
            let _ = std::io::stderr().lock().write_all(text.as_bytes());
            return;
        }
        let mut out = std::io::stdout().lock();
        let written = out.write_all(text.as_bytes()).and_then(|()| out.flush());
        if let Err(why) = written.map_err(|e| (e.kind(), e.to_string()))
            && why.0 != std::io::ErrorKind::BrokenPipe
        {
            let _ = self.unwritten.set(why.1);
        }
    }

    /// The exit code after a result could not be printed, for example because the disk is full.
    fn after_printing(&self, exit: Exit) -> Exit {
        match self.unwritten.get() {
            Some(why) => {
                exit.and(self.complain(&format!("cannot write to standard output: {why}")))
            }
            None => exit,
        }
    }

    /// Reports a panic of the command itself, with the exit code of a Rust program that panicked.
    fn report_panic(&self, payload: &(dyn Any + Send)) -> u8 {
        let words = payload.downcast_ref::<String>().map(String::as_str);
        let words = words.or_else(|| payload.downcast_ref::<&str>().copied());
        let words = words.unwrap_or("without a message");
        let name = program::name();
        self.complain(&format!("{name} itself panicked; please report this: {words}"));
        101
    }

    /// Prints an error.
    pub fn complain(&self, text: &str) -> Exit {
        let text = text.trim_end();
        if text.contains("error") && text.contains("-->") {
            // Problems of a scenario file are complete already.
            terminal::note(text);
        } else {
            self.note("error", AnsiColor::Red, text);
        }
        Exit::Misused
    }

    /// Prints a warning. It does not change the exit code.
    pub fn warn(&self, text: &str) {
        self.note("warning", AnsiColor::Yellow, text);
    }

    fn note(&self, kind: &str, colour: AnsiColor, text: &str) {
        let style = match self.colours_errors() {
            true => colour.on_default().bold(),
            false => anstyle::Style::new(),
        };
        terminal::note(&format!("{style}{kind}:{style:#} {text}"));
    }
}

/// Runs the command that the user has typed.
pub fn run(catalogue: Catalogue, cli: Cli) -> ExitCode {
    external::allow(&cli);
    let Cli { mut command, manner, .. } = cli;
    let catalogue = external::catalogue(catalogue, &command);
    let stop = Arc::new(AtomicBool::new(false));
    let outputs = outputs(&command);
    let to_out = outputs.iter().filter(|path| files::is_standard(path)).count();
    let (stop_too, unwritten) = (stop.clone(), OnceLock::new());
    let app = App { catalogue, manner, stop: stop_too, out_is_file: to_out > 0, unwritten };
    if to_out > 1 {
        return ExitCode::from(app.complain("only one file can be `-`, standard output").code());
    }
    if let Err(why) = names::correct(catalogue, &mut command) {
        return ExitCode::from(app.complain(&why).code());
    }
    warn_of_report(&app, &command);
    // The second Ctrl-C ends the process, in case the first one takes long. A replay or a build has nothing to keep.
    let is_replay = matches!(command, Command::Replay(_));
    let _ = ctrlc::set_handler(move || {
        if stop.swap(true, Ordering::Relaxed) || is_replay || external::is_building() {
            std::process::exit(130);
        }
        // `timeout` sends its signal twice. The next one waits until the finished seeds are reported.
        std::thread::sleep(std::time::Duration::from_secs(2));
        if external::is_stuck() {
            std::process::exit(130);
        }
    });
    // If the code of a protocol panics, the report of the run says so. The usual message would repeat it.
    std::panic::set_hook(Box::new(|_| {}));
    let done = catch_unwind(AssertUnwindSafe(|| app.after_printing(dispatch(&app, command))));
    ExitCode::from(done.map_or_else(|payload| app.report_panic(payload.as_ref()), Exit::code))
}

fn dispatch(app: &App, command: Command) -> Exit {
    match command {
        Command::Run(args) => run::run(app, &args),
        #[cfg(feature = "programs")]
        Command::Test(args) => test::run(app, &args),
        Command::Compare(args) => compare::run(app, &args),
        Command::Replay(args) => replay::run(app, &args),
        Command::Play(args) => play::run(app, &args),
        Command::Fuzz(args) => fuzz::run(app, &args),
        Command::Merge(args) => merge::run(app, &args),
        Command::Shrink(args) => shrink::run(app, &args),
        Command::Mutants(args) => mutants::run(app, &args),
        Command::Check(args) => check::run(app, &args),
        Command::New(args) => new::run(app, &args),
        Command::List(args) => list::run(app, &args),
        Command::Explain(args) => explain::run(app, &args),
        Command::Schema(args) => schema::run(app, &args),
        Command::Completions(args) => shell::completions(app, &args),
        Command::Man { of } => shell::man(app, of.as_deref()),
    }
}

/// The files that a command writes because an option names them.
fn outputs(command: &Command) -> Vec<&Path> {
    let (files, exports) = match command {
        Command::Run(args) => (vec![&args.trace, &args.report, &args.measures], &*args.export),
        #[cfg(feature = "programs")]
        Command::Test(args) => (vec![&args.save, &args.report], &*args.export),
        Command::Replay(args) => (vec![&args.trace, &args.report], &*args.export),
        Command::Fuzz(args) => (vec![&args.junit, &args.json], &[][..]),
        Command::Merge(args) => (vec![&args.output, &args.junit], &[][..]),
        Command::Shrink(args) => (vec![&args.output], &[][..]),
        Command::Compare(args) => (vec![&args.output], &[][..]),
        Command::Check(args) => (vec![&args.report, &args.junit], &[][..]),
        _ => (Vec::new(), &[][..]),
    };
    let files = files.into_iter().flatten().map(|path| path.as_path());
    files.chain(exports.iter().map(|export| export.path.as_path())).collect()
}

/// Warns if the page that `--report` writes has a name under which no browser opens it.
fn warn_of_report(app: &App, command: &Command) {
    let path = match command {
        Command::Run(args) => &args.report,
        #[cfg(feature = "programs")]
        Command::Test(args) => &args.report,
        Command::Replay(args) => &args.report,
        Command::Check(args) => &args.report,
        _ => return,
    };
    let Some(path) = path.as_deref().filter(|path| !files::is_standard(path)) else { return };
    let ending = path.extension().and_then(|ending| ending.to_str()).unwrap_or_default();
    let is_page = ["html", "htm", "xhtml"].iter().any(|known| ending.eq_ignore_ascii_case(known));
    if !is_page && !path.starts_with("/dev") {
        let (path, page) = (path.display(), path.with_extension("html"));
        app.warn(&format!(
            "--report writes HTML to {path}; browsers open it under a name such as {}",
            page.display()
        ));
    }
}

/// Calls `work` in a pool with this many threads; without a number, one for each core. `work` gets their number.
pub fn on_cores<T: Send>(
    jobs: Option<usize>,
    work: impl FnOnce(usize) -> T + Send,
) -> Result<T, String> {
    let pool = rayon::ThreadPoolBuilder::new()
        .num_threads(jobs.unwrap_or(0))
        .stack_size(16 << 20)
        .build()
        .map_err(|e| format!("cannot start threads: {e}"))?;
    Ok(pool.install(|| work(pool.current_num_threads())))
}

/// One sentence that describes a property.
pub fn about_property(runner: &Runner<'_>, property: &str) -> &'static str {
    let promises = runner.entry().promises(runner.options());
    let own = promises.iter().find(|promise| promise.property == property);
    own.map_or_else(|| explain::about_general(property), |promise| promise.words)
}

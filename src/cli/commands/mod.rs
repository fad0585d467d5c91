//! One file for each command. This module starts the one that the user has typed.

mod check;
mod compare;
mod explain;
mod explore;
mod fuzz;
mod list;
mod matrix;
mod merge;
mod mutants;
mod new;
mod play;
mod replay;
mod run;
mod schema;
mod shell;
mod shrink;
#[cfg(feature = "programs")]
mod test;

use crate::cli::app::{App, Exit};
use crate::cli::args::{self, Cli, Command};
use crate::cli::files;
use crate::cli::host::{self, Event};
use crate::cli::output::overwrite_guard::Outputs;
use crate::cli::runs::user_programs;
use crate::cli::select::{overrides, protocol_names};
pub(crate) use check::histories_in;
use clap::ArgMatches;
use protocols::Catalogue;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering;

/// Runs the command that the user has typed.
pub(crate) fn run(catalogue: Catalogue, cli: Cli, typed: &ArgMatches) -> u8 {
    // If the code of a protocol panics, the report of the run says so. The usual message would repeat it.
    std::panic::set_hook(Box::new(|_| {}));
    run_with(dispatch, catalogue, cli, typed)
}

/// Like [`run`], for the commands that a web page has. The page then has no code of the others.
pub(crate) fn run_in_page(catalogue: Catalogue, cli: Cli, typed: &ArgMatches) -> u8 {
    run_with(dispatch_in_page, catalogue, cli, typed)
}

/// Sets up the application, runs the command with `dispatch`, and returns the exit code.
fn run_with(
    dispatch: fn(&App, Command) -> Exit,
    catalogue: Catalogue,
    cli: Cli,
    typed: &ArgMatches,
) -> u8 {
    user_programs::allow(&cli);
    crate::cli::debug::inspection::show_stacks();
    user_programs::show_progress(cli.style.quiet);
    let catalogue = user_programs::catalogue(catalogue, &cli.command);
    crate::failures::provide_witnesses();
    let app = App::new(catalogue, cli.style, Outputs::of(&cli, typed));

    // Start the JUnit report early, so that it exists however the command ends.
    app.junit.expect(cli.command.operands());
    handle_signals(&app, &cli.command);
    app.junit.start();

    // With exit code 1, these two report a history or a surviving bug, but no run that could be replayed.
    let shows_runs = !matches!(cli.command, Command::Check(_) | Command::Mutants(_));

    // Run the command. If it panics, report that and keep the exit code of the report.
    let result = catch_unwind(AssertUnwindSafe(|| match prepare(&app, cli) {
        Ok(command) => app.after_printing(dispatch(&app, command)),
        Err(why) => app.complain(why),
    }));
    let result = result.map_err(|payload| app.report_panic(payload.as_ref()));
    if shows_runs && result == Ok(Exit::Broken) {
        crate::cli::failures::last::forget_unless_set(&app);
    }

    // Finish the JUnit report. If it cannot be written, the command fails.
    let junit_exit = match app.junit.finish(exit_code(result)) {
        Ok(()) => Exit::Held,
        Err(why) => app.complain(why),
    };

    user_programs::free_copies();
    if let Some(costs) = user_programs::take_costs()
        && !app.style.quiet
    {
        // The first line only counts executions. The next one, if any, says why the runs were slow.
        for line in costs.lines().skip(usize::from(!app.style.verbose)) {
            crate::cli::output::terminal::note(line);
        }
    }
    exit_code(result.map(|exit| exit.and(junit_exit)))
}

/// Returns the exit code for the result of a command. The error is the exit code of a panic.
fn exit_code(result: Result<Exit, u8>) -> u8 {
    match result {
        Ok(exit) => exit.code(),
        Err(code_of_panic) => code_of_panic,
    }
}

/// Checks and corrects the arguments.
fn prepare(app: &App, mut cli: Cli) -> Result<Command, String> {
    app.outputs.check()?;
    protocol_names::correct(app.catalogue, &mut cli.command)?;
    overrides::start(app, &cli.command)?;
    for (option, why) in args::unused(&cli) {
        app.warn(&format!("{option} has no effect: {why}"));
    }
    warn_of_report(app);
    Ok(cli.command)
}

/// The second Ctrl-C ends the process, in case the first one takes long. A replay or a build has nothing to keep.
fn handle_signals(app: &App, command: &Command) {
    let is_replay = matches!(command, Command::Replay(_));
    let is_run = matches!(command, Command::Run(_));
    let stop = app.stop.clone();
    let junit = app.junit.clone();
    let exit = move || {
        if is_run {
            user_programs::show_seen_lines();
        }
        let _ = junit.finish(Exit::Interrupted.code());
        std::process::exit(Exit::Interrupted.code().into());
    };
    host::on_signal(move || {
        if stop.swap(true, Ordering::Relaxed) || is_replay || user_programs::is_building() {
            exit();
        }
        // `timeout` sends its signal twice. The next one waits until the finished seeds are reported.
        std::thread::sleep(std::time::Duration::from_secs(2));
        if user_programs::is_stuck() {
            exit();
        }
    });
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
        Command::Explore(args) => explore::run(app, &args),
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

fn dispatch_in_page(app: &App, command: Command) -> Exit {
    let refuse = |what| app.complain(needs_program(what));
    match command {
        Command::Run(args) if args.runs.max_time.limit.is_some() => refuse("`run --max-time`"),
        Command::Run(args) => run::run(app, &args),
        Command::Compare(args) => compare::run(app, &args),
        Command::Replay(args) => replay::run(app, &args),
        Command::Play(args) => match (play::start(app, &args), host::page()) {
            (Ok((scenario, lesson)), Some(page)) => {
                page.report(&Event::Watch { scenario: &scenario, lesson }, &[]);
                Exit::Held
            }
            (Ok(_), None) => refuse("`play`"),
            (Err(why), _) => app.complain(why),
        },
        Command::Fuzz(args) if args.corpus.is_some() => refuse("`--corpus`"),
        Command::Fuzz(args) => fuzz::run(app, &args),
        Command::Shrink(args) => shrink::run(app, &args),
        Command::New(args) if !new::is_for_protocol(&args) => refuse("testing your own code"),
        Command::New(args) => new::write(app, &args).unwrap_or_else(|why| app.complain(why)),
        Command::List(args) => list::run(app, &args),
        Command::Explain(args) => explain::run(app, &args),
        _ => refuse("this command"),
    }
}

/// The error for something that a web page cannot do.
pub(crate) fn needs_program(what: &str) -> String {
    format!(
        "{what} needs the installed splitbrain; the playground has only run, fuzz, replay, \
         compare, shrink, play, new, list and explain, for the built-in protocols"
    )
}

/// Warns if the page that `--report` writes has a name under which no browser opens it.
fn warn_of_report(app: &App) {
    let path = app.outputs.get("report").map(|page| &page.path);
    let Some(path) = path.filter(|path| !files::is_standard(path)) else { return };
    let ending = path.extension().and_then(|ending| ending.to_str()).unwrap_or_default();
    let is_page = ["html", "htm", "xhtml"].iter().any(|known| ending.eq_ignore_ascii_case(known));

    if !is_page && !path.starts_with("/dev") {
        let page = path.with_extension("html");
        let path = path.display();
        app.warn(&format!(
            "--report writes HTML to {path}, which a browser may not open; use a name such as {}",
            page.display()
        ));
    }
}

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
use crate::cli::args::{Cli, Command};
use crate::cli::{external, files, names, settings};
use protocols::Catalogue;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::Ordering;

/// Runs the command that the user has typed.
pub fn run(catalogue: Catalogue, cli: Cli) -> ExitCode {
    external::allow(&cli);
    external::show_unpacking(cli.manner.quiet);
    let Cli { mut command, manner, .. } = cli;
    let catalogue = external::catalogue(catalogue, &command);
    let outputs = outputs(&command);
    let to_out = outputs.iter().filter(|path| files::is_standard(path)).count();
    let app = App::new(catalogue, manner, to_out > 0);
    if to_out > 1 {
        return ExitCode::from(app.complain("only one file can be `-`, standard output").code());
    }
    if let Err(why) = names::correct(catalogue, &mut command) {
        return ExitCode::from(app.complain(why).code());
    }
    settings::start(&command);
    warn_of_report(&app, &command);
    // The second Ctrl-C ends the process, in case the first one takes long. A replay or a build has nothing to keep.
    let is_replay = matches!(command, Command::Replay(_));
    let stop = app.stop.clone();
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
    external::free_copies();
    if let Some(costs) = external::take_costs().filter(|_| !app.manner.quiet) {
        crate::cli::terminal::note(&costs);
    }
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

/// The files that a command writes because an option names them.
fn outputs(command: &Command) -> Vec<&Path> {
    let (files, exports) = match command {
        Command::Run(args) => (vec![&args.trace, &args.report, &args.measures], &*args.export),
        #[cfg(feature = "programs")]
        Command::Test(args) => (vec![&args.save, &args.report], &*args.export),
        Command::Replay(args) => (vec![&args.trace, &args.report], &*args.export),
        Command::Fuzz(args) => (vec![&args.junit, &args.json], &[][..]),
        Command::Merge(args) => (vec![&args.output, &args.junit], &[][..]),
        Command::Explore(args) => (vec![&args.report, &args.junit], &*args.export),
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
        Command::Explore(args) => &args.report,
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

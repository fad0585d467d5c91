//! `play`: a page on which the user watches a run and injects faults with a click.
//!
//! The page asks for the run of a scenario and of what the user did to the cluster. The crate `live` answers; this
//! module chooses the first scenario and runs the server.

use crate::cli::app::{App, Exit};
use crate::cli::args::Play;
use crate::cli::error::Error;
use crate::cli::failures::failure_file::{FailureFile, failure_file};
use crate::cli::http_server::{Server, Site};
use crate::cli::output::{invocation, terminal};
use crate::cli::runs::user_programs;
use crate::cli::select::variants::{self, Member};
use crate::cli::select::{overrides, protocol_names, scenario_files};
use live::lessons;
use reports::page::live::Start;
use runner::run::{Case, Runner};
use std::sync::Mutex;

/// Starts the server and opens the page.
pub(crate) fn run(app: &App, args: &Play) -> Exit {
    play(app, args).unwrap_or_else(|why| app.complain(why))
}

/// Returns the scenario with which the page starts, and the lesson that it shows instead, if any.
pub(crate) fn start<'a>(app: &App, args: &'a Play) -> Result<(String, Option<&'a str>), Error> {
    if args.subjects.protocol.len() > 1 {
        return Err("`play` shows one protocol; to see how several differ, use `compare`".into());
    }

    let has_run_options = args.seed.number.is_some()
        || !args.subjects.protocol.is_empty()
        || !args.subjects.bug.is_empty();
    let has_settings = !overrides::typed().is_empty();

    // Find the lesson. The user's own file with the name of a lesson comes first.
    let is_lesson = |name: &&str| {
        lessons::named(name).is_some() && scenario_files::find(app.catalogue, name).is_err()
    };
    let protocol =
        args.what.as_deref().and_then(|name| scenario_files::only_protocol(app.catalogue, name));
    let lesson = match protocol {
        // With options, a protocol means a scenario with random faults, as in `run`.
        Some(_) if has_run_options || has_settings => None,
        Some(entry) if entry.info().is_built_in => lessons::first_of(entry.name()),
        Some(_) => None,
        None => args.what.as_deref().filter(is_lesson),
    };

    // A lesson describes one fixed run, so no option may change it.
    if lesson.is_some() && has_run_options {
        return Err(
            "a lesson has its own seed and protocol, so leave out --seed, --protocol and --bug"
                .into(),
        );
    }
    if lesson.is_some() && has_settings {
        return Err(
            "a lesson has its own scenario, so leave out --set and --nodes; you can change it \
             in the browser"
                .into(),
        );
    }

    let what = if lesson.is_some() { None } else { args.what.as_deref() };
    let scenario = first_scenario(app, args, what)?;
    Ok((scenario, lesson))
}

/// Serves the page until the user ends the command.
fn play(app: &App, args: &Play) -> Result<Exit, Error> {
    let (scenario, lesson) = start(app, args)?;
    user_programs::seal();

    // Start the scenario once, so that an error appears here and not in the page.
    let request =
        serde_json::json!({ "scenario": scenario, "lesson": lesson, "until": 0 }).to_string();
    let program = invocation::typed();
    live::answer(app.catalogue, program, request.as_bytes(), &())?;

    // Start the server, and lead the user to its page.
    let lessons = lessons::listed(app.catalogue);
    let page = Start { scenario: &scenario, lesson, lessons, program }.page();
    let server = Server::start(args.port)?;
    let address = server.address();
    if app.is_json() {
        app.say(&serde_json::json!({ "address": address }).to_string());
    } else {
        app.say(&format!("Open this page in your browser:  {address}"));
    }
    #[cfg(not(target_family = "wasm"))]
    if !args.no_open && std::io::IsTerminal::is_terminal(&std::io::stdout()) {
        let opened = open::that_detached(&address);
        if opened.is_err() {
            app.warn("no browser could be started; open the address yourself");
        }
    }
    if !app.style.quiet {
        terminal::note("Press Ctrl-C to stop.");
    }

    // Answer one request for a run at a time, so that many requests do not need many times the memory.
    let turn = Mutex::new(());
    let run = |request: &[u8], is_wanted: &dyn Fn() -> bool| {
        let _turn = turn.lock();
        let monitor = |_| !is_wanted() || app.is_stopped();
        live::answer(app.catalogue, program, request, &monitor)
    };
    server.serve(&app.stop, &Site { page: &page, run: &run });
    Ok(Exit::Held)
}

/// Writes one run as the text of a scenario for the page.
fn scenario_of_run(app: &App, runner: &Runner<'_>, case: &Case<'_>) -> Result<String, String> {
    if runner.is_real_time() {
        return Err("this program runs in real time; `play` needs deterministic runs".to_owned());
    }
    live::first_scenario(app.catalogue, runner, case)
}

/// Returns the text of the scenario with which the page starts.
fn first_scenario(app: &App, args: &Play, what: Option<&str>) -> Result<String, Error> {
    let source = match what {
        // Without an argument, start with the example of a protocol.
        None => {
            let wanted = args.subjects.protocol.first().map_or("raft", String::as_str);
            let entry = app.catalogue.get(wanted).or_else(|| app.catalogue.iter().next());
            let text = live::example(entry.ok_or("this program has no protocols")?);
            let example = scenario_files::read(app.catalogue, "play", text.as_bytes())?;
            overrides::apply(app.catalogue, example)?
        }

        // A failure file has its own seed and bugs. Any other name is a scenario or a protocol.
        Some(what) => match failure_file(what, &args.failures.folder) {
            Ok(Some(path)) => {
                let file = FailureFile::read_for(app, path, args.seed.number, &args.subjects)?;
                let runner = file.runner(app)?;
                return Ok(scenario_of_run(app, &runner, &file.case(&runner)?)?);
            }
            Err(why) if what.eq_ignore_ascii_case("last") => return Err(why.into()),
            _ => scenario_files::or_protocol(app.catalogue, what)?,
        },
    };

    // The page shows one run: that of the first selected member.
    let Member { scenario, subject, .. } =
        variants::select(app, std::slice::from_ref(&source), &args.subjects)?[0];
    let bugs = Vec::from_iter(args.subjects.bug.iter().map(|bug| protocol_names::id(bug)));
    let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
    let seed = args.seed.number.unwrap_or(scenario.own_seeds().start);
    Ok(scenario_of_run(app, &runner, &runner.case(seed))?)
}

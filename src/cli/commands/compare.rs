//! `compare`: runs several protocols, variants or scenarios on the same seeds.

use super::matrix;
use super::run::never_occurred;
use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::Compare;
use crate::cli::error::Error;
use crate::cli::files::is_standard;
use crate::cli::output::progress::Progress;
use crate::cli::output::{expect_between, invocation, page_events, single_run};
use crate::cli::runs::{campaign, user_programs};
use crate::cli::select::model_of_file;
use crate::cli::select::protocol_names::{self, bugs_of};
use crate::cli::select::scenario_files::{self, Source};
use crate::cli::select::variants::{self, Member};
use crate::{storage, strict};
use reports::{compared, measures};
use runner::compare::{Host, add_extra_runs, compare_showing};
use runner::run::Runner;
use scenarios::library::{self, LIBRARY};
use sim_core::compared::{Compared, Contender};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::Expectation;
use std::ops::Range;
use std::path::Path;

/// Runs the scenarios on the same seeds and prints how they differ. It fails if a promise was violated, or if a
/// scenario expects another difference.
pub(crate) fn run(app: &App, args: &Compare) -> Exit {
    let result = if args.matrix { matrix::run(app, args) } else { compared(app, args) };
    match result {
        Ok(exit) => exit,
        Err(why) => app.complain(why),
    }
}

/// Reads the scenarios, compares their contenders, and reports the result.
fn compared(app: &App, args: &Compare) -> Result<Exit, Error> {
    // Find every mistake in the command line before the first run.
    let render = args.output.path.as_deref().map(form).transpose()?;
    let mut sources = Vec::new();
    for name in &scenarios(app, args)? {
        sources.push(scenario_files::named(app.catalogue, family(name))?);
    }
    let members = variants::select(app, &sources, &args.subjects)?;
    app.junit.expect(members.iter().map(Member::name));
    variants::check_testable(app, &members)?;
    let runners = runners(app, args, &sources)?;

    let mut compared = run_contenders(app, args, &sources, &runners)?;

    // Judge what each scenario expects between its contenders. Skip this after an interruption, because they have then
    // run different seeds.
    let mut expectations: Vec<Vec<Expectation>> = Vec::new();
    for source in &sources {
        if !app.is_stopped() {
            expectations.push(expected(source, &runners, &compared.contenders));
        }
    }
    compared.expected = expectations.concat();

    // Report the comparison. The worst contender decides the exit code.
    add_suites(app, &compared);
    page_events::comparison(&compared);
    let exits = compared.contenders.iter().map(|contender| Exit::of(&contender.summary));
    let mut exit = exits.fold(Exit::Held, Exit::and);
    print(app, args, &sources, &compared, exit);

    // Write the files of `--output` and `--report`.
    if let (Some(path), Some(render)) = (&args.output.path, render) {
        exit = exit.and(app.write(path, &render(&compared)));
    }
    if let Some(path) = &args.report.path {
        exit = exit.and(app.write(path, &compared::page(&compared)));
    }

    // List the expectations only if one is not met or the user wants details. The printed verdict includes them.
    let is_notable =
        |expectation: &Expectation| expectation.met != Some(true) && expectation.needs.is_none();
    for (source, expected) in sources.iter().zip(&expectations) {
        if app.is_json() || app.style.verbose || expected.iter().any(is_notable) {
            exit = exit.and(expect_between::print(app, source, expected));
        }
    }

    Ok(if app.is_stopped() { exit.and(Exit::Interrupted) } else { exit })
}

/// Runs all contenders on the same seeds, and then probes their guarantees.
fn run_contenders(
    app: &App,
    args: &Compare,
    sources: &[Source],
    runners: &[(String, Runner<'_>)],
) -> Result<Compared, String> {
    let is_quiet = app.style.quiet || app.is_json();
    let seeds = seeds(args, sources);

    // Run each seed once for each contender.
    let runs = (seeds.end - seeds.start) * runners.len() as u64;
    let progress = Progress::new("compare", runs, is_quiet);
    let after_run = |outcome: &Outcome| progress.step(outcome.verdict() != Verdict::Holds);
    let reproduce = single_run::same_comparison(args, &seeds);
    let mut compared = on_cores(args.jobs.count, |_| {
        compare_showing(runners, seeds.clone(), &args.show.measures, &app.stop, &after_run)
    })?;
    progress.clear();

    // Add what only the command line knows: the files, and the commands that repeat the runs.
    let title = |source: &Source| (source.name.clone(), source.scenario.title.clone());
    compared.scenarios = sources.iter().map(title).collect();
    compared.reproduce = reproduce;
    add_replays(&mut compared, runners);

    // The guarantees, the capacity and the loss of a site need runs of their own.
    let progress = Progress::new("guarantees", runners.len() as u64, is_quiet);
    let host = Probes { app, sources, progress: &progress };
    on_cores(args.jobs.count, |_| add_extra_runs(&mut compared, runners, &host))?;
    progress.clear();

    // `--strict` also asks for each kind of random fault that could occur.
    if args.strict.is_on && !app.is_stopped() {
        for ((_, runner), Contender { summary, .. }) in runners.iter().zip(&mut compared.contenders)
        {
            summary.never = never_occurred(runner, &seeds, summary);
            strict::require(summary, runner);
        }
    }
    Ok(compared)
}

/// Prints the comparison, and a warning if the user may have meant another one.
fn print(app: &App, args: &Compare, sources: &[Source], compared: &Compared, exit: Exit) {
    if app.is_json() {
        app.say(&compared::json(compared));
    } else if !app.style.quiet || exit != Exit::Held {
        app.say(&compared::text(compared, app.style.verbose, single_run::layout(app)));
    }

    if let Some(note) = caveat(app, args, sources) {
        if app.is_json() || app.style.quiet {
            app.warn(&note)
        } else {
            app.say(&format!("Warning: {note}."))
        }
    }
}

/// What the runs that probe the guarantees need from the command line.
struct Probes<'a> {
    app: &'a App,
    sources: &'a [Source],
    progress: &'a Progress,
}

impl Host for Probes<'_> {
    fn text(&self, runner: &Runner<'_>) -> &str {
        self.sources.iter().find(|source| is_of(runner, source)).map_or("", |source| &source.text)
    }
    fn replay(&self, runner: &Runner<'_>, seed: u64, settings: &[String]) -> String {
        let options = settings
            .iter()
            .map(|setting| format!(" --set {}", invocation::Shell::here().setting(setting)));
        single_run::by_seed(runner, seed) + &String::from_iter(options)
    }
    fn is_stopped(&self) -> bool {
        self.app.is_stopped()
    }
    fn step(&self) {
        self.progress.step(false);
    }
}

/// Adds each contender to the JUnit report. As in `run`, the last one takes the expectations between them.
fn add_suites(app: &App, compared: &Compared) {
    for (index, contender) in compared.contenders.iter().enumerate() {
        app.junit.add(|report| {
            let mut summary = contender.summary.clone();
            if index + 1 == compared.contenders.len() {
                summary.expectations.extend_from_slice(&compared.expected);
            }
            let reasons = summary.broken.iter().map(|violation| (violation, violation.why.clone()));
            report.add_summary(&summary, &Vec::from_iter(reasons));
        });

        let name = campaign::suite_name(&contender.summary);
        let runs = contender.summary.seeds.run;
        let all = compared.seeds.1 - compared.seeds.0;
        if runs < all {
            app.junit.skip(&name, &format!("stopped after {runs} of {all} runs"));
        }
        app.junit.done(&name);
    }
}

/// Why this may not be the comparison that the user has meant.
fn caveat(app: &App, args: &Compare, sources: &[Source]) -> Option<String> {
    let list = args.scenarios.join(",");
    let files = Vec::from_iter(
        sources.iter().map(|source| source.name.clone()).filter(|name| name.ends_with(".toml")),
    );
    scenario_files::protocols(app.catalogue, &list).filter(|_| files.len() > 1)?;
    let files = reports::words::join(&files);
    let program = invocation::typed();
    Some(format!(
        "this compares the files {files}; `{program} compare {list}` compares the protocols"
    ))
}

/// The scenarios of the command line. Names of protocols together are one scenario.
fn scenarios(app: &App, args: &Compare) -> Result<Vec<String>, String> {
    let typed = &args.scenarios;
    if let Some(file) = typed.iter().find(|name| storage::is_file(name)) {
        return Ok(beside_file(app, typed, file));
    }

    let is_variant_of_file =
        |name: &&String| name.rsplit_once('@').is_some_and(|(file, _)| storage::is_file(file));
    let is_model = |name: &&String| scenario_files::only_protocol(app.catalogue, name).is_some();
    if let Some((variant, model)) =
        typed.iter().find(is_variant_of_file).zip(typed.iter().find(is_model))
    {
        return Err(format!("{model} cannot run a variant; copy {variant} into a file of its own"));
    }

    // Without a protocol among them, each name is a scenario of its own.
    let is_scenario = |name: &String| scenario_files::find(app.catalogue, family(name)).is_ok();
    let is_protocol = |name: &String| {
        scenario_files::protocols(app.catalogue, name).is_some() && !is_scenario(name)
    };
    if !typed.iter().any(is_protocol) {
        return Ok(typed.clone());
    }

    // If all names are protocols, their list is the name of one scenario.
    let list = typed.join(",");
    if let Some(protocols) = scenario_files::protocols(app.catalogue, &list) {
        return scenario_files::comparable(app.catalogue, &protocols).map(|_| vec![list]);
    }

    // Beside a protocol, an unknown name is probably a misspelt protocol.
    for name in typed.iter().filter(|name| !is_protocol(name) && !is_scenario(name)) {
        protocol_names::protocol(app.catalogue, name)?;
    }
    Ok(typed.clone())
}

/// The scenarios of a command line that names a file. Each protocol beside it runs in the scenario of that file.
fn beside_file(app: &App, typed: &[String], file: &String) -> Vec<String> {
    let model = |name: &String| {
        // The name of a protocol also stands for a file of that name.
        let is_named_like_file = Path::new(file).ends_with(format!("{name}.toml"));
        let named =
            protocol_names::protocol(app.catalogue, name).ok().filter(|_| is_named_like_file);

        // `gossip` is a protocol and a family. Here it means the family, as in a comparison without a file.
        named
            .or_else(|| scenario_files::only_protocol(app.catalogue, name))
            .filter(|_| family(name) == name)
    };

    // The first fitted name is that of the file itself. Those of the models follow in their order.
    let models = Vec::from_iter(typed.iter().filter_map(model));
    let mut fitted = model_of_file::fitting(app.catalogue, file, &models).into_iter();
    let own = fitted.next().unwrap_or_default();

    let mut names = Vec::new();
    for name in typed {
        names.push(match model(name) {
            Some(_) => fitted.next().unwrap_or_default(),
            None if name == file => own.clone(),
            None => name.clone(),
        });
    }
    names
}

/// Adds the command that replays each contender and each violation.
fn add_replays(compared: &mut Compared, runners: &[(String, Runner<'_>)]) {
    for ((_, runner), contender) in runners.iter().zip(&mut compared.contenders) {
        contender.replay = single_run::before_seed(runner);
        for violation in &mut contender.summary.broken {
            violation.replay = single_run::by_seed(runner, violation.seed);
        }
    }
}

/// The scenario that a family compares: `elections` means `elections/compared`.
fn family(what: &str) -> &str {
    let is_known = storage::is_file(what) || library::named(what).is_some();
    let compared = LIBRARY.iter().map(|built_in| built_in.name);
    let mut compared = compared.filter(|name| name.strip_suffix("/compared") == Some(what));
    if is_known { what } else { compared.next().unwrap_or(what) }
}

/// The results of what a scenario expects between its protocols or variants.
fn expected(
    source: &Source,
    runners: &[(String, Runner<'_>)],
    contenders: &[Contender],
) -> Vec<Expectation> {
    let own = runners.iter().zip(contenders).filter(|((_, runner), _)| is_of(runner, source));
    let side = |((_, runner), contender): (&(String, Runner<'_>), &Contender)| {
        (runner.scenario.variant.clone(), contender.summary.clone())
    };
    expect_between::results(source, &own.map(side).collect::<Vec<_>>())
}

/// Whether a runner runs this scenario, or a variant of it.
fn is_of(runner: &Runner<'_>, source: &Source) -> bool {
    source.scenario.each().iter().any(|variant| std::ptr::eq(variant, runner.scenario))
}

/// The format of a file, by its ending.
fn form(path: &Path) -> Result<fn(&Compared) -> String, String> {
    match path.extension().and_then(|ending| ending.to_str()) {
        Some("html") => Ok(compared::page),
        Some("md") => Ok(compared::markdown),
        Some("json") => Ok(|compared| compared::json(compared) + "\n"),
        Some("csv") if path.to_string_lossy().ends_with(".table.csv") => Ok(compared::csv),
        Some("csv") => Ok(measures::compared_csv),
        _ if is_standard(path) => Ok(|compared| compared::json(compared) + "\n"),
        _ => Err(format!(
            "--output {}: the file must end with .html, .md, .json or .csv",
            path.display()
        )),
    }
}

/// Builds a named runner for each contender: each protocol of each scenario, or only the named protocols.
fn runners<'a>(
    app: &App,
    args: &Compare,
    sources: &'a [Source],
) -> Result<Vec<(String, Runner<'a>)>, String> {
    let mut runners: Vec<(String, Runner<'a>)> = Vec::new();
    let differ_in_model = differ_in_model(app, sources);
    for source in sources {
        let mut names = source.scenario.names().into_iter();
        let is_alone = source.scenario.members().count() == 1;
        for (scenario, subject) in source.scenario.members() {
            let member_name = names.next().unwrap_or_default();
            if !args.subjects.has(&subject.protocol) {
                continue;
            }

            let bugs = bugs_of(app.catalogue, subject, &args.subjects.bug);
            let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;

            // Give the contender the shortest name that sets it apart.
            let name = if sources.len() == 1 || differ_in_model {
                member_name
            } else if is_alone {
                runner.name.clone()
            } else {
                format!("{} {member_name}", source.name)
            };
            runners.push((numbered_if_taken(name, &runners), runner));
        }
    }

    if runners.len() < 2 {
        return Err(format!(
            "there is nothing to compare; name several protocols or scenarios, or a scenario with \
             variants, for example: {} compare consensus",
            invocation::typed()
        ));
    }

    // Check that each bug of `--bug` fits at least one contender.
    for bug in &args.subjects.bug {
        let fits = |runner: &Runner<'_>| protocol_names::fits(app.catalogue, runner.subject, bug);
        if !runners.iter().any(|(_, runner)| fits(runner)) {
            return Err(format!("none of the compared protocols has the bug `{bug}`"));
        }
    }
    Ok(runners)
}

/// Adds a number to a name that an earlier contender has: `raft`, then `raft#2`.
fn numbered_if_taken(name: String, earlier: &[(String, Runner<'_>)]) -> String {
    let namesakes =
        earlier.iter().filter(|(known, _)| known.split('#').next() == Some(&name)).count();
    if namesakes == 0 { name } else { format!("{name}#{}", namesakes + 1) }
}

/// Whether these are the file of a model, and the same file with other models. Their protocols then name them.
fn differ_in_model(app: &App, sources: &[Source]) -> bool {
    let [first, others @ ..] = sources else { return false };
    let mut entries =
        first.scenario.subjects.iter().flat_map(|subject| app.catalogue.get(&subject.protocol));
    let is_first = |file: &str| {
        first.name == file || first.name.rsplit_once('+').is_some_and(|(own, _)| own == file)
    };
    others.iter().all(|source| source.name.rsplit_once('+').is_some_and(|(file, _)| is_first(file)))
        && !entries.any(user_programs::needs_path)
}

/// The seeds of `--seeds`, or those of the scenario that has the fewest.
fn seeds(args: &Compare, sources: &[Source]) -> Range<u64> {
    let own = sources.iter().map(|source| source.scenario.own_seeds());
    let shortest = own.min_by_key(|seeds| seeds.end - seeds.start);
    args.seeds.range().or(shortest).unwrap_or_default()
}

//! What `fuzz` and `merge` share: the scenarios to search, and the report of the results.

use crate::cli::app::{App, Exit};
use crate::cli::args::Views;
use crate::cli::error::Error;
use crate::cli::failures::auto_shrink::{self, Shrinking, Smallest};
use crate::cli::failures::failure_file::mark_as_last;
use crate::cli::files::write_whole;
use crate::cli::output::{expect_between, invocation, single_run, summary};
use crate::cli::runs::user_programs;
use crate::cli::select::scenario_files::{self, Source};
use crate::cli::select::{overrides, protocol_names};
use crate::failures::{FailureStore, shape_of};
use crate::strict;
use scenarios::campaign::share::{Hunted, Share};
use scenarios::campaign::{RANGE, Search};
use scenarios::library;
use scenarios::run::Runner;
use sim_core::Span;
use sim_core::fault::FaultKind;
use sim_core::summary::{Hunt, Summary};
use std::path::Path;

/// The end of the seeds of a search that only its time limits.
pub const ENDLESS: u64 = u64::MAX / 2;

/// The scenarios to search: those that are named, or all swarm tests of each protocol.
///
/// # Errors
///
/// If there is no such scenario or protocol, or a scenario cannot be read.
pub fn sources(app: &App, named: &[String], protocols: &[String]) -> Result<Vec<Source>, Error> {
    for name in protocols {
        if user_programs::needs_path(protocol_names::protocol(app.catalogue, name)?)
            && named.is_empty()
        {
            let program = invocation::typed();
            return Err(
                format!("`{name}` needs a scenario; to write one: {program} new {name}").into()
            );
        }
    }
    if !named.is_empty() {
        let all: Vec<_> =
            named.iter().map(|what| of_argument(app, what)).collect::<Result<_, _>>()?;
        return Ok(all.into_iter().flatten().collect());
    }
    let wanted = |name: &str| protocols.is_empty() || protocols.iter().any(|p| p == name);
    let entries = app
        .catalogue
        .iter()
        .filter(|entry| wanted(entry.name()) && !user_programs::needs_path(*entry));
    let mut all = Vec::new();
    for entry in entries {
        let read =
            |name: &str, text: &str| scenario_files::read(app.catalogue, name, text.as_bytes());
        let shipped = library::swarms(entry.name()).map(|one| read(one.name, one.text));
        // A user's protocol may have the name of a shipped one, but other options.
        let mut own = Vec::from_iter(shipped.filter(|read| entry.is_shipped() || read.is_ok()));
        // The swarm test of a protocol also draws its other forms.
        if own.is_empty()
            && !(protocols.is_empty() && protocol_names::is_form(app.catalogue, entry.name()))
        {
            own.push(read(&format!("{}/swarm", entry.name()), &swarm_of(entry)));
        }
        all.append(&mut own);
    }
    all.into_iter().map(|source| overrides::apply(app.catalogue, source?)).collect()
}

/// A protocol stands for its swarm tests.
fn of_argument(app: &App, what: &str) -> Result<Vec<Source>, Error> {
    let Some(entry) = scenario_files::only_protocol(app.catalogue, what) else {
        return Ok(vec![scenario_files::named(app.catalogue, what)?]);
    };
    let all = sources(app, &[], &[entry.name().to_owned()])?;
    scenario_files::say_choice(
        entry,
        &reports::words::join(&Vec::from_iter(all.iter().map(|one| one.name.clone()))),
    );
    Ok(all)
}

/// The swarm test for a protocol that ships without one.
pub fn swarm_of(entry: &dyn protocols::Entry) -> String {
    let name = entry.name();
    let sizes = entry.sizes();
    let sizes: Vec<u32> = [3, 4, 5, 7].into_iter().filter(|n| sizes.contains(n)).collect();
    let sizes = if sizes.is_empty() { vec![*entry.sizes().start()] } else { sizes };
    let clients = if entry.loads().is_empty() { "" } else { "[clients]\ncount = 3\n" };
    // A user's own load can have the name of one of ours.
    let generator =
        schemars::generate::SchemaSettings::default().with(|it| it.inline_subschemas = true);
    let load = entry.load_schema(&mut generator.into_generator()).to_value();
    let has = |keys: [&str; 2]| keys.iter().all(|key| load["properties"].get(key).is_some());
    let readers = match entry.loads().first().copied() {
        Some("kv") if has(["keys", "gets"]) => {
            "clients = [{}, {}, {}, { count = 8, keys = 1, gets = 30 }]\n"
        }
        Some("decisions") if has(["rivals", "reads"]) => {
            "clients = [{}, {}, {}, { count = 8, reads = 10 }]\n"
        }
        _ => "",
    };
    // An election may have two leaders during a partition, and still promise one after it.
    let options = entry.default_options();
    let unites = entry
        .promises(&options)
        .iter()
        .any(|one| one.property == "leader-again" && one.under.contains(&FaultKind::Cut));
    let cuts = match unites && !entry.survives(&options).contains(&FaultKind::Cut) {
        true => "nemesis = [{}, {}, {}, { kinds = [\"cut\"], beyond = true }]\n",
        false => "",
    };
    // In a slower network than the protocol has declared, nothing would be promised.
    let networks = match entry.delay_bound(&options) {
        Some((bound, _)) => [1, 4]
            .map(|part| {
                format!("{{ delay = \"{}..{}\" }}", Span(bound.0 / 20), Span(bound.0 / part))
            })
            .join(", "),
        None => {
            r#"{}, { delay = "1ms..5ms" }, { delay = { median = "2ms", p99 = "20ms" } }"#.to_owned()
        }
    };
    format!(
        "title = \"Swarm test of {name}\"\nprotocol = \"{name}\"\nnodes = {{ any = {sizes:?} }}\n\
         duration = \"12s\"\nseeds = 1000\n\n[swarm]\nnetwork = [{networks}]\n{readers}{cuts}\n{clients}\n\
         [nemesis]\nkinds = \"promised\"\nswarm = true\n"
    )
}

/// The result of one target.
pub struct Told {
    /// The exit code that follows.
    pub exit: Exit,
    /// The numbers.
    pub summary: Summary,
    reduced: Vec<Smallest>,
}

/// Prints the result of a target.
pub fn tell(
    app: &App,
    store: &FailureStore<'_>,
    runner: &Runner<'_>,
    hunted: &Hunted,
    is_strict: bool,
    shrinking: Shrinking,
) -> Told {
    let mut summary = hunted.collected.sum_up(runner, hunted.seeds.0);
    let whole = hunted.shards.len() as u64 == hunted.of;
    let hunt = Hunt {
        search: hunted.search.name().into(),
        seeds: hunted.seeds,
        shard: (!whole).then(|| (hunted.shards.first().map_or(1, |one| one + 1), hunted.of)),
        cut: hunted.cut,
        after_cut: hunted.after_cut,
        ..hunted.collected.hunted(&hunted.might)
    };
    let is_empty = summary.seeds.run == 0 && hunt.cut.is_none();
    summary.never.clone_from(&hunt.never);
    if is_strict {
        strict::require(&mut summary, runner);
    }
    // The parts of a search do not store single runs, and their merged report must be the same.
    (summary.hunt, summary.small) = (Some(hunt), None);
    let reduced = auto_shrink::all(app, store, &summary, shrinking);
    let summary = summary::print(app, store, summary, &reduced);
    add_suite(app, &summary, store, &reduced);
    if let Some(cut) = hunted.cut.filter(|_| hunted.seeds.1 != ENDLESS) {
        app.junit.skip(&suite_name(&summary), &format!("the search stopped before seed {cut}"));
    }
    let mut exit = Exit::of(&summary);
    if is_empty {
        exit = exit.and(nothing_to_do(app, runner, hunted.search, is_strict));
    }
    if summary.seeds.run == 0 && hunted.cut.is_some() && !app.is_stopped() {
        app.warn(&format!("{}: no run was completed in time; allow more time", runner.name));
        exit = exit.and(if is_strict { Exit::Undecided } else { Exit::Held });
    }
    Told { exit, summary, reduced }
}

/// Judges and prints what each scenario expects between its targets.
pub fn between(app: &App, stores: &[FailureStore<'_>], told: &mut [Told], is_strict: bool) -> Exit {
    let file = |store: &FailureStore<'_>| match store.runner.name.rsplit_once('@') {
        Some((file, _)) if store.runner.scenario.variant.is_some() => file.to_owned(),
        _ => store.runner.name.clone(),
    };
    let mut all = Vec::from_iter(stores.iter().zip(told));
    let mut exit = Exit::Held;
    for targets in all.chunk_by_mut(|one, next| file(one.0) == file(next.0)) {
        let first = targets[0].0;
        let Ok(source) = scenario_files::read(app.catalogue, &file(first), first.text.as_bytes())
        else {
            continue;
        };
        let mut sides = Vec::new();
        for (store, told) in &*targets {
            sides.push((store.runner.scenario.variant.clone(), told.summary.clone()));
        }
        let expectations = expect_between::results(&source, &sides, is_strict);
        exit = exit.and(expect_between::print(app, &source, &expectations));
        app.junit.add(|report| report.add_between(&source.name, &expectations));
        // The page shows one of them.
        for (_, told) in targets {
            told.summary.expectations.extend_from_slice(&expectations);
        }
    }
    exit
}

/// Reports a part without seeds: it passes whatever the other parts find, so its result means nothing.
fn nothing_to_do(app: &App, runner: &Runner<'_>, search: Search, is_strict: bool) -> Exit {
    let why = match search {
        Search::Uniform => "there are more shards than seeds".into(),
        Search::Guided => format!("guided search divides the seeds in ranges of {RANGE}"),
    };
    let words = format!(
        "{}: this shard has no seeds, because {why}; use fewer shards or more seeds",
        runner.name
    );
    if is_strict {
        return app.complain(words);
    }
    app.warn(&words);
    Exit::Held
}

/// The name of a target in a JUnit report.
pub fn suite_name(summary: &Summary) -> String {
    format!("{} {}", summary.protocol, summary.scenario)
}

/// Adds a target to the JUnit report, with the stories of its failures.
pub fn add_suite(app: &App, summary: &Summary, store: &FailureStore<'_>, reduced: &[Smallest]) {
    app.junit.add(|report| {
        let all = store.all();
        let stories =
            summary.failures().filter(|one| !summary.is_limit(one)).filter_map(|breach| {
                let find = all.get(&shape_of(breach)).filter(|find| find.seed == breach.seed)?;
                let Some(small) = auto_shrink::of(reduced, breach) else {
                    return Some((breach, store.story_of(breach, find)));
                };
                let layout = reports::Layout::default();
                let story = small.story(false, layout) + &small.origin(layout);
                let replay = &small.breach.replay;
                Some((
                    breach,
                    format!("{story}\nThe reduced run:  {replay}\nReplay it:  {}\n", breach.replay),
                ))
            });
        report.add_summary(summary, &Vec::from_iter(stories));
    });
    app.junit.done(&suite_name(summary));
}

/// Writes the files that show one run of a search: the first failure, or else a run that passed.
pub fn write_views(
    app: &App,
    views: &Views,
    told: &[Told],
    stores: &[FailureStore<'_>],
) -> Result<(), String> {
    if views.is_empty() {
        return Ok(());
    }
    let ran = told.iter().zip(stores).filter(|(one, _)| one.summary.seeds.run > 0);
    let worst = ran.min_by_key(|(one, _)| {
        (std::cmp::Reverse(one.summary.verdict()), one.summary.broken.is_empty())
    });
    let Some((Told { summary, reduced, .. }, store)) = worst.filter(|_| !app.is_stopped()) else {
        app.warn("the search ended early, so --report, --export and --trace write nothing");
        return Ok(());
    };
    let runner = store.runner;
    let all = store.all();
    views.check(runner)?;
    let first = summary.broken.iter().find(|one| store.file_of(one).is_some());
    if let Some(Smallest { scenario, path, breach, .. }) =
        first.and_then(|first| auto_shrink::of(reduced, first))
    {
        mark_as_last(&path.with_extension("json"));
        mark_as_last(path);
        let runner = Runner::new(
            app.catalogue,
            &path.to_string_lossy(),
            scenario,
            &scenario.subjects[0],
            &[],
        )?;
        return views.run_and_write(
            app,
            &runner,
            &runner.case(breach.seed),
            Some(summary),
            &breach.replay,
            &Path::to_path_buf,
        );
    }
    // In a guided search, the seed alone does not give the run.
    let failure = summary.broken.iter().chain(&summary.undecided).find_map(|breach| {
        let find = all.get(&shape_of(breach)).filter(|find| find.seed == breach.seed)?;
        Some((find.failure.case(runner), breach.replay.clone()))
    });
    let seed = store.typical_seed().filter(|_| store.by_seed).unwrap_or(summary.first_seed);
    let (case, reproduce) =
        failure.unwrap_or_else(|| (runner.case(seed), single_run::by_seed(runner, seed)));
    single_run::warn_if_huge(app, &case);
    views.run_and_write(app, runner, &case, Some(summary), &reproduce, &Path::to_path_buf)
}

/// Writes the complete result, as input for `merge`.
///
/// # Errors
///
/// If the file cannot be written.
pub fn write_share(path: &Path, share: Share) -> Result<(), String> {
    let text = serde_json::to_string(&share).map_err(|e| e.to_string())?;
    write_whole(path, (text + "\n").as_bytes())
}

/// Prints an error for each file that could not be written, and returns the exit code that follows.
pub fn complain(
    app: &App,
    exit: Exit,
    reports: [Option<Result<(), String>>; 2],
    store: impl IntoIterator<Item = String>,
) -> Exit {
    let unwritten = reports.into_iter().flatten().filter_map(Result::err).chain(store);
    unwritten.fold(exit, |exit, problem| exit.and(app.complain(problem)))
}

#[cfg(all(test, feature = "paxos"))]
mod tests {
    #[test]
    fn a_generated_swarm_draws_many_readers() {
        for name in ["multi-paxos", "paxos"] {
            let all = protocols::all();
            let text = super::swarm_of(all.iter().find(|entry| entry.name() == name).unwrap());
            assert!(text.contains("count = 8"), "{text}");
            assert!(scenarios::format::read(text.as_bytes(), name, &all).is_ok(), "{text}");
        }
    }
}

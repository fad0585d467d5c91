//! `fuzz`: searches many seeds for failures and stores each failure as soon as it is found.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::{Fuzz, Searches, Shard};
use crate::cli::error::Error;
use crate::cli::failures::corpus::Corpus;
use crate::cli::failures::inputs::Inputs;
use crate::cli::failures::nearby_runs::Nearby;
use crate::cli::failures::regressions::{self, Regressions};
use crate::cli::output::progress::Progress;
use crate::cli::output::{invocation, search_views, warnings};
use crate::cli::runs::campaign;
use crate::cli::select::protocol_names;
use crate::cli::select::scenario_files::Source;
use crate::cli::select::variants::{self, Member};
use crate::failures::ledger::Ledger;
use crate::failures::tracker::Tracker;
use crate::failures::{FailureStore, Role};
use crate::strict::possible_faults;
use runner::campaign::share::{Hunted, Share};
use runner::campaign::{ENDLESS, Portion, Run, Search, SearchResult, Target, Watch};
use runner::run::Runner;
use sim_core::Span;
use std::ops::Range;
use std::path::PathBuf;

/// Searches every target. Known failures run first.
pub(crate) fn run(app: &App, args: &Fuzz) -> Exit {
    hunt(app, args).unwrap_or_else(|why| app.complain(why))
}

/// Runs the known failures and then the search, and reports the results.
fn hunt(app: &App, args: &Fuzz) -> Result<Exit, Error> {
    // Find every mistake in the command line before the first run.
    let sources = campaign::sources(app, &args.scenarios, &args.subjects.protocol)?;
    let members = variants::select(app, &sources, &args.subjects)?;
    app.junit.expect(members.iter().map(Member::name));
    variants::check_testable(app, &members)?;
    regressions::check_folder(&args.regressions)?;
    let Stage { targets, texts, corpora } = stage(app, args, &members)?;

    // Run the known failures first: they show at once if an old bug is back.
    let stores = failure_stores(app, args, &targets, &texts);
    let monitor = |_| app.is_stopped();
    let regressions = regressions(args, &targets);
    let mut known = regressions.play(app)?;
    let replay = |folder| Corpus::replay(app, folder, &stores, &monitor);
    let corpus = args.corpus.as_deref().map(replay).transpose()?.unwrap_or_default();
    known.extend(regressions.replay_failures(app, &corpus.others));
    let exit = regressions::tell(app, &known);

    // Search all targets. The watcher stores each failure as soon as it is found.
    let progress = progress(app, args, &targets);
    let watcher = Watcher { app, stores: &stores, progress, time_limit: args.max_time.limit };
    let mut unsaved = Vec::new();
    let (results, jobs) = search(args, &targets, &corpora, &watcher, &mut unsaved)?;
    watcher.progress.clear();

    // Compare the bugs with those of earlier searches.
    let finish = |_| Vec::from_iter(corpus.trackers.into_iter().map(Tracker::finish));
    let mut tracked = on_cores(args.jobs.count, finish)?.into_iter();

    // Print the report of each target, and then the speed of the whole search.
    let mut reported = Vec::new();
    let mut shares = Vec::new();
    let shrinking = args.no_shrink.or(args.jobs.count);
    let is_strict = args.strict.is_on;
    for (index, result) in results.into_iter().enumerate() {
        let target = &targets[index];
        let store = &stores[index];
        let mut share = hunted(args, target, store, result);
        share.corpus = corpora[index].digest();
        share.tracked = tracked.next().unwrap_or_default();
        reported.push(campaign::report(app, store, &share, &known, is_strict, shrinking));
        shares.push(share);
    }
    let runs = reported.iter().map(|target| target.summary.seeds.run).sum();
    let virtual_time =
        reported.iter().fold(Span::ZERO, |sum, target| sum + target.summary.virtual_time);
    watcher.progress.tell_speed(runs, jobs, virtual_time);

    // Write the complete result to the file of `--json`, as input for `merge`.
    let mut json_written = None;
    if let Some(path) = &args.json {
        let interrupted = app.is_stopped();
        let known = known.iter().cloned().map(Into::into).collect();
        let whole = Share { interrupted, known, ..Share::new(shares) };
        json_written = Some(campaign::write_share(path, whole));
    }

    // Exit with the worst result. A file that could not be written counts, too.
    let mut exit = exit.and(campaign::between(app, &stores, &mut reported));
    for target in &reported {
        exit = exit.and(target.exit);
    }
    let views_written = search_views::write(app, &args.views, &reported, &stores);
    campaign::print_bugs(app, &reported);
    unsaved.extend(stores.iter().filter_map(FailureStore::problem));
    let exit = campaign::complain(app, exit, [json_written, Some(views_written)], unsaved);
    Ok(if app.is_stopped() { exit.and(Exit::Interrupted) } else { exit })
}

/// A store for the failures of each target. `texts` has the scenario file of each.
fn failure_stores<'a>(
    app: &'a App,
    args: &'a Fuzz,
    targets: &'a [Target<'a>],
    texts: &[&'a str],
) -> Vec<FailureStore<'a>> {
    let mut stores = Vec::new();
    for (target, text) in targets.iter().zip(texts) {
        let mut store = FailureStore::new(&target.course, text, &args.failures.folder)
            .replayed_by(invocation::stored())
            .stopped_by(&app.stop);
        store.corpus = args.corpus.as_deref();
        store.by_seed = args.search == Searches::Uniform;
        stores.push(store);
    }
    stores
}

/// Searches the targets on the worker threads, and saves their corpora. Returns the result of each target, and the
/// number of threads. `unsaved` gets the error of each corpus that could not be written.
fn search(
    args: &Fuzz,
    targets: &[Target<'_>],
    corpora: &[Inputs],
    watcher: &Watcher<'_>,
    unsaved: &mut Vec<String>,
) -> Result<(Vec<SearchResult>, usize), String> {
    let mut save_corpus = |index: usize, result: &SearchResult| {
        let Some(folder) = &args.corpus else { return };
        let Target { course: runner, portion, .. } = &targets[index];
        let mut saved = corpora[index].write(&result.kept);
        if is_continued(args) {
            saved = saved.and(Ledger::save_progress(folder, runner, portion, result.next));
        }
        unsaved.extend(saved.err().filter(|problem| !unsaved.contains(problem)));
    };

    let search = Search::from(args.search);
    let division = search.division();
    on_cores(args.jobs.count, |jobs| {
        let results =
            runner::campaign::run_divided(targets, search, division, watcher, &mut save_corpus);
        (results, jobs)
    })
}

/// The regressions of the targets.
fn regressions<'a>(args: &'a Fuzz, targets: &'a [Target<'a>]) -> Regressions<'a> {
    Regressions {
        folder: &args.regressions.folder,
        members: Vec::from_iter(
            targets.iter().map(|target| (target.course.protocol().name(), target.course.scenario)),
        ),
        bugs: &args.subjects.bug,
        but: &args.scenarios,
        nearby: Nearby {
            runs: args.regressions.nearby.runs,
            jobs: args.jobs.count,
            failures: &args.failures.folder,
        },
    }
}

/// The targets, and the text and the corpus of each.
struct Stage<'a> {
    targets: Vec<Target<'a>>,
    texts: Vec<&'a str>,
    corpora: Vec<Inputs>,
}

/// Makes a target of each member, and reads its corpus.
fn stage<'a>(app: &App, args: &Fuzz, members: &[Member<'a>]) -> Result<Stage<'a>, String> {
    let mut targets = Vec::new();
    let mut texts = Vec::new();
    let mut corpora = Vec::new();
    for &Member { source, scenario, subject } in members {
        let bugs = protocol_names::all_bugs_of(app.catalogue, subject, &args.subjects.bug)?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
        args.views.check(&runner)?;

        let mut portion = portion(args, source);
        if let Some(folder) = args.corpus.as_ref().filter(|_| is_continued(args)) {
            Ledger::read(folder)?.skip_tried_seeds(&runner, &mut portion);
        }
        warnings::of_retries(app, &runner, &runner.sample_case(portion.seeds.start));

        let read = |folder: &PathBuf| Inputs::read(folder, &runner, &source.text);
        let corpus = args.corpus.as_ref().map(read).transpose()?.unwrap_or_default();
        let known = corpus.known().to_vec();
        targets.push(Target { course: runner, portion, known });
        texts.push(source.text.as_str());
        corpora.push(corpus);
    }
    Ok(Stage { targets, texts, corpora })
}

/// Converts the result of one target into the form that `merge` reads.
fn hunted(
    args: &Fuzz,
    target: &Target<'_>,
    store: &FailureStore<'_>,
    result: SearchResult,
) -> Hunted {
    let Target { course: runner, portion, .. } = target;
    let failures = |role| store.all(role).into_iter().map(|it| (it.seed, it.failure)).collect();
    Hunted {
        // Name the target, so that `merge` can read its scenario again.
        name: runner.name.to_owned(),
        scenario: store.text.to_owned(),
        protocol: runner.protocol().name().to_owned(),
        bugs: runner.planted.clone(),

        // Describe the seeds that this shard has searched.
        search: args.search.into(),
        seeds: (portion.seeds.start, portion.seeds.end),
        shards: vec![portion.shard],
        of: portion.shards,
        division: Search::from(args.search).division(),
        cut: result.cut,
        after_cut: result.after_cut,
        is_continued: is_continued(args),

        // `merge` compares what the shards have started with. The caller sets the digest of the corpus.
        corpus: String::new(),
        program: runner.external().map(|program| identity(&program.versions)),

        // Add the results.
        might: possible_faults(runner, 0..u64::MAX),
        collected: result.collected,
        failures: failures(Role::Witness),
        consequences: failures(Role::Consequence),
        undecided: failures(Role::Undecided),
        tracked: Vec::new(),
    }
}

/// Whether the search starts after the seeds that earlier ones have tried.
fn is_continued(args: &Fuzz) -> bool {
    args.corpus.is_some() && args.max_time.limit.is_some() && args.seeds.range().is_none()
}

/// The seeds of one scenario, and the part of them to run.
fn portion(args: &Fuzz, source: &Source) -> Portion {
    let own = source.scenario.own_seeds();
    let seeds: Range<u64> = match (args.seeds.range(), args.max_time.limit) {
        (Some(seeds), _) => seeds,
        (None, Some(_)) => own.start..ENDLESS.max(own.end),
        (None, None) => own,
    };
    match args.shard {
        Some(Shard { one: number, of }) => Portion { seeds, shard: number - 1, shards: of },
        None => Portion::whole(seeds),
    }
}

fn progress(app: &App, args: &Fuzz, targets: &[Target<'_>]) -> Progress {
    let quiet = app.style.quiet || app.is_json();
    let count = |target: &Target<'_>| target.portion.count_by(Search::from(args.search).division());
    match args.max_time.limit {
        Some(limit) => Progress::timed("fuzz", limit, quiet),
        None => Progress::new("fuzz", targets.iter().map(count).sum(), quiet),
    }
}

/// Sees every run, and ends the search.
struct Watcher<'a> {
    app: &'a App,
    stores: &'a [FailureStore<'a>],
    progress: Progress,
    time_limit: Option<Span>,
}

impl Watch for Watcher<'_> {
    fn seen(&self, run: &Run<'_>) {
        let store = &self.stores[run.target];
        self.progress.step(!store.runner.failures(run.outcome).is_empty());
        store.observe(run.case, run.outcome);
        store.on_undecided(run.case, run.outcome);
    }

    fn unconfirmed(&self, run: &Run<'_>) {
        self.stores[run.target].save_unconfirmed(run.case, run.outcome);
    }

    fn is_stopped(&self) -> bool {
        self.app.is_stopped()
            || self.time_limit.is_some_and(|limit| self.progress.elapsed() >= limit)
    }
}

/// The versions that identify the user's programs: the first one, and the hash of each further executable. The others
/// describe the host, which may differ between shards.
fn identity(versions: &[(String, String)]) -> String {
    let mut own = Vec::new();
    for (index, (name, version)) in versions.iter().enumerate() {
        let is_program = name.starts_with("the hash of ") && !name.starts_with("the hash of its ");
        if index == 0 || is_program {
            own.push(version.as_str());
        }
    }
    own.join(" ")
}

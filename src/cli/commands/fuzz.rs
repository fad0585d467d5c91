//! `fuzz`: searches many seeds for failures and stores each failure as soon as it is found.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::{Fuzz, Searches, Shard};
use crate::cli::error::Error;
use crate::cli::failures::corpus::Corpus;
use crate::cli::failures::nearby_runs::Nearby;
use crate::cli::failures::regressions::{self, Regressions};
use crate::cli::output::progress::Progress;
use crate::cli::output::{invocation, warnings};
use crate::cli::runs::campaign;
use crate::cli::select::protocol_names;
use crate::cli::select::scenario_files::Source;
use crate::cli::select::variants::{self, Member};
use crate::failures::FailureStore;
use crate::strict::possible_faults;
use reports::known::Known;
use scenarios::campaign::share::{Hunted, Share};
use scenarios::campaign::{Portion, Run, Search, SearchResult, Target, Watch};
use scenarios::run::Runner;
use sim_core::Span;
use std::ops::Range;
use std::path::PathBuf;

/// Searches every target. Known failures run first.
pub fn run(app: &App, args: &Fuzz) -> Exit {
    hunt(app, args).unwrap_or_else(|why| app.complain(why))
}

fn hunt(app: &App, args: &Fuzz) -> Result<Exit, Error> {
    let sources = campaign::sources(app, &args.scenarios, &args.subjects.protocol)?;
    let members = variants::select(app, &sources, &args.subjects)?;
    app.junit.expect(members.iter().map(Member::name));
    regressions::check_folder(app, &args.regressions.folder, args.strict.is_on)?;
    let Stage { targets, texts, corpora } = stage(app, args, &members)?;
    let known = known(app, args, &targets)?;
    let store: Vec<FailureStore<'_>> = targets
        .iter()
        .zip(&texts)
        .map(|(target, text)| {
            let mut store = FailureStore::new(&target.course, text, &args.failures.folder)
                .replayed_by(invocation::stored())
                .stopped_by(&app.stop);
            store.corpus = args.corpus.as_deref();
            store.by_seed = args.search == Searches::Uniform;
            store
        })
        .collect();
    let exit = regressions::tell(app, &known).and(app.judge_ignored(args.strict.is_on));
    let watching = Watching {
        app,
        store: &store,
        progress: progress(app, args, &targets),
        most: args.max_time.limit,
    };
    let mut keep = |place: usize, result: &SearchResult| {
        if args.corpus.is_some() {
            corpora[place].write(&result.kept);
        }
    };
    let search = Search::from(args.search);
    let division = search.division();
    let (results, jobs) = on_cores(args.jobs.count, |jobs| {
        (scenarios::campaign::run_divided(&targets, search, division, &watching, &mut keep), jobs)
    })?;
    watching.progress.clear();
    let mut told = Vec::new();
    let mut all = Vec::new();
    for (place, result) in results.into_iter().enumerate() {
        let target = &targets[place];
        let store = &store[place];
        let hunted =
            Hunted { corpus: corpora[place].digest(), ..hunted(args, target, store, result) };
        told.push(campaign::tell(
            app,
            store,
            &target.course,
            &hunted,
            args.strict.is_on,
            args.no_shrink.or(args.jobs.count),
        ));
        all.push(hunted);
    }
    let ran = told.iter().map(|told| told.summary.seeds.run).sum();
    let virtual_time = told.iter().fold(Span::ZERO, |all, told| all + told.summary.virtual_time);
    watching.progress.tell_speed(ran, jobs, virtual_time);
    let json = args.json.as_ref().map(|path| {
        let interrupted = app.is_stopped();
        let known = known.iter().cloned().map(Into::into).collect();
        campaign::write_share(path, Share { interrupted, known, ..Share::new(all) })
    });
    let exit = exit.and(campaign::between(app, &store, &mut told, args.strict.is_on));
    let exit = told.iter().map(|told| told.exit).fold(exit, Exit::and);
    let exit = campaign::complain(
        app,
        exit,
        [json, Some(campaign::write_views(app, &args.views, &told, &store))],
        store.iter().filter_map(FailureStore::problem),
    );
    Ok(if app.is_stopped() { exit.and(Exit::Interrupted) } else { exit })
}

/// Runs the earlier failures: the regression scenarios, and the failures in the corpus.
fn known(app: &App, args: &Fuzz, targets: &[Target<'_>]) -> Result<Vec<Known>, String> {
    let regressions = Regressions {
        folder: &args.regressions.folder,
        protocols: targets.iter().map(|target| target.course.entry().name()).collect(),
        bugs: &args.subjects.bug,
        but: &args.scenarios,
        nearby: Nearby {
            runs: args.regressions.nearby.runs,
            jobs: args.jobs.count,
            failures: &args.failures.folder,
        },
    };
    let mut known = regressions.play(app)?;
    if let Some(folder) = &args.corpus {
        known.extend(regressions::replay_all(app, folder, targets)?);
    }
    Ok(known)
}

/// The targets, and the text and the corpus of each.
struct Stage<'a> {
    targets: Vec<Target<'a>>,
    texts: Vec<&'a str>,
    corpora: Vec<Corpus>,
}

fn stage<'a>(app: &App, args: &Fuzz, members: &[Member<'a>]) -> Result<Stage<'a>, String> {
    let mut targets = Vec::new();
    let mut texts = Vec::new();
    let mut corpora = Vec::new();
    for &Member { source, scenario, subject } in members {
        let bugs = protocol_names::all_bugs_of(app.catalogue, subject, &args.subjects.bug)?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
        args.views.check(&runner)?;
        warnings::of_retries(app, &runner, &runner.drawn(portion(args, source).seeds.start));
        let read = |folder: &PathBuf| Corpus::read(folder, &runner, &source.text);
        let corpus = args.corpus.as_ref().map(read).unwrap_or_default();
        let known = corpus.known().to_vec();
        targets.push(Target { course: runner, portion: portion(args, source), known });
        texts.push(source.text.as_str());
        corpora.push(corpus);
    }
    Ok(Stage { targets, texts, corpora })
}

/// The result of one target in the form that `merge` reads.
fn hunted(
    args: &Fuzz,
    target: &Target<'_>,
    store: &FailureStore<'_>,
    result: SearchResult,
) -> Hunted {
    let Target { course: runner, portion, .. } = target;
    let failures = store.all().into_values().map(|find| (find.seed, find.failure));
    Hunted {
        name: runner.name.to_owned(),
        scenario: store.text.to_owned(),
        protocol: runner.entry().name().to_owned(),
        bugs: runner.planted.clone(),
        search: args.search.into(),
        seeds: (portion.seeds.start, portion.seeds.end),
        shards: vec![portion.shard],
        of: portion.shards,
        division: Search::from(args.search).division(),
        cut: result.cut,
        after_cut: result.after_cut,
        corpus: String::new(),
        program: runner.external().and_then(|program| Some(program.versions.first()?.1.clone())),
        might: possible_faults(runner, 0..u64::MAX),
        collected: result.collected,
        failures: failures.collect(),
    }
}

/// The seeds of one scenario, and the part of them to run.
fn portion(args: &Fuzz, source: &Source) -> Portion {
    let own = source.scenario.own_seeds();
    let seeds: Range<u64> = match (args.seeds.range(), args.max_time.limit) {
        (Some(seeds), _) => seeds,
        (None, Some(_)) => own.start..campaign::ENDLESS.max(own.end),
        (None, None) => own,
    };
    match args.shard {
        Some(Shard { one, of }) => Portion { seeds, shard: one - 1, shards: of },
        None => Portion::whole(seeds),
    }
}

fn progress(app: &App, args: &Fuzz, targets: &[Target<'_>]) -> Progress {
    let quiet = app.manner.quiet || app.is_json();
    let count = |target: &Target<'_>| target.portion.count_by(Search::from(args.search).division());
    match args.max_time.limit {
        Some(most) => Progress::timed("fuzz", most, quiet),
        None => Progress::new("fuzz", targets.iter().map(count).sum(), quiet),
    }
}

/// Sees every run, and ends the search.
struct Watching<'a> {
    app: &'a App,
    store: &'a [FailureStore<'a>],
    progress: Progress,
    most: Option<Span>,
}

impl Watch for Watching<'_> {
    fn seen(&self, run: &Run<'_>) {
        self.progress.step(!self.store[run.target].runner.failures(run.outcome).is_empty());
        self.store[run.target].see(run.case, run.outcome);
        self.store[run.target].see_undecided(run.case, run.outcome);
    }
    fn unconfirmed(&self, run: &Run<'_>) {
        self.store[run.target].save_unconfirmed(run.case, run.outcome);
    }
    fn is_stopped(&self) -> bool {
        self.app.is_stopped() || self.most.is_some_and(|most| self.progress.elapsed() >= most)
    }
}

//! `merge`: combines the parts of a search into the report that one machine would have printed.

use super::{App, Exit};
use crate::cli::args::Merge;
use crate::cli::campaign::{self, Told};
use crate::cli::failure_store::{FailureStore, Find};
use crate::cli::{files, sources};
use scenarios::campaign::Search;
use scenarios::campaign::share::{Hunted, LARGEST, Share};
use scenarios::run::Runner;
use std::path::Path;

/// Combines the parts and prints the result.
pub fn run(app: &App, args: &Merge) -> Exit {
    merge(app, args).unwrap_or_else(|why| app.complain(&why))
}

fn merge(app: &App, args: &Merge) -> Result<Exit, String> {
    let mut all: Vec<Hunted> = Vec::new();
    let mut version = None;
    for path in &args.shards {
        let Share { targets, engine, .. } = read(path)?;
        let first = version.get_or_insert_with(|| engine.clone());
        if *first != engine {
            return Err(format!(
                "{}: version {engine} ran this part, and version {first} another one; the same seed \
                 can lead to different runs, so all parts need the same version",
                path.display()
            ));
        }
        for one in targets {
            match all.iter_mut().find(|known| known.is_like(&one)) {
                Some(known) => {
                    if known.began_otherwise(&one) {
                        app.warn(&format!(
                            "{}: this part of {} started with another corpus, so the combined \
                             result differs from that of one machine",
                            path.display(),
                            one.name
                        ));
                    }
                    known.join(one).map_err(|why| format!("{}: {why}", path.display()))?
                }
                None => all.push(one),
            }
        }
    }
    let mut exit = Exit::Held;
    let mut sources = Vec::new();
    for one in &all {
        let missing: Vec<String> = (0..one.of)
            .filter(|shard| !one.shards.contains(shard))
            .map(|shard| format!("{}/{}", shard + 1, one.of))
            .collect();
        if !missing.is_empty() {
            return Err(format!(
                "{}: part {} is missing; name the result files of all parts",
                one.name,
                missing.join(", ")
            ));
        }
        let text = one.scenario.as_bytes();
        sources.push(sources::read(app.catalogue, &one.name, text, app.colours_errors())?);
    }
    let mut runners = Vec::new();
    for (one, source) in all.iter().zip(&sources) {
        let member = source.scenario.members().find(|(_, s)| s.protocol == one.protocol);
        let (scenario, subject) =
            member.ok_or_else(|| format!("{} does not run `{}`", one.name, one.protocol))?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &one.bugs)?;
        runners.push(runner);
    }
    let mut summaries = Vec::new();
    let mut store = Vec::new();
    for (one, runner) in all.iter().zip(&runners) {
        let mut found = FailureStore::new(runner, &one.scenario, &args.failures);
        found.by_seed = one.search == Search::Uniform;
        for (seed, failure) in &one.failures {
            found.keep(Find { seed: *seed, failure: failure.clone() });
        }
        let Told { exit: told, summary } = campaign::tell(app, &found, runner, one, args.strict);
        exit = exit.max(told);
        summaries.push(summary);
        store.push(found);
    }
    let junit = args.junit.as_ref();
    let junit = junit.map(|path| campaign::write_junit(path, &[], summaries.iter(), &store));
    let problems: Vec<String> = store.iter().filter_map(FailureStore::problem).collect();
    let output = args.output.as_ref().map(|path| {
        for one in &mut all {
            (one.shards, one.of) = (vec![0], 1);
        }
        campaign::write_share(path, Share::by(version.as_deref().unwrap_or_default(), all))
    });
    Ok(campaign::complain(app, exit, [junit, output], problems))
}

fn read(path: &Path) -> Result<Share, String> {
    let share = files::read_whole(path, LARGEST).and_then(|bytes| Share::read(&bytes));
    share.map_err(|why| format!("{} is not a result of `fuzz --json`: {why}", path.display()))
}

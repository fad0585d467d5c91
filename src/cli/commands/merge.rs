//! `merge`: combines the parts of a search into the report that one machine would have printed.

use crate::cli::app::{App, Exit};
use crate::cli::args::Merge;
use crate::cli::error::Error;
use crate::cli::failures::regressions;
use crate::cli::files;
use crate::cli::output::invocation;
use crate::cli::runs::campaign;
use crate::cli::select::scenario_files;
use crate::failures::{FailureStore, Find};
use reports::known::Known;
use scenarios::campaign::Search;
use scenarios::campaign::share::{LARGEST, Share};
use scenarios::run::Runner;
use std::path::{Path, PathBuf};

/// Combines the parts and prints the result.
pub fn run(app: &App, args: &Merge) -> Exit {
    merge(app, args).unwrap_or_else(|why| app.complain(why))
}

fn merge(app: &App, args: &Merge) -> Result<Exit, Error> {
    let mut whole = join(app, &args.shards)?;
    let all = &whole.targets;
    let mut sources = Vec::new();
    for one in all {
        let missing: Vec<String> = (0..one.of)
            .filter(|shard| !one.shards.contains(shard))
            .map(|shard| format!("{}/{}", shard + 1, one.of))
            .collect();
        if !missing.is_empty() {
            return Err(format!(
                "{}: shard {} is missing; name the result files of all shards",
                one.name,
                missing.join(", ")
            )
            .into());
        }
        let text = one.scenario.as_bytes();
        sources.push(scenario_files::read(app.catalogue, &one.name, text)?);
    }
    let mut runners = Vec::new();
    for (one, source) in all.iter().zip(&sources) {
        let member = source.scenario.members().find(|(_, s)| s.protocol == one.protocol);
        let (scenario, subject) =
            member.ok_or_else(|| format!("{} does not run `{}`", one.name, one.protocol))?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &one.bugs)?;
        runners.push(runner);
    }
    let known = Vec::from_iter(whole.known.iter().cloned().map(Known::from));
    app.junit.expect([]);
    let mut exit = regressions::tell(app, &known);
    let mut told = Vec::new();
    let mut store = Vec::new();
    for (one, runner) in all.iter().zip(&runners) {
        let mut found = FailureStore::new(runner, &one.scenario, &args.failures.folder)
            .replayed_by(invocation::stored());
        found.by_seed = one.search == Search::Uniform;
        for (seed, failure) in &one.failures {
            found.keep(Find { seed: *seed, failure: failure.clone() });
        }
        told.push(campaign::tell(
            app,
            &found,
            runner,
            one,
            args.strict.is_on,
            args.no_shrink.or(None),
        ));
        store.push(found);
    }
    exit = told.iter().map(|told| told.exit).fold(exit, Exit::and);
    exit = exit.and(campaign::between(app, &store, &mut told, args.strict.is_on));
    let views = campaign::write_views(app, &args.views, &told, &store);
    let problems: Vec<String> = store.iter().filter_map(FailureStore::problem).collect();
    if whole.interrupted {
        exit = exit.and(Exit::Interrupted);
    }
    drop(store);
    let output = args.output.path.as_ref().map(|path| {
        for one in &mut whole.targets {
            (one.shards, one.of) = (vec![0], 1);
        }
        campaign::write_share(path, whole)
    });
    Ok(campaign::complain(app, exit, [Some(views), output], problems))
}

/// Reads the parts, and joins them.
fn join(app: &App, paths: &[PathBuf]) -> Result<Share, String> {
    let mut whole: Option<Share> = None;
    for path in paths {
        let part = read(path)?;
        let file = path.display();
        if part.interrupted {
            app.warn(&format!(
                "{file}: this shard was interrupted; run it again for a complete result"
            ));
        }
        match &mut whole {
            Some(whole) => add(app, whole, part, path).map_err(|why| format!("{file}: {why}"))?,
            None => whole = Some(part),
        }
    }
    let whole = whole.filter(|whole| !whole.targets.is_empty());
    whole.ok_or("these shards searched no scenario; run them again".into())
}

fn add(app: &App, whole: &mut Share, part: Share, path: &Path) -> Result<(), String> {
    if part.engine != whole.engine {
        return Err(format!(
            "version {} ran this part, and version {} another one; the same seed can lead to \
             different runs, so all parts need the same version",
            part.engine, whole.engine
        ));
    }
    whole.interrupted |= part.interrupted;
    for one in part.known {
        if !whole.known.contains(&one) {
            whole.known.push(one);
        }
    }
    for one in part.targets {
        let Some(known) = whole.targets.iter_mut().find(|known| known.is_like(&one)) else {
            whole.targets.push(one);
            continue;
        };
        if one.search == Search::Guided && known.began_otherwise(&one) {
            app.warn(&format!(
                "{}: this part of {} started with another corpus, so the combined result differs \
                 from that of one machine",
                path.display(),
                one.name
            ));
        }
        known.join(one)?;
    }
    Ok(())
}

fn read(path: &Path) -> Result<Share, String> {
    let share = files::read_whole(path, LARGEST).and_then(|bytes| Share::read(&bytes));
    share.map_err(|why| format!("{} is not a result of `fuzz --json`: {why}", path.display()))
}

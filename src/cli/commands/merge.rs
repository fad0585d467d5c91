//! `merge`: combines the parts of a search into the report that one machine would have printed.

use crate::cli::app::{App, Exit};
use crate::cli::args::Merge;
use crate::cli::error::Error;
use crate::cli::failures::regressions;
use crate::cli::files;
use crate::cli::output::{invocation, search_views};
use crate::cli::runs::campaign;
use crate::cli::select::scenario_files::{self, Source};
use crate::failures::{FailureStore, Find, Role};
use reports::known::Known;
use runner::campaign::Search;
use runner::campaign::share::{Hunted, LARGEST, Share};
use runner::run::Runner;
use std::path::{Path, PathBuf};

/// Combines the parts and prints the result.
pub(crate) fn run(app: &App, args: &Merge) -> Exit {
    merge(app, args).unwrap_or_else(|why| app.complain(why))
}

/// Joins the result files of all shards, and reports them as `fuzz` reports a whole search.
fn merge(app: &App, args: &Merge) -> Result<Exit, Error> {
    // Build a runner for each target. The files contain their scenarios, so this needs no other input.
    let mut whole = join(app, &args.shards)?;
    let targets = &whole.targets;
    let mut sources = Vec::new();
    for target in targets {
        sources.push(source_of(app, target)?);
    }
    let mut runners = Vec::new();
    for (target, source) in targets.iter().zip(&sources) {
        runners.push(runner_of(app, target, source)?);
    }

    // Report the known failures first, as `fuzz` does.
    let known = Vec::from_iter(whole.known.iter().cloned().map(Known::from));
    app.junit.expect([]);
    let mut exit = regressions::tell(app, &known);

    // Store the failures of each target on this machine, and print its report.
    let mut reported = Vec::new();
    let mut stores = Vec::new();
    for (target, runner) in targets.iter().zip(&runners) {
        let mut store = FailureStore::new(runner, &target.scenario, &args.failures.folder)
            .replayed_by(invocation::stored());
        store.by_seed = target.search == Search::Uniform;
        for (role, failures) in [
            (Role::Witness, &target.failures),
            (Role::Consequence, &target.consequences),
            (Role::Undecided, &target.undecided),
        ] {
            for (seed, failure) in failures {
                store.keep(role, Find { seed: *seed, failure: failure.clone() });
            }
        }
        let shrinking = args.no_shrink.or(None);
        reported.push(campaign::report(app, &store, target, &known, args.strict.is_on, shrinking));
        stores.push(store);
    }

    // The worst result decides the exit code.
    exit = reported.iter().map(|target| target.exit).fold(exit, Exit::and);
    exit = exit.and(campaign::between(app, &stores, &mut reported));
    if whole.interrupted {
        exit = exit.and(Exit::Interrupted);
    }

    let views_written = search_views::write(app, &args.views, &reported, &stores);
    campaign::print_bugs(app, &reported);
    let unsaved: Vec<String> = stores.iter().filter_map(FailureStore::problem).collect();
    drop(stores);

    // Write the combined result to the file of `--output`, as that of a search with one shard.
    let mut output_written = None;
    if let Some(path) = &args.output.path {
        for target in &mut whole.targets {
            target.shards = vec![0];
            target.of = 1;
        }
        output_written = Some(campaign::write_share(path, whole));
    }
    Ok(campaign::complain(app, exit, [Some(views_written), output_written], unsaved))
}

/// Reads the scenario of a target, after checking that none of its shards is missing.
fn source_of(app: &App, target: &Hunted) -> Result<Source, Error> {
    let missing: Vec<String> = (0..target.of)
        .filter(|shard| !target.shards.contains(shard))
        .map(|shard| format!("{}/{}", shard + 1, target.of))
        .collect();
    if !missing.is_empty() {
        return Err(format!(
            "{}: shard {} is missing; name the result files of all shards",
            target.name,
            missing.join(", ")
        )
        .into());
    }

    scenario_files::read(app.catalogue, &target.name, target.scenario.as_bytes())
}

/// The runner that has searched a target.
fn runner_of<'a>(app: &App, target: &Hunted, source: &'a Source) -> Result<Runner<'a>, String> {
    let member = source.scenario.members().find(|(_, subject)| subject.protocol == target.protocol);
    let (scenario, subject) =
        member.ok_or_else(|| format!("{} does not run `{}`", target.name, target.protocol))?;
    Runner::new(app.catalogue, &source.name, scenario, subject, &target.bugs)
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

/// Adds the result file of one shard to the combined result.
fn add(app: &App, whole: &mut Share, part: Share, path: &Path) -> Result<(), String> {
    if part.engine != whole.engine {
        return Err(format!(
            "this shard was run with version {}, but another with version {}. A seed can give \
             different runs in different versions, so run all shards with the same one",
            part.engine, whole.engine
        ));
    }

    // Several shards may have run the same known failures. Keep each result once.
    whole.interrupted |= part.interrupted;
    for failure in part.known {
        if !whole.known.contains(&failure) {
            whole.known.push(failure);
        }
    }

    // Join each target with the same target of the earlier shards.
    for target in part.targets {
        let Some(known) = whole.targets.iter_mut().find(|known| known.is_like(&target)) else {
            whole.targets.push(target);
            continue;
        };
        if target.search == Search::Guided && known.began_otherwise(&target) {
            app.warn(&format!(
                "{}: this shard of {} started from a different corpus, so the combined result \
                 differs from that of an unsplit search",
                path.display(),
                target.name
            ));
        }
        known.join(target)?;
    }
    Ok(())
}

fn read(path: &Path) -> Result<Share, String> {
    let share = files::read_whole(path, LARGEST).and_then(|bytes| Share::read(&bytes));
    share.map_err(|why| format!("{} is not a result of `fuzz --json`: {why}", path.display()))
}

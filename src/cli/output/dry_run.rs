//! `run --dry-run`: the planned faults of one seed, in the words of a scenario file.

use crate::cli::app::{App, Exit};
use runner::explicit::explicit;
use runner::run::{Case, Runner};
use sim_core::NodeId;

/// Prints what a seed has drawn: the number of nodes, the settings of `[swarm]`, and each fault with its time.
///
/// # Errors
///
/// If a scenario file has no words for one of the faults.
pub(crate) fn dry_run(app: &App, runner: &Runner<'_>, seed: u64) -> Result<Exit, String> {
    let case = if runner.waits_for_start() { runner.sample_case(seed) } else { runner.case(seed) };
    if app.is_json() {
        app.say(&serde_json::to_string(&case.plan).map_err(|e| e.to_string())?);
        return Ok(Exit::Held);
    }

    // Start with the cluster and the drawn settings.
    let nodes = match case.nodes {
        1 => "1 node: n1".to_owned(),
        nodes => format!("{nodes} nodes: {} to {}", NodeId(0), NodeId(nodes - 1)),
    };
    let mut lines = format!("{} · seed {seed} · {nodes}\n", runner.name);
    for drawn in runner.scenario.swarm.told(&case.choices) {
        lines.push_str(&format!("  chosen for this seed:  {drawn}\n"));
    }
    lines += &profile(runner, &case, app.style.verbose);

    // List the faults in the order of their times.
    let mut faults: Vec<_> = case.plan.faults.iter().zip(in_words(app, runner, &case)?).collect();
    faults.sort_by_key(|(fault, _)| (fault.at, fault.id));
    for (fault, words) in faults {
        lines.push_str(&format!("  {:>9}  fault {}  {words}\n", fault.at.short(), fault.id));
    }

    lines.push_str(&format!("  {:>9}  all faults heal\n", case.plan.heal.short()));
    if runner.waits_for_start() {
        lines +=
            "If the servers start slowly, the random faults and the final healing come later.\n";
        if runner.patterns(&case).iter().any(|(name, _)| *name == scenarios::nemesis::AIMED_SERVERS)
        {
            lines += "A real run of this seed has aimed faults instead, for which the servers must first run once.\n";
        }
    }

    app.say(&lines);
    Ok(Exit::Held)
}

/// A line with the patterns of a swarm, and with the choices of real machines. Empty for other runs.
pub(crate) fn profile(runner: &Runner<'_>, case: &Case<'_>, explains: bool) -> String {
    let patterns = runner.patterns(case);
    if patterns.is_empty() {
        return String::new();
    }
    let mut text = format!(
        "Profile: {}",
        Vec::from_iter(patterns.iter().map(|pattern| pattern.0)).join(" + ")
    );
    let choices = runner.protocol().info().adapter.choices(&case.options, case.seed);
    if !choices.is_empty() {
        text += &format!("; machines with {}", choices.join(", "));
    }
    if explains {
        for (name, about) in patterns {
            text += &format!("\n  {name}: {about}");
        }
    } else {
        text += "\n  These are the seed's fault schedules and machine behaviours; see docs/guides/searching.md.";
    }
    text + "\n"
}

/// Each fault of the plan on one line: `cut leader | rest, for 2s`.
fn in_words(app: &App, runner: &Runner<'_>, case: &Case<'_>) -> Result<Vec<String>, String> {
    let mut scenario = explicit(runner, case);
    // Only the faults are wanted. A file cannot name every seed.
    (scenario.seed, scenario.operations) = (None, None);
    let text = scenarios::format::write(&scenario, &app.catalogue, &[])?;
    let blocks = text.split("\n[[faults]]\n").skip(1);
    Ok(blocks.map(|block| one_line(block.split("\n\n").next().unwrap_or(block))).collect())
}

/// The keys of a fault without those that are printed before it: its time and its number.
fn one_line(block: &str) -> String {
    let keys = block.lines().filter_map(|line| line.split_once(" = "));
    let keys = keys.map(|(key, value)| (key.trim(), value));
    let keys = keys.filter(|(key, _)| !["at", "id", "nth"].contains(key));
    let words = keys.map(|(key, value)| {
        let bare = value.strip_prefix('"').and_then(|value| value.strip_suffix('"'));
        format!("{key} {}", bare.unwrap_or(value))
    });
    words.collect::<Vec<_>>().join(", ")
}

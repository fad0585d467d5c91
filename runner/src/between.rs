//! Judges `[expect.between]`: comparisons between the protocols or variants of a scenario.

use crate::judge::limits::{Reading, STARTED};
use crate::summarize::{TOO_CLOSE, mark_open, show, too_few, unit};
use scenarios::format::{Comparison, Scenario, Statistic};
use sim_core::Span;
use sim_core::measure::Unit;
use sim_core::summary::{Expectation, Summary};

/// One protocol in one variant of the scenario.
#[derive(Clone, Copy)]
pub struct Side<'a> {
    /// The variant, if the scenario has any.
    pub variant: Option<&'a str>,
    /// The results of its runs.
    pub summary: &'a Summary,
}

impl Side<'_> {
    /// The other part of its name, if `name` is its protocol or its variant; none if `name` means something else.
    fn rest(&self, name: &str) -> Option<&str> {
        let protocol = self.summary.protocol.as_str();
        let variant = self.variant.unwrap_or_default();
        match name {
            _ if self.variant.is_some() && name == variant => Some(protocol),
            _ if name == protocol => Some(variant),
            _ => (name.split_once('@') == Some((protocol, variant))).then_some(""),
        }
    }
}

/// The results of a scenario's comparisons. There are none if the user has chosen only some of its members.
pub fn of_scenario(scenario: &Scenario, sides: &[Side<'_>]) -> Vec<Expectation> {
    if scenario.variant.is_some() || sides.len() < scenario.members().count() {
        return Vec::new();
    }
    judge(&scenario.expect.between, sides, scenario.seeds)
}

/// Judges comparisons, once every seed of the scenario has run. If there are several protocols and several variants,
/// two protocols are compared in each variant, and two variants for each protocol.
pub fn judge(comparisons: &[Comparison], sides: &[Side<'_>], seeds: u64) -> Vec<Expectation> {
    let has_all_runs = sides.iter().all(|side| side.summary.seeds.run >= seeds);

    let mut all = Vec::new();
    for comparison in comparisons {
        // Fail a comparison that has nothing to compare.
        let lefts = sides_named(sides, &comparison.left);
        let pairs = pair_up(&lefts, &sides_named(sides, &comparison.right));
        if pairs.is_empty() {
            all.push(Expectation {
                scope: "between".into(),
                text: comparison.to_string(),
                measured: "no two protocols or variants differ only in this".into(),
                met: has_all_runs.then_some(false),
                ..Expectation::default()
            });
        }

        for (shared_name, left, right) in pairs {
            let mut judged = judge_one(comparison, left, right);
            if !shared_name.is_empty() && lefts.len() > 1 {
                judged.text = format!("{} ({shared_name})", judged.text);
            }
            if has_unstarted_run(left) || has_unstarted_run(right) {
                judged.met = None;
            } else if !has_all_runs {
                let is_built_in = scenarios::library::is_built_in(&left.scenario);
                leave_open(&mut judged, left.seeds.run.min(right.seeds.run), seeds, is_built_in);
            }
            all.push(judged);
        }
    }
    all
}

fn has_unstarted_run(summary: &Summary) -> bool {
    summary.properties.iter().any(|counts| counts.property == STARTED && counts.unknown > 0)
}

/// Returns the summaries of the sides that `name` means, each with the other part of its name.
fn sides_named<'a>(sides: &'a [Side<'_>], name: &str) -> Vec<(&'a str, &'a Summary)> {
    sides.iter().filter_map(|side| Some((side.rest(name)?, side.summary))).collect()
}

/// Pairs the sides that share the other part of their names. Returns that part, the left side and the right side.
fn pair_up<'a>(
    lefts: &[(&'a str, &'a Summary)],
    rights: &[(&'a str, &'a Summary)],
) -> Vec<(&'a str, &'a Summary, &'a Summary)> {
    let is_only_pair = lefts.len() == 1 && rights.len() == 1;
    let mut pairs = Vec::new();
    for &(rest, left) in lefts {
        if let Some(&(_, right)) = rights.iter().find(|(own, _)| is_only_pair || *own == rest) {
            pairs.push((rest, left, right));
        }
    }
    pairs
}

/// Withdraws the result of a comparison that has had only `runs` of its `seeds` runs. It waits for the others if it
/// holds so far, or if it is built-in, and so is known to hold with all of them.
fn leave_open(judged: &mut Expectation, runs: u64, seeds: u64, is_built_in: bool) {
    if judged.met == Some(true) || is_built_in {
        judged.needs = Some(seeds);
    } else {
        judged.measured += &too_few(runs, seeds);
    }
    judged.met = None;
}

/// Judges a comparison between two summaries.
fn judge_one(comparison: &Comparison, left: &Summary, right: &Summary) -> Expectation {
    let Comparison { measure, statistic, .. } = comparison;
    let runs = left.seeds.run.min(right.seeds.run);
    let left_reading = reading(left, comparison, runs);
    let right_reading = reading(right, comparison, runs);

    // Without two values, leave the comparison open. But fail it if a side lacks the measure, or if it needs a mean.
    let lacks_measure = left.measure(measure).is_none() || right.measure(measure).is_none();
    let met = match (left_reading, right_reading) {
        (Some(left), Some(right)) => is_met(comparison, left, right),
        _ if lacks_measure || *statistic == Some(Statistic::Mean) => Some(false),
        _ => None,
    };

    // Describe both values, and say why they may not decide the comparison.
    let unit = unit(measure, &left.own_measures);
    let both = left_reading.zip(right_reading);
    let look_equal = both.is_some_and(|(left, right)| {
        let [one, other] = [left, right].map(|side| show(unit, *statistic, side.value));
        left.value != right.value && one == other
    });
    let describe = |side: &Summary, reading: Option<Reading>| {
        let Some(Reading { value, .. }) = reading else { return "nothing measured".into() };
        let open_waits = side.measure(measure).and_then(|values| values.never_ended);
        let text = match unit {
            Unit::Time if look_equal => Span(value).to_string(),
            _ => show(unit, *statistic, value),
        };
        mark_open(text, value, *statistic, open_waits)
    };
    let left_text = describe(left, left_reading);
    let right_text = describe(right, right_reading);
    let doubt = match both {
        Some((left, right)) if are_too_close(comparison, left, right) => TOO_CLOSE,
        Some(_) if met.is_none() => "; some waits had not ended when their run did",
        _ => "",
    };

    Expectation {
        scope: "between".into(),
        text: comparison.to_string(),
        measured: format!("{left_text} and {right_text}{doubt}"),
        met,
        ..Expectation::default()
    }
}

/// Whether the rounding of percentiles can decide a comparison.
fn are_too_close(comparison: &Comparison, left: Reading, right: Reading) -> bool {
    let scaled = |value: u64| comparison.factor * value as f64;
    let is_rounded = left.at_least < left.value || right.at_least < right.value;
    is_rounded
        && left.at_least as f64 <= scaled(right.value)
        && scaled(right.at_least) <= left.value as f64
}

/// Returns whether two readings meet a comparison, or none if that depends on rounding or on waits without an end.
fn is_met(comparison: &Comparison, left: Reading, right: Reading) -> Option<bool> {
    if are_too_close(comparison, left, right) {
        return None;
    }
    let holds_against = |other: u64| {
        let other = comparison.factor * (other as f64 + right.fraction);
        left.passes(|own| comparison.op.holds(own as f64 + left.fraction, other))
    };
    match holds_against(right.value) {
        Some(true) if holds_against(right.at_most) != Some(true) => None,
        met => met,
    }
}

/// Returns the statistic, the mean of a ratio, or the sum scaled to `runs` runs, because a side may have run more.
fn reading(summary: &Summary, comparison: &Comparison, runs: u64) -> Option<Reading> {
    let Comparison { measure, statistic, .. } = comparison;
    let values = summary.measure(measure)?;

    // Prefer the total within `duration`, because runs end at different times after it.
    let within = summary.within_duration.get(measure.as_str()).copied();
    let total = within.unwrap_or(values.total);

    let value = match statistic {
        Some(Statistic::Count) => values.samples * runs / summary.seeds.run.max(1),
        // If nothing has waited for a lock or a decision, the longest wait is zero. A missing failover has no length.
        Some(Statistic::Max) if ["lock-wait", "in-doubt"].contains(&measure.as_str()) => values.max,
        _ if values.samples == 0 => return None,
        Some(Statistic::Min) => values.min,
        Some(Statistic::P50) => values.p50,
        Some(Statistic::P90) => values.p90,
        Some(Statistic::P99) => values.p99,
        Some(Statistic::P999) => values.p999,
        Some(Statistic::Max) => values.max,
        Some(Statistic::Mean) => total / values.samples,
        None if unit(measure, &summary.own_measures) == Unit::Ratio => total / values.samples,
        None => {
            (u128::from(total) * u128::from(runs) / u128::from(summary.seeds.run.max(1))) as u64
        }
    };

    // Look up how large the value could be if waits without an end went on. They cannot change an exact value.
    let is_exact = within.is_some() || *statistic == Some(Statistic::Count);
    let name = statistic.unwrap_or(Statistic::Mean).name();
    let bound = summary.upper_bounds.iter().find(|(of, which, _)| of == measure && *which == name);
    let at_most = match bound {
        Some((_, _, at_most)) if !is_exact => *at_most,
        _ => value,
    };
    let rounded =
        summary.lower_bounds.iter().find(|(of, which, _)| of == measure && *which == name);
    let at_least = rounded.map_or(value, |(_, _, at_least)| *at_least);
    let is_mean = *statistic == Some(Statistic::Mean);
    let fraction = if is_mean { Reading::mean(total, values.samples).fraction } else { 0.0 };
    Some(Reading { value, fraction, at_least, at_most })
}

#[cfg(test)]
mod tests {
    use super::*;
    use scenarios::format::Op;
    use sim_core::summary::{MeasureSummary, RunCounts};

    fn summary(protocol: &str, messages: u64) -> Summary {
        let measure = MeasureSummary {
            name: "messages-per-op".into(),
            samples: 2,
            total: 2 * messages,
            ..MeasureSummary::default()
        };
        Summary {
            protocol: protocol.into(),
            seeds: RunCounts { run: 2, held: 2, ..RunCounts::default() },
            measures: vec![measure],
            ..Summary::default()
        }
    }

    fn compare(factor: f64, measure: &str, seeds: u64) -> Expectation {
        let comparison = Comparison {
            measure: measure.into(),
            statistic: None,
            left: "pbft".into(),
            op: Op::Greater,
            factor,
            right: "raft".into(),
        };
        let raft = summary("raft", 5_300);
        let pbft = summary("pbft", 26_100);
        let sides = [&raft, &pbft].map(|summary| Side { variant: None, summary });
        judge(&[comparison], &sides, seeds).remove(0)
    }

    #[test]
    fn values_of_the_same_measure_are_compared() {
        let met = compare(4.0, "messages-per-op", 2);
        assert_eq!((met.met, met.measured.as_str()), (Some(true), "26.10 and 5.30"));
        assert_eq!(compare(5.0, "messages-per-op", 2).met, Some(false));
    }

    #[test]
    fn what_a_name_leaves_out_is_the_same_on_both_sides() {
        let all =
            [("raft", "few", 3), ("raft", "many", 9), ("pbft", "few", 8), ("pbft", "many", 90)];
        let all = all.map(|(protocol, variant, messages)| (variant, summary(protocol, messages)));
        let sides: Vec<Side<'_>> =
            all.iter().map(|(variant, summary)| Side { variant: Some(variant), summary }).collect();
        let judged = |left: &str, right: &str| {
            let comparison = Comparison {
                measure: "messages-per-op".into(),
                statistic: None,
                left: left.into(),
                op: Op::Greater,
                factor: 5.0,
                right: right.into(),
            };
            let judged = judge(&[comparison], &sides, 2);
            judged.into_iter().map(|one| (one.text, one.met)).collect::<Vec<_>>()
        };
        let text = |names: &str, of: &str| format!("messages-per-op: {names}{of}");
        let protocols = [
            (text("pbft > 5 x raft", " (few)"), Some(false)),
            (text("pbft > 5 x raft", " (many)"), Some(true)),
        ];
        assert_eq!(judged("pbft", "raft"), protocols);
        let variants = [
            (text("many > 5 x few", " (raft)"), Some(false)),
            (text("many > 5 x few", " (pbft)"), Some(true)),
        ];
        assert_eq!(judged("many", "few"), variants);
        assert_eq!(judged("pbft", "few"), [(text("pbft > 5 x few", ""), Some(false))]);
        let one = [(text("pbft@many > 5 x raft@few", ""), Some(true))];
        assert_eq!(judged("pbft@many", "raft@few"), one);
    }

    #[test]
    fn nothing_is_judged_on_too_few_seeds_and_nothing_measured_is_no_success() {
        assert_eq!(compare(4.0, "messages-per-op", 3).met, None);
        assert_eq!(compare(4.0, "failover", 2).met, Some(false));
    }
}

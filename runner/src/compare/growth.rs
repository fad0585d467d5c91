//! How measures grow with a number that was swept, such as the number of nodes.
//!
//! For each seed, a line is fitted to the logarithms of the key and of the measure (least squares). Its slope is the
//! power with which the measure grows. The result is the median of all seeds with its confidence interval, so that one
//! unusual seed has little influence. Next to it is the power of the protocol's own formula.

use super::{FEWEST, between, quantities, theory};
use crate::run::Runner;
use sim_core::compared::{Between, Closed, Contender, Growth, Line, Point};
use sim_core::measure::Unit;

/// The growth of every measure with every key that was swept.
pub(super) fn growth(runners: &[(String, Runner<'_>)], contenders: &[Contender]) -> Vec<Growth> {
    let mut keys: Vec<String> = Vec::new();
    for (key, _) in contenders.iter().flat_map(|contender| &contender.swept) {
        if !keys.contains(key) {
            keys.push(key.clone());
        }
    }

    let mut found = Vec::new();
    for key in keys {
        let families = families(&key, contenders);
        for (measure, unit) in quantities(contenders) {
            let line = |family: &Family| line(&key, &measure, unit, family, runners, contenders);
            let lines: Vec<Line> = families.iter().filter_map(line).collect();
            if !lines.is_empty() {
                found.push(Growth { key: key.clone(), measure, unit, lines });
            }
        }
    }
    found
}

/// Contenders that differ only in one key: their common name, and their indexes with the values of the key.
struct Family {
    name: String,
    members: Vec<(f64, usize)>,
}

fn families(key: &str, contenders: &[Contender]) -> Vec<Family> {
    let mut families: Vec<Family> = Vec::new();
    for (index, one) in contenders.iter().enumerate() {
        let Some((_, value)) = one.swept.iter().find(|(swept, _)| swept == key) else { continue };
        let name = one.place_beside(key);
        match families.iter_mut().find(|family| family.name == name) {
            Some(family) => family.members.push((*value, index)),
            None => families.push(Family { name, members: vec![(*value, index)] }),
        }
    }
    for family in &mut families {
        family.members.sort_by(|a, b| a.0.total_cmp(&b.0));
        family.members.dedup_by(|a, b| a.0 == b.0);
    }
    families.retain(|family| family.members.len() > 1);
    families
}

/// Returns the growth of one measure in one family. None if a member lacks the measure, or if it is always zero.
fn line(
    key: &str,
    measure: &str,
    unit: Unit,
    family: &Family,
    runners: &[(String, Runner<'_>)],
    contenders: &[Contender],
) -> Option<Line> {
    // Each member gives one point: the median of its seeds.
    let mut points = Vec::new();
    for (x, index) in &family.members {
        let contender = contenders.get(*index)?;
        let values: Vec<u64> =
            contender.measured.values().filter_map(|seed| seed.get(measure)).copied().collect();
        if values.is_empty() {
            return None;
        }
        points.push(Point { x: *x, contender: *index, value: between(values) });
    }
    if points.iter().all(|point| point.value.median == 0 && point.value.to == 0) {
        return None;
    }

    let power = power(measure, family, contenders);

    // Put the protocol's formula beside the points if it has one, and otherwise what its runs predict.
    let (_, first_member) = family.members[0];
    let closed = runners
        .get(first_member)
        .and_then(|(_, runner)| closed_form(runner, key, measure, unit, &points))
        .or_else(|| predicted(measure, unit, &points, contenders));

    Some(Line { name: family.name.clone(), points, power, closed })
}

/// Evaluates the protocol's formula for a measure at each point. Formulas exist only for the number of nodes.
fn closed_form(
    runner: &Runner<'_>,
    key: &str,
    measure: &str,
    unit: Unit,
    points: &[Point],
) -> Option<Closed> {
    let forms = runner.protocol().info().closed_forms;
    let form = forms.iter().find(|form| key == "nodes" && form.measure == measure)?;
    let scale = if unit == Unit::Ratio { 1_000 } else { 1 };
    Some(Closed {
        formula: form.formula.to_owned(),
        about: form.about.to_owned(),
        values: points.iter().map(|point| (form.of)(point.x as u64) * scale).collect(),
    })
}

/// The predictions for the points of a line, if one formula gives all of them.
fn predicted(measure: &str, unit: Unit, points: &[Point], all: &[Contender]) -> Option<Closed> {
    let of =
        |point: &Point| all[point.contender].theory.iter().find(|theory| theory.measure == measure);
    let first = of(points.first()?)?;
    let value = |point| {
        let same = of(point).filter(|theory| theory.formula == first.formula)?;
        Some(libm::round(same.predicted * theory::scale(unit)) as u64)
    };
    let values = points.iter().map(value).collect::<Option<_>>()?;
    Some(Closed { formula: first.formula.clone(), about: first.about.clone(), values })
}

/// The power with which a measure grows, in thousandths; none if too few seeds have the measure for every value of the
/// key.
fn power(measure: &str, family: &Family, contenders: &[Contender]) -> Option<Between<i64>> {
    let (_, first) = family.members[0];
    let slope = |seed: &u64| {
        let points = family.members.iter().map(|(x, index)| {
            let value = *contenders[*index].measured.get(seed)?.get(measure)?;
            (value > 0 && *x > 0.0).then(|| (libm::log(*x), libm::log(value as f64)))
        });
        slope(&points.collect::<Option<Vec<_>>>()?)
    };
    let slopes = contenders[first].measured.keys().filter_map(slope);
    let slopes: Vec<i64> = slopes.map(|slope| libm::round(slope * 1_000.0) as i64).collect();
    (slopes.len() >= FEWEST).then(|| between(slopes))
}

/// The slope of the least-squares line through these points.
fn slope(points: &[(f64, f64)]) -> Option<f64> {
    let count = points.len() as f64;
    let mean = |of: fn(&(f64, f64)) -> f64| points.iter().map(of).sum::<f64>() / count;
    let x = mean(|point| point.0);
    let y = mean(|point| point.1);
    let spread: f64 = points.iter().map(|point| (point.0 - x) * (point.0 - x)).sum();
    let together: f64 = points.iter().map(|point| (point.0 - x) * (point.1 - y)).sum();
    (spread > 0.0).then(|| together / spread)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    fn contender(protocol: &str, n: u64, value: impl Fn(u64) -> u64) -> Contender {
        let measured = |seed| BTreeMap::from([("messages".to_owned(), value(n) + seed % 3)]);
        Contender {
            name: format!("{protocol}@nodes-{n}"),
            axes: vec![("protocol".to_owned(), protocol.to_owned())],
            swept: vec![("nodes".to_owned(), n as f64)],
            measured: (0..20).map(|seed| (seed, measured(seed))).collect(),
            ..Contender::default()
        }
    }

    #[test]
    fn powers_are_found_for_each_protocol() {
        let all: Vec<Contender> = [4, 8, 16, 32]
            .into_iter()
            .flat_map(|n| {
                [contender("linear", n, |n| 5_000 * n), contender("square", n, |n| 300 * n * n)]
            })
            .collect();
        let found = growth(&[], &all);
        assert_eq!(found.len(), 1);
        let Growth { key, measure, lines, .. } = &found[0];
        assert_eq!((key.as_str(), measure.as_str()), ("nodes", "messages"));
        let told: Vec<(&str, i64)> = lines
            .iter()
            .map(|line| (line.name.as_str(), line.power.expect("twenty seeds").median))
            .collect();
        assert_eq!(told, [("linear", 1_000), ("square", 2_000)]);
        let xs: Vec<f64> = lines[0].points.iter().map(|point| point.x).collect();
        assert_eq!(xs, [4.0, 8.0, 16.0, 32.0]);
    }

    #[test]
    fn what_is_nothing_or_alone_has_no_growth() {
        let nothing = [4, 8].map(|n| contender("none", n, |_| 0));
        assert!(growth(&[], &nothing[..1]).is_empty(), "one point");
        let mut silent = nothing;
        for seed in silent.iter_mut().flat_map(|one| one.measured.values_mut()) {
            seed.insert("messages".to_owned(), 0);
        }
        assert!(growth(&[], &silent).is_empty(), "nothing was sent");
    }
}

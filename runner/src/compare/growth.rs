//! How measures grow with a number that was swept, such as the number of nodes.
//!
//! A law is named only if all points lie on it, and only if faults have not distorted them.

use super::{between, quantities, theory};
use crate::run::Runner;
use sim_core::compared::{Closed, Contender, Growth, Law, Line, Point};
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
    let is_undisturbed =
        family.members.iter().all(|(_, index)| contenders[*index].undisturbed(measure).is_some());
    let mut points = Vec::new();
    for (x, index) in &family.members {
        let contender = contenders.get(*index)?;
        let runs = contender
            .undisturbed(measure)
            .filter(|_| is_undisturbed)
            .unwrap_or(&contender.measured);
        let values: Vec<u64> =
            runs.values().filter_map(|seed| seed.get(measure)).copied().collect();
        if values.is_empty() {
            return None;
        }
        points.push(Point { x: *x, contender: *index, value: between(values) });
    }
    if points.iter().all(|point| point.value.median == 0 && point.value.to == 0) {
        return None;
    }

    let law = law(&points).filter(|_| is_undisturbed);

    // Put the protocol's formula beside the points if it has one, and otherwise what its runs predict.
    let (_, first_member) = family.members[0];
    let closed = runners
        .get(first_member)
        .and_then(|(_, runner)| closed_form(runner, key, measure, unit, &points))
        .or_else(|| predicted(measure, unit, &points, contenders));

    Some(Line { name: family.name.clone(), points, law, closed })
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

/// The simplest law from which no point is further than 3 %. It needs three points, and a key that at least doubles.
fn law(points: &[Point]) -> Option<Law> {
    const TOLERANCE: f64 = 0.03;
    type Form = fn(f64) -> [f64; 2];
    const FORMS: [(Law, Form); 5] = [
        (Law::Constant, |_| [1.0, 0.0]),
        (Law::Inverse, |x| [1.0 / x, 0.0]),
        (Law::Linear, |x| [x, 1.0]),
        (Law::Quadratic, |x| [x * x, x]),
        (Law::Quadratic, |x| [x * x, 1.0]),
    ];

    let [first, _, .., last] = points else { return None };
    if first.x <= 0.0
        || last.x < 2.0 * first.x
        || points.iter().any(|point| point.value.median == 0)
    {
        return None;
    }

    for (law, form) in FORMS {
        // Divide the terms by the value, so that the fit has the smallest relative errors.
        let terms = Vec::from_iter(
            points.iter().map(|it| form(it.x).map(|term| term / it.value.median as f64)),
        );
        let [a, b] = fit(&terms);
        let is_close = terms.iter().all(|[u, v]| (a * u + b * v - 1.0).abs() <= TOLERANCE);

        // Three points fit many curves, so the highest term must grow, and must make up half of the last value.
        let leads = a * terms[terms.len() - 1][0] >= 0.5 || law == Law::Linear && a > 0.0;
        if is_close && leads {
            return Some(law);
        }
    }
    None
}

/// The factors with which the sum of two terms is closest to 1 at all points (least squares).
fn fit(terms: &[[f64; 2]]) -> [f64; 2] {
    let sum = |of: fn(f64, f64) -> f64| terms.iter().map(|[u, v]| of(*u, *v)).sum::<f64>();
    let (uu, uv, vv) = (sum(|u, _| u * u), sum(|u, v| u * v), sum(|_, v| v * v));
    let (u, v) = (sum(|u, _| u), sum(|_, v| v));
    if vv == 0.0 {
        return [u / uu, 0.0];
    }
    let determinant = uu * vv - uv * uv;
    [(u * vv - v * uv) / determinant, (v * uu - u * uv) / determinant]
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
    fn laws_are_found_for_each_protocol() {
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
        let told: Vec<(&str, Option<Law>)> =
            lines.iter().map(|line| (line.name.as_str(), line.law)).collect();
        assert_eq!(told, [("linear", Some(Law::Linear)), ("square", Some(Law::Quadratic))]);
        let xs: Vec<f64> = lines[0].points.iter().map(|point| point.x).collect();
        assert_eq!(xs, [4.0, 8.0, 16.0, 32.0]);
    }

    #[test]
    fn a_law_needs_three_points_that_lie_on_it() {
        let law = |sizes: &[u64], value: fn(u64) -> u64| {
            let all = Vec::from_iter(sizes.iter().map(|n| contender("p", *n, value)));
            growth(&[], &all)[0].lines[0].law
        };
        assert_eq!(law(&[3, 5, 7], |n| 2_680 * (n - 1)), Some(Law::Linear));
        assert_eq!(law(&[4, 7, 10], |n| 2_000 * n * (n - 1)), Some(Law::Quadratic));
        assert_eq!(law(&[3, 5, 7], |_| 59_000), Some(Law::Constant));
        assert_eq!(law(&[3, 5, 7], |n| 90_000 / n), Some(Law::Inverse));
        assert_eq!(law(&[3, 5, 7], |n| if n == 3 { 5_000 } else { 58_000 }), None, "a step");
        assert_eq!(law(&[2, 4, 8, 16], |n| 100 * n * n * n), None, "a cube");
        assert_eq!(law(&[4, 16, 64], |n| 1_000 * n * u64::from(n.ilog2())), None, "n log n");
        assert_eq!(law(&[3, 7], |n| 1_000 * n), None, "any two points lie on a line");
        assert_eq!(
            law(&[10, 11, 12], |n| 1_000 * n * n),
            None,
            "any curve is straight for a while"
        );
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

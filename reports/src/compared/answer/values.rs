//! Sentences with the values of one measure.

use super::sentence::{Sentence, separator};
use super::wording;
use crate::compared::ranking;
use crate::words::{brief, count};
use results::compared::{Compared, Contender, Line};
use results::{CompactSort, Span};

/// A sentence lists at most this many values.
pub(super) const VALUES: usize = 4;

/// The measure, and what it means.
fn named<'a>(sentence: Sentence<'a>, compared: &Compared, measure: &str) -> Sentence<'a> {
    let label = wording::label(compared, measure).map(|label| format!(" ({label})"));
    sentence.link(measure, measure).text(&label.unwrap_or_default())
}

/// Whether a median of 0 hides what happened in a minority of the runs.
pub(super) fn is_rare(compared: &Compared, measure: &str) -> bool {
    let hides = |one: &Contender| {
        let mut each = one.measured.keys().filter_map(|seed| ranking::value(one, *seed, measure));
        ranking::median(one, measure) == Some(0) && each.any(|value| value > 0)
    };
    !measure.contains('.') && compared.contenders.iter().any(hides)
}

/// The mean of all runs in thousandths, and as text.
fn mean(one: &Contender, measure: &str) -> Option<(u64, String)> {
    let all = one.summary.measure(measure)?;
    let thousandths = (u128::from(all.total) * 1_000).checked_div(all.samples.into())?;
    let thousandths = u64::try_from(thousandths).unwrap_or(u64::MAX);
    let text = match all.unit.as_str() {
        _ if all.total == 0 => "0".to_owned(),
        "time" => brief(Span(all.total / all.samples)),
        "ratio" => digits(thousandths as f64 / 1e6),
        _ => digits(thousandths as f64 / 1e3),
    };
    Some((thousandths, text))
}

/// A number with at least two digits that matter.
fn digits(value: f64) -> String {
    match value {
        10.0.. => count(value.round() as u64),
        1.0.. => format!("{value:.1}"),
        0.1.. => format!("{value:.2}"),
        0.01.. => format!("{value:.3}"),
        _ => format!("{value:.4}"),
    }
}

/// `takeover-time.max (from a stopped holder to the next one) is 3s for a and 10s for b`.
pub(super) fn values<'a>(compared: &'a Compared, measure: &str) -> Sentence<'a> {
    let is_rare = is_rare(compared, measure);
    let value = |one: &Contender| match is_rare {
        true => mean(one, measure),
        false => ranking::median(one, measure).zip(ranking::shown(one, measure)),
    };
    let each = compared.contenders.iter().zip(0..);
    let mut sorted: Vec<((u64, String), usize)> =
        each.filter_map(|(one, place)| Some((value(one)?, place))).collect();
    sorted.compact_sort_by_key(|((value, _), _)| *value);
    let mut groups: Vec<(String, Vec<usize>)> = Vec::new();
    for ((_, text), place) in sorted {
        match groups.last_mut().filter(|(known, _)| *known == text) {
            Some((_, places)) => places.push(place),
            None => groups.push((text, vec![place])),
        }
    }
    let start = Sentence::new(compared).text(if is_rare {
        "On average, "
    } else if measure.ends_with(".max") {
        "In the median run, "
    } else {
        ""
    });
    let mut sentence = named(start, compared, measure);
    let is_range = groups.len() > VALUES;
    if is_range {
        groups.drain(1..groups.len() - 1);
    }
    let has_lists = groups.iter().any(|(_, places)| places.len() > 1);
    for (position, (value, places)) in groups.iter().enumerate() {
        let before = match position {
            0 if is_range => " ranges from ",
            0 => " is ",
            _ if is_range => " to ",
            last if has_lists && last + 1 == groups.len() => ", and ",
            _ => separator(position, groups.len()),
        };
        sentence = sentence.text(&format!("{before}{value} for ")).group(places);
    }
    sentence
}

/// `From 10 to 1 000 nodes, rounds goes from 6 to 18 for push and from 4 to 9 for pull`. None without a sweep over
/// one key with several variants or protocols.
pub(super) fn swept<'a>(compared: &'a Compared, measure: &str) -> Option<Sentence<'a>> {
    let growth = compared.growth.iter().find(|growth| growth.measure == measure)?;
    let is_only_key = compared.growth.iter().all(|other| other.key == growth.key);
    if !is_only_key || !(2..=VALUES).contains(&growth.lines.len()) {
        return None;
    }
    let ends = |line: &Line| Some([*line.points.first()?, *line.points.last()?]);
    let [from, to] = ends(growth.lines.first()?)?.map(|point| point.x);
    let start = Sentence::new(compared).text(&format!("With {} from {from} to {to}, ", growth.key));
    let mut sentence = named(start, compared, measure).text(" goes ");
    for (position, line) in growth.lines.iter().enumerate() {
        let [first, last] =
            ends(line)?.map(|point| ranking::shown(&compared.contenders[point.contender], measure));
        let before = separator(position, growth.lines.len());
        sentence =
            sentence.text(&format!("{before}from {} to {} for {}", first?, last?, line.name));
    }
    Some(sentence)
}

/// How far the means of a measure are from their formulas, if most contenders have one.
pub(super) fn theory<'a>(compared: &'a Compared, measure: &str) -> Option<Sentence<'a>> {
    let all = compared.contenders.iter().flat_map(|one| &one.theory);
    let apart =
        all.filter(|one| one.measure == measure).map(|one| (one.mean - one.predicted).abs());
    let apart: Vec<f64> = apart.collect();
    let text = format!(
        " differs from theory by at most {}",
        digits(apart.iter().copied().reduce(f64::max)?)
    );
    let sentence = Sentence::new(compared).text("The mean of ").link(measure, measure).text(&text);
    (2 * apart.len() > compared.contenders.len()).then_some(sentence)
}

//! The part of the answer about measures: those that the scenario is about, and then the largest differences.

use super::sentence::{Sentence, separator};
use super::values::{self, VALUES, values};
use super::wording::{self, ALIKE, RESTATING, SIDE_EFFECTS, multiple};
use super::{failures, outage};
use crate::compared::{main_value, ranking, subject};
use results::CompactSort;
use results::compared::{Compared, own_measures};
use results::json::compared::{Gap, Ranking, State};
use results::measure::{Better, Measure, Unit};

/// A sentence has at most this many differences.
const DIFFERENCES: usize = 2;
/// At most this many measures of the scenario are named if none differs.
const WITH_EQUAL: usize = 2;
/// A difference from 0 has no factor. It counts like one of this factor, in thousandths.
const FROM_ZERO: u64 = 2_000;
/// Two factors read as the same if they differ by at most this share.
const SAME_FACTOR: f64 = 0.1;

/// The measures that the scenario is about, in at most `room` sentences, and what theory says. Those that differ
/// are first.
pub(super) fn subjects<'a>(
    compared: &'a Compared,
    said: &[Sentence<'_>],
    room: usize,
) -> Vec<Sentence<'a>> {
    // After the failure that the scenario is about, that a measure does not differ is no news.
    let is_answered =
        !subject::properties(compared).is_empty() && failures::kept(compared).is_none();
    let mut measures = subject::measures(compared);
    measures
        .retain(|one| !(is_said(said, one) || is_answered && RESTATING.contains(&one.as_str())));
    let (different, equal): (Vec<&String>, Vec<&String>) =
        measures.iter().partition(|measure| differs(compared, measure));
    let mut named: Vec<&String> = Vec::new();
    for measure in different {
        if named.len() < room && !named.iter().any(|known| is_like(measure, known)) {
            named.push(measure);
        }
    }
    // Beside a difference, only a time is worth a sentence if it is the same for all: it answers "how long?".
    let own = own_measures(&compared.contenders);
    let is_time = |measure: &&String| {
        let unit = Measure::find(ranking::name(measure), &own).map(|one| one.unit);
        unit == Some(Unit::Time) && !measure.ends_with(".count")
    };
    let mut equal = equal.into_iter().filter(|one| !named.iter().any(|known| is_like(one, known)));
    let equal: Vec<&String> = match named.len() {
        _ if is_answered => Vec::new(),
        0 => equal.take(room.min(WITH_EQUAL)).collect(),
        1..=WITH_EQUAL => equal.find(is_time).into_iter().collect(),
        _ => Vec::new(),
    };
    named.extend(equal);
    let sentence = |measure: &&String| {
        values::swept(compared, measure).unwrap_or_else(|| {
            match Difference::of(compared, measure) {
                Some(one) if one.words.is_some() && one.is_of_all() => together(compared, &[one]),
                _ => values(compared, measure),
            }
        })
    };
    let theory = named.first().and_then(|measure| values::theory(compared, measure));
    named.iter().map(sentence).chain(theory).collect()
}

/// Whether the contenders differ clearly, or their values are far apart where there are too few to test it. It is also
/// a difference if the scenario compares something that occurs only in some of them.
fn differs(compared: &Compared, measure: &str) -> bool {
    let medians = || compared.contenders.iter().filter_map(|one| ranking::median(one, measure));
    ranking::of_all(compared, measure).apart.is_some()
        || medians()
            .min()
            .zip(medians().max())
            .is_some_and(|(min, max)| max > min.saturating_add(min / 2))
        || values::is_rare(compared, measure)
        || medians().count() < compared.contenders.len() && subject::is_compared(compared, measure)
}

/// The largest of the other differences, in at most `room` sentences.
pub(super) fn others<'a>(
    compared: &'a Compared,
    said: &[Sentence<'_>],
    room: usize,
) -> Vec<Sentence<'a>> {
    let own = own_measures(&compared.contenders);
    let own = own.iter().filter(|one| one.is_first).map(main_value);
    let measures: Vec<String> = own.chain(wording::measures(compared)).collect();
    let measures = subject::once(measures.iter().map(String::as_str));
    let fresh = measures.iter().filter(|measure| !is_said(said, measure));
    let mut all: Vec<Difference> =
        fresh.filter_map(|measure| Difference::of(compared, measure)).collect();
    for (lesser, main) in ALIKE {
        if all.iter().any(|one| one.measure == main) {
            all.retain(|one| one.measure != lesser);
        }
    }
    // The advantages of a contender that does not work do not matter.
    let broken = [State::Broken, State::Missed, State::Unserved];
    let broken = broken.map(|state| failures::with(compared, state)).concat();
    all.retain(|one| !one.best.iter().all(|place| broken.contains(place)));
    all.compact_sort_by_key(|one| {
        (SIDE_EFFECTS.contains(&one.measure.as_str()), u64::MAX - one.size)
    });
    let mut sentences: Vec<Vec<Difference>> = Vec::new();
    for one in all.into_iter().take(room + 1) {
        let fits = |known: &&mut Vec<Difference>| {
            known.len() < DIFFERENCES
                && known[0].words.is_some()
                && one.words.is_some()
                && (&known[0].who, &known[0].than) == (&one.who, &one.than)
        };
        match sentences.iter_mut().find(fits) {
            Some(same) => same.push(one),
            None => sentences.push(vec![one]),
        }
    }
    let sentence = |same: &Vec<Difference>| match same[0].words {
        Some(_) => together(compared, same),
        None => values(compared, &same[0].measure),
    };
    sentences.iter().take(room).map(sentence).collect()
}

fn is_said(said: &[Sentence<'_>], measure: &str) -> bool {
    said.iter().flat_map(Sentence::bases).any(|basis| is_like(measure, basis))
}

/// Whether a measure shows nearly the same as one that the answer has already.
fn is_like(measure: &str, said: &str) -> bool {
    let follows_outage = said == outage::MEASURE && ["ok", "longest-idle"].contains(&measure);
    let is_count = |measure: &str| measure.ends_with(".count");
    ranking::name(measure) == ranking::name(said) && is_count(measure) == is_count(said)
        || ALIKE.contains(&(measure, said))
        || follows_outage
}

/// A clear difference in a measure.
struct Difference {
    measure: String,
    /// The contenders with the highest values, and those with the lowest. The gap is between one of each.
    who: Vec<usize>,
    than: Vec<usize>,
    gap: Gap,
    best: Vec<usize>,
    /// The number of contenders that have a value.
    among: usize,
    /// The factor in thousandths.
    size: u64,
    /// `send 5.5 times as many messages`. None without a factor, or if there are no words for the measure.
    words: Option<String>,
}

impl Difference {
    fn of(compared: &Compared, measure: &str) -> Option<Difference> {
        let all = ranking::of_all(compared, measure);
        // Of many sizes, the ends show the most.
        let ends = wording::sizes(compared)
            .and_then(|sizes| Some([sizes.first()?.0, sizes.last()?.0]))
            .map(|ends| ranking::of(compared, measure, &ends));
        let Ranking { best, worst, apart, among, .. } =
            ends.filter(|ends| ends.apart.is_some()).unwrap_or(all);
        let (mut gap, mut who, mut than) = (apart?, worst, best.clone());
        if ranking::better(compared, measure) == Some(Better::More) {
            gap = Gap { from: gap.to, to: gap.from, times: gap.times.map(f64::recip), ..gap };
            (who, than) = (than, who);
        }
        let words = wording::times(compared, measure).zip(gap.times);
        let words = words.map(|(words, times)| words.replace("{n}", &multiple(times)));
        let size = gap.times.map_or(FROM_ZERO, |times| (times * 1_000.0) as u64);
        let words = words.filter(|_| !who.is_empty() && !than.is_empty());
        Some(Difference { measure: measure.to_owned(), who, than, gap, best, among, size, words })
    }

    /// Whether its two sides are all contenders, or there are too many to list their values.
    fn is_of_all(&self) -> bool {
        self.who.len() + self.than.len() == self.among || self.among > VALUES
    }
}

/// `PBFT sends 5.5 times as many messages as Raft (44 and 8)`, for differences between the same contenders.
fn together<'a>(compared: &'a Compared, same: &[Difference]) -> Sentence<'a> {
    let Difference { who, than, gap, measure, .. } = &same[0];
    let mut sentence = Sentence::new(compared).names(who).text(" ");
    for (position, one) in same.iter().enumerate() {
        let words = one.words.as_deref().unwrap_or_default();
        sentence = sentence.text(separator(position, same.len())).does(who, words, &one.measure);
    }
    let sentence = sentence.text(" as ").names(than);
    // The factor compares the same seeds. Medians that give another factor would seem to contradict it.
    let medians =
        [gap.to, gap.from].map(|place| ranking::median(&compared.contenders[place], measure));
    let fits = match (medians, gap.times) {
        ([Some(high), Some(low)], Some(times)) => {
            (high as f64 - low as f64 * times).abs() <= high as f64 * SAME_FACTOR
        }
        _ => false,
    };
    match [gap.to, gap.from].map(|place| ranking::shown(&compared.contenders[place], measure)) {
        [Some(high), Some(low)] if same.len() == 1 && fits => {
            sentence.text(&format!(" ({high} vs {low})"))
        }
        _ => sentence,
    }
}

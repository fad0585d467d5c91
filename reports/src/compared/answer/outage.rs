//! The part of the answer about times without service.

use super::sentence::Sentence;
use crate::compared::ranking;
use crate::text::of_runs;
use crate::verdict::unserved;
use crate::words::brief;
use results::Span;
use results::compared::{Compared, Contender};

/// The longest outage of a run, and what a sentence calls it.
type Kind = (&'static str, &'static str);
const OF_ALL: Kind = ("unavailable.p50", "an outage of");
const OF_WRITES: Kind = ("write-outage.p50", "an outage of writes of");

const IN_DOUBT: &str = "in-doubt.max";

/// A shorter wait is a matter of latency.
const SHORTEST: u64 = Span::secs(1).0;
/// An outage is at least this many times as long as a usual answer takes.
const ANSWERS: u64 = 4;
/// Single runs count if their outage is this many times as long as the longest one of the best contender.
const RARE: u64 = 3;

/// Who never served again, and who has a long outage.
pub(super) fn sentences(compared: &Compared) -> Vec<Sentence<'_>> {
    let is_dead = |place: &usize| unserved(&compared.contenders[*place].summary) > 0;
    let dead: Vec<usize> = (0..compared.contenders.len()).filter(is_dead).collect();
    let has_faults = compared.contenders.iter().any(|one| !one.summary.fired.is_empty());
    let words = if has_faults {
        "fail to serve again after the faults"
    } else {
        "fail to serve at the end of a run"
    };
    let dead = (!dead.is_empty()).then(|| Sentence::new(compared).clause(&dead, words, "checks"));
    if crate::compared::misleads(compared, "unavailable") {
        return Vec::from_iter(dead);
    }
    // Without faults, requests that fail are a matter of useful work, unless nothing works at all.

    let [mut all, mut writes] = [OF_ALL, OF_WRITES].map(|kind| {
        Vec::from_iter(
            compared.contenders.iter().enumerate().filter_map(|one| Outages::of(kind, one)),
        )
    });
    writes.retain(|_| has_faults);
    for one in all.iter_mut().filter(|_| !has_faults) {
        one.least = one.least.max(compared.contenders[one.place].summary.duration.0 / 2);
    }
    let long = [usual, rare, common]
        .into_iter()
        .find_map(|way| way(compared, &all).or_else(|| way(compared, &writes)));
    dead.into_iter().chain(long).collect()
}

/// Who blocks, if others have no votes to wait after. A measure that only one side has is in no ranking.
pub(super) fn blocking(compared: &Compared) -> Option<Sentence<'_>> {
    let wait = |place: &usize| ranking::median(&compared.contenders[*place], IN_DOUBT);
    let who = Vec::from_iter((0..compared.contenders.len()).filter(|place| wait(place).is_some()));
    if who.len() == compared.contenders.len() {
        return None;
    }
    let shortest = who.iter().min_by_key(|place| wait(place))?;
    if wait(shortest) < Some(SHORTEST) {
        return if who.len() == 1 { rare_blocking(compared, *shortest) } else { None };
    }
    let length = ranking::shown(&compared.contenders[*shortest], IN_DOUBT)?;
    let more = if who.len() > 1 { " or more" } else { "" };
    let words =
        format!("block transactions after their votes, the longest of a run for {length}{more}");
    Some(Sentence::new(compared).text("Only ").clause(&who, &words, IN_DOUBT))
}

/// A crash blocks a transaction only if it comes just after a vote, so the median of the runs can hide this.
fn rare_blocking(compared: &Compared, place: usize) -> Option<Sentence<'_>> {
    let one = &compared.contenders[place];
    let waits = one.measured.keys().filter_map(|seed| ranking::value(one, *seed, IN_DOUBT));
    let long: Vec<u64> = waits.filter(|wait| *wait >= SHORTEST).collect();
    let words = format!(
        "block transactions after their votes in {}, for {} or more",
        of_runs(long.len() as u64, one.measured.len() as u64),
        brief(Span(*long.iter().min()?))
    );
    Some(Sentence::new(compared).text("Only ").clause(&[place], &words, IN_DOUBT))
}

/// The longest outage of each run of a contender.
struct Outages {
    kind: Kind,
    place: usize,
    each: Vec<u64>,
    median: u64,
    /// What is shorter than this is no outage.
    least: u64,
}

impl Outages {
    fn of(kind: Kind, (place, one): (usize, &Contender)) -> Option<Outages> {
        let each = one.measured.keys().filter_map(|seed| ranking::value(one, *seed, kind.0));
        // A latency that never ended is the outage itself.
        let latency = ranking::median(one, "latency.p50").filter(|median| {
            one.summary.measure("latency").is_some_and(|all| !all.is_open(*median))
        });
        let least = latency.unwrap_or(0).saturating_mul(ANSWERS).max(SHORTEST);
        Some(Outages {
            kind,
            place,
            each: each.collect(),
            median: ranking::median(one, kind.0)?,
            least,
        })
    }

    /// An outage that never ended is only as long as its run, so it cannot be the shorter one.
    fn has_ended(&self, compared: &Compared, length: u64) -> bool {
        let all = compared.contenders[self.place].summary.measure(ranking::name(self.kind.0));
        all.is_none_or(|all| !all.is_open(length))
    }

    fn longest(&self) -> u64 {
        self.each.iter().copied().max().unwrap_or(0)
    }
}

/// `a and b have an outage of 20s, compared with 1.1s for c`.
fn usual<'a>(compared: &'a Compared, all: &[Outages]) -> Option<Sentence<'a>> {
    let best = all
        .iter()
        .min_by_key(|one| (one.median, one.longest()))
        .filter(|one| one.has_ended(compared, one.median))?;
    let is_long = |one: &&Outages| {
        let is_clear = ranking::is_behind(compared, best.kind.0, &[best.place], one.place)
            || one.median > best.longest().saturating_mul(RARE);
        is_clear && one.median >= one.least && one.median / 3 > best.median / 2
    };
    let mut long: Vec<&Outages> = all.iter().filter(is_long).collect();
    // Those with far shorter outages than the worst would blur the sentence.
    let worst = long.iter().map(|one| one.median).max()?;
    long.retain(|one| one.median >= worst / RARE);
    let sentence = of_median(compared, &long).text(", compared with ");
    let shortest = ranking::shown(&compared.contenders[best.place], best.kind.0)?;
    Some(sentence.text(&format!("{shortest} for ")).names(&[best.place]))
}

/// A median hides what happens in a minority of the runs.
fn rare<'a>(compared: &'a Compared, all: &[Outages]) -> Option<Sentence<'a>> {
    let best = all
        .iter()
        .min_by_key(|one| one.longest())
        .filter(|one| one.has_ended(compared, one.longest()))?;
    let limit = |one: &Outages| one.least.max(best.longest().saturating_mul(RARE));
    let long: Vec<&Outages> = all.iter().filter(|one| one.longest() > limit(one)).collect();
    let longest = brief(Span(long.iter().map(|one| one.longest()).max()?));
    let runs = match long.as_slice() {
        [one] => {
            let runs = one.each.iter().filter(|outage| **outage > limit(one)).count();
            of_runs(runs as u64, one.each.len() as u64)
        }
        _ => "some runs".to_owned(),
    };
    let who: Vec<usize> = long.iter().map(|one| one.place).collect();
    let words = format!("have {} up to {longest} in {runs}", best.kind.1);
    let best_case = format!(", compared with at most {} for ", brief(Span(best.longest())));
    Some(
        Sentence::new(compared)
            .clause(&who, &words, best.kind.0)
            .text(&best_case)
            .names(&[best.place]),
    )
}

/// That no contender serves for a third of the time with faults.
fn common<'a>(compared: &'a Compared, all: &[Outages]) -> Option<Sentence<'a>> {
    let is_long = |one: &Outages| {
        one.median >= one.least.max(compared.contenders[one.place].summary.duration.0 / 3)
    };
    (!all.is_empty() && all.iter().all(is_long)).then(|| of_median(compared, &Vec::from_iter(all)))
}

fn of_median<'a>(compared: &'a Compared, long: &[&Outages]) -> Sentence<'a> {
    let shown = |one: Option<&&Outages>| {
        one.and_then(|one| ranking::shown(&compared.contenders[one.place], one.kind.0))
    };
    let from = shown(long.iter().min_by_key(|one| one.median)).unwrap_or_default();
    let to = shown(long.iter().max_by_key(|one| one.median)).unwrap_or_default();
    let length = if from == to { from } else { format!("{from} to {to}") };
    let who: Vec<usize> = long.iter().map(|one| one.place).collect();
    Sentence::new(compared).clause(
        &who,
        &format!("have {} {length}", long[0].kind.1),
        long[0].kind.0,
    )
}

//! Which differences matter most: harm, then useful work, then costs.

use super::differences::{Difference, follows};
use super::failures;
use crate::compared::{chosen, down_to, meaning, ranking};
use crate::meanings;
use results::CompactSort;
use results::compared::Compared;
use results::json::compared::State;
use results::measure::{Stake, Unit};
use std::cmp::Reverse;

/// A harm that concerns fewer thousandths of the time or of the operations counts like a cost.
const NOTICED: u64 = 20;
/// So does a difference of less than this factor in harm or useful work, in thousandths.
const LARGE: u64 = 1_250;
/// A cost that users do not notice needs this factor.
const HUGE: u64 = 2_000;

/// The smallest one is the most important.
type Rank = (Stake, Reverse<u64>);

/// The clear differences, the most important first. Of two that show the same, only one is listed.
pub(super) fn ranked(compared: &Compared) -> Vec<(Stake, Difference)> {
    if !chosen(compared).is_empty() {
        return Vec::new();
    }
    let measures = down_to(compared, Stake::Effort);
    let mut all = Vec::from_iter(measures.iter().filter_map(|one| Difference::of(compared, one)));
    // The advantages of a contender that does not work do not matter.
    let broken = [State::Broken, State::Missed, State::Unserved];
    let broken = broken.map(|state| failures::with(compared, state)).concat();
    all.retain(|one| !one.best.iter().all(|place| broken.contains(place)));
    let stake = |one: &Difference| meaning(compared, &one.measure).map(meanings::stake);
    all.retain(|one| stake(one) != Some(Stake::Effort) || one.size >= HUGE);
    // Clients that fail their writes have time for more reads. A part of the work counts only if the whole is alike.
    let whole = Vec::from_iter(
        all.iter().filter(|one| stake(one) == Some(Stake::Work)).map(|one| one.measure.clone()),
    );
    all.retain(|one| {
        stake(one) != Some(Stake::Work)
            || !whole.iter().any(|main| follows(compared, &one.measure, main))
    });
    let mut ranks = Vec::from_iter(all.iter().map(|one| rank(compared, one)));
    let mains = Vec::from_iter(
        all.iter().map(|one| all.iter().position(|main| explains(compared, main, one))),
    );
    for (place, main) in mains.iter().enumerate() {
        // Users declare measures, too, so a chain can be a circle.
        for main in std::iter::successors(*main, |main| mains[*main]).take(all.len()) {
            ranks[main] = ranks[main].min(ranks[place]);
        }
    }
    let kept = ranks.into_iter().zip(all).zip(mains).filter(|(_, main)| main.is_none());
    let mut kept = Vec::from_iter(kept.map(|(one, _)| one));
    kept.compact_sort_by_key(|(rank, one)| (*rank, one.measure.clone()));
    kept.into_iter().map(|((stake, _), one)| (stake, one)).collect()
}

/// Whether there are differences, but none that decides a choice.
pub(super) fn are_small(ranked: &[(Stake, Difference)]) -> bool {
    !ranked.is_empty()
        && ranked.iter().all(|(stake, one)| one.size < LARGE || *stake == Stake::Effort)
}

/// Whether one difference accounts for another: it has the same winner, and most of its size.
fn explains(compared: &Compared, main: &Difference, other: &Difference) -> bool {
    let is_minor = rank(compared, other).0 > Stake::Work;
    follows(compared, &other.measure, &main.measure)
        && main.best.iter().any(|place| other.best.contains(place))
        && (is_minor || main.gap.times.is_none() || main.size.saturating_mul(3) / 2 >= other.size)
}

fn rank(compared: &Compared, one: &Difference) -> Rank {
    let stake = meaning(compared, &one.measure).map_or(Stake::Neutral, meanings::stake);
    let (stake, size) = match (stake, reach(compared, one)) {
        (Stake::Harm, reach @ NOTICED..) if one.size >= LARGE => (stake, reach),
        // A huge factor between two tiny times decides nothing.
        (Stake::Harm, _) => (Stake::Cost, one.size.min(LARGE)),
        (Stake::Work, _) if one.size >= LARGE => (stake, one.size),
        (Stake::Cost, _) if is_seldom(compared, one) => (stake, one.size.min(LARGE)),
        (Stake::Effort, _) => (stake, one.size),
        // Losses have their own sentences, and a neutral measure is here only if its protocol puts it first.
        _ => (Stake::Cost, one.size),
    };
    (stake, Reverse(size))
}

/// Whether clients seldom pay a cost: a tail, or the only election of a run.
fn is_seldom(compared: &Compared, one: &Difference) -> bool {
    let median = |measure| ranking::median(&compared.contenders[one.gap.to], measure);
    one.measure.ends_with(".p99")
        || one.measure == "messages-per-election"
            && median("elections") == Some(1)
            && median("ok").is_some()
}

/// How many thousandths of the time, or of the operations, a difference concerns.
fn reach(compared: &Compared, one: &Difference) -> u64 {
    let both = [one.gap.to, one.gap.from].map(|place| &compared.contenders[place]);
    let [high, low] = ranking::deciding(both, &one.measure).unwrap_or_default();
    let whole = match meaning(compared, &one.measure).map(|it| it.measure.unit) {
        Some(Unit::Time) => both[0].summary.duration.0,
        Some(Unit::Ratio) => 1_000,
        _ => ranking::median(both[0], "operations").unwrap_or(0),
    };
    (u128::from(high.abs_diff(low)) * 1_000 / u128::from(whole.max(1))).min(1_000) as u64
}

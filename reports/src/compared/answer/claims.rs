//! The few claims that answer "which one do I take?". Failed checks come before costs.

use super::wording::{self, ALIKE, Wording, multiple};
use crate::compared::{main_value, ranking};
use crate::verdict::standing;
use crate::words::{count, counted, cut};
use results::compared::{Compared, own_measures};
use results::json::compared::{Ranking, Standing, State};
use results::measure::{Better, Headline};

/// A difference of at least this factor comes before smaller ones.
const LARGE: f64 = 1.25;
/// The answer is chosen from this many measures.
const MEASURES: usize = 4;
const LATENCY: &str = "latency.p50";

#[derive(Clone, Default, PartialEq)]
pub(super) struct Claim {
    /// The contenders that it is about, whether it speaks for them, and whether it is true of no others.
    pub who: Vec<usize>,
    pub is_good: bool,
    pub is_only: bool,
    /// What they do, with the verb first and in the plural.
    pub words: String,
    /// See `Phrase::basis`.
    pub basis: String,
    /// For a claim with a factor: those that they are compared with. Empty if these are all others.
    pub than: Option<Vec<usize>>,
}

/// The most important claims first.
pub(super) fn all(compared: &Compared) -> Vec<Claim> {
    let checks = Checks(compared.contenders.iter().map(|one| standing(&one.summary)).collect());
    let mut claims = checks.harm(compared).unwrap_or_else(|| checks.survival(compared));
    let (wordings, mut broken) = (
        wording::measures(compared),
        checks.with(&[State::Broken, State::Missed, State::Unserved]),
    );
    if !checks.with(&[State::Passed]).is_empty() {
        let untested = checks.with(&[State::NotJudged]);
        broken.extend(&untested);
        claims.push(of_checks(untested, false, "have promises that no run put to the test"));
    }
    let differing = differing(compared, &wordings);
    if !broken.is_empty() {
        // The advantages of a protocol that does not work do not matter.
        claims.push(of_checks(checks.with(&[State::Passed]), true, "pass all checks"));
        let best = differing.iter().map(Differing::best);
        claims.extend(best.filter(|claim| !claim.who.iter().any(|place| broken.contains(place))));
    } else if let Some([(small, _), .., (large, _)]) = wording::sizes(compared).as_deref() {
        claims.extend(sweep(compared, [*small, *large], &differing));
    } else {
        claims.extend(choice(&differing));
    }
    claims.retain(|claim| !claim.who.is_empty());
    claims
}

fn of_checks(who: Vec<usize>, is_good: bool, words: &str) -> Claim {
    Claim { who, is_good, words: words.to_owned(), basis: "checks".to_owned(), ..Claim::default() }
}

/// Whether the scenario expects a difference in this measure.
fn is_expected(compared: &Compared, measure: &str) -> bool {
    compared.expected.iter().any(|one| one.text.split([' ', ':']).next() == Some(measure))
}

struct Checks(Vec<Standing>);

impl Checks {
    fn with(&self, states: &[State]) -> Vec<usize> {
        (0..self.0.len()).filter(|place| states.contains(&self.0[*place].state)).collect()
    }

    /// Who causes a harm that a protocol has declared, and who prevents it.
    fn harm(&self, compared: &Compared) -> Option<Vec<Claim>> {
        let own = own_measures(&compared.contenders);
        own.iter().filter(|_| self.with(&[State::Broken, State::Missed]).is_empty()).find_map(
            |own| {
                let Some(Headline::Harm { noun, property }) = &own.headline else { return None };
                let (mut harmful, mut safe) = (Vec::new(), Vec::new());
                for (place, one) in compared.contenders.iter().enumerate() {
                    let tally =
                        one.summary.properties.iter().find(|tally| tally.property == *property)?;
                    if tally.broken + tally.unpromised > 0 {
                        harmful.push(place);
                    } else if tally.held > 0 {
                        safe.push(place);
                    }
                }
                let differ = !harmful.is_empty() && !safe.is_empty();
                differ.then(|| {
                    vec![
                        of_checks(harmful, false, &format!("let {noun} through")),
                        of_checks(safe, true, "stop them"),
                    ]
                })
            },
        )
    }

    /// Who broke a promise, failed a check or never served again.
    fn survival(&self, compared: &Compared) -> Vec<Claim> {
        let broken = self.with(&[State::Broken]);
        if let [first, others @ ..] = broken.as_slice() {
            let seeds = counted(compared.contenders[*first].summary.seeds.run, "seed");
            let on = format!(" on {} of {seeds}", count(self.0[*first].seeds));
            let words = format!("break a promise{}", if others.is_empty() { &on } else { "" });
            return vec![of_checks(broken, false, &words)];
        }
        let missed = self.with(&[State::Missed]);
        if !missed.is_empty() {
            return vec![of_checks(missed, false, "fail a requirement of the scenario")];
        }
        let (failed, passed) = (self.with(&[State::Failed]), self.with(&[State::Passed]));
        if failed.is_empty() {
            let unserved = self.with(&[State::Unserved]);
            return vec![of_checks(unserved, false, "do not serve again after the faults")];
        }
        let only =
            |words: &str| vec![Claim { is_only: true, ..of_checks(passed.clone(), true, words) }];
        let is_split =
            !passed.is_empty() && self.with(&[State::Unknown, State::NotJudged]).is_empty();
        let fails =
            |place: &usize, name: &str| self.0[*place].properties.iter().any(|one| one == name);
        if is_split
            && is_trade_off(compared)
            && failed.iter().all(|place| fails(place, "linearizable"))
        {
            return only("stay linearizable");
        }
        // What a protocol never promises can also fail without the faults.
        let mut tallies =
            failed.iter().flat_map(|place| &compared.contenders[*place].summary.properties);
        let needs_faults = tallies.all(|one| one.unpromised == 0 || !one.is_never_promised);
        if is_split && needs_faults && passed.len() <= failed.len() {
            return only(
                &wording::faults(compared)
                    .map_or("pass all checks".to_owned(), |all| format!("survive {all}")),
            );
        }
        let mut shared = self.0[failed[0]].properties.clone();
        shared.retain(|name| failed.iter().all(|place| fails(place, name)));
        let words = match shared.as_slice() {
            [] => "fail different checks".to_owned(),
            [name] => format!("fail the check {}", cut(name, 40)),
            [name, others @ ..] => {
                format!(
                    "fail {} and {}",
                    cut(name, 40),
                    counted(others.len() as u64, "other check")
                )
            }
        };
        // What all of them fail must not hide what only some of them fail.
        let mut own: Vec<Claim> = Vec::new();
        for place in &failed {
            let name = self.0[*place].properties.iter().find(|name| !shared.contains(name));
            let is_named = own.iter().any(|claim| claim.who.contains(place));
            own.extend(name.filter(|_| !is_named).map(|name| {
                let who = failed.iter().copied().filter(|place| fails(place, name)).collect();
                let too = if shared.is_empty() { "" } else { ", too" };
                of_checks(who, false, &format!("fail {}{too}", cut(name, 40)))
            }));
        }
        if !shared.is_empty() || own.len() > super::SENTENCES {
            own.insert(0, of_checks(failed, false, &words));
        }
        own
    }
}

/// Where such a measure is compared, failing a check that is not promised can be a choice.
fn is_trade_off(compared: &Compared) -> bool {
    own_measures(&compared.contenders).iter().any(|own| {
        matches!(own.headline, Some(Headline::TradeOff | Headline::Harm { .. }))
            && is_expected(compared, &main_value(own))
    })
}

/// A measure with a clear difference.
struct Differing<'a> {
    wording: &'a Wording,
    ranking: Ranking,
    is_more_better: bool,
}

/// The measures that decide, the most important first. Small differences count only if there are few others.
fn differing<'a>(compared: &Compared, wordings: &'a [Wording]) -> Vec<Differing<'a>> {
    let rank = |wording: &'a Wording| Differing {
        wording,
        ranking: ranking::of_all(compared, &wording.measure),
        is_more_better: ranking::better(compared, &wording.measure) == Some(Better::More),
    };
    let mut all: Vec<Differing<'a>> =
        wordings.iter().map(rank).filter(|one| one.ranking.apart.is_some()).collect();
    for (lesser, main) in ALIKE {
        if all.iter().any(|one| one.wording.measure == main) {
            all.retain(|one| one.wording.measure != lesser);
        }
    }
    let is_small = |one: &Differing<'_>| {
        one.factor().is_some_and(|times| times < LARGE)
            && !is_expected(compared, &one.wording.measure)
    };
    while all.len() > MEASURES {
        all.remove(all.iter().rposition(is_small).unwrap_or(all.len() - 1));
    }
    all
}

impl Differing<'_> {
    fn factor(&self) -> Option<f64> {
        self.ranking.apart?.times.map(|times| if self.is_more_better { 1.0 / times } else { times })
    }

    fn best(&self) -> Claim {
        let Wording { measure, most, more, .. } = self.wording;
        let words = if self.ranking.among > 2 { most } else { more }.clone();
        Claim {
            who: self.ranking.best.clone(),
            is_good: true,
            words,
            basis: measure.clone(),
            ..Claim::default()
        }
    }

    /// `send 5.5 times as many messages`; without a factor, the advantage of the best.
    fn times(&self) -> Claim {
        let Some(times) = self.factor() else { return self.best() };
        let Ranking { best, worst, among, .. } = self.ranking.clone();
        let are_all = best.len() + worst.len() == among;
        let (who, than) = if self.is_more_better { (best, worst) } else { (worst, best) };
        let words = self.wording.times.replace("{n}", &multiple(times));
        let than = Some(if are_all { Vec::new() } else { than });
        Claim { who, is_good: self.is_more_better, words, than, ..self.best() }
    }
}

/// The advantage of the best in the most important measure, what the others cost, and the other side of the first.
fn choice(differing: &[Differing<'_>]) -> Vec<Claim> {
    let Some((first, rest)) = differing.split_first() else { return Vec::new() };
    let (best, costs): (Claim, Vec<Claim>) =
        (first.best(), rest.iter().map(Differing::times).collect());
    let second = costs.iter().find(|claim| claim.than.is_some() || claim.who == best.who);
    let is_against =
        |claim: &Claim| !claim.is_good && claim.who.iter().all(|place| best.who.contains(place));
    let third = costs.iter().find(|claim| Some(*claim) != second && is_against(claim));
    [Some(&best), second, third].into_iter().flatten().cloned().collect()
}

/// What the largest of many sizes costs, compared with the smallest.
fn sweep(
    compared: &Compared,
    [small, large]: [usize; 2],
    differing: &[Differing<'_>],
) -> Vec<Claim> {
    let rank = |measure: &str| ranking::of(compared, measure, &[small, large]);
    let ends =
        differing.iter().map(|one| Differing { ranking: rank(&one.wording.measure), ..*one });
    let claims =
        ends.map(|one| if one.ranking.worst == [large] { one.times() } else { one.best() });
    let mut claims: Vec<Claim> = claims.filter(|claim| claim.who == [large]).take(2).collect();
    if claims.is_empty() {
        return choice(differing);
    }
    if let Ranking { among: 2, apart: None, .. } = rank(LATENCY) {
        let (words, basis) = ("answer about as fast".to_owned(), LATENCY.to_owned());
        claims
            .insert(0, Claim { who: vec![large], is_good: true, words, basis, ..Claim::default() });
    }
    claims[0].than = Some(vec![small]);
    claims
}

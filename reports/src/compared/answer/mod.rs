//! The answer of a comparison in a few sentences, for all formats. It leads with what would change a decision:
//!
//! 1. `failures`: broken promises, lost data and other failed checks,
//! 2. `guarantees`: the faults that only some of the protocols survive,
//! 3. `outage`: a long time without service,
//! 4. `priority`: the largest other harm,
//! 5. `differences`: the measures that the scenario is about,
//! 6. `priority` again: further harm, useful work and costs.

mod differences;
mod failures;
mod guarantees;
mod outage;
mod priority;
mod sentence;
mod values;
mod wording;

use super::{completed, ranking, shown, subject};
use crate::words::{count, counted};
use results::compared::Compared;
use results::compared::median::FEWEST;
use results::json::compared::Phrase;
use results::measure::Stake;
use sentence::Sentence;

/// Measures fill the answer up to this number of sentences.
const SENTENCES: usize = 3;

/// The answer as plain text.
pub(super) fn text(compared: &Compared) -> String {
    phrases(compared).into_iter().map(|phrase| phrase.text).collect()
}

/// The measures that the answer names, in its order.
pub(super) fn measures(compared: &Compared) -> Vec<String> {
    let phrases = phrases(compared);
    let bases = phrases.iter().filter_map(|phrase| phrase.basis.as_deref());
    subject::once(bases.filter(|basis| !["checks", "alike"].contains(basis)))
}

/// The answer, with what each part refers to.
pub(super) fn phrases(compared: &Compared) -> Vec<Phrase> {
    let (done, wanted) = (completed(compared), compared.seeds.1 - compared.seeds.0);
    let mut all = Vec::new();
    if done < wanted {
        let text = format!("Interrupted after {} of {}", count(done), counted(wanted, "seed"));
        all.push(Sentence::new(compared).text(&text));
    }
    match compared.contenders.as_slice() {
        [] => {}
        _ if done == 0 && wanted > 0 => {}
        [only] => {
            let verdict = format!(": {}", crate::verdict::headline(&only.summary));
            all.push(Sentence::new(compared).names(&[0]).text(&verdict));
        }
        _ => all.extend(sentences(compared)),
    }
    sentence::joined(all)
}

fn sentences(compared: &Compared) -> Vec<Sentence<'_>> {
    let mut all = failures::sentences(compared);
    let failed = all.len();
    all.extend(outage::sentences(compared));
    all.extend(outage::blocking(compared).filter(|_| super::chosen(compared).is_empty()));
    let (ranked, about) = (priority::ranked(compared), subject::measures(compared));
    if let Some((Stake::Harm, worst)) = ranked.first().filter(|_| all.is_empty())
        && about.first().is_none_or(|one| ranking::name(one) != ranking::name(&worst.measure))
    {
        all.push(worst.sentence(compared));
    }
    let kept = failures::kept(compared);
    let room = SENTENCES.saturating_sub(all.len()).max(1);
    let subjects = differences::subjects(compared, &all, room);
    let is_about_checks = subjects.is_empty();
    all.extend(kept);
    all.extend(subjects);
    if all.is_empty() && are_protocols(compared) && priority::are_small(&ranked) {
        let everyone = Vec::from_iter(0..compared.contenders.len());
        all.push(Sentence::new(compared).names(&everyone).text(" differ little in these runs"));
    }
    for (stake, one) in &ranked {
        let has_room = all.len() < if *stake == Stake::Effort { 1 } else { SENTENCES };
        if has_room && !differences::is_said(compared, &all, &one.measure) {
            all.push(one.sentence(compared));
        }
    }
    for measure in super::chosen(compared).iter().filter(|one| !about.contains(one)) {
        all.push(
            Sentence::new(compared)
                .text(&format!("These runs have no value of {measure} to compare")),
        );
    }
    let is_alike = all.is_empty();
    all.extend(failures::background(compared));
    all.extend(failures::open(compared));
    let seeds = completed(compared);
    if seeds < FEWEST as u64 {
        let verb = if seeds == 1 { "is" } else { "are" };
        let text = format!("{} {verb} too few to compare the measures", counted(seeds, "seed"));
        all.push(Sentence::new(compared).text(&format!("{text}; run at least {FEWEST}")));
    } else if is_alike {
        all.insert(0, alike(compared));
    }
    if is_about_checks && subject::properties(compared).is_empty() {
        all.extend(failures::none(compared).map(|one| one.text(&tried(compared))));
    }
    let summaries = Vec::from_iter(compared.contenders.iter().map(|one| &one.summary));
    if let Some(open) = crate::verdict::open_requirements(&summaries) {
        all.push(Sentence::new(compared).text(&open));
    }
    if let Some(open) = crate::verdict::withheld_in_any(&summaries) {
        all.push(Sentence::new(compared).text(&open));
    }
    guarantees::add_timeouts(compared, &mut all);
    // The measures that the user has asked for come first.
    let failed = if super::chosen(compared).is_empty() { failed } else { all.len() };
    for (place, one) in guarantees::sentences(compared).into_iter().enumerate() {
        all.insert(failed + place, one);
    }
    all
}

/// Whether the contenders are more than variants of one protocol.
fn are_protocols(compared: &Compared) -> bool {
    compared.contenders.windows(2).any(|two| two[0].summary.protocol != two[1].summary.protocol)
}

/// Protocols that pass the checks here may differ under other faults.
fn tried(compared: &Compared) -> String {
    let fired = compared.contenders.iter().flat_map(|one| &one.summary.fired);
    let kinds = subject::once(fired.map(|one| one.kind.name()));
    match kinds.len() {
        _ if !are_protocols(compared) => String::new(),
        0 => " without faults".to_owned(),
        _ => format!(" under the faults of this scenario ({})", crate::verdict::listed(&kinds)),
    }
}

/// For contenders that have no difference that the other sentences can name.
fn alike(compared: &Compared) -> Sentence<'_> {
    let mut measures = shown(compared).into_iter();
    match measures.find(|measure| ranking::of_all(compared, measure).apart.is_some()) {
        Some(measure) => values::values(compared, &measure),
        None => {
            let all: Vec<usize> = (0..compared.contenders.len()).collect();
            Sentence::new(compared).names(&all).text(" ").link("do not differ clearly", "alike")
        }
    }
}

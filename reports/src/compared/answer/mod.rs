//! The answer of a comparison in one or two sentences, for the terminal and the page.

mod claims;
mod wording;

use crate::words::{count, counted};
use claims::Claim;
use results::compared::Compared;
use results::compared::median::FEWEST;
use results::json::compared::Phrase;

/// At most this many claims make the answer, in at most this many sentences.
const CLAIMS: usize = 3;
const SENTENCES: usize = 2;
/// At most this many names are listed.
const NAMED: usize = 5;

/// The answer as plain text.
pub(super) fn text(compared: &Compared) -> String {
    phrases(compared).into_iter().map(|phrase| phrase.text).collect()
}

/// The answer, with what each part refers to.
pub(super) fn phrases(compared: &Compared) -> Vec<Phrase> {
    let mut answer = Answer { compared, phrases: Vec::new() };
    let (done, wanted) = (super::completed(compared), compared.seeds.1 - compared.seeds.0);
    if done < wanted {
        answer.add(&format!("Interrupted after {} of {}.", count(done), counted(wanted, "seed")));
    }
    if done == 0 && wanted > 0 {
        return answer.phrases;
    }
    let sentences = by_sentence(claims::all(compared));
    for claims in &sentences {
        answer.space();
        answer.sentence(claims);
    }
    if sentences.is_empty() {
        answer.space();
        answer.no_difference();
    }
    answer.phrases
}

/// Brings claims about the same contenders together, and leaves out what would make the answer long.
fn by_sentence(claims: Vec<Claim>) -> Vec<Vec<Claim>> {
    let mut sentences: Vec<Vec<Claim>> = Vec::new();
    for claim in claims {
        match sentences.iter().position(|known| known[0].who == claim.who) {
            _ if sentences.iter().flatten().count() == CLAIMS => break,
            Some(same) => sentences[same].push(claim),
            None if sentences.len() < SENTENCES => sentences.push(vec![claim]),
            None => {}
        }
    }
    sentences
}

struct Answer<'a> {
    compared: &'a Compared,
    phrases: Vec<Phrase>,
}

impl Answer<'_> {
    fn add(&mut self, text: &str) {
        if !text.is_empty() {
            self.phrases.push(Phrase { text: text.to_owned(), ..Phrase::default() });
        }
    }

    fn space(&mut self) {
        self.add(if self.phrases.is_empty() { "" } else { " " });
    }

    fn link(&mut self, text: &str, basis: &str) {
        self.phrases.push(Phrase {
            text: text.to_owned(),
            basis: Some(basis.to_owned()),
            contender: None,
        });
    }

    fn names(&mut self, places: &[usize]) {
        let shown = if places.len() > NAMED { &places[..NAMED - 1] } else { places };
        for (position, place) in shown.iter().enumerate() {
            match position {
                0 => {}
                last if last + 1 == places.len() => self.add(" and "),
                _ => self.add(", "),
            }
            let (text, _) = wording::name(self.compared, *place);
            self.phrases.push(Phrase { text, contender: Some(*place), basis: None });
        }
        if shown.len() < places.len() {
            self.add(&format!(" and {} others", count((places.len() - shown.len()) as u64)));
        }
    }

    fn sentence(&mut self, claims: &[Claim]) {
        let who = &claims[0].who;
        let is_plural = who.len() > 1 || wording::name(self.compared, who[0]).1;
        self.add(if claims.iter().any(|claim| claim.is_only) { "Only " } else { "" });
        self.names(who);
        for (place, claim) in claims.iter().enumerate() {
            let is_like =
                |other: Option<&Claim>| other.is_some_and(|other| other.is_good == claim.is_good);
            self.add(match place {
                0 => " ",
                _ if !is_like(claims.get(place - 1)) => ", but ",
                _ if is_like(claims.get(place + 1)) => ", ",
                _ => " and ",
            });
            let (verb, rest) = claim.words.split_once(' ').unwrap_or_default();
            self.add(&format!(
                "{} ",
                if is_plural { verb.to_owned() } else { wording::singular(verb) }
            ));
            self.link(rest, &claim.basis);
            if let Some(than) = claim.than.as_ref().filter(|than| !than.is_empty()) {
                self.add(if rest.contains(" as ") { " as " } else { " than " });
                self.names(than);
            }
        }
        self.add(".");
    }

    fn no_difference(&mut self) {
        let contenders = &self.compared.contenders;
        let all: Vec<usize> = (0..contenders.len()).collect();
        if let [only] = contenders.as_slice() {
            self.names(&all);
            return self.add(&format!(": {}.", crate::verdict::headline(&only.summary)));
        }
        let seeds = super::completed(self.compared);
        if seeds < FEWEST as u64 {
            self.add(&format!(
                "{} {} too few to compare ",
                counted(seeds, "seed"),
                if seeds == 1 { "is" } else { "are" }
            ));
            self.names(&all);
            return self.add(&format!(". Run at least {FEWEST}."));
        }
        self.names(&all);
        let mut own = super::shown(self.compared).into_iter();
        match own.find(|measure| super::ranking::of_all(self.compared, measure).apart.is_some()) {
            Some(measure) => {
                self.add(" differ clearly in ");
                self.link(&measure, &measure);
            }
            None => {
                self.add(" ");
                self.link("do not differ clearly", "alike");
            }
        }
        self.add(".");
    }
}

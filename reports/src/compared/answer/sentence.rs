//! A sentence of the answer, in parts that refer to contenders and measures.

use super::wording;
use crate::words::count;
use results::compared::Compared;
use results::json::compared::Phrase;

/// At most this many names are listed.
const NAMED: usize = 5;

/// A sentence without its full stop.
pub(super) struct Sentence<'a> {
    compared: &'a Compared,
    phrases: Vec<Phrase>,
}

impl<'a> Sentence<'a> {
    pub fn new(compared: &'a Compared) -> Self {
        Sentence { compared, phrases: Vec::new() }
    }

    pub fn text(mut self, text: &str) -> Self {
        if !text.is_empty() {
            self.phrases.push(Phrase { text: text.to_owned(), ..Phrase::default() });
        }
        self
    }

    /// Words with what supports them; see `Phrase::basis`.
    pub fn link(mut self, text: &str, basis: &str) -> Self {
        let (text, basis) = (text.to_owned(), Some(basis.to_owned()));
        self.phrases.push(Phrase { text, basis, contender: None });
        self
    }

    /// `a, b and c`.
    pub fn names(mut self, places: &[usize]) -> Self {
        let shown = if places.len() > NAMED { &places[..NAMED - 1] } else { places };
        for (position, place) in shown.iter().enumerate() {
            self = self.text(separator(position, places.len()));
            let (text, _) = wording::name(self.compared, *place);
            self.phrases.push(Phrase { text, contender: Some(*place), basis: None });
        }
        match places.len() - shown.len() {
            0 => self,
            others => self.text(&format!(" and {} others", count(others as u64))),
        }
    }

    /// Names these contenders, or writes `both` or `all 5` if they are all.
    pub fn group(self, places: &[usize]) -> Self {
        let (both, all) = if self.phrases.is_empty() { ("Both", "All") } else { ("both", "all") };
        match places.len() {
            some if some < self.compared.contenders.len() => self.names(places),
            2 => self.text(both),
            many => self.text(&format!("{all} {}", count(many as u64))),
        }
    }

    /// What these contenders do. The words start with a verb in the plural. An empty `basis` leaves them plain.
    pub fn does(self, who: &[usize], words: &str, basis: &str) -> Self {
        let is_plural = who.len() > 1 || wording::name(self.compared, who[0]).1;
        let (verb, rest) = words.split_once(' ').unwrap_or_default();
        let verb = if is_plural { verb.to_owned() } else { wording::singular(verb) };
        let sentence = self.text(&format!("{verb} "));
        if basis.is_empty() { sentence.text(rest) } else { sentence.link(rest, basis) }
    }

    /// The contenders, and what they do.
    pub fn clause(self, who: &[usize], words: &str, basis: &str) -> Self {
        self.group(who).text(" ").does(who, words, basis)
    }

    /// The measures and checks that support it.
    pub fn bases(&self) -> impl Iterator<Item = &str> {
        self.phrases.iter().filter_map(|phrase| phrase.basis.as_deref())
    }
}

/// What stands before the item at this position in a list.
pub(super) fn separator(position: usize, items: usize) -> &'static str {
    match position {
        0 => "",
        last if last + 1 == items => " and ",
        _ => ", ",
    }
}

/// The parts of all sentences, with their full stops.
pub(super) fn joined(sentences: Vec<Sentence<'_>>) -> Vec<Phrase> {
    let last = sentences.len().saturating_sub(1);
    let ended = sentences.into_iter().enumerate();
    ended
        .flat_map(|(place, one)| one.text(if place == last { "." } else { ". " }).phrases)
        .collect()
}

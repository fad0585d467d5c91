//! Every text once, as a template and its numbers.
//!
//! Most texts of a run differ only in their numbers: terms, indices, times. So the page has each template once, and for
//! each text the differences from the numbers of the previous text with that template. Most of them are 0 or 1, and
//! compress very well.

use rustc_hash::FxHashMap;
use serde::Serialize;

/// Stands for a number in a template.
const NUMBER: char = '\u{1}';
/// Longer numbers stay in the template: JavaScript represents integers exactly only up to 2^53.
const DIGITS: usize = 15;

/// A text that was used more often than this is stored by its place. Most texts are used a few times within a short
/// time; some, such as the names of timers, are used all the time.
const OFTEN: u32 = 12;

/// The texts of a page, in the order of their first use.
#[derive(Default, Serialize)]
pub(super) struct Texts {
    templates: Vec<String>,
    template: Vec<usize>,
    numbers: Vec<i64>,
    /// The index of each text, and how often it was used again.
    #[serde(skip)]
    known: FxHashMap<String, (usize, u32)>,
    #[serde(skip)]
    shapes: FxHashMap<String, usize>,
    /// The numbers of the last text of each template.
    #[serde(skip)]
    last: Vec<Vec<i64>>,
}

impl Texts {
    /// The code of a text in a column: 1 for a new text, and k + 1 for the k-th last new text. Frequent texts have
    /// their index among all texts instead: -1, -2 and so on. 0 means no text.
    pub(crate) fn code(&mut self, text: &str) -> i64 {
        if let Some((index, uses)) = self.known.get_mut(text) {
            *uses += 1;
            let back = self.template.len() - *index;
            return if *uses > OFTEN { !(*index as i64) } else { back as i64 + 1 };
        }
        self.known.insert(text.to_owned(), (self.template.len(), 0));
        let (shape, numbers) = take_apart(text);
        let shape = *self.shapes.entry(shape).or_insert_with_key(|shape| {
            self.templates.push(shape.clone());
            self.last.push(vec![0; numbers.len()]);
            self.templates.len() - 1
        });
        self.template.push(shape);
        for (last, number) in self.last[shape].iter_mut().zip(numbers) {
            self.numbers.push(number - std::mem::replace(last, number));
        }
        1
    }
}

/// Splits a text into its template and its numbers. In the template, a placeholder stands for each number.
fn take_apart(text: &str) -> (String, Vec<i64>) {
    let mut shape = String::with_capacity(text.len());
    let mut numbers = Vec::new();
    let mut rest = text;
    let mut before = ' ';

    while let Some(next) = rest.chars().next() {
        // Take out a number that starts here. Leading zeros would be lost, and digits after a letter belong to a name.
        let digits = rest.bytes().take(DIGITS + 1).take_while(u8::is_ascii_digit).count();
        let is_in_name = before.is_alphanumeric();
        let has_leading_zero = next == '0' && digits != 1;
        let is_number = (1..=DIGITS).contains(&digits) && !has_leading_zero && !is_in_name;
        if is_number && let Ok(number) = rest[..digits].parse::<i64>() {
            shape.push(NUMBER);
            numbers.push(number);
            rest = &rest[digits..];
            before = '0';
            continue;
        }

        // Copy any other character, but replace the placeholder itself.
        shape.push(if next == NUMBER { char::REPLACEMENT_CHARACTER } else { next });
        rest = &rest[next.len_utf8()..];

        // Treat a leading zero like a space, so that a number can start behind it.
        before = if next == '0' && !is_in_name { ' ' } else { next };
    }
    (shape, numbers)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(text: &str) -> (String, Vec<i64>) {
        let (shape, numbers) = take_apart(text);
        (shape.replace(NUMBER, "#"), numbers)
    }

    #[test]
    fn numbers_are_told_from_names_and_kept_exactly() {
        assert_eq!(told("term 12, log 3..40"), ("term #, log #..#".into(), vec![12, 3, 40]));
        assert_eq!(told("n1 to c23#4"), ("n1 to c23##".into(), vec![4]));
        assert_eq!(told("in 206.062969ms"), ("in #.0#ms".into(), vec![206, 62_969]));
        assert_eq!(told("0 and 007"), ("# and 00#".into(), vec![0, 7]));
        assert_eq!(told("1234567890123456"), ("1234567890123456".into(), vec![]));
        assert_eq!(told("3f2a"), ("#f2a".into(), vec![3]));
        assert_eq!(told("a\u{1}b"), ("a\u{fffd}b".into(), vec![]));
    }

    #[test]
    fn a_text_is_told_by_what_is_new_in_it() {
        let mut texts = Texts::default();
        let codes = ["at 5", "at 7", "at 5", "on", "at 7", "at 7"].map(|text| texts.code(text));
        assert_eq!(codes, [1, 1, 3, 1, 3, 3]);
        assert_eq!(texts.templates, ["at \u{1}", "on"]);
        assert_eq!(texts.template, [0, 0, 1]);
        assert_eq!(texts.numbers, [5, 2]);
    }
}

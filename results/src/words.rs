//! Numbers and lists in the form that people write them.

use std::fmt::{Debug, Write};

/// A number with separated thousands: `98,214`.
pub fn count(n: u64) -> String {
    let digits = n.to_string();
    let mut text = String::with_capacity(digits.len() * 4 / 3);
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Things joined as in a sentence: `n1`, `n1 and n2`, `n1, n2 and n3`.
pub fn join(things: &[String]) -> String {
    joined_by(things, "and")
}

/// Alternatives joined as in a sentence: `3, 5 or 7`.
pub fn either(things: &[String]) -> String {
    joined_by(things, "or")
}

fn joined_by(things: &[String], word: &str) -> String {
    match things {
        [] => String::new(),
        [one] => one.clone(),
        [max @ .., last] => format!("{} {word} {last}", max.join(", ")),
    }
}

/// The number of entries that [`newest`] shows.
const NEWEST: u64 = 5;

/// The newest entries of a long list, after the number of the others: `[95 more, 96, 97, 98, 99, 100]`. `from` returns
/// the entries from an index on, counted from 0. States of nodes show their logs like this, because writing out a whole
/// log after every step would take far longer than the run.
pub fn newest<T: Debug, I: Iterator<Item = T>>(length: u64, from: impl FnOnce(u64) -> I) -> String {
    let left_out = length.saturating_sub(NEWEST);
    let mut text = String::from("[");
    if left_out > 0 {
        let _ = write!(text, "{left_out} more, ");
    }
    for (index, entry) in from(left_out).enumerate() {
        let _ = write!(text, "{}{entry:?}", if index > 0 { ", " } else { "" });
    }
    text.push(']');
    text
}

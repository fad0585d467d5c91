//! Reads times, and orders calls and returns by them.

use crate::Error;
use crate::history::{History, NEVER};
use crate::syntax::Node;
use crate::value::Value;
use toml_datetime::{Datetime, Offset};

const SECOND: i64 = 1_000_000_000;

/// The units of time in nanoseconds. Plain numbers have the first unit in which all of them are whole nanoseconds
/// within 292 years. The unit does not change a verdict.
pub const UNITS: &[(&str, i64)] = &[("ns", 1), ("s", SECOND), ("ms", 1_000_000), ("us", 1_000)];

/// Converts the times of one file to nanoseconds.
#[derive(Clone, Copy, Default)]
pub(crate) struct Clock {
    unit: i64,
    is_guessed: bool,
    /// Whether a number did not fit the guessed unit.
    misfits: bool,
    has_numbers: bool,
    has_others: bool,
}

impl Clock {
    pub(crate) fn new(unit: Option<i64>) -> Clock {
        Clock { unit: unit.unwrap_or(1), is_guessed: unit.is_none(), ..Clock::default() }
    }

    /// The next guess, if this one was wrong.
    pub(crate) fn with_next_unit(self) -> Option<Clock> {
        let (_, unit) = UNITS.iter().skip_while(|(_, unit)| *unit != self.unit).nth(1)?;
        (self.misfits && self.is_guessed).then(|| Clock { unit: *unit, ..Clock::new(None) })
    }

    pub(crate) fn read(&mut self, node: Node<'_, '_>) -> Result<i64, Error> {
        let time = match node.int() {
            Some(number) => self.plain(number.checked_mul(self.unit)),
            None => self.of_text(node.text().trim()),
        };
        let help = match time {
            None => {
                "expected a number, or a string such as \"12.5ms\" or \"2025-01-31T12:00:00.5Z\""
            }
            Some(_) if self.is_guessed && self.has_numbers && self.has_others => {
                "some times have a unit and others have none; give the missing unit with --time-unit"
            }
            Some(time) => return Ok(time),
        };
        Err(Error::new(node.line(), format!("cannot use the time {}: {help}", Value::of(node))))
    }

    fn plain(&mut self, time: Option<i64>) -> Option<i64> {
        self.has_numbers = true;
        self.misfits |= time.is_none();
        time
    }

    fn of_text(&mut self, text: &str) -> Option<i64> {
        if let Ok(number) = text.parse::<f64>() {
            // Nanoseconds have no fraction, but larger numbers overflow in every other unit.
            let may_be_nanoseconds = !text.contains(['.', 'e', 'E']) || number.abs() > 9e15;
            let fits = !self.is_guessed || self.unit > 1 || may_be_nanoseconds;
            return self.plain(scaled(text, self.unit).filter(|_| fits));
        }
        self.has_others = true;
        let number = text.trim_end_matches(char::is_alphabetic);
        let name = text[number.len()..].replace(['µ', 'μ'], "u");
        match UNITS.iter().find(|(known, _)| *known == name) {
            Some((_, unit)) => scaled(number.trim_end(), *unit),
            None => date(text),
        }
    }
}

/// A decimal number times a unit. A float would lose the nanoseconds of a date.
fn scaled(number: &str, unit: i64) -> Option<i64> {
    let (digits, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let exponent = exponent.parse::<i32>().ok()?.checked_sub(fraction.len() as i32)?;
    let digits = [whole, fraction].concat().parse::<i128>().ok()?.checked_mul(unit.into())?;
    let power = 10i128.checked_pow(exponent.unsigned_abs())?;
    if exponent < 0 { digits / power } else { digits.checked_mul(power)? }.try_into().ok()
}

/// A time of RFC 3339, in nanoseconds since 1970. Without an offset, it is UTC.
fn date(text: &str) -> Option<i64> {
    // ISO 8601 also allows a comma, and offsets such as +0100 and +01.
    let mut text = text.replace(',', ".");
    match text.as_bytes() {
        [.., b'+' | b'-', _, _, b'0'..=b'9', _] => text.insert(text.len() - 2, ':'),
        [.., b'+' | b'-', _, _] => text.push_str(":00"),
        _ => {}
    }
    let Datetime { date, time, offset } = text.parse().ok()?;
    let date = date?;
    let time = time?;

    // In a year that starts in March, the leap day is the last one.
    let year = i64::from(date.year) - i64::from(date.month < 3);
    let day = (153 * ((i64::from(date.month) + 9) % 12) + 2) / 5 + i64::from(date.day);
    let days = year * 365 + year / 4 - year / 100 + year / 400 + day - 719_469;

    let east = if let Some(Offset::Custom { minutes }) = offset { minutes.into() } else { 0 };
    let minutes = (days * 24 + i64::from(time.hour)) * 60 + i64::from(time.minute) - east;
    let seconds: i64 = minutes * 60 + i64::from(time.second.unwrap_or(0));
    seconds.checked_mul(SECOND)?.checked_add(time.nanosecond.unwrap_or(0).into())
}

/// A stable sort that takes linear time if each item is near its place, as in most logs.
fn sort_by_time<T>(items: &mut [T], time: impl Fn(&T) -> i64) {
    let mut moves = 0;
    for at in 1..items.len() {
        let now = time(&items[at]);
        let later = items[..at].iter().rev().take_while(|other| time(other) > now).count();
        moves += later;
        if moves > 16 * items.len() {
            return items.sort_by_cached_key(time);
        }
        items[at - later..=at].rotate_right(1);
    }
}

/// Gives calls and returns their positions by time. At the same time, calls come first: the operations may have
/// overlapped.
pub(crate) fn order(history: &mut History) {
    // Sort the calls and the ends by their times. An operation has the time of its call, and then that of its end.
    let all = &mut history.operations;
    sort_by_time(all, |operation| operation.times[0]);
    let ended = all.iter().zip(0..).filter(|(operation, _)| operation.end != NEVER);
    let mut ends: Vec<(i64, usize)> =
        ended.map(|(operation, index)| (operation.times[1], index)).collect();
    sort_by_time(&mut ends, |(time, _)| *time);

    // Merge the two lists: before each end, number all calls up to its time.
    let mut called = 0;
    let mut position = 0;
    for (end_time, index) in ends {
        while called < all.len() && all[called].times[0] <= end_time {
            position += 1;
            all[called].call = position;
            called += 1;
        }
        position += 1;
        all[index].end = position;

        let last_called = called - 1;
        if last_called != index && all[last_called].times[0] == end_time {
            let note = "one operation ends exactly when another starts; they count as concurrent";
            history.notes.add(note, all[index].end_line);
        }
    }

    // Number the calls after the last end.
    for operation in &mut all[called..] {
        position += 1;
        operation.call = position;
    }

    // A fault takes the place of the next call.
    for fault in &mut history.faults {
        let next = all.partition_point(|operation| operation.times[0] < fault.time);
        fault.index = all.get(next).map_or(position, |operation| operation.call);
    }
}

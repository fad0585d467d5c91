//! Virtual time: instants, spans, ranges of spans, and probabilities. All are whole numbers.
//!
//! This module uses no floating-point numbers. The configuration is part of a run's digest, and the last bits of
//! floating-point functions differ between platforms. Each type is written and read in the form that scenario files
//! use, such as `"150ms..300ms"` or `"1%"`, without any loss.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::borrow::Cow;
use std::fmt;
use std::ops::{Add, AddAssign, Mul, Sub};
use std::str::FromStr;

/// An instant of virtual time: nanoseconds since the start of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Time(pub u64);

/// A length of virtual time in nanoseconds; at most one year.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Span(pub u64);

/// A fixed span, or a range from which a span is drawn uniformly each time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct SpanRange {
    /// The shortest span.
    pub from: Span,
    /// The longest span.
    pub to: Span,
}

/// A probability in parts per billion, from 0 to 1 000 000 000.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Chance(pub u32);

const BILLION: u32 = 1_000_000_000;
const SECOND: u64 = 1_000_000_000;
/// From this length on, people read times in days, hours and minutes.
const HOUR: u64 = 3_600 * SECOND;
const DAY: u64 = 24 * HOUR;
const UNITS: [(&str, u64); 7] = [
    ("d", 86_400_000_000_000),
    ("h", 3_600_000_000_000),
    ("m", 60_000_000_000),
    ("s", 1_000_000_000),
    ("ms", 1_000_000),
    ("us", 1_000),
    ("ns", 1),
];

/// A source of random spans. The simulator has one for each node, client and fault.
pub trait Draw {
    /// A span from `from` to `to`, both included.
    fn within(&mut self, from: Span, to: Span) -> Span;
}

impl<D: Draw + ?Sized> Draw for &mut D {
    #[inline]
    fn within(&mut self, from: Span, to: Span) -> Span {
        (**self).within(from, to)
    }
}

impl Time {
    /// The start of a run.
    pub const ZERO: Time = Time(0);
    /// Later than every event.
    pub const NEVER: Time = Time(u64::MAX);

    /// The span from `earlier` to this instant; zero if `earlier` is later.
    #[inline]
    pub fn since(self, earlier: Time) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }

    /// This instant in seconds with three decimals, for people: `5.393s`. After an hour, it has the three
    /// largest units: `2h5m30s`, `11d16h`.
    pub fn short(self) -> String {
        match self.0 {
            ..HOUR => format!("{}.{:03}s", self.0 / SECOND, self.0 / 1_000_000 % 1_000),
            HOUR..DAY => Span(self.0 - self.0 % SECOND).to_string(),
            _ => Span(self.0 - self.0 % (60 * SECOND)).to_string(),
        }
    }
}

/// A longer duration than a span can hold becomes the longest span.
impl From<std::time::Duration> for Span {
    fn from(duration: std::time::Duration) -> Span {
        Span(duration.as_nanos().try_into().unwrap_or(u64::MAX))
    }
}

impl Span {
    /// A span of length zero.
    pub const ZERO: Span = Span(0);
    /// The longest span in a scenario.
    pub const YEAR: Span = Span(365 * 86_400 * 1_000_000_000);

    /// `n` microseconds.
    pub const fn micros(n: u64) -> Span {
        Span(n * 1_000)
    }
    /// `n` milliseconds.
    pub const fn millis(n: u64) -> Span {
        Span(n * 1_000_000)
    }
    /// `n` seconds.
    pub const fn secs(n: u64) -> Span {
        Span(n * 1_000_000_000)
    }

    /// This span rounded up to tenths of a second, for limits that people read.
    pub const fn in_tenths(self) -> Span {
        Span(self.0.div_ceil(100_000_000).saturating_mul(100_000_000))
    }

    /// This span rounded to three digits, or to the next millisecond and the like for more.
    fn rounded(self) -> u64 {
        let unit = match self.0 {
            0..1_000 => 1,
            1_000..1_000_000 => 1_000,
            1_000_000..1_000_000_000 => 1_000_000,
            1_000_000_000..60_000_000_000 => 1_000_000_000,
            60_000_000_000..3_600_000_000_000 => 60_000_000_000,
            HOUR..DAY => HOUR,
            _ => return self.0.saturating_add(HOUR / 2) / HOUR * HOUR,
        };
        let step = match self.0 / unit {
            0..10 => (unit / 100).max(1),
            10..100 => (unit / 10).max(1),
            _ => unit,
        };
        (self.0.saturating_add(step / 2)) / step * step
    }

    /// This span with about three digits, for people: `6.1ms`, `341ms`, `1.94s`, `11d16h`.
    pub fn short(self) -> String {
        let ns = self.rounded();
        let (unit, scale) = match ns {
            0..1_000 => return format!("{ns}ns"),
            1_000..1_000_000 => ("us", 1_000),
            1_000_000..1_000_000_000 => ("ms", 1_000_000),
            1_000_000_000..60_000_000_000 => ("s", 1_000_000_000),
            60_000_000_000..3_600_000_000_000 => ("m", 60_000_000_000),
            HOUR..DAY => ("h", HOUR),
            _ => return Span(ns).to_string(),
        };

        let whole = ns / scale;
        let text = match whole {
            0..10 => format!("{whole}.{:02}", ns % scale * 100 / scale),
            10..100 => format!("{whole}.{}", ns % scale * 10 / scale),
            _ => whole.to_string(),
        };
        let text = if text.contains('.') {
            text.trim_end_matches('0').trim_end_matches('.')
        } else {
            text.as_str()
        };
        format!("{text}{unit}")
    }
}

impl Add<Span> for Time {
    type Output = Time;
    #[inline]
    fn add(self, span: Span) -> Time {
        Time(self.0.saturating_add(span.0))
    }
}
impl Sub<Time> for Time {
    type Output = Span;
    #[inline]
    fn sub(self, earlier: Time) -> Span {
        self.since(earlier)
    }
}
impl Add for Span {
    type Output = Span;
    #[inline]
    fn add(self, other: Span) -> Span {
        Span(self.0.saturating_add(other.0))
    }
}
impl AddAssign for Span {
    fn add_assign(&mut self, other: Span) {
        *self = *self + other;
    }
}
impl Sub for Span {
    type Output = Span;
    #[inline]
    fn sub(self, other: Span) -> Span {
        Span(self.0.saturating_sub(other.0))
    }
}
impl Mul<u64> for Span {
    type Output = Span;
    #[inline]
    fn mul(self, n: u64) -> Span {
        Span(self.0.saturating_mul(n))
    }
}

impl SpanRange {
    /// The range that contains only this span.
    pub const fn exactly(span: Span) -> SpanRange {
        SpanRange { from: span, to: span }
    }
    /// The range from `from` to `to`, in milliseconds.
    pub const fn millis(from: u64, to: u64) -> SpanRange {
        SpanRange { from: Span::millis(from), to: Span::millis(to) }
    }
    /// Draws a span from the range.
    #[inline]
    pub fn draw<D: Draw + ?Sized>(self, rng: &mut D) -> Span {
        rng.within(self.from, self.to)
    }
}

impl Chance {
    /// Probability 0.
    pub const NEVER: Chance = Chance(0);
    /// Probability 1.
    pub const ALWAYS: Chance = Chance(BILLION);
    /// `n` percent.
    pub const fn percent(n: u32) -> Chance {
        Chance(n * 10_000_000)
    }
}

impl fmt::Display for Span {
    /// The exact value: `150ms`, `1.5s`, `817.264us`, and from an hour on `1h30m`, `11d16h0.029s`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 < HOUR {
            return InOneUnit(self.0).fmt(f);
        }
        let mut rest = self.0;
        for (unit, scale) in &UNITS[..3] {
            if rest >= *scale {
                write!(f, "{}{unit}", rest / scale)?;
            }
            rest %= scale;
        }
        let part = format!("{}.{:09}", rest / SECOND, rest % SECOND);
        match rest {
            0 => Ok(()),
            _ => write!(f, "{}s", part.trim_end_matches('0').trim_end_matches('.')),
        }
    }
}

/// Nanoseconds as one exact number, in seconds or a smaller unit. Programs that read JSON rely on this form.
struct InOneUnit(u64);

impl fmt::Display for InOneUnit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 == 0 {
            return f.write_str("0s");
        }
        let (unit, scale) = match self.0 {
            n if n >= 1_000_000_000 => ("s", 1_000_000_000),
            n if n >= 1_000_000 => ("ms", 1_000_000),
            n if n >= 1_000 => ("us", 1_000),
            _ => ("ns", 1),
        };
        let whole = self.0 / scale;
        let part = self.0 % scale;
        if part == 0 {
            return write!(f, "{whole}{unit}");
        }
        let digits = scale.ilog10() as usize;
        let part = format!("{part:0digits$}");
        write!(f, "{whole}.{}{unit}", part.trim_end_matches('0'))
    }
}
impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&Span(self.0), f)
    }
}
impl fmt::Display for SpanRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.from == self.to {
            return self.from.fmt(f);
        }
        write!(f, "{}..{}", self.from, self.to)
    }
}
impl fmt::Display for Chance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whole = self.0 / 10_000_000;
        let part = self.0 % 10_000_000;
        if part == 0 {
            return write!(f, "{whole}%");
        }
        write!(f, "{whole}.{}%", format!("{part:07}").trim_end_matches('0'))
    }
}

impl FromStr for Span {
    type Err = String;
    /// Reads `"250ms"`, `"1.5s"` or `"1m30s"`. Errors suggest what to write instead.
    fn from_str(text: &str) -> Result<Span, String> {
        let mut rest = text.trim();
        if rest.is_empty() {
            return Err("an empty length of time; write it like \"250ms\" or \"1m30s\"".into());
        }

        let mut total = 0u128;
        while !rest.is_empty() {
            let (number, tail) = split_where(rest, |c| !c.is_ascii_digit() && c != '.');
            let (unit, tail) = split_where(tail, |c| c.is_ascii_digit());
            if number.is_empty() {
                return Err(format!(
                    "`{text}` is not a length of time; write it like \"250ms\" or \"1m30s\""
                ));
            }
            total += scaled(number, unit_of(text, number, unit.trim())?)?;
            if total > u128::from(Span::YEAR.0) {
                return Err(format!(
                    "`{text}` is more than a year, the longest that can be simulated"
                ));
            }
            rest = tail;
        }
        Ok(Span(total as u64))
    }
}

fn split_where(text: &str, stop: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(stop).unwrap_or(text.len()))
}

fn unit_of(text: &str, number: &str, unit: &str) -> Result<u64, String> {
    let unit = if unit == "µs" { "us" } else { unit };
    if let Some((_, scale)) = UNITS.iter().find(|(name, _)| *name == unit) {
        return Ok(*scale);
    }
    let meant = match unit {
        "" => return Err(format!("`{text}` has no unit; write \"{text}s\" or \"{text}ms\"")),
        "sec" | "secs" | "second" | "seconds" => "s",
        "min" | "mins" | "minute" | "minutes" => "m",
        "msec" | "millis" | "milliseconds" => "ms",
        _ => return Err(format!("`{unit}` is not a unit of time; use ns, us, ms, s, m, h or d")),
    };
    Err(format!("`{unit}` is not a unit of time; write \"{number}{meant}\""))
}

/// `number`, which may have a fraction, times `scale`, rounded down to a whole number.
fn scaled(number: &str, scale: u64) -> Result<u128, String> {
    let (whole, part) = number.split_once('.').unwrap_or((number, ""));
    let bad = || format!("`{number}` is not a number");
    if part.contains('.') || (whole.is_empty() && part.is_empty()) {
        return Err(bad());
    }
    if whole.len() > 19 || part.len() > 18 {
        return Err(format!("`{number}` has too many digits"));
    }
    let read = |digits: &str| match digits {
        "" => Ok(0),
        digits => digits.parse::<u128>().map_err(|_| bad()),
    };
    let scale = u128::from(scale);
    Ok(read(whole)? * scale + read(part)? * scale / 10u128.pow(part.len() as u32))
}

impl FromStr for Time {
    type Err = String;
    fn from_str(text: &str) -> Result<Time, String> {
        Span::from_str(text).map(|span| Time(span.0))
    }
}
impl FromStr for SpanRange {
    type Err = String;
    /// Reads `"5s"` or `"150ms..300ms"`.
    fn from_str(text: &str) -> Result<SpanRange, String> {
        let Some((from, to)) = text.split_once("..") else {
            return text.parse().map(SpanRange::exactly);
        };
        let from = from.trim();
        let to = to.trim_start_matches('=').trim();
        let range = SpanRange { from: from.parse()?, to: to.parse()? };
        if range.from > range.to {
            return Err(format!("`{text}` runs backwards; write \"{to}..{from}\""));
        }
        Ok(range)
    }
}
impl FromStr for Chance {
    type Err = String;
    /// Reads `"1%"` or `"0.01"`.
    fn from_str(text: &str) -> Result<Chance, String> {
        let parts = match text.trim().strip_suffix('%') {
            Some(percent) => scaled(percent.trim(), u64::from(BILLION / 100)),
            None => scaled(text.trim(), u64::from(BILLION)),
        };
        let not_one = || format!("`{text}` is not a probability; write 0.01 or \"1%\"");
        let parts = parts.map_err(|_| not_one())?;
        if parts > u128::from(BILLION) {
            return Err(format!(
                "a probability is between 0 and 1, not {text}; for a percentage write \"{text}%\""
            ));
        }
        Ok(Chance(parts as u32))
    }
}

/// How a type is read and written as text, and its JSON Schema.
macro_rules! as_text {
    ($type:ident, $plain:expr, $text:expr, $what:expr, $number:expr, $schema:tt) => {
        impl Serialize for $type {
            /// As text for people, and as numbers in binary formats.
            fn serialize<S: Serializer>(&self, s: S) -> Result<S::Ok, S::Error> {
                match s.is_human_readable() {
                    true => s.collect_str(&$text(self)),
                    false => $plain(self).serialize(s),
                }
            }
        }
        impl<'de> Deserialize<'de> for $type {
            fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
                struct Text;
                impl de::Visitor<'_> for Text {
                    type Value = $type;
                    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                        f.write_str($what)
                    }
                    fn visit_str<E: de::Error>(self, text: &str) -> Result<$type, E> {
                        text.parse().map_err(E::custom)
                    }
                    fn visit_i64<E: de::Error>(self, n: i64) -> Result<$type, E> {
                        let read: fn(String) -> Result<$type, String> = $number;
                        read(n.to_string()).map_err(E::custom)
                    }
                    fn visit_u64<E: de::Error>(self, n: u64) -> Result<$type, E> {
                        let read: fn(String) -> Result<$type, String> = $number;
                        read(n.to_string()).map_err(E::custom)
                    }
                    fn visit_f64<E: de::Error>(self, n: f64) -> Result<$type, E> {
                        let read: fn(String) -> Result<$type, String> = $number;
                        read(n.to_string()).map_err(E::custom)
                    }
                }
                d.deserialize_any(Text)
            }
        }
        impl JsonSchema for $type {
            fn schema_name() -> Cow<'static, str> {
                stringify!($type).into()
            }
            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!($schema)
            }
        }
    };
}

fn range_in_one_unit(range: &SpanRange) -> String {
    let from = InOneUnit(range.from.0);
    let to = InOneUnit(range.to.0);
    if range.from == range.to { from.to_string() } else { format!("{from}..{to}") }
}

fn needs_unit<T>(number: String) -> Result<T, String> {
    Err(format!("a length of time needs a unit; write \"{number}s\" or \"{number}ms\""))
}

as_text!(Time, |time: &Time| time.0, |time: &Time| InOneUnit(time.0),
    "a point in virtual time such as \"5s\"", needs_unit, {
    "type": "string", "title": "a point in virtual time",
    "pattern": r"^\s*(\d+(\.\d+)?(ns|us|µs|ms|s|m|h|d)\s*)+$", "examples": ["5s", "1m30s"]
});
as_text!(Span, |span: &Span| span.0, |span: &Span| InOneUnit(span.0),
    "a length of time such as \"5s\"", needs_unit, {
    "type": "string", "title": "a length of time",
    "pattern": r"^\s*(\d+(\.\d+)?(ns|us|µs|ms|s|m|h|d)\s*)+$", "examples": ["5s", "250ms", "1m30s"]
});
const RANGES: &str = "a length of time such as \"5s\", or a range such as \"150ms..300ms\"";

as_text!(SpanRange, |range: &SpanRange| (range.from, range.to), range_in_one_unit, RANGES, needs_unit, {
    "type": "string",
    "title": "a length of time, or a range from which one is chosen at random each time",
    "pattern": r"^\s*(\d+(\.\d+)?(ns|us|µs|ms|s|m|h|d)\s*)+(\.\.=?\s*(\d+(\.\d+)?(ns|us|µs|ms|s|m|h|d)\s*)+)?$",
    "examples": ["5s", "150ms..300ms"]
});
as_text!(Chance, |chance: &Chance| chance.0, Chance::to_string,
    "a probability such as 0.01 or \"1%\"", |number| number.parse(), {
    "title": "a probability",
    "anyOf": [
        { "type": "number", "minimum": 0, "maximum": 1 },
        { "type": "string", "pattern": r"^\s*\d+(\.\d+)?\s*%?$" }
    ],
    "examples": [0.01, "1%"]
});

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn written_spans_can_be_read_again() {
        for ns in [0, 1, 999, 1_000, 1_500, 1_000_000, 150_000_000, 5_393_817_264, Span::YEAR.0] {
            let text = Span(ns).to_string();
            assert_eq!(text.parse::<Span>(), Ok(Span(ns)), "{text}");
        }
        assert_eq!("1m30s".parse::<Span>(), Ok(Span::secs(90)));
        assert_eq!("1.5s".parse::<Span>(), Ok(Span::millis(1_500)));
    }

    #[test]
    fn long_times_have_days_and_hours() {
        let long = 1_008_000_029_000_000;
        assert_eq!([Time(long).short(), Span(long).short()], ["11d16h", "11d16h"]);
        assert_eq!(Time(2 * HOUR + 330 * SECOND + 7).short(), "2h5m30s");
        assert_eq!(Time(HOUR - 1).short(), "3599.999s");
        assert_eq!([Span(DAY - 1).short(), Span(HOUR * 3 / 2).short()], ["1d", "1.5h"]);
        for (ns, text) in
            [(long, "11d16h0.029s"), (HOUR + 10 * SECOND, "1h10s"), (DAY + 1, "1d0.000000001s")]
        {
            assert_eq!((Span(ns).to_string().as_str(), text.parse()), (text, Ok(Span(ns))));
        }
    }

    #[test]
    fn written_probabilities_can_be_read_again() {
        for parts in [0, 1, 10_000_000, 15_000_000, BILLION] {
            let text = Chance(parts).to_string();
            assert_eq!(text.parse::<Chance>(), Ok(Chance(parts)), "{text}");
        }
        assert_eq!("0.01".parse::<Chance>(), Ok(Chance::percent(1)));
    }

    #[test]
    fn errors_suggest_what_to_write() {
        let span = |text: &str| text.parse::<Span>().unwrap_err();
        assert!(span("5").contains("\"5s\""));
        assert!(span("5 seconds").contains("\"5s\""));
        assert!(span("400d").contains("more than a year"));
        assert!(span("1..2s").contains("not a number"));
        assert!("2s..1s".parse::<SpanRange>().unwrap_err().contains("\"1s..2s\""));
        assert!("5".parse::<Chance>().unwrap_err().contains("\"5%\""));
    }

    #[test]
    fn short_forms_have_three_digits() {
        assert_eq!(Span(6_123_456).short(), "6.12ms");
        assert_eq!(Span(341_999_999).short(), "342ms", "rounded, not cut off");
        assert_eq!(Span(655_800_000).short(), "656ms");
        assert_eq!(Span(999_999_999).short(), "1s");
        assert_eq!(Span::secs(90).short(), "1.5m");
        assert_eq!(Time(5_393_817_264).short(), "5.393s");
    }
}

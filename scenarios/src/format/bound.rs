//! Bounds for measured values: `0`, `">= 2"`, `"< 2s"`, `"10s..11s"`, `"closed-form"`.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, de};
use sim_core::Span;
use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

/// The allowed values of a measure.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Bound {
    /// The result of a comparison with this value.
    Is(Op, Quantity),
    /// Between these two, both included.
    Within(Quantity, Quantity),
    /// The value of the protocol's own formula, or up to `over` percent more.
    ClosedForm {
        /// How many percent more are allowed.
        over: f64,
        /// The value of the formula; none until the number of nodes is known.
        gives: Option<u64>,
    },
}

/// A comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)] // the signs say it
pub enum Op {
    Equal,
    NotEqual,
    Less,
    AtMost,
    Greater,
    AtLeast,
}

/// A quantity: a plain number, or virtual time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Quantity {
    /// A count, or a ratio.
    Number(f64),
    /// A ratio in percent, as the file writes it.
    Percent(f64),
    /// A length of virtual time.
    Time(Span),
}

/// The signs. Longer ones come first, so that `>=` is not read as `>`.
pub(super) const OPS: [(&str, Op); 7] = [
    ("<=", Op::AtMost),
    (">=", Op::AtLeast),
    ("!=", Op::NotEqual),
    ("==", Op::Equal),
    ("=", Op::Equal),
    ("<", Op::Less),
    (">", Op::Greater),
];

impl Bound {
    /// Whether a measured value is within the bound. `None` for a formula whose value is not known yet.
    pub fn holds(&self, measured: Quantity) -> Option<bool> {
        match self {
            Bound::Is(op, value) => Some(op.holds(measured.amount(), value.amount())),
            Bound::Within(from, to) => {
                Some((from.amount()..=to.amount()).contains(&measured.amount()))
            }
            Bound::ClosedForm { over, gives } => {
                let min = (*gives)? as f64;
                let measured = measured.amount();
                Some((min..=min * (1.0 + over / 100.0)).contains(&measured))
            }
        }
    }

    /// Whether this value and all larger ones are outside the bound.
    pub fn is_too_large(&self, measured: Quantity) -> bool {
        let limit = match *self {
            Bound::Is(Op::Equal | Op::Less | Op::AtMost, to) | Bound::Within(_, to) => to.amount(),
            Bound::ClosedForm { gives: Some(value), .. } => value as f64,
            _ => return false,
        };
        measured.amount() >= limit && self.holds(measured) == Some(false)
    }

    /// Whether this value and all smaller ones are outside the bound.
    pub fn is_too_small(&self, measured: Quantity) -> bool {
        let limit = match *self {
            Bound::Is(Op::Equal | Op::Greater | Op::AtLeast, from) | Bound::Within(from, _) => {
                from.amount()
            }
            Bound::ClosedForm { gives: Some(value), .. } => value as f64,
            _ => return false,
        };
        measured.amount() <= limit && self.holds(measured) == Some(false)
    }

    /// Its only value, or the upper one of two; `None` for a formula.
    pub fn limit(&self) -> Option<Quantity> {
        match *self {
            Bound::Is(_, value) | Bound::Within(_, value) => Some(value),
            Bound::ClosedForm { .. } => None,
        }
    }

    /// Whether the bound is a time; `None` for a formula, which fits any quantity.
    pub fn of_time(&self) -> Option<bool> {
        match self {
            Bound::Is(_, value) | Bound::Within(value, _) => {
                Some(matches!(value, Quantity::Time(_)))
            }
            Bound::ClosedForm { .. } => None,
        }
    }
}

impl Op {
    /// Whether the comparison is true for these two values.
    pub fn holds(self, measured: f64, value: f64) -> bool {
        match self {
            Op::Equal => measured == value,
            Op::NotEqual => measured != value,
            Op::Less => measured < value,
            Op::AtMost => measured <= value,
            Op::Greater => measured > value,
            Op::AtLeast => measured >= value,
        }
    }

    /// `=`, `!=`, `<`, `<=`, `>` or `>=`.
    pub fn sign(self) -> &'static str {
        match self {
            Op::Equal => "=",
            Op::NotEqual => "!=",
            Op::Less => "<",
            Op::AtMost => "<=",
            Op::Greater => ">",
            Op::AtLeast => ">=",
        }
    }
}

impl Quantity {
    /// The quantity as a number, for comparisons; times are in nanoseconds. Times near a year are exact to a
    /// microsecond.
    pub fn amount(self) -> f64 {
        match self {
            Quantity::Number(number) => number,
            Quantity::Percent(percent) => percent / 100.0,
            Quantity::Time(span) => span.0 as f64,
        }
    }
}

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Bound::Is(op, value) => write!(f, "{} {value}", op.sign()),
            Bound::Within(from, to) => write!(f, "{from}..{to}"),
            Bound::ClosedForm { over, gives } => {
                f.write_str("closed-form")?;
                if *over != 0.0 {
                    write!(f, " + {over}%")?;
                }
                gives.map_or(Ok(()), |gives| write!(f, " ({gives})"))
            }
        }
    }
}

impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Quantity::Number(number) => write!(f, "{number}"),
            Quantity::Percent(percent) => write!(f, "{percent}%"),
            Quantity::Time(span) => write!(f, "{span}"),
        }
    }
}

impl FromStr for Quantity {
    type Err = String;
    fn from_str(text: &str) -> Result<Quantity, String> {
        let number = |text: &str| {
            let plain = text.starts_with(|c: char| c.is_ascii_digit());
            text.parse::<f64>().ok().filter(|number| plain && number.is_finite())
        };
        let text = text.trim();
        if let Some(percent) = text.strip_suffix('%').and_then(|percent| number(percent.trim())) {
            return Ok(Quantity::Percent(percent));
        }
        match number(text) {
            Some(number) => Ok(Quantity::Number(number)),
            None => text.parse().map(Quantity::Time),
        }
    }
}

impl FromStr for Bound {
    type Err = String;
    /// Reads every form but a bare number. The error says what to write instead.
    fn from_str(text: &str) -> Result<Bound, String> {
        let trimmed = text.trim();
        if let Some(rest) = trimmed.strip_prefix("closed-form") {
            return closed_form(rest.trim()).ok_or_else(|| {
                format!("`{text}` is not a valid expectation; write \"closed-form + 5%\"")
            });
        }

        // Split off the comparison. A value without one must be met exactly.
        let sign = OPS.iter().find_map(|(sign, op)| Some((trimmed.strip_prefix(sign)?, *op)));
        let (rest, op) = sign.unwrap_or((trimmed, Op::Equal));
        if !rest.trim().starts_with(|c: char| c.is_ascii_digit()) {
            return Err(format!(
                "`{text}` is not a valid expectation; write \">= 2\", \"< 2s\", \"10s..11s\" or a number"
            ));
        }

        let Some((from, to)) = rest.split_once("..") else {
            return Ok(Bound::Is(op, rest.parse()?));
        };

        // The rest is a range. Both of its ends must be of one kind, and in order.
        if sign.is_some() {
            return Err(format!(
                "`{text}` has both a comparison and a range; write only the range: \"{}\"",
                rest.trim()
            ));
        }

        let from: Quantity = from.parse()?;
        let to: Quantity = to.trim_start_matches('=').parse()?;
        let is_time = |quantity| matches!(quantity, Quantity::Time(_));
        if is_time(from) != is_time(to) {
            return Err(format!(
                "`{text}` mixes a time and a number; write both with a unit, such as \"1s..2s\""
            ));
        }
        if from.amount() > to.amount() {
            return Err(format!("`{text}` has the larger value first; write \"{to}..{from}\""));
        }
        Ok(Bound::Within(from, to))
    }
}

/// The part after `closed-form`: how many percent more are allowed.
fn closed_form(rest: &str) -> Option<Bound> {
    let over = match rest.strip_prefix('+') {
        Some(over) => match over.parse() {
            Ok(Quantity::Percent(percent)) => percent,
            _ => return None,
        },
        None if rest.is_empty() => 0.0,
        None => return None,
    };
    Some(Bound::ClosedForm { over, gives: None })
}

impl<'de> Deserialize<'de> for Bound {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Bound, D::Error> {
        struct Text;
        impl de::Visitor<'_> for Text {
            type Value = Bound;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an expectation such as 0, \">= 2\", \"< 2s\" or \"10s..11s\"")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Bound, E> {
                text.parse().map_err(E::custom)
            }

            fn visit_i64<E: de::Error>(self, number: i64) -> Result<Bound, E> {
                Ok(Bound::Is(Op::Equal, Quantity::Number(number as f64)))
            }

            fn visit_f64<E: de::Error>(self, number: f64) -> Result<Bound, E> {
                if !number.is_finite() {
                    return Err(E::custom(format!(
                        "`{number}` is not a valid expectation; write a number"
                    )));
                }
                Ok(Bound::Is(Op::Equal, Quantity::Number(number)))
            }
        }

        d.deserialize_any(Text)
    }
}

impl JsonSchema for Bound {
    fn schema_name() -> Cow<'static, str> {
        "Bound".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "title": "an expected value or range",
            "type": ["string", "number"],
            "pattern": r"^\s*((<|<=|>|>=|==?|!=)?\s*\d.*|closed-form(\s*\+\s*\d[\d.]*\s*%)?)$",
            "examples": [0, ">= 2", "< 2s", "10s..11s", "closed-form + 5%"]
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_read_what_they_write() {
        for text in ["= 0", "= 2.5", "!= 3", "< 2s", "<= 1.5s", "> 0", ">= 2", ">= 99.5%"] {
            assert_eq!(text.parse::<Bound>().unwrap().to_string(), text);
        }
        for text in ["10s..11s", "1..2", "closed-form", "closed-form + 2.5%"] {
            assert_eq!(text.parse::<Bound>().unwrap().to_string(), text);
        }
    }

    #[test]
    fn bounds_hold_for_what_they_say() {
        let holds = |bound: &str, value: &str| {
            bound.parse::<Bound>().unwrap().holds(value.parse().unwrap()).unwrap()
        };
        assert!(holds(">= 2", "2") && !holds("> 2", "2") && holds("!= 3", "2"));
        assert!(holds("< 2s", "1999ms") && !holds("< 2s", "2000ms"));
        assert!(holds("10s..11s", "11s") && holds("10s..11s", "10s"));
        assert!(!holds("10s..11s", "11001ms") && !holds("10s..11s", "9999ms"));
        assert!(holds(">= 99%", "0.99") && holds("0", "0"));
        let closed =
            |gives, value| Bound::ClosedForm { over: 5.0, gives }.holds(Quantity::Number(value));
        assert_eq!(closed(None, 24.0), None);
        let held = [23.9, 24.0, 25.2, 25.3].map(|value| closed(Some(24), value));
        assert_eq!(held, [Some(false), Some(true), Some(true), Some(false)]);
    }

    #[test]
    fn what_is_no_bound_is_told() {
        for text in [
            "",
            "about 2",
            "< inf",
            "nan",
            "2s..1s",
            "2..3s",
            "< 1s..2s",
            ">> 2",
            "5 x",
            "closed-form 5%",
            "closed-form + 5",
        ] {
            assert!(text.parse::<Bound>().is_err(), "{text}");
        }
    }
}

//! `[expect.between]`: compares a measure of one protocol or variant with the same measure of another.

use super::bound::{OPS, Op};
use super::expect::Statistic;
use super::value::suggestion;
use crate::near;
use std::fmt;

/// A comparison of two that ran the same scenario: `pbft > 3 x raft`.
#[derive(Clone, Debug, PartialEq)]
pub struct Comparison {
    /// The measure's name.
    pub measure: String,
    /// The statistic, for a measure with many values in a run; none for a measure with one value.
    pub statistic: Option<Statistic>,
    /// The protocol or variant on the left.
    pub left: String,
    /// The comparison.
    pub op: Op,
    /// The factor for the value on the right.
    pub factor: f64,
    /// The protocol or variant on the right.
    pub right: String,
}

impl Comparison {
    /// Reads `left < right` or `left > 3 x right`. An error has a message and a help.
    pub(super) fn read(
        measure: &str,
        statistic: Option<Statistic>,
        text: &str,
        contenders: &Contenders<'_>,
    ) -> Result<Comparison, (String, String)> {
        let how = "write it like \"pbft > raft\" or \"pbft > 3 x raft\"";
        let unclear = |message: &str| Err((message.to_owned(), how.to_owned()));

        // Split the text at its first sign. Of two signs at one place, such as `<` and `<=`, the longer one counts.
        let signs = OPS.iter().filter_map(|(sign, op)| Some((text.find(sign)?, *sign, *op)));
        let first_sign = signs.min_by_key(|(at, sign, _)| (*at, std::cmp::Reverse(sign.len())));
        let Some((at, sign, op)) = first_sign else {
            return unclear("this has no comparison such as `<` or `>`");
        };
        let left = text[..at].trim();
        let right = text[at + sign.len()..].trim();

        // The right side may start with a factor.
        let (factor, right) = match right.split_once(" x ") {
            None => (1.0, right),
            Some((factor, right)) => match factor.trim().parse::<f64>() {
                Ok(factor) if factor.is_finite() && factor > 0.0 => (factor, right.trim()),
                _ => return unclear("the factor before `x` must be a positive number"),
            },
        };

        // Both sides must name different contenders of the same kind.
        let left = contenders.spelt(left);
        let right = contenders.spelt(right);
        let left_kind = contenders.kind(&left)?;
        let right_kind = contenders.kind(&right)?;
        if left == right {
            return unclear("both sides are the same");
        }
        if left_kind != right_kind {
            let message = format!(
                "`{left}` is {}, but `{right}` is {}",
                left_kind.words(),
                right_kind.words()
            );
            let help =
                "compare two protocols, two variants, or two such as \"raft@small > raft@large\"";
            return Err((message, help.to_owned()));
        }

        Ok(Comparison { measure: measure.to_owned(), statistic, left, op, factor, right })
    }
}

/// The names that may be on either side.
///
/// Two protocols are compared in every variant, and two variants for every protocol. `raft@lease` is one protocol in
/// one variant.
pub(super) struct Contenders<'a> {
    pub(super) protocols: &'a [&'a str],
    pub(super) variants: &'a [String],
}

/// The kind of a name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Protocol,
    Variant,
    One,
}

impl Kind {
    fn words(self) -> &'static str {
        match self {
            Kind::Protocol => "a protocol",
            Kind::Variant => "a variant",
            Kind::One => "a protocol in a variant",
        }
    }
}

impl Contenders<'_> {
    /// The name with its protocol as the catalogue writes it: `2pc@slow` is `two-phase-commit@slow`.
    fn spelt(&self, name: &str) -> String {
        let (protocol, variant) = name.split_at(name.find('@').unwrap_or(name.len()));
        let known = self.protocols.iter().find(|known| near::is_same(known, protocol));
        match known.filter(|_| self.kind(name).is_err()) {
            Some(known) => format!("{known}{variant}"),
            None => name.to_owned(),
        }
    }

    fn kind(&self, name: &str) -> Result<Kind, (String, String)> {
        if self.variants.iter().any(|variant| variant == name) {
            return Ok(Kind::Variant);
        }
        let has_only_variants = self.protocols.len() < 2 && !self.variants.is_empty();
        if self.protocols.contains(&name) && !has_only_variants {
            return Ok(Kind::Protocol);
        }
        if let Some((protocol, variant)) = name.split_once('@')
            && self.protocols.contains(&protocol)
            && self.variants.iter().any(|known| known == variant)
        {
            return Ok(Kind::One);
        }

        let mut known: Vec<&str> = self.variants.iter().map(String::as_str).collect();
        if !has_only_variants {
            known.extend(self.protocols);
        }
        let message = format!("`{name}` does not run in this scenario");
        Err((message, suggestion(name, &known)))
    }
}

impl Comparison {
    /// `pbft > 3 x raft`.
    pub(super) fn relation(&self) -> String {
        let factor = if self.factor == 1.0 { String::new() } else { format!("{} x ", self.factor) };
        format!("{} {} {factor}{}", self.left, self.op.sign(), self.right)
    }
}

impl fmt::Display for Comparison {
    /// `messages-per-op: pbft > 3 x raft`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.measure)?;
        if let Some(statistic) = self.statistic {
            write!(f, ".{}", statistic.name())?;
        }
        write!(f, ": {}", self.relation())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<String, String> {
        let contenders = Contenders { protocols: &["raft", "pbft"], variants: &[] };
        let read = Comparison::read("messages-per-op", None, text, &contenders);
        read.map(|comparison| comparison.to_string()).map_err(|(what, _)| what)
    }

    #[test]
    fn comparisons_are_read_as_they_are_shown() {
        assert_eq!(read("pbft>3 x raft").unwrap(), "messages-per-op: pbft > 3 x raft");
        assert_eq!(read("raft <= pbft").unwrap(), "messages-per-op: raft <= pbft");
        assert_eq!(read("raft = 0.5 x pbft").unwrap(), "messages-per-op: raft = 0.5 x pbft");
    }

    #[test]
    fn like_is_compared_with_like() {
        let variants = ["lease".to_owned(), "log".to_owned()];
        let read = |protocols: &[&str], text| {
            let contenders = Contenders { protocols, variants: &variants };
            let read = Comparison::read("latency", Some(Statistic::P50), text, &contenders);
            read.map(|comparison| comparison.to_string()).map_err(|(what, _)| what)
        };
        let both: &[&str] = &["raft", "pbft"];
        for text in ["lease < log", "raft < pbft", "raft@lease < 2 x pbft@log"] {
            assert_eq!(read(both, text).unwrap(), format!("latency.p50: {text}"));
        }
        let unlike = read(both, "lease < raft").unwrap_err();
        assert_eq!(unlike, "`lease` is a variant, but `raft` is a protocol");
        assert!(read(&["raft"], "lease < log").is_ok());
        assert!(read(&["raft"], "raft < log").is_err(), "raft is both");
        assert!(read(both, "raft@leas < raft@log").is_err());
    }

    #[test]
    fn what_cannot_be_compared_is_told() {
        assert_eq!(read("pbft").unwrap_err(), "this has no comparison such as `<` or `>`");
        assert_eq!(read("pbft < paxos").unwrap_err(), "`paxos` does not run in this scenario");
        assert_eq!(read("pbft < 2").unwrap_err(), "`2` does not run in this scenario");
        assert_eq!(read("pbft < pbft").unwrap_err(), "both sides are the same");
        for factor in ["-1", "0", "inf", "three", ""] {
            let why = read(&format!("pbft < {factor} x raft")).unwrap_err();
            assert!(why.contains("positive number") || why.contains("does not run"), "{why}");
        }
    }
}

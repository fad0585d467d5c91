//! The distributions of delays that are fitted to measurements, and delays for single kinds of message.
//!
//! [`Delay`] is `Copy`, so its lists are stored inline and have a maximum length.

use super::{Delay, LogNormal};
use crate::time::{Chance, Span, SpanRange};
use serde::{Serialize, Serializer};
use std::fmt;

/// The maximum number of parts in a mixture.
pub const MAX_PARTS: usize = 8;
/// The maximum number of values in a table of percentiles.
pub const MAX_PERCENTILES: usize = 16;
/// The maximum number of kinds of message with a delay of their own.
pub const MAX_KINDS: usize = 8;
/// The maximum length of the name of such a kind, in bytes.
const MAX_NAME: usize = 48;

pub(super) const P99: Chance = Chance::percent(99);

/// A list of at most `N` items.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct List<T, const N: usize>([Option<T>; N]);

impl<T: Copy, const N: usize> List<T, N> {
    fn of(items: &[T]) -> Option<Self> {
        (items.len() <= N).then(|| List(std::array::from_fn(|index| items.get(index).copied())))
    }

    fn iter(&self) -> impl Iterator<Item = &T> {
        self.0.iter().flatten()
    }
}

/// A Pareto distribution: a share (min / t)^shape of the messages takes longer than t.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Pareto {
    min: Span,
    /// In millionths.
    shape: u32,
}

impl Pareto {
    /// The delay that this share of the messages exceeds.
    pub(crate) fn exceeded_by(self, share: f64) -> Span {
        span(self.min.0 as f64 * libm::pow(share, -1.0 / self.shape()))
    }

    fn shape(self) -> f64 {
        f64::from(self.shape) / 1e6
    }
}

/// A table of percentiles.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Percentiles(List<(Chance, Span), MAX_PERCENTILES>);

impl Percentiles {
    /// The delay that this share of the messages exceeds. Between two percentiles the share falls exponentially, as in
    /// the tail of a measured delay: a straight line would make most messages far too slow. Only the last piece before
    /// `max` is a straight line. Without `max`, the last piece continues.
    pub(crate) fn exceeded_by(&self, share: f64) -> Span {
        let mut from = (1.0, 0.0);
        let mut to = (1.0, 0.0);
        for (percentile, delay) in self.0.iter() {
            let beyond = f64::from(Chance::ALWAYS.0 - percentile.0) / f64::from(Chance::ALWAYS.0);
            (from, to) = (to, (beyond, delay.0 as f64));
            if beyond < share {
                break;
            }
        }
        let part = match to.0 > 0.0 {
            true => libm::log(from.0 / share) / libm::log(from.0 / to.0),
            false => 1.0 - share / from.0,
        };
        span(from.1 + part * (to.1 - from.1))
    }
}

/// A distribution that a mixture can contain.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Part {
    Uniform(SpanRange),
    LogNormal(LogNormal),
    Exponential(Span),
    Pareto(Pareto),
}

impl Part {
    fn of(delay: &Delay) -> Option<Part> {
        Some(match *delay {
            Delay::Uniform(range) => Part::Uniform(range),
            Delay::LogNormal(curve) => Part::LogNormal(curve),
            Delay::Exponential(mean) => Part::Exponential(mean),
            Delay::Pareto(curve) => Part::Pareto(curve),
            Delay::Percentiles(_) | Delay::Mixture(_) | Delay::ByKind(_) => return None,
        })
    }

    fn delay(self) -> Delay {
        match self {
            Part::Uniform(range) => Delay::Uniform(range),
            Part::LogNormal(curve) => Delay::LogNormal(curve),
            Part::Exponential(mean) => Delay::Exponential(mean),
            Part::Pareto(curve) => Delay::Pareto(curve),
        }
    }
}

/// Several distributions, each for a share of the messages.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Mixture(List<(Chance, Part), MAX_PARTS>);

impl Mixture {
    /// The distributions with their weights, which add up to 100 %.
    pub fn parts(&self) -> Vec<(Chance, Delay)> {
        self.0.iter().map(|(weight, part)| (*weight, part.delay())).collect()
    }
}

/// A delay that does not depend on the kind of message.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
#[allow(clippy::large_enum_variant, reason = "it is `Copy`")]
enum Single {
    Part(Part),
    Percentiles(Percentiles),
    Mixture(Mixture),
}

impl Single {
    fn of(delay: &Delay) -> Single {
        match delay {
            Delay::Percentiles(table) => Single::Percentiles(*table),
            Delay::Mixture(mixture) => Single::Mixture(*mixture),
            Delay::ByKind(all) => all.others,
            simple => Single::Part(Part::of(simple).expect("the other delays can be parts")),
        }
    }

    fn delay(&self) -> Delay {
        match *self {
            Single::Part(part) => part.delay(),
            Single::Percentiles(table) => Delay::Percentiles(table),
            Single::Mixture(mixture) => Delay::Mixture(mixture),
        }
    }
}

/// Delays for some kinds of message, and one for all others.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct ByKind {
    /// Sorted by name. Zeros fill each name.
    kinds: List<([u8; MAX_NAME], Single), MAX_KINDS>,
    others: Single,
}

impl Delay {
    /// A Pareto distribution with the scale `min` (x_m) and the shape α. The error says what is allowed.
    pub fn pareto(min: Span, shape: f64) -> Result<Delay, String> {
        if min == Span::ZERO || !(0.1..=1000.0).contains(&shape) {
            return Err("a Pareto delay needs a `min` above zero and a `shape` from 0.1 to 1000; \
                        write { min = \"1ms\", shape = 1.5 }"
                .into());
        }
        Ok(Delay::Pareto(Pareto { min, shape: libm::round(shape * 1e6) as u32 }))
    }

    /// A table of percentiles, in any order. 0 % is the minimum and 100 % the maximum. The error says what is allowed.
    pub fn percentiles(values: &[(Chance, Span)]) -> Result<Delay, String> {
        let mut values = values.to_vec();
        crate::CompactSort::compact_sort_by(&mut values[..], Ord::cmp);
        let is_valid = values.len() >= 2 && values.iter().all(|value| value.0 <= Chance::ALWAYS);
        let Some(list) = List::of(&values).filter(|_| is_valid) else {
            return Err(format!(
                "a table of percentiles needs 2 to {MAX_PERCENTILES} values; \
                 write {{ p50 = \"2ms\", p99 = \"20ms\", max = \"1s\" }}"
            ));
        };

        for pair in values.windows(2) {
            let lower = key(pair[0].0);
            let higher = key(pair[1].0);
            if pair[0].0 == pair[1].0 {
                return Err(format!("`{lower}` is set twice; remove one of the two"));
            }
            if pair[0].1 > pair[1].1 {
                let min = pair[0].1;
                return Err(format!("`{higher}` is below `{lower}`; make it at least {min}"));
            }
        }
        Ok(Delay::Percentiles(Percentiles(list)))
    }

    /// A mixture: each message takes one of the delays, chosen by their weights. The error says what is allowed.
    pub fn mixture(parts: &[(Chance, Delay)]) -> Result<Delay, String> {
        let simple: Option<Vec<_>> =
            parts.iter().map(|(weight, delay)| Some((*weight, Part::of(delay)?))).collect();
        let simple = simple.ok_or(
            "a mixture cannot contain a table of percentiles or a mixture; \
             give each part `range`, `mean`, `median` and `p99`, or `min` and `shape`",
        )?;
        let list = List::of(&simple)
            .ok_or_else(|| format!("a mixture has at most {MAX_PARTS} parts; remove some"))?;
        let sum: u64 = parts.iter().map(|(weight, _)| u64::from(weight.0)).sum();
        if sum != u64::from(Chance::ALWAYS.0) {
            let sum = sum as f64 / 1e7;
            return Err(format!("the weights add up to {sum}%; make them add up to 100%"));
        }
        Ok(Delay::Mixture(Mixture(list)))
    }

    /// A copy in which this kind of message takes `own` instead, also with a topology. The error says what is allowed.
    pub fn with_kind(&self, kind: &str, own: &Delay) -> Result<Delay, String> {
        let mut name = [0; MAX_NAME];
        name.get_mut(..kind.len())
            .ok_or_else(|| {
                format!("the name of the kind is too long; use at most {MAX_NAME} bytes")
            })?
            .copy_from_slice(kind.as_bytes());

        let mut kinds = match self {
            Delay::ByKind(all) => {
                all.kinds.iter().filter(|entry| entry.0 != name).copied().collect()
            }
            _ => Vec::new(),
        };
        kinds.insert(kinds.partition_point(|entry| entry.0 < name), (name, Single::of(own)));
        let kinds = List::of(&kinds).ok_or_else(|| {
            format!("at most {MAX_KINDS} kinds of message can have their own delay; remove some")
        })?;
        Ok(Delay::ByKind(ByKind { kinds, others: Single::of(self) }))
    }

    /// The kinds of message that have their own delay, sorted by name.
    pub fn of_kinds(&self) -> Vec<(String, Delay)> {
        let Delay::ByKind(all) = self else { return Vec::new() };
        let name = |bytes| String::from_utf8_lossy(bytes).trim_end_matches('\0').to_owned();
        all.kinds.iter().map(|(kind, own)| (name(kind), own.delay())).collect()
    }

    /// The delay of all other messages.
    pub fn of_others(&self) -> Delay {
        Single::of(self).delay()
    }

    /// See [`NetworkSettings::longest_delay`](super::NetworkSettings::longest_delay).
    pub(super) fn longest(&self) -> Span {
        match self {
            Delay::Uniform(range) => range.to,
            Delay::LogNormal(curve) => curve.p99,
            Delay::Exponential(mean) => Span(mean.0.saturating_mul(461) / 100),
            Delay::Pareto(curve) => curve.exceeded_by(0.01),
            Delay::Percentiles(table) => table
                .0
                .iter()
                .map(|percentile| percentile.1)
                .fold(table.exceeded_by(0.01), Span::max),
            Delay::Mixture(mixture) => {
                let used = mixture.0.iter().filter(|part| part.0 != Chance::NEVER);
                used.map(|part| part.1.delay().longest()).fold(Span::ZERO, Span::max)
            }
            Delay::ByKind(all) => {
                let own = all.kinds.iter().map(|kind| kind.1.delay().longest());
                own.fold(all.others.delay().longest(), Span::max)
            }
        }
    }
}

fn span(nanoseconds: f64) -> Span {
    Span(libm::round(nanoseconds) as u64).min(Span::YEAR)
}

/// The key of a percentile in scenario files, without quotes.
fn key(percentile: Chance) -> String {
    match percentile {
        Chance::NEVER => "min".into(),
        Chance::ALWAYS => "max".into(),
        other => format!("p{}", other.to_string().trim_end_matches('%')),
    }
}

impl fmt::Display for Part {
    /// Its keys, without braces.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Part::Uniform(range) => write!(f, "range = \"{range}\""),
            Part::LogNormal(LogNormal { median, p99 }) => {
                write!(f, "median = \"{median}\", p99 = \"{p99}\"")
            }
            Part::Exponential(mean) => write!(f, "mean = \"{mean}\""),
            Part::Pareto(curve) => write!(f, "min = \"{}\", shape = {}", curve.min, curve.shape()),
        }
    }
}

impl fmt::Display for Delay {
    /// The value of `delay` in a scenario file. It leaves out the [delays of single kinds](Delay::of_kinds).
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match Single::of(self) {
            Single::Part(Part::Uniform(range)) => write!(f, "\"{range}\""),
            Single::Part(part) => write!(f, "{{ {part} }}"),
            Single::Percentiles(table) => {
                let value = |(percentile, delay): &(Chance, Span)| match key(*percentile) {
                    key if key.contains('.') => format!("\"{key}\" = \"{delay}\""),
                    key => format!("{key} = \"{delay}\""),
                };
                write!(f, "{{ {} }}", table.0.iter().map(value).collect::<Vec<_>>().join(", "))
            }
            Single::Mixture(mixture) => {
                let part = |(weight, part): &(Chance, Part)| {
                    format!("{{ weight = \"{weight}\", {part} }}")
                };
                write!(f, "[{}]", mixture.0.iter().map(part).collect::<Vec<_>>().join(", "))
            }
        }
    }
}

impl fmt::Debug for Percentiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", Delay::Percentiles(*self))
    }
}

impl fmt::Debug for Mixture {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", Delay::Mixture(*self))
    }
}

impl fmt::Debug for ByKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let all = Delay::ByKind(*self);
        all.of_kinds().iter().try_for_each(|(kind, own)| write!(f, "{kind}: {own}, "))?;
        write!(f, "others: {all}")
    }
}

/// Serializes a distribution as the text that describes it.
pub(super) fn as_text<S: Serializer>(value: &dyn fmt::Debug, to: S) -> Result<S::Ok, S::Error> {
    format!("{value:?}").serialize(to)
}

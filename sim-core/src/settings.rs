//! The settings of a scenario that are the same for all seeds: network, costs and clocks.
//!
//! They are the sections `[network]`, `[costs]` and `[clocks]` of a scenario file, with their defaults.

use crate::time::{Chance, Span, SpanRange};
use crate::topology::Topology;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The environment of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Settings {
    /// Number of nodes; at least 1.
    pub nodes: u32,
    /// Number of clients.
    pub clients: u32,
    /// The network.
    pub network: NetworkSettings,
    /// How long work takes.
    pub costs: Costs,
    /// The initial errors of clocks.
    pub clocks: Clocks,
}

/// The network.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct NetworkSettings {
    /// Time that a message takes from sender to receiver, before faults.
    pub delay: Delay,
    /// A named layout of sites, instead of `delay`. `splitbrain list topologies` shows all.
    pub topology: Option<String>,
    /// Probability that a message is lost.
    pub loss: Chance,
    /// Probability that a message arrives twice.
    pub duplicate: Chance,
    /// Probability that a message is held back, so that later ones arrive first.
    pub reorder: Chance,
    /// Probability that a message is damaged. The receiver's checksum detects this and drops it.
    pub corrupt: Chance,
    /// Maximum number of bytes per second on each link in each direction. Default: no limit.
    pub bandwidth: Option<u64>,
    /// Whether messages are single datagrams, or arrive in order as on a connection.
    pub transport: Transport,
}

impl NetworkSettings {
    /// The longest delay of a message before faults. For a delay without a bound, this is the 99th percentile.
    pub fn longest_delay(&self) -> Span {
        if let Some(topology) = self.topology.as_deref().and_then(Topology::named) {
            return topology.delays().iter().map(|delay| delay.to).max().unwrap_or_default();
        }
        match self.delay {
            Delay::Uniform(range) => range.to,
            Delay::LogNormal(curve) => curve.p99,
            Delay::Exponential(mean) => Span(mean.0.saturating_mul(461) / 100),
        }
    }
}

/// How long a message takes from sender to receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Delay {
    /// Uniform in this range.
    Uniform(SpanRange),
    /// Log-normal, which is close to measurements of real networks.
    LogNormal(LogNormal),
    /// Exponential, with this mean.
    Exponential(Span),
}

/// An exponential distribution.
#[derive(JsonSchema)]
#[serde(deny_unknown_fields)]
#[allow(dead_code, reason = "only its schema is needed")]
struct Exponential {
    /// The average delay.
    mean: Span,
}

/// The keys of all distributions.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Distribution {
    median: Option<Span>,
    p99: Option<Span>,
    mean: Option<Span>,
}

/// A log-normal distribution, given by two of its quantiles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LogNormal {
    /// Half of all messages take at most this long.
    pub median: Span,
    /// 99 % of all messages take at most this long; at least the median.
    pub p99: Span,
}

impl Default for Delay {
    /// A local network: 1 to 10 ms.
    fn default() -> Self {
        Delay::Uniform(SpanRange::millis(1, 10))
    }
}

/// How the network delivers messages.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Transport {
    /// Messages may be lost, duplicated and reordered.
    #[default]
    Datagram,
    /// Messages arrive in the order of sending, and lost ones are sent again. If either end crashes, messages on
    /// their way are lost.
    Stream,
}

/// How long work takes. A node does one thing at a time; other events wait in its queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct Costs {
    /// Processor time to handle one message, request or timer.
    pub message: Span,
    /// Time of one disk sync, drawn for each.
    pub sync: SpanRange,
}

impl Default for Costs {
    fn default() -> Self {
        Costs {
            message: Span::micros(5),
            sync: SpanRange { from: Span::micros(500), to: Span::millis(2) },
        }
    }
}

/// The initial errors of clocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct Clocks {
    /// Maximum initial error of a wall clock, in either direction.
    pub skew: Span,
    /// Maximum drift of a clock, in parts per million, in either direction.
    pub drift_ppm: u32,
}

impl<'de> Deserialize<'de> for Delay {
    fn deserialize<D: serde::Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        use serde::de;
        struct Either;
        impl<'de> de::Visitor<'de> for Either {
            type Value = Delay;
            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(
                    "a delay: \"5ms\", \"1ms..10ms\" or { median = \"2ms\", p99 = \"20ms\" }",
                )
            }
            fn visit_str<E: de::Error>(self, text: &str) -> Result<Delay, E> {
                text.parse().map(Delay::Uniform).map_err(E::custom)
            }
            fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<Delay, A::Error> {
                let keys = Distribution::deserialize(de::value::MapAccessDeserializer::new(map))?;
                let curve = match (keys.median, keys.p99, keys.mean) {
                    (Some(median), Some(p99), None) => LogNormal { median, p99 },
                    (None, None, Some(mean)) => return Ok(Delay::Exponential(mean)),
                    (None, _, None) => return Err(de::Error::missing_field("median")),
                    (_, None, None) => return Err(de::Error::missing_field("p99")),
                    _ => return Err(de::Error::custom("write `mean`, or `median` and `p99`")),
                };
                if curve.median.0 == 0 || curve.median > curve.p99 {
                    return Err(de::Error::custom(
                        "a log-normal delay needs 0 < median <= p99; for a constant delay, write \"5ms\"",
                    ));
                }
                Ok(Delay::LogNormal(curve))
            }
        }
        d.deserialize_any(Either)
    }
}

impl JsonSchema for Delay {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Delay".into()
    }
    fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let range = generator.subschema_for::<SpanRange>();
        let curve = generator.subschema_for::<LogNormal>();
        let exponential = generator.subschema_for::<Exponential>();
        schemars::json_schema!({ "anyOf": [range, curve, exponential] })
    }
}

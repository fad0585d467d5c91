//! Reads a delay as scenario files write it, and describes these forms as a JSON Schema.

use super::distribution::{MAX_KINDS, MAX_PARTS, MAX_PERCENTILES, P99};
use super::{Delay, LogNormal};
use crate::time::{Chance, Span, SpanRange};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{self, Error as _};
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};
use std::fmt;

const KEYS: &[&str] = &["median", "p99", "mean", "min", "shape", "p50", "max"];

enum Key {
    Median,
    Mean,
    Shape,
    Range,
    Weight,
    /// `min`, `max`, or a name such as `p99.9`.
    Percentile(Chance),
}

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Key, D::Error> {
        let name = String::deserialize(d)?;
        let is_number = |text: &&str| text.starts_with(|first: char| first.is_ascii_digit());
        Ok(match name.as_str() {
            "median" => Key::Median,
            "mean" => Key::Mean,
            "shape" => Key::Shape,
            "range" => Key::Range,
            "weight" => Key::Weight,
            "min" => Key::Percentile(Chance::NEVER),
            "max" => Key::Percentile(Chance::ALWAYS),
            _ => {
                let number = name.strip_prefix('p').filter(is_number);
                let number = number.ok_or_else(|| D::Error::unknown_field(&name, KEYS))?;
                Key::Percentile(format!("{number}%").parse().map_err(|_| {
                    D::Error::custom(format!(
                        "`{name}` is not a percentile from 0 to 100; put a key with a point in quotes, as in \
                         \"p99.9\" = \"200ms\""
                    ))
                })?)
            }
        })
    }
}

/// The keys of all distributions, and those of a part of a mixture.
#[derive(Default)]
struct Keys {
    median: Option<Span>,
    mean: Option<Span>,
    shape: Option<f64>,
    range: Option<SpanRange>,
    weight: Option<Chance>,
    percentiles: Vec<(Chance, Span)>,
}

impl Keys {
    fn delay<E: de::Error>(&self) -> Result<Delay, E> {
        let made = match (self.median, self.mean, self.shape, self.range, &self.percentiles[..]) {
            (None, None, None, Some(range), []) => Ok(Delay::Uniform(range)),
            (None, Some(mean), None, None, []) => Ok(Delay::Exponential(mean)),
            (Some(median), None, None, None, &[(P99, p99)]) if median.0 > 0 && median <= p99 => {
                Ok(Delay::LogNormal(LogNormal { median, p99 }))
            }
            (Some(_), None, None, None, [(P99, _)]) => Err(
                "a log-normal delay needs 0 < median <= p99; for a constant delay, write \"5ms\"".into(),
            ),
            (Some(_), None, None, None, []) => return Err(E::missing_field("p99")),
            (None, None, None, None, [] | [(P99, _)]) => return Err(E::missing_field("median")),
            (None, None, Some(shape), None, &[(Chance::NEVER, min)]) => Delay::pareto(min, shape),
            (None, None, Some(_), None, []) => return Err(E::missing_field("min")),
            (None, None, None, None, percentiles) => Delay::percentiles(percentiles),
            _ => Err("these keys do not describe one distribution; write `mean`, or `median` and `p99`, or `min` \
                      and `shape`, or percentiles such as `p50`, `p99` and `max`"
                .into()),
        };
        made.map_err(E::custom)
    }
}

struct Table;

impl<'de> de::Visitor<'de> for Table {
    type Value = Keys;
    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a part of a mixture, such as { weight = \"90%\", range = \"1ms..2ms\" }")
    }
    fn visit_map<A: de::MapAccess<'de>>(self, mut map: A) -> Result<Keys, A::Error> {
        let mut keys = Keys::default();
        while let Some(key) = map.next_key()? {
            match key {
                Key::Median => keys.median = Some(map.next_value()?),
                Key::Mean => keys.mean = Some(map.next_value()?),
                Key::Shape => keys.shape = Some(map.next_value()?),
                Key::Range => keys.range = Some(map.next_value()?),
                Key::Weight => keys.weight = Some(map.next_value()?),
                Key::Percentile(share) => keys.percentiles.push((share, map.next_value()?)),
            }
        }
        Ok(keys)
    }
}

/// A part of a mixture.
struct Weighted(Chance, Delay);

impl<'de> Deserialize<'de> for Weighted {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Weighted, D::Error> {
        let keys = d.deserialize_map(Table)?;
        Ok(Weighted(keys.weight.ok_or_else(|| D::Error::missing_field("weight"))?, keys.delay()?))
    }
}

impl<'de> Deserialize<'de> for Delay {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        // A delay is a text with a range, a table with one distribution, or a list with the parts of a mixture.
        struct Any;
        impl<'de> de::Visitor<'de> for Any {
            type Value = Delay;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(
                    "a delay: \"5ms\", \"1ms..10ms\" or { median = \"2ms\", p99 = \"20ms\" }",
                )
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Delay, E> {
                text.parse().map(Delay::Uniform).map_err(E::custom)
            }

            fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<Delay, A::Error> {
                let keys = Table.visit_map(map)?;
                if keys.weight.is_some() || keys.range.is_some() {
                    return Err(A::Error::custom(
                        "`weight` and `range` belong to the parts of a mixture; put the parts in a list: \
                         [{ weight = \"90%\", range = \"1ms..2ms\" }, { weight = \"10%\", mean = \"50ms\" }]",
                    ));
                }
                keys.delay()
            }

            fn visit_seq<A: de::SeqAccess<'de>>(self, mut list: A) -> Result<Delay, A::Error> {
                let mut parts = Vec::new();
                while let Some(Weighted(weight, delay)) = list.next_element()? {
                    parts.push((weight, delay));
                }
                Delay::mixture(&parts).map_err(A::Error::custom)
            }
        }

        d.deserialize_any(Any)
    }
}

/// A table with exactly these keys, each with its schema and its description.
fn table(about: &str, keys: &[(&str, &Value, &str)]) -> Value {
    let mut properties = serde_json::Map::new();
    for (key, schema, about) in keys {
        properties.insert((*key).into(), json!({ "description": about, "allOf": [schema] }));
    }
    let required: Vec<&str> = keys.iter().map(|key| key.0).collect();
    json!({
        "description": about, "type": "object",
        "properties": properties, "required": required, "additionalProperties": false
    })
}

impl JsonSchema for Delay {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Delay".into()
    }
    /// Lists all forms in which a scenario file can write a delay.
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let range = &generator.subschema_for::<SpanRange>().to_value();
        let span = &generator.subschema_for::<Span>().to_value();
        let chance = &generator.subschema_for::<Chance>().to_value();
        let shape = &json!({ "type": "number", "minimum": 0.1, "maximum": 1000 });

        // Each distribution has a description and its keys.
        let min = ("min", span, "The shortest delay.");
        let curves = [
            ("A uniform distribution.", vec![("range", range, "The shortest and longest delay.")]),
            (
                "A log-normal distribution, given by two of its quantiles.",
                vec![
                    ("median", span, "Half of all messages take at most this long."),
                    ("p99", span, "99% of all messages take at most this long."),
                ],
            ),
            ("An exponential distribution.", vec![("mean", span, "The average delay.")]),
            (
                "A Pareto distribution.",
                vec![min, ("shape", shape, "A smaller shape gives a longer tail.")],
            ),
        ];

        // A distribution can stand alone, or with a weight in a mixture. Alone, the uniform one is a plain range.
        let weight = ("weight", chance, "The share of the messages that take this delay.");
        let mut forms = vec![range.clone()];
        let mut parts = Vec::new();
        for (index, (about, keys)) in curves.iter().enumerate() {
            let is_uniform = index == 0;
            if !is_uniform {
                forms.push(table(about, keys));
            }
            parts.push(table(about, &[&[weight], &keys[..]].concat()));
        }

        // A table of percentiles has no fixed keys, so a pattern describes them.
        let about = "A table of percentiles, with keys such as `p50` and \"p99.9\".";
        let mut percentiles = table(about, &[min, ("max", span, "The longest delay.")]);
        percentiles["required"] = json!([]);
        percentiles["patternProperties"] = json!({ r"^p(100|\d\d?(\.\d+)?)$": span });
        percentiles["minProperties"] = 2.into();
        percentiles["maxProperties"] = MAX_PERCENTILES.into();
        forms.push(percentiles);

        forms.push(json!({
            "description": "A mixture. Its weights add up to 100%.",
            "type": "array", "items": { "anyOf": parts }, "minItems": 1, "maxItems": MAX_PARTS
        }));
        json_schema!({ "anyOf": forms })
    }
}

/// Adds the keys to the schema of `[network]` that the reader of scenario files stores in `delay` and `topology`.
pub(super) fn add_delay_of(network: &mut Schema) {
    let Some(keys) = network.get_mut("properties") else { return };
    keys["sites"] = json!({
        "description": "Your own sites, each with its nodes and clients: `west = \"n1 n2 c1\"`. With a list of site \
                        names, nodes and clients are assigned round-robin.",
        "type": ["object", "array"]
    });
    keys["round-trips"] = json!({
        "description": "The round-trip time between each pair of sites: `west.east = \"65ms\"`. Or the path of a \
                        CSV file with a matrix in milliseconds.",
        "type": ["object", "string"]
    });
    keys["delay-of"] = json!({
        "description": "At most 8 kinds of message, each with a delay that replaces `delay` or `topology` for it.",
        "type": "object",
        "additionalProperties": { "$ref": keys["delay"]["$ref"] },
        "maxProperties": MAX_KINDS
    });
}

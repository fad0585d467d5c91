//! The content of a scenario file as plain data. Nothing is drawn from a seed yet.

use super::known_failures::KnownFailures;
use super::{Expect, Explore, FaultLine, Regression, Swarm, Variant};
use crate::nemesis::CrashPoints;
use harness::Options;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, de};
use sim_core::fault::{Disturbance, FaultKind};
use sim_core::settings::{Clocks, Costs, NetworkSettings};
use sim_core::{NodeId, ScriptedOperation, Span, SpanRange};
use std::borrow::Cow;
use std::fmt;
use std::ops::Range;

/// The number of seeds if the file does not name one.
pub(super) const SEEDS: u64 = 100;

/// A scenario: what runs, which faults occur, and which results are required.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// What the scenario shows, in one sentence.
    pub title: String,
    /// The name of the claim that it demonstrates, if any.
    pub claim: Option<String>,
    /// The protocols that it runs, all on the same seeds; at least one.
    pub subjects: Vec<Subject>,
    /// The number of nodes.
    pub nodes: Count,
    /// How long faults may occur. Then all of them heal.
    pub duration: Span,
    /// How long the cluster then has to recover. Default: set by the protocol.
    pub recovery_time: Option<Span>,
    /// The number of seeds, from 0; 1 if the file names one seed.
    pub seeds: u64,
    /// The only seed to run, if the file names one.
    pub seed: Option<u64>,
    /// `[network]`.
    pub network: NetworkSettings,
    /// `[costs]`.
    pub costs: Costs,
    /// `[clocks]`.
    pub clocks: Clocks,
    /// `[clients]`.
    pub clients: Clients,
    /// `[[faults]]`, in the order of the file.
    pub faults: Vec<FaultLine>,
    /// Faults of single messages, in addition to all others.
    pub messages: Vec<Disturbance>,
    /// The exact requests of clients. Without them, clients draw their requests.
    pub operations: Option<Vec<ScriptedOperation>>,
    /// `[nemesis]`: random faults, in addition to `faults`.
    pub nemesis: Option<Nemesis>,
    /// `[swarm]`: the settings that each seed draws. Empty once they are drawn.
    pub swarm: Swarm,
    /// `[expect]`: required results, in addition to the protocol's promises.
    pub expect: Expect,
    /// `[explore]`: the bounds of a search through all orders of events.
    pub explore: Explore,
    /// `[regression]`: the failure that this scenario reproduces.
    pub regression: Regression,
    /// `[known-failures]`: the bugs that do not fail a run.
    pub known_failures: KnownFailures,
    /// The variant that this scenario is, if the file has several.
    pub variant: Option<Variant>,
    /// `[variants]` and `[sweep]`: complete scenarios that run on the same seeds. If there are any, they run instead of
    /// this one, whose other fields are those of the first variant.
    pub variants: Vec<Scenario>,
    /// The keys that the file sets.
    pub keys: super::Keys,
}

impl Scenario {
    /// A scenario without clients and faults. All other settings have the defaults of a file.
    #[doc(hidden)]
    pub fn new(title: String, subject: Subject, nodes: u32, duration: Span) -> Scenario {
        Scenario {
            title,
            claim: None,
            subjects: vec![subject],
            nodes: Count::N(nodes),
            duration,
            recovery_time: None,
            seeds: SEEDS,
            seed: None,
            network: NetworkSettings::default(),
            costs: Costs::default(),
            clocks: Clocks::default(),
            clients: Clients::NONE,
            faults: Vec::new(),
            messages: Vec::new(),
            operations: None,
            nemesis: None,
            swarm: Swarm::default(),
            expect: Expect::default(),
            explore: Explore::default(),
            regression: Regression::default(),
            known_failures: KnownFailures::default(),
            variant: None,
            variants: Vec::new(),
            keys: super::Keys::default(),
        }
    }

    /// Whether a kind of fault has occurred, if the kinds did for which `fault_counts` is true. A partition may consist
    /// of one-way cuts.
    #[doc(hidden)]
    pub fn has_occurred(&self, kind: FaultKind, fault_counts: &dyn Fn(FaultKind) -> bool) -> bool {
        let has_partitions =
            self.nemesis.as_ref().is_some_and(|nemesis| nemesis.partitions.is_some());
        let is_partition = kind == FaultKind::Cut && has_partitions;
        fault_counts(kind) || is_partition && fault_counts(FaultKind::OneWayCut)
    }

    /// Whether `nemesis.forever = false` rules out that a node is lost for good.
    pub(crate) fn needs_all_nodes(&self) -> bool {
        self.nemesis.as_ref().is_some_and(|nemesis| nemesis.forever == Some(false))
    }

    /// The value of `nemesis.crash-points`.
    pub fn crash_points(&self) -> Option<CrashPoints> {
        self.nemesis.as_ref()?.crash_points
    }

    /// Lets this thread print the names of nodes as a protocol has them with these options.
    pub fn name_nodes(&self, protocol: &dyn harness::DynProtocol, options: &Options) {
        sim_core::id::name_nodes_from(protocol.info().adapter.first_node());
        if protocol.info().is_foreign {
            harness::Services::of(protocol, options).label_nodes(crate::plan::nodes(
                &self.nodes,
                protocol,
                options,
                0,
            ));
        }
    }

    /// The scenarios to run: the variants, or this scenario if it has none.
    pub fn each(&self) -> &[Scenario] {
        match self.variants.as_slice() {
            [] => std::slice::from_ref(self),
            variants => variants,
        }
    }

    /// Each protocol in each variant.
    pub fn members(&self) -> impl Iterator<Item = (&Scenario, &Subject)> {
        self.each()
            .iter()
            .flat_map(|variant| variant.subjects.iter().map(move |subject| (variant, subject)))
    }

    /// Names for the members in their order: the protocol, the variant, or both if both differ.
    pub fn names(&self) -> Vec<String> {
        let name = |(member, subject): (&Scenario, &Subject)| match &member.variant {
            None => subject.protocol.clone(),
            Some(variant) if member.subjects.len() == 1 => variant.name.clone(),
            Some(variant) => format!("{}@{}", subject.protocol, variant.name),
        };
        self.members().map(name).collect()
    }

    /// Selects a variant by a name such as `raft/reads@lease`. Returns the name without the variant, and that variant.
    pub fn called(mut self, name: &str) -> (&str, Scenario) {
        if let Some((file, variant)) = name.rsplit_once('@') {
            let is_named =
                |member: &Scenario| member.variant.as_ref().is_some_and(|own| own.name == variant);
            if let Some(index) = self.variants.iter().position(is_named) {
                return (file, self.variants.swap_remove(index));
            }
        }
        (name, self)
    }

    /// The seeds to run if the caller does not choose others.
    pub fn own_seeds(&self) -> Range<u64> {
        match self.seed {
            Some(seed) => seed..seed.saturating_add(1),
            None => 0..self.seeds,
        }
    }
}

/// A protocol that a scenario runs.
#[derive(Clone, Debug)]
pub struct Subject {
    /// Its name.
    pub protocol: String,
    /// Its section, in its own type.
    pub options: Options,
    /// The options of the load, in the load's own type; none if there are no clients.
    pub load: Option<harness::LoadOptions>,
}

/// The number of nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Count {
    /// This number.
    N(u32),
    /// One of these numbers, which the seed draws.
    Any(Vec<u32>),
    /// The size that the protocol needs to survive this many faulty nodes.
    Tolerate(u32),
}

/// The clients and their requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clients {
    /// The number of clients.
    pub count: u32,
    /// The name of the load; none if there are no clients, or if each protocol uses its own default load.
    pub load: Option<String>,
    /// The pause between an answer and the next request (closed loop).
    pub think: SpanRange,
    /// The time between the starts of a client's requests, whether answers arrive or not (open loop).
    pub interval: Option<Span>,
    /// How long a client waits for an answer before it asks another node.
    pub timeout: Span,
    /// When a client gives up an operation, whose outcome is then unknown. Operations that start after all faults have
    /// healed are never given up.
    pub patience: Span,
    /// The most operations that each client starts; 0: no limit.
    pub operations: u32,
    /// Whether clients without listed operations draw theirs.
    pub others_random: bool,
    /// How many of the clients, the last ones, are guests: they send only listed operations, and change nothing before.
    pub guests: u32,
}

impl Clients {
    /// No clients, and the defaults of a file.
    pub(super) const NONE: Clients = Clients {
        count: 0,
        load: None,
        think: SpanRange::millis(5, 15),
        interval: None,
        timeout: Span::millis(500),
        patience: Span::secs(5),
        operations: 0,
        others_random: false,
        guests: 0,
    };
}

/// Random faults.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct Nemesis {
    /// The kinds of fault to inject: `"promised"` for those that the protocol promises to tolerate, `"all"`, or a list
    /// such as `["crash", "cut"]`. Default: `"promised"`.
    pub kinds: FaultKinds,
    /// Kinds of fault to leave out.
    #[serde(deserialize_with = "kinds")]
    pub except: Vec<FaultKind>,
    /// The time from the start of one fault to the start of the next.
    pub every: SpanRange,
    /// How long each fault lasts. If you test your own protocol and keep the default, faults in half of the seeds can
    /// last as long as the protocol's recovery time, so that they outlast its timeouts.
    #[serde(rename = "for")]
    pub lasts: SpanRange,
    /// How many nodes may be down at the same time, at least 1. A partition counts as one node. With `swarm = true`,
    /// some seeds exceed this number.
    pub at_once: u32,
    /// Allow faults that are outside the protocol's fault model. A violation then fails the run only if the protocol
    /// still promises that property under these faults.
    pub beyond: bool,
    /// The events that trigger random faults, such as `sends vote`. This needs `swarm = true`. Default: the protocol's
    /// messages, fsyncs and restarts.
    pub moments: Vec<String>,
    /// Vary the faults from seed to seed (swarm testing): how often they occur, how severe they are, which nodes they
    /// hit, and which events trigger them. Some seeds restart all nodes at once, unless `at-once = 1`.
    pub swarm: bool,

    // The following keys are checked against the rest of the file, so `File::nemesis` reads them.
    /// Cut and heal the network in turns of about this length, apart from the other faults.
    #[serde(skip)]
    pub partitions: Option<Span>,
    /// Whether faults aim at the messages of a program. Default: in a swarm test without `moments`.
    #[serde(skip)]
    pub aim: Option<bool>,
    /// Whether a swarm test may crash a node forever. Default: if the system has a node to spare.
    #[serde(skip)]
    pub forever: Option<bool>,
    /// The nodes of `spare`, which no random fault hits.
    #[serde(skip)]
    pub spared: Vec<NodeId>,
    /// The services of a model in `spare`.
    #[serde(skip)]
    pub spared_services: Vec<String>,
    /// Which crash points of a program are tried.
    #[serde(skip)]
    pub crash_points: Option<CrashPoints>,
}

impl Default for Nemesis {
    fn default() -> Nemesis {
        Nemesis {
            kinds: FaultKinds::Promised,
            except: Vec::new(),
            every: SpanRange::millis(500, 3_000),
            lasts: SpanRange::millis(100, 2_000),
            at_once: 2,
            beyond: false,
            moments: Vec::new(),
            swarm: false,
            partitions: None,
            aim: None,
            forever: None,
            spared: Vec::new(),
            spared_services: Vec::new(),
            crash_points: None,
        }
    }
}

impl Nemesis {
    /// A nemesis with `swarm = true`: each seed also draws how often and how hard faults occur, at which nodes, and for
    /// which events they wait.
    pub fn swarm() -> Nemesis {
        Nemesis {
            every: SpanRange::millis(200, 2_000),
            lasts: SpanRange::millis(100, 2_000),
            swarm: true,
            ..Nemesis::default()
        }
    }
}

/// The kinds of fault that a nemesis draws from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultKinds {
    /// Those that the protocol promises to survive.
    Promised,
    /// Every kind.
    All,
    /// These.
    These(Vec<FaultKind>),
}

/// A kind of fault by its name. The error lists the others.
struct Kind(FaultKind);

impl<'de> Deserialize<'de> for Kind {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Kind, D::Error> {
        struct Name;
        impl de::Visitor<'_> for Name {
            type Value = Kind;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a kind of fault such as \"crash\"")
            }
            fn visit_str<E: de::Error>(self, name: &str) -> Result<Kind, E> {
                FaultKind::named(name).map(Kind).ok_or_else(|| {
                    let known =
                        Vec::from_iter(FaultKind::ALL.into_iter().map(|kind| format!("`{kind}`")))
                            .join(", ");
                    E::custom(format!("unknown variant `{name}`, expected one of {known}"))
                })
            }
        }
        d.deserialize_str(Name)
    }
}

fn kinds<'de, D: Deserializer<'de>>(d: D) -> Result<Vec<FaultKind>, D::Error> {
    let kinds = Vec::<Kind>::deserialize(d)?;
    Ok(kinds.into_iter().map(|kind| kind.0).collect())
}

impl<'de> Deserialize<'de> for FaultKinds {
    /// Reads `"promised"`, `"all"`, or a list of kinds.
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<FaultKinds, D::Error> {
        struct Either;
        impl<'de> de::Visitor<'de> for Either {
            type Value = FaultKinds;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("\"promised\", \"all\" or a list of kinds such as [\"crash\", \"cut\"]")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<FaultKinds, E> {
                match text {
                    "promised" => Ok(FaultKinds::Promised),
                    "all" => Ok(FaultKinds::All),
                    other => Err(E::custom(format!(
                        "kinds of fault are in a list; write [\"{other}\"], or \"promised\", or \"all\""
                    ))),
                }
            }

            fn visit_seq<A: de::SeqAccess<'de>>(self, mut list: A) -> Result<FaultKinds, A::Error> {
                let mut these = Vec::new();
                while let Some(Kind(kind)) = list.next_element()? {
                    these.push(kind);
                }
                Ok(FaultKinds::These(these))
            }
        }

        d.deserialize_any(Either)
    }
}

impl JsonSchema for FaultKinds {
    fn schema_name() -> Cow<'static, str> {
        "Kinds".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let kind = generator.subschema_for::<FaultKind>();
        json_schema!({ "anyOf": [
            { "enum": ["promised", "all"] },
            { "type": "array", "items": kind },
        ] })
    }
}

impl<'de> Deserialize<'de> for Count {
    /// Reads a number, or a table with the key `any` or `tolerate`.
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Count, D::Error> {
        struct Either;
        #[derive(Deserialize)]
        #[serde(rename_all = "kebab-case")]
        enum Table {
            Any(Vec<u32>),
            Tolerate(u32),
        }

        impl<'de> de::Visitor<'de> for Either {
            type Value = Count;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a number of nodes: 5, { tolerate = 1 } or { any = [3, 5, 7] }")
            }

            fn visit_i64<E: de::Error>(self, count: i64) -> Result<Count, E> {
                // Numbers that do not fit are out of range, which is reported later with the range.
                Ok(Count::N(u32::try_from(count.max(0)).unwrap_or(u32::MAX)))
            }

            fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<Count, A::Error> {
                let table = de::value::MapAccessDeserializer::new(map);
                Ok(match Table::deserialize(table)? {
                    Table::Any(counts) => Count::Any(counts),
                    Table::Tolerate(faults) => Count::Tolerate(faults),
                })
            }
        }

        d.deserialize_any(Either)
    }
}

impl JsonSchema for Count {
    fn schema_name() -> Cow<'static, str> {
        "Count".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let count = serde_json::json!({ "type": "integer", "minimum": 1, "maximum": 1_000_000 });
        let table = |key: &str, value: serde_json::Value| {
            serde_json::json!({
                "type": "object", "properties": { key: value },
                "required": [key], "additionalProperties": false
            })
        };
        let any = serde_json::json!({
            "description": "One of these numbers of nodes is chosen at random for each seed.",
            "type": "array", "items": count, "minItems": 1
        });
        let faults = serde_json::json!({
            "description": "The number of faulty nodes to tolerate. Each protocol gets as many nodes as it \
                needs for that.",
            "type": "integer", "minimum": 0
        });
        json_schema!({ "anyOf": [count, table("tolerate", faults), table("any", any)] })
    }
}

//! A small catalogue with the names of five protocols, which is enough to read scenarios about them.

use protocols::catalogue::Section;
use protocols::{BugAbout, Catalogue, ClosedForm, Entry, Job, Options, Promise, RunOutput};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use sim_core::fault::{FaultKind, Role, Target};
use sim_core::outcome::Outcome;
use sim_core::{Settings, Span, SpanRange};
use std::any::Any;
use std::ops::RangeInclusive;
use std::sync::Arc;
use toml::Spanned;
use toml::de::{DeValue, Error, ValueDeserializer};

/// The section of Raft.
#[derive(Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct Raft {
    /// How long a follower waits for its leader before it asks for votes.
    pub election_timeout: SpanRange,
    /// How often a leader sends a heartbeat.
    pub heartbeat: Span,
    /// Planted bugs.
    pub bugs: Vec<RaftBug>,
}

#[derive(Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RaftBug {
    VoteNotPersisted,
}

impl Default for Raft {
    fn default() -> Raft {
        let (election_timeout, heartbeat) = (SpanRange::millis(150, 300), Span::millis(50));
        Raft { election_timeout, heartbeat, bugs: Vec::new() }
    }
}

/// A section with one timer.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct Plain {
    /// How long to wait.
    pub view_change_timeout: Option<Span>,
}

/// The requests of clients of a store.
#[derive(Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct Kv {
    /// The number of keys.
    pub keys: u32,
    /// The share of reads in percent.
    pub reads: u32,
}

impl Default for Kv {
    fn default() -> Kv {
        Kv { keys: 10, reads: 50 }
    }
}

pub struct Words {
    name: &'static str,
    roles: &'static [(&'static str, Target)],
    /// The kinds of message.
    kinds: &'static [&'static str],
    events: &'static [&'static str],
    properties: &'static [&'static str],
    loads: &'static [&'static str],
    /// How many more nodes each tolerated fault needs.
    size: u32,
}

const LEADER: Target = Target::The(Role::Leader);
const FOLLOWER: Target = Target::A(Role::Follower);
const FOLLOWERS: Target = Target::Every(Role::Follower);
const CANDIDATE: Target = Target::A(Role::Candidate);

static ALL: [Words; 5] = [
    Words {
        name: "raft",
        roles: &[
            ("leader", LEADER),
            ("a-follower", FOLLOWER),
            ("followers", FOLLOWERS),
            ("candidate", CANDIDATE),
        ],
        kinds: &["vote"],
        events: &["leads", "commits", "sends vote", "receives vote", "syncs", "boots"],
        properties: &["election-safety", "linearizable"],
        loads: &["kv", "append"],
        size: 2,
    },
    Words {
        name: "bully",
        roles: &[("leader", LEADER), ("candidate", CANDIDATE)],
        kinds: &[],
        events: &["leads", "boots"],
        properties: &["single-leader"],
        loads: &[],
        size: 1,
    },
    Words {
        name: "lock",
        roles: &[("leader", LEADER), ("holder", Target::Clients)],
        kinds: &[],
        events: &["leads", "enters"],
        properties: &["mutual-exclusion"],
        loads: &["lock"],
        size: 2,
    },
    Words {
        name: "pbft",
        roles: &[("leader", LEADER), ("primary", LEADER), ("a-backup", FOLLOWER)],
        kinds: &["prepare"],
        events: &["leads", "sends prepare"],
        properties: &["agreement", "linearizable"],
        loads: &["kv"],
        size: 3,
    },
    Words {
        name: "two-phase-commit",
        roles: &[("coordinator", LEADER), ("a-participant", FOLLOWER)],
        kinds: &["prepare"],
        events: &["sends prepare", "receives yes", "commits"],
        properties: &["atomicity"],
        loads: &["transfers"],
        size: 1,
    },
];

pub const CATALOGUE: Catalogue = Catalogue(&[&ALL[0], &ALL[1], &ALL[2], &ALL[3], &ALL[4]]);

fn typed<T: DeserializeOwned + Send + Sync + 'static>(
    value: Spanned<DeValue<'_>>,
) -> Result<Options, Error> {
    Ok(Arc::new(T::deserialize(ValueDeserializer::from(value))?))
}

/// The options in their own type.
pub fn as_type<T: Any>(options: &Options) -> &T {
    options.downcast_ref().expect("the type that was read")
}

impl Entry for Words {
    fn name(&self) -> &'static str {
        self.name
    }
    fn roles(&self) -> Vec<(&'static str, Target)> {
        self.roles.to_vec()
    }
    fn kinds(&self) -> &'static [&'static str] {
        self.kinds
    }
    fn events(&self) -> Vec<String> {
        self.events.iter().map(ToString::to_string).collect()
    }
    fn lies(&self) -> &'static [(&'static str, &'static str)] {
        if self.name == "pbft" { &[("wrong-view", ""), ("bad-newview", "")] } else { &[] }
    }
    fn liars(&self, _: &Options, nodes: u32) -> u32 {
        if self.name == "pbft" { nodes.saturating_sub(1) / 3 } else { 0 }
    }
    fn makes_liars(&self, kind: FaultKind) -> bool {
        kind.makes_liars() || self.name == "pbft" && kind.hurts_disks()
    }
    fn properties(&self) -> Vec<&'static str> {
        self.properties.to_vec()
    }
    fn closed_forms(&self) -> &'static [ClosedForm] {
        &[]
    }
    fn sizes(&self) -> RangeInclusive<u32> {
        1..=1_000
    }
    fn tolerating(&self, faults: u32) -> u32 {
        faults.saturating_mul(self.size).saturating_add(1)
    }
    fn loads(&self) -> Vec<&'static str> {
        self.loads.to_vec()
    }
    fn read_options(&self, section: Spanned<DeValue<'_>>) -> Result<Options, Error> {
        if self.name == "raft" { typed::<Raft>(section) } else { typed::<Plain>(section) }
    }
    fn read_load(&self, _: &str, rest: Spanned<DeValue<'_>>) -> Result<Options, Error> {
        typed::<Kv>(rest)
    }
    fn write_options(&self, _: &Options) -> Section {
        Section::new()
    }
    fn write_load(&self, _: &str, _: &Options) -> Section {
        Section::new()
    }
    fn reads_op(&self, text: &str) -> Option<String> {
        (!self.loads.is_empty() && text.starts_with("get ")).then(|| text.to_string())
    }
    fn example_ops(&self, load: &str) -> Vec<String> {
        if load == "kv" { vec!["get 1".into(), "get 2".into()] } else { Vec::new() }
    }
    fn options_schema(&self, generator: &mut SchemaGenerator) -> Schema {
        if self.name == "raft" {
            generator.subschema_for::<Raft>()
        } else {
            generator.subschema_for::<Plain>()
        }
    }
    fn load_schema(&self, generator: &mut SchemaGenerator) -> Schema {
        generator.subschema_for::<Kv>()
    }
    fn survives(&self, _: &Options) -> Vec<FaultKind> {
        use FaultKind::*;
        match self.name {
            "bully" => vec![Crash, Pause],
            "pbft" => {
                let mut kinds = vec![Crash, WipedCrash, Cut, Loss, Delay, LyingSync, BitRot];
                kinds.extend([Equivocate, Forge, Twins]);
                kinds
            }
            _ => vec![Crash, TornCrash, Restart, Pause, Cut, OneWayCut, Loss, Delay, ClockDrift],
        }
    }
    fn shortest_timer(&self, options: &Options) -> Span {
        options.downcast_ref::<Raft>().map_or(Span::millis(100), |raft| raft.heartbeat)
    }
    fn drift_bound(&self, _: &Options) -> u32 {
        500
    }

    // Reading a scenario needs nothing of the following.
    fn about(&self) -> &'static str {
        ""
    }
    fn endings(&self) -> Vec<&'static str> {
        Vec::new()
    }
    fn promises(&self, _: &Options) -> Vec<Promise> {
        Vec::new()
    }
    fn bugs(&self) -> Vec<BugAbout> {
        Vec::new()
    }
    fn plant(&self, _: &Options, _: &str) -> Option<Options> {
        None
    }
    fn unmask(&self, _: &Options, _: &str) -> Option<Options> {
        None
    }
    fn is_mutated(&self, _: &Options) -> bool {
        false
    }
    fn implied_by(&self, _: &str) -> &'static [&'static str] {
        &[]
    }
    fn settle(&self, _: &Options, _: &Settings) -> Span {
        Span::ZERO
    }
    fn default_options(&self) -> Options {
        Arc::new(())
    }
    fn run(&self, _: &Job<'_>) -> RunOutput {
        RunOutput { outcome: Outcome::default(), trace: None, recording: None, written: None }
    }
    fn script(&self, _: &str) -> Result<String, String> {
        Err("it has only names".into())
    }
}

//! A small catalogue with the names of five protocols, which is enough to read scenarios about them.

use protocols::catalogue::{OptionsFormat, Section};
use protocols::run::ordered::Explorable;
use protocols::{
    BugAbout, Catalogue, Contract, DynProtocol, Job, LoadOptions, Monitor, Options, Product,
    Promise, ProtocolInfo, RunOutput,
};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use sim_core::fault::{FaultId, FaultKind, Role, Target};
use sim_core::{NodeId, Span, SpanRange};
use std::sync::LazyLock;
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
    Ok(Options::new(T::deserialize(ValueDeserializer::from(value))?))
}

impl Words {
    fn tolerated_faults(&self) -> Vec<FaultKind> {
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

    fn describe(&self) -> ProtocolInfo {
        let mut info = ProtocolInfo::default();
        info.roles = self.roles.to_vec();
        info.claims_roles = true;
        info.kinds = self.kinds;
        info.events = self.events.iter().map(ToString::to_string).collect();
        info.properties = self.properties.to_vec();
        info.loads = self.loads.to_vec();
        info.nodes_to_tolerate = match self.size {
            1 => |faults| faults.saturating_add(1),
            2 => |faults| faults.saturating_mul(2).saturating_add(1),
            _ => |faults| faults.saturating_mul(3).saturating_add(1),
        };
        if self.name == "pbft" {
            info.lies = &[("wrong-view", ""), ("bad-newview", "")];
            info.is_byzantine = |kind| kind.is_byzantine() || kind.loses_synced_data();
        }
        info
    }
}

impl DynProtocol for Words {
    fn name(&self) -> &'static str {
        self.name
    }
    fn info(&self) -> &'static ProtocolInfo {
        static INFOS: LazyLock<Vec<ProtocolInfo>> =
            LazyLock::new(|| ALL.iter().map(Words::describe).collect());
        &INFOS[ALL.iter().position(|words| words.name == self.name).unwrap()]
    }
    fn contract<'a>(&self, options: &'a Options) -> Contract<'a> {
        let property = self.properties[0];
        let mut contract = Contract::default();
        contract.own_promises.push(Promise { property, under: self.tolerated_faults(), words: "" });
        contract.drift_bounds.push((property, 500));
        contract.shortest_timer =
            options.downcast::<Raft>().map_or(Span::millis(100), |raft| raft.heartbeat);
        if self.name == "pbft" {
            contract.byzantine_nodes = Box::new(|nodes| nodes.saturating_sub(1) / 3);
        }
        contract
    }
    fn format(&self) -> &dyn OptionsFormat {
        self
    }

    // Reading a scenario needs nothing of the following.
    fn run(&self, _: &Job<'_>, _: &dyn Monitor) -> RunOutput {
        RunOutput::default()
    }
    fn quorums(&self, _: &Job<'_>, _: &[Vec<NodeId>]) -> Option<Vec<bool>> {
        None
    }
    fn fatal_crashes(&self, _: &Job<'_>, _: u32) -> Vec<FaultId> {
        Vec::new()
    }
    fn explorable(&self) -> Option<Explorable> {
        None
    }
    fn script(&self, _: &str) -> Result<String, String> {
        Err("it has only names".into())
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
    fn has_planted_bug(&self, _: &Options) -> bool {
        false
    }
}

impl OptionsFormat for Words {
    fn default_options(&self) -> Options {
        Options::new(())
    }
    fn defaults(&self) -> Section {
        Section::new()
    }
    fn products(&self) -> &'static [Product] {
        &[]
    }
    fn further_keys(&self) -> Vec<String> {
        Vec::new()
    }
    fn further_client_keys(&self) -> Vec<String> {
        Vec::new()
    }
    fn read_options(&self, section: Spanned<DeValue<'_>>) -> Result<Options, Error> {
        if self.name == "raft" { typed::<Raft>(section) } else { typed::<Plain>(section) }
    }
    fn read_load(&self, _: &str, rest: Spanned<DeValue<'_>>) -> Result<LoadOptions, Error> {
        Ok(LoadOptions::new(Kv::deserialize(ValueDeserializer::from(rest))?))
    }
    fn read_op(&self, text: &str) -> Option<String> {
        (!self.loads.is_empty() && text.starts_with("get ")).then(|| text.to_string())
    }
    fn write_options(&self, _: &Options) -> Section {
        Section::new()
    }
    fn write_load(&self, _: &str, _: &LoadOptions) -> Section {
        Section::new()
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
}

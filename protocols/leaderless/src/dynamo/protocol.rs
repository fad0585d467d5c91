//! The Dynamo-style store as a `Protocol`: which options give which promises, and its time limits.

use super::bugs::Bug;
use super::config::{Config, Conflicts, Coordinator, FanOut, ReadRepair, Tombstones};
use super::invariants::{
    Durability, Extensions, FRESH, MONOTONIC, OWN_WRITES, Reads, Repairs, Rounds, Routing, Storage,
    Upkeep, Values,
};
use super::membership::STAGES;
use super::properties::*;
use super::quorum::ATTEMPTS;
use super::{Dynamo, MAX_NODES};
use crate::store::{Action, can_read};
use checkers::kit::DamagedDisks;
use checkers::properties::{CATCH_UP, LIVE_AGAIN};
use harness::promise::CRASH_RECOVERY;
use harness::{ClosedForm, Configured, Description, Protocol, Setup};
use sim_core::{Nodes, SettingWarning, Settings, Span};

const MESSAGES: ClosedForm = ClosedForm {
    measure: "messages-per-op",
    formula: "2(n - 1)",
    of: |n| 2 * n.saturating_sub(1),
    about: "messages for a get or put without repairs, if every node is a replica (section 4.5)",
};

impl Protocol for Dynamo {
    type Safety = (
        Durability,
        Reads<FRESH>,
        Reads<OWN_WRITES>,
        Reads<MONOTONIC>,
        Values,
        Storage,
        Routing,
        Rounds,
        Upkeep,
        DamagedDisks,
        Extensions,
        Repairs,
    );

    fn about() -> &'static str {
        "a leaderless store with quorums, siblings, hints and anti-entropy (DeCandia et al., 2007)"
    }

    /// Declares the promises, limits and measures of the store for these options.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let has_siblings = config.conflicts == Conflicts::Siblings;
        let keeps_tombstones = config.tombstones == Tombstones::Keep;
        let streams_data = !config.joins_empty();

        // With strict quorums and R + W > N, each read meets each acknowledged write.
        let quorums_overlap = has_siblings
            && keeps_tombstones
            && streams_data
            && !config.sloppy
            && config.r + config.w > config.n;
        let writes_back = quorums_overlap && config.read_repair == ReadRepair::Blocking;
        let repairs_reads = config.read_repair != ReadRepair::Off;

        Description::<Self>::new()
            // What a node must still have after a restart.
            .durable("its copies", |a, b| a.data == b.data)
            .durable("its hints", |a, b| a.hints == b.hints)
            .durable("the stage of the ring", |a, b| a.stage == b.stage)
            .durable("its counter", |a, b| a.counter == b.counter)
            // What clients can rely on depends on the quorums, the sessions and the handling of conflicts.
            .promise_if(has_siblings && streams_data, CRASH_RECOVERY, &[NO_LOST_WRITE])
            .promise(CRASH_RECOVERY, &[TRUE_SIBLINGS])
            .promise_if(quorums_overlap, CRASH_RECOVERY, &[FRESH_READS])
            .promise_if(quorums_overlap || config.sessions, CRASH_RECOVERY, &[READ_YOUR_WRITES])
            .promise_if(writes_back || config.sessions, CRASH_RECOVERY, &[MONOTONIC_READS])
            // Each mechanism that is on must work.
            .promise_if(config.anti_entropy, CRASH_RECOVERY, &[REPLICAS_CONVERGE])
            .promise(CRASH_RECOVERY, &[HINTS_DELIVERED, VALID_VALUES, VERSIONS_STORED])
            .promise(CRASH_RECOVERY, &[REQUESTS_ROUTED, QUORUM_ROUNDS])
            .promise_if(repairs_reads, CRASH_RECOVERY, &[READS_REPAIR])
            .promise(CRASH_RECOVERY, &[BACKGROUND_WORK])
            .promise_if(config.has_hints(), CRASH_RECOVERY, &[HINTS_KEPT])
            .promise_if(!keeps_tombstones, CRASH_RECOVERY, &[TOMBSTONES_KEPT])
            .promise_if(
                config.checks_quorums() && streams_data,
                CRASH_RECOVERY,
                &[WRITES_ON_QUORUM],
            )
            .promise_if(!config.ring_changes.is_empty(), CRASH_RECOVERY, &[RING_CHANGES_END])
            .promise(CRASH_RECOVERY, &[LIVE_AGAIN])
            .deadlines(
                &[REPLICAS_CONVERGE, HINTS_DELIVERED, RING_CHANGES_END],
                |(.., extensions, repairs), nodes, healed| {
                    [repairs.unfinished(nodes, healed), extensions.unfinished(nodes, healed)]
                        .concat()
                },
            )
            // A property applies only if the options and the load use what it is about.
            .without(&[CATCH_UP])
            .only_if(has_siblings, &[TRUE_SIBLINGS])
            .only_if(!keeps_tombstones, &[TOMBSTONES_KEPT])
            .only_if(repairs_reads, &[READS_REPAIR])
            .only_if(config.has_hints(), &[HINTS_KEPT])
            .only_if(config.checks_quorums(), &[WRITES_ON_QUORUM])
            .only_when(reads, &[FRESH_READS, READ_YOUR_WRITES, MONOTONIC_READS])
            .only_when(reads, &[NO_RESURRECTION, READS_REPAIR])
            .only_when(deletes, &[TOMBSTONES_KEPT, NO_RESURRECTION])
            .only_when(can_have_hints, &[HINTS_DELIVERED])
            .only_when(has_rounds, &[QUORUM_ROUNDS])
            .only_when(|setup| asks_others(setup, fitted(setup).r), &[READS_REPAIR])
            .only_when(|setup| fitted(setup).n > 1, &[REPLICAS_CONVERGE])
            .only_when(changes_ring, &[RING_CHANGES_END])
            // The measures, sizes and times of a run, and the checks of the options.
            .measures(crate::measures::dynamo())
            .closed_forms(&[MESSAGES])
            .optional_kinds(&["reap", "finished", "stream", "stream-ack"])
            .nodes(1..=MAX_NODES)
            .roles(&[])
            .can_make_progress(can_make_progress)
            .recovery_time(|settings| recovery_time(config, settings))
            .timeouts(&[("timeout", config.timeout)])
            .shortest_timer(config.timeout.min(config.repair_interval))
            .validate(|options| options.config.validate())
            .warnings(warnings)
            .bugs(|config| &mut config.bugs)
            .unmask(Bug::config)
    }
}

/// The options, reduced to what a cluster of this size allows.
fn fitted(setup: &Setup<'_, Dynamo>) -> Config {
    setup.config.within(setup.settings.nodes)
}

fn reads(setup: &Setup<'_, Dynamo>) -> bool {
    setup.clients.is_some_and(can_read)
}

fn deletes(setup: &Setup<'_, Dynamo>) -> bool {
    setup.calls(|op| op.action == Action::Put(None))
}

fn changes_ring(setup: &Setup<'_, Dynamo>) -> bool {
    fitted(setup).rings(setup.settings.nodes).len() > 1
}

fn can_have_hints(setup: &Setup<'_, Dynamo>) -> bool {
    let config = fitted(setup);
    config.sloppy && config.n < setup.settings.nodes || config.has_hints()
}

/// Whether a replica that coordinates a request with this quorum asks other nodes.
fn asks_others(setup: &Setup<'_, Dynamo>, quorum: u32) -> bool {
    fitted(setup).n > 1 && (quorum > 1 || setup.config.fan_out == FanOut::All)
}

/// Whether any coordinator asks other nodes.
fn has_rounds(setup: &Setup<'_, Dynamo>) -> bool {
    let config = fitted(setup);
    asks_others(setup, config.r.max(config.w))
        || config.coordinator == Coordinator::Any && config.n < setup.settings.nodes
        || config.n > 1 && config.fan_out == FanOut::QuorumReads
}

fn warnings(setup: &Setup<'_, Dynamo>) -> Vec<SettingWarning> {
    let mut all = setup.config.warnings(setup.settings.nodes);
    let times = setup.config.ring_changes.iter().map(|change| change.at);
    all.extend(setup.too_late("ring-changes", &Vec::from_iter(times)));
    all
}

/// Every key needs its quorums. A session can need a version that only one node has, and a change of the ring needs
/// all nodes.
fn can_make_progress(nodes: &Nodes<Dynamo>) -> bool {
    let Some((_, Dynamo { config, rings, .. })) = nodes.live().next() else { return false };
    let last = STAGES * (rings.len() as u32 - 1);
    let needs_all = config.sessions || nodes.live().any(|(_, node)| node.stage < last);
    let down = nodes.len().saturating_sub(nodes.live().count());
    let candidates = if config.sloppy { nodes.len() } else { config.n as usize };
    down == 0 || !needs_all && down + config.r.max(config.w) as usize <= candidates
}

/// Old rounds end, and each node has ten turns with each peer, because one lost message ends an exchange. Each
/// stage of a change of the ring has ten turns too.
fn recovery_time(config: &Config, settings: &Settings) -> Span {
    let hop = settings.network.longest_delay() + settings.costs.sync.to;
    let turns = if config.anti_entropy { 10 * u64::from(settings.nodes) } else { 10 };
    let stages = u64::from(STAGES) * config.ring_changes.len() as u64;
    config.timeout * ATTEMPTS
        + (config.repair_interval + hop) * (10 * stages)
        + config.repair_interval * turns
        + hop * u64::from(config.merkle_depth + 10)
        + Span::secs(2)
}

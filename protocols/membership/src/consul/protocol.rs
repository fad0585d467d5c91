//! Consul as a `Protocol`: its promises, sizes and time limits.

use super::bugs::Bug;
use super::catalog::Catalog;
use super::clients::load::{Edits, Watch};
use super::config::{DRIFT, Reads, SessionChecks};
use super::invariants::{
    Answers, Background, Health, Holders, Leaders, Pools, Queries, Reports, Routes, Sessions,
    diverged,
};
use super::layout::Dc;
use super::{Agent, Config};
use crate::properties::*;
use crate::swim::invariants::{Detection, Updates};
use crate::swim::{self, LIST_PROMISES};
use consensus::raft::{self, Raft};
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol, Setup};
use sim_core::fault::FaultKind;
use sim_core::{NodeSet, Nodes, Property, Settings, Span, SpanRange};

const ALWAYS: &[Property] = &[
    SWIM_RULES,
    CHECKS_REPORTED,
    REQUESTS_ROUTED,
    TIMELY_UPDATES,
    TRUTHFUL_CHECKS,
    SESSION_HEALTH,
    SESSION_TTL,
    LOCK_DELAY,
    GROWING_SEQUENCER,
    FENCED,
    SEPARATE_CATALOGS,
    CATALOG_CONVERGES,
    RULES_REPLICATE,
    SEPARATE_SERVICES,
    BLOCKING_QUERIES,
    NO_LOST_UPDATE,
];

const UNLESS_STALE: &[Property] = &[
    LINEARIZABLE.means("in each data center, operations appear atomic and respect real time"),
    HEALTHY_LOOKUPS,
    ACCESS_RULES,
];

const EXCLUSIVE: Property = MUTUAL_EXCLUSION.means(
    "two clients never believe they hold the same lock, if `holder-timeout` is at least 3% below `lock-delay`",
);

impl Protocol for Agent {
    type Safety = (
        Detection,
        Updates,
        Health,
        Sessions,
        Holders,
        Answers,
        Pools,
        Reports,
        Routes,
        Leaders,
        Background,
        Queries,
    );

    fn about() -> &'static str {
        "a model of Consul on SWIM and Raft: health checks, sessions, locks, data centers and ACLs"
    }

    /// Declares the promises, limits and measures of Consul for these options.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let load = &config.load;
        let timers = config.check_interval.min(config.anti_entropy);
        let measures =
            [harness::lock_measures(), crate::measures::swim(), crate::measures::consul()];
        let election_timeout =
            config.tuning.raft_timeout().unwrap_or(config.raft().election_timeout.from);

        promises(config)
            .deadlines(
                &[CRASHES_DETECTED, MEMBERS_REJOIN, CATALOG_CONVERGES, RULES_REPLICATE],
                |(detection, ..), nodes, healed| {
                    [detection.unfinished(nodes, healed), diverged(nodes)].concat()
                },
            )
            // Most properties apply only if the clients use the feature that they are about.
            .only_when(
                |setup| setup.clients.is_some(),
                &[TRUTHFUL_CHECKS, CHECKS_REPORTED, APPLICATION_RULES, RULES_REPLICATE],
            )
            .only_when(uses_locks, &[SESSION_HEALTH, GROWING_SEQUENCER, SESSION_TTL, LOCK_DELAY])
            .only_when(uses_locks, &[MUTUAL_EXCLUSION, LOCK_RECIPE, LOCK_PROGRESS])
            .only_when(|setup| uses_locks(setup) && setup.settings.clients > 1, &[FENCED])
            .only_when(looks_up, &[HEALTHY_LOOKUPS, SEPARATE_CATALOGS, SEPARATE_SERVICES])
            .only_when(makes_calls, &[CALLS_ANSWERED])
            .only_when(|setup| setup.clients.is_some() && makes_calls(setup), &[ACCESS_RULES])
            // These depend on the options.
            .only_if(config.tuning.services > 1, &[SEPARATE_SERVICES])
            .only_if(load.watch != Watch::None, &[BLOCKING_QUERIES])
            .only_if(matches!(load.edits, Edits::Cas | Edits::Put), &[NO_LOST_UPDATE])
            .only_if(config.swim.suspicion > 0, &[TIME_TO_REFUTE])
            .only_if(config.session_checks == SessionChecks::None, &[SESSION_TTL])
            .only_if(config.lock_delay > Span::ZERO, &[LOCK_DELAY])
            .only_if(config.datacenters > 1, &[SEPARATE_CATALOGS, RULES_REPLICATE])
            .only_if(!config.rules.is_empty(), &[ACCESS_RULES, RULES_REPLICATE])
            // The size of the cluster, and the nodes that it needs.
            .nodes(2..=100)
            .nodes_to_tolerate(|faults| faults.saturating_mul(2).saturating_add(1).max(2))
            // A client needs its own agent, and only n1 is sure to have one.
            .can_make_progress(|nodes| nodes.process(0).is_some() && has_quorum(nodes))
            .quorum(has_quorum)
            .members(primary_servers)
            // The times of a run, and the checks of the options.
            .recovery_time(|settings| recovery_time(config, settings))
            // As in SWIM, a network that loses messages can disturb the lists again at any time.
            .time_after_recovery(|_| Span::ZERO)
            .timeouts(&[
                ("raft-multiplier", election_timeout),
                ("swim.timeout", config.swim.timeout),
            ])
            .shortest_timer(
                swim::shortest_timer(&config.swim).min(config.raft().heartbeat).min(timers),
            )
            .validate(validate)
            .warnings(super::warnings::all)
            .measures(measures.concat())
            .connect(|config, clients| config.load = clients.load.clone())
            .bugs::<Bug>(|config| &mut config.bugs)
    }
}

fn promises<'a>(config: &Config) -> Description<'a, Agent> {
    let raft = config.raft();
    let mut of_log = Raft::<Catalog>::describe(Configured::new(&raft)).promised().to_vec();
    of_log.retain(|promise| [LIVE_AGAIN.name, CATCH_UP.name].contains(&promise.property));

    // The promises of a service usually come with `linearizable`.
    let of_clients = [APPLICATION_RULES, LOCK_RECIPE, CALLS_ANSWERED, LOCK_PROGRESS];
    let of_reads = if config.reads == Reads::Stale { &of_clients } else { UNLESS_STALE };
    let mut own = [&LIST_PROMISES, ALWAYS, of_reads].concat();
    own.retain(|property| config.load.edits != Edits::Put || *property != NO_LOST_UPDATE);

    let mut without_pauses = CRASH_RECOVERY.to_vec();
    without_pauses.retain(|kind| *kind != FaultKind::Pause);
    Description::new()
        .promises(of_log)
        .promise(CRASH_RECOVERY, &own)
        .promise_if(config.holders_stop_in_time(), &without_pauses, &[EXCLUSIVE])
        .max_drift(DRIFT, &[MUTUAL_EXCLUSION, LOCK_DELAY, SESSION_TTL, BLOCKING_QUERIES])
        .max_drift((config.reads == Reads::Default).then_some(DRIFT), UNLESS_STALE)
}

fn uses_locks(setup: &Setup<'_, Agent>) -> bool {
    setup.clients.is_some_and(|clients| clients.load.locks)
}

fn looks_up(setup: &Setup<'_, Agent>) -> bool {
    setup.clients.is_some_and(|clients| clients.load.lookups)
}

fn makes_calls(setup: &Setup<'_, Agent>) -> bool {
    uses_locks(setup) || looks_up(setup) || setup.config.load.makes_calls()
}

/// Each data center needs a majority of its servers.
fn has_quorum(nodes: &Nodes<Agent>) -> bool {
    let up: NodeSet = nodes.live().map(|(machine, _)| nodes.identity(machine)).collect();
    nodes.live().next().is_some_and(|(_, Agent { layout, .. })| {
        layout.datacenters().all(|dc| NodeSet::from_iter(layout.servers(dc)).has_majority_in(up))
    })
}

fn primary_servers(nodes: &Nodes<Agent>) -> Option<NodeSet> {
    let (_, agent) = nodes.live().next()?;
    Some(agent.layout.servers(Dc::PRIMARY).into_iter().collect())
}

fn recovery_time(config: &Config, settings: &Settings) -> Span {
    let of_log = |raft: raft::Config| {
        Raft::<Catalog>::describe(Configured::new(&raft)).recovery_time_with(settings)
    };
    // A follower of HashiCorp's Raft can take three timeouts to start an election.
    let elections = config.tuning.raft_timeout().map_or(Span::ZERO, |from| {
        let election_timeout = SpanRange { from, to: from * 3 };
        of_log(raft::Config { election_timeout, ..config.raft() })
    });
    let usual = config.swim.settling(settings.nodes).in_tenths();
    let lists = swim::recovery_time(&config.swim, settings).max(usual);
    let reports = (config.anti_entropy + config.check_interval + config.renew) * 2;
    lists + of_log(config.raft()) + elections + reports + config.load.longest_wait()
}

fn validate(options: Configured<'_, Agent>) -> Option<String> {
    let config = options.config;
    if !config.swim.mechanisms.reconnect {
        return Some("reconnect must be true, because Consul's agents always reconnect".to_owned());
    }
    config.complaint().or_else(|| config.tuning.session_complaint(config))
}

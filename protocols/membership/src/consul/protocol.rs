//! Consul as a `Protocol`: its promises, sizes and time limits.

use super::added::{Edits, Options, Usage, Watch};
use super::bugs::Bug;
use super::catalog::Catalog;
use super::config::{DRIFT, Reads, SessionChecks};
use super::invariants::{
    Answers, Background, CLIENT_PROMISES, Health, Holders, Leaders, Pools, Queries, Reports,
    Routes, Sessions, diverged,
};
use super::layout::Dc;
use super::{Agent, Config};
use crate::swim::invariants::{Detection, Updates};
use crate::swim::{LIST_PROMISES, Mechanisms, Swim};
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol, Setup};
use consensus::raft;
use consensus::raft::Raft;
use sim_core::fault::FaultKind;
use sim_core::{Added, NodeSet, Nodes, SettingWarning, Settings, Span, SpanRange, Time};
use std::ops::RangeInclusive;

const ALWAYS: [(&str, &str); 16] = [
    (
        "swim-rules",
        "each agent follows the rules of SWIM, in its data center and among the servers",
    ),
    (
        "checks-reported",
        "an agent checks each instance in each interval, and reports changes until the catalog has them",
    ),
    (
        "requests-routed",
        "an agent forwards each request towards a server that can answer it, or refuses it",
    ),
    (
        "timely-updates",
        "a leader records dead and returned nodes, expired sessions and ended lock-delays when due",
    ),
    (
        "truthful-checks",
        "an agent keeps an instance as passing only if its check succeeded in the last interval",
    ),
    (
        "session-health",
        "a session ends and loses its lock in the step in which one of its checks fails",
    ),
    (
        "session-ttl",
        "a session without checks lasts for at least its time to live after each renewal",
    ),
    (
        "lock-delay",
        "no session acquires a lock during the lock-delay of a session that ended while holding it",
    ),
    ("growing-sequencer", "each new holder of a lock gets a higher lock index"),
    (
        "fenced",
        "the database accepts no write with an old fencing token after one with a newer token",
    ),
    ("separate-catalogs", "a lookup returns only instances of the data center that it names"),
    (
        "catalog-converges",
        "after all faults have healed, the catalog has the true nodes and each agent's checks",
    ),
    (
        "rules-replicate",
        "after all faults have healed, all data centers have the same access rules",
    ),
    ("separate-services", "a lookup returns only instances of the service that it names"),
    (
        "blocking-queries",
        "a blocking query returns when its answer has a higher index or its time is over, and no sooner",
    ),
    (
        "no-lost-update",
        "two increments of a counter with compare-and-set never write the same number",
    ),
];

const UNLESS_STALE: [(&str, &str); 3] = [
    (
        "linearizable",
        "in each data center, an operation takes effect at one instant during its call",
    ),
    ("healthy-lookups", "a lookup returns no instance whose failure the catalog has recorded"),
    ("access-rules", "a data center refuses exactly the requests that its access rules forbid"),
];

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

    const ENDINGS: &'static [&'static str] =
        &["crashes-detected", "members-rejoin", "catalog-converges", "rules-replicate"];

    fn about() -> &'static str {
        "SWIM beside a catalog on Raft: health checks, sessions, locks, data centers and access rules"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        let mut own = [&LIST_PROMISES[..], &ALWAYS].concat();
        if config.reads != Reads::Stale {
            own.extend(UNLESS_STALE);
        } else {
            // The promises of a service usually come with `linearizable`.
            own.extend(CLIENT_PROMISES.iter().map(|one| (one.property, one.words)));
        }
        let mut promises = Raft::<Catalog>::promises(&config.raft());
        promises.retain(|one| matches!(one.property, "live-again" | "catch-up"));
        promises.extend(Promise::all_under(CRASH_RECOVERY, own));
        if config.holders_stop_in_time() {
            promises.push(Promise {
                property: "mutual-exclusion",
                under: CRASH_RECOVERY.iter().copied().filter(|kind| *kind != FaultKind::Pause).collect(),
                words: "two clients never believe that they hold the same lock, if `holder-timeout` is at least 3 % \
                        shorter than `lock-delay`",
            });
        }
        promises
    }

    fn promises_with(config: &Config, added: &Added) -> Vec<Promise> {
        let (mut promises, is_blind) =
            (Self::promises(config), added.get::<Usage>().edits == Edits::Put);
        promises.retain(|one| !(is_blind && one.property == "no-lost-update"));
        promises
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        let (config, load) = (setup.config, setup.clients.map(|clients| &clients.load));
        let (locks, lookups) = load.map_or((false, false), |load| (load.locks, load.lookups));
        let has_rules = load.is_some() && !config.rules.is_empty();
        let (usage, services) = (setup.added.get::<Usage>(), setup.added.get::<Options>().services);
        let calls = locks || lookups || usage.makes_calls();
        match property {
            "separate-services" => lookups && services > 1,
            "blocking-queries" => usage.watch != Watch::None,
            "no-lost-update" => matches!(usage.edits, Edits::Cas | Edits::Put),
            "time-to-refute" => config.swim.suspicion > 0,
            "truthful-checks" | "checks-reported" | "application-rules" => load.is_some(),
            "session-health" | "growing-sequencer" | "mutual-exclusion" | "lock-recipe"
            | "lock-progress" => locks,
            "session-ttl" => locks && config.session_checks == SessionChecks::None,
            "lock-delay" => locks && config.lock_delay > Span::ZERO,
            "fenced" => locks && setup.settings.clients > 1,
            "healthy-lookups" => lookups,
            "separate-catalogs" => lookups && config.datacenters > 1,
            "calls-answered" => calls,
            "access-rules" => has_rules && calls,
            "rules-replicate" => has_rules && config.datacenters > 1,
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        super::warnings::all(setup)
    }

    common::plants!(Bug);

    fn sizes() -> RangeInclusive<u32> {
        2..=100
    }

    fn tolerating(faults: u32) -> u32 {
        Raft::<Catalog>::tolerating(faults).max(2)
    }

    /// Each data center needs a majority of its servers. A client needs its own agent, and only n1 is sure to have one.
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        let up: NodeSet = nodes.live().map(|(machine, _)| nodes.identity(machine)).collect();
        nodes.process(0).is_some_and(|Agent { layout, .. }| {
            layout
                .datacenters()
                .all(|dc| NodeSet::from_iter(layout.servers(dc)).has_majority_in(up))
        })
    }

    fn members(nodes: &Nodes<Self>) -> Option<NodeSet> {
        let (_, agent) = nodes.live().next()?;
        Some(agent.layout.servers(Dc::PRIMARY).into_iter().collect())
    }

    fn unfinished(
        safety: &Self::Safety,
        nodes: &Nodes<Self>,
        before: Time,
    ) -> Vec<(&'static str, String)> {
        [safety.0.unfinished(nodes, before), diverged(nodes)].concat()
    }

    fn settle(config: &Config, settings: &Settings) -> Span {
        let reports = (config.anti_entropy + config.check_interval + config.renew) * 2;
        Swim::settle(&config.swim, settings)
            + Raft::<Catalog>::settle(&config.raft(), settings)
            + reports
    }

    fn settle_with(config: &Config, added: &Added, settings: &Settings) -> Span {
        // A follower of HashiCorp's Raft can take three timeouts to start an election.
        let elections = added.get::<Options>().raft_timeout().map_or(Span::ZERO, |from| {
            let election_timeout = SpanRange { from, to: from * 3 };
            Raft::<Catalog>::settle(&raft::Config { election_timeout, ..config.raft() }, settings)
        });
        let lists = Swim::settle_with(&config.swim, added, settings);
        let more_for_lists = Span(lists.0.saturating_sub(Swim::settle(&config.swim, settings).0));
        Self::settle(config, settings)
            + more_for_lists
            + elections
            + added.get::<Usage>().longest_wait()
    }

    fn afterglow(config: &Config, settings: &Settings) -> Span {
        Swim::afterglow(&config.swim, settings)
    }

    fn shortest_timer(config: &Config) -> Span {
        let own = config.check_interval.min(config.anti_entropy);
        Swim::shortest_timer(&config.swim).min(config.raft().heartbeat).min(own)
    }

    fn drift_bound(config: &Config, property: &str) -> Option<u32> {
        match property {
            "mutual-exclusion" | "lock-delay" | "session-ttl" | "blocking-queries" => Some(DRIFT),
            "linearizable" | "healthy-lookups" | "access-rules"
                if config.reads == Reads::Default =>
            {
                Some(DRIFT)
            }
            _ => None,
        }
    }

    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }

    fn complaint_with(config: &Config, added: &Added) -> Option<String> {
        if !added.get::<Mechanisms>().reconnect {
            return Some(
                "reconnect must be true, because Consul's agents always reconnect".to_owned(),
            );
        }
        config.complaint().or_else(|| added.get::<Options>().session_complaint(config))
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        [common::lock_measures(), crate::measures::swim(), crate::measures::consul()].concat()
    }
}

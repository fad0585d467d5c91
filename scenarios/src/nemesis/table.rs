//! All patterns of random faults. A seed has one main pattern, and any number of additions.
//!
//! The lists in `docs/catalogue/swarm.md` come from this table.
//!
//! Do not add a row just to catch one bug that was missed, because all rows compete for the same seeds.

use super::conditions::{
    can_aim_at_servers, can_lose_most_nodes, can_lose_node, can_try, exchanges_json, has_algorithm,
    has_crashes, has_drift_bound, has_points, is_free, needs_points, swarm_with,
};
use super::crash_points::CrashPoints;
use super::draft::{Draft, Setup};
use super::servers::TROUBLES;
use super::{NAMED, aim, facts, outages, requests};
use Seeds::{AllButOneIn, OfAllTen, OfTen, OneIn};
use harness::Services;
use sim_core::Rng;
use sim_core::fault::FaultKind::*;

pub(super) struct Pattern<Share> {
    pub name: &'static str,
    pub share: Share,
    pub about: &'static str,
    pub applies: fn(&Setup<'_>) -> bool,
    pub generate: fn(&mut Draft<'_>, &mut Rng),
}

/// How many of each 16 seeds have a main pattern: for several services, and for other real servers.
pub(super) struct Dealt {
    pub applications: u64,
    pub servers: u64,
}

/// Which seeds have an addition.
pub(super) struct Added {
    pub seeds: Seeds,
    /// The main patterns that can have it.
    pub to: &'static [&'static str],
    /// Its random numbers. The nemeses have those up to 15, and other modules have 19 and 32 to 34.
    pub stream: u64,
}

pub(super) enum Seeds {
    OneIn(u64),
    AllButOneIn(u64),
    /// By their last digits.
    OfTen(&'static [u64]),
    /// The same, but seeds with `outages` count too, because the machines must agree on these seeds.
    OfAllTen(&'static [u64]),
}

const MIXED: &[&str] = &["mixed", "mixed-crash-points"];
const WITH_RESTARTS: &[&str] = &["mixed", "mixed-crash-points", "senders-end", "peers-fail"];
pub(super) const ANY: &[&str] = &[];
/// The name of a pattern whose faults are known only after the servers have run.
pub const AIMED_SERVERS: &str = "aimed-at-servers";
pub(super) const FIRST_START: &str = "first-start";

/// If the pattern of a seed does not apply, the seed gets the first one that does.
pub(super) static MAIN: &[Pattern<Dealt>] = &[
    Pattern {
        name: "all-crash-points",
        share: Dealt { applications: 0, servers: 0 },
        about: "Only crashes, at each crash point in turn. All seeds use this schedule if \
                `crash-points` is `all`.",
        applies: |setup| setup.crash_points == Some(CrashPoints::All) && has_crashes(setup),
        generate: |draft, rng| draft.all_crash_points(rng),
    },
    Pattern {
        name: "mixed",
        share: Dealt { applications: 0, servers: 2 },
        about: "Up to 8 nemeses inject random faults independently. Seeds whose own schedule does \
                not apply also use this one.",
        applies: |setup| !needs_points(setup),
        generate: |draft, _| draft.nemeses(&draft.setup.allowed),
    },
    Pattern {
        name: "mixed-crash-points",
        share: Dealt { applications: 1, servers: 2 },
        about: "The faults of `mixed`, plus crashes at crash points.",
        applies: |setup| has_points(setup) && has_crashes(setup),
        generate: |draft, rng| {
            draft.nemeses(&draft.setup.allowed);
            draft.some_crash_points(rng);
        },
    },
    Pattern {
        name: "failed-syncs",
        share: Dealt { applications: 1, servers: 1 },
        about: "Some fsyncs fail, and power is lost only at the end, because an earlier restart \
                would repair the damage from a log.",
        applies: |setup| is_free(setup) && has_points(setup) && setup.allows(&[IoError, Crash]),
        generate: |draft, rng| draft.failed_syncs(rng),
    },
    Pattern {
        name: "crash-points",
        share: Dealt { applications: 0, servers: 3 },
        about: "Only crashes and disk errors at crash points, because a server reaches more of \
                these points without other faults.",
        applies: |setup| is_free(setup) && has_points(setup) && has_crashes(setup),
        generate: |draft, rng| draft.some_crash_points(rng),
    },
    Pattern {
        name: "troubled-machine",
        share: Dealt { applications: 0, servers: 2 },
        about: "One server hangs, or its disk is full or fails, and then it loses power.",
        applies: |setup| {
            is_free(setup)
                && !needs_points(setup)
                && setup.allows(&[Crash])
                && !setup.allowed_of(&TROUBLES).is_empty()
        },
        generate: |draft, rng| draft.troubled_machine(rng),
    },
    Pattern {
        name: "hiccups",
        share: Dealt { applications: 1, servers: 2 },
        about: "One node stalls often and briefly, so that requests pile up and then run at once. \
                Nothing restarts.",
        applies: |setup| is_free(setup) && !needs_points(setup) && setup.allows(&[Freeze]),
        generate: |draft, rng| draft.hiccups(rng),
    },
    Pattern {
        name: "long-lives",
        share: Dealt { applications: 1, servers: 2 },
        about: "Mixed faults, lost clients and clock jumps, but no server restarts, so that leaks \
                have time to show.",
        applies: |setup| is_free(setup) && !setup.kinds_without_restart().is_empty(),
        generate: |draft, rng| draft.long_lives(rng),
    },
    Pattern {
        name: "each-kind",
        share: Dealt { applications: 1, servers: 1 },
        about: "One short fault of each allowed kind, one after the other.",
        applies: |setup| {
            is_free(setup)
                && (setup.is_application || !needs_points(setup))
                && !setup.allowed.is_empty()
        },
        generate: |draft, rng| draft.each_kind(rng),
    },
    Pattern {
        name: "unsteady-network",
        share: Dealt { applications: 1, servers: 0 },
        about: "One service after another has a quarter of its messages delayed by up to 0.5 s, \
                which reorders concurrent requests.",
        applies: |setup| is_free(setup) && setup.allows(&[Reorder]),
        generate: |draft, rng| draft.unsteady_network(rng),
    },
    Pattern {
        name: "senders-end",
        share: Dealt { applications: 2, servers: 0 },
        about: "At each kind of request, the sender is killed, is stopped or loses power.",
        applies: |setup| can_try(setup, requests::SENDERS),
        generate: |draft, rng| draft.at_each_request(requests::SENDERS, rng),
    },
    Pattern {
        name: "peers-fail",
        share: Dealt { applications: 2, servers: 1 },
        about: "At each kind of request, the peer is killed, is stopped or loses power.",
        applies: |setup| can_try(setup, requests::PEERS),
        generate: |draft, rng| draft.at_each_request(requests::PEERS, rng),
    },
    Pattern {
        name: "senders-stall",
        share: Dealt { applications: 2, servers: 0 },
        about: "Before each kind of request, the sender stalls for the upper bound of \
                `nemesis.for`, so that its lease can expire.",
        applies: |setup| can_try(setup, requests::STALLS),
        generate: |draft, rng| draft.stalls(rng),
    },
    Pattern {
        name: "resets",
        share: Dealt { applications: 1, servers: 0 },
        about: "At each kind of request, a connection reset loses the request or its response.",
        applies: |setup| can_try(setup, requests::RESETS),
        generate: |draft, rng| draft.resets(rng),
    },
    Pattern {
        name: "late-messages",
        share: Dealt { applications: 1, servers: 0 },
        about: "Each kind of request, or its response, arrives after the sender has given up or retried.",
        applies: |setup| can_try(setup, requests::HOLDS),
        generate: |draft, rng| draft.at_each_request(requests::HOLDS, rng),
    },
    Pattern {
        name: "repeated-failures",
        share: Dealt { applications: 1, servers: 0 },
        about: "Each kind of request fails 4 to 11 times in a row, which exhausts retries and \
                connection pools.",
        applies: |setup| can_try(setup, requests::FAILURES),
        generate: |draft, rng| draft.repeated_failures(rng),
    },
    Pattern {
        name: "failed-recovery",
        share: Dealt { applications: 1, servers: 0 },
        about: "One service is killed while it works, and its peers are killed at the requests \
                that it sends to recover.",
        applies: |setup| is_free(setup) && has_points(setup) && setup.allows(&[Kill]),
        generate: |draft, rng| draft.failed_recovery(rng),
    },
    LATE_WORK,
    OUTAGES,
];

/// It has seeds of its own among all others, and no additions. Servers that name their algorithm have `successions`.
pub(super) const OUTAGES: Pattern<Dealt> = Pattern {
    name: "outages",
    share: Dealt { applications: 0, servers: 0 },
    about: "One node is cut off, killed or frozen for the longest time of `nemesis.for`, or by default for 70% of \
            `duration`, and nothing else happens. Several nodes use this schedule in seeds 1 and 2 of every 8.",
    applies: |setup| {
        is_free(setup)
            && setup.cluster.nodes > 1
            && !needs_points(setup)
            && !has_algorithm(setup, &[Cut])
            && !setup.allowed_of(&outages::KINDS).is_empty()
    },
    generate: |draft, rng| draft.outages(rng),
};

/// It has seeds of its own between the blocks.
pub(super) const LATE_WORK: Pattern<Dealt> = Pattern {
    name: "late-work",
    share: Dealt { applications: 0, servers: 0 },
    about: "The faults wait for the first full minute, to hit the periodic jobs that are due then. \
         Applications use this schedule in 12 seeds after the first 16, and then in 4 of every 20.",
    applies: |setup| is_free(setup) && has_points(setup) && setup.can_have_late_work(),
    generate: |draft, rng| draft.late_work(rng),
};

pub(super) static ADDITIONS: &[Pattern<Added>] = &[
    Pattern {
        name: "clocks-at-the-bound",
        share: Added { seeds: AllButOneIn(4), to: MIXED, stream: 7 },
        about: "If a protocol assumes a bound on clock drift, a few clocks run slow by that bound, \
                and all others run fast by it.",
        applies: |setup| {
            swarm_with(setup, 1, &[ClockDrift])
                && setup.cluster.nodes <= NAMED
                && has_drift_bound(setup)
        },
        generate: |draft, rng| draft.clocks_at_the_bound(rng),
    },
    Pattern {
        name: "outcast",
        share: Added { seeds: OneIn(4), to: MIXED, stream: 17 },
        about: "One node is cut off for longer than an election timeout, returns, and is cut off again.",
        applies: |setup| swarm_with(setup, 3, &[Cut, OneWayCut]),
        generate: |draft, rng| draft.outcasts(rng),
    },
    Pattern {
        name: "power-failures",
        share: Added { seeds: OneIn(6), to: MIXED, stream: 18 },
        about: "All nodes crash at once, so that no other replica can hide a missing fsync.",
        applies: |setup| swarm_with(setup, 1, &[Crash]) && setup.nemesis.at_once > 1,
        generate: |draft, rng| draft.power_failures(rng),
    },
    Pattern {
        name: "cluster-restarts",
        share: Added { seeds: OneIn(2), to: MIXED, stream: 52 },
        about: "All servers are killed at once, several times, so the cluster must form again from its disks.",
        applies: |setup| {
            is_free(setup)
                && swarm_with(setup, 2, &[Kill])
                && setup.nemesis.at_once > 1
                && !setup.is_application
        },
        generate: |draft, rng| draft.cluster_restarts(rng),
    },
    Pattern {
        name: "earlier-lives",
        share: Added { seeds: OneIn(6), to: MIXED, stream: 20 },
        about: "A node restarts quickly, and responses from before its crash arrive after its \
                first new requests. Not for unmodified programs.",
        applies: |setup| swarm_with(setup, 2, &[Crash, Delay]) && !setup.has_servers(),
        generate: |draft, rng| draft.earlier_incarnations(rng),
    },
    Pattern {
        name: "long-absence",
        share: Added { seeds: OneIn(16), to: MIXED, stream: 22 },
        about: "One node is cut off for most of the run, and then has much to catch up on. Not for \
                unmodified programs.",
        applies: |setup| swarm_with(setup, 2, &[Cut]) && !setup.has_servers(),
        generate: |draft, rng| draft.long_absence(rng),
    },
    Pattern {
        name: "lost-clients",
        share: Added { seeds: OneIn(3), to: MIXED, stream: 23 },
        about: "A client of the servers dies, or a client or test is cut off, so it never learns \
                the result of a request.",
        applies: |setup| setup.nemesis.swarm && setup.has_servers() && !setup.callers().is_empty(),
        generate: |draft, rng| draft.lost_clients(rng),
    },
    Pattern {
        name: "restless-clocks",
        share: Added { seeds: OneIn(4), to: MIXED, stream: 24 },
        about: "The wall clock of a server jumps often, so that some jumps occur during a short lease.",
        applies: |setup| swarm_with(setup, 1, &[ClockJump]) && setup.has_servers(),
        generate: |draft, rng| draft.restless_clocks(rng),
    },
    Pattern {
        name: "slow-disks",
        share: Added { seeds: OneIn(3), to: ANY, stream: 25 },
        about: "The servers' disks are slow, which widens the window between a write and its fsync.",
        applies: |setup| is_free(setup) && setup.allows(&[SlowDisk]),
        generate: |draft, _| draft.slow_disks(),
    },
    Pattern {
        name: "wrong-order",
        share: Added { seeds: OneIn(1), to: &["each-kind"], stream: 26 },
        about: "At the end, all services of an application are killed, and one that was busy \
                restarts before the others.",
        applies: |setup| {
            setup.is_application
                && has_points(setup)
                && setup.allows(&[Kill])
                && setup.nemesis.at_once > 1
        },
        generate: |draft, rng| draft.wrong_order(rng),
    },
    Pattern {
        name: "swapped-addresses",
        share: Added { seeds: OneIn(1), to: WITH_RESTARTS, stream: 56 },
        about: "At the end, two services of a compose file are down together, and start in the \
                other order, so that they swap their addresses.",
        applies: |setup| {
            is_free(setup)
                && setup.allows(&[Kill])
                && setup.nemesis.at_once > 1
                && !setup.swaps().is_empty()
        },
        generate: |draft, rng| draft.swapped_addresses(rng),
    },
    Pattern {
        name: "stalls",
        share: Added { seeds: OneIn(1), to: &["long-lives"], stream: 27 },
        about: "The services of an application also stall as they send or read a request.",
        applies: |setup| setup.is_application && can_try(setup, requests::STALLS),
        generate: |draft, rng| draft.stalls_of_both_ends(rng),
    },
    Pattern {
        name: "holds",
        share: Added { seeds: OneIn(1), to: &["failed-syncs"], stream: 28 },
        about: "Some messages of an application also arrive late, a fault that needs no restart.",
        applies: |setup| setup.is_application && can_try(setup, requests::HOLDS),
        generate: |draft, rng| draft.two_series(requests::HOLDS, draft.turn + 2, rng),
    },
    Pattern {
        name: "crashes-at-files",
        share: Added { seeds: OneIn(1), to: &["senders-end"], stream: 30 },
        about: "Services also crash as they change their files.",
        applies: |setup| has_crashes(setup) && setup.nemesis.at_once > 1,
        generate: |draft, rng| draft.few_crash_points(rng),
    },
    Pattern {
        name: "failed-answers",
        share: Added { seeds: OneIn(1), to: &["peers-fail", "hiccups"], stream: 31 },
        about: "Servers outside an application lose some requests and responses in a connection \
                reset, or respond after a timeout.",
        applies: |setup| !setup.is_application && can_try(setup, requests::ANSWERS),
        generate: |draft, rng| draft.failed_answers(rng),
    },
    Pattern {
        name: "short-holds",
        share: Added { seeds: OneIn(2), to: MIXED, stream: 41 },
        about: "If at least three of four operations are reads, the messages to one node are held \
                back, and then arrive in order.",
        applies: |setup| {
            setup.nemesis.swarm
                && setup.can_hold()
                && !exchanges_json(setup)
                && setup.reads_mostly()
        },
        generate: |draft, rng| draft.short_holds(rng),
    },
    Pattern {
        name: "holds-for-programs",
        share: Added { seeds: OneIn(8), to: MIXED, stream: 41 },
        about: "The messages to one Maelstrom node are held back, and then arrive in order, with \
                any workload.",
        applies: |setup| setup.nemesis.swarm && setup.can_hold() && exchanges_json(setup),
        generate: |draft, rng| draft.short_holds(rng),
    },
    Pattern {
        name: "aimed",
        share: Added { seeds: OfTen(aim::SEEDS), to: MIXED, stream: 40 },
        about: "Faults wait for moments that a first run has shown, such as the sending of one kind of message. \
                This replaces most earlier faults.",
        applies: |setup| !setup.has_servers() && setup.wants_aim() && setup.has_pairs(),
        generate: |draft, rng| draft.aim(rng),
    },
    Pattern {
        name: "bursts",
        share: Added { seeds: OfTen(&[1, 3, 4]), to: MIXED, stream: 42 },
        about: "Each link of a Maelstrom node delivers its messages in bursts. This replaces the \
                earlier timed faults.",
        applies: |setup| {
            let can_repeat = setup.probe.is_some();
            exchanges_json(setup)
                && can_repeat
                && setup.wants_aim()
                && setup.cluster.nodes > 1
                && setup.allows(&[Delay])
        },
        generate: |draft, rng| draft.bursts(rng),
    },
    Pattern {
        name: "rare-choices",
        share: Added { seeds: OfTen(&[4, 6, 9]), to: MIXED, stream: 57 },
        about: "`rarely` returns true for some of the names that the Rust code of the nodes gives to it.",
        applies: |setup| setup.has_rare_choices(),
        generate: |draft, rng| draft.rare_choices(rng),
    },
    Pattern {
        name: "at-facts",
        share: Added { seeds: OfTen(facts::SEEDS), to: ANY, stream: 43 },
        about: "A server fails just as it logs an event, such as a vote, at most until the end of \
                `duration`. The leader fails too, sometimes forever. This replaces the earlier \
                faults.",
        applies: |setup| {
            is_free(setup)
                && !setup.cluster.services().facts.is_empty()
                && !setup.allowed_of(&facts::KINDS).is_empty()
        },
        generate: |draft, rng| draft.at_facts(rng),
    },
    Pattern {
        name: "successions",
        share: Added { seeds: OfTen(&[0]), to: ANY, stream: 46 },
        about: "If the servers name their algorithm, each leader is cut off just as the previous \
                one returns. This replaces the earlier faults.",
        applies: |setup| has_algorithm(setup, &[Cut]),
        generate: |draft, rng| draft.successions(rng),
    },
    Pattern {
        name: "lone-decisions",
        share: Added { seeds: OfTen(&[8]), to: ANY, stream: 47 },
        about: "If the servers name their algorithm, only one of them learns a decision, and is \
                then cut off. This replaces the earlier faults.",
        applies: |setup| {
            has_algorithm(setup, &[Cut, Loss]) && !setup.cluster.services().facts.is_empty()
        },
        generate: |draft, rng| draft.lone_decisions(rng),
    },
    Pattern {
        name: "stale-messages",
        share: Added { seeds: OfTen(&[7, 9]), to: ANY, stream: 49 },
        about: "If the servers name their algorithm, many messages are lost, duplicated, or \
                seconds late. This replaces the earlier faults.",
        applies: |setup| has_algorithm(setup, &[Loss, Reorder]),
        generate: |draft, rng| draft.stale_messages(rng),
    },
    Pattern {
        name: "failed-election",
        share: Added { seeds: OfTen(&[0, 7]), to: ANY, stream: 50 },
        about: "In Bully and Ring, the leader crashes forever, and then another node crashes \
                during the election. This replaces the earlier faults.",
        applies: |setup| {
            has_algorithm(setup, &[Crash]) && can_lose_node(setup) && can_lose_most_nodes(setup)
        },
        generate: |draft, rng| draft.failed_election(rng),
    },
    Pattern {
        name: "returning-leader",
        share: Added { seeds: OfTen(&[3]), to: ANY, stream: 51 },
        about: "In Bully and Ring, only the leader crashes, and it returns at the end. This \
                replaces the earlier faults.",
        applies: |setup| has_algorithm(setup, &[Crash]) && can_lose_most_nodes(setup),
        generate: |draft, rng| draft.returning_leader(rng),
    },
    Pattern {
        name: AIMED_SERVERS,
        share: Added { seeds: OfTen(aim::SEEDS_OF_SERVERS), to: ANY, stream: 48 },
        about: "If servers log events or name their algorithm, faults wait for moments that a first run has shown. \
                This replaces the earlier faults.",
        applies: can_aim_at_servers,
        generate: |draft, rng| draft.aim(rng),
    },
    Pattern {
        name: "aimed-at-start",
        share: Added { seeds: OfTen(&[2, 3, 6, 7, 8]), to: ANY, stream: 59 },
        about: "If such servers work only right after their start, these seeds aim too.",
        applies: |setup| can_aim_at_servers(setup) && setup.works_once(),
        generate: |draft, rng| draft.aim(rng),
    },
    Pattern {
        name: "interrupted-start",
        share: Added { seeds: OfAllTen(&[7]), to: ANY, stream: 58 },
        about: "A server without tests is killed during its first start, and must complete that start afterwards.",
        applies: |setup| {
            let services = setup.cluster.services();
            is_free(setup)
                && setup.allows(&[Kill])
                && !services.has_safe_start
                && !services.has_tests
        },
        generate: |draft, rng| draft.interrupted_start(rng),
    },
    Pattern {
        name: FIRST_START,
        share: Added { seeds: OfAllTen(Services::FIRST_START_SEEDS), to: ANY, stream: 53 },
        about: "An early power loss destroys the files that servers did not fsync at their first \
                start. In other seeds, these files are safe.",
        applies: |setup| {
            is_free(setup) && setup.allows(&[Crash]) && !setup.cluster.services().has_safe_start
        },
        generate: |draft, rng| draft.first_start(rng),
    },
    Pattern {
        name: "actions",
        share: Added { seeds: AllButOneIn(3), to: ANY, stream: 54 },
        about: "Up to four of the servers' actions run, and a fault follows half of them. At most \
                one action removes its node.",
        applies: |setup| setup.has_servers() && !setup.random_actions().is_empty(),
        generate: |draft, rng| draft.run_actions(rng),
    },
    Pattern {
        name: "lost-node",
        share: Added { seeds: OfTen(facts::LOSSES), to: ANY, stream: 44 },
        about: "If three or more servers elect or decide, the leader crashes forever, or else each node in turn.",
        applies: |setup| is_free(setup) && swarm_with(setup, 3, &[Crash]) && can_lose_node(setup),
        generate: |draft, rng| draft.lose_node(rng),
    },
    Pattern {
        name: "blackout",
        share: Added { seeds: OfTen(&[0, 4]), to: ANY, stream: 45 },
        about: "Servers that log events are all cut off from each other at the end, so only \
                retries can reconnect them.",
        applies: |setup| {
            is_free(setup)
                && swarm_with(setup, 2, &[Cut])
                && setup.has_default_times()
                && !setup.cluster.services().facts.is_empty()
        },
        generate: |draft, rng| draft.blackout(rng),
    },
];

#[cfg(test)]
mod tests {
    use super::*;

    fn lists() -> [String; 2] {
        let mut main =
            "| Main schedule | Seeds of 16: applications | Seeds of 16: other programs | What it does |\n\
             |---|---|---|---|\n"
                .to_owned();
        for Pattern { name, share, about, .. } in MAIN {
            main +=
                &format!("| `{name}` | {} | {} | {about} |\n", share.applications, share.servers);
        }
        let mut added =
            "| Addition | Share of seeds | Among the seeds with | What it does |\n|---|---|---|---|\n"
                .to_owned();
        for Pattern { name, share, about, .. } in ADDITIONS {
            let seeds = match share.seeds {
                OneIn(1) => "all".to_owned(),
                OneIn(all) => format!("1 in {all}"),
                AllButOneIn(all) => format!("{} in {all}", all - 1),
                OfTen(digits) | OfAllTen(digits) => format!("{} in 10", digits.len()),
            };
            let to = match share.to {
                ANY => "any schedule".to_owned(),
                MIXED => "mixed faults".to_owned(),
                names => format!("`{}`", names.join("`, `")),
            };
            added += &format!("| `{name}` | {seeds} | {to} | {about} |\n");
        }
        [main, added]
    }

    #[test]
    fn the_manual_lists_the_table() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/catalogue/swarm.md");
        let old = std::fs::read_to_string(path).unwrap().replace('\r', "");
        let mut new = old.clone();
        for list in lists() {
            let start = new.find(list.lines().next().unwrap()).expect("the head of the list");
            new.replace_range(start..=start + new[start..].find("\n\n").unwrap(), &list);
        }
        if std::env::var_os("SPLITBRAIN_UPDATE").is_some() {
            return std::fs::write(path, new).unwrap();
        }
        assert!(new == old, "run .ci/update");
    }

    #[test]
    fn the_shares_fill_a_block() {
        let sum = |share: fn(&Dealt) -> u64| MAIN.iter().map(|it| share(&it.share)).sum::<u64>();
        assert_eq!([sum(|it| it.applications), sum(|it| it.servers)], [16, 16]);
    }
}

//! All patterns of random faults. A seed has one main pattern, and any number of additions.
//!
//! The lists in `docs/catalogue/swarm.md` come from this table.

use super::crash_points::{self, CrashPoints};
use super::draft::{Draft, Setup};
use super::servers::{OUTAGES, TROUBLES};
use super::{NAMED, UNBOUNDED, aimed, bursts, facts, moments, requests};
use Seeds::{AllButOneIn, OfTen, OneIn};
use common::{Services, Textbook};
use sim_core::Rng;
use sim_core::fault::FaultKind::{self, *};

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
}

const MIXED: &[&str] = &["mixed", "mixed-crash-points"];
pub(super) const ANY: &[&str] = &[];

/// If the pattern of a seed does not apply, the seed gets the first one that does.
pub(super) static MAIN: &[Pattern<Dealt>] = &[
    Pattern {
        name: "all-crash-points",
        share: Dealt { applications: 0, servers: 0 },
        about: "Only crashes, at one crash point after the other. It takes all seeds if `crash-points` is `all`.",
        applies: |it| it.crash_points == Some(CrashPoints::All) && has_crashes(it),
        generate: |it, rng| it.all_crash_points(rng),
    },
    Pattern {
        name: "mixed",
        share: Dealt { applications: 0, servers: 2 },
        about: "Up to 8 nemeses draw independent faults. It also takes the seeds of patterns that do not apply.",
        applies: |it| !needs_points(it),
        generate: |it, _| it.nemeses(&it.setup.allowed),
    },
    Pattern {
        name: "mixed-crash-points",
        share: Dealt { applications: 1, servers: 2 },
        about: "The same, with further crashes at crash points.",
        applies: |it| has_points(it) && has_crashes(it),
        generate: |it, rng| {
            it.nemeses(&it.setup.allowed);
            it.some_crash_points(rng);
        },
    },
    Pattern {
        name: "failed-syncs",
        share: Dealt { applications: 1, servers: 1 },
        about: "Some syncs fail, and the power fails only at the end. An early restart would repair the loss from \
            a log.",
        applies: |it| is_free(it) && has_points(it) && it.allows(&[IoError, Crash]),
        generate: |it, rng| it.failed_syncs(rng),
    },
    Pattern {
        name: "crash-points",
        share: Dealt { applications: 0, servers: 3 },
        about: "Crashes and errors of the disk at crash points. Without other faults, a server reaches more of \
            them.",
        applies: |it| is_free(it) && has_points(it) && has_crashes(it),
        generate: |it, rng| it.some_crash_points(rng),
    },
    Pattern {
        name: "troubled-machine",
        share: Dealt { applications: 0, servers: 2 },
        about: "One server hangs, or its disk is full or fails, and then it loses power.",
        applies: |it| {
            is_free(it)
                && !needs_points(it)
                && it.allows(&[Crash])
                && !it.allowed_of(&TROUBLES).is_empty()
        },
        generate: |it, rng| it.troubled_machine(rng),
    },
    Pattern {
        name: "outages",
        share: Dealt { applications: 1, servers: 2 },
        about: "Only one node has faults. With the default of `for`, one of them lasts up to half of `duration`.",
        applies: |it| is_free(it) && !needs_points(it) && !it.allowed_of(&OUTAGES).is_empty(),
        generate: |it, rng| it.outages(rng),
    },
    Pattern {
        name: "long-lives",
        share: Dealt { applications: 1, servers: 2 },
        about: "Mixed faults, lost clients and restless clocks, but no server restarts. Leaks have time to show.",
        applies: |it| is_free(it) && !it.kinds_without_restart().is_empty(),
        generate: |it, rng| it.long_lives(rng),
    },
    Pattern {
        name: "each-kind",
        share: Dealt { applications: 1, servers: 1 },
        about: "One short fault of each allowed kind, one after the other.",
        applies: |it| {
            is_free(it) && (it.is_application || !needs_points(it)) && !it.allowed.is_empty()
        },
        generate: |it, rng| it.each_kind(rng),
    },
    Pattern {
        name: "unsteady-network",
        share: Dealt { applications: 1, servers: 0 },
        about: "The services take turns, and a quarter of their messages are up to 0.5 s late. Concurrent requests \
            change their order.",
        applies: |it| is_free(it) && it.allows(&[Reorder]),
        generate: |it, rng| it.unsteady_network(rng),
    },
    Pattern {
        name: "senders-end",
        share: Dealt { applications: 2, servers: 0 },
        about: "At each kind of request, the sender is killed, is stopped or loses power.",
        applies: |it| can_try(it, requests::SENDERS),
        generate: |it, rng| it.at_each_request(requests::SENDERS, rng),
    },
    Pattern {
        name: "peers-fail",
        share: Dealt { applications: 2, servers: 1 },
        about: "At each kind of request, the peer is killed, is stopped or loses power.",
        applies: |it| can_try(it, requests::PEERS),
        generate: |it, rng| it.at_each_request(requests::PEERS, rng),
    },
    Pattern {
        name: "senders-stall",
        share: Dealt { applications: 2, servers: 0 },
        about: "Before each kind of request, the sender stalls for the longest time of `for`. Its lease can \
            expire.",
        applies: |it| can_try(it, requests::STALLS),
        generate: |it, rng| it.stalls(rng),
    },
    Pattern {
        name: "resets",
        share: Dealt { applications: 1, servers: 0 },
        about: "At each kind of request, a reset of the connection takes the request or its answer.",
        applies: |it| can_try(it, requests::RESETS),
        generate: |it, rng| it.resets(rng),
    },
    Pattern {
        name: "late-messages",
        share: Dealt { applications: 1, servers: 0 },
        about: "Each kind of request, or its answer, arrives after the sender has given up or tried again.",
        applies: |it| can_try(it, requests::HOLDS),
        generate: |it, rng| it.at_each_request(requests::HOLDS, rng),
    },
    Pattern {
        name: "repeated-failures",
        share: Dealt { applications: 1, servers: 0 },
        about: "Each kind of request fails 4 to 11 times in a row. This uses up attempts and pools.",
        applies: |it| can_try(it, requests::FAILURES),
        generate: |it, rng| it.repeated_failures(rng),
    },
    Pattern {
        name: "failed-recovery",
        share: Dealt { applications: 1, servers: 0 },
        about: "One service is killed at its work. Its peers are killed at the requests of its recovery.",
        applies: |it| is_free(it) && has_points(it) && it.allows(&[Kill]),
        generate: |it, rng| it.failed_recovery(rng),
    },
    LATE_WORK,
];

/// It has seeds of its own between the blocks.
pub(super) const LATE_WORK: Pattern<Dealt> = Pattern {
    name: "late-work",
    share: Dealt { applications: 0, servers: 0 },
    about: "The faults wait for the first full minute, and hit the jobs that are due then. An application has it in \
        the seeds 16 to 27, and then in 4 of 20.",
    applies: |it| is_free(it) && has_points(it) && it.can_have_late_work(),
    generate: |it, rng| it.late_work(rng),
};

pub(super) static ADDITIONS: &[Pattern<Added>] = &[
    Pattern {
        name: "clocks-at-the-bound",
        share: Added { seeds: AllButOneIn(4), to: MIXED, stream: 7 },
        about: "If a protocol limits the drift of clocks, a few run that much too slow, and all others that much \
            too fast.",
        applies: |it| {
            swarm_with(it, 1, &[ClockDrift]) && it.cluster.nodes <= NAMED && has_drift_bound(it)
        },
        generate: |it, rng| it.clocks_at_the_bound(rng),
    },
    Pattern {
        name: "chains-of-crashes",
        share: Added { seeds: OneIn(4), to: MIXED, stream: 16 },
        about: "A node crashes right after an event, such as a snapshot. When it restarts, the leader fails.",
        applies: |it| swarm_with(it, 3, &[Crash]) && has_events(it),
        generate: |it, rng| it.chains(rng),
    },
    Pattern {
        name: "outcast",
        share: Added { seeds: OneIn(4), to: MIXED, stream: 17 },
        about: "One node is cut off for longer than an election timeout, returns, and is cut off again.",
        applies: |it| swarm_with(it, 3, &[Cut, OneWayCut]),
        generate: |it, rng| it.outcasts(rng),
    },
    Pattern {
        name: "power-failures",
        share: Added { seeds: OneIn(6), to: MIXED, stream: 18 },
        about: "All nodes crash at once, so no other copy hides a missing sync.",
        applies: |it| swarm_with(it, 1, &[Crash]) && it.nemesis.at_once > 1,
        generate: |it, rng| it.power_failures(rng),
    },
    Pattern {
        name: "cluster-restarts",
        share: Added { seeds: OneIn(2), to: MIXED, stream: 52 },
        about: "All real servers are killed at once, several times. The cluster must form again from its disks.",
        applies: |it| {
            is_free(it)
                && swarm_with(it, 2, &[Kill])
                && it.nemesis.at_once > 1
                && !it.is_application
        },
        generate: |it, rng| it.cluster_restarts(rng),
    },
    Pattern {
        name: "earlier-lives",
        share: Added { seeds: OneIn(6), to: MIXED, stream: 20 },
        about: "A node restarts quickly, and old answers arrive after its first new requests. Not for real \
            servers.",
        applies: |it| swarm_with(it, 2, &[Crash, Delay]) && !it.has_servers(),
        generate: |it, rng| it.earlier_lives(rng),
    },
    Pattern {
        name: "torn-steps",
        share: Added { seeds: OneIn(8), to: MIXED, stream: 21 },
        about: "A node crashes between the writes of one step, and sometimes again while it recovers. Not for real \
            servers.",
        applies: |it| swarm_with(it, 2, &[TornCrash]) && !it.has_servers() && has_events(it),
        generate: |it, rng| it.torn_steps(rng),
    },
    Pattern {
        name: "long-absence",
        share: Added { seeds: OneIn(16), to: MIXED, stream: 22 },
        about: "One node is away for most of the run, and then has much to catch up. Not for real servers.",
        applies: |it| swarm_with(it, 2, &[Cut]) && !it.has_servers(),
        generate: |it, rng| it.long_absence(rng),
    },
    Pattern {
        name: "lost-clients",
        share: Added { seeds: OneIn(3), to: MIXED, stream: 23 },
        about: "A client of real servers dies, or a client or test is cut off. It does not learn a result.",
        applies: |it| it.nemesis.swarm && it.has_servers() && !it.callers().is_empty(),
        generate: |it, rng| it.lost_clients(rng),
    },
    Pattern {
        name: "restless-clocks",
        share: Added { seeds: OneIn(4), to: MIXED, stream: 24 },
        about: "The wall clock of a real server jumps often, so that some jumps fall into a short lease.",
        applies: |it| swarm_with(it, 1, &[ClockJump]) && it.has_servers(),
        generate: |it, rng| it.restless_clocks(rng),
    },
    Pattern {
        name: "slow-disks",
        share: Added { seeds: OneIn(3), to: ANY, stream: 25 },
        about: "The disks of real servers are slow. This widens the time between a write and its sync.",
        applies: |it| is_free(it) && it.allows(&[SlowDisk]),
        generate: |it, _| it.slow_disks(),
    },
    Pattern {
        name: "wrong-order",
        share: Added { seeds: OneIn(1), to: &["each-kind"], stream: 26 },
        about: "At the end, all services of an application are killed, and one that was at work starts first.",
        applies: |it| {
            it.is_application && has_points(it) && it.allows(&[Kill]) && it.nemesis.at_once > 1
        },
        generate: |it, rng| it.wrong_order(rng),
    },
    Pattern {
        name: "stalls",
        share: Added { seeds: OneIn(1), to: &["long-lives"], stream: 27 },
        about: "The services of an application also stall as they send or read a request.",
        applies: |it| it.is_application && can_try(it, requests::STALLS),
        generate: |it, rng| it.stalls_of_both_ends(rng),
    },
    Pattern {
        name: "holds",
        share: Added { seeds: OneIn(1), to: &["failed-syncs"], stream: 28 },
        about: "An application also has late messages, which need no restart.",
        applies: |it| it.is_application && can_try(it, requests::HOLDS),
        generate: |it, rng| it.two_series(requests::HOLDS, it.turn + 2, rng),
    },
    Pattern {
        name: "lost-answers",
        share: Added { seeds: OneIn(1), to: &["outages"], stream: 29 },
        about: "That service of an application is also killed just before some of its answers.",
        applies: |it| it.is_application && has_points(it) && it.allows(&[Kill]),
        generate: |it, rng| it.lost_answers(rng),
    },
    Pattern {
        name: "crashes-at-files",
        share: Added { seeds: OneIn(1), to: &["senders-end"], stream: 30 },
        about: "Services also crash as they change their files.",
        applies: |it| has_crashes(it) && it.nemesis.at_once > 1,
        generate: |it, rng| it.few_crash_points(rng),
    },
    Pattern {
        name: "failed-answers",
        share: Added { seeds: OneIn(1), to: &["peers-fail", "outages"], stream: 31 },
        about: "Other servers lose some requests and answers in a reset, or answer after a timeout.",
        applies: |it| !it.is_application && can_try(it, requests::ANSWERS),
        generate: |it, rng| it.failed_answers(rng),
    },
    Pattern {
        name: "short-holds",
        share: Added { seeds: OneIn(2), to: MIXED, stream: 41 },
        about: "If at least three of four operations are reads, the messages to one node wait, and then arrive in \
            order.",
        applies: |it| it.nemesis.swarm && it.can_hold() && !exchanges_json(it) && it.reads_mostly(),
        generate: |it, rng| it.short_holds(rng),
    },
    Pattern {
        name: "holds-for-programs",
        share: Added { seeds: OneIn(8), to: MIXED, stream: 41 },
        about: "The same for programs that exchange JSON, with any load.",
        applies: |it| it.nemesis.swarm && it.can_hold() && exchanges_json(it),
        generate: |it, rng| it.short_holds(rng),
    },
    Pattern {
        name: "at-messages",
        share: Added { seeds: OfTen(aimed::SEEDS), to: MIXED, stream: 40 },
        about: "The faults of such a program wait for a type of message, instead of a time.",
        applies: |it| !it.aimed_kinds().is_empty() && !it.types().is_empty(),
        generate: |it, rng| it.at_messages(rng),
    },
    Pattern {
        name: "bursts",
        share: Added { seeds: OfTen(&[1, 3, 4]), to: MIXED, stream: 42 },
        about: "Instead of those faults, each link of such a program delivers its messages in bursts.",
        applies: |it| it.aimed_kinds().contains(&Delay),
        generate: |it, rng| {
            it.replace_timed(bursts::draw(&it.aimed_kinds(), &it.cluster, it.first, rng))
        },
    },
    Pattern {
        name: "at-facts",
        share: Added { seeds: OfTen(facts::SEEDS), to: ANY, stream: 43 },
        about: "Instead of all those faults, a server fails as it logs a fact, such as a vote. This can last to the \
                end of `duration`. The leader fails too, sometimes forever.",
        applies: |it| {
            is_free(it)
                && !it.cluster.services().facts.is_empty()
                && !it.allowed_of(&facts::KINDS).is_empty()
        },
        generate: |it, rng| it.at_facts(rng),
    },
    Pattern {
        name: "successions",
        share: Added { seeds: OfTen(&[0]), to: ANY, stream: 46 },
        about: "Instead, if servers name their algorithm: each leader is cut off as the previous one returns.",
        applies: |it| has_algorithm(it, &[Cut]),
        generate: |it, rng| it.successions(rng),
    },
    Pattern {
        name: "lone-decisions",
        share: Added { seeds: OfTen(&[8]), to: ANY, stream: 47 },
        about: "Or only one of them learns a decision, and is cut off.",
        applies: |it| has_algorithm(it, &[Cut, Loss]) && !it.cluster.services().facts.is_empty(),
        generate: |it, rng| it.lone_decisions(rng),
    },
    Pattern {
        name: "torn-broadcasts",
        share: Added { seeds: OfTen(&[4]), to: ANY, stream: 48 },
        about: "Or they crash as they send, and only some of their messages leave.",
        applies: |it| has_algorithm(it, &[Crash]) && !it.cluster.services().has_no_disk,
        generate: |it, rng| it.torn_broadcasts(rng),
    },
    Pattern {
        name: "stale-messages",
        share: Added { seeds: OfTen(&[7, 9]), to: ANY, stream: 49 },
        about: "Or many messages are lost, repeated, or seconds late.",
        applies: |it| has_algorithm(it, &[Loss, Reorder]),
        generate: |it, rng| it.stale_messages(rng),
    },
    Pattern {
        name: "failed-election",
        share: Added { seeds: OfTen(&[0, 7]), to: ANY, stream: 50 },
        about: "Or, in Bully and Ring, the leader crashes forever, and then a node of the election.",
        applies: |it| has_algorithm(it, &[Crash]) && can_lose_node(it) && can_lose_most_nodes(it),
        generate: |it, rng| it.failed_election(rng),
    },
    Pattern {
        name: "returning-leader",
        share: Added { seeds: OfTen(&[3]), to: ANY, stream: 51 },
        about: "Or only their leader crashes, and returns at the end.",
        applies: |it| has_algorithm(it, &[Crash]) && can_lose_most_nodes(it),
        generate: |it, rng| it.returning_leader(rng),
    },
    Pattern {
        name: "first-start",
        share: Added { seeds: OfTen(Services::FIRST_START_SEEDS), to: ANY, stream: 53 },
        about: "An early power cut takes the files that real servers did not sync at their first start. In other \
            seeds, these files are safe.",
        applies: |it| is_free(it) && it.allows(&[Crash]) && !it.cluster.services().has_safe_start,
        generate: |it, rng| it.first_start(rng),
    },
    Pattern {
        name: "actions",
        share: Added { seeds: AllButOneIn(3), to: ANY, stream: 54 },
        about: "Up to four actions of real servers run, and a fault follows half of them. At most one removes its \
            node.",
        applies: |it| it.has_servers() && !it.random_actions().is_empty(),
        generate: |it, rng| it.run_actions(rng),
    },
    Pattern {
        name: "lost-node",
        share: Added { seeds: OfTen(facts::LOSSES), to: ANY, stream: 44 },
        about: "If three or more servers elect or decide, the leader crashes forever, or else each node in turn.",
        applies: |it| is_free(it) && swarm_with(it, 3, &[Crash]) && can_lose_node(it),
        generate: |it, rng| it.lose_node(rng),
    },
    Pattern {
        name: "blackout",
        share: Added { seeds: OfTen(&[0, 4]), to: ANY, stream: 45 },
        about: "Servers that log facts are all cut off from each other at the end. Only retries bring them back.",
        applies: |it| {
            is_free(it)
                && swarm_with(it, 2, &[Cut])
                && it.has_default_times()
                && !it.cluster.services().facts.is_empty()
        },
        generate: |it, rng| it.blackout(rng),
    },
];

fn swarm_with(it: &Setup<'_>, nodes: u32, kinds: &[FaultKind]) -> bool {
    it.nemesis.swarm && it.cluster.nodes >= nodes && it.allows(kinds)
}

/// Whether real servers have a swarm, and the scenario leaves the form of its faults open.
fn is_free(it: &Setup<'_>) -> bool {
    let is_prescribed = it.partitions.is_some() || it.crash_points == Some(CrashPoints::All);
    it.has_servers() && it.nemesis.swarm && !is_prescribed && !it.targets().is_empty()
}

/// Whether faults may wait for crash points beside others.
fn has_points(it: &Setup<'_>) -> bool {
    it.crash_points.map_or(it.nemesis.swarm && it.has_servers(), |how| how == CrashPoints::Some)
}

/// Whether the scenario wants crash points in each seed that has crashes.
fn needs_points(it: &Setup<'_>) -> bool {
    matches!(it.crash_points, Some(CrashPoints::Some | CrashPoints::All)) && has_crashes(it)
}

fn has_crashes(it: &Setup<'_>) -> bool {
    !it.allowed_of(&crash_points::KINDS).is_empty()
}

fn can_try(it: &Setup<'_>, actions: &[requests::Action]) -> bool {
    let has_requests = it.cluster.nodes > 1 || !it.callers().is_empty();
    is_free(it) && has_points(it) && has_requests && !it.actions(actions).is_empty()
}

fn has_algorithm(it: &Setup<'_>, kinds: &[FaultKind]) -> bool {
    let is_named = it.cluster.services().algorithm.is_some();
    is_named && is_free(it) && it.has_default_times() && swarm_with(it, 2, kinds)
}

/// Whether one node is enough, and faults can find the leader.
fn can_lose_most_nodes(Setup { cluster, .. }: &Setup<'_>) -> bool {
    let needs_one = Textbook::of(cluster.options).is_some_and(|model| model.tolerating(2) == 3);
    needs_one && cluster.nodes >= 3 && !cluster.roles().is_empty()
}

fn can_lose_node(it: &Setup<'_>) -> bool {
    let services = it.cluster.services();
    let replicates = !services.facts.is_empty() || !it.cluster.roles().is_empty();
    let is_allowed = it.scenario.is_none_or(|scenario| scenario.keys.forever != Some(false));
    let has_equal_nodes = services.labels.is_empty() && replicates || services.algorithm.is_some();
    is_allowed && has_equal_nodes && !services.needs_all_nodes && it.has_default_times()
}

fn has_events(it: &Setup<'_>) -> bool {
    !moments(it.nemesis, it.cluster.words).is_empty()
}

fn has_drift_bound(Setup { cluster, .. }: &Setup<'_>) -> bool {
    (cluster.drift_ppm + 1..UNBOUNDED).contains(&cluster.words.drift_bound(cluster.options))
}

fn exchanges_json(it: &Setup<'_>) -> bool {
    it.cluster.words.adapter().has_unknown_messages
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lists() -> [String; 2] {
        let mut main =
            "| Main pattern | Applications | Other servers | What it does |\n|---|---|---|---|\n"
                .to_owned();
        for Pattern { name, share, about, .. } in MAIN {
            main +=
                &format!("| `{name}` | {} | {} | {about} |\n", share.applications, share.servers);
        }
        let mut added =
            "| Addition | Share | Of the seeds with | What it does |\n|---|---|---|---|\n"
                .to_owned();
        for Pattern { name, share, about, .. } in ADDITIONS {
            let seeds = match share.seeds {
                OneIn(1) => "all".to_owned(),
                OneIn(all) => format!("1 in {all}"),
                AllButOneIn(all) => format!("{} in {all}", all - 1),
                OfTen(digits) => format!("{} in 10", digits.len()),
            };
            let to = match share.to {
                ANY => "any pattern".to_owned(),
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

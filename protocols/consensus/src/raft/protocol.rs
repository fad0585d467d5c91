//! Raft's entry in the catalogue of protocols.

use super::bugs::Bug;
use super::config::{Config, Reads};
use super::etcd::Mutex;
use super::promises::*;
use super::snapshot::Snapshot;
use super::{Raft, start};
use crate::longest_trip;
use checkers::Model;
use harness::planted::unknown_bug;
use harness::promise::CRASH_RECOVERY;
use harness::{ClosedForm, Configured, Description, Protocol, Setup};
use sim_core::{NodeId, NodeSet, Nodes};

const CLOSED_FORMS: &[ClosedForm] = &[
    ClosedForm {
        measure: "messages-per-op",
        formula: "2(n - 1)",
        of: |n| 2 * n.saturating_sub(1),
        about: "a write of one entry: the leader sends it to all others, and each replies (Raft paper, Fig. 2)",
    },
    ClosedForm {
        measure: "syncs-per-op",
        formula: "n",
        of: |n| n,
        about: "a write of one entry: every server stores it before it replies (Raft paper, section 5.3)",
    },
];

impl<S: Model> Protocol for Raft<S> {
    type Safety = super::invariants::Invariants;

    fn about() -> &'static str {
        "replicated log with one elected leader at a time (Ongaro and Ousterhout, 2014)"
    }

    /// Declares what Raft promises with these options, and what a run needs to check it.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let is_safe = options.cluster_size.is_none_or(|nodes| config.quorums().intersect(nodes));
        let description = with_promises(Description::<Self>::new().stores_any_key(), config);
        let description = description.promises_only_if(is_safe);
        let description = with_conduct(description);
        let description = with_conditions(description, config);

        with_causes(description)
            // These describe the cluster: its costs, its size, its start and its members.
            .closed_forms(CLOSED_FORMS)
            .nodes(1..=101)
            .starts_from(config.start.start.len(), start::fill_disks)
            .members(members)
            // The liveness checks need to know when progress is possible, and how long it may take.
            .can_make_progress(can_make_progress)
            .open_change(open_change)
            .recovery_time(|settings| {
                settle(&config.slowest(), longest_trip(settings), settings.costs.sync.to)
                    .in_tenths()
            })
            .catch_up_time(|settings, slots| {
                bring_up(&config.slowest(), longest_trip(settings), settings.costs.sync.to, slots)
                    .in_tenths()
            })
            .timeouts(&[("election-timeout", config.election_timeout.from)])
            .timeouts_in_trips(&[("election-timeout", 3..=6), ("heartbeat", 1..=1)])
            .pipeline(config.batch, config.batch.saturating_mul(config.window.into()), "batch")
            .shortest_timer(config.shortest_timer())
            .place(|config, settings| config.at.resolve(settings))
            // These check the options, and connect them to the planted bugs.
            .validate(|options| {
                if let Some(why) = unknown_bug::<S>(&options.service_bugs) {
                    return Some(why);
                }
                if let Some(why) = options.complaint() {
                    return Some(why);
                }
                if !options.start.start.is_empty() && options.voters > 0 {
                    return Some("with `start`, all servers vote; remove `voters`".into());
                }
                options.lessor.complaint_about(options.config)
            })
            .warnings(|setup| setup.config.warnings(setup.settings, changes_members(setup)))
            .client_policy(|config, policy| {
                policy.sessions = config.lessor.rules(config);
                policy.queues_for_lock = config.locking.mutex == Mutex::Queue;
            })
            .connect(|config, clients| {
                config.ends_leaderless_watches = clients.policy.requires_leader;
            })
            .bugs(|config| &mut config.bugs)
            .unmask(Bug::config)
            .service_bugs(|config| Some(&mut config.service_bugs))
    }
}

/// Adds the promises. Most hold with any options, but some depend on Pre-Vote or on the kind of reads.
#[inline]
fn with_promises<'a, S: Model>(
    description: Description<'a, Raft<S>>,
    config: &Config,
) -> Description<'a, Raft<S>> {
    let keeps_leader = config.pre_vote && config.check_quorum;
    let has_leases = config.reads == Reads::Lease;
    let needs_no_clock = !matches!(config.reads, Reads::Lease | Reads::Local);
    description
        .promise(CRASH_RECOVERY, &[ELECTION_SAFETY, LEADER_APPEND_ONLY, LOG_MATCHING])
        .promise(CRASH_RECOVERY, &[LEADER_COMPLETENESS, STATE_MACHINE_SAFETY, MONOTONICITY])
        .promise(CRASH_RECOVERY, &[STALE_REJECTION, EXACTLY_ONCE, PRE_VOTE_FREE])
        .promise(CRASH_RECOVERY, &[CONFIGURATION_SAFETY, COMMITMENT, READ_CONFIRMATION])
        .promise(CRASH_RECOVERY, &[BOUNDED_WAIT, LIVE_AGAIN, CATCH_UP, CHANGE_OVER])
        .promise_if(keeps_leader, CRASH_RECOVERY, &[LEADER_STICKINESS])
        .promise_if(has_leases, CRASH_RECOVERY, &[LINEARIZABLE_WITH_LEASES, LEASE_DISJOINTNESS])
        .promise_if(needs_no_clock, CRASH_RECOVERY, &[LINEARIZABLE])
}

/// Adds the checks of a single server: what it must do in a step, and what it must remember after a crash. Each
/// comparison gets the server `a` and a copy `b` that has restarted from its journal.
#[inline]
fn with_conduct<S: Model>(description: Description<'_, Raft<S>>) -> Description<'_, Raft<S>> {
    description
        .duties::<super::invariants::duties::Duties>()
        .durable("its term and its vote", |a, b| (a.term, a.voted_for) == (b.term, b.voted_for))
        .shown_as(|raft| super::show::term_and_vote(raft.term, raft.voted_for))
        .durable("its log", |a, b| {
            let last = a.log.last_index();
            a.position() == b.position() && a.log.chain_at(last) == b.log.chain_at(last)
        })
        .durable("its configuration", |a, b| a.membership() == b.membership())
        .durable("its snapshot", |a, b| {
            let is_restored = |snapshot: &Snapshot<S>| {
                snapshot.state == b.service && snapshot.sessions == b.sessions
            };
            [b.snapshot_index(), b.last_applied, b.commit_index] == [a.snapshot_index(); 3]
                && a.snapshot.as_deref().is_none_or(is_restored)
        })
        .durable("an unused number for its next read", |a, b| {
            !(1..1 << 24).contains(&a.reads.ticket.wrapping_sub(b.reads.ticket))
        })
        .shown_as(|raft| format!("the number {}", raft.reads.ticket))
}

/// Adds the conditions under which each property is judged.
#[inline]
fn with_conditions<'a, S: Model>(
    description: Description<'a, Raft<S>>,
    config: &Config,
) -> Description<'a, Raft<S>> {
    let has_leases = config.reads == Reads::Lease;
    let drift = has_leases.then_some(config.lease_drift);
    description
        // Some properties apply only to certain clocks, options or workloads.
        .max_drift(drift, &[LINEARIZABLE, LEASE_DISJOINTNESS])
        .only_if(has_leases, &[LEASE_DISJOINTNESS])
        .only_when(|setup| setup.calls(|op| !S::is_read(op)), &[EXACTLY_ONCE])
        .only_when(confirms_reads, &[READ_CONFIRMATION])
        .only_when(changes_members, &[CHANGE_OVER])
        // The run must also contain the events that test the property.
        .evidence_from("campaigns", &[MONOTONICITY, STALE_REJECTION, PRE_VOTE_FREE])
        .evidence_from("campaigns", &[BOUNDED_WAIT])
        .evidence_from("leads", &[ELECTION_SAFETY, LEADER_APPEND_ONLY, LEADER_STICKINESS])
        .evidence_from("leads", &[LOG_MATCHING, CONFIGURATION_SAFETY])
        .evidence_from("commits", &[LEADER_COMPLETENESS, STATE_MACHINE_SAFETY, COMMITMENT])
        .evidence_from("executes", &[EXACTLY_ONCE])
        .evidence_from("reads", &[READ_CONFIRMATION])
        .evidence_from("leases", &[LEASE_DISJOINTNESS])
        .evidence_from("reconfigures", &[CHANGE_OVER])
}

/// Adds which properties rest on which others. A violation of one may only be a consequence of theirs.
#[inline]
fn with_causes<S: Model>(description: Description<'_, Raft<S>>) -> Description<'_, Raft<S>> {
    description
        .implied_by(
            LEADER_COMPLETENESS,
            &[ELECTION_SAFETY, LOG_MATCHING, CONFIGURATION_SAFETY, COMMITMENT],
        )
        .implied_by(ELECTION_SAFETY, &[CONFIGURATION_SAFETY])
        .implied_by(LOG_MATCHING, &[ELECTION_SAFETY])
        .implied_by(STATE_MACHINE_SAFETY, &[ELECTION_SAFETY, LOG_MATCHING, LEADER_COMPLETENESS])
        .implied_by(EXACTLY_ONCE, &[STATE_MACHINE_SAFETY, LEADER_COMPLETENESS, ELECTION_SAFETY])
        .implied_by(
            LINEARIZABLE,
            &[
                ELECTION_SAFETY,
                LOG_MATCHING,
                LEADER_COMPLETENESS,
                STATE_MACHINE_SAFETY,
                EXACTLY_ONCE,
                LEASE_DISJOINTNESS,
            ],
        )
}

fn confirms_reads<S: Model>(setup: &Setup<'_, Raft<S>>) -> bool {
    !matches!(setup.config.reads, Reads::Log | Reads::Local)
        && setup.calls(|op| S::is_read(op) && S::belief(op, None).is_none())
}

fn changes_members<S: Model>(setup: &Setup<'_, Raft<S>>) -> bool {
    setup.calls(|op| S::members(op).is_some())
}

/// The voters, as the server with the highest commit index knows them.
fn members<S: Model>(nodes: &Nodes<Raft<S>>) -> Option<NodeSet> {
    let furthest = nodes.live().map(|(_, raft)| raft).max_by_key(|raft| raft.commit_index())?;
    Some(furthest.members().at(furthest.commit_index()).voters)
}

/// The cluster can make progress if the live servers include both quorums of the members. This must hold for the
/// committed configuration and for the newest one in the log of a live server, because a new leader may use either.
///
/// Without Pre-Vote, a live server with another configuration can also prevent progress. It asks the voters of that
/// configuration, and even if it cannot win, it raises their term again and again (thesis, section 4.2.3).
/// CheckQuorum protects an existing leader from this, but it does not help a candidate to win.
fn can_make_progress<S: Model>(nodes: &Nodes<Raft<S>>) -> bool {
    let servers = || nodes.live().map(|(machine, raft)| (nodes.identity(machine), raft));
    let up: NodeSet = servers().map(|(server, _)| server).collect();
    let Some(members) = members(nodes) else { return false };

    let position = |raft: &&Raft<S>| (raft.log().last_term(), raft.log().last_index());
    let Some(newest) = servers().map(|(_, raft)| raft).max_by_key(position) else {
        return false;
    };
    let quorums = newest.config().quorums();
    let newest = newest.members().newest().1;

    let disrupts = |(server, raft): (NodeId, &Raft<S>)| {
        let own = raft.members().newest().1;
        !raft.config().pre_vote && own.everybody().contains(server) && own != newest
    };
    let mut groups = newest.groups().chain([members]);
    groups.all(|group| quorums.are_met(group, up)) && !servers().any(disrupts)
}

/// Describes a membership change that a member has in its log, but that is not finished.
fn open_change<S: Model>(nodes: &Nodes<Raft<S>>) -> Option<String> {
    let members = members(nodes)?;
    let servers = nodes.live().map(|(machine, raft)| (nodes.identity(machine), raft));
    let members = servers.filter(|(server, _)| members.contains(*server));

    let is_open = |raft: &Raft<S>| {
        let (index, newest) = raft.members().newest();
        newest.is_joint() || index > raft.commit_index()
    };
    let (server, raft) = members
        .filter(|(_, raft)| is_open(raft))
        .min_by_key(|(_, raft)| raft.members().newest().0)?;
    let newest = raft.members().newest().1;
    Some(format!("{server}'s change to the voters {newest} was neither committed nor dropped"))
}

//! Multi-Paxos's entry in the catalogue of protocols.

use super::MultiPaxos;
use super::bugs::Bug;
use super::config::Reads;
use super::promises::*;
use crate::longest_trip;
use checkers::Model;
use harness::promise::CRASH_RECOVERY;
use harness::{ClosedForm, Configured, Description, Protocol};
use sim_core::{NodeSet, Nodes};

const CLOSED_FORMS: &[ClosedForm] = &[ClosedForm {
    measure: "messages-per-op",
    formula: "2(n - 1)",
    of: |n| 2 * n.saturating_sub(1),
    about: "a write under a stable leader: Accept to all others, Accepted from each (Lamport 2001, section 3)",
}];

impl<S: Model> Protocol for MultiPaxos<S> {
    type Safety = super::invariants::Invariants;

    fn about() -> &'static str {
        "replicated log: a stable leader gets a majority to choose each slot (Lamport, 1998 and 2001)"
    }

    /// Declares what Multi-Paxos promises with these options, and what a run needs to check it.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let has_leases = config.reads == Reads::Lease;
        let needs_no_clock = !matches!(config.reads, Reads::Lease | Reads::Local);
        let drift = has_leases.then_some(config.lease_drift);

        let is_safe = |nodes| config.quorums().intersect(config.first_acceptors(nodes));

        Description::<Self>::new()
            .stores_any_key()
            // Most promises hold with any options. The last two depend on the kind of reads.
            .promise(CRASH_RECOVERY, &[VALIDITY, AGREEMENT, LEARNER_CONSISTENCY, BALLOT_UNIQUENESS])
            .promise(CRASH_RECOVERY, &[PROPOSAL_RULE, PROMISE_INTEGRITY, PREFIX_EXECUTION])
            .promise(CRASH_RECOVERY, &[STATE_EQUALITY, EXACTLY_ONCE, RECONFIGURATION_WINDOW])
            .promise(CRASH_RECOVERY, &[LIVE_AGAIN, CATCH_UP])
            .promise_if(has_leases, CRASH_RECOVERY, &[LINEARIZABLE_WITH_LEASES, LEASE_DISJOINTNESS])
            .promise_if(needs_no_clock, CRASH_RECOVERY, &[LINEARIZABLE])
            .promises_only_if(options.cluster_size.is_none_or(is_safe))
            // These checks look at one server: what it must do in a step, and what it must remember after a crash.
            .duties::<super::invariants::duties::Duties>()
            .durable("its promise", |live, restarted| live.promised == restarted.promised)
            .durable("its votes", |live, restarted| {
                let first = restarted.executed + 1;
                live.log.votes(first).eq(restarted.log.votes(first))
            })
            .durable("its snapshot", |live, restarted| {
                let Some(snapshot) = &live.snapshot else { return true };
                snapshot.slot == restarted.executed
                    && snapshot.state == restarted.service
                    && snapshot.sessions == restarted.sessions
                    && snapshot.frame.memberships == restarted.memberships
            })
            .durable("an unused number for its next read", |live, restarted| {
                // A ticket numbers a read. The last 2^24 tickets of the live server count as used.
                let distance = live.reads.ticket.wrapping_sub(restarted.reads.ticket);
                !(1..1 << 24).contains(&distance)
            })
            // Some properties apply only to certain clocks, options or workloads.
            .max_drift(drift, &[LINEARIZABLE, LEASE_DISJOINTNESS])
            .only_if(has_leases, &[LEASE_DISJOINTNESS])
            .only_when(|setup| setup.calls(|op| !S::is_read(op)), &[EXACTLY_ONCE])
            // A property is judged only if the run contains the events that test it.
            .evidence_from("campaigns", &[BALLOT_UNIQUENESS, PROMISE_INTEGRITY])
            .evidence_from("commits", &[AGREEMENT, VALIDITY, LEARNER_CONSISTENCY, PROPOSAL_RULE])
            .evidence_from("commits", &[PREFIX_EXECUTION, STATE_EQUALITY, RECONFIGURATION_WINDOW])
            .evidence_from("executes", &[EXACTLY_ONCE])
            .evidence_from("leases", &[LEASE_DISJOINTNESS])
            // A property rests on others, so its violation may only be a consequence of theirs.
            .implied_by(AGREEMENT, &[PROPOSAL_RULE, PROMISE_INTEGRITY, BALLOT_UNIQUENESS])
            .implied_by(LEARNER_CONSISTENCY, &[AGREEMENT, BALLOT_UNIQUENESS])
            .implied_by(STATE_EQUALITY, &[AGREEMENT, LEARNER_CONSISTENCY])
            .implied_by(EXACTLY_ONCE, &[AGREEMENT, LEARNER_CONSISTENCY, STATE_EQUALITY])
            .implied_by(
                LINEARIZABLE,
                &[AGREEMENT, LEARNER_CONSISTENCY, STATE_EQUALITY, EXACTLY_ONCE, LEASE_DISJOINTNESS],
            )
            // These describe the cluster: its costs, its size and its acceptors.
            .closed_forms(CLOSED_FORMS)
            .nodes(1..=101)
            .voters(|nodes| {
                let newest = nodes.live().map(|(_, server)| server.memberships.newest());
                newest.max_by_key(|(slot, _)| *slot).map(|(_, acceptors)| *acceptors)
            })
            // The liveness checks need to know when progress is possible, and how long it may take.
            .can_make_progress(can_make_progress)
            .recovery_time(|settings| {
                settle(&config.slowest(), longest_trip(settings), settings.costs.sync.to)
                    .in_tenths()
            })
            .catch_up_time(|settings, slots| {
                bring_up(&config.slowest(), longest_trip(settings), settings.costs.sync.to, slots)
                    .in_tenths()
            })
            .timeouts(&[("election-timeout", config.election_timeout.from)])
            .timeouts_in_trips(&[
                ("election-timeout", 3..=6),
                ("heartbeat", 1..=1),
                ("back-off", 1..=1),
            ])
            .pipeline(config.batch.min(config.window), config.window, "window")
            .shortest_timer(config.shortest_timer())
            .place(|config, settings| config.at.resolve(settings))
            // These check the options, and connect them to the planted bugs.
            .validate(|options| options.complaint())
            .warnings(|setup| setup.config.warnings(setup.settings))
            .bugs(|config| &mut config.bugs)
            .unmask(Bug::config)
    }
}

/// The cluster can make progress if both quorums of the acceptors are up. This must hold for the acceptors of the
/// next slot and for the newest ones, as the most advanced server knows them.
fn can_make_progress<S: Model>(nodes: &Nodes<MultiPaxos<S>>) -> bool {
    let up: NodeSet = nodes.live().map(|(machine, _)| nodes.identity(machine)).collect();
    let ahead = nodes.live().map(|(_, server)| server).max_by_key(|server| server.executed());
    ahead.is_some_and(|server| {
        let memberships = server.memberships();
        [memberships.of(server.executed() + 1), memberships.newest().1]
            .into_iter()
            .all(|acceptors| server.config().quorums().are_met(*acceptors, up))
    })
}

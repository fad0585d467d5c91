//! PBFT as a `Protocol`: roles, sizes and time limits.

use super::Pbft;
use super::bugs::Bug;
use super::config::Config;
use super::promises::*;
use super::quorums::Quorums;
use checkers::Model;
use harness::promise::CRASH_RECOVERY;
use harness::{ClosedForm, Configured, Description, Protocol};
use sim_core::Matching;
use sim_core::fault::{Role, Target};

const CLOSED_FORMS: &[ClosedForm] = &[ClosedForm {
    measure: "messages-per-op",
    formula: "2n(n - 1)",
    of: |n| 2 * n * n.saturating_sub(1),
    about: "a request in a batch of its own: n - 1 PRE-PREPARE, (n - 1)² PREPARE and n(n - 1) \
            COMMIT messages",
}];

impl<S: Model> Protocol for Pbft<S> {
    type Safety = super::invariants::Invariants;

    fn about() -> &'static str {
        "replicated service whose 3f + 1 replicas tolerate f Byzantine ones (Castro and Liskov, 1999 and 2002)"
    }

    /// Describes what PBFT promises, how the simulator checks it, and which clusters it supports.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let under = [CRASH_RECOVERY, BYZANTINE_FAULTS].concat();

        Description::<Self>::new()
            .stores_any_key()
            // The promises hold under crashes, restarts and Byzantine replicas.
            .promise(&under, &[AGREEMENT, PREPARED_UNIQUENESS, VIEW_CHANGE_PRESERVATION])
            .promise(&under, &[EXECUTION_ORDER, STABLE_CHECKPOINTS, EXACTLY_ONCE, VALIDITY])
            .promise(&under, &[WATER_MARKS, ONE_VOTE, CERTIFICATES, LINEARIZABLE, LIVE_AGAIN])
            .promise(&under, &[CATCH_UP])
            // A replica that has left its view alone waits until a request makes the others leave it too.
            .awaits_requests(|nodes| {
                let has_active = nodes.live().any(|(_, replica)| replica.active);
                let has_changing = nodes.live().any(|(_, replica)| !replica.active);
                has_active && has_changing
            })
            .duties::<super::invariants::duties::Duties>()
            // A replica that restarts from its disk must agree with the live one on these parts.
            .durable("its view", |live, restarted| {
                let has_same_start = !live.active || live.began == restarted.began;
                live.view == restarted.view
                    && live.active == restarted.active
                    && live.change == restarted.change
                    && has_same_start
            })
            .durable("its sets P and Q", |live, restarted| {
                live.prepared == restarted.prepared && live.pre_prepared == restarted.pre_prepared
            })
            .shown_as(|replica| format!("P {:?}, Q {:?}", replica.prepared, replica.pre_prepared))
            .durable("its votes in this view", has_same_votes)
            .durable("its checkpoints", |live, restarted| {
                live.stable() == restarted.stable()
                    && live.checkpoints.own.keys().eq(restarted.checkpoints.own.keys())
                    && live.state_after(restarted.executed) == Some(restarted.state_digest())
            })
            .durable("the earliest state from which it may read", |live, restarted| {
                let earliest = restarted.reading_from.max(restarted.executed);
                !live.config.read_only || earliest >= live.executed
            })
            // A property is judged only if the run has put it to the test.
            .only_when(|setup| setup.calls(|op| !S::is_read(op)), &[EXACTLY_ONCE])
            .evidence_from("commits", &[AGREEMENT, VALIDITY, PREPARED_UNIQUENESS])
            .evidence_from("commits", &[VIEW_CHANGE_PRESERVATION, EXECUTION_ORDER])
            .evidence_from("commits", &[STABLE_CHECKPOINTS, WATER_MARKS, ONE_VOTE, CERTIFICATES])
            .evidence_from("executes", &[EXACTLY_ONCE])
            // These properties follow from others.
            .implied_by(AGREEMENT, &[PREPARED_UNIQUENESS, VIEW_CHANGE_PRESERVATION, ONE_VOTE])
            .implied_by(VIEW_CHANGE_PRESERVATION, &[PREPARED_UNIQUENESS, ONE_VOTE, WATER_MARKS])
            .implied_by(PREPARED_UNIQUENESS, &[ONE_VOTE])
            .implied_by(EXECUTION_ORDER, &[AGREEMENT, STABLE_CHECKPOINTS])
            .implied_by(STABLE_CHECKPOINTS, &[AGREEMENT, EXECUTION_ORDER])
            .implied_by(EXACTLY_ONCE, &[AGREEMENT, EXECUTION_ORDER, STABLE_CHECKPOINTS])
            .implied_by(
                LINEARIZABLE,
                &[
                    AGREEMENT,
                    PREPARED_UNIQUENESS,
                    VIEW_CHANGE_PRESERVATION,
                    EXECUTION_ORDER,
                    STABLE_CHECKPOINTS,
                    EXACTLY_ONCE,
                    VALIDITY,
                ],
            )
            // The cluster: its message counts, its size, and the roles that faults can name.
            .closed_forms(CLOSED_FORMS)
            .nodes(1..=64)
            .roles(&[
                ("primary", Target::The(Role::Leader)),
                ("a-backup", Target::A(Role::Follower)),
                ("backups", Target::Every(Role::Follower)),
                ("leader", Target::The(Role::Leader)),
                ("a-follower", Target::A(Role::Follower)),
                ("followers", Target::Every(Role::Follower)),
            ])
            // The numbers of replicas that tolerate faults, make progress and convince a client.
            .nodes_to_tolerate(|faults| faults.saturating_mul(3).saturating_add(1))
            .byzantine_nodes(|nodes| Quorums::of(nodes).liars)
            .can_make_progress(|all| all.live().count() >= Quorums::of(all.len() as u32).quorum)
            .matching(|nodes| matching(config, nodes))
            // The time limits.
            .recovery_time(|settings| {
                let delay = settings.network.longest_delay() + settings.costs.message * 256;
                settle(config, settings.nodes, delay, settings.costs.sync.to).in_tenths()
            })
            .timeouts(&[("timeout", config.timeout)])
            .pipeline(
                config.batch.into(),
                config.in_flight.saturating_mul(config.batch.into()),
                "batch",
            )
            .shortest_timer(config.status.min(config.timeout))
            // The options and the planted bugs.
            .validate(|options| options.complaint())
            .bugs(|config| &mut config.bugs)
            .unmask(Bug::config)
    }
}

fn has_same_votes<S: Model>(live: &Pbft<S>, restarted: &Pbft<S>) -> bool {
    live.log.iter().filter(|(_, slot)| slot.accepted.is_some()).all(|(seq, slot)| {
        let again = restarted.log.get(seq).map(|restored| (restored.accepted, restored.prepared));
        again == Some((slot.accepted, slot.prepared)) && restarted.next > *seq
    })
}

fn matching(config: &Config, nodes: u32) -> Matching {
    let quorums = Quorums::of(nodes);
    let trusts_few = [Bug::ClientAcceptsFPlusOneTentative, Bug::ClientAcceptsFPlusOneReads];
    let early = config.answers_early() && !trusts_few.iter().any(|bug| config.bugs.contains(bug));
    let replies = if early { quorums.quorum } else { quorums.weak };
    Matching { replies: replies as u32, reads_to_all: config.read_only }
}

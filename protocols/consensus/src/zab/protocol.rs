//! Zab's entry in the catalogue of protocols.

use super::Zab;
use super::bugs::Bug;
use super::config::Reads;
use super::promises::*;
use crate::longest_trip;
use checkers::Model;
use harness::planted::unknown_bug;
use harness::promise::CRASH_RECOVERY;
use harness::{ClosedForm, Configured, Description, Protocol, Setup};
use sim_core::{NodeSet, Nodes, SettingWarning};

const CLOSED_FORMS: &[ClosedForm] = &[
    ClosedForm {
        measure: "messages-per-op",
        formula: "3(n - 1)",
        of: |n| 3 * n.saturating_sub(1),
        about: "a write: PROPOSAL to all others, ACK from each, and COMMIT to all (\"Zab\", section IV, phase 3)",
    },
    ClosedForm {
        measure: "syncs-per-op",
        formula: "n",
        of: |n| n,
        about: "a write: every server logs it before it acknowledges it (\"Zab\", section IV, phase 3)",
    },
];

impl<S: Model> Protocol for Zab<S> {
    type Safety = super::invariants::Invariants;

    fn about() -> &'static str {
        "the atomic broadcast of ZooKeeper (Junqueira, Reed and Serafini, 2011)"
    }

    /// Declares what Zab promises with these options, and what a run needs to check it.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let has_fresh_reads = !matches!(config.reads, Reads::LeaderSync | Reads::Local);

        Description::<Self>::new()
            .stores_any_key()
            // A server must remember these after a crash.
            .durable("its epochs", |live, restarted| {
                (live.accepted_epoch, live.current_epoch)
                    == (restarted.accepted_epoch, restarted.current_epoch)
            })
            .durable("its history", |live, restarted| {
                let last = live.log.last_index();
                last == restarted.log.last_index()
                    && live.log.chain_at(last) == restarted.log.chain_at(last)
            })
            // Most promises hold with any options. Two depend on the kind of reads.
            .promise(CRASH_RECOVERY, &[SINGLE_LEADER, EPOCH_MONOTONICITY, SYNCHRONISATION])
            .promise(CRASH_RECOVERY, &[INTEGRITY, PRIMARY_ORDER, DURABILITY, TOTAL_ORDER])
            .promise(CRASH_RECOVERY, &[PRIMARY_INTEGRITY])
            .promise_if(config.reads != Reads::LeaderSync, CRASH_RECOVERY, &[READ_CONFIRMATION])
            .promise(CRASH_RECOVERY, &[REPLAY_DETERMINISM, EXACTLY_ONCE, LIVE_AGAIN, CATCH_UP])
            .promise_if(has_fresh_reads, CRASH_RECOVERY, &[LINEARIZABLE])
            // Some properties apply only to certain options or workloads.
            .only_when(|setup| setup.calls(|op| !S::is_read(op)), &[EXACTLY_ONCE])
            .only_if(config.reads == Reads::Sync, &[READ_CONFIRMATION])
            .only_when(|setup| setup.calls(S::is_read), &[READ_CONFIRMATION])
            // A property is judged only if the run contains the events that test it.
            .evidence_from("leads", &[SINGLE_LEADER, EPOCH_MONOTONICITY, SYNCHRONISATION])
            .evidence_from("commits", &[INTEGRITY, PRIMARY_ORDER, DURABILITY, TOTAL_ORDER])
            .evidence_from("commits", &[PRIMARY_INTEGRITY, REPLAY_DETERMINISM])
            .evidence_from("executes", &[EXACTLY_ONCE])
            .evidence_from("reads", &[READ_CONFIRMATION])
            // A property rests on others, so its violation may only be a consequence of theirs.
            .implied_by(DURABILITY, &[SINGLE_LEADER, EPOCH_MONOTONICITY, SYNCHRONISATION])
            .implied_by(TOTAL_ORDER, &[SINGLE_LEADER, INTEGRITY, PRIMARY_ORDER, DURABILITY])
            .implied_by(REPLAY_DETERMINISM, &[TOTAL_ORDER, DURABILITY])
            .implied_by(EXACTLY_ONCE, &[TOTAL_ORDER, DURABILITY, REPLAY_DETERMINISM])
            .implied_by(
                LINEARIZABLE,
                &[TOTAL_ORDER, DURABILITY, REPLAY_DETERMINISM, EXACTLY_ONCE, READ_CONFIRMATION],
            )
            // These describe the cluster: its costs, its size, and when and how fast it recovers.
            .closed_forms(CLOSED_FORMS)
            .nodes(1..=101)
            .can_make_progress(can_make_progress)
            .recovery_time(|settings| {
                settle(config, longest_trip(settings), settings.costs.sync.to).in_tenths()
            })
            // The leader sends everything that a follower lacks at once.
            .catch_up_time(|settings, slots| (settings.costs.message * 2 * slots).in_tenths())
            .timeouts(&[("tick × sync-limit", config.patience())])
            .pipeline(1, config.outstanding.into(), "outstanding")
            .shortest_timer(config.ping().min(config.finalize_wait))
            // These check the options, and connect them to the planted bugs.
            .validate(|options| {
                unknown_bug::<S>(&options.service_bugs).or_else(|| options.complaint())
            })
            .warnings(warnings)
            .client_policy(super::zookeeper::set_client_policy)
            .bugs(|config| &mut config.bugs)
            .unmask(Bug::config)
            .service_bugs(|config| Some(&mut config.service_bugs))
    }
}

/// The cluster can make progress if a majority of the voters is up.
fn can_make_progress<S: Model>(nodes: &Nodes<Zab<S>>) -> bool {
    let up: NodeSet = nodes.live().map(|(machine, _)| nodes.identity(machine)).collect();
    nodes.live().next().is_some_and(|(_, zab)| zab.voters().has_majority_in(up))
}

fn warnings<S: Model>(setup: &Setup<'_, Zab<S>>) -> Vec<SettingWarning> {
    let max = setup.settings.nodes.saturating_sub(1);
    let lowered = || SettingWarning::changed("observers", max, "at least one node must vote");
    Vec::from_iter((setup.config.observers > max).then(lowered))
}

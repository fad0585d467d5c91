//! Two-phase commit as a `Protocol`: roles, sizes and time limits.

use super::TwoPhaseCommit;
use super::bugs::Bug;
use super::config::Config;
use super::invariants::duties::Duties;
use super::invariants::{Invariants, durable};
use super::promises::*;
use crate::saga::design::Outline;
use checkers::model::bank::BankOp;
use checkers::properties::CATCH_UP;
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol};
use sim_core::fault::{Role, Target};
use sim_core::{Settings, Span};

impl Protocol for TwoPhaseCommit {
    type Safety = Invariants;

    fn about() -> &'static str {
        "a transaction commits on all nodes or on none; blocks while the coordinator is down (Gray, 1978)"
    }

    /// Describes what two-phase commit promises, how the simulator checks it, and which clusters it supports.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let isolation = [OUTCOMES_AGREE, IN_DOUBT_LOCKS, COMMIT_NEEDS_EVERY_YES, RUNS_ONCE];

        Description::<Self>::new()
            .stores_any_key()
            // The promises hold under crashes and restarts.
            .promise(CRASH_RECOVERY, &[OUTCOMES_AGREE, OUTCOME_STANDS, COMMIT_NEEDS_EVERY_YES])
            .promise(CRASH_RECOVERY, &[YES_OF_ALL_COMMITS, IN_DOUBT_LOCKS, WRITE_AHEAD])
            .promise(CRASH_RECOVERY, &[FORGOTTEN_WHEN_ALL_KNOW, PRESUMPTION, TOLD_THE_TRUTH])
            .promise(CRASH_RECOVERY, &[RUNS_ONCE, NEVER_ALONE, AUDITS_ADD_UP, CONSERVES_MONEY])
            .promise(CRASH_RECOVERY, &[SERIALIZABLE, LIVE_AGAIN, ALL_END])
            .duties::<Duties>()
            // A node must recover these parts of its state from its log.
            .durable("the number of its start", durable::start_number)
            .durable("the decisions that it must send", durable::decisions)
            .durable("its answers to clients", durable::refusals)
            .shown_as(durable::show_outcomes)
            .durable("its data and the outcomes that it knows", durable::outcomes)
            .shown_as(durable::show_outcomes)
            .durable("its transactions in doubt", durable::doubts)
            // A property is judged only if it applies to the workload, and if the run has put it to the test.
            .without(&[CATCH_UP])
            .only_when(|run| run.config.steps.is_empty(), &[CONSERVES_MONEY])
            .only_when(|run| run.calls(|op| matches!(op, BankOp::Audit { .. })), &[AUDITS_ADD_UP])
            .only_when(
                |run| run.calls(|op| matches!(op, BankOp::Lists(_)) && op.order().is_none()),
                &[SERIALIZABLE],
            )
            .evidence_from("begins", &[ALL_END, WRITE_AHEAD, RUNS_ONCE, AUDITS_ADD_UP])
            .evidence_from("votes", &[COMMIT_NEEDS_EVERY_YES, YES_OF_ALL_COMMITS, IN_DOUBT_LOCKS])
            .evidence_from("votes", &[NEVER_ALONE])
            .evidence_from("concludes", &[OUTCOME_STANDS, FORGOTTEN_WHEN_ALL_KNOW, PRESUMPTION])
            .evidence_from("concludes", &[TOLD_THE_TRUTH, CONSERVES_MONEY])
            // These properties follow from others.
            .implied_by(OUTCOMES_AGREE, &[OUTCOME_STANDS, PRESUMPTION, WRITE_AHEAD])
            .implied_by(SERIALIZABLE, &isolation)
            .implied_by(AUDITS_ADD_UP, &isolation)
            .implied_by(CONSERVES_MONEY, &isolation)
            // One coordinator and at least one participant.
            .nodes(2..=64)
            .roles(&[
                ("coordinator", Target::The(Role::Leader)),
                ("a-participant", Target::A(Role::Follower)),
                ("participants", Target::Every(Role::Follower)),
                ("a-follower", Target::A(Role::Follower)),
                ("followers", Target::Every(Role::Follower)),
            ])
            .hosts(|nodes| config.hosts(nodes))
            // Each participant holds data that no other node has. So no number of nodes tolerates a lost disk, and a
            // transaction may need every node.
            .nodes_to_tolerate(|_| u32::MAX)
            .can_make_progress(|nodes| nodes.live().count() == nodes.len())
            // The time limits.
            .recovery_time(|settings| recovery_time(config, settings))
            .timeouts(&[("give-up", config.give_up), ("retry", config.retry)])
            .shortest_timer(config.retry.min(config.inquire).min(config.lock_wait))
            // The options and the planted bugs.
            .work((!config.steps.is_empty()).then(|| Outline::of(&config.steps).work()))
            .connect(|config, clients| clients.load.tasks = config.tasks())
            .validate(|options| options.complaint())
            .bugs(|config| &mut config.bugs)
            .unmask(Bug::config)
    }
}

/// Participants in doubt ask and get an answer, and those not in doubt abort after a time limit. Then
/// transactions that waited for locks continue or abort as well. With realistic loss rates, twenty rounds
/// in a row never fail.
fn recovery_time(config: &Config, settings: &Settings) -> Span {
    let delay = settings.network.longest_delay();
    let disk = settings.costs.sync.to * 4;
    let round = config.retry.max(config.inquire) + delay * 3 + disk;
    round * 20 + config.give_up * 2 + config.patience() + config.lock_wait + Span::secs(2)
}

#[cfg(test)]
mod tests {
    use super::*;
    use harness::described;
    use harness::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_the_code() {
        table::assert_says(
            include_str!("PROMISES.md"),
            &described::promises::<TwoPhaseCommit>(&Config::default()),
        );
    }
}

//! Planted bugs of sagas, which test the checkers.

use super::config::{Config, Locks, Style};
use super::promises::*;
use harness::planted_bugs;
use sim_core::{Chance, Span};

planted_bugs! {
    DualWrite "dual-write" [OUTBOX_DRAINS] [Crash]
        "A service sends an event after its transaction instead of storing it within the \
         transaction. A crash in between loses the event.",
        "the reason for the transactional outbox (Richardson, section 3.3.7); SuuCat #9";
    SendBeforeCommit "send-before-commit" [MESSAGE_IFF_STATE] []
        "A service sends an event before its transaction is on disk.",
        "the reason for the transactional outbox, in the opposite order";
    IdemRecordSeparateTxn "idem-record-separate-txn" [STEPS_ONCE] [Crash]
        "A service records that a step is done in a second transaction. A crash in between makes \
         the step run twice.",
        "in practice, consumers that store processed messages outside the business transaction";
    IdemKeyPerAttempt "idem-key-per-attempt" [STEPS_ONCE] [Loss]
        "Every attempt of a step has a new idempotency key.",
        "in practice, retries that generate a new request id";
    EmptyCompensationRuns "empty-compensation-runs" [UNDO_WHAT_WAS_DONE] [Cut]
        "A compensation runs although its step was never done.",
        "Seata TCC: the empty rollback, fixed by the fence table in 1.5.1";
    DanglingTry "dangling-try" [UNDO_WHAT_WAS_DONE] [Delay]
        "A step that arrives after its own compensation is still executed.",
        "Seata TCC: suspension, fixed by the fence table in 1.5.1";
    CompensateForwardOrder "compensate-forward-order" [REVERSE_ORDER] []
        "Steps are undone in the order in which they were done, not in reverse.",
        "violates Garcia-Molina and Salem 1987, section 2: compensations run from Cj to C1";
    CompensateIncludesFailedStep "compensate-includes-failed-step" [UNDO_WHAT_WAS_DONE] []
        "The step that was refused is also undone.",
        "an off-by-one error, in practice";
    TimeoutIsFailureNoFence "timeout-is-failure-no-fence"
        [SAGA_ATOMICITY REVERSE_ORDER CONSERVATION] [Cut]
        "A step that times out counts as failed, but nothing prevents it from running later.",
        "the same kind of fault as Seata's suspension";
    OrchestratorForgetsInflight "orchestrator-forgets-inflight" [STEPS_ONCE] [Crash]
        "After a restart, an orchestrator repeats the current step with a new idempotency key.",
        "in practice, workflows that restart after the last completed step";
    RetryAfterPivotAborts "retry-after-pivot-aborts" [NO_RETURN_PAST_PIVOT] []
        "A saga is undone because a step after the pivot fails temporarily.",
        "violates Richardson, section 4.3.2: retriable steps";
    CompensationFailureIgnored "compensation-failure-ignored" [SAGA_ATOMICITY REVERSE_ORDER] []
        "A compensation that fails temporarily counts as done.",
        "in practice, handlers that log the error and continue";
    TerminalRedeliveryReruns "terminal-redelivery-reruns" [STEPS_ONCE] [Duplicate]
        "A service forgets a step when its event is acknowledged. It runs the step again when the \
         request arrives again.",
        "booking #23, blocker 4: an event is handled although the saga is complete";
    OutboxGapSkip "outbox-gap-skip" [OUTBOX_DRAINS] [Loss]
        "A service tracks only the highest event number that it has sent, so it skips unsent events with lower \
         numbers.",
        "postgresql-event-sourcing #2; Eventuous #222";
    OutboxParallelRelay "outbox-parallel-relay" [ORDER_PER_KEY] []
        "A service sends the next event about an item before the previous one is acknowledged.",
        "in practice, two relays for one outbox; postgresql-event-sourcing #16";
    OffsetCommitBeforeProcessing "offset-commit-before-processing" [MESSAGE_IFF_STATE] []
        "A service acknowledges an event before it has handled it.",
        "booking #23: the consumer's automatic commit";
    ChoreoMissedEventNoTimeout "choreo-missed-event-no-timeout" [SAGAS_END] [Crash]
        "When an event cannot be delivered, no service asks about its saga, so the saga never ends.",
        "in practice, choreographies without a watchdog";
    SemanticLockNotReleased "semantic-lock-not-released" [LOCKS_RELEASED] []
        "A compensation does not release the semantic lock of its step.",
        "violates Richardson, section 4.3.3";
    MarkForgottenAtBoot "mark-forgotten-at-boot" [MARKS_EXCLUDE] [Crash]
        "After a restart, a service has forgotten its semantic locks.",
        "in practice, locks that are only in memory; compare locks-not-rebuilt of two-phase commit";
    StaleReadCheck "stale-read-check" [NEVER_NEGATIVE CONSERVATION] []
        "A service checks a step against data that it read several transactions earlier.",
        "omits the countermeasures reread value and version file (Frank and Zahle, 1998)";
    StandbyNotFenced "standby-not-fenced"
        [NO_RETURN_PAST_PIVOT SAGA_ATOMICITY TRUTHFUL_OUTCOMES REVERSE_ORDER UNDO_WHAT_WAS_DONE] [Pause]
        "The log accepts entries from an orchestrator that was replaced.",
        "leader election without fencing tokens (Kleppmann, \"How to do distributed locking\", 2016)";
    RunningStepForgotten "running-step-forgotten" [SAGA_ATOMICITY] []
        "When one of several parallel steps is refused, the orchestrator undoes only those that have answered.",
        "simplesagas #20 discusses this case";
}

impl Bug {
    /// Sets the options under which the bug can cause a failure.
    pub(super) fn config(self, config: &mut Config) {
        let often = Chance::percent(10);
        match self {
            // These bugs concern events.
            Bug::DualWrite
            | Bug::SendBeforeCommit
            | Bug::TerminalRedeliveryReruns
            | Bug::OutboxGapSkip
            | Bug::OutboxParallelRelay
            | Bug::OffsetCommitBeforeProcessing => choreograph(config),
            Bug::ChoreoMissedEventNoTimeout => {
                choreograph(config);
                config.deliveries = 5;
            }

            // These bugs concern the orchestrator's requests.
            Bug::IdemRecordSeparateTxn
            | Bug::IdemKeyPerAttempt
            | Bug::CompensateForwardOrder
            | Bug::CompensateIncludesFailedStep
            | Bug::TimeoutIsFailureNoFence => config.style = Style::Orchestrated,
            Bug::EmptyCompensationRuns | Bug::DanglingTry => {
                config.style = Style::Orchestrated;
                config.step_timeout = config.step_timeout.min(Span::millis(200));
            }

            // With fail-over, another orchestrator would take over, and the log would be on another node.
            Bug::OrchestratorForgetsInflight => {
                config.style = Style::Orchestrated;
                config.fail_over = false;
            }
            Bug::RetryAfterPivotAborts | Bug::CompensationFailureIgnored => {
                config.style = Style::Orchestrated;
                config.hiccups = often;
            }

            Bug::RunningStepForgotten => {
                config.style = Style::Orchestrated;
                let steps = &mut config.listed.steps;
                if steps.iter().all(|step| !step.parallel && step.kind.is_none()) && steps.len() > 1
                {
                    steps[1].parallel = true;
                }
            }

            // These bugs concern isolation and fail-over.
            Bug::SemanticLockNotReleased | Bug::MarkForgottenAtBoot => {
                if config.locks == Locks::None {
                    config.locks = Locks::Refuse;
                }
            }
            Bug::StaleReadCheck => config.locks = Locks::None,
            Bug::StandbyNotFenced => {
                config.style = Style::Orchestrated;
                config.fail_over = true;
            }
        }
    }
}

fn choreograph(config: &mut Config) {
    config.style = Style::Choreographed;
    config.fail_over = false;
}

//! Planted bugs of two-phase commit, which test the checkers.

use super::config::{Config, Variant};
use super::promises::*;
use harness::planted_bugs;

planted_bugs! {
    VoteBeforeForce "vote-before-force" [WRITE_AHEAD OUTCOMES_AGREE] [Crash]
        "A participant votes yes before its PREPARED record is on disk.",
        "violates the write-ahead rule: Gray, Notes on Data Base Operating Systems, 1978";
    DecideBeforeForce "decide-before-force" [WRITE_AHEAD OUTCOMES_AGREE] [Crash]
        "The coordinator sends COMMIT before its COMMIT record is on disk.",
        "violates the rule of presumed abort: Mohan and others, 1986; horizontal-scaling-convex \
         #101";
    PresumeAbortWhilePreparing "presume-abort-while-preparing" [OUTCOMES_AGREE PRESUMPTION] []
        "The coordinator replies \"aborted\" when it is asked about a transaction whose votes it is still collecting.",
        "citus #1030 and #2095";
    ForgetBeforeAllAcks "forget-before-all-acks" [FORGOTTEN_WHEN_ALL_KNOW OUTCOMES_AGREE] []
        "The coordinator forgets a transaction (writes END) after the first acknowledgement instead of the last.",
        "violates presumed abort: Mohan and others, 1986";
    PresumeCommitWithoutInitiation "presume-commit-without-initiation" [OUTCOMES_AGREE WRITE_AHEAD] [Crash]
        "Under presumed commit, the coordinator does not log the participants before the vote.",
        "Lampson and Lomet, A New Presumed Commit Optimization, VLDB 1993";
    TimeoutAbortWhenPrepared "timeout-abort-when-prepared" [NEVER_ALONE OUTCOMES_AGREE] []
        "A participant that has voted yes aborts when the decision does not arrive in time.",
        "heuristic decisions; compare Bitronix #59";
    CoopPreparedMeansCommit "coop-prepared-means-commit" [NEVER_ALONE OUTCOMES_AGREE] []
        "A participant that has voted yes commits if all other participants have voted yes too and know no outcome.",
        "a misreading of three-phase commit: Skeen, Nonblocking Commit Protocols, 1981";
    CoopInitAnswersLaterYes "coop-init-answers-later-yes" [OUTCOMES_AGREE] []
        "A participant replies to another one that it will abort, but later votes yes.",
        "violates cooperative termination: Bernstein, Hadzilacos and Goodman, 1987, section 7.4";
    VoteCountNotSet "vote-count-not-set" [COMMIT_NEEDS_EVERY_YES] [Duplicate]
        "The coordinator counts vote messages instead of the participants that have voted.",
        "violates AC3: Bernstein, Hadzilacos and Goodman, 1987, section 7.3";
    ReadOnlyVoteNotCounted "read-only-vote-not-counted" [YES_OF_ALL_COMMITS] []
        "The coordinator requires a yes from every participant and does not accept read-only \
         votes.",
        "violates AC4: Bernstein, Hadzilacos and Goodman, 1987, section 7.3; Mohan and others, \
         1986";
    NumbersUsedAgain "numbers-used-again"
        [OUTCOMES_AGREE OUTCOME_STANDS COMMIT_NEEDS_EVERY_YES CONSERVES_MONEY PRESUMPTION
         FORGOTTEN_WHEN_ALL_KNOW NEVER_ALONE ALL_END TOLD_THE_TRUTH WRITE_AHEAD]
        [Crash]
        "After a restart, the coordinator numbers its transactions from 1 again, so old votes and replies count \
         for new transactions.",
        "scalardb PR #2135: two transactions with the same id";
    LocksNotRebuilt "locks-not-rebuilt" [IN_DOUBT_LOCKS] [Crash]
        "After a restart, a participant does not lock the data of transactions that are in doubt.",
        "violates the rules of recovery: Mohan and others, ARIES, TODS 17(1), 1992";
    ShownWhenPrepared "shown-when-prepared"
        [IN_DOUBT_LOCKS SERIALIZABLE AUDITS_ADD_UP CONSERVES_MONEY] []
        "A participant releases its locks and shows its writes after its yes vote, before it knows \
         the outcome.",
        "citus #3780: reads in the middle of a commit";
    ReadersReleaseEarly "readers-release-early" [SERIALIZABLE AUDITS_ADD_UP] []
        "A participant that only read data releases its locks at once, while the transaction still \
         acquires others.",
        "violates two-phase locking; Mohan and others, 1986, warn of this for read-only votes";
    ReplyBeforeDecision "reply-before-decision" [TOLD_THE_TRUTH] [Crash]
        "The coordinator reports success to the client when all votes are in, before the decision \
         is on disk.",
        "violates the commit point: Gray, 1978";
    ParticipantLeftOut "participant-left-out" [COMMIT_NEEDS_EVERY_YES CONSERVES_MONEY] []
        "The coordinator does not ask the last participant of a transaction for its vote.",
        "greenplum PR #9940: a list omits prepared transactions";
    CheckpointLeavesDoubtOut "checkpoint-leaves-doubt-out"
        [OUTCOMES_AGREE IN_DOUBT_LOCKS CONSERVES_MONEY ALL_END WRITE_AHEAD] [Crash]
        "A checkpoint contains committed data, but not the transactions that are in doubt.",
        "greenplum PR #9940: the checkpoint omits half-committed transactions";
    AnswersForgotten "answers-forgotten" [RUNS_ONCE] [Crash]
        "After a restart, the coordinator has forgotten its replies to clients and executes retried requests again.",
        "no client sessions: Ongaro's thesis, section 6.3";
    AckBeforeForce "ack-before-force" [WRITE_AHEAD OUTCOMES_AGREE] [Crash]
        "A participant acknowledges an outcome before the outcome is on its disk.",
        "violates the write-ahead rule: Mohan and others, 1986";
}

impl Bug {
    /// Sets the options under which the bug can cause a failure.
    pub(super) fn config(self, config: &mut Config) {
        match self {
            Bug::PresumeCommitWithoutInitiation => config.variant = Variant::PresumedCommit,
            Bug::CoopPreparedMeansCommit | Bug::CoopInitAnswersLaterYes => {
                config.cooperative = true;
            }
            Bug::ForgetBeforeAllAcks | Bug::AckBeforeForce => {
                config.variant = Variant::PresumedAbort;
            }
            Bug::ReadersReleaseEarly | Bug::ReadOnlyVoteNotCounted => config.read_only = true,
            _ => {}
        }
    }
}

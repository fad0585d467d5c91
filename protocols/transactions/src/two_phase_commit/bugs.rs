//! Planted bugs of two-phase commit, which test the checkers.

use super::config::{Config, Variant};
use common::planted_bugs;

planted_bugs! {
    VoteBeforeForce "vote-before-force" ["write-ahead" "outcomes-agree"] [Crash]
        "A participant votes yes before its PREPARED record is on disk.",
        "violates the write-ahead rule: Gray, Notes on Data Base Operating Systems, 1978";
    DecideBeforeForce "decide-before-force" ["write-ahead" "outcomes-agree"] [Crash]
        "The coordinator sends COMMIT before its COMMIT record is on disk.",
        "violates the rule of presumed abort: Mohan and others, 1986; horizontal-scaling-convex \
         #101";
    PresumeAbortWhilePreparing "presume-abort-while-preparing" ["outcomes-agree" "presumption"] []
        "The coordinator answers \"aborted\" when it is asked about a transaction whose votes it \
         is still collecting.",
        "citus #1030 and #2095";
    ForgetBeforeAllAcks "forget-before-all-acks" ["forgotten-when-all-know" "outcomes-agree"] []
        "The coordinator writes END after the first acknowledgement instead of the last.",
        "violates presumed abort: Mohan and others, 1986";
    PresumeCommitWithoutInitiation "presume-commit-without-initiation" ["outcomes-agree" "write-ahead"] [Crash]
        "Under presumed commit, the coordinator does not log the participants before the vote.",
        "Lampson and Lomet, A New Presumed Commit Optimization, VLDB 1993";
    TimeoutAbortWhenPrepared "timeout-abort-when-prepared" ["never-alone" "outcomes-agree"] []
        "A participant that has voted yes aborts when it gets no answer in time.",
        "heuristic decisions; compare Bitronix #59";
    CoopPreparedMeansCommit "coop-prepared-means-commit" ["never-alone" "outcomes-agree"] []
        "If all participants that answer are in doubt, they commit.",
        "a misreading of three-phase commit: Skeen, Nonblocking Commit Protocols, 1981";
    CoopInitAnswersLaterYes "coop-init-answers-later-yes" ["outcomes-agree"] []
        "A participant answers another one that it aborts, but later votes yes.",
        "violates cooperative termination: Bernstein, Hadzilacos and Goodman, 1987, section 7.4";
    VoteCountNotSet "vote-count-not-set" ["commit-needs-every-yes"] [Duplicate]
        "The coordinator counts vote messages instead of the participants that have voted.",
        "violates AC3: Bernstein, Hadzilacos and Goodman, 1987, section 7.3";
    ReadOnlyVoteNotCounted "read-only-vote-not-counted" ["yes-of-all-commits"] []
        "The coordinator requires a yes from every participant and does not accept read-only \
         votes.",
        "violates AC4: Bernstein, Hadzilacos and Goodman, 1987, section 7.3; Mohan and others, \
         1986";
    NumbersUsedAgain "numbers-used-again"
        ["outcomes-agree" "outcome-stands" "commit-needs-every-yes" "conserves-money" "presumption"
         "forgotten-when-all-know" "never-alone" "all-end" "told-the-truth" "write-ahead"]
        [Crash]
        "After a restart, the coordinator numbers its transactions from 1 again, so old votes and \
         answers count for new transactions.",
        "scalardb PR #2135: two transactions with the same id";
    LocksNotRebuilt "locks-not-rebuilt" ["in-doubt-locks"] [Crash]
        "After a restart, a participant does not lock the data of transactions that are in doubt.",
        "violates the rules of recovery: Mohan and others, ARIES, TODS 17(1), 1992";
    ShownWhenPrepared "shown-when-prepared"
        ["in-doubt-locks" "serializable" "audits-add-up" "conserves-money"] []
        "A participant releases its locks and shows its writes after its yes vote, before it knows \
         the outcome.",
        "citus #3780: reads in the middle of a commit";
    ReadersReleaseEarly "readers-release-early" ["serializable" "audits-add-up"] []
        "A participant that only read data releases its locks at once, while the transaction still \
         acquires others.",
        "violates two-phase locking; Mohan and others, 1986, warn of this for read-only votes";
    ReplyBeforeDecision "reply-before-decision" ["told-the-truth"] [Crash]
        "The coordinator reports success to the client when all votes are in, before the decision \
         is on disk.",
        "violates the commit point: Gray, 1978";
    ParticipantLeftOut "participant-left-out" ["commit-needs-every-yes" "conserves-money"] []
        "The coordinator does not ask the last participant of a transaction for its vote.",
        "greenplum PR #9940: a list omits prepared transactions";
    CheckpointLeavesDoubtOut "checkpoint-leaves-doubt-out"
        ["outcomes-agree" "in-doubt-locks" "conserves-money" "all-end" "write-ahead"] [Crash]
        "A checkpoint contains committed data, but not the transactions that are in doubt.",
        "greenplum PR #9940: the checkpoint omits half-committed transactions";
    AnswersForgotten "answers-forgotten" ["runs-once"] [Crash]
        "After a restart, the coordinator has forgotten its answers and executes repeated requests \
         again.",
        "no client sessions: Ongaro's thesis, section 6.3";
    AckBeforeForce "ack-before-force" ["write-ahead" "outcomes-agree"] [Crash]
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

//! Planted bugs of PBFT, which test the checkers. Implementations have had most of them.
//!
//! The protocol queries each bug with [`Bugs::on`] in one place. This module contains what a bug needs beyond
//! that.

use super::config::Config;
use super::message::{Batch, Digest, Seq, View, Vote};
use super::{Pbft, execution};
use common::planted_bugs;
use sim_core::{Authentication, Context, Service};

planted_bugs! {
    PrepareOneShort "prepare-one-short" ["certificates" "prepared-uniqueness" "agreement"] [Forge]
        "A batch counts as prepared with one PREPARE message fewer than required.",
        "violates OSDI 4.2; an off-by-one error";
    CommitQuorumFPlusOne "commit-quorum-f-plus-one"
        ["certificates" "agreement" "view-change-preservation"] [Cut Crash]
        "A replica commits a batch after f + 1 COMMIT messages instead of 2f + 1.",
        "violates OSDI 4.2";
    PrepareNoDigestMatch "prepare-no-digest-match" ["certificates" "prepared-uniqueness" "agreement"] [Forge]
        "PREPARE messages count even if their digest belongs to another batch.",
        "a classic mistake";
    PrimaryPrepareCounted "primary-prepare-counted" ["certificates" "prepared-uniqueness" "agreement"] [Forge]
        "A PREPARE message of the primary counts in addition to its PRE-PREPARE.",
        "violates OSDI 4.2";
    PrePrepareDigestUnchecked "pre-prepare-digest-unchecked" ["validity" "execution-order" "linearizable"] [Forge]
        "A backup accepts a PRE-PREPARE message whose digest belongs to another batch.",
        "violates OSDI 4.2";
    FetchedBatchUnverified "fetched-batch-unverified" ["validity" "execution-order" "linearizable"] [Forge]
        "A replica that has asked for a batch accepts any batch as the answer.",
        "violates TOCS 4.4";
    NoViewCheck "no-view-check" ["certificates" "prepared-uniqueness" "agreement" "view-change-preservation"]
        [Forge]
        "PREPARE and COMMIT messages of other views count.",
        "messages of a wrong view, OSDI 4.2";
    NoWatermarkCheck "no-watermark-check" ["water-marks"] [Forge]
        "A replica accepts every sequence number, even above the high water mark.",
        "violates OSDI 4.2";
    PrepareBeforeSync "prepare-before-sync"
        ["one-vote" "prepared-uniqueness" "agreement" "view-change-preservation"] [Crash]
        "A replica sends PREPARE for a batch before the batch is on its disk.",
        "the same kind of fault as robustmq #2039, in this protocol";
    CommitBeforeSync "commit-before-sync" ["one-vote" "view-change-preservation" "agreement"] [Crash]
        "A replica sends COMMIT for a batch before its disk records that the batch is prepared.",
        "the same kind of fault as robustmq #2039, in this protocol";
    ClientAuthSkipped "client-auth-skipped" ["validity"] [Forge]
        "Replicas order requests without checking the client's signature or code.",
        "violates OSDI 4.2";
    BackupDoesNotForward "backup-does-not-forward" ["live-again"] [Crash]
        "A backup does not forward client requests to the primary and starts no timer for them.",
        "violates OSDI 4.1";
    BigMacNoFallback "big-mac-no-fallback" ["certificates" "live-again"] [BigMac]
        "A backup rejects a request whose code is wrong for it, even if enough other replicas \
         accept the request.",
        "Clement et al., NSDI 2009 (Aardvark)";

    TimestampNotMonotone "timestamp-not-monotone" ["exactly-once" "linearizable"] [Forge]
        "A request is executed again each time it arrives.",
        "violates OSDI 4.1";
    NullRequestExecutesStale "null-request-executes-stale"
        ["exactly-once" "execution-order" "linearizable"] [Cut Crash]
        "A replica that executes the null request executes the previous batch again.",
        "violates OSDI 4.4";
    NoTentativeRollback "no-tentative-rollback"
        ["execution-order" "exactly-once" "linearizable" "live-again"] [Cut Crash]
        "A replica that leaves a view does not undo its tentative execution.",
        "violates TOCS 5.1";
    ReadForgetsTentative "read-forgets-tentative" ["linearizable"] [Cut Delay]
        "A read is answered from a state without the tentative results that clients have already \
         received.",
        "a mistake in an earlier version of this code, found by its own checkers";
    ClientAcceptsFPlusOneTentative "client-accepts-f-plus-one-tentative" ["linearizable"] [FalseReply Cut]
        "Clients accept f + 1 tentative answers instead of 2f + 1.",
        "violates TOCS 5.1";
    ClientAcceptsFPlusOneReads "client-accepts-f-plus-one-reads" ["linearizable"] [FalseReply Cut]
        "Clients accept f + 1 equal answers to a read that was not ordered, instead of 2f + 1.",
        "violates TOCS 5.1";

    CheckpointFPlusOne "checkpoint-f-plus-one" ["certificates" "stable-checkpoints" "live-again" "catch-up"] [Forge]
        "A checkpoint becomes stable after f + 1 CHECKPOINT messages instead of 2f + 1.",
        "violates OSDI 4.3";
    CheckpointDigestIgnored "checkpoint-digest-ignored" ["certificates" "stable-checkpoints" "catch-up"] [Forge]
        "CHECKPOINT messages count even if their state digests differ, and a replica fetches any \
         of these states.",
        "violates OSDI 4.3";
    CheckpointExcludesReplies "checkpoint-excludes-replies"
        ["stable-checkpoints" "exactly-once" "execution-order" "linearizable"] [Crash Cut]
        "Checkpoints do not contain the last answers to clients.",
        "violates OSDI 4.3, TOCS 4.6";
    StateTransferUnverified "state-transfer-unverified"
        ["execution-order" "stable-checkpoints" "linearizable"] [Forge Cut]
        "A replica installs a fetched state without checking its digest.",
        "violates TOCS 4.6";

    VcDropsPrepared "vc-drops-prepared" ["view-change-preservation" "agreement"] [Cut Crash]
        "VIEW-CHANGE messages omit the prepared batches.",
        "johnhenry/raijin #8";
    VcAnyPrepared "vc-any-prepared" ["certificates" "view-change-preservation" "agreement"] [Cut Crash]
        "A new view accepts any prepared batch instead of the one of the latest view.",
        "violates TOCS 4.4, condition A1";
    VcPNotValidated "vc-p-not-validated" ["certificates" "view-change-preservation" "agreement" "validity"] [Forge]
        "A new view accepts a batch that a single replica claims to have prepared, although no \
         replica pre-prepared it.",
        "boscore/bos #166; violates TOCS 4.4, condition A2";
    NvChangesUnproven "nv-changes-unproven" ["certificates" "view-change-preservation" "agreement"] [Forge]
        "A replica enters a new view without checking that the VIEW-CHANGE messages in the NEW-VIEW message \
         come from their authors.",
        "violates OSDI 4.4";
    AckDigestIgnored "ack-digest-ignored" ["certificates" "view-change-preservation" "agreement" "live-again"] [Forge]
        "Acknowledgements of a VIEW-CHANGE message count even if their digest belongs to another one.",
        "violates TOCS 4.4";
    VcOneShort "vc-one-short" ["certificates" "view-change-preservation" "agreement"] [Cut Crash]
        "A new view starts with one VIEW-CHANGE message fewer than a quorum.",
        "violates TOCS 4.4";
    VcContinueOldView "vc-continue-old-view" ["one-vote" "view-change-preservation" "agreement"]
        [Delay Cut]
        "A replica continues to commit batches in a view that it has left.",
        "violates OSDI 4.4";
    NvNullOverPrepared "nv-null-over-prepared" ["certificates" "view-change-preservation" "agreement"] [Cut Crash]
        "A new view replaces a batch by the null request when f + 1 replicas have not prepared it; \
         2f + 1 are required.",
        "a misreading of TOCS 4.4, condition B";
    NvOldReplayed "nv-old-replayed" ["one-vote"] [Replay]
        "A replica obeys a NEW-VIEW message of a view that is over.",
        "replayed old messages";
    NvNullIgnoresH "nv-null-ignores-h" ["certificates" "view-change-preservation" "agreement"] [Forge Cut]
        "A replica that has already discarded a sequence number counts as one that prepared \
         nothing there.",
        "hyperledger fabric 0.6, consensus/pbft/viewchange.go, which does not check h < n";
    QSetOmitted "q-set-omitted" ["live-again" "catch-up"] [Cut Crash]
        "VIEW-CHANGE messages omit the pre-prepared batches, so a new view cannot confirm any \
         prepared batch.",
        "TOCS 4.4 needs the set Q because message codes cannot prove a batch to others";
    TimerNotDoubled "timer-not-doubled" ["certificates" "live-again"] [Delay]
        "The view timeout does not double after a failed view.",
        "violates OSDI 4.5.2";
    TimerStartsOnVcSent "timer-starts-on-vc-sent" ["live-again"] [Delay Cut]
        "The timer of a new view starts before a quorum has left the old view.",
        "violates OSDI 4.5.2";
    JoinOnOneVc "join-on-one-vc" ["certificates" "live-again"] [Forge]
        "A replica leaves its view when one other replica does; f + 1 are required.",
        "violates OSDI 4.5.2";
}

impl Bug {
    /// Sets the options under which the bug can cause a failure, and turns off options that would hide it.
    pub fn config(self, config: &mut Config) {
        match self {
            Bug::NoTentativeRollback | Bug::ClientAcceptsFPlusOneTentative => {
                config.tentative = true;
            }
            Bug::ReadForgetsTentative => (config.tentative, config.read_only) = (true, true),
            Bug::ClientAcceptsFPlusOneReads => (config.tentative, config.read_only) = (false, true),
            Bug::BigMacNoFallback | Bug::AckDigestIgnored => {
                config.authentication = Authentication::Macs
            }
            Bug::CheckpointFPlusOne
            | Bug::CheckpointDigestIgnored
            | Bug::CheckpointExcludesReplies
            | Bug::StateTransferUnverified
            | Bug::NvNullIgnoresH => {
                (config.checkpoint_every, config.log_size) = (4, 8);
            }
            _ => {}
        }
    }
}

impl Bugs {
    /// Number of PREPARE messages that a replica needs.
    pub(super) fn prepares(self, right: usize) -> usize {
        right - usize::from(self.on(Bug::PrepareOneShort) && right > 0)
    }

    /// Number of COMMIT messages that a replica needs.
    pub(super) fn commits(self, quorum: usize, weak: usize) -> usize {
        if self.on(Bug::CommitQuorumFPlusOne) { weak } else { quorum }
    }

    /// Number of VIEW-CHANGE messages that a new view needs.
    pub(super) fn change_quorum(self, quorum: usize) -> usize {
        quorum - usize::from(self.on(Bug::VcOneShort) && quorum > 1)
    }

    /// Number of other replicas that must leave the view before this one follows.
    pub(super) fn joins(self, weak: usize) -> usize {
        if self.on(Bug::JoinOnOneVc) { 1 } else { weak }
    }

    /// Whether a PREPARE message counts for this vote.
    pub(super) fn agrees(self, said: (View, Digest), vote: Vote) -> bool {
        (said.0 == vote.view || self.on(Bug::NoViewCheck))
            && (said.1 == vote.digest || self.on(Bug::PrepareNoDigestMatch))
    }

    /// Whether a COMMIT message counts for this vote.
    pub(super) fn commits_to(self, said: (View, Digest), vote: Vote) -> bool {
        (said.0 == vote.view || self.on(Bug::NoViewCheck)) && said.1 == vote.digest
    }

    /// Whether a replica's claim that a batch is prepared needs no confirmation by others.
    pub(super) fn trusts_prepared(self) -> bool {
        self.on(Bug::VcPNotValidated) || self.on(Bug::VcAnyPrepared)
    }

    pub(super) fn ignores_water_marks(self) -> bool {
        self.on(Bug::NoWatermarkCheck)
    }

    /// The view in which a replica votes. Without planted bugs, a replica that has left its view does not
    /// vote.
    pub(super) fn voting_view(self, view: View, active: bool) -> Option<View> {
        match active {
            true => Some(view),
            false => view.checked_sub(1).filter(|_| self.on(Bug::VcContinueOldView)),
        }
    }
}

impl<S: Service> Pbft<S> {
    /// With a planted bug, executes the batch before a null request again.
    pub(super) fn repeat_before_null(
        &mut self,
        batch: &Batch<S>,
        seq: Seq,
        ctx: &mut Context<Self>,
    ) {
        let before = self.committed_before(seq);
        if !self.bugs.on(Bug::NullRequestExecutesStale) || !batch.is_empty() {
            return;
        }
        for sealed in before.iter().flat_map(|batch| batch.iter()) {
            self.service.apply(&sealed.request.op);
            execution::claim_executed(seq, sealed.request.id, ctx);
        }
    }

    fn committed_before(&self, seq: Seq) -> Option<Batch<S>> {
        let (_, digest) = self.log.get(&(seq - 1))?.committed?;
        self.batch(digest)
    }
}

common::test_unmasking!(Config::default());

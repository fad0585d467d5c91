//! Planted bugs of PBFT, which test the checkers. Implementations have had most of them.
//!
//! The protocol queries each bug with [`Bugs::on`] in one place. This module contains what a bug needs beyond
//! that.

use super::config::Config;
use super::message::{Batch, Digest, Seq, View, Vote};
use super::promises::*;
use super::{Pbft, execution};
use harness::planted_bugs;
use sim_core::{Authentication, Context, Service};

planted_bugs! {
    PrepareOneShort "prepare-one-short" [CERTIFICATES PREPARED_UNIQUENESS AGREEMENT] [Forge]
        "A batch counts as prepared with one PREPARE message fewer than required.",
        "violates PBFT (OSDI 1999), section 4.2; an off-by-one error";
    CommitQuorumFPlusOne "commit-quorum-f-plus-one"
        [CERTIFICATES AGREEMENT VIEW_CHANGE_PRESERVATION] [Cut Crash]
        "A replica commits a batch after f + 1 COMMIT messages instead of 2f + 1.",
        "violates PBFT (OSDI 1999), section 4.2";
    PrepareNoDigestMatch "prepare-no-digest-match" [CERTIFICATES PREPARED_UNIQUENESS AGREEMENT] [Forge]
        "PREPARE messages count even if their digest belongs to another batch.",
        "a classic mistake";
    PrimaryPrepareCounted "primary-prepare-counted" [CERTIFICATES PREPARED_UNIQUENESS AGREEMENT] [Forge]
        "A PREPARE message of the primary counts in addition to its PRE-PREPARE.",
        "violates PBFT (OSDI 1999), section 4.2";
    PrePrepareDigestUnchecked "pre-prepare-digest-unchecked" [VALIDITY EXECUTION_ORDER LINEARIZABLE] [Forge]
        "A backup accepts a PRE-PREPARE message whose digest belongs to another batch.",
        "violates PBFT (OSDI 1999), section 4.2";
    FetchedBatchUnverified "fetched-batch-unverified" [VALIDITY EXECUTION_ORDER LINEARIZABLE] [Forge]
        "A replica that has asked for a batch accepts whatever batch it receives.",
        "violates PBFT (TOCS 2002), on view changes";
    NoViewCheck "no-view-check" [CERTIFICATES PREPARED_UNIQUENESS AGREEMENT VIEW_CHANGE_PRESERVATION]
        [Forge]
        "A replica counts PREPARE and COMMIT messages of other views towards its quorums.",
        "messages of a wrong view, PBFT (OSDI 1999), section 4.2";
    NoWatermarkCheck "no-watermark-check" [WATER_MARKS] [Forge]
        "A replica accepts every sequence number, even above the high water mark.",
        "violates PBFT (OSDI 1999), section 4.2";
    PrepareBeforeSync "prepare-before-sync"
        [ONE_VOTE PREPARED_UNIQUENESS AGREEMENT VIEW_CHANGE_PRESERVATION] [Crash]
        "A replica sends PREPARE for a batch before the batch is on its disk.",
        "the same kind of fault as robustmq #2039, in this protocol";
    CommitBeforeSync "commit-before-sync" [ONE_VOTE VIEW_CHANGE_PRESERVATION AGREEMENT] [Crash]
        "A replica sends COMMIT for a batch before its disk records that the batch is prepared.",
        "the same kind of fault as robustmq #2039, in this protocol";
    ClientAuthSkipped "client-auth-skipped" [VALIDITY] [Forge]
        "Replicas order requests without checking the client's signature or MAC.",
        "violates PBFT (OSDI 1999), section 4.2";
    BackupDoesNotForward "backup-does-not-forward" [LIVE_AGAIN] [Crash]
        "A backup does not forward client requests to the primary and starts no timer for them.",
        "violates PBFT (OSDI 1999), section 4.1";
    BigMacNoFallback "big-mac-no-fallback" [CERTIFICATES LIVE_AGAIN] [BigMac]
        "A backup rejects a request whose MAC it cannot verify, even if enough other replicas accept the request.",
        "Clement et al., NSDI 2009 (Aardvark)";

    TimestampNotMonotone "timestamp-not-monotone" [EXACTLY_ONCE LINEARIZABLE] [Forge]
        "A request is executed again each time it arrives.",
        "violates PBFT (OSDI 1999), section 4.1";
    NullRequestExecutesStale "null-request-executes-stale"
        [EXACTLY_ONCE EXECUTION_ORDER LINEARIZABLE] [Cut Crash]
        "A replica that executes the null request (a no-op) executes the previous batch again.",
        "violates PBFT (OSDI 1999), section 4.4";
    NoTentativeRollback "no-tentative-rollback"
        [EXECUTION_ORDER EXACTLY_ONCE LINEARIZABLE LIVE_AGAIN] [Cut Crash]
        "A replica that leaves a view does not undo its tentative execution.",
        "violates PBFT (TOCS 2002), on tentative execution";
    ReadForgetsTentative "read-forgets-tentative" [LINEARIZABLE] [Cut Delay]
        "A read is served from a state without the tentative results that clients have already received.",
        "a mistake in an earlier version of this code, found by its own checkers";
    ClientAcceptsFPlusOneTentative "client-accepts-f-plus-one-tentative" [LINEARIZABLE] [FalseReply Cut]
        "Clients accept f + 1 tentative replies instead of 2f + 1.",
        "violates PBFT (TOCS 2002), on tentative execution";
    ClientAcceptsFPlusOneReads "client-accepts-f-plus-one-reads" [LINEARIZABLE] [FalseReply Cut]
        "Clients accept f + 1 matching replies to a read that was not ordered, instead of 2f + 1.",
        "violates PBFT (TOCS 2002), on read-only operations";

    CheckpointFPlusOne "checkpoint-f-plus-one" [CERTIFICATES STABLE_CHECKPOINTS LIVE_AGAIN CATCH_UP] [Forge]
        "A checkpoint becomes stable after f + 1 CHECKPOINT messages instead of 2f + 1.",
        "violates PBFT (OSDI 1999), section 4.3";
    CheckpointDigestIgnored "checkpoint-digest-ignored" [CERTIFICATES STABLE_CHECKPOINTS CATCH_UP] [Forge]
        "CHECKPOINT messages count even if their state digests differ, and a replica fetches any \
         of these states.",
        "violates PBFT (OSDI 1999), section 4.3";
    CheckpointExcludesReplies "checkpoint-excludes-replies"
        [STABLE_CHECKPOINTS EXACTLY_ONCE EXECUTION_ORDER LINEARIZABLE] [Crash Cut]
        "Checkpoints omit the last reply to each client, so a retried request can be executed twice.",
        "violates PBFT (OSDI 1999), section 4.3, and PBFT (TOCS 2002), on state transfer";
    StateTransferUnverified "state-transfer-unverified"
        [EXECUTION_ORDER STABLE_CHECKPOINTS LINEARIZABLE] [Forge Cut]
        "A replica installs a fetched state without checking its digest.",
        "violates PBFT (TOCS 2002), on state transfer";

    VcDropsPrepared "vc-drops-prepared" [VIEW_CHANGE_PRESERVATION AGREEMENT] [Cut Crash]
        "VIEW-CHANGE messages omit the prepared batches.",
        "johnhenry/raijin #8";
    VcAnyPrepared "vc-any-prepared" [CERTIFICATES VIEW_CHANGE_PRESERVATION AGREEMENT] [Cut Crash]
        "A new view accepts any prepared batch instead of the one of the latest view.",
        "violates PBFT (TOCS 2002), on view changes, condition A1";
    VcPNotValidated "vc-p-not-validated" [CERTIFICATES VIEW_CHANGE_PRESERVATION AGREEMENT VALIDITY] [Forge]
        "A new view accepts a batch that a single replica claims to have prepared, although no \
         replica pre-prepared it.",
        "boscore/bos #166; violates PBFT (TOCS 2002), on view changes, condition A2";
    NvChangesUnproven "nv-changes-unproven" [CERTIFICATES VIEW_CHANGE_PRESERVATION AGREEMENT] [Forge]
        "A replica enters a new view without checking that the VIEW-CHANGE messages in the NEW-VIEW message \
         come from their authors.",
        "violates PBFT (OSDI 1999), section 4.4";
    AckDigestIgnored "ack-digest-ignored" [CERTIFICATES VIEW_CHANGE_PRESERVATION AGREEMENT LIVE_AGAIN] [Forge]
        "Acknowledgements of a VIEW-CHANGE message count even if their digest belongs to another one.",
        "violates PBFT (TOCS 2002), on view changes";
    VcOneShort "vc-one-short" [CERTIFICATES VIEW_CHANGE_PRESERVATION AGREEMENT] [Cut Crash]
        "A new view starts with one VIEW-CHANGE message fewer than a quorum.",
        "violates PBFT (TOCS 2002), on view changes";
    VcContinueOldView "vc-continue-old-view" [ONE_VOTE VIEW_CHANGE_PRESERVATION AGREEMENT]
        [Delay Cut]
        "A replica continues to commit batches in a view that it has left.",
        "violates PBFT (OSDI 1999), section 4.4";
    NvNullOverPrepared "nv-null-over-prepared" [CERTIFICATES VIEW_CHANGE_PRESERVATION AGREEMENT] [Cut Crash]
        "A new view replaces a batch by the null request when f + 1 replicas have not prepared it; \
         2f + 1 are required.",
        "a misreading of PBFT (TOCS 2002), on view changes, condition B";
    NvOldReplayed "nv-old-replayed" [ONE_VOTE] [Replay]
        "A replica obeys a NEW-VIEW message of a view that is over.",
        "replayed old messages";
    NvNullIgnoresH "nv-null-ignores-h" [CERTIFICATES VIEW_CHANGE_PRESERVATION AGREEMENT] [Forge Cut]
        "A replica that has already discarded a sequence number counts as one that prepared \
         nothing there.",
        "hyperledger fabric 0.6, consensus/pbft/viewchange.go, which does not check h < n";
    QSetOmitted "q-set-omitted" [LIVE_AGAIN CATCH_UP] [Cut Crash]
        "VIEW-CHANGE messages omit the pre-prepared batches, so a new view cannot confirm any \
         prepared batch.",
        "a MAC cannot prove a batch to a third replica, so the view change of PBFT (TOCS 2002) needs these reports";
    TimerNotDoubled "timer-not-doubled" [CERTIFICATES LIVE_AGAIN] [Delay]
        "The view timeout does not double after a failed view.",
        "violates PBFT (OSDI 1999), section 4.5.2";
    TimerStartsOnVcSent "timer-starts-on-vc-sent" [LIVE_AGAIN] [Delay Cut]
        "The timer of a new view starts before a quorum has left the old view.",
        "violates PBFT (OSDI 1999), section 4.5.2";
    JoinOnOneVc "join-on-one-vc" [CERTIFICATES LIVE_AGAIN] [Forge]
        "A replica leaves its view when one other replica does; f + 1 are required.",
        "violates PBFT (OSDI 1999), section 4.5.2";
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

harness::test_unmasking!(Config::default());

//! The public paths of commit 2212973.

exists!(checkers: Judgement Model check client foreign linearizable liveness model safety serializable);
exists!(checkers::client: Agenda Caller Ended Paced Patience Sends Silent Workload);
exists!(checkers::client::Sends: Anywhere ToLeader);
exists!(checkers::foreign: Error edn jepsen_edn jepsen_log list_append porcupine);
exists!(checkers::foreign::edn: Edn Value read);
exists!(checkers::foreign::edn::Value: Int Keyword List Map Nil Set Text Word);
exists!(checkers::foreign::jepsen_edn: cas_register);
exists!(checkers::foreign::jepsen_log: cas_register);
exists!(checkers::foreign::list_append: read);
exists!(checkers::foreign::porcupine: text_kv);
exists!(checkers::linearizable: Judgement Technique check check_from check_told explain judge_from judge_told points);
exists!(checkers::linearizable::Technique: Dfs Necessary Sweep Zones);
exists!(checkers::linearizable::explain: Explanation);
exists!(checkers::liveness: AllEnd CatchUp);
exists!(checkers::model: Access Act Judged Model Quotient bank cas_register decisions election kv orders parley register
    text_kv);
exists!(checkers::model::Access: MayWrite Other Read Write);
exists!(checkers::model::Judged: Beliefs Linearizable Transactions);
exists!(checkers::model::bank: Bank BankClient BankLoad BankOp BankReply Declined Found Item OPENING Step);
exists!(checkers::model::bank::BankOp: Audit Lists Transfer);
exists!(checkers::model::bank::BankReply: Aborted Balances Declined Done Lists);
exists!(checkers::model::bank::Found: Balance List);
exists!(checkers::model::bank::Item: Account List);
exists!(checkers::model::bank::Step: Append Balance Credit Debit Read);
exists!(checkers::model::cas_register: CasOp CasRegister CasReply);
exists!(checkers::model::cas_register::CasOp: Cas Read Write);
exists!(checkers::model::cas_register::CasReply: Done Swapped Value);
exists!(checkers::model::decisions: DecisionClient DecisionLoad DecisionOp DecisionReply DecisionWorkload Decisions);
exists!(checkers::model::decisions::DecisionOp: Propose Read);
exists!(checkers::model::decisions::DecisionReply: Decided Undecided);
exists!(checkers::model::election: AsksWhoLeads Belief Election Elector WhoLeads);
exists!(checkers::model::election::Belief: Leads Nobody);
exists!(checkers::model::kv: Kv KvClient KvLoad KvOp KvReply MEMBERS Reads Recipe Value key_name);
exists!(checkers::model::kv::KvOp: Append Cas Get Members Put);
exists!(checkers::model::kv::KvReply: Done Swapped Value);
exists!(checkers::model::kv::Reads: Any Leader);
exists!(checkers::model::kv::Recipe: Debits Mixed);
exists!(checkers::model::orders: EACH Order OrderClient OrderLoad OrderOp OrderReply Orders PRICE Rejection SERVICES
    STEPS Status TIGHT);
exists!(checkers::model::orders::OrderOp: Place Status Stock);
exists!(checkers::model::orders::OrderReply: Completed Free Is Rejected);
exists!(checkers::model::orders::Rejection: Busy Empty Late NoMoney NoWay SoldOut);
exists!(checkers::model::orders::Status: Cancelled Confirmed Pending);
exists!(checkers::model::parley: Parley);
exists!(checkers::model::register: Register RegisterOp RegisterReply);
exists!(checkers::model::register::RegisterOp: Read Write);
exists!(checkers::model::register::RegisterReply: Done Value);
exists!(checkers::model::text_kv: TextAction TextKv TextOp TextReply);
exists!(checkers::model::text_kv::TextAction: Append Get Put);
exists!(checkers::model::text_kv::TextReply: Done Text);
exists!(checkers::safety: Agreement AtomicCommitment AuditsAddUp ConservesMoney Elects ExactlyOnce HighestLeads
    LeadersAgree NoLowerLeader Ring SingleLeader Teller TruthfulAnswers agreement atomic_commitment elected exactly_once
    money ring single_leader);
exists!(checkers::safety::agreement: Agreement);
exists!(checkers::safety::atomic_commitment: AtomicCommitment);
exists!(checkers::safety::elected: Elects HighestLeads LeadersAgree NoLowerLeader TruthfulAnswers);
exists!(checkers::safety::exactly_once: ExactlyOnce);
exists!(checkers::safety::money: AuditsAddUp ConservesMoney Teller);
exists!(checkers::safety::ring: Ring);
exists!(checkers::safety::single_leader: SingleLeader);
exists!(checkers::serializable: Anomaly Judgement Level Micro Name Shape Stage Status Transaction anomaly from_history
    judge transaction);
exists!(checkers::serializable::Level: ReadCommitted ReadUncommitted RepeatableRead Serializable SnapshotIsolation
    StrictSerializable StrongSessionSerializable);
exists!(checkers::serializable::Micro: Append List Register Write);
exists!(checkers::serializable::Name: AbortedRead Ambiguous Cycle DirtyUpdate DuplicateElement GarbageRead
    IncompatibleOrder IntermediateRead Internal LostElement LostUpdate);
exists!(checkers::serializable::Shape: Apart Flow Single Skew Writes);
exists!(checkers::serializable::Stage: Data Process RealTime);
exists!(checkers::serializable::Status: Fail Ok Unknown);
exists!(checkers::serializable::anomaly: Anomaly Level Name Shape Stage);
exists!(checkers::serializable::anomaly::Level: ReadCommitted ReadUncommitted RepeatableRead Serializable
    SnapshotIsolation StrictSerializable StrongSessionSerializable);
exists!(checkers::serializable::anomaly::Name: AbortedRead Ambiguous Cycle DirtyUpdate DuplicateElement GarbageRead
    IncompatibleOrder IntermediateRead Internal LostElement LostUpdate);
exists!(checkers::serializable::anomaly::Shape: Apart Flow Single Skew Writes);
exists!(checkers::serializable::anomaly::Stage: Data Process RealTime);
exists!(checkers::serializable::transaction: Micro Status Transaction from_history);
exists!(checkers::serializable::transaction::Micro: Append List Register Write);
exists!(checkers::serializable::transaction::Status: Fail Ok Unknown);
exists!(protocols: BugAbout Catalogue ClosedForm Entry Job Options Promise Protocol Ran WrittenOut all ballot bully
    catalogue fast_paxos generals lease multi_paxos paxos pbft piece promise protocol quorum raft read_one_write_all
    ring run saga session two_phase_commit unreplicated);
exists!(protocols::ballot: Ballot Begun);
exists!(protocols::bully: Ask Bug Bugs Bully Config Message Standing Timer Variant);
exists!(protocols::bully::Ask: AreYouNormal AreYouThere Halt NewCoordinator Ready);
exists!(protocols::bully::Bug: BullyAcceptLower BullyCheckSkipped BullyHaltSkipped BullyNoWaitTimer BullyOkSuppressed
    BullyRecoverSilently BullyRestartStorm BullySkipDeadHighestForever);
exists!(protocols::bully::Message: Answer Ask Coordinator Election Heartbeat Ok);
exists!(protocols::bully::Standing: Asks Follows Leads Waits);
exists!(protocols::bully::Timer: Answer Coordinator Heartbeat Silence);
exists!(protocols::bully::Variant: Original Textbook);
exists!(protocols::catalogue: Catalogue Entry Named Section);
exists!(protocols::fast_paxos: Config FastPaxos bugs config message round);
exists!(protocols::fast_paxos::bugs: Bug Bugs);
exists!(protocols::fast_paxos::bugs::Bug: AcceptorForgetsVote FastAnyWithoutPhase1 FastQuorumMajority
    FastRecoveryPlainRule FastVoteTwice OwnValueDespitePromises);
exists!(protocols::fast_paxos::config: Config First);
exists!(protocols::fast_paxos::config::First: Classic Fast);
exists!(protocols::fast_paxos::message: Message Record Timer Vote);
exists!(protocols::fast_paxos::message::Message: Accept Accepted Any Lacks Learn Nack Prepare Promise Propose);
// These were variants of `fast_paxos::message::Record`; see `same_types` in main.rs.
exists!(protocols::single_decree::Record: Decided Promised Voted);
exists!(protocols::fast_paxos::message::Timer: CatchUp Retry);
exists!(protocols::fast_paxos::round: Round fast_quorum);
exists!(protocols::generals: Algorithm Bug Bugs Commander Config General Message Order oral signed);
exists!(protocols::generals::Algorithm: Oral Signed);
exists!(protocols::generals::Bug: OmCommanderInSubmajority OmFlatVote OmMajorityWithoutOwn OmMissingSkipped
    OmOneRoundShort OmPathNotAuthenticated SmChoiceByArrival SmNoRelayLast);
exists!(protocols::generals::Commander: First Rotates);
exists!(protocols::generals::Message: Oral Signed);
exists!(protocols::generals::Order: Attack Retreat);
exists!(protocols::generals::oral: Council Path Tree paths);
exists!(protocols::generals::signed: Orders Signed);
exists!(protocols::lease: LeaseDisjointness Lessee);
exists!(protocols::multi_paxos: Config MultiPaxos Peer Role bugs config invariants log members message promises reads
    snapshot);
exists!(protocols::multi_paxos::Role: Candidate Follower Leader);
exists!(protocols::multi_paxos::bugs: Bug Bugs Noted);
exists!(protocols::multi_paxos::bugs::Bug: AcceptStrictlyGreater AcceptWithoutPromiseCheck AcceptorForgetsPromise
    AcceptorForgetsVote BallotReuseAfterRestart CommitIndexImpliesOwnValue ConfigAtChooseTime DuplicateAcceptedCounted
    InstallDropsVotes LearnFromMixedBallots LeaseFromAnswers MasterLeaseNoWait NackCountsAsPromise NewcomersUnprepared
    NoNoopFill NoopOverAccepted NoopOverCompacted OvertakenLeaderGoesOn OwnValueDespitePromises QuorumHalf
    QuorumReadsExecuted ReadWithoutQuorum SnapshotChunkMix SnapshotOmitsSessions StaleAcceptedCounted
    ValueFromFirstPromise);
exists!(protocols::multi_paxos::config: Config Reads);
exists!(protocols::multi_paxos::config::Reads: Lease Local Log Quorum);
exists!(protocols::multi_paxos::invariants: Choices Invariants LeaseDisjointness PrefixExecution PromiseIntegrity
    StateEquality);
exists!(protocols::multi_paxos::log: Command Log Slot Value Vote);
exists!(protocols::multi_paxos::log::Command: Acceptors Noop Request);
exists!(protocols::multi_paxos::members: Memberships);
exists!(protocols::multi_paxos::message: Message Record Timer);
exists!(protocols::multi_paxos::message::Message: Accept Accepted Alive CatchUp Heartbeat Install Learn Nack Next
    Prepare Promise Query Voted);
exists!(protocols::multi_paxos::message::Record: Promised Snapshot Voted);
exists!(protocols::multi_paxos::message::Timer: Election Heartbeat Replacement);
exists!(protocols::multi_paxos::promises: bring_up drift_bound implied_by promises settle);
exists!(protocols::multi_paxos::reads: Pending);
exists!(protocols::multi_paxos::snapshot: Frame Incoming Snapshot);
exists!(protocols::paxos: Config Key Paxos Value bugs config invariants learner message promises);
exists!(protocols::paxos::bugs: Bug Bugs);
exists!(protocols::paxos::bugs::Bug: AcceptStrictlyGreater AcceptWithoutPromiseCheck AcceptorForgetsPromise
    AcceptorForgetsVote BallotReuseAfterRestart DuplicateAcceptedCounted GapsNotAskedFor LearnFromMixedBallots
    NackCountsAsPromise OwnValueDespitePromises QuorumHalf StaleAcceptedCounted ValueFromFirstPromise);
exists!(protocols::paxos::config: BackOff Config Learning);
exists!(protocols::paxos::config::BackOff: None Random);
exists!(protocols::paxos::config::Learning: All Distinguished);
exists!(protocols::paxos::invariants: Decides Invariants Number Rules Saying);
exists!(protocols::paxos::invariants::Saying: Begins HasPromised Promises Proposes Votes);
exists!(protocols::paxos::learner: Learner Tally);
exists!(protocols::paxos::message: Message Record Timer Vote);
exists!(protocols::paxos::message::Message: Accept Accepted Lacks Learn Nack Prepare Promise);
exists!(protocols::paxos::message::Record: Decided Promised Voted);
exists!(protocols::paxos::message::Timer: CatchUp Retry);
exists!(protocols::paxos::promises: implied_by promises settle);
exists!(protocols::pbft: Config Pbft bugs checkpoint config decision invariants message promises quorums);
exists!(protocols::pbft::bugs: Bug Bugs);
exists!(protocols::pbft::bugs::Bug: BackupDoesNotForward BigMacNoFallback CheckpointDigestIgnored
    CheckpointExcludesReplies CheckpointFPlusOne ClientAcceptsFPlusOneTentative ClientAuthSkipped CommitBeforeSync
    CommitQuorumFPlusOne JoinOnOneVc NoTentativeRollback NoViewCheck NoWatermarkCheck NullRequestExecutesStale
    NvNullIgnoresH NvNullOverPrepared NvOldReplayed PrepareBeforeSync PrepareNoDigestMatch PrepareOneShort
    PrimaryPrepareCounted QSetOmitted ReadForgetsTentative StateTransferUnverified TimerNotDoubled TimerStartsOnVcSent
    TimestampNotMonotone VcAnyPrepared VcContinueOldView VcDropsPrepared VcOneShort VcPNotValidated);
exists!(protocols::pbft::checkpoint: Checkpoints Snapshot);
exists!(protocols::pbft::config: Config);
exists!(protocols::pbft::decision: Decision Rules);
exists!(protocols::pbft::invariants: Certificates CommitAgreement ExecutionOrder Invariants OneVote PreparedUniqueness
    StableCheckpoints Validity ViewChangePreservation WaterMarks);
exists!(protocols::pbft::message: Ack Batch Digest Entry Message NewView PrePrepare Record SealedRequest
    SealedViewChange Seq StateDigest Status Timer View ViewChange Vote);
exists!(protocols::pbft::message::Message: AckQuery Batch Checkpoint Commit Committed FetchBatch FetchState NewView
    PrePrepare Prepare Request State Status ViewChange ViewChangeAck);
exists!(protocols::pbft::message::Record: Checkpoint Executed NewView PrePrepared Prepared Stable ViewChange Vouched);
exists!(protocols::pbft::message::Timer: Request Status ViewChange);
exists!(protocols::pbft::promises: implied_by promises settle);
exists!(protocols::pbft::quorums: Quorums);
exists!(protocols::piece: Piece);
exists!(protocols::promise: CRASH_RECOVERY Promise SYNCHRONOUS);
exists!(protocols::protocol: BugAbout ClosedForm Protocol);
exists!(protocols::quorum: agreed agreed_beyond majority);
exists!(protocols::raft: Config Raft Role bugs change config invariants log members message promises reads snapshot);
exists!(protocols::raft::Role: Candidate Follower Leader PreCandidate);
exists!(protocols::raft::bugs: Bug Bugs);
exists!(protocols::raft::bugs::Bug: AckClientBeforeCommit AckFromOldTermCounted AeKeepStaleTail AeSkipPrevCheck
    CommitMinOwnLast CommitOldTermEntries ConfigEffectiveOnCommit ConfigNotReverted DedupLeaderMemory
    DuplicateVoteCounted FollowerReadOwnCommit InstallKeepsConfig InstallKeepsConflictingTail InstallLowersTerm
    InstallOlderRegresses JointLeaveEarly JointOneMajority LeaderSelfCountUnsynced LearnerCounted LearnerRefusesVote
    LeaseFromAckArrival LeaseVotersDoNotWait LeaseWallClock MatchFromFollowerLast NextIndexUnderflow PrevoteBumpsTerm
    PrevoteStaleTermReply QuorumHalf ReadindexBeforeTermCommit ReadindexReusesOldAcks RefusalConfirmsRound
    ReplyBeforeFsync SeenVoteCountsAsGranted SessionAutoRecreate SingleServerNoTermCommit SnapshotChunkMix
    SnapshotLatestConfig SnapshotOmitsSessions SnapshotWrongTerm StaleLeaderHeartbeatResetsTimer TermResetOnRestart
    TimeoutnowStaleTerm TransferNeverAborts TruncateOnStepdown UncommittedRemovalBlocksCampaign VoteClearedSameTerm
    VoteIgnoresLog VoteNotPersisted VoteTermOnly VoteUsesCommitIndex);
exists!(protocols::raft::change: Change);
exists!(protocols::raft::config: Changes Config Learners Reads);
exists!(protocols::raft::config::Changes: Joint Single);
exists!(protocols::raft::config::Learners: Always Joining No);
exists!(protocols::raft::config::Reads: FollowerReadIndex Lease Local Log ReadIndex);
exists!(protocols::raft::invariants: Commits ConfigurationSafety ElectionSafety Invariants LeaderAppendOnly Leases
    LogMatching Monotonicity PreVoteFree ReadConfirmation StateMachineSafety Succession);
exists!(protocols::raft::log: Entry Index Log Payload Reconfiguration Term);
exists!(protocols::raft::log::Payload: Members Nothing Request);
exists!(protocols::raft::members: Members Membership);
exists!(protocols::raft::message: AppendEntries Candidacy Message Outcome Record Timer);
exists!(protocols::raft::message::Message: AppendEntries Appended InstallSnapshot Installed OwnSync PreVote PreVoteReply
    ReadIndex ReadIndexReply RequestVote TimeoutNow Vote);
exists!(protocols::raft::message::Outcome: Conflict Matched OldTerm);
exists!(protocols::raft::message::Record: Entry Hard Snapshot);
exists!(protocols::raft::message::Timer: Election Heartbeat Rebalance TransferLate);
exists!(protocols::raft::promises: bring_up drift_bound implied_by promises settle);
exists!(protocols::raft::reads: Pending);
exists!(protocols::raft::snapshot: Incoming Shipment Snapshot SnapshotId);
exists!(protocols::read_one_write_all: Bug Bugs Config Message ReadOneWriteAll Record Retry Slot);
exists!(protocols::read_one_write_all::Bug: AckBeforeSync CommitBeforeAll ReadDoesNotWait ReadPrepared
    RetryWrittenAgain);
exists!(protocols::read_one_write_all::Message: Behind Commit Prepare Prepared);
exists!(protocols::read_one_write_all::Record: Committed Prepared);
exists!(protocols::ring: Algorithm Bug Bugs Config Message Ring Says Standing Timer Token list names passing);
exists!(protocols::ring::Algorithm: ChangRoberts List);
exists!(protocols::ring::Bug: CrDeadMax CrElectedNotStopped CrForwardSmaller CrParticipantFlagMissing
    RingConcurrentNotDiscarded RingCoordinatorFromStaleList RingDeadSuccessorNotSkipped RingInitiatorDeadLoop
    RingListDuplicate RingLostMessageNotMissed RingRecoverSilently);
exists!(protocols::ring::Message: Ack Heartbeat Pass);
exists!(protocols::ring::Says: Elected Leads Name Up);
exists!(protocols::ring::Standing: Alone Follows Leads TakesPart);
exists!(protocols::ring::Timer: Ack Election Heartbeat Silence);
exists!(protocols::run: ALL_END CHANGE_OVER GENERAL Job Options Ran WrittenOut run);
exists!(protocols::saga: Act Bug Bugs Cause Config Entry Event Kind Lacks Layout Local Locks Message Order Outcome
    Record Row Saga SagaId Sagas Step Steps Style Timer Verdict What Why steps);
exists!(protocols::saga::Act: Decline Do Undo);
exists!(protocols::saga::Bug: ChoreoMissedEventNoTimeout CompensateForwardOrder CompensateIncludesFailedStep
    CompensationFailureIgnored DanglingTry DualWrite EmptyCompensationRuns IdemKeyPerAttempt IdemRecordSeparateTxn
    MarkForgottenAtBoot OffsetCommitBeforeProcessing OrchestratorForgetsInflight OutboxGapSkip OutboxParallelRelay
    RetryAfterPivotAborts SemanticLockNotReleased SendBeforeCommit StaleReadCheck StandbyNotFenced
    TerminalRedeliveryReruns TimeoutIsFailureNoFence);
exists!(protocols::saga::Entry: Aborting Done Ended Failed Freed Started Undone);
exists!(protocols::saga::Kind: Compensatable Pivot Retriable);
exists!(protocols::saga::Lacks: Fence Nothing Outbox);
exists!(protocols::saga::Locks: None Refuse Wait);
exists!(protocols::saga::Message: Ack Acquire Acquired Append Appended Command Compensate Compensated Event Fenced
    Heartbeat Inquiry Part Query Release Released Reply);
exists!(protocols::saga::Outcome: Completed Rejected);
exists!(protocols::saga::Record: Boot Confirmed Dead Epoch Fence Freed Local Logged Over Published);
exists!(protocols::saga::Row: Cancelled Declined Tried);
exists!(protocols::saga::Style: Choreographed Orchestrated);
exists!(protocols::saga::Timer: Free Heartbeat Relay Resend Takeover Watch);
exists!(protocols::saga::Verdict: Declined Done NotNow TooLate Undone);
exists!(protocols::saga::What: Done Failed Undone);
exists!(protocols::saga::Why: Busy Late Refused);
exists!(protocols::saga::steps: Kind Sagas Step Steps Why point_of_no_return);
exists!(protocols::saga::steps::Kind: Compensatable Pivot Retriable);
exists!(protocols::saga::steps::Why: Busy Late Refused);
exists!(protocols::session: Known Session Sessions answer_old execute);
exists!(protocols::session::Known: Done Expired Forgotten New);
exists!(protocols::two_phase_commit: Bug Bugs COORDINATOR Config Coordinator Deadlock Message Participant Record Timer
    TwoPhaseCommit Tx Variant Vote config coordinator invariants locks message participant);
exists!(protocols::two_phase_commit::Bug: AckBeforeForce AnswersForgotten CheckpointLeavesDoubtOut
    CoopInitAnswersLaterYes CoopPreparedMeansCommit DecideBeforeForce ForgetBeforeAllAcks LocksNotRebuilt
    NumbersUsedAgain ParticipantLeftOut PresumeAbortWhilePreparing PresumeCommitWithoutInitiation ReadOnlyVoteNotCounted
    ReadersReleaseEarly ReplyBeforeDecision ShownWhenPrepared TimeoutAbortWhenPrepared VoteBeforeForce VoteCountNotSet);
exists!(protocols::two_phase_commit::Deadlock: TimeOut WaitDie WoundWait);
exists!(protocols::two_phase_commit::Message: Ack Decision Done Failed Inquiry PeerAnswer PeerInquiry Prepare Rollback
    Vote Work);
exists!(protocols::two_phase_commit::Record: Answered Boot Coordinator Decision End Initiation Outcome Participant
    Prepared);
exists!(protocols::two_phase_commit::Timer: Doubt Idle Lock Retry);
exists!(protocols::two_phase_commit::TwoPhaseCommit: Coordinator Participant);
exists!(protocols::two_phase_commit::Variant: PresumedAbort PresumedCommit PresumedNothing);
exists!(protocols::two_phase_commit::Vote: No ReadOnly Yes);
exists!(protocols::two_phase_commit::config: Config Deadlock Variant);
exists!(protocols::two_phase_commit::config::Deadlock: TimeOut WaitDie WoundWait);
exists!(protocols::two_phase_commit::config::Variant: PresumedAbort PresumedCommit PresumedNothing);
exists!(protocols::two_phase_commit::coordinator: Coordinator);
exists!(protocols::two_phase_commit::invariants: Invariants answers doubts votes write_ahead);
exists!(protocols::two_phase_commit::invariants::answers: NeverAlone Presumption ToldTheTruth);
exists!(protocols::two_phase_commit::invariants::doubts: InDoubtLocks);
exists!(protocols::two_phase_commit::invariants::votes: Votes);
exists!(protocols::two_phase_commit::invariants::write_ahead: ForgottenWhenAllKnow WriteAhead);
exists!(protocols::two_phase_commit::locks: Locks Mode Verdict Wants wants);
exists!(protocols::two_phase_commit::locks::Mode: Exclusive Shared);
exists!(protocols::two_phase_commit::locks::Verdict: Dies Granted Waits Wounds);
exists!(protocols::two_phase_commit::message: Answered CoordinatorCheckpoint Message ParticipantCheckpoint Record Tx
    Vote Write);
exists!(protocols::two_phase_commit::message::Message: Ack Decision Done Failed Inquiry PeerAnswer PeerInquiry Prepare
    Rollback Vote Work);
exists!(protocols::two_phase_commit::message::Record: Answered Boot Coordinator Decision End Initiation Outcome
    Participant Prepared);
exists!(protocols::two_phase_commit::message::Vote: No ReadOnly Yes);
exists!(protocols::two_phase_commit::message::Write: Append Balance);
exists!(protocols::two_phase_commit::participant: Participant);
exists!(protocols::unreplicated: Config Unreplicated);
exists!(reports: Colour colour compared export json junit known matrix measures mutants page steps story text trace
    words);
exists!(reports::Colour: Always Never);
exists!(reports::colour: Colour);
exists!(reports::colour::Colour: Always Never);
exists!(reports::compared: json markdown page text);
exists!(reports::export: FORMS Form Shown form);
exists!(reports::json: SCHEMAS between mutants outcome run schema);
exists!(reports::junit: report);
exists!(reports::known: Fate Kind Known);
exists!(reports::known::Fate: Broken Holds Unknown Unplayable);
exists!(reports::known::Kind: Failure Regression);
exists!(reports::matrix: json markdown page text);
exists!(reports::measures: compared_csv csv json markdown);
exists!(reports::mutants: MutantRow Race table);
exists!(reports::page: About page);
exists!(reports::steps: steps);
exists!(reports::story: story tale);
exists!(reports::text: between run);
exists!(reports::trace: lines);
exists!(reports::words: WIDTH brief bytes count counted cut digest drawn either join of seed_range seeds thousandths
    width wrap);
exists!(scenarios: between campaign compare explicit failure fingerprint format library measured mutants nemesis plan
    run shrink tally words);
exists!(scenarios::between: Side judge);
exists!(scenarios::campaign: Harvest Portion RANGE Run Search Target Watch corpus run share);
exists!(scenarios::campaign::Search: Guided Uniform);
exists!(scenarios::campaign::corpus: Found Input);
exists!(scenarios::campaign::share: Hunted LARGEST SCHEMA Share);
exists!(scenarios::compare: compare matrix);
exists!(scenarios::explicit: explicit);
exists!(scenarios::failure: Asked Broke Failure LARGEST Overrides Replayed SCHEMA file_stem hex schema);
exists!(scenarios::failure::Replayed: Departs Same);
exists!(scenarios::fingerprint: fingerprint);
exists!(scenarios::format: Bound Choices Clients Comparison Count Draw Expect FaultLine Kinds Leap LineLasts Mark
    Measure Nemesis Op Options Problem Problems ProtocolWords Quantity Repeat Scenario Section Statistic Subject Swarm
    Unit Variant Vocabulary Wait Wanted What drawn limits read schema write);
exists!(scenarios::format::Bound: ClosedForm Is Within);
exists!(scenarios::format::Count: Any N Tolerate);
exists!(scenarios::format::Kinds: All Promised These);
exists!(scenarios::format::LineLasts: For Forever UntilHealed);
exists!(scenarios::format::Op: AtLeast AtMost Equal Greater Less NotEqual);
exists!(scenarios::format::Quantity: Number Percent Time);
exists!(scenarios::format::Statistic: Count Max Mean Min P50 P90 P99 P999);
exists!(scenarios::format::Unit: Count Ratio Time);
exists!(scenarios::format::What: ClockJump Fixed);
exists!(scenarios::format::limits: CHOICES CLIENTS DRAWS FACTOR FILE IDS LENGTH MESSAGES NODES OPERATIONS PPM PROBLEMS
    RINGS SEEDS STRIKES VARIANTS WRITTEN);
exists!(scenarios::library: LIBRARY Shipped named);
exists!(scenarios::measured: of_run);
exists!(scenarios::mutants: Catch Stage chase hunt serves);
exists!(scenarios::nemesis: Field allowed draw moments);
exists!(scenarios::plan: draw nodes);
exists!(scenarios::run: BUDGET Case Course Extras LIMIT Unsteady);
exists!(scenarios::shrink: BUDGET Breaks End ROUNDS Shrunk Size Task Without ddmin shrink);
exists!(scenarios::shrink::End: Minimal Rounds Spent Stopped);
exists!(scenarios::shrink::Without: Holds Otherwise Unknown);
exists!(scenarios::shrink::ddmin: ddmin ddmin_in);
exists!(scenarios::tally: Collector breach);
exists!(scenarios::words: Spoken Words);
exists!(sim_core: Answer Authentication Cause Chance Claim Client ClientContext ClientEffect ClientSettings ClientStep
    Config Context Data Effect Ending Fact FaultStep Invariant Liar Machine Matching NoOptions NodeId NodeSet Nodes
    Observer Op Process ReadPath Reply Request RequestId Rng Safety Seal Service Settings Span SpanRange Step Time
    Violation World Written compared context drive fact fault history invariant matrix measure measured node_set nodes
    observe outcome process random reach seal service settings summary time topology trace world);
exists!(sim_core::Answer: Done Expired Refused);
exists!(sim_core::Authentication: Macs Signatures);
exists!(sim_core::Cause: Boot Message Request Synced Timer);
exists!(sim_core::ClientEffect: Ask CancelTimer Claim Invoke Return SetTimer);
exists!(sim_core::Effect: Append CancelTimer Claim Reply Rewrite Send SetTimer Sync);
exists!(sim_core::Ending: Fail Ok Unknown);
exists!(sim_core::Fact: Acquires Begins Campaigns Compacts Concludes DeadLetters Decides Declines Deduplicates Does Ends
    Executes Follows Installs Leads Leases Overtakes Pays Reads Reconfigures Shows Transfers Truncates Undoes Votes
    Waits);
exists!(sim_core::ReadPath: FollowerReadIndex Lease Local Log ReadIndex);
exists!(sim_core::compared: Between Closed Compared Contender Difference Growth Line Point Rhythms);
exists!(sim_core::context: Context Effect Kinds Target);
exists!(sim_core::context::Effect: Append CancelTimer Claim Reply Rewrite Send SetTimer Sync);
exists!(sim_core::context::Target: One Peers);
exists!(sim_core::drive: replay scripted timed);
exists!(sim_core::drive::replay: Departure Digest Fold Recording departure hash_of);
exists!(sim_core::drive::scripted: run);
exists!(sim_core::drive::timed: MOST_PENDING Stopped run);
exists!(sim_core::drive::timed::Stopped: AtLimit InTime Quiet);
exists!(sim_core::fact: Claim Fact Number ReadPath);
exists!(sim_core::fact::Fact: Acquires Begins Campaigns Compacts Concludes DeadLetters Decides Declines Deduplicates
    Does Ends Executes Follows Installs Leads Leases Overtakes Pays Reads Reconfigures Shows Transfers Truncates Undoes
    Votes Waits);
exists!(sim_core::fact::ReadPath: FollowerReadIndex Lease Local Log ReadIndex);
exists!(sim_core::fault: About DiskLoss Disturbance Fault FaultId FaultKind Fired Lasts Lie Links Messages Moment Plan
    Role Sides Strike Target Targets Trouble);
exists!(sim_core::fault::DiskLoss: Kept Synced Torn Wiped);
exists!(sim_core::fault::Fault: BigMac BitRot ClockDrift ClockJump Corrupt Crash Cut Delay Duplicate FullDisk Lie Loss
    LyingSync Pause Reorder Restart SlowDisk SlowNode Twins);
exists!(sim_core::fault::FaultKind: BigMac BitRot ClockDrift ClockJump Corrupt Crash Cut Dawdle Delay Duplicate
    Equivocate FalseReply Forge FullDisk Loss LyingSync OneWayCut Pause Reorder Replay Restart Silence SlowDisk SlowNode
    TornCrash Twins WipedCrash);
exists!(sim_core::fault::Lasts: For Forever UntilHealed);
exists!(sim_core::fault::Lie: Dawdle Equivocate FalseReply Forge Replay Silence);
exists!(sim_core::fault::Links: All Between Of);
exists!(sim_core::fault::Role: Candidate Follower Leader);
exists!(sim_core::fault::Target: A All Clients Doer Every Majority Minority Named Node Random Rest The);
exists!(sim_core::fault::Trouble: Again Damaged HeldBack Late Lost Stale);
exists!(sim_core::history: History Operation);
exists!(sim_core::invariant: Invariant Safety Violation);
exists!(sim_core::matrix: Cell FaultClass Matrix Row State);
exists!(sim_core::matrix::State: Blocked Live None Undecided Unsafe);
exists!(sim_core::measure: MEASURES Measure Measures Unit);
exists!(sim_core::measure::Unit: Count Ratio Time);
exists!(sim_core::measured: COUNT Measured MeasuredRuns STATISTICS);
exists!(sim_core::node_set: NodeSet);
exists!(sim_core::nodes: Nodes);
exists!(sim_core::observe: Cause ClientStep FaultPhase FaultStep Lost LostTo Machine Observer Step);
exists!(sim_core::observe::Cause: Boot Message Request Synced Timer);
exists!(sim_core::observe::FaultPhase: Heals Idle Strikes);
exists!(sim_core::observe::LostTo: Chance Corruption Crash Cut);
exists!(sim_core::outcome: Finding Outcome Rhythm Samples Verdict);
exists!(sim_core::outcome::Verdict: Broken Holds Unknown);
exists!(sim_core::process: Config Data NoOptions NodeId Op Process Reply);
exists!(sim_core::random: Rng Stream chacha key);
exists!(sim_core::random::Stream: Client Clock Disk Fault Link Nemesis Node Plan Scenario Search);
exists!(sim_core::reach: Reach Reached event_name);
exists!(sim_core::seal: Authentication Liar Seal Spoiled);
exists!(sim_core::seal::Authentication: Macs Signatures);
exists!(sim_core::service: Answer Client ClientContext ClientEffect ClientSettings Ending Matching Request RequestId
    Service Written);
exists!(sim_core::service::Answer: Done Expired Refused);
exists!(sim_core::service::ClientEffect: Ask CancelTimer Claim Invoke Return SetTimer);
exists!(sim_core::service::Ending: Fail Ok Unknown);
exists!(sim_core::settings: Clocks Costs Delay LogNormal NetworkSettings Settings Transport);
exists!(sim_core::settings::Delay: LogNormal Uniform);
exists!(sim_core::settings::Transport: Datagram Stream);
exists!(sim_core::summary: Breach Expectation FiredSummary Hunt MeasureSummary PropertyTally QUANTILES Summary Tally);
exists!(sim_core::time: Chance Span SpanRange Time);
exists!(sim_core::topology: TOPOLOGIES Topology);
exists!(sim_core::trace: Trace TraceBlame TraceCause TraceEffect TraceLost TraceOperation TraceStep);
exists!(sim_core::trace::TraceCause: Answer Boot Client Fault Message Request Synced Timer);
exists!(sim_core::trace::TraceEffect: Ask Claim Invoke Reply Return Send Sync Timer Write);
exists!(sim_core::world: Event World);
exists!(sim_core::world::Event: Answer ClientTimer Heal HealAll Message Moment Released Request Strike Synced Timer
    Wake);
exists!(splitbrain: Fuzz catalogue checkers fuzz main prelude protocols reports scenarios sim_core);
exists!(splitbrain::catalogue: Catalogue Entry Named Section);
exists!(splitbrain::prelude: Agreement Answer BugAbout Chance Client Context ExactlyOnce Fact FaultKind Invariant Kv
    KvOp KvReply Model Nemesis NoOptions NodeId Nodes Process Promise Protocol Request RequestId Service SingleLeader
    Span SpanRange Step Time Violation);
exists!(splitbrain::prelude::Answer: Done Expired Refused);
exists!(splitbrain::prelude::Fact: Acquires Begins Campaigns Compacts Concludes DeadLetters Decides Declines
    Deduplicates Does Ends Executes Follows Installs Leads Leases Overtakes Pays Reads Reconfigures Shows Transfers
    Truncates Undoes Votes Waits);
exists!(splitbrain::prelude::FaultKind: BigMac BitRot ClockDrift ClockJump Corrupt Crash Cut Dawdle Delay Duplicate
    Equivocate FalseReply Forge FullDisk Loss LyingSync OneWayCut Pause Reorder Replay Restart Silence SlowDisk SlowNode
    TornCrash Twins WipedCrash);
exists!(splitbrain::prelude::KvOp: Append Cas Get Members Put);
exists!(splitbrain::prelude::KvReply: Done Swapped Value);

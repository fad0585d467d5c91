//! The public paths that commit 764ff8a added.

exists!(checkers::client::Sends: To);
exists!(checkers::foreign: syntax);
exists!(checkers::foreign::jepsen_log: columns);
exists!(checkers::foreign::syntax: Kind Node Parser);
exists!(checkers::foreign::syntax::Kind: Keyword List Map Set Text Word);
exists!(checkers::linearizable: lists watched);
exists!(checkers::linearizable::lists: ListAct);
exists!(checkers::linearizable::watched: Watched check);
exists!(checkers::model: BugAbout ClientAct ClientCheck Found ListAct ServicePromise);
exists!(checkers::model::kv: LEADER);
exists!(checkers::safety: Locks locks named);
exists!(checkers::safety::locks: Locks);
exists!(splitbrain::coordination: all bugs checks clients database lease lock_servers recipes resources services
    tree_bugs);
exists!(splitbrain::coordination::bugs: Bug Bugs);
exists!(splitbrain::coordination::bugs::Bug: EntersWhenFree ExpireIgnoresRenewal LeaseNotWatched LockOverwrites
    ResumesWithoutReading TokenNotChecked TokenPerConnection UnlocksForOthers WatchSkipsRevision
    WatchSplitsTransaction);
exists!(splitbrain::coordination::checks: events queue session_order watches);
exists!(splitbrain::coordination::checks::events: Events);
exists!(splitbrain::coordination::checks::queue: Queue);
exists!(splitbrain::coordination::checks::session_order: SessionOrder);
exists!(splitbrain::coordination::checks::watches: Watches);
exists!(splitbrain::coordination::clients: copies editor keeper_clients lock queue_lock watcher);
exists!(splitbrain::coordination::clients::copies: Copier);
exists!(splitbrain::coordination::clients::editor: Editor);
exists!(splitbrain::coordination::clients::keeper_clients: Load Participant Recipe);
exists!(splitbrain::coordination::clients::keeper_clients::Participant: Database Editor Worker);
exists!(splitbrain::coordination::clients::keeper_clients::Recipe: Lock Nodes);
exists!(splitbrain::coordination::clients::lock: DRIFT LOCK Load Participant Recipe Worker);
exists!(splitbrain::coordination::clients::lock::Participant: Copier Database Worker);
exists!(splitbrain::coordination::clients::lock::Recipe: Copies Lock);
exists!(splitbrain::coordination::clients::queue_lock: Worker place);
exists!(splitbrain::coordination::clients::watcher: LISTEN News Watcher);
exists!(splitbrain::coordination::clients::watcher::News: Changes Compacted);
exists!(splitbrain::coordination::database: Database Record Timer bugs config rows workload);
exists!(splitbrain::coordination::database::Record: Commit Start);
exists!(splitbrain::coordination::database::Timer: Continue Detect);
exists!(splitbrain::coordination::database::bugs: Bug Bugs);
exists!(splitbrain::coordination::database::bugs::Bug: NoIntentionLocks OrderingUpgrades UnlocksEarly UpgradeDoesNotWait
    ValidatesWritesOnly VictimKeepsLocks WholeCycleAborted);
exists!(splitbrain::coordination::database::config: Config Deadlocks Granularity);
exists!(splitbrain::coordination::database::config::Deadlocks: Detection Ignore Ordering Timeout WaitDie WoundWait);
exists!(splitbrain::coordination::database::config::Granularity: Database Page Row Table);
exists!(splitbrain::coordination::database::rows: PAGE Rows Seen Statement TABLE Values);
exists!(splitbrain::coordination::database::rows::Statement: Read Scan Update);
exists!(splitbrain::coordination::database::workload: Load Transactions);
exists!(splitbrain::coordination::lease: Config Fencing Message Node Timer bugs);
exists!(splitbrain::coordination::lease::Fencing: None Stonith Token);
exists!(splitbrain::coordination::lease::Message: Acquire Granted PowerOff Write);
exists!(splitbrain::coordination::lease::Node: Candidate Grantor);
exists!(splitbrain::coordination::lease::Timer: Ask Lapse Work);
exists!(splitbrain::coordination::lease::bugs: Bug Bugs);
exists!(splitbrain::coordination::lease::bugs::Bug: AbsoluteDeadline AsksOnce ExpiryFromAck GrantorForgets NoDriftMargin
    TokenNotStored);
exists!(splitbrain::coordination::lock_servers: Consensus Kind Lock LockService Op Reply bugs key redis redlock worker);
exists!(splitbrain::coordination::lock_servers::Op: Lock Pay);
exists!(splitbrain::coordination::lock_servers::Reply: No Paid Yes);
exists!(splitbrain::coordination::lock_servers::bugs: Bug Bugs);
exists!(splitbrain::coordination::lock_servers::bugs::Bug: DriftIgnored ExtendsOnMinority ForgetsOnRestart HalfIsEnough
    TimeFromAnswer UnlocksForOthers);
exists!(splitbrain::coordination::lock_servers::key: Command Key Owner TimedKey);
exists!(splitbrain::coordination::lock_servers::key::Command: Delete Expire Extend Release Take);
exists!(splitbrain::coordination::lock_servers::redis: Config Message Primary Redis View);
exists!(splitbrain::coordination::lock_servers::redis::Message: IsDown Promote Replicate Vote);
exists!(splitbrain::coordination::lock_servers::redlock: Config Independent Instance);
exists!(splitbrain::coordination::lock_servers::worker: Load Participant Worker);
exists!(splitbrain::coordination::lock_servers::worker::Participant: Database Worker);
exists!(splitbrain::coordination::recipes: Op Recipes Reply bugs client coordinator load note);
exists!(splitbrain::coordination::recipes::Op: Call Note Pay Task Watch);
exists!(splitbrain::coordination::recipes::Reply: Call Paid Task);
exists!(splitbrain::coordination::recipes::bugs: Bug Bugs);
exists!(splitbrain::coordination::recipes::bugs::Bug: CountWithoutCompare CreateRetriedBlindly EntersWithoutCheck
    GetThenDelete InnerUnlockReleases LatePermitUsed LeavesWhenWoken NotValidated OwnKeyNotChecked
    PermitsCountedUnlocked PersistentEntry PublishOverwrites PutRetriedBlindly ReaderChecksNeighbour ReentryQueuesAgain
    RemovesBeforeWork RollbackIgnored RoundsShareFolder SettingsOneByOne SortsByName SuspensionIgnored TakesWithoutClaim
    TasksWithoutToken TokenNotStored WatchesHolder);
exists!(splitbrain::coordination::recipes::client: Participant);
exists!(splitbrain::coordination::recipes::coordinator: Call Coordinator Edit Entry Outcome Until Watch);
exists!(splitbrain::coordination::recipes::coordinator::Call: Close Edit Expire Get List Open Renew);
exists!(splitbrain::coordination::recipes::coordinator::Edit: Check Create Delete Ephemeral Put);
exists!(splitbrain::coordination::recipes::coordinator::Outcome: Cancelled Changed Conflict Done Expired Found Opened);
exists!(splitbrain::coordination::recipes::coordinator::Until: Changed Children Created);
exists!(splitbrain::coordination::recipes::load: Discovery Load Recipe Registration Updates);
exists!(splitbrain::coordination::recipes::load::Discovery: ClientSide ServerSide);
exists!(splitbrain::coordination::recipes::load::Recipe: Barrier Config Election Group Lock Orders Queue RateLimit
    ReentrantLock Registry Semaphore SharedLock);
exists!(splitbrain::coordination::recipes::load::Registration: Itself Sidecar ThirdParty);
exists!(splitbrain::coordination::recipes::load::Updates: Hybrid Pull Push);
exists!(splitbrain::coordination::recipes::note: Note);
exists!(splitbrain::coordination::recipes::note::Note: Admits Arrives Call Called Delivers Departs Finishes Healthy
    LosesSession Probe Processes Releases Served Shares Starts Throttles Uses Wakes);
exists!(splitbrain::coordination::resources: payments tasks);
exists!(splitbrain::coordination::resources::payments: Database Paid Pay Payments Till);
exists!(splitbrain::coordination::resources::payments::Paid: Made Refused);
exists!(splitbrain::coordination::resources::tasks: Task Tasks);
exists!(splitbrain::coordination::services: keeper site store tree);
exists!(splitbrain::coordination::services::keeper: Keeper KeeperOp KeeperReply);
exists!(splitbrain::coordination::services::keeper::KeeperOp: Pay Tree);
exists!(splitbrain::coordination::services::keeper::KeeperReply: Paid Tree);
exists!(splitbrain::coordination::services::site: Site SiteOp SiteReply);
exists!(splitbrain::coordination::services::site::SiteOp: Pay Store);
exists!(splitbrain::coordination::services::site::SiteReply: Paid Store);
exists!(splitbrain::coordination::services::store: Change Compare Edit Entry Keys Outcome Store StoreOp StoreReply);
exists!(splitbrain::coordination::services::store::Compare: Changed Created);
exists!(splitbrain::coordination::services::store::Edit: Delete Put);
exists!(splitbrain::coordination::services::store::Keys: One Prefix);
exists!(splitbrain::coordination::services::store::Outcome: Changes Compacted Done Found Future Lease Txn WasAlive);
exists!(splitbrain::coordination::services::store::StoreOp: Compact Expire Grant KeepAlive Range Revoke Txn Watch);
exists!(splitbrain::coordination::services::tree: Ask Change Edit Event Node Outcome Refusal Tree TreeOp TreeReply);
exists!(splitbrain::coordination::services::tree::Ask: Children Close Edit Get Ping);
exists!(splitbrain::coordination::services::tree::Change: Children Creation Node);
exists!(splitbrain::coordination::services::tree::Edit: Check Create Delete Set);
exists!(splitbrain::coordination::services::tree::Event: Changed ChildrenChanged Created Deleted);
exists!(splitbrain::coordination::services::tree::Outcome: Children Connected Done Edited Event Node Refused
    SessionExpired);
exists!(splitbrain::coordination::services::tree::Refusal: BadPath BadVersion EphemeralParent NoNode NodeExists
    NotEmpty);
exists!(splitbrain::coordination::services::tree::TreeOp: Ask Connect Expire Read Watch);
exists!(splitbrain::coordination::tree_bugs: Bug Bugs);
exists!(splitbrain::coordination::tree_bugs::Bug: AdoptsOldNode CreateRetriedBlindly EntersWithoutCheck
    EphemeralsSurvive ExpiresActiveSession MultiPartial ReadsDoNotRenew ReadsOldState ReleaseNotRepeated SortsWholeNames
    SuspensionIgnored VersionNotChecked WatchFiresEarly WatchesHolder);
exists!(splitbrain::gossip: all crdt database epidemic node);
exists!(splitbrain::gossip::crdt: Bug Bugs CrdtOptions Objects);
exists!(splitbrain::gossip::crdt::Bug: AddKeepsOldTag CounterOverwritten CounterSharesSum IndexCountsTombstones
    ListOrderedByArrival RemovedComesBack SiblingsDropped);
exists!(splitbrain::gossip::database: Bug Bugs Entries GossipOptions);
exists!(splitbrain::gossip::database::Bug: AckBeforeSync CertificateDroppedEarly DeleteWithoutCertificate
    DigestIgnoresVersions LastArrivalWins NoAntiEntropy SamePeer StampedOnArrival);
exists!(splitbrain::gossip::epidemic: EpidemicOptions News);
exists!(splitbrain::gossip::node: Exchange Gossip LosesInterest Message Record Replica Round Rules Site);
exists!(splitbrain::gossip::node::Exchange: Off Pull Push PushPull);
exists!(splitbrain::gossip::node::LosesInterest: Coin Counter);
exists!(splitbrain::gossip::node::Message: AnyRumours Digest Known Mail Repair Rumour Stored);
exists!(splitbrain::gossip::node::Record: Learned Own);
exists!(histories: Checked Cited Error History Level Model Note Options Value Watch bars judge read);
exists!(histories::Level: Linearizable ReadCommitted Sequential Serializable SnapshotIsolation StrictSerializable);
exists!(histories::Model: Bank CasRegister Counter Etcd Kv ListAppend Mutex Queue Register RwRegister Set);
exists!(histories::Value: Int List Map Nil Text Word);
exists!(histories::read: MOST_BYTES Reading SCHEMA UNITS decode etcd_report history recorded_verdict);
exists!(splitbrain::leaderless: all);
exists!(live: answer example first_scenario lessons start);
exists!(live::lessons: Lesson Listed SHIPPED Shipped Text listed named);
exists!(splitbrain::membership: all consul swim);
exists!(splitbrain::membership::consul: Agent Config agent api bugs catalog clients config invariants layout rules);
exists!(splitbrain::membership::consul::agent: Agent message);
exists!(splitbrain::membership::consul::agent::message: Message Pool Rpc Timer);
exists!(splitbrain::membership::consul::agent::message::Message: Answer FetchRules Listed Raft Rpc Rules Swim);
exists!(splitbrain::membership::consul::agent::message::Pool: Lan Wan);
exists!(splitbrain::membership::consul::agent::message::Rpc: Call Report);
exists!(splitbrain::membership::consul::agent::message::Timer: Check Raft Reconcile Report Swim);
exists!(splitbrain::membership::consul::api: Asker Call Direct Op Registry Reply SessionId Terms Update unnumbered);
exists!(splitbrain::membership::consul::api::Asker: Application Check);
exists!(splitbrain::membership::consul::api::Call: Acquire Create Destroy Lookup Release Renew SetRule);
exists!(splitbrain::membership::consul::api::Direct: Hello Pass Query Register Serve Write);
exists!(splitbrain::membership::consul::api::Op: Call Direct Update);
exists!(splitbrain::membership::consul::api::Reply: Acquired Busy Check Denied Done Instances NoPath NoSession Options
    Row Served Session);
exists!(splitbrain::membership::consul::api::Update: CopyRules EndDelay Expire Instances NodeAlive NodeFailed);
exists!(splitbrain::membership::consul::bugs: Bug Bugs);
exists!(splitbrain::membership::consul::bugs::Bug: AnswersForOtherDatacenter ForwardsWithOwnToken HolderNeverStops
    LockDelaySkipped LockIndexReset LockOutlivesSession LookupIgnoresNode NodeStaysFailed ReadAllowsWrite ReportsOnce
    RulesCopiedOnce SequencerNotChecked SessionIgnoresCheck SyntheticSkipsDatabase TimeoutKeepsStatus TtlNotReset);
exists!(splitbrain::membership::consul::catalog: Catalog);
exists!(splitbrain::membership::consul::clients: Load Participant);
exists!(splitbrain::membership::consul::config: Check Config DRIFT Reads RuleChange SessionChecks);
exists!(splitbrain::membership::consul::config::Check: Active Passive Synthetic);
exists!(splitbrain::membership::consul::config::Reads: Consistent Default Stale);
exists!(splitbrain::membership::consul::config::SessionChecks: Node None Service);
exists!(splitbrain::membership::consul::invariants: Answers Health Holders Sessions);
exists!(splitbrain::membership::consul::layout: Dc Layout host);
exists!(splitbrain::membership::consul::rules: Access Resource Rules Token);
exists!(splitbrain::membership::consul::rules::Access: Deny Read Write);
exists!(splitbrain::membership::consul::rules::Resource: Key Service Session);
exists!(splitbrain::membership::consul::rules::Token: Management Of);
exists!(splitbrain::membership::swim: Config Swim bugs config invariants message);
exists!(splitbrain::membership::swim::bugs: Bug Bugs);
exists!(splitbrain::membership::swim::bugs::Bug: AckNotRecorded AliveOverridesEqual DeadKeepsIncarnation
    DeadNeverContacted NoIndirectProbe OthersRaiseIncarnation RefuteNotGreater RelayAlwaysAcks RestartIgnoresPast
    ShuffleEachPeriod SuspectIsDead SuspicionSurvivesRejoin);
exists!(splitbrain::membership::swim::config: Config Targets);
exists!(splitbrain::membership::swim::config::Targets: Random RoundRobin);
exists!(splitbrain::membership::swim::invariants: Detection Member Probes Updates);
exists!(splitbrain::membership::swim::message: Belief Body Message Probe Status Timer Update);
exists!(splitbrain::membership::swim::message::Body: Ack Gossip Nack Ping PingReq PushPull PushPullReply);
exists!(splitbrain::membership::swim::message::Status: Alive Dead Suspect);
exists!(splitbrain::membership::swim::message::Timer: Gossip Period Ping PushPull Relay Suspicion);
exists!(protocols: front planted_bugs plants single_decree zab);
exists!(protocols::front: Front);
exists!(protocols::multi_paxos::bugs::Bug: LeaseWithoutDrift SnapshotJournalLosesVotes);
exists!(protocols::multi_paxos::invariants: Leases);
exists!(protocols::pbft::bugs::Bug: AckDigestIgnored ClientAcceptsFPlusOneReads FetchedBatchUnverified NvChangesUnproven
    PrePrepareDigestUnchecked);
exists!(protocols::raft::bugs::Bug: CheckQuorumNeedsAll InstallBeforeSync InstallDropsMatchingTail LeaderObeysCandidates
    LeaseDriftOfOneClock LeaseWithoutDrift PrevoteGivenUp PrevoteIgnoresLeader SnapshotJournalLosesTail
    TransferKeepsLease);
exists!(protocols::raft::invariants: LeaderStickiness);
exists!(protocols::run: run_while);
exists!(protocols::single_decree: Key Record Timer Value Vote learner promises rules);
exists!(protocols::single_decree::Record: Decided Promised Voted);
exists!(protocols::single_decree::Timer: CatchUp Retry);
exists!(protocols::single_decree::learner: Learner Tally);
exists!(protocols::single_decree::promises: implied_by promises);
exists!(protocols::single_decree::rules: Decides Number Rules Saying);
exists!(protocols::single_decree::rules::Saying: Begins HasPromised Promises Proposes Votes);
exists!(protocols::zab: Config Phase Role Zab bugs channel config election invariants leader log message promises reads
    snapshot);
exists!(protocols::zab::Phase: AwaitingUpToDate Broadcast Discovery Election Synchronisation);
exists!(protocols::zab::Role: Following Leading Looking Observing);
exists!(protocols::zab::bugs: Bug Bugs);
exists!(protocols::zab::bugs::Bug: AcceptedEpochNotSynced AckBeforeLog AheadFollowerCounted CommittedlogHole
    CounterOverflow EpochBeforeHistory HigherEpochLockedOut LateProposalLogged LeaderServesEarly NewleaderAckBeforeLog
    NoTruncUncommitted QuorumHalf SnapshotOmitsSessions SyncRidesOldProposal SyncWithoutProposal UptodateCommitsAll
    VoteSidOnly);
exists!(protocols::zab::channel: Channel Connection);
exists!(protocols::zab::config: Config Reads);
exists!(protocols::zab::config::Reads: Local Log Sync);
exists!(protocols::zab::election: Election Notification Vote);
exists!(protocols::zab::invariants: Durability EpochMonotonicity Histories Invariants PrimaryIntegrity ReadConfirmation
    ReplayDeterminism Synchronisation TotalOrder);
exists!(protocols::zab::leader: Learner);
exists!(protocols::zab::log: Epoch Index Log Txn Zxid);
exists!(protocols::zab::message: Frame Message Packet Record Timer);
exists!(protocols::zab::message::Message: Closed Logged Notification Packet Ping);
exists!(protocols::zab::message::Packet: Ack AckEpoch Commit Diff FollowerInfo Inform LeaderInfo NewLeader Proposal
    Request Snap Sync Synced Trunc UpToDate);
exists!(protocols::zab::message::Record: AcceptedEpoch CurrentEpoch Snapshot Truncated Txn);
exists!(protocols::zab::message::Timer: Election Tick);
exists!(protocols::zab::promises: implied_by promises settle);
exists!(protocols::zab::reads: Pending);
exists!(protocols::zab::snapshot: Snapshot);
exists!(reports: Layout checked columns layout typical);
exists!(reports::checked: page sum text word);
exists!(reports::columns: names);
exists!(reports::junit: histories);
exists!(reports::layout: Layout);
exists!(reports::page: live);
exists!(reports::page::live: Start run);
exists!(reports::text: Details report);
exists!(reports::typical: Candidate choose text);
exists!(results: Chance Claim Fact NodeId ReadPath RequestId Span SpanRange Time compared fact fault id json matrix
    measure measured outcome reached summary time trace words);
exists!(results::Fact: Acquires Begins Campaigns Compacts Concludes DeadLetters Decides Declines Deduplicates Does Ends
    Enters Executes Follows Installs Leads Leases Leaves Overtakes Pays Reads Reconfigures Rejects Shows Transfers
    Truncates Undoes Votes Waits Writes);
exists!(results::ReadPath: FollowerReadIndex Lease Local Log ReadIndex);
exists!(results::compared: Between Closed Compared Contender Difference Growth Line Point Rhythms Theory);
exists!(results::fact: Claim Fact Number ReadPath);
exists!(results::fact::Fact: Acquires Begins Campaigns Compacts Concludes DeadLetters Decides Declines Deduplicates Does
    Ends Enters Executes Follows Installs Leads Leases Leaves Overtakes Pays Reads Reconfigures Rejects Shows Transfers
    Truncates Undoes Votes Waits Writes);
exists!(results::fact::ReadPath: FollowerReadIndex Lease Local Log ReadIndex);
exists!(results::fault: About Argument ArgumentValue DiskLoss Disturbance Disturbs Fault FaultId FaultKind Fired Lasts
    Lie Links Messages Moment Plan Random Role Sides Strike Target Targets Trouble words);
exists!(results::fault::ArgumentValue: Disk Drift Factor Jump Kinds Later Lie Links One Others Rate Share Sides Some
    Time);
exists!(results::fault::DiskLoss: Kept Synced Torn Wiped);
exists!(results::fault::Disturbs: Clock Disk Honesty Identity Links Messages Process Requests SyncedData);
exists!(results::fault::Fault: BigMac BitRot ClockDrift ClockJump Corrupt Crash Cut Delay Duplicate FullDisk Lie Loss
    LyingSync Pause Reorder Restart SlowDisk SlowNode Twins);
exists!(results::fault::FaultKind: BigMac BitRot ClockDrift ClockJump Corrupt Crash Cut Dawdle Delay Duplicate
    Equivocate FalseReply Forge FullDisk Loss LyingSync OneWayCut Pause Reorder Replay Restart Silence SlowDisk SlowNode
    TornCrash Twins WipedCrash);
exists!(results::fault::Lasts: For Forever UntilHealed);
exists!(results::fault::Lie: Dawdle Equivocate FalseReply Forge Replay Silence);
exists!(results::fault::Links: All Between Of);
exists!(results::fault::Random: Never Once Repeated);
exists!(results::fault::Role: Candidate Follower Leader);
exists!(results::fault::Target: A All Clients Doer Every Majority Minority Named Node Random Rest The);
exists!(results::fault::Trouble: Again Damaged HeldBack Late Lost Stale);
exists!(results::id: NodeId RequestId);
exists!(results::json: Between Broken Expected Known Measured Output Property Run check compared known matrix measures
    mutants outcome trace);
exists!(results::json::Output: Between Checked Compared Known Matrix Measures Mutants Outcome Run);
exists!(results::json::check: Bar Checked Cited Note);
exists!(results::json::compared: Compared Contender Difference Fired Formula Growth Line MeasureValues Measured Point
    Rhythm Scenario Values Violation);
exists!(results::json::known: Fate Kind Known);
exists!(results::json::known::Fate: Broken Holds Unknown Unplayable);
exists!(results::json::known::Kind: Failure Regression);
exists!(results::json::matrix: Cell Example FaultClass Matrix NotJudged Promises Row Seeds);
exists!(results::json::measures: Measures Number Runs Seed);
exists!(results::json::mutants: Bug Mutants Race);
exists!(results::json::outcome: Finding NoEffect Outcome);
exists!(results::json::trace: Header Line Lost Step);
exists!(results::json::trace::Line: Header Lost Step);
exists!(results::matrix: Cell FaultClass Matrix Row State);
exists!(results::matrix::State: Blocked Live None Undecided Unsafe);
exists!(results::measure: MEASURES Measure Unit);
exists!(results::measure::Unit: Count Ratio Time);
exists!(results::measured: COUNT Measured MeasuredRuns STATISTICS);
exists!(results::outcome: Finding NoEffect Outcome Prediction Rhythm Samples Verdict);
exists!(results::outcome::Verdict: Broken Holds NotJudged Unknown);
exists!(results::reached: OWN_EVENTS Reached event_name);
exists!(results::summary: Breach Expectation FiredSummary Hunt MeasureSummary NoEffectSummary PropertyTally QUANTILES
    Summary Tally);
exists!(results::time: Chance Draw Span SpanRange Time);
exists!(results::trace: Trace TraceBlame TraceCause TraceEffect TraceLost TraceOperation TraceStep);
exists!(results::trace::TraceCause: Answer Boot Client Fault Message Request Synced Timer);
exists!(results::trace::TraceEffect: Ask Claim Invoke Reply Return Send Sync Timer Write);
exists!(results::words: count either join newest);
exists!(scenarios::format: FaultKinds text_of);
exists!(scenarios::format::FaultKinds: All Promised These);
exists!(scenarios::library: TOPICS Topic topic);
exists!(sim_core: ClientCause words);
exists!(sim_core::ClientCause: Answer Itself Request);
exists!(sim_core::ClientEffect: Reply);
exists!(sim_core::Effect: Propose);
exists!(sim_core::Fact: Enters Leaves Rejects Writes);
exists!(sim_core::compared: Theory);
exists!(sim_core::context::Effect: Propose);
exists!(sim_core::drive::replay: stable_hash text_hash);
exists!(sim_core::fact::Fact: Enters Leaves Rejects Writes);
exists!(sim_core::fault: Argument ArgumentValue Disturbs Random words);
exists!(sim_core::fault::ArgumentValue: Disk Drift Factor Jump Kinds Later Lie Links One Others Rate Share Sides Some
    Time);
exists!(sim_core::fault::Disturbs: Clock Disk Honesty Identity Links Messages Process Requests SyncedData);
exists!(sim_core::fault::Random: Never Once Repeated);
exists!(sim_core::observe: ClientCause);
exists!(sim_core::observe::ClientCause: Answer Itself Request);
exists!(sim_core::outcome: NoEffect Prediction);
exists!(sim_core::outcome::Verdict: NotJudged);
exists!(sim_core::service::ClientEffect: Reply);
exists!(sim_core::summary: NoEffectSummary);
exists!(sim_core::time: Draw);
exists!(sim_core::words: count either join newest);
exists!(sim_core::world::Event: Visit);
exists!(splitbrain: Recorder all check checks coordination faults gossip leaderless membership node outcomes recorded
    service simulation testing);
exists!(splitbrain::checks: Agreement AtomicCommitment AuditsAddUp Cause ConservesMoney Effect ExactlyOnce Fact
    HighestLeads History Invariant Kinds LeadersAgree Machine NoLowerLeader NodeSet Nodes Operation Ring Safety
    SingleLeader Step TruthfulAnswers Violation foreign hash_of linearizable serializable);
exists!(splitbrain::checks::Cause: Boot Message Request Synced Timer);
exists!(splitbrain::checks::Effect: Append CancelTimer Claim Propose Reply Rewrite Send SetTimer Sync);
exists!(splitbrain::checks::Fact: Acquires Begins Campaigns Compacts Concludes DeadLetters Decides Declines Deduplicates
    Does Ends Enters Executes Follows Installs Leads Leases Leaves Overtakes Pays Reads Reconfigures Rejects Shows
    Transfers Truncates Undoes Votes Waits Writes);
exists!(splitbrain::checks::foreign: Error edn jepsen_edn jepsen_log list_append porcupine syntax);
exists!(splitbrain::checks::foreign::edn: Edn Value read);
exists!(splitbrain::checks::foreign::edn::Value: Int Keyword List Map Nil Set Text Word);
exists!(splitbrain::checks::foreign::jepsen_edn: cas_register);
exists!(splitbrain::checks::foreign::jepsen_log: cas_register columns);
exists!(splitbrain::checks::foreign::list_append: read);
exists!(splitbrain::checks::foreign::porcupine: text_kv);
exists!(splitbrain::checks::foreign::syntax: Kind Node Parser);
exists!(splitbrain::checks::foreign::syntax::Kind: Keyword List Map Set Text Word);
exists!(splitbrain::checks::linearizable: Judgement Technique check check_from check_told explain judge_from judge_told
    lists points watched);
exists!(splitbrain::checks::linearizable::Technique: Dfs Necessary Sweep Zones);
exists!(splitbrain::checks::linearizable::explain: Explanation);
exists!(splitbrain::checks::linearizable::lists: ListAct);
exists!(splitbrain::checks::linearizable::watched: Watched check);
exists!(splitbrain::checks::serializable: Anomaly Judgement Level Micro Name Shape Stage Status Transaction anomaly
    from_history judge transaction);
exists!(splitbrain::checks::serializable::Level: ReadCommitted ReadUncommitted RepeatableRead Serializable
    SnapshotIsolation StrictSerializable StrongSessionSerializable);
exists!(splitbrain::checks::serializable::Micro: Append List Register Write);
exists!(splitbrain::checks::serializable::Name: AbortedRead Ambiguous Cycle DirtyUpdate DuplicateElement GarbageRead
    IncompatibleOrder IntermediateRead Internal LostElement LostUpdate);
exists!(splitbrain::checks::serializable::Shape: Apart Flow Single Skew Writes);
exists!(splitbrain::checks::serializable::Stage: Data Process RealTime);
exists!(splitbrain::checks::serializable::Status: Fail Ok Unknown);
exists!(splitbrain::checks::serializable::anomaly: Anomaly Level Name Shape Stage);
exists!(splitbrain::checks::serializable::anomaly::Level: ReadCommitted ReadUncommitted RepeatableRead Serializable
    SnapshotIsolation StrictSerializable StrongSessionSerializable);
exists!(splitbrain::checks::serializable::anomaly::Name: AbortedRead Ambiguous Cycle DirtyUpdate DuplicateElement
    GarbageRead IncompatibleOrder IntermediateRead Internal LostElement LostUpdate);
exists!(splitbrain::checks::serializable::anomaly::Shape: Apart Flow Single Skew Writes);
exists!(splitbrain::checks::serializable::anomaly::Stage: Data Process RealTime);
exists!(splitbrain::checks::serializable::transaction: Micro Status Transaction from_history);
exists!(splitbrain::checks::serializable::transaction::Micro: Append List Register Write);
exists!(splitbrain::checks::serializable::transaction::Status: Fail Ok Unknown);
exists!(splitbrain::faults: About CRASH_RECOVERY DiskLoss Fault FaultId FaultKind FaultKinds Lasts Lie Links Messages
    Moment Nemesis Plan Role SYNCHRONOUS Sides Strike Target Targets);
exists!(splitbrain::faults::DiskLoss: Kept Synced Torn Wiped);
exists!(splitbrain::faults::Fault: BigMac BitRot ClockDrift ClockJump Corrupt Crash Cut Delay Duplicate FullDisk Lie
    Loss LyingSync Pause Reorder Restart SlowDisk SlowNode Twins);
exists!(splitbrain::faults::FaultKind: BigMac BitRot ClockDrift ClockJump Corrupt Crash Cut Dawdle Delay Duplicate
    Equivocate FalseReply Forge FullDisk Loss LyingSync OneWayCut Pause Reorder Replay Restart Silence SlowDisk SlowNode
    TornCrash Twins WipedCrash);
exists!(splitbrain::faults::FaultKinds: All Promised These);
exists!(splitbrain::faults::Lasts: For Forever UntilHealed);
exists!(splitbrain::faults::Lie: Dawdle Equivocate FalseReply Forge Replay Silence);
exists!(splitbrain::faults::Links: All Between Of);
exists!(splitbrain::faults::Role: Candidate Follower Leader);
exists!(splitbrain::faults::Target: A All Clients Doer Every Majority Minority Named Node Random Rest The);
exists!(splitbrain::node: Authentication BugAbout Catalogue Chance Claim ClosedForm Config Context Data Fact NoOptions
    NodeId NodeSet Op Process Promise Protocol ReadPath Reply Rng Seal Span SpanRange Time ballot catalogue front lease
    quorum session);
exists!(splitbrain::node::Authentication: Macs Signatures);
exists!(splitbrain::node::Fact: Acquires Begins Campaigns Compacts Concludes DeadLetters Decides Declines Deduplicates
    Does Ends Enters Executes Follows Installs Leads Leases Leaves Overtakes Pays Reads Reconfigures Rejects Shows
    Transfers Truncates Undoes Votes Waits Writes);
exists!(splitbrain::node::ReadPath: FollowerReadIndex Lease Local Log ReadIndex);
exists!(splitbrain::node::ballot: Ballot Begun);
exists!(splitbrain::node::catalogue: Catalogue Entry Named Section);
exists!(splitbrain::node::front: Front);
exists!(splitbrain::node::lease: LeaseDisjointness Lessee);
exists!(splitbrain::node::quorum: agreed agreed_beyond majority);
exists!(splitbrain::node::session: Known Session Sessions answer_old execute);
exists!(splitbrain::node::session::Known: Done Expired Forgotten New);
exists!(splitbrain::outcomes: Breach Expectation Finding MEASURES Measure MeasureSummary Outcome PropertyTally Rhythm
    Samples Summary Tally Trace TraceCause TraceEffect TraceOperation TraceStep Unit Verdict);
exists!(splitbrain::outcomes::TraceCause: Answer Boot Client Fault Message Request Synced Timer);
exists!(splitbrain::outcomes::TraceEffect: Ask Claim Invoke Reply Return Send Sync Timer Write);
exists!(splitbrain::outcomes::Unit: Count Ratio Time);
exists!(splitbrain::outcomes::Verdict: Broken Holds NotJudged Unknown);
exists!(splitbrain::prelude: CRASH_RECOVERY Catalogue SYNCHRONOUS fuzz);
exists!(splitbrain::prelude::Fact: Enters Leaves Rejects Writes);
exists!(splitbrain::recorded: Call Check Checked Cited Client Error History Level Model Note Recorder Value check read);
exists!(splitbrain::recorded::Level: Linearizable ReadCommitted Sequential Serializable SnapshotIsolation
    StrictSerializable);
exists!(splitbrain::recorded::Model: Bank CasRegister Counter Etcd Kv ListAppend Mutex Queue Register RwRegister Set);
exists!(splitbrain::recorded::Value: Int List Map Nil Text Word);
exists!(splitbrain::recorded::read: MOST_BYTES Reading SCHEMA UNITS decode etcd_report history recorded_verdict);
exists!(splitbrain::service: Answer Bank BankOp BankReply Client ClientContext ClientEffect ClientSettings DecisionOp
    DecisionReply Decisions Election Ending Judged Kv KvLoad KvOp KvReply Matching Model OrderOp OrderReply Orders Paced
    Request RequestId Service Silent Workload);
exists!(splitbrain::service::Answer: Done Expired Refused);
exists!(splitbrain::service::BankOp: Audit Lists Transfer);
exists!(splitbrain::service::BankReply: Aborted Balances Declined Done Lists);
exists!(splitbrain::service::ClientEffect: Ask CancelTimer Claim Invoke Reply Return SetTimer);
exists!(splitbrain::service::DecisionOp: Propose Read);
exists!(splitbrain::service::DecisionReply: Decided Undecided);
exists!(splitbrain::service::Ending: Fail Ok Unknown);
exists!(splitbrain::service::Judged: Beliefs Linearizable Transactions);
exists!(splitbrain::service::KvOp: Append Cas Get Members Put);
exists!(splitbrain::service::KvReply: Done Swapped Value);
exists!(splitbrain::service::OrderOp: Place Status Stock);
exists!(splitbrain::service::OrderReply: Completed Free Is Rejected);
exists!(splitbrain::simulation: Cause ClientSettings ClientStep Clocks Costs Delay Effect FaultStep LogNormal Machine
    NetworkSettings Nodes Observer Settings Step Transport World replay scripted timed);
exists!(splitbrain::simulation::Cause: Boot Message Request Synced Timer);
exists!(splitbrain::simulation::Delay: LogNormal Uniform);
exists!(splitbrain::simulation::Effect: Append CancelTimer Claim Propose Reply Rewrite Send SetTimer Sync);
exists!(splitbrain::simulation::Transport: Datagram Stream);
exists!(splitbrain::simulation::replay: Departure Digest Fold Recording departure hash_of stable_hash text_hash);
exists!(splitbrain::simulation::scripted: run);
exists!(splitbrain::simulation::timed: MOST_PENDING Stopped run);
exists!(splitbrain::simulation::timed::Stopped: AtLimit InTime Quiet);
exists!(splitbrain::testing: Case Catalogue Catch Course Entry Extras Failure Fuzz Nemesis Problems Ran Scenario Search
    Shrunk Stage Task fuzz hunt read shrink write);
exists!(splitbrain::testing::Search: Guided Uniform);

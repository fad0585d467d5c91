//! The public paths that commit 6966a68e added.

exists!(checkers: shrink);
exists!(checkers::client: Backoff Reconnect);
exists!(checkers::linearizable: check_told_while);
exists!(checkers::liveness: live);
exists!(checkers::model: ClientsOf HistoryVerdict Specification TimedViolation);
exists!(checkers::model::Judged: ByLoad);
exists!(checkers::serializable: Demand judge_with);
exists!(checkers::serializable::Name: ForkedList FutureRead OwnWriteMissing);
exists!(checkers::serializable::anomaly::Name: ForkedList FutureRead OwnWriteMissing);
exists!(checkers::shrink: shrink);
exists!(histories: Figure);
exists!(histories::Level: Eventual ReadUncommitted);
exists!(histories::Model: Broadcast Echo GCounter GSet Kafka PnCounter UniqueIds VersionedRegister);
exists!(histories::read: Test decode_while etcd_report_while history_while);
exists!(live::lessons: all);
exists!(programs: Consistency NAME Options Topology Workload allow catalogue is_allowed is_building is_stuck
    needs_permission note seal);
exists!(programs::Consistency: ReadCommitted ReadUncommitted Serializable SnapshotIsolation StrictSerializable
    StrongSessionSerializable);
exists!(programs::Topology: Grid Line Total Tree Tree2 Tree3 Tree4);
exists!(programs::Workload: Broadcast Echo GCounter GSet Kafka LinKv PnCounter TxnListAppend TxnRwRegister UniqueIds);
exists!(protocols: AddedConfig AddedOptions Additions External Measured Product RunOutput Setup coordination family
    first_complaint gossip kinds leaderless lock_measures membership message_kinds per_machine planted test_unmasking
    vector_clock with_defaults);
exists!(protocols::catalogue: AddedConfig AddedOptions Additions LIKE Product);
exists!(protocols::coordination: all bugs checks clients database etcd lease lock_servers locks recipes resources
    services tree_bugs zookeeper);
exists!(protocols::coordination::bugs: Bug Bugs);
exists!(protocols::coordination::bugs::Bug: CompactionDropsDeletion EntersWhenFree ExpireIgnoresRenewal LeaseNotWatched
    LockOverwrites ResumesWithoutReading TokenInMemory TokenNotChecked TokenPerConnection UnlocksForOthers
    WatchSkipsRevision WatchSplitsTransaction);
exists!(protocols::coordination::checks: events queue session_order watches);
exists!(protocols::coordination::checks::events: Events);
exists!(protocols::coordination::checks::queue: Queue);
exists!(protocols::coordination::checks::session_order: SessionOrder);
exists!(protocols::coordination::checks::watches: Watches);
exists!(protocols::coordination::clients: copies editor keeper_clients lock queue_lock watcher);
exists!(protocols::coordination::clients::copies: Copier);
exists!(protocols::coordination::clients::editor: Editor);
exists!(protocols::coordination::clients::keeper_clients: Load Participant Recipe);
exists!(protocols::coordination::clients::keeper_clients::Participant: Database Editor Worker);
exists!(protocols::coordination::clients::keeper_clients::Recipe: Lock Nodes);
exists!(protocols::coordination::clients::lock: DRIFT LOCK Load Participant Recipe Worker);
exists!(protocols::coordination::clients::lock::Participant: Copier Database Elector Worker);
exists!(protocols::coordination::clients::lock::Recipe: Copies Kubernetes Lock);
exists!(protocols::coordination::clients::queue_lock: Worker place);
exists!(protocols::coordination::clients::watcher: LISTEN News Watcher);
exists!(protocols::coordination::clients::watcher::News: Changes Compacted);
exists!(protocols::coordination::database: Database Record Timer bugs config rows workload);
exists!(protocols::coordination::database::Record: Commit Start);
exists!(protocols::coordination::database::Timer: Continue Detect);
exists!(protocols::coordination::database::bugs: Bug Bugs);
exists!(protocols::coordination::database::bugs::Bug: NoIntentionLocks OrderingUpgrades UnlocksEarly UpgradeDoesNotWait
    ValidatesWritesOnly VictimKeepsLocks WholeCycleAborted);
exists!(protocols::coordination::database::config: Config Deadlocks Granularity);
exists!(protocols::coordination::database::config::Deadlocks: Detection Ignore Ordering Timeout WaitDie WoundWait);
exists!(protocols::coordination::database::config::Granularity: Database Page Row Table);
exists!(protocols::coordination::database::rows: PAGE ReadValues Rows Seen Statement TABLE Values);
exists!(protocols::coordination::database::rows::Statement: Read Scan Update);
exists!(protocols::coordination::database::workload: Load Transactions);
exists!(protocols::coordination::etcd: EtcdOp EtcdReply EtcdService bugs checks client copies elector load lock service
    store);
exists!(protocols::coordination::etcd::EtcdOp: Pay Store);
exists!(protocols::coordination::etcd::EtcdReply: Paid Store);
exists!(protocols::coordination::etcd::bugs: Bug Bugs);
exists!(protocols::coordination::etcd::bugs::Bug: CompactionDropsDeletion EntersWhenFree ExpireIgnoresRenewal
    LeaseNotWatched LockOverwrites ResumesWithoutReading TokenInMemory TokenNotChecked TokenPerConnection
    UnlocksForOthers WatchSkipsRevision WatchSplitsTransaction);
exists!(protocols::coordination::etcd::checks: Watches);
exists!(protocols::coordination::etcd::client: Participant);
exists!(protocols::coordination::etcd::client::Participant: Copier Database Elector Worker);
exists!(protocols::coordination::etcd::copies: Copier);
exists!(protocols::coordination::etcd::elector: Elector);
exists!(protocols::coordination::etcd::load: Load Recipe);
exists!(protocols::coordination::etcd::load::Recipe: Copies Kubernetes Lock);
exists!(protocols::coordination::etcd::lock: Worker);
exists!(protocols::coordination::etcd::service: EtcdOp EtcdReply EtcdService);
exists!(protocols::coordination::etcd::service::EtcdOp: Pay Store);
exists!(protocols::coordination::etcd::service::EtcdReply: Paid Store);
exists!(protocols::coordination::etcd::store: Change Compare Edit Entry Keys Store StoreError StoreOp StoreReply
    StoreResult);
exists!(protocols::coordination::etcd::store::Compare: Changed Created);
exists!(protocols::coordination::etcd::store::Edit: Delete Put);
exists!(protocols::coordination::etcd::store::Keys: One Prefix);
exists!(protocols::coordination::etcd::store::StoreError: DuplicateKey EmptyKey LeaseNotFound);
exists!(protocols::coordination::etcd::store::StoreOp: Compact Expire Grant KeepAlive Range Revoke Txn Watch);
exists!(protocols::coordination::etcd::store::StoreResult: Changes Compacted Done Found Future Lease Refused Txn
    WasAlive);
exists!(protocols::coordination::lease: Config Fencing Message Node SwitchOptions Timer bugs);
exists!(protocols::coordination::lease::Fencing: None Stonith Token);
exists!(protocols::coordination::lease::Message: Acquire Confirmed Granted Order PowerCut PowerOff Write);
exists!(protocols::coordination::lease::Node: Candidate Grantor Switch);
exists!(protocols::coordination::lease::Timer: Ask Lapse Switch Work);
exists!(protocols::coordination::lease::bugs: Bug Bugs);
exists!(protocols::coordination::lease::bugs::Bug: AbsoluteDeadline AsksOnce ExpiryFromAck GrantorForgets NoDriftMargin
    SwitchConfirmsEarly TakeoverUnconfirmed TokenNotStored);
exists!(protocols::coordination::lock_servers: Consensus Kind Lock LockService Op Reply bugs key lease redis redlock
    worker);
exists!(protocols::coordination::lock_servers::Op: Lock Pay);
exists!(protocols::coordination::lock_servers::Reply: No Paid Yes);
exists!(protocols::coordination::lock_servers::bugs: Bug Bugs);
exists!(protocols::coordination::lock_servers::bugs::Bug: DriftIgnored ExtendsOnMinority ForgetsOnRestart HalfIsEnough
    TimeFromAnswer UnlocksForOthers);
exists!(protocols::coordination::lock_servers::key: Command Key KeyOptions Owner Reply TimedKey);
exists!(protocols::coordination::lock_servers::key::Command: Delete Expire Extend Release Take);
exists!(protocols::coordination::lock_servers::key::Reply: No Paid Yes);
exists!(protocols::coordination::lock_servers::lease: Config Fencing Message Node SwitchOptions Timer bugs);
exists!(protocols::coordination::lock_servers::lease::Fencing: None Stonith Token);
exists!(protocols::coordination::lock_servers::lease::Message: Acquire Confirmed Granted Order PowerCut PowerOff Write);
exists!(protocols::coordination::lock_servers::lease::Node: Candidate Grantor Switch);
exists!(protocols::coordination::lock_servers::lease::Timer: Ask Lapse Switch Work);
exists!(protocols::coordination::lock_servers::lease::bugs: Bug Bugs);
exists!(protocols::coordination::lock_servers::lease::bugs::Bug: AbsoluteDeadline AsksOnce ExpiryFromAck GrantorForgets
    NoDriftMargin SwitchConfirmsEarly TakeoverUnconfirmed TokenNotStored);
exists!(protocols::coordination::lock_servers::redis: Config Message Packet Primary Redis View);
exists!(protocols::coordination::lock_servers::redis::Message: IsDown Packet Promote Replicate Vote);
exists!(protocols::coordination::lock_servers::redis::Packet: Ack Data Hello Info IsDown Opinion Ping Pong ReplicaOf
    Reset Status);
exists!(protocols::coordination::lock_servers::redlock: Config Independent Instance);
exists!(protocols::coordination::lock_servers::worker: Load Participant Worker);
exists!(protocols::coordination::lock_servers::worker::Participant: Database Worker);
exists!(protocols::coordination::locks: Consensus Kind Lock LockService Op Reply bugs key lease redis redlock worker);
exists!(protocols::coordination::locks::Op: Lock Pay);
exists!(protocols::coordination::locks::Reply: No Paid Yes);
exists!(protocols::coordination::locks::bugs: Bug Bugs);
exists!(protocols::coordination::locks::bugs::Bug: DriftIgnored ExtendsOnMinority ForgetsOnRestart HalfIsEnough
    TimeFromAnswer UnlocksForOthers);
exists!(protocols::coordination::locks::key: Command Key KeyOptions Owner Reply TimedKey);
exists!(protocols::coordination::locks::key::Command: Delete Expire Extend Release Take);
exists!(protocols::coordination::locks::key::Reply: No Paid Yes);
exists!(protocols::coordination::locks::lease: Config Fencing Message Node SwitchOptions Timer bugs);
exists!(protocols::coordination::locks::lease::Fencing: None Stonith Token);
exists!(protocols::coordination::locks::lease::Message: Acquire Confirmed Granted Order PowerCut PowerOff Write);
exists!(protocols::coordination::locks::lease::Node: Candidate Grantor Switch);
exists!(protocols::coordination::locks::lease::Timer: Ask Lapse Switch Work);
exists!(protocols::coordination::locks::lease::bugs: Bug Bugs);
exists!(protocols::coordination::locks::lease::bugs::Bug: AbsoluteDeadline AsksOnce ExpiryFromAck GrantorForgets
    NoDriftMargin SwitchConfirmsEarly TakeoverUnconfirmed TokenNotStored);
exists!(protocols::coordination::locks::redis: Config Message Packet Primary Redis View);
exists!(protocols::coordination::locks::redis::Message: IsDown Packet Promote Replicate Vote);
exists!(protocols::coordination::locks::redis::Packet: Ack Data Hello Info IsDown Opinion Ping Pong ReplicaOf Reset
    Status);
exists!(protocols::coordination::locks::redlock: Config Independent Instance);
exists!(protocols::coordination::locks::worker: Load Participant Worker);
exists!(protocols::coordination::locks::worker::Participant: Database Worker);
exists!(protocols::coordination::recipes: Op Recipes Reply bugs client coordinator load note);
exists!(protocols::coordination::recipes::Op: Call Note Pay Task Watch);
exists!(protocols::coordination::recipes::Reply: Call Paid Task);
exists!(protocols::coordination::recipes::bugs: Bug Bugs);
exists!(protocols::coordination::recipes::bugs::Bug: CountWithoutCompare CreateRetriedBlindly EntersWithoutCheck
    GetThenDelete InnerUnlockReleases LatePermitUsed LeavesWhenWoken NotValidated OwnKeyNotChecked
    PermitsCountedUnlocked PersistentEntry PublishOverwrites PutRetriedBlindly ReaderChecksNeighbour ReentryQueuesAgain
    RemovesBeforeWork RollbackIgnored RoundsShareFolder SettingsOneByOne SortsByName SuspensionIgnored TakesWithoutClaim
    TasksWithoutToken TokenNotStored WatchesHolder);
exists!(protocols::coordination::recipes::client: Participant);
exists!(protocols::coordination::recipes::coordinator: Call CallResult Coordinator Edit Entry Outcome Until Watch);
exists!(protocols::coordination::recipes::coordinator::Call: Close Edit Expire Get List Open Renew);
exists!(protocols::coordination::recipes::coordinator::CallResult: Cancelled Changed Conflict Done Expired Found
    Opened);
exists!(protocols::coordination::recipes::coordinator::Edit: Check Create Delete Ephemeral Put);
exists!(protocols::coordination::recipes::coordinator::Outcome: Cancelled Changed Conflict Done Expired Found Opened);
exists!(protocols::coordination::recipes::coordinator::Until: Changed Children Created);
exists!(protocols::coordination::recipes::load: Discovery Load Recipe Registration Updates);
exists!(protocols::coordination::recipes::load::Discovery: ClientSide ServerSide);
exists!(protocols::coordination::recipes::load::Recipe: Barrier Config Election Group Lock Orders Queue RateLimit
    ReentrantLock Registry Semaphore SharedLock);
exists!(protocols::coordination::recipes::load::Registration: Itself Sidecar ThirdParty);
exists!(protocols::coordination::recipes::load::Updates: Hybrid Pull Push);
exists!(protocols::coordination::recipes::note: Note);
exists!(protocols::coordination::recipes::note::Note: Admits Arrives Call Called Delivers Departs Finishes Healthy
    LosesSession Probe Processes Releases Served Shares Starts Throttles Uses Wakes);
exists!(protocols::coordination::resources: LOCK payments tasks);
exists!(protocols::coordination::resources::payments: Database Paid Pay PaymentOps Payments Till);
exists!(protocols::coordination::resources::payments::Paid: Made Refused);
exists!(protocols::coordination::resources::tasks: Task Tasks);
exists!(protocols::coordination::services: keeper site store tree);
exists!(protocols::coordination::services::keeper: Keeper KeeperOp KeeperReply);
exists!(protocols::coordination::services::keeper::KeeperOp: Pay Tree);
exists!(protocols::coordination::services::keeper::KeeperReply: Paid Tree);
exists!(protocols::coordination::services::site: Site SiteOp SiteReply);
exists!(protocols::coordination::services::site::SiteOp: Pay Store);
exists!(protocols::coordination::services::site::SiteReply: Paid Store);
exists!(protocols::coordination::services::store: Change Compare Edit Entry Keys Outcome Store StoreError StoreOp
    StoreReply StoreResult);
exists!(protocols::coordination::services::store::Compare: Changed Created);
exists!(protocols::coordination::services::store::Edit: Delete Put);
exists!(protocols::coordination::services::store::Keys: One Prefix);
exists!(protocols::coordination::services::store::Outcome: Changes Compacted Done Found Future Lease Refused Txn
    WasAlive);
exists!(protocols::coordination::services::store::StoreError: DuplicateKey EmptyKey LeaseNotFound);
exists!(protocols::coordination::services::store::StoreOp: Compact Expire Grant KeepAlive Range Revoke Txn Watch);
exists!(protocols::coordination::services::store::StoreResult: Changes Compacted Done Found Future Lease Refused Txn
    WasAlive);
exists!(protocols::coordination::services::tree: Ask Change Edit Event Node Outcome Refusal Tree TreeOp TreeReply
    TreeResult);
exists!(protocols::coordination::services::tree::Ask: Children Close Edit Get Ping);
exists!(protocols::coordination::services::tree::Change: Children Creation Node);
exists!(protocols::coordination::services::tree::Edit: Check Create Delete Set);
exists!(protocols::coordination::services::tree::Event: Changed ChildrenChanged Created Deleted);
exists!(protocols::coordination::services::tree::Outcome: Children Connected Done Edited Event Node Refused
    SessionExpired);
exists!(protocols::coordination::services::tree::Refusal: BadPath BadVersion EphemeralParent NoNode NodeExists
    NotEmpty);
exists!(protocols::coordination::services::tree::TreeOp: Ask Connect Expire Read Watch);
exists!(protocols::coordination::services::tree::TreeResult: Children Connected Done Edited Event Node Refused
    SessionExpired);
exists!(protocols::coordination::tree_bugs: Bug Bugs);
exists!(protocols::coordination::tree_bugs::Bug: AdoptsOldNode ChildrenNotSorted CreateRetriedBlindly EntersWithoutCheck
    EphemeralsSurvive ExpiresActiveSession MultiPartial ReadsDoNotRenew ReadsOldState ReleaseNotRepeated SortsWholeNames
    SuspensionIgnored VersionNotChecked WatchFiresEarly WatchesHolder);
exists!(protocols::coordination::zookeeper: ZooKeeperOp ZooKeeperReply ZooKeeperService bugs checks client editor load
    lock service tree);
exists!(protocols::coordination::zookeeper::ZooKeeperOp: Pay Tree);
exists!(protocols::coordination::zookeeper::ZooKeeperReply: Paid Tree);
exists!(protocols::coordination::zookeeper::bugs: Bug Bugs);
exists!(protocols::coordination::zookeeper::bugs::Bug: AdoptsOldNode ChildrenNotSorted CreateRetriedBlindly
    EntersWithoutCheck EphemeralsSurvive ExpiresActiveSession MultiPartial ReadsDoNotRenew ReadsOldState
    ReleaseNotRepeated SortsWholeNames SuspensionIgnored VersionNotChecked WatchFiresEarly WatchesHolder);
exists!(protocols::coordination::zookeeper::checks: events queue session_order);
exists!(protocols::coordination::zookeeper::checks::events: Events);
exists!(protocols::coordination::zookeeper::checks::queue: Queue);
exists!(protocols::coordination::zookeeper::checks::session_order: SessionOrder);
exists!(protocols::coordination::zookeeper::client: Participant);
exists!(protocols::coordination::zookeeper::client::Participant: Database Editor Worker);
exists!(protocols::coordination::zookeeper::editor: Editor);
exists!(protocols::coordination::zookeeper::load: Load Recipe);
exists!(protocols::coordination::zookeeper::load::Recipe: Lock Nodes);
exists!(protocols::coordination::zookeeper::lock: Worker place);
exists!(protocols::coordination::zookeeper::service: ZooKeeperOp ZooKeeperReply ZooKeeperService);
exists!(protocols::coordination::zookeeper::service::ZooKeeperOp: Pay Tree);
exists!(protocols::coordination::zookeeper::service::ZooKeeperReply: Paid Tree);
exists!(protocols::coordination::zookeeper::tree: Ask Change Edit Event Node Refusal Tree TreeOp TreeReply TreeResult);
exists!(protocols::coordination::zookeeper::tree::Ask: Children Close Edit Get Ping);
exists!(protocols::coordination::zookeeper::tree::Change: Children Creation Node);
exists!(protocols::coordination::zookeeper::tree::Edit: Check Create Delete Set);
exists!(protocols::coordination::zookeeper::tree::Event: Changed ChildrenChanged Created Deleted);
exists!(protocols::coordination::zookeeper::tree::Refusal: BadPath BadVersion EphemeralParent NoNode NodeExists
    NotEmpty);
exists!(protocols::coordination::zookeeper::tree::TreeOp: Ask Connect Expire Read Watch);
exists!(protocols::coordination::zookeeper::tree::TreeResult: Children Connected Done Edited Event Node Refused
    SessionExpired);
exists!(protocols::front: Deadline FIRST_RENEWAL Renewals RequireLeader SessionRules Timely Watches WatchesAndTimeouts);
exists!(protocols::front::Deadline: FromAnswer FromRequest TwoThirds);
exists!(protocols::front::Renewals: Connected Leader Log);
exists!(protocols::front::Watches: Move Stay);
exists!(protocols::gossip: all crdt database epidemic node);
exists!(protocols::gossip::crdt: Bug Bugs CrdtOptions Objects);
exists!(protocols::gossip::crdt::Bug: AddKeepsOldTag CounterOverwritten CounterSharesSum IndexCountsTombstones
    ListOrderedByArrival RemovedComesBack SiblingsDropped);
exists!(protocols::gossip::database: Bug Bugs Entries GossipOptions);
exists!(protocols::gossip::database::Bug: AckBeforeSync CertificateDroppedEarly CounterNotReset DeleteWithoutCertificate
    DigestIgnoresVersions KnownAtOnce LastArrivalWins NoAntiEntropy SamePeer StampedOnArrival);
exists!(protocols::gossip::epidemic: EpidemicOptions News);
exists!(protocols::gossip::node: Exchange Gossip LosesInterest Message Record Replica Round Rules RumourOptions Site);
exists!(protocols::gossip::node::Exchange: Off Pull Push PushPull);
exists!(protocols::gossip::node::LosesInterest: Coin Counter);
exists!(protocols::gossip::node::Message: AnyRumours Digest Known Mail Needed Repair Rumour Stored);
exists!(protocols::gossip::node::Record: Learned Own);
exists!(protocols::kinds: position);
exists!(protocols::leaderless: all);
exists!(protocols::lease: length let_down);
exists!(protocols::membership: all consul swim);
exists!(protocols::membership::consul: Agent Config agent api bugs catalog clients config invariants layout rules);
exists!(protocols::membership::consul::agent: Agent message);
exists!(protocols::membership::consul::agent::message: Message Pool Rpc Timer);
exists!(protocols::membership::consul::agent::message::Message: Answer FetchRules Listed Raft Rpc Rules Swim);
exists!(protocols::membership::consul::agent::message::Pool: Lan Wan);
exists!(protocols::membership::consul::agent::message::Rpc: Call Report);
exists!(protocols::membership::consul::agent::message::Timer: Check Hold Raft Reconcile Report Swim);
exists!(protocols::membership::consul::api: Asker Behavior Call Direct Entry Index Key Op Query Registry Reply ServiceId
    Services SessionId Terms Update Write unnumbered);
exists!(protocols::membership::consul::api::Asker: Application Check);
exists!(protocols::membership::consul::api::Behavior: Delete Release);
exists!(protocols::membership::consul::api::Call: Acquire Close Create Destroy Get Lookup LookupIn Open Release Renew
    SetRule Watch Write);
exists!(protocols::membership::consul::api::Direct: Hello Pass Query Register Serve Write);
exists!(protocols::membership::consul::api::Op: Call Direct Update);
exists!(protocols::membership::consul::api::Query: Key Service);
exists!(protocols::membership::consul::api::Reply: Acquired Busy Check Denied Done Entry Instances NoPath NoSession
    Options Rejected Row Served Service Session);
exists!(protocols::membership::consul::api::Update: CopyRules EndDelay Expire Instances NodeAlive NodeFailed Services);
exists!(protocols::membership::consul::api::Write: Acquire Cas Delete DeleteCas Put Release);
exists!(protocols::membership::consul::bugs: Bug Bugs);
exists!(protocols::membership::consul::bugs::Bug: AnswersForOtherDatacenter CasIgnoresIndex DeleteKeepsIndex
    ForwardsWithOwnToken GossipWaitsForDisk HolderNeverStops LockDelaySkipped LockIndexReset LockOutlivesSession
    LookupIgnoresNode LookupIgnoresService NodeStaysFailed QueryMissesChange ReadAllowsWrite ReportsOnce RulesCopiedOnce
    SecondaryDropsCalls SequencerNotChecked SessionIgnoresCheck SessionKeepsKeys SyntheticSkipsDatabase
    TimeoutKeepsStatus TtlNotReset);
exists!(protocols::membership::consul::catalog: Catalog);
exists!(protocols::membership::consul::clients: Load Participant);
exists!(protocols::membership::consul::config: Check Config DRIFT Reads RuleChange SessionChecks);
exists!(protocols::membership::consul::config::Check: Active Passive Synthetic);
exists!(protocols::membership::consul::config::Reads: Consistent Default Stale);
exists!(protocols::membership::consul::config::SessionChecks: Node None Service);
exists!(protocols::membership::consul::invariants: Answers Background Health Holders Sessions);
exists!(protocols::membership::consul::layout: Dc Layout host);
exists!(protocols::membership::consul::rules: Access Resource Rules Token);
exists!(protocols::membership::consul::rules::Access: Deny Read Write);
exists!(protocols::membership::consul::rules::Resource: Key Service Session);
exists!(protocols::membership::consul::rules::Token: Management Of);
exists!(protocols::membership::swim: Churn Config Mechanisms Swim bugs churn config invariants mechanisms message);
exists!(protocols::membership::swim::bugs: Bug Bugs);
exists!(protocols::membership::swim::bugs::Bug: AckNotRecorded AliveOverridesEqual DeadKeepsIncarnation DeadListedAsLeft
    DeadNeverContacted JoinsOnce LeavesSilently LeftCopiedAsSuspect LeftNeverReturns NoGossipRounds NoIndirectProbe
    NoTcpPing OthersRaiseIncarnation RefuteNotGreater RelayAlwaysAcks RestartIgnoresPast ShuffleEachPeriod SuspectIsDead
    SuspicionSurvivesRejoin TcpAnswerIgnored TimeoutIsPeriod);
exists!(protocols::membership::swim::churn: Change Churn Names);
exists!(protocols::membership::swim::config: Config Targets);
exists!(protocols::membership::swim::config::Targets: Random RoundRobin);
exists!(protocols::membership::swim::invariants: Detection Member Probes Roster Updates);
exists!(protocols::membership::swim::mechanisms: Confirmations Mechanisms Stretches);
exists!(protocols::membership::swim::mechanisms::Confirmations: BySuspicion Three);
exists!(protocols::membership::swim::mechanisms::Stretches: Deadline PeriodAndTimeout);
exists!(protocols::membership::swim::message: Belief Body Message Probe Segment Status Timer Update);
exists!(protocols::membership::swim::message::Body: Ack Gossip Nack Ping PingReq PushPull PushPullReply Tcp);
exists!(protocols::membership::swim::message::Segment: Ack Ping Syn SynAck);
exists!(protocols::membership::swim::message::Status: Alive Dead Left Suspect);
exists!(protocols::membership::swim::message::Timer: Change Gossip Join Period Ping PushPull Relay Resend Stop
    Suspicion);
exists!(protocols::per_machine: PerMachine);
exists!(protocols::planted: majority_or_half planted_bugs plants serialize_mask unknown_bug);
exists!(protocols::promise: table);
exists!(protocols::promise::table: assert_says);
exists!(protocols::protocol: External Setup election_roles);
exists!(protocols::raft: lessor);
exists!(protocols::raft::lessor: Lessor);
exists!(protocols::raft::message: AppendResult);
exists!(protocols::raft::message::AppendResult: Conflict Matched OldTerm);
exists!(protocols::run: DETERMINISTIC RunOutput Simulate run_into);
exists!(protocols::saga: SagaEnding);
exists!(protocols::saga::SagaEnding: Completed Rejected);
exists!(protocols::vector_clock: Dot VectorClock);
exists!(protocols::zab: added);
exists!(protocols::zab::added: ADDITIONS SessionTracker Timing WITH_SESSIONS);
exists!(protocols::zab::config::Reads: LeaderSync);
exists!(protocols::zab::message::Packet: Touch);
exists!(reports: verdict);
exists!(reports::steps: Logged log);
exists!(reports::text: unlike_product warnings);
exists!(reports::verdict: caveats);
exists!(reports::words: fill);
exists!(results: CompactSort own_measure utf16);
exists!(results::compared: median own_measures);
exists!(results::compared::median: FEWEST between);
exists!(results::fault: PlannedFault);
exists!(results::id: first_node name_nodes_from);
exists!(results::json::check: Figure);
exists!(results::json::compared: Declared Gap Phrase Ranking Standing State);
exists!(results::json::compared::State: Broken Failed Missed NotJudged Passed Unknown Unserved);
exists!(results::measure: Better Headline OwnMeasure with_own);
exists!(results::measure::Better: Less More);
exists!(results::measure::Headline: Cost Harm TradeOff);
exists!(results::outcome: Evidence SettingWarning);
exists!(results::summary: OpenWaits ProductSummary SeedViolation WarningSummary);
exists!(results::trace: Highlight Row Status StatusChange);
exists!(results::trace::TraceCause: Killed);
exists!(results::trace::TraceEffect: File Log);
exists!(results::utf16: decode);
exists!(scenarios: near);
exists!(scenarios::campaign: Division run_divided);
exists!(scenarios::campaign::Division: Ranges Seeds);
exists!(scenarios::campaign::corpus: CorpusEntry);
exists!(scenarios::format: Keys);
exists!(scenarios::library: family_scenario have_same_service);
exists!(scenarios::near: did_you_mean is_same);
exists!(scenarios::run: Runner);
exists!(sim_core: Added CompactSort Evidence Highlight SettingWarning Status VecMap VecSet added environment files
    foreign id own_measure sorted);
exists!(sim_core::Cause: Killed);
exists!(sim_core::Effect: Foreign);
exists!(sim_core::added: Added Value);
exists!(sim_core::compared: median own_measures);
exists!(sim_core::compared::median: FEWEST between);
exists!(sim_core::context::Effect: Foreign);
exists!(sim_core::drive::scripted: Configure run_with);
exists!(sim_core::drive::timed: most_pending);
exists!(sim_core::environment: Backlog Environment);
exists!(sim_core::fault: PlannedFault);
exists!(sim_core::files: Change FileId FileSystem LARGEST_FILE Result);
exists!(sim_core::files::Change: Create Lost Remove Rename Resize Sync Write);
exists!(sim_core::foreign: Aborted Delays Foreign ForeignEffect Hooks NO_TWINS Shared is_foreign);
exists!(sim_core::foreign::ForeignEffect: Abort File Log);
exists!(sim_core::id: NodeId RequestId first_node name_nodes_from);
exists!(sim_core::measure: Better Headline Histogram OwnMeasure with_own);
exists!(sim_core::measure::Better: Less More);
exists!(sim_core::measure::Headline: Cost Harm TradeOff);
exists!(sim_core::observe: ClientState);
exists!(sim_core::observe::Cause: Killed);
exists!(sim_core::outcome: Evidence SettingWarning);
exists!(sim_core::service: CONNECTION Connections);
exists!(sim_core::settings: ByKind MAX_KINDS MAX_PARTS MAX_PERCENTILES Mixture Pareto Percentiles);
exists!(sim_core::settings::Delay: ByKind Exponential Mixture Pareto Percentiles);
exists!(sim_core::sorted: Entry Iter IterMut Keys Values ValuesMut VecMap VecSet);
exists!(sim_core::summary: OpenWaits ProductSummary SeedViolation WarningSummary);
exists!(sim_core::trace: Highlight Row Status StatusChange);
exists!(sim_core::trace::TraceCause: Killed);
exists!(sim_core::trace::TraceEffect: File Log);
exists!(sim_core::world::Event: FileSynced);
exists!(splitbrain::catalogue: AddedConfig AddedOptions Additions LIKE Product);
exists!(splitbrain::checks: Better Evidence Headline Highlight OwnMeasure SettingWarning Setup own_measure);
exists!(splitbrain::checks::Better: Less More);
exists!(splitbrain::checks::Cause: Killed);
exists!(splitbrain::checks::Effect: Foreign);
exists!(splitbrain::checks::Headline: Cost Harm TradeOff);
exists!(splitbrain::checks::linearizable: check_told_while);
exists!(splitbrain::checks::serializable: Demand judge_with);
exists!(splitbrain::checks::serializable::Name: ForkedList FutureRead OwnWriteMissing);
exists!(splitbrain::checks::serializable::anomaly::Name: ForkedList FutureRead OwnWriteMissing);
exists!(splitbrain::coordination: etcd locks zookeeper);
exists!(splitbrain::coordination::bugs::Bug: CompactionDropsDeletion TokenInMemory);
exists!(splitbrain::coordination::clients::lock::Participant: Elector);
exists!(splitbrain::coordination::clients::lock::Recipe: Kubernetes);
exists!(splitbrain::coordination::database::rows: ReadValues);
exists!(splitbrain::coordination::etcd: EtcdOp EtcdReply EtcdService bugs checks client copies elector load lock service
    store);
exists!(splitbrain::coordination::etcd::EtcdOp: Pay Store);
exists!(splitbrain::coordination::etcd::EtcdReply: Paid Store);
exists!(splitbrain::coordination::etcd::bugs: Bug Bugs);
exists!(splitbrain::coordination::etcd::bugs::Bug: CompactionDropsDeletion EntersWhenFree ExpireIgnoresRenewal
    LeaseNotWatched LockOverwrites ResumesWithoutReading TokenInMemory TokenNotChecked TokenPerConnection
    UnlocksForOthers WatchSkipsRevision WatchSplitsTransaction);
exists!(splitbrain::coordination::etcd::checks: Watches);
exists!(splitbrain::coordination::etcd::client: Participant);
exists!(splitbrain::coordination::etcd::client::Participant: Copier Database Elector Worker);
exists!(splitbrain::coordination::etcd::copies: Copier);
exists!(splitbrain::coordination::etcd::elector: Elector);
exists!(splitbrain::coordination::etcd::load: Load Recipe);
exists!(splitbrain::coordination::etcd::load::Recipe: Copies Kubernetes Lock);
exists!(splitbrain::coordination::etcd::lock: Worker);
exists!(splitbrain::coordination::etcd::service: EtcdOp EtcdReply EtcdService);
exists!(splitbrain::coordination::etcd::service::EtcdOp: Pay Store);
exists!(splitbrain::coordination::etcd::service::EtcdReply: Paid Store);
exists!(splitbrain::coordination::etcd::store: Change Compare Edit Entry Keys Store StoreError StoreOp StoreReply
    StoreResult);
exists!(splitbrain::coordination::etcd::store::Compare: Changed Created);
exists!(splitbrain::coordination::etcd::store::Edit: Delete Put);
exists!(splitbrain::coordination::etcd::store::Keys: One Prefix);
exists!(splitbrain::coordination::etcd::store::StoreError: DuplicateKey EmptyKey LeaseNotFound);
exists!(splitbrain::coordination::etcd::store::StoreOp: Compact Expire Grant KeepAlive Range Revoke Txn Watch);
exists!(splitbrain::coordination::etcd::store::StoreResult: Changes Compacted Done Found Future Lease Refused Txn
    WasAlive);
exists!(splitbrain::coordination::lease: SwitchOptions);
exists!(splitbrain::coordination::lease::Message: Confirmed Order PowerCut);
exists!(splitbrain::coordination::lease::Node: Switch);
exists!(splitbrain::coordination::lease::Timer: Switch);
exists!(splitbrain::coordination::lease::bugs::Bug: SwitchConfirmsEarly TakeoverUnconfirmed);
exists!(splitbrain::coordination::lock_servers: lease);
exists!(splitbrain::coordination::lock_servers::key: KeyOptions Reply);
exists!(splitbrain::coordination::lock_servers::key::Reply: No Paid Yes);
exists!(splitbrain::coordination::lock_servers::lease: Config Fencing Message Node SwitchOptions Timer bugs);
exists!(splitbrain::coordination::lock_servers::lease::Fencing: None Stonith Token);
exists!(splitbrain::coordination::lock_servers::lease::Message: Acquire Confirmed Granted Order PowerCut PowerOff
    Write);
exists!(splitbrain::coordination::lock_servers::lease::Node: Candidate Grantor Switch);
exists!(splitbrain::coordination::lock_servers::lease::Timer: Ask Lapse Switch Work);
exists!(splitbrain::coordination::lock_servers::lease::bugs: Bug Bugs);
exists!(splitbrain::coordination::lock_servers::lease::bugs::Bug: AbsoluteDeadline AsksOnce ExpiryFromAck GrantorForgets
    NoDriftMargin SwitchConfirmsEarly TakeoverUnconfirmed TokenNotStored);
exists!(splitbrain::coordination::lock_servers::redis: Packet);
exists!(splitbrain::coordination::lock_servers::redis::Message: Packet);
exists!(splitbrain::coordination::lock_servers::redis::Packet: Ack Data Hello Info IsDown Opinion Ping Pong ReplicaOf
    Reset Status);
exists!(splitbrain::coordination::locks: Consensus Kind Lock LockService Op Reply bugs key lease redis redlock worker);
exists!(splitbrain::coordination::locks::Op: Lock Pay);
exists!(splitbrain::coordination::locks::Reply: No Paid Yes);
exists!(splitbrain::coordination::locks::bugs: Bug Bugs);
exists!(splitbrain::coordination::locks::bugs::Bug: DriftIgnored ExtendsOnMinority ForgetsOnRestart HalfIsEnough
    TimeFromAnswer UnlocksForOthers);
exists!(splitbrain::coordination::locks::key: Command Key KeyOptions Owner Reply TimedKey);
exists!(splitbrain::coordination::locks::key::Command: Delete Expire Extend Release Take);
exists!(splitbrain::coordination::locks::key::Reply: No Paid Yes);
exists!(splitbrain::coordination::locks::lease: Config Fencing Message Node SwitchOptions Timer bugs);
exists!(splitbrain::coordination::locks::lease::Fencing: None Stonith Token);
exists!(splitbrain::coordination::locks::lease::Message: Acquire Confirmed Granted Order PowerCut PowerOff Write);
exists!(splitbrain::coordination::locks::lease::Node: Candidate Grantor Switch);
exists!(splitbrain::coordination::locks::lease::Timer: Ask Lapse Switch Work);
exists!(splitbrain::coordination::locks::lease::bugs: Bug Bugs);
exists!(splitbrain::coordination::locks::lease::bugs::Bug: AbsoluteDeadline AsksOnce ExpiryFromAck GrantorForgets
    NoDriftMargin SwitchConfirmsEarly TakeoverUnconfirmed TokenNotStored);
exists!(splitbrain::coordination::locks::redis: Config Message Packet Primary Redis View);
exists!(splitbrain::coordination::locks::redis::Message: IsDown Packet Promote Replicate Vote);
exists!(splitbrain::coordination::locks::redis::Packet: Ack Data Hello Info IsDown Opinion Ping Pong ReplicaOf Reset
    Status);
exists!(splitbrain::coordination::locks::redlock: Config Independent Instance);
exists!(splitbrain::coordination::locks::worker: Load Participant Worker);
exists!(splitbrain::coordination::locks::worker::Participant: Database Worker);
exists!(splitbrain::coordination::recipes::coordinator: CallResult);
exists!(splitbrain::coordination::recipes::coordinator::CallResult: Cancelled Changed Conflict Done Expired Found
    Opened);
exists!(splitbrain::coordination::resources: LOCK);
exists!(splitbrain::coordination::resources::payments: PaymentOps);
exists!(splitbrain::coordination::services::store: StoreError StoreResult);
exists!(splitbrain::coordination::services::store::Outcome: Refused);
exists!(splitbrain::coordination::services::store::StoreError: DuplicateKey EmptyKey LeaseNotFound);
exists!(splitbrain::coordination::services::store::StoreResult: Changes Compacted Done Found Future Lease Refused Txn
    WasAlive);
exists!(splitbrain::coordination::services::tree: TreeResult);
exists!(splitbrain::coordination::services::tree::TreeResult: Children Connected Done Edited Event Node Refused
    SessionExpired);
exists!(splitbrain::coordination::tree_bugs::Bug: ChildrenNotSorted);
exists!(splitbrain::coordination::zookeeper: ZooKeeperOp ZooKeeperReply ZooKeeperService bugs checks client editor load
    lock service tree);
exists!(splitbrain::coordination::zookeeper::ZooKeeperOp: Pay Tree);
exists!(splitbrain::coordination::zookeeper::ZooKeeperReply: Paid Tree);
exists!(splitbrain::coordination::zookeeper::bugs: Bug Bugs);
exists!(splitbrain::coordination::zookeeper::bugs::Bug: AdoptsOldNode ChildrenNotSorted CreateRetriedBlindly
    EntersWithoutCheck EphemeralsSurvive ExpiresActiveSession MultiPartial ReadsDoNotRenew ReadsOldState
    ReleaseNotRepeated SortsWholeNames SuspensionIgnored VersionNotChecked WatchFiresEarly WatchesHolder);
exists!(splitbrain::coordination::zookeeper::checks: events queue session_order);
exists!(splitbrain::coordination::zookeeper::checks::events: Events);
exists!(splitbrain::coordination::zookeeper::checks::queue: Queue);
exists!(splitbrain::coordination::zookeeper::checks::session_order: SessionOrder);
exists!(splitbrain::coordination::zookeeper::client: Participant);
exists!(splitbrain::coordination::zookeeper::client::Participant: Database Editor Worker);
exists!(splitbrain::coordination::zookeeper::editor: Editor);
exists!(splitbrain::coordination::zookeeper::load: Load Recipe);
exists!(splitbrain::coordination::zookeeper::load::Recipe: Lock Nodes);
exists!(splitbrain::coordination::zookeeper::lock: Worker place);
exists!(splitbrain::coordination::zookeeper::service: ZooKeeperOp ZooKeeperReply ZooKeeperService);
exists!(splitbrain::coordination::zookeeper::service::ZooKeeperOp: Pay Tree);
exists!(splitbrain::coordination::zookeeper::service::ZooKeeperReply: Paid Tree);
exists!(splitbrain::coordination::zookeeper::tree: Ask Change Edit Event Node Refusal Tree TreeOp TreeReply TreeResult);
exists!(splitbrain::coordination::zookeeper::tree::Ask: Children Close Edit Get Ping);
exists!(splitbrain::coordination::zookeeper::tree::Change: Children Creation Node);
exists!(splitbrain::coordination::zookeeper::tree::Edit: Check Create Delete Set);
exists!(splitbrain::coordination::zookeeper::tree::Event: Changed ChildrenChanged Created Deleted);
exists!(splitbrain::coordination::zookeeper::tree::Refusal: BadPath BadVersion EphemeralParent NoNode NodeExists
    NotEmpty);
exists!(splitbrain::coordination::zookeeper::tree::TreeOp: Ask Connect Expire Read Watch);
exists!(splitbrain::coordination::zookeeper::tree::TreeResult: Children Connected Done Edited Event Node Refused
    SessionExpired);
exists!(splitbrain::faults: PlannedFault);
exists!(splitbrain::gossip::database::Bug: CounterNotReset KnownAtOnce);
exists!(splitbrain::gossip::node: RumourOptions);
exists!(splitbrain::gossip::node::Message: Needed);
exists!(splitbrain::membership::consul::agent::message::Timer: Hold);
exists!(splitbrain::membership::consul::api: Behavior Entry Index Key Query ServiceId Services Write);
exists!(splitbrain::membership::consul::api::Behavior: Delete Release);
exists!(splitbrain::membership::consul::api::Call: Close Get LookupIn Open Watch Write);
exists!(splitbrain::membership::consul::api::Query: Key Service);
exists!(splitbrain::membership::consul::api::Reply: Entry Rejected Service);
exists!(splitbrain::membership::consul::api::Update: Services);
exists!(splitbrain::membership::consul::api::Write: Acquire Cas Delete DeleteCas Put Release);
exists!(splitbrain::membership::consul::bugs::Bug: CasIgnoresIndex DeleteKeepsIndex GossipWaitsForDisk
    LookupIgnoresService QueryMissesChange SecondaryDropsCalls SessionKeepsKeys);
exists!(splitbrain::membership::consul::invariants: Background);
exists!(splitbrain::membership::swim: Churn Mechanisms churn mechanisms);
exists!(splitbrain::membership::swim::bugs::Bug: DeadListedAsLeft JoinsOnce LeavesSilently LeftCopiedAsSuspect
    LeftNeverReturns NoGossipRounds NoTcpPing TcpAnswerIgnored TimeoutIsPeriod);
exists!(splitbrain::membership::swim::churn: Change Churn Names);
exists!(splitbrain::membership::swim::invariants: Roster);
exists!(splitbrain::membership::swim::mechanisms: Confirmations Mechanisms Stretches);
exists!(splitbrain::membership::swim::mechanisms::Confirmations: BySuspicion Three);
exists!(splitbrain::membership::swim::mechanisms::Stretches: Deadline PeriodAndTimeout);
exists!(splitbrain::membership::swim::message: Segment);
exists!(splitbrain::membership::swim::message::Body: Tcp);
exists!(splitbrain::membership::swim::message::Segment: Ack Ping Syn SynAck);
exists!(splitbrain::membership::swim::message::Status: Left);
exists!(splitbrain::membership::swim::message::Timer: Change Join Resend Stop);
exists!(splitbrain::node::catalogue: AddedConfig AddedOptions Additions LIKE Product);
exists!(splitbrain::node::front: Deadline FIRST_RENEWAL Renewals RequireLeader SessionRules Timely Watches
    WatchesAndTimeouts);
exists!(splitbrain::node::front::Deadline: FromAnswer FromRequest TwoThirds);
exists!(splitbrain::node::front::Renewals: Connected Leader Log);
exists!(splitbrain::node::front::Watches: Move Stay);
exists!(splitbrain::node::lease: length let_down);
exists!(splitbrain::outcomes: SeedViolation);
exists!(splitbrain::outcomes::TraceCause: Killed);
exists!(splitbrain::outcomes::TraceEffect: File Log);
exists!(splitbrain::recorded: Figure);
exists!(splitbrain::recorded::Level: Eventual ReadUncommitted);
exists!(splitbrain::recorded::Model: Broadcast Echo GCounter GSet Kafka PnCounter UniqueIds VersionedRegister);
exists!(splitbrain::recorded::read: Test decode_while etcd_report_while history_while);
exists!(splitbrain::service: ClientAct ClientCheck ClientsOf MEMBERS Parley Sends ServicePromise Specification);
exists!(splitbrain::service::Judged: ByLoad);
exists!(splitbrain::service::Sends: Anywhere To ToLeader);
exists!(splitbrain::simulation::Cause: Killed);
exists!(splitbrain::simulation::Delay: ByKind Exponential Mixture Pareto Percentiles);
exists!(splitbrain::simulation::Effect: Foreign);
exists!(splitbrain::simulation::scripted: Configure run_with);
exists!(splitbrain::simulation::timed: most_pending);
exists!(splitbrain::testing: RunOutput Runner);
exists!(wasi_host: Clocks End Engine Input Instance MOST_MEMORY MOST_OUTPUT MOST_WORK Module Turn);
exists!(wasi_host::End: Crashed Exited NeverWaits OutOfMemory TooMuchOutput);
exists!(wasi_host::Engine: Wasmi);
exists!(wasi_host::Input: Line Synced Time);

//! The folders of the library, grouped by the question that they answer. The build script reads this list, too.

/// Folders of scenarios that belong together.
#[derive(Clone, Copy, Debug)]
pub struct Topic {
    /// What the scenarios are about.
    pub question: &'static str,
    /// The folders. The list also has the name of each optional protocol.
    pub folders: &'static [&'static str],
    /// The feature that they need, if it is off by default, and whether this build has it.
    feature: Option<(&'static str, bool)>,
}

impl Topic {
    /// The feature that this build would need for these scenarios. None if it has them.
    pub fn missing_feature(&self) -> Option<&'static str> {
        self.feature.filter(|(_, is_built)| !is_built).map(|(name, _)| name)
    }
}

/// The topic of a folder, or of a scenario in it.
pub fn topic(name: &str) -> Option<&'static Topic> {
    let folder = name.split('/').next()?;
    TOPICS.iter().find(|topic| topic.folders.contains(&folder))
}

macro_rules! topics {
    ($($question:literal $($feature:literal)? : $($folder:literal)+;)+) => {
        /// All topics, in the order in which a newcomer may read them.
        pub const TOPICS: &[Topic] =
            &[$(Topic { question: $question, folders: &[$($folder),+], feature: topics!(@ $($feature)?) }),+];
    };
    (@) => { None };
    (@ $feature:literal) => { Some(($feature, cfg!(feature = $feature))) };
}

topics! {
    "What does consensus guarantee, and what does it cost?": "consensus" "survival";
    "How does Raft elect leaders and replicate its log?": "raft";
    "How does Paxos choose values?": "paxos" "multi-paxos" "fast-paxos";
    "How does Zab, the log of ZooKeeper, work?" "zab": "zab";
    "What if nodes send false messages?": "generals" "pbft";
    "Can nodes elect a leader without a quorum?": "elections" "bully" "ring";
    "How do several services commit one transaction?": "transactions" "two-phase-commit" "saga";
    "Which distributed lock is safe?" "coordination": "locks" "redis" "redlock" "lock-service" "lease-leader";
    "What do etcd and ZooKeeper guarantee?" "coordination": "etcd" "zookeeper" "keeper";
    "How do I build elections, queues and registries on them?" "coordination":
        "recipes" "etcd-recipes" "zookeeper-recipes";
    "How does a database lock its rows?" "coordination": "db-locks";
    "How do nodes notice that one has failed?" "membership": "swim" "consul";
    "How do updates spread without a leader?" "gossip": "gossip" "epidemic" "crdt";
    "Do I choose consistency or availability?" "leaderless": "cap" "dynamo" "raft-store";
    "Which event came first, and what was the global state?" "leaderless": "logical-clocks" "snapshots";
}

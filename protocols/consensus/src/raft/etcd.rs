//! The options that only services such as etcd accept: how servers and clients keep leases, watches and locks.
//!
//! **Sources.** etcd 3.4: `lease/lessor.go`, `etcdserver/server.go` and `clientv3/lease.go`.

use super::Config;
use harness::Keys;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::policy::{Deadline, Renewals, SessionRules, Watches};
use sim_core::{Span, SpanRange};

/// How leases and watches work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Lessor {
    /// Who confirms the renewal of a lease. `log`: the leader, after a majority has it in its log. `leader`: the
    /// leader alone, from its memory. `connected` is only for ZooKeeper.
    pub keep_alives: Renewals,
    /// How often the leader looks for expired leases. 0s: at each heartbeat.
    pub lease_check: Span,
    /// If true, a new leader adds the shortest election timeout to all leases.
    pub extend_on_election: bool,
    /// If true, leases last whole seconds, and at least 1.5 times the shortest election timeout. The report warns if
    /// this changes `expiry`.
    pub min_ttl: bool,
    /// If true, the election timeout must be a range that starts between 5 heartbeats and 50 s, as etcd requires.
    pub check_times: bool,
    /// When a client that cannot renew its lease considers it expired. `from-request`: 99% of the lease's duration
    /// after it sent the last successful renewal. `from-answer`: the whole duration after the reply to that renewal.
    /// `two-thirds`: two thirds of the duration after that reply.
    pub deadline: Deadline,
    /// How often a client checks whether its `deadline` has passed. 0s: it uses an exact timer.
    pub deadline_check: Span,
    /// How often a client checks whether a renewal is due. 0s: it uses an exact timer.
    pub keep_alive_check: Span,
    /// How long a server may be silent before a client moves its watch to another one. The watch of c1 starts at n1,
    /// that of c2 at n2, and so on. 0s: a watch moves every second.
    pub watch_keepalive: Span,
}

impl Keys<Config> for Lessor {
    fn of(config: &Config) -> Self {
        config.lessor
    }
    fn set(self, config: &mut Config) {
        config.lessor = self;
    }
    fn complaint(&self) -> Option<String> {
        let stays = self.watch_keepalive != Span::ZERO;
        common::first_complaint(&[
            (
                self.keep_alives == Renewals::Connected,
                "in etcd, only the leader tracks when leases expire; write \"leader\" or \"log\"",
            ),
            (
                stays && self.watch_keepalive < Span::secs(2),
                "watch-keepalive must be at least 2s, or 0s for a watch that changes its server every second",
            ),
        ])
    }
}

impl Lessor {
    /// Why etcd would not start with these times (`embed.Config.Validate`).
    pub(super) fn complaint_about(&self, config: &Config) -> Option<String> {
        let SpanRange { from, to } = config.election_timeout;
        let complaint = if from == to {
            let range = SpanRange { from, to: from * 2 };
            format!(
                "etcd waits between one and two times its election timeout; write election-timeout = \"{range}\""
            )
        } else if from < config.heartbeat * 5 {
            format!(
                "etcd needs an election-timeout of at least 5 heartbeats, which is {}",
                config.heartbeat * 5
            )
        } else if from > Span::secs(50) {
            "etcd allows an election-timeout of at most 50s; write at most \"50s..100s\"".to_owned()
        } else {
            return None;
        };
        self.check_times.then_some(complaint)
    }

    pub(super) fn rules(&self, config: &Config) -> SessionRules {
        let election = config.election_timeout.from;
        let second = Span::secs(1);
        let only_if = |is_on: bool, span: Span| if is_on { span } else { Span::ZERO };
        let shortest = Span((election.0 / 2 * 3).next_multiple_of(second.0));

        SessionRules {
            renewals: self.keep_alives,
            expiry_check: self.lease_check,
            extension: only_if(self.extend_on_election, election),
            shortest: only_if(self.min_ttl, shortest),
            step: only_if(self.min_ttl, second),
            deadline: self.deadline,
            deadline_check: self.deadline_check,
            renewal_check: self.keep_alive_check,
            watches: match self.watch_keepalive {
                Span::ZERO => Watches::Move,
                silence => Watches::Stay(Some(silence)),
            },
            ..SessionRules::default()
        }
    }
}

/// What the clients of a killed server notice.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Connections {
    /// If true, the machine of a killed process (a crash with `disk = "kept"`) resets its connections and refuses new
    /// ones, so that others notice at once. If false, a killed process is as silent as a dead machine.
    pub resets: bool,
}

impl Keys<Config> for Connections {
    fn of(config: &Config) -> Self {
        config.connections
    }
    fn set(self, config: &mut Config) {
        config.connections = self;
    }
}

/// How workers take the lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Locking {
    /// How workers compete for the lock. `race`: the lock is one key, and all waiting workers try to create it when it
    /// is deleted. `queue`: each worker creates its own key, and waits for the one created before it, as in
    /// `concurrency.Mutex`.
    pub mutex: Mutex,
}

impl Keys<Config> for Locking {
    fn of(config: &Config) -> Self {
        config.locking
    }
    fn set(self, config: &mut Config) {
        config.locking = self;
    }
}

/// The recipe of the lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Mutex {
    /// One key, for which all workers race.
    #[default]
    Race,
    /// A key for each worker, in the order of their creation.
    Queue,
}

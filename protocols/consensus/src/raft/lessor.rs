//! The added options of etcd: how its servers and its Go client keep leases and watches.
//!
//! **Sources.** etcd 3.4: `lease/lessor.go`, `etcdserver/server.go` and `clientv3/lease.go`.

use super::Config;
use common::front::{Deadline, Renewals, SessionRules, Watches};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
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

impl common::AddedConfig for Lessor {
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

//! The options of Consul.

use super::bugs::Bug;
use super::clients::Load;
use super::rules::{Access, Resource};
use super::tuning::Tuning;
use crate::swim;
use consensus::raft;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// The clock drift that promises about times tolerate, in parts per million.
pub const DRIFT: u32 = 10_000;

/// How an agent checks the health of a service instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Check {
    /// The agent asks the instance whether it runs, as an HTTP or TCP check does.
    Active,
    /// The instance sends heartbeats, as for a TTL check.
    Passive,
    /// The agent sends a real request, for which the instance needs its database.
    Synthetic,
}

/// The health checks whose failure ends a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SessionChecks {
    /// No check.
    None,
    /// SWIM's verdict on whether the client's node is alive.
    Node,
    /// SWIM's verdict on the client's node, and the health check of the client's instance.
    Service,
}

/// How servers serve lookups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reads {
    /// The leader responds while its lease is valid.
    Default,
    /// The leader responds after a majority has confirmed that it is still the leader.
    Consistent,
    /// Any server responds from its own state, which may be stale.
    Stale,
}

/// A change of the access rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RuleChange {
    /// When the operator requests the change, measured from the start of the run.
    pub at: Span,
    /// The number of the client whose access changes: 2 for c2.
    pub client: u32,
    /// The resource that the access rule protects.
    pub resource: Resource,
    /// What the client may do from then on.
    pub access: Access,
}

common::with_defaults! {
/// The options of Consul. Applications get the options for checks and sessions from their agent.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// The number of data centers: 1 or 2. With 2, the odd-numbered nodes form the first one.
    pub datacenters: u32 = 1,
    /// The number of servers in each data center. They are its last nodes, or all of its nodes if it has fewer. Raising
    /// `nodes` adds only client agents.
    pub servers: u32 = 3,
    /// How lookups are served. `default`: by the leader under its lease. `consistent`: by the leader after a majority
    /// has confirmed it. `stale`: by any server, which is not linearizable.
    pub reads: Reads = Reads::Default,
    /// How agents check the health of instances. `active`: they poll the instance. `passive`: they wait for its
    /// heartbeats. `synthetic`: they send a real request, which needs the database.
    pub check: Check = Check::Active,
    /// The interval of health checks. A check fails if it does not succeed within one interval.
    pub check_interval: Span = Span::secs(2),
    /// Time after which an agent compares its instances with the catalog, even if none has changed.
    pub anti_entropy: Span = Span::secs(60),
    /// The health checks whose failure ends a session. `none`: no checks. `node`: SWIM's verdict on the client's node.
    /// `service`: that verdict, and the check of the client's instance.
    pub session_checks: SessionChecks = SessionChecks::Node,
    /// The time to live (TTL) of a session. Without renewals, a session lasts at least this long, and ends after twice
    /// this time. By default, there is no limit.
    pub session_ttl: Option<Span> = None,
    /// After the session of a lock's holder has ended, no other session can acquire the lock for this long. At most
    /// 60s.
    pub lock_delay: Span = Span::secs(15),
    /// Time between two renewals of a session, and between two attempts to acquire the lock.
    pub renew: Span = Span::secs(1),
    /// A holder stops using the lock this long after it sent its last successful renewal. This is a setting of the
    /// application, not of Consul.
    pub holder_timeout: Span = Span::secs(10),
    /// Changes of the access rules (ACLs), which c1 requests as the operator. A client without a rule may write.
    /// Example: `{ at = "5s", client = 2, resource = "key", access = "read" }`.
    pub rules: Vec<RuleChange> = Vec::new(),
    /// The options of the failure detector among the agents, except `bugs`; `splitbrain explain swim` lists them.
    /// Default: those of SWIM.
    pub swim: swim::Config = swim::Config::default(),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
    /// The options that are no part of an agent's message to its applications.
    #[serde(skip)]
    pub tuning: Tuning = Tuning::default(),
    /// The options of the applications, which decide what servers store and what is promised.
    #[serde(skip)]
    pub load: Load = Load::default(),
}
}

impl Config {
    /// Why a cluster cannot run with these options, if it cannot.
    pub fn complaint(&self) -> Option<String> {
        let is_short = |span| span < Span::millis(10);
        let is_no_client = |rule: &RuleChange| !(1..=10_000).contains(&rule.client);
        let own = common::first_complaint(&[
            (!(1..=2).contains(&self.datacenters), "datacenters must be 1 or 2"),
            (self.servers == 0, "servers must be at least 1"),
            (is_short(self.check_interval), "check-interval must be at least 10ms"),
            (is_short(self.anti_entropy), "anti-entropy must be at least 10ms"),
            (is_short(self.renew), "renew must be at least 10ms"),
            (
                self.session_ttl.is_some_and(|ttl| ttl < self.renew),
                "session-ttl must be at least as long as renew; leave it out for sessions without a TTL",
            ),
            (self.lock_delay > Span::secs(60), "lock-delay must be at most 60s"),
            (self.holder_timeout <= self.renew, "holder-timeout must be longer than renew"),
            (
                self.rules.iter().any(is_no_client),
                "the client of an access rule must be between 1 and 10,000: write 2 for c2",
            ),
            (
                !self.swim.bugs.is_empty(),
                "swim.bugs must be empty; plant these bugs in the protocol `swim`",
            ),
        ]);
        own.or_else(|| self.swim.complaint().map(|why| format!("swim.{why}")))
    }

    pub(super) fn has(&self, bug: Bug) -> bool {
        self.bugs.contains(&bug)
    }

    /// Whether a holder that is cut off stops before the lock-delay ends, even if both clocks drift.
    pub(super) fn holders_stop_in_time(&self) -> bool {
        self.holder_timeout + drift_during(self.holder_timeout) * 3 <= self.lock_delay
    }

    pub(super) fn raft(&self) -> raft::Config {
        let reads = match self.reads {
            Reads::Default => raft::config::Reads::Lease,
            Reads::Consistent => raft::config::Reads::ReadIndex,
            Reads::Stale => raft::config::Reads::Local,
        };
        let service_bugs = self.bugs.iter().map(|bug| bug.about().id.to_owned()).collect();
        raft::Config { reads, service_bugs, lease_drift: DRIFT, ..raft::Config::default() }
    }

    /// SWIM among the servers of all data centers is slower, because their links are.
    pub(super) fn wan(&self) -> swim::Config {
        swim::Config {
            period: self.swim.period * 5,
            timeout: self.swim.timeout * 5,
            ..self.swim.clone()
        }
    }
}

/// The most that one clock may gain or lose in this time.
fn drift_during(span: Span) -> Span {
    Span(span.0.div_ceil(1_000_000) * u64::from(DRIFT))
}

//! The options of Consul.

use super::bugs::Bug;
use super::rules::{Access, Resource};
use crate::swim;
use consensus::raft;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// The clock drift that promises about times tolerate, in parts per million.
pub const DRIFT: u32 = 10_000;

/// How an agent checks an instance.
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
    /// SWIM's verdict on the client's node.
    Node,
    /// This verdict, and the check of the client's instance.
    Service,
}

/// How servers answer lookups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reads {
    /// The leader answers while its lease lasts.
    Default,
    /// The leader answers after a majority has confirmed that it leads.
    Consistent,
    /// Any server answers from its own state.
    Stale,
}

/// A change of the access rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RuleChange {
    /// When an operator requests it, from the start of the run.
    pub at: Span,
    /// The number of the client whose token it concerns: 2 for c2.
    pub client: u32,
    /// What the rule is about.
    pub resource: Resource,
    /// What the client may do from then on.
    pub access: Access,
}

common::with_defaults! {
/// The options of Consul. Applications read those of checks and sessions from their agent.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// Number of data centers: 1 or 2. With 2, the nodes with odd numbers form the first one.
    pub datacenters: u32 = 1,
    /// Number of servers in each data center: its last nodes, or all if it has fewer. More `nodes` only add agents.
    pub servers: u32 = 3,
    /// How lookups are served. `default`: by the leader under its lease. `consistent`: by the leader after a majority
    /// has confirmed it. `stale`: by any server, which is not linearizable.
    pub reads: Reads = Reads::Default,
    /// How agents check instances. `active`: they ask. `passive`: they wait for heartbeats. `synthetic`: they send a
    /// real request, which needs the database.
    pub check: Check = Check::Active,
    /// A check fails if it does not succeed during one such interval.
    pub check_interval: Span = Span::secs(2),
    /// Time after which an agent compares its instances with the catalog, even if none has changed.
    pub anti_entropy: Span = Span::secs(60),
    /// The checks whose failure ends a session. `none`. `node`: SWIM's verdict on the client's node. `service`: also
    /// the check of the client's instance.
    pub session_checks: SessionChecks = SessionChecks::Node,
    /// A session without renewals lasts at least this long, and ends after twice this time. Not set: no limit.
    pub session_ttl: Option<Span> = None,
    /// Time for which no session can acquire a lock after the session that held it has ended. At most 60s.
    pub lock_delay: Span = Span::secs(15),
    /// Time between two renewals of a session, and between two attempts to acquire the lock.
    pub renew: Span = Span::secs(1),
    /// A holder stops using the lock this long after it sent the last renewal that succeeded. This belongs to the
    /// application, not to Consul.
    pub holder_timeout: Span = Span::secs(10),
    /// Changes of the access rules, which c1 requests as the operator. Without a rule, a client may write. Example: `{
    /// at = "5s", client = 2, resource = "key", access = "read" }`.
    pub rules: Vec<RuleChange> = Vec::new(),
    /// The options of the failure detector among the agents, except `bugs`; `splitbrain explain swim` lists them.
    /// Default: those of SWIM.
    pub swim: swim::Config = swim::Config::default(),
    /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
    pub bugs: Vec<Bug> = Vec::new(),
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
                "session-ttl must be at least as long as renew; leave it out for sessions without a time limit",
            ),
            (self.lock_delay > Span::secs(60), "lock-delay must be at most 60s"),
            (self.holder_timeout <= self.renew, "holder-timeout must be longer than renew"),
            (
                self.rules.iter().any(is_no_client),
                "the client of a rule must be between 1 and 10000: write 2 for c2",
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

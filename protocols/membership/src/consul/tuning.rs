//! The options of Consul that only its agents know, and the products that `like` can name.

use super::Config;
use crate::swim::{self, Mechanisms};
use harness::{Extension, KeyGroup, Keys, Product};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::Span;

pub(crate) const EXTENSION: Extension<Config> = Extension {
    keys: &[KeyGroup::of::<Tuning>(), KeyGroup::of::<Mechanisms>()],
    client_keys: &[],
    products: &[Product { name: "consul-1.7", is_measured: true, options: CONSUL_1_7 }],
};

const CONSUL_1_7: &str = r#"
# `performance.raft_multiplier`, `performance.rpc_hold_timeout` and `session_ttl_min` of the agent's configuration.
raft-multiplier = 5
rpc-hold-timeout = "7s"
session-ttl-min = "10s"
# Each server notes the end of a lock-delay on its own clock (`kvsPreApply` in agent/consul/kvs_endpoint.go).
lock-delay-restarts = false
# `DefaultLANConfig` in memberlist's config.go, and the rules of its state.go, net.go and util.go.
tcp-pings = true
confirmations = "by-suspicion"
health-stretches = "deadline"
early-nacks = false
gossip-interval = "200ms"
gossip-to-the-dead = "30s"
scale-push-pull = true
# `DefaultWANConfig` in the same file.
wan-gossip-interval = "500ms"
wan-gossip-to-the-dead = "60s"
wan = { period = "5s", timeout = "3s", suspicion = 6, fanout = 4, push-pull = "60s" }
"#;

common::with_defaults! {
/// The options of `[consul]` that an agent does not send to its applications.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Tuning {
    /// If set, servers use the timers of HashiCorp's Raft: heartbeat and election timeouts of this many seconds, and a
    /// leader lease of half that time. From 1 to 10. Not set: the defaults of the protocol `raft`.
    pub raft_multiplier: Option<u32> = None,
    /// How long a server that knows no leader holds and retries a call before it refuses the call.
    pub rpc_hold_timeout: Span = Span::ZERO,
    /// If set, `session-ttl` must be between this time and 24 hours.
    pub session_ttl_min: Option<Span> = None,
    /// If true, a new leader restarts every lock-delay. If false, each server measures the delay from the moment at
    /// which it applied the end of the session.
    pub lock_delay_restarts: bool = true,
    /// The options of the failure detector that runs among the servers of all data centers. Default: those of `swim`,
    /// with five times the period and the timeout.
    pub wan: Option<swim::Config> = None,
    /// The time between two rounds of gossip among the servers of all data centers. Default: a fifth of the period of
    /// `wan`.
    pub wan_gossip_interval: Option<Span> = None,
    /// Time for which the servers of all data centers still gossip to a server that they list as dead.
    pub wan_gossip_to_the_dead: Span = Span::ZERO,
    /// The number of services. Applications are assigned to them round-robin, and each application calls the next
    /// service after its own.
    pub services: u32 = 1,
}
}

impl Keys<Config> for Tuning {
    fn of(config: &Config) -> Self {
        config.tuning.clone()
    }
    fn set(self, config: &mut Config) {
        config.tuning = self;
    }
    fn complaint(&self) -> Option<String> {
        let own = common::first_complaint(&[
            (
                self.raft_multiplier.is_some_and(|factor| !(1..=10).contains(&factor)),
                "raft-multiplier must be between 1 and 10; Consul's default is 5",
            ),
            (
                self.rpc_hold_timeout > Span::secs(3_600),
                "rpc-hold-timeout must be at most 1h; Consul's default is 7s",
            ),
            (!(1..=100).contains(&self.services), "services must be between 1 and 100"),
            (
                self.wan.as_ref().is_some_and(|wan| !wan.bugs.is_empty()),
                "wan.bugs must be empty; plant these bugs in the protocol `swim`",
            ),
        ]);
        let of_mechanisms =
            Keys::<swim::Config>::complaint(&self.wan_mechanisms(Mechanisms::default()));
        own.or(of_mechanisms.map(|why| format!("wan-{why}")))
            .or_else(|| self.wan.as_ref()?.complaint().map(|why| format!("wan.{why}")))
    }
}

impl Keys<Config> for Mechanisms {
    fn of(config: &Config) -> Self {
        config.swim.mechanisms
    }
    fn set(self, config: &mut Config) {
        config.swim.mechanisms = self;
    }
    fn complaint(&self) -> Option<String> {
        Keys::<swim::Config>::complaint(self)
    }
}

impl Tuning {
    /// Why Consul would refuse the sessions of these options, if it would.
    pub(super) fn session_complaint(&self, config: &Config) -> Option<String> {
        let ttl = config.session_ttl?;
        let min = self.session_ttl_min?;
        let max = Span::secs(24 * 3_600);
        if ttl > max {
            return Some("session-ttl must be at most 24h; leave it out for no limit".to_owned());
        }
        (ttl < min).then(|| {
            format!(
                "session-ttl must be at least {min}, or Consul refuses the session; \
                 write session-ttl = \"{min}\", or session-ttl-min = \"{ttl}\""
            )
        })
    }

    /// The mechanisms of SWIM among the servers of all data centers, given those within one.
    pub(super) fn wan_mechanisms(&self, lan: Mechanisms) -> Mechanisms {
        Mechanisms {
            gossip_interval: self.wan_gossip_interval,
            gossip_to_the_dead: self.wan_gossip_to_the_dead,
            ..lan
        }
    }

    /// The heartbeat timeout of HashiCorp's Raft, which is also its election timeout.
    pub(super) fn raft_timeout(&self) -> Option<Span> {
        self.raft_multiplier.map(|factor| Span::secs(factor.into()))
    }
}

//! The model of ZooKeeper: how its servers and its Java client keep sessions and connections.
//!
//! **Sources.** ZooKeeper 3.8: `SessionTrackerImpl`, `LearnerSessionTracker`, `ClientCnxn` and `StaticHostProvider`.

use super::Config;
use harness::{Extension, Keys, Product};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::policy::{ClientPolicy, Deadline, Reconnect, Renewals, SessionRules, Watches};
use sim_core::{Span, SpanRange};

/// The Java client sleeps for this time after it has closed a socket (`ClientCnxnSocketNIO.cleanup`).
const CLEANUP: Span = Span::millis(100);

/// The product that `zab` accepts.
pub(crate) const EXTENSION: Extension<Config> = Extension {
    products: &[Product {
        name: "zookeeper-3.8",
        is_measured: true,
        options: concat!(include_str!("zookeeper-3.8.toml"), "reads = \"leader-sync\""),
    }],
    ..Extension::NONE
};

/// The product for a service with sessions.
pub const WITH_SESSIONS: &[Product] = &[Product {
    name: "zookeeper-3.8",
    is_measured: true,
    options: concat!(
        include_str!("zookeeper-3.8.toml"),
        include_str!("zookeeper-3.8-sessions.toml")
    ),
}];

/// How sessions work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct SessionTracker {
    /// Who confirms a client's session ping. `log`: the leader, after a majority has logged it. `leader`: the leader
    /// alone. `connected`: the server to which the client is connected, which informs the leader with its own next
    /// ping; the client and its watch then stay at this server. Except with `log`, expired sessions are removed only
    /// once per tick.
    pub pings: Renewals,
    /// The shortest session timeout, in ticks (`minSessionTimeout`). 0: no limit.
    pub min_session_ticks: u32,
    /// The longest session timeout, in ticks (`maxSessionTimeout`). 0: no limit.
    pub max_session_ticks: u32,
    /// When a client that cannot renew its session considers it expired. `from-request`: 99% of the session timeout
    /// after it sent the last successful renewal. `from-answer`: the whole timeout after the reply to that renewal.
    /// `two-thirds`: two thirds of the timeout after that reply.
    pub deadline: Deadline,
}

impl Keys<Config> for SessionTracker {
    fn of(config: &Config) -> Self {
        config.session_tracker
    }
    fn set(self, config: &mut Config) {
        config.session_tracker = self;
    }
    fn complaint(&self) -> Option<String> {
        let is_empty = (1..self.min_session_ticks).contains(&self.max_session_ticks);
        is_empty.then(|| "max-session-ticks must be at least min-session-ticks".to_owned())
    }
}

/// Sets what the Java client does with these servers.
pub(super) fn set_client_policy(config: &Config, policy: &mut ClientPolicy) {
    let delay = config.reconnect_delay;
    if delay != Span::ZERO {
        let pause = SpanRange { from: CLEANUP, to: CLEANUP + delay };
        policy.reconnect = Some(Reconnect { pause, after_round: delay });
    }
    policy.sessions = session_rules(config);
}

pub(super) fn session_rules(config: &Config) -> SessionRules {
    let own = config.session_tracker;
    let ticks = |count: u32| config.tick * u64::from(count);
    let stays = own.pings == Renewals::Connected;
    SessionRules {
        renewals: own.pings,
        expiry_check: ticks(u32::from(own.pings != Renewals::Log)),
        shortest: ticks(own.min_session_ticks),
        longest: (own.max_session_ticks > 0).then(|| ticks(own.max_session_ticks)),
        deadline: own.deadline,
        watches: if stays { Watches::Stay(None) } else { Watches::Move },
        // Otherwise the first election would send the clients away from their own servers.
        start: config.finalize_wait * if stays { 3 } else { 0 },
        ..SessionRules::default()
    }
}

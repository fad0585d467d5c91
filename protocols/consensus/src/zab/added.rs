//! The added options of ZooKeeper: how its servers and its Java client keep sessions and connections.
//!
//! **Sources.** ZooKeeper 3.8: `SessionTrackerImpl`, `LearnerSessionTracker`, `ClientCnxn` and `StaticHostProvider`.

use super::Config;
use checkers::client::Reconnect;
use common::front::{Deadline, Renewals, SessionRules, Watches};
use common::{AddedConfig, AddedOptions, Additions, Product};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::service::Connections;
use sim_core::{Added, Span, SpanRange};

/// The Java client sleeps for this time after it has closed a socket (`ClientCnxnSocketNIO.cleanup`).
const CLEANUP: Span = Span::millis(100);

/// What `zab` accepts in addition to the released options.
pub const ADDITIONS: Additions = Additions {
    section: &[AddedOptions::of::<Connections>(), AddedOptions::of::<Timing>()],
    clients: &[],
    products: &[Product {
        name: "zookeeper-3.8",
        is_measured: true,
        options: concat!(include_str!("zookeeper-3.8.toml"), "reads = \"leader-sync\""),
    }],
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

/// How servers and clients notice that a connection is dead.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Timing {
    /// Delay before a client that was refused or disconnected tries the next server. The client waits 100 ms plus a
    /// random part of this time, and this whole time again after it has tried all servers. 0s: it waits 20 to 50 ms.
    pub reconnect_delay: Span,
    /// If true, a follower or observer leaves a silent leader after exactly `sync-limit` ticks, as with a socket
    /// timeout, and a leader checks its quorum once per tick. If false, both check twice per tick.
    pub socket_timeouts: bool,
    /// In an election, the time after which a server without a quorum sends its vote again. It doubles each time
    /// (`minNotificationInterval`). 0s: after a tick.
    pub notification_interval: Span,
}

impl AddedConfig for Timing {}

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

impl AddedConfig for SessionTracker {
    fn complaint(&self) -> Option<String> {
        let is_empty = (1..self.min_session_ticks).contains(&self.max_session_ticks);
        is_empty.then(|| "max-session-ticks must be at least min-session-ticks".to_owned())
    }
}

/// The options, and what follows from them.
pub(super) fn derive(config: &Config, mut added: Added) -> Added {
    let delay = added.get::<Timing>().reconnect_delay;
    if delay != Span::ZERO {
        let pause = SpanRange { from: CLEANUP, to: CLEANUP + delay };
        added = added.with(Reconnect { pause, after_round: delay });
    }

    let Some(&own) = added.find::<SessionTracker>() else { return added };
    let ticks = |count: u32| config.tick * u64::from(count);
    let stays = own.pings == Renewals::Connected;
    added.with(SessionRules {
        renewals: own.pings,
        expiry_check: ticks(u32::from(own.pings != Renewals::Log)),
        shortest: ticks(own.min_session_ticks),
        longest: (own.max_session_ticks > 0).then(|| ticks(own.max_session_ticks)),
        deadline: own.deadline,
        watches: if stays { Watches::Stay(None) } else { Watches::Move },
        // Otherwise the first election would send the clients away from their own servers.
        start: config.finalize_wait * if stays { 3 } else { 0 },
        ..SessionRules::default()
    })
}

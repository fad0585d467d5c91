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
    /// A client that was refused or has lost its connection waits 100 ms and a random part of this time before it tries
    /// the next server, and the whole time more when it has tried all. 0s: it waits 20 to 50 ms.
    pub reconnect_delay: Span,
    /// If true, a learner gives up a silent leader exactly after `sync-limit` ticks, as with the timeout of a socket,
    /// and a leader counts its followers only once in a tick. If false, both look twice in a tick.
    pub socket_timeouts: bool,
    /// A server without a quorum sends its vote again after this time, which then doubles
    /// (`minNotificationInterval`). 0s: after a tick.
    pub notification_interval: Span,
}

impl AddedConfig for Timing {}

/// How sessions work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct SessionTracker {
    /// Who answers the ping of a client. `log`: a majority logs it. `leader`: the leader alone. `connected`: the server
    /// of the client, which informs the leader with its own next ping; the client and its watch then stay at this
    /// server. Unless it is `log`, sessions expire only once in a tick.
    pub pings: Renewals,
    /// The shortest session, in ticks (`minSessionTimeout`). 0: no limit.
    pub min_session_ticks: u32,
    /// The longest session, in ticks (`maxSessionTimeout`). 0: no limit.
    pub max_session_ticks: u32,
    /// When a client gives up a session that it cannot renew. `from-request`: 99 % of the expiry after its last request
    /// that succeeded. `from-answer`: the whole expiry after the answer. `two-thirds`: two thirds of it.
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

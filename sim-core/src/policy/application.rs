//! What an application does with its lock.

use crate::Span;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// How a worker uses its lock. These options belong to `[clients]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Application {
    /// If false, a holder neither renews its lock nor checks whether it has expired, as with a plain `SET NX PX`.
    /// `mutual-exclusion` is then not promised. ZooKeeper's client always renews.
    pub renew: bool,
    /// What a holder does when it has lost the lock or may have lost it.
    pub on_lost: OnLost,
    /// How long a worker tries to get the lock before it gives up. Until then, a polling worker retries every 100 ms,
    /// or as `backoff` says. Without this key, a queued worker waits indefinitely, and a polling worker gives up after
    /// one attempt.
    pub acquire_timeout: Option<Span>,
}

/// What a holder does when it has lost its lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OnLost {
    /// The holder stops its work.
    #[default]
    Stop,
    /// The holder finishes its work, and makes its payment. An elected leader keeps working until a write is refused or
    /// gets no response.
    Continue,
}

impl Default for Application {
    fn default() -> Application {
        Application::with_only(OnLost::Stop)
    }
}

impl Application {
    /// The default, except for this reaction to a loss.
    pub fn with_only(on_lost: OnLost) -> Application {
        Application { renew: true, on_lost, acquire_timeout: None }
    }

    /// Whether a holder goes on without its lock.
    pub fn is_careless(&self) -> bool {
        !self.renew || self.on_lost == OnLost::Continue
    }
}

//! The options of the clients of etcd in `[clients]`.

use super::bugs::Bugs;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Span, SpanRange};

common::with_defaults! {
/// The options of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Load {
    /// The workload: what the clients do.
    pub recipe: Recipe = Recipe::Lock,
    /// The time after which the lock expires if its holder does not renew it.
    pub expiry: Span = Span::secs(30),
    /// How long a worker holds the lock before it makes a payment, which is the write that the lock protects.
    pub work: SpanRange = SpanRange::millis(200, 500),
    /// Whether the database refuses payments with outdated fencing tokens.
    pub fenced: bool = true,
    /// With the workload `copies`: the number of keys of which each client keeps a cached copy.
    pub keys: u32 = 3,
    /// With the workload `kubernetes`: a candidate takes over a lease that it has seen unchanged for this long.
    pub lease_duration: Span = Span::secs(15),
    /// With the workload `kubernetes`: a leader that has failed to renew its lease for this long exits, and restarts as
    /// a new candidate.
    pub renew_deadline: Span = Span::secs(10),
    /// With the workload `kubernetes`: the time between two attempts to acquire or renew the lease. Candidates add a
    /// random delay of up to 1.2 times this value.
    pub retry_period: Span = Span::secs(2),
    /// The planted bugs, from the options of the protocol.
    #[serde(skip)]
    pub bugs: Bugs = Bugs::default(),
}
}

/// The workload: what the clients do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Recipe {
    /// Clients take a lock, and make a payment while they hold it.
    #[default]
    Lock,
    /// Clients change keys, and keep cached copies of them up to date with watches.
    Copies,
    /// Clients elect a leader as Kubernetes controllers do. The leader makes payments.
    Kubernetes,
}

impl Load {
    /// Why Kubernetes would refuse these times, if it would.
    pub(super) fn election_complaint(&self) -> Option<String> {
        common::first_complaint(&[
            (self.retry_period < Span::millis(1), "retry-period must be at least 1ms"),
            (
                self.lease_duration <= self.renew_deadline,
                "lease-duration must be longer than renew-deadline, as in Kubernetes",
            ),
            (
                self.renew_deadline.0 <= self.retry_period.0 / 5 * 6,
                "renew-deadline must be longer than 1.2 times retry-period, as in Kubernetes",
            ),
        ])
    }
}

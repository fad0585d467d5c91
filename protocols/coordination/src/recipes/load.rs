//! The options of the recipes in `[clients]`.

use super::bugs::Bugs;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, SettingWarning, Span, SpanRange};

common::with_defaults! {
/// The options of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Load {
    /// The workload: what the clients do. The key `load` sets this.
    pub recipe: Recipe = Recipe::Lock,
    /// The time after which a session expires if its client does not renew it. Clients renew after a third of this
    /// time.
    pub expiry: Span = Span::secs(30),
    /// How long one unit of work takes, such as the work done under a lock.
    pub work: SpanRange = SpanRange::millis(200, 500),
    /// Whether the external system refuses payments and tasks with outdated fencing tokens.
    pub fenced: bool = true,
    /// With the workload `shared-lock`: the share of lock acquisitions that are only for reading.
    pub readers: Chance = Chance::percent(70),
    /// With the workload `semaphore`: the maximum number of holders at a time. With `rate-limit`: the maximum number of
    /// requests per `period`.
    pub permits: u32 = 2,
    /// With the workload `rate-limit`: the length of a window. With `config`: the time between polls. With `registry`:
    /// the time between health checks.
    pub period: Span = Span::secs(1),
    /// With the workload `config`: how clients learn of a new version.
    pub updates: Updates = Updates::Push,
    /// With the workload `config`: whether one client, the canary, tries each version before the others get it.
    pub staged: bool = false,
    /// With the workload `registry`: who registers an instance.
    pub registration: Registration = Registration::Itself,
    /// With the workload `registry`: who chooses the instance for a call.
    pub discovery: Discovery = Discovery::ClientSide,
    /// The planted bugs, from the options of the protocol.
    #[serde(skip)]
    pub bugs: Bugs = Bugs::default(),
}
}

/// The workload: what the clients do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Recipe {
    /// Clients take an exclusive lock, and make a payment while they hold it.
    Lock,
    /// Like `lock`, but readers share the lock.
    SharedLock,
    /// Like `lock`, but the holder calls a function that takes the lock again.
    ReentrantLock,
    /// Clients share a semaphore, so that only a limited number work at a time.
    Semaphore,
    /// Clients share a limit on the number of requests in each period.
    RateLimit,
    /// Clients elect a leader, which executes tasks.
    Election,
    /// All clients receive the same orders, and each order must be processed by only one.
    Orders,
    /// Clients start and end each round of work together.
    Barrier,
    /// Half of the clients put items into a queue, and the others process them.
    Queue,
    /// One client publishes versions of a configuration, and the others use them.
    Config,
    /// Instances of a service are registered, discovered and called.
    Registry,
    /// Clients form a group, and all deliver the same messages and membership views.
    Group,
}

/// How clients learn of a new configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Updates {
    /// Clients watch the configuration.
    Push,
    /// Clients poll once per `period`.
    Pull,
    /// Clients both watch and poll.
    Hybrid,
}

/// Who registers an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Registration {
    /// The instance registers itself. Its entry is removed when its session ends.
    #[serde(rename = "self")]
    Itself,
    /// A process beside each instance, which checks its health.
    Sidecar,
    /// One process that checks the health of all instances.
    ThirdParty,
}

/// Who chooses the instance for a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Discovery {
    /// The caller.
    ClientSide,
    /// A load balancer.
    ServerSide,
}

impl Load {
    pub(super) fn all() -> Vec<(&'static str, Load)> {
        let recipes = [
            ("lock", Recipe::Lock),
            ("shared-lock", Recipe::SharedLock),
            ("reentrant-lock", Recipe::ReentrantLock),
            ("semaphore", Recipe::Semaphore),
            ("rate-limit", Recipe::RateLimit),
            ("election", Recipe::Election),
            ("orders", Recipe::Orders),
            ("barrier", Recipe::Barrier),
            ("queue", Recipe::Queue),
            ("config", Recipe::Config),
            ("registry", Recipe::Registry),
            ("group", Recipe::Group),
        ];
        recipes.map(|(name, recipe)| (name, Load { recipe, ..Load::default() })).into()
    }

    /// Whether clients send fencing tokens to the outside system.
    pub(super) fn uses_tokens(&self) -> bool {
        matches!(self.recipe, Recipe::Lock | Recipe::ReentrantLock | Recipe::Election)
            || self.recipe == Recipe::SharedLock && self.readers != Chance::percent(100)
    }

    /// Whether clients hold a lock or lead, so that `on-lost` applies.
    pub(super) fn has_holders(&self) -> bool {
        self.uses_tokens() || self.recipe == Recipe::SharedLock
    }

    /// Whether the programs keep all that they need in the service, so that they can start again after a crash.
    pub(super) fn can_crash(&self) -> bool {
        use Recipe::*;
        matches!(self.recipe, Lock | SharedLock | ReentrantLock | Semaphore | Election)
    }

    /// Whether clients poll a configuration or check the health of instances.
    pub(super) fn polls(&self) -> bool {
        self.recipe == Recipe::Config && self.updates != Updates::Push
            || self.recipe == Recipe::Registry && self.registration != Registration::Itself
    }

    pub(super) fn warnings(&self, clients: u32) -> Vec<SettingWarning> {
        let is = |recipe| self.recipe == recipe;
        let options = [
            ("think", !is(Recipe::Election)),
            ("work", !is(Recipe::RateLimit) && !is(Recipe::Registry) && !is(Recipe::Group)),
            ("fenced", self.uses_tokens()),
            ("readers", is(Recipe::SharedLock)),
            ("permits", is(Recipe::Semaphore) || is(Recipe::RateLimit)),
            ("period", is(Recipe::RateLimit) || is(Recipe::Registry) || self.polls()),
            ("updates", is(Recipe::Config)),
            ("staged", is(Recipe::Config)),
            ("registration", is(Recipe::Registry) && clients > 2),
            ("discovery", is(Recipe::Registry) && clients > 2),
        ];
        crate::session::unused_settings(&options, false)
    }

    pub(super) fn complaint(&self) -> Option<String> {
        common::first_complaint(&[
            (self.permits == 0, "permits must be at least 1"),
            (self.period < Span::millis(1), "period must be at least 1ms"),
        ])
        .or_else(|| crate::session::short_expiry(self.expiry))
    }
}

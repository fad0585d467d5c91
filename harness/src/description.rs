//! One value that describes a protocol: its promises, limits, times and planted bugs.
//!
//! | module | contents |
//! |---|---|
//! | `promises` `conduct` `cluster` `clients` `bugs` `adapter` | the methods that build it, by topic |
//! | `info` | the parts that do not depend on options; they are computed once |
//! | `contract` | the parts that depend on options |
//!
//! To let protocols declare something new, add a method to [`Description`], not to the trait `Protocol`.

mod adapter;
mod bugs;
mod clients;
mod cluster;
mod conduct;
mod contract;
mod info;
mod promises;

pub use bugs::PlantedBug;
pub(crate) use conduct::Checks;
pub use contract::Contract;
pub use info::ProtocolInfo;

use crate::protocol::{Protocol, Setup};
use checkers::model::{ClientsOf, Model};
use sim_core::{ClientPolicy, NodeSet, Nodes, Process, Property, SettingWarning, Time};
use std::ops::Deref;

/// The options that a scenario has chosen for a protocol. It dereferences to the protocol's `Config`.
pub struct Configured<'a, P: Process> {
    /// The options of the protocol's section.
    pub config: &'a P::Config,
    /// The number of nodes. Only a run knows it.
    #[doc(hidden)]
    pub cluster_size: Option<u32>,
}

impl<'a, P: Process> Configured<'a, P> {
    /// These options. A protocol that contains another one gets its description with them.
    pub fn new(config: &'a P::Config) -> Self {
        Configured { config, cluster_size: None }
    }
}

impl<P: Process> Deref for Configured<'_, P> {
    type Target = P::Config;
    fn deref(&self) -> &P::Config {
        self.config
    }
}

type Condition<P> = fn(&Setup<'_, P>) -> bool;
type Deadline<P> = fn(&<P as Protocol>::Safety, &Nodes<P>, Time) -> Option<String>;
type Unfinished<P> = fn(&<P as Protocol>::Safety, &Nodes<P>, Time) -> Vec<(&'static str, String)>;
type Members<P> = fn(&Nodes<P>) -> Option<NodeSet>;
type OpenChange<P> = fn(&Nodes<P>) -> Option<String>;
type Warnings<P> = fn(&Setup<'_, P>) -> Vec<SettingWarning>;
/// Fills the disks of a world, and adds the earlier operations to its history.
type Start<P> =
    fn(&mut sim_core::World<P>, &mut sim_core::history::History<<P as sim_core::Process>::Service>);

/// All that splitbrain needs to know about a protocol with certain options; see [`Protocol::describe`].
///
/// Start with [`new`](Description::new), which fits a protocol with equal nodes and majorities, and add what differs:
///
/// - What is promised: [`promise`](Self::promise), [`promise_if`](Self::promise_if), [`max_drift`](Self::max_drift),
///   [`max_delay`](Self::max_delay).
/// - What is checked: [`deadline`](Self::deadline), [`without`](Self::without), [`only_when`](Self::only_when),
///   [`evidence_from`](Self::evidence_from), [`durable`](Self::durable).
/// - The cluster: [`nodes`](Self::nodes), [`roles`](Self::roles), [`can_make_progress`](Self::can_make_progress),
///   [`byzantine_nodes`](Self::byzantine_nodes).
/// - Clients: [`loads`](Self::loads), [`writes_sent_once`](Self::writes_sent_once).
/// - Times: [`recovery_time`](Self::recovery_time), [`shortest_timer`](Self::shortest_timer).
/// - Options: [`validate`](Self::validate), [`warnings`](Self::warnings).
/// - Planted bugs: [`bugs`](Self::bugs), [`unmask`](Self::unmask), [`implied_by`](Self::implied_by).
///
/// Lists such as `splitbrain explain` use the description of the default options. So only promises and their bounds,
/// deadlines, conditions, times and the number of Byzantine nodes may depend on the options.
#[must_use]
pub struct Description<'a, P: Protocol> {
    pub(crate) info: ProtocolInfo,
    pub(crate) contract: Contract<'a>,
    conditions: Vec<(&'static str, Condition<P>)>,
    deadlines: Vec<(&'static str, Deadline<P>)>,
    unfinished: Vec<Unfinished<P>>,
    checks: Vec<conduct::NewCheck<P>>,
    durable: Vec<crate::conduct::Part<P>>,
    pub(crate) warnings: Option<Warnings<P>>,
    pub(crate) start: Option<Start<P>>,
    pub(crate) quorum: Option<fn(&Nodes<P>) -> bool>,
    pub(crate) can_make_progress: Option<fn(&Nodes<P>) -> bool>,
    pub(crate) members: Option<Members<P>>,
    pub(crate) voters: Option<Members<P>>,
    pub(crate) awaits_requests: Option<fn(&Nodes<P>) -> bool>,
    pub(crate) open_change: Option<OpenChange<P>>,
    validate: Option<fn(Configured<'_, P>) -> Option<String>>,
    set_client_policy: fn(&P::Config, &mut ClientPolicy),
    pub(crate) place: fn(&mut P::Config, &sim_core::Settings),
    pub(crate) connect: fn(&mut P::Config, &mut ClientsOf<P::Service>),
    pub(crate) planting: bugs::Planting<P::Config>,
}

impl<P: Protocol> Default for Description<'_, P> {
    fn default() -> Self {
        Description::new()
    }
}

impl<P: Protocol> Description<'_, P> {
    /// A protocol that promises nothing, runs on 1 to 1 000 nodes, needs a majority of them, and recovers within 10 s.
    pub fn new() -> Self {
        Description {
            info: ProtocolInfo::default(),
            contract: Contract::default(),
            conditions: Vec::new(),
            deadlines: Vec::new(),
            unfinished: Vec::new(),
            checks: Vec::new(),
            durable: Vec::new(),
            warnings: None,
            can_make_progress: None,
            quorum: None,
            start: None,
            members: None,
            voters: None,
            open_change: None,
            awaits_requests: None,
            validate: None,
            set_client_policy: |_, _| (),
            place: |_, _| (),
            connect: |_, _| (),
            planting: bugs::Planting::new(),
        }
    }

    /// Why the protocol cannot run with some options, or None if it can. splitbrain calls `why` when it reads a
    /// scenario, so `describe` gets only options that have passed.
    pub fn validate(mut self, why: fn(Configured<'_, P>) -> Option<String>) -> Self {
        self.validate = Some(why);
        self
    }

    /// The settings that a run changes or ignores. Reports warn about them, and `--strict` fails.
    pub fn warnings(mut self, warnings: fn(&Setup<'_, P>) -> Vec<SettingWarning>) -> Self {
        self.warnings = Some(warnings);
        self
    }

    /// Sets how the clients behave with these servers, for example how they keep their sessions.
    #[doc(hidden)]
    pub fn client_policy(mut self, set: fn(&P::Config, &mut ClientPolicy)) -> Self {
        self.set_client_policy = set;
        self
    }

    /// Before a run, completes the options that depend on where the nodes are.
    #[doc(hidden)]
    pub fn place(mut self, place: fn(&mut P::Config, &sim_core::Settings)) -> Self {
        self.place = place;
        self
    }

    /// Whether this form of a protocol lists its planted bugs under its own name.
    #[doc(hidden)]
    pub fn has_own_bugs(mut self, has: bool) -> Self {
        self.info.has_own_bugs = has;
        self
    }

    /// Describes the work of a request, if the options define it. A comparison has ratios only between equal work.
    #[doc(hidden)]
    pub fn work(mut self, work: Option<String>) -> Self {
        self.contract.work = work;
        self
    }

    /// Before a run with clients, copies options between the servers and the clients, if one side needs the other's.
    #[doc(hidden)]
    pub fn connect(mut self, connect: fn(&mut P::Config, &mut ClientsOf<P::Service>)) -> Self {
        self.connect = connect;
        self
    }

    pub(crate) fn invalid(&self, config: &P::Config) -> Option<String> {
        self.validate.and_then(|why| why(Configured::new(config)))
    }

    /// The scenario's policy for the clients, with what follows from these options of the servers.
    pub(crate) fn completed_policy(
        &self,
        config: &P::Config,
        mut policy: ClientPolicy,
    ) -> ClientPolicy {
        (self.set_client_policy)(config, &mut policy);
        policy
    }

    /// Adds the promises that the service makes under this policy.
    pub(crate) fn with_service(mut self, policy: &ClientPolicy) -> Self {
        self.contract.service = contract::ServiceContract {
            usual: P::Service::promises(),
            remaining: P::Service::promises_with(policy),
            final_properties: final_properties::<P::Service>(),
        };
        self
    }
}

/// The properties of the service's final check.
const fn final_properties<S: Model>() -> &'static [Property] {
    match S::FINAL_CHECK {
        Some(check) => check.properties,
        None => &[],
    }
}

/// Reads the description of the default options. Its functions do not depend on the options.
pub(crate) fn with_default<P: Protocol, T>(read: impl FnOnce(&Description<'_, P>) -> T) -> T {
    read(&P::describe(Configured::new(&P::Config::default())))
}

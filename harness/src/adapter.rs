//! What an adapter for [foreign code](sim_core::foreign) declares, so that no other code tests for its name.

mod services;

pub use services::Services;

use crate::{DynProtocol, Job, Monitor, Options, RunOutput};
use sim_core::Span;
use sim_core::fault::FaultKind;
use sim_core::outcome::{Outcome, Verdict};

/// Builds the world of a job, and runs it once.
pub type Simulate<'a> = &'a (dyn Fn(&Job<'_>, &dyn Monitor) -> RunOutput + Sync);

/// How an adapter runs foreign code. The defaults, which `()` has, fit a protocol that needs no adapter.
pub trait Adapter: Sync {
    /// Calls the simulation, for example on a new thread.
    fn run(&self, job: &Job<'_>, monitor: &dyn Monitor, simulate: Simulate<'_>) -> RunOutput {
        simulate(job, monitor)
    }

    /// Whether a second run must show that this one repeats. By default, each failure must.
    fn must_repeat(&self, _: &Job<'_>, outcome: &Outcome) -> bool {
        outcome.findings.iter().any(|finding| finding.verdict == Verdict::Broken)
    }

    /// What usually makes two runs of one seed differ, as a sentence.
    fn usual_causes(&self) -> &'static str {
        ""
    }

    /// Why a property that has not failed in the current run is not judged, or None if it holds.
    fn doubts(&self, _property: &str) -> Option<String> {
        None
    }

    /// The versions of other software on which its runs depend, by name. Failure files record them.
    fn versions(&self) -> Vec<(String, String)> {
        Vec::new()
    }

    /// The number in the name of the first node.
    fn first_node(&self) -> u32 {
        1
    }

    /// If the options must name a program: a scenario to start from, and then its programs. Each has its file name.
    fn first_files(&self) -> &'static [(&'static str, &'static str)] {
        &[]
    }

    /// Why a kind of fault cannot be injected, or None if it can. `twins` never can.
    fn refuses(&self, _: FaultKind) -> Option<&'static str> {
        None
    }

    /// Whether its syncs can fail, although it runs no real servers.
    fn takes_io_errors(&self) -> bool {
        false
    }

    /// Whether a scenario must name each kind of random fault.
    fn takes_only_named_faults(&self) -> bool {
        false
    }

    /// Whether only a run shows which kinds of message its nodes send.
    fn has_unknown_messages(&self) -> bool {
        false
    }

    /// Whether a client has only one open request, also with `clients.interval`, and gives it up after `timeout`.
    fn has_blocking_clients(&self) -> bool {
        false
    }

    /// Whether nodes claim roles with these options.
    fn has_roles(&self, _: &Options) -> bool {
        true
    }

    /// Whether it runs real servers. They need seconds to start, take further faults, and can state rules of their own.
    /// All further methods are only for them.
    fn runs_servers(&self) -> bool {
        false
    }

    /// What the options mean for the rest of a scenario.
    fn services(&self, _: &Options) -> Services {
        Services::default()
    }

    /// What is wrong with the options in a cluster of this many nodes.
    fn validate_cluster(&self, _: &Options, _nodes: u32) -> Option<String> {
        None
    }

    /// What a seed chooses for its machines, in a few words each.
    fn choices(&self, _: &Options, _seed: u64) -> Vec<String> {
        Vec::new()
    }

    /// The built-in protocol of the algorithm that the servers implement. They get its promises.
    fn model(&self, _: &Options) -> Option<&'static dyn DynProtocol> {
        None
    }

    /// The options in which the name of the algorithm is resolved to this protocol.
    fn with_model(&self, options: &Options, _: &'static dyn DynProtocol) -> Options {
        options.clone()
    }

    /// The options for a scenario with `nemesis.swarm`.
    fn under_swarm(&self, options: &Options) -> Options {
        options.clone()
    }

    /// The options that say in a scenario what the `warm_up` of a job says.
    fn with_warm_up(&self, options: &Options, _: Span) -> Options {
        options.clone()
    }

    /// The options with which each seed starts the programs anew. None if seeds share nothing, or if the scenario says
    /// how many share a start.
    fn with_own_starts(&self, _: &Options) -> Option<Options> {
        None
    }

    /// The options that say in a scenario what the `other_seeds` of a job have shown for the run with this outcome.
    fn with_proofs(&self, options: &Options, _: &Outcome) -> Options {
        options.clone()
    }
}

impl Adapter for () {}

//! How the rest of splitbrain runs real servers, and what it may ask about the section `[server]`.

use super::runtime::repetition::Proofs;
use super::runtime::{self, executions, kernel_choices};
use super::spec::groups;
use super::spec::options::{self, AlgorithmModel};
use crate::launch::{host_limit, secrets};
use crate::workload;
use harness::{
    Adapter, DigestDetail, DynProtocol, Job, Monitor, Options, RunMode, RunOutput, Services,
    Simulate,
};
use sim_core::Span;
use sim_core::fault::FaultKind;
use sim_core::outcome::Outcome;

pub(super) struct ServerAdapter;

fn section(options: &Options) -> &options::Options {
    options.get()
}

/// A copy of the options with one change.
fn changed(options: &Options, change: impl FnOnce(&mut options::Options)) -> Options {
    let mut copy = section(options).clone();
    change(&mut copy);
    Options::new(copy)
}

impl Adapter for ServerAdapter {
    fn run(&self, job: &Job<'_>, monitor: &dyn Monitor, simulate: Simulate<'_>) -> RunOutput {
        secrets::redact_run(host_limit::around(&|| executions::around(job, monitor, simulate)))
    }

    /// Some runs are repeated, to show that the programs depend only on the seed.
    fn must_repeat(&self, job: &Job<'_>, outcome: &Outcome) -> bool {
        job.extras.digest != DigestDetail::EachStep
            && job.mode != RunMode::UntilStarted
            && !runtime::is_first_look(outcome)
            && Proofs::of(section(job.options)).must_repeat(outcome)
    }

    fn usual_causes(&self) -> &'static str {
        "The usual causes are the instruction `rdrand`, and files of the host that change"
    }

    fn first_files(&self) -> &'static [(&'static str, &'static str)] {
        &[
            ("server.toml", include_str!("../../templates/server.toml")),
            ("store.py", include_str!("../../templates/store.py")),
            ("client.py", include_str!("../../templates/client.py")),
        ]
    }

    fn refuses(&self, kind: FaultKind) -> Option<&'static str> {
        workload::refuses(kind)
    }

    fn doubts(&self, property: &str) -> Option<String> {
        workload::doubts(property)
    }

    fn has_blocking_clients(&self) -> bool {
        true
    }

    fn has_roles(&self, options: &Options) -> bool {
        section(options).has_leaders()
    }

    fn runs_servers(&self) -> bool {
        true
    }

    fn services(&self, options: &Options) -> Services {
        groups::services(section(options))
    }

    fn validate_cluster(&self, options: &Options, nodes: u32) -> Option<String> {
        section(options).check_with_nodes(nodes).err()
    }

    fn choices(&self, options: &Options, seed: u64) -> Vec<String> {
        kernel_choices::names(section(options), seed)
    }

    fn model(&self, options: &Options) -> Option<&'static dyn DynProtocol> {
        section(options).model.0
    }

    fn with_model(&self, options: &Options, model: &'static dyn DynProtocol) -> Options {
        changed(options, |section| section.model = AlgorithmModel(Some(model)))
    }

    fn under_swarm(&self, options: &Options) -> Options {
        Options::new(section(options).under_swarm())
    }

    fn with_warm_up(&self, options: &Options, span: Span) -> Options {
        changed(options, |section| section.warm_up = section.warm_up.max(Some(span)))
    }

    fn with_own_starts(&self, options: &Options) -> Option<Options> {
        let is_open = section(options).seeds_per_start.is_none();
        is_open.then(|| changed(options, |section| section.seeds_per_start = Some(1)))
    }

    fn with_proofs(&self, options: &Options, outcome: &Outcome) -> Options {
        changed(options, |section| runtime::add_proofs(section, outcome))
    }
}

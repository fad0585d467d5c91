//! The parts from which tests and benchmarks put a run together.

use protocols::{DynProtocol, Extras, Job, LoadOptions, Options, RunLimits};
use sim_core::fault::{DiskLoss, Fault, FaultId, Lasts, PlannedFault, Sides, Target};
use sim_core::{ClientSettings, Settings, Span, SpanRange, Time};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

pub fn entry(name: &str) -> &'static dyn DynProtocol {
    protocols::all().get(name).expect("the protocol exists")
}

/// A section of a scenario file.
pub fn section(text: &str) -> Spanned<DeValue<'_>> {
    Spanned::new(0..0, DeValue::Table(DeTable::parse(text).expect("TOML").into_inner()))
}

/// A run without clients and faults, which records nothing.
pub fn calm(options: &Options, settings: Settings, seed: u64) -> Job<'_> {
    Job {
        limits: RunLimits { steps: 10_000_000, checker_states: 100_000 },
        extras: Extras::attempt(),
        ..Job::new(options, settings, seed)
    }
}

/// Like [`client_settings`], with a load that a protocol has read.
pub fn clients_of(think: SpanRange, load: LoadOptions) -> ClientSettings<Options> {
    ClientSettings { policy: load.policy, ..client_settings(think, load.options) }
}

/// Clients that never stop, and wait this long between operations.
pub fn client_settings<L>(think: SpanRange, load: L) -> ClientSettings<L> {
    ClientSettings {
        written: None,
        think,
        interval: None,
        timeout: Span::secs(1),
        patience: Span::secs(3),
        persists_from: Time::NEVER,
        operations: 0,
        until: Time::NEVER,
        matching: Default::default(),
        policy: Default::default(),
        load,
    }
}

/// The fault with this number in a plan.
pub fn planned(number: u32, at: Time, fault: Fault, lasts: Lasts) -> PlannedFault {
    PlannedFault { id: FaultId { fault: number, nth: 1 }, at, on: None, fault, lasts, name: None }
}

pub fn crash(node: Target) -> Fault {
    Fault::Crash { nodes: vec![node], disk: DiskLoss::Synced }
}

/// Cuts a node or a client off from the rest.
pub fn isolate(node: Target) -> Fault {
    Fault::Cut { sides: Sides { groups: vec![vec![node], vec![Target::Rest]], one_way: false } }
}

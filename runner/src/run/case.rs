//! The inputs of one seed, in the terms of its scenario.

use harness::{Extras, ForeignInputs, Job, LoadOptions, Options, RunLimits, RunMode};
use scenarios::format::{Choices, Clients, Scenario};
use scenarios::nemesis::Aims;
use sim_core::fault::Plan;
use sim_core::{ClientSettings, ScriptedOperation, Settings, Time};
use std::borrow::Cow;

/// Everything that the run of one seed depends on: the values that the seed drew from the scenario, or replacements for
/// them.
#[derive(Clone)]
pub struct Case<'a> {
    /// The seed, which determines all random choices during the run.
    pub seed: u64,
    /// The values that were chosen for the keys of `[swarm]`.
    pub choices: Choices,
    /// The scenario with these values.
    pub scenario: Cow<'a, Scenario>,
    /// The options of the protocol, as drawn.
    pub options_without_bugs: Options,
    /// The drawn options with the planted bugs.
    pub options: Options,
    /// The options of the load.
    pub load: Option<LoadOptions>,
    /// The number of nodes.
    pub nodes: u32,
    /// The faults.
    pub plan: Plan,
    /// Those of them that aim at a moment.
    #[doc(hidden)]
    pub aims: Aims,
    /// Where the run ends.
    pub mode: RunMode,
    /// What only unmodified programs need.
    pub foreign: ForeignInputs,
}

impl Case<'_> {
    /// Returns all inputs of the run, as a protocol takes them.
    pub fn job(&self, extras: Extras) -> Job<'_> {
        let Scenario {
            clients,
            network,
            costs,
            clocks,
            recovery_time: recovery,
            operations,
            expect,
            ..
        } = self.scenario.as_ref();

        // A case without clients has no load.
        let load = if clients.count > 0 { self.load.as_ref() } else { None };
        let client_settings = load.map(|load| ClientSettings {
            think: clients.think,
            interval: clients.interval,
            timeout: clients.timeout,
            patience: clients.patience,
            persists_from: self.plan.heal,
            operations: clients.operations,
            until: Time::NEVER,
            matching: Default::default(),
            policy: load.policy,
            load: load.options.clone(),
            written: written(clients, operations.as_deref()),
        });

        Job {
            seed: self.seed,
            settings: Settings {
                nodes: self.nodes,
                clients: clients.count,
                network: network.clone(),
                costs: *costs,
                clocks: *clocks,
            },
            options: &self.options,
            clients: client_settings,
            plan: self.plan.clone(),
            recovery_time: *recovery,
            expected: [&expect.holds[..], &expect.breaks, &expect.checked].concat(),
            mode: self.mode.clone(),
            foreign: self.foreign.clone(),
            limits: RunLimits::DEFAULT,
            extras,
        }
    }
}

/// What each client does, if not all of them draw their operations.
fn written(
    clients: &Clients,
    listed: Option<&[ScriptedOperation]>,
) -> Option<Vec<ScriptedOperation>> {
    let guests = clients.count.saturating_sub(clients.guests)..clients.count;
    if listed.is_none() && guests.is_empty() {
        return None;
    }

    let random = clients.random(listed).map(ScriptedOperation::random);
    let listed = listed.unwrap_or_default().iter().cloned();
    Some(listed.chain(random).chain(guests.map(ScriptedOperation::guest)).collect())
}

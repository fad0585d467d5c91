//! The settings of clients and the network that have no effect, whatever the protocol is.

use crate::Job;
use sim_core::environment::Environment;
use sim_core::policy::Backoff;
use sim_core::settings::Transport;
use sim_core::{ScriptedOperation, SettingWarning};

/// Adds a warning for each common setting without an effect to `all`, the warnings of the protocol and its service.
pub(super) fn with_common(
    mut all: Vec<SettingWarning>,
    job: &Job<'_>,
    env: &Environment,
    rules: &super::simulation::RunRules,
) -> Vec<SettingWarning> {
    // Find the settings that replace others. Such a setting counts only if it is not ignored itself.
    let network = &job.settings.network;
    let clients = job.clients.as_ref();
    let is_ignored = |key: &str| all.iter().any(|warning| warning.key == key);
    let has_interval = clients.is_some_and(|clients| clients.interval.is_some());
    let has_rate = has_interval && !is_ignored("clients.interval");
    let written = clients.and_then(|clients| clients.written.as_deref());
    let has_no_random =
        written.is_some_and(|written| !written.iter().any(ScriptedOperation::is_random));
    let only_written = has_no_random && !is_ignored(".operations");
    let only_jitter = Backoff { backoff: None, jitter: true };
    let has_only_jitter = clients.is_some_and(|clients| clients.policy.backoff == only_jitter);

    // Add the warnings. Each row has a condition, the keys that are ignored under it, and the reason.
    all.extend(SettingWarning::all_ignored(&[
        (!job.has_clients(), "clients.*", "there are no clients"),
        (has_rate, "clients.think", "`rate` or `interval` replaces it"),
        (only_written, "clients.operations", "the clients send only the scripted requests"),
        (has_only_jitter, "clients.jitter", "`backoff` is not set"),
        (written.is_none(), "clients.others-random", "there are no scripted requests"),
        (network.has_sites(), "network.delay", "`topology` replaces it"),
        (
            network.transport == Transport::Stream,
            "network.duplicate network.reorder",
            "a stream delivers each message once and in order",
        ),
    ]));

    // Add the warnings that only the run can show: a clock that was never read, and messages that were never sent.
    if job.settings.clocks.skew.0 > 0 && !rules.info.is_foreign {
        let was_read = sim_core::context::take_wall_was_read();
        if !was_read {
            all.push(SettingWarning::ignored("clocks.skew", "no node read its wall clock"));
        }
    }
    for kind in env.unused_delays() {
        let why = "no node sent a message of this kind to another";
        all.push(SettingWarning::ignored(&format!("network.delay-of.{kind}"), why));
    }
    all
}

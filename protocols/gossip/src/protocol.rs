//! The part of the description that all protocols of this crate share.

use crate::node::Rules;
use checkers::properties::CATCH_UP;
use harness::{Description, Protocol};
use sim_core::{ScriptedOperation, SettingWarning};

/// The part of a description that does not depend on the data.
pub(crate) fn gossips<'a, P: Protocol>(rules: Rules) -> Description<'a, P> {
    Description::new()
        .without(&[CATCH_UP])
        .measures(crate::measures::all())
        .roles(&[])
        .nodes_to_tolerate(|faults| faults.saturating_add(1).max(2))
        .recovery_time(move |settings| rules.recovery_time(settings))
        .time_after_recovery(move |_| rules.time_after_recovery())
        .check_every(rules.round)
        .shortest_timer(rules.round)
}

/// Whether any client draws its operations.
pub(crate) fn draws(written: Option<&[ScriptedOperation]>) -> bool {
    written.is_none_or(|all| all.iter().any(ScriptedOperation::is_random))
}

/// Warnings about these options of a load, if no client draws its operations.
pub(crate) fn unused_load(
    written: Option<&[ScriptedOperation]>,
    keys: &[&str],
) -> Vec<SettingWarning> {
    let unused = keys.iter().filter(|_| !draws(written));
    unused
        .map(|key| SettingWarning::ignored(key, "clients send only the scripted requests"))
        .collect()
}

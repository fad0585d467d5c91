//! What applications do with a lock: the promises that remain under each policy.

use crate::declared::{MUTUAL_EXCLUSION, RENEW_AND_RELEASE, SESSIONS_KEPT, VALID_GRANT};
use checkers::model::ServicePromise;
use sim_core::fault::FaultKind;
use sim_core::policy::Watches;
use sim_core::{ClientPolicy, SettingWarning, Span};

/// The rules for workers that a careless one does not follow.
pub(crate) const CARE: [&str; 3] = [SESSIONS_KEPT.name, VALID_GRANT.name, RENEW_AND_RELEASE.name];

/// The faults that can keep a renewal or its answer from arriving in time.
const HINDRANCES: &[FaultKind] = &[
    FaultKind::Crash,
    FaultKind::TornCrash,
    FaultKind::Restart,
    FaultKind::Pause,
    FaultKind::SlowNode,
    FaultKind::Cut,
    FaultKind::OneWayCut,
    FaultKind::Loss,
    FaultKind::Delay,
    FaultKind::Reorder,
    FaultKind::Corrupt,
    FaultKind::SlowDisk,
    FaultKind::FullDisk,
];

/// Whether a holder that is not paused stops before its lock can expire, whatever the network and the servers do.
pub(crate) fn stops_in_time(policy: &ClientPolicy) -> bool {
    policy.sessions.is_safe() && !policy.application.is_careless() && !policy.needs_timely_answers
}

/// The promises that remain with these options. Those that a pause lifts need a holder that stops in time.
pub(crate) fn promises(all: &[ServicePromise], policy: &ClientPolicy) -> Vec<ServicePromise> {
    let application = policy.application;
    let stops_in_time = stops_in_time(policy);
    let weaken = |&promise: &ServicePromise| {
        let is_exclusive =
            promise.property == MUTUAL_EXCLUSION.name || promise.except.contains(&FaultKind::Pause);
        match is_exclusive {
            true if !application.renew => None,
            true if !stops_in_time => Some(ServicePromise { except: HINDRANCES, ..promise }),
            _ if application.is_careless() && CARE.contains(&promise.property) => None,
            _ => Some(promise),
        }
    };
    all.iter().filter_map(weaken).collect()
}

/// Changes an expiry to what the servers grant.
pub(crate) fn limit(expiry: &mut Span, policy: &mut ClientPolicy) -> Vec<SettingWarning> {
    let rules = policy.sessions;
    let asked = std::mem::replace(expiry, rules.grant(*expiry));
    if !stops_in_time(policy) {
        policy.max_renewal_delay = Some(Span(expiry.0 / 10));
    }
    let why = if *expiry < asked {
        "the servers grant no longer expiry"
    } else if asked < rules.shortest {
        "the servers grant no shorter expiry"
    } else {
        "the servers grant only whole seconds"
    };
    Vec::from_iter(
        (*expiry != asked).then(|| SettingWarning::changed("clients.expiry", expiry, why)),
    )
}

/// The options of `[clients]` that have no effect.
pub(crate) fn warnings(
    has_workers: bool,
    has_holders: bool,
    policy: &ClientPolicy,
) -> Vec<SettingWarning> {
    let application = policy.application;
    let stays = policy.sessions.watches != Watches::Move;
    SettingWarning::all_ignored(&[
        (!has_workers, "clients.renew clients.acquire-timeout", "only the workload `lock` uses it"),
        (!has_holders, "clients.on-lost", "only the lock and election workloads use it"),
        (
            !application.renew,
            "clients.on-lost",
            "a holder that does not renew never notices that it has lost the lock",
        ),
        (
            !stays,
            "clients.require-leader",
            "without `watch-keepalive`, watches move to another member every second anyway",
        ),
    ])
}

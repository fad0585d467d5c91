//! Crashes that wait for a crash point: a moment before or after a call with which a real server changes a file or uses
//! a connection. The run itself chooses the points, because only it knows them.

use super::{ClusterInfo, allowed, numbered};
use crate::format::Nemesis;
use schemars::JsonSchema;
use serde::Deserialize;
use sim_core::fault::{DiskLoss, Fault, FaultKind, Lasts, Moment, PlannedFault, Target};
use sim_core::foreign::CRASH_POINT;
use sim_core::outcome::Outcome;
use sim_core::random::{Rng, Stream, key};
use sim_core::{NodeId, Span, Time};

/// Torn crashes have the most results, so they get half of the tries.
pub(crate) const KINDS: [FaultKind; 4] =
    [FaultKind::TornCrash, FaultKind::TornCrash, FaultKind::Crash, FaultKind::Kill];
/// The most of these crashes in a run.
const MOST: u64 = 1_000;

/// The value of `nemesis.crash-points`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CrashPoints {
    None,
    Some,
    All,
}

/// Adds them to the other random faults of a seed, whose ids start at `first`, or replaces those.
pub(crate) fn add(
    faults: &mut Vec<PlannedFault>,
    (nemesis, written): (&Nemesis, Option<CrashPoints>),
    cluster: &ClusterInfo<'_>,
    (seed, first): (u64, u32),
) {
    let how = written.unwrap_or(if nemesis.swarm { CrashPoints::Some } else { CrashPoints::None });
    if how == CrashPoints::None || cluster.words.adapter().services.is_none() {
        return;
    }
    let (rng, allowed) =
        (&mut Rng::named(key(seed, Stream::Nemesis), u64::MAX - 34), allowed(nemesis, cluster));
    let kinds = Vec::from_iter(KINDS.into_iter().filter(|it| allowed.contains(it)));
    // Two seeds in a row get them, so that both sets of rules for the disk do.
    if kinds.is_empty() || written.is_none() && seed % 4 >= 2 {
        return;
    }
    let (usual, duration) = (nemesis.every.from.0.midpoint(nemesis.every.to.0), cluster.duration);
    let (every, start) = match how {
        // A program needs some data first, and some of its points need a long life.
        CrashPoints::All => {
            (Span::millis([10, 30, 100][rng.index(3)]).0, rng.below(duration.0 / 2 + 1))
        }
        _ => (usual / [3, 6, 12][rng.index(3)], 0),
    };
    // Under many other faults, a server does little, and reaches few of its points.
    if how == CrashPoints::All || written.is_none() && rng.below(2) == 0 {
        faults.clear();
    }
    let (every, mut at) = (every.max(duration.0 / MOST).max(2), Time(start));
    let mut next = faults.iter().map(|it| it.id.fault + 1).fold(first, u32::max);
    // If they all hit one node, the others keep what they believe about it.
    let victim = Target::Node(NodeId(rng.below(cluster.nodes.into()) as u32));
    let by = Vec::from_iter((how != CrashPoints::All && rng.below(2) == 0).then_some(victim));
    // A disk can also fail at a point. Later crashes show the result.
    let has_errors = how != CrashPoints::All && rng.below(3) > 0;
    let errors = Vec::from_iter(
        [FaultKind::IoError, FaultKind::FullDisk]
            .into_iter()
            .filter(|it| has_errors && allowed.contains(it)),
    );
    // An early restart would repair from its log what a server has lost by an error. Later, that log is gone.
    let is_patient = written.is_none()
        && seed % 16 == 12
        && [FaultKind::IoError, FaultKind::Crash].iter().all(|it| allowed.contains(it));
    let (kinds, errors, every) = if is_patient {
        (vec![FaultKind::IoError], Vec::new(), every.max(duration.0 / 8))
    } else {
        (kinds, errors, every)
    };
    if is_patient {
        let fault = Fault::Crash {
            nodes: vec![if nemesis.at_once < 2 { Target::Random } else { Target::All }],
            disk: DiskLoss::Synced,
        };
        *faults = vec![numbered(
            (Time(duration.0 / 20 * 19), fault, Lasts::For(Span::millis(20))),
            &mut next,
        )];
    }
    while at.0 < duration.0 {
        let kinds = if !errors.is_empty() && rng.below(3) == 0 { &errors } else { &kinds };
        let mut fault = kinds[rng.index(kinds.len())].fault();
        fault.nodes().into_iter().for_each(|nodes| nodes.push(Target::Doer));
        let down = rng.within(Span::millis(1), Span((every / 4).max(Span::millis(2).0)));
        let down = if is_patient { down.min(Span::millis(3)) } else { down };
        let on = Moment {
            event: CRASH_POINT.into(),
            by: by.clone(),
            nth: 1,
            after: Span::ZERO,
            before: false,
        };
        faults.push(PlannedFault {
            on: Some(on),
            ..numbered((at, fault, Lasts::For(down)), &mut next)
        });
        at = at + Span(every / 2 + rng.below(every));
    }
}

/// Lets each of them name the point that it has got in a run, so that it keeps this point when others are removed.
pub(crate) fn name(faults: &mut Vec<PlannedFault>, outcome: &Outcome) {
    faults.retain_mut(|fault| {
        let Some(on) = fault.on.as_mut().filter(|on| on.event == CRASH_POINT) else { return true };
        let Some((_, at, node, name)) = outcome.crash_points.iter().find(|it| it.0 == fault.id)
        else {
            // Without any of them, machines would not stop at their points, which changes the run.
            return outcome.crash_points.is_empty();
        };
        (on.event, on.by, on.nth) = (format!("{CRASH_POINT} {name}"), vec![Target::Node(*node)], 1);
        fault.at = Time(at.0.saturating_sub(1));
        true
    });
}

//! The snapshot algorithm as a `Protocol`: its promises and time limits.

use super::ChandyLamport;
use super::config::Application;
use super::invariants::{Channels, ConsistentCut, Money, NoPhantom, Wire};
use super::properties::*;
use checkers::properties::{CATCH_UP, LIVE_AGAIN};
use harness::promise::CRASH_RECOVERY;
use harness::{ClosedForm, Configured, Description, Protocol, Setup};
use sim_core::fault::FaultKind;
use sim_core::{SettingWarning, Span};

const MARKERS: ClosedForm = ClosedForm {
    measure: "markers-per-snapshot",
    formula: "n(n - 1)",
    of: |n| n * n.saturating_sub(1),
    about: "one marker on each directed channel",
};

impl Protocol for ChandyLamport {
    type Safety = (ConsistentCut, Money, NoPhantom, Channels, Wire);

    fn about() -> &'static str {
        "consistent snapshots that count money and detect deadlocks (Chandy and Lamport, 1985)"
    }

    /// Declares the promises, limits and measures of the algorithm for these options.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;

        // The algorithm does not tolerate crashes.
        let mut faults = CRASH_RECOVERY.to_vec();
        faults.retain(|kind| !kind.is_crash() && *kind != FaultKind::Restart);

        Description::<Self>::new()
            // Snapshots are right only if the channels keep the order of their messages.
            .promise_if(config.fifo, &faults, &[CONSISTENT_CUT, CHANNEL_STATES, SNAPSHOT_TOTAL])
            .promise_if(config.fifo, &faults, &[NO_PHANTOM_DEADLOCK, DEADLOCK_DETECTED])
            .promise(&faults, &[SNAPSHOT_ENDS, RELIABLE_CHANNELS, APPLICATION_RUNS])
            .deadline(SNAPSHOT_ENDS, |(.., wire), _, healed| wire.unfinished(healed))
            // These properties do not apply, or only with some applications.
            .without(&[CATCH_UP, LIVE_AGAIN])
            .only_if(config.application == Application::Money, &[SNAPSHOT_TOTAL])
            .only_if(config.application != Application::Money, &[NO_PHANTOM_DEADLOCK])
            .only_if(config.application == Application::Locks, &[DEADLOCK_DETECTED])
            .measures(crate::measures::snapshots())
            .closed_forms(&[MARKERS])
            .nodes(2..=32)
            .roles(&[])
            // A snapshot needs every node.
            .nodes_to_tolerate(|faults| if faults == 0 { 2 } else { u32::MAX })
            .can_make_progress(|nodes| nodes.live().count() == nodes.len())
            // Two waves of markers and the parts, each with many retries.
            .recovery_time(|settings| {
                (config.retry + settings.network.longest_delay()) * 40 + Span::secs(2)
            })
            .timeouts(&[("retry", config.retry)])
            .shortest_timer(config.think.from.min(config.retry).min(config.interval))
            .validate(|options| options.config.validate())
            .warnings(warnings)
            .bugs(|config| &mut config.bugs)
    }
}

fn warnings(setup: &Setup<'_, ChandyLamport>) -> Vec<SettingWarning> {
    let nodes = setup.settings.nodes;
    let why = format!("the cluster has only {nodes} nodes");
    let lowered = || SettingWarning::changed("initiators", nodes, &why);
    Vec::from_iter((setup.config.initiators > nodes).then(lowered))
}

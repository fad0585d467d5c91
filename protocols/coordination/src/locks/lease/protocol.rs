//! The promises of lease leadership.

use super::bugs::Bug;
use super::checks::grants::Grants;
use super::checks::leaders::Leaders;
use super::checks::power::Power;
use super::checks::terms::Terms;
use super::{Config, Fencing, GRANTOR, Node, SWITCH};
use crate::properties::*;
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol, Setup};
use sim_core::fault::{FaultKind, Role, Target};
use sim_core::{Chance, Nodes, Property, SettingWarning, Settings, Span};

const EXCLUSIVE: Property =
    MUTUAL_EXCLUSION.means("two nodes never believe at the same time that they lead");
const COVERED: Property = VALID_GRANT
    .means("a candidate leads and writes exactly while its lease is valid, and renews it in time");

impl Protocol for Node {
    type Safety = (Leaders, Grants, Terms, Power);

    fn about() -> &'static str {
        "leader election with a lease, and fencing tokens or STONITH (Gray and Cheriton, 1989)"
    }

    /// Declares the promises, limits and measures of lease leadership for these options.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;

        // A switch that really cuts the power also stops a leader that is too slow to notice the end of its lease.
        let cuts_power = config.wants_switch() && config.false_success == Chance::NEVER;
        let always_answers = !config.wants_switch() || config.switch_ignores == Chance::NEVER;

        // Without such a switch, the lease is exclusive only under faults that do not delay a leader.
        let mut faults_without_delay = CRASH_RECOVERY.to_vec();
        faults_without_delay.retain(|kind| !matches!(kind, FaultKind::Pause | FaultKind::SlowNode));

        Description::<Self>::new()
            .durable("its last grant", |a, b| match (a, b) {
                (Node::Grantor(a), Node::Grantor(b)) => a.stored == b.stored,
                _ => true,
            })
            // The promises depend on the power switch and on fencing.
            .promise_if(cuts_power, CRASH_RECOVERY, &[EXCLUSIVE, POWERED_OFF_FIRST])
            .promise_if(!cuts_power, &faults_without_delay, &[EXCLUSIVE])
            .promise_if(always_answers, CRASH_RECOVERY, &[WRITES_AGAIN])
            .promise(CRASH_RECOVERY, &[GRANTOR_RULES, COVERED])
            .promise_if(config.fencing == Fencing::Token, CRASH_RECOVERY, &[FENCED])
            .max_drift(config.drift_ppm, &[EXCLUSIVE])
            .deadline(WRITES_AGAIN, |(leaders, ..), _, healed| {
                (leaders.last_write <= healed).then(|| "no leader wrote".to_owned())
            })
            // These properties do not apply, or only with a switch.
            .without(&[LINEARIZABLE, LIVE_AGAIN, CATCH_UP])
            .only_when(has_switch, &[POWERED_OFF_FIRST])
            .nodes(2..=101)
            // The grantor, and one candidate that is left.
            .nodes_to_tolerate(|faults| faults.saturating_add(2))
            .roles(&[
                ("leader", Target::The(Role::Leader)),
                ("a-follower", Target::A(Role::Follower)),
                ("followers", Target::Every(Role::Follower)),
                ("grantor", Target::Node(GRANTOR)),
            ])
            // The times of a run, and the checks of the options.
            .can_make_progress(can_make_progress)
            .recovery_time(|settings| recovery_time(config, settings))
            .timeouts(&[("lease", config.lease)])
            .shortest_timer(config.shortest())
            .validate(|options| options.config.complaint())
            .warnings(warnings)
            .measures(harness::lock_measures())
            .bugs::<Bug>(|config| &mut config.bugs)
    }
}

fn can_make_progress(nodes: &Nodes<Node>) -> bool {
    let Some(Node::Grantor(grantor)) = nodes.process(GRANTOR.0) else { return false };
    let has_candidate = nodes.live().any(|(_, node)| matches!(node, Node::Candidate(_)));
    has_candidate && (!grantor.has_switch || nodes.process(SWITCH.0).is_some())
}

/// A late request can get a lease that no node uses, so there is time for several. Each can end with a power cut.
fn recovery_time(config: &Config, settings: &Settings) -> Span {
    let trips = settings.network.longest_delay() * 3 + settings.costs.sync.to * 2;
    let lease = config.lease + config.power_off + config.retry + config.work.to + trips;
    let cut = if config.has_switch(settings.nodes) {
        config.switch_time.to + config.reboot_time + settings.network.longest_delay() * 2
    } else {
        Span::ZERO
    };
    ((lease * 4).in_tenths() + cut * 4).in_tenths()
}

fn warnings(setup: &Setup<'_, Node>) -> Vec<SettingWarning> {
    let is_stonith = setup.config.fencing == Fencing::Stonith;
    let is_wanted = setup.config.wants_switch();
    let details = "switch-time reboot-time switch-ignores false-success";
    SettingWarning::all_ignored(&[
        (!is_stonith, "power-off power-switch", "only `fencing = \"stonith\"` uses a power switch"),
        (is_wanted && !has_switch(setup), "power-switch", "a power switch needs at least 3 nodes"),
        (!has_switch(setup), details, "the cluster has no `power-switch`"),
    ])
}

fn has_switch(setup: &Setup<'_, Node>) -> bool {
    setup.config.has_switch(setup.settings.nodes)
}

//! SWIM as a `Protocol`: its promises, sizes and time limits.

use super::bugs::Bug;
use super::config::Targets;
use super::invariants::{Conduct, Detection, Probes, Roster, Updates};
use super::{Config, Swim};
use crate::properties::*;
use harness::promise::CRASH_RECOVERY;
use harness::{ClosedForm, Configured, Description, Protocol, Setup};
use sim_core::fault::FaultKind;
use sim_core::{Property, SettingWarning, Settings, Span};

/// The promises about member lists. They also hold for SWIM inside another protocol.
pub(crate) const LIST_PROMISES: [Property; 5] =
    [UPDATE_ORDER, OWN_INCARNATION, TIME_TO_REFUTE, CRASHES_DETECTED, MEMBERS_REJOIN];

const CLOSED_FORMS: &[ClosedForm] = &[ClosedForm {
    measure: "messages-per-probe",
    formula: "2",
    of: |_| 2,
    about: "one ping and one ack for each member and period, in a group of any size (section 3.1)",
}];

impl Protocol for Swim {
    type Safety = (Detection, Updates, Probes, Conduct, Roster);

    fn about() -> &'static str {
        "failure detection by random probes and gossip (Das, Gupta and Motivala, 2002), with Lifeguard"
    }

    /// Declares the promises, limits and measures of SWIM for these options.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let mechanisms = config.mechanisms;
        let churn = &config.churn;
        let has_changes = !churn.changes.is_empty();

        // Each member follows the rules of the protocol. Joins and leaves have promises of their own.
        let member_rules =
            [TIMELY_VERDICTS, PROBE_PACE, PROBES_ANSWERED, UPDATES_SPREAD, LISTS_EXCHANGED];
        let mut promised = [LIST_PROMISES, member_rules].concat();
        if has_changes {
            promised.extend([PLANNED_CHANGES, TRUTHFUL_LEAVES, JOINS_SPREAD, LEAVES_SPREAD]);
        }
        if !mechanisms.reconnect {
            // Two members that list each other as dead never speak again.
            promised.retain(|property| {
                ![MEMBERS_REJOIN, JOINS_SPREAD, LEAVES_SPREAD].contains(property)
            });
        }

        // Members store nothing, so no fault of a disk matters.
        let mut faults = FaultKind::BASIC.to_vec();
        faults.retain(|kind| CRASH_RECOVERY.contains(kind) || kind.loses_synced_data());

        Description::<Self>::new()
            .promise(&faults, &promised)
            .promise_if(mechanisms.tcp_pings, &faults, &[TCP_FALLBACK])
            .promise(&faults, &[INDIRECT_PROBES, JUSTIFIED_SUSPICION])
            .promise_if(config.targets == Targets::RoundRobin, &faults, &[BOUNDED_PROBE_GAP])
            .deadlines(
                &[CRASHES_DETECTED, MEMBERS_REJOIN, JOINS_SPREAD, LEAVES_SPREAD],
                |(detection, .., roster), nodes, healed| {
                    [detection.unfinished(nodes, healed), roster.unfinished(nodes)].concat()
                },
            )
            // These properties do not apply, or only with some options.
            .without(&[LIVE_AGAIN, CATCH_UP, LINEARIZABLE])
            .only_when(
                |setup| setup.config.relays > 0 && setup.settings.nodes > 2,
                &[INDIRECT_PROBES],
            )
            .only_if(config.suspicion > 0, &[TIME_TO_REFUTE])
            .only_if(mechanisms.tcp_pings, &[TCP_FALLBACK])
            .only_if(has_changes, &[PLANNED_CHANGES, TRUTHFUL_LEAVES])
            .only_if(churn.has_joins(), &[JOINS_SPREAD])
            .only_if(churn.has_leaves(), &[LEAVES_SPREAD])
            // The size of the group, and the nodes that it needs.
            .nodes(2..=1_000)
            .nodes_to_tolerate(|faults| faults.saturating_add(1).max(2))
            .roles(&[])
            .optional_kinds(&["tcp-ping"])
            .can_make_progress(|nodes| nodes.live().next().is_some())
            .recovery_time(|settings| recovery_time(config, settings))
            // The run ends when the lists are right. A network that loses messages can disturb them again at any time.
            .time_after_recovery(|_| Span::ZERO)
            // The times and the checks of the options, and what a run can measure and plant.
            .timeouts(&[("timeout", config.timeout)])
            .shortest_timer(shortest_timer(config))
            .validate(|options| options.config.complaint())
            .warnings(warnings)
            .measures(crate::measures::swim())
            .closed_forms(CLOSED_FORMS)
            .bugs::<Bug>(|config| &mut config.bugs)
    }
}

pub(crate) fn recovery_time(config: &Config, settings: &Settings) -> Span {
    let usual = config.settling_with(&config.mechanisms, settings.nodes);
    config.churn.settling(usual).in_tenths()
}

pub(crate) fn shortest_timer(config: &Config) -> Span {
    config.gossip_interval().min(config.push_pull)
}

fn warnings(setup: &Setup<'_, Swim>) -> Vec<SettingWarning> {
    let mut all = setup.config.warnings("swim", setup.settings.nodes);
    all.extend(setup.config.mechanisms.warnings(setup.config));
    let churn = &setup.config.churn;
    all.extend(churn.warnings(setup.settings.nodes));
    let times = churn.changes.iter().map(|change| change.at.to);
    all.extend(setup.too_late("swim.changes", &Vec::from_iter(times)));
    all
}

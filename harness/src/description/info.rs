//! The parts of a description that do not depend on options. Random faults ask for them thousands of times in a run,
//! so each protocol of a catalogue computes them once.

use super::{final_properties, with_default};
use crate::Adapter;
use crate::protocol::{BugAbout, ClosedForm, Protocol, election_roles};
use crate::run::{ALL_END, CHANGE_OVER, DETERMINISTIC, GENERAL};
use checkers::model::{Judged, Model};
use checkers::properties::SINGLE_LEADER;
use sim_core::fault::{FaultKind, Target};
use sim_core::foreign::{NO_TWINS, is_foreign};
use sim_core::measure::OwnMeasure;
use sim_core::{Client, Fact, Property, Safety, Service, World};
use std::any::TypeId;
use std::ops::RangeInclusive;

/// What a protocol declares without options, and what follows from its types.
#[derive(Clone)]
pub struct ProtocolInfo {
    /// What the protocol is, in one sentence.
    pub about: &'static str,
    /// The path of its Rust type.
    pub type_name: &'static str,
    /// Whether it is a part of splitbrain.
    pub is_built_in: bool,
    /// Whether it runs foreign code. Any name can then be a kind of message.
    pub is_foreign: bool,
    /// How it runs foreign code.
    pub adapter: &'static dyn Adapter,

    /// The minimum and maximum number of nodes.
    pub sizes: RangeInclusive<u32>,
    /// The number of nodes that it needs, by the number of faulty ones.
    pub nodes_to_tolerate: fn(u32) -> u32,
    /// The roles that faults can target.
    pub roles: Vec<(&'static str, Target)>,
    /// Whether its nodes are known to claim these roles. Otherwise random faults would wait for them in vain.
    pub claims_roles: bool,
    /// Whether it says when it can make progress.
    pub has_progress_condition: bool,
    pub(crate) has_election_timer: bool,
    pub(crate) decides_in_order: bool,

    /// The kinds of message that its nodes send to each other.
    pub kinds: &'static [&'static str],
    /// The last of these kinds, which only some options cause.
    pub optional_kinds: &'static [&'static str],
    /// The events that faults can wait for.
    pub events: Vec<String>,
    /// Its own Byzantine behaviour: names and descriptions.
    pub lies: &'static [(&'static str, &'static str)],
    pub(crate) has_rivals: bool,
    /// Whether a fault of this kind makes a node Byzantine.
    pub is_byzantine: fn(FaultKind) -> bool,

    /// Identifies the service. Protocols with the same one can have the same clients.
    pub service: Option<TypeId>,
    /// The loads of its clients. The first is the default.
    pub loads: Vec<&'static str>,
    pub(crate) stores_any_key: bool,
    pub(crate) are_writes_sent_once: bool,

    /// All properties that are checked, promised or not.
    pub properties: Vec<&'static str>,
    /// Those that require something to end or recover. All others must hold in every state.
    pub endings: Vec<&'static str>,
    /// Those that the invariants and the service check.
    pub(crate) safety: Vec<&'static str>,
    /// The liveness properties that the protocol checks itself.
    pub(crate) liveness: Vec<&'static str>,
    /// Whether it is a form of another protocol, but has other planted bugs than that one.
    pub(crate) has_own_bugs: bool,
    /// The properties that have a check of [`conduct`](crate::conduct).
    pub(crate) conduct: Vec<&'static str>,
    /// The properties that only some options or runs have. The default options may not promise them.
    pub(super) conditional: Vec<Property>,
    /// Properties, each with the fact without which it is not judged.
    pub(super) evidence: Vec<(&'static str, &'static str)>,
    pub(super) causes: Vec<(&'static str, Vec<&'static str>)>,

    /// The measures that the protocol and its service declare.
    pub measures: Vec<OwnMeasure>,
    /// Formulas for the cost of operations without faults.
    pub closed_forms: &'static [ClosedForm],
    /// The bugs that can be planted in the protocol itself.
    pub bugs: Vec<BugAbout>,
}

impl Default for ProtocolInfo {
    fn default() -> ProtocolInfo {
        ProtocolInfo {
            about: "",
            type_name: "",
            is_built_in: false,
            is_foreign: false,
            adapter: &(),

            sizes: 1..=1_000,
            nodes_to_tolerate: |faults| faults.saturating_mul(2).saturating_add(1),
            roles: election_roles(),
            claims_roles: false,
            has_progress_condition: false,
            has_election_timer: false,
            decides_in_order: true,

            kinds: &[],
            optional_kinds: &[],
            events: Vec::new(),
            lies: &[],
            has_rivals: false,
            is_byzantine: FaultKind::is_byzantine,

            service: None,
            loads: Vec::new(),
            stores_any_key: false,
            are_writes_sent_once: false,

            properties: Vec::new(),
            endings: Vec::new(),
            safety: Vec::new(),
            liveness: Vec::new(),
            has_own_bugs: false,
            conduct: Vec::new(),
            conditional: Vec::new(),
            evidence: Vec::new(),
            causes: Vec::new(),

            measures: Vec::new(),
            closed_forms: &[],
            bugs: Vec::new(),
        }
    }
}

impl ProtocolInfo {
    /// What a protocol declares for its default options, completed from its types.
    pub(crate) fn of<P: Protocol>(about: &'static str, is_built_in: bool) -> ProtocolInfo {
        let mut info = with_default::<P, _>(|description| ProtocolInfo {
            about,
            type_name: std::any::type_name::<P>(),
            is_built_in,
            is_foreign: is_foreign::<P>(),
            has_progress_condition: description.can_make_progress.is_some(),
            has_election_timer: P::ABILITIES.election_timer.is_some(),
            kinds: P::KINDS,
            events: events(P::KINDS),
            lies: P::BYZANTINE.declared_lies(),
            has_rivals: P::BYZANTINE.has_rivals(),
            is_byzantine: World::<P>::is_byzantine,
            service: Some(TypeId::of::<P::Service>()),
            ..description.info.clone()
        });

        // Unless the protocol names its workloads, it serves all those of its service.
        if info.loads.is_empty() {
            let all = <P::Service as Service>::Client::loads();
            info.loads = all.into_iter().map(|(name, _)| name).collect();
        }
        info.measures = [P::Service::own_measures(), info.measures].concat();

        info.list_properties::<P>();
        info.claims_roles |= is_built_in || info.safety.contains(&SINGLE_LEADER.name);
        info
    }

    /// Fills `safety`, `properties` and `endings`, in the order of reports. Several checks may share a name.
    fn list_properties<P: Protocol>(&mut self) {
        // The invariants of the nodes and of the service, which are checked at every step.
        add_new(&mut self.safety, &P::Safety::properties());
        for promise in P::Service::promises() {
            add_new(&mut self.safety, &[promise.property]);
        }

        let all = &mut self.properties;
        all.extend(&self.safety);

        // The check of the history: one for the service, or several between which the workload chooses.
        all.extend(P::Service::judged().property());
        if let Judged::ByLoad(names) = P::Service::JUDGED {
            all.extend(names);
        }

        // The recovery after the faults, and the rules for single steps (`conduct`).
        all.extend(GENERAL);
        if matches!(P::Service::judged(), Judged::Transactions(_)) {
            all.push(ALL_END);
        }
        all.extend(
            self.liveness.iter().chain(&self.conduct).filter(|name| !GENERAL.contains(name)),
        );
        all.extend(P::ABILITIES.can_change_members().then_some(CHANGE_OVER));

        // What is checked after the run.
        all.extend(self.is_foreign.then_some(DETERMINISTIC));
        for property in final_properties::<P::Service>() {
            add_new(all, &[property.name]);
        }

        // The properties which say that something ends.
        let common = ["live-again", "catch-up", "leader-again", ALL_END, CHANGE_OVER];
        self.endings = [&common, &self.liveness[..], P::Service::ENDINGS].concat();
    }

    pub(super) fn add_liveness(&mut self, properties: &[Property]) {
        for Property { name, is_liveness, .. } in properties {
            assert!(is_liveness, "`{name}` has a deadline; declare it with `Property::liveness`");
            self.liveness.push(name);
        }
    }

    /// The fact without which a property is not judged.
    pub(crate) fn evidence_of(&self, property: &str) -> Option<&'static str> {
        self.evidence.iter().find(|(name, _)| *name == property).map(|(_, fact)| *fact)
    }

    /// Whether a property is a rule inside the protocol, which its users need not know.
    pub fn is_internal(&self, property: &str) -> bool {
        self.evidence_of(property).is_some() || self.conduct.contains(&property)
    }

    /// The meaning of a property that only some options or runs have.
    pub fn about_conditional(&self, property: &str) -> Option<&'static str> {
        self.conditional.iter().find(|known| known.name == property).map(|known| known.sentence)
    }

    /// The properties whose violation also causes a violation of this one.
    pub fn implied_by(&self, property: &str) -> &[&'static str] {
        let found = self.causes.iter().find(|(name, _)| *name == property);
        found.map_or(&[], |(_, causes)| causes)
    }

    /// The number of nodes that it needs to tolerate this many faulty ones.
    pub fn tolerating(&self, faults: u32) -> u32 {
        (self.nodes_to_tolerate)(faults)
    }

    /// Whether a fault of this kind makes a node Byzantine.
    pub fn is_byzantine(&self, kind: FaultKind) -> bool {
        (self.is_byzantine)(kind)
    }

    /// Whether a fault of this kind needs false messages that the protocol does not declare.
    pub fn lacks_lies(&self, kind: FaultKind) -> bool {
        let needs_lies =
            kind == FaultKind::Forge || kind == FaultKind::Equivocate && !self.has_rivals;
        needs_lies && self.lies.is_empty() && !self.is_foreign
    }

    /// Whether a kind of message can have any name, because only a run shows the kinds.
    #[doc(hidden)]
    pub fn has_undeclared_kinds(&self) -> bool {
        self.is_foreign || self.kinds == ["message"]
    }

    /// Whether its nodes are Rust code, which can state rules, points and rare choices.
    #[doc(hidden)]
    pub fn has_marks(&self) -> bool {
        !self.adapter.runs_servers() && !self.adapter.has_unknown_messages()
    }

    /// Why a kind of fault cannot be injected. None if it can.
    pub fn refuses(&self, kind: FaultKind) -> Option<&'static str> {
        if kind == FaultKind::Timeout && !self.has_election_timer {
            return Some("it declares no timer that starts an election");
        }

        if kind == FaultKind::RareChoice && !self.has_marks() {
            return Some("only Rust code can call `rarely`");
        }

        let is_taken = kind == FaultKind::IoError && self.adapter.takes_io_errors();
        if kind.is_for_servers() && !is_taken && !self.adapter.runs_servers() {
            return Some(match kind.counts_as() {
                FaultKind::Crash => {
                    "it is only for the protocol `server`; the nearest fault is `crash` with disk = \"kept\""
                }
                FaultKind::Pause => {
                    "it is only for the protocol `server`; the nearest fault is `pause`"
                }
                _ => "it is only for the protocol `server`",
            });
        }
        let twins = (self.is_foreign && kind == FaultKind::Twins).then_some(NO_TWINS);
        self.adapter.refuses(kind).or(twins)
    }
}

fn add_new(names: &mut Vec<&'static str>, more: &[&'static str]) {
    for name in more {
        if !names.contains(name) {
            names.push(name);
        }
    }
}

fn events(kinds: &[&str]) -> Vec<String> {
    let facts = Fact::EVENTS.iter().map(|&event| event.to_owned());
    let sends = kinds.iter().map(|kind| ["sends ", kind].concat());
    let receives = kinds.iter().map(|kind| ["receives ", kind].concat());
    let own = ["syncs", "boots", sim_core::STORES, sim_core::SENDS_UNSYNCED].map(str::to_owned);
    facts.chain(own).chain(sends).chain(receives).collect()
}

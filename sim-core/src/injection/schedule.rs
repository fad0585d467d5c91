//! The faults of the plan, and the events that they wait for.
//!
//! If a fault finds no target, it waits until a node has the required role. Each fault draws random numbers from a
//! stream of its own, named by its id. When all faults heal, no new fault starts, and only faults that last forever
//! remain.

use super::no_effect::{NO_EVENT, absent};
use crate::context::Effect;
use crate::drive::replay::text_hash;
use crate::fact::Fact;
use crate::fault::{FaultId, FaultKind, Moment, Plan, PlannedFault, Target};
use crate::files::Change;
use crate::foreign::{
    ANY_KIND, CRASH_POINT, ForeignEffect, KindNames, hooks, is_foreign, is_kind, kind_of,
};
use crate::nodes::Roster;
use crate::observe::{Cause, Machine};
use crate::outcome::Waited;
use crate::process::{NodeId, Process};
use crate::random::{Stream, key};
use crate::settings::Settings;
use crate::sites::Sites;
use crate::time::{Span, Time};
use crate::{CompactSort, VecMap};

/// The event that a node writes to its disk.
pub const STORES: &str = "stores";
/// The event that a node sends a message or a response while its disk has unsynced writes.
pub const SENDS_UNSYNCED: &str = "sends-unsynced";

/// The kind of event that a fault waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pattern {
    Fact(usize),
    Sends(usize),
    Receives(usize),
    SendsUnsynced,
    Stores,
    Syncs,
    Boots,
    /// A point in the code of a node, by the hash of its name.
    Point(u64),
    /// A log line that the fault with this index waits for.
    Logs(u32),
    /// A crash point that the fault with this index waits for.
    CrashPoint(u32),
    /// An event that the protocol does not have.
    Unknown,
}

impl Pattern {
    fn read(event: &str, kinds: KindNames, index: u32) -> Option<Pattern> {
        let kind = |name: &str| kinds.number(name);
        match event.split_once(' ') {
            Some(("sends", name)) => kind(name).map(Pattern::Sends),
            Some(("receives", name)) => kind(name).map(Pattern::Receives),
            Some(("point", name)) => Some(Pattern::Point(text_hash(name))),
            Some(("logs", _)) => Some(Pattern::Logs(index)),
            _ if event.starts_with(CRASH_POINT) => Some(Pattern::CrashPoint(index)),
            _ if event == SENDS_UNSYNCED => Some(Pattern::SendsUnsynced),
            _ if event == STORES => Some(Pattern::Stores),
            _ if event == "syncs" => Some(Pattern::Syncs),
            _ if event == "boots" => Some(Pattern::Boots),
            _ => Fact::EVENTS.iter().position(|name| *name == event).map(Pattern::Fact),
        }
    }

    /// Its bit in a filter. Several patterns can have the same one, and any kind of message has the bits of all kinds.
    #[inline]
    pub(crate) fn bit(self) -> u64 {
        const KINDS: u64 = (1 << 20) - 1;
        1 << match self {
            Pattern::Sends(ANY_KIND) => return KINDS,
            Pattern::Receives(ANY_KIND) => return KINDS << 20,
            Pattern::Sends(kind) => kind % 20,
            Pattern::Receives(kind) => 20 + kind % 20,
            Pattern::Fact(event) => 40 + event % 19,
            Pattern::SendsUnsynced => 59,
            Pattern::Stores => 60,
            Pattern::Point(_) => 61,
            Pattern::Syncs | Pattern::Logs(_) | Pattern::CrashPoint(_) => 62,
            Pattern::Boots | Pattern::Unknown => 63,
        }
    }

    /// Counts how often the event occurs in a step. Only the world knows its points and its unsynced writes.
    pub(crate) fn count<P: Process>(self, cause: &Cause<'_, P>, effects: &[Effect<P>]) -> u32 {
        // Only the adapter of foreign code knows whether the step has reached a crash point.
        if const { is_foreign::<P>() }
            && let Pattern::CrashPoint(fault) = self
        {
            return (hooks::<P>().is_at_crash_point)(fault).into();
        }

        // Check whether the cause of the step is the event.
        let is_cause = match (self, cause) {
            (Pattern::Receives(kind), Cause::Message { message, .. }) => {
                is_kind(kind, kind_of::<P>(message))
            }
            (Pattern::Boots, Cause::Boot) => true,
            _ => false,
        };

        // Add each effect that is the event. Foreign code (a real program) has its own effects for syncs and logs.
        let mut count = u32::from(is_cause);
        for effect in effects {
            let is_event = match (self, effect) {
                (Pattern::Fact(event), Effect::Claim(claim)) => claim.fact.event() == event,
                (Pattern::Sends(kind), Effect::Send { message, .. }) => {
                    is_kind(kind, kind_of::<P>(message))
                }
                (Pattern::Stores, Effect::Append { .. } | Effect::Rewrite { .. }) => true,
                (Pattern::Stores, Effect::Foreign(effect)) if const { is_foreign::<P>() } => {
                    matches!(&**effect, ForeignEffect::File(change) if !matches!(change, Change::Sync { .. }))
                }
                (Pattern::Syncs, Effect::Sync) => true,
                (Pattern::Syncs, Effect::Foreign(effect)) if const { is_foreign::<P>() } => {
                    matches!(**effect, ForeignEffect::File(Change::Sync { .. }))
                }
                (Pattern::Logs(fault), Effect::Foreign(effect)) if const { is_foreign::<P>() } => {
                    let ForeignEffect::Log(line) = &**effect else { continue };
                    (hooks::<P>().is_awaited)(fault, line)
                }
                _ => false,
            };
            count += u32::from(is_event);
        }

        count
    }
}

/// A fault that has not healed yet.
#[derive(Clone, Debug)]
pub(super) struct Active {
    pub(super) number: u64,
    pub(super) index: u32,
    /// The nodes that it hit, with their lives at that time. A life starts or ends with each start and crash of a
    /// node.
    pub(super) hit: Vec<(NodeId, u32)>,
    pub(super) words: String,
    /// Whether it never heals.
    pub(super) is_permanent: bool,
}

/// A fault that waits for an event.
#[derive(Clone, Copy, Debug)]
struct Trigger {
    fault: u32,
    /// It is due when its watch has seen this many events.
    due_after: u64,
    /// Faults that are due in one step start in the order in which they began to wait.
    ticket: u32,
}

/// The faults that wait for the same event at the same nodes. A long run collects thousands whose event never happens,
/// so they share one counter.
#[derive(Clone, Debug)]
struct Watch {
    pattern: Pattern,
    events_seen: u64,
    /// Never empty, and sorted by `due_after`.
    triggers: Vec<Trigger>,
}

/// The state of each fault of the plan. Its index in the plan identifies a fault.
#[derive(Clone, Debug, Default)]
pub(crate) struct Schedule {
    pub plan: Plan,
    pub(super) key: u64,
    patterns: Vec<Pattern>,
    pub(super) topology: Option<Sites>,
    /// See [`Foreign::tester`](crate::foreign::Foreign::tester).
    pub tester: Option<NodeId>,
    waiting: Vec<Watch>,
    tickets: u32,
    /// The bits of their patterns.
    awaited: u64,
    /// The points that the current step has passed.
    pub points: Vec<Pattern>,
    /// Faults that found no target and wait for one.
    pub(super) untargeted: Vec<u32>,
    pub(super) active: Vec<Active>,
    pub(super) started: u64,
    pub(super) names: VecMap<String, Vec<NodeId>>,
    /// The nodes that caused the events for which these faults waited.
    pub(super) trigger_nodes: VecMap<u32, NodeId>,
    /// The node that caused the event for which the current fault waited.
    pub(super) trigger_node: Option<NodeId>,
    /// Whether a role has changed since the faults without a target last looked for one.
    pub roles_changed: bool,
    /// Whether all faults have healed.
    pub(super) over: bool,
    /// No fault starts before this time.
    pub(super) quiet_until: Time,
    /// Faults that have started after a wait.
    pub waited: Vec<Waited>,
    /// Faults without an effect.
    pub no_effect: Vec<FaultId>,
    /// Their kinds, and why they had no effect.
    pub(super) reasons: Vec<(FaultKind, &'static str)>,
}

impl Schedule {
    pub(crate) fn new(plan: Plan, seed: u64, kinds: KindNames, settings: &Settings) -> Schedule {
        let pattern = |(index, fault): (u32, &PlannedFault)| {
            let known = fault.on.as_ref().and_then(|on| Pattern::read(&on.event, kinds, index));
            known.unwrap_or(Pattern::Unknown)
        };
        let patterns = (0..).zip(&plan.faults).map(pattern).collect();
        let topology = Sites::of(&settings.network);
        Schedule { key: key(seed, Stream::Fault), patterns, topology, plan, ..Schedule::default() }
    }

    pub(crate) fn get(&self, index: u32) -> &PlannedFault {
        &self.plan.faults[index as usize]
    }

    /// When all faults heal. A plan without this time never heals.
    pub(crate) fn heal(&self) -> Option<Time> {
        (self.plan.heal > Time::ZERO).then_some(self.plan.heal)
    }

    /// Whether any fault waits for an event or for a target.
    #[inline]
    pub(crate) fn is_waiting(&self) -> bool {
        !self.waiting.is_empty() || !self.untargeted.is_empty()
    }

    /// Lets a fault wait for its event.
    pub(super) fn wait(&mut self, fault: u32) {
        let Some(on) = &self.plan.faults[fault as usize].on else { return };
        let pattern = self.patterns[fault as usize];
        self.awaited |= pattern.bit();
        self.tickets += 1;

        // Join the watch for the same event at the same nodes, or start one.
        let is_alike = |moment: &Moment| moment.before == on.before && moment.by == on.by;
        let fits =
            |watch: &Watch| watch.pattern == pattern && self.moment(watch).is_some_and(is_alike);
        let index = self.waiting.iter().position(fits).unwrap_or(self.waiting.len());
        if index == self.waiting.len() {
            self.waiting.push(Watch { pattern, events_seen: 0, triggers: Vec::new() });
        }

        // Only events from now on count for this fault.
        let watch = &mut self.waiting[index];
        let due_after = watch.events_seen + u64::from(on.nth);
        let earlier = watch.triggers.partition_point(|trigger| trigger.due_after <= due_after);
        watch.triggers.insert(earlier, Trigger { fault, due_after, ticket: self.tickets });
    }

    /// What the first fault of a watch waits for. The others differ only in `nth` and `after`.
    fn moment(&self, watch: &Watch) -> Option<&Moment> {
        self.get(watch.triggers[0].fault).on.as_ref()
    }

    /// Notes that the current step has passed a point.
    pub(crate) fn pass_point(&mut self, name: &str) {
        if self.may_await(Pattern::Point(0)) {
            self.points.push(Pattern::Point(text_hash(name)));
        }
    }

    /// False if no fault waits for this event.
    #[inline]
    pub(crate) fn may_await(&self, pattern: Pattern) -> bool {
        self.awaited & pattern.bit() != 0
    }

    /// The bits of the events of a step that faults wait for. Dozens may wait, and most steps concern none of them.
    #[inline(never)]
    pub(crate) fn awaited_in<P: Process>(
        &self,
        cause: &Cause<'_, P>,
        effects: &[Effect<P>],
    ) -> u64 {
        // Foreign code has further events, and its kinds of message are costly to find.
        if const { is_foreign::<P>() } {
            return u64::MAX;
        }

        let mut bits = match cause {
            Cause::Message { message, .. } => Pattern::Receives(kind_of::<P>(message)).bit(),
            Cause::Boot => Pattern::Boots.bit(),
            _ => 0,
        };
        for effect in effects {
            bits |= match effect {
                Effect::Claim(claim) => Pattern::Fact(claim.fact.event()).bit(),
                Effect::Send { message, .. } => {
                    Pattern::Sends(kind_of::<P>(message)).bit() | Pattern::SendsUnsynced.bit()
                }
                Effect::Reply { .. } => Pattern::SendsUnsynced.bit(),
                Effect::Append { .. } | Effect::Rewrite { .. } => Pattern::Stores.bit(),
                Effect::Sync => Pattern::Syncs.bit(),
                _ => 0,
            };
        }
        if !self.points.is_empty() {
            bits |= Pattern::Point(0).bit();
        }

        self.awaited & bits
    }

    pub(super) fn had_no_effect(&mut self, index: u32, why: &'static str) {
        self.no_effect.push(self.get(index).id);
        self.reasons.push((self.get(index).fault.kind(), why));
    }

    /// The faults that a step of a node triggers, each with its delay. `before` selects those that occur before the
    /// event takes effect. `count` says how often the step contains an event. It is asked only for those in `bits`.
    pub(crate) fn triggered_by_node(
        &mut self,
        nodes: &dyn Roster,
        machine: Machine,
        before: bool,
        bits: u64,
        count: &dyn Fn(Pattern) -> u32,
    ) -> Vec<(u32, Span)> {
        let mut due = self.take_due(nodes.identity(machine), bits, &|faults, on, pattern| {
            let new = match pattern {
                _ if on.before != before => 0,
                Pattern::Point(_) => {
                    faults.points.iter().filter(|it| **it == pattern).count() as u32
                }
                _ => count(pattern),
            };
            if new > 0 && faults.waits_for(on, nodes, machine) { new } else { 0 }
        });

        // After a change of roles, the faults without a target look for one again.
        if !before && std::mem::take(&mut self.roles_changed) {
            due.extend(self.untargeted.drain(..).map(|index| (index, Span::ZERO)));
        }
        due
    }

    /// The faults that a claim of a client triggers, each with its delay. `count` says how often it claimed an event.
    pub(crate) fn triggered_by_client(
        &mut self,
        client: NodeId,
        count: &dyn Fn(usize) -> u32,
    ) -> Vec<(u32, Span)> {
        let own_site = self.site_of(client).map(str::to_owned);
        let names_client = |target: &Target| match target {
            Target::Site(site) => own_site.as_ref() == Some(site),
            _ => [Target::Node(client), Target::Clients].contains(target),
        };

        self.take_due(client, u64::MAX, &|_, on, pattern| match pattern {
            Pattern::Fact(event) if on.by.is_empty() || on.by.iter().any(names_client) => {
                count(event)
            }
            _ => 0,
        })
    }

    /// Counts the events of a step for the faults that wait, and returns those that have seen enough, each with its
    /// delay. `bits` has the kinds of event that the step may contain.
    fn take_due(
        &mut self,
        node: NodeId,
        bits: u64,
        count: &dyn Fn(&Self, &Moment, Pattern) -> u32,
    ) -> Vec<(u32, Span)> {
        // Count the new events for each watch (the faults that wait for the same event), and take out the faults that
        // have seen enough.
        let mut fired = Vec::new();
        for index in 0..self.waiting.len() {
            let watch = &self.waiting[index];
            if watch.pattern.bit() & bits == 0 {
                continue;
            }
            let new = self.moment(watch).map_or(0, |moment| count(self, moment, watch.pattern));
            if new == 0 {
                continue;
            }

            let Watch { events_seen, triggers, .. } = &mut self.waiting[index];
            *events_seen += u64::from(new);
            let reached = triggers.partition_point(|trigger| trigger.due_after <= *events_seen);
            fired.extend(triggers.drain(..reached));
        }
        if fired.is_empty() {
            return Vec::new();
        }

        // Forget the events that no fault waits for any more.
        self.waiting.retain(|watch| !watch.triggers.is_empty());
        self.awaited = self.waiting.iter().fold(0, |bits, watch| bits | watch.pattern.bit());

        // The faults start in the order in which they began to wait. Each remembers the node that triggered it.
        fired.compact_sort_by_key(|trigger| trigger.ticket);
        let mut due = Vec::new();
        for &Trigger { fault, .. } in &fired {
            self.trigger_nodes.insert(fault, node);
            let delay = self.get(fault).on.as_ref().map_or(Span::ZERO, |moment| moment.after);
            due.push((fault, delay));
        }
        due
    }

    /// Whether events of this machine count.
    fn waits_for(&self, on: &Moment, nodes: &dyn Roster, machine: Machine) -> bool {
        let me = nodes.identity(machine);
        // The tester counts only if the fault names it, or waits for a log line of any node.
        if self.tester == Some(me) {
            return on.by.contains(&Target::Node(me))
                || on.by.is_empty() && on.event.starts_with("logs ");
        }

        on.by.is_empty()
            || on.by.iter().any(|target| match target {
                Target::Node(node) => *node == me,
                Target::The(wanted) => nodes.the(*wanted) == Some(me),
                Target::A(wanted) | Target::Every(wanted) => nodes.has_role(machine, *wanted),
                Target::Named(name) => self.names.get(name).is_some_and(|hit| hit.contains(&me)),
                Target::Site(site) => self.site_of(me) == Some(site),
                _ => true,
            })
    }

    fn site_of(&self, machine: NodeId) -> Option<&str> {
        Some(self.topology.as_ref()?.site_of(machine))
    }

    /// Whether a crash that never heals has hit this node.
    pub(crate) fn stays_down(&self, node: NodeId) -> bool {
        self.active.iter().any(|active| {
            let is_crash = self.get(active.index).fault.kind().is_crash();
            active.is_permanent && is_crash && active.hit.iter().any(|(hit, _)| *hit == node)
        })
    }

    /// Begins or extends a time without faults. Returns the faults that must heal now.
    pub(crate) fn keep_quiet(&mut self, end: Time) -> Vec<u64> {
        self.quiet_until = self.quiet_until.max(end);

        self.active
            .iter()
            .filter(|active| !active.is_permanent)
            .map(|active| active.number)
            .collect()
    }

    /// No fault starts from now on. Returns those that were waiting, with the reason.
    pub(super) fn close(&mut self) -> Vec<(u32, &'static str)> {
        self.over = true;

        let mut left = Vec::new();
        for watch in &std::mem::take(&mut self.waiting) {
            for trigger in &watch.triggers {
                left.push((trigger.fault, NO_EVENT));
            }
        }
        for index in std::mem::take(&mut self.untargeted) {
            left.push((index, absent(&self.get(index).fault)));
        }

        left.compact_sort_by(Ord::cmp);
        left
    }
}

//! A trace as a list of events, and the state of the faults after each of them.

use harness::DynProtocol;
use sim_core::fault::{FaultKind, FaultPhase};
use sim_core::outcome::Outcome;
use sim_core::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use sim_core::{Fact, NodeId, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Renewals that bypass the log have numbers from here on.
const FIRST_RENEWAL: u32 = 3 << 30;

/// The index of an event in the log.
pub type EventIndex = usize;

#[derive(Debug, PartialEq)]
pub enum Event {
    /// An event that was taken out.
    Nothing,
    /// A fault starts or ends.
    Fault,
    Claims(NodeId, Fact),
    /// A Byzantine node campaigns or follows.
    Resigns(NodeId),
    /// A Byzantine node decides a slot of an epoch. This counts only as the work of a leader.
    Works(NodeId, u64, u64),
    Calls {
        client: NodeId,
        number: u32,
        op: String,
    },
    Sends {
        client: NodeId,
        number: u32,
    },
    Returns {
        client: NodeId,
        number: u32,
        is_ok: bool,
    },
    Renews {
        client: NodeId,
        number: u32,
    },
    IsRenewed {
        client: NodeId,
        number: u32,
        by: NodeId,
    },
}

#[derive(Debug)]
pub struct Fault {
    pub kind: FaultKind,
    pub hit: Vec<NodeId>,
    sides: Vec<Vec<NodeId>>,
    pub start: EventIndex,
    pub end: Option<EventIndex>,
    /// When it heals, also if this changes nothing any more, and the index of the next event.
    pub healed: Option<(u64, EventIndex)>,
}

pub struct Log {
    pub events: Vec<(u64, Event)>,
    pub faults: Vec<Fault>,
    pub end: u64,
    /// When the faults of the scenario heal at the latest.
    pub heal: u64,
    pub nodes: Vec<NodeId>,
    pub clients: Vec<NodeId>,
    pub byzantine_nodes: BTreeSet<NodeId>,
    /// For each message between two nodes: its sender, its arrival, and the index of the next event.
    pub arrivals: Vec<(NodeId, u64, EventIndex)>,
    /// The requests that are sent because of an answer.
    pub redirected: BTreeSet<EventIndex>,
    /// Each node's first decision.
    first_decisions: BTreeMap<NodeId, EventIndex>,
}

/// The number of a request, from a text that starts like `c2#47`.
fn number(text: &str) -> Option<u32> {
    text.split(' ').next()?.split_once('#')?.1.parse().ok()
}

impl Fault {
    pub fn separates(&self, one: NodeId, other: NodeId) -> bool {
        let indices = |node| (0..self.sides.len()).filter(move |i| self.sides[*i].contains(&node));
        let pairs: Vec<_> =
            indices(one).flat_map(|i| indices(other).map(move |j| (i, j))).collect();
        let is_blocked =
            |(i, j): &(usize, usize)| self.kind == FaultKind::Cut || *i == 0 || *j == 0;
        pairs.iter().all(|(i, j)| i != j) && pairs.iter().any(is_blocked)
    }

    pub fn lasts_after(&self, index: EventIndex) -> bool {
        self.start <= index && self.end.is_none_or(|end| index < end)
    }
}

impl Log {
    pub fn of(trace: &Trace, outcome: &Outcome, heal: Time, protocol: &dyn DynProtocol) -> Log {
        let mut log = Log {
            events: Vec::new(),
            faults: Vec::new(),
            end: outcome.duration.0,
            heal: heal.0,
            nodes: (0..outcome.nodes).map(NodeId).collect(),
            clients: (0..outcome.clients).map(NodeId::client).collect(),
            byzantine_nodes: BTreeSet::new(),
            arrivals: Vec::new(),
            redirected: BTreeSet::new(),
            first_decisions: BTreeMap::new(),
        };
        let (mut ids, mut refused) = (BTreeMap::new(), BTreeSet::new());
        for step in &trace.steps {
            if let TraceCause::Fault { id, kind, phase, hit, text } = &step.cause {
                let kind = FaultKind::named(kind.name()).expect("a kind");
                if *phase == FaultPhase::Starts {
                    log.byzantine_nodes
                        .extend(hit.iter().filter(|_| protocol.info().is_byzantine(kind)));
                    ids.insert(id, log.faults.len());
                    log.start_fault(kind, hit, text, step.at);
                } else if *phase == FaultPhase::Heals {
                    log.end_fault(ids[id], step.at);
                }
            }
            match step.node {
                Some(client) if client.is_client() => {
                    let first = log.events.len();
                    log.add_client(client, step, &refused);
                    if let TraceCause::Answer { .. } = step.cause {
                        log.redirected.extend(first..log.events.len());
                    }
                }
                Some(node) => log.add_node(node, step, &mut refused),
                None => {}
            }
        }
        log
    }

    fn start_fault(&mut self, kind: FaultKind, hit: &[NodeId], text: &str, at: Time) {
        let named = |side: &str| {
            let is_named = |node: &&NodeId| side.split(' ').any(|name| name == node.to_string());
            hit.iter().filter(is_named).copied().collect()
        };
        let is_cut = matches!(kind, FaultKind::Cut | FaultKind::OneWayCut);
        let sides = text.split(['|', '>']).filter(|_| is_cut).map(named).collect();
        let start = self.events.len();
        self.faults.push(Fault { kind, hit: hit.to_vec(), sides, start, end: None, healed: None });
        self.events.push((at.0, Event::Fault));
    }

    /// A crash or a pause is already over for the nodes that have crashed or restarted since.
    fn end_fault(&mut self, fault: usize, at: Time) {
        self.faults[fault].healed = Some((at.0, self.events.len()));
        let (now, it) = (self.events.len(), &self.faults[fault]);
        let stops = it.kind.is_crash() || it.kind == FaultKind::Pause;
        if !stops || it.hit.iter().any(|node| self.stops(it, *node, now)) {
            self.faults[fault].end = Some(now);
            self.events.push((at.0, Event::Fault));
        }
    }

    fn add_node(
        &mut self,
        node: NodeId,
        step: &TraceStep,
        refused: &mut BTreeSet<(NodeId, NodeId, u32)>,
    ) {
        if let TraceCause::Message { from, .. } = step.cause
            && from != node
        {
            self.arrivals.push((from, step.at.0, self.events.len()));
        }
        for effect in &step.effects {
            match effect {
                TraceEffect::Claim { fact } if !self.byzantine_nodes.contains(&node) => {
                    if let Fact::Decides { .. } = fact {
                        self.first_decisions.entry(node).or_insert(self.events.len());
                    }
                    self.events.push((step.at.0, Event::Claims(node, *fact)));
                }
                TraceEffect::Claim { fact: fact @ Fact::Leads { .. } } => {
                    self.events.push((step.at.0, Event::Claims(node, *fact)));
                }
                TraceEffect::Claim { fact: Fact::Decides { slot, epoch, .. } } => {
                    self.events.push((step.at.0, Event::Works(node, *slot, *epoch)));
                }
                TraceEffect::Claim { fact: Fact::Campaigns { .. } | Fact::Follows { .. } } => {
                    self.events.push((step.at.0, Event::Resigns(node)));
                }
                TraceEffect::Reply { client, text }
                    if text.split([' ', ',']).nth(1) == Some("refused") =>
                {
                    refused.extend(number(text).map(|number| (node, *client, number)));
                }
                _ => {}
            }
        }
    }

    /// Whether a result declines its operation, or names a leader that does not run.
    fn is_useless(&self, result: &str) -> bool {
        match Vec::from_iter(result.split(' '))[1..] {
            ["declined"] | ["undone,", ..] | ["rejected,", "cannot", ..] => true,
            [leader, "in", _] => self
                .nodes
                .iter()
                .any(|node| node.to_string() == leader && !self.runs(*node, self.events.len())),
            _ => false,
        }
    }

    /// The same run, as if clients had only written.
    pub fn without_reads(mut self, is_read: fn(&str) -> bool) -> Log {
        for (_, event) in &mut self.events {
            if matches!(event, Event::Calls { op, .. } if is_read(op)) {
                *event = Event::Nothing;
            }
        }
        self
    }

    fn add_client(
        &mut self,
        client: NodeId,
        step: &TraceStep,
        refused: &BTreeSet<(NodeId, NodeId, u32)>,
    ) {
        let useless = Vec::from_iter(step.effects.iter().filter_map(|effect| match effect {
            TraceEffect::Return { text, .. } if self.is_useless(text) => Some(text),
            _ => None,
        }));
        let mut add = |event| self.events.push((step.at.0, event));
        if let TraceCause::Answer { from, text } = &step.cause
            && let Some(number @ FIRST_RENEWAL..) = number(text)
            && !refused.contains(&(*from, client, number))
        {
            add(Event::IsRenewed { client, number, by: *from });
        }
        // A system outside the cluster, such as a database, is a client too.
        let goes_outside = |op: &String| {
            let asks = |one: &_| matches!(one, TraceEffect::Ask { to, text } if to.is_client() && text == op);
            step.effects.iter().any(asks)
        };
        let id = |text| number(text).expect("a request");
        for effect in &step.effects {
            add(match effect {
                TraceEffect::Claim { fact } => Event::Claims(client, *fact),
                TraceEffect::Invoke { text } if !goes_outside(text) => {
                    let op = text.split_once(' ').map_or("", |(_, op)| op).to_owned();
                    Event::Calls { client, number: id(text), op }
                }
                TraceEffect::Ask { text, .. } => match id(text) {
                    number @ FIRST_RENEWAL.. => Event::Renews { client, number },
                    number => Event::Sends { client, number },
                },
                TraceEffect::Return { text, ok } => Event::Returns {
                    client,
                    number: id(text),
                    is_ok: *ok && !useless.contains(&text),
                },
                _ => continue,
            });
        }
    }

    pub fn at(&self, index: EventIndex) -> u64 {
        self.events[index].0
    }

    /// The claims from this index on.
    pub fn claims(&self, from: EventIndex) -> impl Iterator<Item = (EventIndex, NodeId, Fact)> {
        self.events.iter().enumerate().skip(from).filter_map(|(index, (_, event))| match event {
            Event::Claims(node, fact) => Some((index, *node, *fact)),
            _ => None,
        })
    }

    /// The indices at which a fault starts or ends, in order.
    pub fn changes(&self) -> Vec<EventIndex> {
        let ends = self.faults.iter().filter_map(|fault| fault.end);
        let all: BTreeSet<EventIndex> =
            self.faults.iter().map(|fault| fault.start).chain(ends).collect();
        all.into_iter().collect()
    }

    pub fn crashes(&self, node: NodeId) -> impl Iterator<Item = EventIndex> {
        let all = self.faults.iter().filter(move |it| it.kind.is_crash() && it.hit.contains(&node));
        all.map(|fault| fault.start)
    }

    /// Whether this crash or pause still stops a node after this event.
    fn stops(&self, fault: &Fault, node: NodeId, index: EventIndex) -> bool {
        let replaces = |later: &Fault| {
            (later.kind.is_crash() || later.kind == FaultKind::Restart)
                && (fault.start + 1..=index).contains(&later.start)
                && later.hit.contains(&node)
        };
        fault.lasts_after(index) && fault.hit.contains(&node) && !self.faults.iter().any(replaces)
    }

    fn is_down(&self, node: NodeId, index: EventIndex) -> bool {
        self.faults.iter().any(|it| it.kind.is_crash() && self.stops(it, node, index))
    }

    pub fn is_paused(&self, node: NodeId, index: EventIndex) -> bool {
        self.faults.iter().any(|it| it.kind == FaultKind::Pause && self.stops(it, node, index))
            && !self.is_down(node, index)
    }

    pub fn runs(&self, node: NodeId, index: EventIndex) -> bool {
        !self.is_down(node, index) && !self.is_paused(node, index)
    }

    /// The cuts that last after this event, the oldest first.
    pub fn cuts(&self, index: EventIndex) -> Vec<&Fault> {
        self.faults.iter().filter(|it| !it.sides.is_empty() && it.lasts_after(index)).collect()
    }

    /// The nodes that keep the log at this index.
    pub fn servers(&self, index: EventIndex) -> Vec<NodeId> {
        let decided = self.first_decisions.iter().filter(|(_, first)| **first < index);
        let deciders: Vec<NodeId> = decided.map(|(node, _)| *node).collect();
        if deciders.len() < 3 { self.nodes.clone() } else { deciders }
    }

    /// Whether these cuts leave a node without a majority of the servers.
    pub fn is_cut_off(&self, node: NodeId, cuts: &[&Fault], index: EventIndex) -> bool {
        let servers = self.servers(index);
        let is_reached = |server: &&NodeId| !cuts.iter().any(|cut| cut.separates(node, **server));
        servers.iter().filter(is_reached).count() <= servers.len() / 2
    }

    /// The highest slot that any node has decided before this index.
    pub fn decided(&self, index: EventIndex) -> u64 {
        let slots = self.events[..index].iter().filter_map(|(_, event)| match event {
            Event::Claims(_, Fact::Decides { slot, .. }) => Some(*slot),
            _ => None,
        });
        slots.max().unwrap_or(0)
    }
}

//! Follows each update from its origin to all nodes. Checks `durability` and `convergence`, and measures residue,
//! traffic and delay.

use super::{Inspect, MAX_HIGHLIGHTS, Nodes, Step};
use crate::bits::Bits;
use crate::node::{Gossip, Record, Rules};
use crate::properties::{CONVERGENCE, DURABILITY};
use sim_core::context::{Kinds, Target};
use sim_core::outcome::{Outcome, Samples};
use sim_core::{
    Cause, Effect, Evidence, Highlight, Invariant, Machine, NodeId, RequestId, Span, Time, VecMap,
    Violation,
};
use std::cell::Cell;
use std::collections::BTreeSet;

/// All updates of a run, and the nodes that they have reached.
#[derive(Default)]
pub struct Spread<R: Inspect> {
    updates: Vec<Update<R>>,
    /// For each machine: the number of updates at its last arrival, and the first one of each chain that it lacked.
    lacking: VecMap<Machine, (usize, Vec<usize>)>,
    /// By origin and key: the last update.
    latest: VecMap<(Machine, Option<u32>), usize>,
    /// The updates whose clients have no answer yet: origin, request and place.
    unanswered: Vec<(Machine, RequestId, usize)>,
    requests: BTreeSet<RequestId>,
    repeated: u64,
    /// The number of messages that carried updates.
    carried: u64,
    rules: Option<Rules>,
    nodes: u64,
    /// Only the updates until this time must converge, so only they are evidence.
    due: Cell<Time>,
}

struct Update<R: Inspect> {
    data: R,
    origin: Machine,
    /// Its neighbours in a chain. Each update replaces the previous one, so a node that lacks one lacks the rest.
    previous: Option<usize>,
    next: Option<usize>,
    made: Time,
    is_acknowledged: bool,
    /// Its origin crashed before it was on disk, so it never left this node.
    is_void: bool,
    reached: Bits,
    arrivals: u64,
    /// The sum of the delays of all arrivals and the longest one, in nanoseconds.
    delays: u128,
    longest: u64,
}

/// The update that a client caused in this step.
pub(crate) fn own_update<'a, R: Inspect>(step: &Step<'a, R>) -> Option<&'a R> {
    step.effects.iter().find_map(|effect| match effect {
        Effect::Append { record: Record::Own(update), .. } => Some(update),
        _ => None,
    })
}

/// A step that has changed a replica must write to the disk.
pub(crate) fn check_stored<R: Inspect>(step: &Step<'_, R>) -> Result<(), Violation> {
    let is_stored = step.kinds.any_of(Kinds::WRITES) || matches!(step.cause, Cause::Boot);
    DURABILITY.require(is_stored, || {
        format!("{} did not store an update that it had received", step.node)
    })
}

/// The updates that a client or a message brought in this step.
#[inline]
pub(crate) fn brought<'a, R: Inspect>(step: &Step<'a, R>) -> Option<&'a R> {
    match step.cause {
        Cause::Message { message, .. } => message.updates(),
        Cause::Request(_) => own_update(step),
        _ => None,
    }
}

impl<R: Inspect> Invariant<Gossip<R>> for Spread<R> {
    const PROPERTIES: &'static [&'static str] = if R::DURABLE { &[DURABILITY.name] } else { &[] };

    #[inline]
    fn check(&mut self, nodes: &Nodes<R>, step: &Step<'_, R>) -> Result<(), Violation> {
        let Some(node) = nodes.process(step.machine) else { return Ok(()) };

        // A request creates an update. A request or a message can bring updates to this node.
        if let Some(update) = brought(step) {
            if let Cause::Request(request) = step.cause {
                self.repeated += u64::from(!self.requests.insert(request.id));
                self.unanswered.push((step.machine, request.id, self.updates.len()));
                self.add(update.clone(), step);
            }
            self.note_arrivals(&node.replica, step);
        }

        // Count the messages that carry updates, and note which updates a client knows of.
        for effect in step.effects {
            match effect {
                Effect::Send { to, message } if message.updates().is_some() => {
                    self.carried += if *to == Target::Peers { nodes.len() as u64 - 1 } else { 1 };
                }
                Effect::Reply { id, .. } => self.acknowledge(step.machine, *id),
                _ => {}
            }
        }

        if matches!(step.cause, Cause::Boot) { self.check_start(nodes, node, step) } else { Ok(()) }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let (count, of) = match property {
            _ if property == DURABILITY.name => (
                self.updates.iter().filter(|update| update.is_acknowledged).count(),
                "acknowledged updates",
            ),
            _ if property == CONVERGENCE.name => {
                (self.made_by(self.due.get()).count(), "updates made before the faults healed")
            }
            _ => return None,
        };
        Some(Evidence::new(count as u64, of))
    }

    /// Describes how far each of the first updates has spread.
    fn highlights(&self) -> Vec<Highlight> {
        let updates = self.made_by(self.due.get()).take(MAX_HIGHLIGHTS);
        updates.map(|update| self.describe(update)).collect()
    }

    /// Adds the measures of delay, residue and traffic.
    fn add_measures(&self, all: &Nodes<R>, end: Time, outcome: &mut Outcome) {
        // Later updates may still be on their way when the run ends.
        let due: Vec<_> = self.made_by(outcome.details.time_series.heal).collect();
        let Some(rules) = self.rules else { return };
        if due.is_empty() {
            return;
        }

        // Sum up the arrivals. The delay is a mean over those at other nodes than the origin.
        let count = due.len() as u64;
        let nodes = u64::from(outcome.nodes);
        let arrivals: u64 = due.iter().map(|update| update.arrivals).sum();
        let delays: u128 = due.iter().map(|update| update.delays).sum();
        let remote_arrivals = arrivals.saturating_sub(count).max(1);
        let missed = (count * nodes).saturating_sub(arrivals);

        // Express the time to the last arrival in rounds. In lockstep, round it up to whole ones.
        let Span(round) = rules.round;
        let grain = if rules.lockstep { round } else { 1 };
        let rounds = due.iter().map(|update| ratio(update.longest.next_multiple_of(grain), round));

        let counts = [
            ("spread-delay", (delays / u128::from(remote_arrivals)) as u64),
            ("spread-rounds", rounds.sum::<u64>() / count),
            ("residue", ratio(missed, count * nodes)),
            ("missed-updates", missed),
            ("traffic", ratio(self.carried, self.updates.len() as u64 * nodes)),
            ("repeated-updates", self.repeated),
        ];
        outcome.counts.extend(counts.map(|(name, value)| (name.to_owned(), value)));

        // An update that a live node still lacks has no final time yet, so it counts as an open wait.
        let (open, ended): (Vec<_>, Vec<_>) = due.into_iter().partition(|update| {
            update.arrivals < nodes && all.live().any(|(_, node)| !self.is_at(update, node))
        });
        outcome.samples.insert(
            "spread-time".to_owned(),
            Samples(ended.iter().map(|update| update.longest).collect()),
        );
        for update in open {
            outcome.add_open_wait("spread-time", end - update.made);
        }
    }
}

impl<R: Inspect> Update<R> {
    fn is_open(&self, machine: Machine) -> bool {
        !self.is_void && !self.reached.has(machine)
    }

    /// Records its arrival, if the node has it now. Returns whether the node still lacks it.
    fn stays_open(&mut self, replica: &R, step: &Step<'_, R>) -> bool {
        if self.is_open(step.machine) && replica.has(&self.data) {
            self.reached.set(step.machine, true);
            self.arrivals += 1;
            self.longest = (step.at - self.made).0;
            self.delays += u128::from(self.longest);
        }
        self.is_open(step.machine)
    }
}

/// A quotient, rounded to thousandths.
fn ratio(part: u64, whole: u64) -> u64 {
    ((u128::from(part) * 1_000 + u128::from(whole / 2)) / u128::from(whole)) as u64
}

impl<R: Inspect> Spread<R> {
    /// Describes how far an update has spread, or which newer one has superseded it on its way.
    fn describe(&self, update: &Update<R>) -> Highlight {
        let Update { data, arrivals, .. } = update;
        let origin = NodeId(update.origin);
        let took = Span(update.longest);
        let at = update.made + took;

        // Give no arrivals for a superseded update. They include those of the newer one, which may take another way.
        let supersedes = |other: &&Update<R>| other.data.has(data) && !data.has(&other.data);
        let mut others = self.made_by(at).filter(|other| !std::ptr::eq(*other, update));
        if let Some(newer) = others.find(supersedes) {
            let at = newer.made.max(update.made);
            let by = NodeId(newer.origin);
            let text = format!("`{data:?}` from {origin} is superseded by an update from {by}");
            return Highlight { at, text, kind: "updates that were superseded on their way" };
        }

        let nodes = self.nodes;
        let text = format!(
            "`{data:?}` from {origin} has reached {arrivals} of {nodes} nodes after {}",
            took.short()
        );
        let kind = if *arrivals < nodes {
            "updates that missed nodes"
        } else {
            "updates that reached all nodes"
        };
        Highlight { at, text, kind }
    }

    /// Describes an update from before this time that one live node has and another lacks.
    pub(crate) fn lagging(&self, nodes: &Nodes<R>, before: Time) -> Option<String> {
        self.due.set(before);
        self.made_by(before).find_map(|update| {
            let (lacks, _) = nodes.live().find(|(_, node)| !self.is_at(update, node))?;
            let (has, _) = nodes.live().find(|(_, node)| self.is_at(update, node))?;
            let lacks = nodes.identity(lacks);
            let has = nodes.identity(has);
            Some(format!("{lacks} had not caught up with `{:?}`, unlike {has},", update.data))
        })
    }

    fn made_by(&self, time: Time) -> impl Iterator<Item = &Update<R>> {
        self.updates.iter().filter(move |update| update.made <= time && !update.is_void)
    }

    /// Whether the node has the update, or the effect of one that replaces it.
    fn is_at(&self, update: &Update<R>, node: &Gossip<R>) -> bool {
        node.replica.has(&update.data)
            || self.updates.iter().any(|later| {
                node.replica.may_have_dropped(&later.data, node.policy)
                    && later.data.has(&update.data)
            })
    }

    fn add(&mut self, data: R, step: &Step<'_, R>) {
        let index = self.updates.len();
        let key = data.marks().into_iter().next().map(|(key, _)| key);
        let previous = self.latest.insert((step.machine, key), index);
        let previous = previous.filter(|previous| data.has(&self.updates[*previous].data));
        if let Some(previous) = previous {
            self.updates[previous].next = Some(index);
        }
        self.updates.push(Update {
            data,
            previous,
            next: None,
            origin: step.machine,
            made: step.at,
            is_acknowledged: false,
            is_void: false,
            reached: Bits::default(),
            arrivals: 0,
            delays: 0,
            longest: 0,
        });
    }

    /// Records the updates that have newly reached a node.
    fn note_arrivals(&mut self, replica: &R, step: &Step<'_, R>) {
        // With a single update there is nothing to skip, and a large cluster needs no entry for each node.
        if let [only] = &mut self.updates[..] {
            only.stays_open(replica, step);
            return;
        }

        // Only the first missing update of each chain needs a look. Add the chains that are new, then advance each.
        let updates = &mut self.updates;
        let (known, first) = self.lacking.entry(step.machine).or_default();
        let new = std::mem::replace(known, updates.len())..updates.len();
        first.extend(new.filter(|index| {
            updates[*index].previous.is_none_or(|previous| !updates[previous].is_open(step.machine))
        }));
        first.retain_mut(|index| {
            while !updates[*index].stays_open(replica, step) {
                let Some(next) = updates[*index].next else { return false };
                *index = next;
            }
            true
        });
    }

    fn acknowledge(&mut self, machine: Machine, id: RequestId) {
        if let Some(first) =
            self.unanswered.iter().position(|open| (open.0, open.1) == (machine, id))
        {
            self.updates[self.unanswered.remove(first).2].is_acknowledged = true;
        }
    }

    /// Checks that a node which starts still has the updates that it has acknowledged or stored.
    #[inline(never)]
    fn check_start(
        &mut self,
        nodes: &Nodes<R>,
        node: &Gossip<R>,
        step: &Step<'_, R>,
    ) -> Result<(), Violation> {
        self.rules = Some(node.rules);
        self.nodes = nodes.len() as u64;
        if let Some(update) = R::initial(step.node).filter(|_| self.updates.is_empty()) {
            self.add(update, step);
            self.note_arrivals(&node.replica, step);
        }

        // An update that the crash lost before its answer never left this node, so it need not spread.
        for (_, _, index) in self.unanswered.extract_if(.., |open| open.0 == step.machine) {
            let update = &mut self.updates[index];
            update.is_void = !node.replica.has(&update.data);
        }

        let mut own = self.updates.iter().filter(|update| update.origin == step.machine);
        let acknowledged = own.find(|update| update.is_acknowledged && !self.is_at(update, node));
        let (lost, had) = match acknowledged {
            Some(lost) => (Some(&lost.data), "acknowledged"),
            None => (self.not_restored(nodes.durable(step.machine), node), "stored"),
        };
        let Some(lost) = lost else { return Ok(()) };
        let why = format!("{} restarted without `{lost:?}`, which it had {had}", step.node);
        Err(DURABILITY.violation(why))
    }

    /// Updates that are on the disk of a node, but not in its replica. Anti-entropy would soon hide this.
    fn not_restored<'a>(
        &self,
        disk: impl Iterator<Item = &'a Record<R>>,
        node: &Gossip<R>,
    ) -> Option<&'a R> {
        // After a certificate has expired, any older value can come back, also without a restart.
        if self
            .updates
            .iter()
            .any(|update| R::default().may_have_dropped(&update.data, node.policy))
        {
            return None;
        }
        let mut stored = disk.map(|(Record::Own(data) | Record::Learned(data))| data);
        stored.find(|data| !node.replica.has(data))
    }
}

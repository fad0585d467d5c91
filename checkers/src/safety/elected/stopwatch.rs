//! Times a bad state of an election, such as "not exactly one agreed leader".
//!
//! Any fault may start an election. Only a change of the live nodes or of their links gives it more time.

use super::Elects;
use sim_core::fault::{Disturbs, FaultId, FaultKind};
use sim_core::observe::FaultPhase;
use sim_core::{Cause, Evidence, FaultStep, NodeId, Nodes, Span, Step, Time, VecMap, because};

/// Each live node, with the node that it takes for the leader.
pub(super) type Beliefs = [(NodeId, Option<NodeId>)];

/// A bad state that lasts this many times `settling` leaves its property open, however many faults it met.
const DOUBTFUL: u64 = 2;

#[derive(Clone, Debug, Default)]
pub(super) struct Stopwatch {
    pub beliefs: Vec<(NodeId, Option<NodeId>)>,
    /// The number of the step since which each node has had its belief.
    since: VecMap<NodeId, u64>,
    /// Whether no fault has occurred since they were read.
    is_current: bool,
    bad_since: Option<Time>,
    /// The last fault or restart, and the last one that gave the election more time.
    disturbed: Time,
    granted: Time,
    /// The faults that have not healed, and that can keep live nodes from hearing each other in time.
    lasting: Vec<(FaultId, FaultKind, Time)>,
    split: Split,
    /// Whether the last fault or restart was longer ago than `settling`.
    is_calm: bool,
    is_doubtful: bool,
    steps: u64,
}

/// The time with two leaders during lasting faults. An election on one side interrupts it, but does not end the split.
#[derive(Clone, Debug, Default)]
struct Split {
    earlier: Span,
    since: Option<Time>,
    /// The last two leaders.
    rivals: Vec<NodeId>,
    has_new_rival: bool,
}

/// Whether a lasting fault of this kind can keep live nodes from hearing each other in time.
fn keeps_apart(kind: FaultKind) -> bool {
    !kind.is_crash() && !matches!(kind.disturbs(), Disturbs::Disk | Disturbs::SyncedData)
}

/// Whether a fault that starts or heals changes the live nodes or their links, so that an election needs more time.
fn grants_time(step: &FaultStep<'_>) -> bool {
    let hits_only_clients = !step.hit.is_empty() && step.hit.iter().all(|node| node.is_client());
    let is_harmless = step.kind == FaultKind::Duplicate || step.kind.disturbs() == Disturbs::Clock;
    (step.kind.is_crash() || keeps_apart(step.kind)) && !is_harmless && !hits_only_clients
}

impl Stopwatch {
    /// Records a fault that starts or heals.
    pub(crate) fn on_fault(&mut self, step: &FaultStep<'_>) {
        match step.phase {
            FaultPhase::NoEffect => return,
            FaultPhase::Heals => self.lasting.retain(|(id, ..)| *id != step.id),
            FaultPhase::Starts if step.kind.lasts() && keeps_apart(step.kind) => {
                self.lasting.push((step.id, step.kind, step.at));
            }
            FaultPhase::Starts => {}
        }

        self.disturbed = step.at;
        if grants_time(step) {
            self.granted = step.at;
        }
        self.is_current = false;

        // A fault interrupts a split. When the last fault of the links heals, the split is forgotten.
        self.split.stop(step.at);
        if step.phase == FaultPhase::Heals
            && step.kind.disturbs() == Disturbs::Links
            && !self.has_cut()
        {
            self.split = Split::default();
        }
    }

    /// Whether the state of the election is bad, and has been bad for longer than the protocol may need.
    pub(crate) fn is_overdue<P: Elects>(
        &mut self,
        nodes: &Nodes<P>,
        step: &Step<'_, P>,
        is_bad: fn(&Beliefs) -> bool,
    ) -> bool {
        let Some(process) = nodes.process(step.machine) else { return false };

        // Read each node's belief about the leader again, but only if the beliefs can have changed.
        let booted = matches!(step.cause, Cause::Boot).then_some(step.node);
        let is_known = self.beliefs.binary_search(&(step.node, process.leader())).is_ok();
        if !self.is_current || !is_known || booted.is_some() {
            if !is_known || booted.is_some() {
                self.since.insert(step.node, step.number);
            }
            self.beliefs.clear();
            for (machine, process) in nodes.live() {
                self.beliefs.push((nodes.identity(machine), process.leader()));
            }
            self.on_change(step.at, booted, is_bad(&self.beliefs));
        }

        // The verdict is due long after the last fault, or long after the last change that gave the election more time.
        let settling_time = process.settling();
        self.is_calm = step.at.since(self.disturbed) > settling_time;
        let mut is_due = self.is_calm;
        if let Some(since) = self.bad_since {
            is_due |= step.at.since(since.max(self.granted)) > settling_time;
            self.is_doubtful |= step.at.since(since) > settling_time * DOUBTFUL;
        }

        // The verdict is also due if two nodes have led together for longer than a leader needs to notice another one.
        if let Some(since) = self.split.since {
            is_due |= self.split.earlier + step.at.since(since) > process.noticing();
        }

        self.steps += u64::from(is_due);
        is_due && self.bad_since.is_some()
    }

    /// Cites the steps in which these nodes have come to their beliefs.
    #[cold]
    pub(crate) fn cite(&self, nodes: &[NodeId]) {
        let mut all = Vec::new();
        for &(node, leader) in self.beliefs.iter().filter(|(node, _)| nodes.contains(node)) {
            all.extend(self.since.get(&node).map(|step| (*step, super::belief(node, leader))));
        }
        because(move |past| {
            for (step, belief) in all {
                past.step(step, format!("{belief} from here on"));
            }
        });
    }

    /// Updates the stopwatches after the beliefs were read again. `booted` is the node that has just started.
    fn on_change(&mut self, now: Time, booted: Option<NodeId>, is_bad: bool) {
        self.is_current = true;
        if booted.is_some() {
            self.disturbed = now;
            self.granted = now;
        }

        // Start or stop the time of the bad state. Start it again when the first node starts, because there was nothing
        // to elect before.
        let is_first = booted.is_some() && self.beliefs.len() == 1;
        if !is_bad {
            self.bad_since = None;
        } else if is_first || self.bad_since.is_none() {
            self.bad_since = Some(now);
        }

        if self.lasting.is_empty() {
            self.split = Split::default();
        } else {
            self.time_split(now, booted);
        }
    }

    /// Times how long several nodes lead at once (a split) while a fault lasts.
    fn time_split(&mut self, now: Time, booted: Option<NodeId>) {
        self.split.stop(now);
        let leaders = self.beliefs.iter().filter(|(node, leader)| *leader == Some(*node));
        let leaders = Vec::from_iter(leaders.map(|(node, _)| *node));

        // A rival is new if it has restarted, or if one of the last two leaders no longer leads.
        let mut is_new = booted.is_some_and(|node| self.split.rivals.contains(&node));
        if leaders.len() > 1 {
            self.split.since = Some(now);
            let has_changed = self.split.rivals.iter().any(|node| !leaders.contains(node));
            if has_changed || self.split.rivals.is_empty() {
                self.split.rivals = leaders[..2].to_vec();
            }
            is_new |= has_changed;
        }
        self.split.has_new_rival |= is_new;

        // Each new leader may cause a short overlap, so the time starts again. This does not apply during a cut.
        if is_new && !self.has_cut() {
            self.split.earlier = Span::ZERO;
        }
    }

    fn has_cut(&self) -> bool {
        self.lasting.iter().any(|(_, kind, _)| kind.disturbs() == Disturbs::Links)
    }

    pub(crate) fn has_lasting_fault(&self) -> bool {
        !self.lasting.is_empty()
    }

    pub(crate) fn is_split(&self) -> bool {
        self.split.since.is_some()
    }

    pub(crate) fn has_new_rival(&self) -> bool {
        self.is_split() && self.split.has_new_rival
    }

    /// The end of the sentence of a violation.
    pub(crate) fn circumstances(&self, now: Time) -> String {
        match self.lasting.last() {
            Some((id, kind, since)) => {
                format!("while fault {id} ({kind}) has lasted for {}", (now - *since).short())
            }
            None if !self.is_calm => "long after the last change of nodes or links".to_owned(),
            None => "long after the last fault or restart".to_owned(),
        }
    }

    pub(crate) fn evidence(&self) -> Evidence {
        Evidence::new(self.steps, "steps at which the election had to be over")
    }

    pub(crate) fn doubt(&self) -> Option<&'static str> {
        self.is_doubtful
            .then_some("an election took far too long, but new faults may have caused that")
    }
}

impl Split {
    fn stop(&mut self, now: Time) {
        self.earlier += now.since(self.since.take().unwrap_or(now));
    }
}

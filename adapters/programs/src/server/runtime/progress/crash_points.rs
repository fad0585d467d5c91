//! Chooses the crash points of the faults that wait for one. A program reveals its points only by passing them, so each
//! pass is a draw. Its chance is the lower the more often the point occurs, which gives all points the same share.

use crate::server::runtime::life_cycle::State;
use common::Job;
use native::{Call, Side};
use sim_core::drive::replay::stable_hash;
use sim_core::fault::{FaultId, FaultKind};
use sim_core::foreign::CRASH_POINT;
use sim_core::outcome::Outcome;
use sim_core::sorted::VecMap;
use sim_core::{FaultStep, Highlight, NodeId, Rng, Span, Time};

/// The mean time for which a fault waits. Several then wait at once, so that one is ready for a rare point.
const WAIT: Span = Span::millis(1_500);
/// A point is rare if this much time lies between its passes.
const RARE: Span = Span::millis(400);
/// How often a run tries a point with one kind of crash. Each torn crash leaves other bytes.
const TORN_TRIES: usize = 3;
/// Names of files that we cannot recognise as random would make ever more points.
const MOST_POINTS: usize = 1_000;

/// The same call is another point in another service, and in the code that recovers or shuts down.
pub struct Place<'a> {
    pub node: NodeId,
    /// Its group, with the name.
    pub service: Option<(usize, &'a str)>,
    pub state: State,
}

struct Waiting {
    id: FaultId,
    kind: FaultKind,
    /// A part of the name of its point. If it is empty, the seed chooses.
    wanted: String,
    /// How long after its point it occurs.
    after: Span,
    found: Option<Pass>,
}

#[derive(Clone)]
struct Pass {
    node: NodeId,
    at: Time,
    name: String,
    is_open: bool,
}

struct Point {
    call: (Side, Call),
    is_at_start: bool,
    service: Option<usize>,
    passes: u64,
    tried: Vec<FaultKind>,
}

#[derive(Default)]
pub struct CrashPoints {
    seed: u64,
    /// The time of the first pass, and the time at which faults end.
    since: Option<Time>,
    until: Time,
    last_crash: Time,
    crashes: u32,
    /// By their places in the plan.
    faults: VecMap<u32, Waiting>,
    points: VecMap<String, Point>,
    /// The number of points of each service. A database has many, but must not take all faults.
    sizes: VecMap<Option<usize>, u64>,
    /// Where the last step has ended.
    current: Option<Pass>,
    chosen: Vec<(FaultId, Time, NodeId, String)>,
}

fn is_unsynced(point: &Point) -> bool {
    matches!(
        point.call,
        (Side::Before, Call::Sync) | (Side::After, Call::Write | Call::Rename | Call::Remove)
    )
}

/// A torn crash or a kill differs from a power cut only where a change is unsynced. And each crash leads to the points
/// of a start, so these would take most faults before the program has any data.
fn weighted(chance: u64, point: &Point, kind: FaultKind) -> u64 {
    chance * if is_unsynced(point) && kind != FaultKind::Crash || !kind.is_crash() { 3 } else { 1 }
        / if point.is_at_start { 4 } else { 1 }
}

impl CrashPoints {
    pub fn new(job: &Job<'_>) -> CrashPoints {
        let mut faults = VecMap::new();
        for (place, one) in (0..).zip(&job.plan.strikes) {
            if let Some(on) = &one.on
                && let Some(wanted) = on.event.strip_prefix(CRASH_POINT)
            {
                let (id, kind, wanted) = (one.id, one.fault.kind(), wanted.trim().to_owned());
                faults.insert(place, Waiting { id, kind, wanted, after: on.after, found: None });
            }
        }
        CrashPoints { seed: job.seed, until: job.plan.heal, faults, ..CrashPoints::default() }
    }

    pub fn is_awaited(&self) -> bool {
        !self.faults.is_empty()
    }

    /// After each step of a node.
    pub fn reach(
        &mut self,
        Place { node, service, state }: Place<'_>,
        at: Time,
        reached: Option<native::Point>,
    ) {
        self.current = None;
        let Some(reached) = reached.filter(|_| at < self.until) else { return };
        let mut name = reached.to_string();
        if let Some((_, group)) = service {
            name.extend([" in ", group]);
        }
        name += match state {
            State::Stopping => " while it stops",
            State::Ready => "",
            _ => " while it starts",
        };
        let mut is_at_start = !matches!(state, State::Stopping | State::Ready);
        if self.points.len() >= MOST_POINTS && !self.points.contains_key(&name) {
            name = Vec::from_iter(name.split(' ').take(2).chain(["*"])).join(" ");
            is_at_start = false;
        }
        self.since.get_or_insert(at);
        let (call, service) = ((reached.side, reached.call), service.map(|(group, _)| group));
        let new = Point { call, is_at_start, service, passes: 0, tried: Vec::new() };
        let point = self.points.entry(name.clone()).or_insert(new);
        *self.sizes.entry(service).or_default() += u64::from(point.passes == 0);
        point.passes += 1;
        let pass = Pass { node, at, name, is_open: false };
        self.current = Some(Pass { is_open: self.is_open(&pass), ..pass });
    }

    /// Whether the fault at this place of the plan takes the current point.
    pub fn is_due(&mut self, place: u32) -> bool {
        let (Some(pass), Some(fault)) = (&self.current, self.faults.get_mut(&place)) else {
            return false;
        };
        if !fault.wanted.is_empty() {
            let fits = pass.name.contains(&fault.wanted);
            fault.found = fits.then(|| pass.clone());
            return fits;
        }
        let (id, kind) = (fault.id, fault.kind);
        let is_due = pass.is_open && self.draws(pass, id, kind);
        if let Some(fault) = self.faults.get_mut(&place) {
            fault.found = self.current.take_if(|_| is_due);
        }
        is_due
    }

    fn draws(&self, pass: &Pass, id: FaultId, kind: FaultKind) -> bool {
        let point = &self.points[&pass.name];
        let (most, fits) = match kind {
            FaultKind::TornCrash => (TORN_TRIES, true),
            FaultKind::IoError => (1, point.call == (Side::Before, Call::Sync)),
            FaultKind::FullDisk => {
                (1, matches!(point.call, (Side::Before, Call::Write | Call::Create)))
            }
            _ => (1, true),
        };
        let all = WAIT.0 * self.sizes[&point.service] * self.sizes.len() as u64;
        let chance =
            weighted(self.interval(point, pass.at).0, point, kind) / (1 + point.tried.len() as u64);
        fits && point.tried.iter().filter(|it| **it == kind).count() < most
            && Rng::named(self.seed, stable_hash(&(id, &pass.name, point.passes))).below(all)
                < chance.min(all / 2)
    }

    /// An estimate of the time between two passes.
    fn interval(&self, point: &Point, now: Time) -> Span {
        Span(now.since(self.since.unwrap_or_default()).0 / (point.passes + 1))
    }

    /// Whether any fault may take this pass.
    fn is_open(&self, Pass { name, at, .. }: &Pass) -> bool {
        let is_rare = |point: &&Point| self.interval(point, *at) >= RARE && !point.is_at_start;
        let (point, rare) = (&self.points[name], || self.points.values().filter(is_rare));
        if is_rare(&point) {
            // Rare points come in a row, as in a compaction. The first ones must not take all crashes.
            let row = rare().filter(|it| it.service == point.service).count() as u64;
            let odds = (row / 3).clamp(1, 6)
                * (1 + 4 * point.tried.len() as u64)
                * if is_unsynced(point) { 1 } else { 2 };
            return Rng::named(self.seed, stable_hash(&(name, point.passes))).below(odds) == 0;
        }
        // Some work begins only after a long life. So in half of the seeds, some lives end only at a rare point.
        let is_patient = matches!(self.seed % 8, 0 | 1 | 6 | 7) && self.crashes.is_multiple_of(3);
        !is_patient
            || at.since(self.last_crash).0 > self.until.0 / 3
            || self.crashes > 0 && rare().next().is_none()
    }

    /// For a fault that occurs: its id and its point, which reports add to its sentence.
    pub fn see_fault(&mut self, step: &FaultStep<'_>) -> Option<Highlight> {
        let fault = self.faults.values_mut().find(|it| it.id == step.id)?;
        let Pass { node, at, name, .. } = fault.found.take()?;
        self.points.get_mut(&name)?.tried.extend(step.hit.contains(&node).then_some(fault.kind));
        if fault.kind.is_crash() {
            (self.last_crash, self.crashes) = (at, self.crashes + 1);
        }
        let when = match fault.after {
            Span::ZERO => "at".to_owned(),
            after => format!("{} after", after.short()),
        };
        let text = format!("{} {when} the crash point `{name}`", step.id);
        self.chosen.extend(fault.wanted.is_empty().then_some((step.id, at, node, name)));
        Some(Highlight { at: step.at, text, kind: "crash points" })
    }

    pub fn report(self, outcome: &mut Outcome) {
        // Cuts and stalls also wait for these points.
        let has_crashes = self.faults.values().any(|fault| fault.kind.is_crash());
        self.points.iter().filter(|_| has_crashes).for_each(|(name, it)| {
            outcome.notes.add_crash_point(name, it.tried.iter().any(|kind| kind.is_crash()))
        });
        outcome.crash_points = self.chosen;
    }
}

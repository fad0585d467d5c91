//! Chooses the crash points of the faults that wait for one. A program reveals its points only by passing them, so each
//! pass is a draw. Its chance is the lower the more often the point occurs, which gives all points the same share.

use crate::server::runtime::connection_faults::Awaited;
use crate::server::runtime::life_cycle::State;
use crate::server::runtime::requests::{Aim, End, Kinds, Request, Traffic, Work};
use harness::Job;
use native::{Call, Side};
use sim_core::cause::Hit;
use sim_core::drive::replay::{stable_hash, text_hash};
use sim_core::fault::{FaultId, FaultKind, Target};
use sim_core::foreign::{CRASH_POINT, SENDS_DATA, requests};
use sim_core::moments::{MomentKind, SeenMoment};
use sim_core::observe::FaultPhase;
use sim_core::outcome::Outcome;
use sim_core::sorted::VecMap;
use sim_core::{FaultStep, Highlight, NodeId, Rng, Span, Time};
use sockets::Packet;
use std::cmp::Reverse;

/// The mean time for which a fault waits. Several then wait at once, so that one is ready for a rare point.
const WAIT: Span = Span::millis(1_500);
/// A point is rare if this much time lies between its passes.
const RARE: Span = Span::millis(400);
/// How often a run tries a point with a crash whose result varies. A torn crash leaves other bytes each time, and
/// what a kill leaves unsynced depends on the next fault.
const TRIES: usize = 3;
/// Names of files that we cannot recognise as random would make ever more points.
const MAX_POINTS: usize = 1_000;

/// The same call is another point in another service, and in the code that recovers or shuts down.
pub(crate) struct Place<'a> {
    pub group: Option<usize>,
    pub state: State,
    /// The node itself, and the other end if the call uses a connection.
    pub ends: [End<'a>; 2],
}

/// The names of a point, and the request to which its call belongs.
struct Naming {
    /// The whole name, the name without the request, and the name that reports show.
    name: String,
    short_name: String,
    shown: String,
    /// The name of the request, as reports show it.
    subject: Option<String>,
    request: Option<Request>,
    is_at_start: bool,
}

/// The point that a fault waits for.
enum Wanted {
    /// The seed chooses it.
    Any,
    /// A part of its name.
    Named(String),
    /// The series of [`Aim`] that chooses it.
    Request(usize),
}

struct Waiting {
    id: FaultId,
    kind: FaultKind,
    wanted: Wanted,
    by: Vec<Target>,
    /// The nodes that it has hit.
    hit: Vec<NodeId>,
    /// How long after its point it occurs.
    after: Span,
    found: Option<Pass>,
}

impl Waiting {
    fn awaited(&self, node: NodeId) -> Awaited {
        let Some(Pass { request: Some(request), .. }) = &self.found else { return Awaited::Sent };
        let has_answered = request.stage == requests::Stage::AnswerSent && request.peer == node;
        if has_answered && self.kind == FaultKind::Reset {
            Awaited::IncomingRequest
        } else if [request.sender, request.peer].contains(&node) {
            Awaited::SentOn(request.connection)
        } else {
            Awaited::Sent
        }
    }
}

#[derive(Clone)]
struct Pass {
    node: NodeId,
    at: Time,
    /// With the private and with the shown name of its request.
    name: String,
    shown: String,
    /// That shown name alone.
    subject: Option<String>,
    /// The last pass before it, or else the first pass of any point.
    previous: Time,
    /// Without the name of its request.
    short_name: String,
    request: Option<Request>,
    /// If it follows a change of a file: its number among the writes of a periodic job.
    in_job: Option<u32>,
    is_open: bool,
}

struct Point {
    shown: String,
    call: (Side, Call),
    is_at_start: bool,
    service: Option<usize>,
    passes: u64,
    first: Time,
    /// Its last pass, and the time since the one before.
    last: Time,
    pause: Span,
    tried: Vec<FaultKind>,
}

#[derive(Default)]
pub(crate) struct CrashPoints {
    seed: u64,
    /// The time of the first pass, and the time at which faults end.
    since: Option<Time>,
    until: Time,
    last_crash: Time,
    crashes: u32,
    /// Whether all faults whose points the seed chooses are failed syncs.
    has_only_errors: bool,
    /// By their places in the plan.
    faults: VecMap<u32, Waiting>,
    points: VecMap<String, Point>,
    /// The number of points with each short name. They have one share together, so that files keep theirs.
    short_names: VecMap<String, u64>,
    /// The number of points of each service. A database has many, but must not take all faults.
    sizes: VecMap<Option<usize>, u64>,
    /// Where the last step has ended.
    current: Option<Pass>,
    chosen: Vec<(FaultId, Time, NodeId, String)>,
    /// By shown name.
    last_passes: VecMap<String, Time>,
    /// The passes of the points at which a search can aim, by their events. None unless the job asks for them.
    moments: Option<VecMap<(MomentKind, String), Vec<Time>>>,
    traffic: Traffic,
    kinds: Kinds,
    pub aim: Aim,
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

/// Such as `before answer [GET /cart] at port 80`.
fn with_request(point: &native::Point, transfer: &native::Transfer, name: &str) -> String {
    use requests::Stage::{AnswerRead, AnswerSent, BeforeAnswer, RequestRead};
    let side = if point.side == Side::Before { "before" } else { "after" };
    let (what, preposition) = match transfer.stage {
        RequestRead => ("request", "at"),
        BeforeAnswer | AnswerSent => ("answer", "at"),
        AnswerRead => ("answer", "from"),
        _ => ("request", "to"),
    };
    format!("{side} {what} [{name}] {preposition} port {}", transfer.port)
}

/// The moment to which a point belongs, if a search aims at it. Each node has its own port, so a moment has none.
fn moment_of(point: &native::Point, shown: &str) -> Option<(MomentKind, String)> {
    use requests::Stage::{AnswerSent, RequestSent};
    let (kind, name) = match &point.transfer {
        None if point.side == Side::After && point.call != Call::Transfer => {
            (MomentKind::Stores, shown)
        }
        Some(transfer) if [RequestSent, AnswerSent].contains(&transfer.stage) => {
            (MomentKind::Sends, shown.rsplit_once(" port ")?.0)
        }
        _ => return None,
    };
    Some((kind, format!("{CRASH_POINT} {}", name.trim_end_matches(" while it starts"))))
}

/// The end of the name of a point, such as ` in db while it starts`.
fn describe_place(service: Option<&str>, state: State) -> String {
    let place = service.map_or(String::new(), |service| format!(" in {service}"));
    place
        + match state {
            State::Stopping => " while it stops",
            State::Ready => "",
            _ => " while it starts",
        }
}

impl Point {
    /// A point that is reached at this time, before that pass is counted.
    fn new(
        shown: String,
        call: (Side, Call),
        is_at_start: bool,
        service: Option<usize>,
        at: Time,
    ) -> Point {
        let pause = Span::ZERO;
        Point {
            shown,
            call,
            is_at_start,
            service,
            passes: 0,
            first: at,
            last: at,
            pause,
            tried: Vec::new(),
        }
    }
}

impl CrashPoints {
    /// Collects the faults of the plan that wait for a crash point.
    pub(crate) fn new(job: &Job<'_>, traffic: Traffic) -> CrashPoints {
        let mut all =
            CrashPoints { seed: job.seed, until: job.plan.heal, traffic, ..CrashPoints::default() };
        all.moments = job.extras.moments.then(VecMap::default);
        for (index, planned) in (0..).zip(&job.plan.faults) {
            let Some(on) = &planned.on else { continue };
            let Some(text) = on.event.strip_prefix(CRASH_POINT).map(str::trim) else { continue };
            let id = planned.id;
            let kind = planned.fault.kind();

            // A fault waits for a stage of a request, for a point with a name, or for any point.
            let aimed = requests::read(&on.event);
            if let Some((_, requests::Pick::Late { .. })) = aimed {
                all.kinds.late.from.get_or_insert(planned.at);
            }
            let wanted = match aimed {
                Some((stage, pick)) => Wanted::Request(all.aim.add(stage, pick, kind)),
                None if text.is_empty() => Wanted::Any,
                None => Wanted::Named(text.to_owned()),
            };
            let by = on.by.clone();
            let waiting =
                Waiting { id, kind, wanted, by, hit: Vec::new(), after: on.after, found: None };
            all.faults.insert(index, waiting);
        }

        // Note whether each fault whose point the seed chooses is a failed call, and no crash.
        let is_error = |fault: &Waiting| {
            fault.kind == FaultKind::IoError || !matches!(fault.wanted, Wanted::Any)
        };
        all.has_only_errors = all.faults.values().all(is_error);
        all
    }

    pub(crate) fn is_awaited(&self) -> bool {
        !self.faults.is_empty() || self.moments.is_some()
    }

    pub(crate) fn on_sent(&mut self, packet: &Packet, at: Time) {
        if self.is_awaited() && at < self.until {
            self.traffic.on_sent(packet, at);
        }
    }

    /// Before each step of any machine.
    pub(crate) fn leave(&mut self) {
        self.current = None;
    }

    /// Names the crash point at which a step has ended, counts this pass of it, and makes the pass the current one.
    pub(crate) fn reach(&mut self, place: Place<'_>, at: Time, reached: native::Point) {
        if at >= self.until {
            return;
        }
        if self.since.is_none() {
            self.since = Some(at);
            self.aim.begin(self.seed, at, self.until);
        }

        // Count this pass of the point.
        let node = place.ends[0].node;
        let service = place.group;
        let Naming { name, short_name, shown, subject, request, is_at_start } =
            self.name_point(place, &reached, at);
        if let Some(moments) = &mut self.moments
            && let Some(moment) = moment_of(&reached, &shown)
        {
            moments.entry(moment).or_default().push(at);
        }
        let previous = self.last_passes.insert(shown.clone(), at).or(self.since).unwrap_or(at);
        let point =
            Point::new(shown.clone(), (reached.side, reached.call), is_at_start, service, at);
        let first = self.count_pass(&name, &short_name, point);

        // Report a change of a file to the search for periodic jobs, which returns its number in its job.
        let is_change =
            reached.side == Side::After && ![Call::Sync, Call::Transfer].contains(&reached.call);
        let work = Work { node, write: Some(text_hash(&name)), first };
        let in_job = if is_change { self.kinds.late.on_change(work, at) } else { None };

        let mut pass = Pass {
            in_job,
            node,
            at,
            name,
            shown,
            subject,
            previous,
            short_name,
            request,
            is_open: false,
        };
        pass.is_open = self.is_open(&pass);
        self.current = Some(pass);
    }

    /// Names a point by its call and its place. If the call belongs to a request, this also counts that request.
    fn name_point(&mut self, place: Place<'_>, reached: &native::Point, at: Time) -> Naming {
        let Place { group, state, ends } = place;
        let suffix = describe_place(group.map(|_| ends[0].service), state);
        let mut name = format!("{reached}{suffix}");
        let mut is_at_start = !matches!(state, State::Stopping | State::Ready);

        // Add the name of the request, if there is one.
        if let Some(transfer) = &reached.transfer {
            let current = self.traffic.pass(transfer, at);
            return Naming {
                request: Some(self.kinds.pass(transfer, &current, ends, at)),
                short_name: name,
                name: with_request(reached, transfer, &current.name.private) + &suffix,
                shown: with_request(reached, transfer, &current.name.shown) + &suffix,
                subject: Some(current.name.shown),
                is_at_start,
            };
        }

        // Beyond the limit, let new points share the first two words of their names. Requests have their own limit.
        if self.short_names.len() >= MAX_POINTS && !self.points.contains_key(&name) {
            name = Vec::from_iter(name.split(' ').take(2).chain(["*"])).join(" ");
            is_at_start = false;
        }
        let short_name = name.clone();
        let shown = crate::launch::secrets::redact(&name);
        Naming { shown, name, short_name, subject: None, request: None, is_at_start }
    }

    /// Counts a pass of the point with this name, and returns the time of its first pass. `new` is the point as it is
    /// added if this pass is the first.
    fn count_pass(&mut self, name: &str, short_name: &str, new: Point) -> Time {
        let Point { service, last: at, .. } = new;
        let point = self.points.entry(name.to_owned()).or_insert(new);
        if point.passes == 0 {
            let names = self.short_names.entry(short_name.to_owned()).or_default();
            *self.sizes.entry(service).or_default() += u64::from(*names == 0);
            *names += 1;
        }
        point.passes += 1;
        (point.last, point.pause) = (at, at.since(point.last));
        point.first
    }

    /// Whether the fault at this index of the plan takes the current point.
    pub(crate) fn is_due(&mut self, index: u32) -> bool {
        let (Some(pass), Some(fault)) = (&self.current, self.faults.get(&index)) else {
            return false;
        };
        let is_other = |target: &Target| matches!(target, Target::Node(node) if *node != pass.node);
        let is_due = match (&fault.wanted, &pass.request) {
            _ if !fault.by.is_empty() && fault.by.iter().all(is_other) => false,
            // A stored `write` must not find a request of this name.
            (Wanted::Named(text), Some(_)) if !text.contains('[') => pass.short_name.contains(text),
            (Wanted::Named(text), _) => pass.name.contains(text) || pass.shown.contains(text),
            // The requests of this run have their own faults.
            (Wanted::Any, Some(_)) if self.aim.has_faults() => false,
            (Wanted::Any, _) if self.has_only_errors => self.fails_sync(pass),
            (Wanted::Any, _) => pass.is_open && self.draws(pass, fault.id, fault.kind),
            (Wanted::Request(series), Some(request)) => {
                self.aim.takes(fault.id, *series, request, &self.kinds, pass.at)
            }
            (Wanted::Request(series), None) => pass.in_job.is_some_and(|number| {
                let change = (text_hash(&pass.name), number);
                self.aim.takes_change((fault.id, *series), change, pass.node)
            }),
        };

        if is_due && let Some(fault) = self.faults.get_mut(&index) {
            let is_named = matches!(fault.wanted, Wanted::Named(_));
            fault.found = if is_named { self.current.clone() } else { self.current.take() };
        }
        is_due
    }

    /// An error takes no time, so it need not be spread over the run. Some errors end the server, and its restart can
    /// repair the others. So each seed leaves out most points, except rare ones that stand for many files.
    fn fails_sync(&self, pass: &Pass) -> bool {
        let point = &self.points[&pass.name];
        let draw = |passes: u64| Rng::named(self.seed, stable_hash(&(&pass.name, passes)));
        let is_data = pass.name.contains('*') && point.pause >= RARE;
        point.call == (Side::Before, Call::Sync)
            && !point.is_at_start
            && point.tried.len() < 2
            && (is_data || draw(0).below(3) == 0)
            && draw(point.passes).below(2) == 0
    }

    fn draws(&self, pass: &Pass, id: FaultId, kind: FaultKind) -> bool {
        let point = &self.points[&pass.name];
        let (max, fits) = match kind {
            FaultKind::TornCrash => (TRIES, true),
            FaultKind::Kill if is_unsynced(point) => (TRIES, true),
            FaultKind::IoError => (1, point.call == (Side::Before, Call::Sync)),
            FaultKind::FullDisk => {
                (1, matches!(point.call, (Side::Before, Call::Write | Call::Create)))
            }
            _ => (1, true),
        };

        let all = WAIT.0 * self.sizes[&point.service] * self.sizes.len() as u64;
        let chance = weighted(self.interval(point, pass.at).0, point, kind)
            / (1 + point.tried.len() as u64)
            / self.short_names.get(&pass.short_name).unwrap_or(&1);
        fits && point.tried.iter().filter(|tried| **tried == kind).count() < max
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
        let point = &self.points[name];
        let rare = || self.points.values().filter(is_rare);
        if is_rare(&point) {
            // Rare points come in a row, as in a compaction. The first ones must not take all crashes.
            let row = rare().filter(|other| other.service == point.service).count() as u64;
            let odds = (row / 3).clamp(1, 6)
                * (1 + 4 * point.tried.len() as u64)
                * if is_unsynced(point) { 1 } else { 2 };
            return Rng::named(self.seed, stable_hash(&(name, point.passes))).below(odds) == 0;
        }

        // Some work begins only after a long life. So in half of the seeds, some lives end only at a rare point.
        let is_patient = Rng::named(self.seed, stable_hash(&"patience")).below(2) == 0
            && self.crashes.is_multiple_of(3);
        !is_patient
            || at.since(self.last_crash).0 > self.until.0 / 3
            || self.crashes > 0 && rare().next().is_none()
    }

    /// Follows a step of a fault. If the fault has just occurred at a point, returns a highlight that names the point.
    pub(crate) fn on_fault(&mut self, step: &FaultStep<'_>) -> Option<Highlight> {
        // Make way for the next fault as soon as this one is over.
        let has_occurred = step.phase == FaultPhase::Starts;
        if !has_occurred || !step.kind.lasts() {
            self.aim.on_end(step.id, step.at);
        }
        if !has_occurred {
            return None;
        }

        // If the fault has waited for a point, count it as tried there.
        self.kinds.on_fault(step.kind, step.hit, step.at);
        let fault = self.faults.values_mut().find(|fault| fault.id == step.id)?;
        let Pass { node, at, name, shown, .. } = fault.found.clone()?;
        fault.hit = step.hit.to_vec();
        if step.hit.contains(&node) {
            self.points.get_mut(&name)?.tried.push(fault.kind);
        }
        if fault.kind.is_crash() {
            self.last_crash = at;
            self.crashes += 1;
        }

        // Describe the point for the report.
        let when = match fault.after {
            Span::ZERO => "at".to_owned(),
            after => format!("{} after", after.short()),
        };
        let text = format!("{} {when} the crash point `{shown}`", step.id);

        // Remember a point that the run has chosen itself, and count the try.
        if !matches!(fault.wanted, Wanted::Named(_)) {
            self.chosen.push((step.id, at, node, shown));
        }
        if !step.kind.is_of_connection() {
            self.count_try(step.id);
        }
        Some(Highlight { at: step.at, text, kind: "crash points" })
    }

    /// The point at which this fault has occurred.
    pub(crate) fn hit(&self, id: FaultId) -> Option<Hit> {
        let fault = self.faults.values().find(|fault| fault.id == id)?;
        let Pass { node, at, shown, subject, previous, .. } = fault.found.clone()?;
        Some(Hit {
            fault: id,
            kind: fault.kind,
            node,
            request: subject,
            point: shown,
            previous,
            at,
        })
    }

    /// A fault of a connection counts only when it has met a message.
    pub(crate) fn on_effect(&mut self, id: FaultId, at: Time) {
        self.aim.on_end(id, at);
        self.count_try(id);
    }

    fn count_try(&mut self, id: FaultId) {
        if let Some(fault) = self.faults.values().find(|fault| fault.id == id)
            && let Some(Pass { request: Some(request), .. }) = &fault.found
        {
            for node in &fault.hit {
                // The next request can be of any kind.
                if fault.awaited(*node) != Awaited::IncomingRequest {
                    self.kinds.on_try(request, fault.kind, *node);
                }
            }
        }
    }

    /// The message that a fault of a connection takes at this node.
    pub(crate) fn awaited(&self, id: FaultId, node: NodeId) -> Awaited {
        self.faults
            .values()
            .find(|fault| fault.id == id)
            .map_or(Awaited::Sent, |fault| fault.awaited(node))
    }

    /// Users must guess the name of a request.
    fn hint(&self, fault: &Waiting) -> Option<String> {
        let Wanted::Named(text) = &fault.wanted else { return None };
        if !text.contains('[')
            || self.points.keys().chain(self.last_passes.keys()).any(|name| name.contains(text))
        {
            return None;
        }

        let likeness = |name: &&String| {
            let triples = text.as_bytes().windows(3);
            (
                triples
                    .filter(|triple| name.as_bytes().windows(3).any(|own| own == *triple))
                    .count(),
                Reverse(name.len()),
            )
        };
        let nearest = self.last_passes.keys().max_by_key(likeness)?;
        Some(format!(
            "in a run, fault {} never reached its crash point; the most similar one that was reached is `{nearest}`",
            fault.id.fault
        ))
    }

    pub(crate) fn report(self, outcome: &mut Outcome) {
        // Cuts and stalls also wait for these points.
        let has_crashes = self.faults.values().any(|fault| fault.kind.is_crash());
        for point in self.points.values() {
            let name = &point.shown;
            if has_crashes {
                outcome.notes.add_crash_point(name, point.tried.iter().any(|kind| kind.is_crash()));
            } else {
                outcome.notes.add_reached_point(name);
            }
        }
        if let Some(hint) = self.faults.values().find_map(|fault| self.hint(fault)) {
            outcome.notes.add(&hint, None);
        }
        self.kinds.report(self.aim.has_faults(), &mut outcome.notes);
        outcome.faults.crash_points = self.chosen;

        // The world sees only packets and changes of files, most of which these points name better.
        let seen = &mut outcome.faults.seen.moments;
        seen.retain(|moment| moment.kind == MomentKind::Fact || moment.event == SENDS_DATA);
        for ((kind, event), times) in self.moments.unwrap_or_default() {
            seen.push(SeenMoment { kind, event, times });
        }
    }
}

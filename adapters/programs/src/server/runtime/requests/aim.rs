//! Whether a fault of the swarm takes the current request. A run cannot know what other runs have tried. So all runs
//! have the kinds in one order, and each round starts where earlier rounds have left the widest gap.
//!
//! If a run used what others have tried, its seed alone could not replay it.

use super::kinds::{Kind, Kinds, Request};
use sim_core::fault::{FaultId, FaultKind};
use sim_core::foreign::requests::{Pick, Stage};
use sim_core::sorted::VecMap;
use sim_core::{NodeId, Rng, Span, Time};

/// Times, in hundredths of the time for faults. Services get a pause after the fault of a process.
const PAUSE: u64 = 1;
/// A kind is rare if this much time lies between its requests.
const RARE: u64 = 8;
/// If other kinds should come first, a fault waits this long for them, and lets this many requests of the current kind
/// pass. The others may follow only from a request that succeeds.
const PATIENCE: u64 = 7;
const PASSES: u32 = 4;
/// Reads wait this long for the first write, and for one that may come again.
const RECENT: u64 = 20;
/// After this time without a request, services probably send none.
const NO_SENDERS: u64 = 30;

/// The faults that do the same at the same stage of a request.
struct Series {
    stage: Stage,
    pick: Pick,
    fault: FaultKind,
    planned: u32,
    left: u32,
    /// By kind: its faults, and the requests that have passed for the sake of other kinds.
    tries: VecMap<u64, u32>,
    passed: VecMap<u64, u32>,
    /// The number of tries at common kinds, less those at rare ones.
    credit: i32,
    /// The last point at which one of its faults has asked. The others would get the same answer.
    asked: Option<(NodeId, Time)>,
}

/// The faults of a lane follow each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lane {
    Processes,
    /// Those of one sending service.
    Connections(u64),
    Recoveries,
}

#[derive(Clone, Copy, PartialEq)]
enum State {
    /// With the node that must be ready again afterwards.
    Busy(FaultId, Option<NodeId>),
    Restarts(NodeId),
    FreeSince(Time),
}

#[derive(Default)]
pub(crate) struct Aim {
    series: Vec<Series>,
    lanes: VecMap<Lane, State>,
    seed: u64,
    start: Time,
    hundredth: Span,
}

impl Aim {
    /// Adds a fault, and returns its series.
    pub(crate) fn add(&mut self, stage: Stage, pick: Pick, fault: FaultKind) -> usize {
        let known = self
            .series
            .iter()
            .position(|series| (series.stage, series.pick, series.fault) == (stage, pick, fault));
        let index = known.unwrap_or(self.series.len());
        if known.is_none() {
            self.series.push(Series {
                stage,
                pick,
                fault,
                planned: 0,
                left: 0,
                passed: VecMap::new(),
                tries: VecMap::new(),
                credit: 0,
                asked: None,
            });
        }
        self.series[index].planned += 1;
        self.series[index].left += 1;
        index
    }

    pub(crate) fn has_faults(&self) -> bool {
        !self.series.is_empty()
    }

    /// At the first crash point of a run.
    pub(crate) fn begin(&mut self, seed: u64, start: Time, end: Time) {
        (self.seed, self.start, self.hundredth) = (seed, start, Span(end.since(start).0 / 100));
    }

    pub(crate) fn on_end(&mut self, fault: FaultId, at: Time) {
        for state in self.lanes.values_mut() {
            if let State::Busy(id, node) = *state
                && id == fault
            {
                *state = node.map_or(State::FreeSince(at), State::Restarts);
            }
        }
    }

    pub(crate) fn on_ready(&mut self, node: NodeId, at: Time) {
        for state in self.lanes.values_mut().filter(|state| **state == State::Restarts(node)) {
            *state = State::FreeSince(at);
        }
    }

    /// Decides whether the fault `id` occurs at this request. If it returns true, the fault must occur. `index` is that
    /// of its series: the faults that do the same at the same stage of a request.
    pub(crate) fn takes(
        &mut self,
        id: FaultId,
        index: usize,
        request: &Request,
        kinds: &Kinds,
        at: Time,
    ) -> bool {
        let node = if request.stage.is_at_sender() { request.sender } else { request.peer };
        let series = &mut self.series[index];

        // Require the stage of the series. If only tests and clients send requests, a service that is about to answer
        // stands in for the sender.
        let is_stand_in = series.stage.is_at_sender()
            && !series.fault.is_of_connection()
            && request.stage == Stage::BeforeAnswer
            && at.since(self.start) > self.hundredth * NO_SENDERS
            && !kinds.all.values().any(|kind| kind.is_sender_tested);
        if series.stage != request.stage && !is_stand_in {
            return false;
        }

        // Let only one fault of the series ask at each point, because the others would get the same answer.
        if series.asked == Some((node, at)) {
            return false;
        }
        series.asked = Some((node, at));

        // Decide. A lane is a set of faults that must follow each other, so its state counts too.
        let kind = &kinds.all[&request.kind];
        let lane = series.lane(kind);
        let state = *self.lanes.entry(lane).or_insert(State::FreeSince(at));
        let is_rare = self.is_rare(kind, request.stage, at);
        if !self.is_due(index, request, kinds, state, at) {
            return false;
        }

        // Count the try. The lane is busy until this fault is over.
        let series = &mut self.series[index];
        let tries = series.tries_of(request.kind);
        series.tries.insert(request.kind, tries + 1);
        series.passed.clear();
        series.left = series.left.saturating_sub(1);
        series.credit += if is_rare { -1 } else { 1 };
        self.lanes.insert(lane, State::Busy(id, series.fault.takes_down().then_some(node)));
        true
    }

    /// Whether the series at `index` should have its next fault at this request. `state` is that of its lane.
    fn is_due(
        &mut self,
        index: usize,
        request: &Request,
        kinds: &Kinds,
        state: State,
        at: Time,
    ) -> bool {
        let series = &self.series[index];
        let kind = &kinds.all[&request.kind];
        let is_rare = self.is_rare(kind, request.stage, at);
        let tries = series.tries_of(request.kind);
        let rng = &mut Rng::named(self.seed, at.0 + index as u64);

        // A fault needs a free lane, and a sender that still waits.
        let is_free = !matches!(state, State::Busy(..)) && !request.is_abandoned;

        // Fail a late write of a periodic job once for each kind. A fault of a connection need not wait, because a job
        // that fails at one connection may go on, and so do other jobs.
        if let Pick::Late { write } = series.pick {
            let may_occur = is_free || series.fault.is_of_connection();
            return may_occur && tries == 0 && request.in_job >= Some(write);
        }
        if !is_free {
            return false;
        }

        // After an answer, reset only tests and clients. The requests of services are reset at their own crash points.
        if (series.fault, series.stage) == (FaultKind::Reset, Stage::AnswerSent) {
            return !kind.is_sender_tested;
        }

        match series.pick {
            Pick::InRecovery => tries == 0 && is_drawn_in_recovery(request, kinds, is_rare, rng),
            Pick::InTurn { round, times } => {
                // Finish first if the series has begun to fail this kind several times in a row.
                if !tries.is_multiple_of(times) {
                    return true;
                }
                let must_wait =
                    kind.is_read && self.reads_must_wait(series, request.stage, kinds, at);
                if must_wait || series.lets_pass(request, kinds, rng) {
                    return false;
                }

                // A rare kind cannot wait for its turn. Its chance is the share of the kinds that this run can try.
                let may_jump_ahead = is_rare && tries == 0 && series.credit >= 0;
                if may_jump_ahead && rng.index(kinds.all.len()) <= (series.planned / times) as usize
                {
                    return true;
                }
                let State::FreeSince(since) = state else { return false };
                self.wait_for_turn(index, (round, times), request, kinds, since, at)
            }
            _ => false,
        }
    }

    /// Lets a kind of request wait for its turn, and returns whether the wait is over. If the kinds before it do not
    /// come, it gets the fault after all. Its lane has been free `since` that time.
    fn wait_for_turn(
        &mut self,
        index: usize,
        turn: (u32, u32),
        request: &Request,
        kinds: &Kinds,
        since: Time,
        at: Time,
    ) -> bool {
        let series = &self.series[index];
        let lane = series.lane(&kinds.all[&request.kind]);
        let pause = if lane == Lane::Processes { PAUSE } else { 0 };

        // A hold takes so long that further ones would keep the run from reaching its rare kinds.
        let is_costly =
            series.tries_of(request.kind) > 0 && series.fault == FaultKind::HoldConnection;
        if !is_costly && self.has_turn(series, turn, request, kinds, at) {
            return at.since(since) >= self.hundredth * pause;
        }

        let passed = self.series[index].passed.entry(request.kind).or_default();
        *passed += 1;
        *passed > PASSES && at.since(since) >= self.hundredth * (pause + PATIENCE)
    }

    /// Like [`Aim::takes`], for a change of a file that is this write of a periodic job. `name` is its hash.
    pub(crate) fn takes_change(
        &mut self,
        (id, index): (FaultId, usize),
        (name, number): (u64, u32),
        node: NodeId,
    ) -> bool {
        let series = &mut self.series[index];
        let is_due = matches!(series.pick, Pick::Late { write } if number >= write)
            && series.stage == Stage::AnswerRead
            && series.tries_of(name) == 0
            && !matches!(self.lanes.get(&Lane::Processes), Some(State::Busy(..)));
        if is_due {
            series.tries.insert(name, 1);
            self.lanes.insert(Lane::Processes, State::Busy(id, Some(node)));
        }
        is_due
    }

    /// Whether reads and logins must still wait. A restart takes much of a run, and most mistakes need work that is
    /// half done. So a fault of a process first tries each recent request that may change data.
    fn reads_must_wait(&self, series: &Series, stage: Stage, kinds: &Kinds, at: Time) -> bool {
        let recent = self.hundredth * RECENT;
        let is_untried_write = |(key, kind): (&u64, &Kind)| {
            let is_recent =
                kind.passes[stage as usize] > 0 && at.since(kind.last[stage as usize]) < recent;
            !kind.is_read && is_recent && series.tries_of(*key) == 0
        };
        series.fault.takes_down()
            && (at.since(self.start) < recent || kinds.all.iter().any(is_untried_write))
    }

    fn is_rare(&self, kind: &Kind, stage: Stage, at: Time) -> bool {
        let passes = u64::from(kind.passes[stage as usize]);
        kind.is_new && passes <= 2 || at.since(self.start) > self.hundredth * RARE * passes
    }

    /// False if other kinds should get a fault first.
    fn has_turn(
        &self,
        series: &Series,
        (round, times): (u32, u32),
        request: &Request,
        kinds: &Kinds,
        at: Time,
    ) -> bool {
        let stage = request.stage as usize;
        let mut ring = Vec::from_iter(kinds.all.iter());
        let reads_wait = self.reads_must_wait(series, request.stage, kinds, at);
        ring.retain(|(key, kind)| {
            let may_not_return =
                kind.passes[stage] == 0 || kind.is_new && self.is_rare(kind, request.stage, at);
            let waits = series.skips(kind) || kind.is_read && reads_wait;
            **key == request.kind || !may_not_return && !waits
        });

        // With reversed bits, the rounds start at 0, 1/2, 1/4, 3/4 and so on. Each action has its own origin.
        let origin = Rng::named(stage as u64, series.fault as u64).bits() as u32;
        let first =
            (u64::from(round.reverse_bits().wrapping_add(origin)) * ring.len() as u64) >> 32;
        let own = series.tries_of(request.kind);
        let keys = ring.iter().cycle().skip(first as usize).map(|(key, _)| **key);
        let earlier =
            keys.take_while(|key| *key != request.kind).filter(|key| series.tries_of(*key) == own);

        // The order does not matter among the kinds for which faults are left.
        earlier.count() < series.left.div_ceil(times) as usize
            && ring.iter().all(|(key, _)| series.tries_of(**key) >= own)
    }
}

impl Series {
    fn tries_of(&self, kind: u64) -> u32 {
        self.tries.get(&kind).copied().unwrap_or(0)
    }

    /// Decides whether this request passes without a fault, even if it is the turn of its kind.
    fn lets_pass(&self, request: &Request, kinds: &Kinds, rng: &mut Rng) -> bool {
        // Spare a retry, because many mistakes show only if it succeeds.
        let kind = &kinds.all[&request.kind];
        if self.tries_of(request.kind) > 0 && kind.is_retry(request.stage) {
            return true;
        }

        let is_worth_waiting_for =
            |other: &Kind| !self.skips(other) && other.passes[request.stage as usize] > 2;
        if self.skips(kind) && kinds.all.values().any(is_worth_waiting_for) {
            return true;
        }

        // Spare some at random. Otherwise all seeds would hit the same round of a loop, and the same rare kind.
        rng.below(if kind.is_midway { 2 } else { 6 }) == 0
    }

    /// A run has time for few stalls and holds. A late read does little harm, and neither does a late answer to a test.
    /// So only each fourth round has them.
    fn skips(&self, kind: &Kind) -> bool {
        match (self.pick, self.fault, self.stage) {
            (Pick::InTurn { round, .. }, ..) if round % 4 == 3 => false,
            (_, FaultKind::Freeze | FaultKind::HoldConnection, Stage::BeforeRequest) => {
                kind.is_read
            }
            (_, FaultKind::HoldConnection, _) => !kind.is_sender_tested,
            _ => false,
        }
    }

    fn lane(&self, kind: &Kind) -> Lane {
        match self.pick {
            Pick::InRecovery => Lane::Recoveries,
            _ if self.fault.is_of_connection() => Lane::Connections(kind.sender),
            _ => Lane::Processes,
        }
    }
}

fn is_drawn_in_recovery(request: &Request, kinds: &Kinds, is_rare: bool, rng: &mut Rng) -> bool {
    let kind = &kinds.all[&request.kind];
    let is_new = kind.is_new && is_rare;
    let of_link = || kinds.all.values().filter(|other| other.link == kind.link);
    if !is_new && !request.follows_restart {
        false
    } else if kind.is_write {
        rng.below(4) > 0
    } else if is_new && !of_link().any(|other| other.is_write) {
        rng.below(2) == 0
    } else {
        // A start can have many reads, and faults at several of them would keep it from its writes.
        rng.index(4 * of_link().count()) == 0
    }
}

//! The times in which clients get no answer: `start-up`, `unavailable`, `write-outage` and `recovery`.
//!
//! One stopwatch serves all clients. A request starts it, and the next answer to any client stops it. An error, an
//! abort or a timeout is no answer.

use super::faults::{Changes, Faults};
use crate::outcome::{Outcome, Samples};
use crate::process::NodeId;
use crate::service::RequestId;
use crate::time::{Span, Time};
use crate::{VecMap, VecSet};
use rustc_hash::FxHashMap;

#[derive(Clone, Debug, Default)]
pub(super) struct Outages {
    /// When each open operation was called, and when and where it was last sent.
    open: FxHashMap<RequestId, (Time, Time, NodeId)>,
    /// The number of each client's latest renewal that bypasses the log.
    renewals: VecMap<NodeId, u32>,
    stopwatch: Option<Stopwatch>,
    /// The sum of all times without an answer that have ended.
    waited: Span,
    first_request: Option<Time>,
    /// The first answer.
    started: Option<Time>,
    /// Whether the cluster has had a leader or has answered a write.
    is_established: bool,
    longest: Wait,
    /// For a comparison: the longest wait that has ended after each change of the faults.
    by_period: Option<VecMap<Option<Time>, Wait>>,
    /// The first answer after the last fault.
    recovered: Option<(Time, Proof)>,
}

/// A time without an answer.
#[derive(Clone, Debug, Default)]
pub(super) struct Wait {
    pub length: Span,
    pub until: Time,
    pub has_ended: bool,
    pub attempts: Vec<Attempt>,
}

/// A request that a node has left unanswered for a time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    pub client: NodeId,
    pub node: NodeId,
    pub sent: Time,
    pub until: Time,
}

/// How well an answer shows that the cluster works after a fault.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Proof {
    /// Its operation was called after the fault began.
    Certain,
    /// Its operation was only sent again, and may have been executed before the fault.
    Likely,
    /// Like `Likely`, but a request has failed since. The next answer replaces it.
    Doubtful,
}

#[derive(Clone, Debug)]
struct Stopwatch {
    since: Time,
    /// When a request was last sent or given up.
    last_attempt: Time,
    /// Whether a request timed out, was given up, or was interrupted a second time.
    has_failed: bool,
    /// When a fault stopped the last waiting client, and when a client asked again.
    interrupted: Option<(Time, Option<Time>)>,
    /// The clients that gave up an operation.
    gave_up: VecSet<NodeId>,
    attempts: Vec<Attempt>,
}

impl Stopwatch {
    /// The time between two moments. A client that does not run cannot take an answer, so its interruption counts only
    /// if the cluster has failed a request, too.
    fn read(&self, from: Time, until: Time) -> Span {
        let interrupted = self.interrupted.filter(|_| !self.has_failed);
        let excused = interrupted.map_or(Span::ZERO, |(at, end)| end.unwrap_or(until).since(at));
        until.since(from.max(self.since) + excused)
    }
}

impl Outages {
    fn attempt(&mut self, at: Time) -> &mut Stopwatch {
        self.first_request.get_or_insert(at);
        let stopwatch = self.stopwatch.get_or_insert_with(|| Stopwatch {
            since: at,
            last_attempt: at,
            has_failed: false,
            interrupted: None,
            gave_up: VecSet::new(),
            attempts: Vec::new(),
        });
        stopwatch.last_attempt = at;
        stopwatch.interrupted.iter_mut().for_each(|(_, end)| _ = end.get_or_insert(at));
        stopwatch
    }

    /// Since when clients have had no answer, if they want one.
    pub(crate) fn since(&self) -> Option<Time> {
        self.stopwatch.as_ref().map(|stopwatch| stopwatch.since)
    }

    /// For how long in all clients have wanted an answer. None if they have not asked yet.
    pub(crate) fn waited(&self, now: Time) -> Option<Span> {
        self.first_request
            .map(|_| self.waited + self.since().map_or(Span::ZERO, |since| now - since))
    }

    pub(crate) fn invokes(&mut self, id: RequestId, at: Time) {
        self.open.insert(id, (at, at, id.client));
        self.attempt(at);
    }

    /// A client sends a request. `has_session` says whether it renews or ends a session, and `is_redirected` whether
    /// an answer has caused this.
    pub(crate) fn asks(
        &mut self,
        id: RequestId,
        to: NodeId,
        has_session: bool,
        is_redirected: bool,
        at: Time,
    ) {
        let mut last = None;
        let is_again = match self.open.get_mut(&id) {
            Some((_, sent, node)) => {
                last = Some(Attempt { client: id.client, node: *node, sent: *sent, until: at });
                *node = to;
                std::mem::replace(sent, at) < at
            }
            None if has_session => self.renewals.insert(id.client, id.number) == Some(id.number),
            None => return,
        };

        self.attempt(at);
        if is_again && !is_redirected {
            self.failed_attempt(at).attempts.extend(last);
        }
    }

    fn failed_attempt(&mut self, at: Time) -> &mut Stopwatch {
        if let Some((_, proof @ Proof::Likely)) = &mut self.recovered {
            *proof = Proof::Doubtful;
        }
        let stopwatch = self.attempt(at);
        stopwatch.has_failed = true;
        stopwatch
    }

    /// An operation ends without success.
    pub(crate) fn fails(&mut self, id: RequestId, at: Time) {
        if let Some((_, sent, node)) = self.open.remove(&id) {
            let stopwatch = self.failed_attempt(at);
            stopwatch.gave_up.insert(id.client);
            stopwatch.attempts.push(Attempt { client: id.client, node, sent, until: at });
        }
    }

    /// `healed` takes the place of the last fault in a run without any.
    pub(crate) fn succeeds(
        &mut self,
        id: RequestId,
        is_read: bool,
        at: Time,
        faults: &Faults,
        healed: Time,
    ) {
        let Some((called, sent, _)) = self.open.remove(&id) else { return };
        // An answer to an earlier request may have been on its way when the fault started.
        let fault = faults.last_start.unwrap_or(healed);
        if sent > fault {
            self.recovered.take_if(|(_, proof)| *proof == Proof::Doubtful);
            let (_, proof) = self.recovered.get_or_insert((at, Proof::Likely));
            if called > fault {
                *proof = Proof::Certain;
            }
        }
        self.is_established |= !is_read;
        self.answer(at, faults);
    }

    pub(crate) fn is_renewal(&self, id: RequestId) -> bool {
        self.renewals.get(&id.client) == Some(&id.number)
    }

    /// A server has answered a renewal that bypasses the log. It can do so while the log stands still, so this ends
    /// the outage only if every client that waits for an operation `is_excused`.
    pub(crate) fn renews(
        &mut self,
        at: Time,
        faults: &Faults,
        is_excused: &dyn Fn(NodeId) -> bool,
    ) {
        let gave_up = self.stopwatch.iter().flat_map(|stopwatch| stopwatch.gave_up.iter().copied());
        if self.waiting(faults).chain(gave_up).all(is_excused) {
            self.answer(at, faults);
        }
    }

    /// Reads that nodes answer before their first election do not show that the cluster has started.
    pub(crate) fn elects(&mut self, faults: &Faults) {
        if !std::mem::replace(&mut self.is_established, true) && faults.first_start.is_none() {
            (self.started, self.longest) = Default::default();
            self.by_period.iter_mut().for_each(|all| *all = VecMap::new());
        }
    }

    pub(crate) fn on_faults(&mut self, faults: &Faults, changes: &Changes, at: Time) {
        self.recovered = None;
        self.open.retain(|id, _| faults.is_running(id.client) || faults.is_paused(id.client));
        let is_waiting = self.is_waiting(faults);
        if is_waiting {
            self.attempt(at);
        } else if let Some(stopwatch) = &mut self.stopwatch
            && changes.stopped.iter().any(|node| node.is_client())
        {
            stopwatch.has_failed |= matches!(stopwatch.interrupted, Some((_, Some(_))));
            stopwatch.interrupted.get_or_insert((at, None));
        }
    }

    /// The running clients with an open operation, in any order.
    fn waiting(&self, faults: &Faults) -> impl Iterator<Item = NodeId> {
        self.open.keys().map(|id| id.client).filter(|client| faults.is_running(*client))
    }

    fn is_waiting(&self, faults: &Faults) -> bool {
        !self.open.is_empty() && (faults.all_clients_run() || self.waiting(faults).next().is_some())
    }

    fn answer(&mut self, at: Time, faults: &Faults) {
        if let Some(stopwatch) = self.stopwatch.take() {
            self.waited += at - stopwatch.since;
            // Before the first answer, only a fault makes the wait an outage.
            let from = if self.started.is_some() { Some(Time::ZERO) } else { faults.first_start };
            let lasted = from.map_or(Span::ZERO, |from| stopwatch.read(from, at));
            let known = self.by_period.as_ref().map(|all| all.get(&faults.last_change));
            if known.is_some_and(|known| lasted > known.map_or(Span::ZERO, |wait| wait.length)) {
                let wait = Wait { has_ended: true, ..self.wait(&stopwatch, lasted, at) };
                self.by_period.get_or_insert_default().insert(faults.last_change, wait);
            }
            if lasted > self.longest.length {
                self.longest = self.wait(&stopwatch, lasted, at);
            }
        }
        self.started.get_or_insert(at);
        if self.is_waiting(faults) {
            self.attempt(at);
        }
    }

    /// The stopwatch that still runs, and until when. Nothing is known about the time after the clients stopped asking.
    fn running(&self, end: Time, faults: &Faults) -> Option<(&Stopwatch, Time)> {
        let is_waiting = self.is_waiting(faults);
        let open = self.stopwatch.as_ref().filter(|stopwatch| is_waiting || stopwatch.has_failed);
        open.map(|stopwatch| (stopwatch, if is_waiting { end } else { stopwatch.last_attempt }))
    }

    fn wait(&self, stopwatch: &Stopwatch, length: Span, until: Time) -> Wait {
        let mut attempts = stopwatch.attempts.clone();
        for (id, &(_, sent, node)) in &self.open {
            attempts.push(Attempt { client: id.client, node, sent, until });
        }
        Wait { length, until, has_ended: false, attempts }
    }

    pub(crate) fn longest(&self, end: Time, faults: &Faults) -> Option<Wait> {
        self.first_request?;
        let open = self
            .running(end, faults)
            .map(|(open, until)| self.wait(open, open.read(Time::ZERO, until), until));
        open.filter(|open| open.length > self.longest.length)
            .or_else(|| Some(Wait { has_ended: true, ..self.longest.clone() }))
    }

    pub(crate) fn keep_each_period(&mut self) {
        self.by_period = Some(VecMap::new());
    }

    /// The longest wait that has ended after each change of the faults, and one that has not ended.
    pub(crate) fn of_each_period(&self, end: Time, faults: &Faults) -> Vec<Wait> {
        let Some(ended) = &self.by_period else { return Vec::new() };
        let mut all = Vec::from_iter(ended.values().cloned());
        if let Some((open, until)) = self.running(end, faults) {
            all.push(self.wait(open, open.read(Time::ZERO, until), until));
        }
        all
    }

    /// With `is_unserved`, the cluster did not serve its clients at the end of the run.
    pub(crate) fn finish(
        self,
        end: Time,
        is_unserved: bool,
        faults: &Faults,
        healed: Time,
        outcome: &mut Outcome,
    ) {
        let first_request = self.first_request.unwrap_or_default();
        let last_fault = faults.last_change.unwrap_or(healed);
        let start_up = match self.started {
            Some(at) => Some((at - first_request, Some(at))),
            None => self.running(end, faults).map(|(_, until)| (until - first_request, None)),
        };
        let recovery = match is_unserved {
            true => Some((end.since(last_fault), None)),
            false => self.recovered.map(|(at, _)| (at - last_fault, Some(at))),
        };
        add_wait("start-up", start_up, outcome);
        add_wait("recovery", recovery, outcome);
    }
}

/// A wait has its length, and its end if it has one.
pub(super) fn add_wait(name: &str, wait: Option<(Span, Option<Time>)>, outcome: &mut Outcome) {
    let Samples(samples) = outcome.samples.entry(name.to_owned()).or_default();
    match wait {
        Some((lasted, Some(ended))) => {
            samples.push(lasted.0);
            outcome.details.waits_ended.insert(name.to_owned(), ended);
        }
        Some((lasted, None)) => outcome.add_open_wait(name, lasted),
        None => {}
    }
}

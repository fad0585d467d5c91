//! What the clients experience: latencies, retries, and whether they are served after all faults have healed.

use crate::CompactSort;
use crate::fault::FaultKind;
use crate::observe::{FaultPhase, FaultStep};
use crate::outcome::{Outcome, Samples};
use crate::process::NodeId;
use crate::requests::{Call, Fate, Requests};
use crate::service::{Ending, RequestId};
use crate::time::{Span, Time};
use rustc_hash::FxHashMap;

#[derive(Clone, Debug, Default)]
pub(super) struct ClientSide {
    /// When all faults heal.
    pub healed: Time,
    requests: Requests,
    /// Each with whether its operation only reads.
    abandoned: Vec<(u64, bool)>,
    /// Whether an operation has succeeded that started after all faults had healed.
    pub is_served_again: bool,
    /// For each open operation: when it was called, how often it was sent, and whether it only reads.
    pub open: FxHashMap<RequestId, (Time, u32, bool)>,
    /// A client is listed once for each pause. It cannot receive answers, which is no failure of the cluster.
    pub paused: Vec<NodeId>,
    pub by_site: Option<super::by_site::BySite>,
    pub invoked: u64,
    /// The time since which clients have asked after all faults had healed, and the last time at which one of these
    /// operations ended.
    pub asked_since: Option<Time>,
    pub answered_last: Time,
    pub ok: u64,
    pub reads: u64,
    pub failed: u64,
    pub unknown: u64,
    pub retries: u64,
    pub refused: u64,
    /// Since when clients have waited without a pause: the last success, or the first call after that.
    pub waiting_since: Option<Time>,
    pub last_ok: Time,
    pub longest_idle: Span,
    /// The writes and the reads after all faults had healed.
    pub kinds: [AfterFaults; 2],
}

/// What became of the reads, or of the writes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct AfterFaults {
    /// Whether one was answered that started after all faults had healed.
    is_served: bool,
    /// From the start of the first that was given up to the end of the last.
    in_vain: Option<(Time, Time)>,
}

impl ClientSide {
    pub(crate) fn new(healed: Time) -> ClientSide {
        ClientSide { healed, ..ClientSide::default() }
    }

    pub(crate) fn invokes(&mut self, id: RequestId, at: Time, is_read: bool) {
        self.invoked += 1;
        if at > self.healed {
            self.asked_since.get_or_insert(at);
        }
        self.open.insert(id, (at, 0, is_read));
        self.waiting_since.get_or_insert(at);
    }

    pub(crate) fn fault(&mut self, step: &FaultStep<'_>) {
        self.by_site.iter_mut().for_each(|by_site| by_site.fault(step));
        if step.phase == FaultPhase::Heals || step.kind == FaultKind::Restart {
            self.requests.first_healing.get_or_insert(step.at);
        } else if step.phase == FaultPhase::Starts && step.kind.lasts() && step.at > Time::ZERO {
            self.requests.first_fault.get_or_insert(step.at);
        }

        if step.kind == FaultKind::Restart {
            self.paused.retain(|client| !step.hit.contains(client));
        }
        let stops = step.kind == FaultKind::Pause || step.kind.is_crash();
        for client in step.hit.iter().filter(|node| node.is_client() && stops) {
            match (step.phase, self.paused.iter().position(|paused| paused == client)) {
                (FaultPhase::Starts, _) => self.paused.push(*client),
                (FaultPhase::Heals, Some(index)) => _ = self.paused.swap_remove(index),
                _ => {}
            }
        }
    }

    pub(crate) fn on_stops(&mut self, changes: &super::faults::Changes, at: Time) {
        let stops = &mut self.requests.stops;
        for client in changes.stopped.iter().filter(|node| node.is_client()) {
            stops.push((*client, at..Time::NEVER));
        }
        for client in changes.resumed.iter().filter(|node| node.is_client()) {
            if let Some((_, stop)) = stops.iter_mut().rfind(|(stopped, _)| stopped == client) {
                stop.end = at;
            }
        }
    }

    pub(crate) fn abandons(&mut self, id: RequestId, at: Time) {
        let waiting = self.open.get(&id).filter(|_| !self.paused.contains(&id.client));
        self.abandoned.extend(waiting.map(|(since, _, is_read)| ((at - *since).0, *is_read)));
    }

    pub(crate) fn asks(&mut self, id: RequestId) {
        if let Some((_, asked, _)) = self.open.get_mut(&id) {
            self.retries += u64::from(*asked > 0);
            *asked += 1;
        }
    }

    /// Records the end of an operation. Returns whether it only reads, or none if it was not open.
    pub(crate) fn returns(
        &mut self,
        id: RequestId,
        at: Time,
        ending: &Ending<()>,
        fate: Fate,
    ) -> Option<bool> {
        let (since, _, is_read) = self.open.remove(&id)?;
        self.requests.calls.push(Call::new(id.client, is_read, since..at, fate));

        self.track_recovery(since, at, ending, is_read);

        // Count the operation by its ending. A reply can also report a failure.
        match ending {
            Ending::Ok(()) if fate != Fate::Succeeded => self.failed += 1,
            Ending::Ok(()) => {
                self.ok += 1;
                self.reads += u64::from(is_read);
                self.longest_idle = self.longest_idle.max(at - self.last_ok);
                self.last_ok = at;
                if let Some(by_site) = &mut self.by_site {
                    by_site.succeeds(id.client, is_read, since, at);
                }
            }
            Ending::Fail => self.failed += 1,
            Ending::Unknown => self.unknown += 1,
        }

        if self.open.is_empty() {
            self.waiting_since = None;
        }
        Some(is_read)
    }

    /// Records what the end of an operation shows about the service after all faults have healed. Any reply shows that
    /// the cluster is alive, also one that is no success.
    fn track_recovery(&mut self, since: Time, at: Time, ending: &Ending<()>, is_read: bool) {
        let has_reply = *ending == Ending::Ok(());
        let started_after_heal = since > self.healed;
        let ended_after_heal = at > self.healed;

        // Count an older operation that gets no reply as if it had started when the faults healed.
        let waited_in_vain = !started_after_heal && ended_after_heal && !has_reply;
        if waited_in_vain {
            self.asked_since = Some(self.healed);
        }
        if started_after_heal || waited_in_vain {
            self.answered_last = at;
        }

        // A write fails only with an answer, such as an abort. A read also fails if all nodes refuse it.
        let is_answered = has_reply || (*ending == Ending::Fail && !is_read);
        let kind = &mut self.kinds[usize::from(is_read)];
        kind.is_served |= is_answered && started_after_heal;
        if !is_answered && ended_after_heal {
            kind.in_vain = Some((kind.in_vain.map_or(since, |(first, _)| first.min(since)), at));
        }
        if has_reply {
            self.waiting_since = Some(at);
            self.is_served_again |= started_after_heal;
        }
    }

    /// How long clients have waited for any read, or for any write. None if they got one, or wanted none.
    pub(crate) fn wanting(&self, reads: bool, now: Time) -> Option<Span> {
        let AfterFaults { is_served: false, in_vain } = self.kinds[usize::from(reads)] else {
            return None;
        };
        let waiting = self.open.iter().filter(|(id, _)| !self.paused.contains(&id.client));
        let open = waiting.filter(|(_, call)| call.2 == reads).map(|(_, call)| (call.0, now));
        let (from, to) = open.chain(in_vain).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
        Some(to.since(from.max(self.healed)))
    }

    /// All requests of a run that ends now.
    pub(crate) fn take_requests(&mut self, end: Time) -> Requests {
        let mut requests = std::mem::take(&mut self.requests);
        let ended = requests.calls.len();
        for (id, (since, _, is_read)) in &self.open {
            requests.calls.push(Call::new(id.client, *is_read, *since..end, Fate::Open));
        }

        // The order of a hash map differs between platforms.
        requests.calls[ended..]
            .compact_sort_by_key(|call| (call.called, call.client, call.is_read));
        requests
    }

    pub(crate) fn add_latencies(&mut self, end: Time, outcome: &mut Outcome) {
        self.by_site.take().into_iter().for_each(|by_site| by_site.finish(outcome));
        let waiting = self.open.iter().filter(|(id, _)| !self.paused.contains(&id.client));
        let open =
            Vec::from_iter(waiting.map(|(_, (since, _, is_read))| ((end - *since).0, *is_read)));

        for (name, kind) in
            [("latency", None), ("read-latency", Some(true)), ("write-latency", Some(false))]
        {
            if kind.is_some()
                && outcome.details.own_measures.iter().any(|own| own.measure.name == name)
            {
                continue;
            }
            let mut answered = Vec::new();
            for call in &self.requests.calls {
                if call.fate == Fate::Succeeded && kind != Some(!call.is_read) {
                    answered.push((call.ended - call.called).0);
                }
            }

            let [abandoned, mut open] = [&self.abandoned, &open].map(|all| {
                Vec::from_iter(all.iter().filter(|wait| kind != Some(!wait.1)).map(|wait| wait.0))
            });
            open.sort_unstable();
            outcome.samples.insert(name.to_owned(), Samples(answered));
            outcome.details.abandoned.push((name, abandoned));
            outcome.add_overdue_waits(name, &open);
        }
    }
}

//! Follows the connections between machines for the counterexample: who waits in vain, and which request a fault has
//! hit.

use crate::server::runtime::requests::Traffic;
use sim_core::cause::{Awaits, Hit, Silence};
use sim_core::fault::{FaultId, FaultKind};
use sim_core::logs::has_value;
use sim_core::sorted::{VecMap, VecSet};
use sim_core::{FaultStep, NodeId, Span, Time};
use sockets::tcp::SocketId;
use sockets::{Body, Packet, Segment};
use std::collections::BTreeMap;

/// An answer of a live peer is missing after this time.
const LONG: Span = Span::secs(2);
/// The most connections, silences and requests that are kept.
const MAX: usize = 20_000;
/// The bytes of a request and of an answer that are searched for a value.
const SEARCHED: usize = 1_000;
/// A value in more requests is no id. Of the others, a counterexample shows the first ones.
const MAX_WITH_VALUE: usize = 60;
const SHOWN: usize = 8;
/// Places in the ends of a connection.
const CALLER: usize = 0;
const CALLED: usize = 1;
/// Places in the periods of a run.
const BEFORE_FAULTS: usize = 0;
const DURING_FAULTS: usize = 1;
const AFTER_FAULTS: usize = 2;

struct Connection {
    ends: [NodeId; 2],
    is_open: [bool; 2],
    port: u16,
    /// What the caller expects.
    awaits: Awaits,
    /// The time of its last data, and the next segment from each end that is no repetition.
    since: Time,
    next: [u32; 2],
    request: Option<String>,
    /// When this request began, and when its caller had sent the last one of this name.
    began: Time,
    previous: Time,
    lost_in: Option<(FaultId, Time)>,
}

/// A request and its answer.
struct Exchange {
    at: Time,
    ends: [NodeId; 2],
    name: String,
    bytes: [Vec<u8>; 2],
    answer: Answer,
}

#[derive(Clone, Copy, PartialEq)]
enum Answer {
    Awaited,
    /// The caller has closed its side, or has crashed.
    Abandoned,
    Arrived,
    Late,
}

/// The ends, the port and the name of a request.
pub(crate) type Kind = ([NodeId; 2], u16, String);

#[derive(Default)]
pub(crate) struct Occurrences {
    /// Whether it was sent before, during and after the time for faults.
    pub periods: [bool; 3],
    pub has_answer: bool,
}

#[derive(Default)]
pub(crate) struct ConnectionLog {
    /// When all faults heal. None until the start has ended.
    pub healed: Option<Time>,
    kinds: BTreeMap<Kind, Occurrences>,
    traffic: Traffic,
    open: VecMap<SocketId, Connection>,
    /// Other ports may never answer.
    answering: VecSet<u16>,
    last_sent: VecMap<(NodeId, String), Time>,
    silences: Vec<Silence>,
    /// Only a run with a trace has them.
    exchanges: Option<Vec<Exchange>>,
    /// The last one of each connection. It outlives the connection, because the end of a stream can overtake its data.
    latest: BTreeMap<SocketId, usize>,
}

/// The connection of a segment, and the end that has sent it.
fn origin(segment: &Segment) -> (SocketId, usize) {
    if segment.is_reply { (segment.to, CALLED) } else { (segment.from, CALLER) }
}

impl ConnectionLog {
    pub(crate) fn new(traffic: Traffic) -> ConnectionLog {
        ConnectionLog { traffic, ..ConnectionLog::default() }
    }

    pub(crate) fn kinds(&self) -> &BTreeMap<Kind, Occurrences> {
        &self.kinds
    }

    pub(crate) fn keep_requests(&mut self) {
        self.exchanges = Some(Vec::new());
    }

    /// Follows a packet that `ends[0]` sends to `ends[1]`.
    pub(crate) fn on_sent(&mut self, ends: [NodeId; 2], packet: &Packet, at: Time) {
        let Packet::Tcp(segment) = packet else { return };
        self.traffic.on_sent(packet, at);

        // A caller that closes its side no longer waits for an answer.
        let (id, sender) = origin(segment);
        if sender == CALLER && matches!(segment.body, Body::Close | Body::Reset) {
            self.abandon(id);
        }

        // Update the state of the connection.
        let has_room = self.open.len() < MAX;
        match (&segment.body, self.open.get_mut(&id)) {
            (Body::Connect { .. }, None) if has_room => {
                let new = Connection {
                    ends,
                    is_open: [true, false],
                    port: segment.port,
                    awaits: Awaits::Acceptance,
                    since: at,
                    next: [0; 2],
                    request: None,
                    began: Time::NEVER,
                    previous: at,
                    lost_in: None,
                };
                self.open.insert(id, new);
            }
            (Body::Accept, Some(connection)) => connection.is_open[CALLED] = true,

            // A repeated segment has no new data.
            (Body::Data(bytes), Some(connection)) if segment.number >= connection.next[sender] => {
                connection.next[sender] = segment.number + 1;
                self.on_data(id, sender, &bytes.0, at);
            }
            (Body::Close | Body::Reset, _) => self.close(id, sender, at),
            _ => {}
        }
    }

    /// Records the data that one end of a connection has sent.
    fn on_data(&mut self, id: SocketId, sender: usize, bytes: &[u8], at: Time) {
        let Some(connection) = self.open.get_mut(&id) else { return };
        if sender == CALLER {
            (connection.awaits, connection.since) = (Awaits::Answer, at);
        }

        // If this data begins a new request, remember its name.
        if let Some((name, began)) = self.traffic.current(id)
            && began != connection.began
        {
            let ends = connection.ends;
            let last_sent = self.last_sent.insert((ends[CALLER], name.to_owned()), at);
            connection.previous = last_sent.unwrap_or_default();
            connection.request = Some(name.to_owned());
            connection.began = began;

            // Only a run with a trace also keeps the exchange: the request and its answer.
            self.latest.remove(&id);
            if let Some(exchanges) = &mut self.exchanges
                && exchanges.len() < MAX
            {
                self.latest.insert(id, exchanges.len());
                exchanges.push(Exchange {
                    at,
                    ends,
                    name: name.to_owned(),
                    bytes: Default::default(),
                    answer: Answer::Awaited,
                });
            }
        }

        // Note in which period this kind of request was sent, and whether it gets answers.
        if let Some(name) = connection.request.clone() {
            let kind = self.kinds.entry((connection.ends, connection.port, name)).or_default();
            let period = match self.healed {
                None => BEFORE_FAULTS,
                Some(healed) if at < healed => DURING_FAULTS,
                Some(_) => AFTER_FAULTS,
            };
            kind.periods[period] |= sender == CALLER;
            kind.has_answer |= sender == CALLED;
        }

        // Keep the first bytes, in which a counterexample searches for values.
        if let Some(exchange) = self.exchange(id) {
            let start = &mut exchange.bytes[sender];
            start.extend_from_slice(&bytes[..bytes.len().min(SEARCHED - start.len())]);
        }
    }

    fn exchange(&mut self, id: SocketId) -> Option<&mut Exchange> {
        self.exchanges.as_mut()?.get_mut(*self.latest.get(&id)?)
    }

    fn abandon(&mut self, id: SocketId) {
        if let Some(exchange) =
            self.exchange(id).filter(|exchange| exchange.answer == Answer::Awaited)
        {
            exchange.answer = Answer::Abandoned;
        }
    }

    pub(crate) fn on_arrived(&mut self, packet: &Packet, at: Time) {
        let Packet::Tcp(segment) = packet else { return };
        let (id, sender) = origin(segment);
        match (&segment.body, sender, self.exchange(id)) {
            (Body::Data(_), CALLED, Some(exchange)) => {
                exchange.answer = match exchange.answer {
                    Answer::Awaited | Answer::Arrived => Answer::Arrived,
                    Answer::Abandoned | Answer::Late => Answer::Late,
                }
            }
            (Body::Reset, CALLED, _) => self.abandon(id),
            _ => {}
        }

        match (&segment.body, self.open.get_mut(&id)) {
            (Body::Accept, Some(connection)) if connection.awaits == Awaits::Acceptance => {
                connection.awaits = Awaits::Anything
            }
            (Body::Data(_), Some(connection)) if sender == CALLED && connection.is_open[CALLER] => {
                (connection.awaits, connection.since) = (Awaits::Anything, at);
                self.answering.insert(connection.port);
            }
            (Body::Close | Body::Reset, _) => self.close(id, 1 - sender, at),
            _ => {}
        }
    }

    /// Closes one end of a connection. If that end has waited long and in vain, this records a silence.
    fn close(&mut self, id: SocketId, end: usize, until: Time) {
        let Some(connection) = self.open.get_mut(&id) else { return };
        if !connection.is_open[end] {
            return;
        }
        connection.is_open[end] = false;

        // The wait is in vain if the peer has crashed, has not accepted, or has not answered at a port that usually
        // does.
        let Connection { ends, port, since, lost_in, .. } = *connection;
        let awaits = if end == CALLER { connection.awaits } else { Awaits::Anything };
        let lacks_answer = awaits == Awaits::Answer && self.answering.contains(&port);
        let is_in_vain = lost_in.is_some() || awaits == Awaits::Acceptance || lacks_answer;
        if is_in_vain && until.since(since) >= LONG && self.silences.len() < MAX {
            let request = connection.request.clone();
            self.silences.push(Silence {
                node: ends[end],
                peer: ends[1 - end],
                port,
                awaits,
                request,
                since,
                until,
                lost_in,
            });
        }

        // Forget the connection when both ends are closed.
        if connection.is_open == [false; 2] {
            self.open.remove(&id);
        }
    }

    pub(crate) fn on_crash(&mut self, step: &FaultStep<'_>) {
        for id in Vec::from_iter(self.open.keys().copied()) {
            for end in [CALLER, CALLED] {
                let is_hit = |connection: &Connection| {
                    step.hit.contains(&connection.ends[end])
                        && (end == CALLER || connection.awaits != Awaits::Acceptance)
                };
                if self.open.get(&id).is_some_and(is_hit) {
                    if end == CALLER {
                        self.abandon(id);
                    }
                    self.close(id, end, step.at);
                    if let Some(connection) = self.open.get_mut(&id) {
                        connection.lost_in.get_or_insert((step.id, step.at));
                    }
                }
            }
        }
    }

    /// The newest open request of the one node that this fault hits.
    pub(crate) fn hit_of_process(&self, step: &FaultStep<'_>) -> Option<Hit> {
        let [node] = step.hit else { return None };
        let open = self.open.values().filter(|connection| {
            connection.awaits == Awaits::Answer
                && connection.is_open == [true; 2]
                && connection.ends.contains(node)
        });
        let connection = open.max_by_key(|connection| connection.since)?;
        connection.hit(
            (step.id, step.kind),
            usize::from(connection.ends[CALLED] == *node),
            "after request",
        )
    }

    /// The request or the answer that a reset or a hold has taken.
    pub(crate) fn hit_of_packet(
        &self,
        fault: (FaultId, FaultKind),
        packet: &Packet,
    ) -> Option<Hit> {
        let Packet::Tcp(segment) = packet else { return None };
        let (id, sender) = origin(segment);
        self.open.get(&id)?.hit(fault, sender, ["before request", "before answer"][sender])
    }

    /// Ends the log. The silences that still last end at `end`.
    pub(crate) fn take_silences(&mut self, end: Time) -> Vec<Silence> {
        for id in Vec::from_iter(self.open.keys().rev().copied()) {
            self.close(id, CALLER, end);
            self.close(id, CALLED, end);
        }
        std::mem::take(&mut self.silences)
    }

    /// The first requests with the longest of these values that is an id, in words.
    pub(crate) fn requests_with(
        &self,
        values: &[(String, String)],
        until: Time,
    ) -> Vec<(Time, String)> {
        let mut best = (0, Vec::new());
        for (_, value) in values {
            if value.len() <= best.0.max(2)
                || !value.contains(|letter: char| letter.is_ascii_digit())
            {
                continue;
            }
            let all = self.exchanges.iter().flatten().take_while(|exchange| exchange.at <= until);
            let mut found = Vec::from_iter(
                all.filter_map(|exchange| Some((exchange.at, exchange.describe(value)?))),
            );
            if (1..=MAX_WITH_VALUE).contains(&found.len()) {
                // A list has the value each time that it is read.
                found.dedup_by(|next, previous| {
                    next.1 == previous.1 && next.0.since(previous.0) > LONG
                });
                found.truncate(SHOWN);
                best = (value.len(), found);
            }
        }
        best.1
    }
}

impl Connection {
    fn hit(&self, (fault, kind): (FaultId, FaultKind), end: usize, moment: &str) -> Option<Hit> {
        let point = format!(
            "{moment} [{}] {} port {}",
            self.request.as_ref()?,
            ["to", "at"][end],
            self.port
        );
        Some(Hit {
            fault,
            kind,
            request: self.request.clone(),
            point,
            node: self.ends[end],
            at: self.began,
            previous: self.previous,
        })
    }
}

impl Exchange {
    fn describe(&self, value: &str) -> Option<String> {
        let Exchange { ends: [caller, called], name, bytes, answer, .. } = self;
        let index =
            bytes.iter().position(|bytes| has_value(&String::from_utf8_lossy(bytes), value))?;
        let [in_request, in_answer] = [CALLER, CALLED]
            .map(|end| if end == index { format!(" with {value}") } else { String::new() });
        let result = match answer {
            Answer::Arrived => format!("and gets an answer{in_answer}"),
            Answer::Late => {
                format!("whose answer{in_answer} arrives after {caller} has closed its side")
            }
            _ if bytes[CALLED].is_empty() => "and gets no answer".into(),
            _ => format!("whose answer{in_answer} is lost"),
        };
        Some(format!("{caller} sends [{name}]{in_request} to {called}, {result}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_lost_only_if_its_data_does_not_arrive() {
        let packet = |is_reply, body| {
            let [from, to] = if is_reply { [2, 1] } else { [1, 2] };
            Packet::Tcp(Segment { from, to, port: 80, is_reply, number: 1, ack: 0, body })
        };
        let data = |text: &str| Body::Data(sockets::Bytes(text.as_bytes().into()));
        let sent = [
            packet(false, Body::Connect { from_port: 1, route: Default::default() }),
            packet(true, Body::Accept),
            packet(false, data("GET a\n")),
            packet(true, data("OK\n")),
            packet(true, Body::Close),
        ];
        for arrivals in [&[3, 4][..], &[4, 3], &[4, 3, 3], &[3], &[4], &[]] {
            let mut log = ConnectionLog::default();
            log.keep_requests();
            for one in &sent {
                log.on_sent([NodeId(0), NodeId(1)], one, Time::ZERO);
            }
            for index in arrivals {
                log.on_arrived(&sent[*index], Time::ZERO);
            }
            let has_arrived = log.exchange(1).unwrap().answer == Answer::Arrived;
            assert_eq!(has_arrived, arrivals.contains(&3), "{arrivals:?}");
        }
    }
}

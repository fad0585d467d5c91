//! Records what the programs send and what is typed into them, for the counterexample of a violation.

use super::RunState;
use crate::json::{printable, quoted};
use crate::server::spec::http_store::VALUE_OFFSET;
use crate::server::spec::secrets::Secrets;
use crate::workload::{Op, Requests};
use sim_core::history::Operation;
use sim_core::logs::has_value;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::sorted::VecMap;
use sim_core::trace::Trace;
use sim_core::trace::programs::{Call, Fate, Message, Programs, Subject};
use sim_core::{Ending, NodeId, RequestId, Span, Time};
use sockets::tcp::SocketId;
use sockets::{Body, Bytes, Packet};
use std::collections::BTreeMap;

/// The most bytes of a message that are read.
const READ: usize = 400;
/// Between bytes that are no text, a shorter run of letters is there by chance.
const SHORTEST_WORD: usize = 2;
/// How the records of TLS start that carry data.
const ENCRYPTED: [u8; 2] = [0x17, 0x03];
/// The segments that a program writes within this time are one message, such as a header and its body.
const ONE_WRITE: Span = Span::millis(1);
/// A shorter wait of a thread is normal.
const BLOCKED: Span = Span::secs(2);

/// Only a run with a trace has one.
#[derive(Default)]
pub(crate) struct Transcript {
    pub programs: Programs,
    sent: Vec<Sent>,
    /// The latest entry of `sent` for each packet, and for each direction of a connection.
    indices: BTreeMap<([NodeId; 2], Key), usize>,
    latest: BTreeMap<(NodeId, SocketId), usize>,
    /// The time of the last step.
    pub now: Time,
    /// The calls in which the threads of each node wait at the end.
    pub waits: VecMap<NodeId, Vec<crate::launch::threads::Wait>>,
    /// The subject of a wrong history.
    key: Option<Subject>,
}

struct Sent {
    message: Message,
    /// Empty for a `connect`.
    parts: Vec<Bytes>,
    /// For TCP: the socket of the end that has connected.
    connection: Option<SocketId>,
}

impl Sent {
    /// Whether it ends with a line or a JSON object. In HTTP and similar protocols, more follows after CR LF.
    fn is_complete(&self) -> bool {
        let end = self.parts.last().map_or(&[][..], |part| &part.0[..]);
        end.ends_with(b"}") || end.ends_with(b"\n") && !end.ends_with(b"\r\n")
    }

    fn text(&self, secrets: &Secrets) -> String {
        let bytes = Vec::from_iter(self.parts.iter().flat_map(|part| part.0.iter().copied()));
        secrets.mask(&readable(&bytes))
    }
}

/// What a packet has in common with its repetitions.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Connect(SocketId),
    Segment(SocketId, u32),
    /// The address of its bytes, because a program can send equal ones again while these are on their way.
    Datagram(usize),
}

fn key_and_bytes(packet: &Packet) -> Option<(Key, Option<&Bytes>)> {
    match packet {
        Packet::Tcp(segment) => match &segment.body {
            Body::Connect { .. } => Some((Key::Connect(segment.from), None)),
            Body::Data(bytes) => Some((Key::Segment(segment.from, segment.number), Some(bytes))),
            _ => None,
        },
        Packet::Udp(datagram) => {
            Some((Key::Datagram(datagram.bytes.0.as_ptr().addr()), Some(&datagram.bytes)))
        }
        Packet::Refusal(_) => None,
    }
}

impl Transcript {
    /// Records a packet that `ends[0]` sends to `ends[1]`.
    pub(crate) fn on_sent(&mut self, ends: [NodeId; 2], packet: &Packet, at: Time) {
        let Some((key, bytes)) = key_and_bytes(packet) else { return };
        let key = (ends, key);
        let mut index = self.sent.len();

        // TCP repeats a segment by itself, and a program may write one message in several parts.
        if let Packet::Tcp(segment) = packet {
            if self.indices.contains_key(&key) {
                return;
            }
            if bytes.is_some() {
                let latest = self.latest.entry((ends[0], segment.from)).or_insert(index);
                let is_same_write =
                    |sent: &Sent| at.since(sent.message.at) <= ONE_WRITE && !sent.is_complete();
                index =
                    if self.sent.get(*latest).is_some_and(is_same_write) { *latest } else { index };
                *latest = index;
            }
        }

        if index == self.sent.len() {
            let connection = match packet {
                Packet::Tcp(segment) => {
                    Some(if segment.is_reply { segment.to } else { segment.from })
                }
                _ => None,
            };
            self.sent.push(Sent {
                message: Message::new(at, ends, None),
                parts: Vec::new(),
                connection,
            });
        }
        self.sent[index].parts.extend(bytes.cloned());
        self.indices.insert(key, index);
    }

    /// Records that a packet from `ends[0]` has reached `ends[1]`. A `connect` has succeeded only with its answer.
    pub(crate) fn on_arrived(&mut self, [from, to]: [NodeId; 2], packet: &Packet, at: Time) {
        // What the receiver writes next can be its response, so that starts a new message.
        if let (Packet::Tcp(segment), Some((_, Some(_)))) = (packet, key_and_bytes(packet)) {
            self.latest.remove(&(to, segment.to));
        }

        let (key, fate) = match (packet, key_and_bytes(packet)) {
            (_, Some((key, Some(_)))) => (([from, to], key), Fate::Arrived(at)),
            (Packet::Tcp(segment), _) if segment.is_reply => {
                let fate = match segment.body {
                    Body::Accept => Fate::Arrived(at),
                    Body::Reset => Fate::Refused,
                    _ => return,
                };
                (([to, from], Key::Connect(segment.to)), fate)
            }
            _ => return,
        };

        let Some(index) = self.indices.get(&key) else { return };
        let message = &mut self.sent[*index].message;
        if message.fate == Fate::Missing {
            message.fate = fate;
        }
    }

    /// The sockets of a machine that starts again can have the numbers of its earlier ones.
    pub(crate) fn on_boot(&mut self, node: NodeId) {
        self.indices.retain(|([from, _], key), _| *from != node || matches!(key, Key::Datagram(_)));
    }

    /// Describes the operations that are blamed, with the keys and values that the client of `put` and `get` sends.
    pub(crate) fn on_blame(&mut self, blamed: &[RequestId], all: &[Operation<Requests>]) {
        let mut subject = Subject::default();
        for operation in all {
            let (Op::Get { key } | Op::Write { key, .. }) = operation.op else { continue };
            let name = format!("k{key}");
            if !subject.all_names.contains(&name) {
                subject.all_names.push(name.clone());
            }
            if blamed.contains(&operation.id) {
                subject.operations.push(describe_call(operation, &name, &mut subject.values));
                subject.title = format!("key {name}");
                subject.name = name;
            }
        }
        self.key = Some(subject).filter(|subject| !subject.operations.is_empty());
    }

    /// The subject of the wrong history, with the answer that each of its operations has got.
    fn key_with_answers(&self, secrets: &Secrets) -> Option<Subject> {
        let mut subject = self.key.clone()?;
        for call in &mut subject.operations {
            if let Some(answer) = self.find_answer(call, &subject.name, secrets)
                && let Some((_, result)) = &mut call.end
            {
                *result += &format!(
                    "; {} answered {}",
                    answer.message.from,
                    quoted(&answer.text(secrets))
                );
            }
        }
        Some(subject)
    }

    /// The last answer to a request for this key that an operation has both sent and received. Its client may also be
    /// waiting for the answers to operations that it has given up.
    fn find_answer(&self, call: &Call, key: &str, secrets: &Secrets) -> Option<&Sent> {
        let end = call.end.as_ref()?.0;
        let from = self.sent.partition_point(|sent| sent.message.at < call.start);
        let during = &self.sent[from..self.sent.partition_point(|sent| sent.message.at <= end)];

        let client = call.id.client;
        let is_request =
            |sent: &&Sent| sent.message.from == client && has_value(&sent.text(secrets), key);
        let requests = Vec::from_iter(during.iter().filter(is_request));
        during.iter().rfind(|sent| {
            sent.message.to == client
                && matches!(sent.message.fate, Fate::Arrived(at) if at <= end)
                && requests.iter().any(|request| request.connection == sent.connection)
        })
    }

    fn messages(&self, secrets: &Secrets) -> Vec<Message> {
        let mut all = Vec::new();
        for sent in &self.sent {
            let mut message = sent.message.clone();
            if !sent.parts.is_empty() {
                message.text = Some(sent.text(secrets));
            } else if matches!(message.fate, Fate::Arrived(_)) {
                continue;
            }
            all.push(message);
        }
        all
    }
}

/// Describes a read or a write of this key, and adds its value to `values`.
fn describe_call(operation: &Operation<Requests>, key: &str, values: &mut Vec<String>) -> Call {
    let mut stored = |value: i64| {
        values.push(value.saturating_add(VALUE_OFFSET).to_string());
        values[values.len() - 1].clone()
    };
    let request = match operation.op {
        Op::Write { value, .. } => format!("write {} to {key}", stored(value)),
        _ => format!("read {key}"),
    };

    let mut call = Call::new(operation.id, operation.invoked, request);
    if let Some((at, ending)) = &operation.returned {
        let result = match (ending, &operation.op) {
            (Ending::Ok(result), Op::Get { .. }) => result.0.parse().map_or("nil".into(), stored),
            (Ending::Ok(_), _) => "ok".into(),
            (Ending::Fail, _) => "failed".into(),
            (Ending::Unknown, _) => "unknown".into(),
        };
        call.end = Some((*at, result));
    }
    call
}

/// The text of a message, without the headers of HTTP. Of a binary format, only the words remain.
fn readable(bytes: &[u8]) -> String {
    let mut head = String::new();
    let mut body = bytes;
    let start = String::from_utf8_lossy(bytes.split(|byte| *byte == b'\r').next().unwrap_or(bytes));
    if start.starts_with("HTTP/1.") || start.ends_with(" HTTP/1.1") || start.ends_with(" HTTP/1.0")
    {
        let end = bytes.windows(4).position(|part| part == b"\r\n\r\n");
        let words = start.split(' ').filter(|word| !word.starts_with("HTTP/"));
        head = Vec::from_iter(words).join(" ");
        body = end.map_or(&[], |end| &bytes[end + 4..]);
    }

    let text = String::from_utf8_lossy(&body[..body.len().min(READ)]);
    let is_binary = |letter: char| {
        letter == char::REPLACEMENT_CHARACTER || letter.is_control() && !letter.is_whitespace()
    };
    let mut words = Vec::from_iter(head.split_whitespace());
    if !text.trim_end_matches(is_binary).contains(is_binary) {
        words.extend(text.trim_end_matches(is_binary).split_whitespace());
    } else if !body.starts_with(&ENCRYPTED) {
        let runs = text.split(|letter: char| is_binary(letter) || letter.is_whitespace());
        words
            .extend(runs.filter(|run| run.matches(char::is_alphanumeric).count() >= SHORTEST_WORD));
    }

    if words.is_empty() {
        return format!("({} bytes)", bytes.len());
    }
    printable(&(words.join(" ") + if body.len() > READ { "…" } else { "" }), READ)
}

impl RunState {
    /// Gives the trace the subject of each violation, and what the programs have said.
    pub(super) fn add_subjects(&mut self, trace: &mut Trace, outcome: &Outcome) {
        let Some(mut transcript) = self.evidence.transcript.take() else { return };
        let mut programs = std::mem::take(&mut transcript.programs);
        let secrets = &self.settings.installed.secrets;

        for finding in outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken)
        {
            let is_of_history = finding.reason.involved.is_of_history;
            let subject = match is_of_history {
                true => transcript.key_with_answers(secrets),
                false => self.run.facts.subject(&finding.property),
            };
            programs.subjects.extend(subject.map(|subject| (finding.property.clone(), subject)));
        }

        if !programs.subjects.is_empty() {
            programs.messages = transcript.messages(secrets);
        }

        // Runtimes keep idle threads, so a wait that is not for the network counts only in a node that is silent.
        for (node, waits) in transcript.waits.iter() {
            let is_recent = |at: Time| transcript.now.since(at) < BLOCKED;
            let last_sent = programs.messages.iter().rfind(|message| message.from == *node);
            let is_silent = last_sent.is_none_or(|message| !is_recent(message.at));
            for wait in waits.iter().filter(|wait| !is_recent(wait.since)) {
                if wait.is_for_peer || is_silent {
                    programs.blocked.push((*node, wait.text.clone()));
                }
            }
        }
        trace.details.programs = programs;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_or_a_response_starts_a_new_message() {
        let [n1, n2] = [NodeId(0), NodeId(1)];
        let mut transcript = Transcript::default();
        let writes = [
            (false, "{\"tx\": 1}"),
            (false, "prepare 2\n"),
            (false, "PUT /k HTTP/1.1\r\n\r\n"),
            (false, "7"),
            (true, "ok"),
            (false, "next"),
        ];
        for (number, (is_reply, text)) in (1..).zip(writes) {
            let ([from, to], ends) = if is_reply { ([2, 1], [n2, n1]) } else { ([1, 2], [n1, n2]) };
            let body = Body::Data(Bytes(text.as_bytes().into()));
            let segment = sockets::Segment { from, to, port: 80, is_reply, number, ack: 0, body };
            let packet = Packet::Tcp(segment);
            transcript.on_sent(ends, &packet, Time::ZERO);
            transcript.on_arrived(ends, &packet, Time::ZERO);
        }
        let parts = Vec::from_iter(transcript.sent.iter().map(|sent| sent.parts.len()));
        assert_eq!(parts, [1, 1, 2, 1, 1]);
    }

    #[test]
    fn only_the_readable_part_of_a_message_remains() {
        for (bytes, text) in [
            (&b"{\"type\": \"vote\"}\n"[..], "{\"type\": \"vote\"}"),
            (b"PUT /k1 HTTP/1.1\r\nAuthorization: x\r\n\r\n7", "PUT /k1 7"),
            (b"HTTP/1.0 404 Not Found\r\n\r\n", "404 Not Found"),
            (b"\x80\x04\x8c\x06COMMIT\x94\x8c\x06order4\x94.", "COMMIT order4"),
            (b"\x17\x03\x03\x00\x04abcd", "(9 bytes)"),
            (b"\0\x01", "(2 bytes)"),
        ] {
            assert_eq!(readable(bytes), text);
        }
    }
}

//! The current request of each connection. An answer belongs to the last request that was sent on its connection.

use super::names::{Label, Name, Protocol, shape};
use crate::server::spec::secrets::Secrets;
use native::Transfer;
use sim_core::foreign::requests::Stage;
use sim_core::sorted::VecMap;
use sim_core::{Span, Time};
use sockets::tcp::SocketId;
use sockets::{Body, Packet};
use std::sync::Arc;

/// Ids that look like words would make ever more names. These are the most names of a port, and the most that differ
/// only in their last word.
const MAX_NAMES: usize = 100;
const MAX_ENDINGS: usize = 16;
/// Beyond this number, closed connections are forgotten.
const MAX_CLOSED: usize = 1_000;
/// Bytes that follow this soon, without an answer between them, belong to one request.
const BURST: Span = Span::micros(300);
/// A length or a type of up to this many bytes can stand before the words of a request.
const HEADER: usize = 8;
/// A request that repeats this soon belongs to a loop.
const LOOP: Span = Span::millis(50);

/// What is known about the request at a crash point.
pub(crate) struct Current {
    pub name: Label,
    pub shape: u64,
    /// Whether this is a further part of a message, or a further round of a loop.
    pub is_midway: bool,
    /// Whether its sender has stopped waiting for the answer.
    pub is_abandoned: bool,
}

#[derive(Default)]
pub(crate) struct Traffic {
    /// By the sockets that have opened them.
    connections: VecMap<SocketId, Connection>,
    closed: usize,
    private_names: Vec<(u16, String)>,
    shown_names: Vec<(u16, String)>,
    secrets: Arc<Secrets>,
}

#[derive(Default)]
struct Connection {
    protocol: Protocol,
    name: Option<Label>,
    shape: u64,
    began: Time,
    is_in_loop: bool,
    /// The writes of the request so far, and those of its answer.
    request_parts: u32,
    answer_parts: u32,
    /// Until when further bytes continue the request.
    continues_until: Time,
    /// The segments before this one are known. All are if the sender shows its requests at crash points.
    next_segment: u32,
    is_closed: bool,
    is_abandoned: bool,
}

impl Traffic {
    pub(crate) fn new(secrets: &Arc<Secrets>) -> Traffic {
        Traffic { secrets: secrets.clone(), ..Traffic::default() }
    }

    /// The name of the current request on a connection, and when it began.
    pub(crate) fn current(&self, id: SocketId) -> Option<(&str, Time)> {
        let connection = self.connections.get(&id)?;
        Some((&connection.name.as_ref()?.shown, connection.began))
    }

    /// Tests, clients and a shared start have no crash points, so their requests show only in their packets.
    pub(crate) fn on_sent(&mut self, packet: &Packet, at: Time) {
        let Packet::Tcp(segment) = packet else { return };
        let id = if segment.is_reply { segment.to } else { segment.from };
        match (&segment.body, self.connections.get_mut(&id)) {
            (Body::Data(_), Some(connection)) if segment.is_reply => {
                connection.continues_until = Time::ZERO
            }
            (Body::Data(_), Some(connection)) if segment.number < connection.next_segment => {}
            (Body::Data(bytes), _) if !segment.is_reply => {
                self.on_request(id, segment.port, &bytes.0, at).next_segment = segment.number + 1;
            }
            (Body::Close | Body::Reset, Some(connection)) => {
                connection.is_closed = true;
                // Some senders end each request by closing their half of the connection.
                connection.is_abandoned |=
                    segment.body == Body::Reset || at.since(connection.began) > LOOP;
                self.closed += 1;
            }
            _ => {}
        }

        if self.closed > MAX_CLOSED {
            self.connections.retain(|_, connection| !connection.is_closed);
            self.closed = 0;
        }
    }

    pub(crate) fn pass(&mut self, transfer: &Transfer, at: Time) -> Current {
        if transfer.stage == Stage::BeforeRequest && !transfer.start.is_empty() {
            self.on_request(transfer.connection, transfer.port, &transfer.start, at).next_segment =
                u32::MAX;
        }
        let connection = self.connections.entry(transfer.connection).or_default();
        connection.answer_parts += u32::from(transfer.stage == Stage::BeforeAnswer);
        let parts = match transfer.stage {
            Stage::BeforeRequest | Stage::RequestSent => connection.request_parts,
            Stage::BeforeAnswer | Stage::AnswerSent => connection.answer_parts,
            _ => 1,
        };
        Current {
            name: connection.name.clone().unwrap_or("greeting".into()),
            shape: connection.shape,
            is_midway: connection.is_in_loop || parts > 1,
            is_abandoned: connection.is_abandoned,
        }
    }

    fn on_request(&mut self, id: SocketId, port: u16, bytes: &[u8], at: Time) -> &mut Connection {
        let connection = self.connections.entry(id).or_default();
        let name = match connection.protocol.name(bytes) {
            Name::Sure(name) => Some(name),
            Name::Guess(name) if at >= connection.continues_until => Some(name),
            Name::Guess(_) | Name::Continuation => None,
        };

        if let Some(name) = name {
            // All transactions end with the same word.
            let shape = if name.private == "COMMIT" { !connection.shape } else { shape(bytes) };
            connection.name = Some(Label {
                private: limited(&mut self.private_names, port, name.private),
                shown: limited(&mut self.shown_names, port, self.secrets.mask(&name.shown)),
            });
            connection.is_in_loop = shape == connection.shape && at.since(connection.began) < LOOP;
            (connection.shape, connection.began) = (shape, at);
            (connection.request_parts, connection.answer_parts) = (0, 0);
        }

        connection.request_parts += 1;
        if bytes.len() > HEADER {
            connection.continues_until = at + BURST;
        }
        connection
    }
}

fn limited(known: &mut Vec<(u16, String)>, port: u16, name: String) -> String {
    fn start(name: &str) -> &str {
        &name[..name.rfind([' ', '/']).map_or(0, |index| index + 1)]
    }
    let of_port = || known.iter().filter(|(own, _)| *own == port).map(|(_, name)| name);
    if of_port().any(|other| *other == name) {
        name
    } else if of_port().filter(|other| start(other) == start(&name)).count() >= MAX_ENDINGS {
        format!("{}*", start(&name))
    } else if of_port().count() >= MAX_NAMES {
        "*".into()
    } else {
        known.push((port, name.clone()));
        name
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(traffic: &mut Traffic, request: &str, micros: u64) -> String {
        let at = Time::ZERO + Span::micros(micros);
        traffic.on_request(1, 80, request.as_bytes(), at).name.clone().unwrap().private
    }

    #[test]
    fn a_body_has_the_name_of_its_head() {
        let traffic = &mut Traffic::default();
        assert_eq!(name(traffic, "store note 11\n", 0), "store note");
        assert_eq!(name(traffic, "hello world", 10), "store note");
        assert_eq!(name(traffic, "PUT /notes HTTP/1.1\r\n\r\n", 20), "PUT /notes");
        assert_eq!(name(traffic, "hello world", 9_000), "PUT /notes");
    }

    #[test]
    fn ids_that_look_like_words_leave_room_for_other_requests() {
        let traffic = &mut Traffic::default();
        let mut get = |path: &str| name(traffic, &format!("GET {path} HTTP/1.1"), 0);
        let names = Vec::from_iter(('a'..='z').map(|letter| get(&format!("/users/jo{letter}"))));
        assert_eq!(
            [&names[0], &names[25], &get("/cart")],
            ["GET /users/joa", "GET /users/*", "GET /cart"]
        );
    }
}

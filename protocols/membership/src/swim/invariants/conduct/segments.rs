//! `tcp-fallback`: a member pings a silent target over TCP, resends lost segments, and answers such pings.

use super::{Act, Event};
use crate::checking::when;
use crate::properties::TCP_FALLBACK;
use crate::swim::message::{Body, Probe, Segment, Timer};
use sim_core::{Span, Time, Violation};

#[derive(Default)]
pub struct Segments {
    /// The member's last segment: its probe, when it was sent, and the wait for its answer.
    last: Option<(Probe, Segment, Time, Span)>,
}

impl Segments {
    /// Judges the TCP segments that a member sends in a step. `open` is the probe that had no answer before this step.
    pub fn check(&mut self, act: &Act<'_>, open: Option<Probe>) -> Result<(), Violation> {
        self.last = self.last.filter(|(probe, ..)| open == Some(*probe));

        // `own` is the next segment of the member's own probe, and `due` is its answer to that of another member.
        let mut own = None;
        let mut due = None;
        match (act.event, self.last) {
            // The connection starts when the ping over UDP times out. Each repetition doubles the wait.
            (Event::Timer(Timer::Ping), _) if act.mechanisms.tcp_pings => {
                own = open.map(|probe| (probe, Segment::Syn, act.now, Span::secs(1)));
            }
            (Event::Timer(Timer::Resend), Some((probe, segment, _, wait))) => {
                own = Some((probe, segment, act.now, wait + wait));
            }

            (Event::Message(from, message), last) => match (&message.body, last) {
                // The target answers each segment.
                (Body::Tcp(Segment::Syn, probe), _) => due = Some((from, Segment::SynAck, *probe)),
                (Body::Tcp(Segment::Ping, probe), _) => due = Some((from, Segment::Ack, *probe)),

                // When the connection is open, the ping follows. Its wait depends on the round trip.
                (Body::Tcp(Segment::SynAck, of), Some((probe, Segment::Syn, sent, _)))
                    if *of == probe =>
                {
                    let wait = Span::millis(200) + act.now.since(sent);
                    own = Some((probe, Segment::Ping, act.now, wait));
                }
                _ => {}
            },
            _ => {}
        }

        // The member must send this segment and no other.
        let due = due.or(own.map(|(probe, segment, ..)| (probe.target, segment, probe)));
        let sent = act.sent.iter().filter_map(|(to, message)| match message.body {
            Body::Tcp(segment, probe) => Some((*to, segment, probe)),
            _ => None,
        });
        TCP_FALLBACK.require(sent.eq(due), || match due {
            Some((to, segment, probe)) => {
                format!("{} had to send {segment:?} over TCP to {to} ({probe:?})", act.node)
            }
            None => format!("{} sent a segment over TCP without a reason", act.node),
        })?;

        // It must plan to repeat a segment of its own probe.
        let Some((.., wait)) = own else { return Ok(()) };
        self.last = own;
        let set = act.timer(Timer::Resend);
        TCP_FALLBACK.require(set == Some(wait), || {
            let due = when(Some(wait));
            let set = when(set);
            format!("{} must resend its segment {due}, but its timer expires {set}", act.node)
        })
    }
}

//! How often each kind of request has occurred, and what was tried at it. A *kind* is a name on the link from one
//! service to a port of another. Replicas share their kinds.
//!
//! One name can stand for several places in the code. So each frequent shape of it is a kind of its own, and so is the
//! middle of a message or of a loop. Reports show them together.

use super::late::{LateWork, Work};
use super::sql::PREPARED;
use super::traffic::Current;
use native::Transfer;
use sim_core::drive::replay::text_hash;
use sim_core::fault::FaultKind;
use sim_core::foreign::WRITES;
use sim_core::foreign::requests::Stage;
use sim_core::outcome::Notes;
use sim_core::sorted::VecMap;
use sim_core::{NodeId, Time};
use sockets::tcp::SocketId;

const STAGES: usize = 6;
/// The first words of names whose requests change no data.
const READS: [&str; 9] =
    ["GET", "HEAD", "SELECT", "SHOW", "PING", "BEGIN", "ROLLBACK", "login", "empty"];
/// Places in [`Notes::ACTIONS`]. Four faults of a process follow each of the first two, and a reset and a hold each of
/// the next two.
const SENDER: usize = 0;
const PEER: usize = 4;
const REQUEST: usize = 8;
const ANSWER: usize = 10;
const REPEATEDLY: usize = 12;
/// The failures in a row that count as repeated.
const REPEATED: u32 = 3;
/// The shapes of a name that are remembered, and those that can be kinds.
const MAX_SHAPES: usize = 32;
const MAX_FORMS: usize = 4;

/// One end of a connection.
#[derive(Clone, Copy)]
pub(crate) struct End<'a> {
    pub node: NodeId,
    pub service: &'a str,
    /// False for tests and clients, which have no crash points.
    pub is_under_test: bool,
}

/// A request at a crash point.
#[derive(Clone, Copy)]
pub(crate) struct Request {
    pub kind: u64,
    pub stage: Stage,
    pub connection: SocketId,
    pub sender: NodeId,
    pub peer: NodeId,
    /// Whether it is the first of its kind since a fault has ended its sender.
    pub follows_restart: bool,
    pub is_abandoned: bool,
    /// See [`LateWork::number`].
    pub in_job: Option<u32>,
}

#[derive(Default)]
pub(crate) struct Kind {
    title: String,
    /// Hashes of the service that sends it, and of its link.
    pub sender: u64,
    pub link: u64,
    /// Whether its name shows that it changes data, or that it only reads.
    pub is_write: bool,
    pub is_read: bool,
    /// Whether it has first occurred after a fault.
    pub is_new: bool,
    pub is_midway: bool,
    first: Time,
    /// By stage: how often it was passed, and when last.
    pub passes: [u32; STAGES],
    pub last: [Time; STAGES],
    pub is_sender_tested: bool,
    is_peer_tested: bool,
    /// Its failures in a row, and `passes` at the last one.
    failures: u32,
    failed_at: [u32; STAGES],
    tried: [bool; Notes::ACTIONS.len()],
}

#[derive(Default)]
pub(crate) struct Kinds {
    /// By the hashes of their titles, so that all runs have them in the same order.
    pub all: VecMap<u64, Kind>,
    /// The shapes of each title, and whether each is a kind.
    shapes: VecMap<u64, Vec<(u64, bool)>>,
    has_faults: bool,
    /// When a fault has last ended each node.
    ended: VecMap<NodeId, Time>,
    pub late: LateWork,
}

/// What reports call a kind.
pub(crate) fn title(sender: &End<'_>, peer: &End<'_>, port: u16, name: &str) -> String {
    format!("{} > {}:{port} [{name}]", sender.service, peer.service)
}

/// Counts the actions that a swarm could try at a kind. Only ends under test get faults.
pub(crate) fn add_possible(
    title: &str,
    [sender, peer]: [bool; 2],
    has_answer: bool,
    notes: &mut Notes,
) {
    for (action, name) in Notes::ACTIONS.iter().enumerate() {
        let is_possible = match action {
            SENDER..PEER | REQUEST..ANSWER => sender,
            PEER..REQUEST => peer,
            ANSWER..REPEATEDLY => has_answer && peer,
            _ => true,
        };
        if is_possible {
            notes.add_possible_action(title, name);
        }
    }
}

impl Kind {
    /// Whether the last request at this stage has directly followed a failure.
    pub(crate) fn is_retry(&self, stage: Stage) -> bool {
        self.failures > 0 && self.passes[stage as usize] <= self.failed_at[stage as usize] + 1
    }
}

impl Kinds {
    /// Counts a request that passes a stage, and returns it with its kind.
    pub(crate) fn pass(
        &mut self,
        transfer: &Transfer,
        Current { name, shape, is_midway, is_abandoned }: &Current,
        [own, other]: [End<'_>; 2],
        at: Time,
    ) -> Request {
        let Transfer { stage, connection, port, .. } = *transfer;
        let (sender, peer) = if stage.is_at_sender() { (own, other) } else { (other, own) };

        // Find its kind, or add a new one.
        let link = format!("{} > {}:{port}", sender.service, peer.service);
        let hash = text_hash(&format!("{link} [{}]", name.private));
        let verb = name.private.split(' ').next().unwrap_or_default();
        // Vary only the low half of the key. The forms of a name then stay next to each other in the table, even if
        // their shapes differ from run to run.
        let key = hash ^ (self.form(hash, *shape) >> 32) ^ u64::from(*is_midway);
        let kind = self.all.entry(key).or_insert_with(|| Kind {
            title: title(&sender, &peer, port, &name.shown),
            first: at,
            sender: text_hash(sender.service),
            link: text_hash(&link),
            is_write: WRITES.contains(&verb),
            is_read: READS.contains(&verb) && !name.private.ends_with(PREPARED),
            is_new: self.has_faults,
            is_midway: *is_midway,
            is_sender_tested: sender.is_under_test,
            is_peer_tested: peer.is_under_test,
            ..Kind::default()
        });

        // Count the pass. After a restart of the sender, earlier failures no longer count as a row.
        let last = std::mem::replace(&mut kind.last[stage as usize], at);
        let follows_restart = self.ended.get(&sender.node).is_some_and(|ended| last <= *ended);
        kind.passes[stage as usize] += 1;
        if follows_restart {
            kind.failures = 0;
        }

        // Report the request to the search for periodic jobs. Each request but a read counts as a write of its job.
        if stage == Stage::BeforeRequest && sender.is_under_test {
            let write = if kind.is_read { None } else { Some(hash) };
            let work = Work { node: sender.node, write, first: kind.first };
            self.late.on_request(work, peer.node, connection, at);
        }

        Request {
            in_job: self.late.number(connection),
            kind: key,
            stage,
            connection,
            sender: sender.node,
            peer: peer.node,
            is_abandoned: *is_abandoned,
            follows_restart,
        }
    }

    /// A shape that occurs only once may come from the data. It counts as the first shape of its name.
    fn form(&mut self, title: u64, shape: u64) -> u64 {
        let known = self.shapes.entry(title).or_insert_with(|| vec![(shape, true)]);
        let has_room = known.iter().filter(|(_, is_kind)| *is_kind).count() < MAX_FORMS;
        match known.iter().position(|(known_shape, _)| *known_shape == shape) {
            Some(index) if known[index].1 || has_room => {
                known[index].1 = true;
                return shape;
            }
            None if known.len() < MAX_SHAPES => known.push((shape, false)),
            _ => {}
        }
        known[0].0
    }

    /// For each fault that occurs.
    pub(crate) fn on_fault(&mut self, fault: FaultKind, hit: &[NodeId], at: Time) {
        self.has_faults |= fault.takes_down() || fault.is_of_connection();
        if fault.counts_as().is_crash() {
            for node in hit {
                self.ended.insert(*node, at);
            }
        }
    }

    /// For a fault that has hit this node at a request.
    pub(crate) fn on_try(&mut self, request: &Request, fault: FaultKind, hit: NodeId) {
        let Some(kind) = self.all.get_mut(&request.kind) else { return };
        let (process, message) = match hit {
            _ if hit == request.sender => (SENDER, REQUEST),
            _ if hit == request.peer => (PEER, ANSWER),
            _ => return,
        };

        let action = match fault.verb() {
            FaultKind::Kill => process,
            FaultKind::Stop => process + 1,
            FaultKind::Freeze | FaultKind::Pause => process + 2,
            FaultKind::Crash => process + 3,
            FaultKind::Reset => message,
            FaultKind::HoldConnection => message + 1,
            _ => return,
        };

        kind.tried[action] = true;
        if fault == FaultKind::Reset || action == PEER && request.stage != Stage::AnswerSent {
            kind.failures = if kind.is_retry(request.stage) { kind.failures + 1 } else { 1 };
            kind.failed_at = kind.passes;
            kind.tried[REPEATEDLY] |= kind.failures >= REPEATED;
        }
    }

    /// Only a run that `has_aimed` at requests says what is possible, so that other scenarios get no grid.
    pub(crate) fn report(&self, has_aimed: bool, notes: &mut Notes) {
        for kind in self.all.values() {
            if has_aimed {
                let has_answer = kind.passes[Stage::BeforeAnswer as usize] > 0;
                let are_tested = [kind.is_sender_tested, kind.is_peer_tested];
                add_possible(&kind.title, are_tested, has_answer, notes);
            }
            for (action, name) in Notes::ACTIONS.iter().enumerate() {
                if kind.tried[action] {
                    notes.add_tried_action(&kind.title, name);
                }
            }
        }
    }
}

//! A key-value store on omnipaxos. All writes of one event are one record, which is synced before anything is sent.

mod storage;

use omnipaxos::storage::{Entry, Snapshot, Storage};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig, messages::Message, util::LogEntry};
use serde::{Deserialize, Serialize};
use splitbrain::sans_io::{Io, Library, SansIo};
use splitbrain::{checks::hash_of, prelude::*};
use std::{cell::Cell, cell::RefCell, collections::BTreeMap, rc::Rc};
use storage::{Journaled, Writes, copy};

#[derive(
    Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, schemars::JsonSchema,
)]
#[serde(default, deny_unknown_fields)]
struct Options {
    /// Whether the crate sends snapshots to nodes that are behind.
    snapshots: bool,
}

// The crate asks a function without arguments. Each run has its own thread.
thread_local!(static SNAPSHOTS: Cell<bool> = const { Cell::new(false) });

/// A request, and the node that answers it.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Command(RequestId, KvOp, NodeId);

impl Entry for Command {
    type Snapshot = Prefix;
}

/// A snapshot lists its commands, so that each slot can still be compared.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Prefix(Vec<Command>);

impl Snapshot<Command> for Prefix {
    fn create(commands: &[Command]) -> Prefix {
        Prefix(commands.to_vec())
    }
    fn merge(&mut self, later: Prefix) {
        self.0.extend(later.0);
    }
    fn use_snapshots() -> bool {
        SNAPSHOTS.get()
    }
}

struct Node {
    paxos: OmniPaxos<Command, Journaled>,
    unsaved: Rc<RefCell<Writes>>,
    epoch: u64,
    applied: usize,
    store: Kv,
    replies: BTreeMap<RequestId, KvReply>,
}

impl Library for Node {
    /// None stands for the new connection of a node that has started.
    type Message = Option<Message<Command>>;
    type Timer = ();
    type Record = Writes;
    type Service = Kv;
    type Config = Options;
    type Safety = (SingleLeader, Agreement);
    const COPY: Option<fn(&Self::Message) -> Self::Message> = Some(Clone::clone);
    const KINDS: &[&str] = &["connect", "heartbeat", "paxos"];

    fn boot(options: &Options, disk: &[&Writes], io: &mut Io<Self>) -> Node {
        SNAPSHOTS.set(options.snapshots);
        io.tick_every(Span::millis(10));
        io.broadcast(None);
        let mut storage = Journaled::default();
        disk.iter().for_each(|writes| storage.0.write_atomically(copy(writes)).unwrap());
        let (pid, nodes) = (u64::from(io.id().0) + 1, (1..=io.nodes().into()).collect());
        let cluster = ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None };
        let mut server = ServerConfig { pid, buffer_size: 16, ..Default::default() };
        (server.election_tick_timeout, server.resend_message_tick_timeout) = (10, 20);
        let unsaved = storage.1.clone();
        let paxos = cluster.build_for_server(server, storage).expect("at least two nodes");
        Node { paxos, unsaved, epoch: 0, applied: 0, store: Kv::default(), replies: [].into() }
    }

    fn on_message(&mut self, from: NodeId, message: Self::Message, _: &mut Io<Self>) {
        match message {
            Some(message) => self.paxos.handle_incoming(message),
            None => self.paxos.reconnected(u64::from(from.0) + 1),
        }
    }

    fn on_tick(&mut self, _: &mut Io<Self>) {
        self.paxos.tick();
    }

    fn on_request(&mut self, request: &Request<Kv>, io: &mut Io<Self>) {
        self.paxos.append(Command(request.id, request.op, io.id())).unwrap();
    }

    fn drive(&mut self, io: &mut Io<Self>) {
        let mut messages = Vec::new();
        self.paxos.take_outgoing_messages(&mut messages);
        if !self.unsaved.borrow().is_empty() {
            io.append(self.unsaved.take());
            io.sync();
        }
        messages.into_iter().for_each(|it| io.send(NodeId(it.get_receiver() as u32 - 1), Some(it)));
        // Round 3 of n2 is the epoch 302.
        let ballot = self.paxos.get_promise();
        let epoch = u64::from(ballot.n) * 100 + ballot.pid;
        if let Some((leader, true)) = self.paxos.get_current_leader()
            && std::mem::replace(&mut self.epoch, epoch) != epoch
        {
            let leads = leader == u64::from(io.id().0) + 1;
            io.claim(if leads { Fact::Leads { epoch } } else { Fact::Follows { epoch } });
        }
        for entry in self.paxos.read_decided_suffix(self.applied).unwrap_or_default() {
            let (commands, end) = match entry {
                LogEntry::Decided(command) => (vec![command], self.applied + 1),
                LogEntry::Snapshotted(it) => {
                    (it.snapshot.0.into_iter().skip(self.applied).collect(), it.trimmed_idx)
                }
                other => panic!("a decided entry is {other:?}"),
            };
            for (slot, Command(id, op, by)) in (self.applied as u64 + 1..).zip(commands) {
                io.claim(Fact::Decides { slot, epoch: 0, value: hash_of(&id), state: 0 });
                let reply = self.replies.entry(id).or_insert_with(|| self.store.apply(&op));
                if by == io.id() {
                    io.reply(id, reply.clone());
                }
            }
            self.applied = end;
        }
    }

    fn kind(message: &Self::Message) -> usize {
        message.as_ref().map_or(0, |it| if let Message::BLE(_) = it { 1 } else { 2 })
    }

    fn state_summary(&self) -> String {
        let (ballot, decided) = (self.paxos.get_promise(), self.paxos.get_decided_idx());
        format!("promised round {} of n{}, decided {decided}", ballot.n, ballot.pid)
    }
}

fn main() -> std::process::ExitCode {
    splitbrain::main(splitbrain::catalogue! { "omnipaxos" => SansIo<Node> })
}

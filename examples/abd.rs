//! ABD (Attiya, Bar-Noy and Dolev, 1995, with the several writers of Lynch and Shvartsman, 1997): linearizable
//! registers on majorities, without a leader. `docs/guides/own-protocol.md` explains each part.
use serde::Serialize;
use splitbrain::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// A written value. The higher counter is newer, and the id of the write breaks a tie.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
struct Version {
    counter: u64,
    write: RequestId,
    value: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum Message {
    Query { id: RequestId, key: u32 },
    Current { id: RequestId, version: Option<Version> },
    Store { id: RequestId, key: u32, version: Option<Version> },
    Stored { id: RequestId, version: Option<Version> },
}

/// A client's request that this node coordinates.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Call {
    op: KvOp,
    is_storing: bool,
    newest: Option<Version>,
    /// The nodes that have answered in the current phase.
    answered: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Abd {
    registers: BTreeMap<u32, Version>,
    calls: BTreeMap<RequestId, Call>,
}

impl Process for Abd {
    type Message = Message;
    type Timer = ();
    type Record = (u32, Version);
    type Service = Kv;
    type Config = NoOptions;

    fn boot(_: &NoOptions, disk: &[(u32, Version)], _: &mut Context<Self>) -> Abd {
        Abd { registers: disk.iter().copied().collect(), calls: BTreeMap::new() }
    }

    fn on_request(&mut self, request: &Request<Kv>, ctx: &mut Context<Self>) {
        let Request { id, op, .. } = *request;
        let call = Call { op, is_storing: false, newest: None, answered: BTreeSet::new() };
        self.calls.insert(id, call);
        send_to_all(Message::Query { id, key: op.key() }, ctx);
    }

    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        match *message {
            Message::Query { id, key } => {
                ctx.send(from, Message::Current { id, version: self.registers.get(&key).copied() });
            }
            Message::Store { id, key, version } => {
                if let Some(newer) = version.filter(|new| Some(new) > self.registers.get(&key)) {
                    self.registers.insert(key, newer);
                    ctx.append((key, newer));
                    ctx.sync();
                }
                ctx.send(from, Message::Stored { id, version });
            }
            Message::Current { id, version } => self.on_current(from, id, version, ctx),
            Message::Stored { id, version } => self.on_stored(from, id, version, ctx),
        }
    }
}

impl Abd {
    /// Phase 1 finds the newest version that a majority has.
    fn on_current(&mut self, from: NodeId, id: RequestId, version: Option<Version>, ctx: &mut Ctx) {
        let Some(call) = self.calls.get_mut(&id).filter(|call| !call.is_storing) else { return };
        call.newest = call.newest.max(version);
        call.answered.insert(from);
        if call.answered.len() as u32 <= ctx.nodes() / 2 {
            return;
        }

        if let KvOp::Put { value, .. } = call.op {
            let counter = call.newest.map_or(1, |newest| newest.counter + 1);
            call.newest = Some(Version { counter, write: id, value });
        }
        (call.is_storing, call.answered) = (true, BTreeSet::new());
        send_to_all(Message::Store { id, key: call.op.key(), version: call.newest }, ctx);
    }

    /// Phase 2 waits until a majority has stored the version.
    fn on_stored(&mut self, from: NodeId, id: RequestId, version: Option<Version>, ctx: &mut Ctx) {
        let is_awaited = |call: &&mut Call| call.is_storing && call.newest == version;
        let Some(call) = self.calls.get_mut(&id).filter(is_awaited) else { return };
        call.answered.insert(from);
        if call.answered.len() as u32 > ctx.nodes() / 2 {
            self.respond(id, ctx);
        }
    }

    fn respond(&mut self, id: RequestId, ctx: &mut Ctx) {
        let Some(Call { op, newest, .. }) = self.calls.remove(&id) else { return };
        let read = KvReply::Value(newest.iter().map(|version| version.value).collect());
        ctx.reply(id, if matches!(op, KvOp::Get { .. }) { read } else { KvReply::Done });
    }
}

type Ctx = Context<Abd>;

/// `broadcast` leaves out the sender, which is a replica too.
fn send_to_all(message: Message, ctx: &mut Ctx) {
    ctx.broadcast(message.clone());
    ctx.send(ctx.id(), message);
}

impl Protocol for Abd {
    type Safety = ();

    fn about() -> &'static str {
        "registers on majorities, without a leader"
    }

    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::new()
            .promise(CRASH_RECOVERY, &[LINEARIZABLE, LIVE_AGAIN])
            .loads(&["register", "reads"])
            .writes_sent_once()
    }
}

#[test]
fn abd_is_linearizable() {
    fuzz::<Abd>().nodes(3..=5).nemesis(Nemesis::swarm()).strict().check();
}

fn main() -> std::process::ExitCode {
    splitbrain::main(splitbrain::catalogue! { "abd" => Abd }.and(splitbrain::all()))
}

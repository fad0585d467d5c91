//! Clients that read and change nodes at random: versions, several changes at once, and nodes that end with a session.

use super::keeper_clients::Load;
use crate::services::keeper::{Keeper, KeeperOp, KeeperReply};
use crate::services::tree::{Ask, Edit, Node, Outcome, TreeOp, TreeReply};
use checkers::client::{Caller, Ended, Patience, Sends};
use serde::Serialize;
use sim_core::{Answer, ClientContext, ClientSettings, Ending, NodeId, Request, RequestId};
use std::collections::BTreeMap;

const NEXT: u32 = u32::MAX;
/// A read at a replica has its own number, because it is not part of the history.
const FIRST_LOCAL: u32 = 1 << 30;
const PATHS: [&str; 5] = ["/a", "/b", "/a/x", "/a/y", "/b/x"];

/// A client without a plan.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Editor {
    settings: ClientSettings<Load>,
    caller: Caller<Keeper>,
    session: Option<u64>,
    /// The last version of each node that it has read.
    versions: BTreeMap<String, u32>,
    /// The highest zxid that it has seen.
    seen: u64,
    turns: u32,
}

impl Editor {
    /// A client that has no session yet.
    pub fn new(settings: &ClientSettings<Load>) -> Editor {
        Editor {
            settings: settings.alone(),
            caller: Caller::new(Patience::of(settings)),
            session: None,
            versions: BTreeMap::new(),
            seen: 0,
            turns: 0,
        }
    }

    /// Waits until the next turn, unless it was the last one.
    pub fn rest(&mut self, ctx: &mut ClientContext<Keeper>) {
        if let Some(pause) = super::pause(&self.settings, self.turns, ctx.now(), ctx.rng()) {
            ctx.set_timer(NEXT, pause);
        }
    }

    fn turn(&mut self, ctx: &mut ClientContext<Keeper>) {
        self.turns += 1;
        let op = match self.session {
            Some(session) => TreeOp::Ask { session, what: self.draw(ctx) },
            None => TreeOp::Connect { timeout: self.settings.load.expiry },
        };
        if let (TreeOp::Ask { session, what: what @ (Ask::Get(_) | Ask::Children(_)) }, 0) =
            (&op, ctx.rng().below(2))
        {
            self.read(*session, what.clone(), ctx);
        }
        self.caller.call(KeeperOp::Tree(op), Sends::ToLeader, ctx);
    }

    /// Reads at any replica, too.
    fn read(&self, session: u64, what: Ask, ctx: &mut ClientContext<Keeper>) {
        let number = FIRST_LOCAL + self.turns;
        let op = TreeOp::Read { session, what, after: self.seen, answered: false };
        let id = RequestId { client: ctx.id(), number };
        let nodes = u64::from(ctx.nodes());
        let replica = NodeId(ctx.rng().below(nodes) as u32);
        ctx.ask(replica, Request { id, oldest: number, op: KeeperOp::Tree(op) });
    }

    fn draw(&self, ctx: &mut ClientContext<Keeper>) -> Ask {
        match ctx.rng().below(20) {
            0..=2 => Ask::Get(path(ctx)),
            3..=5 => Ask::Children(["/", "/a", "/b"][ctx.rng().below(3) as usize].to_owned()),
            6 => Ask::Close,
            7..=15 => Ask::Edit(vec![self.edit(ctx)]),
            _ => Ask::Edit(vec![self.edit(ctx), self.edit(ctx), self.edit(ctx)]),
        }
    }

    fn edit(&self, ctx: &mut ClientContext<Keeper>) -> Edit {
        let path = path(ctx);
        // No data is written twice.
        let data = format!("{}.{}", ctx.id(), self.turns);
        let known = self.versions.get(&path).copied();
        let version = known.filter(|_| ctx.rng().below(3) > 0);
        match ctx.rng().below(10) {
            0..=3 => {
                let (ephemeral, sequential) = (ctx.rng().below(3) == 0, ctx.rng().below(5) == 0);
                Edit::Create { path, data, ephemeral, sequential }
            }
            4 | 5 => Edit::Delete { path, version },
            6..=8 => Edit::Set { path, data, version },
            _ => Edit::Check { path, version: known.unwrap_or(0) },
        }
    }

    fn on_end(&mut self, ended: Ended<Keeper>, ctx: &mut ClientContext<Keeper>) {
        if let (KeeperOp::Tree(op), Ending::Ok(KeeperReply::Tree(reply))) = (ended.op, ended.ending)
        {
            self.learn(&op, reply);
        }
        self.rest(ctx);
    }

    fn learn(&mut self, op: &TreeOp, reply: TreeReply) {
        match (op, reply.result) {
            (_, Outcome::Connected(session)) => self.session = Some(session),
            (_, Outcome::SessionExpired) | (TreeOp::Ask { what: Ask::Close, .. }, _) => {
                self.session = None;
            }
            (TreeOp::Ask { what: Ask::Get(path), .. }, Outcome::Node(Some(node))) => {
                let Node { version, .. } = node;
                self.versions.insert(path.clone(), version);
            }
            _ => {}
        }
    }

    /// Handles an answer.
    pub fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<KeeperReply>,
        ctx: &mut ClientContext<Keeper>,
    ) {
        if let Answer::Done(KeeperReply::Tree(reply)) = answer {
            self.seen = self.seen.max(reply.zxid);
        }
        if id.number < FIRST_LOCAL
            && let Some(ended) = self.caller.on_answer(from, id, answer, ctx)
        {
            self.on_end(ended, ctx);
        }
    }

    /// Handles a timer.
    pub fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<Keeper>) {
        if timer == NEXT {
            self.turn(ctx);
        } else if let Some(ended) = self.caller.on_timer(timer, ctx) {
            self.on_end(ended, ctx);
        }
    }
}

fn path(ctx: &mut ClientContext<Keeper>) -> String {
    PATHS[ctx.rng().below(PATHS.len() as u64) as usize].to_owned()
}

//! Clients that read, watch and change nodes at random: versions, several changes at once, and ephemeral nodes.

use super::load::Load;
use super::service::{Context, ZooKeeperOp, ZooKeeperReply, ZooKeeperService};
use super::tree::{Ask, Change, Edit, Node, TreeOp, TreeReply, TreeResult};
use crate::session::watch::{FIRST_DIRECT, send_direct};
use crate::session::{Input, Session, SessionEvent, TIMERS, Timer};
use serde::Serialize;
use sim_core::{Answer, ClientSettings, NodeId, VecMap};

const PATHS: [&str; 5] = ["/a", "/b", "/a/x", "/a/y", "/b/x"];
/// The tree refuses to create or to delete these.
const ODD_PATHS: [&str; 4] = ["/", "/a/", "a", "a/x"];
/// Sequential nodes would pile up. A client that finds more children than this deletes one.
const MAX_CHILDREN: usize = 12;

/// A client without a plan.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Editor {
    session: Session<ZooKeeperService, Load>,
    /// The last version of each node that it has read.
    versions: VecMap<String, u32>,
    /// The highest zxid that it has seen.
    seen: u64,
    /// The node that it deletes next.
    surplus: Option<String>,
}

impl Editor {
    /// A client that has no session yet.
    pub fn new(settings: &ClientSettings<Load>) -> Editor {
        Editor {
            session: Session::new(settings, TIMERS, settings.load.expiry),
            versions: VecMap::new(),
            seen: 0,
            surplus: None,
        }
    }

    /// Waits until the next turn, unless it was the last one.
    pub fn rest(&mut self, ctx: &mut Context) {
        self.session.rest(ctx);
    }

    pub(crate) fn on(&mut self, input: Input<'_, ZooKeeperService>, ctx: &mut Context) {
        if let Input::Answer(_, _, Answer::Done(ZooKeeperReply::Tree(reply))) = input {
            self.seen = self.seen.max(reply.zxid);
        }
        match self.session.on(input, ctx) {
            SessionEvent::Start => self.rest(ctx),
            SessionEvent::Timer(Timer::Turn) => self.turn(ctx),
            SessionEvent::Ended(_, ZooKeeperOp::Tree(op), Some(ZooKeeperReply::Tree(reply))) => {
                self.watch(&op, &reply, ctx);
                self.learn(&op, reply);
                self.rest(ctx);
            }
            SessionEvent::Ended(..) => self.rest(ctx),
            _ => {}
        }
    }

    fn turn(&mut self, ctx: &mut Context) {
        self.session.turns += 1;
        let op = match self.session.id {
            Some(session) => TreeOp::Ask { session, what: self.draw(ctx) },
            None => TreeOp::Connect { timeout: self.session.load().expiry },
        };
        if let (TreeOp::Ask { session, what: what @ (Ask::Get(_) | Ask::Children(_)) }, 0) =
            (&op, ctx.rng().below(2))
        {
            self.read(*session, what.clone(), ctx);
        }
        match op {
            TreeOp::Ask { what: Ask::Edit(_), .. } => self.session.edit(ZooKeeperOp::Tree(op), ctx),
            _ => self.session.call(ZooKeeperOp::Tree(op), ctx),
        }
    }

    /// Reads at any replica, too.
    fn read(&self, session: u64, what: Ask, ctx: &mut Context) {
        let op = TreeOp::Read { session, what, after: self.seen, answered: false };
        self.ask_replica(0, op, ctx);
    }

    /// Watches what it has read.
    fn watch(&self, read: &TreeOp, reply: &TreeReply, ctx: &mut Context) {
        let &TreeOp::Ask { session, what: Ask::Get(ref path) | Ask::Children(ref path) } = read
        else {
            return;
        };
        let change = match reply.result {
            TreeResult::Node(Some(_)) => Change::Node,
            TreeResult::Children(_) => Change::Children,
            _ => Change::Creation,
        };
        let path = path.clone();
        let after = reply.zxid;
        self.ask_replica(1, TreeOp::Watch { session, path, change, after, fired: false }, ctx);
    }

    /// Sends the first (0) or the second (1) request of this turn that bypasses the log.
    fn ask_replica(&self, index: u32, op: TreeOp, ctx: &mut Context) {
        let nodes = u64::from(ctx.nodes());
        let replica = NodeId(ctx.rng().below(nodes) as u32);
        send_direct(
            replica,
            FIRST_DIRECT + 2 * self.session.turns + index,
            ZooKeeperOp::Tree(op),
            ctx,
        );
    }

    fn draw(&mut self, ctx: &mut Context) -> Ask {
        if let Some(path) = self.surplus.take() {
            return Ask::Edit(vec![Edit::Delete { path, version: None }]);
        }
        match ctx.rng().below(20) {
            0..=2 => Ask::Get(path(ctx)),
            3..=5 => Ask::Children(["/", "/a", "/b"][ctx.rng().below(3) as usize].to_owned()),
            6 => Ask::Close,
            7 => Ask::Ping,
            8..=15 => Ask::Edit(vec![self.edit(ctx)]),
            16 | 17 => Ask::Edit(vec![self.edit(ctx), self.edit(ctx)]),
            _ => Ask::Edit(vec![self.edit(ctx), self.edit(ctx), self.edit(ctx)]),
        }
    }

    fn edit(&self, ctx: &mut Context) -> Edit {
        let path = path(ctx);
        // No data is written twice.
        let data = format!("{}.{}", ctx.id(), self.session.turns);
        let known = self.versions.get(&path).copied();
        let version = known.filter(|_| ctx.rng().below(3) > 0);
        match ctx.rng().below(10) {
            0..=3 => {
                let ephemeral = ctx.rng().below(3) == 0;
                let sequential = ctx.rng().below(5) == 0;
                Edit::Create { path, data, ephemeral, sequential }
            }
            4 | 5 => Edit::Delete { path, version },
            6..=8 => Edit::Set { path, data, version },
            _ => Edit::Check { path, version: known.unwrap_or(0) },
        }
    }

    fn learn(&mut self, op: &TreeOp, reply: TreeReply) {
        match (op, reply.result) {
            (_, TreeResult::Connected(session)) => self.session.id = Some(session),
            (_, TreeResult::SessionExpired) | (TreeOp::Ask { what: Ask::Close, .. }, _) => {
                self.session.id = None;
            }
            (TreeOp::Ask { what: Ask::Children(path), .. }, TreeResult::Children(names))
                if names.len() > MAX_CHILDREN =>
            {
                let sequential = names.iter().max_by_key(|name| name.len());
                self.surplus =
                    sequential.map(|name| format!("{}/{name}", path.trim_end_matches('/')));
            }
            (TreeOp::Ask { what: Ask::Get(path), .. }, TreeResult::Node(Some(node))) => {
                let Node { version, .. } = node;
                self.versions.insert(path.clone(), version);
            }
            _ => {}
        }
    }
}

fn path(ctx: &mut Context) -> String {
    let paths: &[&str] = if ctx.rng().below(20) == 0 { &ODD_PATHS } else { &PATHS };
    paths[ctx.rng().index(paths.len())].to_owned()
}

//! The clients: applications, and the database behind them.
//!
//! Each application runs on one node and reaches Consul only through the agent there. It is an instance of a
//! service, looks up other instances (`consumer`), takes the lock of its data center (`worker`), edits keys (`editor`)
//! and sends blocking queries (`watcher`). The first one also changes the access rules for the operator. With two or
//! more clients, the last one is the database.

mod application;
mod connection;
mod consumer;
mod editor;
pub(super) mod load;
mod watcher;
mod worker;

pub use load::Load;

use super::api::{Direct, Op, Reply};
use super::bugs::Bug;
use super::catalog::Catalog;
use super::layout::{Dc, host};
use application::Application;
use connection::{Connection, send};
use serde::Serialize;
use sim_core::{
    Answer, Client, ClientContext, ClientSettings, Fact, NodeId, Request, RequestId, VecMap,
};

type Ctx = ClientContext<Catalog>;

/// The timers of a client. Lower numbers belong to its caller.
mod timer {
    pub(crate) const HELLO: u32 = u32::MAX;
    pub(crate) const REGISTER: u32 = u32::MAX - 1;
    pub(crate) const RULE: u32 = u32::MAX - 2;
    pub(crate) const LOOKUP: u32 = u32::MAX - 3;
    pub(crate) const CALL: u32 = u32::MAX - 4;
    pub(crate) const WORK: u32 = u32::MAX - 5;
    pub(crate) const STOP: u32 = u32::MAX - 6;
    pub(crate) const EDIT: u32 = u32::MAX - 7;
    pub(crate) const WATCH: u32 = u32::MAX - 8;
}

/// A client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Participant {
    settings: ClientSettings<Load>,
    database: Option<NodeId>,
    role: Role,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum Role {
    /// It waits for the options of its agent.
    Starting,
    Application(Box<Application>),
    Database(Database),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Database {
    fences: bool,
    /// For the lock of each data center: the highest lock index of a write.
    newest: VecMap<Dc, u64>,
}

/// The number of a data center's lock in facts.
fn lock_of(dc: Dc) -> u64 {
    u64::from(dc.0) + 1
}

impl Database {
    fn write(&mut self, dc: Dc, token: u64) -> Fact {
        let lock = lock_of(dc);
        let newest = self.newest.entry(dc).or_default();
        if token < *newest && self.fences {
            return Fact::Rejects { lock, token };
        }
        *newest = token;
        Fact::Writes { lock, token }
    }
}

impl Client for Participant {
    type Service = Catalog;
    type Load = Load;

    const BACKS_OFF: bool = true;

    fn loads() -> Vec<(&'static str, Load)> {
        vec![
            ("lookups", Load::default()),
            ("lock", Load { lookups: false, locks: true, ..Load::default() }),
        ]
    }

    fn load_complaint(load: &Load) -> Option<String> {
        load.complaint()
    }

    fn new(settings: &ClientSettings<Load>, _: u32, count: u32) -> Participant {
        let database = (count > 1).then(|| NodeId::client(count - 1));
        Participant { settings: settings.alone(), database, role: Role::Starting }
    }

    fn start(&mut self, ctx: &mut Ctx) {
        send(host(ctx.id(), ctx.nodes()), Direct::Hello, ctx);
        ctx.set_timer(timer::HELLO, self.settings.timeout);
    }

    fn can_crash(&self) -> bool {
        true
    }

    /// The database has its fencing tokens on disk.
    fn restart(&mut self, ctx: &mut Ctx) {
        match &mut self.role {
            Role::Starting => self.start(ctx),
            Role::Application(application) => application.restart(ctx),
            Role::Database(_) => {}
        }
    }

    fn on_answer(&mut self, from: NodeId, id: RequestId, answer: &Answer<Reply>, ctx: &mut Ctx) {
        match (&mut self.role, answer) {
            (Role::Starting, Answer::Done(Reply::Options(config))) => {
                ctx.cancel_timer(timer::HELLO);
                self.role = if self.database == Some(ctx.id()) {
                    let fences = !config.has(Bug::SequencerNotChecked);
                    Role::Database(Database { fences, newest: VecMap::new() })
                } else {
                    let consul = Connection::new(&self.settings, config, self.database, ctx);
                    Role::Application(Box::new(Application::start(consul, ctx)))
                };
            }
            (Role::Application(application), _) => application.on_answer(from, id, answer, ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: u32, ctx: &mut Ctx) {
        match &mut self.role {
            Role::Starting => self.start(ctx),
            Role::Application(application) => application.on_timer(timer, ctx),
            Role::Database(_) => {}
        }
    }

    fn on_request(&mut self, request: &Request<Catalog>, ctx: &mut Ctx) {
        let Op::Direct(direct) = request.op else { return };
        match (&mut self.role, direct) {
            (Role::Application(application), Direct::Serve) => application.serve(request.id, ctx),
            (Role::Database(_), Direct::Query(asker)) => ctx.reply(request.id, Reply::Row(asker)),
            (Role::Database(database), Direct::Write(dc, token)) => {
                ctx.claim(database.write(dc, token))
            }
            _ => {}
        }
    }
    fn show_status(&self) -> Option<sim_core::Status> {
        match &self.role {
            Role::Starting => None,
            Role::Application(application) => Some(application.view()),
            Role::Database(_) => Some(sim_core::Status::of("database")),
        }
    }
}

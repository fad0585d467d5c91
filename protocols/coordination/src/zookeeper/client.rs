//! The clients of the tree, and their options.

use super::editor::Editor;
use super::queue_lock::Worker;
use crate::bugs::Bugs as OtherBugs;
use crate::resources::payments::Database;
use crate::services::keeper::{Keeper, KeeperReply};
use crate::tree_bugs::Bugs;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{
    Answer, Client, ClientContext, ClientSettings, NodeId, Request, RequestId, Span, SpanRange,
};

/// The options of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Load {
    /// What the clients do.
    pub recipe: Recipe,
    /// Whether a worker lists the queue at any replica. Otherwise, all its reads go through the log.
    pub local_reads: bool,
    /// The time after which a session ends if its client sends nothing. Its place in the queue is then free.
    pub expiry: Span,
    /// How long a worker holds the lock before it pays.
    pub work: SpanRange,
    /// Whether the database refuses payments with old fencing tokens.
    pub fenced: bool,
    /// The planted bugs, from the options of the protocol.
    #[serde(skip)]
    pub bugs: Bugs,
}

impl Default for Load {
    fn default() -> Self {
        Load {
            recipe: Recipe::Lock,
            local_reads: true,
            expiry: Span::secs(30),
            work: SpanRange::millis(200, 500),
            fenced: true,
            bugs: Bugs::default(),
        }
    }
}

/// What the clients do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Recipe {
    /// They take a lock, and pay while they hold it.
    #[default]
    Lock,
    /// They read and change nodes at random.
    Nodes,
}

/// A client. With a lock, the last one is the database, and all others are workers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Participant {
    /// A worker.
    Worker(Box<Worker>),
    /// The database.
    Database(Database),
    /// A client that reads and changes nodes at random.
    Editor(Box<Editor>),
}

impl Client for Participant {
    type Service = Keeper;
    type Load = Load;

    fn loads() -> Vec<(&'static str, Load)> {
        let nodes = Load { recipe: Recipe::Nodes, ..Load::default() };
        vec![("lock", Load::default()), ("nodes", nodes)]
    }
    fn load_complaint(load: &Load) -> Option<String> {
        super::short_expiry(load.expiry)
    }
    fn plant(load: &mut Load, bugs: &[String]) {
        load.bugs = Bugs::named(bugs);
    }
    fn new(settings: &ClientSettings<Load>, index: u32, count: u32) -> Participant {
        if settings.load.recipe == Recipe::Nodes {
            return Participant::Editor(Box::new(Editor::new(settings)));
        }
        if index + 1 == count {
            return Participant::Database(Database::new(OtherBugs::default()));
        }
        let database = NodeId::client(count - 1);
        Participant::Worker(Box::new(Worker::new(settings, database)))
    }
    fn start(&mut self, ctx: &mut ClientContext<Keeper>) {
        match self {
            Participant::Worker(worker) => worker.rest(ctx),
            Participant::Editor(editor) => editor.rest(ctx),
            Participant::Database(_) => {}
        }
    }
    fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<KeeperReply>,
        ctx: &mut ClientContext<Keeper>,
    ) {
        match self {
            Participant::Worker(worker) => worker.on_answer(from, id, answer, ctx),
            Participant::Editor(editor) => editor.on_answer(from, id, answer, ctx),
            Participant::Database(_) => {}
        }
    }
    fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<Keeper>) {
        match self {
            Participant::Worker(worker) => worker.on_timer(timer, ctx),
            Participant::Editor(editor) => editor.on_timer(timer, ctx),
            Participant::Database(_) => {}
        }
    }
    fn on_request(&mut self, request: &Request<Keeper>, ctx: &mut ClientContext<Keeper>) {
        if let Participant::Database(database) = self {
            database.on_request(request, ctx);
        }
    }
}

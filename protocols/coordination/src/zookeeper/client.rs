//! Which client of ZooKeeper runs what.

use super::bugs::Bugs;
use super::editor::Editor;
use super::load::{Load, Recipe};
use super::lock::Worker;
use super::service::{Context, ZooKeeperReply, ZooKeeperService};
use crate::resources::payments::Database;
use crate::session::{Input, application, forward_inputs, short_expiry};
use serde::Serialize;
use sim_core::policy::Application;
use sim_core::{Client, ClientPolicy, ClientSettings, NodeId, SettingWarning};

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
    type Service = ZooKeeperService;
    type Load = Load;

    const BACKS_OFF: bool = true;

    fn loads() -> Vec<(&'static str, Load)> {
        let nodes = Load { recipe: Recipe::Nodes, ..Load::default() };
        vec![("lock", Load::default()), ("nodes", nodes)]
    }
    fn load_complaint(load: &Load) -> Option<String> {
        short_expiry(load.expiry)
    }
    fn limit(load: &mut Load, policy: &mut ClientPolicy) -> Vec<SettingWarning> {
        let own =
            if load.recipe == Recipe::Lock { policy.application } else { Application::default() };
        policy.application = Application { renew: true, ..own };
        application::limit(&mut load.expiry, policy)
    }
    fn can_crash(&self) -> bool {
        !matches!(self, Participant::Editor(_))
    }
    fn plant(load: &mut Load, bugs: &[String]) {
        load.bugs = Bugs::named(bugs);
    }
    fn new(settings: &ClientSettings<Load>, index: u32, count: u32) -> Participant {
        if settings.load.recipe == Recipe::Nodes {
            return Participant::Editor(Box::new(Editor::new(settings)));
        }
        if index + 1 == count {
            return Participant::Database(Database::default());
        }
        let database = NodeId::client(count - 1);
        Participant::Worker(Box::new(Worker::new(settings, database)))
    }
    fn show_status(&self) -> Option<sim_core::Status> {
        Some(match self {
            Self::Worker(worker) => worker.view(),
            Self::Database(_) => sim_core::Status::of("database"),
            _ => return None,
        })
    }
    forward_inputs!(Context, ZooKeeperReply);
}

impl Participant {
    fn on(&mut self, input: Input<'_, ZooKeeperService>, ctx: &mut Context) {
        match (self, input) {
            (Self::Worker(worker), input) => worker.on(input, ctx),
            (Self::Editor(editor), input) => editor.on(input, ctx),
            (Self::Database(database), Input::Request(request)) => {
                database.on_request(request, ctx)
            }
            (Self::Database(_), _) => {}
        }
    }
}

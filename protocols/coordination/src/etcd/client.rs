//! Which client of etcd runs what.

use super::bugs::{Bug, Bugs};
use super::copies::Copier;
use super::elector::Elector;
use super::load::{Load, Recipe};
use super::lock::Worker;
use super::service::{Context, EtcdReply, EtcdService};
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
    /// A client that keeps a copy of some keys.
    Copier(Box<Copier>),
    /// A candidate in the election of Kubernetes.
    Elector(Box<Elector>),
}

impl Client for Participant {
    type Service = EtcdService;
    type Load = Load;

    const BACKS_OFF: bool = true;

    fn loads() -> Vec<(&'static str, Load)> {
        let copies = Load { recipe: Recipe::Copies, ..Load::default() };
        let kubernetes = Load { recipe: Recipe::Kubernetes, ..Load::default() };
        vec![("lock", Load::default()), ("copies", copies), ("kubernetes", kubernetes)]
    }
    fn limit(load: &mut Load, policy: &mut ClientPolicy) -> Vec<SettingWarning> {
        policy.application = match load.recipe {
            Recipe::Lock => policy.application,
            Recipe::Kubernetes => Application::with_only(policy.application.on_lost),
            Recipe::Copies => Application::default(),
        };
        if load.recipe == Recipe::Kubernetes {
            policy.needs_timely_answers = true;
            // The checks take the time of a takeover from the expiry.
            load.expiry = load.lease_duration + load.retry_period * 5;
            return Vec::new();
        }
        application::limit(&mut load.expiry, policy)
    }
    fn can_crash(&self) -> bool {
        !matches!(self, Participant::Copier(_))
    }
    fn load_complaint(load: &Load) -> Option<String> {
        load.election_complaint().or_else(|| short_expiry(load.expiry))
    }
    fn plant(load: &mut Load, bugs: &[String]) {
        load.bugs = Bugs::named(bugs);
    }
    fn new(settings: &ClientSettings<Load>, index: u32, count: u32) -> Participant {
        if settings.load.recipe == Recipe::Copies {
            return Participant::Copier(Box::new(Copier::new(settings)));
        }
        if index + 1 == count {
            return Participant::Database(Database::new(settings.load.bugs));
        }
        let database = NodeId::client(count - 1);
        match settings.load.recipe {
            Recipe::Kubernetes => Participant::Elector(Box::new(Elector::new(settings, database))),
            _ => Participant::Worker(Box::new(Worker::new(settings, database))),
        }
    }
    fn show_status(&self) -> Option<sim_core::Status> {
        Some(match self {
            Self::Worker(worker) => worker.view(),
            Self::Database(_) => sim_core::Status::of("database"),
            Self::Elector(elector) => elector.view(),
            Self::Copier(_) => return None,
        })
    }
    forward_inputs!(Context, EtcdReply);
}

impl Participant {
    fn on(&mut self, input: Input<'_, EtcdService>, ctx: &mut Context) {
        match (self, input) {
            (Self::Worker(worker), input) => worker.on(input, ctx),
            (Self::Copier(copier), input) => copier.on(input, ctx),
            (Self::Database(database), Input::Request(request)) => {
                database.on_request(request, ctx)
            }
            (Self::Elector(elector), input) => elector.on(input, ctx),
            (Self::Database(database), Input::Restart) => database.restart(),
            (Self::Database(_), _) => {}
        }
    }
}

impl Database {
    /// A database without payments. Its planted bugs are among those of etcd.
    pub fn new(bugs: Bugs) -> Database {
        let mut database = Database::default();
        database.ignores_tokens = bugs.on(Bug::TokenNotChecked);
        database.compares_per_client = bugs.on(Bug::TokenPerConnection);
        database.forgets_tokens = bugs.on(Bug::TokenInMemory);
        database
    }
}

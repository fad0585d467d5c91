//! The clients of a run. The last one stands for the systems outside the cluster, and all others run the recipe.

use super::bugs::Bugs;
use super::coordinator::Coordinator;
use super::load::Load;
use super::runner::Runner;
use super::service::{Op, Recipes, Reply};
use crate::resources::LOCK;
use crate::resources::payments::Database;
use crate::resources::tasks::{Task, Tasks};
use crate::session::{Input, application, forward_inputs};
use serde::Serialize;
use sim_core::policy::Application;
use sim_core::{
    Client, ClientContext, ClientPolicy, ClientSettings, Fact, RequestId, SettingWarning,
};
use std::collections::BTreeMap;

/// A client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Participant<C: Coordinator>(Role<C>);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum Role<C: Coordinator> {
    Worker(Box<Runner<C>>),
    Outside {
        database: Database,
        tasks: Tasks,
        answers: BTreeMap<RequestId, Option<u64>>,
        can_crash: bool,
    },
}

impl<C: Coordinator> Client for Participant<C> {
    type Service = Recipes<C>;
    type Load = Load;

    const BACKS_OFF: bool = true;

    fn loads() -> Vec<(&'static str, Load)> {
        Load::all()
    }
    fn load_complaint(load: &Load) -> Option<String> {
        load.complaint()
    }
    fn limit(load: &mut Load, policy: &mut ClientPolicy) -> Vec<SettingWarning> {
        if !load.has_holders() {
            policy.application = Application::default();
        }
        application::limit(&mut load.expiry, policy)
    }
    fn can_crash(&self) -> bool {
        match &self.0 {
            Role::Worker(runner) => runner.can_crash(),
            Role::Outside { can_crash, .. } => *can_crash,
        }
    }
    fn plant(load: &mut Load, bugs: &[String]) {
        load.bugs = Bugs::named(bugs);
    }
    fn new(settings: &ClientSettings<Load>, index: u32, count: u32) -> Self {
        if index + 1 < count {
            return Participant(Role::Worker(Box::new(Runner::new(settings, index, count - 1))));
        }
        let database = Database::default();
        Participant(Role::Outside {
            database,
            tasks: Tasks::default(),
            answers: BTreeMap::new(),
            can_crash: settings.load.can_crash(),
        })
    }
    fn show_status(&self) -> Option<sim_core::Status> {
        Some(match &self.0 {
            Role::Worker(runner) => runner.view(),
            Role::Outside { .. } => sim_core::Status::of("database"),
        })
    }
    forward_inputs!(ClientContext<Recipes<C>>, Reply);
}

impl<C: Coordinator> Participant<C> {
    fn on(&mut self, input: Input<'_, Recipes<C>>, ctx: &mut ClientContext<Recipes<C>>) {
        match (&mut self.0, input) {
            (Role::Worker(runner), input) => runner.on(input, ctx),
            (Role::Outside { database, tasks, answers, .. }, Input::Request(request)) => {
                let Op::Task(task) = &request.op else { return database.on_request(request, ctx) };
                let next = *answers.entry(request.id).or_insert_with(|| {
                    let next = tasks.apply(*task);
                    if let Task { number: Some(_), token: Some(token) } = *task {
                        let lock = LOCK;
                        ctx.claim(next.map_or(Fact::Rejects { lock, token }, |_| Fact::Writes {
                            lock,
                            token,
                        }));
                    }
                    next
                });
                ctx.reply(request.id, Reply::Task(next));
            }
            _ => {}
        }
    }
}

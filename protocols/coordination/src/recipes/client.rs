//! The clients of a run. The last one stands for the systems outside the cluster, and all others run the recipe.

use super::bugs::Bugs;
use super::coordinator::Coordinator;
use super::load::Load;
use super::session::Session;
use super::{Op, Recipes, Reply};
use crate::clients::lock::LOCK;
use crate::resources::payments::Database;
use crate::resources::tasks::{Task, Tasks};
use serde::Serialize;
use sim_core::{Answer, Client, ClientContext, ClientSettings, Fact, NodeId, Request, RequestId};
use std::collections::BTreeMap;

/// A client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Participant<C: Coordinator>(Role<C>);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum Role<C: Coordinator> {
    Worker(Box<Session<C>>),
    Outside { database: Database, tasks: Tasks, answers: BTreeMap<RequestId, Option<u64>> },
}

impl<C: Coordinator> Client for Participant<C> {
    type Service = Recipes<C>;
    type Load = Load;

    fn loads() -> Vec<(&'static str, Load)> {
        Load::all()
    }
    fn load_complaint(load: &Load) -> Option<String> {
        load.complaint()
    }
    fn plant(load: &mut Load, bugs: &[String]) {
        load.bugs = Bugs::named(bugs);
    }
    fn new(settings: &ClientSettings<Load>, index: u32, count: u32) -> Self {
        if index + 1 < count {
            return Participant(Role::Worker(Box::new(Session::new(settings, index, count - 1))));
        }
        let database = Database::new(Default::default());
        Participant(Role::Outside { database, tasks: Tasks::default(), answers: BTreeMap::new() })
    }
    fn start(&mut self, ctx: &mut ClientContext<Recipes<C>>) {
        if let Role::Worker(session) = &mut self.0 {
            session.start(ctx);
        }
    }
    fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<Reply>,
        ctx: &mut ClientContext<Recipes<C>>,
    ) {
        if let Role::Worker(session) = &mut self.0 {
            session.on_answer(from, id, answer, ctx);
        }
    }
    fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<Recipes<C>>) {
        if let Role::Worker(session) = &mut self.0 {
            session.on_timer(timer, ctx);
        }
    }
    fn on_request(&mut self, request: &Request<Recipes<C>>, ctx: &mut ClientContext<Recipes<C>>) {
        match (&mut self.0, &request.op) {
            (Role::Worker(session), Op::Note(note)) => {
                session.on_note(request.id.client, note, ctx)
            }
            (Role::Worker(_), _) => {}
            (Role::Outside { tasks, answers, .. }, Op::Task(task)) => {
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
            (Role::Outside { database, .. }, _) => database.on_request(request, ctx),
        }
    }
}

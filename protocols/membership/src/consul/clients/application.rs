//! An application: it registers, answers checks and requests, and passes other events on to its parts.

use super::connection::{Connection, send};
use super::editor::Editor;
use super::watcher::Watcher;
use super::worker::Worker;
use super::{Ctx, consumer, timer};
use crate::consul::api::{Asker, Call, Direct, Op, Reply};
use crate::consul::bugs::Bug;
use crate::consul::catalog::Catalog;
use crate::consul::clients::load::{Edits, Watch};
use crate::consul::config::{Check, RuleChange};
use crate::consul::layout::Dc;
use checkers::client::Ended;
use serde::Serialize;
use sim_core::{Answer, CompactSort, Ending, NodeId, RequestId, Span, Time};
use std::collections::VecDeque;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Application {
    consul: Connection,
    worker: Worker,
    editor: Editor,
    watcher: Watcher,
    /// The changes that it still has to make for the operator.
    rules: VecDeque<RuleChange>,
}

impl Application {
    pub(crate) fn start(consul: Connection, ctx: &mut Ctx) -> Application {
        let mut rules =
            if ctx.id().index() == 0 { consul.config.rules.clone() } else { Vec::new() };
        rules.compact_sort_by_key(|rule| rule.at);
        let (worker, editor, watcher) = Default::default();
        let mut application = Application { consul, worker, editor, watcher, rules: rules.into() };
        application.begin(ctx);
        application
    }

    /// It has forgotten its sessions, which go on in the catalog. Only its options and the operator's changes remain.
    pub(crate) fn restart(&mut self, ctx: &mut Ctx) {
        self.consul.caller.abandon(ctx);
        (self.worker, self.editor, self.watcher) = Default::default();
        self.begin(ctx);
    }

    fn begin(&mut self, ctx: &mut Ctx) {
        let consul = &mut self.consul;
        if consul.settings.load.lookups {
            consul.next_turn(timer::LOOKUP, ctx);
        }
        if consul.settings.load.locks {
            consul.next_turn(timer::CALL, ctx);
        }
        if consul.settings.load.edits != Edits::None {
            self.editor.pause(consul, ctx);
        }
        if consul.settings.load.watch != Watch::None {
            self.watcher.ask(consul, ctx);
        }
        self.register(ctx);
        self.change_rule(ctx);
    }

    /// Three times per interval, so that one lost heartbeat does not fail a passive check.
    fn register(&self, ctx: &mut Ctx) {
        send(self.consul.agent, Direct::Register, ctx);
        ctx.set_timer(timer::REGISTER, Span(self.consul.config.check_interval.0 / 3));
    }

    fn change_rule(&mut self, ctx: &mut Ctx) {
        let Some(&RuleChange { at, client, resource, access }) = self.rules.front() else { return };
        if ctx.now() < Time::ZERO + at {
            return ctx.set_timer(timer::RULE, Time::ZERO + at - ctx.now());
        }
        self.consul.call(
            Dc::PRIMARY,
            Call::SetRule(NodeId::client(client - 1), resource, access),
            ctx,
        );
    }

    pub(crate) fn view(&self) -> sim_core::Status {
        let role = if self.consul.settings.load.locks { "worker" } else { "instance" };
        let mut status = sim_core::Status::of(role);
        status.expires = self.worker.stops;
        status.with_words(&format_args!("runs on {}", self.consul.agent))
    }

    pub(crate) fn serve(&self, request: RequestId, ctx: &mut Ctx) {
        self.query(Asker::Application(request), ctx);
    }

    fn query(&self, asker: Asker, ctx: &mut Ctx) {
        match self.consul.database {
            Some(database) => send(database, Direct::Query(asker), ctx),
            None => self.respond(asker, ctx),
        }
    }

    fn respond(&self, asker: Asker, ctx: &mut Ctx) {
        match asker {
            Asker::Check(started) => send(self.consul.agent, Direct::Pass(started), ctx),
            Asker::Application(request) => ctx.reply(request, Reply::Served),
        }
    }

    pub(crate) fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<Reply>,
        ctx: &mut Ctx,
    ) {
        let config = &self.consul.config;
        let is_deep = config.check == Check::Synthetic && !config.has(Bug::SyntheticSkipsDatabase);
        match answer {
            Answer::Done(Reply::Check(started)) if is_deep => {
                self.query(Asker::Check(*started), ctx)
            }
            Answer::Done(Reply::Check(started)) => self.respond(Asker::Check(*started), ctx),
            Answer::Done(Reply::Row(asker)) => self.respond(*asker, ctx),
            _ => {
                let ended = self.consul.caller.on_answer(from, id, answer, ctx);
                self.on_end(ended, ctx);
            }
        }
    }

    pub(crate) fn on_timer(&mut self, name: u32, ctx: &mut Ctx) {
        match name {
            timer::REGISTER => self.register(ctx),
            timer::RULE => self.change_rule(ctx),
            timer::LOOKUP => consumer::look_up(&mut self.consul, ctx),
            timer::CALL => self.worker.call(&mut self.consul, ctx),
            timer::EDIT => self.editor.edit(&mut self.consul, ctx),
            timer::WATCH => self.watcher.ask(&mut self.consul, ctx),
            timer::WORK => self.worker.finish(&mut self.consul, ctx),
            timer::STOP => self.worker.leave(&mut self.consul, ctx),
            _ => {
                let ended = self.consul.caller.on_timer(name, ctx);
                self.on_end(ended, ctx);
            }
        }
    }

    fn on_end(&mut self, ended: Option<Ended<Catalog>>, ctx: &mut Ctx) {
        let Some(Ended { id, op: Op::Call(dc, _, call), ending }) = ended else { return };
        let reply = if let Ending::Ok(reply) = ending { Some(reply) } else { None };
        match call {
            Call::Lookup | Call::LookupIn(_) => {
                consumer::on_result(&mut self.consul, id, dc, reply, ctx)
            }
            Call::Watch(..) => self.watcher.on_result(&self.consul, reply, ctx),
            Call::Get(_) | Call::Write(..) | Call::Open(..) | Call::Close(_) => {
                self.editor.on_result(&mut self.consul, call, reply, ctx)
            }
            Call::SetRule(..) => {
                if reply.is_some() {
                    self.rules.pop_front();
                }
                self.change_rule(ctx);
            }
            _ => self.worker.on_result(&mut self.consul, id, reply, ctx),
        }
    }
}

//! Clients that keep a copy of some keys, as Kubernetes and configuration systems do.
//!
//! A client reads all keys once, and then follows their changes with a watch. If the store no longer has the changes
//! that the client lacks, it reads all keys again. Meanwhile it changes keys, reads them at old revisions, and compacts
//! the store.

use super::lock::Load;
use super::watcher::{LISTEN, News, Watcher};
use crate::bugs::Bug;
use crate::services::site::{Site, SiteOp, SiteReply};
use crate::services::store::{Compare, Edit, Entry, Keys, Outcome, StoreOp, StoreReply};
use checkers::client::{Caller, Ended, Patience, Sends};
use serde::Serialize;
use sim_core::{Answer, ClientContext, ClientSettings, Ending, NodeId, RequestId};
use std::collections::BTreeMap;

const NEXT: u32 = u32::MAX;

/// A client with a copy.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Copier {
    settings: ClientSettings<Load>,
    caller: Caller<Site>,
    watcher: Watcher,
    copy: BTreeMap<String, Entry>,
    turns: u32,
}

impl Copier {
    /// A client that has read nothing yet.
    pub fn new(settings: &ClientSettings<Load>) -> Copier {
        Copier {
            settings: settings.alone(),
            caller: Caller::new(Patience::of(settings)),
            watcher: Watcher::new(all()),
            copy: BTreeMap::new(),
            turns: 0,
        }
    }

    /// Waits until the next turn, unless it was the last one.
    pub fn rest(&mut self, ctx: &mut ClientContext<Site>) {
        if let Some(pause) = super::pause(&self.settings, self.turns, ctx.now(), ctx.rng()) {
            ctx.set_timer(NEXT, pause);
        }
    }

    fn turn(&mut self, ctx: &mut ClientContext<Site>) {
        self.turns += 1;
        let op = match self.watcher.seen() {
            Some(seen) => self.draw(seen, ctx),
            None => StoreOp::Range { keys: all(), at: 0 },
        };
        self.caller.call(SiteOp::Store(op), Sends::ToLeader, ctx);
    }

    fn draw(&self, seen: u64, ctx: &mut ClientContext<Site>) -> StoreOp {
        let key = |at: u64| format!("config/{}", at % u64::from(self.settings.load.keys.max(1)));
        let (first, kind) = (ctx.rng().below(1 << 20), ctx.rng().below(20));
        // No value is written twice.
        let value = format!("{}.{}", ctx.id(), self.turns);
        let put = |key| Edit::Put { key, value: value.clone(), lease: 0 };
        let txn = |when, then| StoreOp::Txn { when, then, get: key(first) };
        match kind {
            0..=5 => txn(Vec::new(), vec![put(key(first))]),
            6..=9 if self.settings.load.keys > 1 => {
                txn(Vec::new(), vec![put(key(first)), put(key(first + 1))])
            }
            6..=13 => {
                let changed = self.copy.get(&key(first)).map_or(0, |entry| entry.changed);
                txn(vec![Compare::Changed(key(first), changed)], vec![put(key(first))])
            }
            14 | 15 => txn(Vec::new(), vec![Edit::Delete(key(first))]),
            16 => StoreOp::Compact { revision: seen.saturating_sub(first % 5).max(1) },
            _ => StoreOp::Range { keys: all(), at: seen.saturating_sub(first % 10).max(1) },
        }
    }

    fn on_end(&mut self, ended: Ended<Site>, ctx: &mut ClientContext<Site>) {
        if let (SiteOp::Store(StoreOp::Range { at: 0, .. }), Ending::Ok(SiteReply::Store(reply))) =
            (ended.op, ended.ending)
            && let Outcome::Found(found) = reply.result
        {
            self.copy = found.into_iter().collect();
            self.watcher.start(reply.revision, ctx);
        }
        self.rest(ctx);
    }

    fn on_news(&mut self, reply: &StoreReply, ctx: &mut ClientContext<Site>) {
        match self.watcher.on_answer(reply, ctx) {
            News::Changes(changes) => {
                for change in changes {
                    match change.entry {
                        Some(entry) => drop(self.copy.insert(change.key, entry)),
                        None => drop(self.copy.remove(&change.key)),
                    }
                }
            }
            News::Compacted if self.settings.load.bugs.on(Bug::ResumesWithoutReading) => {
                self.watcher.start(reply.revision, ctx);
            }
            // The next turn reads all keys.
            News::Compacted => {}
        }
    }

    /// Handles an answer.
    pub fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<SiteReply>,
        ctx: &mut ClientContext<Site>,
    ) {
        if Watcher::owns(id) {
            if let Answer::Done(SiteReply::Store(reply)) = answer {
                self.on_news(reply, ctx);
            }
        } else if let Some(ended) = self.caller.on_answer(from, id, answer, ctx) {
            self.on_end(ended, ctx);
        }
    }

    /// Handles a timer.
    pub fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<Site>) {
        match timer {
            NEXT => self.turn(ctx),
            LISTEN => self.watcher.open(ctx),
            _ => {
                if let Some(ended) = self.caller.on_timer(timer, ctx) {
                    self.on_end(ended, ctx);
                }
            }
        }
    }
}

/// The keys that are copied.
fn all() -> Keys {
    Keys::Prefix("config/".to_owned())
}

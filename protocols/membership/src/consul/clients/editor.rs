//! An application edits the key-value store: it increments counters, or calls random operations.

use super::connection::Connection;
use super::{Ctx, timer};
use crate::consul::api::{Behavior, Call, Index, Key, Reply, SessionId, Write};
use crate::consul::clients::load::Edits;
use serde::Serialize;
use sim_core::VecMap;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Editor {
    turns: u32,
    session: Option<SessionId>,
    /// The modify index of each key when it was last read; 0 if it did not exist.
    read: VecMap<Key, Index>,
}

impl Editor {
    pub(crate) fn pause(&mut self, consul: &Connection, ctx: &mut Ctx) {
        consul.pause(timer::EDIT, &mut self.turns, ctx);
    }

    pub(crate) fn edit(&mut self, consul: &mut Connection, ctx: &mut Ctx) {
        let key = ctx.rng().below(consul.settings.load.keys.into()) as Key;
        let call = match consul.settings.load.edits {
            Edits::Random => self.draw(key, consul, ctx),
            _ => Call::Get(key),
        };
        consul.call(consul.dc, call, ctx);
    }

    fn draw(&self, key: Key, consul: &Connection, ctx: &mut Ctx) -> Call {
        let value = ctx.rng().below(4);
        let read = self.read.get(&key).copied().unwrap_or(0);
        let write = match (ctx.rng().below(12), self.session) {
            (0..4, _) => return Call::Get(key),
            (4, _) => Write::Put(value),
            (5, _) => Write::Cas(value, read),
            (6, _) if value == 0 => Write::Delete,
            (6, _) => Write::DeleteCas(read),
            (_, None) if value < 2 => return Call::Open(consul.terms(ctx), Behavior::Release),
            (_, None) => return Call::Open(consul.terms(ctx), Behavior::Delete),
            (7..10, Some(session)) => Write::Acquire(value, session),
            (10, Some(session)) => Write::Release(value, session),
            (_, Some(session)) => return Call::Close(session),
        };
        Call::Write(key, write)
    }

    pub(crate) fn on_result(
        &mut self,
        consul: &mut Connection,
        call: Call,
        reply: Option<Reply>,
        ctx: &mut Ctx,
    ) {
        match (call, reply) {
            (Call::Get(key), Some(Reply::Entry(_, entry))) => {
                let entry = entry.unwrap_or_default();
                self.read.insert(key, entry.modified);
                let write = match consul.settings.load.edits {
                    Edits::Cas => Write::Cas(entry.value + 1, entry.modified),
                    Edits::Put => Write::Put(entry.value + 1),
                    Edits::None | Edits::Random => return self.pause(consul, ctx),
                };
                consul.call(consul.dc, Call::Write(key, write), ctx);
                return;
            }
            (_, Some(Reply::Session(session))) => self.session = Some(session),
            (Call::Close(_), Some(Reply::Done)) | (_, Some(Reply::NoSession)) => {
                self.session = None
            }
            _ => {}
        }
        self.pause(consul, ctx);
    }
}

//! An application follows a key or a service: each blocking query names the index of the last answer.

use super::connection::Connection;
use super::{Ctx, timer};
use crate::consul::api::{Call, Index, Query, Reply};
use crate::consul::clients::load::Watch;
use serde::Serialize;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Watcher {
    turns: u32,
    index: Index,
}

impl Watcher {
    pub(crate) fn ask(&self, consul: &mut Connection, ctx: &mut Ctx) {
        let query = match consul.settings.load.watch {
            Watch::Service => Query::Service(consul.callee),
            Watch::Key | Watch::None => Query::Key(0),
        };
        consul.call(consul.dc, Call::Watch(query, self.index, consul.settings.load.wait), ctx);
    }

    /// The pause limits the rate of queries for something that changes often.
    pub(crate) fn on_result(&mut self, consul: &Connection, reply: Option<Reply>, ctx: &mut Ctx) {
        if let Some(Reply::Entry(index, _) | Reply::Service(index, _)) = reply {
            self.index = index;
        }
        consul.pause(timer::WATCH, &mut self.turns, ctx);
    }
}

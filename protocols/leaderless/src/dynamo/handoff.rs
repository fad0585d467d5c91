//! Hinted handoff: a substitute delivers what it has accepted for a replica (section 4.6).

use super::bugs::Bug;
use super::message::Message;
use super::replica::Stored;
use super::version::Siblings;
use super::{Ctx, Dynamo};
use crate::store::Key;
use sim_core::{NodeId, NodeSet};

impl Dynamo {
    pub(super) fn hand_off(&mut self, ctx: &mut Ctx) {
        let hints =
            self.data.iter().flat_map(|(key, stored)| stored.hints.iter().map(|to| (*key, to)));
        let due: Vec<_> = hints.filter(|(_, to)| !self.suspects(*to, ctx.now())).collect();
        for (key, replica) in due {
            self.ask(replica, Message::Handoff { key, siblings: self.siblings(key) }, ctx);
            if self.bugs.on(Bug::HintDeletedBeforeAck) {
                self.remove_hint(key, replica, ctx);
            }
        }
    }

    pub(super) fn on_handoff(&mut self, from: NodeId, key: Key, new: &Siblings, ctx: &mut Ctx) {
        self.repair(key, new, Bug::HintOverwritesNewer, ctx);
        ctx.send(from, Message::HandoffAck { key, digest: new.digest() });
    }

    /// The hint stays if another write has arrived during the handoff.
    pub(super) fn on_handoff_ack(&mut self, from: NodeId, key: Key, digest: u64, ctx: &mut Ctx) {
        if self.siblings(key).digest() == digest {
            self.remove_hint(key, from, ctx);
        }
    }

    fn remove_hint(&mut self, key: Key, replica: NodeId, ctx: &mut Ctx) {
        let mut stored = self.stored(key);
        stored.hints = stored.hints.without(NodeSet::of(replica));
        // A substitute that has coordinated a write keeps its copy. Otherwise it would use the same dot again.
        let has_counter =
            stored.siblings.context().clock.get(self.me) > 0 && !self.bugs.on(Bug::ActorIdReuse);
        if stored.hints.is_empty() && !has_counter {
            stored = Stored::default();
        }
        self.save(key, stored, ctx);
    }
}

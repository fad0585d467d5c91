//! Paths, names and methods of released versions. They only stay so that existing programs compile.

pub use crate::etcd::bugs;
pub use crate::locks::{self as lock_servers, lease};
pub use crate::zookeeper::bugs as tree_bugs;

use crate::etcd::store::{Keys, StoreReply};
use crate::etcd::{EtcdReply, EtcdService, checks::Watches, copies::Copier, watch::News};
use crate::session::Input;
use crate::session::watch::{FIRST_DIRECT, ReplicaWatch};
use crate::zookeeper::{ZooKeeperReply, ZooKeeperService, editor::Editor, lock::Worker};
use checkers::model::{ClientAct, ClientCheck, TimedViolation};
use serde::Serialize;
use sim_core::{Answer, ClientContext, NodeId, RequestId};

pub mod checks {
    pub use crate::etcd::checks as watches;
    pub use crate::zookeeper::checks::{events, queue, session_order};
}

pub mod clients {
    pub use crate::etcd::copies;
    pub use crate::zookeeper::{editor, lock as queue_lock};
    pub mod keeper_clients {
        pub use crate::zookeeper::{client::Participant, load::*};
    }
    pub mod lock {
        pub use crate::etcd::{client::Participant, load::*, lock::Worker};
        pub use crate::{properties::DRIFT, resources::LOCK};
    }
    pub mod watcher {
        pub use crate::etcd::watch::News;
        pub use crate::released::{LISTEN, Watcher};
    }
}

pub mod services {
    pub mod keeper {
        pub use crate::zookeeper::{
            ZooKeeperOp as KeeperOp, ZooKeeperReply as KeeperReply, ZooKeeperService as Keeper,
        };
    }
    pub mod site {
        pub use crate::etcd::{EtcdOp as SiteOp, EtcdReply as SiteReply, EtcdService as Site};
    }
    pub mod store {
        pub use crate::etcd::store::{StoreResult as Outcome, *};
    }
    pub mod tree {
        pub use crate::zookeeper::tree::{TreeResult as Outcome, *};
    }
}

macro_rules! handlers {
    ($client:ty, $service:ty, $reply:ty) => {
        #[doc(hidden)]
        impl $client {
            pub fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<$service>) {
                self.on(Input::Timer(timer), ctx);
            }
            pub fn on_answer(
                &mut self,
                from: NodeId,
                id: RequestId,
                answer: &Answer<$reply>,
                ctx: &mut ClientContext<$service>,
            ) {
                self.on(Input::Answer(from, id, answer), ctx);
            }
        }
    };
}
handlers!(Copier, EtcdService, EtcdReply);
handlers!(Editor, ZooKeeperService, ZooKeeperReply);
handlers!(Worker, ZooKeeperService, ZooKeeperReply);

#[doc(hidden)]
impl Watches {
    pub fn see(&mut self, act: &ClientAct<'_, EtcdService>) {
        ClientCheck::see(self, act);
    }
    pub fn found(&self) -> &[TimedViolation] {
        &self.found
    }
}

/// The timer of a watcher. The client calls [`Watcher::open`] when it expires.
pub const LISTEN: u32 = u32::MAX - 1;

/// A watch of the store for a client without a session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Watcher {
    keys: Keys,
    watch: ReplicaWatch<EtcdService>,
}

impl Watcher {
    pub fn new(keys: Keys) -> Watcher {
        Watcher { keys, watch: ReplicaWatch::new(LISTEN) }
    }
    pub fn seen(&self) -> Option<u64> {
        self.watch.seen()
    }
    pub fn owns(id: RequestId) -> bool {
        id.number > FIRST_DIRECT
    }
    pub fn start(&mut self, after: u64, ctx: &mut ClientContext<EtcdService>) {
        self.watch.start(self.keys.clone(), after, ctx);
    }
    pub fn stop(&mut self, ctx: &mut ClientContext<EtcdService>) {
        self.watch.stop(ctx);
    }
    pub fn open(&mut self, ctx: &mut ClientContext<EtcdService>) {
        self.watch.reopen(ctx);
    }
    pub fn on_answer(&mut self, reply: &StoreReply, ctx: &mut ClientContext<EtcdService>) -> News {
        self.watch.on_answer(reply, ctx)
    }
}

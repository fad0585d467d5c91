//! No replication: every node is an independent server with its own copy of the data.
//!
//! This protocol is the baseline that the others are compared with. A node executes a request alone, writes
//! it to its journal, and answers when the journal is on disk. After a crash, the node replays its journal.
//! Nodes never send messages to each other.
//!
//! **Roles.** None: all nodes do the same.
//!
//! **Promises.** The service answers as long as one node is up. **Limits.** A single node is linearizable,
//! and needs only one disk sync and no message for each write. Several nodes are not linearizable, because
//! clients that ask different nodes read and write different copies. Linearizability is therefore not
//! promised, and scenarios with one node list it as an expectation.

use crate::properties::LIVE_AGAIN;
use checkers::Model;
use checkers::properties::CATCH_UP;
use common::session::{Known, Sessions};
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::drive::replay::stable_hash;
use sim_core::fact::ReadPath;
use sim_core::{Context, Fact, NodeId, Process, Request, Service, Span};

common::with_defaults! {
/// The options of independent copies.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// Maximum number of client sessions that a node keeps to detect retried requests. If there are more, the least
    /// recently used session expires.
    pub sessions: u32 = 1_000,
}
}

/// A node and its copy of the data.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Unreplicated<S: Service> {
    service: S,
    sessions: Sessions<S::Reply>,
    /// Number of requests that have changed the copy.
    executed: u64,
    most_sessions: u32,
}

impl<S: Service> Process for Unreplicated<S> {
    type Message = ();
    type Timer = ();
    type Record = Request<S>;
    type Service = S;
    type Config = Config;

    fn boot(config: &Config, disk: &[Request<S>], ctx: &mut Context<Self>) -> Self {
        let mut node = Unreplicated {
            service: S::default(),
            sessions: Sessions::default(),
            executed: 0,
            most_sessions: config.sessions,
        };
        for request in disk {
            node.execute(request, ctx);
        }
        node
    }

    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}

    fn on_timer(&mut self, (): (), _: &mut Context<Self>) {}

    /// Answers a read from the copy. The copy may contain a write that is not on disk yet. The world then
    /// delays the answer until the write is on disk, so a crash cannot revert what a client has read.
    fn on_request(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        if S::is_read(&request.op) {
            ctx.claim(Fact::Reads { by: ReadPath::Local });
            return ctx.reply(request.id, self.service.apply(&request.op));
        }

        // A write is executed once. Its answer waits for the journal.
        match self.sessions.find(request.id) {
            Known::New => {
                ctx.append(request.clone());
                ctx.sync();
                let reply = self.execute(request, ctx);
                ctx.reply(request.id, reply);
            }
            Known::Done(reply) => {
                let client = request.id.client.index() as u32;
                let number = request.id.number;
                ctx.claim(Fact::Deduplicates { client, number });
                ctx.reply(request.id, reply.clone());
            }
            Known::Forgotten => {}
            Known::Expired => ctx.expire(request.id),
        }
    }
}

impl<S: Service> Unreplicated<S> {
    /// Executes a request on the copy. With a single node, its requests form one log, and the node reports
    /// their slots. Several nodes have no common log, so they report nothing.
    fn execute(&mut self, request: &Request<S>, ctx: &mut Context<Self>) -> S::Reply {
        let reply = self.service.apply(&request.op);
        self.executed += 1;
        let slot = self.executed;
        let id = request.id;
        let max = self.most_sessions;
        self.sessions.record(id, request.oldest, reply.clone(), slot, max);
        if ctx.nodes() == 1 {
            let client = id.client.index() as u32;
            let number = id.number;
            ctx.claim(Fact::Executes { slot, client, number });
            ctx.claim(Fact::Decides { slot, epoch: 1, value: stable_hash(request), state: 0 });
        }
        reply
    }
}

impl<S: Model> Protocol for Unreplicated<S> {
    type Safety = ();

    fn about() -> &'static str {
        "independent copies without replication, as a baseline"
    }

    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::<Self>::new()
            .stores_any_key()
            .durable("its data", |a, b| a.service == b.service)
            .promise(CRASH_RECOVERY, &[LIVE_AGAIN])
            .only_when(|setup| setup.settings.nodes == 1, &[CATCH_UP])
            .nodes(1..=1_000_000)
            .roles(&[])
            .nodes_to_tolerate(|faults| faults.saturating_add(1))
            .can_make_progress(|nodes| nodes.live().count() > 0)
            // Enough time for a client to find a node that answers, and for a slow disk to finish its queue.
            .recovery_time(|settings| Span::secs(5) + settings.costs.sync.to * 100)
            // The protocol sets no timers. This is the shortest time in which something regularly happens.
            .shortest_timer(Span::secs(1))
            .validate(|options| {
                (options.sessions == 0).then(|| "sessions must be at least 1".to_owned())
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use harness::described;
    use sim_core::fault::FaultKind;

    #[test]
    fn independent_copies_promise_only_to_answer() {
        let promised =
            described::promises::<Unreplicated<checkers::model::kv::Kv>>(&Config::default());
        let names: Vec<&str> = promised.iter().map(|promise| promise.property).collect();
        assert_eq!(names, ["live-again"]);
        for lost in [FaultKind::WipedCrash, FaultKind::LyingSync, FaultKind::BitRot] {
            assert!(!promised[0].under.contains(&lost));
        }
    }
}

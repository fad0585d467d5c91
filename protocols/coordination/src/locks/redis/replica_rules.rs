//! `wait-rules` and `min-replicas`: what a primary confirms, judged by what its replicas have received and sent.

use super::config::{Config, Layout};
use super::packet::Packet;
use super::{Message, Redis, with_sentinels};
use crate::locks::key::{Command, Reply};
use crate::locks::service::Op;
use crate::properties::{MIN_REPLICAS, WAIT_RULES};
use sim_core::{
    Answer, Cause, Effect, Evidence, Invariant, NodeId, Nodes, RequestId, Span, Step, Time, VecMap,
    VecSet, Violation,
};

/// A grant or an extension whose answer was not sent yet.
struct Unconfirmed {
    id: RequestId,
    version: u64,
    copies: VecSet<NodeId>,
}

/// What has happened at a server since its start.
#[derive(Default)]
struct Seen {
    /// The last acknowledgement of each replica, by the server's clock.
    heard: VecMap<NodeId, Time>,
    unconfirmed: Vec<Unconfirmed>,
}

/// The check of all servers.
#[derive(Default)]
pub struct ReplicaRules {
    servers: VecMap<NodeId, Seen>,
    commands: u64,
    confirmed: u64,
}

impl Seen {
    /// `min-replicas`: a server that executes a command must have heard from enough replicas recently.
    fn judge_command(
        &self,
        me: NodeId,
        options: &Config,
        layout: Layout,
        now: Time,
    ) -> Option<Violation> {
        let limit = options.min_replicas_max_lag + Span::secs(1);
        let good = self.heard.values().filter(|at| now - **at <= limit).count();
        if good >= layout.min_replicas as usize {
            return None;
        }

        let why = format!(
            "{me} executed a command although it had heard from {good} of its replicas in {limit}"
        );
        Some(MIN_REPLICAS.violation(why))
    }
}

impl ReplicaRules {
    /// Notes that a replica has all changes of this primary up to a version.
    fn note_copy(&mut self, primary: NodeId, replica: NodeId, version: u64) {
        let open = &mut self.servers.entry(primary).or_default().unconfirmed;
        for change in open.iter_mut().filter(|change| change.version <= version) {
            change.copies.insert(replica);
        }
    }

    /// `wait-rules`: a server confirms a lock only when enough replicas have it. Returns the last violation of the
    /// step.
    fn judge_replies(&mut self, step: &Step<'_, Redis>, layout: Layout) -> Option<Violation> {
        let me = step.node;
        let unconfirmed = &mut self.servers.entry(me).or_default().unconfirmed;
        let mut violation = None;
        for effect in step.effects {
            let Effect::Reply { id, answer } = effect else { continue };
            let confirms = match answer {
                Answer::Done(Reply::Yes(_)) => true,
                Answer::Expired => false,
                _ => continue,
            };
            let Some(index) = unconfirmed.iter().position(|change| change.id == *id) else {
                continue;
            };

            let copies = unconfirmed.remove(index).copies.len();
            self.confirmed += u64::from(confirms);
            if confirms && copies < layout.wait_replicas as usize {
                let why = format!(
                    "{me} confirmed the lock of {} when {copies} of its replicas had it",
                    id.client
                );
                violation = Some(WAIT_RULES.violation(why));
            }
        }
        violation
    }
}

impl Invariant<Redis> for ReplicaRules {
    const PROPERTIES: &'static [&'static str] = &[WAIT_RULES.name, MIN_REPLICAS.name];

    /// Follows the replication of each grant, and judges the commands that a server executes and confirms.
    fn check(&mut self, nodes: &Nodes<Redis>, step: &Step<'_, Redis>) -> Result<(), Violation> {
        let Some(server) = nodes.process(step.machine).and_then(Redis::server) else {
            return Ok(());
        };
        let Some(options) = with_sentinels(nodes.config()) else { return Ok(()) };
        let me = step.node;
        let now = nodes.clock(step.machine, step.at);
        let layout = options.layout(nodes.len() as u32);

        // A replica has a change only if it has adopted the key that it received.
        if let Cause::Message { from, message: Message::Packet(Packet::Data { key, .. }) } =
            step.cause
            && server.key == *key
        {
            self.note_copy(from, me, key.version());
        }

        let mut violation = None;
        let seen = self.servers.entry(me).or_default();
        match step.cause {
            // At the start of a run, the replicas are already in sync.
            Cause::Boot => {
                *seen = Seen::default();
                if step.at == Time::ZERO {
                    for replica in 1..layout.servers {
                        seen.heard.insert(NodeId(replica), now);
                    }
                }
            }
            Cause::Message { from, message: Message::Packet(Packet::Ack { .. }) } => {
                _ = seen.heard.insert(from, now)
            }

            // The server has executed a command. A grant or an extension must then wait for the replicas.
            Cause::Request(request) if server.result.is_some() => {
                self.commands += 1;
                violation = seen.judge_command(me, options, layout, now);
                if let Op::Lock(Command::Take(..) | Command::Extend(_)) = request.op
                    && server.result != Some(Reply::No)
                {
                    let version = server.key.version();
                    let copies = VecSet::new();
                    seen.unconfirmed.push(Unconfirmed { id: request.id, version, copies });
                }
            }
            _ => {}
        }

        match self.judge_replies(step, layout).or(violation) {
            Some(violation) => Err(violation),
            None => Ok(()),
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let waits = (property == WAIT_RULES.name)
            .then(|| Evidence::new(self.confirmed, "responses after WAIT"));
        waits.or((property == MIN_REPLICAS.name)
            .then(|| Evidence::new(self.commands, "executed commands")))
    }
}

//! `wait-rules` and `min-replicas`: what a primary confirms, judged by what its replicas have received and sent.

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

impl Invariant<Redis> for ReplicaRules {
    const PROPERTIES: &'static [&'static str] = &[WAIT_RULES.name, MIN_REPLICAS.name];

    fn check(&mut self, nodes: &Nodes<Redis>, step: &Step<'_, Redis>) -> Result<(), Violation> {
        let server = nodes.process(step.machine).and_then(Redis::server);
        let Some((server, options)) = server.zip(with_sentinels(nodes.added())) else {
            return Ok(());
        };
        let me = step.node;
        let now = nodes.clock(step.machine, step.at);
        let layout = options.layout(nodes.len() as u32);
        let mut judged = Ok(());
        if let Cause::Message { from, message: Message::Packet(Packet::Data { key, .. }) } =
            step.cause
            && server.key == *key
        {
            let open = &mut self.servers.entry(from).or_default().unconfirmed;
            for change in open.iter_mut().filter(|change| change.version <= key.version()) {
                change.copies.insert(me);
            }
        }
        let seen = self.servers.entry(me).or_default();
        match step.cause {
            Cause::Boot => {
                *seen = Seen::default();
                for replica in (1..layout.servers).filter(|_| step.at == Time::ZERO) {
                    seen.heard.insert(NodeId(replica), now);
                }
            }
            Cause::Message { from, message: Message::Packet(Packet::Ack { .. }) } => {
                _ = seen.heard.insert(from, now)
            }
            Cause::Request(request) if server.result.is_some() => {
                self.commands += 1;
                let limit = options.min_replicas_max_lag + Span::secs(1);
                let good = seen.heard.values().filter(|at| now - **at <= limit).count();
                if good < layout.min_replicas as usize {
                    let why = format!(
                        "{me} executed a command although it had heard from {good} of its replicas in {limit}"
                    );
                    judged = Err(MIN_REPLICAS.violation(why));
                }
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
        for effect in step.effects {
            if let Effect::Reply {
                id,
                answer: answer @ (Answer::Done(Reply::Yes(_)) | Answer::Expired),
            } = effect
                && let Some(place) = seen.unconfirmed.iter().position(|change| change.id == *id)
            {
                let copies = seen.unconfirmed.remove(place).copies.len();
                let confirms = *answer != Answer::Expired;
                self.confirmed += u64::from(confirms);
                if confirms && copies < layout.wait_replicas as usize {
                    let why = format!(
                        "{me} confirmed the lock of {} when {copies} of its replicas had it",
                        id.client
                    );
                    judged = Err(WAIT_RULES.violation(why));
                }
            }
        }
        judged
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let waits = (property == WAIT_RULES.name)
            .then(|| Evidence::new(self.confirmed, "answers after WAIT"));
        waits.or((property == MIN_REPLICAS.name)
            .then(|| Evidence::new(self.commands, "executed commands")))
    }
}

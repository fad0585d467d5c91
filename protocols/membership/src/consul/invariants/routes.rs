//! Each request takes its next step towards a server that can answer it. Retries would hide a wrong step.

use super::{Places, leads, live_servers, proposals, replies, sent};
use crate::checking::evidence_of;
use crate::consul::Agent;
use crate::consul::agent::message::{Message, Rpc, Timer};
use crate::consul::api::{Direct, Op, Registry, Reply, Update};
use crate::consul::config::Reads;
use crate::consul::specification::only_reads;
use crate::properties::REQUESTS_ROUTED;
use sim_core::{
    Answer, Cause, Evidence, Invariant, NodeId, Nodes, Request, RequestId, Span, Step, Time,
    Violation,
};

/// From an agent to a server, to another data center, and to its leader.
const LONGEST_WAY: u8 = 3;

/// Checks `requests-routed`.
#[derive(Default)]
pub struct Routes {
    requests: u64,
    holds: bool,
}

struct Hop<'a> {
    agent: &'a Agent,
    places: Places,
    step: &'a Step<'a, Agent>,
    /// Whether a server without a leader must hold calls.
    holds: bool,
}

impl Hop<'_> {
    fn must(&self, does: bool, what: &dyn Fn() -> String) -> Result<(), Violation> {
        REQUESTS_ROUTED.require(does, || format!("{} did not {}", self.step.node, what()))
    }

    /// The answer that it gives to the client or to the client's agent.
    fn answer(&self, id: RequestId) -> Option<&Answer<Reply>> {
        let host = self.places.host(id.client);
        let direct = replies(self.step).find(|(to, _)| *to == id && host == self.step.node);
        direct.map(|(_, answer)| answer).or_else(|| {
            sent(self.step).find_map(|(to, message)| match message {
                Message::Answer(of, answer) if (to, *of) == (host, id) => Some(answer),
                _ => None,
            })
        })
    }

    fn must_answer(&self, id: RequestId, answer: &Answer<Reply>) -> Result<(), Violation> {
        self.must(self.answer(id) == Some(answer), &|| {
            format!("answer {} with {answer:?}", id.client)
        })
    }

    /// Judges what an agent does with a request that was forwarded `hops` times.
    fn check_way(&self, rpc: &Rpc, hops: u8) -> Result<(), Violation> {
        let agent = self.agent;
        let own = self.places.dc(self.step.node);

        // A call names its data center, and a report stays in the agent's own. `lookup` is a call that only reads.
        let (dc, lookup) = match rpc {
            Rpc::Call(Request { id, op: Op::Call(dc, _, call), .. }) => {
                (*dc, only_reads(*call).then_some(*id))
            }
            _ => (own, None),
        };
        let is_stale_read = lookup.is_some() && agent.config.reads == Reads::Stale;

        // Find the nodes that the request may go to next, unless its way ends here.
        let next: Vec<NodeId> = match agent.raft() {
            // An agent without a server passes it to a server of its own data center.
            None => live_servers(Some(&agent.lan), self.places, own),

            // A server passes a call for another data center on. If it knows no server there, a lookup fails.
            Some(_) if dc != own => {
                let servers = live_servers(agent.wan.as_ref(), self.places, dc);
                if servers.is_empty()
                    && let Some(id) = lookup
                {
                    return self.must_answer(id, &Answer::Done(Reply::NoPath));
                }
                servers
            }

            // The way ends at the leader, and that of a stale read at any server with a catalog.
            // All other servers pass the request to the leader.
            Some(raft) => {
                let serves_read = is_stale_read && raft.last_applied() > 0;
                if leads(agent).is_some() || serves_read {
                    return self.check_arrival(rpc, lookup);
                }
                let leader =
                    raft.leader().and_then(|place| self.places.servers(own).nth(place.index()));
                Vec::from_iter(leader)
            }
        };

        if hops < LONGEST_WAY && !next.is_empty() {
            return self.must_forward(rpc, hops, &next);
        }

        // An agent that cannot forward the request may drop a report. It must hold or refuse a call.
        let Rpc::Call(request) = rpc else { return Ok(()) };
        let lacks_leader = dc == own && agent.raft().is_some() && next.is_empty();
        if self.holds && lacks_leader {
            let is_held = agent.leaderless().iter().any(|held| held.request.id == request.id);
            return self.must(is_held, &|| {
                format!("hold the call of {} until there is a leader", request.id.client)
            });
        }
        self.must_answer(request.id, &Answer::Refused(None))
    }

    /// Judges that the agent forwards a request unchanged to one of the nodes in `next`.
    fn must_forward(&self, rpc: &Rpc, hops: u8, next: &[NodeId]) -> Result<(), Violation> {
        let due = Message::Rpc(rpc.clone(), hops + 1);
        let is_sent = sent(self.step).any(|(to, message)| next.contains(&to) && *message == due);
        self.must(is_sent, &|| format!("forward a request unchanged to one of {next:?}"))
    }

    /// It keeps a call only while it knows no leader and the time is not over, and then tries again.
    fn check_retry(&self, now: Time) -> Result<(), Violation> {
        let has_leader = self.agent.raft().is_some_and(|raft| raft.leader().is_some());
        let goes_on = !has_leader && super::timer(self.step, Timer::Hold).is_some();
        let does = self.agent.leaderless().iter().all(|held| goes_on && now < held.until);
        self.must(does, &|| "forward or refuse a call that it held".to_owned())
    }

    /// Judges a server at which the way of a request ends. `lookup` names the request if it only reads.
    fn check_arrival(&self, rpc: &Rpc, lookup: Option<RequestId>) -> Result<(), Violation> {
        // The leader confirms a report that the catalog has already, and proposes any other.
        if let (Rpc::Report(node, registry), Some(catalog)) = (rpc, leads(self.agent)) {
            let is_handled = if super::has_registry(catalog, *node, registry) {
                sent(self.step)
                    .any(|message| message == (*node, &Message::Listed(registry.clone())))
            } else {
                proposals(self.step).any(|update| records_report(update, *node, registry))
            };
            return self.must(is_handled, &|| format!("record or confirm the report of {node}"));
        }

        // A read that is not held as a blocking query must follow the mode of `reads`.
        let Some(id) = lookup else { return Ok(()) };
        if self.agent.blocked().iter().any(|held| held.request.id == id) {
            return Ok(());
        }
        let is_answered = matches!(self.answer(id), Some(Answer::Done(_)));
        let is_alone = self.places.servers(self.places.dc(self.step.node)).count() == 1;
        match self.agent.config.reads {
            Reads::Stale => {
                self.must(is_answered, &|| "answer a stale lookup from its own catalog".to_owned())
            }
            Reads::Consistent => self.must(!is_answered || is_alone, &|| {
                "ask a majority before a consistent lookup".to_owned()
            }),
            Reads::Default => Ok(()),
        }
    }
}

/// Whether an update writes exactly this report of a node to the catalog.
fn records_report(update: &Update, node: NodeId, registry: &Registry) -> bool {
    match update {
        Update::Instances(host, checks) => *host == node && checks == registry,
        Update::Services(host, instances) => {
            let checks = instances.iter().map(|(instance, (_, passes))| (instance, passes));
            *host == node && checks.eq(registry)
        }
        _ => false,
    }
}

impl Invariant<Agent> for Routes {
    const PROPERTIES: &'static [&'static str] = &[REQUESTS_ROUTED.name];

    /// Judges each step in which an agent has a request or an answer to pass on.
    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        if let Cause::Boot = step.cause {
            self.holds = nodes.config().tuning.rpc_hold_timeout > Span::ZERO;
        }

        // Skip the step while a server waits for its disk, because it does not show the server's messages.
        let Some(agent) = nodes.process(step.machine) else { return Ok(()) };
        if nodes.waits_for_disk(step.machine) {
            return Ok(());
        }
        let hop =
            Hop { agent, places: Places::new(&agent.config, nodes.len()), step, holds: self.holds };

        let result = match step.cause {
            // A request arrives from a client or from the agent itself, after 0 hops, or from another agent.
            Cause::Request(request @ Request { op: Op::Call(..), .. }) => {
                hop.check_way(&Rpc::Call(request.clone()), 0)
            }
            Cause::Request(Request { id, op: Op::Direct(Direct::Hello), .. }) => {
                let options = Answer::Done(Reply::Options(Box::new(agent.config.clone())));
                let is_sent = hop.answer(*id) == Some(&options);
                hop.must(is_sent, &|| format!("send its options to {}", id.client))
            }
            Cause::Timer(Timer::Hold) => hop.check_retry(nodes.clock(step.machine, step.at)),
            Cause::Timer(Timer::Report) => {
                hop.check_way(&Rpc::Report(step.node, agent.registry.clone()), 0)
            }
            Cause::Message { message: Message::Rpc(rpc, hops), .. } => hop.check_way(rpc, *hops),

            // An answer goes on to its client. A refusal loses its hint.
            Cause::Message { message: Message::Answer(id, answer), .. } => match answer {
                Answer::Refused(_) => hop.must_answer(*id, &Answer::Refused(None)),
                answer => hop.must_answer(*id, answer),
            },
            _ => return Ok(()),
        };

        self.requests += 1;
        result
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        evidence_of(
            property,
            &[(REQUESTS_ROUTED, self.requests, "requests and responses at agents")],
        )
    }
}

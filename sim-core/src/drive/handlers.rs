//! The handlers of a protocol, with numbers in the place of its types. This is all that `explore` compiles for each
//! protocol: equal values have the same number, so the search itself needs no types.

use super::stable::stable_hash;
use crate::context::Target;
use crate::seal::{ByzantineNode, Seal, Spoiled};
use crate::{
    Answer, Context, Effect, Fact, NodeId, Process, Reply, Request, RequestId, Rng, Service, Span,
    Time,
};
use rustc_hash::FxHashMap;
use serde::Serialize;

/// What a handler gets.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[allow(missing_docs)] // as in `Process`
pub enum Input {
    Boot { records: Vec<u32> },
    Message { from: NodeId, message: u32 },
    Request { client: u32 },
    Timer { timer: u32 },
}

/// One call of a handler.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Call {
    /// The node.
    pub node: NodeId,
    /// Its state; without a meaning at a start.
    pub process: u32,
    /// What its clocks show.
    pub clock: Time,
    /// The event.
    pub input: Input,
}

/// An [`Effect`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)] // as in `Effect`
pub enum Output {
    Send { to: Target, message: u32, goes_ahead_of_disk: bool },
    Reply { client: u32, reply: u32 },
    SetTimer { timer: u32, after: Span },
    CancelTimer { timer: u32 },
    Write { file: u16, records: Vec<u32>, replaces: bool },
    Sync,
    Claim(Fact),
    Propose { hash: u64 },
}

/// The kinds of value that have numbers and hashes.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs)]
pub enum Sort {
    Process,
    Message,
    Timer,
}

/// The code of a protocol.
pub trait Handlers {
    /// Calls a handler. Returns the new state, and adds the effects.
    fn call(&mut self, call: &Call, rng: &mut Rng, outputs: &mut Vec<Output>) -> u32;
    /// The messages into which a lie turns one on this link.
    fn lie(&mut self, name: &str, message: u32, link: (NodeId, NodeId), rng: &mut Rng) -> Vec<u32>;
    /// The hash of a value, which is the same in every search.
    fn hash(&self, sort: Sort, number: u32) -> u64;
}

/// The numbers of values by their hashes.
#[derive(Default)]
struct Index {
    hashes: Vec<u64>,
    numbers: FxHashMap<u64, Vec<u32>>,
}

impl Index {
    fn number(&mut self, hash: u64, is_equal: &dyn Fn(usize) -> bool) -> u32 {
        let known = self.numbers.entry(hash).or_default();
        known.iter().copied().find(|number| is_equal(*number as usize)).unwrap_or_else(|| {
            known.push(self.hashes.len() as u32);
            self.hashes.push(hash);
            self.hashes.len() as u32 - 1
        })
    }
}

struct Values<T>(Vec<T>, Index);

impl<T: Eq + Serialize> Values<T> {
    fn new() -> Self {
        Values(Vec::new(), Index::default())
    }

    #[inline(never)]
    fn number(&mut self, value: T) -> u32 {
        let number = self.1.number(stable_hash(&value), &|known| self.0[known] == value);
        if number as usize == self.0.len() {
            self.0.push(value);
        }
        number
    }
}

struct Numbered<P: Process> {
    config: P::Config,
    ctx: Box<Context<P>>,
    requests: Vec<String>,
    processes: Values<P>,
    messages: Values<P::Message>,
    timers: Values<P::Timer>,
    records: Values<P::Record>,
    replies: Values<Reply<P>>,
}

/// The handlers of a cluster of this size. `requests` has a valid operation for each client.
pub fn handlers<P: Process>(
    config: &P::Config,
    nodes: u32,
    requests: &[String],
) -> Box<dyn Handlers> {
    Box::new(Numbered::<P> {
        config: config.clone(),
        ctx: Context::new(nodes),
        requests: requests.to_vec(),
        processes: Values::new(),
        messages: Values::new(),
        timers: Values::new(),
        records: Values::new(),
        replies: Values::new(),
    })
}

/// The only request of a client.
pub(crate) fn request<S: Service>(client: u32, requests: &[String]) -> Option<Request<S>> {
    let id = RequestId { client: NodeId::client(client), number: 1 };
    Some(Request { id, oldest: 1, op: S::read_op(requests.get(client as usize)?)? })
}

impl<P: Process> Numbered<P> {
    /// Runs the handler for a call on a copy of the process, and returns the copy.
    fn step(&mut self, call: &Call) -> P {
        let ctx = &mut self.ctx;
        if let Input::Boot { records } = &call.input {
            let mut disk = Vec::new();
            for record in records {
                disk.push(self.records.0[*record as usize].clone());
            }
            return P::boot(&self.config, &disk, ctx);
        }

        // Other calls share the stored process, so change a copy.
        let mut process = self.processes.0[call.process as usize].clone();
        match call.input {
            Input::Message { from, message } => {
                process.on_message(from, &self.messages.0[message as usize], ctx)
            }
            Input::Timer { timer } => process.on_timer(self.timers.0[timer as usize], ctx),
            Input::Request { client } => {
                let request = request(client, &self.requests).expect("a valid operation");
                if P::BYZANTINE.signed_requests {
                    ctx.request_seal =
                        Some(Seal::new(request.id.client, &request, Spoiled::default()));
                }
                process.on_request(&request, ctx);
            }
            Input::Boot { .. } => {}
        }
        process
    }
}

impl<P: Process> Handlers for Numbered<P> {
    /// Runs one handler, appends its effects to `outputs`, and returns the number of the resulting process.
    fn call(&mut self, call: &Call, rng: &mut Rng, outputs: &mut Vec<Output>) -> u32 {
        // Prepare the context. An earlier call that panicked can have left effects in it.
        let ctx = &mut *self.ctx;
        ctx.id = call.node;
        ctx.now = call.clock;
        ctx.wall = call.clock;
        ctx.rng = rng.clone();
        ctx.request_seal = None;
        ctx.effects.clear();

        // Run the handler. It collects its effects in the context.
        let process = self.step(call);
        *rng = self.ctx.rng.clone();

        // Translate each effect into an output, with numbers in the place of the protocol's values.
        for effect in self.ctx.effects.drain(..) {
            let output = match effect {
                Effect::Send { to, message } => {
                    let goes_ahead_of_disk = (P::ABILITIES.goes_ahead_of_disk)(&process, &message);
                    Output::Send { to, message: self.messages.number(message), goes_ahead_of_disk }
                }
                // A client has only one operation here, so only the reply to its first request counts.
                Effect::Reply {
                    id: RequestId { client, number: 1 },
                    answer: Answer::Done(reply),
                } => Output::Reply {
                    client: client.index() as u32,
                    reply: self.replies.number(reply),
                },

                Effect::SetTimer { timer, after } => {
                    Output::SetTimer { timer: self.timers.number(timer), after }
                }
                Effect::CancelTimer { timer } => {
                    Output::CancelTimer { timer: self.timers.number(timer) }
                }

                Effect::Append { file, record } => Output::Write {
                    file,
                    records: vec![self.records.number(record)],
                    replaces: false,
                },
                Effect::Rewrite { file, records: all } => {
                    let mut records = Vec::new();
                    for record in all {
                        records.push(self.records.number(record));
                    }
                    Output::Write { file, records, replaces: true }
                }
                Effect::Sync => Output::Sync,

                Effect::Claim(claim) if claim.group == 0 => Output::Claim(claim.fact),
                Effect::Propose { op, .. } => Output::Propose { hash: stable_hash(&op) },
                Effect::Reply { .. } | Effect::Claim(_) | Effect::Foreign(_) => continue,
            };
            outputs.push(output);
        }

        self.processes.number(process)
    }

    fn lie(
        &mut self,
        name: &str,
        message: u32,
        (id, to): (NodeId, NodeId),
        rng: &mut Rng,
    ) -> Vec<u32> {
        let mut numbers = Vec::new();
        if const { !P::BYZANTINE.lies.is_empty() } {
            let mut byzantine = ByzantineNode { id, nodes: self.ctx.nodes, rng };
            for forged in
                (P::BYZANTINE.lie)(name, &self.messages.0[message as usize], to, &mut byzantine)
                    .unwrap_or_default()
            {
                numbers.push(self.messages.number(forged));
            }
        }
        numbers
    }

    fn hash(&self, sort: Sort, number: u32) -> u64 {
        let index = match sort {
            Sort::Process => &self.processes.1,
            Sort::Message => &self.messages.1,
            Sort::Timer => &self.timers.1,
        };
        index.hashes[number as usize]
    }
}

/// For the comparison with another model checker: runs one step of a node, and returns its effects.
pub fn alone<P: Process, R>(
    id: NodeId,
    nodes: u32,
    step: impl FnOnce(&mut Context<P>) -> R,
) -> (R, Vec<Effect<P>>) {
    let mut ctx = Context::new(nodes);
    ctx.id = id;
    (step(&mut ctx), ctx.effects)
}

/// For the same comparison: what [`Handlers::hash`] returns for this value.
pub fn hash_of(value: &impl Serialize) -> u64 {
    stable_hash(value)
}

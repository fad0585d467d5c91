//! The effects that a process can request, and the [`Context`] through which it requests them.
//!
//! The world collects the effects in order and carries them out after the handler has returned. Traces, sync
//! barriers, scripts and all drivers therefore see the same steps.
//!
//! A node can rely on three things:
//!
//! - An fsync is a barrier. The node's later messages, responses and reported events wait until all its earlier writes
//!   are on disk. There is no callback, so a node that must know when its vote is on disk sends itself a message after
//!   the fsync.
//! - A crash erases memory. When the node restarts, `boot` receives only what the disk kept.
//! - A Byzantine node runs the normal code, and the world changes its messages. It cannot use another node's name or
//!   forge its signature.

use crate::drive::replay::Fold;
use crate::drive::stable::add;
use crate::fact::{Claim, Fact};
use crate::files::FileSystem;
use crate::foreign::{Foreign, ForeignEffect, is_foreign};
use crate::marks;
use crate::process::{NodeId, Op, Process, Reply};
use crate::random::Rng;
use crate::seal::{Seal, Spoiled};
use crate::service::{Answer, RequestId};
use crate::time::{Span, Time};
use crate::trace::Action;
use serde::Serialize;
use std::hash::{Hash, Hasher};

/// The receiver of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Target {
    /// One node.
    One(NodeId),
    /// All other nodes.
    Peers,
}

/// An effect that a process requests.
///
/// `Send`, `Reply` and `Claim` are visible outside the node. They wait until an earlier [`Sync`](Effect::Sync) has
/// ended. Writes and timers are internal and never wait.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Effect<P: Process> {
    /// Send a message.
    Send {
        /// The receiver.
        to: Target,
        /// The message.
        message: P::Message,
    },
    /// Answer a client.
    Reply {
        /// The request that is answered.
        id: RequestId,
        /// The answer.
        answer: Answer<Reply<P>>,
    },
    /// Set a timer, or replace it if it is already set.
    SetTimer {
        /// The name of the timer.
        timer: P::Timer,
        /// The time from now, measured by the node's own clock.
        after: Span,
    },
    /// Cancel a timer.
    CancelTimer {
        /// The name of the timer.
        timer: P::Timer,
    },
    /// Append a record to a file. The record is safe only after a sync has ended.
    Append {
        /// The file; 0 unless several processes share a node.
        file: u16,
        /// The record.
        record: P::Record,
    },
    /// Replace all records of a file, atomically.
    Rewrite {
        /// The file; 0 unless several processes share a node.
        file: u16,
        /// The new records.
        records: Vec<P::Record>,
    },
    /// A barrier: messages, replies and claims that follow it wait until the disk has all earlier writes.
    Sync,
    /// Report a fact to the observers.
    Claim(Claim),
    /// Announce an operation that no client called.
    Propose {
        /// Identifies the operation.
        id: RequestId,
        /// The operation.
        op: Op<P>,
    },
    /// Something that only foreign code does.
    Foreign(Box<ForeignEffect>),
}

/// The kinds of effect that occur in a list of effects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Kinds(u8);

impl Kinds {
    /// No kind.
    pub const NONE: Kinds = Kinds(0);
    /// Messages.
    pub const SENDS: Kinds = Kinds(1);
    /// Writes to disk.
    pub const WRITES: Kinds = Kinds(2);
    /// Syncs.
    pub const SYNCS: Kinds = Kinds(4);
    /// Claims.
    pub const CLAIMS: Kinds = Kinds(8);
    /// Operations that no client called.
    pub const PROPOSALS: Kinds = Kinds(16);

    /// The kinds of these effects. Replies and timers do not count.
    #[inline]
    pub fn of<P: Process>(effects: &[Effect<P>]) -> Kinds {
        effects.iter().fold(Kinds::NONE, |kinds, effect| {
            kinds.and(match effect {
                Effect::Send { .. } => Kinds::SENDS,
                Effect::Append { .. } | Effect::Rewrite { .. } => Kinds::WRITES,
                Effect::Sync => Kinds::SYNCS,
                Effect::Claim(_) => Kinds::CLAIMS,
                Effect::Propose { .. } => Kinds::PROPOSALS,
                Effect::Reply { .. }
                | Effect::SetTimer { .. }
                | Effect::CancelTimer { .. }
                | Effect::Foreign(_) => Kinds::NONE,
            })
        })
    }
    /// The kinds in either set.
    #[inline]
    pub const fn and(self, others: Kinds) -> Kinds {
        Kinds(self.0 | others.0)
    }
    /// Whether the two sets have a kind in common.
    #[inline]
    pub const fn any_of(self, others: Kinds) -> bool {
        self.0 & others.0 != 0
    }
}

impl Target {
    /// One number for each target. No node has the number that stands for all other nodes.
    #[inline]
    fn word(self) -> u64 {
        match self {
            Target::One(node) => u64::from(node.0),
            Target::Peers => u64::from(u32::MAX),
        }
    }
}

impl Hash for Target {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.word());
    }
}

impl<P: Process> Effect<P> {
    /// Adds the effect to the digest of a run. This is written by hand for speed, because every effect of every run is
    /// hashed: the variant and small values share one word.
    #[inline]
    pub(crate) fn add_to(&self, fold: &mut Fold) {
        let mut word = |variant: u64, small: u64| fold.write_u64(variant << 60 ^ small);
        match self {
            // Messages and replies.
            Effect::Send { to, message } => {
                word(1, to.word());
                add(message, fold);
            }
            Effect::Reply { id, answer } => {
                word(2, u64::from(id.client.0) << 32 ^ u64::from(id.number));
                add(answer, fold);
            }

            // Timers.
            Effect::SetTimer { timer, after } => {
                word(3, after.0);
                add(timer, fold);
            }
            Effect::CancelTimer { timer } => {
                word(4, 0);
                add(timer, fold);
            }

            // The disk.
            Effect::Append { file, record } => {
                word(5, u64::from(*file));
                add(record, fold);
            }
            Effect::Rewrite { file, records } => {
                word(6, u64::from(*file));
                add(records, fold);
            }
            Effect::Sync => word(7, 0),

            // Effects that only observers use.
            Effect::Claim(claim) => {
                word(8, 0);
                add(claim, fold);
            }
            Effect::Propose { id, op } => {
                word(9, u64::from(id.client.0) << 32 ^ u64::from(id.number));
                add(op, fold);
            }

            // Only changes of files count, because log lines and the text of a panic can contain paths and addresses.
            Effect::Foreign(effect) => {
                if const { is_foreign::<P>() }
                    && let ForeignEffect::File(change) = &**effect
                {
                    word(10, 0);
                    add(change, fold);
                }
            }
        }
    }
}

impl<P: Process> Hash for Effect<P> {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        // The variant and a small value share one word, as in `add_to`.
        let mut word = |variant: u64, small: u64| state.write_u64(variant << 60 ^ small);

        match self {
            // Messages and replies.
            Effect::Send { to, message } => {
                word(1, to.word());
                message.hash(state);
            }
            Effect::Reply { id, answer } => {
                word(2, u64::from(id.client.0) << 32 ^ u64::from(id.number));
                answer.hash(state);
            }

            // Timers.
            Effect::SetTimer { timer, after } => {
                word(3, after.0);
                timer.hash(state);
            }
            Effect::CancelTimer { timer } => {
                word(4, 0);
                timer.hash(state);
            }

            // The disk.
            Effect::Append { file, record } => {
                word(5, u64::from(*file));
                record.hash(state);
            }
            Effect::Rewrite { file, records } => {
                word(6, u64::from(*file));
                records.hash(state);
            }
            Effect::Sync => word(7, 0),

            // Effects that only observers use.
            Effect::Claim(claim) => {
                word(8, 0);
                claim.hash(state);
            }
            Effect::Propose { id, op } => {
                word(9, u64::from(id.client.0) << 32 ^ u64::from(id.number));
                op.hash(state);
            }

            Effect::Foreign(effect) => effect.hash(state),
        }
    }
}

// A cell inside `Context` would keep it from being `Sync`.
thread_local!(static WALL_WAS_READ: std::cell::Cell<bool> = const { std::cell::Cell::new(false) });

/// Whether a node on this thread has read its wall clock since the last call.
pub fn take_wall_was_read() -> bool {
    WALL_WAS_READ.take()
}

/// What a process can read from the world, and the effects that it can request.
#[derive(Clone, Debug)]
pub struct Context<P: Process> {
    pub(crate) id: NodeId,
    pub(crate) nodes: u32,
    pub(crate) now: Time,
    pub(crate) wall: Time,
    pub(crate) rng: Rng,
    pub(crate) effects: Vec<Effect<P>>,
    /// The client's signature on the request that is being handled.
    pub(crate) request_seal: Option<Seal>,
    /// The files of the machine, for foreign code.
    pub(crate) files: Option<Box<FileSystem>>,
    /// The time of the world, and where its wall clocks start, for foreign code.
    pub(crate) true_now: Time,
    pub(crate) epoch: Span,
    /// What the node has said about this step. None unless a trace records it.
    pub(crate) actions: Option<Vec<Action>>,
}

/// Says what a node does, for the captions of counterexamples: `narrate!(ctx, Refusal, "ignores {from}, because …")`.
/// The second argument is a [`ActionKind`](crate::trace::ActionKind). The words are formatted only if the run is
/// traced, and they never change the run.
#[macro_export]
macro_rules! narrate {
    ($ctx:expr, $kind:ident, $($words:tt)+) => {
        if $ctx.is_narrating() {
            let action = $crate::trace::Action::new($crate::trace::ActionKind::$kind, format_args!($($words)+));
            $ctx.add_action(action);
        }
    };
}

impl<P: Process> Context<P> {
    /// The context of a node in a cluster of this size, which the world fills in before each step.
    pub(crate) fn new(nodes: u32) -> Box<Self> {
        Box::new(Context {
            id: NodeId(0),
            nodes,
            now: Time::ZERO,
            wall: Time::ZERO,
            rng: Rng::at(0),
            effects: Vec::new(),
            request_seal: None,
            files: None,
            true_now: Time::ZERO,
            epoch: Span::ZERO,
            actions: None,
        })
    }
    /// The node's own address.
    #[inline]
    pub fn id(&self) -> NodeId {
        self.id
    }
    /// The number of nodes in the cluster.
    #[inline]
    pub fn nodes(&self) -> u32 {
        self.nodes
    }
    /// All nodes except this one.
    pub fn peers(&self) -> impl Iterator<Item = NodeId> + use<P> {
        let me = self.id;
        (0..self.nodes).map(NodeId).filter(move |n| *n != me)
    }
    /// The node's monotonic clock. It may run slightly too fast or too slow, but it never jumps.
    #[inline]
    pub fn now(&self) -> Time {
        self.now
    }
    /// The node's wall clock. It runs at the rate of the monotonic clock, but has an offset and can jump. Use
    /// [`now`](Context::now) for leases: a jump would extend them.
    #[inline]
    pub fn wall(&self) -> Time {
        WALL_WAS_READ.set(true);
        self.wall
    }
    /// The node's own random numbers.
    #[inline]
    pub fn rng(&mut self) -> &mut Rng {
        &mut self.rng
    }
    /// The node's signature on a value.
    pub fn seal(&self, content: &impl Hash) -> Seal {
        Seal::new(self.id, content, Spoiled::default())
    }
    /// The client's signature on the whole request that is being handled. Available only in
    /// [`Process::on_request`], and only with [`Byzantine::signed_requests`](crate::Byzantine::signed_requests).
    pub fn request_seal(&self) -> Option<Seal> {
        self.request_seal
    }
    /// Sends a message to one node.
    #[inline]
    pub fn send(&mut self, to: NodeId, message: P::Message) {
        self.effects.push(Effect::Send { to: Target::One(to), message });
    }
    /// Sends a message to all other nodes.
    #[inline]
    pub fn broadcast(&mut self, message: P::Message) {
        self.effects.push(Effect::Send { to: Target::Peers, message });
    }
    /// Answers a request: it was executed, with this reply.
    pub fn reply(&mut self, id: RequestId, reply: Reply<P>) {
        self.effects.push(Effect::Reply { id, answer: Answer::Done(reply) });
    }
    /// Answers a request: this node did not execute it. The client may try the node `hint`.
    pub fn refuse(&mut self, id: RequestId, hint: Option<NodeId>) {
        self.effects.push(Effect::Reply { id, answer: Answer::Refused(hint) });
    }
    /// Answers a request: its session has expired, so it is unknown whether the request was executed.
    pub fn expire(&mut self, id: RequestId) {
        self.effects.push(Effect::Reply { id, answer: Answer::Expired });
    }
    /// Sets a timer, or replaces it if it is already set.
    #[inline]
    pub fn set_timer(&mut self, timer: P::Timer, after: Span) {
        self.effects.push(Effect::SetTimer { timer, after });
    }
    /// Cancels a timer.
    #[inline]
    pub fn cancel_timer(&mut self, timer: P::Timer) {
        self.effects.push(Effect::CancelTimer { timer });
    }
    /// Appends a record to the disk.
    #[inline]
    pub fn append(&mut self, record: P::Record) {
        self.effects.push(Effect::Append { file: 0, record });
    }
    /// Replaces all records on the disk by these.
    pub fn rewrite(&mut self, records: Vec<P::Record>) {
        self.effects.push(Effect::Rewrite { file: 0, records });
    }
    /// Messages, replies and claims that follow wait until the disk has all earlier writes. There is no callback: a
    /// node that must know when its own vote is on disk sends itself a message after `sync`.
    #[inline]
    pub fn sync(&mut self) {
        self.effects.push(Effect::Sync);
    }
    /// Reports a fact to the observers.
    #[inline]
    pub fn claim(&mut self, fact: Fact) {
        self.effects.push(Effect::Claim(Claim { group: 0, fact }));
    }
    /// Announces an operation that this node proposes although no client called it, such as the end of a lease. The
    /// history contains it from now on. Call this before the operation can take effect anywhere.
    pub fn propose(&mut self, id: RequestId, op: Op<P>) {
        self.effects.push(Effect::Propose { id, op });
    }

    /// States a rule that must be true each time; see [`marks::always`].
    #[track_caller]
    pub fn always(&self, is_true: bool, name: &'static str) {
        marks::always(is_true, name);
    }
    /// States a condition that must be true in at least one run; see [`marks::sometimes`].
    #[track_caller]
    pub fn sometimes(&self, is_true: bool, name: &'static str) {
        marks::sometimes(is_true, name);
    }
    /// Names this step as a moment at which faults can aim; see [`marks::point`].
    pub fn point(&self, name: &'static str) {
        marks::point(name);
    }
    /// Whether to take a path that is correct but unusual; see [`marks::rarely`].
    #[inline]
    pub fn rarely(&self, name: &'static str) -> bool {
        marks::rarely(name)
    }

    /// Whether [`narrate`] records anything.
    #[inline(always)]
    #[doc(hidden)]
    pub fn is_narrating(&self) -> bool {
        self.actions.is_some()
    }
    /// Use [`narrate`] instead.
    #[cold]
    #[inline(never)]
    #[doc(hidden)]
    pub fn add_action(&mut self, mut action: Action) {
        action.facts_before =
            self.effects.iter().filter(|effect| matches!(effect, Effect::Claim(_))).count();
        self.actions.get_or_insert_default().push(action);
    }

    /// Lends this context to a process inside this one, and translates the effects that it requests.
    pub fn lend<Q: Process, R>(
        &mut self,
        inner: impl FnOnce(&mut Context<Q>) -> R,
        translate: impl Fn(Effect<Q>) -> Effect<P>,
    ) -> R {
        self.lend_as(self.id, self.nodes, inner, |effect| [translate(effect)])
    }

    /// Like [`lend`](Context::lend), for a process that runs on only some of the nodes. It sees a cluster of `nodes`
    /// nodes, in which it has the address `id`. Each of its effects can become any number of effects.
    pub fn lend_as<Q: Process, R, E: IntoIterator<Item = Effect<P>>>(
        &mut self,
        id: NodeId,
        nodes: u32,
        inner: impl FnOnce(&mut Context<Q>) -> R,
        translate: impl Fn(Effect<Q>) -> E,
    ) -> R {
        let mut lent = Context {
            id,
            nodes,
            now: self.now,
            wall: self.wall,
            rng: self.rng.clone(),
            effects: Vec::new(),
            request_seal: self.request_seal,
            files: None,
            true_now: Time::ZERO,
            epoch: Span::ZERO,
            // The inner process may have other names for the nodes, so its words could be wrong here.
            actions: None,
        };

        let result = inner(&mut lent);
        self.rng = lent.rng;
        self.effects.extend(lent.effects.into_iter().flat_map(translate));
        result
    }
}

impl<P: Foreign> Context<P> {
    /// The time without the drift of this machine. It is for the adapter, not for the code under test.
    #[doc(hidden)]
    pub fn true_now(&self) -> Time {
        self.true_now
    }
    /// Where all wall clocks start, so that no planned jump makes one negative.
    #[doc(hidden)]
    pub fn epoch(&self) -> Span {
        self.epoch
    }
    /// The files of this machine.
    pub fn files(&mut self) -> &mut Box<FileSystem> {
        self.files.get_or_insert_default()
    }
    /// Adds a line of foreign code to the trace. It does not change the digest of the run.
    pub fn log(&mut self, line: String) {
        self.effects.push(Effect::Foreign(Box::new(ForeignEffect::Log(line))));
    }
    /// Ends the run after this step, because foreign code cannot continue. `no-panic` then fails
    /// with this sentence.
    pub fn abort(&mut self, why: String) {
        self.effects.push(Effect::Foreign(Box::new(ForeignEffect::Abort(why))));
    }
}

//! The input and output of a node.

use crate::library::SHORTEST_TICK;
use crate::{Library, SansIo, Sent, Stored};
use serde::Serialize;
use sim_core::{Context, NodeId, Span};
use std::ops::{Deref, DerefMut};
use std::rc::Rc;

/// What a node can do. It also has the methods of a [`Context`], such as `id`, `rng`, `sync`, `reply`, `claim` and
/// `log`.
pub struct Io<'a, L: Library> {
    pub(crate) ctx: &'a mut Context<SansIo<L>>,
    pub(crate) timers: &'a mut Timers<L::Timer>,
}

/// A timer of the world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[non_exhaustive]
pub enum Alarm {
    Tick,
    /// A place in [`Timers::set`].
    Timer(u32),
}

pub(crate) struct Timers<T> {
    pub tick: Span,
    /// Free places are used again, because the world keeps each name of a timer.
    pub set: Vec<Option<T>>,
}

impl<L: Library> Io<'_, L> {
    /// Sends a message to one node.
    ///
    /// # Panics
    ///
    /// If the cluster has no such node. The first one is `NodeId(0)`.
    #[track_caller]
    pub fn send(&mut self, to: NodeId, message: L::Message) {
        let nodes = self.ctx.nodes();
        assert!(
            to.0 < nodes,
            "cannot send to `NodeId({})`: the numbers are 0 to {}",
            to.0,
            nodes - 1
        );
        self.ctx.send(to, Sent::new::<L>(message));
    }

    /// Sends a message to all other nodes.
    pub fn broadcast(&mut self, message: L::Message)
    where
        L::Message: Clone,
    {
        self.ctx.peers().for_each(|peer| self.send(peer, message.clone()));
    }

    /// Calls [`Library::on_tick`] at this interval. The first tick comes at a random time within it.
    pub fn tick_every(&mut self, interval: Span) {
        self.timers.tick = interval.max(SHORTEST_TICK);
        let first = self.ctx.rng().within(Span(1), self.timers.tick);
        self.ctx.set_timer(Alarm::Tick, first);
    }

    /// Calls [`Library::on_timer`] after this time. It replaces no other timer.
    pub fn set_timer(&mut self, timer: L::Timer, after: Span) {
        let set = &mut self.timers.set;
        let index = set.iter().position(Option::is_none).unwrap_or_else(|| {
            set.push(None);
            set.len() - 1
        });
        set[index] = Some(timer);
        self.ctx.set_timer(Alarm::Timer(index as u32), after);
    }

    /// Cancels the timers for which the function returns true.
    pub fn cancel_timers(&mut self, is_cancelled: impl Fn(&L::Timer) -> bool) {
        for (index, timer) in (0..).zip(&mut self.timers.set) {
            if timer.take_if(|timer| is_cancelled(timer)).is_some() {
                self.ctx.cancel_timer(Alarm::Timer(index));
            }
        }
    }

    /// Appends a record to the disk. A crash can lose it until `sync`. It must not share memory that still changes.
    pub fn append(&mut self, record: L::Record) {
        self.ctx.append(Stored(Rc::new(record)));
    }

    /// Replaces all records on the disk, atomically.
    pub fn rewrite(&mut self, records: impl IntoIterator<Item = L::Record>) {
        self.ctx.rewrite(records.into_iter().map(Rc::new).map(Stored).collect());
    }
}

impl<L: Library> Deref for Io<'_, L> {
    type Target = Context<SansIo<L>>;
    fn deref(&self) -> &Self::Target {
        self.ctx
    }
}

impl<L: Library> DerefMut for Io<'_, L> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        self.ctx
    }
}

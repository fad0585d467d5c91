//! Semantic locks (Richardson, "Microservices Patterns", section 4.3.3).
//!
//! Data that an open saga has changed is locked, and other sagas are refused or wait. A compensation releases
//! the lock of its own step. After a saga has completed, its services receive a request to release its locks,
//! which is repeated until they confirm it.

use super::config::{Locks, Style};
use super::message::{Message, SagaId};
use super::record::{Entry, Record};
use super::steps::Sagas;
use super::{Saga, Timer, number};
use sim_core::{Context, Fact, NodeId, VecSet};

impl<S: Sagas> Saga<S> {
    /// Releases the semantic locks of a completed saga at all its services.
    pub(super) fn free(&mut self, saga: SagaId, op: &S::Op, ctx: &mut Context<Self>) {
        if self.config.locks == Locks::None {
            return;
        }
        let hosts = self.marked_at(op);
        self.send_releases(saga, &hosts, ctx);

        // All sagas share one timer. Setting it again for each saga would delay those that already wait.
        if self.freeing.is_empty() {
            ctx.set_timer(Timer::Free, self.config.redelivery);
        }
        self.freeing.insert(saga, hosts);
    }

    /// The nodes where an operation's steps leave semantic locks.
    pub(super) fn marked_at(&self, op: &S::Op) -> VecSet<NodeId> {
        let steps = S::steps(op, self.layout.services);
        steps.iter().map(|step| self.layout.host(step.service)).collect()
    }

    fn send_releases(&self, saga: SagaId, hosts: &VecSet<NodeId>, ctx: &mut Context<Self>) {
        hosts.iter().for_each(|host| ctx.send(*host, Message::Release { saga }));
    }

    /// Asks all services that still hold semantic locks of completed sagas to release them. If none is left
    /// for a saga, the record of this was lost, and is written again.
    pub(super) fn release_again(&mut self, ctx: &mut Context<Self>) {
        self.freeing.iter().for_each(|(saga, hosts)| self.send_releases(*saga, hosts, ctx));
        let free = self.freeing.iter().filter(|(_, hosts)| hosts.is_empty());
        let free: Vec<SagaId> = free.map(|(saga, _)| *saga).collect();
        free.into_iter().for_each(|saga| self.log_released(saga, ctx));
        if !self.freeing.is_empty() {
            ctx.set_timer(Timer::Free, self.config.redelivery);
        }
    }

    /// Releases all locks that a completed saga holds at this node.
    pub(super) fn on_release(&mut self, from: NodeId, saga: SagaId, ctx: &mut Context<Self>) {
        if self.host.locks.values().any(|holder| *holder == saga) {
            self.unmark(saga);
            ctx.append(Record::Confirmed { saga });
            ctx.sync();
            ctx.claim(Fact::Concludes { transaction: number(saga), commits: true });
        }
        ctx.send(from, Message::Released { saga });
    }

    /// Removes the semantic locks of a saga at this node.
    pub(super) fn unmark(&mut self, saga: SagaId) {
        self.host.locks.retain(|_, holder| *holder != saga);
    }

    /// A service has released a saga's locks. When all have, this is written to the log.
    pub(super) fn on_released(&mut self, from: NodeId, saga: SagaId, ctx: &mut Context<Self>) {
        let Some(hosts) = self.freeing.get_mut(&saga) else { return };
        if hosts.remove(&from) && hosts.is_empty() {
            self.log_released(saga, ctx);
        }
    }

    /// All services have released the locks of a completed saga. The saga is finished when this is in the
    /// log.
    fn log_released(&mut self, saga: SagaId, ctx: &mut Context<Self>) {
        match self.config.style {
            Style::Orchestrated => self.log(saga, Entry::Freed, ctx),
            Style::Choreographed => {
                self.freeing.remove(&saga);
                ctx.append(Record::Freed { saga });
            }
        }
    }
}

//! Fixed lists of operations: what a client asks and when, instead of random operations.

use serde::Serialize;
use sim_core::{
    ClientContext, ClientSettings, NodeId, Rng, ScriptedOperation, Service, Span, Time,
};

/// The operations of one client, in the order of their times.
///
/// Each operation has its own random numbers: those of the run that it was recorded in, or those of a generator that
/// is named after its time. If one operation is removed, the others therefore change only as far as the cluster
/// reacts differently.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(bound = "")]
pub struct Agenda<S: Service> {
    key: u64,
    /// The time of the latest operation, and how many before it had the same time.
    last: Option<(Time, u64)>,
    /// The remaining operations, the next one last.
    rest: Vec<Item<S::Op>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Item<O> {
    at: Time,
    op: O,
    draws: Option<u64>,
    node: Option<NodeId>,
}

/// The written operations of a client. Those with the same time are taken in the order in which they are listed.
fn latest_first(all: &[ScriptedOperation], client: u32) -> Option<Vec<&ScriptedOperation>> {
    let mut own: Vec<&ScriptedOperation> =
        all.iter().filter(|operation| operation.client == client).collect();
    own.sort_by_cached_key(|operation| operation.at.0);
    own.reverse();
    (!own.iter().any(|operation| operation.is_random())).then_some(own)
}

impl<S: Service> Agenda<S> {
    /// The operations of the client with this index, or none if it chooses its operations at random. Texts that are no
    /// operation of the service are skipped.
    pub fn of<L>(settings: &ClientSettings<L>, index: u32) -> Option<Agenda<S>> {
        let mut rest = Vec::new();
        for ScriptedOperation { at, op, draws, .. } in
            latest_first(settings.written.as_ref()?, index)?
        {
            if let Some((op, node)) = ScriptedOperation::read::<S>(op) {
                rest.push(Item { at: *at, op, draws: *draws, node });
            }
        }
        Some(Agenda { key: 0, last: None, rest })
    }

    /// At most one operation, which is due at once; see [`Client::direct`](sim_core::Client::direct).
    pub(crate) fn only(next: Option<(S::Op, Option<NodeId>)>, draws: u64) -> Agenda<S> {
        let rest = next.map_or(Vec::new(), |(op, node)| {
            vec![Item { at: Time::ZERO, op, draws: Some(draws), node }]
        });
        Agenda { key: 0, last: None, rest }
    }

    /// Starts the run.
    pub fn start(&mut self, ctx: &mut ClientContext<S>) {
        self.key = ctx.rng().bits();
    }

    /// How long until the next operation starts, if there is one.
    pub fn wait(&self, now: Time) -> Option<Span> {
        self.rest.last().map(|item| item.at - now)
    }

    /// The next operation. From here on, the client uses the random numbers that belong to it.
    pub fn take(&mut self, ctx: &mut ClientContext<S>) -> Option<S::Op> {
        let Item { at, op, draws, node } = self.rest.pop()?;
        ctx.first_node = node.filter(|node| node.0 < ctx.nodes());
        let before = self.last.filter(|(last, _)| *last == at).map_or(0, |(_, before)| before + 1);
        self.last = Some((at, before));
        let key = if before == 0 { self.key } else { Rng::named(!self.key, before).bits() };
        *ctx.rng() = draws.map_or_else(|| Rng::named(key, at.0), Rng::at);
        Some(op)
    }
}

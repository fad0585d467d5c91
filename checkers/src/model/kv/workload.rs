//! The client of a key-value store: which operations it starts, and when. The [`Caller`] sends the requests.

use crate::client::{Agenda, Caller, Draws, Ended, Patience, Sends};
use crate::model::kv::{Kv, KvLoad, KvOp, KvReply, MEMBERS, Recipe};
use serde::Serialize;
use sim_core::{
    Answer, Chance, Client, ClientContext, ClientSettings, Ending, Fact, NodeId, NodeSet,
    RequestId, Span, SpanRange, Time, VecMap,
};
use std::collections::BTreeMap;

/// A client of a key-value store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct KvClient {
    settings: ClientSettings<KvLoad>,
    index: u32,
    count: u32,
    caller: Caller<Kv>,
    invoked: u32,
    /// The last known value of each key, if it was one number. Compare-and-swap operations expect this value.
    known: BTreeMap<u32, u64>,
    /// By first key: how many full lists the client has left behind.
    full: VecMap<u32, u32>,
    debit: Debit,
    draws: Draws,
    /// A fixed list of operations, which replaces random ones.
    agenda: Option<Agenda<Kv>>,
}

/// The progress of a withdrawal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
enum Debit {
    /// The next step reads the balance.
    Look,
    /// The next step opens the account, because it does not exist yet.
    Open,
    /// The next step swaps this balance for the remaining amount.
    Swap(u64),
    /// The withdrawal has ended, successfully or not.
    Over,
}

/// The timer for the next operation. Lower numbers belong to the caller.
const NEXT: u32 = u32::MAX;

/// A read returns a whole list. If no put shortens it, a client that reads this many values moves to a new key.
const FULL_LIST: usize = 100;

impl Client for KvClient {
    type Service = Kv;
    type Load = KvLoad;

    const BACKS_OFF: bool = true;

    fn loads() -> Vec<(&'static str, KvLoad)> {
        KvLoad::named()
    }

    fn changes_members(load: &KvLoad) -> bool {
        load.reconfigure != Chance::NEVER
    }

    fn new(settings: &ClientSettings<KvLoad>, index: u32, count: u32) -> KvClient {
        let mut patience = Patience::of(settings);
        patience.retry_as_new = settings.load.retry_as_new;
        KvClient {
            settings: settings.alone(),
            index,
            count,
            caller: Caller::new(patience),
            invoked: 0,
            known: BTreeMap::new(),
            full: VecMap::new(),
            debit: Debit::Look,
            draws: Draws::default(),
            agenda: Agenda::of(settings, index),
        }
    }

    /// The first operation starts after a random part of the first pause, so that clients do not stay in step.
    fn start(&mut self, ctx: &mut ClientContext<Kv>) {
        self.draws = Draws::new(ctx);
        if let Some(agenda) = &mut self.agenda {
            agenda.start(ctx);
            return self.wait_for_next(ctx);
        }
        let pause = self.settings.interval.unwrap_or(self.settings.think.to);
        let after = SpanRange { from: Span(0), to: pause }.draw(ctx.rng());
        ctx.set_timer(NEXT, after);
    }

    fn can_crash(&self) -> bool {
        true
    }

    fn restart(&mut self, ctx: &mut ClientContext<Kv>) {
        // A withdrawal without an answer may have happened, so it is not repeated.
        if matches!(self.debit, Debit::Swap(_)) && !self.caller.is_idle() {
            self.debit = Debit::Over;
        }
        self.caller.abandon(ctx);
        self.known.clear();
        let pause = self.settings.think.draw(ctx.rng());
        self.next_after(pause.max(Span::micros(1)), ctx);
    }

    fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<KvReply>,
        ctx: &mut ClientContext<Kv>,
    ) {
        if let Some(ended) = self.caller.on_answer(from, id, answer, ctx) {
            self.on_end(ended, ctx);
        }
    }

    fn direct(&mut self, next: Option<(KvOp, Option<NodeId>)>, draws: u64) -> Option<u32> {
        self.agenda = Some(Agenda::only(next, draws));
        Some(NEXT)
    }

    fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<Kv>) {
        if timer == NEXT {
            self.invoke(ctx);
            if let Some(interval) = self.settings.interval {
                self.next_after(interval, ctx);
            }
        } else if let Some(ended) = self.caller.on_timer(timer, ctx) {
            self.on_end(ended, ctx);
        }
    }
}

impl KvClient {
    /// Whether it will start no more operations.
    fn is_over(&self, now: Time) -> bool {
        let operations = self.settings.operations;
        (operations != 0 && self.invoked >= operations)
            || now > self.settings.until
            || self.debit == Debit::Over
    }

    fn next_after(&mut self, pause: Span, ctx: &mut ClientContext<Kv>) {
        if self.agenda.is_some() {
            return self.wait_for_next(ctx);
        }
        if !self.is_over(ctx.now() + pause) {
            ctx.set_timer(NEXT, pause);
        }
    }

    /// Whether the next operation of a client without pauses starts immediately. A timer of zero length would let
    /// other events come first.
    fn is_next_due(&self, now: Time) -> bool {
        let due = |agenda: &Agenda<Kv>| agenda.wait(now) == Some(Span::ZERO);
        self.agenda.as_ref().is_none_or(due)
    }

    /// Sets the timer for the next operation of the fixed list.
    fn wait_for_next(&self, ctx: &mut ClientContext<Kv>) {
        if let Some(wait) = self.agenda.as_ref().and_then(|agenda| agenda.wait(ctx.now())) {
            ctx.set_timer(NEXT, wait);
        }
    }

    /// Starts the next operation of the fixed list.
    fn invoke_written(&mut self, ctx: &mut ClientContext<Kv>) {
        let op = self.agenda.as_mut().and_then(|agenda| agenda.take(ctx));
        let Some(op) = op else { return };
        self.debit = match op {
            KvOp::Cas { expect: None, .. } => Debit::Open,
            KvOp::Cas { expect: Some(balance), .. } => Debit::Swap(balance),
            _ => Debit::Look,
        };
        self.call(op, ctx);
    }

    fn invoke(&mut self, ctx: &mut ClientContext<Kv>) {
        if self.agenda.is_some() {
            return self.invoke_written(ctx);
        }
        // A withdrawal must know the result of each step before the next one, whatever the pace.
        let waits = self.settings.load.recipe == Recipe::Debits && !self.caller.is_idle();
        if self.is_over(ctx.now()) || waits {
            return;
        }
        *ctx.rng() = self.draws.of_operation(self.invoked);
        let op = match self.settings.load.recipe {
            Recipe::Mixed => self.draw(ctx),
            Recipe::Debits => self.debit_step(),
        };
        self.invoked += 1;
        self.call(op, ctx);
    }

    fn call(&mut self, op: KvOp, ctx: &mut ClientContext<Kv>) {
        let sends = match op {
            KvOp::Get { .. } => self.settings.load.reads.into(),
            _ => Sends::ToLeader,
        };
        self.caller.call(op, sends, ctx);
    }

    fn on_end(&mut self, ended: Ended<Kv>, ctx: &mut ClientContext<Kv>) {
        match self.settings.load.recipe {
            Recipe::Mixed => self.learn(&ended),
            Recipe::Debits => self.debit_ended(&ended, ctx),
        }
        if self.settings.interval.is_none() {
            match self.draws.pause_before(self.invoked, self.settings.think) {
                Span::ZERO if self.is_next_due(ctx.now()) => self.invoke(ctx),
                pause => self.next_after(pause, ctx),
            }
        }
    }

    /// Draws a random operation by the weights of the load.
    fn draw(&mut self, ctx: &mut ClientContext<Kv>) -> KvOp {
        let load = &self.settings.load;
        if load.reconfigure != Chance::NEVER && ctx.rng().chance(load.reconfigure) {
            return draw_members(load.members, ctx);
        }

        // Draw a key. With some options, a key whose list is full is replaced by the one that is `keys` higher.
        let keys = load.keys.max(1);
        let first = ctx.rng().below(keys.into()) as u32;
        let replacements = match self.full.get(&first) {
            Some(count) if ctx.policy().has_any_key => *count,
            _ => 0,
        };
        let key = first + replacements * keys;

        // Choose a value that no other operation writes, and that is small so that it is easy to read.
        let number = u64::from(self.invoked) * u64::from(self.count.max(1));
        let value = number + u64::from(self.index) + 1;

        // Draw the kind of operation by the weights.
        const PUT: usize = 1;
        const APPEND: usize = 2;
        const CAS: usize = 3;
        let weights = [load.gets, load.puts, load.appends, load.cas].map(u64::from);
        let drawn = ctx.rng().below(weights.iter().sum());
        match crate::model::pick_by_weight(&weights, drawn) {
            Some(PUT) => KvOp::Put { key, value },
            Some(APPEND) => KvOp::Append { key, value },
            Some(CAS) => KvOp::Cas { key, expect: self.known.get(&key).copied(), new: value },
            // Let one read in eight go to a replaced key, because a fault can still destroy its list.
            _ if replacements > 0 && ctx.rng().below(8) == 0 => {
                let earlier = ctx.rng().below(replacements.into()) as u32;
                KvOp::Get { key: first + earlier * keys }
            }
            _ => KvOp::Get { key },
        }
    }

    fn learn(&mut self, ended: &Ended<Kv>) {
        let key = ended.op.key();
        let keys = self.settings.load.keys.max(1);
        if matches!(&ended.ending, Ending::Ok(KvReply::Value(list)) if list.len() >= FULL_LIST)
            && self.settings.load.puts == 0
            && key.saturating_add(keys) < MEMBERS
        {
            let full = self.full.entry(key % keys).or_default();
            *full = (key / keys + 1).max(*full);
        }

        let held = match (&ended.ending, ended.op) {
            (Ending::Ok(KvReply::Value(value)), _) => match value.as_slice() {
                [only] => Some(*only),
                _ => None,
            },
            (Ending::Ok(KvReply::Done), KvOp::Put { value, .. }) => Some(value),
            (Ending::Ok(KvReply::Swapped(true)), KvOp::Cas { new, .. }) => Some(new),
            _ => None,
        };
        match held {
            Some(held) => self.known.insert(ended.op.key(), held),
            None => self.known.remove(&ended.op.key()),
        };
    }

    /// The amount that this client withdraws.
    fn amount(&self) -> u64 {
        let debits = &self.settings.load.debits;
        debits.get(self.index as usize % debits.len().max(1)).copied().unwrap_or(0)
    }

    fn debit_step(&self) -> KvOp {
        let key = self.settings.load.account;
        match self.debit {
            Debit::Look | Debit::Over => KvOp::Get { key },
            Debit::Open => KvOp::Cas { key, expect: None, new: self.settings.load.opening },
            Debit::Swap(balance) => {
                let left = balance.saturating_sub(self.amount());
                KvOp::Cas { key, expect: Some(balance), new: left }
            }
        }
    }

    fn debit_ended(&mut self, ended: &Ended<Kv>, ctx: &mut ClientContext<Kv>) {
        let KvLoad { account, opening, .. } = self.settings.load;
        let amount = self.amount();
        self.debit = match (self.debit, &ended.ending) {
            (Debit::Look, Ending::Ok(KvReply::Value(value))) => match value.last() {
                None => Debit::Open,
                Some(balance) if *balance >= amount => Debit::Swap(*balance),
                Some(_) => Debit::Over,
            },
            (Debit::Swap(_), Ending::Ok(KvReply::Swapped(true))) => {
                ctx.claim(Fact::Pays { account: account.into(), amount, opening });
                Debit::Over
            }
            // The money may have been withdrawn already. Another attempt could withdraw it twice.
            (Debit::Swap(_), Ending::Unknown) => Debit::Over,
            _ => Debit::Look,
        };
    }
}

/// Requests `count` random members, or any number of them if `count` is 0. In one of three cases, it asks who the
/// members are instead.
fn draw_members(count: u32, ctx: &mut ClientContext<Kv>) -> KvOp {
    let nodes = ctx.nodes().min(NodeSet::ROOM);
    let asks = ctx.rng().below(3) == 0;
    let any = ctx.rng().below(nodes.into()) as u32 + 1;
    if asks {
        return KvOp::Get { key: MEMBERS };
    }
    let count = if count == 0 { any } else { count.min(nodes) };
    let all: Vec<u32> = (0..nodes).collect();
    let chosen = ctx.rng().choose(&all, count as usize);
    KvOp::Members { nodes: chosen.into_iter().map(NodeId).collect() }
}

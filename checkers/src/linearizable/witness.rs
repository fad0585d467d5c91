//! A witness: the order in which the system claims to have executed the operations.
//!
//! A replicated log executes one operation per slot and claims this. If that order explains all replies, the history
//! is linearizable and no search is needed, however many operations overlap. The check takes `n log n`. If the order
//! does not explain the replies, nothing is known: the claimed order may be wrong although the history is
//! linearizable. Then the searches decide.
//!
//! Reads may be missing from the order. Each of them is put at the earliest place that explains it, in the order of
//! their calls. This leaves the most choice for later reads.

use super::key_op::{Interval, KeyOp, intervals};
use crate::model::Model;
use rustc_hash::FxHashMap;
use sim_core::RequestId;
use sim_core::history::Operation;

/// The places of requests in the order that the system exposed.
pub(crate) struct Witness(FxHashMap<RequestId, u64>);

impl Witness {
    /// The witness of an order. If a request occurs twice, its first index counts.
    pub(crate) fn of(order: &[RequestId]) -> Witness {
        let mut indices = FxHashMap::default();
        for (index, id) in order.iter().enumerate() {
            indices.entry(*id).or_insert(index as u64);
        }
        Witness(indices)
    }

    /// The index of a request in the order.
    pub(crate) fn index(&self, id: RequestId) -> Option<u64> {
        self.0.get(&id).copied()
    }

    /// If the order explains the operations on one key: their positions in `ops` in this order, with the reads.
    pub(crate) fn linearization<S: Model>(
        &self,
        initial: &S,
        history: &[Operation<S>],
        ops: &[KeyOp<'_, S>],
    ) -> Option<Vec<usize>> {
        let request =
            |position: usize| (history[ops[position].index].id, S::is_read(ops[position].act.op));
        let (placed, reads) = self.order(&intervals(ops), &request)?;

        // Execute the order, and put in each missing read where it gets its reply.
        let explains = |state: &mut S, position: usize| {
            let reply = state.apply(ops[position].act.op);
            ops[position].act.reply.is_none_or(|expected| *expected == reply)
        };
        let mut state = initial.clone();
        let order = with_reads(&placed, &reads, &mut |position| explains(&mut state, position))?;

        // Reads were tried on the state itself. That proves nothing if a service calls a write a read.
        let mut written = initial.clone();
        let is_sound = reads.is_empty()
            || placed.iter().all(|(position, _)| explains(&mut written, *position))
                && written == state;
        is_sound.then_some(order)
    }

    /// The operations of the order, and the reads that it lacks. None if it lacks a required write or contradicts real
    /// time. `request` identifies an operation, and says whether it is a read.
    fn order(
        &self,
        ops: &[Interval],
        request: &dyn Fn(usize) -> (RequestId, bool),
    ) -> Option<(Vec<Numbered>, Vec<Numbered>)> {
        let mut placed = Vec::new();
        let mut reads = Vec::new();
        for (position, interval) in ops.iter().enumerate() {
            let (id, is_read) = request(position);
            match self.0.get(&id) {
                Some(index) => placed.push((*index, position)),
                None if interval.ret == u64::MAX => {}
                None if is_read => reads.push((position, *interval)),
                None => return None,
            }
        }
        placed.sort_unstable();

        // The order respects real time if no operation had returned before one that precedes it was called.
        let mut latest_call = 0;
        let in_time = |&(_, position): &(u64, usize)| {
            latest_call = ops[position].call.max(latest_call);
            (ops[position].ret >= latest_call).then_some((position, ops[position]))
        };
        Some((placed.iter().map(in_time).collect::<Option<_>>()?, reads))
    }
}

/// An operation with its position among those of the key, which are sorted by call.
type Numbered = (usize, Interval);

/// The range of places that a read can have in the order.
struct Bounds {
    /// (return, the number of operations up to the last one in the order that has returned by then)
    after: Vec<(u64, usize)>,
    /// (call, the number of operations before the first one in the order that is called from then on)
    before: Vec<(u64, usize)>,
}

impl Bounds {
    fn of(placed: &[Numbered]) -> Bounds {
        let indices = || placed.iter().map(|(_, interval)| interval).enumerate();
        let mut after: Vec<(u64, usize)> =
            indices().map(|(i, interval)| (interval.ret, i + 1)).collect();
        after.sort_unstable();
        let mut max = 0;
        for (_, index) in &mut after {
            max = max.max(*index);
            *index = max;
        }

        let mut before: Vec<(u64, usize)> =
            indices().map(|(i, interval)| (interval.call, i)).collect();
        before.sort_unstable();
        let mut min = placed.len();
        for (_, index) in before.iter_mut().rev() {
            min = min.min(*index);
            *index = min;
        }

        Bounds { after, before }
    }

    /// The first place for a read with this call: after all operations that had returned before it.
    fn earliest(&self, call: u64) -> usize {
        let returned = self.after.partition_point(|(ret, _)| *ret < call);
        returned.checked_sub(1).map_or(0, |last| self.after[last].1)
    }

    /// The last index for a read with this return: before all operations that were called after it.
    fn latest(&self, ret: u64) -> usize {
        let begun = self.before.partition_point(|(call, _)| *call < ret);
        self.before.get(begun).map_or(self.before.len(), |(_, index)| *index)
    }
}

/// Executes the order `placed` once, and puts each read at the earliest index that explains it. Returns the merged
/// order, or none if an operation does not fit. `explains` executes one, and says whether it gives the recorded reply.
fn with_reads(
    placed: &[Numbered],
    reads: &[Numbered],
    explains: &mut dyn FnMut(usize) -> bool,
) -> Option<Vec<usize>> {
    let bounds = Bounds::of(placed);
    let mut order = Vec::new();
    let mut try_append = |position| {
        let fits = explains(position);
        if fits {
            order.push(position);
        }
        fits
    };

    // `open` has the reads that may take effect by now, but that no state has explained yet.
    let mut reads = reads.iter().peekable();
    let mut open = Vec::<Numbered>::new();
    for index in 0..=placed.len() {
        // The last operation of the order has changed the state, so try the open reads again.
        open.retain(|(position, _)| !try_append(*position));

        // Try the reads that may begin here. A read must wait for the open reads that returned before its call.
        let mut first_return = open.iter().map(|(_, read)| read.ret).min().unwrap_or(u64::MAX);
        while let Some(&&(position, read)) = reads.peek() {
            let may_begin = read.call < first_return && bounds.earliest(read.call) <= index;
            if !may_begin {
                break;
            }
            reads.next();
            if bounds.latest(read.ret) < index {
                return None;
            }
            let fits = try_append(position);
            if !fits {
                open.push((position, read));
                first_return = first_return.min(read.ret);
            }
        }

        // Execute the next operation of the order, unless an open read would have to come before it.
        let is_late = !open.is_empty() && bounds.latest(first_return) <= index;
        if is_late {
            return None;
        }
        let Some((position, _)) = placed.get(index) else { break };
        let fits = try_append(*position);
        if !fits {
            return None;
        }
    }
    Some(order)
}

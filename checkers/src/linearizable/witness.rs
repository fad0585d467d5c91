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
pub struct Witness(FxHashMap<RequestId, u64>);

impl Witness {
    /// The witness of an order. If a request occurs twice, its first place counts.
    pub fn of(order: &[RequestId]) -> Witness {
        let mut places = FxHashMap::default();
        for (place, id) in order.iter().enumerate() {
            places.entry(*id).or_insert(place as u64);
        }
        Witness(places)
    }

    /// The place of a request in the order.
    pub fn place(&self, id: RequestId) -> Option<u64> {
        self.0.get(&id).copied()
    }

    /// If the order explains the operations on one key: their positions in `seen` in this order, with the reads.
    pub fn linearization<S: Model>(
        &self,
        initial: &S,
        history: &[Operation<S>],
        seen: &[KeyOp<'_, S>],
    ) -> Option<Vec<usize>> {
        let request = |one: usize| (history[seen[one].index].id, S::is_read(seen[one].act.op));
        let (placed, reads) = self.order(&intervals(seen), &request)?;
        let explains = |state: &mut S, one: usize| {
            let reply = state.apply(seen[one].act.op);
            seen[one].act.reply.is_none_or(|expected| *expected == reply)
        };
        let mut state = initial.clone();
        let order = with_reads(&placed, &reads, &mut |one| explains(&mut state, one))?;
        // Reads were tried on the state itself. That proves nothing if a service calls a write a read.
        let mut written = initial.clone();
        let is_sound = reads.is_empty()
            || placed.iter().all(|(one, _)| explains(&mut written, *one)) && written == state;
        is_sound.then_some(order)
    }

    /// The operations of the order, and the reads that it lacks. None if it lacks a required write or contradicts real
    /// time. `request` identifies an operation, and says whether it is a read.
    fn order(
        &self,
        seen: &[Interval],
        request: &dyn Fn(usize) -> (RequestId, bool),
    ) -> Option<(Vec<Numbered>, Vec<Numbered>)> {
        let mut placed = Vec::new();
        let mut reads = Vec::new();
        for (one, interval) in seen.iter().enumerate() {
            let (id, is_read) = request(one);
            match self.0.get(&id) {
                Some(place) => placed.push((*place, one)),
                None if interval.ret == u64::MAX => {}
                None if is_read => reads.push((one, *interval)),
                None => return None,
            }
        }
        placed.sort_unstable();
        let mut latest_call = 0;
        let in_time = |&(_, one): &(u64, usize)| {
            latest_call = seen[one].call.max(latest_call);
            (seen[one].ret >= latest_call).then_some((one, seen[one]))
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
        let places = || placed.iter().map(|(_, seen)| seen).enumerate();
        let mut after: Vec<(u64, usize)> = places().map(|(i, seen)| (seen.ret, i + 1)).collect();
        after.sort_unstable();
        let mut most = 0;
        for (_, place) in &mut after {
            most = most.max(*place);
            *place = most;
        }
        let mut before: Vec<(u64, usize)> = places().map(|(i, seen)| (seen.call, i)).collect();
        before.sort_unstable();
        let mut least = placed.len();
        for (_, place) in before.iter_mut().rev() {
            least = least.min(*place);
            *place = least;
        }
        Bounds { after, before }
    }

    fn earliest(&self, call: u64) -> usize {
        let returned = self.after.partition_point(|(ret, _)| *ret < call);
        returned.checked_sub(1).map_or(0, |last| self.after[last].1)
    }

    fn latest(&self, ret: u64) -> usize {
        let begun = self.before.partition_point(|(call, _)| *call < ret);
        self.before.get(begun).map_or(self.before.len(), |(_, place)| *place)
    }
}

/// Goes through the order once. `explains` executes an operation, and says whether it gives the recorded reply.
fn with_reads(
    placed: &[Numbered],
    reads: &[Numbered],
    explains: &mut dyn FnMut(usize) -> bool,
) -> Option<Vec<usize>> {
    let bounds = Bounds::of(placed);
    let mut order = Vec::new();
    let mut take = |one| {
        let fits = explains(one);
        order.extend(fits.then_some(one));
        fits
    };
    let mut reads = reads.iter().peekable();
    let mut open = Vec::<Numbered>::new();
    for place in 0..=placed.len() {
        open.retain(|(one, _)| !take(*one));
        // A read comes after those that returned before its call.
        let mut first_return = open.iter().map(|(_, read)| read.ret).min().unwrap_or(u64::MAX);
        while let Some(&(one, read)) = reads
            .next_if(|(_, read)| read.call < first_return && bounds.earliest(read.call) <= place)
        {
            if bounds.latest(read.ret) < place {
                return None;
            }
            if !take(one) {
                open.push((one, read));
                first_return = first_return.min(read.ret);
            }
        }
        let is_late = !open.is_empty() && bounds.latest(first_return) <= place;
        if is_late || placed.get(place).is_some_and(|(one, _)| !take(*one)) {
            return None;
        }
    }
    Some(order)
}

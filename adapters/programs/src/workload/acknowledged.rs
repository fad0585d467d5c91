//! The updates that a final read of a set or a counter must show. This only decides whether a client reads again;
//! the checker of the history has the verdict.

use super::{Op, Workload};
use crate::json::Json;
use sim_core::Ending;
use std::collections::BTreeSet;

#[derive(Default)]
pub(crate) struct Acknowledged {
    /// The elements that clients have tried to add, and those that a success or a read has shown.
    tried: BTreeSet<i64>,
    known: BTreeSet<i64>,
    /// The lowest and the highest value that a counter can have.
    min: i64,
    max: i64,
}

impl Acknowledged {
    pub(crate) fn new_element(&self) -> i64 {
        (0..i64::MAX).find(|element| !self.tried.contains(element)).unwrap_or_default()
    }

    pub(crate) fn on_call(&mut self, workload: Workload, op: &Op) {
        if let (true, Op::Add(element) | Op::Broadcast(element)) = (workload.is_set(), op) {
            self.tried.insert(*element);
        }
    }

    /// Returns whether this is a read that shows all of them.
    pub(crate) fn on_end(&mut self, workload: Workload, op: &Op, ending: &Ending<Json>) -> bool {
        match (op, ending, workload.is_set()) {
            (Op::Add(element) | Op::Broadcast(element), Ending::Ok(_), true) => {
                _ = self.known.insert(*element)
            }
            (Op::Add(delta), Ending::Ok(_) | Ending::Unknown, false) => {
                let other = if *ending == Ending::Unknown { 0 } else { *delta };
                self.min = self.min.saturating_add(other.min(*delta));
                self.max = self.max.saturating_add(other.max(*delta));
            }
            (Op::Read | Op::FinalRead, Ending::Ok(result), true) => {
                let value = result.value();
                let mut read = BTreeSet::<i64>::new();
                read.extend(
                    value.as_array().into_iter().flatten().filter_map(|element| element.as_i64()),
                );
                self.known.extend(&read);
                return read.len() == self.known.len();
            }
            (Op::FinalRead, Ending::Ok(result), false) => {
                return result
                    .value()
                    .as_i64()
                    .is_some_and(|sum| (self.min..=self.max).contains(&sum));
            }
            _ => {}
        }
        false
    }
}

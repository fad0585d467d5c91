//! Writes that reach the cluster more than once. A protocol that executes both copies brings an old value back, and no
//! message leads from the second arrival to the violation.

use super::{Past, Row, Weight, facts};
use results::sorted::VecMap;
use results::trace::{Trace, TraceCause};
use results::{CompactSort, Fact, RequestId};

/// How many repeated writes a counterexample shows.
const MAX_WRITES: usize = 2;

impl Past<'_> {
    /// Weighs the first and the last arrival of each repeated write that may explain a violation about requests.
    pub(super) fn weigh_repeated_writes(&mut self, numbers: &[String], requests: &[String]) {
        // If nodes report their executions, `exactly-once` names a write that is executed twice.
        let details = &self.trace.details;
        let reports_executions = || {
            let mut all = self.trace.steps.iter().flat_map(facts);
            all.any(|fact| matches!(fact, Fact::Executes { .. }))
        };
        if requests.is_empty() || details.write_arrivals.is_empty() || reports_executions() {
            return;
        }

        let mut arrivals: VecMap<RequestId, Vec<usize>> = VecMap::new();
        for (index, id) in details.write_arrivals.range(..=self.end) {
            if !details.refusals.contains(index) {
                arrivals.entry(*id).or_default().push(*index);
            }
        }

        // A long run repeats many writes, so there the violation must name the write or its value.
        let mut repeated = Vec::new();
        for (id, indexes) in arrivals {
            let &[first, .., last] = indexes.as_slice() else { continue };
            let TraceCause::Request { text, .. } = &self.step(first).cause else { continue };
            let has_value = text
                .rsplit(' ')
                .next()
                .is_some_and(|value| numbers.iter().any(|number| number == value));
            if details.is_shrunk || has_value || requests.contains(&id.to_string()) {
                repeated.push([last, first]);
            }
        }

        repeated.compact_sort_by(Ord::cmp);
        for index in repeated.into_iter().rev().take(MAX_WRITES).flatten() {
            self.weigh(index, Weight::Subject);
        }
    }
}

/// The write that reaches a node in a row, if one of the other rows shows it too.
pub(crate) fn repeated_write<'a>(
    trace: &Trace,
    row: &Row,
    mut others: impl Iterator<Item = &'a Row>,
) -> Option<RequestId> {
    let details = &trace.details;
    let write_of = |row: &Row| {
        let write = details.write_arrivals.get(&row.origin).copied();
        write.filter(|_| !details.refusals.contains(&row.origin))
    };
    write_of(row).filter(|write| {
        others.any(|other| other.origin != row.origin && write_of(other) == Some(*write))
    })
}

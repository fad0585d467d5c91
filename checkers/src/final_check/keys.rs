//! Each key that was used works again. One success on any key would not show a lock that is never released.

use super::{Cluster, Exam, FinalVerdict, has_succeeded};
use crate::properties::LIVE_AGAIN;
use sim_core::Service;
use sim_core::outcome::Verdict;
use std::collections::BTreeMap;

/// The keys that were used, each with 1 if an operation on it has succeeded since the faults.
#[derive(Default)]
pub(super) struct Used(BTreeMap<u64, u64>);

impl Used {
    pub(crate) fn observe(&mut self, key: u64, works: bool) {
        *self.0.entry(key).or_default() |= u64::from(works);
    }

    /// Those without such a success.
    pub(crate) fn doubtful(&self) -> Vec<u32> {
        self.0.iter().filter(|(_, works)| **works == 0).map(|(key, _)| *key as u32).collect()
    }
}

/// For a service whose operations have one key. `read` gives the read of a key, unless the key is special.
pub(crate) fn check<S: Service>(
    cluster: &mut dyn Cluster<S>,
    exam: &mut Exam,
    read: fn(u32) -> Option<S::Op>,
) {
    let mut reads = cluster.history().iter().filter(|operation| S::is_read(&operation.op));
    let has_asked = reads.clone().next().is_some();
    if !exam.tries_keys || has_asked && !reads.any(has_succeeded) {
        return;
    }

    // If the clients have only written, read all keys. The protocol may not serve reads, so it need not answer.
    exam.is_new_question = !has_asked;
    exam.must_answer &= has_asked;

    let mut used = Used::default();
    for operation in cluster.history() {
        let works = operation.invoked >= exam.healed && has_succeeded(operation);
        used.observe(S::key(&operation.op), has_asked && works);
    }
    for op in used.doubtful().into_iter().filter_map(read) {
        demand(cluster, exam, &op);
    }
}

/// The operation must succeed while no other client starts one.
pub(super) fn demand<S: Service>(cluster: &mut dyn Cluster<S>, exam: &mut Exam, op: &S::Op) {
    if exam.tries_keys {
        exam.begin(cluster);
        if exam.ask(cluster, op, None).is_none() {
            report(exam, &S::show_op(op));
        }
    }
}

/// Reports an operation that never succeeded. No further one is tried, because each would take as long.
pub(super) fn report(exam: &mut Exam, op: &str) {
    if std::mem::take(&mut exam.tries_keys) && exam.must_answer && exam.obstacle.is_none() {
        let why = format!(
            "a part of the data stays out of use: after the run, one client tried `{op}` alone for {}, without success",
            exam.time.short()
        );
        exam.verdicts.push(FinalVerdict::new(LIVE_AGAIN, Verdict::Broken, &why));
    }
}

//! `each-once`: no task, order or item of a queue is completed twice or lost.

use super::{Call, CallResult, Check, Note, Observation, Report, Run};
use crate::properties::EACH_ONCE;
use crate::recipes::coordinator::Edit;
use crate::recipes::programs::{orders, queue};
use sim_core::{NodeId, RequestId};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(crate) struct Once {
    /// By name: the client that completed it.
    completed: BTreeMap<String, NodeId>,
    /// Requests for tasks that were executed. Their copies get the same answer.
    requests: BTreeSet<RequestId>,
    /// By key: the name of an item.
    items: BTreeMap<String, String>,
    processed: BTreeSet<String>,
    /// The last item that each consumer has removed.
    removed: BTreeMap<NodeId, String>,
}

impl Once {
    /// Returns whether it was completed before.
    fn complete(&mut self, name: &str, client: NodeId, report: &mut Report) -> bool {
        let first = self.completed.insert(name.to_owned(), client);
        report.complete(first.is_none());
        let why = |first| format!("{name} was completed twice: by {first}, and then by {client}");
        report.judge(EACH_ONCE, first.map(why));
        first.is_some()
    }

    fn edited(&mut self, edit: &Edit, client: NodeId, run: &mut Run, report: &mut Report) {
        match edit {
            Edit::Put(key, order) if key == orders::PROCESSED => {
                run.progress.complete(client);
                let next = run.last_read(client).iter().find(|entry| entry.key == *key);
                let next = next.and_then(|entry| entry.value.parse::<u64>().ok()).unwrap_or(0) + 1;
                if order.parse().is_ok_and(|order: u64| order > next) {
                    report.judge(
                        EACH_ONCE,
                        Some(format!(
                            "{client} processed order {order}, but order {next} was next"
                        )),
                    );
                }
                let again = self.complete(&format!("order {order}"), client, report);
                report.count("done-twice", again);
            }
            Edit::Delete(key) => {
                let Some(name) = self.items.get(key).cloned() else { return };
                self.complete(&name, client, report);
                self.removed.insert(client, name);
            }
            _ => {}
        }
    }
}

impl Check for Once {
    /// Follows tasks, orders and items, and finds those that are skipped, repeated or lost.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        match seen {
            // Tasks have consecutive numbers, so a higher number means that one was skipped.
            Observation::Task(number, request) => {
                let is_new_request = self.requests.insert(request);
                if !is_new_request {
                    return;
                }

                let next = self.completed.len() as u64;
                if number > next {
                    let why = format!(
                        "{client} executed task {number}, but task {next} was never executed"
                    );
                    report.judge(EACH_ONCE, Some(why));
                }
                let again = self.complete(&format!("task {number}"), client, report);
                report.count("done-twice", again);
            }

            // Remember which item a key holds, because its deletion completes the item.
            Observation::Call(Call::Edit(_, edits)) => {
                if let [Edit::Create(key, name), ..] = &edits[..]
                    && key.starts_with(queue::ITEM)
                {
                    self.items.insert(key.clone(), name.clone());
                }
            }
            Observation::Result(Call::Edit(_, edits), _, CallResult::Done) => {
                for edit in edits {
                    self.edited(edit, client, run, report);
                }
            }

            Observation::Note(Note::Processes(name)) => {
                let is_first = self.processed.insert(name.clone());
                report.count("done-twice", !is_first);
            }

            // An item that was removed before it was processed is lost when its consumer fails.
            Observation::Note(Note::LosesSession) => {
                let Some(name) = self.removed.get(&client) else { return };
                if !self.processed.contains(name) {
                    let why = format!(
                        "{name} is lost: {client} removed it, and failed before it had processed it"
                    );
                    report.judge(EACH_ONCE, Some(why));
                }
            }
            _ => {}
        }
    }
}

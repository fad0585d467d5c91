//! Logs in the style of Kafka: a send gives a message an offset, and a poll returns messages with their offsets. The
//! anomalies and their names are those of Jepsen's test of Kafka. The isolation of transactions is not checked.

mod steps;
mod unstored;

use super::{Finding, Task};
use crate::Error;
use crate::history::{History, Operation, Status, Verb};
use crate::value::Numbering;
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeMap;
use steps::{Record, Step, steps};

/// What the history shows about one offset of a log.
struct Slot {
    message: u32,
    /// The first operation that shows the message there.
    shown_by: usize,
    polled_by: Option<usize>,
}

struct Logs<'h> {
    history: &'h History,
    /// The keys and the messages.
    names: Numbering,
    /// The steps of each operation.
    steps: Vec<Vec<Step>>,
    /// The sends of each key and message.
    sends: FxHashMap<(u32, u32), Vec<usize>>,
    slots: BTreeMap<(u32, i64), Slot>,
    /// The last end of a poll whose result is not stored, or 0.
    unstored_until: u32,
    /// The first violation of each name.
    found: Vec<Finding>,
}

/// Judges the logs. All kinds of anomalies are named, and the first one that was found is explained.
pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    // Read the steps of all operations, and remember which ones have sent each message.
    let mut logs = Logs::new(task.history);
    for (index, operation) in task.history.operations.iter().enumerate() {
        let steps = steps(task.history, operation, &mut logs.names)?;
        if !task.spend(steps.len()) {
            return Ok(Finding::undecided(""));
        }

        for step in &steps {
            if let Step::Send { key, message, .. } = step {
                logs.sends.entry((*key, *message)).or_default().push(index);
            }
        }
        if steps.contains(&Step::Unstored) {
            logs.unstored_until = logs.unstored_until.max(operation.end);
            task.notes
                .borrow_mut()
                .add("the result of a poll is not stored in the file", operation.end_line);
        }

        logs.steps.push(steps);
    }

    // Check the contents of the logs, then the missing messages, and then the order at each client.
    logs.fill_slots();
    let (lost, unseen) = logs.unpolled();
    logs.follow_clients();
    let polled = logs.slots.values().filter(|slot| slot.polled_by.is_some()).count();
    task.count(&[("messages", logs.slots.len() as u64), ("lost", lost), ("never-polled", unseen)]);

    // Without an anomaly, the history holds only if the polls show enough.
    let anomalies = logs.found.iter().flat_map(|found| found.anomalies.clone()).collect();
    Ok(match logs.found.into_iter().next() {
        Some(first) => Finding { anomalies, ..first },
        None if logs.unstored_until > 0 => Finding::undecided(
            "some polls succeeded, but the file does not have their results. Maelstrom stores the results of its \
             final polls only in history.txt and jepsen.log: put one of them beside history.edn",
        ),
        None if unseen > 0 => Finding::undecided(
            "some acknowledged messages were never polled, and may be lost or only late. End the test by polling \
             each log from its start. Only EDN and JSON can mark these final polls",
        ),
        None if polled == 0 => Finding::nothing_to_judge(),
        None => Finding::default(),
    })
}

impl<'h> Logs<'h> {
    fn new(history: &'h History) -> Self {
        let (names, steps, sends, slots, found) = Default::default();
        Logs { history, names, steps, sends, slots, unstored_until: 0, found }
    }

    /// Whether it is certain that no poll returned this message.
    fn is_missed(&self, slot: &Slot) -> bool {
        slot.polled_by.is_none()
            && self.unstored_until < self.history.operations[slot.shown_by].call
    }

    fn report(&mut self, name: &str, conflict: &[usize], why: impl FnOnce(&Self) -> String) {
        if self.found.iter().all(|found| found.anomalies[0] != name) {
            self.found.push(Finding::anomaly(name, conflict.into(), why(self)));
        }
    }

    fn place(&self, key: u32, offset: i64) -> String {
        format!("offset {offset} of key {}", self.names.value(key).name())
    }

    /// Records the message at each offset. Checks that it was sent, and that it is not at too many offsets.
    fn fill_slots(&mut self) {
        // For each key and message: the operations that first showed it at another offset.
        let mut shown_by = FxHashMap::<(u32, u32), Vec<usize>>::default();

        for index in 0..self.steps.len() {
            let records = self.steps[index]
                .iter()
                .flat_map(|step| step.records().map(move |record| (record, step.is_poll())));
            for (record, is_poll) in records.collect::<Vec<_>>() {
                let Record { key, offset, message } = record;
                let shown = shown_by.entry((key, message)).or_default();
                if !self.slots.contains_key(&(key, offset)) {
                    shown.push(index);
                }
                self.fill_slot(record, index, is_poll);

                // Report a message that is at more offsets than it was sent times.
                let times_sent = self.check_sent(record, index);
                if shown.len() > times_sent.max(1) {
                    self.report("duplicate", shown, |logs| {
                        let message = logs.names.value(message);
                        let place = logs.place(key, offset);
                        format!("the message {message} is at {place}, and at more offsets than it was sent to")
                    });
                }
            }
        }
    }

    /// Records that an operation shows a message at an offset. It must agree with the first one that showed the offset.
    fn fill_slot(&mut self, Record { key, offset, message }: Record, index: usize, is_poll: bool) {
        let new = Slot { message, shown_by: index, polled_by: None };
        let slot = self.slots.entry((key, offset)).or_insert(new);
        if is_poll && slot.polled_by.is_none() {
            slot.polled_by = Some(index);
        }

        if slot.message != message {
            let conflict = [slot.shown_by, index];
            self.report("inconsistent-offsets", &conflict, |logs| {
                let [first, second] = conflict.map(|at| logs.history.cite(at));
                let place = logs.place(key, offset);
                format!("{first} and {second} show different messages at {place}")
            });
        }
    }

    /// Returns how many sends of the message may have taken effect.
    fn check_sent(&mut self, Record { key, message, .. }: Record, index: usize) -> usize {
        let history = self.history;
        let all = &self.history.operations;
        let sends = self.sends.get(&(key, message)).map_or(&[][..], Vec::as_slice);
        let possible = || sends.iter().filter(|send| all[**send].status != Status::Fail);
        let count = possible().count();

        let (name, send, how) = match (possible().next(), sends.first()) {
            (Some(send), _) if all[*send].call < all[index].end => return count,
            (Some(send), _) => ("future-read", *send, "which was sent only later"),
            (None, Some(send)) => ("G1a", *send, "whose send failed"),
            (None, None) => ("unexpected-element", index, "which was not sent"),
        };
        self.report(name, &[send, index], |logs| {
            format!(
                "{} returned the message {}, {how}",
                history.cite(index),
                logs.names.value(message)
            )
        });
        count
    }

    /// Counts the acknowledged messages that no poll returned: those before a polled one, which are lost, and the
    /// others.
    fn unpolled(&mut self) -> (u64, u64) {
        let history = self.history;
        let mut later_poll = None;
        let mut lost = 0;
        let mut unseen = 0;
        let mut first_lost = None;

        // Go through each log from its end, and remember the nearest poll of a later offset.
        for (&(key, offset), slot) in self.slots.iter().rev() {
            if let Some(poll) = slot.polled_by {
                later_poll = Some((key, poll));
            } else if let Some((polled_key, poll)) = later_poll
                && polled_key == key
                && self.is_missed(slot)
            {
                lost += 1;
                first_lost = Some((key, offset, slot.shown_by, poll));
            } else {
                unseen += 1;
            }
        }

        if let Some((key, offset, send, poll)) = first_lost {
            self.report("lost-write", &[send, poll], |logs| {
                let place = logs.place(key, offset);
                let [send, poll] = [send, poll].map(|at| history.cite(at));
                format!(
                    "no poll returned {place}, which {send} got, but {poll} returned a later one"
                )
            });
        }
        (lost, unseen)
    }

    /// Checks the order of each client's sends and polls.
    fn follow_clients(&mut self) {
        let all = &self.history.operations;
        let mut clients: Vec<Client> =
            self.history.clients.values.iter().map(|_| Client::default()).collect();

        for (index, operation) in all.iter().enumerate() {
            let client = &mut clients[operation.client as usize];
            let steps = std::mem::take(&mut self.steps[index]);

            if matches!(operation.verb, Verb::Assign | Verb::Subscribe) {
                client.choose_logs(operation, index, &mut self.names);
            }

            // Forget the polled offsets if the consumer's position may have moved. This can happen in an assignment,
            // in a failed operation other than a plain send, and at any time during a subscription.
            let is_plain_send = || operation.verb == Verb::Send && !steps.iter().any(Step::is_poll);
            let has_failed = !operation.is_ok() && !is_plain_send();
            if has_failed || client.is_subscribed || operation.verb == Verb::Assign {
                client.polled.clear();
            }

            for step in &steps {
                self.follow_step(client, step, index);
            }
        }

        for client in &clients {
            self.check_reread(client);
        }
    }

    /// Compares each offset of a step with the last one that its client has sent or polled in the same log.
    fn follow_step(&mut self, client: &mut Client, step: &Step, index: usize) {
        if *step == Step::Unstored {
            client.polled.clear();
        }
        let last_offsets = if step.is_poll() { &mut client.polled } else { &mut client.sent };
        for Record { key, offset, .. } in step.records() {
            if let Some(before) = last_offsets.insert(key, (offset, index)) {
                self.check_order(key, before, (offset, index), step.is_poll());
            }
        }

        // Note whether a final reading has reached the end, which an empty poll shows.
        if let (Step::Poll(records), Some(rereads)) = (step, &mut client.rereads) {
            let is_at_end = self.history.operations[index].is_ok() && records.is_empty();
            rereads.last_poll = is_at_end.then_some(index);
        }
    }

    /// Checks an offset against the previous one of the same client and log. Each comes with the index of its
    /// operation.
    fn check_order(
        &mut self,
        key: u32,
        (before, earlier): (i64, usize),
        (offset, index): (i64, usize),
        is_poll: bool,
    ) {
        let history = self.history;
        let describe_order = |logs: &Self| {
            let source = if earlier == index { "it".into() } else { history.cite(earlier) };
            let place = logs.place(key, offset);
            format!("{} has {place} after {source} had offset {before}", history.cite(index))
        };

        // Mark the name of an anomaly as internal if both offsets are in one operation.
        let prefix = if earlier == index { "int-" } else { "" };

        // Report an offset that does not rise.
        if offset <= before {
            let name = format!("{prefix}nonmonotonic-{}", if is_poll { "poll" } else { "send" });
            return self.report(&name, &[earlier, index], describe_order);
        }

        // Report a poll that skips an offset that is known to hold a message. A send may skip offsets.
        let mut between = self.slots.range((key, before + 1)..(key, offset));
        if is_poll && let Some((&(_, skipped), slot)) = between.next() {
            let shown_by = slot.shown_by;
            self.report(&format!("{prefix}poll-skip"), &[earlier, index, shown_by], |logs| {
                let order = describe_order(logs);
                let witness = history.cite(shown_by);
                format!("{order}, but {witness} shows offset {skipped} between them")
            });
        }
    }

    /// A client that reads the logs from their start at the end of the test must receive what was acknowledged before.
    fn check_reread(&mut self, client: &Client) {
        let history = self.history;
        let all = &self.history.operations;
        let Some(Rereading { assign, last_poll: Some(poll) }) = client.rereads else { return };
        let is_unseen = |((key, _), slot): &(&(u32, i64), &Slot)| {
            self.is_missed(slot)
                && client.keys.contains(key)
                && all[slot.shown_by].end < all[assign].call
        };
        if let Some((&(key, offset), &Slot { shown_by, .. })) = self.slots.iter().find(is_unseen) {
            self.report("unseen", &[shown_by, assign, poll], |logs| {
                let place = logs.place(key, offset);
                let [send, poll] = [shown_by, poll].map(|at| history.cite(at));
                format!("no poll returned {place}, which {send} got, although the final polls went on until {poll}")
            });
        }
    }
}

#[derive(Default)]
struct Client {
    /// For each key, its last offset and the operation that had it.
    sent: FxHashMap<u32, (i64, usize)>,
    polled: FxHashMap<u32, (i64, usize)>,
    keys: FxHashSet<u32>,
    is_subscribed: bool,
    rereads: Option<Rereading>,
}

impl Client {
    /// Starts the consumer afresh with an assignment or a subscription. A final one reads its logs again.
    fn choose_logs(&mut self, operation: &Operation, index: usize, names: &mut Numbering) {
        self.is_subscribed = operation.verb == Verb::Subscribe;
        let rereads = operation.is_ok() && operation.is_final;
        self.rereads = rereads.then_some(Rereading { assign: index, last_poll: None });
        self.keys = operation.value.items().iter().map(|key| steps::log(key, names)).collect();
    }
}

/// The final polls of a client.
#[derive(Clone, Copy)]
struct Rereading {
    assign: usize,
    /// Its last poll, if that was empty.
    last_poll: Option<usize>,
}

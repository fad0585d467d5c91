//! Sagas in the words of their papers, for counterexamples. `show.rs` has the short notation of scripts.

use super::message::{Message, Order, SagaId, Verdict};
use super::orchestrator::Stage;
use super::record::{Act, Entry, Lacks, Local, Record, SagaEnding, What};
use super::show::step_words;
use super::steps::{Sagas, Why};
use super::{Saga, Timer, number};
use sim_core::Phrases;
use sim_core::fact::Number;
use sim_core::trace::Variable;

/// A state shows this many sagas or steps, those with the highest ids.
const NEWEST: usize = 3;

pub(super) const fn phrases<S: Sagas>() -> Phrases<Saga<S>> {
    Phrases { message, timer, record, variables }
}

/// `saga 1.4`, as violations name it.
#[inline(never)]
pub(super) fn saga(id: SagaId) -> String {
    format!("saga {}", Number(number(id)))
}

/// `step 2 of saga 1.4`.
#[inline(never)]
pub(super) fn step(id: SagaId, step: u32) -> String {
    format!("step {step} of {}", saga(id))
}

fn message<S: Sagas>(message: &Message<S>) -> String {
    match message {
        Message::Command(order) | Message::Compensate(order) | Message::Inquiry(order) => {
            let Order { saga, step, key, .. } = *order;
            with_key(saga, step, key)
        }
        Message::Reply { saga, step, verdict } | Message::Compensated { saga, step, verdict } => {
            format!("{} {}", self::step(*saga, *step), self::verdict(*verdict))
        }
        Message::Event(event) => format!("{} {}", step(event.saga, event.step), what(event.what)),
        Message::Release { saga } | Message::Released { saga } | Message::Appended { saga, .. } => {
            self::saga(*saga)
        }

        Message::Append { epoch, saga, entry, .. } => {
            format!("epoch {epoch}, {}", self::entry(*saga, entry))
        }
        Message::Heartbeat { epoch }
        | Message::Acquire { epoch, .. }
        | Message::Acquired { epoch, .. }
        | Message::Fenced { epoch, .. } => format!("epoch {epoch}"),
        Message::Query { id, .. } | Message::Part { id, .. } => format!("for {id}"),
        Message::Ack { .. } => String::new(),
    }
}

/// A step, and the part of its idempotency key that is not the saga or the step, if it has one.
#[inline(never)]
pub(super) fn with_key(saga: SagaId, number: u32, key: u64) -> String {
    let key = if key == 0 { String::new() } else { format!(" with the idempotency key {key}") };
    step(saga, number) + &key
}

fn verdict(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Done => "is done",
        Verdict::Declined(why) => declined(why),
        Verdict::Undone => "is compensated",
        Verdict::TooLate => "can no longer be compensated",
        Verdict::NotNow => "has failed for now",
    }
}

fn what(what: What) -> &'static str {
    match what {
        What::Done => "is done",
        What::Failed(cause) => declined(cause.why),
        What::Undone(_) => "is compensated",
    }
}

fn declined(why: Why) -> &'static str {
    match why {
        Why::Refused => "is refused",
        Why::Busy => "is refused for a lock",
        Why::Late => "is cancelled before it runs",
    }
}

fn timer(timer: Timer) -> &'static str {
    match timer {
        Timer::Resend => "gets no reply in time",
        Timer::Relay | Timer::Free => "gets no acknowledgement in time",
        Timer::Watch => "checks its slow sagas",
        Timer::Takeover => "hears from no active orchestrator",
        Timer::Heartbeat | Timer::EndOfWork(_) => "",
    }
}

fn record<S: Sagas>(record: &Record<S>) -> String {
    match record {
        Record::Local(Local { saga, step, act, lacks, .. }) => {
            transaction(*saga, *step, *act, *lacks)
        }
        Record::Fence { saga, step, .. } => {
            format!("the idempotency record of {}", self::step(*saga, *step))
        }
        Record::Confirmed { saga } | Record::Freed { saga } => {
            format!("the release of the locks of {}", self::saga(*saga))
        }
        Record::Over { saga, .. } => format!("the outcome of {}", self::saga(*saga)),
        Record::Published { .. } => "an acknowledgement".to_owned(),
        Record::Dead { .. } => "a dead letter".to_owned(),
        Record::Logged { saga, entry } => format!("the record that {}", self::entry(*saga, entry)),
        Record::Epoch { epoch, holder, .. } => format!("the grant of epoch {epoch} to {holder}"),
        Record::Boot { .. } => "the record of its start".to_owned(),
    }
}

#[inline(never)]
fn transaction(saga: SagaId, number: u32, act: Act, lacks: Lacks) -> String {
    let does = match act {
        Act::Do => "transaction",
        Act::Decline(_) => "refusal",
        Act::Undo(_) | Act::Skip(_) => "compensation",
    };
    let lacks = match lacks {
        Lacks::Nothing => "",
        Lacks::Fence => " without its idempotency record",
        Lacks::Outbox => " without its event",
    };
    format!("the {does} of {}{lacks}", step(saga, number))
}

/// An entry of the orchestrator's log, as a statement.
pub(super) fn entry<S: Sagas>(id: SagaId, entry: &Entry<S>) -> String {
    let (number, state) = match entry {
        Entry::Started { .. } => (None, "has started"),
        Entry::Done { step } => (Some(*step), "is done"),
        Entry::Failed(cause) => (Some(cause.step), declined(cause.why)),
        Entry::Aborting { step } => (Some(*step), declined(Why::Late)),
        Entry::Undone { step } => (Some(*step), "is compensated"),
        Entry::Ended { .. } => (None, "has ended"),
        Entry::Freed => (None, "holds no locks"),
    };
    format!("{} {state}", number.map_or_else(|| saga(id), |number| step(id, number)))
}

fn variables<S: Sagas>(node: &Saga<S>) -> Vec<Variable> {
    let mut all = Vec::new();
    if let Some(orchestrator) = &node.orchestrator {
        for (id, progress) in orchestrator.sagas.iter().rev().take(NEWEST).rev() {
            all.push(stage(*id, progress.stage));
        }
    }

    // A step has several rows only if its attempts have different keys. The last one is shown.
    for ((id, number, _), row) in node.host.fence.iter().rev().take(NEWEST).rev() {
        let variable =
            Variable::persistent(&step(*id, *number), &step_words(*row, *number, &node.design).1);
        all.retain(|known| known.name != variable.name);
        all.push(variable);
    }

    let mut holders = Vec::from_iter(node.marks().take(NEWEST).map(saga));
    holders.dedup();
    if !holders.is_empty() {
        all.push(Variable::persistent(&"semantic locks", &holders.join(", ")));
    }
    if !node.outbox.rows.is_empty() {
        all.push(Variable::persistent(&"events in the outbox", &node.outbox.rows.len()));
    }
    all
}

#[inline(never)]
fn stage(id: SagaId, stage: Stage) -> Variable {
    let words = match stage {
        Stage::New => "starts".to_owned(),
        Stage::Doing(step) => format!("waits for step {step}"),
        Stage::Undoing(step) => format!("waits for the compensation of step {step}"),
        Stage::Over(SagaEnding::Completed) => "completed".to_owned(),
        Stage::Over(SagaEnding::Rejected(_)) => "rejected".to_owned(),
    };
    Variable::volatile(&saga(id), &words)
}

//! Records a run in the words of its protocol.

use super::{Topic, Trace, TraceCause};
use crate::context::Effect;
use crate::nodes::Nodes;
use crate::observe::{Cause, Step};
use crate::process::Process;
use crate::service::{Answer, ClientEffect, Ending, RequestId, Service};

/// Records the words for the step that the trace is about to get. `process` is none if its code has panicked.
#[inline(never)]
pub(super) fn add_step<P: Process>(
    trace: &mut Trace,
    nodes: &Nodes<P>,
    step: &Step<'_, P>,
    process: Option<&P>,
    cause: &TraceCause,
) {
    let Some(process) = process else { return };
    let index = trace.steps.len();
    let wants_states = trace.wants_states();
    let narration = &mut trace.details.narration;

    // At the end of a sync, no code of the node has run, so the actions are those of an earlier step.
    if !matches!(step.cause, Cause::Synced) {
        for action in nodes.actions.iter().flatten() {
            narration.actions.push((index, action.clone()));
        }
    }

    let Some(phrases) = &P::REPORTING.phrases else { return };
    if let (Cause::Timer(timer), TraceCause::Timer { text }) = (&step.cause, cause) {
        narration.add_phrase(Topic::Timer, text, &|| Some((phrases.timer)(*timer).to_owned()));
    }

    // Only counterexamples need the rest, and their traces have states.
    if !wants_states {
        return;
    }
    if step.machine == step.node.0 {
        narration.add_variables(step.node, index, (phrases.variables)(process));
    }

    // A Byzantine node may have changed a message on its way, so describe it at both ends.
    if let (Cause::Message { message, .. }, TraceCause::Message { text, .. }) = (&step.cause, cause)
    {
        narration.add_phrase(Topic::Message, text, &|| Some((phrases.message)(message)));
    }
    for effect in step.effects {
        let records = match effect {
            Effect::Send { message, .. } => {
                let words = || Some((phrases.message)(message));
                narration.add_phrase(Topic::Message, &format!("{message:?}"), &words);
                continue;
            }
            Effect::Reply { id, answer: Answer::Done(reply) } => {
                add_reply::<P::Service>(narration, *id, reply);
                continue;
            }
            Effect::Append { record, .. } => std::slice::from_ref(record),
            Effect::Rewrite { records, .. } => {
                let words = || Some("its rewritten log".to_owned());
                narration.add_phrase(Topic::Record, &super::whole_file(records.len()), &words);
                records
            }
            _ => continue,
        };
        for record in records {
            narration.add_phrase(Topic::Record, &format!("{record:?}"), &|| {
                Some((phrases.record)(record))
            });
        }
    }
}

/// Records the words for the requests that a client starts in a step, and for their results.
#[inline(never)]
pub(super) fn add_operations<S: Service>(trace: &mut Trace, effects: &[ClientEffect<S>]) {
    if !trace.wants_states() {
        return;
    }

    let narration = &mut trace.details.narration;
    for effect in effects {
        match effect {
            ClientEffect::Invoke { id, op } => {
                let text = format!("{id} {}", S::show_op(op));
                narration.add_phrase(Topic::Request, &text, &|| S::describe_op(op));
            }
            ClientEffect::Return { id, ending: Ending::Ok(reply) } => {
                add_reply::<S>(narration, *id, reply);
            }
            _ => {}
        }
    }
}

fn add_reply<S: Service>(narration: &mut super::Narration, id: RequestId, reply: &S::Reply) {
    let text = format!("{id} {}", S::show_reply(reply));
    narration.add_phrase(Topic::Response, &text, &|| S::describe_reply(reply));
}

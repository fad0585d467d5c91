//! `progress`: what each recipe owes after all faults have healed. The checks of queues, configurations, registries and
//! groups add what these recipes owe.

use super::{Call, CallResult, Note, Observation, Run};
use crate::recipes::load::Recipe;
use sim_core::{Fact, NodeId};

/// Counts the turns, the attempts and the completed work of a client.
pub(crate) fn observe(client: NodeId, seen: Observation<'_>, run: &mut Run) {
    let (ends_turn, completes) = match (run.load.recipe, seen) {
        (Recipe::Election, Observation::Outside(_)) => (true, false),
        (_, Observation::Outside(accepted)) => (true, accepted),
        (_, Observation::Task(..)) => (false, true),
        (_, Observation::Note(Note::Releases)) => (true, run.session(client).is_some()),
        (_, Observation::Note(Note::Admits(..) | Note::Departs(_))) => (true, true),
        (_, Observation::Note(Note::Called(_))) => (true, false),
        (_, Observation::Note(Note::Throttles)) => {
            run.progress.attempt(client);
            (true, false)
        }
        (Recipe::Orders, Observation::Claim(Fact::Leaves { .. })) => (true, false),
        (Recipe::Orders | Recipe::Election | Recipe::Queue, Observation::Watch(_))
        | (Recipe::RateLimit, Observation::Result(_, _, CallResult::Conflict))
        | (Recipe::Orders, Observation::Call(Call::Edit(..))) => {
            return run.progress.attempt(client);
        }
        _ => return,
    };

    if ends_turn {
        run.progress.end_turn(client);
    }
    if completes {
        run.progress.complete(client);
    }
}

pub(crate) fn missing(Run { load, progress, .. }: &Run) -> Option<String> {
    match load.recipe {
        Recipe::Lock | Recipe::SharedLock | Recipe::ReentrantLock => {
            progress.each("complete a turn under the lock")
        }
        Recipe::Semaphore => progress.each("complete a turn with a permit"),
        Recipe::RateLimit => progress.any("get a permit"),
        Recipe::Orders => progress.any("process an order"),
        // A leader keeps the lock after its last task.
        Recipe::Election
            if progress.all().all(|client| progress.owes(client) || !progress.runs(client)) =>
        {
            progress.any("lead and execute a task")
        }
        // A round needs all members.
        Recipe::Barrier if progress.all().all(|client| progress.owes(client)) => {
            progress.each("complete a round")
        }
        _ => None,
    }
}

/// Whether a client stays paused without which the recipe cannot continue.
pub(crate) fn is_stopped(run: &Run) -> bool {
    let mut all = run.progress.all();
    let is_paused = |client| !run.progress.runs(client);
    match run.load.recipe {
        Recipe::Barrier => all.any(is_paused),
        Recipe::Config => all.take(2).any(is_paused),
        Recipe::Queue => all.step_by(2).all(is_paused),
        Recipe::Registry => is_paused(super::registry::chooser_and_caller(run)[0]),
        _ => false,
    }
}

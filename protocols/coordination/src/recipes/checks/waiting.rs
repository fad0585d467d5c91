//! Shows the lock of the recipes to the checks of a queue.

use super::{Call, CallResult, Check, Note, Observation, QueueCheck, Report};
use crate::recipes::programs::mutex::{FOLDER, session};
use sim_core::{Fact, NodeId};

impl Check for QueueCheck {
    fn see(&mut self, client: NodeId, seen: Observation<'_>, report: &mut Report) {
        match seen {
            Observation::Claim(&Fact::Enters { token, .. }) => self.enter(client, token, report),
            Observation::Note(Note::Wakes(key)) => self.wake(client, key, report),
            Observation::Result(Call::List(_, folder), _, CallResult::Found(_, queue))
                if folder == FOLDER =>
            {
                let places = queue.iter().filter_map(|one| Some((session(&one.key)?, &one.key)));
                self.list(places, report);
            }
            _ => {}
        }
    }
}

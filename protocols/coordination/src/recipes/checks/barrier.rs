//! `all-together`: no member passes a barrier too early.

use super::{Check, Note, Observation, Report, Run};
use crate::properties::ALL_TOGETHER;
use sim_core::{NodeId, VecMap, VecSet};

#[derive(Default)]
pub(crate) struct Barrier {
    /// By member: the last round in which it has arrived.
    arrived: VecMap<NodeId, u64>,
    /// By member: the round in which it has neither finished nor lost its session.
    busy: VecMap<NodeId, u64>,
    /// The members that have started their work in their current session.
    working: VecSet<NodeId>,
    /// The last round that a member has left.
    completed: u64,
}

impl Check for Barrier {
    /// Follows the members through their rounds, and judges when each starts and leaves.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        let Observation::Note(note) = seen else { return };
        let round = self.arrived.get(&client).copied().unwrap_or(0);

        match *note {
            Note::Arrives(_) => {
                let round = round + 1;
                self.arrived.insert(client, round);
                self.busy.insert(client, round);
            }

            // A member may start only when all members have arrived.
            Note::Starts(..) => {
                self.working.insert(client);
                let is_missing = |member: &NodeId| self.arrived.get(member) < Some(&round);
                let missing = (0..run.workers).map(NodeId::client).find(is_missing);
                let why =
                    |member| format!("{client} started round {round} before {member} had arrived");
                report.judge(ALL_TOGETHER, missing.map(why));
            }

            // A member that has finished or lost its session no longer keeps the others from leaving.
            Note::Finishes(_) | Note::LosesSession => {
                self.busy.remove(&client);
                let had_started = self.working.remove(&client);
                if !had_started && *note != Note::LosesSession {
                    let why = format!(
                        "{client} finished round {round} without having started it in this session"
                    );
                    report.judge(ALL_TOGETHER, Some(why));
                }
            }

            // A member may leave only when no member is busy in this round or an earlier one.
            Note::Departs(_) => {
                let busy = self.busy.iter().find(|(_, busy_in)| **busy_in <= round);
                let why = |(member, _)| {
                    format!("{client} left round {round} before {member} had finished")
                };
                report.judge(ALL_TOGETHER, busy.map(why));

                report.complete(true);
                if round > self.completed {
                    self.completed = round;
                    report.highlight("rounds", client, round, |client, round| {
                        format!("{client} is the first to leave round {round}")
                    });
                }
            }
            _ => {}
        }
    }
}

//! The rules by which an entry of a list may change.

use super::{Change, Lists, Member, ROUNDING, min_suspicion, rank, size};
use crate::checking::evidence_of;
use crate::properties::{OWN_INCARNATION, TIME_TO_REFUTE, UPDATE_ORDER};
use crate::swim::Swim;
use crate::swim::joining::Phase;
use crate::swim::message::{Belief, Status, Update};
use sim_core::{Cause, Evidence, Invariant, NodeId, Nodes, Span, Step, Time, VecMap, Violation};
use std::collections::BTreeMap;

/// Checks `update-order`, `own-incarnation` and `time-to-refute`.
#[derive(Default)]
pub struct Updates {
    lists: Lists,
    /// The highest incarnation number that each member has given itself, also before restarts.
    issued: VecMap<NodeId, u32>,
    /// By observer and member: the time of the entry's last change, on the observer's clock, and the size of the group.
    since: BTreeMap<(NodeId, NodeId), (Time, usize)>,
    changes: u64,
    raised: u64,
    verdicts: u64,
}

impl Updates {
    /// Judges a change of an entry in a member's list. `received` are the updates on the message of this step.
    fn check_change(
        &mut self,
        swim: &Swim,
        change: &Change,
        received: &[Update],
        now: Time,
        members: usize,
    ) -> Result<(), Violation> {
        let node = swim.id;
        let Change { member, old, new } = change;

        // Remember the time of this change and the size of the group, and look up those of the previous change.
        let previous = self.since.insert((node, *member), (now, members));
        let (since, members_then) = previous.unwrap_or((now, members));

        // Remember the highest incarnation that the member has given itself. With joins and leaves, the first is 1.
        let issued = self.issued.entry(*member).or_insert(swim.agenda.is_some().into());
        if *member == node {
            *issued = new.incarnation.max(*issued);
        }

        // An entry only moves forward, and only its own member can raise its incarnation.
        self.changes += 1;
        self.raised += u64::from(new.incarnation > old.incarnation);
        UPDATE_ORDER.require(rank(*new) > rank(*old), || {
            format!("{node} changed {member} from {old:?} back to {new:?}")
        })?;
        OWN_INCARNATION.require(new.incarnation <= *issued, || {
            format!(
                "{node} lists {member} as {new:?}, but {member} has only reached incarnation {issued}"
            )
        })?;

        // A member that declares another one dead by itself must have suspected it for long enough.
        let is_received =
            received.iter().any(|update| update.member == *member && update.belief == *new);
        if new.status != Status::Dead || is_received {
            return Ok(());
        }
        self.verdicts += 1;
        let was_suspect = *old == Belief { status: Status::Suspect, ..*new };
        let waited = if was_suspect { now.since(since) } else { Span::ZERO };
        let min = min_suspicion(&swim.config, members_then);
        TIME_TO_REFUTE.require(waited + ROUNDING >= min, || {
            let waited = waited.short();
            let min = min.short();
            format!(
                "{node} declared {member} dead after a suspicion of {waited}, but the minimum is {min}"
            )
        })
    }
}

impl<P: Member> Invariant<P> for Updates {
    const PROPERTIES: &'static [&'static str] =
        &[UPDATE_ORDER.name, OWN_INCARNATION.name, TIME_TO_REFUTE.name];

    /// Judges the entries that a step has changed, and the updates that it should have applied.
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        let Some(swim) = nodes.process(step.machine).map(P::swim) else { return Ok(()) };
        let received: &[Update] = match step.cause {
            Cause::Message { message, .. } if swim.phase != Phase::Outside => {
                P::swim_message(message).map_or(&[], |message| &message.updates)
            }
            _ => &[],
        };
        let node = step.node;
        let now = nodes.clock(step.machine, step.at);
        let mut result = Ok(());

        // Judge each change. Nodes that became known in this step do not count for the size of the group, because a
        // suspicion may have started before them.
        let changes = self.lists.changes(swim, step);
        let is_new = |change: &&Change| {
            change.old.status == Status::Left && change.new.status != Status::Left
        };
        let newcomers = changes.iter().filter(is_new).count();
        for change in &changes {
            let members = size(swim).saturating_sub(newcomers);
            result = result.and(self.check_change(swim, change, received, now, members));
        }

        // No update about another member may be newer than the list afterwards.
        for Update { member, belief, .. } in received {
            if *member == node {
                continue;
            }
            let listed = swim.list[member];
            result = result.and(UPDATE_ORDER.require(rank(listed) >= rank(*belief), || {
                format!("{node} received {belief:?} about {member}, but lists it as {listed:?}")
            }));
        }
        result
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let rows = [
            (UPDATE_ORDER, self.changes, "changes of member lists"),
            (OWN_INCARNATION, self.raised, "raised incarnation numbers"),
            (TIME_TO_REFUTE, self.verdicts, "members declared dead"),
        ];
        evidence_of(property, &rows)
    }
}

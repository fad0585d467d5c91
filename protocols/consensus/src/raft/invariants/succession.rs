//! Changes of leadership: who may stand for election, and how long a transfer may take.

use super::super::message::Timer;
use super::super::{Raft, Role};
use super::{PerMachine, premises};
use crate::raft::promises::{BOUNDED_WAIT, CONFIGURATION_SAFETY};
use sim_core::{Cause, Effect, Invariant, NodeId, Nodes, Service, Step, Violation, because};

/// A server stands for election if and only if the cluster may need it. This includes a server whose removal is in
/// its log but not committed yet (thesis, section 4.2.2).
///
/// A leader accepts no writes during a leadership transfer, so it must limit the time for it. After about one
/// election timeout without success, it gives the transfer up and takes writes again (thesis, section 3.10).
#[derive(Clone, Debug, Default)]
pub struct Succession {
    /// For each server, the target of its leadership transfer.
    successors: PerMachine<Option<NodeId>>,
}

impl<S: Service> Invariant<Raft<S>> for Succession {
    const PROPERTIES: &'static [&'static str] = &[CONFIGURATION_SAFETY.name, BOUNDED_WAIT.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let Some(raft) = nodes.process(step.machine) else { return Ok(()) };

        // A transfer must get its time limit in the step that starts it.
        let successor = raft.successor();
        let before = std::mem::replace(self.successors.of(nodes, step.machine), successor);
        if let (None, Some(successor)) = (before, successor)
            && !has_limit(raft, step)
        {
            let why = format!(
                "{} refuses writes until {successor} leads, and has set no time limit for this",
                step.node
            );
            return Err(BOUNDED_WAIT.violation(why));
        }

        let wrong = match step.cause {
            Cause::Timer(Timer::Election) => wrong_candidacy(raft, step.node),
            _ => None,
        };
        wrong.map_or(Ok(()), |why| Err(CONFIGURATION_SAFETY.violation(why)))
    }
}

/// Whether a leader that starts a transfer has set a time limit.
fn has_limit<S: Service>(raft: &Raft<S>, step: &Step<'_, Raft<S>>) -> bool {
    let limit = raft.config().election_timeout.to;
    step.effects.iter().any(|effect| match effect {
        Effect::SetTimer { timer, after } => *timer == Timer::TransferLate && *after <= limit,
        _ => false,
    })
}

/// Why a server acted wrongly after its election timeout.
#[cold]
fn wrong_candidacy<S: Service>(raft: &Raft<S>, me: NodeId) -> Option<String> {
    let mut possible = raft.members().since(raft.commit_index());
    let is_needed = possible.any(|(_, members)| members.everybody().contains(me));
    if is_needed == (raft.role() != Role::Follower) {
        return None;
    }
    let (index, members) = raft.members().newest();
    let committed = raft.commit_index();
    because(move |past| {
        premises::entry::<S>(past, me, index, &format!(", with the voters {members}"));
        let reaction = if is_needed { "does not stand" } else { "stands" };
        past.now(format!("{reaction} for election, with the commit index {committed}"));
    });
    Some(match is_needed {
        true => format!(
            "{me} did not stand for election, although it does not know that its removal is committed; the voters \
             are {members}"
        ),
        false => format!("{me} stood for election after its removal; the voters are {members}"),
    })
}

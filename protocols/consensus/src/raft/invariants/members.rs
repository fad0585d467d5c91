//! Configurations: no two quorums can decide without each other, and configurations follow the log.

use super::super::config::Changes;
use super::super::log::{Index, Payload};
use super::super::members::Membership;
use super::super::message::Message;
use super::super::{Raft, Role};
use super::{PerMachine, premises};
use crate::quorums::Quorum;
use crate::raft::promises::CONFIGURATION_SAFETY;
use sim_core::context::Kinds;
use sim_core::{Fact, Invariant, NodeSet, Nodes, Service, Step, Violation, because};

/// Any two quorums that could decide have a server in common, even if they belong to different configurations. In
/// addition:
///
/// - a leader appends no configuration while the previous one is uncommitted,
/// - a leader changes a single server only after it has committed an entry of its own term (Ongaro, raft-dev, July
///   2015),
/// - each server uses the configurations of its log.
///
/// A server could decide if a quorum of its active configuration would vote for it, judged by the current logs. A
/// server with a long outdated configuration could not.
#[derive(Clone, Debug, Default)]
pub struct ConfigurationSafety(PerMachine<Option<(Index, Membership)>>);

/// A server that could decide: its configuration, and the live servers that would vote for it.
struct Could {
    members: Membership,
    voters: NodeSet,
    quorum: Quorum,
}

impl Could {
    fn decide<S: Service>(raft: &Raft<S>, nodes: &Nodes<Raft<S>>) -> Option<Could> {
        let position = |raft: &Raft<S>| (raft.log().last_term(), raft.log().last_index());
        let willing = nodes.live().filter(|(_, voter)| position(voter) <= position(raft));
        let voters = willing.map(|(machine, _)| nodes.identity(machine)).collect();
        let members = raft.membership();
        let quorum = raft.config().quorums().election();
        members.has_quorum(quorum, voters).then_some(Could { members, voters, quorum })
    }

    /// Whether a quorum of one can decide without any server of a quorum of the other.
    fn apart_from(&self, other: &Could) -> bool {
        let mut pairs = self
            .members
            .groups()
            .flat_map(|ours| other.members.groups().map(move |theirs| (ours, theirs)));
        pairs.all(|(ours, theirs)| {
            let us = ours.and(self.voters);
            let them = theirs.and(other.voters);
            let more_of_us = self.quorum.size(ours.len()).saturating_sub(us.without(them).len());
            let more_of_them =
                self.quorum.size(theirs.len()).saturating_sub(them.without(us).len());
            more_of_us + more_of_them <= us.and(them).len()
        })
    }
}

impl ConfigurationSafety {
    /// Why the newest configuration differs from the log. The last configuration entry of the log must be the active
    /// one (section 6). Configurations that a snapshot covers cannot be compared.
    fn unlogged<S: Service>(raft: &Raft<S>) -> Option<String> {
        let (index, members) = raft.members().newest();
        let entry = raft.log().get(index).map(|entry| &entry.payload);
        let is_logged = match entry {
            Some(Payload::Members(change)) => change.members == members,
            Some(_) => false,
            None => index <= raft.log().base(),
        };
        (!is_logged).then(|| {
            because(move |past| {
                premises::entry::<S>(past, past.node(), index, "");
                past.now(format!("uses the voters {members}, which that entry does not have"));
            });
            format!("uses the voters {members} of entry {index}, but its log has other ones")
        })
    }

    /// Why a leader appended its newest configuration too early.
    #[cold]
    fn too_early<S: Service>(
        raft: &Raft<S>,
        before: Option<(Index, Membership)>,
    ) -> Option<String> {
        let (index, members) = raft.members().newest();
        let is_own = raft.log().term_at(index) == Some(raft.term());
        if raft.role() != Role::Leader || !is_own || before.is_none_or(|(old, _)| index <= old) {
            return None;
        }

        // Only one configuration may be uncommitted at a time.
        let committed = raft.commit_index();
        let open = raft.members().before_newest().map(|(open, _)| open);
        if let Some(open) = open.filter(|open| *open > committed) {
            because(move |past| {
                premises::entry::<S>(past, past.node(), open, ", which changes the voters");
                past.now(format!("appends the next change, with the commit index {committed}"));
            });
            return Some(format!(
                "appended the voters {members} as entry {index}, but the change in entry {open} was not committed yet"
            ));
        }

        // A single-server change also needs a committed entry of the leader's term.
        let may_change = raft.config().changes == Changes::Joint
            || raft.log().term_at(committed).is_none_or(|term| term == raft.term());
        (!may_change).then(|| {
            let term = raft.term();
            because(move |past| {
                premises::election(past, term);
                past.now("changes the voters before it has committed an entry of that term");
            });
            format!(
                "appended the voters {members} as entry {index}, but had not committed an entry of its term {} yet",
                raft.term()
            )
        })
    }
}

impl<S: Service> Invariant<Raft<S>> for ConfigurationSafety {
    const PROPERTIES: &'static [&'static str] = &[CONFIGURATION_SAFETY.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::WRITES.and(Kinds::CLAIMS));

    /// Checks the configuration of the server that took the step, alone and against those of the others.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        let Some(raft) = nodes.process(step.machine) else { return Ok(()) };
        let known = self.0.of(nodes, step.machine);
        let newest = raft.members().newest();
        let before = known.replace(newest);
        let violation = |why: String| {
            let why = format!("{} {why}", step.node);
            Err(CONFIGURATION_SAFETY.violation(why))
        };

        // The server must use the newest configuration of its log.
        if let Some(why) = Self::unlogged(raft) {
            return violation(why);
        }

        // Skip the other rules unless the server has a new configuration or was just elected. The initial
        // configuration has the index 0, and is not new.
        let (index, _) = newest;
        let is_new = match before {
            Some(before) => before != newest,
            None => index != 0,
        };
        if !is_new && !step.facts().any(|fact| matches!(fact, Fact::Leads { .. })) {
            return Ok(());
        }

        // A leader must wait for earlier commits before it appends a configuration.
        if let Some(why) = Self::too_early(raft, before) {
            return violation(why);
        }

        // No other server may be able to decide with a quorum that is disjoint from this server's.
        let Some(own_quorum) = Could::decide(raft, nodes) else { return Ok(()) };
        let others = nodes.live().filter(|(machine, _)| *machine != step.machine);
        for (machine, rival) in others {
            if let Some(rival_quorum) = Could::decide(rival, nodes)
                && own_quorum.apart_from(&rival_quorum)
            {
                let (other, (other_index, _)) = (nodes.identity(machine), rival.members().newest());
                let (ours, theirs) = (own_quorum.members, rival_quorum.members);
                because(move |past| {
                    let snapshots = past.received(|message: &Message<S>| {
                        matches!(message, Message::InstallSnapshot { .. })
                    });
                    snapshots.by(other).last("gets a snapshot");
                    premises::entry::<S>(
                        past,
                        other,
                        other_index,
                        &format!(", with the voters {theirs}"),
                    );
                    premises::entry::<S>(
                        past,
                        past.node(),
                        index,
                        &format!(", with the voters {ours}"),
                    );
                    past.now(format!("could decide without any server that {other} needs"));
                });
                return violation(format!(
                    "could decide with the voters {}, and {} with the voters {}, without a common server",
                    own_quorum.members,
                    nodes.identity(machine),
                    rival_quorum.members
                ));
            }
        }
        Ok(())
    }
}

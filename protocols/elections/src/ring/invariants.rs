//! Checks that nodes agree on a leader and that no message circulates forever.

use super::{Algorithm, Message, Ring, Says, Standing, Timer, Token};
use crate::ring::protocol::{
    BOUNDED_HOPS, BOUNDED_WAIT, LATER_ELECTION_STANDS, LIST_ONCE, OWN_NAME_ONCE, SMALLER_SWALLOWED,
};
use checkers::safety::{Elects, HighestLeads, LeadersAgree, NoLowerLeader};
use sim_core::context::Kinds;
use sim_core::premises::Steps;
use sim_core::{
    Cause, Effect, Fact, Invariant, Machine, NodeId, Nodes, Past, Span, Step, VecMap, VecSet,
    Violation, because,
};

/// All checks of ring elections.
pub(crate) type Invariants = (
    LeadersAgree,
    HighestLeads,
    NoLowerLeader,
    BoundedHops,
    ListOnce,
    SmallerSwallowed,
    OwnNameOnce,
    LaterElectionStands,
    BoundedWait,
);

impl Elects for Ring {
    fn leader(&self) -> Option<NodeId> {
        self.leads_or_follows()
    }

    fn noticing(&self) -> Span {
        self.config.patience(self.nodes) + self.config.heartbeat * 2
    }

    fn settling(&self) -> Span {
        self.config().settling(self.nodes())
    }
}

/// The ring messages that the node sends in this step.
fn passed<'a>(step: &'a Step<'_, Ring>) -> impl Iterator<Item = &'a Token> {
    let effects = if step.kinds.any_of(Kinds::SENDS) { step.effects } else { &[] };
    effects.iter().filter_map(|effect| match effect {
        Effect::Send { message: Message::Pass { token, .. }, .. } => Some(token),
        _ => None,
    })
}

/// The earlier steps in which nodes have sent such a ring message.
fn passes<'a>(past: &'a Past, is: &dyn Fn(&Token) -> bool) -> Steps<'a> {
    past.sent(|message: &Message| matches!(message, Message::Pass { token, .. } if is(token)))
        .earlier()
}

/// Cites where the ring message has come from that the node of the violating step passes on. `how` says what is wrong.
#[cold]
fn cite_token(token: &Token, how: &'static str) {
    let Token { epoch, hops, .. } = *token;
    let (says, words) = (token.says.clone(), super::words::passed(&token.says));
    because(move |past| {
        if let Says::Up(list) | Says::Leads { list, .. } = &says {
            let is_start = |other: &Token| match &other.says {
                Says::Up(start) => start.len() == 1 && start.first() == list.first(),
                _ => false,
            };
            passes(past, &is_start).last("starts a list");
        } else {
            let is_same = |other: &Token| other.epoch == epoch && other.says == says;
            passes(past, &is_same).first(format!("sends {words} around the ring"));
        }
        past.now(format!("passes on {words} as hop {hops}, {how}"));
    });
}

/// No message goes around the ring more than twice.
#[derive(Clone, Debug, Default)]
pub struct BoundedHops;

impl Invariant<Ring> for BoundedHops {
    const PROPERTIES: &'static [&'static str] = &[BOUNDED_HOPS.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::SENDS);

    fn check(&mut self, nodes: &Nodes<Ring>, step: &Step<'_, Ring>) -> Result<(), Violation> {
        let bound = 2 * nodes.len() as u32;
        match passed(step).find(|token| token.hops > bound) {
            Some(token) => {
                cite_token(token, "more than twice the size of the ring");
                let why = format!(
                    "{} forwarded {} after {bound} hops",
                    step.node,
                    super::words::passed(&token.says)
                );
                Err(BOUNDED_HOPS.violation(why))
            }
            None => Ok(()),
        }
    }
}

/// A list contains each node once, in ring order from its first node.
#[derive(Clone, Debug, Default)]
pub struct ListOnce;

impl Invariant<Ring> for ListOnce {
    const PROPERTIES: &'static [&'static str] = &[LIST_ONCE.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::SENDS);

    fn check(&mut self, nodes: &Nodes<Ring>, step: &Step<'_, Ring>) -> Result<(), Violation> {
        let Some(ring) = nodes.process(step.machine) else { return Ok(()) };
        for token in passed(step) {
            let (Says::Up(list) | Says::Leads { list, .. }) = &token.says else { continue };
            let Some(first) = list.first() else { continue };

            let order = ring.config().successors(*first, nodes.len() as u32);
            let index = |node: &NodeId| order.iter().position(|other| other == node);
            // The first node comes last in its own list of successors, so it is checked separately.
            let indices: Vec<Option<usize>> = list[1..].iter().map(index).collect();
            let in_order = indices.windows(2).all(|pair| pair[0] < pair[1]);

            if !in_order || list[1..].contains(first) {
                cite_token(token, "with a list that repeats a node or is out of order");
                let why = format!(
                    "{} forwarded the list {list:?}, which repeats a node or is not in ring order",
                    step.node
                );
                return Err(LIST_ONCE.violation(why));
            }
        }
        Ok(())
    }
}

/// A node does not forward a name that is lower than its own.
#[derive(Clone, Debug, Default)]
pub struct SmallerSwallowed;

impl Invariant<Ring> for SmallerSwallowed {
    const PROPERTIES: &'static [&'static str] = &[SMALLER_SWALLOWED.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::SENDS);

    fn check(&mut self, _: &Nodes<Ring>, step: &Step<'_, Ring>) -> Result<(), Violation> {
        let is_lower = |token: &&Token| matches!(token.says, Says::Name(name) if name < step.node);
        match passed(step).find(is_lower) {
            Some(token) => {
                cite_token(token, "although it is higher");
                let why = format!(
                    "{} forwarded {}, which is lower than itself",
                    step.node,
                    super::words::passed(&token.says)
                );
                Err(SMALLER_SWALLOWED.violation(why))
            }
            None => Ok(()),
        }
    }
}

/// A node that takes part in an election does not send its name again when a lower name arrives.
#[derive(Clone, Debug, Default)]
pub struct OwnNameOnce {
    /// Nodes that took part in an election after their last step.
    taking_part: VecSet<Machine>,
}

impl Invariant<Ring> for OwnNameOnce {
    const PROPERTIES: &'static [&'static str] = &[OWN_NAME_ONCE.name];

    fn check(&mut self, nodes: &Nodes<Ring>, step: &Step<'_, Ring>) -> Result<(), Violation> {
        let Some(ring) = nodes.process(step.machine) else { return Ok(()) };
        if ring.config().algorithm == Algorithm::List {
            return Ok(());
        }

        // Update the set, and learn whether the node took part before this step.
        if let Cause::Boot = step.cause {
            self.taking_part.remove(&step.machine);
        }
        let took_part = match ring.standing() {
            Standing::TakesPart => !self.taking_part.insert(step.machine),
            _ => self.taking_part.remove(&step.machine),
        };

        // Only a timeout may make such a node send its name again.
        let is_own = |token: &Token| token.says == Says::Name(step.node);
        if took_part && matches!(step.cause, Cause::Message { .. }) && passed(step).any(is_own) {
            because(|past| {
                let me = past.node();
                passes(past, &|token| token.says == Says::Name(me))
                    .by(me)
                    .last("sends its own name");
                past.now("sends its name again, while it still takes part");
            });
            let why = format!("{} sent its own name a second time in the same election", step.node);
            return Err(OWN_NAME_ONCE.violation(why));
        }
        Ok(())
    }
}

/// A node never returns to the leader of an earlier election.
#[derive(Clone, Debug, Default)]
pub struct LaterElectionStands {
    /// The election in which each node's leader was elected.
    newest: VecMap<Machine, u64>,
}

impl Invariant<Ring> for LaterElectionStands {
    const PROPERTIES: &'static [&'static str] = &[LATER_ELECTION_STANDS.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    fn check(&mut self, _: &Nodes<Ring>, step: &Step<'_, Ring>) -> Result<(), Violation> {
        if let Cause::Boot = step.cause {
            self.newest.remove(&step.machine);
        }
        for fact in step.facts() {
            let (Fact::Leads { epoch } | Fact::Follows { epoch }) = *fact else { continue };
            let newest = self.newest.entry(step.machine).or_default();
            if epoch < *newest {
                let newest = *newest;
                because(move |past| {
                    let is_newest = |fact: &Fact| match *fact {
                        Fact::Leads { epoch } | Fact::Follows { epoch } => epoch == newest,
                        _ => false,
                    };
                    past.claimed(is_newest)
                        .by(past.node())
                        .first(format!("takes the leader of election {newest}"));
                    past.now(format!("takes the leader of the earlier election {epoch}"));
                });
                let why = format!(
                    "{} went back from the leader of election {newest} to the leader of election \
                     {epoch}",
                    step.node
                );
                return Err(LATER_ELECTION_STANDS.violation(why));
            }
            *newest = epoch;
        }
        Ok(())
    }
}

/// A node never waits without a time limit. This holds for the end of an election and for the first message
/// of a new leader, because the other node may have died.
#[derive(Clone, Debug, Default)]
pub struct BoundedWait;

impl Invariant<Ring> for BoundedWait {
    const PROPERTIES: &'static [&'static str] = &[BOUNDED_WAIT.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    fn check(&mut self, _: &Nodes<Ring>, step: &Step<'_, Ring>) -> Result<(), Violation> {
        // The last role that the node claims in this step decides what it waits for. A leader waits for nothing.
        let awaits = |fact: &Fact| match fact {
            Fact::Campaigns { .. } => Some(Some((Timer::Election, "the end of an election"))),
            Fact::Follows { .. } => Some(Some((Timer::Silence, "the leader's first message"))),
            Fact::Leads { .. } => Some(None),
            _ => None,
        };
        let Some(Some((limit, awaited))) = step.facts().filter_map(awaits).last() else {
            return Ok(());
        };

        let limits = |effect: &Effect<Ring>| matches!(effect, Effect::SetTimer { timer, .. } if *timer == limit);
        BOUNDED_WAIT.require(step.effects.iter().any(limits), || {
            format!("{} waits for {awaited} without a time limit", step.node)
        })
    }
}

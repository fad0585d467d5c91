//! Checks that loyal generals satisfy IC1 and IC2, send exactly the prescribed messages, and obey the
//! prescribed order.

use super::oral::{Path, paths};
use super::{Algorithm, General, Message, Order};
use crate::generals::protocol::{IC1, IC2, PRESCRIBED_CHOICE, PRESCRIBED_PATHS};
use checkers::safety::Agreement;
use sim_core::context::{Kinds, Target};
use sim_core::drive::replay::stable_hash;
use sim_core::{
    Cause, CompactSort, Effect, Fact, Invariant, NodeId, Nodes, Step, VecMap, Violation,
};

/// All checks of the generals.
pub(crate) type Invariants = (Consistency, Obedience, Prescription, Choice);

/// IC1: two loyal lieutenants never obey different orders in one battle.
#[derive(Clone, Debug, Default)]
pub struct Consistency(Agreement);

impl Invariant<General> for Consistency {
    const PROPERTIES: &'static [&'static str] = &[IC1.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    fn check(&mut self, nodes: &Nodes<General>, step: &Step<'_, General>) -> Result<(), Violation> {
        let Some(general) = nodes.process(step.machine) else { return Ok(()) };
        if general.commander() == step.node {
            return Ok(());
        }
        self.0.observe(step).map_err(|why| IC1.violation(why))
    }
}

/// IC2: no loyal lieutenant obeys another order than the one that a loyal commander gave.
#[derive(Clone, Debug, Default)]
pub struct Obedience {
    /// The hash of the order that a loyal commander gave, by battle.
    ordered: VecMap<u64, u64>,
}

/// Maximum number of battles that the check remembers.
const BATTLES: usize = 16;

impl Invariant<General> for Obedience {
    const PROPERTIES: &'static [&'static str] = &[IC2.name];

    fn check(&mut self, nodes: &Nodes<General>, step: &Step<'_, General>) -> Result<(), Violation> {
        let Some(general) = nodes.process(step.machine) else { return Ok(()) };

        // Remember the commander's order for the latest battles.
        if let Some((battle, order)) = general.ordered() {
            self.ordered.entry(battle).or_insert_with(|| stable_hash(&order));
            if self.ordered.len() > BATTLES {
                self.ordered.pop_first();
            }
        }

        // A lieutenant that decides in such a battle must decide for that order.
        for fact in step.facts() {
            if let Fact::Decides { slot, value, .. } = fact
                && self.ordered.get(slot).is_some_and(|ordered| ordered != value)
            {
                let why = format!(
                    "{} disobeys the order that the loyal commander {} gave in battle {slot}",
                    step.node,
                    general.commander()
                );
                return Err(IC2.violation(why));
            }
        }
        Ok(())
    }
}

/// Loyal generals send exactly the messages that the algorithm prescribes, each in its round.
///
/// In round 1, the commander sends his order to all others. There are m + 1 rounds. In round r + 1, a
/// lieutenant forwards what he received in round r:
///
/// - With oral messages: the order that arrived by each path of length r that starts at the commander and
///   does not contain the lieutenant, or "retreat" if none arrived. He sends it to every general that is not
///   on the path.
/// - With signed messages: every order that was new to him in round r. He sends it to every general that has
///   not signed it.
#[derive(Clone, Debug, Default)]
pub struct Prescription;

/// A sent message: the receiver, the order, and the generals that it passed, with the sender last.
type Sent = (NodeId, Order, Vec<NodeId>);

impl Prescription {
    /// Returns the messages that a general must send in this round. `everybody` is the number of generals.
    fn prescribed(general: &General, me: NodeId, everybody: u32) -> Vec<Sent> {
        let (_, round) = general.moment();
        let config = general.config();
        let commander = general.commander();
        let last_round = config.traitors + 1;
        let relay = |order, path: &[NodeId]| Self::relay(order, path, me, everybody);

        // The commander sends his order in the first round, and nothing else.
        if commander == me {
            return match general.ordered() {
                Some((_, order)) if round == 1 => relay(order, &[]),
                _ => Vec::new(),
            };
        }

        // In each later round, a lieutenant relays what he heard in the round before.
        if round < 2 || round > last_round {
            return Vec::new();
        }
        match config.algorithm {
            Algorithm::Oral => paths(round as usize - 1, commander, me, everybody)
                .iter()
                .flat_map(|path| relay(general.heard(path).unwrap_or_default(), path.generals()))
                .collect(),
            Algorithm::Signed => general
                .new_in(round - 1)
                .iter()
                .flat_map(|signed| relay(signed.order(), &signed.authors()))
                .collect(),
        }
    }

    /// Returns the messages that relay an order to all others that are not on its path, with `me` added to the path.
    fn relay(order: Order, path: &[NodeId], me: NodeId, everybody: u32) -> Vec<Sent> {
        let through = [path, &[me]].concat();
        let receivers = (0..everybody).map(NodeId).filter(|to| !through.contains(to));
        receivers.map(|to| (to, order, through.clone())).collect()
    }

    /// The messages that he sends.
    fn sent(step: &Step<'_, General>, everybody: u32) -> Vec<Sent> {
        let mut sent = Vec::new();
        for effect in step.effects {
            let Effect::Send { to, message } = effect else { continue };
            let (order, through) = match message {
                Message::Oral { path, order, .. } => (*order, path.generals().to_vec()),
                Message::Signed(signed) => (signed.order(), signed.authors()),
            };
            match to {
                Target::One(to) => sent.push((*to, order, through)),
                Target::Peers => {
                    let peers = (0..everybody).map(NodeId).filter(|peer| *peer != step.node);
                    sent.extend(peers.map(|to| (to, order, through.clone())));
                }
            }
        }
        sent
    }
}

impl Invariant<General> for Prescription {
    const PROPERTIES: &'static [&'static str] = &[PRESCRIBED_PATHS.name];

    /// Compares the messages that a general sends in a step with those that the algorithm prescribes.
    fn check(&mut self, nodes: &Nodes<General>, step: &Step<'_, General>) -> Result<(), Violation> {
        let Some(general) = nodes.process(step.machine) else { return Ok(()) };
        let everybody = nodes.len() as u32;
        let (battle, round) = general.moment();

        // A general sends only when his timer starts a round.
        let mut prescribed = match step.cause {
            Cause::Timer(()) => Self::prescribed(general, step.node, everybody),
            _ => Vec::new(),
        };
        let mut sent = Self::sent(step, everybody);
        prescribed.compact_sort_by(Ord::cmp);
        sent.compact_sort_by(Ord::cmp);

        // Report a wrong message first, then a repeated one, then a missing one.
        let me = step.node;
        let fail = |problem: &str, (to, order, through): &Sent| {
            let why = format!(
                "in round {round} of battle {battle}, {me} {problem} {order} with path {through:?} to {to}"
            );
            Err(PRESCRIBED_PATHS.violation(why))
        };
        if let Some(wrong) = sent.iter().find(|message| prescribed.binary_search(message).is_err())
        {
            return fail("sent a message that is not prescribed:", wrong);
        }
        if sent.len() > prescribed.len() {
            let why =
                format!("{me} sent the same message twice in round {round} of battle {battle}");
            return Err(PRESCRIBED_PATHS.violation(why));
        }
        if let Some(missing) =
            prescribed.iter().find(|message| sent.binary_search(message).is_err())
        {
            return fail("did not send a prescribed message:", missing);
        }
        Ok(())
    }
}

/// A loyal lieutenant obeys the order that the algorithm derives from the messages that he received.
///
/// With oral messages, this is the result of the nested majority votes, in which a missing message counts as
/// "retreat" (OM, step 3). With signed messages, it is the only order that he received; if he received none
/// or several, it is "retreat" (choice(V), section 4). This check is needed because a lieutenant with a wrong
/// rule can still obey the same order as the others.
#[derive(Clone, Debug, Default)]
pub struct Choice;

impl Choice {
    /// The result of OM with the last general of the path as its commander.
    fn oral(general: &General, path: &Path, me: NodeId, everybody: u32) -> Order {
        let own = general.heard(path).unwrap_or_default();
        if path.len() > general.config().traitors as usize {
            return own;
        }

        let others =
            (0..everybody).map(NodeId).filter(|general| *general != me && !path.contains(*general));
        let reported = others.map(|other| Self::oral(general, &path.then(other), me, everybody));

        let mut attack = usize::from(own == Order::Attack);
        let mut all = 1;
        for order in reported {
            attack += usize::from(order == Order::Attack);
            all += 1;
        }
        if 2 * attack > all { Order::Attack } else { Order::Retreat }
    }

    fn signed(general: &General) -> Order {
        let mut orders = general.sealed_orders();
        match (orders.next(), orders.next()) {
            (Some(order), None) => order,
            _ => Order::Retreat,
        }
    }
}

impl Invariant<General> for Choice {
    const PROPERTIES: &'static [&'static str] = &[PRESCRIBED_CHOICE.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    fn check(&mut self, nodes: &Nodes<General>, step: &Step<'_, General>) -> Result<(), Violation> {
        let Some(general) = nodes.process(step.machine) else { return Ok(()) };
        let decided = step.facts().find_map(|fact| match fact {
            Fact::Decides { slot, value, .. } => Some((*slot, *value)),
            _ => None,
        });
        let Some((battle, value)) = decided.filter(|_| general.commander() != step.node) else {
            return Ok(());
        };

        let everybody = nodes.len() as u32;
        let prescribed = match general.config().algorithm {
            Algorithm::Oral => {
                Self::oral(general, &Path::of(general.commander()), step.node, everybody)
            }
            Algorithm::Signed => Self::signed(general),
        };

        if value == stable_hash(&prescribed) {
            return Ok(());
        }
        let why = format!(
            "{} should obey \"{prescribed}\" after the messages that it received in battle \
             {battle}, but does not",
            step.node
        );
        Err(PRESCRIBED_CHOICE.violation(why))
    }
}

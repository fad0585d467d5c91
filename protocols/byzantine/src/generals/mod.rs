//! The Byzantine generals: Lamport, Shostak and Pease, "The Byzantine Generals Problem" (TOPLAS 4(3), 1982).
//!
//! A commander sends an order to his lieutenants. Some of the generals, perhaps also the commander, may be traitors.
//! The loyal lieutenants must not end up with different orders (IC1), nor with another order than that of a loyal
//! commander (IC2).
//!
//! **Rounds.** All generals use the same clock. A battle starts at a fixed time and has *m* + 1 rounds. A
//! message that is sent at the start of a round counts only if it arrives before the next round. This is how
//! a general detects that a message is missing (A3). It is also why the protocol promises nothing if messages
//! are lost or late, or if clocks drift apart.
//!
//! **Oral messages, OM(m)** (section 3, in [`oral`]): in each round, a general forwards everything that he
//! heard in the previous round to all generals that it has not passed yet. In the end, each lieutenant takes
//! nested majority votes. The algorithm needs more than 3*m* generals for *m* traitors.
//!
//! **Signed messages, SM(m)** (section 4, in `signed`): an order carries the signatures of all generals
//! that forwarded it. A traitor can withhold an order but cannot change it. The algorithm needs *m* + 2
//! generals.
//!
//! **Roles.** Each battle has one commander. The generals command in turn, unless the option `commander` is
//! `first`. All others are lieutenants. The generals write nothing to disk, because loyal generals do not
//! crash.

mod bugs;
mod config;
mod invariants;
#[doc(hidden)]
pub mod oral;
mod protocol;
pub(crate) mod signed;

pub use bugs::{Bug, Bugs};
pub use config::{Algorithm, Commander, Config};

use checkers::model::parley::NoService;
use oral::{Path, Tree};
use serde::Serialize;
use signed::{Orders, Signed};
use sim_core::drive::replay::stable_hash;
use sim_core::{Byzantine, ByzantineNode, Context, Fact, NodeId, Process, Span};
use std::fmt;

/// An order (the paper's *v*).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[doc(hidden)]
pub enum Order {
    /// The default if no order arrives (section 3: "RETREAT").
    #[default]
    Retreat,
    /// The order to attack.
    Attack,
}

impl Order {
    /// The opposite order.
    #[must_use]
    pub fn reversed(self) -> Order {
        match self {
            Order::Attack => Order::Retreat,
            Order::Retreat => Order::Attack,
        }
    }
}

impl fmt::Display for Order {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Order::Attack { "attack" } else { "retreat" })
    }
}

/// The messages between generals.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
#[doc(hidden)]
pub enum Message {
    /// An unsigned order, with the chain of generals that are said to have passed it on.
    Oral {
        /// The battle.
        battle: u64,
        /// The generals that the order passed, the commander first and the sender last.
        path: Path,
        /// The order.
        order: Order,
    },
    /// An order with the signatures of all generals that it passed.
    Signed(Signed),
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Oral { battle, path, order } => {
                write!(f, "oral {order} by {path} in battle {battle}")
            }
            Message::Signed(signed) => write!(f, "{signed:?}"),
        }
    }
}

/// A general.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct General {
    config: Config,
    bugs: Bugs,
    id: NodeId,
    generals: u32,
    /// From 1; 0 before the first battle.
    battle: u64,
    /// The round of this battle, from 1; 0 between battles.
    round: u32,
    /// The order that he gave, if he is the commander of this battle.
    ordered: Option<Order>,
    /// The order that he obeyed in the last finished battle.
    obeyed: Option<Order>,
    tree: Tree,
    orders: Orders,
}

impl Process for General {
    type Message = Message;
    type Timer = ();
    type Record = ();
    type Service = NoService;
    type Config = Config;
    const KINDS: &'static [&'static str] = &["oral", "signed"];
    const BYZANTINE: Byzantine<Self> = Byzantine::<Self>::DEFAULT.lies(LIES, lie);

    fn boot(config: &Config, _: &[()], ctx: &mut Context<Self>) -> Self {
        let general = General {
            config: config.clone(),
            bugs: Bugs::of(&config.bugs),
            id: ctx.id(),
            generals: ctx.nodes(),
            battle: ctx.now().0 / config.period().0,
            round: 0,
            ordered: None,
            obeyed: None,
            tree: Tree::default(),
            orders: Orders::default(),
        };
        general.await_round(ctx);
        general
    }

    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        match message {
            Message::Oral { battle, path, order } => {
                // A2: the receiver knows who sent the message.
                let is_his = path.last() == Some(from) || self.bugs.on(Bug::OmPathNotAuthenticated);
                if self.is_due(*battle, path.len()) && is_his && !path.contains(self.id) {
                    self.tree.hear(path.clone(), *order);
                }
            }
            Message::Signed(signed) => {
                let due = self.is_due(signed.battle(), signed.chain_len());
                if due && signed.is_valid(ctx.id(), self.commander()) {
                    self.orders.hear(signed.clone(), self.round);
                }
            }
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.round += 1;
        if self.round == 1 {
            self.begin_battle(ctx);
        } else if self.round <= self.rounds() {
            self.pass_on(ctx);
        } else {
            self.decide(ctx);
            self.round = 0;
        }
        self.await_round(ctx);
    }

    fn kind(message: &Message) -> usize {
        usize::from(matches!(message, Message::Signed(_)))
    }

    fn state_summary(&self) -> String {
        let heard = match self.config.algorithm {
            Algorithm::Oral => self.tree.to_string(),
            Algorithm::Signed => self.orders.to_string(),
        };
        let obeyed = self.obeyed.map_or("nothing".to_owned(), |order| order.to_string());
        format!("battle {}: received {heard}; obeyed: {obeyed}", self.battle)
    }
}

const LIES: &[(&str, &str)] = &[
    ("reversed-order", "a traitor sends or forwards the opposite order"),
    ("forged-path", "a traitor claims that another general sent the order"),
    ("forged-order", "a traitor puts another general's signature on a different order"),
    ("changed-lists", "a path or a chain of signatures has repeated, missing or moved generals"),
];

/// Returns the messages that a traitor sends instead of a true one; `None` if this behaviour does not change it.
fn lie(
    lie: &str,
    message: &Message,
    to: NodeId,
    byzantine: &mut ByzantineNode<'_>,
) -> Option<Vec<Message>> {
    match (lie, message) {
        // A traitor relays the opposite of what he heard.
        ("reversed-order", Message::Oral { battle, path, order }) => {
            let battle = *battle;
            let path = path.clone();
            let order = order.reversed();
            Some(vec![Message::Oral { battle, path, order }])
        }

        // Next to the true message, he sends the opposite order in the name of another general.
        ("forged-path", Message::Oral { battle, path, order }) => {
            let generals = u64::from(byzantine.nodes());
            let impersonated = NodeId(byzantine.rng().below(generals) as u32);
            let known = path.without_last();
            if impersonated == byzantine.id() || impersonated == to || known.contains(impersonated)
            {
                return None;
            }

            let forged = Message::Oral {
                battle: *battle,
                path: known.then(impersonated),
                order: order.reversed(),
            };
            Some(vec![message.clone(), forged])
        }

        // Only a commander can sign the opposite order.
        ("reversed-order", Message::Signed(signed)) => {
            signed.ordered_anew(byzantine).map(|other| vec![Message::Signed(other)])
        }

        // He repeats, drops or moves generals in the path or in the signatures.
        ("changed-lists", Message::Oral { battle, path, order }) => {
            let generals = ByzantineNode::change_list(path.generals(), byzantine.rng().bits());
            let path = generals.into_iter().fold(Path::default(), |path, next| path.then(next));
            Some(vec![
                Message::Oral { battle: *battle, path, order: order.reversed() },
                message.clone(),
            ])
        }
        ("changed-lists", Message::Signed(signed)) => {
            Some(vec![Message::Signed(signed.rearranged(byzantine))])
        }

        // He changes a signed order, which the receiver should notice.
        ("forged-order", Message::Signed(signed)) => {
            Some(vec![Message::Signed(signed.altered(byzantine))])
        }
        _ => None,
    }
}

impl General {
    /// The number of rounds: m + 1.
    fn rounds(&self) -> u32 {
        self.config.traitors + u32::from(!self.bugs.on(Bug::OmOneRoundShort))
    }

    /// The commander of the current battle.
    pub fn commander(&self) -> NodeId {
        self.config.commander_of(self.battle, self.generals)
    }

    /// The battle and the order that he gave in it, if he is its commander.
    pub fn ordered(&self) -> Option<(u64, Order)> {
        self.ordered.map(|order| (self.battle, order))
    }

    /// The order that he received by a path.
    pub fn heard(&self, path: &Path) -> Option<Order> {
        self.tree.heard(path)
    }

    /// The signed orders that were new to him in a round of this battle.
    pub fn new_in(&self, round: u32) -> Vec<Signed> {
        self.orders.new_in(round)
    }

    /// The orders that he received with valid signatures.
    pub fn sealed_orders(&self) -> impl Iterator<Item = Order> + '_ {
        self.orders.all()
    }

    /// The options.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The current battle and round; round 0 between battles.
    pub fn moment(&self) -> (u64, u32) {
        (self.battle, self.round)
    }

    /// Whether a message belongs to the current round of the current battle. `passed` is the number of
    /// generals that it has passed.
    fn is_due(&self, battle: u64, passed: usize) -> bool {
        battle == self.battle && self.round > 0 && passed == self.round as usize
    }

    /// Sets the timer for the next round. Rounds start at fixed times of the clock that all generals share.
    fn await_round(&self, ctx: &mut Context<Self>) {
        let period = self.config.period().0;
        let round = self.config.round.0;
        let battle = if self.round == 0 { self.battle + 1 } else { self.battle };
        let beat = battle * period + u64::from(self.round) * round;
        ctx.set_timer((), Span(beat.saturating_sub(ctx.now().0)));
    }

    /// Starts a battle: the order goes from the commander to all other generals (OM, step 1; SM, step 1).
    fn begin_battle(&mut self, ctx: &mut Context<Self>) {
        self.battle += 1;
        self.ordered = None;
        self.tree = Tree::default();
        self.orders = Orders::default();
        if self.commander() != self.id {
            return;
        }
        let order = if ctx.rng().below(2) == 0 { Order::Attack } else { Order::Retreat };
        self.ordered = Some(order);
        ctx.broadcast(match self.config.algorithm {
            Algorithm::Oral => {
                Message::Oral { battle: self.battle, path: Path::of(self.id), order }
            }
            Algorithm::Signed => Message::Signed(Signed::given(self.battle, order, ctx)),
        });
    }

    /// Forwards what he heard in the last round to the generals that it has not passed.
    fn pass_on(&mut self, ctx: &mut Context<Self>) {
        if self.commander() == self.id {
            return;
        }

        let others = (0..self.generals).map(NodeId).filter(|other| *other != self.id);
        match self.config.algorithm {
            // OM: he relays an order for every path, and the default order where none has arrived.
            Algorithm::Oral => {
                let length = self.round as usize - 1;
                for path in oral::paths(length, self.commander(), self.id, self.generals) {
                    let order = self.tree.heard(&path).unwrap_or_default();
                    let extended = path.then(self.id);
                    for to in others.clone().filter(|to| !path.contains(*to)) {
                        let battle = self.battle;
                        let path = extended.clone();
                        ctx.send(to, Message::Oral { battle, path, order });
                    }
                }
            }

            // SM: he adds his signature to each order that was new to him.
            Algorithm::Signed => {
                let last = self.round == self.rounds();
                if last && self.bugs.on(Bug::SmNoRelayLast) {
                    return;
                }
                for signed in self.orders.new_in(self.round - 1) {
                    let countersigned = signed.countersigned(ctx);
                    for to in others.clone().filter(|to| !signed.passed(*to)) {
                        ctx.send(to, Message::Signed(countersigned.clone()));
                    }
                }
            }
        }
    }

    /// Chooses the order to obey after the last round.
    fn decide(&mut self, ctx: &mut Context<Self>) {
        let order = match (self.ordered, self.config.algorithm) {
            (Some(order), _) => order,
            (None, Algorithm::Oral) => self.tree.decide(&oral::Council {
                me: self.id,
                commander: self.commander(),
                generals: self.generals,
                depth: self.rounds() as usize,
                bugs: self.bugs,
            }),
            (None, Algorithm::Signed) => self.orders.choice(self.bugs),
        };
        self.obeyed = Some(order);
        let value = stable_hash(&order);
        ctx.claim(Fact::Decides { slot: self.battle, epoch: 1, value, state: 0 });
    }
}

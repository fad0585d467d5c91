//! What a node must do when a message or a timer arrives. It skips a neighbour, or gives up a leader, only after it
//! has waited for the full time.

use super::{Message, Ring, Says, Standing, Timer, Token};
use harness::conduct::{self, Due, must};
use sim_core::{Cause, NodeId, Span, Time, VecMap};
use std::collections::VecDeque;

type Turn<'a> = conduct::Turn<'a, Ring>;

/// A node before its step.
#[derive(Default)]
pub(crate) struct Duties {
    standing: Option<Standing>,
    epoch: u64,
    /// The last messages that have arrived, to recognise copies.
    received: VecDeque<(NodeId, u64)>,
    highest: VecMap<NodeId, u64>,
    /// By place in the outbox: the number of a message, and how many successors were tried.
    unacknowledged: VecMap<u32, (u64, usize)>,
}

/// A node need not recognise a copy after more messages than this.
const RECENT: usize = 32;

impl conduct::Duties<Ring> for Duties {
    fn check(&mut self, turn: &Turn<'_>) -> Due {
        let due = self.follow_rules(turn).and(self.pass_on(turn)).and(timers(turn));
        (self.standing, self.epoch) = (Some(turn.node.standing), turn.node.epoch);
        due
    }
}

/// Whether the node sends such a token to its successor. A node that is alone on the ring need not send anything.
fn passes(turn: &Turn<'_>, is_wanted: &dyn Fn(&Token) -> bool) -> bool {
    turn.nodes.len() == 1
        || turn.sends(
            turn.node.successors[0],
            &|sent| matches!(sent, Message::Pass { token, .. } if is_wanted(token)),
        )
}

/// A node must forward a token unchanged, exactly until the token has made `limit` hops.
fn forward(token: &Token, limit: usize, turn: &Turn<'_>) -> Due {
    let is_next_hop = |passed: &Token| {
        (passed.epoch, passed.hops, &passed.says) == (token.epoch, token.hops + 1, &token.says)
    };
    must(
        "forward the message for exactly one round",
        passes(turn, &is_next_hop) == ((token.hops as usize) < limit),
    )
}

/// Each timer runs exactly in the role that needs it.
fn timers(turn: &Turn<'_>) -> Due {
    let Ring { config, standing, .. } = turn.node;
    let round = config.answer * turn.nodes.len() as u64;
    let has_heard = matches!(turn.cause, Cause::Message { message: Message::Heartbeat { .. }, .. });
    let silence = config.silence + if has_heard { Span::ZERO } else { round };

    must(
        "wait for three rounds exactly while it takes part",
        turn.keeps(Timer::Election, *standing == Standing::TakesPart, round * 3),
    )?;
    must(
        "wait for `silence` exactly while it follows",
        turn.keeps(Timer::Silence, matches!(standing, Standing::Follows(_)), silence),
    )?;
    must(
        "time its heartbeats",
        turn.keeps(Timer::Heartbeat, *standing == Standing::Leads, config.heartbeat),
    )
}

impl Duties {
    /// Checks how a node reacts to a start, a timer or a message.
    fn follow_rules(&mut self, turn: &Turn<'_>) -> Due {
        let Ring { standing, epoch, .. } = *turn.node;
        let takes_part = self.standing == Some(Standing::TakesPart);

        match *turn.cause {
            Cause::Boot | Cause::Timer(Timer::Silence | Timer::Election) => self.begin(turn),
            Cause::Timer(Timer::Heartbeat) => {
                let is_heartbeat = |sent: &_| *sent == Message::Heartbeat { epoch };
                must("send heartbeats", turn.broadcasts(&is_heartbeat))
            }

            // A lower leader must be replaced. A higher one is followed if it is the node's own, or was elected later.
            Cause::Message { from, message: &Message::Heartbeat { epoch: sent } }
                if !takes_part =>
            {
                if from < turn.me {
                    return self.begin(turn);
                }
                let is_own_leader = self.standing == Some(Standing::Follows(from));
                if !is_own_leader && sent <= self.epoch {
                    return Ok(());
                }
                let follows = standing == Standing::Follows(from);
                must("follow the leader", follows && turn.sets(Timer::Silence).is_some())
            }

            Cause::Message { from, message: &Message::Pass { ref token, number } } => {
                self.receive_once(from, token, number, turn)
            }
            _ => Ok(()),
        }
    }

    /// Checks that a node acknowledges each message on the ring, but handles it only once.
    fn receive_once(&mut self, from: NodeId, token: &Token, number: u64, turn: &Turn<'_>) -> Due {
        turn.must_send("acknowledge", from, &Message::Ack { number })?;
        if self.received.contains(&(from, number)) {
            return must("ignore a copy", !turn.touches_timers());
        }

        let highest = self.highest.entry(from).or_default();
        let is_surely_new = number > *highest;
        *highest = number.max(*highest);
        self.received.truncate(RECENT - 1);
        self.received.push_front((from, number));

        // Let the node ignore an older number, because it may be a copy that this check has forgotten.
        if !is_surely_new && !turn.touches_timers() {
            return Ok(());
        }
        self.receive(token, turn)
    }

    fn begin(&self, turn: &Turn<'_>) -> Due {
        let is_new = |token: &Token| {
            token.epoch > self.epoch && Time::ZERO + Span::millis(token.epoch + 1) > turn.now()
        };
        must(
            "start an election with a new number",
            turn.node.standing == Standing::TakesPart && passes(turn, &is_new),
        )
    }

    /// Checks how a node handles a new message that goes around the ring.
    fn receive(&self, token: &Token, turn: &Turn<'_>) -> Due {
        let me = turn.me;
        let took_part = self.standing == Some(Standing::TakesPart);
        let takes_part = turn.node.standing == Standing::TakesPart;

        match &token.says {
            // With lists, the first round collects the live nodes, and the second announces the highest.
            Says::Up(collected) => {
                let is_right = |passed: &Token| match &passed.says {
                    Says::Up(list) => takes_part && list.split_last() == Some((&me, collected)),
                    Says::Leads { leader, list } => {
                        list == collected && list.iter().all(|node| node <= leader)
                    }
                    _ => false,
                };
                must(
                    "add itself to the list, or announce its highest node",
                    passes(turn, &is_right),
                )
            }
            Says::Leads { leader, list } => {
                self.learn(*leader, token, turn)?;
                forward(token, list.len(), turn)
            }

            // With names, a higher name travels on, the node's own name wins, and a lower name is replaced.
            Says::Name(name) if *name > me => {
                must("take part", takes_part)?;
                forward(token, turn.nodes.len(), turn)
            }
            Says::Name(name) if *name == me => {
                let announces = passes(turn, &|passed| passed.says == Says::Elected(me));
                must("announce itself exactly while it takes part", announces == took_part)
            }
            Says::Name(_) if !took_part => self.begin(turn),

            // The announcement goes around until it is back at the leader.
            Says::Elected(leader) if *leader != me => {
                self.learn(*leader, token, turn)?;
                forward(token, turn.nodes.len(), turn)
            }
            Says::Name(_) | Says::Elected(_) => Ok(()),
        }
    }

    /// A node must accept the leader of a later election. If that leader is lower, it must run an election itself.
    fn learn(&self, leader: NodeId, token: &Token, turn: &Turn<'_>) -> Due {
        let took_part = self.standing == Some(Standing::TakesPart);
        match leader < turn.me {
            true if !took_part => self.begin(turn),
            false if token.epoch > self.epoch => turn.expects(
                "accept the leader",
                turn.node.leads_or_follows() == Some(leader),
                format_args!("its leader is {leader}"),
            ),
            _ => Ok(()),
        }
    }

    /// Checks that each message goes to one successor after the other, until one acknowledges it.
    fn pass_on(&mut self, turn: &Turn<'_>) -> Due {
        let ring = turn.node;
        match *turn.cause {
            Cause::Message { message: Message::Ack { number }, .. } => {
                self.unacknowledged.retain(|_, (awaited, _)| awaited != number)
            }
            Cause::Timer(Timer::Ack(index)) => self.try_next_successor(index, turn)?,
            _ => {}
        }

        // Record the messages that the step has sent. Each has an index in the outbox, and a timer for that index.
        for (timer, after) in turn.timers() {
            let Timer::Ack(index) = timer else { continue };
            let Some(Some(passed)) = ring.outbox.open.get(index as usize) else { continue };
            if matches!(turn.cause, Cause::Boot) {
                let is_fresh = passed.number > turn.now().0;
                must("use numbers that differ from those before its restart", is_fresh)?;
            }
            self.unacknowledged.entry(index).or_insert((passed.number, 1));
            must("wait for `answer` before it skips a neighbour", after == ring.config.answer)?;
        }

        let kept = ring.outbox.open.iter().flatten().count();
        must("keep a message until it is acknowledged", kept == self.unacknowledged.len())
    }

    /// Checks that a timeout sends the message at this index of the outbox to the next successor, if one is left.
    fn try_next_successor(&mut self, index: u32, turn: &Turn<'_>) -> Due {
        let Some((awaited, tried)) = self.unacknowledged.remove(&index) else {
            return Err("stop the timer of an acknowledged message");
        };
        let Some(&next) = turn.node.successors.get(tried) else { return Ok(()) };
        self.unacknowledged.insert(index, (awaited, tried + 1));

        let is_same = |sent: &_| matches!(sent, Message::Pass { number, .. } if *number == awaited);
        turn.expects(
            "try the next successor",
            next == turn.me || turn.sends(next, &is_same),
            format_args!("the same message to {next}"),
        )
    }
}

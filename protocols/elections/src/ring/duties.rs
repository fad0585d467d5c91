//! What a node must do when a message or a timer arrives. It skips a neighbour, or gives up a leader, only after it
//! has waited for the full time.

use super::{Message, Ring, Says, Standing, Timer, Token};
use common::conduct::{self, Due, must};
use sim_core::{Cause, NodeId, Span, Time, VecMap};
use std::collections::VecDeque;

type Turn<'a> = conduct::Turn<'a, Ring>;

/// A node before its step.
#[derive(Default)]
pub struct Duties {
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

fn passes(turn: &Turn<'_>, is_it: &dyn Fn(&Token) -> bool) -> bool {
    turn.nodes.len() == 1
        || turn.sends(
            turn.node.successors[0],
            &|it| matches!(it, Message::Pass { token, .. } if is_it(token)),
        )
}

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
    fn follow_rules(&mut self, turn: &Turn<'_>) -> Due {
        let Ring { standing, epoch, .. } = *turn.node;
        let takes_part = self.standing == Some(Standing::TakesPart);
        match *turn.cause {
            Cause::Boot | Cause::Timer(Timer::Silence | Timer::Election) => self.begin(turn),
            Cause::Timer(Timer::Heartbeat) => {
                must("send heartbeats", turn.broadcasts(&|it| *it == Message::Heartbeat { epoch }))
            }
            Cause::Message { from, message: &Message::Heartbeat { epoch } } if !takes_part => {
                match from < turn.me {
                    true => self.begin(turn),
                    false
                        if epoch > self.epoch || self.standing == Some(Standing::Follows(from)) =>
                    {
                        must(
                            "follow the leader",
                            standing == Standing::Follows(from)
                                && turn.sets(Timer::Silence).is_some(),
                        )
                    }
                    false => Ok(()),
                }
            }
            Cause::Message { from, message: &Message::Pass { ref token, number } } => {
                turn.must_send("acknowledge", from, &Message::Ack { number })?;
                if self.received.contains(&(from, number)) {
                    return must("ignore a copy", !turn.touches_timers());
                }
                let highest = self.highest.entry(from).or_default();
                let is_surely_new = std::mem::replace(highest, number.max(*highest)) < number;
                self.received.truncate(RECENT - 1);
                self.received.push_front((from, number));
                if is_surely_new || turn.touches_timers() {
                    self.receive(token, turn)
                } else {
                    Ok(())
                }
            }
            _ => Ok(()),
        }
    }

    fn begin(&self, turn: &Turn<'_>) -> Due {
        let is_new = |it: &Token| {
            it.epoch > self.epoch && Time::ZERO + Span::millis(it.epoch + 1) > turn.now()
        };
        must(
            "start an election with a new number",
            turn.node.standing == Standing::TakesPart && passes(turn, &is_new),
        )
    }

    fn receive(&self, token: &Token, turn: &Turn<'_>) -> Due {
        let me = turn.me;
        let takes_part = self.standing == Some(Standing::TakesPart);
        let forwards = |limit: usize| {
            let is_it = |it: &Token| {
                (it.epoch, it.hops, &it.says) == (token.epoch, token.hops + 1, &token.says)
            };
            must(
                "forward the message for exactly one round",
                passes(turn, &is_it) == ((token.hops as usize) < limit),
            )
        };
        let learns = |leader: NodeId| match leader < me {
            true if !takes_part => self.begin(turn),
            false if token.epoch > self.epoch => turn.expects(
                "accept the leader",
                turn.node.leads_or_follows() == Some(leader),
                format_args!("its leader is {leader}"),
            ),
            _ => Ok(()),
        };
        match &token.says {
            Says::Up(before) => must(
                "add itself to the list, or announce its highest node",
                passes(turn, &|it| match &it.says {
                    Says::Up(list) => {
                        list.split_last() == Some((&me, before))
                            && turn.node.standing == Standing::TakesPart
                    }
                    Says::Leads { leader, list } => {
                        list == before && list.iter().all(|node| node <= leader)
                    }
                    _ => false,
                }),
            ),
            Says::Leads { leader, list } => learns(*leader).and(forwards(list.len())),
            Says::Name(name) if *name > me => {
                must("take part", turn.node.standing == Standing::TakesPart)
                    .and(forwards(turn.nodes.len()))
            }
            Says::Name(name) if *name == me => must(
                "announce itself exactly while it takes part",
                takes_part == passes(turn, &|it| it.says == Says::Elected(me)),
            ),
            Says::Name(_) if !takes_part => self.begin(turn),
            Says::Elected(leader) if *leader != me => {
                learns(*leader).and(forwards(turn.nodes.len()))
            }
            Says::Name(_) | Says::Elected(_) => Ok(()),
        }
    }

    /// Each message goes to one successor after the other, until one acknowledges it.
    fn pass_on(&mut self, turn: &Turn<'_>) -> Due {
        let ring = turn.node;
        match *turn.cause {
            Cause::Message { message: Message::Ack { number }, .. } => {
                self.unacknowledged.retain(|_, (own, _)| own != number)
            }
            Cause::Timer(Timer::Ack(place)) => match self.unacknowledged.remove(&place) {
                Some((own, tried)) if tried < ring.successors.len() => {
                    let next = ring.successors[tried];
                    let is_it =
                        |it: &_| matches!(it, Message::Pass { number, .. } if *number == own);
                    self.unacknowledged.insert(place, (own, tried + 1));
                    turn.expects(
                        "try the next successor",
                        next == turn.me || turn.sends(next, &is_it),
                        format_args!("the same message to {next}"),
                    )?;
                }
                Some(_) => {}
                None => return Err("stop the timer of an acknowledged message"),
            },
            _ => {}
        }
        for (timer, after) in turn.timers() {
            let Timer::Ack(place) = timer else { continue };
            let Some(Some(passed)) = ring.outbox.open.get(place as usize) else { continue };
            let is_first = matches!(turn.cause, Cause::Boot);
            must(
                "use numbers that differ from those before its restart",
                !is_first || passed.number > turn.now().0,
            )?;
            self.unacknowledged.entry(place).or_insert((passed.number, 1));
            must("wait for `answer` before it skips a neighbour", after == ring.config.answer)?;
        }
        must(
            "keep a message until it is acknowledged",
            ring.outbox.open.iter().flatten().count() == self.unacknowledged.len(),
        )
    }
}

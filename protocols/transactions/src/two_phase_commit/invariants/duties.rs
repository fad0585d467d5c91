//! What the coordinator and the participants must do when a message or a timer arrives.

use super::super::coordinator::{self, Coordinator, Open, Phase};
use super::super::locks::{Mode, wants};
use super::super::participant::{Over, Participant, Stage};
use super::super::{COORDINATOR, Message, Record, Timer, TwoPhaseCommit, Tx, Variant, Vote};
use common::conduct::{self, Due, must};
use sim_core::{Cause, NodeId, Time, VecMap};

type Turn<'a> = conduct::Turn<'a, TwoPhaseCommit>;

/// The open transactions of a node before its step.
#[derive(Default)]
pub struct Duties {
    /// Each with its phase, the start of the phase, and when it is next due.
    open: VecMap<Tx, (Phase, Time, Time)>,
    /// Each with the timer of its stage, and when it is next due.
    branches: VecMap<Tx, (Timer, Time)>,
}

impl conduct::Duties<TwoPhaseCommit> for Duties {
    fn check(&mut self, turn: &Turn<'_>) -> Due {
        let is_forced =
            |record: &Record| !matches!(record, Record::End { .. } | Record::Outcome { .. });
        must("sync before it sent a message", turn.forces(&is_forced))?;
        match turn.node {
            TwoPhaseCommit::Coordinator(node) => self.coordinate(node, turn),
            TwoPhaseCommit::Participant(node) => self.take_part(node, turn),
        }
    }
}

/// Whether a timer is set for the earliest time at which something is due.
fn is_timed(timer: Timer, due: Option<Time>, turn: &Turn<'_>) -> bool {
    due.is_none_or(|due| {
        turn.awaits(timer)
            && turn.sets(timer).is_none_or(|after| after.0 == due.since(turn.now()).0.max(1))
    })
}

impl Duties {
    fn coordinate(&mut self, node: &Coordinator, turn: &Turn<'_>) -> Due {
        let config = &node.options.config;
        let now = turn.now();
        let is_retry = matches!(turn.cause, Cause::Timer(_));
        for record in turn.records() {
            if let Record::Decision { answer, .. } | Record::Answered(answer) = record {
                must("answer the client", turn.replies(answer.id))?;
            }
            if let Record::Decision { tx, commits, ref sites, .. } = *record {
                let has_aborted = match turn.cause {
                    Cause::Message {
                        from,
                        message: Message::Vote { vote: Vote::No { .. }, .. },
                    } if !commits => Some(from.to_owned()),
                    _ => None,
                };
                must(
                    "send the decision",
                    sites
                        .iter()
                        .filter(|to| Some(**to) != has_aborted)
                        .all(|to| turn.sends(*to, &|it| *it == Message::Decision { tx, commits })),
                )?;
            }
        }
        self.open.retain(|tx, _| node.open.contains_key(tx));
        for (tx, open) in &node.open {
            let before = self.open.get(tx).copied().filter(|(phase, ..)| *phase == open.phase);
            if before.is_none_or(|(.., due)| is_retry && (due <= now || due != open.due)) {
                let since = before.map_or(now, |(_, since, _)| since);
                self.open.insert(*tx, (open.phase, since, now + config.retry));
                must("wait for `retry`", open.due == now + config.retry)?;
                let is_decided = matches!(open.phase, Phase::Decided { .. });
                must(
                    "give up after `give-up`",
                    is_decided || now < open.give_up && open.give_up == since + config.give_up,
                )?;
                ask(*tx, open, turn)?;
            }
        }
        must(
            "time its retries",
            is_timed(Timer::Retry, self.open.values().map(|it| it.2).min(), turn),
        )?;
        match *turn.cause {
            Cause::Message { from, message } => collect(node, from, message, turn),
            _ => Ok(()),
        }
    }

    fn take_part(&mut self, node: &Participant, turn: &Turn<'_>) -> Due {
        let config = &node.options.config;
        let now = turn.now();
        if let Cause::Message { from, message } = *turn.cause {
            self.answer(node, from, message, turn)?;
        }
        if let Cause::Boot = turn.cause
            && let Some(Record::Participant(checkpoint)) = turn.nodes.durable(turn.me.0).next()
        {
            must("remember which transactions are over", node.floor >= checkpoint.floor)?;
        }
        self.branches.retain(|tx, _| node.branches.contains_key(tx));
        for (&tx, branch) in &node.branches {
            let (timer, time) = match branch.stage {
                Stage::Waiting => (Timer::Lock, config.lock_wait),
                Stage::Worked { .. } => (Timer::Idle, config.idle),
                Stage::Prepared { .. } => (Timer::Doubt, config.inquire),
            };
            let due = self.branches.get(&tx).filter(|(before, _)| *before == timer).map(|it| it.1);
            let is_over = match *turn.cause {
                Cause::Timer(rung) => {
                    rung == timer && due.is_some_and(|due| due <= now || due != branch.due)
                }
                _ => matches!(turn.cause, Cause::Boot),
            };
            if due.is_none() || is_over {
                self.branches.insert(tx, (timer, now + time));
                must("wait for the time in its options", branch.due == now + time)?;
            }
            match &branch.stage {
                Stage::Prepared { peers, .. } if is_over => {
                    let asks = |peer: &NodeId| {
                        *peer == turn.me
                            || turn.sends(*peer, &|it| *it == Message::PeerInquiry { tx })
                    };
                    must(
                        "ask for the outcome",
                        turn.sends(COORDINATOR, &|it| *it == Message::Inquiry { tx })
                            && (!config.cooperative || peers.iter().all(asks)),
                    )?;
                }
                Stage::Prepared { .. } => {}
                _ if is_over || tx < node.floor => {
                    return Err("abort a transaction whose time is over");
                }
                Stage::Worked { .. } if due.is_none() => {
                    must(
                        "report its work",
                        turn.sends(
                            COORDINATOR,
                            &|it| matches!(it, Message::Done { tx: done, .. } if *done == tx),
                        ),
                    )?;
                }
                Stage::Waiting if turn.touches_timers() => {
                    must("grant locks that are free", has_rival(node, tx))?
                }
                _ => {}
            }
        }
        [Timer::Lock, Timer::Idle, Timer::Doubt].into_iter().try_for_each(|timer| {
            let due = self.branches.values().filter(|it| it.0 == timer).map(|it| it.1).min();
            must("time its open transactions", is_timed(timer, due, turn))
        })
    }

    fn answer(&self, node: &Participant, from: NodeId, message: &Message, turn: &Turn<'_>) -> Due {
        let stage = |tx: Tx| node.branches.get(&tx).map(|branch| &branch.stage);
        let is_in_doubt = |tx: Tx| matches!(stage(tx), Some(Stage::Prepared { .. }));
        let has_ended = |tx: Tx| stage(tx).is_none() && node.locked(tx).is_none();
        let is_barred = |tx: Tx| has_ended(tx) && (tx < node.floor || node.over.contains_key(&tx));
        match *message {
            Message::Work { tx, .. } if tx >= node.floor => {
                let is_due = matches!(
                    (stage(tx), node.over.get(&tx)),
                    (Some(Stage::Worked { .. }), _) | (None, None | Some(Over::Refused))
                );
                must(
                    "answer",
                    !is_due
                        || turn.sends(from, &|it| {
                            matches!(it, Message::Done { .. } | Message::Failed { .. })
                        }),
                )
            }
            Message::Prepare { tx, life, .. } => {
                let is_late =
                    tx < node.floor || matches!(node.over.get(&tx), Some(Over::Concluded { .. }));
                let is_lost = life != node.life
                    && self.branches.get(&tx).is_some_and(|it| it.0 != Timer::Doubt);
                let is_right = |it: &_| match it {
                    Message::Vote { vote: Vote::Yes, .. } => is_in_doubt(tx) && !is_lost,
                    Message::Vote { vote, .. } => {
                        is_barred(tx) && (*vote != Vote::ReadOnly || !is_lost)
                    }
                    _ => false,
                };
                let vote = match (is_lost, is_in_doubt(tx)) {
                    (true, _) => "no, because it has restarted since it did the work",
                    (false, true) => "yes, because it has prepared the transaction",
                    (false, false) => {
                        "no or read-only, after it has ended the transaction for good"
                    }
                };
                let votes = is_late || turn.sends(from, &is_right);
                turn.expects("vote as its state says", votes, format_args!("the vote {vote}"))
            }
            Message::Rollback { tx } => must("abort for good", is_in_doubt(tx) || is_barred(tx)),
            Message::Decision { tx, commits } => {
                must(
                    "follow the decision",
                    if commits { !is_in_doubt(tx) } else { is_barred(tx) },
                )?;
                let presumed =
                    if commits { Variant::PresumedCommit } else { Variant::PresumedAbort };
                must(
                    "acknowledge",
                    node.options.config.variant == presumed
                        || turn.sends(from, &|it| *it == Message::Ack { tx }),
                )
            }
            Message::PeerInquiry { tx } => {
                let commits = match node.over.get(&tx).filter(|_| !is_in_doubt(tx)) {
                    Some(Over::Concluded { commits }) => Some(*commits),
                    Some(Over::Refused) => Some(false),
                    Some(Over::ReadOnly) | None => None,
                };
                let is_bound = is_in_doubt(tx) || is_barred(tx);
                turn.expects(
                    "report what it knows",
                    is_bound,
                    format_args!("it is in doubt about {tx:?}, or ends it for good"),
                )?;
                turn.must_send("report what it knows", from, &Message::PeerAnswer { tx, commits })
            }
            Message::PeerAnswer { tx, commits: Some(_) } => {
                must("follow the decision", !is_in_doubt(tx))
            }
            _ => Ok(()),
        }
    }
}

/// Whether another transaction holds or wants a lock that conflicts with this one.
fn has_rival(node: &Participant, tx: Tx) -> bool {
    let Some(own) = node.branches.get(&tx).map(|branch| wants(&branch.steps)) else { return true };
    node.branches.iter().filter(|(other, _)| **other != tx).any(|(other, branch)| {
        let theirs = node.locked(*other).cloned().unwrap_or_else(|| wants(&branch.steps));
        own.iter().any(|(item, mode)| {
            theirs.get(item).is_some_and(|its| [mode, its].contains(&&Mode::Exclusive))
        })
    })
}

fn ask(id: Tx, open: &Open, turn: &Turn<'_>) -> Due {
    use coordinator::Stage::{Asked, Voted, Worked};
    let is_it = |it: &_| match *it {
        Message::Work { tx, .. } | Message::Prepare { tx, .. } | Message::Decision { tx, .. } => {
            tx == id
        }
        _ => false,
    };
    let mut due = open.sites.iter().filter(|(_, site)| {
        matches!(
            (open.phase, site.stage),
            (Phase::Working, Asked)
                | (Phase::Preparing, Worked { .. })
                | (Phase::Decided { .. }, Voted(Vote::Yes))
        )
    });
    must(
        "ask every participant that owes an answer",
        due.all(|(node, _)| turn.sends(*node, &is_it)),
    )
}

fn collect(node: &Coordinator, from: NodeId, message: &Message, turn: &Turn<'_>) -> Due {
    use coordinator::Stage::{Acked, Asked, Voted, Worked};
    let (Message::Done { tx, .. }
    | Message::Failed { tx }
    | Message::Vote { tx, .. }
    | Message::Ack { tx }
    | Message::Inquiry { tx }) = *message
    else {
        return Ok(());
    };
    let informs = || {
        turn.sends(from, &|it| matches!(it, Message::Decision { .. } | Message::Rollback { .. }))
    };
    let Some(open) = node.open.get(&tx) else {
        let waits = matches!(
            message,
            Message::Done { .. } | Message::Vote { vote: Vote::Yes, .. } | Message::Inquiry { .. }
        );
        return must("report the end of the transaction", !waits || informs());
    };
    let Some(stage) = open.sites.get(&from).map(|site| site.stage) else { return Ok(()) };
    let any =
        |is_so: fn(coordinator::Stage) -> bool| open.sites.values().any(|site| is_so(site.stage));
    match (message, open.phase) {
        (Message::Failed { .. }, Phase::Working)
        | (Message::Vote { vote: Vote::No { .. }, .. }, Phase::Preparing) => Err("abort"),
        (&Message::Done { life, .. }, Phase::Working) => must(
            "note the work, and prepare when all is done",
            stage == Worked { life } && any(|it| it == Asked),
        ),
        (Message::Vote { .. }, Phase::Preparing) => must(
            "count the vote, and decide after the last one",
            matches!(stage, Voted(_)) && any(|it| matches!(it, Worked { .. })),
        ),
        (Message::Ack { .. }, Phase::Decided { .. }) => must(
            "end after the last acknowledgement",
            stage == Acked && any(|it| !matches!(it, Acked | Voted(Vote::ReadOnly))),
        ),
        (Message::Inquiry { .. }, Phase::Decided { .. }) => must("send the decision", informs()),
        _ => Ok(()),
    }
}

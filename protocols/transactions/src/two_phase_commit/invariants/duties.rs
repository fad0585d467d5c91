//! What the coordinator and the participants must do when a message or a timer arrives.

use super::super::coordinator::{self, Coordinator, Open, Phase};
use super::super::locks::{Mode, wants};
use super::super::participant::{Branch, Over, Participant, Stage};
use super::super::{COORDINATOR, Message, Record, Timer, TwoPhaseCommit, Tx, Variant, Vote};
use harness::conduct::{self, Due, must};
use sim_core::{Cause, NodeId, Time, VecMap};

type Turn<'a> = conduct::Turn<'a, TwoPhaseCommit>;

/// The open transactions of a node before its step.
#[derive(Default)]
pub(crate) struct Duties {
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

        // The other duties assume that work takes no time, and is handed out at once.
        if !turn.nodes.config().steps.is_empty() {
            return Ok(());
        }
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
    /// Checks one step of the coordinator.
    fn coordinate(&mut self, node: &Coordinator, turn: &Turn<'_>) -> Due {
        announce_records(turn)?;

        self.open.retain(|tx, _| node.open.contains_key(tx));
        for (tx, open) in &node.open {
            self.follow_transaction(node, *tx, open, turn)?;
        }

        let next_due = self.open.values().map(|(.., due)| *due).min();
        must("time its retries", is_timed(Timer::Retry, next_due, turn))?;

        match *turn.cause {
            Cause::Message { from, message } => collect(node, from, message, turn),
            _ => Ok(()),
        }
    }

    /// Checks that a transaction gets new messages and a new time limit when it enters a phase, or its retry is due.
    fn follow_transaction(
        &mut self,
        node: &Coordinator,
        tx: Tx,
        open: &Open,
        turn: &Turn<'_>,
    ) -> Due {
        let config = &node.options.config;
        let now = turn.now();

        let mut phase_start = now;
        if let Some(&(phase, since, due)) = self.open.get(&tx)
            && phase == open.phase
        {
            let is_due = due <= now || due != open.due;
            if !is_due || !matches!(turn.cause, Cause::Timer(_)) {
                return Ok(());
            }
            phase_start = since;
        }
        self.open.insert(tx, (open.phase, phase_start, now + config.retry));

        must("wait for `retry`", open.due == now + config.retry)?;
        if !matches!(open.phase, Phase::Decided { .. }) {
            let is_in_time = now < open.give_up && open.give_up == phase_start + config.give_up;
            must("give up after `give-up`", is_in_time)?;
        }
        ask(tx, open, turn)
    }

    /// Checks one step of a participant.
    fn take_part(&mut self, node: &Participant, turn: &Turn<'_>) -> Due {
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
            self.follow_branch(node, tx, branch, turn)?;
        }

        // Each timer is set for the first transaction that needs it.
        [Timer::Lock, Timer::Idle, Timer::Doubt].into_iter().try_for_each(|timer| {
            let timed = self.branches.values().filter(|(own, _)| *own == timer);
            let due = timed.map(|(_, due)| *due).min();
            must("time its open transactions", is_timed(timer, due, turn))
        })
    }

    /// Checks what a participant does for one open transaction when it enters a stage, or when its time is over.
    fn follow_branch(
        &mut self,
        node: &Participant,
        tx: Tx,
        branch: &Branch,
        turn: &Turn<'_>,
    ) -> Due {
        let config = &node.options.config;
        let now = turn.now();

        // Look up when the stage was due before this step. Each stage has its own timer, so a new one has no entry.
        let (timer, limit) = match branch.stage {
            Stage::Working => return Ok(()),
            Stage::Waiting => (Timer::Lock, config.lock_wait),
            Stage::Worked { .. } => (Timer::Idle, config.idle),
            Stage::Prepared { .. } => (Timer::Doubt, config.inquire),
        };
        let was_due =
            self.branches.get(&tx).filter(|(before, _)| *before == timer).map(|(_, due)| *due);
        let is_new_stage = was_due.is_none();

        // Count the time as over after a restart, and when the timer finds the stage due or the node renews its limit.
        let is_over = match (turn.cause, was_due) {
            (Cause::Boot, _) => true,
            (Cause::Timer(fired), Some(due)) if *fired == timer => due <= now || due != branch.due,
            _ => false,
        };
        if is_new_stage || is_over {
            self.branches.insert(tx, (timer, now + limit));
            must("wait for the time in its options", branch.due == now + limit)?;
        }

        match &branch.stage {
            // After its yes vote, a participant may only ask for the outcome.
            Stage::Prepared { peers, .. } if is_over => {
                must("ask for the outcome", asks_for_outcome(node, tx, peers, turn))
            }
            Stage::Prepared { .. } => Ok(()),

            // Before its vote, it must make progress or give up.
            _ if is_over || tx < node.floor => Err("abort a transaction whose time is over"),
            Stage::Worked { .. } if is_new_stage => {
                let is_report =
                    |sent: &_| matches!(sent, Message::Done { tx: of, .. } if *of == tx);
                must("report its work", turn.sends(COORDINATOR, &is_report))
            }
            Stage::Waiting if turn.touches_timers() => {
                must("grant locks that are free", has_rival(node, tx))
            }
            _ => Ok(()),
        }
    }

    /// Checks how a participant reacts to a message.
    fn answer(&self, node: &Participant, from: NodeId, message: &Message, turn: &Turn<'_>) -> Due {
        match *message {
            // Work needs an answer, unless it waits for locks or the transaction has gone beyond it.
            Message::Work { tx, .. } if tx >= node.floor => {
                let needs_answer = match stage(node, tx) {
                    Some(stage) => matches!(stage, Stage::Worked { .. }),
                    None => matches!(node.over.get(&tx), None | Some(Over::Refused)),
                };
                let is_answer =
                    |sent: &_| matches!(sent, Message::Done { .. } | Message::Failed { .. });
                must("answer", !needs_answer || turn.sends(from, &is_answer))
            }

            Message::Prepare { tx, life, .. } => self.vote(node, from, tx, life, turn),
            Message::Rollback { tx } => {
                must("abort for good", is_in_doubt(node, tx) || is_barred(node, tx))
            }

            // A decision ends the doubt, and needs an acknowledgement unless it is the presumed one.
            Message::Decision { tx, commits } => {
                let follows = if commits { !is_in_doubt(node, tx) } else { is_barred(node, tx) };
                must("follow the decision", follows)?;

                let presumed =
                    if commits { Variant::PresumedCommit } else { Variant::PresumedAbort };
                if node.options.config.variant == presumed {
                    return Ok(());
                }
                must("acknowledge", turn.sends(from, &|sent| *sent == Message::Ack { tx }))
            }

            // Cooperative termination.
            Message::PeerInquiry { tx } => answer_peer(node, from, tx, turn),
            Message::PeerAnswer { tx, commits: Some(_) } => {
                must("follow the decision", !is_in_doubt(node, tx))
            }
            _ => Ok(()),
        }
    }

    /// Checks a participant's vote. `life` is the start in which it did the work, as far as the coordinator knows.
    fn vote(&self, node: &Participant, from: NodeId, tx: Tx, life: u32, turn: &Turn<'_>) -> Due {
        let is_late = tx < node.floor || matches!(node.over.get(&tx), Some(Over::Concluded { .. }));
        let is_lost = life != node.life
            && self.branches.get(&tx).is_some_and(|(timer, _)| *timer != Timer::Doubt);

        // A yes leaves the participant in doubt. Any other vote ends the transaction there.
        let is_right = |sent: &_| match sent {
            Message::Vote { vote: Vote::Yes, .. } => is_in_doubt(node, tx) && !is_lost,
            Message::Vote { vote, .. } => {
                is_barred(node, tx) && (*vote != Vote::ReadOnly || !is_lost)
            }
            _ => false,
        };
        let votes = is_late || turn.sends(from, &is_right);

        let vote = match (is_lost, is_in_doubt(node, tx)) {
            (true, _) => "no, because it has restarted since it did the work",
            (false, true) => "yes, because it has prepared the transaction",
            (false, false) => "no or read-only, after it has ended the transaction for good",
        };
        turn.expects("vote as its state says", votes, format_args!("the vote {vote}"))
    }
}

/// The coordinator must send each answer and each decision that it writes to its log.
fn announce_records(turn: &Turn<'_>) -> Due {
    for record in turn.records() {
        if let Record::Decision { answer, .. } | Record::Answered(answer) = record {
            must("answer the client", turn.replies(answer.id))?;
        }
        let Record::Decision { tx, commits, ref sites, .. } = *record else { continue };

        // The participant whose no caused an abort already knows the outcome.
        let has_aborted = match *turn.cause {
            Cause::Message { from, message: Message::Vote { vote: Vote::No { .. }, .. } }
                if !commits =>
            {
                Some(from)
            }
            _ => None,
        };
        let mut uninformed = sites.iter().filter(|to| Some(**to) != has_aborted);
        let is_decision = |sent: &Message| *sent == Message::Decision { tx, commits };
        must("send the decision", uninformed.all(|to| turn.sends(*to, &is_decision)))?;
    }
    Ok(())
}

/// A participant must tell another one the outcome that it knows, and must never contradict this answer later.
fn answer_peer(node: &Participant, from: NodeId, tx: Tx, turn: &Turn<'_>) -> Due {
    turn.expects(
        "report what it knows",
        is_in_doubt(node, tx) || is_barred(node, tx),
        format_args!("it is in doubt about {tx:?}, or ends it for good"),
    )?;

    let commits = match node.over.get(&tx).filter(|_| !is_in_doubt(node, tx)) {
        Some(Over::Concluded { commits }) => Some(*commits),
        Some(Over::Refused) => Some(false),
        Some(Over::ReadOnly) | None => None,
    };
    turn.must_send("report what it knows", from, &Message::PeerAnswer { tx, commits })
}

fn stage(node: &Participant, tx: Tx) -> Option<&Stage> {
    node.branches.get(&tx).map(|branch| &branch.stage)
}

fn is_in_doubt(node: &Participant, tx: Tx) -> bool {
    matches!(stage(node, tx), Some(Stage::Prepared { .. }))
}

/// Whether the transaction has ended at this participant, and no late message can start it again.
fn is_barred(node: &Participant, tx: Tx) -> bool {
    let has_ended = stage(node, tx).is_none() && node.locked(tx).is_none();
    has_ended && (tx < node.floor || node.over.contains_key(&tx))
}

/// Whether another transaction holds or wants a lock that conflicts with this one.
fn has_rival(node: &Participant, tx: Tx) -> bool {
    let Some(own) = node.branches.get(&tx).map(|branch| wants(&branch.steps)) else { return true };
    node.branches.iter().filter(|(other, _)| **other != tx).any(|(other, branch)| {
        let theirs = node.locked(*other).cloned().unwrap_or_else(|| wants(&branch.steps));
        own.iter().any(|(item, mode)| {
            theirs
                .get(item)
                .is_some_and(|their_mode| [mode, their_mode].contains(&&Mode::Exclusive))
        })
    })
}

/// The coordinator must send the message of the current phase to each participant that has not answered it.
fn ask(id: Tx, open: &Open, turn: &Turn<'_>) -> Due {
    use coordinator::Stage::{Asked, Voted, Worked};
    let is_about_tx = |sent: &_| match *sent {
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
        due.all(|(node, _)| turn.sends(*node, &is_about_tx)),
    )
}

/// Whether a participant in doubt asks the coordinator, and with cooperative termination also all its peers.
fn asks_for_outcome(node: &Participant, tx: Tx, peers: &[NodeId], turn: &Turn<'_>) -> bool {
    let is_asked = |peer: &NodeId| {
        *peer == turn.me || turn.sends(*peer, &|sent| *sent == Message::PeerInquiry { tx })
    };
    turn.sends(COORDINATOR, &|sent| *sent == Message::Inquiry { tx })
        && (!node.options.config.cooperative || peers.iter().all(is_asked))
}

/// Whether the coordinator sends a participant the end of a transaction.
fn sends_outcome(to: NodeId, turn: &Turn<'_>) -> bool {
    turn.sends(to, &|sent| matches!(sent, Message::Decision { .. } | Message::Rollback { .. }))
}

/// Checks how the coordinator reacts to a participant's message.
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

    // A participant that waits for a transaction that has ended must learn of the end.
    let Some(open) = node.open.get(&tx) else {
        let waits = matches!(
            message,
            Message::Done { .. } | Message::Vote { vote: Vote::Yes, .. } | Message::Inquiry { .. }
        );
        return must("report the end of the transaction", !waits || sends_outcome(from, turn));
    };

    // If the transaction is still in the phase of the message, the coordinator must have recorded the message, and must
    // be waiting for another participant.
    let Some(stage) = open.sites.get(&from).map(|site| site.stage) else { return Ok(()) };
    let mut stages = open.sites.values().map(|site| site.stage);
    match (message, open.phase) {
        (Message::Failed { .. }, Phase::Working)
        | (Message::Vote { vote: Vote::No { .. }, .. }, Phase::Preparing) => Err("abort"),
        (&Message::Done { life, .. }, Phase::Working) => {
            let awaits_work = stages.any(|other| other == Asked);
            must(
                "note the work, and prepare when all is done",
                stage == Worked { life } && awaits_work,
            )
        }
        (Message::Vote { .. }, Phase::Preparing) => {
            let has_voted = matches!(stage, Voted(_));
            let awaits_vote = stages.any(|other| matches!(other, Worked { .. }));
            must("count the vote, and decide after the last one", has_voted && awaits_vote)
        }
        (Message::Ack { .. }, Phase::Decided { .. }) => {
            let awaits_ack = stages.any(|other| !matches!(other, Acked | Voted(Vote::ReadOnly)));
            must("end after the last acknowledgement", stage == Acked && awaits_ack)
        }
        (Message::Inquiry { .. }, Phase::Decided { .. }) => {
            must("send the decision", sends_outcome(from, turn))
        }
        _ => Ok(()),
    }
}

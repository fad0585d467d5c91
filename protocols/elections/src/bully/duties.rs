//! What a node must do when a message or a timer arrives. A node must ask the others before a timeout may decide.

use super::{Ask, Bully, Message, Standing, Timer, Variant};
use harness::conduct::{self, Due, must};
use sim_core::{Cause, NodeId, NodeSet, Span, Time};

type Turn<'a> = conduct::Turn<'a, Bully>;

/// The index in `ROUNDS` of the first round of an election.
const NEW_ELECTION: usize = 0;

/// A node before its step.
#[derive(Default)]
pub(crate) struct Duties {
    standing: Option<Standing>,
    epoch: u64,
    /// The original variant: its last request, with the nodes that owe an answer, and those that have halted.
    request: Option<(Ask, u64)>,
    open: NodeSet,
    up: NodeSet,
    halted: Option<(u64, NodeId)>,
}

impl conduct::Duties<Bully> for Duties {
    fn check(&mut self, turn: &Turn<'_>) -> Due {
        let due = match turn.node.config.variant {
            Variant::Textbook => self.textbook(turn),
            Variant::Original => self.original(turn),
        };
        (self.standing, self.epoch) = (Some(turn.node.standing), turn.node.epoch);
        due.and_then(|()| self.timers(turn))
    }
}

fn higher(turn: &Turn<'_>) -> NodeSet {
    NodeSet::first(turn.nodes.len() as u32).without(NodeSet::first(turn.me.0 + 1))
}

fn tells(all: NodeSet, message: Message, turn: &Turn<'_>) -> bool {
    all.iter().all(|node| turn.sends(node, &|sent| *sent == message))
}

/// A node that was down knows no earlier elections, so the number comes from the clock.
fn number_by_clock(number: u64, turn: &Turn<'_>) -> Due {
    must("number its election by the clock", Time::ZERO + Span::millis(number + 1) > turn.now())
}

impl Duties {
    /// Each timer runs exactly in the role that needs it.
    fn timers(&self, turn: &Turn<'_>) -> Due {
        let Bully { config, standing, .. } = turn.node;
        let patience = config.coordinator * if config.variant == Variant::Original { 2 } else { 1 };
        let asks = *standing == Standing::Asks || self.request.is_some();

        must(
            "wait for `answer` exactly while it asks",
            turn.keeps(Timer::Answer, asks, config.answer),
        )?;
        must(
            "wait for `coordinator` exactly while it expects a leader",
            turn.keeps(Timer::Coordinator, *standing == Standing::Waits, patience),
        )?;
        must(
            "wait for `silence` exactly while it follows",
            turn.keeps(Timer::Silence, matches!(standing, Standing::Follows(_)), config.silence),
        )?;
        must(
            "time its heartbeats",
            turn.keeps(Timer::Heartbeat, *standing == Standing::Leads, config.heartbeat),
        )
    }

    /// The textbook variant: checks how a node reacts to a start, a timer or a message.
    fn textbook(&self, turn: &Turn<'_>) -> Due {
        let epoch = turn.node.epoch;
        match *turn.cause {
            Cause::Boot | Cause::Timer(Timer::Silence | Timer::Coordinator) => self.elect(turn),
            Cause::Timer(Timer::Answer) => self.win(turn),
            Cause::Timer(Timer::Heartbeat) => must(
                "send heartbeats",
                turn.broadcasts(&|sent| *sent == Message::Heartbeat { epoch }),
            ),
            Cause::Message { from, message } => self.receive(from, *message, turn),
            _ => Ok(()),
        }
    }

    /// The textbook variant: checks how a node reacts to a message, depending on the role that it had.
    fn receive(&self, from: NodeId, message: Message, turn: &Turn<'_>) -> Due {
        let Bully { standing, epoch, .. } = *turn.node;
        match (message, self.standing) {
            // The first OK ends the node's own attempt. Further ones change nothing.
            (Message::Ok, Some(Standing::Asks)) => {
                must("wait for the higher node", standing == Standing::Waits)
            }
            (Message::Ok, _) => self.stay(turn),

            // A higher node leads. Its message is outdated if a still higher one has won since.
            (Message::Coordinator { epoch: sent } | Message::Heartbeat { epoch: sent }, before)
                if from > turn.me =>
            {
                let follows_higher =
                    matches!(before, Some(Standing::Follows(leader)) if leader > from);
                if follows_higher && sent <= self.epoch {
                    return self.stay(turn);
                }
                let follows_sender = standing == Standing::Follows(from) && epoch == sent;
                must("follow the leader", follows_sender && turn.sets(Timer::Silence).is_some())
            }

            // A lower node runs an election or claims to lead. This node takes over, unless it is in an election.
            (_, Some(Standing::Asks | Standing::Waits)) => self.stay(turn),
            _ if higher(turn).is_empty() => {
                turn.must_send("announce itself", from, &Message::Coordinator { epoch })
            }
            _ => self.elect(turn),
        }
    }

    /// The node must start an election. The highest node wins it at once.
    fn elect(&self, turn: &Turn<'_>) -> Due {
        if higher(turn).is_empty() {
            return self.win(turn);
        }
        must(
            "ask all higher nodes",
            turn.node.standing == Standing::Asks && tells(higher(turn), Message::Election, turn),
        )
    }

    /// The node must become the leader of a new epoch.
    fn win(&self, turn: &Turn<'_>) -> Due {
        let Bully { standing, epoch, .. } = *turn.node;
        let announces = tells(NodeSet::first(turn.me.0), Message::Coordinator { epoch }, turn);
        must(
            "announce a new epoch to all lower nodes",
            standing == Standing::Leads && epoch > self.epoch && announces,
        )?;
        number_by_clock(epoch, turn)
    }

    /// The node must not change.
    fn stay(&self, turn: &Turn<'_>) -> Due {
        must(
            "keep its role and its timers",
            Some(turn.node.standing) == self.standing && !turn.touches_timers(),
        )
    }

    /// The original variant: works out which round of an election the step must start, and checks that it does.
    fn original(&mut self, turn: &Turn<'_>) -> Due {
        let number = turn.node.reorganisation.number;

        // Choose the next round, as an index into `ROUNDS`.
        let next_round = match *turn.cause {
            Cause::Boot | Cause::Timer(Timer::Silence | Timer::Coordinator) => NEW_ELECTION,

            // Silent nodes count as down in the first two rounds. Later, silence makes the election fail.
            Cause::Timer(Timer::Answer) => match self.request {
                Some((Ask::AreYouThere, _)) => NEW_ELECTION + 1,
                Some((Ask::Halt, _)) => NEW_ELECTION + 2,
                _ => NEW_ELECTION,
            },

            // The leader's periodic check and the requests of others start no round.
            Cause::Timer(Timer::Heartbeat) => {
                let is_check = |sent: &_| *sent == Message::Ask { what: Ask::AreYouNormal, number };
                return must("check all nodes", turn.broadcasts(&is_check));
            }
            Cause::Message { from, message: &Message::Ask { what, number } } => {
                return self.answer(from, what, number, turn);
            }

            // A higher node is up, so this node's election ends.
            Cause::Message { message: &Message::Answer { what, number, .. }, .. }
                if what == Ask::AreYouThere && self.request == Some((what, number)) =>
            {
                self.request = None;
                return must("wait for the higher node", turn.node.standing == Standing::Waits);
            }

            Cause::Message { from, message: &Message::Answer { what, number, yes } } => {
                match self.count_answer(from, what, number, yes, turn) {
                    Some(round) => round,
                    None => return must("go on waiting", !turn.touches_timers()),
                }
            }
            _ => return Ok(()),
        };

        self.start_round(next_round, number, turn)
    }

    /// Records an answer. Returns the round that the node must start because of it, if any.
    fn count_answer(
        &mut self,
        from: NodeId,
        what: Ask,
        number: u64,
        yes: bool,
        turn: &Turn<'_>,
    ) -> Option<usize> {
        // A refusal starts a new election, if it answers the running round or the leader's periodic check.
        let is_awaited = self.request == Some((what, number));
        let leads = self.standing == Some(Standing::Leads);
        let answers_check = leads && what == Ask::AreYouNormal && number == self.epoch;
        if !yes && (is_awaited || answers_check) {
            return Some(NEW_ELECTION);
        }
        if !is_awaited {
            return None;
        }

        self.open = self.open.without(NodeSet::of(from));
        self.up = self.up.or(NodeSet::of(from));

        // The last agreement starts the next round. Only the highest node may end the round of halts before its time.
        let may_end_early = what != Ask::Halt || higher(turn).is_empty();
        let round = ROUNDS.iter().position(|round| *round == what)?;
        if self.open.is_empty() && may_end_early { Some(round + 1) } else { None }
    }

    /// Checks that the node starts this round of its election, or the first later one that has a node to ask.
    fn start_round(&mut self, round: usize, number: u64, turn: &Turn<'_>) -> Due {
        if round == NEW_ELECTION {
            self.up = NodeSet::default();
            self.halted = None;
            number_by_clock(number, turn)?;
        }

        self.request = None;
        for what in ROUNDS.into_iter().skip(round) {
            // Choose who must answer: the higher nodes, the lower ones, and then twice those that have halted.
            self.open = match what {
                Ask::AreYouThere => higher(turn),
                Ask::Halt => {
                    self.halted = Some((number, turn.me));
                    NodeSet::first(turn.me.0)
                }
                _ => self.up,
            };
            if self.open.is_empty() {
                continue;
            }

            self.request = Some((what, number));
            let asks_all = tells(self.open, Message::Ask { what, number }, turn);
            must(
                "start the next round of its election",
                asks_all && turn.sets(Timer::Answer).is_some(),
            )?;
            break;
        }

        // Check that the node leads from the last round on, and not before.
        let must_lead = matches!(self.request, None | Some((Ask::Ready, _)));
        let leads = turn.node.standing == Standing::Leads;
        must("lead exactly when all have accepted it", leads == must_lead)
    }

    /// The original variant: checks a node's answer to a request.
    fn answer(&mut self, from: NodeId, what: Ask, number: u64, turn: &Turn<'_>) -> Due {
        let election = Some((number, from));
        let standing = turn.node.standing;

        // A higher node halts this one, unless a later election has already done so.
        if what == Ask::Halt && from > turn.me && election > self.halted {
            self.halted = election;
            self.request = None;
            must("halt", standing == Standing::Waits && turn.sets(Timer::Coordinator).is_some())?;
        }

        // The node agrees only with the election that has halted it, or with the leader that it follows.
        let yes = match what {
            Ask::AreYouThere => true,
            Ask::Halt | Ask::NewCoordinator => self.halted == election,
            Ask::Ready => {
                self.halted == election && turn.node.reorganisation.coordinator == Some(from)
            }
            Ask::AreYouNormal => standing == Standing::Follows(from) && self.epoch == number,
        };

        if what == Ask::AreYouNormal {
            let restarts_timer = turn.sets(Timer::Silence).is_some();
            must("restart its timer exactly for its own leader", restarts_timer == yes)?;
        }
        let duty = if yes { "agree" } else { "refuse" };
        turn.must_send(duty, from, &Message::Answer { what, number, yes })
    }
}

const ROUNDS: [Ask; 4] = [Ask::AreYouThere, Ask::Halt, Ask::NewCoordinator, Ask::Ready];

//! The original variant by Garcia-Molina: halt all nodes, appoint a leader, define the task (1982, section
//! III and its appendix).

use super::{Ask, Bug, Bully, Message, Standing, Timer};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, NodeSet, VecSet, narrate};
use std::fmt;

/// The paper's status of a node. Its value "Down" is not needed, because a node that is down has no state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub enum Status {
    /// It has no coordinator.
    #[default]
    Election,
    /// It has a coordinator but no task yet.
    Reorganisation,
    /// It has a coordinator and a task.
    Normal,
}

/// The paper's state vector.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Reorganisation {
    /// The status.
    pub status: Status,
    /// Its coordinator, unless it is in an election.
    pub coordinator: Option<NodeId>,
    /// Its task in normal operation, identified by the election in which it was defined.
    pub task: Option<u64>,
    /// The node that halted it last, and the number of the election.
    halted: Option<(NodeId, u64)>,
    /// The nodes that it has halted. It considers them up.
    up: VecSet<NodeId>,
    /// Nodes that have not answered the current request.
    open: VecSet<NodeId>,
    asks: Option<Ask>,
    /// The number of its own election.
    pub(super) number: u64,
}

impl fmt::Display for Reorganisation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((by, number)) = self.halted {
            write!(f, ", {:?}, halted by {by} in {number}", self.status)?;
        }
        self.task.map_or(Ok(()), |task| write!(f, ", task {task}"))
    }
}

impl Bully {
    /// The paper's state vector.
    pub fn reorganisation(&self) -> &Reorganisation {
        &self.reorganisation
    }

    /// Asks all higher nodes whether they are up.
    pub(super) fn find_higher_nodes(&mut self, ctx: &mut Context<Self>) {
        let number = self.new_number(ctx).max(self.reorganisation.number + 1);
        self.reorganisation = Reorganisation { number, ..Reorganisation::default() };
        let higher: Vec<NodeId> = self.higher(ctx).collect();
        match higher.is_empty() {
            true => self.halt_lower_nodes(ctx),
            false => self.ask_all(Ask::AreYouThere, higher, ctx),
        }
    }

    /// Starts a round of the election: sends a request to these nodes, and waits for their answers.
    fn ask_all(&mut self, what: Ask, nodes: Vec<NodeId>, ctx: &mut Context<Self>) {
        let number = self.reorganisation.number;
        self.reorganisation.asks = Some(what);
        if !nodes.is_empty() {
            let kind = Message::KINDS[Message::Ask { what, number }.kind()];
            narrate!(
                ctx,
                Routine,
                "sends {kind} to {}",
                NodeSet::from_iter(nodes.iter().copied()).in_words()
            );
        }
        for node in &nodes {
            ctx.send(*node, Message::Ask { what, number });
        }
        self.reorganisation.open = nodes.into_iter().collect();
        ctx.set_timer(Timer::Answer, self.config.answer);
    }

    /// No higher node is up: halts all lower nodes.
    fn halt_lower_nodes(&mut self, ctx: &mut Context<Self>) {
        self.reorganisation.halted = Some((self.id, self.reorganisation.number));
        let lower: Vec<NodeId> = self.lower().collect();
        if self.bugs.on(Bug::BullyHaltSkipped) {
            self.reorganisation.up = lower.into_iter().collect();
            return self.appoint(ctx);
        }

        match lower.is_empty() {
            true => self.appoint(ctx),
            false => self.ask_all(Ask::Halt, lower, ctx),
        }
    }

    /// Announces itself as the coordinator to all halted nodes.
    fn appoint(&mut self, ctx: &mut Context<Self>) {
        self.reorganisation.status = Status::Reorganisation;
        self.reorganisation.coordinator = Some(self.id);
        let up: Vec<NodeId> = self.reorganisation.up.iter().copied().collect();
        match up.is_empty() {
            true => self.define_task(ctx),
            false => self.ask_all(Ask::NewCoordinator, up, ctx),
        }
    }

    /// All nodes have accepted: defines their task, and leads from now on.
    fn define_task(&mut self, ctx: &mut Context<Self>) {
        self.epoch = self.reorganisation.number;
        self.standing = Standing::Leads;
        self.reorganisation.status = Status::Normal;
        self.reorganisation.task = Some(self.epoch);
        ctx.claim(Fact::Leads { epoch: self.epoch });

        let up: Vec<NodeId> = self.reorganisation.up.iter().copied().collect();
        self.ask_all(Ask::Ready, up, ctx);
        if self.reorganisation.open.is_empty() {
            ctx.cancel_timer(Timer::Answer);
        }

        ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
    }

    /// The procedure Check: the coordinator checks whether all nodes are in normal operation, including those
    /// that were down.
    pub(super) fn check_members(&mut self, ctx: &mut Context<Self>) {
        let number = self.reorganisation.number;
        let all = ctx.peers();
        let members = self.reorganisation.up.clone();
        let skipped = self.bugs.on(Bug::BullyCheckSkipped);
        for node in all.filter(|node| !skipped || members.contains(node)) {
            ctx.send(node, Message::Ask { what: Ask::AreYouNormal, number });
        }
        ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
    }

    /// Handles a request and answers it.
    pub(super) fn on_ask(&mut self, from: NodeId, what: Ask, number: u64, ctx: &mut Context<Self>) {
        let yes = match what {
            Ask::AreYouThere => true,
            Ask::AreYouNormal => self.is_normal_under(from, number, ctx),
            Ask::Halt => self.halt_for(from, number, ctx),
            Ask::NewCoordinator => self.accept(from, number, ctx),
            Ask::Ready => self.begin_task(from, number, ctx),
        };
        ctx.send(from, Message::Answer { what, number, yes });
    }

    /// Whether this node works on the task that the sender has defined. If so, the request is also a heartbeat.
    fn is_normal_under(&mut self, from: NodeId, number: u64, ctx: &mut Context<Self>) -> bool {
        let state = &self.reorganisation;
        if state.coordinator != Some(from) || state.task != Some(number) {
            return self.bugs.on(Bug::BullyCheckSkipped);
        }
        ctx.set_timer(Timer::Silence, self.config.silence);
        true
    }

    /// Decides whether to halt for another node. Only a higher node may halt this one. If two do, the later
    /// election wins, whichever request arrives first. The node that runs the earlier election has been
    /// halted too, or will be before the later election appoints a leader.
    fn halt_for(&mut self, from: NodeId, number: u64, ctx: &mut Context<Self>) -> bool {
        let known = self.reorganisation.halted.map(|(by, number)| (number, by));
        // A request that arrives twice gets the same answer.
        if known == Some((number, from)) {
            return true;
        }
        if from < self.id || known > Some((number, from)) {
            let why = if from < self.id {
                "that node is lower"
            } else {
                "a later election has halted it"
            };
            narrate!(ctx, Refusal, "does not halt, because {why}");
            return false;
        }

        narrate!(ctx, Routine, "halts");
        self.wait_for_a_coordinator(ctx);
        self.reorganisation = Reorganisation {
            number: self.reorganisation.number.max(number),
            halted: Some((from, number)),
            ..Reorganisation::default()
        };
        true
    }

    /// Gives up the current role, and waits for a limited time until a higher node has won.
    fn wait_for_a_coordinator(&mut self, ctx: &mut Context<Self>) {
        for timer in [Timer::Silence, Timer::Answer, Timer::Heartbeat] {
            ctx.cancel_timer(timer);
        }
        if matches!(self.standing, Standing::Leads | Standing::Follows(_)) {
            ctx.claim(Fact::Follows { epoch: self.epoch });
        }
        self.standing = Standing::Waits;
        ctx.set_timer(Timer::Coordinator, self.config.patience());
    }

    /// Accepts a new coordinator if it has halted this node.
    fn accept(&mut self, from: NodeId, number: u64, ctx: &mut Context<Self>) -> bool {
        let state = &mut self.reorganisation;
        let is_halted = state.halted == Some((from, number));
        if is_halted && state.coordinator == Some(from) {
            // The request arrived twice and was already accepted.
            return true;
        }

        let may_be = is_halted && state.status == Status::Election;
        if !may_be && !self.bugs.on(Bug::BullyHaltSkipped) {
            narrate!(
                ctx,
                Refusal,
                "refuses {from} as coordinator, because {from} has not halted it"
            );
            return false;
        }

        narrate!(ctx, Routine, "accepts {from} as coordinator");
        state.status = Status::Reorganisation;
        state.coordinator = Some(from);
        ctx.set_timer(Timer::Coordinator, self.config.patience());
        true
    }

    /// Accepts the task only of the election for which this node was halted.
    fn begin_task(&mut self, from: NodeId, number: u64, ctx: &mut Context<Self>) -> bool {
        let is_unhalted = self.bugs.on(Bug::BullyHaltSkipped);
        let state = &mut self.reorganisation;
        let is_own_coordinator = state.coordinator == Some(from)
            && (state.halted == Some((from, number)) || is_unhalted);
        if !is_own_coordinator || state.status != Status::Reorganisation {
            return is_own_coordinator && state.task == Some(number);
        }

        // The election is over for this node, and it follows the coordinator.
        narrate!(ctx, Routine, "follows {from}");
        state.status = Status::Normal;
        state.task = Some(number);
        self.epoch = number;
        self.standing = Standing::Follows(from);
        ctx.claim(Fact::Follows { epoch: number });
        ctx.cancel_timer(Timer::Coordinator);
        ctx.set_timer(Timer::Silence, self.config.silence);
        true
    }

    /// Handles the answer to a request.
    pub(super) fn on_answer(
        &mut self,
        from: NodeId,
        what: Ask,
        number: u64,
        yes: bool,
        ctx: &mut Context<Self>,
    ) {
        // Ignore the answers of an earlier election.
        if number != self.reorganisation.number {
            return;
        }

        match (what, yes) {
            // The leader has found a node outside normal operation. A new election brings that node back in.
            (Ask::AreYouNormal, false) if self.standing == Standing::Leads => {
                self.hold_election(ctx);
            }
            (Ask::AreYouNormal, _) => {}

            // A higher node is up, so this node leaves the election to it.
            (Ask::AreYouThere, _) if self.reorganisation.asks == Some(what) => {
                narrate!(
                    ctx,
                    Refusal,
                    "gives up its election, because the higher node {from} is up"
                );
                self.reorganisation.asks = None;
                self.wait_for_a_coordinator(ctx);
            }

            // In the other rounds, one refusal makes the node start again.
            (_, true) if self.reorganisation.asks == Some(what) => self.count(from, what, ctx),
            (_, false) if self.reorganisation.asks == Some(what) => self.hold_election(ctx),
            _ => {}
        }
    }

    /// Counts a node that has agreed. The round ends early when all have agreed.
    fn count(&mut self, from: NodeId, what: Ask, ctx: &mut Context<Self>) {
        if !self.reorganisation.open.remove(&from) {
            return;
        }

        if what == Ask::Halt {
            self.reorganisation.up.insert(from);
            // A node that has just restarted may have missed the halt of a higher node. That halt arrives here before
            // the time for answers has passed.
            if self.higher(ctx).next().is_some() {
                return;
            }
        }

        if self.reorganisation.open.is_empty() {
            ctx.cancel_timer(Timer::Answer);
            self.continue_election(ctx);
        }
    }

    /// The time limit for answers has passed: nodes that have not answered are down. Before a leader is
    /// appointed, the election continues without them. Afterwards, a new election is needed.
    pub(super) fn on_answers_due(&mut self, ctx: &mut Context<Self>) {
        match self.reorganisation.asks {
            Some(Ask::AreYouThere | Ask::Halt) => self.continue_election(ctx),
            Some(Ask::NewCoordinator | Ask::Ready) => self.hold_election(ctx),
            Some(Ask::AreYouNormal) | None => {}
        }
    }

    /// Starts the round that follows the one that has just ended.
    fn continue_election(&mut self, ctx: &mut Context<Self>) {
        match self.reorganisation.asks.take() {
            Some(Ask::AreYouThere) => self.halt_lower_nodes(ctx),
            Some(Ask::Halt) => self.appoint(ctx),
            Some(Ask::NewCoordinator) => self.define_task(ctx),
            Some(Ask::Ready | Ask::AreYouNormal) | None => {}
        }
    }
}

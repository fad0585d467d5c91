//! What clients do after the faults. Each task is tried again until it succeeds, or until the recovery time
//! is over.

use super::acknowledged::Acknowledged;
use super::demands::{NODES_RECOVER, WRITES_AGAIN};
use super::operations::Step;
use super::refusal::Exchange;
use super::survival::{Fate, Survival};
use super::wire::FOUND_OTHER;
use super::{Cluster, Debt, FINAL_READS, Op, Workload};
use crate::json::Json;
use sim_core::sorted::{VecMap, VecSet};
use sim_core::{Ending, NodeId, RequestId, Span, Time};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The pause before a task that has failed is tried again, and before a final read that lacked an update.
pub(crate) const RETRY: Span = Span::millis(200);
pub(crate) const REPEAT: Span = Span::secs(1);
/// How often a node that has served is asked, once it is ready, before its refusal is accepted.
const PATIENCE: u32 = 15;
/// No random operation appends or sends a value from here on.
const UNUSED: i64 = 1_000_000_000;

/// Which tasks a run has.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Scope {
    #[default]
    Nothing,
    /// Only the reads of keys.
    Keys,
    All,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Goal {
    /// Any node takes a write.
    Write,
    /// Any node reads this key, and shows the acknowledged writes of transactions. Keys are in use only for a short
    /// time, so a later loss would go unnoticed.
    Key(i64),
    /// This node answers, if only with a refusal.
    Answer(NodeId),
    /// This node shows all updates of a set or a counter, or delivers the last jobs of a queue.
    FinalRead(NodeId),
    /// One read at a node that serves. It follows the refusal of another node, which would otherwise start an outage.
    Witness(NodeId),
}

struct Task {
    goal: Goal,
    /// The only client that does it.
    owner: Option<NodeId>,
    failures: u32,
    /// How many attempts have found their node ready, and whether the last one has.
    ready_attempts: u32,
    was_ready: bool,
    was_refused: bool,
    /// The nodes at which its operation has succeeded.
    served_by: VecSet<NodeId>,
    due: Time,
}

impl Task {
    fn new(goal: Goal, owner: Option<NodeId>, due: Time) -> Task {
        Task {
            goal,
            owner,
            failures: 0,
            ready_attempts: 0,
            was_ready: false,
            was_refused: false,
            served_by: VecSet::new(),
            due,
        }
    }

    fn was_served(&self) -> bool {
        !self.served_by.is_empty()
    }

    /// Whether this client may do it.
    fn is_for(&self, client: NodeId) -> bool {
        self.owner.is_none_or(|owner| owner == client)
    }
}

/// What a client does next.
pub(crate) enum Next {
    Ask(NodeId, Op),
    Wait(Span),
    Nothing,
}

/// The end of an operation.
pub(crate) struct Ended<'a> {
    pub id: RequestId,
    pub node: NodeId,
    pub op: &'a Op,
    pub ending: &'a Ending<Json>,
    pub exchange: &'a Exchange,
    pub at: Time,
    /// For a final dequeue, or balances that do not fit: the pause before the next attempt.
    pub again: Option<Span>,
}

#[derive(Default)]
pub(crate) struct Recovery {
    pub scope: Scope,
    /// Whether a read may get no reply: a program need not repeat a lost message, or serve without one of its nodes.
    pub excuses_silence: bool,
    workload: Workload,
    /// No write starts after this time, so that the final reads can still follow.
    last_write: Time,
    open: VecDeque<Task>,
    taken: VecMap<NodeId, Task>,
    acknowledged: Acknowledged,
    pub survival: Survival,
    /// The middle of the recovery time, and the number of nodes that clients ask.
    pub half_time: Time,
    nodes: u32,
    /// The keys with an acknowledged write, and the highest key of any write.
    keys: BTreeSet<i64>,
    highest_key: i64,
    /// The keys of all operations, and whether a read has shown that a key without a value can be read.
    used: BTreeSet<i64>,
    reads_empty_keys: bool,
    has_write: bool,
    /// The accounts of a bank, and how many transfers of tasks have found too little money.
    accounts: i64,
    declined: i64,
    /// The nodes that a client looks after.
    assigned: VecSet<NodeId>,
    /// The nodes that have answered, each with whether an operation has succeeded there.
    pub answered: VecMap<NodeId, bool>,
    /// The nodes that have served a task themselves, and the last one that was asked with success.
    pub recovered: VecSet<NodeId>,
    /// Those that had served, and have refused their last task. This is a violation only if all must serve.
    pub refusing: VecSet<NodeId>,
    pub must_all_serve: bool,
    /// Those whose last error may have been a refusal that the client reported late.
    pub doubtful: VecSet<NodeId>,
    working: Option<NodeId>,
    down: VecSet<NodeId>,
    /// The last final read of each node, and the earlier ones.
    pub final_reads: VecMap<NodeId, RequestId>,
    pub repeated: VecSet<RequestId>,
    /// The client and the time of each call, and the numbers of writes and of reads of keys among them.
    pub calls: VecSet<(NodeId, Time)>,
    pub writes: u64,
    pub reads: u64,
    /// How many calls have succeeded, have failed, and have ended without a result.
    endings: [u64; 3],
}

pub(crate) fn final_read(workload: Workload) -> Op {
    if workload == Workload::Queue { Op::FinalDequeue } else { Op::FinalRead }
}

/// Whether a `cas` was served, but has found another value.
fn has_found_other(ending: &Ending<Json>) -> bool {
    matches!(ending, Ending::Ok(result) if result.0 == FOUND_OTHER)
}

impl Recovery {
    pub(crate) fn new(
        scope: Scope,
        workload: Workload,
        accounts: u32,
        last_write: Time,
    ) -> Recovery {
        Recovery { scope, workload, accounts: accounts.into(), last_write, ..Recovery::default() }
    }

    fn add(&mut self, goal: Goal, owner: Option<NodeId>, due: Time) {
        self.open.push_back(Task::new(goal, owner, due));
    }

    /// The load has writes, so one must succeed.
    pub(crate) fn demand_write(&mut self) {
        if self.scope == Scope::All
            && self.workload.has_writes()
            && !std::mem::replace(&mut self.has_write, true)
        {
            self.add(Goal::Write, None, Time::ZERO);
        }
    }

    /// An old request can time out after the last write. Without another success, the quiet time before the final reads
    /// would count as an outage.
    fn write_after_late_failure(&mut self, now: Time) {
        if self.workload.has_final_reads()
            && self.has_write
            && now + REPEAT <= self.last_write
            && self.open.iter().chain(self.taken.values()).all(|task| task.goal != Goal::Write)
        {
            self.add(Goal::Write, None, Time::ZERO);
        }
    }

    /// A client starts its tasks, and looks after these nodes. Final reads start when it is `quiet`.
    pub(crate) fn join(
        &mut self,
        client: NodeId,
        nodes: impl Iterator<Item = NodeId>,
        quiet: Time,
    ) {
        // A key without an acknowledged write can still have a lock that is never released.
        for key in std::mem::take(&mut self.used) {
            if (self.reads_empty_keys || self.workload == Workload::Bank)
                && !self.keys.contains(&key)
            {
                self.add(Goal::Key(key), None, Time::ZERO);
            }
        }
        if self.scope != Scope::All {
            return;
        }
        for node in nodes {
            match self.workload {
                _ if !self.assigned.insert(node) => {}
                // Its clients poll the logs of each node by themselves.
                Workload::Kafka => {}
                other if other.has_final_reads() => {
                    self.add(Goal::FinalRead(node), Some(client), quiet)
                }
                _ if self.answered.contains_key(&node) => {
                    self.add(Goal::Answer(node), Some(client), Time::ZERO)
                }
                _ => {}
            }
        }
    }

    pub(crate) fn on_call(&mut self, op: &Op) {
        self.acknowledged.on_call(self.workload, op);
        let log = if let Op::Send { key, .. } = op { Some(*key) } else { None };
        self.highest_key =
            op.written_keys().into_iter().chain(log).fold(self.highest_key, i64::max);
        if !op.is_read() {
            self.demand_write();
        }
    }

    /// The followers of a program may ignore clients, so one failure means nothing there.
    fn is_tried(&self, task: &Task) -> bool {
        match task.goal {
            // A node that has not replied may have the key.
            Goal::Key(_) if self.excuses_silence && task.served_by.len() < self.nodes as usize => {
                false
            }
            // A missing write may only be late, until each node was asked and the attempts have gone on for long.
            Goal::Key(key) if task.was_served() && self.survival.lacks(key) => {
                task.failures > self.nodes && task.due >= self.half_time
            }
            _ => task.failures > u32::from(self.scope == Scope::Keys),
        }
    }

    /// Whether this client reads a key as a task.
    pub(crate) fn reads_key(&self, client: NodeId) -> bool {
        self.taken.get(&client).is_some_and(|task| matches!(task.goal, Goal::Key(_)))
    }

    fn is_wanted(&self, task: &Task, now: Time) -> bool {
        match task.goal {
            Goal::Write => now <= self.last_write,
            // Leave time for the load, which must show that the cluster serves other keys.
            Goal::Key(_) if self.excuses_silence && !task.was_served() => now <= self.half_time,
            Goal::Key(_) | Goal::Witness(_) => true,
            Goal::Answer(node) | Goal::FinalRead(node) => !self.down.contains(&node),
        }
    }

    /// Gives a client the first task that is due and that it may take, or says how long it must wait.
    pub(crate) fn next(
        &mut self,
        client: NodeId,
        now: Time,
        asked: &[NodeId],
        cluster: &dyn Cluster,
    ) -> Next {
        self.nodes = asked.len() as u32;

        // If no task is due, let the client wait for the next one. Without any task left, it is done.
        let Some(index) = self.open.iter().position(|task| self.is_due(task, client, now)) else {
            let own = self.remaining_tasks(client, now).filter(|task| task.is_for(client));
            return match own.map(|task| task.due).min() {
                Some(due) => Next::Wait(due.since(now).max(Span::millis(20))),
                None => Next::Nothing,
            };
        };
        let mut task = self.open.remove(index).expect("it was found");

        // Ask the node that has served last, and after each failure another one. Only the leader, or only the owner of
        // a key, may serve.
        let turn = match task.failures {
            0 => asked.iter().position(|node| Some(*node) == self.working).unwrap_or(0),
            failures => failures as usize,
        };
        let any = asked[turn % asked.len()];
        let (node, op) = match task.goal {
            Goal::Write => (any, self.write()),
            Goal::Key(key) => (any, self.read(key)),
            Goal::Answer(node) | Goal::Witness(node) => (node, self.read(self.highest_key)),
            Goal::FinalRead(node) => (node, final_read(self.workload)),
        };

        // A server in a new role may serve without the line of `ready`.
        task.was_ready = cluster.is_ready(node) || self.recovered.contains(&node);
        task.ready_attempts += u32::from(task.was_ready);

        // The task stays taken until its operation ends.
        self.reads += u64::from(matches!(task.goal, Goal::Key(_)));
        self.calls.insert((client, now));
        self.taken.insert(client, task);
        Next::Ask(node, op)
    }

    /// Whether this client may take the task now. A final read waits for all writes, because none may follow it.
    fn is_due(&self, task: &Task, client: NodeId, now: Time) -> bool {
        if !task.is_for(client) || !self.is_wanted(task, now) || task.due > now {
            return false;
        }
        let is_final_read = matches!(task.goal, Goal::FinalRead(_));
        !is_final_read || self.remaining_tasks(client, now).all(|other| other.goal != Goal::Write)
    }

    /// Lists the tasks that any client has taken, and the open ones that this client may take.
    fn remaining_tasks(&self, client: NodeId, now: Time) -> impl Iterator<Item = &Task> {
        let open =
            self.open.iter().filter(move |task| task.is_for(client) && self.is_wanted(task, now));
        self.taken.values().chain(open)
    }

    /// A write that cannot hide the loss of another one.
    fn write(&mut self) -> Op {
        self.writes += 1;
        let key = self.highest_key.saturating_add(1);
        let value = UNUSED + self.writes as i64;
        match self.workload {
            Workload::LinKv => Op::Write { key, value: 1 },
            Workload::TxnListAppend => Op::Txn(vec![Step::Append(key, value)]),
            Workload::TxnRwRegister => Op::Txn(vec![Step::Write(key, value)]),
            Workload::Kafka => Op::Send { key: self.highest_key, message: value },
            Workload::Broadcast => Op::Broadcast(self.acknowledged.new_element()),
            Workload::GSet => Op::Add(self.acknowledged.new_element()),
            Workload::Queue => Op::Enqueue(value),
            Workload::Bank => {
                let from = self.declined % self.accounts;
                Op::Transfer { from, to: (from + 1) % self.accounts, amount: 1 }
            }
            _ => Op::Add(0),
        }
    }

    /// A read, or the only operation of a load without reads.
    fn read(&self, key: i64) -> Op {
        match self.workload {
            Workload::LinKv => Op::Get { key },
            Workload::Echo => Op::Echo("Please echo".into()),
            Workload::UniqueIds => Op::Generate,
            Workload::Lock => Op::Acquire,
            Workload::Bank => Op::Read,
            other if other.has_final_reads() => Op::Read,
            _ => Op::Txn(vec![Step::Read(key)]),
        }
    }

    /// Records the end of an operation. A client calls this for each one until it has no task left.
    pub(crate) fn on_end(&mut self, ended: &Ended<'_>) {
        let Ended { id, node, op, ending, exchange, at, .. } = *ended;
        let is_ok = matches!(ending, Ending::Ok(_));
        let is_refusal = !is_ok && exchange.is_refusal(node, at);
        let is_complete = self.acknowledged.on_end(self.workload, op, ending);
        if is_ok || is_refusal {
            *self.answered.entry(node).or_default() |= is_ok;
        }

        let Some(task) = self.taken.remove(&id.client) else {
            return self.on_end_of_load(op, ending, at);
        };

        // Count the attempt, and record what it shows about the node.
        let [ok, failed, unknown] = &mut self.endings;
        match ending {
            Ending::Ok(_) => *ok += 1,
            Ending::Fail => *failed += 1,
            _ => *unknown += 1,
        }
        if is_ok {
            self.working = Some(node);
            if exchange.received.contains_key(&node) {
                self.recovered.insert(node);
            }
        }

        // Record whether the node refuses. Only a success, or a task with an owner, shows that.
        if task.owner.is_some() || is_ok {
            self.refusing.remove(&node);
            self.doubtful.remove(&node);
            if is_refusal && self.answered[&node] {
                self.refusing.insert(node);
            } else if !is_refusal && exchange.may_be_refusal(node) {
                self.doubtful.insert(node);
            }
        }

        if is_refusal && task.owner.is_some() && (self.answered[&node] || !task.was_ready) {
            self.call_witness(node);
        }

        if !self.completes(&task, ended, is_refusal, is_complete) {
            self.retry(task, ended, is_refusal);
        }
    }

    /// Lets a node that has served show that the cluster works, although this one has refused. A queue has no read.
    fn call_witness(&mut self, refusing: NodeId) {
        let Some(node) = self.working.filter(|node| *node != refusing) else { return };
        let goal = Goal::Witness(node);
        if self.workload != Workload::Queue && self.open.iter().all(|task| task.goal != goal) {
            self.open.push_front(Task::new(goal, None, Time::ZERO));
        }
    }

    /// Opens a task again after an attempt that has not completed it.
    fn retry(&mut self, mut task: Task, ended: &Ended<'_>, is_refusal: bool) {
        let Ended { ending, at, again, .. } = *ended;
        let is_ok = matches!(ending, Ending::Ok(_));

        // Choose the pause. A `cas` that has only found another value needs just a short one.
        let is_declined = task.goal == Goal::Write && has_found_other(ending);
        if is_declined {
            self.declined += 1;
        }
        let again = match task.goal {
            _ if is_declined => Some(Span::millis(20)),
            // A key that lacks a write is read at one node after the other.
            Goal::Key(key) if is_ok && self.survival.lacks(key) => {
                Some(Span(REPEAT.0 / 2 / u64::from(self.nodes)))
            }
            _ => again,
        };
        let is_stuck = self.scope == Scope::Keys && task.failures >= PATIENCE;
        let due = at + again.unwrap_or(if is_ok || is_stuck { REPEAT } else { RETRY });
        if is_ok {
            task.served_by.insert(ended.node);
        }
        let task = Task { failures: task.failures + 1, was_refused: is_refusal, due, ..task };

        // Put a task of keys first. The timeouts of programs are long, so only a few tasks can get enough attempts.
        let index = if self.scope == Scope::Keys { 0 } else { self.open.len() };
        self.open.insert(index, task);
    }

    /// Records the end of an operation that is no task. Each key with an acknowledged write must be read later.
    fn on_end_of_load(&mut self, op: &Op, ending: &Ending<Json>, at: Time) {
        let is_ok = matches!(ending, Ending::Ok(_));
        self.used.extend(op.keys());
        if let Ending::Ok(result) = ending {
            self.reads_empty_keys |= result.0.contains("null") || result.0.contains("[]");
        }

        // A write can end after the read of its key has started, and then needs another one. The books of a bank allow
        // for such a transfer.
        for key in op.written_keys().into_iter().filter(|_| is_ok) {
            let is_new = self.keys.insert(key);
            let is_planned = self.open.iter().rev().any(|task| task.goal == Goal::Key(key));
            if is_new || !is_planned && self.workload != Workload::Bank {
                self.add(Goal::Key(key), None, Time::ZERO);
            }
        }
        if !is_ok {
            self.write_after_late_failure(at);
        }
    }

    /// Whether this end of an operation completes its task. It also records a final read that has succeeded.
    /// `is_complete` says that it is a read which shows all acknowledged updates.
    fn completes(
        &mut self,
        task: &Task,
        ended: &Ended<'_>,
        is_refusal: bool,
        is_complete: bool,
    ) -> bool {
        let Ended { id, node, op, ending, again, .. } = *ended;
        let is_ok = matches!(ending, Ending::Ok(_));
        match task.goal {
            Goal::Write => is_ok && !has_found_other(ending),
            Goal::Key(key) => {
                let Ending::Ok(result) = ending else { return false };
                self.survival.on_final_read(id.client, key, result);
                again.is_none() && !self.survival.lacks(key)
            }
            Goal::Witness(_) => true,

            // A refusal is an answer too, once the node is ready. But one that has served before gets more attempts.
            Goal::Answer(_) if self.refusing.contains(&node) => {
                !self.must_all_serve && task.ready_attempts > PATIENCE
            }
            Goal::Answer(_) => is_ok || is_refusal && task.was_ready,

            Goal::FinalRead(_) if is_ok => {
                self.repeated.extend(self.final_reads.insert(node, id));
                if op.is_dequeue() { again.is_none() } else { is_complete }
            }
            // A node that has served may only be late, and may then show a loss.
            Goal::FinalRead(_) => {
                is_refusal
                    && task.was_ready
                    && !self.answered[&node]
                    && !self.final_reads.is_empty()
            }
        }
    }

    /// The open tasks. Those with a property violate it if the recovery time ends now.
    pub(crate) fn unfinished(&mut self, down: VecSet<NodeId>) -> Vec<Debt> {
        self.down = down;
        let all = self.open.iter().filter(|task| task.failures > 0).chain(self.taken.values());
        let untried =
            self.open.iter().find(|task| task.failures == 0 && self.is_wanted(task, Time::ZERO));
        let wanted = all.chain(untried).filter(|task| self.is_wanted(task, Time::ZERO));
        wanted.map(|task| self.debt_of(task)).collect()
    }

    /// Returns what an open task violates if the recovery time ends now. The default debt only keeps the run going.
    fn debt_of(&self, task: &Task) -> Debt {
        if !self.is_tried(task) {
            return Debt::default();
        }
        let is_excused_refusal = task.was_refused && !self.final_reads.is_empty();

        match task.goal {
            Goal::Write => Debt::new(WRITES_AGAIN.name, "no node took a write".into()),

            Goal::Witness(_) => Debt::default(),

            // Some node must be able to read each key, and must have each acknowledged write.
            Goal::Key(key) if task.was_served() => match self.survival.describe(key, Fate::Lost) {
                Some(write) => Debt::new(
                    FINAL_READS,
                    format!("lost-writes: {write}, but no final read showed it"),
                ),
                None => Debt::default(),
            },
            Goal::Key(_) if self.workload == Workload::Bank => {
                Debt::new(FINAL_READS, "no node could read the balances".into())
            }
            Goal::Key(key) if !self.keys.contains(&key) => {
                Debt::new(FINAL_READS, format!("key {key} was used, but no node could read it"))
            }
            Goal::Key(key) => Debt::new(
                FINAL_READS,
                format!("key {key} has an acknowledged write, but no node could read it"),
            ),

            // Each node that has answered before must answer again. A refusal counts, unless all must serve.
            Goal::Answer(node) | Goal::FinalRead(node)
                if self.must_all_serve && self.refusing.contains(&node) =>
            {
                Debt::of(node, NODES_RECOVER.name, "had served before, but only refused")
            }
            Goal::Answer(_) if task.was_refused => Debt::default(),
            Goal::Answer(node) => Debt::of(
                node,
                NODES_RECOVER.name,
                "is up and had answered before, but gave no answer",
            ),

            // Each node must answer a final read. It may refuse if another one has served.
            Goal::FinalRead(node) if self.final_reads.contains_key(&node) || is_excused_refusal => {
                Debt::default()
            }
            Goal::FinalRead(_) if task.was_refused => {
                Debt::new(FINAL_READS, "no final read succeeded".into())
            }
            Goal::FinalRead(node) => Debt::of(node, FINAL_READS, "did not answer a final read"),
        }
    }

    /// Takes the reads of keys out of the measures, which a scenario with a fixed number of operations may expect.
    pub(crate) fn uncount(&self, counts: &mut BTreeMap<String, u64>) {
        let [ok, failed, unknown] = self.endings;
        let own = [
            ("operations", self.reads),
            ("ok", ok),
            ("reads", ok),
            ("failed", failed),
            ("unknown", unknown),
        ];
        for (measure, own) in own {
            if let Some(count) = counts.get_mut(measure) {
                *count = count.saturating_sub(own);
            }
        }
    }

    /// Whether the time was too short to try each task of this property.
    pub(crate) fn is_untried(&self, property: &str) -> bool {
        let is_of = |goal| match goal {
            Goal::Write => WRITES_AGAIN.name,
            Goal::Answer(_) => NODES_RECOVER.name,
            Goal::Key(_) | Goal::FinalRead(_) => FINAL_READS,
            Goal::Witness(_) => "",
        };
        let mut all = self.open.iter().chain(self.taken.values());
        all.any(|task| {
            !self.is_tried(task) && is_of(task.goal) == property && self.is_wanted(task, Time::ZERO)
        })
    }
}

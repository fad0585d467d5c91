//! Whether a cluster works again after the faults: it decides, it commits, and each live node catches up.

use super::terms::Work;
use super::{Algorithm, Baseline, Facts, SPREAD, Survivors};
use checkers::properties::CATCH_UP;
use sim_core::{NodeId, Property, Span, Time};

pub(crate) const DECIDES_AGAIN: Property = Property::liveness(
    "decides-again",
    "after all faults have healed, a cluster that gets requests decides new values again",
);
pub(crate) const COMMITS_AGAIN: Property = Property::liveness(
    "commits-again",
    "after all faults have healed and every node is up, a new transaction commits",
);

/// A decision in the first moments of the recovery may only be one that a fault had delayed.
const BACKLOG: Span = Span::secs(1);
/// A program need not repeat a request that met the recovery, so it gets this many.
const ATTEMPTS: u64 = 3;
/// This many aborts in a row are no chance, if most transactions commit without faults.
const ABORTS_IN_A_ROW: usize = 15;

/// What a promise with a deadline would be if the run ended now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    Met,
    /// What has not happened.
    Late(String),
    /// Why this run does not test it.
    Untested(&'static str),
    /// It is not met, but the scenario may not have allowed it. Another seed may test it. This says what to write.
    Unclear(String),
    /// It is not met although the nodes had work, but that proves no violation. This says what to write.
    Suspicious(String),
    /// The requests had run out before the faults ended. Another seed may test it.
    Unasked,
}

/// Whether the nodes would still make progress at this time without faults. Only a further run shows it.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Endurance {
    #[default]
    Unknown,
    Wanted,
    GoesOn,
    Stops,
}

#[derive(Default)]
pub(crate) struct Progress {
    /// Of the promises that apply, at the last look.
    pub standings: Vec<(&'static str, Standing)>,
    pub endurance: Endurance,
    /// How often a node has got work since the faults.
    attempts: u64,
    /// If the work stops by itself: all that the nodes get done without faults.
    pub fault_free: Baseline,
    /// Whether all that work was done before the last fault ended.
    pub has_run_out: bool,
    /// When a fault last began or ended.
    pub(super) last_fault: Time,
    /// When a node last got work, or any message from a node that may be a client.
    last_request: Option<Time>,
    /// The number of the slot that a node lacked at the last look.
    pub(super) missed_slot: Option<u64>,
}

/// How far the decisions or the commits of a run have got.
struct Output {
    /// What is missing after the faults.
    lack: &'static str,
    count: usize,
    fault_free_count: usize,
    last: Time,
}

impl Progress {
    pub(crate) fn standing(&self, property: &str) -> Option<&Standing> {
        Some(&self.standings.iter().find(|(name, _)| *name == property)?.1)
    }

    pub(crate) fn needs_work(&self) -> bool {
        let is_unmet = |property: Property| {
            self.standing(property.name).is_some_and(|standing| *standing != Standing::Met)
        };
        [DECIDES_AGAIN, COMMITS_AGAIN, CATCH_UP].into_iter().any(is_unmet)
    }
}

impl Facts {
    pub(crate) fn on_work(&mut self, node: NodeId) {
        self.incarnations.on_work(node);
        self.progress.attempts += u64::from(self.incarnations.now > self.terms.healed);
        self.progress.last_request = Some(self.incarnations.now);
    }

    /// A node gets a message from another node.
    pub(crate) fn on_message(&mut self, from: NodeId, to: NodeId) {
        let terms = &self.terms;
        if terms.work == Work::Nothing && terms.baseline.clients.contains(&from) {
            return self.on_work(to);
        }

        // A client that listens for responses looks like any other server. So its messages cannot prove a violation,
        // but they keep a standstill from passing.
        if terms.outsiders.contains(&from) && !terms.outsiders.contains(&to) {
            self.progress.last_request = Some(self.incarnations.now);
        }
        self.incarnations.on_message(to);
    }

    pub(crate) fn look_at_progress(&mut self, nodes: &Survivors) {
        self.progress.has_run_out = false;
        let all = [
            (DECIDES_AGAIN, self.decides_again(nodes)),
            (COMMITS_AGAIN, self.commits_again(nodes)),
            (CATCH_UP, self.catches_up(nodes)),
            (super::SAGAS_END, self.sagas_end()),
        ];
        self.progress.standings.clear();
        for (property, standing) in all {
            self.progress.standings.extend(standing.map(|standing| (property.name, standing)));
        }
    }

    /// Clients have their own promise, `writes-again`.
    fn must_make_progress(&self) -> bool {
        let terms = &self.terms;
        !terms.has_clients && (terms.algorithm.is_some() || !terms.has_endless_fault)
    }

    /// Otherwise the engine excuses a lack of progress.
    fn may_be_enough(&self, nodes: &Survivors) -> bool {
        self.are_enough(&nodes.crashed, nodes.up.len() + nodes.crashed.len())
    }

    /// Judges whether the cluster decides again after the faults. None if it need not.
    fn decides_again(&mut self, nodes: &Survivors) -> Option<Standing> {
        let terms = &self.terms;
        let slots = self.decisions.slots.len().max(terms.baseline.slots);
        if !self.must_make_progress() || slots == 0 {
            return None;
        }

        // A single decision without new work cannot be repeated, so it only must have been made.
        if slots == 1 && terms.work == Work::Nothing {
            let why = "nothing was decided. If a fault can lose the only proposal, repeat it with `typing`";
            let is_missing = self.decisions.count == 0 && self.may_be_enough(nodes);
            return is_missing.then(|| Standing::Unclear(why.into()));
        }

        // A decision soon after the faults may only be a backlog, so it does not count.
        let due = (terms.healed + BACKLOG).min(terms.recovery_at(10));
        let has_only_decision = terms.has_one_decision && self.decisions.count > 0;
        if self.decisions.last_progress > due || has_only_decision {
            return Some(Standing::Met);
        }

        // Judge the standstill. A decision is due if the work cannot have run out.
        let what = if terms.baseline.decides_typed_values {
            "no further typed value was decided"
        } else {
            "nothing new was decided"
        };
        let has_fresh_work = terms.work == Work::Fresh && slots > 1;
        let is_due = terms.has_one_decision || has_fresh_work;
        let output = Output {
            lack: what,
            count: self.decisions.slots.len(),
            fault_free_count: self.progress.fault_free.slots,
            last: self.decisions.last_progress,
        };
        let standing = self.standstill(&output, is_due, nodes)?;
        match standing {
            Standing::Late(_) => self.excuse_unknown_role(what, nodes).or(Some(standing)),
            _ => Some(standing),
        }
    }

    /// Excuses a standstill if a node whose role is unknown has stayed down, because that node may be needed.
    fn excuse_unknown_role(&self, what: &str, nodes: &Survivors) -> Option<Standing> {
        let node = nodes.crashed.iter().find(|node| !self.terms.has_role(node))?;
        if !self.may_be_enough(nodes) {
            return None;
        }
        let advice = if self.terms.algorithm.is_some() {
            ""
        } else {
            "; otherwise set `algorithm` in [server]"
        };
        Some(Standing::Unclear(format!(
            "{what} while {node} stayed down. If the cluster needs that node, write nemesis.forever = false{advice}"
        )))
    }

    fn commits_again(&mut self, nodes: &Survivors) -> Option<Standing> {
        let Facts { terms, transactions, .. } = &*self;
        let baseline = &terms.baseline;
        let commits = transactions.commits.max(baseline.commits);
        let has_one = terms.has_one_transaction || commits == 1 && terms.work == Work::Nothing;
        if !self.must_make_progress() || commits == 0 || has_one {
            return None;
        }
        if transactions.has_late_commit {
            return Some(Standing::Met);
        }

        // The application may have run out of money or goods, or refuse at random.
        let aborts = transactions.late_aborts;
        let is_due = terms.work == Work::Fresh && commits > 1 && aborts == 0;
        let is_rare = aborts >= ABORTS_IN_A_ROW && baseline.aborts <= baseline.commits;
        let may_be_chance =
            aborts > 0 && baseline.aborts > 0 && !is_rare && nodes.crashed.is_empty();

        let output = Output {
            lack: "no new transaction committed",
            count: transactions.commits,
            fault_free_count: self.progress.fault_free.commits,
            last: transactions.last_commit,
        };
        match self.standstill(&output, is_due, nodes)? {
            Standing::Late(_) if may_be_chance => Some(Standing::Suspicious(format!(
                "the last {aborts} transactions aborted, but some also abort without faults, so this may be chance; \
                 raise `settle`"
            ))),
            standing => Some(standing),
        }
    }

    /// Judges a cluster that makes no progress. `is_due` says that its work cannot have run out.
    fn standstill(&mut self, output: &Output, is_due: bool, nodes: &Survivors) -> Option<Standing> {
        let what = output.lack;
        let Facts { terms, incarnations, progress, .. } = self;

        // Unless the work is due, only a run without faults shows whether it would go on.
        match progress.endurance {
            _ if is_due => {}
            Endurance::GoesOn => {}
            Endurance::Stops if terms.work == Work::Nothing => {
                let standing = self.judge_finite_work(output, nodes);
                self.progress.has_run_out |=
                    standing.is_none() && self.progress.last_fault > Time::ZERO;
                return standing;
            }
            Endurance::Stops => {
                let why = format!(
                    "{what}, but the fault-free run stops too; keep sending the nodes new requests, for example \
                     with `typing`"
                );
                return Some(Standing::Unclear(why));
            }
            Endurance::Unknown | Endurance::Wanted => {
                if incarnations.now >= terms.recovery_at(33) {
                    progress.endurance = Endurance::Wanted;
                }
                return Some(Standing::Untested("the run ended early"));
            }
        }

        Some(self.blame_standstill(what, nodes))
    }

    /// Judges a cluster whose work runs out by itself, such as a fixed number of requests from a client. None if it has
    /// done all of it before the last fault ended, so that nothing could show its recovery.
    fn judge_finite_work(&self, output: &Output, nodes: &Survivors) -> Option<Standing> {
        let Facts { terms, progress, .. } = self;
        let calm = progress.last_fault + BACKLOG;
        let has_resumed = output.last > calm;
        if output.count >= output.fault_free_count {
            return has_resumed.then_some(Standing::Met);
        }
        if !self.may_be_enough(nodes) {
            return Some(Standing::Untested("too few nodes were up"));
        }

        // Faults may have lost the missing requests. That explains the standstill only if no client can still be
        // waiting, and if no later request was ignored.
        let is_outsider = |node: &NodeId| terms.outsiders.contains(node);
        let had_source = progress.last_request.is_some()
            || !nodes.ended.is_empty()
            || nodes.crashed.iter().any(is_outsider);
        let has_work_ended = had_source && !nodes.up.iter().any(is_outsider);
        let answered_until = if has_resumed { output.last + SPREAD } else { calm };
        if has_work_ended && progress.last_request <= Some(answered_until) {
            return Some(if has_resumed { Standing::Met } else { Standing::Unasked });
        }

        Some(Standing::Suspicious(format!(
            "the nodes stopped after {} of the {} results that they log without faults. That may be a bug; to find \
             out, keep sending them requests until the run ends",
            output.count, output.fault_free_count
        )))
    }

    /// Judges a standstill that a run without faults would not have. It is a violation only if a live node has kept
    /// getting work, or if all nodes are up and need none.
    fn blame_standstill(&self, what: &str, nodes: &Survivors) -> Standing {
        let Facts { terms, incarnations, progress, leaders, .. } = self;
        if nodes.ended.iter().any(|node| terms.baseline.deciders.contains(node)) {
            return Standing::Untested("a node had exited");
        }

        // Look for a live node that has kept getting work in the second half of the recovery time.
        let gets_work = |node: NodeId| incarnations.last_work(node) >= Some(terms.recovery_at(50));
        if progress.attempts >= ATTEMPTS
            && let Some(worker) = nodes.up.iter().find(|node| gets_work(**node))
        {
            // The leader must get work too, because a follower need not pass a request on.
            let leader = leaders.tenure.last_leader.filter(|node| nodes.up.contains(node));
            return match leader {
                Some(leader) if !gets_work(leader) => Standing::Unclear(format!(
                    "{what}, but the leader {leader} got no requests itself; send requests to all nodes"
                )),
                _ => Standing::Late(format!("{worker} kept getting work, but {what}")),
            };
        }

        let are_all_up = nodes.crashed.is_empty() && nodes.ended.is_empty();
        if are_all_up && terms.work == Work::Nothing {
            Standing::Late(what.into())
        } else if are_all_up {
            Standing::Unclear(format!(
                "{what}, but the nodes got few requests; send them more often, or raise `settle`"
            ))
        } else if self.is_failover(nodes) {
            Standing::Unclear(format!(
                "no live node got requests while {} stayed down; send requests to all nodes, or write \
                 nemesis.forever = false",
                nodes.crashed[0]
            ))
        } else {
            Standing::Untested("no live node got requests")
        }
    }

    /// Whether only replicas are lost, so that the others must take over. A lost client takes its work with it.
    fn is_failover(&self, nodes: &Survivors) -> bool {
        let terms = &self.terms;
        let is_replica = |node: &NodeId| {
            let decides_alone =
                terms.work == Work::Nothing && terms.baseline.deciders.contains(node);
            terms.has_role(node) || decides_alone
        };
        self.may_be_enough(nodes) && nodes.ended.is_empty() && nodes.crashed.iter().all(is_replica)
    }

    /// Judges whether each live node that states decisions has learnt those of the others. None if it need not.
    fn catches_up(&mut self, nodes: &Survivors) -> Option<Standing> {
        let Facts { terms, decisions, incarnations, progress, .. } = self;

        // Demand it only if decisions go on after the faults, or if the model of the algorithm promises it.
        let gets_work = terms.work != Work::Nothing && !terms.has_one_decision;
        let decides_by_itself = decisions.last_progress > terms.healed && !terms.has_clients;
        let is_promised = gets_work || decides_by_itself || terms.model_promises(CATCH_UP);
        if !is_promised || terms.baseline.learners.is_empty() || terms.has_endless_fault {
            return None;
        }

        let mut standing = Standing::Met;
        for node in terms.baseline.learners.iter().filter(|node| nodes.up.contains(node)) {
            // Demand each single decision from Paxos: without a log, no snapshot could replace one.
            if terms.algorithm == Some(Algorithm::Paxos)
                && let Some((slot, gap)) = decisions.gap_of(*node, incarnations, terms.healed)
            {
                progress.missed_slot = Some(slot);
                return Some(Standing::Late(gap));
            }

            // Blame a node that is behind only if others have decided late, because it may notice only then.
            let Some((slot, lag)) = decisions.lag_of(*node, terms.healed) else { continue };
            progress.missed_slot = Some(slot);
            standing = if decisions.last_progress >= terms.recovery_at(50) {
                Standing::Late(lag)
            } else if decisions.last_progress > terms.healed && terms.has_clients {
                Standing::Unclear(format!(
                    "{lag} but the requests ended soon after the faults; add `typing` or a load generator \
                     (`test.drivers`)"
                ))
            } else {
                Standing::Untested("too little was decided after the faults")
            };
        }
        Some(standing)
    }
}

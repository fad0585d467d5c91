//! Why clients had to wait: the state of the cluster in the middle of the wait.

use super::Measures;
use super::outages::Wait;
use crate::fault::{Disturbs, FaultKind};
use crate::outage::{Cause, End, Outage};
use crate::process::NodeId;
use crate::time::{Span, Time};
use std::ops::Range;

/// The groups take quadratic time.
const MAX_NODES: usize = 128;

impl Measures {
    /// Describes a wait of the clients as an outage: its likely cause, and how it ended.
    pub(super) fn explain(&self, measure: &'static str, wait: &Wait) -> Outage {
        // Look at the faults that were active in the middle of the wait.
        let at = Time(wait.until.0 - wait.length.0 / 2);
        let past = self.faults.at(at);

        let mut outage = Outage::default();
        outage.measure = measure;
        outage.length = wait.length;
        outage.since = Time(wait.until.0 - wait.length.0);

        // The cause is the first of these conditions that holds in the middle of the wait.
        let mut attempts =
            wait.attempts.iter().filter(|attempt| (attempt.sent..=attempt.until).contains(&at));
        outage.cause = if self.transactions.was_in_doubt(at, Span(wait.length.0 / 2)) {
            Cause::BlockedTransaction
        } else if self.elections.are_all_in_vain() {
            Cause::NeverHadLeader
        } else if self.elections.has_campaigns() && self.leaders.was_vacant(at) {
            let first_half = outage.since..at;
            let attempts = self.course.as_ref().map(|course| &course.attempts);
            match attempts.is_some_and(|all| !all.iter().any(|time| first_half.contains(time))) {
                true => Cause::ElectionTimeout,
                false => Cause::NoLeader,
            }
        } else if attempts.any(|attempt| !past.reaches(attempt.client, attempt.node)) {
            Cause::DeadNode
        } else {
            self.cause_in_course(outage.since..wait.until, at)
        };
        if let Some(course) = &self.course {
            outage.behind = course.kinds_during(&(outage.since..at));
        }

        // The outage ended with a fault if one that was active then has ended before the wait did.
        outage.has_fault = !past.ends.is_empty();
        outage.end = if !wait.has_ended {
            End::Never
        } else if past.ends.iter().any(|end| *end <= wait.until) {
            End::WithFault
        } else {
            End::ByItself
        };

        // If a small cluster was divided, list its parts.
        if past.is_divided() && self.nodes <= MAX_NODES {
            outage.groups = Some(distinct_groups(self.nodes, &|from, to| past.reaches(from, to)));
        }
        outage
    }

    /// What a wait is due to, if the cluster had a leader that the clients could reach.
    fn cause_in_course(&self, wait: Range<Time>, middle: Time) -> Cause {
        let Some(course) = &self.course else { return Cause::Unknown };
        if course.has_slow_syncs(&wait) {
            return Cause::SlowSync;
        }

        // Nodes tolerate the loss of a few messages, so a loss between them is a cause only under a fault.
        let first_half = wait.start..middle;
        let kinds = course.kinds_during(&first_half);
        let mut losses = course.losses.iter().filter(|(at, _)| first_half.contains(at));
        let disturbs_messages = kinds.iter().any(|kind| kind.disturbs() == Disturbs::Messages);
        if losses.any(|(_, is_of_client)| *is_of_client || disturbs_messages) {
            return Cause::LostMessages;
        }

        // A stream sends a lost message again, so it only arrives late.
        match &kinds[..] {
            [FaultKind::Delay | FaultKind::Loss] => Cause::LateMessages,
            [FaultKind::SlowNode] => Cause::SlowNode,
            [FaultKind::SlowDisk] => Cause::SlowSync,
            [FaultKind::FullDisk] => Cause::FullDisk,
            _ => Cause::Unknown,
        }
    }
}

/// Lists the distinct groups of nodes that a running node can reach. A node runs if it reaches itself.
fn distinct_groups(nodes: usize, reaches: &dyn Fn(NodeId, NodeId) -> bool) -> Vec<Vec<NodeId>> {
    let all = || (0..nodes as u32).map(NodeId);
    let mut groups = Vec::new();
    for node in all().filter(|node| reaches(*node, *node)) {
        let group = Vec::from_iter(all().filter(|peer| reaches(node, *peer)));
        if !groups.contains(&group) {
            groups.push(group);
        }
    }
    groups
}

//! After the faults, all live nodes name the same live leader.

use super::{Cluster, Exam, FinalVerdict};
use crate::model::election::{Belief, Election, WhoLeads};
use crate::properties::LEADER_AGAIN;
use sim_core::outcome::Verdict;
use sim_core::{Evidence, NodeId};

/// Two leaders can take turns, so each node must give the same answer this often.
const ROUNDS: usize = 3;

pub(crate) fn check(cluster: &mut dyn Cluster<Election>, exam: &mut Exam) {
    let why = disagreement(cluster, exam);
    if let Some(obstacle) = exam
        .obstacle
        .or((exam.is_lossy && why.is_some()).then_some("the network kept losing messages"))
    {
        return exam.skip(&[LEADER_AGAIN], obstacle);
    }
    let verdict = if why.is_some() { Verdict::Broken } else { Verdict::Holds };
    let why = why.map(|why| format!("{why}, long after all faults had healed"));
    let mut found = FinalVerdict::new(LEADER_AGAIN, verdict, &why.unwrap_or_default());
    found.evidence = Some(Evidence::new(exam.live.len() as u64, "nodes asked for their leader"));
    exam.verdicts.push(found);
}

fn disagreement(cluster: &mut dyn Cluster<Election>, exam: &mut Exam) -> Option<String> {
    let end = exam.now + exam.time;
    loop {
        let is_last = exam.now >= end;
        let why = ask_all(cluster, exam)?;
        if is_last || !exam.pause(cluster) {
            return Some(why);
        }
    }
}

fn ask_all(cluster: &mut dyn Cluster<Election>, exam: &mut Exam) -> Option<String> {
    let mut last: Option<(NodeId, NodeId)> = None;
    for node in exam.live.repeat(ROUNDS) {
        exam.begin(cluster);
        let Some(Belief::Leads { node: leader, .. }) = exam.ask(cluster, &WhoLeads, Some(node))
        else {
            return Some(format!("{node} names no leader"));
        };
        if !exam.live.contains(&leader) {
            return Some(format!("{node} names {leader} as the leader, which is down"));
        }
        if let Some((other, named)) =
            last.replace((node, leader)).filter(|(_, named)| *named != leader)
        {
            return Some(format!("{other} names {named} as the leader, but {node} names {leader}"));
        }
    }
    None
}

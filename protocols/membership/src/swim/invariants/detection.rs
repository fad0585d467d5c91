//! Compares the lists with the truth: how fast crashes are detected, and how often running nodes are accused.

use super::{Change, Lists, Member, is_in};
use crate::checking::{Timeline, evidence_of};
use crate::properties::{CRASHES_DETECTED, MEMBERS_REJOIN};
use crate::swim::joining::Phase;
use crate::swim::message::Status;
use harness::Measured;
use sim_core::fault::Disturbs;
use sim_core::outcome::Outcome;
use sim_core::{
    Cause, Evidence, FaultStep, Highlight, Invariant, NodeId, Nodes, Span, Step, Time, VecMap,
    VecSet, Violation,
};
use std::collections::{BTreeMap, BTreeSet};

/// The stages of the detection of a crash, in their order.
const STAGES: [&str; 3] = ["first-suspicion", "first-detection", "full-detection"];

/// Measures the detection, and decides `crashes-detected` and `members-rejoin`.
#[derive(Default)]
pub struct Detection {
    lists: Lists,
    /// The nodes that are down: since when, and how many stages their detection has reached.
    down: VecMap<NodeId, (Time, usize)>,
    times: [Vec<u64>; STAGES.len()],
    /// The nodes that were ever crashed, paused or slow.
    troubled: VecSet<NodeId>,
    /// The nodes that were leaving or outside in their last step. They can neither fail nor be accused falsely.
    away: VecSet<NodeId>,
    /// Each accusation so far: member, incarnation and state.
    accusations: BTreeSet<(NodeId, u32, Status)>,
    false_suspicions: u64,
    false_deaths: u64,
    healthy_deaths: u64,
    /// By observer and member: when the observer last started to list the member as dead.
    buried: BTreeMap<(NodeId, NodeId), Time>,
    /// By observer and member: when the current suspicion started.
    suspected: BTreeMap<(NodeId, NodeId), Time>,
    returns: u64,
    are_all_down: bool,
    /// The members whose last event in the timeline is a death, with its incarnation.
    absent: VecMap<NodeId, u32>,
    /// Each with the observer and the member.
    timeline: Timeline<(NodeId, NodeId, News)>,
}

/// A member is declared dead in one of four states, or it returns.
#[derive(Clone, Copy)]
enum News {
    Up,
    Paused,
    Down(Span),
    Away,
    Returns,
}

/// How a process lists a member. None if one of them is not in the group of the other.
fn status<P: Member>(process: &P, member: NodeId) -> Option<Status> {
    let swim = process.swim();
    swim.list.get(&member).filter(|_| swim.phase != Phase::Outside).map(|belief| belief.status)
}

/// A running member of the same group that lists this one as alive or suspect.
fn unaware<P: Member>(nodes: &Nodes<P>, member: NodeId) -> Option<NodeId> {
    let is_unaware = |process| {
        status::<P>(process, member)
            .is_some_and(|status| matches!(status, Status::Alive | Status::Suspect))
    };
    nodes
        .live()
        .find(|(_, process)| is_unaware(process))
        .map(|(machine, _)| nodes.identity(machine))
}

impl Detection {
    /// A crash that some member has missed, and a running node that has been listed as dead since before this time.
    /// A suspicion from before this time is no violation, but the run must show how it ends.
    pub fn unfinished<P: Member>(
        &self,
        nodes: &Nodes<P>,
        before: Time,
    ) -> Vec<(&'static str, String)> {
        let missed = self.down.keys().find_map(|member| {
            let observer = unaware(nodes, *member)?;
            let why = format!("{observer} had not declared the crashed {member} dead");
            Some((CRASHES_DETECTED.name, why))
        });

        let excluded = self.buried.iter().find_map(|((observer, member), since)| {
            let is_listed = status(nodes.process(observer.0)?, *member) == Some(Status::Dead);
            let is_running = nodes.process(member.0).is_some() && !self.away.contains(member);
            (is_listed && *since <= before && is_running).then(|| {
                let why =
                    format!("the running {member} had not returned to the list of {observer}");
                (MEMBERS_REJOIN.name, why)
            })
        });

        let is_open = self.suspected.iter().any(|((observer, member), since)| {
            let listed = nodes.process(observer.0).and_then(|process| status(process, *member));
            listed == Some(Status::Suspect) && *since <= before
        });
        let open = is_open.then(|| ("open-suspicion", String::new()));

        missed.into_iter().chain(excluded).chain(open).collect()
    }

    /// The counterexample has only the first member that declares an incarnation dead, and the first that sees it
    /// return.
    fn note_story(&mut self, observer: NodeId, change: &Change, is_paused: bool, at: Time) {
        let Change { member, old, new } = *change;
        let is_later = self.absent.get(&member).is_some_and(|dead| new.incarnation > *dead);
        let news = match (new.status, self.down.get(&member)) {
            (Status::Dead, Some((since, reached))) if *reached < 2 => News::Down(at - *since),
            (Status::Dead, None)
                if !self.accusations.contains(&(member, new.incarnation, new.status)) =>
            {
                if self.away.contains(&member) {
                    News::Away
                } else if is_paused {
                    News::Paused
                } else {
                    News::Up
                }
            }
            (Status::Alive, _) if old.status == Status::Dead && is_later => News::Returns,
            _ => return,
        };

        match news {
            News::Returns => self.absent.remove(&member),
            _ => self.absent.insert(member, new.incarnation),
        };
        self.timeline.push(at, (observer, member, news));
    }

    fn note_accusation<P: Member>(&mut self, nodes: &Nodes<P>, change: &Change, at: Time) {
        let Change { member, new, .. } = *change;
        let is_new = self.accusations.insert((member, new.incarnation, new.status))
            && !self.away.contains(&member);
        let is_death = new.status == Status::Dead;
        if let Some((since, reached)) = self.down.get_mut(&member) {
            let is_complete = is_death && unaware(nodes, member).is_none();
            while *reached < 1 + usize::from(is_death) + usize::from(is_complete) {
                self.times[*reached].push((at - *since).0);
                *reached += 1;
            }
        } else if is_new && is_death {
            self.false_deaths += 1;
            self.healthy_deaths += u64::from(!self.troubled.contains(&member));
        } else if is_new {
            self.false_suspicions += 1;
        }
    }
}

impl<P: Member> Invariant<P> for Detection {
    const PROPERTIES: &'static [&'static str] = &[];

    /// Notes how a step has changed the list of a member.
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        let Some(process) = nodes.process(step.machine) else { return Ok(()) };
        if matches!(step.cause, Cause::Boot) {
            self.down.remove(&step.node);
            self.are_all_down = false;
        }

        // A node that is leaving or outside can neither fail nor be accused falsely.
        if matches!(process.swim().phase, Phase::Outside | Phase::Leaving) {
            self.away.insert(step.node);
        } else {
            self.away.remove(&step.node);
        }

        // Count the accusations and the returns among the changed entries.
        for change in self.lists.changes(process.swim(), step) {
            self.note_story(step.node, &change, nodes.is_paused(change.member.0), step.at);
            self.returns += u64::from(change.old.status == Status::Dead && is_in(change.new));
            if matches!(change.new.status, Status::Suspect | Status::Dead) {
                self.note_accusation(nodes, &change, step.at);
            }

            // `unfinished` needs to know since when the member has been listed as suspect or dead.
            if change.new.status == Status::Suspect {
                self.suspected.insert((step.node, change.member), step.at);
            } else {
                self.suspected.remove(&(step.node, change.member));
            }
            if change.new.status == Status::Dead && change.old.status != Status::Dead {
                self.buried.insert((step.node, change.member), step.at);
            }
        }
        Ok(())
    }

    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
        self.are_all_down = nodes.live().next().is_none();
        for node in step.hit.iter().filter(|node| !node.is_client()) {
            if step.kind.is_crash() || step.kind.disturbs() == Disturbs::Process {
                self.troubled.insert(*node);
            }
            if nodes.process(node.0).is_none() && !self.away.contains(node) {
                self.down.entry(*node).or_insert((step.at, 0));
            }
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let crashes = if self.are_all_down { 0 } else { self.down.len() as u64 };
        let rows = [
            (CRASHES_DETECTED, crashes, "lasting crashes that a running member had to detect"),
            (MEMBERS_REJOIN, self.returns, "returns of members that were listed as dead"),
        ];
        evidence_of(property, &rows)
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.timeline.show(|&(observer, member, news)| {
            let death = format!("{observer} declares {member} dead");
            match news {
                News::Up => ("false deaths", format!("{death}, although {member} is up")),
                News::Paused => {
                    ("false deaths", format!("{death}, although {member} is only paused"))
                }
                News::Down(time) => {
                    ("detected crashes", format!("{death}, {} after its crash", time.short()))
                }
                News::Away => ("failed leaves", format!("{death}, although {member} has left")),
                News::Returns => {
                    ("returns of members", format!("{observer} lists {member} as alive again"))
                }
            }
        })
    }

    /// Adds the times of detection, the detections that are still open, and the false accusations.
    fn add_measures(&self, nodes: &Nodes<P>, end: Time, outcome: &mut Outcome) {
        for (stage, times) in STAGES.iter().zip(&self.times) {
            outcome.distribution(stage, times);
        }

        // Add an open wait for each stage of detection that a crashed node has not reached.
        for (member, (since, reached)) in &self.down {
            let views: Vec<Status> =
                nodes.live().filter_map(|(_, process)| status(process, *member)).collect();

            // Skip a node that crashed before a member learned that it had joined.
            if !views.is_empty() && views.iter().all(|status| *status == Status::Left) {
                continue;
            }

            // Skip a stage that the lists show already. The others may have accused the node before its crash.
            let none_accuses =
                views.iter().all(|status| matches!(status, Status::Alive | Status::Left));
            let none_lists_dead = !views.contains(&Status::Dead);
            let some_is_unaware = unaware(nodes, *member).is_some();
            let is_open = [none_accuses, none_lists_dead, some_is_unaware];
            for stage in *reached..STAGES.len() {
                if is_open[stage] || views.is_empty() {
                    outcome.add_open_wait(STAGES[stage], end - *since);
                }
            }
        }

        outcome.count("false-suspicions", self.false_suspicions);
        outcome.count("false-deaths", self.false_deaths);
        outcome.count("healthy-deaths", self.healthy_deaths);
    }
}

//! `timely-verdicts`: a member accuses, refutes and declares dead exactly when its probes and messages require it.

use super::{Act, Event};
use crate::checking::when;
use crate::properties::TIMELY_VERDICTS;
use crate::swim::invariants::{ROUNDING, min_suspicion, rank};
use crate::swim::mechanisms::Confirmations;
use crate::swim::message::{Belief, Body, Status, Timer, Update};
use sim_core::{NodeId, Span, Time, VecMap, Violation};

#[derive(Default)]
pub(crate) struct Verdicts {
    /// The entries that must have changed since the start.
    list: VecMap<NodeId, Belief>,
    /// By suspect: since when, the size of the group at that time, and its accusers.
    suspects: VecMap<NodeId, (Time, usize, Vec<NodeId>)>,
}

/// The number of accusers that count, with the first one.
fn max_accusers(act: &Act<'_>, members: usize) -> usize {
    let wanted = (act.config.suspicion as usize).max(2) - 1;
    match act.mechanisms.confirmations {
        Confirmations::Three => 4,
        Confirmations::BySuspicion if wanted < members => wanted,
        Confirmations::BySuspicion => 1,
    }
}

/// With Lifeguard, a suspicion falls from 6 times the minimum to the minimum, if the group has enough accusers.
fn duration(act: &Act<'_>, members: usize, accusers: usize) -> Span {
    let max = max_accusers(act, members);
    let varies = act.config.lifeguard && max > 1 && members > max;
    let share = if varies { libm::log2(accusers as f64) / libm::log2(max as f64) } else { 1.0 };
    let factor = 6.0 - 5.0 * share;
    Span((min_suspicion(act.config, members).0 as f64 * factor) as u64)
}

impl Verdicts {
    fn known(&self, member: NodeId) -> Belief {
        self.list.get(&member).copied().unwrap_or_default()
    }

    /// Applies an update to the list that the member must have. Returns what the member must pass on.
    fn hear(&mut self, act: &Act<'_>, mut update: Update) -> Option<Update> {
        let Update { member, belief, source } = update;
        let known = self.known(member);

        // An update that overrides nothing can still confirm a suspicion, if it has a new accuser.
        if rank(belief) <= rank(known) {
            let (_, members, accusers) = self.suspects.get_mut(&member)?;
            let confirms = belief == known
                && accusers.len() < max_accusers(act, *members)
                && !accusers.contains(&source);
            if !confirms || !act.config.lifeguard {
                return None;
            }
            accusers.push(source);
            return Some(update);
        }

        // A member refutes an update about itself with a higher incarnation, unless it has left.
        self.suspects.remove(&member);
        if member == act.node {
            update.belief = match known.status {
                Status::Left => Belief { status: Status::Left, ..belief },
                _ => Belief { incarnation: belief.incarnation + 1, status: Status::Alive },
            };
            update.source = member;
        }

        // Store the update. For a new suspicion, note its start, the size of the group and the first accuser.
        self.list.insert(member, update.belief);
        if update.belief.status == Status::Suspect {
            let departed =
                self.list.values().filter(|belief| belief.status == Status::Left).count();
            let members = act.swim.list.len() - departed;
            self.suspects.insert(member, (act.now, members, vec![source]));
        }
        Some(update)
    }

    /// The updates that reach the member in this step: from its own probe, a message, or the end of a suspicion.
    fn updates_heard(&self, act: &Act<'_>, accusation: Option<Update>) -> Vec<Update> {
        let mut heard = Vec::from_iter(accusation);
        match act.event {
            Event::Message(source, message) => {
                heard.extend(&message.updates);
                if let Body::PushPull(list) | Body::PushPullReply(list) = &message.body {
                    // A whole list neither declares a member dead nor confirms a suspicion.
                    for &(member, mut belief) in list {
                        if belief.status == Status::Dead {
                            belief.status = Status::Suspect;
                        }
                        if belief != self.known(member) {
                            heard.push(Update { member, belief, source });
                        }
                    }
                }
            }
            Event::Timer(Timer::Suspicion(member)) if self.suspects.contains_key(&member) => {
                let belief = Belief { status: Status::Dead, ..self.known(member) };
                heard.push(Update { member, belief, source: act.node });
            }
            _ => {}
        }
        heard
    }

    /// If the member suspects `suspect`, its timer must expire when this suspicion is over.
    fn check_timer(&self, act: &Act<'_>, suspect: NodeId) -> Result<(), Violation> {
        let Some((since, members, accusers)) = self.suspects.get(&suspect) else { return Ok(()) };
        let due = (*since + duration(act, *members, accusers.len())).since(act.now);

        let set = act.timer(Timer::Suspicion(suspect));
        let is_right = set.is_some_and(|set| set.0.abs_diff(due.0) <= ROUNDING.0);
        TIMELY_VERDICTS.require(is_right, || {
            let node = act.node;
            let set = when(set);
            let due = when(Some(due));
            format!("{node} must end its suspicion of {suspect} {due}, but its timer expires {set}")
        })
    }

    /// Compares the member's list and its timers with what it has heard, and returns the news of this step.
    /// `accusation` is the result of the member's own probe.
    pub(crate) fn check(
        &mut self,
        act: &Act<'_>,
        accusation: Option<Update>,
    ) -> Result<Vec<Update>, Violation> {
        let node = act.node;

        // Take over the first list of a group with joins and leaves, because `planned-changes` checks it.
        if matches!(act.event, Event::Start) && act.swim.agenda.is_some() {
            self.list = act.swim.list.iter().map(|(member, belief)| (*member, *belief)).collect();
        }

        // Predict the list. A member that joins or leaves also has news about itself.
        let mut heard = self.updates_heard(act, accusation);
        let mut news = Vec::new();
        for update in &heard {
            news.extend(self.hear(act, *update));
        }
        if let Some(status) = act.announces {
            let own = Update {
                member: node,
                belief: Belief { status, ..self.known(node) },
                source: node,
            };
            self.list.insert(node, own.belief);
            heard.push(own);
            news.push(own);
        }

        // Each entry that an update was about must be as predicted.
        for Update { member, .. } in heard {
            let listed = act.swim.list[&member];
            let due = self.known(member);
            TIMELY_VERDICTS.require(listed == due, || {
                format!(
                    "{node} lists {member} as {listed:?}, but its probes and messages require {due:?}"
                )
            })?;
        }

        // Judge the timer of the suspicion of each member that has news.
        for update in &news {
            self.check_timer(act, update.member)?;
        }
        Ok(news)
    }
}

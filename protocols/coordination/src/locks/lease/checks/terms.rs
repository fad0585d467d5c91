//! `valid-grant`: each candidate, judged by the grants that it received and by its own clock.
//!
//! A paused or slow node handles its timers late. So the check looks at the times for which it sets them.

use crate::locks::checks::require;
use crate::locks::lease::{Config, Message, Node, Timer};
use crate::properties::VALID_GRANT;
use sim_core::{
    Cause, Claim, Effect, Fact, Invariant, NodeId, Nodes, Span, Step, Time, VecMap, Violation,
};

#[derive(Default)]
struct Term {
    /// The epoch of the grant that covers it, and the end of this grant.
    granted: Option<u64>,
    ends: Time,
    leads: Option<u64>,
    /// The latest time for its next request.
    asks_by: Time,
    timers: VecMap<Timer, Time>,
}

impl Term {
    /// Follows the cause of a step, which decides the candidate's grant. Returns the message that it must send.
    fn on_cause(&mut self, step: &Step<'_, Node>, now: Time, config: &Config) -> Option<Message> {
        let mut owed = None;
        match step.cause {
            Cause::Boot => *self = Term { asks_by: now + config.retry, ..Term::default() },

            // A grant counts if it lasts longer than the last one. Its renewal is due after half of the lease.
            Cause::Message { message: &Message::Granted { epoch, asked, .. }, .. } => {
                let ends = asked + common::lease::length(config.lease, config.drift_ppm);
                if ends > now && ends > self.ends {
                    self.granted = Some(epoch);
                    self.ends = ends;
                    self.asks_by = now.max(asked + Span(config.lease.0 / 2));
                }
            }

            Cause::Timer(timer) => {
                self.timers.remove(&timer);
                match timer {
                    Timer::Ask => {
                        owed = Some(Message::Acquire(now));
                        self.asks_by = now + config.retry;
                    }
                    Timer::Work => owed = self.granted.map(Message::Write),
                    Timer::Lapse => self.granted = None,
                    Timer::Switch => {}
                }
            }
            _ => {}
        }
        owed
    }

    /// Follows a step of the candidate, and judges its state and its timers afterwards.
    fn step(
        &mut self,
        step: &Step<'_, Node>,
        now: Time,
        config: &Config,
    ) -> Result<(), &'static str> {
        let owed = self.on_cause(step, now, config);

        // Note what the candidate does.
        let mut sent = None;
        for effect in step.effects {
            match effect {
                Effect::SetTimer { timer, after } => _ = self.timers.insert(*timer, now + *after),
                Effect::CancelTimer { timer } => _ = self.timers.remove(timer),
                Effect::Send { message, .. } => sent = Some(message),
                Effect::Claim(Claim { fact: Fact::Enters { token, .. }, .. }) => {
                    let last = self.leads.replace(*token);
                    require(last.is_none(), "starts to lead, but has not ended its last term")?;
                }
                Effect::Claim(Claim { fact: Fact::Leaves { .. }, .. }) => self.leads = None,
                _ => {}
            }
        }

        // A leader needs a grant, and timers for its work and for the end of the grant.
        if self.leads.is_some() {
            require(self.leads == self.granted, "leads without a valid grant for its epoch")?;
            let steps_down_in_time = self.timers.get(&Timer::Lapse) == Some(&self.ends);
            require(steps_down_in_time, "does not plan to step down at the end of its grant")?;
            require(self.timers.contains_key(&Timer::Work), "leads, but has stopped its work")?;
        }

        // These rules hold for leaders and other candidates alike.
        require(self.leads == self.granted, "does not lead, although it has a valid grant")?;
        require(sent == owed.as_ref(), "did not send the request or the write that was due")?;
        let asks_in_time = self.timers.get(&Timer::Ask).is_some_and(|at| *at <= self.asks_by);
        require(asks_in_time, "does not plan to ask for the lease in time")
    }
}

/// The terms of all candidates.
#[derive(Default)]
pub struct Terms(VecMap<NodeId, Term>);

impl Invariant<Node> for Terms {
    const PROPERTIES: &'static [&'static str] = &[VALID_GRANT.name];

    fn check(&mut self, nodes: &Nodes<Node>, step: &Step<'_, Node>) -> Result<(), Violation> {
        let Some(Node::Candidate(candidate)) = nodes.process(step.machine) else { return Ok(()) };
        let now = nodes.clock(step.machine, step.at);
        let judged = self.0.entry(step.node).or_default().step(step, now, &candidate.config);
        judged.map_err(|mistake| VALID_GRANT.violation(format!("{} {mistake}", step.node)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resources::LOCK;
    use sim_core::context::Kinds;

    #[test]
    fn a_leader_ends_its_term_before_it_starts_the_next() {
        let config = Config::default();
        let now = Time::ZERO;
        let message = &Message::Granted { epoch: 2, asked: now, deadline: now };
        let lasts = common::lease::length(config.lease, config.drift_ppm);
        let claim = |fact| Effect::Claim(Claim { group: 0, fact });
        let effects = [
            claim(Fact::Leaves { lock: LOCK, token: 1 }),
            claim(Fact::Enters { lock: LOCK, token: 2 }),
            Effect::SetTimer { timer: Timer::Lapse, after: lasts },
            Effect::SetTimer { timer: Timer::Work, after: Span::ZERO },
            Effect::SetTimer { timer: Timer::Ask, after: Span::ZERO },
        ];
        let is_allowed = |effects| {
            let step = Step {
                at: now,
                number: 0,
                event: 0,
                next_event: 0,
                node: NodeId(1),
                machine: 1,
                cause: Cause::Message { from: NodeId(0), message },
                effects,
                kinds: Kinds::of(effects),
            };
            let mut term = Term { granted: Some(1), leads: Some(1), ..Term::default() };
            term.step(&step, now, &config).is_ok()
        };
        assert!(is_allowed(&effects));
        assert!(!is_allowed(&effects[1..]));
    }
}

//! `failover-rules` and `one-primary`: replication and failover, judged by the messages that each node has received.
//!
//! Redis may lose the lock in any failover. So `mutual-exclusion` cannot show whether these mechanisms work.

use super::host::Host;
use super::{Message, Redis, View};
use crate::locks::checks::{MAX_SHOWN, require};
use crate::properties::{FAILOVER_RULES, MUTUAL_EXCLUSION, ONE_PRIMARY};
use sim_core::context::Target;
use sim_core::fault::FaultKind;
use sim_core::{
    Answer, Cause, Effect, Evidence, Fact, FaultStep, Highlight, Invariant, NodeId, Nodes, Step,
    Time, VecMap, Violation,
};

type Judged = Result<(), &'static str>;

/// What one node has received and sent. Times are those of its own clock.
#[derive(Default)]
struct Seen {
    view: View,
    voted: u64,
    voted_at: Option<Time>,
    version: u64,
    heard: Time,
    /// The time in the newest copy of the key.
    copied: Time,
    votes: VecMap<NodeId, u64>,
    /// The messages that it must send as soon as its disk allows.
    owed: Vec<(Target, Message)>,
    /// The highest epochs of the views and the votes that it has sent. A restart must not forget them.
    announced_view: u64,
    announced_vote: u64,
}

impl Seen {
    /// Predicts what the cause of a step does to the node, and compares this with its state after the step.
    fn judge_state(
        &mut self,
        redis: &Redis,
        step: &Step<'_, Redis>,
        now: Time,
        nodes: usize,
    ) -> Judged {
        let is_primary = self.view.primary == step.node;
        let misses_primary = !is_primary && now >= self.heard + redis.down_after;

        match step.cause {
            Cause::Boot => self.restart(redis, now)?,

            // Only the primary executes commands, and it must replicate each change.
            Cause::Request(_) if !is_primary => {
                require(redis.key.version() == self.version, "executed a command as a replica")?;
            }
            Cause::Request(_) => {
                let has_agreed = step.effects.iter().any(|effect| {
                    matches!(
                        effect,
                        Effect::Reply { answer: Answer::Done(super::Reply::Yes(_)), .. }
                    )
                });
                if has_agreed {
                    let has_counted = redis.key.version() > self.version;
                    require(has_counted, "did not count a change of the key")?;
                    self.owe_key(redis, now);
                }
            }

            // The primary sends its key as a heartbeat. A replica that misses it starts an election.
            Cause::Timer(()) if is_primary => self.owe_key(redis, now),
            Cause::Timer(()) => {
                let voted_recently = |at: Time| (now - at).0 < redis.down_after.0 / 2;
                if misses_primary && !self.voted_at.is_some_and(voted_recently) {
                    self.vote(step.node, self.voted + 1, now);
                    self.owed.push((Target::Peers, Message::IsDown(self.voted)));
                }
            }

            // A node that also misses the primary votes for the first candidate of a new epoch.
            Cause::Message { from, message: &Message::IsDown(epoch) }
                if misses_primary && epoch > self.voted =>
            {
                self.vote(from, epoch, now);
            }
            Cause::Message { from, message } => self.receive(redis, from, message, now, nodes)?,
            Cause::Synced | Cause::Killed => {}
        }

        // The node's view and vote must be the predicted ones.
        self.version = redis.key.version();
        require(
            redis.view == self.view,
            "does not follow the newest elected primary that it knows",
        )?;
        require(redis.voted <= self.voted, "voted for a failover too early")?;
        require(redis.voted == self.voted, "did not vote in the current epoch")
    }

    /// Starts anew from the node's state, and judges that it still knows all that it has announced.
    fn restart(&mut self, redis: &Redis, now: Time) -> Judged {
        let Redis { view, voted, .. } = *redis;
        let Seen { announced_view, announced_vote, .. } = *self;
        *self = Seen { view, voted, heard: now, announced_view, announced_vote, ..Seen::default() };
        let remembers = view.epoch >= announced_view && voted >= announced_vote;
        require(remembers, "forgot its primary or its vote in a restart")
    }

    /// The primary must send its key to the replicas.
    fn owe_key(&mut self, redis: &Redis, now: Time) {
        self.owed.push((Target::Peers, Message::Replicate(self.view, now, redis.key.clone())));
    }

    /// Judges what the node did with a message, and notes the answer that it owes. `judge_state` handles the votes
    /// that it gives.
    fn receive(
        &mut self,
        redis: &Redis,
        from: NodeId,
        message: &Message,
        now: Time,
        nodes: usize,
    ) -> Judged {
        match *message {
            // A replica must copy the key of a current primary, unless it has a newer copy.
            Message::Replicate(view, sent, ref key) if view.epoch >= self.view.epoch => {
                self.learn(view, now);
                if sent < self.copied {
                    return require(
                        redis.key.version() == self.version,
                        "went back to an older copy of the key",
                    );
                }

                self.copied = sent;
                self.heard = now;
                require(redis.key == *key, "did not copy the key of its primary")?;
            }

            // An outdated primary, or a candidate that gets no vote, must be sent the current view.
            Message::Replicate(..) | Message::IsDown(_) => {
                self.owed.push((Target::One(from), Message::Promote(self.view)))
            }
            Message::Promote(view) => self.learn(view, now),

            // With a majority, the candidate must promote the voter with the most changes.
            Message::Vote(epoch, changes) if epoch == self.voted && epoch > self.view.epoch => {
                self.votes.insert(from, changes);
                if self.votes.len() * 2 > nodes {
                    let primary = redis.view.primary;
                    self.learn(View { epoch, primary }, now);
                    self.owed.push((Target::Peers, Message::Promote(self.view)));
                    let is_best = self.votes.get(&primary) == self.votes.values().max();
                    require(is_best, "did not promote the voter with the most changes")?;
                }
            }
            Message::Vote(..) | Message::Packet(_) => {}
        }
        Ok(())
    }

    fn vote(&mut self, sentinel: NodeId, epoch: u64, now: Time) {
        (self.voted, self.voted_at, self.votes) = (epoch, Some(now), VecMap::new());
        self.owed.push((Target::One(sentinel), Message::Vote(epoch, self.version)));
    }

    fn learn(&mut self, view: View, now: Time) {
        if view.epoch > self.view.epoch {
            (self.view, self.heard, self.copied) = (view, now, Time::ZERO);
            self.voted = self.voted.max(view.epoch);
        }
    }

    /// Judges the timers, messages and refusals of a step.
    fn judge_effects(
        &mut self,
        redis: &Redis,
        step: &Step<'_, Redis>,
        waits_for_disk: bool,
    ) -> Judged {
        // A start and each tick must set the timer for the next tick.
        let needs_timer = matches!(step.cause, Cause::Boot | Cause::Timer(()));
        let mut has_timer = false;
        for effect in step.effects {
            match effect {
                Effect::SetTimer { after, .. } => has_timer |= *after * 2 <= redis.down_after,
                Effect::Send { to, message } => self.note_sent(to, message),

                // A refusal must name the primary.
                Effect::Reply { answer: Answer::Refused(hint), .. }
                    if matches!(step.cause, Cause::Request(_)) =>
                {
                    require(
                        *hint == Some(self.view.primary),
                        "did not send a client to its primary",
                    )?;
                }
                _ => {}
            }
        }
        require(has_timer || !needs_timer, "did not schedule its next heartbeat or check in time")?;

        // Each owed message must be sent by now, unless it waits for the disk.
        if waits_for_disk {
            return Ok(());
        }
        match self.owed.drain(..).next().map(|(_, message)| message) {
            None | Some(Message::Packet(_)) => Ok(()),
            Some(Message::Replicate(..)) => Err("did not send its key to the replicas"),
            Some(Message::IsDown(_)) => Err("did not ask for votes"),
            Some(Message::Vote(..)) => Err("did not send its vote with its number of changes"),
            Some(Message::Promote(_)) => Err("did not announce the primary"),
        }
    }

    /// Notes that a message is no longer owed, and that a restart must not forget its epoch.
    fn note_sent(&mut self, to: &Target, message: &Message) {
        self.owed.retain(|(owed_to, owed)| owed_to != to || owed != message);
        match *message {
            Message::Replicate(view, ..) | Message::Promote(view) => {
                self.announced_view = view.epoch
            }
            Message::IsDown(epoch) | Message::Vote(epoch, _) => self.announced_vote = epoch,
            Message::Packet(_) => {}
        }
    }
}

/// The check of all nodes.
#[derive(Default)]
pub struct Failover {
    nodes: VecMap<NodeId, Seen>,
    messages: u64,
    promotions: Vec<(Time, View)>,
    primary_restarted: bool,
    client_paused: bool,
    /// Whether a holder works on when it cannot renew its lock.
    holders_continue: bool,
    /// The last heartbeat of a primary that all live nodes followed.
    pub(super) agreed: Option<Time>,
}

impl Failover {
    /// Sentinels have rules of their own. This only notes the events that `one-primary` and the counterexample need.
    fn on_host(&mut self, nodes: &Nodes<Redis>, step: &Step<'_, Redis>, host: &Host) {
        for effect in step.effects {
            if let Effect::Claim(claim) = effect
                && let Fact::Leads { epoch: epoch @ 1.. } = claim.fact
                && self.promotions.iter().all(|(_, known)| known.epoch != epoch)
                && self.promotions.len() < MAX_SHOWN
            {
                self.promotions.push((step.at, View { epoch, primary: step.node }));
            }
        }

        let follows = |peer: &Redis| peer.host.as_ref().is_some_and(|host| host.follows(step.node));
        match step.cause {
            _ if !host.server.as_ref().is_some_and(|server| server.is_primary()) => {}
            Cause::Boot => self.primary_restarted |= step.at > Time::ZERO,
            Cause::Timer(()) if nodes.live().all(|(_, peer)| follows(peer)) => {
                self.agreed = Some(step.at)
            }
            _ => {}
        }
    }
}

impl Invariant<Redis> for Failover {
    const PROPERTIES: &'static [&'static str] = &[FAILOVER_RULES.name];

    /// Notes the promotions and the agreement on a primary, and judges a step of the simple failover.
    fn check(&mut self, nodes: &Nodes<Redis>, step: &Step<'_, Redis>) -> Result<(), Violation> {
        let Some(redis) = nodes.process(step.machine) else { return Ok(()) };
        if matches!(step.cause, Cause::Boot) {
            self.holders_continue = nodes.config().holders_continue;
        }
        self.messages += u64::from(matches!(step.cause, Cause::Message { .. }));

        if let Some(host) = &redis.host {
            self.on_host(nodes, step, host);
            return Ok(());
        }

        // A primary shows a promotion by a new epoch. At each heartbeat, see whether all live nodes follow it.
        let seen = self.nodes.entry(step.node).or_default();
        if redis.view.primary == step.node {
            if redis.view.epoch > seen.view.epoch && self.promotions.len() < MAX_SHOWN {
                self.promotions.push((step.at, redis.view));
            }
            match step.cause {
                Cause::Boot => self.primary_restarted |= step.at > Time::ZERO,
                Cause::Timer(()) if nodes.live().all(|(_, peer)| peer.view == redis.view) => {
                    self.agreed = Some(step.at);
                }
                _ => {}
            }
        }

        // Judge the node's new state, and then what it sends.
        let now = nodes.clock(step.machine, step.at);
        let state = seen.judge_state(redis, step, now, nodes.len());
        let effects = seen.judge_effects(redis, step, nodes.waits_for_disk(step.machine));
        let judged = state.and(effects);
        judged.map_err(|mistake| FAILOVER_RULES.violation(format!("{} {mistake}", step.node)))
    }

    fn fault(&mut self, _: &Nodes<Redis>, step: &FaultStep<'_>) {
        self.client_paused |=
            step.kind == FaultKind::Pause && step.hit.iter().any(|hit| hit.is_client());
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let is_own = [FAILOVER_RULES.name, ONE_PRIMARY.name].contains(&property);
        is_own.then(|| Evidence::new(self.messages, "messages between the servers"))
    }

    /// If holders stop in time, faults of the servers and the network lose the lock only through a failover or a
    /// restart of the primary.
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        let directly = match kind {
            _ if self.holders_continue => true,
            FaultKind::ClockJump | FaultKind::ClockDrift => true,
            FaultKind::Pause => self.client_paused,
            _ => {
                kind.is_lie()
                    || self.primary_restarted && (kind.is_crash() || kind == FaultKind::Restart)
            }
        };
        property != MUTUAL_EXCLUSION.name || directly || !self.promotions.is_empty()
    }

    fn highlights(&self) -> Vec<Highlight> {
        let show = |&(at, View { primary, .. }): &(Time, View)| Highlight {
            at,
            text: format!("a failover makes {primary} the primary"),
            kind: "failovers",
        };
        self.promotions.iter().map(show).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::Span;

    #[test]
    fn a_majority_must_promote_its_most_complete_replica() {
        for (primary, is_right) in [(NodeId(1), false), (NodeId(2), true)] {
            let (key, sent, heard, waits_until, votes, owner_retakes, host) = Default::default();
            let view = View { epoch: 1, primary };
            let down_after = Span::secs(1);
            let redis = Redis {
                down_after,
                key,
                sent,
                view,
                voted: 1,
                heard,
                waits_until,
                votes,
                owner_retakes,
                host,
            };
            let mut seen = Seen { voted: 1, ..Seen::default() };
            let mut vote = |from, changes| {
                seen.receive(&redis, NodeId(from), &Message::Vote(1, changes), sent, 3)
            };
            assert_eq!((vote(1, 4), vote(2, 5).is_ok()), (Ok(()), is_right));
        }
    }
}

//! `sentinel-rules`: each decision of a sentinel, judged by the messages that it has received.

use super::config::Layout;
use super::packet::Packet;
use super::sentinel::{Phase, Sentinel};
use super::{Message, Redis, with_sentinels};
use crate::locks::checks::require;
use crate::properties::SENTINEL_RULES;
use sim_core::{
    Cause, Effect, Evidence, Invariant, NodeId, Nodes, Span, Step, Time, VecMap, VecSet, Violation,
};

/// For how long Sentinel relies on a reply.
const RECENT: Span = Span::secs(5);

type Judged = Result<(), &'static str>;

/// What a sentinel has received since its start. Times are those of its own clock.
#[derive(Default)]
struct Seen {
    pongs: VecMap<NodeId, Time>,
    /// The last `INFO` of each server in the current configuration: its time, whether it is a primary, and the offset.
    infos: VecMap<NodeId, (Time, bool, u64)>,
    /// When each other sentinel has last said that a server is down.
    agreed: VecMap<(NodeId, NodeId), Time>,
    voters: VecMap<u64, VecSet<NodeId>>,
    /// Its state after its last step.
    epoch: u64,
    missed: bool,
    phase: Option<Phase>,
}

impl Seen {
    fn receive(&mut self, me: NodeId, from: NodeId, packet: &Packet, now: Time) {
        match *packet {
            Packet::Pong => _ = self.pongs.insert(from, now),
            Packet::Status { follows, offset, .. } => {
                _ = self.infos.insert(from, (now, follows == from, offset))
            }
            // A killed replica has lost its changes.
            Packet::Reset => self.infos.get_mut(&from).into_iter().for_each(|info| info.2 = 0),
            Packet::Opinion { primary, is_down, vote } => {
                if is_down {
                    self.agreed.insert((primary, from), now);
                }
                if let Some((epoch, _)) = vote.filter(|(_, elected)| *elected == me) {
                    self.voters.entry(epoch).or_default().insert(from);
                }
            }
            _ => {}
        }
    }

    fn judge_down(&self, primary: NodeId, down_after: Span, now: Time) -> Judged {
        let is_silent = self.pongs.get(&primary).is_none_or(|at| now - *at >= down_after);
        let is_replica = matches!(self.infos.get(&primary), Some((_, false, _)));
        require(is_silent || is_replica, "took the primary for down before `down-after` had passed")
    }

    /// Judges a sentinel that has entered another phase of a failover.
    fn judge_phase(
        &self,
        sentinel: &Sentinel,
        layout: Layout,
        down_after: Span,
        now: Time,
    ) -> Judged {
        let primary = sentinel.view.primary;

        // A failover starts only when a quorum agrees that the primary is down.
        if self.phase == Some(Phase::Idle) {
            let others =
                self.agreed.iter().filter(|((of, _), at)| *of == primary && now - **at <= RECENT);
            let has_quorum =
                sentinel.misses_primary() && others.count() as u32 + 1 >= layout.quorum;
            require(has_quorum, "started a failover before a quorum missed the primary")?;
        }

        // To lead it, the sentinel must win the election. It has its own vote.
        if matches!(sentinel.phase, Phase::Elected | Phase::Selected(_) | Phase::Promoting(_)) {
            let votes = 1 + self.voters.get(&sentinel.failover_epoch).map_or(0, VecSet::len) as u32;
            let has_won = votes * 2 > layout.sentinels && votes >= layout.quorum;
            require(has_won, "led a failover without the votes of a majority and a quorum")?;
        }

        // Check the choice of a replica: no other one that has answered recently may have reported more changes.
        let Phase::Selected(replica) = sentinel.phase else { return Ok(()) };
        let Some(&(.., selected_offset)) = self.infos.get(&replica) else {
            return Err("selected a replica that it did not know");
        };
        for (node, &(reported, _, offset)) in self.infos.iter() {
            let is_up = self.pongs.get(node).is_some_and(|at| now - *at <= RECENT.min(down_after));
            let is_rival = *node != primary && is_up && now - reported <= RECENT;
            if is_rival && offset > selected_offset {
                return Err("selected a replica although another one had reported more changes");
            }
        }
        Ok(())
    }
}

/// The check of all sentinels.
#[derive(Default)]
pub struct SentinelRules {
    nodes: VecMap<NodeId, Seen>,
    /// The vote of each sentinel in each epoch. A restart must not forget this.
    votes: VecMap<(u64, NodeId), NodeId>,
    decisions: u64,
}

impl SentinelRules {
    /// Follows what a sentinel receives, and judges each decision that it makes in this step.
    fn judge(&mut self, nodes: &Nodes<Redis>, step: &Step<'_, Redis>) -> Judged {
        let Some(redis) = nodes.process(step.machine) else { return Ok(()) };
        let Some(sentinel) = redis.sentinel() else { return Ok(()) };
        let Some(options) = with_sentinels(nodes.config()) else { return Ok(()) };
        let me = step.node;
        let now = nodes.clock(step.machine, step.at);

        // Note what the sentinel learns. Reports from an older configuration no longer count.
        let seen = self.nodes.entry(me).or_default();
        match step.cause {
            Cause::Boot => *seen = Seen::default(),
            Cause::Message { from, message: Message::Packet(packet) } => {
                seen.receive(me, from, packet, now)
            }
            _ => {}
        }
        if seen.epoch != sentinel.view.epoch {
            seen.epoch = sentinel.view.epoch;
            seen.infos.clear();
        }

        // Judge a new decision that the primary is down.
        let mut judged = Ok(());
        let missed_before = seen.missed;
        seen.missed = sentinel.misses_primary();
        if seen.missed && !missed_before {
            self.decisions += 1;
            judged = seen.judge_down(sentinel.view.primary, redis.down_after, now);
        }

        // Judge the start of another phase of a failover. The first phase after a restart is no decision.
        if seen.phase.as_ref() != Some(&sentinel.phase) {
            let layout = options.layout(nodes.len() as u32);
            judged = judged.and(seen.judge_phase(sentinel, layout, redis.down_after, now));
            self.decisions += u64::from(seen.phase.is_some());
            seen.phase = Some(sentinel.phase.clone());
        }

        judged.and(self.judge_votes(step))
    }

    /// Judges that a sentinel has one vote in each epoch. A request for votes is a vote for itself.
    fn judge_votes(&mut self, step: &Step<'_, Redis>) -> Judged {
        let me = step.node;
        let mut judged = Ok(());
        for effect in step.effects {
            let Effect::Send { message: Message::Packet(packet), .. } = effect else { continue };
            let (epoch, elected) = match *packet {
                Packet::IsDown { epoch: Some(epoch), .. } => (epoch, me),
                Packet::Opinion { vote: Some(vote), .. } => vote,
                _ => continue,
            };
            let is_same = *self.votes.entry((epoch, me)).or_insert(elected) == elected;
            judged = judged.and(require(is_same, "voted for two sentinels in one epoch"));
        }
        judged
    }
}

impl Invariant<Redis> for SentinelRules {
    const PROPERTIES: &'static [&'static str] = &[SENTINEL_RULES.name];

    fn check(&mut self, nodes: &Nodes<Redis>, step: &Step<'_, Redis>) -> Result<(), Violation> {
        self.judge(nodes, step).map_err(|mistake| {
            SENTINEL_RULES.violation(format!("the sentinel of {} {mistake}", step.node))
        })
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == SENTINEL_RULES.name)
            .then(|| Evidence::new(self.decisions, "sentinel decisions"))
    }
}

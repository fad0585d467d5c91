//! Redlock: independent instances of Redis. A client holds the lock while it has the key at a majority of them.
//!
//! **Sources.** Redis documentation, "Distributed Locks with Redis"; Kleppmann, "How to do distributed locking", 2016.
//!
//! The instances never talk to each other, so the algorithm is in the [client](super::worker). It tolerates crashes and
//! partitions. It fails if a wall clock jumps forward, or if the holder pauses.

use super::bugs::{Bug, Bugs};
use super::checks::answers::{Answers, KeyServer};
use super::key::{Owner, Reply, TimedKey};
use super::promises::exclusive_under;
use super::service::{Kind, Lock, Op};
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::fault::FaultKind;
use sim_core::{Context, NodeId, Process, Reporting, Request, Span, Time};

/// The servers are independent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Independent;

impl Kind for Independent {
    const INDEPENDENT: bool = true;
}

common::with_defaults! {
/// The options of an instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// If true, a crash loses the key (`appendonly no`). Otherwise each change is on disk before the response is sent
    /// (`appendfsync always`).
    pub in_memory: bool = false,
    /// How long an instance ignores requests after a restart. With `in-memory`, the lock is safe only if this is longer
    /// than its expiry.
    pub restart_delay: Span = Span::ZERO,
    /// Whether the owner can take its own lock again. In Redis, a second `SET NX` fails, so a client that retries it
    /// has to wait for its own key.
    pub owner_retakes: bool = true,
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    #[schemars(with = "Vec<Bug>")]
    pub bugs: Vec<String> = Vec::new(),
}
}

/// An instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Instance {
    key: TimedKey,
    owner_retakes: bool,
    in_memory: bool,
    serves_from: Time,
}

impl Process for Instance {
    type Message = ();
    type Timer = ();
    type Record = TimedKey;
    type Service = Lock<Independent>;
    type Config = Config;
    const REPORTING: Reporting<Self> =
        Reporting::<Self>::DEFAULT.status(|instance| Some(instance.key.view()));

    fn boot(config: &Config, disk: &[TimedKey], ctx: &mut Context<Self>) -> Self {
        let stored = disk.last().filter(|_| !Bugs::named(&config.bugs).on(Bug::ForgetsOnRestart));
        if stored.is_none() {
            // This record shows a later start that it is a restart.
            ctx.append(TimedKey::default());
            ctx.sync();
        }
        let serves_from = stored.map_or(Time::ZERO, |_| ctx.now() + config.restart_delay);
        Instance {
            key: stored.cloned().unwrap_or_default(),
            owner_retakes: config.owner_retakes,
            in_memory: config.in_memory,
            serves_from,
        }
    }

    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}

    fn on_request(&mut self, request: &Request<Self::Service>, ctx: &mut Context<Self>) {
        let Op::Lock(command) = &request.op else { return };
        if ctx.now() < self.serves_from {
            return;
        }
        let reply = self.key.execute(command, ctx.wall(), self.owner_retakes);
        if reply != Reply::No && !self.in_memory {
            ctx.append(self.key.clone());
            ctx.sync();
        }
        ctx.reply(request.id, reply);
    }

    fn state_summary(&self) -> String {
        self.key.to_string()
    }
}

impl KeyServer for Instance {
    type Kind = Independent;

    fn holder(&self) -> Option<(Owner, Span)> {
        self.key.holder()
    }
    fn owner_retakes(config: &Config) -> bool {
        config.owner_retakes
    }
    fn is_durable(&self) -> bool {
        !self.in_memory
    }
}

impl Protocol for Instance {
    type Safety = (Answers,);

    fn about() -> &'static str {
        "a lock on a majority of independent Redis instances"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let forgets = config.in_memory && config.restart_delay == Span::ZERO;
        let mut under = CRASH_RECOVERY.to_vec();
        under.retain(|kind| !matches!(kind, FaultKind::Pause | FaultKind::ClockJump));
        under.retain(|kind| !(forgets && kind.is_crash()));
        exclusive_under::<Self>(&under)
            .roles(&[])
            .recovery_time(|_| config.restart_delay + Span::secs(10))
            .validate(|options| unknown_bug(options.config))
            .service_bugs(|config| Some(&mut config.bugs))
    }
}

fn unknown_bug(config: &Config) -> Option<String> {
    let unknown = config.bugs.iter().find(|id| Bug::named(id).is_none())?;
    Some(format!(
        "there is no bug `{unknown}`; `splitbrain list bugs --protocol redlock` shows all"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::locks::key::Command;
    use sim_core::context::Kinds;
    use sim_core::{
        Answer, Cause, Effect, FaultStep, Invariant, Nodes, RequestId, Settings, Step, World,
    };

    /// Whether a server may give this reply to a second client, 1 s after a grant for 5 s and a jump of its clock.
    fn is_allowed(jump: Span, reply: Reply) -> bool {
        let node = NodeId(0);
        let settings = Settings { nodes: 1, ..Settings::default() };
        let mut world =
            World::<Instance>::new(settings, Default::default(), Vec::new(), Default::default(), 1);
        world.start(&mut ());
        sim_core::drive::timed::run(&mut world, Time::ZERO + Span::secs(1), 100, &mut ());
        let mut answers = Answers::default();
        let take = |answers: &mut Answers, nodes: &Nodes<Instance>, index: u32, reply| {
            let id = RequestId { client: NodeId::client(index), number: 1 };
            let op = Op::Lock(Command::Take((id.client, 1), Span::secs(5)));
            let effects = [Effect::Reply { id, answer: Answer::Done(reply) }];
            let step = Step {
                at: Time::ZERO + Span::secs(2 + u64::from(index)),
                number: 0,
                event: 0,
                next_event: 0,
                node,
                machine: 0,
                cause: Cause::Request(&Request { id, oldest: 0, op }),
                effects: &effects,
                kinds: Kinds::of(&effects),
            };
            answers.check(nodes, &step).is_ok()
        };
        assert!(take(&mut answers, world.nodes(), 0, Reply::Yes(1)));
        world.clock_jump_now(node, jump, false, &mut ());
        let fault = FaultStep {
            at: Time::ZERO + Span::millis(2_500),
            number: 0,
            next_event: 0,
            id: sim_core::fault::FaultId { fault: 1, nth: 1 },
            kind: FaultKind::ClockJump,
            phase: sim_core::observe::FaultPhase::Starts,
            hit: &[node],
            words: "",
        };
        answers.fault(world.nodes(), &fault);
        take(&mut answers, world.nodes(), 1, reply)
    }

    #[test]
    fn a_key_expires_by_the_wall_clock() {
        for (seconds, has_expired) in [(3, false), (4, true)] {
            assert_eq!(is_allowed(Span::secs(seconds), Reply::Yes(2)), has_expired);
            assert_eq!(is_allowed(Span::secs(seconds), Reply::No), !has_expired);
        }
    }
}

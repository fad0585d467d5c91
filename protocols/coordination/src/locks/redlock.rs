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
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol, Setup};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::fault::{FaultKind, Target};
use sim_core::{Context, NodeId, Process, Request, Settings, Span, Time};
use std::ops::RangeInclusive;

/// The servers are independent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Independent;

impl Kind for Independent {
    const INDEPENDENT: bool = true;
}

/// The options of an instance.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// If true, a crash loses the key. Otherwise each change is on disk before it is answered (`appendfsync always`).
    pub in_memory: bool,
    /// How long an instance does not answer after a restart. With `in-memory`, it must be longer than the expiry.
    pub restart_delay: Span,
    /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
    #[schemars(with = "Vec<Bug>")]
    pub bugs: Vec<String>,
}

/// An instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Instance {
    key: TimedKey,
    in_memory: bool,
    serves_from: Time,
}

impl Process for Instance {
    type Message = ();
    type Timer = ();
    type Record = TimedKey;
    type Service = Lock<Independent>;
    type Config = Config;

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
        let reply = self.key.apply(command, ctx.wall());
        if reply != Reply::No && !self.in_memory {
            ctx.append(self.key.clone());
            ctx.sync();
        }
        ctx.reply(request.id, reply);
    }

    fn glance(&self) -> String {
        self.key.to_string()
    }
}

impl KeyServer for Instance {
    type Kind = Independent;

    fn holder(&self) -> Option<(Owner, Span)> {
        self.key.holder()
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
    fn promises(config: &Config) -> Vec<Promise> {
        let forgets = config.in_memory && config.restart_delay == Span::ZERO;
        let mut under = CRASH_RECOVERY.to_vec();
        under.retain(|kind| !matches!(kind, FaultKind::Pause | FaultKind::ClockJump));
        under.retain(|kind| !(forgets && kind.is_crash()));
        exclusive_under(&under)
    }
    fn applies(_: &Setup<'_, Self>, property: &str) -> bool {
        property != "catch-up"
    }
    fn service_bugs(config: &mut Config) -> Option<&mut Vec<String>> {
        Some(&mut config.bugs)
    }
    fn roles() -> Vec<(&'static str, Target)> {
        Vec::new()
    }
    fn sizes() -> RangeInclusive<u32> {
        1..=101
    }
    fn settle(config: &Config, _: &Settings) -> Span {
        config.restart_delay + Span::secs(10)
    }
    fn complaint(config: &Config) -> Option<String> {
        let unknown = config.bugs.iter().find(|id| Bug::named(id).is_none())?;
        Some(format!(
            "there is no bug `{unknown}`; `splitbrain list bugs --protocol redlock` shows all"
        ))
    }
}

//! The options that a scenario can set.

use super::bugs::Bug;
use super::design::Listed;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, SettingWarning, Span};

/// How the steps of a saga are coordinated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Style {
    /// An orchestrator calls one service after another.
    #[default]
    Orchestrated,
    /// Each service starts when it receives the event of the previous step.
    Choreographed,
}

/// What happens when a saga needs data that an unfinished saga has changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Locks {
    /// It changes the data: there are no semantic locks.
    #[default]
    None,
    /// Its step is refused and the saga is undone. After the pivot step, it waits.
    Refuse,
    /// Its step waits for the end of the other saga, at most for `step-timeout`.
    Wait,
}

common::with_defaults! {
/// The options of sagas.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// How the steps are coordinated. `orchestrated`: an orchestrator calls one service after another.
    /// `choreographed`: each service starts when it receives the event of the previous step.
    pub style: Style = Style::Orchestrated,
    /// If true, the second node is a standby for the orchestrator, and the last node stores the log of both. Needs
    /// `style = "orchestrated"`.
    pub fail_over: bool = false,
    /// What happens when a saga needs data that an unfinished saga has changed. `none`: it changes the data; there
    /// are no semantic locks. `refuse`: its step is refused and the saga is undone; after the pivot step, it waits.
    /// `wait`: its step waits for the end of the other saga, at most for `step-timeout`.
    pub locks: Locks = Locks::None,
    /// Time that an orchestrator waits for a reply before it asks again. At least 1 ms.
    pub resend: Span = Span::millis(50),
    /// Time limit for each step up to the pivot step. If a step takes longer, the saga is undone. Longer than `resend`.
    pub step_timeout: Span = Span::millis(400),
    /// Time that a service waits for the acknowledgement of an event before it sends the event again. At least 1 ms.
    pub redelivery: Span = Span::millis(50),
    /// Number of times that an event is sent before the service sets it aside as a dead letter. 0: no limit.
    pub deliveries: u32 = 20,
    /// Time after which the first service asks what became of a choreographed saga that has not ended. It asks again
    /// after the same time. At least 1 ms.
    pub watchdog: Span = Span::millis(800),
    /// Time between two heartbeats from the orchestrator to its standby. At least 1 ms.
    pub heartbeat: Span = Span::millis(50),
    /// Time without a heartbeat after which the standby takes over. Longer than `heartbeat`.
    pub takeover: Span = Span::millis(250),
    /// Probability that a local transaction fails temporarily and must be retried, at most `"50%"`. `"0%"`: never.
    pub hiccups: Chance = Chance::default(),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
    /// The steps of a user's design. Only the protocol `own-saga` accepts them.
    #[serde(skip)]
    pub listed: Listed = Listed::default(),
}
}

impl Config {
    /// The options that a run changes or ignores.
    pub(super) fn warnings(&self) -> Vec<SettingWarning> {
        let is_orchestrated = self.style == Style::Orchestrated;
        SettingWarning::all_ignored(&[
            (is_orchestrated, "watchdog deliveries", "only choreographed sagas have events"),
            (
                is_orchestrated && self.locks == Locks::None,
                "redelivery",
                "only choreographed sagas have events",
            ),
            (!is_orchestrated, "resend step-timeout", "only an orchestrator uses it"),
            (!self.fail_over, "heartbeat takeover", "`fail-over` is false"),
        ])
    }

    /// Selects sagas without an orchestrator.
    pub fn choreographed(&mut self) {
        self.style = Style::Choreographed;
    }

    /// Time between two checks of the watchdog.
    pub(super) fn watch_every(&self) -> Span {
        Span(self.watchdog.0 / 4).max(Span::millis(1))
    }

    /// The first invalid option and how to correct it, if there is one.
    pub(super) fn complaint(&self) -> Option<String> {
        let min = |span: Span| span < Span::millis(1);
        common::first_complaint(&[
            (min(self.resend), "resend must be at least 1ms"),
            (min(self.redelivery), "redelivery must be at least 1ms"),
            (min(self.watchdog), "watchdog must be at least 1ms"),
            (min(self.heartbeat), "heartbeat must be at least 1ms"),
            (
                self.step_timeout <= self.resend,
                "step-timeout must be longer than resend; otherwise a step times out before its first retry",
            ),
            (
                self.takeover <= self.heartbeat,
                "takeover must be longer than heartbeat; otherwise the standby replaces a live orchestrator",
            ),
            (
                self.fail_over && self.style == Style::Choreographed,
                "fail-over needs an orchestrator; write style = \"orchestrated\"",
            ),
            (
                self.hiccups > Chance::percent(50),
                "hiccups must be at most 50%; otherwise sagas hardly make progress",
            ),
        ])
    }
}

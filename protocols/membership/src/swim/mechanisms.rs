//! The options for the mechanisms in which HashiCorp's memberlist and Serf differ from the papers.

use super::Config;
use super::config::CONFIRMATIONS;
use harness::Keys;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{SettingWarning, Span};

/// Larger groups exchange their lists less often, with `scale-push-pull`.
const UNSCALED: usize = 32;

/// How many confirmations by other members shorten a suspicion to its minimum time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Confirmations {
    /// Three, as in the paper about Lifeguard.
    Three,
    /// Two fewer than `suspicion`, as in memberlist.
    BySuspicion,
}

/// What takes longer while a member doubts its own health.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Stretches {
    /// Each period and each timeout, as in the paper about Lifeguard.
    PeriodAndTimeout,
    /// Only the period of a probe that has no response over UDP yet, as in memberlist.
    Deadline,
}

common::with_defaults! {
/// The mechanisms of memberlist and Serf.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Mechanisms {
    /// If true, a member also pings a silent target over TCP, while it asks relays.
    pub tcp_pings: bool = false,
    /// How many confirmations by other members shorten a suspicion to its minimum time. `three`: 3, in groups of at
    /// least 5. `by-suspicion`: `suspicion` - 2, in groups of at least `suspicion`. Smaller groups always use the
    /// minimum time.
    pub confirmations: Confirmations = Confirmations::Three,
    /// What Lifeguard lengthens while a member doubts its own health: `period-and-timeout`, or only the `deadline` of a
    /// probe that has no response over UDP.
    pub health_stretches: Stretches = Stretches::PeriodAndTimeout,
    /// If true, a relay reports a silent target (a nack) before the probe's period ends. If false, it waits for
    /// `timeout`.
    pub early_nacks: bool = true,
    /// Time between two rounds of gossip. Default: a fifth of `period`.
    pub gossip_interval: Option<Span> = None,
    /// Time for which a member still gossips to a member that it lists as dead.
    pub gossip_to_the_dead: Span = Span::ZERO,
    /// If true, `push-pull` is twice as long above 32 members, three times as long above 64, and so on.
    pub scale_push_pull: bool = false,
    /// If true, a member also exchanges its list with a dead member at each `push-pull`. Serf and Consul do this,
    /// memberlist alone does not.
    pub reconnect: bool = true,
}
}

impl Keys<Config> for Mechanisms {
    fn of(config: &Config) -> Self {
        config.mechanisms
    }
    fn set(self, config: &mut Config) {
        config.mechanisms = self;
    }
    fn complaint(&self) -> Option<String> {
        let is_odd = |span| !(Span::millis(1)..=Span::secs(3_600)).contains(&span);
        let why = "gossip-interval must be between 1ms and 1h";
        self.gossip_interval.is_some_and(is_odd).then(|| why.to_owned())
    }
}

impl Mechanisms {
    /// Serf on a local network: memberlist, and the reconnection with dead members.
    pub const SERF: Mechanisms = Mechanisms {
        tcp_pings: true,
        confirmations: Confirmations::BySuspicion,
        health_stretches: Stretches::Deadline,
        early_nacks: false,
        gossip_interval: Some(Span::millis(200)),
        gossip_to_the_dead: Span::secs(30),
        scale_push_pull: true,
        reconnect: true,
    };

    /// The number of confirmations that a member counts and passes on.
    pub(super) fn expected(&self, config: &Config, members: usize) -> usize {
        match self.confirmations {
            Confirmations::Three => CONFIRMATIONS,
            Confirmations::BySuspicion if members < config.suspicion as usize => 0,
            Confirmations::BySuspicion => config.suspicion.saturating_sub(2) as usize,
        }
    }

    pub(crate) fn gossip_every(&self, config: &Config) -> Span {
        self.gossip_interval.unwrap_or(config.gossip_interval())
    }

    pub(super) fn push_pull_every(&self, config: &Config, members: usize) -> Span {
        let doublings = members.div_ceil(UNSCALED).next_power_of_two().ilog2();
        config.push_pull * (1 + u64::from(if self.scale_push_pull { doublings } else { 0 }))
    }

    /// The keys that have no effect. Those with the values of memberlist may come from `like`, and are left out.
    pub(super) fn warnings(&self, config: &Config) -> Vec<SettingWarning> {
        let is_own = |span, product| span != product && span != Span::ZERO;
        let interval = self.gossip_interval.unwrap_or_default();
        let why = "with fanout = 0, there are no rounds of gossip";
        SettingWarning::all_ignored(&[
            (
                config.fanout == 0 && is_own(interval, Span::millis(200)),
                "swim.gossip-interval",
                why,
            ),
            (
                config.fanout == 0 && is_own(self.gossip_to_the_dead, Span::secs(30)),
                "swim.gossip-to-the-dead",
                why,
            ),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memberlist_expects_two_confirmations_from_four_members() {
        let config = Config::default();
        let serf = Mechanisms::SERF;
        let millis = |n, c| config.suspicion_time(n, c, serf.expected(&config, n)).0 / 1_000_000;
        assert_eq!([0, 1, 2].map(|c| millis(10, c)), [24_000, 11_381, 4_000]);
        assert_eq!([millis(3, 0), millis(4, 0)], [4_000, 24_000]);
    }

    #[test]
    fn large_groups_exchange_lists_less_often() {
        let every = |n| Mechanisms::SERF.push_pull_every(&Config::default(), n);
        assert_eq!(
            [1, 32, 33, 64, 65, 128, 129].map(every),
            [30, 30, 60, 60, 90, 90, 120].map(Span::secs)
        );
    }
}

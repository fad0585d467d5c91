//! The options of SWIM, and the limits that follow from them.

use super::bugs::Bug;
use super::{Churn, Mechanisms};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{SettingWarning, Span};

/// With Lifeguard, a suspicion that no other member confirms lasts this many times as long as the shortest one.
const UNCONFIRMED: u64 = 6;
/// With Lifeguard, this many confirmations reduce a suspicion to the shortest time (the paper's K).
pub(super) const CONFIRMATIONS: usize = 3;
/// With Lifeguard, a member that doubts its own health probes at most this many times as slowly.
pub(super) const SLOWEST: u64 = 8;

/// How a member chooses the target of its next probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Targets {
    /// All members in turn, in a new random order for each round (section 4.3).
    RoundRobin,
    /// Any member, independently of earlier probes (section 3.1).
    Random,
}

common::with_defaults! {
/// The options of SWIM. The default times and factors are those of HashiCorp's memberlist for a local network.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// The protocol period: each member starts one probe in this time. From 1 ms to 1 h.
    pub period: Span = Span::secs(1),
    /// How long a member waits for a response to its ping before it asks other members (relays) to probe the target.
    /// Must be shorter than `period`.
    pub timeout: Span = Span::millis(500),
    /// Number of members that are asked to ping a silent target (the paper's k).
    pub relays: u32 = 3,
    /// How a member chooses whom to probe. `round-robin`: all members in turn. `random`: each target at random.
    pub targets: Targets = Targets::RoundRobin,
    /// How many periods a suspected member has to refute the suspicion. Above 10 members, this is multiplied by
    /// log10(n). With 0, there is no suspicion, and one failed probe declares a member dead.
    pub suspicion: u32 = 4,
    /// If true, members use the Lifeguard extensions. A member that doubts its own health probes up to 8 times more
    /// slowly. A suspicion lasts up to 6 times longer until other members confirm it. A ping to a suspect tells it of
    /// the suspicion (the buddy system).
    pub lifeguard: bool = true,
    /// A member sends each update this many times, multiplied by log10(n + 1) rounded up.
    pub retransmit: u32 = 4,
    /// Maximum number of updates in one message.
    pub piggyback: u32 = 6,
    /// Number of members that receive new updates in each round of gossip. 0: only probes carry updates, as in the
    /// paper.
    pub fanout: u32 = 3,
    /// The time between two exchanges of the full member list. Each time, a member exchanges it with one live and one
    /// dead member.
    pub push_pull: Span = Span::secs(30),
    /// If true, all members start their periods at the same time, as the paper's analysis assumes.
    pub in_step: bool = false,
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
    /// The mechanisms of memberlist. Consul has these keys in its own section, and not in its table `swim`.
    #[serde(skip)]
    pub mechanisms: Mechanisms = Mechanisms::default(),
    /// The nodes that join and leave. Consul does not accept these keys.
    #[serde(skip)]
    pub churn: Churn = Churn::default(),
}
}

impl Config {
    /// Why members cannot run with these options, if they cannot.
    pub fn complaint(&self) -> Option<String> {
        let is_odd = |span| !(Span::millis(1)..=Span::secs(3_600)).contains(&span);
        common::first_complaint(&[
            (is_odd(self.period), "period must be between 1ms and 1h"),
            (is_odd(self.push_pull), "push-pull must be between 1ms and 1h"),
            (self.timeout == Span::ZERO, "timeout must be longer than 0s"),
            (
                self.timeout >= self.period,
                "timeout must be shorter than period, because indirect probes need the remaining time; try half of \
                 period",
            ),
            (self.suspicion > 1_000, "suspicion must be at most 1000"),
            (!(1..=1_000).contains(&self.retransmit), "retransmit must be between 1 and 1000"),
            (self.piggyback == 0, "piggyback must be at least 1"),
        ])
    }

    /// The options that a group of this size cannot use as they are written in this section.
    pub(crate) fn warnings(&self, section: &str, members: u32) -> Vec<SettingWarning> {
        let mut all = Vec::new();
        for (key, wanted, excluded) in [("relays", self.relays, 2), ("fanout", self.fanout, 1)] {
            let max = members.saturating_sub(excluded);
            if wanted > max {
                let why = format!("a group of {members} has too few members for a higher value");
                all.push(SettingWarning::changed(&format!("{section}.{key}"), max, &why));
            }
        }
        all
    }

    /// The time between two rounds of gossip.
    pub fn gossip_interval(&self) -> Span {
        Span(self.period.0 / 5)
    }

    /// How often a member sends one update.
    pub(super) fn transmissions(&self, members: usize) -> u32 {
        self.retransmit * (members.ilog10() + 1)
    }

    /// The time that a suspect always gets.
    pub(super) fn shortest_suspicion(&self, members: usize) -> Span {
        let scale = libm::log10(members as f64).max(1.0);
        Span(((self.period * u64::from(self.suspicion)).0 as f64 * scale) as u64)
    }

    /// A suspicion with C of K confirmations. With Lifeguard, it lasts max - (max - min) log(C + 1) / log(K + 1).
    pub(super) fn suspicion_time(
        &self,
        members: usize,
        confirmations: usize,
        expected: usize,
    ) -> Span {
        let shortest = self.shortest_suspicion(members);
        // Neither the suspect nor its first accuser can confirm.
        if !self.lifeguard || members < expected + 2 || confirmations >= expected {
            return shortest;
        }
        let share = libm::log((confirmations + 1) as f64) / libm::log((expected + 1) as f64);
        shortest + Span(((shortest * (UNCONFIRMED - 1)).0 as f64 * (1.0 - share)) as u64)
    }

    /// The time after the last fault by which all lists must be right.
    ///
    /// Even without gossip, each member probes a crashed one within two rounds and waits for one suspicion. It also
    /// contacts each dead member in turn. The time allows for three attempts, because messages may still be lost.
    pub fn settling(&self, members: u32) -> Span {
        self.settling_with(&Mechanisms::default(), members)
    }

    /// Like [`settling`](Self::settling), with the mechanisms of memberlist.
    pub fn settling_with(&self, mechanisms: &Mechanisms, members: u32) -> Span {
        let size = members as usize;
        let push_pull = mechanisms.push_pull_every(self, size);
        let slowest = if self.lifeguard { SLOWEST } else { 1 };
        let rounds = (self.period * 2 * slowest + push_pull) * u64::from(members);
        (rounds + self.suspicion_time(size, 0, mechanisms.expected(self, size))) * 3
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn confirmations_shorten_a_suspicion_logarithmically() {
        let millis = |n, c| Config::default().suspicion_time(n, c, CONFIRMATIONS).0 / 1_000_000;
        assert_eq!([0, 1, 2, 3, 9].map(|c| millis(10, c)), [24_000, 14_000, 8_150, 4_000, 4_000]);
        assert_eq!([millis(4, 0), millis(100, 3)], [4_000, 8_000]);
    }

    #[test]
    fn transmissions_grow_with_the_logarithm() {
        assert_eq!(
            [1, 9, 10, 99, 100].map(|n| Config::default().transmissions(n)),
            [4, 4, 8, 8, 12]
        );
    }
}

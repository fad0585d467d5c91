//! The options that decide how updates spread.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, SettingWarning, Settings, Span};

/// The direction in which updates travel when a node contacts a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Exchange {
    /// Nodes do not use this mechanism.
    Off,
    /// From the caller to the peer.
    Push,
    /// From the peer to the caller.
    Pull,
    /// In both directions.
    PushPull,
}

impl Exchange {
    pub(crate) fn pushes(self) -> bool {
        matches!(self, Exchange::Push | Exchange::PushPull)
    }

    pub(crate) fn pulls(self) -> bool {
        matches!(self, Exchange::Pull | Exchange::PushPull)
    }
}

/// When a node stops spreading a rumour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LosesInterest {
    /// After `k` contacts.
    Counter,
    /// With probability 1/`k` at each contact.
    Coin,
}

/// What each node keeps of the options. It is small, because there can be a million nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Rules {
    pub(crate) round: Span,
    pub(crate) lockstep: bool,
    pub(crate) fanout: u8,
    pub(crate) direct_mail: bool,
    pub(crate) anti_entropy: Exchange,
    pub(crate) anti_entropy_every: u8,
    pub(crate) rumours: Exchange,
    pub(crate) feedback: bool,
    pub(crate) stop: LosesInterest,
    pub(crate) k: u8,
    pub(crate) reset_counter: bool,
    pub(crate) known_at_round_start: bool,
    /// Planted bugs.
    pub(crate) same_peer: bool,
    pub(crate) skips_sync: bool,
    pub(crate) compacts_to_news: bool,
    pub(crate) never_resets: bool,
    pub(crate) knows_at_once: bool,
}

impl Rules {
    /// These rules, with those options of rumours switched off that would have no effect.
    pub(super) fn without_idle_options(self) -> Rules {
        let has_feedback = self.feedback && self.rumours != Exchange::Off;
        Rules {
            reset_counter: self.reset_counter
                && has_feedback
                && self.stop == LosesInterest::Counter,
            known_at_round_start: self.known_at_round_start && has_feedback && self.lockstep,
            ..self
        }
    }

    /// The first invalid option and how to correct it, if there is one.
    pub(crate) fn validate(&self) -> Option<String> {
        let is_silent =
            !self.direct_mail && [self.anti_entropy, self.rumours] == [Exchange::Off; 2];
        let rounds = Span::millis(1)..=Span::secs(60);
        common::first_complaint(&[
            (!rounds.contains(&self.round), "round must be between 1ms and 1m"),
            (self.fanout == 0, "fanout must be at least 1"),
            (self.anti_entropy_every == 0, "anti-entropy-every must be at least 1"),
            (self.k == 0, "k must be at least 1"),
            (is_silent, "no update can spread; switch on anti-entropy, rumours or direct-mail"),
        ])
    }

    /// Only anti-entropy promises to reach every node.
    pub(crate) fn converges(&self) -> bool {
        self.anti_entropy != Exchange::Off
    }

    /// The options that others switch off.
    pub(crate) fn warnings(&self) -> Vec<SettingWarning> {
        let [no_rumours, no_digests] =
            [self.rumours, self.anti_entropy].map(|exchange| exchange == Exchange::Off);
        let possible = Rules { reset_counter: true, known_at_round_start: true, ..*self }
            .without_idle_options();
        let mut all = Vec::new();
        for (keys, are_ignored, why) in [
            (&["feedback", "stop", "k"][..], no_rumours, "`rumours` is off"),
            (&["anti-entropy-every"], no_digests, "`anti-entropy` is off"),
            (&["fanout", "lockstep"], no_rumours && no_digests, "direct mail needs no rounds"),
            (
                &["reset-counter"],
                !possible.reset_counter,
                "it applies only to rumours with `feedback` and a counter",
            ),
            (
                &["known-at-round-start"],
                !possible.known_at_round_start,
                "it applies only to rumours with `feedback` and `lockstep`",
            ),
        ] {
            all.extend(
                keys.iter().filter(|_| are_ignored).map(|key| SettingWarning::ignored(key, why)),
            );
        }
        all
    }

    /// The time in which all nodes must have all updates. Push is slowest, with 1.7 log2 n exchanges on average. Each
    /// further exchange divides the chance that a node was missed by e.
    pub(crate) fn recovery_time(&self, settings: &Settings) -> Span {
        let network = &settings.network;
        let exchange = self.round * self.anti_entropy_every.into()
            + (network.longest_delay() + settings.costs.sync.to) * 3;
        let survives = |chance: Chance| 1.0 - f64::from(chance.0) / f64::from(Chance::ALWAYS.0);
        let arrives = survives(network.loss) * survives(network.corrupt);
        // An exchange has at most three messages.
        let succeeds = (arrives * arrives * arrives).max(0.01);
        exchange * (f64::from(40 + 4 * settings.nodes.ilog2()) / succeeds) as u64
    }

    /// Rumours still cause traffic after all nodes have heard them.
    pub(crate) fn time_after_recovery(&self) -> Span {
        let rounds = if self.rumours == Exchange::Off { 0 } else { 8 * u64::from(self.k) };
        self.round * rounds
    }
}

/// Declares the options of a protocol: those of [`Rules`], and its own. With `serde(flatten)` instead, errors in
/// scenario files would lose their positions.
macro_rules! options {
    ($(#[$about:meta])* $name:ident { $($(#[$doc:meta])* $field:ident: $type:ty,)* }) => {
        $(#[$about])*
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        #[derive(serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
        #[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
        pub struct $name {
            /// The length of a gossip round, in which each node contacts its peers once. From 1 ms to 1 minute.
            pub round: sim_core::Span,
            /// If true, all nodes start their rounds together, and pass on only what they had at the start of the
            /// round. The theoretical formulas assume this.
            pub lockstep: bool,
            /// The number of random peers that a node contacts in a round.
            pub fanout: u8,
            /// If true, a node sends each of its own updates to all other nodes at once.
            pub direct_mail: bool,
            /// The direction of anti-entropy, in which two nodes compare digests (versions without values) and send
            /// what is missing.
            pub anti_entropy: $crate::node::Exchange,
            /// The number of rounds from one anti-entropy exchange to the next.
            pub anti_entropy_every: u8,
            /// The direction of rumour mongering, in which nodes pass on new updates until they lose interest in them.
            pub rumours: $crate::node::Exchange,
            /// If true, a node loses interest in a rumour only through contacts with peers that already knew it. If
            /// false, every contact counts (blind).
            pub feedback: bool,
            /// When a node stops spreading a rumour: after `k` contacts, or at random.
            pub stop: $crate::node::LosesInterest,
            /// Mean number of contacts after which a node loses interest in a rumour.
            pub k: u8,
            /// If true, a rumour's counter counts rounds instead of contacts. It is reset after a round in which
            /// any peer needed the rumour, and grows after a round in which all peers knew it. Needs `feedback` and a
            /// counter.
            pub reset_counter: bool,
            /// If true, a peer that first heard a rumour in the current round still counts as needing it. Needs
            /// `feedback` and `lockstep`.
            pub known_at_round_start: bool,
            $($(#[$doc])* pub $field: $type,)*
        }

        impl Default for $name {
            fn default() -> Self {
                $name {
                    round: sim_core::Span::millis(100),
                    lockstep: false,
                    fanout: 1,
                    direct_mail: false,
                    anti_entropy: $crate::node::Exchange::PushPull,
                    anti_entropy_every: 1,
                    rumours: $crate::node::Exchange::Off,
                    feedback: true,
                    stop: $crate::node::LosesInterest::Counter,
                    k: 2,
                    reset_counter: false,
                    known_at_round_start: false,
                    $($field: Default::default(),)*
                }
            }
        }

        impl $name {
            /// The rules without planted bugs.
            fn rules(&self) -> $crate::node::Rules {
                $crate::node::Rules {
                    round: self.round,
                    lockstep: self.lockstep,
                    fanout: self.fanout,
                    direct_mail: self.direct_mail,
                    anti_entropy: self.anti_entropy,
                    anti_entropy_every: self.anti_entropy_every,
                    rumours: self.rumours,
                    feedback: self.feedback,
                    stop: self.stop,
                    k: self.k,
                    reset_counter: self.reset_counter,
                    known_at_round_start: self.known_at_round_start,
                    same_peer: false,
                    skips_sync: false,
                    compacts_to_news: false,
                    never_resets: false,
                    knows_at_once: false,
                }
            }
        }
    };
}
pub(crate) use options;

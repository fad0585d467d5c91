//! Timeouts that differ at single nodes or sites: the option `at`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::sites::Sites;
use sim_core::{NodeId, SettingWarning, Settings, Span, SpanRange};
use std::collections::BTreeMap;

/// The options of one node or site.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Timing {
    /// Replaces `election-timeout`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub election_timeout: Option<SpanRange>,
    /// Replaces `heartbeat`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heartbeat: Option<Span>,
}

/// The options of some nodes and sites, by their names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Places(pub BTreeMap<String, Timing>);

impl Places {
    /// Gives each node the options of its site, apart from those that it has itself.
    pub(crate) fn resolve(&mut self, settings: &Settings) {
        let Some(sites) = Sites::of(&settings.network).filter(|_| !self.0.is_empty()) else {
            return;
        };
        let written = self.clone();
        for node in (0..settings.nodes).map(NodeId) {
            let (own, site) = (written.of(node), written.named(sites.site_of(node)));
            let timing = Timing {
                election_timeout: own.election_timeout.or(site.election_timeout),
                heartbeat: own.heartbeat.or(site.heartbeat),
            };
            self.0.retain(|name, _| !name.eq_ignore_ascii_case(&node.to_string()));
            self.0.insert(node.to_string(), timing);
        }
    }

    pub(crate) fn of(&self, node: NodeId) -> Timing {
        if self.0.is_empty() { Timing::default() } else { self.named(&node.to_string()) }
    }

    fn named(&self, name: &str) -> Timing {
        let found = self.0.iter().find(|(own, _)| own.eq_ignore_ascii_case(name));
        found.map_or_else(Timing::default, |(_, timing)| *timing)
    }

    /// The range that contains the usual election timeout and all others.
    pub(crate) fn widest(&self, usual: SpanRange) -> SpanRange {
        let mut widest = usual;
        for own in self.0.values().filter_map(|timing| timing.election_timeout) {
            widest = SpanRange { from: widest.from.min(own.from), to: widest.to.max(own.to) };
        }
        widest
    }

    /// The shortest and the longest time between two heartbeats of any node.
    pub(crate) fn heartbeats(&self, usual: Span) -> SpanRange {
        let all = || self.0.values().filter_map(|timing| timing.heartbeat);
        SpanRange { from: all().fold(usual, Span::min), to: all().fold(usual, Span::max) }
    }

    pub(crate) fn complaint(&self) -> Option<String> {
        for (name, timing) in &self.0 {
            let is_wrong = |range: SpanRange| range.from == Span::ZERO || range.from > range.to;
            if timing.election_timeout.is_some_and(is_wrong) || timing.heartbeat == Some(Span::ZERO)
            {
                return Some(format!(
                    "the times of `at.{name}` must be longer than 0s, and a range must start with the shorter one"
                ));
            }
        }
        None
    }

    /// Warns about the names at which the cluster has no node.
    pub(crate) fn warnings(&self, settings: &Settings) -> Vec<SettingWarning> {
        if self.0.is_empty() {
            return Vec::new();
        }
        let sites = Sites::of(&settings.network);
        let mut known = Vec::new();
        for node in (0..settings.nodes).map(NodeId) {
            known.push(node.to_string());
            let site = sites.as_ref().map(|sites| sites.site_of(node).to_owned());
            known.extend(site.filter(|site| !known.contains(site)));
        }

        let mut all = Vec::new();
        for name in self.0.keys() {
            if known.iter().all(|known| !known.eq_ignore_ascii_case(name)) {
                let why = format!(
                    "no node or site is called `{name}`; write one of {}",
                    known.join(", ")
                );
                all.push(SettingWarning::ignored(&format!("*.at.{name}"), &why));
            }
        }
        all
    }
}

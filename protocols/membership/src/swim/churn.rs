//! The options that make nodes join and leave the group.

use super::Config;
use harness::Keys;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{NodeId, SettingWarning, Span, SpanRange, VecSet};

/// Names of nodes with spaces between them, such as `n4 n5`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "String", into = "String")]
pub struct Names(#[schemars(with = "String")] pub Vec<NodeId>);

impl TryFrom<String> for Names {
    type Error = String;

    fn try_from(text: String) -> Result<Names, String> {
        let read = |name: &str| {
            let number: u32 = name.strip_prefix('n')?.parse().ok()?;
            (1..=1_000).contains(&number).then(|| NodeId(number - 1))
        };
        let nodes: Option<Vec<NodeId>> = text.split_whitespace().map(read).collect();
        let why = || format!("\"{text}\" is not a list of nodes; write names such as \"n4 n5\"");
        nodes.filter(|nodes| !nodes.is_empty()).map(Names).ok_or_else(why)
    }
}

impl From<Names> for String {
    fn from(names: Names) -> String {
        names.0.iter().map(|node| format!("n{}", node.0 + 1)).collect::<Vec<_>>().join(" ")
    }
}

/// Some nodes join or leave.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Change {
    /// When the nodes join or leave. With a range, each node's time is chosen at random.
    pub at: SpanRange,
    /// The nodes that join. A node starts outside the group if its first change is a join.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub join: Option<Names>,
    /// The seed member, which joining nodes contact. It must be a node that neither joins nor leaves. Default: the
    /// first such node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub through: Option<Names>,
    /// The nodes that leave.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leave: Option<Names>,
}

impl Change {
    fn nodes(&self) -> impl Iterator<Item = &NodeId> {
        self.join.iter().chain(&self.leave).flat_map(|names| &names.0)
    }
}

common::with_defaults! {
/// The nodes that join and leave.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Churn {
    /// Joins and leaves, in order of time: `{ at = "5s..9s", join = "n8" }`, `{ at = "20s", leave = "n3" }`. Each node
    /// must alternate between joining and leaving.
    pub changes: Vec<Change> = Vec::new(),
    /// Time after which a joining node contacts its seed member again.
    pub retry_join: Span = Span::secs(30),
    /// How long a leaving node still gossips and responds to probes.
    pub leave_delay: Span = Span::secs(2),
}
}

impl Keys<Config> for Churn {
    fn of(config: &Config) -> Self {
        config.churn.clone()
    }
    fn set(self, config: &mut Config) {
        config.churn = self;
    }
    fn complaint(&self) -> Option<String> {
        let is_odd = |change: &Change| change.join.is_some() == change.leave.is_some();
        let has_odd_seed = |change: &Change| {
            change.through.as_ref().is_some_and(|Names(seeds)| {
                change.join.is_none() || seeds.len() > 1 || !self.is_permanent(seeds[0])
            })
        };
        let hour = Span::secs(3_600);
        common::first_complaint(&[
            (self.changes.iter().any(is_odd), "each entry of `changes` must have either `join` or `leave`"),
            (
                self.changes.iter().any(has_odd_seed),
                "`through` is allowed only with `join`, and must name one node that neither joins nor leaves",
            ),
            (
                !(Span::millis(1)..=hour).contains(&self.retry_join),
                "retry-join must be between 1ms and 1h",
            ),
            (self.leave_delay > hour, "leave-delay must be at most 1h"),
        ])
        .or_else(|| self.nodes().iter().find_map(|node| self.order_complaint(*node)))
    }
}

impl Churn {
    fn order_complaint(&self, node: NodeId) -> Option<String> {
        let own: Vec<&Change> = self.of(node).collect();
        let is_odd = own.windows(2).any(|pair| {
            pair[0].join.is_some() == pair[1].join.is_some() || pair[0].at.to >= pair[1].at.from
        });
        is_odd.then(|| {
            format!("{node} must alternate between joining and leaving, at increasing times")
        })
    }

    /// The nodes that join or leave.
    pub(super) fn nodes(&self) -> VecSet<NodeId> {
        self.changes.iter().flat_map(Change::nodes).copied().collect()
    }

    /// The changes of a node, in their order.
    pub(super) fn of(&self, node: NodeId) -> impl Iterator<Item = &Change> {
        self.changes.iter().filter(move |change| change.nodes().any(|named| *named == node))
    }

    pub(super) fn is_permanent(&self, node: NodeId) -> bool {
        self.of(node).next().is_none()
    }

    /// The member that this join contacts. None if the cluster has no such node.
    pub(super) fn seed(&self, join: &Change, nodes: u32) -> Option<NodeId> {
        match &join.through {
            Some(Names(seeds)) => Some(seeds[0]).filter(|seed| seed.0 < nodes),
            None => (0..nodes).map(NodeId).find(|node| self.is_permanent(*node)),
        }
    }

    /// The recovery time, from that of a group without changes. The last change may come after the last fault, and
    /// news of it may need exchanges of lists with random members.
    pub(super) fn settling(&self, usual: Span) -> Span {
        let last = self.changes.iter().map(|change| change.at.to).max();
        last.map_or(usual, |last| last + self.leave_delay + self.retry_join * 3 + usual * 2)
    }

    pub(super) fn has_joins(&self) -> bool {
        self.changes.iter().any(|change| change.join.is_some())
    }

    pub(super) fn has_leaves(&self) -> bool {
        self.changes.iter().any(|change| change.leave.is_some())
    }

    pub(super) fn warnings(&self, nodes: u32) -> Vec<SettingWarning> {
        let usual = Churn::default();
        let is_lost = |change: &Change| change.join.is_some() && self.seed(change, nodes).is_none();

        let mut all = SettingWarning::all_ignored(&[
            (
                self.changes.iter().any(is_lost),
                "swim.changes.through",
                "the cluster has no matching member that neither joins nor leaves",
            ),
            (
                self.retry_join != usual.retry_join && !self.has_joins(),
                "swim.retry-join",
                "no node joins",
            ),
            (
                self.leave_delay != usual.leave_delay && !self.has_leaves(),
                "swim.leave-delay",
                "no node leaves",
            ),
        ]);

        if let Some(node) = self.nodes().iter().find(|node| node.0 >= nodes) {
            let why = format!("the cluster has no {node}");
            all.push(SettingWarning::changed("swim.changes", "the other changes", &why));
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn impossible_changes_are_refused() {
        let complaint = |changes: &str| {
            let text = format!("{{ \"changes\": [{}] }}", changes.replace('\'', "\""));
            serde_json::from_str::<Churn>(&text)
                .map_or_else(|error| Some(error.to_string()), |churn| churn.complaint())
        };
        assert_eq!(
            complaint("{'at':'1s','leave':'n2 n3'}, {'at':'2s','join':'n2','through':'n1'}"),
            None
        );
        for (changes, part) in [
            ("{'at':'1s'}", "either `join` or `leave`"),
            ("{'at':'1s','join':'n0'}", "not a list of nodes"),
            ("{'at':'1s','join':''}", "not a list of nodes"),
            ("{'at':'1s','join':'n2','through':'n2'}", "`through` is allowed only"),
            ("{'at':'1s','leave':'n2','through':'n1'}", "`through` is allowed only"),
            ("{'at':'1s','join':'n2'}, {'at':'2s','join':'n2'}", "n2 must alternate"),
            ("{'at':'1s..3s','join':'n2'}, {'at':'2s','leave':'n2'}", "n2 must alternate"),
        ] {
            assert!(complaint(changes).is_some_and(|why| why.contains(part)), "{changes}");
        }
    }
}

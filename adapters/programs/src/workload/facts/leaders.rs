//! Who leads each shard, and which leader the other nodes follow.

mod finished;
mod tenure;

use super::Numbers;
use crate::json::quoted;
use checkers::properties::SINGLE_LEADER;
use checkers::safety::SingleLeader;
use sim_core::words::join;
use sim_core::{NodeId, Violation};

/// How a node has said something.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    Fact,
    /// A line of its log has matched a pattern. A server need not log each change of its role.
    Pattern,
}

/// What the patterns of a scenario show of the end of an election.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Election {
    /// Clients or tests judge the recovery instead.
    #[default]
    Beside,
    /// It is checked, but not promised: a server may lead again without a line.
    Watched,
    OnlyLeaders,
    OnlyFollowers,
    Complete,
}

#[derive(Default)]
pub(crate) struct Leaders {
    names: Numbers,
    shards: Vec<Shard>,
    /// How often a node has led an epoch.
    pub epochs: u64,
    pub has_facts: bool,
    pub election: Election,
    /// Whether the log lines seem to come from several shards that the scenario does not name.
    pub has_unnamed_shards: bool,
    /// Whether a majority elects each leader, so that a higher epoch ends all lower ones.
    pub has_terms: bool,
    pub tenure: tenure::Tenure,
    pub finished: finished::Finished,
    /// The nodes that have ever led.
    pub all: Vec<NodeId>,
}

#[derive(Default)]
struct Shard {
    checker: SingleLeader,
    epochs: Numbers,
    /// The highest epoch that is a number, and its leaders. Only a bug gives it more than one.
    latest: Option<u64>,
    latest_leaders: Vec<NodeId>,
    unknown_leaders: Numbers,
    /// For each node: what it has said last. None if it takes no part.
    beliefs: Vec<Option<Belief>>,
    /// Whether its nodes say when they follow, and whether they name their leader.
    has_followers: bool,
    has_names: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Belief {
    Leads,
    Follows(NodeId),
    /// The number of a name whose node is unknown.
    FollowsName(u64),
    Unknown,
}

pub(super) fn of_shard(name: &str) -> String {
    if name.is_empty() { String::new() } else { format!(" of shard {}", quoted(name)) }
}

impl Leaders {
    fn set(&mut self, node: NodeId, shard: &str, belief: Belief, source: Source) -> &mut Shard {
        self.has_facts |= source == Source::Fact;
        let number = self.names.of(shard) as usize;
        if number > self.shards.len() {
            self.shards.push(Shard::default());
        }
        if belief == Belief::Leads {
            super::terms::include(&mut self.all, node);
        }
        // A store with many shards moves their leaders on purpose.
        if self.shards.len() == 1 {
            self.tenure.unseen.push((node, belief, false));
        }

        let shard = &mut self.shards[number - 1];
        shard.beliefs.resize(shard.beliefs.len().max(node.index() + 1), None);
        let old = shard.beliefs[node.index()].replace(belief);
        self.finished.on_role(node, old, belief);
        shard
    }

    pub(crate) fn campaigns(&mut self, node: NodeId, shard: &str, source: Source) {
        self.set(node, shard, Belief::Unknown, source);
    }

    /// Records that a node leads a shard, and checks that no other has led this epoch. The epoch may be empty.
    pub(crate) fn leads(
        &mut self,
        node: NodeId,
        shard: &str,
        epoch: &str,
        source: Source,
    ) -> Option<Violation> {
        self.epochs += u64::from(!epoch.is_empty());
        let term = if self.has_terms { epoch.parse().ok() } else { None };

        // Count a new epoch of the only shard as a change, even if the same node leads.
        if let [only] = &self.shards[..] {
            let is_new_epoch = !epoch.is_empty() && !only.epochs.has(epoch);
            if is_new_epoch {
                self.tenure.unseen.push((node, Belief::Leads, is_new_epoch));
            }
        }

        let state = self.set(node, shard, Belief::Leads, source);
        if term > state.latest {
            state.latest = term;
            state.latest_leaders.clear();
        }
        if term.is_some() && term == state.latest {
            super::terms::include(&mut state.latest_leaders, node);
        }
        if epoch.is_empty() {
            return None;
        }

        // Check that no other node has led this epoch.
        let number = state.epochs.of(epoch);
        let name = quoted(epoch) + &of_shard(shard);
        let Err(mut why) = state.checker.lead_named(node, number, &name) else { return None };

        // Log lines may come from shards that the scenario does not name, and these all start with the same epoch.
        // Excuse that beside clients, to which two leaders of the same data would also show.
        if source == Source::Pattern && shard.is_empty() {
            self.has_unnamed_shards |= number == 1 && self.election == Election::Beside;
            if self.has_unnamed_shards {
                return None;
            }
            why += ". If they lead independent shards, name these with `shard` in [server]";
        }
        Some(SINGLE_LEADER.violation(why))
    }

    pub(crate) fn follows(
        &mut self,
        node: NodeId,
        shard: &str,
        leader: Option<NodeId>,
        source: Source,
    ) {
        let belief = if leader == Some(node) {
            Belief::Leads
        } else {
            leader.map_or(Belief::Unknown, Belief::Follows)
        };
        let it = self.set(node, shard, belief, source);
        it.has_followers = true;
        it.has_names |= leader.is_some();
    }

    pub(crate) fn follows_name(&mut self, node: NodeId, shard: &str, name: &str) {
        let it = self.set(node, shard, Belief::Unknown, Source::Pattern);
        it.beliefs[node.index()] = Some(Belief::FollowsName(it.unknown_leaders.of(name)));
        (it.has_followers, it.has_names) = (true, true);
    }

    /// Its machine is down. It cannot step down, but it is no rival.
    pub(crate) fn on_crash(&mut self, node: NodeId) {
        if self.finished.nodes.contains(&node) {
            return;
        }
        if self.tenure.has_role(node) {
            self.finished.on_change();
        }
        self.tenure.forget(node);
    }

    /// Followers can name a leader before it names itself.
    pub(crate) fn identify(&mut self, name: &str, node: NodeId) {
        for shard in &mut self.shards {
            let Some(&number) = shard.unknown_leaders.0.get(name) else { continue };
            for belief in shard
                .beliefs
                .iter_mut()
                .flatten()
                .filter(|belief| **belief == Belief::FollowsName(number))
            {
                *belief = Belief::Follows(node);
            }
        }
    }

    /// Whether followers name their leader.
    pub(crate) fn are_named(&self) -> bool {
        self.shards.iter().any(|shard| shard.has_names)
    }

    pub(crate) fn is_promised(&self) -> bool {
        self.has_facts || !matches!(self.election, Election::Beside | Election::Watched)
    }

    /// The nodes that have stated a role, if there are no shards.
    pub(crate) fn unsharded_electors(&self) -> Vec<NodeId> {
        let mut all = Vec::new();
        if let [shard] = &self.shards[..]
            && self.names.has("")
        {
            for (node, belief) in (0..).map(NodeId).zip(&shard.beliefs) {
                all.extend(belief.map(|_| node));
            }
        }
        all
    }

    pub(crate) fn forget(&mut self, node: NodeId) {
        if self.is_elector(node) {
            self.finished.on_change();
        }
        self.tenure.forget(node);
        for shard in &mut self.shards {
            if let Some(Some(belief)) = shard.beliefs.get_mut(node.index()) {
                *belief = Belief::Unknown;
            }
        }
    }

    fn judged(&self) -> &[Shard] {
        if self.has_facts || self.election != Election::Beside && self.shards.len() == 1 {
            &self.shards
        } else {
            &[]
        }
    }

    /// The number of nodes that must agree, in all shards.
    pub(crate) fn electors(&self) -> u64 {
        self.judged().iter().map(|shard| shard.beliefs.iter().flatten().count() as u64).sum()
    }

    /// What keeps the live nodes of a shard from having one leader.
    pub(crate) fn disagreement(&self, live: &[NodeId]) -> Option<String> {
        let (number, why) = (1..).zip(self.judged()).find_map(|(number, shard)| {
            Some((
                number,
                shard.disagreement(
                    live,
                    self.shards.len() > 1,
                    if self.has_facts { Election::Complete } else { self.election },
                )?,
            ))
        })?;
        Some(format!(
            "{why}: the nodes{} did not agree on a live leader",
            of_shard(self.names.name(number))
        ))
    }
}

impl Shard {
    /// Says what keeps the live nodes of this shard from having one leader. `has_others`: there are more shards.
    fn disagreement(
        &self,
        live: &[NodeId],
        has_others: bool,
        election: Election,
    ) -> Option<String> {
        let beliefs = || self.beliefs_of(live);

        // Excuse a small shard without a live majority, which it can lose while the cluster keeps one.
        if has_others && 2 * beliefs().count() <= self.beliefs.iter().flatten().count() {
            return None;
        }

        // If the leader is unknown or states nothing, the followers must at least name the same one.
        let has_leader = beliefs().any(|(_, belief)| belief == Belief::Leads);
        let has_unknown = beliefs().any(|(_, belief)| matches!(belief, Belief::FollowsName(_)));
        let is_leader_silent = election == Election::OnlyFollowers && !has_leader;
        let mut followers =
            beliefs().filter_map(|(node, belief)| Some((node, self.name_leader(belief)?)));
        if (has_unknown || is_leader_silent)
            && let Some((follower, name)) = followers.next()
        {
            if let Some((node, other)) = followers.find(|(_, other)| *other != name) {
                return Some(format!("{follower} follows {name}, but {node} follows {other}"));
            }
            if !has_leader {
                return self.disagreement_without_leader(live, &name);
            }
        }

        self.disagreement_with_leader(live, election)
    }

    /// Returns the name of the leader that a node with this belief follows.
    fn name_leader(&self, belief: Belief) -> Option<String> {
        match belief {
            Belief::Follows(leader) => Some(leader.to_string()),
            Belief::FollowsName(name) => Some(quoted(self.unknown_leaders.name(name))),
            _ => None,
        }
    }

    /// Checks that the leader with this name is up, and that each other live node knows it.
    fn disagreement_without_leader(&self, live: &[NodeId], name: &str) -> Option<String> {
        self.beliefs_of(live).find_map(|(node, belief)| match belief {
            Belief::Follows(leader) if !live.contains(&leader) => {
                Some(format!("{node} follows {leader}, which is down"))
            }
            // The leader itself may name no leader.
            Belief::Unknown if node.to_string() != name => Some(format!("{node} knows no leader")),
            _ => None,
        })
    }

    /// The live nodes that have stated a belief about this shard, each with its last one.
    fn beliefs_of(&self, live: &[NodeId]) -> impl Iterator<Item = (NodeId, Belief)> {
        live.iter().filter_map(|node| Some((*node, (*self.beliefs.get(node.index())?)?)))
    }

    /// Checks that a live node leads, and that no other live node contradicts it.
    fn disagreement_with_leader(&self, live: &[NodeId], election: Election) -> Option<String> {
        let beliefs = || self.beliefs_of(live);
        let Some((leader, _)) = beliefs().find(|(_, belief)| *belief == Belief::Leads) else {
            return Some("no node leads".into());
        };

        // Without followers, only the terms show which of the leaders is the current one.
        if !self.has_followers
            && let Some(last) = self.latest_leaders.last()
            && !beliefs().any(|(node, belief)| {
                belief == Belief::Leads && self.latest_leaders.contains(&node)
            })
        {
            return Some(format!("{last} led the last term, and has stopped"));
        }

        // Two nodes may seem to lead if an old leader never says that it has stepped down, because only the later epoch
        // ends its leadership. That is no excuse if some node has said that it follows (`has_followers`), if the
        // patterns have only such lines (`OnlyFollowers`), or if no epochs show which leader is the later one.
        let lacks_epochs = self.epochs.0.is_empty() && election == Election::Complete;
        let must_step_down =
            self.has_followers || election == Election::OnlyFollowers || lacks_epochs;
        beliefs().find_map(|(node, belief)| match belief {
            Belief::Leads if node != leader && must_step_down => {
                let leaders = beliefs().filter(|(_, belief)| *belief == Belief::Leads);
                let names = Vec::from_iter(leaders.map(|(node, _)| node.to_string()));
                Some(format!(
                    "{} {} lead",
                    join(&names),
                    if names.len() > 2 { "all" } else { "both" }
                ))
            }
            Belief::Follows(other) if other != leader => {
                Some(format!("{leader} leads, but {node} follows {other}"))
            }
            Belief::Unknown if self.has_names => {
                Some(format!("{leader} leads, but {node} knows no leader"))
            }
            _ => None,
        })
    }
}

//! The terms, votes and logs from which an exercise starts. Its entries have only a term.

use super::log::{Entry, Index, Payload, Term};
use super::message::Record;
use super::promises::{ELECTION_SAFETY, LEADER_COMPLETENESS, LOG_MATCHING, MONOTONICITY};
use super::{Config, Raft};
use crate::given::{HIGHEST, in_order, refusal};
use harness::{Extension, KeyGroup, Keys};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::history::History;
use sim_core::{NodeId, Service, World};
use std::collections::BTreeMap;

const MAX_ENTRIES: usize = 100;
/// An exercise adds at most about this many entries.
const NEW_ENTRIES: usize = 20;

pub(crate) const EXTENSION: Extension<Config> =
    Extension { keys: &[KeyGroup::of::<Start>()], ..Extension::NONE };

/// The state from which an exercise starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Start {
    /// What each server has on its disk at the start: `n1 = { term = 3, log = [1, 1, 3] }`.
    pub(crate) start: BTreeMap<String, GivenServer>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(crate) struct GivenServer {
    /// Its current term. Default: the highest term in any log.
    term: Option<Term>,
    /// Its vote in this term. Default: the leader of the term, if a log has entries of it.
    voted_for: Option<String>,
    /// Its log, written as the term of each entry, from index 1.
    log: Vec<Term>,
}

pub(super) struct Server<'a> {
    id: NodeId,
    term: Term,
    voted_for: Option<NodeId>,
    pub log: &'a [Term],
}

/// How up to date a log is (section 5.4.1).
fn position(log: &[Term]) -> (Term, usize) {
    (log.last().copied().unwrap_or(0), log.len())
}

impl Start {
    /// Returns the given servers with their defaults filled in, or why they are invalid.
    pub(super) fn servers(&self) -> Result<Vec<Server<'_>>, String> {
        let given = in_order(&self.start)?;
        let all = || (0..).map(NodeId).zip(&given);
        let highest = given.iter().flat_map(|server| &server.log).max().copied().unwrap_or(0);

        let mut servers = Vec::new();
        for (id, GivenServer { term, voted_for, log }) in all() {
            let term = term.unwrap_or(highest);
            if log.len() > MAX_ENTRIES || log.contains(&0) || term > HIGHEST {
                return Err(format!(
                    "`start` is out of range for {id}; write at most {MAX_ENTRIES} entries, with terms \
                        from 1 to {HIGHEST}"
                ));
            }

            let candidate = match voted_for {
                // By default, vote for the server with the longest log that has an entry of the term.
                None => all()
                    .filter(|(_, server)| server.log.contains(&term))
                    .max_by_key(|(_, server)| server.log.len()),

                // A named candidate must exist, and must have reached the term.
                Some(name) => {
                    let named = all().find(|(node, server)| {
                        let has_reached_term = server.term.unwrap_or(highest) >= term;
                        name.eq_ignore_ascii_case(&node.to_string()) && has_reached_term
                    });
                    if named.is_none() {
                        return Err(format!(
                            "in `start`, {id} has voted for {name:?}; name a node that has reached term {term}"
                        ));
                    }
                    named
                }
            };
            let voted_for = candidate.map(|(node, _)| node);
            servers.push(Server { id, term, voted_for, log });
        }
        Ok(servers)
    }

    pub(super) fn highest_term(&self) -> Term {
        self.servers().iter().flatten().map(|server| server.term).max().unwrap_or(0)
    }

    /// The last entry that each later leader must have: a majority has it, and so has each log with a higher term.
    pub(super) fn committed(&self) -> Option<(Index, Term)> {
        let all = self.servers().ok()?;
        let entries = all.iter().flat_map(|server| server.log.iter().copied().enumerate());
        let last = entries.filter(|&(index, term)| {
            let has = |server: &&Server<'_>| server.log.get(index) == Some(&term);
            2 * all.iter().filter(has).count() > all.len()
                && all.iter().all(|server| has(&server) || position(server.log).0 <= term)
        });
        last.max().map(|(index, term)| (index as Index + 1, term))
    }
}

impl Keys<Config> for Start {
    fn of(config: &Config) -> Self {
        config.start.clone()
    }
    fn set(self, config: &mut Config) {
        config.start = self;
    }
    fn complaint(&self) -> Option<String> {
        self.servers()
            .map_or_else(Some, |all| all.iter().find_map(|server| violation(server, &all)))
    }
}

/// Why no run leads to this server beside the others.
fn violation(server: &Server<'_>, all: &[Server<'_>]) -> Option<String> {
    let &Server { id, term: current, log, .. } = server;
    if !log.is_sorted() || position(log).0 > current {
        let why = format!(
            "the terms of {id} decrease; write its log in ascending order, up to its term {current}"
        );
        return Some(refusal(MONOTONICITY.name, &why));
    }

    // Each entry needs exactly one leader that can have created it.
    for (index, &term) in log.iter().enumerate() {
        let why =
            second_leader(server, index, all).or_else(|| impossible_election(server, term, all));
        if why.is_some() {
            return why;
        }
    }
    None
}

/// The log with which the leader of this term was elected, according to a log with an entry of the term.
fn log_before(log: &[Term], term: Term) -> Vec<Term> {
    Vec::from_iter(log.iter().copied().take_while(|earlier| *earlier < term))
}

/// Why the term of the entry at `index` would need two leaders: another log has other entries before that term.
fn second_leader(server: &Server<'_>, index: usize, all: &[Server<'_>]) -> Option<String> {
    let &Server { id, log, .. } = server;
    let term = log[index];
    let own = log_before(log, term);
    let rival =
        all.iter().find(|rival| rival.log.contains(&term) && log_before(rival.log, term) != own)?;

    let shares_entry =
        (index..log.len()).any(|at| log[at] == term && rival.log.get(at) == Some(&term));
    let why = format!(
        "{id} and {} differ before their entries of term {term}; make both logs equal up to there",
        rival.id
    );
    Some(refusal(if shares_entry { LOG_MATCHING } else { ELECTION_SAFETY }.name, &why))
}

/// Explains why no leader can have been elected in a term of which this server has an entry, if none can.
fn impossible_election(server: &Server<'_>, term: Term, all: &[Server<'_>]) -> Option<String> {
    let id = server.id;
    let is_majority = |count: usize| 2 * count > all.len();

    // A majority must have reached the term.
    let voters = || all.iter().filter(|voter| voter.term >= term);
    if !is_majority(voters().count()) {
        let why = format!(
            "{id} has an entry of term {term}, but no majority has reached this term; raise `term` of its voters"
        );
        return Some(refusal(ELECTION_SAFETY.name, &why));
    }

    // A majority must have voted for the same candidate. A server in a later term may have voted for any.
    let votes = |candidate: &Server<'_>| {
        voters().filter(|voter| voter.term > term || voter.voted_for == Some(candidate.id)).count()
    };
    if !all.iter().any(|candidate| is_majority(votes(candidate))) {
        let why =
            format!("{id} has an entry of term {term}, which no node has won; change `voted-for`");
        return Some(refusal(ELECTION_SAFETY.name, &why));
    }

    // The leader's log must have been up to date for a majority. A voter's log may have changed since, but only through
    // this leader or a later one.
    let elected_with = log_before(server.log, term);
    let agrees = |voter: &&Server<'_>| {
        voter.term > term
            || voter.log.contains(&term)
            || position(voter.log) <= position(&elected_with)
    };
    if !is_majority(voters().filter(agrees).count()) {
        let why = format!(
            "the leader of term {term} had the log of {id} only up to index {}, \
             so no majority can have voted for it; shorten their logs, or give them a later `term`",
            elected_with.len()
        );
        return Some(refusal(LEADER_COMPLETENESS.name, &why));
    }
    None
}

/// Given logs can differ at any entry, so reports show them whole, until they have grown beyond this length.
pub(super) fn shown_whole(given: &Start) -> Index {
    let longest = given.start.values().map(|server| server.log.len()).max();
    longest.map_or(0, |length| (length + NEW_ENTRIES) as Index)
}

pub(super) fn entry<S: Service>(term: Term) -> Entry<S> {
    Entry::new(term, Payload::Nothing)
}

pub(super) fn fill_disks<S: Service>(world: &mut World<Raft<S>>, _: &mut History<S>) {
    let start = world.nodes().config().start.clone();
    for Server { id, term, voted_for, log } in start.servers().unwrap_or_default() {
        let mut records = vec![Record::Hard { term, voted_for }];
        for (index, term) in (1..).zip(log) {
            records.push(Record::Entry { index, entry: entry(*term) });
        }
        world.fill_disk(id, records);
    }
}

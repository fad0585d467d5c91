//! What a contender was asked to do, and how it fared in each situation.

use crate::outage::Outage;
use std::collections::BTreeMap;

/// The figures of a contender for the times in which the same faults were active.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Situation {
    pub phase: Phase,
    /// `During crash (leader)`. Situations of several contenders are compared if they have the same title.
    pub title: String,
    /// The measures of each seed.
    pub measured: BTreeMap<u64, BTreeMap<String, u64>>,
    /// By seed: the longest outage, if there was one.
    pub outages: BTreeMap<u64, Vec<Outage>>,
}

/// The kinds of situation, in the order of a report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// Before the first fault.
    #[default]
    Calm,
    DuringWritten,
    DuringRandom,
    After,
    /// In extra runs, in which all nodes of a site crash.
    SiteDown,
}

/// The measure of a situation that counts the clients whose requests go on succeeding, in thousandths.
pub const CLIENTS_SERVED: &str = "clients-served";

/// The highest throughput that more clients reach.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Capacity {
    /// By seed: the measure `goodput`.
    pub measured: BTreeMap<u64, BTreeMap<String, u64>>,
    /// The resource that was used up: `CPU of n1`. None if the throughput still grew with the most clients.
    pub limit: Option<String>,
    /// Whether the cluster carries clearly more than the scenario's own clients have asked for.
    pub exceeds_clients: bool,
}

/// The requests that the clients of a contender send.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Work {
    /// What they ask for, in words that are equal exactly if that is.
    pub requests: String,
    /// The share of reads in percent, for a store.
    pub reads: Option<u64>,
    /// The number of clients and their pace. Empty if the clients are programs, which read these keys in their own way.
    pub pace: String,
}

impl Work {
    /// Both sides of the first difference.
    pub(super) fn difference(&self, other: &Work) -> Option<[String; 2]> {
        /// Closer shares of reads can come from the same mix by chance.
        const POINTS: u64 = 15;

        if self.requests != other.requests {
            return Some([self.requests.clone(), other.requests.clone()]);
        }
        if let (Some(own), Some(others)) = (self.reads, other.reads)
            && own.abs_diff(others) > POINTS
        {
            return Some([own, others].map(|share| format!("{share}% reads")));
        }
        let are_known = !self.pace.is_empty() && !other.pace.is_empty();
        (are_known && self.pace != other.pace).then(|| [self.pace.clone(), other.pace.clone()])
    }
}

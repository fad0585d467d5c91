//! The kinds of service. Each has a fixed table.
//!
//! No other module knows these kinds. They are inferred from the names of a run's workload and properties, so that a
//! user's protocol gets the right table too.

use super::Contender;
use crate::summary::Summary;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Service {
    Store,
    Election,
    Transactions,
    Lock,
    Other,
}

impl Service {
    /// The checks of a run show what its clients use, also with a user's protocol.
    pub fn of(summary: &Summary) -> Service {
        let has = |names: &[&str]| {
            summary.properties.iter().any(|counts| names.contains(&&*counts.property))
        };
        if ["who-leads", "election"].contains(&&*summary.load) {
            Service::Election
        } else if has(&["mutual-exclusion"]) {
            Service::Lock
        } else if has(&["serializable", "steps-once", "outcomes-agree"]) {
            Service::Transactions
        } else if has(&["linearizable"]) && summary.max_clients() > 0 {
            Service::Store
        } else if has(&["one-leader", "leaders-agree"]) || elects(summary) {
            Service::Election
        } else {
            Service::Other
        }
    }

    /// The services of a comparison, each once. Beside an election, only the elections of the others count.
    pub fn all_of(contenders: &[Contender]) -> Vec<Service> {
        let mut all = Vec::new();
        for service in contenders.iter().map(|contender| Service::of(&contender.summary)) {
            all.extend((!all.contains(&service)).then_some(service));
        }
        if all.contains(&Service::Election)
            && contenders.iter().all(|contender| elects(&contender.summary))
        {
            return vec![Service::Election];
        }
        all
    }

    pub fn words(self) -> &'static str {
        match self {
            Service::Store => "a store",
            Service::Election => "an election",
            Service::Transactions => "transactions",
            Service::Lock => "a lock",
            Service::Other => "another service",
        }
    }
}

/// Whether the nodes have tried to get a leader.
pub fn elects(summary: &Summary) -> bool {
    let has = |name| summary.measure(name).is_some_and(|measured| measured.max > 0);
    has("elections") || has("election-time")
}

/// Whether the candidates are clients, who lead while they hold a lock.
pub fn has_leading_clients(summary: &Summary) -> bool {
    summary.load == "election"
}

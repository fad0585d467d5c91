//! An agent and the catalog of a server, as the live page shows them.

use super::agent::Agent;
use super::catalog::{Catalog, Lock};
use consensus::raft::Role;
use sim_core::Status;

impl Agent {
    pub(super) fn view(&self) -> Status {
        let mut status = Status::default().with_words(&format_args!("agent in {:?}", self.dc));
        if let Some(raft) = self.raft() {
            let role = match raft.role() {
                Role::Leader => "leads",
                Role::Follower => "follows",
                _ => "asks for votes",
            };
            status.words = format!("server in {:?}, {role} in term {}", self.dc, raft.term());
            add_catalog(raft.service(), &mut status);
        }
        for (instance, passes) in &self.registry {
            status.add_state("own checks", instance, &health(*passes), !passes);
        }
        self.lan.add_members("members", &mut status);
        status
    }
}

fn health(passes: bool) -> &'static str {
    if passes { "passing" } else { "critical" }
}

/// Adds rows for the instances, the lock, the keys and the sessions of a catalog.
fn add_catalog(catalog: &Catalog, status: &mut Status) {
    // An instance is healthy only if its node is, too.
    for (node, registry) in catalog.registries.iter() {
        let has_failed = catalog.failed.contains(node);
        for (instance, passes) in registry {
            let passes = *passes && !has_failed;
            let note = format!("on {node}{}", if has_failed { ", which has failed" } else { "" });
            if let Some(row) = status.add("catalog", instance, &health(passes), &note) {
                row.is_warning = !passes;
            }
        }
    }

    // The lock of the recipe is shown as one of the keys.
    match catalog.lock {
        Lock::Free => {}
        Lock::Held(session) => {
            let note = format!("lock index {}", catalog.lock_index);
            status.add("keys", &"lock", &format_args!("session {session}"), &note);
        }
        Lock::Delayed(..) => status.add_state("keys", &"lock", &"blocked by the lock-delay", true),
    }

    for (key, entry) in catalog.store.entries.iter() {
        let held = entry.session.map_or_else(String::new, |id| format!(", held by session {id}"));
        status.add("keys", key, &entry.value, &format_args!("index {}{held}", entry.modified));
    }

    for (id, session) in catalog.sessions.iter() {
        let ttl = session.terms.ttl.map_or_else(String::new, |ttl| format!("TTL {ttl}"));
        status.add("sessions", id, &session.terms.owner, &ttl);
    }
}

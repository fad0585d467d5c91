//! `no-dead-entries`, and what a stopped instance costs its callers.

use super::{Call, CallResult, Check, Note, Observation, Report};
use crate::recipes::programs::registry::{FOLDER, instance, session};
use sim_core::{NodeId, Time, VecMap, VecSet};

#[derive(Default)]
pub struct Registry {
    /// By session: a time at which it had certainly ended.
    closed: VecMap<u64, Time>,
    /// The newest revision that a client has read, and its instances.
    listed: (u64, VecSet<NodeId>),
    /// The listed instances that are paused, and since when.
    paused: VecMap<NodeId, Time>,
}

impl Check for Registry {
    fn see(&mut self, client: NodeId, seen: Observation<'_>, report: &mut Report) {
        match seen {
            Observation::Result(Call::Close(session), ..) => {
                self.closed.insert(*session, report.now);
            }
            Observation::Paused(true) if self.listed.1.contains(&client) => {
                self.paused.entry(client).or_insert(report.now);
            }
            Observation::Paused(false) => drop(self.paused.remove(&client)),
            Observation::Result(
                Call::List(_, folder),
                since,
                CallResult::Found(revision, keys),
            ) if folder == FOLDER => {
                let dead = keys.iter().find_map(|entry| {
                    let end = self.closed.get(&session(entry)).filter(|end| **end < since)?.short();
                    Some(format!("{client} found {}, whose session had ended by {end}", entry.key))
                });
                report.judge("no-dead-entries", dead);
                if *revision > self.listed.0 {
                    self.listed = (*revision, keys.iter().map(instance).collect());
                }
                self.paused.retain(|paused, since| {
                    let is_listed = self.listed.1.contains(paused);
                    if !is_listed {
                        report.time_since("removal-time", *since);
                    }
                    is_listed
                });
            }
            Observation::Note(Note::Called(took)) => {
                report.complete(took.is_some());
                report.count("failed-calls", took.is_none());
                report.samples("call-time").extend(took.map(|took| took.0));
            }
            _ => {}
        }
    }
}

//! `whole-config`, and how a configuration spreads.

use super::{Call, CallResult, Check, Note, Observation, Report};
use crate::recipes::coordinator::Edit;
use crate::recipes::programs::config::{FOLDER, HARMFUL, INVALID};
use sim_core::{NodeId, Time, VecMap, VecSet};

#[derive(Default)]
pub struct Config {
    /// The version that was published last.
    newest: String,
    /// By version: when its release or the last roll-back to it started.
    published: VecMap<String, Time>,
    /// By client: the version that it has read last, and the one that it uses.
    read: VecMap<NodeId, String>,
    used: VecMap<NodeId, String>,
}

impl Config {
    fn mistake(&self, client: NodeId, values: &[String]) -> Option<String> {
        let [host, port] = values else {
            return Some(format!("{client} used a host without a port"));
        };
        if host != port {
            return Some(format!(
                "{client} used the host of version \"{host}\" with the port of \"{port}\""
            ));
        }
        if host.ends_with(INVALID) {
            return Some(format!("{client} used version \"{host}\""));
        }
        let read = self.read.get(&client).filter(|read| *read != host)?;
        Some(format!("{client} read version \"{read}\", but continued to use \"{host}\""))
    }
}

impl Check for Config {
    fn see(&mut self, client: NodeId, seen: Observation<'_>, report: &mut Report) {
        match seen {
            Observation::Call(Call::Edit(_, edits)) => {
                if let [Edit::Put(key, version), ..] = &edits[..]
                    && key.starts_with(FOLDER)
                    && *version != self.newest
                {
                    self.newest.clone_from(version);
                    self.published.insert(version.clone(), report.now);
                }
            }
            Observation::Result(Call::List(_, folder), _, CallResult::Found(_, keys))
                if folder.starts_with(FOLDER) =>
            {
                self.read.extend(keys.first().map(|host| (client, host.value.clone())));
            }
            Observation::Note(Note::Uses(values)) => {
                report.judge("whole-config", self.mistake(client, values));
                let Some(version) = values.first() else { return };
                if self.used.insert(client, version.clone()).as_ref() == Some(version) {
                    return;
                }
                report.complete(true);
                report.count("harmed-clients", version.ends_with(HARMFUL));
                report.peak("versions-together", VecSet::from_iter(self.used.values()).len());
                if let Some(published) = self.published.get(version) {
                    report.time_since("rollout-time", *published);
                }
            }
            _ => {}
        }
    }
}

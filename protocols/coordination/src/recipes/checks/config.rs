//! `whole-config`, and how a configuration spreads.

use super::rollout::published;
use super::{Call, CallResult, Check, Note, Observation, Report, Run};
use crate::properties::{SAFE_ROLLOUT, WHOLE_CONFIG};
use crate::recipes::programs::config::{FOLDER, HARMFUL, INVALID};
use sim_core::{NodeId, Time, VecMap, VecSet};

#[derive(Default)]
pub(crate) struct Config {
    /// The version that was published last.
    newest: String,
    /// By version: when its release or the last roll-back to it started.
    published: VecMap<String, Time>,
    /// By client: the version that it has read last, and the one that it uses.
    read: VecMap<NodeId, String>,
    used: VecMap<NodeId, String>,
    /// The versions that were sent last, and those that were acknowledged last: for the canary alone, and for all.
    sent: [Option<String>; 2],
    stored: [Option<String>; 2],
}

impl Config {
    /// Judges the values that a client uses, and measures how their version spreads.
    fn on_use(&mut self, client: NodeId, values: &[String], run: &mut Run, report: &mut Report) {
        report.judge(WHOLE_CONFIG, self.mistake(client, values));
        let Some(version) = values.first() else { return };

        // In a staged release, only the canary may get a harmful version.
        let is_canary = client.index() == 1;
        if run.load.staged && !is_canary && version.ends_with(HARMFUL) {
            let why = format!("{client} used \"{version}\", which only the canary may get");
            report.judge(SAFE_ROLLOUT, Some(why));
        }

        // Only a change of the client's version counts for the measures.
        let previous = self.used.insert(client, version.clone());
        if previous.as_ref() == Some(version) {
            return;
        }
        report.complete(true);
        run.progress.complete(client);
        report.count("harmed-clients", version.ends_with(HARMFUL));
        report.peak("versions-together", VecSet::from_iter(self.used.values()).len());
        if let Some(published) = self.published.get(version) {
            report.time_since("rollout-time", *published);
        }
    }

    /// The subscribers that do not use their one of these versions.
    fn behind<'a>(
        &self,
        versions: &'a [Option<String>; 2],
        run: &Run,
    ) -> Vec<(NodeId, &'a String)> {
        let due = |client: NodeId| {
            let version =
                versions[usize::from(!run.load.staged || client.index() != 1)].as_ref()?;
            (self.used.get(&client) != Some(version)).then_some((client, version))
        };
        run.progress.all().skip(1).filter_map(due).collect()
    }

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
    /// Follows each version from its publication to its use.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        match seen {
            // The publisher sends a version, and the service acknowledges it.
            Observation::Result(call, _, CallResult::Done) => {
                let Some((version, for_all)) = published(call) else { return };
                self.stored[usize::from(for_all)] = Some(version.clone());
            }
            Observation::Call(call) => {
                let Some((version, for_all)) = published(call) else { return };
                self.sent[usize::from(for_all)] = Some(version.clone());
                if *version != self.newest {
                    self.newest.clone_from(version);
                    self.published.insert(version.clone(), report.now());
                }
            }

            // A client reads the configuration.
            Observation::Result(Call::List(_, folder), _, CallResult::Found(_, keys))
                if folder.starts_with(FOLDER) =>
            {
                if let Some(host) = keys.first() {
                    self.read.insert(client, host.value.clone());
                }
            }

            Observation::Note(Note::Uses(values)) => self.on_use(client, values, run, report),
            _ => {}
        }
    }

    fn missing(&self, run: &Run) -> Option<String> {
        // A request without an answer may have replaced the acknowledged version.
        let unsent = self.behind(&self.sent, run);
        let (client, version) =
            self.behind(&self.stored, run).into_iter().find(|&(client, _)| {
                run.progress.runs(client)
                    && !run.progress.has_completed(client)
                    && unsent.iter().any(|(behind, _)| *behind == client)
            })?;
        Some(format!("{client} did not get version \"{version}\""))
    }

    fn open_waits(&self, run: &Run) -> Vec<(&'static str, Time)> {
        self.behind(&self.sent, run)
            .iter()
            .map(|(_, version)| ("rollout-time", self.published[*version]))
            .collect()
    }
}

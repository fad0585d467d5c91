//! `safe-rollout`: the publisher waits for the canary's report, and then promotes the version or rolls it back.

use super::{Call, CallResult, Check, Observation, Report, Run};
use crate::properties::SAFE_ROLLOUT;
use crate::recipes::coordinator::Edit;
use crate::recipes::programs::config::{FOLDER, HARMFUL};
use sim_core::NodeId;

#[derive(Default)]
pub(crate) struct Rollout {
    /// The newest version that the publisher has sent, and whether it has received the report on it.
    trial: Option<(String, bool)>,
    /// The last version with a good report.
    good: String,
    /// The versions that were acknowledged last: for the canary alone, and for all clients.
    stored: [Option<String>; 2],
}

/// The version that a call publishes, and whether it is for all clients.
pub(crate) fn published(call: &Call) -> Option<(&String, bool)> {
    let Call::Edit(_, edits) = call else { return None };
    let Edit::Put(key, version) = edits.first()? else { return None };
    Some((version, key.strip_prefix(FOLDER)?.starts_with('/')))
}

impl Rollout {
    fn publish(&mut self, version: &String, skips_canary: bool) -> Option<String> {
        if *version == self.good {
            return None;
        }
        if skips_canary {
            return Some("for all clients without a good report of the canary".to_owned());
        }
        if self.trial.as_ref().is_some_and(|(tried, is_reported)| tried == version && !is_reported)
        {
            return None;
        }
        let (last, is_reported) = self.trial.replace((version.clone(), false))?;
        let is_settled = self.stored[1].is_some()
            && self.stored.iter().flatten().all(|stored| *stored == self.good);
        (!is_reported || !is_settled)
            .then(|| format!("before \"{last}\" was promoted or rolled back"))
    }
}

impl Check for Rollout {
    /// Follows each version from its trial to its release or its rollback.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        match seen {
            // Judge a version that the publisher sends, to the canary alone or `for_all` clients.
            Observation::Call(call) => {
                let Some((version, for_all)) = published(call) else { return };
                let skips_canary = for_all && run.load.staged;
                let wrong = self.publish(version, skips_canary);
                let why = wrong.map(|how| format!("{client} published \"{version}\" {how}"));
                report.judge(SAFE_ROLLOUT, why);
            }

            // The service has stored a version. Only a change counts as progress.
            Observation::Result(call, _, CallResult::Done) => {
                let Some((version, for_all)) = published(call) else { return };
                let old = self.stored[usize::from(for_all)].replace(version.clone());
                if old.as_ref() == Some(version) {
                    return;
                }
                run.progress.complete(client);

                // Show a rollback or a release in the counterexample. The first word of a version is its number.
                let number =
                    version.split(' ').next().and_then(|word| word.parse().ok()).unwrap_or(0);
                let was_harmful = old.is_some_and(|old| old.ends_with(HARMFUL));
                if was_harmful && *version == self.good {
                    report.highlight("roll-backs", client, number, |client, number| {
                        format!("{client} rolls a harmful configuration back to version {number}")
                    });
                } else if for_all {
                    report.highlight("releases", client, number, |client, number| {
                        format!("{client} publishes version {number} for all clients")
                    });
                }
            }

            // The publisher reads the canary's report. A harmless version is good once it is reported.
            Observation::Result(Call::Get(..), _, CallResult::Found(_, found)) => {
                let Some((version, is_reported)) = &mut self.trial else { return };
                *is_reported |= found.first().is_some_and(|entry| entry.value == *version);
                if *is_reported && !version.ends_with(HARMFUL) {
                    self.good.clone_from(version);
                }
            }
            _ => {}
        }
    }

    fn missing(&self, Run { progress, workers, .. }: &Run) -> Option<String> {
        let [publisher, canary] = [0, 1].map(NodeId::client);
        if *workers < 2
            || !progress.runs(publisher)
            || !progress.runs(canary)
            || progress.has_completed(publisher)
        {
            return None;
        }
        // An invalid draft uses a turn without a request, so the turns that are left are unknown.
        let is_open = self.trial.as_ref().is_some_and(|(_, is_reported)| !is_reported)
            || self.stored.iter().flatten().any(|version| *version != self.good);
        (progress.operations == 0 || is_open)
            .then(|| format!("{publisher} did not publish or roll back a version"))
    }
}

//! `health-checked`: a registrar removes an instance after three health checks without an answer, and only then.

use super::registry::owners;
use super::{Call, Check, Note, Observation, Report, Run};
use crate::properties::HEALTH_CHECKED;
use crate::recipes::coordinator::Edit;
use sim_core::{NodeId, VecMap};

const MISSES: u32 = 3;

/// By instance.
#[derive(Default)]
pub(crate) struct Health(VecMap<NodeId, Instance>);

#[derive(Default)]
struct Instance {
    /// The health checks since its last answer. The newest one may still get an answer.
    unanswered: u32,
    /// Whether it has missed enough of them since it was registered.
    has_failed: bool,
    registrar: NodeId,
    checks_after_faults: u32,
}

impl Health {
    /// Counts a health check that the registrar `client` sends to the instance `to`.
    fn on_probe(&mut self, client: NodeId, to: NodeId, run: &Run, report: &mut Report) {
        let instance = self.0.entry(to).or_default();
        let missed = instance.unanswered;
        instance.unanswered += 1;
        instance.registrar = client;
        instance.checks_after_faults += u32::from(run.progress.has_healed());
        instance.has_failed |= missed >= MISSES;

        // A registrar that is not busy with a request must have removed an instance that missed too many.
        let Some(session) = run.session(client) else { return };
        let is_listed =
            run.last_read(client).iter().any(|entry| owners(&entry.key) == Some((to, session)));
        let is_idle = run.progress.sessions.clients[&client].calls == 0;
        let why = || {
            format!("{client} kept {to} registered after {missed} health checks without an answer")
        };
        report.judge(HEALTH_CHECKED, (missed > MISSES && is_listed && is_idle).then(why));
    }

    /// Judges that a registrar removes only a failed instance. A registration clears an earlier failure.
    fn on_edit(&mut self, client: NodeId, edit: &Edit, report: &mut Report) {
        let (Edit::Delete(key) | Edit::Create(key, _) | Edit::Ephemeral(key, _)) = edit else {
            return;
        };
        let Some((name, _)) = owners(key) else { return };
        let instance = self.0.entry(name).or_default();

        if let Edit::Delete(_) = edit {
            let why =
                || format!("{client} removed {name}, which had not missed {MISSES} health checks");
            report.judge(HEALTH_CHECKED, (!instance.has_failed).then(why));
        } else {
            instance.has_failed = instance.unanswered > MISSES;
        }
    }
}

impl Check for Health {
    /// Counts the health checks of each instance, and judges when its registrar removes it.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        match seen {
            Observation::Heard(from, Note::Healthy) => {
                self.0.entry(from).or_default().unanswered = 0
            }
            Observation::Sent(to, Note::Probe) => self.on_probe(client, to, run, report),
            Observation::Call(Call::Edit(_, edits)) => {
                for edit in edits {
                    self.on_edit(client, edit, report);
                }
            }
            _ => {}
        }
    }

    /// A new session also starts a health check, which must not hide that the regular ones have stopped.
    fn missing(&self, Run { progress, .. }: &Run) -> Option<String> {
        let is_owed = |instance: &Instance| {
            instance.checks_after_faults < 2 && progress.runs(instance.registrar)
        };
        let (name, instance) = self
            .0
            .iter()
            .find(|(_, instance)| instance.registrar.is_client() && is_owed(instance))?;
        Some(format!("{} did not go on checking the health of {name}", instance.registrar))
    }
}

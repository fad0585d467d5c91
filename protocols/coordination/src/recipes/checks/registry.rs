//! `no-dead-entries`, and what a stopped instance costs its callers.

use super::{Call, CallResult, Check, Note, Observation, Report, Run};
use crate::properties::NO_DEAD_ENTRIES;
use crate::recipes::coordinator::Entry;
use crate::recipes::load::{Discovery, Registration};
use crate::recipes::programs::registry::FOLDER;
use sim_core::{NodeId, Time, VecMap, VecSet};

#[derive(Default)]
pub(crate) struct Registry {
    /// By session: a time at which it had certainly ended.
    closed: VecMap<u64, Time>,
    /// The newest revision that a client has read, and its instances.
    listed: (u64, VecSet<NodeId>),
    /// The listed instances that are paused, and since when.
    paused: VecMap<NodeId, Time>,
    /// The open call: its number, when it started, and whether its answer has arrived.
    call: Option<(u64, Time, bool)>,
    /// The instances that discovery has listed rightly since all faults healed.
    settled: VecSet<NodeId>,
}

/// The instance and the session in a key such as `instances/c2.7`.
pub(crate) fn owners(key: &str) -> Option<(NodeId, u64)> {
    let (instance, session) = key.split_once("/c")?.1.split_once('.')?;
    Some((NodeId::client(instance.parse::<u32>().ok()?.checked_sub(1)?), session.parse().ok()?))
}

fn instances(keys: &[Entry]) -> VecSet<NodeId> {
    keys.iter().filter_map(|entry| Some(owners(&entry.key)?.0)).collect()
}

/// The client that chooses instances, and the caller. They are the last workers.
pub(crate) fn chooser_and_caller(run: &Run) -> [NodeId; 2] {
    let back = 1 + u32::from(run.load.discovery == Discovery::ServerSide);
    [back, 1].map(|back| NodeId::client(run.workers.saturating_sub(back)))
}

/// Each instance, and whether it must be listed because it and its registrar run.
fn expected(run: &Run) -> impl Iterator<Item = (NodeId, bool)> {
    let others = chooser_and_caller(run)[0].index() as u32;
    (0..others).filter_map(move |index| {
        let registrar = match run.load.registration {
            Registration::Itself => index,
            Registration::Sidecar => (index < others / 2).then_some(index + others / 2)?,
            Registration::ThirdParty => (index + 1 < others).then_some(others - 1)?,
        };
        let [instance, registrar] = [index, registrar].map(NodeId::client);
        Some((instance, run.progress.runs(instance) && run.progress.runs(registrar)))
    })
}

impl Registry {
    /// Judges a list of instances that a client asked for at `asked`, and notes what has changed in the registry.
    fn on_list(
        &mut self,
        client: NodeId,
        asked: Time,
        revision: u64,
        keys: &[Entry],
        run: &Run,
        report: &mut Report,
    ) {
        report.judge(NO_DEAD_ENTRIES, self.find_dead_entry(client, asked, keys));

        // Keep the newest list that any client has read.
        let (newest_revision, newest) = &mut self.listed;
        if revision > *newest_revision {
            let listed = instances(keys);
            report.highlight_members(newest, &listed);
            *newest_revision = revision;
            *newest = listed;
        }

        // Note the instances that the choosing client sees in their true state. After the faults, `progress` requires
        // this once for each instance.
        let [chooser, _] = chooser_and_caller(run);
        if client == chooser && run.progress.has_healed() {
            let listed = instances(keys);
            for (instance, is_up) in expected(run) {
                if listed.contains(&instance) == is_up {
                    self.settled.insert(instance);
                }
            }
        }

        // Measure how long each paused instance stayed in the registry.
        self.paused.retain(|paused, since| {
            let is_listed = newest.contains(paused);
            if !is_listed {
                report.time_since("removal-time", *since);
            }
            is_listed
        });
    }

    /// Describes an entry of a list whose session had ended before the client asked for the list.
    fn find_dead_entry(&self, client: NodeId, asked: Time, keys: &[Entry]) -> Option<String> {
        for entry in keys {
            if let Some((_, session)) = owners(&entry.key)
                && let Some(&end) = self.closed.get(&session)
                && end < asked
            {
                let end = end.short();
                return Some(format!(
                    "{client} found {}, whose session had ended by {end}",
                    entry.key
                ));
            }
        }
        None
    }

    /// Measures a call that has ended. It has succeeded only if the caller says so and its answer has arrived.
    fn end_call(
        &mut self,
        client: NodeId,
        reports_success: bool,
        run: &mut Run,
        report: &mut Report,
    ) {
        let served = self.call.take().filter(|(.., is_served)| *is_served && reports_success);
        let took = served.map(|(_, since, _)| report.now() - since);
        if took.is_some() {
            run.progress.complete(client);
        }

        report.complete(took.is_some());
        report.count("failed-calls", took.is_none());
        report.samples("call-time").extend(took.map(|took| took.0));
    }
}

impl Check for Registry {
    /// Follows the calls to instances, and the lists from which these instances are chosen.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        let [chooser, caller] = chooser_and_caller(run);
        match seen {
            // A call starts at the caller. The chooser must send it to an instance from its last list.
            Observation::Sent(to, Note::Call(_, number)) => {
                if client == caller {
                    self.call = Some((*number, report.now(), false));
                }
                if client == chooser {
                    let why = || {
                        format!(
                            "{client} called {to}, which was not in the last list that it had received"
                        )
                    };
                    let is_listed = instances(run.last_read(client)).contains(&to);
                    report.judge(NO_DEAD_ENTRIES, (!is_listed).then(why));
                }
            }
            Observation::Heard(_, Note::Served(_, number)) if client == caller => {
                match &mut self.call {
                    Some((open, _, is_served)) if open == number => *is_served = true,
                    _ => run.progress.setback(client),
                }
            }

            // Later lists must show that a session has ended, or that an instance has stopped.
            Observation::Result(Call::Close(session), ..) => {
                self.closed.insert(*session, report.now());
            }
            Observation::Paused(true) if self.listed.1.contains(&client) => {
                self.paused.entry(client).or_insert(report.now());
            }
            Observation::Paused(false) => drop(self.paused.remove(&client)),

            // A list has arrived, or a call has ended.
            Observation::Result(
                Call::List(_, folder),
                since,
                CallResult::Found(revision, keys),
            ) if folder == FOLDER => self.on_list(client, since, *revision, keys, run, report),
            Observation::Note(Note::Called(reported)) => {
                self.end_call(client, reported.is_some(), run, report)
            }
            _ => {}
        }
    }

    fn missing(&self, run: &Run) -> Option<String> {
        let [chooser, caller] = chooser_and_caller(run);
        if !run.progress.runs(chooser) {
            return None;
        }
        let listed = instances(run.last_read(chooser));
        let wrong = expected(run).find(|(instance, is_up)| {
            listed.contains(instance) != *is_up && !self.settled.contains(instance)
        });
        if let Some((instance, is_up)) = wrong {
            let verb = if is_up { "discover" } else { "drop" };
            return Some(format!("{chooser} did not {verb} the instance {instance}"));
        }
        let is_due = expected(run).any(|(_, is_up)| is_up) && run.progress.owes(caller);
        (is_due && !run.progress.has_completed(caller))
            .then(|| format!("no call of {caller} succeeded"))
    }

    fn open_waits(&self, _: &Run) -> Vec<(&'static str, Time)> {
        let removals = self.paused.values().map(|since| ("removal-time", *since));
        removals.chain(self.call.map(|(_, since, _)| ("call-time", since))).collect()
    }
}

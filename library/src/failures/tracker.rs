//! Follows the bugs of a corpus from one search to the next: which are new, which still fail, and which are fixed.
//!
//! [`Tracker::replay`] runs each stored failure before the search. [`Tracker::finish`] compares the results with what
//! the search has found, and updates the ledger. [`add_to`] makes the result part of a summary, also in `merge`.

mod rerun;

use super::ledger::{self, Ledger, Record};
use super::{FailureStore, write_alone};
use reports::known::{Fate, Kind, Known};
use rerun::{Rerun, Seen};
use runner::campaign::share::Tracked;
use runner::failure::Failure;
use scenarios::format::Scenario;
use sim_core::bug::{Bug, BugId, Status};
use sim_core::judge::{Check, Source, State};
use sim_core::summary::Summary;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// A fixed bug stays in the table for this many days, so that a reader who skips a build still sees it.
const DAYS_OF_A_FIX: u64 = 7;

/// A failure file, with the scenario in it.
pub struct Stored {
    /// The file.
    pub path: PathBuf,
    /// Its content.
    pub failure: Failure,
    /// The name of its scenario, without the variant.
    pub name: String,
    /// Its scenario.
    pub scenario: Scenario,
}

/// A failure of the corpus, and how it has run today.
struct Witness {
    path: PathBuf,
    /// Its recorded violation.
    failure: Failure,
    record: Record,
    rerun: Rerun,
    seen: Seen,
}

/// The bugs of one target in a corpus.
pub struct Tracker<'a> {
    store: &'a FailureStore<'a>,
    corpus: &'a Path,
    witnesses: Vec<Witness>,
    monitor: &'a (dyn protocols::Monitor + Sync),
    now: String,
}

impl<'a> Tracker<'a> {
    /// Runs these failures of the corpus with today's code, planted bugs and known failures.
    ///
    /// # Errors
    ///
    /// If the ledger cannot be read.
    pub fn replay(
        store: &'a FailureStore<'a>,
        corpus: &'a Path,
        files: Vec<Stored>,
        monitor: &'a (dyn protocols::Monitor + Sync),
    ) -> Result<Tracker<'a>, String> {
        let ledger = Ledger::read(corpus)?;
        let mut witnesses = Vec::new();
        for stored in files {
            let (path, failure) = (stored.path.clone(), stored.failure.clone());
            let record = ledger.failures.get(&name_of(&path)).cloned();
            let is_fixed = record.as_ref().is_some_and(|record| record.fixed.is_some());
            let rerun = Rerun::of(store.runner, stored, is_fixed);
            let seen = rerun.run(store.runner, monitor);

            // A file without a record may have a consequence, so the run says best which bug it belongs to.
            let record = record.unwrap_or_else(|| Record {
                bug: seen.failure().unwrap_or(&failure).bug(),
                since: ledger::time_of(&path),
                fixed: None,
                accepted: false,
            });
            witnesses.push(Witness { path, failure, record, rerun, seen });
        }
        store.runner.name_nodes();
        Ok(Tracker { store, corpus, witnesses, monitor, now: ledger::days_ago(0) })
    }

    /// The result of each file. `replay` gives the command for a file.
    pub fn files(&self, replay: &dyn Fn(&Path) -> String) -> Vec<Known> {
        let mut all = Vec::new();
        for Witness { path, failure, seen, .. } in &self.witnesses {
            let (fate, why) = match seen {
                Seen::Fails(failure) => (Fate::Broken, failure.verdict.why.clone()),
                Seen::Accepted(why, _) => (Fate::Expected, why.clone()),
                Seen::Undecided(why) => (Fate::Unknown, why.clone()),
                Seen::Passes => (Fate::Holds, "the same run now passes".to_owned()),
            };
            let mut known = Known::new(Kind::Failure, path.display().to_string(), fate, why);
            known.protocol = Some(failure.protocol.clone());
            known.property = Some(failure.verdict.property.clone());
            known.replay = replay(path);
            all.push(known);
        }
        all
    }

    /// Decides the status of each bug after the search, and writes the ledger. The store gets any error.
    pub fn finish(self) -> Vec<Tracked> {
        let found = self.store.in_corpus(self.corpus);
        let mut records = BTreeMap::new();
        let mut all = Vec::new();

        // Judge the witnesses of each bug together, and those of each earlier fix.
        let mut groups = BTreeMap::<_, Vec<&Witness>>::new();
        for witness in &self.witnesses {
            let Record { bug, fixed, accepted, .. } = &witness.record;
            groups.entry((bug, fixed, accepted)).or_default().push(witness);
        }
        let mut further = Vec::new();
        for group in groups.values() {
            let tracked = self.judge(group, &found, &mut further);
            for witness in group {
                let fixed = tracked.bug.fixed.clone();
                let accepted = tracked.bug.status == Some(Status::Accepted);
                records.insert(
                    name_of(&witness.path),
                    Record { fixed, accepted, ..witness.record.clone() },
                );
            }
            all.push(tracked);
        }

        // Each bug that fails today needs a witness that fails. A stored run can also show another bug than its own.
        let mut failing = found;
        for witness in &self.witnesses {
            match witness.seen.failure() {
                Some(failure) if failure.bug() == witness.record.bug => {
                    failing.push((witness.path.clone(), failure.clone()));
                }
                other => further.extend(other.cloned()),
            }
        }
        for mut failure in further {
            if failing.iter().all(|(_, known)| known.bug() != failure.bug()) {
                match write_alone(&mut failure, self.corpus, self.store.program) {
                    Ok(path) => failing.push((path, failure)),
                    Err(problem) => self.store.note_problem(problem),
                }
            }
        }

        for (path, failure) in failing {
            let since = self.open(&mut all, &path, &failure);
            records.insert(
                name_of(&path),
                Record { bug: failure.bug(), since, fixed: None, accepted: false },
            );
        }
        if let Err(problem) = Ledger::update(self.corpus, |ledger| ledger.failures.extend(records))
        {
            self.store.note_problem(problem);
        }

        let oldest = ledger::days_ago(DAYS_OF_A_FIX);
        all.retain(|tracked| tracked.bug.fixed.as_ref().is_none_or(|fixed| *fixed >= oldest));
        all
    }

    /// Returns the status of the bug of these witnesses. `found` has the witnesses of the search. `further` gets the
    /// failure of any rerun with perturbed timing.
    fn judge(
        &self,
        group: &[&Witness],
        found: &[(PathBuf, Failure)],
        further: &mut Vec<Failure>,
    ) -> Tracked {
        let Record { bug: id, fixed, accepted, .. } = &group[0].record;
        let mut bug = Bug::new(id.clone(), &group[0].failure.verdict.why);
        bug.since = group.iter().map(|witness| witness.record.since.clone()).min();
        bug.witnesses = group.iter().map(|witness| witness.path.display().to_string()).collect();
        bug.fixed.clone_from(fixed);

        // If all witnesses pass, only the same wording shows that the search has found this bug, and not a new one.
        let is_alike = |failure: &Failure| {
            let has_print =
                |it: &&Witness| it.failure.verdict.fingerprint == failure.verdict.fingerprint;
            failure.bug() == *id && group.iter().any(has_print)
        };
        let mut failing =
            self.witnesses.iter().filter(|it| it.seen.failure().is_some_and(|it| it.bug() == *id));

        let is_found = found.iter().any(|(_, failure)| is_alike(failure));
        let mut entries = self.store.runner.scenario.known_failures.values();
        let is_listed = entries.any(|entry| entry.property == id.property);

        let status = if fixed.is_some() {
            Status::Fixed
        } else if *accepted && is_listed && (is_found || failing.clone().next().is_some()) {
            // The experiment of its entry has exposed a second bug, which gets a row of its own.
            "its entry does not accept all runs that look like it".clone_into(&mut bug.note);
            Status::Accepted
        } else if let Some(witness) = failing.next() {
            bug.note = witness.rerun.remark_on_failure();
            Status::StillFailing
        } else if is_found {
            Status::StillFailing
        } else {
            let (status, note) = self.test_fix(group, further);
            bug.note = note;
            bug.fixed = (status == Status::Fixed).then(|| self.now.clone());
            status
        };
        bug.status = Some(status);
        Tracked { bug, failure: None }
    }

    /// Returns the status of a bug whose witnesses do not fail, and the reason.
    fn test_fix(&self, group: &[&Witness], further: &mut Vec<Failure>) -> (Status, String) {
        let id = &group[0].record.bug;
        for witness in group {
            match &witness.seen {
                Seen::Accepted(why, properties) if properties.contains(&id.property) => {
                    return (Status::Accepted, why.clone());
                }
                Seen::Undecided(why) => return (Status::Undecided, why.clone()),
                _ => {}
            }
        }

        // Any change of the code changes the timing, so a stored run can pass although the bug is still there.
        let mut passed = 0;
        for witness in group {
            let found = witness.rerun.nearby(self.store.runner, self.monitor);
            passed += u64::from(found.passed()) + u64::from(matches!(witness.seen, Seen::Passes));
            let is_back = found.failure.as_ref().is_some_and(|failure| failure.bug() == *id);
            further.extend(found.failure);
            if is_back {
                let note = "its stored runs pass, but a rerun with perturbed timing fails";
                return (Status::StillFailing, note.to_owned());
            }
        }

        if self.monitor.is_cancelled(sim_core::Time::ZERO) {
            (Status::Undecided, rerun::INTERRUPTED.to_owned())
        } else if passed == 0 {
            (Status::Undecided, "another failure comes first in each of its runs".to_owned())
        } else {
            (Status::Fixed, group[0].rerun.remark_on_fix(passed))
        }
    }

    /// Lists a failure under its bug, which is new unless it is open already. Returns since when the bug fails.
    fn open(&self, all: &mut Vec<Tracked>, path: &Path, failure: &Failure) -> String {
        let file = path.display().to_string();
        let id = failure.bug();

        // A bug whose own file fails again was not fixed for good.
        let is_back = |it: &Tracked| it.bug.fixed.is_some() && it.bug.witnesses.contains(&file);
        let back = all.iter().position(is_back).map(|index| all.remove(index));

        let is_open = |it: &Tracked| {
            it.bug.id == id && it.bug.fixed.is_none() && it.bug.status != Some(Status::Accepted)
        };
        let index = all.iter().position(is_open).unwrap_or_else(|| {
            let mut bug = Bug::new(id.clone(), &failure.verdict.why);
            bug.status = Some(Status::New);
            bug.since = Some(self.now.clone());
            if back.is_some() {
                bug.note = "it was fixed, and fails again".to_owned();
            }
            all.push(Tracked { bug, failure: None });
            all.len() - 1
        });

        let Tracked { bug, failure: shown } = &mut all[index];
        if bug.status == Some(Status::Undecided) {
            bug.status = Some(Status::StillFailing);
            bug.note.clear();
        }
        if !bug.witnesses.contains(&file) {
            bug.witnesses.push(file);
        }
        shown.get_or_insert_with(|| failure.clone());
        bug.since.clone().unwrap_or_default()
    }
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Gives the bugs of a summary their status, and adds those that only the corpus has, with their checks. `replay` gives
/// the command for a file.
pub fn add_to(
    summary: &mut Summary,
    tracked: &[Tracked],
    store: &FailureStore<'_>,
    replay: &dyn Fn(&Path) -> String,
) {
    for Tracked { bug, failure } in combined(tracked) {
        let is_found = |found: &&mut Bug| found.id == bug.id && found.runs > 0 && bug.is_failing();
        if let Some(found) = summary.found.iter_mut().find(is_found) {
            (found.status, found.since) = (bug.status, bug.since);
            if bug.status == Some(Status::New) {
                found.note = bug.note;
            }
            continue;
        }

        // A job keeps the folder of failures as an artifact, so the command names a file in there.
        let mut bug = bug;
        if let Some(failure) = failure {
            bug.why.clone_from(&failure.verdict.why);
            let copy = store.save_replayed(failure).map(|copy| copy.display().to_string());
            bug.witnesses.splice(..0, copy);
        }
        let file = bug.witnesses.first().cloned().unwrap_or_default();
        bug.replay = replay(file.as_ref());

        let mut check = Check::open(Source::Regression, &file, &bug.why);
        if bug.is_failing() {
            check.state = State::Failed;
            summary.untested.push(check);
        } else if bug.status == Some(Status::Undecided) {
            check.state = State::Undecided;
            check.why.clone_from(&bug.note);
            summary.untested.push(check);
        }
        summary.found.push(bug);
    }
    summary.found.sort_by_key(|bug| (bug.status.unwrap_or(Status::New), bug.runs == 0));
}

/// Joins what the corpora of several shards say. The one that has known a bug longest says whether it is new, and a
/// bug is fixed only if no corpus has an older failure that still occurs.
fn combined(tracked: &[Tracked]) -> Vec<Tracked> {
    let mut all = tracked.to_vec();
    all.sort_by_key(|it| (!it.bug.is_failing(), it.bug.since.clone(), it.bug.status));

    let mut failing = BTreeMap::<BugId, Option<Status>>::new();
    let mut others = BTreeSet::new();
    all.retain(|Tracked { bug, .. }| match failing.get(&bug.id) {
        None if bug.is_failing() => failing.insert(bug.id.clone(), bug.status).is_none(),
        Some(_) if bug.is_failing() => false,
        Some(Some(Status::StillFailing)) if bug.status != Some(Status::Accepted) => false,
        _ => others.insert((bug.id.clone(), bug.status)),
    });
    all
}

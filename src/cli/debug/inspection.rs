//! `replay` with `--dump`, `--exec` or `--gdb`: looks inside an execution, and compares its digest.

use crate::cli::app::{App, Exit};
use crate::cli::args::Inside;
use crate::cli::debug::dump;
use crate::cli::output::invocation::quoted;
use crate::cli::output::single_run::{One, what_broke};
use crate::cli::output::terminal;
use inspect::{History, Request, Seen};
use protocols::RunOutput;
use runner::failure::{Failure, hex};
use runner::run::{Case, Extras, Runner};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::{NodeId, Span, Time};
use std::path::PathBuf;

pub(crate) use inspect::show_stacks;

/// The most core files whose commands are printed without `-v`.
const LISTED: usize = 4;

pub(crate) struct Inspection {
    request: Request,
    has_calls: bool,
    history: Option<History>,
    /// What the first execution has shown, if no second one is needed.
    seen: Option<Seen>,
}

impl Inspection {
    /// Builds the inspection that the options ask for, and finds the mistakes that need no run. None if they ask for
    /// nothing.
    pub(crate) fn new(
        args: &Inside,
        dump: Option<PathBuf>,
        runner: &Runner<'_>,
    ) -> Result<Option<Inspection>, String> {
        if dump.is_none() && args.on.is_none() {
            return Ok(None);
        }

        // Check that the options fit the protocol and each other.
        if let Some(folder) = &dump {
            dump::check(folder, runner)?;
        }
        if runner.external().is_none() {
            return Err(
                "--exec and --gdb work only for Linux programs; for Rust nodes, use --step N"
                    .into(),
            );
        }
        if args.at.len() > 1 && (dump.is_some() || args.gdb.is_some()) {
            return Err("--dump and --gdb accept only one time in --at".into());
        }
        if args.exec.as_ref().is_some_and(|command| command.trim().is_empty()) {
            return Err("--exec needs a command, such as 'ls -l'".into());
        }
        if let Some(script) = args.gdb_script.as_ref().filter(|path| !path.exists()) {
            return Err(format!("--gdb-script: cannot find {}", script.display()));
        }
        if let Some(gdb) = args.gdb.as_deref() {
            inspect::check_gdb(gdb)?;
        }

        let mut request = Request::default();
        request.dump = dump;
        request.on = args.on.clone();
        request.exec = args.exec.clone();
        request.gdb = args.gdb.clone();
        request.script = args.gdb_script.clone();
        request.process.clone_from(&args.process);
        request.at = args.at.iter().map(|span| Time(span.0)).collect();
        Ok(Some(Inspection { request, has_calls: args.calls, history: None, seen: None }))
    }

    /// Runs the case for the first time, and records its history. If it should repeat `failure`, this execution already
    /// looks inside the machines.
    pub(crate) fn survey(
        &mut self,
        runner: &Runner<'_>,
        case: &Case<'_>,
        extras: Extras,
        failure: Option<&Failure>,
    ) -> RunOutput {
        let mut output = None;
        let job = case.job(Extras { digest: protocols::DigestDetail::EachStep, ..extras });
        let mut run = || output = Some(runner.protocol().run(&job, &()));

        // Look inside at once if a recorded failure gives the time, except with gdb. Only survey any other run.
        if let Some(Failure { verdict, .. }) = failure
            && self.request.gdb.is_none()
        {
            self.request.end = verdict.at.unwrap_or(Time::NEVER);
            self.request.property = Some(verdict.property.clone());
            let mut is_written = true;
            let mut run_and_write = || is_written = self.write_files(&mut run).is_ok();
            let (history, seen) = inspect::look_at_once(&self.request, &mut run_and_write);
            self.history = Some(history);
            self.seen = if is_written { seen } else { None };
        } else {
            self.history = Some(inspect::survey(self.request.dump.as_deref(), &mut run));
        }

        // The run does not start if a folder cannot be made. Then only survey it: the second execution reports this.
        let Some(mut output) = output else { return self.survey(runner, case, extras, None) };
        if let Some(failure) = failure {
            self.keep_if_recorded(failure, &output.outcome);
        }
        runner.complete(case, &mut output, &());
        output
    }

    fn keep_if_recorded(&mut self, failure: &Failure, outcome: &Outcome) {
        let property = Some(&*failure.verdict.property);
        if failure.digest != hex(outcome.digest) || self.choose_times(outcome, property).is_err() {
            self.seen = None;
        }
        if let Some(folder) = self.request.dump.as_ref().filter(|_| self.seen.is_none()) {
            dump::clear(folder);
        }
    }

    fn time(&self) -> Time {
        self.request.at.first().copied().unwrap_or(self.request.end)
    }

    fn write_files(&self, run: &mut dyn FnMut()) -> Result<(), String> {
        match &self.request.dump {
            Some(folder) => dump::write_files(folder, self.has_calls, self.time(), run),
            None => {
                run();
                Ok(())
            }
        }
    }

    /// The second execution. It returns its digest, too.
    fn look(&self, shown: &One<'_>) -> Result<(Seen, u64), String> {
        let mut digest = 0;
        let mut written = Ok(());
        let mut run = || {
            digest =
                shown.runner.protocol().run(&shown.case.job(Extras::single()), &()).outcome.digest
        };
        let history = self.history.as_ref().expect("the survey comes first");
        let seen =
            inspect::look(history, &self.request, &mut || written = self.write_files(&mut run))?;
        written.map(|()| (seen, digest))
    }

    /// Prints what the arguments ask for. `property` is that of the failure file.
    pub(crate) fn take(
        mut self,
        app: &App,
        run: &One<'_>,
        property: Option<&str>,
    ) -> Result<Exit, String> {
        self.choose_times(run.outcome, property)?;

        // Use what the first execution has seen, or else look inside a second one.
        let (seen, digest) = match self.seen.take() {
            Some(seen) => (seen, run.outcome.digest),
            None => self.look(run)?,
        };

        // Report the output of the commands, and where the dump is.
        let request = &self.request;
        let at = self.time();
        let mut text = seen.outputs.concat();
        if let Some(folder) = &request.dump {
            dump::write_logs(folder, run.trace, at)?;
            text += &format!("The logs and files at {} are in {}\n", at.short(), folder.display());
            text += &cores(&seen, app.style.verbose);
        }
        text = programs::redact(&text);

        // The digest shows whether the user has looked at the same run.
        let is_same = digest == run.outcome.digest;
        text += &match is_same {
            true => format!(
                "The inspection did not change the run: its digest is still {}.",
                hex(digest)
            ),
            false => format!(
                "NOT DETERMINISTIC {}: two executions had the digests {} and {}, so you \
                 inspected a different run",
                run.runner.name,
                hex(run.outcome.digest),
                hex(digest)
            ),
        };

        if app.is_json() {
            terminal::note(&text)
        } else {
            app.say(&text)
        }

        // Report a different run before an error of a command, because it is worse.
        if !is_same {
            return Ok(Exit::Divergence);
        }
        if !seen.errors.is_empty() {
            return Err(programs::redact(&seen.errors.join("\n")));
        }
        Ok(Exit::Held)
    }

    /// Checks the times of `--at`, and sets the end of the request to the time of the main finding, or else of the run.
    fn choose_times(&mut self, outcome: &Outcome, property: Option<&str>) -> Result<(), String> {
        let end = Time::ZERO + outcome.duration;
        // Reports round their times.
        if let Some(late) = self.request.at.iter().find(|at| **at > end + Span(end.0 / 200)) {
            return Err(format!(
                "--at {late}: this run ends at {}, so choose an earlier time. Run `replay` \
                 without these options to see why it ends",
                end.short()
            ));
        }

        let broken = outcome.findings.iter().filter(|finding| finding.verdict >= Verdict::Unknown);
        let first = broken.min_by_key(|finding| {
            (
                Some(&*finding.property) != property,
                finding.verdict != Verdict::Broken,
                finding.at.unwrap_or(end),
            )
        });
        self.request.end = first.and_then(|finding| finding.at).map_or(end, |at| at.min(end));
        self.request.property = first.map(|finding| finding.property.clone());
        Ok(())
    }
}

fn cores(Seen { cores, .. }: &Seen, lists_all: bool) -> String {
    let mut text = String::new();
    let listed = if lists_all { cores.len() } else { LISTED };
    for (about, words) in cores.iter().take(listed) {
        let command = Vec::from_iter(words.iter().map(|word| quoted(word))).join(" ");
        text += &format!("The core file of {about}:\n  {command}\n");
    }
    if cores.len() > listed {
        text += &format!("There are {} core files; -v lists all.\n", cores.len());
    }
    text
}

/// The next commands after the counterexample of a failure, if its programs have machines.
pub(crate) fn hints(One { runner, outcome, trace, reproduce, .. }: &One<'_>) -> String {
    let has_machines = runner.versions().iter().any(|(name, _)| name == "the processor");
    let Some(violation) = what_broke(outcome, trace, "").filter(|_| has_machines) else {
        return String::new();
    };
    let mut nodes = violation.involved.nodes.iter().copied();
    let node = nodes.find(|node| node.0 < outcome.nodes).unwrap_or(NodeId(0));
    format!(
        "\nLook inside:  {reproduce} --dump DIR\n  \
         Or add:  --on {node} --exec 'ls -l'\n  \
         Or add:  --on {node} --gdb\n"
    )
}

//! Keeps a limit of the host from becoming a verdict on the program.

use crate::STARTED;
use harness::RunOutput;
use sim_core::outcome::{Finding, Verdict};

/// Calls `run`. If the host has killed or refused one of its processes, the run is undecided, whatever it has found.
pub(crate) fn around(run: &dyn Fn() -> RunOutput) -> RunOutput {
    native::host_limit::take();
    let mut output = run();
    let Some(why) = native::host_limit::take() else { return output };

    let outcome = &mut output.outcome;
    outcome.program.has_met_host_limit = true;
    outcome.findings.retain(|finding| finding.property != STARTED);
    for finding in &mut outcome.findings {
        finding.withdraw("the run met a limit of the host");
    }
    outcome.findings.push(Finding::new(STARTED, Verdict::Unknown, why));
    output
}
